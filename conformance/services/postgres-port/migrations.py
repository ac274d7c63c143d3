"""dbt's stock adapter, and generated migrations, leave the same objects as in PostgreSQL."""
import json
import os
import random
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from urllib.parse import urlsplit

import psycopg
from harness.results import must
from servers import TIMEOUT_S, psql
from shop import Servers

PROJECT = Path(__file__).parent / "dbt"
SCHEMAS = ("one", "two", '"One"')
NAMES = ("a", "b", "c", '"Aa"', "a__dbt_tmp")
STEPS = 60

RELATIONS = """SELECT nspname, relname, relkind::text, obj_description(c.oid, 'pg_class') FROM pg_namespace n LEFT JOIN pg_class c
               ON relnamespace = n.oid AND relkind <> 'i' WHERE nspname IN ('analytics', 'one', 'two', 'One')"""
DEPENDENCIES = """SELECT DISTINCT v.oid::regclass::text, refobjid::regclass::text FROM pg_rewrite r JOIN pg_class v ON v.oid = ev_class
                  JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_depend ON objid = r.oid AND deptype = 'n'
                  WHERE nspname IN ('analytics', 'one', 'two', 'One') AND refobjid <> v.oid"""


def rows(connection: psycopg.Connection, query: str) -> list[tuple[object, ...]]:
    return sorted(connection.execute(query.encode()).fetchall(), key=str)


def view_topics(servers: Servers, prefixes: str) -> list[str]:
    return sorted(re.findall(rf"(?im)^ ((?:{prefixes})\.\S+)", psql(servers.headwater, "SHOW TOPICS")))


def dbt(url: str, work: str, *arguments: str) -> list[tuple[str, str, int | None]]:
    """The status of each model and test, and the number of rows that each test has found."""
    variables = {"PYTHONPATH": f"{os.environ['CLIENTS']}/dbt", "PORT": str(urlsplit(url).port), "DBT_TARGET_PATH": work, "DBT_LOG_PATH": work,
                 "DBT_PROJECT_DIR": str(PROJECT), "DBT_PROFILES_DIR": str(PROJECT)}
    done = subprocess.run([sys.executable, "-c", "from dbt.cli.main import cli; cli()", *arguments], env=os.environ | variables,
                          capture_output=True, text=True, timeout=TIMEOUT_S, check=False)
    must(done.returncode == 0, f"dbt {' '.join(arguments)} exits with {done.returncode}: {done.stdout[-3000:]}{done.stderr[-1000:]}")
    results = json.loads(Path(work, "run_results.json").read_text())["results"]
    return sorted((result["unique_id"], result["status"], result["failures"]) for result in results)


def builds(url: str, work: str, *options: str) -> list[object]:
    found: list[object] = [dbt(url, work, "build", *options)]
    with psycopg.connect(url, autocommit=True) as connection:
        found += [rows(connection, f"SELECT * FROM analytics.{model}") for model in ("named_orders", "revenue", "days", "regulars")]
        indexes = "SELECT tablename, count(*) FROM pg_indexes WHERE schemaname = 'analytics' GROUP BY 1"
        return found + [rows(connection, query) for query in (RELATIONS, DEPENDENCIES, indexes)]


def documents(url: str, work: str) -> list[object]:
    dbt(url, work, "docs", "generate", "--no-populate-cache")
    models = json.loads(Path(work, "catalog.json").read_text())["nodes"]
    return [(name, model["metadata"]["type"], model["metadata"]["comment"], [(it["name"], it["comment"]) for it in model["columns"].values()])
            for name, model in sorted(models.items())]


def runs_dbt(servers: Servers) -> None:
    with tempfile.TemporaryDirectory() as work:
        for options in ((), (), ("--full-refresh",)):
            servers.compare(builds, work, *options)
            topics = view_topics(servers, "analytics")
            must(len(topics) == 2, f"two materialized views have the topics {topics}")
        servers.compare(documents, work)

    servers.compare(psql, "DROP SCHEMA analytics CASCADE")
    must(not (topics := view_topics(servers, "analytics")), f"the topics {topics} remain")


def statements(chance: random.Random, oracle: psycopg.Connection) -> Iterator[str]:
    """The statements of one step. They avoid what only Headwater accepts: a schema that does not
    exist, and VIEW for a materialized view."""
    kinds = dict(oracle.execute("SELECT oid::regclass::text, relkind::text FROM pg_class WHERE relkind IN ('v', 'm') AND oid >= 16384 "
                                "AND relnamespace::regnamespace::text = ANY (%s)", [list(SCHEMAS)]).fetchall())
    schema, identifier = chance.choice(SCHEMAS), chance.choice(NAMES)
    other = f"{schema}.{identifier}"
    name = chance.choice(sorted(kinds)) if kinds and chance.random() < 0.8 else other
    kind = "MATERIALIZED VIEW" if kinds.get(name) == "m" else "VIEW"
    behaviour, condition = chance.choice(("", "CASCADE")), chance.choice(("", "IF EXISTS"))
    query = f"SELECT id + {chance.randrange(100)} AS id FROM {name if name in kinds else 'orders'}"

    yield f"CREATE SCHEMA IF NOT EXISTS {schema}"
    yield chance.choices(*zip(*{
        f"CREATE VIEW {other} AS {query}": 8,
        f"CREATE MATERIALIZED VIEW {other} AS {query}": 2,
        f"ALTER {chance.choice((kind, 'TABLE'))} {condition} {name} RENAME TO {identifier}": 6,
        f"ALTER {kind} {name} SET SCHEMA {schema}": 2,
        f"COMMENT ON {kind} {name} IS '{chance.randrange(100)}'": 2,
        f"DROP {kind} {condition} {name} {behaviour}": 3,
        f"DROP SCHEMA {schema} {behaviour}": 1,
    }.items(), strict=True))[0]


def state_of(connection: psycopg.Connection, statement: str) -> str | None:
    try:
        connection.execute(statement.encode())
    except psycopg.Error as error:
        return error.sqlstate
    return None


def contents(connection: psycopg.Connection) -> list[object]:
    relations = rows(connection, RELATIONS)
    ids = [rows(connection, f'SELECT id FROM "{schema}"."{name}"') for schema, name, *_ in relations if name]
    return [relations, ids, rows(connection, DEPENDENCIES)]


def runs_sequence(servers: Servers) -> None:
    seed = int(os.environ.get("HEADWATER_FIRST_SEED", "1"))
    chance, history = random.Random(seed), []
    with psycopg.connect(servers.postgresql, autocommit=True) as oracle, psycopg.connect(servers.headwater, autocommit=True) as port:
        def run(statement: str) -> str | None:
            history.append(statement)
            expected, found = state_of(oracle, statement), state_of(port, statement)
            must(expected == found, f"seed {seed}: {found} instead of {expected} after {history[-12:]}")
            return found

        for _ in range(STEPS):
            is_block = oracle.info.transaction_status != psycopg.pq.TransactionStatus.IDLE
            if chance.random() < 0.2:
                run(chance.choice(("COMMIT", "COMMIT", "ROLLBACK")) if is_block else "BEGIN")
                is_block = not is_block
            for statement in statements(chance, oracle):
                if is_block:
                    run("SAVEPOINT step")
                if run(statement) and is_block:
                    run("ROLLBACK TO step")

            expected, found = contents(oracle), contents(port)
            must(expected == found, f"seed {seed}: {found} instead of {expected} after {history[-12:]}")

        run("COMMIT")
        run(f"DROP SCHEMA IF EXISTS {', '.join(SCHEMAS)} CASCADE")
    must(not (topics := view_topics(servers, "one|two")), f"the topics {topics} remain")


def runs_implicit_transactions(servers: Servers) -> None:
    """Without BEGIN, a query string is one transaction, and so is a pipeline up to its Sync."""
    steps = ["DROP MATERIALIZED VIEW one.kept", "CREATE VIEW one.added AS SELECT id FROM orders"]

    def outcomes(url: str) -> list[object]:
        found: list[object] = []
        with psycopg.connect(url, autocommit=True) as connection:
            connection.execute("CREATE SCHEMA one; CREATE MATERIALIZED VIEW one.kept AS SELECT id FROM orders")
            for last in ("CREATE VIEW one.wrong AS SELECT nope FROM orders", "SELECT 1 / 0", "ROLLBACK"):
                found += [state_of(connection, "; ".join([*steps, last])), contents(connection)]
            with suppress(psycopg.errors.UndefinedColumn), connection.pipeline():
                for statement in [*steps, "SELECT nope FROM orders"]:
                    connection.execute(statement.encode())
            found += [contents(connection), state_of(connection, "DROP TABLE one.kept")]

            with connection.pipeline():
                for statement in steps:
                    connection.execute(statement.encode())
            found += [contents(connection), state_of(connection, "DROP VIEW one.added; COMMIT; SELECT 1 / 0"), contents(connection)]
            connection.execute("DROP SCHEMA one")
        return found
    servers.compare(outcomes)


CHECKS = {
    "dbt": {"a project is built twice, refreshed in full and documented": runs_dbt},
    "migrations": {"a generated sequence of CREATE, RENAME, COMMENT and DROP": runs_sequence,
                   "a query string and a pipeline are transactions": runs_implicit_transactions},
}
