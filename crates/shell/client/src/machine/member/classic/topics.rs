//! Tracks the metadata of the topics that a group's members subscribe to.

use std::collections::{BTreeMap, BTreeSet};

use headwater_protocol::messages::join_group_response::JoinGroupResponseMember;

use super::{ClassicMember, State};
use crate::machine::assignor::{Assignor, Member};

impl ClassicMember {
    /// The topics whose metadata this member tracks: its own and, as the group leader, those of all
    /// members.
    #[must_use]
    pub fn watched(&self) -> Vec<String> {
        let own = self.topics.iter().flatten();
        let names: BTreeSet<&String> = self.led_names.iter().chain(own).collect();
        names.into_iter().cloned().collect()
    }

    /// Handles a metadata update. The group leader rejoins if partition counts have changed since
    /// it computed the assignment.
    pub fn looked(&mut self, counts: impl Fn(&[String]) -> BTreeMap<String, i32>) {
        if let Some(led) = self.led.as_ref().filter(|_| self.state() == State::Stable) {
            self.rejoin_if(counts(&self.watched()) != *led);
        }
    }

    pub(super) fn members(&self) -> Vec<Member> {
        let Some(answer) = self.group.join_response() else { return Vec::new() };
        let Some(assignor) = answer.protocol_name.as_deref().and_then(Assignor::from_name) else {
            return Vec::new();
        };
        let member = |it: &JoinGroupResponseMember| {
            assignor.member(&it.member_id, it.group_instance_id.clone(), &it.metadata)
        };
        answer.members.iter().filter_map(member).collect()
    }

    /// The union of all members' subscriptions.
    pub(super) fn names(&self) -> Vec<String> {
        let names: BTreeSet<String> =
            self.members().into_iter().flat_map(|member| member.topics).collect();
        names.into_iter().collect()
    }
}
