"""The programs under test. Each has one source file here, which takes the arguments MODE BOOTSTRAP_SERVERS DIRECTORY.

In the mode `copy` it copies the values of the topic `input` until the file `stop` exists, and keeps its state in the directory.
In the mode `totals` it reads the change events of `shop.public.stock`, and prints "totals ROWS SUM" as its result changes.
In the mode `view` it prints "row" and the columns of each record in `totals`. The directory has `registry.txt` and `totals.avsc`.
"""
import json
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from harness.cluster import output_of
from harness.paths import CACHE, HEADWATER
from harness.processes import Process
from harness.results import must

PATIENCE_S = 400
OPENED_PACKAGES = ["java.lang", "java.lang.invoke", "java.net", "java.nio", "java.util", "sun.nio.ch", "sun.util.calendar"]
JVM_OPTIONS = ["-Xmx1g", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
               *(f"--add-opens=java.base/{package}=ALL-UNNAMED" for package in OPENED_PACKAGES)]
# Spark stays on the loopback interface, and ClickHouse asks no cloud for its metadata.
ENVIRONMENT = {"SPARK_LOCAL_IP": "127.0.0.1", "SPARK_LOCAL_HOSTNAME": "localhost", "AWS_EC2_METADATA_DISABLED": "true"}


def read_topic(bootstrap: str, _directory: Path) -> list[str]:
    return output_of([HEADWATER, "consume", "output", "--bootstrap-server", bootstrap]).split()


def read_spark_files(_bootstrap: str, directory: Path) -> list[str]:
    """A file belongs to the result only if the sink's log lists it."""
    logs = (directory / "output/_spark_metadata").glob("[0-9]*")
    paths = {json.loads(line)["path"].removeprefix("file://") for log in logs for line in log.read_text().splitlines()[1:]}
    return [value for path in paths for value in Path(path).read_text().split()]


def read_clickhouse_table(_bootstrap: str, directory: Path) -> list[str]:
    return (directory / "output.txt").read_text().split()


@dataclass
class Program:
    source: str
    # The directory that `lib/install` fills, below the cache.
    installed: str
    read_copy: Callable[[str, Path], list[str]]
    example: str | None = None
    reads_avro: bool = True


PROGRAMS = {
    "flink": Program("FlinkJobs.java", "flink-2.2.1", read_topic, "flink"),
    "spark": Program("SparkJobs.java", "spark-4.3.0", read_spark_files),
    "spring": Program("SpringJobs.java", "spring-4.2.0", read_topic, "spring-kafka", reads_avro=False),
    "clickhouse": Program("clickhouse_jobs.py", "chdb-4.6.0", read_clickhouse_table),
}


class Job(Process):
    def __init__(self, program: Program, directory: Path) -> None:
        super().__init__(directory / "job.log")
        self.log.touch()
        self.program, self.directory, self.libraries = program, directory, CACHE / program.installed

    def command(self) -> list[str]:
        source, classes = Path(__file__).with_name(self.program.source), self.directory / "classes"
        if source.suffix == ".py":
            return ["env", f"PYTHONPATH={self.libraries}", sys.executable, str(source)]

        class_path = ["-cp", f"{classes}:{self.libraries}/*:{self.libraries}-avro/*"]
        if not classes.exists():
            output_of(["javac", *(f"-J{option}" for option in JVM_OPTIONS), "-proc:none", "-nowarn", "-d", str(classes), *class_path, str(source)])
        return ["java", *JVM_OPTIONS, f"-Djava.io.tmpdir={self.directory}", *class_path, source.stem]

    def start(self, mode: str, bootstrap: str) -> None:
        (self.directory / "stop").unlink(missing_ok=True)
        self.spawn([*self.command(), mode, bootstrap, str(self.directory)], ENVIRONMENT)

    def finish(self) -> None:
        assert self.process
        (self.directory / "stop").touch()
        must(self.process.wait(PATIENCE_S) == 0, "the job has failed")
