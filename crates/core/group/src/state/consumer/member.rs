//! A member of a consumer group (`ConsumerGroupMember`).

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_base::Uuid;
use headwater_protocol::group::consumer_group_current_member_assignment_value::ConsumerGroupCurrentMemberAssignmentValue;
use headwater_protocol::group::consumer_group_member_metadata_value::{
    ClassicMemberMetadata, ConsumerGroupMemberMetadataValue,
};

use crate::state::consumer::assignment::{PartitionEpochs, of_current, to_current};

/// The member epoch with which a member leaves permanently.
pub const LEAVE_EPOCH: i32 = -1;
/// The member epoch with which a static member leaves temporarily.
pub const AWAY_EPOCH: i32 = -2;

/// The reconciliation state of a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MemberState {
    /// The member has its full assignment for its epoch.
    Stable,
    /// The member must revoke partitions before it can advance to the next epoch.
    UnrevokedPartitions,
    /// The member waits for partitions that other members have not revoked yet.
    UnreleasedPartitions,
    /// A state written by a newer version.
    Unknown,
}

impl MemberState {
    /// Returns the numeric code with which this member state is stored in `__consumer_offsets`
    /// records.
    #[must_use]
    pub fn code(self) -> i8 {
        match self {
            MemberState::Stable => 0,
            MemberState::UnrevokedPartitions => 1,
            MemberState::UnreleasedPartitions => 2,
            MemberState::Unknown => i8::MAX,
        }
    }

    /// The state with this code in a record.
    #[must_use]
    pub fn from_code(code: i8) -> Self {
        match code {
            0 => MemberState::Stable,
            1 => MemberState::UnrevokedPartitions,
            2 => MemberState::UnreleasedPartitions,
            _ => MemberState::Unknown,
        }
    }
}

/// The coordinator's state for one member of a consumer group (KIP-848). Instances are shared and
/// copied on write.
#[derive(Clone, Debug, PartialEq)]
pub struct ConsumerMember {
    /// `member.id`.
    pub id: Arc<str>,
    /// The member epoch.
    pub epoch: i32,
    /// The previous member epoch, which the member still sends if it missed a response.
    pub previous_epoch: i32,
    pub state: MemberState,
    /// `group.instance.id` of a static member.
    pub instance_id: Option<Arc<str>>,
    /// `client.rack`.
    pub rack_id: Option<String>,
    /// The time that the member has to revoke partitions; −1 if never set.
    pub rebalance_timeout_ms: i32,
    /// `client.id`.
    pub client_id: String,
    /// The client's address.
    pub client_host: String,
    /// The topics subscribed by name.
    pub subscribed: Arc<BTreeSet<String>>,
    /// The subscribed regular expression; empty if there is none.
    pub regex: Option<String>,
    /// The preferred server-side assignor.
    pub assignor: Option<String>,
    /// The currently assigned partitions.
    pub assigned: PartitionEpochs,
    /// The partitions pending revocation.
    pub revoking: PartitionEpochs,
    /// Set for a member that uses the classic protocol.
    pub classic: Option<Arc<ClassicMemberMetadata>>,
}

impl ConsumerMember {
    /// The epoch in which the member was assigned a partition, even one pending revocation
    /// (KIP-1251).
    pub(crate) fn has_since(&self, topic: Uuid, partition: i32) -> Option<i32> {
        let since = |of: &PartitionEpochs| of.get(&topic)?.get(&partition).copied();
        since(&self.assigned).or_else(|| since(&self.revoking))
    }

    /// A new member without subscription or assignment.
    pub(crate) fn new(id: Arc<str>) -> Self {
        Self {
            id,
            epoch: 0,
            previous_epoch: -1,
            state: MemberState::Stable,
            instance_id: None,
            rack_id: None,
            rebalance_timeout_ms: -1,
            client_id: String::new(),
            client_host: String::new(),
            subscribed: Arc::default(),
            regex: Some(String::new()),
            assignor: None,
            assigned: PartitionEpochs::new(),
            revoking: PartitionEpochs::new(),
            classic: None,
        }
    }

    /// A copy of the member with a new member epoch; its current epoch becomes the previous epoch.
    pub(crate) fn in_epoch(&self, epoch: i32) -> Self {
        Self { epoch, previous_epoch: self.epoch, ..self.clone() }
    }

    /// The member's subscribed regular expression, if any.
    #[must_use]
    pub fn regex(&self) -> Option<&str> {
        self.regex.as_deref().filter(|regex| !regex.is_empty())
    }

    /// Whether the member is stable at the assignment epoch.
    pub(crate) fn is_reconciled_to(&self, assignment_epoch: i32) -> bool {
        self.state == MemberState::Stable && self.epoch == assignment_epoch
    }

    /// The protocol name that a classic member gets in its JoinGroup response.
    pub(crate) fn classic_protocol(&self) -> Option<&str> {
        self.classic.as_ref()?.supported_protocols.first().map(|protocol| protocol.name.as_str())
    }

    pub(crate) fn subscription_value(&self) -> ConsumerGroupMemberMetadataValue {
        ConsumerGroupMemberMetadataValue {
            instance_id: self.instance_id.as_deref().map(str::to_owned),
            rack_id: self.rack_id.clone(),
            client_id: self.client_id.clone(),
            client_host: self.client_host.clone(),
            subscribed_topic_names: self.subscribed.iter().cloned().collect(),
            subscribed_topic_regex: self.regex.clone(),
            rebalance_timeout_ms: self.rebalance_timeout_ms,
            server_assignor: self.assignor.clone(),
            classic_member_metadata: self.classic.as_deref().cloned(),
        }
    }

    pub(crate) fn with_subscription(&self, value: &ConsumerGroupMemberMetadataValue) -> Self {
        Self {
            instance_id: value.instance_id.as_deref().map(Arc::from),
            rack_id: value.rack_id.clone(),
            client_id: value.client_id.clone(),
            client_host: value.client_host.clone(),
            subscribed: Arc::new(value.subscribed_topic_names.iter().cloned().collect()),
            regex: value.subscribed_topic_regex.clone(),
            rebalance_timeout_ms: value.rebalance_timeout_ms,
            assignor: value.server_assignor.clone(),
            classic: value.classic_member_metadata.clone().map(Arc::new),
            ..self.clone()
        }
    }

    pub(crate) fn assignment_value(&self) -> ConsumerGroupCurrentMemberAssignmentValue {
        ConsumerGroupCurrentMemberAssignmentValue {
            member_epoch: self.epoch,
            previous_member_epoch: self.previous_epoch,
            state: self.state.code(),
            assigned_partitions: to_current(&self.assigned),
            partitions_pending_revocation: to_current(&self.revoking),
        }
    }

    pub(crate) fn with_assignment(
        &self,
        value: &ConsumerGroupCurrentMemberAssignmentValue,
    ) -> Self {
        Self {
            epoch: value.member_epoch,
            previous_epoch: value.previous_member_epoch,
            state: MemberState::from_code(value.state),
            assigned: of_current(&value.assigned_partitions, value.member_epoch),
            revoking: of_current(&value.partitions_pending_revocation, value.member_epoch),
            ..self.clone()
        }
    }

    /// A copy of the member with its epochs and partitions cleared, for replaying the tombstone of
    /// its current assignment record.
    pub(crate) fn without_assignment(&self) -> Self {
        Self {
            epoch: LEAVE_EPOCH,
            previous_epoch: LEAVE_EPOCH,
            assigned: PartitionEpochs::new(),
            revoking: PartitionEpochs::new(),
            ..self.clone()
        }
    }
}
