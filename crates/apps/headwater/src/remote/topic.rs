//! What the commands read of a topic before they change it or write to it.

use std::collections::BTreeMap;

use headwater_base::AclOperation;
use headwater_base::config::copy_state::is_copy_setting;
use headwater_client::admin::{
    AlterConfig, AlterOperation, ConfigResource, IsolationLevel, OffsetSpec, ResourceType,
    TopicDescription,
};
use headwater_client::config::Properties;
use headwater_client::consumer::ConsumerConfig;
use headwater_client::{Admin, Consumer, ErrorCode, PartitionIndex, Runtime, TopicPartition};
use headwater_topic_profile::{
    CONSUMER_SETTINGS, Compaction, KeyPlacer, KeySample, SAMPLE_TIMEOUT, SampledEnds, sample_keys,
};

use super::admin::{READ_ALL, about_topic};
use crate::failure::Failure;

/// The DescribeConfigs `ConfigSource` of a value that is set on the topic itself.
const TOPIC_SOURCE: i8 = 1;

pub type Settings = BTreeMap<String, String>;
pub type Offsets = BTreeMap<TopicPartition, i64>;

pub async fn describe(admin: &Admin, name: &str) -> Result<TopicDescription, Failure> {
    let described = admin.describe_topics(&[name.to_owned()]).await?.pop();
    let (_, described) = described.ok_or_else(|| Failure(format!("There is no topic {name}.")))?;

    // SQL gives the topic of a view its name in upper case.
    if described.as_ref().is_err_and(|error| error.is(ErrorCode::UnknownTopicOrPartition))
        && let Ok(topics) = admin.list_topics(false).await
        && let Some(similar) =
            topics.iter().find(|it| it.name != name && it.name.eq_ignore_ascii_case(name))
    {
        return Err(Failure(format!("There is no topic {name}. Did you mean {}?", similar.name)));
    }
    described.map_err(|error| about_topic(name, &error))
}

/// Whether the broker would authorize an operation. Trying it instead would log a denial.
pub fn allows(topic: &TopicDescription, operation: AclOperation) -> bool {
    let is_unknown = topic.authorized_operations == i32::MIN;
    is_unknown || topic.authorized_operations & (1 << operation.code()) != 0
}

/// Fails with the name of the first right that `action` lacks.
pub fn require(
    topic: &TopicDescription,
    needed: &[AclOperation],
    action: &str,
) -> Result<(), Failure> {
    match needed.iter().find(|it| !allows(topic, **it)) {
        Some(missing) => {
            Err(Failure(format!("{action} needs {missing} on the topic {}.", topic.name)))
        }
        None => Ok(()),
    }
}

pub fn indexes(topic: &TopicDescription) -> Vec<i32> {
    topic.partitions.iter().map(|it| it.index).collect()
}

/// The selected partitions, or all if none is selected.
pub fn partitions(
    topic: &TopicDescription,
    selected: &[i32],
) -> Result<Vec<TopicPartition>, Failure> {
    let all = indexes(topic);
    if let Some(index) = selected.iter().find(|index| !all.contains(index)) {
        return Err(Failure(format!("The topic {} has no partition {index}.", topic.name)));
    }

    let wanted = all.into_iter().filter(|index| selected.is_empty() || selected.contains(index));
    let named =
        |index| TopicPartition { topic: topic.name.clone(), partition: PartitionIndex(index) };
    Ok(wanted.map(named).collect())
}

/// Lists one offset of each partition, without regard to open transactions.
pub async fn offsets(
    admin: &Admin,
    partitions: &[TopicPartition],
    spec: OffsetSpec,
) -> Result<Offsets, Failure> {
    let asked = partitions.iter().map(|it| (it.clone(), spec)).collect();
    let listed = admin.list_offsets(asked, READ_ALL).await.into_iter();
    listed.map(|(partition, it)| Ok((partition, it?.offset))).collect()
}

pub async fn committed_offsets(admin: &Admin, group: &str) -> Result<Offsets, Failure> {
    let found = admin.list_group_offsets(group, None, false).await?.into_iter();
    found
        .filter_map(|(partition, it)| it.transpose().map(|it| Ok((partition, it?.offset))))
        .collect()
}

/// A consumer for the functions of `headwater_topic_profile`.
pub fn consumer(
    runtime: &Runtime,
    given: &Properties,
    isolation: IsolationLevel,
) -> Result<Consumer, Failure> {
    let level = if isolation == READ_ALL { "read_uncommitted" } else { "read_committed" };
    let own = CONSUMER_SETTINGS.into_iter().chain([("isolation.level", level)]);

    let mut properties = given.clone();
    properties.retain(|name, _| !name.starts_with("group."));
    properties.extend(own.map(|(name, value)| (name.to_owned(), value.to_owned())));

    // The warnings would be about the settings that the user has meant for another client.
    let (config, _) = ConsumerConfig::from_properties(&properties)?;
    Ok(Consumer::new(runtime, config))
}

/// Samples a topic's newest keys; `None` if the user may not read them.
pub async fn newest_keys(
    runtime: &Runtime,
    given: &Properties,
    topic: &TopicDescription,
) -> Result<Option<KeySample>, Failure> {
    let sample =
        async |consumer: &Consumer| sample_keys(consumer, &topic.name, SampledEnds::Newest).await;
    read_sample(runtime, given, topic, sample).await
}

/// Samples a topic's keys for a write; `None` if the user may not read them.
pub async fn key_placer(
    runtime: &Runtime,
    given: &Properties,
    admin: &Admin,
    topic: &TopicDescription,
) -> Result<Option<KeyPlacer>, Failure> {
    let mut settings = TopicSettings::default();
    if topic.partitions.len() > 1 && allows(topic, AclOperation::DescribeConfigs) {
        settings = TopicSettings::request(admin, &topic.name).await.unwrap_or_default();
    }

    let compaction = Compaction::of(settings.get("cleanup.policy"));
    let open = async |consumer: &Consumer| KeyPlacer::open(consumer, &topic.name, compaction).await;
    read_sample(runtime, given, topic, open).await
}

async fn read_sample<T>(
    runtime: &Runtime,
    given: &Properties,
    topic: &TopicDescription,
    read: impl AsyncFnOnce(&Consumer) -> headwater_client::Result<T>,
) -> Result<Option<T>, Failure> {
    if !allows(topic, AclOperation::Read) {
        return Ok(None);
    }

    let consumer = consumer(runtime, given, READ_ALL)?;
    let outcome = runtime.timeout_at(runtime.now() + SAMPLE_TIMEOUT, read(&consumer)).await;
    consumer.close().await?;

    let too_slow =
        |_| Failure(format!("The newest records of {} were not read in time.", topic.name));
    Ok(Some(outcome.map_err(too_slow)??))
}

#[derive(Default)]
pub struct TopicSettings {
    effective: Settings,
    /// The settings that are set on the topic, without the state of a reassignment or a restore.
    pub own: Settings,
}

impl TopicSettings {
    pub async fn read(admin: &Admin, name: &str) -> Result<Self, Failure> {
        Self::request(admin, name).await.map_err(|error| about_topic(name, &error))
    }

    /// Like [`Self::read`], with the client's error.
    pub async fn request(admin: &Admin, name: &str) -> headwater_client::Result<Self> {
        let asked = vec![(ConfigResource::new(ResourceType::Topic, name), None)];
        let (_, described) = admin.describe_configs(asked, false, false).await.swap_remove(0);

        let mut settings = Self::default();
        for it in described? {
            let Some(value) = it.value else { continue };
            let is_state = is_copy_setting(&it.name) || it.name.ends_with(".throttled.replicas");
            if it.config_source == TOPIC_SOURCE && !is_state {
                settings.own.insert(it.name.clone(), value.clone());
            }
            settings.effective.insert(it.name, value);
        }
        Ok(settings)
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        self.effective.get(name).map(String::as_str)
    }

    pub fn has_policy(&self, policy: &str) -> bool {
        self.get("cleanup.policy").is_some_and(|it| it.contains(policy))
    }

    /// The topic's own settings, without those that depend on its cluster's size or object store.
    pub fn portable(mut self) -> Settings {
        const OF_CLUSTER: [&str; 3] = ["min.insync.replicas", "remote.", "local.retention."];

        self.own.retain(|name, _| !OF_CLUSTER.iter().any(|prefix| name.starts_with(prefix)));
        self.own
    }
}

/// Changes a topic's settings. One without a value returns to its default.
pub async fn configure(
    admin: &Admin,
    name: &str,
    settings: Vec<(String, Option<String>)>,
) -> Result<(), Failure> {
    let change = |(name, value): (String, Option<String>)| AlterConfig {
        operation: if value.is_some() { AlterOperation::Set } else { AlterOperation::Delete },
        name,
        value,
    };
    let resource = ConfigResource::new(ResourceType::Topic, name);
    let changes = vec![(resource, settings.into_iter().map(change).collect())];

    let (_, outcome) = admin.incremental_alter_configs(changes, false).await.swap_remove(0);
    outcome.map_err(|error| about_topic(name, &error))
}
