//! The request and response types of the console's HTTP API for topics.
//!
//! | Route | Request | Response |
//! | --- | --- | --- |
//! | `GET /topics` | | [`TopicName`]`[]`, sorted |
//! | `POST /topic-stats` | [`TopicStatsRequest`]; changes nothing | [`TopicStats`]`[]` |
//! | `POST /topics` | [`CreateTopic`] | |
//! | `GET /topics/{topic}` | | [`Topic`] |
//! | `DELETE /topics/{topic}` | | |
//! | `POST /topics/{topic}/partitions` | [`AddPartitions`] | |
//! | `POST /topics/{topic}/empty` | [`EmptyTopic`] | |
//! | `GET /topics/{topic}/settings` | | [`Setting`](super::Setting)`[]` |
//! | `PATCH /topics/{topic}/settings` | [`SettingChanges`](super::SettingChanges) | |
//! | `GET /topics/{topic}/groups` | | [`TopicGroup`]`[]` |
//! | `GET /topics/{topic}/producers` | | [`Producer`]`[]` |
//! | `GET /topics/{topic}/history` | query [`HistoryQuery`](super::HistoryQuery) | [`Chart`](super::Chart): `records_in` (per second), `size_bytes` |

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{ApiError, GroupPartition, GroupSummary, Int64, MissingAcl};

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct TopicName {
    pub name: String,
    /// Whether the topic is one of Kafka's internal topics or has a name that begins with `_`.
    pub internal: bool,
    pub partitions: usize,
    pub replication_factor: usize,
    pub offline_partitions: usize,
    pub under_replicated_partitions: usize,
}

#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct TopicStatsRequest {
    /// The names of the topics for which statistics are requested; at most 1,000.
    pub names: Vec<String>,
}

/// A topic's statistics. A value is `null` if it is unknown or the caller is not authorized to see
/// it.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct TopicStats {
    pub name: String,
    /// The record count, estimated as end offsets minus start offsets. It therefore includes
    /// transaction markers and records that compaction has removed.
    pub records: Option<i64>,
    /// The topic's size in bytes, counting one replica of each partition.
    pub size_bytes: Option<i64>,
    /// Records per second.
    pub rate: Option<f64>,
    /// The topic's rate of produced records over the last hour, as points for a small chart.
    pub sparkline: Vec<Option<f64>>,
    /// The largest record timestamp.
    pub last_write: Option<i64>,
    /// The topic's retention time in milliseconds; -1 means unlimited.
    pub retention_ms: Option<i64>,
    pub compacted: bool,
    /// Whether the topic's records can be deleted on request. False if `cleanup.policy` is only
    /// `compact`.
    pub can_be_emptied: bool,
    /// The topic's `headwater.delete.protection`; `null` also if the brokers have no such setting.
    pub is_protected: Option<bool>,
    /// The topic's `headwater.key.versions`; `null` if its settings cannot be read.
    pub has_key_versions: Option<bool>,
    /// The groups that have committed offsets for this topic, largest lag first.
    pub readers: Vec<Reader>,
    /// False if some groups could not be listed or described, so that `readers` may lack some.
    pub has_all_readers: bool,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Reader {
    pub group: String,
    /// `null` if it is unknown.
    pub lag: Option<i64>,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Topic {
    pub name: String,
    pub id: String,
    pub internal: bool,
    pub stats: TopicStats,
    pub partitions: Vec<Partition>,
    /// The operations on the topic that the caller lacks, of `READ`, `WRITE`, `DELETE`, `ALTER`,
    /// `DESCRIBE_CONFIGS` and `ALTER_CONFIGS`.
    pub denied: Vec<MissingAcl>,
    /// Present if the topic is tiered and the caller may describe the cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub tiers: Option<TopicTiers>,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct TopicTiers {
    pub partitions: Vec<PartitionTiers>,
    pub problems: Vec<String>,
}

/// A partition's tiered storage statistics, as reported by its leader. Unknown values are `null`.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct PartitionTiers {
    pub partition: i32,
    pub local_start_offset: Option<Int64>,
    pub remote_bytes: Option<u64>,
    pub copy_lag_bytes: Option<u64>,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Partition {
    pub partition: i32,
    pub leader: Option<i32>,
    pub replicas: Vec<i32>,
    pub isr: Vec<i32>,
    pub start_offset: Option<Int64>,
    pub end_offset: Option<Int64>,
    pub size_bytes: Option<i64>,
    pub error: Option<ApiError>,
}

#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS), ts(optional_fields))]
pub struct CreateTopic {
    pub name: String,
    /// The partition count of the new topic. If absent, the broker's default is used.
    pub partitions: Option<i32>,
    pub replication_factor: Option<i16>,
    pub settings: Option<BTreeMap<String, String>>,
    pub validate_only: Option<bool>,
}

#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct AddPartitions {
    /// The number of partitions afterwards.
    pub total: i32,
}

/// A request to delete all records of a topic, or of some of its partitions.
#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS), ts(optional_fields))]
pub struct EmptyTopic {
    /// The partitions whose records are deleted; all of the topic's partitions if absent.
    pub partitions: Option<Vec<i32>>,
}

/// A consumer group that reads the topic. The figures in its summary cover only this topic's
/// partitions.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct TopicGroup {
    pub summary: GroupSummary,
    pub partitions: Vec<GroupPartition>,
}

/// An idempotent or transactional producer that the partitions remember.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Producer {
    pub producer_id: Int64,
    pub epoch: i32,
    pub transactional_id: Option<String>,
    pub last_write: i64,
    pub partitions: Vec<i32>,
    pub open_transactions: Vec<OpenTransaction>,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct OpenTransaction {
    pub partition: i32,
    pub start_offset: Int64,
}
