//! One run of a backup. Each round reads a consistent set of offsets and copies the records up to
//! them; the manifest is written after the last round.
//!
//! Compaction and purges can remove needed records before they are copied. The backup then chooses
//! a later consistency point, for which little is left to copy.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use headwater_client::config::Properties;
use headwater_client::{Admin, Runtime, TopicPartition, Uuid};
use headwater_health::PartitionRange;
use headwater_health::words::things;
use serde::Serialize;

use super::consistency_point::{self, ConsistencyPoint};
use super::directory::{BackupDirectory, check_length};
use super::manifest::{Manifest, Partition, Topic};
use super::topics::Listing;
use super::{Losses, cluster_state, history, outage};
use crate::Observer;
use crate::error::{Error, Result};
use crate::partition_log::PartitionLog;

const MAX_ROUNDS: usize = 5;

/// The summary of a backup run.
#[derive(Clone, Debug, Default, Serialize)]
pub struct BackupReport {
    pub topics: u64,
    pub groups: u64,
    pub acls: u64,
    /// The number of records that this run has added to the backup.
    pub new_records: u64,
    /// The number of records in the whole backup.
    pub records: u64,
    pub bytes: u64,
    /// Messages for the user about deleted, re-created or re-copied topics, open transactions, and
    /// unreadable offset ranges.
    pub notes: Vec<String>,
    /// Messages about data that is, or may be, missing from the backup.
    pub losses: Vec<String>,
    /// Messages about what the user may not read. Unlike losses, they do not fail the run.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub omissions: Vec<String>,
}

/// Incrementally backs up the topics in `only`, or all topics if it is empty, to the directory
/// `root`.
pub async fn backup(
    runtime: &Runtime,
    client: &Properties,
    root: &Path,
    only: &[String],
    observer: &mut dyn Observer,
) -> Result<BackupReport> {
    let admin = Admin::from_properties(runtime, client)?;
    let cluster_id = admin.describe_cluster(false).await?.cluster_id;

    let directory = BackupDirectory::for_writing(root)?;
    let mut manifest = directory
        .latest()?
        .unwrap_or_else(|| Manifest { cluster_id: cluster_id.clone(), ..Manifest::default() });
    if manifest.cluster_id != cluster_id {
        return Err(Error::Refused(format!(
            "{} holds a backup of cluster {}, and this is cluster {cluster_id}. Use another \
             directory.",
            root.display(),
            manifest.cluster_id
        )));
    }

    // A manifest without `runs` has only the state of the last run.
    if manifest.runs.is_empty()
        && let Some(earlier) = directory.committed()?
    {
        history::save_run(&directory, &earlier, earlier.time_ms, &mut manifest.runs)?;
    }

    manifest.schedule_tombstone_checks();
    manifest.time_ms = runtime.wall_clock_ms();
    let mut run = Run {
        runtime,
        client,
        admin: &admin,
        directory: &directory,
        only,
        manifest,
        current: BTreeMap::new(),
        partitions: BTreeMap::new(),
        replaced: BTreeMap::new(),
        unreadable: Vec::new(),
        failures: Losses::new(),
        notes: BTreeSet::new(),
        added_records: 0,
        point_ms: 0,
        saved_at_ms: runtime.now().as_millis(),
    };

    let mut earlier_files = BTreeSet::new();
    let reading = run.read_cluster(root, &mut earlier_files, observer);
    let (outcome, outage) = outage::while_reachable(runtime, &admin, reading).await;
    admin.close();

    let omissions = match (outcome, outage) {
        (Err(Error::Client(_)), Some(cause)) => {
            return Err(Error::Refused(format!(
                "The cluster no longer responds: {cause}\nThis run is not part of the backup. \
                 Repeat the command to continue it."
            )));
        }
        (Ok(omissions), Some(cause)) => {
            run.report_outage(&cause);
            omissions
        }
        (outcome, _) => outcome?,
    };
    Ok(BackupReport { omissions, ..run.commit(earlier_files)? })
}

#[derive(Clone)]
pub(super) struct Run<'a> {
    pub runtime: &'a Runtime,
    pub client: &'a Properties,
    pub admin: &'a Admin,
    pub directory: &'a BackupDirectory,
    /// The names of the topics to copy; empty for all.
    pub only: &'a [String],
    pub manifest: Manifest,
    /// Maps the name of each topic to back up to its index in the manifest.
    pub current: BTreeMap<String, usize>,
    /// The partitions whose backup has not failed in this round, with their topic ids.
    pub partitions: BTreeMap<TopicPartition, Uuid>,
    /// For each topic of which this run has started a new backup version, the name by which a user
    /// can select the old version.
    pub replaced: BTreeMap<String, String>,
    /// The damaged ranges of partitions with one in-sync replica, at the start of this round.
    pub unreadable: Vec<PartitionRange>,
    /// The failures of this backup round.
    pub failures: Losses,
    pub notes: BTreeSet<String>,
    /// The net number of records that this run added to the backup: those written, minus the
    /// earlier copies that they replace.
    pub added_records: i64,
    /// When this round had read the group offsets and the end offsets.
    point_ms: i64,
    /// When the progress was last saved, on the runtime's clock.
    pub saved_at_ms: u64,
}

impl Run<'_> {
    pub(super) fn topic(&self, name: &TopicPartition) -> &Topic {
        &self.manifest.topics[self.current[&name.topic]]
    }

    pub(super) fn stored(&mut self, name: &TopicPartition) -> &mut Partition {
        &mut self.manifest.topics[self.current[&name.topic]].partitions[name.partition.0 as usize]
    }

    pub(super) fn directory_of(&self, name: &TopicPartition) -> Result<PathBuf> {
        self.directory.of_partition(&self.topic(name).id, name.partition.0 as usize)
    }

    pub(super) fn scan<'a>(&'a self, name: &'a TopicPartition) -> PartitionLog<'a> {
        PartitionLog {
            runtime: self.runtime,
            admin: self.admin,
            name,
            topic_id: self.partitions[name],
        }
    }

    /// Records that a partition could not be copied, and skips it for the rest of this backup
    /// round.
    pub(super) fn fail(&mut self, name: &TopicPartition, cause: &dyn Display) {
        self.partitions.remove(name);
        self.failures.insert(format!("{name} was not copied: {cause}"));
    }

    /// Explains the requests that failed with a closed client. An outage alone does not fail a run
    /// that has copied all its topics.
    fn report_outage(&mut self, cause: &dyn Display) {
        let messages = if self.failures.is_empty() { &mut self.notes } else { &mut self.failures };
        messages.insert(format!(
            "The cluster stopped responding, so the run closed its client and kept what it had \
             copied: {cause}"
        ));
    }

    /// Copies the topics and the cluster's state, and returns what the user was not allowed to read.
    async fn read_cluster(
        &mut self,
        root: &Path,
        earlier_files: &mut BTreeSet<PathBuf>,
        observer: &mut dyn Observer,
    ) -> Result<Vec<String>> {
        let listing = self.begin_round(earlier_files).await?;
        let mut omissions = Vec::from_iter(self.hidden_topics(&listing).await);
        observer.say(&format!(
            "Copying {} to {}.",
            things(self.current.len() as u64, "topic"),
            root.display()
        ));

        let mut doubts = self.run_round(&listing, earlier_files, observer).await?;
        for _ in 1..MAX_ROUNDS {
            if doubts.is_empty() {
                break;
            }

            // A request can end a round only before it writes records, so the previous round
            // is still valid then.
            let previous = self.clone();
            let round = async {
                let listing = self.begin_round(earlier_files).await?;
                self.run_round(&listing, earlier_files, observer).await
            };
            match round.await {
                Err(Error::Client(error)) => {
                    *self = previous;
                    doubts.push(format!(
                        "The run could not choose a later consistency point: {error}"
                    ));
                    break;
                }
                outcome => doubts = outcome?,
            }
        }
        self.failures.extend(doubts);

        self.note_omitted_state().await;
        for omission in cluster_state::save(self.admin, &mut self.manifest).await {
            // Unreadable cluster state fails only a full backup. A user who backs up selected
            // topics may lack cluster permissions.
            if !self.only.is_empty() {
                self.notes.insert(omission.message);
            } else if omission.is_optional {
                omissions.push(omission.message);
            } else {
                self.failures.insert(omission.message);
            }
        }

        // A run for selected topics does not look for omissions, so it keeps the earlier ones.
        if self.only.is_empty() {
            self.manifest.omissions.clone_from(&omissions);
        }

        Ok(omissions)
    }

    /// Selects the topics and partitions of the next round.
    async fn begin_round(&mut self, earlier_files: &mut BTreeSet<PathBuf>) -> Result<Listing> {
        earlier_files.extend(self.directory.files(&self.manifest.topics)?.into_keys());
        self.failures.clear();

        let listing = self.list_topics().await?;
        self.update_topics(&listing).await?;
        Ok(listing)
    }

    /// Runs one backup pass: reads a consistent set of offsets, and copies the records up to them.
    /// Returns the reasons, if any, why another pass is needed.
    async fn run_round(
        &mut self,
        listing: &Listing,
        earlier_files: &mut BTreeSet<PathBuf>,
        observer: &mut dyn Observer,
    ) -> Result<Vec<String>> {
        let restarted = self.reconcile().await?;
        self.find_unreadable().await;

        let mut deliveries = self.read_deliveries().await;
        let time_ms = self.runtime.wall_clock_ms();
        let point = consistency_point::take(
            self.runtime,
            self.admin,
            self.partitions.keys().cloned().collect(),
            &mut self.failures,
        )
        .await;
        self.point_ms = self.runtime.wall_clock_ms();
        self.partitions.retain(|name, _| point.end_offsets.contains_key(name));
        let has_all_partitions = self.list_topics().await?.has_same_partitions(listing);

        self.store_group_offsets(&point);
        self.report_unread_groups(&point.group_errors);
        for name in point.end_offsets.keys() {
            self.stored(name).share_deliveries = deliveries.remove(name).unwrap_or_default();
        }

        let with_tails = self.partitions_with_tails();
        self.copy(&point, observer).await?;
        earlier_files.extend(self.directory.files(&self.manifest.topics)?.into_keys());
        self.roll_back_failed(with_tails);
        self.finish_restarted(restarted);

        let mut doubts = self.check_compaction(time_ms).await;
        doubts.extend(self.check_purges());
        if !has_all_partitions {
            doubts.push(
                "Topics or partitions that were created during the run were not copied.".to_owned(),
            );
        } else if !self.failures.is_empty() && self.has_lost_topics(listing).await {
            doubts.push("Topics were deleted while they were copied.".to_owned());
        }
        Ok(doubts)
    }

    /// Whether topics of `listing` are known to be deleted. A failed listing must not discard what
    /// the run has copied.
    async fn has_lost_topics(&self, listing: &Listing) -> bool {
        self.list_topics().await.is_ok_and(|now| !now.has_all_topics(listing))
    }

    fn partitions_with_tails(&self) -> Vec<(TopicPartition, Partition)> {
        self.partitions
            .keys()
            .map(|name| (name, &self.topic(name).partitions[name.partition.0 as usize]))
            .filter(|(_, stored)| !stored.tail.is_empty())
            .map(|(name, stored)| (name.clone(), stored.clone()))
            .collect()
    }

    /// Reverts a failed partition to its previous backup if this run stopped before that backup's
    /// end offset. This can happen because records that were copied past an open transaction are
    /// discarded and copied again.
    fn roll_back_failed(&mut self, with_tails: Vec<(TopicPartition, Partition)>) {
        for (name, earlier) in with_tails {
            if let Some(unfinished) = self.roll_back(&name, &earlier) {
                self.added_records -= records(&unfinished) - records(&earlier);
            }
        }
    }

    /// Reports the partitions that were copied again from their start. Those that have failed get
    /// their earlier records back, and the next run copies them again.
    fn finish_restarted(&mut self, restarted: Vec<(TopicPartition, Partition)>) {
        for (name, earlier) in restarted {
            if let Some(unfinished) = self.roll_back(&name, &earlier) {
                self.added_records -= records(&unfinished);
                continue;
            }

            self.notes.insert(format!(
                "{name} was copied again, because tombstones may have expired since the previous \
                 run."
            ));
        }
    }

    /// Reverts a partition to `earlier` if its copy has failed before the end of that backup.
    /// Returns the unfinished copy.
    fn roll_back(&mut self, name: &TopicPartition, earlier: &Partition) -> Option<Partition> {
        // The repair of a damaged file ends a backup before its `end_offset`.
        let earlier_end =
            if earlier.tail.is_empty() { earlier.next_offset } else { Some(earlier.end_offset) };
        let has_failed = !self.partitions.contains_key(name);
        let stored = self.stored(name);

        (has_failed && stored.next_offset < earlier_end).then(|| {
            let generation = stored.generation + 1;
            std::mem::replace(stored, Partition { generation, ..earlier.clone() })
        })
    }

    /// Stores the groups' offsets in the manifest. Groups and partitions that could not be read
    /// keep those of the previous backup.
    fn store_group_offsets(&mut self, point: &ConsistencyPoint) {
        let unread = BTreeSet::from_iter(
            point
                .groups
                .iter()
                .filter(|(_, offsets)| offsets.is_none())
                .map(|(group, _)| &group.id),
        );
        if point.has_all_groups {
            point.end_offsets.keys().for_each(|name| self.stored(name).retain_groups(&unread));
        }
        for (group, offsets) in &point.groups {
            for (name, committed) in
                offsets.iter().flatten().filter(|(name, _)| point.end_offsets.contains_key(name))
            {
                self.stored(name).set_offset(group, committed);
            }
        }
    }

    fn save_history(&mut self) -> Result<()> {
        let mut runs = std::mem::take(&mut self.manifest.runs);
        history::save_run(self.directory, &self.manifest, self.point_ms, &mut runs)?;

        let forgotten = history::forget_missing(self.directory, &mut runs);
        if forgotten > 0 {
            self.failures.insert(format!(
                "The offsets, settings and ACLs of {} are lost, because files in runs/ are missing.",
                things(forgotten as u64, "earlier run")
            ));
        }
        self.manifest.runs = runs;
        Ok(())
    }

    /// Completes a backup run: writes the manifest, and deletes the files in `earlier_files` that
    /// the new manifest does not reference.
    fn commit(mut self, mut earlier_files: BTreeSet<PathBuf>) -> Result<BackupReport> {
        let partitions =
            self.current.values().flat_map(|index| &self.manifest.topics[*index].partitions);
        let groups =
            BTreeSet::from_iter(partitions.flat_map(Partition::groups).map(|(group, _)| group));
        let mut report = BackupReport {
            topics: self.current.len() as u64,
            groups: groups.len() as u64,
            acls: self.manifest.acls.len() as u64,
            new_records: self.added_records.max(0).cast_unsigned(),
            ..BackupReport::default()
        };

        for (path, (partition, file)) in self.directory.files(&self.manifest.topics)? {
            earlier_files.remove(&path);
            if let Err(error) = check_length(&partition, file) {
                self.failures
                    .insert(format!("A file cannot be copied again from the cluster: {error}"));
                continue;
            }
            report.records += file.records;
            report.bytes += file.bytes;
        }

        for name in std::mem::take(&mut self.partitions).keys() {
            let stored = self.stored(name);
            if let Some(offset) = stored.next_offset.filter(|_| !stored.tail.is_empty()) {
                self.notes.insert(format!(
                    "{name} has an open transaction at offset {offset}. The committed records \
                     after it were copied."
                ));
            }
        }

        self.save_history()?;
        report.notes = self.notes.into_iter().collect();
        report.losses =
            std::mem::take(&mut self.manifest.unreported).union(&self.failures).cloned().collect();

        // A run for selected topics does not repair what an earlier run missed of the others.
        let is_left_out =
            |topic: &str| !self.only.is_empty() && self.only.iter().all(|it| it != topic);
        self.manifest.failures.retain(|failure| failed_topic(failure).is_some_and(is_left_out));
        self.manifest.failures.extend(self.failures);
        self.directory.commit(&self.manifest)?;

        for path in earlier_files {
            match std::fs::remove_file(&path) {
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                outcome => outcome.map_err(Error::of_file(&path))?,
            }
        }
        Ok(report)
    }
}

fn records(partition: &Partition) -> i64 {
    partition.all_files().map(|file| file.records).sum::<u64>().cast_signed()
}

/// The topic whose records or settings are missing from a run. A manifest stores only the messages.
fn failed_topic(failure: &str) -> Option<&str> {
    match Vec::from_iter(failure.split(' '))[..] {
        ["Topic", topic, "was", "not", "copied:", ..]
        | ["The", "settings", "of", topic, "were", "not", "copied:", ..] => Some(topic),
        [partition, "was", "not", "copied:", ..]
        | [partition, "was", "compacted", ..]
        | [partition, "may", "have", "been", "compacted", ..] => {
            Some(partition.rsplit_once('-')?.0)
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::failed_topic;

    #[test]
    fn a_failure_belongs_to_the_topic_that_it_names() {
        for failure in [
            "Topic a-b was not copied: denied",
            "The settings of a-b were not copied: denied",
            "a-b-0 was not copied: it is offline.",
            "a-b-0 was compacted while it was copied, so some keys may be missing.",
            "a-b-0 may have been compacted while it was copied: timed out",
        ] {
            assert_eq!(failed_topic(failure), Some("a-b"), "{failure}");
        }

        assert_eq!(failed_topic("The offsets of group a-b were not copied: denied"), None);
    }
}
