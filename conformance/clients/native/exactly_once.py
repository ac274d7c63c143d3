"""The example exactly_once is killed while records come. Its output has each of them once, in order, for a reader of committed records.

    exactly_once.py PROGRAM TOPIC       with the broker in $BOOTSTRAP; says what went wrong, or nothing
"""
import os
import select
import subprocess
import sys
import threading
import time

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

PROGRAM, SOURCE, TARGET = sys.argv[1], f"{sys.argv[2]}-from", f"{sys.argv[2]}-to"
SETTINGS = {"bootstrap.servers": os.environ["BOOTSTRAP"], "log_level": 0}
# How long after a commit each kill comes: in different steps of the next transaction.
DELAYS_S = [0, 0.003, 0.007, 0.015, 0.04]
PATIENCE_S = 60


def feed(written, enough):
    producer = Producer({**SETTINGS, "enable.idempotence": True, "linger.ms": 1})
    while not enough.wait(0.002):
        producer.produce(SOURCE, f"drop {len(written)}")
        written.append(f"DROP {len(written)}".encode())
    producer.flush(PATIENCE_S)


def start():
    return subprocess.Popen([PROGRAM, SOURCE, TARGET, SOURCE], stdout=subprocess.PIPE, bufsize=0)


def kill_after_a_commit(delay_s):
    copy, said = start(), b""
    try:
        while b"committed\n" not in said:
            assert copy.stdout
            more = select.select([copy.stdout], [], [], PATIENCE_S)[0] and copy.stdout.read(4096)
            if not more:
                raise SystemExit(f"it commits nothing, and says {said!r}")
            said += more
        time.sleep(delay_s)
    finally:
        copy.kill()
        copy.wait()


def copied(last):
    """The committed output up to the value `last`, which one more run writes."""
    reader = Consumer({**SETTINGS, "group.id": "none", "enable.auto.commit": False, "isolation.level": "read_committed",
                       "fetch.wait.max.ms": 50})
    reader.assign([TopicPartition(TARGET, 0, 0)])
    copy, found, end = start(), [], time.monotonic() + PATIENCE_S
    try:
        while last not in found and time.monotonic() < end:
            found += [one.value() for one in reader.consume(10_000, 0.1) if not one.error()]
    finally:
        copy.kill()
        copy.wait()
    reader.close()
    return found


def main():
    admin = AdminClient(SETTINGS)
    for done in admin.create_topics([NewTopic(name, 1, 1) for name in (SOURCE, TARGET)]).values():
        done.result(PATIENCE_S)
    written: list[bytes] = []
    enough = threading.Event()
    feeder = threading.Thread(target=feed, args=(written, enough))
    feeder.start()
    try:
        for delay_s in DELAYS_S:
            kill_after_a_commit(delay_s)
        time.sleep(0.1)  # the last record is one that no killed run has seen
    finally:
        enough.set()
        feeder.join()
    found = copied(written[-1])
    if found != written:
        raise SystemExit(f"{len(found)} records, {len(set(found))} different ones, for {len(written)}")


main()
