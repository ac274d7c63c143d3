"""What idle partitions cost a producer. Each subject has one cluster with them and one without, and all take the loads in turn."""
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial

from jvm import warm_up
from parts import ROUNDS, SPREAD_PARTITIONS, Bench, Subject

IDLE_TOPICS = 4
PARTITIONS_PER_IDLE_TOPIC = 1000
WIDE_PARTITIONS = 1200

Load = Callable[[], dict[str, float]]


def touched_topic(bench: Bench, partitions: int) -> str:
    topic = bench.create(partitions)
    bench.touch(topic, partitions)
    return topic


def settled_load(bench: Bench, name: str, partitions: int) -> Load:
    """A load on a topic of its own, which the JVMs have compiled their code for."""
    load = partial(bench.load, touched_topic(bench, partitions), name, partitions)
    warm_up(f"the load `{name}` over {partitions} partitions", [broker.pid for broker in bench.brokers], load)
    return load


def alternate(pairs: list[tuple[Subject, Load, Load]], names: tuple[str, str], figure: str, ratio: str) -> None:
    """Runs each subject's two loads in every round, and records the second one's `figure` as a multiple of the first one's."""
    for subject, first, second in pairs * ROUNDS:
        results = first(), second()
        for name, result in zip(names, results, strict=True):
            for key, value in result.items():
                subject.figures[f"{name} {key}"].append(value)
        subject.figures[ratio].append(results[1][figure] / results[0][figure])


def measure(subjects: list[Subject]) -> None:
    subjects = [subject for subject in subjects if subject.name != "under"]

    with ExitStack() as clusters:
        pairs = []
        for subject in subjects:
            empty, crowded = (clusters.enter_context(subject.fresh()) for _ in range(2))
            for _ in range(IDLE_TOPICS):
                touched_topic(crowded, max(3, int(PARTITIONS_PER_IDLE_TOPIC * subject.scale)))
            pairs.append((subject, settled_load(empty, "serial", 1), settled_load(crowded, "serial", 1)))
        alternate(pairs, ("alone", "beside"), "p50_us", "slowdown")

    with ExitStack() as clusters:
        pairs = []
        for subject in subjects:
            narrow, wide = (clusters.enter_context(subject.fresh()) for _ in range(2))
            pairs.append((subject, settled_load(narrow, "single", SPREAD_PARTITIONS), settled_load(wide, "single", WIDE_PARTITIONS)))
        alternate(pairs, ("narrow", "wide"), "requests_s", "share")
