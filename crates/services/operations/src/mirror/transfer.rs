//! Describes a switch-over to the [planner](crate::planner).

use std::collections::{BTreeMap, BTreeSet};

use headwater_client::admin::AclBinding;

use super::groups::MirroredGroup;
use super::{Clusters, Mirror};
use crate::error::{Error, Result};
use crate::inventory::partition;
use crate::planner::acls::Resources;
use crate::planner::groups::is_changelog;
use crate::planner::schemas::not_compared;
use crate::planner::{self, Change, Operation, Transfer, TransferredTopic};
use crate::registry::{Registry, SCHEMAS_TOPIC};

impl Mirror<'_> {
    /// Of the source's ACLs, those that are copied.
    pub(super) fn select_acls(
        &self,
        mut acls: Vec<AclBinding>,
        groups: &[MirroredGroup],
    ) -> Vec<AclBinding> {
        let schemas = self.schemas.as_ref().map(|_| SCHEMAS_TOPIC);
        let resources = Resources {
            topics: self.topics.keys().map(String::as_str).chain(schemas).collect(),
            groups: groups.iter().map(|it| it.group.id.as_str()).collect(),
        };
        acls.retain(|acl| !self.options.is_partial || resources.need(acl));
        acls
    }

    pub(super) async fn plan_change(
        &self,
        groups: &[MirroredGroup],
        acls: Vec<AclBinding>,
    ) -> Result<Change> {
        let Clusters { runtime, source, target, .. } = &self.clusters;
        let pending = self.topics.iter().filter(|(_, it)| !it.is_promoted && it.failure.is_none());
        let topics = BTreeMap::from_iter(pending.map(|(name, topic)| {
            let ends = (0..topic.partition_count as i32)
                .map(|index| self.partitions[&partition(name, index)].source.end);
            (
                name.as_str(),
                TransferredTopic { settings: &topic.saved.settings, end_offsets: ends.collect() },
            )
        }));

        let mut unread = None;
        let mut schemas = None;
        if !topics.is_empty() && !(self.options.has_topic)(SCHEMAS_TOPIC) {
            match Registry::of_cluster(runtime, source).await {
                Err(Error::Client(error)) if !error.retriable() => {
                    unread = Some(not_compared("source", &error));
                }
                registry => schemas = registry?,
            }
        }

        let lag = |group: &MirroredGroup| {
            let offsets = group.source.offsets.iter();
            offsets.map(|(name, it)| self.partitions[name].source.end - it.offset).sum()
        };
        let changelogs = self.omitted_topics.iter().filter(|name| is_changelog(name));
        let transfer = Transfer {
            operation: Operation::SwitchOver,
            topics,
            groups: groups.iter().map(|it| (it.group.clone(), lag(it))).collect(),
            changelogs: changelogs.map(|name| (name.as_str(), Vec::new())).collect(),
            is_same_cluster: false,
            possibly_deleted_acls: self.acls_of_earlier_switches(&acls),
            acls,
            schemas,
        };

        let mut change = planner::plan(runtime, target, &transfer, self.options.choices).await?;
        change.notes.extend(unread);
        Ok(change)
    }

    /// The ACLs that an earlier switch-over has created, unless it was interrupted.
    fn acls_of_earlier_switches(&self, acls: &[AclBinding]) -> BTreeSet<AclBinding> {
        let promoted =
            self.topics.iter().filter(|(_, it)| it.is_promoted && it.has_promotion_offsets());
        let switched = Resources {
            topics: promoted.map(|(name, _)| name.as_str()).collect(),
            groups: BTreeSet::new(),
        };
        let is_repeated = !self.topics.is_empty() && switched.topics.len() == self.topics.len();
        acls.iter().filter(|acl| is_repeated || switched.need(acl)).cloned().collect()
    }
}
