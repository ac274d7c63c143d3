//! Describes a switch-over to the [planner](crate::planner).

use std::collections::{BTreeMap, BTreeSet};

use headwater_client::Uuid;
use headwater_client::admin::{AclBinding, IsolationLevel, OffsetSpec};

use super::groups::MirroredGroup;
use super::{Clusters, Mirror};
use crate::error::{Error, Result, all};
use crate::groups::Group;
use crate::inventory::{offsets, partition};
use crate::partition_log::PartitionLog;
use crate::planner::acls::Resources;
use crate::planner::groups::{owner, repartition_reader};
use crate::planner::schemas::not_compared;
use crate::planner::{self, Backlog, Change, Lag, Operation, Original, Transfer, TransferredTopic};
use crate::registry::{Registry, SCHEMAS_TOPIC};

/// Up to this lag, a partition is read to see whether the lag consists only of transaction markers
/// and aborted records.
const MAX_INSPECTED_LAG: i64 = 10_000;

impl Mirror<'_> {
    /// Of the source's ACLs, those that are copied, and the wider ALLOWs that are left out.
    pub(super) fn select_acls(
        &self,
        mut acls: Vec<AclBinding>,
        groups: &[MirroredGroup],
    ) -> (Vec<AclBinding>, Vec<AclBinding>) {
        let schemas = self.schemas.as_ref().map(|_| SCHEMAS_TOPIC);
        let resources = Resources {
            topics: self.topics.keys().map(String::as_str).chain(schemas).collect(),
            groups: groups.iter().map(|it| it.group.id.as_str()).collect(),
        };
        if !self.options.is_partial {
            return (acls, Vec::new());
        }

        let wider_allows = acls.iter().filter(|acl| resources.leave_out(acl)).cloned().collect();
        acls.retain(|acl| resources.need(acl));
        (acls, wider_allows)
    }

    pub(super) async fn plan_change(
        &self,
        groups: &[MirroredGroup],
        acls: Vec<AclBinding>,
        wider_allows: Vec<AclBinding>,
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

        let mut unread = Vec::new();
        let mut schemas = None;
        if !topics.is_empty() && !(self.options.has_topic)(SCHEMAS_TOPIC) {
            match Registry::of_cluster(runtime, source).await {
                Err(Error::Client(error)) if !error.retriable() => {
                    unread.push(not_compared("source", &error));
                }
                registry => schemas = registry?,
            }
        }

        let lag = |group: &MirroredGroup| {
            let offsets = group.source.offsets.iter();
            let offsets = offsets.map(|(name, it)| self.partitions[name].source.end - it.offset);
            Lag { offsets: offsets.sum(), ..Lag::default() }
        };
        let groups = BTreeMap::from_iter(groups.iter().map(|it| (it.group.clone(), lag(it))));

        let mut backlogs = Vec::new();
        for topic in &self.omitted_topics {
            let Some(group) = repartition_reader(topic, &groups) else { continue };
            match self.backlog(group, topic).await {
                Ok(backlog) => backlogs.extend(backlog),
                Err(error) => unread.push(format!(
                    "Group {} may have unprocessed records in {topic}, which is not selected and \
                     could not be read: {error}",
                    group.id
                )),
            }
        }

        let mut changelogs = BTreeMap::new();
        for topic in self.omitted_topics.iter().filter(|name| owner(name, &groups).is_some()) {
            let original = self.original(topic).await.unwrap_or_else(|error| {
                unread.push(format!("{topic} is not selected, and could not be read: {error}"));
                Original { id: Uuid::ZERO, end_offsets: Vec::new() }
            });
            changelogs.insert(topic.as_str(), original);
        }

        let transfer = Transfer {
            operation: Operation::SwitchOver,
            topics,
            groups,
            known_groups: None,
            backlogs,
            changelogs,
            is_same_cluster: false,
            possibly_deleted_acls: self.acls_of_earlier_switches(&acls),
            acls,
            wider_allows,
            schemas,
        };

        let mut change = planner::plan(runtime, target, &transfer, self.options.choices).await?;
        change.notes.extend(unread);
        Ok(change)
    }

    /// The id and the end offsets of one of the source's topics that is not selected.
    async fn original(&self, topic: &str) -> Result<Original> {
        let source = &self.clusters.source;
        let described = all(source.describe_topics(&[topic.to_owned()]).await?)?;
        let id = described.first().map_or(Uuid::ZERO, |(_, it)| it.id);
        let partitions = described.iter().flat_map(|(_, it)| &it.partitions);
        let partitions = Vec::from_iter(partitions.map(|it| partition(topic, it.index)));

        let ends =
            offsets(source, &partitions, OffsetSpec::Latest, IsolationLevel::ReadCommitted).await?;
        Ok(Original { id, end_offsets: ends.values().map(|it| it.offset).collect() })
    }

    /// What a group has not processed in one of the source's topics, if anything.
    async fn backlog(&self, group: &Group, topic: &str) -> Result<Option<Backlog>> {
        let Clusters { runtime, source, .. } = &self.clusters;
        let committed = group.offsets(source, &BTreeMap::new()).await?;
        let original = self.original(topic).await?;

        let mut offsets = 0;
        for (index, &end) in (0..).zip(&original.end_offsets) {
            let name = partition(topic, index);
            let log = PartitionLog { runtime, admin: source, name: &name, topic_id: original.id };
            let start =
                log.list_offset(OffsetSpec::Earliest, IsolationLevel::ReadCommitted).await?;
            let next = committed.get(&name).map_or(start, |it| it.offset.max(start));
            if end - next > MAX_INSPECTED_LAG
                || (next < end && log.digest(next..end).await?.records > 0)
            {
                offsets += end - next;
            }
        }

        let backlog = Backlog { group: group.clone(), topic: topic.to_owned(), original, offsets };
        Ok((offsets > 0).then_some(backlog))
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
