//! Tests the S3 connectors against an in-memory S3 mock. `conformance/services/connectors` runs
//! them against MinIO.

#![allow(clippy::unwrap_used)]

mod exactly_once;
mod formats;
mod layout;
mod mock;
mod restore;

use std::ops::Range;

use headwater_connect_data::{Record, SchemaAndValue, Value};
use headwater_connector_api::{
    Context, Durable, FileAccess, Flush, Partition, Properties, PutContext, Result, SinkConnector,
    SinkRecord, SinkTask, SourceConnector, SourceOffsets,
};
use headwater_connector_s3::{S3Sink, S3Source};
use mock::Mock;

/// A trust store with a single CA. Loading the system's CAs for each task would take most of the
/// tests' time.
const ONE_CA: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/../../shell/broker/testdata/tls/authority.pem");
const JSON: &str = "io.confluent.connect.s3.format.json.JsonFormat";
const AVRO: &str = "io.confluent.connect.s3.format.avro.AvroFormat";
const PARQUET: &str = "io.confluent.connect.s3.format.parquet.ParquetFormat";
const BY_GROUP: Settings<'static> = &[
    ("partitioner.class", "io.confluent.connect.storage.partitioner.FieldPartitioner"),
    ("partition.field.name", "group"),
];

type Settings<'a> = &'a [(&'a str, &'a str)];

fn context() -> Context {
    Context::new("sink", 0, FileAccess::Unrestricted)
}

fn grouped(id: i64, group: impl Into<Value>) -> Record {
    let value = Value::Map(vec![("id".into(), id.into()), ("group".into(), group.into())]);
    let record = Record::new("orders", SchemaAndValue::NULL, SchemaAndValue::schemaless(value));
    Record { timestamp_ms: Some(1000 + id), ..record }
}

/// Builds sink records whose offsets equal their ids, and whose group field is `id % 2`.
fn items(ids: Range<i64>) -> Vec<SinkRecord> {
    consumed(ids.start, ids.map(|id| grouped(id, id % 2)))
}

fn consumed(first_offset: i64, records: impl IntoIterator<Item = Record>) -> Vec<SinkRecord> {
    let partition = Partition { topic: "orders".into(), index: 0 };
    let numbered = records.into_iter().zip(first_offset..);
    numbered
        .map(|(record, offset)| SinkRecord { record, partition: partition.clone(), offset })
        .collect()
}

fn id_of(record: &Record) -> i64 {
    record.value.value.get("id").and_then(Value::as_i64).unwrap()
}

/// Writes records to the sink task and flushes it. Returns the index and error message of each
/// rejected record.
async fn write(task: &mut dyn SinkTask, records: &[SinkRecord]) -> Result<Vec<(usize, String)>> {
    let mut bad = PutContext::new(true);
    task.put(records, &mut bad).await?;
    assert_eq!(task.flush(Flush::Final).await?, Durable::All);
    Ok(bad.iter().map(|(index, message)| (index, message.to_owned())).collect())
}

impl Mock {
    fn properties(&self, settings: Settings<'_>) -> Properties {
        let common = [
            ("store.url", self.url()),
            ("s3.bucket.name", "bucket"),
            ("aws.access.key.id", "test"),
            ("aws.secret.access.key", "testtest"),
            ("aws.ssl.truststore.type", "PEM"),
            ("aws.ssl.truststore.location", ONE_CA),
            ("format.class", JSON),
            ("flush.size", "1000"),
            ("s3.part.retries", "0"),
            ("s3.poll.interval.ms", "1"),
        ];
        common
            .iter()
            .chain(settings)
            .map(|(name, value)| ((*name).to_owned(), (*value).to_owned()))
            .collect()
    }

    async fn sink(&self, settings: Settings<'_>) -> Box<dyn SinkTask> {
        S3Sink.start(&self.properties(settings), context()).await.unwrap()
    }

    async fn write(
        &self,
        settings: Settings<'_>,
        records: &[SinkRecord],
    ) -> Result<Vec<(usize, String)>> {
        write(&mut *S3Sink.start(&self.properties(settings), context()).await?, records).await
    }

    /// Runs the S3 source connector from `offsets`, and returns the records that it finds in one
    /// listing of the bucket.
    async fn restore(
        &self,
        settings: Settings<'_>,
        offsets: &SourceOffsets,
    ) -> Result<Vec<Record>> {
        let context = context();
        let mut records = Vec::new();
        let mut task = S3Source.start(&self.properties(settings), offsets, context.clone()).await?;
        loop {
            records.extend(task.poll().await?.records);
            if context.report().gauges["remaining_commits"] == 0 {
                return Ok(records);
            }
        }
    }

    async fn restored_ids(&self) -> Vec<i64> {
        self.restore(&[], &SourceOffsets::new()).await.unwrap().iter().map(id_of).collect()
    }

    /// The object keys in the mock bucket, excluding the connector's commit log under `_commits/`.
    fn files(&self) -> Vec<String> {
        self.state().objects.keys().filter(|key| !key.contains("_commits/")).cloned().collect()
    }

    /// The ids in all JSON files, sorted, with their duplicates.
    fn stored_ids(&self) -> Vec<i64> {
        let text: String = self.files().iter().map(|key| self.text(key)).collect();
        let id =
            |line| serde_json::from_str::<serde_json::Value>(line).unwrap()["id"].as_i64().unwrap();
        let mut ids: Vec<i64> = text.lines().map(id).collect();
        ids.sort_unstable();
        ids
    }

    fn text(&self, key: &str) -> String {
        String::from_utf8(self.state().objects[key].clone()).unwrap()
    }
}
