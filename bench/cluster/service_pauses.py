"""How long the services and the Rust clients pause when one of three nodes of `headwater start` is lost.

usage: service_pauses.py FAULT NODE      in a network namespace of its own, as `measure` runs it

Each node has its own network namespace. A pause is the longest time in which no record with one of the keys arrives, or the
longest time that a request takes. The clients know only the node that is lost. KEEP=1 keeps the logs.
"""
import itertools
import json
import os
import re
import signal
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request
from collections import defaultdict
from collections.abc import Callable
from contextlib import ExitStack, suppress
from pathlib import Path

from harness.network import CLIENTS, Namespaces
from harness.paths import HEADWATER
from harness.processes import Process
from harness.results import eventually, must

FAULTS = {"frozen": "A frozen node", "killed": "`kill -9` of a node", "unplugged": "A node whose packets are dropped"}
# What is measured, and its target in milliseconds.
PROBES = {"clients": ("the Rust producer and consumer", 6000), "view": ("a materialized view", 12000), "source": ("source connectors", 12000),
          "sink": ("a sink connector", 12000), "registry": ("registry writes", 12000), "statement": ("SQL statements", 12000)}
NODES = (1, 2, 3)
# Enough keys to reach each of the three partitions.
KEYS = 12
INTERVAL_S = 0.2
# How long new work is offered during the fault. It covers the failover, and the rebalances that follow it.
FAULT_S = 20
LIMIT_S = 150
STRINGS = {f"{part}.converter": "org.apache.kafka.connect.storage.StringConverter" for part in ("key", "value")}


class Node(Process):
    def __init__(self, number: int, network: Namespaces, work: Path) -> None:
        super().__init__(work / f"node-{number}.log")
        self.id, self.address, self.url = number, f"{network.host(number)}:9092", f"http://{network.host(number)}:9021"
        self.command = [*network.enter(number), "env", f"HEADWATER_RUN_DIR={work}/run-{number}", HEADWATER, "start", "--allow-public",
                        "--data", f"{work}/node-{number}", "--listen", self.address, "--controller-port", "9093",
                        "--services", self.url.removeprefix("http://"), f"--override=headwater.connect.allowed.paths={work}"]

    def wait_for_output(self, text: str) -> None:
        def printed() -> None:
            self.must_run()
            must(text in self.said(), f"{self} has not printed '{text}': {self.said()[-600:]}")
        eventually(printed, LIMIT_S, 0.2)

    def signal_machine(self, number: int) -> None:
        """Signals the node and its services."""
        if self.ended():
            return
        children = subprocess.run(["pgrep", "-P", str(self.pid)], capture_output=True, text=True).stdout.split()
        for pid in [self.pid, *map(int, children)]:
            with suppress(ProcessLookupError):
                os.kill(pid, number)

    def request(self, method: str, path: str, body: object) -> None:
        request = urllib.request.Request(self.url + path, json.dumps(body).encode(), {"Content-Type": "application/json"}, method=method)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=LIMIT_S):
            pass

    def execute(self, statement: str) -> None:
        self.request("POST", "/sql/ksql", {"ksql": statement})


class Reader:
    """Notes when each round first arrives for each key. A line of the command has `"v":ROUND * 100 + KEY`, and stands for the earlier rounds too."""

    def __init__(self, command: list[str], keys: int, cleanup: ExitStack) -> None:
        self.keys = keys
        self.arrivals: dict[int, list[float]] = defaultdict(list)
        self.process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
        cleanup.callback(self.process.kill)
        threading.Thread(target=self.read, daemon=True).start()

    def read(self) -> None:
        for line in self.process.stdout or []:
            if found := re.search(r'"v": ?(\d+)', line, re.IGNORECASE):
                round_number, key = divmod(int(found[1]), 100)
                self.arrivals[key] += [time.monotonic()] * (round_number + 1 - len(self.arrivals[key]))

    def wait_for(self, rounds: int) -> None:
        def has_all() -> None:
            must(all(len(self.arrivals[key]) >= rounds for key in range(self.keys)), f"{self.process.args!r} lacks records")
        eventually(has_all, LIMIT_S, 0.1)

    def longest_pause(self, rounds: int, since: float) -> float:
        self.wait_for(rounds)
        return max(later - max(earlier, since) for times in self.arrivals.values() for earlier, later in itertools.pairwise(times))


class Repeater:
    """Repeats an action in a thread until it is stopped, and notes when each turn begins and how long it takes."""

    def __init__(self, action: Callable[[int], None], interval_s: float) -> None:
        self.begun: list[float] = []
        self.took: list[float] = []
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.repeat, args=(action, interval_s), daemon=True)
        self.thread.start()

    def repeat(self, action: Callable[[int], None], interval_s: float) -> None:
        for turn in itertools.count():
            self.begun.append(time.monotonic())
            # A request that fails is repeated, and the pause lasts until it succeeds.
            while time.monotonic() - self.begun[-1] < LIMIT_S:
                with suppress(OSError):
                    action(turn)
                    break
                time.sleep(INTERVAL_S)
            self.took.append(time.monotonic() - self.begun[-1])
            if self.stopping.wait(interval_s):
                return


def start_cluster(work: Path, network: Namespaces, cleanup: ExitStack) -> list[Node]:
    nodes = [Node(number, network, work) for number in NODES]
    for node in nodes:
        cleanup.callback(node.signal_machine, signal.SIGKILL)
        node.spawn(node.command if node is nodes[0] else [*node.command, "--join", nodes[0].address])
        node.wait_for_output("is ready" if node is nodes[0] else "has joined")
    nodes[-1].wait_for_output("survives the loss")
    return nodes


def create_pipeline(work: Path, node: Node) -> None:
    """Every node runs a part of the view, a source and a task of the sink."""
    for topic in ("input", "lines"):
        subprocess.run([HEADWATER, "topics", "create", topic, "--partitions", "3", "-s", node.address], check=True, stdout=subprocess.DEVNULL)
    node.request("POST", "/registry/subjects/first/versions", {"schema": '"int"'})
    node.execute("CREATE TABLE input (id STRING PRIMARY KEY, v BIGINT) WITH (kafka_topic='input', value_format='JSON');")
    node.execute("CREATE MATERIALIZED VIEW latest WITH (kafka_topic='latest', value_format='JSON') AS SELECT id, MAX(v) AS v FROM input GROUP BY id;")

    (work / "sink.txt").touch()
    sink = {"connector.class": "FileStreamSink", "topics": "input", "tasks.max": "3", "file": f"{work}/sink.txt"}
    node.request("PUT", "/connect/connectors/sink/config", sink | STRINGS)
    for key in range(len(NODES)):
        (work / f"source-{key}.txt").touch()
        source = {"connector.class": "FileStreamSource", "topic": "lines", "file": f"{work}/source-{key}.txt"}
        node.request("PUT", f"/connect/connectors/source-{key}/config", source | STRINGS)


def run(fault: str, lost_id: int, work: Path, cleanup: ExitStack) -> dict[str, float]:
    network = Namespaces()
    nodes = start_cluster(work, network, cleanup)
    lost, survivor = nodes[lost_id - 1], nodes[lost_id % len(nodes)]
    # The first registry instance that gets a write becomes the leader.
    create_pipeline(work, lost)

    def follow(topic: str, keys: int) -> Reader:
        return Reader([HEADWATER, "consume", topic, "--follow", "-s", lost.address], keys, cleanup)
    readers = {"clients": follow("input", KEYS), "view": follow("latest", KEYS), "source": follow("lines", len(NODES)),
               "sink": Reader(["tail", "-n", "+1", "-f", f"{work}/sink.txt"], KEYS, cleanup)}
    producer = subprocess.Popen([HEADWATER, "produce", "input", "--key-separator", "=", "-s", lost.address],
                                stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, text=True)
    cleanup.callback(producer.kill)

    def write(turn: int) -> None:
        print(*(f'key-{key}={{"v":{turn * 100 + key}}}' for key in range(KEYS)), sep="\n", file=producer.stdin, flush=True)
        for key in range(len(NODES)):
            with open(work / f"source-{key}.txt", "a") as file:
                print(f'{{"v":{turn * 100 + key}}}', file=file)

    def register(turn: int) -> None:
        schema = {"type": "fixed", "name": "Bytes", "size": turn + 1}
        survivor.request("POST", f"/registry/subjects/subject-{turn}/versions", {"schema": json.dumps(schema)})

    def create_stream(turn: int) -> None:
        survivor.execute(f"CREATE STREAM IF NOT EXISTS stream_{turn} (v BIGINT) WITH (kafka_topic='lines', value_format='JSON');")

    writer = Repeater(write, INTERVAL_S)
    requests = {"registry": Repeater(register, 1), "statement": Repeater(create_stream, 1)}
    # Let the groups finish their first rebalances.
    for reader in readers.values():
        reader.wait_for(int(10 / INTERVAL_S))

    failed_at, first_turns = time.monotonic(), {name: len(it.begun) - 1 for name, it in requests.items()}
    if fault == "unplugged":
        others = [CLIENTS, *(node.id for node in nodes if node is not lost)]
        cleanup.enter_context(network.cut(way for other in others for way in ((lost.id, other), (other, lost.id))))
    else:
        lost.signal_machine(signal.SIGSTOP if fault == "frozen" else signal.SIGKILL)
    time.sleep(FAULT_S)

    for repeater in (writer, *requests.values()):
        repeater.stopping.set()
    for repeater in (writer, *requests.values()):
        repeater.thread.join()
    pauses = {name: reader.longest_pause(len(writer.begun), failed_at) for name, reader in readers.items()}
    pauses |= {name: max(repeater.took[first_turns[name]:]) for name, repeater in requests.items()}
    return {name: round(seconds * 1000) for name, seconds in pauses.items()}


def measure(fault: str, lost_id: int) -> dict[str, float]:
    """The pause of each probe in milliseconds, on a new cluster."""
    alone = ["unshare", "--map-root-user", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "-"]
    pauses: dict[str, float] = json.loads(subprocess.check_output([*alone, sys.executable, __file__, fault, str(lost_id)]))
    return pauses


def measure_all() -> dict[str, float]:
    """The longest pause for each fault and probe. Every role is on one of the nodes, so each node is lost once."""
    longest: dict[str, float] = defaultdict(float)
    for fault, lost_id in itertools.product(FAULTS, NODES):
        for probe, pause_ms in measure(fault, lost_id).items():
            longest[f"{fault} {probe}"] = max(longest[f"{fault} {probe}"], pause_ms)
    return longest


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))
    with ExitStack() as cleanup:
        if os.environ.get("KEEP"):
            work = tempfile.mkdtemp(prefix="headwater-bench.")
            print(f"kept: {work}", file=sys.stderr)
        else:
            work = cleanup.enter_context(tempfile.TemporaryDirectory(prefix="headwater-bench.", ignore_cleanup_errors=True))
        print(json.dumps(run(sys.argv[1], int(sys.argv[2]), Path(work), cleanup)))


if __name__ == "__main__":
    main()
