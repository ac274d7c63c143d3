"""The same applications in Rust and in Java, as processes beside one Headwater node."""
import contextlib
import itertools
import os
import re
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "lib"))
from brokers import KAFKA_VERSION
from harness.broker import Broker
from harness.paths import CACHE, CONFORMANCE, TARGET
from jvm import warm_up

PROGRAM = os.environ.get("STREAMS_BENCH", str(TARGET / "release/streams-bench"))
JAVA_HEAP = "512m"
# Releases of Kafka Streams: the step of `conformance/lib/install`, and the directory of its jars.
TESTED_STREAMS = ("applications", "applications-4.3.1")
MEASURED_STREAMS = ("streams_libs_4_4", f"streams-libs-{KAFKA_VERSION}")
# The topics of each kind of input.
TOPICS = {"lines": ["lines"], "rows": ["rows"], "auctions": ["persons", "auctions", "bids"], "sellers": ["persons", "auctions"]}


@dataclass(frozen=True)
class Workload:
    title: str
    inputs: tuple[str, ...]
    # Whether the output is a "table", of which only the last values count, or a "stream".
    output: str


WORKLOADS = {
    "words": Workload("Word count (lines of ten words)", ("lines",), "table"),
    "windows": Workload("Windowed aggregate", ("bids",), "table"),
    "final": Workload("Windowed aggregate, suppressed", ("bids",), "stream"),
    "join": Workload("Stream-stream join", ("bids", "auctions"), "stream"),
    "q1": Workload("NEXMark 1, currency conversion", ("bids",), "stream"),
    "q2": Workload("NEXMark 2, selection", ("bids",), "stream"),
    "q3": Workload("NEXMark 3, local items", ("persons", "auctions"), "table"),
    "q5": Workload("NEXMark 5, hot items", ("bids",), "table"),
    "q7": Workload("NEXMark 7, highest bid", ("bids",), "table"),
    "q8": Workload("NEXMark 8, new sellers", ("persons", "auctions"), "stream"),
    "q11": Workload("NEXMark 11, user sessions", ("bids",), "table"),
    "state": Workload("Large state", ("rows",), "table"),
}


@dataclass(frozen=True)
class Sample:
    at_s: float
    processed: int
    cpu_s: float


class Cluster:
    """One node, and the compiled Java applications."""

    def __init__(self, work: Path, partitions: int, java_options: Sequence[str], release: tuple[str, str]) -> None:
        self.work, self.java_options = work, java_options
        self.start_ms = (int(time.time()) // 3600 - 1) * 3_600_000
        delays = ["group.initial.rebalance.delay.ms=0", "group.streams.initial.rebalance.delay.ms=0"]
        self.broker = Broker("headwater", str(work / "broker"), settings=[f"num.partitions={partitions}", *delays])
        step, libs = release
        self.classpath = f"{work}/classes:{CACHE}/{libs}/*"
        subprocess.run([CONFORMANCE / "lib/install", step], check=True)
        subprocess.run(["javac", "-nowarn", "-proc:none", "-d", work / "classes", "-cp", self.classpath, Path(__file__).with_name("Workloads.java")],
                       check=True)

    def command(self, *words: object) -> list[str]:
        return [PROGRAM, self.broker.bootstrap, *map(str, words)]

    def tool(self, *words: object) -> str:
        return subprocess.check_output(self.command(*words), text=True).strip()

    def create_inputs(self, kind: str, data: str) -> None:
        self.tool("create", *(f"{data}-{topic}" for topic in TOPICS[kind]))

    def feed(self, kind: str, data: str, events: range, keys: int = 1) -> None:
        self.tool("feed", kind, data, events.start, events.stop, self.start_ms, keys)


@contextlib.contextmanager
def running_cluster(partitions: int, java_options: Sequence[str] = (), release: tuple[str, str] = TESTED_STREAMS) -> Iterator[Cluster]:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with tempfile.TemporaryDirectory(prefix="headwater-streams-bench.") as work:
        cluster = Cluster(Path(work), partitions, java_options, release)
        cluster.broker.start()
        try:
            yield cluster
        finally:
            cluster.broker.stop()


class Application:
    """An application id with its workloads. Its instances run one after the other, in either language."""

    def __init__(self, cluster: Cluster, name: str, data: str, workloads: Sequence[str], exactly_once: bool) -> None:
        self.cluster, self.name, self.data, self.workloads, self.exactly_once = cluster, name, data, workloads, exactly_once
        cluster.tool("create", *(f"{name}-{workload}" for workload in workloads))

    @contextlib.contextmanager
    def instance(self, language: str, *settings: str) -> Iterator["Instance"]:
        """Stops the instance gracefully at the end, unless it has been killed."""
        guarantee, interval_ms = ("exactly_once_v2", 100) if self.exactly_once else ("at_least_once", 1000)
        command = self.cluster.command("run", self.name, self.data, ",".join(self.workloads), f"processing.guarantee={guarantee}",
                                       f"commit.interval.ms={interval_ms}", f"state.dir={self.cluster.work}/{language}-state", *settings)
        if language == "java":
            command[:1] = ["java", f"-Xmx{JAVA_HEAP}", *self.cluster.java_options, "-cp", self.cluster.classpath, "Workloads"]
        instance = Instance(self, command, self.cluster.work / f"{self.name}-{language}.log")
        try:
            yield instance
            instance.end(signal.SIGTERM)
        finally:
            instance.end(signal.SIGKILL)

    def digests(self) -> list[str]:
        return [self.cluster.tool("digest", WORKLOADS[workload].output, f"{self.name}-{workload}") for workload in self.workloads]


class Instance:
    """A running application, whose progress and CPU time are sampled."""

    def __init__(self, application: Application, command: Sequence[str], log: Path) -> None:
        self.application, self.log = application, log
        self.samples: list[Sample] = []
        self.started_s = time.monotonic()
        self.closed = threading.Event()
        with open(log, "ab") as errors:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, text=True)
        threading.Thread(target=self.sample, daemon=True).start()

    def sample(self) -> None:
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            for line in self.process.stdout or []:
                if line.startswith("processed "):
                    self.samples.append(Sample(time.monotonic() - self.started_s, int(line.split()[1]), self.cpu_s()))
                elif line == "closed\n":
                    self.samples, self.started_s = [], time.monotonic()
                    self.closed.set()

    def restart_warm(self) -> None:
        """Lets a Java instance process its input under new application ids until its CPU time has settled, and then starts it once more."""
        first, numbers = self.application, itertools.count()

        def finish_and_restart() -> None:
            self.wait()
            self.application = Application(first.cluster, f"{first.name}-again{next(numbers)}", first.data, first.workloads, first.exactly_once)
            self.closed.clear()
            print(self.application.name, file=self.process.stdin, flush=True)
            if not self.closed.wait(120):
                raise RuntimeError(f"{self.log.stem} did not close: {self.log.read_text()[-3000:]}")

        finish_and_restart()
        warm_up(first.name, [self.process.pid], finish_and_restart)

    def cpu_s(self) -> float:
        fields = Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def peak_memory_mib(self) -> float:
        return int(re.findall(r"VmHWM:\s+(\d+)", Path(f"/proc/{self.process.pid}/status").read_text())[0]) / 1024

    def wait(self, limit_s: float = 1800) -> int:
        """Waits until all input is committed, and returns the number of input records."""
        application = self.application
        inputs = sorted({f"{application.data}-{topic}" for workload in application.workloads for topic in WORKLOADS[workload].inputs})
        command = application.cluster.command("wait", application.name, int(application.exactly_once), *inputs)
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as waiter:
            try:
                while waiter.poll() is None:
                    if self.process.poll() is not None or time.monotonic() - self.started_s > limit_s:
                        raise RuntimeError(f"{self.log.stem} did not finish its input: {self.log.read_text()[-3000:]}")
                    time.sleep(0.02)
                return int(waiter.communicate()[0])
            finally:
                waiter.kill()

    def end(self, number: int) -> None:
        if self.process.poll() is None:
            self.process.send_signal(number)
            self.process.wait(120)
