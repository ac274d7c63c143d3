"""Transactions over partitions that the broker under test leads and that one of Apache Kafka leads, with a coordinator on either."""
import json
import os
import subprocess
import threading

from harness.cluster import CLASS_PATH, JAVA
from replicas import BROKERS
from harness.results import must, wait_for

TOPICS, PRODUCER = "org.apache.kafka.tools.TopicCommand", "org.apache.kafka.tools.ConsoleProducer"
CONSUMER = "org.apache.kafka.tools.consumer.ConsoleConsumer"
# The brokers count the partitions of internal topics before these are there: so many as the configuration says.
TESTED, OTHER, PARTITIONS = 10, 11, 3
RECORDS = int(os.environ.get("RECORDS", "4000"))


def coordinator_partition(name):
    """`Utils.abs(name.hashCode())` of so many partitions."""
    value = 0
    for character in name:
        value = (31 * value + ord(character)) & 0xFFFFFFFF
    return abs(value - (value >> 31 << 32)) % PARTITIONS


def name_on(partition_parity, word):
    """A name whose coordinator's partition is even (the broker under test leads it) or odd."""
    return next(name for name in (f"{word}-{i}" for i in range(100)) if coordinator_partition(name) % 2 == partition_parity)


class Copier:
    """`TransactionalMessageCopier`: copies a topic in transactions that contain the group's offsets too; a third of them aborts.

    It gives up when a broker is away for too long while it aborts. Then it is started again, as its owner would do."""

    def __init__(self, cluster, name, output, group):
        servers = ",".join(f"127.0.0.1:{broker.port}" for broker in cluster.brokers.values())
        self.command = [*JAVA, f"-Dlog4j2.configurationFile={cluster.work}/log4j2.yaml", *CLASS_PATH,
                        "org.apache.kafka.tools.TransactionalMessageCopier", "--broker-list", servers, "--input-topic", "input",
                        "--input-partition", "0", "--output-topic", output, "--consumer-group", group, "--transactional-id", name,
                        "--transaction-size", "20", "--group-mode", "--use-group-metadata", "--enable-random-aborts"]
        self.name, self.copied, self.starts, self.log = name, 0, 0, os.path.join(cluster.work, f"{name}.log")
        self.start()

    def start(self):
        self.starts += 1
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(self.command, stdout=subprocess.PIPE, stderr=log, text=True)
        self.thread = threading.Thread(target=self.listen, args=(self.process.stdout, self.copied))
        self.thread.start()

    def listen(self, output, before):
        for line in output:
            if line.startswith("{"):
                self.copied = before + json.loads(line)["totalProcessed"]

    def is_done(self):
        """It ends by itself when nothing is left to copy."""
        if self.process.poll() is None:
            return False
        self.thread.join(10)
        if self.process.returncode == 0:
            return True
        with open(self.log, errors="replace") as log:
            must(self.starts < 5, f"{self.name} has given up {self.starts} times: {log.read()[-700:]}")
        self.start()
        return False

    def goes_on(self):
        before = self.copied
        wait_for(lambda: self.is_done() or self.copied >= before + 100, 120, f"{self.name} has stopped at {before}")

    def ends(self):
        wait_for(self.is_done, 240, f"{self.name} has not copied everything")

    def end(self):
        if self.process.poll() is None:
            self.process.kill()
        self.thread.join(10)


def transactions(checks, cluster, kind):
    checks.check("controllers start", cluster.start_controllers)
    options = [*BROKERS, f"transaction.state.log.num.partitions={PARTITIONS}"]
    tested, other = cluster.broker(TESTED, kind, options), cluster.broker(OTHER, "apache", options)
    for broker in (tested, other):
        broker.start()
    checks.check("brokers join", lambda: [cluster.ready(broker) for broker in (tested, other)])

    def create(topic, leaders, *config):
        cluster.tool(other, TOPICS, "--create", "--topic", topic, "--replica-assignment", leaders, *config)

    def created():
        for topic in ("__transaction_state", "__consumer_offsets"):
            create(topic, "10,11,10", "--config", "cleanup.policy=compact")
        create("input", "10,11,10,11")
        for topic in ("by-tested", "by-other"):
            create(topic, "11,10,10,11")
    checks.check("topics created", created)
    values = [f"v{number}" for number in range(RECORDS)]
    checks.check("records written", lambda: cluster.tool(
        other, PRODUCER, "--topic", "input", "--command-property", "acks=all", "--command-property",
        "partitioner.class=org.apache.kafka.clients.producer.RoundRobinPartitioner", stdin="".join(f"{value}\n" for value in values)))
    # Each has its groups' coordinator on the other broker.
    copiers = [Copier(cluster, name_on(0, "copier"), "by-tested", name_on(1, "group")),
               Copier(cluster, name_on(1, "copier"), "by-other", name_on(0, "group"))]

    def killed(broker):
        for copier in copiers:
            copier.goes_on()
        broker.kill()
        broker.start()
        cluster.ready(broker)
        for copier in copiers:
            copier.goes_on()

    def read(topic):
        found = cluster.tool(other, CONSUMER, "--topic", topic, "--from-beginning", "--isolation-level", "read_committed",
                             "--timeout-ms", "10000").split()
        must(sorted(found) == sorted(values), f"{len(found)} records, {len(set(found))} of them different, instead of {RECORDS}")
    try:
        checks.check("the broker under test is killed in transactions", lambda: killed(tested))
        checks.check("the other broker is killed in transactions", lambda: killed(other))
        checks.check("everything is copied", lambda: [copier.ends() for copier in copiers])
    finally:
        for copier in copiers:
            copier.end()
    checks.check("each record is there once, by a coordinator of the broker under test", lambda: read("by-tested"))
    checks.check("each record is there once, by a coordinator of the other broker", lambda: read("by-other"))
