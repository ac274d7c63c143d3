"""The worker's connector while the broker is frozen and while PostgreSQL restarts or fails over."""
import contextlib
import json
import os
import shutil
import signal
import subprocess
from pathlib import Path

import topics
from harness.connect import Worker
from promotion import promote, shut_down
from source import source_config

from harness.broker import Broker
from harness.databases import PostgreSQL
from harness.results import Checks, eventually, must

NAME, TOPIC, ROWS = "outages", "outages.public.items", 3000


def run(checks: Checks, database: PostgreSQL, broker: Broker, work: Path) -> None:
    def value(expression: str) -> str:
        return database.sql(f"SELECT {expression}")[0][0]

    def holds(condition: str) -> None:
        must(value(f"coalesce(({condition}), false)") == "t", f"not true: {condition}")

    def insert() -> str:
        """Returns a position within the transaction."""
        return database.sql(f"BEGIN; INSERT INTO items SELECT FROM generate_series(1, {ROWS}); SELECT pg_current_wal_insert_lsn(); COMMIT")[0][0]

    def await_confirmation(lsn: str) -> None:
        eventually(lambda: holds(f"SELECT confirmed_flush_lsn > '{lsn}' FROM pg_replication_slots"), 120)

    def frozen_broker() -> None:
        assert broker.pid
        os.kill(broker.pid, signal.SIGSTOP)
        try:
            lsn = insert()
            for _ in range(3):
                now = value("clock_timestamp()")
                eventually(lambda: holds(f"SELECT reply_time > '{now}' FROM pg_stat_replication"), 60)
            holds(f"SELECT confirmed_flush_lsn < '{lsn}' FROM pg_replication_slots")
        finally:
            os.kill(broker.pid, signal.SIGCONT)
        await_confirmation(lsn)

    def restarted_database() -> None:
        insert()
        shut_down(database)
        database.start()
        await_confirmation(insert())

    def current_standby() -> None:
        shut_down(database)
        promote(database)
        await_confirmation(insert())

    def lagging_standby() -> None:
        standby = database.directory / "standby"
        shut_down(database)
        subprocess.run(["cp", "-a", database.data, standby], check=True)
        database.start()
        await_confirmation(insert())
        worker.stop_connector(NAME)
        shut_down(database)
        shutil.rmtree(database.data)
        standby.rename(database.data)
        promote(database)
        while value(f"pg_current_wal_flush_lsn() - '0/0' > {worker.offset(NAME)['lsn']}") != "t":
            insert()
        worker.request("PUT", f"/connectors/{NAME}/resume")
        eventually(lambda: must("left timeline 2" in worker.task(NAME).get("trace", ""), f"the task is {worker.task(NAME)}"), 120)

    def compare() -> None:
        ids = {json.loads(message.key() or "")["payload"]["id"] for message in topics.read(broker.bootstrap, TOPIC)[TOPIC]}
        must(ids == {int(row[0]) for row in database.sql("SELECT id FROM items")}, f"the topic has {len(ids)} of {4 * ROWS} rows")

    database.sql("CREATE TABLE items (id serial PRIMARY KEY)")
    with contextlib.closing(Worker("headwater", broker.bootstrap, work, NAME)) as worker:
        worker.start()
        worker.put(NAME, source_config(database, NAME, {"status.update.interval.ms": "200"}))
        checks.check("started", eventually, lambda: must("lsn_commit" in worker.offset(NAME), "the stream has not started"), 120)
        checks.check("status-but-no-confirmation-while-the-broker-is-frozen", frozen_broker)
        checks.check("continues-after-a-restart-of-postgresql", restarted_database)
        checks.check("continues-after-a-failover-to-a-current-standby", current_standby)
        checks.check("no-row-is-missing", compare)
        checks.check("fails-after-a-failover-to-a-lagging-standby", lagging_standby)
