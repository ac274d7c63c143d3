//! Protobuf records that are malformed or above a limit, and the variants of the JSON mapping.

use headwater_schema::SchemaType::Protobuf;
use headwater_schema::limits::MAX_MESSAGE_DEPTH;
use headwater_schema::{JsonOptions, RecordCodec, Schema};

use super::{assert_round_trips, briefly, codec, from_hex, from_json, to_json};
use crate::limits::on_small_stack;
use crate::{register, testdata};

fn terse(codec: RecordCodec) -> RecordCodec {
    codec.with_options(JsonOptions { protobuf_defaults: false, ..JsonOptions::default() })
}

fn of_file(name: &str) -> RecordCodec {
    terse(codec(Protobuf, &testdata(name)))
}

#[test]
fn malformed_records_are_refused_and_unknown_fields_are_not() {
    for (file, hex, expected) in [
        ("everything.proto", "0801 c03e01 ca3e0161 d33e0801d43e 0802", r#"{"anInt32":2}"#),
        (
            "everything.proto",
            "980102 9a01020406 a2010401000000",
            r#"{"packed":["1","2","3"],"unpacked":[1]}"#,
        ),
        ("everything.proto", "088080808010 80018080808010", "{}"),
        ("everything.proto", "0a00", "an_int32: expected a varint, found a length-delimited value"),
        ("everything.proto", "b20100 0801 b201030a01ff", "lines[1].sku: a string is not UTF-8"),
        ("everything.proto", "7205 61", "a_string: it ends 4 bytes too early"),
        ("everything.proto", "a20103 010000", "unpacked: it ends 1 bytes too early"),
        ("everything.proto", "00", ": a tag has the invalid field number 0"),
        ("everything.proto", "0f", ": a tag has the unknown wire type 7"),
        ("everything.proto", "d33e dc3e", ": the group 1003 ends without having started"),
        (
            "everything.proto",
            "fa0102 107f fa0106 10ffffffff07",
            "time: 0 seconds and 2147483647 nanoseconds are not a valid Timestamp",
        ),
        ("legacy.proto", "0801 1201ff", "{\"id\":1,\"note\":\"\u{fffd}\"}"),
        ("legacy.proto", "", "id: the field is required but missing"),
        ("legacy.proto", "0801 2b30012c 2b2c", "item[1].count: the field is required but missing"),
    ] {
        let printed = to_json(&of_file(file), &from_hex(&hex.replace(' ', "")));
        assert_eq!(printed.unwrap_or_else(|error| briefly(&error)), expected, "{hex}");
    }
}

#[test]
fn json_is_read_in_all_its_variants_and_errors_name_the_field() {
    assert_round_trips(
        &of_file("everything.proto"),
        &[
            (
                r#"{"a_uint64":18446744073709551615,"anInt32":"1e2","aFloat":"1.5","color":1,"child":null,"value":null,"someBytes":"-_8"}"#,
                r#"{"anInt32":100,"aUint64":"18446744073709551615","aFloat":1.5,"someBytes":"+/8=","color":"RED","value":null}"#,
            ),
            (
                r#"{"time":"1970-01-01T01:00:00.5+01:00","maybe":0,"anInt32":0}"#,
                r#"{"maybe":0,"time":"1970-01-01T00:00:00.500Z"}"#,
            ),
            (
                r#"{"any":{"@type":"x/other.T","value":"CAE="}}"#,
                r#"{"any":{"@type":"x/other.T","value":"CAE="}}"#,
            ),
            (
                r#"{"any":{"@type":"x/other.T","a":1}}"#,
                "any: its type 'x/other.T' is defined neither in the schema nor in its references",
            ),
            (
                r#"{"aUint32":-1}"#,
                "aUint32: expected an unsigned integer of 32 bits, found the number -1",
            ),
            (
                r#"{"aSint32":2147483648}"#,
                "aSint32: expected a signed integer of 32 bits, found the number 2147483648",
            ),
            (
                r#"{"lines":[{},{"prices":[1,"x"]}]}"#,
                "lines[1].prices[1]: expected a double, found the string 'x'",
            ),
            (
                r#"{"byNumber":{"one":{}}}"#,
                "byNumber[one]: expected a signed integer of 32 bits, found the string 'one'",
            ),
            (
                r#"{"color":"BLUE"}"#,
                "color: expected one of the values 'INFRARED', 'NONE', 'RED', found the string \
                 'BLUE'",
            ),
            (r#"{"name":"a","flag":false}"#, "flag: 'name' is set too, and is in the same oneof"),
            (
                r#"{"text":"a","a_string":"b"}"#,
                "a_string: 'text' is set too, and names the same field",
            ),
            (r#"{"child":{"colour":1}}"#, "child.colour: 'shop.Everything' has no such field"),
            (
                r#"{"duration":"1"}"#,
                "duration: expected a duration such as 1.5s, found the string '1'",
            ),
        ],
    );

    assert_round_trips(
        &of_file("legacy.proto"),
        &[
            (r#"{"id":null}"#, "id: the field is required but missing"),
            (
                r#"{"id":0,"size":3}"#,
                "size: expected one of the values 'SMALL', 'LARGE', found the number 3",
            ),
        ],
    );
}

#[test]
fn types_come_from_references_and_from_descriptors() {
    let line = "syntax = 'proto3'; package a; message Line { confluent.type.Decimal price = 1; }";
    let order = "syntax = 'proto3'; package a.b; import 'line.proto'; message Order { map<string, \
                 Line> lines = 1; }";
    let text = r#"{"lines":{"x":{"price":{"value":"AQ==","scale":2}}}}"#;
    let schema = register(Protobuf, order, &[("line.proto", line)]).expect("it is valid");
    let descriptor = schema.formatted("serialized").expect("its types are defined");
    for schema in
        [schema, register(Protobuf, &descriptor, &[("line.proto", line)]).expect("it is valid")]
    {
        assert_round_trips(&terse(schema.codec().expect("it compiles")), &[(text, text)]);
    }
    let incomplete =
        Schema::parse(Protobuf, order, &[]).and_then(|it| it.codec()).expect("it compiles");
    let undefined =
        "lines[x]: its type 'Line' is defined neither in the schema nor in its references";
    assert_round_trips(&incomplete, &[("{}", r#"{"lines":{}}"#), (text, undefined)]);
    assert!(Schema::parse(Protobuf, "enum E { A = 0; }", &[]).is_ok_and(|it| it.codec().is_err()));
}

#[test]
fn a_schema_may_define_a_well_known_name() {
    let own = codec(
        Protobuf,
        "syntax = 'proto3'; package google.type; message Date { string text = 1; }",
    );
    assert_round_trips(&own, &[(r#"{"text":"a"}"#, r#"{"text":"a"}"#)]);
    let special = codec(Protobuf, "syntax = 'proto3'; package google.protobuf; message Value {}");
    assert_round_trips(&special, &[("[true]", "[true]")]);
}

#[test]
fn fields_with_the_same_name_stay_apart() {
    let text =
        "syntax = 'proto3'; message M { int32 a_b = 1; int32 aB = 2; int32 c = 3; int32 c = 4; }";
    let codec = Schema::parse(Protobuf, text, &[]).and_then(|it| it.codec()).expect("it compiles");
    let record = vec![8, 1, 16, 2, 24, 3, 32, 4];
    let json = r#"{"a_b":1,"aB":2,"c":3,"c#4":4}"#;
    assert_eq!(to_json(&codec, &record).as_deref(), Ok(json));
    assert_eq!(from_json(&codec, json), Ok(record));
}

/// Puts the bytes into a length-delimited field with a tag, `count` times.
fn nested(tag: &[u8], count: usize) -> Vec<u8> {
    (0..count).fold(Vec::new(), |inner, _| {
        let length =
            [inner.len() as u8 | 0x80, (inner.len() >> 7) as u8 | 0x80, (inner.len() >> 14) as u8];
        [tag, &length, &inner].concat()
    })
}

#[test]
fn nesting_and_output_are_bounded() {
    on_small_stack(|| {
        let everything = of_file("everything.proto");
        let deepest = to_json(&everything, &nested(&[0x92, 1], MAX_MESSAGE_DEPTH - 1))
            .expect("it is within the limit");
        assert!(from_json(&everything, &deepest).is_ok());
        assert!(
            from_json(&everything, &format!(r#"{{"child":{deepest}}}"#))
                .is_err_and(|it| it.is_limit())
        );
        let lists = format!(r#"{{"value":{}{}}}"#, "[".repeat(250), "]".repeat(250));
        assert!(from_json(&everything, &lists).is_err_and(|it| it.is_limit()));
        for record in [nested(&[0x92, 1], MAX_MESSAGE_DEPTH), [0xd3, 0x3e].repeat(100_000)] {
            assert!(everything.validate(&record).is_err_and(|it| it.is_limit()));
        }
        // A nested `Any` is opaque bytes to its parent, so the JSON printer must enforce the depth
        // limit itself.
        let any = codec(Protobuf, "syntax = 'proto3'; message M { google.protobuf.Any a = 2; }");
        let anys = nested(b"\x0a\x14/google.protobuf.Any\x12", 2000);
        assert!(to_json(&any, &anys).is_err_and(|it| it.is_limit()));
        let options = JsonOptions { max_bytes: 10_000, ..JsonOptions::default() };
        assert!(
            to_json(&everything.with_options(options), &[0xb2, 1, 0].repeat(1000))
                .is_err_and(|it| it.is_limit())
        );
    });
}

#[test]
fn outside_proto3_a_message_may_be_encoded_as_a_group() {
    let text = "message M { optional G g = 1; message G { optional int32 n = 010; } }";
    let record = [0x0b, 0x40, 7, 0x0c];
    assert_eq!(to_json(&codec(Protobuf, text), &record).as_deref(), Ok(r#"{"g":{"n":7}}"#));
    assert!(codec(Protobuf, &format!("syntax = 'proto3'; {text}")).validate(&record).is_err());
}

#[test]
fn a_group_has_the_declarations_of_a_message_and_can_be_an_extension() {
    let text =
        "message M { extensions 9; optional group A = 1 [deprecated = true] { option deprecated = true;
                  enum E { X = 7; } repeated group B = 2 { optional E e = 3; } } }
                extend M { optional group C = 9 { optional int32 n = 1; } }";
    let schema = Schema::parse(Protobuf, text, &[]).expect("valid");
    let record = from_hex("0b131807140c4b08014c");
    for text in [
        text,
        schema.canonical(),
        &schema.normalized(),
        &schema.formatted("serialized").expect("valid"),
    ] {
        let json = to_json(&codec(Protobuf, text), &record);
        assert_eq!(json.as_deref(), Ok(r#"{"a":{"b":[{"e":"X"}]},"[c]":{"n":1}}"#), "{text}");
    }
    assert_eq!(schema.canonical().matches("deprecated").count(), 2);
    on_small_stack(|| {
        let nested = format!("message M {{ {}", "optional group G = 1 {".repeat(10_000));
        assert!(Schema::parse(Protobuf, &nested, &[]).is_err());
    });
}
