//! Decides what the repair of a gap writes for one key.

use crate::record::RecordPosition;
use crate::verdict::{KeyState, Mismatch, Verdict};

/// What a gap may have lost, which limits what its repair writes to any topic.
#[derive(Clone, Copy, Debug)]
pub struct Policy {
    pub may_lack_inserts: bool,
    pub may_lack_updates: bool,
    pub may_lack_deletes: bool,
    /// Whether an equal row is written again if its key has other bytes or another partition.
    pub rewrites_moved_rows: bool,
}

/// The limits of a repair in one topic.
#[derive(Clone, Default)]
pub struct Limits {
    /// The acknowledged gap because of which the topic keeps the rows that its table has lost.
    pub archive: Option<String>,
    /// Whether a row that has no record stays unpublished.
    pub omits_rows: bool,
    /// Whether consumers may have rows of which the topic has no record any more.
    pub has_lost_records: bool,
    /// Whether all consumers have been pruned since the gap occurred.
    pub is_pruned: bool,
    /// Whether a moved key's delete is repeated without its event, which would be subtracted twice.
    pub repeats_only_tombstones: bool,
    /// Whether a row's record follows a tombstone for each of its former keys.
    pub replaces_former_keys: bool,
}

/// What a repair writes for a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Correction {
    /// A delete, or only tombstones.
    Delete,
    /// The table's row.
    Write,
}

/// The keys of a topic that differ and get no change, by reason.
#[derive(Default)]
pub struct Tally {
    pub archived: u64,
    pub unpublished: u64,
    pub unwritable: u64,
    pub stale: u64,
    /// How many keys are in the table and in the topic, and how many only in the topic.
    pub common: u64,
    pub vanished: u64,
    /// How many keys get a delete or a tombstone, and how many a row.
    pub deletes: u64,
    pub writes: u64,
    /// How many keys are [miscounted](KeyState::is_miscounted).
    pub miscounted: u64,
    /// How many equal rows are written again, because they also have a record under a former key.
    pub doubled: u64,
    /// The time of the oldest [retained](KeyState::retained) record that may have a former key.
    pub oldest_retained_ms: Option<i64>,
}

impl Policy {
    /// Decides on the correction of a key with this `verdict`, and adds the key to `tally`.
    pub fn decide(
        &self,
        state: &KeyState,
        verdict: &Verdict,
        limits: &Limits,
        tally: &mut Tally,
    ) -> Option<Correction> {
        let last = state.last_with_row();
        tally.common += u64::from(state.row.is_some() && last.is_some());
        tally.stale += u64::from(self.may_lack_updates && state.keeps_stale_value());

        // Otherwise the subtracted row's record has expired, or is in a former partition.
        let may_lack_insert = self.may_lack_inserts && state.histories.len() == 1;
        tally.miscounted +=
            u64::from(state.is_miscounted || (state.subtracts_absent_row && may_lack_insert));

        let last_key = last.map(|record| record.key_digest);
        let is_former = |record: &&RecordPosition| {
            !limits.replaces_former_keys || Some(record.key_digest) != last_key
        };
        let former = state.retained.iter().filter(is_former);
        let is_doubled = limits.replaces_former_keys && former.clone().next().is_some();
        let retained_ms = former.map(|record| record.timestamp_ms);
        tally.oldest_retained_ms = retained_ms.chain(tally.oldest_retained_ms).min();

        let has_tombstone = state.histories.last().is_some_and(|history| history.last.is_tombstone);
        let mismatch = match verdict {
            Verdict::Differs(mismatch, _) => *mismatch,
            Verdict::Equal if state.is_recent => return None,
            Verdict::Equal if has_tombstone && !state.retained.is_empty() => Mismatch::Extra,
            Verdict::Equal if self.rewrites_moved_rows && state.spooled.is_some() => {
                Mismatch::Different
            }
            Verdict::Equal if is_doubled && state.spooled.is_some() => {
                tally.doubled += 1;
                Mismatch::Different
            }
            _ => return None,
        };

        // An extra key whose last record is a delete has moved, and that delete is only repeated.
        let has_vanished = mismatch == Mismatch::Extra && last.is_some();
        tally.vanished += u64::from(has_vanished);

        match mismatch {
            Mismatch::Extra if has_vanished && !self.may_lack_deletes => {}
            Mismatch::Extra if has_vanished && limits.archive.is_some() => tally.archived += 1,
            Mismatch::Extra => {
                tally.deletes += 1;
                return Some(Correction::Delete);
            }
            _ if state.histories.is_empty() && limits.omits_rows => tally.unpublished += 1,
            _ if state.spooled.is_none() => tally.unwritable += 1,
            _ => {
                tally.writes += 1;
                return Some(Correction::Write);
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Absence, Destination, Spooled};

    const LOST_LOG: Policy = Policy {
        may_lack_inserts: true,
        may_lack_updates: true,
        may_lack_deletes: true,
        rewrites_moved_rows: false,
    };

    /// A key with one column, whose digest is `row` in the table and `record` in the topic.
    fn key(row: Option<u64>, record: Option<u64>, is_recent: bool) -> KeyState {
        let mut state = KeyState::default();
        state.add(None, row.map(|digest| vec![(0, digest)]));
        state.spooled = row.map(|_| Spooled { position: 0, bytes: 1 });

        if let Some(digest) = record {
            let position = RecordPosition { is_recent, ..RecordPosition::default() };
            state.add(Some(position), Some(vec![(0, digest)]));
        }
        state
    }

    fn decide(policy: Policy, mut state: KeyState, limits: &Limits) -> (Option<Correction>, Tally) {
        let verdict = state.verdict(Destination::Topic, |_| Absence::Null);
        let mut tally = Tally::default();
        (policy.decide(&state, &verdict, limits, &mut tally), tally)
    }

    #[test]
    fn only_a_differing_key_without_a_recent_record_is_corrected() {
        for (row, record, is_recent, expected) in [
            (Some(8), Some(8), false, None),
            (Some(8), Some(9), false, Some(Correction::Write)),
            (Some(8), None, false, Some(Correction::Write)),
            (None, Some(9), false, Some(Correction::Delete)),
            (Some(8), Some(9), true, None),
            (None, Some(9), true, None),
        ] {
            let (found, _) = decide(LOST_LOG, key(row, record, is_recent), &Limits::default());
            assert_eq!(found, expected, "{row:?} {record:?} {is_recent}");
        }
    }

    #[test]
    fn a_vanished_row_stays_if_no_delete_was_lost_or_an_operator_keeps_it() {
        let vanished = || key(None, Some(9), false);

        let policy = Policy { may_lack_deletes: false, ..LOST_LOG };
        let (found, tally) = decide(policy, vanished(), &Limits::default());
        assert_eq!((found, tally.vanished, tally.archived), (None, 1, 0));

        let limits = Limits { archive: Some("1f".to_owned()), ..Limits::default() };
        let (found, tally) = decide(LOST_LOG, vanished(), &limits);
        assert_eq!((found, tally.vanished, tally.archived), (None, 1, 1));
    }

    #[test]
    fn a_row_that_was_left_out_stays_unpublished_unless_it_has_a_record() {
        let limits = Limits { omits_rows: true, ..Limits::default() };

        let (found, tally) = decide(LOST_LOG, key(Some(8), None, false), &limits);
        assert_eq!((found, tally.unpublished), (None, 1));

        let (found, tally) = decide(LOST_LOG, key(Some(8), Some(9), false), &limits);
        assert_eq!((found, tally.unpublished), (Some(Correction::Write), 0));
    }
}
