"""MySQL and MariaDB as servers for change capture, and the connector's settings for them."""
import os
import pwd
from collections.abc import Mapping

from harness import databases


class MariaDB(databases.MariaDB):
    def options(self) -> list[str]:
        # A server that starts deletes the temporary tables in its directory, also those of other servers.
        return [*super().options(), f"--tmpdir={self.directory}"]


class MySQL(databases.Database):
    """From conda-forge, with a row-based binary log and GTIDs. The user `root` needs no password; `sql` uses the database `test`."""

    installed = "mysql"

    def server(self) -> list[str]:
        return [self.program("bin/mysqld"), "--no-defaults", f"--datadir={self.data}", f"--user={pwd.getpwuid(os.geteuid()).pw_name}",
                f"--tmpdir={self.directory}", "--performance-schema=OFF", "--innodb-redo-log-capacity=32M"]

    def initialize(self) -> None:
        (self.directory / "init.sql").write_text("CREATE DATABASE test;\n")
        self.output([*self.server(), "--initialize-insecure", f"--init-file={self.directory}/init.sql"])

    def command(self) -> list[str]:
        return [*self.server(), "--bind-address=127.0.0.1", f"--port={self.port}", f"--socket={self.directory}/socket", "--mysqlx=OFF",
                "--server-id=1", "--log-bin=bin", "--gtid-mode=ON", "--enforce-gtid-consistency=ON"]

    def ping(self) -> None:
        self.sql("SELECT 1")

    def client(self) -> list[str]:
        return [self.program("bin/mysql"), "--no-defaults", "-h127.0.0.1", f"-P{self.port}", "-uroot", "--batch", "--skip-column-names", "test"]

    def sql(self, statements: str) -> list[list[str]]:
        return [line.split("\t") for line in self.output(self.client(), statements).splitlines()]


Server = MySQL | MariaDB
SERVERS: dict[str, type[Server]] = {"mysql": MySQL, "mariadb": MariaDB}
CLASSES = {"mysql": "io.debezium.connector.mysql.MySqlConnector", "mariadb": "io.debezium.connector.mariadb.MariaDbConnector"}


def source_config(database: Server, bootstrap: str, name: str, settings: Mapping[str, str] | None = None) -> dict[str, str]:
    """`name` is the topic prefix. Only Debezium uses the schema history topic."""
    return {"connector.class": CLASSES[database.installed], "database.hostname": "127.0.0.1", "database.port": str(database.port),
            "database.user": "root", "database.password": "", "database.server.id": "5400", "topic.prefix": name,
            "schema.history.internal.kafka.bootstrap.servers": bootstrap, "schema.history.internal.kafka.topic": f"history-{name}", **(settings or {})}


def numbers(first: int, last: int) -> str:
    """A table expression with the column `n`. It works on both servers."""
    digits = " UNION ALL ".join(f"SELECT {digit} d" for digit in range(10))
    places = range(len(str(last - first)))
    total = " + ".join(f"p{place}.d * {10 ** place}" for place in places)
    tables = ", ".join(f"({digits}) p{place}" for place in places)
    return f"(SELECT {first} + {total} n FROM {tables} WHERE {total} <= {last - first}) numbers"
