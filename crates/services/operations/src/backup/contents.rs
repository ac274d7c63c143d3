//! Computes which records a restored topic gets and keeps, for the plan of a restore.

use std::ops::Range;
use std::path::Path;

use headwater_health::words::{duration, things};

use super::directory::BackupDirectory;
use super::manifest::{Partition, Settings, Topic};
use super::records::for_each_record;
use crate::error::Result;

pub(super) struct Contents {
    /// The offsets of each partition, as they are in the backup.
    pub offsets: Vec<Range<i64>>,
    pub records: u64,
    /// The records before the chosen time that are not restored, because they follow a later one.
    omitted: u64,
    /// About how many of the records are older than the topic's retention time.
    expired: u64,
    retention_ms: Option<i64>,
    /// The bytes of the largest partition in the backup. Restored, it has at least about as many.
    largest_bytes: u64,
    size_limit: Option<u64>,
}

impl Contents {
    pub(super) fn of(
        directory: &BackupDirectory,
        topic: &Topic,
        defaults: &Settings,
        until_ms: Option<i64>,
        now_ms: i64,
    ) -> Result<Self> {
        let retention_ms = topic.retention_ms_with(defaults);
        let mut contents = Self {
            offsets: Vec::new(),
            records: 0,
            omitted: 0,
            expired: 0,
            retention_ms,
            largest_bytes: 0,
            size_limit: topic.size_limit_with(defaults),
        };
        for (index, stored) in topic.partitions.iter().enumerate() {
            let directory = directory.of_partition(&topic.id, index)?;
            let start = stored.first_offset();
            let mut end = stored.end_offset.max(start);
            let mut records = stored.all_files().map(|file| file.records).sum();

            if let Some(until_ms) = until_ms {
                let mut first_later = None;
                records = 0;
                for file in stored.all_files() {
                    for_each_record(&directory, file, |record| match first_later {
                        None if record.timestamp > until_ms => first_later = Some(record.offset.0),
                        None => records += 1,
                        Some(_) => contents.omitted += u64::from(record.timestamp <= until_ms),
                    })?;
                }
                end = first_later.unwrap_or(end);
            }

            if let Some(retention_ms) = retention_ms {
                let expired = count_before(&directory, stored, now_ms - retention_ms)?;
                contents.expired += expired.min(records);
            }

            let files =
                stored.all_files().filter(|it| until_ms.is_none_or(|ms| it.first_timestamp <= ms));
            contents.largest_bytes = contents.largest_bytes.max(files.map(|it| it.bytes).sum());
            contents.records += records;
            contents.offsets.push(start..end);
        }
        Ok(contents)
    }

    pub(super) fn omission(&self, name: &str) -> Option<String> {
        (self.omitted > 0).then(|| {
            format!(
                "{name} omits {} from before that time, because a partition ends at its first \
                 later record. A later --until restores them.",
                things(self.omitted, "record")
            )
        })
    }

    /// Describes a partition that is too large for the topic's size limit.
    pub(super) fn excess(&self, name: &str) -> Option<String> {
        self.size_limit.filter(|limit| self.largest_bytes >= *limit).map(|_| {
            format!(
                "A partition of {name} exceeds its retention.bytes, so its first records will be \
                 deleted soon."
            )
        })
    }

    /// Describes the records that the next retention check would delete for their age.
    pub(super) fn expiry(&self, name: &str) -> Option<String> {
        self.retention_ms.filter(|_| self.expired > 0).map(|ms| {
            format!(
                "{name} has a retention time of {}, so {} of its {} will be deleted soon.",
                duration(ms as f64 / 1_000.0),
                self.expired,
                things(self.records, "record")
            )
        })
    }
}

/// Counts the records before a time. It reads only the file in which that time is, and so assumes
/// that the files are in the order of their timestamps.
fn count_before(directory: &Path, stored: &Partition, time_ms: i64) -> Result<u64> {
    let is_before = |timestamp| (0..time_ms).contains(&timestamp);
    let files = Vec::from_iter(stored.all_files().take_while(|it| is_before(it.first_timestamp)));
    let Some((last, earlier)) = files.split_last() else { return Ok(0) };

    let mut count = earlier.iter().map(|file| file.records).sum();
    for_each_record(directory, last, |record| count += u64::from(is_before(record.timestamp)))?;
    Ok(count)
}
