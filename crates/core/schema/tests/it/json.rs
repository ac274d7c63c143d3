//! JSON Schema tests that the recorded Confluent responses do not cover: references, recursion,
//! combinations and messages.

use headwater_schema::{Policy, Schema, SchemaType};
use serde_json::{Value, json};

use crate::{reasons, register};

fn schema(document: &Value) -> Schema {
    register(SchemaType::Json, &document.to_string(), &[]).expect("the schema is valid")
}

fn backward(old: &Value, new: &Value) -> String {
    reasons(&schema(new), &schema(old))
}

#[test]
fn a_ref_resolves_through_names_ids_anchors_and_pointers() {
    for (root_id, reference, name) in [
        (None, "types/t.json#/definitions/a~1b%20c", "types/t.json"),
        (None, "./t.json#/$defs/a~1b%20c", "t.json"),
        (None, "t.json#named", "t.json"),
        (None, "urn:example:types#named", "t.json"),
        (Some("https://example.com/s/root.json"), "../t.json#named", "https://example.com/t.json"),
        (Some("https://example.com/s/root.json"), "t.json#named", "t.json"),
    ] {
        let with = |type_name: &str| {
            let types = json!({
                "$id": "urn:example:types",
                "definitions": {"a/b c": {"$id": "#named", "type": type_name}}
            });
            let mut root = json!({"properties": {"p": {"$ref": reference}}});
            root_id.iter().for_each(|id| root["$id"] = json!(id));
            register(SchemaType::Json, &root.to_string(), &[(name, &types.to_string())])
                .expect(reference)
        };
        assert_eq!(reasons(&with("number"), &with("integer")), "", "{reference}");
        assert_eq!(
            reasons(&with("integer"), &with("number")),
            "TYPE_NARROWED #/properties/p",
            "{reference}"
        );
    }
}

#[test]
fn an_unresolved_ref_is_readable_but_cannot_be_registered() {
    let stored = |uri: &str| {
        Schema::parse(SchemaType::Json, &json!({"$ref": uri}).to_string(), &[]).expect("lenient")
    };
    assert_eq!(
        stored("other.json").validate().expect_err("it is not referenced").to_string(),
        "The $ref 'other.json' is neither in the schema nor in its references; it is never loaded \
         from a network or a file"
    );
    assert_eq!(reasons(&stored("a.json"), &stored("a.json")), "");
    assert_eq!(reasons(&stored("a.json"), &stored("b.json")), "TYPE_CHANGED #/");
    assert_eq!(stored("http://json-schema.org/draft-07/schema#").validate(), Ok(()));
}

#[test]
fn a_shared_definition_is_reported_at_each_place() {
    let with = |type_name: &str| {
        let shared = json!({"$ref": "#/definitions/t"});
        json!({"properties": {"a": shared, "b": shared}, "definitions": {"t": {"type": type_name}}})
    };
    assert_eq!(
        backward(&with("string"), &with("null")),
        "TYPE_CHANGED #/properties/a; TYPE_CHANGED #/properties/b"
    );
}

#[test]
fn a_failed_alternative_leaves_no_false_result_for_a_recursive_type() {
    // While the recursive type `outer` is being compared as an alternative, `inner` is
    // provisionally assumed compatible. That result must be discarded when the alternative fails.
    let with = |type_name: &str, alternative: Value| {
        json!({
            "properties": {"a": alternative, "b": {"$ref": "#/definitions/inner"}},
            "definitions": {
                "outer": {
                    "properties": {
                        "inner": {"$ref": "#/definitions/inner"},
                        "value": {"type": type_name}
                    }
                },
                "inner": {"properties": {"outer": {"$ref": "#/definitions/outer"}}},
            },
        })
    };
    let old = with("string", json!({"$ref": "#/definitions/outer"}));
    let new = with("null", json!({"anyOf": [{"$ref": "#/definitions/outer"}, {}]}));
    assert!(
        backward(&old, &new)
            .starts_with("TYPE_CHANGED #/properties/b/properties/outer/properties/value")
    );
}

#[test]
fn alternatives_are_matched_one_to_one_in_any_order() {
    let short = |length: u32| json!({"type": "string", "maxLength": length});
    // Greedy matching of `oneOf` alternatives would fail here: the old `maxLength` 1 fits both 9
    // and 2, but must be paired with 2, because 5 fits only 9.
    assert_eq!(
        backward(&json!({"oneOf": [short(1), short(5)]}), &json!({"oneOf": [short(9), short(2)]})),
        ""
    );
    assert_eq!(
        backward(&json!({"oneOf": [short(3), short(5)]}), &json!({"oneOf": [short(9), short(2)]})),
        "COMBINED_TYPE_SUBSCHEMAS_CHANGED #/"
    );
}

#[test]
fn a_pattern_with_lookaround_may_or_may_not_match() {
    let with = |properties: Value| {
        json!({
            "properties": properties,
            "patternProperties": {"^(?!x)": {"type": "integer"}},
            "additionalProperties": false
        })
    };
    assert_eq!(backward(&with(json!({})), &with(json!({"a": {"type": "number"}}))), "");
    assert_ne!(backward(&with(json!({})), &with(json!({"a": {"type": "string"}}))), "");
}

#[test]
fn fractional_multiples_are_compared_exactly_where_confluent_fails() {
    let step = |step: f64| json!({"type": "number", "multipleOf": step});
    assert_eq!(backward(&step(0.3), &step(0.1)), "");
    assert_eq!(backward(&step(0.5), &step(2.0)), "MULTIPLE_OF_EXPANDED #/multipleOf");
    assert_eq!(backward(&step(0.5), &step(0.3)), "MULTIPLE_OF_CHANGED #/multipleOf");
}

#[test]
fn a_message_names_the_property_the_cause_and_the_remedy() {
    let optional = |properties: Value| {
        schema(&json!({
            "properties": {
                "address": {"oneOf": [{"type": "null"}, {"type": "object", "properties": properties}]}
            }
        }))
    };
    let found =
        optional(json!({"zip": {"type": "string"}})).incompatibilities(&optional(json!({})));
    assert_eq!(
        found[0].message("new", "old"),
        "{errorType:'COMBINED_TYPE_SUBSCHEMAS_CHANGED', description:'The property 'address' has a \
         subschema without a compatible counterpart between the old and the new schema. The \
         property 'zip' is declared only in the new schema. The old schema has an open content \
         model, so its records may have a value of any type there (at path \
         '#/properties/address')', additionalInfo:'The old schema needs \"additionalProperties\": \
         false. If it is already registered, register a version with that keyword once under the \
         compatibility level NONE'}"
    );
}

#[test]
fn the_lenient_policy_allows_optional_properties_but_not_required_ones() {
    let old = schema(&json!({"properties": {"a": {"type": "string"}}}));
    let mut new = json!({"properties": {"b": {"type": "string"}}, "additionalProperties": false});
    assert_eq!(schema(&new).incompatibilities(&old).len(), 3);
    assert_eq!(schema(&new).incompatibilities_with(&old, Policy::Lenient), []);
    new["required"] = json!(["b"]);
    let found = schema(&new).incompatibilities_with(&old, Policy::Lenient);
    assert_eq!(
        found.iter().map(|it| it.kind).collect::<Vec<_>>(),
        ["REQUIRED_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL"]
    );
}
