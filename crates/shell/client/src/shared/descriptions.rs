//! The result types of [`SharedAdmin`](super::SharedAdmin). They may gain fields as Kafka does.

use headwater_base::{PartitionIndex, TopicPartition};
use headwater_protocol::messages::consumer_group_describe_response as consumer;
use headwater_protocol::messages::describe_cluster_response::DescribeClusterResponse;
use headwater_protocol::messages::describe_configs_response::DescribeConfigsResourceResult;
use headwater_protocol::messages::describe_groups_response as classic;
use headwater_protocol::messages::list_groups_response::ListedGroup;

use crate::admin::GroupDescription;
use crate::consumer::GroupProtocol;
use crate::machine::assignor::read_assignment;

/// The id, controller and brokers of a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ClusterDescription {
    /// `cluster.id`.
    pub id: String,
    /// Node id of the broker that is reported as the controller, if any.
    pub controller: Option<i32>,
    /// The cluster's brokers.
    pub brokers: Vec<BrokerDescription>,
}

/// The id, address and rack of a broker.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct BrokerDescription {
    /// The node id.
    pub id: i32,
    /// The advertised host.
    pub host: String,
    /// The advertised port.
    pub port: u16,
    /// `broker.rack`.
    pub rack: Option<String>,
}

/// One setting of a configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ConfigEntry {
    /// The name of the setting.
    pub name: String,
    /// The value; `None` if the broker does not disclose it.
    pub value: Option<String>,
    /// Whether the setting has its default value.
    pub is_default: bool,
    /// Whether the setting cannot be changed while the broker runs.
    pub is_read_only: bool,
    /// Whether the setting's value is a secret.
    pub is_sensitive: bool,
}

/// One entry of a ListGroups result.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct GroupListing {
    /// `group.id`.
    pub id: String,
    /// The group state, such as `Stable`; empty if the broker is too old to report it.
    pub state: String,
    /// The group type, such as `consumer`; empty if the broker is too old to report it.
    pub kind: String,
}

/// A consumer group.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ConsumerGroupDescription {
    /// `group.id`.
    pub id: String,
    /// The rebalance protocol.
    pub protocol: GroupProtocol,
    /// The group state, such as `Stable`.
    pub state: String,
    /// The name of the partition assignor.
    pub assignor: String,
    /// The group's members.
    pub members: Vec<MemberDescription>,
}

/// A member of a consumer group.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct MemberDescription {
    /// The member id.
    pub id: String,
    /// `group.instance.id`.
    pub instance_id: Option<String>,
    /// `client.id`.
    pub client_id: String,
    /// The client's host.
    pub host: String,
    /// The partitions assigned to the group member.
    pub assignment: Vec<TopicPartition>,
}

pub(super) fn of_cluster(response: DescribeClusterResponse) -> ClusterDescription {
    let brokers = response.brokers.into_iter().map(|broker| BrokerDescription {
        id: broker.broker_id,
        host: broker.host,
        port: u16::try_from(broker.port).unwrap_or_default(),
        rack: broker.rack,
    });
    ClusterDescription {
        id: response.cluster_id,
        controller: Some(response.controller_id).filter(|id| *id >= 0),
        brokers: brokers.collect(),
    }
}

/// The `config_source` that DescribeConfigs reports for a setting that has its default value
/// (`ConfigSource.DEFAULT_CONFIG`).
const DEFAULT_CONFIG: i8 = 5;

pub(super) fn of_config(entry: DescribeConfigsResourceResult) -> ConfigEntry {
    ConfigEntry {
        name: entry.name,
        value: entry.value,
        is_default: entry.config_source == DEFAULT_CONFIG,
        is_read_only: entry.read_only,
        is_sensitive: entry.is_sensitive,
    }
}

impl GroupListing {
    pub(super) fn from_wire(group: ListedGroup) -> GroupListing {
        GroupListing { id: group.group_id, state: group.group_state, kind: group.group_type }
    }
}

impl From<GroupDescription> for ConsumerGroupDescription {
    fn from(group: GroupDescription) -> Self {
        of_group(group)
    }
}

pub(super) fn of_group(group: GroupDescription) -> ConsumerGroupDescription {
    match group {
        GroupDescription::Classic(group) => ConsumerGroupDescription {
            id: group.group_id,
            protocol: GroupProtocol::Classic,
            state: group.group_state,
            assignor: group.protocol_data,
            members: group.members.into_iter().map(of_classic_member).collect(),
        },
        GroupDescription::Consumer(group) => ConsumerGroupDescription {
            id: group.group_id,
            protocol: GroupProtocol::Consumer,
            state: group.group_state,
            assignor: group.assignor_name,
            members: group.members.into_iter().map(of_member).collect(),
        },
    }
}

fn partitions(topic: &str, partitions: Vec<i32>) -> impl Iterator<Item = TopicPartition> {
    partitions.into_iter().map(move |index| TopicPartition {
        topic: topic.to_owned(),
        partition: PartitionIndex(index),
    })
}

fn of_classic_member(member: classic::DescribedGroupMember) -> MemberDescription {
    MemberDescription {
        id: member.member_id,
        instance_id: member.group_instance_id,
        client_id: member.client_id,
        host: member.client_host,
        assignment: read_assignment(&member.member_assignment).unwrap_or_default(),
    }
}

fn of_member(member: consumer::Member) -> MemberDescription {
    let topics = member.assignment.topic_partitions.into_iter();
    MemberDescription {
        id: member.member_id,
        instance_id: member.instance_id,
        client_id: member.client_id,
        host: member.client_host,
        assignment: topics
            .flat_map(|topic| partitions(&topic.topic_name, topic.partitions).collect::<Vec<_>>())
            .collect(),
    }
}
