//! Tests of registry behavior that the recorded Confluent responses do not cover.

use headwater_subjects::{
    Deleted, ErrorCode, Mode, Record, Reference, SchemaRequest, Subject, VersionSelector,
};
use serde_json::{Value, json};

use crate::{Logged, request};

fn configure(registry: &mut Logged, scope: &str, update: &Value) -> Result<(), ErrorCode> {
    registry
        .write(|state| state.update_config(&Subject::new(scope), update.as_object().unwrap()))
        .map(drop)
        .map_err(|error| error.code)
}

fn register(
    registry: &mut Logged,
    subject: &str,
    request: &SchemaRequest,
) -> Result<(i32, i32), ErrorCode> {
    let entry = registry.write(|state| state.register(&Subject::new(subject), request, false));
    entry.map(|entry| (entry.id, entry.version)).map_err(|error| error.code)
}

fn parsed(request: Value) -> SchemaRequest {
    serde_json::from_value(request).unwrap()
}

fn foreign(key: &str, value: &Value) -> Record {
    Record { key: key.into(), value: Some(value.to_string().into()) }
}

#[test]
fn a_permanent_delete_removes_every_spelling_of_a_key() {
    let mut registry = Logged::default();
    let subject = Subject::new("s");
    let value = json!({"subject": "s", "version": 1, "id": 7, "schema": "{ \"type\" : \"int\" }"});
    registry
        .append(foreign(r#"{"subject":"s","version":1,"magic":0,"keytype":"SCHEMA"}"#, &value))
        .unwrap();
    assert_eq!(
        register(&mut registry, "s", &parsed(json!({"schema": "\"int\""}))),
        Ok((7, 1)),
        "a text printed differently is found"
    );
    for permanent in [false, true] {
        registry
            .write(|state| state.delete_version(&subject, VersionSelector::Number(1), permanent))
            .unwrap();
    }
    let mut restarted = registry.compacted();
    assert!(restarted.state.versions(&subject, Deleted::Include).is_err());
    assert_eq!(register(&mut restarted, "t", &request("f")), Ok((8, 1)));
}

#[test]
fn the_first_schema_with_an_id_wins() {
    let mut registry = Logged::default();
    register(&mut registry, "s", &request("f")).unwrap();
    let late = foreign(
        r#"{"keytype":"SCHEMA","subject":"t","version":1,"magic":1}"#,
        &json!({"id": 1, "schema": "\"int\""}),
    );
    assert!(registry.append(late).unwrap_err().contains("id 1"));
    assert_eq!(registry.state.version_count(), 1);
}

#[test]
fn one_text_in_two_languages_has_two_ids() {
    let mut registry = Logged::default();
    let text = r#"{"type":"string","title":"t"}"#;
    assert_eq!(register(&mut registry, "avro", &parsed(json!({"schema": text}))), Ok((1, 1)));
    assert_eq!(
        register(&mut registry, "json", &parsed(json!({"schema": text, "schemaType": "JSON"}))),
        Ok((2, 1))
    );
}

#[test]
fn only_versions_of_one_compatibility_group_are_compared() {
    let mut registry = Logged::default();
    configure(&mut registry, "s", &json!({"compatibilityGroup": "major"})).unwrap();
    let version = |schema: &str, major: &str| {
        parsed(json!({"schema": schema, "metadata": {"properties": {"major": major}}}))
    };
    register(&mut registry, "s", &version("\"int\"", "1")).unwrap();
    assert_eq!(
        register(&mut registry, "s", &version("\"string\"", "1")),
        Err(ErrorCode::IncompatibleSchema)
    );
    assert_eq!(register(&mut registry, "s", &version("\"string\"", "2")), Ok((2, 2)));
    assert_eq!(register(&mut registry, "s", &version("\"long\"", "1")), Ok((3, 3)));
}

#[test]
fn configured_metadata_lies_below_and_above_a_schemas_own() {
    let mut registry = Logged::default();
    let layers = json!({
        "defaultMetadata": {"properties": {"a": "default", "b": "default"}},
        "overrideMetadata": {"properties": {"c": "override"}}
    });
    configure(&mut registry, "", &layers).unwrap();
    let own =
        parsed(json!({"schema": "\"int\"", "metadata": {"properties": {"b": "own", "c": "own"}}}));
    assert_eq!(
        (register(&mut registry, "s", &own), register(&mut registry, "s", &own)),
        (Ok((1, 1)), Ok((1, 1)))
    );
    let entry = registry.state.lookup(&Subject::new("s"), &own, false, false).unwrap();
    assert_eq!(
        json!(entry.definition.metadata),
        json!({"properties": {"a": "default", "b": "own", "c": "override"}})
    );
}

#[test]
fn settings_that_would_not_be_enforced_are_refused() {
    let mut registry = Logged::default();
    let rules = json!({
        "defaultRuleSet": {"migrationRules": [{"name": "r", "type": "JSONATA", "mode": "WRITE"}]}
    });
    assert_eq!(configure(&mut registry, "s", &rules), Err(ErrorCode::InvalidRuleSet));
    for update in [json!({"compatibilityPolicy": "logical"}), json!({"normalize": "yes"})] {
        assert_eq!(
            configure(&mut registry, "s", &update),
            Err(ErrorCode::InvalidCompatibility),
            "{update}"
        );
    }
}

#[test]
fn the_lenient_policy_lets_an_open_json_schema_gain_a_property() {
    let mut registry = Logged::default();
    let with = |properties: Value| {
        parsed(json!({
            "schemaType": "JSON",
            "schema": json!({"type": "object", "properties": properties}).to_string()
        }))
    };
    register(&mut registry, "s", &with(json!({}))).unwrap();
    let grown = with(json!({"a": {"type": "string"}}));
    assert_eq!(register(&mut registry, "s", &grown), Err(ErrorCode::IncompatibleSchema));
    configure(&mut registry, "s", &json!({"compatibilityPolicy": "lenient"})).unwrap();
    assert_eq!(register(&mut registry, "s", &grown), Ok((2, 2)));
}

#[test]
fn readonly_override_beats_a_subjects_own_mode() {
    let mut registry = Logged::default();
    registry.write(|state| state.set_mode(&Subject::new("s"), Mode::ReadWrite, false)).unwrap();
    for (mode, outcome) in
        [(Mode::ReadOnlyOverride, Err(ErrorCode::NotPermitted)), (Mode::ReadOnly, Ok((1, 1)))]
    {
        registry.write(|state| state.set_mode(&Subject::default(), mode, false)).unwrap();
        assert_eq!(register(&mut registry, "s", &request("f")), outcome);
    }
}

#[test]
fn a_long_chain_of_references_is_refused() {
    let mut registry = Logged::default();
    let link = |number: i32| {
        vec![Reference { name: format!("R{number}"), subject: format!("s{number}"), version: 1 }]
    };
    for number in 1..=5000 {
        let key = format!(r#"{{"keytype":"SCHEMA","subject":"s{number}","version":1,"magic":1}}"#);
        let references = if number > 1 { link(number - 1) } else { link(5000) };
        registry
            .append(foreign(
                &key,
                &json!({"id": number, "schema": "\"int\"", "references": references}),
            ))
            .unwrap();
    }
    let error = registry
        .state
        .register(
            &Subject::new("t"),
            &SchemaRequest { references: link(5000), ..request("f") },
            false,
        )
        .unwrap_err();
    assert!(error.message.contains("at most 1000"), "{error}");
}

#[test]
fn reserved_fields_cannot_be_used_or_released() {
    let mut registry = Logged::default();
    configure(&mut registry, "s", &json!({"validateFields": true, "compatibility": "NONE"}))
        .unwrap();
    let reserving = |names: &str| {
        parsed(json!({
            "schema": request("a").schema,
            "metadata": {"properties": {"confluent:reserved": names}}
        }))
    };
    register(&mut registry, "s", &reserving("b, c")).unwrap();
    for (refused, reason) in [
        (request("c"), "conflicts with the reserved field c"),
        (reserving("c"), "reserved field b removed"),
    ] {
        assert!(
            registry.state.check(&Subject::new("s"), None, &refused, false).unwrap()[0]
                .contains(reason)
        );
        assert!(register(&mut registry, "s", &refused).is_err(), "{reason}");
    }
    register(&mut registry, "s", &request("d")).unwrap();
}

#[test]
fn a_version_in_the_former_normal_form_is_found() {
    let source = r#"syntax = "proto3"; import "google/protobuf/descriptor.proto";
        message R { R s = 1; int32 a = 2 [(r).s.a = 1, (r).s.b = 2]; int32 b = 3; }
        extend google.protobuf.FieldOptions { R r = 5000; }"#;
    let stored = r#"syntax = "proto3";

import "google/protobuf/descriptor.proto";

message R {
  .R s = 1;
  int32 a = 2 [(r) = {
    s: [
      {
        a: 1
      },
      {
        b: 2
      }
    ]
  }];
  int32 b = 3;
}

extend .google.protobuf.FieldOptions {
  .R r = 5000;
}
"#;
    let mut registry = Logged::default();
    let value =
        json!({"subject": "s", "version": 1, "id": 7, "schemaType": "PROTOBUF", "schema": stored});
    registry
        .append(foreign(r#"{"subject":"s","version":1,"magic":1,"keytype":"SCHEMA"}"#, &value))
        .unwrap();
    let request = parsed(json!({"schemaType": "PROTOBUF", "schema": source}));
    assert_eq!(registry.state.lookup(&Subject::new("s"), &request, true, false).unwrap().id, 7);
    for (subject, is_known) in [("s", true), ("other", false)] {
        let entry =
            registry.write(|state| state.register(&Subject::new(subject), &request, true)).unwrap();
        assert_eq!(entry.id == 7, is_known, "{subject}");
    }
}
