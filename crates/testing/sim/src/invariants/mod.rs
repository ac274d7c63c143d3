//! The table of named invariants. Each is a pure function from the [`History`] to its violations.

mod compacted;
mod epochs;
mod exactly_once;
mod groups;
pub mod log_start;
pub mod lost;
mod responses;
mod stable_reads;
mod transactions;

use std::fmt;

use crate::history::{History, PartitionHistory, PartitionId};

/// One invariant.
pub struct Invariant {
    /// The name used in reports.
    pub name: &'static str,
    /// A one-line statement of the invariant.
    pub says: &'static str,
    check: fn(&History) -> Vec<String>,
}

/// All invariants.
#[rustfmt::skip]
pub const INVARIANTS: &[Invariant] = &[
    Invariant { name: "no_acknowledged_record_lost", check: lost::no_acknowledged_record_lost,
        says: "what was acknowledged is there at the end (acks=all on disk: always; else unless the power went)" },
    Invariant { name: "acknowledged_where_told", check: lost::acknowledged_where_told,
        says: "a record lies at the offset that its producer was told" },
    Invariant { name: "no_duplicate", check: exactly_once::no_duplicate,
        says: "a record of an idempotent producer lies in the log once" },
    Invariant { name: "order_per_producer", check: exactly_once::order_per_producer,
        says: "the records of one producer lie in the order in which it made them" },
    Invariant { name: "offsets_dense", check: exactly_once::offsets_dense,
        says: "from the first offset to the last there is one record each; in a compacted topic at most one" },
    Invariant { name: "compacted_keeps_last", check: compacted::compacted_keeps_last,
        says: "in a compacted topic the last acknowledged record of a key is there, or, if it deletes the key, none before it" },
    Invariant { name: "nothing_invented", check: exactly_once::nothing_invented,
        says: "every record that was read was sent, to this partition, with these bytes" },
    Invariant { name: "seen_stays", check: stable_reads::seen_stays,
        says: "what a consumer saw stays where it was seen" },
    Invariant { name: "high_watermark_monotonic", check: stable_reads::high_watermark_monotonic,
        says: "the high watermark never goes back, also over restarts" },
    Invariant { name: "position_stays_valid", check: stable_reads::position_stays_valid,
        says: "no consumer is told that a position behind the log's beginning is out of range" },
    Invariant { name: "clean_stop_changes_nothing", check: stable_reads::clean_stop_changes_nothing,
        says: "before and after a clean restart the same is read" },
    Invariant { name: "time_finds_first", check: responses::time_finds_first,
        says: "ListOffsets by time gives the first record that is not older" },
    Invariant { name: "latest_covers_acknowledged", check: responses::latest_covers_acknowledged,
        says: "ListOffsets(latest) lies behind everything that was acknowledged before" },
    Invariant { name: "producer_state_survives", check: responses::producer_state_survives,
        says: "no producer in order is told that it is out of order" },
    Invariant { name: "metadata_survives", check: responses::metadata_survives,
        says: "acknowledged topics are there, acknowledged deletions are final" },
    Invariant { name: "answers_in_request_order", check: responses::answers_in_request_order,
        says: "answers leave a connection in the order of its requests" },
    Invariant { name: "answers_explained", check: responses::answers_explained,
        says: "no answer is malformed or carries an error that the faults do not explain" },
    Invariant { name: "comes_to_rest", check: responses::comes_to_rest,
        says: "without further faults the node starts, and everything that was begun ends" },
    Invariant { name: "new_leader_epoch_each_start", check: epochs::new_leader_epoch_each_start,
        says: "each start leads in an epoch above those of all starts before" },
    Invariant { name: "epochs_grow_in_log", check: epochs::epochs_grow_in_log,
        says: "the epochs of batches never go back along the log" },
    Invariant { name: "deleted_stays_deleted", check: log_start::deleted_stays_deleted,
        says: "records whose deletion was acknowledged never come back" },
    Invariant { name: "nothing_goes_too_early", check: log_start::nothing_goes_too_early,
        says: "a log begins where clients asked for it, or behind what its topic does not keep" },
    Invariant { name: "old_records_go", check: log_start::old_records_go,
        says: "left alone, a log keeps no more than its topic wants" },
    Invariant { name: "lies_where_it_was_moved", check: log_start::lies_where_it_was_moved,
        says: "a partition lies in one directory, the one to which it was last moved" },
    Invariant { name: "one_owner_in_a_generation", check: groups::one_owner_in_a_generation,
        says: "no partition is given to two members of one generation" },
    Invariant { name: "one_owner_at_once", check: groups::one_owner_at_once,
        says: "nobody is given what a member still holds that is not put out" },
    Invariant { name: "generations_never_go_back", check: groups::generations_never_go_back,
        says: "whoever joins hears no generation older than what members knew" },
    Invariant { name: "old_generations_do_not_commit", check: groups::old_generations_do_not_commit,
        says: "once a newer generation is known no commit of an older one is taken" },
    Invariant { name: "commits_stay", check: groups::commits_stay,
        says: "a fetched offset is one that was committed, and none older than the last acknowledged" },
    Invariant { name: "groups_survive", check: groups::groups_survive,
        says: "a group with offsets is there at the end, and the same before and after a clean restart" },
    Invariant { name: "offsets_go_with_their_topic", check: groups::offsets_go_with_their_topic,
        says: "a deleted topic's offsets are gone" },
    Invariant { name: "groups_converge", check: groups::groups_converge,
        says: "left alone, the members of a group share all partitions in one generation" },
    Invariant { name: "all_or_nothing", check: transactions::all_or_nothing::all_or_nothing,
        says: "of a transaction all records are there, once, or none; all if its commit was acknowledged, none if it was not asked for" },
    Invariant { name: "no_aborted_read", check: transactions::no_aborted_read::no_aborted_read,
        says: "a read_committed consumer gets at any time what is committed in the end, and all of it" },
    Invariant { name: "offsets_with_records", check: transactions::offsets_with_records::offsets_with_records,
        says: "the offsets of a transaction count exactly when its records do" },
    Invariant { name: "fenced_producers_stay_out", check: transactions::fenced_producers::fenced_producers_stay_out,
        says: "once a new producer has begun to use a transactional id nothing of the one before is taken" },
    Invariant { name: "no_hanging_transaction", check: transactions::no_hanging_transaction::no_hanging_transaction,
        says: "left alone, all transactions end and the last stable offset reaches the end of the log" },
];

/// An invariant that did not hold.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The invariant's name.
    pub invariant: &'static str,
    /// A description of the violation.
    pub what: String,
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.invariant, self.what)
    }
}

/// A violation of `invariant` unless it `holds`.
pub(crate) fn require(
    invariant: &'static str,
    holds: bool,
    what: impl FnOnce() -> String,
) -> Result<(), Violation> {
    if holds { Ok(()) } else { Err(Violation { invariant, what: what() }) }
}

/// Checks all invariants against a history.
#[must_use]
pub fn check_all(history: &History) -> Vec<Violation> {
    let mut violations = Vec::new();
    for invariant in INVARIANTS {
        let found = (invariant.check)(history).into_iter();
        violations.extend(found.map(|what| Violation { invariant: invariant.name, what }));
    }
    violations
}

/// The partitions of topics that are neither deleted nor compacted.
fn complete(history: &History) -> impl Iterator<Item = (&PartitionId, &PartitionHistory)> {
    kept(history).filter(|(place, _)| !history.is_compacted(**place))
}

/// The partitions of topics whose deletion was never requested.
fn kept(history: &History) -> impl Iterator<Item = (&PartitionId, &PartitionHistory)> {
    let deleting = |place: &PartitionId| history.topics.get(&place.topic).is_some_and(|topic| topic.deleting);
    history.partitions.iter().filter(move |(place, _)| !deleting(place))
}

impl fmt::Display for PartitionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.topic, self.partition)
    }
}
