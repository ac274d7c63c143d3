"""How the figures of a cluster are measured. Apache Kafka has its default timeouts, and Headwater those of `headwater start`."""
import itertools
import os
import signal
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

import service_pauses
from brokers import LEAN, LIMIT_S, SERVER_JVM, lean, pairs
from harness.cluster import BOTH, Cluster, Node
from harness.results import eventually, must
from jvm import warm_up

# All values of each figure.
Figures = dict[str, list[float]]
# The options of `lean produce`, and the requests of a quick round.
LOADS = {
    "batches": ("--connections 6 --in-flight 5 --records 1200 --feed", 2400),
    "single": ("--connections 48", 15000),
    "serial": ("--connections 1", 2000),
    "paced": ("--connections 6 --rate 300", 600),
}
ROUNDS = 3
SPREAD_PARTITIONS = 120
# Kafka ignores a deleted topic's own delay, so the topics of the warm-up would fill the disk.
PROMPT_DELETION = "log.segment.delete.delay.ms=100"


class Bench:
    """Three brokers that run."""

    def __init__(self, cluster: Cluster, subject: "Subject", settings: Sequence[str]) -> None:
        self.cluster, self.subject, self.figures = cluster, subject, subject.figures
        self.topics = (f"topic-{number}" for number in itertools.count())
        kind = "apache" if subject.name == "kafka" else "headwater"
        if subject.name == "under":
            cluster.start_controllers()
            # Its start is not the brokers'.
            cluster.tool(None, "org.apache.kafka.tools.FeatureCommand", "describe", at="--bootstrap-controller", address=cluster.controllers_at)
            self.brokers = [cluster.add(node, kind, "broker") for node in (10, 11, 12)]
        else:
            options = ["headwater.failover.timeout.ms=2000"] if kind == "headwater" else [PROMPT_DELETION]
            self.brokers = [cluster.add(node, kind, BOTH, [*options, *settings]) for node in cluster.voters]
        cluster.format(*self.brokers)
        with self.timed("fresh"):
            for broker in self.brokers:
                broker.start()
            eventually(lambda: must(all(len(it.metadata().brokers) == 3 for it in self.brokers), "brokers are missing"), 120, every=0.01)

    @contextmanager
    def timed(self, figure: str) -> Iterator[None]:
        begun = time.monotonic()
        yield
        self.figures[figure].append((time.monotonic() - begun) * 1000)

    def create(self, partitions: int, *options: str, leaders: int = 3) -> str:
        """A topic whose partitions the first `leaders` brokers lead in turn."""
        topic = next(self.topics)
        assignment = ",".join(":".join(str(self.brokers[(first % leaders + it) % 3].id) for it in range(3)) for first in range(partitions))
        self.cluster.ours("kafka-topics", "--create", "--topic", topic, "--replica-assignment", assignment,
                          "--config", "min.insync.replicas=2", *options)
        return topic

    def touch(self, topics: str, partitions: int) -> None:
        lean("touch", self.cluster.bootstrap, topics, "--partitions", partitions)

    def in_sync(self, witness: Node, count: int, every: float) -> None:
        """Waits until each partition has so many replicas in sync."""
        def all_have() -> None:
            must(all(len(it.isr) == count for it in witness.metadata().partitions.values()), f"not {count} replicas in sync")
        eventually(all_have, LIMIT_S, every)

    def load(self, topic: str, name: str, partitions: int = 6) -> dict[str, float]:
        words, requests = LOADS[name]
        os.sync()
        found = lean("produce", self.cluster.bootstrap, topic, "--partitions", partitions, *words.split(),
                     "--requests", int(requests * self.subject.scale * (1 if self.subject.quick else 4)),
                     "--pid", ",".join(str(broker.pid) for broker in self.brokers))
        return found | {"cpu_gb": found["broker_cpu_s"] / max(found["payload_mb"], 0.1) * 1000,
                        "cpu_us": found["broker_cpu_s"] / found["requests"] * 1e6,
                        "others": (found["other_cpu_s"] + found["steal_s"]) / found["seconds"]}

    def spread_load(self, topic: str) -> dict[str, float]:
        """The disk's writes include those that the brokers have left to the page cache, and those of other programs."""
        device = os.stat(self.cluster.work).st_dev
        statistics = Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")
        must(statistics.exists(), "set TMPDIR to a directory on a block device")

        def disk_writes() -> int:
            os.sync()
            return int(statistics.read_text().split()[4])

        before = disk_writes()
        found = self.load(topic, "single", SPREAD_PARTITIONS)
        return found | {"disk_writes": (disk_writes() - before) / found["requests"]}

    @contextmanager
    def topic(self, leaders: int = 3) -> Iterator[str]:
        """A topic of six partitions that exists during the block."""
        topic = self.create(6, "--config", "file.delete.delay.ms=100", leaders=leaders)
        self.touch(topic, 6)
        yield topic
        self.cluster.ours("kafka-topics", "--delete", "--topic", topic)

    def loads(self, modes: list[str]) -> None:
        def on_new_topic(name: str) -> None:
            with self.topic() as topic:
                self.load(topic, name)

        # The busy load of single records comes first, because it gets most code compiled.
        for name in ("single", "paced", "batches"):
            warm_up(f"the load `{name}`", [broker.pid for broker in self.brokers], lambda: on_new_topic(name))
            with self.topic() as topic:
                for _ in range(ROUNDS):
                    for (figure, value), mode in itertools.product(self.load(topic, name).items(), modes):
                        self.figures[f"{name} {mode} {figure}"].append(value)
        self.transactions(modes)

    def transactions(self, modes: list[str]) -> None:
        """One broker leads all partitions, so two thirds of the producers have their coordinator on another one."""
        def commits_per_s() -> float:
            return lean("transactions", self.brokers[0].address, topic, "--partitions", 6, "--connections", 100, "--requests", requests)["requests_s"]

        requests = max(100, int(3000 * self.subject.scale * (1 if self.subject.quick else 4)))
        with self.topic(leaders=1) as topic:
            warm_up("transactions", [broker.pid for broker in self.brokers], commits_per_s)
            rounds = [commits_per_s() for _ in range(ROUNDS)]
        for mode in modes:
            self.figures[f"transactions {mode} requests_s"] += rounds

    def failure(self, name: str, topic: str, node: Node, number: signal.Signals) -> None:
        witness = next(broker for broker in self.brokers if broker is not node)
        commands = [[LEAN, "pauses", self.cluster.bootstrap, topic, "--partitions", "3"]]
        # With a frozen leader, librdkafka waits for its own timeout, so one such case is enough.
        if name != "frozen controller":
            commands.append([sys.executable, str(Path(__file__).with_name("producer.py")), self.cluster.bootstrap, topic, "3"])
        with writers(commands) as found:
            node.signal(number)
            if number != signal.SIGSTOP:
                node.wait()
            self.in_sync(witness, 2, 0.05)
        if "pause_ms" in found:
            self.figures[f"{name} application"].append(found.pop("pause_ms"))
        self.figures[f"{name} led"].append(found.pop(f"pause_{self.brokers.index(node)}_ms"))
        self.figures[f"{name} followed"].append(max(found.values()))
        with self.timed(f"{name} back"):
            if number == signal.SIGSTOP:
                node.signal(signal.SIGCONT)
            else:
                node.start()
            self.in_sync(witness, 3, 0.02)
        self.cluster.in_sync()
        self.cluster.elect_preferred()

    def bystander(self, turn: int = 0) -> Node:
        """A broker that is not the active controller."""
        active = self.cluster.leader()
        return [broker for broker in self.brokers if broker is not active][turn % 2]

    def failures(self) -> None:
        topic = self.create(3)
        self.failure("killed", topic, self.bystander(), signal.SIGKILL)
        self.failure("stopped", topic, self.bystander(1), signal.SIGTERM)
        if self.subject.name != "under":
            self.failure("controller", topic, self.cluster.leader(), signal.SIGKILL)
            self.failure("frozen controller", topic, self.cluster.leader(), signal.SIGSTOP)
        self.failure("frozen", topic, self.bystander(), signal.SIGSTOP)

    def partitions(self) -> None:
        each = int(1000 * self.subject.scale)
        with self.timed("created"):
            topics = ",".join(self.create(each) for _ in range(10))
            self.touch(topics, each)
        self.in_sync(self.brokers[0], 3, 0.5)
        with self.timed("written"):
            self.touch(topics, each)
        pages = sum(int(Path(f"/proc/{broker.pid}/statm").read_text().split()[1]) for broker in self.brokers)
        self.figures["memory"].append(pages * os.sysconf("SC_PAGE_SIZE") / 3 / 2**20)
        node, witness = self.bystander(), self.bystander(1)
        with self.timed("failed over"):
            node.kill()
            self.touch(topics, each)
        with self.timed("restarted"):
            node.start()
            self.in_sync(witness, 3, 0.5)


@contextmanager
def writers(commands: list[list[str]]) -> Iterator[dict[str, float]]:
    """Programs that write during the block. Afterwards the dictionary has what they tell."""
    processes = [subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) for command in commands]
    found: dict[str, float] = {}
    try:
        must(all(process.stdout and process.stdout.readline() for process in processes), "a writer has not begun")
        time.sleep(0.3)
        yield found
        for process in processes:
            found.update(pairs(process.communicate(timeout=LIMIT_S)[0]))
            must(process.returncode == 0, f"{process.args!r} has failed")
    finally:
        for process in processes:
            process.kill()


@dataclass
class Subject:
    name: str
    quick: bool
    scale: float
    figures: Figures = field(default_factory=lambda: defaultdict(list))

    @contextmanager
    def fresh(self, *settings: str) -> Iterator[Bench]:
        with tempfile.TemporaryDirectory(prefix="headwater-bench.") as work:
            cluster = Cluster(work, "dynamic", voters=1 if self.name == "under" else 3, jvm=["java", *SERVER_JVM.split()])
            try:
                yield Bench(cluster, self, settings)
            finally:
                cluster.end()

    def loads(self) -> None:
        with self.fresh() as bench:
            if self.name == "kafka":
                bench.loads(["synced", "memory"])
                return
            if self.name == "headwater":
                self.figures["disk"].append(lean("disk", f"{bench.cluster.work}/probe", "--bytes", 3 * 6 * 5 * 130_000)["mb_s"] / 3)
            bench.loads(["synced"])
            bench.cluster.ours("kafka-configs", "--alter", "--broker-defaults", "--add-config", "headwater.acks.all=memory")
            bench.loads(["memory"])

    def failures(self) -> None:
        for _ in range(1 if self.quick else ROUNDS):
            with self.fresh() as bench:
                bench.failures()
            if self.name == "headwater":
                for figure, pause_ms in service_pauses.measure_all().items():
                    self.figures[f"services {figure}"].append(pause_ms)

    def partitions(self) -> None:
        if self.name != "under":
            with self.fresh() as bench:
                bench.partitions()


def spread(subjects: list[Subject]) -> None:
    """Single records over many partitions. All clusters run at once, and take the load in turn."""
    setups: dict[str, list[tuple[list[str], list[str]]]] = {
        "kafka": [(["synced", "no-journal"], [])],
        "headwater": [(["synced"], []), (["no-journal"], ["headwater.log.journal.enable=false"])]}
    with ExitStack() as clusters:
        loads = []
        for subject in subjects:
            for modes, settings in setups.get(subject.name, []):
                bench = clusters.enter_context(subject.fresh(*settings))
                topic = bench.create(SPREAD_PARTITIONS)
                bench.touch(topic, SPREAD_PARTITIONS)
                load = partial(bench.spread_load, topic)
                warm_up("the load `spread`", [broker.pid for broker in bench.brokers], load)
                loads.append((subject, modes, load))

        for subject, modes, load in loads * ROUNDS:
            for (figure, value), mode in itertools.product(load().items(), modes):
                subject.figures[f"spread {mode} {figure}"].append(value)


PARTS = {"loads": Subject.loads, "failures": Subject.failures, "partitions": Subject.partitions}
