"""Reads an Iceberg table with three independent engines, and compares their rows with the source's."""
import base64
import importlib
import math
import struct
import uuid
from collections import Counter
from collections.abc import Callable, Iterable, Mapping
from datetime import UTC, date, datetime, time, timedelta
from decimal import Context, Decimal
from pathlib import Path
from typing import Any

import duckdb
from chdb import session
from pyiceberg import types
from pyiceberg.catalog.rest import RestCatalog
from pyiceberg.exceptions import NoSuchTableError
from pyiceberg.table import Table

from harness.minio import KEY_ID, REGION, SECRET, MinIO
from harness.results import eventually, must
from shop import WAIT_S

Record = Mapping[str, Any]
# The source's rows that match a condition, which every engine must accept as it is.
Oracle = Callable[[str], Iterable[Record]]
ALL = "true"


def timestamp(value: Any) -> datetime:
    parsed: datetime = datetime.fromisoformat(value) if isinstance(value, str) else value
    return parsed.astimezone(UTC).replace(tzinfo=None) if parsed.tzinfo else parsed


def time_of_day(value: Any) -> time:
    if isinstance(value, int):
        return (datetime.min + timedelta(microseconds=value)).time()
    return time.fromisoformat(value) if isinstance(value, str) else value


def binary(value: Any) -> bytes:
    if isinstance(value, bytes):
        return value
    return bytes.fromhex(value[2:]) if value.startswith("\\x") else base64.b64decode(value)


def text(value: Any) -> object:
    """A `numeric` without a scale is stored as text, without trailing zeros."""
    if isinstance(value, Decimal | int):
        return format(Decimal(value).normalize(Context(prec=100)), "f")
    return value.decode() if isinstance(value, bytes) else value


def real(value: Any, is_float: bool) -> object:
    number = struct.unpack("f", struct.pack("f", float(value)))[0] if is_float else float(value)
    return "NaN" if math.isnan(number) else number


def canonical(value: Any, kind: types.IcebergType) -> object:
    """One form for a value of this type, whether it comes from Arrow or from JSON."""
    if isinstance(kind, types.ListType):
        # ClickHouse has no NULL array.
        return tuple(canonical(item, kind.element_type) for item in value or [])
    if isinstance(kind, types.MapType):
        return tuple(sorted((canonical(key, kind.key_type), canonical(item, kind.value_type)) for key, item in dict(value or {}).items()))
    if isinstance(kind, types.StructType):
        return tuple(canonical((value or {}).get(field.name), field.field_type) for field in kind.fields)
    if value is None:
        return None

    forms: dict[type, Callable[[Any], object]] = {
        types.DecimalType: lambda it: Decimal(it).normalize(Context(prec=100)),
        types.FloatType: lambda it: real(it, True),
        types.DoubleType: lambda it: real(it, False),
        types.DateType: lambda it: date.fromisoformat(it) if isinstance(it, str) else it,
        types.TimeType: time_of_day,
        types.TimestampType: timestamp,
        types.TimestamptzType: timestamp,
        types.BinaryType: binary,
        types.StringType: text,
        types.UUIDType: lambda it: uuid.UUID(bytes=it) if isinstance(it, bytes) else uuid.UUID(str(it)),
    }
    return forms.get(type(kind), lambda it: it)(value)


def must_match(reader: str, table: Table, found: Iterable[Record], expected: list[Record]) -> None:
    """Compares the columns that the expected rows have."""
    names = list(expected[0]) if expected else []
    must(set(names) <= set(table.schema().column_names), f"the table lacks one of {names}: {table.schema()}")
    kinds = {name: table.schema().find_type(name) for name in names}
    actual, wanted = (Counter(tuple(canonical(row.get(name), kinds[name]) for name in names) for row in rows) for rows in (found, expected))
    must(actual == wanted, f"{reader} has {actual.total()} rows of {wanted.total()}; extra: {str(list(actual - wanted)[:1])[:600]}, "
                           f"missing: {str(list(wanted - actual)[:1])[:600]}")


class Readers:
    def __init__(self, catalog_url: str, s3: MinIO | None = None) -> None:
        self.s3 = s3
        storage = {"s3.endpoint": s3.url, "s3.access-key-id": KEY_ID, "s3.secret-access-key": SECRET, "s3.region": REGION} if s3 else {}
        self.catalog = RestCatalog("lake", uri=catalog_url, **storage)

        self.duckdb = duckdb.connect(config={"autoinstall_known_extensions": "false"})
        for name in "avro", "httpfs", "iceberg":
            package = Path(str(importlib.import_module(f"duckdb_extension_{name}").__file__)).parent
            self.duckdb.execute(f"LOAD '{next(package.rglob('*.duckdb_extension'))}'")
        if s3:
            self.duckdb.execute(f"CREATE SECRET (TYPE s3, KEY_ID '{KEY_ID}', SECRET '{SECRET}', REGION '{REGION}', "
                                f"ENDPOINT '127.0.0.1:{s3.port}', USE_SSL false, URL_STYLE 'path')")
        self.duckdb.execute(f"ATTACH '' AS lake (TYPE iceberg, ENDPOINT '{catalog_url}', AUTHORIZATION_TYPE 'none')")
        self.clickhouse = session.Session()

    def table(self, name: str) -> Table:
        try:
            return self.catalog.load_table(name)
        except NoSuchTableError as error:
            raise AssertionError(error) from error

    def in_clickhouse(self, table: Table, columns: str, condition: str) -> list[Record]:
        location, _, file = table.metadata_location.rpartition("/metadata/")
        function = f"icebergLocal('/{location.removeprefix('file:').lstrip('/')}/'"
        if self.s3:
            function = f"icebergS3('{self.s3.url}/{location.removeprefix('s3://')}/', '{KEY_ID}', '{SECRET}'"
        where = "" if condition == ALL else f"WHERE {condition}"
        query = (f"SELECT {columns} FROM {function}, SETTINGS iceberg_metadata_file_path = 'metadata/{file}') {where} "
                 "SETTINGS output_format_arrow_string_as_string = 0, session_timezone = 'UTC'")
        return list(self.clickhouse.query(query, "ArrowTable").to_pylist())

    def await_rows(self, name: str, oracle: Oracle) -> None:
        def compare() -> None:
            table = self.table(name)
            must_match("PyIceberg", table, table.scan().to_arrow().to_pylist(), list(oracle(ALL)))
        eventually(compare, WAIT_S, 0.5)

    def must_agree(self, name: str, oracle: Oracle, conditions: Iterable[str] = ()) -> None:
        self.await_rows(name, oracle)
        for condition in ALL, *conditions:
            table, expected = self.table(name), list(oracle(condition))
            must(expected or condition == ALL, f"no row of the source has {condition}")
            must_match(f"PyIceberg with {condition}", table, table.scan(row_filter=condition).to_arrow().to_pylist(), expected)

            query = f"FROM lake.{name} WHERE {condition}"
            must_match(f"DuckDB with {condition}", table, self.duckdb.execute(f"SELECT * {query}").to_arrow_table().to_pylist(), expected)
            must_match(f"ClickHouse with {condition}", table, self.in_clickhouse(table, "*", condition), expected)

            counts = [self.duckdb.execute(f"SELECT count(*) {query}").fetchall()[0][0], self.in_clickhouse(table, "count() AS counted", condition)[0]["counted"],
                      table.scan(row_filter=condition).count()]
            must(counts == [len(expected)] * 3, f"with {condition}, DuckDB, ClickHouse and PyIceberg count {counts} of {len(expected)} rows")

    def summary(self, name: str) -> dict[str, str]:
        snapshot = self.table(name).current_snapshot()
        return dict(snapshot.summary.additional_properties) if snapshot and snapshot.summary else {}
