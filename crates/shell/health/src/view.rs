//! A cluster as an administrator sees it at one moment: its nodes, and where its partitions are.

use std::collections::BTreeMap;

use headwater_base::config::host_port::HostPort;
use headwater_client::messages::describe_quorum_response::{DescribeQuorumResponse, PartitionData};
use headwater_client::messages::metadata_request::MetadataRequest;
use headwater_client::messages::metadata_response::MetadataResponse;
use headwater_client::{Admin, ErrorKind, PartitionIndex, Result, Target, TopicPartition, Uuid};

/// The time without a Fetch from a controller after which it is reported as down. It is more than
/// twice the default `controller.quorum.fetch.timeout.ms`.
const SILENCE_MS: i64 = 5_000;

/// A broker or controller node of the cluster.
#[derive(Clone, Debug, Default)]
pub struct Member {
    /// The node's client address, if it is a broker.
    pub broker: Option<HostPort>,
    /// The name and address of the node's controller listener, if known.
    pub controller: Option<(String, HostPort)>,
    pub rack: Option<String>,
    pub is_up: bool,
    pub is_voter: bool,
    /// The directory id of the node's metadata log; zero for static voters.
    pub directory: Uuid,
    /// The number of committed metadata records that the node lacks, if the quorum leader knows its
    /// offset.
    pub lag: Option<i64>,
}

/// A partition with its leader, replicas and ISR.
#[derive(Clone, Debug)]
pub struct Placed {
    pub name: TopicPartition,
    /// The leader's id, or −1.
    pub leader: i32,
    pub replicas: Vec<i32>,
    pub isr: Vec<i32>,
}

#[derive(Clone, Debug, Default)]
pub struct View {
    pub cluster_id: String,
    /// The leader of the quorum.
    pub leader: Option<i32>,
    pub members: BTreeMap<i32, Member>,
    pub partitions: Vec<Placed>,
}

impl View {
    /// Requests the metadata, the brokers and the quorum state.
    pub async fn of(admin: &Admin) -> Result<Self> {
        let request = MetadataRequest { topics: None, ..MetadataRequest::default() };
        let mut view = Self::of_brokers(admin, &admin.call(&Target::Any, &request).await?).await?;
        let (quorum, response) = admin.describe_quorum().await?;
        view.add_quorum(&quorum, &response);
        Ok(view)
    }

    /// Builds the part of the cluster view that brokers can report without an active controller.
    pub async fn of_brokers(admin: &Admin, metadata: &MetadataResponse) -> Result<Self> {
        let cluster = match admin.describe_cluster(true).await {
            // Retry without fenced brokers, which DescribeCluster cannot list before Kafka 4.0.
            Err(error) if error.kind() == ErrorKind::UnsupportedVersion => {
                admin.describe_cluster(false).await?
            }
            described => described?,
        };

        let mut view = Self { cluster_id: cluster.cluster_id, ..Self::default() };
        for it in cluster.brokers {
            let broker = Some(address(&it.host, it.port));
            view.members.insert(
                it.broker_id,
                Member { broker, rack: it.rack, is_up: !it.is_fenced, ..Member::default() },
            );
        }

        for topic in &metadata.topics {
            view.partitions.extend(topic.partitions.iter().map(|it| Placed {
                name: TopicPartition {
                    topic: topic.name.clone().unwrap_or_default(),
                    partition: PartitionIndex(it.partition_index),
                },
                leader: it.leader_id,
                replicas: it.replica_nodes.clone(),
                isr: it.isr_nodes.clone(),
            }));
        }
        view.partitions.sort_by(|one, other| one.name.cmp(&other.name));

        // Add every broker that has a replica to the node list, because a broker can be
        // unregistered while it still has replicas.
        for replica in view.partitions.iter().flat_map(|it| &it.replicas) {
            view.members.entry(*replica).or_default();
        }

        Ok(view)
    }

    /// Adds the quorum state from a DescribeQuorum response.
    pub fn add_quorum(&mut self, quorum: &PartitionData, response: &DescribeQuorumResponse) {
        self.leader = Some(quorum.leader_id);
        let now_ms =
            quorum.current_voters.iter().map(|it| it.last_fetch_timestamp).max().unwrap_or(0);

        // The quorum leader lists departed observers for minutes. If several have the same node id,
        // use the one that fetched last.
        let mut observers: Vec<_> = quorum
            .observers
            .iter()
            .filter(|it| self.members.contains_key(&it.replica_id))
            .collect();
        observers.sort_by_key(|it| it.last_fetch_timestamp);

        let voters = quorum.current_voters.iter().map(|it| (it, true));
        for (replica, is_voter) in observers.into_iter().map(|it| (it, false)).chain(voters) {
            let member = self.members.entry(replica.replica_id).or_default();
            (member.is_voter, member.directory) = (is_voter, replica.replica_directory_id);
            member.lag = (replica.log_end_offset >= 0)
                .then(|| (quorum.high_watermark - replica.log_end_offset).max(0));
            if is_voter && member.broker.is_none() {
                member.is_up = now_ms.saturating_sub(replica.last_fetch_timestamp) < SILENCE_MS;
            }
        }

        for node in &response.nodes {
            if let (Some(member), Some(it)) =
                (self.members.get_mut(&node.node_id), node.listeners.first())
            {
                member.controller = Some((it.name.clone(), address(&it.host, it.port.into())));
            }
        }
    }

    /// Marks a broker as down and removes it from all ISRs, without electing new leaders.
    pub fn mark_down(&mut self, id: i32) {
        if let Some(member) = self.members.get_mut(&id) {
            member.is_up = false;
        }
        for partition in &mut self.partitions {
            partition.isr.retain(|it| *it != id);
            if partition.leader == id {
                partition.leader = -1;
            }
        }
    }

    /// The ids of the nodes that match a predicate.
    pub fn those(&self, holds: impl Fn(&Member) -> bool) -> Vec<i32> {
        self.members.iter().filter(|(_, member)| holds(member)).map(|(id, _)| *id).collect()
    }

    pub fn voters(&self) -> Vec<i32> {
        self.those(|member| member.is_voter)
    }

    /// The brokers that are up.
    pub fn brokers(&self) -> Vec<i32> {
        self.those(|member| member.is_up && member.broker.is_some())
    }

    pub fn is_up(&self, id: i32) -> bool {
        self.members.get(&id).is_some_and(|member| member.is_up)
    }

    /// The listeners of the controllers.
    pub fn controllers(&self) -> impl Iterator<Item = &(String, HostPort)> {
        self.members.values().filter_map(|member| member.controller.as_ref())
    }

    /// Whether the voters are those of `controller.quorum.voters`, which cannot change.
    pub fn has_static_voters(&self) -> bool {
        self.members.values().any(|member| member.is_voter && member.directory.is_zero())
    }

    /// Builds a cluster view for tests. `nodes` has one letter per broker, from id 1: `v` is a
    /// voter, `o` an observing controller, `b` only a broker. An uppercase letter means that the
    /// node is down. Node 1 leads the quorum.
    #[doc(hidden)]
    pub fn sample(nodes: &str, partitions: &[&[i32]]) -> Self {
        let member = |(id, kind): (i32, char)| {
            let member = Member {
                broker: Some(address("host", 9091 + id)),
                controller: (!"bB".contains(kind))
                    .then(|| ("CONTROLLER".to_owned(), address("host", id))),
                rack: None,
                is_up: kind.is_lowercase(),
                is_voter: "vV".contains(kind),
                directory: Uuid(7),
                lag: Some(0),
            };
            (id, member)
        };
        let members = (1..).zip(nodes.chars()).map(member).collect();
        let mut view = Self { leader: Some(1), members, ..Self::default() };
        for (index, replicas) in (0..).zip(partitions) {
            let isr: Vec<i32> = replicas.iter().copied().filter(|id| view.is_up(*id)).collect();
            let name = TopicPartition { topic: "t".to_owned(), partition: PartitionIndex(index) };
            view.partitions.push(Placed {
                name,
                leader: isr.first().map_or(-1, |id| *id),
                replicas: replicas.to_vec(),
                isr,
            });
        }
        view
    }
}

/// Builds an address from the host and port fields of a Kafka response.
pub fn address(host: &str, port: i32) -> HostPort {
    HostPort { host: host.to_owned(), port: u16::try_from(port).unwrap_or(0) }
}
