"""The problem of one table stops only that table, which is read again when the cause is gone."""
import re
import subprocess
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

import binlog_source
from shop import PASSWORD, WAIT_S, Node, Shop, must_become_equal

from harness import binlog
from harness.connect import JSON_CONVERTER
from harness.databases import PostgreSQL
from harness.results import Checks, eventually, must
from harness.session import Server

SKIPPED = "are skipped"


class Pipeline:
    """Each step adds a table of its own with a sink. The table `healthy` must always continue."""

    def __init__(self, database: Server, node: Node) -> None:
        self.database, self.node = database, node
        self.is_postgres = isinstance(database, Shop)
        self.copies = "writer" if self.is_postgres else "reports"
        self.has_source = False
        if not self.is_postgres:
            database.sql(binlog_source.SCHEMA)

    def sql(self, statements: str) -> list[list[str]]:
        return self.database.sql(statements if self.is_postgres else f"SET NAMES utf8mb4; USE shop; {statements}")

    def url(self, user: str) -> str:
        scheme, database = ("postgresql", "postgres") if self.is_postgres else ("mysql", "shop" if user == "capture" else "reports")
        return f"'{scheme}://{user}:{PASSWORD}@127.0.0.1:{self.database.port}/{database}'"

    def capture(self, table: str, definition: str, rows: str, columns: str = "") -> None:
        self.sql(f"CREATE TABLE {table} ({definition}); INSERT INTO {table} VALUES {rows}")
        tables = f"TABLES ({table} {columns});"
        statement = f"ALTER SOURCE shop ADD {tables}" if self.has_source else f"CREATE SOURCE shop FROM {self.url('capture')} FOR {tables}"
        if self.is_postgres or not self.has_source:
            self.database.sql(self.node.advice(statement))
        self.has_source = True
        self.node.sql(f"{statement} CREATE SINK {table} FROM {table} INTO {self.url('writer')};")
        self.must_equal(table, columns.strip("()") or "*")

    def must_equal(self, table: str, columns: str = "*") -> None:
        must_become_equal(partial(self.sql, f"SELECT {columns} FROM {self.copies}.{table}"), self.sql(f"SELECT {columns} FROM {table}"))

    def must_be_stopped(self, table: str, reason: str) -> str:
        problem = self.node.problem("SHOW SOURCES;", SKIPPED, table, reason)
        self.sql("UPDATE healthy SET n = n + 1")
        self.must_equal("healthy")
        must("RUNNING" in self.node.sql("SHOW SOURCES;"), "the source does not run")
        others = self.node.sql("SELECT * FROM healthy; DESCRIBE SINK healthy;")
        must("out of date" not in others, f"another table is affected: {others}")
        return problem

    def must_recover(self, table: str, columns: str = "*") -> None:
        self.must_equal(table, columns)
        self.node.must_become_healthy()


def a_source_is_created(it: Pipeline) -> None:
    it.capture("healthy", "id INT PRIMARY KEY, n INT", "(1, 0)")


def a_new_column_has_the_field_name_of_an_old_one(it: Pipeline) -> None:
    it.capture("words", "id INT PRIMARY KEY, größe TEXT", "(1, 'a'), (2, 'b'), (3, 'c')")
    it.node.sql(f"CREATE MATERIALIZED VIEW sizes AS SELECT id, größe AS size FROM words; CREATE SINK sizes FROM sizes INTO {it.url('writer')};")

    # On MySQL the new column comes first, so its position does not show that it is new.
    place = "" if it.is_postgres else "FIRST"
    it.sql(f"ALTER TABLE words ADD grüße VARCHAR(9) DEFAULT 'hello' {place}; UPDATE words SET größe = 'new' WHERE id = 1; DELETE FROM words WHERE id = 2")
    problem = it.must_be_stopped("words", "same field name")
    for statement in "SELECT * FROM sizes;", "SHOW VIEWS;", "DESCRIBE SINK words;", "DESCRIBE SINK sizes;":
        it.node.shows(statement, "skips the changes")

    it.node.sql(re.findall(r"ALTER SOURCE \w+ REFRESH", problem)[0] + ";")
    it.must_recover("words", "id, größe, grüße")
    must_become_equal(partial(it.sql, f"SELECT id, size FROM {it.copies}.sizes"), [["1", "new"], ["3", "c"]])

    # The escaped name stays, so the view does not get the other column's values.
    it.sql("ALTER TABLE words DROP größe; UPDATE words SET grüße = 'bye'")
    it.node.shows("SHOW QUERIES EXTENDED;", "was dropped or renamed")
    it.must_equal("words", "id, grüße")
    it.node.sql("DROP SINK sizes; DROP MATERIALIZED VIEW sizes;")


def colliding_names_are_captured_from_the_start(it: Pipeline) -> None:
    quote = '"' if it.is_postgres else "`"
    it.capture("twins", f"id INT PRIMARY KEY, {quote}a b{quote} INT, a_b INT, {quote}a-b{quote} INT", "(1, 2, 3, 4)")


def a_table_loses_its_key_and_most_of_its_rows(it: Pipeline) -> None:
    it.capture("keyless", "id INT PRIMARY KEY, n INT", "(1, 0), (2, 0), (3, 0), (4, 0)")
    key = "CONSTRAINT keyless_pkey" if it.is_postgres else "PRIMARY KEY"
    it.sql(f"ALTER TABLE keyless DROP {key}; TRUNCATE keyless; INSERT INTO keyless VALUES (5, 1)")
    it.must_be_stopped("keyless", "no primary key")

    it.sql("ALTER TABLE keyless ADD PRIMARY KEY (id)")
    it.must_recover("keyless")


def a_key_has_a_value_that_no_record_can_hold(it: Pipeline) -> None:
    it.capture("prices", "price NUMERIC(10, 2) PRIMARY KEY, n INT", "(1, 0), (2, 0)")
    it.sql("INSERT INTO prices VALUES ('NaN', 7)")
    it.must_be_stopped("prices", "prices.price does not fit")

    it.sql("UPDATE prices SET price = 3 WHERE n = 7")
    it.must_recover("prices")


def a_row_is_too_large(it: Pipeline) -> None:
    it.capture("files", "id INT PRIMARY KEY, body TEXT", "(1, 'a')")
    it.sql("INSERT INTO files VALUES (2, repeat('x', 34000000))")
    it.must_be_stopped("files", "and a record can have")

    it.sql("UPDATE files SET body = 'b' WHERE id = 2")
    it.node.sql("ALTER SOURCE shop REPAIR;")
    it.must_recover("files")


def a_migration_replaces_a_published_table(it: Pipeline) -> None:
    it.capture("swapped", "id INT PRIMARY KEY", "(1), (2), (3)")
    it.sql("DROP TABLE swapped; CREATE TABLE swapped (id INT PRIMARY KEY); INSERT INTO swapped VALUES (2), (3), (4); GRANT SELECT ON swapped TO capture")
    problem = it.must_be_stopped("swapped", "not published")

    it.sql(re.findall(r'ALTER PUBLICATION .*"swapped"', problem)[0])
    it.must_recover("swapped")


def a_snapshot_may_not_read_a_table(it: Pipeline) -> None:
    """A lost slot causes a snapshot of all tables."""
    it.capture("denied", "id INT PRIMARY KEY, n INT", "(1, 0)")
    it.node.request("PUT", "/connect/connectors/shop/stop")
    must_become_equal(partial(it.sql, "SELECT active FROM pg_replication_slots"), [["f"]])
    it.sql("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots; UPDATE denied SET n = 1;"
           "REVOKE SELECT ON denied FROM capture; GRANT SELECT (id) ON denied TO capture")
    it.node.sql("ALTER SOURCE shop RESUME;")
    it.node.problem("SHOW SOURCES;", SKIPPED, "denied", "permission denied")
    it.sql("UPDATE healthy SET n = n + 1")
    it.must_equal("healthy")

    it.sql("GRANT SELECT ON denied TO capture")
    it.must_equal("denied")
    it.node.sql("ALTER SOURCE shop REPAIR;")
    it.node.must_become_healthy()


def a_session_logs_only_some_columns(it: Pipeline) -> None:
    it.capture("partial", "id INT PRIMARY KEY, a INT, b INT", "(1, 0, 0), (2, 0, 0)")
    it.sql("SET binlog_row_image = MINIMAL; UPDATE partial SET a = 1 WHERE id = 1; DELETE FROM partial WHERE id = 2")
    it.must_recover("partial")
    must("lacks columns" in it.node.said(), "the change was not reported")


def a_cascade_comes_and_goes(it: Pipeline) -> None:
    if it.sql("SHOW VARIABLES LIKE 'innodb_native_foreign_keys'"):
        return

    it.sql("INSERT INTO parents VALUES (1), (2), (3)")
    it.capture("kids", "id INT PRIMARY KEY", "(1), (2), (3)")
    it.sql("ALTER TABLE kids ADD CONSTRAINT parent FOREIGN KEY (id) REFERENCES parents (id) ON DELETE CASCADE; DELETE FROM parents WHERE id = 1")
    it.node.problem("SHOW SOURCES;", "cascades", "Create that key again")

    it.sql("ALTER TABLE kids DROP FOREIGN KEY parent")
    it.must_recover("kids")


def an_xa_transaction_is_rolled_back(it: Pipeline) -> None:
    it.capture("undone", "id INT PRIMARY KEY, n INT", "(1, 0), (2, 0), (3, 0)")
    it.sql("XA START 'x'; INSERT INTO undone VALUES (4, 0); UPDATE undone SET n = 1 WHERE id = 1; DELETE FROM undone WHERE id = 2; XA END 'x'; XA PREPARE 'x'")
    must_become_equal(partial(it.sql, f"SELECT id FROM {it.copies}.undone"), [["1"], ["3"], ["4"]])

    it.sql("XA ROLLBACK 'x'")
    it.must_recover("undone")


def a_text_has_an_unsupported_character_set(it: Pipeline) -> None:
    it.capture("dos", "id INT PRIMARY KEY, name VARCHAR(9) CHARSET cp850", "(1, 'a')")
    it.sql("INSERT INTO dos VALUES (2, 'é')")
    it.must_be_stopped("dos", "utf8mb4")
    must(it.sql(f"SELECT id FROM {it.copies}.dos") == [["1"]], "the copy has a changed row")

    it.sql("ALTER TABLE dos MODIFY name VARCHAR(9) CHARSET utf8mb4")
    it.must_recover("dos")


def a_plain_connector_meets_a_number_that_would_change(it: Pipeline) -> None:
    """Once a setting lets events hold the number, the table is read again, unless automatic repairs are off."""
    def events() -> bytes:
        done = subprocess.run(["kcat", "-C", "-b", it.node.bootstrap, "-t", "plain.shop.counters", "-e", "-q"], capture_output=True, timeout=WAIT_S, check=False)
        must(done.returncode == 0, done.stderr.decode())
        return done.stdout

    def open_gaps() -> list[list[str]]:
        return [[gap["kind"]] for gap in it.node.request("GET", "/connect/connectors/plain/gaps")["gaps"] if gap["state"] in ("OPEN", "REPAIRING")]

    assert not isinstance(it.database, PostgreSQL)
    it.sql("CREATE TABLE counters (id INT PRIMARY KEY, n BIGINT UNSIGNED); INSERT INTO counters VALUES (1, 7)")
    settings = {"table.include.list": "shop.counters", "value.converter": JSON_CONVERTER, "value.converter.schemas.enable": "false",
                "value.converter.decimal.format": "NUMERIC"}
    config = binlog.source_config(it.database, it.node.bootstrap, "plain", settings)
    it.node.request("PUT", "/connect/connectors/plain/config", config | {"gaps.auto.repair": "false"})
    eventually(lambda: must(b'"n":7' in events(), "the snapshot is missing"), WAIT_S, 0.5)

    it.sql("INSERT INTO counters VALUES (2, ~0); INSERT INTO counters VALUES (3, 8)")
    eventually(lambda: must(b'"n":8' in events(), "the stream does not continue"), WAIT_S, 0.5)
    must_become_equal(open_gaps, [["stopped-table"]])
    it.node.headwater("connectors", "verify", "plain", "--repair", codes=(1, 3))
    must(b'"id":2' not in events(), "the row has an event")

    config["bigint.unsigned.handling.mode"] = "precise"
    it.node.request("PUT", "/connect/connectors/plain/config", config | {"gaps.auto.repair": "false"})
    it.sql("UPDATE counters SET n = 9 WHERE id = 3")
    eventually(lambda: must(b'"n":9' in events(), "the stream does not continue"), WAIT_S, 0.5)
    # The first automatic attempt would begin after a second.
    time.sleep(5)
    must(b'"id":2' not in events(), "the table is repaired without a request")

    it.node.request("PUT", "/connect/connectors/plain/config", config)
    eventually(lambda: must(b'"n":18446744073709551615' in events(), "the row is not read again"), WAIT_S, 0.5)
    must_become_equal(open_gaps, [])
    it.node.request("DELETE", "/connect/connectors/plain")


Step = Callable[[Pipeline], None]
SHARED: list[Step] = [a_new_column_has_the_field_name_of_an_old_one, colliding_names_are_captured_from_the_start, a_table_loses_its_key_and_most_of_its_rows]
OF_POSTGRESQL: list[Step] = [a_key_has_a_value_that_no_record_can_hold, a_row_is_too_large, a_migration_replaces_a_published_table, a_snapshot_may_not_read_a_table]
OF_MYSQL: list[Step] = [a_session_logs_only_some_columns, a_cascade_comes_and_goes, an_xa_transaction_is_rolled_back,
                        a_text_has_an_unsupported_character_set, a_plain_connector_meets_a_number_that_would_change]
DATABASES: dict[str, type[Server]] = {"postgresql": Shop, **binlog.SERVERS}


def run_steps(kind: str, checks: Checks, work: Path, steps: list[Step]) -> None:
    with DATABASES[kind]() as database, Node(work) as node:
        pipeline = Pipeline(database, node)
        for step in [a_source_is_created, *steps]:
            checks.check(f"{kind}: {step.__name__.replace('_', ' ')}", step, pipeline)


def run(kind: str, checks: Checks, work: Path) -> None:
    run_steps(kind, checks, work, SHARED + (OF_POSTGRESQL if kind == "postgresql" else OF_MYSQL))
