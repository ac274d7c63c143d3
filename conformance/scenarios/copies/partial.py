"""Parts of a running platform are restored and moved: its queries and schemas must still give the right results."""
import contextlib
import json
import signal
import struct
import sys
import urllib.request
from pathlib import Path
from typing import Any

from confluent_kafka import Producer
from workers import TIMEOUT_S, client, command, create, read

from harness.ports import free_port
from harness.results import Checks, Failed, eventually, must

SETTINGS = ["offsets.topic.num.partitions=1", "transaction.state.log.num.partitions=1"]
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))
QUERIES = """SET 'auto.offset.reset' = 'earliest'; SET 'processing.guarantee' = 'exactly_once_v2';
CREATE STREAM sales (city INT) WITH (kafka_topic='sales', value_format='JSON');
CREATE TABLE totals AS SELECT city, COUNT(*) AS n FROM sales GROUP BY city;"""


class Platform:
    def __init__(self, cleanup: contextlib.ExitStack, directory: Path) -> None:
        port, self.services = free_port(), f"127.0.0.1:{free_port()}"
        self.directory, self.bootstrap = directory, f"127.0.0.1:{port}"
        cleanup.callback(command, "stop", port, codes=(0, 1))
        command("start", "--background", "--data", directory, "--listen", self.bootstrap, "--services", self.services,
                *(f"--override={it}" for it in SETTINGS))

    def run(self, *words: object, code: int = 0) -> str:
        return command(*words, "--bootstrap-server", self.bootstrap, codes=(code,)).stdout

    def sql(self, statements: str) -> list[str]:
        return self.run("sql", "--format", "csv", "-e", statements).splitlines()

    def pause(self) -> None:
        self.sql("PAUSE ALL;")
        eventually(lambda: must("Empty" in (groups := self.run("groups")), f"the query still runs: {groups}"), TIMEOUT_S, every=0.3)

    def send(self, topic: str, values: list[bytes]) -> None:
        producer = Producer(client(self.bootstrap))
        for value in values:
            producer.produce(topic, value)
        must(producer.flush(TIMEOUT_S) == 0, f"cannot write to {topic}")

    def must_count(self, count: int) -> None:
        eventually(lambda: must((rows := self.sql("SELECT * FROM totals")[1:]) == [f"1,{count}"], f"the totals are {rows} instead of {count}"), TIMEOUT_S, every=0.5)

    def registry(self, path: str, body: dict[str, str] | None = None) -> Any:
        data = json.dumps(body).encode() if body else None
        request = urllib.request.Request(f"http://{self.services}/registry{path}", data, {"Content-Type": "application/json"})
        with OPENER.open(request, timeout=TIMEOUT_S) as response:
            return json.load(response)

    def write_avro(self, topic: str, field: str) -> None:
        """Registers a schema with one field, and writes a record in which it is 42."""
        schema = json.dumps({"type": "record", "name": topic, "fields": [{"name": field, "type": "int"}]})
        schema_id = self.registry(f"/subjects/{topic}-value/versions", {"schema": schema})["id"]
        create(self.bootstrap, topic, 1)
        self.send(topic, [struct.pack(">bib", 0, schema_id, 84)])

    def must_have_field(self, topic: str, field: str) -> None:
        [record] = read(self.bootstrap, topic)
        schema = eventually(lambda: self.registry(f"/schemas/ids/{int.from_bytes(record.value()[1:5])}")["schema"], TIMEOUT_S)
        must(json.loads(schema)["fields"][0]["name"] == field, f"{topic} has the schema {schema}")


def restore_the_input_of_a_query(platform: Platform) -> None:
    backup, sale = platform.directory.with_name("backup"), b'{"city": 1}'
    create(platform.bootstrap, "sales", 1)
    platform.sql(QUERIES)
    platform.send("sales", [sale] * 10)
    platform.must_count(10)

    # The backup has a lag of 5 records, which the query then processes.
    platform.pause()
    platform.send("sales", [sale] * 5)
    platform.run("backup", backup)
    platform.sql("RESUME ALL;")
    platform.must_count(15)
    platform.pause()
    platform.run("topics", "delete", "sales")

    refusal = platform.run("restore", backup, "--topic", "sales", "--execute", code=1)
    must("would process 5 offsets twice" in refusal, refusal)
    platform.run("restore", backup, "--topic", "sales", "--stateful-groups", "end", "--execute")
    platform.sql("RESUME ALL;")
    platform.send("sales", [sale] * 2)
    platform.must_count(17)


def move_in_steps(source: Platform, target: Platform) -> None:
    def switch(*topics: str, code: int = 0) -> str:
        selection = [f"--topic={it}" for it in topics]
        return command("mirror", "--exact", "--from", source.bootstrap, "--to", target.bootstrap, *selection, "--switch", "--execute", codes=(code,)).stdout

    source.write_avro("one", "name")
    switch("one", "_schemas")
    target.must_have_field("one", "name")

    source.write_avro("two", "price")
    switch("two", "_schemas")
    target.must_have_field("two", "price")

    source.write_avro("three", "price")
    target.write_avro("people", "age")
    refusal = switch("three", code=1)
    must("decoded wrongly" in refusal, refusal)


def main(work: str) -> int:
    # An exception, so that the nodes are stopped.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    checks = Checks()
    with contextlib.ExitStack() as cleanup, contextlib.suppress(Failed):
        source = Platform(cleanup, Path(work, "source"))
        checks.check("an exactly-once query counts each record once after its input was restored", restore_the_input_of_a_query, source)
        checks.check("records keep their schemas in a move in steps", move_in_steps, source, Platform(cleanup, Path(work, "target")))
    print(f"{checks.passed} passed, {checks.failed} failed")
    return checks.failed


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
