//! `/health/in-sync`: whether this node has caught up in the metadata quorum and is in the ISR of
//! its partitions.
//!
//! An orchestrator should wait for `/health/in-sync` during a rolling restart: a node serves
//! clients before its replicas catch up, and stopping the next node then would take partitions
//! below `min.insync.replicas`. The check scans all partitions in the node's local metadata, as a
//! metrics scrape does.

use headwater_base::NodeId;
use headwater_metadata::Partition;

use crate::broker::Broker;
use crate::quorum::QuorumStatus;

/// Why the node is not in sync; `None` if it is. The message names no topic, because this HTTP
/// endpoint is served without authentication.
pub(super) fn missing(broker: &Broker) -> Option<String> {
    let config = broker.config.file();
    let must_vote = config.roles.controller && config.quorum.auto_join;
    missing_in_quorum(broker.quorum.status(), must_vote).map(str::to_owned).or_else(|| {
        let image = broker.image();
        let replicas = image.topics.partitions_on(broker.node_id);
        let lagging =
            replicas.filter(|(_, _, partition)| is_lagging(partition, broker.node_id)).count();
        (lagging > 0).then(|| format!("replicas outside the ISR: {lagging}"))
    })
}

fn missing_in_quorum(status: QuorumStatus, must_vote: bool) -> Option<&'static str> {
    if status.leader_id.is_none() {
        // Report the node as not in sync while the metadata quorum has no leader, because its
        // metadata may be stale.
        Some("no active controller")
    } else if status.is_log_stalled {
        Some("cannot append to the metadata log")
    } else if must_vote && !status.is_voter {
        Some("not a voter yet")
    } else {
        None
    }
}

/// Whether the node's replica is missing from the ISR. A replica that a reassignment is still
/// adding does not count: the partition is complete without it.
fn is_lagging(partition: &Partition, node: NodeId) -> bool {
    !partition.isr.contains(&node) && !partition.adding_replicas.contains(&node)
}

#[cfg(test)]
mod tests {
    use headwater_protocol::metadata::partition_record::PartitionRecord;

    use super::*;

    #[test]
    fn a_replica_outside_the_isr_lags_unless_it_is_being_added() {
        let record = PartitionRecord {
            replicas: vec![1, 2, 3],
            isr: vec![1],
            adding_replicas: vec![3],
            leader: 1,
            ..PartitionRecord::default()
        };
        let partition = Partition::from_record(&record).expect("a valid record");
        assert_eq!([1, 2, 3].map(|id| is_lagging(&partition, NodeId(id))), [false, true, false]);
    }

    #[test]
    fn a_controller_that_joins_automatically_must_be_a_voter() {
        let observer = QuorumStatus { leader_id: Some(NodeId(1)), ..QuorumStatus::default() };
        let voter = QuorumStatus { is_voter: true, ..observer };
        assert_eq!(missing_in_quorum(observer, false), None);
        assert_eq!(missing_in_quorum(observer, true), Some("not a voter yet"));
        assert_eq!(missing_in_quorum(voter, true), None);
        let stalled = QuorumStatus { is_log_stalled: true, ..voter };
        assert_eq!(missing_in_quorum(stalled, true), Some("cannot append to the metadata log"));
        assert_eq!(
            missing_in_quorum(QuorumStatus { leader_id: None, ..voter }, true),
            Some("no active controller")
        );
    }
}
