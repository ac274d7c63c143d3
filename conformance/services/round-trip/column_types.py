"""Column types with sample values. Types whose events cannot hold every value, such as `varbit`, have only values that fit."""
from dataclasses import dataclass


@dataclass(frozen=True)
class ColumnType:
    sql: str
    # SQL expressions. The first is a constant.
    values: tuple[str, ...]
    # Protobuf drops Debezium's logical types, so it carries only plain ones.
    is_plain: bool = False
    # Whether events declare its default.
    has_default: bool = False
    # Whether a column that the sink creates compares equal.
    is_creatable: bool = True


def texts(*values: str) -> tuple[str, ...]:
    return tuple("'" + value.replace("'", "''") + "'" for value in values)


def toasted(aggregate: str, count: int) -> str:
    """A value that PostgreSQL stores out of line, made from `count` hashes `h` of numbers `n`. It must exceed 2 kB after compression."""
    return f"(SELECT {aggregate} FROM generate_series(1, {count}) n, md5(n::text) h)"


DATE = ColumnType("date", texts("2024-02-29", "1969-12-31", "9999-12-31"), has_default=True)
INTEGER = ColumnType("int", ("7", "0", "-2147483648"), is_plain=True, has_default=True)
BIGINT = ColumnType("bigint", ("9223372036854775807", "-1"), is_plain=True, has_default=True)
TIMESTAMPS = texts("2024-05-06 17:45:10.123456", "1901-01-01 23:59:59")
COMMON = [
    DATE, INTEGER, BIGINT,
    ColumnType("smallint", ("32767", "-5"), is_plain=True, has_default=True),
    ColumnType("varchar(20)", texts("it's é", "", "😀 ", '"{a,b}"'), is_plain=True, has_default=True),
    ColumnType("decimal(30, 4)", ("12.5", "-12345678901234567890.0001"), has_default=True),
    ColumnType("double precision", ("0.1", "-1e300", "1e-300"), is_plain=True, has_default=True),
    ColumnType("time(6)", texts("23:59:59.999999", "00:00:00"), has_default=True),
]
POSTGRESQL = [
    *COMMON,
    ColumnType("boolean", ("true", "false"), is_plain=True, has_default=True),
    ColumnType("real", ("0.1", "3e38"), is_plain=True, has_default=True),
    ColumnType("numeric", ("1.5", "-1e40")),
    ColumnType("money", texts("12.34", "-0.01"), is_creatable=False),
    ColumnType("char(3)", texts("a", "abc"), is_plain=True),
    ColumnType("text", (*texts("a\\b"), toasted("string_agg(h, '')", 100)), is_plain=True, has_default=True),
    ColumnType("bytea", (*texts("\\x00ff", ""), toasted("decode(string_agg(h, ''), 'hex')", 200)), is_plain=True),
    ColumnType("date", texts("infinity", "-infinity", "0044-03-15 BC")),
    ColumnType("timestamp", (*TIMESTAMPS, "'infinity'"), has_default=True),
    ColumnType("timestamptz", texts("2024-05-06 17:45:10.5+05:30", "-infinity", "0044-03-15 12:00:00+00 BC"), has_default=True),
    ColumnType("timetz", texts("10:00:00.25+00")),
    ColumnType("interval", texts("04:05:06.5", "-100:00:00")),
    ColumnType("uuid", texts("6ba7b810-9dad-11d1-80b4-00c04fd430c8"), is_plain=True, has_default=True),
    ColumnType("jsonb", (*texts('{"a": [1, null]}', '"x"'), toasted("jsonb_agg(h)", 100)), has_default=True),
    ColumnType("hstore", (*texts('a=>NULL, "b \\""=>c', ""), toasted("hstore(array_agg(h), array_agg(h))", 100))),
    ColumnType("bit(10)", texts("0000000011", "1000000000", "0000000000")),
    ColumnType("inet", texts("10.0.0.1/8", "::1"), is_plain=True),
    ColumnType("int4range", texts("[1,5)", "empty"), is_plain=True),
    ColumnType("text[]", (*texts('{a,NULL,"NULL","\\""}', "{}"), toasted("array_agg(h)", 100))),
    ColumnType("uuid[]", (*texts("{}"), toasted("array_agg(h::uuid)", 200))),
    ColumnType("int[]", (*texts("{1,NULL}"), toasted("array_agg(hashtext(h))", 700))),
    ColumnType("float8[]", (*texts("{0.1}"), toasted("array_agg(sqrt(n))", 400))),
    *(ColumnType(name, texts(*values), is_creatable=False) for name, *values in [
        ("point", "(1.5,-2)"), ("line", "{1,-1,0.5}"), ("lseg", "[(0,0),(1,2)]"), ("box", "(3,4),(1,2)"), ("circle", "<(1,2),3>"),
        ("path", "[(0,0),(1,2),(3,1)]", "((0,0),(1,2),(3,1))"), ("polygon", "((0,0),(1,2),(3,1))")]),
]
MYSQL = [
    *COMMON,
    ColumnType("tinyint", ("-128", "1"), is_plain=True, has_default=True),
    ColumnType("int unsigned", ("4294967295", "0"), is_plain=True, has_default=True),
    ColumnType("bigint unsigned", ("18446744073709551615", "1")),
    ColumnType("float", ("0.1", "-3e38"), is_plain=True, is_creatable=False),
    ColumnType("year", ("2024", "1901"), is_plain=True),
    ColumnType("datetime(6)", TIMESTAMPS, has_default=True),
    ColumnType("timestamp(6) NULL", texts("2024-05-06 17:45:10.5")),
    ColumnType("time(6)", texts("-838:59:58.5")),
    ColumnType("char(3) CHARSET latin1", texts("é", ""), is_plain=True, is_creatable=False),
    ColumnType("mediumtext", ("'a'", "repeat('é', 40000)"), is_plain=True),
    ColumnType("binary(3)", ("x'00ff'",), is_plain=True),
    ColumnType("blob", ("x'80'", "''"), is_plain=True),
    ColumnType("bit(10)", ("b'11'", "b'1000000000'"), is_creatable=False),
    ColumnType("enum('new', 'é')", texts("é", "new"), is_plain=True, has_default=True),
    ColumnType("set('a', 'b')", texts("a,b", ""), is_plain=True),
    ColumnType("json", texts('{"a":[1,null]}', '"x"')),
    ColumnType("point", ("POINT(1.5, -2)",)),
    ColumnType("geometry", ("ST_GeomFromText('LINESTRING(0 1, 10 20)', 4326)",)),
]
