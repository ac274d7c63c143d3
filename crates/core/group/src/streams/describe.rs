//! StreamsGroupDescribe (key 89): a group's topology, members and assignments
//! (`StreamsGroup.asDescribedGroup`).

use headwater_metadata::Image;
use headwater_protocol::group::streams_group_topology_value as stored;
use headwater_protocol::messages::streams_group_describe_response as response;

use crate::decision::Context;
use crate::state::Shard;
use crate::state::streams::group::StreamsGroup;
use crate::state::streams::member::Member;
use crate::state::streams::soft::ReportedOffsets;
use crate::state::streams::task::{Role, TaskId, TaskOffsets, by_subtopology};
use crate::state::streams::topology::Topology;

/// The name of the only task assignor.
const ASSIGNOR: &str = "sticky";

/// The part of a StreamsGroupDescribe request for one group.
#[derive(Clone, Debug)]
pub struct DescribeStreamsGroup {
    /// `group.id`.
    pub group: String,
}

impl Shard {
    pub(crate) fn describe_streams_group(
        &self,
        context: &Context<'_>,
        id: &str,
    ) -> response::DescribedGroup {
        let described = response::DescribedGroup { group_id: id.to_owned(), ..Default::default() };
        let group = match self.streams_group(id) {
            Ok(group) => group,
            Err(refusal) => {
                let error_code = refusal.error.code();
                let error_message = Some(refusal.message);
                return response::DescribedGroup { error_code, error_message, ..described };
            }
        };
        let offsets =
            |member: &Member| self.streams.get(id).and_then(|soft| soft.offsets.get(&member.id));
        let image = group.is_validated().then_some(context.image);
        response::DescribedGroup {
            group_state: group.state_name().to_owned(),
            group_epoch: group.epoch(),
            assignor_name: Some(ASSIGNOR.to_owned()),
            assignment_epoch: group.assignment_epoch,
            topology: group.topology.as_deref().map(|it| topology(it, image)),
            members: group.members.values().map(|it| member(group, it, offsets(it))).collect(),
            ..described
        }
    }
}

/// Converts a topology for the StreamsGroupDescribe response. With a metadata `image`, internal
/// topics show their actual partition counts; otherwise the counts that the application sent.
fn topology(topology: &Topology, image: Option<&Image>) -> response::Topology {
    let topic = |topic: &stored::TopicInfo| response::TopicInfo {
        name: topic.name.clone(),
        partitions: image
            .and_then(|image| {
                i32::try_from(image.topics.by_name(&topic.name)?.partition_count()).ok()
            })
            .unwrap_or(topic.partitions),
        replication_factor: topic.replication_factor,
        topic_configs: topic.topic_configs.iter().map(|it| key_value(&it.key, &it.value)).collect(),
    };

    let topics = |topics: &[stored::TopicInfo]| {
        let mut topics: Vec<response::TopicInfo> = topics.iter().map(topic).collect();
        topics.sort_by(|a, b| a.name.cmp(&b.name));
        topics
    };
    let sorted = |names: &[String]| {
        let mut names = names.to_vec();
        names.sort();
        names
    };

    let subtopologies = topology.subtopologies.values().map(|it| response::Subtopology {
        subtopology_id: it.subtopology_id.clone(),
        source_topics: sorted(&it.source_topics),
        repartition_sink_topics: sorted(&it.repartition_sink_topics),
        state_changelog_topics: topics(&it.state_changelog_topics),
        repartition_source_topics: topics(&it.repartition_source_topics),
    });
    response::Topology { epoch: topology.epoch, subtopologies: Some(subtopologies.collect()) }
}

fn member(
    group: &StreamsGroup,
    member: &Member,
    offsets: Option<&ReportedOffsets>,
) -> response::Member {
    let metadata = &member.metadata;
    let endpoint = metadata.user_endpoint.as_ref();
    response::Member {
        member_id: member.id.to_string(),
        member_epoch: member.assignment.epoch,
        instance_id: metadata.instance_id.clone(),
        rack_id: metadata.rack_id.clone(),
        client_id: metadata.client_id.clone(),
        client_host: metadata.client_host.clone(),
        topology_epoch: metadata.topology_epoch,
        process_id: metadata.process_id.clone(),
        user_endpoint: endpoint
            .map(|it| response::Endpoint { host: it.host.clone(), port: it.port }),
        client_tags: metadata.client_tags.iter().map(|it| key_value(&it.key, &it.value)).collect(),
        task_offsets: offsets.map(|it| task_offsets(&it.current)).unwrap_or_default(),
        task_end_offsets: offsets.map(|it| task_offsets(&it.end)).unwrap_or_default(),
        assignment: assignment(member.assignment.assigned.keys()),
        target_assignment: assignment(group.target(&member.id).iter()),
        is_classic: false,
    }
}

fn key_value(key: &str, value: &str) -> response::KeyValue {
    response::KeyValue { key: key.to_owned(), value: value.to_owned() }
}

fn task_offsets(offsets: &TaskOffsets) -> Vec<response::TaskOffset> {
    let entry = |(task, offset): (&TaskId, &i64)| response::TaskOffset {
        subtopology_id: task.subtopology.to_string(),
        partition: task.partition,
        offset: *offset,
    };
    offsets.iter().map(entry).collect()
}

fn assignment<'a>(tasks: impl Iterator<Item = &'a (Role, TaskId)> + Clone) -> response::Assignment {
    let entry = |subtopology_id, partitions| response::TaskIds { subtopology_id, partitions };
    let list = |role| by_subtopology(tasks.clone(), role, entry);
    response::Assignment {
        active_tasks: list(Role::Active),
        standby_tasks: list(Role::Standby),
        warmup_tasks: list(Role::Warmup),
    }
}
