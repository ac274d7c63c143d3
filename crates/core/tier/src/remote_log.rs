//! Maps the offsets of one replica's log to remote segments.

use std::cmp::Reverse;
use std::ops::Range;
use std::sync::Arc;

use headwater_base::{LeaderEpoch, Offset};
use headwater_log::checkpoint::EpochEntry;

use crate::catalog::PartitionSegments;
use crate::segment::RemoteSegment;

/// A remote segment and the offset range that it serves. The range is only part of the segment if
/// the segment overlaps another one or diverges from the log.
#[derive(Clone, Debug)]
pub struct Span {
    pub offsets: Range<Offset>,
    pub segment: Arc<RemoteSegment>,
}

impl Span {
    /// Estimates the size in bytes of this offset range of a remote segment, in proportion to its
    /// number of offsets, so that overlapping segments are not counted twice.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        let count = |offsets: &Range<Offset>| (offsets.end - offsets.start) as u128;
        (u128::from(self.segment.bytes) * count(&self.offsets) / count(&self.segment.offsets))
            as u64
    }
}

/// The readable remote part of a replica's log, as disjoint spans in offset order.
#[derive(Clone, Debug, Default)]
pub struct RemoteLog {
    spans: Vec<Span>,
}

impl RemoteLog {
    /// Builds a partition's remote log from the fully uploaded segments that match the given offset
    /// range and leader epoch history. Where segments overlap, the latest upload serves the
    /// offsets, because it may replace a damaged one.
    #[must_use]
    pub fn new(segments: &PartitionSegments, log: &Range<Offset>, epochs: &[EpochEntry]) -> Self {
        let mut uploads = Vec::from_iter(segments.finished());
        uploads.sort_by_key(|it| (it.started_ms, Reverse(it.offsets.start)));

        let mut remote = Self::default();
        for segment in uploads {
            let start = segment.offsets.start.max(log.start);
            if let Some(end) = segment.common_end(epochs, log.end).filter(|end| *end > start) {
                remote.overlay(Span { offsets: start..end, segment: Arc::clone(segment) });
            }
        }
        remote
    }

    /// Adds a span, which replaces the parts of other spans that it overlaps.
    fn overlay(&mut self, span: Span) {
        let Range { start, end } = span.offsets;
        let first = self.spans.partition_point(|it| it.offsets.end <= start);
        let after = self.spans.partition_point(|it| it.offsets.start < end);
        let part = |it: &Span, offsets: Range<Offset>| {
            (!offsets.is_empty()).then(|| Span { offsets, segment: Arc::clone(&it.segment) })
        };

        let overlapped = &self.spans[first..after];
        let head = overlapped.first().and_then(|it| part(it, it.offsets.start..start));
        let tail = overlapped.last().and_then(|it| part(it, end..it.offsets.end));
        self.spans.splice(first..after, [head, Some(span), tail].into_iter().flatten());
    }

    /// Returns the remote log's offset ranges that end after `offset`, each with the remote segment
    /// that serves it.
    #[must_use]
    pub fn spans_from(&self, offset: Offset) -> &[Span] {
        &self.spans[self.spans.partition_point(|span| span.offsets.end <= offset)..]
    }

    #[must_use]
    pub fn span_at(&self, offset: Offset) -> Option<&Span> {
        self.spans_from(offset).first().filter(|span| span.offsets.start <= offset)
    }

    /// The first offset from `offset` on that is not in remote storage.
    #[must_use]
    pub fn covered_end(&self, mut offset: Offset) -> Offset {
        for span in self.spans_from(offset) {
            if span.offsets.start > offset {
                break;
            }
            offset = span.offsets.end;
        }
        offset
    }

    /// The first range within `offsets` that is not in remote storage.
    #[must_use]
    pub fn first_gap(&self, offsets: Range<Offset>) -> Option<Range<Offset>> {
        let start = self.covered_end(offsets.start);
        let end = self
            .spans_from(start)
            .first()
            .map_or(offsets.end, |next| next.offsets.start.min(offsets.end));
        (start < end).then_some(start..end)
    }

    /// The total size in bytes of the remote log's segment ranges that end after `offset`.
    #[must_use]
    pub fn bytes_from(&self, offset: Offset) -> u64 {
        self.spans_from(offset).iter().map(Span::bytes).sum()
    }
}

/// Finds leader epochs that began earlier than the log's epoch cache says, newest first. The cache
/// is wrong if it was rebuilt while the segment with a leader change was missing. A remote segment
/// that has a known epoch shares the log's history up to that epoch.
#[must_use]
pub fn corrected_epochs(
    segments: &PartitionSegments,
    log_start: Offset,
    known: &[EpochEntry],
) -> Vec<EpochEntry> {
    let is_known_too_late = |entry: &EpochEntry| {
        let at = known.binary_search_by_key(&entry.epoch, |it| it.epoch);
        at.is_ok_and(|at| known[at].start_offset > entry.start_offset)
    };
    let mut corrections = segments.finished().map(|segment| {
        let ranges =
            segment.epoch_ranges().rev().filter(|(_, it)| it.end > it.start.max(log_start));
        let entries =
            ranges.map(|(epoch, it)| EpochEntry { epoch, start_offset: it.start.max(log_start) });
        Vec::from_iter(entries.skip_while(|entry| !is_known_too_late(entry)))
    });
    corrections.find(|entries| !entries.is_empty()).unwrap_or_default()
}

/// Recovers from remote segments the leader epochs that precede the log's first known epoch, newest
/// first. If unclean elections left divergent segments, prefers one that contains a known epoch,
/// and otherwise the highest epoch that reaches the known offsets.
#[must_use]
pub fn earlier_epochs(
    segments: &PartitionSegments,
    log: &Range<Offset>,
    known: &[EpochEntry],
) -> Vec<EpochEntry> {
    let after_all = EpochEntry { epoch: LeaderEpoch(i32::MAX), start_offset: log.end };
    let mut first = known.first().copied().unwrap_or(after_all);
    let mut earlier = Vec::new();
    while first.start_offset > log.start {
        let candidates = segments.finished().flat_map(|segment| {
            let has_first = segment.epoch_ranges().any(|(epoch, _)| epoch == first.epoch);
            segment.epoch_ranges().map(move |(epoch, offsets)| (has_first, epoch, offsets))
        });
        let best = candidates
            .filter(|(_, epoch, it)| {
                *epoch <= first.epoch && it.start < first.start_offset && it.end > log.start
            })
            .max_by_key(|(has_first, epoch, it)| {
                (*has_first, *has_first || it.end >= first.start_offset, *epoch, Reverse(it.start))
            });
        let Some((_, epoch, offsets)) = best else { break };
        first = EpochEntry { epoch, start_offset: offsets.start.max(log.start) };
        earlier.pop_if(|later: &mut EpochEntry| later.epoch == epoch);
        earlier.push(first);
    }
    earlier
}
