//! Expires offsets, and groups that have none left (`cleanupExpiredOffsets`,
//! `cleanupGroupMetadata`).
//!
//! | group | an offset expires `offsets.retention.minutes` after |
//! |---|---|
//! | without a protocol | it was committed |
//! | Empty | the group became empty |
//! | consumer or streams | it was committed, if no member is subscribed to the topic |
//! | Stable, of consumers | it was committed, if no member is subscribed to the topic |
//! | anything else | never |
//!
//! An explicit expiry time on an offset replaces the retention period. Without a configured
//! retention, only the offsets of the groups that [`super::idle`] selects expire.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::classic::ClassicState;
use crate::decision::{Context, Decision, Soft};
use crate::event::{Event, EventKind, GroupEvent};
use crate::offsets::CommittedOffset;
use crate::offsets::budget::Tombstones;
use crate::offsets::idle::{self, IdleGroup};
use crate::record::GroupRecord;
use crate::state::{Group, Shard};
use crate::timers::{Deadline, TimerKey};

impl Shard {
    /// Creates tombstones for expired offsets, and for empty groups without offsets. If they do not
    /// fit in one batch, the next expiration pass is scheduled immediately.
    #[must_use]
    pub fn expire_offsets(&self, context: &Context<'_>) -> Decision {
        let mut tombstones = Tombstones::default();
        let mut events = Vec::new();
        let surplus = context.config.max_idle_groups.map(|max| self.surplus_groups(context, max));
        for (id, group) in &self.groups {
            if tombstones.is_full() {
                break;
            }

            let is_surplus = surplus.as_ref().map(|groups| groups.contains(&**id));
            if is_surplus == Some(true) {
                let reason = "its idle offsets expire, because the cluster is above \
                              headwater.offsets.idle.groups.max";
                let event = GroupEvent::new(EventKind::Empty, id, group.generation(), reason);
                events.push(Event::Group(event));
            }
            let is_kept = is_surplus == Some(false);
            let deletion = self.expire_group_offsets(context, id, group, is_kept, &mut tombstones);
            events.extend(deletion.map(Event::Group));
        }
        let is_offset = |record: &&GroupRecord| matches!(record, GroupRecord::Offset(..));
        events.push(Event::OffsetsExpired(tombstones.records.iter().filter(is_offset).count()));
        let pause_ms = if tombstones.is_full() {
            0
        } else {
            context.config.offsets_retention_check_interval_ms
        };
        let soft = vec![Soft::Timer(
            TimerKey::ExpiredOffsets,
            Some(Deadline::after(context.now_ms, pause_ms)),
        )];
        Decision { records: tombstones.records, events, soft, ..Decision::default() }
    }

    /// The idle groups that exceed this coordinator's share of the cluster's `max_groups`.
    fn surplus_groups(&self, context: &Context<'_>, max_groups: usize) -> BTreeSet<&str> {
        let idle = self.groups.iter().filter_map(|(id, group)| {
            let unused = self.offsets.of(id).filter(|(topic, _)| !group.is_subscribed_to(topic));
            let commit_times = unused
                .flat_map(|(_, partitions)| partitions)
                .filter(|(_, it)| !has_own_expiry(it) && is_expired(context, group, it))
                .map(|(_, it)| it.commit_timestamp_ms);
            let (offsets, last_commit_ms) =
                commit_times.fold((0, i64::MIN), |(count, last), it| (count + 1, last.max(it)));
            (offsets > 0).then_some(IdleGroup { id, offsets, last_commit_ms })
        });

        let topic = context.image.topics.by_name("__consumer_offsets");
        let coordinators = topic.map_or(1, |it| it.partition_count()).max(1);
        idle::surplus(idle.collect(), max_groups.div_ceil(coordinators))
    }

    /// Expires the offsets of one group; if it `is_kept`, only those with an expiry time of their
    /// own. Returns an event if the group itself is deleted.
    fn expire_group_offsets(
        &self,
        context: &Context<'_>,
        id: &Arc<str>,
        group: &Group,
        is_kept: bool,
        tombstones: &mut Tombstones,
    ) -> Option<GroupEvent> {
        if let Group::Share(_) = group {
            return None;
        }

        let mut left = false;
        for (topic, partitions) in self.offsets.of(id) {
            let in_use = group.is_subscribed_to(topic);
            for (partition, committed) in partitions {
                let expired = !in_use
                    && (!is_kept || has_own_expiry(committed))
                    && is_expired(context, group, committed)
                    && !self.offsets.is_pending(id, topic, partition);
                let gone =
                    expired && tombstones.push(GroupRecord::offset_tombstone(id, topic, partition));
                left |= !gone;
            }
        }

        if left || !group.is_empty() || group.is_expected() || self.offsets.has_open_transaction(id)
        {
            return None;
        }

        tombstones.push_group(id, self.group_tombstones(id));
        let reason = "it has no members and no offsets, and is forgotten";
        Some(GroupEvent::new(EventKind::Empty, id, group.generation(), reason))
    }
}

impl Group {
    /// Whether this is a classic group with pending members, which have a member id but have not
    /// joined with it yet.
    fn is_expected(&self) -> bool {
        matches!(self, Group::Classic(group) if !group.pending_joins.is_empty())
    }

    fn generation(&self) -> i32 {
        match self {
            Group::Share(group) => group.epoch,
            Group::Classic(group) => group.generation,
            Group::Streams(group) => group.epoch(),
            Group::Consumer(group) => group.epoch,
        }
    }
}

fn has_own_expiry(committed: &CommittedOffset) -> bool {
    committed.expire_timestamp_ms != -1
}

fn is_expired(context: &Context<'_>, group: &Group, committed: &CommittedOffset) -> bool {
    let Some(base_ms) = base_ms(group, committed) else { return false };
    if has_own_expiry(committed) {
        return context.wall_ms >= committed.expire_timestamp_ms;
    }
    context.wall_ms.saturating_sub(base_ms) >= context.config.offsets_retention_ms
}

/// The start of an offset's retention period; `None` if the group's offsets cannot expire.
fn base_ms(group: &Group, committed: &CommittedOffset) -> Option<i64> {
    let committed_ms = committed.commit_timestamp_ms;
    let group = match group {
        Group::Share(_) => return None,
        Group::Consumer(_) | Group::Streams(_) => return Some(committed_ms),
        Group::Classic(group) => group,
    };
    let empty_since = group.state_since_ms.filter(|_| group.protocol_type.is_some());
    match group.state {
        ClassicState::Empty => Some(empty_since.unwrap_or(committed_ms)),
        ClassicState::Stable => {
            (group.is_consumer() && group.subscribed.is_some()).then_some(committed_ms)
        }
        ClassicState::PreparingRebalance | ClassicState::CompletingRebalance => None,
    }
}
