"""A broker with a highly compressible topic, and processes that are killed above a memory limit."""
import os
import re
import signal
import subprocess
import threading
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import IO

from confluent_kafka import Producer
from harness.broker import Broker
from harness.paths import HEADWATER
from harness.results import must
from harness.services import Services

RECORDS = 420
PARTITIONS = 3
VALUE_BYTES = 8_000_000
LIMIT_MIB = 1024
TIMEOUT_S = 600


def drain(stream: IO[bytes]) -> tuple[int, str]:
    """Returns the size of a stream and its last text."""
    size, last = 0, b""
    while piece := stream.read(1 << 20):
        size += len(piece)
        last = last[-2000:] + piece[-2000:]
    return size, last.decode(errors="replace")


class Workbench:
    def __init__(self, directory: Path, stack: ExitStack) -> None:
        self.directory = directory
        self.peak_mib = 0
        self.bootstrap = stack.enter_context(self.broker("source"))

    def fill(self) -> None:
        self.command(f"topics create large:{PARTITIONS}", "Created")
        producer = Producer({"bootstrap.servers": self.bootstrap, "compression.type": "zstd", "message.max.bytes": 2 * VALUE_BYTES})

        value = b"x" * VALUE_BYTES
        for number in range(RECORDS):
            producer.produce("large", value, str(number))
            producer.flush()
        self.command("topics --format json", f'"records":{RECORDS}')

    def take_peak_mib(self) -> int:
        peak_mib, self.peak_mib = self.peak_mib, 0
        return peak_mib

    @contextmanager
    def limited(self, pid: int) -> Iterator[None]:
        """A cgroup would need privileges, and RLIMIT_AS also counts what the allocator has only reserved."""
        has_ended, was_killed = threading.Event(), threading.Event()

        def watch() -> None:
            with suppress(OSError):
                while not has_ended.wait(0.02) and (found := re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())):
                    mib = int(found[1]) >> 10
                    self.peak_mib = max(self.peak_mib, mib)
                    if mib > LIMIT_MIB:
                        was_killed.set()
                        os.kill(pid, signal.SIGKILL)

        watcher = threading.Thread(target=watch)
        watcher.start()
        try:
            yield
        finally:
            has_ended.set()
            watcher.join()
            must(not was_killed.is_set(), f"a process needed more than {LIMIT_MIB} MiB")

    @contextmanager
    def broker(self, name: str) -> Iterator[str]:
        broker = Broker("headwater", str(self.directory / name))
        broker.start()
        assert broker.pid
        try:
            with self.limited(broker.pid):
                yield broker.bootstrap
        finally:
            broker.stop()

    @contextmanager
    def service(self, name: str) -> Iterator[Services]:
        service = Services(name, self.bootstrap, self.directory, {"allowed.paths": str(self.directory)} if name == "connect" else {})
        try:
            service.start()
            with self.limited(service.pid):
                yield service
        finally:
            service.close()

    def command(self, words: str, expected: str = "", *last_arguments: str) -> int:
        """Runs a command whose output ends with the pattern `expected`, and returns the size of that output."""
        environment = {**os.environ, "BOOTSTRAP_SERVERS": self.bootstrap}
        process = subprocess.Popen([HEADWATER, *words.split(), *last_arguments], cwd=self.directory, env=environment,
                                   stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        assert process.stdout

        timer = threading.Timer(TIMEOUT_S, process.kill)
        timer.start()
        try:
            with self.limited(process.pid):
                size, text = drain(process.stdout)
            must(process.wait() == 0 and re.search(expected, text), f"{words}: {text[-1000:]}")
        finally:
            timer.cancel()
            process.kill()
        return size
