//! Rebalances of a classic group.

use std::sync::Arc;

use headwater_base::error_code::ErrorCode;

use super::builder::{DecisionBuilder, NEW_MEMBER_JOIN_TIMEOUT_MS, sync_refused};
use crate::event::{EventKind, Limit};
use crate::state::classic::group::{ClassicState, InitialWait};
use crate::timers::{Deadline, TimerKey};

impl DecisionBuilder<'_> {
    /// Starts a rebalance, or tries to complete the join phase of the current one.
    pub(super) fn rebalance_or_complete(&mut self, reason: &str) {
        if self.group.state == ClassicState::PreparingRebalance {
            self.complete_join_if_all_are_there();
        } else {
            self.prepare_rebalance(reason);
        }
    }

    /// Moves the group to PreparingRebalance, in which all members must rejoin
    /// (`prepareRebalance`).
    pub(crate) fn prepare_rebalance(&mut self, reason: &str) {
        if self.group.state == ClassicState::CompletingRebalance {
            self.reset_assignments();
        }
        self.group.pending_syncs.clear();
        self.sync_timer(None);
        let was_empty = self.group.state == ClassicState::Empty;
        self.event(EventKind::Rebalance, reason);
        self.move_to(ClassicState::PreparingRebalance);
        if was_empty {
            self.wait_for_more();
        } else if self.group.all_joined() {
            self.complete_join();
        } else {
            let wait_ms = self.group.rebalance_timeout_ms();
            self.join_timer(Some(wait_ms));
        }
    }

    fn reset_assignments(&mut self) {
        let ids: Vec<Arc<str>> = self.group.members.keys().cloned().collect();
        for id in ids {
            self.change(&id, |member| member.assignment = Vec::new());
            if self.answer_sync(&id, sync_refused(ErrorCode::RebalanceInProgress)) {
                self.heard(&id);
            }
        }
    }

    /// Delays the first rebalance of an empty group, because an application's members usually start
    /// in quick succession.
    fn wait_for_more(&mut self) {
        let delay_ms = i64::from(self.context.config.initial_rebalance_delay_ms);
        let remaining_ms = (self.group.rebalance_timeout_ms() - delay_ms).max(0);
        self.group.initial = Some(InitialWait { delay_ms, remaining_ms, member_added: false });
        self.join_timer(Some(delay_ms));
    }

    /// Handles the expiry of the join timer: completes the join phase or extends the initial
    /// rebalance delay.
    pub(crate) fn join_time_is_up(&mut self) {
        let Some(initial) = self.group.initial else { return self.complete_join() };
        if !initial.member_added || initial.remaining_ms == 0 {
            return self.complete_join();
        }
        let step_ms =
            i64::from(self.context.config.initial_rebalance_delay_ms).min(initial.remaining_ms);
        self.group.initial = Some(InitialWait {
            delay_ms: step_ms,
            remaining_ms: (initial.remaining_ms - initial.delay_ms).max(0),
            member_added: false,
        });
        self.join_timer(Some(step_ms));
    }

    /// Completes the join phase if all members have joined (`maybeCompleteJoinPhase`), except
    /// during the initial rebalance delay.
    pub(super) fn complete_join_if_all_are_there(&mut self) {
        let preparing = self.group.state == ClassicState::PreparingRebalance;
        if preparing && self.group.initial.is_none() && self.group.all_joined() {
            self.complete_join();
        }
    }

    /// Starts the next generation and evicts members that did not rejoin
    /// (`completeClassicGroupJoin`). Static members stay until their sessions expire.
    pub(super) fn complete_join(&mut self) {
        self.group.initial = None;
        self.join_timer(None);
        let late: Vec<Arc<str>> = self
            .group
            .members
            .values()
            .filter(|member| member.joining.is_none() && member.instance_id.is_none())
            .map(|member| Arc::clone(&member.id))
            .collect();
        let limit_ms = self.group.rebalance_timeout_ms();
        let deadline = TimerKey::Join(Arc::clone(&self.group.id));
        for id in late {
            self.evicted((Limit::Rebalance, limit_ms), &id, &deadline, "did not join again");
            self.remove_member(&id);
        }
        if !self.elect_leader() && !self.group.members.is_empty() {
            // No member has rejoined, so wait another rebalance timeout for the remaining static
            // members.
            let wait_ms = self.group.rebalance_timeout_ms();
            self.event(EventKind::Rebalance, format!("no member came; waits another {wait_ms} ms"));
            return self.join_timer(Some(wait_ms));
        }
        self.next_generation();
    }

    /// Replaces the leader if it has not rejoined. Returns false if no member has.
    fn elect_leader(&mut self) -> bool {
        let group = &mut self.group;
        let Some(leader) = group.leader.clone() else { return false };
        if group.members.get(&leader).is_some_and(|member| member.joining.is_some()) {
            return true;
        }
        let next = group.members.values().find(|member| member.joining.is_some());
        let Some(next) = next.map(|member| Arc::clone(&member.id)) else { return false };
        group.leader = Some(next);
        true
    }

    fn next_generation(&mut self) {
        self.group.generation = self.group.generation.wrapping_add(1);
        self.group.protocol = self.group.elect_protocol();
        self.group.subscribed = self.group.read_subscriptions();
        self.group.pending_syncs.clear();
        if self.group.members.is_empty() {
            self.move_to(ClassicState::Empty);
            self.event(EventKind::Empty, "the last member is gone");
            let record = self.group.record(|_| Vec::new());
            return self.out.records.push(record);
        }
        self.move_to(ClassicState::CompletingRebalance);
        let members = self.group.members.len();
        let leader = self.group.leader.clone().unwrap_or_default();
        self.event(EventKind::Generation, format!("{members} members, leader {leader}"));
        let ids: Vec<Arc<str>> = self.group.members.keys().cloned().collect();
        for id in ids {
            let answer = self.joined(&id);
            self.answer_join(&id, answer);
            self.heard(&id);
            self.change(&id, |member| member.is_new = false);
            self.group.pending_syncs.insert(id);
        }
        let wait_ms = self.group.rebalance_timeout_ms();
        self.sync_timer(Some(wait_ms));
    }

    /// The sync timer is due: evicts members that have not sent SyncGroup (`expirePendingSync`).
    pub(crate) fn sync_time_is_up(&mut self) {
        let waiting =
            matches!(self.group.state, ClassicState::CompletingRebalance | ClassicState::Stable);
        let silent: Vec<Arc<str>> = self.group.pending_syncs.iter().cloned().collect();
        self.sync_timer(None);
        if !waiting || silent.is_empty() {
            return;
        }
        let limit_ms = self.group.rebalance_timeout_ms();
        let deadline = TimerKey::Sync(Arc::clone(&self.group.id));
        for id in &silent {
            self.evicted((Limit::Sync, limit_ms), id, &deadline, "did not ask for its assignment");
            self.remove_member(id);
        }
        self.prepare_rebalance(&format!(
            "{} members did not ask for their assignment",
            silent.len()
        ));
    }

    /// Evicts a member whose session or join timeout has expired
    /// (`expireClassicGroupMemberHeartbeat`).
    pub(crate) fn member_time_is_up(&mut self, id: &Arc<str>) {
        self.member_timer(id, None);
        let deadline = TimerKey::Member(Arc::clone(&self.group.id), Arc::clone(id));
        let set_ms = self.timers.get(&deadline).map_or(0, Deadline::limit_ms);
        if self.group.pending_joins.remove(id).is_some() {
            let what = "got its id and did not come back with it";
            self.evicted((Limit::FirstJoin, set_ms), id, &deadline, what);
            return self.complete_join_if_all_joined();
        }
        let Some(member) = self.group.members.get(id).cloned() else { return };
        let waits_for_first = member.is_new && member.joining.is_some();
        if !member.requires_heartbeats() && !waits_for_first {
            return;
        }
        let (what, limit_ms) = if waits_for_first {
            ("waited for its first generation", NEW_MEMBER_JOIN_TIMEOUT_MS)
        } else {
            ("was not heard of", i64::from(member.session_timeout_ms))
        };
        let reason = self.evicted((Limit::Session, limit_ms), id, &deadline, what);
        self.remove_member(id);
        self.without(&reason);
    }

    /// Starts or advances a rebalance after a member was removed.
    pub(super) fn without(&mut self, reason: &str) {
        match self.group.state {
            ClassicState::Stable | ClassicState::CompletingRebalance => {
                self.prepare_rebalance(reason)
            }
            ClassicState::PreparingRebalance => self.complete_join_if_all_joined(),
            ClassicState::Empty => {}
        }
    }

    /// Completes the join phase like [`DecisionBuilder::complete_join_if_all_are_there`], but also
    /// during the initial rebalance delay, because the group may have no members left.
    fn complete_join_if_all_joined(&mut self) {
        if self.group.state == ClassicState::PreparingRebalance && self.group.all_joined() {
            self.complete_join();
        }
    }
}
