//! Compares the clusters after the switch-over with a consumer, which shares no code with the
//! mirror's own verification.

use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

use headwater_base::TopicPartition;
use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_client::config::{Properties, properties};
use headwater_client::{Admin, Consumer};
use headwater_runtime::Runtime;

use super::RECOVERY_TIMEOUT;
use super::workload::{ABORTED, COMPACTED, GROUP, Workload, partitions};

#[derive(Debug, PartialEq, Eq)]
pub struct Stored {
    pub key: Vec<u8>,
    pub value: Option<Vec<u8>>,
    timestamp: i64,
}

/// What the clients of one cluster see of a partition.
pub struct View {
    pub offsets: Range<i64>,
    pub group_offset: Option<i64>,
    pub records: BTreeMap<i64, Stored>,
}

impl View {
    pub async fn read(runtime: &Runtime, client: &Properties, name: &TopicPartition) -> Self {
        let admin = Admin::from_properties(runtime, client).unwrap();
        let list = async |spec| {
            let wanted = vec![(name.clone(), spec)];
            admin.list_offsets(wanted, IsolationLevel::ReadUncommitted).await.remove(0).1.unwrap()
        };
        let offsets =
            list(OffsetSpec::Earliest).await.offset..list(OffsetSpec::Latest).await.offset;
        let committed = admin.list_group_offsets(GROUP, Some(std::slice::from_ref(name)), false);
        let group_offset = committed.await.unwrap().remove(0).1.unwrap().map(|it| it.offset);

        let mut client = client.clone();
        client.extend(properties([
            ("isolation.level", "read_committed"),
            ("auto.offset.reset", "earliest"),
            ("fetch.max.wait.ms", "50"),
        ]));
        let consumer = Consumer::from_properties(runtime, &client).unwrap();
        consumer.assign(vec![name.clone()]);

        let deadline = runtime.now() + RECOVERY_TIMEOUT;
        let mut records = BTreeMap::new();
        while consumer.log_position(name).is_none_or(|it| it.offset < offsets.end) {
            assert!(runtime.now() < deadline, "{name} cannot be read to offset {}", offsets.end);
            for record in consumer.poll(Duration::from_millis(20)).await.unwrap().records() {
                let stored = Stored {
                    key: record.key().unwrap().to_vec(),
                    value: record.value().map(<[u8]>::to_vec),
                    timestamp: record.timestamp(),
                };
                assert_eq!(
                    records.insert(record.offset(), stored),
                    None,
                    "{name} repeats a record"
                );
            }
        }
        consumer.close().await.unwrap();
        Self { offsets, group_offset, records }
    }

    /// The last record of each key, with its offset. The clusters compact at different times, so
    /// they need not have the same earlier ones, nor the same tombstones up to `expired_ms`.
    pub fn latest(&self, expired_ms: i64) -> BTreeMap<&[u8], (i64, &Stored)> {
        let mut latest = BTreeMap::from_iter(
            self.records.iter().map(|(offset, it)| (&it.key[..], (*offset, it))),
        );
        latest.retain(|_, (_, it)| it.value.is_some() || it.timestamp > expired_ms);
        latest
    }
}

pub async fn check(
    runtime: Runtime,
    [source, target]: [Properties; 2],
    workload: Rc<Workload>,
    tombstone_lifetime_ms: i64,
) {
    assert!(!workload.acknowledged.borrow().is_empty(), "the producers have written nothing");

    for name in partitions() {
        let original = View::read(&runtime, &source, &name).await;
        let copy = View::read(&runtime, &target, &name).await;
        assert_eq!(copy.offsets, original.offsets, "the offsets of {name}");
        assert_eq!(copy.group_offset, original.group_offset, "the group's offset in {name}");

        let is_compacted = name.topic == COMPACTED;
        if is_compacted {
            let expired_ms = runtime.wall_clock_ms() - tombstone_lifetime_ms;
            assert_eq!(copy.latest(expired_ms), original.latest(expired_ms), "the keys of {name}");
        }
        for offset in copy.offsets.clone() {
            let [expected, found] = [&original, &copy].map(|it| it.records.get(&offset));
            if !is_compacted || (expected.is_some() && found.is_some()) {
                assert_eq!(found, expected, "offset {offset} of {name}");
            }

            let value = found.and_then(|it| it.value.as_deref()).unwrap_or_default();
            assert!(!value.starts_with(ABORTED.as_bytes()), "offset {offset} of {name} is aborted");
        }

        for written in workload.acknowledged.borrow().iter().filter(|it| it.partition == name) {
            let offset = written.offset;
            match copy.records.get(&offset) {
                Some(found) => assert_eq!(found.value, written.value, "offset {offset} of {name}"),
                None => assert!(
                    is_compacted || offset < copy.offsets.start,
                    "the acknowledged offset {offset} of {name} is missing"
                ),
            }
        }
    }
}
