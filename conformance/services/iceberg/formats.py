"""Streams and tables in JSON_SR, DELIMITED and KAFKA, with unwrapped values and with header columns.

Each sink must store these rows, and set the last record of a stream aside.
"""
import base64
import json
import struct
from dataclasses import dataclass, field

from confluent_kafka import Producer
from readers import Readers, Record

from harness.results import must
from shop import WAIT_S, Node

MICROS = {"type": "integer", "title": "io.debezium.time.MicroTimestamp", "connect.type": "int64"}
CENTS = {"type": "string", "title": "org.apache.kafka.connect.data.Decimal", "connect.type": "bytes", "connect.parameters": {"scale": "2"}}
SCHEMAS = {
    "logical": {"type": "object", "properties": {"seen": MICROS, "stored": MICROS, "price": CENTS, "stops": {"type": "array", "items": {"type": "object", "properties": {"seen": MICROS}}},
                                                 "exact": {"type": "number"}, "rank": {"type": "integer", "default": 7}}},
    "recursive": {"type": "object", "properties": {"exact": {"type": "number"}, "parent": {"$ref": "#"}}},
}
SEEN, SEEN_US = "2027-01-04T09:15:00.123456", 1_799_054_100_123_456
Header = tuple[str, str | bytes | None]


@dataclass
class Message:
    value: bytes | None
    key: bytes | None = None
    headers: list[Header] = field(default_factory=list)


@dataclass
class Case:
    # The statement's text from STREAM or TABLE to the columns, and the options with the formats.
    declaration: str
    formats: str
    messages: list[Message]
    rows: list[Record]
    # A condition with which a SELECT finds exactly one of the rows.
    condition: str


def cases(ids: dict[str, int]) -> list[Case]:
    def framed(schema: str, text: str) -> bytes:
        return struct.pack(">bi", 0, ids[schema]) + text.encode()

    price = base64.b64encode((123456).to_bytes(3, "big")).decode()
    logical = json.dumps({"seen": SEEN_US, "stored": SEEN_US, "price": price, "stops": [{"seen": SEEN_US}], "extra": "kept", "seats": [{"key": "7", "value": 1}]})
    blank: Record = {"seen": None, "stored": None, "price": None, "stops": None, "exact": None, "rank": None, "extra": None, "seats": None}
    cells: Record = {"id": None, "region": None, "name": None, "qty": None, "price": None, "done": None, "born": None, "seen": None, "blob": None}
    return [
        Case("STREAM framed (seen TIMESTAMP, stored BIGINT, price DECIMAL(8, 2), stops ARRAY<STRUCT<seen TIMESTAMP>>, exact DECIMAL(30, 20), rank INT, extra STRING, "
             "seats MAP<STRING, INT>)", "VALUE_FORMAT='JSON_SR'",
             [Message(framed("logical", logical)), Message(framed("recursive", '{"exact": 0.12345678901234567891, "parent": {}}')), Message(b'{"rank": 1}'), Message(framed("logical", "{"))],
             [{**blank, "seen": SEEN, "stored": SEEN_US, "price": "1234.56", "stops": [{"seen": SEEN}], "extra": "kept", "seats": {"7": 1}},
              {**blank, "exact": "0.12345678901234567891"}, {**blank, "rank": 1}],
             "price = 1234.56 AND rank IS NULL AND extra = 'kept' AND seats['7'] = 1"),
        Case("STREAM lines (id INT KEY, region STRING KEY, name STRING, qty INT, price DECIMAL(8, 2), done BOOLEAN, born DATE, seen TIMESTAMP, blob BYTES)",
             "KEY_FORMAT='DELIMITED', VALUE_FORMAT='DELIMITED', VALUE_DELIMITER='TAB'",
             [Message(b'"a\t""b"""\t 007\t1.5\tY\t1\t2027-01-04 09:15:00.123456\tAAE=\r\n', b'1,"x,y"'), Message(b'null\t\t""\tfalse\t1970-01-03\t1000\t'), Message(b"too\tfew")],
             [{"id": 1, "region": "x,y", "name": 'a\t"b"', "qty": 7, "price": "1.5", "done": True, "born": "1970-01-02", "seen": SEEN, "blob": b"\0\1"},
              {**cells, "name": "null", "done": False, "born": "1970-01-03", "seen": "1970-01-01T00:00:01"}],
             "region = 'x,y' AND qty = 7 AND done"),
        Case("STREAM traced (id INT, trace BYTES HEADER('trace'))", "VALUE_FORMAT='JSON'",
             [Message(b'{"id": 1, "trace": "AAAA"}', None, [("trace", b"first"), ("trace", b"007\xff")]), Message(b'{"id": 2, "trace": "AAAA"}'), Message(b"[]")],
             [{"id": 1, "trace": b"007\xff"}, {"id": 2, "trace": None}], "trace IS NULL"),
        Case("STREAM logged (sent TIMESTAMP KEY, line STRING, notes ARRAY<STRUCT<key STRING, value BYTES>> HEADERS)", "VALUE_FORMAT='KAFKA'",
             [Message(b'"null"', struct.pack(">q", 1000), [("a", b"1"), ("a", None)]), Message(b"null"), Message(b"", b"short")],
             [{"sent": "1970-01-01T00:00:01", "line": '"null"', "notes": [{"key": "a", "value": b"1"}, {"key": "a", "value": None}]}, {"sent": None, "line": "null", "notes": []}],
             "line = 'null'"),
        Case("STREAM bare (name STRING)", "VALUE_FORMAT='JSON', WRAP_SINGLE_VALUE=false", [Message(b'"\\u00e9"'), Message(b"null"), Message(b"no JSON")], [{"name": "é"}], "name = 'é'"),
        Case("STREAM latin (name STRING)", "VALUE_FORMAT='JSON'", [Message('{"name": "\ufffd"}'.encode()), Message(b'{"name": "caf\xe9"}')], [{"name": "\ufffd"}], "name IS NOT NULL"),
        Case("STREAM coded (code STRING KEY, qty INT)", "VALUE_FORMAT='JSON'", [Message(b'{"qty": 1}', b"a"), Message(b'{"qty": 2}', b"\xff")], [{"code": "a", "qty": 1}], "qty = 1"),
        Case("STREAM timed (seen TIMESTAMP)", "VALUE_FORMAT='JSON'", [Message(b'{"seen": 1799054100123.456}'), Message(b'{"seen": %d}' % SEEN_US)], [{"seen": SEEN}], f"seen = '{SEEN}'"),
        Case("TABLE prices (id INT PRIMARY KEY, price DOUBLE)", "KEY_FORMAT='JSON_SR', VALUE_FORMAT='DELIMITED'",
             [Message(b"1.5", b"1"), Message(b"2", b"2"), Message(b"-3e1", b"1"), Message(None, b"2")], [{"id": 1, "price": -30}], "price < 0"),
    ]


def check(node: Node, readers: Readers, case: Case) -> None:
    kind, name, _ = case.declaration.split(" ", 2)
    node.sql(f"CREATE {case.declaration} WITH (KAFKA_TOPIC='{name}', PARTITIONS=1, {case.formats});")
    producer = Producer({"bootstrap.servers": node.bootstrap, "log_level": 0})

    def produce(messages: list[Message]) -> None:
        for message in messages:
            producer.produce(name, message.value, message.key, headers=message.headers)
        producer.flush(WAIT_S)
    readable = len(case.messages) - (kind == "STREAM")
    produce(case.messages[:readable])
    output = node.sql(f"SELECT * FROM {name} WHERE {case.condition};")
    must("1 row" in output, f"a SELECT reads {name} otherwise: {output}")

    produce(case.messages[readable:])
    dead_letters = f"&dead-letter-topic={name}-errors" if kind == "STREAM" else ""
    node.sql(f"CREATE SINK {name}_lake FROM {name} INTO 'iceberg:lake?commit-interval-ms=100{dead_letters}' TABLE formats.{name};")
    readers.must_agree(f"formats.{name}", lambda _: case.rows)
    if kind == "STREAM":
        node.sql(f"PRINT '{name}-errors' FROM BEGINNING LIMIT 1;")
    else:
        node.headwater("connectors", "verify", f"{name}_lake")
        node.refuses(f"CREATE SINK other FROM {name} INTO 'sqlite:copy.db';", "Only a sink into Iceberg reads the format JSON_SR")


def other_formats_are_written_as_they_are_read(node: Node, readers: Readers) -> None:
    bodies = {name: {"schemaType": "JSON", "schema": json.dumps(schema)} for name, schema in SCHEMAS.items()}
    for case in cases({name: node.request("POST", f"/registry/subjects/{name}/versions", body)["id"] for name, body in bodies.items()}):
        check(node, readers, case)
