"""See `run`."""
import importlib
import signal
import sys
from pathlib import Path

from harness.broker import Broker
from harness.results import Checks, Failed

SETTINGS = ["offsets.topic.num.partitions=2", "transaction.state.log.num.partitions=2", "group.streams.initial.rebalance.delay.ms=0",
            "group.streams.min.session.timeout.ms=6000", "group.streams.session.timeout.ms=6000",
            "group.streams.min.heartbeat.interval.ms=500", "group.streams.heartbeat.interval.ms=500"]


def main() -> int:
    # An exception, so that the parts stop their processes.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    kind, work, *names = sys.argv[1:]
    checks = Checks()
    broker = Broker(kind, f"{work}/broker", settings=SETTINGS)
    broker.start()
    for name in names:
        try:
            # Only the packages of the chosen parts are installed.
            importlib.import_module(name).run(checks, broker, Path(work))
        except Failed:
            for log in Path(work).glob("sql-*.log"):
                print(f"{log.name} ends:", *log.read_text().splitlines()[-10:], sep="\n  ")
    print(f"{checks.passed} passed, {checks.failed} failed")
    return 1 if checks.failed else 0


sys.exit(main())
