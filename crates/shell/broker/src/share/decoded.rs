//! A broker's cache of decoded batches.
//!
//! When a share group orders deliveries by key, a batch of n records with the same key takes n
//! deliveries. Without this cache, each would decompress the batch, at a total cost of O(n²).

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex};

use headwater_base::{LeaderEpoch, Offset, TopicIdPartition};
use headwater_records::{BatchBuilder, BatchHeader, Header, Record};
use headwater_runtime::sync::lock;

/// The capacity of the decoded batch cache, for all share partitions together. The oldest batches
/// are evicted first.
const CAPACITY_BYTES: usize = 32 << 20;
/// The minimum record count of a cached batch. A smaller batch is cheap enough to decode for each
/// delivery.
const MIN_RECORDS: usize = 16;

/// The cache key of a decoded batch. The leader epoch and CRC distinguish batches at the same
/// offset before and after a truncation or compaction.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct BatchKey {
    partition: TopicIdPartition,
    base_offset: Offset,
    leader_epoch: LeaderEpoch,
    crc: u32,
}

impl BatchKey {
    pub(super) fn of(partition: TopicIdPartition, header: &BatchHeader) -> Self {
        Self {
            partition,
            base_offset: header.base_offset,
            leader_epoch: header.leader_epoch,
            crc: header.crc,
        }
    }
}

type DecodedHeader = (Vec<u8>, Option<Vec<u8>>);

pub(super) struct DecodedRecord {
    pub(super) offset: Offset,
    timestamp: i64,
    key: Option<Vec<u8>>,
    value: Option<Vec<u8>>,
    headers: Vec<DecodedHeader>,
}

impl From<Record<'_>> for DecodedRecord {
    fn from(record: Record<'_>) -> Self {
        Self {
            offset: record.offset,
            timestamp: record.timestamp,
            key: record.key.map(Vec::from),
            value: record.value.map(Vec::from),
            headers: record
                .headers()
                .map(|it| (it.key.to_vec(), it.value.map(Vec::from)))
                .collect(),
        }
    }
}

impl DecodedRecord {
    pub(super) fn append_to(&self, builder: &mut BatchBuilder, base_offset: Offset) {
        let headers: Vec<_> = self
            .headers
            .iter()
            .map(|(key, value)| Header { key, value: value.as_deref() })
            .collect();
        let delta = (self.offset.0 - base_offset.0) as i32;
        builder.append_at(
            delta,
            self.timestamp,
            self.key.as_deref(),
            self.value.as_deref(),
            &headers,
        );
    }

    fn memory_bytes(&self) -> usize {
        let len = |bytes: &Option<Vec<u8>>| bytes.as_ref().map_or(0, Vec::len);
        let headers = self
            .headers
            .iter()
            .map(|(key, value)| size_of::<DecodedHeader>() + key.len() + len(value));
        size_of::<Self>() + len(&self.key) + len(&self.value) + headers.sum::<usize>()
    }
}

/// Collects a batch's decoded records for the cache. Collection stops once they exceed the cache's
/// capacity.
#[derive(Default)]
pub(super) struct DecodedBatch {
    records: Vec<DecodedRecord>,
    bytes: usize,
}

impl DecodedBatch {
    pub(super) fn push(&mut self, record: DecodedRecord) {
        self.bytes += record.memory_bytes();
        if self.bytes <= CAPACITY_BYTES {
            self.records.push(record);
        }
    }
}

#[derive(Default)]
pub(super) struct DecodedBatches(Mutex<Entries>);

#[derive(Default)]
struct Entries {
    batches: BTreeMap<BatchKey, Arc<[DecodedRecord]>>,
    /// The keys and sizes of the cached decoded batches, oldest first, which is the eviction order.
    order: VecDeque<(BatchKey, usize)>,
    bytes: usize,
}

impl DecodedBatches {
    /// All records of a batch, in the order of their offsets.
    pub(super) fn get(&self, key: BatchKey) -> Option<Arc<[DecodedRecord]>> {
        lock(&self.0).batches.get(&key).cloned()
    }

    pub(super) fn insert(&self, key: BatchKey, DecodedBatch { records, bytes }: DecodedBatch) {
        if records.len() < MIN_RECORDS || bytes > CAPACITY_BYTES {
            return;
        }
        let mut entries = lock(&self.0);
        if entries.batches.insert(key, records.into()).is_none() {
            entries.order.push_back((key, bytes));
            entries.bytes += bytes;
        }
        while entries.bytes > CAPACITY_BYTES
            && let Some((oldest, bytes)) = entries.order.pop_front()
        {
            entries.batches.remove(&oldest);
            entries.bytes -= bytes;
        }
    }

    pub(super) fn remove_partition(&self, partition: TopicIdPartition) {
        let mut entries = lock(&self.0);
        entries.batches.retain(|key, _| key.partition != partition);
        entries.order.retain(|(key, _)| key.partition != partition);
        entries.bytes = entries.order.iter().map(|(_, bytes)| bytes).sum();
    }
}

#[cfg(test)]
mod tests {
    use headwater_base::{PartitionIndex, Uuid};

    use super::*;

    #[test]
    fn the_oldest_batch_is_evicted_and_an_incomplete_one_is_never_cached() {
        let partition = TopicIdPartition { topic_id: Uuid(1), partition: PartitionIndex(0) };
        let key = |crc| BatchKey {
            partition,
            base_offset: Offset::ZERO,
            leader_epoch: LeaderEpoch(0),
            crc,
        };
        let cache = DecodedBatches::default();
        for (crc, mebibytes) in [(0, 20), (1, 20), (2, 40)] {
            let mut batch = DecodedBatch::default();
            for offset in (0..mebibytes).map(Offset) {
                batch.push(DecodedRecord {
                    offset,
                    timestamp: 0,
                    key: None,
                    value: Some(vec![0; 1 << 20]),
                    headers: Vec::new(),
                });
            }
            cache.insert(key(crc), batch);
        }
        assert_eq!(
            [0, 1, 2].map(|crc| cache.get(key(crc)).map(|it| it.len())),
            [None, Some(20), None]
        );
        cache.remove_partition(partition);
        assert!(cache.get(key(1)).is_none());
    }
}
