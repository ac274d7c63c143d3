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

#[cfg(test)]
mod tests {
    use crate::catalog::State;

    #[test]
    fn a_stored_stop_ends_only_with_its_own_record() {
        let stop = |kind: &str, offset: i64| {
            let record = format!(r#"{{"topic":"s","partition":0,"offset":"{offset}"}}"#);
            format!(r#"{{"{kind}":{{"application":"1-Q","record":{record}}}}}"#)
        };
        let mut state = State::default();
        state.unfinished.backlogs.insert("1-Q".to_owned());

        for (record, is_unfinished) in [
            (r#"{"passedBacklog":"1-Q"}"#.to_owned(), false),
            (stop("stopped", 7), true),
            (stop("passedStop", 3), true),
            (stop("passedStop", 7), false),
        ] {
            state.apply(record.as_bytes());
            assert_eq!(state.unfinished.has("1-Q"), is_unfinished, "{record}");
        }
    }
}
