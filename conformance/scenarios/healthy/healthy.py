"""Runs the workloads, and searches their output and their nodes' logs for complaints. See `run`."""

import os
import re
import subprocess
import sys
import tempfile
import tomllib
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from fnmatch import fnmatch
from pathlib import Path

from workloads import HERE, Workload, all_workloads

TIMEOUT_S = 240
# The workloads mostly wait for groups to form.
CONCURRENT_WORKLOADS = 4
# The end of the PID namespace kills the nodes, so their logs have nothing about a shutdown.
ISOLATE = ["unshare", "-rnpf", "--mount-proc", "--kill-child", "sh", "-c", 'ip link set lo up && "$@"; exit $?', "sh"]
COMPLAINT = re.compile(r"\bWARN\b|\bERROR\b|\b[Ww]arning\b|^ *gap ")


@dataclass(frozen=True)
class Expected:
    """An entry of expected.toml."""

    workloads: str
    line: str
    cause: str

    def covers(self, workload: Workload, line: str) -> bool:
        return fnmatch(workload.name, self.workloads) and re.search(self.line, line) is not None


def execute(workload: Workload, work: Path) -> tuple[int, str]:
    """Returns the workload's exit code and output."""
    transcript = work / "transcript"
    environment = os.environ | {
        "PATH": f"{HERE}:{os.environ['PATH']}",
        "TESTED_BINARY": os.environ["HEADWATER_BINARY"],
        "HEADWATER_BINARY": str(HERE / "headwater"),
        "HEADWATER_RUN_DIR": str(work / "run"),
        "XDG_DATA_HOME": str(work / ".local/share"),
        "TMPDIR": str(work),
        "NODES": str(workload.nodes),
        "TRANSCRIPT": str(transcript),
    }

    command = ["timeout", str(TIMEOUT_S), "bash", "-ec", workload.script]
    if workload.is_isolated:
        command = ISOLATE + command
        environment["HOME"] = str(work)

    with transcript.open("a") as output:
        code = subprocess.call(command, cwd=work, env=environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
    return code, transcript.read_text(errors="replace")


def passes(workload: Workload, expected: list[Expected]) -> bool:
    with tempfile.TemporaryDirectory(prefix="headwater-healthy.") as work:
        code, output = execute(workload, Path(work))
        logs = [log.read_text(errors="replace") for log in Path(work).rglob("headwater.log")]

    complaints = filter(COMPLAINT.search, "\n".join([output, *logs]).splitlines())
    faults = [line for line in complaints if not any(entry.covers(workload, line) for entry in expected)]
    if code:
        faults += [f"The exit code is {code}, after:", *output.splitlines()[-12:]]

    print("\n  ".join([f"{'FAIL' if faults else 'ok'} {workload.name}", *faults]) + "\n", end="", flush=True)
    return not faults


def main() -> None:
    expected = [Expected(**entry) for entry in tomllib.loads((HERE / "expected.toml").read_text())["expected"]]
    workloads = [it for it in all_workloads() if any(fnmatch(it.name, pattern) for pattern in sys.argv[1:] or ["*"])]
    if not workloads:
        sys.exit(f"No workload matches. There are: {' '.join(it.name for it in all_workloads())}")

    with ThreadPoolExecutor(CONCURRENT_WORKLOADS) as pool:
        results = list(pool.map(lambda workload: passes(workload, expected), workloads))

    print(f"{results.count(True)} passed, {results.count(False)} failed")
    sys.exit(0 if all(results) else 1)


main()
