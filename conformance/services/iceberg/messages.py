"""A Protobuf stream, whose sink must store what a SELECT reads, and set other records aside."""
import struct
from collections.abc import Iterator

from confluent_kafka import Producer
from readers import Readers, Record

from harness.results import must
from shop import WAIT_S, Node

SCHEMA = """
syntax = "proto3";
import "google/protobuf/timestamp.proto";
import "google/protobuf/wrappers.proto";
import "google/type/timeofday.proto";
message Trip {
  enum Kind { WALK = 0; RIDE = 1; }
  message Place { string city = 1; }
  int64 id = 1;
  google.protobuf.Timestamp began = 2;
  google.protobuf.StringValue note = 3;
  oneof payment { string card = 4; int32 cash = 5; }
  Kind kind = 6;
  repeated Place stops = 7;
  map<int32, string> seats = 8;
  float length = 9;
  string undeclared = 10;
  uint64 serial = 11;
  uint64 small = 12;
  google.type.TimeOfDay clock = 13;
}
"""
COLUMNS = ("id BIGINT, began TIMESTAMP, note STRING, card STRING, cash INT, kind STRING, stops ARRAY<STRUCT<city STRING>>, seats MAP<STRING, STRING>, length DOUBLE, "
           "serial DECIMAL(20, 0), small BIGINT, clock TIME")
EMPTY: Record = {"id": 0, "began": None, "note": None, "card": None, "cash": None, "kind": "WALK", "stops": [], "seats": {}, "length": 0,
                 "serial": 0, "small": 0, "clock": None}
ROWS: list[Record] = [
    EMPTY,
    {**EMPTY, "id": 1, "began": "2027-01-04T09:15:00.123456", "note": "", "card": "visa", "kind": "RIDE", "stops": [{"city": "Oslo"}], "seats": {"7": "ann"}, "length": 1.5},
    {**EMPTY, "id": 2, "cash": 0, "serial": 2**64 - 1, "small": 2**63 - 1, "clock": "09:00:00.123456"},
]


def varint(number: int) -> Iterator[int]:
    while number > 127:
        yield number & 127 | 128
        number >>= 7
    yield number


def field(number: int, value: int | bytes) -> bytes:
    if isinstance(value, int):
        return bytes([*varint(number << 3), *varint(value)])
    return bytes([*varint(number << 3 | 2), *varint(len(value))]) + value


MESSAGES = [
    b"",
    field(1, 1) + field(2, field(1, 1_799_054_100) + field(2, 123_456_789)) + field(3, b"") + field(4, b"visa") + field(6, 1) + field(7, field(1, b"Oslo"))
    + field(8, field(1, 7) + field(2, b"ann")) + bytes([9 << 3 | 5]) + struct.pack("<f", 1.5) + field(10, b"left out"),
    field(1, 2) + field(4, b"replaced") + field(5, 0) + field(11, 2**64 - 1) + field(12, 2**63 - 1) + field(13, field(1, 9) + field(4, 123_456_000)),
]


def protobuf_is_written_as_it_is_read(node: Node, readers: Readers) -> None:
    schema_id = node.request("POST", "/registry/subjects/trips-value/versions", {"schemaType": "PROTOBUF", "schema": SCHEMA})["id"]
    node.sql(f"CREATE STREAM trips ({COLUMNS}) WITH (KAFKA_TOPIC='trips', PARTITIONS=1, VALUE_FORMAT='PROTOBUF');")
    producer = Producer({"bootstrap.servers": node.bootstrap, "log_level": 0})
    for message in MESSAGES:
        producer.produce("trips", struct.pack(">bib", 0, schema_id, 0) + message)
    producer.flush(WAIT_S)
    output = node.sql("SELECT id FROM trips WHERE cash = 0 AND card IS NULL OR note = '' AND seats['7'] = 'ann';")
    must("2 rows" in output, f"a SELECT reads the messages otherwise: {output}")

    producer.produce("trips", b"no message")
    for message in field(12, 2**63), field(1, 3):
        producer.produce("trips", struct.pack(">bib", 0, schema_id, 0) + message)
    producer.flush(WAIT_S)
    node.sql("CREATE SINK trips_lake FROM trips INTO 'iceberg:lake?commit-interval-ms=100&dead-letter-topic=trips-errors' TABLE web.trips;")
    readers.must_agree("web.trips", lambda _: [*ROWS, {**EMPTY, "id": 3}])
    node.shows("PRINT 'trips-errors' FROM BEGINNING LIMIT 1;", "no message")
    must("undeclared" not in node.sql("SHOW SINKS;"), "the sink warns of a field that the stream leaves out")
