//! Checks that a simulated cluster converges after fault injection ends (the invariant
//! `converges`).

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_base::{NodeId, TopicIdPartition};
use headwater_log::disk::Disk;
use headwater_metadata::Image;
use headwater_storage::partition::Partition;

use crate::server::{Phase, Server};

/// The replicas of one partition.
pub(super) type Replicas = BTreeMap<NodeId, Arc<Partition>>;

/// The newest metadata that any node has.
pub(super) fn newest_image(servers: &[Server]) -> Option<Arc<Image>> {
    servers
        .iter()
        .filter_map(Server::broker)
        .map(|broker| broker.image())
        .max_by_key(|image| image.provenance.offset)
}

/// The replicas on all running brokers, grouped by partition.
pub(super) fn replicas(servers: &[Server]) -> BTreeMap<TopicIdPartition, Replicas> {
    let mut all: BTreeMap<_, Replicas> = BTreeMap::new();
    for broker in servers.iter().filter_map(Server::broker) {
        for replica in broker.partitions.all() {
            all.entry(replica.id).or_default().insert(broker.node_id, replica);
        }
    }
    all
}

/// Returns a message about the first node that is not serving requests or is fenced; `None` if
/// there is no such node.
pub(super) fn absent(servers: &[Server]) -> Option<String> {
    if let Some(server) = servers.iter().find(|server| server.phase() != Phase::Serving) {
        return Some(format!("node {} is {:?}", server.id(), server.phase()));
    }
    let image = newest_image(servers)?;
    let fenced = image.cluster.brokers().find(|broker| !image.cluster.is_active(broker.id))?;
    Some(format!("broker {} is fenced", fenced.id))
}

/// Describes why the cluster is not fully healthy: all nodes serving with the same metadata, all
/// partitions with a leader and a full ISR.
pub(super) fn lack(servers: &[Server]) -> Option<String> {
    if let Some(absent) = absent(servers) {
        return Some(absent);
    }
    let image = newest_image(servers)?;
    for topic in image.topics.iter() {
        for (index, partition) in topic.partitions() {
            if !partition.has_leader()
                || partition.isr.len() < partition.replicas.len()
                || partition.is_reassigning()
            {
                return Some(format!("{}-{index} is {partition:?}", topic.name));
            }
        }
    }
    if let Some(leader) = changing_isr(servers, &image) {
        return Some(format!("the ISR of {} is changing", leader.name));
    }
    let behind = servers
        .iter()
        .filter_map(Server::broker)
        .find(|it| it.image().provenance.offset < image.provenance.offset)?;
    Some(format!(
        "node {} has the metadata of {}, others of {}",
        behind.node_id,
        behind.image().provenance.offset,
        image.provenance.offset
    ))
}

/// Finds a leader with an ISR change that `image` does not have yet. A leader that was isolated
/// still removes its followers, and its partition then depends on it alone.
fn changing_isr(servers: &[Server], image: &Image) -> Option<Arc<Partition>> {
    replicas(servers).into_values().flat_map(Replicas::into_values).find(|replica| {
        let registered = image.topics.partition(replica.id.topic_id, replica.id.partition);
        let known = replica.maximal_registration();
        replica.has_pending_isr_change()
            || known.zip(registered).is_some_and(|(known, it)| known.isr.len() < it.isr.len())
    })
}

/// Describes why an idle cluster has not converged, or returns `None` if it has. It has converged
/// when each partition's replicas have committed the same offset and no stray partition directories
/// remain.
pub(super) fn differences(servers: &[Server]) -> Option<String> {
    let image = newest_image(servers)?;
    for (id, replicas) in replicas(servers) {
        let name = replicas.values().next()?.name.to_string();
        let Some(registered) = image.topics.partition(id.topic_id, id.partition) else {
            return Some(format!("{name} is deleted and has replicas"));
        };

        let ends = replicas
            .values()
            .flat_map(|it| [Some(it.extent().1), it.standing().map(|it| it.high_watermark)]);
        let ends: Vec<_> = ends.collect();
        if ends.len() != 2 * registered.replicas.len() || ends.iter().any(|end| *end != ends[0]) {
            return Some(format!(
                "{name} has the ends and high watermarks {ends:?} on {:?}",
                replicas.keys()
            ));
        }

        for server in servers {
            let folders =
                server.disks().iter().filter(|disk| disk.exists(&name).unwrap_or(false)).count();
            if folders != usize::from(registered.replicas.contains(&server.id())) {
                return Some(format!(
                    "{name} is assigned to {:?}, and node {} has {folders} directories for it",
                    registered.replicas,
                    server.id()
                ));
            }
        }
    }

    None
}
