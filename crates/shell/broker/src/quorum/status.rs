//! The quorum status, for the rest of the node.

use headwater_base::{LeaderEpoch, NodeId, Offset};
use headwater_raft::{Replication, VoterSet};

/// The metadata quorum's state as known to any node. It changes on elections and voter changes, but
/// not when records are appended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct QuorumStatus {
    pub epoch: LeaderEpoch,
    /// The leader of the current epoch, if known.
    pub leader_id: Option<NodeId>,
    /// The candidate that this node voted for in the current epoch.
    pub voted_id: Option<NodeId>,
    /// The active controller is on this node.
    pub is_active: bool,
    /// Whether the latest voter set contains this node with its current directory id.
    pub is_voter: bool,
    /// This node is the only voter.
    pub is_only_voter: bool,
    /// Whether this node cannot append to its metadata log, so that its metadata is stale.
    pub is_log_stalled: bool,
    /// The number of voters.
    pub voters: usize,
    /// The committed level of `kraft.version`. It is Raft state, so metadata images lack it.
    pub kraft_version: i16,
}

/// The quorum state that only the leader has.
#[derive(Clone, Debug)]
pub struct QuorumDescription {
    pub epoch: LeaderEpoch,
    /// The high watermark of the metadata log; `None` until the leader's epoch is established.
    pub high_watermark: Option<Offset>,
    pub voters: VoterSet,
    /// The replication progress of each replica.
    pub replication: Replication,
}
