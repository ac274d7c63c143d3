"""The commands that write, read and copy records."""
import contextlib
from collections.abc import Iterator

import duckdb
from harness.broker import Broker
from harness.results import must
from measuring import Job, Row, Shell, Site

CREATE = "headwater topics create $NEW -c retention.ms=-1"
KCAT = "kcat -b $BOOTSTRAP_SERVERS -q"
KCAT_READ = f"{KCAT} -C -e -X fetch.wait.max.ms=10"
# Each order has this word once.
ORDER = "shop"

KCAT_WRITES = ("kcat", Shell(f"{KCAT} -P -t $NEW -l orders.jsonl", writes="$N", before=CREATE))
KCAT_READS = ("kcat", Shell(f"{KCAT_READ} -t orders", ORDER, "$N"))
KCAT_JSON = ("`kcat -J`", Shell(f"{KCAT_READ} -t orders -J", ORDER, "$N"))
KCAT_KEY = ("kcat on its partition", Shell(f"{KCAT_READ} -t orders -p $PARTITION -K : | grep ^k0:", ORDER, "$HISTORY"))
KCAT_SEARCH = ("kcat and grep", Shell(f"{KCAT_READ} -t orders | grep page-5", ORDER, "$TENTH"))
INDEXED = ("indexed PostgreSQL", Shell("psql $DATABASE -c 'SELECT * FROM purchases WHERE id < 10'", ORDER, "$HISTORY"))
KCAT_COPIES = ("kcat to kcat", Shell(f"{KCAT_READ} -t orders | {KCAT} -P -t $NEW", writes="$N", before=CREATE))
KCAT_DELETES = ("kcat on all partitions", Shell(f"partition=$({KCAT_READ} -t latest -f '%k %p\\n' | grep '^k1 ' | cut -d ' ' -f 2); "
                                                f"echo k1: | {KCAT} -P -Z -K : -t $NEW -p $partition", writes="1", before=CREATE))

# A backup is compressed, and has checksums that a restore verifies first.
ARCHIVE = "tar c data/orders-* | zstd -1 >$NEW.zst; sha256sum $NEW.zst >$NEW.sum; sync $NEW.zst $NEW.sum"
ARCHIVES = ("tar, zstd and sha256sum", Shell(f"{ARCHIVE}; cat $NEW.sum; rm $NEW.*", "zst"))
EXTRACTS = ("sha256sum, zstd and tar", Shell("sha256sum -c $NEW.sum; zstd -dc $NEW.zst | tar xvC $NEW; sync -f $NEW; rm -r $NEW $NEW.*", "orders-0",
                                             before=f"{ARCHIVE}; mkdir $NEW"))


def kcat_range(name: str) -> tuple[str, Job]:
    return "kcat", Shell(f"{KCAT_READ} -t orders -o s@${name}_SINCE_MS -o e@${name}_UNTIL_MS", ORDER, "$RANGE")


def convert(site: Site, query: str) -> None:
    """Writes the orders that DuckDB selects as JSON records."""
    site.sh(CREATE)
    with duckdb.connect(config={"threads": 1}) as database, site.timed(is_own_work=True):
        database.execute(f"COPY ({query}) TO '{site.directory}/duckdb.out' (FORMAT json)")
        site.sh(f"{KCAT} -P -t $NEW -l duckdb.out")
    must(site.records(site.variables["NEW"]) == int(site.variables["N"]), "orders are missing")


CONVERTS_CSV = ("DuckDB and kcat", lambda site: convert(site, f"FROM '{site.directory}/orders.csv'"))


def produce(options: str, file: str) -> Shell:
    return Shell(f"headwater produce $NEW {options} <{file}", writes="$N", before=CREATE)


def python(arguments: str, file: str) -> tuple[str, Job]:
    return "confluent-kafka", Shell(f"$PYTHON_PRODUCER $NEW {arguments} <{file}", writes="$N", before=CREATE)


def consume(options: str, times: str = "$N") -> Shell:
    return Shell(f"headwater consume {options}", ORDER, times)


def copy(topic: str) -> Shell:
    return Shell(f"headwater topics copy {topic} $NEW 2>&1 | tr -d ,", r"\b$N\b")


@contextlib.contextmanager
def empty_cluster(site: Site) -> Iterator[int]:
    """The process of a broker at `$TARGET`, which must have the orders afterwards."""
    broker = Broker("headwater", str(site.directory / site.expand("$NEW.broker")))
    broker.start()
    try:
        site.variables["TARGET"] = broker.bootstrap
        assert broker.pid
        yield broker.pid
        found = site.sh("headwater consume orders --server $TARGET | wc -l").read_text()
        must(found.strip() == site.variables["N"], f"the target has {found} records")
    finally:
        broker.stop()
        site.sh("rm -rf $NEW $NEW.broker")


def restore(site: Site) -> None:
    site.sh("headwater backup $NEW --topic orders")
    with empty_cluster(site) as pid, site.timed(pid):
        site.sh("headwater restore $NEW --execute --server $TARGET")


def mirror(site: Site) -> None:
    with empty_cluster(site) as pid, site.timed(pid):
        site.sh("headwater mirror --exact --from $BOOTSTRAP_SERVERS --to $TARGET --topic orders --until-ready --ignore-schemas")


ROWS = [
    Row("`produce`", produce("", "orders.jsonl"), KCAT_WRITES),
    Row("`produce` of JSON", produce("--input-format json", "orders.jsonl"), KCAT_WRITES),
    Row("`produce` of Avro", produce("--schema order.avsc", "orders.jsonl"), python("avro order.avsc $SCHEMA_ID", "orders.jsonl")),
    Row("`produce` of CSV", produce("--infer-types", "orders.csv"), CONVERTS_CSV),
    Row("Import of a plain export", produce("--input-format export", "orders.export"), python("export", "orders.export")),
    Row("Import of an Avro export", produce("--input-format export", "avro.export"), python("export", "avro.export")),
    Row("`consume`", consume("orders"), KCAT_READS),
    Row("`consume --format json`", consume("orders --format json"), KCAT_JSON),
    Row("`consume --decode` of Avro", consume("avro --decode"), KCAT_JSON),
    Row("`consume --export` of Avro", consume("avro --export"), KCAT_JSON),
    Row("`consume --group`", consume("orders --group $NEW"),
        ("`kcat -G`", Shell(f"{KCAT} -e -X fetch.wait.max.ms=10 -X auto.offset.reset=earliest -G $NEW orders", ORDER, "$N"))),
    Row("`consume --tail 1`", consume("orders -p $PARTITION --tail 1", "1"), ("kcat", Shell(f"{KCAT_READ} -t orders -p $PARTITION -o -1", ORDER, "1")), True),
    Row("`consume --key`", consume("orders --key k0", "$HISTORY"), KCAT_KEY, True),
    Row("`consume --key` with key versions", consume("events --key k0", "$HISTORY"), INDEXED, True),
    Row("`consume` of an early time range", consume("orders --since $EARLY_SINCE --until $EARLY_UNTIL", "$RANGE"), kcat_range("EARLY"), True),
    Row("`consume` of a late time range", consume("orders --since $LATE_SINCE --until $LATE_UNTIL", "$RANGE"), kcat_range("LATE"), True),
    Row("`consume --filter` with a word", consume("orders --filter page-5", "$TENTH"), KCAT_SEARCH),
    Row("`consume --filter` with CEL, 7 fields", consume("orders --filter 'value.amount == 5'", "$TENTH"),
        ("jq", Shell("jq -c 'select(.amount == 5)' orders.jsonl", ORDER, "$TENTH"))),
    Row("`consume --filter` with CEL, 63 fields", consume("wide --filter 'value.amount == 5'", "$WIDE_TENTH"),
        ("jq", Shell("jq -c 'select(.amount == 5)' wide.jsonl", ORDER, "$WIDE_TENTH"))),
    Row("`kafka-console-consumer`", Shell("headwater kafka-console-consumer --bootstrap-server $BOOTSTRAP_SERVERS --topic orders --from-beginning "
                                          "--max-messages $N", ORDER, "$N"), KCAT_READS),
    Row("`kafka-console-producer`", Shell("headwater kafka-console-producer --bootstrap-server $BOOTSTRAP_SERVERS --topic $NEW <orders.jsonl",
                                          writes="$N", before=CREATE), KCAT_WRITES),
    Row("`topics count`", Shell("headwater topics count orders | tr -d ,", r"\b$N\b"), KCAT_READS),
    Row("`topics copy`", copy("orders"), KCAT_COPIES),
    Row("`topics describe --details`", Shell("headwater topics describe orders --details", "Key format: text"), None, True),
    Row("`topics delete-key`", Shell("headwater topics delete-key $NEW k1 --yes 2>&1", "1 record", before="headwater topics copy latest $NEW"), KCAT_DELETES, True),
    Row("`redrive`", Shell("headwater redrive $NEW-letters --to $NEW --ignore-source --execute 2>&1 | tr -d ,", "Sent $N letters",
                           before=f"{CREATE}; headwater topics copy letters $NEW-letters"), ("`topics copy`", copy("letters"))),
    Row("`backup`", Shell("headwater backup $NEW --topic orders 2>&1 | tr -d ,; rm -r $NEW", r"\b$N\b"), ARCHIVES),
    Row("`restore`", restore, EXTRACTS),
    Row("`mirror --exact`", mirror, KCAT_COPIES),
]
