//! Selects the run, topics and groups whose saved state is compared with the cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use headwater_client::admin::TopicDescription;
use headwater_client::{Admin, Runtime, Uuid};
use serde::Serialize;

use crate::backup::directory::BackupDirectory;
use crate::backup::history::{self, ClusterState, TopicState, name_and_id};
use crate::backup::manifest::Manifest;
use crate::backup::topics::being_restored;
use crate::error::{Error, Result};
use crate::inventory::TopicSettings;
use crate::planner::existing_topics;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum StateKind {
    Offsets,
    /// The settings of topics and groups.
    Settings,
    Quotas,
    Acls,
}

#[derive(Clone, Debug, Default)]
pub struct StateOptions {
    pub kinds: BTreeSet<StateKind>,
    /// Limits the restore to these topics and, unless `groups` names some, to their groups.
    pub topics: Vec<String>,
    /// Limits the restore to these groups. Only the topics in `topics` then get settings and ACLs.
    pub groups: Vec<String>,
    /// Selects the last run before this time instead of the last one.
    pub state_ms: Option<i64>,
    /// Whether a group gets its saved offsets although its state is newer or lost.
    pub allows_newer_state: bool,
    pub execute: bool,
}

#[derive(Clone, Debug, Default, Serialize)]
pub struct StatePlan {
    /// When the selected run read the state.
    pub time_ms: i64,
    pub differences: Vec<Difference>,
    /// Notes on what is left as it is, and on the effects of the changes.
    pub notes: BTreeSet<String>,
    /// Messages about the delivery state of share groups that could not be written.
    pub omissions: BTreeSet<String>,
    pub executed: bool,
    #[serde(skip)]
    pub(super) blockers: BTreeSet<String>,
}

/// One value that the restore changes. `None` means that it is not set.
#[derive(Clone, Debug, Serialize)]
pub struct Difference {
    pub kind: StateKind,
    pub subject: String,
    pub current: Option<String>,
    pub restored: Option<String>,
}

impl StatePlan {
    pub(super) fn add<T: ToString>(
        &mut self,
        kind: StateKind,
        subject: String,
        current: Option<T>,
        restored: Option<T>,
    ) {
        let [current, restored] = [current, restored].map(|it| it.as_ref().map(T::to_string));
        self.differences.push(Difference { kind, subject, current, restored });
    }
}

pub(super) struct SavedTopic {
    pub id: Uuid,
    pub selector: String,
    pub state: TopicState,
}

pub(super) struct LiveTopic {
    pub description: TopicDescription,
    pub settings: TopicSettings,
}

pub(super) struct Comparison<'a> {
    pub runtime: &'a Runtime,
    pub admin: &'a Admin,
    pub options: &'a StateOptions,
    pub manifest: Manifest,
    pub cluster: ClusterState,
    /// All topics of the run.
    pub saved: BTreeMap<String, SavedTopic>,
    /// The selected topics that can be given offsets and settings.
    pub live: BTreeMap<String, LiveTopic>,
}

impl<'a> Comparison<'a> {
    /// Also returns a plan that names the topics which are left out.
    pub(super) async fn open(
        runtime: &'a Runtime,
        admin: &'a Admin,
        root: &Path,
        options: &'a StateOptions,
    ) -> Result<(Self, StatePlan)> {
        let directory = BackupDirectory::for_reading(root);
        let manifest = directory.manifest()?;
        let chosen_ms = options.state_ms.unwrap_or(i64::MAX);
        let run = manifest.runs.iter().rfind(|run| run.point_ms <= chosen_ms);

        let time_ms = run.map_or(manifest.time_ms, |run| run.point_ms);
        let mut plan = StatePlan { time_ms, ..StatePlan::default() };
        let (cluster, topics) = match run {
            Some(run) if manifest.runs.last() != Some(run) => {
                (directory.read_state(&run.cluster)?, directory.read_state(&run.topics)?)
            }
            None if chosen_ms < manifest.time_ms => return Err(history::no_earlier_run(&manifest)),
            _ => {
                let reported = manifest.failures.iter().chain(&manifest.omissions);
                plan.notes.extend(reported.map(|it| format!("The backup has reported: {it}")));
                (ClusterState::of(&manifest), history::topic_states(&manifest))
            }
        };

        let saved = BTreeMap::from_iter(topics.into_iter().filter_map(|(selector, state)| {
            let (name, id) = name_and_id(&selector)?;
            Some((name.to_owned(), SavedTopic { id, selector, state }))
        }));
        let live = BTreeMap::new();
        let mut comparison = Self { runtime, admin, options, manifest, cluster, saved, live };
        comparison.check_names()?;

        if options.kinds.iter().any(|it| matches!(it, StateKind::Offsets | StateKind::Settings)) {
            comparison.live = comparison.read_topics(&mut plan).await?;
        }
        Ok((comparison, plan))
    }

    /// Refuses a mistyped name, which would otherwise show no differences.
    fn check_names(&self) -> Result<()> {
        let StateOptions { topics, groups, .. } = self.options;
        let readers = self.readers();
        let is_known =
            |id: &String| readers.contains(id) || self.cluster.group_settings.contains_key(id);

        let missing = if let Some(name) = topics.iter().find(|it| !self.saved.contains_key(*it)) {
            format!("topic {name}")
        } else if let Some(id) = groups.iter().find(|id| !is_known(id)) {
            format!("offsets of group {id} in the selected topics")
        } else {
            return Ok(());
        };
        Err(Error::Refused(format!(
            "That run of the backup has no {missing}. --state-of TIME selects an earlier run."
        )))
    }

    async fn read_topics(&self, plan: &mut StatePlan) -> Result<BTreeMap<String, LiveTopic>> {
        let StateOptions { topics, groups, .. } = self.options;
        let selected = self.saved.iter().filter(|(name, saved)| {
            let has_named_group = || saved.state.groups().iter().any(|it| groups.contains(&it.id));
            self.is_whole() || topics.contains(name) || (topics.is_empty() && has_named_group())
        });
        let selected = BTreeSet::from_iter(selected.map(|(name, _)| name.as_str()));

        let mut existing = existing_topics(self.admin, |name| selected.contains(name)).await?;
        let names = Vec::from_iter(existing.keys().cloned());
        let mut settings = TopicSettings::of(self.admin, &names, None).await?;
        let restoring = being_restored(self.admin).await?;

        let mut live = BTreeMap::new();
        for name in selected {
            match existing.remove(name).zip(settings.remove(name)) {
                None => {
                    self.leave_out(name, "does not exist, or the user may not describe it", plan)
                }
                Some((_, settings)) if settings.is_marked() || restoring.contains(name) => {
                    self.leave_out(name, "is still being restored or mirrored", plan);
                }
                Some((description, settings)) => {
                    live.insert(name.to_owned(), LiveTopic { description, settings });
                }
            }
        }

        if self.is_whole() && live.is_empty() && !self.saved.is_empty() {
            plan.blockers.insert("The cluster has no usable topic of the backup.".to_owned());
        }
        Ok(live)
    }

    /// Reports a topic whose state cannot be restored. That is a refusal if the user has named it,
    /// or has asked for the offsets of a group that reads it.
    pub(super) fn leave_out(&self, topic: &str, cause: &str, plan: &mut StatePlan) {
        if self.options.topics.iter().any(|it| it == topic) {
            plan.blockers.insert(format!("Topic {topic} {cause}."));
        } else if !self.is_whole() && self.options.kinds.contains(&StateKind::Offsets) {
            plan.blockers.insert(format!("Topic {topic} {cause}. --topic selects other topics."));
        } else {
            plan.notes.insert(format!("Left out: topic {topic} {cause}."));
        }
    }

    /// Whether the user has named neither topics nor groups.
    pub(super) fn is_whole(&self) -> bool {
        self.options.topics.is_empty() && self.options.groups.is_empty()
    }

    /// The ids of the selected groups.
    pub(super) fn groups(&self) -> BTreeSet<String> {
        if !self.options.groups.is_empty() {
            return self.options.groups.iter().cloned().collect();
        }
        let configured = self.cluster.group_settings.keys().filter(|_| self.is_whole());
        configured.cloned().chain(self.readers()).collect()
    }

    /// The ids of the groups that have saved offsets in the selected topics.
    pub(super) fn readers(&self) -> BTreeSet<String> {
        let named = &self.options.topics;
        let topics = self.saved.iter().filter(|(name, _)| named.is_empty() || named.contains(name));
        topics.flat_map(|(_, it)| it.state.groups()).map(|group| group.id).collect()
    }
}
