//! JoinGroup from a classic member to a group of the consumer protocol
//! (`classicGroupJoinToConsumerGroup`).
//!
//! The member is reconciled like any other, but its protocol has no revocation step and no epochs.
//! It gets its epoch as the generation, is never the leader, receives its assignment through
//! SyncGroup, and must rejoin whenever that changes.

use std::sync::Arc;

use headwater_base::Uuid;
use headwater_base::error_code::ErrorCode;
use headwater_protocol::data::consumer_protocol_subscription::ConsumerProtocolSubscription;
use headwater_protocol::group::consumer_group_member_metadata_value::{
    ClassicMemberMetadata, ClassicProtocol,
};
use headwater_protocol::messages::consumer_group_heartbeat_request::TopicPartitions as Owned;
use headwater_protocol::messages::join_group_request::JoinGroupRequest;
use headwater_protocol::messages::join_group_response::JoinGroupResponse;

use super::builder::{DecisionBuilder, Subscribed};
use super::downgrade::Downgrade;
use super::records;
use super::regex::RegexChange;
use crate::UNKNOWN_MEMBER;
use crate::caller::Caller;
use crate::classic::{MEMBER_ID_REQUIRED_FROM, join_refused};
use crate::config::MigrationPolicy;
use crate::decision::{Context, Decision, Ticket};
use crate::refusal::{Refusal, refuse};
use crate::state::Shard;
use crate::state::classic::embedded;
use crate::state::classic::group::CONSUMER;
use crate::state::consumer::group::ConsumerGroup;
use crate::state::consumer::member::ConsumerMember;
use crate::timers::TimerKey;

/// The rebalance timeout of a request that does not set one.
const NOT_SAID: i32 = -1;

impl Shard {
    pub(crate) fn classic_joins_consumer_group(
        &self,
        context: &Context<'_>,
        (ticket, version): (Ticket<JoinGroupResponse>, i16),
        group: &Arc<ConsumerGroup>,
        request: &JoinGroupRequest,
        caller: &Caller,
    ) -> Decision {
        let mut work = DecisionBuilder::new(context, self, Arc::clone(group));
        let (mut decision, answer) = match work.classic_join(request, caller, version) {
            Ok(answer) => (work.out, answer),
            Err(refusal) => (Decision::default(), join_refused(UNKNOWN_MEMBER, refusal.error)),
        };
        decision.replies.push(ticket.reply(answer));
        decision
    }
}

impl DecisionBuilder<'_> {
    fn classic_join(
        &mut self,
        request: &JoinGroupRequest,
        caller: &Caller,
        version: i16,
    ) -> Result<JoinGroupResponse, Refusal> {
        let group = Arc::clone(&self.group);
        if self.context.config.consumer.migration == MigrationPolicy::Disabled {
            return refuse(ErrorCode::InconsistentGroupProtocol, "the group migration is disabled");
        }

        let is_unknown = request.member_id == UNKNOWN_MEMBER;
        let id: Arc<str> = if is_unknown {
            let random =
                Uuid::from_random((self.context.random >> 64) as u64, self.context.random as u64);
            Arc::from(random.to_string())
        } else {
            Arc::from(request.member_id.as_str())
        };

        self.check_room(&id, request.group_instance_id.as_deref())?;
        let mut protocols = request.protocols.iter().map(|protocol| protocol.name.as_str());
        if !group.supports_classic(&request.protocol_type, &mut protocols) {
            return refuse(ErrorCode::InconsistentGroupProtocol, "the protocols are not supported");
        }

        let instance = request.group_instance_id.as_deref();
        if is_unknown && instance.is_none() && version >= MEMBER_ID_REQUIRED_FROM {
            return Ok(join_refused(&id, ErrorCode::MemberIdRequired));
        }

        let metadata = request.protocols.first().map(|protocol| protocol.metadata.as_slice());
        let Some(subscription) = metadata.and_then(embedded::subscription) else {
            return refuse(
                ErrorCode::UnknownServerError,
                "the embedded consumer protocol is malformed",
            );
        };

        let member = match instance {
            None => match group.members.get(&id) {
                Some(known) => ConsumerMember::clone(known),
                None => ConsumerMember::new(id),
            },
            Some(instance) if is_unknown => self.take_instance(&id, instance, true)?,
            Some(instance) => ConsumerMember::clone(group.known_static(&id, instance)?),
        };
        let reached = self.update_classic_member(request, caller, &member, subscription)?;

        Ok(JoinGroupResponse {
            member_id: reached.id.to_string(),
            generation_id: reached.epoch,
            protocol_type: Some(CONSUMER.to_owned()),
            protocol_name: reached.classic_protocol().map(str::to_owned),
            ..JoinGroupResponse::default()
        })
    }

    fn update_classic_member(
        &mut self,
        request: &JoinGroupRequest,
        caller: &Caller,
        member: &ConsumerMember,
        subscription: ConsumerProtocolSubscription,
    ) -> Result<ConsumerMember, Refusal> {
        let group = Arc::clone(&self.group);
        let holder =
            request.group_instance_id.as_deref().and_then(|instance| group.static_member(instance));
        let downgrades = holder.is_some_and(|holder| self.downgrades_with(holder));
        let owned = owned_partitions(self.context, &subscription);

        let updated = joined_member(member, request, caller, subscription);
        if updated != *member {
            self.out.records.push(records::subscription(&group.id, &updated));
        }

        let names_changed = updated.subscribed != member.subscribed;
        let changed =
            self.update_regexes(member, &updated, caller)? != RegexChange::None || names_changed;
        let why = changed.then(|| {
            let (id, client) = (&updated.id, &updated.client_id);
            format!("classic member {id} (client {client}) joins or subscribes to other topics")
        });
        let subscribed = if why.is_some() || self.metadata_is_out_of_date() {
            self.update_metadata(why, member, &updated)
        } else {
            Subscribed { epoch: group.epoch, kind: None }
        };

        if downgrades {
            self.downgrade_with(&updated);
            return Ok(updated);
        }

        let target = self.update_target(&subscribed, member, &updated)?;
        let reached = self.reconcile(updated, &target, changed, Some(&owned))?;

        let of_group = &group.id;
        let of_member = &reached.id;
        self.timer(TimerKey::MemberJoin(Arc::clone(of_group), Arc::clone(of_member)), None);
        self.session_timer(of_member, Some(request.session_timeout_ms));
        let sync = TimerKey::MemberSync(Arc::clone(of_group), Arc::clone(of_member));
        self.timer(sync, Some(request.rebalance_timeout_ms));
        Ok(reached)
    }

    /// Downgrades the group when a classic member replaces the last consumer-protocol member, which
    /// was static.
    ///
    /// The downgraded group always rebalances, whereas Apache Kafka skips the rebalance if the
    /// assignment is up to date. Without a rebalance no member knows that it is the leader, so the
    /// partitions of an expanded or recreated topic would stay unassigned.
    fn downgrade_with(&mut self, joining: &ConsumerMember) {
        let reason = format!(
            "downgrade group {} from consumer to classic: it has no leader yet",
            self.group.id
        );
        self.downgrade(&Downgrade { leaving: &[], joining: Some(joining), rebalance: reason });
    }
}

/// The partitions that the member reports as owned, by topic id.
fn owned_partitions(
    context: &Context<'_>,
    subscription: &ConsumerProtocolSubscription,
) -> Vec<Owned> {
    let topics = subscription.owned_partitions.iter().filter_map(|topic| {
        let topic_id = context.image.topics.id_of(&topic.topic)?;
        Some(Owned { topic_id, partitions: topic.partitions.clone() })
    });
    topics.collect()
}

/// The member, updated from its JoinGroup request.
fn joined_member(
    member: &ConsumerMember,
    request: &JoinGroupRequest,
    caller: &Caller,
    subscription: ConsumerProtocolSubscription,
) -> ConsumerMember {
    let protocols = request.protocols.iter();
    let supported_protocols = protocols.map(|known| ClassicProtocol {
        name: known.name.clone(),
        metadata: known.metadata.clone(),
    });
    let classic = ClassicMemberMetadata {
        session_timeout_ms: request.session_timeout_ms,
        supported_protocols: supported_protocols.collect(),
    };
    let instance_id = request.group_instance_id.as_deref().map(Arc::from);

    ConsumerMember {
        instance_id: instance_id.or_else(|| member.instance_id.clone()),
        rack_id: subscription
            .rack_id
            .filter(|rack| !rack.is_empty())
            .or_else(|| member.rack_id.clone()),
        rebalance_timeout_ms: match request.rebalance_timeout_ms {
            NOT_SAID => member.rebalance_timeout_ms,
            said => said,
        },
        subscribed: Arc::new(subscription.topics.into_iter().collect()),
        regex: Some(String::new()),
        client_id: caller.client_id.clone(),
        client_host: caller.client_host.clone(),
        classic: Some(Arc::new(classic)),
        ..member.clone()
    }
}
