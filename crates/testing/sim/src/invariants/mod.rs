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

/// A named property that a simulation's recorded history must satisfy, with the function that
/// checks it.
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
        says: "acknowledged records are in the final log (always with acks=all on disk, otherwise unless power was lost)" },
    Invariant { name: "acknowledged_where_told", check: lost::acknowledged_where_told,
        says: "a record is at the offset in its Produce response" },
    Invariant { name: "no_duplicate", check: exactly_once::no_duplicate,
        says: "a record of an idempotent producer is in the log only once" },
    Invariant { name: "order_per_producer", check: exactly_once::order_per_producer,
        says: "the records of one producer are in the order in which it sent them" },
    Invariant { name: "offsets_dense", check: exactly_once::offsets_dense,
        says: "each offset of the log has one record; in a compacted topic at most one" },
    Invariant { name: "compacted_keeps_last", check: compacted::compacted_keeps_last,
        says: "compaction keeps the last acknowledged record of a key or, if that is a tombstone, no earlier record" },
    Invariant { name: "nothing_invented", check: exactly_once::nothing_invented,
        says: "every consumed record was produced to the same partition with the same bytes" },
    Invariant { name: "seen_stays", check: stable_reads::seen_stays,
        says: "a consumed record stays at its offset" },
    Invariant { name: "high_watermark_monotonic", check: stable_reads::high_watermark_monotonic,
        says: "the high watermark never decreases, even across restarts" },
    Invariant { name: "position_stays_valid", check: stable_reads::position_stays_valid,
        says: "a consumer's position at or after the log start offset is never out of range" },
    Invariant { name: "no_consumer_skips", check: stable_reads::no_consumer_skips,
        says: "with tiered storage, a Fetch response has consecutive records from the fetch offset on, unless the topic is compacted" },
    Invariant { name: "clean_stop_changes_nothing", check: stable_reads::clean_stop_changes_nothing,
        says: "a clean restart does not change the records that consumers read" },
    Invariant { name: "time_finds_first", check: responses::time_finds_first,
        says: "ListOffsets by timestamp returns the first record at or after that timestamp" },
    Invariant { name: "latest_covers_acknowledged", check: responses::latest_covers_acknowledged,
        says: "ListOffsets(latest) is after all previously acknowledged records" },
    Invariant { name: "producer_state_survives", check: responses::producer_state_survives,
        says: "a producer with correct sequence numbers never gets OUT_OF_ORDER_SEQUENCE_NUMBER" },
    Invariant { name: "metadata_survives", check: responses::metadata_survives,
        says: "acknowledged creations and deletions of topics are durable" },
    Invariant { name: "answers_in_request_order", check: responses::answers_in_request_order,
        says: "a connection's responses are in the order of its requests" },
    Invariant { name: "answers_explained", check: responses::answers_explained,
        says: "no response is malformed or has an error that the faults do not explain" },
    Invariant { name: "comes_to_rest", check: responses::comes_to_rest,
        says: "after the faults end, the node starts and all pending operations finish" },
    Invariant { name: "new_leader_epoch_each_start", check: epochs::new_leader_epoch_each_start,
        says: "the leader epoch increases with each start" },
    Invariant { name: "epochs_grow_in_log", check: epochs::epochs_grow_in_log,
        says: "the leader epochs of a log's batches never decrease" },
    Invariant { name: "deleted_stays_deleted", check: log_start::deleted_stays_deleted,
        says: "records whose deletion was acknowledged never reappear" },
    Invariant { name: "nothing_goes_too_early", check: log_start::nothing_goes_too_early,
        says: "the log start offset advances only as far as DeleteRecords or retention allow" },
    Invariant { name: "old_records_go", check: log_start::old_records_go,
        says: "an idle log shrinks to its retention limit" },
    Invariant { name: "lies_where_it_was_moved", check: log_start::lies_where_it_was_moved,
        says: "a partition is only in the log directory to which it was last moved" },
    Invariant { name: "one_owner_in_a_generation", check: groups::one_owner_in_a_generation,
        says: "no partition is assigned to two members of one generation" },
    Invariant { name: "one_owner_at_once", check: groups::one_owner_at_once,
        says: "no partition is assigned while another member that is not fenced still owns it" },
    Invariant { name: "generations_never_go_back", check: groups::generations_never_go_back,
        says: "JoinGroup never returns a generation older than one that members already knew" },
    Invariant { name: "old_generations_do_not_commit", check: groups::old_generations_do_not_commit,
        says: "no commit of an older generation is accepted after a newer generation is known" },
    Invariant { name: "commits_stay", check: groups::commits_stay,
        says: "a fetched offset was committed, and is not older than the last acknowledged commit" },
    Invariant { name: "groups_survive", check: groups::groups_survive,
        says: "a group with offsets exists at the end, and a clean restart does not change it" },
    Invariant { name: "offsets_go_with_their_topic", check: groups::offsets_go_with_their_topic,
        says: "deleting a topic deletes its committed offsets" },
    Invariant { name: "groups_converge", check: groups::groups_converge,
        says: "after the faults end, the members of a group own all partitions in one generation" },
    Invariant { name: "all_or_nothing", check: transactions::all_or_nothing::all_or_nothing,
        says: "a transaction has all its records once or none: all if its commit was acknowledged, none if no commit was requested" },
    Invariant { name: "no_aborted_read", check: transactions::no_aborted_read::no_aborted_read,
        says: "a read_committed consumer reads exactly the records that are finally committed" },
    Invariant { name: "offsets_with_records", check: transactions::offsets_with_records::offsets_with_records,
        says: "the offsets of a transaction are committed if and only if its records are" },
    Invariant { name: "fenced_producers_stay_out", check: transactions::fenced_producers::fenced_producers_stay_out,
        says: "after a new producer uses a transactional id, no request of the previous producer is accepted" },
    Invariant { name: "no_hanging_transaction", check: transactions::no_hanging_transaction::no_hanging_transaction,
        says: "after the faults end, all transactions finish and the last stable offset reaches the log end offset" },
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

/// Returns a violation of `invariant`, with the description from `what`, if `holds` is false.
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
    let deleting =
        |place: &PartitionId| history.topics.get(&place.topic).is_some_and(|topic| topic.deleting);
    history.partitions.iter().filter(move |(place, _)| !deleting(place))
}

impl fmt::Display for PartitionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.topic, self.partition)
    }
}
