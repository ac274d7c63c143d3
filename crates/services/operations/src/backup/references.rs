//! Updates offsets that are stored inside records when a restore gives a topic new offsets. These
//! are the source offset in a share group's dead-letter headers, and the stored offsets of already
//! redriven dead letters.

use std::collections::BTreeMap;
use std::ops::Range;

use headwater_client::{TopicPartition, Uuid};
use headwater_records::{Header, Record};
use headwater_redrive::{LEDGER_TOPIC, LedgerCopy};

use super::directory::BackupDirectory;
use super::manifest::{Manifest, Topic};
use super::records::for_each_record;
use super::replay::Target;
use crate::error::Result;
use crate::inventory::partition;

const ORIGIN_TOPIC_ID: &[u8] = b"__dlq.errors.topic.id";
const ORIGIN_LEADER_EPOCH: &[u8] = b"__dlq.errors.leader.epoch";
const ORIGIN_OFFSET: &[u8] = b"__dlq.errors.offset";
const ORIGIN_TOPIC: &[u8] = b"__dlq.errors.topic";
const ORIGIN_PARTITION: &[u8] = b"__dlq.errors.partition";

/// Maps offsets in a backup to offsets in the restored partition: each range of consecutive
/// original offsets, with its first new offset.
type OffsetMap = Vec<(Range<i64>, i64)>;

/// The topic id and offset that a dead letter's original record has after the restore.
pub(super) struct Origin {
    topic_id: String,
    /// The new offset of the dead letter's original record; -1 if that record is not restored.
    offset: String,
}

impl Origin {
    pub(super) fn apply<'a>(&'a self, headers: &mut Vec<Header<'a>>) {
        headers.retain(|header| header.key != ORIGIN_LEADER_EPOCH);
        for (key, value) in [(ORIGIN_TOPIC_ID, &self.topic_id), (ORIGIN_OFFSET, &self.offset)] {
            if let Some(header) = headers.iter_mut().rfind(|header| header.key == key) {
                header.value = Some(value.as_bytes());
            }
        }
    }
}

pub(super) struct References<'a> {
    directory: &'a BackupDirectory,
    /// The topics, sorted by name.
    topics: &'a [Topic],
    targets: &'a BTreeMap<TopicPartition, Target>,
    /// The ids of the restored topics, by their ids in the backup.
    new_ids: BTreeMap<&'a str, Uuid>,
    until_ms: i64,
    keeps_offsets: bool,
    /// Each partition's mapping from old to new offsets, loaded from the backup at first use.
    maps: BTreeMap<TopicPartition, OffsetMap>,
}

impl<'a> References<'a> {
    pub(super) fn new(
        directory: &'a BackupDirectory,
        topics: &'a [Topic],
        targets: &'a BTreeMap<TopicPartition, Target>,
        new_ids: BTreeMap<&'a str, Uuid>,
        until_ms: i64,
        keeps_offsets: bool,
    ) -> Self {
        Self { directory, topics, targets, new_ids, until_ms, keeps_offsets, maps: BTreeMap::new() }
    }

    /// The restored position of a dead letter's original record; `None` unless the record is a dead
    /// letter from a restored partition.
    pub(super) fn origin(&mut self, record: &Record<'_>) -> Result<Option<Origin>> {
        let text =
            |name| str::from_utf8(record.headers().filter(|it| it.key == name).last()?.value?).ok();
        let origin = || {
            Some((
                partition(text(ORIGIN_TOPIC)?, text(ORIGIN_PARTITION)?.parse().ok()?),
                text(ORIGIN_OFFSET)?.parse().ok()?,
            ))
        };
        let Some((name, offset)) = origin().filter(|(name, _)| self.targets.contains_key(name))
        else {
            return Ok(None);
        };
        let is_same = |topic: &&Topic| text(ORIGIN_TOPIC_ID).is_none_or(|id| id == topic.id);
        let Some(topic) = self.topic(&name.topic).filter(is_same) else { return Ok(None) };
        let offset = self.translate(&name, offset)?.unwrap_or(-1).to_string();
        Ok(Some(Origin { topic_id: self.new_ids[topic.id.as_str()].to_string(), offset }))
    }

    /// Whether this backed-up record of redrive progress refers to a restored topic. If so, the
    /// restore writes the output of [`Self::ledger_records`] instead of it.
    pub(super) fn replaces(&self, entry: &Record<'_>) -> bool {
        entry.key.and_then(LedgerCopy::topic_id).is_some_and(|id| self.new_ids.contains_key(id))
    }

    fn topic(&self, name: &str) -> Option<&'a Topic> {
        self.topics.get(self.topics.binary_search_by(|topic| topic.name.as_str().cmp(name)).ok()?)
    }

    /// Builds the redrive ledger's records for a restore, so that dead letters that were already
    /// redriven stay marked as such under their new topic ids and offsets.
    pub(super) fn ledger_records(
        &mut self,
        manifest: &Manifest,
    ) -> Result<Vec<headwater_client::Record>> {
        let Some(ledger) =
            manifest.topics.iter().chain(self.topics).rfind(|it| it.name == LEDGER_TOPIC)
        else {
            return Ok(Vec::new());
        };

        let mut copy = LedgerCopy::default();
        for (index, stored) in ledger.partitions.iter().enumerate() {
            for file in stored.all_files() {
                for_each_record(
                    &self.directory.of_partition(&ledger.id, index)?,
                    file,
                    |record| {
                        if record.timestamp <= self.until_ms {
                            copy.add(record.key.unwrap_or_default(), record.value);
                        }
                    },
                )?;
            }
        }

        let mut records = Vec::new();
        for topic in self.topics {
            let mut letters = Vec::new();
            for (index, offset) in copy.sent(&topic.id)? {
                letters.extend(
                    self.translate(&partition(&topic.name, index), offset)?
                        .map(|offset| (index, offset)),
                );
            }
            records.extend(LedgerCopy::records(
                &topic.name,
                self.new_ids[topic.id.as_str()],
                &letters,
            ));
        }
        Ok(records)
    }

    /// Maps an offset in the backup to the restored offset; `None` if the record is not restored.
    fn translate(&mut self, name: &TopicPartition, offset: i64) -> Result<Option<i64>> {
        if !self.maps.contains_key(name) {
            self.maps.insert(name.clone(), self.read_map(name)?);
        }
        let map = &self.maps[name];
        let range = map.get(map.partition_point(|(old, _)| old.end <= offset));
        Ok(range
            .filter(|(old, _)| old.contains(&offset))
            .map(|(old, new)| new + offset - old.start))
    }

    fn read_map(&self, name: &TopicPartition) -> Result<OffsetMap> {
        let mut map = OffsetMap::new();
        let Some((topic, target)) = self.topic(&name.topic).zip(self.targets.get(name)) else {
            return Ok(map);
        };
        let index = name.partition.0 as usize;
        let mut next = target.base;
        let mut has_ended = false;
        for file in topic.partitions[index].all_files() {
            for_each_record(&self.directory.of_partition(&topic.id, index)?, file, |record| {
                let offset = record.offset.0;
                has_ended |= record.timestamp > self.until_ms;
                match map.last_mut() {
                    _ if has_ended => {}
                    Some((old, _)) if old.end == offset => old.end += 1,
                    _ => map
                        .push((offset..offset + 1, if self.keeps_offsets { offset } else { next })),
                }
                next += 1;
            })?;
        }
        Ok(map)
    }
}
