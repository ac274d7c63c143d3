"""A second pipeline, made only of CREATE SOURCE, views and CREATE SINK. No fault excuses a gap in it.

    payments ──┬───────────────────────────────────▶ ledger.payments_copy
    accounts ──┴─ balances, replaced under load ─┬─▶ ledger.balances
                                                 └─ summary ─▶ ledger.summary
"""
import random
import threading

from nodes import Cluster
from shop import Shop

from harness.results import must

SCHEMA = """
CREATE USER ledger REPLICATION PASSWORD 'ledger-secret';
CREATE SCHEMA ledger AUTHORIZATION ledger;
CREATE TABLE accounts (id INT PRIMARY KEY, owner TEXT DEFAULT 'nobody');
CREATE TABLE payments (id INT PRIMARY KEY, account INT, amount NUMERIC(12, 3), at TIMESTAMPTZ, receipt TEXT);
GRANT SELECT ON accounts, payments TO ledger;
CREATE PUBLICATION headwater_ledger FOR TABLE accounts, payments WITH (publish_via_partition_root = true);
INSERT INTO accounts VALUES (-1, 'permanent');
INSERT INTO payments VALUES (-1, -1, 1);
"""
# The definitions of `balances` differ in their keys, and the last one has duplicates.
BALANCES = [
    "SELECT owner, SUM(amount) AS amount, MAX(at) AS at, MIN(md5(receipt)) AS digest FROM accounts a LEFT JOIN payments ON account = a.id GROUP BY 1",
    "SELECT owner, SUM(amount) AS amount, at, MAX(md5(receipt)) AS digest FROM accounts a FULL JOIN payments ON account = a.id GROUP BY 1, 3",
    "SELECT owner, amount * 2 AS amount, at, md5(receipt) AS digest FROM accounts a JOIN payments ON account = a.id",
]
SUMMARY = "SELECT owner, COUNT(*) AS n, SUM(amount) AS amount FROM balances GROUP BY owner"
# The topics age within seconds, so each replacement reads compacted inputs that retention would have emptied.
AGEING = ["segment.ms=3000", "retention.ms=3000", "min.cleanable.dirty.ratio=0.01"]
ACCOUNTS, PAYMENTS = 12, 80


class Ledger:
    def __init__(self, cluster: Cluster, shop: Shop, seed: int) -> None:
        self.cluster, self.shop, self.seed = cluster, shop, seed
        self.random, self.balances = random.Random(f"ledger {seed}"), BALANCES[0]

    def create(self) -> None:
        database = self.shop.database
        database.sql(SCHEMA + ";".join(self.change() for _ in range(PAYMENTS)))

        url = f"'postgresql://ledger:ledger-secret@{database.host}:{database.port}/postgres?sslmode=disable'"
        self.cluster.insist("sql", "-e", f"""
            CREATE SOURCE ledger FROM {url} FOR TABLES (public.accounts, public.payments);
            CREATE MATERIALIZED VIEW IF NOT EXISTS balances AS {self.balances};
            CREATE MATERIALIZED VIEW IF NOT EXISTS summary AS {SUMMARY};
            CREATE SINK balances FROM balances INTO {url};
            CREATE SINK summary FROM summary INTO {url};
            CREATE SINK payments_copy FROM payments INTO {url} TABLE payments_copy;""")
        for topic in ("ledger.public.accounts", "ledger.public.payments", "BALANCES"):
            self.cluster.insist("topics", "config", topic, *AGEING)

    def change(self) -> str:
        def nullable(value: object) -> object:
            return value if self.random.randrange(5) else "NULL"

        account, payment = self.random.randrange(ACCOUNTS), self.random.randrange(PAYMENTS)
        owner, amount = nullable(self.random.choice(["'ann'", "'Ann'", "''"])), nullable(self.random.choice(["0.001", "-19.99", "123456789.5"]))
        at = nullable(f"'2026-01-31 10:00:00.00000{self.random.randrange(3)}+00'")
        # PostgreSQL stores a long receipt outside its row.
        receipt = nullable(f"(SELECT string_agg(md5(n::text), '') FROM generate_series(1, {self.random.choice([1, 1, 1, 100])}) n)")
        weights = {
            f"INSERT INTO accounts VALUES ({account}, {owner}) ON CONFLICT (id) DO UPDATE SET owner = excluded.owner": 15,
            f"INSERT INTO payments VALUES ({payment}, {nullable(account)}, {amount}, {at}, {receipt}) ON CONFLICT DO NOTHING": 50,
            f"UPDATE payments SET amount = {amount} WHERE id = {payment}": 25,
            f"DELETE FROM payments WHERE id = {payment}": 15,
            f"DELETE FROM accounts WHERE id = {account}": 3,
            "TRUNCATE payments; INSERT INTO payments VALUES (-1, -1, 1)": 1,
        }
        return self.random.choices(list(weights), list(weights.values()))[0]

    def trade(self, stop: threading.Event) -> None:
        while not stop.wait(0.5):
            self.shop.execute(f"BEGIN; {self.change()}; {self.change()}; COMMIT")

    def replace_views(self, stop: threading.Event) -> None:
        chance = random.Random(f"replacements {self.seed}")
        while not stop.wait(chance.uniform(2, 30)):
            self.balances = chance.choice([query for query in BALANCES if query != self.balances])
            self.cluster.insist("sql", "-e", f"CREATE OR REPLACE MATERIALIZED VIEW balances AS {self.balances};")

    def must_equal_oracles(self) -> None:
        oracles = {
            "SELECT id, account, amount, at, md5(receipt) FROM ledger.payments_copy": "SELECT id, account, amount, at, md5(receipt) FROM payments",
            "SELECT owner, amount, at, digest FROM ledger.balances": self.balances,
            "SELECT owner, n, amount FROM ledger.summary": f"WITH balances AS ({self.balances}) {SUMMARY}",
        }
        for found, oracle in oracles.items():
            rows = self.shop.database.sql(f"SET TIME ZONE 'UTC'; ({found} EXCEPT ALL ({oracle})) UNION ALL (({oracle}) EXCEPT ALL {found})")
            must(not rows, f"{found} differs in {len(rows)} rows: {rows[:8]}")
