"""Runs one scenario: main.py WORK SCENARIO KIND"""
import signal
import sys
from pathlib import Path

import handover
import mixed
import readers
import s3

from harness.cluster import Cluster
from harness.results import Checks, Failed


def main(work: str, scenario: str, kind: str) -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))
    checks, cluster = Checks(), Cluster(work, "static", voters=3 if scenario == "s3" else 1)
    try:
        if scenario == "s3":
            s3.run(checks, cluster)
        elif scenario == "readers":
            readers.run(checks, Path(work))
        else:
            {"handover": handover.run, "mixed": mixed.run}[scenario](checks, cluster, kind)
    except Failed:
        for node in cluster.nodes:
            if node.log.exists():
                print(f"The log of {node} ends:\n{node.said()[-3000:]}", file=sys.stderr)
    finally:
        cluster.end()
    print(f"{checks.passed} passed, {checks.failed} failed")
    sys.exit(checks.failed)


if __name__ == "__main__":
    main(*sys.argv[1:])
