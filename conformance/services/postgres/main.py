"""See `run`."""
import contextlib
import os
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import events
import handover
import outages
from harness.connect import Worker

from harness.broker import Broker
from harness.databases import PostgreSQL
from harness.paths import CONFORMANCE
from harness.results import Checks, Failed

HOST_RULES = """host all postgres 127.0.0.1/32 trust
host all root_reader 127.0.0.1/32 trust
hostssl all by_scram 127.0.0.1/32 scram-sha-256
hostssl all by_md5 127.0.0.1/32 md5
hostssl all by_password 127.0.0.1/32 password
"""


class SecuredPostgreSQL(PostgreSQL):
    """With TLS, a user for each authentication method, and a slot for each test."""

    def initialize(self) -> None:
        super().initialize()
        self.ca = self.directory / "ca.crt"
        new = ["openssl", "req", "-x509", "-nodes", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256"]
        self.output([*new, "-subj", "/CN=ca", "-keyout", f"{self.ca}.key", "-out", str(self.ca)])
        self.output([*new, "-subj", "/CN=server", "-keyout", f"{self.data}/server.key", "-out", f"{self.data}/server.crt", "-CA", str(self.ca),
                     "-CAkey", f"{self.ca}.key", "-addext", "subjectAltName=IP:127.0.0.1", "-addext", "basicConstraints=CA:FALSE"])
        shutil.chown(self.data / "server.key", self.data.owner())
        (self.data / "pg_hba.conf").write_text(HOST_RULES)

    def command(self) -> list[str]:
        return [*super().command(), "-c", "ssl=on", "-c", "fsync=off", "-c", "max_replication_slots=100", "-c", "max_wal_senders=50"]


def connector_tests() -> int:
    with SecuredPostgreSQL() as database:
        return subprocess.call(["xtask/cargo-checked", "test", "--quiet", "--test", "postgres", "--", "--include-ignored"], cwd=CONFORMANCE.parent,
                               env=os.environ | {"POSTGRES_PORT": str(database.port), "POSTGRES_CA": str(database.ca)})


@contextlib.contextmanager
def servers(work: Path) -> Iterator[tuple[PostgreSQL, Broker]]:
    broker = Broker("headwater", str(work / "broker"))
    broker.start()
    try:
        with PostgreSQL() as database:
            yield database, broker
    finally:
        broker.stop()


def capture(kind: str, work: Path) -> dict[str, list[str]]:
    with servers(work) as (database, broker), contextlib.closing(Worker(kind, broker.bootstrap, work, "events", plugins=["postgres"])) as worker:
        worker.start()
        return events.capture(worker, database, broker.bootstrap)


def main(part: str, work: Path) -> int:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))
    if part == "connector":
        return connector_tests()
    checks = Checks()
    with contextlib.suppress(Failed):
        if scenario := {"handover": handover.run, "outages": outages.run}.get(part):
            with servers(work) as (database, broker):
                scenario(checks, database, broker, work)
        else:
            captured = checks.check("capture", capture, "java" if part == "record" else "headwater", work)
            for name, lines in captured.items():
                with contextlib.suppress(Failed):
                    checks.check(name, events.record if part == "record" else events.compare, name, lines)
    if checks.failed:
        for log in work.glob("*.log"):
            print(f"{log.name} ends:", *log.read_text(errors="replace").splitlines()[-15:], sep="\n")
    print(f"{checks.passed} passed, {checks.failed} failed")
    return min(checks.failed, 1)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], Path(sys.argv[2])))
