"""A copy that misses deletes, because its topic's tombstones and then its records expire. The printed remedies must make it equal.

It has a table and connectors of its own, so the other connectors and the queries may report nothing.
"""
import json
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from itertools import count

from clients import read
from nodes import WAIT_S
from pipeline import INTEGER_CONVERTER, Destination
from world import World

from harness.results import eventually, must

SOURCE, COUPONS = "coupons", "coupons.public.coupons"
COPY = Destination("coupons_copy", COUPONS, INTEGER_CONVERTER, "id, cents", "SELECT id, cents FROM coupons")
SHORT_LIVED = ["cleanup.policy=compact,delete", "segment.ms=500", "min.cleanable.dirty.ratio=0", "delete.retention.ms=1000"]
CREATE = """
CREATE TABLE coupons AS SELECT n AS id, n AS cents FROM generate_series(1, 40) n; ALTER TABLE coupons ADD PRIMARY KEY (id);
GRANT SELECT ON coupons TO pipeline; CREATE PUBLICATION coupons FOR TABLE coupons
"""
TRUNCATE = "BEGIN; TRUNCATE coupons; INSERT INTO coupons SELECT n, n FROM generate_series(11, 40) n; COMMIT"


@contextmanager
def expired_deletes(world: World) -> Iterator[None]:
    cluster, pipeline, files = world.cluster, world.pipeline, count()

    def have_expired() -> None:
        # Only an append closes a segment.
        world.shop.execute("UPDATE coupons SET cents = cents + 1 WHERE id = 40")
        must(len({record[0] for record in read(cluster.client, COUPONS).values()}) == 35, "the tombstones have not expired")

    def follow_remedy(connector: str) -> None:
        eventually(lambda: must("connectors prune" in cluster.command("connectors", "status", connector).stdout, f"{connector} has no remedy"), WAIT_S, 2)
        eventually(lambda: cluster.command("connectors", "prune", COPY.name, "--execute", "--save", cluster.work / f"{next(files)}.jsonl"), WAIT_S, 2)
        cluster.insist("connectors", "resume", COPY.name)
        cluster.insist("connectors", "repair", connector)
        eventually(partial(pipeline.must_equal_oracle, COPY), WAIT_S, 1)

    world.shop.execute(CREATE)
    cluster.command("topics", "create", COUPONS, "--partitions", 1, *(f"--config={setting}" for setting in SHORT_LIVED))
    own = {"slot.name": SOURCE, "publication.name": SOURCE, "topic.prefix": SOURCE, "table.include.list": "public.coupons"}
    pipeline.apply({SOURCE: pipeline.source() | own, COPY.name: pipeline.sink(COPY)})
    eventually(partial(pipeline.must_equal_oracle, COPY), WAIT_S, 1)
    cluster.insist("connectors", "verify", COPY.name)

    cluster.insist("connectors", "stop", COPY.name)
    world.shop.execute("DELETE FROM coupons WHERE id <= 5")
    eventually(have_expired, 2 * WAIT_S, 2)
    yield
    cluster.insist("connectors", "resume", COPY.name)
    follow_remedy(COPY.name)

    eventually(world.backups.back_up, WAIT_S, 2)
    offsets = cluster.work / "expired.json"
    offsets.write_text(json.dumps({"version": 1, "partitions": [{"topic": COUPONS, "partition": 0, "offset": 40}]}))
    cluster.insist("kafka-delete-records", "--offset-json-file", offsets)
    world.shop.execute(TRUNCATE)
    follow_remedy(SOURCE)

    for connector in SOURCE, COPY.name:
        cluster.insist("connectors", "delete", connector)
    world.shop.execute(f"SELECT pg_drop_replication_slot('{SOURCE}')")
    cluster.insist("topics", "delete", COUPONS)
