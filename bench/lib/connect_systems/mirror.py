"""MirrorSourceConnector beside MirrorMaker 2's: a topic of six partitions goes from a second broker to the workers' broker."""
import argparse
import contextlib
import functools
import subprocess

from connect_costs import JVM, LARGE_BATCHES, Bench, print_comparison, round_names

from harness.broker import Broker
from harness.connect import Worker
from harness.paths import CACHE, CONFORMANCE, HEADWATER

BYTES = "org.apache.kafka.connect.converters.ByteArrayConverter"
RECORD_BYTES = 200


def run(bench: Bench, options: argparse.Namespace) -> None:
    records = 5000 if options.tiny else 2_000_000
    subprocess.run([CONFORMANCE / "lib/install", "connect_libs"], check=True)
    source, costs = Broker("headwater", str(bench.work / "source"), settings=["num.partitions=6"]), []
    source.start()
    try:
        subprocess.run([HEADWATER, "kafka-producer-perf-test", "--topic", "events", "--num-records", str(records), "--record-size", str(RECORD_BYTES),
                        "--throughput", "-1", "--producer-props", f"bootstrap.servers={source.bootstrap}", "batch.size=262144"], check=True, capture_output=True)
        for kind in ("headwater", "java"):
            config = {"connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector", "topics": "events",
                      "source.cluster.bootstrap.servers": source.bootstrap, "target.cluster.bootstrap.servers": bench.bootstrap, "replication.factor": "1",
                      "offset-syncs.topic.replication.factor": "1", "key.converter": BYTES, "value.converter": BYTES, "header.converter": BYTES, **LARGE_BATCHES}
            with contextlib.closing(Worker(kind, bench.bootstrap, bench.work, kind, jvm=JVM)) as worker:
                if kind == "java":
                    worker.command[worker.command.index("-cp") + 1] = f"{CACHE}/connect-libs-4.3.1/*"
                worker.start()
                for name in round_names(kind, worker, options.warm_up):
                    create = functools.partial(worker.put, name, config | {"source.cluster.alias": name})
                    cost = bench.measure(worker, name, records, create, functools.partial(bench.records, f"{name}.events"))
                    worker.stop_connector(name)
                costs.append({f"Mirror of {RECORD_BYTES} B records": cost})
    finally:
        source.stop()
    print_comparison(costs[0], costs[1], "MirrorMaker 2")
