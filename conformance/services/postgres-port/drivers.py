"""What the drivers of other languages read."""
import os
from pathlib import Path
from urllib.parse import urlsplit

from servers import output
from shop import QUERIES

HERE, CLIENTS = Path(__file__).parent, os.environ["CLIENTS"]


def with_jdbc(url: str) -> str:
    address = f"jdbc:postgresql://127.0.0.1:{urlsplit(url).port}/postgres?user=postgres"
    return output("java", "-Duser.timezone=UTC", "-cp", f"{CLIENTS}/java/*", str(HERE / "Reader.java"), address, *QUERIES)


def with_node(url: str) -> str:
    return output("env", f"NODE_PATH={CLIENTS}/node_modules", "node", str(HERE / "reader.js"), url, *QUERIES)


CHECKS = {
    "java": {"pgjdbc": lambda servers: servers.compare(with_jdbc)},
    "go": {"pgx": lambda servers: servers.compare(lambda url: output(f"{CLIENTS}/pgx", url, *QUERIES))},
    "node": {"node-postgres": lambda servers: servers.compare(with_node)},
}
