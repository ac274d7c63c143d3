"""The server converts a source whose stored command has neither cuts nor collations."""
import json
import subprocess
import time
from pathlib import Path
from typing import Any

from addresses import shut_down
from shop import WAIT_S, Node, Shop

from harness.results import Checks, eventually, must

CATALOG = "_headwater-sql-default_-catalog"
EXPLAIN = "EXPLAIN CREATE MATERIALIZED VIEW other AS SELECT * FROM revenue;"
# Several attempts of the conversion fall into this time.
QUIET_S = 4


def commands(node: Node) -> list[dict[str, Any]]:
    entries = [json.loads(line) for line in node.headwater("consume", CATALOG).splitlines() if line.startswith("{")]
    return [entry for entry in entries if entry.get("command")]


def stored_source(node: Node) -> tuple[dict[str, Any], list[dict[str, Any]]]:
    """The last form of the source, and that of each table."""
    changes = [change for entry in commands(node) if (change := entry["command"]["change"].get("PutConnector")) and change[0]["name"] == "SHOP"]
    return changes[-1][0], list({table["name"]: table for _, tables in changes for table in tables}.values())


def store(node: Node, source: dict[str, Any], tables: list[dict[str, Any]]) -> None:
    entry = {"sequence": commands(node)[-1]["sequence"] + 1, "nonce": 1, "user": "ANONYMOUS", "commandId": "source/SHOP/create", "message": "", "statement": "",
             "command": {"version": 3, "change": {"PutConnector": [source, tables]}}}
    subprocess.run([node.command[0], "produce", CATALOG, "--key", "earlier", "--force", "--bootstrap-server", node.bootstrap], input=json.dumps(entry), text=True,
                   timeout=WAIT_S, check=True, capture_output=True)


def has_collations(node: Node) -> bool:
    return all(table["capture"].get("rules", {}).get("default_collation") for table in stored_source(node)[1])


def must_stay_unconverted(node: Node) -> None:
    time.sleep(QUIET_S)
    must("Consistency: eventual" in node.sql(EXPLAIN) and not has_collations(node), "the source has been converted")


def a_copy_stays_as_it_is(node: Node, shop: Shop) -> None:
    shop.create_pipeline(node)
    node.sql("REFRESH MATERIALIZED VIEW revenue;")
    source, tables = stored_source(node)
    del source["writes_cuts"]
    for table in tables:
        del table["capture"]["rules"]

    store(node, source | {"cluster_id": "another"}, tables)
    node.request("PATCH", "/connect/connectors/shop/config?force=true", {"headwater.cut.topic": None})
    must_stay_unconverted(node)

    shop.sql("INSERT INTO orders VALUES (1, 1, 5)")
    shop.must_have_revenue()
    node.headwater("topics", "delete", f"_headwater-sql-default_-cuts-{source['token']}", "--force")
    must("headwater.cut.topic" not in node.request("GET", "/connect/connectors/shop/config"), "the connector of a copy has been changed")


def the_conversion_waits_for_the_database(node: Node, shop: Shop) -> None:
    shut_down(shop)
    # ADOPT would need the database.
    cluster_id = node.request("GET", "/connect/")["kafka_cluster_id"]
    store(node, stored_source(node)[0] | {"cluster_id": cluster_id}, [])
    eventually(lambda: must("cannot convert a source yet" in node.said(), "the log has no reason"), WAIT_S, 0.5)
    must_stay_unconverted(node)


def a_paused_source_gets_only_its_collations(node: Node, shop: Shop) -> None:
    node.sql("ALTER SOURCE shop PAUSE;")
    shop.start()
    eventually(lambda: must(has_collations(node), "the catalog has no collations"), WAIT_S, 0.5)
    must("Consistency: eventual" in node.sql(EXPLAIN), "the views follow cuts that the source does not write")


def the_views_get_whole_transactions_and_keep_their_rows(node: Node, shop: Shop) -> None:
    node.sql("ALTER SOURCE shop RESUME;")
    node.shows(EXPLAIN, "Consistency: whole transactions of the source SHOP")

    shop.sql("INSERT INTO orders VALUES (2, 2, 7); UPDATE orders SET total = 6 WHERE id = 1")
    node.sql("REFRESH MATERIALIZED VIEW revenue;")
    shop.must_have_revenue()
    node.must_become_healthy()


def a_restart_converts_nothing_again(node: Node, shop: Shop) -> None:
    before = len(commands(node))
    node.stop()
    node.start()
    shop.sql("DELETE FROM orders WHERE id = 2")
    shop.must_have_revenue()
    time.sleep(QUIET_S)
    must(len(commands(node)) == before, f"the catalog has further commands: {commands(node)[before:]}")


def run(checks: Checks, work: Path) -> None:
    with Shop() as shop, Node(work) as node:
        for step in [a_copy_stays_as_it_is, the_conversion_waits_for_the_database, a_paused_source_gets_only_its_collations,
                     the_views_get_whole_transactions_and_keep_their_rows, a_restart_converts_nothing_again]:
            checks.check(step.__name__.replace("_", " "), step, node, shop)
