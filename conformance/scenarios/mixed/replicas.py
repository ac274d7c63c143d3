"""The broker under test and two of Apache Kafka replicate a topic: killed leaders, killed followers, and the same batches."""
import json
import os
import re
import signal
import subprocess
import threading
import time

from harness.cluster import CLASS_PATH, JAVA
from harness.results import must, wait_for

TOPICS, DUMP = "org.apache.kafka.tools.TopicCommand", "org.apache.kafka.tools.DumpLogSegments"
TOPIC, TESTED = "replicated", 10
# Failures are noticed soon: a run waits for many of them.
CONTROLLERS = ["broker.session.timeout.ms=3000", "leader.imbalance.check.interval.seconds=3600"]
BROKERS = ["broker.heartbeat.interval.ms=500", "replica.lag.time.max.ms=10000"]


class Producer:
    """`kafka-verifiable-producer`: it tells which records were acknowledged, and where they lie."""

    def __init__(self, cluster, brokers, rate, acks="-1"):
        servers = ",".join(f"127.0.0.1:{broker.port}" for broker in brokers)
        command = [*JAVA, f"-Dlog4j2.configurationFile={cluster.work}/log4j2.yaml", *CLASS_PATH,
                   "org.apache.kafka.tools.VerifiableProducer", "--bootstrap-server", servers, "--topic", TOPIC,
                   "--acks", acks, "--throughput", str(rate)]
        self.process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        self.acknowledged, self.thread = {}, threading.Thread(target=self.listen)
        self.thread.start()

    def listen(self):
        for line in self.process.stdout:
            if '"producer_send_success"' in line:
                sent = json.loads(line)
                self.acknowledged[sent["partition"], sent["offset"]] = sent["value"]

    def goes_on(self):
        before = len(self.acknowledged)
        wait_for(lambda: len(self.acknowledged) > before + 100, 60, "no record is acknowledged")

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        self.thread.join(60)
        self.process.wait(60)


def logs(cluster, brokers):
    """What `kafka-dump-log` finds on each broker: batches, and records by partition and offset."""
    found = {}
    for node, broker in brokers.items():
        files = [os.path.join(folder, name) for folder, _, names in os.walk(f"{broker.folder}/data")
                 if re.search(rf"/{TOPIC}-\d+$", folder) for name in sorted(names) if name.endswith(".log")]
        text = cluster.tool(None, DUMP, "--print-data-log", at="--files", address=",".join(sorted(files)))
        batches, records, partition = [], {}, None
        for line in text.splitlines():
            if line.startswith("Dumping "):
                partition = int(re.search(rf"/{TOPIC}-(\d+)/", line).group(1))
            elif line.startswith("baseOffset: "):
                fields = dict(re.findall(r"(\w+): (\S+)", line))
                batches.append((partition, *(fields[name] for name in ("baseOffset", "lastOffset", "partitionLeaderEpoch", "crc"))))
            elif record := re.match(r"\| offset: (\d+) .*payload: (.*)", line):
                records[partition, int(record.group(1))] = record.group(2)
        found[node] = (sorted(batches), records)
    return found


def compare(cluster, producer):
    """All records are committed by now: every log has to have the same batches, and everything that was acknowledged."""
    # A log that is written may end in room for more.
    cluster.brokers[TESTED].stop()
    found = logs(cluster, cluster.brokers)
    batches, records = found[TESTED]
    must(len(batches) > 10, f"only {len(batches)} batches")
    for node, (others, _) in found.items():
        different = set(others) ^ set(batches)
        must(not different, f"broker {node} has other batches: {sorted(different)[:4]}")
    lost = [place for place, value in producer.acknowledged.items() if records.get(place) != value]
    must(not lost, f"{len(lost)} of {len(producer.acknowledged)} acknowledged records are missing, such as {lost[:3]}")


def start(checks, cluster, kind, controllers="apache"):
    checks.check("controllers start", cluster.start_controllers, controllers)
    brokers = [cluster.broker(TESTED, kind, BROKERS), *(cluster.broker(node, "apache", BROKERS) for node in (11, 12))]
    for broker in brokers:
        broker.start()
    checks.check("brokers join", lambda: [cluster.ready(broker) for broker in brokers])
    checks.check("topic created", lambda: cluster.tool(
        brokers[1], TOPICS, "--create", "--topic", TOPIC, "--replica-assignment", "11:12:10,11:12:10,10:11:12",
        "--config", "min.insync.replicas=2"))
    checks.check("all replicas in sync", cluster.in_sync)
    return brokers


def fail_over(cluster, producer, killed):
    """Kills a leader under load, and brings it back."""
    killed.kill()
    producer.goes_on()
    killed.start()
    cluster.ready(killed)
    cluster.in_sync()


def replicas(checks, cluster, kind):
    tested, first, second = start(checks, cluster, kind)
    producer = Producer(cluster, [first, second], 500)

    def misled():
        # The next leader misses what the broker under test has got: that has to cut it off.
        hasty = Producer(cluster, [first], 500, acks="1")
        try:
            hasty.goes_on()
            os.kill(second.pid, signal.SIGSTOP)
            time.sleep(1)
            first.kill()
            os.kill(second.pid, signal.SIGCONT)
        finally:
            hasty.stop()
        producer.goes_on()
        first.start()

    def killed():
        # On a busy machine the frozen broker may lose its session, and another one leads.
        for _ in range(3):
            misled()
            if kind != "headwater":
                return
            cluster.in_sync()
            if "log truncated" in tested.said():
                return
            cluster.elect_preferred()
        raise AssertionError("it has cut nothing off, three times")

    def back():
        tested.kill()
        tested.start()
        cluster.in_sync()
        producer.goes_on()
    try:
        checks.check("records acknowledged", producer.goes_on)
        checks.check("a killed leader is followed by the next", killed)
        checks.check("the broker under test comes back after kill -9", back)
    finally:
        producer.stop()
    checks.check("the same batches everywhere", lambda: compare(cluster, producer))


def controller(checks, cluster, kind):
    """Two brokers of Apache Kafka and one of the kind under test, whose controller is of that kind too."""
    _, first, second = start(checks, cluster, kind, controllers=kind)
    producer = Producer(cluster, [first, second], 500)

    def observed():
        found = cluster.replication(first)
        must({node: row[1] for node, row in found.items()} == {1: "Leader", 10: "Observer", 11: "Observer", 12: "Observer"}, f"{found}")

    def without_controller():
        cluster.controllers[1].kill()
        producer.goes_on()
        cluster.controllers[1].start()
        cluster.tool(first, TOPICS, "--create", "--topic", "later", "--partitions", "3", "--replication-factor", "3")

    def stopped():
        second.stop()
        producer.goes_on()
        second.start()
        cluster.ready(second)
        cluster.in_sync()
    try:
        checks.check("records acknowledged", producer.goes_on)
        checks.check("all brokers follow its log", observed)
        checks.check("another leads when a broker is killed", lambda: fail_over(cluster, producer, first))
        checks.check("records are written without the controller, and topics made when it is back", without_controller)
        checks.check("a broker may stop", stopped)
    finally:
        producer.stop()
    checks.check("the same batches everywhere", lambda: compare(cluster, producer))
