//! Translates the offsets that Headwater stores in records: the origin of a share group's dead letter, and the ledger of redrives.

use std::collections::BTreeMap;
use std::ops::Range;

use headwater_client::{Admin, TopicPartition};
use headwater_records::Record;
use headwater_redrive::{LEDGER_TOPIC, LedgerCopy};

use super::directory::BackupDirectory;
use super::manifest::{Manifest, Topic};
use super::records::for_each_record;
use super::replay::Target;
use crate::error::{Result, all};
use crate::inventory::partition;

pub(super) const ORIGIN_OFFSET: &[u8] = b"__dlq.errors.offset";
const ORIGIN_TOPIC: &[u8] = b"__dlq.errors.topic";
const ORIGIN_PARTITION: &[u8] = b"__dlq.errors.partition";

/// Ranges of consecutive old offsets, each with its first new offset.
type OffsetMap = Vec<(Range<i64>, i64)>;

pub(super) struct References<'a> {
    directory: &'a BackupDirectory,
    /// Sorted by name.
    topics: &'a [Topic],
    targets: &'a BTreeMap<TopicPartition, Target>,
    until_ms: i64,
    /// Read from the backup at the first reference to a partition.
    maps: BTreeMap<TopicPartition, OffsetMap>,
}

impl<'a> References<'a> {
    pub(super) fn new(
        directory: &'a BackupDirectory,
        topics: &'a [Topic],
        targets: &'a BTreeMap<TopicPartition, Target>,
        until_ms: i64,
    ) -> Self {
        Self { directory, topics, targets, until_ms, maps: BTreeMap::new() }
    }

    /// The new value of a dead letter's [`ORIGIN_OFFSET`], if its origin is a restored partition. It is -1 if the record is not restored.
    pub(super) fn origin_offset(&mut self, record: &Record<'_>) -> Result<Option<String>> {
        let text = |name| str::from_utf8(record.headers().filter(|it| it.key == name).last()?.value?).ok();
        let origin = || {
            Some((
                partition(text(ORIGIN_TOPIC)?, text(ORIGIN_PARTITION)?.parse().ok()?),
                text(ORIGIN_OFFSET)?.parse().ok()?,
            ))
        };
        let Some((name, offset)) = origin().filter(|(name, _)| self.targets.contains_key(name)) else {
            return Ok(None);
        };
        Ok(Some(self.translate(&name, offset)?.unwrap_or(-1).to_string()))
    }

    /// The records that mark the redriven letters of the restored topics under their new ids and offsets.
    pub(super) async fn ledger_records(
        &mut self,
        admin: &Admin,
        manifest: &Manifest,
    ) -> Result<Vec<headwater_client::Record>> {
        let Some(ledger) = manifest.topics.iter().chain(self.topics).rfind(|it| it.name == LEDGER_TOPIC)
        else {
            return Ok(Vec::new());
        };
        let mut copy = LedgerCopy::default();
        for (index, stored) in ledger.partitions.iter().enumerate() {
            for file in stored.all_files() {
                for_each_record(&self.directory.of_partition(&ledger.id, index)?, file, |record| {
                    if record.timestamp <= self.until_ms {
                        copy.add(record.key.unwrap_or_default(), record.value);
                    }
                })?;
            }
        }
        let mut records = Vec::new();
        for topic in self.topics {
            let mut letters = Vec::new();
            for (index, offset) in copy.sent(&topic.id)? {
                letters.extend(
                    self.translate(&partition(&topic.name, index), offset)?.map(|offset| (index, offset)),
                );
            }
            if !letters.is_empty() {
                for (name, restored) in all(admin.describe_topics(std::slice::from_ref(&topic.name)).await?)?
                {
                    records.extend(LedgerCopy::records(&name, restored.id, &letters));
                }
            }
        }
        Ok(records)
    }

    /// `None` if the record at this old offset is not restored.
    fn translate(&mut self, name: &TopicPartition, offset: i64) -> Result<Option<i64>> {
        if !self.maps.contains_key(name) {
            self.maps.insert(name.clone(), self.read_map(name)?);
        }
        let map = &self.maps[name];
        let range = map.get(map.partition_point(|(old, _)| old.end <= offset));
        Ok(range.filter(|(old, _)| old.contains(&offset)).map(|(old, new)| new + offset - old.start))
    }

    fn read_map(&self, name: &TopicPartition) -> Result<OffsetMap> {
        let mut map = OffsetMap::new();
        let topic = self.topics.binary_search_by(|topic| topic.name.cmp(&name.topic)).ok();
        let Some((topic, target)) = topic.map(|index| &self.topics[index]).zip(self.targets.get(name)) else {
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
                    _ => map.push((offset..offset + 1, next)),
                }
                next += 1;
            })?;
        }
        Ok(map)
    }
}
