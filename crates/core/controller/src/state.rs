//! The controller's state.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_base::{NodeId, Offset, PartitionIndex, PlantedBug, Uuid};
use headwater_metadata::{Image, MetadataVersion, Partition};
use imbl::{OrdMap, OrdSet};

use crate::config::ControllerConfig;
use crate::mutation_buckets::MutationQuotas;
use crate::sessions::{Sessions, Soft};
use crate::topic_name;

/// The controller: replicated state, indexes derived from it, and broker liveness, which is not
/// replicated.
#[derive(Clone, Debug)]
pub struct Controller {
    pub(crate) config: ControllerConfig,
    pub(crate) state: State,
    /// The state before the open transaction, and the offset at which it began.
    pub(crate) before_transaction: Option<(Offset, Box<State>)>,
    pub(crate) sessions: Sessions,
    pub(crate) mutations: MutationQuotas,
    /// The voters of the quorum.
    pub(crate) voters: Vec<NodeId>,
    pub(crate) planted: PlantedBug,
}

/// A (broker id, topic id, partition index) entry in the controller's per-broker indexes of ISR
/// membership, ELR membership and leadership.
pub(crate) type IndexEntry = (NodeId, Uuid, PartitionIndex);

/// The replicated state. Cloning is cheap.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct State {
    /// The metadata after all applied records.
    pub(crate) image: Image,
    /// An index of ISR membership by broker: one entry of broker, topic id and partition for each
    /// in-sync replica.
    pub(crate) in_sync: OrdSet<IndexEntry>,
    /// An index of all eligible leader replicas (ELR), ordered by broker, topic and partition.
    pub(crate) eligible: OrdSet<IndexEntry>,
    /// All partitions, indexed by leader. Leaderless partitions are under [`NodeId::NONE`].
    pub(crate) led: OrdSet<IndexEntry>,
    /// The topic id and partition index of every partition with an ongoing reassignment.
    pub(crate) reassigning: OrdSet<(Uuid, PartitionIndex)>,
    /// Topics whose names can collide in metric names, keyed by the normalized name.
    pub(crate) colliding: OrdMap<String, OrdSet<Arc<str>>>,
    /// The offset of each broker's registration record. Snapshots do not store it, so the
    /// snapshot's offset is used instead.
    pub(crate) registered_at: OrdMap<NodeId, Offset>,
}

impl State {
    /// Builds the state and its indexes from an image.
    pub(crate) fn of(image: Image) -> Self {
        let mut state = State::default();
        for topic in image.topics.iter() {
            state.topic_named(&topic.name);
            for (index, partition) in topic.partitions() {
                state.index(topic.id, index, None, Some(partition));
            }
        }
        let offset = image.provenance.offset;
        state.registered_at = image.cluster.brokers().map(|broker| (broker.id, offset)).collect();
        state.image = image;
        state
    }

    /// Updates the indexes when a partition changes from `before` to `after`.
    pub(crate) fn index(
        &mut self,
        topic: Uuid,
        index: PartitionIndex,
        before: Option<&Partition>,
        after: Option<&Partition>,
    ) {
        let update = |places: &mut OrdSet<IndexEntry>, members: fn(&Partition) -> &[NodeId]| {
            let before = before.map(members).unwrap_or_default();
            let after = after.map(members).unwrap_or_default();
            for member in before.iter().filter(|member| !after.contains(member)) {
                places.remove(&(*member, topic, index));
            }
            for member in after.iter().filter(|member| !before.contains(member)) {
                places.insert((*member, topic, index));
            }
        };
        update(&mut self.in_sync, |partition| &partition.isr);
        update(&mut self.eligible, |partition| &partition.eligible_leader_replicas);
        update(&mut self.led, |partition| std::slice::from_ref(&partition.leader));
        match after.is_some_and(Partition::is_reassigning) {
            true => self.reassigning.insert((topic, index)),
            false => self.reassigning.remove(&(topic, index)),
        };
    }

    /// The topics with partitions whose reassignment is not complete.
    pub(crate) fn reassigning_topics(&self) -> impl Iterator<Item = Uuid> {
        let mut before = None;
        self.reassigning.iter().filter_map(move |(topic, _)| {
            (before.replace(*topic) != Some(*topic)).then_some(*topic)
        })
    }

    pub(crate) fn topic_named(&mut self, name: &Arc<str>) {
        if topic_name::has_collision_chars(name) {
            self.colliding
                .entry(topic_name::unify_collision_chars(name))
                .or_default()
                .insert(name.clone());
        }
    }

    pub(crate) fn topic_unnamed(&mut self, name: &Arc<str>) {
        let unified = topic_name::unify_collision_chars(name);
        if let Some(names) = self.colliding.get_mut(&unified) {
            names.remove(name);
            if names.is_empty() {
                self.colliding.remove(&unified);
            }
        }
    }
}

fn all_of(broker: NodeId) -> std::ops::RangeInclusive<IndexEntry> {
    let first = (broker, Uuid(0), PartitionIndex(i32::MIN));
    let last = (broker, Uuid(u128::MAX), PartitionIndex(i32::MAX));
    first..=last
}

impl Controller {
    /// Creates a controller with empty metadata.
    #[must_use]
    pub fn new(config: ControllerConfig) -> Self {
        Self::from_image(config, Image::default())
    }

    /// A controller that starts from a snapshot. Its state is that of a controller that applied the
    /// log up to there.
    #[must_use]
    pub fn from_image(config: ControllerConfig, image: Image) -> Self {
        let sessions = Sessions::default();
        let mutations = MutationQuotas::default();
        Self {
            config,
            state: State::of(image),
            before_transaction: None,
            sessions,
            mutations,
            voters: Vec::new(),
            planted: PlantedBug::Nothing,
        }
    }

    /// The metadata after all applied records, including uncommitted ones.
    #[must_use]
    pub fn image(&self) -> &Image {
        &self.state.image
    }

    #[must_use]
    pub fn config(&self) -> &ControllerConfig {
        &self.config
    }

    /// Updates the controller's finalized level of `kraft.version`.
    pub fn set_kraft_version(&mut self, level: i16) {
        self.config.kraft_version = level;
    }

    /// Updates the controller's list of quorum voters.
    pub fn set_voters(&mut self, voters: Vec<NodeId>) {
        self.voters = voters;
    }

    /// Enables a deliberate bug for a simulation to detect.
    pub fn plant(&mut self, bug: PlantedBug) {
        self.planted = bug;
    }

    /// The level of `metadata.version`. It is set before any operation other than activation runs.
    pub(crate) fn metadata_version(&self) -> MetadataVersion {
        self.state.image.features.metadata_version().unwrap_or(MetadataVersion::OLDEST)
    }

    /// The partitions whose ISR contains a broker, sorted by topic.
    pub(crate) fn in_sync_on(&self, broker: NodeId) -> Vec<(Uuid, PartitionIndex)> {
        self.state.in_sync.range(all_of(broker)).map(|(_, topic, index)| (*topic, *index)).collect()
    }

    /// Partitions of which a broker is an eligible leader replica, by topic.
    pub(crate) fn eligible_on(&self, broker: NodeId) -> Vec<(Uuid, PartitionIndex)> {
        self.state
            .eligible
            .range(all_of(broker))
            .map(|(_, topic, index)| (*topic, *index))
            .collect()
    }

    /// Returns the partitions that `broker` leads. Pass [`NodeId::NONE`] to get the leaderless
    /// partitions.
    pub(crate) fn led_by(&self, broker: NodeId) -> Vec<(Uuid, PartitionIndex)> {
        self.state.led.range(all_of(broker)).map(|(_, topic, index)| (*topic, *index)).collect()
    }

    pub(crate) fn has_leaderships(&self, broker: NodeId) -> bool {
        self.state.led.range(all_of(broker)).next().is_some()
    }

    /// The current epoch of each registered broker.
    #[must_use]
    pub fn broker_epochs(&self) -> BTreeMap<NodeId, i64> {
        self.state.image.cluster.brokers().map(|broker| (broker.id, broker.epoch)).collect()
    }

    /// Whether the replicated states of two controllers are equal. The offsets of registrations are
    /// compared when `and_offsets` is set; a snapshot does not hold them.
    #[must_use]
    pub fn same_state(&self, other: &Controller, and_offsets: bool) -> bool {
        let mut theirs = other.state.clone();
        theirs.image.provenance = self.state.image.provenance;
        if !and_offsets {
            theirs.registered_at = self.state.registered_at.clone();
        }
        self.state == theirs
            && self.before_transaction.is_some() == other.before_transaction.is_some()
    }

    /// Called when this controller becomes active. Starts a session with the full timeout for every
    /// unfenced broker.
    pub fn begin_sessions(&mut self, now_ms: i64) {
        self.sessions = Sessions::begin(&self.state.image, self.planted, now_ms);
        self.mutations = MutationQuotas::default();
    }

    /// Applies one change to the controller's unreplicated state: broker sessions or mutation quota
    /// usage. Call it after applying the metadata records of the same operation.
    pub fn apply_soft(&mut self, soft: &Soft) {
        if let Soft::PartitionsCounted { shared_by, left, now_ms } = soft {
            self.mutations.apply(self.config.mutation_windows(), shared_by, *left, *now_ms);
        }
        self.sessions.apply(soft, self.state.image.provenance.offset);
    }

    /// When [`crate::FenceStaleBroker`] should run next; `None` while no broker has a session.
    #[must_use]
    pub fn next_expiry_ms(&self) -> Option<i64> {
        self.sessions.next_expiry_ms(self.config.session_timeout_ms())
    }
}
