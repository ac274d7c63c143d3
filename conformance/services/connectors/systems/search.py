"""The Elasticsearch and OpenSearch sink, against OpenSearch."""
import json
import os
import pwd
import shutil
import urllib.error
import urllib.request
from pathlib import Path
from typing import Any

from confluent_kafka.admin import AdminClient
from fixture import NO_RETENTION, PLAIN_JSON, Connect, must_match, restart
from harness.databases import Database
from harness.ports import free_port
from harness.results import eventually, must
from harness.services import OPENER

INSTALL = ("opensearch",)


class OpenSearch(Database):
    installed = "opensearch"

    def initialize(self) -> None:
        """The server refuses to run as root, and other users cannot read root's cache, so it runs from a copy."""
        home = Path(self.program("libexec/opensearch"))
        shutil.copytree(home, self.data, ignore=shutil.ignore_patterns("modules"))
        # The other modules only slow the start.
        shutil.copytree(home / "modules/transport-netty4", self.data / "modules/transport-netty4")
        (self.data / "plugins").mkdir()
        self.user = pwd.getpwnam("nobody") if os.geteuid() == 0 else None
        if self.user:
            for path in self.directory, *self.directory.rglob("*"):
                os.chown(path, self.user.pw_uid, self.user.pw_gid)

    def environment(self) -> dict[str, str]:
        return {"OPENSEARCH_JAVA_HOME": str(Path(shutil.which("java") or "java").resolve().parents[1]), "OPENSEARCH_TMPDIR": str(self.directory),
                "OPENSEARCH_JAVA_OPTS": "-Xms512m -Xmx512m -XX:TieredStopAtLevel=1 -XX:-AlwaysPreTouch"}

    def command(self) -> list[str]:
        user = ["setpriv", f"--reuid={self.user.pw_uid}", f"--regid={self.user.pw_gid}", "--clear-groups"] if self.user else []
        settings = ["discovery.type=single-node", "network.host=127.0.0.1", f"http.port={self.port}", f"transport.port={free_port()}",
                    "cluster.routing.allocation.disk.threshold_enabled=false", "http.max_content_length=1mb"]
        return [*user, "env", f"--chdir={self.data}", "bin/opensearch", *(f"-E{setting}" for setting in settings)]

    def start(self) -> None:
        def ready() -> None:
            self.must_run()
            self.ping()
        self.spawn(self.command(), self.environment())
        eventually(ready, 600, every=0.5)

    def ping(self) -> None:
        self.request("GET", "/_cluster/health?wait_for_status=yellow")

    def request(self, method: str, path: str, body: object = None) -> Any:
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}{path}", data, {"Content-Type": "application/json"}, method=method)
        try:
            with OPENER.open(request, timeout=120) as response:
                return json.load(response)
        except urllib.error.HTTPError as error:
            raise AssertionError(f"{method} {path}: {error.read().decode()}") from None

    def documents(self, index: str) -> dict[str, Any]:
        self.request("POST", f"/{index}/_refresh")
        found: dict[str, Any] = {}
        page = self.request("POST", f"/{index}/_search?scroll=5m", {"size": 10_000, "sort": ["_doc"]})
        while page["hits"]["hits"]:
            found |= {hit["_id"]: hit["_source"] for hit in page["hits"]["hits"]}
            page = self.request("POST", "/_search/scroll", {"scroll": "5m", "scroll_id": page["_scroll_id"]})
        self.request("DELETE", "/_search/scroll/_all")
        return found

    def count(self, index: str) -> int:
        self.request("POST", f"/{index}/_refresh")
        return int(self.request("GET", f"/{index}/_count")["count"])


class Sink:
    """A connector with a topic and an index of the same name."""

    def __init__(self, connect: Connect, server: OpenSearch, name: str, settings: dict[str, str], partitions: int = 1) -> None:
        self.connect, self.server, self.name, self.index = connect, server, name, name
        connect.create_topic(name, partitions, NO_RETENTION)
        connect.create(name, {"connector.class": "io.confluent.connect.elasticsearch.ElasticsearchSinkConnector", "topics": name,
                              "connection.url": f"127.0.0.1:{server.port}", "behavior.on.null.values": "delete", "errors.retry.delay.max.ms": "1000",
                              "consumer.override.metadata.max.age.ms": "500", **PLAIN_JSON, **settings})

    def send(self, *records: tuple[str, object]) -> None:
        self.connect.produce(self.name, [(key, None if value is None else json.dumps(value)) for key, value in records])

    def must_have(self, expected: dict[str, Any]) -> None:
        self.connect.until(lambda: must((found := self.server.documents(self.index)) == expected, f"{self.index} has {found}"), 120)

    def must_report(self, text: str) -> None:
        self.connect.until(lambda: must(text in (status := json.dumps(self.connect.worker.task(self.name))), f"the status is {status}"), 120)


def run(connect: Connect) -> None:
    with OpenSearch() as server:
        connect.check("a schema becomes the mapping", mapping, connect, server)
        connect.check("upserts merge fields, and tombstones delete", upserts, connect, server)
        connect.check("malformed and oversized documents go to the dead-letter queue, and a blocked index is an outage", dead_letters, connect, server)
        connect.check("a replay is counted, and the records of a recreated topic are not lost", versions, connect, server)
        connect.check("a data stream gets each record with a timestamp", data_stream, connect, server)
        for name in list(connect.connectors):
            connect.delete(name)
        connect.check("the index has the last value of each key despite kills of worker and server", kills, connect, server)


def mapping(connect: Connect, server: OpenSearch) -> None:
    def logical(field: str, kind: str, name: str) -> dict[str, Any]:
        return {"field": field, "type": kind, "name": f"org.apache.kafka.connect.data.{name}", "parameters": {"scale": "2"}}
    sink = Sink(connect, server, "search-typed", {"value.converter.schemas.enable": "true"})
    fields = [logical("price", "bytes", "Decimal"), logical("day", "int32", "Date"), logical("at", "int64", "Timestamp"), {"field": "n", "type": "int16"}]
    sink.send(("gone", None), ("a", {"schema": {"type": "struct", "fields": fields}, "payload": {"price": "AQ==", "day": 19724, "at": 1000, "n": 1}}))
    sink.must_have({"a": {"price": 0.01, "day": "2024-01-02", "at": 1000, "n": 1}})
    found = server.request("GET", "/search-typed/_mapping")["search-typed"]["mappings"]
    must({name: it["type"] for name, it in found["properties"].items()} == {"price": "double", "day": "date", "at": "date", "n": "short"}, f"{found}")
    must("search-typed" in found["_meta"]["headwater"]["topics"], f"{found}")


def upserts(connect: Connect, server: OpenSearch) -> None:
    sink = Sink(connect, server, "search-upserts", {"connector.class": "OpensearchSink", "index.write.method": "upsert"})
    sink.send(("a", {"x": 1}), ("b", {"x": 2}), ("a", {"y": 3}), ("b", None), ("never", None))
    sink.must_have({"a": {"x": 1, "y": 3}})


def dead_letters(connect: Connect, server: OpenSearch) -> None:
    sink = Sink(connect, server, "search-bad", {"errors.tolerance": "all", "errors.deadletterqueue.topic.name": "search-dead", "max.retries": "1"})
    sink.send(("a", {"n": 1}))
    sink.must_have({"a": {"n": 1}})
    server.request("PUT", "/search-bad/_settings", {"index.blocks.write": True})
    sink.send(("b", {"n": 2}))
    sink.must_report("cluster_block_exception")
    server.request("PUT", "/search-bad/_settings", {"index.blocks.write": False})
    # Within Kafka's limit, but each of these characters becomes twelve bytes of JSON.
    connect.produce(sink.name, [("text", '{"n":"text"}'), ("large", json.dumps({"s": "😀" * 100_000}, ensure_ascii=False)), ("c", '{"n":3}')])
    sink.must_have({"a": {"n": 1}, "b": {"n": 2}, "c": {"n": 3}})
    letters = connect.reader("search-dead")
    connect.until(lambda: must_match((message.key() for message in letters.read()), [b"text", b"large"], may_repeat=True), 120)


def versions(connect: Connect, server: OpenSearch) -> None:
    sink = Sink(connect, server, "search-versions", {})
    sink.send(("a", {"n": 1}), ("a", {"n": 2}), ("a", {"n": 3}))
    sink.must_have({"a": {"n": 3}})
    must(server.request("GET", "/search-versions/_doc/a")["_version"] == 2, "the version is not the offset")
    connect.worker.stop_connector(sink.name)
    connect.until(lambda: connect.worker.request("DELETE", f"/connectors/{sink.name}/offsets"), 120)
    connect.worker.request("PUT", f"/connectors/{sink.name}/resume")
    sink.must_report('"version_conflicts": 3')
    admin = AdminClient({"bootstrap.servers": connect.broker.bootstrap})
    admin.delete_topics([sink.name])[sink.name].result(60)
    sink.send(("a", {"n": 4}))
    sink.must_have({"a": {"n": 4}})
    sink.must_report("was recreated")


def data_stream(connect: Connect, server: OpenSearch) -> None:
    server.request("PUT", "/_index_template/logs", {"index_patterns": ["logs-*"], "data_stream": {}})
    sink = Sink(connect, server, "search-events", {"data.stream.type": "LOGS", "data.stream.dataset": "shop", "key.ignore": "true",
                                                   "behavior.on.null.values": "ignore"})
    sink.index = "logs-shop-search-events"
    connect.produce(sink.name, [{"value": '{"n":1}', "timestamp": 1234}])
    sink.must_have({"search-events+0+0": {"@timestamp": 1234, "n": 1}})


def kills(connect: Connect, server: OpenSearch) -> None:
    def feed(numbers: range) -> None:
        """Each number gets a document. Some update an earlier one, and some delete one."""
        records: list[tuple[str, object]] = []
        for number in numbers:
            records.append((str(number), {"n": number, "name": f"é {number}"}))
            if number % 10 == 9:
                records.append((str(number // 2), None if number % 50 == 9 else {"n": -number}))
        expected.update(records)
        sink.send(*records)

    def compare() -> None:
        must((count := server.count(sink.index)) == len(documents), f"the index has {count} of {len(documents)} documents")
        must_match((f"{key} {value}" for key, value in server.documents(sink.index).items()), documents)
    expected: dict[str, object] = {}
    sink = Sink(connect, server, "search-items", {"tasks.max": "2", "consumer.override.max.poll.records": "2000"}, partitions=3)
    connect.under_faults(feed, lambda: server.count(sink.index), [restart(connect.worker), restart(server)])
    documents = [f"{key} {value}" for key, value in expected.items() if value is not None]
    connect.until(compare)
