//! Tests of the S3 sink's exactly-once delivery under crashes, lost responses and fencing, and of
//! when it commits buffered records.

use headwater_connect_data::{ErrorKind, Record, SchemaAndValue};
use headwater_connector_api::suite::{SinkFixture, check_sink};
use headwater_connector_api::{Durable, Flush, Properties, PutContext, SinkConnector, TopicInfo};
use headwater_connector_s3::S3Sink;

use crate::mock::{Fault, Mock, State};
use crate::{BY_GROUP, Settings, consumed, context, grouped, items, write};

impl SinkFixture for Mock {
    fn properties(&self) -> Properties {
        self.properties(&[("flush.size", "30")])
    }

    fn record(&self, id: u64) -> Record {
        grouped(id.cast_signed(), 0)
    }

    fn bad_record(&self) -> Option<Record> {
        Some(Record::new("orders", SchemaAndValue::NULL, SchemaAndValue::NULL))
    }

    fn is_idempotent(&self) -> bool {
        true
    }

    async fn stored(&mut self) -> Vec<u64> {
        self.stored_ids().into_iter().map(i64::cast_unsigned).collect()
    }
}

#[tokio::test]
async fn the_sink_passes_the_shared_suite() {
    check_sink(&S3Sink, &mut Mock::start().await).await;
}

#[tokio::test]
async fn a_crash_at_any_request_loses_and_repeats_nothing_although_files_are_cut_elsewhere_afterwards()
 {
    let mock = Mock::start().await;
    let settings = [BY_GROUP, &[("flush.size", "4")]].concat();
    mock.write(&settings, &items(0..8)).await.unwrap();
    let requests = mock.state().requests;
    for (at, fault) in
        (1..=requests).flat_map(|at| [(at, Fault::Outage), (at, Fault::OutageAfterEffect)])
    {
        *mock.state() = State { fault: Some((at, fault)), ..State::default() };
        let error = mock.write(&settings, &items(0..8)).await.unwrap_err();
        assert!(error.is_retriable(), "{at} {fault:?}: {error}");
        mock.state().fault = None;
        let visible = mock.state().objects.clone();
        let restored = mock.restored_ids().await;
        assert_eq!(restored, Vec::from_iter(0..restored.len() as i64), "{at} {fault:?}");

        mock.write(&[("flush.size", "7")], &items(0..10)).await.unwrap();
        assert_eq!(mock.stored_ids(), Vec::from_iter(0..10), "{at} {fault:?}");
        assert_eq!(mock.restored_ids().await, Vec::from_iter(0..10), "{at} {fault:?}");
        assert!(
            visible.iter().all(|(key, bytes)| mock.state().objects[key] == *bytes),
            "objects never change"
        );
    }
}

#[tokio::test]
async fn a_request_that_is_repeated_after_a_lost_response_has_no_second_effect() {
    let mock = Mock::start().await;
    let settings = [("s3.part.retries", "1"), ("s3.retry.backoff.ms", "1")];
    mock.write(&settings, &items(0..3)).await.unwrap();
    let requests = mock.state().requests;
    for at in 1..=requests {
        *mock.state() = State { fault: Some((at, Fault::LostResponse)), ..State::default() };
        mock.write(&settings, &items(0..3)).await.unwrap();
        assert_eq!(mock.stored_ids(), [0, 1, 2], "{at}");
    }
}

#[tokio::test]
async fn a_task_that_has_lost_its_partition_is_fenced() {
    let mock = Mock::start().await;
    let mut zombie = mock.sink(BY_GROUP).await;
    zombie.put(&items(0..5), &mut PutContext::new(false)).await.unwrap();
    mock.write(&[], &items(0..3)).await.unwrap();
    let error = zombie.flush(Flush::Final).await.unwrap_err();
    assert!(error.is_retriable() && error.message().starts_with("Another task"), "{error}");
    assert_eq!((mock.stored_ids(), mock.state().uploads.len()), (vec![0, 1, 2], 0));
}

#[tokio::test]
async fn a_partition_that_returns_without_a_final_flush_continues_the_other_tasks_commits() {
    let mock = Mock::start().await;
    let mut task = mock.sink(&[("flush.size", "2")]).await;
    assert_eq!(task.put(&items(0..2), &mut PutContext::new(false)).await, Ok(Durable::All));
    mock.write(&[], &items(2..5)).await.unwrap();
    write(&mut *task, &items(4..7)).await.unwrap();
    assert_eq!(mock.restored_ids().await, Vec::from_iter(0..7));
}

#[tokio::test]
async fn a_truncated_partition_or_a_lost_upload_stops_the_task_and_a_moved_file_does_not() {
    let mock = Mock::start().await;
    mock.write(&[], &items(0..5)).await.unwrap();
    let error = mock.write(&[], &consumed(0, [grouped(99, 0)])).await.unwrap_err();
    assert!(error.kind() == ErrorKind::Fatal && error.message().contains("truncated"), "{error}");

    let file = mock.files().remove(0);
    mock.state().objects.remove(&file);
    let error = mock.write(&[], &items(0..5)).await.unwrap_err();
    assert!(error.kind() == ErrorKind::Fatal && error.message().contains(&file), "{error}");
    mock.write(&[], &items(5..6)).await.unwrap();
}

#[tokio::test]
async fn a_missing_file_is_rewritten_on_request_and_a_replaced_file_is_not() {
    let mock = Mock::start().await;
    let rewrite: Settings<'_> = &[("s3.rewrite.missing.files", "true")];
    mock.write(rewrite, &items(0..5)).await.unwrap();
    let file = mock.files().remove(0);
    let original = mock.state().objects.insert(file.clone(), b"other".to_vec()).unwrap();
    assert_eq!(mock.write(rewrite, &items(0..7)).await.unwrap_err().kind(), ErrorKind::Fatal);
    assert_eq!(mock.state().objects.remove(&file).unwrap(), b"other");

    mock.write(rewrite, &items(0..7)).await.unwrap();
    assert_eq!(mock.state().objects[&file], original);
    assert_eq!(mock.stored_ids(), Vec::from_iter(0..7));
}

/// Returns a mock S3 in which the sink has committed a file (the odd ids among records 4 to 8)
/// whose multipart upload has lost its parts.
async fn with_lost_parts(settings: Settings<'_>) -> Mock {
    let mock = Mock::start().await;
    mock.write(settings, &items(0..4)).await.unwrap();
    mock.state().loses_parts_of = Some("group=1");
    let error = mock.write(settings, &items(4..9)).await.unwrap_err();
    assert!(error.is_retriable(), "{error}");
    mock
}

#[tokio::test]
async fn a_file_whose_upload_lost_its_parts_is_written_again_and_holds_the_offset_until_then() {
    let mock = with_lost_parts(BY_GROUP).await;
    let mut task = mock.sink(BY_GROUP).await;
    let records = items(2..7);
    let held = Ok(Durable::Before([(records[0].partition.clone(), 4)].into()));
    assert_eq!(task.put(&records, &mut PutContext::new(false)).await, held);
    assert_eq!(task.flush(Flush::Final).await, held);
    assert_eq!(mock.stored_ids(), [0, 1, 2, 3, 4, 6, 8]);

    mock.state().loses_parts_of = Some("group=1");
    assert!(write(&mut *task, &items(4..9)).await.unwrap_err().is_retriable());
    for end in [9, 12] {
        mock.write(&[], &items(4..end)).await.unwrap();
        assert_eq!(
            (mock.stored_ids(), mock.restored_ids().await),
            (Vec::from_iter(0..end), Vec::from_iter(0..end))
        );
    }
}

#[tokio::test]
async fn a_lost_file_is_not_replaced_by_one_with_other_records_or_another_encoding() {
    let mock = with_lost_parts(BY_GROUP).await;
    let without =
        |offset| Vec::from_iter(items(4..12).into_iter().filter(|it| it.offset != offset));
    let gzip: Settings<'_> = &[("s3.compression.type", "gzip")];
    for (settings, records) in
        [(BY_GROUP, without(5)), (BY_GROUP, without(8)), (gzip, items(4..12))]
    {
        let error = mock.write(settings, &records).await.unwrap_err();
        assert!(
            error.kind() == ErrorKind::Fatal && error.message().contains("have changed since"),
            "{error}"
        );
        assert_eq!(mock.stored_ids(), [0, 1, 2, 3, 4, 6, 8]);
    }
}

#[tokio::test]
async fn a_recreated_topic_stops_the_task_after_the_old_records_are_written() {
    let mock = Mock::start().await;
    let mut task = mock.sink(&[]).await;
    let mut put = async |id: &str| {
        task.set_topic(TopicInfo { name: "orders".to_owned(), id: id.to_owned(), partitions: 1 });
        task.put(&items(0..3), &mut PutContext::new(false)).await
    };
    put("old").await.unwrap();
    let error = put("new").await.unwrap_err();
    assert!(error.kind() == ErrorKind::Fatal && error.message().contains("recreated"), "{error}");
    assert_eq!(mock.stored_ids(), [0, 1, 2]);
}

#[tokio::test]
async fn a_replayed_bad_record_is_reported_again() {
    let mock = Mock::start().await;
    let records = consumed(0, [grouped(0, 0), mock.bad_record().unwrap(), grouped(2, 0)]);
    let first = mock.write(&[], &records).await.unwrap();
    assert_eq!((first.len(), mock.write(&[], &records).await.unwrap()), (1, first));
}

#[tokio::test]
async fn all_partitions_share_one_memory_budget() {
    let mock = Mock::start().await;
    let context = context();
    let properties = mock.properties(&[("s3.buffer.memory", "8000")]);
    let mut task = S3Sink.start(&properties, context.clone()).await.unwrap();
    for mut record in items(0..200) {
        record.partition.index = (record.offset % 5) as i32;
        let durable = task.put(&[record], &mut PutContext::new(false)).await.unwrap();
        assert!(context.report().gauges["buffered_bytes"] <= 8000);
        let Durable::Before(offsets) = durable else { panic!("other partitions have buffers") };
        let stored = mock.stored_ids();
        for (partition, end) in offsets {
            assert!((partition.index.into()..end).step_by(5).all(|id| stored.contains(&id)));
        }
    }
    assert!(!mock.files().is_empty());
    task.flush(Flush::Final).await.unwrap();
    assert_eq!(mock.stored_ids(), Vec::from_iter(0..200));
}

#[tokio::test]
async fn record_time_rotates_files_and_a_quiet_topic_is_flushed_too() {
    let mock = Mock::start().await;
    let by_record = [("rotate.interval.ms", "3600000"), ("timestamp.extractor", "Record")];
    let records = [0, 3_599_999, 3_600_000].map(|id| grouped(id, 0));
    mock.sink(&by_record)
        .await
        .put(&consumed(0, records), &mut PutContext::new(false))
        .await
        .unwrap();
    assert_eq!(mock.stored_ids(), [0, 3_599_999]);

    for setting in ["rotate.interval.ms", "rotate.schedule.interval.ms"] {
        *mock.state() = State::default();
        let mut task = mock.sink(&[(setting, "5"), by_record[1]]).await;
        task.put(&items(0..2), &mut PutContext::new(false)).await.unwrap();
        tokio::time::sleep(std::time::Duration::from_millis(50)).await;
        assert_eq!(
            (task.flush(Flush::Periodic).await, mock.stored_ids()),
            (Ok(Durable::All), vec![0, 1])
        );
    }
}

#[tokio::test]
async fn a_file_of_another_writer_is_not_replaced() {
    let mock = Mock::start().await;
    let key = "topics/orders/partition=0/orders+0+0000000000.json";
    mock.state().objects.insert(key.to_owned(), "archived".into());
    let error = mock.write(&[], &items(0..3)).await.unwrap_err();
    assert!(error.kind() == ErrorKind::Fatal && error.message().contains(key), "{error}");
    assert_eq!(mock.text(key), "archived");
}

#[tokio::test]
async fn only_a_record_that_a_commit_has_is_skipped_as_a_replay() {
    let mock = Mock::start().await;
    for ids in [10..40, 50..55] {
        mock.write(&[("flush.size", "2")], &items(ids)).await.unwrap();
    }
    mock.write(&[], &[items(11..40), items(50..56)].concat()).await.unwrap();
    for (ids, missing) in [(0..20, "offset 0"), (35..55, "offset 40")] {
        let error = mock.write(&[], &items(ids)).await.unwrap_err();
        assert!(error.kind() == ErrorKind::Fatal && error.message().contains(missing), "{error}");
    }
    assert_eq!(mock.stored_ids(), Vec::from_iter((10..40).chain(50..56)));
}

#[tokio::test]
async fn a_bucket_with_object_lock_accepts_every_write() {
    let mock = Mock::start().await;
    mock.state().has_object_lock = true;
    assert!(mock.write(&[("s3.send.digest", "false")], &items(0..3)).await.is_err());
    mock.write(&[], &items(0..3)).await.unwrap();
}
