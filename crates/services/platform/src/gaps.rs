//! The gaps of a connector in the REST API: stored reports that a topic or a destination may differ
//! from its source.

use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "UPPERCASE")]
pub enum GapState {
    #[default]
    Open,
    /// The gap is still open, and its repair is requested or running.
    Repairing,
    Acknowledged,
    Repaired,
}

/// A report that a connector's topic or destination may differ from its source.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ConnectorGap {
    pub id: String,
    pub state: GapState,
    /// `table`, `topic`, `resource` or `connector`.
    pub subject_type: String,
    /// The name of the table, topic or resource.
    pub subject: String,
    /// A short code for the cause.
    pub kind: String,
    pub cause: String,
    pub remedy: String,
    /// Where the latest occurrence is in the source; empty for a lasting condition.
    pub position: String,
    pub first_position: String,
    pub occurrences: u64,
    pub opened_ms: i64,
    /// Identifies the latest occurrence.
    pub revision: i64,
    /// Whether a repair can be requested.
    pub is_repairable: bool,
    /// Why the last repair has failed.
    pub repair_error: Option<String>,
    /// What the last repair has written.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(skip))]
    pub repair_summary: Option<String>,
}

impl ConnectorGap {
    pub fn is_open(&self) -> bool {
        matches!(self.state, GapState::Open | GapState::Repairing)
    }
}

/// A gap that was repaired or acknowledged. A view that lags can still be at a state from its time.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct EndedGap {
    pub subject_type: String,
    pub subject: String,
    pub revision: i64,
}

/// The response of `GET /connectors/NAME/gaps`, which includes the gaps that have ended.
#[derive(Debug, Serialize, Deserialize)]
pub struct GapList {
    pub gaps: Vec<ConnectorGap>,
}
