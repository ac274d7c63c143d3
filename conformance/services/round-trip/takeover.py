"""A worker that freezes in a batch of its sink, and wakes after another worker has written newer values."""
import contextlib
import signal
from collections.abc import Callable, Iterator

from comparison import summary
from harness.databases import PostgreSQL
from harness.freezes import stopped_backend
from harness.results import eventually, must
from harness.session import Session
from migrations import MigratedTable
from replica import Replica


@contextlib.contextmanager
def held_sink(replica: Replica, table: MigratedTable) -> Iterator[Callable[[], bool]]:
    """The sink's next batch waits for the database during the block. Yields a function that says whether it has begun to.

    On PostgreSQL the batch has no locks yet. MySQL's sessions cannot be stopped singly, so there it waits for its table, and gets row locks after the block.
    """
    database = replica.servers.database
    if isinstance(database, PostgreSQL):
        with stopped_backend(database, replica.pipeline.sink) as backend:
            yield backend.has_unread_input
    else:
        with Session(database) as session:
            session.run(f"LOCK TABLES copy.{table.name} READ")
            yield lambda: bool(session.run("SELECT 1 FROM information_schema.processlist WHERE state = 'Waiting for table metadata lock'"))


def freeze_and_take_over(replica: Replica, table: MigratedTable) -> None:
    pipeline = replica.pipeline
    update = table.named("UPDATE $ SET version = version + 1")
    # The sink connects again after a restart of the database only when it has records.
    replica.await_markers()

    with pipeline.new_worker("successor") as successor:
        with held_sink(replica, table) as is_waiting:
            replica.sql(update)
            replica.eventually(lambda: must(is_waiting(), "the sink sends nothing"))
            replica.sql(update, table.migrate())
            replica.change(10)
            # The source freezes with the sink, so it must have written the newer values.
            replica.await_captured()
            pipeline.worker.signal(signal.SIGSTOP)

        def has_caught_up() -> None:
            successor.must_not_have_failed(pipeline.sink)
            must(not (wrong := replica.differences([replica.others[table.name]])), f"the successor's copy differs: {summary(wrong)}")

        try:
            successor.start()
            successor.put(pipeline.sink, pipeline.configs()[pipeline.sink])
            eventually(has_caught_up, replica.patience_s, every=0.25)
            # It commits its offsets, so nothing can cover up what the first worker writes.
            successor.stop()
        finally:
            pipeline.worker.signal(signal.SIGCONT)

    replica.await_equal()
