"""A grant belongs to a table of the database. It opens no row of another table that takes the name."""
import time
from pathlib import Path

from shop import WAIT_S
from stopped_tables import DATABASES, Pipeline
from waits import SecuredNode

from harness.results import Checks, eventually, must

SECRET = "other table"


class Granted(Pipeline):
    """Its node runs statements as the administrator, and `ask` as a user without any ACL on the tables."""

    node: SecuredNode

    def sign_up(self) -> None:
        self.of_administrator = self.node.credentials
        self.node.become_reader("unrelated")
        self.of_ann, self.node.credentials = self.node.credentials, self.of_administrator

    def ask(self, statement: str) -> str:
        self.node.credentials = self.of_ann
        try:
            return self.node.headwater("sql", "-e", statement, codes=(0, 1))
        finally:
            self.node.credentials = self.of_administrator

    def must_give(self, relation: str, text: str) -> None:
        eventually(lambda: must(text in (output := self.ask(f"SELECT * FROM {relation};")), output), WAIT_S, 0.5)

    def must_stay_closed(self, table: str, *relations: str) -> None:
        """Reads as the user for the whole time in which the source follows the replacement."""
        deadline = time.monotonic() + WAIT_S
        while True:
            has_arrived = SECRET in (rows := self.node.sql(f"SELECT * FROM {table};")) and "granted" not in rows
            outputs = [self.ask(f"SELECT * FROM {relation};") for relation in (table, *relations)]
            must(not any(SECRET in output for output in outputs), f"a grant opens the other table: {outputs}")
            if has_arrived:
                must(all("not authorized" in output for output in outputs), f"a grant remains: {outputs}")
                return
            must(time.monotonic() < deadline, f"the table does not continue: {self.node.sql('DESCRIBE SOURCE shop;')}")
            time.sleep(0.3)


def definition(table: str, row: str) -> str:
    return f"CREATE TABLE {table} (id INT PRIMARY KEY, note VARCHAR(30)); INSERT INTO {table} VALUES ({row});"


def tables_and_views_are_granted(it: Granted) -> None:
    tables = ["swapped", "recreated", "migrated", "viewed", "joined"]
    it.sql("".join(definition(table, "1, 'granted'") for table in tables) + definition("pay", f"7, '{SECRET}'"))
    url = f"'postgresql://postgres@127.0.0.1:{it.database.port}/postgres'" if it.is_postgres else it.url("capture")
    statement = f"CREATE SOURCE shop FROM {url} FOR TABLES ({', '.join(tables)}, pay);"
    if not it.is_postgres:
        it.database.sql(it.node.advice(statement))

    it.sign_up()
    it.node.sql(f"{statement} CREATE MATERIALIZED VIEW stored AS SELECT * FROM swapped; CREATE VIEW plain AS SELECT * FROM swapped;"
                "GRANT SELECT ON swapped, recreated, migrated, stored, plain TO ann;")
    for relation in ("swapped", "recreated", "migrated", "stored", "plain"):
        it.must_give(relation, "granted")


def a_migration_keeps_a_grant(it: Granted) -> None:
    it.sql("ALTER TABLE migrated ADD n INT DEFAULT 5; TRUNCATE migrated; INSERT INTO migrated VALUES (2, 'altered', 6)")
    it.must_give("migrated", "altered")
    if not it.is_postgres:
        it.sql("CREATE TABLE _migrated_gho LIKE migrated; INSERT INTO _migrated_gho SELECT * FROM migrated;"
               "RENAME TABLE migrated TO _migrated_del, _migrated_gho TO migrated; INSERT INTO migrated VALUES (3, 'copied', 7)")
        it.must_give("migrated", "copied")


def a_renamed_table_inherits_no_grant(it: Granted) -> None:
    it.sql(f"ALTER TABLE swapped RENAME TO former; ALTER TABLE pay RENAME TO swapped; INSERT INTO swapped VALUES (8, '{SECRET}')")
    it.must_stay_closed("swapped", "stored", "plain")
    it.node.shows("SELECT * FROM pay;", "has an open gap")
    it.node.sql("ALTER SOURCE shop DROP TABLES (pay); GRANT SELECT ON swapped TO ann;")
    it.must_give("swapped", SECRET)


def a_table_that_is_created_again_inherits_no_grant(it: Granted) -> None:
    it.node.sql("CREATE VIEW moved AS SELECT id, note FROM migrated WHERE false; GRANT SELECT ON moved TO ann;"
                "CREATE OR REPLACE VIEW moved AS SELECT * FROM viewed;")
    for stream in ("asked", "answers"):
        it.node.sql(f"CREATE STREAM {stream} (id INT KEY, note STRING) WITH (KAFKA_TOPIC = '{stream}', VALUE_FORMAT = 'JSON', PARTITIONS = 1);")
    it.node.sql("GRANT SELECT ON answers TO ann; INSERT INTO answers SELECT a.id AS id, j.note AS note FROM asked a JOIN joined j ON a.id = j.id;")
    it.sql("DROP TABLE recreated, viewed, joined;" + "".join(definition(table, f"9, '{SECRET}'") for table in ("recreated", "viewed", "joined")))
    it.must_stay_closed("joined", "answers")
    it.must_stay_closed("viewed", "moved")
    it.must_stay_closed("recreated")
    it.must_give("migrated", "altered")
    eventually(lambda: must("gap" not in (output := it.node.sql("SELECT * FROM swapped, recreated, viewed, migrated;")), output), WAIT_S, 0.5)


STEPS = [tables_and_views_are_granted, a_migration_keeps_a_grant, a_renamed_table_inherits_no_grant, a_table_that_is_created_again_inherits_no_grant]


def run(kind: str, checks: Checks, work: Path) -> None:
    with DATABASES[kind]() as database, SecuredNode(work) as node:
        pipeline = Granted(database, node)
        for step in STEPS:
            checks.check(f"{kind}: {step.__name__.replace('_', ' ')}", step, pipeline)
