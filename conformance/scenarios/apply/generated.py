"""Applies generated definitions to Headwater and to Apache Kafka, and reads the result with Kafka's own tools.

Each seed has two definitions of the same objects. The first is applied by two simultaneous runs, and the second by runs that are killed and one that is not.
"""
import random
import re
import subprocess
import sys
import time
from contextlib import ExitStack, suppress
from pathlib import Path

from definitions import Definition, generate
from harness.broker import Broker
from harness.paths import HEADWATER, KAFKA_LIBS
from harness.results import Checks, Failed, must

SETTINGS = [
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users=User:ANONYMOUS",
    # The metadata log then grows only by writes.
    "metadata.max.idle.interval.ms=0",
    "log.retention.hours=100",
    "min.insync.replicas=1",
]
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", f"{KAFKA_LIBS}/*"]
TOOLS = [
    ["org.apache.kafka.tools.TopicCommand", "--describe"],
    ["org.apache.kafka.tools.AclCommand", "--list"],
    ["org.apache.kafka.tools.ConfigCommand", "--describe", "--entity-type", "users"],
    ["org.apache.kafka.tools.ConfigCommand", "--describe", "--entity-type", "groups"],
]
Facts = set[tuple[str, str, str]]


class Target:
    def __init__(self, kind: str, work: Path) -> None:
        self.work = work / kind
        self.broker = Broker(kind, str(self.work), settings=SETTINGS)

    def command(self, *words: object) -> list[str]:
        return [HEADWATER, *map(str, words), "--bootstrap-server", self.broker.bootstrap]

    def run(self, *words: object, status: int = 0, stdin: str = "") -> str:
        done = subprocess.run(self.command(*words), input=stdin, text=True, capture_output=True, timeout=120)
        must(done.returncode == status, f"{self.broker.kind}: {words} exits with {done.returncode}: {done.stdout[-600:]}{done.stderr}")
        return done.stdout + done.stderr

    def spawn(self, *words: object) -> subprocess.Popen[str]:
        return subprocess.Popen(self.command(*words), text=True, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)

    def writes(self) -> str:
        return str(re.findall(r"HighWatermark:\s+(\d+)", subprocess.check_output(
            [HEADWATER, "kafka-metadata-quorum", "--bootstrap-server", self.broker.bootstrap, "describe", "--status"], text=True))[0])

    def described(self) -> list[str]:
        """What Kafka's tools print, without the topics' ids and in a fixed order."""
        printed = [subprocess.run([*JAVA, *tool, "--bootstrap-server", self.broker.bootstrap], text=True, capture_output=True, check=True).stdout
                   for tool in TOOLS]
        lines, resource = [], ""
        for line in re.sub(r"TopicId: \S+", "", "".join(printed)).splitlines():
            if line.startswith(("Current ACLs", "Dynamic configs")):
                resource = line
            elif line.strip():
                lines.append((resource if re.match(r"\s+(\(principal|\S+=)", line) else "") + line)
        return sorted(lines)


def state(lines: list[str]) -> Facts:
    facts = set()
    for line in lines:
        if topic := re.match(r"Topic: (\S+)\s+PartitionCount: (\d+).*Configs: (.*)", line):
            settings = [f"partitions={topic[2]}", *re.split(r",(?=[a-z.]+=)", topic[3])]
            facts |= {("topic", topic[1], setting) for setting in settings if setting}
        elif acl := re.search(r"resourceType=(\w+), name=(\S+), patternType=(\w+).*principal=User:(\S+), host=(\S+), operation=(\w+), permissionType=(\w+)", line):
            facts.add(("acl", acl[4], " ".join(acl.group(1, 2, 3, 5, 6, 7))))
        elif user := re.match(r"(?:Quota|SCRAM credential) configs for user-principal '(.*)' are (.*)", line):
            facts |= {("user", user[1], value.split("=iterations")[0]) for value in user[2].split(", ")}
        elif group := re.match(r"Dynamic configs for group (\S+) are:\s+(\S+)", line):
            facts.add(("group", group[1], group[2]))

    # kafka-topics also prints what a topic inherits from the cluster.
    return {fact for fact in facts if fact[2] != "min.insync.replicas=1"}


def apply_twice_at_once(target: Target, directory: Path, secrets: Path) -> None:
    target.run("apply", directory, "--check", status=3)
    for process in [target.spawn("apply", directory, "--secrets", secrets) for _ in range(2)]:
        errors = process.communicate(timeout=120)[1]
        must(process.returncode == 0, f"one of two simultaneous runs has failed: {errors}")


def apply_with_kills(target: Target, directory: Path, definition: Definition, chance: random.Random) -> None:
    topics = ",".join(definition.partitions)
    words = ("apply", directory, "--prune", "--allow-loss", topics, "--allow-key-moves", topics)

    began = time.monotonic()
    target.run(*words, "--check", status=3)
    planning_s = time.monotonic() - began
    for _ in range(4):
        process = target.spawn(*words)
        time.sleep(planning_s * chance.uniform(0.7, 1.6))
        process.kill()
        process.communicate()
    target.run(*words)


def converge(target: Target, work: Path, seed: int, first: Definition, second: Definition) -> None:
    apply_twice_at_once(target, work / f"{seed}-first", target.work / "secrets")
    for topic in first.partitions:
        target.run("produce", topic, "--key-separator", ":", stdin=f"key:{topic}\n")
    apply_with_kills(target, work / f"{seed}-second", second, random.Random(seed))

    before = target.writes()
    must("The cluster matches the files." in target.run("apply", work / f"{seed}-second", "--prune"), "a second run has a plan")
    target.run("apply", "--export", target.work / f"{seed}-export")
    target.run("apply", target.work / f"{seed}-export", "--check", "--prune")
    must(target.writes() == before, "a second run, an export or a check has written")

    for topic in first.partitions:
        must(topic in target.run("consume", topic), f"the record of {topic} is lost")


def inherited_retention_is_known(target: Target, work: Path) -> None:
    """Kafka's synonyms of retention.ms do not show log.retention.hours."""
    file = work / "inherited.yaml"
    file.write_text("apiVersion: kafka.strimzi.io/v1\nkind: KafkaTopic\nmetadata: {name: undeclared}\n")
    refusal = target.run("apply", file, "--prune", status=1)
    must("from 400000000 to the brokers' default 360000000" in refusal, refusal)


def compare(targets: list[Target], expected: Facts) -> None:
    ours, theirs = (target.described() for target in targets)
    # The tool also prints each setting's default, and Headwater has chosen another for this one.
    default = "DEFAULT_CONFIG:share.auto.offset.reset="
    theirs = [line.replace(default + "latest", default + "earliest") for line in theirs]
    must(ours == theirs, f"only Headwater: {[it for it in ours if it not in theirs]}; only Apache Kafka: {[it for it in theirs if it not in ours]}")

    found = state(theirs)
    expected = {fact for fact in expected if fact[2] != "min.insync.replicas=1"}
    must(found == expected, f"missing: {sorted(expected - found)}; unexpected: {sorted(found - expected)}")


def add_undeclared_objects(target: Target) -> Facts:
    target.run("topics", "create", "undeclared:1", "--config", "retention.ms=400000000")
    target.run("produce", "undeclared", stdin="kept\n")
    target.run("acls", "create", "stranger", "read", "--topic", "a")
    return {("topic", "undeclared", "partitions=1"), ("topic", "undeclared", "retention.ms=400000000"),
            ("acl", "stranger", "TOPIC a LITERAL * READ ALLOW")}


def main() -> None:
    work = Path(sys.argv[1])
    first_seed, count = (int(word) for word in [*sys.argv[2:], *["1", "3"][len(sys.argv) - 2:]])
    checks = Checks()

    with ExitStack() as cleanup, suppress(Failed):
        targets = [Target(kind, work) for kind in ("headwater", "apache")]
        expected: Facts = set()
        for target in targets:
            target.broker.start()
            cleanup.callback(target.broker.kill)
            expected |= add_undeclared_objects(target)
            checks.check(f"{target.broker.kind}: inherited retention", inherited_retention_is_known, target, work)

        for seed in range(first_seed, first_seed + count):
            chance = random.Random(seed)
            first = generate(chance, f"s{seed}-")
            second = generate(chance, f"s{seed}-", first)
            first.write(work / f"{seed}-first", chance)
            second.write(work / f"{seed}-second", chance)
            expected |= second.facts

            for target in targets:
                checks.check(f"{target.broker.kind}: seed {seed} converges", converge, target, work, seed, first, second)
        checks.check("Kafka's tools print the definitions, and the same for both", compare, targets, expected)

    print(f"{checks.passed} passed, {checks.failed} failed")
    sys.exit(1 if checks.failed else 0)


if __name__ == "__main__":
    main()
