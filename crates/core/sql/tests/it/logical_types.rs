//! Reads every logical type that the connectors write, in every format of their converters.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use headwater_schema::binary::avro::{write_bytes, write_long};
use headwater_schema::binary::protobuf::{self, WireType};
use headwater_topology::RawRecord;

use crate::scripts::Session;
use Stored::{Bytes, Decimal, Int32, Int64, Text, VariableDecimal};

/// A value of a Connect schema.
#[derive(Clone, Copy)]
enum Stored {
    Int32(i32),
    Int64(i64),
    Text(&'static str),
    Bytes(&'static [u8]),
    /// Connect's decimal, with its scale and its unscaled value.
    Decimal(i32, &'static [u8]),
    VariableDecimal(i32, &'static [u8]),
}

/// 2026-11-01T13:14:15.123
const MS: i64 = 1_793_538_855_123;
const DAYS: i32 = 20_758;
const TIME_MS: i32 = 47_655_123;
const TIMESTAMP: &str = r#""2026-11-01T13:14:15.123""#;
const MIDNIGHT: &str = r#""2026-11-01T00:00:00.000""#;
const DATE: &str = r#""2026-11-01""#;
const TIME: &str = r#""13:14:15.123""#;
const INFINITY: &str = r#""infinity""#;
/// The type of the columns that have a smaller scale than their values.
const ROUNDED: &str = "DECIMAL(10, 2)";

/// A schema's name after `io.debezium.` or `org.apache.kafka.`, a value, and the results of columns
/// of several types.
type Case = (&'static str, Stored, &'static [(&'static str, &'static str)]);

#[rustfmt::skip]
const CASES: &[Case] = &[
    ("time.Date", Int32(DAYS), &[("DATE", DATE), ("TIMESTAMP", MIDNIGHT), ("INT", "20758")]),
    ("time.Year", Int32(2026), &[("INT", "2026"), ("DATE", r#""2026-01-01""#)]),
    ("time.Time", Int32(TIME_MS), &[("TIME", TIME), ("INT", "47655123")]),
    ("time.MicroTime", Int64(47_655_123_456), &[("TIME", TIME), ("BIGINT", "47655123456")]),
    ("time.MicroTime", Int64(86_400_000_000), &[("TIME", r#""00:00""#)]),
    ("time.NanoTime", Int64(47_655_123_456_000), &[("TIME", TIME), ("BIGINT", "47655123456000")]),
    ("time.Timestamp", Int64(MS), &[("TIMESTAMP", TIMESTAMP), ("DATE", DATE), ("TIME", TIME), ("BIGINT", "1793538855123")]),
    ("time.MicroTimestamp", Int64(MS * 1_000 + 456),
        &[("TIMESTAMP", TIMESTAMP), ("DATE", DATE), ("BIGINT", "1793538855123456"), ("STRING", r#""1793538855123456""#)]),
    ("time.MicroTimestamp", Int64(-1), &[("TIMESTAMP", r#""1969-12-31T23:59:59.999""#)]),
    ("time.MicroTimestamp", Int64(i64::MAX), &[("TIMESTAMP", INFINITY)]),
    ("time.NanoTimestamp", Int64(MS * 1_000_000), &[("TIMESTAMP", TIMESTAMP), ("BIGINT", "1793538855123000000")]),
    ("time.MicroDuration", Int64(47_655_123_456), &[("BIGINT", "47655123456"), ("TIME", TIME)]),
    ("time.Interval", Text("P1Y2M3DT4H5M6.78S"), &[("STRING", r#""P1Y2M3DT4H5M6.78S""#)]),
    ("time.IsoDate", Text("2026-11-01Z"), &[("DATE", DATE), ("TIMESTAMP", MIDNIGHT), ("STRING", r#""2026-11-01Z""#)]),
    ("time.IsoDate", Text("+12026-02-28Z"), &[("DATE", r#""12026-02-28""#)]),
    ("time.IsoTime", Text("13:14:15.123456Z"), &[("TIME", TIME)]),
    ("time.IsoTimestamp", Text("2026-11-01T13:14:15.123456Z"), &[("TIMESTAMP", TIMESTAMP), ("DATE", DATE)]),
    ("time.ZonedTime", Text("13:14:15.123Z"), &[("TIME", TIME), ("STRING", r#""13:14:15.123Z""#)]),
    ("time.ZonedTimestamp", Text("2026-11-01T13:14:15.123000Z"), &[("TIMESTAMP", TIMESTAMP), ("STRING", r#""2026-11-01T13:14:15.123000Z""#)]),
    ("time.ZonedTimestamp", Text("2026-11-01T14:14:15.123+01:00"), &[("TIMESTAMP", TIMESTAMP)]),
    ("time.ZonedTimestamp", Text("-0043-03-15T12:00:00Z"), &[("TIMESTAMP", r#""-0043-03-15T12:00:00.000""#)]),
    ("time.ZonedTimestamp", Text("infinity"), &[("TIMESTAMP", INFINITY)]),
    ("data.VariableScaleDecimal", VariableDecimal(3, &[0xcf, 0xc7]),
        &[("DECIMAL(10, 4)", "-12.3450"), (ROUNDED, "-12.35"), ("DOUBLE", "-12.345"), ("STRUCT<scale INT, value BYTES>", r#"{"SCALE":3,"VALUE":"z8c="}"#)]),
    ("data.VariableScaleDecimal", VariableDecimal(0, &[7]), &[("DECIMAL(3, 1)", "7.0"), ("BIGINT", "7")]),
    ("connect.data.Decimal", Decimal(2, &[0xd7, 0x6d, 0xf8]), &[("DECIMAL(9, 2)", "-26588.24"), ("DOUBLE", "-26588.24")]),
    ("connect.data.Decimal", Decimal(4, &[0x30, 0x39]), &[(ROUNDED, "1.23"), ("DECIMAL(9, 5)", "1.23450")]),
    ("connect.data.Decimal", Decimal(0, &[1, 0]), &[("BIGINT", "256")]),
    ("connect.data.Decimal", Decimal(-2, &[12]), &[("DECIMAL(9, 0)", "1200"), ("INT", "1200")]),
    ("connect.data.Date", Int32(DAYS), &[("DATE", DATE), ("TIMESTAMP", MIDNIGHT)]),
    ("connect.data.Time", Int32(TIME_MS), &[("TIME", TIME)]),
    ("connect.data.Timestamp", Int64(MS), &[("TIMESTAMP", TIMESTAMP), ("DATE", DATE)]),
    ("data.Bits", Bytes(&[5]), &[("BYTES", r#""BQ==""#)]),
    ("data.Enum", Text("a"), &[("STRING", r#""a""#)]),
    ("data.EnumSet", Text("a,b"), &[("STRING", r#""a,b""#)]),
    ("data.Json", Text("[1]"), &[("STRING", r#""[1]""#)]),
    ("data.Ltree", Text("a.b"), &[("STRING", r#""a.b""#)]),
    ("data.Tsvector", Text("'a':1"), &[("STRING", r#""'a':1""#)]),
    ("data.Uuid", Text("0-1"), &[("STRING", r#""0-1""#)]),
    ("data.Xml", Text("<a/>"), &[("STRING", r#""<a/>""#)]),
    // `decimal.handling.mode=string` has no logical type.
    ("", Text("12.505"), &[(ROUNDED, "12.51")]),
    ("", Text("12.5000"), &[("DECIMAL(4, 2)", "12.50")]),
    ("", Text("12.50"), &[("DECIMAL(4, 2)", "12.50"), ("DOUBLE", "12.5")]),
    ("", Text("NEGATIVE_INFINITY"), &[("DOUBLE", r#""-Infinity""#)]),
];

impl Stored {
    fn json(self) -> String {
        match self {
            Int32(number) => number.to_string(),
            Int64(number) => number.to_string(),
            Text(text) => format!(r#""{text}""#),
            Bytes(bytes) | Decimal(_, bytes) => format!(r#""{}""#, STANDARD.encode(bytes)),
            VariableDecimal(scale, bytes) => {
                format!(r#"{{"scale":{scale},"value":{}}}"#, Bytes(bytes).json())
            }
        }
    }

    /// The parameters of the Connect schema, as JSON.
    fn parameters(self) -> String {
        if let Decimal(scale, _) = self { format!(r#"{{"scale":"{scale}"}}"#) } else { "{}".into() }
    }
}

/// A schema for the command `schema`, and a record. Both have the value as the field `v`, and as
/// the only element of the array `a` in the struct `s`.
type Written = (Option<String>, Vec<u8>);

fn avro(name: &str, stored: Stored) -> Written {
    let logical = match name.strip_prefix("org.apache.kafka.connect.data.") {
        Some("Date") => r#","logicalType":"date""#,
        Some("Time") => r#","logicalType":"time-millis""#,
        Some("Timestamp") => r#","logicalType":"timestamp-millis""#,
        _ => "",
    };
    let ty = match stored {
        Int32(_) => r#""int""#.to_owned(),
        Int64(_) => r#""long""#.to_owned(),
        Text(_) => r#""string""#.to_owned(),
        Bytes(_) => r#""bytes""#.to_owned(),
        Decimal(scale, _) => {
            format!(r#""bytes","scale":{scale},"precision":64,"logicalType":"decimal""#)
        }
        VariableDecimal(..) => {
            let fields = r#"[{"name":"scale","type":"int"},{"name":"value","type":"bytes"}]"#;
            format!(r#""record","name":"N","fields":{fields}"#)
        }
    };

    let mut value = Vec::new();
    match stored {
        Int32(number) => write_long(&mut value, number.into()),
        Int64(number) => write_long(&mut value, number),
        Text(text) => write_bytes(&mut value, text.as_bytes()),
        Bytes(bytes) | Decimal(_, bytes) => write_bytes(&mut value, bytes),
        VariableDecimal(scale, bytes) => {
            write_long(&mut value, scale.into());
            write_bytes(&mut value, bytes);
        }
    }

    let first = format!(r#"{{"type":{ty},"connect.name":"{name}"{logical}}}"#);
    let again = if matches!(stored, VariableDecimal(..)) { r#""N""# } else { &first };
    let inner = format!(r#"[{{"name":"a","type":{{"type":"array","items":{again}}}}}]"#);
    let schema = format!(
        r#"AVRO {{"type":"record","name":"R","fields":[{{"name":"v","type":["null",{first}]}},{{"name":"s","type":{{"type":"record","name":"S","fields":{inner}}}}}]}}"#
    );
    (Some(schema), [&[0, 0, 0, 0, 1, 2][..], &value, &[2], &value, &[0]].concat())
}

/// Unlike the converter, this gives a field the name of its logical type. Without it only numbers
/// are read differently, as `warnings.txt` shows.
fn protobuf(name: &str, stored: Stored) -> Written {
    let varint = |number: u64, value: i64| {
        let mut out = Vec::new();
        protobuf::write_tag(&mut out, number, WireType::Varint);
        protobuf::write_bits(&mut out, WireType::Varint, value as u64);
        out
    };
    let delimited = |number: u64, bytes: &[u8]| {
        let mut out = Vec::new();
        protobuf::write_bytes(&mut out, number, bytes);
        out
    };
    let message = |parts: &[i64]| {
        let fields = parts.iter().zip(1..).flat_map(|(part, number)| varint(number, *part));
        delimited(1, &fields.collect::<Vec<u8>>())
    };

    let (ty, field) = match (name.strip_prefix("org.apache.kafka.connect.data."), stored) {
        (Some("Date"), _) => ("google.type.Date", message(&[2026, 11, 1])),
        (Some("Time"), _) => ("google.type.TimeOfDay", message(&[13, 14, 15, 123_000_000])),
        (Some("Timestamp"), _) => {
            ("google.protobuf.Timestamp", message(&[MS / 1_000, 123_000_000]))
        }
        (_, Int32(number)) => ("int32", varint(1, number.into())),
        (_, Int64(number)) => ("int64", varint(1, number)),
        (_, Text(text)) => ("string", delimited(1, text.as_bytes())),
        (_, Bytes(bytes)) => ("bytes", delimited(1, bytes)),
        (_, Decimal(scale, bytes)) => (
            "confluent.type.Decimal",
            delimited(1, &[delimited(1, bytes), varint(3, scale.into())].concat()),
        ),
        (_, VariableDecimal(scale, bytes)) => {
            ("N", delimited(1, &[varint(1, scale.into()), delimited(2, bytes)].concat()))
        }
    };

    let imports = [
        "google/type/date",
        "google/type/timeofday",
        "google/protobuf/timestamp",
        "confluent/type/decimal",
    ]
    .map(|path| format!("import '{path}.proto';"))
    .concat();
    let scale = match stored {
        Decimal(scale, _) => format!(", {{ key: 'scale', value: '{scale}' }}"),
        _ => String::new(),
    };
    let meta = format!(
        "[(confluent.field_meta) = {{ params: [{{ key: 'connect.name', value: '{name}' }}{scale}] }}]"
    );
    let schema = format!(
        "PROTOBUF syntax = 'proto3'; {imports} message R {{ {ty} v = 1 {meta}; S s = 2; \
         message S {{ repeated {ty} a = 1 {meta}; }} message N {{ int32 scale = 1; bytes value = 2; }} }}"
    );
    (Some(schema), [&[0, 0, 0, 0, 1, 0][..], &field, &delimited(2, &field)].concat())
}

fn payload(stored: Stored) -> String {
    format!(r#"{{"v":{0},"s":{{"a":[{0}]}}}}"#, stored.json())
}

fn json_schema(name: &str, stored: Stored) -> Written {
    let ty = match stored {
        Int32(_) | Int64(_) => r#""integer""#,
        VariableDecimal(..) => r#""object","properties":{"scale":{},"value":{}}"#,
        _ => r#""string""#,
    };
    let field =
        format!(r#"{{"type":{ty},"title":"{name}","connect.parameters":{}}}"#, stored.parameters());
    let schema = format!(
        r#"JSON {{"type":"object","properties":{{"v":{{"oneOf":[{{"type":"null"}},{field}]}},"s":{{"type":"object","properties":{{"a":{{"type":"array","items":{field}}}}}}}}}}}"#
    );
    (Some(schema), [&[0, 0, 0, 0, 1][..], payload(stored).as_bytes()].concat())
}

fn envelope(name: &str, stored: Stored) -> Written {
    let ty = match stored {
        Int32(_) => r#""int32""#,
        Int64(_) => r#""int64""#,
        Text(_) => r#""string""#,
        Bytes(_) | Decimal(..) => r#""bytes""#,
        VariableDecimal(..) => {
            r#""struct","fields":[{"type":"int32","field":"scale"},{"type":"bytes","field":"value"}]"#
        }
    };
    let field = format!(
        r#""type":{ty},"optional":true,"name":"{name}","parameters":{}"#,
        stored.parameters()
    );
    let schema = format!(
        r#"{{"type":"struct","fields":[{{{field},"field":"v"}},{{"type":"struct","fields":[{{"type":"array","items":{{{field}}},"field":"a"}}],"field":"s"}}]}}"#
    );
    (None, format!(r#"{{"schema":{schema},"payload":{}}}"#, payload(stored)).into_bytes())
}

#[test]
fn every_logical_type_is_read_in_every_format() {
    type Converter = fn(&str, Stored) -> Written;
    let converters: [(&str, Converter); 4] =
        [("AVRO", avro), ("PROTOBUF", protobuf), ("JSON_SR", json_schema), ("JSON", envelope)];

    let mut wrong = Vec::new();
    for (format, converter) in converters {
        for (name, stored, columns) in CASES {
            let prefix =
                if name.starts_with("connect.") { "org.apache.kafka" } else { "io.debezium" };
            let (schema, value) = converter(&format!("{prefix}.{name}"), *stored);
            let mut session = Session::new();
            schema.iter().for_each(|schema| drop(session.run(&format!("schema t-value {schema}"))));
            let record = RawRecord { key: None, value: Some(value), timestamp: 0, headers: vec![] };
            session.world.produce("t", record).expect("no query");

            for (ty, expected) in *columns {
                // Only with ksqlDB's dialect does a SELECT read times as a continuous query does.
                let dialect = if ty.starts_with("TIME") { "ksqldb" } else { "auto" };
                session.run(&format!("set ksql.dialect {dialect}"));
                let lines = session.run(&format!(
                    "CREATE STREAM s (v {ty}, s STRUCT<a ARRAY<{ty}>>) WITH (KAFKA_TOPIC='t', \
                     VALUE_FORMAT='{format}'); SELECT v, s->a[1] FROM s; DROP STREAM s;"
                ));
                if lines.get(1) != Some(&format!("{expected} | {expected}")) {
                    wrong.push(format!("{name} as {ty} in {format}: {lines:?}"));
                }

                let is_narrower = *ty == ROUNDED || *ty == "DATE" && name.ends_with("Timestamp");
                let expected = match stored {
                    Int32(_) | Int64(_) if *ty == "STRING" => 2,
                    _ if !is_narrower => 0,
                    // The JSON reader reports only the first loss in a record.
                    Text(_) | VariableDecimal(..) if format.starts_with("JSON") => 1,
                    _ => 2,
                };
                let warnings = session.run("warnings");
                if warnings.len() != expected {
                    wrong.push(format!("{name} as {ty} in {format}: {warnings:?}"));
                }
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn a_used_column_warns_of_what_it_loses_without_a_schema() {
    let cases = [
        ("JSON", r#"{"id":1,"v":1.235}"#, ROUNDED, "1.24"),
        ("JSON", r#"{"id":1,"v":2.5}"#, "INT", "2"),
        ("JSON", r#"{"id":1,"v":"2026-11-01T13:14:15Z"}"#, "DATE", DATE),
        ("DELIMITED", "1,1.235", ROUNDED, "1.24"),
        ("DELIMITED", "1,2026-11-01 13:14:15", "DATE", DATE),
    ];

    for (format, value, ty, expected) in cases {
        let mut session = Session::new();
        let record =
            RawRecord { key: None, value: Some(value.into()), timestamp: 0, headers: vec![] };
        session.world.produce("t", record).expect("no query");
        session.run(&format!(
            "CREATE STREAM s (id INT, v {ty}) WITH (KAFKA_TOPIC='t', VALUE_FORMAT='{format}');"
        ));

        assert_eq!(session.run("SELECT id FROM s;")[1], "1");
        assert_eq!(session.run("warnings"), [""; 0], "{value}");

        assert_eq!(session.run("SELECT v FROM s;")[1], expected);
        let warnings = session.run("warnings");
        assert!(
            matches!(&warnings[..], [only] if only.contains("cannot hold. V: ")),
            "{warnings:?}"
        );
    }
}

#[test]
fn the_marker_of_an_unchanged_value_is_a_warning() {
    let marker = Text("__debezium_unavailable_value");
    let plain = (None, payload(marker).into_bytes());
    for (format, (schema, value)) in [("AVRO", avro("text", marker)), ("JSON", plain)] {
        let mut session = Session::new();
        schema.iter().for_each(|schema| drop(session.run(&format!("schema t-value {schema}"))));
        let record = RawRecord { key: None, value: Some(value), timestamp: 0, headers: vec![] };
        session.world.produce("t", record).expect("no query");

        session.run(&format!(
            "CREATE STREAM s (v STRING) WITH (KAFKA_TOPIC='t', VALUE_FORMAT='{format}'); \
             SELECT COUNT(*) FROM s;"
        ));
        assert_eq!(session.run("warnings"), [""; 0]);

        session.run("SELECT MAX(LEN(v)) FROM s;");
        assert!(session.run("warnings").concat().contains("REPLICA IDENTITY FULL"), "{format}");
    }
}
