"""`topics erase-key` on three nodes, of which one is down. Afterwards no file has the key, and Apache Kafka serves the directory."""
import json
import subprocess
from pathlib import Path

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Message, Producer, TopicPartition
from harness.cluster import BOTH, Cluster, Node
from harness.paths import HEADWATER
from harness.results import Checks, eventually, must

TOPIC = "accounts"
KEY, VALUE = "ann@example.com", "lives in Oslo"
SETTINGS = ["headwater.log.journal.enable=true", "headwater.audit.enable=true", "broker.session.timeout.ms=6000", "offsets.topic.num.partitions=1",
            "offsets.topic.replication.factor=1", "transaction.state.log.num.partitions=1", "transaction.state.log.replication.factor=1",
            "transaction.state.log.min.isr=1"]
SECONDS = 120

Records = list[tuple[int, bytes | None, bytes | None]]


def headwater(cluster: Cluster, *words: str, status: int = 0, stdin: str = "") -> str:
    done = subprocess.run([HEADWATER, *words, "--bootstrap-server", cluster.bootstrap], input=stdin, capture_output=True, text=True, check=False)
    must(done.returncode == status, f"{words} exits with {done.returncode}: {done.stdout}{done.stderr}")
    return done.stdout + done.stderr


def says(output: str, *parts: str) -> None:
    for part in parts:
        must(part in output, f"no {part!r} in {output!r}")


def files_with_key(folder: Path) -> list[str]:
    """Searches the node's whole folder, with its own log and the audit topic."""
    def has_key(path: Path) -> bool:
        try:
            data = path.read_bytes()
        except (FileNotFoundError, IsADirectoryError):
            return False
        return KEY.encode() in data or VALUE.encode() in data
    return [str(path.relative_to(folder)) for path in folder.rglob("*") if has_key(path)]


def read(cluster: Cluster, isolation: str = "read_uncommitted", group: str = "") -> Records:
    consumer = Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": group or "none", "isolation.level": isolation,
                         "enable.partition.eof": True, "enable.auto.commit": False, "log_level": 2})
    consumer.assign([TopicPartition(TOPIC, 0, OFFSET_BEGINNING)])
    records: Records = []
    while True:
        message = consumer.poll(SECONDS)
        assert message is not None, "the consumer does not reach the end"
        if error := message.error():
            must(error.code() == KafkaError._PARTITION_EOF, str(error))
            break
        records.append((message.offset() or 0, message.key(), message.value()))
    if group:
        consumer.commit(asynchronous=False)
    consumer.close()
    return records


def fill(cluster: Cluster) -> Records:
    """Writes the key alone, among others, and in an aborted transaction. Returns the other keys' committed records."""
    cluster.ours("kafka-topics", "--create", "--topic", TOPIC, "--replica-assignment", "3:1:2", "--config", "headwater.key.versions=true",
                 "--config", "min.insync.replicas=2", "--config", "internal.segment.bytes=600")
    settings = {"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True, "linger.ms": 200, "log_level": 2}

    def delivered(error: KafkaError | None, _: Message) -> None:
        must(not error, str(error))

    def send(producer: Producer, *keys: str) -> None:
        for key in keys:
            producer.produce(TOPIC, VALUE if key == KEY else f"of {key}", key, on_delivery=delivered)
        must(producer.flush(SECONDS) == 0, "records are not delivered")

    plain, transactional = Producer(settings), Producer({**settings, "transactional.id": "t"})
    for keys in [KEY], ["bob", KEY, "eve"], ["bob"] * 12, ["eve"] * 12, [KEY], [KEY]:
        send(plain, *keys)
    transactional.init_transactions(SECONDS)
    transactional.begin_transaction()
    send(transactional, "kim", KEY)
    transactional.abort_transaction(SECONDS)
    # It waits for the marker.
    send(plain, "kim")
    cluster.in_sync()

    headwater(cluster, "backup", f"{cluster.work}/backup")
    return [record for record in read(cluster, "read_committed", "billing") if record[1] != KEY.encode()]


def preview(cluster: Cluster) -> None:
    says(headwater(cluster, "topics", "erase-key", TOPIC, KEY), "This erases 5 records in partition 0", "Backups", "Mirrors", "billing",
         "Nothing was changed")
    says(headwater(cluster, "topics", "erase-key", TOPIC, "nobody", "--execute", status=1), "has no record with this key")

    for is_protected in "true", "false":
        cluster.ours("kafka-configs", "--alter", "--topic", TOPIC, "--add-config", f"headwater.delete.protection={is_protected}")
        if is_protected == "true":
            says(headwater(cluster, "topics", "erase-key", TOPIC, KEY, "--execute", status=1), "headwater.delete.protection")
    for node in cluster.nodes:
        must(len(files_with_key(node.folder)) > 1, f"{node} lacks the key before its erasure")


def erase(cluster: Cluster, down: Node, others: Records) -> Records:
    """Returns what a consumer reads afterwards."""
    down.kill()
    says(headwater(cluster, "topics", "erase-key", TOPIC, KEY, "--execute", status=1), "Erased 5 records", "Broker 3 is down")
    for node in cluster.nodes:
        must(bool(found := files_with_key(node.folder)) == (node is down), f"{node} has the key in {found}")

    *records, mark = read(cluster, "read_committed")
    must(records == others and mark[1:] == (None, None), f"a consumer reads {records} and {mark}")
    says(headwater(cluster, "produce", TOPIC, "--key", KEY, stdin=VALUE, status=1), "current version is 5. The key was erased.")
    return [*records, mark]


def come_back(cluster: Cluster, down: Node) -> None:
    down.start()
    cluster.ready(down)
    cluster.in_sync()
    outcome = json.loads(headwater(cluster, "topics", "erase-key", TOPIC, KEY, "--execute", "--format", "json"))
    must(outcome["complete"] and sorted(outcome["brokers"]["done"]) == [1, 2, 3], f"the command says {outcome}")

    eventually(lambda: says(headwater(cluster, "consume", "__headwater_audit"), f"TOPIC {TOPIC} partition 0"), SECONDS, 1)
    for node in cluster.nodes:
        must(not (found := files_with_key(node.folder)), f"{node} has the key in {found}")


def restore(cluster: Cluster, expected: Records) -> None:
    """The backup has the key's records from before, and now gets the mark."""
    headwater(cluster, "backup", f"{cluster.work}/backup")
    (work := Path(cluster.work, "restored")).mkdir()
    target = Cluster(str(work), "static", voters=1)
    try:
        target.start(node := target.add(1, "headwater", BOTH, SETTINGS))
        headwater(target, "restore", f"{cluster.work}/backup", "--execute")
        must(read(target) == expected, f"the restored topic has {read(target)}")
        eventually(lambda: must(not (found := files_with_key(node.folder)), f"the restored node has the key in {found}"), SECONDS, 1)

        headwater(target, "topics", "purge", TOPIC, "--yes")
        says(headwater(target, "produce", TOPIC, "--key", "bob", "-H", "headwater-version=1", stdin="x", status=1), "current version is 13.")
        says(headwater(target, "produce", TOPIC, "--key", KEY, stdin=VALUE, status=1), "The key was erased.")
    finally:
        target.end()


def serve_with_apache(cluster: Cluster, node: Node, expected: Records) -> None:
    cluster.ours("kafka-configs", "--alter", "--topic", TOPIC, "--add-config", "headwater.key.versions=false", "--delete-config",
                 "internal.segment.bytes")
    node.stop()
    node.kind = "apache"
    node.start()
    cluster.ready(node)
    cluster.in_sync()
    cluster.elect_preferred()
    must((records := read(cluster, "read_committed")) == expected, f"Apache Kafka serves {records}")


def run(checks: Checks, cluster: Cluster) -> None:
    nodes = [cluster.add(number, "headwater", BOTH if number == 1 else "broker", SETTINGS) for number in (1, 2, 3)]
    checks.check("three nodes start", cluster.start, *nodes)
    others = checks.check("the key is written", fill, cluster)
    checks.check("a preview and a refused erasure change nothing", preview, cluster)
    left = checks.check("the key is hidden, and gone from the nodes that are up", erase, cluster, nodes[2], others)
    checks.check("it goes from the node that returns, and the audit log lacks it", come_back, cluster, nodes[2])
    checks.check("a restore erases it again, and a purge keeps the versions", restore, cluster, left)
    checks.check("Apache Kafka serves the rewritten segments", serve_with_apache, cluster, nodes[2], left)
