"""What the kill loops share: a writer that remembers what was acknowledged, and the judge."""
from array import array
import os
import subprocess
import sys
import threading
import time

from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient, NewTopic
from harness.propagation import wait_for_metadata

# What librdkafka may have unanswered at a time; more only makes the run longer after each restart.
UNANSWERED = 20_000
FILLER = b"x" * 80


class Load(threading.Thread):
    """Writes records until told to stop; `acknowledged[partition]` holds the offset of each number, -1 until it is known.

    With `keys` the key of a number is its remainder by that; `rate` is how many records a second there are, if not as many as
    possible.
    """

    def __init__(self, bootstrap, topic, partitions, keys=None, rate=None):
        super().__init__(daemon=True)
        self.topic, self.keys, self.rate, self.stopping = topic, keys, rate, False
        self.acknowledged = [array("q") for _ in range(partitions)]
        # When each number was sent, in seconds; never later than its timestamp.
        self.sent_at = [array("d") for _ in range(partitions)]
        self.count, self.failures = 0, []
        self.producer = Producer({
            "bootstrap.servers": bootstrap, "enable.idempotence": True, "acks": "all", "linger.ms": 2,
            "batch.num.messages": 200, "message.timeout.ms": 300_000, "reconnect.backoff.ms": 10,
            "reconnect.backoff.max.ms": 100, "retry.backoff.ms": 20, "retry.backoff.max.ms": 200,
            "queue.buffering.max.messages": UNANSWERED, "socket.timeout.ms": 10_000, "log_level": 0})

    def report(self, error, message):
        if error:
            self.failures.append(f"partition {message.partition()}: {error}")
        else:
            self.acknowledged[message.partition()][int(message.value().split(b" ", 1)[0])] = message.offset()
            self.count += 1

    def run(self):
        partition, begun, sent = 0, time.monotonic(), 0
        while not self.stopping:
            if self.rate and sent > (time.monotonic() - begun) * self.rate:
                self.producer.poll(0.005)
                continue
            partition = (partition + 1) % len(self.acknowledged)
            try:
                known, now = self.acknowledged[partition], time.time()
                key = b"%d" % (len(known) % self.keys) if self.keys else None
                self.producer.produce(self.topic, b"%d %s" % (len(known), FILLER), key=key, partition=partition,
                                      on_delivery=self.report)
                known.append(-1)
                self.sent_at[partition].append(now)
                sent += 1
            except BufferError:
                self.producer.poll(0.01)
            if partition == 0:
                self.producer.poll(0)
        self.left = self.producer.flush(120)


def write_down(acknowledged, folder):
    """Where the judge finds what was acknowledged by now."""
    os.makedirs(folder, exist_ok=True)
    for partition, offsets in enumerate(acknowledged):
        with open(os.path.join(folder, str(partition)), "wb") as file:
            # A copy: the writer may be at work.
            offsets[:].tofile(file)


def judge(bootstrap, topic, acknowledged, directory, *options):
    """Starts `lean verify`, which reads everything and holds it against what was acknowledged."""
    folder = os.path.join(directory, "acknowledged", topic)
    write_down(acknowledged, folder)
    return subprocess.Popen([os.environ["LEAN"], "verify", bootstrap, topic, "--partitions", str(len(acknowledged)),
                             "--acknowledged", folder, *options],
                            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def verdict(judging, said=""):
    """([] or what is wrong, a digest of all records)"""
    out, wrong = judging.communicate(said)
    return ([] if judging.returncode == 0 else [wrong.strip() or "no word"]), out.strip()


def create(bootstrap, topic, partitions, config=None):
    admin = AdminClient({"bootstrap.servers": bootstrap})
    admin.create_topics([NewTopic(topic, partitions, 1, config=config or {})])[topic].result(30)
    wait_for_metadata(bootstrap)


class Results:
    """Prints what passed and what failed."""

    def __init__(self):
        self.passed = self.failed = 0

    def add(self, name, why):
        print(f"FAIL {name} {why}" if why else f"ok {name}", flush=True)
        self.passed, self.failed = self.passed + (not why), self.failed + bool(why)

    def exit(self):
        print(f"{self.passed} passed, {self.failed} failed")
        sys.stdout.flush()
        os._exit(1 if self.failed else 0)
