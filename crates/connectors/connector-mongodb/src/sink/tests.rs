//! Tests of records that the MongoDB sink must not write unchanged. The comparison tests against
//! the Java sink do not cover these cases.

use headwater_connect_data::{
    Properties, Record, Result, SchemaAndValue, SchemaBuilder, SchemaType, Struct, Value,
};
use headwater_connector_api::{Context, FileAccess, Partition, SinkRecord};

use super::settings::Settings;
use crate::extended_json::{Mode, Style};

const PARTIAL_VALUE: [(&str, &str); 4] = [
    (
        "document.id.strategy",
        "com.mongodb.kafka.connect.sink.processor.id.strategy.PartialValueStrategy",
    ),
    ("value.projection.type", "AllowList"),
    ("value.projection.list", "k"),
    (
        "writemodel.strategy",
        "com.mongodb.kafka.connect.sink.writemodel.strategy.DeleteOneBusinessKeyStrategy",
    ),
];

fn settings(pairs: &[(&str, &str)]) -> Result<Settings, String> {
    let properties: Properties = [("database", "d")]
        .iter()
        .chain(pairs)
        .map(|(name, value)| (name.to_string(), value.to_string()))
        .collect();
    Settings::parse(&properties, &Context::new("test", 0, FileAccess::Unrestricted))
        .map_err(|problem| problem.setting)
}

fn statements(pairs: &[(&str, &str)], value: &str) -> Result<Vec<String>> {
    statements_of(pairs, "not JSON", SchemaAndValue::string(value))
}

fn statements_of(pairs: &[(&str, &str)], key: &str, value: SchemaAndValue) -> Result<Vec<String>> {
    let record = Record::new("a.b", SchemaAndValue::string(key), value);
    let record =
        SinkRecord { record, partition: Partition { topic: "a.b".into(), index: 0 }, offset: 0 };
    let (_, writes) = settings(pairs).expect("valid settings").of_topic("a.b")?.writes(&record)?;
    writes.iter().map(|write| Style::spaced(Mode::Relaxed).document(&write.statement)).collect()
}

#[test]
fn nothing_in_a_record_becomes_an_operator() {
    let written = statements(&[], r#"{"_id": {"$ne": null}}"#);
    assert_eq!(
        written,
        Ok(vec![r#"{"q": {"_id": {"$eq": {"$ne": null}}}, "u": {}, "upsert": true}"#.to_owned()])
    );
    assert!(statements(&[], r#"{"_id": 1, "$set": {"a": 1}}"#).is_err());
    assert!(statements(&PARTIAL_VALUE, r#"{"k": /./}"#).is_ok_and(|it| it[0].contains("$eq")));
    assert!(
        statements(&PARTIAL_VALUE, r#"{"other": 1}"#).is_err(),
        "an empty key would match any document"
    );
}

#[test]
fn an_update_truncates_arrays_before_it_sets_their_items() {
    let handler = [(
        "topic.override.a.b.change.data.capture.handler",
        "com.mongodb.kafka.connect.sink.cdc.mongodb.ChangeStreamHandler",
    )];
    let event = "{operationType: 'update', documentKey: {_id: 1}, fullDocument: null, \
                 updateDescription: {updatedFields: {'a.0': 5}, removedFields: [], \
                 truncatedArrays: [{field: 'a', newSize: 2}]}}";
    let expected = [r#"{"$push": {"a": {"$each": [], "$slice": 2}}}"#, r#"{"$set": {"a.0": 5}}"#];
    let expected =
        expected.map(|update| format!(r#"{{"q": {{"_id": 1}}, "u": {update}, "upsert": false}}"#));
    assert_eq!(statements(&handler, event), Ok(expected.to_vec()));
}

#[test]
fn a_null_is_kept_even_if_its_field_has_a_default() -> Result<()> {
    let tier = SchemaBuilder::new(SchemaType::Int32).optional().default_value(3).build();
    let schema = SchemaBuilder::structure().field("tier", tier).build();
    let written = statements_of(&[], "", Struct::from_values(schema, vec![Value::Null]).into())?;
    assert!(written[0].contains(r#""u": {"tier": null}"#), "{written:?}");
    Ok(())
}

#[test]
fn a_debezium_tombstone_deletes_without_its_delete_event() -> Result<()> {
    for (class, key, id) in [
        ("rdbms.RdbmsHandler", "{id: 7}", r#"{"id": 7}"#),
        ("mongodb.MongoDbHandler", "{id: '7'}", "7"),
    ] {
        let class = format!("com.mongodb.kafka.connect.sink.cdc.debezium.{class}");
        let handler = ("change.data.capture.handler", class.as_str());
        assert_eq!(
            statements_of(&[handler], key, SchemaAndValue::NULL)?,
            [format!(r#"{{"q": {{"_id": {id}}}, "limit": 1}}"#)]
        );
        assert!(statements_of(&[handler], "not JSON", SchemaAndValue::NULL)?.is_empty());

        let mapper = "com.mongodb.kafka.connect.sink.namespace.mapping.FieldPathNamespaceMapper";
        let field = ("namespace.mapper.value.collection.field", "source.table");
        let routed = [handler, ("namespace.mapper", mapper), field];
        assert!(statements_of(&routed, key, SchemaAndValue::NULL)?.is_empty());
    }
    Ok(())
}

#[test]
fn settings_that_cannot_work_are_refused_by_name() {
    for (name, value) in [
        ("delete.on.null.values", "true"),
        ("csfle.enabled", "true"),
        ("field.value.transformer", "com.example.Custom"),
        ("topic.override.t.connection.uri", "mongodb://other"),
        ("writemodel.strategy", "com.example.Custom"),
        ("connection.ssl.truststore", "a.jks"),
    ] {
        assert_eq!(settings(&[(name, value)]).err().as_deref(), Some(name));
    }
}

#[test]
fn a_put_is_acknowledged_only_where_the_written_records_are_a_prefix() {
    assert_eq!(super::task::prefixes(&[0, 0, 2, 1, 4]), [None, Some(1), None, Some(3), Some(5)]);
}

#[test]
fn the_task_skips_bad_records_only_if_the_worker_would_fail_and_no_dead_letters_are_expected() {
    let skips = |other| {
        settings(&[("mongo.errors.tolerance", "all"), other]).map(|it| it.skips_bad_records)
    };
    assert_eq!(skips(("errors.tolerance", "none")), Ok(true));
    assert_eq!(skips(("errors.tolerance", "all")), Ok(false));
    assert_eq!(
        skips(("errors.deadletterqueue.topic.name", "dead")),
        Err("mongo.errors.tolerance".to_owned())
    );
}
