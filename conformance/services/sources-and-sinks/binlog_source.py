"""MySQL or MariaDB as the source and the destination of a pipeline."""
from pathlib import Path

from shop import PASSWORD, Node, must_become_equal

from harness.binlog import SERVERS, Server
from harness.results import Checks

SCHEMA = f"""
CREATE DATABASE shop; CREATE DATABASE reports; USE shop;
CREATE TABLE Orders (code VARCHAR(9) COLLATE utf8mb4_bin PRIMARY KEY, name TEXT, total DECIMAL(10, 2) DEFAULT 1, at DATETIME(6));
CREATE TABLE parents (id INT PRIMARY KEY);
CREATE TABLE children (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES parents (id) ON DELETE CASCADE);
INSERT INTO Orders VALUES ('a', 'ann', 1.25, '2026-01-02 03:04:05.000007'), ('A', 'Ann', NULL, NULL), ('b', NULL, 3, NULL);
CREATE USER capture@localhost IDENTIFIED BY '{PASSWORD}', writer@localhost IDENTIFIED BY '{PASSWORD}';
GRANT SELECT ON shop.* TO capture@localhost;
GRANT ALL ON reports.* TO writer@localhost;
"""


def pipeline(node: Node, database: Server) -> None:
    def compare() -> None:
        must_become_equal(lambda: database.sql("SELECT code, name, total, at FROM reports.orders"), database.sql("SELECT * FROM shop.Orders"))
        must_become_equal(lambda: database.sql("SELECT name, total, at FROM reports.totals"),
                          database.sql("SELECT BINARY name, SUM(total), MAX(at) FROM shop.Orders GROUP BY 1"))

    source = f"CREATE SOURCE shop FROM 'mysql://capture:{PASSWORD}@127.0.0.1:{database.port}/shop' FOR TABLES (orders);"
    reports = f"'mysql://writer:{PASSWORD}@127.0.0.1:{database.port}/reports'"
    database.sql(SCHEMA)
    database.sql(node.advice(source))
    node.sql(f"{source} CREATE MATERIALIZED VIEW totals AS SELECT name, SUM(total) AS total, MAX(at) AS at FROM orders GROUP BY name;"
             f"CREATE SINK totals FROM totals INTO {reports}; CREATE SINK copy FROM orders INTO {reports};")
    compare()
    node.refuses("ALTER SOURCE shop ADD TABLES (children);", "foreign key")

    for change in ["UPDATE Orders SET name = NULL WHERE code = 'a'; DELETE FROM Orders WHERE code = 'A'",
                   "TRUNCATE Orders; INSERT INTO Orders (code) VALUES ('a'), ('c')"]:
        database.sql(f"USE shop; {change}")
        compare()

    node.must_become_healthy()
    node.sql("DROP SINK totals DELETE TABLE; DROP SINK copy; DROP MATERIALIZED VIEW totals; DROP SOURCE shop DELETE TOPICS;")
    must_become_equal(lambda: database.sql("SHOW TABLES FROM reports"), [["orders"]])


def run(kind: str, checks: Checks, work: Path) -> None:
    with SERVERS[kind]() as database, Node(work) as node:
        checks.check(f"{kind}: the destinations equal their queries", pipeline, node, database)
