//! Per-partition counters, which `kafka.server:type=BrokerTopicMetrics` reports by topic.
//!
//! Counters that are updated under the partition's lock are plain integers. Those updated outside
//! it, for sent bytes and rejected requests, are atomics.

use std::ops::AddAssign;

use headwater_base::error_code::ErrorCode;
use headwater_base::{NodeId, Offset};

use super::leader::LeaderState;
use super::{Partition, Role, State};
use headwater_replica::ReplicaCounts;
use headwater_runtime::metrics::Counter;

/// A partition's counters since it was opened, or a sum over partitions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// The number of records that producers sent, including those in duplicate batches.
    pub messages_in: u64,
    /// Bytes of the produced batches.
    pub bytes_in: u64,
    /// Bytes of batches that consumers got.
    pub bytes_out: u64,
    /// Produce requests that included this partition.
    pub produce_requests: u64,
    /// Produce requests rejected with errors that Kafka treats as unexpected: invalid records,
    /// sequences and producer epochs.
    pub failed_produce_requests: u64,
    /// The number of reads of this partition, including those by delayed fetches.
    pub fetch_requests: u64,
    /// Reads that failed with a storage error.
    pub failed_fetch_requests: u64,
    /// Bytes of batches that were refused.
    pub bytes_rejected: u64,
    /// Batches with a sequence number above 0 that were accepted from a producer without state.
    pub unknown_producers: u64,
}

impl AddAssign for Counts {
    fn add_assign(&mut self, other: Self) {
        self.messages_in += other.messages_in;
        self.bytes_in += other.bytes_in;
        self.bytes_out += other.bytes_out;
        self.produce_requests += other.produce_requests;
        self.failed_produce_requests += other.failed_produce_requests;
        self.fetch_requests += other.fetch_requests;
        self.failed_fetch_requests += other.failed_fetch_requests;
        self.bytes_rejected += other.bytes_rejected;
        self.unknown_producers += other.unknown_producers;
    }
}

/// Counters that are updated without the partition's lock.
#[derive(Debug, Default)]
pub(super) struct SharedCounts {
    bytes_out: Counter,
    refused: Counter,
    bytes_rejected: Counter,
    failed_produce: Counter,
    failed_fetch: Counter,
}

/// A snapshot of a partition's metrics.
#[derive(Clone, Copy, Debug)]
pub struct PartitionStats {
    /// The request and byte counters.
    pub counts: Counts,
    /// The log start offset.
    pub log_start_offset: Offset,
    /// The offset after the last record.
    pub log_end_offset: Offset,
    /// Total size of the segments; 0 if it cannot be read.
    pub size_bytes: u64,
    /// How many segments there are.
    pub segments: usize,
    /// Whether the partition is online.
    pub online: bool,
    /// The replica and ISR counts, if this node is the leader.
    pub replica_counts: Option<ReplicaCounts>,
    /// Number of committed records that this replica lacks, if it is a follower.
    pub lag: Option<i64>,
    /// Whether the log has damaged ranges, or saved files of committed records that were truncated;
    /// see [`Partition::damage`] and [`Partition::truncated_committed`].
    pub has_findings: bool,
}

impl Partition {
    /// Counts bytes that were sent to a consumer.
    pub fn sent(&self, bytes: u64) {
        self.shared_counts.bytes_out.add_shared(bytes);
    }

    /// Counts a rejected batch of `bytes`.
    pub(super) fn count_refused(&self, code: ErrorCode, bytes: u64) {
        self.shared_counts.refused.add_shared(1);
        self.shared_counts.bytes_rejected.add_shared(bytes);
        // Kafka counts only unexpected errors as failed Produce requests.
        let expected = matches!(
            code,
            ErrorCode::UnknownTopicOrPartition
                | ErrorCode::UnknownTopicId
                | ErrorCode::NotLeaderOrFollower
                | ErrorCode::MessageTooLarge
                | ErrorCode::RecordListTooLarge
                | ErrorCode::CorruptMessage
                | ErrorCode::KafkaStorageError
        );
        if !expected {
            self.shared_counts.failed_produce.add_shared(1);
        }
    }

    pub(super) fn count_failed_fetch(&self) {
        self.shared_counts.failed_fetch.add_shared(1);
    }

    /// The current counters.
    #[must_use]
    pub fn counts(&self) -> Counts {
        self.with_aside(self.state().counts)
    }

    fn with_aside(&self, counts: Counts) -> Counts {
        let shared = &self.shared_counts;
        Counts {
            bytes_out: shared.bytes_out.get(),
            produce_requests: counts.produce_requests + shared.refused.get(),
            failed_produce_requests: shared.failed_produce.get(),
            failed_fetch_requests: shared.failed_fetch.get(),
            bytes_rejected: shared.bytes_rejected.get(),
            ..counts
        }
    }

    /// A snapshot of the partition's metrics. May read uncached segment sizes from the disk.
    #[must_use]
    pub fn look(&self) -> PartitionStats {
        let state = self.state();
        PartitionStats {
            counts: self.with_aside(state.counts),
            log_start_offset: state.log.log_start_offset(),
            log_end_offset: state.log.log_end_offset(),
            size_bytes: state.log.size_bytes().unwrap_or(0),
            segments: state.log.segment_count(),
            online: state.check_open(self).is_ok(),
            replica_counts: state.replica_counts(),
            lag: state.lag(),
            has_findings: !state.log.set_aside().is_empty() || !state.log.damage().is_empty(),
        }
    }
}

impl State {
    fn replica_counts(&self) -> Option<ReplicaCounts> {
        let alone = ReplicaCounts { replicas: 1, in_sync: 1, needed: 1 };
        matches!(self.role, Role::Leader { .. })
            .then(|| self.leading.as_ref().map_or(alone, LeaderState::replica_counts))
    }

    /// The follower's lag relative to the high watermark in the leader's last response.
    pub(super) fn lag(&self) -> Option<i64> {
        let is_following =
            matches!(self.role, Role::Follower { leader, .. } if leader != NodeId::NONE);
        let leader = self.leader.filter(|_| is_following)?;
        Some((leader.high_watermark - self.log.log_end_offset()).max(0))
    }
}
