//! Asks a share group's coordinator, on this or another broker, which topics the group reads.

use std::time::Duration;

use headwater_base::{ErrorCode, PartitionIndex, TopicIdPartition};
use headwater_group::share::InitializedPartitions;
use headwater_protocol::messages::describe_share_group_offsets_request::{
    DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsRequestGroup,
};

use super::ShareContext;
use crate::coordinator::{GroupCoordinators, OFFSETS_TOPIC};
use crate::inter_broker::Leader;

const TIMEOUT: Duration = Duration::from_secs(10);

impl ShareContext {
    /// The topics in which the group has delivery state, whether or not it has members.
    pub(crate) async fn topics_of_group(
        &self,
        coordinators: &GroupCoordinators,
        group: &str,
    ) -> Result<Vec<String>, ErrorCode> {
        let image = self.server.image();
        let has_share_groups = image.features.level("share.version") >= 1;
        let Some(topic_id) = image.topics.id_of(OFFSETS_TOPIC).filter(|_| has_share_groups) else {
            return Ok(Vec::new());
        };

        let index = coordinators.partition_for(group).ok_or(ErrorCode::CoordinatorNotAvailable)?;
        let partition = TopicIdPartition { topic_id, partition: PartitionIndex(index) };
        let Leader::Remote(coordinator) = self.leader(partition)? else {
            let ids = coordinators.ask(InitializedPartitions { group: group.to_owned() }).await?;
            let topics = ids.into_keys().filter_map(|id| image.topics.by_id(id));
            return Ok(topics.map(|topic| topic.name.to_string()).collect());
        };

        let group =
            DescribeShareGroupOffsetsRequestGroup { group_id: group.to_owned(), topics: None };
        let request = DescribeShareGroupOffsetsRequest { groups: vec![group] };
        let mut response = self.leader_sender.send(coordinator, request, TIMEOUT).await?;
        let group = response.groups.pop().ok_or(ErrorCode::UnknownServerError)?;
        match ErrorCode::from_code(group.error_code) {
            ErrorCode::None => Ok(group.topics.into_iter().map(|it| it.topic_name).collect()),
            error => Err(error),
        }
    }
}
