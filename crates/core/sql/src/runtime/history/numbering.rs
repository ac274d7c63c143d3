//! In-memory ROW_NUMBER. NULL forms a partition of its own.

use std::collections::BTreeMap;

use super::Memory;
use crate::error::Result;
use crate::plan::Rank;
use crate::sortable;
use crate::value::{Row, Value, row_bytes};

/// The rows of a partition, by their sort keys and then by their arrival, in the direction of the
/// last sort key. The arrival decides among a subquery's rows, which have no time and offset.
type Partition = BTreeMap<(Vec<u8>, usize), Row>;

pub(super) struct Numbering {
    rank: Rank,
    partitions: BTreeMap<Vec<u8>, Partition>,
    sequence: usize,
}

fn entry_bytes(((key, _), row): (&(Vec<u8>, usize), &Row)) -> usize {
    size_of::<((Vec<u8>, usize), Row)>() + key.len() + row_bytes(row)
}

impl Numbering {
    pub fn new(rank: &Rank) -> Numbering {
        Numbering { rank: rank.clone(), partitions: BTreeMap::new(), sequence: 0 }
    }

    pub fn add(&mut self, row: &[Value], memory: &Memory) -> Result<()> {
        // A tree allocates a node for eleven entries at once.
        const PARTITION_BYTES: usize = 11 * size_of::<((Vec<u8>, usize), Row)>();
        let prefix = sortable::prefix(&row[..self.rank.partition_count]);
        if !self.partitions.contains_key(&prefix) {
            memory.add(PARTITION_BYTES + prefix.len())?;
        }
        let partition = self.partitions.entry(prefix).or_default();

        self.sequence += 1;
        let is_descending = self.rank.order.last().is_some_and(|it| it.descending);
        let arrival = if is_descending { usize::MAX - self.sequence } else { self.sequence };
        let (key, row) = ((self.rank.sort_key(Vec::new(), row), arrival), row.to_vec());
        memory.add(entry_bytes((&key, &row)))?;
        partition.insert(key, row);

        if self.rank.limit.is_some_and(|limit| partition.len() as u64 > limit)
            && let Some((key, row)) = partition.pop_last()
        {
            memory.release(entry_bytes((&key, &row)));
        }
        Ok(())
    }

    /// Ends the numbering, and returns the rows with their numbers appended.
    pub fn finish(&mut self, memory: Memory) -> impl Iterator<Item = Row> + use<> {
        let partitions = std::mem::take(&mut self.partitions).into_values();
        partitions.flat_map(|rows| rows.into_iter().zip(1_i64..)).map(
            move |((key, mut row), number)| {
                memory.release(entry_bytes((&key, &row)));
                row.push(number.into());
                row
            },
        )
    }
}
