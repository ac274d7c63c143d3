//! Serves a fetch from remote storage.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;

use headwater_base::{ErrorCode, LeaderEpoch, Offset, TopicIdPartition, planted};
use headwater_log::{AbortedTransaction, LogSlice, ReadMode};
use headwater_runtime::sync::lock;
use headwater_storage::partition::{
    FetchBound, LogView, NotCached, ParkedFetch, PartitionRead, ReadRequest,
};
use headwater_tier::{RemoteLog, Span};

use super::cache::ReadPurpose;
use super::{Extent, Miss, Reader, WindowFile};
use crate::error::RemoteError;
use crate::replica::Replica;

/// The maximum number of read-ahead downloads from remote storage for one sequential reader.
const MAX_READ_AHEAD: usize = 14;
/// The number of sequential readers that are tracked.
const MAX_STREAKS: usize = 256;

/// Tracks sequential readers of remote storage: the offsets that each read last, and how far to
/// read ahead for it. The read-ahead doubles each time that a reader finishes a downloaded range,
/// so a short read downloads little more than it needs.
#[derive(Default)]
pub(super) struct SequentialReads(VecDeque<(TopicIdPartition, Range<Offset>, usize)>);

impl SequentialReads {
    /// Finds the index of the tracked read that a new read at offset `from` continues. `from` may
    /// be inside the earlier read's range, because a share group may have acquired only some of its
    /// records.
    fn continued(&self, partition: TopicIdPartition, from: Offset) -> Option<usize> {
        self.0.iter().position(|(id, last, _)| *id == partition && last.contains(&(from + -1)))
    }

    /// Records a remote read of `offsets`, to detect sequential readers. Returns how many further
    /// byte ranges (runs) to download ahead.
    fn advance(
        &mut self,
        partition: TopicIdPartition,
        offsets: Range<Offset>,
        ends_window: bool,
    ) -> usize {
        let continued = self.continued(partition, offsets.start);
        let depth = match continued.and_then(|at| self.0.remove(at)) {
            Some((.., depth)) if ends_window => (2 * depth + 1).min(MAX_READ_AHEAD),
            Some((.., depth)) => depth,
            None => 0,
        };
        self.0.push_front((partition, offsets, depth));
        self.0.truncate(MAX_STREAKS);
        depth
    }
}

/// One attempt to read a replica's remote log.
struct RemoteRead<'a> {
    reader: &'a Reader,
    replica: &'a Replica,
    local: LogView,
    remote: Arc<RemoteLog>,
    need: ReadPurpose<'a>,
}

impl Reader {
    /// Completes a read that the local log has refused with OFFSET_MOVED_TO_TIERED_STORAGE.
    pub(crate) fn fetch(
        &self,
        replica: &Replica,
        mut read: PartitionRead,
        mode: ReadMode,
        request: &ReadRequest,
        park: Option<&Arc<ParkedFetch>>,
    ) -> Result<PartitionRead, NotCached> {
        let mut request = ReadRequest { last_fetched_epoch: LeaderEpoch::NONE, ..*request };
        while read.error == ErrorCode::OffsetMovedToTieredStorage {
            read.error = ErrorCode::None;
            if request.max_bytes == 0 && !request.min_one_batch {
                break;
            }

            match RemoteRead::new(self, replica, park)
                .and_then(|attempt| attempt.fill(&mut read, mode, &request))
            {
                Ok(None) => {}
                Ok(Some(next)) => {
                    request.from = next;
                    read = replica.partition.read_in(mode, &request, None)?;
                }
                Err(Miss::Pending) => read.is_downloading = true,
                Err(Miss::NotCached) => return Err(NotCached),
                Err(Miss::Failed(error)) => {
                    read = PartitionRead::error(self.fail(replica, request.from, error))
                }
            }
        }

        Ok(read)
    }

    /// Reports a failed read, and returns the retriable error for the client.
    pub(super) fn fail(
        &self,
        replica: &Replica,
        offset: Offset,
        error: Arc<RemoteError>,
    ) -> ErrorCode {
        // Wake the retention check, which refreshes the remote log metadata: the segment may have
        // been deleted. It also reports gaps in the remote log.
        replica.retention_due.notify_one();
        // Stop reading ahead in this partition, so that the retry downloads only the range that it
        // needs. The damage may be in a later part of the larger download.
        lock(&self.sequential_reads).0.retain(|(id, ..)| *id != replica.partition.id);
        if !matches!(*error, RemoteError::Gap(_) | RemoteError::Outdated) {
            replica.report_read(&self.context, Some((offset, error)));
        }
        ErrorCode::KafkaStorageError
    }

    /// Retries a replica's last failed read from remote storage. Success clears the reported read
    /// error, even if no consumer fetches that offset again.
    pub(crate) fn retry_unreadable(&self, replica: &Replica) {
        let Some(offset) = replica.unreadable() else { return };
        let Ok(attempt) = RemoteRead::new(self, replica, None) else { return };
        let span = attempt.remote.span_at(offset).filter(|_| offset >= attempt.local.offsets.start);
        if span.is_none_or(|span| attempt.find(span, offset).is_ok()) {
            replica.report_read(&self.context, None);
        }
    }
}

impl<'a> RemoteRead<'a> {
    fn new(
        reader: &'a Reader,
        replica: &'a Replica,
        park: Option<&'a Arc<ParkedFetch>>,
    ) -> Result<Self, Miss> {
        let local = replica.view()?;
        let remote = replica.remote_log(&local, park).ok_or(Miss::Pending)?;
        Ok(Self { reader, replica, local, remote, need: ReadPurpose::Now(park) })
    }

    /// Finds the first downloadable byte range of the remote segment that has a batch at or after
    /// offset `from`, and returns that range with its cached data.
    fn find(&self, span: &Span, from: Offset) -> Result<Option<(Extent, Arc<WindowFile>)>, Miss> {
        let open = self.reader.segment(&span.segment, self.need)?;
        let is_sequential =
            lock(&self.reader.sequential_reads).continued(span.segment.partition, from).is_some();
        for number in open.index.window_for(from)..open.index.window_count() {
            if lock(&open.window_ends)[number].is_some_and(|end| end <= from) {
                continue;
            }
            let extent = self.reader.choose_extent(&open, number, is_sequential);
            let window = self.reader.extent(&open, extent.clone(), self.need)?;
            if window.0.end_offset() > from {
                return Ok(Some((extent, window)));
            }
        }
        Ok(None)
    }

    /// Adds the requested batches from a remote segment to `read`. If compaction has left no batch
    /// between the fetch offset and the end of the offset range that the segment serves, returns
    /// that end offset, at which the read must continue.
    fn fill(
        &self,
        read: &mut PartitionRead,
        mode: ReadMode,
        request: &ReadRequest,
    ) -> Result<Option<Offset>, Miss> {
        let from = request.from;
        let span = self.remote.span_at(from).ok_or(RemoteError::Gap(from..from + 1))?;
        let found = self
            .find(span, from)?
            .filter(|(_, window)| !window.0.batches_in(from..span.offsets.end).is_empty());
        let Some((extent, window)) = found else { return Ok(Some(span.offsets.end)) };

        let is_read_committed = request.bound == FetchBound::LastStable;
        let upper = if is_read_committed { read.last_stable_offset } else { read.high_watermark };
        let Some(selected) = window.0.select(
            from..upper.min(span.offsets.end),
            request.max_bytes,
            request.min_one_batch,
        ) else {
            return Ok(None);
        };

        let end = selected.offsets.end;
        if is_read_committed && window.0.is_transactional {
            read.aborted = self.aborted(from..end, mode)?;
        }

        let ends_window = end >= window.0.end_offset().min(span.offsets.end);
        let depth = lock(&self.reader.sequential_reads).advance(
            span.segment.partition,
            from..end,
            ends_window,
        );
        if ends_window {
            lock(self.reader.cache_of(&extent)).consume((span.segment.id, extent.windows.start));
        }
        self.read_ahead(from, extent.windows.end, depth);

        (read.available, read.goes_on) = (selected.bytes.len() as u64, true);
        read.slice = Some(LogSlice {
            file: window,
            position: selected.bytes.start.into(),
            len: read.available,
            base_offset: selected.offsets.start,
            segment_base_offset: span.segment.offsets.start,
            end_offset_bound: end,
        });
        Ok(None)
    }

    /// Prefetches up to `depth` downloads from remote storage, starting at byte range number
    /// `next_window` of the segment that contains offset `from`. Segment indexes are prefetched
    /// twice as far ahead, because a segment's records cannot be requested until its indexes have
    /// arrived.
    fn read_ahead(&self, from: Offset, mut next_window: usize, depth: usize) {
        let mut distance = 0;
        for span in self.remote.spans_from(from) {
            if distance >= 2 * depth || span.offsets.start >= self.local.remote_read_end {
                break;
            }
            let Ok(open) = self.reader.segment(&span.segment, ReadPurpose::Ahead) else {
                distance += span.bytes().div_ceil(self.reader.run_bytes).max(1) as usize;
                continue;
            };
            let mut number =
                std::mem::take(&mut next_window).max(open.index.window_for(span.offsets.start));
            while number < open.index.window_count() && distance < 2 * depth {
                let extent = self.reader.choose_extent(&open, number, true);
                number = extent.windows.end;
                if distance < depth && extent.is_run {
                    // Ignore a failed prefetch: the read that later needs this data reports the
                    // error.
                    let _ = self.reader.extent(&open, extent, ReadPurpose::Ahead);
                }
                distance += 1;
            }
        }
    }

    /// The aborted transactions with records in `offsets`. Their markers may be many segments
    /// later, or in the local log.
    fn aborted(
        &self,
        offsets: Range<Offset>,
        mode: ReadMode,
    ) -> Result<Vec<AbortedTransaction>, Miss> {
        let mut found = Vec::new();
        let mut next = offsets.start;
        loop {
            if next >= self.local.remote_read_end {
                if mode == ReadMode::CachedOnly {
                    return Err(Miss::NotCached);
                }
                let local = self
                    .replica
                    .partition
                    .aborted_from(next, offsets.end)
                    .map_err(RemoteError::Log)?;
                found.extend(local.ok_or(Miss::Pending)?);
                break;
            }

            let span = self.remote.span_at(next).ok_or(RemoteError::Gap(next..next + 1))?;
            if next == offsets.start || span.segment.has_aborts {
                let open = self.reader.segment(&span.segment, self.need)?;
                open.index.collect_aborted(next..span.offsets.end, offsets.end, &mut found);
                // Later segments need not be searched for aborts if all transactions in the fetched
                // range end by the end of this segment. That holds only if the log does not diverge
                // from the segment before its end.
                if open.index.decided_end >= offsets.end
                    && span.offsets.end == span.segment.offsets.end
                {
                    break;
                }
            }

            planted!(self.reader.context.runtime.planted(), LaterAbortsIgnored, break);
            next = span.offsets.end;
        }

        found.sort_unstable_by_key(|entry| entry.first_offset);
        Ok(found)
    }
}
