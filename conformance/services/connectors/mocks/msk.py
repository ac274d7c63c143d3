"""A TLS listener in front of a plaintext broker that, like Amazon MSK, admits clients with a signed IAM token."""
import base64
import contextlib
import hashlib
import hmac
import socket
import socketserver
import ssl
import struct
from collections.abc import Mapping
from pathlib import Path
from urllib.parse import parse_qsl, quote, urlencode, urlsplit

SASL_HANDSHAKE, API_VERSIONS, SASL_AUTHENTICATE = 17, 18, 36
SASL_AUTHENTICATION_FAILED = 58


def is_signed(token: bytes, secrets: Mapping[str, str]) -> bool:
    url = urlsplit(base64.urlsafe_b64decode(token + b"==").decode())
    query = {name: value for name, value in parse_qsl(url.query) if name != "User-Agent"}
    signature = query.pop("X-Amz-Signature")
    key_id, scope = query["X-Amz-Credential"].split("/", 1)
    request = f"GET\n/\n{urlencode(sorted(query.items()), quote_via=quote)}\nhost:{url.netloc}\n\nhost\n{hashlib.sha256().hexdigest()}"
    key = f"AWS4{secrets[key_id]}".encode()
    for text in (*scope.split("/"), f"AWS4-HMAC-SHA256\n{query['X-Amz-Date']}\n{scope}\n{hashlib.sha256(request.encode()).hexdigest()}"):
        key = hmac.digest(key, text.encode(), "sha256")
    return key.hex() == signature and query["Action"] == "kafka-cluster:Connect"


def read(connection: socket.socket, size: int) -> bytes:
    data = b""
    while len(data) < size:
        if not (chunk := connection.recv(size - len(data))):
            raise ConnectionError("the connection is closed")
        data += chunk
    return data


def read_frame(connection: socket.socket) -> bytes:
    return read(connection, struct.unpack(">i", read(connection, 4))[0])


def write_frame(connection: socket.socket, frame: bytes) -> None:
    connection.sendall(struct.pack(">i", len(frame)) + frame)


class Msk(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 64

    def __init__(self, bootstrap: str, identity: Path, secrets: Mapping[str, str]) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.port = self.server_address[1]
        self.broker_port = int(bootstrap.rsplit(":", 1)[1])
        self.secrets = secrets
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(identity)

    def finish_request(self, request: object, _address: object) -> None:
        assert isinstance(request, socket.socket)
        with (contextlib.suppress(OSError), self.tls.wrap_socket(request, server_side=True) as client,
              socket.create_connection(("127.0.0.1", self.broker_port)) as broker):
            self.relay(client, broker)

    def relay(self, client: socket.socket, broker: socket.socket) -> None:
        is_authenticated = False
        while True:
            request = read_frame(client)
            api, _, correlation_id = struct.unpack_from(">hhi", request)
            if api == SASL_HANDSHAKE:
                response = struct.pack(">ihih11s", correlation_id, 0, 1, 11, b"OAUTHBEARER")
            elif api == SASL_AUTHENTICATE:
                is_authenticated = is_signed(request.split(b"auth=Bearer ")[1].split(b"\x01")[0], self.secrets)
                # Version 2: the error code, a null message, no bytes and no session lifetime.
                response = struct.pack(">ixhxb9x", correlation_id, 0 if is_authenticated else SASL_AUTHENTICATION_FAILED, 1)
            elif is_authenticated or api == API_VERSIONS:
                write_frame(broker, request)
                response = read_frame(broker)
                # The broker advertises its own address.
                for host in (b"localhost", b"127.0.0.1"):
                    response = response.replace(host + struct.pack(">i", self.broker_port), b"127.0.0.1" + struct.pack(">i", self.port))
            else:
                return
            write_frame(client, response)
