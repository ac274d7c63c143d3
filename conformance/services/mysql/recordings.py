"""Runs `events/*.sql` under several connector configurations, and compares the records with Debezium's in `events/SERVER-NAME.jsonl`."""
import itertools
import os
import re
from pathlib import Path
from typing import Any

import events
import topics

from harness.binlog import Server, source_config
from harness.connect import JAVA_NULLS, JSON_CONVERTER, Worker
from harness.results import eventually, must

EVENTS = Path(__file__).with_name("events")


def only(tables: str) -> dict[str, str]:
    return {"table.include.list": ",".join(rf"shop\.{table}" for table in [*tables.split(), "zz_end"]), "include.schema.changes": "false"}


# With these defaults of Debezium, events change some values and have the DDL of uncaptured tables.
ORIGINAL_DEFAULTS = {"bigint.unsigned.handling.mode": "long", "enable.time.adjuster": "true", "event.converting.failure.handling.mode": "warn",
                     "headwater.boolean.as.tinyint": "false", "schema.history.internal.store.only.captured.tables.ddl": "false"}
CONFIGURATIONS = {
    "defaults": {"database.include.list": "shop"},
    "strings": {"decimal.handling.mode": "string", "time.precision.mode": "connect", "binary.handling.mode": "hex", "bigint.unsigned.handling.mode": "precise",
                "value.converter": JSON_CONVERTER, "value.converter.replace.null.with.default": "false", "tombstones.on.delete": "false",
                "column.propagate.source.type": r"shop\.(numbers|later)\..*", **only("numbers texts times defaults later")},
    "columns": {"provide.transaction.metadata": "true", "skipped.operations": "none", "column.exclude.list": r"shop\.people\.secret",
                "column.mask.with.4.chars": r"shop\.people\.phone", "column.truncate.to.6.chars": r"shop\.people\.note", "skip.messages.without.change": "true",
                "column.mask.hash.v2.SHA-256.with.salt.pepper": r"shop\.people\.email", "message.key.columns": "shop.keyless:s",
                "include.schema.comments": "true", "snapshot.select.statement.overrides": "shop.people",
                "snapshot.select.statement.overrides.shop.people": "SELECT * FROM shop.people WHERE id > 1", **only("people keyless uniques")},
}

# Where Debezium is wrong: a pattern in its records, and what we write instead.
DIFFERENCES = [
    # Its snapshot has the year 0000 as 2000, and its stream as 1900.
    (r'(?<="t6":-45296000001,"y":)\d+', "0"),
    # Its snapshot writes a TIMESTAMP with fewer digits than its stream does.
    (r'("ts2":"[^"]*\.1)Z', r"\g<1>0Z"),
    (r'("ts6":"[^"]*\.00045)Z', r"\g<1>0Z"),
    (r'("ts6":"[^".]*)Z', r"\1.000000Z"),
    (r'("ts":"2020-01-01T00:00:00)Z', r"\1.000Z"),
    # For each part of a RENAME it names all tables, in the order of Java's hash codes. We also qualify the names in the part.
    (r'"people,_people_old"(.*)"RENAME TABLE people TO _people_old', r'"_people_old"\1"RENAME TABLE `shop`.`people` TO `shop`.`_people_old`'),
    (r'"people,_people_old"(.*)"RENAME TABLE _people_new TO people', r'"people"\1"RENAME TABLE `shop`.`_people_new` TO `shop`.`people`'),
]
SERVER_DIFFERENCES: dict[str, list[tuple[str, Any]]] = {
    "mysql": [
        # Its snapshot has JSON with spaces, and its stream without.
        (r'"document":"\{.*\}\}"', lambda found: re.sub(r"(?<=[:,]) ", "", found[0])),
        # Its statements disclose the values of masked and excluded columns.
        (r'("people",1,[^\]]*"thread\d+",)"[^"]*"\]', r"\1null]"),
        # It loses the first word of CREATE INDEX, and keeps a comment that CHANGE removes.
        ('"ddl":"UNIQUE INDEX', '"ddl":"CREATE UNIQUE INDEX'),
        ('"doc":"Free text",(?="field":"remark")', ""),
    ],
    "mariadb": [
        # It inverts include.schema.comments, and does not report ON UPDATE as its MySQL connector does.
        ('"doc":"Free text",', ""),
        ('"comment":"Free text"', '"comment":null'),
        ('(?="parameters":{"truncateLength")', '"doc":"Free text",'),
        (r'("name":"ts",[^}]*"length":3,[^}]*)"autoIncremented":false,"generated":false', r'\1"autoIncremented":true,"generated":true'),
    ],
}


class Normalizer(events.Normalizer):
    """Positions, GTIDs and thread ids become their rank, which keeps their equalities."""

    def transaction_id(self, holder: dict[str, Any]) -> None:
        holder["id"] = self.rank("gtid", holder["id"])

    def source(self, source: dict[str, Any]) -> None:
        source |= {name: self.rank(name, source[name]) for name in ("gtid", "file", "pos", "thread")}


def capture(worker: Worker, database: Server, bootstrap: str) -> dict[str, list[str]]:
    def await_last_table(rows: int) -> None:
        for name in CONFIGURATIONS:
            worker.must_not_have_failed(name)
            must(sum(map(len, topics.read(bootstrap, f"{name}.shop.zz_end").values())) == rows, f"{name} has not sent the last row")

    is_mysql = database.installed == "mysql"
    if is_mysql:
        database.sql("SET GLOBAL binlog_rows_query_log_events = ON")
    database.sql((EVENTS / "schema.sql").read_text(encoding="utf-8"))
    # Debezium's snapshot of MariaDB fails on a date whose day is zero.
    tables = "defaults|keyless|numbers|people|shapes|texts|times|uniques|zz_end" + ("|edges" if is_mysql else "")
    for number, (name, settings) in enumerate(CONFIGURATIONS.items()):
        settings = {"database.server.id": str(5400 + number), "snapshot.include.collection.list": rf"shop\.({tables})",
                    "include.query": str(is_mysql and name == "columns").lower(), "gaps.auto.repair": "false", **settings}
        worker.put(name, source_config(database, bootstrap, name, JAVA_NULLS | ORIGINAL_DEFAULTS | settings))
    eventually(lambda: await_last_table(1), 400, every=0.3)
    database.sql((EVENTS / "changes.sql").read_text(encoding="utf-8"))
    eventually(lambda: await_last_table(2), 300, every=0.3)
    # A worker that stops has sent all the records that it has read.
    worker.stop()
    return {name: events.lines(topics.read(bootstrap, name), Normalizer) for name in CONFIGURATIONS}


def record(name: str, captured: list[str]) -> None:
    (EVENTS / f"{name}.jsonl").write_text("".join(f"{line}\n" for line in captured), encoding="utf-8")


def compare(name: str, captured: list[str]) -> None:
    text = (EVENTS / f"{name}.jsonl").read_text(encoding="utf-8")
    for pattern, ours in [*DIFFERENCES, *SERVER_DIFFERENCES[name.split("-")[0]]]:
        text = re.sub(pattern, ours, text)
    problems = []
    for number, (expected, found) in enumerate(itertools.zip_longest(text.splitlines(), captured, fillvalue=""), 1):
        if expected != found:
            start = max(len(os.path.commonprefix([expected, found])) - 60, 0)
            problems.append(f"line {number}: Debezium has {expected[start:start + 160]} and we have {found[start:start + 160]}")
    must(not problems, f"{len(problems)} lines differ: {'; '.join(problems)}")
