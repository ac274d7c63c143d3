"""Three secured nodes, each with its own network namespace and disk as on separate machines, and the commands and requests that reach them."""
import base64
import itertools
import json
import os
import shutil
import signal
import ssl
import subprocess
import urllib.error
import urllib.request
from collections.abc import Sequence
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

from harness.network import Namespaces
from harness.paths import HEADWATER
from harness.ports import free_port
from harness.processes import Process, end_process
from harness.results import eventually, must

WAIT_S = 120
# The doctor warns unless a disk has room for 14 days of the load, about 100 MiB a day.
DISK_SIZE = "2g"
SEGMENT_BYTES = 1 << 20
# The settings of the production checklist, few partitions, and segments that roll and are compacted within a run.
SETTINGS = ["auto.create.topics.enable=false", "headwater.failover.timeout.ms=2000", "leader.imbalance.check.interval.seconds=5",
            "offsets.topic.num.partitions=3", "transaction.state.log.num.partitions=3", "share.coordinator.state.topic.num.partitions=3",
            "rlmm.config.remote.log.metadata.topic.num.partitions=3", "remote.log.manager.task.interval.ms=2000",
            "log.retention.check.interval.ms=2000", "log.initial.task.delay.ms=0", "log.roll.ms=60000",
            # By default, tombstones and transaction markers stay for a day, so the internal topics would grow throughout a long run.
            "log.cleaner.delete.retention.ms=900000",
            *(f"{log}.segment.bytes={SEGMENT_BYTES}" for log in ("log", "offsets.topic", "transaction.state.log", "share.coordinator.state.topic"))]


def run(command: Sequence[object], stdin: str = "", codes: Sequence[int] = (0,)) -> subprocess.CompletedProcess[str]:
    words = [str(word) for word in command]
    try:
        done = subprocess.run(words, input=stdin, capture_output=True, text=True, errors="replace", timeout=WAIT_S)
    except subprocess.TimeoutExpired as error:
        raise AssertionError(f"{' '.join(words[1:4])} does not end within {WAIT_S} s") from error
    must(done.returncode in codes, f"{' '.join(words[1:3])} exits with {done.returncode}: {done.stderr[-600:]} {done.stdout[-800:]}")
    return done


class Node(Process):
    def __init__(self, number: int, network: Namespaces, work: Path) -> None:
        super().__init__(work / f"node-{number}.log")
        self.id, self.host = number, network.host(number)
        self.address, self.url = f"{self.host}:9092", f"https://{self.host}:9021"
        self.disk, self.store = work / f"disk-{number}", work / "store"
        self.data = self.disk / "data"
        # Precedes a command that runs on this node's machine.
        self.shell = [*network.enter(number), "env", f"HEADWATER_RUN_DIR={work}/run-{number}"]

    def start(self, *more: str) -> None:
        self.spawn([*self.shell, HEADWATER, "start", "--secure", "--data", str(self.data), "--listen", self.address, "--controller-port", "9093",
                    "--services", f"{self.host}:9021", "--tiered-storage", str(self.store), *(f"--override={it}" for it in SETTINGS), *more])

    def wait_for_output(self, text: str) -> None:
        def printed() -> None:
            self.must_run()
            must(text in self.said(), f"{self} has not printed '{text}': {self.said()[-600:]}")
        eventually(printed, WAIT_S, 0.2)

    def services_pids(self) -> list[int]:
        pids: list[int] = []
        for thread in Path(f"/proc/{self.pid}/task").iterdir():
            with suppress(FileNotFoundError, ProcessLookupError):
                pids += map(int, (thread / "children").read_text().split())
        return pids

    def close(self) -> None:
        children = [] if self.ended() else self.services_pids()
        super().close()
        for pid in children:
            with suppress(ProcessLookupError):
                end_process(pid, signal.SIGKILL)


class SpareNode(Process):
    """A single node without security or services, as the target of the mirror or of a restore."""

    def __init__(self, directory: Path) -> None:
        super().__init__(directory.with_suffix(".log"))
        self.directory, self.address = directory, f"127.0.0.1:{free_port()}"
        self.client = {"bootstrap.servers": self.address, "log_level": 0}

    def start(self) -> None:
        ready = self.directory.with_suffix(".port")
        self.spawn([HEADWATER, "start", "--data", str(self.directory), "--listen", self.address, "--services", "off", "--port-file", str(ready),
                    "--tiered-storage", str(self.directory.with_suffix(".store"))])
        eventually(lambda: must(ready.exists(), f"{self} is not ready: {self.said()[-600:]}"), WAIT_S, 0.2)


class Cluster:
    def __init__(self, work: Path, cleanup: ExitStack) -> None:
        self.work, self.network = work, Namespaces()
        cleanup.callback(self.network.close)
        self.nodes = [Node(number, self.network, work) for number in (1, 2, 3)]
        for node in self.nodes:
            node.disk.mkdir()
            run(["mount", "-t", "tmpfs", "-o", f"size={DISK_SIZE}", "none", node.disk])
            cleanup.callback(run, ["umount", "--lazy", node.disk])
            cleanup.callback(node.close)

        self.store, self.config = self.nodes[0].store, self.nodes[0].data / "client.properties"
        self.bootstrap = ",".join(node.address for node in self.nodes)
        self.client: dict[str, Any] = {}
        # The nodes that a fault makes unreachable. An operator would not send a request there.
        self.unreachable: set[int] = set()
        self.turns = itertools.cycle(self.nodes)

    def start(self) -> None:
        first = self.nodes[0]
        first.start()
        first.wait_for_output("is ready")
        for node in self.nodes[1:]:
            node.data.mkdir()
            for name in ("authority.pem", "client.properties", ".headwater_authority.key"):
                shutil.copy(first.data / name, node.data)
            node.start("--join", first.address)
            node.wait_for_output("has joined")
        self.nodes[2].wait_for_output("survives the loss")

        lines = (first.data / "librdkafka.conf").read_text().splitlines()
        self.client = {**dict(line.split("=", 1) for line in lines), "bootstrap.servers": self.bootstrap, "log_level": 0}
        tls = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=self.client["ssl.ca.location"]))
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), tls)

    def next_node(self) -> Node:
        return next(node for node in self.turns if node.id not in self.unreachable)

    def command(self, *words: object, stdin: str = "", codes: Sequence[int] = (0,)) -> subprocess.CompletedProcess[str]:
        """Runs a command of Headwater as `admin`, from a machine without a node."""
        service = {"connectors": "connect", "sql": "sql"}.get(str(words[0]))
        address = ["--url", f"{self.next_node().url}/{service}"] if service else ["--bootstrap-server", self.bootstrap]
        return run([HEADWATER, *words, *address, "--command-config", self.config], stdin, codes)

    def insist(self, *words: object, stdin: str = "") -> str:
        """Repeats a command that is safe to repeat until it succeeds."""
        return eventually(lambda: self.command(*words, stdin=stdin).stdout, WAIT_S, 2)

    def request(self, method: str, url: str, body: object = None, login: str = "", media_type: str = "application/json") -> Any:
        """The JSON of a successful response. A `url` that is only a path goes to any reachable node."""
        login = login or f"admin:{self.client['sasl.password']}"
        headers = {"Content-Type": media_type, "Authorization": "Basic " + base64.b64encode(login.encode()).decode()}
        url = self.next_node().url + url if url.startswith("/") else url
        request = urllib.request.Request(url, None if body is None else json.dumps(body).encode(), headers, method=method)
        try:
            with self.opener.open(request, timeout=20) as response:
                return json.loads(response.read() or "null")
        except urllib.error.HTTPError as error:
            raise AssertionError(f"{method} {url}: {error.code} {error.read()[:400]!r}") from error

    def wait_until_it_can_stop(self, node: Node) -> None:
        self.insist("cluster", "can-stop", node.id, "--wait", 20)


def send_signal(node: Node, number: int) -> None:
    """Signals the node and its services, as if the whole machine were affected."""
    for pid in [node.pid, *node.services_pids()]:
        with suppress(ProcessLookupError):
            os.kill(pid, number)
