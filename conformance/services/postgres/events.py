"""Runs `events/*.sql` under several connector configurations and writes the records in a form that is the same in each run.

`events/NAME.jsonl` has Debezium's records: a line for each topic, for each schema where it changes, and for each record.
"""
import hashlib
import itertools
import json
import os
import re
from pathlib import Path
from typing import Any, cast

import topics
from confluent_kafka import Message
from harness.connect import JAVA_NULLS, Worker
from source import source_config

from harness.databases import PostgreSQL
from harness.results import eventually, must

EVENTS = Path(__file__).with_name("events")


def only(tables: str) -> dict[str, str]:
    return {"table.include.list": ",".join(rf"public\.{table}" for table in [*tables.split(), "zz_end"])}


# Debezium's behaviour, where our default differs.
DEBEZIUM_DEFAULTS = {"gaps.auto.repair": "false", "publication.autocreate.mode": "all_tables", "interval.handling.mode": "numeric",
                     "event.converting.failure.handling.mode": "warn", "include.unknown.datatypes": "false", "headwater.reselect.unchanged.values": "false"}

CONFIGURATIONS = {
    "defaults": {},
    "strings": {"decimal.handling.mode": "string", "time.precision.mode": "connect", "binary.handling.mode": "hex", "interval.handling.mode": "string",
                "hstore.handling.mode": "map", "include.unknown.datatypes": "true", "unavailable.value.placeholder": "unchanged",
                "value.converter": "org.apache.kafka.connect.json.JsonConverter", "value.converter.replace.null.with.default": "false",
                **only("numbers texts times others edges defaults required toasted")},
    "doubles": {"decimal.handling.mode": "double", "time.precision.mode": "isostring", "binary.handling.mode": "base64", "tombstones.on.delete": "false",
                "extended.headers.enabled": "false", "column.include.list": r".*\.(id|fixed|free|wide|cash|a_bytea|raw|d|t[03]?|ts[035]?)",
                **only("numbers texts times edges required")},
    "nanos": {"time.precision.mode": "nanoseconds", "binary.handling.mode": "base64-url-safe", "money.fraction.digits": "3", "snapshot.mode": "no_data",
              "column.include.list": r".*\.(id|cash|a_bytea|t[03]?|ts[035]?)", "message.prefix.exclude.list": "in.*", **only("numbers texts times")},
    "transactions": {"provide.transaction.metadata": "true", "skipped.operations": "none", "time.precision.mode": "adaptive_time_microseconds",
                     "column.exclude.list": r"public\.times\.(d|.*tz.*|span)", **only("people whole_rows keyless empty times")},
    "columns": {"column.exclude.list": r"public\.people\.secret", "column.mask.with.4.chars": r"public\.people\.phone", "skip.messages.without.change": "true",
                "column.truncate.to.6.chars": r"public\.people\.note", "column.mask.hash.v2.SHA-256.with.salt.pepper": r"public\.people\.email",
                "column.mask.hash.SHA-256.with.salt.pepper": r"public\.whole_rows\.b", "message.key.columns": "public.keyless:n;public.whole_rows:b",
                "schema.name.adjustment.mode": "avro", "field.name.adjustment.mode": "avro_unicode", "skipped.operations": "d,t",
                "table.include.list": r"public\.(people|whole_rows|keyless|zz_end),other-schema\..*",
                "snapshot.select.statement.overrides": "public.people", "snapshot.select.statement.overrides.public.people": "SELECT * FROM people WHERE id > 1"},
    "types": {"column.propagate.source.type": ".*", "snapshot.include.collection.list": r"public\.(numbers|texts|times|defaults|zz_end)",
              "time.precision.mode": "microseconds", "column.exclude.list": r".*\.(an_hstore|free)", **only("numbers texts times defaults")},
}

# Where Debezium is wrong: a pattern in its records, and what we write instead.
DIFFERENCES = [
    # It streams a column of the type `name` as null, although its snapshot has the value.
    ('"tiny":"x","a_name":null', '"tiny":"x","a_name":"a name"'),
    ('"tiny":"y","a_name":null', '"tiny":"y","a_name":""'),
    # It counts the logical messages of a transaction under the address of a Java object.
    (r"io\.debezium\.[\w.$]+LogicalDecodingMessageId@\w+", "LOGICAL_DECODING_MESSAGE"),
]


class Normalizer:
    """Replaces what differs between runs. LSNs and transaction ids become their rank, which keeps their equalities."""

    def __init__(self) -> None:
        self.ranks: dict[str, dict[object, int]] = {}

    def rank(self, kind: str, value: object) -> str | None:
        ranks = self.ranks.setdefault(kind, {})
        return None if value is None else f"{kind}{ranks.setdefault(value, len(ranks))}"

    def transaction_id(self, holder: dict[str, Any]) -> None:
        xid, lsn = holder["id"].split(":")
        must(lsn.isdigit(), f"transaction id {holder['id']}")
        holder["id"] = self.rank("xid", int(xid))

    def times(self, holder: dict[str, Any]) -> None:
        ms = holder.pop("ts_ms")
        must(ms > 10**12 and holder.pop("ts_us", ms * 1000) // 1000 == ms and holder.pop("ts_ns", ms * 10**6) // 10**6 == ms, "the times disagree")

    def source(self, source: dict[str, Any]) -> None:
        commit, lsn = json.loads(source["sequence"])
        must(int(lsn) == source["lsn"], "the sequence does not end with the LSN")
        source |= {"sequence": self.rank("commit", commit), "lsn": self.rank("lsn", source["lsn"]), "txId": self.rank("xid", source["txId"])}

    def payload(self, payload: dict[str, Any]) -> None:
        if "ts_ms" in payload:
            self.times(payload)
        if "status" in payload or (set(payload) == {"id"} and isinstance(payload["id"], str)):
            self.transaction_id(payload)
        if payload.get("data_collections"):
            payload["data_collections"].sort(key=lambda each: each["data_collection"])
        if payload.get("transaction"):
            self.transaction_id(payload["transaction"])
        if source := payload.get("source"):
            self.times(source)
            self.source(source)
            payload["source"] = list(source.values())


def compact(value: object) -> str:
    """Long words and arrays are replaced by a number made from their hash."""
    def shorten(long: re.Match[str]) -> str:
        return str(int.from_bytes(hashlib.sha256(long[0].encode()).digest()[:6]))
    text = json.dumps(value, ensure_ascii=False, separators=(",", ":"))
    return re.sub(r"\w{2000,}|(?<=\[)[^\[\]{}]{1000,}(?=\])", shorten, text)


def lines(records: dict[str, list[Message]], new_normalizer: type[Normalizer] = Normalizer) -> list[str]:
    written: list[str] = []
    # The source and transaction blocks are in every envelope. Each is written once.
    blocks: list[object] = []
    for topic, messages in records.items():
        written.append(compact({"topic": topic}))
        normalizer, schemas = new_normalizer(), dict[str, object]()
        for message in messages:
            pairs = cast(list[tuple[str, bytes]], message.headers() or [])
            headers = {name: "" if name.endswith("runId") else value.decode() for name, value in pairs}
            record: dict[str, object] = {}
            for part, data in (("key", message.key()), ("value", message.value())):
                schema, record[part] = (None, None) if data is None else json.loads(data).values()
                if isinstance(payload := record[part], dict):
                    normalizer.payload(payload)
                if schema and schemas.get(part) != (text := compact(schema)):
                    schemas[part] = text
                    for at, field in enumerate(fields := schema["fields"]):
                        if field["field"] in ("source", "transaction", "after"):
                            if field in blocks or {**field, "field": "before"} == fields[0]:
                                fields[at] = field["field"]
                            blocks.append(field)
                    written.append(compact({f"{part} schema": schema}))
            if schemas.get("headers") != headers:
                schemas["headers"] = headers
                written.append(compact({"headers": headers}))
            written.append(compact(record))
    return written


def capture(worker: Worker, database: PostgreSQL, bootstrap: str) -> dict[str, list[str]]:
    def await_ends() -> None:
        for name in CONFIGURATIONS:
            worker.must_not_have_failed(name)
            must(worker.offset(name)["lsn"] >= last_row_lsn, f"{name} has not sent the last row")

    def await_streaming() -> None:
        for name in CONFIGURATIONS:
            worker.must_not_have_failed(name)
        streaming = database.sql("SELECT count(*) FROM pg_stat_replication WHERE state IN ('catchup', 'streaming')")
        must(streaming == [[str(len(CONFIGURATIONS))]], f"{streaming} connectors are streaming")

    database.sql((EVENTS / "schema.sql").read_text())
    for name, settings in CONFIGURATIONS.items():
        worker.put(name, source_config(database, name, JAVA_NULLS | DEBEZIUM_DEFAULTS | settings))
    eventually(await_streaming, 300)
    last_row_lsn = int(database.sql((EVENTS / "changes.sql").read_text())[-1][0])
    eventually(await_ends, 120)
    # A worker that stops has sent all the records that it has read.
    worker.stop()
    return {name: lines(topics.read(bootstrap, f"{name}.")) for name in CONFIGURATIONS}


def record(name: str, captured: list[str]) -> None:
    (EVENTS / f"{name}.jsonl").write_text("".join(f"{line}\n" for line in captured), encoding="utf-8")


def compare(name: str, captured: list[str]) -> None:
    text = (EVENTS / f"{name}.jsonl").read_text(encoding="utf-8")
    for pattern, ours in DIFFERENCES:
        text = re.sub(pattern, ours, text)
    problems = []
    for number, (expected, found) in enumerate(itertools.zip_longest(text.splitlines(), captured, fillvalue=""), 1):
        # The entries of an hstore are in the order of Java's hash codes.
        if expected != found and not (expected and found and without_order(expected) == without_order(found)):
            start = max(len(os.path.commonprefix([expected, found])) - 60, 0)
            problems.append(f"line {number}: Debezium has {expected[start:start + 160]} and we have {found[start:start + 160]}")
    must(not problems, f"{len(problems)} lines differ: {'; '.join(problems)}")


def without_order(line: str) -> str:
    def sort_hstore(fields: dict[str, Any]) -> dict[str, Any]:
        if isinstance(pairs := fields.get("an_hstore"), str):
            fields["an_hstore"] = [sorted(json.loads(pairs).items())]
        elif pairs:
            fields["an_hstore"] = sorted(pairs.items())
        return fields
    return json.dumps(json.loads(line, object_hook=sort_hstore))
