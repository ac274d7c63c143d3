"""A failover on one port: a stopped server's data directory becomes a standby, which is promoted to a new timeline."""
import signal

from harness.databases import PostgreSQL
from harness.ports import free_port


def shut_down(database: PostgreSQL) -> None:
    """A fast shutdown, which waits for the replication connections."""
    database.signal(signal.SIGINT)
    database.wait()


def promote(database: PostgreSQL) -> None:
    """Clients reach the server only once it is a primary, as through a proxy."""
    (database.data / "standby.signal").touch()
    port = database.port
    database.port = free_port()
    database.start()
    database.sql("SELECT pg_promote(wait_seconds => 240)")
    shut_down(database)
    database.port = port
    database.start()
