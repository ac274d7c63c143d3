"""A pipeline from PostgreSQL into PostgreSQL and SQLite. Each step continues with the state of the one before it."""
import sqlite3
from contextlib import closing
from pathlib import Path

from shop import PASSWORD, REVENUE, Node, Rows, Shop, must_become_equal

from harness.results import Checks, must

NOTES = "SELECT customer, at, md5(note) AS digest FROM orders"
PRICES = 'SELECT "Order", n, round("unit price", 20) AS price FROM'
LARGE_TEXT = "(SELECT string_agg(md5(n::text), '') FROM generate_series(1, 3000) n)"
ORDER_COLUMNS = "id, customer, total, at, md5(note)"


def refusals_create_nothing(node: Node, shop: Shop) -> None:
    shop.sql("CREATE TABLE keyless (n INT)")
    node.refuses(f"CREATE SOURCE shop FROM {shop.url('capture')} FOR TABLES (keyless);", "primary key")
    node.refuses(f"CREATE SOURCE shop FROM {shop.url('capture', PASSWORD + 'x')} FOR TABLES (orders);", "password")
    node.refuses(f"CREATE SOURCE shop {shop.url('capture')} FOR TABLES (orders);", "Expected FROM")
    must(not shop.slots() and "shop" not in node.sql("SHOW SOURCES; SHOW TOPICS; SHOW CONNECTORS;").lower(), "something was created")


def three_statements_make_a_pipeline(node: Node, shop: Shop) -> None:
    shop.create_pipeline(node)
    graph = [["shop", "", "shop.public.customers shop.public.orders"], ["REVENUE", "shop.public.customers shop.public.orders", "REVENUE"],
             ["report", "REVENUE", ""]]
    must_become_equal(lambda: [[it["subject"]["name"], " ".join(it["inputs"]), " ".join(it["outputs"])] for it in node.reported("jobs")], graph)
    node.shows("SHOW SINKS;", "RUNNING")
    node.shows("DESCRIBE SOURCE shop;", "slot.name")


def duplicates_microseconds_and_large_values_arrive(node: Node, shop: Shop) -> None:
    secret, file = node.directory / "secret.properties", node.directory / "reports.db"
    secret.write_text(f"password={PASSWORD}\n")
    provided = shop.url("writer", f"${{file:{secret}:password}}")
    node.sql(f"CREATE MATERIALIZED VIEW notes AS {NOTES}; CREATE SINK notes FROM notes INTO {provided};"
             f"CREATE SINK copy FROM orders INTO {provided} TABLE writer.copy; CREATE SINK file FROM revenue INTO 'sqlite:{file}';")

    shop.sql(f"INSERT INTO orders SELECT n, n % 4, n * 1.25, '2026-01-02 03:04:05.000007+00', {LARGE_TEXT} FROM generate_series(1, 9) n;"
             "INSERT INTO orders VALUES (10); UPDATE orders SET total = total + 1; UPDATE orders SET id = 20 WHERE id = 2;"
             "DELETE FROM orders WHERE id = 3")
    shop.must_have_revenue()
    shop.must_equal("SELECT customer, at, digest FROM writer.notes", NOTES)
    shop.must_equal(f"SELECT {ORDER_COLUMNS} FROM writer.copy", f"SELECT {ORDER_COLUMNS} FROM orders")

    def in_sqlite() -> Rows:
        with closing(sqlite3.connect(file, timeout=60)) as database:
            must(database.execute("SELECT 1 FROM sqlite_master WHERE name = 'revenue'").fetchall(), "there is no table")
            rows = database.execute("SELECT name, total FROM revenue")
            return [[name or "", "" if total is None else f"{float(total):.2f}"] for name, total in rows]
    must_become_equal(in_sqlite, shop.sql(REVENUE))


def truncate_deletes_the_earlier_rows(node: Node, shop: Shop) -> None:
    shop.sql("BEGIN; TRUNCATE orders; INSERT INTO orders VALUES (1, 1, 5), (30, 3, 7), (31, 3, 7); COMMIT")
    shop.must_have_revenue()
    node.shows("SELECT SUM(total) FROM orders;", "19.00")


def a_sink_follows_a_replaced_view(node: Node, shop: Shop) -> None:
    query = "SELECT c.name, o.total * 1.5 AS total, c.id FROM customers c JOIN orders o ON o.customer = c.id"
    node.refuses("CREATE OR REPLACE MATERIALIZED VIEW revenue AS SELECT name FROM customers;", "writes the column TOTAL")
    node.sql(f"CREATE OR REPLACE MATERIALIZED VIEW revenue AS {query};")
    shop.sql("INSERT INTO orders VALUES (32, 2, 0.01)")
    shop.must_equal("SELECT name, total, id FROM writer.revenue", query)


def a_table_is_added(node: Node, shop: Shop) -> None:
    shop.sql("""CREATE TABLE "Line Items" (n INT, "Order" UUID, "unit price" NUMERIC, PRIMARY KEY ("Order", n));
                INSERT INTO "Line Items" SELECT n, gen_random_uuid(), n / 3.0 FROM generate_series(1, 3) n""")
    statement = 'ALTER SOURCE shop ADD TABLES ("Line Items" AS items);'
    shop.sql(node.advice(statement))
    node.sql(f"{statement} CREATE MATERIALIZED VIEW prices AS {PRICES} items; CREATE SINK prices FROM prices INTO {shop.url('writer')};")
    shop.must_equal('SELECT "Order", n, price FROM writer.prices', f'{PRICES} "Line Items"')
    node.must_not_have_warned()


def a_name_with_spaces_works_in_every_statement(node: Node, shop: Shop) -> None:
    node.sql(f"""CREATE MATERIALIZED VIEW "Item Count" AS SELECT count(*) AS n FROM items;
                 CREATE SINK counts FROM "Item Count" INTO {shop.url('writer')};""")
    shop.must_equal('SELECT n FROM writer."Item Count"', 'SELECT count(*) FROM "Line Items"')
    node.shows('DESCRIBE "Item Count";', "BIGINT")
    node.sql('DROP SINK counts DELETE TABLE; DROP MATERIALIZED VIEW "Item Count" DELETE TOPIC;')


def another_primary_key_stops_a_view_until_it_is_replaced(node: Node, shop: Shop) -> None:
    shop.sql('ALTER TABLE "Line Items" DROP CONSTRAINT "Line Items_pkey", ADD PRIMARY KEY (n); DELETE FROM "Line Items" WHERE n = 1')
    node.shows("SHOW QUERIES EXTENDED;", "The primary key has other columns")
    node.refuses("SELECT * FROM items;", "REFRESH")

    node.sql(f"CREATE OR REPLACE MATERIALIZED VIEW prices AS {PRICES} items;")
    shop.must_equal('SELECT "Order", n, price FROM writer.prices', f'{PRICES} "Line Items"')
    node.shows("SELECT 1000 + SUM(n) FROM items;", "1005")


def a_view_of_an_empty_table_has_the_types_of_the_database(node: Node, shop: Shop) -> None:
    shop.sql("CREATE TABLE trips (id INT PRIMARY KEY, km REAL, took INTERVAL, began TIMESTAMP, ended TIMESTAMPTZ, due TIME)")
    query = ("SELECT km, took, took > '2 days' AS slow, began AT TIME ZONE 'Asia/Tokyo' AS began, ended AT TIME ZONE 'Asia/Tokyo' AS ended, due, "
             "jsonb_build_array(id) AS ids FROM trips")
    statement = 'ALTER SOURCE shop ADD TABLES ("trips");'
    shop.sql(node.advice(statement))
    node.sql(f"{statement} CREATE MATERIALIZED VIEW times AS {query}; CREATE SINK times FROM times INTO {shop.url('writer')};")

    shop.sql("""INSERT INTO trips VALUES (1, 0.1, '1 day -02:03:04.000005', '2026-01-02 03:04:05.000007', now(), '23:59:59.999999'),
                                         (2, NULL, '1 year 2 mons', NULL, NULL, NULL)""")
    shop.must_equal("SELECT km, took, slow, began, ended, due, ids #> '{}' FROM writer.times", query)

    shop.sql("ALTER TABLE trips ALTER km TYPE float8; UPDATE trips SET km = 0.1")
    node.shows("SHOW QUERIES EXTENDED;", "The column KM is no longer a REAL")
    node.sql("DROP SINK times DELETE TABLE; DROP MATERIALIZED VIEW times DELETE TOPIC;")


def a_table_is_dropped_and_added_again(node: Node, shop: Shop) -> None:
    node.refuses("ALTER SOURCE shop DROP TABLES (trips, items);", "ITEMS is used by PRICES")
    node.refuses("ALTER SOURCE shop DROP TABLES (trips, absent);", "has no table ABSENT")
    node.refuses("ALTER SOURCE shop DROP TABLES (customers, orders, items, trips);", "at least one table")

    node.sql("ALTER SOURCE shop DROP TABLES (trips) DELETE TOPICS;")
    shop.sql("UPDATE trips SET id = 3000 WHERE id = 1; DELETE FROM orders WHERE id = 31")
    shop.must_equal("SELECT id FROM writer.copy", "SELECT id FROM orders")
    left = f"{node.sql('SHOW TABLES; SHOW TOPICS; DESCRIBE SOURCE shop;')} {node.reported('jobs')}"
    must("trips" not in left.lower(), f"the table is left: {left}")

    logged = len(node.said())
    node.sql("ALTER SOURCE shop ADD TABLES (trips);")
    node.shows("SELECT SUM(id) FROM trips;", "3002")
    must_become_equal(lambda: [[str(gap)] for gap in node.request("GET", "/connect/connectors/shop/gaps")["gaps"] if gap["state"] != "REPAIRED"], [])

    # No task runs while the table is absent.
    node.sql("".join(f"ALTER SOURCE shop {it};" for it in ["PAUSE", "DROP TABLES (trips) DELETE TOPICS", "ADD TABLES (trips)", "RESUME"]))
    node.shows("SELECT SUM(id) FROM trips;", "3002")
    must("trips" not in node.said()[logged:], f"the log has a warning: {node.said()[logged:]}")
    node.must_become_healthy()

    shop.sql("DROP TABLE trips")
    node.shows("SHOW SOURCES;", "was dropped or renamed")
    node.sql("ALTER SOURCE shop DROP TABLES (trips); ALTER SOURCE shop REFRESH;")
    node.shows("SHOW TOPICS;", "shop.public.trips")
    node.must_become_healthy()


def a_migration_stops_only_the_views_that_it_affects(node: Node, shop: Shop) -> None:
    shop.sql("ALTER TABLE orders RENAME note TO remark; INSERT INTO orders VALUES (40, 4, 2, NULL, 'new')")
    node.shows("SHOW QUERIES EXTENDED;", "The column NOTE was dropped or renamed")
    node.refuses("SELECT note FROM orders;", "The column NOTE was dropped or renamed")
    must("declare ORDERS" not in node.sql("SHOW QUERIES EXTENDED;"), "the advice is that for a declared table")
    shop.must_equal("SELECT count(*) FROM writer.revenue", "SELECT count(*) FROM orders")

    query = NOTES.replace("note", "remark")
    node.sql(f"CREATE OR REPLACE MATERIALIZED VIEW notes AS {query};")
    shop.must_equal("SELECT customer, at, digest FROM writer.notes", query)
    shop.must_equal("TABLE writer.copy", "TABLE orders")
    node.must_become_healthy()


def a_password_is_changed_and_never_shown(node: Node, shop: Shop) -> None:
    shop.sql(f"ALTER USER capture PASSWORD '{PASSWORD}b'")
    response = node.request("POST", "/sql/ksql", {"ksql": f"ALTER SOURCE shop SET URL {shop.url('capture', PASSWORD + 'b')};"})
    node.sql("ALTER SOURCE shop PAUSE; ALTER SOURCE shop RESUME;")
    shop.sql("DELETE FROM orders WHERE id = 40")
    shop.must_equal("SELECT id FROM writer.copy", "SELECT id FROM orders")

    must("PutConnector" in node.headwater("consume", "_headwater-sql-default_-catalog"), "the catalog has no source")
    must(PASSWORD not in f"{response} {node.said()} {node.sql('DESCRIBE SINK report;')}", "the password is shown")


def drop_removes_only_what_was_created(node: Node, shop: Shop) -> None:
    source, _, sink = shop.statements()
    node.refuses("DROP SOURCE shop;", "is used by COPY, NOTES, PRICES, REVENUE")
    node.refuses("DROP MATERIALIZED VIEW revenue;", "is used by the sink")
    node.refuses("DROP TABLE customers;", "belongs to the source SHOP")

    node.sql("DROP SINK report;" + "".join(f"DROP SINK {name} DELETE TABLE;" for name in ["copy", "notes", "file", "prices"]))
    node.sql(f"{sink} DROP SINK report;")
    node.sql("".join(f"DROP MATERIALIZED VIEW {name};" for name in ["revenue", "notes", "prices"]) + "DROP SOURCE shop;")
    node.refuses(source.replace(PASSWORD, PASSWORD + "b"), "already has records")

    must(not shop.slots() and not node.request("GET", "/connect/connectors"), "a slot or a connector is left")
    must(shop.sql("SELECT pubname FROM pg_publication"), "the administrator's publication was dropped")
    shop.must_equal("SELECT tablename FROM pg_tables WHERE schemaname = 'writer'", "SELECT 'revenue'")


STEPS = [refusals_create_nothing, three_statements_make_a_pipeline, duplicates_microseconds_and_large_values_arrive,
         truncate_deletes_the_earlier_rows, a_sink_follows_a_replaced_view, a_table_is_added, a_name_with_spaces_works_in_every_statement,
         another_primary_key_stops_a_view_until_it_is_replaced, a_view_of_an_empty_table_has_the_types_of_the_database,
         a_table_is_dropped_and_added_again, a_migration_stops_only_the_views_that_it_affects,
         a_password_is_changed_and_never_shown, drop_removes_only_what_was_created]


def run(checks: Checks, work: Path) -> None:
    with Shop() as shop, Node(work) as node:
        for step in STEPS:
            checks.check(step.__name__.replace("_", " "), step, node, shop)
