//! The settings that the worker obeys for every connector.

use headwater_connect_data::{ConfigDef, Properties, Setting, Validator};
use headwater_connector_api::Plugin;

pub(crate) const DEAD_LETTER_TOPIC: &str = "errors.deadletterqueue.topic.name";
/// The most tasks of one connector.
const MAX_TASKS: i64 = 1000;

pub(crate) fn definition(plugin: Plugin, properties: &Properties) -> ConfigDef {
    match plugin {
        Plugin::Source(_) => topic_creation(source(shared()), properties),
        Plugin::Sink(_) => sink(shared()),
    }
}

#[rustfmt::skip]
fn shared() -> ConfigDef {
    ConfigDef::new()
        .group("Common")
        .define(Setting::string("name").required().validator(Validator::Custom(check_name)).display_name("Connector name").doc("The connector's unique name."))
        .define(Setting::string("connector.class").required().display_name("Connector class").doc("The connector's class name, or its last part."))
        .define(Setting::int("tasks.max").default(1).validator(Validator::Between(1, MAX_TASKS)).high().display_name("Tasks max").doc("The most tasks that the connector runs."))
        .define(Setting::class("key.converter").low().display_name("Key converter class").doc("The format of keys in Kafka. By default the worker's."))
        .define(Setting::class("value.converter").low().display_name("Value converter class").doc("The format of values in Kafka. By default the worker's."))
        .define(Setting::class("header.converter").low().display_name("Header converter class").doc("The format of header values in Kafka. By default the worker's."))
        .define(Setting::string("config.action.reload").default("restart").validator(Validator::OneOf(&["none", "restart"])).ignored())
        .define(Setting::string("headwater.worker").default("auto").one_of(&["auto", "native", "java"]).low().display_name("Worker").doc("Which worker runs a new connector. With auto, the Java worker runs it if a class is not built in."))
        .ignore(&["tasks.max.enforce", "*.plugin.version"])
        .refuse(&["plugin.path"], "it can be set only in the worker's own settings.")
        .group("Transforms")
        .define(Setting::list("transforms").default("").low().display_name("Transforms").doc("Aliases of the transforms that are applied to each record, in order."))
        .group("Predicates")
        .define(Setting::list("predicates").default("").low().display_name("Predicates").doc("Aliases of the predicates that transforms use."))
        .group("Error Handling")
        .define(Setting::long("errors.retry.timeout").default(0).display_name("Retry Timeout for Errors").doc("The task fails after an outage of this many milliseconds. With 0 or -1 it retries without a limit."))
        .define(Setting::long("errors.retry.delay.max.ms").default(5000).at_least(0).display_name("Maximum Delay Between Retries for Errors").doc("The longest pause between two retries."))
        .define(Setting::string("errors.tolerance").default("none").validator(Validator::OneOf(&["none", "all"])).display_name("Error Tolerance").doc("Whether a bad record fails the task (none) or is skipped (all)."))
        .define(Setting::boolean("errors.log.enable").default(false).display_name("Log Errors").doc("Whether each bad record is logged."))
        .define(Setting::boolean("errors.log.include.messages").default(false).display_name("Log Error Details").doc("Whether the log also has the record's topic, partition and offset."))
}

#[rustfmt::skip]
fn source(shared: ConfigDef) -> ConfigDef {
    shared
        .group("Exactly Once Support")
        .define(Setting::string("exactly.once.support").default("requested").one_of(&["requested", "required"]).display_name("Exactly once support").doc("With required, the connector is refused unless it and the worker support exactly once."))
        .define(Setting::string("transaction.boundary").default("poll").one_of(&["poll", "interval", "connector"]).display_name("Transaction Boundary").doc("Where Kafka transactions end: after batches, after an interval, or where the source's transactions do."))
        .define(Setting::long("transaction.boundary.interval.ms").at_least(0).low().display_name("Transaction boundary interval").doc("The length of a transaction with the boundary interval. By default offset.flush.interval.ms."))
        .group("offsets.topic")
        .define(Setting::string("offsets.storage.topic").validator(Validator::NonEmpty).low().display_name("Offsets topic").doc("A topic for this connector's offsets. A standalone worker ignores it."))
        .group("Topic Creation")
        .define(Setting::list("topic.creation.groups").default("").low().display_name("Topic Creation Groups").doc("Aliases of groups of topics that are created with settings of their own."))
}

#[rustfmt::skip]
fn topic_creation(mut definition: ConfigDef, properties: &Properties) -> ConfigDef {
    if !properties.keys().any(|key| key.starts_with("topic.creation.")) {
        return definition;
    }
    let groups = properties.get("topic.creation.groups").map_or("", String::as_str).split(',').map(str::trim);
    for group in groups.filter(|group| !group.is_empty()).chain(["default"]) {
        let name = |key| format!("topic.creation.{group}.{key}");
        let count = |setting: Setting| {
            let setting = setting.validator(Validator::Custom(check_count));
            if group == "default" { setting.required() } else { setting.low() }
        };
        definition = definition
            .group(format!("Topic Creation: {group}"))
            .define(Setting::list(name("include")).validator(Validator::Regex).low().doc("Patterns of the group's topics."))
            .define(Setting::list(name("exclude")).validator(Validator::Regex).low().doc("Patterns of topics that are not in the group."))
            .define(count(Setting::short(name("replication.factor"))).doc("Of new topics; -1 is the broker's default."))
            .define(count(Setting::int(name("partitions"))).doc("Of new topics; -1 is the broker's default."));
    }
    definition
}

#[rustfmt::skip]
fn sink(shared: ConfigDef) -> ConfigDef {
    shared
        .group("Common")
        .define(Setting::list("topics").default("").high().display_name("Topics").doc("The topics to read."))
        .define(Setting::string("topics.regex").default("").validator(Validator::Regex).high().display_name("Topics regex").doc("A pattern of the topics to read, in place of topics."))
        .group("Error Handling")
        .define(Setting::string(DEAD_LETTER_TOPIC).default("").display_name("Dead Letter Queue Topic Name").doc("The topic to which bad records are written."))
        .define(Setting::short("errors.deadletterqueue.topic.replication.factor").display_name("Dead Letter Queue Topic Replication Factor").doc("Of a new topic. By default 3, or the number of brokers if there are fewer."))
        .define(Setting::boolean("errors.deadletterqueue.context.headers.enable").default(false).display_name("Enable Error Context Headers").doc("Whether dead letters get __connect.errors headers with their origin and cause."))
}

fn check_name(name: &str) -> Result<(), String> {
    let illegal: Vec<_> =
        name.chars().filter(|it| it.is_control()).map(|it| (it as u32).to_string()).collect();
    match (name.is_empty(), illegal.is_empty()) {
        (true, _) => Err("String may not be empty".to_owned()),
        (_, false) => Err(format!(
            "String may not contain control sequences but had the following ASCII chars: {}",
            illegal.join(", ")
        )),
        _ => Ok(()),
    }
}

fn check_count(count: &str) -> Result<(), String> {
    match count.parse() {
        Ok(-1 | 1..) => Ok(()),
        _ => Err("Value must be positive, or -1 to use the broker's default".to_owned()),
    }
}
