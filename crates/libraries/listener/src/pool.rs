//! A pool that reuses the allocations of processed records for newly consumed ones. With small
//! records, allocation would otherwise take a fifth of a listener's time.

use std::sync::Arc;

use headwater_client::ConsumedRecord;
use headwater_client::shared::ConsumerRecord;

const MAX_RECORDS: usize = 8192;
/// The largest key and value buffer capacity, in bytes, that the pool keeps for reuse. Larger
/// records are freed.
const MAX_CAPACITY: usize = 1024;

/// A pool of reusable record allocations, none of which is referenced elsewhere.
#[derive(Default)]
pub(crate) struct RecordPool(Vec<Arc<ConsumerRecord>>);

fn assign(target: &mut Option<Vec<u8>>, bytes: Option<&[u8]>) {
    match (target, bytes) {
        (Some(target), Some(bytes)) => bytes.clone_into(target),
        (target, bytes) => *target = bytes.map(Vec::from),
    }
}

impl RecordPool {
    pub fn copy(&mut self, record: &ConsumedRecord<'_>, topic: &Arc<str>) -> Arc<ConsumerRecord> {
        let mut shared = self.0.pop().unwrap_or_default();
        let copy = Arc::make_mut(&mut shared);
        if copy.topic != *topic {
            copy.topic = Arc::clone(topic);
        }
        (copy.partition, copy.offset) = (record.partition, record.offset());
        (copy.leader_epoch, copy.timestamp) = (record.leader_epoch(), record.timestamp());
        copy.topic_id = record.topic_id();
        copy.log_append_time = record.is_log_append_time();
        assign(&mut copy.key, record.key());
        assign(&mut copy.value, record.value());
        for (name, value) in record.headers() {
            copy.headers.push((String::from_utf8_lossy(name).into_owned(), value.map(Vec::from)));
        }
        shared
    }

    /// Returns records to the pool for reuse, if their buffers are small and no handler still
    /// references them.
    pub fn recycle(&mut self, records: Vec<Arc<ConsumerRecord>>) {
        let capacity = |bytes: &Option<Vec<u8>>| bytes.as_ref().map_or(0, Vec::capacity);
        for mut shared in records.into_iter().take(MAX_RECORDS - self.0.len()) {
            if let Some(record) = Arc::get_mut(&mut shared)
                && capacity(&record.key) + capacity(&record.value) <= MAX_CAPACITY
            {
                record.headers = Vec::new();
                self.0.push(shared);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(value_bytes: usize) -> Arc<ConsumerRecord> {
        let mut record = ConsumerRecord::default();
        (record.value, record.headers) = (Some(vec![1; value_bytes]), vec![("h".to_owned(), None)]);
        Arc::new(record)
    }

    #[test]
    fn the_pool_is_bounded_and_takes_no_record_that_a_handler_holds() {
        let mut pool = RecordPool::default();
        let held = record(1);
        pool.recycle(vec![Arc::clone(&held), record(MAX_CAPACITY + 1), record(2)]);
        assert!(matches!(
            &pool.0[..], [kept] if kept.value == Some(vec![1; 2]) && kept.headers.is_empty()
        ));
        assert_eq!(held.headers.len(), 1);
        pool.recycle((0..MAX_RECORDS).map(|_| record(1)).collect());
        assert_eq!(pool.0.len(), MAX_RECORDS);
    }

    #[test]
    fn a_reused_buffer_keeps_nothing_of_its_last_record() {
        let mut buffer = None;
        for bytes in [Some(&b"long"[..]), Some(b"a"), Some(b""), None, Some(b"b")] {
            assign(&mut buffer, bytes);
            assert_eq!(buffer.as_deref(), bytes);
        }
    }
}
