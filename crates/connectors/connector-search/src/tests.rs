//! Tests the search sink against a mock server, for failures that cannot be triggered on a real
//! one. `conformance/services/connectors` tests against OpenSearch.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use headwater_connect_data::{
    BigDecimal, ErrorKind, Record, Schema, SchemaAndValue, SchemaBuilder, Struct, Value,
};
use headwater_connector_api::suite::{
    Faults, FaultySinkFixture, SinkFixture, check_sink, check_sink_under_faults,
};
use headwater_connector_api::{FileAccess, Partition, PutContext, PutHost, SinkRecord, TopicInfo};
use headwater_http_client::test_server::{Reply, Request, TestServer};
use serde_json::{Value as Json, json};

use super::*;

/// A mock search cluster with one index.
#[derive(Default)]
struct Mock {
    mappings: Option<Json>,
    documents: BTreeMap<String, Json>,
    versions: BTreeMap<String, i64>,
    /// The HTTP status and error (`TYPE` or `TYPE:REASON`) that the mock returns for each of the
    /// next bulk items. Status 0 injects no fault.
    faults: VecDeque<(u16, &'static str)>,
    max_request_bytes: Option<usize>,
    bulks: Vec<String>,
    request_faults: Faults,
}

impl Mock {
    fn handle(&mut self, request: Request) -> Reply {
        match (&*request.method, &*request.target, &mut self.mappings) {
            ("GET", "/", _) => Reply::new(200, json!({"version": {"number": "8.15.0"}})),
            ("GET", "/items/_mapping", None) => Reply::new(404, "{}"),
            ("GET", "/items/_mapping", Some(mappings)) => {
                Reply::new(200, json!({"items": {"mappings": mappings}}))
            }
            ("PUT", "/items", mappings) => Reply::new(200, mappings.insert(json!({}))),
            ("PUT", "/items/_mapping", Some(Json::Object(mappings))) => {
                mappings.append(&mut serde_json::from_str(&request.body).expect("valid JSON"));
                Reply::new(200, "{}")
            }
            _ if self.max_request_bytes.is_some_and(|max| request.body.len() > max) => {
                Reply::new(413, "")
            }
            _ => {
                assert!(request.target.starts_with("/_bulk?"), "{request:?}");
                if let Some(status) = self.request_faults.next_status() {
                    return Reply::new(status, "");
                }

                let mut lines = request
                    .body
                    .lines()
                    .map(|line| serde_json::from_str::<Json>(line).expect("valid JSON"));
                let mut items = Vec::new();
                while let Some(action) = lines.next() {
                    let (name, action) = action
                        .as_object()
                        .expect("an object")
                        .iter()
                        .next()
                        .expect("it is not empty");
                    let (status, kind) =
                        self.apply(action, if name == "delete" { None } else { lines.next() });

                    let stored =
                        action["_id"].as_str().and_then(|id| self.versions.get(id)).unwrap_or(&1);
                    let conflict =
                        format!("version conflict, current version [{stored}] is higher or equal");
                    let (kind, reason) = kind.split_once(':').unwrap_or((kind, &conflict));
                    items.push(json!({
                        name: {"status": status, "error": {"type": kind, "reason": reason}}
                    }));
                }

                self.bulks.push(request.body);
                Reply::new(200, json!({"items": items}))
            }
        }
    }

    fn apply(&mut self, action: &Json, document: Option<Json>) -> (u16, &'static str) {
        if let Some(fault) = self.faults.pop_front().filter(|fault| fault.0 != 0) {
            return fault;
        }
        let id = action["_id"].as_str().expect("a string").to_owned();
        if document.as_ref().is_some_and(|document| document["n"].is_string()) {
            return (400, "mapper_parsing_exception");
        }
        if let Some(version) = action["version"].as_i64() {
            if self.versions.get(&id).is_some_and(|stored| *stored >= version) {
                return (409, "version_conflict_engine_exception");
            }
            self.versions.insert(id.clone(), version);
        }
        match document {
            Some(document) => self
                .documents
                .insert(id, document.get("doc").unwrap_or(&document).clone())
                .map_or((201, ""), |_| (200, "")),
            None => self.documents.remove(&id).map_or((404, ""), |_| (200, "")),
        }
    }
}

struct Fixture {
    server: TestServer<Mock>,
    context: Context,
}

fn record(key: &str, value: impl Into<Value>) -> Record {
    Record::new("Items", SchemaAndValue::string(key), SchemaAndValue::schemaless(value))
}

impl SinkFixture for Fixture {
    fn properties(&self) -> Properties {
        let settings = [
            (URL, self.server.url()),
            ("retry.backoff.ms", "0"),
            ("batch.size", "30"),
            ("behavior.on.null.values", "delete"),
        ];
        settings.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
    }

    fn record(&self, id: u64) -> Record {
        record(&id.to_string(), json!({"n": id}).to_string())
    }

    fn bad_record(&self) -> Option<Record> {
        Some(record("bad", r#"{"n":"text"}"#))
    }

    fn is_idempotent(&self) -> bool {
        true
    }

    async fn stored(&mut self) -> Vec<u64> {
        self.numbers()
    }
}

impl Fixture {
    async fn new() -> Self {
        let server = TestServer::start(Mock::default(), Mock::handle).await;
        Self { server, context: Context::new("test", 0, FileAccess::Unrestricted) }
    }

    async fn task(&self, settings: &[(&str, &str)]) -> Box<dyn SinkTask> {
        let mut properties = self.properties();
        properties
            .extend(settings.iter().map(|&(name, value)| (name.to_owned(), value.to_owned())));
        ELASTICSEARCH_SINK
            .start(&properties, self.context.clone())
            .await
            .expect("the call succeeds")
    }

    fn numbers(&self) -> Vec<u64> {
        self.server
            .state()
            .documents
            .values()
            .map(|document| document["n"].as_u64().expect("a number"))
            .collect()
    }
}

/// A mock Connect worker that reports end offset 100 for every partition.
#[derive(Debug)]
struct HundredRecords;

#[async_trait]
impl PutHost for HundredRecords {
    fn is_interrupted(&self) -> bool {
        false
    }

    async fn end_offset(&self, _: &Partition) -> Result<i64> {
        Ok(100)
    }
}

/// Puts records with offsets from `first`, and returns the indexes of the bad ones.
async fn put(
    task: &mut Box<dyn SinkTask>,
    first: i64,
    records: impl IntoIterator<Item = Record>,
) -> Result<Vec<usize>> {
    let partition = Partition { topic: "Items".into(), index: 2 };
    let records = records.into_iter().zip(first..).map(|(record, offset)| SinkRecord {
        record,
        partition: partition.clone(),
        offset,
    });
    let mut bad = PutContext::new(true).with_host(Arc::new(HundredRecords));
    task.put(&Vec::from_iter(records), &mut bad).await?;
    Ok(bad.iter().map(|(index, _)| index).collect())
}

#[tokio::test]
async fn it_passes_the_shared_suite() {
    check_sink(&ELASTICSEARCH_SINK, &mut Fixture::new().await).await;
}

#[tokio::test]
async fn a_repeated_item_does_not_undo_a_later_one_of_its_document() {
    let fixture = Fixture::new().await;
    fixture.server.state().faults = [(429, ""), (0, ""), (503, ""), (0, ""), (0, "")].into();
    let records = [
        ("a", Some(r#"{"n":1}"#)),
        ("a", Some(r#"{"n":2}"#)),
        ("b", Some(r#"{"n":3}"#)),
        ("b", None),
        ("c", None),
    ];
    let mut task = fixture.task(&[("write.method", "upsert")]).await;
    assert_eq!(
        put(&mut task, 0, records.map(|(key, value)| record(key, value)))
            .await
            .expect("the call succeeds"),
        [0; 0]
    );
    assert_eq!(fixture.numbers(), [2]);
}

#[tokio::test]
async fn only_the_fault_of_a_record_makes_it_bad() {
    let fixture = Fixture::new().await;
    let mut task = fixture.task(&[("max.retries", "0")]).await;

    for (fault, kind) in [
        ((403, "cluster_block_exception"), ErrorKind::Retriable),
        ((400, "index_closed_exception"), ErrorKind::Retriable),
        ((429, "rejected_execution_exception"), ErrorKind::Retriable),
        ((400, "validation_exception"), ErrorKind::Retriable),
        (
            (400, "illegal_argument_exception:no write index is defined for alias"),
            ErrorKind::Retriable,
        ),
        ((403, "security_exception"), ErrorKind::Fatal),
    ] {
        fixture.server.state().faults = [fault].into();
        assert_eq!(
            put(&mut task, 0, [fixture.record(1)]).await.expect_err("the call fails").kind(),
            kind,
            "{fault:?}"
        );
    }

    fixture.server.state().max_request_bytes = Some(300);
    let routed = Record { topic: "a,*".into(), ..fixture.record(9) };
    let large = record("large", json!({"n": 9, "text": "x".repeat(300)}).to_string());
    let invalid = [
        record("", "{}"),
        record(&"k".repeat(513), "{}"),
        record("k", "{}\n{}"),
        record("k", 7),
        routed,
        large,
    ];
    let records = invalid
        .into_iter()
        .chain((1..6).map(|id| fixture.record(id)))
        .chain([record("6", "{\"n\":\r\n6}")]);

    assert_eq!(put(&mut task, 0, records).await.expect("the call succeeds"), [0, 1, 2, 3, 4, 5]);
    assert_eq!(fixture.numbers(), [1, 2, 3, 4, 5, 6]);
}

#[tokio::test]
async fn a_replay_is_counted_and_a_recreated_or_repartitioned_topic_wins() {
    let fixture = Fixture::new().await;
    fixture.server.state().mappings = Some(json!({"_meta": {"owner": "shop"}}));
    // Each step has the topic id, the partition count, the record's offset, and the value expected
    // in the index afterwards.
    let steps = [("A", 1, 50, 0), ("A", 1, 49, 0), ("B", 1, 7, 2), ("B", 1, 6, 2), ("B", 2, 0, 4)];
    for (n, (id, partitions, offset, stored)) in steps.into_iter().enumerate() {
        let mut task = fixture.task(&[]).await;
        task.set_topic(TopicInfo { name: "Items".to_owned(), id: id.to_owned(), partitions });
        assert_eq!(
            put(&mut task, offset, [record("k", json!({"n": n}).to_string())])
                .await
                .expect("the call succeeds"),
            [0; 0]
        );
        assert_eq!(fixture.numbers(), [stored]);
    }
    let report = fixture.context.report();
    assert_eq!((report.gauges["version_conflicts"], report.warnings.len()), (2, 2));
    assert_eq!(
        fixture.server.state().mappings.as_ref().expect("the index exists")["_meta"]["owner"],
        "shop"
    );
}

#[tokio::test]
async fn a_schema_gives_the_mapping_even_after_a_tombstone() {
    let fixture = Fixture::new().await;
    let schema = SchemaBuilder::structure()
        .field("price", SchemaBuilder::decimal(2).build())
        .field("day", SchemaBuilder::date().build())
        .field(
            "names",
            SchemaBuilder::map(SchemaBuilder::time().build(), Schema::string()).build(),
        );
    let price: BigDecimal = "12345678901234567.89".parse().expect("a number");
    let value = Struct::from_values(
        schema.build(),
        vec![price.into(), Value::Date(19_724), Value::Map(vec![(Value::Time(1), "a".into())])],
    );
    let typed = Record { value: value.into(), ..record("k", Value::Null) };
    put(&mut fixture.task(&[]).await, 0, [record("k", Value::Null), typed])
        .await
        .expect("the call succeeds");
    let mock = fixture.server.state();
    assert!(mock.bulks[0].ends_with(
        "{\"price\":12345678901234567.89,\"day\":\"2024-01-02\",\"names\":[{\"key\":1,\"value\":\"a\"}]}\n"
    ));
    let expected =
        json!({"price": {"type": "double"}, "day": {"type": "date"}, "names": {"type": "object"}});
    assert_eq!(mock.mappings.as_ref().expect("the index exists")["properties"], expected);
}

#[tokio::test]
async fn a_data_stream_gets_a_timestamp_and_the_position_as_id() {
    let fixture = Fixture::new().await;
    let stream = [
        ("data.stream.type", "LOGS"),
        ("data.stream.dataset", "app"),
        ("data.stream.timestamp.field", "at"),
    ];
    let mut task = fixture
        .task(
            &[&stream[..], &[("key.ignore", "true"), ("behavior.on.null.values", "ignore")]]
                .concat(),
        )
        .await;
    put(
        &mut task,
        5,
        [r#"{"at":1}"#, "{}"].map(|value| Record { timestamp_ms: Some(2), ..record("k", value) }),
    )
    .await
    .expect("the call succeeds");
    let action =
        |offset| format!(r#"{{"create":{{"_index":"logs-app-items","_id":"Items+2+{offset}"}}}}"#);
    let expected = format!(
        "{}\n{{\"@timestamp\":1,\"at\":1}}\n{}\n{{\"@timestamp\":2}}\n",
        action(5),
        action(6)
    );
    assert_eq!(fixture.server.state().bulks, [expected]);
}

impl FaultySinkFixture for Fixture {
    fn set_faults(&mut self, faults: Faults) {
        self.server.state().request_faults = faults;
    }
}

#[tokio::test]
async fn it_repeats_nothing_under_faults() {
    check_sink_under_faults(&ELASTICSEARCH_SINK, &mut Fixture::new().await).await;
}

#[tokio::test]
async fn a_version_that_the_partition_has_not_written_is_superseded() {
    let foreign = json!({"properties": {}});
    let ours = json!({
        "_meta": {"headwater": {"epoch": 0, "topics": {"Items": {"id": "A", "partitions": 3}}}}
    });
    let mut inherited = ours.clone();
    inherited["_meta"]["headwater"]["inherited"] = true.into();

    for (mappings, version) in
        [(&foreign, 5000), (&foreign, 50), (&foreign, 3 << 48), (&ours, 100), (&inherited, 50)]
    {
        let fixture = Fixture::new().await;
        *fixture.server.state() = Mock {
            mappings: Some(mappings.clone()),
            documents: ["a", "b"].map(|id| (id.to_owned(), json!({"n": 0}))).into(),
            versions: ["a", "b"].map(|id| (id.to_owned(), version)).into(),
            ..Mock::default()
        };

        for conflicts in [None, Some(&2)] {
            let mut task = fixture.task(&[]).await;
            task.set_topic(TopicInfo {
                name: "Items".to_owned(),
                id: "A".to_owned(),
                partitions: 3,
            });

            assert_eq!(
                put(&mut task, 0, [record("a", r#"{"n":1}"#), record("b", Value::Null)]).await,
                Ok(vec![])
            );
            assert_eq!(fixture.numbers(), [1], "{mappings} {version}");
            assert_eq!(fixture.context.report().gauges.get("version_conflicts"), conflicts);
        }
    }
}

#[tokio::test]
async fn a_repeated_id_in_a_data_stream_is_a_dead_letter_or_a_warning() {
    for (tolerance, bad, warnings) in [("all", vec![0], 0), ("none", vec![], 1)] {
        let fixture = Fixture::new().await;
        fixture.server.state().faults = [(409, "version_conflict_engine_exception")].into();
        let settings = [
            ("data.stream.type", "logs"),
            ("data.stream.dataset", "app"),
            ("behavior.on.null.values", "ignore"),
            ("errors.tolerance", tolerance),
        ];
        assert_eq!(put(&mut fixture.task(&settings).await, 0, [fixture.record(1)]).await, Ok(bad));
        assert_eq!(fixture.context.report().warnings.len(), warnings);
    }
}

#[tokio::test]
async fn the_index_map_names_the_index_of_a_topic() {
    let fixture = Fixture::new().await;
    let mut task = fixture.task(&[("topic.index.map", "a:b, orders : Items")]).await;
    assert_eq!(
        put(&mut task, 0, [Record { topic: "orders".into(), ..fixture.record(1) }]).await,
        Ok(vec![])
    );
    assert!(fixture.server.state().bulks[0].contains(r#""_index":"items""#));
    for invalid in ["orders", "orders:", "orders:a*", "orders:_all"] {
        let mut properties = fixture.properties();
        properties.insert("topic.index.map".to_owned(), invalid.to_owned());
        assert_eq!(
            ELASTICSEARCH_SINK.validate(&properties, &fixture.context)[0].setting,
            "topic.index.map"
        );
    }
}

#[tokio::test]
async fn a_warning_names_the_topic_partition_and_offset_of_a_skipped_record() {
    let fixture = Fixture::new().await;
    let mut task = fixture.task(&[("behavior.on.malformed.documents", "warn")]).await;
    let records = [fixture.record(1), fixture.bad_record().expect("a malformed document")];
    assert_eq!(put(&mut task, 7, records).await, Ok(vec![]));
    let warnings = fixture.context.report().warnings;
    assert!(
        warnings[0].starts_with("The record at offset 8 of Items-2 was skipped. "),
        "{warnings:?}"
    );
}

#[tokio::test]
async fn an_id_in_two_partitions_is_a_gap_unless_the_topic_has_grown() -> Result<()> {
    for (partitions, expected) in [(3, "shared-ids"), (4, "keys-moved")] {
        let fixture = Fixture::new().await;
        let mut task = fixture.task(&[]).await;
        let topic = |partitions| TopicInfo { name: "Items".into(), id: "x".into(), partitions };
        task.set_topic(topic(3));
        put(&mut task, 50, [fixture.record(1), fixture.record(1)]).await?;
        assert!(fixture.context.gaps().is_empty());

        task.set_topic(topic(partitions));
        let partition = Partition { topic: "Items".into(), index: 0 };
        let moved = SinkRecord { record: record("1", r#"{"n":2}"#), partition, offset: 7 };
        task.put(&[moved], &mut PutContext::new(true).with_host(Arc::new(HundredRecords))).await?;
        let kinds = Vec::from_iter(fixture.context.gaps().into_iter().map(|it| it.gap.kind));
        assert_eq!(kinds, [expected]);
    }
    Ok(())
}

#[tokio::test]
async fn a_conflict_with_the_version_of_another_tasks_partition_is_a_gap() -> Result<()> {
    // The first task writes the document 1 at offset 52. The second reads the offsets 50 to 52.
    for (ids, is_shared) in [([1, 2, 3], true), ([1, 2, 1], false)] {
        for batch_size in ["1", "30"] {
            let fixture = Fixture::new().await;
            let partition =
                Partition { topic: "Items".into(), index: if is_shared { 0 } else { 2 } };
            let first = SinkRecord { record: fixture.record(1), partition, offset: 52 };
            fixture.task(&[]).await.put(&[first], &mut PutContext::new(true)).await?;

            let mut task = fixture.task(&[("batch.size", batch_size)]).await;
            put(&mut task, 50, ids.map(|id| fixture.record(id))).await?;
            let kinds = Vec::from_iter(fixture.context.gaps().into_iter().map(|it| it.gap.kind));
            assert_eq!(kinds, Vec::from_iter(is_shared.then_some("shared-ids")), "{ids:?}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn the_marker_of_an_unchanged_value_is_not_merged_or_is_a_gap() {
    const MARKER: &str = "__debezium_unavailable_value";
    let schema = SchemaBuilder::structure().field("body", Schema::string()).build();
    let row = |body: &&str| record("a", Struct::from_values(schema.clone(), vec![(*body).into()]));

    for (method, bodies, expected) in [
        ("upsert", &["text", MARKER][..], None),
        ("upsert", &[MARKER], Some("unavailable-value")),
        ("insert", &["text", MARKER], Some("overwritten-value")),
    ] {
        let fixture = Fixture::new().await;
        let mut task = fixture.task(&[("write.method", method)]).await;
        put(&mut task, 0, bodies.iter().map(row)).await.expect("the call succeeds");

        assert_eq!(fixture.server.state().bulks.concat().contains(MARKER), method == "insert");
        assert_eq!(fixture.context.open_gaps().first().map(|it| &*it.gap.kind), expected);
    }
}

#[tokio::test]
async fn a_tombstone_that_names_a_document_needs_a_choice_in_aivens_class() -> Result<()> {
    let fixture = Fixture::new().await;
    let setting = "behavior.on.null.values";
    for (given, expected) in [
        (None, Some(setting)),
        (Some((setting, "ignore")), None),
        (Some(("key.ignore", "true")), None),
    ] {
        let mut properties = fixture.properties();
        properties.remove(setting);
        properties.extend(given.map(|(name, value)| (name.to_owned(), value.to_owned())));

        let task = OPENSEARCH_SINK.start(&properties, fixture.context.clone()).await?;
        let choice = |value| task.required_choice(&record("k", value), true).map(|it| it.setting);
        assert_eq!([choice(Value::Null), choice("{}".into())], [expected, None], "{given:?}");
    }
    Ok(())
}
