"""A tiered topic of one partition, with the list of all records that its transactional producers have written."""
import contextlib
import functools
import json
import os
import random
import time
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition

from harness.cluster import Cluster, Node
from harness.propagation import wait_for_markers
from harness.results import eventually, must
from harness.tiered import EARLIEST, EARLIEST_LOCAL, LAST_TIERED, LATEST, PLUGIN_JARS, Listed, list_offset, tier_settings

TIMEOUT_S = 180
# This many records slightly exceed `segment.bytes`, so a full segment holds one batch of four fewer.
RECORDS_PER_SEGMENT, FULL_SEGMENT = 64, 60


def broker_settings(replicas: int) -> list[str]:
    # The chunk size makes batches cross chunk boundaries.
    tier = tier_settings(replicas, chunk_bytes=300_000, class_path=f"{PLUGIN_JARS}:{os.environ['PLUGIN_CLASSES']}")
    return [*tier, "rsm.config.key.prefix=tier/", "auto.create.topics.enable=false", "auto.leader.rebalance.enable=false",
            "offsets.topic.num.partitions=1", f"offsets.topic.replication.factor={replicas}", "transaction.state.log.num.partitions=1",
            f"transaction.state.log.replication.factor={replicas}", f"transaction.state.log.min.isr={max(1, replicas - 1)}"]


def retry(call: Callable[[float], object]) -> None:
    """Repeats a transactional call after the errors that librdkafka marks as retriable."""
    def attempt() -> None:
        try:
            call(TIMEOUT_S)
        except KafkaException as error:
            must(not error.args[0].retriable(), str(error))
            raise
    eventually(attempt, TIMEOUT_S)


@dataclass
class Record:
    offset: int
    number: int
    is_committed: bool


class Topic:
    def __init__(self, cluster: Cluster, name: str, segment_bytes: int = 1 << 20, ahead_ms: int = 3_000_000) -> None:
        """Record timestamps start `ahead_ms` in the future. A search by time would otherwise find the transaction markers."""
        self.cluster, self.name, self.segment_bytes = cluster, name, segment_bytes
        self.first_timestamp = int(time.time() * 1000) + ahead_ms
        self.records: list[Record] = []
        self.producers: dict[str, Producer] = {}
        # The expected log start offset.
        self.start = 0

    def tool(self, name: str, *arguments: str) -> str:
        return eventually(lambda: self.cluster.ours(name, *arguments), TIMEOUT_S, every=1)

    def create(self, *replicas: int) -> None:
        settings = ["remote.storage.enable=true", "local.retention.bytes=1", f"segment.bytes={self.segment_bytes}"]
        self.tool("kafka-topics", "--create", "--if-not-exists", "--topic", self.name, "--replica-assignment", ":".join(map(str, replicas)),
                  *(f"--config={it}" for it in settings))
        eventually(lambda: self.listed(LATEST), TIMEOUT_S)

    def configure(self, settings: str) -> None:
        self.tool("kafka-configs", "--alter", "--topic", self.name, "--add-config", settings)

    def delete(self) -> None:
        self.producers.clear()
        self.tool("kafka-topics", "--delete", "--if-exists", "--topic", self.name)

    def leader(self) -> Node:
        for node in self.cluster.brokers.values():
            if node.process and (partition := node.metadata().partitions.get(f"{self.name}-0")) and partition.leader == node.id:
                return node
        raise AssertionError(f"{self.name} has no leader")

    def listed(self, timestamp: int, committed: bool = False) -> Listed:
        return list_offset(self.leader().port, self.name, timestamp, committed)

    def offset(self, timestamp: int) -> int:
        return eventually(lambda: self.listed(timestamp).offset, TIMEOUT_S)

    def client(self) -> dict[str, Any]:
        return {"bootstrap.servers": self.cluster.bootstrap, "log_level": 0, "reconnect.backoff.max.ms": 500}

    def content(self, number: int) -> tuple[bytes, bytes, int]:
        """A record's key, value and timestamp. The zeros make it compressible."""
        value = random.Random(f"{self.name}{number}").randbytes(self.segment_bytes // RECORDS_PER_SEGMENT) + bytes(500)
        return str(number).encode(), value, self.first_timestamp + 10 * number

    @contextlib.contextmanager
    def transaction(self, name: str, commits: bool) -> Iterator[Callable[[int], None]]:
        """Yields a function that writes a number of records and waits for their acknowledgements."""
        if name not in self.producers:
            # With several requests in flight, librdkafka may report a retried batch without its offset.
            self.producers[name] = Producer({**self.client(), "transactional.id": f"{self.name}-{name}", "transaction.timeout.ms": 900_000, "max.in.flight": 1,
                                             "batch.num.messages": 4, "linger.ms": 60_000})
            retry(self.producers[name].init_transactions)
            self.producers[name].list_topics(self.name, TIMEOUT_S)
        producer = self.producers[name]
        producer.begin_transaction()
        yield functools.partial(self.send, producer, commits)
        retry(producer.commit_transaction if commits else producer.abort_transaction)
        wait_for_markers(self.cluster.bootstrap)

    def send(self, producer: Producer, commits: bool, count: int) -> None:
        reports: list[Any] = []
        for number in range(len(self.records), len(self.records) + count):
            key, value, timestamp = self.content(number)
            producer.produce(self.name, value, key, partition=0, timestamp=timestamp, on_delivery=lambda _, message: reports.append(message))
        must(producer.flush(TIMEOUT_S) == 0, f"records of {self.name} are not acknowledged")
        for report in reports:
            must(not report.error(), f"producing to {self.name}: {report.error()}")
            self.records.append(Record(report.offset(), int(report.key()), commits))

    def write(self, segments: int) -> None:
        """Fills at least this many segments. One aborted transaction spans them all, and its producer commits the next one."""
        with self.transaction("long", commits=False) as send_aborted:
            for _ in range(segments):
                send_aborted(8)
                with self.transaction("short", commits=True) as send:
                    send(RECORDS_PER_SEGMENT - 8)
        with self.transaction("long", commits=True) as send:
            send(4)

    def wait_until_tiered(self) -> None:
        """Waits until every running replica has only its active segment on disk."""
        def check() -> None:
            must(self.listed(LATEST, committed=True).offset > self.records[-1].offset, "a transaction is open")
            local_start, last_tiered = self.listed(EARLIEST_LOCAL).offset, self.listed(LAST_TIERED).offset
            must(0 < local_start <= last_tiered + 1, f"{self.name}: local start offset {local_start}, last tiered offset {last_tiered}")
            for node in self.cluster.brokers.values():
                files = [it.name for it in node.data.glob(f"{self.name}-0/*.log")]
                # A follower may roll at other offsets, so its last closed segment may not be fully tiered.
                must(not node.process or len(files) <= (1 if node is self.leader() else 2), f"{node} still has {files} of {self.name}")
        eventually(check, TIMEOUT_S, every=0.3)

    def read(self, start: int, committed: bool = True) -> None:
        """Consumes from `start` to the end, and compares every record."""
        expected = (it for it in self.records if it.offset >= start and (it.is_committed or not committed))
        isolation = "read_committed" if committed else "read_uncommitted"
        settings = {**self.client(), "group.id": "unused", "enable.auto.commit": False, "enable.partition.eof": True, "auto.offset.reset": "error",
                    "check.crcs": True, "isolation.level": isolation, "fetch.wait.max.ms": 100}
        with contextlib.closing(Consumer(settings)) as consumer:
            consumer.assign([TopicPartition(self.name, 0, start)])
            record, what = next(expected, None), f"{self.name}, {isolation} from {start}"
            while True:
                message: Any = consumer.poll(TIMEOUT_S)
                must(message is not None, f"{what}: {record} does not arrive")
                if not message.error():
                    found = (message.offset(), message.key(), message.value(), message.timestamp()[1])
                    must(record and found == (record.offset, *self.content(record.number)), f"{what}: expected {record}, found {found[:2]}")
                    record = next(expected, None)
                    continue
                must(message.error().code() == KafkaError._PARTITION_EOF, f"{what}: {message.error()}")
                if message.offset() > self.records[-1].offset:
                    break
            must(record is None, f"{what}: {record} is missing")

    def compare(self) -> None:
        """Reads all records at both isolation levels, and from the middle of an aborted batch."""
        eventually(lambda: must((start := self.listed(EARLIEST).offset) == self.start, f"{self.name} starts at {start}, not {self.start}"), TIMEOUT_S)
        self.read(self.start)
        self.read(self.start, committed=False)
        self.read([it for it in self.records if not it.is_committed][-10].offset)

    def search(self) -> None:
        for record in [it for it in self.records if it.offset >= self.start][::23]:
            timestamp = self.content(record.number)[2]
            for target in (timestamp - 5, timestamp):
                found = eventually(functools.partial(self.listed, target), TIMEOUT_S)
                must(found[:2] == (timestamp, record.offset), f"{self.name} at time {target}: expected {record}, found {found}")

    def remote_starts(self, keys: Iterable[str]) -> list[int]:
        """The start offsets of this topic's segments that have an object among the keys."""
        return sorted({int(Path(key).name[:20]) for key in keys if f"tier/{self.name}-" in key})

    def expire(self, segments: int, keys: Callable[[], Iterable[str]]) -> None:
        """Sets `retention.bytes` to about this many segments, and waits until the older objects are deleted."""
        def check() -> None:
            self.start = self.listed(EARLIEST).offset
            must(retained(self.start) < segments * RECORDS_PER_SEGMENT + FULL_SEGMENT, f"{self.name} still starts at {self.start}")
            # Segments of different leaders may overlap, so the first one may begin before the log start offset.
            starts = self.remote_starts(keys())
            must(starts and retained(starts[0]) - retained(self.start) < FULL_SEGMENT, f"{self.name} starts at {self.start}, and has objects at {starts}")

        def retained(start: int) -> int:
            return sum(it.offset >= start for it in self.records)

        # Segments hold multiples of four records. Two fewer leave a margin for the size of headers and markers.
        record_bytes = len(self.content(0)[1]) + 30
        self.configure(f"retention.bytes={(segments * RECORDS_PER_SEGMENT - 2) * record_bytes}")
        eventually(check, TIMEOUT_S, every=0.3)
        must(self.start > 0 and retained(self.start) >= segments * RECORDS_PER_SEGMENT, f"{self.name} starts at {self.start}")
        self.configure("retention.bytes=-1")

    def producer_states(self) -> list[list[str]]:
        """The id, epoch and last sequence of each producer that the leader knows."""
        rows = [line.split() for line in self.tool("kafka-transactions", "describe-producers", "--topic", self.name, "--partition", "0").splitlines()[1:]]
        return sorted([row[0], row[1], row[3]] for row in rows)

    def move_to(self, node: Node) -> None:
        """Makes a broker without a replica the only replica."""
        self.wait_until_tiered()
        plan = Path(self.cluster.work, "plan.json")
        plan.write_text(json.dumps({"version": 1, "partitions": [{"topic": self.name, "partition": 0, "replicas": [node.id]}]}))
        self.tool("kafka-reassign-partitions", "--execute", "--additional", "--reassignment-json-file", str(plan))
        eventually(lambda: must(self.leader() is node, f"{node} does not lead {self.name}"), TIMEOUT_S, every=0.3)

    def move_with_producers(self, node: Node) -> None:
        """Moves the replica while only a remote snapshot has an idle producer and the start of an aborted transaction."""
        with self.transaction("idle", commits=True) as send:
            send(4)
        self.write(1)
        states = self.producer_states()
        self.move_to(node)
        moved = self.producer_states()
        must(len(states) == 3 and moved == states, f"the producers were {states}, and are {moved}")
