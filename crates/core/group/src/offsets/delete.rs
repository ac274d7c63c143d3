//! OffsetDelete (key 47), and the removal of offsets of deleted topics.

use std::collections::BTreeSet;

use headwater_base::error_code::ErrorCode;
use headwater_metadata::Image;
use headwater_protocol::messages::offset_delete_request::OffsetDeleteRequest;
use headwater_protocol::messages::offset_delete_response::{
    OffsetDeleteResponse, OffsetDeleteResponsePartition, OffsetDeleteResponseTopic,
};

use super::budget::Tombstones;
use crate::classic::ClassicState;
use crate::decision::{Decision, Ticket};
use crate::event::Event;
use crate::record::GroupRecord;
use crate::state::{Group, Shard};

impl Shard {
    pub(crate) fn delete_offsets(
        &self,
        ticket: Ticket<OffsetDeleteResponse>,
        request: &OffsetDeleteRequest,
    ) -> Decision {
        let refuse = |error: ErrorCode| {
            let answer = OffsetDeleteResponse {
                error_code: error.code(),
                ..OffsetDeleteResponse::default()
            };
            Decision::answer(ticket, answer)
        };

        if request.group_id.is_empty() {
            return refuse(ErrorCode::InvalidGroupId);
        }
        let Some((id, group)) = self.groups.get_key_value(request.group_id.as_str()) else {
            return refuse(ErrorCode::GroupIdNotFound);
        };
        if let Group::Share(_) = group {
            return refuse(ErrorCode::GroupIdNotFound);
        }
        if let Group::Classic(group) = group
            && group.state != ClassicState::Empty
            && !group.is_consumer()
        {
            // Reject the deletion: the members are not consumers, so their subscriptions are
            // unknown.
            return refuse(ErrorCode::NonEmptyGroup);
        }

        let mut records = Vec::new();
        let topics = request.topics.iter().map(|topic| {
            let in_use = group.is_subscribed_to(&topic.name);
            let error = if in_use { ErrorCode::GroupSubscribedToTopic } else { ErrorCode::None };
            let partitions = topic.partitions.iter().map(|partition| {
                let index = partition.partition_index;
                let known = self.offsets.get(id, &topic.name, index).is_some()
                    || self.offsets.is_pending(id, &topic.name, index);
                if !in_use && known {
                    records.push(GroupRecord::offset_tombstone(id, &topic.name, index));
                }
                OffsetDeleteResponsePartition { partition_index: index, error_code: error.code() }
            });
            OffsetDeleteResponseTopic { name: topic.name.clone(), partitions: partitions.collect() }
        });
        let topics = topics.collect();

        let answer = OffsetDeleteResponse { topics, ..OffsetDeleteResponse::default() };
        let events = vec![Event::OffsetsDeleted(records.len())];
        Decision { independent: records.len(), records, events, ..Decision::answer(ticket, answer) }
    }

    /// Builds tombstones for the committed offsets of deleted topics, including topics that were
    /// recreated since. Returns at most one batch of them.
    pub(crate) fn forget_deleted_topics(&self, image: &Image) -> Vec<GroupRecord> {
        // Deduplicate by group and partition, because one tombstone deletes both the committed
        // offset and a pending transactional one.
        let mut tombstones = Tombstones::default();
        let mut seen = BTreeSet::new();
        for (group, topic, partition) in
            self.offsets.of_deleted_topics(|topic| image.topics.id_of(topic))
        {
            if seen.insert((group, topic, partition))
                && !tombstones.push(GroupRecord::offset_tombstone(group, topic, partition))
            {
                break;
            }
        }
        tombstones.records
    }
}
