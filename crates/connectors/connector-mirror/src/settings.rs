//! The settings of the mirror source, checkpoint and heartbeat connectors, with MirrorMaker 2's
//! names and defaults.

use std::time::Duration;

use headwater_connect_data::{
    ConfigProblem, Declaration, FromSetting, Named, Properties, RawValue, Setting, Validator,
    choices, settings,
};
use regex::Regex;

use crate::cluster::Cluster;

pub(crate) const BYTES_CONVERTER: &str = "org.apache.kafka.connect.converters.ByteArrayConverter";
/// The name of a Headwater-specific setting. It lists the topic settings that are mirrored even if
/// they have the source cluster's default value.
pub(crate) const SOURCE_DEFAULTS: &str = "use.source.defaults.for";
/// The name of the setting that enables migration mode, in which a target topic's limits are raised
/// to fit the source's records, and a deleted target topic is mirrored again. `headwater mirror`
/// sets it; MirrorMaker 2 has no such setting.
pub(crate) const MIGRATION: &str = "migration.enabled";
pub(crate) const ASSIGNED_PARTITIONS: &str = "task.assigned.partitions";
const EXCLUDED_TOPIC_SETTINGS: &str = "follower.replication.throttled.replicas, \
    leader.replication.throttled.replicas, message.timestamp.difference.max.ms, \
    log.message.timestamp.before.max.ms, log.message.timestamp.after.max.ms, \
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
        replicas: Named<i16> = replicas("replication.factor", 3);
        sync_replicas: Named<i16> = replicas("offset-syncs.topic.replication.factor", 3);
        /// The most records between two offset syncs.
        max_sync_lag: i64 = long("offset.lag.max").default(100).at_least(0);
        /// Patterns of topic settings that are not copied.
        excluded_settings: Patterns = list("config.properties.exclude").default(EXCLUDED_TOPIC_SETTINGS);
        /// Whether the source or the target cluster's defaults apply to settings that are not set
        /// explicitly on a mirrored topic.
        defaults_from: Named<Cluster> = string("use.defaults.from").default("target");
        /// Patterns of topic settings that are copied even if their value comes from the source's
        /// brokers.
        source_defaults: Patterns = list(SOURCE_DEFAULTS).default("");
        .define(
            java_class(
                "config.property.filter.class",
                "org.apache.kafka.connect.mirror.DefaultConfigPropertyFilter"
            )
        );
        .refuse(
            &["config.properties.blacklist"],
            "its name is config.properties.exclude since Kafka 4.0."
        );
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
        .define(
            java_class("group.filter.class", "org.apache.kafka.connect.mirror.DefaultGroupFilter")
        );
        .refuse(&["groups.blacklist"], "its name is groups.exclude since Kafka 4.0.");
        refresh_interval: Option<Duration> =
            periodic("refresh.groups", true, 600, "new groups are looked for");
        emission: Schedule = Schedule::declaration(
            "emit.checkpoints", true, 60, "offsets are translated"
        );
        commit_interval: Option<Duration> =
            periodic(
                "sync.group.offsets",
                false,
                60,
                "translated offsets are committed for groups without members in the target"
            );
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
    /// The settings common to the MirrorMaker 2 source, checkpoint and heartbeat connectors. Topic
    /// selection applies only to those that read from the source cluster.
    #[derive(Clone)]
    pub(crate) struct FlowConfig(reads_source: bool) {
        .group("Clusters");
        /// The alias of the source cluster, used in topic names and in source offsets.
        source_alias: String = string("source.cluster.alias").required().non_empty();
        /// The alias (name) of the target cluster.
        target_alias: String = string("target.cluster.alias").default("target").non_empty().high();
        /// The bootstrap servers of the source cluster. Other client settings for that cluster also
        /// use the prefix source.cluster.
        _source_servers: String = required_if(
            reads_source, list("source.cluster.bootstrap.servers")
        );
        /// The bootstrap servers of the target cluster, which is the worker's cluster. Its other
        /// client settings also have the prefix target.cluster.
        _target_servers: String = list("target.cluster.bootstrap.servers").required();
        /// Whether mirroring is enabled. If false, the connector starts no tasks.
        is_enabled: bool = boolean("enabled").default(true).low();
        /// The time limit of an administrative request.
        admin_timeout_ms: Named<u32> = long("admin.timeout.ms")
            .default(60_000)
            .low()
            .between(1, i32::MAX.into());
        /// Whether mirrored topics get the source's alias as a prefix (Default) or keep their names
        /// (Identity).
        policy: Policy = class("replication.policy.class").default(Policy::Default);
        /// The separator between the cluster alias and the original topic name in a mirrored
        /// topic's name.
        separator: String = string("replication.policy.separator").default(".").non_empty().low();
        /// Whether replication.policy.separator is also used in the names of the mirror's internal
        /// topics.
        separates_internal_topics: bool = boolean(
            "replication.policy.internal.topic.separator.enabled"
        )
            .default(true)
            .low();
        .define(
            java_class("forwarding.admin.class", "org.apache.kafka.clients.admin.ForwardingAdmin")
        );
        .refuse(&["*.config.providers*"], "the worker resolves variables.");
        .ignore(&["consumer.poll.timeout.ms", "metric.*", "add.source.alias.to.metrics"]);
        .ignore(&["use.incremental.alter.configs"]);
        topics: TopicsConfig = TopicsConfig::declaration().only_if(reads_source).map(Option::unwrap_or_default);
        transforms: Vec<String> = external("transforms");
        /// The connector's raw properties, from which the Kafka clients' settings are taken.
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
        /// Whether the connector runs in migration mode: it raises a target topic's limits so that
        /// the source's records are accepted, and mirrors a topic again if its target topic was
        /// deleted. This mode is off if transforms are configured.
        is_migration: bool = boolean(MIGRATION).default(false).low();
        .define(
            java_class("topic.filter.class", "org.apache.kafka.connect.mirror.DefaultTopicFilter")
        );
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
    ["source.", "target.", "producer.", "consumer.", "admin."]
        .iter()
        .any(|prefix| name.starts_with(prefix))
}

settings! {
    /// The pair of settings that control one of the mirror's periodic tasks: `STEM.enabled` and
    /// `STEM.interval.seconds`.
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
    /// Returns the interval of a periodic mirroring task; `None` if the task is disabled or its
    /// configured interval is negative.
    pub(crate) fn interval(&self) -> Option<Duration> {
        let seconds = u32::try_from(self.seconds.min(u32::MAX.into())).ok()?;
        self.is_enabled.then(|| Duration::from_secs(seconds.max(1).into()))
    }
}

fn periodic(
    stem: &str,
    is_enabled: bool,
    seconds: u32,
    what: &str,
) -> Declaration<Option<Duration>> {
    Schedule::declaration(stem, is_enabled, seconds, what).map(|schedule| schedule.interval())
}

fn required_if(is_required: bool, setting: Setting) -> Setting {
    if is_required { setting.required() } else { setting }
}

fn replicas(name: &str, default: i16) -> Setting {
    let doc = "Of new topics; -1 is the brokers' default. If it is not set, there are no more \
               replicas than brokers.";
    Setting::short(name).default(default).at_least(-1).low().doc(doc)
}

fn java_class(name: &str, default: &str) -> Setting {
    Setting::class(name).default(default).refused("this connector cannot load Java classes.")
}
