"""`lean pauses` with an application's producer: librdkafka as it comes, but idempotent. One figure for all partitions.

usage: producer.py BOOTSTRAP TOPIC PARTITIONS
"""
import select
import sys
import time

from confluent_kafka import Producer

producer = Producer({"bootstrap.servers": sys.argv[1], "enable.idempotence": True, "log_level": 0})


def write() -> float:
    """A record for each partition: the seconds until all are acknowledged."""
    begun = time.monotonic()
    errors: list[object] = []
    for partition in range(int(sys.argv[3])):
        producer.produce(sys.argv[2], bytes(100), partition=partition, on_delivery=lambda error, _: errors.append(error))
    producer.flush()
    if any(errors):
        sys.exit(f"{errors}")
    return time.monotonic() - begun


write()
print(flush=True)
longest = 0.0
while not select.select([sys.stdin], [], [], 0.01)[0]:
    longest = max(longest, write())
print(f"pause_ms={max(longest, write()) * 1000}")
