"""MirrorMaker 2's connectors in a worker, and `headwater mirror`, between two brokers."""
import json
import subprocess
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import Any

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource
from confluent_kafka.cimpl import NewPartitions, NewTopic
from fixture import PATIENCE_S, Connect, Reader, must_match, restart
from harness.broker import Broker
from harness.paths import HEADWATER
from harness.results import eventually, must

PACKAGE = "org.apache.kafka.connect.mirror"
PARTITIONS = 3
# Of each partition's records, a group has read this part.
READ_PART = 0.7


class Cluster:
    """The clients of a check."""

    def __init__(self, bootstrap: str) -> None:
        self.bootstrap = bootstrap
        self.settings: dict[str, Any] = {"bootstrap.servers": bootstrap, "log_level": 0, "reconnect.backoff.ms": 10, "reconnect.backoff.max.ms": 100}

    def create(self, topic: str, config: Mapping[str, str] | None = None) -> None:
        admin = AdminClient(self.settings)
        admin.create_topics([NewTopic(topic, PARTITIONS, 1, config=dict(config or {}))])[topic].result(60)

    def config(self, topic: str) -> dict[str, str]:
        admin = AdminClient(self.settings)
        (described,) = admin.describe_configs([ConfigResource("topic", topic)]).values()
        return {name: entry.value for name, entry in described.result(60).items()}

    def write(self, topic: str, numbers: range, transactional: bool = False) -> None:
        """A transactional write is preceded by an aborted one, so that offsets differ between source and target."""
        producer = Producer({**self.settings, "enable.idempotence": True, "queue.buffering.max.messages": 0, **({"transactional.id": topic} if transactional else {})})
        producer.list_topics(topic, 60)
        if transactional:
            producer.init_transactions(60)
            producer.begin_transaction()
            for partition in range(PARTITIONS):
                producer.produce(topic, "aborted", partition=partition)
            producer.flush(60)
            producer.abort_transaction(60)
            producer.begin_transaction()
        for number in numbers:
            producer.produce(topic, **record(number))
        must(producer.flush(PATIENCE_S) == 0, f"cannot write to {topic}")
        if transactional:
            producer.commit_transaction(60)

    def read(self, topic: str, count: int) -> list[Any]:
        reader = Reader(self.bootstrap, topic)
        try:
            eventually(lambda: must(len(reader.read()) >= count, f"{topic} has {len(reader.messages)} of {count} records"), PATIENCE_S, every=0.02)
        finally:
            reader.consumer.close()
        return reader.messages

    def commit(self, group: str, topic: str, offsets: Mapping[int, int]) -> None:
        consumer = Consumer({**self.settings, "group.id": group})
        consumer.commit(offsets=[TopicPartition(topic, partition, offset) for partition, offset in offsets.items()], asynchronous=False)
        consumer.close()

    @contextmanager
    def pending_commit(self, group: str, topic: str) -> Iterator[None]:
        """Keeps a transaction open that commits an offset of the group, and then aborts it."""
        consumer = Consumer({**self.settings, "group.id": group})
        producer = Producer({**self.settings, "transactional.id": group, "transaction.timeout.ms": 600_000})
        producer.init_transactions(60)
        producer.begin_transaction()
        producer.send_offsets_to_transaction([TopicPartition(topic, 0, 0)], consumer.consumer_group_metadata(), 60)
        consumer.close()
        try:
            yield
        finally:
            producer.abort_transaction(60)

    def committed(self, group: str, topic: str) -> dict[int, int]:
        consumer = Consumer({**self.settings, "group.id": group})
        found = consumer.committed([TopicPartition(topic, partition) for partition in range(PARTITIONS)], 60)
        consumer.close()
        return {it.partition: it.offset for it in found}


def record(number: int) -> dict[str, Any]:
    """Null and empty keys, values and headers, bytes that are not text, and a timestamp that identifies the record."""
    def data(choice: int) -> bytes | None:
        return [None, b"", b"\xff\x00%d" % number][min(choice, 2)]
    return {"key": data(number % 7), "value": data(number % 11), "partition": number % PARTITIONS, "timestamp": 1_700_000_000_000 + number,
            "headers": [("h", data(number % 5)), ("h", b"again")]}


def contents(messages: Iterable[Any]) -> list[str]:
    """With each record's place in its partition, so that the order counts."""
    counts: dict[int, int] = {}
    texts = []
    for it in messages:
        counts[it.partition()] = counts.get(it.partition(), 0) + 1
        texts.append(repr((it.partition(), counts[it.partition()], it.timestamp(), it.key(), it.value(), it.headers())))
    return texts


def offsets_at(messages: Sequence[Any], part: float) -> dict[int, int]:
    """The offset of each partition's first record after that part of its records."""
    partitions = [[it.offset() for it in messages if it.partition() == index] for index in range(PARTITIONS)]
    return {index: offsets[int(len(offsets) * part)] for index, offsets in enumerate(partitions)}


def connector(kind: str, source: str, target: str, **more: str) -> dict[str, str]:
    periods = ("refresh.topics", "sync.topic.configs", "refresh.groups", "emit.checkpoints", "sync.group.offsets")
    return {"connector.class": f"{PACKAGE}.Mirror{kind}Connector", "source.cluster.alias": "a", "target.cluster.alias": "b",
            "source.cluster.bootstrap.servers": source, "target.cluster.bootstrap.servers": target, "source.consumer.isolation.level": "read_committed",
            "sync.group.offsets.enabled": "true", "errors.retry.delay.max.ms": "300", **{f"{period}.interval.seconds": "1" for period in periods}, **more}


def mirror_command(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([HEADWATER, "mirror", "--until-ready", *arguments], capture_output=True, text=True, timeout=PATIENCE_S, check=False)


def run(connect: Connect) -> None:
    broker = Broker("headwater", str(connect.directory / "source"), settings=["offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1"])
    broker.start()
    connect.cleanup.callback(broker.kill)
    source, target = Cluster(broker.bootstrap), Cluster(connect.broker.bootstrap)
    source.create("orders", {"retention.ms": "-1", "segment.bytes": "12345678"})
    original, copy = connect.check("each record arrives once and unchanged despite kills of worker and source", records, connect, broker, source)
    connect.check("group offsets, new partitions, changed settings and heartbeats follow", the_rest, connect, source, target, original, copy)
    connect.check("a large record is copied, and records that the source has deleted are a gap", extremes, connect, source)
    for name in list(connect.connectors):
        connect.delete(name)
    connect.check("headwater mirror keeps names and says when consumers can switch", command, source, target, original)


def records(connect: Connect, broker: Broker, source: Cluster) -> tuple[list[Any], list[Any]]:
    connect.create("mirror-source", connector("Source", source.bootstrap, connect.broker.bootstrap, **{"tasks.max": "2"}))
    reader = connect.reader("a.orders")
    connect.under_faults(lambda numbers: source.write("orders", numbers, transactional=True), lambda: len(reader.read()), [restart(connect.worker), restart(broker)])
    original = source.read("orders", connect.records)
    must(len(original) == connect.records, f"the source has {len(original)} records")
    connect.wait_beyond(lambda: len(reader.read()), connect.records - 1)
    must_match(contents(reader.read()), contents(original))
    return original, reader.messages


def the_rest(connect: Connect, source: Cluster, target: Cluster, original: list[Any], copy: list[Any]) -> None:
    def must_follow(part: float) -> None:
        expected = offsets_at(copy, part)
        connect.until(lambda: must((found := target.committed("billing", "a.orders")) == expected, f"the offsets are {found}, not {expected}"), 60)
    must(offsets_at(original, READ_PART) != offsets_at(copy, READ_PART), "the offsets need no translation")
    source.commit("billing", "orders", offsets_at(original, READ_PART))
    admin = AdminClient(source.settings)
    change = ConfigEntry("segment.ms", "7654321", incremental_operation=AlterConfigOpType.SET)
    for done in *admin.incremental_alter_configs([ConfigResource("topic", "orders", incremental_configs=[change])]).values(), \
            *admin.create_partitions([NewPartitions("orders", PARTITIONS + 1)]).values():
        done.result(60)
    with source.pending_commit("billing", "orders"):
        connect.create("mirror-checkpoint", connector("Checkpoint", source.bootstrap, target.bootstrap))
        connect.create("mirror-heartbeat", connector("Heartbeat", source.bootstrap, target.bootstrap))
        must_follow(READ_PART)
    # A group that is reset in the source must not stay ahead in the target.
    source.commit("billing", "orders", offsets_at(original, 0.2))
    must_follow(0.2)
    connect.until(lambda: must([target.config("a.orders")[name] for name in ("segment.bytes", "segment.ms")] == ["12345678", "7654321"], "the settings differ"), 60)
    connect.until(lambda: must(len(AdminClient(target.settings).list_topics("a.orders", 60).topics["a.orders"].partitions) == PARTITIONS + 1, "no new partition"), 60)
    must(target.read("heartbeats", 1)[0].key() == b"\0\1a\0\1b", "the heartbeat has another key")


def extremes(connect: Connect, source: Cluster) -> None:
    source.create("large", {"max.message.bytes": "5000000"})
    producer = Producer(source.settings | {"message.max.bytes": 5_000_000})

    def write(value: bytes) -> None:
        producer.produce("large", value, partition=0)
        must(producer.flush(60) == 0, "the source lacks a record")
    write(b"x" * 2_000_000)
    reader = connect.reader("a.large")
    connect.wait_beyond(lambda: len(reader.read()), 0)

    connect.until(lambda: must('"large"' in json.dumps(connect.worker.request("GET", "/connectors/mirror-source/offsets")), "no offset is stored"), 60)
    connect.worker.stop_connector("mirror-source")
    write(b"lost")
    write(b"kept")
    admin = AdminClient(source.settings)
    for done in admin.delete_records([TopicPartition("large", 0, 2)]).values():
        done.result(60)
    connect.worker.request("PUT", "/connectors/mirror-source/resume")
    connect.wait_beyond(lambda: len(reader.read()), 1)

    gaps = connect.worker.request("GET", "/connectors/mirror-source/gaps")["gaps"]
    must([(it["kind"], it["subject"]) for it in gaps] == [("records-deleted", "large")], f"the gaps are {gaps}")
    for done in admin.delete_topics(["large"]).values():
        done.result(60)


def command(source: Cluster, target: Cluster, original: list[Any]) -> None:
    refused = mirror_command("--from", source.bootstrap, "--to", source.bootstrap)
    must(refused.returncode == 1 and "the same cluster" in refused.stderr, f"a cluster was mirrored into itself: {refused.stderr}")
    source.commit("billing", "orders", offsets_at(original, READ_PART))
    done = mirror_command("--from", source.bootstrap, "--to", target.bootstrap, "--format", "json")
    must(done.returncode == 0, done.stderr)
    last = json.loads(done.stdout.splitlines()[-1])
    must((last["can_switch"], last["lag"], last["groups"]) == (True, 0, {"billing": "ready"}), f"the last report is {last}")
    must_have_moved(target, original)


def must_have_moved(target: Cluster, original: list[Any]) -> None:
    """The target has the records once, and the group `billing` reads exactly what it had not read."""
    topic = original[0].topic()
    copy, committed = target.read(topic, len(original)), target.committed("billing", topic)
    must_match(contents(copy), contents(original))
    unread = offsets_at(original, READ_PART)
    must_match(contents(it for it in copy if it.offset() >= committed[it.partition()] >= 0), contents(it for it in original if it.offset() >= unread[it.partition()]))
