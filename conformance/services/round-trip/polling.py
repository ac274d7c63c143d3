"""The JDBC source in the mode `incrementing` on a PostgreSQL standby, while rows commit in another order than that of their ids."""
import contextlib
import time
from collections.abc import Iterator

from comparison import Selection
from harness.databases import PostgreSQL, Standby
from harness.results import must
from harness.session import Session, StatementError
from replica import Replica

POLL_INTERVAL_S = 0.1


class Polling:
    def __init__(self, replica: Replica, standby: Session) -> None:
        self.replica, self.standby = replica, standby
        self.columns = ["n"]
        self.select()

    def select(self) -> None:
        self.replica.others["polled"] = Selection("polled", {name: name for name in self.columns})

    def insert(self) -> str:
        values = ", ".join(str(self.replica.numbers.randrange(100)) for _ in self.columns)
        return f"INSERT INTO origin.polled ({', '.join(self.columns)}) VALUES ({values}) RETURNING id"

    def add_column(self) -> None:
        self.columns.append(f"n{len(self.columns)}")
        self.replica.sql(f"ALTER TABLE origin.polled ADD {self.columns[-1]} int")
        self.select()

    def overtake(self) -> None:
        """Commits a row, and leaves time for polls that would move the offset to it."""
        [[key]] = self.replica.sql(self.insert())
        self.replica.eventually(lambda: must(self.standby.run(f"SELECT 1 FROM origin.polled WHERE id = {key}"), "the standby has not caught up"))
        time.sleep(4 * POLL_INTERVAL_S)

    @contextlib.contextmanager
    def late_commits(self) -> Iterator[None]:
        """Transactions that have inserted a row stay open during the block, and end in any order."""
        numbers = self.replica.numbers
        with contextlib.ExitStack() as ends:
            sessions = [ends.enter_context(Session(self.replica.servers.database)) for _ in range(3)]
            # The order of the transaction ids is not that of the rows' ids either.
            for session in sessions:
                session.run("BEGIN", "SELECT txid_current()")
            for session in numbers.sample(sessions, len(sessions)):
                session.run(self.insert())
            self.overtake()
            yield
            self.overtake()

            for session, end in zip(sessions, numbers.sample(["COMMIT", "COMMIT", "ROLLBACK"], len(sessions))):
                # A restart of the database has ended the session.
                with contextlib.suppress(StatementError):
                    session.run(end)
                time.sleep(numbers.uniform(0, 2 * POLL_INTERVAL_S))


@contextlib.contextmanager
def polled_standby(replica: Replica) -> Iterator[Polling]:
    """Copies the table `polled` during the block. The copy must be equal at its end."""
    pipeline, primary, name = replica.pipeline, replica.servers.database, replica.plan.name
    assert isinstance(primary, PostgreSQL)
    replica.sql("CREATE TABLE origin.polled (id serial PRIMARY KEY, n int)", "INSERT INTO origin.polled (n) VALUES (0)")

    with Standby(primary) as standby, Session(standby) as session:
        source = {**pipeline.converters(), "connector.class": "io.confluent.connect.jdbc.JdbcSourceConnector", "mode": "incrementing",
                  "connection.url": f"jdbc:postgresql://127.0.0.1:{standby.port}/postgres?user=postgres", "schema.pattern": "origin",
                  "table.whitelist": "polled", "topic.prefix": f"{name}.standby.", "poll.interval.ms": str(int(POLL_INTERVAL_S * 1000))}
        sink = pipeline.plain_sink_config(f"{name}-polled") | {"topics": f"{name}.standby.polled", "collection.name.format": "copy.polled",
                                                               "primary.key.mode": "record_value", "primary.key.fields": "id", "delete.enabled": "false"}
        pipeline.others = {f"{name}-polling": source, f"{name}-polled": sink}
        pipeline.apply(*pipeline.others)
        polling = Polling(replica, session)
        replica.eventually(lambda: must(not replica.differences([replica.others["polled"]]), "the first row is not copied"))
        try:
            yield polling
            replica.await_equal()
        finally:
            # The standby stops only when its sessions have ended.
            for connector in pipeline.others:
                with contextlib.suppress(OSError):
                    pipeline.worker.exchange("DELETE", f"/connectors/{connector}")
            pipeline.others = {}
