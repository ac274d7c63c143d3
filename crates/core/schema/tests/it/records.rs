//! Avro records that are malformed or above a limit.

use headwater_schema::limits::MAX_DEPTH;
use headwater_schema::{SchemaType, UnionStyle};

use crate::register;

fn problem(schema: &str, record: &[u8]) -> Option<String> {
    let schema = register(SchemaType::Avro, schema, &[]).expect(schema);
    schema.avro_records().expect("it is Avro").validate(record).err().map(|error| error.to_string())
}

#[test]
fn an_error_names_the_field_and_the_offset() {
    let order = r#"{"type":"record","name":"Order","fields":[{"name":"lines","type":{"type":"array","items":
        {"type":"record","name":"Line","fields":[{"name":"note","type":["null","string"]}]}}}]}"#;
    assert_eq!(problem(order, &[4, 0, 2, 2, b'a', 0]), None);
    assert_eq!(
        problem(order, &[4, 0, 4, 0]).as_deref(),
        Some(
            "Invalid Avro record at byte 3 in the field 'lines[1].note': the index 2 is outside the 2 branches of the union"
        )
    );
}

#[test]
fn malformed_values_are_refused() {
    let ints = r#"{"type":"array","items":"int"}"#;
    let cases: [(&str, &[u8], &str); 9] = [
        (r#""boolean""#, &[2], "2 is not a boolean"),
        (r#""int""#, &[0x80, 0x80, 0x80, 0x80, 0x10], "2147483648 does not fit an int"),
        (
            r#""long""#,
            &[0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 2],
            "a number has more than 64 bits",
        ),
        (r#""string""#, &[2, 0xff], "a string is not UTF-8"),
        (r#""bytes""#, &[1], "the length -1 is negative"),
        (r#""bytes""#, &[0xfe, 0xff, 0xff, 0xff, 0x0f], "it ends 2147483647 bytes too early"),
        (r#""null""#, &[0, 0], "2 bytes follow the end of the value"),
        (
            r#"{"type":"enum","name":"E","symbols":["A"]}"#,
            &[2],
            "the index 1 is outside the 1 symbols of the enum",
        ),
        (ints, &[1, 4, 0, 0], "the size of a block differs from that of its items"),
    ];
    for (schema, record, expected) in cases {
        let problem = problem(schema, record);
        assert!(problem.as_ref().is_some_and(|it| it.ends_with(expected)), "{schema}: {problem:?}");
    }
}

#[test]
fn values_without_bytes_and_deep_records_are_bounded() {
    let is_above_limit = |schema: &str, record: &[u8]| {
        problem(schema, record).is_some_and(|it| it.contains("too many values"))
    };
    let nulls = r#"{"type":"array","items":"null"}"#;
    assert_eq!(problem(nulls, &[100, 0]), None);
    assert!(is_above_limit(nulls, &[0xfe, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f, 0]));
    assert!(is_above_limit(r#"{"type":"record","name":"R","fields":[{"name":"r","type":"R"}]}"#, &[]));
    let list = r#"{"type":"record","name":"R","fields":[{"name":"next","type":["null","R"]}]}"#;
    let links = |count: usize| [vec![2; count - 1], vec![0]].concat();
    assert_eq!(problem(list, &links(MAX_DEPTH / 2)), None);
    assert!(is_above_limit(list, &links(MAX_DEPTH / 2 + 1)));
}

#[test]
fn json_has_the_chosen_union_style_and_a_bounded_length() {
    let schema = register(SchemaType::Avro, r#"["null","string"]"#, &[]).expect("valid");
    let json = |unions, max_bytes| {
        schema.avro_records().expect("it is Avro").to_json(&[2, 2, b'a'], unions, max_bytes)
    };
    assert_eq!(json(UnionStyle::Tagged, 100).as_deref(), Ok(r#"{"string":"a"}"#));
    assert_eq!(json(UnionStyle::Plain, 3).as_deref(), Ok(r#""a""#));
    assert!(
        json(UnionStyle::Plain, 2)
            .is_err_and(|error| error.to_string().ends_with("its JSON is longer than 2 bytes"))
    );
}
