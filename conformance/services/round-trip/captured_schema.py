"""A schema that is captured with the guides' settings, and its two consumers: a JDBC sink, and one that adds and subtracts."""
import json
import subprocess
from collections.abc import Callable
from typing import Any, TypeVar

from comparison import must_add_up
from harness import binlog
from harness.connect import Worker
from harness.databases import PostgreSQL
from harness.results import eventually, must
from harness.session import Session
from pipeline import Config, Gap, sink_advice, source_advice
from servers import Servers
from source import source_config
from verification import headwater, sink_config

T = TypeVar("T")


class CapturedSchema:
    """`name` is that of the schema, the source and its topic prefix. In SQL, `$` stands for it."""

    def __init__(self, name: str, servers: Servers, worker: Worker, patience_s: float) -> None:
        self.name, self.servers, self.worker, self.patience_s = name, servers, worker, patience_s
        self.sink = f"{name}_copy"
        self.is_postgres = isinstance(servers.database, PostgreSQL)
        self.session = Session(servers.database)
        self.sql("CREATE SCHEMA $", "CREATE SCHEMA $_copy")

    def close(self) -> None:
        self.session.close()
        for name in self.name, self.sink:
            self.worker.exchange("DELETE", f"/connectors/{name}")
        if self.is_postgres:
            self.drop_slot()

    def drop_slot(self) -> None:
        sql = f"SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = '{self.name}'"
        eventually(lambda: self.servers.database.sql(sql), self.patience_s, every=0.5)

    def sql(self, *statements: str, session: Session | None = None) -> list[list[str]]:
        return (session or self.session).run(*(it.replace("$", self.name) for it in statements))

    def create(self, table: str, rows: int, is_partitioned: bool = False) -> None:
        """A partitioned table has the ids below 10 in the partition `p0`, and those below 20 in `p1`."""
        partitions = ""
        if is_partitioned and self.is_postgres:
            bounds = "FOR VALUES FROM (0) TO (10)", "FOR VALUES FROM (10) TO (20)", "DEFAULT"
            partitions = "".join(f"; CREATE TABLE $.p{index} PARTITION OF $.{table} {it}" for index, it in enumerate(bounds))
        elif is_partitioned:
            partitions = " (PARTITION p0 VALUES LESS THAN (10), PARTITION p1 VALUES LESS THAN (20), PARTITION p2 VALUES LESS THAN MAXVALUE)"

        self.sql(f"CREATE TABLE $.{table} (id int PRIMARY KEY, n int) {partitions and 'PARTITION BY RANGE (id)'}{partitions}",
                 f"INSERT INTO $.{table} VALUES " + ", ".join(f"({key}, {key + 10})" for key in range(rows)))

    def drop_partition(self, table: str, partition: str) -> None:
        self.sql(f"DROP TABLE $.{partition}" if self.is_postgres else f"ALTER TABLE $.{table} DROP PARTITION {partition}")

    def capture(self, overrides: Config | None = None) -> None:
        """Starts the source with the guide's settings."""
        database = self.servers.database
        if isinstance(database, PostgreSQL):
            own = source_config(database, self.name, {"publication.name": self.name, "status.update.interval.ms": "1000"})
        else:
            own = binlog.source_config(database, self.servers.bootstrap, self.name, {"include.schema.changes": "false"})

        own |= {"table.include.list": rf"{self.name}\.[a-z]+", "incremental.snapshot.chunk.size": "16"}
        self.worker.put(self.name, own | source_advice(self.is_postgres) | (overrides or {}))
        self.eventually(lambda: self.worker.offset(self.name))

    def sink_config(self, *tables: str) -> Config:
        own = {"topics": ",".join(map(self.topic, tables)), "collection.name.format": f"{self.sink}.${{source.table}}"}
        return sink_config(self.servers.database) | sink_advice() | own

    def copy(self, *tables: str) -> None:
        self.worker.put(self.sink, self.sink_config(*tables))
        self.await_equal(*tables)

    def topic(self, table: str) -> str:
        return f"{self.name}.{self.name}.{table}"

    def eventually(self, attempt: Callable[[], T]) -> T:
        def flushed() -> T:
            # On an idle PostgreSQL server, each barrier waits for WAL that only a commit flushes.
            if self.is_postgres:
                self.sql("SELECT txid_current()")
            return attempt()
        return eventually(flushed, self.patience_s, every=0.3)

    def await_equal(self, *tables: str) -> None:
        def compare() -> None:
            for table in tables:
                rows, copied = (self.sql(f"SELECT * FROM {schema}.{table} ORDER BY id") for schema in (self.name, self.sink))
                must(rows == copied, f"the {len(copied)} rows of the copy differ from the {len(rows)} of {table}")
        self.eventually(compare)

    def gaps(self, connector: str = "") -> list[Gap]:
        return list(self.worker.request("GET", f"/connectors/{connector or self.name}/gaps")["gaps"])

    def await_gap(self, kind: str, state: str, error: str = "", connector: str = "") -> Gap:
        def find() -> Gap:
            gaps = self.gaps(connector)
            found = [gap for gap in gaps if (gap["kind"], gap["state"]) == (kind, state) and error in (gap["repair_error"] or "")]
            must(found, f"no gap {kind} is {state}: {[(gap['kind'], gap['state'], gap['repair_error']) for gap in gaps]}")
            return found[0]
        return self.eventually(find)

    def command(self, verb: str, *arguments: str, connector: str = "", code: int = 0) -> str:
        done = headwater("connectors", verb, connector or self.name, *arguments, "--url", self.worker.url)
        must(done.returncode == code, f"{verb} exits with {done.returncode}: {done.stdout} {done.stderr}")
        return done.stdout + done.stderr

    def events(self, table: str) -> list[dict[str, Any]]:
        command = ["kcat", "-C", "-b", self.servers.bootstrap, "-t", self.topic(table), "-e", "-q", "-X", "fetch.wait.max.ms=10"]
        done = subprocess.run(command, capture_output=True, text=True, timeout=self.patience_s, check=False)
        must(done.returncode == 0, done.stderr)
        values = [json.loads(line) for line in done.stdout.splitlines() if line]
        return [value.get("payload", value) for value in values]

    def must_add_up(self, table: str) -> None:
        must_add_up(self.events(table), self.sql(f"SELECT id, n FROM $.{table}"))
