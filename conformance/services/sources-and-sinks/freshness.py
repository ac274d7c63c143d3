"""A SELECT waits for snapshots and new views, and REFRESH for the database. No result is polled for, but reports are."""
import json
import re
import subprocess
import urllib.request
from pathlib import Path

from shop import WAIT_S, Node, Shop

from harness.ports import free_port
from harness.results import Checks, eventually, must
from harness.services import OPENER

ROWS = 5000
# How many times a slow view repeats each row.
COPIES = 10
TOTALS = "SELECT count(*) AS n, sum(total) AS total FROM orders"
RESUME = "ALTER SOURCE SHOP RESUME"


class NodeWithPort(Node):
    def __init__(self, directory: Path) -> None:
        super().__init__(directory)
        self.postgresql_port = free_port()
        self.command.append(f"--override=headwater.sql.postgresql.listener={self.postgresql_port}")

    def fetch(self, path: str, body: object = None) -> str:
        request = urllib.request.Request(self.url + path, json.dumps(body).encode() if body else None, {"Content-Type": "application/json"})
        with OPENER.open(request, timeout=WAIT_S) as response:
            return str(response.read().decode())


def must_give(node: Node, statements: str, row: str) -> None:
    """The script must give this row, and no warning."""
    output = node.headwater("sql", "--format", "csv", "-e", statements)
    must(row in output.splitlines() and "See SHOW" not in output, f"{statements} does not give only {row}: {output}")


def the_first_select_is_complete(node: Node, shop: Shop) -> None:
    shop.sql(f"INSERT INTO orders SELECT n, 1, 2 FROM generate_series(1, {ROWS}) n")
    source = shop.statements()[0]
    shop.sql(node.advice(source))
    must_give(node, f"{source} CREATE MATERIALIZED VIEW totals AS {TOTALS}; CREATE MATERIALIZED VIEW copy AS SELECT * FROM totals;"
                    "SELECT * FROM copy;", f"{ROWS},{2 * ROWS}.00")


def an_added_table_is_complete(node: Node, shop: Shop) -> None:
    shop.sql(f"CREATE TABLE extras (id INT PRIMARY KEY); INSERT INTO extras SELECT generate_series(1, {ROWS})")
    statement = "ALTER SOURCE shop ADD TABLES (extras);"
    shop.sql(node.advice(statement))
    must_give(node, f"{statement} SELECT count(*) FROM extras;", str(ROWS))


def refresh_includes_the_last_commit(node: Node, shop: Shop) -> None:
    for deleted, setting in enumerate(["on", "off", "on"], 1):
        shop.sql(f"SET synchronous_commit = {setting}; DELETE FROM orders WHERE id = {deleted}")
        must_give(node, "REFRESH MATERIALIZED VIEW copy; SELECT n FROM copy;", str(ROWS - deleted))


def entrances(node: NodeWithPort, shop: Shop) -> dict[str, str]:
    """What each entrance says about the pipeline."""
    select = "SELECT * FROM copy;"
    psql = [shop.program("psql"), "-X", f"postgresql://postgres@127.0.0.1:{node.postgresql_port}/postgres", "-c", select]
    services = ["--services-url", node.url]
    said = {
        "SHOW SOURCES": node.sql("SHOW SOURCES;"),
        "SHOW VIEWS": node.sql("SHOW VIEWS;"),
        "SELECT over HTTP": node.fetch("/query-stream", {"sql": select}),
        "SELECT over the port": subprocess.run(psql, capture_output=True, text=True, timeout=WAIT_S, check=True).stderr,
        "status": node.headwater("status", "--services", *services),
        "doctor": node.headwater("doctor", "--interval-s", "0", *services),
        "the console": str(json.loads(node.fetch("/api/overview"))["problems"]),
    }
    return {entrance: " ".join(text.split()) for entrance, text in said.items()}


def alerts(node: NodeWithPort) -> list[tuple[str, str]]:
    """The kind and the subject of each problem in the metrics."""
    return re.findall(r'^headwater_services_problems{kind="([^"]*)".*subject="([^"]*)"} [1-9]', node.fetch("/metrics"), re.MULTILINE)


def a_healthy_pipeline_raises_nothing(node: NodeWithPort, shop: Shop) -> None:
    def look() -> None:
        said = entrances(node, shop)
        for entrance, text in said.items():
            must(not re.search("The source|out of date|warning|STOPPED|BEHIND|BUILDING", text, re.IGNORECASE), f"{entrance} says: {text}")
        must("RUNNING" in said["SHOW SOURCES"] and "CURRENT" in said["SHOW VIEWS"] and said["the console"] == "[]", str(said))
        must(not alerts(node), f"the metrics have {alerts(node)}")

    # The services reuse a report for some seconds.
    eventually(look, WAIT_S, 1)


def a_paused_source_has_the_same_words_at_every_entrance(node: NodeWithPort, shop: Shop) -> None:
    words = "The source SHOP is paused"

    def look() -> None:
        said = entrances(node, shop)
        for entrance, text in said.items():
            must(words in text, f"{entrance} says: {text}")
        for entrance in "SHOW SOURCES", "status", "doctor", "the console":
            must(f"run {RESUME}." in said[entrance], f"{entrance} lacks the remedy: {said[entrance]}")
        must(alerts(node) == [("source-stopped", "connector shop")], f"the metrics have {alerts(node)}")

    node.sql("ALTER SOURCE shop PAUSE;")
    eventually(look, WAIT_S, 1)
    node.shows("SELECT * FROM copy;", f"The rows of COPY may be out of date. {words}.")
    node.shows("SELECT count(*) FROM orders;", words)
    node.shows("SHOW VIEWS;", "STOPPED")
    node.refuses("REFRESH MATERIALIZED VIEW copy;", words)


def the_remedy_ends_the_pause_at_every_entrance(node: NodeWithPort, shop: Shop) -> None:
    shop.sql("DELETE FROM orders WHERE id > 10")
    must_give(node, f"{RESUME}; REFRESH MATERIALIZED VIEW copy; SELECT n FROM copy;", "7")
    a_healthy_pipeline_raises_nothing(node, shop)
    node.must_not_have_warned()


def a_view_that_lags_behind_the_repair_of_a_gap_warns(node: Node, shop: Shop) -> None:
    """The view misses a row until the repair, which follows a backlog of several commits."""
    shop.sql("CREATE TABLE prices (price NUMERIC(10, 2) PRIMARY KEY, n INT); INSERT INTO prices VALUES (0, 0)")
    addition = "ALTER SOURCE shop ADD TABLES (prices);"
    shop.sql(node.advice(addition))
    node.sql(f"""{addition} CREATE MATERIALIZED VIEW slow AS SELECT min(n) AS low, count(DISTINCT n * 1000 + k) AS n
                 FROM prices, generate_series(1, {COPIES}) k; REFRESH MATERIALIZED VIEW slow;""")
    query = re.findall(r"CMV_SLOW_\d+", node.sql("SHOW QUERIES;"))[0]
    node.sql(f"PAUSE {query};")

    shop.sql("INSERT INTO prices VALUES ('NaN', -1)")
    shop.sql(f"INSERT INTO prices SELECT n, n FROM generate_series(1, {ROWS}) n")
    node.shows("SHOW SOURCES;", "are skipped")
    shop.sql("UPDATE prices SET price = -1 WHERE n = -1")
    eventually(lambda: must("out of date" not in node.sql("SELECT count(*) FROM prices;"), "the gap is open"), WAIT_S, 0.3)

    node.sql(f"RESUME {query};")
    last = f"-1,{(ROWS + 2) * COPIES}"
    while last not in (output := node.headwater("sql", "--format", "csv", "-e", "SELECT * FROM slow;")).splitlines():
        must("can include the repair of a gap" in output, f"an earlier state has no warning: {output}")
    must_give(node, "REFRESH MATERIALIZED VIEW slow; SELECT * FROM slow;", last)


def a_gap_is_reported_for_its_table(node: Node, shop: Shop) -> None:
    shop.sql("DROP TABLE extras")
    node.shows("SELECT count(*) FROM extras;", "The source SHOP has an open gap.")
    must_give(node, "REFRESH MATERIALIZED VIEW copy; SELECT n FROM copy;", "7")


STEPS = [the_first_select_is_complete, an_added_table_is_complete, refresh_includes_the_last_commit, a_healthy_pipeline_raises_nothing,
         a_paused_source_has_the_same_words_at_every_entrance, the_remedy_ends_the_pause_at_every_entrance,
         a_view_that_lags_behind_the_repair_of_a_gap_warns, a_gap_is_reported_for_its_table]


def run(checks: Checks, work: Path) -> None:
    with Shop() as shop, NodeWithPort(work) as node:
        for step in STEPS:
            checks.check(step.__name__.replace("_", " "), step, node, shop)
