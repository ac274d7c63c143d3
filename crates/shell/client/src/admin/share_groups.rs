//! Admin operations that describe share groups, and that list, alter and delete their start
//! offsets. To list the groups, use [`Admin::list_groups`] with the type `share`; to delete them,
//! use [`Admin::delete_groups`].

use headwater_base::TopicPartition;
use headwater_macros::boxed;
use headwater_protocol::messages::alter_share_group_offsets_request::{
    AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsRequestPartition,
    AlterShareGroupOffsetsRequestTopic,
};
use headwater_protocol::messages::delete_share_group_offsets_request::{
    DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsRequestTopic,
};
use headwater_protocol::messages::describe_share_group_offsets_request::{
    DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsRequestGroup,
    DescribeShareGroupOffsetsRequestTopic,
};
use headwater_protocol::messages::share_group_describe_request::ShareGroupDescribeRequest;
use headwater_protocol::messages::share_group_describe_response::DescribedGroup;

use super::groups::no_answer;
use super::{Admin, Each, partition};
use crate::error::{Result, check_with};
use crate::net::spread::by_topic;
use crate::net::together::together;

/// The progress of a share group in one partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ShareOffset {
    /// The share-partition start offset. Delivery of all records below it is complete.
    pub start_offset: i64,
    /// The leader epoch that last wrote the state.
    pub leader_epoch: Option<i32>,
    /// The share partition's lag: the number of offsets before the log end offset whose delivery is
    /// not complete. Kafka reports it since 4.2.
    pub lag: Option<i64>,
}

impl Admin {
    /// Describes share groups. A group that does not exist or is of another type is
    /// GROUP_ID_NOT_FOUND.
    #[boxed]
    pub async fn describe_share_groups(&self, groups: &[String]) -> Each<String, DescribedGroup> {
        together(groups.iter().map(async |group| {
            let make = || ShareGroupDescribeRequest {
                group_ids: vec![group.clone()],
                include_authorized_operations: false,
            };
            let described = self.of_group("describeShareGroups", group, make, |response| {
                let described = response.groups.into_iter().next().ok_or_else(no_answer)?;
                check_with(described.error_code, described.error_message.as_deref())
                    .map(|()| described)
            });
            (group.clone(), described.await)
        }))
        .await
    }

    /// The start offsets and lags of a share group in these partitions, or in all of its
    /// partitions. A partition from which the group has not consumed has `None`.
    ///
    /// # Errors
    /// A group-level error. Each partition has its own result.
    #[boxed]
    pub async fn list_share_group_offsets(
        &self,
        group: &str,
        partitions: Option<&[TopicPartition]>,
    ) -> Result<Each<TopicPartition, Option<ShareOffset>>> {
        let topics = partitions.map(|partitions| {
            let topics =
                by_topic(partitions.iter().map(|it| (it.clone(), ())).collect()).into_iter();
            let topic = |(topic_name, partitions): (String, Vec<(i32, ())>)| {
                DescribeShareGroupOffsetsRequestTopic {
                    topic_name,
                    partitions: partitions.into_iter().map(|(index, ())| index).collect(),
                }
            };
            topics.map(topic).collect::<Vec<_>>()
        });

        let make = || DescribeShareGroupOffsetsRequest {
            groups: vec![DescribeShareGroupOffsetsRequestGroup {
                group_id: group.to_owned(),
                topics: topics.clone(),
            }],
        };

        self.of_group("describeShareGroupOffsets", group, make, |response| {
            let described = response.groups.into_iter().next().ok_or_else(no_answer)?;
            check_with(described.error_code, described.error_message.as_deref())?;
            let offsets = described.topics.iter().flat_map(|topic| {
                topic.partitions.iter().map(|it| {
                    let offset = (it.start_offset >= 0).then_some(ShareOffset {
                        start_offset: it.start_offset,
                        leader_epoch: (it.leader_epoch >= 0).then_some(it.leader_epoch),
                        lag: (it.lag >= 0).then_some(it.lag),
                    });
                    let result =
                        check_with(it.error_code, it.error_message.as_deref()).map(|()| offset);
                    (partition(&topic.topic_name, it.partition_index), result)
                })
            });
            Ok(offsets.collect())
        })
        .await
    }

    /// Sets the start offsets of a share group that has no members, and discards its delivery state
    /// for those partitions. The group need not exist.
    ///
    /// # Errors
    /// A group-level error, such as NON_EMPTY_GROUP. Each partition has its own result.
    #[boxed]
    pub async fn alter_share_group_offsets(
        &self,
        group: &str,
        offsets: Vec<(TopicPartition, i64)>,
    ) -> Result<Each<TopicPartition, ()>> {
        let start = |(partition_index, start_offset)| AlterShareGroupOffsetsRequestPartition {
            partition_index,
            start_offset,
        };
        let topics = by_topic(offsets).into_iter().map(|(topic_name, partitions)| {
            AlterShareGroupOffsetsRequestTopic {
                topic_name,
                partitions: partitions.into_iter().map(start).collect(),
            }
        });
        let request =
            AlterShareGroupOffsetsRequest { group_id: group.to_owned(), topics: topics.collect() };

        self.of_group(
            "alterShareGroupOffsets",
            group,
            || request.clone(),
            |response| {
                check_with(response.error_code, response.error_message.as_deref())?;
                let results = response.responses.iter().flat_map(|topic| {
                    topic.partitions.iter().map(|it| {
                        (
                            partition(&topic.topic_name, it.partition_index),
                            check_with(it.error_code, it.error_message.as_deref()),
                        )
                    })
                });
                Ok(results.collect())
            },
        )
        .await
    }

    /// Deletes a share group's state for these topics. The group must have no members.
    ///
    /// # Errors
    /// A group-level error, such as NON_EMPTY_GROUP. Each topic has its own result.
    #[boxed]
    pub async fn delete_share_group_offsets(
        &self,
        group: &str,
        topics: &[String],
    ) -> Result<Each<String, ()>> {
        let make = || DeleteShareGroupOffsetsRequest {
            group_id: group.to_owned(),
            topics: topics
                .iter()
                .map(|name| DeleteShareGroupOffsetsRequestTopic { topic_name: name.clone() })
                .collect(),
        };
        self.of_group("deleteShareGroupOffsets", group, make, |response| {
            check_with(response.error_code, response.error_message.as_deref())?;
            let results = response.responses.into_iter();
            Ok(results
                .map(|it| (it.topic_name, check_with(it.error_code, it.error_message.as_deref())))
                .collect())
        })
        .await
    }
}
