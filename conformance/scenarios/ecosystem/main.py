"""Runs the scenarios of one program."""
import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path

import captured_table
import exactly_once
import view_topic
from harness.cluster import output_of
from harness.paths import CONFORMANCE
from harness.results import Checks, Failed
from programs import PROGRAMS, Job


def run_example(job: Job, _cleanup: ExitStack, checks: Checks) -> None:
    if name := job.program.example:
        command = ["env", f"EXAMPLE_CLASSPATH={job.libraries}/*", str(CONFORMANCE / "scenarios/examples/run"), name]
        checks.check(f"examples/{name} prints what its README shows", output_of, command)


SCENARIOS = {"copy": exactly_once.run, "capture": captured_table.run, "view": view_topic.run, "example": run_example}


def main() -> None:
    checks = Checks()
    for name in sys.argv[2:] or SCENARIOS:
        with tempfile.TemporaryDirectory(prefix="headwater-ecosystem.") as work, ExitStack() as cleanup:
            job = Job(PROGRAMS[sys.argv[1]], Path(work))
            cleanup.callback(job.close)
            try:
                SCENARIOS[name](job, cleanup, checks)
            except Failed:
                messages = [line[:300] for line in job.said().splitlines() if not line.startswith("\t")]
                print(*messages[-25:], sep="\n")

    print(f"{checks.passed} passed, {checks.failed} failed")
    sys.exit(1 if checks.failed else 0)


if __name__ == "__main__":
    main()
