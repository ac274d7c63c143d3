//! The settings of the three connectors, with MirrorMaker 2's names and defaults.

use std::time::Duration;

use headwater_connect_data::{Config, ConfigDef, Setting, Validator};

use crate::naming::{DEFAULT_POLICY, IDENTITY_POLICY};

pub(crate) const BYTES_CONVERTER: &str = "org.apache.kafka.connect.converters.ByteArrayConverter";
/// Our addition: topic settings whose value is copied even where it is the source's default.
pub(crate) const SOURCE_DEFAULTS: &str = "use.source.defaults.for";
/// A setting that MirrorMaker 2 does not have. `headwater mirror` sets it.
pub(crate) const MIGRATION: &str = "migration.enabled";
const EXCLUDED_TOPIC_SETTINGS: &str = "follower.replication.throttled.replicas, leader.replication.throttled.replicas, \
    message.timestamp.difference.max.ms, log.message.timestamp.before.max.ms, log.message.timestamp.after.max.ms, \
    message.timestamp.type, unclean.leader.election.enable, min.insync.replicas";

#[rustfmt::skip]
pub(crate) fn source() -> ConfigDef {
    let definition = topics(clusters(true))
        .define(replicas("replication.factor", 2))
        .define(replicas("offset-syncs.topic.replication.factor", 3))
        .define(Setting::long("offset.lag.max").default(100).at_least(0).doc("The most records between two offset syncs."))
        .define(Setting::list("config.properties.exclude").default(EXCLUDED_TOPIC_SETTINGS).validator(Validator::Regex).doc("Patterns of topic settings that are not copied."))
        .define(Setting::string("use.defaults.from").default("target").one_of(&["source", "target"]).doc("The cluster whose defaults apply to settings that a topic does not have."))
        .define(Setting::list(SOURCE_DEFAULTS).default("").validator(Validator::Regex).doc("Patterns of topic settings that are copied even if their value comes from the source's brokers."))
        .define(java_class("config.property.filter.class", "org.apache.kafka.connect.mirror.DefaultConfigPropertyFilter"))
        .refuse(&["config.properties.blacklist"], "its name is config.properties.exclude since Kafka 4.0.");
    let definition = periodic(definition, "refresh.topics", true, 600, "new topics and partitions are looked for");
    let definition = periodic(definition, "sync.topic.configs", true, 600, "changed topic settings are copied");
    periodic(definition, "sync.topic.acls", true, 600, "the ACLs of topics are copied")
}

#[rustfmt::skip]
pub(crate) fn checkpoint() -> ConfigDef {
    let definition = topics(clusters(true))
        .group("Groups")
        .define(Setting::list("groups").default(".*").validator(Validator::Regex).high().doc("Patterns of the consumer groups whose offsets are translated."))
        .define(Setting::list("groups.exclude").default("console-consumer-.*, connect-.*, __.*").validator(Validator::Regex).high().doc("Patterns of groups that are left out."))
        .define(replicas("checkpoints.topic.replication.factor", 3))
        .define(java_class("group.filter.class", "org.apache.kafka.connect.mirror.DefaultGroupFilter"))
        .refuse(&["groups.blacklist"], "its name is groups.exclude since Kafka 4.0.");
    let definition = periodic(definition, "refresh.groups", true, 600, "new groups are looked for");
    let definition = periodic(definition, "emit.checkpoints", true, 60, "offsets are translated");
    periodic(definition, "sync.group.offsets", false, 60, "translated offsets are committed for groups without members in the target")
}

pub(crate) fn heartbeat() -> ConfigDef {
    let definition =
        clusters(false).group("Heartbeats").define(replicas("heartbeats.topic.replication.factor", 3));
    periodic(definition, "emit.heartbeats", true, 1, "heartbeats are written")
}

pub(crate) fn is_client_setting(name: &str) -> bool {
    ["source.", "target.", "producer.", "consumer.", "admin."].iter().any(|prefix| name.starts_with(prefix))
}

/// The interval of `STEM.interval.seconds`; `None` if the work is switched off.
pub(crate) fn interval(config: &Config, stem: &str) -> Option<Duration> {
    let seconds =
        u32::try_from(config.long(&format!("{stem}.interval.seconds")).min(u32::MAX.into())).ok()?;
    config.boolean(&format!("{stem}.enabled")).then(|| Duration::from_secs(seconds.max(1).into()))
}

#[rustfmt::skip]
fn clusters(reads_source: bool) -> ConfigDef {
    let source = Setting::list("source.cluster.bootstrap.servers").doc("Brokers of the source. Other client settings have the same prefix.");
    ConfigDef::new()
        .group("Clusters")
        .define(Setting::string("source.cluster.alias").required().validator(Validator::NonEmpty).doc("The source's name in the names of topics and in offsets."))
        .define(Setting::string("target.cluster.alias").default("target").validator(Validator::NonEmpty).high().doc("The target's name."))
        .define(if reads_source { source.required() } else { source })
        .define(Setting::list("target.cluster.bootstrap.servers").required().doc("Brokers of the target, which is the worker's cluster. Other client settings have the same prefix."))
        .define(Setting::boolean("enabled").default(true).low().doc("Whether the connector has tasks."))
        .define(Setting::long("admin.timeout.ms").default(60_000).validator(Validator::Between(1, i32::MAX as i64)).low().doc("The time limit of an administrative request."))
        .define(Setting::class("replication.policy.class").default(DEFAULT_POLICY).one_of(&[DEFAULT_POLICY, IDENTITY_POLICY]).doc("Whether mirrored topics get the source's alias as a prefix (Default) or keep their names (Identity)."))
        .define(Setting::string("replication.policy.separator").default(".").validator(Validator::NonEmpty).low().doc("The text between an alias and a topic's name."))
        .define(Setting::boolean("replication.policy.internal.topic.separator.enabled").default(true).low().doc("Whether the names of internal topics have that separator too."))
        .define(java_class("forwarding.admin.class", "org.apache.kafka.clients.admin.ForwardingAdmin"))
        .refuse(&["*.config.providers*"], "the worker resolves variables.")
        .ignore(&["consumer.poll.timeout.ms", "metric.*", "add.source.alias.to.metrics", "use.incremental.alter.configs"])
}

#[rustfmt::skip]
fn topics(definition: ConfigDef) -> ConfigDef {
    definition
        .group("Topics")
        .define(Setting::list("topics").default(".*").validator(Validator::Regex).high().doc("Patterns of the topics to mirror."))
        .define(Setting::list("topics.exclude").default(r"mm2.*\.internal, .*\.replica, __.*").validator(Validator::Regex).high().doc("Patterns of topics that are left out."))
        .define(Setting::boolean("heartbeats.replication.enabled").default(true).low().doc("Whether heartbeat topics are mirrored even if the patterns leave them out."))
        .define(Setting::string("offset-syncs.topic.location").default("source").one_of(&["source", "target"]).doc("The cluster that has the offset syncs topic."))
        .define(Setting::boolean("emit.offset-syncs.enabled").default(true).low().doc("Whether offset syncs are written. The translation of offsets needs them."))
        .define(Setting::boolean(MIGRATION).default(false).low().doc("Whether a copy's limits are raised for the source's records, and a deleted copy is mirrored again. Transforms switch it off."))
        .define(java_class("topic.filter.class", "org.apache.kafka.connect.mirror.DefaultTopicFilter"))
        .refuse(&["topics.blacklist"], "its name is topics.exclude since Kafka 4.0.")
}

fn periodic(definition: ConfigDef, stem: &str, is_enabled: bool, seconds: u32, what: &str) -> ConfigDef {
    definition
        .define(
            Setting::boolean(format!("{stem}.enabled")).default(is_enabled).doc(format!("Whether {what}.")),
        )
        .define(
            Setting::long(format!("{stem}.interval.seconds"))
                .default(seconds)
                .low()
                .doc(format!("How often {what}.")),
        )
}

fn replicas(name: &str, default: i16) -> Setting {
    let doc = "Of new topics; -1 is the brokers' default. If it is not set, there are no more replicas than brokers.";
    Setting::short(name).default(default).at_least(-1).low().doc(doc)
}

fn java_class(name: &str, default: &str) -> Setting {
    Setting::class(name).default(default).refused("this connector cannot load Java classes.")
}
