//! The JSON bodies of Kafka Connect's REST API. These types also parse a Java worker's responses,
//! which lack Headwater's additional fields.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::RecordLocation;
use crate::gaps::{ConnectorGap, EndedGap};
use crate::json::default_if_invalid;

/// The name of the gauge that counts the bad records that a task has skipped since it started.
pub const SKIPPED_RECORDS: &str = "skipped_records";
/// The gauges of the rows and the files that a source has skipped before they became records.
pub const SKIPPED_ROWS: &str = "skipped_rows";
pub const SKIPPED_FILES: &str = "skipped_files";
/// The gauge of the age of the state that a source's topics are proved to have.
pub const LAG_MS: &str = "lag_ms";
/// The gauge of the log that a source's database keeps for it.
pub const RETAINED_BYTES: &str = "retained_bytes";
/// The gauge that a sink has from a commit within a transaction of its topic until it has caught up.
pub const PARTIAL_TRANSACTION: &str = "partial_transaction";
/// The setting that lists the topics of a source connector, including those that it has not used.
pub const OUTPUT_TOPICS: &str = "headwater.output.topics";

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "UPPERCASE")]
pub enum RunState {
    #[default]
    Unassigned,
    Running,
    Paused,
    Failed,
    Restarting,
    Stopped,
}

impl std::fmt::Display for RunState {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&format!("{self:?}").to_uppercase())
    }
}

/// `GET /connectors/NAME/status`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS), ts(concrete(R = RunStatus)))]
pub struct ConnectorStatus<R = RunStatus> {
    pub connector: R,
    pub name: String,
    pub tasks: Vec<R>,
    /// `source`, `sink` or `unknown`.
    #[serde(rename = "type")]
    pub kind: String,
    /// The open gaps, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gaps: Vec<ConnectorGap>,
    /// The gaps that have ended, if the connector is a source of SQL.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, ts(skip))]
    pub ended_gaps: Vec<EndedGap>,
}

impl ConnectorStatus {
    /// Iterates over the status of the connector, and then over the statuses of its tasks.
    pub fn runs(&self) -> impl Iterator<Item = &RunStatus> {
        std::iter::once(&self.connector).chain(&self.tasks)
    }

    /// The connector has this gauge only while its task does not keep it current.
    pub fn retained_bytes(&self) -> Option<i64> {
        let mut runs = std::iter::once(&self.connector).chain(&self.tasks);
        runs.find_map(|run| run.details.gauges.get(RETAINED_BYTES).copied())
    }

    /// The delay of a source's topics behind its database; `None` if it has never been proved.
    pub fn lag_ms(&self) -> Option<i64> {
        self.runs().filter_map(|run| run.details.gauges.get(LAG_MS).copied()).max()
    }

    pub fn first_in(&self, state: RunState) -> Option<&RunStatus> {
        self.runs().find(|run| run.state == state)
    }
}

/// The status of a connector or of one task.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct RunStatus {
    /// The task's number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<u32>,
    pub state: RunState,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trace: Option<String>,
    pub version: Option<String>,
    pub worker_id: Option<String>,
    #[serde(flatten)]
    pub details: RunDetails,
}

impl RunStatus {
    /// The warnings without those that repeat the connector's `gaps`, unless these are unknown.
    pub fn warnings_besides(&self, gaps: &[ConnectorGap]) -> &[String] {
        let repeated = self.details.gap_warnings.filter(|_| !gaps.is_empty()).unwrap_or(0);
        self.details.warnings.get(repeated..).unwrap_or_default()
    }

    /// Iterates over the message lines of the status's error trace, omitting Java stack frames.
    pub fn causes(&self) -> impl Iterator<Item = &str> {
        self.trace.iter().flat_map(|trace| trace.lines()).filter(|line| !line.starts_with('\t'))
    }
}

/// The fields of a [`RunStatus`] that every Kafka version has. Its state can be one that
/// [`RunState`] lacks, such as `DESTROYED`.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct BasicRunStatus {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id: Option<u32>,
    pub state: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub trace: Option<String>,
    pub worker_id: Option<String>,
}

/// Headwater's extra fields in a connector or task status. They are also stored in the status
/// topic, where Java workers ignore them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct RunDetails {
    /// `java` for a connector on the Java worker.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(skip))]
    pub worker: Option<String>,
    /// The class or setting for which the connector needs the Java worker.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(skip))]
    pub worker_reason: Option<String>,
    /// The error message of the temporary failure that a running task is currently retrying, if
    /// any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retrying: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub progress: Option<RunProgress>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub gauges: BTreeMap<String, i64>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// How many of the first warnings are the texts of open gaps.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gap_warnings: Option<usize>,
    /// The topics of a source task have all that its database had committed at this time, by the
    /// clock of the task's worker.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(skip))]
    pub complete_at_ms: Option<i64>,
    /// The record at which a sink task has failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failed_record: Option<RecordLocation>,
    /// The last bad record that a sink task has tolerated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub skipped_record: Option<RecordLocation>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct RunProgress {
    pub description: String,
    pub done: u64,
    pub total: Option<u64>,
}

/// The response to `GET /connectors?expand=…`, by connector name.
pub type Listing<R = RunStatus> = BTreeMap<String, ExpandedConnector<R>>;

/// One connector in the response to `GET /connectors?expand=…`. Only the fields requested with
/// `expand` are present.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS), ts(concrete(R = RunStatus)))]
pub struct ExpandedConnector<R = RunStatus> {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub info: Option<ConnectorInfo>,
    /// A sink connector's lag: the number of offsets that it has not committed yet. Null for a
    /// source connector, or if unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lag: Option<Option<i64>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<ConnectorStatus<R>>,
}

/// The response body of Kafka Connect's `GET /connectors/NAME`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ConnectorInfo {
    /// The connector's configuration. Values are optional, because a Java Connect worker can return
    /// nulls.
    pub config: BTreeMap<String, Option<String>>,
    pub name: String,
    pub tasks: Vec<TaskName>,
    #[serde(rename = "type")]
    pub kind: String,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct TaskName {
    pub connector: String,
    pub task: u32,
}

/// The topics that a connector has used. The response of `GET /connectors/NAME/topics` maps the
/// connector's name to this object.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS), ts(concrete(C = BTreeSet<String>)))]
pub struct ActiveTopics<C = BTreeSet<String>> {
    pub topics: C,
}

/// An item of `GET /connector-plugins`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct PluginInfo {
    pub class: String,
    #[serde(rename = "type")]
    pub kind: String,
    pub version: Option<String>,
}

/// `PUT /connector-plugins/CLASS/config/validate`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ValidationResult {
    pub configs: Vec<ValidatedSetting>,
    pub error_count: usize,
    pub groups: Vec<String>,
    pub name: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ValidatedSetting {
    /// The setting's definition; null if validation reported a problem for a setting that has no
    /// definition.
    pub definition: Option<SettingDefinition>,
    /// A Java worker sends null for a setting that the connector did not validate.
    pub value: Option<SettingValue>,
}

/// An item of `GET /connector-plugins/CLASS/config`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(default)]
pub struct SettingDefinition {
    pub default_value: Option<String>,
    pub dependents: Vec<String>,
    pub display_name: Option<String>,
    pub documentation: Option<String>,
    pub group: Option<String>,
    /// `HIGH`, `MEDIUM` or `LOW`.
    pub importance: String,
    pub name: String,
    pub order_in_group: i64,
    pub required: bool,
    #[serde(rename = "type")]
    pub kind: String,
    pub width: String,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SettingValue {
    pub errors: Vec<String>,
    pub name: String,
    pub recommended_values: Vec<String>,
    pub value: Option<String>,
    pub visible: bool,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// The request of `POST /connectors`. The worker checks the types of the values, so that its errors
/// can name a setting.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct CreateConnector {
    #[serde(default)]
    #[cfg_attr(test, ts(type = "Record<string, string>"))]
    pub config: Value,
    #[serde(default, skip_serializing_if = "Value::is_null")]
    #[cfg_attr(test, ts(type = "'RUNNING' | 'PAUSED' | 'STOPPED'"))]
    pub initial_state: Value,
    #[serde(default, deserialize_with = "default_if_invalid")]
    pub name: Option<String>,
}

/// An item of `GET /connectors/NAME/tasks`.
#[derive(Debug, Serialize)]
pub struct TaskInfo {
    pub config: BTreeMap<String, String>,
    pub id: TaskName,
}

/// The response of `GET /connectors/NAME/offsets`, and the request of `PATCH`.
#[derive(Debug, Serialize, Deserialize)]
pub struct OffsetList<T = PartitionOffset> {
    pub offsets: Vec<T>,
}

/// A partition and its offset in Connect's REST API. A source connector defines its own fields for
/// both. A sink connector uses [`SinkPartition`] and [`SinkOffset`].
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct PartitionOffset {
    /// The connector's offset for this partition. In a request to alter offsets, null deletes the
    /// offset.
    pub offset: Value,
    pub partition: Value,
}

/// A sink connector's topic partition in Kafka Connect's offsets API. A request may give the
/// partition as a number or as a string.
#[derive(Debug, Serialize, Deserialize)]
pub struct SinkPartition {
    pub kafka_partition: Value,
    pub kafka_topic: String,
}

/// A sink connector's Kafka offset in the Connect REST API. A request may give it as a number or as
/// a string.
#[derive(Debug, Serialize, Deserialize)]
pub struct SinkOffset {
    pub kafka_offset: Value,
}

/// The response of `PATCH` and `DELETE /connectors/NAME/offsets`.
#[derive(Debug, Serialize)]
pub struct OffsetsChanged {
    pub message: String,
}

/// The response to Kafka Connect's `GET /`: the worker's version, commit and Kafka cluster id.
#[derive(Debug, Serialize)]
pub struct WorkerInfo {
    pub commit: String,
    pub kafka_cluster_id: String,
    pub version: &'static str,
}

/// The release in a [`WorkerInfo`]; `None` for that of a Java worker.
#[must_use]
pub fn worker_release(info: &serde_json::Value) -> Option<&str> {
    info["commit"].as_str()?.strip_prefix("headwater-")
}

/// The response body of Kafka Connect's `GET /health`.
#[derive(Debug, Serialize)]
pub struct WorkerHealth {
    pub message: String,
    /// `healthy`, `starting` or `unhealthy`.
    pub status: &'static str,
}

/// The response body of `GET /admin/loggers/NAME`.
#[derive(Clone, Debug, Serialize)]
pub struct LoggerLevel {
    pub last_modified: Option<i64>,
    pub level: String,
}

/// The request of `PUT /admin/loggers/NAME`.
#[derive(Debug, Deserialize)]
pub struct SetLoggerLevel {
    pub level: String,
}
