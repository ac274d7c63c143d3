"""The routes of SQL, the REST Proxy and the console that read or write records."""
import json
import urllib.request
from dataclasses import dataclass

import duckdb
from brokers import LIMIT_S
from harness.results import must
from harness.services import OPENER
from inputs import FIELDS, REPEATS, avro_schema, compact, order, write_lines
from measuring import Job, Row, Shell, Site
from record_rows import CREATE, INDEXED, KCAT, KCAT_JSON, KCAT_KEY, KCAT_READ, KCAT_READS, KCAT_SEARCH, ORDER, convert, kcat_range

CURL = "curl -sS --fail-with-body"
JSON_V2 = "application/vnd.kafka.json.v2+json"
RECORDS_PER_REQUEST = 10_000
GROUP_BY = "SELECT page, COUNT(*) n, SUM(amount) total FROM order_stream GROUP BY page"
COUNT = "SELECT COUNT(*) n FROM order_stream WHERE amount = 5"

SINGLE_WRITES = (f"{REPEATS} acknowledged produces", Shell(f"seq $REPEATS | {KCAT} -P -t $NEW -p 0 -X batch.num.messages=1 -X max.in.flight=1",
                                                           writes="$REPEATS", before=CREATE))
POSTGRESQL_READS = ("PostgreSQL", Shell("psql -At $DATABASE -c 'SELECT * FROM purchases'", ORDER, "$N"))


@dataclass(frozen=True)
class DuckDb:
    """A query of the orders' JSON file, on one thread. Its last row must have the number `has`."""

    query: str
    has: str

    def __call__(self, site: Site) -> None:
        with duckdb.connect(config={"threads": 1}) as database:
            database.execute(f"CREATE VIEW order_stream AS SELECT * FROM read_json('{site.directory}/orders.jsonl')")
            with site.timed(is_own_work=True):
                rows = database.execute(self.query.replace("$FILE", str(site.directory / "duckdb.out"))).fetchall()
        must(int(site.expand(self.has)) in rows[-1], f"DuckDB returns {rows[-1]}")


def psql(statement: str, has: str, times: str) -> Shell:
    return Shell(f'psql -At $SQL -c "{statement}"', has, times)


def inserts(topic: str, settings: str) -> Job:
    """Single INSERTs into a copy of `topic`."""
    def job(site: Site) -> None:
        site.sh(f"headwater topics copy {topic} $NEW")
        site.sql(settings)
        write_lines(site, "inserts.sql", (site.expand(f"INSERT INTO $NEW (k, {', '.join(FIELDS)}) VALUES ('k{number}', 1, 'p', 1, 1, 1.0, 'c', 'n');")
                                          for number in range(REPEATS)))
        before = site.records(site.variables["NEW"])
        with site.timed():
            site.sh("headwater sql --url $URL/sql --file inserts.sql")
        must(site.records(site.variables["NEW"]) == before + REPEATS, "rows are missing")
        site.sql(f"DROP {settings.split()[1]} $NEW;")
    return job


def write_insert(site: Site) -> None:
    """Writes one INSERT with many rows to `rows.sql`."""
    rows = ",".join(f"('k{number}', {number}, 'n')" for number in range(int(site.variables["WIDE"])))
    write_lines(site, "rows.sql", [site.expand(f"INSERT INTO $NEW VALUES {rows};")])


def insert_rows(site: Site) -> None:
    site.sh(CREATE)
    site.sql("CREATE STREAM $NEW (k STRING KEY, id BIGINT, note STRING) WITH (KAFKA_TOPIC='$NEW', VALUE_FORMAT='JSON');")
    write_insert(site)
    Shell("headwater sql --url $URL/sql --file rows.sql", writes="$WIDE")(site)
    site.sql("DROP STREAM $NEW;")


def insert_rows_in_postgresql(site: Site) -> None:
    write_insert(site)
    Shell("psql $DATABASE -f rows.sql", "INSERT 0 $WIDE", before='psql $DATABASE -c "CREATE TABLE $NEW (k TEXT, id BIGINT, note TEXT)"')(site)


def subscribe(query: str, rows: str) -> Job:
    """Reads the snapshot of a subscription."""
    def job(site: Site) -> None:
        request = urllib.request.Request(f"{site.node.url}/sql/subscribe", compact({"sql": f"SUBSCRIBE ({query})"}).encode(), {"Content-Type": "application/json"})
        expected, count = int(site.expand(rows)), 0
        with site.timed(), OPENER.open(request, timeout=LIMIT_S) as response:
            while count < expected and (line := response.readline()):
                count += line.count(ORDER.encode())
        must(count == expected, f"the snapshot has {count} rows")
    return job


def write_requests(site: Site) -> None:
    values = (site.directory / "orders.jsonl").read_text().splitlines()
    for first in range(0, len(values), RECORDS_PER_REQUEST):
        records = ",".join(f'{{"value":{value}}}' for value in values[first:first + RECORDS_PER_REQUEST])
        write_lines(site, f"{first}.request", [f'{{"records":[{records}]}}'])


def convert_requests(site: Site) -> None:
    write_requests(site)
    convert(site, f"SELECT unnest(records, recursive := true) FROM read_json('{site.directory}/*.request')")


def rest_produce(site: Site) -> None:
    write_requests(site)
    Shell(f"for it in *.request; do {CURL} $URL/rest/topics/$NEW -H 'Content-Type: {JSON_V2}' -d @$it; done", writes="$N", before=CREATE)(site)


def rest_consume(site: Site) -> None:
    instance, count = site.expand("/rest/consumers/$NEW/instances/one"), 0
    site.node.request("POST", site.expand("/rest/consumers/$NEW"), {"name": "one", "format": "binary"})
    request = urllib.request.Request(f"{site.node.url}{instance}/records?timeout=10000")
    with site.timed():
        site.node.request("POST", f"{instance}/subscription", {"topics": ["orders"]})
        while count < int(site.variables["N"]):
            with OPENER.open(request, timeout=LIMIT_S) as response:
                found = response.read().count(b'"offset"')
            must(found, f"the records end after {count}")
            count += found
    site.node.request("DELETE", instance)
    must(count == int(site.variables["N"]), f"the consumer has got {count} records")


def rest_avro_writes(fields: int, *, has_text: bool) -> Job:
    def job(site: Site) -> None:
        schema = avro_schema({f"field{index}": "long" for index in range(fields)})
        registered = site.node.request("POST", site.expand("/registry/subjects/$NEW-value/versions"), {"schema": schema})
        named = {"value_schema": schema} if has_text else {"value_schema_id": registered["id"]}
        write_lines(site, "avro.json", [json.dumps(named | {"records": [{"value": {f"field{index}": 1 for index in range(fields)}}]})])
        Shell(f"{CURL} \"$URL/rest/topics/$NEW#[1-$REPEATS]\" -H 'Content-Type: application/vnd.kafka.avro.v2+json' -d @avro.json",
              writes="$REPEATS", before=CREATE)(site)
    return job


def rest_v3_writes(site: Site) -> None:
    cluster = site.node.request("GET", "/rest/v3/clusters")["data"][0]["cluster_id"]
    write_lines(site, "v3.json", [compact({"value": {"type": "JSON", "data": order(1)}})])
    Shell(f"{CURL} \"$URL/rest/v3/clusters/{cluster}/topics/$NEW/records#[1-$REPEATS]\" --json @v3.json", writes="$REPEATS", before=CREATE)(site)


def console(path: str, has: str = ORDER, times: str = "") -> Shell:
    return Shell(f'{CURL} "$URL/api/topics/{path}"', has, times)


ROWS = [
    Row("SQL: GROUP BY with COUNT and SUM", psql(GROUP_BY, r"^page-\d\|$TENTH\|", "10"), ("DuckDB", DuckDb(GROUP_BY, "$TENTH"))),
    Row("SQL: COUNT with a filter", psql(COUNT, "^$TENTH$", "1"), ("DuckDB", DuckDb(COUNT, "$TENTH"))),
    Row("SQL: `SELECT *` through the port", psql("SELECT * FROM order_stream", ORDER, "$N"), POSTGRESQL_READS),
    Row("SQL: COPY TO", psql("COPY (SELECT * FROM order_stream) TO STDOUT (FORMAT csv)", ORDER, "$N"),
        ("DuckDB", DuckDb("COPY order_stream TO '$FILE' (FORMAT csv)", "$N"))),
    Row("SQL: push query over HTTP", Shell(f"{CURL} $URL/sql/query-stream --json '{{\"properties\": {{\"auto.offset.reset\": \"earliest\"}}, "
                                           "\"sql\": \"SELECT * FROM order_stream EMIT CHANGES LIMIT '$N';\"}'", ORDER, "$N"), KCAT_JSON),
    Row("SQL: an early time range", psql("SELECT * FROM order_stream WHERE ROWTIME < $EARLY_UNTIL_MS", ORDER, "$RANGE"), kcat_range("EARLY"), True),
    Row("SQL: a table's row by key", psql("SELECT * FROM order_table WHERE k = 'k1'", ORDER, "1"),
        ("kcat on its partition", Shell(f"{KCAT_READ} -t latest -p $ROW_PARTITION -K : | grep ^k1:", ORDER, "1")), True),
    Row("SQL: a key's history with key versions", psql("SELECT * FROM event_stream WHERE k = 'k0'", ORDER, "$HISTORY"), INDEXED, True),
    Row("SQL: SUBSCRIBE to a table", subscribe("SELECT * FROM live_table", "$N"), POSTGRESQL_READS),
    Row("SQL: SUBSCRIBE to one key", subscribe("SELECT * FROM live_table WHERE k = 'k1'", "1"), INDEXED, True),
    Row(f"SQL: {REPEATS} INSERTs into a compacted librdkafka topic", inserts(
        "latest", "CREATE TABLE $NEW (k STRING PRIMARY KEY, id BIGINT, page STRING, customer BIGINT, amount BIGINT, price DOUBLE, country STRING, note STRING) "
        "WITH (KAFKA_TOPIC='$NEW', VALUE_FORMAT='JSON');"), SINGLE_WRITES, True),
    Row(f"SQL: {REPEATS} INSERTs of JSON", inserts(
        "orders", "CREATE STREAM $NEW (k STRING KEY, id BIGINT, page STRING, customer BIGINT, amount BIGINT, price DOUBLE, country STRING, note STRING) "
        "WITH (KAFKA_TOPIC='$NEW', VALUE_FORMAT='JSON');"), SINGLE_WRITES, True),
    Row(f"SQL: {REPEATS} INSERTs of Avro", inserts("avro", "CREATE STREAM $NEW (k STRING KEY) WITH (KAFKA_TOPIC='$NEW', VALUE_FORMAT='AVRO');"), SINGLE_WRITES, True),
    Row("SQL: one INSERT of many rows", insert_rows, ("PostgreSQL", insert_rows_in_postgresql)),

    Row("REST: produce", rest_produce, ("DuckDB and kcat", convert_requests)),
    Row("REST: consume", rest_consume, KCAT_READS),
    Row(f"REST: {REPEATS} writes through v3", rest_v3_writes, SINGLE_WRITES, True),
    *(Row(f"REST: {REPEATS} writes with schema text, {fields} fields", rest_avro_writes(fields, has_text=True),
          ("by id", rest_avro_writes(fields, has_text=False)), True) for fields in (10, 200)),
    Row("REST: a key's history", Shell(f"{CURL} $URL/rest/topics/events/keys/k0 -H 'Accept: {JSON_V2}'", ORDER, "$HISTORY"), INDEXED, True),

    Row("Console: a topic's newest records", console("orders/records?limit=10", times="10"), None, True),
    Row("Console: download", console("orders/download?format=jsonl&start=oldest&limit=$N", times="$N"), KCAT_JSON),
    Row("Console: word search", console("orders/records?filter=absent", '"scanned":$N,'), KCAT_SEARCH),
    Row("Console: key search", console("orders/records?filter=key:k0", times="$HISTORY"), KCAT_KEY, True),
    Row("Console: an early time range", console("orders/download?format=jsonl&from=$EARLY_SINCE_MS&to=$EARLY_UNTIL_MS&limit=1000000", times="$RANGE"),
        kcat_range("EARLY"), True),
]
