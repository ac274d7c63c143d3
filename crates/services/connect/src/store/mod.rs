//! The Connect worker's stores for configurations, statuses, source offsets and gaps. They use
//! Kafka Connect's record formats.

pub(crate) mod checks;
pub(crate) mod configs;
mod gap_records;
pub(crate) mod gaps;
pub(crate) mod notes;
mod offset_file;
pub(crate) mod offsets;
pub(crate) mod startup;
pub(crate) mod statuses;
pub(crate) mod topic_ids;

use std::fmt;

use headwater_client::Result;
use headwater_client::shared::{BaseConfig, LogEntry, TopicLog, TopicLogBuilder};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use crate::settings::WorkerConfig;

/// A task of a connector, with the fields that the REST API shows.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct TaskId {
    pub connector: String,
    pub task: u32,
}

impl TaskId {
    pub(crate) fn new(connector: &str, task: u32) -> Self {
        Self { connector: connector.to_owned(), task }
    }

    /// Parses a task id of the form `<connector name>-<task number>`.
    fn parse(text: &str) -> Option<Self> {
        let (connector, task) = text.rsplit_once('-')?;
        Some(Self::new(connector, task.parse().ok()?))
    }
}

impl fmt::Display for TaskId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.connector, self.task)
    }
}

/// The in-memory state that results from replaying a storage topic's records.
pub(crate) trait State: Default + Send + Sync + 'static {
    /// Applies a record of a Connect storage topic to the in-memory state. Returns `None` if the
    /// record is malformed and was skipped.
    fn apply(&mut self, key: &str, value: Option<&[u8]>) -> Option<()>;
}

/// Worker state that is built by applying key-value records. The records are either persisted in a
/// compacted topic or applied only in memory.
pub(crate) struct Table<S> {
    pub state: watch::Sender<S>,
    log: Option<TopicLog>,
}

impl<S: State> Table<S> {
    pub(crate) fn in_memory() -> Self {
        Self { state: watch::Sender::default(), log: None }
    }

    /// Creates the topic if it does not exist, and reads it to its end.
    pub(crate) async fn open(topic: TopicLogBuilder) -> Result<Self> {
        let state = watch::Sender::default();
        let follower = state.clone();
        let log = topic.open(move |record| {
            apply(&follower, &record.key.unwrap_or_default(), record.value.as_deref())
        });
        Ok(Self { state, log: Some(log.await?) })
    }

    pub(crate) fn read<T>(&self, read: impl FnOnce(&S) -> T) -> T {
        read(&self.state.borrow())
    }

    /// Reads the backing topic to its end, so that the in-memory state includes every write that
    /// any worker has completed.
    pub(crate) async fn refresh(&self) -> Result<()> {
        match &self.log {
            Some(log) => log.read_to_end().await,
            None => Ok(()),
        }
    }

    /// Writes entries to the storage topic, if there is one, and waits until they are durable and
    /// applied to the in-memory state.
    pub(crate) async fn write(&self, entries: Vec<LogEntry>) -> Result<()> {
        match &self.log {
            Some(log) if !entries.is_empty() => drop(log.write_all(entries).await?),
            _ => entries
                .iter()
                .for_each(|entry| apply(&self.state, &entry.key, entry.value.as_deref())),
        }
        Ok(())
    }
}

fn apply<S: State>(state: &watch::Sender<S>, key: &[u8], value: Option<&[u8]>) {
    let key = String::from_utf8_lossy(key);
    state.send_modify(|state| {
        if state.apply(&key, value).is_none() {
            tracing::warn!(%key, "skipping a malformed record of a Connect topic");
        }
    });
}

/// Configures one of Connect's internal topics from the worker's `<kind>.storage.*` settings;
/// `kind` is `config`, `offset` or `status`.
pub(crate) fn topic(
    base: &BaseConfig,
    config: &WorkerConfig,
    kind: &str,
    name: &str,
) -> TopicLogBuilder {
    const NOT_OF_TOPIC: [&str; 5] =
        ["topic", "partitions", "replication.factor", "file.filename", "cleanup.policy"];
    let mut builder = base.topic_log(name).client_id(&format!("headwater-connect-{kind}"));
    if kind != "config" {
        builder = builder
            .partitions(config.settings.integer(&format!("{kind}.storage.partitions")) as i32);
    }
    for (key, value) in config.settings.with_prefix(&format!("{kind}.storage.")) {
        match (key.as_str(), value.trim().parse()) {
            ("replication.factor", Ok(replicas)) => builder = builder.replication_factor(replicas),
            (key, _) if NOT_OF_TOPIC.contains(&key) => {}
            (key, _) => builder = builder.topic_config(key, value),
        }
    }
    builder
}

fn json_entry(key: String, value: &serde_json::Value) -> LogEntry {
    LogEntry::put(key, value.to_string())
}
