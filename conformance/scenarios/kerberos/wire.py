"""A GSSAPI client whose single messages a check controls. It uses the tickets in the default cache."""
import socket
import struct
from ctypes import CDLL, Structure, byref, c_char_p, c_size_t, c_uint32, c_void_p, cast, string_at

from harness.results import must

GSS = CDLL("libgssapi_krb5.so.2")
MUTUAL_FLAG = 2
METADATA, SASL_HANDSHAKE, SASL_AUTHENTICATE = 3, 17, 36


class Buffer(Structure):
    _fields_ = (("length", c_size_t), ("value", c_void_p))

    @classmethod
    def of(cls, data: bytes) -> "Buffer":
        return cls(len(data), cast(c_char_p(data), c_void_p))

    def data(self) -> bytes:
        return string_at(self.value, self.length)


def call(function: str, *arguments: object) -> None:
    minor = c_uint32()
    major = getattr(GSS, function)(byref(minor), *arguments)
    must(major in (0, 1), f"{function}: status {major:#x}, {minor.value}")


class Context:
    def __init__(self, service: str = "kafka", mutual: bool = False) -> None:
        self.handle, self.name, self.flags = c_void_p(), c_void_p(), MUTUAL_FLAG if mutual else 0
        principal = f"{service}/localhost".encode()
        call("gss_import_name", byref(Buffer.of(principal)), None, byref(self.name))
        self.ticket = self.step(b"")

    def step(self, token: bytes) -> bytes:
        result = Buffer()
        call("gss_init_sec_context", None, byref(self.handle), self.name, None, self.flags, 0, None, byref(Buffer.of(token)), None, byref(result), None, None)
        return result.data()

    def wrap(self, message: bytes) -> bytes:
        result = Buffer()
        call("gss_wrap", self.handle, 0, 0, byref(Buffer.of(message)), None, byref(result))
        return result.data()


class Connection:
    """A connection after SaslHandshake. With version 0, SASL messages have no request header."""

    def __init__(self, port: int, version: int = 1) -> None:
        self.stream = socket.create_connection(("127.0.0.1", port), 60).makefile("rwb")
        must(self.request(SASL_HANDSHAKE, version, b"\0\6GSSAPI").startswith(b"\0\0"), "the handshake failed")

    def send(self, frame: bytes) -> None:
        self.stream.write(struct.pack(">i", len(frame)) + frame)
        self.stream.flush()

    def exchange(self, frame: bytes) -> bytes:
        """The response is empty if the broker closes the connection."""
        self.send(frame)
        return self.stream.read(int.from_bytes(self.stream.read(4)))

    def request(self, key: int, version: int, body: bytes) -> bytes:
        return self.exchange(struct.pack(">hhih", key, version, 1, -1) + body)[4:]

    def authenticate(self, token: bytes) -> int | None:
        """The error code of the response, if there is one."""
        response = self.request(SASL_AUTHENTICATE, 1, struct.pack(">i", len(token)) + token)
        return int.from_bytes(response[:2]) if response else None

    def topics(self) -> bytes:
        return self.request(METADATA, 1, struct.pack(">i", -1))
