"""The JDBC source on a PostgreSQL standby, whose locks do not show the primary's writers."""
import json
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness.broker import Broker
from harness.connect import Worker
from harness.databases import PostgreSQL, Standby
from harness.paths import HEADWATER
from harness.results import must, wait_for

PATIENCE_S = 240
MODES = {"by-id": "incrementing", "by-time": "timestamp+incrementing"}


def after(step: int) -> str:
    return f"DO 'BEGIN WHILE (SELECT last_value FROM step) < {step} LOOP PERFORM pg_sleep(0.05); END LOOP; END'"


def late_commit(broker: Broker, work: Path) -> None:
    """Row 1 commits after row 2, and its transaction has the higher id, which is beyond the `xmax` of the standby's snapshots."""
    (work / "standby").mkdir()
    with PostgreSQL() as primary, Standby(primary) as standby, ThreadPoolExecutor() as pool, \
            Worker("headwater", broker.bootstrap, work / "standby", "standby", connectors=[]) as worker:
        primary.sql("CREATE SEQUENCE step; CREATE TABLE late (id serial PRIMARY KEY, at timestamptz NOT NULL DEFAULT clock_timestamp())")
        insert = "INSERT INTO late DEFAULT VALUES"
        try:
            pool.submit(primary.sql, f"BEGIN; SELECT txid_current(); SELECT setval('step', 2); {after(3)}; {insert}; COMMIT")
            pool.submit(primary.sql, f"{after(2)}; BEGIN; {insert}; SELECT setval('step', 3); {after(4)}; COMMIT")
            wait_for(lambda: standby.sql("SELECT to_regclass('late') IS NOT NULL") == [["t"]] and standby.sql("SELECT id FROM late") == [["2"]],
                     PATIENCE_S, "the standby lacks row 2")

            worker.start()
            for name, mode in MODES.items():
                worker.put(name, {"connector.class": "io.confluent.connect.jdbc.JdbcSourceConnector", "table.whitelist": "late", "mode": mode,
                                  "connection.url": f"jdbc:postgresql://127.0.0.1:{standby.port}/postgres?user=postgres", "topic.prefix": f"{name}-",
                                  "timestamp.column.name": "at", "timestamp.granularity": "micros_long", "poll.interval.ms": "50"}
                           | ({"headwater.wait.for.writers": "true"} if name == "by-time" else {}))
            wait_for(lambda: len(worker.owners()) == len(MODES), PATIENCE_S, "a task is not running")
            # This leaves time for polls that would pass row 1.
            time.sleep(2)
        finally:
            primary.sql("SELECT setval('step', 4)")

        for name in MODES:
            consumed = subprocess.run([HEADWATER, "kafka-console-consumer", "--bootstrap-server", broker.bootstrap, "--topic", f"{name}-late",
                                       "--from-beginning", "--max-messages", "2", "--timeout-ms", "60000"], capture_output=True, text=True, check=False)
            ids = sorted(json.loads(line)["payload"]["id"] for line in consumed.stdout.splitlines())
            must(ids == [1, 2], f"{name} has read {ids}: {consumed.stderr}")
        warnings = {name: worker.task(name).get("warnings") for name in MODES}
        must("is a replica" in str(warnings["by-time"]) and not warnings["by-id"], f"the warnings are {warnings}")

        worker.request("PATCH", "/connectors/by-time/config", {"headwater.wait.for.writers": None})
        wait_for(lambda: "To accept skipped rows" in str(worker.request("GET", "/connectors/by-time/status")), PATIENCE_S, "the task runs without a choice")
