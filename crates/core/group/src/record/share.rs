//! The encoding of share group records, which are types 10 to 15 of `__consumer_offsets`.

use headwater_protocol::FrameError;
use headwater_protocol::group::share_group_current_member_assignment_key::ShareGroupCurrentMemberAssignmentKey as CurrentKey;
use headwater_protocol::group::share_group_current_member_assignment_value::ShareGroupCurrentMemberAssignmentValue as CurrentValue;
use headwater_protocol::group::share_group_member_metadata_key::ShareGroupMemberMetadataKey as MemberKey;
use headwater_protocol::group::share_group_member_metadata_value::ShareGroupMemberMetadataValue as MemberValue;
use headwater_protocol::group::share_group_metadata_key::ShareGroupMetadataKey as EpochKey;
use headwater_protocol::group::share_group_metadata_value::ShareGroupMetadataValue as EpochValue;
use headwater_protocol::group::share_group_state_partition_metadata_key::ShareGroupStatePartitionMetadataKey as TopicsKey;
use headwater_protocol::group::share_group_state_partition_metadata_value::ShareGroupStatePartitionMetadataValue as TopicsValue;
use headwater_protocol::group::share_group_target_assignment_member_key::ShareGroupTargetAssignmentMemberKey as TargetKey;
use headwater_protocol::group::share_group_target_assignment_member_value::ShareGroupTargetAssignmentMemberValue as TargetValue;
use headwater_protocol::group::share_group_target_assignment_metadata_key::ShareGroupTargetAssignmentMetadataKey as TargetEpochKey;
use headwater_protocol::group::share_group_target_assignment_metadata_value::ShareGroupTargetAssignmentMetadataValue as TargetEpochValue;
use headwater_protocol::group::{RecordKey, RecordValue};

/// The version of all share group record values.
const VERSION: i16 = 0;

/// A record of a share group. A value of `None` is a tombstone.
#[derive(Clone, Debug, PartialEq)]
pub enum ShareRecord {
    /// A member's subscription.
    Member(MemberKey, Option<MemberValue>),
    /// The `ShareGroupMetadata` record, which stores the share group's epoch.
    Epoch(EpochKey, Option<EpochValue>),
    /// A ShareGroupTargetAssignmentMetadata record, which stores the epoch of the group's target
    /// assignment.
    TargetEpoch(TargetEpochKey, Option<TargetEpochValue>),
    /// A member's target assignment.
    Target(TargetKey, Option<TargetValue>),
    /// A member's current assignment.
    Current(CurrentKey, Option<CurrentValue>),
    /// A ShareGroupStatePartitionMetadata record, which lists the partitions for which the group
    /// has share state.
    Topics(TopicsKey, Option<TopicsValue>),
}

/// Generates the conversions between each `ShareRecord` variant and the matching [`RecordKey`] and
/// [`RecordValue`] variants.
macro_rules! codec {
    ($($variant:ident = $wire:ident,)*) => {
        impl ShareRecord {
            /// The record's key, and its value with the version to encode it in.
            pub(crate) fn parts(&self) -> (RecordKey, Option<(RecordValue, i16)>) {
                match self {
                    $(Self::$variant(key, value) => {
                        (key.clone().into(), value.clone().map(|value| (value.into(), VERSION)))
                    })*
                }
            }

            /// Reads a record; `None` if the key is not one of a share group.
            pub(crate) fn decode(key: &RecordKey, value: Option<&[u8]>) -> Result<Option<Self>, FrameError> {
                let value = || value.map(|bytes| RecordValue::decode(key.key(), bytes)).transpose();
                Ok(match key {
                    $(RecordKey::$wire(key) => match value()? {
                        Some(RecordValue::$wire(value)) => Some(Self::$variant(key.clone(), Some(value))),
                        None => Some(Self::$variant(key.clone(), None)),
                        Some(_) => None,
                    },)*
                    _ => None,
                })
            }

            /// The group id, and whether the record is a tombstone.
            pub(crate) fn subject(&self) -> (&str, bool) {
                match self {
                    $(Self::$variant(key, value) => (&key.group_id, value.is_none()),)*
                }
            }
        }
    };
}

codec! {
    Member = ShareGroupMemberMetadata,
    Epoch = ShareGroupMetadata,
    TargetEpoch = ShareGroupTargetAssignmentMetadata,
    Target = ShareGroupTargetAssignmentMember,
    Current = ShareGroupCurrentMemberAssignment,
    Topics = ShareGroupStatePartitionMetadata,
}
