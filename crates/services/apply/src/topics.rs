//! Reads and writes topics, and the settings of groups.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::config::{self, copy_state, node, topic};
use headwater_client::admin::{
    AclResourceType, AlterConfig, AlterOperation, ConfigResource, IsolationLevel, NewPartitions,
    NewTopic, OffsetSpec, ResourceType, TopicDescription,
};
use headwater_client::messages::describe_configs_response::DescribeConfigsResourceResult;
use headwater_client::{ErrorCode, PartitionIndex, TopicPartition};
use headwater_definition::plan::{
    Action, Change, Edits, LiveTopic, LiveTopics, Overrides, Records, TopicState, Values,
};
use headwater_definition::{Definition, Settings};
use headwater_platform::definition::TopicSize;

use crate::refusal::Refusal;
use crate::{Cluster, Error, Result};

const OBJECTS_PER_REQUEST: usize = 200;
/// A controller refuses a request that needs more than 10,000 records.
const RECORDS_PER_REQUEST: usize = 5_000;
/// The `ConfigSource` of a topic's own setting, and that of a group's.
const OWN_SOURCES: [i8; 2] = [1, 8];
/// The `delete.retention.ms` of the topics that sources and views create.
const OWNED_TOMBSTONE_RETENTION_MS: &str = "3153600000000";

type Entries = Vec<DescribeConfigsResourceResult>;

/// The settings of each broker; `None` if the user may not read them.
pub(crate) type BrokerSettings = Option<Vec<Entries>>;

/// The outcome of writing or validating changes.
#[derive(Default)]
pub(crate) struct Written {
    pub refusals: Vec<Refusal>,
    /// The sizes that the controller has given the new topics.
    pub sizes: BTreeMap<String, TopicSize>,
}

pub(crate) fn overrides(entries: &Entries) -> Overrides {
    let own = entries.iter().filter(|entry| OWN_SOURCES.contains(&entry.config_source));
    own.map(|entry| (entry.name.clone(), entry.value.clone())).collect()
}

/// Whether a topic has the settings that SQL gives the topics of sources and views.
pub(crate) fn looks_owned(topic: &LiveTopic) -> bool {
    topic.values.get("delete.retention.ms").is_some_and(|it| it == OWNED_TOMBSTONE_RETENTION_MS)
}

fn live_topic(description: &TopicDescription, entries: Entries) -> LiveTopic {
    LiveTopic {
        partitions: description.partitions.len() as i32,
        replicas: description.partitions.iter().map(|it| it.replicas.len() as i16).collect(),
        overrides: overrides(&entries),
        values: entries.into_iter().filter_map(|it| Some((it.name, it.value?))).collect(),
        records: Records::Present,
    }
}

/// What a topic inherits from a broker. The synonyms of a topic's setting do not show that: Kafka
/// lists `log.retention.hours` among them only if `log.retention.ms` is set too.
fn inherited_values(broker: &Entries) -> Values {
    let value = |name: &str| {
        let text = broker.iter().find(|it| it.name == name).and_then(|it| it.value.as_deref());
        let parsed = node::definition(name).zip(text).and_then(|(row, text)| row.parse(text).ok());
        parsed.unwrap_or(config::Value::Null)
    };
    let rows = topic::definitions();
    rows.map(|row| (row.name.to_owned(), topic::default(row.name, &value).to_string())).collect()
}

/// The state of a topic that a request has failed for.
fn state_after(name: &str, error: headwater_client::Error) -> Result<TopicState> {
    match error.code() {
        // The controller explains an invalid name when the creation is validated.
        Some(ErrorCode::UnknownTopicOrPartition | ErrorCode::InvalidTopicException) => {
            Ok(TopicState::Absent)
        }
        Some(ErrorCode::TopicAuthorizationFailed) => Ok(TopicState::Refused(format!(
            "You need DESCRIBE and DESCRIBE_CONFIGS on the topic {name}."
        ))),
        _ => Err(Error::Client("describe the topics", error)),
    }
}

impl Cluster {
    pub(crate) async fn topic_names(&self) -> Result<Vec<String>> {
        let topics = self.admin.list_topics(true).await.map_err(Error::of_client("list topics"))?;
        Ok(topics.into_iter().map(|topic| topic.name).collect())
    }

    /// Who keeps state in a topic, if it is not a user's.
    pub(crate) fn owner_of_topic(&self, name: &str) -> Option<String> {
        const OF_BROKERS: [&str; 3] =
            ["__consumer_offsets", "__transaction_state", "__share_group_state"];

        match OF_BROKERS.contains(&name) || name.starts_with("__headwater_") {
            true => Some("the brokers".to_owned()),
            false => (self.conventions.owner_of)(AclResourceType::Topic, name),
        }
    }

    pub(crate) async fn describe_settings(
        &self,
        kind: ResourceType,
        names: &[String],
    ) -> Vec<(String, headwater_client::Result<Entries>)> {
        let mut all = Vec::new();

        for names in names.chunks(OBJECTS_PER_REQUEST) {
            let resources = names.iter().map(|name| (ConfigResource::new(kind, name), None));
            let described = self.admin.describe_configs(resources.collect(), false, false).await;
            all.extend(described.into_iter().map(|(resource, entries)| (resource.name, entries)));
        }
        all
    }

    /// Describes topics by their names, because a listing omits those that the user may not see.
    pub(crate) async fn read_topics(
        &self,
        names: &[String],
    ) -> Result<BTreeMap<String, TopicState>> {
        let mut states = BTreeMap::new();
        let mut described = BTreeMap::new();

        for names in names.chunks(OBJECTS_PER_REQUEST) {
            let outcomes = self.admin.describe_topics(names).await;
            for (name, outcome) in outcomes.map_err(Error::of_client("describe the topics"))? {
                match (self.owner_of_topic(&name), outcome) {
                    (Some(owner), _) => {
                        let reason = format!("The topic {name} has the state of {owner}.");
                        states.insert(name, TopicState::Refused(reason));
                    }
                    (None, Ok(description)) => drop(described.insert(name, description)),
                    (None, Err(error)) => {
                        drop(states.insert(name.clone(), state_after(&name, error)?))
                    }
                }
            }
        }

        let present = Vec::from_iter(described.keys().cloned());
        for (name, entries) in self.describe_settings(ResourceType::Topic, &present).await {
            let state = match entries.map(|entries| live_topic(&described[&name], entries)) {
                Ok(topic) if topic.values.get(copy_state::MARK).is_some_and(|it| it == "true") => {
                    unfinished_copy(&name)
                }
                Ok(topic) => TopicState::Present(topic),
                Err(error) => state_after(&name, error)?,
            };
            states.insert(name, state);
        }
        Ok(states)
    }

    pub(crate) async fn broker_settings(&self) -> Result<BrokerSettings> {
        let ids = Vec::from_iter(self.broker_ids().await?.iter().map(i32::to_string));
        let described = self.describe_settings(ResourceType::Broker, &ids).await;

        match described.into_iter().map(|(_, entries)| entries).collect() {
            Ok(settings) => Ok(Some(settings)),
            Err(error) if error.is(ErrorCode::ClusterAuthorizationFailed) => Ok(None),
            Err(error) => Err(Error::Client("describe the brokers", error)),
        }
    }

    /// Reads what decides whether the `changed` topics may change. A check without drift needs none
    /// of it.
    pub(crate) async fn read_details(
        &self,
        live: &mut LiveTopics,
        changed: &BTreeSet<&str>,
        brokers: &BrokerSettings,
    ) -> Result<()> {
        live.defaults = brokers.iter().flatten().map(inherited_values).collect();
        self.mark_restored(&mut live.states).await?;

        let mut topics = BTreeMap::new();
        for (name, state) in live.states.iter_mut().filter(|(name, _)| changed.contains(&***name)) {
            if let TopicState::Present(topic) = state {
                topics.insert(name.clone(), topic);
            }
        }

        self.read_records(&mut topics).await;
        Ok(())
    }

    /// Refuses the topics of an unfinished restore into Apache Kafka, which have no mark.
    pub(crate) async fn mark_restored(
        &self,
        states: &mut BTreeMap<String, TopicState>,
    ) -> Result<()> {
        for name in headwater_operations::backup::being_restored(&self.admin).await? {
            states.entry(name.clone()).and_modify(|state| *state = unfinished_copy(&name));
        }
        Ok(())
    }

    /// A partition whose offsets cannot be read counts as one with records.
    async fn read_records(&self, topics: &mut BTreeMap<String, &mut LiveTopic>) {
        let partitions = Vec::from_iter(topics.iter().flat_map(|(name, topic)| {
            let indexes = (0..topic.partitions).map(PartitionIndex);
            indexes.map(|partition| TopicPartition { topic: name.clone(), partition })
        }));
        let offsets = async |spec: OffsetSpec| {
            let wanted = partitions.iter().map(|it| (it.clone(), spec)).collect();
            let listed =
                self.admin.list_offsets_of_existing_topics(wanted, IsolationLevel::ReadUncommitted);
            let listed = listed.await.into_iter();
            BTreeMap::from_iter(listed.filter_map(|(name, it)| Some((name, it.ok()?.offset))))
        };
        let (starts, ends) =
            (offsets(OffsetSpec::Earliest).await, offsets(OffsetSpec::Latest).await);

        topics.values_mut().for_each(|topic| topic.records = Records::NeverWritten);
        for partition in &partitions {
            let records = &mut topics.get_mut(&partition.topic).expect("it was listed").records;
            match starts.get(partition).zip(ends.get(partition)) {
                Some((_, 0)) => {}
                Some((start, end)) if start >= end && *records != Records::Present => {
                    *records = Records::AllDeleted;
                }
                _ => *records = Records::Present,
            }
        }
    }

    /// Counts the replicas that topics will have after their reassignments, during which they have
    /// both the old and the new ones.
    pub(crate) async fn settle_replicas(&self, states: &mut BTreeMap<String, TopicState>) {
        // A user who may not list reassignments gets the counts as they are.
        let moving = self.admin.list_partition_reassignments(None).await.unwrap_or_default();

        let mut counts = BTreeMap::<String, BTreeSet<i16>>::new();
        for (partition, it) in moving {
            let count = it.replicas.len().saturating_sub(it.removing_replicas.len());
            counts.entry(partition.topic).or_default().insert(count as i16);
        }
        for (name, counts) in counts {
            if let Some(TopicState::Present(topic)) = states.get_mut(&name) {
                topic.replicas = counts;
            }
        }
    }

    /// Writes or validates the changes of topics and groups among `changes`.
    pub(crate) async fn write_topics(
        &self,
        definition: &Definition,
        changes: &[&Change],
        validate_only: bool,
    ) -> Result<Written> {
        let mut written = Written::default();
        let mut created = Vec::new();
        let mut widened = Vec::new();
        let mut altered = Vec::new();

        for &change in changes {
            let resource = |kind| ConfigResource::new(kind, &change.name);
            match &change.action {
                Action::CreateTopic => created.push(change),
                Action::AddPartitions(total) => widened.push((change, *total)),
                Action::AlterTopic(edits) => {
                    altered.push((change, resource(ResourceType::Topic), edits))
                }
                Action::AlterGroup(edits) => {
                    altered.push((change, resource(ResourceType::Group), edits))
                }
                _ => {}
            }
        }

        self.create_topics(definition, &created, validate_only, &mut written).await?;

        for batch in altered.chunks(OBJECTS_PER_REQUEST) {
            let request = batch.iter().map(|(_, it, edits)| (it.clone(), alterations(edits)));
            let outcomes = self.admin.incremental_alter_configs(request.collect(), validate_only);

            for ((change, resource, _), (_, outcome)) in batch.iter().zip(outcomes.await) {
                let settings = match resource.kind {
                    ResourceType::Topic => &definition.topics[&change.name].settings,
                    _ => &definition.groups[&change.name].settings,
                };
                written
                    .refusals
                    .extend(outcome.err().map(|it| Refusal::new(change, settings, &it)));
            }
        }

        for (change, total) in widened {
            let request = NewPartitions { topic: change.name.clone(), total, assignments: None };
            let outcomes = self.admin.create_partitions(vec![request], validate_only).await;
            let outcomes = outcomes.map_err(Error::of_client("add partitions"))?;

            // The topic already has them if a simultaneous run has come first.
            let errors = outcomes.into_iter().filter_map(|(_, outcome)| outcome.err());
            let errors = errors.filter(|error| !error.is(ErrorCode::InvalidPartitions));
            written
                .refusals
                .extend(errors.map(|error| Refusal::new(change, &Settings::new(), &error)));
        }
        Ok(written)
    }

    async fn create_topics(
        &self,
        definition: &Definition,
        mut changes: &[&Change],
        validate_only: bool,
        written: &mut Written,
    ) -> Result<()> {
        while !changes.is_empty() {
            let mut records = 0;
            let fits = |change: &&&Change| {
                let topic = &definition.topics[&change.name];
                // The broker's default partition count is not known here.
                records +=
                    topic.partitions.map_or(100, |it| it as usize) + topic.settings.len() + 1;
                records <= RECORDS_PER_REQUEST
            };
            let count = changes.iter().take(OBJECTS_PER_REQUEST).take_while(fits).count();
            let batch = changes.split_off(..count.max(1)).expect("there is a change");

            let request = batch.iter().map(|change| new_topic(definition, &change.name));
            let outcomes = self.admin.create_topics(request.collect(), validate_only).await;
            let outcomes =
                BTreeMap::from_iter(outcomes.map_err(Error::of_client("create topics"))?);

            for change in batch {
                match outcomes.get(&change.name) {
                    Some(Ok(topic)) => {
                        // A user without DESCRIBE_CONFIGS gets -1.
                        let partitions = topic.num_partitions.max(1);
                        let size = TopicSize { partitions, replicas: topic.replication_factor };
                        written.sizes.insert(change.name.clone(), size);
                    }
                    Some(Err(error)) if !error.is(ErrorCode::TopicAlreadyExists) => {
                        let settings = &definition.topics[&change.name].settings;
                        written.refusals.push(Refusal::new(change, settings, error));
                    }
                    // The next plan compares a topic that a simultaneous run has created.
                    _ => {}
                }
            }
        }
        Ok(())
    }
}

fn unfinished_copy(name: &str) -> TopicState {
    TopicState::Refused(format!("A mirror or a restore is still filling the topic {name}."))
}

fn new_topic(definition: &Definition, name: &str) -> NewTopic {
    let topic = &definition.topics[name];
    let configs = topic.settings.iter().map(|(name, it)| (name.clone(), Some(it.value.clone())));

    NewTopic {
        partitions: topic.partitions,
        replication_factor: topic.replicas,
        configs: configs.collect(),
        ..NewTopic::new(name)
    }
}

fn alterations(edits: &Edits) -> Vec<AlterConfig> {
    let alteration = |(name, value): (&String, &Option<String>)| AlterConfig {
        name: name.clone(),
        operation: if value.is_some() { AlterOperation::Set } else { AlterOperation::Delete },
        value: value.clone(),
    };
    edits.iter().map(alteration).collect()
}
