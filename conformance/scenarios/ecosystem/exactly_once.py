"""A job copies a topic with aborted transactions while each broker is killed, and continues in another cluster after a switch-over."""
import itertools
import threading
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager

from confluent_kafka import KafkaException, Producer

from harness.broker import Broker
from harness.cluster import BOTH, Cluster, Node, output_of
from harness.paths import HEADWATER
from harness.results import Checks, eventually, must
from programs import PATIENCE_S, Job

PARTITIONS = 3
NODE_OPTIONS = ["offsets.topic.num.partitions=3", "transaction.state.log.num.partitions=3", "min.insync.replicas=2", "group.initial.rebalance.delay.ms=0"]


class Copy:
    """The input that was committed, and the job that must copy it."""

    def __init__(self, job: Job, bootstrap: str) -> None:
        self.job, self.bootstrap = job, bootstrap
        self.committed: list[str] = []
        self.transactions = itertools.count()

    def write_transaction(self, producer: Producer) -> None:
        number = next(self.transactions)
        values = [f"{number}-{index}" for index in range(2 * PARTITIONS)]
        producer.begin_transaction()
        try:
            for index, value in enumerate(values):
                producer.produce("input", value, partition=index % PARTITIONS)
            producer.flush(PATIENCE_S)
            if number % 4 != 1:
                producer.commit_transaction(PATIENCE_S)
                self.committed += values
                return
        except KafkaException as error:
            if not error.args[0].txn_requires_abort():
                raise
        producer.abort_transaction(PATIENCE_S)

    @contextmanager
    def load(self) -> Iterator[None]:
        is_done = threading.Event()

        def write() -> None:
            producer = Producer({"bootstrap.servers": self.bootstrap, "transactional.id": "load", "log_level": 0})
            producer.init_transactions(PATIENCE_S)
            while not is_done.wait(0.3):
                self.write_transaction(producer)

        with ThreadPoolExecutor(1) as pool:
            writer = pool.submit(write)
            try:
                yield
            finally:
                is_done.set()
                writer.result()

    def result(self) -> Counter[str]:
        return Counter(self.job.program.read_copy(self.bootstrap, self.job.directory))

    def wait_for_records(self, count: int) -> None:
        def has_them() -> None:
            self.job.must_run()
            must(len(self.committed) >= count, "the input does not grow")
            missing = Counter(self.committed[:count]) - self.result()
            must(not missing, f"{len(missing)} records are missing, such as {list(missing)[:5]}")
        eventually(has_them, PATIENCE_S, every=1)

    def wait_for_progress(self) -> None:
        self.wait_for_records(len(self.committed) + 20)

    def finish_and_compare(self) -> None:
        self.wait_for_records(len(self.committed))
        self.job.finish()
        found, expected = self.result(), Counter(self.committed)
        must(found == expected, f"repeated or aborted: {list(found - expected)[:10]}; missing: {list(expected - found)[:10]}")


def survive_kill(copy: Copy, cluster: Cluster, node: Node) -> None:
    node.kill()
    copy.wait_for_progress()

    # The next broker must lead partitions again when it is killed.
    node.start()
    cluster.in_sync()
    cluster.elect_preferred()


def run(job: Job, cleanup: ExitStack, checks: Checks) -> None:
    source = Cluster(str(job.directory), "static")
    cleanup.callback(source.end)
    source.start(*(source.add(node, "headwater", BOTH, NODE_OPTIONS) for node in source.voters))
    for topic in "input", "output":
        source.ours("kafka-topics", "--create", "--topic", topic, "--partitions", str(PARTITIONS), "--replication-factor", "3")

    copy = Copy(job, source.bootstrap)
    job.start("copy", copy.bootstrap)
    with copy.load():
        checks.check("the job copies", copy.wait_for_progress)
        for node in source.nodes:
            checks.check(f"it continues when {node} is killed", survive_kill, copy, source, node)
        checks.check("it stops under load", job.finish)

    target = Broker("headwater", str(job.directory / "target"))
    cleanup.callback(target.kill)
    target.start()
    mirror = [HEADWATER, "mirror", "--from", source.bootstrap, "--to", target.bootstrap, "--exact", "--set", "replication.factor=1"]
    checks.check("the mirror catches up", output_of, [*mirror, "--until-ready"])
    checks.check("the switch-over succeeds", output_of, [*mirror, "--switch", "--execute", "--verify"])
    source.kill()

    copy.bootstrap = target.bootstrap
    job.start("copy", copy.bootstrap)
    with copy.load():
        checks.check("the job continues in the target", copy.wait_for_progress)
    checks.check(f"the copy has each of {len(copy.committed)} committed records once, and no other", copy.finish_and_compare)
