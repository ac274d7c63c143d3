"""Streams and plain connectors: kills, refusals, restores and ACLs."""
import base64
import json
import os
import ssl
import urllib.error
import urllib.request
from collections.abc import Callable
from datetime import datetime, timedelta
from decimal import Decimal
from pathlib import Path

from confluent_kafka import Producer
from formats import other_formats_are_written_as_they_are_read
from messages import protobuf_is_written_as_it_is_read
from readers import ALL, Oracle, Readers, Record
from waits import SecuredNode

from harness.results import Checks, eventually, must
from shop import PASSWORD, WAIT_S, Node

STREAM = ("CREATE STREAM clicks (id BIGINT, price DECIMAL(38, 18), seen TIMESTAMP, clock TIME, place STRUCT<city STRING, stops ARRAY<INT>>, "
          "counts MAP<STRING, INT>) WITH (KAFKA_TOPIC='clicks', PARTITIONS=3, VALUE_FORMAT='JSON');")
SINK = "CREATE SINK lake FROM clicks INTO 'iceberg:{}?commit-interval-ms=200&partition-by=hour(seen),bucket(id,2)' TABLE web.clicks;"
PLAIN = {"connector.class": "org.apache.iceberg.connect.IcebergSinkConnector", "topics": "events", "iceberg.tables": "web.events",
         "iceberg.tables.auto-create-enabled": "true", "iceberg.tables.evolve-schema-enabled": "true", "iceberg.catalog.type": "headwater",
         "iceberg.control.commit.interval-ms": "200", "key.converter": "org.apache.kafka.connect.storage.StringConverter",
         "value.converter": "org.apache.kafka.connect.json.JsonConverter"}
CONDITIONS: dict[str, Callable[[int], bool]] = {ALL: lambda _: True, "id = 17": lambda it: it == 17, "seen < '1970-01-01T00:00:00'": lambda it: it < 50}


def click(number: int) -> Record:
    seen = datetime(1970, 1, 1) + timedelta(seconds=number - 50, milliseconds=number)
    return {"id": number, "price": Decimal(f"{number}.123456789012345678"), "seen": seen.isoformat(), "clock": seen.time().isoformat(), "counts": {"a": number, "b": None},
            "place": {"city": f"c{number}", "stops": list(range(number % 3))}}


def clicks(count: int) -> Oracle:
    return lambda condition: [click(number) for number in range(count) if CONDITIONS[condition](number)]


def events(count: int) -> Oracle:
    return lambda _: [{"id": number} for number in range(count)]


def produce(node: Node, numbers: range) -> None:
    """Each record also has a twin in an aborted transaction."""
    producer = Producer({"bootstrap.servers": node.bootstrap, "transactional.id": "test", "log_level": 0})
    producer.init_transactions(WAIT_S)
    schema = {"type": "struct", "fields": [{"field": "id", "type": "int32"}]}
    for end in producer.abort_transaction, producer.commit_transaction:
        producer.begin_transaction()
        for number in numbers:
            # SQL writes a TIME as milliseconds.
            row = {**click(number), "clock": (number * 1001 - 50_000) % 86_400_000}
            producer.produce("clicks", json.dumps(row, default=str).replace(f'"{row["price"]}"', str(row["price"])), partition=number % 3)
            producer.produce("events", json.dumps({"schema": schema, "payload": {"id": number}}))
        producer.flush(WAIT_S)
        end(WAIT_S)


def create(node: Node, warehouse: Path) -> None:
    node.sql(STREAM)
    node.headwater("topics", "create", "events")
    produce(node, range(100))
    node.sql(SINK.format(warehouse))
    node.request("PUT", "/connect/connectors/plain/config", PLAIN | {"iceberg.catalog.warehouse": str(warehouse)})


def must_have(readers: Readers, count: int) -> None:
    readers.await_rows("web.clicks", clicks(count))
    readers.await_rows("web.events", events(count))


def kills_repeat_nothing(node: Node, readers: Readers) -> None:
    create(node, node.directory / "lake")
    count = 100
    for _ in range(int(os.environ.get("KILLS", "2"))):
        # The table's commit precedes that of the consumer's offsets by up to a second.
        produce(node, range(count, count + 100))
        count += 100
        eventually(lambda: must(readers.summary("web.clicks").get("total-records") == str(count), "no commit"), WAIT_S, 0.02)
        node.kill()
        node.start()

    produce(node, range(count, count + 100))
    must_have(readers, count + 100)
    readers.must_agree("web.clicks", clicks(count + 100), list(CONDITIONS)[1:])
    readers.must_agree("web.events", events(count + 100))
    node.headwater("connectors", "verify", "lake")

    node.sql("DROP SINK lake;")
    node.sql(SINK.format(node.directory / "lake"))
    produce(node, range(count + 100, count + 110))
    must_have(readers, count + 110)


def what_would_be_wrong_is_refused(node: Node) -> None:
    node.refuses("CREATE SINK other FROM clicks INTO 'iceberg:lake' TABLE web.events;", "this sink has not created it")
    node.refuses("CREATE SINK other FROM clicks INTO 'iceberg:elsewhere' TABLE web.events;", "in another location")
    node.refuses("CREATE SINK other FROM clicks INTO 'iceberg:../outside';", "is not allowed")
    node.refuses("CREATE SINK other FROM clicks INTO 'iceberg:lake?partition-by=day(id)';", "cannot be applied")
    node.refuses("CREATE SINK other FROM clicks INTO 'iceberg:lake?partitions=id';", "unknown parameter")
    node.refuses(f"CREATE SINK other FROM clicks INTO 'iceberg:lake?s3.secret-access-key={PASSWORD}';", "Write credentials as")
    node.refuses("ALTER SINK lake REPAIR;", "is not written again")

    table = "CREATE TABLE {} (id INT PRIMARY KEY, rate DECIMAL({})) WITH (KAFKA_TOPIC='{}', PARTITIONS=1, VALUE_FORMAT='JSON');"
    node.sql(table.format("rates", "60, 30", "rates") + table.format("sums", "60, 2", "sums"))
    node.refuses("CREATE SINK other FROM rates INTO 'iceberg:lake';", "CAST(rate AS NUMERIC(38, 20))")
    node.sql(f"CREATE SINK other FROM sums INTO 'iceberg:lake'; INSERT INTO sums VALUES (1, {'9' * 37}.00);")
    node.problem("DESCRIBE SINK other;", "column rate", "casts the column")

    node.sql("CREATE MATERIALIZED VIEW counted AS SELECT count(*) AS n FROM clicks; CREATE STREAM copied WITH (KAFKA_TOPIC='copied') AS SELECT id FROM clicks;")
    view_topic = next(word for word in node.headwater("topics").split() if "counted" in word.lower() and not word.startswith("_"))
    for topic, reason in (view_topic, "holds the view"), ("copied", "results of the query"), ("clicks", "may not be included"):
        node.refuses(f"CREATE SINK letters FROM clicks INTO 'iceberg:lake?dead-letter-topic={topic}';", reason)

    status, _ = node.exchange("POST", "/iceberg/v1/namespaces/web/tables/clicks", {"requirements": [], "updates": []})
    must(status == 403, f"a commit to the catalog gives {status}")


def a_missed_field_is_a_difference(node: Node, readers: Readers) -> None:
    node.sql("CREATE STREAM styled (`orderId` INT) WITH (KAFKA_TOPIC='styled', PARTITIONS=1, VALUE_FORMAT='JSON'); INSERT INTO styled VALUES (1);"
             "CREATE STREAM missed (order_id INT) WITH (KAFKA_TOPIC='styled', VALUE_FORMAT='JSON'); CREATE SINK missed FROM missed INTO 'iceberg:lake' TABLE web.missed;")
    must("1 row" in node.sql("SELECT * FROM missed WHERE order_id IS NULL;"), "a SELECT reads the field")
    readers.await_rows("web.missed", lambda _: [{"order_id": None}])
    must("order_id" in (output := node.headwater("connectors", "verify", "missed", codes=(1,))), output)


def an_empty_topic_empties_its_table(node: Node, readers: Readers) -> None:
    node.sql("CREATE TABLE names (id INT PRIMARY KEY, name STRING) WITH (KAFKA_TOPIC='names', PARTITIONS=2, VALUE_FORMAT='JSON');"
             "INSERT INTO names VALUES (0, 'a'); CREATE SINK names FROM names INTO 'iceberg:lake' TABLE web.names;")
    readers.await_rows("web.names", events(1))

    node.sql("DROP SINK names; CREATE TABLE nothing (id INT PRIMARY KEY, name STRING) WITH (KAFKA_TOPIC='nothing', PARTITIONS=2, VALUE_FORMAT='JSON');"
             "CREATE SINK emptied FROM nothing INTO 'iceberg:lake' TABLE web.names;")
    readers.await_rows("web.names", events(0))


def run(checks: Checks, work: Path) -> None:
    with Node(work) as node:
        readers = Readers(f"{node.url}/iceberg")
        checks.check("streams: kills and a return to the table repeat nothing", kills_repeat_nothing, node, readers)
        checks.check("streams: a sink with an empty topic removes the stale rows", an_empty_topic_empties_its_table, node, readers)
        checks.check("streams: Protobuf is written as a SELECT reads it", protobuf_is_written_as_it_is_read, node, readers)
        checks.check("streams: so are the other formats, and headers", other_formats_are_written_as_they_are_read, node, readers)
        checks.check("streams: verify finds a field that misses its column", a_missed_field_is_a_difference, node, readers)
        checks.check("streams: what would be wrong is refused", what_would_be_wrong_is_refused, node)


def must_be_stale(node: Node, name: str) -> None:
    def look() -> None:
        tasks = node.request("GET", f"/connect/connectors/{name}/status")["tasks"]
        must(tasks and "writes and deletes nothing" in tasks[0].get("trace", ""), f"{name} has {tasks}")
    eventually(look, WAIT_S, 0.3)


def a_copy_waits_for_its_adoption(work: Path) -> None:
    backup, warehouse = str(work / "backup"), work / "lake"
    original, copy = Node(work), Node(work / "copy")
    copy.command = [word.replace(f"paths={copy.directory}", f"paths={work}") for word in copy.command]
    with original, copy:
        create(original, warehouse)
        must_have(Readers(f"{original.url}/iceberg"), 100)
        produce(original, range(100, 150))
        original.headwater("backup", backup)

        # The table gets records that the backup lacks, at offsets that the copy will use again.
        produce(original, range(150, 200))
        must_have(Readers(f"{original.url}/iceberg"), 200)
        files = sorted(warehouse.rglob("*"))
        copy.headwater("restore", backup, "--execute")
        copy.shows("SHOW SINKS;", "PAUSED")
        must_be_stale(copy, "plain")
        status, _ = copy.exchange("GET", "/iceberg/v1/namespaces/web/tables/clicks")
        must(status == 400 and sorted(warehouse.rglob("*")) == files, f"the copy serves the table with {status}, or has changed files")

        produce(copy, range(200, 250))
        copy.sql("ALTER SINK lake ADOPT;")
        copy.request("PATCH", "/connect/connectors/plain/config", {"iceberg.adoption": "first"})
        for table in "clicks", "events":
            eventually(lambda: copy.request("GET", f"/iceberg/v1/namespaces/web/tables/{table}"), WAIT_S, 0.3)
        readers = Readers(f"{copy.url}/iceberg")
        must_have(readers, 250)

        produce(original, range(900, 910))
        for name in "lake", "plain":
            must_be_stale(original, name)
        must_have(readers, 250)


def restore(checks: Checks, work: Path) -> None:
    checks.check("restore: a copy waits for its adoption, and then the original stops", a_copy_waits_for_its_adoption, work)


def the_catalog_follows_acls(node: SecuredNode) -> None:
    for name in "open", "closed":
        node.sql(f"CREATE STREAM {name}_events (id INT) WITH (KAFKA_TOPIC='{name}', PARTITIONS=1, VALUE_FORMAT='JSON');"
                 f"CREATE SINK {name}_lake FROM {name}_events INTO 'iceberg:lake' TABLE web.{name};")
    authority = node.directory / "data/authority.pem"
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=authority)))
    node.become_reader("open")

    def get(path: str, password: str = PASSWORD) -> tuple[int, str]:
        headers = {"Authorization": "Basic " + base64.b64encode(f"ann:{password}".encode()).decode()}
        try:
            with opener.open(urllib.request.Request(f"{node.url}/iceberg/v1/namespaces/web/{path}", headers=headers), timeout=60) as response:
                return response.status, response.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, ""

    eventually(lambda: must(get("tables/open")[0] == 200, "the reader cannot load the table of its topic"), WAIT_S, 0.5)
    must([it["name"] for it in json.loads(get("tables")[1])["identifiers"]] == ["open"], f"the reader lists {get('tables')}")
    must((get("tables/closed")[0], get("tables/open", "wrong")[0]) == (404, 401), "a table is served without READ or without a password")


def secured(checks: Checks, work: Path) -> None:
    with SecuredNode(work) as node:
        checks.check("secured: the catalog shows a table only to readers of its input", the_catalog_follows_acls, node)
