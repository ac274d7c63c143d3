//! ShareGroupHeartbeat (key 76) and the session timeout
//! (`GroupMetadataManager.shareGroupHeartbeat`).
//!
//! The group epoch grows when a subscription or a subscribed topic changes, when a member leaves,
//! and when initialized partitions are not assigned yet. The next heartbeat computes the target
//! assignment for it.
//!
//! Two differences from Kafka. A member whose assignment is about to change is told to send its
//! next heartbeat after [`PENDING_INTERVAL_MS`], so that a new group does not wait a whole
//! heartbeat interval for its first record. And a repeated initialization gets a new epoch, so that
//! a late request of the failed attempt cannot reset a partition that is in use.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_base::{ErrorCode, Uuid};
use headwater_metadata::Image;
use headwater_protocol::messages::share_group_heartbeat_request::ShareGroupHeartbeatRequest;
use headwater_protocol::messages::share_group_heartbeat_response::{
    self as response, ShareGroupHeartbeatResponse,
};

use super::assignor::{self, Candidate};
use super::state::Initialization;
use super::{Decided, ShareError};
use crate::assignor::TopicPartitions;
use crate::caller::Caller;
use crate::config::{GroupConfig, of_group};
use crate::consumer::{is_blank, metadata_hash};
use crate::decision::{Context, Decision, Soft};
use crate::event::{Event, EventKind, Eviction, GroupEvent, Limit};
use crate::state::Shard;
use crate::state::share::group::{Assignment, LEAVE_EPOCH, ShareGroup, ShareMember, Subscription};
use crate::state::share::topics::StateTopic;
use crate::timers::{Deadline, TimerKey};

/// The heartbeat interval while partitions are being initialized or the target assignment is out of
/// date.
const PENDING_INTERVAL_MS: i32 = 250;

/// A ShareGroupHeartbeat request that [`check_heartbeat`] has validated.
#[derive(Clone, Debug)]
pub struct ShareGroupHeartbeat {
    pub request: ShareGroupHeartbeatRequest,
    pub caller: Caller,
}

/// The response to a ShareGroupHeartbeat request, and any subscribed partitions whose share state
/// must be initialized.
#[derive(Clone, Debug)]
pub struct HeartbeatOutcome {
    pub response: ShareGroupHeartbeatResponse,
    /// Subscribed partitions that have no share state yet.
    pub initialization: Option<Initialization>,
}

/// Why a ShareGroupHeartbeat request is invalid, with Kafka's message for INVALID_REQUEST.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidHeartbeat {
    #[error("MemberId can't be empty.")]
    EmptyMemberId,
    #[error("GroupId can't be empty.")]
    EmptyGroupId,
    #[error("RackId can't be empty.")]
    EmptyRackId,
    #[error("SubscribedTopicNames must be set in first request.")]
    NoSubscription,
    #[error("MemberEpoch is invalid.")]
    MemberEpoch,
}

/// Checks a request before it goes to its coordinator.
///
/// # Errors
/// The first invalid field.
pub fn check_heartbeat(request: &ShareGroupHeartbeatRequest) -> Result<(), InvalidHeartbeat> {
    if is_blank(&request.member_id) {
        Err(InvalidHeartbeat::EmptyMemberId)
    } else if is_blank(&request.group_id) {
        Err(InvalidHeartbeat::EmptyGroupId)
    } else if request.rack_id.as_deref().is_some_and(is_blank) {
        Err(InvalidHeartbeat::EmptyRackId)
    } else if request.member_epoch == 0
        && request.subscribed_topic_names.as_ref().is_none_or(Vec::is_empty)
    {
        Err(InvalidHeartbeat::NoSubscription)
    } else if request.member_epoch < LEAVE_EPOCH {
        Err(InvalidHeartbeat::MemberEpoch)
    } else {
        Ok(())
    }
}

impl GroupConfig {
    /// The session timeout of a share group.
    pub(crate) fn share_session_timeout_ms(&self, image: &Image, group: &str) -> i32 {
        of_group(image, group, "share.session.timeout.ms", &self.share.session_timeout_ms)
    }
}

impl Shard {
    pub(super) fn share_heartbeat(
        &self,
        context: &Context<'_>,
        ShareGroupHeartbeat { request, caller }: &ShareGroupHeartbeat,
    ) -> Decided<HeartbeatOutcome> {
        let id = request.group_id.as_str();
        if request.member_epoch == LEAVE_EPOCH {
            return leave(context, self.share_group(id)?, &request.member_id);
        }
        if request.member_epoch != 0 && !self.groups.contains_key(id) {
            return Err((ErrorCode::GroupIdNotFound, format!("Share group {id} not found.")));
        }

        let group = self.share_group_or_new(id)?;
        let member = admit(context, &group, request)?;

        let topics =
            request.subscribed_topic_names.as_ref().map(|names| names.iter().cloned().collect());
        let subscription = Subscription {
            rack_id: request.rack_id.clone().or_else(|| member.subscription.rack_id.clone()),
            client_id: caller.client_id.clone(),
            client_host: caller.client_host.clone(),
            topics: topics.unwrap_or_else(|| member.subscription.topics.clone()),
        };
        let mut subscriptions: BTreeMap<_, _> =
            group.subscriptions_without(&request.member_id).collect();
        subscriptions.insert(&request.member_id, &subscription.topics);

        let heartbeat = Heartbeat {
            context,
            group: &group,
            request,
            member: &member,
            subscription: &subscription,
            subscribed: names(subscriptions.values().copied()),
            subscriptions,
            decision: Decision::default(),
        };
        let is_initializing =
            self.timers.get(&TimerKey::ShareInitialization(Arc::clone(&group.id))).is_some();
        Ok(heartbeat.decide(is_initializing))
    }
}

/// Looks up the heartbeat's member and validates its epoch, or creates the member if it is joining.
fn admit(
    context: &Context<'_>,
    group: &ShareGroup,
    request: &ShareGroupHeartbeatRequest,
) -> Result<ShareMember, ShareError> {
    let received = request.member_epoch;
    let max = context.config.share.max_size;
    let Some(member) = group.members.get(request.member_id.as_str()) else {
        if group.members.len() >= max {
            let message =
                format!("The share group has reached its maximum capacity of {max} members.");
            return Err((ErrorCode::GroupMaxSizeReached, message));
        }
        return if received == 0 {
            Ok(ShareMember::default())
        } else {
            Err(unknown(group, &request.member_id))
        };
    };

    let Assignment { epoch, previous_epoch, .. } = member.assignment;
    // Also accept the previous member epoch, which a member sends if it missed the last heartbeat
    // response.
    if received == 0 || received == epoch || received == previous_epoch {
        return Ok(member.clone());
    }

    let (relation, previous) = match received > epoch {
        true => ("greater", String::new()),
        false => (
            "smaller",
            format!(", and it does not match the previous member epoch ({previous_epoch})"),
        ),
    };
    let message = format!(
        "The share group member has a {relation} member epoch ({received}) than the one known by \
         the group coordinator ({epoch}){previous}. The member must abandon all its partitions and \
         rejoin."
    );
    Err((ErrorCode::FencedMemberEpoch, message))
}

fn unknown(group: &ShareGroup, member: &str) -> ShareError {
    (ErrorCode::UnknownMemberId, format!("Member {member} is not a member of group {}.", group.id))
}

fn names<'a>(subscriptions: impl Iterator<Item = &'a BTreeSet<String>>) -> BTreeSet<&'a str> {
    subscriptions.flatten().map(String::as_str).collect()
}

/// The state while one ShareGroupHeartbeat is handled.
struct Heartbeat<'a> {
    context: &'a Context<'a>,
    group: &'a ShareGroup,
    request: &'a ShareGroupHeartbeatRequest,
    /// The share group member's state before this heartbeat.
    member: &'a ShareMember,
    /// The member's subscription after the request.
    subscription: &'a Subscription,
    /// Each member's subscribed topics after this heartbeat is applied.
    subscriptions: BTreeMap<&'a str, &'a BTreeSet<String>>,
    /// The union of all members' subscribed topics, once this heartbeat has been applied.
    subscribed: BTreeSet<&'a str>,
    decision: Decision,
}

impl Heartbeat<'_> {
    fn decide(mut self, is_initializing: bool) -> (Decision, HeartbeatOutcome) {
        let Self { context, group, request, .. } = self;
        if *self.subscription != self.member.subscription {
            self.decision
                .records
                .push(group.member_record(&request.member_id, Some(self.subscription)));
        }

        let (assignable, missing) = self.partitions(is_initializing);
        let epoch = self.update_epoch(&assignable, !missing.is_empty());
        let (target_epoch, target) = self.update_target(epoch, &assignable);
        let assignment = self.reconcile(target_epoch, target);

        let timeout_ms = context.config.share_session_timeout_ms(context.image, &group.id);
        let session =
            TimerKey::Member(Arc::clone(&group.id), Arc::from(request.member_id.as_str()));
        self.decision
            .soft
            .push(Soft::Timer(session, Some(Deadline::after(context.now_ms, timeout_ms.into()))));

        let initialization = (!missing.is_empty()).then(|| {
            group.begin_initialization(context, &missing, &mut self.decision);
            Initialization { state_epoch: epoch, partitions: missing }
        });

        let configured = &context.config.share.heartbeat_interval_ms;
        let mut interval_ms =
            of_group(context.image, &group.id, "share.heartbeat.interval.ms", configured);
        if target_epoch < epoch
            || initialization.is_some()
            || (is_initializing && !group.topics.initializing.is_empty())
        {
            interval_ms = interval_ms.min(PENDING_INTERVAL_MS);
        }

        let sends_assignment = request.subscribed_topic_names.is_some()
            || assignment.partitions != self.member.assignment.partitions;
        let topics = assignment.partitions.into_iter();
        let topics =
            topics.map(|(topic_id, partitions)| response::TopicPartitions { topic_id, partitions });
        let response = ShareGroupHeartbeatResponse {
            member_id: Some(request.member_id.clone()),
            member_epoch: assignment.epoch,
            heartbeat_interval_ms: interval_ms,
            assignment: sends_assignment
                .then(|| response::Assignment { topic_partitions: topics.collect() }),
            ..ShareGroupHeartbeatResponse::default()
        };
        (self.decision, HeartbeatOutcome { response, initialization })
    }

    /// Returns two sets of subscribed partitions: those whose share state is initialized, and those
    /// whose initialization must still be requested.
    fn partitions(&self, is_initializing: bool) -> (TopicPartitions, TopicPartitions) {
        let (mut assignable, mut missing) = (TopicPartitions::new(), TopicPartitions::new());
        for topic in
            self.subscribed.iter().filter_map(|name| self.context.image.topics.by_name(name))
        {
            let initialized = self.group.topics.initialized.get(&topic.id);
            let requested =
                self.group.topics.initializing.get(&topic.id).filter(|_| is_initializing);
            for (index, _) in topic.partitions() {
                let has = |state: Option<&StateTopic>| {
                    state.is_some_and(|it| it.partitions.contains(&index.0))
                };
                if has(initialized) {
                    assignable.entry(topic.id).or_default().push(index.0);
                } else if !has(requested) {
                    missing.entry(topic.id).or_default().push(index.0);
                }
            }
        }
        (assignable, missing)
    }

    /// Returns the share group's epoch after this heartbeat, bumped if its members, subscriptions,
    /// topics or share state initialization require a new assignment.
    fn update_epoch(&mut self, assignable: &TopicPartitions, initializes: bool) -> i32 {
        let group = self.group;
        let id = &self.request.member_id;
        let client = &self.subscription.client_id;
        let hash = metadata_hash(self.context.image, self.subscribed.iter().copied());
        let reason = if !group.members.contains_key(id.as_str()) {
            format!("member {id} (client {client}) joins")
        } else if self.subscription.topics != self.member.subscription.topics {
            format!("member {id} (client {client}) subscribes to other topics")
        } else if hash != group.metadata_hash {
            "topics of the group changed".to_owned()
        } else if initializes {
            "the initialization of share state is repeated".to_owned()
        } else if group.assignment_epoch >= group.epoch && !self.is_assigned(assignable) {
            "the share state of new partitions is initialized".to_owned()
        } else {
            return group.epoch;
        };
        let epoch = group.epoch + 1;
        self.decision.records.push(group.epoch_record(epoch, hash));
        self.event(EventKind::Rebalance, epoch, reason);
        epoch
    }

    /// Whether the target assignment covers these partitions.
    fn is_assigned(&self, partitions: &TopicPartitions) -> bool {
        partitions.iter().all(|(topic, partitions)| {
            let assigned = self.group.targets.values().filter_map(|target| target.get(topic));
            assigned.flatten().collect::<BTreeSet<_>>().into_iter().eq(partitions)
        })
    }

    /// Returns the assignment epoch and the member's target assignment. Recomputes them first if
    /// they are out of date and `share.assignment.interval.ms` has passed.
    fn update_target(
        &mut self,
        epoch: i32,
        assignable: &TopicPartitions,
    ) -> (i32, TopicPartitions) {
        let Self { context, group, request, .. } = *self;
        let configured = &context.config.share.assignment_interval_ms;
        let interval_ms =
            of_group(context.image, &group.id, "share.assignment.interval.ms", configured);
        let last_ms = group.assignment_timestamp_ms;
        let mut own = group.targets.get(request.member_id.as_str()).cloned().unwrap_or_default();
        if group.assignment_epoch >= epoch
            || (last_ms != 0 && context.since_ms(last_ms) < interval_ms.into())
        {
            return (group.assignment_epoch, own);
        }

        let candidates = self.subscriptions.iter().map(|(id, names)| {
            let topics =
                self.topic_ids(names).filter(|topic| assignable.contains_key(topic)).collect();
            Candidate { topics, previous: group.targets.get(*id) }
        });
        let targets = assignor::assign(&candidates.collect::<Vec<_>>(), assignable);
        for (id, target) in self.subscriptions.keys().zip(targets) {
            if group.targets.get(*id) != Some(&target) {
                self.decision.records.push(group.target_record(id, Some(&target)));
            }
            if *id == request.member_id {
                own = target;
            }
        }

        self.decision.records.push(group.target_epoch_record(epoch, context.wall_ms));
        let reason = format!(
            "{} computed the targets of {} members",
            assignor::NAME,
            self.subscriptions.len()
        );
        self.event(EventKind::Generation, epoch, reason);
        (epoch, own)
    }

    /// Moves the member to its target, without the topics that it no longer subscribes to.
    fn reconcile(&mut self, epoch: i32, mut partitions: TopicPartitions) -> Assignment {
        let subscribed: BTreeSet<Uuid> = self.topic_ids(&self.subscription.topics).collect();
        partitions.retain(|topic, _| subscribed.contains(topic));
        let before = &self.member.assignment;
        let previous_epoch =
            if epoch == before.epoch { before.previous_epoch } else { before.epoch };
        let assignment = Assignment { epoch, previous_epoch, partitions };
        if assignment != *before {
            self.decision
                .records
                .push(self.group.current_record(&self.request.member_id, Some(&assignment)));
        }
        assignment
    }

    fn topic_ids(&self, names: &BTreeSet<String>) -> impl Iterator<Item = Uuid> {
        names.iter().filter_map(|name| self.context.image.topics.id_of(name))
    }

    fn event(&mut self, kind: EventKind, epoch: i32, reason: String) {
        self.decision.events.push(Event::Group(GroupEvent::new(
            kind,
            &self.group.id,
            epoch,
            reason,
        )));
    }
}

fn leave(context: &Context<'_>, group: &ShareGroup, member: &str) -> Decided<HeartbeatOutcome> {
    let (id, _) = group.members.get_key_value(member).ok_or_else(|| unknown(group, member))?;
    let event =
        GroupEvent::new(EventKind::Left, &group.id, group.epoch, format!("member {id} left"));
    let response = ShareGroupHeartbeatResponse {
        member_id: Some(id.to_string()),
        member_epoch: LEAVE_EPOCH,
        ..ShareGroupHeartbeatResponse::default()
    };
    Ok((remove(context, group, id, event), HeartbeatOutcome { response, initialization: None }))
}

fn remove(
    context: &Context<'_>,
    group: &ShareGroup,
    member: &Arc<str>,
    event: GroupEvent,
) -> Decision {
    let subscribed = names(group.subscriptions_without(member).map(|(_, topics)| topics));
    let mut records = Vec::from(group.member_tombstones(member));
    records.push(group.epoch_record(group.epoch + 1, metadata_hash(context.image, subscribed)));
    if group.members.len() == 1 {
        records.push(group.target_epoch_record(group.epoch + 1, 0));
    }
    let soft = vec![Soft::Timer(TimerKey::Member(Arc::clone(&group.id), Arc::clone(member)), None)];
    Decision { records, soft, events: vec![Event::Group(event)], ..Decision::default() }
}

/// Removes a member whose session has expired. Any other timer is only cancelled.
pub(crate) fn deadline_passed(
    context: &Context<'_>,
    shard: &Shard,
    group: &ShareGroup,
    key: &TimerKey,
) -> Decision {
    let member = key.member().and_then(|id| group.members.get_key_value(id));
    let Some(((id, member), deadline)) = member.zip(shard.timers.get(key)) else {
        return Decision { soft: vec![Soft::Timer(key.clone(), None)], ..Decision::default() };
    };
    let silent_ms = deadline.waited_ms(context.now_ms);
    let eviction = Eviction {
        member: Arc::clone(id),
        client: member.subscription.client_id.clone(),
        limit: Limit::Session,
        limit_value: context.config.share_session_timeout_ms(context.image, &group.id).into(),
        measured: silent_ms,
        silent_ms: Some(silent_ms),
        what: "sent no heartbeat".to_owned(),
        since_load: deadline.since_load,
    };
    remove(context, group, id, GroupEvent::evicted(&group.id, group.epoch, eviction))
}
