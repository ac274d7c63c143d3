//! The S3 source task. Its source offset for a partition is the start offset of a sink commit, with
//! the number of that commit's records already restored.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use headwater_connect_data::{ConnectError, ErrorKind, Record, Result, Value};
use headwater_connector_api::gaps::{Gap, GapSubject, kinds};
use headwater_connector_api::{
    Context, Fields, Partition, SourceBatch, SourceOffsets, SourceTask, async_trait,
};
use tokio::time::Instant;

use super::records::{self, MissingObject, Records};
use super::settings::{OnError, SINK_NAME, SourceConfig};
use crate::bucket::Bucket;
use crate::commit::CommitLog;

const MAX_BATCH_RECORDS: usize = 2000;
const MAX_BATCH_BYTES: usize = 1 << 20;
const MAX_POLL_WAIT: Duration = Duration::from_millis(500);

/// The sets of files (commits) that the S3 sink wrote for one partition, and that this source task
/// has yet to restore to Kafka.
struct Backlog {
    log: CommitLog,
    /// The start offsets of the S3 sink commits that remain to be restored, newest first; never
    /// empty.
    starts: Vec<i64>,
}

struct OpenCommit {
    partition: Partition,
    start_offset: i64,
    end_offset: i64,
    records: Records,
    restored: i64,
}

pub(super) struct Task {
    bucket: Bucket,
    config: SourceConfig,
    context: Context,
    /// The source offsets after the records that polls have returned.
    offsets: SourceOffsets,
    /// The unread commits of each partition. Partitions are read round-robin, one commit at a time.
    backlogs: VecDeque<Backlog>,
    open: Option<OpenCommit>,
    next_listing: Instant,
}

impl Task {
    pub async fn start(
        config: SourceConfig,
        offsets: SourceOffsets,
        context: Context,
    ) -> Result<Self> {
        let bucket = Bucket::new(&config.bucket, None, &context)?;
        let backlogs = VecDeque::new();
        let next_listing = Instant::now();
        let mut task =
            Self { bucket, config, context, offsets, backlogs, open: None, next_listing };
        task.list().await?;
        Ok(task)
    }

    async fn list(&mut self) -> Result<()> {
        let topics_dir = self.config.bucket.topics_dir();
        let logs =
            CommitLog::find(&self.bucket, topics_dir, self.config.sink_name.as_deref()).await?;
        if logs.is_empty() {
            self.context.warn(format!(
                "No commits were found below \"{topics_dir}\". The source restores only what \
                 Headwater's S3 sink wrote."
            ));
        }
        for log in self.own_logs(logs)? {
            let from = self.position(&log.partition).map_or(0, |(start_offset, _)| start_offset);
            let starts = log.newest(&self.bucket, from, usize::MAX).await?;
            if !starts.is_empty() {
                tracing::info!(
                    log = log.directory(),
                    from,
                    commits = starts.len(),
                    "restoring commits"
                );
                self.backlogs.push_back(Backlog { log, starts });
            }
        }
        self.next_listing = Instant::now() + self.config.poll_interval;
        Ok(())
    }

    fn own_logs(&self, logs: Vec<CommitLog>) -> Result<Vec<CommitLog>> {
        let patterns = &self.config.topics;
        let task_index = self.config.task_index.unwrap_or(0);
        let task_count = self.config.task_count.unwrap_or(1).max(1);
        let mut own = BTreeMap::new();
        for log in logs {
            let Partition { topic, index } = &log.partition;
            let is_included =
                patterns.is_empty() || patterns.iter().any(|pattern| pattern.is_match(topic));
            // Assign partitions to tasks by hash, so that all tasks agree regardless of the
            // bucket's other contents.
            let hash = topic.bytes().map(i64::from).sum::<i64>() + i64::from(*index);
            if is_included
                && hash.rem_euclid(task_count) == task_index
                && let Some(other) = own.insert(log.partition.clone(), log.clone())
            {
                return Err(ConnectError::config(format!(
                    "Two sinks have written the same partition: {} and {}. Choose one with \
                     {SINK_NAME}",
                    other.directory(),
                    log.directory()
                )));
            }
        }
        Ok(own.into_values().collect())
    }

    fn position(&self, partition: &Partition) -> Option<(i64, i64)> {
        let offset = self.offsets.get(&source_partition(partition))?;
        Some((offset.integer("commit")?, offset.integer("records").unwrap_or(0)))
    }

    /// Opens the next set of files that the S3 sink connector committed for a partition, unless
    /// they are not visible in the bucket yet.
    async fn open_next(&mut self, mut backlog: Backlog) -> Result<()> {
        let start_offset = backlog.starts.pop().expect("a backlog is not empty");
        let restored = match self.position(&backlog.log.partition) {
            Some((commit, records)) if commit == start_offset => records,
            Some((commit, _)) => {
                let missing = format!("The commit {} is missing", backlog.log.key(commit));
                self.tolerate(ConnectError::data(missing), &backlog.log.partition, commit)?;
                0
            }
            None => 0,
        };
        match self.open(&backlog, start_offset, restored).await {
            Ok(open) => self.open = open,
            Err(error) => self.tolerate(error, &backlog.log.partition, start_offset)?,
        }
        if !backlog.starts.is_empty() {
            self.backlogs.push_back(backlog);
        }
        Ok(())
    }

    async fn open(
        &mut self,
        backlog: &Backlog,
        start_offset: i64,
        restored: i64,
    ) -> Result<Option<OpenCommit>> {
        let Backlog { log, starts: later } = backlog;
        let missing = |object| ConnectError::from_source(ErrorKind::Data, object);
        let commit = log
            .read(&self.bucket, start_offset)
            .await?
            .ok_or_else(|| missing(MissingObject { key: log.key(start_offset) }))?;

        let files = match records::download(&self.bucket, &commit).await? {
            Ok(files) => files,
            // Retry later if a file of the newest commit is missing: the sink is still completing
            // the uploads, or will do so when it restarts.
            Err(_) if later.is_empty() => return Ok(None),
            Err(object) => return Err(missing(object)),
        };

        let partition = log.partition.clone();
        let end_offset = commit.end_offset;
        let mut records = Records::new(partition.clone(), commit, files)?;
        for _ in 0..restored {
            tokio::task::coop::consume_budget().await;
            if records.next()?.is_none() {
                break;
            }
        }

        Ok(Some(OpenCommit { partition, start_offset, end_offset, records, restored }))
    }

    fn read(&mut self, mut open: OpenCommit) -> Result<SourceBatch> {
        let mut batch = SourceBatch::default();
        let mut bytes = 0;
        let mut is_damaged = false;
        while batch.records.len() < MAX_BATCH_RECORDS && bytes < MAX_BATCH_BYTES && !is_damaged {
            match open.records.next() {
                Ok(Some(record)) => {
                    bytes += record_bytes(&record);
                    batch.records.push(record);
                }
                Ok(None) => break,
                Err(error) => {
                    self.tolerate(error, &open.partition, open.start_offset)?;
                    is_damaged = true;
                }
            }
        }
        open.restored += batch.records.len() as i64;
        let is_finished = is_damaged || open.records.is_finished();
        let (commit, records) =
            if is_finished { (open.end_offset, 0) } else { (open.start_offset, open.restored) };
        let offset = Fields::new().with("commit", commit).with("records", records);
        batch.offsets.set(source_partition(&open.partition), offset);
        self.offsets.merge(batch.offsets.clone());
        self.open = (!is_finished).then_some(open);
        Ok(batch)
    }

    /// Applies `behavior.on.error` to a missing or damaged object of the commit that starts at
    /// `offset`.
    fn tolerate(&self, error: ConnectError, partition: &Partition, offset: i64) -> Result<()> {
        match self.config.on_error {
            _ if error.kind() != ErrorKind::Data => return Err(error),
            OnError::Fail => {
                return Err(ConnectError::fatal(format!(
                    "{error}. To skip its commit, set behavior.on.error=log"
                ))
                .with_source(error));
            }
            OnError::Ignore => self.context.add_to_gauge("skipped_commits", 1),
            OnError::Log => {
                self.context.add_to_gauge("skipped_commits", 1);
                let subject = GapSubject::Topic(partition.topic.to_string());
                let gap =
                    Gap::new(subject, kinds::RECORDS_SKIPPED, format!("Skipped records: {error}."))
                        .at(format_args!("offset {offset} of partition {}", partition.index))
                        .with_remedy("Restore the object, and set the connector's offsets back.");
                self.context.report_gap(gap);
            }
        }
        Ok(())
    }
}

#[async_trait]
impl SourceTask for Task {
    async fn poll(&mut self) -> Result<SourceBatch> {
        if self.open.is_none() {
            match self.backlogs.pop_front() {
                Some(backlog) => self.open_next(backlog).await?,
                None if Instant::now() >= self.next_listing => self.list().await?,
                None => {
                    tokio::time::sleep_until(self.next_listing.min(Instant::now() + MAX_POLL_WAIT))
                        .await
                }
            }
        }
        let remaining: usize = self.backlogs.iter().map(|backlog| backlog.starts.len()).sum();
        self.context.set_gauge("remaining_commits", remaining as i64);
        self.open.take().map_or_else(|| Ok(SourceBatch::default()), |open| self.read(open))
    }
}

fn source_partition(partition: &Partition) -> Fields {
    Fields::new().with("topic", &*partition.topic).with("partition", partition.index)
}

/// An estimate of a record's size in memory.
fn record_bytes(record: &Record) -> usize {
    fn bytes(value: &Value) -> usize {
        size_of::<Value>()
            + match value {
                Value::String(text) => text.len(),
                Value::Bytes(data) => data.len(),
                Value::Array(items) => items.iter().map(bytes).sum(),
                Value::Map(entries) => {
                    entries.iter().map(|(key, value)| bytes(key) + bytes(value)).sum()
                }
                Value::Struct(fields) => fields.values().iter().map(bytes).sum(),
                _ => 0,
            }
    }
    let headers = record.headers.iter().map(|header| &header.value);
    [&record.key, &record.value].into_iter().chain(headers).map(|part| bytes(&part.value)).sum()
}
