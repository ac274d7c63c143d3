//! Handles expired timers.

use std::sync::Arc;

use crate::classic::{ClassicGroup, DecisionBuilder};
use crate::consumer::handle_timeout;
use crate::decision::{Context, Decision, Soft};
use crate::share;
use crate::state::{Group, Shard};
use crate::timers::{Deadline, TimerKey};

impl Shard {
    /// Handles the earliest deadline, if it is due.
    pub(crate) fn expire_first(&self, context: &Context<'_>) -> Decision {
        let Some((deadline, key)) = self.timers.first() else { return Decision::default() };
        if *deadline > context.now_ms {
            return Decision::default();
        }

        let Some(group) = key.group() else { return self.clean_up(context, key) };
        let Some(group) = self.groups.get(group) else {
            return Decision { soft: vec![Soft::Timer(key.clone(), None)], ..Decision::default() };
        };
        let group = match group {
            Group::Share(group) => return share::deadline_passed(context, self, group, key),
            Group::Classic(group) => group,
            Group::Streams(group) => return crate::streams::expire(context, self, group, key),
            Group::Consumer(group) => return handle_timeout(context, self, group, key),
        };

        let mut work = DecisionBuilder::new(context, &self.timers, ClassicGroup::clone(group));
        // Cancel the timer first, because the handler may set it again.
        work.timer(key.clone(), None);
        match key {
            TimerKey::ShareInitialization(_) => {}
            TimerKey::Join(_) => work.join_time_is_up(),
            TimerKey::Sync(_) => work.sync_time_is_up(),
            TimerKey::Member(_, member) => work.member_time_is_up(&Arc::clone(member)),
            // Ignore consumer-protocol timers that are left over from before the group was
            // downgraded to the classic protocol.
            TimerKey::Rebalance(..) | TimerKey::MemberJoin(..) | TimerKey::MemberSync(..) => {}
            TimerKey::DeletedTopics | TimerKey::ExpiredOffsets => {}
        }

        work.done()
    }

    /// Removes offsets of deleted topics, one batch at a time until none are left, and expired
    /// offsets every `offsets.retention.check.interval.ms`.
    fn clean_up(&self, context: &Context<'_>, key: &TimerKey) -> Decision {
        let next = |key: TimerKey, after_ms: i64| {
            Soft::Timer(key, Some(Deadline::after(context.now_ms, after_ms)))
        };
        if *key == TimerKey::DeletedTopics {
            let mut records = self.forget_deleted_topics(context.image);
            if records.is_empty() {
                records.extend(self.forget_deleted_share_topics(context.image));
            }
            let soft =
                if records.is_empty() { vec![Soft::Timer(key.clone(), None)] } else { Vec::new() };
            return Decision { records, soft, ..Decision::default() };
        }
        let mut decision = self.expire_offsets(context);
        // Schedule another cleanup of deleted topics' offsets, in case an open transaction made an
        // earlier cleanup skip some.
        decision.soft.push(next(TimerKey::DeletedTopics, 0));
        decision
    }
}
