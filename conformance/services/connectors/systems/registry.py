"""Converters and the registry of a secured node, with records from the Datagen source."""
import re
import ssl
from pathlib import Path

from fixture import Connect
from harness.ports import free_port
from harness.results import eventually, must

from systems.java_plugins import status_of
from systems.mirror_interop import start_secured


class Node:
    def __init__(self, connect: Connect) -> None:
        self.port = free_port()
        self.files = connect.directory / "files"
        self.files.mkdir()
        _, client, _ = start_secured(connect, "node", "--services", f"127.0.0.1:{self.port}", f"--override=headwater.connect.allowed.paths={self.files}")
        self.user = ":".join(re.findall(r'(?:username|password)\\?="([^"]*)"', client.read_text()))
        self.context = ssl.create_default_context(cafile=client.with_name("authority.pem"))

    def request(self, method: str, path: str, body: object = None) -> str:
        status, text = status_of(f"https://127.0.0.1:{self.port}/connect/connectors/{path}", method, body, self.user, self.context)
        must(status < 300, f"{method} {path}: {status} {text}")
        return text

    def create(self, name: str, config: dict[str, str]) -> None:
        eventually(lambda: self.request("PUT", f"{name}/config", config | {"value.converter": "AvroConverter"}), 120, every=0.5)

    def create_sink(self, name: str, config: dict[str, str]) -> Path:
        self.create(name, {"connector.class": "FileStreamSink", "topics": "pageviews", "file": name, **config})
        return self.files / name


def run(connect: Connect) -> None:
    node = Node(connect)
    connect.check("converters use the node's registry without a CA or credentials of their own", round_trip, node)
    connect.check("a refused authentication fails a tolerant task and skips no record", wrong_password, node)


def round_trip(node: Node) -> None:
    node.create("samples", {"connector.class": "Datagen", "kafka.topic": "pageviews", "quickstart": "pageviews", "iterations": "20", "max.interval": "5"})
    file = node.create_sink("copy", {"value.converter.schema.registry.url": f"https://localhost:{node.port}/registry"})
    pattern = re.compile(r"Struct\{viewtime=(\d+),userid=User_\d,pageid=Page_\d\d}")
    eventually(lambda: must(sorted(map(int, pattern.findall(text := file.read_text()))) == list(range(1, 200, 10)), f"the file has {text!r}"), 120)


def wrong_password(node: Node) -> None:
    node.create_sink("refused", {"value.converter.basic.auth.user.info": "ann:wr0ng", "errors.tolerance": "all"})
    eventually(lambda: must("FAILED" in (text := node.request("GET", "refused/status")), text), 120, every=0.5)
    status = node.request("GET", "refused/status")
    must("401" in status and "skipped_records" not in status, status)
