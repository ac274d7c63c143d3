//! Builds the records, timer changes and events of one operation on a consumer group.

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_base::Uuid;
use headwater_base::error_code::ErrorCode;
use headwater_protocol::messages::consumer_group_heartbeat_request::TopicPartitions as Owned;

use super::metadata_hash::metadata_hash;
use super::reconcile::{Fenced, Reconciliation};
use super::records;
use super::target;
use crate::assignor::{SubscriptionType, TopicPartitions};
use crate::decision::{Context, Decision, Soft};
use crate::event::{Event, EventKind, GroupEvent};
use crate::refusal::{Refusal, refuse};
use crate::state::consumer::group::ConsumerGroup;
use crate::state::consumer::member::{ConsumerMember, MemberState};
use crate::state::consumer::subscriptions::Subscriptions;
use crate::state::{Refresh, Shard};
use crate::timers::{Deadline, TimerKey};

/// How long a group's topic metadata stays valid, unless a metadata update invalidates it.
const REFRESH_AFTER_MS: i64 = i32::MAX as i64;

/// The group epoch after the current operation, and the subscription type if it may have changed.
pub(super) struct Subscribed {
    pub(super) epoch: i32,
    pub(super) kind: Option<SubscriptionType>,
}

/// A member's target assignment and its epoch.
pub(super) struct Target {
    pub(super) epoch: i32,
    pub(super) partitions: Arc<TopicPartitions>,
}

/// Collects the records, timer changes and events of one consumer group operation. The group itself
/// changes only when those records are applied.
pub(super) struct DecisionBuilder<'a> {
    pub(super) context: &'a Context<'a>,
    pub(super) shard: &'a Shard,
    pub(super) group: Arc<ConsumerGroup>,
    /// The group epoch after this operation.
    epoch: i32,
    pub(super) out: Decision,
}

impl<'a> DecisionBuilder<'a> {
    pub(super) fn new(
        context: &'a Context<'a>,
        shard: &'a Shard,
        group: Arc<ConsumerGroup>,
    ) -> Self {
        let epoch = group.epoch;
        Self { context, shard, group, epoch, out: Decision::default() }
    }

    pub(super) fn event(&mut self, kind: EventKind, epoch: i32, reason: impl Into<String>) {
        let event = GroupEvent::new(kind, &self.group.id, epoch, reason);
        self.out.events.push(Event::Group(event));
    }

    pub(super) fn timer(&mut self, key: TimerKey, after_ms: Option<i32>) {
        let deadline =
            after_ms.map(|after_ms| Deadline::after(self.context.now_ms, i64::from(after_ms)));
        self.out.soft.push(Soft::Timer(key, deadline));
    }

    pub(super) fn session_timer(&mut self, member: &Arc<str>, after_ms: Option<i32>) {
        self.timer(TimerKey::Member(Arc::clone(&self.group.id), Arc::clone(member)), after_ms);
    }

    pub(super) fn rebalance_timer(&mut self, member: &Arc<str>, after_ms: Option<i32>) {
        self.timer(TimerKey::Rebalance(Arc::clone(&self.group.id), Arc::clone(member)), after_ms);
    }

    /// Cancels all timers of a member.
    pub(super) fn forget_timers(&mut self, member: &Arc<str>) {
        for key in TimerKey::all_of_member(&self.group.id, member) {
            self.timer(key, None);
        }
    }

    /// Recomputes the group's metadata hash, and bumps the epoch if it changed or `why` is set
    /// (`updateSubscriptionMetadata`).
    pub(super) fn update_metadata(
        &mut self,
        why: Option<String>,
        old: &ConsumerMember,
        new: &ConsumerMember,
    ) -> Subscribed {
        let group = Arc::clone(&self.group);
        let subscriptions = subscriptions_with(&group, old, new);
        let hash =
            metadata_hash(self.context.image, subscriptions.topics.keys().map(|topic| &**topic));
        let comes_back =
            new.instance_id.as_ref().is_some_and(|instance| group.instances.contains_key(instance));
        let is_new = !group.members.contains_key(&new.id) && !comes_back;
        let kind = subscriptions.kind(group.members.len() + usize::from(is_new));
        let mut epoch = group.epoch;
        let changed =
            (hash != group.metadata_hash).then(|| "topics of the group changed".to_owned());
        if let Some(why) = why.or(changed) {
            epoch += 1;
            self.epoch = epoch;
            self.out.records.push(records::epoch(&group.id, epoch, hash));
            self.event(EventKind::Rebalance, epoch, why);
        }
        self.refreshed(epoch);
        if group.has_legacy_metadata {
            self.out.records.push(records::legacy_metadata_tombstone(&group.id));
        }
        Subscribed { epoch, kind: Some(kind) }
    }

    /// Whether the group's topic metadata must be refreshed (`hasMetadataExpired`).
    pub(super) fn metadata_is_out_of_date(&self) -> bool {
        let refresh = self.shard.refreshes.get(&self.group.id);
        refresh.is_none_or(|refresh| {
            self.context.now_ms >= refresh.deadline_ms || self.group.epoch < refresh.epoch
        })
    }

    /// Marks the group's topic metadata as up to date.
    pub(super) fn refreshed(&mut self, epoch: i32) {
        let deadline_ms = self.context.now_ms.saturating_add(REFRESH_AFTER_MS);
        let refresh = Refresh { deadline_ms, epoch };
        self.out.soft.push(Soft::MetadataRefresh(Arc::clone(&self.group.id), refresh));
    }

    /// Recomputes the target assignment if it is older than the group epoch and the assignment
    /// interval has passed (`maybeUpdateTargetAssignment`).
    pub(super) fn update_target(
        &mut self,
        subscribed: &Subscribed,
        old: &ConsumerMember,
        new: &ConsumerMember,
    ) -> Result<Target, Refusal> {
        let group = Arc::clone(&self.group);
        if group.assignment_epoch >= subscribed.epoch || !self.may_compute_target() {
            return Ok(Target { epoch: group.assignment_epoch, partitions: group.target_of(new) });
        }

        let assignor = target::assignor(self.context, &group, old, new);
        let kind = subscribed.kind.unwrap_or_else(|| group.subscriptions.kind(group.members.len()));
        let computed = target::compute(self.context.image, &group, new, assignor, kind);
        let computed = match computed {
            Ok(computed) => computed,
            Err(error) => {
                let epoch = subscribed.epoch;
                let message =
                    format!("Failed to compute a new target assignment for epoch {epoch}: {error}");
                return refuse(ErrorCode::UnknownServerError, message);
            }
        };

        let members = computed.members;
        let name = assignor.name;
        self.out.records.extend(computed.records);
        self.out.records.push(records::target_epoch(
            &group.id,
            subscribed.epoch,
            self.context.wall_ms,
        ));
        self.event(
            EventKind::Generation,
            subscribed.epoch,
            format!("{name} computed the targets of {members} members"),
        );
        Ok(Target { epoch: subscribed.epoch, partitions: computed.of_member })
    }

    /// Whether the assignment interval has passed. It counts as passed if the clock was set back.
    /// Apache Kafka waits for the clock to catch up, leaving new members idle and the partitions of
    /// departed members unassigned.
    fn may_compute_target(&self) -> bool {
        let interval_ms = i64::from(
            self.context.config.assignment_interval_ms(self.context.image, &self.group.id),
        );
        let last_ms = self.group.assignment_timestamp_ms;
        last_ms == 0 || interval_ms == 0 || self.context.since_ms(last_ms) >= interval_ms
    }

    /// Advances a member one step towards its target assignment (`maybeReconcile`).
    pub(super) fn reconcile(
        &mut self,
        member: ConsumerMember,
        target: &Target,
        subscription_changed: bool,
        owned: Option<&[Owned]>,
    ) -> Result<ConsumerMember, Refusal> {
        if !subscription_changed && member.is_reconciled_to(target.epoch) {
            return Ok(member);
        }

        let group = Arc::clone(&self.group);
        let goal = Reconciliation {
            group: &group,
            epoch: target.epoch,
            target: Arc::clone(&target.partitions),
            subscribed: existing_topics(self.context, &group, &member),
            subscription_changed,
            owned,
        };
        let next = match goal.step(&member) {
            Ok(Some(next)) if next != member => next,
            Ok(_) => return Ok(member),
            Err(Fenced) => {
                return refuse(
                    ErrorCode::FencedMemberEpoch,
                    "The consumer group member is in a unknown state. The member must abandon all \
                     its partitions and rejoin.",
                );
            }
        };

        self.out.records.push(records::current(&group.id, &next));
        if next.classic.is_none() {
            let must_revoke = next.state == MemberState::UnrevokedPartitions;
            self.rebalance_timer(&next.id, must_revoke.then_some(next.rebalance_timeout_ms));
        }
        self.report_if_stable(&next, target.epoch);
        Ok(next)
    }

    /// Emits an event when the last member has reached the group epoch.
    fn report_if_stable(&mut self, member: &ConsumerMember, target_epoch: i32) {
        let group = Arc::clone(&self.group);
        if !member.is_reconciled_to(target_epoch) || target_epoch < self.epoch {
            return;
        }
        let replaced =
            member.instance_id.as_ref().and_then(|instance| group.instances.get(instance));
        let mut others = group
            .members
            .values()
            .filter(|other| other.id != member.id && Some(&other.id) != replaced);
        if others.all(|other| other.is_reconciled_to(target_epoch)) {
            let reason = format!("member {} is the last one to have what it shall have", member.id);
            self.event(EventKind::Stable, target_epoch, reason);
        }
    }
}

/// The group's subscriptions after one member's change (`computeSubscribedTopicNames`).
fn subscriptions_with(
    group: &ConsumerGroup,
    old: &ConsumerMember,
    new: &ConsumerMember,
) -> Subscriptions {
    let mut subscriptions = group.subscriptions.clone();
    if let Some(regex) = old.regex().filter(|regex| new.regex() != Some(regex))
        && subscriptions.members_of(regex) == 1
        && let Some(resolved) = group.regexes.get(regex)
    {
        subscriptions.remove_regex_matches(&resolved.topics);
    }
    subscriptions.replace(Some(old), Some(new));
    subscriptions
}

/// The ids of a member's subscribed topics that exist.
pub(super) fn existing_topics(
    context: &Context<'_>,
    group: &ConsumerGroup,
    member: &ConsumerMember,
) -> BTreeSet<Uuid> {
    group.topics_of(member).filter_map(|name| context.image.topics.id_of(name)).collect()
}
