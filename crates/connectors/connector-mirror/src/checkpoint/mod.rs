//! `MirrorCheckpointConnector`. Its single task discovers consumer groups itself, so a new group
//! needs no task reconfiguration or restart.

pub(crate) mod locator;
pub(crate) mod store;
mod task;

use std::collections::BTreeMap;

use headwater_client::TopicPartition;
use headwater_client::admin::CommittedOffset;
use headwater_client::shared::{GroupListing, SharedAdmin};
use headwater_connect_data::{ConfigDef, Named};
use headwater_connector_api::{
    Connector, Context, Problem, Properties, Result, SourceConnector, SourceOffsets, SourceTask,
    async_trait,
};

use crate::cluster::Cluster;
use crate::flow::Flow;
use crate::settings::{self, CheckpointConfig, GroupFilter};

const CLUSTERS: [Cluster; 2] = [Cluster::Source, Cluster::Target];

/// Translates the offsets of consumer groups from the source to the target.
pub struct MirrorCheckpoint;

pub(crate) fn flow(properties: &Properties, context: &Context) -> Result<Flow> {
    Ok(Flow::new(&CheckpointConfig::declaration().parse(properties)?.flow, context))
}

/// A cluster's groups that the settings select.
pub(crate) async fn list_groups(
    filter: &GroupFilter,
    (cluster, admin): (Cluster, &SharedAdmin),
) -> Result<Vec<GroupListing>> {
    let mut groups = admin.list_groups().await.map_err(|error| cluster.error(error))?;
    groups.retain(|group| filter.accepts(&group.id));
    groups.sort_by(|left, right| left.id.cmp(&right.id));
    Ok(groups)
}

pub(crate) fn has_members(group: &GroupListing) -> bool {
    !matches!(group.state.as_str(), "Empty" | "Dead" | "")
}

pub(crate) fn is_share_group(group: &GroupListing) -> bool {
    group.kind.eq_ignore_ascii_case("share")
}

/// Says what it means that the share groups among `groups` are not mirrored, if there are any.
pub(crate) fn share_groups_note(groups: &[GroupListing]) -> Option<String> {
    let ids =
        Vec::from_iter(groups.iter().filter(|it| is_share_group(it)).map(|it| it.id.as_str()));
    let subject = match ids.len() {
        0 => return None,
        1 => "1 share group is".to_owned(),
        count => format!("{count} share groups are"),
    };
    Some(format!(
        "{subject} not mirrored: {}. In the target, a share group starts at its \
         share.auto.offset.reset, and so repeats processed records or skips others. \
         Let it reach lag 0, and run `kafka-share-groups --reset-offsets --to-latest --execute` for \
         it in the target before the producers switch. Or use `headwater mirror --exact`.",
        ids.join(", ")
    ))
}

/// What to do if an open transaction is committing one of a group's offsets.
#[derive(Clone, Copy)]
pub(crate) enum PendingOffsets {
    /// Ignore the open transaction and read the group's last committed offset, because a running
    /// exactly-once application often has a pending offset commit.
    Ignore,
    /// Fail the group's offset lookup with a retriable error while a transaction has a pending
    /// offset commit.
    Fail,
}

pub(crate) async fn group_offsets(
    flow: &Flow,
    (cluster, admin): (Cluster, &SharedAdmin),
    group: &str,
    pending: PendingOffsets,
) -> Result<BTreeMap<TopicPartition, CommittedOffset>> {
    let outcome = match pending {
        PendingOffsets::Ignore => admin.last_committed_offsets(group).await,
        PendingOffsets::Fail => admin.list_group_offsets(group).await,
    };
    let offsets =
        flow.tolerate(cluster, &format!("Cannot read the offsets of group {group}"), outcome)?;
    Ok(offsets.into_iter().flatten().filter(|(_, committed)| committed.offset >= 0).collect())
}

#[async_trait]
impl Connector for MirrorCheckpoint {
    fn class(&self) -> &'static str {
        "org.apache.kafka.connect.mirror.MirrorCheckpointConnector"
    }

    fn task_class(&self) -> &'static str {
        "org.apache.kafka.connect.mirror.MirrorCheckpointTask"
    }

    fn passes_on(&self, setting: &str) -> bool {
        settings::is_client_setting(setting)
    }

    fn config_def(&self) -> ConfigDef {
        CheckpointConfig::declaration().config_def()
    }

    fn default_converter(&self) -> Option<&'static str> {
        Some(settings::BYTES_CONVERTER)
    }

    fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        let mut problems = Vec::new();
        if let Ok(config) = CheckpointConfig::declaration().parse(properties)
            && config.flow.is_enabled
        {
            let required = [&config.emission.is_enabled, &config.flow.topics.emits_syncs];
            problems.extend(required.into_iter().filter(|it| !it.value).map(
                |Named { name, .. }| {
                    Problem::error(
                        name,
                        format!("MirrorCheckpointConnector cannot run with {name}=false."),
                    )
                },
            ));
        }
        problems.extend(Flow::validate(flow(properties, context), &CLUSTERS));
        problems
    }

    async fn check(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        Flow::check(flow(properties, context), &CLUSTERS).await
    }

    async fn task_configs(
        &self,
        properties: &Properties,
        _: usize,
        _: &Context,
    ) -> Result<Vec<Properties>> {
        let config = CheckpointConfig::declaration().parse(properties)?;
        let interval = config.emission.interval().filter(|_| config.flow.is_enabled);
        Ok(Vec::from_iter(interval.map(|_| Properties::new())))
    }
}

#[async_trait]
impl SourceConnector for MirrorCheckpoint {
    async fn start(
        &self,
        properties: &Properties,
        _: &SourceOffsets,
        context: Context,
    ) -> Result<Box<dyn SourceTask>> {
        let config = CheckpointConfig::declaration().parse(properties)?;
        Ok(Box::new(task::CheckpointTask::start(config, &context).await?))
    }
}
