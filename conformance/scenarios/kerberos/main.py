"""Runs the checks of the named parts, or of all. Each check starts its own nodes."""
import os
import shutil
import signal
import sys
import tempfile
from contextlib import suppress
from pathlib import Path

import clients
import clusters
import tickets
from harness.results import Checks, Failed
from kdc import Kdc
from world import World

PARTS = {
    "clients": [clients.unusable_settings, clients.tools_and_kcat, clients.java_options, clients.unused_java_options, clients.services, clients.mirror],
    "tickets": [tickets.realms, tickets.replays, tickets.framing, tickets.expiry, tickets.key_rotation, tickets.kdc_outage],
    "cluster": [clusters.outlives_its_tickets],
    "java": [clients.java],
    "mixed": [clusters.mixed_with_apache_kafka],
}


def main(*parts: str) -> bool:
    if not set(parts) <= set(PARTS):
        sys.exit(f"run [{'|'.join(PARTS)}]…")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))

    checks = Checks()
    folder = Path(tempfile.mkdtemp(prefix="headwater-kerberos."))
    kdc = Kdc(folder)
    try:
        kdc.start()
        for check in (check for part in parts or PARTS for check in PARTS[part]):
            with suppress(Failed), World(kdc, folder / check.__name__) as world:
                checks.check(check.__name__, check, world)
    finally:
        kdc.close()
        if os.environ.get("KEEP"):
            print(folder)
        else:
            shutil.rmtree(folder)

    print(f"{checks.passed} passed, {checks.failed} failed")
    return checks.failed > 0


sys.exit(main(*sys.argv[1:]))
