//! Tests of encoding rows of text cells, such as CSV, as records.

use headwater_schema::SchemaType::{Avro, Json, Protobuf};
use headwater_schema::{DecimalSeparator, RecordCodec};

use super::{briefly, codec, to_json};

/// Encodes each row and compares it with the expected result. Cells in the header and the rows are
/// separated by `|`.
#[track_caller]
fn assert_rows(codec: &RecordCodec, header: &str, cases: &[(&str, &str)]) {
    for (row, expected) in cases {
        let mut record = Vec::new();
        let encoder = codec.rows(&header.split('|').collect::<Vec<_>>());
        let encoded = encoder
            .and_then(|encoder| encoder.encode(&row.split('|').collect::<Vec<_>>(), &mut record));
        assert_eq!(
            encoded.and_then(|()| to_json(codec, &record)).unwrap_or_else(|error| briefly(&error)),
            *expected
        );
    }
}

fn customer() -> RecordCodec {
    codec(
        Avro,
        r#"{"type":"record","name":"Customer","fields":[{"name":"customer_id","type":"long"},{"name":"zip","type":"string"},
        {"name":"vip","type":"boolean","default":false},{"name":"since","type":["null",{"type":"int","logicalType":"date"}]},
        {"name":"debt","type":["null",{"type":"bytes","logicalType":"decimal","precision":6,"scale":2}]},
        {"name":"code","type":["null","int","string"]},{"name":"tags","type":{"type":"array","items":"string"},"default":[]},
        {"name":"home","type":["null",{"type":"record","name":"Home","fields":[{"name":"city","type":"string"}]}]}]}"#,
    )
}

#[test]
fn avro_cells_are_converted_by_their_fields() {
    assert_rows(
        &customer(),
        "\u{feff}Customer ID| zip |VIP|since|debt|code|tags|home.city|",
        &[
            (
                r#" 9007199254740993 |00123|TRUE|2024-02-29|.5|7|["a"]| Köln "#,
                r#"{"customer_id":9007199254740993,"zip":"00123","vip":true,"since":"2024-02-29","debt":0.50,"code":7,"tags":["a"],"home":{"city":" Köln "}}"#,
            ),
            (
                "+007|| |||007",
                r#"{"customer_id":7,"zip":"","vip":false,"since":null,"debt":null,"code":"007","tags":[],"home":null}"#,
            ),
            ("", "customer_id: the field is required but missing"),
            (
                "1,5",
                "customer_id: expected a long (a whole number of 64 bits), found the string '1,5'",
            ),
            (
                "1|||31.1.2024",
                "since: expected a date such as 2024-01-31, found the string '31.1.2024'",
            ),
            (
                "1||||-",
                "debt: expected a decimal with at most 4 digits before the point and 2 after it, \
                 found the string '-'",
            ),
            (
                "1||||n/a",
                "debt: expected a decimal with at most 4 digits before the point and 2 after it, \
                 found the string 'n/a'",
            ),
            ("1||||||||x", ": column 9 has no name, but has the text 'x'"),
        ],
    );
}

#[test]
fn a_header_must_name_each_field_once() {
    for (header, expected) in [
        ("home.town", "home.town: the column matches no field; the schema has 'city'"),
        ("zip|ZIP", "zip: two columns are for this field"),
        ("home.city|home", "home: two columns are for this field"),
        ("zip.a", "zip: it has no nested field 'a'"),
    ] {
        assert_rows(&customer(), header, &[("", expected)]);
    }
}

#[test]
fn protobuf_cells_are_converted_by_their_fields() {
    let text = "syntax = 'proto3'; enum E { A = 0; B = 1; } message M { uint64 user_id = 1; string zip = 2; E e = 3;
        google.protobuf.Timestamp at = 4; google.protobuf.BoolValue ok = 5; repeated int32 list = 6; google.type.Date day = 7; }";
    assert_rows(
        &codec(Protobuf, text),
        "userId|zip|e|at|ok|list|day.year",
        &[
            (
                "18446744073709551615|01|B|2024-01-31 12:00:00|0|[1]|2024",
                r#"{"userId":"18446744073709551615","zip":"01","e":"B","at":"2024-01-31T12:00:00Z","ok":false,"list":[1],"day":{"year":2024,"month":0,"day":0}}"#,
            ),
            ("||1", r#"{"userId":"0","zip":"","e":"B","list":[]}"#),
            ("||||||x", "day.year: expected a signed integer of 32 bits, found the string 'x'"),
        ],
    );
}

#[test]
fn json_schema_cells_are_converted_by_their_fields() {
    let text = r##"{"allOf":[{"$ref":"#/definitions/base"}],"properties":{"zip":{"type":"string"},"level":{"enum":[1,2]},
        "price":{"oneOf":[{"type":"null"},{"type":"number","minimum":0}]},"home":{"properties":{"floor":{"type":"integer"}}}},
        "definitions":{"base":{"properties":{"id":{"type":"integer"}},"required":["id"]}}}"##;
    assert_rows(
        &codec(Json, text),
        "ID|zip|level|price|home.floor|other",
        &[
            (
                "01|01|2|1.50|3|4",
                r#"{"id":1,"zip":"01","level":2,"price":1.50,"home":{"floor":3},"other":"4"}"#,
            ),
            ("1", r#"{"id":1,"price":null}"#),
            ("1|||-1.", "price: expected a number of at least 0, found the number -1"),
        ],
    );
}

#[test]
fn a_cell_with_two_readings_is_refused() {
    use DecimalSeparator::{AssumedPoint, Comma, Point, Unknown};
    let date = r#"["null",{"type":"int","logicalType":"date"}]"#;
    let millis = r#"{"type":"long","logicalType":"timestamp-millis"}"#;

    for (field_type, separator, cell, expected) in [
        (
            r#""int""#,
            AssumedPoint,
            "15.000",
            "is 15 with a decimal point and 15000 with a decimal comma",
        ),
        (r#""int""#, AssumedPoint, "15.0", ":15}"),
        (r#""int""#, Point, "15.000", ":15}"),
        (r#""int""#, Comma, "15.000", ":15000}"),
        (r#""long""#, AssumedPoint, "1.23457E+15", "a spreadsheet has rounded"),
        (r#""double""#, AssumedPoint, "2.500", ":2.5}"),
        (r#""double""#, Unknown, "2.500", "is 2.5 with a decimal point and 2500 with"),
        (r#""double""#, Unknown, "-2,500", "is -2500 with a decimal point and -2.5 with"),
        (r#""double""#, Unknown, "0.500", ":0.5}"),
        (r#""double""#, Unknown, "1.234,5", ":1234.5}"),
        (r#""double""#, Point, "1,23.5", "expected a double"),
        (r#""double""#, Comma, "2.5", "the decimal separator is the comma"),
        (date, AssumedPoint, "45355", "is 2094-03-06 in Avro and 2024-03-04 in a spreadsheet"),
        (date, AssumedPoint, "20240304", "the digits of a date"),
        (millis, AssumedPoint, "1709547200", "may be in another unit"),
        (millis, AssumedPoint, "1709547200000000", "may be in another unit"),
        (millis, AssumedPoint, "1709547200000", r#":"2024-03-04T10:13:20Z"}"#),
    ] {
        let codec = codec(
            Avro,
            &format!(
                r#"{{"type":"record","name":"R","fields":[{{"name":"a","type":{field_type}}}]}}"#
            ),
        );
        let mut rows = codec.rows(&["a"]).expect("a field");
        rows.set_decimal_separator(separator);

        let mut record = Vec::new();
        let outcome = rows
            .encode(&[cell], &mut record)
            .and_then(|()| to_json(&codec, &record))
            .unwrap_or_else(|error| briefly(&error));
        assert!(outcome.contains(expected), "{cell} with {separator:?}: {outcome}");
    }
}

#[test]
fn a_row_of_data_is_not_taken_for_the_header() {
    let problem =
        ": no column matches a field, so the header row may be missing; the schema has 'id'";
    assert_rows(&codec(Json, r#"{"properties":{"id":{}}}"#), "1|Tea", &[("2|Milk", problem)]);
}

#[test]
fn the_cells_of_sources_and_views_are_read_in_their_present_and_former_forms() {
    let row = codec(
        Avro,
        r#"{"type":"record","name":"R","headwater.source.row":true,"fields":[
        {"name":"sum","type":{"type":"bytes","logicalType":"decimal","precision":999,"scale":2}},
        {"name":"day","type":{"type":"int","connect.name":"io.debezium.time.Date"}},
        {"name":"any","type":{"type":"record","name":"io.debezium.data.VariableScaleDecimal",
            "fields":[{"name":"scale","type":"int"},{"name":"value","type":"bytes"}]}}]}"#,
    );

    let expected = r#"{"sum":125.92,"day":"2024-01-31","any":123.36}"#;
    assert_rows(
        &row,
        "sum|day|any",
        &[
            ("125.92|2024-01-31|123.36", expected),
            (r#"0x3130|19753|{"scale":2,"value":"00"}"#, expected),
            ("n/a|2024-01-31|1", "sum: expected a decimal, found the string 'n/a'"),
        ],
    );
}
