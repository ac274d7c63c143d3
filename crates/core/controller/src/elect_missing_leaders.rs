//! Periodic election for partitions without a leader
//! (`ReplicationControlManager.maybeElectUncleanLeaders`). This is how
//! `unclean.leader.election.enable` takes effect on partitions that lost their leader before it was
//! set.
//!
//! Differs from Kafka: this periodic check also runs clean elections. They can be outstanding if a
//! controller failed after writing the record that unfences a broker, but before the records that
//! make it a leader.

use headwater_base::NodeId;
use headwater_protocol::metadata::MetadataRecord;

use crate::decision::Decision;
use crate::election::{MAX_PERIODIC_ELECTIONS, empty_replicas};
use crate::partition_change::PartitionChange;
use crate::state::Controller;

/// Elects leaders for leaderless partitions, at controller activation and every
/// `unclean.leader.election.interval.ms`.
#[derive(Clone, Copy, Debug)]
pub struct ElectMissingLeaders;

impl Controller {
    /// Elects leaders for leaderless partitions. The result is whether more elections may be
    /// pending.
    pub(crate) fn elect_missing_leaders(&self) -> Decision<bool> {
        let places = self.led_by(NodeId::NONE);
        let changes = self.with_rules(&places).filter_map(|(rules, index, partition)| {
            let acceptable = |replica| self.can_lead(partition, replica);
            PartitionChange::new(partition, rules, index, &acceptable)
                .election(self.allowed_election(rules, partition, None))
                .empty_replicas(empty_replicas(partition, |replica| {
                    self.state.image.cluster.is_active(replica)
                }))
                .build(&|replica| self.state.image.cluster.default_directory(replica))
                .filter(|record| record.leader >= 0)
        });
        let records: Vec<_> =
            changes.take(MAX_PERIODIC_ELECTIONS).map(MetadataRecord::from).collect();
        let is_cut_short = records.len() == MAX_PERIODIC_ELECTIONS;
        Decision::records(records, is_cut_short)
    }
}
