//! The anomaly checkers, one per file, each with a small example history.

mod aborted_read;
mod circular_information_flow;
mod commit_regression;
mod double_ownership;
mod duplicate;
mod fence_violation;
mod inconsistent_offsets;
mod intermediate_read;
mod internal_poll_skip;
mod internal_send_skip;
mod lost_write;
mod misroute;
mod nonmonotonic_poll;
mod nonmonotonic_send;
mod offset_rewind;
mod offsets_without_records;
mod poll_skip;
mod precommitted_read;
mod realtime_lag;
mod torn_transaction;
mod unseen;
mod write_cycle;

use std::collections::BTreeMap;

use crate::format::{Partition, Placed, Step};
use crate::history::History;

/// The definition of one consistency anomaly: its name, a description, an example, and the function
/// that finds it in a recorded test history.
pub struct Anomaly {
    /// The name used in reports.
    pub name: &'static str,
    /// A one-line description of the anomaly.
    pub says: &'static str,
    /// Whether the anomaly violates a Kafka guarantee. Other anomalies are only counted.
    pub is_bad: bool,
    /// A history that contains the anomaly at least once.
    pub example: &'static str,
    /// Describes each occurrence of the anomaly in a history.
    pub find: fn(&History) -> Vec<String>,
}

/// All anomaly checkers.
pub const ANOMALIES: &[Anomaly] = &[
    aborted_read::ROW,
    precommitted_read::ROW,
    intermediate_read::ROW,
    torn_transaction::ROW,
    offsets_without_records::ROW,
    lost_write::ROW,
    unseen::ROW,
    duplicate::ROW,
    inconsistent_offsets::ROW,
    misroute::ROW,
    internal_poll_skip::ROW,
    poll_skip::ROW,
    nonmonotonic_poll::INTERNAL,
    nonmonotonic_poll::ROW,
    nonmonotonic_send::INTERNAL,
    nonmonotonic_send::ROW,
    internal_send_skip::ROW,
    write_cycle::ROW,
    circular_information_flow::ROW,
    realtime_lag::ROW,
    fence_violation::ROW,
    double_ownership::ROW,
    commit_regression::ROW,
    offset_rewind::ROW,
];

/// One occurrence of an anomaly that was found in the recorded client history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Found {
    /// The anomaly's name.
    pub anomaly: &'static str,
    /// Whether the anomaly violates a Kafka guarantee.
    pub is_bad: bool,
    /// A description of this occurrence.
    pub what: String,
}

/// Looks for all anomalies.
#[must_use]
pub fn judge(history: &History) -> Vec<Found> {
    let of_kind = |anomaly: &Anomaly| {
        let (name, is_bad) = (anomaly.name, anomaly.is_bad);
        (anomaly.find)(history).into_iter().map(move |what| Found { anomaly: name, is_bad, what })
    };
    ANOMALIES.iter().flat_map(of_kind).collect()
}

/// Self-test: returns the first anomaly whose checker does not detect it in its own example.
#[must_use]
pub fn blind_to() -> Option<&'static str> {
    let finds = |anomaly: &&Anomaly| {
        History::parse(anomaly.example).is_ok_and(|history| !(anomaly.find)(&history).is_empty())
    };
    ANOMALIES.iter().find(|anomaly| !finds(anomaly)).map(|anomaly| anomaly.name)
}

/// Two records that a consumer received consecutively.
struct Next<'a> {
    client: u32,
    partition: &'a Partition,
    before: Placed,
    after: Placed,
    /// Whether one client operation received both of these consecutive records.
    inside: bool,
}

/// Each pair of records that a consumer received consecutively from a partition, with no seek in
/// between.
fn polled(history: &History) -> Vec<Next<'_>> {
    let mut last: BTreeMap<(u32, &Partition), (usize, Placed)> = BTreeMap::new();
    let mut pairs = Vec::new();
    for (index, operation) in history.operations.iter().enumerate() {
        let client = operation.client;
        for step in &operation.steps {
            match step {
                Step::Poll { partition, records } => {
                    for record in records {
                        let before = last.insert((client, partition), (index, *record));
                        pairs.extend(before.map(|(at, before)| Next {
                            client,
                            partition,
                            before,
                            after: *record,
                            inside: at == index,
                        }));
                    }
                }
                Step::Seek { partition } => drop(last.remove(&(client, partition))),
                Step::Assigned { .. } => last.retain(|(other, _), _| *other != client),
                _ => {}
            }
        }
    }
    pairs
}

/// Finds records that one consumer skipped and other consumers received.
fn skipped(history: &History, inside: bool) -> Vec<String> {
    let pairs = polled(history).into_iter().filter(|next| next.inside == inside);
    let skips = pairs.filter(|next| next.after.offset > next.before.offset).filter_map(|next| {
        let between = next.before.offset + 1..next.after.offset;
        let (offset, values) = history.read.get(next.partition)?.range(between).next()?;
        let client = next.client;
        let partition = next.partition;
        let before = next.before.offset;
        let after = next.after.offset;
        Some(format!(
            "client {client} went from {before} to {after} in {partition}, past {values:?} at \
             {offset}"
        ))
    });
    skips.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const GOOD: &str = "
        0 1 begin alone producer x
        1 1 done  alone producer x
        2 1 begin transaction send t-0 1; send t-1 1; commit g t-0 5
        4 1 done  transaction send t-0 1@0; send t-1 1@0; commit g t-0 5
        5 1 begin transaction send t-0 2
        6 1 failed transaction
        7 1 begin transaction send t-0 3
        8 2 begin alone
        9 2 done  alone poll t-0 1@0; poll t-1 1@0
        10 1 done transaction send t-0 3@4
        11 2 begin alone
        12 2 done alone poll t-0 3@4; end t-0 6
        13 3 begin alone
        14 3 done alone log t-0 1@0 3@4; log t-1 1@0; fetched g t-0 5; end t-0 6
    ";

    fn bad_in(text: &str) -> Vec<Found> {
        let history = History::parse(text).expect("a history");
        judge(&history).into_iter().filter(|found| found.is_bad).collect()
    }

    #[test]
    fn a_good_history_has_no_anomaly() {
        assert_eq!(bad_in(GOOD), []);
    }

    #[test]
    fn members_of_a_group_may_share_a_transaction() {
        let shared = "
            0 1 begin transaction
            1 1 done  transaction send t-0 1@0; send t-0 2@1; send t-0 3@2
            2 2 begin alone
            2 3 begin alone
            3 3 done  alone poll t-0 2@1
            4 2 done  alone poll t-0 1@0; seek t-0; poll t-0 3@2
        ";
        assert_eq!(bad_in(shared), []);
    }

    #[test]
    fn a_commit_of_unknown_outcome_need_not_count() {
        let unknown = "
            0 1 begin alone commit g t-0 5
            1 1 unknown alone
            2 1 begin alone
            3 1 done  alone fetched g t-0 -1
        ";
        assert_eq!(bad_in(unknown), []);
    }

    #[test]
    fn each_anomaly_is_found_in_its_example() {
        assert_eq!(blind_to(), None);
    }

    #[test]
    fn the_names_are_different() {
        let names: std::collections::BTreeSet<&str> =
            ANOMALIES.iter().map(|anomaly| anomaly.name).collect();
        assert_eq!(names.len(), ANOMALIES.len());
    }
}
