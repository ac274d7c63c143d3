"""A SELECT waits for snapshots and new views, and REFRESH for the database. No result is polled for."""
import re
from pathlib import Path

from shop import WAIT_S, Node, Shop

from harness.results import Checks, eventually, must

ROWS = 5000
# How many times a slow view repeats each row.
COPIES = 10
TOTALS = "SELECT count(*) AS n, sum(total) AS total FROM orders"


def must_give(node: Node, statements: str, row: str) -> None:
    """The script must give this row, and no warning."""
    output = node.headwater("sql", "--format", "csv", "-e", statements)
    must(row in output.splitlines() and "See SHOW" not in output, f"{statements} does not give only {row}: {output}")


def the_first_select_is_complete(node: Node, shop: Shop) -> None:
    shop.sql(f"INSERT INTO orders SELECT n, 1, 2 FROM generate_series(1, {ROWS}) n")
    source = shop.statements()[0]
    shop.sql(node.advice(source))
    must_give(node, f"{source} CREATE MATERIALIZED VIEW totals AS {TOTALS}; CREATE MATERIALIZED VIEW copy AS SELECT * FROM totals;"
                    "SELECT * FROM copy;", f"{ROWS},{2 * ROWS}.00")


def an_added_table_is_complete(node: Node, shop: Shop) -> None:
    shop.sql(f"CREATE TABLE extras (id INT PRIMARY KEY); INSERT INTO extras SELECT generate_series(1, {ROWS})")
    statement = "ALTER SOURCE shop ADD TABLES (extras);"
    shop.sql(node.advice(statement))
    must_give(node, f"{statement} SELECT count(*) FROM extras;", str(ROWS))


def refresh_includes_the_last_commit(node: Node, shop: Shop) -> None:
    for deleted, setting in enumerate(["on", "off", "on"], 1):
        shop.sql(f"SET synchronous_commit = {setting}; DELETE FROM orders WHERE id = {deleted}")
        must_give(node, "REFRESH MATERIALIZED VIEW copy; SELECT n FROM copy;", str(ROWS - deleted))


def a_paused_source_is_reported(node: Node, shop: Shop) -> None:
    cause = "The source SHOP is paused."
    node.sql("ALTER SOURCE shop PAUSE;")
    node.shows("SELECT * FROM copy;", f"The rows of COPY may be out of date. {cause}")
    node.shows("SELECT count(*) FROM orders;", cause)
    node.shows("SHOW VIEWS;", "STOPPED")
    node.refuses("REFRESH MATERIALIZED VIEW copy;", cause)

    shop.sql("DELETE FROM orders WHERE id > 10")
    must_give(node, "ALTER SOURCE shop RESUME; REFRESH MATERIALIZED VIEW copy; SELECT n FROM copy;", "7")
    node.must_not_have_warned()


def a_view_that_lags_behind_the_repair_of_a_gap_warns(node: Node, shop: Shop) -> None:
    """The view misses a row until the repair, which follows a backlog of several commits."""
    shop.sql("CREATE TABLE prices (price NUMERIC(10, 2) PRIMARY KEY, n INT); INSERT INTO prices VALUES (0, 0)")
    addition = "ALTER SOURCE shop ADD TABLES (prices);"
    shop.sql(node.advice(addition))
    node.sql(f"""{addition} CREATE MATERIALIZED VIEW slow AS SELECT min(n) AS low, count(DISTINCT n * 1000 + k) AS n
                 FROM prices, generate_series(1, {COPIES}) k; REFRESH MATERIALIZED VIEW slow;""")
    query = re.findall(r"CMV_SLOW_\d+", node.sql("SHOW QUERIES;"))[0]
    node.sql(f"PAUSE {query};")

    shop.sql("INSERT INTO prices VALUES ('NaN', -1)")
    shop.sql(f"INSERT INTO prices SELECT n, n FROM generate_series(1, {ROWS}) n")
    node.shows("SHOW SOURCES;", "are skipped")
    shop.sql("UPDATE prices SET price = -1 WHERE n = -1")
    node.run_remedy("SHOW SOURCES;", "are skipped", "prices")
    node.run_remedy("SHOW SOURCES;", "prices.price does not fit")
    eventually(lambda: must("out of date" not in node.sql("SELECT count(*) FROM prices;"), "the gap is open"), WAIT_S, 0.3)

    node.sql(f"RESUME {query};")
    last = f"-1,{(ROWS + 2) * COPIES}"
    while last not in (output := node.headwater("sql", "--format", "csv", "-e", "SELECT * FROM slow;")).splitlines():
        must("can include the repair of a gap" in output, f"an earlier state has no warning: {output}")
    must_give(node, "REFRESH MATERIALIZED VIEW slow; SELECT * FROM slow;", last)


def a_gap_is_reported_for_its_table(node: Node, shop: Shop) -> None:
    shop.sql("DROP TABLE extras")
    node.shows("SELECT count(*) FROM extras;", "The source SHOP has an open gap.")
    must_give(node, "REFRESH MATERIALIZED VIEW copy; SELECT n FROM copy;", "7")


STEPS = [the_first_select_is_complete, an_added_table_is_complete, refresh_includes_the_last_commit, a_paused_source_is_reported,
         a_view_that_lags_behind_the_repair_of_a_gap_warns, a_gap_is_reported_for_its_table]


def run(checks: Checks, work: Path) -> None:
    with Shop() as shop, Node(work) as node:
        for step in STEPS:
            checks.check(step.__name__.replace("_", " "), step, node, shop)
