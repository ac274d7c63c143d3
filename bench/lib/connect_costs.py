"""What the benchmarks of `bench/connect` share: a worker's cost for some rows, and the table that compares two workers."""
import contextlib
import itertools
import os
import re
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from brokers import KAFKA_LIBS
from jvm import compiler_cpu_s, compiler_cpu_s_since, take_warning, warm_up_rounds

from harness.connect import JSON_CONVERTER, Worker
from harness.paths import CONFORMANCE, HEADWATER
from harness.results import eventually, must
from harness.services import Services

# The heap of Kafka's `connect-distributed.sh`, and batches that make up for a Java worker's single request in flight.
JVM = ("-Xms256M", "-Xmx2G")
LARGE_BATCHES = {"producer.override.batch.size": "1000000"}
WITHOUT_SCHEMAS = {"key.converter": JSON_CONVERTER, "key.converter.schemas.enable": "false",
                   "value.converter": JSON_CONVERTER, "value.converter.schemas.enable": "false"}


class Cost(NamedTuple):
    rows: int
    cpu_s: float
    wall_s: float
    peak_mib: float


class Bench:
    """One broker, and a temporary directory."""

    def __init__(self, bootstrap: str, work: Path) -> None:
        self.bootstrap, self.work = bootstrap, work

    @contextlib.contextmanager
    def worker(self, kind: str, plugins: Sequence[str]) -> Iterator[Worker]:
        """A running worker. `kind` is "headwater" or "java", and `plugins` are the Debezium connectors of the latter."""
        with contextlib.closing(Worker(kind, self.bootstrap, self.work, kind, jvm=JVM, plugins=plugins)) as worker:
            # Debezium 3.6 for MongoDB needs a class that Kafka 4.4 no longer has, so it keeps the harness's Kafka 4.3.
            if kind == "java" and "mongodb" not in plugins:
                subprocess.run([CONFORMANCE / "lib/install", "kafka"], check=True)
                worker.command[worker.command.index("-cp") + 1] = KAFKA_LIBS
            worker.start()
            yield worker

    @contextlib.contextmanager
    def avro(self) -> Iterator[dict[str, str]]:
        """The settings of Avro converters, whose registry runs in a process of its own."""
        with contextlib.closing(Services("registry", self.bootstrap, self.work)) as registry:
            registry.start()
            settings = {"converter": "io.confluent.connect.avro.AvroConverter", "converter.schema.registry.url": registry.url}
            yield {f"{part}.{name}": value for part in ("key", "value") for name, value in settings.items()}

    def records(self, topic: str) -> int:
        command = [HEADWATER, "kafka-get-offsets", "--bootstrap-server", self.bootstrap, "--topic", topic]
        return sum(int(line.rsplit(":", 1)[1]) for line in subprocess.run(command, capture_output=True, text=True, check=False).stdout.split())

    def measure(self, worker: Worker, connector: str, rows: int, begin: Callable[[], object], done: Callable[[], int]) -> Cost:
        def cpu_s() -> float:
            fields = (process / "stat").read_text().rsplit(")", 1)[1].split()
            return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

        def finished() -> None:
            worker.must_not_have_failed(connector)
            must((count := done()) >= rows, f"{connector} has {count} of {rows} rows")

        process = Path(f"/proc/{worker.pid}")
        # This resets the peak.
        (process / "clear_refs").write_text("5")
        cpu_before = cpu_s()
        compilers_before = compiler_cpu_s([worker.pid])
        begin()
        began = time.monotonic()
        eventually(finished, 1800, every=0.2)
        peak_kib = int(re.findall(r"VmHWM:\s+(\d+)", (process / "status").read_text())[0])
        compiling = f", {compiler_cpu_s_since(compilers_before, [worker.pid]):.2f} of them in the compilers" if compilers_before else ""
        print(f"{worker}: {connector}: {rows:,} rows in {time.monotonic() - began:.1f} s and {cpu_s() - cpu_before:.2f} CPU s{compiling}", file=sys.stderr)
        return Cost(rows, max(cpu_s() - cpu_before, 0.01), time.monotonic() - began, peak_kib / 1024)


def round_names(kind: str, worker: Worker, warm_up: int | None) -> Iterator[str]:
    """A name for each round's connectors and tables. Each round must run before the next name is taken, and only the last is reported."""
    numbers = itertools.count()
    for _ in warm_up_rounds("the Java worker", [worker.pid]) if warm_up is None else range(warm_up):
        yield f"{kind}{next(numbers)}"
    yield f"{kind}{next(numbers)}"


def print_comparison(ours: dict[str, Cost], java: dict[str, Cost], peer: str = "Debezium on Java") -> None:
    print(f"| | Headwater | {peer} | Ratio |\n| --- | ---: | ---: | ---: |")
    figures: dict[str, Callable[[Cost], float]] = {"rows per CPU second": lambda cost: cost.rows / cost.cpu_s,
                                                   "rows per second": lambda cost: cost.rows / cost.wall_s, "peak memory (MiB)": lambda cost: cost.peak_mib}
    for name, cost in ours.items():
        for unit, figure in figures.items():
            print(f"| {name}, {cost.rows:,} rows: {unit} | {figure(cost):,.0f} | {figure(java[name]):,.0f} | {figure(cost) / figure(java[name]):.2f} |")
    print(take_warning(), end="")


def print_alone(costs: dict[str, Cost]) -> None:
    print("| | Rows per CPU second | Rows per second | Peak memory (MiB) |\n| --- | ---: | ---: | ---: |")
    for name, cost in costs.items():
        print(f"| {name}, {cost.rows:,} rows | {cost.rows / cost.cpu_s:,.0f} | {cost.rows / cost.wall_s:,.0f} | {cost.peak_mib:,.0f} |")


def print_transaction(cost: Cost) -> None:
    print("| Rows in one transaction | Rows per CPU second | Rows per second | Peak memory (MiB) |\n| ---: | ---: | ---: | ---: |")
    print(f"| {cost.rows:,} | {cost.rows / cost.cpu_s:,.0f} | {cost.rows / cost.wall_s:,.0f} | {cost.peak_mib:,.0f} |")
