"""A table that has every type twice, with and without NOT NULL. Avro defines a record type only once in a schema."""
from pathlib import Path

import binlog_source
from shop import PASSWORD, Node, Shop, must_become_equal

from harness.binlog import SERVERS, Server
from harness.results import Checks

# Each type has two extreme values.
COMMON = {
    "smallint": ("32767", "-32768"), "int": ("2147483647", "-2147483648"), "bigint": ("9223372036854775807", "-9223372036854775808"),
    "decimal(30, 4)": ("99999999999999999999999999.9999", "-0.0001"), "double precision": ("1.7e308", "-1e-300"),
    "varchar(9)": ("'it''s'", "''"), "char(3)": ("'abc'", "'xyz'"), "text": ("repeat('text', 9)", "''"),
    "date": ("'9999-12-31'", "'1000-01-01'"), "time(6)": ("'23:59:59.999999'", "'00:00:00'"), "json": ("'[1]'", "'{}'"),
}
POSTGRESQL = COMMON | {
    "numeric": ("1e40", "-0.000000000000000000000000000000000001"), "numeric[]": ("'{1.5,NULL}'", "'{}'"), "point": ("'(1.5,-2)'", "'(0,1e300)'"),
    "boolean": ("true", "false"), "real": ("3e38", "'NaN'"), "bytea": ("'\\x00ff'", "''"), "bit(10)": ("'1000000000'", "'0000000000'"),
    "timestamp": ("'infinity'", "'1901-01-01 23:59:59.000001'"), "timestamptz": ("'-infinity'", "'0044-03-15 12:00:00+00 BC'"),
    "timetz": ("'23:59:59.25+00'", "'00:00:00+00'"), "interval": ("'1 year 2 mons'", "'-100:00:00.5'"),
    "uuid": ("gen_random_uuid()", "gen_random_uuid()"), "jsonb": ("'{\"a\": [1, null]}'", "'null'"), "xml": ("'<a/>'", "'b'"),
    "inet": ("'10.0.0.1/8'", "'::1'"), "macaddr": ("'08:00:2b:01:02:03'", "'ff:ff:ff:ff:ff:ff'"), "int4range": ("'[1,5)'", "'empty'"),
    "text[]": ("'{a,NULL}'", "'{}'"), "int[]": ("'{1,NULL}'", "'{}'"), "level": ("'low'", "'high'"), "pair": ("'(a,1)'", "'(,)'"),
    "amount": ("1.5", "-2"), "citext": ("'Ann'", "''"), "line": ("'{1,-1,0.5}'", "'{0,1,0}'"), "lseg": ("'[(0,0),(1,2)]'", "'[(1,1),(1,1)]'"),
    "box": ("'(3,4),(1,2)'", "'(0,0),(0,0)'"), "circle": ("'<(1,2),3>'", "'<(0,0),0>'"), "path": ("'[(0,0),(1,2)]'", "'((0,0),(1,2),(3,1))'"),
    "polygon": ("'((0,0),(1,2),(3,1))'", "'((0,0))'"),
}
SHAPES = {"point", "line", "lseg", "box", "circle", "path", "polygon"}
MYSQL = COMMON | {
    "tinyint": ("127", "-128"), "int unsigned": ("4294967295", "0"), "bigint unsigned": ("18446744073709551615", "0"), "year": ("2155", "1901"),
    "datetime(6)": ("'9999-12-31 23:59:59.999999'", "'1000-01-01'"), "timestamp(6)": ("'2038-01-18 00:00:00.5'", "'1970-01-02'"),
    "blob": ("'bytes'", "''"), "enum('a', 'b')": ("'b'", "'a'"), "set('a', 'b')": ("'a,b'", "''"),
    "point": ("POINT(1.5, -2)", "POINT(0, 0)"), "linestring": ("ST_GeomFromText('LINESTRING(0 1, 10 20)')", "ST_GeomFromText('LINESTRING(0 0, 1 1)')"),
    "geometry": ("POINT(3, 4)", "ST_GeomFromText('LINESTRING(0 1, 2 3)')"),
}


def table(types: dict[str, tuple[str, str]]) -> str:
    columns = ", ".join(f"a{index} {name} NOT NULL, b{index} {name} NULL" for index, name in enumerate(types))
    return f"CREATE TABLE twice (id INT PRIMARY KEY, {columns}); {rows(types, 1)}"


def rows(types: dict[str, tuple[str, str]], key: int) -> str:
    extremes = ", ".join(f"{first}, {second}" for first, second in types.values())
    nulls = ", ".join(f"{second}, NULL" for _, second in types.values())
    return f"INSERT INTO twice VALUES ({key}, {extremes}), ({key + 1}, {nulls});"


def in_postgresql(node: Node, shop: Shop) -> None:
    def query(schema: str, added: tuple[str, ...]) -> str:
        columns = ["id", *added]
        for index, name in enumerate(POSTGRESQL):
            # The copy has shapes as JSON, so only their equality can be compared.
            first = f"::text = (SELECT a{index}::text FROM {schema}.twice WHERE id = 1)" if name in SHAPES else ""
            columns += [f"{side}{index}{first}" for side in "ab"]
        return f"SELECT {', '.join(columns)} FROM {schema}.twice"

    def compare(*added: str) -> None:
        shop.must_equal(query("writer", added), query("public", added))

    shop.sql("CREATE EXTENSION citext; CREATE TYPE level AS ENUM ('low', 'high'); CREATE TYPE pair AS (name TEXT, n INT);"
             f"CREATE DOMAIN amount AS NUMERIC; {table(POSTGRESQL)}")
    source = f"CREATE SOURCE shop FROM {shop.url('capture')} FOR TABLES (twice);"
    shop.sql(node.advice(source))
    node.sql(f"{source} CREATE SINK copy FROM twice INTO {shop.url('writer')};")
    compare()

    # Avro allows no space in the name of a field.
    shop.sql(f'{rows(POSTGRESQL, 3)} ALTER TABLE twice ADD "tax rate" NUMERIC, ADD tax NUMERIC, ADD "sold at" POINT;'
             """UPDATE twice SET "tax rate" = 0.19, tax = 7, "sold at" = '(1,2)'""")
    compare('"tax rate"', "tax")
    shop.must_equal("""SELECT ("sold at" ->> 'y')::float8 FROM writer.twice""", 'SELECT "sold at"[1] FROM twice')


def in_mysql(node: Node, database: Server) -> None:
    def compare(*added: str) -> None:
        forms = ["ST_AsText({})" if name in ("point", "linestring", "geometry") else "{}" for name in MYSQL]
        columns = ", ".join(["id", *added, *(form.format(f"{side}{index}") for index, form in enumerate(forms) for side in "ab")])
        must_become_equal(lambda: database.sql(f"SELECT {columns} FROM reports.twice"), database.sql(f"SELECT {columns} FROM shop.twice"))

    database.sql(binlog_source.SCHEMA + table(MYSQL))
    source = f"CREATE SOURCE shop FROM 'mysql://capture:{PASSWORD}@127.0.0.1:{database.port}/shop' FOR TABLES (twice);"
    database.sql(node.advice(source))
    node.sql(f"{source} CREATE SINK copy FROM twice INTO {binlog_source.reports_url(database)};")
    compare()

    database.sql(f"USE shop; {rows(MYSQL, 3)} ALTER TABLE twice ADD `sold at` POINT; UPDATE twice SET `sold at` = POINT(1, 2)")
    compare("ST_AsText(`sold at`)")


def run(kind: str, checks: Checks, work: Path) -> None:
    name = f"{kind}: a sink copies a table that has every type twice"
    if kind == "postgresql":
        with Shop() as shop, Node(work) as node:
            checks.check(name, in_postgresql, node, shop)
    else:
        with SERVERS[kind]() as database, Node(work) as node:
            checks.check(name, in_mysql, node, database)
