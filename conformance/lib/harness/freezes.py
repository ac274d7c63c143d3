"""Holds a client of PostgreSQL in its next request, so that a test can freeze it at that point."""
import contextlib
import os
import signal
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from harness.databases import PostgreSQL


@dataclass(frozen=True)
class Backend:
    pid: int
    server_port: int
    client_port: int

    def has_unread_input(self) -> bool:
        rows = (line.split() for line in Path("/proc/net/tcp").read_text().splitlines()[1:])
        return any(row[1].endswith(f":{self.server_port:04X}") and row[2].endswith(f":{self.client_port:04X}") and int(row[4].split(":")[1], 16)
                   for row in rows)


@contextlib.contextmanager
def stopped_backend(postgres: PostgreSQL, application_name: str) -> Iterator[Backend]:
    """Stops the server process of the application's oldest session during the block."""
    [pid, port], *_ = postgres.sql(f"SELECT pid, client_port FROM pg_stat_activity WHERE application_name LIKE '{application_name} #%' ORDER BY backend_start")
    os.kill(int(pid), signal.SIGSTOP)
    try:
        yield Backend(int(pid), postgres.port, int(port))
    finally:
        os.kill(int(pid), signal.SIGCONT)
