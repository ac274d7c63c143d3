"""Network namespaces between which every packet is delayed. It needs /dev/net/tun, but not the kernel's `netem`."""
import fcntl
import os
import queue
import struct
import subprocess
import threading
import time
from contextlib import suppress

from harness.network import CLIENTS, Namespaces
from harness.results import must

TUNSETIFF = 0x400454CA
IFF_TUN_WITHOUT_PACKET_INFO = 0x1001
# The last byte of the destination address in an IPv4 header, which is the id of a node.
DESTINATION_BYTE = 19


class DistantNamespaces(Namespaces):
    """Each node has a TUN device, and threads of this process carry the packets between them."""

    def __init__(self, round_trip_s: float) -> None:
        routes = subprocess.check_output(["ip", "route"], text=True)
        must(not routes, "this part needs a network namespace of its own, and this system gives none")

        self.delay_s = round_trip_s / 2
        self.holders = {}
        self.devices: dict[int, int] = {}
        self.packets: queue.SimpleQueue[tuple[float, bytes]] = queue.SimpleQueue()
        self.attach(CLIENTS)
        threading.Thread(target=self.deliver, daemon=True).start()

    def attach(self, node: int) -> None:
        name = f"node{node}"
        self.devices[node] = os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(self.devices[node], TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN_WITHOUT_PACKET_INFO))

        if node != CLIENTS:
            self.ip(CLIENTS, f"link set {name} netns {self.holders[node].pid}")
        self.ip(node, "link set lo up", f"link set {name} up txqueuelen 10000", f"address add {self.host(node)}/24 dev {name}")
        threading.Thread(target=self.collect, args=(self.devices[node],), daemon=True).start()

    def collect(self, device: int) -> None:
        with suppress(OSError):
            while packet := os.read(device, 65536):
                self.packets.put((time.monotonic() + self.delay_s, packet))

    def deliver(self) -> None:
        while True:
            due, packet = self.packets.get()
            time.sleep(max(0, due - time.monotonic()))

            is_ipv4 = packet[0] >> 4 == 4
            if is_ipv4 and packet[DESTINATION_BYTE] in self.devices:
                with suppress(OSError):
                    os.write(self.devices[packet[DESTINATION_BYTE]], packet)

    def close(self) -> None:
        for holder in self.holders.values():
            holder.communicate()
