"""What else replicas are for: deleted records, consumers that read in their rack, and partitions that move between brokers."""
import json
import os
import re
import time

from replicas import BROKERS
from harness.results import must, wait_for

TOPICS, LOAD = "org.apache.kafka.tools.TopicCommand", "org.apache.kafka.tools.ProducerPerformance"
DELETE, REASSIGN = "org.apache.kafka.tools.DeleteRecordsCommand", "org.apache.kafka.tools.reassign.ReassignPartitionsCommand"
READ = "org.apache.kafka.tools.ConsumerPerformance"
TESTED, OTHER = 10, 11
SELECTOR = "replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector"
# Three megabytes, at 250 kB a second.
RECORDS, BYTES, RATE = 3000, 1000, 250_000


def moves(checks, cluster, kind):
    checks.check("controllers start", cluster.start_controllers)
    tested = cluster.broker(TESTED, kind, [*BROKERS, SELECTOR, "broker.rack=a"])
    other = cluster.broker(OTHER, "apache", [*BROKERS, SELECTOR, "broker.rack=b"])
    for broker in (tested, other):
        broker.start()
    checks.check("brokers join", lambda: [cluster.ready(broker) for broker in (tested, other)])

    def create(topic, replicas):
        cluster.tool(other, TOPICS, "--create", "--topic", topic, "--replica-assignment", replicas)
        cluster.tool(other, LOAD, "--topic", topic, "--num-records", str(RECORDS), "--record-size", str(BYTES), "--throughput", "-1",
                     "--command-property", "partitioner.class=org.apache.kafka.clients.producer.RoundRobinPartitioner", "--command-property", "acks=all")
    checks.check("a topic on both", lambda: create("shared", "10:11,11:10"))

    def read_in(rack, partition, replica):
        """The partition's leader sends the consumer to the follower in its rack."""
        text = cluster.tool(other, READ, "--topic", "shared", "--num-records", str(RECORDS), "--print-metrics", "--command-property",
                            f"client.rack={rack}")
        found = dict(re.findall(r"preferred-read-replica:\{[^}]*partition=(\d)[^}]*\}\s*:\s*(\S+)", text))
        must(found.get(str(partition), "").startswith(str(replica)), f"{found} {text[-600:]}")
    checks.check("consumers read from the follower under test", lambda: read_in("a", 1, TESTED))
    checks.check("consumers are sent to the other follower", lambda: read_in("b", 0, OTHER))

    def deleted():
        path = os.path.join(cluster.work, "delete.json")
        wanted = [{"topic": "shared", "partition": partition, "offset": 700} for partition in (0, 1)]
        with open(path, "w") as file:
            json.dump({"partitions": wanted, "version": 1}, file)
        text = cluster.tool(other, DELETE, "--offset-json-file", path)
        must(text.count("low_watermark: 700") == 2, text)
    checks.check("records are deleted on all replicas", deleted)

    def move(topic, replicas, *options):
        path = os.path.join(cluster.work, "move.json")
        with open(path, "w") as file:
            json.dump({"version": 1, "partitions": [{"topic": topic, "partition": 0, "replicas": replicas}]}, file)
        began = time.monotonic()
        cluster.tool(other, REASSIGN, "--reassignment-json-file", path, "--execute", *options)

        def is_there():
            text = cluster.tool(other, TOPICS, "--describe", "--topic", topic)
            return re.search(rf"Replicas: {','.join(map(str, replicas))}\s+Isr: {','.join(map(str, replicas))}\s", text)
        wait_for(is_there, 90, f"{topic} has not moved")
        took = time.monotonic() - began
        cluster.tool(other, REASSIGN, "--reassignment-json-file", path, "--verify")
        return took

    def folders(broker):
        """Without those that are about to be deleted."""
        return [name for name in os.listdir(f"{broker.folder}/data") if re.fullmatch(r"moved-\d+", name)]

    def slowly(broker, node):
        took = move("moved", [node], "--throttle", str(RATE))
        must(took > RECORDS * BYTES / RATE / 2, f"{took:.1f} s: nothing has slowed it down")
        left = other if broker is tested else tested
        wait_for(lambda: not folders(left), 30, f"the folder is still there: {folders(left)}")
        must(folders(broker) == ["moved-0"], f"{folders(broker)}")
    checks.check("a topic on one", lambda: create("moved", "11"))
    checks.check("it moves to the broker under test, throttled", lambda: slowly(tested, TESTED))
    checks.check("it moves back, throttled", lambda: slowly(other, OTHER))
