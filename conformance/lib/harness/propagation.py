"""Waits until a change has reached every broker of Headwater or Apache Kafka, over plaintext listeners.

The controller responds before the brokers have applied a change, and a transaction coordinator responds before it has written the markers.
"""
import io
import socket
import struct
from collections.abc import Callable
from contextlib import suppress
from typing import TypeVar

from harness.metadata import Reader
from harness.results import eventually, must

T = TypeVar("T")
TIMEOUT_S = 120
METADATA, API_VERSIONS, DESCRIBE_QUORUM, LIST_TRANSACTIONS = 3, 18, 55, 66
CLUSTER_AUTHORIZATION_FAILED = 31
NO_TAGS = b"\0"


def wait_for_metadata(bootstrap: str) -> None:
    """Waits until every running, unfenced broker has the committed topics, ACLs, users and configurations."""
    target = eventually(lambda: ask_any(bootstrap, committed_offset), TIMEOUT_S)
    wait_for_each(bootstrap, lambda broker: applied_offset(broker) >= target, f"has not applied metadata offset {target}")


def wait_for_markers(bootstrap: str) -> None:
    """Waits until the markers of all committed and aborted transactions are written."""
    wait_for_each(bootstrap, has_written_markers, "has not written its transaction markers")


def wait_for_each(bootstrap: str, holds: Callable[[str], bool], failure: str) -> None:
    def attempt() -> None:
        for broker in ask_any(bootstrap, unfenced_brokers):
            # A killed broker stays listed until its session expires.
            with suppress(ConnectionRefusedError):
                must(holds(broker), f"{broker} {failure}")

    eventually(attempt, TIMEOUT_S, every=0.01)


def ask_any(bootstrap: str, ask: Callable[[str], T]) -> T:
    *others, last = bootstrap.split(",")
    for broker in others:
        with suppress(OSError, AssertionError):
            return ask(broker)
    return ask(last)


def unfenced_brokers(broker: str) -> list[str]:
    read = call(broker, METADATA, 1, struct.pack(">i", 0))
    brokers = [(read.number(), read.text(), read.number(), read.text()) for _ in range(read.number())]
    return [f"{host}:{port}" for _id, host, port, _rack in brokers]


def committed_offset(broker: str) -> int:
    """The offset of the last committed metadata record. If ACLs hide the quorum, it is the last one that a broker has applied."""
    partition = struct.pack(">i", 0) + NO_TAGS
    topic = compact_string("__cluster_metadata") + compact_array(partition) + NO_TAGS
    read = call(broker, DESCRIBE_QUORUM, 0, NO_TAGS + compact_array(topic) + NO_TAGS)

    _tags, error = tagged_fields(read), read.number(2)
    if error == CLUSTER_AUTHORIZATION_FAILED:
        return max(map(applied_offset, unfenced_brokers(broker)))
    must(error == 0, f"DescribeQuorum fails with error {error}")

    _topics, _name, _partitions = varint(read), read.stream.read(varint(read) - 1), varint(read)
    _index, error, _leader, _epoch, high_watermark = read.number(), read.number(2), read.number(), read.number(), read.number(8)
    must(error == 0 and high_watermark > 0, "the quorum has no leader")
    return high_watermark - 1


def applied_offset(broker: str) -> int:
    """A broker reports the offset of its last metadata record as the epoch of its finalized features, in tag 1."""
    read = call(broker, API_VERSIONS, 3, NO_TAGS + compact_string("harness") + compact_string("1") + NO_TAGS)
    must(read.number(2) == 0, "ApiVersions fails")

    for _ in range(varint(read) - 1):
        _key, _oldest, _newest, _tags = read.number(2), read.number(2), read.number(2), tagged_fields(read)
    _throttle_ms = read.number()
    return int.from_bytes(tagged_fields(read).get(1, b"\xff"), "big", signed=True)


def has_written_markers(broker: str) -> bool:
    states = compact_array(compact_string("PrepareCommit"), compact_string("PrepareAbort"))
    read = call(broker, LIST_TRANSACTIONS, 0, NO_TAGS + states + compact_array() + NO_TAGS)

    _tags, _throttle_ms, error = tagged_fields(read), read.number(), read.number(2)
    unknown_states, transactions = varint(read) - 1, varint(read) - 1
    return error == unknown_states == transactions == 0


def call(broker: str, key: int, version: int, body: bytes) -> Reader:
    """In a flexible version, `body` begins with the tagged fields of the header. The result starts after the correlation id."""
    host, port = broker.rsplit(":", 1)
    request = struct.pack(">hhih", key, version, 0, 0) + body
    with socket.create_connection((host, int(port)), 5) as connection, connection.makefile("rb") as stream:
        connection.sendall(struct.pack(">i", len(request)) + request)
        return Reader(io.BytesIO(stream.read(Reader(stream).number())[4:]))


def compact_string(text: str) -> bytes:
    return bytes([len(text) + 1]) + text.encode()


def compact_array(*items: bytes) -> bytes:
    return bytes([len(items) + 1]) + b"".join(items)


def varint(read: Reader) -> int:
    byte = read.number(1)
    return byte if byte >= 0 else (byte & 0x7F) | (varint(read) << 7)


def tagged_fields(read: Reader) -> dict[int, bytes]:
    return {varint(read): read.stream.read(varint(read)) for _ in range(varint(read))}
