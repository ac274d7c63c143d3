//! Which application endpoint serves which partitions, for interactive queries
//! (`EndpointToPartitionsManager`).

use headwater_metadata::Image;
use headwater_protocol::messages::streams_group_heartbeat_response::{
    Endpoint, EndpointToPartitions, TopicPartition,
};

use super::update::Update;
use crate::state::streams::member::Member;
use crate::state::streams::soft::SoftChange;
use crate::state::streams::task::{Role, by_subtopology};
use crate::state::streams::topology::{Topology, input_topics};

impl Update<'_> {
    /// Returns the streams group's endpoint information epoch, incrementing it first if the
    /// members' endpoints have `changed`.
    pub(super) fn endpoint_epoch(&mut self, changed: bool) -> i32 {
        let known = self.soft.and_then(|soft| soft.endpoint_epoch);
        let epoch = known.unwrap_or_else(|| {
            // Start the endpoint epoch at a random value if members have endpoints. They may hold
            // an epoch from the previous coordinator, which restarting at 0 could reuse for
            // different endpoints.
            let has_endpoints =
                self.group.members.values().any(|it| it.metadata.user_endpoint.is_some());
            if has_endpoints { (self.context.random as i32 & 0x1fff_ffff) | 0x2000_0000 } else { 0 }
        });
        let epoch = epoch.wrapping_add(i32::from(changed));
        if known != Some(epoch) {
            self.change(SoftChange::EndpointEpoch(epoch));
        }
        epoch
    }

    /// Lists the assigned partitions of each member that has an interactive query endpoint. For the
    /// member that sent the heartbeat, uses its updated state, `sender`.
    pub(super) fn partitions_by_endpoint(
        &self,
        topology: &Topology,
        sender: &Member,
    ) -> Vec<EndpointToPartitions> {
        let others = self.group.members.values().map(|it| &**it).filter(|it| it.id != sender.id);
        let entry = |member: &Member| {
            let endpoint = member.metadata.user_endpoint.as_ref()?;
            Some(EndpointToPartitions {
                user_endpoint: Endpoint { host: endpoint.host.clone(), port: endpoint.port },
                active_partitions: partitions(self.context.image, topology, member, Role::Active),
                standby_partitions: partitions(self.context.image, topology, member, Role::Standby),
            })
        };
        others.chain([sender]).filter_map(entry).collect()
    }
}

/// The input partitions of a member's tasks. An input topic can have fewer partitions than its
/// subtopology has tasks.
fn partitions(
    image: &Image,
    topology: &Topology,
    member: &Member,
    role: Role,
) -> Vec<TopicPartition> {
    let mut all = Vec::new();
    for (id, tasks) in
        by_subtopology(member.assignment.assigned.keys(), role, |id, tasks| (id, tasks))
    {
        for topic in topology.subtopologies.get(id.as_str()).into_iter().flat_map(input_topics) {
            let count = image.topics.by_name(topic).map_or(0, |topic| topic.partition_count());
            let existing = tasks
                .iter()
                .copied()
                .filter(|task| usize::try_from(*task).is_ok_and(|it| it < count));
            all.push(TopicPartition { topic: topic.to_owned(), partitions: existing.collect() });
        }
    }
    all
}
