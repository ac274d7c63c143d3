//! Builds and replays the records of share groups.

use std::sync::Arc;

use headwater_base::Uuid;
use headwater_protocol::group::share_group_current_member_assignment_key::ShareGroupCurrentMemberAssignmentKey as CurrentKey;
use headwater_protocol::group::share_group_current_member_assignment_value::{
    self as current, ShareGroupCurrentMemberAssignmentValue as CurrentValue,
};
use headwater_protocol::group::share_group_member_metadata_key::ShareGroupMemberMetadataKey as MemberKey;
use headwater_protocol::group::share_group_member_metadata_value::ShareGroupMemberMetadataValue as MemberValue;
use headwater_protocol::group::share_group_metadata_key::ShareGroupMetadataKey as EpochKey;
use headwater_protocol::group::share_group_metadata_value::ShareGroupMetadataValue as EpochValue;
use headwater_protocol::group::share_group_state_partition_metadata_key::ShareGroupStatePartitionMetadataKey as TopicsKey;
use headwater_protocol::group::share_group_target_assignment_member_key::ShareGroupTargetAssignmentMemberKey as TargetKey;
use headwater_protocol::group::share_group_target_assignment_member_value::{
    self as target, ShareGroupTargetAssignmentMemberValue as TargetValue,
};
use headwater_protocol::group::share_group_target_assignment_metadata_key::ShareGroupTargetAssignmentMetadataKey as TargetEpochKey;
use headwater_protocol::group::share_group_target_assignment_metadata_value::ShareGroupTargetAssignmentMetadataValue as TargetEpochValue;

use crate::assignor::TopicPartitions;
use crate::record::GroupRecord;
use crate::record::share::ShareRecord;
use crate::state::share::group::{Assignment, LEAVE_EPOCH, ShareGroup, Subscription};
use crate::state::share::topics::StateTopics;
use crate::state::{Group, Shard};

impl ShareGroup {
    pub(super) fn member_record(
        &self,
        member: &str,
        subscription: Option<&Subscription>,
    ) -> GroupRecord {
        let key = MemberKey { group_id: self.id.to_string(), member_id: member.to_owned() };
        let value = subscription.map(|subscription| MemberValue {
            rack_id: subscription.rack_id.clone(),
            client_id: subscription.client_id.clone(),
            client_host: subscription.client_host.clone(),
            subscribed_topic_names: subscription.topics.iter().cloned().collect(),
        });
        GroupRecord::Share(ShareRecord::Member(key, value))
    }

    pub(super) fn epoch_record(&self, epoch: i32, metadata_hash: i64) -> GroupRecord {
        let key = EpochKey { group_id: self.id.to_string() };
        GroupRecord::Share(ShareRecord::Epoch(key, Some(EpochValue { epoch, metadata_hash })))
    }

    pub(super) fn target_epoch_record(
        &self,
        assignment_epoch: i32,
        assignment_timestamp: i64,
    ) -> GroupRecord {
        let key = TargetEpochKey { group_id: self.id.to_string() };
        let value = TargetEpochValue { assignment_epoch, assignment_timestamp };
        GroupRecord::Share(ShareRecord::TargetEpoch(key, Some(value)))
    }

    pub(super) fn target_record(
        &self,
        member: &str,
        partitions: Option<&TopicPartitions>,
    ) -> GroupRecord {
        let key = TargetKey { group_id: self.id.to_string(), member_id: member.to_owned() };
        let topic = |(topic_id, partitions): (&Uuid, &Vec<i32>)| target::TopicPartition {
            topic_id: *topic_id,
            partitions: partitions.clone(),
        };
        let value =
            partitions.map(|all| TargetValue { topic_partitions: all.iter().map(topic).collect() });
        GroupRecord::Share(ShareRecord::Target(key, value))
    }

    pub(super) fn current_record(
        &self,
        member: &str,
        assignment: Option<&Assignment>,
    ) -> GroupRecord {
        let key = CurrentKey { group_id: self.id.to_string(), member_id: member.to_owned() };
        let topic = |(topic_id, partitions): (&Uuid, &Vec<i32>)| current::TopicPartitions {
            topic_id: *topic_id,
            partitions: partitions.clone(),
        };
        let value = assignment.map(|assignment| CurrentValue {
            member_epoch: assignment.epoch,
            previous_member_epoch: assignment.previous_epoch,
            // State 0 is Stable, the only state that a share group member can have.
            state: 0,
            assigned_partitions: assignment.partitions.iter().map(topic).collect(),
        });
        GroupRecord::Share(ShareRecord::Current(key, value))
    }

    pub(super) fn topics_record(&self, topics: &StateTopics) -> GroupRecord {
        let key = TopicsKey { group_id: self.id.to_string() };
        GroupRecord::Share(ShareRecord::Topics(key, Some(topics.to_value())))
    }

    /// The tombstones that delete a member, in the order that Apache Kafka requires when it loads
    /// the log.
    pub(super) fn member_tombstones(&self, member: &str) -> [GroupRecord; 3] {
        [
            self.current_record(member, None),
            self.target_record(member, None),
            self.member_record(member, None),
        ]
    }

    /// Returns the tombstone records that delete this share group, which must have no members.
    pub(crate) fn tombstones(&self) -> Vec<GroupRecord> {
        let group_id = || self.id.to_string();
        let records = [
            ShareRecord::TargetEpoch(TargetEpochKey { group_id: group_id() }, None),
            ShareRecord::Topics(TopicsKey { group_id: group_id() }, None),
            ShareRecord::Epoch(EpochKey { group_id: group_id() }, None),
        ];
        records.into_iter().map(GroupRecord::Share).collect()
    }

    fn apply(&mut self, record: &ShareRecord) {
        match record {
            ShareRecord::Epoch(_, None) => unreachable!("the shard removes the group"),
            ShareRecord::Epoch(_, Some(value)) => {
                (self.epoch, self.metadata_hash) = (value.epoch, value.metadata_hash);
            }
            ShareRecord::Member(key, None) => drop(self.members.remove(key.member_id.as_str())),
            ShareRecord::Member(key, Some(value)) => {
                self.members.entry(Arc::from(key.member_id.as_str())).or_default().subscription =
                    Subscription {
                        rack_id: value.rack_id.clone(),
                        client_id: value.client_id.clone(),
                        client_host: value.client_host.clone(),
                        topics: value.subscribed_topic_names.iter().cloned().collect(),
                    };
            }
            ShareRecord::TargetEpoch(_, value) => {
                (self.assignment_epoch, self.assignment_timestamp_ms) = value
                    .as_ref()
                    .map_or((-1, 0), |value| (value.assignment_epoch, value.assignment_timestamp));
            }
            ShareRecord::Target(key, None) => drop(self.targets.remove(key.member_id.as_str())),
            ShareRecord::Target(key, Some(value)) => {
                let topics =
                    value.topic_partitions.iter().map(|topic| (topic.topic_id, &topic.partitions));
                self.targets.insert(Arc::from(key.member_id.as_str()), normalized(topics));
            }
            ShareRecord::Current(key, None) => {
                if let Some(member) = self.members.get_mut(key.member_id.as_str()) {
                    member.assignment = Assignment { epoch: LEAVE_EPOCH, ..Assignment::default() };
                }
            }
            ShareRecord::Current(key, Some(value)) => {
                let topics = value
                    .assigned_partitions
                    .iter()
                    .map(|topic| (topic.topic_id, &topic.partitions));

                self.members.entry(Arc::from(key.member_id.as_str())).or_default().assignment =
                    Assignment {
                        epoch: value.member_epoch,
                        previous_epoch: value.previous_member_epoch,
                        partitions: normalized(topics),
                    };
            }
            ShareRecord::Topics(_, value) => {
                self.topics = value.as_ref().map(StateTopics::of_value).unwrap_or_default();
            }
        }
    }
}

/// Sorts and deduplicates partitions, because Apache Kafka writes them in hash set order.
fn normalized<'a>(topics: impl Iterator<Item = (Uuid, &'a Vec<i32>)>) -> TopicPartitions {
    let sorted =
        topics.filter(|(_, partitions)| !partitions.is_empty()).map(|(topic, partitions)| {
            let mut partitions = partitions.clone();
            partitions.sort_unstable();
            partitions.dedup();
            (topic, partitions)
        });
    sorted.collect()
}

impl Shard {
    /// Applies a record. Any record but a tombstone creates the group, because compaction may have
    /// removed the earlier ones.
    pub(crate) fn apply_to_share_group(&mut self, record: &ShareRecord) {
        let (id, is_tombstone) = record.subject();
        if self.share_group(id).is_err() {
            if is_tombstone {
                return;
            }
            let id: Arc<str> = Arc::from(id);
            self.groups.insert(Arc::clone(&id), Group::Share(Arc::new(ShareGroup::new(id))));
        }
        if matches!(record, ShareRecord::Epoch(_, None)) {
            self.forget(id);
        } else if let Some(Group::Share(group)) = self.groups.get_mut(id) {
            Arc::make_mut(group).apply(record);
        }
    }
}
