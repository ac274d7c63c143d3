//! Chooses the run whose group offsets, settings, quotas and ACLs a restore uses.

use std::collections::{BTreeMap, BTreeSet};

use headwater_client::admin::AclBinding;
use headwater_health::words::some_of;

use super::directory::BackupDirectory;
use super::history::{ClusterState, TopicStates, name_and_id, no_earlier_run, topic_states};
use super::manifest::{Manifest, Partition, SavedRun, Topic};
use super::plan::RestoreOptions;
use crate::error::Result;
use crate::exact;
use crate::groups::Group;
use crate::planner::Original;
use crate::planner::groups::is_changelog;

#[derive(Default)]
pub(super) struct SavedState {
    /// The state of the chosen run. Its ACLs include those of the last run, because a DENY that was
    /// added since must not be lost.
    pub cluster: ClusterState,
    /// The ACLs that the last run no longer found.
    pub deleted_acls: BTreeSet<AclBinding>,
    /// The changelog topics at the time of the restored group offsets.
    pub changelogs: BTreeMap<String, Original>,
    /// The state of all topics in the chosen run.
    pub topics: TopicStates,
    /// The groups that have offsets in each restored topic in the last run, if an earlier one is
    /// chosen.
    pub later_groups: BTreeMap<String, BTreeSet<Group>>,
    pub notes: Vec<String>,
}

impl SavedState {
    /// Reads the state that the options select, and gives `topics` their part of it.
    pub(super) fn choose(
        directory: &BackupDirectory,
        manifest: &Manifest,
        options: &RestoreOptions,
        topics: &mut [Topic],
    ) -> Result<Self> {
        let mut state = Self { cluster: ClusterState::of(manifest), ..Self::default() };

        // The end offsets of a changelog that a later run has seen do not belong to the offsets.
        let with_groups = topics.iter().filter(|it| !groups(it).is_empty());
        let offsets_ms = with_groups.map(|it| it.last_seen_ms).min().unwrap_or(i64::MAX);
        let existing = manifest.topics.iter().filter(|it| it.missing_since_ms.is_none());
        for topic in existing.chain(&*topics).filter(|it| is_changelog(&it.name)) {
            let ends = topic.partitions.iter().map(|it| it.end_offset);
            let ends = ends.filter(|_| topic.last_seen_ms <= offsets_ms);
            let original = Original { id: topic.uuid(), end_offsets: ends.collect() };
            state.changelogs.insert(topic.name.clone(), original);
        }

        let chosen_ms = options.state_ms.or(options.until_ms);
        let run = match chosen_ms {
            Some(time_ms) => manifest.runs.iter().rfind(|run| run.point_ms <= time_ms),
            // A deleted topic has the offsets of the last run that found it. The runs since may
            // have seen a rebuilt cluster, which had lost its ACLs too.
            None => topics
                .iter()
                .filter_map(|it| it.missing_since_ms)
                .max()
                .and_then(|ms| manifest.runs.iter().rfind(|run| run.start_ms < ms)),
        };
        if run.is_none() && options.state_ms.is_some_and(|ms| ms < manifest.time_ms) {
            return Err(no_earlier_run(manifest));
        }

        let mut states = TopicStates::new();
        if let Some(run) = run.filter(|run| manifest.runs.last() != Some(run)) {
            states = directory.read_state(&run.topics)?;
            state.use_run(directory.read_state(&run.cluster)?, &states, run);
        }
        if let Some(time_ms) = chosen_ms
            && (run.is_none() || run != manifest.runs.last())
        {
            state.rewind(manifest, &states, time_ms, topics);
        }

        state.topics = if states.is_empty() { topic_states(manifest) } else { states };
        Ok(state)
    }

    fn use_run(&mut self, earlier: ClusterState, topics: &TopicStates, run: &SavedRun) {
        let mut acls = std::mem::take(&mut self.cluster.acls);
        let current = BTreeSet::from_iter(acls.iter().cloned().map(AclBinding::from));
        let earlier_acls = earlier.acls.iter().cloned().map(AclBinding::from);
        self.deleted_acls = earlier_acls.filter(|acl| !current.contains(acl)).collect();
        acls.extend(self.deleted_acls.iter().cloned().map(Into::into));
        self.cluster = ClusterState { acls, ..earlier };

        let named = topics.iter().filter_map(|(selector, it)| Some((name_and_id(selector)?, it)));
        self.changelogs = named
            .filter(|((name, _), _)| is_changelog(name))
            .map(|((name, id), it)| (name.to_owned(), it.original(id)))
            .collect();

        self.notes.push(format!(
            "Group offsets, settings, quotas and ACLs are those of an earlier run: --state-of {}.",
            run.point_ms
        ));
    }

    /// Gives the topics their state in the last run before `time_ms`, and notes what that run lacks.
    fn rewind(
        &mut self,
        manifest: &Manifest,
        states: &TopicStates,
        time_ms: i64,
        topics: &mut [Topic],
    ) {
        for topic in topics {
            let later = groups(topic);
            // Format 1 does not have the time of each topic.
            let seen_ms =
                if topic.last_seen_ms > 0 { topic.last_seen_ms } else { manifest.time_ms };
            let origins = exact::origins(&topic.settings);
            let original = states.iter().find_map(|(selector, state)| {
                let (name, id) = name_and_id(selector)?;
                (name == topic.name && origins.end_offset(id, 0).is_some()).then_some((id, state))
            });

            if let Some(state) = states.get(&topic.selector()) {
                state.apply(topic);
                self.later_groups.insert(topic.name.clone(), later);
            } else if let Some((id, state)) = original {
                state.apply_to_copy(id, topic);
                self.later_groups.insert(topic.name.clone(), later);
            } else if seen_ms > time_ms && !later.is_empty() {
                topic.partitions.iter_mut().for_each(|it| it.share_deliveries.clear());
                self.notes.push(format!(
                    "No run before that time has {}, so its groups get later offsets, and skip \
                     the records that they had not processed then: {}. Reset their offsets.",
                    topic.name,
                    some_of(&Vec::from_iter(later.iter().map(|it| it.id.as_str())))
                ));
            }
        }
    }
}

pub(super) fn groups(topic: &Topic) -> BTreeSet<Group> {
    topic.partitions.iter().flat_map(Partition::groups).map(|(group, _)| group).collect()
}
