//! The settings of the mirror source, checkpoint and heartbeat connectors, with MirrorMaker 2's names and defaults.

use std::time::Duration;

use headwater_connect_data::{
    ConfigProblem, Declaration, FromSetting, Named, Properties, RawValue, Setting, Validator, choices,
    settings,
};
use regex::Regex;

use crate::cluster::Cluster;

pub(crate) const BYTES_CONVERTER: &str = "org.apache.kafka.connect.converters.ByteArrayConverter";
/// Our addition: topic settings whose value is copied even where it is the source's default.
pub(crate) const SOURCE_DEFAULTS: &str = "use.source.defaults.for";
/// A setting that MirrorMaker 2 does not have. `headwater mirror` sets it.
pub(crate) const MIGRATION: &str = "migration.enabled";
pub(crate) const ASSIGNED_PARTITIONS: &str = "task.assigned.partitions";
const EXCLUDED_TOPIC_SETTINGS: &str = "follower.replication.throttled.replicas, leader.replication.throttled.replicas, \
    message.timestamp.difference.max.ms, log.message.timestamp.before.max.ms, log.message.timestamp.after.max.ms, \
    message.timestamp.type, unclean.leader.election.enable, min.insync.replicas";

choices! {
    pub(crate) enum Policy in "org.apache.kafka.connect.mirror." {
        Default = "DefaultReplicationPolicy",
        Identity = "IdentityReplicationPolicy",
    }
}

settings! {
    pub(crate) struct SourceConfig {
        flow: FlowConfig = FlowConfig::declaration(true);
        .group("Topics");
        replicas: Named<i16> = replicas("replication.factor", 2);
        sync_replicas: Named<i16> = replicas("offset-syncs.topic.replication.factor", 3);
        /// The most records between two offset syncs.
        max_sync_lag: i64 = long("offset.lag.max").default(100).at_least(0);
        /// Patterns of topic settings that are not copied.
        excluded_settings: Patterns = list("config.properties.exclude").default(EXCLUDED_TOPIC_SETTINGS);
        /// The cluster whose defaults apply to settings that a topic does not have.
        defaults_from: Cluster = string("use.defaults.from").default("target");
        /// Patterns of topic settings that are copied even if their value comes from the source's brokers.
        source_defaults: Patterns = list(SOURCE_DEFAULTS).default("");
        .define(java_class("config.property.filter.class", "org.apache.kafka.connect.mirror.DefaultConfigPropertyFilter"));
        .refuse(&["config.properties.blacklist"], "its name is config.properties.exclude since Kafka 4.0.");
        refresh_interval: Option<Duration> =
            periodic("refresh.topics", true, 600, "new topics and partitions are looked for");
        settings_interval: Option<Duration> =
            periodic("sync.topic.configs", true, 600, "changed topic settings are copied");
        acls_interval: Option<Duration> =
            periodic("sync.topic.acls", true, 600, "the ACLs of topics are copied");
        assigned_partitions: Vec<String> = external(ASSIGNED_PARTITIONS);
    }
}

settings! {
    pub(crate) struct CheckpointConfig {
        flow: FlowConfig = FlowConfig::declaration(true);
        .group("Groups");
        groups: GroupFilter = GroupFilter::declaration();
        replicas: Named<i16> = replicas("checkpoints.topic.replication.factor", 3);
        .define(java_class("group.filter.class", "org.apache.kafka.connect.mirror.DefaultGroupFilter"));
        .refuse(&["groups.blacklist"], "its name is groups.exclude since Kafka 4.0.");
        refresh_interval: Option<Duration> =
            periodic("refresh.groups", true, 600, "new groups are looked for");
        emission: Schedule = Schedule::declaration("emit.checkpoints", true, 60, "offsets are translated");
        commit_interval: Option<Duration> =
            periodic("sync.group.offsets", false, 60, "translated offsets are committed for groups without members in the target");
    }
}

settings! {
    pub(crate) struct HeartbeatConfig {
        flow: FlowConfig = FlowConfig::declaration(false);
        .group("Heartbeats");
        replicas: Named<i16> = replicas("heartbeats.topic.replication.factor", 3);
        interval: Option<Duration> = periodic("emit.heartbeats", true, 1, "heartbeats are written");
    }
}

settings! {
    /// The settings of all three connectors. A connector that does not read the source selects no topics.
    #[derive(Clone)]
    pub(crate) struct FlowConfig(reads_source: bool) {
        .group("Clusters");
        /// The source's name in the names of topics and in offsets.
        source_alias: String = string("source.cluster.alias").required().non_empty();
        /// The target's name.
        target_alias: String = string("target.cluster.alias").default("target").non_empty().high();
        /// Brokers of the source. Other client settings have the same prefix.
        _source_servers: String = required_if(reads_source, list("source.cluster.bootstrap.servers"));
        /// Brokers of the target, which is the worker's cluster. Other client settings have the same prefix.
        _target_servers: String = list("target.cluster.bootstrap.servers").required();
        /// Whether the connector has tasks.
        is_enabled: bool = boolean("enabled").default(true).low();
        /// The time limit of an administrative request.
        admin_timeout_ms: Named<u32> = long("admin.timeout.ms")
            .default(60_000)
            .low()
            .between(1, i32::MAX.into());
        /// Whether mirrored topics get the source's alias as a prefix (Default) or keep their names (Identity).
        policy: Policy = class("replication.policy.class").default(Policy::Default);
        /// The text between an alias and a topic's name.
        separator: String = string("replication.policy.separator").default(".").non_empty().low();
        /// Whether the names of internal topics have that separator too.
        separates_internal_topics: bool = boolean("replication.policy.internal.topic.separator.enabled")
            .default(true)
            .low();
        .define(java_class("forwarding.admin.class", "org.apache.kafka.clients.admin.ForwardingAdmin"));
        .refuse(&["*.config.providers*"], "the worker resolves variables.");
        .ignore(&["consumer.poll.timeout.ms", "metric.*", "add.source.alias.to.metrics"]);
        .ignore(&["use.incremental.alter.configs"]);
        topics: TopicsConfig = TopicsConfig::declaration().only_if(reads_source).map(Option::unwrap_or_default);
        transforms: Vec<String> = external("transforms");
        /// For the settings of the clients.
        properties: Properties = originals();
    }
}

settings! {
    #[derive(Clone, Default)]
    pub(crate) struct TopicsConfig {
        .group("Topics");
        /// Patterns of the topics to mirror.
        included: Patterns = list("topics").default(".*").high();
        /// Patterns of topics that are left out.
        excluded: Patterns = list("topics.exclude").default(r"mm2.*\.internal, .*\.replica, __.*").high();
        /// Whether heartbeat topics are mirrored even if the patterns leave them out.
        includes_heartbeats: bool = boolean("heartbeats.replication.enabled").default(true).low();
        /// The cluster that has the offset syncs topic.
        syncs_cluster: Cluster = string("offset-syncs.topic.location").default("source");
        /// Whether offset syncs are written. The translation of offsets needs them.
        emits_syncs: Named<bool> = boolean("emit.offset-syncs.enabled").default(true).low();
        /// Whether a copy's limits are raised for the source's records, and a deleted copy is mirrored again. Transforms switch it off.
        is_migration: bool = boolean(MIGRATION).default(false).low();
        .define(java_class("topic.filter.class", "org.apache.kafka.connect.mirror.DefaultTopicFilter"));
        .refuse(&["topics.blacklist"], "its name is topics.exclude since Kafka 4.0.");
    }
}

settings! {
    pub(crate) struct GroupFilter {
        /// Patterns of the consumer groups whose offsets are translated.
        included: Patterns = list("groups").default(".*").high();
        /// Patterns of groups that are left out.
        excluded: Patterns = list("groups.exclude").default("console-consumer-.*, connect-.*, __.*").high();
    }
}

impl GroupFilter {
    pub(crate) fn accepts(&self, id: &str) -> bool {
        self.included.matches(id) && !self.excluded.matches(id)
    }
}

/// The patterns of a list setting. Each must match a whole name.
#[derive(Clone, Default)]
pub(crate) struct Patterns(Vec<Regex>);

impl Patterns {
    pub(crate) fn matches(&self, name: &str) -> bool {
        self.0.iter().any(|regex| regex.is_match(name))
    }
}

impl FromSetting for Patterns {
    const VALIDATOR: Option<Validator> = Regex::VALIDATOR;

    fn parse(value: RawValue<'_>) -> Result<Self, ConfigProblem> {
        Vec::parse(value).map(Self)
    }
}

pub(crate) fn is_client_setting(name: &str) -> bool {
    ["source.", "target.", "producer.", "consumer.", "admin."].iter().any(|prefix| name.starts_with(prefix))
}

settings! {
    /// The two settings of periodic work.
    pub(crate) struct Schedule(stem: &str, is_enabled: bool, seconds: u32, what: &str) {
        is_enabled: Named<bool> = boolean(format!("{stem}.enabled"))
            .default(is_enabled)
            .doc(format!("Whether {what}."));
        seconds: i64 = long(format!("{stem}.interval.seconds"))
            .default(seconds)
            .low()
            .doc(format!("How often {what}."));
    }
}

impl Schedule {
    /// `None` if the work is disabled, or its interval is negative.
    pub(crate) fn interval(&self) -> Option<Duration> {
        let seconds = u32::try_from(self.seconds.min(u32::MAX.into())).ok()?;
        self.is_enabled.then(|| Duration::from_secs(seconds.max(1).into()))
    }
}

fn periodic(stem: &str, is_enabled: bool, seconds: u32, what: &str) -> Declaration<Option<Duration>> {
    Schedule::declaration(stem, is_enabled, seconds, what).map(|schedule| schedule.interval())
}

fn required_if(is_required: bool, setting: Setting) -> Setting {
    if is_required { setting.required() } else { setting }
}

fn replicas(name: &str, default: i16) -> Setting {
    let doc = "Of new topics; -1 is the brokers' default. If it is not set, there are no more replicas than brokers.";
    Setting::short(name).default(default).at_least(-1).low().doc(doc)
}

fn java_class(name: &str, default: &str) -> Setting {
    Setting::class(name).default(default).refused("this connector cannot load Java classes.")
}
