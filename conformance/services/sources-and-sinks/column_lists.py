"""A source captures only the listed columns, so a password hash reaches no topic and no schema."""
import re
import subprocess
from functools import partial
from pathlib import Path

from shop import WAIT_S, must_become_equal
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


def list_again(it: Pipeline, table: str) -> None:
    """Runs the statement that the stopped table's message prints, after the grant that it may need."""
    [statement] = re.findall(r"ALTER SOURCE shop ADD TABLES [^;]*;", it.must_be_stopped(table, "may be confidential"))
    if "GRANT" in it.node.headwater("sql", "-e", statement, codes=(0, 1)):
        it.sql(it.node.advice(statement))
        it.node.sql(statement)


def a_secret_is_renamed_to_a_listed_name(it: Pipeline) -> None:
    it.capture("renamed", USERS, ROWS, "(id, name, email)")
    if it.is_postgres:
        it.sql("GRANT SELECT ON renamed TO capture")

    # The table has its former column names afterwards.
    it.sql("ALTER TABLE renamed DROP email; ALTER TABLE renamed RENAME COLUMN hash TO email; ALTER TABLE renamed ADD hash TEXT;"
           "UPDATE renamed SET name = 'anna' WHERE id = 1")
    it.must_be_stopped("renamed", "may be confidential")
    for words in ("sql", "-e", "ALTER SOURCE shop REFRESH;"), ("sql", "-e", "ALTER SOURCE shop REPAIR;"), ("connectors", "verify", "shop", "--repair"):
        it.node.headwater(*words, codes=(0, 1, 3))
    it.node.request("POST", "/connect/connectors/shop/tasks/0/restart")
    it.sql("UPDATE renamed SET name = 'hanna' WHERE id = 1")
    it.must_be_stopped("renamed", "may be confidential")
    must_hide(it, "renamed")

    it.node.sql("ALTER SOURCE shop ADD TABLES (renamed (id, name));")
    it.must_recover("renamed", "id, name")
    must_hide(it, "renamed")


def a_secret_takes_a_listed_name_while_the_log_is_lost(it: Pipeline) -> None:
    """On MySQL this stops every table with a list, so no other one may have been added yet."""
    def purge() -> list[list[str]]:
        it.sql(f"PURGE BINARY LOGS TO '{it.sql('SHOW BINARY LOGS')[-1][0]}'")
        return it.sql("SHOW BINARY LOGS")[:-1]

    it.capture("lost", "id INT PRIMARY KEY, name TEXT, note TEXT", "(1, 'ann', 'a')", "(id, name, note)")
    it.node.request("PUT", "/connect/connectors/shop/stop")
    must_become_equal(lambda: it.node.request("GET", "/connect/connectors/shop/status")["tasks"], [])
    if it.is_postgres:
        must_become_equal(partial(it.sql, "SELECT active FROM pg_replication_slots"), [["f"]])

    it.sql(f"ALTER TABLE lost ADD pin TEXT; UPDATE lost SET pin = '{SECRET}'; ALTER TABLE lost DROP note; ALTER TABLE lost RENAME COLUMN pin TO note")
    if it.is_postgres:
        it.sql("GRANT SELECT ON lost TO capture; SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots")
    else:
        it.sql("FLUSH BINARY LOGS")
        must_become_equal(purge, [])

    it.node.sql("ALTER SOURCE shop RESUME;")
    it.node.problem("SHOW SOURCES;", SKIPPED, "lost", "may be confidential")
    it.node.headwater("connectors", "verify", "shop", "--repair", codes=(0, 1, 3))
    it.sql("UPDATE lost SET name = 'anna'; UPDATE healthy SET n = n + 1")
    it.must_equal("healthy")
    must_hide(it, "lost")

    it.node.sql("ALTER SOURCE shop ADD TABLES (lost (id, name));")
    it.must_recover("lost", "id, name")
    must_hide(it, "lost")


def a_rename_is_reverted_while_the_source_is_paused(it: Pipeline) -> None:
    """The new list must not allow the changes from before it."""
    it.capture("reverted", USERS, ROWS, "(id, name, email)")
    it.node.sql("ALTER SOURCE shop PAUSE;")
    it.node.shows("SHOW SOURCES;", "PAUSED")

    rename = "ALTER TABLE reverted RENAME COLUMN"
    it.sql(f"{rename} email TO former; {rename} hash TO email; UPDATE reverted SET name = 'anna' WHERE id = 1")
    it.sql(f"{rename} email TO hash; {rename} former TO email")
    it.node.sql("ALTER SOURCE shop ADD TABLES (reverted (id, name, email)); ALTER SOURCE shop RESUME;")
    it.must_recover("reverted", "id, name, email")

    it.sql("UPDATE reverted SET email = 'c@x'")
    it.must_recover("reverted", "id, name, email")
    must_hide(it, "reverted")


def a_listed_column_gets_another_type_by_a_copy(it: Pipeline) -> None:
    """The source has the table under another name, which the printed statement does not know."""
    it.sql(f"CREATE TABLE retyped ({USERS}, score INT); INSERT INTO retyped VALUES (1, 'ann', '{SECRET}', 'a@x', 7)")
    statement = "ALTER SOURCE shop ADD TABLES (retyped (id, name, score) AS scores);"
    if it.is_postgres:
        it.sql(it.node.advice(statement))
    it.node.sql(f"{statement} CREATE SINK retyped FROM scores INTO {it.url('writer')} TABLE retyped;")
    it.must_equal("retyped", "id, score")

    it.sql("ALTER TABLE retyped ADD wider BIGINT; UPDATE retyped SET wider = score + 5000000000; ALTER TABLE retyped DROP score;"
           "ALTER TABLE retyped RENAME COLUMN wider TO score; UPDATE retyped SET name = 'anna'")
    list_again(it, "retyped")
    it.must_recover("retyped", "id, name, score")

    it.sql("UPDATE retyped SET score = score + 1")
    it.must_equal("retyped", "id, name, score")
    it.node.shows("SELECT score FROM scores;", "5000000008")


def an_online_schema_change_renames_a_secret(it: Pipeline) -> None:
    """These are the statements of gh-ost. Its first migration is harmless."""
    def migrate(alteration: str, columns: str) -> None:
        it.sql(f"CREATE TABLE _online_gho LIKE online; ALTER TABLE _online_gho {alteration}; INSERT INTO _online_gho SELECT {columns} FROM online;"
               "RENAME TABLE online TO _online_del, _online_gho TO online; DROP TABLE _online_del; UPDATE online SET name = CONCAT(name, 'a')")

    it.capture("online", USERS, ROWS, "(id, name, email)")
    migrate("MODIFY name VARCHAR(99)", "*")
    it.must_recover("online", "id, name, email")

    migrate("DROP email, RENAME COLUMN hash TO email", "id, name, hash")
    it.must_be_stopped("online", "may be confidential")
    it.node.sql("ALTER SOURCE shop ADD TABLES (online (id, name));")
    it.must_recover("online", "id, name")
    must_hide(it, "online")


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


STEPS: list[Step] = [a_secret_takes_a_listed_name_while_the_log_is_lost,
                     a_list_needs_its_columns_and_the_key, unlisted_columns_stay_out_through_migrations, a_list_gets_another_column,
                     an_unlisted_column_becomes_part_of_the_key, a_secret_is_renamed_to_a_listed_name,
                     a_rename_is_reverted_while_the_source_is_paused, a_listed_column_gets_another_type_by_a_copy]
OF_POSTGRESQL: list[Step] = [an_administrators_publication_has_a_column_list]
OF_MYSQL: list[Step] = [an_online_schema_change_renames_a_secret, the_user_may_read_only_the_listed_columns]


def run(kind: str, checks: Checks, work: Path) -> None:
    run_steps(kind, checks, work, STEPS + (OF_POSTGRESQL if kind == "postgresql" else OF_MYSQL))
