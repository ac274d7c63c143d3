//! Finds the tombstones that delete a key.

use std::collections::BTreeMap;

use headwater_client::{ConsumedRecord, Record};
use headwater_serdes::{Part, header_in};

/// The partitions in which a key has a value. Compaction compares bytes within one partition, so
/// each partition and each encoding of the key needs its own tombstone.
#[derive(Default)]
pub struct LiveKeys {
    /// By partition and key, the tombstone and the number of records that it deletes.
    found: BTreeMap<(i32, Vec<u8>), (Record, u64)>,
}

impl LiveKeys {
    /// Adds the next record with the key. Uncommitted records count, since they may be committed.
    pub fn add(&mut self, record: &ConsumedRecord<'_>) {
        let Some(key) = record.key() else { return };
        let place = (record.partition, key.to_vec());

        if record.value().is_some() {
            self.found.entry(place).or_insert_with(|| (tombstone_of(record), 0)).1 += 1;
        } else if !record.batch_info().is_transactional {
            // A transaction's tombstone may have been aborted.
            self.found.remove(&place);
        }
    }

    pub fn record_count(&self) -> u64 {
        self.found.values().map(|(_, count)| count).sum()
    }

    /// The tombstones, in the order of their partitions.
    pub fn tombstones(&self) -> impl Iterator<Item = &Record> {
        self.found.values().map(|(tombstone, _)| tombstone)
    }
}

fn tombstone_of(record: &ConsumedRecord<'_>) -> Record {
    // Readers need the header with the key's schema id, if there is one.
    let mut headers = record.owned_headers();
    headers.retain(|(name, value)| {
        header_in(Part::Key, std::iter::once((name.as_bytes(), value.as_deref()))).is_some()
    });

    Record {
        topic: record.topic.to_owned(),
        partition: Some(record.partition),
        key: record.key().map(Vec::from),
        headers,
        ..Record::default()
    }
}
