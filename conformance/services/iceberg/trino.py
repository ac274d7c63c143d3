"""Trino as a reader of every type, of position deletes, and of a history."""
import json
import urllib.request
from decimal import Decimal
from pathlib import Path
from typing import Any

from captured import FAST, Lake, oracle
from readers import ALL, Readers, Record, must_match

from harness.connect import OPENER
from harness.databases import Database
from harness.results import Checks, eventually, must
from shop import WAIT_S, Node, Shop

CONDITIONS = ["id = 7", "region = 'north'", "region IS NULL", "big < -9000000000000", "price < -10.00", "wide < -30.5", "born < DATE '1970-01-01'",
              "seen < TIMESTAMP '1970-01-01 00:00:00'", "body = 'a long common prefix 99'"]
HEADERS = {"X-Trino-User": "test", "X-Trino-Time-Zone": "UTC", "X-Trino-Client-Capabilities": "PARAMETRIC_DATETIME"}
LATEST = "(SELECT *, row_number() OVER (PARTITION BY id ORDER BY _offset DESC) AS age FROM lake.shop.changes) WHERE age = 1 AND NOT _deleted"


class Trino(Database):
    """One node with only the Iceberg connector."""

    installed = "trino"

    def __init__(self, catalog_url: str) -> None:
        super().__init__()
        self.catalog_url, self.url = catalog_url, f"http://127.0.0.1:{self.port}"
        self.home = Path(self.program("opt/trino-server"))

    def initialize(self) -> None:
        for name in "catalogs", "plugins":
            (self.directory / name).mkdir()
        (self.directory / "plugins/iceberg").symlink_to(self.home / "plugin/iceberg")
        (self.directory / "catalogs/lake.properties").write_text(f"connector.name=iceberg\niceberg.catalog.type=rest\niceberg.rest-catalog.uri={self.catalog_url}\n")
        settings = {"node.environment": "test", "node.bind-ip": "127.0.0.1", "node.internal-address": "127.0.0.1", "http-server.http.port": self.port,
                    "http-server.log.enabled": "false", "discovery.uri": self.url, "plugin.dir": self.directory / "plugins",
                    "catalog.config-dir": self.directory / "catalogs"}
        (self.directory / "config.properties").write_text("".join(f"{name}={value}\n" for name, value in settings.items()))

    def command(self) -> list[str]:
        return [self.program("bin/java"), "-XX:TieredStopAtLevel=1", "-XX:+UseG1GC", "-Xmx2g", "-Djdk.attach.allowAttachSelf=true",
                f"-Dconfig={self.directory}/config.properties", "-cp", f"{self.home}/lib/*", "io.trino.server.TrinoServer"]

    def ping(self) -> None:
        must(not self.exchange(f"{self.url}/v1/info")["starting"], "Trino is starting")

    def exchange(self, url: str, body: bytes | None = None) -> Any:
        with OPENER.open(urllib.request.Request(url, body, HEADERS), timeout=WAIT_S) as response:
            return json.load(response, parse_float=Decimal)

    def rows(self, query: str, names: list[str]) -> list[Record]:
        """Trino has each of the `names` in lower case."""
        pages = [self.exchange(f"{self.url}/v1/statement", query.encode())]
        while "nextUri" in pages[-1]:
            pages.append(self.exchange(pages[-1]["nextUri"]))
        must("error" not in pages[-1], f"{query}: {pages[-1].get('error', {}).get('message')}")

        spelled = {name.lower(): name for name in names}
        columns = [(spelled.get(it["name"], it["name"]), it["type"].endswith("time zone")) for it in pages[-1]["columns"]]
        return [{name: value.removesuffix(" UTC") if has_zone and value else value for (name, has_zone), value in zip(columns, row, strict=True)}
                for page in pages for row in page.get("data", [])]

    def must_agree(self, lake: Lake, name: str, relation: str, condition: str) -> None:
        table, expected = lake.readers.table(name), list(oracle(lake.shop, "SELECT * FROM items")(condition))
        must(expected, f"no row of the source has {condition}")
        must_match(f"Trino with {condition}", table, self.rows(f"SELECT * FROM {relation} AND {condition}", table.schema().column_names), expected)


def the_current_rows_are_read(lake: Lake, trino: Trino) -> None:
    lake.create("region,day(seen)")
    lake.node.sql(f"CREATE SINK changes FROM items INTO '{lake.url}{FAST}' TABLE shop.changes WITH HISTORY;")
    lake.change("SELECT 1")
    lake.change("ALTER TABLE items ADD note TEXT; UPDATE items SET note = 'new' WHERE id = 1")
    lake.change("UPDATE items SET qty = -qty WHERE id % 20 = 0; DELETE FROM items WHERE id % 31 = 0")
    must(lake.readers.summary("shop.items")["total-position-deletes"] != "0", "the table has no deletes")
    for condition in ALL, *CONDITIONS:
        trino.must_agree(lake, "shop.items", "lake.shop.items WHERE true", condition)


def run(checks: Checks, work: Path) -> None:
    with Shop() as shop, Node(work) as node, Trino(f"{node.url}/iceberg") as trino:
        lake = Lake(node, shop, Readers(f"{node.url}/iceberg"), "iceberg:lake?")
        checks.check("trino: every type and the deletes are read as PostgreSQL has them", the_current_rows_are_read, lake, trino)
        checks.check("trino: the last rows of a history are the table's", eventually, lambda: trino.must_agree(lake, "shop.changes", LATEST, ALL), WAIT_S, 2)
