"""Transactions as aiokafka speaks them, from code that is not asynchronous; checks.py registers the checks of lib/transactions.py with it."""
import asyncio

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, TopicPartition, errors
from checks import BOOTSTRAP

SECONDS = 40
_loop = asyncio.new_event_loop()


def wait(awaitable):
    return _loop.run_until_complete(asyncio.wait_for(awaitable, SECONDS))


async def made(client, **config):
    """A client that is made and started where its loop runs."""
    one = client(bootstrap_servers=BOOTSTRAP, **config)
    await one.start()
    return one


class Writer:
    """See lib/transactions.py."""

    def __init__(self, id, timeout_ms):
        self.producer = wait(made(AIOKafkaProducer, transactional_id=id, transaction_timeout_ms=timeout_ms))

    def begin(self):
        wait(self.producer.begin_transaction())

    def send(self, topic, partition, key, values):
        async def all_of_them():
            for sent in [await self.producer.send(topic, value, key, partition=partition) for value in values]:
                await sent
        wait(all_of_them())

    def add_offset(self, member, topic, offset):
        wait(self.producer.send_offsets_to_transaction({TopicPartition(topic, 0): offset}, member.group))

    def commit(self):
        wait(self.producer.commit_transaction())

    def abort(self):
        wait(self.producer.abort_transaction())

    def close(self):
        wait(self.producer.stop())

    @staticmethod
    def is_fenced(error):
        return isinstance(error, errors.ProducerFenced)


class Member:
    """As much of lib/groups.py's adapter as transactions need."""

    def __init__(self, group, topic):
        self.group, self.topic = group, topic
        self.consumer = wait(made(AIOKafkaConsumer, group_id=group, enable_auto_commit=False, auto_offset_reset="earliest"))
        self.consumer.subscribe([topic])

    def poll(self):
        found = wait(self.consumer.getmany(timeout_ms=100))
        return [(record.partition, record.offset, record.value) for records in found.values() for record in records]

    def close(self):
        wait(self.consumer.stop())
