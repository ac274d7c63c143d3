"""`headwater redrive`: its output, a kill, an interruption, two runs at once, and the letters of a share group."""
import os
import re
import signal
import struct
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

from confluent_kafka import IsolationLevel
from harness.processes import Process
from harness.results import must, wait_for
from world import PATIENCE, World, exit_status, headers_of, same

LETTERS = int(os.environ.get("LETTERS", "5000"))
PARTITIONS = 4
# The letters have 2 KB each, so 100,000 do not fit into this.
MAX_MEMORY_MIB = 128
TRACE = "java.io.IOException: no disk\n" + "\tat example.Orders.handle(Orders.java:17)\n" * 24


def fill(world: World, source: str, count: int, settings: dict[str, str] | None = None) -> None:
    """Letters of Spring Kafka in `SOURCE-dlt`, whose keys are their numbers."""
    world.create({source: PARTITIONS}, settings)
    world.create({f"{source}-dlt": PARTITIONS})
    for number in range(count):
        headers = [("kafka_dlt-exception-cause-fqcn", "java.io.IOException"), ("kafka_dlt-exception-message", "no \x1b[31mdisk"),
                   ("kafka_dlt-exception-stacktrace", TRACE), ("kafka_dlt-original-topic", source),
                   ("kafka_dlt-original-partition", struct.pack(">i", number % PARTITIONS))]
        world.enqueue(f"{source}-dlt", f'{{"n":{number},"text":"{os.urandom(400).hex()}"}}', str(number), list(headers), number % PARTITIONS)
    world.flush()


def each_once_and_in_order(world: World, topic: str, count: int) -> None:
    found: list[list[int]] = [[] for _ in range(PARTITIONS)]
    for record in world.read(topic):
        found[record.partition() or 0].append(int(record.key() or b""))
    same([len(numbers) for numbers in found], [len(range(index, count, PARTITIONS)) for index in range(PARTITIONS)])
    same(found, [list(range(index, count, PARTITIONS)) for index in range(PARTITIONS)])


def start(world: World, topic: str, *options: str) -> Process:
    return world.spawn(world.command("redrive", topic, "--execute", *options))


def peak_memory_mib(process: Process) -> int:
    """Waits for the end of the process."""
    peak_kib = 0
    while not process.ended():
        peak_kib = max([peak_kib, *map(int, re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{process.pid}/status").read_text()))])
        time.sleep(0.005)
    return peak_kib >> 10


def a_preview_warns_and_changes_nothing(world: World) -> None:
    fill(world, "prices", 3, {"cleanup.policy": "compact"})
    world.produce("prices-dlt", "no headers")
    text = world.headwater("redrive", "prices-dlt")
    for pattern in (r"java.io.IOException +prices +3 +\d+ (s|min) ", "Name one with --to", "--execute sends 3 letters to prices",
                    "every group that reads prices", "prices is compacted"):
        must(re.search(pattern, text), f"no {pattern} in {text}")
    must("\x1b" not in text, "a header's control character reaches the terminal")
    for options, selected in [("--cause ioexception --since 1h", 3), ("--until 1h", 0), ("--key 1", 1), ("--filter value.n>0", 2), ("-n 1", 1)]:
        same(world.redrive("prices-dlt", *options.split())["selected"], selected)
    same(sorted(name for name in world.admin.list_topics(timeout=PATIENCE).topics if not name.startswith("__")), ["prices", "prices-dlt"])
    same(list(world.read("prices")), [])
    for options, message in [("absent", "There is no topic absent"), ("prices-dlt --execute --to __consumer_offsets", "is internal"),
                             ("prices-dlt --since yesterday", "expected an age"), ("prices-dlt --filter value.n>", "incomplete")]:
        must(message in world.headwater("redrive", *options.split(), status=1), f"{options} is not refused with {message}")


def a_killed_run_is_continued(world: World) -> None:
    fill(world, "orders", LETTERS)
    first = start(world, "orders-dlt", "--rate", str(LETTERS // 6))

    def is_time_to_kill() -> bool:
        """Within a transaction, if one can be caught in the third quarter."""
        first.must_run()
        written, stable = (world.end_offsets("orders", level) for level in (IsolationLevel.READ_UNCOMMITTED, IsolationLevel.READ_COMMITTED))
        return written >= LETTERS * 0.75 or (written >= LETTERS / 2 and written > stable)
    wait_for(is_time_to_kill, PATIENCE, "half of the letters are not sent", every=0.002)
    first.kill()
    second = start(world, "orders-dlt")
    peak_mib = peak_memory_mib(second)
    counts = re.search(r"Sent (\d+) letters to orders. Sent earlier: (\d+)", second.said())
    assert counts, second.said()
    print(f"# {counts[2]} letters before the kill, {counts[1]} after it, in {peak_mib} MiB", flush=True)
    same(int(counts[1]) + int(counts[2]), LETTERS)
    must(0 < peak_mib < MAX_MEMORY_MIB, f"{peak_mib} MiB of memory")
    same(world.redrive("orders-dlt", "--execute")["sent"], 0)
    each_once_and_in_order(world, "orders", LETTERS)


def runs_are_interrupted_and_fence_each_other(world: World) -> None:
    count = 2000
    fill(world, "mails", count)

    def slow_run() -> Process:
        before, run = world.end_offsets("mails", IsolationLevel.READ_COMMITTED), start(world, "mails-dlt", "--rate", "10")
        wait_for(lambda: world.end_offsets("mails", IsolationLevel.READ_COMMITTED) > before + 8, PATIENCE, "nothing is sent")
        return run
    interrupted = slow_run()
    interrupted.signal(signal.SIGINT)
    must(exit_status(interrupted) == 1 and "Interrupted.\nSent" in interrupted.said(), interrupted.said())
    same(world.end_offsets("mails", IsolationLevel.READ_COMMITTED), world.end_offsets("mails", IsolationLevel.READ_UNCOMMITTED))

    runs = [slow_run(), *(start(world, "mails-dlt", "--rate", "2000") for _ in range(3))]
    statuses = [exit_status(run) for run in runs]
    must(statuses[0] == 1 and 0 in statuses, f"the runs ended with {statuses}")
    for run, status in zip(runs, statuses, strict=True):
        must(status == 0 or "Another redrive of this topic has started" in run.said(), run.said())
    each_once_and_in_order(world, "mails", count)


def a_share_groups_letter_is_sent_once(world: World) -> None:
    world.create({"jobs": 1})
    world.create({"dlq.jobs": 1}, {"errors.deadletterqueue.group.enable": "true"})
    world.headwater("kafka-configs", "--alter", "--group", "workers", "--add-config",
                    "errors.deadletterqueue.topic.name=dlq.jobs,share.auto.offset.reset=earliest")
    world.produce("jobs", "work", "k", [("own", b"kept")])

    def has_letters(count: int) -> bool:
        return len(list(world.read("dlq.jobs"))) == count
    for letters, sent in [(1, 1), (2, 0)]:
        world.headwater("kafka-console-share-consumer", "--topic", "jobs", "--group", "workers", "--max-messages", "1", "--reject")
        wait_for(partial(has_letters, letters), PATIENCE, "there is no dead letter")
        report = world.redrive("dlq.jobs", "--execute")
        same((report["sent"], report["causes"][0]["cause"]), (sent, "Offset rejected by client."))
        same(report["unverified"], 0)
    same(report["skipped"][0]["reason"], "failed_again")
    same([(record.key(), record.value(), headers_of(record)[0]) for record in world.read("jobs")], [(b"k", b"work", ("own", b"kept"))] * 2)


def checks(kind: str) -> list[Callable[[World], None]]:
    # Apache Kafka 4.3.1 writes no dead letters for share groups.
    own = [a_share_groups_letter_is_sent_once] if kind == "headwater" else []
    return [a_preview_warns_and_changes_nothing, a_killed_run_is_continued, runs_are_interrupted_and_fence_each_other, *own]
