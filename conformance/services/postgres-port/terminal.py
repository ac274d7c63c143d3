"""What psql prints."""
import re
import subprocess

from harness.results import must
from servers import TIMEOUT_S, output, psql
from shop import QUERIES, Servers

ALL = "(SELECT * FROM orders ORDER BY id)"
SESSION = r"""
\set FETCH_COUNT 3
SELECT id FROM orders ORDER BY id;
\unset FETCH_COUNT
DECLARE c CURSOR FOR SELECT 1;
BEGIN; DECLARE c CURSOR FOR SELECT id FROM orders ORDER BY id; DECLARE held CURSOR WITH HOLD FOR SELECT id FROM orders ORDER BY id;
FETCH 1 FROM c; MOVE c; FETCH ALL c; FETCH c; DECLARE c CURSOR FOR SELECT 1; SELECT 1; COMMIT; FETCH held;
BEGIN; DECLARE held CURSOR WITH HOLD FOR SELECT id FROM orders ORDER BY id; COMMIT; FETCH 2 held; CLOSE held; CLOSE held;
BEGIN; SET application_name = 'a'; SAVEPOINT s; SET application_name = 'b'; SELECT 1 / 0; SELECT 1; ROLLBACK TO s; SHOW application_name;
RELEASE t; ROLLBACK; SHOW application_name; ROLLBACK;
BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SHOW transaction_isolation; SELECT count(*) FROM totals; SELECT count(*) FROM totals;
INSERT INTO orders VALUES (9); END; SHOW transaction_isolation;
SELECT * FROM missing; SELECT missing FROM orders; SELECT missing(1); SELEC 1; SELECT 'x'::int; SELECT 2147483647 + 1; SHOW missing; SELECT $1;
DEALLOCATE missing; DEALLOCATE ALL; DISCARD ALL; SET server_version = '1';
"""
OWN = "WHERE table_schema = 'public'"
CATALOGS = [
    f"SELECT table_name, table_type FROM information_schema.tables {OWN} ORDER BY 1",
    ("SELECT table_name, column_name, ordinal_position, data_type, udt_name, numeric_precision, numeric_scale, datetime_precision "
     f"FROM information_schema.columns {OWN} ORDER BY table_name, ordinal_position"),
    "SELECT attname, atttypid::regtype, atttypmod, attlen FROM pg_attribute WHERE attrelid = 'orders'::regclass AND attnum > 0 ORDER BY attnum",
    "SELECT attname FROM pg_attribute WHERE attrelid = 'pg_class'::regclass AND attnum > 0 ORDER BY attnum",
    ("SELECT c.relkind, count(*), string_agg(a.attname, '+' ORDER BY a.attnum DESC) FROM pg_class c JOIN pg_attribute a ON a.attrelid = c.oid "
     "WHERE c.relname IN ('orders', 'totals') AND attnum > 0 GROUP BY 1 HAVING count(*) > 1 ORDER BY 2"),
    ("SELECT t.oid, t.typname, t.typlen, t.typcategory, t.typreceive, e.typname FROM pg_type t LEFT JOIN pg_type e ON e.typarray = t.oid "
     "WHERE t.typname ~ '^_?(int[248]|text|jsonb)$' ORDER BY e.typname DESC NULLS LAST, 1 LIMIT 9 OFFSET 1"),
    "SELECT to_regclass('missing'), 'totals'::regclass, 1 NOT IN (2, NULL), current_schema(), current_database(), quote_ident('Ab')",
    "SELECT indkey, indisprimary, pg_get_indexdef(indexrelid) FROM pg_index WHERE indrelid = 'orders'::regclass",
    f"SELECT constraint_name, column_name, ordinal_position FROM information_schema.key_column_usage {OWN}",
    "SET intervalstyle = iso_8601; PREPARE p (text) AS SELECT span FROM totals WHERE customer = $1; EXECUTE p ('ann')",
    "WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r WHERE n < 3) SELECT n, format_type(23, NULL) FROM r",
]


def with_states(url: str, script: str) -> str:
    """The output of a script, in which each error is its SQLSTATE."""
    done = subprocess.run(["psql", "-X", "-v", "VERBOSITY=sqlstate", url], input=script, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          timeout=TIMEOUT_S, check=False)
    return done.stdout


def describes(servers: Servers) -> None:
    def columns(url: str) -> list[str]:
        return re.findall(r"(?m)^ \w+ +\| [^|]+", psql(url, r"\d orders"))

    servers.compare(psql, r"\d totals")
    servers.compare(columns)
    listed = psql(servers.headwater, r"\d", r"\dt+", r"\dv", r"\dn", r"\l", r"\du", r"\di", r"\d+ totals")
    for expected in (r"public \| orders \| table", r"public \| totals \| view", r"View definition:\s+SELECT customer"):
        must(re.search(expected, listed), f"psql's listings lack {expected}: {listed}")


def dump(url: str) -> list[str]:
    """The lines of pg_dump's COPY of `orders`, whose rows have no order."""
    text = output("pg_dump", "--data-only", "--schema=public", url)
    return sorted(text[text.index("COPY public.orders"):text.index("\n\\.\n")].splitlines())


def refuses(servers: Servers) -> None:
    refusals = {
        "BEGIN; DROP SOURCE shop; SELECT 1": "25001", "DELETE FROM orders": "25006", "COPY orders FROM STDIN": "25006",
        "SET TIME ZONE 'Mars/Olympus'": "22023", "BEGIN ISOLATION LEVEL SERIALIZABLE": "0A000",
        "SELECT * FROM orders EMIT CHANGES": "0A000", "COPY orders TO 'file'": "0A000", "SELECT * FROM orders, pg_class": "0A000",
        "SELECT relname, count(*) FROM pg_class": "42803", "SELECT count(*) FROM generate_series(1, 9999999999), pg_class": "54000",
    }
    for statement, state in refusals.items():
        found = with_states(servers.headwater, statement + ";")
        must(f"ERROR:  {state}" in found, f"{statement}: {found}")


def inspects(servers: Servers) -> None:
    found = psql(servers.headwater, "SHOW VIEWS", "EXPLAIN SELECT * FROM totals WHERE customer = 'ann'")
    must("TOTALS" in found and "QUERY PLAN" in found, found)


CHECKS = {"psql": {
    "queries": lambda servers: servers.compare(psql, *QUERIES),
    "COPY": lambda servers: servers.compare(psql, f"COPY {ALL} TO STDOUT", f"COPY {ALL} TO STDOUT WITH CSV HEADER",
                                            f"COPY {ALL} TO STDOUT (DELIMITER '|', NULL 'none')"),
    "cursors, transactions and SQLSTATEs": lambda servers: servers.compare(with_states, SESSION),
    "queries of the catalogs": lambda servers: servers.compare(psql, *CATALOGS),
    r"\d": describes,
    "pg_dump": lambda servers: servers.compare(dump),
    "what is not supported is refused": refuses,
    "SHOW VIEWS and EXPLAIN": inspects,
}}
