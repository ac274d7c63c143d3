//! Plans a restore: selects the topics to restore from the backup, and lists everything that will
//! be omitted.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use headwater_base::config::remote::METADATA_TOPIC;
use headwater_health::words::things;
use serde::Serialize;

use super::contents::Contents;
use super::directory::{BackupDirectory, file_path};
use super::erasures::omit_erased;
use super::manifest::{Manifest, Partition, Settings, Topic};
use super::saved_state::SavedState;
use super::versions::{doubt, was_replaced};
use crate::error::{Error, Result};
use crate::planner::{Change, Choices};

const OMITTED_BY_FORMAT_1: &str = "The backup has format 1, so it may have parts of transactions, \
    and it has no share groups, group settings or quotas. A share group starts at its \
    share.auto.offset.reset, unless you set its offsets before its consumers start.";

#[derive(Clone, Debug, Default)]
pub struct RestoreOptions {
    /// The topics to restore; empty for all. `NAME@ID` selects one of several backed-up topics with
    /// the same name.
    pub topics: Vec<String>,
    /// The timestamp for a point-in-time restore: each partition is restored up to, but excluding,
    /// its first record with a later timestamp.
    pub until_ms: Option<i64>,
    /// Selects the last run before this time for the topics that existed, their group offsets and
    /// settings, the quotas and the ACLs. The default is `until_ms`.
    pub state_ms: Option<i64>,
    /// Topic settings that replace the saved ones.
    pub settings: BTreeMap<String, String>,
    /// Whether missing and damaged files are skipped, and listed in the plan.
    pub skips_damaged: bool,
    /// Whether a stopped broker may cause new offsets.
    pub allows_stopped_brokers: bool,
    /// Whether to restore records that are older than their topic's retention time.
    pub allows_expired: bool,
    pub choices: Choices,
    /// Whether to perform the restore. If false, the files are verified and the cluster is not
    /// changed.
    pub execute: bool,
}

#[derive(Clone, Debug, Serialize)]
pub struct RestorePlan {
    /// When the last run of the backup began.
    pub time_ms: i64,
    pub topics: Vec<TopicRestore>,
    /// The number of ACLs to create.
    pub acls: u64,
    /// The ACLs to create.
    pub new_acls: Vec<String>,
    /// Notes on how the restored data will differ from the original.
    pub notes: Vec<String>,
    /// Messages about parts of the backup that the cluster rejected, and about steps that the user
    /// must still perform.
    pub omissions: Vec<String>,
    /// The records in the restored topics; `None` unless the plan was carried out.
    pub restored_records: Option<u64>,
}

#[derive(Clone, Debug, Serialize)]
pub struct TopicRestore {
    pub name: String,
    pub partitions: usize,
    pub replication_factor: usize,
    /// The number of records to restore.
    pub records: u64,
    pub groups: usize,
}

pub(super) struct Selection {
    /// The topics to restore, sorted by name.
    pub topics: Vec<Topic>,
    /// Whether only some of the backup's topics are restored. If so, only their ACLs and group
    /// settings are restored, and no quotas.
    pub is_partial: bool,
    /// Why the records cannot keep their offsets.
    pub renumbering_cause: Option<String>,
    /// The topics that an earlier, interrupted restore has completed. Applications may already use
    /// them, so these topics and their groups are left unchanged.
    pub promoted: BTreeSet<String>,
    pub state: SavedState,
    /// What each topic gets, once the files are verified.
    pub contents: BTreeMap<String, Contents>,
    notes: Vec<String>,
}

impl Selection {
    pub(super) fn new(
        directory: &BackupDirectory,
        manifest: &Manifest,
        options: &RestoreOptions,
    ) -> Result<Self> {
        let topics = select(directory, manifest, options)?;
        let is_partial = !options.topics.is_empty();
        let selected =
            BTreeMap::from_iter(topics.iter().map(|topic| (&topic.name, topic.selector())));

        let mut notes = Vec::new();
        for topic in &manifest.topics {
            let kind = match selected.get(&topic.name) {
                Some(selector) if *selector != topic.selector() => "another version of",
                None if !is_partial => "the deleted topic",
                _ => continue,
            };
            notes.push(format!(
                "Not restored: {kind} {} with {}. Select it with --topic {}",
                topic.name,
                things(topic.records(), "record"),
                topic.selector()
            ));
        }

        if topics.is_empty() && !notes.is_empty() {
            return Err(Error::Refused(format!(
                "The backup has only deleted topics. --state-of TIME restores those that existed \
                 then.\n{}",
                notes.join("\n")
            )));
        }
        if let Some(time_ms) = options.until_ms.or(options.state_ms) {
            notes.extend(topics.iter().filter_map(|topic| doubt(manifest, topic, time_ms)));
        }
        if let Some(until_ms) = options.until_ms {
            notes.extend(
                topics.iter().filter_map(|topic| point_in_time_note(manifest, topic, until_ms)),
            );
        }

        Ok(Self {
            topics: topics.into_iter().cloned().collect(),
            is_partial,
            renumbering_cause: None,
            promoted: BTreeSet::new(),
            state: SavedState::default(),
            contents: BTreeMap::new(),
            notes,
        })
    }

    pub(super) fn unfinished(&self) -> impl Iterator<Item = &Topic> {
        self.topics.iter().filter(|topic| !self.promoted.contains(&topic.name))
    }

    pub(super) fn remove_originals(&mut self, exists: impl Fn(&Topic) -> bool) {
        let names = Vec::from_iter(
            self.topics.extract_if(.., |topic| exists(topic)).map(|topic| topic.name),
        );
        self.notes.push(format!(
            "Not restored, because the cluster still has them: {}.",
            names.join(", ")
        ));
        self.is_partial = true;
    }

    pub(super) fn remove_files(
        &mut self,
        directory: &BackupDirectory,
        damaged: &BTreeMap<PathBuf, Error>,
    ) -> Result<()> {
        for Topic { name, id, partitions, .. } in &mut self.topics {
            for (index, stored) in partitions.iter_mut().enumerate() {
                let partition = directory.of_partition(id, index)?;
                stored.files.append(&mut stored.tail);
                stored.files.retain(|file| {
                    let Some(error) = damaged.get(&file_path(&partition, file)) else {
                        return true;
                    };
                    self.notes.push(format!(
                        "{name}-{index} lacks {} from offset {} on: {error}",
                        things(file.records, "record"),
                        file.first_offset
                    ));
                    false
                });
            }
        }
        Ok(())
    }

    /// Gives the topics the saved state and the settings that the options select, and reads which
    /// records they get. `defaults` are the cluster's topic settings.
    pub(super) fn resolve(
        &mut self,
        directory: &BackupDirectory,
        manifest: &Manifest,
        options: &RestoreOptions,
        defaults: &Settings,
        now_ms: i64,
    ) -> Result<()> {
        // An earlier state may lack the setting for key versions.
        for topic in &mut self.topics {
            let erased = omit_erased(directory, manifest, topic, options.skips_damaged)?;
            self.notes.extend((erased > 0).then(|| {
                format!("{} omits {} of erased keys.", topic.name, things(erased, "record"))
            }));
        }

        self.state = SavedState::choose(directory, manifest, options, &mut self.topics)?;
        self.notes.append(&mut self.state.notes);

        for topic in &mut self.topics {
            topic.inherited_settings.retain(|name, _| !options.settings.contains_key(name));
            topic.settings.extend(options.settings.clone());

            let contents = Contents::of(directory, topic, defaults, options.until_ms, now_ms)?;
            self.notes.extend(contents.omission(&topic.name));
            self.contents.insert(topic.name.clone(), contents);
        }
        Ok(())
    }

    /// Refuses records that the next retention check would delete, unless the user has chosen that.
    pub(super) fn check_retention(&self, options: &RestoreOptions, change: &mut Change) {
        type Check = fn(&Contents, &str) -> Option<String>;
        let checks: [(&str, Check); 2] =
            [("retention.ms", Contents::expiry), ("retention.bytes", Contents::excess)];

        for (setting, check) in checks {
            let finding = |topic: &Topic| check(&self.contents[&topic.name], &topic.name);
            let mut findings = Vec::from_iter(self.unfinished().filter_map(finding));

            if options.allows_expired || options.settings.contains_key(setting) {
                change.notes.append(&mut findings);
            } else if !findings.is_empty() {
                change.blockers.append(&mut findings);
                change.blockers.push(format!(
                    "--set {setting}=-1 keeps these records, and applies to all restored topics. \
                     --allow-expired keeps each topic's retention."
                ));
            }
        }
    }

    pub(super) fn plan(&self, manifest: &Manifest, brokers: usize, change: &Change) -> RestorePlan {
        let mut notes = [self.notes.as_slice(), &change.notes].concat();

        let thinner =
            self.topics.iter().filter(|topic| topic.replication_factor > brokers).count() as u64;
        if thinner > 0 {
            notes.push(format!(
                "The cluster has fewer brokers than the original: {} will have {}.",
                things(thinner, "topic"),
                things(brokers as u64, "replica")
            ));
        }
        notes.extend(
            self.promoted
                .iter()
                .map(|name| format!("An earlier run has completed {name}, so it is not changed.")),
        );

        // A backup in format version 1 has no `last_seen_ms`. Tell the user which data that format
        // does not include.
        if manifest.topics.iter().all(|it| it.last_seen_ms == 0) {
            notes.push(OMITTED_BY_FORMAT_1.to_owned());
        }

        let older = self.topics.iter().filter(|it| {
            it.missing_since_ms.is_none() && (1..manifest.time_ms).contains(&it.last_seen_ms)
        });
        let older = Vec::from_iter(older.map(|it| it.name.as_str()));
        if !older.is_empty() {
            notes.push(format!(
                "The last run did not copy these topics, so they are older and not consistent with \
                 the others: {}.",
                older.join(", ")
            ));
        }

        notes.extend(self.topics.iter().flat_map(Topic::gaps));
        notes.extend(
            self.renumbering_cause
                .iter()
                .map(|cause| format!("Offsets are translated, because {cause}.")),
        );
        notes.extend(
            self.topics
                .iter()
                .filter_map(|topic| retention_note(topic, self.renumbering_cause.is_none())),
        );
        notes.extend(
            manifest
                .failures
                .iter()
                .map(|failure| format!("The last run of the backup reported: {failure}")),
        );
        notes.extend(
            manifest
                .omissions
                .iter()
                .map(|omission| format!("The last full run of the backup reported: {omission}")),
        );

        let row = |topic: &Topic| TopicRestore {
            name: topic.name.clone(),
            partitions: topic.partitions.len(),
            replication_factor: topic.replication_factor.min(brokers),
            records: self.contents.get(&topic.name).map_or(topic.records(), |it| it.records),
            groups: BTreeSet::from_iter(
                topic.partitions.iter().flat_map(Partition::groups).map(|(group, _)| group),
            )
            .len(),
        };
        RestorePlan {
            time_ms: manifest.time_ms,
            topics: self.topics.iter().map(row).collect(),
            acls: change.new_acls.len() as u64,
            new_acls: change.new_acls.iter().map(ToString::to_string).collect(),
            notes,
            omissions: Vec::new(),
            restored_records: None,
        }
    }
}

/// For a point-in-time restore, returns a warning if the restored topic may lack records that the
/// original had at `until_ms`.
fn point_in_time_note(manifest: &Manifest, topic: &Topic, until_ms: i64) -> Option<String> {
    let name = &topic.name;
    if let Some(next) =
        manifest.topics.iter().find(|it| it.id == topic.id && it.version > topic.version)
    {
        return Some(format!(
            "{name} may lack its last records before that time, because the run after them began a \
             new version. That version is {}",
            next.selector()
        ));
    }
    (topic.tombstone_lifetime_ms().is_some() && until_ms < topic.last_seen_ms).then(|| {
        format!(
            "{name} is compacted. A key that was written again after that time may be missing or \
             have an older value."
        )
    })
}

fn retention_note(topic: &Topic, is_exact: bool) -> Option<String> {
    let name = &topic.name;
    if topic.setting("cleanup.policy") == Some("compact") {
        return None;
    }
    if topic.setting("retention.ms").is_none() {
        return Some(format!(
            "The backup does not have the retention time of {name}, so this cluster's default \
             applies."
        ));
    }
    if is_exact && topic.files().all(|file| file.keeps_codecs) {
        return None;
    }
    let bytes = topic.setting("retention.bytes").filter(|bytes| !bytes.starts_with('-'))?;
    Some(format!(
        "{name} has retention.bytes={bytes}. Its records are compressed anew, so fewer of them may \
         fit."
    ))
}

/// For each topic name, selects the topic that existed at the restore time. Topics deleted by then
/// are restored only if explicitly named.
fn select<'a>(
    directory: &BackupDirectory,
    manifest: &'a Manifest,
    options: &RestoreOptions,
) -> Result<Vec<&'a Topic>> {
    let until_ms = options.until_ms.or(options.state_ms).unwrap_or(i64::MAX);
    let mut chosen = BTreeMap::<&str, &Topic>::new();
    // Skip Apache Kafka's remote log metadata topic, which a stored backup may contain: it is valid
    // only in its own cluster.
    let restorable = || manifest.topics.iter().filter(|topic| topic.name != METADATA_TOPIC);
    for topic in restorable() {
        if chosen
            .get(topic.name.as_str())
            .is_none_or(|old| was_replaced(directory, old, topic, until_ms))
        {
            chosen.insert(&topic.name, topic);
        }
    }

    if options.topics.is_empty() {
        return Ok(chosen
            .into_values()
            .filter(|topic| topic.missing_since_ms.is_none_or(|ms| until_ms < ms))
            .collect());
    }

    let mut named = BTreeMap::new();
    for name in &options.topics {
        let topic = chosen
            .get(name.as_str())
            .copied()
            .or_else(|| restorable().find(|it| it.selector() == *name));
        let topic =
            topic.ok_or_else(|| Error::Refused(format!("The backup has no topic {name}.")))?;
        if named
            .insert(&topic.name, topic)
            .is_some_and(|other| other.selector() != topic.selector())
        {
            return Err(Error::Refused(format!(
                "Only one version of {} can be restored.",
                topic.name
            )));
        }
    }
    Ok(named.into_values().collect())
}

#[cfg(test)]
mod tests {
    use super::super::manifest::RecordFile;
    use super::*;

    fn no_files() -> BackupDirectory {
        BackupDirectory::for_reading(std::path::Path::new(""))
    }

    #[test]
    fn remote_log_metadata_is_not_restored() {
        let topics =
            [METADATA_TOPIC, "t"].map(|name| Topic { name: name.to_owned(), ..Topic::default() });
        let manifest = Manifest { topics: topics.into(), ..Manifest::default() };
        let selected =
            select(&no_files(), &manifest, &RestoreOptions::default()).expect("no topic is named");
        assert_eq!(Vec::from_iter(selected.iter().map(|it| it.name.as_str())), ["t"]);
    }

    #[test]
    fn the_time_chooses_among_topics_of_one_name_and_deleted_topics_need_their_name() {
        let topic = |name: &str, id: &str, first_timestamp, missing_since_ms| {
            let files = vec![RecordFile { first_timestamp, ..RecordFile::default() }];
            let partitions = vec![Partition { files, ..Partition::default() }];
            Topic {
                name: name.to_owned(),
                id: id.to_owned(),
                missing_since_ms,
                partitions,
                ..Topic::default()
            }
        };

        let topics = vec![
            topic("a", "old", 10, Some(300)),
            topic("b", "gone", 10, Some(300)),
            topic("a", "new", 200, None),
        ];
        let manifest = Manifest { topics, ..Manifest::default() };
        let ids = |names: &[&str], until_ms| {
            let options = RestoreOptions {
                topics: names.iter().map(|it| (*it).to_owned()).collect(),
                until_ms,
                ..RestoreOptions::default()
            };
            select(&no_files(), &manifest, &options)
                .expect("known topics")
                .iter()
                .map(|it| it.id.as_str())
                .collect::<Vec<_>>()
        };

        assert_eq!(ids(&[], None), ["new"]);
        assert_eq!(ids(&[], Some(250)), ["new", "gone"]);
        assert_eq!(ids(&[], Some(150)), ["old", "gone"]);
        assert_eq!(ids(&["b"], None), ["gone"]);
    }

    fn notes(manifest: &Manifest, until_ms: Option<i64>) -> String {
        let options = RestoreOptions { until_ms, ..RestoreOptions::default() };
        Selection::new(&no_files(), manifest, &options)
            .expect("a topic is selected")
            .plan(manifest, 1, &Change::default())
            .notes
            .join("\n")
    }

    #[test]
    fn the_plan_names_a_later_topic_that_may_have_existed_at_the_chosen_time() {
        let topic = |id: &str, last_seen_ms, missing_since_ms| {
            let files = vec![RecordFile { first_timestamp: 10, ..RecordFile::default() }];
            Topic {
                name: "a".to_owned(),
                id: id.to_owned(),
                last_seen_ms,
                missing_since_ms,
                partitions: vec![Partition { files, ..Partition::default() }],
                ..Topic::default()
            }
        };
        let topics = vec![topic("old", 100, Some(300)), topic("new", 300, None)];
        let manifest = Manifest { time_ms: 300, topics, ..Manifest::default() };

        let warning = "If the later one existed then, select it with --topic a@new";
        let warns = [50, 200, 350].map(|ms| notes(&manifest, Some(ms)).contains(warning));
        assert_eq!(warns, [false, true, false]);
    }

    #[test]
    fn the_plan_names_what_the_backups_user_could_not_read() {
        let omission = "The quotas were not copied: Cluster authorization failed.";
        let manifest = Manifest {
            topics: vec![Topic { name: "orders".to_owned(), ..Topic::default() }],
            omissions: vec![omission.to_owned()],
            ..Manifest::default()
        };

        assert!(notes(&manifest, None).contains(omission));
    }

    #[test]
    fn the_plan_names_the_topics_that_the_last_run_did_not_copy() {
        let topics =
            [("format-1", 0), ("input", 100), ("output", 200)].map(|(name, last_seen_ms)| Topic {
                name: name.to_owned(),
                last_seen_ms,
                ..Topic::default()
            });
        let manifest = Manifest { time_ms: 200, topics: topics.into(), ..Manifest::default() };
        assert!(notes(&manifest, None).contains("not consistent with the others: input."));
    }

    #[test]
    fn the_plan_names_the_topics_that_may_lack_records_of_the_chosen_time() {
        let settings = [("cleanup.policy", "compact"), ("delete.retention.ms", "1")];
        let first = Topic {
            name: "users".to_owned(),
            id: "id".to_owned(),
            settings: settings.map(|(name, value)| (name.to_owned(), value.to_owned())).into(),
            last_seen_ms: 200,
            missing_since_ms: Some(200),
            ..Topic::default()
        };
        let second =
            Topic { version: 1, last_seen_ms: 300, missing_since_ms: None, ..first.clone() };
        let manifest =
            Manifest { time_ms: 300, topics: vec![first, second], ..Manifest::default() };
        assert!(notes(&manifest, Some(150)).contains("That version is users@id.1"));
        assert!(notes(&manifest, Some(250)).contains("users is compacted."));
        for until_ms in [Some(350), None] {
            assert!(!notes(&manifest, until_ms).contains("may"));
        }
    }
}
