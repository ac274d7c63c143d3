"""A job reads the Avro topic of a materialized view with its own Avro reader. It must get the values of the view's columns."""
import re
import subprocess
from contextlib import ExitStack
from decimal import Decimal

from harness.cluster import output_of
from harness.connect import Node
from harness.paths import HEADWATER
from harness.results import Checks, eventually, must
from programs import PATIENCE_S, Job

STATEMENTS = """
CREATE TABLE pay (id INT PRIMARY KEY, price DECIMAL(10, 2), amount INT, bytes BIGINT, day DATE)
  WITH (KAFKA_TOPIC = 'pay', PARTITIONS = 1, VALUE_FORMAT = 'AVRO');
INSERT INTO pay VALUES (1, 125.92, 3, 9223372036854775807, '2024-02-29');
INSERT INTO pay VALUES (2, -0.53, 1, 9223372036854775807, '2024-02-29');
CREATE MATERIALIZED VIEW totals WITH (KAFKA_TOPIC = 'totals') AS
  SELECT day, SUM(price) AS total, SUM(price * amount) AS revenue, SUM(bytes) AS bytes, AVG(price) AS mean,
         MAX(price / 7)::numeric(12, 4) AS part, MAX(day::timestamp) AS at FROM pay GROUP BY day;
REFRESH MATERIALIZED VIEW totals;
"""
TEXTS = ["2024-02-29", "2024-02-29T00:00:00.000000"]
NUMBERS = list(map(Decimal, ["125.39", "377.23", "18446744073709551614", "62.695", "17.9886"]))


def wait_for_row(job: Job) -> None:
    def has_row() -> None:
        rows = [line.split() for line in re.findall(r"(?m)^row (.*)$", job.said())]
        if not rows:
            job.must_run()
        must(rows and [rows[-1][0], rows[-1][-1]] == TEXTS and list(map(Decimal, rows[-1][1:-1])) == NUMBERS, f"the job has {rows}")

    eventually(has_row, PATIENCE_S, every=1)


def run(job: Job, cleanup: ExitStack, checks: Checks) -> None:
    if not job.program.reads_avro:
        return

    node = cleanup.enter_context(Node(job.directory))
    node.start()
    registry = f"http://{node.id}/registry"
    subprocess.run([HEADWATER, "sql", "--url", f"http://{node.id}/sql", "-e", STATEMENTS], check=True, stdout=subprocess.DEVNULL)

    (job.directory / "registry.txt").write_text(registry)
    (job.directory / "totals.avsc").write_text(output_of([HEADWATER, "schemas", "show", "totals-value", "--registry", registry]))
    job.start("view", node.bootstrap)
    checks.check("the job reads a view's sums, average, date and timestamp", wait_for_row, job)
