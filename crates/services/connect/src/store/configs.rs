//! The config topic: connectors, their task configurations and target states, and requests to all
//! workers.
//!
//! | key | value |
//! | --- | --- |
//! | `connector-N`, `task-N-T` | `{"properties":{…}}`; a task's counts only after the next `commit-N` |
//! | `commit-N` | `{"tasks":2}` |
//! | `target-state-N` | `{"state":"PAUSED","state.v2":"STOPPED"}` |
//! | `tasks-fencing-N` | `{"task-count":2}`: the producers of earlier tasks are fenced |
//! | `restart-connector-N`, `logger-cluster-L` | requests, which only running workers act on |

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;
use std::time::Duration;

use headwater_base::backoff::Delays;
use headwater_client::shared::{LogEntry, TopicLogWriter};
use headwater_connect_data::Properties;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::sync::Mutex;

use super::{State, Table, TaskId, json_entry};

/// The retry limit for a write to the config topic whose producer was fenced, as happens when
/// another worker writes first.
const MAX_ATTEMPTS: u32 = 20;
/// The initial backoff for retrying a config topic write. Each attempt fences any other worker that
/// is writing, so the backoff must grow, or two workers could keep fencing each other when the
/// brokers are slow.
const FIRST_RETRY_DELAY: Duration = Duration::from_millis(250);
const MAX_RETRY_DELAY: Duration = Duration::from_secs(4);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub(crate) enum TargetState {
    #[default]
    Started,
    Paused,
    Stopped,
}

/// A connector's state as read from the config topic. Its version numbers are based on how many
/// records this worker has read, so they cannot be compared across workers.
#[derive(Clone, Default)]
pub(crate) struct StoredConnector {
    pub config: Arc<Properties>,
    pub target: TargetState,
    /// A version that changes with the connector's configuration and target state.
    pub version: u64,
    pub tasks: Arc<Vec<Properties>>,
    /// The connector configuration from which the current task configurations were generated.
    pub applied_config: Arc<Properties>,
    pub tasks_version: u64,
    /// Whether the latest commit of task configurations has no `tasks-fencing` record yet, so old
    /// producers may still need fencing.
    pub awaits_fencing: bool,
}

/// A connector restart request, as stored in a `restart-connector-<name>` record of the config
/// topic.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub(crate) struct Restart {
    pub include_tasks: bool,
    pub only_failed: bool,
    /// A Headwater extension of the restart request: if set, only this task restarts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub task: Option<u32>,
}

impl Restart {
    /// Whether this restart request applies to the given task or, if `task` is `None`, to the
    /// connector itself.
    pub(crate) fn applies(self, task: Option<u32>, has_failed: bool) -> bool {
        let is_named = if self.task.is_some() {
            task == self.task
        } else {
            task.is_none() || self.include_tasks
        };
        is_named && (has_failed || !self.only_failed)
    }
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Request {
    Restart(String, Restart),
    LogLevel { logger: String, level: String },
}

#[derive(Default)]
pub(crate) struct Configs {
    pub connectors: BTreeMap<String, StoredConnector>,
    /// For each connector, the number of tasks that may have transactional producers to fence. An
    /// entry remains after its connector is deleted.
    pub task_counts: BTreeMap<String, u32>,
    /// Restart and log level requests that the herder has not handled yet.
    pub requests: Vec<Request>,
    /// Target states by connector name. They are kept separately, because a target state record may
    /// precede its connector's configuration.
    targets: BTreeMap<String, TargetState>,
    uncommitted: BTreeMap<String, BTreeMap<u32, Properties>>,
    version: u64,
}

impl Configs {
    /// The ids of the tasks of all connectors that are not stopped.
    pub(crate) fn task_ids(&self) -> BTreeSet<TaskId> {
        let active = self
            .connectors
            .iter()
            .filter(|(_, connector)| connector.target != TargetState::Stopped);
        active.flat_map(|(name, connector)| connector.task_ids(name)).collect()
    }

    pub(crate) fn has_task(&self, id: &TaskId) -> bool {
        self.connectors
            .get(&id.connector)
            .is_some_and(|connector| (id.task as usize) < connector.tasks.len())
    }

    fn apply_connector(&mut self, name: &str, value: &Value) -> Option<()> {
        if value.is_null() {
            self.connectors.remove(name);
            self.uncommitted.remove(name);
            return Some(());
        }
        let config = Arc::new(properties(value)?);
        let connector = self.connectors.entry(name.to_owned()).or_default();
        connector.target = self.targets.get(name).copied().unwrap_or_default();
        (connector.config, connector.version) = (config, self.version);
        Some(())
    }

    fn apply_target(&mut self, name: &str, value: &Value) -> Option<()> {
        let state = |field| TargetState::deserialize(&value[field]).ok();
        match value {
            Value::Null => self.targets.remove(name),
            _ => self.targets.insert(name.to_owned(), state("state.v2").or(state("state"))?),
        };
        let target = self.targets.get(name).copied().unwrap_or_default();
        if let Some(connector) =
            self.connectors.get_mut(name).filter(|connector| connector.target != target)
        {
            (connector.target, connector.version) = (target, self.version);
        }
        Some(())
    }

    fn apply_commit(&mut self, name: &str, value: &Value) -> Option<()> {
        let count = u32::try_from(value["tasks"].as_u64()?).ok()?;
        let mut uncommitted = self.uncommitted.remove(name).unwrap_or_default();
        if let Some(connector) = self.connectors.get_mut(name) {
            // If compaction has removed some of the connector's task configurations, run none of
            // its tasks until the leader has rewritten them all.
            let tasks: Option<Vec<_>> = (0..count).map(|task| uncommitted.remove(&task)).collect();
            connector.tasks = Arc::new(tasks.unwrap_or_default());
            connector.applied_config = Arc::clone(&connector.config);
            (connector.tasks_version, connector.awaits_fencing) = (self.version, true);
        }
        Some(())
    }
}

impl StoredConnector {
    pub(crate) fn task_ids(&self, name: &str) -> Vec<TaskId> {
        (0..self.tasks.len() as u32).map(|task| TaskId::new(name, task)).collect()
    }
}

impl State for Configs {
    fn apply(&mut self, key: &str, value: Option<&[u8]>) -> Option<()> {
        self.version += 1;
        let value: Value =
            value.map_or(Some(Value::Null), |bytes| serde_json::from_slice(bytes).ok())?;

        if let Some(name) = key.strip_prefix("connector-") {
            self.apply_connector(name, &value)?;
        } else if let Some(name) = key.strip_prefix("target-state-") {
            self.apply_target(name, &value)?;
        } else if let Some(id) = key.strip_prefix("task-") {
            let TaskId { connector, task } = TaskId::parse(id)?;
            self.uncommitted.entry(connector).or_default().insert(task, properties(&value)?);
        } else if let Some(name) = key.strip_prefix("commit-") {
            self.apply_commit(name, &value)?;
        } else if let Some(name) = key.strip_prefix("tasks-fencing-") {
            self.task_counts
                .insert(name.to_owned(), u32::try_from(value["task-count"].as_u64()?).ok()?);
            self.connectors
                .entry(name.to_owned())
                .and_modify(|connector| connector.awaits_fencing = false);
        } else if let Some(name) = key.strip_prefix("restart-connector-") {
            self.requests
                .push(Request::Restart(name.to_owned(), Restart::deserialize(&value).ok()?));
        } else if let Some(logger) = key.strip_prefix("logger-cluster-") {
            let level = value["level"].as_str()?.to_owned();
            self.requests.push(Request::LogLevel { logger: logger.to_owned(), level });
        }

        // Ignore other keys, such as `session-key`, with which Java workers sign requests to each
        // other.
        Some(())
    }
}

/// Parses the `properties` of a config topic record, skipping the null values that Java workers
/// store in task configurations.
pub(crate) fn properties(value: &Value) -> Option<Properties> {
    let texts = value["properties"].as_object()?.iter();
    Some(texts.filter_map(|(key, value)| Some((key.clone(), value.as_str()?.to_owned()))).collect())
}

pub(crate) fn connector_entry(name: &str, config: &Properties) -> LogEntry {
    json_entry(format!("connector-{name}"), &json!({"properties": config}))
}

pub(crate) fn deletion_entries(name: &str) -> Vec<LogEntry> {
    vec![
        LogEntry::delete(format!("connector-{name}")),
        LogEntry::delete(format!("target-state-{name}")),
    ]
}

pub(crate) fn target_entry(name: &str, target: TargetState) -> LogEntry {
    let before_kafka_3_5 =
        if target == TargetState::Stopped { TargetState::Paused } else { target };
    json_entry(
        format!("target-state-{name}"),
        &json!({"state": before_kafka_3_5, "state.v2": target}),
    )
}

pub(crate) fn task_entries(name: &str, tasks: &[Properties]) -> Vec<LogEntry> {
    let entry =
        |(task, config)| json_entry(format!("task-{name}-{task}"), &json!({"properties": config}));
    let commit = json_entry(format!("commit-{name}"), &json!({"tasks": tasks.len()}));
    tasks.iter().enumerate().map(entry).chain([commit]).collect()
}

pub(crate) fn fencing_entry(name: &str, count: usize) -> LogEntry {
    json_entry(format!("tasks-fencing-{name}"), &json!({"task-count": count}))
}

pub(crate) fn restart_entry(name: &str, restart: Restart) -> LogEntry {
    json_entry(format!("restart-connector-{name}"), &json!(restart))
}

pub(crate) fn logger_entry(logger: &str, level: &str) -> LogEntry {
    json_entry(format!("logger-cluster-{logger}"), &json!({"level": level}))
}

/// The in-memory view of Connect's config topic, with a writer for that topic. Any worker may write
/// to it.
pub(crate) struct ConfigStore {
    pub table: Table<Configs>,
    transactional_id: Option<String>,
    writer: Mutex<Option<TopicLogWriter>>,
}

impl ConfigStore {
    pub(crate) fn new(table: Table<Configs>, transactional_id: Option<String>) -> Self {
        Self { table, transactional_id, writer: Mutex::new(None) }
    }

    /// Writes the records that `decide` computes from the latest state. With a transactional id
    /// this is atomic: another worker's concurrent write fences this writer, and `decide` is then
    /// called again.
    pub(crate) async fn update<E: From<headwater_client::Error>>(
        &self,
        decide: impl Fn(&Configs) -> Result<Vec<LogEntry>, E>,
    ) -> Result<(), E> {
        let mut slot = self.writer.lock().await;
        self.table.refresh().await?;

        let mut attempts = 0;
        let mut delays = Delays::new(FIRST_RETRY_DELAY, MAX_RETRY_DELAY)
            .with_jitter(RandomState::new().hash_one(()));
        loop {
            let entries = self.table.read(&decide)?;
            let fencing = self.table.log.as_ref().zip(self.transactional_id.as_deref());
            let Some((log, id)) = fencing.filter(|_| !entries.is_empty()) else {
                return Ok(self.table.write(entries).await?);
            };

            // The writer is cached again only after a successful write. After a failure,
            // initializing a new writer resolves the previous transaction.
            let Some(mut writer) = slot.take() else {
                *slot = Some(log.transactional_writer(id).await?);
                continue;
            };

            match writer.write_all(entries).await {
                Ok(_) => {
                    *slot = Some(writer);
                    return Ok(());
                }
                Err(error)
                    if crate::clients::is_producer_obsolete(&error) && attempts < MAX_ATTEMPTS =>
                {
                    attempts += 1
                }
                Err(error) => return Err(error.into()),
            }

            // Retry the first failure without a delay: it usually means that the cached writer was
            // fenced long ago.
            if attempts > 1 {
                tokio::time::sleep(delays.next_delay()).await;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn replay(records: &[(&str, &str)]) -> Configs {
        let mut configs = Configs::default();
        for (key, value) in records {
            assert_eq!(
                configs.apply(key, Some(value.as_bytes()).filter(|it| !it.is_empty())),
                Some(()),
                "{key}"
            );
        }
        configs
    }

    const CONNECTOR: (&str, &str) = ("connector-a-1", r#"{"properties":{"name":"a-1"}}"#);
    const TASK: (&str, &str) = ("task-a-1-0", r#"{"properties":{"file":"f","topic":null}}"#);
    const COMMIT: (&str, &str) = ("commit-a-1", r#"{"tasks":1}"#);

    #[test]
    fn task_configs_count_after_a_complete_commit_for_an_existing_connector() {
        let committed = replay(&[("session-key", "{}"), CONNECTOR, TASK, COMMIT]);
        assert_eq!(committed.task_ids(), BTreeSet::from([TaskId::new("a-1", 0)]));
        assert_eq!(committed.connectors["a-1"].tasks[0].len(), 1);
        let incomplete = ("commit-a-1", r#"{"tasks":2}"#);
        let deletion = ("connector-a-1", "");
        for records in [
            &[CONNECTOR, TASK][..],
            &[CONNECTOR, TASK, incomplete],
            &[TASK, COMMIT, CONNECTOR],
            &[CONNECTOR, TASK, COMMIT, deletion, CONNECTOR],
        ] {
            assert!(replay(records).task_ids().is_empty(), "{records:?}");
        }
    }

    #[test]
    fn a_target_state_may_precede_its_connector_and_a_commit_needs_fencing() {
        let stopped = ("target-state-a-1", r#"{"state":"PAUSED","state.v2":"STOPPED"}"#);
        assert_eq!(target_entry("a-1", TargetState::Stopped), LogEntry::put(stopped.0, stopped.1));
        assert_eq!(replay(&[stopped, CONNECTOR]).connectors["a-1"].target, TargetState::Stopped);
        let old = ("target-state-a-1", r#"{"state":"PAUSED"}"#);
        assert_eq!(replay(&[CONNECTOR, old]).connectors["a-1"].target, TargetState::Paused);
        let fenced = ("tasks-fencing-a-1", r#"{"task-count":1}"#);
        assert!(!replay(&[CONNECTOR, TASK, COMMIT, fenced]).connectors["a-1"].awaits_fencing);
        assert!(replay(&[CONNECTOR, fenced, TASK, COMMIT]).connectors["a-1"].awaits_fencing);
    }
}
