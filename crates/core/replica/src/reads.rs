//! The low watermark for DeleteRecords, and the choice of a preferred read replica.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::{NodeId, Offset};

use crate::Leader;

impl Leader {
    /// The lowest log start offset of all replicas (`Partition.lowWatermarkIfLeader`); `log_start`
    /// is the leader's. Only replicas on the live `brokers` count, because it is unknown when the
    /// others will delete.
    #[must_use]
    pub fn low_watermark(&self, log_start: Offset, brokers: &BTreeMap<NodeId, i64>) -> Offset {
        let at_work = self.followers.iter().filter(|(node, _)| brokers.contains_key(node));
        let starts =
            at_work.map(|(_, it)| it.end_offset.map_or(Offset::NONE, |_| it.log_start_offset));
        starts.fold(log_start, Offset::min)
    }

    /// The preferred read replica for a consumer at `offset`, among the brokers `nearby` in its
    /// rack (`RackAwareReplicaSelector`); `None` for the leader. Lagging followers are excluded,
    /// because they would only send the consumer back.
    #[must_use]
    pub fn closest_replica(&self, nearby: &BTreeSet<NodeId>, offset: Offset) -> Option<NodeId> {
        if nearby.contains(&self.local) {
            return None;
        }
        let followers = self.followers.iter().filter(|(node, follower)| {
            nearby.contains(node)
                && self.registration.isr.contains(node)
                && follower.log_start_offset <= offset
                && follower.end_offset.is_some_and(|end| end >= offset)
        });
        let best = followers.max_by_key(|(node, it)| (it.end_offset, it.caught_up_ms, **node));
        best.map(|(node, _)| *node)
    }
}
