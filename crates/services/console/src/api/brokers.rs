//! Brokers, the quorum, log directories and transactions.
//!
//! | Route | Request | Response |
//! | --- | --- | --- |
//! | `GET /brokers` | | [`Brokers`] |
//! | `GET /brokers/{id}/settings` | | [`Setting`](super::Setting)`[]` |
//! | `PATCH /brokers/{id}/settings` | [`SettingChanges`](super::SettingChanges) | |
//! | `GET /transactions` | | [`Transaction`]`[]`, open ones first, at most 1,000 |
//! | `POST /transactions/abort` | [`AbortTransaction`] | |

use serde::{Deserialize, Serialize};

use super::{ApiError, Int64};

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Brokers {
    pub brokers: Vec<Broker>,
    pub quorum: Option<Quorum>,
    pub quorum_error: Option<ApiError>,
    /// Partitions without a leader or with a replica outside the ISR; at most 1,000.
    pub out_of_sync: Vec<OutOfSync>,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Broker {
    pub id: i32,
    /// The broker's address; `null` if the broker appears only in partitions' replica lists.
    pub address: Option<String>,
    pub rack: Option<String>,
    pub up: bool,
    /// Whether this broker is also a voter in the controller quorum.
    pub controller: bool,
    pub leaders: usize,
    pub replicas: usize,
    /// The broker's incoming bytes per second; `null` if its metrics are unavailable.
    pub bytes_in: Option<f64>,
    pub bytes_out: Option<f64>,
    pub log_directories: Vec<LogDirectory>,
    /// Why the log directories are not known.
    pub error: Option<ApiError>,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct LogDirectory {
    pub path: String,
    pub replicas: usize,
    pub size_bytes: i64,
    /// The total size in bytes of the volume that contains the log directory.
    pub total_bytes: Option<i64>,
    pub usable_bytes: Option<i64>,
    pub offline: bool,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Quorum {
    pub leader: i32,
    pub epoch: i32,
    pub high_watermark: Int64,
    pub replicas: Vec<QuorumReplica>,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct QuorumReplica {
    pub id: i32,
    pub voter: bool,
    pub end_offset: Int64,
    pub lag: i64,
    pub last_fetch: Option<i64>,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct OutOfSync {
    pub topic: String,
    pub partition: i32,
    pub leader: Option<i32>,
    pub replicas: Vec<i32>,
    pub isr: Vec<i32>,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Transaction {
    pub transactional_id: String,
    /// Such as `Ongoing` or `CompleteCommit`.
    pub state: String,
    pub producer_id: Int64,
    pub producer_epoch: i32,
    pub coordinator: i32,
    pub timeout_ms: i64,
    /// The start of the open transaction.
    pub started: Option<i64>,
    pub partitions: Vec<TransactionPartition>,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct TransactionPartition {
    pub topic: String,
    pub partition: i32,
}

/// A request to abort the open transaction that the user has seen, which the fields of its
/// [`Transaction`] identify. It fails with HTTP 409 if that transaction has ended.
#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct AbortTransaction {
    pub transactional_id: String,
    pub producer_id: Int64,
    pub producer_epoch: i16,
    pub started: i64,
}
