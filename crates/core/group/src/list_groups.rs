//! ListGroups (key 16): lists the groups of one coordinator shard. The state and type filters are
//! case-insensitive.

use headwater_protocol::messages::list_groups_request::ListGroupsRequest;
use headwater_protocol::messages::list_groups_response::ListedGroup;

use crate::state::classic::group::CONSUMER;
use crate::state::{Group, Shard, streams};

impl Group {
    /// Kafka's name for the group type.
    fn type_name(&self) -> &'static str {
        match self {
            Group::Share(_) => "share",
            Group::Classic(_) => "classic",
            Group::Streams(_) => streams::PROTOCOL,
            Group::Consumer(_) => "consumer",
        }
    }

    fn protocol_type(&self) -> &str {
        match self {
            Group::Share(_) => "share",
            Group::Classic(group) => group.protocol_type.as_deref().unwrap_or_default(),
            Group::Streams(_) => streams::PROTOCOL,
            Group::Consumer(_) => CONSUMER,
        }
    }
}

impl Shard {
    pub(crate) fn list_groups(&self, request: &ListGroupsRequest) -> Vec<ListedGroup> {
        let named = |filter: &[String], name: &str| {
            filter.is_empty()
                || filter.iter().any(|wanted| wanted.trim().eq_ignore_ascii_case(name))
        };
        let of_type = |group: &Group| named(&request.types_filter, group.type_name());
        // List groups in descending id order. Kafka's hash table yields sequential ids in that
        // order, and Kafka's tests rely on it.
        let groups = self.groups.iter().rev().filter(|(_, group)| of_type(group));
        let groups = groups.map(|(id, group)| (id, group, group.state_name()));
        groups
            .filter(|(.., state)| {
                // Also accept `not_ready` for the state `NotReady`, because Kafka's state filter
                // matches only that spelling.
                named(&request.states_filter, state)
                    || *state == "NotReady" && named(&request.states_filter, "not_ready")
            })
            .map(|(id, group, state)| ListedGroup {
                group_id: id.to_string(),
                protocol_type: group.protocol_type().to_owned(),
                group_state: state.to_owned(),
                group_type: group.type_name().to_owned(),
            })
            .collect()
    }
}
