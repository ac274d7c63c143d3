"""Connectors, a query and an Iceberg sink that the last release creates with its defaults, for the rolling upgrade of mixed_releases.py."""
import json
import subprocess

from shop import PASSWORD, WAIT_S, Node, Shop

from harness.paths import HEADWATER
from harness.results import eventually, must

# A part of a finding's title, and an object that it must name.
LISTED = [("a source repairs a gap", "plain-source"), ("without insert.mode stops at an update", "plain-sink"),
          ("stops a query without a dead-letter topic", "CTAS_CLICK_COUNTS"), ("a view with a row that it cannot compute", "REVENUE"),
          ("NUMERIC that has got more places", "shop"), ("a value that its column would round", "report"),
          ("an Iceberg sink of SQL stops at a number", "lake"), ("the offsets of an idle group", "1, 2, 3")]


def create(node: Node, shop: Shop) -> None:
    shop.sql("CREATE TABLE notes (id INT PRIMARY KEY, note TEXT); GRANT SELECT ON notes TO capture; CREATE PUBLICATION dbz_publication FOR TABLE notes")
    node.request("PUT", "/connect/connectors/plain-source/config", {
        "connector.class": "io.debezium.connector.postgresql.PostgresConnector", "plugin.name": "pgoutput", "database.hostname": "127.0.0.1",
        "database.port": str(shop.port), "database.dbname": "postgres", "database.user": "capture", "database.password": PASSWORD,
        "topic.prefix": "plain", "table.include.list": "public.notes"})
    node.request("PUT", "/connect/connectors/plain-sink/config", {
        "connector.class": "io.debezium.connector.jdbc.JdbcSinkConnector", "topics": "plain.public.notes", "schema.evolution": "basic",
        "connection.url": f"jdbc:postgresql://127.0.0.1:{shop.port}/postgres", "connection.username": "writer", "connection.password": PASSWORD})
    node.sql("CREATE STREAM clicks (page STRING KEY, note INT) WITH (KAFKA_TOPIC = 'clicks', VALUE_FORMAT = 'JSON', PARTITIONS = 3);"
             "CREATE TABLE click_counts AS SELECT page, SUM(note) + 1000 AS total FROM clicks GROUP BY page;"
             "CREATE SINK lake FROM clicks INTO 'iceberg:lake' TABLE web.clicks;")


def must_follow_a_note(node: Node, shop: Shop) -> None:
    [[note]] = shop.sql("INSERT INTO notes SELECT COUNT(*) + 1, 'new' FROM notes RETURNING id")
    node.sql(f"INSERT INTO clicks VALUES ('home', {note});")

    # Both connectors are at least once, and the sink only inserts.
    shop.must_equal("SELECT DISTINCT ON (id) id, note FROM writer.plain_public_notes ORDER BY id, note DESC", "TABLE notes")
    node.shows("SELECT total FROM click_counts WHERE page = 'home';", shop.sql("SELECT SUM(id) + 1000 FROM notes")[0][0])


def upgrade_changes(node: Node) -> list[dict[str, str]]:
    """What the `doctor` of this build lists."""
    command = [HEADWATER, "doctor", "--bootstrap-server", node.bootstrap, "--services-url", node.url, "--interval-s", "0", "--format", "json"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=WAIT_S, check=False)
    must(done.stdout and "an upgrade may change more" not in done.stderr, f"doctor exits with {done.returncode}: {done.stderr}")
    return [finding for finding in json.loads(done.stdout)["findings"] if finding["check"] == "upgrade-change"]


def must_be_listed(node: Node) -> None:
    changes = upgrade_changes(node)
    for title, name in LISTED:
        must(any(title in it["title"] and name in it["evidence"] for it in changes), f"doctor does not list '{title}' for {name}: {changes}")


def must_stop_and_continue_as_listed(node: Node, shop: Shop) -> None:
    eventually(lambda: node.headwater("connectors", "verify", "lake"), WAIT_S, 1)

    shop.sql("UPDATE notes SET note = 'updated' WHERE id = 1")
    eventually(lambda: must("insert.mode" in json.dumps(node.request("GET", "/connect/connectors/plain-sink/status")), "the sink runs"), WAIT_S, 0.5)
    node.request("PATCH", "/connect/connectors/plain-sink/config", {"insert.mode": "insert"})

    node.sql("DROP SINK lake;")
    subprocess.run([HEADWATER, "produce", "clicks", "--bootstrap-server", node.bootstrap, "--key-separator", ":"], input=b"home:no JSON\n",
                   capture_output=True, timeout=WAIT_S, check=True)
    query = node.problem("SHOW QUERIES;", "CTAS_CLICK_COUNTS", "ERROR")
    name = next(word for word in query.split() if word.startswith("CTAS_CLICK_COUNTS"))
    node.sql(f"ALTER QUERY {name} SET 'ksql.errors.policy' = 'skip';")
    must_follow_a_note(node, shop)
