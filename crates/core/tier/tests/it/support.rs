//! Builds remote segments and catalogs.

use std::ops::Range;
use std::sync::Arc;

use headwater_base::{LeaderEpoch, NodeId, Offset, PartitionIndex, TopicIdPartition, Uuid};
use headwater_log::checkpoint::EpochEntry;
use headwater_tier::records::{copy_started, state_changed};
use headwater_tier::{Catalog, PartitionSegments, RemoteSegment, SegmentState};

pub const PARTITION: TopicIdPartition = TopicIdPartition {
    topic_id: Uuid(0xf123_4567_89ab_cdef_8edc_ba98_7654_3211),
    partition: PartitionIndex(7),
};

pub fn offsets(range: Range<i64>) -> Range<Offset> {
    Offset(range.start)..Offset(range.end)
}

/// Converts pairs of a leader epoch and its start offset.
pub fn epochs(pairs: &[(i32, i64)]) -> Vec<EpochEntry> {
    pairs
        .iter()
        .map(|&(epoch, start)| EpochEntry {
            epoch: LeaderEpoch(epoch),
            start_offset: Offset(start),
        })
        .collect()
}

/// A segment with 10 bytes for each offset, whose largest timestamp is 100 times its end offset.
pub fn segment(id: u128, range: Range<i64>, leader_epochs: &[(i32, i64)]) -> RemoteSegment {
    RemoteSegment {
        id: Uuid(id),
        topic: "t".to_owned(),
        partition: PARTITION,
        bytes: range.end.abs_diff(range.start) * 10,
        max_timestamp: range.end * 100,
        offsets: offsets(range),
        epochs: epochs(leader_epochs),
        has_aborts: false,
        broker: NodeId(1),
        started_ms: 500,
    }
}

pub fn advance(catalog: &mut Catalog, segment: &RemoteSegment, state: SegmentState) {
    catalog.apply(&state_changed(segment, state, NodeId(1), 600));
}

/// Builds a catalog of remote segments in which each of `segments` is marked as fully copied.
pub fn catalog_of(segments: &[RemoteSegment]) -> Catalog {
    let mut catalog = Catalog::default();
    for segment in segments {
        catalog.apply(&copy_started(segment));
        advance(&mut catalog, segment, SegmentState::CopyFinished);
    }
    catalog
}

pub fn finished(segments: &[RemoteSegment]) -> Arc<PartitionSegments> {
    catalog_of(segments).partition(PARTITION)
}
