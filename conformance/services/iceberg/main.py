"""See `run`. Each part has its own node, and ends at its first failure."""
import sys
from collections.abc import Callable
from pathlib import Path

import binlog_input
import captured
import clouds
import cluster
import foreign
import guide
import plain
import schemas
import signed
import streams
import trino
import whole_source

from harness.results import Checks, run_parts

PARTS: dict[str, Callable[[Checks, Path], None]] = {
    "directory": captured.in_directory,
    "s3": captured.in_s3,
    "source": whole_source.run,
    "owner": whole_source.secured,
    "clouds": clouds.run,
    "partitions": captured.with_partitions,
    "streams": streams.run,
    "plain": plain.run,
    "migrations": schemas.of_tables,
    "growth": schemas.of_streams,
    "restore": streams.restore,
    "secured": streams.secured,
    "mysql": binlog_input.run,
    "cluster": cluster.run,
    "guide": guide.run,
    "signed": signed.run,
    "java": foreign.run,
    "trino": trino.run,
}


if __name__ == "__main__":
    sys.exit(run_parts(PARTS, *sys.argv[1:]))
