"""See `run`."""
import contextlib
import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import recordings
import takeover

from harness.binlog import CLASSES, SERVERS, MariaDB, MySQL, Server
from harness.broker import Broker
from harness.connect import Worker
from harness.paths import CONFORMANCE
from harness.results import Checks, Failed

# The connector must notice what these leave out of the binary log.
FILTERS = ["--binlog-ignore-db=ignored", "--log-slave-updates=OFF"]
TESTS = ["tests::binlog_server", "tests::cascades", "tests::column_lists", "tests::migrations", "tests::representation", "tests::rollbacks"]


class FilteringMySQL(MySQL):
    def command(self) -> list[str]:
        return [*super().command(), *FILTERS]


class FilteringMariaDB(MariaDB):
    def command(self) -> list[str]:
        return [*super().command(), *FILTERS]


def connector_tests(server: str) -> int:
    with (FilteringMySQL if server == "mysql" else FilteringMariaDB)() as database:
        return subprocess.call(["xtask/cargo-checked", "test", "--quiet", "--lib", "--", "--ignored", "--test-threads=1", *TESTS],
                               cwd=CONFORMANCE.parent, env=os.environ | {"MYSQL_PORT": str(database.port)})


def record_settings(worker: Worker, server: str) -> None:
    settings = worker.request("GET", f"/connector-plugins/{CLASSES[server]}/config")
    lines = sorted(each["name"] + (f"={each['default_value']}" if each["default_value"] else "") for each in settings if each["group"] not in
                   ("Common", "Transforms", "Predicates", "Error Handling", "Topic Creation", "Exactly Once Support", "offsets.topic"))
    path = CONFORMANCE.parent / f"crates/connectors/connector-mysql/testdata/debezium-{server}-settings.txt"
    path.write_text("".join(f"{line}\n" for line in lines))


@contextlib.contextmanager
def servers(server: str, work: Path) -> Iterator[tuple[Server, str]]:
    """The database, and the broker's address."""
    broker = Broker("headwater", str(work / "broker"))
    broker.start()
    try:
        with SERVERS[server]() as database:
            yield database, broker.bootstrap
    finally:
        broker.stop()


def capture(kind: str, server: str, work: Path) -> dict[str, list[str]]:
    with servers(server, work) as (database, bootstrap), Worker(kind, bootstrap, work, "events", plugins=(server,)) as worker:
        worker.start()
        if kind == "java":
            record_settings(worker, server)
        return recordings.capture(worker, database, bootstrap)


def main(part: str, server: str, work: Path) -> int:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))
    if part == "connector":
        return connector_tests(server)
    checks = Checks()
    with contextlib.suppress(Failed):
        if part == "takeover":
            with servers(server, work) as (database, bootstrap):
                checks.check("our worker continues from Debezium's offset", takeover.run, database, bootstrap, work)
        else:
            captured = checks.check("capture", capture, "java" if part == "record" else "headwater", server, work)
            for name, lines in captured.items():
                with contextlib.suppress(Failed):
                    checks.check(name, recordings.record if part == "record" else recordings.compare, f"{server}-{name}", lines)
    if checks.failed:
        for log in work.glob("*.log"):
            print(f"{log.name} ends:", *log.read_text(errors="replace").splitlines()[-15:], sep="\n")
    print(f"{checks.passed} passed, {checks.failed} failed")
    return min(checks.failed, 1)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], sys.argv[2], Path(sys.argv[3])))
