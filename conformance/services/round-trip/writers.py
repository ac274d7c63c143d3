"""Sessions that write while the seed takes snapshots, migrates, kills and repairs."""
import contextlib
import itertools
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from harness.results import must
from harness.session import Session, StatementError
from migrations import MigratedTable
from plan import Feature
from replica import Replica
from workload import Workload

WRITERS = 3
# A writer slows down after this many transactions, so that a slow machine does not get many more.
FAST_TRANSACTIONS = 25


@contextlib.contextmanager
def concurrent_writers(replica: Replica, migrated: list[MigratedTable]) -> Iterator[None]:
    """Transactions stay open for a while, so they commit in another order than they began. One that fails is dropped: the database is the oracle."""
    if Feature.WRITERS not in replica.plan.features:
        yield
        return

    stop, has_committed = threading.Event(), threading.Event()
    errors: list[StatementError] = []

    def write(workload: Workload) -> None:
        numbers = workload.numbers
        with Session(replica.servers.database) as session:
            for count in itertools.count():
                start, end = workload.change()
                if migrated and numbers.random() < 0.5:
                    start = f"BEGIN; {numbers.choice(migrated).change(numbers)}"
                try:
                    session.run(start)
                    stop.wait(numbers.uniform(0, 0.08))
                    session.run(end)
                    has_committed.set()
                except StatementError as error:
                    errors.append(error)
                if stop.wait(numbers.uniform(0, 0.1) if count < FAST_TRANSACTIONS else 1):
                    return

    with ThreadPoolExecutor(WRITERS) as pool:
        writers = [pool.submit(write, replica.workload.fork()) for _ in range(WRITERS)]
        try:
            must(has_committed.wait(replica.patience_s), f"no transaction of the writers succeeds: {errors[-1:]}")
            yield
        finally:
            stop.set()
        for writer in writers:
            writer.result()
