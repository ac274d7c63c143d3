"""See `run`."""
import contextlib
import signal
import subprocess
import sys
import time
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from harness.broker import Broker
from harness.connect import JSON_CONVERTER, Worker
from harness.databases import PostgreSQL
from harness.paths import HEADWATER
from harness.results import Checks, Failed, eventually, must
from migrate import EMPTIED
from source import source_config

HERE = Path(__file__).parent
PATIENCE_S = 120
# The gap of a new table has no repair until the task has published the table, so an operator waits this long.
OPERATOR_DELAY_S = 3
UNATTENDED_SHARE = 0.98
KEEP_NULLS = {"value.converter": JSON_CONVERTER, "value.converter.replace.null.with.default": "false"}
# Only migrations write these tables. Wagtail's migrations expect exactly one root collection.
WITHOUT_GENERATED_ROWS = ["django_migrations", "alembic_version", "wagtailcore_collection"]
# Migrations that fail in the application itself if a table has rows. That table gets its first rows after them.
NEEDS_EMPTY_TABLE = {"address.0005_regenerate_user_address_hashes": "address_useraddress"}


@dataclass
class Outcome:
    migrations: int = 0
    # The migrations after which a gap did not end by itself.
    attended: set[str] = field(default_factory=set)


class Replay:
    def __init__(self, name: str, database: PostgreSQL, worker: Worker) -> None:
        self.name = name
        self.database = database
        self.worker = worker
        self.source, self.sink = f"{name}-source", f"{name}-sink"
        self.outcome = Outcome()
        self.empty_tables = dict(NEEDS_EMPTY_TABLE)

    def start(self) -> None:
        # A filtered publication needs a table.
        self.database.sql((HERE / "rows.sql").read_text() + "CREATE TABLE first (id int PRIMARY KEY)")
        self.worker.start()

        prefix = self.name.replace("-", "_")
        guide = {"publication.autocreate.mode": "filtered", "skipped.operations": "none", "gaps.auto.repair": "true", **KEEP_NULLS}
        # The two intervals only shorten the waits for new tables and topics.
        self.worker.put(self.source, source_config(self.database, prefix, {**guide, "schema.include.list": "public", "status.update.interval.ms": "500"}))
        self.worker.put(self.sink, {
            "connector.class": "io.debezium.connector.jdbc.JdbcSinkConnector", "topics.regex": rf"{prefix}\.public\..*", **KEEP_NULLS,
            "connection.url": f"jdbc:postgresql://127.0.0.1:{self.database.port}/postgres?user=postgres", "collection.name.format": "copy.${source.table}",
            "insert.mode": "upsert", "primary.key.mode": "record_key", "delete.enabled": "true", "truncate.enabled": "true", "schema.evolution": "basic",
            "consumer.override.metadata.max.age.ms": "300"})
        self.settle("the start")

    def open_gaps(self, connector: str) -> list[dict[str, Any]]:
        return [gap for gap in self.worker.request("GET", f"/connectors/{connector}/gaps")["gaps"] if gap["state"] in ("OPEN", "REPAIRING")]

    def attend(self, migration: str, connector: str, gap: dict[str, Any]) -> None:
        """Does what an operator is told to do: a forced repair, or an acknowledgement if there is no repair."""
        print(f"# {migration}: {gap['cause']} {gap['repair_error'] or ''}", flush=True)
        self.outcome.attended.add(migration)
        verb, options = ("repair", ["--force"]) if gap["is_repairable"] else ("acknowledge", [])
        # A failure is no AssertionError, so `eventually` does not repeat it.
        subprocess.run([HEADWATER, "connectors", verb, connector, gap["id"], *options, "--url", self.worker.url], stdout=subprocess.DEVNULL,
                       timeout=PATIENCE_S, check=True)

    def settle(self, migration: str) -> None:
        """Writes rows, and waits until the copy is equal and no gap is open."""
        def compare() -> None:
            for connector in self.source, self.sink:
                self.worker.must_not_have_failed(connector)
                gaps = self.open_gaps(connector)
                for gap in gaps:
                    is_old = time.time() - gap["revision"] / 1000 > OPERATOR_DELAY_S
                    if is_old and gap["state"] == "OPEN" and (gap["repair_error"] or not gap["is_repairable"]):
                        self.attend(migration, connector, gap)
                must(not gaps, f"these gaps are open after {migration}: {gaps}")

            differences = self.database.sql("SET jit = off; TABLE replay.differences")
            must(not differences, f"the copy differs after {migration}: {differences}")

        self.empty_tables.pop(migration, None)
        skipped = ",".join([*WITHOUT_GENERATED_ROWS, *self.empty_tables.values()])
        self.database.sql(f"SET jit = off; SELECT replay.write('{{{skipped}}}')")
        eventually(compare, PATIENCE_S, every=0.2)

    def run(self, python: str, work: Path) -> Outcome:
        self.start()
        log = work / "migrations.log"
        command = [python, str(HERE / "migrate.py"), self.name, str(self.database.port)]
        with log.open("w") as errors, subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, bufsize=0,
                                                       env={"HOME": str(work)}) as migrator:
            assert migrator.stdin and migrator.stdout
            while migrator.stdin.write(b"\n") and (migration := migrator.stdout.readline().decode().strip()):
                self.outcome.migrations += 1
                self.settle(migration)
        must(migrator.returncode == 0, f"migration {self.outcome.migrations + 1} has failed in the source: {log.read_text()[-1200:]}")

        [[tables, filled]] = self.database.sql("SELECT count(*), count(*) FILTER (WHERE EXISTS (SELECT replay.rows('copy', name))) FROM replay.tables")
        must(int(filled) >= 0.9 * int(tables), f"only {filled} of {tables} tables have rows")
        emptied = [line for line in log.read_text().splitlines() if line.startswith(EMPTIED)]
        print(f"# {self.name}: {len(emptied)} tables were emptied, because a migration refused their generated rows")
        print(f"# {self.name}: {self.outcome.migrations} migrations of {tables} tables; {len(self.outcome.attended)} needed an operator", flush=True)
        return self.outcome


def replay(name: str, python: str, work: Path) -> Outcome:
    work.mkdir()
    broker = Broker("headwater", str(work / "broker"), settings=["group.initial.rebalance.delay.ms=0"])
    with PostgreSQL() as database, contextlib.ExitStack() as ends:
        ends.callback(broker.kill)
        broker.start()
        worker = ends.enter_context(Worker("headwater", broker.bootstrap, work, name, connectors=[]))
        return Replay(name, database, worker).run(python, work)


def require_unattended_share(outcomes: list[Outcome]) -> None:
    share = 1 - sum(len(it.attended) for it in outcomes) / sum(it.migrations for it in outcomes)
    must(share >= UNATTENDED_SHARE, f"only {share:.1%} of the migrations needed no operator")


def main() -> int:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))
    checks = Checks()
    outcomes = []
    for name, python in (argument.split("=", 1) for argument in sys.argv[2:]):
        with contextlib.suppress(Failed):
            outcomes.append(checks.check(name, replay, name, python, Path(sys.argv[1]) / name))

    if len(outcomes) == len(list((HERE / "requirements").iterdir())):
        with contextlib.suppress(Failed):
            checks.check("unattended-share", require_unattended_share, outcomes)
    return min(checks.failed, 1)


if __name__ == "__main__":
    sys.exit(main())
