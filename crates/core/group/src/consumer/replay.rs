//! Applies records to consumer groups.

use std::sync::Arc;

use crate::record::GroupRecord;
use crate::state::consumer::assignment::of_target;
use crate::state::consumer::group::ConsumerGroup;
use crate::state::consumer::member::ConsumerMember;
use crate::state::{Group, Shard};

/// The value of the assignment epoch after its record is tombstoned, while the group is being
/// deleted.
const NO_EPOCH: i32 = -1;

impl Shard {
    pub(crate) fn apply_to_consumer_group(&mut self, record: &GroupRecord) {
        match record {
            GroupRecord::ConsumerGroup(key, None) => {
                if matches!(self.groups.get(key.group_id.as_str()), Some(Group::Consumer(_))) {
                    self.forget(&key.group_id);
                }
            }
            GroupRecord::ConsumerGroup(key, Some(value)) => {
                let group = self.consumer_mut(&key.group_id);
                (group.epoch, group.metadata_hash) = (value.epoch, value.metadata_hash);
            }
            GroupRecord::ConsumerPartitionMetadata(key, value) => {
                if let Some(group) = self.consumer_for(&key.group_id, value.is_some()) {
                    group.has_legacy_metadata = value.is_some();
                }
            }
            GroupRecord::ConsumerMember(key, value) => {
                let Some(group) = self.consumer_for(&key.group_id, value.is_some()) else { return };

                match value {
                    Some(value) => {
                        group.put(member(group, &key.member_id).with_subscription(value))
                    }
                    None => group.remove(&key.member_id),
                }
            }
            GroupRecord::ConsumerTargetEpoch(key, value) => {
                let Some(group) = self.consumer_for(&key.group_id, value.is_some()) else { return };
                (group.assignment_epoch, group.assignment_timestamp_ms) =
                    value.as_ref().map_or((NO_EPOCH, 0), |value| {
                        (value.assignment_epoch, value.assignment_timestamp)
                    });
            }
            GroupRecord::ConsumerTarget(key, value) => {
                let Some(group) = self.consumer_for(&key.group_id, value.is_some()) else { return };

                match value {
                    Some(value) => {
                        let target = Arc::new(of_target(&value.topic_partitions));
                        group.targets.insert(Arc::from(key.member_id.as_str()), target);
                    }
                    None => {
                        group.targets.remove(key.member_id.as_str());
                    }
                }
            }
            GroupRecord::ConsumerCurrent(key, value) => {
                let Some(group) = self.consumer_for(&key.group_id, value.is_some()) else { return };

                match value {
                    Some(value) => group.put(member(group, &key.member_id).with_assignment(value)),
                    None => {
                        if let Some(known) = group.members.get(key.member_id.as_str()).cloned() {
                            group.put(known.without_assignment());
                        }
                    }
                }
            }
            GroupRecord::ConsumerRegex(key, value) => {
                let Some(group) = self.consumer_for(&key.group_id, value.is_some()) else { return };
                match value {
                    Some(value) => group.resolve(&key.regular_expression, value),
                    None => group.forget_regex(&key.regular_expression),
                }
            }
            GroupRecord::Group(..)
            | GroupRecord::Offset(..)
            | GroupRecord::Share(_)
            | GroupRecord::Streams(..) => {}
        }
    }

    /// Returns the consumer group that a replayed record applies to. A missing group is created
    /// only with `create`, which is false for tombstones.
    fn consumer_for(&mut self, id: &str, create: bool) -> Option<&mut ConsumerGroup> {
        let is_there = matches!(self.groups.get(id), Some(Group::Consumer(_)));
        (create || is_there).then(|| self.consumer_mut(id))
    }

    /// Gets or creates the consumer group for a replayed record. An existing group of another type
    /// is replaced; it can only be one that just stores offsets, because any other is deleted by a
    /// tombstone first.
    fn consumer_mut(&mut self, id: &str) -> &mut ConsumerGroup {
        let id =
            self.groups.get_key_value(id).map_or_else(|| Arc::from(id), |(id, _)| Arc::clone(id));
        let group = self
            .groups
            .entry(Arc::clone(&id))
            .or_insert_with(|| Group::Consumer(Arc::new(ConsumerGroup::new(Arc::clone(&id)))));
        if !matches!(group, Group::Consumer(_)) {
            *group = Group::Consumer(Arc::new(ConsumerGroup::new(id)));
        }
        match group {
            Group::Consumer(group) => Arc::make_mut(group),
            _ => unreachable!("it was just replaced"),
        }
    }
}

fn member(group: &ConsumerGroup, id: &str) -> ConsumerMember {
    match group.members.get(id) {
        Some(known) => ConsumerMember::clone(known),
        None => ConsumerMember::new(Arc::from(id)),
    }
}
