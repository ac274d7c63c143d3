"""Has a release write the archives `exact-copy`, `exports`, `joins`, `reports`, `views`, `pipeline` and `shop`.

usage: make_with_input.py HEADWATER RELEASE [NAME…]

The archives go into the folder RELEASE beside this script, and those that exist are kept. Each has
the file `input.jsonl` with the records that librdkafka sent, from which the tests compute what they
expect. Needs confluent-kafka, GNU tar and zstd.

`pipeline` and `shop` have the rows of their database instead. They also need psql, and in DB_ADDRESS
the address of an empty PostgreSQL server with wal_level=logical, whose user `postgres` needs no
password. `shop` mounts its directory at /mnt, so run it with `unshare -Urm`.
"""

import base64
import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator, Sequence
from contextlib import chdir, contextmanager
from pathlib import Path
from typing import Any

from confluent_kafka import Message, Producer

HEADWATER = Path(sys.argv[1]).resolve()
RELEASE = Path(__file__).resolve().parent / sys.argv[2]
TIMEOUT_S = 60
# The records are years old from the start, so a test that depends on their age fails at once.
FIRST_TIMESTAMP_MS = 1_700_000_000_000
DAY_MS = 86_400_000
SETTINGS = [
    "log.retention.ms=-1",
    # The changelogs of windows have their own retention time, which these records have exceeded.
    "log.initial.task.delay.ms=86400000",
    "offsets.topic.num.partitions=1",
    "transaction.state.log.num.partitions=1",
    "headwater.metrics.listener=off",
]


def headwater(*arguments: str) -> bytes:
    return subprocess.check_output([HEADWATER, *arguments], stdin=subprocess.DEVNULL, timeout=TIMEOUT_S)


def wait_until(what: str, holds: Callable[[], bool]) -> None:
    deadline = time.monotonic() + TIMEOUT_S
    while not holds():
        if time.monotonic() > deadline:
            raise TimeoutError(what)
        time.sleep(0.5)


def free_address() -> str:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return f"127.0.0.1:{probe.getsockname()[1]}"


def to_base64(data: bytes | None) -> str | None:
    return None if data is None else base64.b64encode(data).decode()


@contextmanager
def killed_afterwards(*arguments: str) -> Iterator[None]:
    """Runs a command in the background, and then sends SIGKILL to it and its children."""
    process = subprocess.Popen([HEADWATER, *arguments], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, start_new_session=True)
    try:
        yield
    finally:
        # A node's services would shut down cleanly if they outlived it.
        os.kill(process.pid, signal.SIGSTOP)
        for children in Path(f"/proc/{process.pid}/task").glob("*/children"):
            for child in children.read_text().split():
                os.kill(int(child), signal.SIGKILL)
        process.kill()
        process.wait()


class Node:
    """The clients of a running node."""

    def __init__(self, address: str) -> None:
        self.address = address
        self.timestamp_ms = FIRST_TIMESTAMP_MS
        self.producer_settings = {"bootstrap.servers": address, "partitioner": "murmur2", "compression.type": "lz4"}

    def run(self, words: str, *more: str) -> bytes:
        return headwater(*words.split(), *more, "--bootstrap-server", self.address)

    def records(self, topic: str) -> list[dict[str, Any]]:
        return [json.loads(line) for line in self.run(f"consume {topic} --raw --format json").splitlines()]

    def send(self, topic: str, records: Sequence[dict[str, Any]], transaction: str | None = None) -> None:
        """Sends records and adds them to `input.jsonl`. `transaction` is "commit" or "abort"."""
        producer = Producer(self.producer_settings | ({"transactional.id": "writer"} if transaction else {}))
        if transaction:
            producer.init_transactions(TIMEOUT_S)
            producer.begin_transaction()

        delivered: dict[int, Message] = {}
        for index, record in enumerate(records):
            def on_delivery(_error: object, message: Message, index: int = index) -> None:
                delivered[index] = message

            producer.produce(topic, **record, timestamp=self.timestamp_ms + index, on_delivery=on_delivery)
        producer.flush(TIMEOUT_S)
        if transaction:
            {"commit": producer.commit_transaction, "abort": producer.abort_transaction}[transaction](TIMEOUT_S)

        with open("input.jsonl", "a") as file:
            for index, record in enumerate(records):
                assert delivered[index].error() is None, delivered[index].error()
                line = {
                    "topic": topic,
                    "partition": delivered[index].partition(),
                    "offset": delivered[index].offset(),
                    "timestamp": self.timestamp_ms + index,
                    "key": to_base64(record["key"]),
                    "value": to_base64(record["value"]),
                    "headers": [[name, to_base64(value)] for name, value in record.get("headers", [])],
                    "aborted": transaction == "abort",
                }
                print(json.dumps(line), file=file)
        self.timestamp_ms += len(records)


@contextmanager
def running_node(directory: str, services: str = "off", cleaner_backoff_ms: int = DAY_MS, more_options: str = "") -> Iterator[Node]:
    overrides = [f"--override={setting}" for setting in [*SETTINGS, f"log.cleaner.backoff.ms={cleaner_backoff_ms}"]]
    port = Path("port")
    options = f"--data {directory} --listen 127.0.0.1:0 --port-file {port} --services {services} {more_options}"
    with killed_afterwards("--log", "warn", "start", *options.split(), *overrides):
        wait_until("the node is ready", port.exists)
        node = Node(f"127.0.0.1:{port.read_text().strip()}")
        port.unlink()
        yield node


def fill_with_gaps(source: Node, topic: str, is_compacted: bool) -> None:
    def batch(keys: range, value: bytes | None) -> list[dict[str, Any]]:
        return [{"key": b"k%d" % key, "value": value, "headers": [("number", b"%d" % key)]} for key in keys]

    compaction = f"-c cleanup.policy=compact -c segment.ms=1 -c min.cleanable.dirty.ratio=0 -c delete.retention.ms={365_000 * DAY_MS}"
    source.run(f"topics create {topic} --partitions 1 -c retention.ms=-1 {compaction if is_compacted else ''}")

    # Compaction removes the whole first batch, and every other record of the second.
    source.send(topic, batch(range(10), b"replaced"))
    source.send(topic, batch(range(20), b"plain"))
    source.send(topic, batch(range(1, 20, 2), b"committed"), "commit")
    source.send(topic, batch(range(30), b"aborted"), "abort")
    source.send(topic, batch(range(20, 25), b"committed later"), "commit")
    source.send(topic, batch(range(4, 5), None))
    source.send(topic, batch(range(25, 26), b"last"))

    if is_compacted:
        # The marker starts a new segment, so that the others can be compacted. The copy ends in an empty batch.
        source.send(topic, batch(range(3), b"aborted"), "abort")
        wait_until("each key has one record", lambda: len(source.records(topic)) == 26)

    source.run(f"kafka-consumer-groups --reset-offsets --group {topic}-readers --topic {topic} --to-offset 45 --execute")


def exact_copy() -> None:
    with running_node("source", cleaner_backoff_ms=500) as source, running_node("target") as target:
        for topic in ["promoted", "mirrored", "uncompacted"]:
            fill_with_gaps(source, topic, is_compacted=topic != "uncompacted")

        mirror = ["mirror", "--from", source.address, "--to", target.address, "--exact"]
        headwater(*mirror, "--until-ready", "--verify")
        headwater(*mirror, "--topic", "promoted", "--switch", "--execute")


# Each schema has the topic of its file's stem, and they get the ids 1 to 3.
SCHEMAS = {
    "avro.avsc": json.dumps({
        "type": "record",
        "name": "Item",
        "fields": [{"name": "count", "type": ["int", "long"]}, {"name": "data", "type": "bytes"}],
    }),
    "protobuf.proto": 'syntax = "proto3"; message Item { int64 count = 1; bytes data = 2; }',
    "json.json": '{"type":"object","properties":{"count":{"type":"integer"}}}',
}
# The values behind the schema id. Avro has 5 in each branch of the union.
ENCODED = {
    "avro": [b"\x00\x0a\x04\xff\x00", b"\x02\x0a\x00"],
    "protobuf": [b"\x00\x08\x05\x12\x02\xff\x00", b"\x00\x08\x06"],
    "json": [b'{"count":5}', b'{"count":9007199254740993}'],
}


def exports() -> None:
    services = free_address()
    with running_node("../node", services) as node:
        contents = [None, b"", b"null", b"42", b'"quoted"', 'Grüße, "a"\r\nb'.encode(), b'{ "b": 1.0,\n "a": [] }', bytes(range(256))]
        node.run("topics create text --partitions 1")
        node.send("text", [{"key": b"k%d" % index, "value": value} for index, value in enumerate([b"plain", contents[5], b"a;b\tc"])])

        for schema_id, (file, schema) in enumerate(SCHEMAS.items(), 1):
            topic = Path(file).stem
            values = [b"\0" + schema_id.to_bytes(4) + value for value in ENCODED[topic]]
            Path(file).write_text(schema)
            node.run(f"schemas register {topic}-value {file}")
            node.run(f"topics create {topic} --partitions 1")
            node.send(topic, [{"key": None, "value": value} for value in values])
            Path(f"{topic}.decoded").write_bytes(node.run(f"consume {topic} --decode"))
            contents += values

        # Only the bytes of an export keep an unknown Protobuf field and an unknown schema id.
        contents += [b"\0\0\0\0\x02\x00\x08\x07\x48\x01", b"\0\0\0\0\x63unknown"]
        records = [
            {"partition": index % 3, "key": contents[index - 1], "value": value, "headers": [("h", value), ("h", b"again")]}
            for index, value in enumerate(contents)
        ]
        node.run("topics create mixed --partitions 3")
        node.send("mixed", records)
        node.send("mixed", [{"key": b"k", "value": b"aborted"}], "abort")
        node.send("mixed", [{"key": b"k", "value": b"committed"}], "commit")
        wait_until("the commit marker is written", lambda: len(node.records("mixed")) == len(records) + 1)

        Path("consume.jsonl").write_bytes(node.run("consume mixed --format json"))
        Path("consume-raw.jsonl").write_bytes(node.run("consume mixed --format json --raw"))
        for topic, extension in [("mixed", "jsonl"), ("text", "csv")]:
            with urllib.request.urlopen(f"http://{services}/api/topics/{topic}/download?format={extension}", timeout=TIMEOUT_S) as response:
                Path(f"download.{extension}").write_bytes(response.read())


# Every source has the same columns. `ref` is the key of a customer.
SOURCES = {"orders": "STREAM", "payments": "STREAM", "customers": "TABLE", "profiles": "TABLE", "accounts": "TABLE"}
WINDOW = "WITHIN 1 HOUR GRACE PERIOD 10 MINUTES"
JOINS = {
    "stream_stream": ("STREAM", "l.id", f"orders l JOIN payments r {WINDOW} ON l.id = r.id"),
    "stream_stream_left": ("STREAM", "l.id", f"orders l LEFT JOIN payments r {WINDOW} ON l.id = r.id"),
    "stream_table": ("STREAM", "l.ref", "orders l LEFT JOIN customers r ON l.ref = r.id"),
    "table_table": ("TABLE", "l.id", "profiles l JOIN customers r ON l.id = r.id"),
    "foreign_key": ("TABLE", "l.id", "accounts l JOIN customers r ON l.ref = r.id"),
}


def create_joins(node: Node) -> None:
    script = "SET 'auto.offset.reset' = 'earliest';\n"
    for name, kind in SOURCES.items():
        columns = f"id STRING {'PRIMARY KEY' if kind == 'TABLE' else 'KEY'}, ref STRING, label STRING"
        script += f"CREATE {kind} {name} ({columns}) WITH (kafka_topic='{name}', partitions=2, value_format='JSON');\n"
    for name, (kind, key, join) in JOINS.items():
        script += f"CREATE {kind} {name} WITH (kafka_topic='{name}') AS SELECT {key}, l.label AS a, r.label AS b FROM {join};\n"

    Path("joins.sql").write_text(script)
    node.run("sql -e", script)


def joins() -> None:
    with running_node("node", free_address()) as node:
        def send(topic: str, ids: range, is_deletion: bool = False) -> None:
            rows = {key: json.dumps({"ref": str(key % 25), "label": f"old {topic} {key}"}).encode() for key in ids}
            node.send(topic, [{"key": b"%d" % key, "value": None if is_deletion else row} for key, row in rows.items()])

        def count(topic: str) -> int:
            records = node.records(topic)
            if JOINS[topic][0] == "STREAM":
                return len(records)
            return sum(value is not None for value in {record["key"]: record["value"] for record in records}.values())

        def wait_for_rows(**counts: int) -> None:
            wait_until(f"the joins have {counts}", lambda: all(count(topic) == rows for topic, rows in counts.items()))

        create_joins(node)
        send("customers", range(20))
        send("profiles", range(10, 25))
        send("accounts", range(50))
        send("orders", range(30))
        send("payments", range(20, 40))
        wait_for_rows(stream_stream=10, stream_stream_left=10, stream_table=30, table_table=10, foreign_key=40)

        # Let the local state reach the disk, and change it again just before the kill.
        time.sleep(70)
        send("customers", range(18, 20), is_deletion=True)
        send("payments", range(15, 20))
        wait_for_rows(stream_stream=15, stream_stream_left=15, table_table=8, foreign_key=36)


REPORTED_QUERIES = """SET 'auto.offset.reset' = 'earliest';
CREATE TABLE scores (player STRING PRIMARY KEY, team STRING, points INT) WITH (kafka_topic='scores', partitions=2, value_format='JSON');
CREATE TABLE best WITH (kafka_topic='best', key_format='JSON') AS SELECT team, place, player FROM (
  SELECT team, player, ROW_NUMBER() OVER (PARTITION BY team ORDER BY points DESC) AS place FROM scores) WHERE place <= 2;
CREATE STREAM amounts (amount INT, parts INT) WITH (kafka_topic='amounts', partitions=1, value_format='JSON');
CREATE STREAM squares WITH (kafka_topic='squares') AS SELECT amount * amount AS square, amount / parts AS part FROM amounts;
"""


def open_gap(node: Node, name: str) -> None:
    """Starts a file source, and recreates its topic."""
    Path("node.services/connect-files").mkdir(parents=True, exist_ok=True)
    Path("node.services/connect-files", name).write_text("lost\n")
    config = {"connector.class": "FileStreamSource", "file": name, "topic": name}
    Path(f"{name}.json").write_text(json.dumps({"name": name, "config": config}))

    node.run(f"topics create {name}")
    node.run(f"connectors apply {name}.json")
    wait_until("the line is written", lambda: len(node.records(name)) == 1)

    # The worker has to store the topic's id and the task's offset first.
    time.sleep(65)
    node.run(f"kafka-topics --delete --topic {name}")
    node.run(f"kafka-topics --create --if-not-exists --topic {name}")
    wait_until("the gap is open", lambda: b"to acknowledge it" in node.run(f"connectors status {name}"))


def reports() -> None:
    services = free_address()
    with running_node("node", services) as node:
        Path("queries.sql").write_text(REPORTED_QUERIES)
        node.run("sql --file queries.sql")

        rows = {f"p{number}": {"team": f"t{number % 2}", "points": 10 * number} for number in range(10)}
        node.send("scores", [{"key": player.encode(), "value": json.dumps(row).encode()} for player, row in rows.items()])
        node.send("amounts", [{"key": None, "value": b'{"amount":100000,"parts":0}'}])
        wait_until("both queries have results", lambda: len(node.records("best")) >= 4 and len(node.records("squares")) == 1)

        open_gap(node, "acknowledged")
        node.run("connectors acknowledge acknowledged --all")
        open_gap(node, "open")

        for name in ["acknowledged", "open"]:
            with urllib.request.urlopen(f"http://{services}/connect/connectors/{name}/gaps", timeout=TIMEOUT_S) as response:
                Path(f"{name}.gaps").write_bytes(response.read())


VIEWS = """
CREATE TABLE teams (id STRING PRIMARY KEY, city STRING) WITH (kafka_topic='teams', partitions=2, value_format='JSON');
CREATE TABLE players (id STRING PRIMARY KEY, team STRING, points INT) WITH (kafka_topic='players', partitions=2, value_format='JSON');
CREATE MATERIALIZED VIEW cities WITH (kafka_topic='cities') AS
  SELECT t.city, COUNT(p.id) AS players, SUM(p.points) AS total, MAX(p.points) AS most
  FROM teams t LEFT JOIN players p ON p.team = t.id GROUP BY t.city;
CREATE MATERIALIZED VIEW best WITH (kafka_topic='best') AS SELECT id, points FROM players ORDER BY points DESC LIMIT 3;
"""


def views() -> None:
    with running_node("node", free_address()) as node:
        def send(topic: str, rows: dict[int, dict[str, Any] | None]) -> None:
            node.send(topic, [{"key": b"%d" % key, "value": json.dumps(row).encode() if row else None} for key, row in rows.items()])

        def wait_for(query: str, number: int) -> None:
            wait_until(f"{query} gives {number}", lambda: node.run("sql --format csv -e", query).split()[-1] == b"%d" % number)

        Path("views.sql").write_text(VIEWS)
        node.run("sql --file views.sql")
        send("teams", {number: {"city": f"city {number % 3}"} for number in range(7)})
        send("players", {number: {"team": str(number % 8), "points": number} for number in range(40)})
        wait_for("SELECT SUM(players) FROM cities", 35)

        # Let the local state reach the disk, and change it again just before the kill.
        time.sleep(70)
        send("players", {38: None})
        wait_for("SELECT SUM(players) FROM cities", 34)
        wait_for("SELECT SUM(points) FROM best", 39 + 37 + 36)


PIPELINE_TABLES = """
CREATE TABLE accounts (id INT PRIMARY KEY, name TEXT, hash TEXT, balance NUMERIC(10, 2), opened TIMESTAMP);
CREATE TABLE words (id INT PRIMARY KEY, "a b" INT, a_b INT);
CREATE TABLE notes (id INT PRIMARY KEY, note TEXT, hash TEXT);
INSERT INTO accounts SELECT n, 'name ' || n, 'bcrypt-secret', 100, '2023-11-14 22:13:20' FROM generate_series(1, 5) n;
INSERT INTO words VALUES (1, 2, 3);
INSERT INTO notes VALUES (1, 'public', 'bcrypt-secret');
"""
PIPELINE = {
    "shop.sql": """CREATE SOURCE shop FROM 'postgresql://postgres@${env:DB_ADDRESS}/postgres'
  FOR TABLES (accounts (id, name, balance, opened), words, notes (id, note));
CREATE MATERIALIZED VIEW balances AS SELECT id, name, balance, opened FROM accounts;
CREATE MATERIALIZED VIEW total AS SELECT COUNT(*) AS accounts, SUM(balance) AS total, MAX(balance) AS most FROM balances;
CREATE INDEX by_balance ON balances (balance DESC);
CREATE SINK report FROM total INTO 'sqlite:report.db';
""",
    "resources.yaml": """apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata: {name: ledger}
spec: {partitions: 1, config: {headwater.delete.protection: true}}
---
apiVersion: headwater/v1
kind: Subject
metadata: {name: entries-value}
spec: {compatibility: FULL, type: AVRO, schema: '"string"'}
---
apiVersion: headwater/v1
kind: Group
metadata: {name: invoices}
spec: {config: {share.auto.offset.reset: earliest}}
""",
}


def psql(statements: str) -> str:
    return subprocess.check_output(["psql", "-qAtX", "-F,", f"postgresql://postgres@{os.environ['DB_ADDRESS']}/postgres", "-c", statements], text=True)


def pipeline() -> None:
    # A first start that cannot apply its definition leaves the marker for the next one.
    Path("definition").mkdir()
    Path("definition/resources.yaml").write_text(PIPELINE["resources.yaml"].partition("---")[0].replace("partitions", "replicas: 2, partitions"))
    failed = subprocess.run([HEADWATER, "start", "--data=unapplied", "--listen=127.0.0.1:0", "--services=off", "--apply=definition"],
                            timeout=TIMEOUT_S, check=False)
    assert failed.returncode == 1 and Path("unapplied/.headwater_apply").exists()

    psql(PIPELINE_TABLES)
    for name, text in PIPELINE.items():
        Path("definition", name).write_text(text)
    allowed = "--override=headwater.connect.allowed.paths=. --override=headwater.connect.allowed.variables=DB_*"
    with running_node("node", free_address(), more_options=f"--apply definition {allowed}") as node:
        def wait_for(statement: str, text: str) -> None:
            wait_until(f"{statement} shows {text}", lambda: text.encode() in node.run("sql --format csv -e", statement))

        def transfer(amount: int) -> None:
            psql(f"UPDATE accounts SET balance = balance - {amount} WHERE id = 1; UPDATE accounts SET balance = balance + {amount} WHERE id = 2")

        # The repair of the key's new type writes tombstones for the former keys.
        wait_for("SELECT * FROM total", "5,500.00,100.00")
        psql("ALTER TABLE accounts ALTER id TYPE BIGINT")
        wait_until("the former keys are gone", lambda: node.run("consume shop.public.accounts --raw --format json").count(b"repair.former.key") == 5)
        transfer(10)
        wait_for("SELECT * FROM total", "5,500.00,110.00")

        psql("ALTER TABLE notes DROP note; ALTER TABLE notes RENAME hash TO note; UPDATE notes SET id = 2")
        wait_until("the table has stopped", lambda: b"Changes of public.notes are skipped" in node.run("connectors status shop"))

        # The views have yet to reach the last cuts.
        node.run("sql -e", "PAUSE ALL")
        time.sleep(3)
        transfer(20)
        transfer(30)
        wait_for("SELECT MAX(balance) FROM accounts", "160.00")
        Path("accounts.csv").write_text(psql("SELECT id, name, balance FROM accounts ORDER BY balance DESC, id"))


SHOP_TABLES = """
CREATE SCHEMA sales;
CREATE SCHEMA archive;
CREATE TABLE customers (id INT PRIMARY KEY, name TEXT, plan TEXT DEFAULT 'free');
CREATE TABLE archive.customers (id INT PRIMARY KEY, name TEXT);
CREATE TABLE sales."Orders" (id INT PRIMARY KEY, "customerId" INT, "Total" NUMERIC(10, 2), "isPaid" BOOLEAN);
INSERT INTO customers VALUES (1, 'ann', 'pro'), (2, 'Ann', 'pro'), (3, 'bob', 'free');
INSERT INTO archive.customers VALUES (1, 'former');
INSERT INTO sales."Orders" SELECT n, n % 3 + 1, n * 1.25, n % 2 = 0 FROM generate_series(1, 12) n;
"""
SHOP_REVENUE = 'SELECT c.name, SUM(o."Total") AS total FROM customers c JOIN sales."Orders" o ON o."customerId" = c.id GROUP BY c.name'
SHOP_STATEMENTS = f"""
CREATE SOURCE shop FROM 'postgresql://postgres@${{env:DB_ADDRESS}}/postgres'
  FOR TABLES (customers, archive.customers AS former_customers, sales."Orders");
CREATE MATERIALIZED VIEW revenue AS {SHOP_REVENUE};
CREATE MATERIALIZED VIEW "PaidOrders" AS SELECT id, "Total" FROM sales."Orders" WHERE "isPaid";
CREATE INDEX by_total ON revenue (total DESC);
CREATE SINK report FROM revenue INTO 'sqlite:report.db';
CREATE SINK lake FROM "PaidOrders" INTO 'iceberg:lake' TABLE shop.paid;
CREATE STREAM clicks (page VARCHAR, ms INT) WITH (kafka_topic='clicks', value_format='JSON', partitions=1);
SET 'auto.offset.reset'='earliest';
CREATE TABLE pages AS SELECT page, COUNT(*) AS n, SUM(ms) / COUNT(*) AS mean FROM clicks GROUP BY page;
"""


def shop_connectors() -> dict[str, dict[str, str]]:
    """Each has only the settings without which it does not start."""
    host, port = os.environ["DB_ADDRESS"].split(":")
    return {
        "capture": {"connector.class": "io.debezium.connector.postgresql.PostgresConnector", "plugin.name": "pgoutput", "database.hostname": host,
                    "database.port": port, "database.user": "postgres", "database.dbname": "postgres", "topic.prefix": "plain"},
        "copy": {"connector.class": "io.debezium.connector.jdbc.JdbcSinkConnector", "topics": "plain.public.customers",
                 "connection.url": "jdbc:sqlite:copy.db", "schema.evolution": "basic"},
        "lines": {"connector.class": "FileStreamSource", "file": "lines.txt", "topic": "lines"},
    }


def shop() -> None:
    # An Iceberg table's metadata has absolute paths.
    subprocess.run(["mount", "--bind", ".", "/mnt"], check=True)
    psql(SHOP_TABLES)

    allowed = "--override=headwater.connect.allowed.variables=DB_*"
    with chdir("/mnt"), running_node("node", "127.0.0.1:9021", more_options=allowed) as node:
        def wait_for(statement: str, text: str) -> None:
            wait_until(f"{statement} shows {text}", lambda: text.encode() in node.run("sql --format csv -e", statement))

        def is_verified(sink: str) -> bool:
            verify = [str(HEADWATER), "connectors", "verify", sink, "--bootstrap-server", node.address]
            return subprocess.run(verify, capture_output=True, check=False).returncode == 0

        node.run("sql -e", SHOP_STATEMENTS)
        node.run("sql -e", "INSERT INTO clicks VALUES ('home', 2); INSERT INTO clicks VALUES ('home', 3);")
        Path("node.services/connect-files/lines.txt").write_text("one\ntwo\n")
        for name, settings in shop_connectors().items():
            request = urllib.request.Request(f"http://127.0.0.1:9021/connect/connectors/{name}/config", json.dumps(settings).encode(),
                                             {"Content-Type": "application/json"}, method="PUT")
            urllib.request.urlopen(request, timeout=TIMEOUT_S).close()

        wait_for("SELECT SUM(total) FROM revenue", "97.50")
        wait_for("SELECT n, mean FROM pages", "2,2")
        wait_until("the sinks have their rows", lambda: is_verified("report") and is_verified("lake"))
        # The plain sink commits its offsets once a minute.
        time.sleep(70)

        # The views and the plain sink have yet to process these changes.
        node.run("sql -e", "PAUSE ALL")
        node.run("connectors pause copy")
        time.sleep(3)
        psql("""INSERT INTO customers VALUES (4, 'cy', 'pro'); UPDATE sales."Orders" SET "customerId" = 4, "isPaid" = true WHERE id = 1""")
        psql("""DELETE FROM sales."Orders" WHERE id = 2; UPDATE sales."Orders" SET "Total" = 100 WHERE id = 4""")
        wait_until("the source has the changes", lambda: b"100.00" in node.run("consume shop.sales.Orders --decode"))
        wait_until("the plain source has the new row", lambda: len(node.records("plain.public.customers")) == 4)

        Path("revenue.csv").write_text(psql(SHOP_REVENUE + " ORDER BY total DESC"))
        Path("paid.csv").write_text(psql('SELECT id, "Total" FROM sales."Orders" WHERE "isPaid" ORDER BY id'))


def main() -> None:
    RELEASE.mkdir(exist_ok=True)
    for name, write in {"exact-copy": exact_copy, "exports": exports, "joins": joins, "reports": reports, "views": views,
                        "pipeline": pipeline, "shop": shop}.items():
        archive = RELEASE / f"{name}.tar.zst"
        if archive.exists() or name not in (sys.argv[3:] or [name]):
            continue

        with tempfile.TemporaryDirectory() as work:
            os.environ["HEADWATER_RUN_DIR"] = f"{work}/run"
            folder = Path(work, name)
            folder.mkdir()
            with chdir(folder):
                write()

            options = ["--sparse", "--sort=name", "--owner=0", "--group=0", "--numeric-owner", "--use-compress-program=zstd -19"]
            subprocess.run(["tar", *options, "-cf", archive, "-C", folder, *sorted(os.listdir(folder))], check=True)
        print(archive)


main()
