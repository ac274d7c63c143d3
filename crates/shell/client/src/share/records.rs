//! Records of a share group, which carry their own acknowledgements.

use std::fmt;
use std::ops::{Deref, Range};
use std::sync::atomic::{AtomicBool, AtomicI8, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use headwater_base::{ErrorCode, TopicIdPartition};

use crate::consumer::SharedRecord;
use crate::error::{Result, check};
use crate::machine::share::kind;

/// The value of [`Slot::mark`] for a record that the application has not acknowledged. It is
/// distinct from all acknowledge types.
const UNMARKED: i8 = -1;
const SENT: i8 = -2;

pub(super) struct Slot {
    pub record: SharedRecord,
    delivery_count: i16,
    mark: AtomicI8,
    pub result: OnceLock<ErrorCode>,
}

impl Slot {
    pub(super) fn new(record: SharedRecord, delivery_count: i16) -> Self {
        Self { record, delivery_count, mark: AtomicI8::new(UNMARKED), result: OnceLock::new() }
    }

    fn set_mark(&self, kind: i8) {
        let _ = self.mark.fetch_update(Ordering::AcqRel, Ordering::Acquire, |mark| {
            (mark != SENT).then_some(kind)
        });
    }

    pub(super) fn is_unmarked(&self) -> bool {
        self.mark.load(Ordering::Acquire) == UNMARKED
    }

    /// Takes the record's acknowledge type, so that it is sent only once.
    pub(super) fn take_mark(&self, accept_unmarked: bool) -> Option<i8> {
        let take = |mark| (mark >= 0 || mark == UNMARKED && accept_unmarked).then_some(SENT);
        let mark = self.mark.fetch_update(Ordering::AcqRel, Ordering::Acquire, take).ok()?;
        Some(if mark == UNMARKED { kind::ACCEPT } else { mark })
    }
}

/// The records of one poll, which one ShareFetch response acquired.
#[derive(Default)]
pub(super) struct Acquired {
    /// The id of the broker that holds the records' acquisition locks. The next field is the
    /// generation of the share session with it.
    pub node: i32,
    pub generation: u64,
    pub lock_duration: Duration,
    pub slots: Vec<Slot>,
    /// Each fetched partition, with the index range of its records in `slots`.
    pub partitions: Vec<(TopicIdPartition, Range<usize>)>,
    /// Whether the application has received the records. Until then they are never accepted
    /// implicitly.
    pub is_received: AtomicBool,
}

/// The records of one poll, all from one broker. They share the bytes of its response, and may move
/// to other threads.
#[derive(Clone, Default)]
pub struct ShareRecords {
    pub(super) acquired: Arc<Acquired>,
}

impl ShareRecords {
    /// The records, in the order of offsets within each partition.
    pub fn iter(&self) -> ShareRecordsIter {
        self.clone().into_iter()
    }

    /// The number of records.
    #[must_use]
    pub fn len(&self) -> usize {
        self.acquired.slots.len()
    }

    /// Whether the poll returned no records, which means that it timed out.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.acquired.slots.is_empty()
    }

    /// How long the records' acquisition locks last from the fetch or from a renewal
    /// (`share.record.lock.duration.ms`).
    #[must_use]
    pub fn lock_duration(&self) -> Duration {
        self.acquired.lock_duration
    }

    pub(crate) fn received(self) -> Self {
        self.acquired.is_received.store(true, Ordering::Release);
        self
    }
}

impl fmt::Debug for ShareRecords {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

/// An iterator over [`ShareRecords`].
#[derive(Debug)]
#[must_use = "iterators are lazy"]
pub struct ShareRecordsIter {
    records: ShareRecords,
    indexes: Range<usize>,
}

impl Iterator for ShareRecordsIter {
    type Item = ShareRecord;

    fn next(&mut self) -> Option<ShareRecord> {
        self.indexes
            .next()
            .map(|index| ShareRecord { acquired: Arc::clone(&self.records.acquired), index })
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        self.indexes.size_hint()
    }
}

impl IntoIterator for ShareRecords {
    type Item = ShareRecord;
    type IntoIter = ShareRecordsIter;

    fn into_iter(self) -> ShareRecordsIter {
        ShareRecordsIter { indexes: 0..self.len(), records: self }
    }
}

impl IntoIterator for &ShareRecords {
    type Item = ShareRecord;
    type IntoIter = ShareRecordsIter;

    fn into_iter(self) -> ShareRecordsIter {
        self.iter()
    }
}

/// A record that this consumer has locked. Any thread may acknowledge it; the consumer sends the
/// last acknowledgement with its next poll, commit or close.
#[derive(Clone)]
pub struct ShareRecord {
    acquired: Arc<Acquired>,
    index: usize,
}

impl ShareRecord {
    fn slot(&self) -> &Slot {
        &self.acquired.slots[self.index]
    }

    /// The record's delivery count, starting at 1. A count can repeat after a change of the
    /// partition's leader.
    #[must_use]
    pub fn delivery_count(&self) -> i16 {
        self.slot().delivery_count
    }

    /// Acknowledges the record as successfully processed.
    pub fn accept(&self) {
        self.slot().set_mark(kind::ACCEPT);
    }

    /// Releases the record for redelivery, unless it has reached the group's delivery limit.
    pub fn release(&self) {
        self.slot().set_mark(kind::RELEASE);
    }

    /// Rejects the record as unprocessable. It goes to the group's dead-letter topic, if there is
    /// one.
    pub fn reject(&self) {
        self.slot().set_mark(kind::REJECT);
    }

    /// The broker's result for the acknowledgement; `None` until it is known. After an error the
    /// record may be delivered again.
    #[must_use]
    pub fn acknowledgement_result(&self) -> Option<Result<()>> {
        self.slot().result.get().map(|code| check(code.code()))
    }
}

impl Deref for ShareRecord {
    type Target = SharedRecord;

    fn deref(&self) -> &SharedRecord {
        &self.slot().record
    }
}

impl fmt::Debug for ShareRecord {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{}-{}@{} (delivery {})",
            self.topic(),
            self.partition(),
            self.offset(),
            self.delivery_count()
        )
    }
}
