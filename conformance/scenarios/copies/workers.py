"""The commands, readers and background clients of both scenarios."""
import contextlib
import subprocess
import threading
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, TopicPartition

from harness.paths import HEADWATER
from harness.propagation import wait_for_metadata
from harness.results import must

TIMEOUT_S = 240
# A client that runs until the event is set.
Worker = Callable[[threading.Event], None]


def command(*words: object, codes: Sequence[int] = (0,)) -> subprocess.CompletedProcess[str]:
    """Runs `headwater`, with both output streams in `stdout`."""
    done = subprocess.run([HEADWATER, *map(str, words)], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=TIMEOUT_S, check=False)
    must(done.returncode in codes, f"{words} exits with {done.returncode}: {done.stdout}")
    return done


def create(bootstrap: str, topic: str, partitions: int, *settings: str) -> None:
    command("kafka-topics", "--bootstrap-server", bootstrap, "--create", "--topic", topic, "--partitions", partitions, *(f"--config={it}" for it in settings))
    wait_for_metadata(bootstrap)


def client(bootstrap: str) -> dict[str, Any]:
    return {"bootstrap.servers": bootstrap, "log_level": 0}


def consumer(bootstrap: str, group: str) -> Consumer:
    return Consumer({**client(bootstrap), "group.id": group, "enable.auto.commit": False, "enable.partition.eof": True,
                     "auto.offset.reset": "earliest", "fetch.wait.max.ms": 100, "check.crcs": True})


def read(bootstrap: str, topic: str, group: str | None = None) -> list[Any]:
    """The committed records, sorted by partition and offset. A group reads from its offsets, and commits."""
    with contextlib.closing(consumer(bootstrap, group or "unused")) as reader:
        unfinished = set(reader.list_topics(topic, TIMEOUT_S).topics[topic].partitions)
        reader.assign([TopicPartition(topic, index) if group else TopicPartition(topic, index, OFFSET_BEGINNING) for index in unfinished])
        messages = []
        while unfinished:
            message: Any = reader.poll(TIMEOUT_S)
            must(message is not None, f"partitions {unfinished} of {topic} do not end")
            if message.error():
                must(message.error().code() == KafkaError._PARTITION_EOF, f"{topic}: {message.error()}")
                unfinished.discard(message.partition())
            else:
                messages.append(message)
        if group and messages:
            reader.commit(asynchronous=False)
    return sorted(messages, key=lambda it: (it.partition(), it.offset()))


@contextlib.contextmanager
def running(workers: Sequence[Worker]) -> Iterator[None]:
    """Runs each worker in a thread, and raises its exception at the end."""
    stop = threading.Event()
    with ThreadPoolExecutor(len(workers)) as pool:
        futures = [pool.submit(worker, stop) for worker in workers]
        try:
            yield
        finally:
            stop.set()
            for future in futures:
                future.result()
