//! Compaction and retention with concurrent appends.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_storage::housekeeping;

use crate::support::{Node, with_node};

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

/// The base offsets in the names of a partition's segments.
fn segments(node: &Node) -> Vec<i64> {
    let directory = node.partition().directory();
    let names = directory.disk.list("t-0").unwrap().into_iter().map(|entry| entry.name);
    let mut bases = Vec::from_iter(names.filter_map(|it| it.strip_suffix(".log")?.parse().ok()));
    bases.sort_unstable();
    bases
}

#[test]
fn the_maximum_compaction_lag_holds_without_further_appends() {
    const HOUR: Duration = Duration::from_secs(3_600);

    with_node(&[], |mut node| async move {
        let configs = [("cleanup.policy", "compact"), ("max.compaction.lag.ms", "600000")];
        node.create_topic(&configs).await;
        let _syncs = housekeeping::spawn_lazy_syncs(&node.storage);
        let _tasks = node.storage.spawn_tasks(&node.storage.config());

        // The second time, the dirty ratio is too low to start a compaction.
        for (keys, end) in [(&["a", "b", "c", "d", "a"][..], 5), (&["a"], 6)] {
            for key in keys {
                node.write_at(node.runtime.wall_clock_ms(), key, "value").await.unwrap();
            }
            node.runtime.sleep(HOUR / 7).await;
            assert_eq!(node.read_all().len(), 5);
            node.runtime.sleep(HOUR / 30).await;
            let offsets = Vec::from_iter(node.read_all().into_iter().map(|it| it.0));
            assert_eq!(offsets, [1, 2, 3, end - 1]);
        }

        let before = segments(&node);
        node.runtime.sleep(HOUR / 3).await;
        assert_eq!(segments(&node), before);
    });
}

#[test]
fn a_quiet_log_without_a_maximum_compaction_lag_is_not_rolled() {
    with_node(&[], |mut node| async move {
        node.create_topic(&[("cleanup.policy", "compact"), ("segment.ms", "1000")]).await;
        let _syncs = housekeeping::spawn_lazy_syncs(&node.storage);
        let _tasks = node.storage.spawn_tasks(&node.storage.config());

        node.write("key", "value").await.unwrap();
        node.runtime.sleep(Duration::from_secs(600)).await;
        assert_eq!(segments(&node), [0]);
    });
}
