"""Plants a defect for each check, which must then fail and name it. The controls damage the seed's data, so they run last."""
import os
from collections.abc import Callable, Iterator
from functools import partial

from alarms import Alarms
from clients import EVENTS, JOBS
from copies import verify_store
from pipeline import COPY, DESTINATIONS
from resources import Resources, process_usage
from world import World

from harness.results import eventually, must

PLANTED = -424242
DETECTION_S = 40

Control = tuple[str, Callable[[], None]]


def must_fail(check: Callable[[], object], naming: str) -> None:
    def attempt() -> None:
        try:
            check()
        except AssertionError as error:
            must(naming in str(error), f"the check fails without naming '{naming}': {error}")
        else:
            raise AssertionError("the check passes")
    eventually(attempt, DETECTION_S, 1)


def wrong_rows(world: World) -> None:
    for destination in DESTINATIONS:
        key, table = destination.columns.split(",")[0], f"reports.{destination.name}"
        world.database.sql(f"UPDATE {table} SET cents = {PLANTED} WHERE {key} = (SELECT MIN({key}) FROM {table})")
        must_fail(partial(world.pipeline.must_equal_oracle, destination), str(PLANTED))
    if world.ledger:
        world.database.sql(f"UPDATE ledger.summary SET amount = {PLANTED}")
        must_fail(world.ledger.must_equal_oracles, str(PLANTED))


def unread_records(world: World) -> None:
    """The consumers and the mirror have stopped, and the backup is older."""
    clients, producer = world.clients, world.clients.producer()
    world.mirror.close()
    for topic in (JOBS, EVENTS, EVENTS):
        clients.send(producer, topic, PLANTED)
    must(producer.flush(DETECTION_S) == 0, "the records are not acknowledged")
    for check in (clients.must_have_done_all_jobs, clients.must_have_seen_all_events, clients.must_store_each_event_once):
        must_fail(check, str(PLANTED))
    for check in (world.mirror.must_equal_source, world.backups.must_equal_source):
        must_fail(check, f"{EVENTS} differs at 2 of")


def damaged_files(world: World) -> None:
    # An interrupted run can leave files that the manifest does not name.
    for file in world.backups.directory.glob("topics/*/*/*.log"):
        file.write_bytes(b"damaged")
    must_fail(world.backups.verify, "exits with 1")
    for segment in world.cluster.store.rglob("*.log"):
        segment.unlink()
    must_fail(partial(verify_store, world.cluster), "tiered verify exits with 1")


def unexcused_alarms(world: World) -> None:
    """A migration causes a gap that no automatic repair ends, and a sink fails on a record that is not in Avro."""
    alarms, name = Alarms(world, set()), "planted"
    world.shop.execute("ALTER TABLE customers ADD COLUMN planted INT GENERATED ALWAYS AS (id) STORED; UPDATE customers SET region = region")
    world.cluster.request("PUT", f"/connect/connectors/{name}/config", world.pipeline.sink(COPY._replace(name=name, topic=JOBS)))
    must_fail(alarms.must_have_no_gap, "planted")
    must_fail(alarms.must_run_all_connectors, f"{name} is FAILED")
    must_fail(alarms.must_have_logged_no_failure, name)
    must_fail(alarms.must_have_healthy_nodes, name)
    must_fail(alarms.must_have_no_finding, "connector-failed")


def leaked_descriptors() -> None:
    resources, leaked = Resources(), []
    for _ in range(12):
        leaked += [open(os.devnull, "rb") for _ in range(40)]
        resources.add("the control", process_usage(os.getpid()))
    for file in leaked:
        file.close()
    must_fail(partial(resources.must_be_bounded, "descriptors"), "the control grows")


def controls(world: World) -> Iterator[Control]:
    yield "a wrong row in each destination", partial(wrong_rows, world)
    yield "records that no consumer, mirror or backup has", partial(unread_records, world)
    yield "a gap and a failed connector", partial(unexcused_alarms, world)
    yield "a damaged backup and lost objects", partial(damaged_files, world)
    yield "leaked descriptors", leaked_descriptors
