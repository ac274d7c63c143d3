"""The database, broker and registry that consecutive seeds share."""
import contextlib
import json
import subprocess
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from harness import binlog
from harness.broker import Broker
from harness.databases import PostgreSQL
from harness.results import eventually, must
from harness.services import Services
from harness.session import Server
from promotion import promote, shut_down
from verification import PATIENCE_S, headwater

BROKER_SETTINGS = ["group.initial.rebalance.delay.ms=0", "group.min.session.timeout.ms=500", "log.cleaner.backoff.ms=300"]
# No seed crashes a database, so none needs syncs.
MYSQL_OPTIONS = ["--innodb-flush-log-at-trx-commit=2", "--sync-binlog=0", "--innodb-doublewrite=0", "--innodb-file-per-table=0"]


class Postgres(PostgreSQL):
    def __init__(self, programs: Path | None) -> None:
        super().__init__()
        self.programs = programs

    def program(self, path: str) -> str:
        return str(self.programs / path) if self.programs else super().program(path)

    def initialize(self) -> None:
        super().initialize()
        # A standby copies this file. It must find its primary again after a restart.
        with open(self.data / "postgresql.conf", "a") as settings:
            settings.write("fsync = off\nwal_keep_size = 64MB\nwal_retrieve_retry_interval = 200ms\n")
            # A verification waits for three of these delays at each of its barriers.
            settings.write("wal_writer_delay = 50ms\n")


class MariaDB(binlog.MariaDB):
    def command(self) -> list[str]:
        return [*super().command(), *MYSQL_OPTIONS]


class MySQL(binlog.MySQL):
    def command(self) -> list[str]:
        return [*super().command(), *MYSQL_OPTIONS]


@dataclass(frozen=True)
class Servers:
    database: Server
    bootstrap: str
    registry: str
    work: Path

    def restart_database(self) -> None:
        if isinstance(self.database, PostgreSQL):
            shut_down(self.database)
            promote(self.database)
        else:
            self.database.stop()
            self.database.start()

    def kafka_topics(self, *arguments: str) -> None:
        done = headwater("kafka-topics", "--bootstrap-server", self.bootstrap, *arguments)
        must(done.returncode == 0, done.stdout + done.stderr)

    def configure_topic(self, topic: str, settings: str) -> None:
        done = headwater("kafka-configs", "--bootstrap-server", self.bootstrap, "--alter", "--topic", topic, "--add-config", settings)
        must(done.returncode == 0, done.stdout + done.stderr)

    def expire_records(self, topic: str, offset: int) -> None:
        offsets = self.work / "expired.json"
        offsets.write_text(json.dumps({"version": 1, "partitions": [{"topic": topic, "partition": 0, "offset": offset}]}))
        headwater("kafka-delete-records", "--bootstrap-server", self.bootstrap, "--offset-json-file", str(offsets)).check_returncode()

    def read(self, topic: str, form: str) -> list[str]:
        """Each record in one of kcat's formats."""
        command = ["kcat", "-C", "-b", self.bootstrap, "-t", topic, "-e", "-q", "-X", "fetch.wait.max.ms=10", "-f", f"{form}\n"]
        return subprocess.check_output(command, text=True, timeout=PATIENCE_S).splitlines()

    def forget(self, name: str) -> None:
        """Removes what a seed has left, so that later seeds are no slower."""
        self.kafka_topics("--delete", "--topic", rf"{name}\..*")
        if isinstance(self.database, PostgreSQL):
            drop = f"SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots; DROP PUBLICATION IF EXISTS {name}"
            eventually(lambda: self.database.sql(drop), PATIENCE_S)


@contextlib.contextmanager
def running(server: str, programs: Path | None, parent: Path) -> Iterator[Servers]:
    work = Path(tempfile.mkdtemp(dir=parent))
    broker = Broker("headwater", str(work / "broker"), settings=BROKER_SETTINGS)
    database: Server = Postgres(programs) if server == "postgresql" else MariaDB() if server == "mariadb" else MySQL()
    with database, contextlib.ExitStack() as ends:
        ends.callback(broker.kill)
        broker.start()
        registry = ends.enter_context(contextlib.closing(Services("registry", broker.bootstrap, work)))
        registry.start()
        eventually(lambda: must(registry.request("GET", "/config")[0] == 200, "the registry is not ready"), PATIENCE_S)
        yield Servers(database, broker.bootstrap, registry.url, work)
