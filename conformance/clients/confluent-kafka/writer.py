"""Transactions as librdkafka speaks them; checks.py registers the checks of lib/transactions.py with it."""
from checks import BOOTSTRAP, equal
from confluent_kafka import KafkaError, KafkaException, Producer, TopicPartition

SECONDS = 30


class Writer:
    """See lib/transactions.py."""

    def __init__(self, id, timeout_ms):
        self.producer = Producer({"bootstrap.servers": BOOTSTRAP, "transactional.id": id, "transaction.timeout.ms": timeout_ms})
        self.producer.init_transactions(SECONDS)

    def begin(self):
        self.producer.begin_transaction()

    def send(self, topic, partition, key, values):
        errors = []
        for value in values:
            self.producer.produce(topic, value, key, partition, on_delivery=lambda error, _: errors.append(error))
        self.producer.flush(SECONDS)
        equal(len(errors), len(values), "answers")
        for error in errors:
            if error:
                raise KafkaException(error)

    def add_offset(self, member, topic, offset):
        self.producer.send_offsets_to_transaction([TopicPartition(topic, 0, offset)], member.consumer.consumer_group_metadata(), SECONDS)

    def commit(self):
        self.producer.commit_transaction(SECONDS)

    def abort(self):
        self.producer.abort_transaction(SECONDS)

    def close(self):
        self.producer.close()

    @staticmethod
    def is_fenced(error):
        return isinstance(error, KafkaException) and error.args[0].code() in (KafkaError._FENCED, KafkaError.PRODUCER_FENCED)
