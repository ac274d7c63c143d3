//! Imports the files that real databases wrote for one table, which are in `testdata`.

use serde_json::Value;

use super::*;

const POSTGRESQL_CSV: &str = include_str!("../../testdata/postgresql.csv");
const POSTGRESQL_TEXT: &str = include_str!("../../testdata/postgresql.txt");
const MARIADB_BATCH: &str = include_str!("../../testdata/mariadb-batch.txt");
const SQLITE_CSV: &str = include_str!("../../testdata/sqlite.csv");

/// The files that have all the information of the table.
const COMPLETE: [(Format, &str); 5] = [
    (Format::Csv, POSTGRESQL_CSV),
    (Format::Csv, include_str!("../../testdata/postgresql-quoted.csv")),
    (Format::Escaped, POSTGRESQL_TEXT),
    (Format::Escaped, include_str!("../../testdata/mariadb-outfile.txt")),
    (Format::Csv, SQLITE_CSV),
];

/// The table, with one character for each byte of `data`.
fn table() -> Vec<Value> {
    let rows = json!([
        [1, "", true, "2024-03-04T09:00:00Z", 0.5, "A\u{ff}\0", 0.1],
        [2, null, null, null, null, null, null],
        [
            3,
            "a,\"b\"\t\\c\r\nd",
            false,
            "2024-07-01T23:59:59.123456Z",
            -1_234_567.125,
            "\n\\\t\r",
            -1e300
        ],
        [4, "Köln \\N", true, "1970-01-02T00:00:00.500Z", 15.0, "", 1e-7],
        [5, " x ", false, "2000-02-29T12:00:00Z", 0.0, "0x41", 15000.0],
        [6, "\\.", true, "2024-03-31T01:30:00Z", 2.5, "\u{c3}\u{a9}", 2.5],
    ]);
    let names = ["id", "note", "paid", "at", "amount", "data", "ratio"];
    let object = |row: &Value| (0..).zip(names).map(|(at, name)| (name, row[at].clone())).collect();
    rows.as_array().expect("rows").iter().map(object).collect()
}

fn with_avro(format: Format) -> Options {
    let decimal = json!({"type": "bytes", "logicalType": "decimal", "precision": 12, "scale": 3});
    let options = avro(json!({
        "id": "int",
        "note": ["null", "string"],
        "paid": ["null", "boolean"],
        "at": ["null", {"type": "long", "logicalType": "timestamp-micros"}],
        "amount": ["null", decimal],
        "data": ["null", "bytes"],
        "ratio": ["null", "double"],
    }));
    Options { format: Some(format), ..options }
}

fn without_schema(format: Format) -> Options {
    Options { format: Some(format), ..Options::default() }
}

/// The lines of [`decoded`] or [`read`], with a warning or an error as a string.
fn parsed(lines: Vec<String>) -> Vec<Value> {
    let parse =
        |line: String| serde_json::from_str(line.trim_start_matches("- ")).unwrap_or(line.into());
    lines.into_iter().map(parse).collect()
}

fn column(rows: &[Value], name: &str) -> Vec<Value> {
    rows.iter().map(|row| row.get(name).unwrap_or(row).clone()).collect()
}

#[test]
fn an_avro_schema_gives_the_values_of_the_table() {
    for (format, file) in COMPLETE {
        assert_eq!(parsed(decoded(with_avro(format), file)), table(), "{file}");
    }

    // The client writes a NULL blob like an empty one.
    let mut expected = table();
    expected[1]["data"] = "".into();
    let options = Options { null_text: Some("NULL".to_owned()), ..with_avro(Format::Escaped) };
    assert_eq!(parsed(decoded(options, MARIADB_BATCH)), expected);
}

#[test]
fn hexadecimal_digits_and_null_are_not_read_as_the_base64_of_protobuf() {
    let text = "syntax = 'proto3'; message R { int32 id = 1; optional bytes data = 2; }";
    let codec = Schema::parse(SchemaType::Protobuf, text, &[]).and_then(|it| it.codec());
    let codec = codec.expect("valid");

    let import = |format, file: &str, skipped: &[&str]| {
        let options = Options {
            value_schema: Some(RegisteredSchema::new(SchemaId::Id(1), codec.clone())),
            skipped_columns: skipped.iter().map(|it| (*it).to_owned()).collect(),
            ..without_schema(format)
        };
        column(&parsed(decoded(options, file)), "data")
    };

    for (format, file) in COMPLETE {
        let found = import(format, file, &["note", "paid", "at", "amount", "ratio"]);
        let expected = json!(["Qf8A", {"id": 2}, "ClwJDQ==", "", "MHg0MQ==", "w6k="]);
        assert_eq!(json!(found), expected, "{file}");
    }

    let found = import(Format::Escaped, "id\tdata\n1\tNULL\n2\t\n3\tabcd\n", &[]);
    assert_eq!(json!(found), json!([{"id": 1}, "", "abcd", "4 TextAsBase64"]));
}

#[test]
fn without_a_schema_null_stays_null_or_gets_a_warning() {
    let notes = |options, file| column(&parsed(read(options, file)), "note");
    let expected = column(&table(), "note");

    for (format, file) in COMPLETE {
        let null_text = (format == Format::Csv).then(String::new);
        assert_eq!(notes(Options { null_text, ..without_schema(format) }, file), expected);
    }
    for file in [POSTGRESQL_CSV, SQLITE_CSV] {
        assert_eq!(notes(without_schema(Format::Csv), file)[6], "3 NullAsEmpty");
    }
    assert_eq!(notes(without_schema(Format::Csv), "id,note\n1,\n"), ["", "2 NullAsEmpty"]);
    assert_eq!(notes(without_schema(Format::Escaped), MARIADB_BATCH)[6], "3 NullAsText");
}

#[test]
fn a_null_in_a_table_of_one_column_is_not_left_out_silently() {
    let file = include_str!("../../testdata/postgresql-one-column.csv");
    let notes = column(&parsed(read(without_schema(Format::Csv), file)), "note");
    assert_eq!(notes, ["a", "\\.", "b", "3 BlankRow"]);
}

#[test]
fn csv_with_the_escapes_of_mysql_is_refused_or_gets_a_warning() {
    let import = |file: &str| {
        let options = Options { null_text: Some("\\N".to_owned()), ..without_schema(Format::Csv) };
        read(options, file).pop().expect("a line")
    };

    assert!(import(include_str!("../../testdata/mariadb-outfile.csv")).starts_with("line 4"));
    let escaped_quote = import("a,b\n1,\"say \\\"hi\\\"!\"\n");
    assert!(escaped_quote.starts_with("line 2: the row seems to have the backslash escapes"));
    assert_eq!(import("a,b\n1,\"C:\\\\tmp\"\n"), "2 BackslashInCsv");
    assert_eq!(import("a,b\n1,\"x\\\ny\"\n2,\\N\n"), "4 BackslashInCsv");
    assert_eq!(import("a,b\n1,\\\\host\\share\n"), r#"- {"a":"1","b":"\\\\host\\share"}"#);
    assert_eq!(import("a,b\n\"C:\\\",\"\\\"\"x\"\n"), r#"- {"a":"C:\\","b":"\\\"x"}"#);
}

#[test]
fn the_json_of_sqlite_has_a_record_for_each_row_or_gets_a_warning() {
    let file = include_str!("../../testdata/sqlite.json");
    assert_eq!(column(&parsed(read(Options::default(), file)), "note"), column(&table(), "note"));

    let mut stream = Importer::new(without_schema(Format::Json));
    stream.push(file.as_bytes());
    stream.end();
    assert_eq!(drain(&mut stream)[1..], ["1 ArrayAsRecord"]);
}
