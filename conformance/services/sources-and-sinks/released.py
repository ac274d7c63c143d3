"""A pipeline that an earlier release has created, and that this build continues.

The release writes the data directory in each run. An archive would need PostgreSQL's data directory too, for the replication slot, and only one
major version of PostgreSQL opens that.
"""
import os
import shutil
from collections.abc import Callable
from pathlib import Path

from converted import has_collations
from shop import WAIT_S, REVENUE, Node, Shop

from harness.paths import HEADWATER
from harness.results import Checks, eventually, must

REPLACED_REVENUE = REVENUE.replace("AS total", "AS total, COUNT(o.id) AS orders")
# Each view has a sink of the same name. Together they store every kind of state.
VIEWS = {
    "revenue": REPLACED_REVENUE,
    "leaders": "SELECT name, total FROM revenue WHERE total IS NOT NULL ORDER BY total DESC, name LIMIT 2",
    "running": "SELECT id, SUM(total) OVER (PARTITION BY customer ORDER BY id) AS so_far FROM orders",
    "extremes": "SELECT customer, MIN(total) AS low, MAX(at) AS latest, COUNT(DISTINCT note) AS notes, STRING_AGG(note, ',' ORDER BY id) AS all_notes "
                "FROM orders GROUP BY ROLLUP (customer)",
    "idle": "SELECT id FROM customers c WHERE NOT EXISTS (SELECT 1 FROM orders o WHERE o.customer = c.id) UNION SELECT customer FROM orders WHERE total > 40",
}
COLUMNS = {"revenue": "name, total, orders", "leaders": "name, total", "running": "id, so_far", "extremes": "customer, low, latest, notes, all_notes",
           "idle": "id"}
ORDERS = "SELECT n, n % 3 + 1, n * 1.25, '2026-01-02 03:04:05.000007+00'::timestamptz + n * interval '1 hour', 'note ' || n % 4 FROM generate_series"


def sinks_equal_the_database(shop: Shop, revenue: str = REPLACED_REVENUE) -> None:
    for name, query in (VIEWS | {"revenue": revenue}).items():
        shop.must_equal(f"SELECT {COLUMNS[name]} FROM writer.{name}", f"WITH revenue AS ({revenue}) {query}")
    shop.must_equal("SELECT id, customer, total, at, note FROM writer.copy", "TABLE orders")


def the_release_creates_a_pipeline(node: Node, shop: Shop) -> None:
    shop.sql(f"INSERT INTO orders {ORDERS}(1, 12) n")
    shop.create_pipeline(node)

    node.sql(f"CREATE OR REPLACE MATERIALIZED VIEW revenue AS {REPLACED_REVENUE};")
    node.sql(f"CREATE SINK copy FROM orders INTO {shop.url('writer')} TABLE writer.copy;")
    for name in list(VIEWS)[1:]:
        node.sql(f"CREATE MATERIALIZED VIEW {name} AS {VIEWS[name]}; CREATE SINK {name} FROM {name} INTO {shop.url('writer')};")

    shop.sql(f"INSERT INTO orders {ORDERS}(13, 18) n; UPDATE orders SET total = total + 1 WHERE id < 4; DELETE FROM orders WHERE id = 5")
    sinks_equal_the_database(shop)


def this_build_continues_after_a_kill(node: Node, shop: Shop) -> None:
    node.kill()
    # These changes retract rows that only the release has read.
    shop.sql(f"INSERT INTO orders {ORDERS}(30, 35) n; UPDATE orders SET customer = 4 WHERE id IN (1, 2); DELETE FROM orders WHERE id IN (3, 18)")
    node.command[0] = HEADWATER
    node.start()
    sinks_equal_the_database(shop)

    shop.sql("UPDATE customers SET name = 'bob' WHERE id = 2; DELETE FROM orders WHERE customer = 1; UPDATE orders SET id = 50 WHERE id = 4")
    sinks_equal_the_database(shop)
    node.shows("SELECT SUM(total) FROM orders;", shop.sql("SELECT SUM(total) FROM orders")[0][0])
    node.must_become_healthy()


def only_another_producer_is_reported(node: Node, shop: Shop) -> None:
    node.must_not_report_other_producers()
    node.write_tombstone("shop.public.customers")
    eventually(lambda: must("Another producer has written" in node.said(), "the source reports no gap"), WAIT_S, 0.5)
    node.must_become_healthy()
    sinks_equal_the_database(shop)


def the_upgrade_gives_whole_transactions(node: Node, shop: Shop) -> None:
    node.shows("EXPLAIN CREATE MATERIALIZED VIEW other AS SELECT * FROM leaders;", "Consistency: whole transactions of the source SHOP")
    eventually(lambda: must(has_collations(node), "the catalog has no collations"), WAIT_S, 0.5)
    shop.sql("UPDATE orders SET total = total + 2 WHERE id > 9")
    node.sql("".join(f"REFRESH MATERIALIZED VIEW {name};" for name in VIEWS))
    sinks_equal_the_database(shop)
    node.must_become_healthy()


def the_changelogs_restore_the_state(node: Node, shop: Shop) -> None:
    node.stop()
    shutil.rmtree(node.directory / "data.services/headwater-state")
    shop.sql("DELETE FROM orders WHERE id IN (7, 8); UPDATE orders SET note = NULL, customer = 1 WHERE id = 10")
    node.start()
    sinks_equal_the_database(shop)


def the_replaced_view_is_replaced_again(node: Node, shop: Shop) -> None:
    query = REPLACED_REVENUE.replace("GROUP BY", "WHERE c.id > 1 GROUP BY")
    node.sql(f"CREATE OR REPLACE MATERIALIZED VIEW revenue AS {query};")
    shop.sql("INSERT INTO orders VALUES (60, 3, 0.01)")
    sinks_equal_the_database(shop, query)
    node.must_become_healthy()


def drop_removes_what_the_release_created(node: Node, shop: Shop) -> None:
    node.sql("".join(f"DROP SINK {name} DELETE TABLE;" for name in ["report", "copy", *list(VIEWS)[1:]]))
    node.sql("".join(f"DROP MATERIALIZED VIEW {name} DELETE TOPIC;" for name in reversed(VIEWS)) + "DROP SOURCE shop DELETE TOPICS;")

    left = shop.slots() + shop.sql("SELECT tablename FROM pg_tables WHERE schemaname = 'writer'") + node.request("GET", "/connect/connectors")
    must(not left, f"these are left: {left}")


STEPS: list[Callable[[Node, Shop], None]] = [the_release_creates_a_pipeline, this_build_continues_after_a_kill, only_another_producer_is_reported,
                                             the_upgrade_gives_whole_transactions, the_changelogs_restore_the_state,
                                             the_replaced_view_is_replaced_again, drop_removes_what_the_release_created]


def run(checks: Checks, work: Path) -> None:
    node = Node(work)
    node.command[0] = os.environ["RELEASED_BINARY"]
    with Shop() as shop, node:
        for step in STEPS:
            checks.check(step.__name__.replace("_", " "), step, node, shop)
