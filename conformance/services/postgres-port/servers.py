"""A node with the PostgreSQL port, and psql."""
import subprocess
from pathlib import Path
from typing import Self

from harness import connect
from harness.ports import free_port
from harness.results import must

TIMEOUT_S = 900


class Node(connect.Node):
    """It starts with its `with` block."""

    def __init__(self, directory: Path) -> None:
        directory.mkdir()
        super().__init__(directory)
        port = free_port()
        self.postgresql = f"postgresql://postgres@127.0.0.1:{port}/postgres"
        self.command += [f"--override=headwater.sql.postgresql.listener={port}", "--override=group.streams.initial.rebalance.delay.ms=0"]

    def __enter__(self) -> Self:
        self.start()
        return self


def output(*command: str, stdin: str = "") -> str:
    done = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=TIMEOUT_S, check=False)
    must(done.returncode == 0, f"{command[0]} exits with {done.returncode}: {done.stderr[-1000:]}")
    return done.stdout


def psql(url: str, *statements: str) -> str:
    return output("psql", "-X", "-v", "ON_ERROR_STOP=1", url, *(f"--command={statement}" for statement in statements))
