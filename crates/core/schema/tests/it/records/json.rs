//! Tests the validation of records against JSON Schemas.

use headwater_schema::Schema;
use headwater_schema::SchemaType::Json;
use headwater_schema::limits::{MAX_DEPTH, MAX_JSON_VALUES, MAX_RECORD_BYTES};

use super::{assert_round_trips, briefly, codec, to_json};
use crate::limits::on_small_stack;
use crate::register;

const DRAFT_4: &str = r#""$schema":"http://json-schema.org/draft-04/schema#""#;
const DRAFT_2019: &str = r#""$schema":"https://json-schema.org/draft/2019-09/schema""#;
const DRAFT_2020: &str = r#""$schema":"https://json-schema.org/draft/2020-12/schema""#;

/// Tests JSON Schema validation. Each case consists of a schema's keywords, a valid value, an
/// invalid value, and the expected error for the invalid one.
#[track_caller]
fn assert_keywords(cases: &[(&str, &str, &str, &str)]) {
    for (keywords, valid, invalid, problem) in cases {
        assert_round_trips(
            &codec(Json, &format!("{{{keywords}}}")),
            &[(valid, valid), (invalid, problem)],
        );
    }
}

#[test]
#[rustfmt::skip]
fn keywords_of_scalars_are_exact() {
    assert_keywords(&[
        (r#""type":["integer","null"]"#, "1.0", "1.5", ": expected null or an integer, found the number 1.5"),
        (r#""maximum":9007199254740992"#, "9007199254740992", "9007199254740993", ": expected a number of at most 9007199254740992, found the number 9007199254740993"),
        (r#""exclusiveMinimum":0"#, "1e-999", "-0.0", ": expected a number above 0, found the number -0.0"),
        (&format!(r#"{DRAFT_4},"maximum":1,"exclusiveMaximum":true"#), "0", "1", ": expected a number below 1, found the number 1"),
        (r#""multipleOf":0.01"#, "0.07", "0.075", ": expected a multiple of 0.01, found the number 0.075"),
        (r#""maxLength":1,"format":"email""#, r#""😀""#, r#""ab""#, ": expected at most 1 characters, found 2"),
        (r#""pattern":"^(?!x)\\d""#, r#""1""#, r#""x""#, r": expected a string that matches '^(?!x)\d', found the string 'x'"),
        (r#""enum":["a",{"x":1,"y":[2]}]"#, r#"{"y":[2.0],"x":1}"#, "1", r#": expected one of "a", {"x":1,"y":[2]}, found the number 1"#),
        (r#""const":0"#, "0e5", "false", ": expected 0, found false"),
    ]);
}

#[test]
#[rustfmt::skip]
fn keywords_of_arrays_and_objects_name_the_field() {
    assert_keywords(&[
        (r#""items":{"properties":{"a":{"type":"string"}}}"#, r#"[{"a":""},1]"#, r#"[{},{"a":1}]"#, "[1].a: expected a string, found the number 1"),
        (r#""items":[true],"additionalItems":false"#, "[1]", "[1,2]", "[1]: the schema does not allow it"),
        (&format!(r#"{DRAFT_2020},"prefixItems":[true],"items":{{"type":"null"}}"#), "[1,null]", "[1,2]", "[1]: expected null, found the number 2"),
        (&format!(r#"{DRAFT_2019},"contains":{{"const":1}},"maxContains":2"#), "[1,1,2]", "[2]", ": expected 1 to 2 items that match the schema in 'contains', found 0"),
        (r#""uniqueItems":true"#, r#"[1,"1",[1],[[1]]]"#, "[1,2,1.0]", ": expected unique items, but the items 0 and 2 are equal"),
        (r#""minItems":1,"minProperties":2"#, "[0]", r#"{"a":1}"#, ": expected at least 2 properties, found 1"),
        (r#""required":["a"]"#, r#"{"a":null}"#, "{}", "a: the field is required but missing"),
        (r#""patternProperties":{"^x":true},"additionalProperties":false"#, r#"{"x1":1}"#, r#"{"y":1}"#, "y: the schema does not allow it"),
        (r#""propertyNames":{"maxLength":1}"#, r#"{"a":1}"#, r#"{"ab":1}"#, "ab: its name does not match the schema in 'propertyNames'"),
        (r#""dependencies":{"a":["b"]}"#, r#"{"b":1}"#, r#"{"a":1}"#, "b: the field is required with 'a' but missing"),
        (r#""dependencies":{"a":{"required":["b"]}}"#, "{}", r#"{"a":1}"#, "b: the field is required but missing"),
    ]);
}

#[test]
#[rustfmt::skip]
fn combinations_explain_the_closest_alternative() {
    let events = r#""oneOf":[{"properties":{"kind":{"const":"a"},"n":{"type":"string"}}},{"properties":{"kind":{"const":"b"},"n":{"minimum":1}}}]"#;
    let unevaluated = format!(r#"{DRAFT_2020},"anyOf":[{{"properties":{{"a":true}}}},{{"properties":{{"b":{{"const":1}}}}}}],"unevaluatedProperties":false"#);
    let dynamic = format!(r##"{DRAFT_2020},"$ref":"list","$defs":{{"mine":{{"$dynamicAnchor":"item","type":"null"}},
        "list":{{"$id":"list","items":{{"$dynamicRef":"#item"}},"$defs":{{"any":{{"$dynamicAnchor":"item"}}}}}}}}"##);
    assert_keywords(&[
        (events, r#"{"kind":"b","n":1}"#, r#"{"kind":"b","n":0}"#, "n: expected a number of at least 1, found the number 0"),
        (events, r#"{"kind":"a"}"#, "{}", ": an object matches the schemas 0 and 1 of 'oneOf', but must match only one"),
        (r#""anyOf":[{"type":"null"},{"type":"string"}]"#, "null", "1", ": expected null or a string, found the number 1"),
        (r#""allOf":[{"minimum":1},{"not":{"const":2}}]"#, "1", "2", ": expected a value that does not match the schema in 'not', found the number 2"),
        (r#""if":{"minimum":0},"then":true,"else":{"multipleOf":2}"#, "1", "-1", ": expected a multiple of 2, found the number -1"),
        (r##""type":"array","items":{"$ref":"#","minItems":9}"##, "[[]]", "[[1]]", "[0][0]: expected an array, found the number 1"),
        (&unevaluated, r#"{"a":1,"b":1}"#, r#"{"a":1,"b":2}"#, "b: the schema does not allow it"),
        (&format!(r#"{DRAFT_2020},"contains":{{"const":1}},"unevaluatedItems":false"#), "[1]", "[1,2]", "[1]: the schema does not allow it"),
        (&dynamic, "[null]", "[1]", "[0]: expected null, found the number 1"),
    ]);
}

#[test]
fn references_come_only_from_dependencies() {
    let text = r#"{"properties":{"a":{"not":{"$ref":"name.json"}}}}"#;
    let complete =
        register(Json, text, &[("name.json", r#"{"type":"string"}"#)]).and_then(|it| it.codec());
    assert_round_trips(&complete.expect("it compiles"), &[(r#" {"a": 1.50} "#, r#"{"a":1.50}"#)]);
    let incomplete = Schema::parse(Json, text, &[]).and_then(|it| it.codec()).expect("it compiles");
    let problem = "a: it cannot be checked, because the $ref 'name.json' is neither in the schema \
                   nor in its references";
    assert_round_trips(&incomplete, &[("{}", "{}"), (r#"{"a":1}"#, problem)]);
}

#[test]
fn a_record_must_be_one_json_value_but_prints_even_if_it_does_not_fit() {
    let codec = codec(Json, r#"{"type":"null"}"#);
    assert_eq!(to_json(&codec, b"[\n 1 ]").as_deref(), Ok("[1]"));
    for (record, expected) in [
        (&b"\"\xff\""[..], ": the text is not UTF-8"),
        (
            b"null 1",
            ": it is not JSON. Syntax error at line 1, column 6: unexpected text after the end of \
             the JSON value",
        ),
    ] {
        assert_eq!(briefly(&codec.validate(record).expect_err(expected)), expected);
    }
}

#[test]
fn validation_is_bounded() {
    on_small_stack(|| {
        let is_above_limit = |schema: &str, text: &str| {
            codec(Json, schema).validate(text.as_bytes()).is_err_and(|it| it.is_limit())
        };
        let nested = |depth: usize| format!("{}{}", "[".repeat(depth), "]".repeat(depth));

        let doubling = |at| {
            format!(r##""{at}":{{"allOf":[{{"$ref":"#/d/{0}"}},{{"$ref":"#/d/{0}"}}]}},"##, at + 1)
        };
        let exponential = format!(
            r##"{{"$ref":"#/d/0","d":{{{}"50":true}}}}"##,
            (0..50).map(doubling).collect::<String>()
        );
        assert!(is_above_limit(&exponential, "1"));

        for endless in [
            r##"{"$ref":"#"}"##,
            r##"{"not":{"$ref":"#"}}"##,
            r##"{"oneOf":[{"$ref":"#"}]}"##,
            r##"{"allOf":[{"$ref":"#"}]}"##,
        ] {
            assert!(is_above_limit(endless, "1"), "{endless}");
        }

        let objects = format!("{}1{}", r#"{"a":"#.repeat(MAX_DEPTH), "}".repeat(MAX_DEPTH));
        assert!(is_above_limit(r##"{"additionalProperties":{"$ref":"#"}}"##, &objects));
        assert!(is_above_limit(
            r#"{"pattern":"^(a+)+\\1$"}"#,
            &format!(r#""{}b""#, "a".repeat(99))
        ));
        assert!(!is_above_limit(
            r##"{"items":{"$ref":"#"},"uniqueItems":true}"##,
            &nested(MAX_DEPTH / 2)
        ));

        let expanding =
            register(Json, r#"{"pattern":"((ab){500}){500}"}"#, &[]).expect("it is valid");
        assert!(expanding.codec().is_err_and(|error| error.is_limit()));

        assert!(is_above_limit("{}", &nested(MAX_DEPTH + 1)));
        assert!(is_above_limit("{}", &format!("[{}0]", "0,".repeat(MAX_JSON_VALUES))));
        assert!(is_above_limit("{}", &" ".repeat(MAX_RECORD_BYTES + 1)));
    });
}

#[test]
fn long_valid_texts_are_within_the_limits() {
    for keywords in [
        r#""not":{"pattern":".*password.*"}"#,
        r#""pattern":"[a-z ]+\\d$""#,
        r#""not":{"pattern":"(x|y){2,9}x{1,5000}z"}"#,
    ] {
        let text = format!(r#""{}-a1""#, "x".repeat(20_000));
        assert_eq!(
            codec(Json, &format!("{{{keywords}}}")).validate(text.as_bytes()),
            Ok(()),
            "{keywords}"
        );
    }
    assert_eq!(codec(Json, r#"{"pattern":"(?>a)"}"#).unusable_keywords().len(), 1);
}

#[test]
fn an_id_beside_a_ref_is_ignored_up_to_draft_7() {
    let keywords = r#""$id":"http://h/a/","allOf":[{"$id":"http://h/","$ref":"x"}],
        "definitions":{"outer":{"$id":"http://h/x","type":"string"},"inner":{"$id":"x","type":"null"}}"#;
    assert_keywords(&[
        (keywords, "null", "1", ": expected null, found the number 1"),
        (
            &format!("{DRAFT_2019},{keywords}"),
            r#""""#,
            "1",
            ": expected a string, found the number 1",
        ),
    ]);
}
