//! Code shared by the MirrorMaker 2 source, checkpoint and heartbeat connectors: the source and
//! target clusters, their clients, and the selection of topics to mirror.

use std::collections::BTreeMap;
use std::sync::OnceLock;
use std::time::Duration;

use headwater_base::config::kerberos::restrict_login;
use headwater_base::config::protection::SERVICE_TOPICS;
use headwater_client::admin::{IsolationLevel, NewTopic, OffsetSpec};
use headwater_client::shared::{BaseConfig, SharedAdmin};
use headwater_client::{Error, ErrorCode, TopicPartition};
use headwater_connect_data::{Named, Record, Schema, SchemaAndValue, SchemaType};
use headwater_connector_api::gaps::Gap;
use headwater_connector_api::{ConnectError, Context, Problem, Properties, Result};
use headwater_operations::broker_lists;
use tokio::time::{Instant, sleep_until};

use crate::cluster::Cluster;
use crate::msk;
use crate::naming::{Naming, SERVICE_TOPIC_PREFIX};
use crate::settings::FlowConfig;

/// How long a mirror task's poll waits at most.
pub(crate) const POLL_TIMEOUT: Duration = Duration::from_millis(500);
/// The timeout for each Kafka request that is sent to validate the connector's configuration.
const CHECK_TIMEOUT: Duration = Duration::from_secs(4);

/// The log start offset and the high watermark of a partition.
#[derive(Clone, Copy)]
pub(crate) struct Extent {
    pub start: i64,
    pub end: i64,
}

/// A replication flow from a source cluster to a target cluster.
pub(crate) struct Flow {
    pub config: FlowConfig,
    pub naming: Naming,
    pub context: Context,
    /// The names and prefixes that the source's brokers list as the services' topics.
    service_topics: OnceLock<Vec<String>>,
}

impl Flow {
    pub(crate) fn new(config: &FlowConfig, context: &Context) -> Self {
        Self {
            config: config.clone(),
            naming: Naming::new(config),
            context: context.clone(),
            service_topics: OnceLock::new(),
        }
    }

    /// Asks the source for the configured names of its services' topics. [`Self::mirrors`] knows
    /// only the default names before.
    pub(crate) async fn find_service_topics(&self, source: &SharedAdmin) -> Result<()> {
        if self.service_topics.get().is_some() {
            return Ok(());
        }

        let read = source.run(async |admin| broker_lists::read(admin, &[SERVICE_TOPICS]).await);
        let names = match read.await.flatten() {
            Ok(lists) => lists.into_values().flatten().collect(),
            Err(error) if error.retriable() => return Err(Cluster::Source.error(error)),
            // Other brokers may not describe themselves. Headwater's refuse a user without rights
            // on the cluster, and then hide these topics from an ACL on `*`.
            Err(_) => Vec::new(),
        };
        self.service_topics.get_or_init(|| names);
        Ok(())
    }

    /// Whether a topic is left out as the services' state, which has the connectors' passwords. Only
    /// its exact name selects it, and only for a copy that cannot replace the target's own state.
    fn withholds(&self, topic: &str) -> bool {
        let is_named = || {
            let mut entries =
                self.config.properties.get("topics").into_iter().flat_map(|it| it.split(','));
            entries.any(|entry| entry.trim().replace('\\', "") == topic)
        };
        let declared = self.service_topics.get().map_or(&[][..], Vec::as_slice);
        let would_replace = self.naming.is_identity && topic.starts_with(SERVICE_TOPIC_PREFIX);
        self.naming.is_service_state(topic, declared) && (would_replace || !is_named())
    }

    pub(crate) fn mirrors(&self, topic: &str) -> bool {
        let topics = &self.config.topics;
        let is_selected = topics.included.matches(topic) && !topics.excluded.matches(topic);
        let is_heartbeats = topics.includes_heartbeats && self.naming.is_heartbeats(topic);
        (is_selected || is_heartbeats) && self.naming.may_mirror(topic) && !self.withholds(topic)
    }

    /// Returns the target cluster's partition to which the `source` partition is mirrored.
    pub(crate) fn remote_partition(&self, source: &TopicPartition) -> TopicPartition {
        TopicPartition { topic: self.naming.remote(&source.topic), partition: source.partition }
    }

    /// Whether this is a migration, in which target topics must equal the source topics. False with
    /// transforms, which can change, drop and reroute records.
    pub(crate) fn is_migration(&self) -> bool {
        self.config.topics.is_migration && self.config.transforms.is_empty()
    }

    /// The cluster and the name of the offset syncs topic.
    pub(crate) fn offset_syncs(&self) -> (Cluster, String) {
        match self.config.topics.syncs_cluster {
            Cluster::Target => {
                (Cluster::Target, self.naming.offset_syncs_topic(&self.naming.source_alias))
            }
            Cluster::Source => {
                (Cluster::Source, self.naming.offset_syncs_topic(&self.naming.target_alias))
            }
        }
    }

    /// The configuration of a cluster's `admin`, `producer` or `consumer` clients.
    pub(crate) fn client(&self, cluster: Cluster, role: &str) -> Result<BaseConfig> {
        let mut settings = client_settings(&self.config.properties, cluster, role);
        for (name, value) in &mut settings {
            *value = self.allowed_file(name, value)?;
        }

        let client_id = format!(
            "{}->{}|{}",
            self.naming.source_alias,
            self.naming.target_alias,
            self.context.connector_name()
        );
        settings.entry("client.id".to_owned()).or_insert(client_id);

        let mut set_default = |name: &str, value: &str| {
            settings.entry(name.to_owned()).or_insert_with(|| value.to_owned());
        };
        match role {
            "admin" if self.config.admin_timeout_ms.is_set => {
                set_default("default.api.timeout.ms", &self.config.admin_timeout_ms.to_string());
                set_default(
                    "request.timeout.ms",
                    &self.config.admin_timeout_ms.value.min(30_000).to_string(),
                );
            }
            "consumer" => {
                set_default("auto.offset.reset", "earliest");
                set_default("max.poll.records", "2000");
                set_default("fetch.max.bytes", "4194304");
                set_default("allow.auto.create.topics", "false");
            }
            _ => {}
        }

        if msk::uses_iam(&settings) {
            return msk::client(settings, &self.context)
                .map_err(|error| error.context(format!("The {} cluster", cluster.name())));
        }
        BaseConfig::from_properties(&settings).map_err(|error| cluster.error(error))
    }

    pub(crate) fn admin(&self, cluster: Cluster) -> Result<SharedAdmin> {
        self.client(cluster, "admin")?.admin().build().map_err(|error| cluster.error(error))
    }

    /// If a client setting names a file, checks that the Connect worker permits access to it and
    /// returns the resolved path. Other values are returned unchanged.
    fn allowed_file(&self, name: &str, value: &str) -> Result<String> {
        let allowed =
            |path: &str| Ok(self.context.allowed_path(path)?.to_string_lossy().into_owned());
        let text = value.trim();
        match text.split_once(':').filter(|(scheme, _)| scheme.eq_ignore_ascii_case("file")) {
            _ if text.is_empty() => Ok(value.to_owned()),
            _ if name.ends_with(".location") || name.ends_with(".file") => allowed(text),
            _ if name.ends_with("sasl.jaas.config") && self.context.restricts_files() => {
                restrict_login(text, allowed, ConnectError::config)
            }
            Some((_, path)) if path.contains('%') => {
                Err(ConnectError::config(format!("The file URL in {name} must not contain %.")))
            }
            Some((_, path)) => {
                Ok(format!("file://{}", allowed(&format!("/{}", path.trim_start_matches('/')))?))
            }
            None => Ok(value.to_owned()),
        }
    }

    pub(crate) fn report_gap(&self, gap: Gap) {
        match self.config.topics.is_migration {
            // `headwater mirror` has no way to acknowledge a gap.
            true => self.context.warn(gap.message()),
            false => self.context.report_gap(gap),
        }
    }

    /// The replication factor that `setting` gives to a new topic; `None` is the brokers' default.
    pub(crate) async fn replicas(
        &self,
        setting: &Named<i16>,
        topic: &str,
        admin: &SharedAdmin,
    ) -> Result<Option<i16>, Error> {
        if setting.is_set {
            return Ok(Some(setting.value).filter(|factor| *factor >= 0));
        }

        // A broker that is down is not listed, but it can get a replica, as a validation shows.
        let listed = admin.describe_cluster().await?.brokers.len();
        let least = setting.value.min(listed.try_into().unwrap_or(i16::MAX));
        for factor in (least + 1..=setting.value).rev() {
            let topic = NewTopic { replication_factor: Some(factor), ..NewTopic::new(topic) };
            let validate =
                admin.run(async move |admin| admin.create_topics(vec![topic], true).await);
            if validate.await.flatten()?.pop().is_some_and(|(_, outcome)| outcome.is_ok()) {
                return Ok(Some(factor));
            }
        }
        Ok(Some(least))
    }

    /// Creates a compacted single-partition topic if it is missing. The topic is described first,
    /// so that the CREATE permission is not needed if it exists.
    pub(crate) async fn ensure_internal_topic(
        &self,
        cluster: Cluster,
        name: &str,
        replicas_setting: &Named<i16>,
    ) -> Result<()> {
        let admin = self.admin(cluster)?;

        let create = async {
            match admin.describe_topic(name).await {
                Err(error) if error.is(ErrorCode::UnknownTopicOrPartition) => {}
                outcome => return outcome.map(drop),
            }

            let replication_factor = self.replicas(replicas_setting, name, &admin).await?;
            let configs = vec![("cleanup.policy".to_owned(), Some("compact".to_owned()))];
            admin
                .create_topic(NewTopic {
                    partitions: Some(1),
                    replication_factor,
                    configs,
                    ..NewTopic::new(name)
                })
                .await
                .inspect(|()| {
                    // Name the connector, because the migration monitor calls this outside the span
                    // of a task.
                    tracing::info!(
                        connector = self.context.connector_name(),
                        cluster = cluster.name(),
                        topic = name,
                        "created an internal topic"
                    )
                })
        };

        match create.await {
            Err(error) if !error.is(ErrorCode::TopicAlreadyExists) => {
                Err(cluster.error(error).context(format!("Cannot create topic {name}")))
            }
            _ => Ok(()),
        }
    }

    /// Logs a failure that affects only one topic or group as a warning, so that the others are
    /// still mirrored. A cluster outage is returned as an error.
    pub(crate) fn tolerate<T>(
        &self,
        cluster: Cluster,
        what: &str,
        outcome: Result<T, Error>,
    ) -> Result<Option<T>> {
        match outcome {
            Ok(value) => Ok(Some(value)),
            // Skip, without a warning, a topic or group that was just deleted or is not created
            // yet.
            Err(error)
                if error.is(ErrorCode::UnknownTopicOrPartition)
                    || error.is(ErrorCode::GroupIdNotFound) =>
            {
                Ok(None)
            }
            Err(error) if error.retriable() => Err(cluster.error(error).context(what)),
            Err(error) => {
                self.context.warn(cluster.error(error).context(what).to_string());
                Ok(None)
            }
        }
    }

    /// Lists the log start or end offsets of the given partitions, omitting those that do not
    /// exist.
    pub(crate) async fn list_offsets(
        &self,
        (cluster, admin): (Cluster, &SharedAdmin),
        partitions: impl IntoIterator<Item = TopicPartition>,
        spec: OffsetSpec,
    ) -> Result<BTreeMap<TopicPartition, i64>> {
        let requests = Vec::from_iter(partitions.into_iter().map(|partition| (partition, spec)));
        // Use the high watermark, not the last stable offset, because a mirror has not caught up
        // while a transaction is open.
        let listed = admin.run(async move |admin| {
            admin.list_offsets(requests, IsolationLevel::ReadUncommitted).await
        });
        let mut offsets = BTreeMap::new();
        for (partition, outcome) in listed.await.map_err(|error| cluster.error(error))? {
            let listed = self.tolerate(
                cluster,
                &format!("Cannot list the offsets of topic {}", partition.topic),
                outcome,
            )?;
            offsets.extend(listed.map(|it| (partition, it.offset)));
        }
        Ok(offsets)
    }

    /// Finds invalid client settings and files that are not allowed.
    pub(crate) fn validate(flow: Result<Self>, clusters: &[Cluster]) -> Vec<Problem> {
        let flow = match flow {
            Ok(flow) => flow,
            Err(error) => return vec![Problem::error("connector.class", error.message())],
        };
        let check = |cluster: Cluster| {
            let error = |error| cluster.error(error);
            flow.client(cluster, "admin")?.admin().config().map_err(error)?;
            flow.client(cluster, "producer")?.producer().config().map_err(error)?;
            flow.client(cluster, "consumer")?.consumer().config().map_err(error).map(drop)
        };
        clusters
            .iter()
            .filter_map(|cluster| Some(problem(*cluster, &check(*cluster).err()?)))
            .collect()
    }

    /// Connects to the clusters. One that does not respond is only a warning, because the tasks
    /// wait for it.
    pub(crate) async fn check(flow: Result<Self>, clusters: &[Cluster]) -> Vec<Problem> {
        let Ok(flow) = flow else { return Self::validate(flow, clusters) };
        let mut problems = Vec::new();
        for cluster in clusters {
            if let Err(error) = flow.cluster_id(*cluster, Some(CHECK_TIMEOUT)).await {
                problems.push(problem(*cluster, &error));
            }
        }
        problems
    }

    pub(crate) async fn cluster_id(
        &self,
        cluster: Cluster,
        timeout: Option<Duration>,
    ) -> Result<String> {
        let builder = self.client(cluster, "admin")?.admin();
        let builder = timeout
            .into_iter()
            .fold(builder, |it, timeout| it.timeout(timeout).request_timeout(timeout));
        let describe = async { builder.build()?.describe_cluster().await };
        describe.await.map(|it| it.id).map_err(|error| cluster.error(error))
    }
}

fn problem(cluster: Cluster, error: &ConnectError) -> Problem {
    let setting = format!("{}.cluster.bootstrap.servers", cluster.name());
    Problem { is_warning: error.is_retriable(), ..Problem::error(setting, error.message()) }
}

/// Merges the client settings for a cluster and role. For the source consumer, `source.consumer.*`
/// overrides `consumer.*`, which overrides `source.cluster.*`.
pub(crate) fn client_settings(properties: &Properties, cluster: Cluster, role: &str) -> Properties {
    const NOT_OF_CLIENTS: [&str; 6] = [
        "alias",
        "timeout.ms",
        "poll.timeout.ms",
        "group.id",
        "enable.auto.commit",
        "transactional.id",
    ];
    let mut settings = Properties::new();
    if cluster == Cluster::Source && role == "consumer" {
        // The target's consumers could not tell an aborted record from a committed one.
        settings.insert("isolation.level".to_owned(), "read_committed".to_owned());
    }

    let cluster = cluster.name();
    for prefix in [format!("{cluster}.cluster."), format!("{role}."), format!("{cluster}.{role}.")]
    {
        let strip = |(name, value): (&String, &String)| {
            Some((name.strip_prefix(&prefix)?.to_owned(), value.clone()))
        };
        settings.extend(properties.iter().filter_map(strip));
    }
    // Drop `override.*` settings, which are for the Connect worker's own clients. Also drop
    // `config.providers`, which could read files without the worker's allowed-path check.
    settings.retain(|name, _| {
        !NOT_OF_CLIENTS.contains(&name.as_str())
            && !name.starts_with("override.")
            && !name.starts_with("config.providers")
    });
    settings
}

/// A periodic timer that expires immediately, and then after each interval.
pub(crate) struct Timer {
    interval: Option<Duration>,
    next: Option<Instant>,
}

impl Timer {
    /// Creates a timer. Without an interval, the timer is never due.
    pub(crate) fn new(interval: Option<Duration>) -> Self {
        Self { interval, next: interval.map(|_| Instant::now()) }
    }

    /// Returns whether the timer has expired, and if so restarts it.
    pub(crate) fn take(&mut self) -> bool {
        let is_due = self.next.is_some_and(|next| next <= Instant::now());
        if is_due {
            self.next = self.interval.map(|interval| Instant::now() + interval);
        }
        is_due
    }

    /// Waits until the timer expires, but at most `POLL_TIMEOUT`.
    pub(crate) async fn wait(&self) {
        let limit = Instant::now() + POLL_TIMEOUT;
        sleep_until(self.next.map_or(limit, |next| next.min(limit))).await;
    }
}

/// Builds a checkpoint or heartbeat record for partition 0 of `topic`.
pub(crate) fn internal_record(
    topic: &str,
    key: Vec<u8>,
    value: Vec<u8>,
    timestamp_ms: i64,
) -> Record {
    let bytes = |bytes| SchemaAndValue::new(Schema::optional(SchemaType::Bytes), bytes);
    Record {
        partition: Some(0),
        timestamp_ms: Some(timestamp_ms),
        ..Record::new(topic, bytes(key), bytes(value))
    }
}
