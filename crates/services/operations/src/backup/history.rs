//! Keeps the group offsets, settings, quotas and ACLs of each backup run, so that a run after an
//! accident does not replace the only good ones.
//!
//! The manifest has the state of the last run, and lists the runs. The state of each is in two files
//! that are named after their checksums, so runs with the same ACLs share a file.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::directory::BackupDirectory;
use super::manifest::{Acl, Commit, Manifest, Quota, SavedRun, Settings, Topic};
use crate::error::{Error, Result};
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
    settings: Settings,
    inherited_settings: Settings,
    partitions: Vec<PartitionState>,
}

#[derive(Clone, Default, Serialize, Deserialize)]
struct PartitionState {
    end_offset: i64,
    commits: BTreeMap<String, Commit>,
    share_starts: BTreeMap<String, Commit>,
    share_deliveries: BTreeMap<String, Vec<Deliveries>>,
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

    pub(super) fn end_offsets(&self) -> Vec<i64> {
        self.partitions.iter().map(|it| it.end_offset).collect()
    }

    /// Gives a topic the settings and group offsets of this state. Its records do not change.
    pub(super) fn apply(&self, topic: &mut Topic) {
        topic.settings.clone_from(&self.settings);
        topic.inherited_settings.clone_from(&self.inherited_settings);
        for (index, stored) in topic.partitions.iter_mut().enumerate() {
            let state = self.partitions.get(index).cloned().unwrap_or_default();
            stored.commits = state.commits;
            stored.share_starts = state.share_starts;
            stored.share_deliveries = state.share_deliveries;
        }
    }
}

/// Writes the files with the state that a manifest has, and adds its run to `runs` unless nothing
/// has changed since the last one. `cut_ms` is when the offsets had been read.
pub(super) fn save_run(
    directory: &BackupDirectory,
    manifest: &Manifest,
    cut_ms: i64,
    runs: &mut Vec<SavedRun>,
) -> Result<()> {
    let existing = manifest.topics.iter().filter(|it| it.missing_since_ms.is_none());
    let topics = TopicStates::from_iter(existing.map(|it| (it.selector(), TopicState::of(it))));
    let run = SavedRun {
        start_ms: manifest.time_ms,
        cut_ms,
        cluster: directory.write_state(&ClusterState::of(manifest))?,
        topics: directory.write_state(&topics)?,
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
