//! The topics of a group: those of its members, and what becomes of them.

use std::collections::{BTreeMap, BTreeSet};

use headwater_protocol::messages::join_group_response::JoinGroupResponseMember;

use super::{ClassicMember, State};
use crate::machine::assignor::{Assignor, Member};

impl ClassicMember {
    /// Topics whose partitions count for this member: its own and, for the leader of a group, those of all members.
    #[must_use]
    pub fn watched(&self) -> Vec<String> {
        let own = self.topics.iter().flatten();
        let names: BTreeSet<&String> = self.led_names.iter().chain(own).collect();
        names.into_iter().cloned().collect()
    }

    /// What topics have become; the leader of a group shares out again when it is not what it shared out.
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

    /// What all members are subscribed to.
    pub(super) fn names(&self) -> Vec<String> {
        let names: BTreeSet<String> = self.members().into_iter().flat_map(|member| member.topics).collect();
        names.into_iter().collect()
    }
}
