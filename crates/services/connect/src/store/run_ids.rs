//! The records that store the run ids of a source's change events, among the source offsets:
//! `["",{"type":"run","connector":NAME,"id":RUN_ID}]`, with an empty object as the value.
//!
//! They prove to a repair that this connector has written a record, even if all rows of that run are
//! gone, as after a dropped partition.

use std::collections::{BTreeMap, BTreeSet};

use headwater_client::shared::LogEntry;
use headwater_connector_api::Fields;

use super::gap_records::key;

pub(super) const RECORD_TYPE: &str = "run";
/// The most ids of one connector. An id begins with its time, so the oldest ones sort first.
const MAX_RUNS: usize = 1000;

#[derive(Default)]
pub(super) struct RunIds(BTreeMap<String, BTreeSet<String>>);

impl RunIds {
    /// Applies a record of the type [`RECORD_TYPE`]. Returns `None` if it is malformed.
    pub(super) fn apply(&mut self, key: &Fields, value: Option<&[u8]>) -> Option<()> {
        let ids = self.0.entry(key.text("connector")?.to_owned()).or_default();
        let id = key.text("id")?;
        match value {
            Some(_) => ids.insert(id.to_owned()),
            None => ids.remove(id),
        };
        Some(())
    }

    pub(super) fn of(&self, connector: &str) -> BTreeSet<String> {
        self.0.get(connector).cloned().unwrap_or_default()
    }

    /// The records that add an id, and delete the oldest ones beyond [`MAX_RUNS`].
    pub(super) fn additions(&self, connector: &str, id: &str) -> Vec<LogEntry> {
        let mut entries = self.deletions(connector, MAX_RUNS - 1);
        entries.push(LogEntry::put(key(RECORD_TYPE, connector, id), "{}"));
        entries
    }

    /// The records that delete all but the newest `kept` ids.
    pub(super) fn deletions(&self, connector: &str, kept: usize) -> Vec<LogEntry> {
        let oldest = self.of(connector).into_iter().rev().skip(kept);
        oldest.map(|id| LogEntry::delete(key(RECORD_TYPE, connector, &id))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_stored_format_is_read_and_written() {
        let key = r#"["",{"type":"run","connector":"shop","id":"01"}]"#;
        let (_, fields): (String, serde_json::Value) = serde_json::from_str(key).expect("a key");

        let mut ids = RunIds::default();
        assert_eq!(ids.additions("shop", "01")[0].key, key.as_bytes());
        ids.apply(&Fields::from_json(&fields).expect("an object"), Some(b"{}"));
        assert!(ids.of("shop").contains("01"));
        assert_eq!([0, 1].map(|kept| ids.deletions("shop", kept).len()), [1, 0]);
    }
}
