//! The state that replaying `__remote_log_metadata` yields.
//!
//! A segment's state only advances, so duplicate records and the late records of a former leader
//! change nothing.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use headwater_base::{Offset, PlantedBug, TopicIdPartition, Uuid, planted};
use headwater_records::{BatchError, Scratch, batches};

use crate::records::{Event, decode};
use crate::segment::{RemoteSegment, SegmentState};

/// The size to which a compressed batch of the metadata topic may expand.
const MAX_BATCH_BYTES: usize = 64 << 20;

/// The remote segments of one partition.
#[derive(Clone, Debug, Default)]
pub struct PartitionSegments {
    /// The segments that are not completely deleted, ordered by start offset.
    segments: VecDeque<(Arc<RemoteSegment>, SegmentState)>,
    /// The highest end offset of any fully uploaded remote segment whose deletion has started.
    pub deleted_end: Offset,
    /// Whether a broker has seen the deletion of the partition's topic.
    pub is_deleted: bool,
}

impl PartitionSegments {
    /// The segments and their states, ordered by start offset.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &(Arc<RemoteSegment>, SegmentState)> {
        self.segments.iter()
    }

    /// The readable segments, ordered by start offset.
    pub fn finished(&self) -> impl DoubleEndedIterator<Item = &Arc<RemoteSegment>> {
        self.iter()
            .filter(|(_, state)| *state == SegmentState::CopyFinished)
            .map(|(segment, _)| segment)
    }

    #[must_use]
    pub fn state_of(&self, id: Uuid) -> Option<SegmentState> {
        self.position(id).map(|at| self.segments[at].1)
    }

    /// Finds a segment by searching from both ends, because copies finish at the back and deletions
    /// at the front.
    fn position(&self, id: Uuid) -> Option<usize> {
        let count = self.segments.len();
        (0..count.div_ceil(2))
            .flat_map(|at| [count - 1 - at, at])
            .find(|at| self.segments[*at].0.id == id)
    }

    fn add(&mut self, segment: RemoteSegment, state: SegmentState) {
        let at = self.segments.partition_point(|(it, _)| it.offsets.start <= segment.offsets.start);
        let mut same_start = self
            .segments
            .range(..at)
            .rev()
            .take_while(|(it, _)| it.offsets.start == segment.offsets.start);
        if !same_start.any(|(it, _)| it.id == segment.id) {
            self.segments.insert(at, (Arc::new(segment), state));
        }
    }

    fn advance(&mut self, id: Uuid, next: SegmentState) {
        let Some(at) = self.position(id) else { return };
        let (segment, state) = &mut self.segments[at];
        if *state == SegmentState::CopyFinished && next > *state {
            self.deleted_end = self.deleted_end.max(segment.offsets.end);
        }
        *state = next.max(*state);
        if next == SegmentState::DeleteFinished {
            self.segments.remove(at);
        }
    }
}

/// A batch of the metadata topic cannot be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the batch at offset {0} is damaged")]
pub struct ReplayError(pub Offset);

/// The remote segments of all partitions whose records were replayed.
#[derive(Debug, Default)]
pub struct Catalog {
    partitions: BTreeMap<TopicIdPartition, Arc<PartitionSegments>>,
    /// The number of skipped records that were not valid remote log metadata.
    pub invalid_records: u64,
    /// A deliberate bug that the simulation must detect.
    pub planted: PlantedBug,
}

impl Catalog {
    #[must_use]
    pub fn partition(&self, id: TopicIdPartition) -> Arc<PartitionSegments> {
        self.partitions.get(&id).cloned().unwrap_or_default()
    }

    pub fn partitions(&self) -> impl Iterator<Item = (&TopicIdPartition, &Arc<PartitionSegments>)> {
        self.partitions.iter()
    }

    /// Applies a record value from the remote log metadata topic to the segment catalog. An invalid
    /// value is counted and skipped.
    pub fn apply(&mut self, value: &[u8]) {
        let Some((id, event)) = decode(value) else {
            self.invalid_records += 1;
            return;
        };
        let partition = Arc::make_mut(self.partitions.entry(id).or_default());
        match event {
            Event::CopyStarted(segment) => {
                planted!(
                    self.planted,
                    StartedCopyCounts,
                    return partition.add(segment, SegmentState::CopyFinished)
                );
                partition.add(segment, SegmentState::CopyStarted);
            }
            Event::StateChanged(segment, state) => partition.advance(segment, state),
            Event::PartitionDeleted => partition.is_deleted = true,
        }
    }

    /// Applies the fetched records from offset `next` on, and advances it. A partial last batch is
    /// ignored.
    ///
    /// # Errors
    /// A batch is damaged.
    pub fn replay(&mut self, next: &mut Offset, fetched: &[u8]) -> Result<(), ReplayError> {
        let mut scratch = Scratch::new();
        let mut space = Vec::new();
        for batch in
            batches(fetched).take_while(|it| !matches!(it, Err(BatchError::Truncated { .. })))
        {
            let damaged = ReplayError(*next);
            let batch = batch.ok().filter(|it| it.verify_crc().is_ok()).ok_or(damaged)?;
            for record in
                batch.records(&mut scratch, &mut space, MAX_BATCH_BYTES).map_err(|_| damaged)?
            {
                let record = record.map_err(|_| damaged)?;
                if record.offset >= *next && !batch.is_control() {
                    self.apply(record.value.unwrap_or_default());
                }
            }
            *next = batch.header().next_offset().max(*next);
        }
        Ok(())
    }
}
