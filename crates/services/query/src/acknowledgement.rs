//! The damage of a persistent query that a user has accepted, so that it raises no alarm.
//!
//! It is a record of the catalog topic, but no command, so a server of an earlier release skips it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::warnings::QueryWarning;

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Acknowledgement {
    /// The query's application, whose name is never reused.
    pub acknowledged: String,
    pub user: String,
    /// The time of the last accepted occurrence of a counted warning.
    until_ms: Option<i64>,
    /// The messages of the other warnings, each with its [`QueryWarning::incident`].
    incidents: BTreeMap<String, i64>,
}

impl Acknowledgement {
    pub(crate) fn add(&mut self, warning: &QueryWarning) {
        self.until_ms = self.until_ms.max(warning.latest_ms);
        if warning.latest_ms.is_none() {
            self.incidents.insert(warning.message.clone(), warning.incident);
        }
    }

    pub(crate) fn covers(&self, warning: &QueryWarning) -> bool {
        match warning.latest_ms {
            Some(_) => warning.latest_ms <= self.until_ms,
            None => self.incidents.get(&warning.message) == Some(&warning.incident),
        }
    }
}

#[cfg(test)]
mod tests {
    use headwater_sql::WarningCode;

    use super::*;

    #[test]
    fn a_stored_acknowledgement_covers_no_later_damage() {
        let stored = r#"{"acknowledged":"1-Q","user":"ann","untilMs":7,"incidents":{"Lost.":3}}"#;
        let acknowledgement: Acknowledgement = serde_json::from_str(stored).expect("valid");
        let covers = |latest_ms, incident| {
            let warning = WarningCode::InputLost.with("Lost.").into();
            acknowledgement.covers(&QueryWarning { latest_ms, incident, ..warning })
        };

        assert!(covers(Some(7), 0) && covers(None, 3));
        assert!(!covers(Some(8), 0) && !covers(None, 4));
    }
}
