//! Brokers, the quorum and log directories.

use std::time::Duration;

use axum::Json;
use headwater_base::{AclOperation, Resource};
use headwater_client::Admin;
use headwater_client::messages::describe_log_dirs_response::DescribeLogDirsResult;
use headwater_client::messages::describe_quorum_response::{PartitionData, ReplicaState};
use headwater_client::messages::metadata_response::MetadataResponse;
use headwater_health::{Directory, View};

use crate::api::*;
use crate::console::Call;
use crate::error::Result;
use crate::kafka::{Kafka, LogDirectories};

const MAX_OUT_OF_SYNC: usize = 1_000;
/// The timeout for DescribeQuorum, which blocks instead of failing while the quorum has no leader.
const QUORUM_TIMEOUT: Duration = Duration::from_secs(5);

/// A snapshot of the cluster's metadata, quorum state and log directories, fetched with the console
/// user's permissions.
pub(super) struct Snapshot {
    pub(super) metadata: MetadataResponse,
    pub(super) view: View,
    pub(super) quorum: Result<PartitionData>,
    pub(super) directories: LogDirectories,
}

impl Snapshot {
    /// Describes the brokers. Without `with_sizes`, log directories report only their volumes'
    /// capacity, which makes the response much smaller.
    pub(super) async fn take(call: &Call, with_sizes: bool) -> Result<Self> {
        let metadata = call.kafka.metadata(None).await?;
        let work =
            async move |admin: &Admin| Ok((View::of_brokers(admin, &metadata).await?, metadata));
        let (mut view, metadata) = call.kafka.run(work).await?;
        let directories = call.kafka.log_directories(view.brokers(), (!with_sizes).then(Vec::new));
        // A blocked DescribeQuorum would delay all other requests on its connection, so a
        // multi-node cluster gets a separate client for it.
        let kafka = match view.members.len() {
            1 => call.kafka.clone(),
            _ => Kafka::new(
                call.caller.clients().config()?.admin().client_id("headwater-console").build()?,
                call.caller.name(),
            ),
        };
        let describe = kafka
            .run_as((AclOperation::Describe, Resource::Cluster), async |admin: &Admin| {
                admin.describe_quorum().await
            });
        let late = |_| Err(ApiError::new(ErrorKind::Unavailable, "No controller responded."));
        let (directories, quorum) =
            tokio::join!(directories, tokio::time::timeout(QUORUM_TIMEOUT, describe));
        let quorum = quorum.unwrap_or_else(late).map(|(quorum, response)| {
            view.add_quorum(&quorum, &response);
            quorum
        });
        Ok(Self { metadata, view, quorum, directories })
    }

    /// Whether some broker has not responded, so that a request to all of them would only time out.
    pub(super) fn has_silent_brokers(&self) -> bool {
        let mut errors = self.directories.values().filter_map(|it| it.as_ref().err());
        errors.any(|error| error.kind == ErrorKind::Unavailable)
    }
}

pub(super) async fn list(call: Call) -> Result<Json<Brokers>> {
    let Snapshot { view, quorum, mut directories, .. } = Snapshot::take(&call, true).await?;
    let nodes = call.console.metrics.nodes(&view.cluster_id).await;

    let mut brokers = Vec::new();
    for (id, member) in &view.members {
        let replicas = view.partitions.iter().filter(|it| it.replicas.contains(id)).count();
        if member.broker.is_none() && replicas == 0 {
            continue;
        }

        let directories = directories.remove(id).unwrap_or(Ok(Vec::new()));
        let is_refused =
            directories.as_ref().is_err_and(|error| error.kind == ErrorKind::Forbidden);
        // Without a quorum no controller fences a broker that has stopped.
        let is_silent =
            directories.as_ref().is_err_and(|error| error.kind == ErrorKind::Unavailable);
        let rates = nodes.get(id).and_then(|node| node.rates).filter(|_| !is_refused);
        brokers.push(Broker {
            id: *id,
            address: member.broker.as_ref().map(ToString::to_string),
            rack: member.rack.clone(),
            up: member.is_up && member.broker.is_some() && !is_silent,
            controller: member.is_voter,
            leaders: view.partitions.iter().filter(|it| it.leader == *id).count(),
            replicas,
            bytes_in: rates.map(|rates| rates[0]),
            bytes_out: rates.map(|rates| rates[1]),
            log_directories: directories.iter().flatten().map(log_directory).collect(),
            error: directories.err(),
        });
    }

    let mut lagging = view.partitions;
    lagging.retain(|it| it.leader < 0 || it.isr.len() < it.replicas.len());
    lagging.sort_by_key(|it| (it.leader >= 0, it.name.topic.starts_with('_')));
    let out_of_sync = lagging.into_iter().take(MAX_OUT_OF_SYNC).map(|it| OutOfSync {
        topic: it.name.topic,
        partition: it.name.partition.0,
        leader: (it.leader >= 0).then_some(it.leader),
        replicas: it.replicas,
        isr: it.isr,
    });

    let (quorum, quorum_error) = (quorum.as_ref().ok().map(describe_quorum), quorum.err());
    Ok(Json(Brokers { brokers, quorum, quorum_error, out_of_sync: out_of_sync.collect() }))
}

fn log_directory(found: &DescribeLogDirsResult) -> LogDirectory {
    let directory = Directory::from(found);
    LogDirectory {
        path: directory.path,
        replicas: found.topics.iter().map(|topic| topic.partitions.len()).sum(),
        size_bytes: directory.log_bytes as i64,
        total_bytes: (found.total_bytes >= 0).then_some(found.total_bytes),
        usable_bytes: (found.usable_bytes >= 0).then_some(found.usable_bytes),
        offline: !directory.online,
    }
}

fn describe_quorum(quorum: &PartitionData) -> Quorum {
    let replica = |it: &ReplicaState, voter| QuorumReplica {
        id: it.replica_id,
        voter,
        end_offset: Int64(it.log_end_offset),
        lag: (quorum.high_watermark - it.log_end_offset.max(0)).max(0),
        last_fetch: (it.last_fetch_timestamp >= 0).then_some(it.last_fetch_timestamp),
    };
    let voters = quorum.current_voters.iter().map(|it| replica(it, true));
    let mut replicas: Vec<_> =
        voters.chain(quorum.observers.iter().map(|it| replica(it, false))).collect();
    replicas.sort_by_key(|it| (!it.voter, it.id));
    Quorum {
        leader: quorum.leader_id,
        epoch: quorum.leader_epoch,
        high_watermark: Int64(quorum.high_watermark),
        replicas,
    }
}
