//! Compares the partitions of exported records with those of the topic that they are imported to.

use crate::Record;

/// What an export shows of its topic's partitions.
#[derive(Clone, Copy, Debug, Default)]
pub struct ExportedPartitions {
    declared_count: Option<i32>,
    highest: Option<i32>,
    has_keys: bool,
}

/// Whether exported records can keep their partition numbers in a topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PartitionFit {
    Fits,
    /// The topic lacks this partition.
    Missing(i32),
    /// The records come from a topic with this smaller partition count, so later records with the
    /// same keys go to other partitions.
    KeysMove(i32),
    /// The same may happen, but the export does not have its partition count.
    KeysMayMove,
}

impl ExportedPartitions {
    pub fn add(&mut self, record: &Record) {
        self.declared_count = self.declared_count.max(record.partition_count);
        self.highest = self.highest.max(record.partition);
        self.has_keys |= record.partition.is_some() && record.key.is_some();
    }

    /// The partition count of the exported topic, if the export has it.
    pub fn declared_count(&self) -> Option<i32> {
        self.declared_count
    }

    /// The highest partition that the exported topic is known to have; `None` for other input.
    pub fn last_partition(&self) -> Option<i32> {
        self.highest.max(self.declared_count.map(|count| count.saturating_sub(1)))
    }

    /// Whether the records so far can keep their partitions in a topic that has fewer than the
    /// exported one. A key's hash selects the same partition if one count divides the other.
    pub fn fits_fewer(&self, partition_count: i32) -> bool {
        let divides =
            self.declared_count.is_some_and(|it| it.checked_rem(partition_count) == Some(0));
        self.highest.is_none_or(|it| it < partition_count) && (divides || !self.has_keys)
    }

    pub fn fit(&self, partition_count: i32) -> PartitionFit {
        match self.last_partition() {
            Some(last) if last >= partition_count => PartitionFit::Missing(last),
            Some(last) if last + 1 < partition_count && self.has_keys => {
                self.declared_count.map_or(PartitionFit::KeysMayMove, PartitionFit::KeysMove)
            }
            _ => PartitionFit::Fits,
        }
    }
}
