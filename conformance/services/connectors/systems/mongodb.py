"""MongoDB: events beside the Java connectors', both sources and the sink under kills, TLS, and a position that has left the oplog."""
import json
import time
from collections.abc import Callable
from typing import Any

import mongodb_events
from fixture import PLAIN_JSON, STRINGS, Connect, must_match, restart
from harness import certificates
from harness.connect import JSON_CONVERTER, Worker
from harness.mongodb import ReplicaSet
from harness.results import eventually, must
from mongodb_events.sources import DEBEZIUM, NATIVE

from systems.mirror import Cluster

INSTALL = ("mongodb", "pymongo")
SINK = "com.mongodb.kafka.connect.MongoSinkConnector"
WITHOUT_SCHEMAS = {**PLAIN_JSON, "key.converter": JSON_CONVERTER, "key.converter.schemas.enable": "false"}


def run(connect: Connect) -> None:
    with ReplicaSet() as server:
        with Worker("headwater", connect.broker.bootstrap, connect.directory, "events") as worker:
            worker.start()
            captured = connect.check("all configurations run", mongodb_events.capture, connect, worker, server)
        connect.check("events and documents equal those of the Java connectors", mongodb_events.compare_all, captured)
        connect.check("both sources send each change once, and the sink copies them, despite kills", copy, connect, server)
        connect.check("the remedy of a dropped collection's gap makes its copy equal", dropped, connect, server)
    with SecuredReplicaSet() as secured:
        connect.check("over TLS with a password, a lost position stops the task or starts a snapshot", lost_position, connect, secured)


def copy(connect: Connect, server: ReplicaSet) -> None:
    """Half of the documents exist at the start. A tenth of the others are updated, and a tenth deleted."""
    def insert(numbers: range) -> None:
        server.client.load.items.insert_many({"_id": number, "text": f"item {number}"} for number in numbers)

    def feed(numbers: range) -> None:
        if new := range(max(numbers.start, existing), numbers.stop):
            # Documents that are written during a snapshot can be in both the snapshot and the stream.
            for reader in (debezium, native):
                connect.wait_beyond(count_of(reader), existing - 1)
            insert(new)
            in_slice = {"$gte": new.start, "$lt": new.stop}
            server.client.load.items.update_many({"_id": {**in_slice, "$mod": [10, 1]}}, {"$set": {"text": "changed"}})
            server.client.load.items.delete_many({"_id": {**in_slice, "$mod": [10, 2]}})

    def changes(read: str, insert: str, update: str, delete: list[str]) -> list[str]:
        kinds = {1: [insert, update], 2: [insert, *delete]}
        return [f"{kind} {number}" for number in range(connect.records) for kind in ([read] if number < existing else kinds.get(number % 10, [insert]))]

    def of_debezium(message: Any) -> str:
        return f"{json.loads(message.value())['op'] if message.value() else 'tombstone'} {json.loads(message.key())['id']}"

    def documents(database: str) -> list[str]:
        return [str(document) for document in server.client[database].items.find()]

    existing, debezium, native = connect.records // 2, connect.reader("dbz.load.items"), connect.reader("own.load.items")
    server.client.load.create_collection("items", changeStreamPreAndPostImages={"enabled": True})
    insert(range(existing))
    connect.create_topic("own.load.items")
    connect.create("mongodb-sink", {"connector.class": SINK, "connection.uri": server.uri, "database": "copy", "collection": "items", "topics": "own.load.items",
                                    "change.data.capture.handler": "com.mongodb.kafka.connect.sink.cdc.mongodb.ChangeStreamHandler", **STRINGS})
    connect.create("mongodb-debezium", {"connector.class": DEBEZIUM, "mongodb.connection.string": server.uri, "topic.prefix": "dbz", "database.include.list": "load",
                                        "exactly.once.support": "required", **WITHOUT_SCHEMAS})
    connect.create("mongodb-native", {"connector.class": NATIVE, "connection.uri": server.uri, "topic.prefix": "own", "database": "load", "collection": "items",
                                      "startup.mode": "copy_existing", "exactly.once.support": "required", **STRINGS})
    connect.under_faults(feed, count_of(native), [restart(connect.worker), restart(server), restart(connect.worker), restart(server)])
    for reader, describe, expected in (
            (debezium, of_debezium, changes("r", "c", "u", ["d", "tombstone"])),
            (native, lambda it: f"{json.loads(it.value())['operationType']} {json.loads(it.key())['_id']}", changes("insert", "insert", "update", ["delete"]))):
        connect.wait_beyond(count_of(reader), len(expected) - 1)
        must_match(map(describe, reader.read()), expected)
    policy = Cluster(connect.broker.bootstrap).config("dbz.load.items")["cleanup.policy"]
    must(policy == "compact", f"the topic of whole documents has the policy {policy}")
    original = documents("load")
    connect.until(lambda: must(server.client.copy.items.count_documents({}) == len(original), "the copy is incomplete"))
    connect.until(lambda: must_match(documents("copy"), original))
    for name in list(connect.connectors):
        connect.delete(name)


def dropped(connect: Connect, server: ReplicaSet) -> None:
    """MongoDB's quick start, whose source begins at the present."""
    def must_have(*ids: int) -> None:
        must((found := sorted(it["_id"] for it in copied.find())) == list(ids), f"the copy has {found}")

    def insert_first() -> None:
        items.replace_one({"_id": 1}, {"at": time.time()}, upsert=True)
        must_have(1)

    def remedy() -> str:
        must(gaps := connect.worker.request("GET", f"{path}/gaps")["gaps"], "the source has no gap")
        return str(gaps[0]["remedy"])

    items, copied, path = server.client.quick.items, server.client.quickcopy.items, "/connectors/dropped-source"
    connect.create_topic("quick.items")
    connect.create("dropped-sink", {"connector.class": SINK, "connection.uri": server.uri, "database": "quickcopy", "collection": "items", "topics": "quick.items",
                                    "change.data.capture.handler": "com.mongodb.kafka.connect.sink.cdc.mongodb.ChangeStreamHandler", **STRINGS})
    connect.create("dropped-source", {"connector.class": NATIVE, "connection.uri": server.uri, "database": "quick", "collection": "items", **STRINGS})
    connect.until(insert_first)
    items.drop()
    items.insert_one({"_id": 9})
    must("startup.mode=copy_existing" in eventually(remedy, 60), "the remedy names no setting")
    connect.until(lambda: must_have(1, 9))

    connect.worker.stop_connector("dropped-source")
    connect.worker.request("PATCH", f"{path}/config", {"startup.mode": "copy_existing"})
    copied.delete_many({})
    connect.worker.request("DELETE", f"{path}/offsets")
    connect.worker.request("PUT", f"{path}/resume")
    connect.until(lambda: must_have(9))
    items.insert_one({"_id": 10})
    connect.until(lambda: must_have(9, 10))
    for name in list(connect.connectors):
        connect.delete(name)


def count_of(reader: Any) -> Callable[[], int]:
    return lambda: len(reader.read())


class SecuredReplicaSet(ReplicaSet):
    """It requires TLS with a client certificate and a password, and keeps one megabyte of oplog."""

    def initialize(self) -> None:
        super().initialize()
        tls, key = certificates.create(self.directory), self.directory / "key"
        key.write_text("themembersonlykey")
        key.chmod(0o600)
        self.options = ["--tlsMode", "requireTLS", "--tlsCertificateKeyFile", str(tls.identity), "--tlsCAFile", str(tls.ca), "--keyFile", str(key),
                        "--oplogSize", "1", "--syncdelay", "1"]
        self.client_options = {"tlsCAFile": str(tls.ca), "tlsCertificateKeyFile": str(tls.identity)}
        self.uri += "".join(f"&{name}={path}" for name, path in self.client_options.items())

    def start(self) -> None:
        super().start()
        self.client.admin.command("createUser", "ann", pwd="swordfish", roles=["root"])
        self.client_options |= {"username": "ann", "password": "swordfish"}
        self.connect()


def lost_position(connect: Connect, server: SecuredReplicaSet) -> None:
    def truncated() -> None:
        server.client.other.filler.insert_many({"text": "x" * 100_000} for _ in range(5))
        must(server.client.local.oplog.rs.find_one()["ts"] > stopped_at, "the oplog still has the position")

    def failed() -> None:
        task = connect.worker.task("lost-initial")
        must(task["state"] == "FAILED" and "when_needed" in task["trace"], f"the task is {task}")

    server.client.shop.items.insert_one({"_id": 1})
    settings = {"connector.class": DEBEZIUM, "mongodb.connection.string": server.uri, "mongodb.user": "ann", "mongodb.password": "swordfish",
                "database.include.list": "shop", **WITHOUT_SCHEMAS}
    readers = {mode: connect.reader(f"{mode}.shop.items") for mode in ("initial", "when_needed")}
    for mode, reader in readers.items():
        connect.worker.put(f"lost-{mode}", settings | {"topic.prefix": mode, "snapshot.mode": mode})
        connect.wait_beyond(count_of(reader), 0)
        connect.worker.stop_connector(f"lost-{mode}")
    # A stopped connector's last poll could still get the next document. A stopped worker has no tasks.
    connect.worker.stop()
    connect.worker.start()
    server.client.shop.items.insert_one({"_id": 2})
    stopped_at = server.client.admin.command("ping")["operationTime"]
    eventually(truncated, 120, every=0.3)
    for mode in readers:
        connect.worker.request("PUT", f"/connectors/lost-{mode}/resume")
    connect.until(failed)
    connect.until(lambda: must_match((json.loads(message.key())["id"] for message in readers["when_needed"].read()), ["1", "1", "2"]))
