//! Compares topics.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::config::{delete_protection, topic};

use super::settings::{Comparison, Edits, Overrides};
use super::{Action, Options, Plan, loss};
use crate::model::{Place, Topic};

const MIN_ISR: &str = "min.insync.replicas";

/// Effective values of topic settings, by name.
pub type Values = BTreeMap<String, String>;

/// What a topic's offsets show.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Records {
    NeverWritten,
    AllDeleted,
    /// The topic has records, or its offsets were not read.
    #[default]
    Present,
}

#[derive(Clone, Debug, Default)]
pub struct LiveTopic {
    pub partitions: i32,
    /// The replica counts that its partitions have, after the running reassignments.
    pub replicas: BTreeSet<i16>,
    pub overrides: Overrides,
    pub values: Values,
    pub records: Records,
}

#[derive(Clone, Debug)]
pub enum TopicState {
    Absent,
    Present(LiveTopic),
    /// A source or a view owns the topic, so only its deletion protection is compared.
    Owned {
        is_protected: bool,
    },
    /// The topic may not be declared or cannot be read, for this reason.
    Refused(String),
}

#[derive(Clone, Debug, Default)]
pub struct LiveTopics {
    /// The state of each declared topic.
    pub states: BTreeMap<String, TopicState>,
    /// What a topic inherits from each broker. It is empty if the brokers' settings were not read.
    pub defaults: Vec<Values>,
}

impl Topic {
    /// The place of a setting, or that of the topic if it does not declare it.
    pub fn place_of(&self, setting: &str) -> Place {
        self.settings.get(setting).map_or(self.place.clone(), |it| self.place.at(it.line))
    }
}

impl Plan {
    pub fn compare_topics(
        &mut self,
        topics: &BTreeMap<String, Topic>,
        live: &LiveTopics,
        options: &Options,
    ) {
        // Kafka checks a new name against the existing topics, but not against those of the same
        // request.
        let mut new_names = BTreeMap::new();

        for (name, topic) in topics {
            match &live.states[name] {
                TopicState::Absent => {
                    if let Some(other) = new_names.insert(name.replace('.', "_"), name) {
                        let message = format!(
                            "The topic {name} collides with {other}, because metrics do not tell \
                             '.' from '_'."
                        );
                        self.block(&topic.place, message);
                    }
                    self.create_topic(name, topic);
                }
                TopicState::Present(present) => {
                    self.compare_sizes(name, topic, present, options);
                    self.compare_topic_settings((name, topic), present, &live.defaults, options);
                }
                TopicState::Owned { is_protected } => {
                    self.compare_owned(name, topic, *is_protected)
                }
                TopicState::Refused(reason) => self.block(&topic.place, reason.clone()),
            }
        }
    }

    fn compare_owned(&mut self, name: &str, topic: &Topic, is_protected: bool) {
        const SETTING: &str = delete_protection::SETTING;

        let declared = topic.settings.get(SETTING).map(|setting| &setting.value);
        if let Some(value) =
            declared.filter(|it| delete_protection::is_enabled(Some(it)) != is_protected)
        {
            let edits = Edits::from([(SETTING.to_owned(), Some(value.clone()))]);
            let summary = format!("change topic {name}: set {SETTING}={value}");
            self.add(&topic.place, name, summary, Action::AlterTopic(edits));
        }

        let has_sizes = topic.partitions.is_some() || topic.replicas.is_some();
        if has_sizes || declared.is_none() || topic.settings.len() > 1 {
            self.notes.push(topic.place.problem(format!(
                "Skipped the topic {name}, which belongs to a source or a view of SQL. Only \
                 {SETTING} applies to it."
            )));
        }
    }

    fn create_topic(&mut self, name: &str, topic: &Topic) {
        if let Some(replicas) = topic.replicas {
            self.check_min_isr(name, topic, replicas);
        }

        let sizes = [("partitions", topic.partitions), ("replicas", topic.replicas.map(i32::from))];
        let sizes = sizes.into_iter().filter_map(|(name, it)| Some(format!("{name}={}", it?)));
        let settings = topic.settings.iter().map(|(name, it)| format!("{name}={}", it.value));
        let summary = match Vec::from_iter(sizes.chain(settings)).join(", ") {
            parts if parts.is_empty() => format!("create topic {name}"),
            parts => format!("create topic {name}: {parts}"),
        };
        self.add(&topic.place, name, summary, Action::CreateTopic);
    }

    /// Refuses a declared `min.insync.replicas` that the topic cannot reach. Kafka accepts it.
    pub fn check_min_isr(&mut self, name: &str, topic: &Topic, replicas: i16) {
        let declared =
            topic.settings.get(MIN_ISR).and_then(|it| it.value.trim().parse::<i32>().ok());

        if let Some(count) = declared.filter(|count| *count > replicas.into()) {
            let message =
                format!("{MIN_ISR}={count} is above the replica count of {name}, {replicas}.");
            self.block(&topic.place_of(MIN_ISR), message);
        }
    }

    fn compare_sizes(&mut self, name: &str, topic: &Topic, live: &LiveTopic, options: &Options) {
        let place = &topic.place;
        if let Some(count) = topic.replicas.filter(|it| live.replicas != BTreeSet::from([*it])) {
            let present = Vec::from_iter(live.replicas.iter().map(i16::to_string)).join(" and ");
            let lower = if live.replicas.last() > Some(&count) { " --lower" } else { "" };
            let message = format!(
                "The replica count of {name} is {present}, not {count}. To move its records, run \
                 `headwater topics replicate {count} {name}{lower}`."
            );
            self.block(place, message);
        }

        let present = live.partitions;
        let Some(total) = topic.partitions.filter(|total| *total != present) else { return };
        if total < present {
            let message =
                format!("The topic {name} has {present} partitions, and cannot lose any.");
            return self.block(place, message);
        }

        if live.records != Records::NeverWritten && !options.allow_key_moves.contains(name) {
            let message = format!(
                "With {total} partitions instead of {present}, keys of {name} move to other \
                 partitions, and lose their order. --allow-key-moves {name} allows it."
            );
            self.block(place, message);
        }
        let summary = format!("change topic {name}: partitions from {present} to {total}");
        self.add(place, name, summary, Action::AddPartitions(total));
    }

    fn compare_topic_settings(
        &mut self,
        (name, topic): (&str, &Topic),
        live: &LiveTopic,
        defaults: &[Values],
        options: &Options,
    ) {
        // The controller gives a new topic with three replicas this minimum, so it is no drift.
        let mut present = live.overrides.clone();
        if !topic.settings.contains_key(MIN_ISR) && live.replicas.first() >= Some(&3) {
            present.retain(|name, value| name != MIN_ISR || value.as_deref() != Some("2"));
        }

        let comparison = Comparison {
            object: format!("topic {name}"),
            place: &topic.place,
            declared: &topic.settings,
            present: &present,
            lookup: topic::definition,
        };
        let edits: Edits = comparison.edits(options, self);
        if edits.is_empty() {
            return;
        }

        if let Some(replicas) = live.replicas.first().filter(|_| edits.contains_key(MIN_ISR)) {
            self.check_min_isr(name, topic, *replicas);
        }
        if live.records == Records::Present
            && !options.allow_loss.contains(name)
            && let Some((setting, change)) = loss::cause(&live.values, &edits, defaults)
        {
            let message = format!(
                "Changing {change} can delete records of {name}. --allow-loss {name} allows it."
            );
            self.block(&topic.place_of(&setting), message);
        }

        // Removals are in the same request, so that no mix of old and new settings ever applies.
        self.add(&topic.place, name, comparison.summary(&edits), Action::AlterTopic(edits));
    }
}
