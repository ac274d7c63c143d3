//! Compaction and retention with concurrent appends.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_storage::housekeeping;

use crate::support::with_node;

#[test]
fn compaction_keeps_the_last_value_of_each_key_during_appends() {
    let keys =
        [("log.cleaner.backoff.ms", "100"), ("log.flush.offset.checkpoint.interval.ms", "500")];
    with_node(&keys, |mut node| async move {
        let configs = [
            ("cleanup.policy", "compact"),
            ("internal.segment.bytes", "2000"),
            ("min.cleanable.dirty.ratio", "0.01"),
        ];
        let partition = node.create_topic(&configs).await;
        let _syncs = housekeeping::spawn_lazy_syncs(&node.storage);
        let _tasks = node.storage.spawn_tasks(&node.storage.config());

        let mut last = BTreeMap::new();
        let mut written = 0;
        for round in 0..40 {
            for key in 0..10 {
                let key = format!("key-{key}");
                let value = format!("{round}");
                assert_eq!(node.write(&key, &value).await, Ok(written));
                last.insert(key, value);
                written += 1;
            }
            node.runtime.sleep(Duration::from_millis(100)).await;
        }

        node.runtime.sleep(Duration::from_secs(60)).await;
        let left = node.read_all();
        assert!(left.len() < 100, "{} of {written} records are left", left.len());
        let seen: BTreeMap<_, _> = left.into_iter().map(|(_, key, value)| (key, value)).collect();
        assert_eq!(seen, last);
        assert_eq!(partition.extent().1.0, written);
        assert!(node.storage.cleaner.uncleanable().is_empty());
    });
}

#[test]
fn retention_deletes_old_segments_during_appends() {
    let keys = [("log.initial.task.delay.ms", "0"), ("log.retention.check.interval.ms", "200")];
    with_node(&keys, |mut node| async move {
        let partition = node
            .create_topic(&[("internal.segment.bytes", "2000"), ("retention.bytes", "5000")])
            .await;
        let _tasks = node.storage.spawn_tasks(&node.storage.config());
        for number in 0..300 {
            assert_eq!(node.write("key", "value").await, Ok(number));
            node.runtime.sleep(Duration::from_millis(10)).await;
        }
        node.runtime.sleep(Duration::from_secs(1)).await;
        let (start, end) = partition.extent();
        assert!(start.0 > 0 && end.0 == 300, "{start} to {end}");
        let offsets: Vec<i64> = node.read_all().into_iter().map(|(offset, ..)| offset).collect();
        assert_eq!(offsets, (start.0..300).collect::<Vec<_>>());
        assert!(partition.size_bytes().unwrap() < 7_500);
    });
}
