"""Database servers on the loopback interface, each with a new data directory. `lib/install NAME` provides their programs."""
import os
import pwd
import shutil
import socket
import subprocess
import tempfile
from abc import ABC, abstractmethod
from pathlib import Path
from typing import ClassVar, Self

from harness.ports import free_port
from harness.paths import CACHE
from harness.processes import Process
from harness.results import eventually, must


class Database(Process, ABC):
    """Use it in a `with` block. `kill` and `start` restart it on the same data and port."""

    # The directory that `lib/install` fills, below the cache.
    installed: ClassVar[str]

    def __init__(self) -> None:
        self.directory, self.port = Path(tempfile.mkdtemp(prefix="headwater-database.")), free_port()
        self.data = self.directory / "data"
        super().__init__(self.directory / f"{type(self).__name__}.log")

    def __enter__(self) -> Self:
        try:
            self.initialize()
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        if not self.ended():
            self.stop()
        shutil.rmtree(self.directory)

    def initialize(self) -> None:
        self.data.mkdir()

    @abstractmethod
    def command(self) -> list[str]:
        """The server's command line."""

    @abstractmethod
    def ping(self) -> None:
        """Raises AssertionError or OSError until the server accepts requests."""

    def start(self) -> None:
        def ready() -> None:
            self.must_run()
            self.ping()
        self.spawn(self.command(), self.environment())
        eventually(ready, 120)

    def program(self, path: str) -> str:
        return str(CACHE / self.installed / path)

    def environment(self) -> dict[str, str]:
        """Debian's packages are unpacked into the cache, not installed, so their libraries are not on the search path."""
        return {"LD_LIBRARY_PATH": ":".join(map(str, (CACHE / self.installed).glob("usr/lib/*-linux-gnu")))}

    def output(self, command: list[str], stdin: str = "") -> str:
        done = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=300, env=os.environ | self.environment(), check=False)
        must(done.returncode == 0, f"{self}: {done.stderr[-1000:]}")
        return done.stdout


class PostgreSQL(Database):
    """With logical replication. The user `postgres` needs no password."""

    installed = "postgresql"

    def program(self, path: str) -> str:
        # Not from the cache: the server refuses to run as root, and other users cannot read root's home directory.
        return str(max(Path("/usr/lib/postgresql").glob(f"*/bin/{path}")))

    def unprivileged(self) -> list[str]:
        if os.geteuid() != 0:
            return []
        if Path("/proc/self/uid_map").read_text().split()[2] == "1":
            # The test is root in its user namespace, which has no other user.
            return ["unshare", "--map-user=1000", "--map-group=1000"]
        user = pwd.getpwnam("postgres")
        os.chown(self.directory, user.pw_uid, user.pw_gid)
        return ["setpriv", f"--reuid={user.pw_uid}", f"--regid={user.pw_gid}", "--clear-groups", "env", f"--chdir={self.directory}"]

    def initialize(self) -> None:
        self.output([*self.unprivileged(), self.program("initdb"), "-D", str(self.data), "-U", "postgres", "-A", "trust", "-E", "UTF8",
                     "--no-locale", "--no-sync"])

    def command(self) -> list[str]:
        return [*self.unprivileged(), self.program("postgres"), "-D", str(self.data), "-p", str(self.port), "-c", "listen_addresses=127.0.0.1",
                "-c", "unix_socket_directories=", "-c", "wal_level=logical"]

    def ping(self) -> None:
        self.sql("SELECT 1")

    def client(self) -> list[str]:
        return [self.program("psql"), "-h", "127.0.0.1", "-p", str(self.port), "-U", "postgres", "-qAtX", "-F", "\t", "-v", "ON_ERROR_STOP=1"]

    def sql(self, statements: str) -> list[list[str]]:
        return [line.split("\t") for line in self.output(self.client(), statements).splitlines()]


class Standby(PostgreSQL):
    """A physical replica of a running server."""

    def __init__(self, primary: PostgreSQL) -> None:
        super().__init__()
        self.primary = primary

    def program(self, path: str) -> str:
        return self.primary.program(path)

    def initialize(self) -> None:
        self.output([*self.unprivileged(), self.program("pg_basebackup"), "-D", str(self.data), "-h", "127.0.0.1", "-p", str(self.primary.port),
                     "-U", "postgres", "--write-recovery-conf", "--checkpoint=fast", "--no-sync", "--no-manifest"])


class MariaDB(Database):
    """With a row-based binary log. The user `root` needs no password; `sql` uses the database `test`."""

    installed = "mariadb"

    def options(self) -> list[str]:
        user = pwd.getpwuid(os.geteuid()).pw_name
        return ["--no-defaults", f"--basedir={self.program('usr')}", f"--datadir={self.data}", f"--user={user}"]

    def initialize(self) -> None:
        self.output([self.program("usr/bin/mariadb-install-db"), *self.options(), "--auth-root-authentication-method=normal"])

    def command(self) -> list[str]:
        return [self.program("usr/sbin/mariadbd"), *self.options(), "--bind-address=127.0.0.1", f"--port={self.port}",
                f"--socket={self.directory}/socket", "--server-id=1", "--log-bin=bin", "--binlog-format=ROW", "--gtid-strict-mode=1"]

    def ping(self) -> None:
        self.sql("SELECT 1")

    def client(self) -> list[str]:
        return [self.program("usr/bin/mariadb"), "--no-defaults", "-h127.0.0.1", f"-P{self.port}", "-uroot", "--batch", "--skip-column-names", "test"]

    def sql(self, statements: str) -> list[list[str]]:
        return [line.split("\t") for line in self.output(self.client(), statements).splitlines()]


class Redis(Database):
    """Every write is synced before its reply."""

    installed = "redis"

    def command(self) -> list[str]:
        return [self.program("usr/bin/redis-server"), "--bind", "127.0.0.1", "--port", str(self.port), "--dir", str(self.data),
                "--appendonly", "yes", "--appendfsync", "always"]

    def ping(self) -> None:
        must(self.call("PING") == "PONG", f"{self} is loading")

    def call(self, *words: str) -> str:
        return self.output([self.program("usr/bin/redis-cli"), "-h", "127.0.0.1", "-p", str(self.port), *words]).strip()


class MongoDB(Database):
    """From conda-forge, which packages no shell."""

    installed = "mongodb"

    def command(self) -> list[str]:
        return [self.program("bin/mongod"), "--dbpath", str(self.data), "--port", str(self.port), "--bind_ip", "127.0.0.1", "--nounixsocket"]

    def ping(self) -> None:
        socket.create_connection(("127.0.0.1", self.port), 1).close()
