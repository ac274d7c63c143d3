"""The rounds of faults that a seed chooses. The seed fixes them and the shop's transactions, but not the timing of the processes."""
import random
import time
from collections.abc import Iterator
from contextlib import ExitStack
from typing import NamedTuple

from faults import FAULTS, Kind
from world import World

# The session timeout of the services is 6 s, so only the longer faults move tasks.
DURATIONS_S = [3, 8, 14, 20]
SHORT_DURATION_S = 6
# The load runs undisturbed for this long before each round.
PAUSE_S = 4


class Round(NamedTuple):
    """The faults begin in this order, last together for `seconds`, and end in the opposite order."""

    faults: list[str]
    node: int
    seconds: int

    def __str__(self) -> str:
        return f"{'+'.join(self.faults)} (node {self.node}, {self.seconds} s)"

    def run(self, world: World) -> None:
        time.sleep(PAUSE_S)
        world.rounds += 1
        world.is_disturbed = True
        with ExitStack() as lasting:
            for name in self.faults:
                lasting.enter_context(FAULTS[name].inject(world, world.cluster.nodes[self.node - 1]))
            time.sleep(self.seconds)

        # Any two nodes can be stopped only if all three are in sync again.
        for node in world.cluster.nodes[:2]:
            node.must_run()
            world.cluster.wait_until_it_can_stop(node)
        world.is_disturbed = False


class Planner:
    def __init__(self, seed: int) -> None:
        self.random = random.Random(f"faults {seed}")

    def pick(self, *kinds: Kind) -> str:
        return self.random.choice([name for name, fault in FAULTS.items() if fault.kind in kinds])

    def round(self, *faults: str) -> Round:
        return Round(list(faults), self.random.randint(1, 3), self.random.choice(DURATIONS_S))

    def recoverable(self, *node_kinds: Kind) -> Round:
        return self.round(self.pick(*node_kinds), self.pick(Kind.OUTAGE, Kind.CHANGE))

    def short(self) -> list[Round]:
        return [self.recoverable(kind)._replace(seconds=SHORT_DURATION_S) for kind in (Kind.ENDS_NODE, Kind.DISTURBS_NODE)]

    def normal(self) -> list[Round]:
        """Half of the seeds have no unrecoverable fault, and so may report no gap at all."""
        rounds = [self.recoverable(Kind.ENDS_NODE, Kind.DISTURBS_NODE) for _ in range(self.random.randint(3, 5))]
        if self.random.random() < 0.5:
            unrecoverable = self.round(self.pick(Kind.UNRECOVERABLE), self.pick(Kind.ENDS_NODE, Kind.DISTURBS_NODE))
            rounds.insert(self.random.randint(0, len(rounds)), unrecoverable)
        return rounds

    def long(self, minutes: float) -> Iterator[Round]:
        """No restart, which would hide a leak, and no added partitions, which need more resources."""
        end = time.monotonic() + minutes * 60
        while time.monotonic() < end:
            planned = self.recoverable(Kind.DISTURBS_NODE)
            if "add-partitions" not in planned.faults:
                yield planned
