"""Reads what the producers have stored."""
from collections import defaultdict

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, TopicPartition
from harness.propagation import wait_for_markers
from harness.results import must

SECONDS = 120
# The brokers' settings for a quick start of transactions.
TRANSACTION_LOG = ["transaction.state.log.num.partitions=1", "transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1",
                   "offsets.topic.num.partitions=1", "offsets.topic.replication.factor=1"]


def committed_numbers(bootstrap: str, topic: str, partitions: int) -> dict[tuple[bytes, int], list[int]]:
    """The committed values of each key and partition, in offset order."""
    wait_for_markers(bootstrap)
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "unused", "enable.auto.commit": False, "enable.partition.eof": True})
    consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING) for partition in range(partitions)])

    numbers: dict[tuple[bytes, int], list[int]] = defaultdict(list)
    ended: set[int] = set()
    while len(ended) < partitions:
        message = consumer.poll(SECONDS)
        assert message is not None, f"{topic} was not read to its end"
        partition = message.partition() or 0
        if error := message.error():
            must(error.code() == KafkaError._PARTITION_EOF, str(error))
            ended.add(partition)
        else:
            numbers[message.key() or b"", partition].append(int(message.value() or b""))

    consumer.close()
    return numbers
