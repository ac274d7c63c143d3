//! Admin operations that list, describe and delete groups, and remove their members.

use std::collections::BTreeMap;

use headwater_base::ErrorCode;
use headwater_macros::boxed;
use headwater_protocol::ApiKey;
use headwater_protocol::messages::consumer_group_describe_request::ConsumerGroupDescribeRequest;
use headwater_protocol::messages::consumer_group_describe_response as consumer;
use headwater_protocol::messages::delete_groups_request::DeleteGroupsRequest;
use headwater_protocol::messages::describe_groups_request::DescribeGroupsRequest;
use headwater_protocol::messages::describe_groups_response as classic;
use headwater_protocol::messages::leave_group_request::{LeaveGroupRequest, MemberIdentity};
use headwater_protocol::messages::list_groups_request::ListGroupsRequest;
use headwater_protocol::messages::list_groups_response::ListedGroup;
use headwater_runtime::Tick;

use super::{Admin, Each};
use crate::error::{Error, ErrorKind, Result, check, check_with};
use crate::net::routing::Target;
use crate::net::together::together;

/// A group that uses the classic or the consumer protocol.
#[derive(Clone, Debug, PartialEq)]
pub enum GroupDescription {
    /// A classic group, from DescribeGroups.
    Classic(classic::DescribedGroup),
    /// A consumer protocol group (KIP-848), from ConsumerGroupDescribe.
    Consumer(consumer::DescribedGroup),
}

/// A member to be removed from a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberToRemove {
    /// The id of the member to remove; empty if the member is identified by its
    /// `group.instance.id`.
    pub member_id: String,
    /// The id of a static member.
    pub group_instance_id: Option<String>,
    /// The reason for the removal.
    pub reason: Option<String>,
}

impl GroupDescription {
    /// The group's state, such as `Stable` or `Empty`.
    #[must_use]
    pub fn state(&self) -> &str {
        match self {
            GroupDescription::Classic(group) => &group.group_state,
            GroupDescription::Consumer(group) => &group.group_state,
        }
    }

    /// Whether the group has no members, so that its offsets may be reset.
    #[must_use]
    pub fn is_inactive(&self) -> bool {
        matches!(self.state(), "Empty" | "Dead")
    }
}

impl Admin {
    /// Lists the groups of all brokers, filtered by state and type. An empty filter matches every
    /// group.
    ///
    /// # Errors
    /// A broker does not respond in time.
    #[boxed]
    pub async fn list_groups(
        &self,
        states: &[String],
        types: &[String],
    ) -> Result<Vec<ListedGroup>> {
        let deadline = self.api_deadline();
        let ask = async |node| self.groups_of(node, states, types, deadline).await;
        let listed = self.ask_all_brokers(deadline, ask).await?.into_iter().flatten();

        let groups = BTreeMap::from_iter(listed.map(|group| (group.group_id.clone(), group)));
        Ok(groups.into_values().collect())
    }

    /// Lists the groups of one broker, in the order of its response, with the filters of
    /// [`Admin::list_groups`].
    ///
    /// # Errors
    /// The broker does not respond in time, or its coordinator is still loading at the timeout.
    #[boxed]
    pub async fn list_groups_of(
        &self,
        broker: i32,
        states: &[String],
        types: &[String],
    ) -> Result<Vec<ListedGroup>> {
        self.groups_of(broker, states, types, self.api_deadline()).await
    }

    async fn groups_of(
        &self,
        node: i32,
        states: &[String],
        types: &[String],
        deadline: Tick,
    ) -> Result<Vec<ListedGroup>> {
        self.cluster
            .attempts("listGroups", deadline, async || {
                let link = self.cluster.route(&Target::Node(node), deadline).await?;
                let lowest = if !types.is_empty() {
                    5
                } else if !states.is_empty() {
                    4
                } else {
                    0
                };
                let version = link.ready().await?.pick(ApiKey::ListGroups, lowest, i16::MAX)?;
                let request = ListGroupsRequest {
                    states_filter: states.to_vec(),
                    types_filter: types.to_vec(),
                };
                let response = self.cluster.exchange(&link, version, &request, deadline).await?;
                check(response.error_code).map(|()| response.groups)
            })
            .await
    }

    /// Describes classic groups. A group that does not exist is `Dead`, or GROUP_ID_NOT_FOUND from
    /// version 6 on.
    #[boxed]
    pub async fn describe_classic_groups(
        &self,
        groups: &[String],
    ) -> Each<String, classic::DescribedGroup> {
        together(groups.iter().map(async |group| {
            let make = || DescribeGroupsRequest {
                groups: vec![group.clone()],
                include_authorized_operations: false,
            };
            let result = self
                .of_group("describeGroups", group, make, |response| {
                    let described = response.groups.into_iter().next().ok_or_else(no_answer)?;
                    check_with(described.error_code, described.error_message.as_deref())
                        .map(|()| described)
                })
                .await;
            (group.clone(), result)
        }))
        .await
    }

    /// Describes groups of either protocol (`describeConsumerGroups`). Tries ConsumerGroupDescribe
    /// (KIP-848) first, and DescribeGroups if the coordinator does not find the group or lacks that
    /// API.
    #[boxed]
    pub async fn describe_consumer_groups(
        &self,
        groups: &[String],
    ) -> Each<String, GroupDescription> {
        let describe =
            async |group: &String| (group.clone(), self.describe_consumer_group(group).await);
        together(groups.iter().map(describe)).await
    }

    async fn describe_consumer_group(&self, group: &str) -> Result<GroupDescription> {
        let make = || ConsumerGroupDescribeRequest {
            group_ids: vec![group.to_owned()],
            include_authorized_operations: false,
        };
        let described = self
            .of_group("describeConsumerGroups", group, make, |response| {
                let described = response.groups.into_iter().next().ok_or_else(no_answer)?;
                check_with(described.error_code, described.error_message.as_deref())
                    .map(|()| described)
            })
            .await;

        match described {
            Ok(described) => Ok(GroupDescription::Consumer(described)),
            Err(error)
                if error.kind() == ErrorKind::UnsupportedVersion
                    || error.is(ErrorCode::GroupIdNotFound)
                    || error.is(ErrorCode::UnsupportedVersion) =>
            {
                let classic = self.describe_classic_groups(&[group.to_owned()]).await;
                let classic = classic.into_iter().next().ok_or_else(no_answer)?;
                match classic.1 {
                    // If neither API finds the group, return the ConsumerGroupDescribe error: its
                    // "is not a consumer group" is clearer for a share group or streams group.
                    Err(second)
                        if second.is(ErrorCode::GroupIdNotFound)
                            && error.is(ErrorCode::GroupIdNotFound) =>
                    {
                        Err(error)
                    }
                    classic => classic.map(GroupDescription::Classic),
                }
            }
            Err(error) => Err(error),
        }
    }

    /// Deletes empty groups.
    #[boxed]
    pub async fn delete_groups(&self, groups: &[String]) -> Each<String, ()> {
        let mut results = Vec::new();
        for group in groups {
            let make = || DeleteGroupsRequest { groups_names: vec![group.clone()] };
            let result = self
                .of_group("deleteGroups", group, make, |response| {
                    check(response.results.first().ok_or_else(no_answer)?.error_code)
                })
                .await;
            results.push((group.clone(), result));
        }
        results
    }

    /// Removes members from a classic group, or static members from a KIP-848 group.
    ///
    /// # Errors
    /// A group-level error. Each member has its own result.
    #[boxed]
    pub async fn remove_group_members(
        &self,
        group: &str,
        members: Vec<MemberToRemove>,
    ) -> Result<Each<MemberToRemove, ()>> {
        let member = |it: &MemberToRemove| MemberIdentity {
            member_id: it.member_id.clone(),
            group_instance_id: it.group_instance_id.clone(),
            reason: it.reason.clone(),
        };

        let deadline = self.api_deadline();
        let target = Target::Group(group.to_owned());
        let response = self
            .cluster
            .attempts("leaveGroup", deadline, async || {
                let link = self.cluster.route(&target, deadline).await?;
                let request = LeaveGroupRequest {
                    group_id: group.to_owned(),
                    members: members.iter().map(member).collect(),
                    ..LeaveGroupRequest::default()
                };

                let version = link.ready().await?.pick(ApiKey::LeaveGroup, 3, i16::MAX)?;
                let answer = self.cluster.exchange(&link, version, &request, deadline).await;
                let answer =
                    answer.and_then(|response| check(response.error_code).map(|()| response));
                self.invalidate_target_on_error(&target, answer)
            })
            .await?;

        let mut answers = response.members.into_iter();
        Ok(members
            .into_iter()
            .map(|member| {
                let result =
                    answers.next().ok_or_else(no_answer).and_then(|it| check(it.error_code));
                (member, result)
            })
            .collect())
    }
}

pub(super) fn no_answer() -> Error {
    Error::new(ErrorKind::Protocol, "the response does not name the group")
}
