//! The state of a classic group, and the rules that depend only on it (`ClassicGroup`).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_protocol::group::group_metadata_key::GroupMetadataKey;
use headwater_protocol::group::group_metadata_value::{GroupMetadataValue, MemberMetadata};
use headwater_protocol::messages::join_group_request::JoinGroupRequestProtocol;
use imbl::{OrdMap, OrdSet};

use super::member::Member;
use crate::record::GroupRecord;
use crate::state::classic::embedded;

/// The protocol type of consumers, whose metadata the coordinator may read.
pub(crate) const CONSUMER: &str = "consumer";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClassicState {
    /// The group has no members.
    Empty,
    /// Waits for members to join.
    PreparingRebalance,
    /// Waits for the leader's assignment.
    CompletingRebalance,
    /// The leader has sent the assignment.
    Stable,
}

impl ClassicState {
    /// Kafka's name for the state.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            ClassicState::Empty => "Empty",
            ClassicState::PreparingRebalance => "PreparingRebalance",
            ClassicState::CompletingRebalance => "CompletingRebalance",
            ClassicState::Stable => "Stable",
        }
    }
}

/// The state of the initial rebalance delay, during which a previously empty group waits for more
/// members.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct InitialWait {
    pub(crate) delay_ms: i64,
    pub(crate) remaining_ms: i64,
    /// Whether a member joined during the latest period of the initial rebalance delay, which
    /// extends the delay.
    pub(crate) member_added: bool,
}

/// A classic group. Cheap to clone.
#[derive(Clone, Debug)]
pub struct ClassicGroup {
    /// `group.id`.
    pub id: Arc<str>,
    pub state: ClassicState,
    /// The wall-clock time of the last state change; `None` if the loaded record had none.
    pub state_since_ms: Option<i64>,
    /// The generation id, which increases with each rebalance.
    pub generation: i32,
    /// The protocol type, for example `consumer` or `connect`.
    pub protocol_type: Option<Arc<str>>,
    /// The protocol of this generation.
    pub protocol: Option<Arc<str>>,
    /// The member that computes the assignment.
    pub leader: Option<Arc<str>>,
    /// All members, by id.
    pub members: OrdMap<Arc<str>, Arc<Member>>,
    /// Ids of static members, by instance id.
    pub(crate) instances: OrdMap<Arc<str>, Arc<str>>,
    /// Member ids returned with MEMBER_ID_REQUIRED that have not joined yet.
    pub(crate) pending_joins: OrdSet<Arc<str>>,
    /// Members of this generation that have not sent SyncGroup.
    pub(crate) pending_syncs: OrdSet<Arc<str>>,
    /// The number of members with a pending JoinGroup request.
    pub(crate) joining: usize,
    /// The number of members that support each protocol.
    supporters: OrdMap<Arc<str>, usize>,
    /// The topics that any member subscribes to; `None` if unknown.
    pub(crate) subscribed: Option<Arc<BTreeSet<String>>>,
    /// The state of the initial rebalance delay, during the first rebalance of an empty group.
    pub(crate) initial: Option<InitialWait>,
    /// The group's latest record in the log.
    pub(crate) stored: Option<Arc<GroupMetadataValue>>,
}

impl ClassicGroup {
    /// A new, empty group.
    pub(crate) fn new(id: Arc<str>, wall_ms: i64) -> Self {
        Self { state_since_ms: Some(wall_ms), ..Self::simple(id) }
    }

    /// Creates a simple group: one without members or a protocol type, which only stores committed
    /// offsets.
    pub(crate) fn simple(id: Arc<str>) -> Self {
        Self {
            id,
            state: ClassicState::Empty,
            state_since_ms: None,
            generation: 0,
            protocol_type: None,
            protocol: None,
            leader: None,
            members: OrdMap::new(),
            instances: OrdMap::new(),
            pending_joins: OrdSet::new(),
            pending_syncs: OrdSet::new(),
            joining: 0,
            supporters: OrdMap::new(),
            subscribed: None,
            initial: None,
            stored: None,
        }
    }

    /// Restores a group from its record.
    pub(crate) fn loaded(id: Arc<str>, value: &GroupMetadataValue) -> Self {
        let mut group = Self::simple(id);
        group.generation = value.generation;
        group.protocol = value.protocol.as_deref().map(Arc::from);
        group.state_since_ms =
            (value.current_state_timestamp != -1).then_some(value.current_state_timestamp);
        group.protocol_type =
            (!value.protocol_type.is_empty()).then(|| Arc::from(value.protocol_type.as_str()));
        for stored in &value.members {
            group.put(Member::loaded(stored, value.protocol.as_deref()));
        }
        group.leader = value.leader.as_deref().map(Arc::from);
        group.state =
            if group.members.is_empty() { ClassicState::Empty } else { ClassicState::Stable };
        group.subscribed = group.read_subscriptions();
        group.stored = Some(Arc::new(value.clone()));
        group
    }

    /// The group's current metadata record, with each member's assignment taken from `assignment`.
    pub(crate) fn record(&self, assignment: impl Fn(&Member) -> Vec<u8>) -> GroupRecord {
        let protocol = self.protocol.as_deref();
        let members = self.members.values().map(|member| MemberMetadata {
            member_id: member.id.to_string(),
            group_instance_id: member.instance_id.as_deref().map(str::to_owned),
            client_id: member.client_id.clone(),
            client_host: member.client_host.clone(),
            rebalance_timeout: member.rebalance_timeout_ms,
            session_timeout: member.session_timeout_ms,
            subscription: protocol
                .map(|protocol| member.metadata(protocol).to_vec())
                .unwrap_or_default(),
            assignment: assignment(member),
        });
        let value = GroupMetadataValue {
            protocol_type: self.protocol_type.as_deref().unwrap_or_default().to_owned(),
            generation: self.generation,
            protocol: protocol.map(str::to_owned),
            leader: self.leader.as_deref().map(str::to_owned),
            current_state_timestamp: self.state_since_ms.unwrap_or(-1),
            members: members.collect(),
        };
        GroupRecord::Group(GroupMetadataKey { group: self.id.to_string() }, Some(value))
    }

    /// Whether the group has no protocol type, no members and no pending members.
    #[must_use]
    pub fn is_simple(&self) -> bool {
        self.protocol_type.is_none()
            && self.state == ClassicState::Empty
            && self.pending_joins.is_empty()
    }

    pub(crate) fn is_consumer(&self) -> bool {
        self.protocol_type.as_deref() == Some(CONSUMER)
    }

    pub(crate) fn is_leader(&self, member: &str) -> bool {
        self.leader.as_deref() == Some(member)
    }

    pub(crate) fn move_to(&mut self, state: ClassicState, wall_ms: i64) {
        self.state = state;
        self.state_since_ms = Some(wall_ms);
    }

    /// Adds a member, or replaces it.
    pub(crate) fn put(&mut self, member: Member) {
        if let Some(before) = self.members.get(&member.id).cloned() {
            self.uncount(&before);
        }
        if let Some(instance) = &member.instance_id {
            self.instances.insert(Arc::clone(instance), Arc::clone(&member.id));
        }
        if self.leader.is_none() {
            self.leader = Some(Arc::clone(&member.id));
        }
        for protocol in &member.protocols {
            let count = self.supporters.get(protocol.name.as_str()).copied().unwrap_or(0);
            self.supporters.insert(Arc::from(protocol.name.as_str()), count + 1);
        }
        self.joining += usize::from(member.joining.is_some());
        self.pending_joins.remove(&member.id);
        self.members.insert(Arc::clone(&member.id), Arc::new(member));
    }

    fn uncount(&mut self, member: &Member) {
        for protocol in &member.protocols {
            let count = self.supporters.get(protocol.name.as_str()).copied().unwrap_or(0);
            if count > 1 {
                self.supporters.insert(Arc::from(protocol.name.as_str()), count - 1);
            } else {
                self.supporters.remove(protocol.name.as_str());
            }
        }
        self.joining -= usize::from(member.joining.is_some());
    }

    /// Removes a member or a pending member.
    pub(crate) fn remove(&mut self, id: &str) -> Option<Arc<Member>> {
        let removed = self.members.remove(id);
        if let Some(member) = &removed {
            self.uncount(member);
            if let Some(instance) = &member.instance_id {
                self.instances.remove(instance);
            }
        }
        if self.is_leader(id) {
            self.leader = self.members.keys().next().cloned();
        }
        self.pending_joins.remove(id);
        self.pending_syncs.remove(id);
        removed
    }

    /// Looks up a member by id, and validates its instance id if one is given.
    ///
    /// # Errors
    /// UNKNOWN_MEMBER_ID, or FENCED_INSTANCE_ID when another member has the instance now.
    pub(crate) fn known(
        &self,
        member: &str,
        instance: Option<&str>,
    ) -> Result<&Arc<Member>, ErrorCode> {
        if let Some(instance) = instance {
            let holder = self.instances.get(instance).ok_or(ErrorCode::UnknownMemberId)?;
            if &**holder != member {
                return Err(ErrorCode::FencedInstanceId);
            }
        }
        self.members.get(member).ok_or(ErrorCode::UnknownMemberId)
    }

    /// Whether a member with these protocols is compatible with the current members.
    pub(crate) fn supports(
        &self,
        protocol_type: &str,
        protocols: &[JoinGroupRequestProtocol],
    ) -> bool {
        if self.state == ClassicState::Empty {
            return !protocol_type.is_empty() && !protocols.is_empty();
        }
        self.protocol_type.as_deref() == Some(protocol_type)
            && protocols.iter().any(|protocol| self.all_support(&protocol.name))
    }

    fn all_support(&self, protocol: &str) -> bool {
        self.supporters.get(protocol).copied().unwrap_or(0) == self.members.len()
    }

    pub(crate) fn all_joined(&self) -> bool {
        self.joining == self.members.len() && self.pending_joins.is_empty()
    }

    /// The largest rebalance timeout among the members.
    pub(crate) fn rebalance_timeout_ms(&self) -> i64 {
        i64::from(
            self.members.values().map(|member| member.rebalance_timeout_ms).max().unwrap_or(0),
        )
    }

    /// The protocol that most members prefer among those that all support. Ties go to the name that
    /// sorts first.
    pub(crate) fn elect_protocol(&self) -> Option<Arc<str>> {
        let mut votes: BTreeMap<&str, usize> = BTreeMap::new();
        for member in self.members.values() {
            if let Some(name) = member.vote(|name| self.all_support(name)) {
                *votes.entry(name).or_default() += 1;
            }
        }
        let most = votes.values().max().copied()?;
        votes.iter().find(|(_, count)| **count == most).map(|(name, _)| Arc::from(*name))
    }

    /// The topics that any member subscribes to; `None` unless all members are consumers with valid
    /// subscriptions.
    pub(crate) fn read_subscriptions(&self) -> Option<Arc<BTreeSet<String>>> {
        if !self.is_consumer() {
            return None;
        }
        if self.members.is_empty() {
            return Some(Arc::default());
        }
        let protocol = self.protocol.as_deref()?;
        let mut topics = BTreeSet::new();
        for member in self.members.values() {
            topics.extend(embedded::topics(member.metadata(protocol))?);
        }
        Some(Arc::new(topics))
    }

    /// Whether the group subscribes to a topic. A group of consumers with unknown subscriptions is
    /// assumed to.
    pub(crate) fn is_subscribed_to(&self, topic: &str) -> bool {
        self.subscribed.as_ref().map_or(self.is_consumer(), |topics| topics.contains(topic))
    }
}
