//! Limits the size of the tombstones that one offset cleanup pass writes, to keep the batch far
//! below the default `max.message.bytes`. The remaining tombstones wait for the next pass.

use crate::record::GroupRecord;

/// The size limit of a batch of tombstones: a quarter of the default `max.message.bytes`.
const MAX_BYTES: usize = 256 * 1024;

/// A size-limited batch of tombstones.
#[derive(Default)]
pub(super) struct Tombstones {
    pub(super) records: Vec<GroupRecord>,
    bytes: usize,
}

impl Tombstones {
    /// Adds a tombstone to the batch. Returns false, without adding it, if the batch is full.
    pub(super) fn push(&mut self, record: GroupRecord) -> bool {
        if self.is_full() {
            return false;
        }
        self.bytes += record.tombstone_bytes();
        self.records.push(record);
        true
    }

    /// Adds all tombstones of a group, even beyond the batch size limit, because they must be
    /// written together.
    pub(super) fn push_group(&mut self, id: &str, records: Vec<GroupRecord>) {
        self.bytes +=
            records.iter().map(|record| record.tombstone_bytes().max(id.len())).sum::<usize>();
        self.records.extend(records);
    }

    pub(super) fn is_full(&self) -> bool {
        self.bytes >= MAX_BYTES
    }
}
