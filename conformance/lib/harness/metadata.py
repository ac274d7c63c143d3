"""What one broker says of the cluster. A client would ask whichever it likes, also one that is frozen or cut off."""
import socket
import struct
from dataclasses import dataclass
from typing import BinaryIO


@dataclass
class Partition:
    leader: int
    replicas: list[int]
    isr: list[int]


@dataclass
class Metadata:
    brokers: set[int]
    # By the name of its folder.
    partitions: dict[str, Partition]


class Reader:
    def __init__(self, stream: BinaryIO) -> None:
        self.stream = stream

    def number(self, size: int = 4) -> int:
        found = self.stream.read(size)
        if len(found) < size:
            raise ConnectionError("closed")
        return int.from_bytes(found, "big", signed=True)

    def numbers(self) -> list[int]:
        return [self.number() for _ in range(self.number())]

    def text(self) -> str:
        return self.stream.read(max(0, self.number(2))).decode()


def ask(host: str, port: int) -> Metadata:
    """Metadata, version 1, of all topics."""
    found = Metadata(set(), {})
    with socket.create_connection((host, port), 5) as connection, connection.makefile("rb") as stream:
        connection.sendall(struct.pack(">ihhihi", 14, 3, 1, 0, -1, -1))
        read = Reader(stream)
        _size, _correlation_id = read.number(), read.number()
        for _ in range(read.number()):
            node, _host, _port, _rack = read.number(), read.text(), read.number(), read.text()
            found.brokers.add(node)
        _controller = read.number()
        for _ in range(read.number()):
            _error, topic, _internal = read.number(2), read.text(), read.number(1)
            for _ in range(read.number()):
                _error, index = read.number(2), read.number()
                found.partitions[f"{topic}-{index}"] = Partition(read.number(), read.numbers(), read.numbers())
    return found
