"""What is more than one load on one topic: starts, rest, many partitions, compaction, other people's clients."""
import itertools
import os
import re
import shutil
import signal
import subprocess
import time

import profiles
from brokers import (HEADWATER, KAFKA_LIBS, NAMES, ROOT, Broker, Floor, Repeated, drop_from_cache, keep_time, lean, run_beside, say, sync_latencies, sync_times_us,
                     wait_until_quiet)
from jvm import warm_up
from rows import LOADS, MEMORY, QUICK_DIVISOR, SCENES, offsets_config


def seconds_to_sync():
    begun = time.monotonic()
    os.sync()
    return time.monotonic() - begun


class Results:
    """{row id: [{figure's key: value} of each round]} of one broker, and what else is told of it."""

    def __init__(self):
        self.runs, self.context, self.failures = {}, {}, {}
        # The same of the bare server, see `lean floor`, of the bare disk, see `lean disk`, or of who only keeps time.
        self.floor = {}
        # {row id: what the broker's processor time went into}
        self.profiles = {}
        # {row id: whether the broker's CPU time had settled before the rounds that count}
        self.settled = {}

    def add(self, row, run, of=None):
        values = {}
        for figure in row.figures:
            try:
                values[figure.key] = figure.value(run)
            except (KeyError, ZeroDivisionError):
                pass
        if "broker_cpu_s" in run and run.get("seconds"):
            values["cores"] = [run[key] / run["seconds"] for key in ("broker_cpu_s", "own_cpu_s", "other_cpu_s")]
        if "p999_us" in run:
            values["latency"] = [run[key] for key in ("p50_us", "p95_us", "p99_us", "p999_us", "max_us")]
        (self.runs if of is None else of).setdefault(row.id, []).append(values)


ROW = {row.id: row for row in SCENES}
# The rows that measure the clients of other projects.
CLIENT_ROWS = [id for id in ROW if id.startswith(("tool-", "kcat-"))]
# These loads mostly wait for heartbeats, and `storm` leaves groups behind, so they run only once to warm up.
TIMER_BOUND = ("rebalance", "first", "storm")


class Bench:
    """One broker through all that is wanted."""

    def __init__(self, subject, work, options):
        self.subject, self.options, self.results = subject, options, Results()
        self.work = os.path.join(work, subject)
        os.makedirs(self.work)
        self.wanted = re.compile(options.only) if options.only else None

    def wants(self, *ids):
        return self.wanted is None or any(self.wanted.search(name) for name in ids)

    def say(self, text):
        say(f"{NAMES[self.subject]}: {text}")

    def tell(self, id, **values):
        self.results.add(ROW[id], values)

    def attempt(self, id, action):
        """A scene that fails is told in the table and does not end the run."""
        try:
            action()
        except (RuntimeError, OSError, subprocess.SubprocessError) as error:
            self.results.failures[id] = str(error)
            self.say(f"{id} failed: {error}")

    def run(self):
        """Yields behind every step, so that two brokers can be measured in turn."""
        self.results.context["fdatasync_us"] = sync_times_us(self.work, 400)
        if self.wants("start-fresh", "start-again"):
            for number in range(5 * self.options.rounds if self.options.against else 3 if self.options.quick else 5):
                self.attempt("start-fresh", lambda: self.start_twice(number))
                yield
        loads = [row for row in LOADS if self.wants(row.id)]
        if loads or self.wants("idle", "connections", "loaded", *CLIENT_ROWS):
            yield from self.one_broker(loads)
        for id, scene in (("compaction", self.compaction), ("partitions-10000", lambda: self.partitions(10)),
                          ("partitions-100000", lambda: self.partitions(100))):
            if self.wants(id) and not (id == "partitions-100000" and self.subject == "kafka"):
                # Kafka needs minutes for one round of this row; two builds of Headwater can repeat it.
                for _ in range(self.options.rounds if self.options.against and id == "partitions-10000" else 1):
                    self.attempt(id, scene)
                    yield
        if self.subject == "headwater" and self.wants("binary"):
            self.attempt("binary", self.binary)

    def start_twice(self, number: int) -> None:
        broker = Broker(self.subject, os.path.join(self.work, f"start-{number}"))
        ready = broker.start()["ready_ms"]
        self.tell("start-fresh", ready_ms=ready, cpu_s=broker.cpu_s())
        broker.end()
        self.tell("start-again", ready_ms=broker.start()["ready_ms"])
        broker.remove()

    def one_broker(self, loads):
        """Rest, loads and clients with one process, as it grows old."""
        # As it comes; the tests' own configuration has a new group wait for nobody. But a deleted topic goes at once (Kafka
        # does not ask the topic for that delay): else its pages stay in memory for the next minute's rows.
        as_it_comes = ["group.initial.rebalance.delay.ms=3000"] if self.subject == "kafka" else []
        broker = Broker(self.subject, os.path.join(self.work, "data"), "log.segment.delete.delay.ms=100", *as_it_comes)
        broker.start()
        try:
            if self.wants("idle", "connections"):
                self.attempt("idle", lambda: self.idle(broker))
                yield
            yield from self.loads(broker, loads)
            if self.wants("loaded") and loads:
                self.tell("loaded", mib=broker.memory_mib("VmHWM"))
            self.clients(broker)
        finally:
            broker.remove()

    def idle(self, broker):
        self.say("idle")
        seconds = 10 if self.options.quick else 30
        time.sleep(seconds)
        before = broker.cpu_s()
        time.sleep(seconds)
        self.tell("idle", percent=(broker.cpu_s() - before) / seconds * 100, mib=broker.memory_mib())
        run = broker.load("idle --connections 1000 --seconds 3")
        self.tell("connections", **run)

    # Loads on topics of their own.

    def loads(self, broker, rows):
        passes = ["warm-up", *(f"round {number} of {self.options.rounds}" for number in range(1, self.options.rounds + 1))]
        if self.subject == "headwater" and self.options.profile and not self.options.against and profiles.works():
            passes.append("profile")
        for number, name in enumerate(passes):
            topics = []
            for row in rows:
                # Rows without figures make what others read.
                untold = name == "profile" and row.figures and not any(figure.target for figure in row.figures)
                if untold or (name == "warm-up" and row.beside):
                    continue
                topic = f"bench-{number}-{row.id}"
                if row.partitions:
                    self.forget(broker, topics)
                    self.attempt(row.id, lambda: self.make(broker, row, topic, topics))
                if not topics:
                    continue
                self.say(f"{row.id}, {name}")
                load = row.load.replace("{offsets}", offsets_config(row.promise, self.subject))
                if name == "warm-up":
                    self.attempt(row.id, lambda: self.warm_up_load(broker, row, load, topics))
                else:
                    words = scaled(load, topics[0], QUICK_DIVISOR if self.options.quick and name != "profile" else 1)
                    self.attempt(row.id, lambda: self.measure(broker, row, words, name))
                yield
            self.forget(broker, topics)

    def warm_up(self, broker, ids, load):
        """Warms the broker up for these rows, and discards the figures that `load` has recorded for them."""
        try:
            self.results.settled |= dict.fromkeys(ids, warm_up(ids[0], [broker.pid], load))
        finally:
            for id in ids:
                self.results.runs.pop(id, None)

    def warm_up_load(self, broker, row, load, topics):
        numbers = itertools.count()

        def once():
            # A new topic for each repetition keeps the disk from filling up.
            if row.partitions and (number := next(numbers)):
                self.forget(broker, topics)
                self.make(broker, row, f"warm-{number}-{row.id}", topics)
            broker.load(scaled(load, topics[0], QUICK_DIVISOR))

        if row.figures and load.split()[0] not in TIMER_BOUND:
            self.warm_up(broker, [row.id], once)
        else:
            once()

    def make(self, broker, row, topic, topics):
        config = row.promise.config(self.subject)
        broker.topic(topic, row.partitions, {"file.delete.delay.ms": "100", **config, **row.config})
        topics.append(topic)

    def forget(self, broker, topics):
        """Deletes topics, so that neither their pages nor their write-back are in the next row's way."""
        for topic in topics:
            self.attempt(topic, lambda: broker.delete(topic))
        if topics:
            time.sleep(0.4)
        topics.clear()
        os.sync()

    def measure(self, broker, row, words, name):
        beside = {"disk": self.saturated_disk, "backlog": self.cold_reader}.get(row.beside)
        load = lambda: beside(broker, words) if beside else broker.load(words)
        if name == "profile":
            with profiles.Profile(broker.pid) as seen:
                load()
            self.results.profiles[row.id] = seen.shares
            return
        wait_until_quiet()
        run = load()
        run["sync_s"] = seconds_to_sync()
        self.results.add(row, run)
        if self.options.against:
            # Both builds get the same load and nothing else.
            return
        if "keeps_time" in run and self.subject == "headwater":
            self.results.add(row, run["keeps_time"], self.results.floor)
        if row.under_way and self.subject == "headwater":
            self.results.add(row, lean("disk", os.path.join(self.work, "bare-disk"), "--bytes", row.under_way), self.results.floor)
        if row.sync_rate and self.subject == "headwater":
            self.results.add(row, sync_latencies(self.work, row.sync_rate, round(run["seconds"])), self.results.floor)
        if row.has_floor and self.subject == "headwater":
            with Floor(broker, os.path.join(self.work, "floor")) as floor:
                self.results.add(row, floor.load(words), self.results.floor)

    def saturated_disk(self, broker, words):
        """Two writers past the page cache keep the disk's queue full."""
        paths = [os.path.join(self.work, f"neighbour-{number}") for number in range(2)]
        command = lambda path: ["dd", "if=/dev/zero", f"of={path}", "bs=1M", "count=256", "oflag=direct", "conv=notrunc"]
        write = lambda path: lambda: subprocess.run(command(path), check=True, capture_output=True)
        with Repeated(write(paths[0])), Repeated(write(paths[1])):
            time.sleep(0.5)
            run = broker.load(words)
        for path in paths:
            os.unlink(path)
        return run

    def cold_reader(self, broker, words):
        """A consumer that reads from the beginning what has left the page cache; again and again, cold each time."""
        topic, gigabytes = "backlog", self.options.backlog_gb
        if topic not in self.results.context:
            broker.topic(topic, 1, {"segment.bytes": str(256 << 20), "file.delete.delay.ms": "100"})
            for _ in range(gigabytes):
                broker.load(["produce", topic, "--in-flight", "5", "--records", "9000", "--requests", "1000", "--acks", "1", "--feed"])
            self.results.context[topic] = gigabytes
        os.sync()

        def read():
            drop_from_cache(broker.log_files(topic))
            lean("fetch", broker.address, topic, "--bytes", gigabytes * 950_000_000)
        with Repeated(read):
            time.sleep(0.3)
            return {**broker.load(words), "keeps_time": keep_time(1000, 3)}

    # Many partitions, on a broker of their own.

    def partitions(self, topics):
        id = f"partitions-{topics}000"
        self.say(f"{topics},000 partitions")
        broker = Broker(self.subject, os.path.join(self.work, id))
        try:
            broker.start()
            begun = time.monotonic()
            for number in range(topics):
                broker.topic(f"many-{number}", 1000)
            values = {"created_s": time.monotonic() - begun}
            time.sleep(3)
            values["mib"] = broker.memory_mib()
            names = ",".join(f"many-{number}" for number in range(topics))
            until = ["--timeout-s", "600", "--topics", names, "--partitions", "1000"]
            values["stop_s"] = broker.end(limit_s=300)
            values["clean_s"] = broker.start(*until)["written_ms"] / 1000
            broker.end(signal.SIGKILL)
            values["killed_s"] = broker.start(*until)["written_ms"] / 1000
            self.tell(id, **values)
        finally:
            broker.end(limit_s=300)
            shutil.rmtree(broker.directory, ignore_errors=True)

    def compaction(self):
        topics = (f"keyed-{number}" for number in itertools.count())
        broker = Broker(self.subject, os.path.join(self.work, "compaction"), "log.cleaner.backoff.ms=500")
        try:
            broker.start()
            self.warm_up(broker, ["compaction"], lambda: self.compact(broker, next(topics)))
            for number in range(self.options.rounds):
                self.say(f"compaction, round {number + 1}")
                self.compact(broker, next(topics))
        finally:
            broker.remove()

    def compact(self, broker, topic):
        """The CPU from the moment that the topic is to be compacted until nothing more happens, without what idling costs."""
        gigabytes = 0.25 if self.options.quick else 1.0
        broker.topic(topic, 1, {"segment.bytes": str(32 << 20), "file.delete.delay.ms": "100"})
        requests = int(gigabytes * 1e9 / 200 / 1024)
        keys = requests * 200 // 10
        broker.load(["produce", topic, "--records", "200", "--size", "1000", "--keys", str(keys), "--variants",
                     str(min(requests, 400)), "--lines", "--in-flight", "5", "--requests", str(requests), "--acks", "1", "--feed"])
        os.sync()
        size = lambda: sum(os.path.getsize(path) for path in broker.log_files(topic) if os.path.exists(path))
        before = size()
        idle = self.quiet_rate(broker)
        cpu, begun, last_change = broker.cpu_s(), time.monotonic(), time.monotonic()
        lean("alter", broker.address, topic, "--config", "cleanup.policy=compact,min.cleanable.dirty.ratio=0.01")
        seen, compacted_at = before, begun
        while time.monotonic() - last_change < 4 and time.monotonic() - begun < 240:
            time.sleep(0.1)
            now = size()
            if abs(now - seen) > 1 << 20:
                seen, last_change = now, time.monotonic()
                compacted_at = last_change
            if now > before * 0.8:
                last_change = max(last_change, time.monotonic() - 3)
        elapsed = time.monotonic() - begun
        if seen > before * 0.8:
            raise RuntimeError(f"nothing was compacted within {elapsed:.0f} s")
        used = max(0.0, broker.cpu_s() - cpu - idle * elapsed)
        self.tell("compaction", cpu_gb=used / (before / 1e9), s_gb=(compacted_at - begun) / (before / 1e9))
        broker.delete(topic)

    def quiet_rate(self, broker):
        before = broker.cpu_s()
        time.sleep(2)
        return (broker.cpu_s() - before) / 2

    # Programs that others wrote.

    def clients(self, broker):
        java = lambda tool, *words: ["java", "-Xmx512m", "-XX:+UseG1GC", "-cp", KAFKA_LIBS, f"org.apache.kafka.tools.{tool}", *map(str, words)]
        divisor = QUICK_DIVISOR if self.options.quick else 1
        numbers = itertools.count()

        def once(divisor):
            self.perf_tools(broker, java, next(numbers), divisor)
            if shutil.which("kcat"):
                self.kcat(broker, next(numbers), divisor)

        if self.subject == "kafka" and self.wants(*CLIENT_ROWS):
            self.warm_up(broker, CLIENT_ROWS, lambda: once(QUICK_DIVISOR))
        for _ in range(1 if self.options.quick else self.options.rounds):
            once(divisor)

    def perf_tools(self, broker, java, number, divisor):
        def produce(id, topic, count, size, *properties):
            broker.topic(topic, 6, {"file.delete.delay.ms": "100", **MEMORY.config(self.subject)})
            out, _, cpu = run_beside(broker, java(
                "ProducerPerformance", "--bootstrap-server", broker.address, "--topic", topic, "--num-records", count, "--record-size",
                size, "--throughput", "-1", "--command-property", "acks=all", *properties))
            rate = float(re.findall(r"([\d.]+) records/sec", out)[-1])
            self.tell(id, records_s=rate, cpu_million=cpu / count * 1e6)

        def consume(id, topic, count):
            out, _, cpu = run_beside(broker, java("ConsumerPerformance", "--bootstrap-server", broker.address, "--topic", topic,
                                                  "--num-records", count, "--hide-header"))
            line = [line for line in out.splitlines() if line.count(",") >= 8][-1].split(",")
            self.tell(id, records_s=float(line[-1]), cpu_million=cpu / count * 1e6)

        def latency(id, topic, count):
            broker.topic(topic, 1, MEMORY.config(self.subject))
            out, _, _ = run_beside(broker, java("EndToEndLatency", broker.address, topic, count, "all", 100))
            mean = float(re.search(r"Avg latency: ([\d.]+)", out).group(1))
            self.tell(id, mean_ms=mean, p99_ms=float(re.search(r"99th = (\d+)", out).group(1)))

        count = 4_000_000 // divisor
        small, large = f"perf-{number}", f"perf-1k-{number}"
        if self.wants("tool-producer", "tool-consumer"):
            self.say("kafka-producer-perf-test and kafka-consumer-perf-test")
            self.attempt("tool-producer", lambda: produce("tool-producer", small, count, 100, "batch.size=131072", "linger.ms=5"))
            self.attempt("tool-consumer", lambda: consume("tool-consumer", small, count * 9 // 10))
            self.attempt("tool-producer-1k", lambda: produce("tool-producer-1k", large, 600_000 // divisor, 1024))
            for topic in (small, large):
                self.attempt(topic, lambda: broker.delete(topic))
        if self.wants("tool-e2e"):
            self.say("kafka-e2e-latency")
            self.attempt("tool-e2e", lambda: latency("tool-e2e", f"e2e-{number}", 10_000 // divisor))

    def kcat(self, broker, number, divisor):
        if not self.wants("kcat-produce", "kcat-consume"):
            return
        self.say("kcat")
        topic, lines = f"kcat-{number}", 4_000_000 // divisor
        path = os.path.join(self.work, "lines")
        with open(path, "w") as file:
            for begin in range(0, lines, 10_000):
                file.write("".join(f"{line:09d} the quick brown fox jumps over the lazy dog, and then a little further on to the end..\n" for line in range(begin, begin + 10_000)))
        gigabytes = os.path.getsize(path) / 1e9

        def produce():
            broker.topic(topic, 6, {"file.delete.delay.ms": "100", **MEMORY.config(self.subject)})
            with open(path) as file:
                _, seconds, cpu = run_beside(broker, ["kcat", "-q", "-P", "-b", broker.address, "-t", topic, "-X", "acks=all", "-X",
                                                      "linger.ms=5", "-X", "queue.buffering.max.messages=500000"], stdin=file)
            self.tell("kcat-produce", mb_s=gigabytes * 1000 / seconds, cpu_gb=cpu / gigabytes)

        def consume():
            command = f"exec kcat -q -C -b {broker.address} -t {topic} -o beginning -e -X check.crcs=false >/dev/null"
            _, seconds, cpu = run_beside(broker, ["bash", "-c", command])
            self.tell("kcat-consume", mb_s=gigabytes * 1000 / seconds, cpu_gb=cpu / gigabytes)

        self.attempt("kcat-produce", produce)
        self.attempt("kcat-consume", consume)
        self.attempt(topic, lambda: broker.delete(topic))
        os.unlink(path)

    def binary(self):
        values = {"mib": os.path.getsize(HEADWATER) / (1 << 20)}
        if self.options.build:
            self.say("cold release build")
            target, begun = os.path.join(self.work, "target"), time.monotonic()
            subprocess.run(["cargo", "build", "--quiet", "--release", "-p", "headwater"], cwd=ROOT, check=True,
                           env={**os.environ, "CARGO_TARGET_DIR": target})
            values["build_s"] = time.monotonic() - begun
            shutil.rmtree(target)
        self.tell("binary", **values)


def scaled(words, topic, divisor):
    """`{600}` is divided."""
    words = words.replace("{t}", topic)
    return re.sub(r"\{(\d+)\}", lambda found: str(max(1, int(found.group(1)) // divisor)), words).split()
