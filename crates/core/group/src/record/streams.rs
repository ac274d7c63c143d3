//! The records of streams groups in `__consumer_offsets` (`StreamsCoordinatorRecordHelpers`).

use headwater_protocol::FrameError;
use headwater_protocol::group::streams_group_current_member_assignment_key::StreamsGroupCurrentMemberAssignmentKey;
use headwater_protocol::group::streams_group_current_member_assignment_value::StreamsGroupCurrentMemberAssignmentValue;
use headwater_protocol::group::streams_group_member_metadata_key::StreamsGroupMemberMetadataKey;
use headwater_protocol::group::streams_group_member_metadata_value::StreamsGroupMemberMetadataValue;
use headwater_protocol::group::streams_group_metadata_key::StreamsGroupMetadataKey;
use headwater_protocol::group::streams_group_metadata_value::StreamsGroupMetadataValue;
use headwater_protocol::group::streams_group_target_assignment_member_key::StreamsGroupTargetAssignmentMemberKey;
use headwater_protocol::group::streams_group_target_assignment_member_value::StreamsGroupTargetAssignmentMemberValue;
use headwater_protocol::group::streams_group_target_assignment_metadata_key::StreamsGroupTargetAssignmentMetadataKey;
use headwater_protocol::group::streams_group_target_assignment_metadata_value::StreamsGroupTargetAssignmentMetadataValue;
use headwater_protocol::group::streams_group_topology_key::StreamsGroupTopologyKey;
use headwater_protocol::group::streams_group_topology_value::StreamsGroupTopologyValue;
use headwater_protocol::group::{RecordKey, RecordValue};

use super::GroupRecord;

/// The version of all streams group record values.
const VERSION: i16 = 0;

/// A coordinator record of a streams group, without the group id. In the variants, a `String` is a
/// member id and a `None` value is a tombstone.
#[derive(Clone, Debug, PartialEq)]
pub enum StreamsRecord {
    /// The streams group's metadata record, which holds the group epoch.
    Metadata(Option<StreamsGroupMetadataValue>),
    /// The topology of the streams group.
    Topology(Option<StreamsGroupTopologyValue>),
    /// A member's metadata.
    Member(String, Option<StreamsGroupMemberMetadataValue>),
    /// The epoch of the target assignment.
    TargetMetadata(Option<StreamsGroupTargetAssignmentMetadataValue>),
    /// A member's target assignment.
    Target(String, Option<StreamsGroupTargetAssignmentMemberValue>),
    /// A member's current assignment.
    Current(String, Option<StreamsGroupCurrentMemberAssignmentValue>),
}

impl StreamsRecord {
    /// The record's key, and its value with the version to encode it in.
    pub(crate) fn to_parts(&self, group: &str) -> (RecordKey, Option<(RecordValue, i16)>) {
        fn parts(
            key: impl Into<RecordKey>,
            value: Option<impl Into<RecordValue>>,
        ) -> (RecordKey, Option<(RecordValue, i16)>) {
            (key.into(), value.map(|value| (value.into(), VERSION)))
        }
        let group_id = group.to_owned();
        match self.clone() {
            Self::Metadata(value) => parts(StreamsGroupMetadataKey { group_id }, value),
            Self::Topology(value) => parts(StreamsGroupTopologyKey { group_id }, value),
            Self::Member(member_id, value) => {
                parts(StreamsGroupMemberMetadataKey { group_id, member_id }, value)
            }
            Self::TargetMetadata(value) => {
                parts(StreamsGroupTargetAssignmentMetadataKey { group_id }, value)
            }
            Self::Target(member_id, value) => {
                parts(StreamsGroupTargetAssignmentMemberKey { group_id, member_id }, value)
            }
            Self::Current(member_id, value) => {
                parts(StreamsGroupCurrentMemberAssignmentKey { group_id, member_id }, value)
            }
        }
    }

    /// Decodes a record; `None` if its key does not belong to a streams group.
    pub(crate) fn decode(
        key: RecordKey,
        value: Option<&[u8]>,
    ) -> Result<Option<GroupRecord>, FrameError> {
        let kind = key.key();

        macro_rules! value {
            ($variant:ident) => {
                match value.map(|bytes| RecordValue::decode(kind, bytes)).transpose()? {
                    Some(RecordValue::$variant(value)) => Some(value),
                    Some(_) => return Ok(None),
                    None => None,
                }
            };
        }

        let (group, record) = match key {
            RecordKey::StreamsGroupMetadata(key) => {
                (key.group_id, Self::Metadata(value!(StreamsGroupMetadata)))
            }
            RecordKey::StreamsGroupTopology(key) => {
                (key.group_id, Self::Topology(value!(StreamsGroupTopology)))
            }
            RecordKey::StreamsGroupMemberMetadata(key) => {
                (key.group_id, Self::Member(key.member_id, value!(StreamsGroupMemberMetadata)))
            }
            RecordKey::StreamsGroupTargetAssignmentMetadata(key) => {
                (key.group_id, Self::TargetMetadata(value!(StreamsGroupTargetAssignmentMetadata)))
            }
            RecordKey::StreamsGroupTargetAssignmentMember(key) => (
                key.group_id,
                Self::Target(key.member_id, value!(StreamsGroupTargetAssignmentMember)),
            ),
            RecordKey::StreamsGroupCurrentMemberAssignment(key) => (
                key.group_id,
                Self::Current(key.member_id, value!(StreamsGroupCurrentMemberAssignment)),
            ),
            _ => return Ok(None),
        };
        Ok(Some(GroupRecord::Streams(group, record)))
    }
}
