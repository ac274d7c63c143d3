//! Tests of Avro records that are malformed or exceed a limit, and of converting hand-written JSON
//! to Avro.

use headwater_schema::SchemaType::Avro;
use headwater_schema::limits::MAX_DEPTH;
use headwater_schema::{AvroStyle, JsonOptions};

use super::{assert_round_trips, codec, from_json, in_style, to_json};
use crate::limits::on_small_stack;

fn problem(schema: &str, record: &[u8]) -> Option<String> {
    codec(Avro, schema).validate(record).err().map(|error| error.to_string())
}

#[test]
fn an_error_names_the_field_and_the_offset() {
    let order = r#"{"type":"record","name":"Order","fields":[{"name":"lines","type":{"type":"array","items":
        {"type":"record","name":"Line","fields":[{"name":"note","type":["null","string"]}]}}}]}"#;
    assert_eq!(problem(order, &[4, 0, 2, 2, b'a', 0]), None);
    assert_eq!(
        problem(order, &[4, 0, 4, 0]).as_deref(),
        Some(
            "Invalid Avro record at byte 3 in the field 'lines[1].note': the index 2 is outside \
             the 2 branches of the union"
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
        (r#"["bytes"]"#, &[0, 1], "the length -1 is negative"),
        (r#"["bytes"]"#, &[0, 0xfe, 0xff, 0xff, 0xff, 0x0f], "it ends 2147483647 bytes too early"),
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
    assert!(is_above_limit(
        r#"{"type":"record","name":"R","fields":[{"name":"r","type":"R"}]}"#,
        &[]
    ));
    let list = r#"{"type":"record","name":"R","fields":[{"name":"next","type":["null","R"]}]}"#;
    let links = |count: usize| [vec![2; count - 1], vec![0]].concat();
    assert_eq!(problem(list, &links(MAX_DEPTH / 2)), None);
    assert!(is_above_limit(list, &links(MAX_DEPTH / 2 + 1)));
}

#[test]
fn json_has_the_chosen_union_style_and_a_bounded_length() {
    let json = |avro_style, max_bytes| {
        let options = JsonOptions { avro_style, max_bytes, ..JsonOptions::default() };
        to_json(&codec(Avro, r#"["null","string"]"#).with_options(options), &[2, 2, b'a'])
    };
    assert_eq!(json(AvroStyle::Standard, 100).as_deref(), Ok(r#"{"string":"a"}"#));
    assert_eq!(json(AvroStyle::Plain, 3).as_deref(), Ok(r#""a""#));
    assert!(
        json(AvroStyle::Plain, 2)
            .is_err_and(|error| error.to_string().ends_with("its JSON is longer than 2 bytes"))
    );
}

#[test]
fn a_record_of_the_type_bytes_has_no_length() {
    let bytes = codec(Avro, r#""bytes""#);
    assert_eq!(from_json(&bytes, r#""aÿ""#), Ok(vec![b'a', 0xff]));
    assert_eq!(to_json(&bytes, b"ab").as_deref(), Ok(r#""ab""#));
}

#[test]
fn json_may_leave_out_fields_and_errors_name_the_field() {
    let order = r#"{"type":"record","name":"Order","namespace":"shop","fields":[{"name":"id","type":"long"},
        {"name":"note","type":["string","null"]},{"name":"rate","type":["float","double"],"default":0.1},
        {"name":"lines","default":[],"type":{"type":"array","items":["null",{"type":"record","name":"Line","fields":[
            {"name":"count","type":"int"},{"name":"size","type":{"type":"enum","name":"Size","symbols":["S","L"]},"default":"L"}]}]}}]}"#;
    assert_round_trips(
        &codec(Avro, order),
        &[
            (
                r#"{"id":9223372036854775807}"#,
                r#"{"id":9223372036854775807,"note":null,"rate":{"float":0.1},"lines":[]}"#,
            ),
            (
                r#"{"lines":[{"count":1e1},{"shop.Line":{"count":2}},{"Line":{"count":3,"size":"S"}}],"note":{"string":"a"},"id":1}"#,
                r#"{"id":1,"note":"a","rate":{"float":0.1},"lines":[{"count":10,"size":"L"},{"count":2,"size":"L"},{"count":3,"size":"S"}]}"#,
            ),
            ("{}", "id: the field is required but missing"),
            (r#"{"ID":1}"#, "ID: 'shop.Order' has no such field"),
            (
                r#"{"id":"1"}"#,
                "id: expected a long (a whole number of 64 bits), found the string '1'",
            ),
            (
                r#"{"id":1.5}"#,
                "id: expected a long (a whole number of 64 bits), found the number 1.5",
            ),
            (r#"{"id":1,"note":5}"#, "note: expected string or null, found the number 5"),
            (
                r#"{"id":1,"lines":[null,{"count":2147483648}]}"#,
                "lines[1].count: expected an int (a whole number of 32 bits), found the number \
                 2147483648",
            ),
            (
                r#"{"id":1,"lines":[{"Line":{"count":1,"size":"M"}}]}"#,
                "lines[0].size: expected one of the symbols 'S', 'L', found the string 'M'",
            ),
            ("[]", ": expected an object for the record 'shop.Order', found an array"),
            (r#"{"id":1,}"#, ": it is not JSON. Syntax error at line 1, column 9: trailing comma"),
        ],
    );
}

#[test]
fn a_bare_value_takes_the_branch_that_keeps_it_exact() {
    let union = codec(
        Avro,
        r#"["float","double","bytes","string","long",{"type":"map","values":"string"}]"#,
    );
    let standard = in_style(&union, AvroStyle::Standard);
    assert_round_trips(
        &standard,
        &[
            ("9007199254740993", r#"{"long":9007199254740993}"#),
            ("0.1", r#"{"double":0.1}"#),
            (r#""NaN""#, r#"{"string":"NaN"}"#),
            (r#"{"float":"NaN"}"#, r#"{"float":"NaN"}"#),
            (r#"{"string":"a"}"#, r#"{"string":"a"}"#),
            (r#"{"long":"a"}"#, r#"{"map":{"long":"a"}}"#),
            (r#"{"float":1e39}"#, ": expected a float, found the number 1e39"),
        ],
    );
    assert_round_trips(
        &union,
        &[(r#"{"string":"a"}"#, r#"{"string":"a"}"#), (r#"{"long":1}"#, "1")],
    );
}

#[test]
fn logical_types_are_never_rounded() {
    let decimal =
        codec(Avro, r#"["null",{"type":"bytes","logicalType":"decimal","precision":5,"scale":2}]"#);
    let refused =
        ": expected a decimal with at most 3 digits before the point and 2 after it, found the";
    assert_round_trips(
        &decimal,
        &[
            ("-1.5", "-1.50"),
            (r#""12""#, "12.00"),
            (r#"{"bytes":"\u0004Ò"}"#, "12.34"),
            ("0.001", &format!("{refused} number 0.001")),
            ("1000", &format!("{refused} number 1000")),
            (r#""1,5""#, &format!("{refused} string '1,5'")),
        ],
    );
    assert_eq!(
        from_json(&in_style(&decimal, AvroStyle::Standard), r#""12""#),
        Ok(vec![2, 4, b'1', b'2'])
    );
    assert!(
        from_json(&in_style(&decimal, AvroStyle::Standard), r#""12.50""#)
            .is_err_and(|it| it.to_string().contains(refused)),
        "as bytes, it is 2112952865.76"
    );

    assert_round_trips(
        &codec(Avro, r#"{"type":"long","logicalType":"timestamp-millis"}"#),
        &[
            (r#""2024-02-29 01:00:00.5+02:00""#, r#""2024-02-28T23:00:00.500Z""#),
            ("1000", r#""1970-01-01T00:00:01Z""#),
            ("9223372036854775807", "9223372036854775807"),
            (
                r#""2024-01-01T00:00:00.0001Z""#,
                ": expected a timestamp such as 2024-01-31T23:59:59Z with at most 3 decimals, \
                 found the string '2024-01-01T00:00:00.0001Z'",
            ),
        ],
    );
}

#[test]
fn encoding_is_bounded() {
    on_small_stack(|| {
        let is_above_limit = |schema: &str, text: &str| {
            from_json(&codec(Avro, schema), text).is_err_and(|it| it.is_limit())
        };
        // In this schema both union branches match at every level but the last, so an unbounded
        // encoder would take exponential time.
        let twins = r#"{"type":"record","name":"A","fields":[{"name":"n","type":["A",
            {"type":"record","name":"B","fields":[{"name":"n","type":["A","B"]}]}]}]}"#;
        for depth in [60, MAX_DEPTH, 100_000] {
            assert!(is_above_limit(
                twins,
                &format!("{}1{}", r#"{"n":"#.repeat(depth), "}".repeat(depth))
            ));
        }
        let long_default = format!(
            r#"{{"type":"array","items":{{"type":"record","name":"R","fields":[{{"name":"s","type":"string","default":"{}"}}]}}}}"#,
            "x".repeat(10_000)
        );
        assert!(is_above_limit(&long_default, &format!("[{}{{}}]", "{},".repeat(10_000))));
    });
}

#[test]
fn resolution_reorders_promotes_renames_skips_and_fills_in() {
    let record = |fields: &str| {
        codec(Avro, &format!(r#"{{"type":"record","name":"R","fields":[{fields}]}}"#))
    };

    let writer = record(
        r#"{"name":"a","type":{"type":"array","items":"int"}},{"name":"gone","type":"string"},{"name":"old","type":["null","float"]},
           {"name":"e","type":{"type":"enum","name":"E","symbols":["X","Y","Z"]}}"#,
    );
    let reader = record(
        r#"{"name":"e","type":{"type":"enum","name":"E","symbols":["Z","X"],"default":"X"}},{"name":"added","type":"int","default":9},
           {"name":"new","aliases":["old"],"type":"double"},{"name":"a","type":{"type":"array","items":["string","double"]}}"#,
    );

    let resolved = |text: &str| {
        let mut out = Vec::new();
        let outcome =
            reader.resolve(&writer, &from_json(&writer, text).expect("it fits"), &mut out);
        outcome.and_then(|()| to_json(&reader, &out)).unwrap_or_else(|error| super::briefly(&error))
    };

    assert_eq!(
        resolved(r#"{"a":[1,-2],"gone":"g","old":0.5,"e":"Z"}"#),
        r#"{"e":"Z","added":9,"new":0.5,"a":[1.0,-2.0]}"#
    );
    assert_eq!(
        resolved(r#"{"a":[],"gone":"","old":1,"e":"Y"}"#),
        r#"{"e":"X","added":9,"new":1.0,"a":[]}"#
    );
    assert_eq!(
        resolved(r#"{"a":[],"gone":"","old":null,"e":"Y"}"#),
        "old: the writer's null cannot be read as double"
    );
}

#[test]
fn a_decimal_is_a_number_whatever_precision_its_type_declares() {
    let decimal = |precision: u32, scale: i32| {
        let text = format!(
            r#"{{"type":"bytes","logicalType":"decimal","precision":{precision},"scale":{scale},
            "connect.name":"org.apache.kafka.connect.data.Decimal"}}"#
        );
        codec(Avro, &format!(r#"["null",{text}]"#))
    };

    let total = decimal(1_000, 2);
    assert_eq!(to_json(&total, &[2, 4, b'1', b'0']), Ok("125.92".to_owned()));
    let longest = format!("-{}.99", "9".repeat(998));
    assert_round_trips(&total, &[("6.5", "6.50"), ("0", "0.00"), (&longest, &longest)]);
    assert!(from_json(&total, "1e998").is_err());

    // Release 0.4.0 printed these strings.
    assert_round_trips(&total, &[(r#""10""#, "125.92"), (r#""5""#, "0.53"), (r#""N ""#, "200.00")]);

    // A value that is too long to convert stays a string of bytes.
    let too_long = format!(r#""{}""#, "x".repeat(600));
    assert_round_trips(&decimal(100_000, 0), &[("7", "7"), (&too_long, &too_long)]);

    assert_round_trips(&decimal(5, -2), &[("-1200", "-1200"), ("0", "0"), (r#""\f""#, "1200")]);
    assert!(from_json(&decimal(5, -2), "1250").is_err());
    assert_round_trips(&decimal(2, 5), &[("0.00012", "0.00012")]);
}

#[test]
fn a_decimal_with_its_own_scale_is_a_number() {
    let record = r#"{"type":"record","name":"VariableScaleDecimal","namespace":"io.debezium.data",
        "fields":[{"name":"scale","type":"int"},{"name":"value","type":"bytes"}]}"#;
    let decimal = codec(Avro, &format!(r#"["null",{record}]"#));

    let former = r#"{"scale":2,"value":"00"}"#;
    let beyond_limit = r#"{"scale":1001,"value":"0"}"#;
    assert_round_trips(
        &decimal,
        &[
            (former, "123.36"),
            ("1.50", "1.50"),
            (r#""-7""#, "-7"),
            ("1.2e3", "12e2"),
            ("1e-3", "0.001"),
            (beyond_limit, beyond_limit),
            ("1e1001", ": expected a decimal with at most 1000 digits, found the number 1e1001"),
        ],
    );

    let bytes = from_json(&decimal, "123.36").unwrap();
    assert_eq!(
        to_json(&in_style(&decimal, AvroStyle::Standard), &bytes),
        Ok(format!(r#"{{"io.debezium.data.VariableScaleDecimal":{former}}}"#))
    );

    // The number alone would be read as the first branch.
    let named = r#"{"io.debezium.data.VariableScaleDecimal":5}"#;
    assert_round_trips(
        &codec(Avro, &format!(r#"["int",{record}]"#)),
        &[(named, named), ("5", "5")],
    );
}

#[test]
fn the_dates_and_times_of_debezium_are_text_only_in_the_rows_of_a_source() {
    let row = |marker: &str| {
        let field = |name: &str, primitive: &str| {
            format!(
                r#"{{"name":"{name}","type":["null",{{"type":"{primitive}",
                "connect.name":"io.debezium.time.{name}",
                "connect.parameters":{{"__debezium.source.column.name":"c"}}}}]}}"#
            )
        };
        let fields =
            [field("Date", "int"), field("MicroTime", "long"), field("MicroTimestamp", "long")];
        let fields = fields.join(",");
        codec(Avro, &format!(r#"{{"type":"record","name":"R",{marker}"fields":[{fields}]}}"#))
    };

    let numbers = r#"{"Date":19753,"MicroTime":1000001,"MicroTimestamp":1706745599000001}"#;
    let texts = r#"{"Date":"2024-01-31","MicroTime":"00:00:01.000001","MicroTimestamp":"2024-01-31T23:59:59.000001"}"#;
    let of_source = row(r#""headwater.source.row":true,"#);
    assert_round_trips(&of_source, &[(numbers, texts), (texts, texts)]);
    assert_round_trips(&row(""), &[(numbers, numbers)]);

    let numbers = r#"{"Date":-735160,"MicroTime":0,"MicroTimestamp":253402300800000001}"#;
    let texts = r#"{"Date":"-0043-03-15","MicroTime":"00:00:00","MicroTimestamp":"10000-01-01T00:00:00.000001"}"#;
    assert_round_trips(&of_source, &[(numbers, texts), (texts, texts)]);
}

#[test]
fn only_the_dates_of_sql_have_every_year_and_infinities() {
    let row = |name: &str| {
        let field = r#"{"name":"D","type":{"type":"int","logicalType":"date"}}"#;
        codec(Avro, &format!(r#"{{"type":"record","name":"{name}","fields":[{field}]}}"#))
    };
    let of_view = row("io.confluent.ksql.avro_schemas.KsqlDataSourceSchema");

    for (days, date) in [
        (-719_163, "0000-12-31"),
        (2_932_897, "10000-01-01"),
        (2_145_042_905, "5874897-12-31"),
        (2_146_033_979, "infinity"),
        (-2_147_472_691, "-infinity"),
    ] {
        let (number, text) = (&format!(r#"{{"D":{days}}}"#), &format!(r#"{{"D":"{date}"}}"#));
        assert_round_trips(&of_view, &[(number, text), (text, text)]);
        assert_round_trips(&row("R"), &[(number, number)]);
    }
}
