"""Kafka's tools change the topics of a source and a view. The damage must be reported, and its repair must end the report."""
import re
import subprocess
from pathlib import Path

from shop import REVENUE, WAIT_S, Node, Shop, must_become_equal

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


def commands_are_refused(node: Node) -> None:
    view_group = re.findall(r"_headwater-sql-\S+CMV_\w+", node.headwater("groups"))[0]
    view_topic = re.findall(rf"{view_group}-\S+", node.headwater("kafka-topics", "--list"))[0]

    for command, remedy in [
        (f"topics config {TOPIC} delete.retention.ms=1000", "ALTER SOURCE SHOP DROP TABLES"),
        (f"schemas delete {TOPIC}-value --registry {node.url}/registry", "ALTER SOURCE SHOP DROP TABLES"),
        (f"topics delete {view_topic}", "DROP MATERIALIZED VIEW"),
        (f"groups delete {view_group}", "DROP MATERIALIZED VIEW"),
        ("groups reset connect-report --to latest --execute", "ALTER SINK report"),
    ]:
        output = node.headwater(*command.split(), codes=(1,))
        must(remedy in output and "--force" in output, f"{command} is not refused with {remedy}: {output}")


def write_tombstone(node: Node, topic: str, offset: str) -> None:
    """Deletes the key of the first record from this offset on."""
    kcat = ["kcat", "-b", node.bootstrap, "-t", topic, "-q"]
    key = subprocess.check_output([*kcat, "-C", "-o", offset, "-c", "1", "-f", "%k"], timeout=WAIT_S)
    subprocess.run([*kcat, "-P", "-Z", "-K", "|key|", "-D", "|end|"], input=key + b"|key||end|", timeout=WAIT_S, check=True)


def write_to_table(node: Node, shop: Shop, is_stopped: bool) -> None:
    node.request("PATCH", "/connect/connectors/shop/config", {"gaps.auto.repair": "false"})
    node.request("PUT", "/connect/connectors/shop/stop")
    eventually(lambda: must(not node.request("GET", "/connect/connectors/shop/status")["tasks"], "a task runs"), WAIT_S, 0.2)
    if is_stopped:
        write_tombstone(node, TOPIC, "beginning")

    node.request("PUT", "/connect/connectors/shop/resume")
    shop.sql("UPDATE customers SET name = name || 'e' WHERE id = 2")
    if not is_stopped:
        node.sql("REFRESH MATERIALIZED VIEW revenue;")
        write_tombstone(node, TOPIC, "beginning")

    must_be_reported(node, "Another producer has written")
    node.shows("SELECT * FROM revenue;", "The source SHOP has an open gap")
    node.sql("ALTER SOURCE shop REPAIR;")
    must_have_all_rows(node)
    shop.must_have_revenue()


def write_to_view(node: Node, shop: Shop) -> None:
    write_tombstone(node, "REVENUE", "beginning")
    node.shows("SHOW VIEWS;", "has a record of another producer")
    must(any("another producer" in str(problem) for problem in node.reported("problems")), "the report lacks the view")

    node.sql(f"CREATE OR REPLACE MATERIALIZED VIEW revenue AS {REVENUE};")
    node.must_become_healthy()
    shop.must_have_revenue()


def add_partitions(node: Node) -> None:
    node.headwater("kafka-topics", "--alter", "--topic", TOPIC, "--partitions", "2")
    node.shows("SHOW SOURCES", "DROP TABLES (CUSTOMERS) DELETE TOPICS")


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
        checks.check("Headwater's commands refuse to do damage", commands_are_refused, node)
        checks.check("another producer's record in a table is reported with its repair", write_to_table, node, shop, False)
        checks.check("so is one from before the start of the task", write_to_table, node, shop, True)
        checks.check("another producer's record in a view is reported with its repair", write_to_view, node, shop)
        checks.check("another cleanup policy is reported with its repair", change_policy, node)
        checks.check("deleted records are written again", delete_records, node, True)
        checks.check("without automatic repairs, they are reported with their repair", delete_records, node, False)

        node.request("PATCH", "/connect/connectors/shop/config", {"gaps.auto.repair": "true"})
        node.sql("DROP SINK report; DROP MATERIALIZED VIEW revenue;")
        checks.check("a deleted topic gets its rows again", delete_topic, node, shop)
        checks.check("added partitions are reported with their repair", add_partitions, node)
