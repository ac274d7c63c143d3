"""Accounts as a log of events, with any number of writers.

bank.py serve              executes the commands on standard input: deposit ACCOUNT AMOUNT, withdraw ACCOUNT AMOUNT, transfer FROM TO AMOUNT
bank.py statement ACCOUNT  prints an account's history
"""
import json
import os
import random
import sys
import time
import uuid
from dataclasses import asdict, dataclass
from urllib.parse import quote
from urllib.request import Request, urlopen

from confluent_kafka import KafkaError, KafkaException, Message, Producer

TOPIC = "account-events"
# librdkafka does not reuse the sequence numbers of a refused batch, so the transaction after a refusal can fail too. Its abort renews them.
CONFLICTS = (KafkaError.INVALID_RECORD, KafkaError.OUT_OF_ORDER_SEQUENCE_NUMBER)


@dataclass(frozen=True)
class Event:
    account: str
    kind: str
    change: int


class Refused(Exception):
    """The command is invalid, and has no events."""


def events_of(command: str) -> list[Event]:
    match command.split():
        case [*_, amount] if not amount.isdecimal():
            raise Refused("the amount must be a whole number")
        case ["deposit", account, amount]:
            return [Event(account, "Deposited", int(amount))]
        case ["withdraw", account, amount]:
            return [Event(account, "Withdrawn", -int(amount))]
        case ["transfer", source, target, amount] if source != target:
            return [Event(source, "TransferSent", -int(amount)), Event(target, "TransferReceived", int(amount))]
    raise Refused("unknown command")


def load(account: str) -> tuple[int, list[Event]]:
    """An account's version and events. The broker finds them by their key."""
    events: list[Event] = []
    offset = 0
    while True:
        url = f"{os.environ['KAFKA_REST_URL']}/topics/{TOPIC}/keys/{quote(account, safe='')}?offset={offset}"
        with urlopen(Request(url, headers={"Accept": "application/vnd.kafka.json.v2+json"})) as response:
            page = json.load(response)
        events += [Event(**record["value"]) for record in page["records"]]
        if "next_offset" not in page:
            return page["version"], events
        offset = page["next_offset"]


def append(producer: Producer, events: list[Event], versions: dict[str, int]) -> bool:
    """Stores all events, or none if another writer has changed one of their accounts."""
    errors: list[KafkaError] = []

    def delivered(error: KafkaError | None, _: Message) -> None:
        if error:
            errors.append(error)

    producer.begin_transaction()
    try:
        for event in events:
            version = str(versions[event.account] + 1)
            producer.produce(TOPIC, json.dumps(asdict(event)), event.account, headers=[("headwater-version", version)], on_delivery=delivered)
        producer.commit_transaction()
        return True
    except KafkaException as failure:
        producer.flush()
        # Any other error ends the process; the next one reads the outcome from the log.
        if not any(error.code() in CONFLICTS for error in [failure.args[0], *errors]):
            raise
        producer.abort_transaction()
        return False


def execute(producer: Producer, command: str) -> str:
    events = events_of(command)
    while True:
        versions: dict[str, int] = {}
        balances: dict[str, int] = {}
        for event in events:
            versions[event.account], history = load(event.account)
            balance = sum(earlier.change for earlier in history)
            if balance + event.change < 0:
                raise Refused(f"{event.account} has only {balance}")
            balances[event.account] = balance + event.change
        if append(producer, events, versions):
            # Events become readable a moment after their commit, and the next command must see them.
            while any(load(account)[0] == version for account, version in versions.items()):
                time.sleep(0.01)
            return ", ".join(f"{account} has {balance}" for account, balance in balances.items())
        time.sleep(random.uniform(0, 0.1))


def serve() -> None:
    # The broker requires the Java client's partitioner, so that each account has one partition.
    producer = Producer({"bootstrap.servers": os.environ["BOOTSTRAP_SERVERS"], "partitioner": "murmur2_random",
                         "transactional.id": f"bank-{uuid.uuid4()}", "log_level": 2})
    producer.init_transactions(60)
    for command in map(str.strip, sys.stdin):
        try:
            print(f"{command}: {execute(producer, command)}")
        except Refused as reason:
            print(f"{command}: refused, {reason}")


def statement(account: str) -> None:
    balance = 0
    for event in load(account)[1]:
        balance += event.change
        print(f"{event.kind} {event.change:+}, balance {balance}")


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["serve"]:
            serve()
        case ["statement", name]:
            statement(name)
        case _:
            sys.exit(__doc__)
