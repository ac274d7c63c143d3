"""Runs the page of everyday tasks on a node or through one node of a secured cluster.

usage: tasks.py node|1|2|3 java|librdkafka KAFKA_LIBS

The second argument is the client that writes the application's records. `run --tasks` starts this script in its own network.
"""

import re
import sys

import pages
from manual import Manual

PAGE = "docs/start/tasks.md"
START = "headwater start --background --quiet --services"
KCAT = "kcat -P -b localhost:9092 -t customers -K :"
# Each broker applies a change of a topic on its own, shortly after the command has ended.
WAIT_FOR_METADATA = """until headwater kafka-metadata-quorum --bootstrap-server "$BOOTSTRAP_SERVERS" describe --replication --format json |\\
  grep -qv '"lag":[1-9]'; do sleep 0.1; done"""


def replaced(text: str, old: str, new: str) -> str:
    if old not in text:
        sys.exit(f"{PAGE} no longer has: {old}")
    return text.replace(old, new)


class Variant(Manual):
    """The manual, with another cluster and another producer on the page of tasks."""

    def __init__(self, node: str, client: str, kafka_libs: str) -> None:
        super().__init__(pages.ROOT, "")
        self.node, self.client, self.kafka_libs = node, client, kafka_libs

    def producer(self) -> str:
        is_secured = self.node != "node"
        if self.client == "librdkafka":
            return KCAT + (' -q -F "$(find ~ -name librdkafka.conf -print -quit)"' if is_secured else "")

        java = f"java -XX:TieredStopAtLevel=1 -cp '{self.kafka_libs}/*' org.apache.kafka.tools.ConsoleProducer"
        options = "--bootstrap-server localhost:9092 --topic customers --reader-property parse.key=true --reader-property key.separator=:"
        return f"{java} {options}" + (' --command-config "$(find ~ -name client.properties -print -quit)"' if is_secured else "")

    def read(self, page: str) -> str:
        text = replaced(super().read(page), KCAT, self.producer())
        if self.client == "java":
            text = replaced(text, "Partitioner: crc32", "Partitioner: murmur2")
        if self.node == "node":
            return text

        text = replaced(text, START, f"{START} --cluster 3 --secure\nexport BOOTSTRAP_SERVERS=localhost:{9091 + int(self.node)}")
        text = replaced(text, "Changed … partitions", "Changed 4 partitions")
        text = replaced(text, "headwater reset --yes", "headwater stop --all --yes")
        return re.sub(r"(?m)^(?=\$ headwater topics )", lambda _: f"$ {WAIT_FOR_METADATA}\n", text)


if __name__ == "__main__":
    pages.loopback_up()
    pages.run_page(Variant(*sys.argv[1:]), PAGE)
    print(f"{pages.passed} passed, {pages.failed} failed")
    sys.exit(1 if pages.failed else 0)
