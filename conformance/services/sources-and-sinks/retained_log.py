"""The log that PostgreSQL retains for a source is visible in every state of that source."""
import json
import re
from pathlib import Path

from shop import WAIT_S, Node, Shop

from harness.results import Checks, eventually, must
from harness.services import OPENER

MIB = 1 << 20


def write_log(shop: Shop, segments: int) -> None:
    """Each switch skips the rest of a segment of 16 MiB."""
    shop.sql("UPDATE customers SET name = name WHERE id = 1; SELECT pg_switch_wal();" * segments)


def must_report(node: Node, least: int, most: int) -> None:
    def look() -> None:
        shown = node.sql("SHOW SOURCES; DESCRIBE SOURCE shop;")
        with OPENER.open(f"{node.url}/metrics", timeout=60) as response:
            metrics = response.read().decode()

        described = re.search(r"Retained log: (\d+) bytes", shown)
        exported = re.search(r'^headwater_connect_retained_log_bytes{connector="shop"} (\d+)', metrics, re.MULTILINE)
        must(all(found and least <= int(found[1]) < most for found in (described, exported)), f"{exported} and {shown}")
        must(described and shown.count(described[1]) == 2, f"SHOW SOURCES has another number: {shown}")
    eventually(look, WAIT_S, 1)


def findings(node: Node) -> list[str]:
    """The exit code must be 0, because the finding is advisory."""
    output = node.headwater("doctor", "--interval-s", "0", "--format", "json")
    return [finding["check"] for finding in json.JSONDecoder().raw_decode(output)[0]["findings"]]


def must_find(node: Node, *checks: str) -> None:
    """The services reuse a report for some seconds."""
    eventually(lambda: must((found := findings(node)) == list(checks), f"doctor finds {found}"), WAIT_S, 1)


def a_paused_source_reports_its_log(node: Node, shop: Shop) -> None:
    shop.create_pipeline(node)
    must(not findings(node), "a healthy source has a finding")

    node.sql("ALTER SOURCE shop PAUSE;")
    node.shows("SHOW SOURCES;", "PAUSED")
    write_log(shop, 6)
    must_report(node, 80 * MIB, 112 * MIB)
    must_find(node, "source-stopped", "retained-log")


def a_source_without_a_task_reports_its_log(node: Node, shop: Shop) -> None:
    node.request("PUT", "/connect/connectors/shop/stop")
    node.shows("SHOW SOURCES;", "STOPPED")
    write_log(shop, 3)
    must_report(node, 128 * MIB, 160 * MIB)
    must_find(node, "source-stopped", "retained-log")


def a_resumed_source_releases_its_log(node: Node, shop: Shop) -> None:
    def released() -> None:
        # A slot moves its start only to a record of the running transactions, which a checkpoint writes.
        shop.sql("CHECKPOINT; UPDATE customers SET name = name WHERE id = 1")
        must(int(shop.sql("SELECT pg_current_wal_lsn() - restart_lsn FROM pg_replication_slots")[0][0]) < MIB, "the slot stays behind")

    node.sql("ALTER SOURCE shop RESUME;")
    eventually(released, WAIT_S, 1)
    must_report(node, 0, 16 * MIB)
    must_find(node)


def run(checks: Checks, work: Path) -> None:
    with Shop() as shop, Node(work) as node:
        for step in a_paused_source_reports_its_log, a_source_without_a_task_reports_its_log, a_resumed_source_releases_its_log:
            checks.check(step.__name__.replace("_", " "), step, node, shop)
