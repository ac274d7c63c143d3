"""Records for the sink, and the configurations that write them. Each has a topic and a collection with its name."""
import json
import re
from typing import Any

from fixture import NO_RETENTION, STRINGS, Connect
from harness.connect import Worker
from harness.mongodb import ReplicaSet, driver
from harness.results import eventually, must

SINK = "com.mongodb.kafka.connect.sink."
ID, MODEL, PROCESSOR, CDC = SINK + "processor.id.strategy.", SINK + "writemodel.strategy.", SINK + "processor.", SINK + "cdc."
TEXT = """{_id: 1, 'int': 1, "long": 3000000000, d: 1.0, e: 1e3, nan: NaN, s: "\\u00e9\\ud83d\\ude00\\n", n: null, a: [1, [true], {}], r: /a\\/b/i,
    o: ObjectId("0123456789abcdef01234567"), l: NumberLong(5), i: NumberInt("6"), m: NumberDecimal("1.50"), t: ISODate("2020-01-02T03:04:05.678Z"), w: new Date(5),
    u: UUID("00010203-0405-0607-0809-0a0b0c0d0e0f"), b: BinData(0, "AP8="), ts: Timestamp(1, 2),
    x: [{"$oid": "0123456789abcdef01234567"}, {"$numberLong": "1"}, {"$numberInt": "2"}, {"$numberDouble": "-Infinity"}, {"$numberDecimal": "1E+3"}, {"$date": 5},
        {"$date": "2020-01-02T03:04:05+01:00"}, {"$date": {"$numberLong": "-5"}}, {"$binary": "AP8=", "$type": "80"}, {"$binary": {"base64": "", "subType": "00"}},
        {"$timestamp": {"t": 1, "i": 2}}, {"$regex": "a", "$options": "mi"}, {"$regularExpression": {"pattern": "b", "options": ""}}, {"$code": "f()"},
        {"$code": "f(x)", "$scope": {"x": 1}}, {"$minKey": 1}, {"$maxKey": 1}, {"$uuid": "00010203-0405-0607-0809-0a0b0c0d0e0f"}]}"""


def with_schema() -> str:
    def logical(name: str, kind: str, **more: object) -> dict[str, object]:
        return {"type": kind, "name": f"org.apache.kafka.connect.data.{name}", "version": 1, **more}
    fields: dict[str, tuple[dict[str, Any], object]] = {
        **{kind: ({"type": kind}, 1) for kind in ("int8", "int16", "int32", "int64")}, "_id": ({"type": "string"}, "a"), "float": ({"type": "float"}, 0.1),
        "double": ({"type": "double"}, 0.1), "bytes": ({"type": "bytes"}, "AP8="), "absent": ({"type": "boolean", "optional": True}, None),
        "decimal": (logical("Decimal", "bytes", parameters={"scale": "2"}), "BOI="), "date": (logical("Date", "int32"), 3), "time": (logical("Time", "int32"), 4),
        "timestamp": (logical("Timestamp", "int64"), 5), "array": ({"type": "array", "items": {"type": "int32"}}, [1]),
        "map": ({"type": "map", "keys": {"type": "string"}, "values": {"type": "string"}}, {"k": "v"})}
    return json.dumps({"schema": {"type": "struct", "fields": [{**schema, "field": name} for name, (schema, _) in fields.items()]},
                       "payload": {name: value for name, (_, value) in fields.items()}})


def change(operation: str, number: int, **more: object) -> tuple[None, object]:
    return None, {"operationType": operation, "documentKey": {"_id": number}, **more}


NESTED = {"_id": 1, "a": 1, "b": {"c": 2, "d": None, "e": [{"f": 1, "g": 2}]}, "pre1": 1, "pre2": {"x": 1}, "z": None}
CASES: dict[str, tuple[dict[str, str], list[tuple[object, object]]]] = {
    "text": ({}, [(None, TEXT), (None, {"_id": 2, "a": 1}), (None, {"_id": 2, "b": 2})]),
    "struct": ({"value.converter": "org.apache.kafka.connect.json.JsonConverter"}, [(None, with_schema())]),
    "key": ({"document.id.strategy": ID + "ProvidedInKeyStrategy", "delete.on.null.values": "true", "writemodel.strategy": MODEL + "UpdateOneDefaultStrategy"},
            [({"_id": 1}, {"a": 1}), ({"_id": 2}, {"a": 2}), ({"_id": 1}, {"b": 3}), ({"_id": 2}, None)]),
    "fullkey": ({"document.id.strategy": ID + "FullKeyStrategy", "delete.on.null.values": "true", "document.id.strategy.overwrite.existing": "true"},
                [({"k": 1}, {"_id": 9}), ({"k": 2}, {"a": 2}), ({"k": 2}, None)]),
    "business": ({"document.id.strategy": ID + "PartialValueStrategy", "document.id.strategy.partial.value.projection.type": "AllowList",
                  "document.id.strategy.partial.value.projection.list": "k.a", "writemodel.strategy": MODEL + "UpdateOneBusinessKeyTimestampStrategy"},
                 [(None, {"k": {"a": 1, "b": 1}, "v": 1}), (None, {"k": {"a": 2}}), (None, {"k": {"a": 1, "b": 2}, "w": 1})]),
    "metadata": ({"document.id.strategy": ID + "KafkaMetaDataStrategy", "writemodel.strategy": MODEL + "InsertOneDefaultStrategy",
                  "post.processor.chain": f"{PROCESSOR}KafkaMetaAdder,{PROCESSOR}NullFieldValueRemover"}, [(None, {"a": None, "b": [{"c": None}, None]})]),
    "uuid": ({"document.id.strategy": ID + "UuidProvidedInValueStrategy", "document.id.strategy.overwrite.existing": "true"},
             [(None, {"_id": "000102030405060708090a0b0c0d0e0f"})]),
    "allow": ({"post.processor.chain": PROCESSOR + "AllowListValueProjector", "value.projection.type": "AllowList", "value.projection.list": "_id,b.e.f,b.c,pre*"},
              [(None, NESTED)]),
    "block": ({"post.processor.chain": f"{PROCESSOR}BlockListValueProjector,{PROCESSOR}field.renaming.RenameByMapping,{PROCESSOR}field.renaming.RenameByRegExp",
               "value.projection.type": "BlockList", "value.projection.list": "b.e.f,pre*", "field.renamer.mapping": '[{"oldName": "value.b.c", "newName": "C"}]',
               "field.renamer.regexp": '[{"regexp": "^value\\\\.z$", "pattern": "z", "replace": "last"}]'}, [(None, NESTED)]),
    "stream": ({"change.data.capture.handler": CDC + "mongodb.ChangeStreamHandler"},
               [change("insert", 1, fullDocument={"_id": 1, "a": 1, "b": {"c": 1}}), change("insert", 2, fullDocument={"_id": 2}), change("delete", 2), change("drop", 0),
                change("update", 1, updateDescription={"updatedFields": {"b.c": 2}, "removedFields": ["a"], "truncatedArrays": []})]),
    "debezium": ({"change.data.capture.handler": CDC + "debezium.mongodb.ChangeStreamHandler"},
                 [({"id": "1"}, {"op": "r", "after": '{"_id": 1}'}), ({"id": '"b"'}, {"op": "c", "after": '{"_id": "b"}'}), ({"id": '"b"'}, {"op": "d"}), ({"id": '"b"'}, None),
                  ({"id": "1"}, {"op": "u", "after": '{"_id": 1,"a": {"$numberLong": "2"}}'})]),
    "rdbms": ({"change.data.capture.handler": CDC + "debezium.rdbms.postgres.PostgresHandler"},
              [({"id": 1}, {"op": "c", "after": {"id": 1, "a": 1}}), ({"id": 2}, {"op": "r", "after": {"id": 2}}), ({"id": 2}, {"op": "d"}), ({"id": 2}, None),
               ({"id": 1}, {"op": "u", "after": {"id": 1, "a": 2}})]),
    "routed": ({"namespace.mapper": SINK + "namespace.mapping.FieldPathNamespaceMapper", "namespace.mapper.value.collection.field": "to.name",
                "topic.override.sink-routed.collection": "fallback"}, [(None, {"_id": 1, "to": {"name": "chosen"}}), (None, {"_id": 2})]),
}


def start(connect: Connect, worker: Worker, server: ReplicaSet) -> None:
    def text(value: object) -> str | None:
        return value if value is None or isinstance(value, str) else json.dumps(value)
    for name, (settings, records) in CASES.items():
        topic = f"sink-{name}"
        connect.create_topic(topic, 1, NO_RETENTION)
        connect.produce(topic, ({"key": text(key), "value": text(value), "timestamp": 1700000000000} for key, value in records))
        worker.put(topic, {"connector.class": "com.mongodb.kafka.connect.MongoSinkConnector", "connection.uri": server.uri, "database": "sinks", "topics": topic,
                           **STRINGS, **settings})


def results(worker: Worker, server: ReplicaSet) -> dict[str, list[str]]:
    def written(topic: str, count: int) -> None:
        worker.must_not_have_failed(topic)
        must(worker.offset(topic)["kafka_offset"] == count, f"{topic} has not written all records")
    for name, (_, records) in CASES.items():
        eventually(lambda: written(f"sink-{name}", len(records)), 300, every=0.3)
    lines, json_util = [], driver("bson.json_util")
    for name in sorted(server.client.sinks.list_collection_names()):
        for document in server.client.sinks[name].find():
            line = json_util.dumps({name: document}, json_options=json_util.CANONICAL_JSON_OPTIONS)
            lines.append(re.sub(r'(?<=TS": )\{"\$date.*?\}\}|(?<=business": \{"_id": )\{.*?\}', '"generated"', line))
    return {"sinks": lines}
