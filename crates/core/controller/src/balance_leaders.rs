//! Now and then partitions go back to their preferred leaders (`ReplicationControlManager.maybeBalancePartitionLeaders`). Otherwise a
//! broker that was away would lead nothing any more, and the others all.

use headwater_metadata::Partition;

use crate::decide::Decision;
use crate::election::MAX_PERIODIC_ELECTIONS;
use crate::partition_change::{Election, PartitionChange};
use crate::state::Controller;

/// The time of [`ControllerConfig::balance_interval_ms`](crate::ControllerConfig::balance_interval_ms) has passed.
#[derive(Clone, Copy, Debug)]
pub struct BalanceLeaders;

impl Controller {
    /// Answers whether there may be more to elect.
    pub(crate) fn balance_leaders(&self) -> Decision<bool> {
        let mut records = Vec::new();
        let is_imbalanced = |partition: &Partition| {
            !partition.has_preferred_leader() && self.can_lead(partition, partition.preferred_replica())
        };
        for topic in self.state.image.topics.iter() {
            for (index, partition) in topic.partitions().filter(|(_, partition)| is_imbalanced(partition)) {
                if records.len() >= MAX_PERIODIC_ELECTIONS {
                    return Decision::records(records, true);
                }
                let acceptable = |replica| self.can_lead(partition, replica);
                let change = PartitionChange::new(partition, self.rules_of(topic), index, &acceptable)
                    .election(Election::Preferred)
                    .build(&|replica| self.state.image.cluster.default_directory(replica));
                records.extend(change.map(Into::into));
            }
        }
        Decision::records(records, false)
    }
}
