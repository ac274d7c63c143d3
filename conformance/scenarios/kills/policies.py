"""kill -9 while compaction, retention and changes of the topics' policies are under way: what may not be gone yet is there.

    policies.py headwater|apache COUNT DIR

Idempotent acks=all producers write numbered records of some keys to three topics, whose cleanup.policy, retention.ms,
retention.bytes and segment.bytes change all the time. COUNT times the broker is killed in the middle of it and started again on the
same directory. After each start every partition has a leader, the log says nothing at error, and all topics are read by
`lean verify`: a record that was acknowledged may be missing only where a policy that held since allowed it.
"""
from bisect import bisect
import os
import random
import sys
import threading
import time

from confluent_kafka import OFFSET_END, KafkaException, TopicPartition
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, ResourceType

from harness.broker import Broker
from load import FILLER, Load, Results, create, judge, verdict

TOPICS, PARTITIONS, KEYS = 3, 2, 500
# Records a second and topic: enough for a new segment every second or so, few enough for all to be read after each start.
RATE = 3_000
# The most that a record takes in a log: alone in its batch.
LARGEST = 61 + len(FILLER) + 40
MIB = 1 << 20
# How long a policy may still be obeyed after its successor was acknowledged: a look at the segments that has begun goes on.
AFTERGLOW_S = 0.5
# Everything that has to do with old records happens all the time.
SETTINGS = ["log.retention.check.interval.ms=100", "log.initial.task.delay.ms=0", "log.cleaner.backoff.ms=50",
            "log.segment.delete.delay.ms=300"]
FIXED = {"segment.ms": "700", "min.cleanable.dirty.ratio": "0.01", "delete.retention.ms": "100"}
CHOICES = {"cleanup.policy": ["compact", "delete", "compact,delete"], "retention.ms": ["-1", "3000", "15000"],
           "retention.bytes": ["-1", str(MIB // 2), str(4 * MIB)], "segment.bytes": [str(MIB), str(2 * MIB), str(8 * MIB)]}


def choose():
    return {name: random.choice(values) for name, values in CHOICES.items()}


class Topic:
    """A topic with its writer, and what of it compaction and retention were allowed to take."""

    def __init__(self, bootstrap, name, policy):
        self.name = name
        create(bootstrap, name, PARTITIONS, {**FIXED, **policy})
        # Those that may hold at the moment: two while one is being replaced.
        self.policies = [policy]
        self.lock = threading.Lock()
        self.retained_from, self.whole_from = [0] * PARTITIONS, [0] * PARTITIONS
        self.load = Load(bootstrap, name, PARTITIONS, KEYS, RATE)

    def note(self):
        """Adds what was allowed until now."""
        for partition, sent_at in enumerate(self.load.sent_at):
            sent, now = len(sent_at), time.time()
            for policy in self.policies:
                if "compact" in policy["cleanup.policy"]:
                    self.whole_from[partition] = sent
                if "delete" not in policy["cleanup.policy"]:
                    continue
                age, size = int(policy["retention.ms"]), int(policy["retention.bytes"])
                # Timestamps are whole milliseconds.
                old = bisect(sent_at, now + 0.001 - age / 1000) if age >= 0 else 0
                beyond = sent - size // LARGEST if size >= 0 else 0
                self.retained_from[partition] = max(self.retained_from[partition], old, beyond)

    def allowed(self):
        with self.lock:
            self.note()
            return "".join(f"{retained} {whole}\n" for retained, whole in zip(self.retained_from, self.whole_from))

    def change(self, admin, stopping):
        """Replaces the policy, however often the broker is killed meanwhile."""
        policy = choose()
        with self.lock:
            self.policies.append(policy)
        entries = [ConfigEntry(name, value, incremental_operation=AlterConfigOpType.SET) for name, value in policy.items()]
        resource = ConfigResource(ResourceType.TOPIC, self.name, incremental_configs=entries)
        while not stopping():
            try:
                admin.incremental_alter_configs([resource], request_timeout=5)[resource].result(10)
                break
            except (KafkaException, TimeoutError):
                time.sleep(0.02)
        else:
            return
        time.sleep(AFTERGLOW_S)
        with self.lock:
            self.note()
            self.policies = [policy]


class Changes(threading.Thread):
    """Changes the policies of a topic again and again."""

    def __init__(self, bootstrap, topic):
        super().__init__(daemon=True)
        self.topic, self.stopping, self.count = topic, False, 0
        self.admin = AdminClient({"bootstrap.servers": bootstrap, "reconnect.backoff.max.ms": 100, "log_level": 0})

    def run(self):
        while not self.stopping:
            self.topic.change(self.admin, lambda: self.stopping)
            self.count += 1
            time.sleep(random.uniform(0, 1.5))


def offline(admin):
    """Partitions that have no leader, also some seconds after a start."""
    end = time.monotonic() + 10
    while True:
        try:
            topics = admin.list_topics(timeout=10).topics.values()
            without = [f"{topic.topic}-{index}" for topic in topics for index, partition in topic.partitions.items()
                       if partition.leader < 0 or partition.error]
        except KafkaException as error:
            without = [str(error)]
        if not without or time.monotonic() > end:
            return without
        time.sleep(0.05)


def verify(bootstrap, topics, directory):
    """Reads all topics: what is wrong, and how many records there are."""
    judging = [judge(bootstrap, topic.name, topic.load.acknowledged, directory, "--keys", str(KEYS)) for topic in topics]
    wrong, records = [], 0
    for topic, judge_of_topic in zip(topics, judging):
        # Only now is known what may have gone while the topic was read.
        has_read = judge_of_topic.stdout.readline().strip() == "read"
        why, said = verdict(judge_of_topic, topic.allowed() if has_read else "")
        wrong += [f"{topic.name}: {one}" for one in why]
        records += int(said.split("records=")[1].split()[0]) if not why else 0
    return wrong, records


def not_missed(bootstrap, directory, admin):
    """Deletes records of a topic that keeps everything. What the judge says wrongly before, or does not say then."""
    topic = Topic(bootstrap, "planted", {"cleanup.policy": "delete", "retention.ms": "-1", "retention.bytes": "-1"})
    topic.load.start()
    while topic.load.count < 2 * KEYS:
        time.sleep(0.01)
    topic.load.stopping = True
    topic.load.join(150)
    wrong, _ = verify(bootstrap, [topic], directory)
    for deleted in admin.delete_records([TopicPartition(topic.name, 1, OFFSET_END)]).values():
        deleted.result(30)
    missed, _ = verify(bootstrap, [topic], directory)
    return "; ".join(wrong) or ("" if missed else "a deleted partition")


def kill_and_restart(broker, topics, admin, count):
    """What was wrong after each start, and after how many kills something had been acknowledged."""
    bootstrap, wrong, under_load, most = f"127.0.0.1:{broker.port}", [], 0, 0
    for number in range(1, count + 1):
        before, end = [topic.load.count for topic in topics], time.monotonic() + 60
        while any(topic.load.count == then for topic, then in zip(topics, before)) and time.monotonic() < end:
            time.sleep(0.005)
        time.sleep(random.uniform(0.1, 1.5))
        under_load += all(topic.load.count > then for topic, then in zip(topics, before))
        broker.kill()
        broker.start()
        found, records = verify(bootstrap, topics, broker.directory)
        found += [f"offline: {partition}" for partition in offline(admin)]
        found += broker.errors() if broker.kind == "headwater" else []
        wrong += [f"after kill {number}: {one}" for one in found]
        for one in found[:3]:
            print(f"  after kill {number}: {one}", flush=True)
        most = max(most, records)
    return wrong, under_load, most


def main():
    kind, count, directory = sys.argv[1], int(sys.argv[2]), sys.argv[3]
    port = int(os.environ["PORT"])
    bootstrap = f"127.0.0.1:{port}"
    broker, results = Broker(kind, directory, port, SETTINGS), Results()
    broker.start()
    try:
        admin = AdminClient({"bootstrap.servers": bootstrap, "reconnect.backoff.max.ms": 100, "log_level": 0})
        results.add("records that nothing may take are missed", not_missed(bootstrap, directory, admin))
        topics = [Topic(bootstrap, f"changing-{number}", choose()) for number in range(TOPICS)]
        changes = [Changes(bootstrap, topic) for topic in topics]
        for thread in [topic.load for topic in topics] + changes:
            thread.start()
        wrong, under_load, most = kill_and_restart(broker, topics, admin, count)
        for thread in [topic.load for topic in topics] + changes:
            thread.stopping = True
        for thread in [topic.load for topic in topics] + changes:
            thread.join(150)
        acknowledged, changed = sum(topic.load.count for topic in topics), sum(thread.count for thread in changes)
        print(f"  {acknowledged} records acknowledged, at most {most} of them read at once; {changed} changes of policies")
        results.add(f"{count} kills under load", under_load != count and f"only {under_load} hit a broker that had acknowledged")
        results.add("after each start all is there that has to be", "; ".join(wrong[:5]))
        results.add("compaction and retention have taken records", most >= acknowledged and "all are there")
        left = [getattr(topic.load, "left", "?") for topic in topics]
        failures = [failure for topic in topics for failure in topic.load.failures]
        results.add("everything sent is acknowledged in the end", "; ".join(failures[:5]) or any(left) and f"{left} left")
        broker.stop()
        broker.start()
        wrong, _ = verify(bootstrap, topics, directory)
        results.add("the same after a clean stop", "; ".join(wrong + offline(admin) + broker.errors()))
    finally:
        broker.stop()
    results.exit()


main()
