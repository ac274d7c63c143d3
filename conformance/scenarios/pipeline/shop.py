"""The shop's database, and the seeded transactions that change it."""
import random
import re
import signal
import threading

from harness.databases import PostgreSQL
from harness.guides import saved_file
from harness.network import CLIENTS, Namespaces
from harness.results import eventually
from harness.session import Session

REGIONS = ["north", "south", "east", "west", "süd-ost"]
STATUSES = ["new", "paid", "shipped", "cancelled"]
FIRST_PASSWORD = "secret-0"
GUIDE = "process/pipeline-from-connectors.md"
GUIDE_DDL = " ".join(re.findall(r"^ALTER TABLE orders .*;", saved_file(GUIDE, "orders.sql"), re.MULTILINE))
# PostgreSQL stores a text of this size outside its row.
LONG_TEXT = "(SELECT string_agg(md5(n::text), '') FROM generate_series(1, 100) n)"
SCHEMA = f"""
CREATE USER pipeline REPLICATION PASSWORD '{FIRST_PASSWORD}';
CREATE TABLE customers (id INT PRIMARY KEY, region TEXT NOT NULL);
CREATE TABLE orders (id INT PRIMARY KEY, customer_id INT NOT NULL, cents BIGINT NOT NULL, status TEXT NOT NULL,
                     tier INT DEFAULT 3, price NUMERIC(12, 2), placed_at TIMESTAMP, terms TEXT);
{GUIDE_DDL}
GRANT SELECT ON customers, orders TO pipeline;
CREATE PUBLICATION dbz_publication FOR TABLE customers, orders;
CREATE SCHEMA reports AUTHORIZATION pipeline;
"""


class Database(PostgreSQL):
    """The nodes reach it over the bridge, and need a password."""

    def __init__(self, network: Namespaces) -> None:
        super().__init__()
        self.host, self.password = network.host(CLIENTS), FIRST_PASSWORD

    def initialize(self) -> None:
        super().initialize()
        with open(self.data / "pg_hba.conf", "a") as rules:
            rules.write("host all pipeline,ledger samenet scram-sha-256\n")

    def command(self) -> list[str]:
        return [*super().command(), "-c", f"listen_addresses=127.0.0.1,{self.host}"]

    def stop(self) -> None:
        """An immediate shutdown, which waits for no client. The next start recovers as after a crash."""
        self.signal(signal.SIGQUIT)
        self.wait()


class Shop:
    """The ids come from fixed ranges, so rows are deleted and inserted again, and the data stays bounded."""

    def __init__(self, database: Database, seed: int) -> None:
        self.database, self.random = database, random.Random(f"shop {seed}")
        self.customers, self.orders = self.random.choice([8, 30, 100]), self.random.choice([100, 300, 600])
        self.turn, self.session = threading.Lock(), Session(database)
        self.largest_transaction = self.random.choice([3, 8, 20])

    def __str__(self) -> str:
        return f"{self.customers} customers, {self.orders} orders, up to {self.largest_transaction} statements in a transaction"

    def create(self) -> None:
        rows = [*map(self.put_customer, range(self.customers)), *map(self.put_order, range(self.orders))]
        self.database.sql(f"BEGIN; {SCHEMA} {';'.join(rows)}; COMMIT")

    def put_customer(self, customer: int) -> str:
        return f"INSERT INTO customers VALUES ({customer}, '{self.random.choice(REGIONS)}') ON CONFLICT (id) DO UPDATE SET region = excluded.region"

    def put_order(self, order: int) -> str:
        values = f"{order}, {self.random.randrange(self.customers)}, {self.random.randrange(100_000)}, '{self.random.choice(STATUSES)}'"
        values += f", {('NULL', 'DEFAULT', 1)[order % 3]}, {order}.05, '2024-02-29 12:00:00.{order:06}', {'NULL' if order % 20 else LONG_TEXT}"
        return f"INSERT INTO orders VALUES ({values}) ON CONFLICT (id) DO UPDATE SET customer_id = excluded.customer_id, cents = excluded.cents"

    def statement(self) -> str:
        order, other = self.random.randrange(self.orders), self.random.randrange(self.orders)
        customer, status = self.random.randrange(self.customers), self.random.choice(STATUSES)
        weights = {
            self.put_order(order): 8,
            self.put_customer(customer): 3,
            f"UPDATE orders SET status = '{status}', cents = cents + 1 WHERE id = {order}": 5,
            f"UPDATE orders SET status = '{status}' WHERE customer_id = {customer}": 1,
            f"UPDATE orders SET id = {other} WHERE id = {order} AND NOT EXISTS (SELECT FROM orders WHERE id = {other})": 1,
            f"DELETE FROM orders WHERE id = {order}": 3,
            f"DELETE FROM customers WHERE id = {customer}": 1,
        }
        return self.random.choices(list(weights), list(weights.values()))[0]

    def trade(self, stop: threading.Event) -> None:
        while not stop.wait(0.4):
            statements = [self.statement() for _ in range(self.random.randint(1, self.largest_transaction))]
            self.execute(f"BEGIN; {';'.join(statements)}; {'ROLLBACK' if self.random.random() < 0.1 else 'COMMIT'}")

    def migrate_slowly(self) -> None:
        """Locks one table after the other. The shop's own transactions pause, so that only a connector can make it fail."""
        with self.turn:
            self.database.sql("BEGIN; SET LOCAL lock_timeout = '30s'; LOCK orders; SELECT pg_sleep(8); LOCK customers; COMMIT")

    def execute(self, statements: str) -> None:
        """Waits for the end of an outage, and repeats the victim of a deadlock."""
        with self.turn:
            eventually(lambda: self.session.run(statements), 180, 1)
