"""Changes that leave no event of their own: partitions with a short history, and the records under a former key."""
import subprocess
from functools import partial
from pathlib import Path

from shop import WAIT_S, Node, Shop, must_become_equal

from harness.results import Checks, must

SCHEMA = """
CREATE TABLE events (id INT PRIMARY KEY) PARTITION BY RANGE (id);
CREATE TABLE events_0 PARTITION OF events FOR VALUES FROM (0) TO (1000);
INSERT INTO events SELECT generate_series(1, 400);
CREATE TABLE people (id INT PRIMARY KEY, name TEXT);
INSERT INTO people SELECT n, 'name ' || n FROM generate_series(1, 50) n;
"""
COUNT_DELETES = """
CREATE TABLE writer.deletes (); GRANT INSERT ON writer.deletes TO writer;
CREATE FUNCTION writer.note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO writer.deletes DEFAULT VALUES; RETURN NULL; END';
CREATE TRIGGER note AFTER DELETE ON writer.people FOR EACH ROW EXECUTE FUNCTION writer.note();
"""
# The type and the value of each table's first key, and the migration after which a former key names no row.
NEW_KEYS = {
    "wider": ("INT", "n", "DROP CONSTRAINT wider_pkey, ADD PRIMARY KEY (id, n)"),
    "finer": ("TIMESTAMP(3)", "timestamp '2026-01-01' + n * interval '1 s'", "ALTER id TYPE TIMESTAMP(6)"),
    "padded": ("TEXT", "'00' || n", "ALTER id TYPE INT USING id::int"),
    "replaced": ("INT", "n", "DROP id, ADD uid UUID PRIMARY KEY DEFAULT gen_random_uuid()"),
}
# The same for migrations after which as many keys seem deleted as seem new.
RESPELLED_KEYS = {
    "shouted": ("TEXT", "upper(md5(n::text)::uuid::text)", "ALTER id TYPE UUID USING id::uuid"),
    "coarser": ("TIMESTAMP(6)", "timestamp '2026-01-01' + n * interval '1 s'", "ALTER id TYPE TIMESTAMP(3)"),
}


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


def last_records(node: Node, topic: str) -> list[bytes]:
    """The size of the value in the last record of each key's bytes. It is -1 for a tombstone."""
    command = ["kcat", "-C", "-b", node.bootstrap, "-t", topic, "-e", "-q", "-f", "%k|key|%S|size|"]
    records = subprocess.check_output(command, timeout=WAIT_S).split(b"|size|")[:-1]
    return list({key: size for key, _, size in (record.rpartition(b"|key|") for record in records)}.values())


def live_keys(node: Node, table: str) -> list[list[str]]:
    return [[str(sum(size != b"-1" for size in last_records(node, f"shop.public.{table}")))]]


def a_deleted_row_leaves_the_topic_after_its_key_has_changed(node: Node, shop: Shop) -> None:
    compacted = partial(live_keys, node, "people")
    shop.sql(COUNT_DELETES)

    # One row has a record under its new key before the repair begins.
    shop.sql("ALTER TABLE people ALTER id TYPE BIGINT; UPDATE people SET name = 'new' WHERE id = 1")
    shop.must_equal("SELECT id, name FROM writer.people", "SELECT * FROM people")
    must_become_equal(compacted, [["50"]])
    node.must_become_healthy()

    must(shop.sql("SELECT count(*) FROM writer.deletes") == [["0"]], "a sink has lacked a row for a moment")
    must(b"-1" not in subprocess.check_output(["kcat", "-C", "-b", node.bootstrap, "-t", "NAMES", "-e", "-q", "-f", "%S "], timeout=WAIT_S).split(),
         "a view has lacked a row for a moment")

    shop.sql("DELETE FROM people WHERE id <= 20")
    must_become_equal(compacted, [["30"]])
    for table in "people", "names":
        shop.must_equal(f"SELECT id, name FROM writer.{table}", "SELECT * FROM people")


def erased_rows_leave_the_topic_after_any_change_of_the_key(node: Node, shop: Shop) -> None:
    for table, (key, value, migration) in (NEW_KEYS | RESPELLED_KEYS).items():
        shop.sql(f"CREATE TABLE {table} (id {key} PRIMARY KEY, n INT NOT NULL); INSERT INTO {table} SELECT {value}, n FROM generate_series(1, 20) n")
        addition = f"ALTER SOURCE shop ADD TABLES ({table});"
        shop.sql(node.advice(addition))
        node.sql(f"{addition} CREATE SINK {table} FROM {table} INTO {shop.url('writer')};")
        shop.must_equal(f"SELECT n FROM writer.{table}", f"SELECT n FROM {table}")
        node.must_become_healthy()

        erasure = f"DELETE FROM {table} WHERE n <= 5"
        if table in RESPELLED_KEYS:
            shop.sql(f"ALTER TABLE {table} {migration}; UPDATE {table} SET n = 21 WHERE n = 20")
            shop.must_equal(f"SELECT n FROM writer.{table}", f"SELECT n FROM {table}")
            must_become_equal(partial(live_keys, node, table), [["20"]])
            node.must_become_healthy()
            shop.must_equal(f"SELECT n FROM writer.{table}", f"SELECT n FROM {table}")
            shop.sql(erasure)
        else:
            shop.sql(f"ALTER TABLE {table} {migration}; {erasure}")
        must_become_equal(partial(live_keys, node, table), [["15"]])
        node.must_become_healthy()
        shop.must_equal(f"SELECT n FROM writer.{table}", f"SELECT n FROM {table}")
        node.sql("ALTER SOURCE shop REFRESH;")
        node.shows(f"SELECT 1000 + COUNT(*) FROM {table};", "1015")


def a_forced_repair_keeps_the_rows_whose_keys_were_padded(node: Node, shop: Shop) -> None:
    shop.sql("CREATE TABLE codes (id TEXT PRIMARY KEY, n INT); INSERT INTO codes SELECT 'k' || n, n FROM generate_series(1, 20) n")
    addition = "ALTER SOURCE shop ADD TABLES (codes);"
    shop.sql(node.advice(addition))
    node.sql(f"{addition} CREATE SINK codes FROM codes INTO {shop.url('writer')};")
    shop.must_equal("SELECT n FROM writer.codes", "SELECT n FROM codes")

    shop.sql("ALTER TABLE codes ALTER id TYPE CHAR(6); DELETE FROM codes WHERE n <= 5")
    node.run_remedy("SHOW SOURCES;", "codes", "FORCE")
    must_become_equal(partial(live_keys, node, "codes"), [["15"]])
    node.must_become_healthy()
    shop.must_equal("SELECT n FROM writer.codes", "SELECT n FROM codes")


STEPS = [a_pipeline_is_created, a_partition_is_loaded_while_it_is_unlogged, a_partition_is_created_filled_and_dropped,
         a_deleted_row_leaves_the_topic_after_its_key_has_changed, erased_rows_leave_the_topic_after_any_change_of_the_key,
         a_forced_repair_keeps_the_rows_whose_keys_were_padded]


def run(checks: Checks, work: Path) -> None:
    with Shop() as shop, Node(work) as node:
        for step in STEPS:
            checks.check(step.__name__.replace("_", " "), step, node, shop)
