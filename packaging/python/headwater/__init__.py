"""Runs the Headwater binary of this package as a temporary broker."""

from __future__ import annotations

import json
import os
import re
import subprocess
import tempfile
import urllib.request
import uuid
from collections.abc import Iterable, Mapping
from importlib import metadata
from pathlib import Path

__all__ = ["Broker", "HeadwaterError", "binary"]

_START = ["start", "--ephemeral", "--with-parent", "--quiet", "--listen", "127.0.0.1:0", "--services", "127.0.0.1:0", "--port-file", "-"]
_STOP_TIMEOUT_S = 30
_INJECTED = re.compile(r'^headwater_faults_injected_total\{rule="(.*)"\} (\d+)$', re.MULTILINE)


class HeadwaterError(RuntimeError):
    """The binary is missing, or one of its commands failed."""


def binary() -> Path:
    """The binary that was installed with this package, whatever PATH is."""
    recorded = [Path(str(file.locate())) for file in metadata.files("headwater") or [] if file.name == "headwater"]
    # `pip install --target` moves the scripts after it has recorded them.
    for path in [Path(__file__).parent.parent / "bin" / "headwater", *recorded]:
        if path.is_file():
            return path.resolve()
    raise HeadwaterError("The package has no headwater binary. Install it again.")


class Broker:
    """A broker with its services on free ports. It stops, and its data is deleted, when this process ends at the latest.

    `topics` are NAME or NAME:PARTITIONS, `faults` are rules such as produce:2x:NOT_ENOUGH_REPLICAS, and `settings` are broker settings.
    """

    bootstrap_servers: str
    console_url: str
    schema_registry_url: str

    def __init__(self, *, topics: Iterable[str] = (), faults: Iterable[str] = (), settings: Mapping[str, object] | None = None) -> None:
        if isinstance(topics, str) or isinstance(faults, str):
            raise TypeError("topics and faults are lists of strings")
        options = [f"--topic={topic}" for topic in topics] + [f"--fault={fault}" for fault in faults]
        options += [f"--override={name}={value}" for name, value in (settings or {}).items()]
        self._binary = binary()
        # With its own run directory, the broker is hidden from the developer's `headwater` commands.
        self._directory = tempfile.TemporaryDirectory(prefix="headwater-run-")
        self._environment = {**os.environ, "HEADWATER_RUN_DIR": self._directory.name}
        self._environment.pop("HEADWATER_CLIENT_CONFIG", None)
        self._log = Path(self._directory.name) / "broker.log"
        with self._log.open("wb") as log:
            self._process = subprocess.Popen([str(self._binary), *_START, *options], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=log,
                                             env=self._environment, text=True)
        try:
            self._wait_until_ready()
        except BaseException:
            self.stop()
            raise

    def _wait_until_ready(self) -> None:
        assert self._process.stdout
        port = self._process.stdout.readline().strip()
        if not port:
            raise HeadwaterError(f"The broker did not start: {self.log()}")
        self.bootstrap_servers = self._environment["BOOTSTRAP_SERVERS"] = f"127.0.0.1:{port}"
        node = json.loads(self.run("list", "--format", "json"))[0]
        self._metrics_address = node.get("metrics")
        self.console_url = node["services"]
        self.schema_registry_url = f"{self.console_url}/registry"
        # Inherited values would send the commands of `run` to the developer's own servers.
        self._environment.update(SCHEMA_REGISTRY_URL=self.schema_registry_url, KAFKA_CONNECT_URL=f"{self.console_url}/connect",
                                 KSQL_URL=f"{self.console_url}/sql")

    def run(self, *arguments: str, stdin: str = "") -> str:
        """Runs a `headwater` command against this broker, and returns its output."""
        done = subprocess.run([str(self._binary), *arguments], input=stdin, capture_output=True, encoding="utf-8", env=self._environment)
        if done.returncode != 0:
            raise HeadwaterError(f"headwater {' '.join(arguments)}: {done.stderr.strip()}")
        return done.stdout

    def create_topic(self, partitions: int = 1) -> str:
        """Creates a topic with a new name, and returns the name."""
        name = f"test-{uuid.uuid4().hex[:12]}"
        self.run("topics", "create", f"{name}:{partitions}")
        return name

    def injected_faults(self) -> dict[str, int]:
        """How many faults each rule has injected so far."""
        if not self._metrics_address:
            raise HeadwaterError("Faults are counted in the metrics, and headwater.metrics.listener is off.")
        # A proxy from the environment cannot reach the loopback address.
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://{self._metrics_address}/metrics") as response:
            return {rule: int(count) for rule, count in _INJECTED.findall(response.read().decode())}

    def log(self) -> str:
        """What the running broker has logged."""
        return self._log.read_text(encoding="utf-8", errors="replace").strip()

    def stop(self) -> None:
        self._process.terminate()
        with self._process:
            try:
                self._process.wait(_STOP_TIMEOUT_S)
            except subprocess.TimeoutExpired:
                self._process.kill()
        self._directory.cleanup()

    def __enter__(self) -> Broker:  # noqa: PYI034 (typing.Self needs Python 3.11)
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()
