"""One statement writes all tables of a source, as current rows or as their history."""
from pathlib import Path

from captured import FAST, TABLE, oracle
from readers import ALL, Readers, must_match
from waits import SecuredNode

from harness.results import Checks, eventually, must
from shop import WAIT_S, Node, Shop

SCHEMA = """
CREATE SCHEMA billing;
CREATE TABLE billing.orders (id INT PRIMARY KEY, due DATE);
CREATE TABLE secrets (id INT PRIMARY KEY);
CREATE TABLE rates (id INT PRIMARY KEY, rate NUMERIC(60, 30));
INSERT INTO billing.orders VALUES (1, '2027-01-04');
"""
# The lake's tables with those of the database.
TABLES = {"shop.items": "items", "shop.customers": "customers", "shop.orders": "orders", "shop_billing.orders": "billing.orders"}
CURRENT = f"CREATE SINK lake FROM SOURCE shop EXCEPT (secrets, rates) INTO 'iceberg:lake?{FAST}';"
HISTORY = f"CREATE SINK past FROM SOURCE shop EXCEPT (secrets, rates, orders) INTO 'iceberg:lake?{FAST}' WITH HISTORY;"
LATEST = "SELECT * FROM (SELECT * FROM lake.shop_history.{} QUALIFY row_number() OVER (PARTITION BY id ORDER BY _offset DESC) = 1) WHERE NOT _deleted"


def source(shop: Shop) -> str:
    return f"CREATE SOURCE shop FROM 'postgresql://postgres@127.0.0.1:{shop.port}/postgres' FOR ALL TABLES;"


def listed(readers: Readers) -> set[str]:
    return {".".join(table) for namespace in readers.catalog.list_namespaces() for table in readers.catalog.list_tables(namespace)}


def must_have_history(shop: Shop, readers: Readers, table: str) -> None:
    """The last row of each key must be the database's."""
    def compare() -> None:
        lake_table = readers.table(f"shop_history.{table}")
        rows = readers.duckdb.execute(LATEST.format(table)).to_arrow_table().to_pylist()
        must_match("DuckDB", lake_table, rows, list(oracle(shop, f"SELECT * FROM {table}")(ALL)))
    eventually(compare, WAIT_S, 0.5)


def all_tables_are_checked_and_written(node: Node, shop: Shop, readers: Readers) -> None:
    shop.sql(TABLE + SCHEMA)
    node.sql(source(shop))
    node.refuses("CREATE SINK lake FROM SOURCE shop INTO 'iceberg:lake';", "cannot write the table RATES")
    node.refuses("CREATE SINK lake FROM SOURCE shop INTO 'sqlite:copy.db';", "Only a sink into Iceberg")
    node.refuses("CREATE SINK lake FROM SOURCE orders INTO 'iceberg:lake';", "There is no source ORDERS")
    must(not listed(readers), f"a refused statement has created {listed(readers)}")

    node.sql(CURRENT + HISTORY)
    must("exists already" in node.sql(CURRENT), "the statement cannot be repeated")
    for name, table in TABLES.items():
        readers.await_rows(name, oracle(shop, f"SELECT * FROM {table}"))
    must_have_history(shop, readers, "customers")
    must(listed(readers) == {*TABLES, "shop_history.items", "shop_history.customers"}, f"the catalog has {listed(readers)}")


def changes_and_new_tables_follow(node: Node, shop: Shop, readers: Readers) -> None:
    shop.sql("CREATE TABLE later (id INT PRIMARY KEY, name TEXT); INSERT INTO later VALUES (1, 'first'), (2, 'second')")
    node.sql("ALTER SOURCE shop REFRESH;")
    shop.sql("UPDATE items SET qty = -qty WHERE id % 20 = 0; DELETE FROM items WHERE id % 31 = 0; INSERT INTO orders (id, total) VALUES (1, 9.99)")
    for statement in "UPDATE customers SET name = 'bea' WHERE id = 1", "UPDATE customers SET name = 'cy' WHERE id = 1", "DELETE FROM customers WHERE id = 1":
        shop.sql(statement)
    shop.sql("DELETE FROM later WHERE id = 2; UPDATE billing.orders SET due = NULL")

    for name, table in (TABLES | {"shop.later": "later"}).items():
        readers.must_agree(name, oracle(shop, f"SELECT * FROM {table}"))
    for table in "items", "customers", "later":
        must_have_history(shop, readers, table)

    rows = sorted(readers.table("shop_history.customers").scan(row_filter="id = 1").to_arrow().to_pylist(), key=lambda it: it["_offset"])
    changes = [(row["name"], row["_deleted"]) for row in rows]
    must(changes == [("ann", False), ("bea", False), ("cy", False), (None, True)], f"the history is {changes}")
    node.headwater("connectors", "verify", "past_items")
    must("604800000" in node.headwater("topics", "config", "shop.public.later"), "compaction can remove an unread change")
    node.must_not_have_warned()


def the_definition_is_exported(node: Node) -> None:
    directory = node.directory / "exported"
    node.headwater("apply", "--export", str(directory))
    script = "".join(path.read_text() for path in directory.rglob("*.sql"))
    must(script.count("CREATE SINK") == script.count(FAST) == 2 and 'SCHEMA "shop_history" WITH HISTORY' in script, script)
    node.headwater("apply", str(directory), "--check")


def drift_is_found(node: Node, shop: Shop) -> None:
    directory = node.directory / "declared"
    directory.mkdir()

    def apply(script: str, code: int, words: str, *options: str) -> None:
        (directory / "lake.sql").write_text(script)
        output = node.headwater("apply", str(directory), *options, codes=(code,))
        must(words in output, output)

    whole = source(shop) + CURRENT
    apply(whole, 0, "matches", "--check")
    apply(whole.replace("ALL TABLES", "TABLES (items)"), 1, "also captures each new table", "--prune")
    apply(whole.replace("ALL TABLES", "ALL TABLES EXCEPT (later)"), 1, "does not leave out later")
    apply(whole.replace(f"?{FAST}", ""), 1, "Declare those parameters")
    for statement, change in ("DROP SINK lake_orders;", "add the tables public.orders"), ("ALTER SINK lake_customers SET URL 'iceberg:lake';", "set its URL"):
        node.sql(statement)
        apply(whole, 3, change, "--check")
        apply(whole, 0, change)
        apply(whole, 0, "matches", "--check")

    node.sql("ALTER SOURCE shop DROP TABLES (secrets);")
    apply(whole, 1, "leaves out public.secrets")
    apply(whole.replace("ALL TABLES", "ALL TABLES EXCEPT (public.secrets)"), 0, "matches", "--check")

    node.sql("CREATE STREAM events (id INT) WITH (KAFKA_TOPIC='events', PARTITIONS=1, VALUE_FORMAT='JSON');")
    node.refuses("CREATE SINK letters FROM events INTO 'iceberg:lake?dead-letter-topic=shop.public.items';", "of the source SHOP")


def statements_apply_to_every_table(node: Node, shop: Shop, readers: Readers) -> None:
    node.sql("DROP SINK past DELETE TABLES; DROP SINK lake_later; ALTER SINK lake PAUSE;")
    node.refuses("DROP SOURCE shop;", "DROP SINK LAKE")
    eventually(lambda: must(node.sql("DESCRIBE SINK lake;").count("PAUSED") == len(TABLES), "a table is not paused"), WAIT_S, 0.5)

    shop.sql("UPDATE later SET name = 'changed'; DELETE FROM customers WHERE id = 2")
    must("LAKE_LATER" not in node.sql("ALTER SINK lake RESUME; ALTER SINK lake REFRESH; SHOW SINKS;"), "a dropped sink has returned")
    node.sql("ALTER SINK lake ADD TABLES (later);")
    for table in "later", "customers":
        readers.await_rows(f"shop.{table}", oracle(shop, f"SELECT * FROM {table}"))

    output = node.sql("ALTER SINK lake ADD TABLES (rates);")
    must("does not write the table RATES yet" in output, output)
    node.shows("SHOW SINKS;", "LAKE: The sink LAKE does not write the table RATES yet")
    must("RATES" not in (output := node.sql("DESCRIBE SINK lake_billing_orders; DESCRIBE SINK lake_customers;")), output)
    node.sql("DROP SINK lake DELETE TABLES; DROP SOURCE shop;")
    must(not listed(readers), f"these tables remain: {listed(readers)}")


def run(checks: Checks, work: Path) -> None:
    with Shop() as shop, Node(work) as node:
        readers = Readers(f"{node.url}/iceberg")
        checks.check("source: all tables are checked, and then written", all_tables_are_checked_and_written, node, shop, readers)
        checks.check("source: changes and new tables follow, also into the history", changes_and_new_tables_follow, node, shop, readers)
        checks.check("source: the export has one statement for each sink", the_definition_is_exported, node)
        checks.check("source: apply finds other tables and URLs", drift_is_found, node, shop)
        checks.check("source: statements apply to every table", statements_apply_to_every_table, node, shop, readers)


def a_new_table_needs_the_rights_of_the_owner(node: SecuredNode, shop: Shop) -> None:
    node.sql(f"{source(shop)} CREATE SINK lake FROM SOURCE shop INTO 'iceberg:lake';")
    node.headwater("acls", "create", "admin", "read", "--topic", "shop.public.salaries", "--deny")
    shop.sql("CREATE TABLE salaries (id INT PRIMARY KEY); CREATE TABLE later (id INT PRIMARY KEY)")

    node.problem("SHOW SINKS;", "does not write the table SALARIES yet", "is denied")
    node.problem("SHOW SINKS;", "LAKE_LATER", "RUNNING", "admin")
    must("LAKE_SALARIES" not in node.sql("SHOW SINKS;"), "the denied table is written")


def secured(checks: Checks, work: Path) -> None:
    with Shop() as shop, SecuredNode(work) as node:
        checks.check("owner: a new table needs the rights of the sink's owner", a_new_table_needs_the_rights_of_the_owner, node, shop)
