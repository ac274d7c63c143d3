"""Replays one application's migrations, and checks the copy and the gaps after each."""
import re
import shlex
import subprocess
import time
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from contents import Judge, Session, Tables, differences, is_converted
from guides import avro_settings, sink_settings, source_settings
from harness.connect import Worker
from harness.paths import HEADWATER
from harness.results import eventually, must, wait_for
from migrate import REFUSED

HERE = Path(__file__).parent
PATIENCE_S = 120
POLL_S = 0.15
SOURCE, SINK = "source", "sink"
# Every migration writes to one of these tables, which does not make it harmful.
BOOKKEEPING = {"django_migrations", "alembic_version"}
# Only migrations write these tables. Wagtail's migrations expect exactly one root collection.
WITHOUT_GENERATED_ROWS = [*BOOKKEEPING, "wagtailcore_collection"]
# Migrations that fail in the application itself if a table has rows. That table gets its first rows after them.
NEEDS_EMPTY_TABLE = {"address.0005_regenerate_user_address_hashes": "address_useraddress",
                     "wagtailcore.0048_add_default_workflows": "wagtailcore_workflowpage",
                     "2023_01_26_045501_2882cd2df465_migrate_artifact_data": "artifact"}
# Each of these must be noticed, or an equal copy would prove nothing.
PLANTED_FAULTS = [
    "DELETE FROM copy.first WHERE id = (SELECT min(id) FROM first)",
    "INSERT INTO copy.first (id) VALUES (0)",
    "UPDATE copy.first SET note = note || ' ' WHERE id = (SELECT min(id) FROM first)",
    "UPDATE copy.first SET note = NULL WHERE id = (SELECT min(id) FROM first)",
    "UPDATE copy.first SET amount = 0 WHERE amount IS NULL",
    "ALTER TABLE copy.first RENAME note TO former",
    "DROP TABLE copy.first",
    "CREATE TABLE copy.former AS TABLE first",
]

Gap = dict[str, Any]


@dataclass
class Outcome:
    migrations: int = 0
    harmless: int = 0
    # The migrations after which a gap did not end by itself.
    attended: set[str] = field(default_factory=set)
    harmless_with_gap: int = 0
    # The gaps of tables that their migration has neither affected nor converted.
    false_gaps: list[str] = field(default_factory=list)
    emptied_tables: int = 0

    def __str__(self) -> str:
        return (f"{self.migrations} migrations, {len(self.attended)} needed an operator; {self.harmless} were harmless, "
                f"{self.harmless_with_gap} of them with a gap; {self.emptied_tables} tables were emptied")


def table_of(gap: Gap) -> str:
    """The table that a gap names, with or without its schema, its topic's prefix or a column."""
    match = re.search(r"(?:public|copy)\.(\w+)", gap["subject"].replace('"', ""))
    return match[1] if match else str(gap["subject"])


class Replay:
    def __init__(self, name: str, port: int, session: Session, worker: Worker) -> None:
        self.name = name
        self.port = port
        self.session = session
        self.worker = worker
        self.outcome = Outcome()
        self.judge = Judge()
        self.empty_tables = dict(NEEDS_EMPTY_TABLE)
        # The source's tables when the copy was last equal.
        self.tables: Tables = {}
        # The latest occurrence of each gap, by its connector and id.
        self.gaps: dict[tuple[str, str], Gap] = {}

    def run(self, python: str, work: Path) -> Outcome:
        self.session.sql((HERE / "rows.sql").read_text())
        self.start()
        self.require_planted_faults_noticed()

        log = work / "migrations.log"
        command = [python, str(HERE / "migrate.py"), self.name, str(self.port)]
        with log.open("w") as errors, subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, bufsize=0,
                                                       env={"HOME": str(work)}) as migrator:
            assert migrator.stdin and migrator.stdout
            while migrator.stdin.write(b"\n") and (answer := migrator.stdout.readline().decode().strip()):
                if answer.startswith(REFUSED):
                    self.empty(*answer.removeprefix(REFUSED).split())
                else:
                    self.check(answer)
        must(migrator.returncode == 0, f"migration {self.outcome.migrations + 1} has failed in the source: {log.read_text()[-1200:]}")

        filled = sum(bool(table.rows) for table in self.tables.values())
        must(filled >= 0.9 * len(self.tables), f"only {filled} of {len(self.tables)} tables have rows")
        self.say(f"{self.outcome}; {filled} of {len(self.tables)} tables have rows")
        return self.outcome

    def start(self) -> None:
        # A filtered publication needs a table.
        self.session.sql("CREATE TABLE first (id int PRIMARY KEY, amount int, note text NOT NULL)")
        self.write_rows()

        self.worker.start()
        self.create_pipeline()
        self.await_equal_copy("the start")

    def create_pipeline(self) -> None:
        self.worker.put(SOURCE, source_settings(self.port))
        self.worker.put(SINK, sink_settings(self.port))

    def add_tables(self, tables: Tables) -> set[str]:
        """Returns the new tables that had to be added by name. The guides' connectors find them by themselves."""
        return set()

    def connectors(self) -> list[str]:
        """The connectors that can have a gap or a failure."""
        return [SOURCE, SINK]

    def require_planted_faults_noticed(self) -> None:
        for fault in PLANTED_FAULTS:
            self.session.sql(f"BEGIN; {fault}")
            must(self.faults(self.tables), f"the comparison does not notice {fault}")
            self.session.sql("ROLLBACK")

    def check(self, migration: str) -> None:
        """Judges a migration that has just run, writes rows, and requires an equal copy."""
        before, after = self.tables, self.session.tables("public")
        affected = self.judge.affected(before, after) - (BOOKKEEPING & before.keys())
        known = {name: gap["revision"] for name, gap in self.gaps.items()}

        # Rows that were written before this check could cause gaps for which the migration is not to blame.
        self.await_catalog_check()
        affected |= self.add_tables(after)
        self.empty_tables.pop(migration, None)
        self.write_rows()
        self.await_equal_copy(migration)

        gaps = [gap for name, gap in self.gaps.items() if known.get(name) != gap["revision"]]
        self.outcome.migrations += 1
        self.outcome.harmless += not affected
        self.outcome.harmless_with_gap += bool(gaps) and not affected

        for gap in gaps:
            table = table_of(gap)
            if table in affected:
                continue

            self.say(f"{migration} has left {table} as it was, and has a gap: {gap['cause']}")
            if not (gap["kind"] == "altered" and table in before and is_converted(before[table], after[table])):
                self.outcome.false_gaps.append(f"{migration}: {gap['kind']} of {table}")

    def empty(self, table: str, migration: str) -> None:
        """Empties a table whose generated rows a migration has refused, and the tables that refer to it."""
        before = self.tables
        self.session.sql(f'TRUNCATE "{table}" CASCADE')
        self.await_equal_copy(migration)

        emptied = [name for name, it in self.tables.items() if name in before and before[name].rows and not it.rows]
        self.outcome.emptied_tables += len(emptied)
        self.say(f"{migration} has refused the rows of {table}, so these tables were emptied: {', '.join(emptied)}")

    def write_rows(self) -> None:
        skipped = ",".join([*WITHOUT_GENERATED_ROWS, *self.empty_tables.values()])
        self.session.sql(f"SELECT replay.write('{{{skipped}}}')")

    def await_catalog_check(self) -> None:
        """Waits until the source has checked the present catalog. Its offset has the highest OID of any table, and follows its gaps."""
        oid = int(self.session.sql("DROP TABLE IF EXISTS replay.newest; CREATE TABLE replay.newest (); SELECT 'replay.newest'::regclass::oid"))

        def is_checked() -> bool:
            self.worker.must_not_have_failed(SOURCE)
            return int(self.worker.offset(SOURCE)["headwater_tables"].split(",")[0], 16) >= oid
        wait_for(is_checked, PATIENCE_S, "the source does not check the catalog", every=POLL_S)

    def await_equal_copy(self, migration: str) -> None:
        """Waits until the copy is equal and no gap is open."""
        source = self.session.tables("public")
        awaited = {name: table for name, table in source.items() if table != self.tables.get(name)}
        self.tables = source

        def compare() -> None:
            self.require_no_gap(migration)
            # The whole copy is read only once the tables that have changed are equal.
            faults = differences(awaited, self.session.tables("copy", awaited)) or self.faults(source)
            must(not faults, f"the copy differs after {migration}: {faults}")
            self.require_no_gap(migration)
        eventually(compare, PATIENCE_S, every=POLL_S)

    def faults(self, source: Tables) -> dict[str, str]:
        """The tables of the copy that differ. One whose source is gone may stay if a gap has reported that."""
        copy = self.session.tables("copy")
        reported = {table_of(gap) for gap in self.gaps.values() if gap["kind"] in ("renamed", "missed-changes")}
        return differences(source, copy) | dict.fromkeys(copy.keys() - source.keys() - reported, "no gap says that its source is gone")

    def require_no_gap(self, migration: str) -> None:
        self.worker.must_run()
        open_gaps = []
        for connector in self.connectors():
            self.worker.must_not_have_failed(connector)
            for gap in self.worker.request("GET", f"/connectors/{connector}/gaps")["gaps"]:
                self.gaps[connector, gap["id"]] = gap
                if gap["state"] in ("OPEN", "REPAIRING"):
                    open_gaps.append(gap)
                if gap["state"] == "OPEN" and (gap["repair_error"] or not gap["is_repairable"]):
                    self.attend(migration, connector, gap)

        # On an idle server, each barrier of a repair waits two seconds for WAL that only a commit flushes.
        if open_gaps:
            self.session.sql("SELECT txid_current()")
        must(not open_gaps, f"these gaps are open after {migration}: {open_gaps}")

    def attend(self, migration: str, connector: str, gap: Gap) -> None:
        """Does what an operator would: runs the first command that the status prints for a gap, with --force if its text asks for that."""
        self.say(f"{migration} needs an operator: {gap['cause']} {gap['repair_error'] or ''}")
        self.outcome.attended.add(migration)

        status = self.headwater("connectors", "status", connector)
        command = shlex.split(re.findall(rf"to \w+ it: headwater (.* {gap['id']})$", status, re.MULTILINE)[0])
        is_forced = "repair" in command and "--force" in f"{gap['remedy']} {gap['repair_error']}"
        self.headwater(*command, *["--force"] * is_forced)

    def headwater(self, *arguments: str, service: str = "connect") -> str:
        url = f"http://{self.worker.id}/{service}"
        done = subprocess.run([HEADWATER, *arguments, "--url", url], capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        # Not an AssertionError, which `eventually` would retry.
        if done.returncode != 0:
            raise RuntimeError(f"headwater {shlex.join(arguments)} has failed: {done.stdout} {done.stderr}")
        return done.stdout

    def say(self, text: str) -> None:
        print(f"# {self.name}: {text}\n", end="", flush=True)


class AvroReplay(Replay):
    def create_pipeline(self) -> None:
        for name, settings in (SOURCE, source_settings(self.port)), (SINK, sink_settings(self.port)):
            self.worker.put(name, {key: value for key, value in settings.items() if ".converter" not in key} | avro_settings())


class SqlReplay(Replay):
    """One source, and a sink for each table, from statements without options."""

    LISTING_INTERVAL_S = 5
    next_listing = 0.0

    def create_pipeline(self) -> None:
        self.database = f"'postgresql://postgres@127.0.0.1:{self.port}/postgres'"
        self.listed = {"first"}
        self.sql(f'CREATE SOURCE `{SOURCE}` FROM {self.database} FOR TABLES (`first` AS t_first);', self.create_sink("first"))

        # This only shortens the wait for the next check of the catalog.
        self.worker.request("PATCH", f"/connectors/{SOURCE}/config", {"status.update.interval.ms": "500"})

    def create_sink(self, table: str) -> str:
        return f"CREATE SINK copy_{table} FROM t_{table} INTO {self.database} TABLE `copy`.`{table}`;"

    def sql(self, *statements: str) -> None:
        self.headwater("sql", "-e", " ".join(statements), service="sql")

    def add_tables(self, tables: Tables) -> set[str]:
        if gone := sorted(self.listed - tables.keys()):
            self.drop_tables(gone)

        new = sorted(tables.keys() - self.listed)
        if new:
            self.sql(f"ALTER SOURCE `{SOURCE}` ADD TABLES ({', '.join(f'`{it}` AS t_{it}' for it in new)});", *map(self.create_sink, new))
            self.listed.update(new)
            self.await_catalog_check()
        return set(new)

    def drop_tables(self, names: list[str]) -> None:
        """A source lists its tables, so creating, renaming or dropping one always takes a statement. That is not counted."""
        gaps = self.worker.request("GET", f"/connectors/{SOURCE}/gaps")["gaps"]
        must(set(names) <= {table_of(gap) for gap in gaps if gap["state"] == "OPEN"}, f"no gap says that {names} are gone")

        self.sql(*(f"DROP SINK copy_{it} DELETE TABLE;" for it in names),
                 f"ALTER SOURCE `{SOURCE}` DROP TABLES ({', '.join(f't_{it}' for it in names)}) DELETE TOPICS;")
        self.listed.difference_update(names)

    def connectors(self) -> list[str]:
        """A list of all statuses is costly, and a sink's failure or gap lasts, so most polls leave the sinks out."""
        if time.monotonic() < self.next_listing:
            return [SOURCE]

        statuses = [it["status"] for it in self.worker.request("GET", "/connectors?expand=status").values()]
        self.next_listing = time.monotonic() + self.LISTING_INTERVAL_S
        return [it["name"] for it in statuses if it["name"] == SOURCE or it.get("gaps") or [task["state"] for task in it["tasks"]] != ["RUNNING"]]

    def await_equal_copy(self, migration: str) -> None:
        super().await_equal_copy(migration)
        self.next_listing = 0
        eventually(lambda: self.require_no_gap(migration), PATIENCE_S, every=self.LISTING_INTERVAL_S)


REPLAYS = {"json": Replay, "avro": AvroReplay, "sql": SqlReplay}
