//! Turns the verdicts of a comparison into the changes that a gap's repair writes, in their order.

use std::collections::BTreeMap;
use std::io;

use headwater_connector_api::gaps::kinds::Losses;
use headwater_table_repair::{
    Correction, KeyState, Policy, RecordPosition, RowImages, Spooled, Tally, Verdict, Writer,
};
use serde::{Deserialize, Serialize};

use super::scope::LimitsByTopic;
use crate::task::verification::comparison::KeyVisitor;
use crate::task::verification::keys::folded;
use crate::task::verification::sorter::Sorter;

/// The correction of one key. Writes sort in the order of the scan.
#[derive(PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Change {
    /// The table's row; `None` for a delete.
    pub row: Option<Spooled>,
    /// The row of the key's last record, if an event can have it as `before`.
    pub last_row: Option<Spooled>,
    pub last_images: RowImages,
    /// Whether the key's last record has a row.
    pub is_in_topic: bool,
    pub topic: String,
    pub key: String,
    pub writers: Vec<Writer>,
    /// Whether a collation may take the key of this delete for that of an existing row.
    pub resembles_row: bool,
    /// The last record of an equal row, which is written only if its key has moved since.
    pub equal_record: Option<RecordPosition>,
    /// The records that compaction keeps. Each needs a tombstone, unless the row replaces it.
    pub retained: Vec<RecordPosition>,
}

pub(super) struct Plan {
    pub policy: Policy,
    limits: LimitsByTopic,
    pub tallies: BTreeMap<String, Tally>,
    writes: Sorter<Change>,
    /// Each topic and [`folded`] key with its delete, which sorts after the `None` of a row.
    deletes: Sorter<((String, String), Option<Change>)>,
}

pub(super) type Changes = Box<dyn Iterator<Item = io::Result<Change>> + Send>;

impl Plan {
    pub(super) fn new(losses: Losses, limits: LimitsByTopic) -> Self {
        let (tallies, writes, deletes) = Default::default();
        let policy = Policy {
            may_lack_inserts: losses.inserts,
            may_lack_updates: losses.updates,
            may_lack_deletes: losses.deletes,
            rewrites_moved_rows: false,
        };
        Self { policy, limits, tallies, writes, deletes }
    }

    /// The deletes come first, because a stale row could violate a sink's unique constraint. Both
    /// this method and its result do blocking I/O.
    pub(super) fn into_changes(self) -> io::Result<Changes> {
        let mut last_row = None;
        let deletes = self.deletes.sorted()?.filter_map(move |entry| match entry {
            Ok((key, None)) => {
                last_row = Some(key);
                None
            }
            Ok((key, Some(delete))) => {
                Some(Ok(Change { resembles_row: last_row == Some(key), ..delete }))
            }
            Err(error) => Some(Err(error)),
        });
        Ok(Box::new(deletes.chain(self.writes.sorted()?)))
    }
}

impl KeyVisitor for Plan {
    fn visit(
        &mut self,
        topic: &str,
        key: &str,
        state: &KeyState,
        verdict: &Verdict,
    ) -> io::Result<()> {
        let limits = &self.limits[topic];
        let tally = self.tallies.entry(topic.to_owned()).or_default();
        let last = state.last_with_row();
        let bytes = 2 * (topic.len() + key.len());
        let folded_key = || (topic.to_owned(), folded(key));

        if state.row.is_some() || (state.is_recent && last.is_some()) {
            self.deletes.add((folded_key(), None), bytes)?;
        }

        let Some(correction) = self.policy.decide(state, verdict, limits, tally) else {
            return Ok(());
        };
        let needs_tombstones = correction == Correction::Delete || limits.replaces_former_keys;
        let change = Change {
            row: state.spooled,
            last_row: last.and_then(|record| record.spooled),
            last_images: last.map(|record| record.images).unwrap_or_default(),
            is_in_topic: last.is_some(),
            topic: topic.to_owned(),
            key: key.to_owned(),
            writers: state.writers.clone(),
            resembles_row: false,
            equal_record: last.filter(|_| *verdict == Verdict::Equal),
            retained: if needs_tombstones { state.retained.clone() } else { Vec::new() },
        };

        match correction {
            Correction::Delete => self.deletes.add((folded_key(), Some(change)), bytes),
            Correction::Write => self.writes.add(change, bytes),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use headwater_table_repair::{Absence, Destination, Limits};

    #[test]
    fn a_delete_needs_a_gap_that_loses_deletes_and_knows_of_similar_rows() -> io::Result<()> {
        let both = [("Ann".to_owned(), true), ("bob".to_owned(), false)];
        for (deletes, archive, expected) in
            [(true, None, &both[..]), (false, None, &[]), (true, Some("1f".to_owned()), &[])]
        {
            let limits = [("t".into(), Limits { archive, ..Limits::default() })];
            let mut plan =
                Plan::new(Losses { inserts: true, updates: true, deletes }, limits.into());

            for (key, has_row, is_recent) in [
                ("Ann", false, false),
                ("ann", true, false),
                ("bob", false, false),
                ("new", false, true),
            ] {
                let mut state = KeyState::default();
                state.add(None, has_row.then(Vec::new));
                state.add(
                    Some(RecordPosition { is_recent, ..Default::default() }),
                    Some(Vec::new()),
                );
                let verdict = state.verdict(Destination::Topic, |_| Absence::Null);
                plan.visit("t", key, &state, &verdict)?;
            }

            let changes = plan.into_changes()?.map(|it| it.map(|it| (it.key, it.resembles_row)));
            assert_eq!(changes.collect::<io::Result<Vec<_>>>()?, expected);
        }
        Ok(())
    }
}
