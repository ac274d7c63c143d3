"""FOR ALL TABLES adds each table once it has a key, and never blocks the application's updates."""
import re
from pathlib import Path

from shop import Node
from stopped_tables import DATABASES, Pipeline

from harness.results import Checks, must

EXCLUSION = "FOR ALL TABLES EXCEPT (secrets);"


def create(it: Pipeline, table: str, key: str = "PRIMARY KEY") -> None:
    it.sql(f"CREATE TABLE {table} (id INT {key}, name VARCHAR(20)); INSERT INTO {table} VALUES (1, 'first of {table}')")


def must_lack(it: Pipeline, *tables: str) -> None:
    listed = it.node.sql("SHOW TABLES;")
    must(not any(table.upper() in listed for table in tables), f"one of {tables} is captured: {listed}")


def statement(it: Pipeline) -> str:
    url = f"'postgresql://postgres@127.0.0.1:{it.database.port}/postgres'" if it.is_postgres else it.url("capture")
    return f"CREATE SOURCE shop FROM {url} {EXCLUSION}"


def the_tables_with_a_key_are_captured(it: Pipeline) -> None:
    create(it, "early")
    create(it, "secrets")
    create(it, "keyless", "NOT NULL")
    if not it.is_postgres:
        it.sql("DROP TABLE children")
        it.database.sql(it.node.advice(statement(it)))

    output = it.node.sql(statement(it))
    must("once they have a key" in output and "keyless" in output, output)
    it.node.shows("SELECT name FROM early;", "first of early")
    it.sql("UPDATE keyless SET name = 'still writable'")
    must_lack(it, "secrets", "keyless")
    must("exists already" in it.node.sql(statement(it)), "the statement cannot be repeated")


def new_tables_are_added_without_a_statement(it: Pipeline) -> None:
    create(it, "later")
    it.sql("ALTER TABLE keyless ADD PRIMARY KEY (id)")
    it.node.shows("SHOW TABLES;", "KEYLESS")
    it.node.shows("SHOW TABLES;", "LATER")
    it.sql("UPDATE later SET name = 'changed'")
    it.node.shows("SELECT name FROM later;", "changed")
    it.node.shows("SELECT name FROM keyless;", "still writable")
    it.node.must_become_healthy()


def a_removed_table_stays_out_and_a_refused_one_hinders_no_other(it: Pipeline) -> None:
    it.node.sql("ALTER SOURCE shop DROP TABLES (later) DELETE TOPICS;")
    if it.is_postgres:
        create(it, "ancestor")
        it.sql("CREATE TABLE child () INHERITS (ancestor)")
    create(it, "newest")

    output = it.node.sql("ALTER SOURCE shop REFRESH;")
    must(not it.is_postgres or "other tables inherit" in output, output)
    it.node.shows("SELECT name FROM newest;", "first of newest")
    must_lack(it, "later", "secrets", "ancestor")
    must(not it.is_postgres or "other tables inherit" in (output := it.node.sql("SHOW SOURCES;")), output)


def a_table_that_is_gone_has_a_gap_and_hinders_no_refresh(it: Pipeline) -> None:
    it.sql("ALTER TABLE keyless RENAME TO retired; ALTER TABLE newest RENAME TO keyless")
    output = it.node.sql("ALTER SOURCE shop REFRESH;")
    must("DROP TABLES" in output and "newest" in output, output)
    it.node.shows("SELECT name FROM retired;", "still writable")
    it.node.shows("SELECT name FROM keyless;", "first of newest")
    it.node.shows("SELECT name FROM newest;", "has an open gap")
    it.node.sql(re.findall(r"ALTER SOURCE \w+ DROP TABLES [^)]*\) DELETE TOPICS", output)[0] + ";")
    it.node.must_become_healthy()


def the_export_keeps_the_exclusions(it: Pipeline) -> None:
    directory = it.node.directory / "exported"
    it.node.sql("CREATE SCHEMA reports; CREATE VIEW v AS SELECT * FROM early; CREATE MATERIALIZED VIEW m AS SELECT name FROM v;"
                "CREATE INDEX i ON m (name); ALTER VIEW v RENAME TO w; ALTER VIEW m SET SCHEMA reports; COMMENT ON COLUMN reports.m.name IS 'it''s';")
    it.node.headwater("apply", "--export", str(directory))
    script = "".join(path.read_text() for path in directory.rglob("*.sql"))
    for part in ('FOR ALL TABLES EXCEPT ("secrets", "', '"later", ', "VIEW reports.m AS SELECT name FROM public.w AS v", "IS 'it''s'"):
        must(part in script, f"the export lacks {part}: {script}")
    it.node.headwater("apply", "--check", str(directory))


STEPS = [the_tables_with_a_key_are_captured, new_tables_are_added_without_a_statement, a_removed_table_stays_out_and_a_refused_one_hinders_no_other,
         a_table_that_is_gone_has_a_gap_and_hinders_no_refresh, the_export_keeps_the_exclusions]


def run(kind: str, checks: Checks, work: Path) -> None:
    with DATABASES[kind]() as database, Node(work) as node:
        pipeline = Pipeline(database, node)
        for step in STEPS:
            checks.check(f"{kind}: {step.__name__.replace('_', ' ')}", step, pipeline)
