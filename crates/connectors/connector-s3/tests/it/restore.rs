//! Tests of the S3 source connector: source offsets, multiple tasks, missing objects, and the
//! stored format of the sink's commits.

use std::ops::Range;

use headwater_connect_data::{Record, SchemaAndValue};
use headwater_connector_api::suite::{SourceFixture, check_source};
use headwater_connector_api::{Fields, Properties, SourceOffsets};
use headwater_connector_s3::S3Source;

use crate::mock::Mock;
use crate::{BY_GROUP, id_of, items};

impl SourceFixture for Mock {
    fn properties(&self) -> Properties {
        self.properties(&[])
    }

    async fn append(&mut self, ids: Range<u64>) {
        let records = items(ids.start.cast_signed()..ids.end.cast_signed());
        self.write(&[BY_GROUP, &[("flush.size", "60")]].concat(), &records).await.unwrap();
    }

    fn id_of(&self, record: &Record) -> Option<u64> {
        Some(id_of(record).cast_unsigned())
    }
}

fn position(commit: i64, records: i64) -> SourceOffsets {
    let mut offsets = SourceOffsets::new();
    let partition = Fields::new().with("topic", "orders").with("partition", 0);
    offsets.set(partition, Fields::new().with("commit", commit).with("records", records));
    offsets
}

fn ids(records: &[Record]) -> Vec<i64> {
    records.iter().map(id_of).collect()
}

#[tokio::test]
async fn the_source_passes_the_shared_suite() {
    check_source(&S3Source, &mut Mock::start().await).await;
}

#[tokio::test]
async fn it_continues_inside_a_commit_and_over_pages_of_commits() {
    let mock = Mock::start().await;
    mock.write(&[("flush.size", "3")], &items(0..40)).await.unwrap();
    assert_eq!(ids(&mock.restore(&[], &position(3, 2)).await.unwrap()), Vec::from_iter(5..40));
}

#[tokio::test]
async fn a_missing_commit_or_file_is_skipped_only_on_request() {
    let mock = Mock::start().await;
    mock.write(&[("flush.size", "2")], &items(0..6)).await.unwrap();
    for key in ["topics/_commits/sink/orders+0/9999999999999999997-2.json", &mock.files()[1]] {
        let bytes = mock.state().objects.remove(key).unwrap();
        let error = mock.restore(&[], &SourceOffsets::new()).await.unwrap_err();
        assert!(!error.is_retriable() && error.message().contains(key), "{error}");
        let tolerant = mock.restore(&[("behavior.on.error", "log")], &SourceOffsets::new()).await;
        assert_eq!(ids(&tolerant.unwrap()), [0, 1, 4, 5]);
        mock.state().objects.insert(key.to_owned(), bytes);
    }
}

#[tokio::test]
async fn tasks_share_the_partitions_and_settings_select_topics_and_sinks() {
    let mock = Mock::start().await;
    let none = SourceOffsets::new();
    let mut records = items(0..3);
    records.iter_mut().for_each(|record| record.partition.index = record.offset as i32);
    mock.write(&[], &records).await.unwrap();
    let share = async |index| {
        ids(&mock.restore(&[("task.index", index), ("task.count", "2")], &none).await.unwrap())
    };
    let mut shares = [share("0").await, share("1").await];
    shares.sort();
    assert_eq!(shares, [vec![0, 2], vec![1]]);
    assert_eq!(mock.restore(&[("topic.include.list", "order")], &none).await.unwrap(), []);

    let (key, commit) = mock
        .state()
        .objects
        .first_key_value()
        .map(|(key, bytes)| (key.clone(), bytes.clone()))
        .unwrap();
    mock.state().objects.insert(key.replace("/sink/", "/other/"), commit);
    assert!(
        mock.restore(&[], &none)
            .await
            .unwrap_err()
            .message()
            .ends_with("Choose one with sink.name")
    );
    assert_eq!(ids(&mock.restore(&[("sink.name", "other")], &none).await.unwrap()), [0]);
}

/// Commit files that the S3 sink wrote in format version 1 must stay readable.
#[tokio::test]
async fn a_commit_of_version_1_is_restored_and_continued() {
    let mock = Mock::start().await;
    let objects = [
        (
            "topics/_commits/sink/orders+0/9999999999999999999-0.json",
            include_str!("commit-v1.json"),
        ),
        ("topics/orders/partition=0/orders+0+0000000000.json", "\"a\"\n\"b\"\n"),
        ("topics/orders/tombstone/orders+0+0000000001.keys.json", "\"k\"\n"),
    ];
    mock.state().objects.extend(objects.map(|(key, text)| (key.to_owned(), text.into())));
    let text = SchemaAndValue::string;
    let null = SchemaAndValue::NULL;
    let restored = mock.restore(&[], &SourceOffsets::new()).await.unwrap();
    let restored = Vec::from_iter(
        restored.into_iter().map(|record| (record.key, record.value, record.timestamp_ms)),
    );
    assert_eq!(
        restored,
        [
            (null.clone(), text("a"), Some(1000)),
            (text("k"), null.clone(), None),
            (null, text("b"), Some(1002))
        ]
    );
    mock.write(&[], &items(0..4)).await.unwrap();
    assert_eq!(ids(&mock.restore(&[], &position(3, 0)).await.unwrap()), [3]);
}
