//! Tests what becomes of a null in a field that has a default.

use crate::differences::last;

const ROW: &str = r#"{"type":"struct","optional":true,"fields":[{"field":"id","type":"int32"},{"field":"plan","type":"string","optional":true,"default":"free"}]}"#;
const NULL_PLAN: &str = r#"{"id":1,"plan":null}"#;
const JSON: &str = "converter Json schemas.enable=false";

#[test]
fn json_keeps_a_null_unless_the_setting_is_true_or_it_is_in_a_key() {
    for (settings, plan) in [
        ("", "null"),
        ("replace.null.with.default=true", "\"free\""),
        ("converter.type=key", "\"free\""),
        ("converter.type=key; replace.null.with.default=false", "null"),
    ] {
        let written =
            last(&[&format!("{JSON}; {settings}"), &format!("write {ROW} => {NULL_PLAN}")]);
        assert_eq!(written, format!(r#"{{"id":1,"plan":{plan}}}"#), "{settings}");

        let read = format!(r#"read {{"schema":{ROW},"payload":{NULL_PLAN}}}"#);
        let read = last(&[&format!("converter Json {settings}"), &read]);
        assert!(read.ends_with(&format!("(1i32, {plan})")), "{settings}: {read}");
    }
}

#[test]
fn an_absent_member_and_a_required_field_get_the_default() {
    let read = |settings: &str, schema: &str, payload: &str| {
        let read = format!(r#"read {{"schema":{schema},"payload":{payload}}}"#);
        last(&[&format!("converter Json {settings}"), &read])
    };
    let required = ROW.replace(r#""optional":true,"default""#, r#""default""#);
    assert!(read("", ROW, r#"{"id":1}"#).ends_with(r#"(1i32, "free")"#));
    assert!(read("", &required, NULL_PLAN).ends_with(r#"(1i32, "free")"#));

    let never = "replace.null.with.default=false";
    assert!(read(never, ROW, r#"{"id":1}"#).ends_with("(1i32, null)"));
    assert!(read(never, &required, NULL_PLAN).contains("Invalid null value"));
}

#[test]
fn a_streamed_event_is_marked_as_no_snapshot_and_another_enum_stays_null() {
    let markers =
        "true,first,first_in_data_collection,last_in_data_collection,last,false,incremental";
    for (allowed, expected) in [(markers, "\"false\""), ("true,false", "null")] {
        let field = format!(
            r#"{{"field":"snapshot","type":"string","optional":true,"default":"false","name":"io.debezium.data.Enum","parameters":{{"allowed":"{allowed}"}}}}"#
        );
        let write = format!(r#"write {{"type":"struct","fields":[{field}]}} => {{}}"#);
        assert_eq!(last(&[JSON, &write]), format!(r#"{{"snapshot":{expected}}}"#));
    }
}

#[test]
fn transforms_keep_a_null_unless_the_setting_is_true() {
    let after = ROW.replacen('{', r#"{"field":"after","#, 1);
    let before = ROW.replacen('{', r#"{"field":"before","#, 1);
    let event = format!(
        r#"{{"type":"struct","name":"t.Envelope","fields":[{before},{after},{{"field":"op","type":"string"}}]}} => {{"after":{NULL_PLAN},"op":"c"}}"#
    );
    let row = format!("{ROW} => {NULL_PLAN}");

    for (transform, value) in [
        ("Cast$Value spec=id:int64", &row),
        ("ExtractField$Value field=plan", &row),
        ("Flatten$Value delimiter=_", &row),
        ("HeaderFrom$Value fields=id; headers=id; operation=move", &row),
        ("InsertField$Value topic.field=topic", &row),
        ("MaskField$Value fields=id", &row),
        ("ReplaceField$Value exclude=id", &row),
        ("SetSchemaMetadata$Value schema.name=a", &row),
        ("ExtractNewRecordState delete.tombstone.handling.mode=rewrite", &event),
    ] {
        for (setting, is_replaced) in [("", false), ("replace.null.with.default=true", true)] {
            let transform = format!("transform {transform}; {setting}");
            let output = last(&[&transform, &format!("apply value={value}")]);
            let (_, values) = output.split_once(" => ").expect(&output);
            assert_eq!(values.contains("free"), is_replaced, "{transform}: {output}");
        }
    }
}

#[test]
fn a_transform_gives_a_row_the_same_key_as_in_java() {
    let apply = format!("apply key={ROW} => {NULL_PLAN}; value={ROW} => {NULL_PLAN}");
    for (transform, key) in
        [("ValueToKey fields=plan", "(\"free\")"), ("ExtractField$Key field=plan", "\"free\"")]
    {
        let output = last(&[&format!("transform {transform}"), &apply]);
        assert!(output.contains(&format!("=> {key}\nvalue ")), "{output}");
        assert!(output.ends_with("(1i32, null)"), "{output}");
    }
}

#[test]
fn an_outbox_event_keeps_a_null_payload() {
    let columns = r#"{"field":"id","type":"string"},{"field":"aggregatetype","type":"string"},{"field":"aggregateid","type":"string"},{"field":"payload","type":"string","optional":true,"default":"{}"}"#;
    let apply = format!(
        r#"apply value={{"type":"struct","name":"t.Envelope","fields":[{{"field":"after","type":"struct","fields":[{columns}]}},{{"field":"op","type":"string"}}]}} => {{"after":{{"id":"1","aggregatetype":"a","aggregateid":"k"}},"op":"c"}}"#
    );
    for (setting, payload) in [("", "null"), ("replace.null.with.default=true", "\"{}\"")] {
        let output = last(&[&format!("transform EventRouter {setting}"), &apply]);
        assert!(output.contains(&format!("=> {payload}\nheader id")), "{output}");
    }
}
