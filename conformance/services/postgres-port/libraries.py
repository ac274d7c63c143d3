"""What Python's libraries read."""
import asyncio
import datetime
import threading
import uuid
from decimal import Decimal
from pathlib import Path

import asyncpg
import duckdb
import duckdb_extension_postgres_scanner
import pandas
import psycopg
import sqlalchemy
from adbc_driver_postgresql import dbapi as adbc
from harness.results import eventually, must
from servers import psql
from shop import QUERIES, Servers

FILTERS: list[tuple[str, object]] = [
    ("id = {}", 2), ("customer = {}", "o'b\"r\\i\te,n\nü"), ("customer = {}", "' OR true --"), ("total = {}", Decimal("-0.05")),
    ("big = {}", 2**63 - 1), ("ratio = {}", 0.1), ("paid = {}", False), ("day = {}", datetime.date(1969, 12, 31)),
    ("clock = {}", datetime.time(12)), ("local = {}", datetime.datetime.fromisoformat("2024-01-31 10:00:00.123456")),
    ("at = {}", datetime.datetime.fromisoformat("2024-01-31 09:00+01:00")), ("token = {}", uuid.UUID(int=0)),
    ("at - local < {}", datetime.timedelta(hours=-1)), ("id = ANY({})", [1, 3]), ("customer = ANY({})", ["ann", "o'b\"r\\i\te,n\nü"]),
    ("raw = {}", b"\x00\xff"), ("id = {}", None), ("true ORDER BY id LIMIT {}", 2),
]


def with_psycopg(url: str) -> list[object]:
    found: list[object] = []
    with psycopg.connect(url) as connection:
        for binary in (False, True):
            cursor = connection.cursor(binary=binary)
            for query in QUERIES:
                found += [cursor.execute(query).fetchall(), [(column.name, column.type_code) for column in cursor.description]]
            for condition, value in FILTERS:
                query = f"SELECT id FROM orders WHERE {condition.format('%b' if binary else '%t')}"
                found.append((query, sorted(cursor.execute(query, [value], prepare=binary).fetchall())))

        with connection.cursor("named") as cursor:
            cursor.execute("SELECT id FROM orders WHERE id > %s ORDER BY id", [1])
            found += [cursor.fetchmany(2), cursor.fetchall()]
        with connection.cursor().copy(f"COPY ({QUERIES[0]}) TO STDOUT (FORMAT binary)") as copy:
            found.append([bytes(message) for message in copy])
    return found


def with_sqlalchemy(url: str) -> list[object]:
    engine = sqlalchemy.create_engine(url.replace("postgresql:", "postgresql+psycopg:"))
    inspector = sqlalchemy.inspect(engine)
    found: list[object] = [inspector.get_table_names(), inspector.get_view_names(), inspector.has_table("missing")]
    for name in ("orders", "totals"):
        found.append([(column["name"], repr(column["type"])) for column in inspector.get_columns(name)])
    found.append(inspector.get_pk_constraint("orders"))

    totals = sqlalchemy.Table("totals", sqlalchemy.MetaData(), autoload_with=engine)
    with engine.connect() as connection, connection.begin_nested():
        found.append(connection.execute(totals.select().where(totals.c.customer == "ann").limit(1)).all())
    for frame in (pandas.read_sql(QUERIES[0], engine), pandas.read_sql_table("totals", engine).sort_values("customer")):
        found += [frame.dtypes.to_dict(), frame.to_dict("records")]
    engine.dispose()
    return found


async def with_asyncpg(url: str) -> list[object]:
    found: list[object] = []
    async with asyncpg.create_pool(url, min_size=1, max_size=1) as pool:
        for query in QUERIES:
            found.append([dict(row) for row in await pool.fetch(query)])
        async with pool.acquire() as connection, connection.transaction():
            for condition, value in FILTERS:
                statement = await connection.prepare(f"SELECT id FROM orders WHERE {condition.format('$1')}")
                found += [condition, statement.get_parameters()[0].name, sorted(row[0] for row in await statement.fetch(value))]
            found.append([row[0] async for row in connection.cursor(QUERIES[0], prefetch=3)])
    return found


def with_adbc(url: str) -> list[object]:
    found: list[object] = []
    with adbc.connect(url) as connection, connection.cursor() as cursor:
        for query in QUERIES:
            cursor.execute(query)
            table = cursor.fetch_arrow_table()
            found += [table.schema.types, table.to_pylist()]
    return found


def with_duckdb(url: str) -> list[object]:
    extension = next(Path(duckdb_extension_postgres_scanner.__file__).parent.glob("**/*.duckdb_extension"))
    with duckdb.connect(config={"autoinstall_known_extensions": False}) as connection:
        connection.execute(f"LOAD '{extension}'; ATTACH '{url}' AS shop (TYPE postgres, READ_ONLY); USE shop")
        queries = [*QUERIES, "SELECT count(*) FROM orders", "SELECT id FROM orders WHERE customer = 'ann' AND total > 20", "SHOW TABLES"]
        return [(result.types, result.to_arrow_table().to_pylist()) for result in map(connection.sql, queries)]


def state_of(connection: psycopg.Connection, query: str) -> str | None:
    try:
        connection.execute(query)
    except psycopg.Error as error:
        return str(error.sqlstate)
    return None


def keeps_snapshots(servers: Servers) -> None:
    count = "SELECT count(*) FROM totals"
    with psycopg.connect(servers.headwater) as connection:
        connection.isolation_level = psycopg.IsolationLevel.REPEATABLE_READ
        before = connection.execute(count).fetchall()
        try:
            psql(servers.postgresql, "INSERT INTO orders (id, customer) VALUES (9, 'new')")
            psql(servers.headwater, "REFRESH MATERIALIZED VIEW stored.totals")
            must(connection.execute(count).fetchall() == before, "the transaction sees a later row")
            connection.commit()
            must(connection.execute(count).fetchall() == [(before[0][0] + 1,)], "the next transaction lacks the row")
        finally:
            psql(servers.postgresql, "DELETE FROM orders WHERE id = 9")
            psql(servers.headwater, "REFRESH MATERIALIZED VIEW stored.totals")


def cancels(servers: Servers) -> None:
    waiting = "ASSERT TOPIC missing TIMEOUT 20 SECONDS"
    with psycopg.connect(servers.headwater, autocommit=True) as connection:
        states: list[str | None] = []
        thread = threading.Thread(target=lambda: states.append(state_of(connection, waiting)))
        thread.start()

        def cancel() -> None:
            connection.cancel()
            thread.join(0.2)
            must(states, "the statement still runs")
        eventually(cancel, 60)

        connection.execute("SET statement_timeout = 50")
        states.append(state_of(connection, waiting))
        connection.execute("RESET statement_timeout")
        must([*states, state_of(connection, QUERIES[0])] == ["57014", "57014", None], f"the states are {states}")


CHECKS = {"python": {
    "psycopg": lambda servers: servers.compare(with_psycopg),
    "SQLAlchemy and pandas": lambda servers: servers.compare(with_sqlalchemy),
    "asyncpg": lambda servers: servers.compare(lambda url: asyncio.run(with_asyncpg(url))),
    "ADBC": lambda servers: servers.compare(with_adbc),
    "DuckDB": lambda servers: servers.compare(with_duckdb),
    "REPEATABLE READ keeps a view's rows": keeps_snapshots,
    "cancellation and statement_timeout": cancels,
}}
