"""See `run`."""
import contextlib
import signal
import sys
from pathlib import Path

import binlog_cases
import common_cases
import postgresql_cases
from harness.binlog import SERVERS
from harness.connect import Node
from harness.databases import PostgreSQL
from harness.results import Checks, Failed, must
from provisioner import Provisioner, Server


def main(work: str, server: str, *names: str) -> int:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))
    database: Server = PostgreSQL() if server == "postgresql" else SERVERS[server]()
    cases = [*(postgresql_cases.CASES if server == "postgresql" else binlog_cases.CASES), *common_cases.CASES]
    must(set(names) <= {case.__name__ for case in cases}, f"one of {names} is no case")

    checks = Checks()
    with database, Node(Path(work)) as node:
        node.start()
        for number, case in enumerate(cases):
            if not names or case.__name__ in names:
                with contextlib.suppress(Failed), contextlib.closing(Provisioner(node, database, f"c{number}")) as provisioner:
                    checks.check(f"{server}-{case.__name__}", case, provisioner)
    return min(checks.failed, 1)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
