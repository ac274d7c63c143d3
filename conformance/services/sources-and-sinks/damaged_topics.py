"""Kafka's tools change the topics of a source and a view. The damage must be reported, and its repair must end the report."""
import re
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
    set_source(node, {"gaps.auto.repair": str(is_automatic).lower()})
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


def set_source(node: Node, settings: dict[str, str | None]) -> None:
    node.request("PATCH", "/connect/connectors/shop/config?force=true", settings)


def create_source_without_cuts(node: Node, shop: Shop) -> None:
    """Release 0.4.0 has created its sources without this setting."""
    shop.sql(node.advice(shop.statements()[0]))
    node.sql(shop.statements()[0] + COUNT)
    set_source(node, {"headwater.cut.topic": None})


def healthy_work(node: Node, shop: Shop) -> None:
    """Each step ends with records of the source and of the view, whose offsets the next listing includes."""
    for step in ["ALTER SOURCE shop PAUSE; ALTER SOURCE shop RESUME;", f"CREATE OR REPLACE MATERIALIZED VIEW revenue AS {REVENUE};", None]:
        shop.sql("INSERT INTO orders SELECT n, 1, n FROM generate_series(1, 3) n")
        shop.must_have_revenue()
        shop.sql("TRUNCATE orders")
        shop.must_have_revenue()
        if step:
            node.sql(step)
        else:
            node.kill()
            node.start()

    node.sql("REFRESH MATERIALIZED VIEW revenue;")
    node.must_become_healthy()
    node.must_not_report_other_producers()


def write_to_table(node: Node, shop: Shop, is_stopped: bool, is_transactional: bool) -> None:
    set_source(node, {"gaps.auto.repair": "false"})
    node.request("PUT", "/connect/connectors/shop/stop")
    eventually(lambda: must(not node.request("GET", "/connect/connectors/shop/status")["tasks"], "a task runs"), WAIT_S, 0.2)
    if is_stopped:
        node.write_tombstone(TOPIC, is_transactional)

    node.request("PUT", "/connect/connectors/shop/resume")
    name = shop.sql("UPDATE customers SET name = name || 'e' WHERE id = 2; SELECT name FROM customers WHERE id = 2")[-1][0]
    if not is_stopped:
        node.shows("SELECT name FROM customers WHERE id = 2;", name)
        node.write_tombstone(TOPIC, is_transactional)

    must_be_reported(node, "Another producer has written")
    node.shows(COUNT, "The source SHOP has an open gap")
    node.sql("ALTER SOURCE shop REPAIR;")
    must_have_all_rows(node)


def write_to_view(node: Node, shop: Shop, is_transactional: bool) -> None:
    node.write_tombstone("REVENUE", is_transactional)
    node.shows("SHOW VIEWS;", "has a record of another producer")
    # The services reuse a report for some seconds.
    eventually(lambda: must("another producer" in str(node.reported("problems")), "the report lacks the view"), WAIT_S, 0.5)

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
        checks.check("a pause, a replacement and a kill report no other producer", healthy_work, node, shop)
        for is_transactional, record in (False, "another producer's record"), (True, "another producer's transaction"):
            checks.check(f"{record} in a table is reported with its repair", write_to_table, node, shop, False, is_transactional)
            checks.check("so is one from before the start of the task", write_to_table, node, shop, True, is_transactional)
            checks.check("the repairs reach the sink", shop.must_have_revenue)
            checks.check(f"{record} in a view is reported with its repair", write_to_view, node, shop, is_transactional)
        checks.check("another cleanup policy is reported with its repair", change_policy, node)
        checks.check("deleted records are written again", delete_records, node, True)
        checks.check("without automatic repairs, they are reported with their repair", delete_records, node, False)

        set_source(node, {"gaps.auto.repair": "true"})
        node.sql("DROP SINK report; DROP MATERIALIZED VIEW revenue;")
        checks.check("a deleted topic gets its rows again", delete_topic, node, shop)
        checks.check("added partitions are reported with their repair", add_partitions, node)

    with Shop() as shop, Node(work / "without-cuts") as node:
        checks.check("a source without whole transactions is created", create_source_without_cuts, node, shop)
        checks.check("it reports another producer's record", write_to_table, node, shop, False, False)
        checks.check("it also reports one from before the start of the task", write_to_table, node, shop, True, False)
