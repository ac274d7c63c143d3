//! Restores topics as [exact copies](crate::exact), with their original offsets.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::ops::Range;
use std::path::{Path, PathBuf};

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_client::{Admin, Runtime, Uuid};
use headwater_records::copy::CopyBuffer;

use super::commit_metadata::portable;
use super::directory::BackupDirectory;
use super::manifest::{Partition, RecordFile, Topic};
use super::periods::Periods;
use super::records::{RecordReader, for_each_record};
use super::replay::{Replayed, foreign_records};
use super::settings::segment_period_ms;
use super::upload_backlog::Append;
use super::uploads::Uploads;
use crate::Observer;
use crate::error::{Error, Result};
use crate::exact::digest::{Digest, checksum};
use crate::exact::{self, PartitionLog};
use crate::inventory::partition;

/// The number of partitions restored concurrently. Each holds one backup file in memory.
const PARTITIONS_AT_ONCE: usize = 4;
const APPEND_BYTES: usize = 1024 * 1024;

pub(super) struct ExactRestore<'a> {
    pub runtime: &'a Runtime,
    pub admin: &'a Admin,
    pub directory: &'a BackupDirectory,
    /// The ids of the restored topics, by their ids in the backup.
    pub new_ids: &'a BTreeMap<&'a str, Uuid>,
    pub until_ms: i64,
}

impl ExactRestore<'_> {
    /// Marks the topics as offset-preserving copies, and restores their records.
    pub(super) async fn run(
        &self,
        topics: &[&Topic],
        observer: &mut dyn Observer,
    ) -> Result<Replayed> {
        let marks = Vec::from_iter(topics.iter().map(|topic| (topic.name.clone(), topic.uuid())));
        exact::mark(self.runtime, self.admin, &marks).await?;

        let total = topics.iter().map(|topic| topic.records()).sum();
        let records = Cell::new(0);
        let observer = RefCell::new(observer);
        let advance = |count| {
            records.set(records.get() + count);
            observer.borrow_mut().progress("records", records.get(), total);
        };

        let uploads = Uploads::of(self.runtime, self.admin, topics).await?;
        let has_waited = Cell::new(false);
        let say_once = |sentence: &str| {
            if !has_waited.replace(true) {
                observer.borrow_mut().say(sentence);
            }
        };

        // Read and hash backup files on a thread pool, so that appends to other partitions continue
        // meanwhile.
        let readers = self.runtime.io_pool("restore", PARTITIONS_AT_ONCE, PARTITIONS_AT_ONCE);
        let readers =
            readers.map_err(|error| Error::Refused(format!("Cannot start a thread: {error}")))?;
        let open = async |directory: PathBuf, file: RecordFile| {
            readers.run(move || RecordReader::open(&directory, &file)).await
        };

        let partitions = topics
            .iter()
            .flat_map(|topic| (0..topic.partitions.len()).map(move |index| (*topic, index)));
        let fills = stream::iter(partitions).map(async |(topic, index)| {
            let name = partition(&topic.name, index as i32);
            let topic_id = self.new_ids[topic.id.as_str()];
            let log =
                PartitionLog { runtime: self.runtime, admin: self.admin, name: &name, topic_id };
            let directory = self.directory.of_partition(&topic.id, index)?;
            let periods = Periods::new(segment_period_ms(topic), self.runtime.wall_clock_ms());
            let append = async |buffer: &mut CopyBuffer| {
                for chunk in buffer.take().into_iter().flat_map(|chunk| periods.split(chunk)) {
                    let append = Append::of(&chunk, self.runtime.wall_clock_ms());
                    log.append_chunk(chunk).await?;
                    uploads.appended(&name, append, &say_once).await?;
                }
                Ok(())
            };
            let open = async |file| Ok(open(directory.clone(), file).await?.with_periods(periods));

            let stored = &topic.partitions[index];
            match self.fill(log, &directory, stored, &open, &append, &advance).await {
                Err(Error::Client(error)) => Err(Error::about(&name, &error)),
                offsets => Ok((name, offsets?)),
            }
        });
        let extents: BTreeMap<_, _> =
            fills.buffer_unordered(PARTITIONS_AT_ONCE).try_collect().await?;

        let mut replayed = Replayed { records: records.get(), ..Replayed::default() };
        for topic in topics {
            let mut ends = Vec::new();
            for (index, stored) in (0..).zip(&topic.partitions) {
                let name = partition(&topic.name, index);
                let Range { start, end } = extents[&name];
                ends.push(end);
                for (group, commit) in stored.groups() {
                    let mut commit = portable(commit.offset, &commit.metadata, topic.uuid());
                    commit.offset = commit.offset.clamp(start, end);
                    replayed.commits.entry(group).or_default().insert(name.clone(), commit);
                }
            }
            replayed.copies.push((
                topic.name.clone(),
                exact::origins(&topic.settings).of_copy(topic.uuid(), &ends),
            ));
        }

        Ok(replayed)
    }

    /// Appends the backed-up records that the restored partition lacks, and returns its log start
    /// and end offsets.
    async fn fill(
        &self,
        log: PartitionLog<'_>,
        directory: &Path,
        stored: &Partition,
        open: &impl AsyncFn(RecordFile) -> Result<RecordReader>,
        append: &impl AsyncFn(&mut CopyBuffer) -> Result<()>,
        advance: &dyn Fn(u64),
    ) -> Result<Range<i64>> {
        let present = log.list_offset(OffsetSpec::Latest, IsolationLevel::ReadUncommitted).await?;
        if present > 0 {
            check_present(log, directory, stored, present).await?;
        }

        let start = stored.first_offset();
        let mut end = stored.next_offset.unwrap_or(start).max(start);
        let mut buffer = CopyBuffer::starting_at(present);
        buffer.skip_to(start);

        'files: for file in stored.all_files() {
            let mut reader = open(file.clone()).await?;
            while let Some(copied) = reader.copy_batch(&mut buffer, self.until_ms)? {
                advance(copied.records);
                if copied.is_last {
                    end = copied.end_offset;
                    break 'files;
                }
                end = end.max(copied.end_offset);
                if buffer.size() >= APPEND_BYTES {
                    append(&mut buffer).await?;
                }
            }
        }

        if present > end {
            return Err(foreign_records(log.name));
        }

        buffer.skip_to(end);
        append(&mut buffer).await?;
        if start > 0 {
            log.start_at(start).await?;
        }
        Ok(start..end)
    }
}

/// Checks that the records which an interrupted restore wrote below the offset `end` match the
/// backup. All of them are compared, because a later backup run may have added a transaction's
/// records below `end`.
async fn check_present(
    log: PartitionLog<'_>,
    directory: &Path,
    stored: &Partition,
    end: i64,
) -> Result<()> {
    let offsets =
        log.list_offset(OffsetSpec::Earliest, IsolationLevel::ReadUncommitted).await?..end;
    let mut expected = Digest::default();
    for file in stored.all_files().filter(|file| file.first_offset < end) {
        for_each_record(directory, file, |record| {
            if offsets.contains(&record.offset.0) {
                expected.add(checksum(record));
            }
        })?;
    }
    if log.digest(offsets).await? == expected { Ok(()) } else { Err(foreign_records(log.name)) }
}
