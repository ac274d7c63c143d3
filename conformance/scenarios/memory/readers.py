"""The readers of records. Each reads the whole topic, unless it returns pages."""
import json
import urllib.request
from collections.abc import Callable
from typing import Any

from harness.results import eventually, must
from harness.services import OPENER, Services
from workbench import RECORDS, TIMEOUT_S, VALUE_BYTES, Workbench, drain

Reader = Callable[[Workbench], None]
READERS: dict[str, Reader] = {}
ALL = rf"\b{RECORDS}\b"
STREAM = ("SET 'auto.offset.reset' = 'earliest'; "
          "CREATE STREAM IF NOT EXISTS texts (k STRING KEY, v STRING) WITH (KAFKA_TOPIC='large', FORMAT='KAFKA');")


def reader(function: Reader) -> Reader:
    READERS[function.__name__] = function
    return function


def call(service: Services, method: str, path: str, body: object = None) -> Any:
    status, response = service.request(method, path, body)
    must(status < 300, f"{path}: {status} {response}")
    return response


def wait_for_output(bench: Workbench, service: Services, words: str, expected: str) -> None:
    eventually(lambda: service.ended() or bench.command(words, expected), TIMEOUT_S, every=2)
    service.must_run()


@reader
def consume(bench: Workbench) -> None:
    must(bench.command("consume large") == RECORDS * (VALUE_BYTES + 1), "records are missing")
    must(bench.command("consume large --tail 200 --filter key:7") == VALUE_BYTES + 1, "the key is missing")
    bench.command("consume large --export -n 1", "partitionCount")


@reader
def topics(bench: Workbench) -> None:
    bench.command("topics count large", ALL)
    bench.command("topics describe large --details", "Key format: text")
    bench.command("topics copy large copy", ALL)
    bench.command("topics delete-key copy 7 --yes", "1 record")


@reader
def console_consumer(bench: Workbench) -> None:
    bench.command(f"kafka-console-consumer --bootstrap-server {bench.bootstrap} --topic large --from-beginning --max-messages {RECORDS}", ALL)


@reader
def share_consumer(bench: Workbench) -> None:
    bench.command("groups config workers share.auto.offset.reset=earliest")
    bench.command(f"kafka-console-share-consumer --bootstrap-server {bench.bootstrap} --topic large --group workers --max-messages {RECORDS}", ALL)


@reader
def redrive(bench: Workbench) -> None:
    bench.command("topics create retried")
    bench.command("redrive large --to retried", ALL)


@reader
def backup(bench: Workbench) -> None:
    bench.command("backup saved --topic large")
    with bench.broker("restored") as target:
        bench.command(f"restore saved --execute --server {target}")
        bench.command(f"topics --server {target}", ALL)

    # The segments of a running broker end in zeros, which this tool reports.
    segments = ",".join(map(str, bench.directory.glob("restored/data/large-*/*.log")))
    bench.command("kafka-dump-log --deep-iteration --files", f"valueSize: {VALUE_BYTES}", segments)


@reader
def exact_mirror(bench: Workbench) -> None:
    with bench.broker("exact") as target:
        bench.command(f"mirror --exact --from {bench.bootstrap} --to {target} --topic large --until-ready --verify")
        bench.command(f"topics --server {target}", ALL)


@reader
def mirror(bench: Workbench) -> None:
    (bench.directory / "target.properties").write_text(f"compression.type=zstd\nmax.request.size={2 * VALUE_BYTES}\n")
    with bench.broker("mirrored") as target:
        bench.command(f"mirror --from {bench.bootstrap} --to {target} --to-config target.properties --topic large --until-ready")
        bench.command(f"topics count large --server {target}", ALL)


@reader
def rest_proxy(bench: Workbench) -> None:
    instance = "/consumers/rest/instances/one"
    with bench.service("rest") as proxy:
        call(proxy, "POST", "/consumers/rest", {"name": "one", "format": "binary", "auto.offset.reset": "earliest"})
        call(proxy, "POST", f"{instance}/subscription", {"topics": ["large"]})

        def poll(query: str) -> None:
            request = urllib.request.Request(f"{proxy.url}{instance}/records{query}", headers={"Accept": "application/vnd.kafka.binary.v2+json"})
            with OPENER.open(request, timeout=TIMEOUT_S) as response:
                must(drain(response)[0] > VALUE_BYTES, "the poll has no record")

        eventually(lambda: poll("?max_bytes=1000"), 60)
        eventually(lambda: poll(""), 60)


@reader
def console(bench: Workbench) -> None:
    with bench.service("console") as service:
        for query in ["records?start=oldest&filter=key:0&all_partitions=true", "records?start=oldest&limit=3", "download?format=jsonl&limit=1"]:
            with OPENER.open(f"{service.url}/api/topics/large/{query}", timeout=TIMEOUT_S) as response:
                must(b"xxxx" in response.read(), f"{query} has no record")


@reader
def sql_history(bench: Workbench) -> None:
    with bench.service("sql") as service:
        bench.command(f"sql --url {service.url} --format csv", ALL, f"{STREAM} SELECT COUNT(v) FROM texts;")


@reader
def sql_push(bench: Workbench) -> None:
    with bench.service("sql") as service:
        query = f"SELECT k FROM texts WHERE v IS NOT NULL EMIT CHANGES LIMIT {RECORDS};"
        bench.command(f"sql --url {service.url} --format csv", rf"\b{RECORDS - 1}\b", STREAM + query)


@reader
def sql_persistent(bench: Workbench) -> None:
    with bench.service("sql") as service:
        query = "CREATE STREAM seen WITH (VALUE_FORMAT='JSON') AS SELECT k, v IS NULL AS missing FROM texts;"
        bench.command(f"sql --url {service.url}", "", STREAM + query)
        wait_for_output(bench, service, "topics count SEEN", ALL)


@reader
def sink_connector(bench: Workbench) -> None:
    converter = "org.apache.kafka.connect.storage.StringConverter"
    # The filter drops each converted record, so that no file of gigabytes is written.
    config = {"connector.class": "FileStreamSink", "topics": "large", "file": "empty",
              "key.converter": converter, "value.converter": converter,
              "transforms": "drop", "transforms.drop.type": "org.apache.kafka.connect.transforms.Filter"}

    with bench.service("connect") as worker:
        call(worker, "PUT", "/connectors/sink/config", config)

        def has_committed_all() -> None:
            if worker.ended():
                return
            offsets = call(worker, "GET", "/connectors/sink/offsets")["offsets"]
            must(sum(it["offset"]["kafka_offset"] for it in offsets) == RECORDS, json.dumps(offsets))

        eventually(has_committed_all, TIMEOUT_S, every=2)
        worker.must_run()
