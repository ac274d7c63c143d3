"""`connect-standalone`, and `headwater connectors` against it."""
import json
import subprocess
from pathlib import Path

from harness.broker import Broker
from harness.connect import Worker, write_properties
from harness.paths import HEADWATER
from harness.results import Checks, eventually, must
from lines import Lines, text_worker


def run(checks: Checks, broker: Broker, directory: Path) -> None:
    lines = Lines(directory)
    source = write_properties(directory / "source.properties", lines.source)
    checks.check("an invalid connector prevents the start", refuse, broker, directory, lines)
    with text_worker("headwater", broker, directory, [source]) as worker:
        checks.check("connect-standalone starts", worker.start)
        checks.check("connectors are applied, listed, paused and deleted", manage, worker, lines, directory)
        checks.check("a restarted worker continues from its offsets file", restart, worker, lines, broker)


def refuse(broker: Broker, directory: Path, lines: Lines) -> None:
    invalid = write_properties(directory / "invalid.properties", lines.sink | {"topics": ""})
    outcome = subprocess.run(text_worker("headwater", broker, directory, [invalid]).command, capture_output=True, text=True, timeout=60, check=False)
    must(outcome.returncode == 1 and "Must configure one of topics" in outcome.stderr, outcome.stderr)


def manage(worker: Worker, lines: Lines, directory: Path) -> None:
    def says(arguments: list[str], *expected: str, code: int = 0) -> None:
        outcome = subprocess.run([HEADWATER, "connectors", "--url", worker.url, *arguments], capture_output=True, text=True, timeout=60, check=False)
        text = " ".join((outcome.stdout + outcome.stderr).split())
        must(outcome.returncode == code and all(part in text for part in expected), f"{arguments}: {outcome.returncode} {text}")

    def applies(more: dict[str, str], *expected: str, code: int = 0) -> None:
        file.write_text(json.dumps({"name": name, "config": lines.sink | more}))
        says(["apply", str(file)], *expected, code=code)
    name, file = lines.sink["name"], directory / "sink.json"
    lines.append(10)
    applies({"tasks.max": "0"}, "sink.json: error: Invalid value 0 for configuration tasks.max", code=1)
    applies({"file": str(directory / "absent" / "out")}, "its directory does not exist", code=1)
    # Only the attempt shows that no file can be created there.
    applies({"file": "/proc/out"}, f"Created connector {name}.", "task 0: FAILED", code=1)
    applies({"a.password": "s3cret"}, f"Updated connector {name}.", f"task 0: RUNNING on {worker.id}")
    applies({"a.password": "s3cret"}, "is unchanged")
    lines.must_arrive()
    says(["config", name], '"a.password": "[hidden]"')
    says(["pause", name], "Paused")
    eventually(lambda: says(["status", name], "task 0: PAUSED", "lag 0"), 60)
    lines.append(5)
    eventually(lambda: says([], f"{name} sink PAUSED 0/1 5", f"{lines.source['name']} source RUNNING 1/1"), 60)
    says(["resume", name], "Resumed")
    says(["restart", name], "Restarted")
    lines.must_arrive()
    says(["plugins"], "FileStreamSinkConnector sink")
    says(["delete", name], "Deleted")
    says(["status", name], f"No status found for connector {name}", code=1)


def restart(worker: Worker, lines: Lines, broker: Broker) -> None:
    worker.stop()
    lines.append(10)
    worker.start()
    lines.must_be_in_topic_once(broker)
