"""The S3 sink and source against MinIO. Three sinks write one topic, each in its own format and layout; three sources restore it."""
import base64
import datetime
import json
import os
import subprocess
import urllib.parse
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import harness.minio
from fixture import NO_RETENTION, Connect, must_match, restart
from harness.connect import JSON_CONVERTER, STRING_CONVERTER
from harness.results import must

from systems.aws_tools import CREDENTIALS, KEY_ID, PYTHON, SECRET

INSTALL = ("minio", "aws_python")
TOPIC, PARTITIONS, START_MS = "s3-orders", 3, 1_735_686_000_000
REGIONS = ["eu", "a/../b c", "Zürich+%", None]
FORMATS = {name: f"io.confluent.connect.s3.format.{name}.{name.title()}Format" for name in ("json", "avro", "parquet")}
PARTITIONER = "io.confluent.connect.storage.partitioner."
# Neither the wall clock nor the memory budget cuts files at the same offsets after a restart.
LAYOUTS = {"json": {"s3.compression.type": "gzip"},
           "avro": {"avro.codec": "deflate", "partitioner.class": PARTITIONER + "HourlyPartitioner", "timestamp.extractor": "Record"},
           "parquet": {"partitioner.class": PARTITIONER + "FieldPartitioner", "partition.field.name": "region"}}
DATA = "org.apache.kafka.connect.data."
ITEM = {"type": "struct", "optional": True, "name": "Item", "fields": [{"field": "sizes", "type": "array", "items": {"type": "int16", "optional": True}}]}
SCHEMA = {"type": "struct", "name": "Order", "fields": [
    {"field": "id", "type": "int64"},
    {"field": "region", "type": "string", "optional": True},
    {"field": "price", "type": "bytes", "name": DATA + "Decimal", "parameters": {"scale": "2"}},
    {"field": "at", "type": "int64", "name": DATA + "Timestamp"},
    {"field": "items", "type": "array", "items": ITEM},
    {"field": "labels", "type": "map", "optional": True, "keys": {"type": "string"}, "values": {"type": "double"}}]}
CONVERTERS = {"key.converter": STRING_CONVERTER, "value.converter": JSON_CONVERTER, "header.converter": "org.apache.kafka.connect.converters.ByteArrayConverter"}


class MinIO(harness.minio.MinIO):
    def client(self, command: str, path: str) -> list[Any]:
        script = Path(__file__).parent.parent / "read_s3.py"
        done = subprocess.run([PYTHON, script, self.url, KEY_ID, SECRET, command, path], capture_output=True, text=True, timeout=600, check=False,
                              env=os.environ | {"AWS_EC2_METADATA_DISABLED": "true"})
        must(done.returncode == 0, done.stderr[-1000:])
        return [json.loads(line) for line in done.stdout.splitlines()]

    def settings(self, topics_dir: str) -> dict[str, str]:
        return {"store.url": self.url, "s3.region": "us-east-1", "s3.bucket.name": "backup", "topics.dir": topics_dir, **CONVERTERS}


class Orders:
    """The records of a run. Their times span three hours and a new year."""

    def __init__(self, count: int) -> None:
        self.count = count

    def time_ms(self, number: int) -> int:
        return START_MS + number * 3 * 3_600_000 // self.count

    def payload(self, number: int) -> dict[str, Any]:
        cents = number - 500
        price = cents.to_bytes(((cents + (cents < 0)).bit_length() + 8) // 8, signed=True)
        return {"id": number, "region": REGIONS[number % 4], "price": base64.b64encode(price).decode(), "at": self.time_ms(number),
                "items": [{"sizes": [number % 100, None]}, None, {"sizes": []}][:number % 5], "labels": [None, {}, {"a": 0.5, "b": -1.0}][number % 7 % 3]}

    def typed(self, number: int) -> dict[str, Any]:
        """The payload as a reader of Avro or Parquet prints it."""
        time = datetime.datetime(1970, 1, 1, tzinfo=datetime.UTC) + datetime.timedelta(milliseconds=self.time_ms(number))
        return self.payload(number) | {"price": f"{(number - 500) / 100:.2f}", "at": str(time)}

    def record(self, number: int) -> dict[str, Any]:
        return {"partition": number % PARTITIONS, "timestamp": self.time_ms(number), "key": f"key-{number}".encode() if number % 10 else None,
                "headers": [("trace", b"\xff" + str(number).encode()), ("trace", None)][:number % 11], "value": json.dumps(self.payload(number))}

    def directory(self, name: str, number: int) -> str:
        if name == "json":
            return f"partition={number % PARTITIONS}"
        if name == "avro":
            return datetime.datetime.fromtimestamp(self.time_ms(number) // 1000, datetime.UTC).strftime("year=%Y/month=%m/day=%d/hour=%H")
        return f"region={REGIONS[number % 4] or '__HIVE_DEFAULT_PARTITION__'}"


def run(connect: Connect) -> None:
    # The sinks have their own access key; the sources find the worker's in a profile.
    profile = connect.directory / "credentials"
    profile.write_text(f"[default]\naws_access_key_id = {KEY_ID}\naws_secret_access_key = {SECRET}\n")
    unset = dict.fromkeys(("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_PROFILE", "AWS_WEB_IDENTITY_TOKEN_FILE"), "")
    connect.worker_environment |= {"AWS_SHARED_CREDENTIALS_FILE": str(profile), "AWS_CONFIG_FILE": os.devnull, "AWS_EC2_METADATA_DISABLED": "true", **unset}
    orders = Orders(connect.records)
    with MinIO() as minio:
        minio.client("create", "backup")
        connect.check("a wrong secret and a missing bucket are refused", refusals, connect, minio)
        connect.check("three sinks commit every offset despite kills of the worker and of MinIO", sinks, connect, minio, orders)
        for name, reader in ("json", "Python"), ("avro", "fastavro"), ("parquet", "pyarrow"):
            connect.check(f"{reader} reads each record once from the {name} files, in its directory", files, minio, orders, name)
        connect.check("three sources restore keys, values, headers, timestamps and order despite kills", sources, connect, minio, orders)
        connect.check("a file of several parts is complete", large_file, connect, minio)


def sink_settings(minio: MinIO, name: str) -> dict[str, str]:
    return {"connector.class": "io.confluent.connect.s3.S3SinkConnector", "topics": TOPIC, "storage.class": "io.confluent.connect.s3.storage.S3Storage",
            "flush.size": "1000000", "rotate.schedule.interval.ms": "2000", "store.kafka.keys": "true", "store.kafka.headers": "true",
            **dict.fromkeys(("format.class", "keys.format.class", "headers.format.class"), FORMATS[name]), **minio.settings(name), **CREDENTIALS}


def refusals(connect: Connect, minio: MinIO) -> None:
    for change, code in ({"aws.secret.access.key": "wrong-secret"}, "SignatureDoesNotMatch"), ({"s3.bucket.name": "missing"}, "NoSuchBucket"):
        status, response = connect.worker.exchange("PUT", "/connectors/s3-refused/config", sink_settings(minio, "json") | change)
        must(status == 400 and code in response["message"] and "wrong-secret" not in response["message"], f"{status} {response}")


def committed(connect: Connect, name: str) -> int:
    return sum(it["offset"]["kafka_offset"] for it in connect.worker.request("GET", f"/connectors/s3-{name}/offsets")["offsets"])


def sinks(connect: Connect, minio: MinIO, orders: Orders) -> None:
    connect.create_topic(TOPIC, PARTITIONS, NO_RETENTION)
    for name, layout in LAYOUTS.items():
        connect.create(f"s3-{name}", sink_settings(minio, name) | layout | {
            "s3.rewrite.missing.files": "true",
            "tasks.max": "2", "s3.buffer.memory": str(100_000 + connect.records * 10), "value.converter.schema.content": json.dumps(SCHEMA)})
    connect.under_faults(lambda numbers: connect.produce(TOPIC, map(orders.record, numbers)), lambda: max(committed(connect, name) for name in LAYOUTS),
                         [restart(connect.worker), restart(minio), restart(connect.worker), restart(minio)])
    for name in LAYOUTS:
        connect.wait_beyond(lambda name=name: committed(connect, name), connect.records - 1)  # type: ignore[misc]
        connect.delete(f"s3-{name}")


def files(minio: MinIO, orders: Orders, name: str) -> None:
    def line(directory: str, value: object) -> str:
        return json.dumps([directory, value], sort_keys=True)
    prefix, expected = f"backup/{name}/{TOPIC}/", orders.payload if name == "json" else orders.typed
    rows = [(key.removeprefix(prefix).rsplit("/", 1), value) for key, value in minio.client("read", prefix.rstrip("/"))]
    must_match((line(urllib.parse.unquote(directory), value) for (directory, file), value in rows if ".keys." not in file and ".headers." not in file),
               (line(orders.directory(name, number), expected(number)) for number in range(orders.count)))
    must(len(rows) == 3 * orders.count, f"{len(rows)} values, keys and headers")


def sources(connect: Connect, minio: MinIO, orders: Orders) -> None:
    def expected() -> Iterator[str]:
        for number in range(orders.count):
            record = orders.record(number)
            yield repr((record["partition"], number // PARTITIONS, record["timestamp"], record["key"], record["headers"], orders.payload(number)))

    def found(messages: list[Any]) -> Iterator[str]:
        positions = [-1] * PARTITIONS
        for message in messages:
            positions[message.partition()] += 1
            yield repr((message.partition(), positions[message.partition()], message.timestamp()[1], message.key(), message.headers() or [],
                        json.loads(message.value())))

    for name in LAYOUTS:
        topic = f"{name}-{TOPIC}"
        connect.create_topic(topic, PARTITIONS, NO_RETENTION)
        reader = connect.reader(topic)
        connect.create(f"s3-restore-{name}", minio.settings(name) | {
            "connector.class": "io.confluent.connect.s3.source.S3SourceConnector", "tasks.max": "2", "exactly.once.support": "required",
            "value.converter.schemas.enable": "false", "transforms": "rename", "transforms.rename.type": "org.apache.kafka.connect.transforms.RegexRouter",
            "transforms.rename.regex": ".+", "transforms.rename.replacement": topic})
        # With the first transaction committed, a large restore is still running.
        connect.wait_beyond(lambda reader=reader: len(reader.read()), 0)  # type: ignore[misc]
        restart(minio if name == "avro" else connect.worker)()
        connect.wait_beyond(lambda reader=reader: len(reader.read()), orders.count - 1)  # type: ignore[misc]
        must_match(found(reader.read()), expected())
        reader.messages.clear()
        connect.delete(f"s3-restore-{name}")


def large_file(connect: Connect, minio: MinIO) -> None:
    values = [f"{number:06}" * 100_000 for number in range(12)]
    connect.create_topic("s3-large", 1)
    connect.produce("s3-large", ((None, value) for value in values))
    connect.create("s3-large", sink_settings(minio, "json") | {
        "topics": "s3-large", "value.converter": STRING_CONVERTER, "flush.size": "12", "rotate.schedule.interval.ms": "-1", "s3.part.size": str(5 << 20),
        "store.kafka.keys": "false", "store.kafka.headers": "false", "s3.object.tagging": "true"})
    connect.wait_beyond(lambda: committed(connect, "large"), 11)
    must(minio.client("read", "backup/json/s3-large") == [["backup/json/s3-large/partition=0/s3-large+0+0000000000.json", value] for value in values],
         "the file differs")
