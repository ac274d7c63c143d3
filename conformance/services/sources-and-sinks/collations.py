"""Views compare and sort as their database does, and notice what they cannot follow."""
from pathlib import Path

from shop import PASSWORD, Node, Shop, must_become_equal

from harness.binlog import SERVERS, Server
from harness.results import Checks, must

POSTGRESQL = """
CREATE TYPE level AS ENUM ('low', 'mid', 'high');
CREATE TABLE hosts (id INT PRIMARY KEY, name TEXT COLLATE "en-US-x-icu", ip INET, net CIDR, tags level[], ports INT[]);
INSERT INTO hosts VALUES (1, 'alice', '10.0.0.1', '10.0.0.1/32', '{high,mid}', '{80}'), (2, 'Bob', '::1', '10.0.0.0/8', '{mid}', '{}');
"""
SUMMARY = ("SELECT min(name) AS name, min(tag)::text AS tag, max(ip::text COLLATE \"C\") AS ip, count(*) FILTER (WHERE ip = net) AS n "
           "FROM hosts, unnest(tags) tag")

COLLATIONS = {"mysql": ["utf8mb4_0900_ai_ci", "utf8mb4_0900_as_ci", "utf8mb4_0900_as_cs"],
              "mariadb": ["utf8mb4_uca1400_ai_ci", "utf8mb4_general_nopad_ci"]}
SHARED_COLLATIONS = ["utf8mb4_general_ci", "utf8mb4_unicode_ci", "utf8mb4_bin", "latin1_swedish_ci"]
NAMES = ["alice", "ALICE", "alice ", "Bob", "Émile", "emile", "Zoe", "Åke", "Straße", "strasse", "strase", "a b", "a_b", "ab", "10", "9", "Müller"]


def rows(node: Node, query: str) -> list[list[str]]:
    return [line.split(",") for line in node.headwater("sql", "--format", "csv", "-e", query).splitlines()[1:]]


def compare_postgresql(node: Node, shop: Shop) -> None:
    shop.sql(POSTGRESQL)
    source = f"CREATE SOURCE shop FROM {shop.url('capture')} FOR TABLES (hosts);"
    shop.sql(node.advice(source))
    node.sql(f"{source} CREATE MATERIALIZED VIEW summary AS {SUMMARY};"
             "CREATE MATERIALIZED VIEW named AS SELECT count(*) AS n, max(ports[1]) AS port FROM hosts WHERE name <> '';")
    must_become_equal(lambda: rows(node, "SELECT * FROM summary;"), shop.sql(SUMMARY))


def change_collation(node: Node, shop: Shop) -> None:
    shop.sql("""ALTER TABLE hosts ALTER name TYPE TEXT COLLATE "C"; INSERT INTO hosts (id, name, tags) VALUES (3, 'Zoe', '{low}');""")
    node.shows("SHOW QUERIES EXTENDED;", "another type or collation")
    must_become_equal(lambda: rows(node, "SELECT n FROM named;"), [["3"]])
    node.refuses("SELECT name FROM hosts ORDER BY name;", "another type or collation. Run ALTER SOURCE")

    node.sql(f"CREATE OR REPLACE MATERIALIZED VIEW summary AS {SUMMARY};")
    must_become_equal(lambda: rows(node, "SELECT * FROM summary;"), shop.sql(SUMMARY))


def shift_array(node: Node, shop: Shop) -> None:
    shop.sql("UPDATE hosts SET ports = '[0:1]={22,443}' WHERE id = 2")
    node.shows("DESCRIBE SOURCE shop;", "do not begin at the index 1")
    node.shows("SELECT port FROM named;", "out of date")


def run_postgresql(checks: Checks, work: Path) -> None:
    with Shop() as shop, Node(work) as node:
        checks.check("collated texts, arrays of enums and addresses equal PostgreSQL", lambda: compare_postgresql(node, shop))
        checks.check("another collation stops only the view that uses the order", lambda: change_collation(node, shop))
        checks.check("an array with another lower bound stops its table", lambda: shift_array(node, shop))


def compare_mysql(kind: str, node: Node, database: Server) -> None:
    collations = COLLATIONS[kind] + SHARED_COLLATIONS
    columns = ", ".join(f"c{index} VARCHAR(20) COLLATE {name}" for index, name in enumerate(collations))
    values = ", ".join(f"({index}" + f", '{name}'" * len(collations) + ")" for index, name in enumerate(NAMES))
    database.sql(f"SET NAMES utf8mb4; CREATE DATABASE shop; CREATE TABLE shop.people (id INT PRIMARY KEY, {columns}); INSERT INTO shop.people VALUES {values};"
                 f"CREATE USER capture@localhost IDENTIFIED BY '{PASSWORD}'; GRANT SELECT ON shop.* TO capture@localhost;")
    source = f"CREATE SOURCE shop FROM 'mysql://capture:{PASSWORD}@127.0.0.1:{database.port}/shop' FOR TABLES (people);"
    database.sql(node.advice(source))

    ranks = ", ".join(f"RANK() OVER (ORDER BY c{index}) AS r{index}" for index in range(len(collations)))
    query = f"SELECT id, {ranks} FROM shop.people"
    output = node.sql(f"{source} CREATE MATERIALIZED VIEW ranks AS {query};")
    must("bytes" not in output, f"a known collation has a warning: {output}")
    must_become_equal(lambda: rows(node, "SELECT * FROM ranks;"), database.sql(query))

    for index in range(len(collations)):
        query = f"SELECT min(id), count(*) FROM shop.people WHERE c{index} <> 'BOB' GROUP BY c{index}"
        found, expected = sorted(rows(node, f"{query};")), sorted(database.sql(query))
        must(found == expected, f"{collations[index]}: {found} instead of {expected}")


def refuse_mysql_bytes(node: Node, database: Server) -> None:
    query = "SELECT cardinality(array_agg(DISTINCT c2{})) AS n FROM shop.people"
    for statement in [query, f"CREATE MATERIALIZED VIEW spellings AS {query}"]:
        node.refuses(f"{statement.format('')};", 'COLLATE "C"')

    remedy = query.format(' COLLATE "C"')
    node.sql(f"CREATE MATERIALIZED VIEW spellings AS {remedy};")
    must_become_equal(lambda: rows(node, "SELECT n FROM spellings;"), database.sql("SELECT count(DISTINCT BINARY c2) FROM shop.people"))
    node.sql("DROP MATERIALIZED VIEW spellings DELETE TOPIC;")


def change_mysql_collation(node: Node, database: Server) -> None:
    query = "SELECT count(DISTINCT c2) AS n FROM shop.people"
    node.sql(f"CREATE MATERIALIZED VIEW names AS {query}; CREATE MATERIALIZED VIEW other AS SELECT count(DISTINCT c3) AS n FROM shop.people;")
    database.sql("ALTER TABLE shop.people MODIFY c2 VARCHAR(20) COLLATE utf8mb4_bin; INSERT INTO shop.people (id, c2, c3) VALUES (99, 'BOB', 'new');")
    node.shows("SHOW QUERIES EXTENDED;", "another type or collation")
    must_become_equal(lambda: rows(node, "SELECT n FROM other;"), database.sql("SELECT count(DISTINCT c3) FROM shop.people"))

    node.sql(f"CREATE OR REPLACE MATERIALIZED VIEW names AS {query};")
    must_become_equal(lambda: rows(node, "SELECT n FROM names;"), database.sql(query))


def run_mysql(kind: str, checks: Checks, work: Path) -> None:
    with SERVERS[kind]() as database, Node(work) as node:
        checks.check(f"texts compare and sort as in {kind}", lambda: compare_mysql(kind, node, database))
        checks.check(f"what cannot follow a collation of {kind} is refused, and the remedy works", lambda: refuse_mysql_bytes(node, database))
        checks.check(f"another collation in {kind} stops only the views of its column", lambda: change_mysql_collation(node, database))
