//! Compares single records of the cluster with those in the backup, where offsets and leader epochs
//! do not show whether the log is still the same.

use std::ops::ControlFlow;
use std::path::Path;

use headwater_client::TopicPartition;
use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_records::copy::MAX_DECOMPRESSED_BYTES;
use headwater_records::{Record, Scratch};

use super::manifest::RecordFile;
use super::records::for_each_record;
use super::save::Run;
use crate::error::Result;
use crate::partition_log::{PartitionLog, invalid_batch};

/// A record without its headers, which a restore may have translated.
struct Sample {
    offset: i64,
    timestamp: i64,
    key: Option<Vec<u8>>,
    value: Option<Vec<u8>>,
}

impl Sample {
    fn of(record: &Record<'_>) -> Self {
        Self {
            offset: record.offset.0,
            timestamp: record.timestamp,
            key: record.key.map(<[u8]>::to_vec),
            value: record.value.map(<[u8]>::to_vec),
        }
    }

    fn has_content_of(&self, record: &Record<'_>) -> bool {
        (self.timestamp, self.key.as_deref(), self.value.as_deref())
            == (record.timestamp, record.key, record.value)
    }

    /// Looks for the record's content in a file, and returns its offset there.
    fn find_in(&self, directory: &Path, file: &RecordFile) -> Result<Option<i64>> {
        let mut found = None;
        for_each_record(directory, file, |record| {
            if self.has_content_of(record) {
                found = Some(record.offset.0);
            }
        })?;
        Ok(found)
    }
}

impl PartitionLog<'_> {
    /// The first committed record from `offset` on that the log still has, with its leader epoch.
    async fn first_record(&self, offset: i64) -> Result<Option<(Sample, i32)>> {
        self.read_retained(offset, async |offset| self.first_record_from(offset).await).await
    }

    async fn first_record_from(&self, offset: i64) -> Result<Option<(Sample, i32)>> {
        let end = self.list_offset(OffsetSpec::Latest, IsolationLevel::ReadCommitted).await?;
        let mut found = None;
        let mut space = Vec::new();

        self.for_each(offset..end, IsolationLevel::ReadCommitted, |it| {
            let invalid = |error| invalid_batch(it.batch.base_offset.0, error);
            if it.is_visible {
                let records =
                    it.batch.records(&mut Scratch::default(), &mut space, MAX_DECOMPRESSED_BYTES);
                for record in records.map_err(invalid)? {
                    let record = record.map_err(invalid)?;
                    if record.offset.0 >= offset {
                        found = Some((Sample::of(&record), it.batch.leader_epoch.0));
                        return Ok(ControlFlow::Break(()));
                    }
                }
            }
            Ok(ControlFlow::Continue(()))
        })
        .await?;
        Ok(found)
    }
}

impl Run<'_> {
    /// Whether all backed-up records of a partition were deleted and then restored in place. The
    /// log then begins with one of them, at a new offset.
    pub(super) async fn was_restored_in_place(&self, name: &TopicPartition) -> Result<bool> {
        let stored = &self.topic(name).partitions[name.partition.0 as usize];
        let is_purged = stored.next_offset.is_some_and(|next| next <= stored.start_offset);
        if !is_purged || stored.files.is_empty() {
            return Ok(false);
        }
        let Some((first, _)) = self.scan(name).first_record(stored.start_offset).await? else {
            return Ok(false);
        };

        // Retention may already have deleted the oldest restored records.
        let oldest = stored.files.iter().take(1).filter(|it| it.first_timestamp == first.timestamp);
        let by_time = stored.files.iter().rfind(|it| it.first_timestamp <= first.timestamp);
        let directory = self.directory_of(name)?;
        // A damaged file is reported at the end of the run, or by a verification.
        let has_record = |file| first.find_in(&directory, file).is_ok_and(|it| it.is_some());
        Ok(oldest.chain(by_time).any(has_record))
    }

    /// Whether the log no longer has the last backed-up record of a partition whose leader epoch is
    /// unknown, as in backup format 1. If it has the record, that epoch is stored.
    pub(super) async fn lacks_last_record(&mut self, name: &TopicPartition) -> Result<bool> {
        let topic = self.topic(name);
        let stored = &topic.partitions[name.partition.0 as usize];
        let Some(file) = stored.files.last().filter(|_| stored.last_record.is_none()) else {
            return Ok(false);
        };

        let directory = self.directory_of(name)?;
        let mut last = None;
        let read = for_each_record(&directory, file, |record| last = Some(Sample::of(record)));
        let Some(last) = last.filter(|it| read.is_ok() && it.offset >= stored.start_offset) else {
            return Ok(false);
        };

        let may_be_compacted = topic.tombstone_lifetime_ms().is_some();
        match self.scan(name).first_record(last.offset).await? {
            Some((found, epoch)) if found.offset == last.offset => {
                let is_same = (found.timestamp, found.key, found.value)
                    == (last.timestamp, last.key, last.value);
                if is_same {
                    self.stored(name).last_record = Some((last.offset + 1, epoch));
                }
                Ok(!is_same)
            }
            Some(_) => Ok(!may_be_compacted && self.scan(name).log_start().await? <= last.offset),
            None => Ok(false),
        }
    }
}
