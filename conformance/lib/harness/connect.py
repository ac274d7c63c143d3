"""A Kafka Connect worker of either implementation, and requests to its REST API."""
import json
import subprocess
import urllib.error
import urllib.request
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, Self

from harness.ports import free_port
from harness.paths import CACHE, CONFORMANCE, HEADWATER, KAFKA_LIBS
from harness.processes import Process
from harness.results import eventually, must
from harness.services import OPENER

JSON_CONVERTER = "org.apache.kafka.connect.json.JsonConverter"
# Java's default, for comparisons with what it has written.
JAVA_NULLS = {"value.converter": JSON_CONVERTER, "value.converter.replace.null.with.default": "true"}
STRING_CONVERTER = "org.apache.kafka.connect.storage.StringConverter"
SMALL_JVM = ("-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")


def debezium(connector: str) -> str:
    """The plugin path of one of Debezium's connectors, which is installed if necessary."""
    return subprocess.check_output([CONFORMANCE / "services/postgres/install-debezium", connector], text=True).strip()


def write_properties(path: Path, settings: Mapping[str, object]) -> str:
    path.write_text("".join(f"{name}={value}\n" for name, value in settings.items()))
    return str(path)


class Worker(Process):
    """`kind` is "java" or "headwater". Workers of the same `group` share their internal topics, so one can take over from the other.

    A Java worker gets the Debezium connectors named in `plugins`. With `connectors` (files) the worker is standalone.
    """

    def __init__(self, kind: str, bootstrap: str, directory: Path, group: str, settings: Mapping[str, object] | None = None,
                 jvm: Sequence[str] = SMALL_JVM, plugins: Sequence[str] = (), connectors: Sequence[str] | None = None) -> None:
        port = free_port()
        super().__init__(directory / f"{kind}-{group}-{port}.log")
        self.id, self.url = f"127.0.0.1:{port}", f"http://127.0.0.1:{port}"
        properties: dict[str, object] = {"bootstrap.servers": bootstrap, "listeners": self.url, "key.converter": JSON_CONVERTER,
                                         "value.converter": JSON_CONVERTER, "offset.flush.interval.ms": 500, "plugin.discovery": "service_load"}
        if connectors is None:
            properties |= {"group.id": group, "offset.storage.partitions": 1, "status.storage.partitions": 1, "scheduled.rebalance.max.delay.ms": 0}
            for store in ("config", "offset", "status"):
                properties |= {f"{store}.storage.topic": f"{group}-{store}", f"{store}.storage.replication.factor": 1}
        else:
            properties["offset.storage.file.filename"] = directory / "offsets"
        if kind == "java" and plugins:
            properties["plugin.path"] = ",".join(map(debezium, plugins))
        file = write_properties(self.log.with_suffix(".properties"), {**properties, **(settings or {})})
        mode = "distributed" if connectors is None else "standalone"
        java = ["java", *jvm, "-Duser.timezone=UTC", "-cp", f"{CACHE}/applications-4.3.1/*:{KAFKA_LIBS}/*",
                f"-Dlog4j2.configurationFile={CONFORMANCE}/clients/java/log4j2.yaml", f"org.apache.kafka.connect.cli.Connect{mode.title()}"]
        self.command = [*(java if kind == "java" else [HEADWATER, f"connect-{mode}"]), file, *(connectors or [])]
        # Added to the environment at each start.
        self.environment: dict[str, str] = {}

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def start(self) -> None:
        def healthy() -> None:
            self.must_run()
            self.request("GET", "/health")
        self.spawn(self.command, self.environment)
        eventually(healthy, 300)

    def exchange(self, method: str, path: str, body: object = None) -> tuple[int, Any]:
        """The response's status and body. A `body` that is text is sent as it is."""
        data = None if body is None else (body if isinstance(body, str) else json.dumps(body)).encode()
        try:
            response = OPENER.open(urllib.request.Request(self.url + path, data, {"Content-Type": "application/json"}, method=method), timeout=120)
        except urllib.error.HTTPError as error:
            response = error
        with response:
            text = response.read().decode()
            return response.status, json.loads(text) if text.startswith(("{", "[")) else text or None

    def request(self, method: str, path: str, body: object = None) -> Any:
        """The response's body. Raises AssertionError if its status is an error."""
        status, response = self.exchange(method, path, body)
        must(status < 300, f"{method} {path}: {status} {response}")
        return response

    def put(self, name: str, config: Mapping[str, str]) -> None:
        self.request("PUT", f"/connectors/{name}/config", config)

    def task(self, name: str) -> dict[str, Any]:
        """The status of the connector's first task."""
        tasks = self.request("GET", f"/connectors/{name}/status")["tasks"]
        must(tasks, f"{name} has no task")
        return dict(tasks[0])

    def must_not_have_failed(self, name: str) -> None:
        status = self.request("GET", f"/connectors/{name}/status")
        for part in status["connector"], *status["tasks"]:
            # Not an AssertionError, which `eventually` would retry.
            if part["state"] == "FAILED":
                raise RuntimeError(f"{name} has failed: {part['trace'][:3000]}")
        must(status["tasks"], f"{name} has no task")

    def owners(self) -> dict[str, str]:
        """The worker of each task that is running."""
        statuses = self.request("GET", "/connectors?expand=status")
        return {f"{name}-{task['id']}": task["worker_id"] for name, it in statuses.items() for task in it["status"]["tasks"] if task["state"] == "RUNNING"}

    def offset(self, name: str) -> dict[str, Any]:
        offsets = self.request("GET", f"/connectors/{name}/offsets")["offsets"]
        must(offsets, f"{name} has no offset")
        return dict(offsets[0]["offset"])

    def stop_connector(self, name: str) -> None:
        self.request("PUT", f"/connectors/{name}/stop")
        eventually(lambda: must(not self.request("GET", f"/connectors/{name}/status")["tasks"], f"{name} still has a task"), 120)


class Node(Worker):
    """The Connect service of a whole node, which also has a broker, the registry and SQL. Connectors may use the files in `directory`."""

    def __init__(self, directory: Path, host: str = "127.0.0.1") -> None:
        Process.__init__(self, directory / "node.log")
        self.bootstrap, self.id = f"{host}:{free_port()}", f"{host}:{free_port()}"
        self.url = f"http://{self.id}/connect"
        self.command = [HEADWATER, "start", "--data", str(directory / "data"), "--listen", self.bootstrap, "--services", self.id,
                        f"--override=headwater.connect.allowed.paths={directory}", "--override=group.initial.rebalance.delay.ms=0"]
        self.environment = {}
