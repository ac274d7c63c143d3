//! Restores topics, groups, quotas and ACLs from a backup. Records keep their original offsets
//! (`exact.rs`) if that is possible for all topics; otherwise they are produced again with new
//! offsets (`replay.rs`).
//!
//! During the restore, each topic has temporary settings under which the broker neither changes nor
//! rejects records; its saved settings are applied at the end. A temporary consumer group stores
//! each partition's starting offset, so that a repeated run knows which topics it was restoring and
//! how many records it wrote. That group is deleted last. Topics restored with their original
//! offsets reject producers until their groups and settings are restored.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::Duration;

use headwater_client::admin::{
    CommittedOffset, IsolationLevel, NewPartitions, NewTopic, OffsetSpec, TopicDescription,
    TopicOrigins,
};
use headwater_client::config::Properties;
use headwater_client::{Admin, ErrorCode, ErrorKind, Runtime, TopicPartition, Uuid};
use headwater_redrive::LEDGER_TOPIC;

use super::directory::BackupDirectory;
use super::exact::ExactRestore;
use super::manifest::{Manifest, Settings, Topic};
use super::plan::{RestoreOptions, RestorePlan, Selection};
use super::references::References;
use super::replay::{Replayed, Replayer, Target, foreign_records};
use super::settings::{self, WHILE_FILLED};
use super::verify::damaged_files;
use super::{SERVICE_TOPICS, cluster_state, deliveries, history};
use crate::error::{Error, Result, all};
use crate::groups::{Group, GroupOffsets, MARKER_GROUP};
use crate::inventory::{TopicSettings, offsets, partition};
use crate::planner::{Change, refuse_if_any};
use crate::{Observer, exact};

const METADATA_TIMEOUT: Duration = Duration::from_secs(30);
const RETRY_INTERVAL: Duration = Duration::from_millis(100);
const REUSED_OFFSETS: &str = "Records keep their offsets, and later offsets will be used again. \
    Lower those that are stored outside the cluster, before their consumers start, to the end \
    offsets in the topic setting headwater.copy.origin. `claim_offset` needs the end offset minus \
    1, and its rows with the topic NAME@id must be deleted.";
pub(super) const NOT_RESTORED: &str = "The restore is not possible yet. Nothing was changed.";
const WITHOUT_RECORDS: &str = "To restore offsets, settings or ACLs without records, add --only.";
const NEEDS_ALL_BROKERS: &str = "A stopped broker gives the records new offsets, and can give the \
    topics fewer replicas. Start it, or add --allow-stopped-brokers.";

/// Why the records cannot keep their offsets.
enum Renumbering {
    StoppedBroker(String),
    Lasting(String),
}

/// Restores a backup. `show` receives the plan before anything is changed.
pub async fn restore(
    runtime: &Runtime,
    client: &Properties,
    root: &Path,
    options: &RestoreOptions,
    observer: &mut dyn Observer,
    show: impl FnOnce(&RestorePlan, &mut dyn Observer),
) -> Result<RestorePlan> {
    Restore::open(runtime, client, root, options)?.run(observer, show).await
}

fn partitions_of(topic: &str, count: usize) -> impl Iterator<Item = TopicPartition> {
    (0..count as i32).map(move |index| partition(topic, index))
}

fn not_empty(topic: &str) -> Error {
    Error::Refused(format!(
        "The topic {topic} is not empty. Nothing was changed. Name the topics to restore with \
         --topic; they must be missing or empty. {WITHOUT_RECORDS}"
    ))
}

type Targets = BTreeMap<TopicPartition, Target>;

struct Restore<'a> {
    runtime: &'a Runtime,
    client: &'a Properties,
    admin: Admin,
    directory: BackupDirectory,
    manifest: Manifest,
    options: &'a RestoreOptions,
}

impl<'a> Restore<'a> {
    fn open(
        runtime: &'a Runtime,
        client: &'a Properties,
        root: &Path,
        options: &'a RestoreOptions,
    ) -> Result<Self> {
        let directory = BackupDirectory::for_reading(root);
        let mut manifest = directory.manifest()?;
        if options.skips_damaged {
            let damaged = history::damaged_files(&directory, &manifest.runs);
            manifest.runs.retain(|run| run.files().iter().all(|it| !damaged.contains_key(*it)));
            manifest.failures.extend(damaged.values().map(Error::to_string));
        }

        let admin = Admin::from_properties(runtime, client)?;
        Ok(Self { runtime, client, admin, directory, manifest, options })
    }

    async fn run(
        self,
        observer: &mut dyn Observer,
        show: impl FnOnce(&RestorePlan, &mut dyn Observer),
    ) -> Result<RestorePlan> {
        let mut selection = Selection::new(&self.directory, &self.manifest, self.options)?;
        let brokers = self.admin.describe_cluster(false).await?.brokers.len();
        let existing = self.check_targets(&mut selection).await?;
        // Verify all backup files first, so that damage cannot leave a topic half restored.
        let damaged = damaged_files(&self.directory, &selection.topics, observer)?;
        if !damaged.is_empty() && !self.options.skips_damaged {
            let causes = Vec::from_iter(damaged.values().map(Error::to_string)).join("\n");
            return Err(Error::Refused(format!(
                "{causes}\nNothing was changed. --skip-damaged restores the other files."
            )));
        }
        selection.remove_files(&self.directory, &damaged)?;

        let Self { runtime, admin, directory, manifest, options, .. } = &self;
        let defaults = match selection.topics.iter().all(|it| it.setting("retention.ms").is_some())
        {
            true => Settings::new(),
            false => settings::defaults(admin).await?,
        };
        selection.resolve(directory, manifest, options, &defaults, runtime.wall_clock_ms())?;
        let renumbering = self.renumbering(&mut selection, &existing).await?;
        let mut change =
            selection.plan_change(runtime, admin, directory, manifest, options.choices).await?;
        change.blockers.extend(settings::refusals(admin, &options.settings).await?);
        selection.check_retention(options, &mut change);
        selection.renumbering_cause = match renumbering {
            Some(Renumbering::StoppedBroker(cause)) if !options.allows_stopped_brokers => {
                // The broker may be back before the plan is carried out.
                let findings =
                    if options.execute { &mut change.blockers } else { &mut change.notes };
                findings.push(NEEDS_ALL_BROKERS.to_owned());
                Some(cause)
            }
            Some(Renumbering::StoppedBroker(cause) | Renumbering::Lasting(cause)) => Some(cause),
            None => None,
        };

        let mut plan = selection.plan(manifest, brokers, &change);
        show(&plan, observer);
        refuse_if_any(NOT_RESTORED, std::mem::take(&mut change.blockers))?;
        if options.execute {
            let targets = self.prepare(&selection, &plan, &existing).await?;
            self.execute(&selection, &targets, change, &mut plan, observer).await?;
        }
        self.admin.close();
        Ok(plan)
    }

    async fn execute(
        &self,
        selection: &Selection,
        targets: &Targets,
        change: Change,
        plan: &mut RestorePlan,
        observer: &mut dyn Observer,
    ) -> Result<()> {
        let admin = &self.admin;
        let state = &selection.state.cluster;
        let topics = &selection.topics;
        let omissions = &mut plan.omissions;
        let replayed = self.fill(selection, targets, omissions, observer).await?;
        let groups = selection
            .is_partial
            .then(|| replayed.commits.keys().map(|group| group.id.clone()).collect());

        // Commit group offsets before restoring topic settings, which may enable compaction. If the
        // commit fails because a group has members, a rerun compares the restored records with the
        // backup, so they must not have been compacted.
        omissions.extend(self.commit_offsets(replayed.commits.clone()).await?);
        if selection.renumbering_cause.is_none() {
            let new_ids = self.new_ids(topics).await?;
            for topic in selection.unfinished() {
                let restored = (topic, new_ids[topic.id.as_str()]);
                omissions.extend(
                    deliveries::restore(self.runtime, admin, restored, &replayed.commits).await,
                );
            }
        }
        omissions.extend(
            settings::restore(admin, &Vec::from_iter(selection.unfinished().cloned())).await?,
        );

        // Restore group settings after topic settings, because a group's dead-letter topic must
        // already accept dead letters.
        omissions.extend(
            cluster_state::restore_group_settings(admin, &state.group_settings, groups.as_ref())
                .await?,
        );
        exact::promote(self.runtime, admin, &replayed.copies).await?;
        if !selection.is_partial {
            omissions.extend(cluster_state::restore_quotas(admin, &state.quotas).await?);
        }

        // Restore the ACLs, and only then delete the group offsets that mark the restore as
        // unfinished, so that a failed restore can be resumed. The restored ACLs may deny this user
        // that deletion.
        cluster_state::create_acls(admin, change.new_acls).await?;
        if let Err(error) = self.remove_marks(targets).await {
            omissions.push(format!(
                "Delete the group {MARKER_GROUP}, or backups will skip the restored topics. It was \
                 not deleted: {error}"
            ));
        }

        omissions.extend(selection.renumbering_cause.is_none().then(|| REUSED_OFFSETS.to_owned()));
        omissions.extend(renumbering_note(&replayed.renumbered));
        if topics.iter().any(|topic| SERVICE_TOPICS.contains(&topic.name.as_str())) {
            omissions.push(
                "Restart the nodes that run Connect and SQL, so that the restored connectors and \
                 queries start."
                    .to_owned(),
            );
        }

        plan.restored_records = Some(replayed.records);
        Ok(())
    }

    /// The reason why the restore cannot preserve offsets, if any. Also records in `selection` the
    /// topics that an earlier restore run has completed.
    async fn renumbering(
        &self,
        selection: &mut Selection,
        existing: &BTreeMap<String, TopicDescription>,
    ) -> Result<Option<Renumbering>> {
        let topics = &selection.topics;
        let names = Vec::from_iter(
            topics.iter().map(|it| it.name.clone()).filter(|name| name != LEDGER_TOPIC),
        );
        if let Some(obstacle) = exact::obstacle(&self.admin, &names).await? {
            return Ok(Some(Renumbering::Lasting(obstacle)));
        }

        let settings =
            TopicSettings::of_readable(&self.admin, &names, Some(&[TopicOrigins::SETTING])).await?;
        let is_copy = |it: &&Topic| {
            settings
                .get(&it.name)
                .is_some_and(|own| exact::origins(&own.values).nearest() == Some(it.uuid()))
        };
        let copies = BTreeSet::from_iter(topics.iter().filter(is_copy).map(|it| &it.name));

        // Skip the check that all brokers are running if an earlier run of this restore already
        // marked topics as offset-preserving copies. That run checked all brokers, and the resumed
        // restore must preserve offsets too.
        if copies.is_empty()
            && !names.is_empty()
            && let Some(cause) = exact::stopped_broker(&self.admin).await?
        {
            return Ok(Some(Renumbering::StoppedBroker(cause)));
        }

        let partitions = names.iter().flat_map(|name| {
            partitions_of(name, existing.get(name).map_or(0, |it| it.partitions.len()))
        });
        let targets = self.targets(topics, &Vec::from_iter(partitions)).await?;

        // A partition was filled by an earlier run of this restore if it was empty when the restore
        // began and has records now.
        let is_filled =
            |name: TopicPartition| targets.get(&name).is_some_and(|it| it.base == 0 && it.end > 0);
        for topic in topics.iter().filter(|it| copies.contains(&it.name)) {
            let has_ends =
                exact::origins(&settings[&topic.name].values).end_offset(topic.uuid(), 0).is_some();
            if has_ends && partitions_of(&topic.name, topic.partitions.len()).any(is_filled) {
                selection.promoted.insert(topic.name.clone());
            }
        }

        let used = targets
            .iter()
            .find(|(name, it)| it.base > 0 || (it.end > 0 && !copies.contains(&name.topic)));
        Ok(used.map(|(name, _)| {
            let topic = &name.topic;
            Renumbering::Lasting(format!(
                "the topic {topic} has had records. Delete it first to keep the offsets"
            ))
        }))
    }

    /// Writes the backed-up records to the target topics, and returns the consumer group offsets to
    /// restore.
    async fn fill(
        &self,
        selection: &Selection,
        targets: &Targets,
        omissions: &mut Vec<String>,
        observer: &mut dyn Observer,
    ) -> Result<Replayed> {
        let Self { runtime, client, admin, directory, .. } = self;
        let topics = &selection.topics;
        let until_ms = self.options.until_ms.unwrap_or(i64::MAX);
        let new_ids = self.new_ids(topics).await?;
        let is_exact = selection.renumbering_cause.is_none();

        // Never restore the topic that tracks redriven dead letters as an exact copy, because its
        // record keys contain topic ids that must be replaced with the new ones.
        let (copies, renumbered): (Vec<_>, _) =
            selection.unfinished().partition(|it| is_exact && it.name != LEDGER_TOPIC);
        let exact = ExactRestore { runtime, admin, client, directory, new_ids: &new_ids, until_ms };
        let mut replayed = exact.run(&copies, observer).await?;

        let references = References::new(directory, topics, targets, new_ids, until_ms, is_exact);
        let mut replayer = Replayer::new(runtime, client, directory, references, until_ms)?;
        replayer.replay(&renumbered, targets, &mut replayed, observer).await?;

        let ledger = self.ledger_records(&mut replayer.references).await.unwrap_or_else(|error| {
            omissions.push(format!(
                "`redrive` may send dead letters again that it has sent before: {error}"
            ));
            Vec::new()
        });
        replayer.finish(ledger).await?;
        Ok(replayed)
    }

    /// The ids of the restored topics, by their ids in the backup.
    async fn new_ids<'t>(&self, topics: &'t [Topic]) -> Result<BTreeMap<&'t str, Uuid>> {
        let names = Vec::from_iter(topics.iter().map(|topic| topic.name.clone()));
        let deadline = self.runtime.now() + METADATA_TIMEOUT;
        let described = loop {
            match all(self.admin.describe_topics(&names).await?) {
                // Retry until the deadline, because the broker may not know a new topic yet.
                Err(_) if self.runtime.now() < deadline => self.runtime.sleep(RETRY_INTERVAL).await,
                described => break BTreeMap::from_iter(described?),
            }
        };
        Ok(topics.iter().map(|topic| (topic.id.as_str(), described[&topic.name].id)).collect())
    }

    async fn ledger_records(
        &self,
        references: &mut References<'_>,
    ) -> Result<Vec<headwater_client::Record>> {
        let records = references.ledger_records(&self.manifest)?;
        if !records.is_empty() {
            // Check that the redrive ledger topic exists, because a producer would auto-create it
            // without compaction.
            all(self.admin.describe_topics(&[LEDGER_TOPIC.to_owned()]).await?)?;
        }
        Ok(records)
    }

    /// Restores the groups' offsets. Returns a message for each share group that the cluster does
    /// not support.
    async fn commit_offsets(&self, commits: BTreeMap<Group, GroupOffsets>) -> Result<Vec<String>> {
        let mut omissions = Vec::new();
        for (group, offsets) in commits.into_iter().filter(|(group, _)| group.id != MARKER_GROUP) {
            match group.set_offsets(&self.admin, offsets).await {
                Err(Error::Client(error)) if group.is_share && is_unsupported(&error) => omissions
                    .push(format!("The share group {} was not restored: {error}", group.id)),
                Err(Error::Client(error)) => {
                    return Err(Error::about(format!("the offsets of {}", group.id), &error));
                }
                outcome => outcome?,
            }
        }
        Ok(omissions)
    }

    /// Removes from the restore the backed-up topics that still exist in the cluster, and fails if
    /// any other target topic has records. Returns the target topics that exist.
    async fn check_targets(
        &self,
        selection: &mut Selection,
    ) -> Result<BTreeMap<String, TopicDescription>> {
        let mut names =
            Vec::from_iter(self.admin.list_topics(true).await?.into_iter().map(|it| it.name));
        names
            .retain(|name| selection.topics.binary_search_by(|topic| topic.name.cmp(name)).is_ok());
        let existing = BTreeMap::from_iter(all(self.admin.describe_topics(&names).await?)?);
        let partitions = Vec::from_iter(
            existing.iter().flat_map(|(name, it)| partitions_of(name, it.partitions.len())),
        );
        let targets = self.targets(&selection.topics, &partitions).await?;
        let occupied = BTreeSet::from_iter(
            partitions.iter().filter(|it| !targets.contains_key(it)).map(|it| &it.topic),
        );
        let Some(first) = occupied.first() else { return Ok(existing) };
        if !selection.is_partial {
            selection.remove_originals(|topic| {
                existing.get(&topic.name).is_some_and(|it| it.id.to_string() == topic.id)
            });
        }
        match selection.topics.iter().find(|topic| occupied.contains(&topic.name)) {
            Some(topic) => Err(not_empty(&topic.name)),
            None if selection.topics.is_empty() => Err(Error::Refused(format!(
                "The cluster still has all topics of the backup's last run. The topic {first} is \
                 not empty. Nothing was changed. To restore a topic that was deleted before that \
                 run, name it with --topic. {WITHOUT_RECORDS}"
            ))),
            None => Ok(existing),
        }
    }

    /// Builds the committed offset metadata that marks a partition as being filled by this restore.
    /// It consists of the backed-up cluster's id, the topic and the requested point in time, none
    /// of which a later backup run changes.
    fn mark(&self, topic: &str) -> String {
        format!("{} {topic} {}", self.manifest.cluster_id, self.options.until_ms.unwrap_or(-1))
    }

    /// Each target partition's offset at the start of the restore, and its current end offset.
    /// Partitions with records that are not from this restore are omitted.
    async fn targets(&self, topics: &[Topic], partitions: &[TopicPartition]) -> Result<Targets> {
        let mut targets = Targets::new();
        if partitions.is_empty() {
            return Ok(targets);
        }

        let starts =
            offsets(&self.admin, partitions, OffsetSpec::Earliest, IsolationLevel::ReadUncommitted)
                .await?;
        let ends =
            offsets(&self.admin, partitions, OffsetSpec::Latest, IsolationLevel::ReadUncommitted)
                .await?;

        let own = BTreeMap::from_iter(
            topics.iter().map(|topic| (&topic.name, self.mark(&topic.selector()))),
        );
        let of_format_1 = self.mark(&self.manifest.time_ms.to_string());
        for (name, mark) in
            all(self.admin.list_group_offsets(MARKER_GROUP, Some(partitions), false).await?)?
        {
            let end = ends[&name].offset;
            let base = match mark
                .filter(|mark| mark.metadata == own[&name.topic] || mark.metadata == of_format_1)
            {
                Some(mark) => mark.offset,
                None if starts[&name].offset == end => end,
                None => continue,
            };
            targets.insert(name, Target { base, end });
        }

        Ok(targets)
    }

    /// Creates the target topics, and marks their partitions as being restored, so that an
    /// interrupted restore can resume.
    async fn prepare(
        &self,
        selection: &Selection,
        plan: &RestorePlan,
        existing: &BTreeMap<String, TopicDescription>,
    ) -> Result<Targets> {
        let topics = &selection.topics;
        for row in plan.topics.iter().filter(|row| !selection.promoted.contains(&row.name)) {
            let count = row.partitions as i32;
            let Some(present) = existing.get(&row.name) else {
                let configs = WHILE_FILLED
                    .map(|(name, value)| (name.to_owned(), Some(value.to_owned())))
                    .into();
                let replication_factor = Some(row.replication_factor as i16);
                let topic = NewTopic {
                    partitions: Some(count),
                    replication_factor,
                    configs,
                    ..NewTopic::new(&row.name)
                };
                all(self.admin.create_topics(vec![topic], false).await?)?;
                continue;
            };

            if present.partitions.len() < row.partitions {
                let more =
                    NewPartitions { topic: row.name.clone(), total: count, assignments: None };
                all(self.admin.create_partitions(vec![more], false).await?)?;
            }
            settings::replace(&self.admin, &row.name, WHILE_FILLED).await?;
        }

        let partitions: Vec<_> =
            topics.iter().flat_map(|it| partitions_of(&it.name, it.partitions.len())).collect();
        let targets = self.targets(topics, &partitions).await?;
        for topic in selection.unfinished() {
            settings::set_segments(&self.admin, topic).await?;
            settings::enable_tiering(&self.admin, topic).await?;
        }
        if selection.renumbering_cause.is_none() {
            settings::limit_segments(&self.admin, selection.unfinished()).await?;
        }

        let mut marks = Vec::new();
        for topic in topics {
            for name in partitions_of(&topic.name, topic.partitions.len()) {
                let base = targets.get(&name).ok_or_else(|| foreign_records(&name))?.base;
                marks.push((
                    name,
                    CommittedOffset { metadata: self.mark(&topic.selector()), ..base.into() },
                ));
            }
        }
        for marks in marks.chunks(1_000) {
            all(self.admin.alter_group_offsets(MARKER_GROUP, marks.to_vec()).await?)?;
        }
        Ok(targets)
    }

    /// Deletes this restore's offsets from the marker group. The group itself is deleted only if no
    /// other restore has offsets in it.
    async fn remove_marks(&self, targets: &Targets) -> Result<()> {
        if targets.is_empty() {
            return Ok(());
        }
        let marked = self.admin.list_group_offsets(MARKER_GROUP, None, false).await?;
        if marked.iter().all(|(name, _)| targets.contains_key(name)) {
            return all(self.admin.delete_groups(&[MARKER_GROUP.to_owned()]).await).map(drop);
        }
        all(self
            .admin
            .delete_group_offsets(MARKER_GROUP, &Vec::from_iter(targets.keys().cloned()))
            .await?)
        .map(drop)
    }
}

fn is_unsupported(error: &headwater_client::Error) -> bool {
    error.kind() == ErrorKind::UnsupportedVersion || error.is(ErrorCode::UnsupportedVersion)
}

fn renumbering_note(topics: &BTreeSet<String>) -> Option<String> {
    let names = Vec::from_iter(
        topics.iter().map(String::as_str).filter(|name| !name.starts_with("_headwater")),
    );
    (!names.is_empty()).then(|| format!(
        "Records have new offsets in {}. Offsets that are stored elsewhere no longer match them: \
         those of S3 sinks, of `claim_offset`, and in dead letters that were not restored.", names.join(", ")))
}
