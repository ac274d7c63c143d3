"""Chooses the TCP ports of the Python and shell suites.

A suite reserves a TCP port by holding the UDP port with the same number, as the Rust tests do in `headwater-testkit`.

usage: ports.py PID      prints a port that stays reserved until that process exits
"""
import collections
import random
import socket
import subprocess
import sys
from pathlib import Path

# Every port that `free_port` has returned in this process: its node may be down or not yet started.
RESERVED: set[int] = set()
# UDP sockets with the numbers of the latest ports, which keep the suites that run beside this one from choosing them.
LOCKS: collections.deque[socket.socket] = collections.deque(maxlen=200)


def free_port() -> int:
    """An unused port below the ephemeral range, so that it stays free while its server is down."""
    low = int(Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split()[0])
    for port in random.sample(range(max(10000, low - 12000), low), 1000):
        lock = socket.socket(type=socket.SOCK_DGRAM)
        with socket.socket() as probe:
            try:
                lock.bind(("127.0.0.1", port))
                probe.bind(("127.0.0.1", port))
            except OSError:
                continue
        if port not in RESERVED:
            RESERVED.add(port)
            LOCKS.append(lock)
            return port
    raise OSError("no free port")


def reserve_for(pid: int) -> int:
    """A shell cannot bind a socket, so `tail` inherits the reservation and holds it until the process exits."""
    port = free_port()
    subprocess.Popen(["tail", f"--pid={pid}", "--sleep-interval=0.2", "--follow", "/dev/null"], pass_fds=[LOCKS[-1].fileno()],
                     cwd="/", stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    return port


if __name__ == "__main__":
    try:
        print(reserve_for(int(sys.argv[1])))
    except OSError as error:
        sys.exit(f"SETUP FAILED: {error}")
