//! JSON request and response types of the SQL service's endpoints that are not part of ksqlDB's API. The SQL shell and the console use
//! them.
//!
//! | Route | Request | Response |
//! | --- | --- | --- |
//! | `POST /script` | [`Statements`] | one line for each [`ScriptEvent`] or row |
//! | `GET /names` | | [`Names`] |
//! | `GET /queries` | | [`RunningQuery`]`[]` |

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use serde_json::{Map, Value};

/// The request of `/ksql`, `/query`, `/query-stream` and `/script`. A `commandSequenceNumber` is ignored, because every statement
/// waits for all acknowledged commands.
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

/// The values that SET and DEFINE have changed.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct SessionState {
    pub properties: BTreeMap<String, String>,
    pub session_variables: BTreeMap<String, String>,
}

/// A line of a script's response. A row is a JSON array instead, and an empty line keeps the connection open.
#[derive(Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub enum ScriptEvent {
    Message(String),
    /// Starts a result. A live one ends only at its LIMIT.
    Header {
        columns: Vec<ColumnInfo>,
        live: bool,
    },
    /// A row that was deleted from a table.
    Tombstone(#[cfg_attr(test, ts(type = "unknown[]"))] Vec<Box<RawValue>>),
    /// In offsets of the scanned partitions.
    Progress {
        read: u64,
        total: u64,
    },
    /// Ends a result.
    End(String),
    /// The `properties` and `sessionVariables` for the next request.
    Session(SessionState),
    /// The last line after a failure. `line` counts from 1.
    Error {
        message: String,
        line: Option<usize>,
    },
    /// The last line after a success.
    Done(bool),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct ColumnInfo {
    pub name: String,
    #[serde(rename = "type")]
    pub sql_type: String,
}

/// What an editor completes, quoted where a statement needs it.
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
    /// `STREAM` or `TABLE`.
    pub kind: String,
}

/// A persistent query.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "camelCase")]
pub struct RunningQuery {
    pub id: String,
    pub statement: String,
    /// On this server.
    #[cfg_attr(test, ts(type = "'RUNNING' | 'PAUSED' | 'ERROR'"))]
    pub state: &'static str,
    pub error: Option<String>,
    pub created_by: String,
    pub group: String,
    pub source_topics: Vec<String>,
    pub sink_topic: Option<String>,
    /// Offsets of the source topics after the group's committed ones.
    pub lag: Option<i64>,
    /// The records that it could not use, on all servers.
    pub skipped_records: Option<u64>,
    pub guarantee: &'static str,
}
