//! The console API's request and response types for previewing and resending dead-letter records,
//! as `headwater redrive` does.
//!
//! | Route | Request | Response |
//! | --- | --- | --- |
//! | `POST /topics/{topic}/dead-letters` | [`RedriveRequest`]; writes nothing | a stream of [`RedriveEvent`] |
//! | `POST /topics/{topic}/redrive` | [`RedriveRequest`] | a stream of [`RedriveEvent`]; closing it stops after the current transaction |

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{ApiError, Int64};

/// A request to redrive dead letters. Its fields correspond to the `headwater redrive` options of
/// the same names.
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
    /// A search-and-replace edit to apply to each resent record: the text to find, and its
    /// replacement.
    pub replace: Option<(String, String)>,
    /// The edits to apply to each record before it is resent: `PATH=TEXT` sets the field at that
    /// path, and `PATH` alone removes it.
    pub edits: Option<Vec<String>>,
    pub keep_timestamps: Option<bool>,
    pub rate: Option<u32>,
    /// The end offsets, by partition, that an earlier preview returned. They keep the redrive from
    /// resending dead-letter records that the preview did not count.
    pub end_offsets: Option<BTreeMap<i32, Int64>>,
}

/// An event that is streamed to the browser while dead-letter records are resent. The last event is
/// `end` or `error`.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum RedriveEvent {
    /// A progress update for a running redrive, sent at most five times per second.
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
    /// The dead letters grouped by failure cause, including both those selected for resending and
    /// those skipped.
    pub causes: Vec<DeadLetterCause>,
    pub skipped: Vec<SkippedLetters>,
    pub targets: Vec<RedriveTarget>,
    pub warnings: Vec<String>,
    /// An example of the requested edit: the first value that it changes, before and after the
    /// change.
    pub edit_example: Option<(String, String)>,
    /// Whether all dead letters were examined. False if a preview reached the time limit
    /// `scan.max.ms`, or if the services are shutting down.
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
    /// Why the dead letters were skipped, such as `failed_again`. The names are the same as in the
    /// JSON output of the `redrive` command.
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
    /// Whether the target topic is compacted; null if the user may not read its settings.
    pub is_compacted: Option<bool>,
}
