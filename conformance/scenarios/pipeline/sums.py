"""A consumer that adds each event's `after` and subtracts its `before`, as Flink does. It needs a source without transforms."""
import json
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager

from clients import read
from nodes import WAIT_S
from world import World

from harness.connect import JSON_CONVERTER
from harness.guides import advice
from harness.results import eventually, must

SOURCE, STOCK = "stock", "stock.public.stock"
CREATE = """
CREATE TABLE stock AS SELECT n AS id, n AS units FROM generate_series(1, 40) n; ALTER TABLE stock ADD PRIMARY KEY (id), REPLICA IDENTITY FULL;
GRANT SELECT ON stock TO pipeline; CREATE PUBLICATION stock FOR TABLE stock
"""
RELOAD = "BEGIN; UPDATE stock SET units = 0 WHERE id < 15; TRUNCATE stock; INSERT INTO stock SELECT n, n FROM generate_series(11, 50) n; COMMIT"


@contextmanager
def summed_migrations(world: World) -> Iterator[None]:
    cluster = world.cluster

    def must_add_up() -> None:
        gaps = cluster.request("GET", f"/connect/connectors/{SOURCE}/status").get("gaps")
        must(not gaps, f"{SOURCE} has open gaps: {gaps}")

        rows = Counter((int(key), int(units)) for key, units in world.database.sql("SELECT id, units FROM stock"))
        for event in (json.loads(value)["payload"] for _, value in read(cluster.client, STOCK).values() if value):
            for row, sign in (event["before"], -1), (event["after"], 1):
                if row:
                    rows[row["id"], row["units"]] -= sign
        wrong = [row for row, count in rows.items() if count]
        must(not wrong, f"a consumer that adds and subtracts has {len(wrong)} wrong rows, such as {wrong[:3]}")

    config = {name: value for name, value in world.pipeline.source().items() if not name.startswith(("transforms", "key.", "value."))}
    config |= advice("postgresql.md", config["connector.class"]) | dict.fromkeys(("slot.name", "publication.name", "topic.prefix"), SOURCE)
    config |= {"table.include.list": "public.stock", "value.converter": JSON_CONVERTER}
    world.shop.execute(CREATE)
    world.pipeline.apply({SOURCE: config})
    eventually(must_add_up, WAIT_S, 2)

    world.shop.execute("ALTER TABLE stock ALTER units TYPE BIGINT USING units + 100")
    yield
    eventually(must_add_up, 2 * WAIT_S, 2)
    world.shop.execute(RELOAD)
    eventually(must_add_up, WAIT_S, 2)

    cluster.insist("connectors", "delete", SOURCE)
    world.shop.execute(f"SELECT pg_drop_replication_slot('{SOURCE}')")
