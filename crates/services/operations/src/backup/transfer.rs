//! Describes a restore to the [planner](crate::planner), and applies its decisions.

use std::collections::{BTreeMap, BTreeSet};

use headwater_client::admin::AclBinding;
use headwater_client::{Admin, Runtime};

use super::commit_metadata::portable;
use super::directory::BackupDirectory;
use super::history::{TopicState, name_and_id};
use super::manifest::{Commit, Manifest, Partition, Topic};
use super::plan::Selection;
use super::records::for_each_record;
use super::saved_state::groups;
use crate::error::Result;
use crate::groups::Group;
use crate::inventory::partition;
use crate::planner::acls::Resources;
use crate::planner::groups::repartition_reader;
use crate::planner::schemas::not_compared;
use crate::planner::{self, Backlog, Change, Choices, Lag, Operation, Transfer, TransferredTopic};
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
        let has_same_id = admin.describe_cluster(false).await?.cluster_id == manifest.cluster_id;
        let known_groups = self.state.topics.values().flat_map(TopicState::consumer_groups);
        let lags = self.lags();
        let (acls, wider_allows) = self.acls();
        let transfer = Transfer {
            operation: Operation::Restore,
            topics: topics.collect(),
            backlogs: self.backlogs(&lags),
            groups: lags,
            known_groups: has_same_id.then(|| known_groups.collect()),
            changelogs: changelogs.map(|(name, it)| (name.as_str(), it.clone())).collect(),
            is_same_cluster: has_same_id && has_original_state(admin, manifest).await?,
            acls,
            wider_allows,
            possibly_deleted_acls: self.state.deleted_acls.clone(),
            schemas: schemas.unwrap_or_default(),
        };

        let mut change = planner::plan(runtime, admin, &transfer, choices).await?;
        change.notes.extend(unread);
        self.move_to_end(&change.groups_at_end);
        Ok(change)
    }

    /// The groups that read a topic, even if they had no offsets in it at the chosen run.
    fn readers(&self, topic: &Topic) -> BTreeSet<Group> {
        let later = self.state.later_groups.get(&topic.name).into_iter().flatten().cloned();
        groups(topic).into_iter().chain(later).collect()
    }

    fn lags(&self) -> BTreeMap<Group, Lag> {
        let mut lags = BTreeMap::<Group, Lag>::new();
        for topic in self.unfinished() {
            let ranges = &self.contents[&topic.name].offsets;
            for group in self.readers(topic) {
                let lag = lags.entry(group.clone()).or_default();
                for (index, (stored, range)) in (0..).zip(topic.partitions.iter().zip(ranges)) {
                    let commits =
                        if group.is_share { &stored.share_starts } else { &stored.commits };
                    if let Some(commit) = commits.get(&group.id) {
                        let offset = portable(commit.offset, &commit.metadata, topic.uuid()).offset;
                        lag.offsets += range.end - offset.clamp(range.start, range.end);
                    } else if !range.is_empty() {
                        let name = partition(&topic.name, index);
                        lag.uncommitted.insert(name, range.end - range.start);
                    }
                }
            }
        }
        lags
    }

    /// The lag of the groups in their repartition topics that are not selected.
    fn backlogs(&self, groups: &BTreeMap<Group, Lag>) -> Vec<Backlog> {
        let backlogs = self.state.topics.iter().filter_map(|(selector, state)| {
            let (topic, topic_id) = name_and_id(selector)?;
            let group = repartition_reader(topic, groups)?.clone();
            let offsets = state.lag(&group.id);
            (offsets > 0 && self.topics.iter().all(|it| it.name != topic)).then(|| Backlog {
                group,
                topic: topic.to_owned(),
                original: state.original(topic_id),
                offsets,
            })
        });
        backlogs.collect()
    }

    fn move_to_end(&mut self, groups: &BTreeSet<Group>) {
        let readers = Vec::from_iter(self.topics.iter().map(|topic| self.readers(topic)));
        for (topic, readers) in self.topics.iter_mut().zip(readers) {
            let id = topic.uuid();
            for stored in &mut topic.partitions {
                for group in groups.intersection(&readers) {
                    let saved = stored.commits.get(&group.id);
                    let metadata = saved.map(|it| portable(it.offset, &it.metadata, id).metadata);
                    // The restore lowers the offset to the partition's end offset.
                    let end = Commit { offset: i64::MAX, metadata: metadata.unwrap_or_default() };
                    stored.commits.insert(group.id.clone(), end);
                }
            }
        }
    }

    /// All ACLs for a full restore, and otherwise those of the topics and their groups. Also returns
    /// the wider ALLOWs that are left out.
    fn acls(&self) -> (Vec<AclBinding>, Vec<AclBinding>) {
        let acls = self.state.cluster.acls.iter().cloned().map(AclBinding::from);
        if !self.is_partial {
            return (acls.collect(), Vec::new());
        }

        let partitions = self.topics.iter().flat_map(|topic| &topic.partitions);
        let groups = BTreeSet::from_iter(partitions.flat_map(Partition::groups).map(|it| it.0.id));
        let resources = Resources {
            topics: self.topics.iter().map(|topic| topic.name.as_str()).collect(),
            groups: groups.iter().map(String::as_str).collect(),
        };

        let wider_allows = acls.clone().filter(|acl| resources.leave_out(acl)).collect();
        (acls.filter(|acl| resources.need(acl)).collect(), wider_allows)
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

/// Whether the cluster still has a topic or an ACL of the backup. Its id alone does not show that
/// it is the one that was backed up, because a rebuilt cluster can have the same id.
async fn has_original_state(admin: &Admin, manifest: &Manifest) -> Result<bool> {
    let ids = BTreeSet::from_iter(manifest.topics.iter().map(Topic::uuid));
    if admin.list_topics(false).await?.iter().any(|it| ids.contains(&it.id)) {
        return Ok(true);
    }

    // The user of a restore gives itself ACLs in a rebuilt cluster, so they do not count.
    let saved = BTreeSet::from_iter(manifest.acls.iter().cloned().map(AclBinding::from));
    let present = planner::acls::describe_acls(admin).await.unwrap_or_default();
    Ok(present.iter().any(|it| saved.contains(it) && !planner::acls::is_operators(&it.pattern)))
}
