//! Detects Raft requests from a controller of another cluster that mistakes this node for one of
//! its voters.
//!
//! Another cluster can mistake this node for its voter if the node lost its disk and was formatted
//! as a new cluster at its old address. Clients with that address among their bootstrap servers
//! would then write to two clusters.

use headwater_base::{NodeId, Uuid};
use headwater_raft::ReplicaKey;
use headwater_raft::messages::Request;

/// A Raft election request from another cluster, addressed to a voter with this node's id but a
/// different directory id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ForeignCall {
    /// The id of the other cluster.
    pub cluster_id: String,
    /// The node id of the request's sender, which belongs to another cluster.
    pub caller: NodeId,
    /// The voter id to which the node from another cluster addressed its request.
    pub voter: NodeId,
}

impl ForeignCall {
    pub(super) fn of(request: &Request, own_cluster_id: &str, local: ReplicaKey) -> Option<Self> {
        let (cluster_id, voter, caller, directory): (_, i32, i32, Uuid) = match request {
            Request::Vote(it) => {
                let partition = it.topics.first()?.partitions.first()?;
                (&it.cluster_id, it.voter_id, partition.replica_id, partition.voter_directory_id)
            }
            Request::BeginQuorumEpoch(it) => {
                let partition = it.topics.first()?.partitions.first()?;
                (&it.cluster_id, it.voter_id, partition.leader_id, partition.voter_directory_id)
            }
            _ => return None,
        };
        let cluster_id = cluster_id.as_ref().filter(|id| *id != own_cluster_id)?;
        let means_predecessor =
            voter == local.node_id.0 && caller != voter && directory != local.directory_id;
        means_predecessor.then(|| Self {
            cluster_id: cluster_id.clone(),
            caller: NodeId(caller),
            voter: NodeId(voter),
        })
    }
}

#[cfg(test)]
mod tests {
    use headwater_protocol::messages::begin_quorum_epoch_request::{
        BeginQuorumEpochRequest, PartitionData, TopicData,
    };

    use super::*;

    #[test]
    fn only_a_call_to_this_node_id_from_another_cluster_counts() {
        let found = |cluster_id: Option<&str>, voter_id| {
            let partitions = vec![PartitionData {
                leader_id: 2,
                voter_directory_id: Uuid(8),
                ..Default::default()
            }];
            let request = BeginQuorumEpochRequest {
                cluster_id: cluster_id.map(str::to_owned),
                voter_id,
                topics: vec![TopicData { partitions, ..Default::default() }],
                ..Default::default()
            };
            ForeignCall::of(&request.into(), "own", ReplicaKey::new(NodeId(1), Uuid(7)))
        };
        let call =
            ForeignCall { cluster_id: "other".to_owned(), caller: NodeId(2), voter: NodeId(1) };
        assert_eq!(found(Some("other"), 1), Some(call));
        assert_eq!(
            [found(Some("own"), 1), found(None, 1), found(Some("other"), 3)],
            [None, None, None]
        );
    }
}
