"""Starts the servers and runs the named parts on them. `run` has the usage."""
import argparse
import contextlib
import os
import signal
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import defaults
import relays
import replica
import standby
import takeovers
from harness.broker import Broker
from harness.paths import CONFORMANCE
from harness.results import Checks, Failed, must
from servers import Maria, Postgres, make_certificates


def crates(postgres: Postgres, maria: Maria, certificates: Path) -> None:
    """The crates' own tests, which otherwise have only SQLite."""
    postgres.create_users()
    maria.create_users()
    servers = {"HEADWATER_TEST_DATABASES": f"{postgres.url} {maria.url}", "HEADWATER_TEST_CERTIFICATES": str(certificates), "RUST_BACKTRACE": "0"}
    done = subprocess.run(["xtask/cargo-checked", "test", "--quiet", "--test", "it", "--no-fail-fast", "--", "--include-ignored", "each_database::"],
                          cwd=CONFORMANCE.parent, env=os.environ | servers, capture_output=True, text=True, check=False)
    must(done.returncode == 0, done.stdout[max(done.stdout.find("failures:"), 0):] + done.stderr)


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("work", type=Path)
    parser.add_argument("parts", nargs="*")
    parser.add_argument("--events", type=int, default=1500)
    parser.add_argument("--rows", type=int, default=2000)
    parser.add_argument("--faults", type=int, default=1, help="kills of each process")
    options = parser.parse_intermixed_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))
    work, checks = options.work, Checks()
    make_certificates(work)
    broker = Broker("headwater", str(work / "broker"), settings=["num.partitions=3", "group.min.session.timeout.ms=500", "group.initial.rebalance.delay.ms=0"])
    with Postgres(work) as postgres, Maria(work) as maria, contextlib.ExitStack() as ends:
        ends.callback(broker.kill)
        broker.start()
        parts: dict[str, Callable[[], None]] = {
            "crates": lambda: crates(postgres, maria, work),
            "example": lambda: relays.example(broker, work),
            "failures": lambda: relays.failures(broker, work),
            "outbox-postgresql": lambda: relays.kills(postgres, broker, work, options.events, options.faults),
            "outbox-mariadb": lambda: relays.kills(maria, broker, work, options.events, options.faults),
            "copy": lambda: replica.copy(postgres, maria, broker, work, options.rows, options.faults),
            "defaults": lambda: defaults.run(postgres, broker, work),
            "standby": lambda: standby.late_commit(broker, work),
            "frozen": lambda: takeovers.run(postgres, broker, work),
        }
        for name in options.parts or parts:
            with contextlib.suppress(Failed):
                checks.check(name, parts[name])
    return 1 if checks.failed else 0


sys.exit(main())
