//! The queues of a task's input partitions, and the choice of the next record.

use std::collections::VecDeque;

use crate::dataflow::{Original, Plan, Provenance, Source};
use crate::error::{BadRecord, Error, Result};
use crate::format::FormatError;
use crate::record::{AnyRecord, Header, Headers, Origin};

/// The headers of the marks that `core/key-marks` defines. This crate depends on no other of ours.
const MARK_HEADERS: [&str; 2] = ["headwater-erased", "headwater-versions"];

/// A consumed record.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct InputRecord<'a> {
    /// The record's offset.
    pub offset: i64,
    /// The record's timestamp in the topic.
    pub timestamp: i64,
    /// The record's serialized key.
    pub key: Option<&'a [u8]>,
    /// The record's serialized value.
    pub value: Option<&'a [u8]>,
    /// The record's headers.
    pub headers: Vec<Header>,
}

impl InputRecord<'_> {
    /// Whether this is a mark that the leader of a topic with key versions has written. It is no
    /// data, and its key is not in the topic's format.
    #[inline]
    pub fn is_mark(&self) -> bool {
        self.value.is_none() && names_mark(self.key, &self.headers)
    }
}

/// A read by key returns an erasure with the key itself, and that is a tombstone.
fn names_mark(key: Option<&[u8]>, headers: &[Header]) -> bool {
    headers.iter().any(|(name, _)| {
        MARK_HEADERS.contains(&name.as_str())
            && key.is_none_or(|key| key.starts_with(name.as_bytes()))
    })
}

struct Queued {
    offset: i64,
    timestamp: i64,
    key_len: Option<u32>,
    value_len: Option<u32>,
    headers: Headers,
}

/// The queue of fetched records of one input partition, with its offsets. Only the record at the
/// head is deserialized.
pub(super) struct Queue {
    /// The index of this input's source in the topology plan.
    pub source: usize,
    head: Option<(AnyRecord, Provenance)>,
    pub keeps_originals: bool,
    records: VecDeque<Queued>,
    /// The serialized keys and values of the queued records. The unread ones start at the index
    /// `read`.
    bytes: Vec<u8>,
    read: usize,
    /// The offset after the last record or transaction marker that was fetched.
    position: Option<i64>,
    end_offset: Option<i64>,
    idle_until_ms: Option<i64>,
    /// The offset that was last committed, or else the first one seen.
    pub committed: Option<i64>,
    /// The partition time: the largest record timestamp processed from this input partition, or −1
    /// if there is none.
    pub time: i64,
}

impl Queue {
    /// The largest buffer that an empty queue keeps. Otherwise every partition would keep the memory
    /// of its largest record.
    const RETAINED_BYTES: usize = 4 << 20;

    fn new(source: usize) -> Queue {
        Queue {
            source,
            head: None,
            keeps_originals: false,
            records: VecDeque::new(),
            bytes: Vec::new(),
            read: 0,
            position: None,
            end_offset: None,
            idle_until_ms: None,
            committed: None,
            time: -1,
        }
    }

    pub fn len(&self) -> usize {
        self.records.len() + usize::from(self.head.is_some())
    }

    pub fn byte_size(&self) -> usize {
        self.bytes.len() - self.read
    }

    /// The offset of the first record that has not been processed.
    pub fn next_offset(&self) -> Option<i64> {
        let queued = || self.records.front().map(|record| record.offset);
        self.head.as_ref().map(|(head, _)| head.offset()).or_else(queued).or(self.position)
    }

    pub fn set_position(&mut self, position: i64, end_offset: Option<i64>) {
        self.position = self.position.max(Some(position));
        self.end_offset = end_offset;
        self.committed = self.committed.or(self.next_offset());
    }

    pub fn reset_position(&mut self) {
        self.position = None;
        self.end_offset = None;
        self.committed = None;
    }

    fn push(&mut self, record: InputRecord<'_>) {
        if self.read > self.bytes.len() / 2 {
            self.bytes.drain(..self.read);
            self.read = 0;
        }
        let mut copy = |bytes: &[u8]| {
            self.bytes.extend_from_slice(bytes);
            bytes.len() as u32
        };
        let key_len = record.key.map(&mut copy);
        let value_len = record.value.map(&mut copy);
        let InputRecord { offset, timestamp, headers, .. } = record;
        self.records.push_back(Queued {
            offset,
            timestamp,
            key_len,
            value_len,
            headers: headers.into(),
        });
        self.committed.get_or_insert(offset);
        self.position = Some(offset + 1);
    }

    /// Deserializes the first queued record into `head`. Returns false if the timestamp extractor
    /// rejects it. A mark is skipped.
    fn advance(&mut self, source: &Source, topic: &str, partition: i32) -> Result<bool> {
        let queued = self.records.front().expect("a queued record");
        let mut read = self.read;
        let mut field = |length: u32| {
            read += length as usize;
            &self.bytes[read - length as usize..read]
        };
        let key = queued.key_len.map(&mut field);
        let value = queued.value_len.map(&mut field);

        let origin = Origin { topic: Some(source.topic), partition, offset: queued.offset };
        let mut record = AnyRecord::new(None, None, queued.timestamp, origin);
        record.headers = queued.headers.clone();
        let decoded = match value {
            None if names_mark(key, queued.headers.as_slice()) => Ok(None),
            _ => source.decode(topic, key, value, self.time, &mut record).map(Some),
        };
        let result = match decoded {
            Ok(None) => Ok(true),
            Err(FormatError::Unavailable(reason)) => return Err(Error::Unavailable(reason)),
            Err(FormatError::Invalid(reason)) => Err(Error::BadRecord(Box::new(BadRecord {
                topic: topic.to_owned(),
                partition,
                offset: queued.offset,
                timestamp: queued.timestamp,
                key: key.map(<[u8]>::to_vec),
                value: value.map(<[u8]>::to_vec),
                headers: queued.headers.as_slice().to_vec(),
                reason,
            }))),
            Ok(Some(carried)) => {
                let partition_time = if source.is_followed { -1 } else { self.time };
                let provenance = carried.unwrap_or_else(|| Provenance {
                    time: partition_time.max(record.timestamp),
                    origin,
                    original: self
                        .keeps_originals
                        .then(|| Original::new(queued.timestamp, key, value)),
                });
                self.head = (record.timestamp >= 0).then_some((record, provenance));
                Ok(self.head.is_some())
            }
        };

        self.read = read;
        self.records.pop_front();
        if self.records.is_empty() && self.bytes.capacity() > Self::RETAINED_BYTES {
            self.bytes = Vec::new();
            self.read = 0;
        }
        result
    }

    /// Whether this empty partition has caught up and `max.task.idle.ms` has elapsed, so that the
    /// task may process its other inputs.
    fn has_idled(&mut self, now_ms: i64, max_idle_ms: i64) -> bool {
        if self.end_offset.is_none_or(|end| self.position < Some(end)) {
            self.idle_until_ms = None;
            return false;
        }
        now_ms >= *self.idle_until_ms.get_or_insert(now_ms.saturating_add(max_idle_ms))
    }
}

pub(super) struct Inputs {
    pub queues: Vec<Queue>,
    /// The input queues whose first record still has to be deserialized, in the order in which they
    /// reached that state.
    headless: VecDeque<usize>,
    /// A binary min-heap of the input queues by their first record's timestamp. It sifts like
    /// Java's `PriorityQueue`, so that ties are broken the same way.
    heap: Vec<(i64, usize)>,
    pub dropped: u64,
}

impl Inputs {
    pub fn new(sources: impl Iterator<Item = usize>) -> Inputs {
        Inputs {
            queues: sources.map(Queue::new).collect(),
            headless: VecDeque::new(),
            heap: Vec::new(),
            dropped: 0,
        }
    }

    pub fn add(&mut self, input: usize, record: InputRecord<'_>) {
        let queue = &mut self.queues[input];
        if queue.len() == 0 {
            self.headless.push_back(input);
        }
        queue.idle_until_ms = None;
        queue.push(record);
    }

    pub fn is_empty(&self) -> bool {
        self.queues.iter().all(|queue| queue.len() == 0)
    }

    /// Takes the next record in timestamp order across the inputs, with its source, unless the task
    /// has to wait for a partition.
    pub fn next(
        &mut self,
        plan: &Plan,
        partition: i32,
        now_ms: i64,
        max_idle_ms: i64,
    ) -> Result<Option<(usize, AnyRecord, Provenance)>> {
        while let Some(&input) = self.headless.front() {
            let queue = &mut self.queues[input];
            let source = &plan.sources[queue.source];
            let advanced = queue.advance(source, plan.topic(source.topic), partition);
            if queue.head.is_some() || queue.records.is_empty() {
                self.headless.pop_front();
            }
            if let Some(timestamp) = queue.head.as_ref().map(|(head, _)| head.timestamp) {
                self.offer((timestamp, input));
            }
            self.dropped += u64::from(!advanced?);
        }

        if self.heap.is_empty()
            || self.heap.len() < self.queues.len() && self.must_wait(now_ms, max_idle_ms)
        {
            return Ok(None);
        }

        let input = self.poll();
        let queue = &mut self.queues[input];
        let (record, provenance) = queue.head.take().expect("the heap lists queues with a head");
        queue.time = queue.time.max(record.timestamp);
        if !queue.records.is_empty() {
            self.headless.push_back(input);
        }
        Ok(Some((queue.source, record, provenance)))
    }

    fn must_wait(&mut self, now_ms: i64, max_idle_ms: i64) -> bool {
        let empty = self.queues.iter_mut().filter(|queue| queue.head.is_none());
        // Check every empty partition without short-circuiting, so that their `max.task.idle.ms`
        // periods run concurrently.
        max_idle_ms >= 0
            && empty.fold(false, |wait, queue| wait | !queue.has_idled(now_ms, max_idle_ms))
    }

    fn offer(&mut self, entry: (i64, usize)) {
        let mut at = self.heap.len();
        self.heap.push(entry);
        while at > 0 && entry.0 < self.heap[(at - 1) / 2].0 {
            self.heap.swap(at, (at - 1) / 2);
            at = (at - 1) / 2;
        }
    }

    fn poll(&mut self) -> usize {
        let (_, input) = self.heap.swap_remove(0);
        let mut at = 0;
        loop {
            let children = (2 * at + 1..=2 * at + 2).filter(|child| *child < self.heap.len());
            match children.min_by_key(|child| self.heap[*child].0) {
                Some(child) if self.heap[child].0 < self.heap[at].0 => {
                    self.heap.swap(at, child);
                    at = child;
                }
                _ => return input,
            }
        }
    }
}
