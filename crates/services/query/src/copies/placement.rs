//! Proves that each key of a table is in only one partition of its topic.
//!
//! A copy keeps the partitions apart, so a key in two of them would be two rows, and its tombstone
//! could miss its row.

use headwater_sql::{Collection, KeyWindow};
use headwater_topic_profile::Partitioner;

use crate::catalog::State;

/// The magic byte and the id before a key that has a registered schema.
const SCHEMA_ID_BYTES: usize = 5;

pub(super) struct Placement {
    partition_count: i32,
    /// Those that would have placed all keys so far.
    partitioners: Vec<Partitioner>,
    /// The length of the window at the end of each key, which Kafka Streams does not hash.
    window_bytes: usize,
    has_schema_ids: bool,
    /// With another id, the same key has another hash.
    schema_id: Option<Vec<u8>>,
}

impl Placement {
    /// `None` if no proof is needed, because there is one partition or a query writes the table.
    pub(super) fn of(state: &State, table: &Collection, partitions: usize) -> Option<Placement> {
        let is_computed = table.is_view || state.catalog.materializer(&table.name).is_some();
        (partitions > 1 && !is_computed).then(|| Placement {
            partition_count: partitions as i32,
            partitioners: Partitioner::ALL.into(),
            window_bytes: match table.window {
                None => 0,
                Some(KeyWindow::Session) => 2 * size_of::<i64>(),
                Some(_) => size_of::<i64>(),
            },
            has_schema_ids: table.key_format.format.uses_registry(),
            schema_id: None,
        })
    }

    /// Notes the key of the next record. Returns false if the proof has failed.
    pub(super) fn add(&mut self, partition: usize, key: &[u8]) -> bool {
        let count = self.partition_count;
        let key = &key[..key.len().saturating_sub(self.window_bytes)];
        self.partitioners.retain(|it| it.partition(key, count) as usize == partition);

        let id = key.get(..SCHEMA_ID_BYTES).filter(|_| self.has_schema_ids);
        !self.partitioners.is_empty()
            && id.is_none_or(|id| self.schema_id.get_or_insert_with(|| id.to_vec()) == id)
    }
}
