"""A platform is backed up under load at seeded moments, destroyed, restored, and given the rest of its input.

    file → Connect → sales ─┬─ SQL, exactly once → totals, in Avro
                            ├─ transactional copiers → left, and the compacted `latest` ; left → a transactional copier → right
                            ├─ a copier without transactions → jobs → a share consumer → done
                            └─ Connect → a file

A transaction stays open in `right`. The sink's file and SQL's state directory survive, so they are ahead of the backup.
With three nodes, the two that run no services are killed in turn during the backups and after the restore.
"""
import contextlib
import functools
import json
import os
import random
import shutil
import signal
import subprocess
import sys
import threading
import time
from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from confluent_kafka import KafkaError, Producer, ShareConsumer, TopicPartition
from transactions import KafkaPythonTransactions, LibrdkafkaTransactions
from workers import TIMEOUT_S, Worker, client, command, consumer, create, read, running

from harness.connect import STRING_CONVERTER
from harness.paths import HEADWATER
from harness.ports import free_port
from harness.results import Checks, Failed, eventually, must, wait_for

SALES, CITIES = 1_000, 7
SETTINGS = ["offsets.topic.num.partitions=2", "transaction.state.log.num.partitions=2", "share.coordinator.state.topic.num.partitions=1",
            "log.cleaner.backoff.ms=200", "group.share.min.heartbeat.interval.ms=200", "group.share.heartbeat.interval.ms=200"]
QUERIES = """SET 'auto.offset.reset' = 'earliest'; SET 'processing.guarantee' = 'exactly_once_v2';
CREATE STREAM sales (city INT, amount INT) WITH (kafka_topic='sales', value_format='JSON');
CREATE TABLE totals WITH (value_format='AVRO') AS SELECT city, COUNT(*) AS n, SUM(amount) AS total FROM sales GROUP BY city;"""


def sale(number: int) -> str:
    return json.dumps({"city": number % CITIES, "amount": number})


class Peer:
    """A node without services, which joins the first one."""

    def __init__(self, directory: Path, bootstrap: str) -> None:
        self.directory = directory
        self.words = [str(HEADWATER), "start", "--data", str(directory), "--listen", f"127.0.0.1:{free_port()}", "--join", bootstrap,
                      "--services", "off", *(f"--override={it}" for it in SETTINGS)]
        self.process: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        if not self.process:
            with open(self.directory.with_suffix(".log"), "a") as log:
                self.process = subprocess.Popen(self.words, stdout=log, stderr=log)

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()
            self.process = None


class Platform:
    def __init__(self, directory: Path, seed: int, copiers: int, nodes: int) -> None:
        self.directory, self.seed, self.random = directory, seed, random.Random(seed)
        self.copiers = [f"copier-{index}" for index in range(copiers)]
        self.bootstrap, self.services = f"127.0.0.1:{free_port()}", f"127.0.0.1:{free_port()}"
        self.files = directory / "node.services/connect-files"
        self.fed = 0
        self.peers = [Peer(directory / f"peer{index}", self.bootstrap) for index in range(1, nodes)]

    @contextlib.contextmanager
    def node(self, services: str) -> Iterator[None]:
        os.environ["BOOTSTRAP_SERVERS"] = self.bootstrap
        try:
            # The first node of an existing cluster is ready only with a quorum.
            for peer in self.peers:
                if peer.directory.exists():
                    peer.start()
            command("start", "--background", "--data", self.directory / "node", "--listen", self.bootstrap, "--services", services,
                    *(f"--override={it}" for it in SETTINGS))
            for peer in self.peers:
                peer.start()
            self.await_spare_node()
            yield
        finally:
            command("stop", self.bootstrap.split(":")[1], codes=(0, 1))
            for peer in self.peers:
                peer.kill()

    def await_spare_node(self) -> None:
        """Waits until each of several nodes could stop."""
        for node in range(1, len(self.peers) + 2) if self.peers else ():
            eventually(functools.partial(command, "cluster", "can-stop", node), TIMEOUT_S, every=0.5)

    def kill_peers(self, stop: threading.Event) -> None:
        """Kills and restarts one node after the other, at least once."""
        choices = random.Random(f"{self.seed} kills")
        while self.peers:
            time.sleep(choices.random())
            peer = choices.choice(self.peers)
            peer.kill()
            time.sleep(choices.random() * 2)
            peer.start()
            self.await_spare_node()
            if stop.wait(5):
                return

    def set_up(self) -> None:
        for topic in ("sales", "left", "right", "jobs", "done"):
            create(self.bootstrap, topic, 1)
        create(self.bootstrap, "latest", 2, "cleanup.policy=compact", "segment.ms=1000", "min.cleanable.dirty.ratio=0")
        command("kafka-configs", "--bootstrap-server", self.bootstrap, "--alter", "--group", "workers", "--add-config", "share.auto.offset.reset=earliest")
        self.files.mkdir(parents=True, exist_ok=True)
        self.feed(10)
        connectors = {"in": {"connector.class": "FileStreamSource", "topic": "sales", "exactly.once.support": "required"},
                      "out": {"connector.class": "FileStreamSink", "topics": "sales"}}
        for name, config in connectors.items():
            path = self.directory / f"{name}.json"
            path.write_text(json.dumps({"name": name, "config": {**config, "file": name, "value.converter": STRING_CONVERTER}}))
            command("connectors", "apply", path)
        command("sql", "-e", QUERIES)

    def feed(self, end: int) -> None:
        with open(self.files / "in", "a") as file:
            file.writelines(sale(number) + "\n" for number in range(self.fed, end))
        self.fed = end

    def trickle(self, stop: threading.Event) -> None:
        while self.fed < SALES - 200 and not stop.wait(0.02):
            self.feed(self.fed + 1)

    def batches(self, reader: Any, topic: str, stop: threading.Event) -> Iterator[list[Any]]:
        with contextlib.closing(reader):
            reader.assign([TopicPartition(topic, 0)])
            while not stop.is_set():
                messages = reader.consume(500, 0.05)
                for error in (it.error() for it in messages):
                    if error and error.code() != KafkaError._PARTITION_EOF:
                        print(f"a consumer of {topic}: {error}", flush=True)
                if batch := [message for message in messages if not message.error()]:
                    yield batch

    def copy_exactly_once(self, name: str, source: str, targets: Sequence[str], stop: threading.Event) -> None:
        choices, reader = random.Random(f"{self.seed} {name}"), consumer(self.bootstrap, name)
        producer = KafkaPythonTransactions(self.bootstrap, name) if self.peers else LibrdkafkaTransactions(self.bootstrap, name, reader)
        with contextlib.closing(producer):
            for batch in self.batches(reader, source, stop):
                # Each key of `latest` is written ten times in a row, so a key that a restore lacks is not written again.
                records = [(target, message.key() or f"{name} {json.loads(message.value())['amount'] // 10}".encode(), message.value())
                           for message in batch for target in targets]
                for commits in [False] * (choices.random() < 0.2) + [True]:
                    producer.write(records, source, batch[-1].offset() + 1)
                    time.sleep(choices.random() * 0.05)
                    producer.end(commits)

    def copy_at_least_once(self, stop: threading.Event) -> None:
        reader, producer = consumer(self.bootstrap, "dispatcher"), Producer(client(self.bootstrap))
        for batch in self.batches(reader, "sales", stop):
            for message in batch:
                producer.produce("jobs", message.value())
            producer.flush(TIMEOUT_S)
            reader.commit(message=batch[-1], asynchronous=False)

    def work_on_jobs(self, stop: threading.Event) -> None:
        producer = Producer(client(self.bootstrap))
        with ShareConsumer({**client(self.bootstrap), "group.id": "workers"}) as queue:
            queue.subscribe(["jobs"])
            while not stop.is_set():
                for job in queue.poll(0.1):
                    producer.produce("done", job.value())
                producer.flush(TIMEOUT_S)

    def keep_transaction_open(self, stop: threading.Event) -> None:
        producer = Producer({**client(self.bootstrap), "transactional.id": "open", "transaction.timeout.ms": 900_000})
        producer.init_transactions(TIMEOUT_S)
        producer.begin_transaction()
        producer.produce("right", "never committed", "open")
        producer.flush(TIMEOUT_S)
        stop.wait()

    def applications(self) -> list[Worker]:
        first_stage = [functools.partial(self.copy_exactly_once, name, "sales", ["left", "latest"]) for name in self.copiers]
        return [*first_stage, functools.partial(self.copy_exactly_once, "second-stage", "left", ["right"]), self.copy_at_least_once, self.work_on_jobs]

    def back_up(self) -> bool:
        """False if the cleaner or a purge was faster than the run, which must then be repeated."""
        done = command("backup", self.directory / "backup", codes=(0, 3))
        must("part of some transactions" not in done.stdout, done.stdout)
        return done.returncode == 0

    def must_have_totals(self) -> None:
        rows = command("sql", "--format", "csv", "-e", "SELECT * FROM totals").stdout.splitlines()[1:]
        expected = [f"{city},{len(amounts)},{sum(amounts)}" for city in range(CITIES) for amounts in [range(city, self.fed, CITIES)]]
        must(sorted(rows) == expected, f"the totals are {rows} instead of {expected}")

    def must_have_results(self) -> None:
        sales = [sale(number) for number in range(self.fed)]
        copied = [(f"{name} {number // 10}", value) for name in self.copiers for number, value in enumerate(sales)]
        found = {topic: [((it.key() or b"").decode(), it.value().decode()) for it in read(self.bootstrap, topic)]
                 for topic in ("sales", "left", "right", "latest", "done")}
        must([value for _, value in found["sales"]] == sales, f"sales has {len(found['sales'])} records")
        for topic in ("left", "right"):
            if Counter(found[topic]) != Counter(copied):
                # A group with lag has a stalled client. Without lag, records are lost.
                raise AssertionError(f"{topic} has {len(found[topic])} of {len(copied)} records\n{command('groups').stdout}")
        must(dict(found["latest"]) == dict(copied), "the compacted topic has other values")
        must({value for _, value in found["done"]} == set(sales), "jobs were skipped")
        must(set((self.files / "out").read_text().splitlines()) == set(sales), "the sink's file lacks lines")

    def survive_disaster(self) -> None:
        with self.node(self.services):
            self.set_up()
            with running(self.applications()):
                eventually(self.must_have_totals, TIMEOUT_S, every=0.5)
                eventually(self.must_have_results, TIMEOUT_S, every=0.5)
                with running([self.trickle, self.keep_transaction_open, self.kill_peers]):
                    for _ in range(self.random.randint(1, 3)):
                        time.sleep(0.5 + self.random.random() * 1.5)
                        wait_for(self.back_up, TIMEOUT_S, "no backup is complete")
                self.feed(self.fed + 100)
                eventually(self.must_have_totals, TIMEOUT_S, every=0.5)
        for directory in [self.directory / "node", *(peer.directory for peer in self.peers)]:
            shutil.rmtree(directory)
        with self.node("off"):
            output = command("restore", self.directory / "backup", "--execute").stdout
            must("Records keep their offsets" in output, output)
        with self.node(self.services), running([*self.applications(), self.kill_peers]):
            self.feed(SALES)
            eventually(self.must_have_totals, TIMEOUT_S, every=0.5)
            eventually(self.must_have_results, TIMEOUT_S, every=0.5)


def main(work: str, first_seed: str = "0", count: str = "1", copiers: str = "3", nodes: str = "1") -> int:
    # An exception, so that the node is stopped.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    checks = Checks()
    for seed in range(int(first_seed), int(first_seed) + int(count)):
        with contextlib.suppress(Failed):
            checks.check(f"seed {seed}: the results equal those without a disaster", Platform(Path(work, str(seed)), seed, int(copiers), int(nodes)).survive_disaster)
    print(f"{checks.passed} passed, {checks.failed} failed")
    return checks.failed


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
