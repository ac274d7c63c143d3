//! Tracks a fingerprint of each captured table, to detect when changes may have been missed. The
//! fingerprints are stored in the source offset, so that detection also works across restarts.

use std::collections::{BTreeMap, BTreeSet};

use headwater_connector_api::provisioning::OWNER;
use md5::{Digest as _, Md5};

use super::{Fault, assess};
use crate::catalog::{TableEntry, TableId};
use crate::setup::{Setup, SetupPhase};

/// The maximum number of tables in the stored table history. Every source offset contains the
/// history, at 21 bytes per table.
pub const MAX_STORED_TABLES: usize = 1024;

/// The maximum number of table names remembered after their table is gone, in case it is created
/// again.
const MAX_ABSENT_TABLES: usize = 32;

/// A marker in the stored history for a table whose changes are currently not delivered. It
/// replaces the hash that normally identifies the table.
const INTERRUPTED: u64 = 0;
/// Stored in place of a table's identity hash if no change has been delivered since the table was
/// created.
const NEVER_DELIVERED: u64 = 1;
/// A sentinel stored instead of a table's 32-bit identity hash while no captured table has that
/// name.
const ABSENT: u64 = 1 << 32;

/// Why a table's topic may lack changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Gap {
    /// The table's changes were not published for a time.
    Interrupted,
    /// A newly created table was not in the publication at first, so its earliest changes may have
    /// been missed.
    Created,
    /// The table was replaced by another with the same name, which was published from its creation.
    Replaced,
    /// An existing table was added to the captured tables.
    Added,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct History {
    /// The highest OID of any table; 0 before the first check.
    newest_table: u32,
    /// Maps the hash of each table's name to a hash of two OIDs: the table's, and that of the
    /// catalog row that publishes it.
    identities: BTreeMap<u64, u64>,
}

impl History {
    /// Parses the table history from its source offset format, `NEWEST_TABLE,NAME:IDENTITY,…`, with
    /// all values in hexadecimal.
    pub fn parse(text: &str) -> Option<Self> {
        let mut parts = text.split(',');
        let newest_table = u32::from_str_radix(parts.next()?, 16).ok()?;
        let entry = |part: &str| {
            let (name, identity) = part.split_once(':')?;
            u64::from_str_radix(name, 16).ok().zip(u64::from_str_radix(identity, 16).ok())
        };
        Some(Self { newest_table, identities: parts.map(entry).collect::<Option<_>>()? })
    }

    /// Serializes the history for the source offset; `None` if there are too many tables.
    pub fn to_text(&self) -> Option<String> {
        let mut text = format!("{:x}", self.newest_table);
        text.extend(
            self.identities.iter().map(|(name, identity)| format!(",{name:x}:{identity:x}")),
        );
        (self.identities.len() <= MAX_STORED_TABLES).then_some(text)
    }

    pub fn is_empty(&self) -> bool {
        self.newest_table == 0
    }

    /// Returns the OIDs of the captured tables that are new to the connector, for
    /// [`Setup::new_tables`]. Call it after [`Self::observe`].
    pub fn new_tables(&self, setup: &Setup<'_>, phase: SetupPhase) -> BTreeSet<u32> {
        let is_new = |table: &&TableEntry| match self.identities.get(&name_hash(table)) {
            Some(identity) => *identity == NEVER_DELIVERED,
            // Treat a table that was not seen before as newly created only during a periodic check.
            // At task start, it may be an existing table that a changed setting now selects.
            None => phase == SetupPhase::Interval,
        };
        setup.captured().filter(is_new).map(|table| table.id.oid).collect()
    }

    /// The tables whose changes should arrive and currently do not, each with whether they ever
    /// did. Call it after [`Self::observe`].
    pub fn undelivered<'a>(&self, setup: &'a Setup<'_>) -> Vec<(&'a TableId, bool)> {
        let entry = |table: &'a TableEntry| match *self.identities.get(&name_hash(table))? {
            INTERRUPTED => Some((&table.id, true)),
            NEVER_DELIVERED => Some((&table.id, false)),
            _ => None,
        };
        setup.captured().filter_map(entry).collect()
    }

    /// Records which tables the publication now covers. Returns the tables that are replicated
    /// after a period in which their changes were not.
    pub fn observe<'a>(&mut self, setup: &'a Setup<'_>) -> Vec<(&'a TableEntry, Gap)> {
        let Some(publication) = &setup.publication else { return Vec::new() };
        let is_managed = publication.is_managed(setup.settings);

        let mut previous = std::mem::take(&mut self.identities);
        let mut gaps = Vec::new();
        for (table, status) in assess(setup, publication) {
            let name = name_hash(table);
            let known = previous.remove(&name);
            let is_new = table.id.oid > self.newest_table;

            // Publishing a table's whole schema disables its row filter, so include that in the
            // hash that detects publication changes. Unlike editing a row filter or column list, it
            // does not change `since`, the OID of the table's publication catalog row.
            let lifted = if publication.lifts_row_filter(&table.id) { " unfiltered" } else { "" };
            let identity = match (status, known) {
                (Ok(since), _) => {
                    hash(&format!("{} {since}{lifted}", table.id.oid), 32).max(NEVER_DELIVERED + 1)
                }
                (Err(Fault::UnderCapturedPartitions), _) => continue,
                (Err(fault), None)
                    if !(is_new && (is_managed || fault.is_error(setup.settings))) =>
                {
                    continue;
                }
                (Err(_), None | Some(NEVER_DELIVERED)) if !self.is_empty() => NEVER_DELIVERED,
                (Err(_), _) => INTERRUPTED,
            };
            self.identities.insert(name, identity);

            let Ok(since) = status else { continue };
            let is_published_from_creation = since < table.id.oid;
            let gap = match known {
                Some(known) if known == identity => continue,
                Some(NEVER_DELIVERED) => Gap::Created,
                Some(known) if known != INTERRUPTED && is_published_from_creation => Gap::Replaced,
                Some(_) => Gap::Interrupted,
                None if self.is_empty() || (is_new && is_published_from_creation) => continue,
                None if is_new && is_managed => Gap::Created,
                None => Gap::Added,
            };
            gaps.push((table, gap));
        }

        // A table that returns to a source of SQL gets a new topic, so it counts as added.
        if setup.settings.config.properties.contains_key(OWNER) && !previous.is_empty() {
            for table in setup.tables.iter().filter(|it| !setup.settings.captures(&it.id)) {
                previous.remove(&name_hash(table));
            }
        }

        // Mark tables that are no longer captured as absent: a renamed or excluded table can return
        // with the same OIDs, although its changes were skipped meanwhile.
        for (name, identity) in previous.into_iter().take(MAX_ABSENT_TABLES) {
            self.identities
                .insert(name, if identity > NEVER_DELIVERED { ABSENT } else { identity });
        }

        self.newest_table = setup.tables.iter().map(|table| table.id.oid).max().unwrap_or(1);
        gaps
    }
}

fn name_hash(table: &TableEntry) -> u64 {
    hash(&table.id.quoted(), 44)
}

pub(super) fn hash(text: &str, bits: u32) -> u64 {
    (u128::from_be_bytes(Md5::digest(text).into()) >> (u128::BITS - bits)) as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_stored_format_is_read_and_written() {
        let stored = "4001,e3dd7acc5c5:0";
        let identities = BTreeMap::from([(hash(r#""public"."items""#, 44), INTERRUPTED)]);
        let history = History { newest_table: 16_385, identities };
        assert_eq!(history.to_text().as_deref(), Some(stored));
        assert_eq!(History::parse(stored), Some(history));
        assert_eq!(["", "1,", "1,2", "1,2:x"].map(History::parse), [None, None, None, None]);
    }
}
