//! The shared suite, and other tests that need a replica set.
//! `conformance/services/connectors/run mongodb-suite` starts one and runs them.

use std::ops::Range;

use headwater_connect_data::{ConnectError, Record, SchemaAndValue, json};
use headwater_connector_api::suite::{SinkFixture, SourceFixture, check_sink, check_source};
use headwater_connector_api::{
    Context, FileAccess, Partition, Properties, PutContext, SinkConnector, SinkRecord,
    SourceConnector, SourceOffsets, SourceTask,
};
use mongodb::bson::{Bson, Document, doc};
use mongodb::{Client, Database};

use crate::extended_json::parse_document;
use crate::{DebeziumSource, MongoSink, MongoSource};

/// A test fixture: a dedicated MongoDB database with the collection `items`, and the connector
/// settings for it.
struct Items {
    database: Database,
    properties: Properties,
}

impl Items {
    /// Creates a test fixture with settings that work for both source connectors and the sink.
    async fn new(name: &str, more: &[(&str, &str)]) -> Self {
        let uri = std::env::var("MONGODB_URI").expect("MONGODB_URI is set");
        let client = Client::with_uri_str(&uri).await.expect("a client");
        let settings = [
            ("mongodb.connection.string", uri.as_str()),
            ("topic.prefix", "p"),
            ("database.include.list", name),
            ("connection.uri", &uri),
            ("database", name),
            ("collection", "items"),
            ("startup.mode", "copy_existing"),
            ("publish.full.document.only", "true"),
        ];
        let properties = settings
            .iter()
            .chain(more)
            .map(|(name, value)| (name.to_string(), value.to_string()))
            .collect();
        Self { database: client.database(name), properties }
    }

    async fn run(&self, command: Document) -> Document {
        let response = self.database.run_command(command).await.expect("a command succeeds");
        assert!(!response.contains_key("writeErrors"), "{response}");
        response
    }

    async fn insert(&self, documents: impl IntoIterator<Item = Document>) {
        self.run(doc! { "insert": "items", "documents": Vec::from_iter(documents) }).await;
    }

    async fn start(
        &self,
        connector: &dyn SourceConnector,
        offsets: &SourceOffsets,
    ) -> Box<dyn SourceTask> {
        let context = Context::new("test", 0, FileAccess::Unrestricted);
        connector.start(&self.properties, offsets, context).await.expect("a task starts")
    }
}

impl SourceFixture for Items {
    fn properties(&self) -> Properties {
        self.properties.clone()
    }

    async fn append(&mut self, ids: Range<u64>) {
        self.insert(ids.map(|id| doc! { "_id": id as i32, "n": id as i32 })).await;
    }

    fn id_of(&self, record: &Record) -> Option<u64> {
        let text = record.value.value.get("after").unwrap_or(&record.value.value).as_str()?;
        parse_document(text).ok()?.get_i32("n").ok()?.try_into().ok()
    }
}

impl SinkFixture for Items {
    fn properties(&self) -> Properties {
        self.properties.clone()
    }

    fn record(&self, id: u64) -> Record {
        Record::new("items", SchemaAndValue::NULL, SchemaAndValue::string(format!("{{_id: {id}}}")))
    }

    /// A record that the sink accepts but the MongoDB server rejects.
    fn bad_record(&self) -> Option<Record> {
        Some(Record::new("items", SchemaAndValue::NULL, SchemaAndValue::string("{_id: [1]}")))
    }

    fn is_idempotent(&self) -> bool {
        true
    }

    async fn stored(&mut self) -> Vec<u64> {
        let response = self.run(doc! { "distinct": "items", "key": "_id" }).await;
        response
            .get_array("values")
            .expect("values")
            .iter()
            .filter_map(Bson::as_i32)
            .map(|id| id as u64)
            .collect()
    }
}

/// Polls until a batch has records, and stores its offsets.
async fn next_records(task: &mut dyn SourceTask, offsets: &mut SourceOffsets) -> Vec<Record> {
    for _ in 0..240 {
        let batch = task.poll().await.expect("a poll succeeds");
        offsets.merge(batch.offsets);
        if !batch.records.is_empty() {
            return batch.records;
        }
    }
    panic!("no records arrive");
}

#[tokio::test]
#[ignore = "needs MongoDB"]
async fn the_connectors_pass_the_shared_suite() {
    check_source(&DebeziumSource, &mut Items::new("debezium", &[]).await).await;
    check_source(&MongoSource, &mut Items::new("native", &[]).await).await;
    check_sink(&MongoSink, &mut Items::new("sink", &[]).await).await;
}

#[tokio::test]
#[ignore = "needs MongoDB"]
async fn a_snapshot_continues_after_each_batch_across_types_of_id() {
    let items = Items::new("resumed", &[]).await;
    let ids = [
        Bson::Int32(1),
        Bson::Double(1.5),
        "$a".into(),
        "b".into(),
        doc! { "a": 1 }.into(),
        true.into(),
    ];
    items
        .insert(
            ids.into_iter()
                .zip(1..)
                .map(|(id, n)| doc! { "_id": id, "n": n, "padding": "x".repeat(600_000) }),
        )
        .await;
    for connector in [&DebeziumSource as &dyn SourceConnector, &MongoSource] {
        let mut offsets = SourceOffsets::new();
        let mut found = Vec::new();
        while found.len() < 6 {
            let records =
                next_records(&mut *items.start(connector, &offsets).await, &mut offsets).await;
            assert_eq!(records.len(), 1, "a poll is limited by bytes");
            found.extend(items.id_of(&records[0]));
        }
        assert_eq!(found, [1, 2, 3, 4, 5, 6]);
    }
}

#[tokio::test]
#[ignore = "needs MongoDB"]
async fn an_event_over_16_mib_arrives_whole() {
    let settings = [
        ("capture.mode", "change_streams_update_full_with_pre_image"),
        ("capture.mode.full.update.type", "post_image"),
    ];
    let items = Items::new("large", &settings).await;
    let mut offsets = SourceOffsets::new();
    items
        .run(doc! { "create": "items", "changeStreamPreAndPostImages": { "enabled": true } })
        .await;
    items.insert([doc! { "_id": 1, "n": 1, "padding": "x".repeat(9_000_000) }]).await;
    let mut task = items.start(&DebeziumSource, &offsets).await;
    next_records(&mut *task, &mut offsets).await;
    items
        .run(doc! { "update": "items", "updates": [{ "q": {}, "u": { "$set": { "n": 2 } } }] })
        .await;
    let event = next_records(&mut *task, &mut offsets).await.remove(0).value.value;
    for (field, n) in [("before", 1), ("after", 2)] {
        let text = event.get(field).and_then(|it| it.as_str()).unwrap_or_default();
        assert!(
            text.len() > 9_000_000 && text.starts_with(&format!(r#"{{"_id": 1,"n": {n},"#)),
            "{field}"
        );
    }
    items.insert([doc! { "n": 3 }]).await;
    let records =
        next_records(&mut *items.start(&DebeziumSource, &offsets).await, &mut offsets).await;
    assert_eq!(items.id_of(&records[0]), Some(3), "the offset is after the last fragment");
}

#[tokio::test]
#[ignore = "needs MongoDB"]
async fn a_stream_continues_after_its_collection_was_dropped() {
    let mut items = Items::new("dropped", &[]).await;
    let mut offsets = SourceOffsets::new();
    items.append(1..2).await;
    let mut task = items.start(&MongoSource, &offsets).await;
    next_records(&mut *task, &mut offsets).await;
    items.run(doc! { "drop": "items" }).await;
    items.append(2..3).await;
    assert_eq!(items.id_of(&next_records(&mut *task, &mut offsets).await[0]), Some(2));
}

#[tokio::test]
#[ignore = "needs MongoDB"]
async fn a_warning_names_the_topic_partition_and_offset_of_a_skipped_record() {
    let items = Items::new("skipped", &[("mongo.errors.tolerance", "data")]).await;
    items.run(doc! { "create": "items", "validator": { "n": 1 } }).await;
    let context = Context::new("test", 0, FileAccess::Unrestricted);
    let records =
        [(7, "not JSON"), (8, "{n: 1}"), (9, "{n: 2}")].map(|(offset, value)| SinkRecord {
            record: Record::new("items", SchemaAndValue::NULL, SchemaAndValue::string(value)),
            partition: Partition { topic: "consumed".into(), index: 2 },
            offset,
        });
    let mut task =
        MongoSink.start(&items.properties, context.clone()).await.expect("a task starts");
    task.put(&records, &mut PutContext::new(false)).await.expect("bad records are skipped");
    let warnings = context.report().warnings;
    assert!(
        warnings[0].starts_with("The record at offset 7 of consumed-2 was skipped"),
        "{warnings:?}"
    );
    assert!(
        warnings[1].starts_with("The record at offset 9 of consumed-2 was skipped"),
        "{warnings:?}"
    );
}

#[tokio::test]
#[ignore = "needs MongoDB"]
async fn a_document_keeps_the_field_of_an_unavailable_value() {
    const MARKED: &str = r#"{"n": "$n", "large": "__debezium_unavailable_value"}"#;
    let class = |name| format!("com.mongodb.kafka.connect.sink.{name}");

    for (setting, name) in [
        ("change.data.capture.handler", "cdc.debezium.rdbms.RdbmsHandler"),
        ("writemodel.strategy", "writemodel.strategy.ReplaceOneDefaultStrategy"),
        ("writemodel.strategy", "writemodel.strategy.UpdateOneDefaultStrategy"),
    ] {
        let ids = class("processor.id.strategy.FullKeyStrategy");
        let settings = [(setting, &*class(name)), ("document.id.strategy", &ids)];
        let items = Items::new("unavailable", &settings).await;
        let context = Context::new("test", 0, FileAccess::Unrestricted);
        let mut task = MongoSink.start(&items.properties, context.clone()).await.expect("a task");
        let mut put = async |id: i32, row: &str| {
            let event = format!(r#"{{"op": "u", "after": {row}}}"#);
            let text = if name.starts_with("cdc") { &event } else { row };
            let value = json::read(text, None, json::Options::default()).expect("JSON");
            let key = SchemaAndValue::string(format!("{{id: {id}}}"));
            let record = Record::new("items", key, SchemaAndValue::schemaless(value));
            let partition = Partition { topic: "items".into(), index: 0 };
            let records = [SinkRecord { record, partition, offset: 0 }];
            task.put(&records, &mut PutContext::new(false)).await.expect("a put");
        };

        put(1, r#"{"n": "old", "large": "kept"}"#).await;
        put(1, MARKED).await;
        let collection = items.database.collection::<Document>("items");
        let stored = collection.find_one(doc! {}).await.expect("a query");
        assert_eq!(stored, Some(doc! { "_id": { "id": 1 }, "n": "$n", "large": "kept" }), "{name}");
        assert!(context.open_gaps().is_empty(), "{name}");

        put(2, MARKED).await;
        assert_eq!(context.open_gaps()[0].gap.kind, "unavailable-value", "{name}");
        items.run(doc! { "dropDatabase": 1 }).await;
    }
}

/// Polls a task until it has `count` gaps, and returns their kinds and subjects.
async fn await_gaps(task: &mut dyn SourceTask, context: &Context, count: usize) -> Vec<String> {
    for _ in 0..100 {
        if context.open_gaps().len() < count {
            task.poll().await.expect("a poll");
        }
    }
    let gaps = context.open_gaps().into_iter().map(|it| it.gap);
    let mut gaps = Vec::from_iter(gaps.map(|it| format!("{} {}", it.kind, it.subject.name())));
    gaps.sort();
    gaps
}

#[tokio::test]
#[ignore = "needs MongoDB"]
async fn changes_without_a_record_for_each_document_are_gaps() {
    let settings = [
        ("snapshot.mode", "no_data"),
        ("startup.mode", "latest"),
        ("collection.exclude.list", "gaps.staging"),
        ("cursor.oversize.handling.mode", "skip"),
        ("cursor.oversize.skip.threshold", "100"),
    ];
    let items = Items::new("gaps", &settings).await;
    let of_debezium =
        ["missed-changes gaps.items", "missed-changes gaps.other", "skipped-document gaps.items"];
    let connectors: [(&dyn SourceConnector, &[&str]); 2] =
        [(&DebeziumSource, &of_debezium), (&MongoSource, &of_debezium[..1])];

    for (connector, expected) in connectors {
        let context = Context::new("test", 0, FileAccess::Unrestricted);
        let offsets = SourceOffsets::default();
        let task = connector.start(&items.properties, &offsets, context.clone()).await;
        let mut task = task.expect("a task starts");

        items.insert([doc! { "text": "x".repeat(200) }]).await;
        items.run(doc! { "create": "staging" }).await;
        let admin = items.database.client().database("admin");
        let rename = doc! { "renameCollection": "gaps.staging", "to": "gaps.other" };
        admin.run_command(rename).await.expect("a rename");
        items.run(doc! { "dropDatabase": 1 }).await;

        assert_eq!(await_gaps(&mut *task, &context, expected.len()).await, expected);
    }
}

#[tokio::test]
#[ignore = "needs MongoDB"]
async fn a_snapshot_in_place_of_the_stored_position_is_a_gap() {
    let mut items = Items::new("repeated", &[]).await;
    items.append(0..1).await;
    let mut offsets = SourceOffsets::default();
    let mut task = items.start(&DebeziumSource, &offsets).await;
    next_records(&mut *task, &mut offsets).await;
    items.append(1..2).await;
    next_records(&mut *task, &mut offsets).await;
    drop(task);

    for (mode, expected) in [("initial", None), ("always", Some("missed-deletes"))] {
        items.properties.insert("snapshot.mode".to_owned(), mode.to_owned());
        let context = Context::new("test", 0, FileAccess::Unrestricted);
        DebeziumSource.start(&items.properties, &offsets, context.clone()).await.expect("a task");
        let kinds = Vec::from_iter(context.open_gaps().into_iter().map(|it| it.gap.kind));
        assert_eq!(kinds, Vec::from_iter(expected), "{mode}");
    }
}

/// The `n` of the next two documents, or the message with which the task fails.
async fn next_two(
    items: &Items,
    connector: &dyn SourceConnector,
    offsets: &SourceOffsets,
) -> Result<Vec<u64>, ConnectError> {
    let mut task = items.start(connector, offsets).await;
    let mut found = Vec::new();
    for _ in 0..240 {
        found.extend(task.poll().await?.records.iter().filter_map(|it| items.id_of(it)));
        if found.len() >= 2 {
            break;
        }
    }
    Ok(found)
}

#[tokio::test]
#[ignore = "needs MongoDB"]
async fn an_update_has_its_own_document_unless_a_setting_asks_for_a_lookup() {
    const FILTER: &str = "[{$match: {'fullDocument.n': {$gt: 0}}}]";
    let update =
        |n: i32| doc! { "update": "items", "updates": [{ "q": {}, "u": { "$set": { "n": n } } }] };
    let classes: [(&dyn SourceConnector, _, _); 2] = [
        (&DebeziumSource, "capture.mode.full.update.type", "lookup"),
        (&MongoSource, "change.stream.full.document", "updateLookup"),
    ];

    for (connector, setting, lookup) in classes {
        let mut items = Items::new(lookup, &[]).await;
        let (defaults, mut offsets) = (items.properties.clone(), SourceOffsets::new());
        items.append(1..2).await;
        next_records(&mut *items.start(connector, &offsets).await, &mut offsets).await;

        let images = |are_enabled: bool| {
            doc! { "collMod": "items", "changeStreamPreAndPostImages": { "enabled": are_enabled } }
        };
        for command in [images(true), update(2), update(3)] {
            items.run(command).await;
        }
        let mut task = items.start(connector, &offsets).await;
        let mut found = Vec::new();
        while found.len() < 2 {
            let records = next_records(&mut *task, &mut offsets).await;
            found.extend(records.iter().filter_map(|it| items.id_of(it)));
        }
        assert_eq!(found, [2, 3]);

        for command in [images(false), update(4), update(5)] {
            items.run(command).await;
        }
        for pipeline in ["[]", FILTER] {
            let settings = ["pipeline", "cursor.pipeline"].map(|it| (it.into(), pipeline.into()));
            items.properties.extend(settings);
            let error = next_two(&items, connector, &offsets).await.expect_err(pipeline);
            assert!(error.message().contains(&format!("{setting}={lookup}")), "{error}");
        }

        items.properties = defaults;
        items.properties.insert(setting.to_owned(), lookup.to_owned());
        assert_eq!(next_two(&items, connector, &offsets).await, Ok(vec![5, 5]));
    }
}

#[tokio::test]
#[ignore = "needs MongoDB"]
async fn a_topic_of_documents_loses_a_delete_only_if_a_setting_says_so() {
    const SETTING: &str = "publish.full.document.only.tombstone.on.delete";
    let mut items = Items::new("deleted", &[]).await;
    let mut offsets = SourceOffsets::new();
    items.append(1..2).await;
    next_records(&mut *items.start(&MongoSource, &offsets).await, &mut offsets).await;
    items.run(doc! { "delete": "items", "deletes": [{ "q": {}, "limit": 0 }] }).await;
    items.append(2..4).await;

    let error = next_two(&items, &MongoSource, &offsets).await.expect_err("the task fails");
    assert!(!error.is_retriable() && error.message().contains(SETTING), "{error}");

    items.properties.insert(SETTING.to_owned(), "false".to_owned());
    assert_eq!(next_two(&items, &MongoSource, &offsets).await, Ok(vec![2, 3]));
}
