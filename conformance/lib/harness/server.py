"""One node that is configured by a properties file. Its kind is "headwater" or "apache"."""
import subprocess
import sys
from collections.abc import Sequence

from harness.paths import CONFORMANCE, HEADWATER, KAFKA_LIBS
from harness.processes import Process

CLUSTER_ID = "MkU3OEVBNTcwNTJENDM2Qg"
CLASS_PATH = ["-cp", f"{KAFKA_LIBS}/*"]
JAVA = ["java", "-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"]


def format_command(kind: str, config: str, jvm: Sequence[str] = JAVA) -> list[str]:
    program = [*jvm, *CLASS_PATH, "kafka.tools.StorageTool"] if kind == "apache" else [HEADWATER, "storage"]
    return [*program, "format", "-t", CLUSTER_ID, "-c", config]


def server_command(kind: str, config: str, jvm: Sequence[str] = JAVA) -> list[str]:
    return [*jvm, *CLASS_PATH, "kafka.Kafka", config] if kind == "apache" else [HEADWATER, "server", "--config", config]


def wait_ready(node: Process, port: int, seconds: int) -> None:
    """Waits until the broker lists itself in a Metadata response on a plaintext port of the loopback interface."""
    if subprocess.call([sys.executable, CONFORMANCE / "lib/wait_ready.py", str(port), str(node.pid), str(seconds)]):
        raise RuntimeError(f"{node} did not start: {node.said()[-3000:]}")
