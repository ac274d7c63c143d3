//! Queues an assigned partition's records until they are fully processed, either in a single queue
//! or in one queue per record key.

use std::collections::HashMap;
use std::sync::atomic::{AtomicI64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use headwater_client::admin::CommittedOffset;
use headwater_client::consumer::LogPosition;
use headwater_client::shared::ConsumerRecord;
use headwater_client::{Record, Uuid};
use tokio::sync::watch;

/// The maximum number of a partition's records that may be unprocessed, or waiting for an earlier
/// record before they can be committed. Fetching pauses at this limit or at `MAX_BYTES`.
const MAX_RECORDS: usize = 10_000;
const MAX_BYTES: usize = 16 << 20;

/// Selects a record's work queue within a partition. Records in the same queue are handled in
/// order.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum QueueKey {
    Partition,
    Key(Vec<u8>),
    /// A record without a key needs no ordering, so it gets its own queue, keyed by its offset.
    Offset(i64),
}

/// The state shared by a partition and the workers that handle its records: pending output, the
/// stop signal and at-most-once progress.
pub(crate) struct Shared {
    /// The records to produce, each with the offset of the input record that it was derived from.
    output: Mutex<Vec<(i64, Record)>>,
    pub is_stopping: watch::Sender<bool>,
    /// For at-most-once delivery, the offset after the last record that was passed to the handler.
    pub started_to: AtomicI64,
}

impl Shared {
    pub fn output(&self) -> MutexGuard<'_, Vec<(i64, Record)>> {
        self.output.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A unit of work for a listener's worker: records from one partition that must be passed to the
/// handler in order.
pub(crate) struct Job {
    pub key: QueueKey,
    pub records: Vec<Arc<ConsumerRecord>>,
    /// The offset of the first unfinished record, or [`Job::FINISHED`]. It advances past a record
    /// only after that record's output is stored.
    pub unfinished: Arc<AtomicI64>,
    pub partition: Arc<Shared>,
}

impl Job {
    pub const FINISHED: i64 = i64::MAX;
}

#[derive(Default)]
struct Queue {
    /// The first unprocessed offset among the records that this queue has passed to a handler. Set
    /// while the handler runs, or if it stopped before finishing them.
    running: Option<Arc<AtomicI64>>,
    waiting: Vec<Arc<ConsumerRecord>>,
}

pub(crate) struct Partition {
    pub shared: Arc<Shared>,
    pub is_paused: bool,
    /// Whether fetching is paused until the records in progress are finished, because the log was
    /// truncated or recreated and reuses their offsets.
    pub is_draining: bool,
    /// Whether any of its records were read. Until then it only follows the consumer's position.
    pub has_read: bool,
    topic_id: Uuid,
    /// Each leader epoch that was read, with its first offset.
    epochs: Vec<(i32, i64)>,
    /// The last offset that was committed, or where this member started to read.
    pub committed: i64,
    /// The offset after the last record that was read, or after the markers that follow it.
    pub end: i64,
    queues: HashMap<QueueKey, Queue>,
    /// The keys of the record queues that have waiting records and that no worker is processing.
    ready: Vec<QueueKey>,
    jobs: usize,
    records: usize,
    bytes: usize,
}

fn size(record: &ConsumerRecord) -> usize {
    let len = |bytes: &Option<Vec<u8>>| bytes.as_ref().map_or(0, Vec::len);
    len(&record.key)
        + len(&record.value)
        + record.headers.iter().map(|(_, value)| len(value)).sum::<usize>()
}

impl Partition {
    pub fn starting_at(topic_id: Uuid, offset: i64) -> Partition {
        let is_stopping = watch::Sender::new(false);
        let started_to = AtomicI64::new(offset);
        let shared = Arc::new(Shared { output: Mutex::default(), is_stopping, started_to });
        let (queues, ready) = Default::default();
        Partition {
            shared,
            is_paused: false,
            is_draining: false,
            has_read: false,
            topic_id,
            epochs: Vec::new(),
            committed: offset,
            end: offset,
            queues,
            ready,
            jobs: 0,
            records: 0,
            bytes: 0,
        }
    }

    /// Queues records in the order of their offsets.
    pub fn extend(&mut self, records: impl Iterator<Item = Arc<ConsumerRecord>>, by_key: bool) {
        self.has_read = true;
        let mut records = records.inspect(|record| {
            if self.epochs.last().is_none_or(|(epoch, _)| *epoch != record.leader_epoch) {
                self.epochs.push((record.leader_epoch, record.offset));
            }
            (self.end, self.records, self.bytes) =
                (record.offset + 1, self.records + 1, self.bytes + size(record));
        });
        while let Some(record) = records.next() {
            let key = match &record.key {
                _ if !by_key => QueueKey::Partition,
                Some(key) => QueueKey::Key(key.clone()),
                None => QueueKey::Offset(record.offset),
            };
            let queue = self.queues.entry(key).or_insert_with_key(|key| {
                self.ready.push(key.clone());
                Queue::default()
            });
            queue.waiting.push(record);
            if !by_key {
                queue.waiting.extend(&mut records);
            }
        }
    }

    /// If all records are finished, also finishes the offsets up to the consumer's `position`. They
    /// have only markers and aborted records, whose later deletion must not look like a loss.
    pub fn pass_to(&mut self, position: LogPosition) {
        if self.is_draining || !self.queues.is_empty() || position.offset <= self.end {
            return;
        }

        if self.epochs.last().is_none_or(|(epoch, _)| *epoch != position.leader_epoch) {
            self.epochs.push((position.leader_epoch, self.end));
        }
        (self.topic_id, self.end) = (position.topic_id, position.offset);
        self.shared.started_to.store(position.offset, Ordering::Relaxed);
    }

    /// Takes the waiting records of an idle queue as the next job for a worker. `None` if no queue
    /// is ready or the partition is stopping.
    pub fn next_job(&mut self) -> Option<Job> {
        if *self.shared.is_stopping.borrow() {
            return None;
        }
        let key = self.ready.pop()?;
        let queue = self.queues.get_mut(&key)?;
        let records = std::mem::take(&mut queue.waiting);
        let unfinished = Arc::new(AtomicI64::new(records.first()?.offset));
        queue.running = Some(Arc::clone(&unfinished));
        self.jobs += 1;
        Some(Job { key, records, unfinished, partition: Arc::clone(&self.shared) })
    }

    pub fn end_job(&mut self, job: &Job) {
        self.jobs -= 1;
        if job.unfinished.load(Ordering::Acquire) != Job::FINISHED {
            return;
        }
        self.records -= job.records.len();
        self.bytes -= job.records.iter().map(|record| size(record)).sum::<usize>();
        match self.queues.get_mut(&job.key).filter(|queue| !queue.waiting.is_empty()) {
            Some(queue) => {
                queue.running = None;
                self.ready.push(job.key.clone());
            }
            None => drop(self.queues.remove(&job.key)),
        }
    }

    /// Adds the topic id and leader epoch to `offset` for an offset commit, so that the partition's
    /// next consumer can detect a recreated topic or a truncated log.
    pub fn to_commit(&self, offset: i64) -> CommittedOffset {
        let leader_epoch =
            self.epochs.iter().rfind(|(_, first)| *first < offset).map_or(-1, |(epoch, _)| *epoch);
        LogPosition { topic_id: self.topic_id, offset, leader_epoch }.into()
    }

    pub fn is_drained(&self) -> bool {
        self.is_draining && self.is_idle()
    }

    pub fn has_jobs(&self) -> bool {
        self.jobs > 0
    }

    /// Returns the offset below which all of the partition's records have finished processing.
    pub fn finished_to(&self) -> i64 {
        let unfinished = self.queues.values().flat_map(|queue| {
            let running = queue.running.as_ref().map(|offset| offset.load(Ordering::Acquire));
            running.into_iter().chain(queue.waiting.first().map(|record| record.offset))
        });
        unfinished.fold(self.end, i64::min)
    }

    /// Whether all records that were read are handled and committed, and their output is produced.
    pub fn is_idle(&self) -> bool {
        self.queues.is_empty() && self.committed == self.end && self.shared.output().is_empty()
    }

    pub fn is_full(&self) -> bool {
        let output = self.shared.output();
        let output_bytes = output
            .iter()
            .filter_map(|(_, record)| record.value.as_ref())
            .map(Vec::len)
            .sum::<usize>();
        self.records + output.len() >= MAX_RECORDS || self.bytes + output_bytes >= MAX_BYTES
    }
}
