"""Transactions as kafka-python speaks them; checks.py registers the checks of lib/transactions.py with it."""
from checks import BOOTSTRAP
from kafka import KafkaProducer, TopicPartition, errors
from kafka.structs import OffsetAndMetadata

SECONDS = 30


class Writer:
    """See lib/transactions.py."""

    def __init__(self, id, timeout_ms):
        self.producer = KafkaProducer(bootstrap_servers=BOOTSTRAP, transactional_id=id, transaction_timeout_ms=timeout_ms)
        self.producer.init_transactions()

    def begin(self):
        self.producer.begin_transaction()

    def send(self, topic, partition, key, values):
        for sent in [self.producer.send(topic, value, key, partition=partition) for value in values]:
            sent.get(SECONDS)

    def add_offset(self, member, topic, offset):
        self.producer.send_offsets_to_transaction({TopicPartition(topic, 0): OffsetAndMetadata(offset, "", -1)}, member.consumer.group_metadata())

    def commit(self):
        self.producer.commit_transaction()

    def abort(self):
        self.producer.abort_transaction()

    def close(self):
        self.producer.close(timeout=5)

    @staticmethod
    def is_fenced(error):
        return isinstance(error, (errors.ProducerFencedError, errors.InvalidProducerEpochError))
