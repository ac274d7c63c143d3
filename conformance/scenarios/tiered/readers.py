"""Headwater's own readers on a tiered topic. The metric of downloaded bytes shows what each of them reads."""
import json
import os
import re
import subprocess
import time
import urllib.request
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from confluent_kafka import Consumer, Producer, TopicPartition

from harness.results import Checks, eventually, must, wait_for
from harness.tiered import EARLIEST_LOCAL, list_offset

BINARY = os.environ["HEADWATER_BINARY"]
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))
MIB = 1 << 20
# Records of 4 kB, one a second: about eight segments.
RECORDS = 2_000
FIRST_MS = int(time.time() - 2 * RECORDS) * 1_000
# The short fetch wait makes the first response to each remote read empty.
SETTINGS = [f"log.segment.bytes={MIB}", "remote.log.manager.task.interval.ms=300", "remote.fetch.max.wait.ms=1",
            "rlmm.config.remote.log.metadata.topic.num.partitions=1"]


def headwater(*arguments: str, code: int = 0) -> str:
    done = subprocess.run([BINARY, *arguments], capture_output=True, text=True, timeout=180)
    must(done.returncode == code, f"{arguments} exited with {done.returncode}: {done.stdout[-700:]} {done.stderr[-700:]}")
    return done.stdout


def get(url: str) -> str:
    with OPENER.open(url, timeout=60) as response:
        return str(response.read().decode())


class LocalNode:
    def __init__(self, stack: ExitStack, directory: Path, is_tiered: bool, services: str = "off") -> None:
        self.store, port_file = directory / "store", directory / "port"
        self.store.mkdir(parents=True)
        tiering = [f"--tiered-storage={self.store}", *(f"--override={it}" for it in SETTINGS)] if is_tiered else []
        log = stack.enter_context((directory / "log").open("w"))
        command = [BINARY, "start", f"--data={directory}/data", "--listen=0", f"--port-file={port_file}", f"--services={services}", "--with-parent"]
        process = stack.enter_context(subprocess.Popen([*command, *tiering], stdout=log, stderr=log))
        stack.callback(process.terminate)
        self.port = int(wait_for(lambda: port_file.exists() and port_file.read_text(), 60, "the node starts"))
        self.address = f"127.0.0.1:{self.port}"
        self.listed = next(it for it in json.loads(headwater("list", "--format=json")) if it["pid"] == process.pid)

    def run(self, *arguments: str, code: int = 0) -> str:
        return headwater(*arguments, "--bootstrap-server", self.address, code=code)

    def metric(self, name: str) -> float:
        return float(re.findall(rf"(?m)^\w*{name}\S* (.*)", get(f"http://{self.listed['metrics']}/metrics"))[0])

    def downloaded(self) -> float:
        return self.metric("remotefetchbytes_total")

    def console(self, path: str) -> Any:
        return json.loads(get(f"{self.listed['services']}/api/{path}"))

    def scan(self, query: str, kind: str = "row") -> list[Any]:
        events = map(json.loads, get(f"{self.listed['services']}/api/topics/events/records?{query}").splitlines())
        return [event for event in events if event["type"] == kind]

    def sql(self, statements: str) -> list[str]:
        return self.run("sql", "--format=csv", statements).split()[1:]

    def write(self, topic: str, numbers: range) -> None:
        producer = Producer({"bootstrap.servers": self.address, "batch.size": 64_000})
        for number in numbers:
            producer.produce(topic, json.dumps({"n": number, "text": "x" * 4_000}), timestamp=FIRST_MS + 1_000 * number)
        must(producer.flush(60) == 0, "records were not written")

    def wait_until_tiered(self, topic: str = "events", offset: int = RECORDS - 520) -> None:
        wait_for(lambda: list_offset(self.port, topic, EARLIEST_LOCAL).offset >= offset, 60, f"{topic} is tiered")


def fill(node: LocalNode) -> None:
    must("tiered" not in json.loads(node.run("status", "--format=json")), "status shows tiers without a tiered topic")
    for topic, limit, count in (("events", f"bytes={MIB}", RECORDS), ("idle", "ms=1", 10)):
        node.run("topics", "create", f"{topic}:1", "-cremote.storage.enable=true", f"-clocal.retention.{limit}")
        node.write(topic, range(count))
    node.wait_until_tiered()
    node.wait_until_tiered("idle", 10)


def sizes_agree(node: LocalNode) -> None:
    stored = sum(path.stat().st_size for path in node.store.rglob("*.log"))
    for source in (f"--metrics={node.listed['metrics']}", f"--bootstrap-server={node.address}"):
        sizes = json.loads(headwater("status", source, "--interval-s=0.05", "--format=json"))["tiered"]
        must(sizes["remote_bytes"] == stored and sizes["copy_lag_bytes"] == 0 and MIB <= sizes["local_bytes"] < 2 * MIB, f"{sizes}, {stored} stored")
    shown = sum(node.console(f"topics/{topic}")["tiers"]["partitions"][0]["remote_bytes"] for topic in ("events", "idle"))
    must(shown == stored, f"the console shows {shown} of {stored} bytes")


def read_recent(node: LocalNode) -> None:
    for page in ("overview", "findings", "platform", "topics/idle/timeline"):
        node.console(page)
    timeline = node.console("topics/events/timeline")
    must(timeline["local_only"] and 200 < sum(timeline["counts"]) < 520, str(timeline))
    must(len(node.scan("limit=200")) == 200, "the newest records are incomplete")
    since = FIRST_MS + 1_000 * (RECORDS - 50)
    must(len(node.scan(f"start=oldest&from={since}")) == 50, "the time range is incomplete")
    must(node.sql(f"SELECT COUNT(*) FROM events WHERE ROWTIME >= {since};") == ["50"], "the count is wrong")
    pushed = node.sql(f"SET 'auto.offset.reset'='earliest'; SELECT n FROM events WHERE ROWTIME >= {since} EMIT CHANGES LIMIT 1;")
    must(pushed == [str(RECORDS - 50)], f"the push query returned {pushed}")
    must(node.downloaded() == 0, f"{node.downloaded()} bytes were downloaded")


def read_old(node: LocalNode) -> None:
    consumer = Consumer({"bootstrap.servers": node.address, "group.id": "late"})
    consumer.commit(offsets=[TopicPartition("events", 0, 5)], asynchronous=False)
    consumer.close()
    must(node.metric("consumergroup_lag_seconds") > RECORDS and node.downloaded() == 0, "the lag metric is wrong or downloads")
    must([int(row["offset"]) for row in node.scan("start=offset:300&limit=3")] == [300, 301, 302], "the old records are incomplete")
    eventually(lambda: must((node.console("group?id=late")["summary"]["lag_ms"] or 0) > 1_900 * RECORDS, "no lag in time"), 30)
    must(0 < node.downloaded() <= 2 * MIB, f"{node.downloaded()} bytes were downloaded for two places")
    must(node.sql("SELECT n FROM events WHERE ROWOFFSET = 5;") == ["5"], "the query misses its record")
    must(node.downloaded() <= 4 * MIB, f"{node.downloaded()} bytes were downloaded")


def outage(node: LocalNode) -> None:
    moved = node.store.rename(node.store.with_name("unmounted"))
    node.write("idle", range(10, 20))
    must(node.scan("start=offset:1400", "partition_error"), "a failed read looks like the end of the partition")
    eventually(lambda: must("copies to remote storage fail" in node.run("status", code=1), "status lacks the problem"), 30)
    must("reads from remote storage fail" in node.run("status", "--allow-damage"), "the health check lacks the warning")
    must("tiered-storage" in [it["check"] for it in node.console("findings")], "doctor lacks the problem")
    must(node.console("topics/idle")["tiers"]["problems"] and len(node.scan("limit=5")) == 5, "the topic page is wrong")
    must(node.console("overview")["health"] == "critical", "the overview lacks the problem")
    must(node.console("topics/events/timeline?buckets=7")["counts"], "the timeline is empty")
    moved.rename(node.store)
    eventually(lambda: node.run("status"), 30)


def back_up(node: LocalNode, backup: Path) -> None:
    node.run("backup", str(backup))
    must(not list(backup.rglob("*__remote_log_metadata*")), "the backup has the metadata topic")
    node.write("events", range(RECORDS, RECORDS + 1))
    before = node.metric("bytesout_total")
    node.run("backup", str(backup))
    must(node.metric("bytesout_total") - before < MIB / 10, "the incremental backup read old records")


def copy(source: LocalNode, target: LocalNode, backup: Path, is_tiered: bool) -> None:
    mirror = ["mirror", "--exact", f"--from={source.address}", f"--to={target.address}", "--verify"]
    restored = target.run("restore", str(backup), "--topic=events", "--execute")
    must(("remote.storage.enable=true was not restored" in restored) != is_tiered, restored)
    must("20 records are equal" in headwater(*mirror, "--topic=idle", "--until-ready"), "the mirror differs")
    if is_tiered:
        target.wait_until_tiered(offset=RECORDS // 2)
        target.wait_until_tiered("idle", 20)
    must(f"{RECORDS + 1} records are equal" in headwater(*mirror, "--topic=events"), "the restored topic differs")


def run(checks: Checks, work: Path) -> None:
    with ExitStack() as stack:
        node, backup = LocalNode(stack, work / "source", True, "127.0.0.1:0"), work / "backup"
        checks.check("two topics are tiered", fill, node)
        checks.check("status, metrics and the console show the size of the store", eventually, lambda: sizes_agree(node), 30)
        checks.check("pages, doctor and queries of recent records download nothing", read_recent, node)
        checks.check("reads of old records download only their segments", read_old, node)
        checks.check("an outage is reported, and does not fail the health check", outage, node)
        checks.check("a backup omits the metadata topic, and continues where it ended", back_up, node, backup)
        for name, is_tiered in (("with", True), ("without", False)):
            checks.check(f"restore and mirror into a cluster {name} tiered storage", copy, node, LocalNode(stack, work / name, is_tiered), backup, is_tiered)
