"""See `run`. A failed check does not end its seed, so one run reports all that is wrong."""
import argparse
import signal
import sys
import time
from collections.abc import Callable, Iterable
from contextlib import ExitStack, suppress
from functools import partial
from pathlib import Path

from alarms import Alarms
from controls import controls
from copies import verify_store
from faults import FAULTS
from ledger import Ledger
from pipeline import DESTINATIONS
from plan import Planner, Round
from resources import ALLOWANCES, Resources
from world import Activity, World

from harness.results import Checks, Failed, eventually, must

# After the load has ended, results and alarms have this long to settle. An alarm that outlasts it is a lasting one.
SETTLE_S = 90
# Each later check gets at least this long.
GRACE_S = 6
# A source reports a recreated topic within 10 s.
GAP_DELAY_S = 12
MAX_REMEDIES = 12


class Seed:
    def __init__(self, number: int, world: World, checks: Checks) -> None:
        self.number, self.world, self.checks = number, world, checks
        self.deadline = 0.0

    def check(self, name: str, work: Callable[[], object]) -> bool:
        with suppress(Failed):
            self.checks.check(f"seed {self.number}: {name}", work)
            return True
        return False

    def settles(self, name: str, work: Callable[[], object]) -> None:
        self.check(name, lambda: eventually(work, max(GRACE_S, round(self.deadline - time.monotonic())), 2))

    def run(self, rounds: Iterable[Round], is_long: bool, has_controls: bool) -> None:
        world, excused, resources = self.world, set[str](), Resources()
        print(f"seed {self.number}: {world.shop}, {world.pipeline.partitions} partitions", flush=True)
        if not self.check("the platform starts and copies the existing rows", world.start):
            return

        sampler = Activity(partial(resources.watch, world.cluster)) if is_long else None
        for planned in rounds:
            excused.update(subject for name in planned.faults for subject in FAULTS[name].gaps)
            if not self.check(f"the cluster recovers from {planned}", partial(planned.run, world)):
                break
        if sampler:
            self.check("the resources are sampled", sampler.finish)
            for resource in ALLOWANCES:
                self.check(f"bounded: {resource}", partial(resources.must_be_bounded, resource))

        for name, activity in world.writers.items():
            self.check(f"{name} has no error", activity.finish)
        self.check_at_rest(Alarms(world, excused))
        self.check_backup()
        for name, control in controls(world) if has_controls else ():
            self.check(f"control: the checks find {name}", control)

    def run_remedies(self, alarms: Alarms) -> None:
        for _ in range(MAX_REMEDIES):
            time.sleep(GAP_DELAY_S)
            eventually(alarms.statuses, SETTLE_S, 2)
            if not alarms.run_remedies():
                return
        must(False, f"gaps remain after {MAX_REMEDIES} remedies")

    def check_destinations(self) -> None:
        self.deadline = time.monotonic() + SETTLE_S
        for destination in DESTINATIONS:
            self.settles(f"{destination.name} equals its query in PostgreSQL", partial(self.world.pipeline.must_equal_oracle, destination))

    def check_at_rest(self, alarms: Alarms) -> None:
        world, clients = self.world, self.world.clients
        if alarms.excused:
            self.check("the remedies of the reported gaps succeed", partial(self.run_remedies, alarms))

        self.check_destinations()
        if world.ledger:
            self.settles("the ledger's destinations equal their queries in PostgreSQL", world.ledger.must_equal_oracles)
        self.settles("no job is missing", clients.must_have_done_all_jobs)
        self.settles("the REST consumer has seen each event", clients.must_have_seen_all_events)
        self.check("the REST consumer has resumed at its commits", clients.must_have_resumed_at_commits)
        self.settles("each acknowledged event is stored once", clients.must_store_each_event_once)
        self.check("the mirror still runs", world.mirror.must_run)
        self.settles("the mirror equals its source", world.mirror.must_equal_source)
        self.settles("the store agrees with its metadata", partial(verify_store, world.cluster))

        self.settles("all connectors run", alarms.must_run_all_connectors)
        self.check("no task has failed during the run", alarms.must_have_logged_no_failure)
        self.settles("no gap is open", alarms.must_have_no_gap)
        self.settles("no query has a warning", alarms.must_have_no_query_warning)
        self.settles("no node has a lasting alarm", alarms.must_have_healthy_nodes)
        self.settles("the doctor has no lasting finding", alarms.must_have_no_finding)
        for name, activity in world.readers.items():
            self.check(f"{name} has no error", activity.finish)

    def check_backup(self) -> None:
        backups = self.world.backups
        self.check("the last backup is complete", backups.back_up)
        self.check("the backup has no damage and no gap", backups.verify)
        if self.check("the backup restores", backups.restore):
            self.check("the restored topics equal their source", backups.must_equal_source)


def rounds_of(seed: int, options: argparse.Namespace) -> Iterable[Round]:
    planner = Planner(seed)
    if options.minutes:
        return planner.long(options.minutes)

    if options.faults:
        rounds = [planner.round(*names) for names in options.faults]
    else:
        rounds = planner.short() if options.short else planner.normal()
    print(f"seed {seed}: {', '.join(map(str, rounds))}", flush=True)
    return rounds


def parse_faults(text: str) -> list[list[str]]:
    rounds = [names.split("+") for names in text.split(",")]
    if unknown := {name for names in rounds for name in names} - set(FAULTS):
        raise argparse.ArgumentTypeError(f"{', '.join(unknown)} is not among {', '.join(FAULTS)}")
    return rounds


def main(work: str, *arguments: str) -> int:
    parser = argparse.ArgumentParser(prog="run")
    parser.add_argument("first", type=int, metavar="FROM")
    parser.add_argument("count", type=int, metavar="COUNT")
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--short", action="store_true")
    mode.add_argument("--faults", type=parse_faults)
    mode.add_argument("--minutes", type=float)
    options = parser.parse_args(arguments)

    # An exception, so that the servers are stopped.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    checks = Checks()
    for number in range(options.first, options.first + options.count):
        directory = Path(work, str(number))
        directory.mkdir()
        with ExitStack() as cleanup:
            world = World(directory, number, cleanup)
            if not (options.short or options.minutes):
                world.ledger = Ledger(world.cluster, world.shop, number)
            Seed(number, world, checks).run(rounds_of(number, options), bool(options.minutes), has_controls=number == options.first)
    print(f"{checks.passed} passed, {checks.failed} failed")
    return 1 if checks.failed else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
