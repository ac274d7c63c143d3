"""Java's REST catalog as the sink's catalog, and Spark as another writer and as a reader."""
import json
import subprocess
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from decimal import Decimal
from pathlib import Path

from captured import CONDITIONS, FAST, Lake, oracle
from readers import ALL, Readers, Record, must_match

from harness.connect import OPENER
from harness.paths import CACHE
from harness.ports import free_port
from harness.processes import Process
from harness.results import Checks, eventually, must
from shop import WAIT_S, Node, Shop

HERE = Path(__file__).parent
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx1g", "-Duser.timezone=UTC"]
OPENED = ["java.lang", "java.lang.invoke", "java.nio", "java.net", "java.util", "sun.nio.ch", "sun.util.calendar"]


@contextmanager
def java_catalog(directory: Path) -> Iterator[str]:
    port, server = free_port(), Process(directory / "catalog.log")
    server.spawn([*JAVA, "-cp", f"{CACHE}/iceberg-catalog-1.12.0/*", str(HERE / "Catalog.java"), str(port), str(directory)])

    def ready() -> None:
        server.must_run()
        OPENER.open(urllib.request.Request(f"http://127.0.0.1:{port}/v1/config"), timeout=30).close()
    try:
        eventually(ready, WAIT_S, 0.5)
        yield f"http://127.0.0.1:{port}"
    finally:
        server.close()


class Spark:
    def __init__(self, process: "subprocess.Popen[str]") -> None:
        self.process = process

    def sql(self, statement: str) -> list[Record]:
        assert self.process.stdin and self.process.stdout
        print(statement, file=self.process.stdin, flush=True)
        line = next((line for line in self.process.stdout if line.startswith(("ROWS", "FAILED"))), "Spark has ended")
        must(line.startswith("ROWS"), f"{statement}: {line}")
        return list(json.loads(line.removeprefix("ROWS"), parse_float=Decimal))

    def must_agree(self, catalog: str, lake: Lake, conditions: list[str]) -> None:
        items, table = oracle(lake.shop, "SELECT * FROM items"), lake.readers.table("shop.items")
        for condition in ALL, *conditions:
            must_match(f"Spark with {condition}", table, self.sql(f"SELECT * FROM {catalog}.shop.items WHERE {condition}"), list(items(condition)))
        counted = self.sql(f"SELECT count(*) AS n FROM {catalog}.shop.items")
        must(counted == [{"n": len(list(items(ALL)))}], f"Spark counts {counted}")


@contextmanager
def start_spark(directory: Path, *catalogs: str) -> Iterator[Spark]:
    command = [*JAVA, *(f"--add-opens=java.base/{name}=ALL-UNNAMED" for name in OPENED), "-cp", f"{CACHE}/iceberg-spark-1.12.0/*", str(HERE / "Spark.java"), *catalogs]
    with open(directory / "spark.log", "w") as log, subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True, cwd=directory) as process:
        try:
            yield Spark(process)
        finally:
            process.kill()


def the_sink_writes_through_the_catalog(lake: Lake, own: Lake) -> None:
    lake.create("region,bucket(id,2)")
    own.node.sql(f"CREATE SINK own FROM items INTO '{own.url}{FAST}&partition-by=day(seen),truncate(price,10000)' TABLE shop.items;")
    lake.change("UPDATE items SET qty = -1 WHERE id % 20 = 0; DELETE FROM items WHERE id % 31 = 0")
    lake.change("ALTER TABLE items ADD note TEXT, ALTER qty TYPE BIGINT; UPDATE items SET note = 'new', qty = 5000000000 WHERE id = 1")
    lake.must_agree("id = 7", "qty = 5")


def deleted_rows_stay_deleted_after_a_foreign_compaction(lake: Lake, spark: Spark) -> None:
    done = spark.sql("CALL lake.system.rewrite_data_files(table => 'shop.items', options => map('rewrite-all', 'true'))")
    must(done[0]["rewritten_data_files_count"] > 0, f"Spark has rewritten nothing: {done}")
    spark.sql("CALL lake.system.rewrite_manifests('shop.items')")
    spark.sql("CALL lake.system.expire_snapshots(table => 'shop.items', older_than => TIMESTAMP '2999-01-01 00:00:00')")
    summaries = [snapshot.summary.additional_properties for snapshot in lake.readers.table("shop.items").snapshots() if snapshot.summary]
    must(not any("headwater" in name for summary in summaries for name in summary), "a summary of the sink has not expired")

    # A new task finds its offsets in the table's property, and the large bodies in Spark's files.
    lake.node.request("POST", "/connect/connectors/items_lake/tasks/0/restart")
    lake.change("UPDATE items SET qty = -2 WHERE id % 30 = 0; DELETE FROM items WHERE id % 29 = 0")
    lake.must_agree("id = 7", "qty = -2")
    lake.node.headwater("connectors", "verify", "items_lake")


def spark_reads_both_catalogs(lake: Lake, own: Lake, spark: Spark) -> None:
    # DuckDB 1.5 fails on a negative decimal in a filter if that column is partitioned by `truncate`.
    own.must_agree("price > 10.00")
    spark.must_agree("lake", lake, ["id = 7", "region = 'north'", "qty = -2"])
    spark.must_agree("own", own, CONDITIONS)


def a_foreign_delete_is_found_and_a_rollback_stops_the_sink(lake: Lake, spark: Spark) -> None:
    earlier = lake.readers.table("shop.items").current_snapshot()
    assert earlier
    spark.sql("DELETE FROM lake.shop.items WHERE id = 8")
    lake.node.headwater("connectors", "verify", "items_lake", codes=(1,))
    lake.change("UPDATE items SET qty = 8 WHERE id = 8")

    spark.sql(f"CALL lake.system.rollback_to_snapshot('shop.items', {earlier.snapshot_id})")
    lake.shop.sql("DELETE FROM items WHERE id = 9")
    lake.node.run_remedy("DESCRIBE SINK items_lake;", "rolled back")
    lake.must_agree()
    lake.node.sql("DROP SINK items_lake DELETE TABLE;")
    must(not lake.readers.catalog.list_tables("shop"), "the table is still in the catalog")


def run(checks: Checks, work: Path) -> None:
    with Shop() as shop, Node(work) as node, java_catalog(work) as url:
        lake = Lake(node, shop, Readers(url), f"iceberg+{url}?")
        own = Lake(node, shop, Readers(f"{node.url}/iceberg"), "iceberg:own?")
        checks.check("java: the sink writes through Java's catalog", the_sink_writes_through_the_catalog, lake, own)
        with start_spark(work, "lake", url, "own", f"{node.url}/iceberg") as spark:
            checks.check("java: deleted rows stay deleted after Spark's compaction", deleted_rows_stay_deleted_after_a_foreign_compaction, lake, spark)
            checks.check("java: Spark reads the tables of both catalogs", spark_reads_both_catalogs, lake, own, spark)
            checks.check("java: verify finds a foreign delete, and a rollback stops the sink", a_foreign_delete_is_found_and_a_rollback_stops_the_sink, lake, spark)
