//! Buffers the consumed records of a transient query.
//!
//! A record is copied once, into a block of its partition. From then on, merging partitions and
//! passing records to other threads moves only ranges of shared blocks.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;

use headwater_topology::{Header, InputRecord};

/// The size at which a block is full. A block is freed with its last record, so this bounds the
/// memory that a partition's processed records still occupy.
const BLOCK_BYTES: usize = 64 << 10;

/// A range of a block's bytes or headers.
#[derive(Clone, Copy)]
struct Span {
    start: u32,
    end: u32,
}

impl Span {
    #[inline(always)]
    fn new(start: usize, end: usize) -> Span {
        Span { start: start as u32, end: end.try_into().expect("a record has less than 2 GiB") }
    }

    #[inline(always)]
    fn of<T>(self, items: &[T]) -> &[T] {
        &items[self.start as usize..self.end as usize]
    }
}

struct Entry {
    offset: i64,
    timestamp: i64,
    key: Option<Span>,
    value: Option<Span>,
    headers: Span,
    byte_size: usize,
}

/// Consecutive records of one partition.
pub struct RecordBlock {
    topic: String,
    partition: i32,
    entries: Vec<Entry>,
    headers: Vec<(Span, Option<Span>)>,
    bytes: Vec<u8>,
    byte_size: usize,
}

impl RecordBlock {
    pub fn new(topic: &str, partition: i32) -> RecordBlock {
        RecordBlock {
            topic: topic.to_owned(),
            partition,
            entries: Vec::with_capacity(BLOCK_BYTES / 2 / size_of::<Entry>()),
            headers: Vec::new(),
            bytes: Vec::with_capacity(BLOCK_BYTES),
            byte_size: 0,
        }
    }

    #[inline]
    pub fn is_full(&self) -> bool {
        self.byte_size >= BLOCK_BYTES
    }

    /// Appends a record to a block that is not full.
    pub fn push(&mut self, offset: i64, timestamp: i64, key: Option<&[u8]>, value: Option<&[u8]>) {
        let start = self.bytes.len();
        let key = key.map(|key| self.store(key));
        let value = value.map(|value| self.store(value));
        let headers = Span::new(self.headers.len(), self.headers.len());

        let byte_size = size_of::<Entry>() + self.bytes.len() - start;
        self.entries.push(Entry { offset, timestamp, key, value, headers, byte_size });
        self.byte_size += byte_size;
    }

    /// Adds a header to the last record.
    pub fn push_header(&mut self, name: &[u8], value: Option<&[u8]>) {
        let start = self.bytes.len();
        let header = (self.store(name), value.map(|value| self.store(value)));
        self.headers.push(header);

        let byte_size = size_of_val(&header) + self.bytes.len() - start;
        let entry = self.entries.last_mut().expect("a header follows its record");
        entry.headers.end += 1;
        entry.byte_size += byte_size;
        self.byte_size += byte_size;
    }

    /// Removes the records from `end_offset` on.
    pub fn truncate(&mut self, end_offset: i64) {
        while let Some(entry) = self.entries.pop_if(|entry| entry.offset >= end_offset) {
            self.byte_size -= entry.byte_size;
        }
    }

    pub fn record_count(&self) -> usize {
        self.entries.len()
    }

    pub fn shrink_to_fit(&mut self) {
        self.entries.shrink_to_fit();
        self.bytes.shrink_to_fit();
    }

    #[inline(always)]
    fn store(&mut self, bytes: &[u8]) -> Span {
        let start = self.bytes.len();
        self.bytes.extend_from_slice(bytes);
        Span::new(start, self.bytes.len())
    }
}

/// A record that is borrowed from a [`RecordQueue`].
#[derive(Clone, Copy)]
pub struct QueuedRecord<'a> {
    block: &'a RecordBlock,
    entry: &'a Entry,
}

impl<'a> QueuedRecord<'a> {
    pub fn topic(self) -> &'a str {
        &self.block.topic
    }

    #[inline]
    pub fn partition(self) -> i32 {
        self.block.partition
    }

    #[inline]
    pub fn offset(self) -> i64 {
        self.entry.offset
    }

    #[inline]
    pub fn timestamp(self) -> i64 {
        self.entry.timestamp
    }

    #[inline]
    pub fn key(self) -> Option<&'a [u8]> {
        Some(self.entry.key?.of(&self.block.bytes))
    }

    #[inline]
    pub fn value(self) -> Option<&'a [u8]> {
        Some(self.entry.value?.of(&self.block.bytes))
    }

    /// Copies of the headers. Names that are not UTF-8 get replacement characters.
    pub fn headers(self) -> Vec<Header> {
        let RecordBlock { headers, bytes, .. } = self.block;
        let copies = self.entry.headers.of(headers).iter().map(|(name, value)| {
            let name = String::from_utf8_lossy(name.of(bytes)).into_owned();
            (name, value.map(|value| value.of(bytes).to_vec()))
        });
        copies.collect()
    }

    #[inline]
    pub fn to_input(self) -> InputRecord<'a> {
        InputRecord {
            offset: self.offset(),
            timestamp: self.timestamp(),
            key: self.key(),
            value: self.value(),
            headers: if self.block.headers.is_empty() { Vec::new() } else { self.headers() },
        }
    }
}

/// A range of a block's records, which is never empty.
type BlockRange = (Arc<RecordBlock>, Range<usize>);

/// A sequence of records, of one partition or of several.
#[derive(Default)]
pub struct RecordQueue {
    ranges: VecDeque<BlockRange>,
    len: usize,
    byte_size: usize,
}

impl RecordQueue {
    #[inline]
    pub fn len(&self) -> usize {
        self.len
    }

    #[inline]
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// The memory that the records occupy.
    #[inline]
    pub fn byte_size(&self) -> usize {
        self.byte_size
    }

    pub fn front(&self) -> Option<QueuedRecord<'_>> {
        let (block, range) = self.ranges.front()?;
        Some(QueuedRecord { block, entry: &block.entries[range.start] })
    }

    pub fn iter(&self) -> impl Iterator<Item = QueuedRecord<'_>> {
        self.ranges.iter().flat_map(|(block, range)| {
            block.entries[range.clone()].iter().map(move |entry| QueuedRecord { block, entry })
        })
    }

    pub fn push(&mut self, mut block: RecordBlock) {
        let count = block.entries.len();
        if count == 0 {
            return;
        }

        block.shrink_to_fit();
        self.len += count;
        self.byte_size += block.byte_size;
        self.ranges.push_back((Arc::new(block), 0..count));
    }

    /// Moves the first record to the end of `target`, followed by the next records of its block
    /// while `continues` accepts them. `continues` also gets the number and the size of the records
    /// that have been moved before.
    pub fn move_run(
        &mut self,
        target: &mut RecordQueue,
        mut continues: impl FnMut(QueuedRecord<'_>, usize, usize) -> bool,
    ) {
        let Some((block, range)) = self.ranges.front_mut() else { return };
        let entries = &block.entries[range.clone()];
        let mut count = 1;
        let mut byte_size = entries[0].byte_size;
        while let Some(entry) = entries.get(count)
            && continues(QueuedRecord { block, entry }, count, byte_size)
        {
            count += 1;
            byte_size += entry.byte_size;
        }

        target.ranges.push_back((Arc::clone(block), range.start..range.start + count));
        target.len += count;
        target.byte_size += byte_size;

        range.start += count;
        if range.start == range.end {
            self.ranges.pop_front();
        }
        self.len -= count;
        self.byte_size -= byte_size;
    }

    /// Removes the first `count` records, or all if there are fewer.
    pub(crate) fn discard(&mut self, count: usize) {
        if count >= self.len {
            *self = RecordQueue::default();
            return;
        }

        let mut discarded = RecordQueue::default();
        while let remaining @ 1.. = count - discarded.len {
            self.move_run(&mut discarded, |_, moved, _| moved < remaining);
        }
    }
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;

    fn record(offset: i64, random: &mut Random) -> InputRecord<'static> {
        let header_count = random.below(3);
        let mut bytes = || *random.pick(&[None, Some(&b""[..]), Some(b"a"), Some(&[7; 20_000])]);
        let headers = (0..header_count).map(|n| ("é".repeat(n), bytes().map(<[u8]>::to_vec)));
        let headers = headers.collect();
        InputRecord { offset, timestamp: -offset, key: bytes(), value: bytes(), headers }
    }

    fn assert_holds(queue: &RecordQueue, expected: &[InputRecord<'_>], seed: u64) {
        let records: Vec<_> = queue.iter().map(QueuedRecord::to_input).collect();
        assert!(records == expected, "seed {seed}");
        assert!(queue.front().map(QueuedRecord::to_input).as_ref() == expected.first());
        assert_eq!(queue.len(), expected.len());
        assert_eq!(queue.byte_size(), queue.iter().map(|it| it.entry.byte_size).sum::<usize>());
    }

    #[test]
    fn records_are_unchanged_after_moving_between_queues() {
        for seed in seeds(20) {
            let random = &mut Random::new(seed);
            let records: Vec<_> = (0..30).map(|offset| record(offset, random)).collect();
            let mut source = RecordQueue::default();
            let mut block = RecordBlock::new("t", 0);
            for record in &records {
                block.push(record.offset, record.timestamp, record.key, record.value);
                for (name, value) in &record.headers {
                    block.push_header(name.as_bytes(), value.as_deref());
                }
                if block.is_full() {
                    source.push(std::mem::replace(&mut block, RecordBlock::new("t", 0)));
                }
            }
            block.push(30, 0, None, Some(b"after the end"));
            block.truncate(30);
            source.push(block);

            let mut target = RecordQueue::default();
            while !source.is_empty() {
                source.move_run(&mut target, |_, _, _| !random.one_in(3));
                assert_holds(&source, &records[target.len()..], seed);
            }
            assert_holds(&target, &records, seed);

            let count = random.below(records.len() + 1);
            target.discard(count);
            assert_holds(&target, &records[count..], seed);
        }
    }
}
