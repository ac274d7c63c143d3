//! Leaders and ISRs of many partitions after a broker came or went
//! (`ReplicationControlManager.generateLeaderAndIsrUpdates`).

use headwater_base::{NodeId, PartitionIndex, PlantedBug, Uuid};
use headwater_metadata::{Partition, TopicImage};
use headwater_protocol::metadata::MetadataRecord;

use crate::partition_change::{Election, PartitionChange, TopicRules};
use crate::state::Controller;

/// Elections in one decision that nobody has asked for (`MAX_ELECTIONS_PER_IMBALANCE`).
pub(crate) const MAX_PERIODIC_ELECTIONS: usize = 1_000;

/// What happens to a broker, beside what its registration says.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Movement {
    /// It can lead, although its registration is still fenced.
    Comes(NodeId),
    /// It leaves every ISR and leads nothing.
    Goes(NodeId),
    /// It goes, and may have lost records: it is not eligible either.
    Crashed(NodeId),
}

impl Controller {
    /// What the configuration of a topic means for changes of its partitions.
    pub(crate) fn rules_of(&self, topic: &TopicImage) -> TopicRules {
        let unclean =
            self.unclean_election_enabled(&topic.name) || self.planted == PlantedBug::ElectsOutOfSync;
        TopicRules {
            topic_id: topic.id,
            election: if unclean { Election::Unclean } else { Election::Online },
            min_isr: self.has_eligible_leaders().then(|| self.min_isr(topic)),
            planted: self.planted,
        }
    }

    /// The given partitions (sorted by topic), each with the rules of its topic.
    pub(crate) fn with_rules<'a>(
        &'a self,
        places: &'a [(Uuid, PartitionIndex)],
    ) -> impl Iterator<Item = (TopicRules, PartitionIndex, &'a Partition)> {
        places.chunk_by(|one, next| one.0 == next.0).flat_map(|of_topic| {
            let topic = self.state.image.topics.by_id(of_topic[0].0).expect("indexes name existing topics");
            let rules = self.rules_of(topic);
            of_topic.iter().map(move |(_, index)| {
                (rules, *index, &**topic.partition(*index).expect("indexes name existing partitions"))
            })
        })
    }

    /// Appends the changes of the given partitions (sorted by topic) to `records`.
    pub(crate) fn leader_and_isr_updates(
        &self,
        places: &[(Uuid, PartitionIndex)],
        movement: Movement,
        records: &mut Vec<MetadataRecord>,
    ) {
        let (comes, goes, crashed) = match movement {
            Movement::Comes(broker) => (Some(broker), None, None),
            Movement::Goes(broker) => (None, Some(broker), None),
            Movement::Crashed(broker) => (None, Some(broker), Some(broker)),
        };
        for (rules, index, partition) in self.with_rules(places) {
            let acceptable = |broker: NodeId| {
                let alive = Some(broker) != goes
                    && (Some(broker) == comes || self.state.image.cluster.is_active(broker));
                alive && self.has_directory_online(partition, broker)
            };
            let isr = partition.isr.iter().copied().filter(|member| Some(*member) != goes);
            let change = PartitionChange::new(partition, rules, index, &acceptable)
                .election(rules.election)
                .crashed(crashed)
                .target_isr(isr.collect());
            let record = change.build(&|broker| self.state.image.cluster.default_directory(broker));
            records.extend(record.map(MetadataRecord::from));
        }
    }

    /// Whether a replica is on an active broker and in a directory that is online.
    pub(crate) fn can_lead(&self, partition: &Partition, broker: NodeId) -> bool {
        self.state.image.cluster.is_active(broker) && self.has_directory_online(partition, broker)
    }

    pub(crate) fn has_directory_online(&self, partition: &Partition, broker: NodeId) -> bool {
        let registration = self.state.image.cluster.broker(broker);
        let directory = partition.directory(broker);
        registration.zip(directory).is_some_and(|(broker, directory)| broker.has_online_directory(directory))
    }
}
