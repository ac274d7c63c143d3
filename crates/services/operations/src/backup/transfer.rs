//! Describes a restore to the [planner](crate::planner), and applies its decisions.

use std::collections::{BTreeMap, BTreeSet};

use headwater_client::admin::AclBinding;
use headwater_client::{Admin, Runtime};

use super::commit_metadata::portable;
use super::directory::BackupDirectory;
use super::manifest::{Manifest, Partition, Topic};
use super::plan::Selection;
use super::records::for_each_record;
use crate::error::Result;
use crate::groups::Group;
use crate::planner::acls::Resources;
use crate::planner::schemas::not_compared;
use crate::planner::{self, Change, Choices, Operation, Transfer, TransferredTopic};
use crate::registry::{Registry, SCHEMAS_TOPIC};

impl Selection {
    pub(super) async fn plan_change(
        &mut self,
        runtime: &Runtime,
        admin: &Admin,
        directory: &BackupDirectory,
        manifest: &Manifest,
        choices: Choices,
    ) -> Result<Change> {
        let schemas = self.unselected_schemas(directory, manifest);
        let unread = schemas.as_ref().err().map(|error| not_compared("backup", error));

        let topics = self.unfinished().map(|saved| {
            let end_offsets = self.contents[&saved.name].offsets.iter().map(|it| it.end).collect();
            (saved.name.as_str(), TransferredTopic { settings: &saved.settings, end_offsets })
        });
        let changelogs = self.state.changelogs.iter();
        let transfer = Transfer {
            operation: Operation::Restore,
            topics: topics.collect(),
            groups: self.lags(),
            changelogs: changelogs.map(|(name, ends)| (name.as_str(), ends.clone())).collect(),
            is_same_cluster: self.is_same_cluster(admin, manifest).await?,
            acls: self.acls(),
            possibly_deleted_acls: self.state.deleted_acls.clone(),
            schemas: schemas.unwrap_or_default(),
        };

        let mut change = planner::plan(runtime, admin, &transfer, choices).await?;
        change.notes.extend(unread);
        self.move_to_end(&change.groups_at_end);
        Ok(change)
    }

    /// The number of restored offsets after each group's saved offsets.
    fn lags(&self) -> BTreeMap<Group, i64> {
        let mut lags = BTreeMap::new();
        for topic in self.unfinished() {
            for (stored, range) in topic.partitions.iter().zip(&self.contents[&topic.name].offsets)
            {
                for (group, commit) in stored.groups() {
                    let offset = portable(commit.offset, &commit.metadata, topic.uuid()).offset;
                    *lags.entry(group).or_default() +=
                        range.end - offset.clamp(range.start, range.end);
                }
            }
        }
        lags
    }

    fn move_to_end(&mut self, groups: &BTreeSet<Group>) {
        for topic in &mut self.topics {
            let id = topic.uuid();
            for stored in &mut topic.partitions {
                for group in groups {
                    if let Some(commit) = stored.commits.get_mut(&group.id) {
                        commit.metadata = portable(commit.offset, &commit.metadata, id).metadata;
                        // The restore lowers it to the partition's end offset.
                        commit.offset = i64::MAX;
                    }
                }
            }
        }
    }

    /// All ACLs for a full restore, and otherwise those of the topics and their groups.
    fn acls(&self) -> Vec<AclBinding> {
        let partitions = self.topics.iter().flat_map(|topic| &topic.partitions);
        let groups = BTreeSet::from_iter(partitions.flat_map(Partition::groups).map(|it| it.0.id));
        let resources = Resources {
            topics: self.topics.iter().map(|topic| topic.name.as_str()).collect(),
            groups: groups.iter().map(String::as_str).collect(),
        };

        let acls = self.state.cluster.acls.iter().cloned().map(AclBinding::from);
        acls.filter(|acl| !self.is_partial || resources.need(acl)).collect()
    }

    /// Whether the cluster is the one that was backed up. Its id alone is no evidence, because a
    /// rebuilt cluster can have the same one. It must also still have a topic or an ACL.
    async fn is_same_cluster(&self, admin: &Admin, manifest: &Manifest) -> Result<bool> {
        if admin.describe_cluster(false).await?.cluster_id != manifest.cluster_id {
            return Ok(false);
        }

        let ids = BTreeSet::from_iter(manifest.topics.iter().map(Topic::uuid));
        if admin.list_topics(false).await?.iter().any(|it| ids.contains(&it.id)) {
            return Ok(true);
        }

        // The user of a restore gives itself ACLs in a rebuilt cluster, so they do not count.
        let saved = BTreeSet::from_iter(manifest.acls.iter().cloned().map(AclBinding::from));
        let present = planner::acls::describe_acls(admin).await.unwrap_or_default();
        Ok(present.iter().any(|it| saved.contains(it) && !planner::acls::is_operators(&it.pattern)))
    }

    /// Reads the schemas that the backup had together with the selected topics, unless they are
    /// restored too.
    fn unselected_schemas(
        &self,
        directory: &BackupDirectory,
        manifest: &Manifest,
    ) -> Result<Option<Registry>> {
        if self.topics.iter().any(|it| it.name == SCHEMAS_TOPIC) {
            return Ok(None);
        }
        let seen_ms = self.topics.iter().map(|it| it.last_seen_ms).max().unwrap_or(0);
        let mut versions = manifest.topics.iter().filter(|it| it.name == SCHEMAS_TOPIC);
        let last = versions.clone().next_back();
        let Some(topic) =
            versions.find(|it| it.missing_since_ms.is_none_or(|ms| ms > seen_ms)).or(last)
        else {
            return Ok(None);
        };

        let mut registry = Registry::default();
        let path = directory.of_partition(&topic.id, 0)?;
        for file in topic.partitions.iter().take(1).flat_map(Partition::all_files) {
            for_each_record(&path, file, |record| registry.add(record))?;
        }
        Ok(Some(registry))
    }
}
