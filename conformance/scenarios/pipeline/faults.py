"""The faults. Each is a context manager that lasts for its block, and `FAULTS` says which of them may end in a gap."""
import errno
import os
import shutil
import signal
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from enum import Enum
from typing import NamedTuple

from clients import EVENTS, JOBS
from expiry import expired_deletes
from nodes import WAIT_S, Node, send_signal
from pipeline import CONNECTORS, COPY, ORDERS, SOURCE
from sums import summed_migrations
from world import World

from harness.network import CLIENTS
from harness.results import eventually, must, wait_for

# Less than the broker's reserve, so records are refused, while the metadata log can still grow.
FULL_DISK_FREE_BYTES = 8 << 20
FILL_STEP_BYTES = 16 << 20
# How long the source connector gets to deliver a change that a fault has made.
CAPTURE_S = 4
# Stands for all persistent queries in `Fault.gaps`.
QUERIES = "queries"


@contextmanager
def unreachable(world: World, *nodes: Node) -> Iterator[None]:
    world.cluster.unreachable.update(node.id for node in nodes)
    try:
        yield
    finally:
        world.cluster.unreachable.clear()


@contextmanager
def kill(world: World, node: Node) -> Iterator[None]:
    with unreachable(world, node):
        node.close()
        try:
            yield
        finally:
            node.start()


@contextmanager
def kill_all(world: World, _: Node) -> Iterator[None]:
    for node in world.cluster.nodes:
        node.close()
    time.sleep(2)
    for node in world.cluster.nodes:
        node.start()
    yield


@contextmanager
def kill_services(_: World, node: Node) -> Iterator[None]:
    for pid in wait_for(node.services_pids, WAIT_S, f"{node} starts no services"):
        os.kill(pid, signal.SIGKILL)
    yield


@contextmanager
def restart(world: World, node: Node) -> Iterator[None]:
    with unreachable(world, node):
        node.stop()
        try:
            yield
        finally:
            node.start()


@contextmanager
def freeze(world: World, node: Node) -> Iterator[None]:
    with unreachable(world, node):
        send_signal(node, signal.SIGSTOP)
        try:
            yield
        finally:
            send_signal(node, signal.SIGCONT)


@contextmanager
def cut_off(world: World, node: Node, others: list[int]) -> Iterator[None]:
    with unreachable(world, node), world.cluster.network.cut(way for other in others for way in ((node.id, other), (other, node.id))):
        yield


def peers(world: World, node: Node) -> list[int]:
    return [other.id for other in world.cluster.nodes if other is not node]


def partition(world: World, node: Node) -> AbstractContextManager[None]:
    """The node still reaches the clients and the database, so its tasks can write beside their successors."""
    return cut_off(world, node, peers(world, node))


def isolate(world: World, node: Node) -> AbstractContextManager[None]:
    return cut_off(world, node, [*peers(world, node), CLIENTS])


@contextmanager
def full_disk(_: World, node: Node) -> Iterator[None]:
    filler = node.disk / "filler"
    with open(filler, "wb") as file:
        # The node writes meanwhile, so the free space is read again for each step.
        while (excess := shutil.disk_usage(node.disk).free - FULL_DISK_FREE_BYTES) > 0:
            try:
                os.posix_fallocate(file.fileno(), filler.stat().st_size, min(excess, FILL_STEP_BYTES))
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise

    try:
        yield
    finally:
        filler.unlink()


@contextmanager
def database_outage(world: World, _: Node) -> Iterator[None]:
    world.database.stop()
    try:
        yield
    finally:
        world.database.start()


@contextmanager
def store_outage(world: World, _: Node) -> Iterator[None]:
    """The directory disappears, as when its file system is unmounted."""
    away = world.cluster.store.rename(world.cluster.store.with_suffix(".away"))
    try:
        yield
    finally:
        away.rename(world.cluster.store)


@contextmanager
def kill_mirror(world: World, _: Node) -> Iterator[None]:
    world.mirror.kill()
    try:
        yield
    finally:
        world.mirror.start()


@contextmanager
def migrate(world: World, _: Node) -> Iterator[None]:
    """Migrations that change no existing row."""
    column = f"note_{world.rounds}"
    world.shop.execute(f"BEGIN; ALTER TABLE orders ADD COLUMN {column} VARCHAR(10); UPDATE orders SET {column} = 'gift' WHERE id % 7 = 0; COMMIT")
    yield
    world.shop.execute(f"BEGIN; ALTER TABLE orders ALTER {column} TYPE VARCHAR(40); CREATE INDEX ON orders ({column}); COMMIT")
    world.shop.execute(f"ALTER TABLE orders DROP COLUMN {column}")


@contextmanager
def rotate_passwords(world: World, _: Node) -> Iterator[None]:
    password = f"secret-{world.rounds}"
    world.cluster.insist("users", "password", "reader", "--password-file", "-", stdin=password)
    world.shop.execute(f"ALTER USER pipeline PASSWORD '{password}'")
    world.clients.password = world.database.password = password
    world.pipeline.apply_source()
    world.pipeline.apply_sinks()
    world.shop.execute("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'pipeline'")
    yield


def add_partition(world: World, topic: str) -> None:
    def count() -> int:
        return len(world.cluster.request("GET", f"/rest/topics/{topic}/partitions"))

    def grow() -> None:
        # An attempt whose response was lost may have succeeded.
        if count() < wanted:
            world.cluster.command("kafka-topics", "--alter", "--topic", topic, "--partitions", wanted)
    wanted = eventually(count, WAIT_S, 2) + 1
    eventually(grow, WAIT_S, 2)


@contextmanager
def add_partitions(world: World, _: Node) -> Iterator[None]:
    for topic in (EVENTS, JOBS):
        add_partition(world, topic)
    yield


@contextmanager
def add_captured_partition(world: World, _: Node) -> Iterator[None]:
    """The sink has a backlog in which each key has records in its old and in its new partition."""
    world.cluster.insist("connectors", "pause", COPY.name)
    for _update in range(3):
        world.shop.execute("UPDATE orders SET cents = cents + 1")
    time.sleep(CAPTURE_S)
    add_partition(world, ORDERS)
    # A running producer can take five minutes to notice the partition.
    world.cluster.insist("connectors", "restart", SOURCE)
    time.sleep(CAPTURE_S)
    world.shop.execute("UPDATE orders SET cents = cents + 1")
    yield
    world.cluster.insist("connectors", "resume", COPY.name)


@contextmanager
def deploy(world: World, _: Node) -> Iterator[None]:
    """Migrations that do not wait for each other's repairs. A repair that has locked one table while it waits for the other would abort the second."""
    world.shop.execute("ALTER TABLE customers ALTER id SET DEFAULT 0; UPDATE customers SET region = region")
    world.shop.migrate_slowly()
    world.shop.execute("ALTER TABLE orders ALTER cents TYPE BIGINT USING cents + 1")
    with summed_migrations(world):
        yield


@contextmanager
def expire(world: World, _: Node) -> Iterator[None]:
    with expired_deletes(world):
        yield


@contextmanager
def rewrite_table(world: World, _: Node) -> Iterator[None]:
    """PostgreSQL writes no events for the changed rows."""
    world.shop.execute("ALTER TABLE orders ALTER cents TYPE BIGINT USING cents + 7")
    yield


@contextmanager
def recreate_topic(world: World, _: Node) -> Iterator[None]:
    """The topic is deleted with tombstones that the queries have not read. The shop never writes these ids again."""
    def recreate() -> None:
        world.cluster.command("topics", "delete", ORDERS, codes=(0, 1))
        world.pipeline.create_topics(ORDERS)

    def have_arrived() -> None:
        must(world.database.sql("SELECT COUNT(*) FROM reports.customer_totals WHERE customer_id = -1") == [["1"]], "the new orders have no total")
    world.shop.execute("INSERT INTO orders SELECT -n, -1, n, 'paid' FROM generate_series(1, 5) n ON CONFLICT DO NOTHING")
    eventually(have_arrived, WAIT_S, 1)
    world.cluster.insist("sql", "-e", "PAUSE ALL;")
    time.sleep(CAPTURE_S)
    world.shop.execute("DELETE FROM orders WHERE id < 0")
    time.sleep(CAPTURE_S)
    eventually(recreate, WAIT_S, 2)
    world.cluster.insist("sql", "-e", "RESUME ALL;")
    yield


class Kind(Enum):
    """A round has at most one fault of a node, so the cluster keeps its majority."""

    ENDS_NODE = 1
    DISTURBS_NODE = 2
    OUTAGE = 3
    CHANGE = 4
    UNRECOVERABLE = 5


class Fault(NamedTuple):
    kind: Kind
    inject: Callable[[World, Node], AbstractContextManager[None]]
    # The connectors, or QUERIES, that may report a gap afterwards.
    gaps: tuple[str, ...] = ()


FAULTS = {
    "kill": Fault(Kind.ENDS_NODE, kill),
    "kill-all": Fault(Kind.ENDS_NODE, kill_all),
    "kill-services": Fault(Kind.ENDS_NODE, kill_services),
    "restart": Fault(Kind.ENDS_NODE, restart),
    "freeze": Fault(Kind.DISTURBS_NODE, freeze),
    "partition": Fault(Kind.DISTURBS_NODE, partition),
    "isolate": Fault(Kind.DISTURBS_NODE, isolate),
    "full-disk": Fault(Kind.DISTURBS_NODE, full_disk),
    "database-outage": Fault(Kind.OUTAGE, database_outage),
    "store-outage": Fault(Kind.OUTAGE, store_outage),
    "kill-mirror": Fault(Kind.OUTAGE, kill_mirror),
    "migrate": Fault(Kind.CHANGE, migrate),
    "rotate-passwords": Fault(Kind.CHANGE, rotate_passwords),
    "add-partitions": Fault(Kind.CHANGE, add_partitions),
    "add-captured-partition": Fault(Kind.UNRECOVERABLE, add_captured_partition, (SOURCE, COPY.name)),
    "deploy": Fault(Kind.UNRECOVERABLE, deploy, (SOURCE,)),
    "expire": Fault(Kind.UNRECOVERABLE, expire),
    "rewrite-table": Fault(Kind.UNRECOVERABLE, rewrite_table, (SOURCE,)),
    "recreate-topic": Fault(Kind.UNRECOVERABLE, recreate_topic, (*CONNECTORS, QUERIES)),
}
