"""See `run`. Each part has its own node, and ends at its first failure."""
import signal
import sys
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

import captured
import foreign
import streams

from harness.results import Checks, Failed

PARTS: dict[str, Callable[[Checks, Path], None]] = {
    "directory": captured.in_directory,
    "s3": captured.in_s3,
    "streams": streams.run,
    "restore": streams.restore,
    "secured": streams.secured,
    "java": foreign.run,
}


def main(work: str, *parts: str) -> int:
    # An exception, so that the servers are stopped.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    checks = Checks()
    for part in parts:
        with suppress(Failed):
            PARTS[part](checks, Path(work, part))
    print(f"{checks.passed} passed, {checks.failed} failed")
    return 1 if checks.failed else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
