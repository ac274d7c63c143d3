//! Records of `__consumer_offsets`, as this crate writes and reads them
//! (`GroupCoordinatorRecordHelpers`).

pub(crate) mod share;
pub(crate) mod streams;

use headwater_protocol::group::consumer_group_current_member_assignment_key::ConsumerGroupCurrentMemberAssignmentKey;
use headwater_protocol::group::consumer_group_current_member_assignment_value::ConsumerGroupCurrentMemberAssignmentValue;
use headwater_protocol::group::consumer_group_member_metadata_key::ConsumerGroupMemberMetadataKey;
use headwater_protocol::group::consumer_group_member_metadata_value::ConsumerGroupMemberMetadataValue;
use headwater_protocol::group::consumer_group_metadata_key::ConsumerGroupMetadataKey;
use headwater_protocol::group::consumer_group_metadata_value::ConsumerGroupMetadataValue;
use headwater_protocol::group::consumer_group_partition_metadata_key::ConsumerGroupPartitionMetadataKey;
use headwater_protocol::group::consumer_group_partition_metadata_value::ConsumerGroupPartitionMetadataValue;
use headwater_protocol::group::consumer_group_regular_expression_key::ConsumerGroupRegularExpressionKey;
use headwater_protocol::group::consumer_group_regular_expression_value::ConsumerGroupRegularExpressionValue;
use headwater_protocol::group::consumer_group_target_assignment_member_key::ConsumerGroupTargetAssignmentMemberKey;
use headwater_protocol::group::consumer_group_target_assignment_member_value::ConsumerGroupTargetAssignmentMemberValue;
use headwater_protocol::group::consumer_group_target_assignment_metadata_key::ConsumerGroupTargetAssignmentMetadataKey;
use headwater_protocol::group::consumer_group_target_assignment_metadata_value::ConsumerGroupTargetAssignmentMetadataValue;
use headwater_protocol::group::group_metadata_key::GroupMetadataKey;
use headwater_protocol::group::group_metadata_value::GroupMetadataValue;
use headwater_protocol::group::offset_commit_key::OffsetCommitKey;
use headwater_protocol::group::offset_commit_value::OffsetCommitValue;
use headwater_protocol::group::{RecordKey, RecordValue};
use headwater_protocol::{EncodeError, FrameError};

use self::share::ShareRecord;
use self::streams::StreamsRecord;

/// The version of the group metadata record's value. This and `OFFSET_COMMIT_VERSION` are the
/// versions that Kafka 4.3.1 writes.
const GROUP_METADATA_VERSION: i16 = 3;
const OFFSET_COMMIT_VERSION: i16 = 4;
/// The version of all consumer group records.
const CONSUMER_GROUP_VERSION: i16 = 0;
/// The only version of the offset commit record that stores an expiry time, which clients can
/// request before OffsetCommit v5.
const OFFSET_COMMIT_EXPIRING_VERSION: i16 = 1;

/// A `__consumer_offsets` record, which changes the group coordinator's state. A value of `None` is
/// a tombstone.
#[derive(Clone, Debug, PartialEq)]
pub enum GroupRecord {
    /// The group metadata record of a classic group, which stores one generation with its members
    /// and assignments.
    Group(GroupMetadataKey, Option<GroupMetadataValue>),
    /// A `__consumer_offsets` record for a streams group, with the group's id.
    Streams(String, StreamsRecord),
    /// A committed offset.
    Offset(OffsetCommitKey, Option<OffsetCommitValue>),
    /// A record of a share group.
    Share(ShareRecord),
    /// The epoch of a consumer group.
    ConsumerGroup(ConsumerGroupMetadataKey, Option<ConsumerGroupMetadataValue>),
    /// A ConsumerGroupPartitionMetadata record, in which Kafka before 4.1 stored the metadata of a
    /// consumer group's subscribed topics.
    ConsumerPartitionMetadata(
        ConsumerGroupPartitionMetadataKey,
        Option<ConsumerGroupPartitionMetadataValue>,
    ),
    /// The metadata and subscription of a consumer group member.
    ConsumerMember(ConsumerGroupMemberMetadataKey, Option<ConsumerGroupMemberMetadataValue>),
    /// The assignment epoch of a consumer group.
    ConsumerTargetEpoch(
        ConsumerGroupTargetAssignmentMetadataKey,
        Option<ConsumerGroupTargetAssignmentMetadataValue>,
    ),
    /// The target assignment of a consumer group member.
    ConsumerTarget(
        ConsumerGroupTargetAssignmentMemberKey,
        Option<ConsumerGroupTargetAssignmentMemberValue>,
    ),
    /// The current assignment of a consumer group member.
    ConsumerCurrent(
        ConsumerGroupCurrentMemberAssignmentKey,
        Option<ConsumerGroupCurrentMemberAssignmentValue>,
    ),
    /// The topics that a regular expression of a consumer group matches.
    ConsumerRegex(ConsumerGroupRegularExpressionKey, Option<ConsumerGroupRegularExpressionValue>),
}

impl GroupRecord {
    /// A no-op record: an offset tombstone for the empty topic name. Apache Kafka replays it
    /// without effect too, and compaction removes it.
    pub(crate) fn no_op(group: String) -> Self {
        Self::Offset(OffsetCommitKey { group, topic: String::new(), partition: 0 }, None)
    }

    pub(crate) fn is_no_op(&self) -> bool {
        matches!(self, Self::Offset(key, None) if key.topic.is_empty())
    }

    pub(crate) fn group_tombstone(group: &str) -> Self {
        GroupRecord::Group(GroupMetadataKey { group: group.to_owned() }, None)
    }

    pub(crate) fn offset_tombstone(group: &str, topic: &str, partition: i32) -> Self {
        let key = OffsetCommitKey { group: group.to_owned(), topic: topic.to_owned(), partition };
        GroupRecord::Offset(key, None)
    }

    /// About how many bytes a tombstone takes in a batch.
    pub(crate) fn tombstone_bytes(&self) -> usize {
        /// The size allowed for a tombstone record in bytes, excluding the names in its key.
        const OVERHEAD: usize = 40;
        let names = match self {
            GroupRecord::Offset(key, _) => key.group.len() + key.topic.len(),
            GroupRecord::Group(key, _) => key.group.len(),
            // Ignore the key size of other record types: a group has few such records, and they are
            // deleted together.
            _ => 0,
        };
        OVERHEAD + names
    }

    /// Encodes the record's key and value.
    ///
    /// # Errors
    /// When a string is longer than the format can carry.
    pub fn encode(&self) -> Result<(Vec<u8>, Option<Vec<u8>>), EncodeError> {
        let (key, value): (RecordKey, Option<(RecordValue, i16)>) = match self {
            GroupRecord::Group(key, value) => (
                key.clone().into(),
                value.clone().map(|value| (value.into(), GROUP_METADATA_VERSION)),
            ),
            GroupRecord::Offset(key, value) => {
                let value = value.clone().map(|value| {
                    let version = match value.expire_timestamp {
                        -1 => OFFSET_COMMIT_VERSION,
                        _ => OFFSET_COMMIT_EXPIRING_VERSION,
                    };
                    (value.into(), version)
                });
                (key.clone().into(), value)
            }
            GroupRecord::Share(record) => record.parts(),
            GroupRecord::Streams(group, record) => record.to_parts(group),
            GroupRecord::ConsumerGroup(key, value) => (key.clone().into(), of_consumer(value)),
            GroupRecord::ConsumerPartitionMetadata(key, value) => {
                (key.clone().into(), of_consumer(value))
            }
            GroupRecord::ConsumerMember(key, value) => (key.clone().into(), of_consumer(value)),
            GroupRecord::ConsumerTargetEpoch(key, value) => {
                (key.clone().into(), of_consumer(value))
            }
            GroupRecord::ConsumerTarget(key, value) => (key.clone().into(), of_consumer(value)),
            GroupRecord::ConsumerCurrent(key, value) => (key.clone().into(), of_consumer(value)),
            GroupRecord::ConsumerRegex(key, value) => (key.clone().into(), of_consumer(value)),
        };

        let value = value.map(|(value, version)| value.encode(version)).transpose()?;
        Ok((key.encode()?, value))
    }

    /// Decodes a record; `None` if its type is unknown or belongs to another coordinator.
    ///
    /// # Errors
    /// If the record is malformed.
    pub fn decode(key: &[u8], value: Option<&[u8]>) -> Result<Option<Self>, FrameError> {
        let key = match RecordKey::decode(key) {
            Ok(key) => key,
            Err(FrameError::UnknownKey(_)) => return Ok(None),
            Err(error) => return Err(error),
        };
        if let Some(record) = ShareRecord::decode(&key, value)? {
            return Ok(Some(GroupRecord::Share(record)));
        }

        let kind = key.key();
        let decoded = |bytes: &[u8]| RecordValue::decode(kind, bytes);
        macro_rules! of_kind {
            ($kind:ident, $record:ident, $key:expr) => {
                match value.map(decoded).transpose()? {
                    Some(RecordValue::$record(value)) => {
                        Some(GroupRecord::$kind($key, Some(value)))
                    }
                    None => Some(GroupRecord::$kind($key, None)),
                    Some(_) => None,
                }
            };
        }

        Ok(match key {
            RecordKey::GroupMetadata(key) => of_kind!(Group, GroupMetadata, key),
            RecordKey::OffsetCommit(key) => of_kind!(Offset, OffsetCommit, key),
            RecordKey::ConsumerGroupMetadata(key) => {
                of_kind!(ConsumerGroup, ConsumerGroupMetadata, key)
            }
            RecordKey::ConsumerGroupPartitionMetadata(key) => {
                of_kind!(ConsumerPartitionMetadata, ConsumerGroupPartitionMetadata, key)
            }
            RecordKey::ConsumerGroupMemberMetadata(key) => {
                of_kind!(ConsumerMember, ConsumerGroupMemberMetadata, key)
            }
            RecordKey::ConsumerGroupTargetAssignmentMetadata(key) => {
                of_kind!(ConsumerTargetEpoch, ConsumerGroupTargetAssignmentMetadata, key)
            }
            RecordKey::ConsumerGroupTargetAssignmentMember(key) => {
                of_kind!(ConsumerTarget, ConsumerGroupTargetAssignmentMember, key)
            }
            RecordKey::ConsumerGroupCurrentMemberAssignment(key) => {
                of_kind!(ConsumerCurrent, ConsumerGroupCurrentMemberAssignment, key)
            }
            RecordKey::ConsumerGroupRegularExpression(key) => {
                of_kind!(ConsumerRegex, ConsumerGroupRegularExpression, key)
            }
            RecordKey::LegacyOffsetCommit(key) => {
                let key = OffsetCommitKey {
                    group: key.group,
                    topic: key.topic,
                    partition: key.partition,
                };
                match value.map(decoded).transpose()? {
                    Some(RecordValue::LegacyOffsetCommit(value)) => {
                        let value = OffsetCommitValue {
                            offset: value.offset,
                            metadata: value.metadata,
                            commit_timestamp: value.commit_timestamp,
                            ..OffsetCommitValue::default()
                        };
                        Some(GroupRecord::Offset(key, Some(value)))
                    }
                    None => Some(GroupRecord::Offset(key, None)),
                    Some(_) => None,
                }
            }
            other => StreamsRecord::decode(other, value)?,
        })
    }
}

/// Pairs the value of a consumer group record with the version to encode it in.
fn of_consumer<V: Clone + Into<RecordValue>>(value: &Option<V>) -> Option<(RecordValue, i16)> {
    value.clone().map(|value| (value.into(), CONSUMER_GROUP_VERSION))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn records_survive_encoding_and_decoding() {
        let key = OffsetCommitKey { group: "g".into(), topic: "t".into(), partition: 3 };
        let plain = OffsetCommitValue {
            offset: 7,
            leader_epoch: 2,
            metadata: "m".into(),
            ..Default::default()
        };
        let expiring =
            OffsetCommitValue { expire_timestamp: 99, leader_epoch: -1, ..plain.clone() };
        let records = [
            GroupRecord::Offset(key.clone(), Some(plain)),
            GroupRecord::Offset(key.clone(), Some(expiring)),
            GroupRecord::Offset(key, None),
            GroupRecord::Group(
                GroupMetadataKey { group: "g".into() },
                Some(GroupMetadataValue::default()),
            ),
            GroupRecord::group_tombstone("g"),
        ];
        for record in records {
            let (key, value) = record.encode().expect("short strings");
            assert_eq!(GroupRecord::decode(&key, value.as_deref()), Ok(Some(record)));
        }
    }

    #[test]
    fn p14_unknown_record_types_are_skipped_and_malformed_records_rejected() {
        assert_eq!(GroupRecord::decode(&[0, 98, 0, 1, b'g'], Some(&[0, 0, 0, 0, 0, 1])), Ok(None));
        assert_eq!(GroupRecord::decode(&[0, 99, 1, 2, 3], None), Ok(None));
        assert!(
            GroupRecord::decode(&[0, 2, 0, 9, b'g'], None).is_err(),
            "a length beyond the bytes"
        );
        assert!(GroupRecord::decode(&[0], None).is_err());
        assert!(GroupRecord::decode(&[0, 2, 0, 1, b'g'], Some(&[0, 3, 127])).is_err());
    }
}
