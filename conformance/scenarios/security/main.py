"""Runs parts, and compares what they say with what was said of the reference."""
import difflib
import os
import re
import shutil
import signal
import sys
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path

import bearer
import cluster
import delegation
import every_client
import handover
from world import HERE, World

PARTS: dict[str, Callable[[World], Iterator[str]]] = {
    "bearer": bearer.run, "delegation": delegation.run, "clients": every_client.run, "handover": handover.run, "cluster": cluster.run,
}
# A password, the beginning of a JWT, or the HMAC of a delegation token.
SECRET = re.compile(r"\w-secret|eyJ[\w-]{10}|[\w+/]{86}==")


def compare(world: World, part: str) -> tuple[int, int]:
    said, path = list(PARTS[part](world)), HERE / "expected" / f"{part}.txt"
    if os.environ.get("UPDATE") and world.kind == "apache":
        path.write_text("".join(f"{line}\n" for line in said))
    lines = list(difflib.ndiff(path.read_text().splitlines(), said))
    wrong = [line for line in lines if line[0] in "+-"]
    for log in world.folder.glob("*/headwater.log"):
        wrong += [f"a secret in the log: {line}" for line in log.read_text().splitlines() if SECRET.search(line)]
    for line in wrong:
        print(f"FAIL {part} {line}", flush=True)
    return sum(line[0] == " " for line in lines), len(wrong)


def main(kind: str = "", *parts: str) -> bool:
    if kind not in ("headwater", "apache") or not set(parts) <= set(PARTS):
        sys.exit(f"run headwater|apache [{'|'.join(PARTS)}]…")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))
    world = World(kind, Path(tempfile.mkdtemp(prefix="headwater-security.")))
    try:
        passed, failed = map(sum, zip(*(compare(world, part) for part in parts or PARTS), strict=True))
    finally:
        world.close()
        if os.environ.get("KEEP"):
            print(world.folder)
        else:
            shutil.rmtree(world.folder)
    print(f"{passed} passed, {failed} failed")
    return failed > 0


sys.exit(main(*sys.argv[1:]))
