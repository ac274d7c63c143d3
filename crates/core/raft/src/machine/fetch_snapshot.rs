//! FetchSnapshot: the leader serves a snapshot file in chunks
//! (`KafkaRaftClient.handleFetchSnapshotRequest`).

use headwater_base::{ErrorCode, LeaderEpoch, METADATA_TOPIC, NodeId, Offset};
use headwater_protocol::Records;
use headwater_protocol::messages::fetch_snapshot_request::{self as request, FetchSnapshotRequest};
use headwater_protocol::messages::fetch_snapshot_response::{
    self as response, FetchSnapshotResponse, LeaderIdAndEpoch, NodeEndpoint, PartitionSnapshot,
    TopicSnapshot,
};

use super::fetch::MOST_BYTES;
use super::{Action, Raft, State, Ticket};
use crate::log::RaftLog;
use crate::messages::only;
use crate::snapshot::SnapshotId;
use crate::snapshot::retention::SnapshotInfo;
use crate::voters::ReplicaKey;

impl<L: RaftLog> Raft<L> {
    pub(super) fn on_fetch_snapshot(
        &mut self,
        ticket: Ticket,
        listener: &str,
        request: &FetchSnapshotRequest,
    ) {
        let asked =
            only(&request.topics).and_then(|topic| Some((&topic.name, only(&topic.partitions)?)));
        let (topic, asked) = match self
            .check_cluster(request.cluster_id.as_deref())
            .and(asked.ok_or(ErrorCode::InvalidRequest))
        {
            Ok(asked) => asked,
            Err(error) => {
                return self.answer(
                    ticket,
                    FetchSnapshotResponse { error_code: error.code(), ..Default::default() },
                );
            }
        };

        let mut response = self.snapshot_response(listener, topic, asked.partition);
        let partition = &mut response.topics[0].partitions[0];
        if topic != METADATA_TOPIC || asked.partition != 0 {
            partition.error_code = ErrorCode::UnknownTopicOrPartition.code();
            partition.current_leader = LeaderIdAndEpoch::default();
            return self.answer(ticket, response);
        }

        let (SnapshotInfo { id, size_bytes, .. }, position) = match self.find_snapshot_chunk(asked)
        {
            Ok(piece) => piece,
            Err(error) => {
                partition.error_code = error.code();
                return self.answer(ticket, response);
            }
        };

        if let State::Leader(leader) = &mut self.state {
            let key = ReplicaKey::new(NodeId(request.replica_id), asked.replica_directory_id);
            leader.replicas.heard(key, &self.history.latest().voters, self.now.monotonic_ms);
        }

        partition.snapshot_id =
            response::SnapshotId { end_offset: id.end_offset.0, epoch: id.epoch.0 };
        (partition.size, partition.position) = (size_bytes.cast_signed(), asked.position);
        let max_bytes = u64::try_from(request.max_bytes).unwrap_or(0).min(MOST_BYTES);
        let bytes = position..size_bytes.min(position + max_bytes);
        self.actions.push_back(Action::AnswerWithSnapshot { ticket, response, id, bytes });
    }

    fn find_snapshot_chunk(
        &self,
        asked: &request::PartitionSnapshot,
    ) -> Result<(SnapshotInfo, u64), ErrorCode> {
        self.check_leader(asked.current_leader_epoch)?;
        let id = SnapshotId {
            end_offset: Offset(asked.snapshot_id.end_offset),
            epoch: LeaderEpoch(asked.snapshot_id.epoch),
        };
        // The bootstrap checkpoint is never served: the first leader copies its voters into the
        // log.
        let found =
            self.log.snapshots().iter().find(|info| info.id == id && id != SnapshotId::BOOTSTRAP);
        let info = *found.ok_or(ErrorCode::SnapshotNotFound)?;
        let position =
            u64::try_from(asked.position).ok().filter(|position| *position < info.size_bytes);
        Ok((info, position.ok_or(ErrorCode::PositionOutOfRange)?))
    }

    fn snapshot_response(&self, listener: &str, topic: &str, index: i32) -> FetchSnapshotResponse {
        let told = self.current_leader_info(listener);
        let partition = PartitionSnapshot {
            index,
            current_leader: LeaderIdAndEpoch {
                leader_id: told.leader_id,
                leader_epoch: told.epoch,
            },
            unaligned_records: Records::Bytes(Vec::new()),
            ..PartitionSnapshot::default()
        };
        let endpoint = |(host, port): (&str, u16)| NodeEndpoint {
            node_id: told.leader_id,
            host: host.to_owned(),
            port,
        };
        FetchSnapshotResponse {
            topics: vec![TopicSnapshot { name: topic.to_owned(), partitions: vec![partition] }],
            node_endpoints: told.address.map(endpoint).into_iter().collect(),
            ..FetchSnapshotResponse::default()
        }
    }
}
