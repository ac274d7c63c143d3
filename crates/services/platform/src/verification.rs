//! The REST API's progress and result types for verifying a connector's tables against their
//! topics. They include row keys and column names, but no other column values.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

const MAX_NOTES: usize = 1000;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum State {
    #[default]
    Running,
    Completed,
    Failed,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Report {
    pub state: State,
    pub repair: bool,
    pub step: String,
    pub rows_read: u64,
    pub records_read: u64,
    /// The key counts for each topic of a source or table of a sink.
    pub destinations: BTreeMap<String, Counts>,
    /// The first few differences of each topic or table.
    pub differences: Vec<Difference>,
    /// Notes for the user on data that the verification did not compare or did not repair.
    pub notes: Vec<String>,
    /// The number of notes about data that was not compared, other than keys that were changing.
    #[serde(default)]
    pub omissions: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

/// The number of keys with each outcome of the comparison.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counts {
    pub equal: u64,
    pub missing: u64,
    pub extra: u64,
    pub different: u64,
    pub not_compared: u64,
    /// How many of the keys that were not compared had a change in transit.
    #[serde(default)]
    pub changing: u64,
    pub repaired: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Difference {
    pub destination: String,
    pub kind: Kind,
    pub key: String,
    pub columns: Vec<String>,
}

/// How a key in the destination differs from the source in a connector verification: it is missing,
/// is extra, or has a different value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    Missing,
    Extra,
    Different,
}

impl std::fmt::Display for Kind {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.serialize(f)
    }
}

impl Report {
    pub fn fail(&mut self, error: String) {
        self.state = State::Failed;
        self.error = Some(error);
    }

    /// Notes data that was not compared, so that the verification does not succeed.
    pub fn omit(&mut self, text: String) {
        self.omissions += 1;
        self.note(text);
    }

    pub fn note(&mut self, text: String) {
        if self.notes.len() < MAX_NOTES {
            self.notes.push(text);
        } else if self.notes.len() == MAX_NOTES {
            self.notes.push("Further notes are omitted.".to_owned());
        }
    }
}
