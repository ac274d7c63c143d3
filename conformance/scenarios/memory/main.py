"""Runs the readers, each in a new process; see `run`."""
import signal
import sys
from contextlib import ExitStack, suppress
from pathlib import Path

from harness.results import Checks, Failed
from readers import READERS
from workbench import Workbench


def main(work: str, *names: str) -> int:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    checks = Checks()

    with ExitStack() as stack, suppress(Failed):
        bench = Workbench(Path(work), stack)
        checks.check("the broker accepts the records with its default limits", bench.fill)

        for name in names or READERS:
            with suppress(Failed):
                checks.check(name, READERS[name], bench)
            print(f"  peak: {bench.take_peak_mib()} MiB", flush=True)

    print(f"{checks.passed} passed, {checks.failed} failed")
    return 1 if checks.failed else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
