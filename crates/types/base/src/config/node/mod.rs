//! Node configuration: the settings of brokers and controllers (`AbstractKafkaConfig`,
//! `KafkaConfig`).
//!
//! [`NodeConfig::parse`] turns key and value texts into a checked [`NodeConfig`]. Values come from
//! the file (or from `headwater start`), then from dynamic configuration in the metadata log
//! ([`NodeConfig::with_dynamic`]).

mod authorizer;
mod cleaner;
mod client_metrics;
mod dynamic;
mod dynamic_error;
mod dynamic_rules;
mod encryption;
mod group_rules;
mod groups;
mod ignored;
mod journal;
mod links;
mod listeners;
mod logins;
mod remote;
mod replication;
mod rules;
mod shares;
mod start;
mod support;
mod transactions;
mod values;

use std::collections::BTreeMap;
use std::sync::Arc;

pub use authorizer::AuthorizerConfig;
pub use cleaner::CleanerConfig;
pub use client_metrics::ClientMetricsConfig;
pub use dynamic::{base_name, dynamic_entries, same_keys};
pub use dynamic_error::{BrokerChangeError, ReconfigurationError};
pub use dynamic_rules::{BrokerChange, check_broker_change};
pub use encryption::{ClientCertificates, LinkEncryption, ListenerEncryption, METRICS_LISTENER};
pub use groups::{
    BoundedValue, ConsumerGroupValues, GroupValues, OffsetsTopic, StreamsGroupValues,
};
pub use ignored::IgnoredSetting;
pub use journal::{JournalConfig, JournalMode};
pub use links::{NodeLink, NodeLinks};
pub use listeners::{Listener, Listeners, SecurityProtocol};
pub use logins::{ListenerLogins, SaslMechanism};
pub use replication::{ReplicaFetchValues, ReplicationQuotaValues};
pub use rules::Quorum;
pub use shares::{ShareCoordinatorValues, ShareGroupValues};
pub use start::{cluster_level_defaults, start_properties};
pub use transactions::{TransactionTopic, TransactionValues};
use values::Values;

use super::definition::Definition;
use super::host_port::HostPort;
use super::rows;
use super::topic_values::TopicConfigValues;
use super::value::{ConfigError, Value};
use crate::NodeId;

/// All node settings.
pub fn definitions() -> impl Iterator<Item = &'static Definition> {
    rows::node()
}

/// Looks up a node setting's definition.
#[must_use]
pub fn definition(name: &str) -> Option<&'static Definition> {
    rows::node().find(|row| row.name == name)
}

/// `process.roles`; at least one role is set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Roles {
    /// Whether the node has the broker role.
    pub broker: bool,
    /// Whether the node has the controller role.
    pub controller: bool,
}

/// Limits of connections and requests. Sizes in bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NetworkConfig {
    /// Largest request frame.
    pub socket_request_max_bytes: usize,
    /// Send buffer of a socket; `None` leaves it to the system.
    pub socket_send_buffer_bytes: Option<usize>,
    /// Receive buffer of a socket; `None` leaves it to the system.
    pub socket_receive_buffer_bytes: Option<usize>,
    /// Connections that may wait to be accepted.
    pub socket_listen_backlog_size: i32,
    /// Memory for requests that await a response; always bounded, see
    /// [`DEFAULT_QUEUED_MAX_REQUEST_BYTES`].
    pub queued_max_request_bytes: usize,
    /// The maximum number of connections to the node.
    pub max_connections: usize,
    /// The maximum number of new connections per second.
    pub max_connection_creation_rate: usize,
    /// The maximum number of connections from one address.
    pub max_connections_per_ip: usize,
    /// Connection limit overrides by address or host name.
    pub max_connections_per_ip_overrides: Vec<(String, u32)>,
    /// Idle time after which a connection is closed; `None` never.
    pub connections_max_idle_ms: Option<u64>,
    /// The maximum size of a Fetch response.
    pub fetch_max_bytes: usize,
    /// The maximum number of cached fetch sessions.
    pub max_incremental_fetch_session_cache_slots: usize,
}

/// The request memory limit for `queued.max.request.bytes=-1`, which is unlimited in Kafka. The
/// effective limit is never below the maximum request size.
pub const DEFAULT_QUEUED_MAX_REQUEST_BYTES: usize = 256 << 20;

/// Segments, snapshots and retention of the metadata log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MetadataLogConfig {
    /// Size at which a segment is closed.
    pub segment_bytes: i32,
    /// Age at which a segment is closed.
    pub segment_ms: i64,
    /// The size of new records that triggers a snapshot.
    pub max_record_bytes_between_snapshots: i64,
    /// A snapshot is written once metadata changes have been without one for this long
    /// (`metadata.log.max.snapshot.interval.ms`); 0 disables this.
    pub max_snapshot_interval_ms: i64,
    /// The size above which old segments and snapshots are deleted; negative keeps all.
    pub retention_bytes: i64,
    /// The age after which old segments and snapshots are deleted; negative keeps all.
    pub retention_ms: i64,
}

/// A node's configuration, checked.
#[derive(Clone, Debug, PartialEq)]
pub struct NodeConfig {
    /// `node.id`.
    pub node_id: NodeId,
    /// `process.roles`.
    pub roles: Roles,
    /// `broker.rack`.
    pub rack: Option<String>,
    /// The bound and advertised listeners.
    pub listeners: Listeners,
    /// The quorum's members.
    pub quorum: Quorum,
    /// Directories for partitions; at least one.
    pub log_dirs: Vec<String>,
    /// Directory of the metadata log, which may be one of `log_dirs`.
    pub metadata_log_dir: String,
    /// Limits of connections and requests.
    pub network: NetworkConfig,
    /// The settings of the metadata log.
    pub metadata_log: MetadataLogConfig,
    /// The address of the metrics endpoint; `None` if it is disabled.
    pub metrics_listener: Option<HostPort>,
    /// Per-listener connection limits.
    listener_limits: BTreeMap<String, ListenerLimits>,
    /// The authorizer's configuration; `None` allows every operation.
    pub authorizer: Option<AuthorizerConfig>,
    /// The security settings of connections to other nodes.
    pub links: NodeLinks,
    logins: logins::Logins,
    encryptions: encryption::Encryptions,
    values: Values,
    ignored: Vec<IgnoredSetting>,
    /// The original, unparsed properties.
    texts: Texts,
}

/// Unparsed properties. `Debug` prints only the names, because some values are secrets.
#[derive(Clone, PartialEq)]
struct Texts(BTreeMap<String, String>);

impl std::fmt::Debug for Texts {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.0.keys()).finish()
    }
}

/// Limits of one listener (`listener.name.NAME.…`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ListenerLimits {
    /// `max.connections`.
    pub max_connections: usize,
    /// `max.connection.creation.rate`.
    pub max_connection_creation_rate: usize,
}

impl ListenerLimits {
    const NONE: Self = Self {
        max_connections: i32::MAX as usize,
        max_connection_creation_rate: i32::MAX as usize,
    };
}

impl NodeConfig {
    /// Parses and validates a configuration. Also returns a warning for each setting that has no
    /// effect.
    ///
    /// # Errors
    /// Kafka's error message if Kafka would reject the configuration, or ours for a restriction
    /// that this build cannot enforce.
    pub fn parse(texts: &BTreeMap<String, String>) -> Result<(Self, Vec<String>), ConfigError> {
        let values = Values::parse(texts)?;
        group_rules::check(&values)?;
        let node_id = rules::node_id(&values)?;
        group_rules::check_protocols(&values)?;
        rules::check_numbers(&values)?;

        let roles = roles(&values);
        let quorum = rules::quorum(&values, roles, node_id)?;
        let listeners = listeners::read(&values, roles)?;
        let known: Vec<&str> = listeners.bound.iter().map(|it| it.name.as_str()).collect();
        rules::check_early_start(&values, &known)?;
        let network = network(&values)?;
        support::check_prefixes(texts, &listeners)?;

        // Read the TLS settings before the generic check for unsupported settings, because the TLS
        // errors explain how to fix settings meant for another key store type.
        let encryptions = encryption::read(&values, texts, &listeners)?;
        let authorizer = authorizer::read(&values, texts)?;
        let mut warnings = support::check(&values, texts)?;
        remote::check(&values, texts)?;

        logins::check_nodes(&values, texts, &listeners, roles)?;
        let links = links::read(&values, texts, &listeners, roles, &quorum)?;
        let linked = links.controllers.encryption.as_ref().and(listeners.controller_names.first());
        warnings.extend(encryption::without_effect(
            texts,
            &listeners,
            &encryptions,
            linked.map(String::as_str),
        ));
        let logins = logins::read(&values, texts, &listeners)?;

        let log_dirs = rules::log_dirs(&values);
        rules::cordoned_log_dirs(&values, &log_dirs)?;
        let metadata_log_dir =
            values.maybe_text("metadata.log.dir").unwrap_or_else(|| log_dirs[0].clone());
        let rack = values.maybe_text("broker.rack");
        let metadata_log = metadata_log(&values);

        let config = Self {
            node_id,
            roles,
            rack,
            listeners,
            quorum,
            log_dirs,
            metadata_log_dir,
            network,
            metadata_log,
            listener_limits: listener_limits(texts)?,
            authorizer,
            encryptions,
            links,
            logins,
            texts: Texts(written(texts, node_id)),
            metrics_listener: rules::metrics_listener(&values)?,
            values,
            ignored: Vec::new(),
        };
        Ok((config, warnings))
    }

    /// The effective value of a node setting; `Null` for an unknown name.
    #[must_use]
    pub fn value(&self, name: &str) -> Value {
        self.values.value(name)
    }

    /// All explicitly configured settings, as text.
    #[must_use]
    pub fn texts(&self) -> BTreeMap<String, String> {
        self.values.texts()
    }

    /// All entries of the properties file, known or not, unparsed. If `node.id` or `broker.id` is
    /// set, both are present.
    #[must_use]
    pub fn file_texts(&self) -> &BTreeMap<String, String> {
        &self.texts.0
    }

    /// Whether a setting is explicitly configured, on this node or cluster-wide.
    #[must_use]
    pub fn is_set(&self, name: &str) -> bool {
        self.values.is_set(name)
    }

    /// The effective configuration of a topic with `overrides`. Values that are no longer valid are
    /// ignored, and an [`IgnoredSetting`] can suspend deletions.
    #[must_use]
    pub fn topic_values(&self, overrides: &BTreeMap<String, String>) -> TopicConfigValues {
        let mut topic = TopicConfigValues::of(overrides, &|name| self.value(name));
        self.suspend_deletions(overrides, &mut topic);
        topic
    }

    /// Returns the connection limits configured specifically for this listener, without the
    /// node-wide limits.
    #[must_use]
    pub fn listener_limits(&self, listener: &str) -> ListenerLimits {
        self.listener_limits.get(&listener.to_lowercase()).copied().unwrap_or(ListenerLimits::NONE)
    }

    /// A listener's SASL configuration; `None` if it does not use SASL.
    #[must_use]
    pub fn logins(&self, listener: &str) -> Option<&Arc<ListenerLogins>> {
        self.logins.get(listener)
    }

    /// How a listener's connections are encrypted; `None` where they are not.
    #[must_use]
    pub fn encryption(&self, listener: &str) -> Option<&Arc<ListenerEncryption>> {
        self.encryptions.get(listener)
    }

    /// The secret that signs delegation tokens; `None` if they are disabled.
    #[must_use]
    pub fn delegation_token_secret_key(&self) -> Option<String> {
        self.values.maybe_text("delegation.token.secret.key").filter(|key| !key.is_empty())
    }

    /// The interval between checks for expired delegation tokens.
    #[must_use]
    pub fn delegation_token_expiry_check_interval_ms(&self) -> u64 {
        u64::try_from(self.values.long("delegation.token.expiry.check.interval.ms")).unwrap_or(1)
    }

    /// The delay of the response to a failed authentication.
    #[must_use]
    pub fn connection_failed_authentication_delay_ms(&self) -> u64 {
        u64::try_from(self.values.int("connection.failed.authentication.delay.ms")).unwrap_or(0)
    }

    /// The default partition count of new topics.
    #[must_use]
    pub fn num_partitions(&self) -> i32 {
        self.values.int("num.partitions")
    }

    /// The default replication factor of new topics.
    #[must_use]
    pub fn default_replication_factor(&self) -> i16 {
        i16::try_from(self.values.int("default.replication.factor")).unwrap_or(i16::MAX)
    }

    /// Whether asking for a topic's metadata creates it.
    #[must_use]
    pub fn auto_create_topics_enable(&self) -> bool {
        self.values.boolean("auto.create.topics.enable")
    }

    /// Whether topics can be deleted.
    #[must_use]
    pub fn delete_topic_enable(&self) -> bool {
        self.values.boolean("delete.topic.enable")
    }

    /// Threads per directory that load partitions at start.
    #[must_use]
    pub fn num_recovery_threads_per_data_dir(&self) -> usize {
        self.values.size("num.recovery.threads.per.data.dir")
    }

    /// Threads that serve connections; 0 means one for each core.
    #[must_use]
    pub fn cores(&self) -> usize {
        self.values.size("headwater.cores")
    }

    /// The fault injection rules.
    #[must_use]
    pub fn faults(&self) -> Vec<String> {
        self.values.list("headwater.faults")
    }

    /// The features that may be downgraded to level 0 at startup (`headwater.lower.features`).
    #[must_use]
    pub fn lower_features(&self) -> Vec<String> {
        self.values.list("headwater.lower.features")
    }

    /// `headwater.not.enforced`: the restrictions in the cluster metadata that the operator allows
    /// this node to ignore, instead of refusing to start.
    #[must_use]
    pub fn not_enforced(&self) -> Vec<String> {
        self.values.list("headwater.not.enforced")
    }

    /// The number of client quota windows, and the length of each in seconds.
    #[must_use]
    pub fn quota_windows(&self) -> (u32, u32) {
        let number = |key| u32::try_from(self.values.int(key)).unwrap_or(1);
        (number("quota.window.num"), number("quota.window.size.seconds"))
    }

    /// The token that the metrics endpoint requires, if any.
    #[must_use]
    pub fn metrics_token(&self) -> Option<String> {
        self.values.maybe_text("headwater.metrics.token").filter(|token| !token.is_empty())
    }

    /// The maximum number of topics and partitions that get their own metrics.
    #[must_use]
    pub fn metrics_partitions_max(&self) -> usize {
        self.values.size("headwater.metrics.partitions.max")
    }

    /// Bytes a second that moves between directories may copy; `None` for no limit.
    #[must_use]
    pub fn alter_log_dirs_max_bytes_per_second(&self) -> Option<f64> {
        let limit = self.values.long("replica.alter.log.dirs.io.max.bytes.per.second");
        (limit < i64::MAX).then_some(limit as f64)
    }

    /// The maximum number of partitions in a DescribeTopicPartitions response.
    #[must_use]
    pub fn max_request_partition_size_limit(&self) -> usize {
        self.values.size("max.request.partition.size.limit").max(1)
    }

    /// Partitions that are moved between directories at a time.
    #[must_use]
    pub fn replica_alter_log_dirs_threads(&self) -> usize {
        match self.values.value("num.replica.alter.log.dirs.threads") {
            Value::Integer(count) => usize::try_from(count).unwrap_or(0).max(1),
            _ => self.log_dirs.len(),
        }
    }

    /// Whether a broker that stops hands its leaderships over first.
    #[must_use]
    pub fn controlled_shutdown_enable(&self) -> bool {
        self.values.boolean("controlled.shutdown.enable")
    }

    /// Whether a directory of `log_dirs` gets no new partition (KIP-1066).
    #[must_use]
    pub fn is_cordoned(&self, log_dir: &str) -> bool {
        self.values.list("cordoned.log.dirs").iter().any(|path| path == "*" || path == log_dir)
    }

    /// The free space that appends must leave on each log directory's file system; `None` reserves
    /// a fraction of its size.
    #[must_use]
    pub fn log_dir_reserve_bytes(&self) -> Option<u64> {
        u64::try_from(self.values.long("headwater.log.dir.reserve.bytes")).ok()
    }

    /// Bytes per second that the scrub reads from each log directory; `None` if the scrub is off.
    #[must_use]
    pub fn log_scrub_bytes_per_second(&self) -> Option<u64> {
        u64::try_from(self.values.long("headwater.log.scrub.bytes.per.second"))
            .ok()
            .filter(|rate| *rate > 0)
    }

    /// Time between the starts of two scrubs of a log directory.
    #[must_use]
    pub fn log_scrub_interval_ms(&self) -> u64 {
        self.values.long("headwater.log.scrub.interval.ms").unsigned_abs()
    }

    /// Idle time after which a producer's sequence numbers are forgotten.
    #[must_use]
    pub fn producer_id_expiration_ms(&self) -> i64 {
        self.values.long("producer.id.expiration.ms")
    }

    /// Whether a producer must repeat a batch that leaves a gap in its sequence numbers.
    #[must_use]
    pub fn confirms_sequence_gaps(&self) -> bool {
        self.values.boolean("headwater.confirm.sequence.gaps")
    }

    /// The interval between checks for expired producer ids.
    #[must_use]
    pub fn producer_id_expiration_check_interval_ms(&self) -> u64 {
        u64::try_from(self.values.int("producer.id.expiration.check.interval.ms")).unwrap_or(0)
    }

    /// Time between two checkpoints of recovery points.
    #[must_use]
    pub fn log_flush_offset_checkpoint_interval_ms(&self) -> u64 {
        u64::try_from(self.values.int("log.flush.offset.checkpoint.interval.ms")).unwrap_or(0)
    }

    /// Time between two checkpoints of high watermarks.
    #[must_use]
    pub fn replica_high_watermark_checkpoint_interval_ms(&self) -> u64 {
        u64::try_from(self.values.long("replica.high.watermark.checkpoint.interval.ms"))
            .unwrap_or(0)
    }

    /// Time between two checkpoints of log start offsets.
    #[must_use]
    pub fn log_flush_start_offset_checkpoint_interval_ms(&self) -> u64 {
        u64::try_from(self.values.int("log.flush.start.offset.checkpoint.interval.ms")).unwrap_or(0)
    }

    /// The interval between checks for logs that need flushing.
    #[must_use]
    pub fn log_flush_scheduler_interval_ms(&self) -> u64 {
        u64::try_from(self.values.long("log.flush.scheduler.interval.ms")).unwrap_or(1).max(1)
    }

    /// The interval between retention checks.
    #[must_use]
    pub fn log_retention_check_interval_ms(&self) -> u64 {
        u64::try_from(self.values.long("log.retention.check.interval.ms")).unwrap_or(1)
    }

    /// The delay between startup and the first run of periodic log tasks.
    #[must_use]
    pub fn log_initial_task_delay_ms(&self) -> u64 {
        u64::try_from(self.values.long("log.initial.task.delay.ms")).unwrap_or(0)
    }

    /// Time between two heartbeats of a broker.
    #[must_use]
    pub fn broker_heartbeat_interval_ms(&self) -> i64 {
        self.values.long("broker.heartbeat.interval.ms")
    }

    /// The time without a heartbeat after which the controller should fence this broker. `None` if
    /// only Kafka's session timeout applies, as when `broker.session.timeout.ms` or
    /// `broker.heartbeat.interval.ms` is configured.
    #[must_use]
    pub fn failover_timeout_ms(&self) -> Option<i16> {
        if self.is_set("broker.session.timeout.ms") || self.is_set("broker.heartbeat.interval.ms") {
            return None;
        }
        let timeout_ms = i16::try_from(self.values.long("headwater.failover.timeout.ms")).ok()?;
        (timeout_ms > 0).then_some(timeout_ms.max(500))
    }

    /// How long a starting broker tries to register.
    #[must_use]
    pub fn initial_broker_registration_timeout_ms(&self) -> u64 {
        u64::try_from(self.values.int("initial.broker.registration.timeout.ms")).unwrap_or(0)
    }
}

fn written(texts: &BTreeMap<String, String>, node_id: NodeId) -> BTreeMap<String, String> {
    let mut texts = texts.clone();
    for key in ["node.id", "broker.id"] {
        texts.entry(key.to_owned()).or_insert_with(|| node_id.to_string());
    }
    texts
}

fn roles(values: &Values) -> Roles {
    let roles = values.list("process.roles");
    let has = |role: &str| roles.iter().any(|it| it == role);
    Roles { broker: has("broker"), controller: has("controller") }
}

/// Per-listener connection limits, by lower-case listener name.
fn listener_limits(
    texts: &BTreeMap<String, String>,
) -> Result<BTreeMap<String, ListenerLimits>, ConfigError> {
    let mut found: BTreeMap<String, ListenerLimits> = BTreeMap::new();
    for (name, text) in texts {
        let Some((listener, key)) = support::of_listener(name) else { continue };
        let Some(Value::Integer(most)) = definition(key).map(|row| row.parse(text)).transpose()?
        else {
            continue;
        };
        let limits = found.entry(listener.to_owned()).or_insert(ListenerLimits::NONE);
        let most = usize::try_from(most).unwrap_or(usize::MAX);
        match key {
            "max.connections" => limits.max_connections = most,
            _ => limits.max_connection_creation_rate = most,
        }
    }
    Ok(found)
}

/// Kafka's default socket buffer size. Here this value leaves the buffers to the kernel's
/// auto-tuning, which saves a fifth of the CPU time for large requests and responses.
const DEFAULT_SOCKET_BUFFER_BYTES: i32 = 102_400;

fn socket_buffer(bytes: i32) -> Option<usize> {
    usize::try_from(bytes).ok().filter(|_| bytes != DEFAULT_SOCKET_BUFFER_BYTES)
}

fn network(values: &Values) -> Result<NetworkConfig, ConfigError> {
    let max_connections_per_ip_overrides = rules::connections(values)?;
    let largest_request = values.size("socket.request.max.bytes");
    let memory = usize::try_from(values.long("queued.max.request.bytes")).unwrap_or(0);
    let memory =
        if memory == 0 { DEFAULT_QUEUED_MAX_REQUEST_BYTES.max(largest_request) } else { memory };
    Ok(NetworkConfig {
        socket_request_max_bytes: largest_request,
        socket_send_buffer_bytes: socket_buffer(values.int("socket.send.buffer.bytes")),
        socket_receive_buffer_bytes: socket_buffer(values.int("socket.receive.buffer.bytes")),
        socket_listen_backlog_size: values.int("socket.listen.backlog.size"),
        queued_max_request_bytes: memory,
        max_connections: values.size("max.connections"),
        max_connection_creation_rate: values.size("max.connection.creation.rate"),
        max_connections_per_ip: values.size("max.connections.per.ip"),
        max_connections_per_ip_overrides,
        connections_max_idle_ms: u64::try_from(values.long("connections.max.idle.ms")).ok(),
        fetch_max_bytes: values.size("fetch.max.bytes"),
        max_incremental_fetch_session_cache_slots: values
            .size("max.incremental.fetch.session.cache.slots"),
    })
}

fn metadata_log(values: &Values) -> MetadataLogConfig {
    MetadataLogConfig {
        segment_bytes: values.int("metadata.log.segment.bytes"),
        segment_ms: values.long("metadata.log.segment.ms"),
        max_record_bytes_between_snapshots: values
            .long("metadata.log.max.record.bytes.between.snapshots"),
        max_snapshot_interval_ms: values.long("metadata.log.max.snapshot.interval.ms"),
        retention_bytes: values.long("metadata.max.retention.bytes"),
        retention_ms: values.long("metadata.max.retention.ms"),
    }
}

#[cfg(test)]
mod tests;
