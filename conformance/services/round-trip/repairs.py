"""What the repair of a gap may do to the database, the topics and their consumers. Each case has a schema of its own."""
import contextlib
import json
import random
import threading
from concurrent.futures import ThreadPoolExecutor

from captured_schema import CapturedSchema
from harness.connect import JSON_CONVERTER, Worker
from harness.results import Checks, Failed, must
from servers import Servers
from session import Session
from verification import headwater, verify

SCHEMALESS = {"value.converter": JSON_CONVERTER, "value.converter.schemas.enable": "false"}
# With this setting, the connector treats MySQL like a server without GTIDs.
WITHOUT_GTIDS = {"gtid.ignore.on.recovery": "true"}


def lose_log(schema: CapturedSchema, *statements: str) -> None:
    """Stops the source, and runs statements whose changes it can never read."""
    schema.worker.stop_connector(schema.name)
    if schema.is_postgres:
        schema.drop_slot()
    schema.sql(*statements)
    if schema.is_postgres:
        return

    def purge() -> None:
        newest = schema.sql("SHOW BINARY LOGS")[-1][0]
        must(len(schema.sql(f"PURGE BINARY LOGS TO '{newest}'", "SHOW BINARY LOGS")) == 1, "an old log is still in use")
    schema.sql("FLUSH BINARY LOGS")
    schema.eventually(purge)


def reset_offsets(schema: CapturedSchema) -> None:
    schema.worker.stop_connector(schema.name)
    schema.worker.request("DELETE", f"/connectors/{schema.name}/offsets")
    schema.worker.request("PUT", f"/connectors/{schema.name}/resume")


def locks(schema: CapturedSchema) -> None:
    """A repair that waits for one table holds no lock on another, and takes no global lock."""
    for table in "accounts", "invoices":
        schema.create(table, 40)
    schema.capture({"snapshot.mode": "when_needed"} | ({} if schema.is_postgres else WITHOUT_GTIDS), without=("gaps.",))
    schema.copy("accounts", "invoices")
    lose_log(schema, *(f"DELETE FROM $.{table} WHERE id IN (15, 16); INSERT INTO $.{table} VALUES (99, 0)" for table in ("accounts", "invoices")))
    schema.worker.request("PUT", f"/connectors/{schema.name}/resume")
    schema.eventually(lambda: must(schema.sql("SELECT 1 FROM $_copy.invoices WHERE id = 99"), "the new snapshot is incomplete"))

    flushes, lock, limit = "SHOW GLOBAL STATUS LIKE 'Com_flush'", "LOCK TABLES $.invoices WRITE", "SET lock_wait_timeout = 10"
    waiting = "SELECT 1 FROM information_schema.processlist WHERE state LIKE 'Waiting for % lock'"
    if schema.is_postgres:
        flushes, lock, limit = "SELECT 0", "BEGIN; LOCK $.invoices", "SET lock_timeout = '10s'"
        waiting = "SELECT 1 FROM pg_locks WHERE NOT granted"
    earlier_flushes = schema.sql(flushes)

    with Session(schema.servers.database) as migration:
        schema.sql(lock, session=migration)
        schema.command("repair", schema.await_gap("lost-log", "OPEN")["id"], "--no-wait")
        schema.eventually(lambda: must(schema.sql(waiting) or f"Cannot read {schema.name}.invoices" in schema.worker.said(), "the repair does not wait"))
        schema.sql(limit, "ALTER TABLE $.accounts ADD note int", "UPDATE $.accounts SET note = 1 WHERE id = 0")

    schema.await_gap("lost-log", "REPAIRED")
    schema.await_equal("accounts", "invoices")
    must(schema.sql(flushes) == earlier_flushes, "the repair has taken the global read lock")


def archive(schema: CapturedSchema) -> None:
    """An acknowledged archive survives the forced repair of another table, and later repairs of its own."""
    schema.create("events", 60, is_partitioned=True)
    schema.create("scratch", 5)
    schema.capture(without=("gaps.", "skipped."))
    schema.copy("events", "scratch")
    schema.drop_partition("events", "p0")
    schema.command("acknowledge", schema.await_gap("missed-changes", "OPEN")["id"])

    schema.sql("TRUNCATE $.scratch")
    output = schema.command("repair", schema.await_gap("truncated", "OPEN")["id"], "--force")
    schema.await_equal("scratch")
    must(len(schema.events("events")) == 60, "the repair of scratch has written to events")
    must(f"5 deletes to {schema.topic('scratch')}" in output, output)

    schema.drop_partition("events", "p1")
    schema.command("repair", schema.await_gap("missed-changes", "OPEN")["id"], "--no-wait")
    gap = schema.await_gap("missed-changes", "OPEN", "keeps 20 rows")
    must(len(schema.events("events")) == 60, "the archive is deleted")
    schema.command("repair", gap["id"], "--force", "--no-wait")
    schema.await_equal("events")


def unpublished(schema: CapturedSchema) -> None:
    """Only a forced repair publishes rows that snapshot.mode=no_data has left out."""
    schema.create("events", 30, is_partitioned=True)
    schema.create("orders", 30)
    schema.capture({"snapshot.mode": "no_data"})
    schema.sql("INSERT INTO $.events VALUES (99, 0)", "INSERT INTO $.orders VALUES (99, 0)", "ALTER TABLE $.orders ADD c int NOT NULL DEFAULT 1")
    schema.await_gap("altered", "REPAIRED")
    schema.drop_partition("events", "p0")
    gap = schema.await_gap("missed-changes", "OPEN", "no record of 20 rows")
    must(len(schema.events("events")) == 1, "old rows of events are published")

    schema.command("repair", gap["id"], "--force", "--no-wait")
    schema.await_gap("missed-changes", "REPAIRED")
    schema.must_add_up("events")
    orders = [(event["op"], event["after"].get("c")) for event in schema.events("orders")]
    must(orders == [("c", None), ("u", 1)], f"orders has the events {orders}")


def moved(schema: CapturedSchema) -> None:
    """The repair of moved keys ends while a writer changes one row after another, and replaces no newer value."""
    def write() -> None:
        numbers = random.Random(0)
        with Session(schema.servers.database) as session:
            while not stop.wait(0.1):
                schema.sql(f"UPDATE $.items SET n = n + 1 WHERE id = {numbers.randrange(600)}", session=session)

    schema.create("items", 600)
    schema.capture({"topic.creation.default.partitions": "3", "incremental.snapshot.chunk.size": "100"} | ({} if schema.is_postgres else WITHOUT_GTIDS))
    schema.copy("items")

    stop = threading.Event()
    with ThreadPoolExecutor() as pool, contextlib.ExitStack() as ends:
        ends.callback(pool.submit(write).result)
        ends.callback(stop.set)
        schema.sql("ALTER TABLE $.items ALTER id SET DEFAULT 7", "DELETE FROM $.items WHERE id < 9")
        schema.await_gap("keys-moved", "REPAIRED")

    schema.await_equal("items")
    verify(schema.worker, schema.name)


def expired(schema: CapturedSchema) -> None:
    """A topic that has lost records keeps the gap open, whose remedy makes the copy equal."""
    schema.create("events", 40, is_partitioned=True)
    schema.capture(without=("topic.creation.",))
    schema.copy("events")
    offsets = schema.servers.work / "expired.json"
    offsets.write_text(json.dumps({"version": 1, "partitions": [{"topic": schema.topic("events"), "partition": 0, "offset": 30}]}))
    headwater("kafka-delete-records", "--bootstrap-server", schema.servers.bootstrap, "--offset-json-file", str(offsets)).check_returncode()

    schema.drop_partition("events", "p0")
    gap = schema.await_gap("missed-changes", "OPEN", "has lost records")
    must("repeated or deleted 20 rows" in schema.command("status"), "the status does not say that rows were repeated")

    extra = [json.loads(it["key"])["id"] for it in verify(schema.worker, schema.sink, code=1)["differences"] if it["kind"] == "extra"]
    schema.sql(f"DELETE FROM $_copy.events WHERE id IN ({', '.join(extra)})")
    schema.command("acknowledge", gap["id"])
    schema.await_equal("events")


def resets(schema: CapturedSchema) -> None:
    """A reset of the offsets loses no delete, whether or not the task has failed and advised it."""
    schema.create("items", 32)
    schema.capture()
    schema.copy("items")
    must(not schema.gaps(), "the first start has a gap")

    lose_log(schema, "DELETE FROM $.items WHERE id < 3")
    schema.worker.request("PUT", f"/connectors/{schema.name}/resume")
    schema.eventually(lambda: must("reset the" in schema.worker.task(schema.name).get("trace", "").lower(), "the task does not advise a reset"))
    schema.await_gap("lost-log", "REPAIRING")
    reset_offsets(schema)
    schema.await_equal("items")
    schema.await_gap("lost-log", "REPAIRED")

    lose_log(schema, "DELETE FROM $.items WHERE id < 6")
    reset_offsets(schema)
    schema.await_equal("items")


def sums(schema: CapturedSchema) -> None:
    """A consumer that adds and subtracts stays right through a new column, a dropped partition, and TRUNCATE in a compacted topic."""
    schema.create("events", 48, is_partitioned=True)
    schema.capture(SCHEMALESS)
    schema.eventually(lambda: schema.must_add_up("events"))

    schema.sql("ALTER TABLE $.events ADD c int DEFAULT 1", "INSERT INTO $.events (id, n) VALUES (99, 0)")
    schema.await_gap("altered", "REPAIRED")
    schema.must_add_up("events")
    must(sum(event["after"].get("c", 0) for event in schema.events("events")) == 49, "a row has its new value twice or not at all")

    schema.drop_partition("events", "p0")
    schema.await_gap("missed-changes", "REPAIRED")
    schema.must_add_up("events")

    schema.sql("TRUNCATE $.events")
    schema.await_gap("unsent-truncate", "REPAIRED")
    schema.must_add_up("events")
    must("adds and subtracts" not in schema.command("status"), "an exact repair has a warning")


def batches(schema: CapturedSchema) -> None:
    """A repair that needs several batches writes each row once."""
    schema.create("items", 60)
    schema.capture(SCHEMALESS)
    schema.eventually(lambda: schema.must_add_up("items"))

    long_text = "text DEFAULT repeat('x', 300000)" if schema.is_postgres else "mediumtext AS (repeat('x', 300000 + n)) STORED"
    schema.sql(f"ALTER TABLE $.items ADD c {long_text}")
    summary = schema.await_gap("altered", "REPAIRED").get("repair_summary", "")
    must("60 updates" in summary, summary)
    schema.must_add_up("items")


def unordered(schema: CapturedSchema) -> None:
    """A large table without a unique key keeps its gap, which names the command that repairs it."""
    schema.sql("CREATE TABLE $.items (id int NOT NULL, n int)", "INSERT INTO $.items VALUES (99, 0)")
    if schema.is_postgres:
        schema.sql("ALTER TABLE $.items REPLICA IDENTITY FULL")
    schema.capture({"message.key.columns": f"{schema.name}.items:id"})
    schema.copy("items")

    lose_log(schema, "INSERT INTO $.items VALUES " + ", ".join(f"({key}, 0)" for key in range(20)))
    reset_offsets(schema)
    gap = schema.await_gap("lost-log", "OPEN", f"headwater connectors verify {schema.name} --repair")
    schema.command("verify", "--repair")
    schema.command("acknowledge", gap["id"])
    schema.await_equal("items")


CASES = {case.__name__: case for case in (locks, archive, unpublished, moved, expired, resets, sums, batches, unordered)}


def run(checks: Checks, servers: Servers, names: list[str], patience_s: float) -> None:
    with Worker("headwater", servers.bootstrap, servers.work, "repairs", connectors=[]) as worker:
        worker.start()
        for name in names or CASES:
            with contextlib.closing(CapturedSchema(f"case_{name}", servers, worker, patience_s)) as schema:
                try:
                    checks.check(f"repair-{name}", CASES[name], schema)
                except Failed:
                    print("".join(f"  {line[:500]}\n" for line in worker.said().splitlines()[-8:]), end="", flush=True)
