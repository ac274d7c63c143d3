"""A database session that lasts for many scripts. A new session of PostgreSQL costs more than most scripts, because it loads the catalog."""
import os
import select
import subprocess
from typing import Self

from harness import binlog
from harness.databases import PostgreSQL

Server = PostgreSQL | binlog.Server
END = "end of the script"
TIME_LIMIT_S = 300


class StatementError(AssertionError):
    pass


class Session:
    """The database's command-line client behind pipes. An error ends the client, and the next script starts another."""

    def __init__(self, database: Server) -> None:
        self.database = database
        self.client: subprocess.Popen[bytes] | None = None

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Rolls back an open transaction."""
        if self.client:
            with self.client:
                self.client.kill()
            self.client = None

    def run(self, *statements: str) -> list[list[str]]:
        """The rows of all results. NULL is the text `NULL`."""
        if not self.client:
            is_postgres = isinstance(self.database, PostgreSQL)
            options = ["--pset=null=NULL"] if is_postgres else ["--unbuffered", "--skip-reconnect"]
            statements = ("SET client_min_messages = error" if is_postgres else "SET NAMES utf8mb4, time_zone = '+00:00'", *statements)
            self.client = subprocess.Popen([*self.database.client(), *options], bufsize=0, env=os.environ | self.database.environment(),
                                           stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)

        try:
            output = exchange(self.client, "".join(f"{statement};\n" for statement in [*statements, f"SELECT '{END}'"]).encode())
        except BaseException:
            self.close()
            raise
        return [line.split("\t") for line in output.decode().split("\n")[:-2]]


def exchange(client: subprocess.Popen[bytes], script: bytes) -> bytes:
    """Writes and reads in turns, because either pipe can fill up."""
    assert client.stdin and client.stdout and client.stderr
    unwritten, output = memoryview(script), bytearray()
    while not output.endswith(f"{END}\n".encode()):
        readable, writable, _ = select.select([client.stdout], [client.stdin] if unwritten else [], [], TIME_LIMIT_S)
        if readable:
            if not (chunk := client.stdout.read(1 << 16)):
                raise StatementError(client.stderr.read().decode(errors="replace")[-600:])
            output += chunk
        elif writable:
            try:
                unwritten = unwritten[os.write(client.stdin.fileno(), unwritten[:select.PIPE_BUF]):]
            except BrokenPipeError:
                unwritten = unwritten[:0]
        else:
            raise RuntimeError(f"no result within {TIME_LIMIT_S} s: {script[:600]!r}")
    return bytes(output)
