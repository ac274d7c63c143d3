//! Keeps the group offsets, settings, quotas and ACLs of each backup run, so that a run after an
//! accident does not replace the only good ones.
//!
//! The manifest has the state of the last run, and lists the runs. The state of each is in two files
//! that are named after their checksums, so runs with the same ACLs share a file.

use std::collections::{BTreeMap, BTreeSet};

use headwater_client::Uuid;
use headwater_client::admin::TopicOrigins;
use serde::{Deserialize, Serialize};

use super::commit_metadata::portable;
use super::directory::BackupDirectory;
use super::manifest::{Acl, Commit, Manifest, Quota, SavedRun, Settings, Topic};
use crate::error::{Error, Result};
use crate::exact;
use crate::groups::Group;
use crate::planner::Original;
use crate::share_state::Deliveries;

#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct ClusterState {
    pub acls: Vec<Acl>,
    pub quotas: Vec<Quota>,
    pub group_settings: BTreeMap<String, Settings>,
}

/// The state of the topics that existed at a run, by their selectors.
pub(super) type TopicStates = BTreeMap<String, TopicState>;

#[derive(Serialize, Deserialize)]
pub(super) struct TopicState {
    pub settings: Settings,
    pub inherited_settings: Settings,
    pub partitions: Vec<PartitionState>,
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct PartitionState {
    pub end_offset: i64,
    pub commits: BTreeMap<String, Commit>,
    pub share_starts: BTreeMap<String, Commit>,
    pub share_deliveries: BTreeMap<String, Vec<Deliveries>>,
}

impl ClusterState {
    pub(super) fn of(manifest: &Manifest) -> Self {
        Self {
            acls: manifest.acls.clone(),
            quotas: manifest.quotas.clone(),
            group_settings: manifest.group_settings.clone(),
        }
    }
}

impl TopicState {
    fn of(topic: &Topic) -> Self {
        let partitions = topic.partitions.iter().map(|it| PartitionState {
            end_offset: it.end_offset,
            commits: it.commits.clone(),
            share_starts: it.share_starts.clone(),
            share_deliveries: it.share_deliveries.clone(),
        });
        Self {
            settings: topic.settings.clone(),
            inherited_settings: topic.inherited_settings.clone(),
            partitions: partitions.collect(),
        }
    }

    pub(super) fn original(&self, id: Uuid) -> Original {
        Original { id, end_offsets: self.partitions.iter().map(|it| it.end_offset).collect() }
    }

    pub(super) fn consumer_groups(&self) -> impl Iterator<Item = Group> {
        let ids = self.partitions.iter().flat_map(|it| it.commits.keys());
        ids.map(|id| Group { id: id.clone(), is_share: false })
    }

    pub(super) fn groups(&self) -> BTreeSet<Group> {
        let ids = self.partitions.iter().flat_map(|it| it.share_starts.keys());
        ids.map(|id| Group { id: id.clone(), is_share: true })
            .chain(self.consumer_groups())
            .collect()
    }

    /// The number of offsets after a consumer group's committed ones.
    pub(super) fn lag(&self, group: &str) -> i64 {
        let lag = |it: &PartitionState| {
            (it.end_offset - it.commits.get(group).map_or(0, |commit| commit.offset)).max(0)
        };
        self.partitions.iter().map(lag).sum()
    }

    /// Gives a topic the settings and group offsets of this state. Its records do not change.
    pub(super) fn apply(&self, topic: &mut Topic) {
        topic.settings.clone_from(&self.settings);
        topic.inherited_settings.clone_from(&self.inherited_settings);

        let readers = BTreeSet::from_iter(self.consumer_groups().map(|it| it.id));
        let share_readers = BTreeSet::from_iter(
            self.partitions.iter().flat_map(|it| it.share_starts.keys().cloned()),
        );
        for (index, stored) in topic.partitions.iter_mut().enumerate() {
            let mut state = self.partitions.get(index).cloned().unwrap_or_default();

            // Clients commit nothing for an empty partition, and a partition may have been added
            // since. A group that went on to read it had processed none of its records.
            let offset = stored.first_offset();
            if state.end_offset <= offset {
                let start = |id: &String| (id.clone(), Commit { offset, metadata: String::new() });
                for (saved, later, readers) in [
                    (&mut state.commits, &stored.commits, &readers),
                    (&mut state.share_starts, &stored.share_starts, &share_readers),
                ] {
                    let mut starts = BTreeMap::from_iter(
                        later.keys().filter(|id| readers.contains(*id)).map(start),
                    );
                    starts.append(saved);
                    *saved = starts;
                }
            }

            stored.commits = state.commits;
            stored.share_starts = state.share_starts;
            stored.share_deliveries = state.share_deliveries;
        }
    }

    /// Gives this state of the topic `origin` to a topic that was restored from it with its offsets.
    pub(super) fn apply_to_copy(&self, origin: Uuid, copy: &mut Topic) {
        let origins = exact::origins(&copy.settings);
        self.apply(copy);
        copy.settings.insert(TopicOrigins::SETTING.to_owned(), origins.to_string());

        for (index, stored) in (0..).zip(&mut copy.partitions) {
            // The copy has other records after this offset.
            let end = origins.end_offset(origin, index).unwrap_or(0);
            for commit in stored.commits.values_mut().chain(stored.share_starts.values_mut()) {
                let saved = portable(commit.offset, &commit.metadata, origin);
                *commit = Commit { offset: saved.offset.min(end), metadata: saved.metadata };
            }
            stored.share_deliveries.clear();
        }
    }
}

/// The state of the topics that the last run found.
pub(super) fn topic_states(manifest: &Manifest) -> TopicStates {
    let existing = manifest.topics.iter().filter(|it| it.missing_since_ms.is_none());
    existing.map(|it| (it.selector(), TopicState::of(it))).collect()
}

/// The error for a `--state-of` that precedes all runs.
pub(super) fn no_earlier_run(manifest: &Manifest) -> Error {
    let first_ms = manifest.runs.first().map_or(manifest.time_ms, |run| run.point_ms);
    Error::Refused(format!(
        "The backup has no run before that time. The first is --state-of {first_ms}."
    ))
}

/// The name and the id in a topic's [selector](Topic::selector).
pub(super) fn name_and_id(selector: &str) -> Option<(&str, Uuid)> {
    // A name cannot have an `@`, and an id cannot have a period.
    let (name, version) = selector.split_once('@')?;
    Some((name, version.split('.').next()?.parse().ok()?))
}

/// Writes the files with the state that a manifest has, and adds its run to `runs` unless nothing
/// has changed since the last one. `point_ms` is when the offsets had been read.
pub(super) fn save_run(
    directory: &BackupDirectory,
    manifest: &Manifest,
    point_ms: i64,
    runs: &mut Vec<SavedRun>,
) -> Result<()> {
    let run = SavedRun {
        start_ms: manifest.time_ms,
        point_ms,
        cluster: directory.write_state(&ClusterState::of(manifest))?,
        topics: directory.write_state(&topic_states(manifest))?,
    };

    if runs.last().is_none_or(|last| last.files() != run.files()) {
        runs.push(run);
    }
    Ok(())
}

/// Removes the runs that lack a file, and returns how many there were.
pub(super) fn forget_missing(directory: &BackupDirectory, runs: &mut Vec<SavedRun>) -> usize {
    let count = runs.len();
    runs.retain(|run| run.files().iter().all(|sha256| directory.has_state(sha256)));
    count - runs.len()
}

/// The errors of the runs' files that are missing or damaged, by their checksums.
pub(super) fn damaged_files(
    directory: &BackupDirectory,
    runs: &[SavedRun],
) -> BTreeMap<String, Error> {
    let files = BTreeSet::from_iter(runs.iter().flat_map(SavedRun::files));
    let damage = |sha256: &str| {
        let error = directory.read_state::<serde::de::IgnoredAny>(sha256).err()?;
        Some((sha256.to_owned(), error))
    };
    files.into_iter().filter_map(damage).collect()
}
