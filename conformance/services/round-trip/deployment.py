"""Migrations that do not wait for each other's repairs. None may fail or wait, and a consumer that adds and subtracts must stay right."""
import json
import random
import time
from typing import Any

from comparison import Selection, must_add_up
from harness.results import must
from harness.session import Session
from migrations import ROWS, MigratedTable, dropped_partition
from plan import Feature
from replica import Replica
from verification import headwater

# A chunk is cancelled after 5 s, so only a lock that outlasts its chunk reaches this limit.
LOCK_TIMEOUT_S = 30
LOCKED = Selection("locked", {"n": "n"})


class Deployment:
    def __init__(self, replica: Replica) -> None:
        self.replica, self.pipeline, self.is_postgres = replica, replica.pipeline, replica.plan.is_postgres
        self.numbers = random.Random(f"deployment {replica.plan.seed}")
        self.table = MigratedTable("deployed", dropped_partition(self.is_postgres), False, self.is_postgres, self.numbers)

    def create(self) -> None:
        replica = self.replica
        replica.sql(self.table.create(), "CREATE TABLE origin.locked (id int PRIMARY KEY, n int)", "INSERT INTO origin.locked VALUES (1, 1)")
        if self.is_postgres:
            replica.sql(*(self.table.named(f"ALTER TABLE ${part} REPLICA IDENTITY FULL") for part in ("", "_low", "_high")))
        replica.add(self.table.selection(is_migrated=False))
        replica.add(LOCKED)

    def deploy(self) -> None:
        replica, table = self.replica, self.table
        # A kill may have repeated the snapshot, so the consumer begins with the present rows.
        rows = [{"after": {"id": key, "n": n}} for key, n in replica.sql("SELECT id, n FROM origin.deployed")]
        earlier_events = len(self.events())

        migrations = [table.migration.sql, "@ ADD c int NOT NULL DEFAULT 1", "@ ADD d int NOT NULL DEFAULT 2", "@ ALTER id SET DEFAULT 7"]
        limit, lock = f"SET lock_wait_timeout = {LOCK_TIMEOUT_S}", "LOCK TABLES origin.locked WRITE"
        if self.is_postgres:
            limit, lock = f"SET lock_timeout = '{LOCK_TIMEOUT_S}s'", "BEGIN; LOCK origin.locked"

        # All repairs must end while a long migration has locked another table.
        with Session(replica.servers.database) as long_migration, Session(replica.servers.database) as application:
            long_migration.run(limit, lock)
            for migration in self.numbers.sample(migrations, len(migrations)):
                application.run(limit, table.named(f"{migration}; UPDATE $ SET n = n + 1 WHERE id = {self.numbers.randrange(4, ROWS)}"))
                time.sleep(self.numbers.uniform(0, 1))
            replica.others[table.name] = Selection(table.name, {name: name for name in ("n", "c", "d")})
            replica.eventually(self.must_be_repaired)

        is_summed = not replica.plan.features & {Feature.UNWRAP_SOURCE, Feature.ROUTERS}
        if is_summed and replica.plan.follows_guide:
            reloaded = ", ".join(f"({key}, {key % 3}, {key})" for key in range(8, ROWS))
            replica.sql(table.named(f"BEGIN; UPDATE $ SET n = n + 1 WHERE id < 12; TRUNCATE $; INSERT INTO $ (id, part, n) VALUES {reloaded}; COMMIT"))

        replica.await_equal()
        if is_summed:
            must_add_up([*rows, *self.events()[earlier_events:]], replica.sql("SELECT id, n FROM origin.deployed"))

    def must_be_repaired(self) -> None:
        replica, pipeline = self.replica, self.pipeline
        kinds = {gap["kind"] for gap in pipeline.gaps(pipeline.source) if gap["subject"] == "origin.deployed"}
        pipeline.require_no_open_gap([pipeline.source])
        must({"missed-changes", "altered", "keys-moved"} <= kinds, f"only these gaps are reported: {kinds}")
        must(not replica.differences([replica.others[self.table.name]]), "the copy differs")

    def events(self) -> list[dict[str, Any]]:
        servers = self.replica.servers
        done = headwater("consume", self.pipeline.topic("origin.deployed"), "--server", servers.bootstrap, "--registry", servers.registry, "--decode",
                         "--format", "json")
        must(done.returncode == 0, done.stderr)
        values = [json.loads(line)["value"] for line in done.stdout.splitlines()]
        values = [json.loads(value) if isinstance(value, str) else value for value in values if value]
        return [value.get("payload", value) for value in values]
