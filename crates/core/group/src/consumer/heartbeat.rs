//! ConsumerGroupHeartbeat (key 68): a member joins, reports its subscription and owned partitions,
//! and receives its assignment (`GroupMetadataManager.consumerGroupHeartbeat`).
//!
//! | member epoch | meaning |
//! |---|---|
//! | 0 | joins or rejoins; creates the group if needed |
//! | > 0 | a regular heartbeat; the previous epoch is accepted if the member owns only assigned partitions |
//! | −1 | leaves (`leave.rs`) |
//! | −2 | a static member leaves temporarily (`leave.rs`) |
//!
//! A subscription change bumps the group epoch. The next heartbeat computes the target assignment,
//! and each member converges to it through its own heartbeats (`reconcile.rs`).

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_base::Uuid;
use headwater_base::error_code::ErrorCode;
use headwater_protocol::messages::consumer_group_heartbeat_request::ConsumerGroupHeartbeatRequest;
use headwater_protocol::messages::consumer_group_heartbeat_response::ConsumerGroupHeartbeatResponse;

use super::builder::{DecisionBuilder, Subscribed};
use super::records;
use super::regex::RegexChange;
use crate::caller::Caller;
use crate::decision::{Context, Decision, Ticket};
use crate::refusal::{Refusal, refuse};
use crate::state::consumer::assignment::to_answer;
use crate::state::consumer::group::ConsumerGroup;
use crate::state::consumer::member::{AWAY_EPOCH, ConsumerMember, LEAVE_EPOCH};
use crate::state::{Group, Shard};

/// The sentinel value which means that a heartbeat request does not specify a rebalance timeout.
const NOT_SAID: i32 = -1;

impl Shard {
    pub(crate) fn consumer_heartbeat(
        &self,
        context: &Context<'_>,
        ticket: Ticket<ConsumerGroupHeartbeatResponse>,
        request: &ConsumerGroupHeartbeatRequest,
        caller: &Caller,
    ) -> Decision {
        let decided = match request.member_epoch {
            LEAVE_EPOCH | AWAY_EPOCH => self.consumer_leave(context, request),
            _ => self.consumer_join_or_heartbeat(context, request, caller),
        };
        let (mut decision, answer) = decided.unwrap_or_else(|refusal| {
            let answer = ConsumerGroupHeartbeatResponse {
                error_code: refusal.error.code(),
                error_message: Some(refusal.message),
                ..ConsumerGroupHeartbeatResponse::default()
            };
            (Decision::default(), answer)
        });
        decision.replies.push(ticket.reply(answer));
        decision
    }

    fn consumer_join_or_heartbeat(
        &self,
        context: &Context<'_>,
        request: &ConsumerGroupHeartbeatRequest,
        caller: &Caller,
    ) -> Result<(Decision, ConsumerGroupHeartbeatResponse), Refusal> {
        let mut work = self.consumer_group_for(context, request)?;
        work.check_room(&request.member_id, request.instance_id.as_deref())?;
        let id: Arc<str> = if request.member_id.is_empty() {
            let random = Uuid::from_random((context.random >> 64) as u64, context.random as u64);
            Arc::from(random.to_string())
        } else {
            Arc::from(request.member_id.as_str())
        };
        let member = work.find_or_make(&id, request)?;
        let answer = work.heartbeat(request, caller, &member)?;
        Ok((work.out, answer))
    }

    /// Looks up the group of a heartbeat. A joining member creates or upgrades it.
    fn consumer_group_for<'a>(
        &'a self,
        context: &'a Context<'a>,
        request: &ConsumerGroupHeartbeatRequest,
    ) -> Result<DecisionBuilder<'a>, Refusal> {
        let id = request.group_id.as_str();
        let joins = request.member_epoch == 0;
        match self.groups.get_key_value(id) {
            None if joins => {
                Ok(DecisionBuilder::new(context, self, Arc::new(ConsumerGroup::new(Arc::from(id)))))
            }
            None => refuse(ErrorCode::GroupIdNotFound, format!("Consumer group {id} not found.")),
            Some((_, Group::Consumer(group))) => {
                Ok(DecisionBuilder::new(context, self, Arc::clone(group)))
            }
            Some((_, Group::Classic(group))) if joins => self.upgrade(context, group),
            Some(_) => {
                refuse(ErrorCode::GroupIdNotFound, format!("Group {id} is not a consumer group."))
            }
        }
    }
}

impl DecisionBuilder<'_> {
    pub(super) fn check_room(&self, member: &str, instance: Option<&str>) -> Result<(), Refusal> {
        let group = &self.group;
        let max = self.context.config.consumer.max_size;
        let replaces = instance.is_some_and(|instance| group.instances.contains_key(instance));
        if !replaces
            && group.members.len() >= max
            && (member.is_empty() || !group.members.contains_key(member))
        {
            let message =
                format!("The consumer group has reached its maximum capacity of {max} members.");
            return refuse(ErrorCode::GroupMaxSizeReached, message);
        }
        Ok(())
    }

    fn heartbeat(
        &mut self,
        request: &ConsumerGroupHeartbeatRequest,
        caller: &Caller,
        member: &ConsumerMember,
    ) -> Result<ConsumerGroupHeartbeatResponse, Refusal> {
        let group = Arc::clone(&self.group);
        let updated = updated_member(member, request, caller);
        if updated != *member {
            self.out.records.push(records::subscription(&group.id, &updated));
        }

        let names_changed = updated.subscribed != member.subscribed;
        let regex = self.update_regexes(member, &updated, caller)?;
        let assignor_with = |it| super::target::assignor(self.context, &group, member, it).name;
        let assignor_changed =
            updated.assignor != member.assignor && assignor_with(&updated) != assignor_with(member);
        let bumps = names_changed || regex == RegexChange::Resolved || assignor_changed;
        let why = bumps.then(|| rebalance_reason(&group, member, &updated));

        let subscribed = if why.is_some() || self.metadata_is_out_of_date() {
            self.update_metadata(why, member, &updated)
        } else {
            Subscribed { epoch: group.epoch, kind: None }
        };
        let target = self.update_target(&subscribed, member, &updated)?;
        let changed = names_changed || regex != RegexChange::None;
        let owned = request.topic_partitions.as_deref();
        let reached = self.reconcile(updated, &target, changed, owned)?;

        self.session_timer(
            &reached.id,
            Some(self.context.config.session_timeout_ms(self.context.image, &group.id)),
        );

        let is_full = request.rebalance_timeout_ms != NOT_SAID
            && (request.subscribed_topic_names.is_some()
                || request.subscribed_topic_regex.is_some())
            && request.topic_partitions.is_some();
        let tells = request.member_epoch == 0 || is_full || reached.assigned != member.assigned;
        Ok(ConsumerGroupHeartbeatResponse {
            member_id: Some(reached.id.to_string()),
            member_epoch: reached.epoch,
            heartbeat_interval_ms: self
                .context
                .config
                .heartbeat_interval_ms(self.context.image, &group.id),
            assignment: tells.then(|| to_answer(&reached.assigned)),
            ..ConsumerGroupHeartbeatResponse::default()
        })
    }
}

/// The reason to log when a member's change bumps the group epoch.
fn rebalance_reason(group: &ConsumerGroup, old: &ConsumerMember, new: &ConsumerMember) -> String {
    let (id, client) = (&new.id, &new.client_id);
    if !group.members.contains_key(id) && old.epoch == 0 {
        format!("member {id} (client {client}) joins")
    } else if old.assignor != new.assignor {
        format!("member {id} (client {client}) prefers another assignor")
    } else {
        format!("member {id} (client {client}) subscribes to other topics")
    }
}

/// Returns a copy of the group member with the heartbeat request's fields applied. Fields that the
/// request omits keep their values.
fn updated_member(
    member: &ConsumerMember,
    request: &ConsumerGroupHeartbeatRequest,
    caller: &Caller,
) -> ConsumerMember {
    let names = request.subscribed_topic_names.as_ref();
    let subscribed = match names.map(|names| names.iter().cloned().collect::<BTreeSet<_>>()) {
        Some(names) if names != *member.subscribed => Arc::new(names),
        _ => Arc::clone(&member.subscribed),
    };
    let instance_id = request.instance_id.as_deref().map(Arc::from);
    ConsumerMember {
        instance_id: instance_id.or_else(|| member.instance_id.clone()),
        rack_id: request.rack_id.clone().or_else(|| member.rack_id.clone()),
        rebalance_timeout_ms: match request.rebalance_timeout_ms {
            NOT_SAID => member.rebalance_timeout_ms,
            said => said,
        },
        assignor: request.server_assignor.clone().or_else(|| member.assignor.clone()),
        subscribed,
        regex: request.subscribed_topic_regex.clone().or_else(|| member.regex.clone()),
        client_id: caller.client_id.clone(),
        client_host: caller.client_host.clone(),
        classic: None,
        ..member.clone()
    }
}
