"""The node settings of tiered storage, which Headwater and Apache Kafka with Aiven's plugin both accept, and the offsets of the tiers."""
import socket
import struct
from pathlib import Path
from typing import NamedTuple

from harness.minio import KEY_ID, REGION, SECRET
from harness.paths import CACHE
from harness.results import must

AIVEN = "io.aiven.kafka.tieredstorage"
PLUGIN_JARS = f"{CACHE}/aiven-tiered-1.0.0/*"
# The special timestamps of ListOffsets.
LATEST, EARLIEST, MAX_TIMESTAMP, EARLIEST_LOCAL, LAST_TIERED, FIRST_PENDING_UPLOAD = range(-1, -7, -1)


def tier_settings(replicas: int, chunk_bytes: int, class_path: str = PLUGIN_JARS) -> list[str]:
    """Short intervals and a small metadata topic. The caller adds a store."""
    topic = "rlmm.config.remote.log.metadata.topic"
    return ["remote.log.storage.system.enable=true", f"remote.log.storage.manager.class.name={AIVEN}.RemoteStorageManager",
            f"remote.log.storage.manager.class.path={class_path}", f"rsm.config.chunk.size={chunk_bytes}",
            "remote.log.metadata.manager.listener.name=PLAINTEXT", f"{topic}.num.partitions=3", f"{topic}.replication.factor={replicas}",
            f"{topic}.min.isr={max(1, replicas - 1)}", "remote.log.manager.task.interval.ms=500", "log.retention.check.interval.ms=500",
            "log.initial.task.delay.ms=0", "log.segment.delete.delay.ms=1000"]


def directory_store(root: Path) -> list[str]:
    root.mkdir(parents=True, exist_ok=True)
    return [f"rsm.config.storage.backend.class={AIVEN}.storage.filesystem.FileSystemStorage", f"rsm.config.storage.root={root}"]


def s3_store(port: int, bucket: str) -> list[str]:
    """Static credentials keep the broker from contacting an instance metadata service."""
    settings = {"backend.class": f"{AIVEN}.storage.s3.S3Storage", "s3.bucket.name": bucket, "s3.region": REGION, "s3.endpoint.url": f"http://127.0.0.1:{port}",
                "s3.path.style.access.enabled": "true", "aws.access.key.id": KEY_ID, "aws.secret.access.key": SECRET}
    return [f"rsm.config.storage.{name}={value}" for name, value in settings.items()]


class Listed(NamedTuple):
    timestamp: int
    offset: int
    leader_epoch: int


def list_offset(port: int, topic: str, timestamp: int, committed: bool = False) -> Listed:
    """Sends ListOffsets version 11 for partition 0. librdkafka does not support the timestamps below -3."""
    request = (struct.pack(">hhihx", 2, 11, 0, -1) + struct.pack(">i?BB", -1, committed, 2, len(topic) + 1) + topic.encode()
               + struct.pack(">Biiqxxix", 2, 0, -1, timestamp, 30_000))
    with socket.create_connection(("127.0.0.1", port), 60) as connection, connection.makefile("rb") as stream:
        connection.sendall(struct.pack(">i", len(request)) + request)
        response = stream.read(int.from_bytes(stream.read(4)))
    must(response, "the broker has closed the connection")
    error, *fields = struct.unpack_from(">hqqi", response, 16 + len(topic))
    must(error == 0, f"ListOffsets {timestamp} of {topic} has error code {error}")
    return Listed(*fields)
