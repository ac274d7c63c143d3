"""What a seed does: its converter, its settings and its features."""
import random
from dataclasses import dataclass
from enum import StrEnum

from harness.connect import JSON_CONVERTER

CONVERTERS = [JSON_CONVERTER, "io.confluent.connect.avro.AvroConverter", "io.confluent.connect.json.JsonSchemaConverter",
              "io.confluent.connect.protobuf.ProtobufConverter"]
# Each block of this many seeds has every converter and every feature.
BLOCK = len(CONVERTERS)


class Feature(StrEnum):
    # Added columns, kills of the worker and restarts of the database.
    FAULTS = "faults"
    WIDENING = "widening"
    # Migrations that change no row, that change rows without events, and that move keys to other partitions.
    HARMLESS = "harmless"
    REWRITES = "rewrites"
    KEYS = "keys"
    TRUNCATE = "truncate"
    VERIFY = "verify"
    WRITERS = "writers"
    COMPACTION = "compaction"
    STANDBY = "standby"
    FROZEN = "frozen"
    COVERAGE = "coverage"
    # Records and tombstones that expire, and migrations that do not wait for their repairs.
    EXPIRY = "expiry"
    DEPLOYMENT = "deployment"
    # ExtractNewRecordState in the source or in the sinks, and routers in the source.
    UNWRAP_SOURCE = "unwrap-source"
    UNWRAP_SINK = "unwrap-sink"
    ROUTERS = "routers"


TRANSFORMS = [Feature.UNWRAP_SOURCE, Feature.UNWRAP_SINK, Feature.ROUTERS]
# How many seeds of a block have the feature. Every seed has the features that are in none of these lists.
SHARES = {Feature.WRITERS: 2, Feature.COMPACTION: 1, Feature.STANDBY: 1, Feature.FROZEN: 1, Feature.COVERAGE: 2}
# Each seed has one of these in turn.
ALTERNATING = [Feature.EXPIRY, Feature.DEPLOYMENT]


def drawn_features(seed: int) -> set[Feature]:
    block, place = divmod(seed, BLOCK)
    numbers = random.Random(block)
    features = {feature for feature in Feature if feature not in SHARES and feature not in TRANSFORMS + ALTERNATING}
    features.add(ALTERNATING[(seed + block // 2) % len(ALTERNATING)])
    features |= {feature for feature, share in SHARES.items() if place in numbers.sample(range(BLOCK), share)}
    # A seed has at most one of the transforms.
    return features | {feature for feature, chosen in zip(TRANSFORMS, numbers.sample(range(BLOCK), len(TRANSFORMS))) if chosen == place}


@dataclass(frozen=True)
class Plan:
    seed: int
    is_postgres: bool
    features: frozenset[Feature]

    @staticmethod
    def of(seed: int, is_postgres: bool, only: list[Feature] | None) -> "Plan":
        features = drawn_features(seed) if only is None else set(only)
        return Plan(seed, is_postgres, frozenset(features if is_postgres else features - {Feature.STANDBY}))

    @property
    def name(self) -> str:
        return f"seed{self.seed}"

    @property
    def converter(self) -> str:
        return CONVERTERS[self.seed % BLOCK]

    @property
    def follows_guide(self) -> bool:
        """Half of the seeds have the defaults, as the guides do. The others have Debezium's, and an operator who runs the repairs."""
        return (self.seed + self.seed // BLOCK) % 2 == 0

    @property
    def has_truncate_events(self) -> bool:
        """Some seeds ask for them, and compact all topics but that of the truncated table."""
        return self.follows_guide and (Feature.UNWRAP_SINK in self.features or self.seed // BLOCK % 3 == 1)

    def __str__(self) -> str:
        settings = "the guides' settings" if self.follows_guide else "Debezium's defaults"
        return f"{self.converter.rsplit('.')[-1]}, {settings}, features: {' '.join(sorted(self.features))}"
