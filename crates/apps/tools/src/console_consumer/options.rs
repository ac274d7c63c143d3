//! The options of `kafka-console-consumer`, and the consumer configuration derived from them.

use std::collections::BTreeMap;

use headwater_client::config::Properties;

use crate::cluster::{load_client_properties, load_properties};
use crate::command_line::{
    DISPLAY_VERSION, HELP, help_or_version, key_values, require, require_one_of, usage,
};
use crate::console::{Console, Stop, Thrown};
use crate::java::{hash_order, string_hash};
use crate::jopt::{OptionSet, Row, flag, takes};

pub(super) const OPTIONS: &[Row] = &[
    HELP,
    DISPLAY_VERSION,
    takes(&["topic"], "topic", "The topic to consume from."),
    takes(
        &["include"],
        "Java regex (String)",
        "Regular expression specifying list of topics to include for consumption.",
    ),
    takes(
        &["partition"],
        "partition",
        "The partition to consume from. Consumption starts from the end of the partition unless \
         '--offset' is specified.",
    )
    .integer(),
    takes(
        &["offset"],
        "consume offset",
        "The offset to consume from (a non-negative number), or 'earliest' which means from \
         beginning, or 'latest' which means from end",
    )
    .defaults(&["latest"]),
    takes(
        &["consumer-property"],
        "consumer_prop",
        "(DEPRECATED) Consumer config properties in the form key=value. This option will be \
         removed in a future version. Use --command-property instead.",
    ),
    takes(
        &["command-property"],
        "consumer_prop",
        "Consumer config properties in the form key=value.",
    ),
    takes(
        &["consumer.config"],
        "config file",
        "(DEPRECATED) Consumer config properties file. Note that [command-property] takes \
         precedence over this config. This option will be removed in a future version. Use \
         --command-config instead.",
    ),
    takes(
        &["command-config"],
        "config file",
        "Consumer config properties file. Note that [command-property] takes precedence over this \
         config.",
    ),
    takes(
        &["formatter"],
        "class",
        "The name of a class to use for formatting kafka messages for display.",
    )
    .defaults(&["org.apache.kafka.tools.consumer.DefaultMessageFormatter"]),
    takes(
        &["property"],
        "prop",
        "(DEPRECATED) The properties to initialize the message formatter. Default properties \
         include: \n print.timestamp=true|false\n print.key=true|false\n print.offset=true|false\n \
         print.epoch=true|false\n print.partition=true|false\n print.headers=true|false\n \
         print.value=true|false\n key.separator=<key.separator>\n \
         line.separator=<line.separator>\n headers.separator=<headers.separator>\n \
         null.literal=<null.literal>\n key.deserializer=<key.deserializer>\n \
         value.deserializer=<value.deserializer>\n header.deserializer=<header.deserializer>\n\n\
         Users can also pass in customized properties for their formatter; more specifically, \
         users can pass in properties keyed with 'key.deserializer.', 'value.deserializer.' and \
         'headers.deserializer.' prefixes to configure their deserializers. \nThis option will be \
         removed in a future version. Use --formatter-property instead.",
    ),
    takes(
        &["formatter-property"],
        "prop",
        "The properties to initialize the message formatter. Default properties include: \n \
         print.timestamp=true|false\n print.key=true|false\n print.offset=true|false\n \
         print.epoch=true|false\n print.partition=true|false\n print.headers=true|false\n \
         print.value=true|false\n key.separator=<key.separator>\n \
         line.separator=<line.separator>\n headers.separator=<headers.separator>\n \
         null.literal=<null.literal>\n key.deserializer=<key.deserializer>\n \
         value.deserializer=<value.deserializer>\n header.deserializer=<header.deserializer>\n\n\
         Users can also pass in customized properties for their formatter; more specifically, \
         users can pass in properties keyed with 'key.deserializer.', 'value.deserializer.' and \
         'headers.deserializer.' prefixes to configure their deserializers.",
    ),
    takes(
        &["formatter-config"],
        "config file",
        "Config properties file to initialize the message formatter. Note that \
         [formatter-property] takes precedence over this config.",
    ),
    flag(
        &["from-beginning"],
        "If the consumer does not already have an established offset to consume from, start with \
         the earliest message present in the log rather than the latest message.",
    ),
    takes(
        &["max-messages"],
        "num_messages",
        "The maximum number of messages to consume before exiting. If not set, consumption is \
         continual.",
    )
    .integer(),
    takes(
        &["timeout-ms"],
        "timeout_ms",
        "If specified, exit if no message is available for consumption for the specified interval.",
    )
    .long(),
    flag(
        &["skip-message-on-error"],
        "If there is an error when processing a message, skip it instead of halt.",
    ),
    takes(&["bootstrap-server"], "server to connect to", "REQUIRED: The server(s) to connect to."),
    takes(
        &["key-deserializer"],
        "deserializer for keys",
        "The name of the class to use for deserializing keys.",
    ),
    takes(
        &["value-deserializer"],
        "deserializer for values",
        "The name of the class to use for deserializing values.",
    ),
    flag(
        &["enable-systest-events"],
        "Log lifecycle events of the consumer in addition to logging consumed messages. (This is \
         specific for system tests.)",
    ),
    takes(
        &["isolation-level"],
        "",
        "Set to read_committed in order to filter out transactional messages which are not \
         committed. Set to read_uncommitted to read all messages.",
    )
    .defaults(&["read_uncommitted"]),
    takes(&["group"], "consumer group id", "The consumer group id of the consumer."),
];

/// The start position in a single partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Start {
    Earliest,
    Latest,
    At(i64),
}

/// The parsed command line.
#[derive(Debug)]
pub(super) struct ConsumerOptions {
    pub(super) partition: Option<i32>,
    pub(super) start: Start,
    /// Milliseconds without a record after which the tool ends.
    pub(super) timeout_ms: Option<u64>,
    /// The consumer's configuration. It has no `group.id` unless one was given.
    pub(super) consumer: Properties,
    pub(super) formatter_class: String,
    pub(super) formatter: BTreeMap<String, String>,
}

/// Parses the options, rejects invalid combinations and warns of deprecated names.
pub(super) fn ask(
    console: &mut Console,
    options: &OptionSet<'_>,
    arguments: &[String],
) -> Result<ConsumerOptions, Stop> {
    let about = "This tool helps to read data from Kafka topics and outputs it to standard output.";
    help_or_version(console, options, arguments, about)?;
    let partition = check_required(console, options)?;

    let pairs = [("consumer-property", "command-property"), ("consumer.config", "command-config")];
    for (old, new) in pairs {
        if options.has(old) && options.has(new) {
            return Err(together(console, options, old, new));
        }
    }
    let [property, config] = pairs.map(|(old, new)| newest(console, options, old, new));
    let from_file = if options.has(config) {
        load_client_properties(&options.value(config)?.unwrap_or_default())?
    } else {
        Properties::new()
    };
    let extra = key_values(&options.values(property)?, true)?;

    let group = named_group(console, options, "consumer.config", &from_file, &extra)?;
    if group.is_some() && partition.is_some() {
        let message = "Options group and partition cannot be specified together.";
        return Err(usage(console, options.rows(), message));
    }

    let mut consumer = from_file;
    consumer.extend(extra);
    complete_consumer_properties(console, options, &mut consumer, group)?;

    let start = start(console, options)?;
    let timeout_ms = options.long("timeout-ms")?.and_then(|timeout| u64::try_from(timeout).ok());
    let (formatter_class, formatter) = formatter(console, options)?;
    Ok(ConsumerOptions { partition, start, timeout_ms, consumer, formatter_class, formatter })
}

pub(super) fn together(
    console: &mut Console,
    options: &OptionSet<'_>,
    old: &str,
    new: &str,
) -> Stop {
    let message = format!("Options --{old} and --{new} cannot be specified together.");
    usage(console, options.rows(), &message)
}

/// Returns the deprecated option name, with a warning, if it was used; otherwise the new name.
pub(super) fn newest(
    console: &mut Console,
    options: &OptionSet<'_>,
    old: &'static str,
    new: &'static str,
) -> &'static str {
    if !options.has(old) {
        return new;
    }
    console.line(format!(
        "Option --{old} is deprecated and will be removed in a future version. Use --{new} instead."
    ));
    old
}

/// Checks the required options and returns the value of `--partition`.
fn check_required(console: &mut Console, options: &OptionSet<'_>) -> Result<Option<i32>, Stop> {
    require_one_of(console, options, &["topic", "include"])?;
    let partition = options.integer("partition")?;
    let refusal = if partition.is_some() {
        if !options.has("topic") {
            Some("The topic is required when partition is specified.")
        } else if options.has("from-beginning") && options.has("offset") {
            Some("Options from-beginning and offset cannot be specified together.")
        } else {
            None
        }
    } else if options.has("offset") {
        Some("The partition is required when offset is specified.")
    } else {
        None
    };
    if let Some(message) = refusal {
        return Err(usage(console, options.rows(), message));
    }
    require(console, options, &["bootstrap-server"])?;
    Ok(partition)
}

/// The group id. `--group`, the configuration file and the properties must agree on it.
pub(super) fn named_group(
    console: &mut Console,
    options: &OptionSet<'_>,
    file_option: &str,
    from_file: &Properties,
    extra: &Properties,
) -> Result<Option<String>, Stop> {
    let mut groups: Vec<String> = Vec::new();
    let named = if options.has("group") { options.value("group")? } else { None };
    for group in
        [named.as_ref(), from_file.get("group.id"), extra.get("group.id")].into_iter().flatten()
    {
        if !groups.contains(group) {
            groups.push(group.clone());
        }
    }

    if groups.len() > 1 {
        let quoted: Vec<String> = hash_order(groups, |group| string_hash(group))
            .iter()
            .map(|group| format!("'{group}'"))
            .collect();
        let message = format!(
            "The group ids provided in different places (directly using '--group', via \
             '--consumer-property', or via '--{file_option}') do not match. Detected group ids: {}",
            quoted.join(", ")
        );
        return Err(usage(console, options.rows(), &message));
    }

    Ok(groups.pop())
}

/// Applies the options to the consumer's configuration.
fn complete_consumer_properties(
    console: &mut Console,
    options: &OptionSet<'_>,
    consumer: &mut Properties,
    group: Option<String>,
) -> Result<(), Stop> {
    let from_beginning = options.has("from-beginning");
    match consumer.get("auto.offset.reset") {
        Some(reset) if from_beginning && reset != "earliest" => {
            console.error_line(format!(
                "Can't simultaneously specify --from-beginning and 'auto.offset.reset={reset}', \
                 please remove one option"
            ));
            return Err(Stop::Exit(1));
        }
        Some(_) => {}
        None => {
            let reset = if from_beginning { "earliest" } else { "latest" };
            consumer.insert("auto.offset.reset".to_owned(), reset.to_owned());
        }
    }

    let bootstrap = options.value("bootstrap-server")?.unwrap_or_default();
    consumer.insert("bootstrap.servers".to_owned(), bootstrap);
    consumer.entry("client.id".to_owned()).or_insert_with(|| "console-consumer".to_owned());
    if (options.has("isolation-level") || !consumer.contains_key("isolation.level"))
        && let Some(level) = options.value("isolation-level")?
    {
        consumer.insert("isolation.level".to_owned(), level);
    }

    match group {
        Some(group) => {
            consumer.insert("group.id".to_owned(), group);
        }
        None => {
            consumer.entry("enable.auto.commit".to_owned()).or_insert_with(|| "false".to_owned());
        }
    }
    Ok(())
}

fn start(console: &mut Console, options: &OptionSet<'_>) -> Result<Start, Stop> {
    if !options.has("offset") {
        return Ok(if options.has("from-beginning") { Start::Earliest } else { Start::Latest });
    }
    let text = options.value("offset")?.unwrap_or_default();
    match text.to_lowercase().as_str() {
        "earliest" => return Ok(Start::Earliest),
        "latest" => return Ok(Start::Latest),
        _ => {}
    }
    match text.parse::<i64>() {
        Ok(offset) if offset >= 0 => Ok(Start::At(offset)),
        _ => {
            let message = format!(
                "The provided offset value '{text}' is incorrect. Valid values are 'earliest', \
                 'latest', or a non-negative long."
            );
            Err(usage(console, options.rows(), &message))
        }
    }
}

/// The formatter's class and properties. Invalid ones are a usage error.
pub(super) fn formatter(
    console: &mut Console,
    options: &OptionSet<'_>,
) -> Result<(String, BTreeMap<String, String>), Stop> {
    let class = match options.value("formatter") {
        Ok(class) => class.unwrap_or_default(),
        Err(error) => return Err(usage(console, options.rows(), &error.to_string())),
    };
    if !super::formatter::is_known(&class) {
        return Err(usage(console, options.rows(), &class));
    }

    if options.has("formatter-property") && options.has("property") {
        return Err(together(console, options, "property", "formatter-property"));
    }
    let name = newest(console, options, "property", "formatter-property");

    let read = || -> Result<BTreeMap<String, String>, Thrown> {
        let mut properties = if options.has("formatter-config") {
            load_properties(&options.value("formatter-config")?.unwrap_or_default())?
        } else {
            BTreeMap::new()
        };
        for (option, key) in
            [("key-deserializer", "key.deserializer"), ("value-deserializer", "value.deserializer")]
        {
            if let Some(class) = options.value(option)?.filter(|class| !class.is_empty()) {
                properties.insert(key.to_owned(), class);
            }
        }
        properties.extend(key_values(&options.values(name)?, true)?);
        Ok(properties)
    };

    match read() {
        Ok(properties) => Ok((class, properties)),
        Err(thrown) => Err(usage(console, options.rows(), thrown.text())),
    }
}

/// Generates a group id for a consumer that has none.
pub(super) fn own_group(random: u64) -> String {
    format!("console-consumer-{}", random % 100_000)
}
