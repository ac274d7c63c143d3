"""See `run`. Each part has its own node and database, and ends at its first failure."""
import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path

import addresses
import all_tables
import application
import binlog_source
import collations
import column_lists
import column_types
import converted
import counters
import damaged_topics
import domains
import entrances
import freshness
import hidden_changes
import life_cycle
import losses
import mixed_releases
import recovery
import released
import remedies
import remote_guards
import repeated_types
import replaced_tables
import retained_log
import stopped_tables
import transfers
import waits

from harness.results import Checks, run_parts

SERVERS = ["postgresql", "mysql", "mariadb"]
PARTS: dict[str, Callable[[Checks, Path], None]] = {
    "postgresql": life_cycle.run,
    "domains": domains.run,
    "collations-postgresql": collations.run_postgresql,
    "collations-mysql": partial(collations.run_mysql, "mysql"),
    "collations-mariadb": partial(collations.run_mysql, "mariadb"),
    "entrances": entrances.run,
    "damage": damaged_topics.run,
    "guards": remote_guards.run,
    "freshness": freshness.run,
    "types": column_types.run,
    "mysql": partial(binlog_source.run, "mysql"),
    "mariadb": partial(binlog_source.run, "mariadb"),
    "kills": recovery.kills,
    "restore": recovery.restore,
    "converted": converted.run,
    "released": released.run,
    "rolling": mixed_releases.run,
    "hidden": hidden_changes.run,
    "polling": application.run_polling,
    "retained": retained_log.run,
    "waits": waits.run,
    "secured": waits.run_secured,
    **{f"transfers-{kind}": partial(transfers.run, kind, 1) for kind in SERVERS},
    **{f"failovers-{kind}": partial(transfers.run, kind, 3) for kind in SERVERS},
    **{f"silence-{kind}": partial(counters.run, kind) for kind in SERVERS},
    **{f"losses-{kind}": partial(losses.run, kind) for kind in SERVERS},
    **{f"address-{kind}": partial(addresses.run, kind) for kind in SERVERS},
    **{f"all-{kind}": partial(all_tables.run, kind) for kind in SERVERS},
    **{f"grants-{kind}": partial(replaced_tables.run, kind) for kind in SERVERS},
    **{f"stopped-{kind}": partial(stopped_tables.run, kind) for kind in SERVERS},
    **{f"columns-{kind}": partial(column_lists.run, kind) for kind in SERVERS},
    **{f"remedies-{kind}": partial(remedies.run, kind) for kind in SERVERS},
    **{f"twice-{kind}": partial(repeated_types.run, kind) for kind in SERVERS},
    **{f"application-{kind}": partial(application.run, kind) for kind in SERVERS},
}


if __name__ == "__main__":
    sys.exit(run_parts(PARTS, *sys.argv[1:]))
