//! Reads the partitions of a fetch within its size limits.

use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{LeaderEpoch, NodeId, Offset};
use headwater_log::ReadMode;
use headwater_remote::RemoteLogManager;
use headwater_replica::Progress;
use headwater_storage::partition::{NotCached, ParkedFetch, Partition, PartitionRead, ReadRequest};

use super::fillers::MAX_FILTERED_BYTES;
use super::{FOLLOWERS_FROM, Fetch, TOPIC_IDS_FROM};
use crate::fetch_session::{PartitionKey, PartitionRequest};

/// The results of one pass over the partitions, in request order.
pub(super) struct Reads {
    /// The read result of each partition in the Fetch request, in request order.
    pub(super) partitions: Vec<PartitionRead>,
    /// The batches that remain after fillers were removed, by index in `partitions`. They are sent
    /// in place of a slice.
    pub(super) filtered: Vec<(usize, Vec<u8>)>,
    /// The total size of the records read, in bytes.
    pub(super) bytes: u64,
    /// The readable bytes, whether or not they fit this response, capped per partition at
    /// `partition_max_bytes`.
    pub(super) available: u64,
    /// Whether some partition has more records in a later segment. A read never spans segments, so
    /// the fetch completes instead of waiting for more data.
    pub(super) goes_on: bool,
    /// Whether a partition has an error, a diverging epoch or a preferred read replica, so that the
    /// Fetch response must be sent without waiting.
    pub(super) urgent: bool,
    /// Whether a requested partition has nothing to return yet, but has records that become
    /// readable after the next disk sync.
    pub(super) unsynced: bool,
    /// A partition's records are being downloaded from remote storage.
    pub(super) is_downloading: bool,
}

impl Fetch {
    /// Reads every requested partition. The first one with data may exceed the limits by its first
    /// batch, so that a large batch never blocks a consumer. The others return whole batches or
    /// nothing (KIP-74): the Java client treats a lone partial batch as a record that exceeds its
    /// limits, and stops.
    ///
    /// Returns [`NotCached`] at the first partition whose data is not in the page cache, if `mode`
    /// forbids waiting for the disk.
    pub(super) fn read(
        &self,
        mode: ReadMode,
        park: Option<&Arc<ParkedFetch>>,
    ) -> Result<Reads, NotCached> {
        let mut reads = Reads {
            partitions: Vec::with_capacity(self.wanted.len()),
            filtered: Vec::new(),
            bytes: 0,
            available: 0,
            goes_on: false,
            urgent: false,
            unsynced: false,
            is_downloading: false,
        };
        let mut left = self.max_bytes;
        let mut filtered_left = MAX_FILTERED_BYTES;

        for wanted in &self.wanted {
            let mut filtered = None;
            let read = match self.partition(wanted) {
                Ok(partition) => {
                    let mut request = self.request(wanted, left, reads.bytes == 0);
                    let preferred_replica = self.closest_replica(&partition, wanted);
                    if preferred_replica.is_some() || self.is_held_back(&partition) {
                        (request.max_bytes, request.min_one_batch) = (0, false);
                    }

                    let read = match self.replica {
                        Some(_) => partition.read_in(mode, &request, park)?,
                        None => {
                            let read;
                            (read, filtered) = self.read_without_fillers(
                                &partition,
                                mode,
                                &request,
                                park,
                                filtered_left,
                            )?;
                            read
                        }
                    };
                    let preferred_replica =
                        preferred_replica.filter(|_| read.error == ErrorCode::None);
                    PartitionRead { of: Some(partition), preferred_replica, ..read }
                }
                Err(error) => PartitionRead::error(error),
            };

            let mut bytes = read.bytes();
            if let Some(batches) = filtered {
                bytes = batches.len() as u64;
                filtered_left = filtered_left.saturating_sub(bytes);
                reads.filtered.push((reads.partitions.len(), batches));
            }
            left = left.saturating_sub(bytes);
            reads.bytes += bytes;
            reads.available += read.available.min(limit_of(wanted));
            reads.goes_on |= read.goes_on;
            reads.is_downloading |= read.is_downloading;
            reads.urgent |= read.error != ErrorCode::None
                || read.diverging.is_some()
                || read.preferred_replica.is_some();
            // Wait for a pending fsync only if the partition has no other records available to this
            // fetch.
            reads.unsynced |= read.unsynced && read.available == 0;
            reads.partitions.push(read);
        }

        Ok(reads)
    }

    /// Reads from the local log or from remote storage.
    pub(super) fn read_for_consumer(
        &self,
        partition: &Arc<Partition>,
        mode: ReadMode,
        request: &ReadRequest,
        park: Option<&Arc<ParkedFetch>>,
    ) -> Result<PartitionRead, NotCached> {
        RemoteLogManager::read(self.broker.remote.as_deref(), partition, mode, request, park)
    }

    pub(super) fn request(&self, wanted: &PartitionRequest, left: u64, first: bool) -> ReadRequest {
        ReadRequest {
            from: Offset(wanted.fetch_offset),
            max_bytes: limit_of(wanted).min(left),
            min_one_batch: first,
            bound: self.bound,
            from_follower: self.reads_followers(),
            current_leader_epoch: LeaderEpoch(wanted.current_leader_epoch),
            last_fetched_epoch: LeaderEpoch(wanted.last_fetched_epoch),
        }
    }

    pub(super) fn partition(&self, wanted: &PartitionRequest) -> Result<Arc<Partition>, ErrorCode> {
        if let Some(error) = self.denied.get(&wanted.key) {
            return Err(*error);
        }
        let (broker, PartitionKey { topic_id, topic, partition: index }) =
            (&self.broker, &wanted.key);
        let partition = match (self.answerer.version >= TOPIC_IDS_FROM, self.reads_followers()) {
            (true, true) => broker.replica_by_id(*topic_id, *index)?,
            (true, false) => broker.partition_by_id(*topic_id, *index)?,
            (false, true) => broker.replica(topic, *index)?,
            (false, false) => broker.partition(topic, *index)?,
        };
        match self.replica {
            // Return a retriable error to a follower that is not a known replica: it may have seen
            // a reassignment before this broker.
            Some((node, _)) if !partition.is_followed_by(node) => match wanted.current_leader_epoch
            {
                0.. => Err(ErrorCode::UnknownLeaderEpoch),
                _ => Err(ErrorCode::NotLeaderOrFollower),
            },
            _ => Ok(partition),
        }
    }

    /// Whether a follower may serve this fetch.
    fn reads_followers(&self) -> bool {
        self.replica.is_none() && self.answerer.version >= FOLLOWERS_FROM
    }

    /// The preferred read replica to which the consumer is redirected (KIP-392), if any.
    fn closest_replica(&self, partition: &Partition, wanted: &PartitionRequest) -> Option<NodeId> {
        partition.closest_replica(self.nearby.as_ref()?, Offset(wanted.fetch_offset))
    }

    /// Whether the replication throttle withholds records from this follower. ISR members are
    /// exempt.
    fn is_held_back(&self, partition: &Partition) -> bool {
        self.replica.is_some_and(|(node, _)| {
            self.is_throttled(partition)
                && !partition.isr().contains(&node)
                && self.broker.copies.sent.is_exceeded()
        })
    }

    /// Whether the leader replication throttle applies to this partition on this broker.
    pub(super) fn is_throttled(&self, partition: &Partition) -> bool {
        partition.settings().is_throttled_leader(partition.id.partition, self.broker.node_id)
    }

    /// Records a follower's fetch offsets as its log end offsets, unless its log diverges. Call
    /// once per request.
    pub(super) fn note_progress(&self, reads: &Reads) {
        let Some((node, broker_epoch)) = self.replica else { return };
        let now_ms = self.broker.runtime.now().as_millis() as i64;
        for (wanted, read) in self.wanted.iter().zip(&reads.partitions) {
            let Some(partition) = &read.of else { continue };
            if matches!(read.error, ErrorCode::CorruptMessage | ErrorCode::KafkaStorageError) {
                partition.note_failed_fetch(node, Offset(wanted.fetch_offset));
            } else if read.error == ErrorCode::None
                && read.diverging.is_none()
                && let Ok(wakes) = partition.fetched_by(
                    node,
                    LeaderEpoch(wanted.current_leader_epoch),
                    progress(wanted, broker_epoch),
                    now_ms,
                )
            {
                wakes.wake();
            }
        }
    }

    /// Removes a completed fetch from its partitions' wait lists.
    pub(super) fn unpark(&self, parked: &Arc<ParkedFetch>) {
        for wanted in &self.wanted {
            if let Ok(partition) = self.partition(wanted) {
                partition.unpark(parked);
            }
        }
    }
}

pub(super) fn progress(wanted: &PartitionRequest, broker_epoch: i64) -> Progress {
    let log_start_offset = Offset(wanted.log_start_offset);
    let end_offset = Offset(wanted.fetch_offset);
    Progress { broker_epoch, log_start_offset, end_offset }
}

/// The request's `partition_max_bytes` for one partition.
fn limit_of(wanted: &PartitionRequest) -> u64 {
    u64::try_from(wanted.max_bytes).unwrap_or(0)
}
