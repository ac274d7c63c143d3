"""ClickHouse's Kafka table engine. programs.py describes the arguments.

The embedded build does not consume in the background for materialized views, so the jobs repeat an INSERT … SELECT.
"""
import sys
import time
from pathlib import Path

from chdb.session import Session

CONFIG = "<clickhouse><send_crash_reports><enabled>false</enabled></send_crash_reports></clickhouse>"


def kafka_engine(bootstrap: str, topic: str, row_format: str) -> str:
    return f"Kafka('{bootstrap}', '{topic}', 'clickhouse', '{row_format}') SETTINGS kafka_flush_interval_ms = 500, kafka_commit_on_select = 1"


def copy(session: Session, bootstrap: str, directory: Path) -> None:
    # The engine delivers at least once. A table whose key is the record's position makes the result exact, also after a switch-over.
    session.query(f"""
        CREATE TABLE IF NOT EXISTS output (part UInt64, position UInt64, value String) ENGINE = ReplacingMergeTree ORDER BY (part, position);
        CREATE TABLE input (value String) ENGINE = {kafka_engine(bootstrap, "input", "LineAsString")}""")

    while not (directory / "stop").exists():
        session.query("INSERT INTO output SELECT _partition, _offset, value FROM input")
        (directory / "output.new").write_bytes(session.query("SELECT value FROM output FINAL", "TSV").bytes())
        (directory / "output.new").rename(directory / "output.txt")
        time.sleep(1)
    session.query("DROP TABLE input SYNC")


def totals(session: Session, bootstrap: str, directory: Path) -> None:
    session.query(f"""
        CREATE TABLE changes (added Nullable(Int64), removed Nullable(Int64)) ENGINE = MergeTree ORDER BY ();
        CREATE TABLE events (event String) ENGINE = {kafka_engine(bootstrap, "shop.public.stock", "JSONAsString")}""")

    while not (directory / "stop").exists():
        session.query("""INSERT INTO changes
            SELECT JSONExtract(event, 'after', 'n', 'Nullable(Int64)'), JSONExtract(event, 'before', 'n', 'Nullable(Int64)') FROM events""")
        row = session.query("SELECT count(added) - count(removed), sum(added) - sum(removed) FROM changes", "TSV")
        print("totals", *row.bytes().decode().split(), flush=True)
        time.sleep(1)


def view(session: Session, bootstrap: str, directory: Path) -> None:
    # ClickHouse derives the columns' types from the schema, here in a file without records.
    (directory / "empty.avro").write_bytes(empty_avro_file((directory / "totals.avsc").read_bytes()))
    described = session.query(f"DESCRIBE file('{directory}/empty.avro', 'Avro')", "TSV").bytes().decode().splitlines()
    columns = ", ".join("`{}` {}".format(*line.split("\t")) for line in described)

    registry = (directory / "registry.txt").read_text()
    session.query(f"""CREATE TABLE totals ({columns})
        ENGINE = {kafka_engine(bootstrap, "totals", "AvroConfluent")}, format_avro_schema_registry_url = '{registry}'""")
    while not (directory / "stop").exists():
        for row in session.query("SELECT * FROM totals", "TSV").bytes().decode().splitlines():
            print("row", *row.split(), flush=True)
        time.sleep(1)


def empty_avro_file(schema: bytes) -> bytes:
    """The header of an object container file. The schema's length needs two bytes."""
    assert 64 <= len(schema) < 8192
    length = bytes([2 * len(schema) & 0x7F | 0x80, 2 * len(schema) >> 7])
    return b"Obj\x01\x02\x16avro.schema" + length + schema + b"\x00" + bytes(16)


def main() -> None:
    mode, bootstrap, directory = sys.argv[1], sys.argv[2], Path(sys.argv[3])
    (directory / "clickhouse.xml").write_text(CONFIG)
    with Session(f"{directory}/clickhouse?config-file={directory}/clickhouse.xml") as session:
        session.query("CREATE DATABASE IF NOT EXISTS jobs; USE jobs; SET stream_like_engine_allow_direct_select = 1")
        {"copy": copy, "totals": totals, "view": view}[mode](session, bootstrap, directory)


if __name__ == "__main__":
    main()
