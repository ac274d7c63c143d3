"""The inputs: many records in a few topics, or many topics, groups and schemas."""
import json
from collections.abc import Iterable
from datetime import UTC, datetime

from confluent_kafka import ConsumerGroupTopicPartitions, Producer, TopicPartition
from confluent_kafka.admin import NewTopic
from harness.results import must
from measuring import Site

START_MS = 1_700_000_000_000
EVENTS_OF_KEY = 10
# A job that writes or reads single records does so this many times.
REPEATS = 20
FIELDS = {"id": "long", "page": "string", "customer": "long", "amount": "long", "price": "double", "country": "string", "note": "string"}
COLUMNS = "id BIGINT, page VARCHAR, customer BIGINT, amount BIGINT, price DOUBLE PRECISION, country VARCHAR, note VARCHAR"
LETTER = [("__connect.errors.topic", b"orders"), ("__connect.errors.exception.class.name", b"DataException")]


def order(number: int) -> dict[str, object]:
    """Every tenth order has the amount 5."""
    return {"id": number, "page": f"page-{number * 7 % 10}", "customer": number * 7919 % 1_000_003, "amount": number % 10, "price": number % 89 + 0.25,
            "country": f"c{number % 50}", "note": f"order number {number} of the shop"}


def compact(value: object) -> str:
    return json.dumps(value, separators=(",", ":"))


def avro_schema(fields: dict[str, str]) -> str:
    return compact({"type": "record", "name": "Order", "fields": [{"name": name, "type": kind} for name, kind in fields.items()]})


def write_lines(site: Site, name: str, lines: Iterable[str]) -> None:
    with open(site.directory / name, "w") as file:
        file.writelines(f"{line}\n" for line in lines)


def produce(site: Site, topic: str, records: Iterable[tuple[str, str]], partitioner: str = "murmur2", *, are_letters: bool = False) -> None:
    """The timestamps are a second apart."""
    producer = Producer({"bootstrap.servers": site.node.bootstrap, "partitioner": partitioner, "linger.ms": 50, "enable.idempotence": True, "log_level": 0})
    for number, (key, value) in enumerate(records):
        producer.produce(topic, value, key, timestamp=START_MS + 1000 * number, headers=list(LETTER) if are_letters else [])
        if number % 20_000 == 19_999:
            producer.flush()
    must(producer.flush(120) == 0, f"{topic} is incomplete")


class RecordSite(Site):
    """`$N` orders in each of several forms. A key has ten of them, and each time range as many as the small input."""

    def load(self) -> None:
        count, wide, in_range = self.count(500) * 10, self.count(20) * 10, self.count(500) * 10 // self.factor
        self.variables |= {name: str(value) for name, value in {"N": count, "TENTH": count // 10, "WIDE": wide, "WIDE_TENTH": wide // 10, "RANGE": in_range,
                                                                "HISTORY": EVENTS_OF_KEY, "REPEATS": REPEATS}.items()}
        for name, first in ("EARLY", 0), ("LATE", count - in_range):
            for end, second in ("SINCE", first), ("UNTIL", first + in_range):
                self.variables[f"{name}_{end}_MS"] = str(START_MS + 1000 * second)
                self.variables[f"{name}_{end}"] = f"{datetime.fromtimestamp(START_MS / 1000 + second, UTC):%FT%T}"

        keys = [f"k{number % (count // EVENTS_OF_KEY)}" for number in range(count)]
        values = [compact(order(number)) for number in range(count)]
        wide_values = [compact(order(number) | {f"field{index}": index for index in range(56)}) for number in range(wide)]
        write_lines(self, "orders.jsonl", values)
        write_lines(self, "wide.jsonl", wide_values)
        write_lines(self, "orders.csv", [",".join(FIELDS), *(",".join(map(str, order(number).values())) for number in range(count))])
        write_lines(self, "order.avsc", [avro_schema(FIELDS)])

        self.sh("headwater topics create orders wide letters avro -c retention.ms=-1; headwater topics create latest live:1 -c cleanup.policy=compact;"
                "headwater topics create events -c retention.ms=-1 -c headwater.key.versions=true")
        for topic in "orders", "events", "letters":
            produce(self, topic, zip(keys, values, strict=True), are_letters=topic == "letters")
        produce(self, "wide", zip(keys, wide_values, strict=False))
        for topic in "latest", "live":
            produce(self, topic, ((f"k{number}", value) for number, value in enumerate(values)), "consistent")

        self.sh("headwater produce avro --schema order.avsc <orders.jsonl; for it in orders avro; do headwater consume $it --export >$it.export; done")
        self.variables["SCHEMA_ID"] = str(self.node.request("GET", "/registry/subjects/avro-value/versions/latest")["id"])
        for name, selection in ("PARTITION", "orders --key k0"), ("ROW_PARTITION", "latest --key k1"):
            self.variables[name] = str(json.loads(self.sh(f"headwater consume {selection} -n 1 --format json").read_text())["partition"])
        self.sh(f"psql $DATABASE -c 'CREATE TABLE purchases ({COLUMNS}, PRIMARY KEY (id))' -c '\\copy purchases FROM orders.csv CSV HEADER' -c 'VACUUM ANALYZE'")

        columns = COLUMNS.replace(" PRECISION", "")
        self.sql(f"CREATE STREAM order_stream (k STRING KEY, {columns}) WITH (KAFKA_TOPIC='orders', VALUE_FORMAT='JSON');"
                 f"CREATE STREAM event_stream (k STRING KEY, {columns}) WITH (KAFKA_TOPIC='events', VALUE_FORMAT='JSON');"
                 f"CREATE TABLE order_table (k STRING PRIMARY KEY, {columns}) WITH (KAFKA_TOPIC='latest', VALUE_FORMAT='JSON');"
                 f"CREATE TABLE live_table (k STRING PRIMARY KEY, {columns}) WITH (KAFKA_TOPIC='live', VALUE_FORMAT='JSON');")


class ClusterSite(Site):
    """`$TOPICS` topics with one record and one group each, as many tables in PostgreSQL, and `$SCHEMAS` subjects."""

    def load(self) -> None:
        topics, schemas = [f"topic{number}" for number in range(self.count(10))], self.count(50)
        self.variables |= {"TOPICS": str(len(topics)), "COLUMNS": str(len(topics) * len(FIELDS)), "SCHEMAS": str(schemas), "REPEATS": str(REPEATS)}

        for creation in self.admin.create_topics([NewTopic(name, 1, 1) for name in topics]).values():
            creation.result()
        producer = Producer({"bootstrap.servers": self.node.bootstrap, "log_level": 0})
        producer.list_topics(timeout=60)
        for name in topics:
            producer.produce(name, compact(order(1)), partition=0)
        must(producer.flush(120) == 0, "a topic has no record")

        for name in topics:
            for commit in self.admin.alter_consumer_group_offsets([ConsumerGroupTopicPartitions(f"of-{name}", [TopicPartition(name, 0, 0)])]).values():
                commit.result()
        for number in range(schemas):
            self.node.request("POST", f"/registry/subjects/subject{number}/versions", {"schema": avro_schema(FIELDS | {f"field{number}": "long"})})
        self.database.sql("".join(f"CREATE TABLE {name} ({COLUMNS});" for name in topics))
        self.sh("headwater apply --export definition")
