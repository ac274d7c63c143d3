"""A sink whose worker is frozen, while another worker takes over its partitions."""
import contextlib
import json
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path

from harness.broker import Broker
from harness.connect import Worker
from harness.freezes import stopped_backend
from harness.paths import HEADWATER
from harness.results import eventually, must, wait_for
from servers import Postgres

PATIENCE_S = 240
ROWS = 50


class Takeover:
    """Two standalone workers with the same connector, which therefore share its consumer group."""

    def __init__(self, name: str, postgres: Postgres, broker: Broker, work: Path) -> None:
        self.name, self.postgres, self.broker = name, postgres, broker
        self.workers = []
        for number in range(2):
            (directory := work / f"{name}-{number}").mkdir()
            settings = {"session.timeout.ms": "3000", "heartbeat.interval.ms": "300"}
            self.workers.append(Worker("headwater", broker.bootstrap, directory, name, settings, connectors=[]))

    def start(self, worker: Worker) -> None:
        worker.start()
        worker.put(self.name, {"connector.class": "io.confluent.connect.jdbc.JdbcSinkConnector", "topics": self.name, "insert.mode": "upsert",
                               "connection.url": f"{self.postgres.url}&ApplicationName={self.name}", "pk.mode": "record_value", "pk.fields": "id"})

    def produce(self, version: int) -> None:
        schema = {"type": "struct", "fields": [{"field": name, "type": "int32"} for name in ("id", "version")]}
        values = (json.dumps({"schema": schema, "payload": {"id": key, "version": version}}) for key in range(ROWS))
        # One key keeps all records in one partition.
        lines = "".join(f'{{"schema":null,"payload":1}}\t{value}\n' for value in values)
        command = [HEADWATER, "kafka-console-producer", "--bootstrap-server", self.broker.bootstrap, "--topic", self.name, "--property", "parse.key=true"]
        subprocess.run(command, input=lines, text=True, timeout=PATIENCE_S, check=True, capture_output=True)

    def must_have(self, version: int) -> None:
        found = self.postgres.sql(f"SELECT version, count(*) FROM {self.name} GROUP BY version")
        must(found == [[str(version), str(ROWS)]], f"the versions and their counts are {found}")

    def session(self, column: str) -> str:
        return self.postgres.sql(f"SELECT {column} FROM pg_stat_activity WHERE application_name LIKE '{self.name} #%'")[0][0]

    @contextlib.contextmanager
    def running(self) -> Iterator[Worker]:
        with self.workers[0] as first, self.workers[1]:
            self.postgres.sql(f"CREATE TABLE {self.name} (id int PRIMARY KEY, version int)")
            self.produce(1)
            self.start(first)
            eventually(lambda: self.must_have(1), PATIENCE_S)
            yield first

    def succeed(self) -> None:
        self.produce(3)
        self.start(self.workers[1])
        eventually(lambda: self.must_have(3), PATIENCE_S)


def stale_batch(postgres: Postgres, broker: Broker, work: Path) -> None:
    """The first worker freezes while it awaits the database's first answer for a batch, and wakes after its successor has written."""
    takeover = Takeover("stale", postgres, broker, work)
    with takeover.running() as first:
        with stopped_backend(postgres, takeover.name) as backend:
            takeover.produce(2)
            wait_for(backend.has_unread_input, PATIENCE_S, "the sink sends nothing")
            first.signal(signal.SIGSTOP)
        takeover.succeed()

        # Without a successor, nothing can cover up what the first worker writes.
        takeover.workers[1].stop()
        first.signal(signal.SIGCONT)
        wait_for(lambda: not postgres.sql(f"SELECT 1 FROM pg_stat_activity WHERE pid = {backend.pid}"), PATIENCE_S, "the old task goes on")
        takeover.must_have(3)


def held_locks(postgres: Postgres, broker: Broker, work: Path) -> None:
    """The first worker freezes in a transaction that has locked all rows."""
    takeover = Takeover("held", postgres, broker, work)
    with takeover.running() as first:
        postgres.sql("CREATE TABLE held_gate (); CREATE FUNCTION held() RETURNS trigger LANGUAGE plpgsql AS "
                     "'BEGIN WHILE NOT EXISTS (SELECT FROM held_gate) LOOP PERFORM pg_sleep(0.05); END LOOP; RETURN NEW; END';"
                     "CREATE TRIGGER held BEFORE UPDATE ON held FOR EACH ROW EXECUTE FUNCTION held()")
        takeover.produce(2)
        wait_for(lambda: takeover.session("wait_event") == "PgSleep", PATIENCE_S, "the sink writes nothing")
        first.signal(signal.SIGSTOP)
        postgres.sql("INSERT INTO held_gate DEFAULT VALUES")
        takeover.succeed()


def run(postgres: Postgres, broker: Broker, work: Path) -> None:
    stale_batch(postgres, broker, work)
    held_locks(postgres, broker, work)
