//! The damage of a persistent query that a user has accepted, so that it raises no alarm.
//!
//! It is a record of the catalog topic, but no command.

use std::collections::BTreeMap;

use headwater_streams::topology::CommittedWarning;
use serde::{Deserialize, Serialize};

use crate::diagnostics::warnings::QueryWarning;

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Acknowledgement {
    /// The query's application, whose name is never reused.
    pub acknowledged: String,
    pub user: String,
    /// The time of the last accepted occurrence of each counted warning, by its stored message.
    #[serde(default)]
    occurrences: BTreeMap<String, i64>,
    /// The messages of the other warnings, each with its [`QueryWarning::incident`].
    incidents: BTreeMap<String, i64>,
}

impl Acknowledgement {
    pub(crate) fn add(&mut self, warning: &QueryWarning) {
        match warning.latest_ms {
            Some(ms) => self.occurrences.insert(CommittedWarning::shorten(&warning.message), ms),
            None => self.incidents.insert(warning.message.clone(), warning.incident),
        };
    }

    pub(crate) fn covers(&self, warning: &QueryWarning) -> bool {
        match warning.latest_ms {
            Some(ms) => {
                self.occurrences.get(&CommittedWarning::shorten(&warning.message)) >= Some(&ms)
            }
            None => self.incidents.get(&warning.message) == Some(&warning.incident),
        }
    }
}

#[cfg(test)]
mod tests {
    use headwater_sql::WarningCode;

    use super::*;

    #[test]
    fn a_stored_acknowledgement_covers_no_later_or_other_damage() {
        let stored = r#"{"acknowledged":"1-Q","user":"ann",
            "occurrences":{"Lost.":7},"incidents":{"Lost.":3}}"#;
        let acknowledgement: Acknowledgement = serde_json::from_str(stored).expect("valid");
        let covers = |latest_ms, incident| {
            let warning = WarningCode::InputLost.with("Lost.").into();
            acknowledgement.covers(&QueryWarning { latest_ms, incident, ..warning })
        };

        assert!(covers(Some(7), 0) && covers(None, 3));
        assert!(!covers(Some(8), 0) && !covers(None, 4));

        let other = WarningCode::IntegerOverflow.with("Wrong.").into();
        assert!(!acknowledgement.covers(&QueryWarning { latest_ms: Some(6), ..other }));
    }
}
