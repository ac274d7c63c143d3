"""Changes that leave no event of their own: partitions with a short history, and the records under a former key."""
import subprocess
from pathlib import Path

from shop import WAIT_S, Node, Shop, must_become_equal

from harness.results import Checks

SCHEMA = """
CREATE TABLE events (id INT PRIMARY KEY) PARTITION BY RANGE (id);
CREATE TABLE events_0 PARTITION OF events FOR VALUES FROM (0) TO (1000);
INSERT INTO events SELECT generate_series(1, 400);
CREATE TABLE people (id INT PRIMARY KEY, name TEXT);
INSERT INTO people SELECT n, 'name ' || n FROM generate_series(1, 50) n;
"""


def a_pipeline_is_created(node: Node, shop: Shop) -> None:
    shop.sql(SCHEMA)
    source = f"CREATE SOURCE shop FROM {shop.url('capture')} FOR TABLES (events, people);"
    shop.sql(node.advice(source))
    node.sql(f"{source} CREATE MATERIALIZED VIEW names AS SELECT id, name FROM people;"
             + "".join(f"CREATE SINK {name} FROM {name} INTO {shop.url('writer')};" for name in ["events", "people", "names"]))
    shop.must_equal("SELECT id FROM writer.events", "SELECT id FROM events")
    shop.must_equal("SELECT id, name FROM writer.names", "SELECT * FROM people")


def while_paused(node: Node, shop: Shop, statements: str) -> None:
    node.sql("ALTER SOURCE shop PAUSE;")
    node.shows("SHOW SOURCES;", "PAUSED")
    shop.sql(statements)
    node.sql("ALTER SOURCE shop RESUME;")
    shop.must_equal("SELECT id FROM writer.events", "SELECT id FROM events")
    node.must_become_healthy()


def a_partition_is_loaded_while_it_is_unlogged(node: Node, shop: Shop) -> None:
    while_paused(node, shop, "CREATE UNLOGGED TABLE events_1 PARTITION OF events FOR VALUES FROM (1000) TO (2000);"
                             "INSERT INTO events SELECT generate_series(1001, 1100); ALTER TABLE events_1 SET LOGGED; INSERT INTO events VALUES (1101)")


def a_partition_is_created_filled_and_dropped(node: Node, shop: Shop) -> None:
    # The last row shows that the copy has passed the others.
    while_paused(node, shop, "CREATE TABLE events_2 PARTITION OF events FOR VALUES FROM (2000) TO (3000);"
                             "INSERT INTO events SELECT generate_series(2001, 2100); DROP TABLE events_2; INSERT INTO events VALUES (999)")


def a_deleted_row_leaves_the_topic_after_its_key_has_changed(node: Node, shop: Shop) -> None:
    def compacted() -> list[list[str]]:
        """The number of key bytes whose last record is no tombstone."""
        command = ["kcat", "-C", "-b", node.bootstrap, "-t", "shop.public.people", "-e", "-q", "-f", "%k|key|%S|size|"]
        records = subprocess.check_output(command, timeout=WAIT_S).split(b"|size|")[:-1]
        sizes = {key: size for key, _, size in (record.rpartition(b"|key|") for record in records)}
        return [[str(sum(size != b"-1" for size in sizes.values()))]]

    # One row has a record under its new key before the repair begins.
    shop.sql("ALTER TABLE people ALTER id TYPE BIGINT; UPDATE people SET name = 'new' WHERE id = 1")
    shop.must_equal("SELECT id, name FROM writer.people", "SELECT * FROM people")
    must_become_equal(compacted, [["50"]])
    node.must_become_healthy()

    shop.sql("DELETE FROM people WHERE id <= 20")
    must_become_equal(compacted, [["30"]])
    for table in "people", "names":
        shop.must_equal(f"SELECT id, name FROM writer.{table}", "SELECT * FROM people")


STEPS = [a_pipeline_is_created, a_partition_is_loaded_while_it_is_unlogged, a_partition_is_created_filled_and_dropped,
         a_deleted_row_leaves_the_topic_after_its_key_has_changed]


def run(checks: Checks, work: Path) -> None:
    with Shop() as shop, Node(work) as node:
        for step in STEPS:
            checks.check(step.__name__.replace("_", " "), step, node, shop)
