"""Frameworks and BI tools, from their start-up on. The schema has capitals, two tables with one name, enums and a time zone."""
import os
import sys
from collections.abc import Callable
from pathlib import Path
from urllib.parse import urlsplit

import psycopg
from harness.results import eventually, must
from servers import output, psql
from shop import Servers

PROGRAMS, CLIENTS = Path(__file__).parent / "frameworks", os.environ["CLIENTS"]
ZONE = "America/Los_Angeles"
SCHEMA = r"""
CREATE SCHEMA sales;
CREATE TYPE state AS ENUM ('new', 'paid', 'cancelled');
CREATE TYPE "Role" AS ENUM ('USER', 'ADMIN');
CREATE TABLE "User" (id INT PRIMARY KEY, email VARCHAR(80) NOT NULL, "isBanned" BOOLEAN NOT NULL, role "Role" NOT NULL, prefs JSONB,
                     "createdAt" TIMESTAMPTZ NOT NULL);
CREATE TABLE orders (id BIGINT PRIMARY KEY, user_id INT NOT NULL, state state NOT NULL, total NUMERIC(12, 2) NOT NULL, note TEXT, digest BYTEA,
                     placed_at TIMESTAMPTZ NOT NULL);
CREATE TABLE sales.orders (id INT PRIMARY KEY, region TEXT NOT NULL);
INSERT INTO "User" VALUES (1, 'ann@example.com', false, 'ADMIN', '{"n": 10, "tags": ["a", "b"], "ui": {"theme": "dark"}}', '2024-03-10 09:30Z'),
                          (2, 'Bob@example.com', true, 'USER', '{"n": 9, "tags": []}', '2024-07-01 02:00Z'),
                          (3, 'cy_1@example.com', false, 'USER', NULL, '2024-07-01 12:00Z');
INSERT INTO orders VALUES (1, 1, 'paid', 12.50, 'gift', '\x00ff', '2024-07-01 02:00Z'), (2, 1, 'new', 30, NULL, '', '2024-07-01 12:00Z'),
                          (3, 2, 'cancelled', 7.25, '50% off', NULL, '2024-11-03 09:30Z');
INSERT INTO sales.orders VALUES (1, 'west'), (7, 'east');
"""


def create(servers: Servers) -> None:
    psql(servers.postgresql, f"ALTER DATABASE postgres SET TimeZone = '{ZONE}'", SCHEMA, "ANALYZE")
    psql(servers.headwater, f"""CREATE SOURCE app FROM '{servers.postgresql}' FOR TABLES ("User", public.orders, sales.orders)""",
         """SELECT count(*) FROM "User", public.orders, sales.orders s""")


def with_node(program: str, packages: str = CLIENTS) -> Callable[[str], str]:
    return lambda url: output("env", f"NODE_PATH={packages}/node_modules", f"TZ={ZONE}", "node", str(PROGRAMS / program), url)


def with_python(program: str) -> Callable[[str], str]:
    return lambda url: output(sys.executable, str(PROGRAMS / program), url)


def with_hibernate(url: str) -> str:
    address = f"jdbc:postgresql://127.0.0.1:{urlsplit(url).port}/postgres?user=postgres"
    return output("java", f"-Duser.timezone={ZONE}", "-XX:TieredStopAtLevel=1", "-cp", f"{CLIENTS}/hibernate/*:{CLIENTS}/hibernate", "Shop", address)


def with_pg_dump(url: str) -> list[str]:
    """The dump without its comments and its random key. The rows of a table have no order."""
    lines = output("pg_dump", "--data-only", url).splitlines()
    return sorted(line for line in lines if line and not line.startswith(("--", r"\restrict", r"\unrestrict")))


def with_script(name: str) -> Callable[[str], str]:
    return lambda url: output("psql", "-X", "-v", "ON_ERROR_STOP=1", url, "-f", str(PROGRAMS / name))


def adds_column(servers: Servers) -> None:
    """The topic still has the records from before the column, which must cause no warning."""
    query = "SELECT * FROM sales.orders ORDER BY id"
    psql(servers.postgresql, "ALTER TABLE sales.orders ADD COLUMN rank INT NOT NULL DEFAULT 5", "UPDATE sales.orders SET region = region")
    try:
        psql(servers.headwater, "ALTER SOURCE app REFRESH")

        def read() -> None:
            servers.compare(psql, query)
            with psycopg.connect(servers.headwater, autocommit=True) as connection:
                notices: list[str | None] = []
                connection.add_notice_handler(lambda notice: notices.append(notice.message_primary))
                connection.execute(query)
                must(not notices, f"the query warns: {notices}")
        eventually(read, 120, 1)
    finally:
        psql(servers.postgresql, "ALTER TABLE sales.orders DROP COLUMN rank")
        psql(servers.headwater, "ALTER SOURCE app REFRESH")


def compared(**readers: Callable[[str], object]) -> dict[str, Callable[[Servers], None]]:
    def check(read: Callable[[str], object]) -> Callable[[Servers], None]:
        return lambda servers: servers.compare(read)
    return {name: check(read) for name, read in readers.items()}


CHECKS = {
    "tools": compared(pg_dump=with_pg_dump, Metabase=with_script("metabase.sql"), Grafana=with_script("grafana.sql"),
                      SQL=with_script("constructs.sql")) | {"a column that is added with a default": adds_column},
    "python-orms": compared(Django=with_python("django_shop.py"), SQLAlchemy=with_python("automap.py"), drivers=with_python("declared_types.py")),
    "node-orms": compared(Sequelize=with_node("sequelize.js"), Knex=with_node("knex.js")),
    "prisma": compared(Prisma=with_node("prisma.js", f"{CLIENTS}/prisma")),
    "rails": compared(ActiveRecord=lambda url: output("ruby", str(PROGRAMS / "rails.rb"), url)),
    "hibernate": compared(Hibernate=with_hibernate),
}
