"""`headwater connectors verify` against planted differences, and signals from Kafka."""
import contextlib
import json
import subprocess
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from harness import binlog
from harness.connect import Worker
from harness.databases import PostgreSQL
from harness.paths import HEADWATER
from harness.results import Checks, eventually, must
from harness.services import OPENER
from source import source_config

PATIENCE_S = 240
TOPIC = "checked.shop.items"


def headwater(*arguments: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
    return subprocess.run([HEADWATER, *arguments], input=stdin, capture_output=True, text=True, timeout=PATIENCE_S, check=False)


def verify(worker: Worker, name: str, *options: str, code: int = 0) -> dict[str, Any]:
    done = headwater("connectors", "verify", name, "--url", worker.url, "--format", "json", *options)
    must(done.returncode == code and done.stdout, f"verify {name} exits with {done.returncode}: {done.stdout[:3000]} {done.stderr}")
    return dict(json.loads(done.stdout))


def must_list(report: dict[str, Any], expected: dict[int, str]) -> None:
    found = {int(json.loads(it["key"])["id"]): " ".join([it["kind"], *it["columns"]]) for it in report["differences"]}
    must(found == expected, f"the report is {report}")


def sink_config(database: PostgreSQL | binlog.Server) -> dict[str, str]:
    url = "postgresql://127.0.0.1:{}/postgres?user=postgres" if isinstance(database, PostgreSQL) else "mysql://127.0.0.1:{}/test?user=root&useSSL=false"
    return {"connector.class": "io.debezium.connector.jdbc.JdbcSinkConnector", "connection.url": f"jdbc:{url.format(database.port)}", "insert.mode": "upsert",
            "primary.key.mode": "record_key", "delete.enabled": "true", "schema.evolution": "basic", "consumer.override.metadata.max.age.ms": "500"}


class Scenario:
    def __init__(self, database: PostgreSQL | binlog.Server, bootstrap: str, workers: list[Worker]) -> None:
        self.database = database
        self.bootstrap = bootstrap
        self.workers = workers
        self.worker = workers[0]
        settings = {"table.include.list": "shop.items,shop.keyless,shop.misspelled", "column.mask.with.3.chars": "shop.items.card", "signal.enabled.channels": "kafka",
                    "gaps.auto.repair": "false"}
        if isinstance(database, PostgreSQL):
            self.source = source_config(database, "checked", {**settings, "publication.autocreate.mode": "filtered",
                                                              "replica.identity.autoset.values": "shop.keyless:FULL"})
        else:
            self.source = binlog.source_config(database, bootstrap, "checked", settings)
        self.sink = {**sink_config(database), "topics": TOPIC, "collection.name.format": "shop.copied"}

    def configure(self, settings: dict[str, str]) -> None:
        self.worker.stop_connector("source")
        self.worker.put("source", self.source | settings)
        self.worker.request("PUT", "/connectors/source/resume")
        # The last poll of the previous task may get the first change.
        for _ in range(2):
            self.await_change()

    def await_change(self) -> None:
        """Returns when the source has written all earlier changes."""
        self.database.sql("UPDATE shop.items SET n = n + 1 WHERE id = 0")
        self.await_equal("id = 0")
        for worker in self.workers:
            self.await_tasks(worker)

    @staticmethod
    def await_tasks(worker: Worker) -> None:
        eventually(lambda: must(len(worker.owners()) == 2, "a task is not running"), PATIENCE_S)

    def rows(self, table: str, condition: str) -> list[list[str]]:
        return self.database.sql(f"SELECT id, n FROM shop.{table} WHERE {condition} ORDER BY id")

    def await_equal(self, condition: str = "true") -> None:
        def compare() -> None:
            for name in "source", "sink":
                self.worker.must_not_have_failed(name)
            must(self.rows("copied", condition) == expected, f"the copy differs where {condition}")
        expected = self.rows("items", condition)
        eventually(compare, PATIENCE_S, every=0.3)

    @contextlib.contextmanager
    def load(self) -> Iterator[None]:
        """Updates, deletes and inserts rows from 10 on."""
        def change() -> None:
            count = 0
            while not stop.wait(0.1):
                count += 1
                key = 20 + count % 20
                self.database.sql(f"UPDATE shop.items SET n = n + 1 WHERE id IN (10, 11); DELETE FROM shop.items WHERE id IN ({key}, {key + 1});"
                                  f"INSERT INTO shop.items VALUES ({key}, {count}, 'secret')")
        stop = threading.Event()
        with ThreadPoolExecutor() as pool:
            changes = pool.submit(change)
            try:
                yield
            finally:
                stop.set()
            changes.result()

    def start(self) -> None:
        self.database.sql("CREATE SCHEMA shop; CREATE TABLE shop.items (id int PRIMARY KEY, n int NOT NULL, card varchar(20)); CREATE TABLE shop.keyless (n int);"
                          "INSERT INTO shop.items VALUES " + ",".join(f"({key}, 0, 'secret')" for key in range(50) if key != 1))
        self.worker.put("source", self.source)
        self.worker.put("sink", self.sink)
        self.await_change()
        for worker in self.workers:
            report = verify(worker, "source", code=1)
            must(report["destinations"][TOPIC]["equal"] == 49 and not report["differences"], str(report))
            must("shop.keyless was not compared: it has no key." in report["notes"] and "shop.misspelled was not" in str(report["notes"]), str(report))
        self.source["table.include.list"] = "shop.items"
        self.source.pop("replica.identity.autoset.values", None)

    def repair(self) -> None:
        self.configure({"skipped.operations": "c,d,t"})
        self.database.sql("DELETE FROM shop.items WHERE id IN (2, 3); INSERT INTO shop.items VALUES (1, 1, 'secret'), (3, 1, 'secret')")
        self.await_change()
        self.configure({})
        planted = {1: "missing", 2: "extra", 3: "different n"}
        with self.load():
            must_list(verify(self.worker, "source", code=1), planted)
            must_list(verify(self.worker, "source", "--repair"), planted)
            must_list(verify(self.worker, "source"), {})
        self.await_equal()
        must(self.database.sql("SELECT DISTINCT card FROM shop.copied") == [["***"]], "a repair has bypassed the mask")

    def damaged_copy(self) -> None:
        self.database.sql("DELETE FROM shop.copied WHERE id = 4; UPDATE shop.copied SET n = 7 WHERE id = 5; INSERT INTO shop.copied VALUES (99, 0, '')")
        with self.load():
            must_list(verify(self.worker, "sink", code=1), {4: "missing", 5: "different n", 99: "extra"})
        text = headwater("connectors", "verify", "sink", "--url", self.worker.url).stdout
        must('different in shop.copied: {"id":"5"} n\n' in text and text.endswith("Differences: 3.\n"), text)
        must("Only a source" in headwater("connectors", "verify", "sink", "--repair", "--url", self.worker.url).stderr, "a sink accepts --repair")

    def signal(self, key: str, condition: str | None) -> None:
        value = {"type": "execute-snapshot", "data": {"data-collections": ["shop.items"], "additional-condition": condition}}
        self.produce("checked-signal", key, value)

    def produce(self, topic: str, key: str, value: object, *headers: str) -> None:
        done = headwater("kafka-console-producer", "--bootstrap-server", self.bootstrap, "--topic", topic, "--property", "parse.key=true",
                         "--property", f"parse.headers={bool(headers)}".lower(), stdin="\t".join([*headers, key, json.dumps(value)]) + "\n")
        must(done.returncode == 0, done.stderr)

    def suspect_topics(self) -> None:
        self.configure({"skipped.operations": "d,t"})
        self.database.sql("DELETE FROM shop.items WHERE id > 0")
        self.await_change()
        self.configure({})
        self.must_need_force("more keys would be deleted than the table has rows")
        self.await_equal("id < 99")
        # Another server's connector has the same names, but its run has written none of this table's keys.
        container = {"db": "postgres", "schema": "shop"} if isinstance(self.database, PostgreSQL) else {"db": "shop"}
        namesake = {"op": "c", "after": {"id": 76, "n": 0}, "source": {"name": "checked", "table": "items", **container}}
        self.produce(TOPIC, json.dumps({"schema": None, "payload": {"id": 76}}), {"schema": None, "payload": namesake}, "__debezium.context.runId:other")
        self.must_need_force("do not prove that they come from this table")
        event = {"op": "c", "after": {"id": 77, "n": 0}, "source": {"name": "checked", "db": "another", "table": "items"}}
        self.produce(TOPIC, json.dumps({"schema": None, "payload": {"id": 77}}), {"schema": None, "payload": event})
        self.must_need_force("is from another table or database")

    def must_need_force(self, reason: str) -> None:
        report = verify(self.worker, "source", "--repair", code=1)
        must(report["destinations"][TOPIC]["repaired"] == 0 and reason in str(report["notes"]), str(report))
        must(verify(self.worker, "source", "--repair", "--force")["differences"] == report["differences"], "the refused repair has written records")

    def signals(self) -> None:
        """A snapshot restores the rows 4 and 5 of the damaged copy."""
        allows_sql = "headwater.signal.kafka.conditions"
        self.signal("another", None)
        self.signal("checked", "id = 5")
        eventually(lambda: must(allows_sql in str(self.worker.task("source").get("warnings")), "no warning about the condition"), PATIENCE_S)
        self.await_change()
        self.configure({allows_sql: "true"})
        self.signal("checked", "id = 4")
        self.await_equal("id = 4")
        must(self.rows("copied", "id = 5") == [["5", "7"]], "a refused signal, or one for another connector, was obeyed")
        self.signal("checked", None)
        self.await_equal("id = 5")


class Migrations:
    """Schema changes of a table with three partitions, in Avro with the converter's default settings."""

    topic = "migrated.app.users"

    def __init__(self, database: PostgreSQL | binlog.Server, bootstrap: str, registry: str, worker: Worker) -> None:
        self.database, self.bootstrap, self.registry, self.worker = database, bootstrap, registry, worker
        avro = {f"{part}.converter{name}": value for part in ("key", "value")
                for name, value in {"": "io.confluent.connect.avro.AvroConverter", ".schema.registry.url": registry}.items()}
        settings = {**avro, "value.converter.ignore.default.for.nullables": "false", "table.include.list": "app.users", "gaps.auto.repair": "false"}
        if isinstance(database, PostgreSQL):
            self.source = source_config(database, "migrated", {**settings, "publication.name": "migrated", "publication.autocreate.mode": "filtered"})
        else:
            self.source = binlog.source_config(database, bootstrap, "migrated", {**settings, "include.schema.changes": "false", "database.server.id": "7102"})
        self.sink = {**sink_config(database), **avro, "topics": self.topic, "collection.name.format": "app.copied"}

    def await_equal(self, columns: str) -> None:
        def compare() -> None:
            for name in "users", "users-copy":
                self.worker.must_not_have_failed(name)
            must(self.database.sql(f"SELECT {columns} FROM app.copied ORDER BY id") == expected, f"the copy differs in {columns}")
        expected = self.database.sql(f"SELECT {columns} FROM app.users ORDER BY id")
        eventually(compare, PATIENCE_S, every=0.3)

    def schema_count(self) -> int:
        with OPENER.open(f"{self.registry}/subjects/{self.topic}-value/versions") as response:
            return len(json.load(response))

    def added_columns(self) -> None:
        self.database.sql("CREATE SCHEMA app; CREATE TABLE app.users (id int PRIMARY KEY, name varchar(9) NOT NULL);"
                          "INSERT INTO app.users VALUES " + ",".join(f"({key}, 'old')" for key in range(12)))
        created = headwater("kafka-topics", "--bootstrap-server", self.bootstrap, "--create", "--topic", self.topic, "--partitions", "3",
                            "--config", "cleanup.policy=delete")
        must(created.returncode == 0, created.stderr)
        self.worker.put("users", self.source)
        self.worker.put("users-copy", self.sink)
        self.await_equal("id")

        self.database.sql("ALTER TABLE app.users ADD note varchar(9); ALTER TABLE app.users ADD vip boolean NOT NULL DEFAULT true;"
                          "ALTER TABLE app.users ALTER vip SET DEFAULT false")
        lacking = dict.fromkeys(range(12), "different vip")
        must_list(verify(self.worker, "users", code=1), lacking)
        must(self.schema_count() == 1, "a comparison has registered a schema")

        self.database.sql("INSERT INTO app.users (id, name) VALUES (12, 'new')")
        self.await_equal("id")
        must(verify(self.worker, "users-copy", code=1)["destinations"]["app.copied"]["not_compared"] == 12, "the sink's defaults count as compared")
        must_list(verify(self.worker, "users", "--repair"), lacking)
        must(self.schema_count() == 2, "the repair has another schema than the task")
        self.await_equal("id, note, vip")

    def moved_keys(self) -> None:
        self.worker.request("PUT", "/connectors/users-copy/pause")
        widening = "ALTER id TYPE bigint" if isinstance(self.database, PostgreSQL) else "MODIFY id bigint"
        self.database.sql(f"UPDATE app.users SET name = 'paid'; ALTER TABLE app.users {widening};"
                          "UPDATE app.users SET name = 'shipped'; DELETE FROM app.users WHERE id < 4")
        report = verify(self.worker, "users", code=1)
        must(report["differences"] and not report["destinations"][self.topic]["not_compared"], str(report))

        with ThreadPoolExecutor() as pool:
            repair = pool.submit(verify, self.worker, "users", "--repair")
            eventually(lambda: must("sinks" in self.worker.request("GET", "/connectors/users/verification")["step"], "the repair does not wait"), PATIENCE_S)
            self.worker.request("PUT", "/connectors/users-copy/resume")
            repair.result()
        self.await_equal("id, name")
        for name in "users", "users-copy":
            verify(self.worker, name)

    def replaced_null(self) -> None:
        self.database.sql("ALTER TABLE app.users ALTER note SET DEFAULT 'none'; UPDATE app.users SET note = 'set'; UPDATE app.users SET note = NULL WHERE id = 5")
        report = verify(self.worker, "users", "--repair", code=1)
        must('{"id":5}' in [it["key"] for it in report["differences"] if it["columns"] == ["note"]], str(report))
        must("ignore.default.for.nullables=false" in str(report["notes"]), str(report))

    def skipped_event(self) -> None:
        """The converter may not register the table's new schema, and the source tolerates that."""
        marker = {"transforms": "mark", "transforms.mark.type": "org.apache.kafka.connect.transforms.InsertHeader",
                  "transforms.mark.header": "settings", "transforms.mark.value.literal": "tolerant"}
        self.worker.put("users", self.source | marker | {"errors.tolerance": "all", "value.converter.auto.register.schemas": "false"})

        # The former task finishes its last poll with its own settings, and would register the schema.
        def has_new_settings() -> None:
            self.database.sql("UPDATE app.users SET vip = NOT vip WHERE id = 6")
            command = ["kcat", "-C", "-b", self.bootstrap, "-t", self.topic, "-e", "-q", "-f", "%h"]
            must(b"tolerant" in subprocess.check_output(command, timeout=PATIENCE_S), "the task has its former settings")
        eventually(has_new_settings, PATIENCE_S)

        schemas = self.schema_count()
        self.database.sql("ALTER TABLE app.users ADD late int; UPDATE app.users SET late = 1")

        def is_reported() -> None:
            must(self.schema_count() == schemas, "the task has registered the schema")
            gaps = self.worker.request("GET", "/connectors/users/gaps")["gaps"]
            must(any(gap["kind"] == "skipped-events" and gap["state"] == "OPEN" for gap in gaps), str(gaps))
        eventually(is_reported, PATIENCE_S)


def run(checks: Checks, database: PostgreSQL | binlog.Server, bootstrap: str, registry: str, work: Path) -> None:
    with contextlib.ExitStack() as ends:
        settings = {"exactly.once.source.support": "enabled" if isinstance(database, PostgreSQL) else "disabled"}
        workers = [ends.enter_context(Worker("headwater", bootstrap, work, "verification", settings)) for _ in range(2)]
        for worker in workers:
            worker.start()
        scenario = Scenario(database, bootstrap, workers)
        checks.check("either worker verifies a source, and names what it could not compare", scenario.start)
        checks.check("missing, extra and different keys of a topic are listed and repaired under load", scenario.repair)
        checks.check("missing, extra and different rows of a sink's table are listed under load", scenario.damaged_copy)
        checks.check("a signal from Kafka is obeyed once, and its SQL needs a setting", scenario.signals)
        checks.check("a repair of a nearly empty table, or of a topic with another writer, needs --force", scenario.suspect_topics)
        migrations = Migrations(database, bootstrap, registry, workers[0])
        checks.check("values that no record has are found and repaired, and only the repair needs a schema", migrations.added_columns)
        checks.check("moved keys are repaired after the sink has passed their old records", migrations.moved_keys)
        checks.check("a NULL that the converter replaces is a difference", migrations.replaced_null)
        checks.check("a change event that errors.tolerance skips is a gap", migrations.skipped_event)
