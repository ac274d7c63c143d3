"""The connectors and queries between the shop's tables and the schema `reports`, and the PostgreSQL query that each destination must equal.

    orders ────┬──────────────────────────────────────▶ orders_copy
               ├─ aggregate ──────────────────────────▶ customer_totals
    customers ─┴─ foreign-key join ─┬─────────────────▶ order_details
                                    └─ aggregate ─────▶ region_revenue
"""
import json
import re
from typing import NamedTuple

from nodes import WAIT_S, Cluster
from shop import GUIDE, Database

from harness.connect import STRING_CONVERTER
from harness.guides import saved_file
from harness.paths import CONFORMANCE
from harness.results import eventually, must

SOURCE, ORDERS, CUSTOMERS = "shop", "shop.public.orders", "shop.public.customers"
INTEGER_CONVERTER = "org.apache.kafka.connect.converters.IntegerConverter"
GUIDE_SOURCE, GUIDE_SINK = (json.loads(saved_file(GUIDE, name))["config"] for name in ("source.json", "sink.json"))
GUIDE_SETTINGS = " ".join(re.findall(r"^SET .*;", saved_file(GUIDE, "revenue.sql"), re.MULTILINE))
GUIDE_TOPIC = re.findall(r"--config (\S+=\S+)", (CONFORMANCE.parent / "docs" / GUIDE).read_text())

TABLES = f"""
CREATE TABLE IF NOT EXISTS orders (id INT PRIMARY KEY, customer_id INT, cents BIGINT, status STRING) WITH (kafka_topic='{ORDERS}', value_format='AVRO');
CREATE TABLE IF NOT EXISTS customers (id INT PRIMARY KEY, region STRING) WITH (kafka_topic='{CUSTOMERS}', value_format='AVRO');
{GUIDE_SETTINGS}
CREATE TABLE IF NOT EXISTS customer_totals WITH (kafka_topic='customer_totals') AS
  SELECT customer_id, COUNT(*) AS n, SUM(cents) AS cents FROM orders WHERE status <> 'cancelled' GROUP BY customer_id HAVING COUNT(*) > 0;
CREATE TABLE IF NOT EXISTS order_details WITH (kafka_topic='order_details') AS
  SELECT o.id AS id, o.cents AS cents, c.region AS region FROM orders o JOIN customers c ON o.customer_id = c.id;
CREATE TABLE IF NOT EXISTS region_revenue WITH (kafka_topic='region_revenue') AS
  SELECT region, COUNT(*) AS n, SUM(cents) AS cents, MAX(cents) AS largest FROM order_details GROUP BY region HAVING COUNT(*) > 0;
"""
JOINED = "FROM orders o JOIN customers c ON o.customer_id = c.id"


class Destination(NamedTuple):
    """A table of `reports`, and the sink of the same name. The first column is the key."""

    name: str
    topic: str
    key_converter: str
    columns: str
    oracle: str


COPIED = "id, customer_id, cents, status, tier, price, placed_at, md5(terms)"
COPY = Destination("orders_copy", ORDERS, INTEGER_CONVERTER, COPIED, f"SELECT {COPIED} FROM orders")
RESULTS = [
    Destination("customer_totals", "customer_totals", INTEGER_CONVERTER, "customer_id, n, cents",
                "SELECT customer_id, COUNT(*), SUM(cents) FROM orders WHERE status <> 'cancelled' GROUP BY customer_id"),
    Destination("order_details", "order_details", INTEGER_CONVERTER, "id, cents, region", f"SELECT o.id, cents, region {JOINED}"),
    Destination("region_revenue", "region_revenue", STRING_CONVERTER, "region, n, cents, largest",
                f"SELECT region, COUNT(*), SUM(cents), MAX(cents) {JOINED} GROUP BY region"),
]
DESTINATIONS = [COPY, *RESULTS]
CONNECTORS = [SOURCE, *(destination.name for destination in DESTINATIONS)]


class Pipeline:
    def __init__(self, cluster: Cluster, database: Database, partitions: int) -> None:
        self.cluster, self.database, self.partitions = cluster, database, partitions

    def source(self) -> dict[str, str]:
        return {**GUIDE_SOURCE, "table.include.list": "public.orders,public.customers", "status.update.interval.ms": "2000",
                "database.hostname": self.database.host, "database.port": str(self.database.port), "database.sslmode": "disable",
                "database.user": "pipeline", "database.password": self.database.password}

    def sink(self, destination: Destination) -> dict[str, str]:
        return {**GUIDE_SINK, "topics": destination.topic, "table.name.format": f"reports.{destination.name}",
                "connection.url": f"jdbc:postgresql://{self.database.host}:{self.database.port}/postgres?sslmode=disable", "connection.user": "pipeline",
                "connection.password": self.database.password, "pk.fields": destination.columns.split(",")[0], "key.converter": destination.key_converter}

    def apply(self, configs: dict[str, dict[str, str]]) -> None:
        files = [self.cluster.work / f"{name}.json" for name in configs]
        for file, (name, config) in zip(files, configs.items()):
            file.write_text(json.dumps({"name": name, "config": config}))
        self.cluster.insist("connectors", "apply", *files)

    def apply_source(self) -> None:
        self.apply({SOURCE: self.source()})

    def apply_sinks(self) -> None:
        self.apply({destination.name: self.sink(destination) for destination in DESTINATIONS})

    def create_topics(self, *topics: str) -> None:
        self.cluster.command("topics", "create", *topics, "--partitions", self.partitions, *(f"--config={setting}" for setting in GUIDE_TOPIC))

    def create(self) -> None:
        self.create_topics(ORDERS, CUSTOMERS)
        self.apply_source()
        for topic in (ORDERS, CUSTOMERS):
            eventually(lambda: self.cluster.request("GET", f"/registry/subjects/{topic}-value/versions"), WAIT_S, 0.5)
        self.create_queries()
        self.apply_sinks()

    def create_queries(self) -> None:
        self.cluster.insist("sql", "-e", TABLES)

    def recreate_queries(self) -> None:
        """The manual's remedy for a query that has lost its input: create it again, and then its readers."""
        for destination in RESULTS:
            self.cluster.insist("connectors", "stop", destination.name)

        drops = [f"DROP TABLE IF EXISTS {destination.name} DELETE TOPIC;" for destination in reversed(RESULTS)]
        self.cluster.insist("sql", "-e", " ".join([*drops, "DROP TABLE IF EXISTS orders;"]))
        self.create_queries()

        for destination in RESULTS:
            self.refill(destination.name)

    def refill(self, sink: str) -> None:
        """The manual's remedy for a sink: stop it, and write its topic again into an empty table."""
        self.cluster.insist("connectors", "stop", sink)
        eventually(lambda: self.cluster.request("DELETE", f"/connect/connectors/{sink}/offsets"), WAIT_S, 1)
        self.database.sql(f"TRUNCATE reports.{sink}")
        self.cluster.insist("connectors", "resume", sink)

    def must_equal_oracle(self, destination: Destination) -> None:
        found = f"SELECT {destination.columns} FROM reports.{destination.name}"
        rows = self.database.sql(f"SELECT 'extra', * FROM ({found} EXCEPT ALL {destination.oracle}) a UNION ALL "
                                 f"SELECT 'missing', * FROM ({destination.oracle} EXCEPT ALL {found}) b ORDER BY 2, 1")
        extra = sum(row[0] == "extra" for row in rows)
        must(not rows, f"{destination.name} has {extra} extra rows and lacks {len(rows) - extra}: {'; '.join(map(' '.join, rows[:8]))}")
        must(self.database.sql(f"{found} LIMIT 1"), f"{destination.name} and its oracle are both empty")
