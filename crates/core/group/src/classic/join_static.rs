//! A static member rejoins without a member id and replaces its previous incarnation (KIP-345,
//! `updateStaticMemberThenRebalanceOrCompleteJoin`).
//!
//! The old member id is fenced. A stable group whose protocol is unchanged does not rebalance: the
//! member gets the current generation and its previous assignment.

use std::sync::Arc;

use headwater_base::error_code::ErrorCode;

use super::builder::{DecisionBuilder, join_refused, sync_refused};
use super::join::Joining;
use crate::event::{EventKind, replaced};
use crate::state::classic::group::ClassicState;
use crate::state::classic::member::Member;

/// The first version whose response can list the members while instructing the leader to skip the
/// assignment (KIP-814).
const SKIP_ASSIGNMENT_FROM: i16 = 9;

impl DecisionBuilder<'_> {
    pub(super) fn replace_static(
        &mut self,
        joining: &Joining<'_>,
        before: &Arc<str>,
        id: Arc<str>,
    ) {
        let was_leader = self.group.is_leader(before);
        let old_leader = self.group.leader.clone();

        self.replace_member_id(before, &id);
        self.update(joining, &id);
        self.heard(&id);

        match self.group.state {
            ClassicState::Stable => {
                if self.group.protocol == self.group.elect_protocol() {
                    return self.rejoin_current_generation(joining, &id, was_leader, old_leader);
                }
                self.prepare_rebalance(&format!(
                    "static member {id} comes back, and the group's protocol changes; client \
                     reason: {}",
                    joining.reason()
                ));
            }
            ClassicState::CompletingRebalance => {
                // Restart the rebalance, because the group leader may be assigning partitions to
                // the old member id.
                self.prepare_rebalance(&format!(
                    "static member {id} comes back while the leader assigns; client reason: {}",
                    joining.reason()
                ));
            }
            ClassicState::PreparingRebalance | ClassicState::Empty => {
                self.complete_join_if_all_are_there()
            }
        }
    }

    /// Moves a member to a new id. Pending requests under the old id get FENCED_INSTANCE_ID.
    fn replace_member_id(&mut self, before: &Arc<str>, id: &Arc<str>) {
        self.answer_join(before, join_refused(before, ErrorCode::FencedInstanceId));
        self.answer_sync(before, sync_refused(ErrorCode::FencedInstanceId));
        self.member_timer(before, None);
        let was_leader = self.group.is_leader(before);
        let last = self.timers.silent_ms(&self.group.id, before, self.context.now_ms);
        if let Some(removed) = self.group.remove(before) {
            self.event(
                EventKind::Replaced,
                replaced(id, before, removed.instance_id.as_deref(), last),
            );
            self.group.put(Member { id: Arc::clone(id), is_new: false, ..Member::clone(&removed) });
        }
        if was_leader {
            self.group.leader = Some(Arc::clone(id));
        }
    }

    fn rejoin_current_generation(
        &mut self,
        joining: &Joining<'_>,
        id: &Arc<str>,
        was_leader: bool,
        old_leader: Option<Arc<str>>,
    ) {
        let mut answer = self.joined(id);
        if joining.version >= SKIP_ASSIGNMENT_FROM {
            answer.skip_assignment = was_leader;
        } else {
            // Return the old leader id, so that the member acts as a follower and computes no
            // assignment.
            answer.members.clear();
            answer.leader = old_leader.as_deref().unwrap_or_default().to_owned();
        }
        self.change(id, |member| member.joining = None);
        self.answer(joining.ticket, answer);
        let record = self.group.record(|member| member.assignment.clone());
        self.out.records.push(record);
    }
}
