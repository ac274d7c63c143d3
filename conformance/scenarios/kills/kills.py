"""kill -9 under load: nothing acknowledged may be lost, doubled or out of order.

    kills.py headwater|apache COUNT DIR

An idempotent acks=all producer (librdkafka, retrying across restarts) writes numbered records to four partitions and remembers
what was acknowledged with its offset. COUNT times the broker is killed in the middle of it and started again on the same
directory; a kill counts only when records were acknowledged since the one before. In the end everything is read, by `lean verify`,
which reads millions of records in seconds.
"""
from array import array
import os
import random
import sys
import time

from confluent_kafka import Producer

from harness.broker import Broker
from load import Load, Results, create, judge, verdict

PARTITIONS = 4


def verify(bootstrap, topic, acknowledged, directory):
    return verdict(judge(bootstrap, topic, acknowledged, directory))


# What a partition may hold when ten numbers were acknowledged at the offsets 0 to 9.
PLANTED = {
    "nothing": range(10),
    "a lost end": range(9),
    "a lost middle": [0, 1, 2, 4, 5, 6, 7, 8, 9],
    "a double": [*range(10), 9],
    "a swap": [0, 1, 2, 4, 3, 5, 6, 7, 8, 9],
}


def not_found(bootstrap, directory):
    """A judge that finds nothing wrong in planted damage is no judge: the names of what it did not find."""
    producer, blind = Producer({"bootstrap.servers": bootstrap, "linger.ms": 20}), []
    for number, (what, stored) in enumerate(PLANTED.items()):
        topic = f"planted-{number}"
        create(bootstrap, topic, 1)
        for value in stored:
            producer.produce(topic, b"%d planted" % value, partition=0)
        producer.flush(30)
        wrong, _ = verify(bootstrap, topic, [array("q", range(10))], directory)
        if bool(wrong) != (what != "nothing"):
            blind.append(f"{what}: {wrong or 'not found'}")
    return blind


def kill_and_restart(broker, load, count):
    """Returns how many of the kills hit a broker that had acknowledged something since the one before."""
    restarts, under_load = [], 0
    for number in range(count):
        before, end = load.count, time.monotonic() + 60
        while load.count == before and time.monotonic() < end:
            time.sleep(0.005)
        time.sleep(random.uniform(0.1, 0.8))
        under_load += load.count > before
        broker.kill()
        restarts.append(broker.start())
    print(f"  restarts until ready: median {sorted(restarts)[count // 2] * 1000:.0f} ms, longest {max(restarts) * 1000:.0f} ms")
    return under_load


def main():
    kind, count, directory = sys.argv[1], int(sys.argv[2]), sys.argv[3]
    port = int(os.environ["PORT"])
    bootstrap, topic = f"127.0.0.1:{port}", "kills"
    broker, results = Broker(kind, directory, port), Results()
    broker.start()
    try:
        results.add("planted losses, doubles and swaps are found", "; ".join(not_found(bootstrap, directory)))
        create(bootstrap, topic, PARTITIONS)
        load = Load(bootstrap, topic, PARTITIONS)
        load.start()
        under_load = kill_and_restart(broker, load, count)
        load.stopping = True
        load.join(150)
        results.add(f"{count} kills under load", under_load != count and f"only {under_load} hit a broker that had acknowledged")
        results.add("everything sent is acknowledged in the end", getattr(load, "left", 1) and f"{getattr(load, 'left', '?')} left")
        wrong, found = verify(bootstrap, topic, load.acknowledged, directory)
        print(f"  {load.count} records acknowledged; read: {found}")
        results.add("nothing acknowledged is lost, doubled or out of order", "; ".join(load.failures[:5] + wrong))
        broker.stop()
        broker.start()
        wrong, again = verify(bootstrap, topic, load.acknowledged, directory)
        results.add("the same after a clean stop", "; ".join(wrong) or again != found and f"other records: {again}")
    finally:
        broker.stop()
    results.exit()


main()
