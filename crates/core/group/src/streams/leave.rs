//! Handles members leaving a streams group or timing out, and the end of the initial rebalance
//! delay (`streamsGroupLeave`, `streamsGroupFenceMember`).

use std::sync::Arc;

use headwater_protocol::group::streams_group_target_assignment_metadata_value::StreamsGroupTargetAssignmentMetadataValue;
use headwater_protocol::messages::streams_group_heartbeat_request::StreamsGroupHeartbeatRequest;
use headwater_protocol::messages::streams_group_heartbeat_response::StreamsGroupHeartbeatResponse;

use super::heartbeat::HeartbeatResult;
use super::update::Update;
use crate::decision::{Context, Decision};
use crate::event::{Event, EventKind, Eviction, GroupEvent, Limit};
use crate::record::streams::StreamsRecord;
use crate::refusal::Refusal;
use crate::state::Shard;
use crate::state::streams::group::StreamsGroup;
use crate::state::streams::member::{Member, STATIC_LEAVE_EPOCH};
use crate::state::streams::soft::SoftChange;
use crate::timers::TimerKey;

/// Handles a timer of the group that is due.
pub(crate) fn expire(
    context: &Context<'_>,
    shard: &Shard,
    group: &StreamsGroup,
    key: &TimerKey,
) -> Decision {
    let mut update = Update::new(context, shard, group);
    update.timer(key.clone(), None);
    match (key, key.member().and_then(|member| group.members.get(member))) {
        (TimerKey::Join(_), _) => update.end_initial_delay(),
        (TimerKey::Member(..), Some(member)) => {
            update.evict(member, key, Limit::Session, "sent no heartbeat")
        }
        (TimerKey::Rebalance(..), Some(member)) if member.revocation_timeout_ms().is_some() => {
            update.evict(member, key, Limit::Rebalance, "did not revoke its tasks");
        }
        _ => {}
    }
    update.decision
}

impl Update<'_> {
    pub(super) fn leave(
        &mut self,
        request: &StreamsGroupHeartbeatRequest,
    ) -> Result<HeartbeatResult, Refusal> {
        let member = self.group.member(&request.member_id)?;
        self.update_shutdown(request);
        if request.member_epoch == STATIC_LEAVE_EPOCH {
            self.leave_temporarily(member);
        } else {
            self.event(
                EventKind::Left,
                format!("member {} (client {}) left", member.id, member.metadata.client_id),
            );
            self.remove(member);
        }
        let response = StreamsGroupHeartbeatResponse {
            member_id: request.member_id.clone(),
            member_epoch: request.member_epoch,
            ..StreamsGroupHeartbeatResponse::default()
        };
        Ok(HeartbeatResult { response, missing_topics: Vec::new() })
    }

    /// Records this heartbeat's request to shut down the streams application, if it is the first.
    /// Returns the id of the member that first requested the shutdown, if any.
    pub(super) fn update_shutdown(
        &mut self,
        request: &StreamsGroupHeartbeatRequest,
    ) -> Option<Arc<str>> {
        let earlier = self.soft.and_then(|soft| soft.shutdown_requested_by.clone());
        if earlier.is_some() || !request.shutdown_application {
            return earlier;
        }
        let member: Arc<str> = Arc::from(request.member_id.as_str());
        self.change(SoftChange::Shutdown(Some(Arc::clone(&member))));
        Some(member)
    }

    /// Computes the group's target assignment when the initial rebalance delay ends. If topics
    /// changed since the last heartbeat, the computation is left to the next heartbeat.
    fn end_initial_delay(&mut self) {
        let group = self.group;
        if let Some(topology) = &group.topology
            && let Some(configured) = self.soft.and_then(|soft| soft.configured.as_ref())
            && !group.members.is_empty()
            && group.assignment_epoch < group.epoch()
            && self.may_assign()
        {
            self.assign(topology, configured, None);
        }
    }

    fn evict(&mut self, member: &Member, key: &TimerKey, limit: Limit, what: &str) {
        let group = self.group;
        let timers = &self.shard.timers;
        let now_ms = self.context.now_ms;
        let deadline = timers.get(key);
        let limit_ms = match limit {
            Limit::Session => self.settings.session_timeout_ms,
            _ => member.metadata.rebalance_timeout_ms,
        };
        let eviction = Eviction {
            member: Arc::clone(&member.id),
            client: member.metadata.client_id.clone(),
            limit,
            limit_value: i64::from(limit_ms),
            measured: deadline.map_or(0, |deadline| deadline.waited_ms(now_ms)),
            silent_ms: timers.silent_ms(&group.id, &member.id, now_ms),
            what: what.to_owned(),
            since_load: deadline.is_some_and(|deadline| deadline.since_load),
        };
        self.decision.events.push(Event::Group(GroupEvent::evicted(
            &group.id,
            group.epoch(),
            eviction,
        )));
        self.remove(member);
    }

    /// Deletes the records, timers and task offsets of a member.
    pub(super) fn delete_member(&mut self, member: &Member) {
        // Apache Kafka's replay requires the member's tombstones in this order.
        self.write(StreamsRecord::Current(member.id.to_string(), None));
        self.write(StreamsRecord::Target(member.id.to_string(), None));
        self.write(StreamsRecord::Member(member.id.to_string(), None));
        for key in TimerKey::all_of_member(&self.group.id, &member.id) {
            self.timer(key, None);
        }
        self.change(SoftChange::Offsets(Arc::clone(&member.id), None));
    }

    fn remove(&mut self, member: &Member) {
        self.delete_member(member);
        self.endpoint_epoch(member.metadata.user_endpoint.is_some());
        if self.group.members.len() == 1 {
            self.change(SoftChange::Shutdown(None));
            self.bump_epoch(
                self.metadata,
                EventKind::Empty,
                "the last member was removed".to_owned(),
            );
            self.write(StreamsRecord::TargetMetadata(Some(
                StreamsGroupTargetAssignmentMetadataValue {
                    assignment_epoch: self.metadata.epoch,
                    assignment_timestamp: 0,
                },
            )));
        } else {
            self.bump_epoch(
                self.metadata,
                EventKind::Rebalance,
                format!("member {} was removed", member.id),
            );
        }
    }
}
