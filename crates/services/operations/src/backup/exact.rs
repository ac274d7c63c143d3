//! Restores topics as [exact copies](crate::exact), with their original offsets.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;

use futures_util::future::join;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_client::config::{ClientConfig, Properties};
use headwater_client::{Admin, Runtime, Uuid};
use headwater_records::copy::Chunk;

use super::chunk_reader::{ChunkReader, Portion};
use super::commit_metadata::portable;
use super::directory::BackupDirectory;
use super::manifest::{Partition, Topic};
use super::periods::Periods;
use super::records::for_each_record;
use super::replay::{Replayed, foreign_records};
use super::settings::segment_period_ms;
use super::upload_backlog::Append;
use super::uploads::Uploads;
use crate::Observer;
use crate::error::{Error, Result};
use crate::exact::digest::{Digest, checksum};
use crate::exact::{self, PartitionLog};
use crate::inventory::partition;

/// The number of partitions restored concurrently. Each has one append in flight, and prepares the
/// next one meanwhile.
const PARTITIONS_AT_ONCE: usize = 8;
const READER_THREADS: usize = 4;

pub(super) struct ExactRestore<'a> {
    pub runtime: &'a Runtime,
    pub admin: &'a Admin,
    pub client: &'a Properties,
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

        let readers = self.runtime.io_pool("restore", READER_THREADS, PARTITIONS_AT_ONCE);
        let readers =
            readers.map_err(|error| Error::Refused(format!("Cannot start a thread: {error}")))?;
        let read = async |mut reader: ChunkReader| {
            let (portion, reader) = readers.run(move || (reader.read(), reader)).await;
            let portion: Portion = portion?;
            advance(portion.records);
            Ok((portion, reader))
        };

        let writers = self.writers().await?;
        let partitions = topics
            .iter()
            .flat_map(|topic| (0..topic.partitions.len()).map(move |index| (*topic, index)));
        let jobs = stream::iter(partitions.zip(writers.iter().cycle()));
        let fills = jobs.map(async |((topic, index), admin): ((&Topic, usize), &Admin)| {
            let name = partition(&topic.name, index as i32);
            let topic_id = self.new_ids[topic.id.as_str()];
            let log = PartitionLog { runtime: self.runtime, admin, name: &name, topic_id };
            let append = async |chunks: Vec<Chunk>| {
                for chunk in chunks {
                    let append = Append::of(&chunk, self.runtime.wall_clock_ms());
                    log.append_chunk(chunk).await?;
                    uploads.appended(&name, append, &say_once).await?;
                }
                Ok(())
            };

            match self.fill(log, topic, index, &read, &append).await {
                Err(Error::Client(error)) => Err(Error::about(&name, &error)),
                offsets => Ok((name, offsets?)),
            }
        });
        let extents = fills.buffer_unordered(PARTITIONS_AT_ONCE).try_collect().await;
        writers.iter().for_each(Admin::close);
        let extents: BTreeMap<_, _> = extents?;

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

    /// Creates the clients for the appends. A broker validates the batches of one connection on one
    /// core, so there is about one connection for each concurrent partition.
    async fn writers(&self) -> Result<Vec<Admin>> {
        let brokers = self.admin.describe_cluster(false).await?.brokers.len();
        // The first client has logged the warnings.
        let (config, _) = ClientConfig::from_properties(self.client)?;

        let count = PARTITIONS_AT_ONCE.div_ceil(brokers.max(1));
        Ok((0..count).map(|_| Admin::new(self.runtime, config.clone())).collect())
    }

    /// Appends the backed-up records that the restored partition lacks, and returns its log start
    /// and end offsets.
    async fn fill(
        &self,
        log: PartitionLog<'_>,
        topic: &Topic,
        index: usize,
        read: &impl AsyncFn(ChunkReader) -> Result<(Portion, ChunkReader)>,
        append: &impl AsyncFn(Vec<Chunk>) -> Result<()>,
    ) -> Result<Range<i64>> {
        let stored = &topic.partitions[index];
        let directory = self.directory.of_partition(&topic.id, index)?;
        let present = log.list_offset(OffsetSpec::Latest, IsolationLevel::ReadUncommitted).await?;
        if present > 0 {
            check_present(log, &directory, stored, present).await?;
        }

        let periods = Periods::new(segment_period_ms(topic), self.runtime.wall_clock_ms());
        let reader = ChunkReader::new(directory, stored, present, self.until_ms, periods);
        let (mut portion, mut reader) = read(reader).await?;
        let end = loop {
            if let Some(end) = portion.end_offset {
                break end;
            }
            let (next, appended) = join(read(reader), append(portion.chunks)).await;
            (portion, reader) = appended.and(next)?;
        };
        if present > end {
            return Err(foreign_records(log.name));
        }
        append(portion.chunks).await?;

        let start = stored.first_offset();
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
