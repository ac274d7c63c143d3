//! Avro tests that the recorded Confluent responses do not cover: references, messages and limits.

use headwater_schema::{Schema, SchemaType};

use crate::{reasons, register};

fn avro(text: &str) -> Schema {
    register(SchemaType::Avro, text, &[]).expect(text)
}

fn record(name: &str, fields: &str) -> String {
    format!(r#"{{"type":"record","name":"{name}","fields":[{fields}]}}"#)
}

#[test]
fn a_referenced_type_is_stored_by_name_and_compared_by_content() {
    let outer = record("O", r#"{"name":"i","type":"I"}"#);
    let inner = |kind: &str| record("I", &format!(r#"{{"name":"x","type":"{kind}"}}"#));
    let with =
        |kind| register(SchemaType::Avro, &outer, &[("I", &inner(kind))]).expect("I is referenced");
    assert_eq!(with("int").canonical(), outer);
    assert_eq!(with("int").normalized(), outer);
    let resolved = record("O", &format!(r#"{{"name":"i","type":{}}}"#, inner("int")));
    assert_eq!(with("int").formatted("resolved"), Some(resolved));
    assert_eq!(with("int").formatted("serialized"), None);
    assert_eq!(reasons(&with("int"), &with("long")), "TYPE_MISMATCH /fields/0/type/fields/0/type");
    let error =
        register(SchemaType::Avro, &outer, &[("I", "{")]).expect_err("the reference is broken");
    assert!(
        error.to_string().starts_with("In the reference 'I': Syntax error at line 1"),
        "{error}"
    );
}

#[test]
fn illegal_names_and_defaults_are_readable_but_cannot_be_registered() {
    let from_another_namespace =
        format!(r#"{{"name":"a","type":{}}}"#, record("S", r#"{"name":"r","type":"R"}"#))
            .replace(r#""S""#, r#""S","namespace":"x""#);
    for field in [
        &from_another_namespace,
        r#"{"name":"a-b","type":"int"}"#,
        r#"{"name":"a","type":"string","default":null}"#,
    ] {
        let text = record("R", field);
        let schema = Schema::parse(SchemaType::Avro, &text, &[]).expect("parsing is lenient");
        assert_eq!(schema.canonical(), text);
        assert!(schema.validate().is_err());
    }
}

#[test]
fn the_normal_form_starts_with_a_valid_logical_type() {
    let sent =
        r#"{"type":"bytes","scale":2,"connect.version":1,"precision":9,"logicalType":"decimal"}"#;
    let normalized =
        r#"{"type":"bytes","logicalType":"decimal","precision":9,"scale":2,"connect.version":1}"#;
    assert_eq!(avro(sent).normalized(), normalized);
    let invalid = r#"{"type":"string","logicalType":"date","a":1}"#;
    assert_eq!(avro(invalid).normalized(), r#"{"type":"string","a":1,"logicalType":"date"}"#);
}

#[test]
fn a_message_names_the_field_the_cause_and_the_remedy() {
    let optional = |inner: &str| {
        avro(&record("R", &format!(r#"{{"name":"p","type":["null",{}]}}"#, record("P", inner))))
    };
    let found = optional(r#"{"name":"age","type":"int"}"#).incompatibilities(&optional(""));
    assert_eq!(
        found[0].message("new", "old"),
        "{errorType:'MISSING_UNION_BRANCH', description:'The field 'p' of record 'R' has a union \
         in the new schema with no branch that reads record 'P' of the old schema. The field 'age' \
         of record 'P' has no default in the new schema, and record 'P' of the old schema does not \
         have this field (at path '/fields/0/type/1')', additionalInfo:'A field can be added or \
         removed only if it has a default: give it one in the new schema, or an alias if it was \
         renamed'}"
    );
}

#[test]
fn a_type_in_the_null_namespace_leaves_the_normalized_form_readable() {
    let normalized = |fields: &str| {
        let text = format!(r#"{{"type":"record","name":"a.R","fields":[{fields}]}}"#);
        let schema = Schema::parse(SchemaType::Avro, &text, &[]).unwrap();
        assert!(!schema.formerly_normalized().unwrap().contains(r#""namespace":"""#));

        let normalized = schema.normalized();
        let stored = Schema::parse(SchemaType::Avro, &normalized, &[]).unwrap();
        assert_eq!(stored.normalized(), normalized);
        normalized
    };

    // With the inherited namespace, it would have the name of the record.
    let clash = r#"{"name":"x","type":{"type":"fixed","name":"R","namespace":"","size":1}}"#;
    assert!(normalized(clash).contains(clash));

    let used_elsewhere = r#"{"name":"x","type":{"type":"fixed","name":"F","namespace":"","size":1}},
        {"name":"y","type":{"type":"record","name":"b.S","fields":[{"name":"z","type":"F"}]}}"#;
    assert!(normalized(used_elsewhere).contains(r#""name":"F","namespace":"""#));
}
