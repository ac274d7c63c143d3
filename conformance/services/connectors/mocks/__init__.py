"""Stand-ins for web APIs. Each runs as a process of its own and keeps its state in files, so that a check can kill it."""
import json
import socket
import sys
import urllib.parse
from collections.abc import Mapping
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, Self

from harness.ports import free_port
from harness.processes import Process
from harness.results import eventually


class Mock(Process):
    """Runs the module `mocks.NAME` with a port and `directory` as its arguments."""

    def __init__(self, name: str, directory: Path) -> None:
        super().__init__(directory / f"{name}.log")
        self.name, self.directory, self.port = name, directory, free_port()
        self.url = f"http://127.0.0.1:{self.port}"

    def __enter__(self) -> Self:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def start(self) -> None:
        def listens() -> None:
            self.must_run()
            socket.create_connection(("127.0.0.1", self.port), 1).close()
        path = f"{Path(__file__).parents[1]}:{Path(__file__).parents[3] / 'lib'}"
        self.spawn([sys.executable, "-m", f"mocks.{self.name}", str(self.port), str(self.directory)], {"PYTHONPATH": path})
        eventually(listens, 120, every=0.02)


class Journal:
    """A file of JSON lines that one process appends to and another follows."""

    def __init__(self, path: Path) -> None:
        self.path, self.position = path, 0
        path.touch()

    def append(self, entries: list[Any]) -> None:
        """One line, so that a reader sees all entries or none. The first line break ends a line that a kill has cut."""
        with open(self.path, "a") as file:
            file.write(f"\n{json.dumps(entries)};\n")

    def new_entries(self) -> list[Any]:
        with open(self.path, "rb") as file:
            file.seek(self.position)
            lines = file.read().split(b"\n")[:-1]
        self.position += sum(len(line) + 1 for line in lines)
        return [entry for line in lines if line.endswith(b"];") for entry in json.loads(line[:-1])]


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def body(self) -> str:
        return self.rfile.read(int(self.headers["Content-Length"] or 0)).decode()

    def target(self) -> tuple[str, dict[str, str]]:
        url = urllib.parse.urlsplit(self.path)
        return url.path, dict(urllib.parse.parse_qsl(url.query))

    def reply(self, status: int, body: object, headers: Mapping[str, str] | None = None) -> None:
        data = json.dumps(body).encode()
        self.send_response_only(status)
        for name, value in {"Content-Type": "application/json", "Content-Length": str(len(data)), **(headers or {})}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(data)


def serve(handler: type[Handler]) -> None:
    ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), handler).serve_forever()
