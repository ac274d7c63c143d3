"""Runs one part of the scenario; see `run`."""
import signal
import sys
from contextlib import suppress

import elections
import erasure
import expiry
import versions
from harness.cluster import Cluster
from harness.results import Checks, Failed


def main(work: str, part: str, producers: str = "48") -> int:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    checks = Checks()
    cluster = Cluster(work, "static", voters=3 if part == "versions" else 1)
    parts = {"elections": lambda: elections.run(checks, cluster, int(producers)), "expiry": lambda: expiry.run(checks, cluster),
             "versions": lambda: versions.run(checks, cluster), "erasure": lambda: erasure.run(checks, cluster)}

    try:
        with suppress(Failed):
            parts[part]()
    finally:
        cluster.end()

    print(f"{checks.passed} passed, {checks.failed} failed")
    return 1 if checks.failed else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
