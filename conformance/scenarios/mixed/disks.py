"""Log directories that can fail, fill up and be replaced: each is a small file system in the run's mount namespace."""
import errno
import os
import re
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from harness.cluster import Cluster, Node
from harness.results import eventually, must

NAMES = ["disk-0", "disk-1"]
SIZE = "256m"


def settings(cluster: Cluster, node: int) -> list[str]:
    """The lines of a node with two such directories. Its metadata log has a third, and with a new one it becomes a voter again."""
    folder = Path(cluster.work, f"node-{node}")
    return [f"log.dirs={','.join(str(folder / name) for name in NAMES)}", f"metadata.log.dir={folder / 'data'}",
            "controller.quorum.auto.join.enable=true"]


def of(node: Node) -> list[Path]:
    return [node.folder / name for name in NAMES]


def holding(node: Node, partition: str) -> Path:
    [disk] = [disk for disk in of(node) if (disk / partition).is_dir()]
    return disk


@contextmanager
def mounted(cluster: Cluster) -> Iterator[None]:
    """Afterwards the nodes are killed, and the files are in ordinary directories of the same names."""
    with ExitStack() as mounts:
        for disk in (disk for node in cluster.nodes for disk in of(node)):
            disk.mkdir()
            subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={SIZE}", "none", disk], check=True)
            mounts.callback(unmount, disk)
        mounts.callback(cluster.kill)
        yield


def unmount(disk: Path) -> None:
    kept = disk.with_suffix(".kept")
    shutil.copytree(disk, kept)
    subprocess.run(["umount", "--lazy", disk], check=True)
    kept.replace(disk)


@contextmanager
def filled(disk: Path) -> Iterator[None]:
    """Another program takes all the free space."""
    ballast = disk / "ballast"
    try:
        with open(ballast, "wb", buffering=0) as file:
            try:
                while file.write(bytes(1 << 20)):
                    pass
            except OSError as error:
                must(error.errno == errno.ENOSPC, f"{ballast}: {error}")
        yield
    finally:
        ballast.unlink()


def erase(disk: Path) -> None:
    """Removes all files, also under a node that runs and creates new ones."""
    def is_empty() -> None:
        for entry in disk.iterdir():
            if entry.is_dir():
                shutil.rmtree(entry)
            else:
                entry.unlink()
        must(not os.listdir(disk), f"{disk} is not empty")
    eventually(is_empty, 10, every=0.01)


def replace(node: Node, directories: list[Path]) -> None:
    """Gives a node that is down empty, formatted directories in the place of these."""
    for directory in directories:
        erase(directory)
    process = node.format(["--ignore-formatted", "--no-initial-controllers"])
    output, _ = process.communicate()
    must(process.returncode == 0, f"format: {output[-1500:]}")


def votes_again(cluster: Cluster, node: Node) -> None:
    """Waits until the quorum has the node's present metadata directory among its voters."""
    [directory] = re.findall(r"^directory\.id=(\S+)", (node.data / "meta.properties").read_text(), re.MULTILINE)

    def is_voter() -> None:
        [voters] = re.findall(r"CurrentVoters:.*", cluster.ours("kafka-metadata-quorum", "describe", "--status"))
        must(directory in voters, f"{node} has the directory {directory}; {voters}")
    eventually(is_voter, 120, every=0.5)
