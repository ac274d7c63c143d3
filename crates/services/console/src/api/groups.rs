//! The routes and types of the console's HTTP API for listing, describing and deleting groups, and
//! for resetting their offsets.
//!
//! | Route | Request | Response |
//! | --- | --- | --- |
//! | `GET /groups` | | [`GroupSummary`]`[]`, furthest behind first |
//! | `GET /group` | query [`GroupQuery`] | [`Group`] |
//! | `DELETE /group` | query [`GroupQuery`] | |
//! | `GET /group/history` | query [`GroupQuery`] and [`HistoryQuery`](super::HistoryQuery) | [`Chart`](super::Chart): `lag`, `lag_ms`, `records_read` (per second) |
//! | `POST /group/reset-preview` | query [`GroupQuery`], [`ResetRequest`]; changes nothing | [`ResetPlan`] |
//! | `PUT /group/offsets` | query [`GroupQuery`], [`SetOffsets`] | [`SetOffsets`]: send it to undo |

use serde::{Deserialize, Serialize};

use super::{ApiError, Int64, MissingAcl};

#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct GroupQuery {
    pub id: String,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct GroupSummary {
    pub id: String,
    /// `classic`, `consumer`, `share` or `streams`; for a classic group of another protocol its
    /// name, such as `connect`.
    pub kind: String,
    /// Such as `Stable` or `Empty`.
    pub state: String,
    pub members: usize,
    pub topics: Vec<String>,
    /// Offsets left to read; 0 where only transaction markers remain. `null` without committed
    /// offsets, or if it is unknown.
    pub lag: Option<i64>,
    /// What is known of the lag, if some partitions leave it unknown.
    pub partial_lag: Option<PartialLag>,
    /// The age of the oldest unread record.
    pub lag_ms: Option<i64>,
    pub pace: Pace,
    /// The lag over the last hour.
    pub sparkline: Vec<Option<f64>>,
    pub error: Option<ApiError>,
}

impl GroupSummary {
    /// The lag, or else its known part.
    pub(crate) fn least_lag(&self) -> Option<i64> {
        self.lag.or(self.partial_lag.map(|it| it.at_least))
    }

    /// Whether a failure hides some of the group's lag.
    pub(crate) fn is_unavailable(&self) -> bool {
        self.error.is_some() || self.partial_lag.is_some_and(|it| it.unavailable > 0)
    }
}

#[derive(Clone, Copy, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct PartialLag {
    /// The sum over the other partitions.
    pub at_least: i64,
    /// The number of partitions whose offsets cannot be read, as during an outage.
    pub unavailable: usize,
    /// The number of partitions with records, but without a committed offset.
    pub uncommitted: usize,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Pace {
    CaughtUp,
    /// The group is catching up. `eta_ms` is the estimated time until its slowest partition has no
    /// lag.
    CatchingUp {
        eta_ms: i64,
    },
    /// The group consumes about as fast as records arrive.
    Steady,
    FallingBehind,
    /// The group has members, but its committed offset in this partition has not advanced although
    /// there is lag. `offset` is the next record to read.
    Stuck {
        since: i64,
        topic: String,
        partition: i32,
        offset: Int64,
    },
    NoMembers,
    /// The lag is unknown, or there are too few samples yet.
    Unknown,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Group {
    pub summary: GroupSummary,
    pub coordinator: Option<i32>,
    pub assignor: String,
    pub members: Vec<Member>,
    pub partitions: Vec<GroupPartition>,
    /// The group's rebalances, newest first. `null` if the cluster does not report them, which is
    /// the case for Apache Kafka.
    pub rebalances: Option<Vec<Rebalance>>,
    /// Which of the permissions `READ` and `DELETE` the caller lacks on the group.
    pub denied: Vec<MissingAcl>,
    /// The last reset through this console, until the group's offsets change again.
    pub last_reset: Option<LastReset>,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct LastReset {
    pub time: i64,
    pub user: Option<String>,
    pub undo: SetOffsets,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Member {
    pub id: String,
    pub instance_id: Option<String>,
    pub client_id: String,
    pub host: String,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct GroupPartition {
    pub topic: String,
    pub partition: i32,
    /// The id of the group member to which the partition is assigned, if any.
    pub member: Option<String>,
    /// The next offset to read.
    pub committed: Option<Int64>,
    pub end_offset: Option<Int64>,
    pub lag: Option<i64>,
    pub lag_ms: Option<i64>,
    pub stuck_since: Option<i64>,
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Rebalance {
    pub time: i64,
    pub reason: String,
}

#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS), ts(optional_fields))]
pub struct ResetRequest {
    pub target: ResetTarget,
    /// The topic whose offsets are reset. By default, all topics for which the group has committed
    /// offsets.
    pub topic: Option<String>,
    /// The partitions of `topic` whose offsets are reset; all of them by default.
    pub partitions: Option<Vec<i32>>,
}

#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum ResetTarget {
    Start,
    End,
    Time { time: i64 },
    Shift { by: Int64 },
    Offset { offset: Int64 },
}

#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ResetPlan {
    /// The number of members in the group. Its offsets can be reset only while this is 0.
    pub members: usize,
    pub changes: Vec<OffsetChange>,
    /// The number of offsets that the group would consume again after the reset, summed over all
    /// partitions.
    pub reads_again: i64,
    pub skips: i64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct OffsetChange {
    pub topic: String,
    pub partition: i32,
    /// The committed offset before the change; `null` if there is none.
    pub old: Option<Int64>,
    pub new: Option<Int64>,
}

/// A request to apply the `changes` of an offset reset plan. It fails with HTTP 409 if the group
/// has members, or if a committed offset no longer equals the plan's `old` value.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SetOffsets {
    pub changes: Vec<OffsetChange>,
}
