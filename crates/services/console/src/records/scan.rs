//! Runs a console record search: merges the selected partitions' records by timestamp, keeping each
//! partition's order, and applies the filter.

use std::collections::HashSet;
use std::hash::{BuildHasher as _, RandomState};
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::{Duration, Instant};

use headwater_filter::{Data, Filter, Record};
use headwater_serdes::Part;
use headwater_times::Merge;
use tokio::runtime::Handle;
use tokio::task::JoinSet;

use super::budget::Limits;
use super::chunk::{Chunk, Entry, Stored};
use super::format::Decoder;
use super::loader::Loader;
use super::plan::{Plan, format_cursor};
use crate::api::{ApiError, Direction, EndReason, Progress, ScanQuery};
use crate::error::Result;
use crate::kafka::concurrently;

/// The memory budget for a scan's current record chunks, divided among its partitions. Prefetching
/// the next chunks uses the same amount again.
const CHUNKS_BYTES: usize = 16 << 20;
const CHUNK_BYTES: std::ops::RangeInclusive<usize> = 4 << 10..=4 << 20;
/// The hard memory limit of a record scan. `CHUNKS_BYTES` alone is not enough: each partition
/// buffers at least one record, so many partitions with large records exceed it.
const MAX_MEMORY: usize = 128 << 20;
/// The number of partitions whose first records are fetched concurrently when a scan starts.
const FIRST_LOADS: usize = 32;
const PROGRESS_INTERVAL: Duration = Duration::from_millis(250);
/// The most keys that a scan for the latest values remembers, at 8 bytes each.
const MAX_KEYS: usize = 3_000_000;
/// The number of records in which the types of a filter's operands are checked.
const TYPE_CHECKS: u64 = 100;

/// The criteria for the records that a scan returns.
#[derive(Clone)]
pub(crate) struct Selection {
    pub(crate) filter: Arc<Filter>,
    /// If set, the scan selects only records whose key is exactly these bytes.
    pub(crate) key: Option<Vec<u8>>,
    pub(crate) uncommitted: bool,
    pub(crate) latest: bool,
    pub(crate) times: std::ops::RangeInclusive<i64>,
}

impl Selection {
    pub(crate) fn new(filter: Arc<Filter>, query: &ScanQuery) -> Self {
        let times =
            query.from.unwrap_or(i64::MIN)..=query.to.map_or(i64::MAX, |to| to.saturating_sub(1));
        Self {
            filter,
            key: None,
            uncommitted: query.uncommitted == Some(true),
            latest: query.latest == Some(true),
            times,
        }
    }

    /// The timestamps of the records that the scan needs, if they have an end. A record from before
    /// the time range can still replace the value of its key.
    fn needed_times(&self) -> Option<std::ops::RangeInclusive<i64>> {
        let first = if self.latest { i64::MIN } else { *self.times.start() };
        (*self.times.end() < i64::MAX).then(|| first..=*self.times.end())
    }

    pub(crate) fn is_search(&self) -> bool {
        !matches!(*self.filter, Filter::All)
            || self.latest
            || self.key.is_some()
            || *self.times.end() < i64::MAX
    }
}

pub(crate) enum Event<'a> {
    Record { partition: i32, entry: &'a Entry, stored: Stored<'a>, decoder: &'a mut Decoder },
    Gap { partition: i32, offsets: std::ops::Range<i64> },
    PartitionError(i32, ApiError),
    Progress(Progress),
}

struct Reader {
    partition: i32,
    /// The offset that separates the scanned part of the partition from the unscanned part, in
    /// either scan direction.
    position: i64,
    /// The offset at which the scan of this partition stops.
    bound: i64,
    /// The partition offset in the request's pagination cursor. A scan for the latest value per key
    /// starts earlier in scan order, to find the keys that have newer records.
    cursor: i64,
    chunk: Chunk,
    /// The partition's loader; `None` while it runs in `loading`, and after a failure.
    loader: Option<Loader>,
    loading: JoinSet<(Loader, Result<Chunk>)>,
}

pub(crate) struct Scan<'a> {
    direction: Direction,
    selection: Selection,
    decoder: &'a mut Decoder,
    readers: Vec<Reader>,
    /// The partition readers that have a next record.
    heads: Merge<usize>,
    keys: HashSet<u64>,
    hasher: RandomState,
    progress: Progress,
    started: Instant,
}

/// Receives a scan's events. `Break` ends the scan, because the client has disconnected or has
/// enough records.
type Sink<'s> = &'s mut dyn FnMut(Event<'_>) -> ControlFlow<()>;

impl<'a> Scan<'a> {
    pub(crate) fn new(plan: Plan, selection: Selection, decoder: &'a mut Decoder) -> Self {
        let direction = plan.direction;
        let chunk_bytes = (CHUNKS_BYTES / plan.partitions.len().max(1))
            .clamp(*CHUNK_BYTES.start(), *CHUNK_BYTES.end());

        let times = selection.needed_times();
        let readers = plan.partitions.into_iter().map(|it| {
            let position = if selection.latest { it.bounds.end } else { it.position };
            let (bound, unread) = match direction {
                Direction::Backward => (it.bounds.start, it.bounds.start..position),
                Direction::Forward => (it.bounds.end, position..it.bounds.end),
            };
            let partition = it.source.partition;
            let loader =
                Some(Loader::new(it.source, direction, unread, times.clone(), chunk_bytes));
            Reader {
                partition,
                position,
                bound,
                cursor: it.position,
                chunk: Chunk::default(),
                loader,
                loading: JoinSet::new(),
            }
        });

        let readers = readers.collect();
        let (keys, hasher, progress) = Default::default();
        Self {
            direction,
            selection,
            decoder,
            readers,
            heads: Merge::new(direction.into()),
            keys,
            hasher,
            progress,
            started: Instant::now(),
        }
    }

    /// Runs the scan. This blocks, so it needs a blocking thread of the runtime.
    pub(crate) fn run(&mut self, limits: Limits, sink: Sink<'_>) -> Result<EndReason> {
        if self.load_first_chunks(sink)?.is_break() {
            return Ok(EndReason::Limit);
        }

        // Read the clock only every 64 records, because that costs as much as searching a small
        // record. An expression filter can be slow, so it is checked after each record.
        let clock_stride =
            if matches!(*self.selection.filter, Filter::Expression(_)) { 1 } else { 64 };
        let mut reported = Instant::now();
        let mut steps = 0_u64;

        while let Some(index) = self.heads.pop() {
            if self.progress.matched >= limits.rows as u64 {
                return Ok(EndReason::Limit);
            }
            if self.progress.scanned_bytes >= limits.bytes || self.keys.len() >= MAX_KEYS {
                return Ok(EndReason::Budget);
            }

            let mut flow = self.step(index, sink);
            let is_chunk_end = self.readers[index].chunk.entries.is_empty();
            if flow.is_continue() {
                flow = self.advance(index, sink)?;
            }

            steps += 1;
            if is_chunk_end || steps.is_multiple_of(clock_stride) {
                if self.started.elapsed() >= limits.time && !self.heads.is_empty() {
                    return Ok(EndReason::Budget);
                }
                if flow.is_continue() && reported.elapsed() >= PROGRESS_INTERVAL {
                    (flow, reported) = (sink(Event::Progress(self.progress())), Instant::now());
                }
            }
            if flow.is_break() {
                return Ok(EndReason::Limit);
            }
        }

        Ok(EndReason::Exhausted)
    }

    pub(crate) fn progress(&self) -> Progress {
        let position = |it: &Reader| {
            (
                it.partition,
                if self.selection.latest { it.position.min(it.cursor) } else { it.position },
            )
        };
        let cursor = format_cursor(self.readers.iter().map(position));
        Progress {
            cursor,
            elapsed_ms: self.started.elapsed().as_millis() as u64,
            ..self.progress.clone()
        }
    }

    /// The number of offsets that were not scanned.
    pub(crate) fn remaining(&self) -> i64 {
        self.readers.iter().map(|it| (it.bound - it.position).abs()).sum()
    }

    fn load_first_chunks(&mut self, sink: Sink<'_>) -> Result<ControlFlow<()>> {
        for first in (0..self.readers.len()).step_by(FIRST_LOADS) {
            let loaders = self.readers[first..]
                .iter_mut()
                .take(FIRST_LOADS)
                .filter_map(|it| it.loader.take());
            let loaded = Handle::current().block_on(concurrently(loaders, Loader::load));
            for (index, loaded) in (first..).zip(loaded) {
                if self.accept(index, loaded, sink).is_break() {
                    return Ok(ControlFlow::Break(()));
                }
            }
            self.check_memory()?;
        }
        Ok(ControlFlow::Continue(()))
    }

    fn check_memory(&self) -> Result<()> {
        if self.readers.iter().map(|it| it.chunk.memory()).sum::<usize>() > MAX_MEMORY {
            return Err(ApiError::invalid(
                "The records are too large to merge so many partitions. Select fewer partitions.",
            ));
        }
        Ok(())
    }

    /// Returns a partition reader to the merge heap, after loading its next chunk if needed.
    fn advance(&mut self, index: usize, sink: Sink<'_>) -> Result<ControlFlow<()>> {
        let reader = &mut self.readers[index];
        if !reader.chunk.entries.is_empty() {
            return Ok(self.enqueue(index, sink));
        }
        reader.chunk = Chunk::default();
        let loaded = match reader.loader.take() {
            Some(loader) => Handle::current().block_on(loader.load()),
            None => Handle::current()
                .block_on(reader.loading.join_next())
                .expect("the loader is in a task")?,
        };
        let flow = self.accept(index, loaded, sink);
        let reader = &mut self.readers[index];
        // Prefetch the partition's next chunk for a search, which will probably need it.
        if let Some(loader) =
            reader.loader.take_if(|loader| self.selection.is_search() && !loader.is_done())
        {
            reader.loading.spawn(loader.load());
        }
        self.check_memory().map(|()| flow)
    }

    fn accept(
        &mut self,
        index: usize,
        (loader, chunk): (Loader, Result<Chunk>),
        sink: Sink<'_>,
    ) -> ControlFlow<()> {
        let reader = &mut self.readers[index];
        match chunk {
            Ok(chunk) => (reader.loader, reader.chunk) = (Some(loader), chunk),
            Err(error) => return sink(Event::PartitionError(reader.partition, error)),
        }
        self.enqueue(index, sink)
    }

    fn enqueue(&mut self, index: usize, sink: Sink<'_>) -> ControlFlow<()> {
        let reader = &self.readers[index];
        let head = match self.direction {
            Direction::Backward => reader.chunk.entries.back(),
            Direction::Forward => reader.chunk.entries.front(),
        };
        match head {
            None => return self.skip_to(index, reader.bound, sink),
            // Merge transaction markers immediately: they have the broker's timestamp, which is
            // unrelated to those of adjacent records.
            Some(head) if head.is_marker => self.heads.push_first(index),
            Some(head) => self.heads.push(index, head.timestamp),
        }
        ControlFlow::Continue(())
    }

    /// Moves a partition reader past offsets that have no record to show, and emits them as a gap
    /// unless the scan is a search.
    fn skip_to(&mut self, index: usize, position: i64, sink: Sink<'_>) -> ControlFlow<()> {
        let reader = &mut self.readers[index];
        let old = std::mem::replace(&mut reader.position, position);
        if old == position || self.selection.is_search() {
            return ControlFlow::Continue(());
        }
        sink(Event::Gap {
            partition: reader.partition,
            offsets: old.min(position)..old.max(position),
        })
    }

    /// Scans a reader's next entry.
    fn step(&mut self, index: usize, sink: Sink<'_>) -> ControlFlow<()> {
        let entries = &mut self.readers[index].chunk.entries;
        let (entry, before, after) = match self.direction {
            Direction::Backward => (entries.pop_back(), 1, 0),
            Direction::Forward => (entries.pop_front(), 0, 1),
        };
        let entry = entry.expect("a head has an entry");

        self.skip_to(index, entry.offset + before, sink)?;
        self.readers[index].position = entry.offset + after;

        let Self { readers, selection, progress, decoder, .. } = self;
        let reader = &readers[index];
        let partition = readers[index].partition;
        if entry.is_marker || !(selection.uncommitted || entry.is_committed()) {
            return ControlFlow::Continue(());
        }
        let stored = reader.chunk.stored(&entry);

        // When finding each key's latest value, ignore records after the time range, so that the
        // result is the value as of that time.
        if selection.latest && entry.timestamp <= *selection.times.end() {
            let is_newest = stored
                .key
                .is_none_or(|key| self.keys.insert(self.hasher.hash_one((partition, key))));
            if entry.offset >= reader.cursor {
                return ControlFlow::Continue(());
            }
            if !is_newest || stored.value.is_none() {
                count(progress, &entry);
                return ControlFlow::Continue(());
            }
        }

        count(progress, &entry);
        if !selection.times.contains(&entry.timestamp)
            || selection.key.as_deref().is_some_and(|key| stored.key != Some(key))
        {
            return ControlFlow::Continue(());
        }

        if !apply_filter(&selection.filter, decoder, partition, &entry, stored, progress) {
            return ControlFlow::Continue(());
        }

        progress.matched += 1;
        sink(Event::Record { partition, entry: &entry, stored, decoder })
    }
}

fn count(progress: &mut Progress, entry: &Entry) {
    progress.scanned += 1;
    progress.scanned_bytes += entry.bytes() as u64;
    progress.reached = Some(entry.timestamp);
}

/// Whether a record matches a filter. Problems with either are noted in `progress`.
fn apply_filter(
    filter: &Filter,
    decoder: &mut Decoder,
    partition: i32,
    entry: &Entry,
    stored: Stored<'_>,
    progress: &mut Progress,
) -> bool {
    if matches!(filter, Filter::All) {
        return true;
    }

    let key = filter.reads_key().then(|| decoder.convert(Part::Key, stored)).flatten();
    let value = filter.reads_value().then(|| decoder.convert(Part::Value, stored)).flatten();

    fn data<'a>(
        json: &'a Option<std::result::Result<String, ()>>,
        raw: Option<&'a [u8]>,
    ) -> Data<'a> {
        match json {
            Some(Ok(json)) => Data::Json(json),
            _ => raw.map_or(Data::Null, Data::Raw),
        }
    }

    let record = Record {
        key: data(&key, stored.key),
        value: data(&value, stored.value),
        headers: &stored.headers().collect::<Vec<_>>(),
        partition,
        offset: entry.offset,
        timestamp: entry.timestamp,
        size: stored.key.map_or(0, <[u8]>::len) + stored.value.map_or(0, <[u8]>::len),
    };

    if progress.scanned <= TYPE_CHECKS && progress.filter_warning.is_none() {
        progress.filter_warning = filter.type_warning(&record);
    }

    let outcome = filter.matches(&record);
    progress.undecodable += u64::from(outcome.is_err() || [&key, &value].contains(&&Some(Err(()))));
    outcome == Ok(true)
}
