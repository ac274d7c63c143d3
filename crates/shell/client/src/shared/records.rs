//! Records on their way from the client's thread to the program.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use headwater_base::{PartitionIndex, TopicPartition};

use crate::consumer::{Batch, Offsets};
use crate::error::{Error, Result};

/// A record of a topic.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ConsumerRecord {
    /// The topic.
    pub topic: Arc<str>,
    /// The partition.
    pub partition: i32,
    /// The offset.
    pub offset: i64,
    /// Epoch of the leader that wrote it, −1 when unknown.
    pub leader_epoch: i32,
    /// Milliseconds since 1970, −1 for none.
    pub timestamp: i64,
    /// The key.
    pub key: Option<Vec<u8>>,
    /// The value; `None` is a tombstone in a compacted topic.
    pub value: Option<Vec<u8>>,
    /// Headers in their order.
    pub headers: Vec<(String, Option<Vec<u8>>)>,
}

impl ConsumerRecord {
    /// Copies of a batch's records.
    pub(super) fn copy_all(batch: &Batch) -> impl Iterator<Item = ConsumerRecord> {
        batch.parts().flat_map(|(topic, records)| {
            let topic: Arc<str> = Arc::from(topic);
            records.map(move |record| ConsumerRecord {
                topic: Arc::clone(&topic),
                partition: record.partition,
                offset: record.offset(),
                leader_epoch: record.leader_epoch(),
                timestamp: record.timestamp(),
                key: record.key().map(<[u8]>::to_vec),
                value: record.value().map(<[u8]>::to_vec),
                headers: record
                    .headers()
                    .map(|(key, value)| {
                        (String::from_utf8_lossy(key).into_owned(), value.map(<[u8]>::to_vec))
                    })
                    .collect(),
            })
        })
    }

    /// Its topic and partition.
    #[must_use]
    pub fn topic_partition(&self) -> TopicPartition {
        TopicPartition { topic: self.topic.to_string(), partition: PartitionIndex(self.partition) }
    }

    /// The value as text; what is not UTF-8 becomes replacement characters, and no value is the empty text.
    #[must_use]
    pub fn text(&self) -> std::borrow::Cow<'_, str> {
        String::from_utf8_lossy(self.value.as_deref().unwrap_or_default())
    }

    /// The last header of this name.
    #[must_use]
    pub fn header(&self, name: &str) -> Option<&[u8]> {
        self.headers.iter().rev().find(|(key, _)| key == name)?.1.as_deref()
    }
}

/// The records that one poll gave, in order within each partition.
#[derive(Clone, Debug, Default)]
pub struct ConsumerRecords(VecDeque<ConsumerRecord>);

impl ConsumerRecords {
    /// How many there are.
    #[must_use]
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether the time was over before one came.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The records, to look at.
    pub fn iter(&self) -> impl Iterator<Item = &ConsumerRecord> {
        self.0.iter()
    }

    /// The same records, each partition's by themselves.
    #[must_use]
    pub fn by_partition(self) -> BTreeMap<TopicPartition, Vec<ConsumerRecord>> {
        let mut partitions: BTreeMap<_, Vec<ConsumerRecord>> = BTreeMap::new();
        for record in self.0 {
            partitions.entry(record.topic_partition()).or_default().push(record);
        }
        partitions
    }
}

impl IntoIterator for ConsumerRecords {
    type Item = ConsumerRecord;
    type IntoIter = std::collections::vec_deque::IntoIter<ConsumerRecord>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

/// What was polled on the client's thread and not taken yet. A future that is dropped while it waits leaves its records here, so
/// none is lost.
#[derive(Default)]
pub(super) struct Unread(Mutex<State>);

#[derive(Default)]
struct State {
    records: VecDeque<ConsumerRecord>,
    error: Option<Error>,
}

impl Unread {
    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether a poll would only wait for what is here already.
    pub(super) fn is_empty(&self) -> bool {
        let state = self.lock();
        state.records.is_empty() && state.error.is_none()
    }

    pub(super) fn put(&self, polled: Result<Batch>) {
        let mut state = self.lock();
        match polled {
            Ok(batch) => state.records.extend(ConsumerRecord::copy_all(&batch)),
            Err(error) => state.error = Some(error),
        }
    }

    /// All that is here. Records come before an error that was met behind them.
    pub(super) fn take_all(&self) -> Result<ConsumerRecords> {
        let State { records, error } = &mut *self.lock();
        match error.take_if(|_| records.is_empty()) {
            Some(error) => Err(error),
            None => Ok(ConsumerRecords(std::mem::take(records))),
        }
    }

    /// The next record, if one is here.
    pub(super) fn take_one(&self) -> Result<Option<ConsumerRecord>> {
        let mut state = self.lock();
        match state.records.pop_front() {
            Some(record) => Ok(Some(record)),
            None => state.error.take().map_or(Ok(None), Err),
        }
    }

    /// The first unread offset of each partition that has one.
    fn first_offsets(state: &State) -> BTreeMap<TopicPartition, i64> {
        let mut first = BTreeMap::new();
        for record in &state.records {
            first.entry(record.topic_partition()).or_insert(record.offset);
        }
        first
    }

    /// Where the program is: in front of what it has not taken.
    pub(super) fn hold_back(&self, positions: &mut Offsets) {
        for (partition, offset) in Unread::first_offsets(&self.lock()) {
            if let Some(position) = positions.get_mut(&partition) {
                (position.offset, position.leader_epoch) = (offset, -1);
            }
        }
    }

    /// Forgets the records; gives where each partition has to go on.
    pub(super) fn give_back(&self) -> BTreeMap<TopicPartition, i64> {
        let mut state = self.lock();
        let first = Unread::first_offsets(&state);
        state.records.clear();
        first
    }
}
