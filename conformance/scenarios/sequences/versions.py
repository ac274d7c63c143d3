"""Java, librdkafka, franz-go and KafkaJS race on the versions of the same keys while nodes are killed.

Each client is a program that reads lines of `KEY:VERSION:VALUE` words. It sends the records of a line without waiting in between, and then
prints one line for each, in order: `ok`, `refused` for INVALID_RECORD, or another error.
"""
import os
import random
import subprocess
import sys
import threading
import time
from collections import Counter, defaultdict
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

from confluent_kafka import KafkaError, Message, Producer
from harness.cluster import BOTH, Cluster
from harness.paths import HEADWATER
from harness.results import Checks, must, wait_for
from records import SECONDS

TOPIC = "accounts"
KEYS = ["ada", "bob", "eve", "kim"]
KILLS = 3
# What each client must achieve after each restart.
APPENDS_PER_ROUND = 5
HERE = Path(__file__).parent


@dataclass
class History:
    lock: threading.Lock = field(default_factory=threading.Lock)
    # The key, version and result of each value.
    sent: dict[str, tuple[str, int, str]] = field(default_factory=dict)
    results: Counter[tuple[str, str]] = field(default_factory=Counter)
    # The highest version of each key that is known to exist.
    versions: Counter[str] = field(default_factory=Counter)
    is_over: bool = False


def librdkafka(bootstrap: str) -> None:
    producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True, "partitioner": "murmur2_random", "log_level": 2})
    results: dict[bytes | None, str] = {}

    def delivered(error: KafkaError | None, message: Message) -> None:
        results[message.value()] = "ok" if not error else "refused" if error.code() == KafkaError.INVALID_RECORD else error.name()

    for line in sys.stdin:
        records = [word.split(":") for word in line.split()]
        for key, version, value in records:
            producer.produce(TOPIC, value, key, headers=[("headwater-version", version)], on_delivery=delivered)
        producer.flush()
        for _, _, value in records:
            print(results.pop(value.encode()), flush=True)


def race(name: str, command: Sequence[str], history: History) -> None:
    """Sends the next version of two keys at a time, as far as any client knows it."""
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1) as process:
        assert process.stdin and process.stdout
        count = 0
        while not history.is_over:
            count += 1
            records = [(key, history.versions[key] + 1, f"{name}-{count}-{key}") for key in random.sample(KEYS, 2)]
            time.sleep(random.uniform(0, 0.1))
            print(*(f"{key}:{version}:{value}" for key, version, value in records), file=process.stdin)

            for key, version, value in records:
                result = process.stdout.readline().strip()
                must(result, f"{name} has ended")
                with history.lock:
                    history.sent[value] = key, version, result
                    history.results[name, result] += 1
                    if result == "ok":
                        history.versions[key] = max(history.versions[key], version)


def stored(cluster: Cluster, *selection: str) -> dict[str, list[str]]:
    """The values of each key, in order."""
    values = defaultdict(list)
    for line in cluster.run_tool([HEADWATER, "consume", TOPIC, "--server", cluster.bootstrap, "--keys", *selection]).splitlines():
        key, value = line.split("\t")
        values[key].append(value)
    return values


def write(cluster: Cluster, clients: dict[str, list[str]], history: History) -> None:
    def all_append() -> None:
        before = history.results.copy()

        def have_appended() -> bool:
            for task in tasks:
                if task.done():
                    task.result()
            # A write with an unknown outcome can have taken a version.
            found = {key: len(values) for key, values in stored(cluster).items()}
            with history.lock:
                history.versions |= Counter(found)
            return all(history.results[name, "ok"] >= before[name, "ok"] + APPENDS_PER_ROUND for name in clients)
        wait_for(have_appended, SECONDS, "not every client appends", every=2)

    with ThreadPoolExecutor(len(clients)) as pool:
        tasks = [pool.submit(race, name, command, history) for name, command in clients.items()]
        try:
            all_append()
            for node in (cluster.nodes * KILLS)[:KILLS]:
                node.kill()
                node.start()
                cluster.ready(node)
                cluster.in_sync()
                all_append()
        finally:
            history.is_over = True
    for task in tasks:
        task.result()


def verify(cluster: Cluster, clients: Sequence[str], history: History) -> None:
    values = stored(cluster)
    for key in KEYS:
        named = [history.sent[value][1] for value in values[key]]
        must(named == list(range(1, len(named) + 1)), f"{key} has the versions {named}")
        must(stored(cluster, "--key", key) == {key: values[key]}, f"the read of {key} differs from the scan")

    for value, (key, _, result) in history.sent.items():
        must(result != "ok" or value in values[key], f"{value} was acknowledged, and is missing")
        must(result != "refused" or value not in values[key], f"{value} was refused, and is stored")
    for name in clients:
        must(history.results[name, "refused"], f"{name} has had no conflict")


def run(checks: Checks, cluster: Cluster) -> None:
    checks.check("three nodes start", cluster.start, *(cluster.add(number, "headwater", BOTH) for number in cluster.voters))
    cluster.ours("kafka-topics", "--create", "--topic", TOPIC, "--partitions", "2", "--replication-factor", "3",
                 "--config", "min.insync.replicas=2", "--config", "headwater.key.versions=true")

    go_program = os.path.join(cluster.work, "franz-go")
    subprocess.run(["go", "build", "-buildvcs=false", "-o", go_program, HERE / "versions.go"], cwd=HERE / "../../clients/franz-go", check=True)
    programs = {
        "java": cluster.java(str(HERE / "Versions.java")),
        "librdkafka": [sys.executable, __file__],
        "franz-go": [go_program],
        "kafkajs": ["node", str(HERE / "versions.mjs")],
    }
    clients = {name: [*command, cluster.bootstrap, TOPIC] for name, command in programs.items()}

    history = History()
    checks.check("each client appends after conflicts and kills", write, cluster, clients, history)
    print(dict(sorted(history.results.items())))
    checks.check("no version is doubled or missing, and no refused record is stored", verify, cluster, list(clients), history)


if __name__ == "__main__":
    librdkafka(sys.argv[1])
