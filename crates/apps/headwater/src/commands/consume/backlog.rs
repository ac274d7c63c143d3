//! Reads the existing records of partitions, and merges them by timestamp. So a key's history stays
//! in order although added partitions have moved the key.

use std::cmp::Reverse;
use std::collections::{BTreeMap, VecDeque};
use std::ops::{Range, RangeInclusive};
use std::time::{Duration, Instant};

use futures_util::{StreamExt as _, stream};
use headwater_client::config::Properties;
use headwater_client::{Admin, Consumer, SharedRecord, TopicPartition};
use headwater_records::Codec;
use headwater_times::{Direction, Merge, TimeLookup};
use headwater_topic_profile::next_in_times;

use super::selection::Selection;
use super::{SILENCE, poll};
use crate::failure::Failure;
use crate::remote::topic::Offsets;
use crate::remote::watch::Watch;

/// The size of the records that wait for their turn, divided among the partitions.
const QUEUED_BYTES: usize = 32 << 20;
const PARTITION_BYTES: RangeInclusive<usize> = 16 << 10..=1 << 20;
/// A smaller share for a time range, because the consumer fetches ahead beyond its end.
const TIME_RANGE_BYTES: usize = 256 << 10;
/// The records of one poll count as at least this part of a share, because a single one keeps its
/// whole fetch response in memory.
const MAX_QUEUED_POLLS: usize = 8;
/// The limit of the merge, which needs one whole batch of each partition.
const MAX_BATCHES_BYTES: usize = 512 << 20;
const CONCURRENT_LOOKUPS: usize = 16;

/// A partition that ends with a transaction marker is found to be complete after this time.
const POLL_TIMEOUT: Duration = Duration::from_millis(25);
/// The command fails after this many silences without progress, unless it follows the topic.
const MAX_SILENCES: u32 = 60;
/// After this many silences, the cluster is checked again for the cause.
const SILENCES_PER_DIAGNOSIS: u32 = 5;

/// The size of a partition's queue and of its fetches.
fn share(partitions: usize, has_times: bool) -> usize {
    let most = if has_times { TIME_RANGE_BYTES } else { *PARTITION_BYTES.end() };
    (QUEUED_BYTES / partitions.max(1)).clamp(*PARTITION_BYTES.start(), most)
}

/// Adds the consumer settings for a backlog in this many partitions.
pub(super) fn configure(given: &mut Properties, partitions: usize, has_times: bool, follows: bool) {
    if partitions > 1 || has_times {
        // A fetch that waits at the end of one partition would delay the next one for another.
        let wait_ms = if follows { 50 } else { 10 };
        let bytes = share(partitions, has_times);
        for (name, value) in [("fetch.max.wait.ms", wait_ms), ("max.partition.fetch.bytes", bytes)]
        {
            given.entry(name.to_owned()).or_insert_with(|| value.to_string());
        }
    }
}

struct Queue {
    partition: TopicPartition,
    /// The records with the bytes that each counts as.
    records: VecDeque<(SharedRecord, usize)>,
    bytes: usize,
    /// The estimated size of the batch that is being read.
    batch_bytes: usize,
    /// The end of the offsets that are being read. With a time range, further ones can follow.
    range_end: i64,
    end: i64,
    is_paused: bool,
    is_finished: bool,
}

/// What a backlog is read with.
#[derive(Clone, Copy)]
pub(super) struct Clients<'a> {
    pub admin: &'a Admin,
    pub consumer: &'a Consumer,
    pub watch: &'a Watch,
}

pub(super) struct Backlog<'a> {
    clients: Clients<'a>,
    /// The selected timestamps, if they have an end.
    times: Option<RangeInclusive<i64>>,
    /// Whether a record waits until every other partition has one, or has ended.
    pub is_ordered: bool,
    pub outlasts_outages: bool,
    queues: Vec<Queue>,
    indexes: BTreeMap<TopicPartition, usize>,
    heads: Merge<Reverse<usize>>,
    share: usize,
    /// The number of unfinished partitions, and of those among them whose queue is empty.
    unfinished: usize,
    awaited: usize,
    batches_bytes: usize,
}

impl<'a> Backlog<'a> {
    /// Assigns the partitions of `ends`, and seeks each to its offset in `starts`, or else to its
    /// beginning. With `times`, every partition needs a start.
    pub(super) async fn open(
        clients: Clients<'a>,
        starts: &Offsets,
        ends: &Offsets,
        times: Option<RangeInclusive<i64>>,
    ) -> Result<Self, Failure> {
        let partitions = Vec::from_iter(ends.keys().cloned());
        let start = |partition| starts.get(partition).copied().unwrap_or(0);
        let queue = |(partition, end): (&TopicPartition, &i64)| Queue {
            partition: partition.clone(),
            records: VecDeque::new(),
            bytes: 0,
            batch_bytes: 0,
            range_end: 0,
            end: *end,
            is_paused: false,
            is_finished: false,
        };

        let mut backlog = Self {
            clients,
            share: share(ends.len(), times.is_some()),
            times,
            is_ordered: ends.len() > 1,
            outlasts_outages: false,
            queues: ends.iter().map(queue).collect(),
            indexes: partitions.iter().cloned().zip(0..).collect(),
            heads: Merge::new(Direction::Forward),
            unfinished: ends.len(),
            awaited: ends.len(),
            batches_bytes: 0,
        };

        // The consumer begins to fetch at once, so the lookups come first.
        let ranges = backlog.next_ranges(partitions.iter().map(start).enumerate().collect()).await;
        let consumer = clients.consumer;
        consumer.assign(partitions.clone());
        consumer.seek_to_beginning(&partitions)?;
        consumer.resume(&partitions)?;
        starts.iter().try_for_each(|(partition, offset)| consumer.seek(partition, *offset))?;

        for (index, position, range) in ranges {
            backlog.enter(index, position, range)?;
        }
        Ok(backlog)
    }

    /// The next record; `None` if [`Self::fill`] must follow.
    pub(super) fn pop(&mut self) -> Result<Option<SharedRecord>, Failure> {
        if self.is_ordered && self.awaited > 0 {
            return Ok(None);
        }
        let Some(Reverse(index)) = self.heads.pop() else { return Ok(None) };

        let queue = &mut self.queues[index];
        let (record, bytes) = queue.records.pop_front().expect("a head has a record");
        queue.bytes -= bytes;
        match queue.records.front() {
            Some((next, _)) => self.heads.push(Reverse(index), next.record().timestamp()),
            None if queue.is_finished => self.batches_bytes -= queue.batch_bytes,
            None => self.awaited += 1,
        }

        if queue.is_paused && !queue.is_finished && queue.bytes <= self.share / 2 {
            queue.is_paused = false;
            self.clients.consumer.resume(std::slice::from_ref(&queue.partition))?;
        }
        Ok(Some(record))
    }

    /// Waits until [`Self::pop`] may have a record. Returns false at the end. With a `selection`,
    /// only its records are kept.
    pub(super) async fn fill(
        &mut self,
        selection: Option<&mut Selection>,
    ) -> Result<bool, Failure> {
        if self.awaited == 0 || !self.is_ordered && !self.heads.is_empty() {
            return Ok(!self.heads.is_empty());
        }

        let (mut silences, mut silent_since) = (0, Instant::now());
        let mut earlier_positions = None;
        loop {
            let batch = poll(self.clients.consumer, POLL_TIMEOUT).await?;
            if !batch.is_empty() {
                return self.accept(batch.into_partitions(), selection).await.map(|()| true);
            }

            // Markers and aborted records may follow the last visible record.
            let positions = self.clients.consumer.positions();
            let unfinished = self.unfinished;
            let reached = positions.iter().map(|(name, it)| (self.indexes[name], it.offset));
            self.advance(reached.collect()).await?;
            if self.unfinished < unfinished {
                return Ok(true);
            }

            if earlier_positions.as_ref() != Some(&positions) {
                (silences, silent_since, earlier_positions) = (0, Instant::now(), Some(positions));
            } else if silent_since.elapsed() >= SILENCE {
                (silences, silent_since) = (silences + 1, Instant::now());
                if self.finish_shortened()? {
                    return Ok(true);
                }
                self.check_silence(silences).await?;
            }
        }
    }

    async fn accept(
        &mut self,
        parts: Vec<(TopicPartition, Vec<SharedRecord>)>,
        mut selection: Option<&mut Selection>,
    ) -> Result<(), Failure> {
        let mut positions = Vec::new();
        for (partition, records) in parts {
            let index = self.indexes[&partition];
            let queue = &mut self.queues[index];
            let (was_empty, bytes_before) = (queue.records.is_empty(), queue.bytes);

            self.batches_bytes -= queue.batch_bytes;
            queue.batch_bytes = batch_bytes(&records);
            self.batches_bytes += queue.batch_bytes;

            for record in records.into_iter().take_while(|it| it.offset() < queue.end) {
                let is_kept = match &mut selection {
                    Some(selection) => selection.contains(&record.record()).await?,
                    None => true,
                };
                if is_kept {
                    let bytes = size_of::<SharedRecord>() + record_bytes(&record);
                    queue.bytes += bytes;
                    queue.records.push_back((record, bytes));
                }
            }

            let added = queue.bytes - bytes_before;
            if let Some((_, bytes)) = queue.records.back_mut().filter(|_| added > 0) {
                let more = (self.share / MAX_QUEUED_POLLS).saturating_sub(added);
                *bytes += more;
                queue.bytes += more;
            }
            if let Some((first, _)) = queue.records.front().filter(|_| was_empty) {
                self.heads.push(Reverse(index), first.record().timestamp());
                self.awaited -= 1;
            }

            if self.is_ordered && queue.bytes >= self.share {
                self.pause(index)?;
            }
            positions.push((index, self.clients.consumer.position(&partition).await?));
        }

        if self.is_ordered && self.batches_bytes > MAX_BATCHES_BYTES {
            self.is_ordered = false;
            eprintln!(
                "Warning: the batches are too large to merge so many partitions, so the further \
                 records are in order only within each partition. --partition selects fewer."
            );
        }
        self.advance(positions).await
    }

    /// Moves each partition that has reached the end of its range on to the next, or finishes it.
    async fn advance(&mut self, mut positions: Vec<(usize, i64)>) -> Result<(), Failure> {
        positions.retain(|(index, position)| {
            let queue = &self.queues[*index];
            !queue.is_finished && *position >= queue.range_end
        });
        for (index, position, range) in self.next_ranges(positions).await {
            // Records that have arrived since the start were not kept, but --follow needs them.
            let end = self.queues[index].end;
            if position > end {
                self.clients.consumer.seek(&self.queues[index].partition, end)?;
            }
            self.enter(index, position, range)?;
        }
        Ok(())
    }

    /// Adds to each position the offsets to read next.
    async fn next_ranges(&self, positions: Vec<(usize, i64)>) -> Vec<(usize, i64, Range<i64>)> {
        let lookups = stream::iter(positions).map(async |(index, position)| {
            let Queue { partition, end, .. } = &self.queues[index];
            let offsets = position..*end;
            let Some(times) = self.times.clone() else { return (index, position, offsets) };

            let lookup = TimeLookup { times, offsets, direction: Direction::Forward };
            (index, position, next_in_times(self.clients.admin, partition, &lookup).await)
        });
        lookups.buffer_unordered(CONCURRENT_LOOKUPS).collect().await
    }

    fn enter(&mut self, index: usize, position: i64, range: Range<i64>) -> Result<(), Failure> {
        let queue = &mut self.queues[index];
        queue.range_end = range.end;
        if range.start > position {
            self.clients.consumer.seek(&queue.partition, range.start)?;
        }
        if range.is_empty() { self.finish(index) } else { Ok(()) }
    }

    fn finish(&mut self, index: usize) -> Result<(), Failure> {
        let queue = &mut self.queues[index];
        queue.is_finished = true;
        self.unfinished -= 1;
        if queue.records.is_empty() {
            self.awaited -= 1;
            self.batches_bytes -= queue.batch_bytes;
        }
        self.pause(index)
    }

    fn pause(&mut self, index: usize) -> Result<(), Failure> {
        let queue = &mut self.queues[index];
        queue.is_paused = true;
        Ok(self.clients.consumer.pause(std::slice::from_ref(&queue.partition))?)
    }

    /// Finishes the partitions whose logs now end before their end offset. Returns whether there
    /// were any.
    fn finish_shortened(&mut self) -> Result<bool, Failure> {
        let unfinished = self.unfinished;
        for index in 0..self.queues.len() {
            let queue = &self.queues[index];
            if !queue.is_paused && self.clients.consumer.lag(&queue.partition) == Some(0) {
                self.finish(index)?;
            }
        }
        Ok(self.unfinished < unfinished)
    }

    async fn check_silence(&self, silences: u32) -> Result<(), Failure> {
        let mut read = self.queues.iter().filter(|it| !it.is_paused && !self.outlasts_outages);
        let Some(Queue { partition, end, .. }) = read.find(|it| it.records.is_empty()) else {
            return Ok(());
        };

        if silences == MAX_SILENCES {
            return Err(Failure(format!(
                "{partition}: the broker does not respond with the records before offset {end}. \
                 `headwater status` may show why."
            )));
        }
        if silences.is_multiple_of(SILENCES_PER_DIAGNOSIS) {
            self.clients.watch.check().await?;
        }
        if silences == 2 * SILENCES_PER_DIAGNOSIS {
            eprintln!("Still waiting for records of {partition}.");
        }
        Ok(())
    }
}

fn record_bytes(record: &SharedRecord) -> usize {
    let headers = record.record().headers().flat_map(|(name, value)| [Some(name), value]);
    [record.key(), record.value()].into_iter().chain(headers).flatten().map(<[u8]>::len).sum()
}

/// The size of the last record's batch. That of a compressed one is estimated from these records.
fn batch_bytes(records: &[SharedRecord]) -> usize {
    let Some(last) = records.last() else { return 0 };
    let batch = last.record().batch_info();
    if batch.codec == Codec::None {
        return batch.size_bytes;
    }

    let own = &records[records.partition_point(|it| it.offset() < batch.base_offset)..];
    let offsets = |first: i64, last: i64| usize::try_from(last - first).unwrap_or(0) + 1;
    let bytes: usize = own.iter().map(record_bytes).sum();
    let first = own.first().unwrap_or(last);
    bytes.saturating_mul(offsets(batch.base_offset, batch.last_offset))
        / offsets(first.offset(), last.offset())
}
