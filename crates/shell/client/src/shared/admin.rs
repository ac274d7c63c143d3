//! An admin client handle that can be used from any thread and any async executor.

use std::fmt;
use std::rc::Rc;
use std::time::Duration;

use headwater_base::TopicPartition;
use headwater_macros::boxed;

use super::descriptions::{
    ClusterDescription, ConfigEntry, ConsumerGroupDescription, GroupListing, of_cluster, of_config,
    of_group,
};
use super::remote::Remote;
use super::settings::{Options, common_settings, warn};
use crate::admin::{
    Admin, AlterConfig, AlterOperation, CommittedOffset, ConfigResource, Each, IsolationLevel,
    ListedOffset, NewPartitions, NewTopic, OffsetSpec, ResourceType, TopicDescription,
    TopicListing, only,
};
use crate::config::{ClientConfig, Role};
use crate::error::Result;

/// Settings of a [`SharedAdmin`]. Unset ones have Kafka's defaults.
#[derive(Clone, Debug)]
#[must_use = "`build` makes the client"]
pub struct AdminBuilder {
    pub(super) options: Options,
}

common_settings!(AdminBuilder);

impl AdminBuilder {
    /// How long a call may take with all its attempts (`default.api.timeout.ms`).
    pub fn timeout(self, timeout: Duration) -> AdminBuilder {
        self.set("default.api.timeout.ms", timeout.as_millis())
    }

    /// The configuration for an [`Admin`] on the caller's own runtime.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Config`] for an invalid setting.
    pub fn config(&self) -> Result<ClientConfig> {
        let loaded = self.options.settings.load(Role::Admin)?;
        let config = ClientConfig::from_loaded(&loaded)?;
        warn(loaded.warnings);
        Ok(config)
    }

    /// Builds the admin client, which connects on first use.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Config`] with Apache Kafka's message; [`crate::ErrorKind::IllegalState`]
    /// if no thread can be started.
    pub fn build(self) -> Result<SharedAdmin> {
        let config = self.config()?;
        let thread = self.options.thread_or_common()?;
        let admin = Remote::start(&thread, move |runtime| Admin::new(runtime, config))?;
        Ok(SharedAdmin { admin })
    }
}

/// An admin client on a [`ClientThread`](super::ClientThread); cheap to clone. All calls time out
/// after `default.api.timeout.ms`.
#[derive(Clone)]
pub struct SharedAdmin {
    admin: Remote<Admin>,
}

impl fmt::Debug for SharedAdmin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SharedAdmin")
    }
}

impl SharedAdmin {
    /// A builder for an admin client with these bootstrap servers (comma-separated `host:port`).
    pub fn builder(bootstrap_servers: &str) -> AdminBuilder {
        AdminBuilder { options: Options::new(bootstrap_servers) }
    }

    /// Runs code with the underlying [`Admin`] on the client's thread, for operations that have no
    /// method here.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Closed`] when the client's thread has ended.
    pub async fn run<T: Send + 'static>(
        &self,
        work: impl AsyncFnOnce(&Admin) -> T + Send + 'static,
    ) -> Result<T> {
        self.admin.ask("admin", async move |admin: Rc<Admin>| work(&admin).await).await
    }

    /// The cluster's id, its brokers and its controller.
    ///
    /// # Errors
    /// No broker responds in time.
    #[boxed(Send)]
    pub async fn describe_cluster(&self) -> Result<ClusterDescription> {
        self.run(async |admin| admin.describe_cluster(false).await.map(of_cluster)).await?
    }

    // ---- topics ----

    /// Creates a topic.
    ///
    /// # Errors
    /// TOPIC_ALREADY_EXISTS, another error for the topic, or a timeout.
    #[boxed(Send)]
    pub async fn create_topic(&self, topic: NewTopic) -> Result<()> {
        self.run(async move |admin| only(admin.create_topics(vec![topic], false).await?).map(drop))
            .await?
    }

    /// Deletes a topic.
    ///
    /// # Errors
    /// UNKNOWN_TOPIC_OR_PARTITION, or a timeout.
    #[boxed(Send)]
    pub async fn delete_topic(&self, name: &str) -> Result<()> {
        let names = vec![name.to_owned()];
        self.run(async move |admin| only(admin.delete_topics(&names).await?)).await?
    }

    /// All topics except internal ones.
    ///
    /// # Errors
    /// No broker responds in time.
    #[boxed(Send)]
    pub async fn list_topics(&self) -> Result<Vec<TopicListing>> {
        self.run(async |admin| admin.list_topics(false).await).await?
    }

    /// A topic's partitions with their leaders and replicas.
    ///
    /// # Errors
    /// UNKNOWN_TOPIC_OR_PARTITION, or a timeout.
    #[boxed(Send)]
    pub async fn describe_topic(&self, name: &str) -> Result<TopicDescription> {
        let names = vec![name.to_owned()];
        self.run(async move |admin| only(admin.describe_topics(&names).await?)).await?
    }

    /// Increases a topic's partition count to `total`. Keys may map to different partitions
    /// afterwards.
    ///
    /// # Errors
    /// INVALID_PARTITIONS if the topic already has at least `total` partitions, or a timeout.
    #[boxed(Send)]
    pub async fn create_partitions(&self, topic: &str, total: i32) -> Result<()> {
        let wanted = vec![NewPartitions { topic: topic.to_owned(), total, assignments: None }];
        self.run(async move |admin| only(admin.create_partitions(wanted, false).await?)).await?
    }

    /// A topic's configuration, defaults included.
    ///
    /// # Errors
    /// UNKNOWN_TOPIC_OR_PARTITION, or a timeout.
    #[boxed(Send)]
    pub async fn topic_config(&self, topic: &str) -> Result<Vec<ConfigEntry>> {
        let asked = vec![(ConfigResource::new(ResourceType::Topic, topic), None)];
        self.run(async move |admin| {
            let entries = only(admin.describe_configs(asked, false, false).await)?;
            Ok(entries.into_iter().map(of_config).collect())
        })
        .await?
    }

    /// Changes settings of a topic; `None` reverts a setting to its default. Other settings are
    /// unchanged.
    ///
    /// # Errors
    /// INVALID_CONFIG with the reason, in which case nothing has changed, or a timeout.
    #[boxed(Send)]
    pub async fn set_topic_config(
        &self,
        topic: &str,
        entries: &[(&str, Option<&str>)],
    ) -> Result<()> {
        let change = |(name, value): &(&str, Option<&str>)| AlterConfig {
            name: (*name).to_owned(),
            operation: if value.is_some() { AlterOperation::Set } else { AlterOperation::Delete },
            value: value.map(str::to_owned),
        };
        let changes = entries.iter().map(change).collect();
        let changes = vec![(ConfigResource::new(ResourceType::Topic, topic), changes)];
        self.run(async move |admin| only(admin.incremental_alter_configs(changes, false).await))
            .await?
    }

    /// Offsets of partitions: the first, the last, or by time.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Closed`] when the client's thread has ended. Each partition has its own
    /// result.
    #[boxed(Send)]
    pub async fn list_offsets(
        &self,
        questions: Vec<(TopicPartition, OffsetSpec)>,
    ) -> Result<Each<TopicPartition, ListedOffset>> {
        self.run(async move |admin| {
            admin.list_offsets(questions, IsolationLevel::ReadUncommitted).await
        })
        .await
    }

    // ---- groups ----

    /// The groups of all brokers.
    ///
    /// # Errors
    /// A broker does not respond in time.
    #[boxed(Send)]
    pub async fn list_groups(&self) -> Result<Vec<GroupListing>> {
        self.run(async |admin| {
            let groups = admin.list_groups(&[], &[]).await?;
            Ok(groups.into_iter().map(GroupListing::from_wire).collect())
        })
        .await?
    }

    /// Describes a consumer group of either protocol: its state, members and assignments.
    ///
    /// # Errors
    /// GROUP_ID_NOT_FOUND, or a timeout.
    #[boxed(Send)]
    pub async fn describe_group(&self, group: &str) -> Result<ConsumerGroupDescription> {
        let groups = vec![group.to_owned()];
        self.run(async move |admin| {
            only(admin.describe_consumer_groups(&groups).await).map(of_group)
        })
        .await?
    }

    /// The committed offsets of a group.
    ///
    /// # Errors
    /// UNSTABLE_OFFSET_COMMIT while a transaction is committing one of them, or a timeout.
    pub async fn list_group_offsets(
        &self,
        group: &str,
    ) -> Result<Vec<(TopicPartition, CommittedOffset)>> {
        self.group_offsets(group, true).await
    }

    /// As [`Self::list_group_offsets`], but ignores the pending offsets of open transactions. Use
    /// it to monitor a running group.
    ///
    /// # Errors
    /// When its coordinator does not respond in time.
    pub async fn last_committed_offsets(
        &self,
        group: &str,
    ) -> Result<Vec<(TopicPartition, CommittedOffset)>> {
        self.group_offsets(group, false).await
    }

    #[boxed(Send)]
    async fn group_offsets(
        &self,
        group: &str,
        require_stable: bool,
    ) -> Result<Vec<(TopicPartition, CommittedOffset)>> {
        let group = group.to_owned();
        self.run(async move |admin| {
            let offsets = admin.list_group_offsets(&group, None, require_stable).await?;
            let known = offsets.into_iter().filter_map(|(partition, offset)| match offset {
                Ok(offset) => offset.map(|offset| Ok((partition, offset))),
                Err(error) => Some(Err(error)),
            });
            known.collect()
        })
        .await?
    }

    /// Sets committed offsets of a group that has no members.
    ///
    /// # Errors
    /// The error of the first rejected offset, such as UNKNOWN_MEMBER_ID for a group with members.
    #[boxed(Send)]
    pub async fn alter_group_offsets(
        &self,
        group: &str,
        offsets: Vec<(TopicPartition, CommittedOffset)>,
    ) -> Result<()> {
        let group = group.to_owned();
        self.run(async move |admin| {
            let altered = admin.alter_group_offsets(&group, offsets).await?;
            altered.into_iter().try_for_each(|(_, result)| result)
        })
        .await?
    }

    /// Deletes a group that has no members, with its offsets.
    ///
    /// # Errors
    /// NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND, or a timeout.
    #[boxed(Send)]
    pub async fn delete_group(&self, group: &str) -> Result<()> {
        let groups = vec![group.to_owned()];
        self.run(async move |admin| only(admin.delete_groups(&groups).await)).await?
    }
}
