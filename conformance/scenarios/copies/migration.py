"""A cluster under load moves to three Headwater nodes with `mirror --exact`."""
import contextlib
import functools
import itertools
import json
import random
import signal
import subprocess
import sys
import threading
import time
from pathlib import Path
from typing import Any

from confluent_kafka import Producer, ShareConsumer, TopicPartition
from confluent_kafka.admin import AdminClient
from power import PoweredCluster
from workers import TIMEOUT_S, client, command, create, read, running

from harness.broker import Broker
from harness.cluster import BOTH, SMALL_JVM
from harness.ports import free_port
from harness.paths import CACHE, CONFORMANCE, HEADWATER, KAFKA_LIBS
from harness.processes import Process
from harness.propagation import wait_for_metadata
from harness.results import Checks, Failed, eventually, must

PARTITIONS = 3
SETTINGS = ["offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1", "share.coordinator.state.topic.num.partitions=1",
            "group.initial.rebalance.delay.ms=0", "log.cleaner.backoff.ms=500", "log.cleaner.dedupe.buffer.size=4000000"]
# The producer's codec and the settings of each topic.
TOPICS = {"stamped": ("zstd", ["message.timestamp.type=LogAppendTime"]), "aged": ("gzip", ["retention.ms=-1"]), "payments": ("lz4", []),
          "compacted": ("snappy", ["cleanup.policy=compact", "segment.ms=500", "min.cleanable.dirty.ratio=0.01"])}


def start_source(kind: str, work: Path, cleanup: contextlib.ExitStack) -> str:
    if kind in ("reference", "headwater"):
        one_replica = [f"share.coordinator.state.topic.{name}=1" for name in ("replication.factor", "min.isr")]
        broker = Broker(kind.replace("reference", "apache"), str(work / "source"), settings=[*SETTINGS, *one_replica])
        cleanup.callback(broker.kill)
        broker.start()
        return broker.bootstrap
    port, controller, file = free_port(), free_port(), work / "source.properties"
    file.write_text("\n".join([
        "process.roles=broker,controller", "node.id=1", f"controller.quorum.voters=1@127.0.0.1:{controller}", "controller.listener.names=CONTROLLER",
        f"listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller}", f"log.dirs={work}/source", "offsets.topic.replication.factor=1",
        "transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1", *SETTINGS]))
    java, process = [*SMALL_JVM, "-cp", f"{CACHE}/kafka-{kind}/*"], Process(work / "source.log")
    subprocess.run([*java, "kafka.tools.StorageTool", "format", "-t", "b2xkLWthZmthLXNvdXJjZQ", "-c", file], check=True, capture_output=True)
    process.spawn([*java, "kafka.Kafka", str(file)])
    cleanup.callback(process.close)
    subprocess.run(["python3", CONFORMANCE / "lib/wait_ready.py", str(port), str(process.pid), "300"], check=True)
    return f"127.0.0.1:{port}"


def contents(bootstrap: str, topic: str) -> list[Any]:
    records = [(it.partition(), it.offset(), it.key(), it.value(), it.timestamp(), it.headers()) for it in read(bootstrap, topic)]
    return sorted({it[2]: it for it in records}.values()) if topic == "compacted" else records


def read_with_java(bootstrap: str, count: int) -> list[bytes]:
    tool = [*SMALL_JVM, "-cp", f"{KAFKA_LIBS}/*", "org.apache.kafka.tools.consumer.ConsoleConsumer", "--bootstrap-server", bootstrap]
    options = ["--topic", "payments", "--group", "java", "--from-beginning", "--isolation-level", "read_committed", "--max-messages", str(count)]
    return subprocess.run([*tool, *options], check=True, capture_output=True, timeout=TIMEOUT_S).stdout.split()


def has_backlog(bootstrap: str) -> bool:
    rows = json.loads(command("kafka-share-groups", "--bootstrap-server", bootstrap, "--describe", "--group", "queue", "--format", "json").stdout)
    return any(row["lag"] != 0 for row in rows)


def read_as_queue(bootstrap: str, count: int) -> list[Any]:
    """Reads at least `count` records, and until the lag is 0."""
    values: list[Any] = []
    deadline = time.monotonic() + TIMEOUT_S
    with ShareConsumer({**client(bootstrap), "group.id": "queue"}) as queue:
        queue.subscribe(["payments"])
        while len(values) < count or has_backlog(bootstrap):
            must(time.monotonic() < deadline, f"the share consumer has {len(values)} of {count} records")
            values += [it.value() for it in queue.poll(0.5)]
        queue.commit_sync()
    return values


def configure_queue(bootstrap: str) -> None:
    command("kafka-configs", "--bootstrap-server", bootstrap, "--alter", "--group", "queue", "--add-config",
            "share.auto.offset.reset=earliest,share.isolation.level=read_committed")
    wait_for_metadata(bootstrap)


class Migration:
    def __init__(self, source: str, has_share_groups: bool, target: PoweredCluster) -> None:
        self.source, self.has_share_groups, self.target = source, has_share_groups, target
        self.mirror = ["mirror", "--exact", "--from", source, "--to", target.bootstrap]
        self.numbers = itertools.count()
        # The values that each group has read in the source.
        self.consumed: dict[str, list[Any]] = {"queue": []}

    def write(self, bootstrap: str, topic: str, stop: threading.Event) -> None:
        """At least three rounds. In `payments` each is a transaction, and every third one aborts."""
        is_transactional = topic == "payments"
        producer = Producer({**client(bootstrap), "compression.type": TOPICS[topic][0], "enable.idempotence": True,
                             **({"transactional.id": topic} if is_transactional else {})})
        if is_transactional:
            producer.init_transactions(TIMEOUT_S)
        for turn in itertools.takewhile(lambda turn: turn < 3 or not stop.wait(0.3), itertools.count()):
            if is_transactional:
                producer.begin_transaction()
            for number in itertools.islice(self.numbers, 30):
                key = random.randrange(300)
                producer.produce(topic, f"{number:050}", str(key), key % PARTITIONS, headers={"turn": str(turn)}, timestamp=number + 1 if topic == "aged" else 0)
            must(producer.flush(TIMEOUT_S) == 0, f"cannot write to {topic}")
            if is_transactional:
                (producer.abort_transaction if turn % 3 == 1 else producer.commit_transaction)(TIMEOUT_S)

    def load(self, bootstrap: str) -> contextlib.AbstractContextManager[None]:
        return running([functools.partial(self.write, bootstrap, topic) for topic in TOPICS])

    def fill_source(self) -> None:
        for topic, (_, settings) in TOPICS.items():
            create(self.source, topic, PARTITIONS, *settings)
        with self.load(self.source):
            time.sleep(2)
        admin = AdminClient(client(self.source))
        for deleted in admin.delete_records([TopicPartition("aged", index, 5) for index in range(PARTITIONS)]).values():
            deleted.result()
        self.consumed["java"] = read_with_java(self.source, 25)
        self.consumed["librdkafka"] = [it.value() for it in read(self.source, "payments", "librdkafka")]
        if self.has_share_groups:
            configure_queue(self.source)
            self.consumed["queue"] = read_as_queue(self.source, len(self.consumed["librdkafka"]))

    def rehearse(self) -> None:
        command(*self.mirror, "--until-ready", "--verify")
        read(self.target.bootstrap, "payments", "librdkafka")
        refusal = command(*self.mirror, "--switch", codes=(1,)).stdout
        must("Stop its producers" in refusal, refusal)
        command("kafka-topics", "--bootstrap-server", self.target.bootstrap, "--delete", "--topic", "aged")

    def kill_mirrors(self) -> None:
        for turn in range(5):
            with subprocess.Popen([HEADWATER, *self.mirror], stdout=subprocess.PIPE) as mirror:
                must(mirror.stdout and mirror.stdout.readline(), "the mirror reports nothing")
                if turn == 2:
                    self.restart(2)
                time.sleep(random.random())
                mirror.kill()
                must(mirror.wait() == -signal.SIGKILL, "the mirror has ended by itself")

    def restart(self, *numbers: int) -> None:
        nodes = [self.target.brokers[number] for number in numbers]
        for node in nodes:
            node.close()
        for node in nodes:
            node.start()
        for node in nodes:
            self.target.ready(node)
        self.target.in_sync()

    def switch(self) -> None:
        # The last transaction's markers may still be on their way.
        eventually(lambda: command(*self.mirror, "--switch"), TIMEOUT_S)
        command(*self.mirror, "--switch", "--execute")
        print(f"the power loss discards {self.target.lose_power()} bytes")
        self.restart(1, 2, 3)
        self.must_equal_source()
        self.target.brokers[1].kill()
        self.must_equal_source()
        self.restart(1)

    def must_equal_source(self) -> None:
        for topic in TOPICS:
            must(contents(self.target.bootstrap, topic) == contents(self.source, topic), f"{topic} differs")
        for end in ("earliest", "latest"):
            offsets = [command("kafka-get-offsets", "--bootstrap-server", it, "--topic", "|".join(TOPICS), "--time", end).stdout
                       for it in (self.source, self.target.bootstrap)]
            must(offsets[0] == offsets[1], f"the {end} offsets differ: {offsets}")

    def continue_clients(self) -> None:
        target = self.target.bootstrap
        with self.load(target):
            pass
        for topic in ("aged", "payments"):
            must(len(read(target, topic)) > len(read(self.source, topic)), f"{topic} has no new records")
        if not self.has_share_groups:
            configure_queue(target)
        values = sorted(it.value() for it in read(target, "payments"))
        rest = {"java": read_with_java(target, len(values) - len(self.consumed["java"])),
                "librdkafka": [it.value() for it in read(target, "payments", "librdkafka")],
                "queue": read_as_queue(target, len(values) - len(self.consumed["queue"]))}
        for group, later in rest.items():
            both = self.consumed[group] + later
            must(sorted(both) == values, f"{group} has read {len(both)} records, {len(set(both))} different ones, of {len(values)}")

    def open_in_kafka(self) -> None:
        expected = [contents(self.target.bootstrap, topic) for topic in TOPICS]
        self.target.brokers[3].kind = "apache"
        self.restart(3)
        self.target.elect_preferred()
        must([contents(self.target.bootstrap, topic) for topic in TOPICS] == expected, "the records differ")


def main(work: str, kind: str) -> int:
    # An exception, so that the nodes are stopped.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    checks, target = Checks(), PoweredCluster(work)
    with contextlib.ExitStack() as cleanup, contextlib.suppress(Failed):
        cleanup.callback(target.end)
        source = start_source(kind, Path(work), cleanup)
        target.start(*(target.add(node, "headwater", BOTH, [*SETTINGS, "default.replication.factor=3", "min.insync.replicas=2"]) for node in (1, 2, 3)))
        migration = Migration(source, not kind.startswith("3."), target)
        checks.check("the source has compressed, compacted, aged and transactional topics", migration.fill_source)
        with migration.load(source):
            checks.check("a rehearsal verifies the copies, and the switch-over waits for the producers", migration.rehearse)
            checks.check("the mirror and a node of the target are killed", migration.kill_mirrors)
        checks.check("every record has its offset after the switch-over, a power loss of all nodes and a failover", migration.switch)
        checks.check("new producers work, and Java, librdkafka and share consumers skip and repeat nothing", migration.continue_clients)
        checks.check("Apache Kafka recovers and serves a replica of the copies", migration.open_in_kafka)
    print(f"{checks.passed} passed, {checks.failed} failed")
    return checks.failed


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
