//! The bodies with which `headwater apply` has the SQL service compare scripts with its catalog.
//! The types that can hold a password do not implement `Debug`.
//!
//! | Route | Request | Response |
//! | --- | --- | --- |
//! | `POST /definition/plan` | [`Scripts`] | a [`Step`] for each statement that is not in the catalog as it is written |
//! | `POST /definition/apply` | [`ApplyStatement`] | the statement's warnings |
//! | `GET /definition` | | [`Export`] |

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Scripts {
    /// The texts, which run in this order and in one session.
    pub scripts: Vec<String>,
    pub variables: BTreeMap<String, String>,
    /// The topics that are created or get partitions before the scripts run.
    pub topics: BTreeMap<String, TopicSize>,
    /// The subjects that get a new version before the scripts run.
    pub subjects: BTreeSet<String>,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct TopicSize {
    pub partitions: i32,
    pub replicas: i16,
}

#[derive(Serialize, Deserialize)]
pub struct ApplyStatement {
    pub definition: Scripts,
    /// The [`Step::statement`] to carry out. It is compared again first.
    pub statement: usize,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Step {
    /// The statement's index among those of all scripts.
    pub statement: usize,
    /// The index of its script.
    pub script: usize,
    pub line: usize,
    pub verdict: Verdict,
    /// The change in words, or why the statement is blocked.
    pub text: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Verdict {
    /// The statement creates or replaces something.
    Change,
    /// Likewise, but it can be planned only after an earlier change.
    Unchecked,
    /// The view is being replaced with this definition.
    Replacing,
    /// The source or sink has this definition, but has failed.
    Failed,
    Blocked,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Export {
    /// The statements that create the catalog's objects, without credentials.
    pub script: String,
    /// The number of objects that the caller may not see.
    pub hidden: usize,
}
