"""What is measured: every row with its load, its promise, its figures and what is to be reached.

A row is measured once a round. `{600}` in a load is a number that `--quick` divides. The targets compare with Apache Kafka in the
same run; what bounds a row is written down from profiles (`perf`, instruction counts), not from guesses.
"""
from dataclasses import dataclass, field
from collections.abc import Callable, Iterator

QUICK_DIVISOR = 4


@dataclass
class Promise:
    """What acks mean in a row, and the topic's configuration that makes it so."""
    text: str
    kafka: dict = field(default_factory=dict)
    headwater: dict = field(default_factory=dict)

    def config(self, subject):
        return self.kafka if subject == "kafka" else self.headwater


LEADER = Promise("acks=1")
MEMORY = Promise("acks=all, page cache (Headwater: headwater.acks.all=memory)", headwater={"headwater.acks.all": "memory"})
SYNCED = Promise("acks=all, synced (Kafka: flush.messages=1)", kafka={"flush.messages": "1"})
UNLIKE = Promise("acks=all, Headwater synced, Kafka page cache")
NONE = Promise("–")


@dataclass
class Target:
    text: str
    reached: Callable[[float, float | None, dict], bool | None]


def at_most(share, text=None):
    """Of Kafka's figure."""
    return Target(text or f"≤ {fraction(share)}", lambda ours, theirs, _: None if theirs is None else ours <= share * theirs)


def at_least(times):
    return Target(f"≥ {times:g}×", lambda ours, theirs, _: None if theirs is None else ours >= times * theirs)


def below(limit, unit):
    return Target(f"< {limit:g} {unit}", lambda ours, _theirs, _context: ours < limit)


def sync_and(more_us):
    return Target(f"≤ fdatasync + {more_us} µs", lambda ours, _theirs, context: ours <= context["fdatasync_us"] + more_us)


def half_way() -> Target:
    return Target("≤ half way from the bare server to Kafka",
                  lambda ours, theirs, context: None if theirs is None else ours <= (context["floor"] + theirs) / 2)


def times_baseline(times: int, name: str) -> Target:
    return Target(f"≤ {times} {name}", lambda ours, _theirs, context: None if context["baseline"] is None else ours <= times * context["baseline"])


def fraction(share):
    return f"1/{1 / share:.3g}" if share < 0.85 else f"{share:.2g}×"


@dataclass
class Figure:
    label: str
    key: str
    value: Callable[[dict], float]
    higher: bool = False
    target: Target | None = None


def figure(label, key, value, higher=False):
    return lambda target=None: Figure(label, key, value, higher, target)


cpu_per_request = figure("broker CPU per request, µs", "cpu_request", lambda run: run["broker_cpu_s"] / run["requests"] * 1e6)
cpu_per_gb = figure("broker CPU per GB, s", "cpu_gb", lambda run: run["broker_cpu_s"] / run["wire_mb"] * 1e3)
cpu_per_payload = figure("broker CPU per GB of records, s", "cpu_gb", lambda run: run["broker_cpu_s"] / run["payload_mb"] * 1e3)
speed = figure("MB/s", "mb_s", lambda run: run["mb_s"], True)
# With the time that `sync` took behind the load.
speed_to_disk = figure("MB/s until all is on disk", "disk_mb_s", lambda run: run["payload_mb"] / (run["seconds"] + run["sync_s"]), True)
rate = figure("requests/s", "requests_s", lambda run: run["requests_s"], True)
p50 = figure("p50, µs", "p50", lambda run: run["p50_us"])
p99 = figure("p99, µs", "p99", lambda run: run["p99_us"])
p999 = figure("p99.9, µs", "p999", lambda run: run["p999_us"])


def plain(label, key, higher=False, target=None):
    """A figure that a scene tells by itself."""
    return Figure(label, key, lambda run: run[key], higher, target)


@dataclass
class Row:
    id: str
    section: str
    name: str
    promise: Promise
    figures: list
    load: str | None = None
    # Partitions of a topic of its own; 0 for the topic of the row before.
    partitions: int = 1
    bound: str = ""
    config: dict = field(default_factory=dict)
    # Something that goes on beside it: "disk" (two writers past the page cache) or "backlog" (a reader of cold data).
    beside: str | None = None
    # Whether a bare server is measured too, which says what of a figure the system takes.
    has_floor: bool = False
    floor: str = "a bare server"
    # Bytes under way at once, where the floor is what the disk makes durable of that.
    under_way: int = 0
    # Records a second, where the floor is the latency of syncing them.
    sync_rate: int = 0
    # Too much for the warm-up round and for every other round.
    heavy: bool = False
    # The id of the row with whose figures a target compares, instead of Kafka's.
    baseline: str | None = None


ONE = "One record of 100 B a request"
BATCHES = "Batches"
EQUAL = "Batches at equal load (open loop)"
DIRTY = "Synced batches over many partitions, beside Kafka's page cache"
FETCH = "Fetch"
END = "From the intended time of sending until a waiting consumer has it"
COMPRESSED = "Compression (lines of text, 64 KB batches)"
GROUPS = "Consumer groups"
TRANSACTIONS = "Transactions (the second protocol)"
LATENCY = [p50, p99, p999]

# Where a target is missed, the table adds what the broker's processor time went into, from `profiles.py`.
KERNEL = "the kernel's part of a request, which is the same for every server"
DISK = "fdatasync of the disk"
CORES = "both cores"
COPIES = "copies into the page cache"
# The same load without syncs is up to half as fast again, and the hypervisor takes up to a quarter of both cores while the disk
# writes (`steal_s`). How far Kafka postpones that is seen in the speed until all is on disk.
WRITTEN = "the disk, to which everything is synced within 10 ms (Kafka leaves that to the system, after the measurement); then the copies"


def one_record():
    closed = "produce {t} --partitions {p} --connections {c} --requests {n} --acks {a}"
    load = lambda p, c, n, a: (closed.replace("{p}", str(p)).replace("{c}", str(c)).replace("{n}", f"{{{n}}}").replace("{a}", str(a)))
    per_request = lambda: [cpu_per_request(at_most(1 / 8)), p50(at_most(1 / 2)), p99(at_most(1 / 3)), rate()]
    yield Row("one-1-leader", ONE, "1 connection, closed loop", LEADER, per_request(), load(1, 1, 20000, 1), bound=KERNEL, has_floor=True)
    yield Row("one-1-memory", ONE, "1 connection, closed loop", MEMORY, per_request(), load(1, 1, 20000, -1), bound=KERNEL, has_floor=True)
    yield Row("one-200-leader", ONE, "200 connections, 6 partitions, closed loop", LEADER, per_request(), load(6, 200, 60000, 1), 6, bound=KERNEL, has_floor=True)
    yield Row("one-200-memory", ONE, "200 connections, 6 partitions, closed loop", MEMORY, per_request(), load(6, 200, 60000, -1), 6, bound=KERNEL, has_floor=True)
    open_loop = [p50(at_most(1 / 2)), p99(at_most(1 / 3)), p999(), cpu_per_request(at_most(1 / 8))]
    yield Row("open-1-memory", ONE, "1 connection, 1,000/s, open loop", MEMORY, open_loop, load(1, 1, 10000, -1) + " --rate 1000", bound=KERNEL, has_floor=True)
    yield Row("open-200-memory", ONE, "200 connections, 2,000/s, open loop", MEMORY, open_loop, load(6, 200, 20000, -1) + " --rate 2000", 6, bound=KERNEL, has_floor=True)
    yield Row("one-1-synced", ONE, "1 connection, closed loop", SYNCED, [p50(sync_and(100)), p99(), rate(), cpu_per_request()],
              load(1, 1, 6000, -1), bound=DISK)
    yield Row("one-6-synced", ONE, "6 connections, 6 partitions, closed loop", SYNCED, [rate(at_least(2)), p50(), p99(), cpu_per_request()],
              load(6, 6, 16000, -1), 6, bound=DISK)
    yield Row("one-200-synced", ONE, "200 connections, 6 partitions, closed loop", SYNCED, [rate(at_least(8)), p50(), p99(), cpu_per_request()],
              load(6, 200, 40000, -1), 6, bound=CORES)


def batches():
    four = "produce {t} --partitions 6 --connections 4 --in-flight 5 --feed"
    for acks, promise in ((1, LEADER), (-1, MEMORY)):
        first = acks == 1
        want = lambda target: target if first else None
        bound = WRITTEN if first else COPIES
        name = "leader" if first else "memory"
        to_disk = [speed_to_disk()] if first else []
        yield Row(f"batch-17k-{name}", BATCHES, "17 KB (160 records), 6 partitions, 4 connections", promise,
                  [speed(want(at_least(3))), cpu_per_gb(want(at_most(1 / 6))), p99(), *to_disk], four + " --records 160 --requests {60000} --acks " + str(acks), 6, bound, has_floor=True)
        yield Row(f"batch-70k-{name}", BATCHES, "70 KB (640 records), the same", promise,
                  [speed(), cpu_per_gb(want(at_most(1 / 3.3))), p99(), *to_disk], four + " --records 640 --requests {32000} --acks " + str(acks), 6, bound, has_floor=True)
        yield Row(f"batch-1m-{name}", BATCHES, "1 MB (9,000 records), the same", promise,
                  [speed(want(at_least(1.6))), cpu_per_gb(want(at_most(1 / 2.2))), p99(), *to_disk], four + " --records 9000 --requests {1200} --acks " + str(acks), 6, bound, has_floor=True)
    yield Row("batch-17k-one", BATCHES, "17 KB, 1 partition, 1 connection, 5 in flight", MEMORY, [speed(), cpu_per_gb(), p99()],
              "produce {t} --in-flight 5 --feed --records 160 --requests {20000}", 1, COPIES)
    six = "produce {t} --partitions 6 --connections 6 --in-flight 5 --feed"
    yield Row("batch-17k-one-synced", BATCHES, "17 KB, 1 partition, 1 connection, 5 in flight", SYNCED, [speed(), cpu_per_gb(), p99()],
              "produce {t} --in-flight 5 --feed --records 160 --requests {8000}", 1, DISK)
    yield Row("batch-70k-synced", BATCHES, "70 KB, 6 partitions, 6 connections, 5 in flight", SYNCED,
              [speed(at_least(2.5)), cpu_per_gb(), p99()], six + " --records 640 --requests {8000}", 6, DISK)


def equal_load() -> Iterator[Row]:
    """Three seconds each, at rates that both brokers sustain. Latency counts from the intended time of sending."""
    sizes = (("17k", "17 KB", 160, 4000), ("70k", "70 KB", 640, 1500), ("1m", "1 MB", 9000, 100))
    for name, promise, acks, divisor in (("leader", LEADER, 1, 1), ("memory", MEMORY, -1, 1), ("synced", SYNCED, -1, 2)):
        for key, size, records, per_second in sizes:
            paced = per_second // divisor
            yield Row(f"equal-{key}-{name}", EQUAL, f"{size}, {paced:,}/s, 6 partitions, 4 connections", promise, [p50(), p99(half_way())],
                      f"produce {{t}} --partitions 6 --connections 4 --records {records} --rate {paced} --requests {3 * paced} --acks {acks}", 6,
                      DISK if promise is SYNCED else COPIES, has_floor=True, floor="a bare server" + ", which does not sync" * (promise is SYNCED))


def dirty():
    disk = "a program that only syncs as much at once"
    for size, records, requests, bytes in (("17 KB", 160, 20000, 17_600), ("70 KB", 640, 8000, 70_400)):
        for partitions in (1, 6, 64, 1000):
            yield Row(f"dirty-{records}-{partitions}", DIRTY, f"{size}, {partitions:,} partition{'s' * (partitions > 1)}, 6 connections, 5 in flight", UNLIKE,
                      [speed(at_least(1)), cpu_per_gb(), p99()],
                      f"produce {{t}} --partitions {partitions} --connections 6 --in-flight 5 --feed --records {records} --requests {{{requests}}}",
                      partitions, "syncs of the disk, and with more than 6 partitions their number, since each file is synced by itself", floor=disk, under_way=30 * bytes)


def fetches():
    yield Row("fetch-feed", FETCH, "(what is read: 1 MB batches, 6 partitions)", LEADER, [], "produce {t} --partitions 6 --connections 4 --in-flight 5 --feed --records 9000 --requests {1200} --acks 1", 6)
    yield Row("fetch-1m", FETCH, "1 MiB a request, 4 connections, page cache", NONE, [cpu_per_gb(at_most(0.9)), speed(at_least(1))],
              "fetch {t} --partitions 6 --connections 4 --bytes {6000}000000", 0, "the load generator's copy out of the socket")
    yield Row("fetch-fan", FETCH, "1 MiB a request, 50 consumers of one partition, page cache", NONE, [cpu_per_gb(at_most(0.9)), speed(at_least(1))],
              "fetch {t} --partitions 1 --connections 50 --bytes {6000}000000", 0, "the load generator's copy out of the socket")
    yield Row("fetch-small-feed", FETCH, "(what is read: batches of one record)", LEADER, [], "produce {t} --in-flight 5 --requests {20000} --acks 1", 1)
    yield Row("fetch-small", FETCH, "one batch of one record a request, 1 connection", NONE,
              [cpu_per_request(at_most(1 / 5)), p50(), p99(), rate()], "fetch {t} --max-bytes 1 --requests {20000}", 0, KERNEL, has_floor=True)


def end_to_end():
    trip = "roundtrip {t} --rate 1000 --requests {10000}"
    halves = [p50(at_most(1)), p99(at_most(1 / 2)), p999(), cpu_per_request(at_most(1 / 5))]
    yield Row("e2e-memory", END, "1,000/s, one consumer (tailing fetches)", MEMORY, halves, trip, bound=KERNEL)
    # `--quick` does not shorten this load, because a single slow sync would then decide p99.9.
    yield Row("e2e-synced", END, "1,000/s, one consumer", SYNCED, [p50(), p99(), p999(), cpu_per_request()], trip.replace("{10000}", "10000"),
              bound=DISK, floor="a program that only writes and syncs", sync_rate=1000)
    yield Row("e2e-fan", END, "200/s to 50 consumers", MEMORY, [p50(at_most(1)), p99(at_most(1 / 2)), p999(), cpu_per_request()],
              "roundtrip {t} --rate 200 --requests {2000} --consumers 50", bound=KERNEL)
    yield Row("e2e-disk", END, "1,000/s while the disk is saturated", MEMORY, [p50(), p99(), p999(at_most(1 / 2))], trip, beside="disk",
              bound="CPU time that the writers beside it take")
    yield Row("e2e-disk-synced", END, "1,000/s while the disk is saturated", SYNCED, [p50(), p99(), p999()], trip, beside="disk", bound=DISK)
    yield Row("e2e-cold", END, "1,000/s beside a reader of a cold backlog", MEMORY, [p50(), p99(), p999(at_most(1 / 2))], trip, beside="backlog",
              bound="the hypervisor, which stops the machine's processors while it reads from the disk", floor="a program that only reads the clock")


def compressed():
    base = "produce {t} --partitions 6 --connections 4 --in-flight 5 --feed --lines --records 640 --acks 1 --variants 4"
    for codec in ("lz4", "zstd"):
        yield Row(f"{codec}-kept", COMPRESSED, f"{codec} by the producer, kept", LEADER, [cpu_per_payload(at_most(1 / 2)), speed()],
                  f"{base} --codec {codec} --requests {{6000}}", 6, f"checking the records, for which {codec} is decompressed")
        yield Row(f"{codec}-broker", COMPRESSED, f"plain by the producer, {codec} by the topic", LEADER, [cpu_per_payload(at_most(1 / 2)), speed()],
                  f"{base} --requests {{2000}}", 6, f"{codec}'s compression", {"compression.type": codec})


def members_of(partitions):
    """The protocols: its name and what is added to a row's, the partitions of its topic, and what `lean` is told."""
    return ((("classic", ""), 1, ""), (("consumer", "-consumer"), partitions, f" --protocol consumer --partitions {partitions}"))


def groups():
    for promise, name in ((MEMORY, "memory"), (SYNCED, "synced")):
        for connections, requests in ((1, 5000), (100, 40000)):
            yield Row(f"commit-{connections}-{name}", GROUPS, f"commits of one offset, {connections} connection{'s' * (connections > 1)}, each for its own group", promise,
                      [rate(), *([cpu_per_request()] if promise is MEMORY else []), p50(), p99()],
                      f"commits {{t}} --connections {connections} --requests {{{requests}}} --config {{offsets}}",
                      bound=KERNEL if promise is MEMORY else DISK)
    for members in (10, 100):
        for protocol, partitions, more in members_of(2 * members):
            yield Row(f"rebalance-{members}" + protocol[1], GROUPS, f"a {protocol[0]} group of {members}, whose members send heartbeats every 50 ms", UNLIKE,
                      [plain("another comes, ms", "join_ms"), plain("one leaves, ms", "leave_ms")],
                      f"rebalance {{t}} --members {members} --rounds 7{more}", partitions,
                      "the members' heartbeats, then the slowest member's round trips" if not more else "`group.consumer.assignment.interval.ms` (1 s)")
    for protocol, partitions, more in members_of(1):
        target = {} if more else {"target": at_most(1 / 20)}
        yield Row("first-record" + protocol[1], GROUPS, f"a new {protocol[0]} group until its first record", UNLIKE, [plain("ms", "first_record_ms", **target)],
                  f"first {{t}} --rounds 7{more}", partitions,
                  "one sync; in Kafka `group.initial.rebalance.delay.ms`" if not more else "a few syncs")
    for protocol, partitions, more in members_of(200):
        yield Row("crowd" + protocol[1], GROUPS, f"1,000 groups and a {protocol[0]} group of 100: how long four others wait, and how long it takes", UNLIKE,
                  [plain("others wait at most, ms", "worst_ms"), plain("all 100 are in, ms", "joins_ms"), plain("another comes, ms", "comes_ms"),
                   plain("one leaves, ms", "leaves_ms")],
                  f"storm {{t}} --groups 1000 --members 100{more}", partitions, "heartbeats of the 100 every second")


def transactions():
    commits = lambda: figure("transactions/s", "transactions_s", lambda run: run["requests_s"], True)()
    cpu = lambda: figure("broker CPU per transaction, µs", "cpu_transaction", lambda run: run["broker_cpu_s"] / run["requests"] * 1e6)()
    for promise, name in ((MEMORY, "memory"), (SYNCED, "synced")):
        # The busy load comes first, because one producer needs many minutes to get a JVM's code compiled.
        for connections, requests in ((100, 20000), (1, 4000)):
            alone = promise is SYNCED and connections == 1
            latency = p50(times_baseline(6, "synced Produce requests") if alone else None)
            yield Row(f"transaction-{connections}-{name}", TRANSACTIONS, f"one record of 100 B and a commit, {connections} producer{'s' * (connections > 1)}, 6 partitions",
                      promise, [commits(), latency, p99(), *([cpu()] if promise is MEMORY else [])],
                      f"transactions {{t}} --partitions 6 --connections {connections} --requests {{{requests}}} --config {{offsets}}", 6,
                      "" if promise is MEMORY else DISK, baseline="one-1-synced" if alone else None)
    yield Row("transaction-feed", TRANSACTIONS, "(what is read: transactions of one record)", MEMORY, [],
              "transactions {t} --connections 20 --requests {20000} --config {offsets}", 1)
    for level, isolation in (("uncommitted", 0), ("committed", 1)):
        yield Row(f"transaction-read-{level}", TRANSACTIONS, f"they are read with read_{level}, 1 MiB a request, page cache", NONE, [speed(), cpu_per_gb()],
                  f"fetch {{t}} --isolation {isolation} --bytes {{2000}}000000", 0)


def offsets_config(promise, subject):
    """What makes a promise hold for committed offsets and transactions, and undoes that of the row before."""
    usual = {"flush.messages": str((1 << 63) - 1)} if subject == "kafka" else {"headwater.acks.all": "disk"}
    return ",".join(f"{key}={value}" for key, value in {**usual, **promise.config(subject)}.items())


LOADS = [*one_record(), *batches(), *equal_load(), *dirty(), *fetches(), *end_to_end(), *compressed(), *groups(), *transactions()]

START, REST, PARTITIONS, TOOLS, KEEP, BUILD = ("Start", "At rest and under load", "Many partitions", "Clients that people use",
                                             "Compaction", "The binary")
ms = lambda key, label, target=None: plain(label, key, target=target)
SCENES = [
    Row("start-fresh", START, "empty directory until the first Metadata response", NONE, [ms("ready_ms", "ms", at_most(1 / 100)), plain("CPU, s", "cpu_s")], bound="a few syncs"),
    Row("start-again", START, "restart", NONE, [ms("ready_ms", "ms", at_most(1 / 100))], bound="a few syncs"),
    Row("idle", REST, "idle, no topics", NONE, [plain("memory, MiB", "mib", target=at_most(1 / 25)), plain("% of a core", "percent", target=below(0.1, "%"))],
        bound="pages of the program's file, which processes share"),
    Row("connections", REST, "1,000 idle connections more", NONE, [plain("memory more, MiB", "grown_mib", target=below(16, "MiB")), plain("opened in, ms", "opened_ms")], bound="a task and a socket's state each"),
    Row("loaded", REST, "the most under the loads of this table", NONE, [plain("memory, MiB", "mib", target=at_most(1 / 10))], bound="requests under way: memory grows with connections × their size"),
    Row("partitions-10000", PARTITIONS, "10,000 partitions", NONE, [
        plain("created in, s", "created_s", target=at_most(1 / 15)), plain("memory, MiB", "mib", target=at_most(1 / 10)),
        plain("clean restart until writes are acknowledged, s", "clean_s", target=at_most(1 / 30)),
        plain("the same after kill -9, s", "killed_s", target=at_most(1 / 40))], bound="the file system: directories and files to create, to list and to open"),
    Row("partitions-100000", PARTITIONS, "100,000 partitions (Kafka: not on this machine, it maps two files each)", NONE, [
        plain("created in, s", "created_s"), plain("memory, MiB", "mib"), plain("clean restart until writes are acknowledged, s", "clean_s"),
        plain("the same after kill -9, s", "killed_s")], bound="as above"),
    Row("compaction", KEEP, "compaction of 1 KB records, each key 10 times", NONE, [plain("broker CPU per GB, s", "cpu_gb", target=at_most(1 / 2)), plain("seconds per GB", "s_gb")], bound="copies, hashes of keys, CRC"),
    Row("tool-producer", TOOLS, "kafka-producer-perf-test, 100 B, batch.size=131072, acks=all", MEMORY, [plain("records/s", "records_s", True), plain("broker CPU per million records, s", "cpu_million")], bound="the Java client: it takes the other core and more"),
    Row("tool-producer-1k", TOOLS, "kafka-producer-perf-test, 1 KiB, defaults, acks=all", MEMORY, [plain("records/s", "records_s", True), plain("broker CPU per million records, s", "cpu_million")], bound="the Java client"),
    Row("tool-consumer", TOOLS, "kafka-consumer-perf-test, 100 B", NONE, [plain("records/s while fetching", "records_s", True), plain("broker CPU per million records, s", "cpu_million")], bound="the Java client"),
    Row("tool-e2e", TOOLS, "kafka-e2e-latency, acks=all", MEMORY, [plain("mean, ms", "mean_ms"), plain("p99, ms", "p99_ms")], bound="the Java clients"),
    Row("kcat-produce", TOOLS, "kcat (librdkafka), 100 B lines, acks=all", MEMORY, [plain("MB/s", "mb_s", True), plain("broker CPU per GB, s", "cpu_gb")], bound="kcat: one core of reading lines"),
    Row("kcat-consume", TOOLS, "kcat (librdkafka) reads them", NONE, [plain("MB/s", "mb_s", True), plain("broker CPU per GB, s", "cpu_gb")], bound="kcat"),
    Row("binary", BUILD, "release build, not stripped", NONE, [plain("size, MiB", "mib"), plain("cold build, s", "build_s")],
        bound="the optimizer, most of all on the broker and the tools"),
]
SECTIONS = [START, REST, ONE, BATCHES, EQUAL, DIRTY, FETCH, END, COMPRESSED, GROUPS, TRANSACTIONS, KEEP, PARTITIONS, TOOLS, BUILD]
