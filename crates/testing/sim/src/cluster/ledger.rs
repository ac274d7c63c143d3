//! Tracks the committed batches of one log, to check that its replicas agree. A batch is recorded
//! when a replica first reports it as committed, and all later reports must match.

use std::collections::BTreeMap;
use std::io;

use headwater_base::{LeaderEpoch, NodeId, Offset, ProducerId};
use headwater_log::disk::{Disk, MemDisk, read_whole};
use headwater_log::names::parse_file_name;
use headwater_records::BatchHeader;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Batch {
    base: Offset,
    pub end: Offset,
    pub epoch: LeaderEpoch,
    pub producer: ProducerId,
    pub last_sequence: i32,
    /// The batch's CRC; `None` if compaction may rewrite the batch.
    crc: Option<u32>,
    /// The batch's size in bytes; 0 in a compacted topic, where compaction may rewrite the batch.
    pub bytes: u64,
    /// The batch's largest timestamp; 0 in a compacted topic, where compaction may change it.
    pub max_timestamp: i64,
}

impl Batch {
    /// Whether `header` has the same offset range and leader epoch as this recorded batch.
    pub(super) fn is(&self, header: &BatchHeader) -> bool {
        (self.base, self.end, self.epoch)
            == (header.base_offset, header.next_offset(), header.leader_epoch)
    }
}

/// Two nodes have committed different batches with overlapping offsets.
#[derive(Debug, thiserror::Error)]
#[error("node {first} has committed {known:?}, and node {node} {batch:?}")]
pub(super) struct Divergence {
    first: NodeId,
    known: Batch,
    node: NodeId,
    batch: Batch,
}

#[derive(Default)]
pub(super) struct CommittedBatches {
    batches: BTreeMap<Offset, (Batch, NodeId)>,
}

impl CommittedBatches {
    /// The committed batch with the highest offsets, if there is one.
    pub(super) fn last(&self) -> Option<Batch> {
        self.batches.values().next_back().map(|(batch, _)| *batch)
    }

    /// The batches that start at or after `offset`.
    pub(super) fn since(&self, offset: Offset) -> impl Iterator<Item = &Batch> {
        self.batches.range(offset..).map(|(_, (batch, _))| batch)
    }

    /// The producer id and last sequence of the recorded batch that contains `offset`.
    pub(super) fn producer_at(&self, offset: Offset) -> Option<(ProducerId, i32)> {
        let (_, (batch, _)) = self.batches.range(..=offset).next_back()?;
        (offset < batch.end).then_some((batch.producer, batch.last_sequence))
    }

    /// Records a batch that `node` reports as committed. The error names the node that reported a
    /// different, overlapping batch.
    pub(super) fn enter(
        &mut self,
        node: NodeId,
        header: &BatchHeader,
        compacted: bool,
    ) -> Result<(), Divergence> {
        let batch = Batch {
            base: header.base_offset,
            end: header.next_offset(),
            epoch: header.leader_epoch,
            producer: header.producer_id,
            last_sequence: header.last_sequence(),
            crc: (!compacted).then_some(header.crc),
            bytes: if compacted { 0 } else { header.size() as u64 },
            max_timestamp: if compacted { 0 } else { header.max_timestamp },
        };
        match self.batches.range(..batch.end).next_back() {
            Some((_, (known, _))) if *known == batch => Ok(()),
            Some((_, (known, first))) if known.end > batch.base => {
                Err(Divergence { first: *first, known: *known, node, batch })
            }
            _ => {
                self.batches.insert(batch.base, (batch, node));
                Ok(())
            }
        }
    }
}

/// The base offset of the first segment in a directory.
pub(super) fn first_segment(disk: &MemDisk, folder: &str) -> Option<Offset> {
    let files = disk.list(folder).ok()?;
    Some(parse_file_name(&files.iter().find(|file| file.name.ends_with(".log"))?.name)?.0)
}

/// Reads the contents of each segment (`.log`) file in a partition directory.
pub(super) fn segments(disk: &MemDisk, folder: &str) -> io::Result<Vec<Vec<u8>>> {
    let files = disk.list(folder)?.into_iter().filter(|file| file.name.ends_with(".log"));
    files
        .filter_map(|file| {
            read_whole(disk, &format!("{folder}/{}", file.name), u64::MAX).transpose()
        })
        .collect()
}
