"""Each client reads an exact copy as it reads the source: every record once, and then new records.

| Partition | The copy has |
| --- | --- |
| 0 | empty batches in place of markers: single ones, two in a row, and one at its end |
| 1 | an empty batch in place of compacted records, before a batch that exceeds the clients' fetch sizes |
"""
import contextlib
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

from confluent_kafka import Producer, TopicPartition
from workers import TIMEOUT_S, client, command, consumer, create, read

from harness.paths import CONFORMANCE
from harness.ports import free_port
from harness.results import Checks, Failed, must, wait_for

TOPIC = "orders"
CLIENTS = ["kafka-go", "kafkajs", "platformatic", "franz-go", "sarama", "confluent-kafka", "kafka-python", "aiokafka"]
# These clients deliver transaction markers as records, from any broker.
DELIVER_MARKERS = ["kafka-go"]
SETTINGS = ["offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1", "group.min.session.timeout.ms=1000"]
# A partition and an offset.
Place = tuple[int, int]


def start(cleanup: contextlib.ExitStack, directory: Path, *settings: str) -> str:
    port = free_port()
    cleanup.callback(command, "stop", port, codes=(0, 1))
    command("start", "--background", "--data", directory, "--listen", f"127.0.0.1:{port}", "--services", "off",
            *(f"--override={it}" for it in [*SETTINGS, *settings]))
    return f"127.0.0.1:{port}"


def places(bootstrap: str) -> list[Place]:
    return [(it.partition(), it.offset()) for it in read(bootstrap, TOPIC)]


def end_offset(bootstrap: str) -> int:
    with contextlib.closing(consumer(bootstrap, "unused")) as reader:
        return int(reader.get_watermark_offsets(TopicPartition(TOPIC, 0), TIMEOUT_S)[1])


def make_copy(source: str, target: str) -> None:
    mirror = ["mirror", "--exact", "--from", source, "--to", target]
    create(source, TOPIC, 2, "cleanup.policy=compact", "min.cleanable.dirty.ratio=0", "max.message.bytes=2000000", "segment.ms=100")

    plain = Producer({**client(source), "message.max.bytes": 2_000_000})
    for key, value in [("first", b"1"), ("large", b"replaced"), ("large", os.urandom(1_500_000)), ("last", b"2")]:
        plain.produce(TOPIC, value, key, 1)
        plain.flush(TIMEOUT_S)
        time.sleep(0.2)
    wait_for(lambda: places(source) == [(1, 0), (1, 2), (1, 3)], TIMEOUT_S, "the source is not compacted", every=0.5)
    command("kafka-configs", "--bootstrap-server", source, "--alter", "--topic", TOPIC, "--delete-config", "segment.ms")

    producer = Producer({**client(source), "transactional.id": "writer"})
    producer.init_transactions(TIMEOUT_S)
    for number, outcome in enumerate(["commit", "commit", "mirror", "abort", "commit", "commit"]):
        end = end_offset(source) + 3
        producer.begin_transaction()
        for key in ("a", "b"):
            producer.produce(TOPIC, "value", f"{key}{number}", 0)
        producer.flush(TIMEOUT_S)
        (producer.abort_transaction if outcome == "abort" else producer.commit_transaction)(TIMEOUT_S)
        wait_for(lambda: end_offset(source) == end, TIMEOUT_S, "the marker is not written")
        if outcome == "mirror":
            command(*mirror, "--until-ready")
    command(*mirror, "--switch", "--execute", "--verify")


class Reader:
    """The member program of a client, in a group of its own."""

    def __init__(self, cleanup: contextlib.ExitStack, name: str, bootstrap: str, work: Path) -> None:
        self.name, self.output = name, work / f"{name}.log"
        words = [CONFORMANCE / "clients" / name / "run", "member", TOPIC, name, f"pause={work / 'never'}"]
        with self.output.open("w") as output:
            self.process = cleanup.enter_context(subprocess.Popen(
                [*map(str, words)], stdout=output, stderr=subprocess.STDOUT, env={**os.environ, "BOOTSTRAP": bootstrap}))
        cleanup.callback(self.process.kill)

    def delivered(self) -> list[Place]:
        lines = [line.split() for line in self.output.read_text().split("\n")[:-1]]
        return sorted((int(it[1]), int(it[2])) for it in lines if it[:1] == ["read"])

    def must_deliver(self, records: list[Place], marker: Place) -> None:
        expected = sorted([*records, marker]) if self.name in DELIVER_MARKERS else records
        deadline = time.monotonic() + TIMEOUT_S
        while len(found := self.delivered()) < len(expected) and self.process.poll() is None and time.monotonic() < deadline:
            time.sleep(0.1)
        must(found == expected, f"it delivers {found[:30]} instead of {expected}: {self.output.read_text()[-500:]}")


def main(work: str, *names: str) -> int:
    # An exception, so that the nodes are stopped.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    checks = Checks()
    with contextlib.ExitStack() as cleanup, contextlib.suppress(Failed):
        source = start(cleanup, Path(work, "source"), "log.cleaner.backoff.ms=100")
        # The target's cleaner would remove the empty batches.
        target = start(cleanup, Path(work, "target"), "log.cleaner.backoff.ms=3600000")
        checks.check("a compacted topic with transactions is mirrored", make_copy, source, target)
        records, marker = places(source), (0, end_offset(source) - 1)
        readers = []
        for name in names or CLIENTS:
            readers.append(Reader(cleanup, name, target, Path(work)))
            with contextlib.suppress(Failed):
                checks.check(f"{name} reads each copied record once", readers[-1].must_deliver, records, marker)

        producer = Producer(client(target))
        for partition in (0, 1):
            producer.produce(TOPIC, "new", "new", partition)
        producer.flush(TIMEOUT_S)
        for reader in readers:
            with contextlib.suppress(Failed):
                checks.check(f"{reader.name} continues with new records", reader.must_deliver, sorted([*records, (0, marker[1] + 1), (1, 4)]), marker)
    print(f"{checks.passed} passed, {checks.failed} failed")
    return checks.failed


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
