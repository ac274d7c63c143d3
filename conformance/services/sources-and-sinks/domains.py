"""A view compares the columns of a domain as those of its base type."""
from pathlib import Path

from shop import Node, Shop

from harness.results import Checks

SCHEMA = """
CREATE EXTENSION citext;
CREATE DOMAIN code AS CHAR(4);
CREATE DOMAIN region AS code;
CREATE DOMAIN email AS CITEXT;
CREATE TABLE offices (code code PRIMARY KEY, region region, contact email);
INSERT INTO offices VALUES ('a', 'eu', 'Ann@example.com'), ('b', 'eu', 'ann@example.com'), ('c', 'us', 'bob@example.com');
"""
QUERY = "SELECT string_agg(code, ',' ORDER BY code) AS codes FROM offices WHERE region = 'eu' GROUP BY contact"


def compare(node: Node, shop: Shop) -> None:
    shop.sql(SCHEMA)
    source = f"CREATE SOURCE shop FROM {shop.url('capture')} FOR TABLES (offices);"
    shop.sql(node.advice(source))
    node.sql(f"{source} CREATE MATERIALIZED VIEW shared AS {QUERY}; CREATE SINK report FROM shared INTO {shop.url('writer')};")
    shop.must_equal("SELECT codes FROM writer.shared", QUERY)

    shop.sql("UPDATE offices SET region = 'eu', contact = 'ANN@example.com' WHERE code = 'c'")
    shop.must_equal("SELECT codes FROM writer.shared", QUERY)


def run(checks: Checks, work: Path) -> None:
    with Shop() as shop, Node(work) as node:
        checks.check("a view over domains of CHAR(n) and CITEXT equals PostgreSQL", lambda: compare(node, shop))
