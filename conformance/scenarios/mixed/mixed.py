"""Clusters of both kinds. A node of Headwater has to do what one of Apache Kafka does in the same place; README.md has the parts.

usage: mixed.py WORK headwater|apache [PART…]
"""
import os
import signal
import sys
from collections.abc import Callable
from functools import partial
from typing import Any

import copiers
import exchange
import joining
import journal
import markers
import moves
import nemesis
import quorums
import replicas
from harness.cluster import ARCHIVE, Cluster, archive_classes
from harness.network import Namespaces
from harness.results import Checks, Failed

# What a part does, and the arguments of its cluster.
PARTS: dict[str, tuple[Callable[[Checks, Cluster, str], None], dict[str, Any]]] = {
    "sample": (joining.sample, {"quorum": "dynamic"}),
    "static": (joining.sample, {"quorum": "static"}),
    "snapshot": (joining.snapshot, {"quorum": "dynamic", "options": [
        "metadata.log.max.record.bytes.between.snapshots=500", "metadata.max.retention.ms=1000", "metadata.max.retention.bytes=1000"]}),
    "refusal": (joining.refusal, {"quorum": "dynamic", "voters": 1, "features": ["metadata.version=21"]}),
    "replicas": (replicas.replicas, {"quorum": "dynamic", "options": replicas.CONTROLLERS}),
    "secured": (replicas.replicas, {"quorum": "dynamic", "options": replicas.CONTROLLERS, "secure": True}),
    "controller": (replicas.controller, {"quorum": "static", "options": replicas.CONTROLLERS, "voters": 1}),
    "transactions": (copiers.transactions, {"quorum": "dynamic", "options": replicas.CONTROLLERS}),
    "moves": (moves.moves, {"quorum": "dynamic", "options": replicas.CONTROLLERS}),
    "failovers": (nemesis.beside_apache, {"quorum": "dynamic", "voters": 1, "network": Namespaces}),
    "nemesis": (nemesis.combined, {"quorum": "dynamic", "network": Namespaces}),
    "markers": (markers.combined, {"quorum": "dynamic", "network": Namespaces}),
    "markers-beside": (markers.beside_apache, {"quorum": "dynamic", "voters": 1, "network": Namespaces}),
    "one-voter": (quorums.one_of_ours, {"quorum": "static", "options": quorums.CONTROLLERS}),
    "two-voters": (quorums.two_of_ours, {"quorum": "static", "options": quorums.CONTROLLERS}),
    "journal": (partial(journal.guard, has_metadata_log=True), {"quorum": "dynamic", "voters": 1}),
    "journal-apart": (partial(journal.guard, has_metadata_log=False), {"quorum": "dynamic", "voters": 1}),
    "exchange": (exchange.exchange, {"quorum": "dynamic"}),
    "exchange-static": (exchange.exchange, {"quorum": "static"}),
}


def main() -> None:
    work, kind, parts = sys.argv[1], sys.argv[2], sys.argv[3:] or list(PARTS)
    # An end by signal is an end like others: nodes and clients go too.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))
    if not ARCHIVE.exists():
        archive_classes(work)
    checks = Checks()
    for part in parts:
        run, arguments = PARTS[part]
        folder = os.path.join(work, part)
        os.makedirs(folder)
        cluster = Cluster(folder, **arguments)
        try:
            run(checks, cluster, kind)
        except Failed:
            pass
        finally:
            cluster.end()
    print(f"{checks.passed} passed, {checks.failed} failed")
    sys.exit(checks.failed > 0)


main()
