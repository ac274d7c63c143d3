//! Tests of adding, listing and removing the tags that are embedded in a schema's records and
//! fields.

use headwater_schema::EntityType::{Field, Record};
use headwater_schema::SchemaType::{Avro, Json, Protobuf};
use headwater_schema::{EntityTags, EntityType, Schema};

use crate::limits::on_small_stack;
use crate::register;

fn entity(entity_type: EntityType, path: &str, tags: &[&str]) -> EntityTags {
    EntityTags {
        entity_type,
        path: path.to_owned(),
        tags: tags.iter().map(|tag| (*tag).to_owned()).collect(),
    }
}

/// For each case, adds a tag at the first path, asserts that the schema lists it under the second
/// path, and asserts that removing it restores the schema.
#[track_caller]
fn assert_paths(schema: &Schema, cases: &[(EntityType, &str, EntityType, &str)]) {
    for (entity_type, path, listed_type, listed) in cases {
        let edit = [entity(*entity_type, path, &["T"])];
        let tagged = schema.with_tags(&edit, &[]).expect(path);
        assert_eq!(tagged.tags(), Ok(vec![entity(*listed_type, listed, &["T"])]), "{path}");
        assert_eq!(tagged.with_tags(&[], &edit).expect(path).canonical(), schema.canonical());
    }
}

#[test]
fn an_avro_field_is_tagged_as_confluent_does() {
    let before = r#"{"type":"record","name":"R","fields":[{"name":"a","type":"int","default":0},{"name":"b","type":"int","default":0}]}"#;
    let recorded = r#"{"type":"record","name":"R","fields":[{"name":"a","type":"int","default":0},{"name":"b","type":"int","default":0,"confluent:tags":["T"]}]}"#;
    let tagged = register(Avro, before, &[])
        .and_then(|it| it.with_tags(&[entity(Field, "R.b", &["T"])], &[]))
        .expect("valid");
    assert_eq!(tagged.canonical(), recorded);
    let add = [entity(Field, "R.b", &["U", "T", "V"]), entity(Field, ".R.b", &["W"])];
    let edited =
        tagged.with_tags(&add, &[entity(Field, "R.b", &["V", "X"])]).and_then(|it| it.tags());
    assert_eq!(edited, Ok(vec![entity(Field, "R.b", &["T", "U", "W"])]));
    let error = tagged.with_tags(&[entity(Record, "R.b", &["T"])], &[]).expect_err("it is a field");
    assert_eq!(error.to_string(), "The schema defines no record with the path 'R.b'");
}

#[test]
fn avro_paths_have_optional_namespaces() {
    let text = r#"{"type":"record","name":"a.R","fields":[{"name":"f","type":["null",{"type":"map","values":{"type":"array","items":
        {"type":"record","name":"S","fields":[{"name":"g","type":{"type":"record","name":"R","namespace":"","fields":[]}}]}}}]}]}"#;
    assert_paths(
        &register(Avro, text, &[]).expect("valid"),
        &[
            (Record, "a.R", Record, "a.R"),
            (Record, "R", Record, "R"),
            (Field, "a.S.g", Field, "a.S.g"),
            (Field, "S.g", Field, "a.S.g"),
        ],
    );
}

#[test]
fn the_tags_of_avro_references_are_listed_but_not_edited() {
    let inner = r#"{"type":"record","name":"I","confluent:tags":["PII"],"fields":[]}"#;
    let outer = r#"{"type":"record","name":"O","fields":[{"name":"i","type":"I"}]}"#;
    let schema = register(Avro, outer, &[("I", inner)]).expect("valid");
    let tagged = schema.with_tags(&[entity(Record, "O", &["T"])], &[]).and_then(|it| it.tags());
    assert_eq!(tagged, Ok(vec![entity(Record, "O", &["T"]), entity(Record, "I", &["PII"])]));
    assert!(schema.with_tags(&[entity(Record, "I", &["T"])], &[]).is_err());
}

#[test]
fn protobuf_tags_join_the_other_metadata() {
    let text = "syntax = 'proto3'; package p; message M { string a = 1 [json_name = 'b']; message \
                N { oneof o { int32 c = 1; } } }";
    assert_paths(
        &register(Protobuf, text, &[]).expect("valid"),
        &[
            (Record, "M.N", Record, "M.N"),
            (Field, ".M.a", Field, "M.a"),
            (Field, "M.N.c", Field, "M.N.c"),
            (Field, "M.N.o.c", Field, "M.N.c"),
        ],
    );
    let text = "syntax = 'proto3'; message M { string a = 1 [(confluent.field_meta).tags = 'A',
        (.confluent.field_meta) = { doc: 'd', tags: ['B', 'A'] }]; }";
    let schema = register(Protobuf, text, &[]).expect("valid");
    assert_eq!(schema.tags(), Ok(vec![entity(Field, "M.a", &["A", "B"])]));
    let edited = schema
        .with_tags(&[entity(Field, "M.a", &["C\""])], &[entity(Field, "M.a", &["A"])])
        .expect("it exists");
    assert_eq!(
        edited.canonical().split_whitespace().collect::<Vec<_>>().join(" "),
        r#"syntax = "proto3"; message M { string a = 1 [(confluent.field_meta) = { tags: [ "B", "C\"" ], doc: "d" }]; }"#
    );
}

#[test]
fn json_schema_paths_follow_the_kinds_of_subschemas() {
    let text = r#"{"type":"object","properties":{
        "a.b":{"type":"array","items":{"type":["object","null"],"properties":{"c":{"type":"object"}}}},
        "d":{"oneOf":[{"title":"Z","properties":{"z":{}}},{"title":"Y","properties":{"y":{}}},{"type":"null"}]},
        "e":{"type":"object","properties":{"f":{}},"if":{"properties":{"g":{}}}},"h":{"not":{"type":"object"}}},
        "definitions":{"I":{"type":"object","properties":{"j":{"type":"number","maximum":1.50}}}}}"#;
    assert_paths(
        &register(Json, text, &[]).expect("valid"),
        &[
            (Record, "object", Record, "object"),
            (Field, "object.a.b", Field, "object.a.b"),
            (Field, "object.a.b.array.object.c", Field, "object.a.b.array.anyof.1.object.c"),
            (
                Record,
                "object.a.b.array.anyof.1.object.c.object",
                Field,
                "object.a.b.array.anyof.1.object.c",
            ),
            (Field, "object.d.oneof.1.object.y", Field, "object.d.oneof.1.object.y"),
            (Field, "object.e.object.f", Field, "object.e.allof.1.object.f"),
            (
                Field,
                "object.e.allof.0.conditional.if.object.g",
                Field,
                "object.e.allof.0.conditional.if.object.g",
            ),
            (Record, "object.h.not.object", Record, "object.h.not.object"),
            (Field, "object.definitions.I.object.j", Field, "object.definitions.I.object.j"),
        ],
    );
}

#[test]
fn deep_schemas_and_long_paths_are_bounded() {
    on_small_stack(|| {
        let deep = |open: &str, inner: &str, close: &str| {
            format!("{}{inner}{}", open.repeat(250), close.repeat(250))
        };
        for (kind, text) in [
            (Avro, deep(r#"{"type":"array","items":"#, r#""int""#, "}")),
            (Json, deep(r#"{"not":"#, "{}", "}")),
            (Protobuf, deep("message M {", "", "}")),
        ] {
            let schema = Schema::parse(kind, &text, &[]).expect("it is within the limits");
            assert_eq!(schema.with_tags(&[], &[]).and_then(|it| it.tags()), Ok(Vec::new()));
            assert!(schema.codec().is_ok());
        }
        let fields: String =
            (1..2000).map(|number| format!("optional int32 f{number} = {number};")).collect();
        let wide = Schema::parse(
            Protobuf,
            &format!("message {} {{ {fields} }}", "M".repeat(100_000)),
            &[],
        );
        assert!(wide.expect("it is within the limits").tags().is_err_and(|error| error.is_limit()));
    });
}
