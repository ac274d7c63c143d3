//! What keeps the results of a query of streams from being complete: the records that its inputs had
//! at its creation, and a record at which it has stopped.
//!
//! A restarted server, or another one, could not tell either from an ordinary lag. So each
//! [`Progress`] is a record of the catalog topic, but no command.

use std::collections::{BTreeMap, BTreeSet};

use headwater_host::platform::RecordLocation;
use serde::{Deserialize, Serialize};

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Stop {
    pub application: String,
    /// `None` if no single record of an input is the cause.
    pub record: Option<RecordLocation>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Progress {
    /// The query with this application has computed its backlog.
    PassedBacklog(String),
    Stopped(Stop),
    PassedStop(Stop),
}

/// Both parts are by application.
#[derive(Clone, Default)]
pub(crate) struct Unfinished {
    pub backlogs: BTreeSet<String>,
    pub stops: BTreeMap<String, Stop>,
}

impl Progress {
    /// Compaction keeps the last record of each kind for a query.
    pub(super) fn key(&self) -> String {
        match self {
            Progress::PassedBacklog(application) => format!("passed-backlog-{application}"),
            Progress::Stopped(stop) => format!("stopped-{}", stop.application),
            Progress::PassedStop(stop) => format!("passed-stop-{}", stop.application),
        }
    }
}

impl Unfinished {
    pub(crate) fn has(&self, application: &str) -> bool {
        self.backlogs.contains(application) || self.stops.contains_key(application)
    }

    pub(super) fn apply(&mut self, progress: Progress) {
        match progress {
            Progress::PassedBacklog(application) => _ = self.backlogs.remove(&application),
            Progress::Stopped(stop) => _ = self.stops.insert(stop.application.clone(), stop),
            Progress::PassedStop(passed) => self.stops.retain(|_, stop| *stop != passed),
        }
    }

    pub(super) fn forget(&mut self, application: &str) {
        self.backlogs.remove(application);
        self.stops.remove(application);
    }
}
