"""Migrations of column types, and values that a destination cannot store. Each step has its own table."""
import sqlite3
from contextlib import closing, suppress
from pathlib import Path

import binlog_source
from shop import WAIT_S, Node, Rows, Shop, must_become_equal

from harness.binlog import SERVERS
from harness.results import Checks, Failed, eventually, must

SCHEMA = """
CREATE EXTENSION citext; CREATE EXTENSION hstore;
CREATE TYPE pair AS (name TEXT, n INT); CREATE TYPE level AS ENUM ('low', 'high');
CREATE TABLE kinds (id UUID, code CHAR(2), n INT, v VARCHAR(3), d NUMERIC(4, 1), p pair, a SMALLINT, b BOOL, c CITEXT, e level, f REAL, g NUMERIC,
                    h HSTORE, i INTERVAL, j JSONB, k INET, l INT4RANGE, m MONEY, o BYTEA, q DATE, r TIME(3), s TIMETZ, t TIMESTAMP(0), u BIT(3),
                    w INT[], x level[], y NUMERIC[], z XML, PRIMARY KEY (id, code));
INSERT INTO kinds VALUES (gen_random_uuid(), 'a', 1, 'abc', 1.5, '(a,1)');
CREATE TABLE retyped (id INT PRIMARY KEY, q TEXT, n INT, ts TIMESTAMP, f INT, e TEXT, at TIMESTAMP DEFAULT '2024-01-01 00:00:00.000007');
INSERT INTO retyped VALUES (1, '9', 3, '2024-01-01 12:00', 1, 'A'), (2, '10', 5, '2024-01-01 13:00', 0, 'a'), (3, '', 7, NULL, NULL, NULL);
CREATE TABLE finer (id INT PRIMARY KEY, p NUMERIC(10, 4)); INSERT INTO finer VALUES (1, 1);
CREATE TABLE rekeyed (id INT PRIMARY KEY, n INT); INSERT INTO rekeyed VALUES (9, 1), (10, 2);
CREATE TABLE computed (id INT PRIMARY KEY, twice INT GENERATED ALWAYS AS (id * 2) STORED); INSERT INTO computed VALUES (1);
CREATE TABLE endless (id INT PRIMARY KEY, day DATE NOT NULL, at TIMESTAMPTZ, ratio FLOAT8);
INSERT INTO endless VALUES (1, 'infinity', 'infinity', 'NaN'), (2, '-infinity', '0044-03-15 BC', 1);
"""
RETYPED = {"Q": "max(q)::text", "N": "sum(n / 2)::float8", "TS": "max(extract(hour FROM ts AT TIME ZONE 'America/New_York'))::int",
           "F": "sum(f::int)", "E": "count(DISTINCT e)"}


def create_view(node: Node, shop: Shop, name: str, query: str, columns: str = "m") -> None:
    node.sql(f"CREATE MATERIALIZED VIEW {name} AS {query}; CREATE SINK {name} FROM {name} INTO {shop.url('writer')};")
    shop.must_equal(f"SELECT {columns} FROM writer.{name}", f"SELECT {columns} FROM ({query}) q")


def a_url_can_have_another_spelling(node: Node, shop: Shop) -> None:
    shop.sql(SCHEMA)
    source = f"CREATE SOURCE shop FROM {shop.url('capture')} FOR TABLES (kinds, retyped, finer, rekeyed, computed, endless);"
    shop.sql(node.advice(source))
    node.sql(f"{source} ALTER SOURCE shop SET URL {shop.url('capture').replace('postgresql:', 'postgres:')};")


def unchanged_and_widened_types_stop_no_view(node: Node, shop: Shop) -> None:
    create_view(node, shop, "all_kinds", "SELECT * FROM kinds", "n, v, d, p")
    shop.sql("ALTER TABLE kinds ALTER n TYPE BIGINT, ALTER v TYPE TEXT, ALTER d TYPE NUMERIC(9, 1); UPDATE kinds SET n = 2, v = 'longer'")
    shop.must_equal("SELECT n, v, d, p FROM writer.all_kinds", "SELECT n, v, d, p FROM kinds")
    node.refuses("CREATE MATERIALIZED VIEW sorted AS SELECT n FROM kinds ORDER BY p LIMIT 1;", "Only the database knows the order")


def another_type_stops_only_the_views_that_use_the_column(node: Node, shop: Shop) -> None:
    for column, expression in RETYPED.items():
        create_view(node, shop, f"of_{column}", f"SELECT {expression} AS m FROM retyped")
    create_view(node, shop, "unaffected", "SELECT at AS m FROM retyped")

    shop.sql("ALTER TABLE retyped ALTER q TYPE INT USING nullif(q, '')::int, ALTER n TYPE NUMERIC(10, 2), ALTER ts TYPE TIMESTAMPTZ,"
             "ALTER f TYPE BOOL USING f = 1, ALTER e TYPE CITEXT; INSERT INTO retyped VALUES (4, 1, 7, '2024-01-01 14:00', true)")
    shop.must_equal("SELECT m FROM writer.unaffected", "SELECT at FROM retyped")
    node.refuses("SELECT f FROM retyped;", "REFRESH")

    for column, expression in RETYPED.items():
        node.shows("SHOW QUERIES EXTENDED;", f"The column {column} has another type")
        node.sql(f"CREATE OR REPLACE MATERIALIZED VIEW of_{column} AS SELECT {expression} AS m FROM retyped;")
        shop.must_equal(f"SELECT m FROM writer.of_{column}", f"SELECT {expression} FROM retyped")

    output = node.sql("SELECT * FROM retyped;")
    must("offset" not in output and "REFRESH" not in output, f"the former records are reported: {output}")


def a_wider_scale_is_never_rounded(node: Node, shop: Shop) -> None:
    node.shows("SELECT p FROM finer;", "1.0000")
    shop.sql("ALTER TABLE finer ALTER p TYPE NUMERIC(14, 6); INSERT INTO finer VALUES (2, 0.123456)")
    eventually(lambda: node.refuses("SELECT p FROM finer;", "REFRESH"), WAIT_S, 0.5)
    node.refuses("SUBSCRIBE (SELECT p FROM finer);", "REFRESH")
    node.sql("ALTER SOURCE shop REFRESH;")
    node.shows("SELECT p FROM finer;", "0.123456")


def a_key_gets_another_type(node: Node, shop: Shop) -> None:
    query = "SELECT max(id)::text || sum(n) AS m FROM rekeyed"
    create_view(node, shop, "of_key", query)
    shop.sql("ALTER TABLE rekeyed ALTER id TYPE TEXT; INSERT INTO rekeyed VALUES ('11', 4)")
    node.shows("SHOW QUERIES EXTENDED;", "The column ID has another type")

    node.sql(f"CREATE OR REPLACE MATERIALIZED VIEW of_key AS {query};")
    shop.must_equal("SELECT m FROM writer.of_key", query)


def a_formerly_generated_column_is_captured(node: Node, shop: Shop) -> None:
    shop.sql("ALTER TABLE computed ALTER twice DROP EXPRESSION")
    node.sql("ALTER SOURCE shop REFRESH;")
    create_view(node, shop, "doubles", "SELECT twice AS m FROM computed")


def a_column_of_a_view_cannot_return_with_another_type(node: Node, _shop: Shop) -> None:
    node.sql("CREATE MATERIALIZED VIEW again AS SELECT id, 'a' AS x FROM computed; CREATE OR REPLACE MATERIALIZED VIEW again AS SELECT id FROM computed;")
    eventually(lambda: node.refuses("CREATE OR REPLACE MATERIALIZED VIEW again AS SELECT id, 1 AS x FROM computed;", "An earlier definition"), WAIT_S, 0.5)


def an_unstorable_value_stops_a_sink_until_null_is_accepted(node: Node, shop: Shop) -> None:
    file, query = node.directory / "endless.db", "SELECT id, coalesce(day, 'none') FROM"

    def in_sqlite() -> Rows:
        with closing(sqlite3.connect(file, timeout=60)) as database:
            return [[str(cell) for cell in row] for row in database.execute(f"{query} endless")]

    with SERVERS["mysql"]() as mysql:
        mysql.sql(binlog_source.SCHEMA)
        node.sql(f"CREATE SINK file FROM endless INTO 'sqlite:{file}'; CREATE SINK my FROM endless INTO {binlog_source.reports_url(mysql)};")
        for sink in ["file", "my"]:
            node.accept_changed_values(sink)
            node.shows(f"DESCRIBE SINK {sink};", "gets NULL")

        shop.sql("UPDATE endless SET day = '2026-01-02' WHERE id = 1")
        expected = [["1", "2026-01-02"], ["2", "none"]]
        must_become_equal(in_sqlite, expected)
        must_become_equal(lambda: mysql.sql(f"{query} reports.endless"), expected)


def far_dates_and_the_text_of_json_are_copied(node: Node, shop: Shop) -> None:
    shop.sql(r"""CREATE TABLE far (id INT PRIMARY KEY, day DATE, at TIMESTAMP, instant TIMESTAMPTZ, body JSON, bodies JSON[], parsed JSONB);
                 INSERT INTO far VALUES (1, '5874897-12-31', '12000-02-29 01:02:03.000004', '10000-01-01 00:00+00',
                                         '{"b":  "\u0000", "a": 1, "a": 1.0e1}', ARRAY['[1,2]'::json], '[1,2]')""")
    addition = "ALTER SOURCE shop ADD TABLES (far);"
    shop.sql(node.advice(addition))
    node.sql(f"{addition} CREATE SINK far FROM far INTO {shop.url('writer')};")
    query = "SELECT id, day, at, instant, body, bodies, pg_typeof(parsed) FROM"
    shop.must_equal(f"{query} writer.far", f"{query} far")

    # An earlier release has created such a column as JSONB, and an index can depend on that.
    shop.sql("ALTER TABLE writer.far ALTER body TYPE JSONB USING NULL; CREATE INDEX ON writer.far USING gin (body)")
    shop.sql("ALTER TABLE far ADD n INT; UPDATE far SET body = '1', n = 1")
    shop.must_equal("SELECT body, n FROM writer.far", "SELECT body, n FROM far")


def neither_a_value_nor_a_name_stops_the_source(node: Node, shop: Shop) -> None:
    shop.sql("CREATE TABLE odd (id INT PRIMARY KEY, total NUMERIC(10, 2) NOT NULL, sizes INT[] NOT NULL, имя TEXT); INSERT INTO odd VALUES (1, 1, '{1}', 'a')")
    addition = "ALTER SOURCE shop ADD TABLES (odd);"
    shop.sql(node.advice(addition))
    node.sql(f"{addition} CREATE SINK odd FROM odd INTO {shop.url('writer')};")
    shop.must_equal("SELECT id, имя FROM writer.odd", "SELECT id, имя FROM odd")

    shop.sql("ALTER TABLE odd ADD код TEXT; INSERT INTO odd VALUES (2, 'NaN', '{{1},{2}}', 'b', 'c')")
    node.shows("SHOW SOURCES;", "public.odd.total does not fit")
    shop.sql("UPDATE odd SET total = 2, sizes = '{2}' WHERE id = 2")
    shop.must_equal("SELECT id, total, sizes, имя, код FROM writer.odd", "SELECT * FROM odd")

    shop.sql("UPDATE odd SET код = '__debezium_unavailable_value' WHERE id = 2")
    node.shows("SHOW SOURCES;", "equal the marker")
    shop.sql("UPDATE odd SET код = 'd' WHERE id = 2")
    shop.must_equal("SELECT id, код FROM writer.odd", "SELECT id, код FROM odd")


STEPS = [a_url_can_have_another_spelling, unchanged_and_widened_types_stop_no_view, another_type_stops_only_the_views_that_use_the_column,
         a_wider_scale_is_never_rounded, a_key_gets_another_type, a_formerly_generated_column_is_captured, a_column_of_a_view_cannot_return_with_another_type,
         an_unstorable_value_stops_a_sink_until_null_is_accepted, far_dates_and_the_text_of_json_are_copied, neither_a_value_nor_a_name_stops_the_source]


def run(checks: Checks, work: Path) -> None:
    with Shop() as shop, Node(work) as node:
        for step in STEPS:
            with suppress(Failed):
                checks.check(step.__name__.replace("_", " "), step, node, shop)
