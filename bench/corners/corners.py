"""The CPU time of commands, routes and connectors, on a small input and on one a hundred times larger, beside the obvious alternative.

    cargo build --release -p headwater --features all-connectors && bench/run corners [--only REGEX] [--rounds 3] [--scale 1] [--tiny]

The small inputs are 5,000 JSON records in 12 partitions, 100 files, 50 schemas, and 10 topics or groups. A figure is the median CPU time of
the client, the node, its services and PostgreSQL together. Where this script is the HTTP client or server, its own time is left out.
The worst ratios come first. Each run checks its output, and the exit code is 1 if one is wrong. No time makes it fail. It needs jq, curl and zstd.
"""
import argparse
import math
import re
import signal
import statistics
import sys
from collections import defaultdict
from typing import NamedTuple

import cluster_rows
import connector_rows
import record_rows
import service_rows
from brokers import machine, say
from inputs import ClusterSite, RecordSite
from measuring import FACTOR, Job, Row, Site

SUITES: list[tuple[type[Site], list[Row]]] = [(RecordSite, record_rows.ROWS + service_rows.ROWS + connector_rows.ROWS), (ClusterSite, cluster_rows.ROWS)]
TINY_SCALE = 0.002
# A cost grows if it is this many times what the input explains, and this much higher.
GROWTH, NOISE_S = 2, 0.01


class Result(NamedTuple):
    row: Row
    small_s: float
    large_s: float
    alternative_s: float

    def ratio(self) -> float:
        return self.large_s / self.alternative_s

    def grows(self) -> bool:
        expected_s = self.small_s * (1 if self.row.is_fixed else FACTOR)
        return self.large_s > max(GROWTH * expected_s, expected_s + NOISE_S)

    def rank(self) -> tuple[bool, float, float]:
        """Failures come first, and rows without an alternative last."""
        return not math.isnan(self.small_s + self.large_s), 0 if math.isnan(self.ratio()) else -self.ratio(), -self.grows()


def measure(site: Site, rows: list[Row], rounds: int, warm_up: int) -> dict[Job, float]:
    """The median of each job, or NaN if it has failed. The jobs take turns."""
    jobs = {job: name for row in rows for name, job in [(row.name, row.job), *([row.alternative] if row.alternative else [])]}
    times: dict[Job, list[float]] = defaultdict(list)
    failed: dict[Job, float] = {}
    for number in range(warm_up + rounds):
        say(f"{site}: round {number + 1} of {warm_up + rounds}")
        for job, name in jobs.items():
            try:
                if job not in failed:
                    times[job].append(site.measure(job))
            except Exception as error:
                say(f"{name} FAILED: {error!r:.1000}")
                failed[job] = math.nan
    return {job: statistics.median(each[warm_up:]) for job, each in times.items() if job not in failed} | failed


def table(results: list[Result]) -> str:
    def seconds(value: float) -> str:
        return "FAILED" if math.isnan(value) else f"{value:.3f}"

    lines = ["| Interface | Small | Large | Alternative, large | Ratio |", "| --- | ---: | ---: | --- | ---: |"]
    for it in sorted(results, key=Result.rank):
        alternative = f"{it.row.alternative[0]} {seconds(it.alternative_s)}" if it.row.alternative else ""
        ratio = "" if math.isnan(it.ratio()) else f"{it.ratio():.1f}"
        lines.append(f"| {it.row.name}{' **↑**' if it.grows() else ''} | {seconds(it.small_s)} | {seconds(it.large_s)} | {alternative} | {ratio} |")
    return "\n".join(lines)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", default="", metavar="REGEX", help="only the rows whose names match")
    parser.add_argument("--rounds", type=int, default=3, help="the rounds that count, after one to warm up (3)")
    parser.add_argument("--scale", type=float, default=1, help="multiplies the inputs (1)")
    parser.add_argument("--tiny", action="store_true", help="only see that each row works")
    options = parser.parse_args()
    scale, rounds, warm_up = (TINY_SCALE, 1, 0) if options.tiny else (options.scale, options.rounds, 1)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))

    results, has_failed = [], False
    for kind, all_rows in SUITES:
        rows = [row for row in all_rows if re.search(options.only, row.name)]
        medians = []
        for factor in (1, FACTOR) if rows else ():
            with kind.running(scale, factor) as site:
                medians.append(measure(site, rows, rounds, warm_up))
            has_failed |= any(map(math.isnan, medians[-1].values()))
        results += [Result(row, medians[0][row.job], medians[1][row.job], medians[1][row.alternative[1]] if row.alternative else math.nan) for row in rows]

    print(f"CPU seconds on {machine()}, at scale {scale:g}, as medians of {rounds}. **↑** marks a cost that grows with data that the job does not need, "
          f"or faster than its input.\n\n{table(results)}")
    sys.exit(has_failed)


if __name__ == "__main__":
    main()
