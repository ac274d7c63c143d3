"""See `run`."""
import argparse
import contextlib
import signal
import sys
from pathlib import Path

import repairs
import verification
from harness import binlog
from harness.results import Checks, Failed
from plan import BLOCK, Feature, Plan
from replica import Replica
from servers import Servers, running
from steps import RoundTrip


def run_seed(checks: Checks, seed: int, servers: Servers, options: argparse.Namespace) -> None:
    plan = Plan.of(seed, options.server == "postgresql", options.only)
    with contextlib.closing(Replica(plan, servers, options.patience)) as replica:
        try:
            checks.check(f"{options.server}-seed-{seed}", RoundTrip(replica).run)
        except Failed:
            print("".join(f"  {' '.join(line.split())[:1500]}\n" for line in [str(plan), *replica.diagnosis()]), end="", flush=True)
            raise
    servers.forget(plan.name)


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("work", type=Path)
    parser.add_argument("server", choices=["postgresql", *binlog.SERVERS])
    parser.add_argument("--from", dest="first", type=int, default=0)
    parser.add_argument("--seeds", type=int, default=BLOCK)
    parser.add_argument("--programs", type=Path)
    parser.add_argument("--only", nargs="*", type=Feature, choices=list(Feature))
    parser.add_argument("--patience", type=float, default=verification.PATIENCE_S)
    parser.add_argument("--planted", action="store_true")
    parser.add_argument("--repairs", nargs="*", choices=list(repairs.CASES))
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))

    checks = Checks()
    seeds = list(range(options.first, options.first + options.seeds))
    is_planted_due = options.planted
    # A failed seed can leave locks, slots or a stopped database behind, so the next one gets new servers.
    while seeds or is_planted_due:
        with running(options.server, options.programs, options.work) as servers, contextlib.suppress(Failed):
            while seeds:
                run_seed(checks, seeds.pop(0), servers, options)
            if is_planted_due:
                is_planted_due = False
                verification.run(checks, servers.database, servers.bootstrap, servers.registry, servers.work)

    if options.repairs is not None:
        with running(options.server, options.programs, options.work) as servers:
            repairs.run(checks, servers, options.repairs, options.patience)
    return min(checks.failed, 1)


if __name__ == "__main__":
    sys.exit(main())
