"""Generates definitions, with what Kafka's tools must print once they are applied."""
import json
import random
from dataclasses import dataclass, field
from pathlib import Path

# Each value as a file may spell it, and as a broker returns it.
TOPIC_SETTINGS = {
    "retention.ms": [("-1", "-1"), ("'0086400000'", "86400000"), ("3600000", "3600000")],
    "retention.bytes": [("-1", "-1"), ("1073741824", "1073741824")],
    "cleanup.policy": [("delete", "delete"), ("compact, delete", "compact,delete"), ("[compact]", "compact")],
    "min.cleanable.dirty.ratio": [("0.50", "0.5"), ("1e-1", "0.1")],
    "preallocate": [("FALSE", "false")],
    "unclean.leader.election.enable": [("True", "true"), ("false", "false")],
    "compression.type": [("zstd", "zstd"), ("producer", "producer")],
    "min.insync.replicas": [("1", "1")],
}
GROUP_SETTINGS = {
    "consumer.session.timeout.ms": [("050000", "50000"), ("55000", "55000")],
    "share.auto.offset.reset": [("earliest", "earliest"), ("latest", "latest")],
}
QUOTAS = {"producerByteRate": "producer_byte_rate", "consumerByteRate": "consumer_byte_rate", "requestPercentage": "request_percentage",
          "controllerMutationRate": "controller_mutation_rate"}
OPERATIONS = {"Read": "READ", "Write": "WRITE", "Describe": "DESCRIBE", "DescribeConfigs": "DESCRIBE_CONFIGS", "All": "ALL"}
RESOURCES = {"topic": "TOPIC", "group": "GROUP", "transactionalId": "TRANSACTIONAL_ID", "cluster": "CLUSTER"}


@dataclass
class Definition:
    documents: list[str] = field(default_factory=list)
    partitions: dict[str, int] = field(default_factory=dict)
    # Such as ("topic", "a", "retention.ms=-1"), in the notation of `generated.state`.
    facts: set[tuple[str, str, str]] = field(default_factory=set)

    def write(self, directory: Path, chance: random.Random) -> None:
        directory.mkdir()
        for document in self.documents:
            with open(directory / f"{chance.randrange(4)}.yaml", "a") as file:
                file.write("---\n" + document)

    def add(self, api: str, kind: str, name: str, spec: str) -> None:
        self.documents.append(f"apiVersion: {api}\nkind: {kind}\nmetadata:\n  name: {name}\nspec:\n{spec}")

    def settings(self, chance: random.Random, choices: dict[str, list[tuple[str, str]]], kind: str, name: str) -> str:
        text = "  config:\n"
        for setting in chance.sample(sorted(choices), chance.randrange(len(choices) + 1)):
            spelled, returned = chance.choice(choices[setting])
            text += f"    {setting}: {spelled}\n"
            self.facts.add((kind, name, f"{setting}={returned}"))
        return text

    def add_topic(self, chance: random.Random, name: str, partitions: int) -> None:
        self.partitions[name] = partitions
        self.facts.add(("topic", name, f"partitions={partitions}"))
        spec = f"  topicName: {name}\n  partitions: {partitions}\n" + chance.choice(["", "  replicas: 1\n"])
        self.add(strimzi(chance), "KafkaTopic", f"other-{len(self.documents)}", spec + self.settings(chance, TOPIC_SETTINGS, "topic", name))

    def add_user(self, chance: random.Random, name: str, method: str | None) -> None:
        principal = f"CN={name}" if method == "tls-external" else name
        spec: dict[str, object] = {"authentication": {"type": method}} if method else {}
        if method == "scram-sha-512":
            self.facts.add(("user", name, "SCRAM-SHA-512"))

        quotas = {quota: chance.randrange(1, 10**6) for quota in chance.sample(sorted(QUOTAS), chance.randrange(3))}
        self.facts.update(("user", principal, f"{QUOTAS[quota]}={value}.0") for quota, value in quotas.items())
        rules = [self.rule(chance, principal) for _ in range(chance.randrange(4))]
        spec |= {"quotas": quotas, "authorization": {"type": "simple", "acls": rules}}
        self.add(strimzi(chance), "KafkaUser", name, f"  {json.dumps(spec)}\n")

    def rule(self, chance: random.Random, principal: str) -> dict[str, object]:
        kind, name, is_prefix = chance.choice(sorted(RESOURCES)), chance.choice(["a", "b.", "*"]), chance.random() < 0.3
        resource = {"type": kind, "name": name} | ({"patternType": "prefix"} if is_prefix else {})
        if kind == "cluster":
            resource, name, is_prefix = {"type": kind}, "kafka-cluster", False

        operations = chance.sample(sorted(OPERATIONS), chance.randint(1, 3))
        options = chance.choice([{}, {"type": "deny"}, {"host": "10.0.0.1"}])
        pattern = f"{RESOURCES[kind]} {name} {'PREFIXED' if is_prefix else 'LITERAL'}"
        for operation in operations:
            self.facts.add(("acl", principal, f"{pattern} {options.get('host', '*')} {OPERATIONS[operation]} {options.get('type', 'allow').upper()}"))
        return {"resource": resource, "operations": operations, **options}


def strimzi(chance: random.Random) -> str:
    return chance.choice(["kafka.strimzi.io/v1", "kafka.strimzi.io/v1beta2"])


def generate(chance: random.Random, prefix: str, earlier: Definition | None = None) -> Definition:
    """With `earlier`, the definition has the same objects, and no topic has fewer partitions."""
    definition = Definition()
    for name in (f"{prefix}{ending}" for ending in ("orders", "Pay_ments", "a.b", "no", "010")):
        definition.add_topic(chance, name, (earlier.partitions[name] if earlier else 1) + chance.randrange(2))
    for index, method in enumerate(["scram-sha-512", "scram-sha-512", "tls-external", None]):
        definition.add_user(chance, f"{prefix}user{index}", method)
    for name in (f"{prefix}group{index}" for index in range(2)):
        definition.add("headwater/v1", "Group", name, definition.settings(chance, GROUP_SETTINGS, "group", name))
    return definition
