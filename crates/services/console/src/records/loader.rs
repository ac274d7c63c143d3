//! Reads one partition's range of offsets as chunks, forward or backward.
//!
//! Kafka fetches only forward. To go backward, the loader reads a window of offsets below its
//! position. The window doubles where compaction left it empty, and halves where it has far more
//! than a chunk.

use std::ops::{Range, RangeInclusive};

use headwater_times::TimeLookup;

use super::chunk::{Chunk, Source};
use crate::api::Direction;
use crate::error::Result;

/// The size of a scan's first fetch. It is small, so that the first records appear quickly however
/// large the log is.
const FIRST_FETCH_BYTES: usize = 64 << 10;
const FIRST_WINDOW: i64 = 64;
const GROWTH: usize = 4;

impl From<Direction> for headwater_times::Direction {
    fn from(direction: Direction) -> Self {
        match direction {
            Direction::Forward => Self::Forward,
            Direction::Backward => Self::Backward,
        }
    }
}

pub(super) struct Loader {
    source: Source,
    direction: Direction,
    /// The range of the partition's offsets that the scan has not fetched yet.
    unread: Range<i64>,
    /// With a time range, the offsets beyond `unread`, of which the leader has yet to name those
    /// that need to be read.
    rest: Option<TimeLookup>,
    /// The memory limit for one chunk of loaded records. A single larger record may exceed it.
    max_bytes: usize,
    fetch_bytes: usize,
    /// How many offsets the next chunk spans when the partition is read backward.
    window: i64,
}

impl Loader {
    pub(super) fn new(
        source: Source,
        direction: Direction,
        offsets: Range<i64>,
        times: Option<RangeInclusive<i64>>,
        max_bytes: usize,
    ) -> Self {
        let unread = if times.is_some() { 0..0 } else { offsets.clone() };
        Self {
            source,
            direction,
            unread,
            rest: times.map(|times| TimeLookup { times, offsets, direction: direction.into() }),
            max_bytes,
            fetch_bytes: FIRST_FETCH_BYTES.min(max_bytes / 2),
            window: FIRST_WINDOW,
        }
    }

    pub(super) fn is_done(&self) -> bool {
        self.unread.is_empty() && self.rest.as_ref().is_none_or(|rest| rest.offsets.is_empty())
    }

    /// Moves on to the next offsets that can have a record of the time range.
    async fn skip_other_times(&mut self) {
        let Some(rest) = &mut self.rest else { return };
        self.unread = self.source.next_in_times(rest.clone()).await;
        match self.direction {
            Direction::Forward => rest.offsets.start = self.unread.end,
            Direction::Backward => rest.offsets.end = self.unread.start,
        }
    }

    /// Fetches the partition's next chunk of records in the scan direction. The chunk is empty only
    /// when nothing is left to read.
    pub(super) async fn load(mut self) -> (Self, Result<Chunk>) {
        let mut chunk = Ok(Chunk::default());
        while !self.is_done() && chunk.as_ref().is_ok_and(|chunk| chunk.entries.is_empty()) {
            if self.unread.is_empty() {
                self.skip_other_times().await;
                continue;
            }
            chunk = match self.direction {
                Direction::Forward => self.load_forward().await,
                Direction::Backward => self.load_backward().await,
            };
        }
        (self, chunk)
    }

    /// Adjusts the next fetch size from the last fetch's compression ratio, so that the
    /// decompressed records use at most half of the loader's memory limit.
    fn adapt_fetch_size(&mut self, fetched_bytes: usize, memory: usize) {
        let fitting =
            fetched_bytes.saturating_mul(self.max_bytes / 2) / memory.max(fetched_bytes).max(1);
        self.fetch_bytes = (self.fetch_bytes * GROWTH).min(fitting).max(1);
    }

    async fn load_forward(&mut self) -> Result<Chunk> {
        let mut chunk = Chunk::default();
        let span = self
            .source
            .fetch(self.unread.start, self.fetch_bytes, self.unread.clone(), &mut chunk)
            .await?;
        self.unread.start = span
            .as_ref()
            .map_or(self.unread.end, |span| span.offsets.end.max(self.unread.start + 1));
        self.adapt_fetch_size(span.map_or(0, |span| span.bytes), chunk.memory());
        if chunk.trim(self.max_bytes, false)
            && let Some(last) = chunk.entries.back()
        {
            self.unread.start = last.offset + 1;
        }
        Ok(chunk)
    }

    async fn load_backward(&mut self) -> Result<Chunk> {
        let Range { start: floor, end } = self.unread;
        // Finish the local log first, because the scan may end before it needs remote storage.
        let local_start = self.source.local_start_offset;
        let floor = if end > local_start { floor.max(local_start) } else { floor };
        let mut start = end.saturating_sub(self.window).max(floor);

        let mut chunk = Chunk::default();
        let mut next = start;
        let mut fetched_bytes = 0;
        while next < end {
            if fetched_bytes > 2 * self.max_bytes && end - next > 1 {
                self.window = (end - next) / 2;
                return Ok(Chunk::default());
            }

            // Keep the first batch's records even if they precede the requested offset range, so
            // that the next backward step does not fetch that batch again.
            let keep = if fetched_bytes == 0 { floor..end } else { next..end };
            let request_bytes = self.fetch_bytes + self.fetch_bytes / 8 + fetched_bytes / 2;
            let Some(span) = self.source.fetch(next, request_bytes, keep, &mut chunk).await? else {
                break;
            };

            if fetched_bytes == 0 {
                start = start.min(span.offsets.start).max(floor);
            }
            next = span.offsets.end.max(next + 1);
            fetched_bytes += span.bytes;
            if chunk.trim(self.max_bytes, true)
                && let Some(first) = chunk.entries.front()
            {
                start = first.offset;
            }
        }

        self.unread.end = start;
        if chunk.entries.is_empty() {
            self.window = self.window.saturating_mul(2);
        } else {
            self.adapt_fetch_size(fetched_bytes, chunk.memory());
            let fitting = (end - start) as f64 * self.fetch_bytes as f64 / fetched_bytes as f64;
            self.window =
                (fitting as i64).clamp(1, (end - start).saturating_mul(2 * GROWTH as i64));
        }
        Ok(chunk)
    }
}
