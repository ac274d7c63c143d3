//! Queries a broker through the Kafka protocol, with the highest version of each API that both
//! sides support.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_client::admin::{ConfigResource, PartitionDescription, ResourceType};
use headwater_client::config::Properties;
use headwater_client::messages::describe_log_dirs_request::DescribeLogDirsRequest;
use headwater_client::messages::describe_log_dirs_response::DescribeLogDirsResult;
use headwater_client::messages::metadata_request::MetadataRequest;
use headwater_client::messages::metadata_response::MetadataResponse;
use headwater_client::{Admin, ErrorKind, Request, Target};
use headwater_health::unknown::{
    Unknown, broker_ids, fetches_metadata, hidden_topics, silent_brokers,
};
use headwater_health::{Directory, IntegrityReport, TierReport, address};

use super::health::Health;
use super::rows::cluster::Cluster;
use super::rows::quorum::Quorum;
use super::rows::tiers::Tiers;
use crate::cluster::View;
use crate::cluster::probe;
use crate::failure::Failure;
use crate::remote::connect;

/// Collects all state that the broker at `HOST:PORT` exposes to clients. `given` has the TLS and
/// authentication settings.
pub fn look(bootstrap: &str, given: &Properties, timeout: Duration) -> Result<Health, Failure> {
    // Fail fast if the broker is unreachable; the admin client would retry until its timeout.
    connect(bootstrap, timeout)?;
    let mut given = given.clone();
    given.insert("bootstrap.servers".to_owned(), bootstrap.to_owned());
    for key in ["default.api.timeout.ms", "request.timeout.ms"] {
        given.insert(key.to_owned(), timeout.as_millis().to_string());
    }
    let (mut health, mut silent) = headwater_client::run(async |runtime| {
        let broker = Broker { admin: Admin::from_properties(&runtime, &given)?, bootstrap };
        broker.health().await
    })?;
    health.unreachable_address = unreachable_address(&health.nodes.view, bootstrap);
    if health.nodes.view.members.len() > 1 && health.quorum.is_some() {
        probe_brokers(&mut health, timeout);
    }
    silent.retain(|id| health.nodes.view.is_up(*id));
    health.unknown.extend(Unknown::list(silent, Vec::new()));
    Ok(health)
}

/// An advertised address, if none accepts connections although `bootstrap` does.
fn unreachable_address(view: &View, bootstrap: &str) -> Option<String> {
    const TIMEOUT: Duration = Duration::from_millis(500);

    let brokers =
        view.members.iter().filter_map(|(id, it)| Some((*id, it.broker.as_ref()?.to_string())));
    let mut brokers = Vec::from_iter(brokers);
    let is_unreachable = brokers.iter().all(|(_, address)| address != bootstrap)
        && probe::unreachable(&brokers, TIMEOUT).len() == brokers.len();
    brokers.pop().filter(|_| is_unreachable).map(|(_, address)| address)
}

/// Probes the brokers and marks unreachable ones as down, so that the status shows a failure before
/// the controller has fenced them.
fn probe_brokers(health: &mut Health, timeout: Duration) {
    let view = &mut health.nodes.view;
    let down = probe::unreachable(&probe::unconfirmed_brokers(view), timeout);
    for it in view.partitions.iter().filter(|it| down.contains(&it.leader)) {
        let index = it.name.partition.0;
        let leader = Some(it.leader);
        let isr = it.isr.clone();
        let description =
            PartitionDescription { index, leader, isr, ..PartitionDescription::default() };
        health.leaderless.partitions.push((it.name.topic.clone(), description));
    }
    for id in &down {
        view.mark_down(*id);
    }
    if view.leader.is_some() {
        health.leaderless.not_fenced = down;
    }
    let (led, offline): (Vec<_>, Vec<_>) = view.partitions.iter().partition(|it| it.leader >= 0);
    health.cluster.brokers = view.brokers().len() as u64;
    health.cluster.offline = offline.len() as u64;
    health.cluster.under_replicated =
        led.iter().filter(|it| it.isr.len() < it.replicas.len()).count() as u64;
}

fn of_metadata(metadata: &MetadataResponse) -> Health {
    let partitions = || metadata.topics.iter().flat_map(|topic| &topic.partitions);
    let behind =
        partitions().filter(|it| it.leader_id >= 0 && it.isr_nodes.len() < it.replica_nodes.len());
    let mut health = Health {
        cluster_id: metadata.cluster_id.clone().unwrap_or_default(),
        cluster: Cluster {
            brokers: metadata.brokers.len() as u64,
            fenced: None,
            topics: metadata.topics.len() as u64,
            partitions: partitions().count() as u64,
            offline: partitions().filter(|partition| partition.leader_id < 0).count() as u64,
            under_replicated: behind.count() as u64,
            offline_replicas: 0,
        },
        ..Health::default()
    };
    if metadata.brokers.is_empty() {
        health.problem("there is no broker".to_owned());
    }
    health
}

struct Broker<'a> {
    admin: Admin,
    bootstrap: &'a str,
}

impl Broker<'_> {
    /// Returns the cluster's health and the brokers that do not respond.
    async fn health(&self) -> Result<(Health, Vec<i32>), Failure> {
        let request = MetadataRequest { topics: None, ..MetadataRequest::default() };
        let metadata = self.call(&Target::Any, &request).await?.ok_or_else(|| {
            Failure(format!("{} does not serve Metadata: it is no broker", self.bootstrap))
        })?;

        let mut health = of_metadata(&metadata);
        let mut brokers = broker_ids(&metadata);
        let mut silent = if brokers.len() > 1 {
            silent_brokers(&self.admin, &brokers).await
        } else {
            Vec::new()
        };

        let own = metadata
            .brokers
            .iter()
            .find(|it| address(&it.host, it.port).to_string() == self.bootstrap);
        let own = own.map(|it| it.node_id);
        let mut directories = self.directories(&own.map_or(Target::Any, Target::Node)).await?;
        health.directories = directories.iter().map(Directory::from).collect();

        let mut view = View::of_brokers(&self.admin, &metadata).await?;
        brokers.retain(|id| !silent.contains(id));
        if self.read_integrity(&mut health, &brokers).await {
            self.read_tiers(&mut health, &brokers, &view).await;
        }

        if view.members.len() > 1 {
            brokers.retain(|id| Some(*id) != own);
            let described = self.admin.describe_log_dirs(&brokers, None).await;
            directories.extend(described.into_iter().filter_map(|(_, all)| all.ok()).flatten());
            health.cluster.fenced =
                Some(view.those(|it| !it.is_up && it.broker.is_some()).len() as u64);
            health.nodes.min_in_sync = self.min_in_sync(&metadata).await;
            health.nodes.default_min_in_sync = self.default_min_in_sync().await;
        }

        health.unknown.extend(Unknown::list(
            Vec::new(),
            hidden_topics(&self.admin, &view, &directories).await?,
        ));
        health.leaderless.partitions = self.leaderless(&view).await;

        // DescribeQuorum is sent last, because it blocks the connection while the quorum has no
        // leader.
        health.quorum = self.quorum(&mut view, &mut silent).await;
        health.nodes.view = view;
        Ok((health, silent))
    }

    /// Adds the integrity reports of the brokers that respond. Returns whether they could be read.
    async fn read_integrity(&self, health: &mut Health, brokers: &[i32]) -> bool {
        let report = match *brokers {
            // If the cluster has only one broker, do not use its advertised address, which may be
            // unreachable from here, as in a container's health check.
            [id] if health.cluster.brokers == 1 => {
                IntegrityReport::of_sole_broker(&self.admin, id).await
            }
            _ => IntegrityReport::of(&self.admin, brokers, &[]).await,
        };
        let is_read = report.is_ok();
        match report {
            Ok(report) => health.integrity.of_cluster = report,
            Err(error) => health.unknown.push(Unknown::unchecked_replicas(&error)),
        }
        is_read
    }

    async fn read_tiers(&self, health: &mut Health, brokers: &[i32], view: &View) {
        let report = match *brokers {
            [id] if health.cluster.brokers == 1 => {
                TierReport::of_sole_broker(&self.admin, id).await
            }
            _ => TierReport::of(&self.admin, brokers).await,
        };
        match report {
            Ok(report) => {
                health.unknown.extend(report.unknown());
                health.tiers = Some(Tiers { sizes: report.total(view), problems: report.problems });
            }
            Err(error) => health
                .unknown
                .push(Unknown::UncheckedTiers(error.to_string().trim_end_matches('.').to_owned())),
        }
    }

    /// The partitions without a leader, with their eligible leader replicas, which the Metadata
    /// response lacks.
    async fn leaderless(&self, view: &View) -> Vec<(String, PartitionDescription)> {
        let mut topics: Vec<String> = view
            .partitions
            .iter()
            .filter(|it| it.leader < 0)
            .map(|it| it.name.topic.clone())
            .collect();
        topics.dedup();
        if topics.is_empty() {
            return Vec::new();
        }
        let described = self.admin.describe_topics(&topics).await.unwrap_or_default();
        let partitions = described.into_iter().flat_map(|(topic, description)| {
            description
                .map(|it| it.partitions)
                .unwrap_or_default()
                .into_iter()
                .map(move |it| (topic.clone(), it))
        });
        partitions.filter(|(_, it)| it.leader.is_none()).collect()
    }

    /// The quorum's state. `None` if the cluster has no KRaft quorum, or the user may not describe
    /// it.
    async fn quorum(&self, view: &mut View, silent: &mut Vec<i32>) -> Option<Quorum> {
        match self.admin.describe_quorum().await {
            Ok((quorum, response)) => {
                view.add_quorum(&quorum, &response);
                // Count a broker that fetches the metadata log as running, even if its advertised
                // address is unreachable from here, as in a container's health check.
                silent.retain(|id| !fetches_metadata(&quorum, *id));
                let leader = quorum.leader_id.into();
                let epoch = quorum.leader_epoch.into();
                Some(Quorum {
                    leader,
                    epoch,
                    high_watermark: quorum.high_watermark,
                    is_active: true,
                })
            }
            Err(error) => (error.kind() == ErrorKind::Timeout).then_some(Quorum {
                leader: -1,
                epoch: -1,
                high_watermark: -1,
                is_active: false,
            }),
        }
    }

    async fn min_in_sync(&self, metadata: &MetadataResponse) -> BTreeMap<String, usize> {
        let topics = metadata.topics.iter().filter_map(|topic| topic.name.as_deref());
        let asked = topics.map(|name| {
            (
                ConfigResource::new(ResourceType::Topic, name),
                Some(vec!["min.insync.replicas".to_owned()]),
            )
        });
        let described =
            self.admin.describe_configs(asked.collect(), false, false).await.into_iter();
        described
            .filter_map(|(topic, keys)| Some((topic.name, keys.ok()?.pop()?.value?.parse().ok()?)))
            .collect()
    }

    /// The cluster-wide `min.insync.replicas`, if `headwater start` or `cluster grow` manages the
    /// replication defaults.
    async fn default_min_in_sync(&self) -> Option<usize> {
        let asked = (ConfigResource::new(ResourceType::Broker, ""), None);
        let settings =
            self.admin.describe_configs(vec![asked], false, false).await.pop()?.1.ok()?;
        let value =
            |name: &str| settings.iter().find(|it| it.name == name)?.value.as_ref()?.parse().ok();
        value("offsets.topic.replication.factor").and(value("min.insync.replicas").or(Some(1)))
    }

    async fn directories(&self, broker: &Target) -> Result<Vec<DescribeLogDirsResult>, Failure> {
        let answer = self.call(broker, &DescribeLogDirsRequest { topics: None }).await?;
        Ok(answer.map(|answer| answer.results).unwrap_or_default())
    }

    /// Sends a request. Returns `None` if the broker does not support the API.
    async fn call<R: Request>(
        &self,
        broker: &Target,
        request: &R,
    ) -> Result<Option<R::Response>, Failure> {
        match self.admin.call(broker, request).await {
            Ok(answer) => Ok(Some(answer)),
            Err(error) if error.kind() == ErrorKind::UnsupportedVersion => Ok(None),
            Err(error) => Err(Failure(format!("{} does not respond: {error:#}", self.bootstrap))),
        }
    }
}
