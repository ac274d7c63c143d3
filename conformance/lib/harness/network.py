"""Where nodes listen: side by side on the loopback, or each in a network namespace of its own, so that it can be cut off."""
import subprocess
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager

from harness.ports import free_port
from harness.results import must

# In the place of a node's id: where the clients and this script are.
CLIENTS = 254


class Loopback:
    def port(self) -> int:
        return free_port()

    def host(self, node: int) -> str:
        return "127.0.0.1"

    def enter(self, node: int) -> list[str]:
        """The words before a command that is to run where this node is."""
        return []

    def close(self) -> None:
        pass


class Namespaces(Loopback):
    """A bridge in the namespace that `run` has made, and a cable from there to each node."""

    def __init__(self) -> None:
        routes = subprocess.check_output(["ip", "route"], text=True)
        must(not routes, "this part needs a network namespace of its own, and this system gives none")
        self.holders: dict[int, subprocess.Popen[bytes]] = {}
        self.ip(CLIENTS, "link add name nodes address 02:00:00:00:00:fe up type bridge", f"address add {self.host(CLIENTS)}/24 dev nodes")

    def host(self, node: int) -> str:
        return f"198.51.100.{node}"

    def enter(self, node: int) -> list[str]:
        if node == CLIENTS:
            return []
        if node not in self.holders:
            # It keeps the namespace while the node is down, and ends with this script.
            holder = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; exec cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
            must(holder.stdout and holder.stdout.readline(), f"no namespace for node {node}")
            self.holders[node] = holder
            self.attach(node)
        return ["nsenter", f"--net=/proc/{self.holders[node].pid}/ns/net"]

    def attach(self, node: int) -> None:
        """Connects the new namespace of a node to the others."""
        self.ip(CLIENTS, f"link add name to{node} up master nodes type veth peer name nodes netns {self.holders[node].pid}")
        self.ip(node, "link set lo up", "link set nodes up", f"address add {self.host(node)}/24 dev nodes")

    def drop_late_requests(self) -> None:
        """What a closed connection has not delivered is given up at once, instead of minutes later."""
        for node in [CLIENTS, *self.holders]:
            subprocess.run([*self.enter(node), "sh", "-c", "echo 1 >/proc/sys/net/ipv4/tcp_orphan_retries"], check=True)

    def ip(self, node: int, *lines: str) -> None:
        subprocess.run([*self.enter(node), "ip", "-batch", "-"], input="\n".join(lines), text=True, check=True)

    @contextmanager
    def cut(self, ways: Iterable[tuple[int, int]]) -> Iterator[None]:
        """What the first of each pair sends to the second is lost and nobody is told: it goes to a hardware address that nobody has."""
        with ExitStack() as mended:
            for source, target in ways:
                neighbour = f"{self.host(target)} dev nodes"
                self.ip(source, f"neighbour replace {neighbour} lladdr 02:00:00:00:00:00 nud permanent")
                mended.callback(self.ip, source, f"neighbour delete {neighbour}")
            yield

    @contextmanager
    def barred(self, source: int, ports: Iterable[int]) -> Iterator[None]:
        """A node reaches nobody on these ports, and still answers everybody."""
        rules = [f"ipproto 6 dport {port} unreachable" for port in ports]
        self.ip(source, *(f"rule add {rule}" for rule in rules))
        try:
            yield
        finally:
            self.ip(source, *(f"rule delete {rule}" for rule in rules))

    def close(self) -> None:
        self.ip(CLIENTS, *(f"link delete to{node}" for node in self.holders), "link delete nodes")
        for holder in self.holders.values():
            holder.communicate()
