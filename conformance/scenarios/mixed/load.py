"""Load from the Java client, librdkafka and our client, none of which is ever started again, and the verdict on what they were told.

Each has an idempotent producer (`send`), a transactional one (`write`) and a member of one group (`classic`). The Java client and ours
share a second group (`consumer`).
"""
import os
import re
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import logs
from harness.cluster import JAVA, Cluster, output_of
from harness.results import Checks, eventually, must

CLIENTS = Path(__file__).parent / "clients"
JAVA_CLIENT = [*JAVA, "-cp", f"{os.environ['KAFKA_LIBS']}/*:{os.environ['CLIENT_CLASSES']}"]
HISTORY = os.environ["HEADWATER_HISTORY"]
TOPIC, PARTITIONS = "load", "3"
# Between two rounds of a producer.
PAUSE_MS = os.environ.get("PAUSE_MS", "200")
KINDS = ["java", "rdkafka", "ours"]
SENDERS = [f"{kind}-send" for kind in KINDS]
GROUPS = {"classic": [f"{kind}-classic" for kind in KINDS], "consumer": ["java-consumer", "ours-consumer"]}
ALL = [*SENDERS, *(f"{kind}-write" for kind in KINDS), *GROUPS["classic"], *GROUPS["consumer"]]

COMMON = ["request.timeout.ms=3000", "metadata.max.age.ms=2000", "socket.connection.setup.timeout.ms=2000"]
PRODUCER = [*COMMON, f"pause.ms={PAUSE_MS}", "delivery.timeout.ms=300000", "max.block.ms=300000"]
MEMBER = [*COMMON, "enable.auto.commit=true", "auto.commit.interval.ms=2000", "max.poll.interval.ms=10000"]
OURS = {
    "ours-send": ["send", *PRODUCER],
    "ours-write": ["write", "ours", *PRODUCER, "transaction.timeout.ms=300000"],
    "ours-classic": ["read", *MEMBER, "group.id=classic", "group.protocol=classic", "partition.assignment.strategy=range",
                     "session.timeout.ms=10000", "heartbeat.interval.ms=1000"],
    "ours-consumer": ["read", *MEMBER, "group.id=consumer", "group.protocol=consumer"],
}


class Load:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.folder = cluster, Path(cluster.work, "clients")
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.folder.mkdir()

    def history(self, name: str) -> Path:
        return self.folder / f"{name}.history"

    def ours(self, name: str, client: int, verb: str, *more: str) -> list[str]:
        return [HISTORY, verb, self.cluster.bootstrap, TOPIC, PARTITIONS, str(self.history(name)), str(client), *more]

    def start(self) -> None:
        self.cluster.ours("kafka-topics", "--create", "--topic", TOPIC, "--partitions", PARTITIONS, "--replication-factor", "3",
                          "--config", "min.insync.replicas=2")
        for name in ALL:
            self.history(name).touch()
        arguments = [self.cluster.bootstrap, TOPIC, PARTITIONS, PAUSE_MS, str(self.folder)]
        commands = {"java": [*JAVA_CLIENT, f"-Dbeside.apache={self.is_beside_apache()}", "Recorded", *arguments],
                    "rdkafka": [sys.executable, str(CLIENTS / "rdkafka.py"), *arguments],
                    **{name: self.ours(name, client, *words) for client, (name, words) in enumerate(OURS.items(), 1)}}
        for name, command in commands.items():
            self.spawn(name, command)
        self.goes_on()

    def spawn(self, name: str, command: list[str]) -> None:
        with open(self.folder / f"{name}.log", "wb") as log:
            self.processes[name] = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def is_beside_apache(self) -> bool:
        return any(broker.kind == "apache" for broker in self.cluster.brokers.values())

    def goes_on(self, names: list[str] = ALL) -> None:
        """Waits until each of these clients has written or read records, in an operation that began after now."""
        waiting = {name: self.history(name).stat().st_size for name in names}

        def all_have() -> None:
            for name, process in self.processes.items():
                if process.poll() is not None:
                    raise RuntimeError(f"{name} has ended: {(self.folder / f'{name}.log').read_text()[-1200:]}")
            for name, size in list(waiting.items()):
                with open(self.history(name), "rb") as file:
                    file.seek(size)
                    if re.search(rb" done .*@", file.read().partition(b" begin ")[2]):
                        del waiting[name]
            must(not waiting, f"no progress of {', '.join(waiting)}")
        eventually(all_have, 120)

    def end(self) -> None:
        for process in self.processes.values():
            process.kill()
            process.wait()

    def judge(self) -> None:
        self.end()
        for kind in KINDS:
            self.cluster.ours("kafka-transactions", "forceTerminateTransaction", "--transactionalId", kind)
        output_of(self.ours("end", 99, "finish", "ours"))
        verdict = output_of([HISTORY, "check", *map(str, self.folder.glob("*.history"))])
        print(" ", verdict.splitlines()[0])

    def offsets(self, names: list[str], partition: int) -> set[int]:
        """What these clients were given."""
        text = "".join(self.history(name).read_text() for name in names)
        steps = re.findall(rf"(?:poll|log) {TOPIC}-{partition} ([^;\n]*)", text)
        return {int(offset) for step in steps for offset in re.findall(r"@(\d+)", step)}

    def groups_skipped_nothing(self) -> None:
        for partition in range(int(PARTITIONS)):
            there = self.offsets(["end"], partition)
            for group, members in GROUPS.items():
                read = self.offsets(members, partition)
                must(read, f"{group} has read nothing of partition {partition}")
                first = min(there - read, default=None)
                must(first is None or first > max(read), f"{group} has skipped offset {first} of partition {partition}")


@contextmanager
def under_load(checks: Checks, cluster: Cluster) -> Iterator[Load]:
    """The block runs under load and leaves all nodes running; then come the verdicts."""
    load = Load(cluster)
    try:
        checks.check("three kinds of clients write and read", load.start)
        yield load
        checks.check("the history has no anomaly", load.judge)
        checks.check("the groups have skipped nothing", load.groups_skipped_nothing)
        checks.check("the same batches everywhere", logs.equal, cluster)
    finally:
        load.end()
