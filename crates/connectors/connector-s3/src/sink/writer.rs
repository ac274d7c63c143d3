//! Writes and commits the S3 files of one Kafka partition, and recovers interrupted commits.

use futures_util::{StreamExt, TryStreamExt, stream};
use headwater_connect_data::{ConnectError, Result, Schema, json};
use headwater_connector_api::SinkRecord;
use object_store::TagSet;
use serde_json::value::RawValue;

use super::batch::{Batch, OpenFile, OpenFileSet};
use super::repair::Repair;
use super::replay::ReplayCheck;
use super::settings::Settings;
use crate::bucket::{Bucket, Completion, Upload};
use crate::commit::{self, Commit, CommitLog, File, FileSet};

const MAX_CONCURRENT_UPLOADS: usize = 8;

/// The topic id, offset range and largest timestamp of a partition's last commit.
struct LastCommit {
    topic_id: Option<String>,
    start_offset: i64,
    end_offset: i64,
    max_timestamp: i64,
}

impl From<&Commit> for LastCommit {
    fn from(commit: &Commit) -> Self {
        let Commit { start_offset, end_offset, max_timestamp, .. } = *commit;
        Self { topic_id: commit.topic_id.clone(), start_offset, end_offset, max_timestamp }
    }
}

/// A task's progress in consuming a partition, including records that were skipped.
#[derive(Default)]
pub(super) struct ConsumerProgress {
    pub topic_id: Option<String>,
    /// The offset after the last consumed record; `None` before the first record.
    pub next_offset: Option<i64>,
    pub max_timestamp: Option<i64>,
}

pub(super) struct Writer {
    log: CommitLog,
    last: Option<LastCommit>,
    /// The pending repair of the last commit's files.
    repair: Option<Repair>,
    replays: ReplayCheck,
}

impl Writer {
    /// Creates a partition's writer. Call `recover` before any other method.
    pub fn new(log: CommitLog) -> Self {
        Self { log, last: None, repair: None, replays: ReplayCheck::default() }
    }

    pub fn end_offset(&self) -> Option<i64> {
        self.last.as_ref().map(|last| last.end_offset)
    }

    /// Reads the partition's last commit from S3 and completes any uploads that the previous task
    /// left unfinished. `next_offset` is the consumer's position.
    pub async fn recover(
        &mut self,
        bucket: &Bucket,
        settings: &Settings,
        next_offset: i64,
    ) -> Result<()> {
        // Discard a planned repair of the last commit's S3 files if it has not begun, and reread
        // that commit, because another task may have repaired the files meanwhile.
        if self.repair.take_if(|repair| !repair.has_begun()).is_some() {
            self.last = None;
        }

        let newest = self.log.newest(bucket, 0, 1).await?.pop();
        let Some(start_offset) = newest else {
            self.last = None;
            return Ok(());
        };
        if self.last.as_ref().is_some_and(|last| last.start_offset == start_offset) {
            return Ok(());
        }

        let commit = self.log.read(bucket, start_offset).await?.ok_or_else(|| {
            ConnectError::retriable(format!(
                "The commit {} was listed but not found",
                self.log.key(start_offset)
            ))
        })?;
        let IncompleteFiles { missing, to_rewrite } = complete(bucket, settings, &commit).await?;
        self.last = Some((&commit).into());

        // Check for missing files only if the consumer is still before the end of this S3 commit.
        // Otherwise the files were already published, and the user may have moved them.
        if next_offset < commit.end_offset {
            if let Some(file) = missing.first() {
                return Err(self.missing_file(&commit, file));
            }
            self.repair = (!to_rewrite.is_empty()).then(|| Repair::new(commit, to_rewrite));
        }
        Ok(())
    }

    /// The offset from which the partition must be consumed again to rewrite the files of an
    /// incomplete commit, if there is one.
    pub fn repair_offset(&self) -> Option<i64> {
        self.repair.as_ref().map(|repair| repair.commit.start_offset)
    }

    /// Handles a record that is delivered again after it was committed to S3. If it belongs to
    /// files that need repair, collects it and uploads the files after their last record. Otherwise
    /// checks that it is in a committed file.
    pub async fn replay(
        &mut self,
        bucket: &Bucket,
        settings: &Settings,
        record: &SinkRecord,
    ) -> Result<()> {
        let Some(mut repair) =
            self.repair.take_if(|repair| record.offset >= repair.commit.start_offset)
        else {
            return self.replays.check(bucket, &self.log, record).await;
        };

        if !repair.add(settings, record) {
            return Err(self.cannot_repair(&repair));
        }
        if !repair.has_all_records() {
            self.repair = Some(repair);
            return Ok(());
        }

        for set in repair.take_files().ok_or_else(|| self.cannot_repair(&repair))? {
            for File { upload, .. } in
                upload_set(bucket, settings, set, [None; 3]).await?.into_iter().flatten()
            {
                if !repair.commit.uploads().any(|it| it.key == upload.key && it.size == upload.size)
                {
                    bucket.abort(&upload).await;
                    return Err(self.cannot_repair(&repair));
                }
                if bucket.complete(&upload).await? != Completion::Visible {
                    return Err(lost_upload(&upload.key));
                }
            }
        }

        Ok(())
    }

    /// Whether the record is already in S3, because its offset is below the end of the last commit.
    /// Fails if that offset was reused after the topic was recreated or truncated.
    pub fn has_written(&self, record: &SinkRecord, topic_id: Option<&str>) -> Result<bool> {
        let Some(last) = self.last.as_ref().filter(|last| record.offset < last.end_offset) else {
            return self
                .repair
                .as_ref()
                .map_or(Ok(false), |repair| Err(self.cannot_repair(repair)));
        };
        let reason = if topic_id
            .zip(last.topic_id.as_deref())
            .is_some_and(|(id, last_id)| id != last_id)
        {
            "the topic was recreated"
        } else if record.record.timestamp_ms.is_some_and(|timestamp| timestamp > last.max_timestamp)
        {
            "it is newer than all records that were written, so the partition was truncated"
        } else {
            return Ok(true);
        };
        Err(ConnectError::fatal(format!(
            "{} covers the offsets before {}, but not the record at offset {}: {reason}. \
             Use another topics.dir, because new files would replace old ones",
            self.log.directory(),
            last.end_offset,
            record.offset
        )))
    }

    /// Commits the batch. The commit's offset range covers all records consumed since the last
    /// commit, including skipped ones.
    pub async fn commit(
        &mut self,
        bucket: &Bucket,
        settings: &Settings,
        batch: Batch,
        consumed: &ConsumerProgress,
    ) -> Result<()> {
        let Some((first_offset, end_offset)) = batch.first_offset().zip(consumed.next_offset)
        else {
            return Ok(());
        };

        let Batch { file_sets, order, timestamps, .. } = batch;
        let keys = file_sets
            .iter()
            .flat_map(|set| set.files.iter().flatten())
            .map(|file| file.key.clone())
            .collect();
        self.check_unused_keys(bucket, keys).await?;

        let mut schemas = Vec::new();
        let mut uploads = Vec::new();
        for set in file_sets {
            let indexes = set
                .files
                .each_ref()
                .map(|file| Some(intern(&mut schemas, file.as_ref()?.schema.as_ref()?)));
            uploads.push(upload_set(bucket, settings, set, indexes));
        }

        let previous = std::iter::once(&0).chain(&timestamps);
        let timestamp_deltas =
            timestamps.iter().zip(previous).map(|(this, last)| this.wrapping_sub(*last)).collect();
        let schemas = schemas.iter().map(schema_json).collect::<Result<_>>()?;
        let file_sets =
            stream::iter(uploads).buffered(MAX_CONCURRENT_UPLOADS).try_collect().await?;

        let commit = Commit {
            version: commit::VERSION,
            topic_id: consumed.topic_id.clone(),
            start_offset: self.end_offset().unwrap_or(first_offset),
            end_offset,
            max_timestamp: consumed
                .max_timestamp
                .max(self.last.as_ref().map(|last| last.max_timestamp))
                .unwrap_or(-1),
            schemas,
            file_sets,
            order,
            timestamp_deltas,
        };
        self.append(bucket, &commit, settings.has_conditional_writes).await?;

        let IncompleteFiles { missing, to_rewrite } = complete(bucket, settings, &commit).await?;
        if let Some(file) = missing.first() {
            return Err(self.missing_file(&commit, file));
        }
        if let Some(file) = to_rewrite.first() {
            return Err(lost_upload(file));
        }

        self.last = Some((&commit).into());
        Ok(())
    }

    /// Fails if an object key already exists, because completing an upload would overwrite it. It
    /// may be another connector's file for an earlier topic with the same name.
    async fn check_unused_keys(&self, bucket: &Bucket, keys: Vec<String>) -> Result<()> {
        let lookups = Vec::from_iter(keys.iter().map(|key| bucket.exists(key)));
        let found: Vec<bool> =
            stream::iter(lookups).buffered(MAX_CONCURRENT_UPLOADS).try_collect().await?;
        let Some((key, _)) = keys.iter().zip(found).find(|(_, exists)| *exists) else {
            return Ok(());
        };
        if self.log.newest(bucket, 0, 1).await?.pop()
            != self.last.as_ref().map(|last| last.start_offset)
        {
            return Err(ConnectError::retriable(format!("Another task has written {key}")));
        }
        Err(ConnectError::fatal(format!(
            "The file {key} exists, and is not in this connector's commits. Use another \
             topics.dir, or move the file, so that it is not replaced"
        )))
    }

    /// Writes the commit's JSON object to S3. This is the commit point: the uploaded files are made
    /// visible only if it succeeds.
    async fn append(&self, bucket: &Bucket, commit: &Commit, is_conditional: bool) -> Result<()> {
        let key = self.log.key(commit.start_offset);
        let bytes = serde_json::to_vec(commit).expect("a commit has only JSON's types");
        if bucket.create(&key, bytes, is_conditional).await? {
            return Ok(());
        }
        match self.log.read(bucket, commit.start_offset).await? {
            // The existing commit object is this task's own: an earlier attempt succeeded, but its
            // response was lost.
            Some(stored) if stored.uploads().eq(commit.uploads()) => return Ok(()),
            Some(_) => {
                for upload in commit.uploads() {
                    bucket.abort(upload).await;
                }
            }
            // Do not abort the multipart uploads: the commit object that this write conflicts with
            // may be from this task's own earlier attempt.
            None => {}
        }
        Err(ConnectError::retriable(format!("Another task has written the commit {key}")))
    }

    fn cannot_repair(&self, repair: &Repair) -> ConnectError {
        ConnectError::fatal(format!(
            "The store has lost the upload of {}, and its records or the connector's settings have \
             changed since. To write the present records, delete {} and the other files that it \
             names",
            repair.keys.join(", "),
            self.log.key(repair.commit.start_offset)
        ))
    }

    fn missing_file(&self, commit: &Commit, file: &str) -> ConnectError {
        ConnectError::fatal(format!(
            "The file {file} and its upload are missing. If you moved the file, set the \
             connector's offset to {}. To write its records again, set \
             s3.rewrite.missing.files=true, or delete {} and the other files that it names",
            commit.end_offset,
            self.log.key(commit.start_offset)
        ))
    }
}

/// Creates the error for a multipart upload that the object store has lost. It is retriable,
/// because the restarted task repairs the incomplete commit.
fn lost_upload(key: &str) -> ConnectError {
    ConnectError::retriable(format!("The store has lost the upload of {key}"))
}

/// The object keys of an S3 commit's files whose uploads could not be completed: those that are
/// missing, and those that must be written again.
#[derive(Default)]
struct IncompleteFiles {
    missing: Vec<String>,
    to_rewrite: Vec<String>,
}

async fn complete(
    bucket: &Bucket,
    settings: &Settings,
    commit: &Commit,
) -> Result<IncompleteFiles> {
    let uploads: Vec<&Upload> = commit.uploads().collect();
    let requests: Vec<_> = uploads.iter().map(|upload| bucket.complete(upload)).collect();
    let results: Vec<Completion> =
        stream::iter(requests).buffered(MAX_CONCURRENT_UPLOADS).try_collect().await?;
    let mut incomplete = IncompleteFiles::default();
    for (upload, result) in uploads.iter().zip(results) {
        let keys = match result {
            Completion::Visible => continue,
            Completion::PartsLost => &mut incomplete.to_rewrite,
            Completion::Missing if settings.rewrites_missing_files => &mut incomplete.to_rewrite,
            Completion::Missing | Completion::Replaced => &mut incomplete.missing,
        };
        keys.push(upload.key.clone());
    }
    Ok(incomplete)
}

async fn upload_set(
    bucket: &Bucket,
    settings: &Settings,
    set: OpenFileSet,
    schemas: [Option<usize>; 3],
) -> Result<FileSet> {
    let mut tags = TagSet::default();
    if let Some(extra) = &settings.tags {
        tags.push("startOffset", &set.first_offset.to_string());
        tags.push("endOffset", &set.last_offset.to_string());
        tags.push("recordCount", &set.records.to_string());
        extra.iter().for_each(|(key, value)| tags.push(key, value));
    }
    let mut files = [None, None, None];
    for (index, file) in set.files.into_iter().enumerate() {
        let Some(OpenFile { key, format, encoder, .. }) = file else { continue };
        let encoded = tokio::task::spawn_blocking(|| encoder.finish()).await;
        let bytes = encoded.map_err(|error| {
            ConnectError::fatal(format!("Cannot encode {key}: {error}")).with_source(error)
        })??;
        let upload = bucket.upload(key, bytes.into(), settings.part_size, tags.clone()).await?;
        files[index] = Some(File { format, schema: schemas[index], upload });
    }
    Ok(files)
}

fn intern(schemas: &mut Vec<Schema>, schema: &Schema) -> usize {
    schemas.iter().rposition(|known| known == schema).unwrap_or_else(|| {
        schemas.push(schema.clone());
        schemas.len() - 1
    })
}

fn schema_json(schema: &Schema) -> Result<Box<RawValue>> {
    let mut text = Vec::new();
    json::write_schema(&mut text, Some(schema), json::Options::default())?;
    serde_json::from_slice(&text).map_err(|error| {
        ConnectError::fatal(format!("Cannot store a schema: {error}")).with_source(error)
    })
}
