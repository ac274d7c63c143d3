//! Headwater's protocol extensions: special values in Kafka requests that only Headwater's brokers
//! interpret. Only Headwater sends them, and Apache Kafka ignores or rejects them without any
//! effect.

use crate::Offset;

/// A special ListTransactions state filter that makes the broker pause transaction commits for
/// `duration_filter` milliseconds.
pub const PAUSE_COMMITS_FILTER: &str = "HeadwaterPauseCommits";

/// A special DescribeConfigs key, with which a broker lists the stored dynamic settings that it
/// ignores. An entry's value is the reason, and its source is the level that stores it. If it
/// suspends a deletion, its synonym is the topic setting that governs that deletion.
pub const IGNORED_SETTINGS_KEY: &str = "headwater:ignored";

/// A Headwater extension of DescribeLogDirs that reports damaged and truncated logs. Each section
/// of the report appears in the response as if it were a log directory, named by a constant in this
/// module.
pub mod integrity_report {
    /// The special topic name with which DescribeLogDirs requests the integrity report. No real
    /// topic can have it.
    pub const TOPIC: &str = "headwater:integrity";
    /// The integrity report's section for damaged offset ranges. In each entry, `partition_size` is
    /// the first offset and `offset_lag` is the number of offsets.
    pub const DAMAGED: &str = "headwater:damaged";
    /// The name of the section in a broker's log integrity report, a DescribeLogDirs extension,
    /// that lists replicas that have truncated committed records. Its `partition_size` field holds
    /// the size in bytes of the saved copy of those records.
    pub const TRUNCATED: &str = "headwater:truncated";
    /// The integrity report's section for the log end offsets of the partitions that the request
    /// lists in addition to the special report topic. `partition_size` holds the replica's log end
    /// offset.
    pub const LOG_ENDS: &str = "headwater:log-ends";
}

/// A Headwater extension of DescribeLogDirs with which a broker reports on its replicas of tiered
/// topics. It is encoded like the [`integrity_report`].
pub mod tier_report {
    /// The reserved topic name with which a DescribeLogDirs request asks for the tiered storage
    /// report. Other topics in the request limit the report to their listed partitions.
    pub const TOPIC: &str = "headwater:tiers";
    /// The name of the section, in Headwater's extended DescribeLogDirs response, that describes
    /// the local logs of tiered replicas. In each replica's entry, `partition_size` holds its bytes
    /// on disk, and `offset_lag` its local log start offset.
    pub const LOCAL: &str = "headwater:local";
    /// The name of the report section on remote log sizes. It has an entry for each replica whose
    /// remote log is known: `partition_size` holds the remote bytes, and `offset_lag` the number of
    /// remote segments.
    pub const REMOTE: &str = "headwater:remote";
    /// The name under which a broker reports each replica's closed segments that are not yet copied
    /// to remote storage. The report has the same format as that for [`REMOTE`].
    pub const COPY_LAG: &str = "headwater:copy-lag";
    /// The name prefix of a report section that describes one replica's tiered storage problem. The
    /// rest of the name is `KIND:CAUSE`.
    pub const PROBLEM: &str = "headwater:problem:";
}

/// A Headwater extension of DescribeConfigs with which a broker reports the metrics that clients
/// have pushed to it. An entry's value is a number, and its synonyms are labels. The report is empty
/// if the broker collects no client metrics.
pub mod client_report {
    /// The first key of a request whose only resource is the broker. Each further key selects the
    /// series with that name, or all series of the client with that instance id.
    pub const KEY: &str = "headwater:clients";
    /// The entry with the number of data points that the broker has dropped.
    pub const DROPPED: &str = "headwater:dropped";
    /// The entry with a client's attributes and the milliseconds since its last push. The client's
    /// selected series follow it.
    pub const CLIENT: &str = "headwater:client";
}

/// The special DeleteRecords offset with which an operator accepts the loss of the damaged range
/// before `end`. It is negative, so Apache Kafka rejects it as out of range.
#[must_use]
pub fn accept_loss_offset(end: Offset) -> i64 {
    i64::MIN + end.0
}

/// Decodes the end of a damaged range from a DeleteRecords offset made by [`accept_loss_offset`];
/// `None` for an ordinary offset, including small negative ones such as −1.
#[must_use]
pub fn accepted_loss_end(offset: i64) -> Option<Offset> {
    (offset > i64::MIN && offset < i64::MIN / 2).then(|| Offset(offset - i64::MIN))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_encoded_offset_accepts_a_loss() {
        for end in [1, 300, 1 << 61].map(Offset) {
            assert_eq!(accepted_loss_end(accept_loss_offset(end)), Some(end));
        }
        assert_eq!([i64::MIN, -1_000, -2, -1, 0, i64::MAX].map(accepted_loss_end), [None; 6]);
    }
}
