//! Cluster migration with `headwater mirror`: the settings of its source and checkpoint connectors,
//! and the status that shows when consumers can switch to the target cluster.

mod groups;
mod monitor;
mod omissions;
mod settings;
mod verify;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use headwater_client::config::properties;
use headwater_connector_api::{
    ConnectError, Connector as _, Context, FileAccess, Properties, Result,
};

pub use self::monitor::Monitor;
pub use self::settings::apply_settings;
pub use self::verify::verify;
use crate::checkpoint;
use crate::cluster::Cluster;
use crate::flow::Flow;
use crate::settings::{CheckpointConfig, GroupFilter, MIGRATION, Policy, SOURCE_DEFAULTS};
use crate::source::limits::MAX_REQUEST_SIZE;
use crate::source::processes;
use crate::source::topics::Topic;
use crate::{MirrorCheckpoint, MirrorSource};

/// How long the command waits for each cluster at its start.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(20);
/// The prefix of the consumer groups of sink connectors.
const SINK_GROUP_PREFIX: &str = "connect-";

/// The clusters and settings that the user has passed to `headwater mirror`.
pub struct Request {
    /// The client properties of the source.
    pub source: Properties,
    /// The client properties of the target.
    pub target: Properties,
    /// Connector settings, which take precedence over the command's defaults.
    pub settings: Properties,
}

impl Request {
    /// Whether the user has decided which groups of sink connectors are mirrored, by naming them or
    /// by replacing the default exclusions.
    #[must_use]
    pub fn selects_sink_groups(&self) -> bool {
        // A pattern such as `connect.*` names them without the hyphen.
        let word = SINK_GROUP_PREFIX.trim_end_matches('-');
        self.settings.contains_key("groups.exclude")
            || self.settings.get("groups").is_some_and(|it| it.contains(word))
    }

    /// Builds the configurations of the mirror's source connector and checkpoint connector. This
    /// call connects to both clusters.
    ///
    /// # Errors
    /// A setting is invalid, or a cluster does not respond or refuses the credentials.
    pub async fn connectors(&self) -> Result<[Properties; 2]> {
        let mut shared = properties([
            ("source.cluster.alias", "source"),
            ("replication.policy.class", Policy::Identity.to_string().as_str()),
            ("source.consumer.isolation.level", "read_committed"),
            // Offset syncs are stored in the target cluster, so that the source cluster is only
            // read.
            ("offset-syncs.topic.location", "target"),
            ("heartbeats.replication.enabled", "false"),
            ("replication.factor", "-1"),
            // Copy the source's defaults for these settings, because different target defaults
            // could delete or reject records.
            (SOURCE_DEFAULTS, "cleanup.policy,retention.ms,retention.bytes,max.message.bytes"),
            (MAX_REQUEST_SIZE, "16777216"),
            (MIGRATION, "true"),
            // Do not exclude `connect-*` groups, because in a migration the sink connectors move to
            // the target too.
            ("groups.exclude", "console-consumer-.*,__.*"),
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
                client
                    .iter()
                    .map(|(name, value)| (format!("{cluster}.cluster.{name}"), value.clone())),
            );
        }
        shared.extend(self.settings.clone());

        let flow = checkpoint::flow(&shared, &context())?;
        let source_id = flow.cluster_id(Cluster::Source, Some(CONNECT_TIMEOUT)).await?;
        flow.cluster_id(Cluster::Target, Some(CONNECT_TIMEOUT)).await?;

        if !self.settings.contains_key("source.cluster.alias") {
            shared.insert("source.cluster.alias".to_owned(), processes::default_alias(&source_id));
        }

        let name = shared
            .remove("name")
            .unwrap_or_else(|| processes::default_name(&shared["source.cluster.alias"]));
        Ok([
            (name.clone(), MirrorSource.class()),
            (format!("{name}-groups"), MirrorCheckpoint.class()),
        ]
        .map(|(name, class)| {
            let mut connector = shared.clone();
            connector.extend(properties([("name", name.as_str()), ("connector.class", class)]));
            connector
        }))
    }
}

/// The topics and groups that a mirror's settings select.
pub struct Selection {
    flow: Flow,
    groups: GroupFilter,
}

impl Selection {
    /// Parses the topic and group selection from the settings of the mirror's source or checkpoint
    /// connector.
    ///
    /// # Errors
    /// A setting is invalid, or the source does not respond.
    pub async fn new(connector: &Properties) -> Result<Self> {
        let config = CheckpointConfig::declaration().parse(connector)?;
        let flow = Flow::new(&config.flow, &context());
        flow.find_service_topics(&flow.admin(Cluster::Source)?).await?;
        Ok(Self { groups: config.groups, flow })
    }

    /// Whether the topic is mirrored.
    #[must_use]
    pub fn has_topic(&self, name: &str) -> bool {
        self.flow.mirrors(name)
    }

    /// Whether the group is mirrored.
    #[must_use]
    pub fn has_group(&self, id: &str) -> bool {
        self.groups.accepts(id)
    }
}

fn context() -> Context {
    Context::new("headwater-mirror", 0, FileAccess::Unrestricted)
}

/// Turns the first warning into an error. A warning means that a topic or group could not be read,
/// so the result would be incomplete.
fn fail_on_warning(flow: &Flow) -> Result<()> {
    flow.context
        .report()
        .warnings
        .into_iter()
        .next()
        .map_or(Ok(()), |warning| Err(ConnectError::fatal(warning)))
}

/// A consumer group's progress in migrating to the target cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GroupState {
    /// The group has members in the source cluster.
    Active,
    /// The group has no members, and its last offsets are not in the target cluster yet.
    Waiting,
    /// The group's consumers can start in the target cluster.
    Ready,
    /// The consumer group has moved: it has members in the target cluster and none in the source
    /// cluster.
    Switched,
}

/// The state of a mirror at one moment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// The number of source topics that are selected for mirroring.
    pub topics: usize,
    /// The number of partitions of the selected topics.
    pub partitions: usize,
    /// The number of offsets in the source, including transaction markers and compacted records.
    pub total: i64,
    /// The number of source offsets that are not mirrored yet.
    pub lag: i64,
    /// Whether the target has all records that the source had at the previous check.
    pub is_caught_up: bool,
    /// The state of each group that has offsets in the selected topics.
    pub groups: BTreeMap<String, GroupState>,
}

impl Progress {
    /// Whether clients can switch to the target cluster: at least one topic is mirrored, mirroring
    /// has caught up, and every group's final offsets are in the target.
    #[must_use]
    pub fn can_switch(&self) -> bool {
        self.can_switch_except_running_sinks() && self.running_sinks().next().is_none()
    }

    fn can_switch_except_running_sinks(&self) -> bool {
        self.topics > 0
            && self.is_caught_up
            && self.groups.iter().all(|(group, state)| {
                matches!(state, GroupState::Ready | GroupState::Switched)
                    || is_running_sink(group, *state)
            })
    }

    /// The groups of the sink connectors that still run in the source cluster.
    pub fn running_sinks(&self) -> impl Iterator<Item = &String> {
        self.groups
            .iter()
            .filter(|(group, state)| is_running_sink(group, **state))
            .map(|(group, _)| group)
    }
}

fn is_running_sink(group: &str, state: GroupState) -> bool {
    state == GroupState::Active && group.starts_with(SINK_GROUP_PREFIX)
}

/// The progress of a migration, with messages about failures, differences between the clusters, and
/// groups that are not mirrored.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Status {
    /// The topic and offset counts, and the state of each group.
    pub progress: Progress,
    /// Partitions that the mirror has stopped copying.
    pub failures: BTreeSet<String>,
    /// Messages about differences between the clusters: records that are missing or extra in the
    /// target, and consumer groups that would skip records there.
    pub differences: BTreeSet<String>,
    /// Findings that do not prevent consumers from switching clusters.
    pub notes: BTreeSet<String>,
    /// The groups whose offsets are not migrated: share groups, and groups that the settings
    /// exclude.
    pub omitted_groups: BTreeSet<String>,
    /// The consumer groups whose switch to the target cluster is blocked only by the entries in
    /// `differences`.
    differing_groups: BTreeSet<String>,
    /// Whether every mirrored partition has either caught up with the source cluster or failed.
    is_settled: bool,
    /// Whether the other consumers may switch while sink connectors run in the source cluster.
    ignores_running_sinks: bool,
}

impl Status {
    /// Whether clients can switch to the target cluster: it has all of the source's records, and
    /// every consumer group would resume at the correct record.
    #[must_use]
    pub fn can_switch(&self) -> bool {
        let is_ready = match self.ignores_running_sinks {
            true => self.progress.can_switch_except_running_sinks(),
            false => self.progress.can_switch(),
        };
        is_ready && self.differences.is_empty()
    }

    /// Lets the other consumers switch while sink connectors run in the source cluster, and adds a
    /// note about each of those connectors.
    pub fn ignore_running_sinks(&mut self) {
        self.ignores_running_sinks = true;
        self.notes.extend(self.progress.running_sinks().map(|group| {
            format!(
                "Group {group} belongs to a running sink connector, so the command does not wait \
                 for it. To move the connector, stop it and repeat the command, or add \
                 --wait-for-sinks."
            )
        }));
    }

    /// Whether the mirror has copied all that it can, but failures or differences remain that the
    /// user must resolve before consumers switch to the target cluster.
    #[must_use]
    pub fn is_blocked(&self) -> bool {
        self.is_settled && !(self.failures.is_empty() && self.differences.is_empty())
    }

    /// Accepts the differences between the source and target clusters: reports them only as notes,
    /// and marks the differing groups as ready.
    pub fn accept_differences(&mut self) {
        self.notes.append(&mut self.differences);
        let groups = std::mem::take(&mut self.differing_groups);
        self.progress.groups.extend(groups.into_iter().map(|group| (group, GroupState::Ready)));
    }
}

/// The result of [`verify`] or [`apply_settings`]: messages for the user about matches and
/// differences between the two clusters.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Outcome {
    /// Messages about data or settings that match in both clusters, or were changed.
    pub results: Vec<String>,
    /// Messages about the remaining differences between the clusters.
    pub failures: Vec<String>,
}

impl Outcome {
    /// Creates an outcome with a failure for each topic that is missing in the target cluster or
    /// has a different partition count there.
    fn for_topics(
        flow: &Flow,
        topics: &BTreeMap<String, Topic>,
        copies: &BTreeMap<String, Topic>,
    ) -> Self {
        let mut failures = Vec::from_iter(
            topics.values().filter_map(|topic| partition_mismatch(flow, topic, copies)),
        );
        if topics.is_empty() {
            failures.push("No topic of the source matches.".to_owned());
        }
        Self { results: Vec::new(), failures }
    }
}

fn partition_mismatch(
    flow: &Flow,
    topic: &Topic,
    copies: &BTreeMap<String, Topic>,
) -> Option<String> {
    let Topic { name, partition_count, .. } = topic;
    match copies.get(&flow.naming.remote(name)).map(|copy| copy.partition_count) {
        None => Some(format!("Topic {name} has no copy in the target.")),
        Some(count) if count == *partition_count => None,
        Some(count) => Some(format!(
            "The partition count of {name} is {partition_count} in the source and {count} in the \
             target."
        )),
    }
}
