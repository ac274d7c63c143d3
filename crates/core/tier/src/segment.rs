//! The description of a log segment in remote storage.

use std::ops::Range;

use headwater_base::{LeaderEpoch, NodeId, Offset, TopicIdPartition, Uuid};
use headwater_log::SegmentIndexes;
use headwater_log::checkpoint::EpochEntry;

/// The bits of a UUID that hold its version.
const VERSION_BITS: u128 = 0xF << 76;
/// Version 8 marks a segment id whose last 32 bits are the checksum of the segment's indexes.
/// Random ids without a checksum, such as Apache Kafka's, have version 4.
const WITH_CHECKSUM: u128 = 0x8 << 76;

/// The life cycle of a remote segment, in order and with Kafka's codes. A failed copy skips
/// `CopyFinished`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SegmentState {
    CopyStarted = 0,
    CopyFinished = 1,
    DeleteStarted = 2,
    DeleteFinished = 3,
}

impl SegmentState {
    pub(crate) fn from_code(code: i8) -> Option<Self> {
        let all =
            [Self::CopyStarted, Self::CopyFinished, Self::DeleteStarted, Self::DeleteFinished];
        all.into_iter().find(|state| *state as i8 == code)
    }
}

/// The immutable metadata of one upload (`RemoteLogSegmentMetadata`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoteSegment {
    /// A random id that is part of the object names, so that two brokers never write the same
    /// object.
    pub id: Uuid,
    pub topic: String,
    pub partition: TopicIdPartition,
    pub offsets: Range<Offset>,
    /// The total size in bytes of the segment's record batches.
    pub bytes: u64,
    pub max_timestamp: i64,
    /// The leader epochs of the segment's records, oldest first.
    pub epochs: Vec<EpochEntry>,
    /// Whether the segment may contain abort markers.
    pub has_aborts: bool,
    /// The broker that uploaded the segment.
    pub broker: NodeId,
    /// The wall-clock time at which the upload started.
    pub started_ms: i64,
}

impl RemoteSegment {
    /// Builds the id of a new segment from a random UUID and the checksum of its indexes. Neither
    /// Kafka's metadata nor the manifest of Aiven's plugin has a field for that checksum.
    #[must_use]
    pub fn id_for(random: Uuid, indexes: &SegmentIndexes) -> Uuid {
        let kept = random.0 & !VERSION_BITS & !u128::from(u32::MAX);
        Uuid(kept | WITH_CHECKSUM | u128::from(indexes.checksum()))
    }

    /// Whether `indexes` have the checksum in the segment's id; true if it has none.
    #[must_use]
    pub fn matches_indexes(&self, indexes: &SegmentIndexes) -> bool {
        self.id.0 & VERSION_BITS != WITH_CHECKSUM || self.id.0 as u32 == indexes.checksum()
    }

    /// The leader epoch of the segment's last record.
    #[must_use]
    pub fn last_epoch(&self) -> LeaderEpoch {
        self.epoch_ranges().next_back().map_or(LeaderEpoch::NONE, |(epoch, _)| epoch)
    }

    /// The offsets of each leader epoch that has records in the segment.
    pub(crate) fn epoch_ranges(
        &self,
    ) -> impl DoubleEndedIterator<Item = (LeaderEpoch, Range<Offset>)> {
        let ranges = (0..self.epochs.len())
            .map(|at| (self.epochs[at].epoch, epoch_range(&self.epochs, at, self.offsets.end)));
        ranges.filter(|(_, offsets)| !offsets.is_empty())
    }

    /// The offset up to which this remote segment matches a local log with the leader `epochs`;
    /// `None` if no part does. Two logs with the same epoch at an offset are identical up to it.
    /// After an unclean election, only a prefix may match.
    pub(crate) fn common_end(&self, epochs: &[EpochEntry], log_end: Offset) -> Option<Offset> {
        self.epoch_ranges().rev().find_map(|(epoch, remote)| {
            let at = epochs.binary_search_by_key(&epoch, |entry| entry.epoch).ok()?;
            let local = epoch_range(epochs, at, log_end);
            Some(remote.end.min(local.end)).filter(|end| remote.start.max(local.start) < *end)
        })
    }
}

fn epoch_range(epochs: &[EpochEntry], at: usize, end: Offset) -> Range<Offset> {
    epochs[at].start_offset..epochs.get(at + 1).map_or(end, |next| next.start_offset.min(end))
}
