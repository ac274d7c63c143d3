//! The timers of groups and members, stored as deadlines.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Identifies a timer.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TimerKey {
    /// The end of a rebalance's join phase or, for a streams group, of the initial rebalance delay.
    Join(Arc<str>),
    /// The deadline for all members of a generation to send SyncGroup.
    Sync(Arc<str>),
    /// The timer after which an unfinished initialization of this share group's state may be
    /// retried.
    ShareInitialization(Arc<str>),
    /// A member's session timeout.
    Member(Arc<str>, Arc<str>),
    /// The deadline for a member to revoke partitions or tasks.
    Rebalance(Arc<str>, Arc<str>),
    /// The deadline for a classic member of a consumer group to rejoin.
    MemberJoin(Arc<str>, Arc<str>),
    /// The deadline for a classic member of a consumer group to send SyncGroup.
    MemberSync(Arc<str>, Arc<str>),
    /// The cleanup of offsets of deleted topics.
    DeletedTopics,
    /// The periodic check for expired offsets.
    ExpiredOffsets,
}

impl TimerKey {
    /// The group that the timer belongs to.
    pub(crate) fn group(&self) -> Option<&Arc<str>> {
        match self {
            TimerKey::Join(group)
            | TimerKey::Sync(group)
            | TimerKey::ShareInitialization(group)
            | TimerKey::Member(group, _)
            | TimerKey::Rebalance(group, _)
            | TimerKey::MemberJoin(group, _)
            | TimerKey::MemberSync(group, _) => Some(group),
            TimerKey::DeletedTopics | TimerKey::ExpiredOffsets => None,
        }
    }

    /// The member that the timer belongs to.
    pub(crate) fn member(&self) -> Option<&Arc<str>> {
        match self {
            TimerKey::Join(_)
            | TimerKey::Sync(_)
            | TimerKey::DeletedTopics
            | TimerKey::ExpiredOffsets => None,
            TimerKey::ShareInitialization(_) => None,
            TimerKey::Member(_, member)
            | TimerKey::Rebalance(_, member)
            | TimerKey::MemberJoin(_, member)
            | TimerKey::MemberSync(_, member) => Some(member),
        }
    }

    /// Returns the keys of all timers that a group member can have.
    pub(crate) fn all_of_member(group: &Arc<str>, member: &Arc<str>) -> [TimerKey; 4] {
        [TimerKey::Member, TimerKey::Rebalance, TimerKey::MemberJoin, TimerKey::MemberSync]
            .map(|kind| kind(Arc::clone(group), Arc::clone(member)))
    }
}

/// A running timer, in monotonic milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Deadline {
    /// The time at which the timer expires.
    pub at_ms: i64,
    /// The start time: the member's last contact, or the beginning of the wait.
    pub since_ms: i64,
    /// The timer was started by loading the group, not by a request.
    pub since_load: bool,
}

impl Deadline {
    /// A deadline `after_ms` from now.
    pub(crate) fn after(now_ms: i64, after_ms: i64) -> Self {
        Self { at_ms: now_ms.saturating_add(after_ms.max(0)), since_ms: now_ms, since_load: false }
    }

    /// The time since the timer started.
    pub(crate) fn waited_ms(&self, now_ms: i64) -> i64 {
        now_ms.saturating_sub(self.since_ms)
    }

    /// The timer's full duration.
    pub(crate) fn limit_ms(&self) -> i64 {
        self.at_ms.saturating_sub(self.since_ms)
    }
}

/// All deadlines of a shard.
#[derive(Clone, Debug, Default)]
pub(crate) struct Timers {
    by_key: BTreeMap<TimerKey, Deadline>,
    by_time: BTreeSet<(i64, TimerKey)>,
}

impl Timers {
    pub(crate) fn set(&mut self, key: TimerKey, deadline: Option<Deadline>) {
        let before = match deadline {
            Some(deadline) => self.by_key.insert(key.clone(), deadline),
            None => self.by_key.remove(&key),
        };
        if let Some(before) = before {
            self.by_time.remove(&(before.at_ms, key.clone()));
        }
        if let Some(deadline) = deadline {
            self.by_time.insert((deadline.at_ms, key));
        }
    }

    /// Reschedules the group timer that expires first to `until_ms`, without changing the time at
    /// which it was started.
    pub(crate) fn postpone_first(&mut self, until_ms: i64) {
        let Some((_, key)) = self.by_time.first().cloned() else { return };
        let Some(deadline) = self.get(&key).copied() else { return };
        self.set(key, Some(Deadline { at_ms: until_ms, ..deadline }));
    }

    /// Cancels all timers of a group.
    pub(crate) fn forget(&mut self, group: &Arc<str>) {
        for first in TimerKey::all_of_member(group, &Arc::from("")) {
            let of_kind = self.by_key.range(first.clone()..).map(|(key, _)| key);
            let same_kind =
                |key: &&TimerKey| std::mem::discriminant(*key) == std::mem::discriminant(&first);
            let members: Vec<TimerKey> = of_kind
                .take_while(|key| same_kind(key) && key.group() == Some(group))
                .cloned()
                .collect();
            for key in members {
                self.set(key, None);
            }
        }
        self.set(TimerKey::ShareInitialization(Arc::clone(group)), None);
        self.set(TimerKey::Join(Arc::clone(group)), None);
        self.set(TimerKey::Sync(Arc::clone(group)), None);
    }

    pub(crate) fn get(&self, key: &TimerKey) -> Option<&Deadline> {
        self.by_key.get(key)
    }

    /// Milliseconds since a member's last contact; `None` if it has no session timer.
    pub(crate) fn silent_ms(
        &self,
        group: &Arc<str>,
        member: &Arc<str>,
        now_ms: i64,
    ) -> Option<i64> {
        let heard = self.get(&TimerKey::Member(Arc::clone(group), Arc::clone(member)));
        heard.map(|heard| heard.waited_ms(now_ms))
    }

    /// Returns the deadline and key of the group timer that expires first.
    pub(crate) fn first(&self) -> Option<&(i64, TimerKey)> {
        self.by_time.first()
    }

    /// The number of group and member timers.
    pub(crate) fn len(&self) -> usize {
        self.by_key.keys().filter(|key| key.group().is_some()).count()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn member(group: &str, id: &str) -> TimerKey {
        TimerKey::Member(Arc::from(group), Arc::from(id))
    }

    fn at(at_ms: i64) -> Option<Deadline> {
        Some(Deadline::after(0, at_ms))
    }

    #[test]
    fn a_postponed_timer_keeps_its_start_time() {
        let mut timers = Timers::default();
        timers.set(member("g", "a"), Some(Deadline::after(5, 10)));
        timers.postpone_first(40);
        assert_eq!(timers.first(), Some(&(40, member("g", "a"))));
        assert_eq!(timers.silent_ms(&Arc::from("g"), &Arc::from("a"), 42), Some(37));
    }

    #[test]
    fn the_earliest_comes_first_and_can_be_moved() {
        let mut timers = Timers::default();
        timers.set(member("g", "a"), at(20));
        timers.set(member("g", "b"), at(10));
        assert_eq!(timers.first(), Some(&(10, member("g", "b"))));
        timers.set(member("g", "b"), at(30));
        assert_eq!(timers.first(), Some(&(20, member("g", "a"))));
        timers.set(member("g", "a"), None);
        assert_eq!((timers.len(), timers.first()), (1, Some(&(30, member("g", "b")))));
    }

    #[test]
    fn removing_a_group_cancels_all_its_timers_and_no_others() {
        let mut timers = Timers::default();
        for (group, id) in [("a", "1"), ("g", "1"), ("g", "2"), ("ga", "1")] {
            timers.set(member(group, id), at(1));
        }
        timers.set(TimerKey::Join(Arc::from("g")), at(1));
        timers.set(TimerKey::Sync(Arc::from("h")), at(1));
        timers.set(TimerKey::Rebalance(Arc::from("g"), Arc::from("1")), at(1));
        timers.set(TimerKey::MemberSync(Arc::from("g"), Arc::from("1")), at(1));
        timers.forget(&Arc::from("g"));
        assert_eq!(timers.len(), 3);
    }
}
