"""Warms up JVMs, so that figures do not include the work of their compilers."""
import contextlib
import math
import os
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

from brokers import cpu_s, say

# The time after which the warm-up of one load is given up, for each JVM.
LIMIT_S = float(os.environ.get("HEADWATER_WARM_UP_S", "90"))
# A shorter load is repeated within a round, because neither noise nor a compiler's progress can be judged from it.
MIN_ROUND_S = 2
# CPU time has settled when a round is less than this much cheaper than the one before it…
MAX_GAIN = 0.05
# …and the compilers took less than this share of it. Two rounds also cost the same if both were spent compiling.
MAX_COMPILER_SHARE = 0.1

# The loads of this run whose warm-up was given up.
unsettled: list[str] = []


def compiler_cpu_s(pids: Sequence[int]) -> dict[Path, float]:
    """The CPU time of each of HotSpot's compiler threads, which come and go."""
    found = {}
    for thread in (thread for pid in pids for thread in Path(f"/proc/{pid}/task").iterdir()):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            if "CompilerThre" in (thread / "comm").read_text():
                fields = (thread / "stat").read_text().rsplit(")", 1)[1].split()
                found[thread] = (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")
    return found


def compiler_cpu_s_since(before: dict[Path, float], pids: Sequence[int]) -> float:
    return sum(seconds - before.get(thread, 0) for thread, seconds in compiler_cpu_s(pids).items())


def warm_up_rounds(name: str, pids: Sequence[int]) -> Iterator[None]:
    """Yields for each repetition of a load, until the CPU time that the processes take for it has settled. Without a JVM, once is enough."""
    if not compiler_cpu_s(pids):
        yield
        return

    deadline, previous = time.monotonic() + LIMIT_S * len(pids), math.inf
    while True:
        began, cpu_before, compilers_before = time.monotonic(), sum(map(cpu_s, pids)), compiler_cpu_s(pids)
        loads = 0
        while time.monotonic() - began < MIN_ROUND_S:
            yield
            loads += 1

        used = sum(map(cpu_s, pids)) - cpu_before
        compiling = compiler_cpu_s_since(compilers_before, pids)
        say(f"warm-up of {name}: {used / loads:.2f} CPU s, {compiling / used:.0%} of it in the compilers")
        if used / loads > previous * (1 - MAX_GAIN) and compiling < used * MAX_COMPILER_SHARE:
            return
        if time.monotonic() > deadline:
            say(f"the CPU time of {name} has not settled; raise HEADWATER_WARM_UP_S")
            unsettled.append(name)
            return
        previous = used / loads


def warm_up(name: str, pids: Sequence[int], load: Callable[[], object]) -> bool:
    """Repeats `load` until its CPU time has settled, and returns whether it has."""
    given_up = len(unsettled)
    for _ in warm_up_rounds(name, pids):
        load()
    return len(unsettled) == given_up


def take_warning() -> str:
    """A paragraph for the end of a table, if a warm-up was given up since the last call."""
    names = "; ".join(unsettled)
    unsettled.clear()
    return names and f"\nThe JVM's CPU time had not settled for: {names}.\n"


class MainRunner:
    """A JVM that runs one `main` method after another, and so keeps its compiled code."""

    def __init__(self, process: subprocess.Popen[str]) -> None:
        self.process, self.pid = process, process.pid

    def run(self, main_class: str, *arguments: object) -> str:
        """Returns what the program has printed."""
        assert self.process.stdin and self.process.stdout
        print(main_class, *arguments, sep="\t", file=self.process.stdin, flush=True)
        output = ""
        for line in self.process.stdout:
            if line == "main has returned\n":
                return output
            output += line
        raise RuntimeError(f"{main_class} has ended the JVM: {output[-1500:]}")


@contextlib.contextmanager
def main_runner(*options: str) -> Iterator[MainRunner]:
    command = ["java", *options, str(Path(__file__).with_name("MainRunner.java"))]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
        try:
            yield MainRunner(process)
        finally:
            process.kill()
