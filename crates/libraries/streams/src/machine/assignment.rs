//! Tasks, their roles, and the endpoints of the instances that have them.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use headwater_client::messages::streams_group_heartbeat_request::TaskIds;
use headwater_client::messages::streams_group_heartbeat_response::EndpointToPartitions;

/// One partition of one subtopology. It is displayed as in Kafka Streams: `0_3`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TaskId {
    /// The index of the subtopology.
    pub subtopology: usize,
    /// The partition number that the task reads in each of its input topics.
    pub partition: i32,
}

impl fmt::Display for TaskId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}_{}", self.subtopology, self.partition)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Role {
    Active,
    Standby,
    /// A standby that the coordinator intends to make active.
    Warmup,
}

pub(crate) type Assignment = BTreeSet<(TaskId, Role)>;

/// Adds one subtopology's tasks from a heartbeat response to `assignment`. Ignores ids outside
/// `0..subtopologies`, because they belong to a different topology.
pub(crate) fn add_tasks(
    assignment: &mut Assignment,
    subtopologies: usize,
    role: Role,
    (id, partitions): (&str, &[i32]),
) {
    if let Some(subtopology) = id.parse().ok().filter(|index| *index < subtopologies) {
        assignment
            .extend(partitions.iter().map(|&partition| (TaskId { subtopology, partition }, role)));
    }
}

/// Lists the assigned tasks that have `role`, such as active or standby, grouped by subtopology for
/// a StreamsGroupHeartbeat request.
pub(crate) fn task_ids(assignment: &Assignment, role: Role) -> Vec<TaskIds> {
    let mut partitions: BTreeMap<usize, Vec<i32>> = BTreeMap::new();
    for (task, _) in assignment.iter().filter(|(_, its_role)| *its_role == role) {
        partitions.entry(task.subtopology).or_default().push(task.partition);
    }
    partitions
        .into_iter()
        .map(|(id, partitions)| TaskIds { subtopology_id: id.to_string(), partitions })
        .collect()
}

/// The address that an instance advertises (`application.server`).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Endpoint {
    /// A host name or an IP address.
    pub host: String,
    /// The port part of the instance's advertised `application.server` address.
    pub port: u16,
}

impl Endpoint {
    /// Parses `host:port` or `[address]:port`.
    pub(crate) fn parse(text: &str) -> Option<Endpoint> {
        let (host, port) = text.rsplit_once(':')?;
        let host = host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).unwrap_or(host);
        (!host.is_empty()).then_some(Endpoint { host: host.to_owned(), port: port.parse().ok()? })
    }
}

impl fmt::Display for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.host.contains(':') {
            true => write!(f, "[{}]:{}", self.host, self.port),
            false => write!(f, "{}:{}", self.host, self.port),
        }
    }
}

/// The application instances that host the active and standby tasks for one input partition.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Hosts {
    pub(crate) active: Option<Endpoint>,
    pub(crate) standbys: Vec<Endpoint>,
}

/// The application instances that host the active and standby tasks of each input topic partition.
pub(crate) type HostMap = BTreeMap<(String, i32), Hosts>;

pub(crate) fn host_map(members: &[EndpointToPartitions]) -> HostMap {
    let mut map = HostMap::new();
    for member in members {
        let endpoint =
            Endpoint { host: member.user_endpoint.host.clone(), port: member.user_endpoint.port };
        for (topics, is_active) in
            [(&member.active_partitions, true), (&member.standby_partitions, false)]
        {
            for topic in topics {
                for &partition in &topic.partitions {
                    let hosts = map.entry((topic.topic.clone(), partition)).or_default();
                    match is_active {
                        true => hosts.active = Some(endpoint.clone()),
                        false => hosts.standbys.push(endpoint.clone()),
                    }
                }
            }
        }
    }
    map
}
