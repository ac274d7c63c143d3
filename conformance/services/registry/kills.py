"""Clients register at three instances while the leader and the broker are killed. Nothing acknowledged is lost, and no id names two schemas."""
import http.client
import itertools
import json
import os
import random
import threading
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness.broker import Broker
from harness.results import Checks, must, wait_for
from harness.services import Services

CLIENTS = 4
SETTINGS = {"kafkastore.topic": "_killed_schemas", "schema.registry.group.id": "killed", "kafkagroup.heartbeat.interval.ms": "200"}
# Subject, version, id and text.
Registration = tuple[str, int, int, str]


def schema(field: str) -> str:
    return json.dumps({"type": "record", "name": "R", "fields": [{"name": field, "type": "int", "default": 0}]}, separators=(",", ":"))


def register(client: int, instances: Sequence[Services], acknowledged: list[Registration], stop: threading.Event) -> None:
    """A failed request is not repeated, so its outcome stays unknown. The clients share their subjects."""
    choice = random.Random(client)
    for number in itertools.takewhile(lambda _: not stop.is_set(), itertools.count()):
        subject, text = f"s{number % 20}", schema(f"f{client}_{number}")
        try:
            status, body = choice.choice(instances).request("POST", f"/subjects/{subject}/versions", {"schema": text})
        except (OSError, http.client.HTTPException):
            status, body = 500, None
        must(status in (200, 500, 503), f"{status}: {body}")
        if status == 200:
            acknowledged.append((subject, body["version"], body["id"], text))
        else:
            time.sleep(0.02)


def leader(instances: Sequence[Services]) -> Services:
    def find() -> Services | None:
        return next((it for it in instances if "headwater_registry_leader 1" in it.request("GET", "/metrics")[1]), None)
    return wait_for(find, 60, "no instance is the leader")


def under_kills(broker: Broker, instances: Sequence[Services]) -> list[Registration]:
    acknowledged: list[Registration] = []
    stop = threading.Event()

    def progress() -> None:
        target = len(acknowledged) + 30
        wait_for(lambda: len(acknowledged) >= target or any(client.done() for client in clients), 120, "registrations do not resume", every=0.005)

    with ThreadPoolExecutor(CLIENTS) as pool:
        clients = [pool.submit(register, client, instances, acknowledged, stop) for client in range(CLIENTS)]
        try:
            for number in range(int(os.environ.get("KILLS", "4"))):
                progress()
                # In turn: the leader, the broker, both.
                victim = leader(instances) if number % 3 != 1 else None
                if victim:
                    victim.kill()
                if number % 3:
                    broker.kill_and_start()
                if victim:
                    victim.start()
            progress()
        finally:
            stop.set()
        for client in clients:
            client.result()
    return acknowledged


def verify(instance: Services, acknowledged: Sequence[Registration]) -> None:
    status, body = instance.request("GET", "/schemas")
    must(status == 200, f"{status}: {body}")
    stored = {(it["subject"], it["version"], it["id"], it["schema"]) for it in body}
    must(not set(acknowledged) - stored, f"lost: {sorted(set(acknowledged) - stored)[:5]}")
    must(len({it[2] for it in stored}) == len(stored), "an id names two schemas")


def run(checks: Checks, broker: Broker, work: Path) -> None:
    instances = [Services("registry", broker.bootstrap, work, SETTINGS) for _ in range(4)]
    try:
        for instance in instances[:3]:
            instance.start()
        acknowledged = checks.check("registrations resume after each kill", under_kills, broker, instances[:3])
        instances[3].start()
        for number, instance in enumerate(instances, 1):
            checks.check(f"instance {number} has all {len(acknowledged)} acknowledged registrations", verify, instance, acknowledged)
    finally:
        for instance in instances:
            instance.close()
