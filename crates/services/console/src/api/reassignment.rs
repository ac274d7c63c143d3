//! Moving a topic's replicas, and changing its replication factor.
//!
//! | Route | Request | Response |
//! | --- | --- | --- |
//! | `GET /topics/{topic}/reassignment` | | the [`ReplicaChange`]s in progress |
//! | `POST /topics/{topic}/reassignment-preview` | [`ReassignmentTarget`]; changes nothing | [`ReplicaChange`]`[]` |
//! | `PUT /topics/{topic}/reassignment` | [`ReplicaChange`]`[]`; 409 if a partition no longer has the `old` replicas | |
//! | `DELETE /topics/{topic}/reassignment` | cancels those in progress | |

use serde::{Deserialize, Serialize};

#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ReassignmentTarget {
    pub brokers: Vec<i32>,
    pub replication_factor: usize,
}

/// A partition's replica lists before and after a reassignment. The first replica of a list is the
/// preferred leader.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ReplicaChange {
    pub partition: i32,
    pub old: Vec<i32>,
    pub new: Vec<i32>,
}
