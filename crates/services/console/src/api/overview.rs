//! The routes and types of the console's HTTP API for the cluster overview: service reports, rates,
//! findings and history charts.
//!
//! | Route | Request | Response |
//! | --- | --- | --- |
//! | `GET /overview` | | [`Overview`] |
//! | `GET /platform` | | the [`Report`](headwater_host::platform::Report) of the services |
//! | `GET /rates` | | [`Rates`] |
//! | `GET /findings` | query [`FindingsQuery`] | list of [`Finding`], the most urgent first; needs Describe on the cluster |
//! | `GET /history` | query [`HistoryQuery`](super::HistoryQuery) | [`Chart`](super::Chart): `records_in` (per second), `disk_bytes`; with metrics also `bytes_in`, `bytes_out` (per second), `produce_p50_ms`, `produce_p99_ms` |

use std::collections::BTreeMap;

use headwater_host::platform::RecordLocation;
use serde::{Deserialize, Serialize};

use super::GroupSummary;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
pub enum Health {
    Healthy,
    Warning,
    Critical,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Overview {
    pub health: Health,
    /// The cluster's problems, the most severe first.
    pub problems: Vec<Problem>,
    pub brokers: usize,
    pub topics: usize,
    pub partitions: usize,
    /// The number of incoming records per second; `null` until two samples have been taken.
    pub records_in: Option<f64>,
    /// The cluster's incoming bytes per second; `null` if metrics are unavailable.
    pub bytes_in: Option<f64>,
    pub bytes_out: Option<f64>,
    pub produce_p99_ms: Option<f64>,
    /// The bytes of all replicas; `null` if the caller may not describe the cluster, or a broker
    /// does not respond.
    pub disk_bytes: Option<i64>,
    /// The usable bytes of the fullest log directory.
    pub disk_free_bytes: Option<i64>,
    /// The estimated days until the disk is full, at the last day's growth rate; `null` if the logs
    /// are not growing or there is too little history.
    pub disk_days_left: Option<f64>,
    pub busiest_topics: Vec<BusyTopic>,
    /// The groups with lag, after those whose lag a failure hides; `null` if the groups cannot be
    /// listed.
    pub groups_behind: Option<Vec<GroupSummary>>,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Problem {
    pub severity: Health,
    /// A short description of the problem, such as "3 partitions have no leader".
    pub title: String,
    /// A sentence that explains the problem's cause, such as "Broker 2 is down."
    pub cause: String,
    pub link: Link,
    #[cfg_attr(test, ts(type = "import('./platform').RecordLocation | null"))]
    pub record: Option<RecordLocation>,
}

/// Records per second at the last sample: written to each topic, and read by each group.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Rates {
    pub topics: BTreeMap<String, f64>,
    pub groups: BTreeMap<String, f64>,
}

#[derive(Clone, Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct FindingsQuery {
    /// Whether to observe the traffic for ten seconds first, which is needed to detect growing lag
    /// and tiny batches.
    #[serde(default)]
    pub watch: bool,
}

/// A finding of `headwater doctor`.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Finding {
    pub check: String,
    pub title: String,
    pub evidence: String,
    pub advice: String,
    /// A suggested command for this finding, quoted so that it can be pasted into a shell.
    pub command: Option<String>,
}

/// A link to the console page that has details on a problem.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Link {
    Topic { name: String },
    Group { id: String },
    Broker { id: i32 },
    Brokers,
    Transactions,
    Pipeline,
    Connector { name: String },
    Query { name: String },
    DeadLetters { name: String },
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct BusyTopic {
    pub name: String,
    /// Records per second.
    pub rate: f64,
    pub sparkline: Vec<Option<f64>>,
}
