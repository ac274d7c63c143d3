//! The console API's request and response types for previewing and resending dead-letter records, as `headwater redrive` does.
//!
//! | Route | Request | Response |
//! | --- | --- | --- |
//! | `POST /topics/{topic}/dead-letters` | [`RedriveRequest`]; writes nothing | a stream of [`RedriveEvent`] |
//! | `POST /topics/{topic}/redrive` | [`RedriveRequest`] | a stream of [`RedriveEvent`]; closing it stops after the current transaction |

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{ApiError, Int64};

/// The options of the command with the same names.
#[derive(Debug, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS), ts(optional_fields))]
pub struct RedriveRequest {
    pub cause: Option<String>,
    pub source: Option<String>,
    pub since: Option<i64>,
    pub until: Option<i64>,
    pub filter: Option<String>,
    pub max_redrives: Option<u32>,
    pub trust_offsets: Option<bool>,
    pub allow_duplicates: Option<bool>,
    pub to: Option<String>,
    pub ignore_source: Option<bool>,
    /// The old and the new text.
    pub replace: Option<(String, String)>,
    /// `PATH=TEXT` sets, and `PATH` removes.
    pub edits: Option<Vec<String>>,
    pub keep_timestamps: Option<bool>,
    pub rate: Option<u32>,
    /// Those of a preview, so that no letter is sent that it has not counted.
    pub end_offsets: Option<BTreeMap<i32, Int64>>,
}

/// A stream ends with `end` or `error`.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum RedriveEvent {
    /// At most five times a second.
    Progress {
        read_offsets: u64,
        total_offsets: u64,
        sent: u64,
    },
    End {
        report: DeadLetters,
    },
    Error {
        error: ApiError,
    },
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct DeadLetters {
    pub already_sent: u64,
    pub filtered_out: u64,
    pub selected: u64,
    pub sent: u64,
    /// The selected and the skipped letters.
    pub causes: Vec<DeadLetterCause>,
    pub skipped: Vec<SkippedLetters>,
    pub targets: Vec<RedriveTarget>,
    pub warnings: Vec<String>,
    /// The first edited value, before and after.
    pub edit_example: Option<(String, String)>,
    /// False if a preview reached `scan.max.ms`, or if the services stop.
    pub is_complete: bool,
    pub end_offsets: BTreeMap<i32, Int64>,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct DeadLetterCause {
    pub cause: String,
    pub source: Option<String>,
    pub message: String,
    pub letters: u64,
    pub oldest: i64,
    pub newest: i64,
}

/// The letters that are skipped for one reason, and the first of them.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct SkippedLetters {
    /// As in the command's JSON, such as `failed_again`.
    #[cfg_attr(test, ts(type = "string"))]
    pub reason: headwater_redrive::SkipReason,
    pub letters: u64,
    pub partition: i32,
    pub offset: Int64,
    pub message: String,
}

#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct RedriveTarget {
    pub topic: String,
    pub records: u64,
    /// Null if the topic's settings may not be read.
    pub is_compacted: Option<bool>,
}
