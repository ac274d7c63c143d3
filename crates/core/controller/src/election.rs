//! Updates leaders and ISRs after a broker becomes available or unavailable
//! (`ReplicationControlManager.generateLeaderAndIsrUpdates`).
//!
//! Differs from Kafka in two ways:
//! - A new controller assumes that every unfenced broker is alive, which is wrong after all nodes
//!   went down. Removing the brokers that return first from the ISR would leave only those that may
//!   never return. So a broker that has all its records stays in the ISR, although it is fenced,
//!   until this controller has had a heartbeat from a member that can lead.
//! - No unclean election is held while a replica that could be elected cleanly is presumed dead and
//!   its session has not expired.

use headwater_base::{NodeId, PartitionIndex, Uuid, planted};
use headwater_metadata::{Partition, TopicImage, directory};
use headwater_protocol::metadata::MetadataRecord;

use crate::partition_change::{Election, PartitionChange, TopicRules};
use crate::state::Controller;

/// The maximum number of elections in one periodic operation (`MAX_ELECTIONS_PER_IMBALANCE`).
pub(crate) const MAX_PERIODIC_ELECTIONS: usize = 1_000;

/// A change in a broker's availability that its registration does not reflect yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AvailabilityChange {
    /// The broker is being unfenced, so it can be elected although its registration still shows it
    /// as fenced.
    Unfenced(NodeId),
    /// The broker leaves every ISR and loses its leaderships.
    Inactive(NodeId),
    /// The broker becomes unavailable without losing records. It loses its leaderships, but stays
    /// in any ISR in which no other member is known to be alive.
    Unavailable(NodeId),
    /// The broker shut down uncleanly. It leaves the ISR as with `Inactive`, but may have lost
    /// records, so it is not an eligible leader replica either.
    Crashed(NodeId),
}

impl AvailabilityChange {
    const fn broker(self) -> NodeId {
        let (Self::Unfenced(broker)
        | Self::Inactive(broker)
        | Self::Unavailable(broker)
        | Self::Crashed(broker)) = self;
        broker
    }
}

impl Controller {
    /// The election and ISR rules that follow from a topic's configuration.
    pub(crate) fn rules_of(&self, topic: &TopicImage) -> TopicRules {
        TopicRules {
            topic_id: topic.id,
            election: self.election_of(topic),
            min_isr: self.has_eligible_leaders().then(|| self.min_isr(topic)),
            planted: self.planted,
        }
    }

    fn election_of(&self, topic: &TopicImage) -> Election {
        planted!(self.planted, ElectsOutOfSync, return Election::Unclean);
        if self.unclean_election_enabled(&topic.name) {
            Election::Unclean
        } else {
            Election::Online
        }
    }

    /// Returns the type of automatic leader election allowed for the partition. Unclean election is
    /// not allowed while an ISR or ELR member other than `except` may still return: it was fenced
    /// early, and its session timeout has not passed yet.
    pub(crate) fn allowed_election(
        &self,
        rules: TopicRules,
        partition: &Partition,
        except: Option<NodeId>,
    ) -> Election {
        let mut candidates = partition
            .isr
            .iter()
            .chain(&partition.eligible_leader_replicas)
            .chain(&partition.last_known_elr);
        let may_return = candidates
            .any(|replica| Some(*replica) != except && self.sessions.is_presumed_dead(*replica));
        if may_return { Election::Online } else { rules.election }
    }

    /// Looks up the given partitions, which must be sorted by topic, and yields each with its
    /// topic's leader election settings.
    pub(crate) fn with_rules<'a>(
        &'a self,
        places: &'a [(Uuid, PartitionIndex)],
    ) -> impl Iterator<Item = (TopicRules, PartitionIndex, &'a Partition)> {
        places.chunk_by(|one, next| one.0 == next.0).flat_map(|of_topic| {
            let topic =
                self.state.image.topics.by_id(of_topic[0].0).expect("indexes name existing topics");
            let rules = self.rules_of(topic);
            of_topic.iter().map(move |(_, index)| {
                (
                    rules,
                    *index,
                    &**topic.partition(*index).expect("indexes name existing partitions"),
                )
            })
        })
    }

    /// Appends to `records` the leader and ISR changes caused by a change in a broker's
    /// availability. The partitions in `places` must be sorted by topic.
    pub(crate) fn leader_and_isr_updates(
        &self,
        places: &[(Uuid, PartitionIndex)],
        movement: AvailabilityChange,
        records: &mut Vec<MetadataRecord>,
    ) {
        records.extend(self.with_rules(places).filter_map(|(rules, index, partition)| {
            let election = self.allowed_election(rules, partition, Some(movement.broker()));
            self.update(TopicRules { election, ..rules }, index, partition, movement)
        }));
    }

    /// Like `leader_and_isr_updates` without unclean elections, for a broker that may return before
    /// its session expires.
    pub(crate) fn clean_leader_and_isr_updates(
        &self,
        places: &[(Uuid, PartitionIndex)],
        movement: AvailabilityChange,
        records: &mut Vec<MetadataRecord>,
    ) {
        records.extend(self.with_rules(places).filter_map(|(rules, index, partition)| {
            self.update(
                TopicRules { election: Election::Online, ..rules },
                index,
                partition,
                movement,
            )
        }));
    }

    fn update(
        &self,
        rules: TopicRules,
        index: PartitionIndex,
        partition: &Partition,
        movement: AvailabilityChange,
    ) -> Option<MetadataRecord> {
        let is_alive = |broker| self.is_alive_after(movement, broker);
        let acceptable = |broker| is_alive(broker) && self.has_directory_online(partition, broker);
        let crashed =
            matches!(movement, AvailabilityChange::Crashed(_)).then_some(movement.broker());
        PartitionChange::new(partition, rules, index, &acceptable)
            .election(rules.election)
            .empty_replicas(empty_replicas(partition, is_alive))
            .crashed(crashed)
            .target_isr(self.isr_after(movement, rules, partition))
            .build(&|broker| self.state.image.cluster.default_directory(broker))
            .map(MetadataRecord::from)
    }

    fn is_alive_after(&self, movement: AvailabilityChange, broker: NodeId) -> bool {
        if broker == movement.broker() {
            movement == AvailabilityChange::Unfenced(broker)
        } else {
            self.state.image.cluster.is_active(broker)
        }
    }

    fn isr_after(
        &self,
        movement: AvailabilityChange,
        rules: TopicRules,
        partition: &Partition,
    ) -> Vec<NodeId> {
        let has_live_member = partition.isr.iter().any(|member| {
            let was_heard = *member == movement.broker() || self.sessions.was_heard(*member);
            was_heard
                && self.is_alive_after(movement, *member)
                && self.has_directory_online(partition, *member)
        });

        // A broker that leaves an ISR at or below `min.insync.replicas` can still be elected: it
        // becomes an eligible leader replica (ELR), or stays as the last ISR member.
        let remains_electable = partition.isr.len() <= rules.min_isr.unwrap_or(1);
        let leaves = |member: NodeId| match movement {
            AvailabilityChange::Inactive(broker) | AvailabilityChange::Crashed(broker)
                if broker == member =>
            {
                true
            }
            AvailabilityChange::Unavailable(broker) if broker == member => {
                has_live_member || remains_electable
            }
            _ => has_live_member && !self.is_alive_after(movement, member),
        };
        let isr: Vec<NodeId> =
            partition.isr.iter().copied().filter(|member| !leaves(*member)).collect();

        // Empty an ISR that is below its minimum and has no live member, because eligible leader
        // replicas can lead only if the ISR is empty. Its fenced members become eligible too.
        let is_under_min_isr = rules.min_isr.is_some_and(|min_isr| isr.len() < min_isr);
        if is_under_min_isr && !isr.iter().any(|member| self.is_alive_after(movement, *member)) {
            return Vec::new();
        }
        isr
    }

    /// Returns the partitions whose ISR contains both `broker` and some other broker that is not
    /// active.
    pub(crate) fn in_sync_with_inactive(&self, broker: NodeId) -> Vec<(Uuid, PartitionIndex)> {
        let image = &self.state.image;
        let is_inactive = |member: &NodeId| *member != broker && !image.cluster.is_active(*member);
        let mut places = self.in_sync_on(broker);
        places.retain(|(topic, index)| {
            image.topics.partition(*topic, *index).is_some_and(|it| it.isr.iter().any(is_inactive))
        });
        places
    }

    /// Whether a replica is on an active broker and in a directory that is online.
    pub(crate) fn can_lead(&self, partition: &Partition, broker: NodeId) -> bool {
        self.state.image.cluster.is_active(broker) && self.has_directory_online(partition, broker)
    }

    pub(crate) fn has_directory_online(&self, partition: &Partition, broker: NodeId) -> bool {
        let registration = self.state.image.cluster.broker(broker);
        let directory = partition.directory(broker);
        registration
            .zip(directory)
            .is_some_and(|(broker, directory)| broker.has_online_directory(directory))
    }
}

/// The replicas on live brokers that have reported the loss of their logs.
pub(crate) fn empty_replicas(
    partition: &Partition,
    is_alive: impl Fn(NodeId) -> bool,
) -> Vec<NodeId> {
    let replicas = partition.replicas.iter().zip(&partition.directories);
    replicas
        .filter(|(replica, id)| **id == directory::LOST && is_alive(**replica))
        .map(|(replica, _)| *replica)
        .collect()
}
