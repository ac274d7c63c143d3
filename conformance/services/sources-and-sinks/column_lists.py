"""A source captures only the listed columns, so a password hash reaches no topic and no schema."""
import subprocess
from pathlib import Path

from shop import WAIT_S
from stopped_tables import SKIPPED, Pipeline, Step, run_steps

from harness.results import Checks, must

SECRET = "bcrypt-secret"
USERS = "id INT PRIMARY KEY, name TEXT, hash VARCHAR(20) NOT NULL, email TEXT"
ROWS = f"(1, 'ann', '{SECRET}', 'a@x'), (2, 'bob', '{SECRET}', 'b@x')"


def must_hide(it: Pipeline, table: str) -> None:
    topic = f"shop.{'public' if it.is_postgres else 'shop'}.{table}"
    records = subprocess.check_output(["kcat", "-C", "-b", it.node.bootstrap, "-t", topic, "-e", "-q"], timeout=WAIT_S)
    must(b"ann" in records and SECRET.encode() not in records, f"the records of {topic} are {records!r}")
    schemas = it.node.request("GET", f"/registry/subjects/{topic}-value/versions/latest")
    must("hash" not in f"{schemas} {it.node.sql(f'DESCRIBE {table};').lower()}", "a schema has the column")


def a_list_needs_its_columns_and_the_key(it: Pipeline) -> None:
    it.sql(f"CREATE TABLE refused ({USERS})")
    it.node.refuses("ALTER SOURCE shop ADD TABLES (refused (name));", "must have the columns of its key: id")
    it.node.refuses("ALTER SOURCE shop ADD TABLES (refused (id, absent));", "has no column absent")


def unlisted_columns_stay_out_through_migrations(it: Pipeline) -> None:
    it.capture("users", USERS, ROWS, "(id, name)")
    if it.is_postgres:
        must(not it.sql("SELECT 1 FROM pg_publication_rel WHERE prattrs IS NOT NULL"), "the publication has the list")
        it.sql("ALTER TABLE users REPLICA IDENTITY FULL")

    it.sql(f"UPDATE users SET name = 'anna' WHERE id = 1; ALTER TABLE users RENAME COLUMN hash TO digest; ALTER TABLE users ADD token VARCHAR(20) DEFAULT '{SECRET}';"
           f"INSERT INTO users (id, name, digest) VALUES (3, 'cy', '{SECRET}'); DELETE FROM users WHERE id = 2")
    it.must_equal("users", "id, name")
    it.node.sql("ALTER SOURCE shop REFRESH;")
    it.node.headwater("connectors", "verify", "shop")
    must_hide(it, "users")
    it.node.must_become_healthy()


def a_list_gets_another_column(it: Pipeline) -> None:
    it.node.refuses("ALTER SOURCE shop ADD TABLES (users);", "captures only some columns")
    statement = "ALTER SOURCE shop ADD TABLES (users (id, name, email));"
    if it.is_postgres:
        it.sql(it.node.advice(statement))
    it.node.sql(f"{statement} CREATE MATERIALIZED VIEW emails AS SELECT email FROM users;")
    it.must_recover("users", "id, name, email")
    it.node.shows("SELECT * FROM emails;", "a@x")
    must_hide(it, "users")


def an_unlisted_column_becomes_part_of_the_key(it: Pipeline) -> None:
    key = "CONSTRAINT users_pkey" if it.is_postgres else "PRIMARY KEY"
    it.sql(f"ALTER TABLE users DROP {key}, ADD PRIMARY KEY (id, digest); UPDATE users SET name = 'hanna' WHERE id = 1")
    it.node.problem("SHOW SOURCES;", SKIPPED, "its column list lacks")

    it.sql(f"ALTER TABLE users DROP {key}, ADD PRIMARY KEY (id)")
    it.must_recover("users", "id, name, email")
    must_hide(it, "users")


def the_user_may_read_only_the_listed_columns(it: Pipeline) -> None:
    """On PostgreSQL, all tables of this part have only the grants that their refusals have printed."""
    it.sql(f"CREATE DATABASE private; CREATE TABLE private.accounts ({USERS}); INSERT INTO private.accounts VALUES {ROWS}")
    statement = f"CREATE SOURCE private FROM {it.url('capture')} FOR TABLES (private.accounts (id, name));"
    it.sql(it.node.advice(statement))
    it.node.sql(statement)

    it.sql("UPDATE private.accounts SET name = 'anna' WHERE id = 1")
    it.node.shows("SELECT name FROM accounts ORDER BY id;", "anna")
    it.node.shows("SELECT name FROM accounts;", "bob")
    must(not it.sql("SELECT 1 FROM information_schema.table_privileges WHERE table_name = 'accounts' AND privilege_type = 'SELECT'"), "the grant is too wide")


def an_administrators_publication_has_a_column_list(it: Pipeline) -> None:
    must(it.sql("SELECT has_column_privilege('capture', 'users', 'digest', 'SELECT')") == [["f"]], "the printed grant is too wide")
    it.sql(f"CREATE TABLE staff ({USERS}); INSERT INTO staff VALUES {ROWS}; GRANT SELECT (id, name) ON staff TO capture;"
           "ALTER PUBLICATION headwater_shop ADD TABLE staff (id, name)")
    it.node.refuses("ALTER SOURCE shop ADD TABLES (staff (id, email));", "has no column email")
    it.node.sql(f"ALTER SOURCE shop ADD TABLES (staff); CREATE SINK staff FROM staff INTO {it.url('writer')};")

    it.sql("UPDATE staff SET name = 'anna' WHERE id = 1")
    it.must_recover("staff", "id, name")
    must_hide(it, "staff")


STEPS: list[Step] = [a_list_needs_its_columns_and_the_key, unlisted_columns_stay_out_through_migrations, a_list_gets_another_column,
                     an_unlisted_column_becomes_part_of_the_key]


def run(kind: str, checks: Checks, work: Path) -> None:
    last = an_administrators_publication_has_a_column_list if kind == "postgresql" else the_user_may_read_only_the_listed_columns
    run_steps(kind, checks, work, [*STEPS, last])
