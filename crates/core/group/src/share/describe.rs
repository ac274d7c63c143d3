//! ShareGroupDescribe (key 77).

use headwater_protocol::messages::share_group_describe_response::{
    Assignment, DescribedGroup, Member, TopicPartitions,
};

use super::assignor;
use crate::decision::Context;
use crate::state::Shard;
use crate::state::share::group::ShareMember;

/// The part of a ShareGroupDescribe request for one group.
#[derive(Clone, Debug)]
pub struct DescribeShareGroup {
    /// `group.id`.
    pub group: String,
}

impl Shard {
    pub(super) fn describe_share_group(
        &self,
        context: &Context<'_>,
        group_id: String,
    ) -> DescribedGroup {
        match self.share_group(&group_id) {
            Ok(group) => DescribedGroup {
                group_id,
                group_state: group.state_name().to_owned(),
                group_epoch: group.epoch,
                assignment_epoch: group.assignment_epoch,
                assignor_name: assignor::NAME.to_owned(),
                members: group
                    .members
                    .iter()
                    .map(|(id, member)| describe(context, id, member))
                    .collect(),
                ..DescribedGroup::default()
            },
            Err((error, message)) => DescribedGroup {
                group_id,
                error_code: error.code(),
                error_message: Some(message),
                ..DescribedGroup::default()
            },
        }
    }
}

/// Describes a share group member, omitting deleted topics from its assignment.
fn describe(
    context: &Context<'_>,
    id: &str,
    ShareMember { subscription, assignment }: &ShareMember,
) -> Member {
    let topics = assignment.partitions.iter().filter_map(|(topic_id, partitions)| {
        let topic_name = context.image.topics.by_id(*topic_id)?.name.to_string();
        Some(TopicPartitions { topic_id: *topic_id, topic_name, partitions: partitions.clone() })
    });
    Member {
        member_id: id.to_owned(),
        rack_id: subscription.rack_id.clone(),
        member_epoch: assignment.epoch,
        client_id: subscription.client_id.clone(),
        client_host: subscription.client_host.clone(),
        subscribed_topic_names: subscription.topics.iter().cloned().collect(),
        assignment: Assignment { topic_partitions: topics.collect() },
    }
}
