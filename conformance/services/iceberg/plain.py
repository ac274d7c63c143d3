"""Plain connectors that copy a table of PostgreSQL from Debezium's events, with the settings of public tutorials."""
from pathlib import Path

from captured import oracle
from readers import Readers
from streams import PLAIN

from harness.results import Checks, eventually, must
from shop import PASSWORD, WAIT_S, Node, Shop

JSON = "org.apache.kafka.connect.json.JsonConverter"
TEXT = "org.apache.kafka.connect.storage.StringConverter"
APACHE = "org.apache.iceberg.connect.transforms"
# The bodies are too long and too random to be stored within their rows.
TABLE = """
CREATE TABLE posts (slug TEXT PRIMARY KEY, votes INT, body TEXT, shown BOOLEAN DEFAULT true);
INSERT INTO posts SELECT 'p' || i, i, (SELECT string_agg(md5(i || '.' || j), '') FROM generate_series(1, 300) j), NULL FROM generate_series(1, 5) i;
GRANT SELECT ON posts TO capture;
CREATE PUBLICATION posts FOR TABLE posts;
"""
CHANGES = "UPDATE posts SET votes = -votes WHERE votes < 3; DELETE FROM posts WHERE slug = 'p4'; INSERT INTO posts VALUES ('new', NULL, 'short')"
UPSERTS = {"iceberg.tables.upsert-mode-enabled": "true"}
SINKS = {
    "events": UPSERTS,
    "texts": UPSERTS | {"key.converter": TEXT, "value.converter": TEXT, "iceberg.tables.default-id-columns": "slug"},
    "posts": {"transforms": "cdc,kafka", "transforms.cdc.type": f"{APACHE}.DebeziumTransform", "transforms.cdc.cdc.target.pattern": "db.{table}",
              "transforms.kafka.type": f"{APACHE}.KafkaMetadataTransform", "iceberg.tables": "", "iceberg.tables.dynamic-enabled": "true",
              "iceberg.tables.route-field": "_cdc.target", "iceberg.tables.cdc-field": "_cdc.op", "behavior.on.null.values": "ignore"},
}
WITHOUT_SCHEMAS = {"key.converter": JSON, "key.converter.schemas.enable": "false", "value.converter": JSON, "value.converter.schemas.enable": "false"}


def create_sink(node: Node, name: str, settings: dict[str, str]) -> None:
    common = {"topics": "blog.public.posts", "iceberg.tables": f"db.{name}", "iceberg.catalog.warehouse": "lake"}
    node.request("PUT", f"/connect/connectors/{name}/config", PLAIN | WITHOUT_SCHEMAS | common | settings)


def events_without_schemas_keep_a_copy_equal(node: Node, shop: Shop, readers: Readers) -> None:
    shop.sql(TABLE)
    node.request("PUT", "/connect/connectors/blog/config", WITHOUT_SCHEMAS | {
        "connector.class": "io.debezium.connector.postgresql.PostgresConnector", "database.hostname": "127.0.0.1", "database.port": str(shop.port),
        "database.user": "capture", "database.password": PASSWORD, "database.dbname": "postgres", "topic.prefix": "blog", "plugin.name": "pgoutput",
        "table.include.list": "public.posts", "publication.name": "posts", "publication.autocreate.mode": "disabled", "extended.headers.enabled": "false"})
    for name, settings in SINKS.items():
        create_sink(node, name, settings)
    # No row has a value in the column shown yet.
    for name in SINKS:
        readers.await_rows(f"db.{name}", oracle(shop, "SELECT slug, votes, body FROM posts"))

    shop.sql(CHANGES)
    for name in SINKS:
        readers.must_agree(f"db.{name}", oracle(shop, "SELECT * FROM posts"))
        node.headwater("connectors", "verify", name)


def a_history_stops_at_a_tombstone_until_it_is_told_to_skip_it(node: Node, readers: Readers) -> None:
    def has_stopped() -> None:
        tasks = node.request("GET", "/connect/connectors/history/status")["tasks"]
        must(tasks and "behavior.on.null.values=ignore" in tasks[0].get("trace", ""), f"the tasks are {tasks}")

    create_sink(node, "history", {"transforms": "cdc", "transforms.cdc.type": "DebeziumTransform"})
    eventually(has_stopped, WAIT_S, 0.3)
    node.request("PATCH", "/connect/connectors/history/config", {"behavior.on.null.values": "ignore"})
    readers.await_rows("db.history", lambda _: [{"slug": slug} for slug in ["p1", "p2", "p3", "p4", "p5", "p1", "p2", "p4", "new"]])


def run(checks: Checks, work: Path) -> None:
    with Shop() as shop, Node(work) as node:
        readers = Readers(f"{node.url}/iceberg")
        checks.check("plain: Debezium's events without schemas keep a copy equal", events_without_schemas_keep_a_copy_equal, node, shop, readers)
        checks.check("plain: a history stops at a tombstone until it is told to skip it", a_history_stops_at_a_tombstone_until_it_is_told_to_skip_it, node, readers)
