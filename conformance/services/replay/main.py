"""See `run`."""
import contextlib
import signal
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from contents import Session
from harness.connect import Node
from harness.databases import PostgreSQL
from harness.results import Checks, Failed, must
from history import HERE, REPLAYS, Outcome, Replay

UNATTENDED_SHARE = 0.98


class UnsyncedPostgreSQL(PostgreSQL):
    def command(self) -> list[str]:
        return [*super().command(), "-c", "fsync=off", "-c", "wal_writer_delay=20ms"]


def prepare(pipeline: str, name: str, work: Path, servers: contextlib.ExitStack) -> Replay:
    """Gives an application a database and a node of its own, which end with `servers`."""
    work.mkdir()
    database = servers.enter_context(UnsyncedPostgreSQL())
    session = servers.enter_context(contextlib.closing(Session(database)))

    return REPLAYS[pipeline](name, database.port, session, servers.enter_context(Node(work)))


def require_no_false_gap(outcomes: list[Outcome]) -> None:
    false_gaps = [gap for it in outcomes for gap in it.false_gaps]
    must(not false_gaps, f"these gaps are false: {false_gaps}")


def require_unattended_share(outcomes: list[Outcome]) -> None:
    share = 1 - sum(len(it.attended) for it in outcomes) / sum(it.migrations for it in outcomes)
    print(f"# {share:.1%} of the migrations needed no operator")
    must(share >= UNATTENDED_SHARE, f"the share is below {UNATTENDED_SHARE:.0%}")


def main() -> int:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))
    work, pipeline = Path(sys.argv[1]), sys.argv[2]
    pythons = dict(argument.split("=", 1) for argument in sys.argv[3:])

    # The replays mostly wait, so they run at the same time. After a signal, the end of their servers ends them.
    checks = Checks()
    outcomes = []
    with ThreadPoolExecutor(len(pythons)) as threads, contextlib.ExitStack() as servers:
        replays = {name: threads.submit(prepare(pipeline, name, work / name, servers).run, python, work / name) for name, python in pythons.items()}
        for name, replay in replays.items():
            with contextlib.suppress(Failed):
                outcomes.append(checks.check(name, replay.result))

    if outcomes:
        with contextlib.suppress(Failed):
            checks.check("no-false-gap", require_no_false_gap, outcomes)
    if len(outcomes) == len(list((HERE / "requirements").iterdir())):
        with contextlib.suppress(Failed):
            checks.check("unattended-share", require_unattended_share, outcomes)
    return min(checks.failed, 1)


if __name__ == "__main__":
    sys.exit(main())
