"""Documents with every BSON type, changes of every kind, and the configurations of the sources that read them."""
import base64
import json
import math
import struct
from typing import Any

from harness.mongodb import ReplicaSet, driver

DEBEZIUM = "io.debezium.connector.mongodb.MongoDbConnector"
NATIVE = "com.mongodb.kafka.connect.MongoSourceConnector"
FORMATTER = "com.mongodb.kafka.connect.source.json.formatter."
PERSON = {"type": "record", "name": "Person", "namespace": "shop", "fields": [
    {"name": "_id", "type": "long"}, {"name": "name", "type": "string", "default": "nobody"}, {"name": "age", "type": ["null", "double"]},
    {"name": "address.city", "type": ["string", "null"]}, {"name": "tags", "type": ["null", {"type": "array", "items": "string"}]},
    {"name": "address", "type": ["null", {"type": "map", "values": "string"}]}]}


def configurations(server: ReplicaSet) -> dict[str, dict[str, str]]:
    debezium = {
        "debezium": {"capture.mode.full.update.type": "lookup"},
        "images": {"capture.mode": "change_streams_update_full_with_pre_image", "capture.mode.full.update.type": "post_image", "capture.scope": "database",
                   "capture.target": "shop", "collection.include.list": "shop.people,shop.zz", "filters.match.mode": "literal", "tombstones.on.delete": "false",
                   "field.exclude.list": "shop.people.secret,*.peo*.address.zip", "field.renames": "shop.people.age:years,shop.people.address.city:town",
                   "snapshot.collection.filter.overrides": "shop.people", "snapshot.collection.filter.overrides.shop.people": "{_id: {$gt: 1}}"},
        "deltas": {"capture.mode": "change_streams", "collection.exclude.list": r"shop\.(types|keys)", "skipped.operations": "d", "extended.headers.enabled": "false",
                   "snapshot.include.collection.list": r"shop\.zz", "schema.name.adjustment.mode": "avro", "cursor.pipeline": '[{"$match": {"documentKey._id": {"$ne": 3}}}]'},
    }
    only_documents = {"publish.full.document.only": "true", "change.stream.full.document": "updateLookup"}
    documents = {**only_documents, "publish.full.document.only.tombstone.on.delete": "false",
                 "pipeline": "[{$match: {'ns.coll': {$in: ['types', 'zz']}}}]"}
    people = {"pipeline": '[{"$match": {"ns.coll": /^(people|zz)$/}}]'}
    native = {
        "native": {"change.stream.full.document": "whenAvailable", "change.stream.full.document.before.change": "whenAvailable"},
        "bson": {**documents, "output.format.key": "bson", "output.format.value": "bson"},
        "extended": {**documents, "output.json.formatter": FORMATTER + "ExtendedJson"},
        "simplified": {**documents, "output.json.formatter": FORMATTER + "SimplifiedJson"},
        "inferred": {**documents, "output.format.value": "schema", "output.schema.infer.value": "true", "errors.tolerance": "all",
                     "errors.deadletterqueue.topic.name": "inferred.errors"},
        "schema": {**people, "output.format.key": "schema", "output.format.value": "schema",
                   "topic.namespace.map": json.dumps({"/shop\\.p.*": "{coll}{sep}of-{db}"})},
        "person": {**people, **only_documents, "publish.full.document.only.tombstone.on.delete": "true", "output.format.value": "schema",
                   "output.schema.value": json.dumps(PERSON), "startup.mode.copy.existing.pipeline": '[{"$match": {"_id": {"$ne": 2}}}]'},
    }
    common = {"topic.creation.default.partitions": "1", "topic.creation.default.replication.factor": "1"}
    all_debezium = {"connector.class": DEBEZIUM, "mongodb.connection.string": server.uri, "database.include.list": "shop", **common}
    all_native = {"connector.class": NATIVE, "connection.uri": server.uri, "database": "shop", "startup.mode": "copy_existing", "poll.await.time.ms": "500", **common}
    return ({name: {**all_debezium, "topic.prefix": name, **settings} for name, settings in debezium.items()}
            | {name: {**all_native, "topic.prefix": name, **settings} for name, settings in native.items()})


def every_type(first_id: int) -> list[Any]:
    bson = driver("bson")
    oid, date, decimal = bson.ObjectId("0123456789abcdef01234567"), bson.DatetimeMS, bson.Decimal128
    documents = [
        {"double": 1.5, "int": -7, "long": bson.Int64(2**62), "small_long": bson.Int64(1), "bool": True, "null": None, "oid": oid, "date": date(1700000000120),
         "decimal": decimal("12.50"), "binary": b"\x00\xff", "uuid": bson.Binary(bytes(range(16)), 4), "timestamp": bson.Timestamp(1700000000, 7),
         "regex": bson.Regex("^a.*/\"", "im"), "code": bson.Code("f()"), "scoped": bson.Code("f(x)", {"x": bson.Int64(1)}), "min": bson.MinKey(), "max": bson.MaxKey(),
         "nested": {"b": {"c": []}, "a": {}, "_id": 1}, "array": [1, 2], "mixed": [1, "a", {"b": None}, [2.0]], "objects": [{"a": 1}, {"b": "x", "a": None}, None]},
        {"text": "\"\\/\b\f\n\r\t\x00\x1f\x7f \xa0\xad é e\u0301 \u02b0 日本ー ก\u0e31 \u2028 \ue000 € 😀", "na\"mé\n": ""},
        {"doubles": [0.0, -0.0, 1.0, 0.001, 0.0001, 9999999.0, 1e7, 1.25e100, -1.5e-300, 1.7976931348623157e308]},
        {"special": [math.nan, math.inf, -math.inf]},
        {"dates": [date(ms) for ms in (0, -1, 1000, 1001, -62135596800000, 253402300799999)], "old": bson.Binary(b"ab", 2), "own": bson.Binary(b"", 0x8a)},
        {"a": decimal("1E+3"), "b": decimal("-0.000000001"), "c": decimal("9999999999999999999999999999999999"), "mixed": [decimal("1.0"), decimal("1.00")]},
        {"decimals": [decimal(text) for text in ("NaN", "-Infinity", "-0")]},
    ]
    encoded = [bson.encode({"_id": first_id + index, **document}) for index, document in enumerate(documents)]
    # PyMongo cannot write the deprecated types: undefined, symbol and DBPointer.
    deprecated = bson.encode({"_id": first_id + len(documents)})[4:-1] + b"\x06u\0\x0es\0\2\0\0\0x\0\x0cp\0\4\0\0\0a.b\0" + oid.binary + b"\0"
    return [driver("bson.raw_bson").RawBSONDocument(data) for data in [*encoded, struct.pack("<i", len(deprecated) + 4) + deprecated]]


def keys() -> list[object]:
    """In the order of the index on `_id`."""
    bson = driver("bson")
    return [1, 2.5, bson.Int64(2**40), bson.Decimal128("1E+20"), "te\"xt", {"a": 1, "b": [bson.Int64(2), "c"]}, bson.Binary(b"abc", 0),
            bson.ObjectId("0123456789abcdef01234567"), True, bson.DatetimeMS(1700000000000)]


def person(number: int) -> dict[str, object]:
    return {"_id": number, "name": f"n{number}", "age": 30, "secret": "s", "address": {"city": "c", "zip": "z"}, "tags": [f"a long tag {tag}" for tag in range(12)]}


def create(server: ReplicaSet) -> None:
    shop = server.client.shop
    shop.create_collection("people", changeStreamPreAndPostImages={"enabled": True})
    shop.types.insert_many(every_type(1))
    shop.keys.insert_many({"_id": key} for key in keys())
    shop.people.insert_many(person(number) for number in range(1, 7))
    shop["odd-name"].insert_one({"_id": 1})
    shop.zz.insert_one({"_id": 1})


def change(server: ReplicaSet) -> str:
    """Returns the id of the transaction's session. No document changes after its update, because a lookup could then return either state."""
    shop = server.client.shop
    shop.types.insert_many(every_type(101))
    shop.types.update_one({"_id": 2}, {"$set": {"copy": every_type(1)[0]}})
    for key in keys():
        shop.keys.delete_one({"_id": key})
    shop.people.update_one({"_id": 1}, {"$set": {"age": 31, "address.zip": "y", "address.city": "d"}, "$unset": {"secret": 1, "name": 1}})
    shop.people.update_one({"_id": 2}, [{"$set": {"tags": {"$slice": ["$tags", 11]}}}])
    shop.people.replace_one({"_id": 3}, {"name": "replaced"})
    shop.people.delete_one({"_id": 4})
    with server.client.start_session() as session, session.start_transaction():
        shop.people.insert_one(person(7), session=session)
        shop.people.update_one({"_id": 5}, {"$set": {"address": {"city": "e", "zip": "x"}}, "$unset": {"age": 1}}, session=session)
        session_id = base64.b64encode(session.session_id["id"]).decode()
    shop["odd-name"].drop()
    shop.zz.insert_one({"_id": 2})
    return session_id
