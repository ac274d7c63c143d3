//! Collects the latest records of misplaced groups or transactional ids, and computes the writes
//! that move them to another partition.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_base::{Offset, ProducerId};
use headwater_records::Record;

use crate::coordinator::Subject;
use crate::coordinator::load::Replay;

/// Key and value of a record that is to be written.
pub(super) type Written = (Vec<u8>, Option<Vec<u8>>);

struct Stored {
    subject: Subject,
    offset: Offset,
    timestamp_ms: i64,
    value: Vec<u8>,
}

type ByRecordKey = BTreeMap<Vec<u8>, Stored>;

pub(super) struct LiveRecords {
    keys: BTreeSet<Arc<str>>,
    subject: fn(&[u8]) -> Option<Subject>,
    live: ByRecordKey,
    /// The records of open transactions.
    pending: BTreeMap<ProducerId, ByRecordKey>,
}

impl LiveRecords {
    /// Collects the records that belong to `keys`.
    pub(super) fn new(keys: BTreeSet<Arc<str>>, subject: fn(&[u8]) -> Option<Subject>) -> Self {
        Self { keys, subject, live: BTreeMap::new(), pending: BTreeMap::new() }
    }

    /// If any record to relocate belongs to an open transaction, returns the producer id of one
    /// such transaction.
    pub(super) fn open_transaction(&self) -> Option<ProducerId> {
        self.pending.keys().next().copied()
    }

    /// The coordinator records that `target` lacks, in log order. `target` may already have records
    /// from an interrupted relocation or from Apache Kafka. The newer record of a key then wins,
    /// and a group's members from the two partitions are never merged.
    pub(super) fn missing_in(&self, target: &Self) -> Vec<Written> {
        let is_copy = |key, theirs: &Stored| {
            self.live.get(key).is_some_and(|ours| ours.value == theirs.value)
        };
        let foreign =
            target.live.iter().filter(|(key, it)| it.subject.part.is_some() && !is_copy(*key, it));
        let taken: BTreeSet<&str> = foreign.map(|(_, it)| it.subject.key.as_str()).collect();
        let mut missing: Vec<_> = self.live.iter().collect();
        missing.retain(|(key, ours)| {
            let is_later =
                target.live.get(*key).is_none_or(|theirs| theirs.timestamp_ms < ours.timestamp_ms);
            is_later && (ours.subject.part.is_none() || !taken.contains(ours.subject.key.as_str()))
        });
        missing.sort_by_key(|(_, it)| it.offset);
        missing.into_iter().map(|(key, it)| (key.clone(), Some(it.value.clone()))).collect()
    }

    /// Builds a tombstone for each live coordinator record that was collected for relocation to
    /// another partition.
    pub(super) fn tombstones(&self) -> Vec<Written> {
        let mut all: Vec<_> = self.live.iter().collect();
        all.sort_by_key(|(_, it)| it.subject.part);
        all.into_iter().map(|(key, _)| (key.clone(), None)).collect()
    }
}

impl Replay for LiveRecords {
    fn record(&mut self, key: &[u8], record: &Record<'_>, transaction: Option<ProducerId>) {
        let Some(subject) = (self.subject)(key).filter(|it| self.keys.contains(it.key.as_str()))
        else {
            return;
        };
        let Some(value) = record.value else {
            for records in self.pending.values_mut().chain([&mut self.live]) {
                records.remove(key);
            }
            return;
        };
        let records = match transaction {
            Some(producer) => self.pending.entry(producer).or_default(),
            None => &mut self.live,
        };
        let stored = Stored {
            subject,
            offset: record.offset,
            timestamp_ms: record.timestamp,
            value: value.to_vec(),
        };
        records.insert(key.to_vec(), stored);
    }

    fn transaction_end(&mut self, producer: ProducerId, committed: bool) {
        for (key, stored) in
            self.pending.remove(&producer).filter(|_| committed).unwrap_or_default()
        {
            if self.live.get(&key).is_none_or(|known| known.offset < stored.offset) {
                self.live.insert(key, stored);
            }
        }
    }
}
