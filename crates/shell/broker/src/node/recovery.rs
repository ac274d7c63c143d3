//! Metadata quorum recovery on a stopped node (`headwater cluster recover`): its safety checks, and
//! the report of data that may be lost.

use std::collections::BTreeMap;

use headwater_base::config::host_port::HostPort;
use headwater_base::config::node::NodeConfig;
use headwater_base::{LeaderEpoch, NodeId, TopicPartition};
use headwater_controller::recovery::{RejoinLosses, partitions_elsewhere, rejoin_losses};
use headwater_raft::{LogEnd, recovery};
use headwater_runtime::Runtime;
use headwater_storage::data::{DataDirectories, DataError};

use super::start::quorum;
use crate::quorum::recovery::{
    Reply, StoredReplica, latest_snapshot, probe, set_aside, stored_epoch,
};
use crate::quorum::{QuorumConfig, QuorumError};
use crate::tls::links::Links;

/// Why a recovery is refused or has failed, for the operator.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct RecoveryError(pub String);

impl From<DataError> for RecoveryError {
    fn from(error: DataError) -> Self {
        Self(error.to_string())
    }
}

impl From<QuorumError> for RecoveryError {
    fn from(error: QuorumError) -> Self {
        Self(error.to_string())
    }
}

/// A node that does not run. Its directories are locked while this exists.
pub struct StoppedNode {
    runtime: Runtime,
    data: DataDirectories,
    config: QuorumConfig,
}

/// The plan for recovering the quorum from this node, including the metadata that would be kept.
pub struct RecoveryPlan {
    /// The epoch and offset at the end of this node's metadata log. To lose the least metadata,
    /// recover from the node with the highest epoch, and then the highest offset.
    pub end: LogEnd,
    /// When the last record in this node's metadata log was written, in milliseconds since 1970.
    pub last_record_ms: i64,
    /// The other voters.
    pub former_voters: Vec<FormerVoter>,
    /// The partitions without a complete replica on this node, grouped by the list of brokers that
    /// do have one.
    pub partitions_elsewhere: BTreeMap<Vec<NodeId>, Vec<TopicPartition>>,
    /// The name of the directory that receives a backup of the metadata log.
    pub copy: String,
    /// The reason why the metadata quorum must not be recovered from this node; `None` if the
    /// recovery may proceed.
    pub refusal: Option<String>,
    replica: StoredReplica,
}

/// A voter that a recovery removes.
pub struct FormerVoter {
    /// The voter's node id.
    pub id: NodeId,
    /// The address of the voter's controller listener.
    pub address: HostPort,
    reply: Reply,
}

impl FormerVoter {
    /// Whether the voter is running, or may be running.
    #[must_use]
    pub fn responds(&self) -> bool {
        self.reply != Reply::Absent
    }
}

impl StoppedNode {
    /// Locks the node's directories.
    ///
    /// # Errors
    /// As at startup: if the node is running, or its directories or certificates cannot be used.
    pub fn open(runtime: &Runtime, config: &NodeConfig) -> Result<Self, RecoveryError> {
        let data = DataDirectories::open(runtime, config)?;
        let links =
            Links::new(runtime, &config.links).map_err(|error| RecoveryError(error.to_string()))?;
        let config = quorum::configuration(runtime, config, &data, &[], &links);
        Ok(Self { runtime: runtime.clone(), data, config })
    }

    /// Plans a quorum recovery by reading the metadata log and contacting the other voters. Returns
    /// `None` if the node has already been recovered and has not run since.
    ///
    /// # Errors
    /// When the log cannot be read.
    pub async fn plan(&self) -> Result<Option<RecoveryPlan>, RecoveryError> {
        let replica = StoredReplica::read(&self.runtime, &self.data.metadata.disk, &self.config)?;
        if replica.is_recovered {
            return Ok(None);
        }

        let local = self.config.raft.local.key;
        let mut former_voters = Vec::new();
        for voter in replica.voters.iter().filter(|voter| voter.key.node_id != local.node_id) {
            let Some(address) = voter.address_on(&self.config.raft.listener) else { continue };
            let reply =
                probe(&self.runtime, &self.config, replica.epoch, Some(voter.key), address.clone());
            former_voters.push(FormerVoter { id: voter.key.node_id, address, reply: reply.await });
        }

        let unfit = if replica.image.features.metadata_version().is_none() {
            Some("This node has no metadata. Recover from another node.")
        } else if !self.config.raft.is_controller {
            Some(
                "This node has no controller role. If its log is the latest, copy it to a \
                 controller; see docs/operate/quorum.md.",
            )
        } else {
            None
        };
        let votes = usize::from(replica.voters.contains(local));

        Ok(Some(RecoveryPlan {
            end: replica.end,
            last_record_ms: replica.image.provenance.last_timestamp_ms,
            refusal: refusal(replica.epoch, votes, replica.voters.len(), &former_voters)
                .or(unfit.map(str::to_owned)),
            former_voters,
            partitions_elsewhere: partitions_elsewhere(&replica.image, local.node_id),
            copy: replica.copy_name(),
            replica,
        }))
    }

    /// Makes this node the only voter.
    ///
    /// # Errors
    /// The plan's refusal, or the disk's error. The recovery can be repeated then.
    pub fn recover(&self, plan: &RecoveryPlan) -> Result<(), RecoveryError> {
        if let Some(refusal) = &plan.refusal {
            return Err(RecoveryError(refusal.clone()));
        }
        Ok(plan.replica.recover(&self.runtime, &self.data.metadata.disk, &self.config)?)
    }

    /// Asks the controller at `address` for its epoch, and returns whether the quorum has been
    /// through disaster recovery since this node's metadata log was written.
    ///
    /// # Errors
    /// When no controller responds, or the node would still be a voter without its log.
    pub async fn predates(&self, address: &HostPort) -> Result<bool, RecoveryError> {
        let refused = |why: String| Err(RecoveryError(why));
        if self.config.static_voters.contains(self.config.raft.local.key) {
            return refused(format!(
                "controller.quorum.voters names this node. Replace that setting with \
                 controller.quorum.bootstrap.servers={address}."
            ));
        }
        let stored = stored_epoch(&*self.data.metadata.disk)?;
        match probe(&self.runtime, &self.config, LeaderEpoch(0), None, address.clone()).await {
            Reply::Present { epoch, .. } => {
                Ok(stored.is_some_and(|own| recovery::lies_between(own, epoch)))
            }
            Reply::Absent => refused(format!(
                "No controller of this cluster responds at {address}. Start the recovered node, \
                 and name its controller listener."
            )),
            Reply::Unclear(why) => {
                refused(format!("{address} does not respond as a controller: {why}"))
            }
        }
    }

    /// Compares this node's metadata with that of the recovered quorum, whose active controller is
    /// at `address`, to report what rejoining would discard.
    ///
    /// # Errors
    /// When this node's metadata or the controller's cannot be read.
    pub async fn rejoin_losses(&self, address: &HostPort) -> Result<RejoinLosses, RecoveryError> {
        let Self { runtime, config, data } = self;
        let own = StoredReplica::read(runtime, &data.metadata.disk, config)?.image;
        let Reply::Present { epoch, .. } =
            probe(runtime, config, LeaderEpoch(0), None, address.clone()).await
        else {
            return Err(RecoveryError(format!("no controller responds at {address}")));
        };
        let snapshot = latest_snapshot(runtime, config, epoch, address.clone()).await;
        let (offset, recovered) = snapshot.map_err(|error| RecoveryError(error.to_string()))?;
        Ok(rejoin_losses(
            &own,
            &recovered,
            recovery::is_recovery_point(offset),
            config.raft.local.key.node_id,
        ))
    }

    /// Moves the stopped node's metadata log aside, so that the node can start without it. Returns
    /// the log's new name.
    ///
    /// # Errors
    /// Disk errors.
    pub fn set_log_aside(&self) -> Result<String, RecoveryError> {
        Ok(set_aside(&self.runtime, &*self.data.metadata.disk)?)
    }
}

/// Returns the reason to refuse a quorum recovery, if any, based on the other voters' responses.
/// `own_epoch` is this node's Raft epoch, `own_votes` is 1 if this node is a voter and otherwise 0,
/// and `voters` is the number of voters.
fn refusal(
    own_epoch: LeaderEpoch,
    own_votes: usize,
    voters: usize,
    others: &[FormerVoter],
) -> Option<String> {
    for FormerVoter { id, address, reply } in others {
        match reply {
            Reply::Present { epoch, .. } if recovery::lies_between(own_epoch, *epoch) => {
                return Some(format!(
                    "The quorum was recovered already, and node {id} is part of it. Use `--rejoin \
                     {address}` on this node."
                ));
            }
            // Refuse the recovery if any voter is the leader, even without a known majority: the
            // voter set may have changed in records that this node lacks.
            Reply::Present { leader, .. } if leader == id => {
                return Some(format!(
                    "Node {id} leads the quorum, so it needs no recovery. Start this node."
                ));
            }
            Reply::Unclear(why) => {
                return Some(format!(
                    "Cannot tell whether node {id} runs at {address}: {why}. Stop what listens \
                     there."
                ));
            }
            _ => {}
        }
    }

    let responding = others.iter().filter(|it| it.responds()).count();
    (responding > 0 && (responding + own_votes) * 2 > voters).then(|| {
        "With this node, a majority of the voters responds, so the quorum needs no recovery. Start \
         this node."
            .to_owned()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_recovery_is_refused_while_the_quorum_can_work() {
        let present =
            |epoch, leader| Reply::Present { epoch: LeaderEpoch(epoch), leader: NodeId(leader) };
        let cases = [
            (1, 3, vec![Reply::Absent, Reply::Absent], ""),
            (1, 1, vec![], ""),
            (1, 3, vec![present(5, -1), Reply::Absent], "a majority"),
            (0, 3, vec![present(5, -1)], ""),
            (1, 5, vec![present(5, 4)], ""),
            (1, 5, vec![present(5, 4), present(5, 4)], "a majority"),
            (1, 5, vec![present(9, 2)], "Node 2 leads"),
            (1, 5, vec![present(20_000_009, 2)], "--rejoin h:1"),
            (1, 5, vec![Reply::Unclear("TLS".to_owned())], "Cannot tell"),
        ];
        for (own_votes, voters, replies, expected) in cases {
            let address = HostPort { host: "h".to_owned(), port: 1 };
            let voter =
                |(id, reply)| FormerVoter { id: NodeId(id), address: address.clone(), reply };
            let others: Vec<_> = (2..).zip(replies).map(voter).collect();
            let found = refusal(LeaderEpoch(5), own_votes, voters, &others).unwrap_or_default();
            assert!(
                found.contains(expected) && found.is_empty() == expected.is_empty(),
                "{expected}: {found}"
            );
        }
    }
}
