"""The transactional producers of the disaster's copiers.

librdkafka 2.16 cannot be used while brokers are killed. It hangs in `send_offsets_to_transaction`, without a timeout, if the group's cached
coordinator has left the cluster's metadata: https://github.com/confluentinc/librdkafka/issues/5511. kafka-python takes its place there.
"""
import time
from collections.abc import Sequence
from typing import Any

import confluent_kafka
import kafka
from workers import TIMEOUT_S, client

# A record's topic, key and value.
Output = tuple[str, bytes, bytes]
TRANSACTION_TIMEOUT_MS = 600_000


class LibrdkafkaTransactions:
    def __init__(self, bootstrap: str, name: str, reader: confluent_kafka.Consumer) -> None:
        self.reader = reader
        self.producer = confluent_kafka.Producer({**client(bootstrap), "transactional.id": name, "transaction.timeout.ms": TRANSACTION_TIMEOUT_MS,
                                                  "compression.type": "lz4"})
        self.producer.init_transactions(TIMEOUT_S)

    def write(self, records: Sequence[Output], source: str, next_offset: int) -> None:
        """Begins a transaction with the records and the group's offset in partition 0 of `source`."""
        self.producer.begin_transaction()
        for topic, key, value in records:
            self.producer.produce(topic, value, key)
        self.producer.flush(TIMEOUT_S)
        self.producer.send_offsets_to_transaction([confluent_kafka.TopicPartition(source, 0, next_offset)], self.reader.consumer_group_metadata(), TIMEOUT_S)

    def end(self, commits: bool) -> None:
        (self.producer.commit_transaction if commits else self.producer.abort_transaction)(TIMEOUT_S)

    def close(self) -> None:
        self.producer.flush(TIMEOUT_S)


def retry_after_refused_connections(network: Any) -> None:
    """Corrects kafka-python 3.0.12. Its sender retries a transactional request if `await_ready` returns False, but that method raises an exception
    instead. The sender then drops the request, and its caller waits forever."""
    await_ready = network.await_ready

    def is_ready(node_id: int, timeout_ms: int) -> bool:
        try:
            return bool(await_ready(node_id, timeout_ms))
        except kafka.errors.KafkaConnectionError:
            time.sleep(0.1)
            return False

    network.await_ready = is_ready


class KafkaPythonTransactions:
    def __init__(self, bootstrap: str, name: str) -> None:
        self.group = name
        self.producer = kafka.KafkaProducer(bootstrap_servers=bootstrap, transactional_id=name, transaction_timeout_ms=TRANSACTION_TIMEOUT_MS,
                                            compression_type="lz4", linger_ms=5, reconnect_backoff_max_ms=1_000)
        retry_after_refused_connections(self.producer._sender._client)
        self.producer.init_transactions()

    def write(self, records: Sequence[Output], source: str, next_offset: int) -> None:
        self.producer.begin_transaction()
        for topic, key, value in records:
            self.producer.send(topic, value, key)
        self.producer.flush(TIMEOUT_S)
        self.producer.send_offsets_to_transaction({kafka.TopicPartition(source, 0): kafka.OffsetAndMetadata(next_offset, "", -1)}, self.group)

    def end(self, commits: bool) -> None:
        (self.producer.commit_transaction if commits else self.producer.abort_transaction)()

    def close(self) -> None:
        self.producer.close(TIMEOUT_S)
