"""SQL servers and Connect workers of the last release and of this build share a pipeline during a rolling upgrade."""
import os
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

import default_jobs
from shop import REVENUE, WAIT_S, Node, Shop, must_become_equal

from harness.paths import HEADWATER
from harness.results import Checks, eventually, must, wait_for


def upgrade(node: Node) -> None:
    node.stop()
    node.command[0] = HEADWATER
    node.start()


def must_list_workers(node: Node, expected: dict[Node, str]) -> None:
    """`expected` says for each worker whether it is "announced" or "silent". Both kinds must have given their release."""
    def found() -> list[list[str]]:
        return [[peer["address"], kind] for peer in node.request("GET", "/connect/provisioning/workers")
                for kind, support in peer["support"].items() if support.get("release")]
    must_become_equal(found, [[worker.id, kind] for worker, kind in expected.items()])


def must_follow_an_order(node: Node, shop: Shop) -> None:
    shop.sql("INSERT INTO orders SELECT COUNT(*) + 1, COUNT(*) % 3 + 1, 2.5 FROM orders")
    shop.must_have_revenue()
    default_jobs.must_follow_a_note(node, shop)


def the_release_creates_a_pipeline(nodes: list[Node], shop: Shop) -> None:
    shop.create_pipeline(nodes[0])
    default_jobs.create(nodes[0], shop)
    must_follow_an_order(nodes[0], shop)


def doctor_lists_what_the_upgrade_changes(nodes: list[Node], _: Shop) -> None:
    default_jobs.must_be_listed(nodes[0])


def the_first_upgraded_node_finds_the_others(nodes: list[Node], shop: Shop) -> None:
    upgrade(nodes[0])
    must_list_workers(nodes[0], {nodes[0]: "announced", nodes[1]: "silent", nodes[2]: "silent"})
    must_follow_an_order(nodes[0], shop)


def one_creates_and_the_other_drops(creator: Node, other: Node, view_creator: Node, name: str, shop: Shop) -> None:
    """Only ksqlDB's values and the views of the last release have a format that both releases read."""
    creator.sql(f"SET 'ksql.dialect' = 'ksqldb'; CREATE STREAM {name}_events (k STRING KEY, n INT) WITH (KAFKA_TOPIC = '{name}_events', VALUE_FORMAT = 'JSON', PARTITIONS = 3);"
                f"CREATE TABLE {name}_sums AS SELECT k, SUM(n) AS total FROM {name}_events GROUP BY k;")
    other.sql("".join(f"INSERT INTO {name}_events VALUES ('{key}', {n});" for key in "abcdef" for n in [700, 77]))
    for node in [creator, other]:
        node.shows(f"SELECT total FROM {name}_sums WHERE k = 'e';", "777")
        node.shows(f"SELECT SUM(total) FROM {name}_sums;", "4662")

    leaders = "SELECT name, total FROM revenue WHERE total IS NOT NULL ORDER BY name LIMIT 2"
    view_creator.sql(f"CREATE MATERIALIZED VIEW {name} AS {leaders};")
    output = creator.sql(f"CREATE INDEX {name}_total ON {name} (total); CREATE SINK {name} FROM {name} INTO {shop.url('writer')};")
    must("release" not in output, f"a statement warns of a release: {output}")
    must_follow_an_order(creator, shop)
    shop.must_equal(f"SELECT name, total FROM writer.{name}", f"WITH revenue AS ({REVENUE}) {leaders}")
    for node in [creator, other]:
        node.sql(f"REFRESH MATERIALIZED VIEW {name};")
        node.shows(f"SELECT SUM(total) FROM {name};", shop.sql(f"SELECT SUM(total) FROM writer.{name}")[0][0])

    other.sql(f"DROP SINK {name} DELETE TABLE; DROP MATERIALIZED VIEW {name} DELETE TOPIC; DROP TABLE {name}_sums DELETE TOPIC;")
    must(f"{name}_sums".upper() not in creator.sql("SHOW TABLES;"), "the creator still has the table")


def the_release_applies_the_statements_of_this_build(nodes: list[Node], shop: Shop) -> None:
    one_creates_and_the_other_drops(nodes[0], nodes[1], nodes[1], "by_new", shop)


def this_build_applies_the_statements_of_the_release(nodes: list[Node], shop: Shop) -> None:
    one_creates_and_the_other_drops(nodes[1], nodes[0], nodes[1], "by_old", shop)


def a_killed_worker_delays_a_column_list_only_for_its_session(nodes: list[Node], shop: Shop) -> None:
    statement = f"CREATE SOURCE bank FROM {shop.url('capture')} FOR TABLES (cards (id, holder));"
    shop.sql("CREATE TABLE cards (id INT PRIMARY KEY, holder TEXT, pin TEXT); INSERT INTO cards VALUES (1, 'carla', 'secret')")
    shop.sql(nodes[0].advice(statement))

    nodes[2].kill()
    eventually(lambda: nodes[0].sql(statement), WAIT_S, 1)
    must_list_workers(nodes[0], {nodes[0]: "announced", nodes[1]: "silent"})
    nodes[1].shows("SELECT * FROM cards;", "carla")
    must("secret" not in nodes[1].headwater("consume", "bank.public.cards"), "the topic has a column that is not listed")
    must_follow_an_order(nodes[0], shop)


def the_upgrade_completes(nodes: list[Node], shop: Shop) -> None:
    nodes[2].command[0] = HEADWATER
    nodes[2].start()
    eventually(lambda: nodes[0].headwater("cluster", "can-stop", "2"), WAIT_S, 1)
    upgrade(nodes[1])

    must_list_workers(nodes[1], dict.fromkeys(nodes, "announced"))
    must_follow_an_order(nodes[0], shop)
    for node in nodes:
        node.must_become_healthy()
        for text in ["cannot apply command", "not a command", "refuses to change the SQL catalog"]:
            must(text not in node.said(), f"the log of {node.id} has '{text}'")


def the_listed_changes_apply_and_are_no_longer_listed(nodes: list[Node], shop: Shop) -> None:
    changes = default_jobs.upgrade_changes(nodes[0])
    must(not changes, f"doctor lists changes after the upgrade: {changes}")
    default_jobs.must_stop_and_continue_as_listed(nodes[0], shop)


STEPS: list[Callable[[list[Node], Shop], None]] = [
    the_release_creates_a_pipeline, doctor_lists_what_the_upgrade_changes, the_first_upgraded_node_finds_the_others,
    the_release_applies_the_statements_of_this_build, this_build_applies_the_statements_of_the_release,
    a_killed_worker_delays_a_column_list_only_for_its_session, the_upgrade_completes, the_listed_changes_apply_and_are_no_longer_listed]


def run(checks: Checks, work: Path) -> None:
    work.mkdir()
    with ExitStack() as stack:
        shop = stack.enter_context(Shop())
        nodes = [Node(work / str(index)) for index in range(3)]
        for node in nodes:
            node.command[0] = os.environ["LAST_RELEASE_BINARY"]
            # The Iceberg sink needs a directory that all workers share.
            node.command += [f"--override=headwater.connect.allowed.paths={work}"]
            node.command += ["--join", nodes[0].bootstrap] if node is not nodes[0] else []
            stack.enter_context(node)
        wait_for(lambda: "survives the loss" in nodes[-1].said(), WAIT_S, "the cluster is not complete")

        for step in STEPS:
            checks.check(step.__name__.replace("_", " "), step, nodes, shop)
