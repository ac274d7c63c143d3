//! JSON request and response types of the SQL service's endpoints that are not part of ksqlDB's
//! API. The SQL shell and the console use them.
//!
//! | Route | Request | Response |
//! | --- | --- | --- |
//! | `POST /script` | [`Statements`] | one line for each [`ScriptEvent`] or row |
//! | `GET /names` | | [`Names`] |
//! | `GET /queries` | | [`RunningQuery`]`[]` |
//! | `GET /owned-topics` | | [`OwnedTopic`]`[]` |

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use serde_json::{Map, Value};

/// The request body of `/ksql`, `/query`, `/query-stream` and `/script`. ksqlDB's
/// `commandSequenceNumber` field is ignored, because every statement already waits until all
/// acknowledged catalog changes are applied.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct Statements {
    #[serde(alias = "ksql")]
    pub sql: String,
    #[cfg_attr(test, ts(optional, type = "Record<string, unknown>"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub properties: Option<Map<String, Value>>,
    #[cfg_attr(test, ts(optional, type = "Record<string, unknown>"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub streams_properties: Option<Map<String, Value>>,
    #[cfg_attr(test, ts(optional, type = "Record<string, unknown>"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub session_variables: Option<Map<String, Value>>,
}

/// The properties and variables of a SQL session, as changed by SET and DEFINE statements.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct SessionState {
    pub properties: BTreeMap<String, String>,
    pub session_variables: BTreeMap<String, String>,
}

/// An event in the line-delimited JSON response to a SQL script. The response's other lines are
/// result rows, which are JSON arrays, and empty keep-alive lines.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub enum ScriptEvent {
    Message(String),
    /// Starts a query result and describes its columns. If `live` is set, rows keep arriving until
    /// the query reaches its LIMIT.
    Header {
        columns: Vec<ColumnInfo>,
        live: bool,
    },
    /// A row that was deleted from a table.
    Tombstone(#[cfg_attr(test, ts(type = "unknown[]"))] Vec<Box<RawValue>>),
    /// Reports a query's progress: the number of offsets read so far, and the total to scan.
    Progress {
        read: u64,
        total: u64,
    },
    /// Marks the end of one result in a SQL script's output.
    End(String),
    /// The SQL session's `properties` and `sessionVariables`, which the client should send with its
    /// next request.
    Session(SessionState),
    /// The final event of a SQL script that failed. `line` is the error's line in the script,
    /// counted from 1.
    Error {
        message: String,
        line: Option<usize>,
    },
    /// The final event, sent when the SQL script has completed successfully.
    Done(bool),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ColumnInfo {
    pub name: String,
    #[serde(rename = "type")]
    pub sql_type: String,
}

/// The names that a SQL editor offers for auto-completion, already quoted where SQL requires it.
#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Names {
    pub sources: Vec<SourceNames>,
    pub topics: Vec<String>,
    pub queries: Vec<String>,
    pub functions: Vec<String>,
    pub keywords: Vec<String>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(default)]
pub struct SourceNames {
    pub name: String,
    pub columns: Vec<String>,
    /// The type of each column.
    pub types: Vec<String>,
    /// `STREAM`, `TABLE` or `VIEW`.
    pub kind: String,
}

/// A topic that only a source or a materialized view may change.
#[derive(Debug, Serialize, Deserialize)]
pub struct OwnedTopic {
    pub topic: String,
    /// Sentences that name the owner, and the statement that removes the topic.
    pub explanation: String,
}

/// A persistent query.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct RunningQuery {
    pub id: String,
    pub statement: String,
    /// The query's state on this server.
    #[cfg_attr(test, ts(type = "'RUNNING' | 'PAUSED' | 'ERROR'"))]
    pub state: QueryState,
    pub error: Option<String>,
    pub created_by: String,
    pub group: String,
    pub source_topics: Vec<String>,
    pub sink_topic: Option<String>,
    /// The materialized view that the query maintains, quoted where SQL requires it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub view: Option<String>,
    /// The lag of the query's consumer group on its source topics, in offsets.
    pub lag: Option<i64>,
    /// The number of records that the query has skipped because it could not process them, summed
    /// over all servers.
    pub skipped_records: Option<u64>,
    pub guarantee: &'static str,
    /// Set for the query of a materialized view.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(optional))]
    pub freshness: Option<Freshness>,
    /// Set for a query of an earlier release whose statement would compute other values today.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, ts(skip))]
    pub outdated: Option<OutdatedQuery>,
}

#[derive(Debug, Serialize, serde::Deserialize)]
pub struct OutdatedQuery {
    /// The former rules that apply to the query.
    pub rules: String,
    /// The statements that give it the present rules.
    pub replacement: String,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum QueryState {
    #[default]
    Running,
    Paused,
    Error,
}

/// Whether a materialized view follows its inputs. It is derived from all the queries and sources
/// from which the view is computed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Freshness {
    pub state: FreshnessState,
    /// Why the view is not current, or which of its sources is not checked.
    pub cause: Option<String>,
    /// The view has everything that its databases had committed this long ago. It is absent if that
    /// is unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub age_ms: Option<i64>,
}

impl std::fmt::Display for Freshness {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.state.name())?;
        self.cause.iter().try_for_each(|cause| write!(f, ". {cause}"))
    }
}

/// The states are ordered from the best to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "UPPERCASE")]
pub enum FreshnessState {
    Current,
    /// The view lacks changes, and is expected to get them.
    Behind,
    /// The view has not had a complete result yet.
    Building,
    /// The view misses changes until a query or source runs again.
    Stopped,
}

impl FreshnessState {
    pub fn name(self) -> &'static str {
        match self {
            FreshnessState::Current => "CURRENT",
            FreshnessState::Behind => "BEHIND",
            FreshnessState::Building => "BUILDING",
            FreshnessState::Stopped => "STOPPED",
        }
    }
}
