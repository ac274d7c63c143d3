"""Whether Apache Kafka's own log accounts for every anomaly of a history.

    kafka-dump-log --print-data-log --files … | unmarked.py VERDICT

After kill -9, Apache Kafka 4.3.1 can complete a transaction without a marker in one of its partitions. The producer's next marker there then
decides about those records. Its log shows that: in the second protocol the marker has the epoch behind that of the records.
"""
import re
import sys
from collections.abc import Iterable
from pathlib import Path

BATCH = re.compile(r"producerId: (\d+) producerEpoch: (\d+) .* isTransactional: true isControl: (true|false)")
RECORD = re.compile(r"payload: (\d+)$")


def unmarked(dump: Iterable[str]) -> set[str]:
    """The values of records whose transaction has no marker of its own in their partition."""
    found: set[str] = set()
    open_transactions: dict[str, tuple[int, list[str]]] = {}
    values: list[str] = []
    for line in dump:
        if line.startswith("Dumping "):
            open_transactions.clear()
        elif batch := BATCH.search(line):
            producer, epoch, is_marker = batch[1], int(batch[2]), batch[3] == "true"
            began_in, values = open_transactions.pop(producer, (epoch, []))
            if epoch > began_in + is_marker:
                found.update(values)
                values = []
            if not is_marker:
                open_transactions[producer] = (epoch, values)
        elif record := RECORD.search(line):
            values.append(record[1])
    return found


def main() -> int:
    values = unmarked(sys.stdin)
    anomalies = [line for line in Path(sys.argv[1]).read_text().splitlines() if line.startswith("  ")]
    others = [line for line in anomalies if values.isdisjoint(re.findall(r"\d+", line))]
    print(f"Apache Kafka has left {len(values)} records without their marker; that accounts for {len(anomalies) - len(others)} anomalies")
    return 0 if anomalies and not others else 1


sys.exit(main())
