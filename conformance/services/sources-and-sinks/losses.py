"""The pipeline of `counters` on three nodes. The node of its source, view or sink is killed, frozen or cut off, and returns."""
import itertools
import os
import signal
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager
from pathlib import Path

from counters import Counter, check_silence, start_database
from shop import WAIT_S, Node

from harness.network import CLIENTS, Namespaces
from harness.results import Checks, eventually, must, wait_for
from harness.silent_proxy import SilentProxy
from harness.started_cluster import signal_with_children

# Only a machine that has nothing else to do can promise how long a lost node costs, and how long the doctor takes.
MAX_PAUSE_S = float(os.environ.get("MAX_PAUSE_S", "inf"))
# How long a node stays away, and how long its return is watched. Each covers the rebalances that follow.
AWAY_S, RETURN_S = 20, 12
CONNECTORS = {"source": "clock", "sink": "latest"}


class DistantNode(Node):
    """A node in a network namespace of its own."""

    def __init__(self, number: int, network: Namespaces, work: Path) -> None:
        super().__init__(work / str(number), network.host(number))
        self.number, self.shell = number, [*network.enter(number), "env", f"HEADWATER_RUN_DIR={self.directory}/run"]
        self.environment = {"HEADWATER_LOG": "warn,headwater_streams::thread::worker=info"}

    def last_task_start(self) -> str:
        """The log's line, which begins with the time."""
        return max((line for line in self.said().splitlines() if "task is running" in line), default="")

    def spawn(self, command: Sequence[str], environment: Mapping[str, str] | None = None) -> None:
        super().spawn([*self.shell, *command, "--allow-public", "--controller-port", "9093"], environment)


Fault = Callable[[DistantNode], AbstractContextManager[None]]


class Losses:
    def __init__(self, counter: Counter, nodes: list[DistantNode], network: Namespaces) -> None:
        self.counter, self.nodes, self.network = counter, nodes, network

    def faults(self) -> dict[str, Fault]:
        return {"is killed": self.killed, "freezes": self.frozen, "loses all packets": lambda node: self.cut_off(node, [CLIENTS]),
                "reaches only the database and the clients": lambda node: self.cut_off(node, [])}

    @staticmethod
    @contextmanager
    def killed(node: DistantNode) -> Iterator[None]:
        node.kill()
        yield
        node.start()

    @staticmethod
    @contextmanager
    def frozen(node: DistantNode) -> Iterator[None]:
        signal_with_children(node.pid, signal.SIGSTOP)
        try:
            yield
        finally:
            signal_with_children(node.pid, signal.SIGCONT)

    def cut_off(self, node: DistantNode, also_from: list[int]) -> AbstractContextManager[None]:
        others = [it.number for it in self.nodes if it is not node] + also_from
        return self.network.cut(way for other in others for way in [(node.number, other), (other, node.number)])

    def longest_pause(self, seconds: float, since: float) -> float:
        """The longest time without a new value in the sink, from `since` until `seconds` later."""
        time.sleep(max(0, since + seconds - time.monotonic()))
        self.counter.go_on()
        return max(later - earlier for earlier, later in itertools.pairwise([since, *(it for it in self.counter.rises if it > since)]))

    def node_of(self, role: str) -> DistantNode:
        if role == "view":
            return max(self.nodes, key=DistantNode.last_task_start)
        path = f"/connect/connectors/{CONNECTORS[role]}/status"
        owner = eventually(lambda: self.nodes[0].request("GET", path)["tasks"][0]["worker_id"], WAIT_S)
        return next(node for node in self.nodes if node.id == owner)

    def lose(self, role: str, fault: Fault) -> None:
        node = self.node_of(role)
        survivor = next(it for it in self.nodes if it is not node)

        with fault(node):
            began = time.monotonic()
            survivor.headwater("doctor", "--services-url", survivor.url, codes=(0, 1))
            doctor_s = time.monotonic() - began
            away_s = self.longest_pause(AWAY_S, began)
        return_s = self.longest_pause(RETURN_S, time.monotonic())

        print(f"# the sink stood still for {away_s:.1f} s, and for {return_s:.1f} s after the return; the doctor took {doctor_s:.1f} s", flush=True)
        must(max(away_s, return_s, doctor_s) <= MAX_PAUSE_S, f"that is more than {MAX_PAUSE_S} s")
        for name in CONNECTORS.values():
            status = survivor.request("GET", f"/connect/connectors/{name}/status")
            must(status["tasks"][0]["state"] != "FAILED", f"a task has failed: {status}")
        survivor.must_become_healthy()


def run(kind: str, checks: Checks, work: Path) -> None:
    work.mkdir()
    with ExitStack() as stack:
        network = Namespaces()
        stack.callback(network.close)
        database = start_database(kind, stack)
        proxy = stack.enter_context(SilentProxy(database.port, network.host(CLIENTS)))
        nodes = [DistantNode(number, network, work) for number in (1, 2, 3)]
        for node in nodes:
            node.command += ["--join", nodes[0].bootstrap] if node is not nodes[0] else []
            stack.enter_context(node)
        wait_for(lambda: "survives the loss" in nodes[-1].said(), WAIT_S, "the cluster is not complete")

        counter, where = Counter(database, proxy, list(nodes)), f"{kind} and three nodes"
        losses = Losses(counter, nodes, network)

        def check_losses() -> None:
            checks.check(f"{where}: the counter rises through a replacement of the view", counter.replace_view)
            for (what, fault), role in itertools.product(losses.faults().items(), ["view", *CONNECTORS]):
                checks.check(f"{where}: the node of the {role} {what}", losses.lose, role, fault)
        check_silence(counter, checks, where, check_losses)
