//! `headwater mirror`: the settings of its two connectors, and the state that tells when consumers can switch.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_client::TopicPartition;
use headwater_client::admin::OffsetSpec;
use headwater_client::config::properties;
use headwater_client::shared::GroupListing;
use headwater_connector_api::{
    ConnectError, Connector as _, Context, FileAccess, Properties, Result, SourceOffsets,
};

use crate::checkpoint::store::{Checkpoints, Syncs};
use crate::checkpoint::{self, PendingOffsets, group_offsets, list_groups, remote_partition};
use crate::flow::{Cluster, Flow};
use crate::naming::IDENTITY_POLICY;
use crate::settings::SOURCE_DEFAULTS;
use crate::source::topics::{self, Admins};
use crate::source::{next_offset, source_partition};
use crate::{MirrorCheckpoint, MirrorSource};

/// How long the command waits for each cluster at its start.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(20);
const LOOK_INTERVAL: Duration = Duration::from_millis(500);

/// What the user has asked for.
pub struct Request {
    /// The client properties of the source.
    pub source: Properties,
    /// The client properties of the target.
    pub target: Properties,
    /// Connector settings, which take precedence over the command's defaults.
    pub settings: Properties,
}

impl Request {
    /// The settings of the source connector and of the checkpoint connector. It connects to both clusters.
    ///
    /// # Errors
    /// A setting is invalid, or a cluster does not respond or refuses the credentials.
    pub async fn connectors(&self) -> Result<[Properties; 2]> {
        let mut shared = properties([
            ("source.cluster.alias", "source"),
            ("replication.policy.class", IDENTITY_POLICY),
            ("source.consumer.isolation.level", "read_committed"),
            // So that the source is only read.
            ("offset-syncs.topic.location", "target"),
            ("heartbeats.replication.enabled", "false"),
            ("replication.factor", "-1"),
            // Other defaults in the target would delete or refuse records.
            (SOURCE_DEFAULTS, "cleanup.policy,retention.ms,retention.bytes,max.message.bytes"),
            ("producer.override.max.request.size", "16777216"),
            ("sync.topic.acls.enabled", "false"),
            ("sync.group.offsets.enabled", "true"),
            ("refresh.topics.interval.seconds", "5"),
            ("sync.topic.configs.interval.seconds", "30"),
            ("refresh.groups.interval.seconds", "1"),
            ("emit.checkpoints.interval.seconds", "1"),
            ("sync.group.offsets.interval.seconds", "1"),
        ]);
        for (cluster, client) in [("source", &self.source), ("target", &self.target)] {
            shared.extend(
                client.iter().map(|(name, value)| (format!("{cluster}.cluster.{name}"), value.clone())),
            );
        }
        shared.extend(self.settings.clone());
        let flow = checkpoint::flow(&shared, &context())?;
        let source_id = flow.cluster_id(Cluster::Source, Some(CONNECT_TIMEOUT)).await?;
        flow.cluster_id(Cluster::Target, Some(CONNECT_TIMEOUT)).await?;
        if !self.settings.contains_key("source.cluster.alias") {
            // Offsets are stored under the alias, so it must differ between sources and not depend on an address.
            let id = source_id.replace(|it: char| !it.is_ascii_alphanumeric() && it != '_', "-");
            shared.insert("source.cluster.alias".to_owned(), format!("cluster-{id}"));
        }
        let name =
            shared.remove("name").unwrap_or_else(|| format!("mirror-{}", shared["source.cluster.alias"]));
        Ok([(name.clone(), MirrorSource.class()), (format!("{name}-groups"), MirrorCheckpoint.class())].map(
            |(name, class)| {
                let mut connector = shared.clone();
                connector.extend(properties([("name", name.as_str()), ("connector.class", class)]));
                connector
            },
        ))
    }
}

fn context() -> Context {
    Context::new("headwater-mirror", 0, FileAccess::Unrestricted)
}

/// How far a consumer group is on its way to the target.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GroupState {
    /// It has members in the source.
    Active,
    /// It has no members, and its last offsets are not in the target yet.
    Waiting,
    /// Its consumers can start in the target.
    Ready,
    /// It has members in the target, and none in the source.
    Switched,
}

/// The state of a mirror at one moment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// The topics that the settings select.
    pub topics: usize,
    /// Their partitions.
    pub partitions: usize,
    /// The offsets that the source has. Markers and compacted records count too.
    pub total: i64,
    /// Those of them that are not mirrored yet.
    pub lag: i64,
    /// Whether the target has all that the source had at the previous look.
    pub is_caught_up: bool,
    /// The groups with offsets in those topics.
    pub groups: BTreeMap<String, GroupState>,
}

impl Progress {
    /// Whether the mirror has topics, has caught up, and every group's final offsets are in the target.
    #[must_use]
    pub fn can_switch(&self) -> bool {
        self.topics > 0
            && self.is_caught_up
            && self.groups.values().all(|state| matches!(state, GroupState::Ready | GroupState::Switched))
    }
}

/// Compares the two clusters.
pub struct Monitor {
    flow: Flow,
    admins: Admins,
    syncs: Syncs,
    checkpoints: Checkpoints,
    /// The source's end offsets at the previous look. While producers write, a mirror never reaches the current ones.
    previous_ends: BTreeMap<TopicPartition, i64>,
}

impl Monitor {
    async fn open(connector: &Properties) -> Result<Self> {
        let flow = checkpoint::flow(connector, &context())?;
        let admins = Admins::new(&flow)?;
        if flow.naming.is_identity {
            admins.refuse_same_cluster().await?;
        }
        let (syncs, checkpoints) = (Syncs::open(&flow).await?, Checkpoints::open(&flow).await?);
        Ok(Self { flow, admins, syncs, checkpoints, previous_ends: BTreeMap::new() })
    }

    /// Reports the progress or an outage twice a second, until `report` returns false. `stored` reads the committed offsets of the
    /// source connector. `connector` has the settings of either connector.
    ///
    /// # Errors
    /// Any error but an outage, such as a topic or group that cannot be read.
    pub async fn watch(
        connector: &Properties,
        stored: impl AsyncFn() -> Result<SourceOffsets>,
        mut report: impl FnMut(Result<Progress>) -> bool,
    ) -> Result<()> {
        let mut opened = None;
        loop {
            let look = async {
                let monitor = match &mut opened {
                    Some(monitor) => monitor,
                    empty => empty.insert(Self::open(connector).await?),
                };
                monitor.progress(&stored().await?).await
            };
            match look.await {
                Err(error) if !error.is_retriable() => return Err(error),
                outcome => {
                    if !report(outcome) {
                        return Ok(());
                    }
                }
            }
            tokio::time::sleep(LOOK_INTERVAL).await;
        }
    }

    async fn progress(&mut self, stored: &SourceOffsets) -> Result<Progress> {
        let (flow, source) = (&self.flow, self.admins.of(Cluster::Source));
        let topics = topics::list(flow, source, |name| flow.mirrors(name)).await?;
        let copies = topics::list(flow, self.admins.of(Cluster::Target), |_| true).await?;
        let is_created = |it: &topics::Topic| {
            copies
                .get(&flow.naming.remote(&it.name))
                .is_some_and(|copy| copy.partition_count >= it.partition_count)
        };
        let partitions = Vec::from_iter(topics.values().flat_map(topics::Topic::partitions));
        let firsts = flow.list_offsets(source, partitions.clone(), OffsetSpec::Earliest).await?;
        let ends = flow.list_offsets(source, partitions.clone(), OffsetSpec::Latest).await?;
        let is_caught_up = topics.values().all(is_created) && ends.len() == partitions.len();
        let mut progress = Progress {
            topics: topics.len(),
            partitions: partitions.len(),
            is_caught_up,
            ..Progress::default()
        };
        // The offset up to which a group's offset has its final translation.
        let mut translatable = BTreeMap::new();
        for (partition, &end) in &ends {
            let first = firsts.get(partition).copied().unwrap_or(0).min(end);
            let next = stored
                .get(&source_partition(flow, partition))
                .and_then(|it| next_offset(it, topics[&partition.topic].id));
            let next = next.unwrap_or(first).clamp(first, end);
            progress.total += end - first;
            progress.lag += end - next;
            progress.is_caught_up &=
                next >= self.previous_ends.get(partition).map_or(end, |previous| end.min(*previous));
            translatable.insert(partition.clone(), if next == end { i64::MAX } else { next });
        }
        self.previous_ends = ends;
        progress.groups = self.groups(&translatable).await?;
        // What could not be read is missing above, so the result would claim too much.
        match self.flow.context.report().warnings.into_iter().next() {
            Some(warning) => Err(ConnectError::fatal(warning)),
            None => Ok(progress),
        }
    }

    async fn groups(
        &self,
        translatable: &BTreeMap<TopicPartition, i64>,
    ) -> Result<BTreeMap<String, GroupState>> {
        let (flow, source, target) =
            (&self.flow, self.admins.of(Cluster::Source), self.admins.of(Cluster::Target));
        let has_members = |group: &GroupListing| !matches!(group.state.as_str(), "Empty" | "Dead" | "");
        self.syncs.refresh().await?;
        let (in_target, mut states) = (list_groups(flow, target).await?, BTreeMap::new());
        for group in list_groups(flow, source).await? {
            // A stopped group is not ready before its last transaction has ended.
            let pending = if has_members(&group) { PendingOffsets::Ignore } else { PendingOffsets::Fail };
            let mut offsets = group_offsets(flow, source, &group.id, pending).await?;
            offsets.retain(|partition, _| translatable.contains_key(partition));
            let state = if offsets.is_empty() {
                continue;
            } else if has_members(&group) {
                GroupState::Active
            } else if in_target.iter().any(|it| it.id == group.id && has_members(it)) {
                GroupState::Switched
            } else {
                let committed = group_offsets(flow, target, &group.id, PendingOffsets::Fail).await?;
                let checkpoints = self.checkpoints.state();
                let is_final = offsets.iter().all(|(partition, upstream)| {
                    let key = (group.id.clone(), remote_partition(flow, partition));
                    checkpoints.get(&key).zip(committed.get(&key.1)).is_some_and(|(checkpoint, committed)| {
                        upstream.offset <= translatable[partition]
                            && checkpoint.upstream == upstream.offset
                            && Some(checkpoint.downstream) >= self.syncs.translate(partition, upstream.offset)
                            && committed.offset >= checkpoint.downstream
                    })
                });
                if is_final { GroupState::Ready } else { GroupState::Waiting }
            };
            states.insert(group.id, state);
        }
        Ok(states)
    }
}
