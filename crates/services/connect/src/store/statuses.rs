//! The status topic: `status-connector-N`, `status-task-N-T` and `status-topic-TOPIC:connector-N`.

use std::collections::{BTreeMap, BTreeSet};

use headwater_client::shared::LogEntry;
use headwater_host::platform::connect::RunDetails;
pub(crate) use headwater_host::platform::connect::RunState;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{State, TaskId, json_entry};

/// The connector or task that a status describes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Subject {
    Connector(String),
    Task(TaskId),
}

impl Subject {
    /// A span that adds the connector's name, and a task's number, to log lines.
    pub(crate) fn span(&self) -> tracing::Span {
        match self {
            Self::Connector(name) => tracing::error_span!("connector", connector = %name),
            Self::Task(id) => {
                tracing::error_span!("task", connector = %id.connector, task = id.task)
            }
        }
    }

    pub(crate) fn key(&self) -> String {
        match self {
            Self::Connector(name) => format!("status-connector-{name}"),
            Self::Task(id) => format!("status-task-{id}"),
        }
    }
}

impl std::fmt::Display for Subject {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Connector(name) => write!(f, "connector {name}"),
            Self::Task(id) => write!(f, "task {id}"),
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Status {
    pub state: RunState,
    pub trace: Option<String>,
    pub worker_id: String,
    pub generation: i32,
    pub version: Option<String>,
    #[serde(flatten)]
    pub details: RunDetails,
}

#[derive(Default)]
pub(crate) struct Statuses {
    pub statuses: BTreeMap<Subject, Status>,
    /// The topics that each connector has used.
    pub topics: BTreeMap<String, BTreeSet<String>>,
}

impl State for Statuses {
    fn apply(&mut self, key: &str, value: Option<&[u8]>) -> Option<()> {
        if let Some(rest) = key.strip_prefix("status-topic-") {
            let (topic, connector) = rest.split_once(":connector-")?;
            let topics = self.topics.entry(connector.to_owned()).or_default();
            let _ = if value.is_some() {
                topics.insert(topic.to_owned())
            } else {
                topics.remove(topic)
            };
            if topics.is_empty() {
                self.topics.remove(connector);
            }
            return Some(());
        }
        let subject = match key.strip_prefix("status-task-") {
            Some(id) => Subject::Task(TaskId::parse(id)?),
            None => Subject::Connector(key.strip_prefix("status-connector-")?.to_owned()),
        };
        match value {
            Some(bytes) => self.statuses.insert(subject, serde_json::from_slice(bytes).ok()?),
            None => self.statuses.remove(&subject),
        };
        Some(())
    }
}

pub(crate) fn status_entry(subject: &Subject, status: &Status) -> LogEntry {
    json_entry(subject.key(), &json!(status))
}

pub(crate) fn topic_entry(id: &TaskId, topic: &str, now_ms: u64) -> LogEntry {
    let value = json!({
        "name": topic,
        "connector": id.connector,
        "task": id.task,
        "discoverTimestamp": now_ms
    });
    json_entry(topic_key(&id.connector, topic), &json!({"topic": value}))
}

impl Statuses {
    /// Builds the status topic tombstones that clear a connector's list of active topics.
    pub(crate) fn topic_deletions(&self, connector: &str) -> Vec<LogEntry> {
        let topics = self.topics.get(connector).into_iter().flatten();
        topics.map(|topic| LogEntry::delete(topic_key(connector, topic))).collect()
    }
}

pub(crate) fn topic_key(connector: &str, topic: &str) -> String {
    format!("status-topic-{topic}:connector-{connector}")
}
