"""What a user would write for the input that kcat cannot convert. It reads standard input, and checks nothing in advance.

    python_producer.py TOPIC export
    python_producer.py TOPIC avro SCHEMA_FILE SCHEMA_ID
"""
import io
import json
import os
import sys
from binascii import a2b_base64
from typing import Any

from confluent_kafka import Producer

FLUSHED_RECORDS = 20_000


def restored(line: dict[str, Any], name: str) -> bytes | str | None:
    text: str | None = line[name]
    return a2b_base64(line[f"{name}Base64"]) if f"{name}Base64" in line else text


def main(topic: str, kind: str, schema_file: str = "", schema_id: str = "") -> int:
    producer = Producer({"bootstrap.servers": os.environ["BOOTSTRAP_SERVERS"], "log_level": 0, "delivery.report.only.error": True})

    def send_exported(line: dict[str, Any]) -> None:
        producer.produce(topic, restored(line, "value"), restored(line, "key"), line["partition"], timestamp=line["timestamp"])

    # fastavro alone is faster than Confluent's serializer, which calls it.
    def send_as_avro(line: dict[str, Any]) -> None:
        out = io.BytesIO()
        fastavro.schemaless_writer(out, schema, line)
        producer.produce(topic, prefix + out.getvalue())

    if kind == "avro":
        import fastavro
        with open(schema_file) as file:
            schema, prefix = fastavro.parse_schema(json.load(file)), int(schema_id).to_bytes(5)

    send = send_as_avro if kind == "avro" else send_exported
    for number, text in enumerate(sys.stdin, 1):
        send(json.loads(text))
        if number % FLUSHED_RECORDS == 0:
            producer.flush()
    return int(producer.flush())


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
