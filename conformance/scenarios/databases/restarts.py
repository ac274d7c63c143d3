"""See `run`."""
import sys

from harness.databases import MariaDB, MongoDB, PostgreSQL, Redis
from harness.results import Checks, must


def sql(database: PostgreSQL | MariaDB) -> None:
    with database:
        database.sql("CREATE TABLE rivers (id INT PRIMARY KEY, name TEXT); INSERT INTO rivers VALUES (1, 'Rhine');")
        database.kill()
        database.start()
        rows = database.sql("SELECT id, name FROM rivers")
        must(rows == [["1", "Rhine"]], f"found {rows}")


def redis() -> None:
    with Redis() as database:
        database.call("SET", "river", "Rhine")
        database.kill()
        database.start()
        must(database.call("GET", "river") == "Rhine", "the value is lost")


def mongodb() -> None:
    """Without a shell, only the restart on the same directory is checked."""
    with MongoDB() as database:
        database.kill()
        database.start()
        must("Detected unclean shutdown" in database.said(), "the server did not find its data directory")


CHECKS = {"postgresql": lambda: sql(PostgreSQL()), "mariadb": lambda: sql(MariaDB()), "redis": redis, "mongodb": mongodb}
Checks().check(f"{sys.argv[1]} survives a kill", CHECKS[sys.argv[1]])
