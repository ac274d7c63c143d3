"""A captured table with every type, and a view of it, through changes, migrations and maintenance."""
import json
import shutil
from dataclasses import dataclass
from decimal import Decimal
from pathlib import Path

from pyiceberg.table import Table
from readers import Oracle, Readers, Record

from harness.minio import KEY_ID, SECRET, MinIO
from harness.results import Checks, eventually, must
from shop import WAIT_S, Node, Shop

TABLE = """
CREATE TABLE items (id INT PRIMARY KEY, region TEXT, flag BOOLEAN, small SMALLINT, big BIGINT, single REAL, wide DOUBLE PRECISION,
  price NUMERIC(7, 2), amount NUMERIC(18, 4), huge NUMERIC(38, 10), born DATE, seen TIMESTAMP, sent TIMESTAMPTZ, token UUID, blob BYTEA,
  tags TEXT[], "Odd name" TEXT, body TEXT, qty INT, loose NUMERIC);
ALTER TABLE items ALTER body SET STORAGE EXTERNAL;
CREATE FUNCTION fill(first INT, last INT) RETURNS void LANGUAGE sql AS $$
  INSERT INTO items (id, region, flag, small, big, single, wide, price, amount, huge, born, seen, sent, token, blob, tags, "Odd name", body, qty, loose)
  SELECT i, (ARRAY['north', 'süd/öst', NULL])[i % 3 + 1], i % 2 = 0, i - 50, i * -100000000000, i / 4.0, CASE WHEN i % 50 > 0 THEN i / -3.0 END,
    i * 1.25 - 60, i * -1234567.8912, i * 1234567890123456789012345.0123456789, DATE '1969-12-01' + i,
    TIMESTAMP '1969-12-31 23:59:59.999999' + (i % 2) * INTERVAL '1 day', TIMESTAMPTZ '2030-01-01 00:00:00.000001+05' + i * INTERVAL '1 hour',
    md5(i::text)::uuid, decode(md5(i::text), 'hex'), CASE WHEN i % 4 > 0 THEN ARRAY['a', NULL, i::text] END, 'x' || i,
    repeat('a long common prefix ', 1 + (i % 10 = 0)::int * 300) || i, i,
    CASE i % 3 WHEN 0 THEN i / 30000::numeric WHEN 1 THEN i * 1e40 ELSE i / -2.0 END
  FROM generate_series(first, last) i $$;
SELECT fill(1, 120);
"""
CONDITIONS = ["id = 7", "id >= 100", "region = 'north'", "region IS NULL", "big < -9000000000000", "price < -10.00", "wide < -30.5",
              "born < '1970-01-01'", "seen < '1970-01-01T00:00:00'", "body = 'a long common prefix 99'"]
VIEW = "SELECT region, count(*) AS n, sum(price) AS total, max(sent) AS latest, min(born) AS earliest FROM items GROUP BY region"
FAST = "commit-interval-ms=100"


def oracle(shop: Shop, query: str) -> Oracle:
    def rows(condition: str) -> list[Record]:
        lines = shop.sql(f"SELECT row_to_json(r) FROM ({query}) r WHERE {condition}")
        return [json.loads(line[0], parse_float=Decimal) for line in lines]
    return rows


@dataclass
class Lake:
    node: Node
    shop: Shop
    readers: Readers
    # The URL of CREATE SINK, which ends with ? or &.
    url: str

    def create(self, partitioning: str) -> None:
        self.shop.sql(TABLE)
        source = f"CREATE SOURCE shop FROM {self.shop.url('capture')} FOR TABLES (items, customers);"
        self.shop.sql(self.node.advice(source))
        self.node.sql(f"{source} CREATE SINK items_lake FROM items INTO '{self.url}{FAST}&partition-by={partitioning}' TABLE shop.items;")

    def must_agree(self, *conditions: str) -> None:
        self.readers.must_agree("shop.items", oracle(self.shop, "SELECT * FROM items"), conditions)

    def change(self, statements: str) -> None:
        self.shop.sql(statements)
        self.readers.await_rows("shop.items", oracle(self.shop, "SELECT * FROM items"))


def every_type_is_read_alike(lake: Lake) -> None:
    lake.create("region,day(seen)")
    lake.node.sql(f"CREATE MATERIALIZED VIEW totals AS {VIEW}; CREATE SINK lake FROM totals INTO '{lake.url}{FAST}' TABLE shop.totals;")
    lake.must_agree(*CONDITIONS)


def changes_replace_their_rows(lake: Lake) -> None:
    # The rows with large bodies are updated without them, also twice in one transaction.
    lake.change("UPDATE items SET qty = -qty WHERE id % 20 = 0; DELETE FROM items WHERE id % 31 = 0")
    lake.change("BEGIN; UPDATE items SET qty = 1 WHERE id = 10; UPDATE items SET region = 'west' WHERE id IN (10, 11, 12); COMMIT")
    lake.change("UPDATE items SET id = id + 1000 WHERE id IN (13, 14); SELECT fill(31, 31)")
    lake.must_agree(*CONDITIONS)
    lake.readers.must_agree("shop.totals", oracle(lake.shop, VIEW), ["n > 5"])

    has_deletes = lake.readers.summary("shop.items")["total-position-deletes"] != "0"
    must(has_deletes == ("copy-on-write" not in lake.url), f"position deletes with {lake.url}: {has_deletes}")
    for sink in "items_lake", "lake":
        lake.node.headwater("connectors", "verify", sink)


def snapshots_have_whole_transactions(lake: Lake) -> None:
    table = lake.readers.table("shop.totals")
    earlier, total = len(table.snapshots()), sum(table.scan().to_arrow()["total"].to_pylist())
    transfer = "BEGIN; UPDATE items SET price = price + 1 WHERE id = 3; UPDATE items SET price = price - 1 WHERE id = 4; COMMIT; SELECT pg_sleep(0.1);"
    lake.shop.sql(transfer * 30)
    lake.readers.await_rows("shop.totals", oracle(lake.shop, VIEW))

    table = lake.readers.table("shop.totals")
    totals = [sum(table.scan(snapshot_id=it.snapshot_id).to_arrow()["total"].to_pylist()) for it in table.snapshots()[earlier:]]
    must(set(totals) == {total}, f"the total {total} became {totals}")


def a_partitioned_view_is_repaired_at_once(lake: Lake) -> None:
    """The view has more rows than one poll returns."""
    rows, view = 2500, "CREATE MATERIALIZED VIEW spread WITH (PARTITIONS = 3) AS SELECT id FROM clocks;"
    lake.shop.sql("CREATE TABLE clocks (id INT PRIMARY KEY, due TIME);"
                  f"INSERT INTO clocks SELECT i, TIME '23:59:59.999999' - i * INTERVAL '7.000001 seconds' FROM generate_series(0, {rows - 1}) i")
    source = f"CREATE SOURCE shop FROM {lake.shop.url('capture')} FOR TABLES (clocks);"
    lake.shop.sql(lake.node.advice(source))
    must("eventual for a sink" in lake.node.sql(f"{source} EXPLAIN {view}"), "EXPLAIN does not name the limit")

    lake.node.sql(view)
    for name in "spread", "clocks":
        output = lake.node.sql(f"CREATE SINK {name} FROM {name} INTO '{lake.url}{FAST}' TABLE times.{name};")
        must(("part of a transaction" in output) == (name == "spread"), f"CREATE SINK {name} prints: {output}")
    eventually(lambda: must(lake.readers.summary("times.spread").get("total-records") == str(rows), "the table lacks rows"), WAIT_S, 0.5)

    earlier = len(lake.readers.table("times.spread").snapshots())
    lake.node.sql("ALTER SINK spread REPAIR;")

    def repaired() -> Table:
        table = lake.readers.table("times.spread")
        must(len(table.snapshots()) >= earlier + 2, "the repair has not ended")
        return table
    table = eventually(repaired, WAIT_S, 0.5)
    counts = [table.scan(snapshot_id=it.snapshot_id).count() for it in table.snapshots()[earlier:]]
    must(set(counts) == {rows}, f"during the repair the table had {counts} rows")


def a_replaced_view_adds_its_column(lake: Lake) -> None:
    wider = VIEW.replace(" FROM ", ", max(qty) AS most FROM ")
    lake.node.sql(f"CREATE OR REPLACE MATERIALIZED VIEW totals AS {wider};")
    lake.readers.must_agree("shop.totals", oracle(lake.shop, wider))


def migrations_are_followed(lake: Lake) -> None:
    lake.node.sql("DROP SINK lake DELETE TABLE; DROP MATERIALIZED VIEW totals;")
    must(lake.readers.catalog.list_tables("shop") == [("shop", "items")], "the dropped table is still listed")

    lake.change("ALTER TABLE items ADD note TEXT, ALTER qty TYPE BIGINT, ALTER price TYPE NUMERIC(20, 2), DROP small;"
                "UPDATE items SET note = 'new', qty = 5000000000, price = 123456789012345678.25 WHERE id = 1")
    must("small" not in lake.readers.table("shop.items").schema().column_names, "the dropped column is still there")
    lake.change("ALTER TABLE items ADD small TEXT; UPDATE items SET small = 'again' WHERE id = 2")
    lake.must_agree("qty > 100", "qty = 5", "price < -10.00", "note = 'new'")

    lake.change("ALTER TABLE items RENAME flag TO done; UPDATE items SET qty = 0 WHERE id = 3")
    lake.change("ALTER TABLE items RENAME id TO number; UPDATE items SET qty = 0 WHERE number = 4")
    lake.change("DELETE FROM items WHERE number = 5")
    lake.must_agree("number = 7")


def a_repair_and_a_truncate_leave_the_same_rows(lake: Lake) -> None:
    earlier = len(lake.readers.table("shop.items").snapshots())
    lake.node.sql("ALTER SINK items_lake REPAIR;")
    lake.change("UPDATE items SET qty = 77 WHERE number = 7")
    table = lake.readers.table("shop.items")
    counts = {table.scan(snapshot_id=it.snapshot_id).count() for it in table.snapshots()[earlier - 1:]}
    must(len(counts) == 1, f"during the repair the table had {counts} rows")

    lake.change("TRUNCATE items; INSERT INTO items (number, region) VALUES (1, 'north')")
    lake.must_agree()
    lake.node.sql("DROP SINK items_lake DELETE TABLE;")


def files_are_merged_and_expired(lake: Lake, files: "Files") -> None:
    options = "&orphan-age-ms=15000&table.history.expire.max-snapshot-age-ms=2000&table.commit.manifest.min-count-to-merge=4"
    lake.node.sql(f"CREATE SINK small FROM customers INTO '{lake.url}{FAST}{options}' TABLE shop.customers;")
    customers = oracle(lake.shop, "SELECT * FROM customers")
    for number in range(10, 24):
        lake.shop.sql(f"INSERT INTO customers SELECT {number} * 10 + i, 'n' FROM generate_series(0, 9) i; DELETE FROM customers WHERE id = {number - 1} * 10")
        lake.readers.await_rows("shop.customers", customers)

    # A file without the sink's mark is never deleted, and an old one with it is.
    mark = json.loads(next(it for name, it in lake.readers.table("shop.customers").properties.items() if ".claim." in name))["marks"][0]
    for name in "foreign.parquet", f"00000-0-{mark}-8000-000000000000-00001.parquet":
        files.put(f"shop/customers/data/{name}")

    def tidy() -> None:
        table, summary = lake.readers.table("shop.customers"), lake.readers.summary("shop.customers")
        live = int(summary["total-data-files"]) + int(summary["total-delete-files"])
        stored = files.list("shop/customers/data/")
        must(len(table.snapshots()) == 1 and int(summary["total-data-files"]) < 10, f"{len(table.snapshots())} snapshots, {summary}")
        must(len(stored) == live + 1 and "foreign.parquet" in stored, f"{live} files are live, and these are stored: {stored}")
    eventually(tidy, WAIT_S, 1)
    lake.readers.must_agree("shop.customers", customers, ["id = 115", "id > 200"])

    lake.node.sql("DROP SINK small DELETE TABLE;")
    must(files.list("shop/") == ["customers/data/foreign.parquet"], f"after DELETE TABLE there are {files.list('shop/')}")


@dataclass
class Files:
    """The files below the warehouse, which is a directory or the bucket `lake`."""

    place: Path | MinIO

    def put(self, path: str) -> None:
        if isinstance(self.place, Path):
            (self.place / path).touch()
        else:
            self.place.request("PUT", f"lake/{path}")

    def list(self, prefix: str) -> list[str]:
        if isinstance(self.place, Path):
            return [str(it.relative_to(self.place / prefix)) for it in (self.place / prefix).rglob("*") if it.is_file()]
        return [key.removeprefix(prefix) for key in self.place.objects("lake") if key.startswith(prefix)]


def a_deleted_directory_frees_its_name(lake: Lake, warehouse: Path) -> None:
    create = f"CREATE SINK again FROM customers INTO '{lake.url}{FAST}' TABLE shop.customers;"
    for _ in range(2):
        lake.node.sql(create)
        lake.readers.await_rows("shop.customers", oracle(lake.shop, "SELECT * FROM customers"))
        shutil.rmtree(warehouse)
        lake.node.sql("DROP SINK again DELETE TABLE;")


def run(checks: Checks, name: str, lake: Lake, files: Files) -> None:
    for step in every_type_is_read_alike, changes_replace_their_rows, snapshots_have_whole_transactions, a_replaced_view_adds_its_column:
        checks.check(f"{name}: {step.__name__.replace('_', ' ')}", step, lake)
    checks.check(f"{name}: healthy work has caused no warning", lake.node.must_not_have_warned)
    for step in migrations_are_followed, a_repair_and_a_truncate_leave_the_same_rows:
        checks.check(f"{name}: {step.__name__.replace('_', ' ')}", step, lake)
    checks.check(f"{name}: files are merged, and only the sink's own are deleted", files_are_merged_and_expired, lake, files)


def in_directory(checks: Checks, work: Path) -> None:
    with Shop() as shop, Node(work) as node:
        lake = Lake(node, shop, Readers(f"{node.url}/iceberg"), "iceberg:lake?")
        run(checks, "directory", lake, Files(work / "lake"))
        checks.check("directory: a deleted directory frees its name", a_deleted_directory_frees_its_name, lake, work / "lake")


def with_partitions(checks: Checks, work: Path) -> None:
    with Shop() as shop, Node(work) as node:
        lake = Lake(node, shop, Readers(f"{node.url}/iceberg"), "iceberg:lake?")
        checks.check("partitions: a view with several names its limit, and is repaired in one commit", a_partitioned_view_is_repaired_at_once, lake)
        checks.check("partitions: times of day are read alike", lake.readers.must_agree, "times.clocks", oracle(shop, "SELECT * FROM clocks"))


def in_s3(checks: Checks, work: Path) -> None:
    with Shop() as shop, MinIO() as s3, Node(work) as node:
        s3.request("PUT", "lake")
        url = f"iceberg:s3://{KEY_ID}:{SECRET}@lake?s3.endpoint={s3.url}&write-mode=copy-on-write&"
        run(checks, "s3", Lake(node, shop, Readers(f"{node.url}/iceberg", s3), url), Files(s3))
        checks.check("s3: the secret is in no log", lambda: must(SECRET not in node.said(), "the log has the secret"))
