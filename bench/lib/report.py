"""Results as Markdown: medians, spread, ratio, and for the developers targets."""
import re
import statistics
from collections.abc import Iterable

import profiles
from rows import LOADS, SCENES, SECTIONS, Figure, Row

ALL = [*SCENES, *LOADS]
# The README's figures: words, row, figure, unit.
HEADLINES = [
    ("Start on an empty directory until clients are served", "start-fresh", "ready_ms", "ms"),
    ("Memory at rest", "idle", "mib", "MiB"),
    ("`acks=all` on disk (Kafka: `flush.messages=1`), one record a request, 200 connections", "one-200-synced", "requests_s", "requests/s"),
    ("The same in the page cache (Kafka's default; Headwater: `headwater.acks.all=memory`)", "one-200-memory", "requests_s", "requests/s"),
    ("Restart with 10,000 partitions after `kill -9`", "partitions-10000", "killed_s", "s"),
]
# The manual's figures of one node, in the same form. They include the kinds of load in which Kafka is better.
MANUAL = [
    ("Start on an empty directory until clients are served", "start-fresh", "ready_ms", "ms"),
    ("Memory at rest", "idle", "mib", "MiB"),
    ("Restart with 10,000 partitions after `kill -9`", "partitions-10000", "killed_s", "s"),
    ("One record a request, 200 connections, on disk", "one-200-synced", "requests_s", "requests/s"),
    ("The same in memory", "one-200-memory", "requests_s", "requests/s"),
    ("Batches of 17 KB to 6 partitions, defaults", "dirty-160-6", "mb_s", "MB/s"),
    ("Batches of 70 KB to 64 partitions, defaults", "dirty-640-64", "mb_s", "MB/s"),
    ("Batches of 1 MB, in memory", "batch-1m-memory", "mb_s", "MB/s"),
    ("Their p99 latency at full speed", "batch-1m-memory", "p99", "µs"),
    ("Their p99 latency at 100 MB/s", "equal-1m-memory", "p99", "µs"),
    ("Compression with lz4 in the broker, `acks=1`", "lz4-broker", "mb_s", "MB/s"),
    ("End-to-end p99 latency at 1,000 records/s, on disk", "e2e-synced", "p99", "µs"),
    ("Transactions of 100 producers, on disk", "transaction-100-synced", "transactions_s", "commits/s"),
    ("Java's `kafka-consumer-perf-test`, 100 B", "tool-consumer", "records_s", "records/s"),
    ("Java's `kafka-e2e-latency`, p99, in memory", "tool-e2e", "p99_ms", "ms"),
]


def values(results, subject, row, key):
    runs = results.get(subject, {}).get("runs", {}).get(row.id, [])
    return [run[key] for run in runs if key in run]


def median(results, subject, row, key):
    found = values(results, subject, row, key)
    return statistics.median(found) if found else None


def number(value):
    if value is None:
        return "–"
    if value >= 100:
        return f"{value:,.0f}"
    return f"{value:.1f}" if value >= 10 else f"{value:.2f}"


def spread(found):
    """Median, and the least and the most where there are several runs."""
    if not found:
        return "–"
    text = number(statistics.median(found))
    return text if len(found) < 2 else f"{text} ({number(min(found))}–{number(max(found))})"


def verdict(figure, ours, theirs, context):
    if figure.target is None or ours is None:
        return None
    return figure.target.reached(ours, theirs, context)


def context_of(results: dict, row: Row, figure: Figure) -> dict:
    """What targets may refer to: facts of the machine, as `floor` the bare server's figure, and as `baseline` that of the row's baseline."""
    ours = results.get("headwater", {})
    found = [run[figure.key] for run in ours.get("floor", {}).get(row.id, []) if figure.key in run]
    baseline = next((median(results, "headwater", other, figure.key) for other in ALL if other.id == row.baseline), None)
    return ours.get("context", {}) | {"floor": statistics.median(found) if found else None, "baseline": baseline}


def lines(results, full):
    """(row, cells) of each figure; without `full` only figures that have a target or belong to a row without any."""
    for section in SECTIONS:
        for row in (row for row in ALL if row.section == section and row.figures):
            any_target = any(figure.target for figure in row.figures)
            for place, figure in enumerate(row.figures):
                if not full and any_target and figure.target is None:
                    continue
                if not full and not any_target and place > 1:
                    continue
                theirs, ours = (values(results, subject, row, figure.key) for subject in ("kafka", "headwater"))
                if not ours and not theirs:
                    continue
                show = spread if full else lambda found: number(statistics.median(found)) if found else "–"
                their, our = (statistics.median(found) if found else None for found in (theirs, ours))
                reached = verdict(figure, our, their, context_of(results, row, figure))
                mark = "" if figure.target is None else figure.target.text + {True: " reached", False: " **missed**", None: ""}[reached]
                yield section, row, figure, [show(theirs), show(ours), ratio(our, their), mark], reached


def ratio(ours, theirs):
    """Headwater's share of Kafka's figure."""
    if not ours or not theirs:
        return "–"
    share = ours / theirs
    return f"{share:.2f}×" if share >= 0.1 else f"1/{1 / share:,.0f}"


def headlines(results):
    """(words, Headwater, Apache Kafka) of the few figures that stand at the front."""
    rows = {row.id: row for row in ALL}
    show = lambda subject, row, key, unit: f"{number(median(results, subject, rows[row], key))} {unit}"
    return [(words, show("headwater", row, key, unit), show("kafka", row, key, unit)) for words, row, key, unit in HEADLINES]


def manual_table(results: dict) -> str:
    """The manual's figures of one node. Headwater's figure is bold where Kafka's is better."""
    rows = {row.id: row for row in ALL}
    row_ids = [row_id for _, row_id, *_ in MANUAL]
    out = [f"| Load | Headwater | {kafka_name(results, row_ids)} | Name |", "| --- | ---: | ---: | --- |"]

    for words, row_id, key, unit in MANUAL:
        ours, theirs = (median(results, subject, rows[row_id], key) for subject in ("headwater", "kafka"))
        if ours is None or theirs is None:
            raise SystemExit(f"the manual needs the row {row_id} of both brokers; combine the results of several runs with --from")

        [figure] = (figure for figure in rows[row_id].figures if figure.key == key)
        bold = "**" if (ours < theirs if figure.higher else ours > theirs) else ""
        note = " (the JVM's CPU time had not settled)" if results["kafka"].get("settled", {}).get(row_id) is False else ""
        out.append(f"| {words} | {bold}{number(ours)} {unit}{bold} | {number(theirs)} {unit}{note} | `{row_id}` |")

    # A reader needs the day and the machine. `bench/measured.json` keeps each run's time and rounds.
    runs = sorted({re.sub(r" \d\d:\d\d UTC| \(\d+ rounds?\)", "", run_of(results, row_id)) for row_id in row_ids})
    return "\n".join([*out, "", f"Measured {', and '.join(runs)}.", ""])


def run_of(results: dict, row_id: str) -> str:
    """The time and the machine of the run that measured a row."""
    about = results["about"]
    return about.get("later", {}).get(row_id, f"{about['time']} on {about['machine']}")


def kafka_name(results: dict, row_ids: Iterable[str]) -> str:
    """Apache Kafka with the versions that these rows were measured with. Results that record no version are of 4.3.1."""
    theirs = results.get("kafka", {})
    versions = {theirs.get("versions", {}).get(row_id, "4.3.1") for row_id in row_ids if row_id in theirs.get("runs", {})}
    return f"Apache Kafka {' and '.join(sorted(versions))}".strip()


def runs_of(results: dict, section: str) -> str:
    """Names the run of a table, and each row that is from another one."""
    rows = {row.id: row for title, row, *_ in lines(results, True) if title == section}
    usual = statistics.mode(run_of(results, row_id) for row_id in rows)
    others = [f' The row "{row.name}" ({row.promise.text}) was measured {run_of(results, row.id)}.'.replace(" (–)", "")
              for row in rows.values() if run_of(results, row.id) != usual]
    unsettled = [f' The JVM\'s CPU time had not settled for "{row.name}" ({row.promise.text}).'.replace(" (–)", "")
                 for row in rows.values() if results.get("kafka", {}).get("settled", {}).get(row.id) is False]
    return f"Measured {usual}.{''.join(others + unsettled)}"


def table(results, full=False):
    out, last_section, last_row = [], None, None
    heads = ["load", "acks", "figure", "Apache Kafka", "Headwater", "ratio", "target", "what bounds it"]
    rule = ["---:" if head in ("Apache Kafka", "Headwater", "ratio") else "---" for head in heads]
    for section, row, figure, cells, reached in lines(results, full):
        if section != last_section:
            title = f"**{section}**"
            kafka = kafka_name(results, (row.id for row in ALL if row.section == section))
            out += ["", title, "", runs_of(results, section), "", f"| {' | '.join(heads)} |".replace("Apache Kafka", kafka), f"| {' | '.join(rule)} |"]
        again = row is last_row
        bound = "; ".join(filter(None, ["" if again else row.bound, "" if again else spent(results, row), floor(results, row, figure)]))
        cells = ["" if again else row.name, "" if again else row.promise.text, figure.label, *cells, bound]
        out.append("| " + " | ".join(cells) + " |")
        last_section, last_row = section, row
    failures = [f"- {subject}, {id}: {why.splitlines()[0][:200] if why else '?'}" for subject in ("kafka", "headwater")
                for id, why in results.get(subject, {}).get("failures", {}).items()]
    if failures:
        out += ["", "Not measured, because it failed:", "", *failures]
    return "\n".join(out[1:])


def against(results):
    """An earlier binary beside this one: every figure, and the middle of all ratios, where more than 1 is better."""
    out, gains = ["| load | acks | figure | earlier | now | now over earlier |", "| --- | --- | --- | ---: | ---: | ---: |"], []
    for row in ALL:
        for figure in row.figures:
            before, now = (values(results, subject, row, figure.key) for subject in ("earlier", "headwater"))
            if not before or not now:
                continue
            share = statistics.median(now) / max(statistics.median(before), 1e-9)
            gains.append(share if figure.higher else 1 / max(share, 1e-9))
            out.append(f"| {row.name} | {row.promise.text} | {figure.label} | {spread(before)} | {spread(now)} | {share:.2f}× |")
    middle = f"{len(gains)} figures; in the middle this binary is {statistics.median(gains):.2f} times as good." if gains else "Nothing was measured."
    failures = [f"- Failed: {subject}, {id}: {why}" for subject in ("earlier", "headwater") for id, why in results[subject]["failures"].items()]
    return "\n".join([*out, "", middle, *failures])


def spent(results, row):
    """What the broker's processor time went into, where the row misses a target."""
    verdicts = (verdict(figure, *(median(results, subject, row, figure.key) for subject in ("headwater", "kafka")), context_of(results, row, figure))
                for figure in row.figures)
    shares = results.get("headwater", {}).get("profiles", {}).get(row.id)
    return f"its CPU: {profiles.words(shares)}" if shares and False in verdicts else ""


def floor(results, row, figure):
    """What a server that only reads, writes to a file and answers takes for the same, or who only keeps time."""
    found = context_of(results, row, figure)["floor"]
    return "" if found is None else f"{row.floor}: {number(found)}"


def count(results):
    """(reached, missed)"""
    verdicts = [reached for *_, reached in lines(results, True)]
    return verdicts.count(True), verdicts.count(False)


def cores(results):
    """Who used the machine's cores in each load: what a row is bounded by can be seen here."""
    out = ["| load | acks | Apache Kafka: broker / load / others | Headwater: broker / load / others |", "| --- | --- | --- | --- |"]
    for row in LOADS:
        cells = []
        for subject in ("kafka", "headwater"):
            found = values(results, subject, row, "cores")
            cells.append(" / ".join(f"{statistics.median(run[place] for run in found):.2f}" for place in range(3)) if found else "–")
        if cells != ["–", "–"]:
            out.append("| " + " | ".join([row.name, row.promise.text, *cells]) + " |")
    return "\n".join(out)


def write_between(path, name, text):
    """Replaces what stands between the marks `name` of a page."""
    begin, end = f"<!-- {name}:begin -->\n", f"<!-- {name}:end -->"
    with open(path) as file:
        before, rest = file.read().split(begin)
    with open(path, "w") as file:
        file.write(before + begin + text + end + rest.split(end)[1])
