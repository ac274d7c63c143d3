//! The settings that the worker applies to every connector.

#![cfg_attr(
    test,
    allow(dead_code, reason = "a test of connector-table includes this file for its definitions")
)]

use std::time::Duration;

use headwater_connect_data::{
    ConfigDef, ConnectError, Declaration, ErrorTolerance, Properties, Result, Setting, Validator,
    choices, settings,
};
use headwater_connector_api::Plugin;

pub(crate) const DEAD_LETTER_TOPIC: &str = "errors.deadletterqueue.topic.name";
pub(crate) const TRUNCATE_AS_TOMBSTONES: &str = "headwater.truncate.as.tombstones";

/// The most tasks of one connector.
const MAX_TASKS: i64 = 1000;

pub(crate) fn definition(plugin: Plugin, properties: &Properties) -> ConfigDef {
    let specific = match plugin {
        Plugin::Source(_) => SourceConfig::declaration(properties).config_def(),
        Plugin::Sink(_) => SinkConfig::declaration().config_def(),
    };
    CommonConfig::declaration().config_def().embed("", specific)
}

settings! {
    /// The settings common to all connectors. Some are defined here without a struct field, because
    /// they are read before validation or by converters and transforms.
    pub(crate) struct CommonConfig {
        .group("Common");
        /// The connector's unique name.
        name: String = string("name").required().checked_by(check_name).display_name("Connector name");
        .define(string("connector.class").required().display_name("Connector class")
            .doc("The connector's class name, or its last part."));
        /// The most tasks that the connector runs.
        max_tasks: usize = int("tasks.max").default(1).between(1, MAX_TASKS).high().display_name("Tasks max");
        .define(class("key.converter").low().display_name("Key converter class")
            .doc("The format of keys in Kafka. By default the worker's."));
        .define(class("value.converter").low().display_name("Value converter class")
            .doc("The format of values in Kafka. By default the worker's."));
        .define(class("header.converter").low().display_name("Header converter class")
            .doc("The format of header values in Kafka. By default the worker's."));
        .define(
            string("config.action.reload").default("restart").validator(Validator::OneOf(&["none", "restart"])).ignored()
        );
        .define(string("headwater.worker").default("auto").one_of(&["auto", "native", "java"]).low()
            .display_name("Worker")
            .doc(
                "Which worker runs a new connector. With auto, the Java worker runs it if a class \
                 is not built in."
            ));
        .define(string("headwater.owner").checked_by(check_owner).low().display_name("Owner")
            .doc("The token that marks what a source or sink of SQL creates in its database."));
        .define(string("headwater.owner.cluster").low().display_name("Owner's cluster")
            .doc("The id of the only cluster in which the connector runs. Elsewhere it is paused."));
        .ignore(&["tasks.max.enforce", "*.plugin.version"]);
        .refuse(&["plugin.path"], "it can be set only in the worker's own settings.");
        .group("Transforms");
        .define(list("transforms").default("").low().display_name("Transforms")
            .doc("Aliases of the transforms that are applied to each record, in order."));
        .group("Predicates");
        .define(list("predicates").default("").low().display_name("Predicates")
            .doc("Aliases of the predicates that transforms use."));
        .group("Error Handling");
        /// The task fails after an outage of this many milliseconds. With 0 or -1 it retries
        /// without a limit.
        retry_timeout_ms: i64 = long("errors.retry.timeout").default(0).display_name("Retry Timeout for Errors");
        /// The longest pause between two retries.
        max_retry_delay: Duration = long("errors.retry.delay.max.ms").default(5000).at_least(0)
            .display_name("Maximum Delay Between Retries for Errors");
        /// Whether a bad record fails the task (none) or is skipped (all).
        tolerance: ErrorTolerance = string("errors.tolerance").default("none").validator(Validator::OneOf(&["none", "all"]))
            .display_name("Error Tolerance");
        /// Whether each bad record is logged.
        logs_errors: bool = boolean("errors.log.enable").default(false).display_name("Log Errors");
        /// Whether the error logged for a failed record includes the record's topic, partition and
        /// offset.
        logs_record_locations: bool = boolean("errors.log.include.messages").default(false)
            .display_name("Log Error Details");
        /// Whether each gap that the connector can repair is repaired without a request. By default
        /// those of captured tables are, unless that could repeat events or empty an archive.
        repairs_gaps: Option<bool> = boolean("gaps.auto.repair")
            .display_name("Repair gaps automatically");
    }
}

choices! {
    #[derive(Default)]
    pub(crate) enum TransactionBoundary {
        #[default]
        Poll = "poll",
        Interval = "interval",
        Connector = "connector",
    }
}

settings! {
    #[derive(Default)]
    pub(crate) struct SourceConfig(properties: &Properties) {
        .group("Common");
        /// Whether a captured table's truncate event is replaced by a tombstone for each key in its
        /// topic. No other table or producer may write to that topic.
        expands_truncates: bool = boolean(TRUNCATE_AS_TOMBSTONES).default(false).low()
            .display_name("Truncate as tombstones");
        .define(list("headwater.output.topics").low().display_name("Output topics")
            .doc("The topics that the console shows for the source before they have records."));
        /// The topic to which a change capture source writes the offsets at which its output topics
        /// hold whole transactions. SQL sets it for its views.
        cut_topic: Option<String> = string("headwater.cut.topic").non_empty().low()
            .display_name("Cut topic");

        .group("Exactly Once Support");
        .define(string("exactly.once.support").default("requested").one_of(&["requested", "required"])
            .display_name("Exactly once support")
            .doc(
                "With required, the connector is refused unless it and the worker support exactly \
                 once."
            ));
        /// Where Kafka transactions end: after batches, after an interval, or where the source's
        /// transactions do.
        transaction_boundary: TransactionBoundary = string("transaction.boundary").default("poll")
            .display_name("Transaction Boundary");
        /// How long each transaction lasts if transaction.boundary is interval. The default is
        /// offset.flush.interval.ms.
        transaction_interval: Option<Duration> = long("transaction.boundary.interval.ms").at_least(0).low()
            .display_name("Transaction boundary interval");
        .group("offsets.topic");
        /// A topic for this connector's offsets. A standalone worker ignores it.
        offsets_topic: Option<String> = string("offsets.storage.topic").non_empty().low()
            .display_name("Offsets topic");
        .group("Topic Creation");
        .define(list("topic.creation.groups").default("").low().display_name("Topic Creation Groups")
            .doc("Aliases of groups of topics that are created with settings of their own."));
        /// The topic creation groups, with the default group last. Empty if the connector leaves
        /// topic creation to the brokers.
        topic_groups: Vec<TopicGroup> = declare_topic_groups(properties);
    }
}

settings! {
    #[derive(Clone)]
    pub(crate) struct TopicGroup(alias: &str) {
        .group(format!("Topic Creation: {alias}"));
        /// Regular expressions for the names of the topics that belong to this topic creation
        /// group.
        include: Vec<String> = list("include").validator(Validator::Regex).low();
        /// Regular expressions for the topics to exclude from this topic creation group.
        exclude: Vec<String> = list("exclude").validator(Validator::Regex).low();
        /// The replication factor of newly created topics; -1 uses the broker's default.
        replication_factor: Option<i16> = count(short("replication.factor"), alias);
        /// The number of partitions for newly created topics; -1 uses the broker's default.
        partitions: Option<i32> = count(int("partitions"), alias);
        topic_settings: Properties = declare_topic_settings();
    }
}

settings! {
    #[derive(Default)]
    pub(crate) struct SinkConfig {
        .group("Common");
        /// The topics to read.
        topics: Vec<String> = list("topics").default("").high().display_name("Topics");
        /// A pattern of the topics to read, in place of topics.
        topics_regex: Option<String> = string("topics.regex").default("").validator(Validator::Regex).high()
            .display_name("Topics regex");
        /// Whether a converter may change a number that fits no 64-bit float or signed integer.
        /// Otherwise the task stops before it.
        rounds_numbers: bool = boolean("headwater.round.numbers").default(false).low();
        /// Whether ProtobufConverter may cut off the last digits of a time. Otherwise the task stops
        /// before it.
        rounds_times: bool = boolean("headwater.round.times").default(false).low();
        /// Whether JsonSchemaConverter may leave out a property that the record's schema does not
        /// declare. Otherwise the task stops before it.
        drops_undeclared_properties: bool = boolean("headwater.drop.undeclared.properties").default(false).low();
        /// Whether bytes that are no text in their converter's encoding are replaced. Otherwise the
        /// task stops before them.
        replaces_invalid_bytes: bool = boolean("headwater.replace.invalid.bytes").default(false).low();
        .group("Error Handling");
        /// The topic to which bad records are written.
        dead_letter_topic: Option<String> = string(DEAD_LETTER_TOPIC).default("")
            .display_name("Dead Letter Queue Topic Name");
        /// The replication factor with which the dead-letter topic is created. By default 3, or the
        /// number of brokers if there are fewer.
        dead_letter_replicas: Option<i16> = short("errors.deadletterqueue.topic.replication.factor")
            .display_name("Dead Letter Queue Topic Replication Factor");
        /// Whether dead letters get __connect.errors headers with their origin and cause.
        adds_context_headers: bool = boolean(
            "errors.deadletterqueue.context.headers.enable"
        ).default(false)
            .display_name("Enable Error Context Headers");
    }
}

fn declare_topic_groups(properties: &Properties) -> Declaration<Vec<TopicGroup>> {
    let mut aliases = Vec::new();
    if properties.keys().any(|key| key.starts_with("topic.creation.")) {
        let listed = properties.get("topic.creation.groups").map_or("", String::as_str);
        aliases.extend(
            listed.split(',').map(str::trim).filter(|it| !it.is_empty()).chain(["default"]),
        );
    }
    let declare =
        |alias: &&str| TopicGroup::declaration(alias).prefixed(format!("topic.creation.{alias}."));
    let definition =
        aliases.iter().fold(ConfigDef::new(), |all, it| all.embed("", declare(it).config_def()));
    let groups = Vec::from_iter(aliases.iter().map(declare));
    Declaration::new(definition, move |config, _| {
        groups.iter().map(|group| group.read(config)).collect()
    })
}

/// Declares the topic configuration of a topic creation group: every setting with the group's
/// prefix except `include`, `exclude`, `replication.factor` and `partitions`.
fn declare_topic_settings() -> Declaration<Properties> {
    Declaration::new(ConfigDef::new(), |config, prefix| {
        let mut settings = config.with_prefix(prefix);
        settings.retain(|name, _| {
            !["include", "exclude", "replication.factor", "partitions"].contains(&&**name)
        });
        Ok(settings)
    })
}

/// Defines a topic creation group's partition count or replication factor setting, which is
/// required only for the group `default`.
fn count(setting: Setting, alias: &str) -> Setting {
    let setting = setting.checked_by(check_count);
    if alias == "default" { setting.required() } else { setting.low() }
}

fn check_name(name: &str) -> Result<()> {
    let illegal: Vec<_> =
        name.chars().filter(|it| it.is_control()).map(|it| (it as u32).to_string()).collect();
    match (name.is_empty(), illegal.is_empty()) {
        (true, _) => Err(ConnectError::config("String may not be empty")),
        (_, false) => Err(ConnectError::config(format!(
            "String may not contain control sequences but had the following ASCII chars: {}",
            illegal.join(", ")
        ))),
        _ => Ok(()),
    }
}

fn check_owner(token: &str) -> Result<()> {
    match token.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit()) {
        true if (8..=32).contains(&token.len()) => Ok(()),
        _ => Err(ConnectError::config("A token has 8 to 32 lower-case letters and digits")),
    }
}

fn check_count(count: &str) -> Result<()> {
    match count.parse() {
        Ok(-1 | 1..) => Ok(()),
        _ => Err(ConnectError::config("Value must be positive, or -1 to use the broker's default")),
    }
}
