"""Kafka's tools change the topic of a source's table. The damage must be reported, and its repair must end the report."""
from pathlib import Path

from shop import WAIT_S, Node, Shop, must_become_equal

from harness.results import Checks, eventually, must

TOPIC = "shop.public.customers"
COUNT = "SELECT COUNT(*) AS n FROM customers"


def set_policy(node: Node, policy: str) -> None:
    node.headwater("kafka-configs", "--alter", "--topic", TOPIC, "--add-config", f"cleanup.policy={policy}")


def must_be_reported(node: Node, *texts: str) -> None:
    """The finding is advisory, so `doctor` exits with 0."""
    def has_finding() -> None:
        output = " ".join(node.headwater("doctor", "--interval-s", "0", "--services-url", node.url).split())
        must(all(text in output for text in texts), f"doctor lacks {texts}: {output}")

    eventually(has_finding, WAIT_S, 1)
    node.shows("SHOW SOURCES", texts[0])


def must_have_all_rows(node: Node) -> None:
    must_become_equal(lambda: [[node.headwater("sql", "--format", "csv", "-e", COUNT)]], [["N\n4\n"]])
    node.must_become_healthy()


def change_policy(node: Node) -> None:
    repair = f"headwater topics config {TOPIC} cleanup.policy=compact"
    set_policy(node, "delete")
    must_be_reported(node, repair)
    node.shows(COUNT, repair)

    node.headwater(*repair.split()[1:])
    must_have_all_rows(node)


def delete_records(node: Node, is_automatic: bool) -> None:
    node.request("PATCH", "/connect/connectors/shop/config", {"gaps.auto.repair": str(is_automatic).lower()})
    node.headwater("topics", "purge", TOPIC, "--yes", "--force")

    if not is_automatic:
        must_be_reported(node, "were deleted, so its table lacks", "headwater connectors repair shop")
        node.shows(COUNT, "The source SHOP has an open gap")
        node.headwater("connectors", "repair", "shop")
    must_have_all_rows(node)


def delete_topic(node: Node, shop: Shop) -> None:
    node.headwater("kafka-topics", "--delete", "--topic", TOPIC)
    shop.sql("UPDATE customers SET name = 'bob' WHERE id = 1")
    eventually(lambda: node.headwater("topics", "describe", TOPIC), WAIT_S, 0.5)

    # The brokers may create the topic again with their defaults.
    set_policy(node, "compact")
    must_have_all_rows(node)


def run(checks: Checks, work: Path) -> None:
    with Shop() as shop, Node(work) as node:
        checks.check("a pipeline is created", shop.create_pipeline, node)
        checks.check("another cleanup policy is reported with its repair", change_policy, node)
        checks.check("deleted records are written again", delete_records, node, True)
        checks.check("without automatic repairs, they are reported with their repair", delete_records, node, False)

        node.request("PATCH", "/connect/connectors/shop/config", {"gaps.auto.repair": "true"})
        node.sql("DROP SINK report; DROP MATERIALIZED VIEW revenue;")
        checks.check("a deleted topic gets its rows again", delete_topic, node, shop)
