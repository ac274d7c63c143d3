//! A cluster's nodes, replicas, sizes and topic settings at one moment.

use std::collections::{BTreeMap, BTreeSet};

use headwater_client::admin::{
    ConfigResource, IsolationLevel, ListedOffset, OffsetSpec, ResourceType,
};
use headwater_client::messages::describe_log_dirs_response::DescribeLogDirsResult;
use headwater_client::{Admin, ErrorCode, PartitionIndex, TopicPartition};
use headwater_health::unknown::{Unknown, hidden_topics, probed_view};
use headwater_health::{Placed, View};

use crate::error::{Error, Result, all};

/// The maximum number of topics in one DescribeConfigs request.
pub(crate) const TOPICS_PER_REQUEST: usize = 500;
/// The `config_source` of a setting that is set on the topic itself.
const TOPIC_SOURCE: i8 = 1;
/// The largest default of `headwater.log.dir.reserve.bytes`.
const MAX_RESERVE_BYTES: u64 = 64 << 20;

#[derive(Clone, Debug, Default)]
pub struct Inventory {
    pub view: View,
    /// The log directories of the brokers that are up.
    pub directories: BTreeMap<i32, Vec<LogDirectory>>,
}

#[derive(Clone, Debug, Default)]
pub struct LogDirectory {
    pub path: String,
    /// The size of the directory's file system; `None` if the broker does not report it.
    pub total_bytes: Option<u64>,
    pub usable_bytes: Option<u64>,
    /// Whether the log directory is online and not cordoned.
    pub takes_replicas: bool,
    /// The replicas in the log directory, with their sizes.
    pub replicas: BTreeMap<TopicPartition, u64>,
    /// Whether a replica is being copied into this log directory from another.
    pub has_future_replica: bool,
}

impl From<DescribeLogDirsResult> for LogDirectory {
    fn from(result: DescribeLogDirsResult) -> Self {
        let mut directory = Self {
            path: result.log_dir,
            total_bytes: u64::try_from(result.total_bytes).ok().filter(|bytes| *bytes > 0),
            usable_bytes: u64::try_from(result.usable_bytes).ok(),
            takes_replicas: result.error_code == 0 && !result.is_cordoned,
            ..Self::default()
        };
        for topic in result.topics {
            for replica in topic.partitions {
                directory.has_future_replica |= replica.is_future_key;
                if !replica.is_future_key {
                    let name = partition(&topic.name, replica.partition_index);
                    directory
                        .replicas
                        .insert(name, u64::try_from(replica.partition_size).unwrap_or(0));
                }
            }
        }
        directory
    }
}

impl LogDirectory {
    pub fn bytes(&self) -> u64 {
        self.replicas.values().sum()
    }

    /// The disk space that a broker keeps free by default.
    pub(crate) fn default_reserve_bytes(&self) -> u64 {
        MAX_RESERVE_BYTES.min(self.total_bytes.unwrap_or(0) / 20)
    }
}

/// An inventory, with the limits of what the user could read.
pub(crate) struct Survey {
    pub inventory: Inventory,
    /// The topics of the inventory of which the user may see only the replicas and settings.
    pub protected: Vec<String>,
    /// What the inventory lacks: unresponsive brokers and hidden topics.
    pub unknown: Vec<Unknown>,
}

impl Survey {
    fn require_complete(self) -> Result<Self> {
        if self.unknown.is_empty() {
            return Ok(self);
        }
        let causes: Vec<_> = self.unknown.iter().map(Unknown::to_string).collect();
        Err(Error::Refused(format!(
            "The load of the brokers is unknown: {}.",
            causes.join(", and ")
        )))
    }
}

impl Inventory {
    pub async fn of(admin: &Admin) -> Result<Self> {
        let view = View::of(admin).await?;
        let described = log_directories(admin, &view.brokers()).await?;
        Ok(Self::new(view, described))
    }

    /// Builds the cluster inventory from the brokers that respond.
    pub(crate) async fn survey(admin: &Admin) -> Result<Survey> {
        let (mut view, silent) = probed_view(admin).await?;
        let responding: Vec<_> =
            view.brokers().into_iter().filter(|id| !silent.contains(id)).collect();
        let described = log_directories(admin, &responding).await?;

        let unlisted = hidden_topics(admin, &view, described.values().flatten()).await?;
        let hidden = add_unlisted_topics(admin, &mut view, &unlisted).await?;
        Ok(Survey {
            inventory: Self::new(view, described),
            protected: unlisted.into_iter().filter(|name| !hidden.contains(name)).collect(),
            unknown: Unknown::list(silent, hidden),
        })
    }

    /// Reads the cluster's inventory like [`Self::of`], but fails if a broker does not respond or
    /// the user may not describe a topic.
    pub async fn complete(admin: &Admin) -> Result<Self> {
        Ok(Self::survey(admin).await?.require_complete()?.inventory)
    }

    /// Reads the cluster's inventory like [`Self::complete`], but without the protected topics that
    /// the user can describe only by name, and so cannot throttle. Also returns their names.
    pub async fn movable(admin: &Admin) -> Result<(Self, Vec<String>)> {
        let Survey { mut inventory, protected, .. } =
            Self::survey(admin).await?.require_complete()?;
        inventory.view.partitions.retain(|it| !protected.contains(&it.name.topic));
        Ok((inventory, protected))
    }

    fn new(view: View, described: DescribedDirectories) -> Self {
        let directories = described
            .into_iter()
            .map(|(id, all)| (id, all.into_iter().map(LogDirectory::from).collect()));
        Self { view, directories: directories.collect() }
    }

    /// The size of each partition's largest replica.
    pub fn sizes(&self) -> BTreeMap<&TopicPartition, u64> {
        let mut sizes = BTreeMap::new();
        for (name, bytes) in
            self.directories.values().flatten().flat_map(|directory| &directory.replicas)
        {
            let size = sizes.entry(name).or_insert(0);
            *size = (*bytes).max(*size);
        }
        sizes
    }
}

/// Describes by name the protected topics that topic listings omit, and adds their partitions to
/// `view`. Returns the names that could not be described.
pub(crate) async fn add_unlisted_topics(
    admin: &Admin,
    view: &mut View,
    names: &[String],
) -> Result<Vec<String>> {
    let mut hidden = Vec::new();
    if names.is_empty() {
        return Ok(hidden);
    }
    for (topic, described) in admin.describe_topics(names).await? {
        match described {
            Ok(described) => {
                view.partitions.extend(described.partitions.into_iter().map(|it| Placed {
                    name: partition(&topic, it.index),
                    leader: it.leader.unwrap_or(-1),
                    replicas: it.replicas,
                    isr: it.isr,
                }))
            }
            Err(_) => hidden.push(topic),
        }
    }
    Ok(hidden)
}

type DescribedDirectories = BTreeMap<i32, Vec<DescribeLogDirsResult>>;

pub(crate) async fn log_directories(
    admin: &Admin,
    brokers: &[i32],
) -> Result<DescribedDirectories> {
    let described = admin.describe_log_dirs(brokers, None).await.into_iter();
    described
        .map(|(id, all)| {
            Ok((id, all.map_err(|error| Error::about(format!("broker {id}"), &error))?))
        })
        .collect()
}

/// The settings of a topic.
#[derive(Clone, Debug, Default)]
pub struct TopicSettings {
    /// The effective values of the topic's settings.
    pub values: BTreeMap<String, String>,
    /// The names of the settings that are set on the topic itself.
    pub overridden: BTreeSet<String>,
}

impl TopicSettings {
    /// Fetches the settings `names` (all if `None`) of each topic, skipping topics that no longer
    /// exist.
    pub async fn of(
        admin: &Admin,
        topics: &[String],
        names: Option<&[&str]>,
    ) -> Result<BTreeMap<String, Self>> {
        Self::describe(admin, topics, names, &[ErrorCode::UnknownTopicOrPartition]).await
    }

    /// Describes topic settings like [`Self::of`], but skips topics whose settings the user may not
    /// read.
    pub(crate) async fn of_readable(
        admin: &Admin,
        topics: &[String],
        names: Option<&[&str]>,
    ) -> Result<BTreeMap<String, Self>> {
        let skipped = [ErrorCode::UnknownTopicOrPartition, ErrorCode::TopicAuthorizationFailed];
        Self::describe(admin, topics, names, &skipped).await
    }

    async fn describe(
        admin: &Admin,
        topics: &[String],
        names: Option<&[&str]>,
        skipped: &[ErrorCode],
    ) -> Result<BTreeMap<String, Self>> {
        let names: Option<Vec<String>> =
            names.map(|names| names.iter().copied().map(str::to_owned).collect());

        let mut found = BTreeMap::new();
        for topics in topics.chunks(TOPICS_PER_REQUEST) {
            let wanted = topics
                .iter()
                .map(|topic| (ConfigResource::new(ResourceType::Topic, topic), names.clone()));
            for (topic, described) in admin.describe_configs(wanted.collect(), false, false).await {
                let entries = match described {
                    Ok(entries) => entries,
                    Err(error) if skipped.iter().any(|code| error.is(*code)) => continue,
                    Err(error) if error.is(ErrorCode::TopicAuthorizationFailed) => {
                        return Err(Error::about(
                            format!("the settings of {} need DESCRIBE_CONFIGS", topic.name),
                            &error,
                        ));
                    }
                    Err(error) => {
                        return Err(Error::about(
                            format!("the settings of {}", topic.name),
                            &error,
                        ));
                    }
                };

                let overridden = entries
                    .iter()
                    .filter(|it| it.config_source == TOPIC_SOURCE && it.value.is_some());
                let overridden = overridden.map(|it| it.name.clone()).collect();
                let values =
                    entries.into_iter().filter_map(|it| Some((it.name, it.value?))).collect();
                found.insert(topic.name, Self { values, overridden });
            }
        }
        Ok(found)
    }

    pub fn number(&self, name: &str) -> Option<i64> {
        self.values.get(name)?.parse().ok()
    }

    pub(crate) fn is_tiered(&self) -> bool {
        self.values.get(REMOTE_STORAGE).is_some_and(|it| it.eq_ignore_ascii_case("true"))
    }

    pub fn min_in_sync(&self) -> usize {
        self.number("min.insync.replicas")
            .and_then(|count| usize::try_from(count).ok())
            .unwrap_or(1)
    }
}

/// The setting that makes a topic tiered.
pub(crate) const REMOTE_STORAGE: &str = "remote.storage.enable";

pub(crate) fn partition(topic: &str, index: i32) -> TopicPartition {
    TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) }
}

/// The names of the topics in a snapshot of the cluster's state.
pub(crate) fn topic_names(view: &View) -> Vec<String> {
    let mut names: Vec<_> = view.partitions.iter().map(|it| it.name.topic.clone()).collect();
    names.dedup();
    names
}

/// Lists the offset that `spec` selects, such as the earliest or latest, for each partition.
pub(crate) async fn offsets<'a>(
    admin: &Admin,
    partitions: impl IntoIterator<Item = &'a TopicPartition>,
    spec: OffsetSpec,
    isolation: IsolationLevel,
) -> Result<BTreeMap<TopicPartition, ListedOffset>> {
    let wanted = partitions.into_iter().map(|name| (name.clone(), spec)).collect();
    Ok(all(admin.list_offsets(wanted, isolation).await)?.into_iter().collect())
}
