//! The leader's handling of Fetch requests (`KafkaRaftClient.handleFetchRequest`).
//!
//! A voter's fetch offset acknowledges that it has all earlier records on disk. A fetch at the log
//! end waits until there are records, the high watermark advances, or it times out. The leader
//! sends records before they are committed or synced locally.

use headwater_base::{ErrorCode, LeaderEpoch, METADATA_TOPIC, NodeId, Offset, Uuid, planted};
use headwater_protocol::Records;
use headwater_protocol::messages::fetch_request::{FetchPartition, FetchRequest};
use headwater_protocol::messages::fetch_response::{
    EpochEndOffset, FetchResponse, FetchableTopicResponse, LeaderIdAndEpoch, NodeEndpoint,
    PartitionData, SnapshotId,
};
use headwater_replica::LogEnd;

use super::fetch_position::{FetchPosition, LeaderLog};
use super::{Action, Raft, State, Ticket};
use crate::log::RaftLog;
use crate::messages::only;
use crate::voters::ReplicaKey;

/// The maximum number of Fetch requests that the Raft leader holds while waiting for new records.
/// Further ones get an immediate response.
const MOST_PARKED: usize = 10_000;
/// The upper limit applied to the `MaxWaitMs` of a Fetch request.
const LONGEST_WAIT_MS: i32 = 30_000;
/// Caps the request's `MaxBytes`. The first batch is returned even if it is larger.
pub(super) const MOST_BYTES: u64 = 8 << 20;

/// A waiting fetch whose position is valid in the leader's log.
#[derive(Debug)]
pub(super) struct ParkedFetch {
    ticket: Ticket,
    listener: String,
    offset: Offset,
    /// The high watermark that the fetching replica already knows. The waiting fetch completes when
    /// the leader's exceeds it.
    high_watermark: i64,
    max_bytes: u64,
    pub deadline_ms: i64,
}

fn refusal(error: ErrorCode) -> PartitionData {
    PartitionData { error_code: error.code(), ..PartitionData::default() }
}

impl<L: RaftLog> Raft<L> {
    pub(super) fn on_fetch(&mut self, ticket: Ticket, listener: &str, request: &FetchRequest) {
        let topic = only(&request.topics).filter(|topic| topic.topic_id == Uuid::METADATA_TOPIC);
        let asked =
            topic.and_then(|topic| only(&topic.partitions)).filter(|asked| asked.partition == 0);
        let asked = match self
            .check_cluster(request.cluster_id.as_deref())
            .and(asked.ok_or(ErrorCode::InvalidRequest))
        {
            Ok(asked) => asked,
            Err(error) => {
                return self.answer(
                    ticket,
                    FetchResponse { error_code: error.code(), ..Default::default() },
                );
            }
        };

        let mut partition = PartitionData::default();
        match self.note_fetch(request, asked) {
            Ok(FetchPosition::Valid) => return self.park(ticket, listener, request, asked),
            Ok(FetchPosition::Diverging(end)) => {
                partition.diverging_epoch =
                    EpochEndOffset { epoch: end.epoch.0, end_offset: end.offset.0 };
            }
            Ok(FetchPosition::Snapshot(id)) => {
                partition.snapshot_id =
                    SnapshotId { epoch: id.epoch.0, end_offset: id.end_offset.0 };
            }
            Err(error) => partition = refusal(error),
        }

        self.answer(ticket, self.fetch_response(listener, partition));
    }

    /// Validates a fetch, and records the replica's progress.
    fn note_fetch(
        &mut self,
        request: &FetchRequest,
        asked: &FetchPartition,
    ) -> Result<FetchPosition, ErrorCode> {
        let has_known_epoch = (0..=asked.current_leader_epoch).contains(&asked.last_fetched_epoch);
        if request.max_wait_ms < 0 || asked.fetch_offset < 0 || !has_known_epoch {
            return Err(ErrorCode::InvalidRequest);
        }
        self.check_leader(asked.current_leader_epoch)?;

        // Take the larger of the two replica id fields, because the Fetch version determines which
        // one is set.
        let node_id = NodeId(request.replica_id.max(request.replica_state.replica_id));
        if node_id == self.local_id() {
            let why =
                format!("another node fetches the metadata log under this node's id {node_id}");
            self.actions.push_back(Action::Warn(why));
            return Err(ErrorCode::UnknownServerError);
        }

        let offset = Offset(asked.fetch_offset);
        let end = self.log.end();
        let snapshots: Vec<_> = self.log.snapshots().iter().map(|info| info.id).collect();
        let end_of_epoch = &|epoch| self.log.end_of_epoch(epoch);
        let log =
            LeaderLog { start: self.log.start_offset(), end, snapshots: &snapshots, end_of_epoch };
        let position =
            log.position(LogEnd { offset, epoch: LeaderEpoch(asked.last_fetched_epoch) });

        let counts = self.counts_for_commit(&position);
        let key = ReplicaKey::new(node_id, asked.replica_directory_id);
        if let State::Leader(leader) = &mut self.state
            && let Some(replica) =
                leader.replicas.heard(key, &self.history.latest().voters, self.now.monotonic_ms)
            && counts
        {
            replica.fetched(offset, end.offset, self.now.wall_ms);
        }

        Ok(position)
    }

    /// Whether a replica's fetch counts towards the high watermark: only if its log matches the
    /// leader's up to the fetch offset.
    fn counts_for_commit(&self, position: &FetchPosition) -> bool {
        planted!(self.config.planted, DivergedVoterCounts, return true);
        *position == FetchPosition::Valid
    }

    /// Adds a Fetch request to the delayed fetches. It completes right after the current event if
    /// there are new records or a new high watermark, even one that this fetch advanced.
    fn park(
        &mut self,
        ticket: Ticket,
        listener: &str,
        request: &FetchRequest,
        asked: &FetchPartition,
    ) {
        // Cap the replica's reported high watermark at the leader's, because Fetch requests before
        // version 18 do not carry that field.
        let high_watermark = asked.high_watermark.min(self.advertised_high_watermark());
        let State::Leader(leader) = &mut self.state else { return };
        let wait_ms = if leader.parked.len() < MOST_PARKED {
            request.max_wait_ms.min(LONGEST_WAIT_MS)
        } else {
            0
        };
        leader.parked.push(ParkedFetch {
            ticket,
            listener: listener.to_owned(),
            offset: Offset(asked.fetch_offset),
            high_watermark,
            max_bytes: u64::try_from(request.max_bytes).unwrap_or(0).min(MOST_BYTES),
            deadline_ms: self.now.monotonic_ms + i64::from(wait_ms),
        });
    }

    pub(super) fn answer_parked_fetches(&mut self) {
        let end = self.log.end().offset;
        let high_watermark = self.advertised_high_watermark();
        let now_ms = self.now.monotonic_ms;
        let State::Leader(leader) = &mut self.state else { return };
        let is_due = |fetch: &mut ParkedFetch| {
            end > fetch.offset
                || high_watermark > fetch.high_watermark
                || fetch.deadline_ms <= now_ms
        };
        let due: Vec<ParkedFetch> = leader.parked.extract_if(.., is_due).collect();
        for ParkedFetch { ticket, listener, offset: from, max_bytes, .. } in due {
            let response = self.fetch_response(&listener, PartitionData::default());
            if from < end {
                self.actions.push_back(Action::AnswerWithRecords {
                    ticket,
                    response,
                    from,
                    max_bytes,
                });
            } else {
                self.answer(ticket, response);
            }
        }
    }

    pub(super) fn refuse_parked(&mut self, fetch: &ParkedFetch) {
        self.answer(
            fetch.ticket,
            self.fetch_response(&fetch.listener, refusal(ErrorCode::NotLeaderOrFollower)),
        );
    }

    /// Returns the high watermark to send in Fetch responses. A new leader sends −1, because its
    /// own high watermark may still be lower than its followers'.
    fn advertised_high_watermark(&self) -> i64 {
        if self.is_established_leader() { self.high_watermark.0 } else { -1 }
    }

    fn fetch_response(&self, listener: &str, partition: PartitionData) -> FetchResponse {
        let told = self.current_leader_info(listener);
        let partition = PartitionData {
            high_watermark: if partition.error_code == 0 {
                self.advertised_high_watermark()
            } else {
                -1
            },
            log_start_offset: self.log.start_offset().0,
            current_leader: LeaderIdAndEpoch {
                leader_id: told.leader_id,
                leader_epoch: told.epoch,
            },
            records: Records::Bytes(Vec::new()),
            ..partition
        };

        let endpoint = |(host, port): (&str, u16)| NodeEndpoint {
            node_id: told.leader_id,
            host: host.to_owned(),
            port: i32::from(port),
            rack: None,
        };
        let topic = FetchableTopicResponse {
            topic: METADATA_TOPIC.to_owned(),
            topic_id: Uuid::METADATA_TOPIC,
            partitions: vec![partition],
        };
        let node_endpoints = told.address.map(endpoint).into_iter().collect();

        FetchResponse { responses: vec![topic], node_endpoints, ..FetchResponse::default() }
    }
}
