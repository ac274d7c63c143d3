"""A cluster that can lose power: its nodes are killed, their segments lose all bytes that were not synced, and the boot id changes.

Directory entries and other files are kept. The simulation also loses those.
"""
import os
import subprocess
import uuid
from pathlib import Path

from harness.cluster import Cluster
from harness.network import Loopback


class PoweredCluster(Cluster):
    def __init__(self, work: str) -> None:
        library = Path(work, "power.so")
        subprocess.run(["cc", "-shared", "-fPIC", "-O1", "-Wall", "-o", library, Path(__file__).with_name("power.c")], check=True)
        self.syncs = Path(work, "syncs")
        self.boot_id = Path(work, "boot_id")
        self.boot_id.write_text(f"{uuid.uuid4()}\n")
        prefix = ["env", f"LD_PRELOAD={library}", f"POWER_SYNCS={self.syncs}", f"POWER_BOOT_ID={self.boot_id}"]

        class Preloaded(Loopback):
            def enter(self, node: int) -> list[str]:
                return prefix

        super().__init__(work, "static", network=Preloaded)

    def lose_power(self) -> int:
        """Returns the number of lost bytes."""
        self.kill()
        self.boot_id.write_text(f"{uuid.uuid4()}\n")
        synced = {int(inode): int(size) for inode, size in map(str.split, self.syncs.read_text().splitlines())}
        lost = 0
        for segment in (path for node in self.nodes for path in node.data.glob("*/*.log")):
            status = segment.stat()
            kept = min(status.st_size, synced.get(status.st_ino, 0))
            os.truncate(segment, kept)
            lost += status.st_size - kept
        return lost
