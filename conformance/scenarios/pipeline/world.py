"""Everything that one seed runs, and the threads of its load."""
import random
import threading
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from pathlib import Path

from clients import Clients
from copies import Backups, Mirror
from ledger import Ledger
from nodes import WAIT_S, Cluster
from pipeline import DESTINATIONS, Pipeline
from shop import Database, Shop

from harness.results import eventually, must


class Activity(threading.Thread):
    """Runs a function until `finish`, which raises what the function has raised."""

    def __init__(self, work: Callable[[threading.Event], None]) -> None:
        super().__init__(daemon=True)
        self.work, self.stop = work, threading.Event()
        self.error: Exception | None = None
        self.start()

    def run(self) -> None:
        try:
            self.work(self.stop)
        except Exception as error:
            self.error = error

    def finish(self) -> None:
        self.stop.set()
        self.join(2 * WAIT_S)
        must(not self.is_alive(), "it does not end")
        if self.error:
            raise self.error


class World:
    def __init__(self, work: Path, seed: int, cleanup: ExitStack) -> None:
        self.cleanup, self.cluster = cleanup, Cluster(work, cleanup)
        self.database = cleanup.enter_context(Database(self.cluster.network))
        self.shop = Shop(self.database, seed)
        cleanup.callback(self.shop.session.close)
        partitions = random.Random(f"partitions {seed}").randint(1, 3)
        self.pipeline = Pipeline(self.cluster, self.database, partitions)
        self.clients, self.mirror, self.backups = Clients(self.cluster), Mirror(self.cluster, cleanup), Backups(self.cluster, cleanup)
        self.ledger: Ledger | None = None
        self.writers: dict[str, Activity] = {}
        self.readers: dict[str, Activity] = {}
        self.rounds, self.is_disturbed = 0, False

    def start(self) -> None:
        self.shop.create()
        self.cluster.start()
        self.clients.create()
        self.pipeline.create()
        if self.ledger:
            self.ledger.create()
            eventually(self.ledger.must_equal_oracles, WAIT_S, 1)
        self.mirror.target.start()
        self.mirror.start()
        for destination in DESTINATIONS:
            eventually(partial(self.pipeline.must_equal_oracle, destination), WAIT_S, 1)

        backups = partial(self.backups.run_on_schedule, lambda: None if self.is_disturbed else self.rounds)
        self.writers = {"the shop": Activity(self.shop.trade), "the producer": Activity(self.clients.produce), "the backup schedule": Activity(backups)}
        if self.ledger:
            self.writers |= {"the ledger": Activity(self.ledger.trade), "the replacement of views": Activity(self.ledger.replace_views)}
        self.readers = {"the queue's worker": Activity(self.clients.work_on_jobs), "the REST consumer": Activity(self.clients.consume_over_rest)}
        for activity in (self.writers | self.readers).values():
            self.cleanup.callback(activity.stop.set)

        # Without a commit, the consumer would read all events again after the first fault.
        eventually(lambda: must(self.clients.committed_ends, f"the REST consumer does not commit: {self.clients.last_rest_error}"), WAIT_S, 0.5)
