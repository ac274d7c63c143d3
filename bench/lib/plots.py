"""Plots of the results as SVG, without any library."""
import math
import os
import statistics

from report import ALL, kafka_name, median, values

COLORS = {"kafka": "#9a9a9a", "headwater": "#1565c0"}
NAMES = {"kafka": "Apache Kafka", "headwater": "Headwater"}
# (row, figure, label). The figure says whether more is better. Rows in which Apache Kafka is better belong here too.
RATIOS = [
    ("start-fresh", "ready_ms", "time from the first start until ready"), ("idle", "mib", "memory at rest"), ("loaded", "mib", "memory under load"),
    ("one-1-leader", "cpu_request", "single records, acks=1: CPU per request"), ("one-1-leader", "p50", "single records, acks=1: p50 latency"),
    ("one-1-leader", "p99", "single records, acks=1: p99 latency"),
    ("one-200-memory", "requests_s", "single records, 200 connections, both in page cache: throughput"),
    ("one-200-synced", "requests_s", "single records, 200 connections, both synced: throughput"),
    ("batch-17k-leader", "cpu_gb", "17 KB batches, acks=1: CPU per GB"), ("batch-17k-leader", "mb_s", "17 KB batches, acks=1: throughput"),
    ("batch-17k-leader", "p99", "17 KB batches, acks=1: p99 latency at that throughput"),
    ("batch-1m-leader", "cpu_gb", "1 MB batches, acks=1: CPU per GB"), ("batch-1m-leader", "mb_s", "1 MB batches, acks=1: throughput"),
    ("batch-1m-leader", "p99", "1 MB batches, acks=1: p99 latency at that throughput"),
    ("batch-70k-synced", "mb_s", "70 KB batches, both synced: throughput"),
    ("dirty-640-6", "mb_s", "70 KB batches, only Headwater synced: throughput"), ("dirty-640-6", "p99", "70 KB batches, only Headwater synced: p99 latency"),
    ("fetch-1m", "cpu_gb", "fetches of 1 MiB: CPU per GB"), ("fetch-1m", "mb_s", "fetches of 1 MiB: throughput"),
    ("fetch-small", "cpu_request", "small fetches: CPU per request"), ("e2e-memory", "p99", "producer to consumer, both in page cache: p99 latency"),
    ("lz4-kept", "cpu_gb", "lz4 by the producer, acks=1: CPU per GB"), ("lz4-broker", "cpu_gb", "lz4 by the broker, acks=1: CPU per GB"),
    ("compaction", "cpu_gb", "compaction: CPU per GB"), ("partitions-10000", "created_s", "10,000 partitions: time to create"),
    ("partitions-10000", "mib", "10,000 partitions: memory"), ("partitions-10000", "clean_s", "10,000 partitions: clean restart"),
    ("partitions-10000", "killed_s", "10,000 partitions: restart after kill -9"),
]


def svg(width, height, title, parts):
    head = (f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" width="{width}" height="{height}" '
            f'font-family="system-ui, sans-serif" font-size="12" role="img"><title>{title}</title>'
            f'<rect width="{width}" height="{height}" fill="#ffffff"/>'
            f'<text x="12" y="22" font-size="15" font-weight="600" fill="#222">{title}</text>')
    return head + "".join(parts) + "</svg>\n"


def text(x, y, words, anchor="start", color="#333"):
    words = words.replace("&", "&amp;").replace("<", "&lt;")
    return f'<text x="{x:.1f}" y="{y:.1f}" text-anchor="{anchor}" fill="{color}">{words}</text>'


def line(x1, y1, x2, y2, color="#ddd", width=1):
    return f'<line x1="{x1:.1f}" y1="{y1:.1f}" x2="{x2:.1f}" y2="{y2:.1f}" stroke="{color}" stroke-width="{width}"/>'


def decades(low, high):
    """Round numbers that cover both, for an axis of powers of ten."""
    return [10.0 ** power for power in range(math.floor(math.log10(low)), math.ceil(math.log10(high)) + 1)]


def ratios(results):
    """How many times better than Kafka, on an axis of powers of ten."""
    rows = {row.id: row for row in ALL}
    bars = []
    for id, key, words in RATIOS:
        figure = next((figure for figure in rows[id].figures if figure.key == key), None)
        theirs, ours = (median(results, subject, rows[id], key) for subject in ("kafka", "headwater"))
        if figure and theirs and ours:
            bars.append((words, ours / theirs if figure.higher else theirs / ours))
    if not bars:
        return None
    marks = decades(min(0.5, min(times for _, times in bars)), max(10.0, max(times for _, times in bars)))
    left, right, top, step = 420, 850, 52, 20
    span = math.log10(marks[-1] / marks[0])
    place = lambda times: left + math.log10(times / marks[0]) / span * (right - left)
    bottom = top + step * len(bars)
    parts = []
    for mark in marks:
        parts += [line(place(mark), top - 6, place(mark), bottom, "#888" if mark == 1 else "#ddd"), text(place(mark), top - 10, f"{mark:g}×", "middle")]
    for number, (words, times) in enumerate(bars):
        y = top + number * step
        begin, end = sorted((place(1), place(times)))
        color = COLORS["headwater"] if times >= 1 else "#c62828"
        parts += [text(left - 8, y + 13, words, "end"), f'<rect x="{begin:.1f}" y="{y + 3}" width="{max(end - begin, 1):.1f}" height="13" fill="{color}"/>',
                  text(end + 5, y + 13, f"{times:.2f}×" if times < 1 else f"{times:.1f}×" if times < 100 else f"{times:,.0f}×")]
    parts.append(text(left, bottom + 20, "factor, logarithmic; left of 1× Apache Kafka is better"))
    return svg(900, bottom + 34, f"How many times better Headwater is than {kafka_name(results, (row for row, *_ in RATIOS))}", parts)


def chart(title, x_label, y_label, marks_x, series, log_x):
    """Lines over an axis of powers of ten; `series`: (name, color, dash, [(x, y)])."""
    points = [y for _, _, _, row in series for _, y in row if y > 0]
    if not points:
        return None
    left, right, top, bottom = 80, 600, 62, 338
    marks = decades(min(points), max(points))
    y_at = lambda y: bottom - math.log10(max(y, marks[0]) / marks[0]) / math.log10(marks[-1] / marks[0]) * (bottom - top)
    first, last = marks_x[0][0], marks_x[-1][0]
    scale = math.log10 if log_x else float
    x_at = lambda x: left + (scale(x) - scale(first)) / (scale(last) - scale(first)) * (right - left)
    parts = [text(left, bottom + 38, x_label), text(12, top - 18, f"{y_label}, logarithmic")]
    for mark in marks:
        parts += [line(left, y_at(mark), right, y_at(mark)), text(left - 6, y_at(mark) + 4, f"{mark:,.0f}" if mark >= 1 else f"{mark:g}", "end")]
    for x, words in marks_x:
        parts += [line(x_at(x), top, x_at(x), bottom), text(x_at(x), bottom + 18, words, "middle")]
    for number, (name, color, dash, row) in enumerate(series):
        path = " ".join(f"{x_at(x):.1f},{y_at(y):.1f}" for x, y in row)
        parts.append(f'<polyline points="{path}" fill="none" stroke="{color}" stroke-width="2" stroke-dasharray="{dash}"/>')
        parts += [f'<circle cx="{x_at(x):.1f}" cy="{y_at(y):.1f}" r="3" fill="{color}"/>' for x, y in row]
        y = top + 14 + number * 18
        parts += [f'<line x1="{right + 14}" y1="{y}" x2="{right + 44}" y2="{y}" stroke="{color}" stroke-width="2" stroke-dasharray="{dash}"/>', text(right + 50, y + 4, name)]
    return svg(900, bottom + 52, title, parts)


def latencies(results, modes, title):
    """`modes`: (row, name of its mode, dash)."""
    rows = {row.id: row for row in ALL}
    quantiles = [(1, "p50"), (2, "p95"), (3, "p99"), (4, "p99.9"), (5, "max")]
    series = []
    for subject in ("kafka", "headwater"):
        for id, mode, dash in modes:
            if runs := values(results, subject, rows[id], "latency"):
                points = [(x, max(1, statistics.median(run[x - 1] for run in runs)) / 1000) for x, _ in quantiles]
                series.append((f"{NAMES[subject]}, {mode}", COLORS[subject], dash, points))
    return chart(title, "percentile", "latency in ms", quantiles, series, False)


def failover(pauses: list[tuple[str, float, float]]) -> str:
    """`pauses`: (failure, Apache Kafka's pause, Headwater's), in milliseconds."""
    left, right, top, step = 270, 780, 62, 44
    seconds = math.ceil(max(max(theirs, ours) for _, theirs, ours in pauses) / 2000) * 2
    bottom, per_ms = top + step * len(pauses), (right - left) / seconds / 1000
    parts = [text(12, 40, "Three nodes, acks=all, default timeouts. Headwater syncs to disk; Apache Kafka acknowledges from its page cache."),
             text(left, bottom + 36, "seconds without an acknowledgement on a partition that the broker led")]
    for second in range(0, seconds + 1, 2):
        x = left + second * 1000 * per_ms
        parts += [line(x, top - 6, x, bottom), text(x, bottom + 16, str(second), "middle")]
    for number, (failure, *both) in enumerate(pauses):
        parts.append(text(left - 8, top + number * step + 20, failure, "end"))
        for place, (subject, ms) in enumerate(zip(("kafka", "headwater"), both)):
            y = top + number * step + place * 16
            parts += [f'<rect x="{left}" y="{y}" width="{max(ms * per_ms, 1):.1f}" height="14" fill="{COLORS[subject]}"/>',
                      text(left + ms * per_ms + 5, y + 11, f"{NAMES[subject]}: {ms:,.0f} ms")]
    return svg(940, bottom + 50, "Failover: how long writes pause", parts)


def dirty(results):
    rows = {row.id: row for row in ALL}
    series = []
    for subject, promise in (("kafka", "page cache"), ("headwater", "synced")):
        for records, words, dash in ((160, "17 KB", "0"), (640, "70 KB", "6 4")):
            found = [(count, median(results, subject, rows[f"dirty-{records}-{count}"], "mb_s")) for count in (1, 6, 64, 1000)]
            found = [(count, value) for count, value in found if value]
            if found:
                series.append((f"{NAMES[subject]}, {promise}, {words}", COLORS[subject], dash, found))
    marks = [(1, "1"), (6, "6"), (64, "64"), (1000, "1,000")]
    return chart("Batches with acks=all, 30 requests in flight", "partitions that are written to, logarithmic", "throughput in MB/s", marks, series, True)


def write(results, directory):
    """Writes what can be drawn and returns [(file name, words)]."""
    os.makedirs(directory, exist_ok=True)
    written = []
    for name, words, drawn in (
            ("ratios.svg", "How many times better than Apache Kafka", ratios(results)),
            ("latency.svg", "Latency of one record, open loop",
             latencies(results, [("open-1-memory", "page cache", "0")], "Produce latency at 1,000 records/s, acks=all, open loop")),
            ("end-to-end.svg", "End-to-end latency",
             latencies(results, [("e2e-synced", "synced", "0"), ("e2e-memory", "page cache", "6 4")],
                       "Producer to consumer at 1,000 records/s, acks=all")),
            ("partitions.svg", "Synced batches over many partitions", dirty(results))):
        if drawn:
            with open(os.path.join(directory, name), "w") as file:
                file.write(drawn)
            written.append((name, words))
    return written
