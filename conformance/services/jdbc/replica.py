"""PostgreSQL → topic → MariaDB, with concurrent changes, while workers, broker and both databases are killed."""
import contextlib
import random
from collections.abc import Callable
from pathlib import Path

from harness.broker import Broker
from harness.results import eventually, must, wait_for
from load import writers
from servers import Maria, Postgres, Server
from harness.connect import Worker
from source import source_config

PATIENCE_S = 900
# The count, and the sum of 32 bits of each row's MD5.
POSTGRES_HASH = """SELECT count(*), sum(('x' || left(md5(concat_ws('|', id, version, name, price,
    to_char(changed AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS.US'), document)), 8))::bit(32)::bigint) FROM items"""
MARIA_HASH = """SELECT COUNT(*), SUM(CAST(CONV(LEFT(MD5(CONCAT_WS('|', id, version, name, price, changed, document)), 8), 16, 10) AS UNSIGNED))
    FROM copy_public_items"""


def insert(first: int, last: int) -> str:
    """Every 500th row has a TOAST value, which later updates do not repeat."""
    return (f"INSERT INTO items SELECT n, 0, 'é' || md5(n::text), n / 100.0, clock_timestamp(), CASE WHEN n % 500 = 0 THEN repeat(md5(n::text), 100) END "
            f"FROM generate_series({first}, {last}) n ON CONFLICT DO NOTHING;")


def changes(numbers: random.Random, rows: int) -> str:
    """Updates, deletes, inserts and a change of keys."""
    span = max(rows // 2000, 10)

    def some(length: int) -> str:
        first = numbers.randrange(rows)
        return f"id BETWEEN {first} AND {first + length}"
    first = numbers.randrange(rows * 11 // 10)
    return (f"UPDATE items SET version = version + 1, price = price + 0.01, changed = clock_timestamp() WHERE {some(span)};"
            f"UPDATE items SET version = version + 1 WHERE id = {numbers.randrange(rows) // 500 * 500};"
            f"BEGIN; DELETE FROM items WHERE {some(span // 5)}; {insert(first, first + span)} SELECT pg_sleep(0.1); COMMIT;"
            f"UPDATE items SET id = -nextval('moved') WHERE {some(2)}; SELECT pg_sleep(0.2);")


def copy(postgres: Postgres, maria: Maria, broker: Broker, work: Path, rows: int, faults: int) -> None:
    postgres.sql("CREATE SEQUENCE moved; CREATE TABLE items (id bigint PRIMARY KEY, version int NOT NULL, name text NOT NULL, price numeric(12, 2), "
                 f"changed timestamptz, document text); ALTER TABLE items ALTER document SET STORAGE EXTERNAL; {insert(1, rows)}")
    settings = {"session.timeout.ms": "3000", "heartbeat.interval.ms": "300", "exactly.once.source.support": "enabled"}
    workers = []
    for number in range(2):
        (work / f"worker-{number}").mkdir()
        workers.append(Worker("headwater", broker.bootstrap, work / f"worker-{number}", "copy", settings))

    def check_tasks() -> None:
        for worker in workers:
            worker.must_run()
        for name in ("source", "sink"):
            with contextlib.suppress(AssertionError, OSError):
                for task in workers[0].request("GET", f"/connectors/{name}/status")["tasks"]:
                    if task["state"] == "FAILED":
                        raise RuntimeError(f"{name} has failed: {task['trace']}")

    def copied() -> tuple[int, int]:
        """The rows in MariaDB, and a number that changes while the sink works."""
        check_tasks()
        if not maria.sql("SHOW TABLES LIKE 'copy_public_items'"):
            return 0, 0
        [[count, versions]] = maria.sql("SELECT COUNT(*), COALESCE(SUM(version + id), 0) FROM copy_public_items")
        return int(count), int(versions)

    def wait_for_progress(count: int) -> None:
        before = copied()
        wait_for(lambda: (now := copied()) != before and now[0] >= count, PATIENCE_S, "the copy makes no progress", every=0.2 + rows / 500_000)

    def restart(*processes: Worker | Server) -> Callable[[], None]:
        def step() -> None:
            for process in processes:
                process.kill()
            for process in processes:
                process.start()
        return step

    def equal() -> None:
        check_tasks()
        found = maria.sql(MARIA_HASH)
        must(found == expected, f"MariaDB has {found}, PostgreSQL {expected}")

    steps = [restart(*workers), restart(postgres), broker.kill_and_start, restart(maria)] * faults + [restart(workers[1])] * (faults - 1)
    with contextlib.ExitStack() as ends:
        for worker in workers:
            ends.callback(worker.close)
            worker.start()
        with writers(postgres, 2, lambda numbers: "".join(changes(numbers, rows) for _ in range(3))):
            settings = {"table.include.list": "public.items", "producer.override.compression.type": "lz4"}
            workers[0].put("source", source_config(postgres, "copy", settings))
            workers[0].put("sink", {"connector.class": "io.debezium.connector.jdbc.JdbcSinkConnector", "topics": "copy.public.items", "tasks.max": "2",
                                    "connection.url": maria.url, "insert.mode": "upsert", "primary.key.mode": "record_key", "delete.enabled": "true",
                                    "schema.evolution": "basic", "consumer.override.max.poll.records": str(min(rows // 20, 2000))})
            for number, step in enumerate(steps):
                wait_for_progress(rows * number // (len(steps) + 1))
                step()
            wait_for_progress(rows * 8 // 10)
        expected = postgres.sql(POSTGRES_HASH)
        eventually(equal, 60 + rows / 2000, every=0.2 + rows / 200_000)
    print(f"{expected[0][0]} rows, {len(steps)} faults", flush=True)
