//! Tests of inputs on which the Java converters and transforms lose data or fail, but this crate's
//! do not. `docs/connectors/converters.md` and `transforms.md` list these cases.

use headwater_connect_data::Properties;
use headwater_connect_data::transforms::TransformChain;

use crate::recorded::Interpreter;

/// Runs test script commands in a new interpreter, and returns the last command's output or error
/// message.
pub fn last(commands: &[&str]) -> String {
    let mut interpreter = Interpreter::default();
    let results: Vec<_> = commands.iter().map(|command| interpreter.run(command)).collect();
    results.last().unwrap().clone().map_or_else(|error| error.to_string(), |lines| lines.join("\n"))
}

#[test]
fn json_of_the_wrong_type_is_an_error_and_not_zero() {
    for (schema_type, payload) in
        [("int32", "\"12\""), ("int8", "300"), ("int64", "1.5"), ("boolean", "1"), ("string", "1")]
    {
        let read = format!(r#"read {{"schema":{{"type":"{schema_type}"}},"payload":{payload}}}"#);
        assert!(
            last(&["converter Json", &read]).starts_with("The JSON does not fit its schema"),
            "{read}"
        );
    }
    assert_eq!(
        last(&["converter Json", r#"read {"schema":{"type":"double"},"payload":"NaN"}"#]),
        "float64 => NaNf64"
    );
    assert_eq!(
        last(&["converter Json schemas.enable=false", r#"write {"type":"float"} => "-Infinity""#]),
        "\"-Infinity\""
    );
    assert_eq!(
        last(&["converter Json schemas.enable=false", "read 18446744073709551615"]),
        "1.8446744073709552E19f64"
    );
}

#[test]
fn members_keep_their_order() {
    let object = r#"{"z":1,"a":2,"m":3}"#;
    assert_eq!(last(&["converter Json schemas.enable=false", &format!("write {object}")]), object);
}

#[test]
fn a_header_that_only_starts_with_a_number_stays_whole() {
    for text in ["10:30", "1,2", "[1] and more"] {
        assert_eq!(
            last(&["converter Simple", &format!("read {text}")]),
            format!("string => \"{text}\"")
        );
    }
}

#[test]
fn a_date_before_1970_is_cast_to_a_date() {
    let apply =
        r#"apply value={"type":"int32","name":"org.apache.kafka.connect.data.Date"} => -365"#;
    assert_eq!(
        last(&["transform Cast$Value spec=string", apply]),
        "value string => \"1969-01-01\""
    );
}

#[test]
fn tombstones_pass() {
    for transform in
        ["MaskField$Value fields=a", "HeaderFrom$Value fields=a; headers=b; operation=move"]
    {
        assert_eq!(
            last(&[&format!("transform {transform}"), "apply key=1"]),
            "key 1i64\nvalue null"
        );
    }
}

#[test]
fn a_masked_decimal_keeps_its_scale() {
    let field = r#"{"field":"a","type":"bytes","name":"org.apache.kafka.connect.data.Decimal","parameters":{"scale":"2"}}"#;
    let apply = format!(r#"apply value={{"type":"struct","fields":[{field}]}} => {{"a":1.25}}"#);
    assert!(last(&["transform MaskField$Value fields=a", &apply]).ends_with("=> (0.00dec)"));
}

#[test]
fn removed_settings_are_not_silently_ignored() {
    for settings in ["blacklist=password; exclude=other", "whitelist=id"] {
        let transform = format!("transform ReplaceField$Value {settings}");
        assert_eq!(
            last(&[&transform, r#"apply value={"id":1,"password":2}"#]),
            r#"value {"id": 1i64}"#
        );
    }
    for (name, value) in [("drop.tombstones", "true"), ("delete.handling.mode", "drop")] {
        let transform = format!("transform ExtractNewRecordState {name}={value}");
        assert_eq!(last(&[&transform, "apply key=1"]), "dropped");

        let mut connector = Properties::from([
            ("transforms".to_owned(), "t".to_owned()),
            ("transforms.t.type".to_owned(), "ExtractNewRecordState".to_owned()),
            (format!("transforms.t.{name}"), value.to_owned()),
        ]);
        assert!(TransformChain::validate(&connector).is_empty());
        let warnings = TransformChain::warnings(&connector);
        assert!(warnings[0].message.contains("Set delete.tombstone.handling.mode"));

        connector.insert("transforms.t.delete.tombstone.handling.mode".into(), "drop".into());
        assert!(TransformChain::warnings(&connector).is_empty());
    }
    let unwrap = "transform ExtractNewRecordState drop.tombstones=false";
    assert_eq!(last(&[unwrap, "apply key=1"]), "key 1i64\nvalue null");
    assert_eq!(
        last(&[&format!("{unwrap}; delete.tombstone.handling.mode=drop"), "apply key=1"]),
        "dropped"
    );
}

#[test]
fn a_nested_struct_that_gets_a_header_stays_optional() {
    let schema = r#"{"type":"struct","fields":[{"type":"struct","fields":[],"optional":true,"field":"after"}]}"#;
    let apply = format!(r#"apply value={schema} => {{}}; header.a={{"type":"int8"}} => 1"#);
    let transform = "transform HeaderToValue headers=a; fields=after.a; operation=move";
    assert_eq!(last(&[transform, &apply]), "value struct{after: struct?{a: int8}} => (null)");
}
