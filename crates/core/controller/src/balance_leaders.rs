//! Periodic preferred leader election (`ReplicationControlManager.maybeBalancePartitionLeaders`).
//! Without it, a restarted broker would lead no partitions.

use headwater_metadata::Partition;

use crate::decision::Decision;
use crate::election::MAX_PERIODIC_ELECTIONS;
use crate::partition_change::{Election, PartitionChange};
use crate::state::Controller;

/// The preferred leader election, run every
/// [`ControllerConfig::balance_interval_ms`](crate::ControllerConfig::balance_interval_ms).
#[derive(Clone, Copy, Debug)]
pub struct BalanceLeaders;

impl Controller {
    /// Elects preferred leaders. The result is whether more elections may be pending.
    pub(crate) fn balance_leaders(&self) -> Decision<bool> {
        let mut records = Vec::new();
        let is_imbalanced = |partition: &Partition| {
            !partition.has_preferred_leader()
                && self.can_lead(partition, partition.preferred_replica())
        };
        for topic in self.state.image.topics.iter() {
            for (index, partition) in
                topic.partitions().filter(|(_, partition)| is_imbalanced(partition))
            {
                if records.len() >= MAX_PERIODIC_ELECTIONS {
                    return Decision::records(records, true);
                }
                let acceptable = |replica| self.can_lead(partition, replica);
                let change =
                    PartitionChange::new(partition, self.rules_of(topic), index, &acceptable)
                        .election(Election::Preferred)
                        .build(&|replica| self.state.image.cluster.default_directory(replica));
                records.extend(change.map(Into::into));
            }
        }
        Decision::records(records, false)
    }
}
