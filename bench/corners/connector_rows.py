"""Connectors, and SQL's sources and sinks. Each is timed from its creation until it has moved all records."""
import contextlib
import threading
from collections.abc import Callable, Iterator, Mapping
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from harness.results import must
from inputs import write_lines
from measuring import Job, Row, Shell, Site
from record_rows import CONVERTS_CSV, CREATE, KCAT, KCAT_READ, KCAT_READS, KCAT_WRITES, ORDER, convert
from service_rows import CURL, DuckDb

TEXT = {"key.converter": "StringConverter", "value.converter": "StringConverter"}
JSON = TEXT | {"value.converter": "JsonConverter", "value.converter.schemas.enable": "false"}
PAGE_RECORDS = 1_000
TABLE = 'psql $DATABASE -c "CREATE TABLE $NEW (LIKE purchases INCLUDING ALL)"'
KEYED_TABLE = 'psql $DATABASE -c "CREATE TABLE $NEW (k TEXT PRIMARY KEY, LIKE purchases)"'
UPSERT = (f"{KCAT_READ} -t latest -K '\\t' | psql $DATABASE -c 'CREATE TEMP TABLE staged (k TEXT, value JSON)' -c '\\copy staged FROM pstdin' "
          '-c "INSERT INTO $NEW SELECT k, it.* FROM staged, json_populate_record(NULL::purchases, value) it ON CONFLICT (k) DO UPDATE SET note = excluded.note"')


def connect(site: Site, settings: Mapping[str, str], found: Callable[[], int], expected: int) -> None:
    path = site.expand("/connect/connectors/$NEW")
    try:
        with site.timed():
            site.node.request("PUT", f"{path}/config", {name: site.expand(value) for name, value in settings.items()})
            site.wait(found, expected)
    finally:
        site.node.exchange("DELETE", path)


def source(site: Site, settings: Mapping[str, str], expected: int) -> None:
    """A source into the topic `$NEW`. Transaction markers have offsets too, so the records are counted at the end."""
    site.sh(CREATE)
    connect(site, settings, lambda: site.records(site.variables["NEW"]), expected)
    count = site.sh("headwater consume $NEW --uncommitted").read_text().count(ORDER)
    must(count == expected, f"the topic has {count} of {expected} orders")


def file_source(site: Site) -> None:
    source(site, TEXT | {"connector.class": "FileStreamSource", "file": f"{site.directory}/orders.jsonl", "topic": "$NEW"}, int(site.variables["N"]))


def file_sink(site: Site) -> None:
    file = site.directory / site.variables["NEW"]
    settings = TEXT | {"connector.class": "FileStreamSink", "file": str(file), "topics": "orders"}
    connect(site, settings, lambda: file.stat().st_size, (site.directory / "orders.jsonl").stat().st_size)
    must(file.read_text().count(ORDER) == int(site.variables["N"]), "the file has other orders")
    file.unlink()


def directory_source(rows: Callable[[Site], int], rows_per_file: int | None = None, *, joins_files: bool = False) -> Job:
    def job(site: Site) -> None:
        header, *lines = (site.directory / "orders.csv").read_text().splitlines()[:rows(site) + 1]
        (site.directory / site.variables["NEW"]).mkdir()
        for first in range(0, len(lines), step := rows_per_file or len(lines)):
            write_lines(site, site.expand(f"$NEW/{first}.csv"), [header, *lines[first:first + step]])
        directory = f"{site.directory}/$NEW"
        if joins_files:
            directory += "/joined"
            with site.timed():
                site.sh("cd $NEW; mkdir joined; awk 'NR == 1 || FNR > 1' *.csv >joined/all.csv")
        source(site, JSON | {"connector.class": "DirectorySource", "directory": directory, "topic": "$NEW"}, len(lines))
        site.sh("rm -r $NEW")
    return job


@contextlib.contextmanager
def http_server(site: Site, received: list[int]) -> Iterator[str]:
    """Serves the orders after the id in the path, and counts those that it is sent."""
    orders = (site.directory / "orders.jsonl").read_bytes().splitlines()

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True

        def do_GET(self) -> None:
            first = int(self.path[1:]) + 1
            self.respond(b'{"orders":[%s]}' % b",".join(orders[first:first + PAGE_RECORDS]))

        def do_POST(self) -> None:
            received.append(self.rfile.read(int(self.headers["Content-Length"])).count(ORDER.encode()))
            self.respond(b"")

        def respond(self, body: bytes) -> None:
            self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def http_sink(site: Site) -> None:
    received: list[int] = []
    with http_server(site, received) as url:
        settings = {"connector.class": "io.confluent.connect.http.HttpSinkConnector", "topics": "orders", "http.api.url": url, "batch.max.size": "500"}
        connect(site, TEXT | settings, lambda: sum(received), int(site.variables["N"]))
    must(sum(received) == int(site.variables["N"]), f"the server has got {sum(received)} orders")


def http_source(site: Site) -> None:
    with http_server(site, []) as url:
        source(site, JSON | {"connector.class": "io.confluent.connect.http.HttpSourceConnector", "url": url + "/${offset}", "topic.name.pattern": "$NEW",
                             "http.offset.mode": "CHAINING", "http.initial.offset": "-1", "http.offset.json.pointer": "/id",
                             "http.response.data.json.pointer": "/orders", "request.interval.ms": "100"}, int(site.variables["N"]))


def convert_pages(site: Site) -> None:
    """Unlike the source, it knows the URLs of all pages in advance."""
    with http_server(site, []) as url, site.timed():
        pages = " ".join(f"{url}/{first - 1}" for first in range(0, int(site.variables["N"]), PAGE_RECORDS))
        site.sh(f"{CURL} {pages} >pages.json")
    convert(site, f"SELECT unnest(orders, recursive := true) FROM read_json('{site.directory}/pages.json')")


def statement(create: str, drop: str, found: Callable[[Site], int], before: str = "") -> Job:
    """A source or sink, of which `found` counts the rows."""
    def job(site: Site) -> None:
        if before:
            site.sh(before)
        try:
            with site.timed():
                site.sql(create)
                site.wait(lambda: found(site), int(site.variables["N"]))
            must((count := found(site)) == int(site.variables["N"]), f"it has moved {count} rows")
        finally:
            site.sql(drop)
    return job


def lake_rows(site: Site) -> int:
    snapshots = site.node.request("GET", site.expand("/iceberg/v1/namespaces/public/tables/$NEW"))["metadata"].get("snapshots", [])
    return max((int(it["summary"]["total-records"]) for it in snapshots), default=0)


def inserted_rows(site: Site) -> int:
    """From PostgreSQL's statistics, because counting the rows again and again would cost more than writing them."""
    with site.untimed():
        return int(site.database.sql(site.expand("SELECT COALESCE(SUM(n_tup_ins), 0) FROM pg_stat_user_tables WHERE relname = '$NEW'"))[0][0])


def captured_rows(site: Site) -> int:
    """The rows of the source's table, which are counted only once its topic has enough offsets."""
    topics = [name for name in site.admin.list_topics(timeout=60).topics if name.endswith(site.expand(".$NEW"))]
    if not topics or site.records(topics[0]) < int(site.variables["N"]):
        return 0
    with site.untimed():
        return site.sh(f"headwater consume {topics[0]} --raw").read_bytes().count(b"order number")


ROWS = [
    Row("File source", file_source, KCAT_WRITES),
    Row("File sink", file_sink, KCAT_READS),
    Row("Directory source, one CSV file", directory_source(lambda site: int(site.variables["N"])), CONVERTS_CSV),
    Row("Directory source, files of two rows", directory_source(lambda site: 2 * site.count(100), 2),
        ("awk and one file", directory_source(lambda site: 2 * site.count(100), 2, joins_files=True))),
    Row("HTTP sink", http_sink, KCAT_READS),
    Row("HTTP source", http_source, ("curl, DuckDB and kcat", convert_pages)),
    Row("Sink into the lake", statement("CREATE SINK $NEW FROM order_stream INTO 'iceberg:lake?commit-interval-ms=1000' TABLE $NEW;",
                                        "DROP SINK IF EXISTS $NEW DELETE TABLE;", lake_rows),
        ("DuckDB to Parquet", DuckDb("COPY order_stream TO '$FILE' (FORMAT parquet, COMPRESSION zstd)", "$N"))),
    Row("Sink into PostgreSQL", statement("CREATE SINK $NEW FROM order_table INTO '$DATABASE' TABLE $NEW;", "DROP SINK IF EXISTS $NEW DELETE TABLE;", inserted_rows),
        ("kcat, COPY and upsert", Shell(UPSERT, "INSERT 0 $N", before=KEYED_TABLE))),
    Row("Source from PostgreSQL", statement("CREATE SOURCE of_$NEW FROM '$DATABASE' FOR TABLES ($NEW);", "DROP SOURCE IF EXISTS of_$NEW DELETE TOPICS;", captured_rows,
                                            f'{TABLE}; psql $DATABASE -c "INSERT INTO $NEW TABLE purchases"'),
        ("psql and kcat", Shell(f"psql -At $DATABASE -c 'SELECT to_json(purchases) FROM purchases' | {KCAT} -P -t $NEW", writes="$N", before=CREATE))),
]
