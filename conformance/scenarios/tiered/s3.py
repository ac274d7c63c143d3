"""Three nodes tier transactions to MinIO, while brokers and the store are killed."""
import os
import subprocess
from concurrent.futures import ThreadPoolExecutor

from topic import TIMEOUT_S, Topic, broker_settings

from harness.cluster import BOTH, Cluster
from harness.minio import KEY_ID, REGION, SECRET, MinIO
from harness.paths import HEADWATER
from harness.results import Checks, eventually, must
from harness.tiered import EARLIEST, EARLIEST_LOCAL, LAST_TIERED, LATEST, s3_store

BUCKET, FOREIGN_KEY = "records", "tier/notes.txt"
COPY_QUOTA = "remote.log.manager.copy.max.bytes.per.second"


class Scenario:
    def __init__(self, cluster: Cluster, store: MinIO) -> None:
        self.cluster, self.store = cluster, store
        # The cache is smaller than the large topic, so each read needs the store.
        self.settings = [*broker_settings(3), *s3_store(store.port, BUCKET), "min.insync.replicas=2", f"headwater.remote.cache.bytes={8 << 20}"]
        self.large, self.small = Topic(cluster, "large", segment_bytes=6 << 20), Topic(cluster, "small", ahead_ms=-60_000)

    def objects(self) -> dict[str, str]:
        """The objects, without the brokers' markers."""
        return {key: etag for key, etag in self.store.objects(BUCKET).items() if "/.headwater-" not in key}

    def begin(self) -> None:
        self.store.request("PUT", BUCKET)
        self.cluster.start(*(self.cluster.add(node, "headwater", BOTH, self.settings) for node in self.cluster.voters))
        for topic in (self.large, self.small):
            topic.create(1, 2, 3)
            topic.write(2)
        self.large.wait_until_tiered()
        must(any("-" in etag for etag in self.objects().values()), "no object is from a multipart upload")
        self.large.read(0)

    def kill_leader(self) -> None:
        alter = ("kafka-configs", "--alter", "--entity-type", "brokers", "--entity-default")
        # The quota keeps the upload open.
        self.large.tool(*alter, "--add-config", f"{COPY_QUOTA}=1000")
        for node in self.cluster.brokers:
            describe = ("kafka-configs", "--describe", "--all", "--broker", str(node))
            eventually(lambda: must(f"{COPY_QUOTA}=1000" in self.cluster.ours(*describe), f"broker {node} lacks the quota"), TIMEOUT_S)
        self.large.write(1)
        eventually(lambda: must(self.store.open_uploads(), "no upload has started"), TIMEOUT_S)
        self.cluster.in_sync(TIMEOUT_S)
        leader = eventually(self.large.leader, TIMEOUT_S)
        with self.large.transaction("long", commits=False) as send:
            send(4)
            leader.kill()
            send(4)
        self.large.tool(*alter, "--delete-config", COPY_QUOTA)
        self.large.wait_until_tiered()
        leader.start()
        self.large.read(0)
        eventually(lambda: must(not self.store.open_uploads(), "the killed leader's upload is still open"), TIMEOUT_S)

    def kill_store(self) -> None:
        self.small.wait_until_tiered()
        tiered_end = self.small.offset(LAST_TIERED) + 1
        self.store.kill()
        with ThreadPoolExecutor() as pool:
            remote_read = pool.submit(self.large.read, 0)
            try:
                self.small.write(3)
                self.small.read(tiered_end)
                must(self.small.offset(EARLIEST_LOCAL) <= tiered_end, "a segment was deleted without a copy")
                if remote_read.done():
                    raise AssertionError(f"the remote read has ended without the store: {remote_read.exception()}")
            finally:
                self.store.start()
            remote_read.result()
        self.small.wait_until_tiered()

    def kill_all(self) -> None:
        self.large.write(1)
        self.cluster.kill()
        for node in self.cluster.nodes:
            node.start()
        self.large.wait_until_tiered()
        self.large.search()
        self.large.compare()

    def add_broker(self) -> None:
        node = self.cluster.add(4, "headwater", "broker", self.settings)
        self.cluster.start(node)
        self.small.configure("min.insync.replicas=1")
        self.small.move_with_producers(node)
        self.small.compare()

    def verify(self, code: int, *options: str) -> str:
        environment = {"AWS_ACCESS_KEY_ID": KEY_ID, "AWS_SECRET_ACCESS_KEY": SECRET, "AWS_REGION": REGION, "AWS_ENDPOINT_URL": self.store.url,
                       "AWS_EC2_METADATA_DISABLED": "true"}
        done = subprocess.run([HEADWATER, "tiered", "verify", f"s3://{BUCKET}/tier", *options, "--bootstrap-server", self.cluster.bootstrap],
                              env=os.environ | environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=TIMEOUT_S)
        must(done.returncode == code, f"exit code {done.returncode}: {done.stdout}")
        return done.stdout

    def lose_object(self) -> None:
        self.cluster.in_sync(TIMEOUT_S)
        self.verify(0, "--deep")
        keys = [key for key in self.objects() if self.small.remote_starts([key]) == [0] and key.endswith(".log")]
        for key in keys:
            self.store.request("DELETE", f"{BUCKET}/{key}")
        output = self.verify(1)
        must(any(key.removeprefix("tier/") in output for key in keys), f"the output does not name {keys}: {output}")

    def expire(self) -> None:
        self.store.request("PUT", f"{BUCKET}/{FOREIGN_KEY}")
        self.small.configure("retention.ms=1")
        self.large.expire(2, self.objects)
        self.large.read(self.large.start)
        eventually(lambda: must(self.small.offset(EARLIEST) == self.small.offset(LATEST), "records outlast retention.ms"), TIMEOUT_S, every=0.3)
        eventually(lambda: must(not self.small.remote_starts(self.objects()), "objects outlast retention.ms"), TIMEOUT_S, every=0.3)

    def delete(self) -> None:
        def check() -> None:
            keys, uploads = list(self.objects()), self.store.open_uploads()
            must(keys == [FOREIGN_KEY] and not uploads, f"the bucket has {keys} and {uploads} open uploads")
        self.cluster.in_sync(TIMEOUT_S)
        eventually(self.large.leader, TIMEOUT_S).kill()
        self.large.delete()
        eventually(check, TIMEOUT_S, every=0.3)


def run(checks: Checks, cluster: Cluster) -> None:
    with MinIO() as store:
        scenario = Scenario(cluster, store)
        checks.check("segments are uploaded in parts, deleted locally and read from the store", scenario.begin)
        checks.check("the leader is killed during an upload and a transaction; the next one repeats the copy and aborts the upload", scenario.kill_leader)
        checks.check("while the store is down, produce and local reads continue, and a remote read waits without skipping", scenario.kill_store)
        checks.check("after a kill of all brokers, every record is read and found by time", scenario.kill_all)
        checks.check("a new broker starts from the remote segments, and serves every record", scenario.add_broker)
        checks.check("tiered verify accepts the bucket, and then reports a missing object", scenario.lose_object)
        checks.check("retention by size and by time deletes objects", scenario.expire)
        checks.check("deleting a topic whose leader was killed leaves only a foreign object in the bucket", scenario.delete)
