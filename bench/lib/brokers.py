"""The two brokers as processes, and the load generator; everything that touches the operating system."""
import glob
import os
import platform
import re
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "conformance", "lib"))
from harness import broker as launched, paths
from harness.ports import free_port
from harness.processes import has_ended

PERCENTILES = (("p50", 0.5), ("p95", 0.95), ("p99", 0.99), ("p999", 0.999), ("max", 0.999999))
HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(os.path.dirname(HERE))
TARGET, HEADWATER = str(paths.TARGET), paths.HEADWATER
KAFKA_RELEASE = "4.4"
KAFKA_VERSION = re.findall(r"(?m)^kafka_version=(.+)", (paths.CONFORMANCE / f"lib/kafka-{KAFKA_RELEASE}.sh").read_text())[0]
KAFKA_LIBS = f"{paths.CACHE}/kafka-{KAFKA_VERSION}/libs/*"
LEAN = os.environ.get("HEADWATER_LEAN", os.path.join(TARGET, "release", "lean"))
# As upstream's start script has them, with a gigabyte of heap.
SERVER_JVM = ("-Xmx1G -Xms1G -server -XX:+UseG1GC -XX:MaxGCPauseMillis=20 -XX:InitiatingHeapOccupancyPercent=35 "
              "-XX:+ExplicitGCInvokesConcurrent")
# The environment of Kafka's launcher.
KAFKA_ENVIRONMENT = {"JAVA_OPTIONS": SERVER_JVM}
KAFKA_LAUNCHER = str(paths.CONFORMANCE / f"lib/start-kafka-{KAFKA_RELEASE}")
# `earlier` is another build of Headwater, for `bench/run --against`.
NAMES = {"kafka": f"Apache Kafka {KAFKA_VERSION}", "headwater": "Headwater", "earlier": "Headwater, the earlier binary"}
BINARIES = {"headwater": HEADWATER}
# Nothing of a run may hang for longer.
LIMIT_S = 900
# The machine is quiet when fewer cores than this work or wait for a disk during one sample.
QUIET_CORES, QUIET_SAMPLE_S, QUIET_SAMPLES = 0.2, 0.3, 30


def say(text):
    print(f"[{time.strftime('%H:%M:%S')}] {text}", file=sys.stderr, flush=True)


def machine():
    model = next((line.split(":", 1)[1].strip() for line in open("/proc/cpuinfo") if line.startswith("model name")), "?")
    memory = int(open("/proc/meminfo").readline().split()[1]) / 1024 / 1024
    return f"{os.cpu_count()} x {model}, {memory:.0f} GiB, Linux {'.'.join(platform.release().split('.')[:2])}"


def cpu_s(pid: int) -> float:
    """From the process's CPU clock, as `clock_getcpuclockid` names it: /proc counts only in steps of 10 ms."""
    return time.clock_gettime(~pid << 3 | 2)


def pairs(line):
    """`name=value name=value` as numbers."""
    return {name: float(value) for name, value in (pair.split("=") for pair in line.split())}


def lean(*words, timeout=LIMIT_S):
    done = subprocess.run([LEAN, *map(str, words)], capture_output=True, text=True, timeout=timeout)
    if done.returncode:
        raise RuntimeError(f"lean {' '.join(map(str, words))}: {done.stderr.strip()}")
    return pairs(done.stdout)


class Broker:
    """One broker on one data directory; `more` are lines of its configuration."""

    def __init__(self, subject, directory, *more):
        self.subject, self.directory, self.more, self.port = subject, directory, more, free_port()
        self.address, self.pid = f"127.0.0.1:{self.port}", None
        os.makedirs(directory, exist_ok=True)

    def command(self):
        """The words that start it; what has to be prepared (Kafka's storage format) is done here, outside of any measurement."""
        kind = "apache" if self.subject == "kafka" else "headwater"
        environment = {**KAFKA_ENVIRONMENT, "HEADWATER_BINARY": BINARIES.get(self.subject, HEADWATER)}
        command = launched.Broker(kind, self.directory, self.port, self.more).command(environment)
        if kind == "apache":
            # As in KAFKA_LAUNCHER, the directory keeps the feature levels that are Headwater's defaults.
            command[command.index("-cp") + 1] = KAFKA_LIBS
        return command

    def start(self, *options):
        """Starts it and returns what `lean ready` tells: ready_ms, and written_ms if `--topics` is among the options."""
        command = self.command()
        with open(os.path.join(self.directory, "bench.log"), "a") as log:
            begun = subprocess.run([LEAN, "ready", self.address, *options, "--", *command], stdout=subprocess.PIPE,
                                   stderr=log, text=True, timeout=LIMIT_S)
        if begun.returncode:
            raise RuntimeError(f"{NAMES[self.subject]} did not start: {self.last_words()}")
        found = pairs(begun.stdout)
        self.pid = int(found["pid"])
        return found

    def last_words(self):
        return open(os.path.join(self.directory, "bench.log")).read()[-2000:]

    def topic(self, name, partitions=1, config=None):
        pairs = ",".join(f"{key}={value}" for key, value in (config or {}).items())
        return lean("topic", self.address, name, "--partitions", partitions, "--config", pairs)["created_ms"]

    def delete(self, name):
        lean("delete", self.address, name)

    def load(self, words):
        """Runs the load generator beside the broker's CPU counters."""
        words = words.split() if isinstance(words, str) else words
        return lean(words[0], self.address, *words[1:], "--pid", self.pid)

    def cpu_s(self):
        return cpu_s(self.pid)

    def memory_mib(self, field="VmRSS"):
        for line in open(f"/proc/{self.pid}/status"):
            if line.startswith(field + ":"):
                return int(line.split()[1]) / 1024
        return 0.0

    def log_files(self, topic):
        return glob.glob(os.path.join(self.directory, "data", "**", topic + "-*", "*.log"), recursive=True)

    def end(self, number=signal.SIGTERM, limit_s=120):
        """Ends the process and returns how many seconds that took."""
        begun = time.monotonic()
        if self.pid is None:
            return 0.0
        if has_ended(self.pid):
            say(f"{NAMES[self.subject]} had ended by itself: {self.last_words()}")
        try:
            os.kill(self.pid, number)
            while not has_ended(self.pid):
                if time.monotonic() - begun > limit_s:
                    os.kill(self.pid, signal.SIGKILL)
                time.sleep(0.005)
        except ProcessLookupError:
            pass
        self.pid = None
        return time.monotonic() - begun

    def remove(self):
        self.end()
        shutil.rmtree(self.directory, ignore_errors=True)


class Floor:
    """A server that only reads, writes to a file and answers as the broker did: what a request costs the system, whoever serves it."""

    def __init__(self, broker, path):
        self.broker, self.path = broker, path

    def __enter__(self):
        self.process = subprocess.Popen([LEAN, "floor", self.broker.address, "--file", self.path], stdout=subprocess.PIPE, text=True)
        self.address = f"127.0.0.1:{int(pairs(self.process.stdout.readline())['port'])}"
        return self

    def load(self, words):
        return lean(words[0], self.address, *words[1:], "--pid", self.process.pid)

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        os.unlink(self.path)


def run_beside(broker, command, **options):
    """Runs somebody else's program; (its output, seconds, CPU seconds of the broker)."""
    begun, cpu = time.monotonic(), broker.cpu_s()
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=LIMIT_S, **options)
    if done.returncode:
        raise RuntimeError(f"{command[:3]}…: {done.stdout[-1500:]}")
    return done.stdout, time.monotonic() - begun, broker.cpu_s() - cpu


def wait_until_quiet() -> None:
    """Waits until the CPUs and disks are idle. Deleting a gigabyte delays syncs for seconds, and a JVM keeps compiling after its load."""
    def busy_s() -> float:
        user, nice, system, _idle, io_wait = map(int, Path("/proc/stat").read_text().split()[1:6])
        return (user + nice + system + io_wait) / os.sysconf("SC_CLK_TCK")

    for _ in range(QUIET_SAMPLES):
        before = busy_s()
        time.sleep(QUIET_SAMPLE_S)
        if busy_s() - before < QUIET_CORES * QUIET_SAMPLE_S:
            return
    say("the machine is busy, so the next figures are not to be trusted")


def keep_time(rate, seconds, catch_up=lambda: None):
    """How late a program is that has a task `rate` times a second. One call of `catch_up` completes all tasks that are due."""
    late, begun = [], time.perf_counter()
    while len(late) < rate * seconds:
        time.sleep(max(0.0, begun + len(late) / rate - time.perf_counter()))
        due = int((time.perf_counter() - begun) * rate) + 1
        catch_up()
        elapsed = time.perf_counter() - begun
        late += [(elapsed - number / rate) * 1e6 for number in range(len(late), due)]
    late.sort()
    return {f"{name}_us": late[int(len(late) * share)] for name, share in PERCENTILES}


def sync_latencies(directory, rate, seconds):
    """The latencies of a program that only overwrites a record and syncs it: the disk's own tail."""
    def write():
        os.pwrite(file.fileno(), b"x" * 100, 0)
        os.fdatasync(file.fileno())

    with tempfile.NamedTemporaryFile(dir=directory) as file:
        write()
        return keep_time(rate, seconds, write)


def drop_from_cache(paths):
    """Makes files cold; their pages must be clean (os.sync)."""
    for path in paths:
        try:
            with open(path, "rb") as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        except FileNotFoundError:
            pass


class Repeated:
    """Something that is done again and again beside a measurement, until the block ends."""

    def __init__(self, action):
        self.action, self.stopping, self.count, self.error = action, threading.Event(), 0, None

    def __enter__(self):
        self.thread = threading.Thread(target=self.go_on, daemon=True)
        self.thread.start()
        return self

    def go_on(self):
        while not self.stopping.is_set():
            try:
                self.action()
                self.count += 1
            except (RuntimeError, subprocess.SubprocessError) as error:
                self.error = error
                return

    def __exit__(self, *_):
        self.stopping.set()
        self.thread.join(120)


def sync_times_us(directory, count):
    """Median time of fdatasync behind 4 KiB written into a file whose blocks are there: what a synced answer cannot undercut."""
    path, times = os.path.join(directory, "sync-probe"), []
    with open(path, "wb", buffering=0) as file:
        file.write(bytes(8 << 20))
        os.fsync(file.fileno())
        for number in range(count):
            os.pwrite(file.fileno(), b"x" * 4096, number % 2048 * 4096)
            begun = time.perf_counter()
            os.fdatasync(file.fileno())
            times.append((time.perf_counter() - begun) * 1e6)
    os.unlink(path)
    return statistics.median(times)
