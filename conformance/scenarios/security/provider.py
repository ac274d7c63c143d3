"""An identity provider on loopback: its keys at /keys, tokens at /token. The secret of a client NAME is NAME-secret.

The client `echo` gets its secret back as its token.
"""
import base64
import json
import ssl
import threading
import time
from collections import Counter
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl

from keys import Key, url64

KINDS = {"rsa": "RSA", "p256": "P-256", "p384": "P-384", "ed": "Ed25519", "next": "P-256"}
ASSERTION = "an.assertion.of-alice"
# The tokens of the client `brief` hold so long.
BRIEF_S = 14


class Provider(ThreadingHTTPServer):
    def __init__(self, folder: Path) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(folder / "node.pem")
        self.socket = context.wrap_socket(self.socket, server_side=True)
        self.url, self.file = f"https://127.0.0.1:{self.server_port}", folder / "keys.json"
        self.keys = {name: Key(folder, name, kind) for name, kind in KINDS.items()}
        self.issued: Counter[str] = Counter()
        self.publish("rsa", "p256", "p384", "ed")
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def publish(self, *names: str) -> None:
        new = self.file.with_suffix(".new")
        new.write_text(json.dumps({"keys": [self.keys[name].public for name in names]}))
        new.replace(self.file)

    def token(self, key: str = "rsa", algorithm: str = "RS256", header: dict[str, Any] | None = None, **claims: Any) -> str:
        """A good token but for what is named. None leaves something out; numbers are seconds from now."""
        claims = {"sub": "alice", "iss": "provider", "aud": "kafka", "iat": -600, "exp": 3600} | claims
        claims = {name: value + int(time.time()) if isinstance(value, int | float) else value for name, value in claims.items()}
        parts = ({"alg": algorithm, "kid": key} | (header or {}), claims)
        text = ".".join(url64(json.dumps({name: it for name, it in part.items() if it is not None}).encode()) for part in parts)
        return f"{text}.{'' if algorithm == 'none' else url64(self.keys[key].sign(algorithm, text.encode()))}"


class Handler(BaseHTTPRequestHandler):
    server: Provider

    def do_GET(self) -> None:
        self.answer(200, self.server.file.read_text())

    def do_POST(self) -> None:
        form = dict(parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        client, _, secret = base64.b64decode(self.headers.get("Authorization", "").removeprefix("Basic ")).decode().partition(":")
        if client == "echo":
            self.answer(200, json.dumps({"access_token": secret}))
            return
        if form.get("client_assertion" if form["grant_type"] == "client_credentials" else "assertion") == ASSERTION:
            client = "alice"
        elif secret != f"{client}-secret":
            self.answer(401, json.dumps({"error": "invalid_client"}))
            return
        self.server.issued[client] += 1
        token = self.server.token(sub=client, iat=0, exp=BRIEF_S if client == "brief" else 3600)
        self.answer(200, json.dumps({"access_token": token}))

    def answer(self, status: int, body: str) -> None:
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())

    def log_message(self, format: str, *args: Any) -> None:
        pass
