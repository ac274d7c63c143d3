"""A node with PostgreSQL beside it, the CPU time of a job on them, and jobs that are one line of shell."""
import contextlib
import itertools
import os
import re
import resource
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from string import Template
from typing import Any, NamedTuple, Self

from brokers import HEADWATER, LIMIT_S, cpu_s
from confluent_kafka import TopicPartition
from confluent_kafka.admin import AdminClient, OffsetSpec
from harness.connect import Node
from harness.databases import PostgreSQL
from harness.ports import free_port
from harness.results import eventually, must

# The large input is this many times the small one.
FACTOR = 100
PARTITIONS = 12
POLL_S = 0.2
# Before a job, the servers get this many intervals to finish what the last one has left, such as the deletion of its topic.
SETTLING_INTERVALS, SETTLING_S, BUSY_SHARE = 40, 0.05, 0.1

Job = Callable[[Any], None]


class Row(NamedTuple):
    name: str
    job: Job
    alternative: tuple[str, Job] | None = None
    # Whether the job needs the same data, whatever the size of the input.
    is_fixed: bool = False


def family_cpu_s(pid: int) -> float:
    """The CPU time of a process and of its children, also of those that have ended."""
    try:
        ended = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[13:15]
        children = [int(child) for path in Path(f"/proc/{pid}/task").glob("*/children") for child in path.read_text().split()]
        return cpu_s(pid) + sum(map(int, ended)) / os.sysconf("SC_CLK_TCK") + sum(map(family_cpu_s, children))
    except OSError:
        return 0.0


class Site:
    """The servers with one size of input. `variables` are the environment of shell lines, and `$NEW` is another name in each run."""

    def __init__(self, directory: Path, node: Node, database: PostgreSQL, scale: float, factor: int) -> None:
        self.directory, self.node, self.database, self.scale, self.factor = directory, node, database, scale, factor
        self.admin = AdminClient({"bootstrap.servers": node.bootstrap, "allow.auto.create.topics": False, "log_level": 0})
        self.variables = {"BOOTSTRAP_SERVERS": node.bootstrap, "URL": f"http://{node.id}", "PATH": f"{directory}/bin:{os.environ['PATH']}", "no_proxy": "*",
                          "DATABASE": f"postgresql://postgres@127.0.0.1:{database.port}/postgres"}
        self.numbers = itertools.count()
        self.spent_s, self.is_timing = 0.0, False

    def __str__(self) -> str:
        return f"{type(self).__name__} × {self.factor}"

    @classmethod
    @contextlib.contextmanager
    def running(cls, scale: float, factor: int) -> Iterator[Self]:
        with tempfile.TemporaryDirectory(prefix="headwater-corners.") as name, PostgreSQL() as database, Node(Path(name)) as node:
            Path(name, "bin").mkdir()
            Path(name, "bin/headwater").symlink_to(Path(HEADWATER).resolve())
            Path(name, "bin/psql").symlink_to(database.program("psql"))

            database.sql("ALTER SYSTEM SET autovacuum = off")
            database.sql("SELECT pg_reload_conf()")

            port = free_port()
            node.url = f"http://{node.id}"
            node.command += [f"--override={it}" for it in (f"headwater.sql.postgresql.listener={port}", f"num.partitions={PARTITIONS}",
                                                           "group.streams.initial.rebalance.delay.ms=0", "group.initial.rebalance.delay.ms=0",
                                                           "log.segment.delete.delay.ms=0")]
            node.start()
            site = cls(Path(name), node, database, scale, factor)
            site.variables["SQL"] = f"postgresql://postgres@127.0.0.1:{port}/postgres"
            site.load()
            yield site
            node.stop()

    def load(self) -> None:
        """Writes the input."""

    def count(self, small: int) -> int:
        """This site's number of something that the small input has `small` times."""
        return max(round(small * self.scale), 1) * self.factor

    def expand(self, text: str) -> str:
        return Template(text).safe_substitute(self.variables)

    def sh(self, line: str) -> Path:
        """Runs a line in the site's directory, and returns the file with its output."""
        with open(self.directory / "output", "wb") as output:
            done = subprocess.run(["bash", "-ec", line], cwd=self.directory, env=os.environ | self.variables, stdin=subprocess.DEVNULL, stdout=output,
                                  stderr=subprocess.PIPE, text=True, timeout=LIMIT_S)
        must(done.returncode == 0, f"{line} exits with {done.returncode}: {done.stderr[-600:]}")
        return self.directory / "output"

    def sql(self, statements: str) -> None:
        self.node.request("POST", "/sql/ksql", {"ksql": self.expand(statements)})

    def records(self, topic: str) -> int:
        """The sum of a topic's end offsets."""
        partitions = self.admin.list_topics(topic, timeout=60).topics[topic].partitions
        must(partitions, f"{topic} does not exist")
        ends = self.admin.list_offsets({TopicPartition(topic, index): OffsetSpec.latest() for index in partitions})
        return sum(int(it.result().offset) for it in ends.values())

    def wait(self, found: Callable[[], int], expected: int) -> None:
        eventually(lambda: must((count := found()) >= expected, f"{count} of {expected}"), max(LIMIT_S * min(self.scale, 1), 60), POLL_S)

    @contextlib.contextmanager
    def timed(self, *others: int, is_own_work: bool = False) -> Iterator[None]:
        """Counts the CPU time of the block for the running job. `others` are further servers."""
        self.settle()
        before_s = self.total_s(*others) + time.process_time() * is_own_work
        self.is_timing = True
        yield
        self.is_timing = False
        self.spent_s += self.total_s(*others) + time.process_time() * is_own_work - before_s

    @contextlib.contextmanager
    def untimed(self) -> Iterator[None]:
        """Leaves a check out of the timed block around it."""
        before_s = self.total_s()
        yield
        self.spent_s -= (self.total_s() - before_s) * self.is_timing

    def settle(self) -> None:
        for _ in range(SETTLING_INTERVALS):
            before_s = self.total_s()
            time.sleep(SETTLING_S)
            if self.total_s() - before_s < SETTLING_S * BUSY_SHARE:
                return

    def total_s(self, *others: int) -> float:
        clients = resource.getrusage(resource.RUSAGE_CHILDREN)
        return clients.ru_utime + clients.ru_stime + sum(map(family_cpu_s, (self.node.pid, self.database.pid, *others)))

    def measure(self, job: Job) -> float:
        self.variables["NEW"], self.spent_s = f"new{next(self.numbers)}", 0.0
        try:
            job(self)
        finally:
            for deletion in self.admin.delete_topics([self.expand("$NEW"), self.expand("$NEW-letters")]).values():
                deletion.exception()
        return max(self.spent_s, 1e-4)


@dataclass(frozen=True)
class Shell:
    """A timed line. Its output must have the pattern `has`, `times` times if that is given. `writes` is the count for the new topic `$NEW`."""

    line: str
    has: str = ""
    times: str = ""
    writes: str = ""
    before: str = ""

    def __call__(self, site: Site) -> None:
        must(self.has or self.writes, "the job checks nothing")
        if self.before:
            site.sh(self.before)
        with site.timed():
            output = site.sh(self.line)

        if self.has:
            text = output.read_text(errors="replace")
            count = len(re.findall(site.expand(self.has), text, re.MULTILINE))
            must(count == int(site.expand(self.times)) if self.times else count, f"the output has {site.expand(self.has)} {count} times: {text[:300]}")
        if self.writes:
            must((count := site.records(site.variables["NEW"])) == int(site.expand(self.writes)), f"the topic has {count} records")
