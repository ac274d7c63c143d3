//! Combines the changes with equal keys before a repartition topic.
//!
//! The next operator then reads a group's state and computes its result once for many rows. A batch
//! is the sum of consecutive changes, so a retraction still follows its row. The delay costs nothing,
//! because the topic's reader sees no record before the commit.

use std::collections::BTreeMap;

use headwater_topology::{Processor, Record};

use super::changes::{BATCH_BYTES, Changes, Context, Outcome};

#[derive(Clone, Default)]
pub(super) struct Combiner {
    /// The changes of each key, and their latest timestamp.
    batches: BTreeMap<Vec<u8>, (Changes, i64)>,
    /// The size of all batches. Bounding it bounds both the memory and the size of a record.
    bytes: usize,
}

impl Processor<Vec<u8>, Changes> for Combiner {
    type Key = Vec<u8>;
    type Value = Changes;

    fn process(&mut self, cx: &mut Context<'_, '_>, record: Record<Vec<u8>, Changes>) -> Outcome {
        let key = record.key.unwrap_or_default();
        let changes = record.value.unwrap_or_default();

        let bytes = key.len() + changes.bytes();
        if self.bytes + bytes > BATCH_BYTES {
            self.flush(cx)?;
        }
        self.bytes += bytes;

        let (batch, timestamp) = self.batches.entry(key).or_default();
        *timestamp = record.timestamp.max(*timestamp);
        batch.merge(changes)
    }

    fn flush(&mut self, cx: &mut Context<'_, '_>) -> Outcome {
        self.bytes = 0;
        std::mem::take(&mut self.batches)
            .into_iter()
            .try_for_each(|(key, (batch, timestamp))| batch.forward_at(cx, key, timestamp))
    }
}
