//! What each kind of a source's gap says about its tables, which limits what its repair may write.

use headwater_connector_api::gaps::{Gap, GapSubject};
use headwater_connector_api::tables::{ALTERED, KEYS_MOVED, RENAMED};

pub(crate) const TOPIC_RECREATED: &str = "topic-recreated";
pub(crate) const TRUNCATED: &str = "truncated";
/// A truncate event that the settings ask for, but that a compacted topic cannot hold.
pub(crate) const UNSENT_TRUNCATE: &str = "unsent-truncate";

/// The changes that may have no events.
#[derive(Clone, Copy)]
pub(crate) struct Losses {
    pub inserts: bool,
    pub updates: bool,
    pub deletes: bool,
}

impl Losses {
    pub(crate) fn of(gap: &Gap) -> Self {
        let (inserts, updates, deletes) = match gap.kind.as_str() {
            ALTERED => (false, true, false),
            TRUNCATED | UNSENT_TRUNCATE => (false, false, true),
            // DDL can also give a table's keys other values, whereas a topic only moves them.
            KEYS_MOVED => (false, false, matches!(gap.subject, GapSubject::Table(_))),
            TOPIC_RECREATED | RENAMED | "late-table" | "abandoned-snapshot" => (true, true, false),
            _ => (true, true, true),
        };
        Self { inserts, updates, deletes }
    }
}
