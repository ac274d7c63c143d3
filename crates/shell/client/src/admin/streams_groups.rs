//! Admin operations for streams groups (KIP-1071). To list or delete them, or to read or change
//! their offsets, use the consumer group operations.

use headwater_macros::boxed;
use headwater_protocol::messages::streams_group_describe_request::StreamsGroupDescribeRequest;
use headwater_protocol::messages::streams_group_describe_response::{
    DescribedGroup, TopologyDescription,
};
use headwater_protocol::messages::streams_group_heartbeat_request::StreamsGroupHeartbeatRequest;

use super::groups::no_answer;
use super::{Admin, Each};
use crate::ErrorCode;
use crate::error::{Result, check_with};
use crate::net::together::together;

/// The member epoch with which a member leaves.
const LEAVE_EPOCH: i32 = -1;
/// The status code with which a broker reports that it could not read a streams group's topology
/// description.
const DESCRIPTION_ERROR: i8 = 2;

impl Admin {
    /// Describes streams groups: state, topology, members and their tasks. A group that does not
    /// exist, or is of another type, has GROUP_ID_NOT_FOUND.
    #[boxed]
    pub async fn describe_streams_groups(&self, groups: &[String]) -> Each<String, DescribedGroup> {
        together(groups.iter().map(async |group| {
            let request = || StreamsGroupDescribeRequest {
                group_ids: vec![group.clone()],
                include_authorized_operations: false,
                include_topology_description: false,
            };
            let result = self
                .of_group("describeStreamsGroups", group, request, |response| {
                    let described = response.groups.into_iter().next().ok_or_else(no_answer)?;
                    check_with(described.error_code, described.error_message.as_deref())
                        .map(|()| described)
                })
                .await;
            (group.clone(), result)
        }))
        .await
    }

    /// The description of a streams group's processors, if the broker's topology description plugin
    /// has stored one (KIP-1331).
    ///
    /// # Errors
    /// If the group does not exist, the plugin fails, or the broker is older than Kafka 4.4.
    #[boxed]
    pub async fn describe_streams_topology(
        &self,
        group: &str,
    ) -> Result<Option<TopologyDescription>> {
        let request = || StreamsGroupDescribeRequest {
            group_ids: vec![group.to_owned()],
            include_authorized_operations: false,
            include_topology_description: true,
        };
        self.of_group("describeStreamsGroups", group, request, |response| {
            let described = response.groups.into_iter().next().ok_or_else(no_answer)?;
            check_with(described.error_code, described.error_message.as_deref())?;
            if described.topology_description_status == DESCRIPTION_ERROR {
                let message = "The broker failed to fetch the topology description. See its log.";
                check_with(ErrorCode::UnknownServerError.code(), Some(message))?;
            }
            Ok(described.topology_description)
        })
        .await
    }

    /// Removes members from a streams group by leaving in their name, which needs READ on the
    /// group. This is for instances that were killed; one that still runs joins again.
    #[boxed]
    pub async fn remove_streams_group_members(
        &self,
        group: &str,
        member_ids: &[String],
    ) -> Each<String, ()> {
        together(member_ids.iter().map(async |member| {
            let request = || StreamsGroupHeartbeatRequest {
                group_id: group.to_owned(),
                member_id: member.clone(),
                member_epoch: LEAVE_EPOCH,
                ..StreamsGroupHeartbeatRequest::default()
            };
            let result = self
                .of_group("removeStreamsGroupMembers", group, request, |response| {
                    check_with(response.error_code, response.error_message.as_deref())
                })
                .await;
            (member.clone(), result)
        }))
        .await
    }
}
