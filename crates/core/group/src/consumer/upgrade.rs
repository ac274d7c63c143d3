//! A classic group becomes a consumer group when the first consumer-protocol member joins
//! (`convertToConsumerGroup`).
//!
//! An empty classic group is replaced by a new consumer group. Otherwise its members move to the
//! consumer group with their assignments and keep using the classic protocol; those with a pending
//! request must rejoin.

use std::sync::Arc;

use headwater_base::Uuid;
use headwater_base::error_code::ErrorCode;
use headwater_metadata::Image;
use headwater_protocol::group::consumer_group_member_metadata_value::{
    ClassicMemberMetadata, ClassicProtocol,
};

use super::builder::DecisionBuilder;
use super::metadata_hash::metadata_hash;
use super::records;
use crate::assignor::TopicPartitions;
use crate::classic::{ClassicGroup, ClassicState, join_refused, sync_refused};
use crate::decision::Context;
use crate::event::EventKind;
use crate::record::GroupRecord;
use crate::refusal::{Refusal, refuse};
use crate::state::Shard;
use crate::state::classic::embedded;
use crate::state::classic::group::CONSUMER;
use crate::state::consumer::assignment::in_epoch;
use crate::state::consumer::group::ConsumerGroup;
use crate::state::consumer::member::ConsumerMember;

impl Shard {
    /// Converts a classic group to a consumer group.
    pub(super) fn upgrade<'a>(
        &'a self,
        context: &'a Context<'a>,
        classic: &Arc<ClassicGroup>,
    ) -> Result<DecisionBuilder<'a>, Refusal> {
        let id = Arc::clone(&classic.id);
        let tombstone = GroupRecord::group_tombstone(&id);

        if classic.state == ClassicState::Empty {
            let mut work = DecisionBuilder::new(context, self, Arc::new(ConsumerGroup::new(id)));
            work.out.records.push(tombstone);
            work.event(
                EventKind::Migrated,
                classic.generation,
                "the empty classic group becomes a consumer group",
            );
            return Ok(work);
        }

        check(context, classic)?;
        let group = to_consumer_group(context, classic)?;
        let mut work = DecisionBuilder::new(context, self, Arc::new(group));

        for member in classic.members.values() {
            if let Some(ticket) = member.joining {
                let answer = join_refused(&member.id, ErrorCode::RebalanceInProgress);
                work.out.replies.push(ticket.reply(answer));
            }
            if let Some(ticket) = member.syncing {
                let answer = sync_refused(ErrorCode::RebalanceInProgress);
                work.out.replies.push(ticket.reply(answer));
            }
            work.session_timer(&member.id, Some(member.session_timeout_ms));
        }

        work.out.records.push(tombstone);
        let records = records::whole_group(&work.group);
        work.out.records.extend(records);

        let reason = format!(
            "the classic group with {} members becomes a consumer group",
            classic.members.len()
        );
        work.event(EventKind::Migrated, classic.generation, reason);
        Ok(work)
    }
}

/// Checks that a classic group with members can become a consumer group (`validateOnlineUpgrade`).
fn check(context: &Context<'_>, classic: &ClassicGroup) -> Result<(), Refusal> {
    let config = &context.config.consumer;
    let why = if !config.migration.upgrades() {
        "online upgrade is disabled"
    } else if classic.protocol_type.as_deref() != Some(CONSUMER) {
        "the group does not use the consumer embedded protocol"
    } else if classic.members.len() > config.max_size {
        "the group size exceeds the consumer group maximum size"
    } else {
        return Ok(());
    };
    refuse_upgrade(classic, why)
}

fn refuse_upgrade<T>(classic: &ClassicGroup, why: &str) -> Result<T, Refusal> {
    let message =
        format!("Cannot upgrade classic group {} to consumer group because {why}.", classic.id);
    refuse(ErrorCode::GroupIdNotFound, message)
}

/// Converts a classic group to a consumer group (`ConsumerGroup.fromClassicGroup`).
fn to_consumer_group(
    context: &Context<'_>,
    classic: &ClassicGroup,
) -> Result<ConsumerGroup, Refusal> {
    const MALFORMED: &str = "the embedded consumer protocol is malformed";

    let generation = classic.generation;
    let mut group = ConsumerGroup::new(Arc::clone(&classic.id));
    (group.epoch, group.assignment_epoch) = (generation, generation);

    // Before its first generation the group has no protocol, so select one that all members
    // support.
    let Some(protocol) = classic.protocol.clone().or_else(|| classic.elect_protocol()) else {
        return refuse_upgrade(classic, MALFORMED);
    };

    for member in classic.members.values() {
        let Some(subscription) = embedded::subscription(member.metadata(&protocol)) else {
            return refuse_upgrade(classic, MALFORMED);
        };

        let mut target = TopicPartitions::new();
        if !member.assignment.is_empty() {
            let Some(assignment) = embedded::assignment(&member.assignment) else {
                return refuse_upgrade(classic, MALFORMED);
            };
            if assignment.user_data.as_ref().is_some_and(|data| !data.is_empty()) {
                return refuse_upgrade(
                    classic,
                    "an unsupported custom assignor is in use. Please refer to the documentation \
                     or switch to a default assignor before re-attempting the upgrade",
                );
            }
            target = embedded::by_id(context.image, &assignment);
        }
        group.targets.insert(Arc::clone(&member.id), Arc::new(target.clone()));

        let protocols = member.protocols.iter();
        let supported_protocols = protocols.map(|known| ClassicProtocol {
            name: known.name.clone(),
            metadata: known.metadata.clone(),
        });
        let classic_metadata = ClassicMemberMetadata {
            session_timeout_ms: member.session_timeout_ms,
            supported_protocols: supported_protocols.collect(),
        };
        group.put(ConsumerMember {
            epoch: generation,
            previous_epoch: generation,
            instance_id: member.instance_id.clone(),
            rack_id: subscription.rack_id.filter(|rack| !rack.is_empty()),
            rebalance_timeout_ms: member.rebalance_timeout_ms,
            client_id: member.client_id.clone(),
            client_host: member.client_host.clone(),
            subscribed: Arc::new(subscription.topics.into_iter().collect()),
            assigned: in_epoch(&target, generation),
            classic: Some(Arc::new(classic_metadata)),
            ..ConsumerMember::new(Arc::clone(&member.id))
        });
    }

    if classic.state == ClassicState::Stable && assigns_all(context.image, &group) {
        let topics = group.subscriptions.topics.keys().map(|topic| &**topic);
        group.metadata_hash = metadata_hash(context.image, topics);
    }
    Ok(group)
}

/// Whether every current partition of the group's subscribed topics is assigned to exactly one
/// member.
///
/// This decides whether an upgraded group gets a metadata hash, since the classic protocol does not
/// store the metadata that its assignment was based on. With a hash, a rejoining static member
/// causes no reassignment. Without one, the next heartbeat bumps the group epoch, which is needed
/// after an unfinished rebalance or if partitions were added. (Apache Kafka always stores the
/// current hash, so the new partitions stay unassigned.)
fn assigns_all(image: &Image, group: &ConsumerGroup) -> bool {
    let topics = group.subscriptions.topics.keys().filter_map(|name| image.topics.by_name(name));
    let mut existing: Vec<(Uuid, i32)> =
        topics.flat_map(|topic| topic.partitions().map(|(index, _)| (topic.id, index.0))).collect();
    let topics = group.targets.values().flat_map(|target| target.iter());
    let mut assigned: Vec<(Uuid, i32)> =
        topics.flat_map(|(id, partitions)| partitions.iter().map(|index| (*id, *index))).collect();
    existing.sort_unstable();
    assigned.sort_unstable();
    existing == assigned
}
