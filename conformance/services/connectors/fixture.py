"""What each module of `systems` gets: a broker, a distributed worker, and the steps that the checks have in common."""
import contextlib
import hashlib
from collections.abc import Callable, Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any, Protocol, Self, TypeVar

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient
from confluent_kafka.cimpl import NewTopic
from harness.broker import Broker
from harness.connect import JSON_CONVERTER, STRING_CONVERTER, Worker
from harness.results import Checks, eventually, must

T = TypeVar("T")
Data = str | bytes | None

# Converter settings for a connector. Without them, keys and values are JSON with schemas.
STRINGS = {"key.converter": STRING_CONVERTER, "value.converter": STRING_CONVERTER}
PLAIN_JSON = {"key.converter": STRING_CONVERTER, "value.converter": JSON_CONVERTER, "value.converter.schemas.enable": "false"}
# For a sink with one task that must not repeat records: its session outlasts a stall, and a restarted worker does not wait for it.
STATIC_MEMBER = {"consumer.override.group.instance.id": "sink", "consumer.override.session.timeout.ms": "60000"}
# For a topic whose records are older than the default retention, which is first checked 30 seconds after the broker's start.
NO_RETENTION = {"retention.ms": "-1"}
PATIENCE_S = 300


def digest(items: Iterable[str | bytes]) -> tuple[int, str]:
    """The count, and a hash that does not depend on the order."""
    hashes = [int.from_bytes(hashlib.blake2b(item.encode() if isinstance(item, str) else item, digest_size=8).digest()) for item in items]
    return len(hashes), f"{sum(hashes) % 2**64:016x}"


def must_match(found: Iterable[str | bytes], expected: Iterable[str | bytes], may_repeat: bool = False) -> None:
    """Compares by count and hash; with `may_repeat`, after removing duplicates."""
    found, expected = list(set(found) if may_repeat else found), list(expected)
    if digest(found) != digest(expected):
        missing, unexpected = list(set(expected) - set(found)), list(set(found) - set(expected))
        raise AssertionError(f"found {digest(found)}, expected {digest(expected)}; missing {missing[:2]}, unexpected {unexpected[:2]}")


class Restartable(Protocol):
    def kill(self) -> object: ...
    def start(self) -> object: ...


def restart(process: Restartable) -> Callable[[], None]:
    """A fault: SIGKILL, and a start on the same data."""
    def fault() -> None:
        process.kill()
        process.start()
    return fault


class Reader:
    """The committed records of a topic, from its beginning. The topic need not exist yet."""

    def __init__(self, bootstrap: str, topic: str) -> None:
        self.consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "unused", "enable.auto.commit": False, "isolation.level": "read_committed",
                                  "fetch.wait.max.ms": 50, "fetch.queue.backoff.ms": 10, "log_level": 0})
        self.topic = topic
        self.messages: list[Any] = []

    def read(self) -> list[Any]:
        """All messages so far, including those that have arrived since the last call."""
        if not self.consumer.assignment():
            partitions = self.consumer.list_topics(timeout=60).topics.get(self.topic)
            if not partitions or not partitions.partitions:
                return self.messages
            self.consumer.assign([TopicPartition(self.topic, index, 0) for index in partitions.partitions])
        while batch := self.consumer.consume(10_000, 0.05):
            self.messages += [message for message in batch if not message.error()]
            if len(batch) < 10_000:
                break
        return self.messages


class Connect:
    """`records` is the size of the run. `directory` is empty at first; the ends of its `*.log` files are shown after a failure."""

    def __init__(self, name: str, checks: Checks, broker: Broker, directory: Path, records: int) -> None:
        self.name, self.checks, self.broker, self.directory, self.records = name, checks, broker, directory, records
        self.cleanup = contextlib.ExitStack()
        self.connectors: list[str] = []
        self._worker: Worker | None = None
        # A killed worker's sinks resume after their consumers' sessions have expired. The worker itself removes its predecessor from its
        # group, so it keeps the default session timeout.
        session = {"consumer.session.timeout.ms": 1000 if records <= 10_000 else 4000, "heartbeat.interval.ms": 200}
        # Change these before the first use of `worker`.
        self.worker_settings: dict[str, object] = {"exactly.once.source.support": "enabled", "consumer.isolation.level": "read_committed", **session}
        self.worker_environment: dict[str, str] = {}

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.cleanup.close()

    @property
    def worker(self) -> Worker:
        """It starts at its first use."""
        if self._worker is None:
            self._worker = self.cleanup.enter_context(Worker("headwater", self.broker.bootstrap, self.directory, f"{self.name}-workers", self.worker_settings))
            self._worker.environment = self.worker_environment
            self._worker.start()
        return self._worker

    def check(self, what: str, work: Callable[..., T], *arguments: object) -> T:
        """One result line. A failure ends the module."""
        return self.checks.check(f"{self.name}: {what}", work, *arguments)

    def create(self, name: str, config: Mapping[str, str]) -> None:
        """Creates or changes a connector, and waits for its first task. The name must be unique among all systems."""
        self.worker.put(name, config)
        self.connectors = [*{*self.connectors, name}]
        self.until(lambda: must(self.worker.task(name)["state"] == "RUNNING", f"{name} is not running"))

    def delete(self, name: str) -> None:
        self.worker.request("DELETE", f"/connectors/{name}")
        self.connectors.remove(name)

    def until(self, attempt: Callable[[], T], seconds: float = PATIENCE_S) -> T:
        """Repeats `attempt` while it raises AssertionError or OSError. Ends at once if the worker or a connector of `create` has failed."""
        def guarded() -> T:
            self.worker.must_run()
            for name in self.connectors:
                with contextlib.suppress(AssertionError, OSError):
                    self.worker.must_not_have_failed(name)
            return attempt()
        return eventually(guarded, seconds, every=0.05 + self.records / 500_000)

    def create_topic(self, topic: str, partitions: int = 3, config: Mapping[str, str] | None = None) -> None:
        admin = AdminClient({"bootstrap.servers": self.broker.bootstrap})
        admin.create_topics([NewTopic(topic, partitions, 1, config=dict(config or {}))])[topic].result(60)

    def produce(self, topic: str, records: Iterable[tuple[Data, Data] | Mapping[str, Any]]) -> None:
        """Each record is a key and a value, or the named arguments of `Producer.produce`. Returns when all are acknowledged."""
        errors: list[object] = []
        producer = Producer({"bootstrap.servers": self.broker.bootstrap, "enable.idempotence": True, "queue.buffering.max.messages": 0, "log_level": 0,
                             "delivery.report.only.error": True, "on_delivery": lambda error, _: errors.append(error)})
        for record in records:
            producer.produce(topic, **(record if isinstance(record, Mapping) else {"key": record[0], "value": record[1]}))
        must(producer.flush(PATIENCE_S) == 0 and not errors, f"cannot produce to {topic}: {errors[:1]}")

    def reader(self, topic: str, bootstrap: str | None = None) -> Reader:
        reader = Reader(bootstrap or self.broker.bootstrap, topic)
        self.cleanup.callback(reader.consumer.close)
        return reader

    def under_faults(self, feed: Callable[[range], object], arrived: Callable[[], int], faults: Sequence[Callable[[], object]]) -> None:
        """Feeds the numbers below `records` in slices. Each fault follows as soon as `arrived()` has passed the start of its slice.

        The last slice is fed after the last fault. The caller then waits for the result: `until(lambda: must_match(…))`.
        """
        bounds = [self.records * index // (len(faults) + 1) for index in range(len(faults) + 2)]
        for start, end, fault in zip(bounds, bounds[1:], faults):
            feed(range(start, end))
            self.wait_beyond(arrived, start)
            fault()
        feed(range(bounds[-2], bounds[-1]))

    def wait_beyond(self, arrived: Callable[[], int], count: int) -> None:
        self.until(lambda: must(arrived() > count, f"no more than {count} records have arrived"))
