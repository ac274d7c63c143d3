//! The invariants of a share group.
//!
//! A deposed leader that has not noticed yet can still deliver records; only its writes are fenced.
//! So a delivery is compared only with what happened in the same or an earlier leader epoch.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_share::AcknowledgeType::{self, Accept, Reject, Release};

use super::SharePlan;
use super::history::{Acknowledgement, Delivery, End, RecordId, ShareHistory};
use crate::invariants::{Violation, require};

/// The clocks of two machines drift apart by at most the elapsed time divided by this.
const DRIFT_DIVISOR: u32 = 40;

/// The deliveries of each record that was not deleted, in the order of their arrival.
type ByRecord<'a> = BTreeMap<RecordId, Vec<&'a Delivery>>;

/// Checks a share group's recorded history against all invariants, and returns the first violation
/// of each.
pub(super) fn check(
    plan: &SharePlan,
    history: &ShareHistory,
    has_true_clocks: bool,
) -> Vec<Violation> {
    let mut records = ByRecord::new();
    for delivery in history.deliveries.iter().filter(|it| !history.may_be_deleted(it.record)) {
        records.entry(delivery.record).or_default().push(delivery);
    }
    let end = history.end.as_ref().filter(|_| plan.dead_letters);
    let outcomes = [
        require("share_responses_expected", history.unexpected.is_empty(), || {
            history.unexpected.join("; ")
        }),
        each_pair(&records, one_owner),
        each_pair(&records, accepted_never_returns),
        each_pair(&records, |first, second| backs_off(plan, first, second)),
        history
            .deliveries
            .iter()
            .filter(|_| plan.deliver_at && has_true_clocks)
            .try_for_each(is_due),
        if plan.order_by_key { keys_in_order(&records, end) } else { Ok(()) },
        end.map_or(Ok(()), |end| all_finished(plan, history, &records, end)),
    ];
    outcomes.into_iter().filter_map(Result::err).collect()
}

/// Runs `check` on every pair of share group deliveries of the same record, passing the earlier
/// delivery first.
fn each_pair(
    records: &ByRecord<'_>,
    check: impl Fn(&Delivery, &Delivery) -> Result<(), Violation>,
) -> Result<(), Violation> {
    for deliveries in records.values() {
        for (at, first) in deliveries.iter().enumerate() {
            deliveries[at + 1..].iter().try_for_each(|second| check(first, second))?;
        }
    }
    Ok(())
}

fn acknowledged(delivery: &Delivery, kind: AcknowledgeType) -> Option<Acknowledgement> {
    delivery.acknowledgement.filter(|it| it.kind == kind)
}

/// Whether the record delivery `second` happened in the same leader epoch as `first` or a later
/// one; false if either epoch is unknown.
fn is_same_or_later_epoch(first: &Delivery, second: &Delivery) -> bool {
    first.epoch.zip(second.epoch).is_some_and(|(first, second)| first <= second)
}

/// Checks that, within a leader epoch, a record is not delivered while another member holds its
/// acquisition lock.
fn one_owner(first: &Delivery, second: &Delivery) -> Result<(), Violation> {
    let held_until = first.acknowledgement.filter(|it| it.lock_was_valid).map(|it| it.sent);
    let is_later = second.requested > first.received || second.count > first.count;
    let overlaps = first.epoch == second.epoch
        && is_later
        && held_until.is_some_and(|end| second.received < end);
    require("share_one_owner", !overlaps, || format!("{first:?} and {second:?}"))
}

fn accepted_never_returns(first: &Delivery, second: &Delivery) -> Result<(), Violation> {
    let confirmed = acknowledged(first, Accept).and_then(|it| it.confirmed);
    let returns =
        confirmed.is_some_and(|at| second.requested > at) && is_same_or_later_epoch(first, second);
    require("share_accepted_never_returns", !returns, || format!("{first:?}, then {second:?}"))
}

/// Checks that a record released after its `first` delivery was not delivered again (`second`)
/// before its redelivery back-off ended.
fn backs_off(plan: &SharePlan, first: &Delivery, second: &Delivery) -> Result<(), Violation> {
    let Some(release) = acknowledged(first, Release).filter(|it| it.confirmed.is_some()) else {
        return Ok(());
    };
    // Skip the back-off check if the record's lock may have expired before the release: the release
    // succeeds without effect if another member has finished the record meanwhile.
    if !release.lock_was_valid && release.confirmed.is_some_and(|at| second.received < at) {
        return Ok(());
    }
    let backoff = Duration::from_millis(plan.backoff_ms << (first.count - 1).max(0));
    let is_early = second.received < release.sent + backoff - backoff / DRIFT_DIVISOR;
    let is_next = second.count > first.count && is_same_or_later_epoch(first, second);
    require("share_nothing_early", !(is_early && is_next && plan.backoff_ms > 0), || {
        format!("{first:?}, then within {backoff:?} {second:?}")
    })
}

fn is_due(delivery: &Delivery) -> Result<(), Violation> {
    let drift_ms = (delivery.received / DRIFT_DIVISOR).as_millis() as i64;
    require("share_nothing_early", delivery.due_in_ms.is_none_or(|ms| ms <= drift_ms), || {
        format!("{delivery:?}")
    })
}

/// Checks that a record is delivered only after every earlier record with the same key was accepted
/// or archived, and that those are not redelivered.
fn keys_in_order(records: &ByRecord<'_>, end: Option<&End>) -> Result<(), Violation> {
    let mut previous: BTreeMap<(i32, &[u8]), &[&Delivery]> = BTreeMap::new();
    for ((partition, _), deliveries) in records {
        let Some(earlier) = previous.insert((*partition, &deliveries[0].key), deliveries) else {
            continue;
        };
        for later in deliveries {
            let returns = |it: &&&Delivery| {
                it.requested > later.received && is_same_or_later_epoch(later, it)
            };
            let returned = earlier.iter().find(returns);
            require("share_keys_in_order", returned.is_none(), || {
                format!("{later:?}, then {returned:?}")
            })?;
            let was_accepted = earlier
                .iter()
                .filter_map(|it| acknowledged(it, Accept))
                .any(|it| it.sent <= later.received);
            let may_be_archived =
                end.is_none_or(|end| end.dead_letters.contains(&earlier[0].record));
            require("share_keys_in_order", was_accepted || may_be_archived, || {
                format!("{later:?} overtakes {earlier:?}")
            })?;
        }
    }
    Ok(())
}

/// Checks, for a share group with a dead-letter topic, that each record was accepted, dead-lettered
/// or deleted from the log.
///
/// With `share.auto.offset.reset=latest`, the check starts at the first delivered record in the
/// topic's original partitions, and at offset 0 in added partitions.
fn all_finished(
    plan: &SharePlan,
    history: &ShareHistory,
    records: &ByRecord<'_>,
    end: &End,
) -> Result<(), Violation> {
    let all = end.end_offsets.iter().flat_map(|(&partition, &end)| {
        let delivered =
            history.deliveries.iter().filter(|it| it.record.0 == partition).map(|it| it.record.1);
        let skips_backlog = plan.starts_at_latest && partition < plan.partitions;
        let start = if skips_backlog { delivered.min().unwrap_or(end) } else { 0 };
        (start..end).map(move |offset| (partition, offset))
    });
    for record in
        all.filter(|record| !history.may_be_deleted(*record) && !end.dead_letters.contains(record))
    {
        let deliveries = records.get(&record).map_or(&[][..], Vec::as_slice);
        let has = |kind| deliveries.iter().any(|delivery| acknowledged(delivery, kind).is_some());
        let invariant =
            if has(Reject) { "share_archived_has_letter" } else { "share_no_record_skipped" };
        require(invariant, has(Accept), || format!("{record:?} is finished after {deliveries:?}"))?;
    }
    Ok(())
}
