//! `kafka-console-share-consumer`: prints the records of a share group
//! (`org.apache.kafka.tools.consumer.ConsoleShareConsumer`).
//!
//! Unlike in Kafka, a record is acknowledged only after it has been written to standard output.
//! Formatters and deserializers are those of `kafka-console-consumer`.

use std::pin::pin;
use std::time::Duration;

use headwater_client::config::Properties;
use headwater_client::share::{ShareConsumer, ShareRecord, ShareRecords};
use headwater_runtime::sync::{Either, select2};
use headwater_runtime::{Runtime, Signal};

use super::formatter::{Formatter, RecordFields};
use super::options::{formatter, named_group, newest, together};
use crate::clients::share_consumer_config;
use crate::cluster::{block_on, load_client_properties};
use crate::command_line::{DISPLAY_VERSION, HELP, help_or_version, key_values, require, usage};
use crate::console::{Console, Stop, Thrown};
use crate::jopt::{OptionSet, Row, flag, parse, takes};
use crate::output::Output;

const LOGGER: &str = "org.apache.kafka.tools.consumer.ConsoleShareConsumer";
/// The default of both `group.id` and `client.id`.
const DEFAULT_ID: &str = "console-share-consumer";
/// The poll timeout without `--timeout-ms`.
const LONG_POLL: Duration = Duration::from_secs(3_600);

const OPTIONS: &[Row] = &[
    HELP,
    DISPLAY_VERSION,
    takes(&["topic"], "topic", "The topic to consume from."),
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
        &["consumer-config"],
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
        "The name of a class to use for formatting Kafka messages for display.",
    )
    .defaults(&["org.apache.kafka.tools.consumer.DefaultMessageFormatter"]),
    takes(
        &["property"],
        "prop",
        "(DEPRECATED) The properties to initialize the message formatter. Default properties \
         include: \n print.timestamp=true|false\n print.key=true|false\n print.offset=true|false\n \
         print.delivery=true|false\n print.epoch=true|false\n print.partition=true|false\n \
         print.headers=true|false\n print.value=true|false\n key.separator=<key.separator>\n \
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
         print.delivery=true|false\n print.epoch=true|false\n print.partition=true|false\n \
         print.headers=true|false\n print.value=true|false\n key.separator=<key.separator>\n \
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
    .integer(),
    flag(&["reject"], "If specified, messages are rejected as they are consumed."),
    flag(&["release"], "If specified, messages are released as they are consumed."),
    flag(
        &["reject-message-on-error"],
        "If there is an error when processing a message, reject it instead of halting.",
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
    takes(&["group"], "share group id", "The share group id of the consumer."),
    flag(
        &["enable-systest-events"],
        "Log lifecycle events of the share consumer in addition to logging consumed messages. \
         (This is specific for system tests.)",
    ),
];

pub fn main(arguments: &[String], console: &mut Console) -> i32 {
    match run(arguments, console) {
        Ok(code) | Err(Stop::Exit(code)) => code,
        Err(Stop::Thrown(thrown)) => thrown.uncaught(console),
    }
}

fn run(arguments: &[String], console: &mut Console) -> Result<i32, Stop> {
    let options = parse(OPTIONS, false, arguments)
        .map_err(|error| usage(console, OPTIONS, &error.to_string()))?;
    let about = "This tool helps to read data from Kafka topics using share groups and outputs it \
                 to standard output.";
    help_or_version(console, &options, arguments, about)?;
    if !options.has("topic") {
        return Err(usage(console, OPTIONS, "--topic is a required argument"));
    }
    require(console, &options, &["bootstrap-server"])?;
    if options.has("reject") && options.has("release") {
        return Err(usage(
            console,
            OPTIONS,
            "At most one of --reject and --release may be specified.",
        ));
    }
    let properties = properties(console, &options)?;
    let (class, formatter_properties) = formatter(console, &options)?;
    let formatter = Formatter::new(&class, &formatter_properties, console);
    console.flush();
    let outcome = block_on(async |runtime| {
        consume(&runtime, &properties, &options, formatter, console).await
    });
    Ok(outcome.unwrap_or_else(|thrown| {
        console.logged_error("Unknown error when running consumer:", LOGGER, &thrown);
        1
    }))
}

fn properties(console: &mut Console, options: &OptionSet<'_>) -> Result<Properties, Stop> {
    let renamed =
        [("consumer-property", "command-property"), ("consumer-config", "command-config")];
    if let Some((old, new)) = renamed.iter().find(|(old, new)| options.has(old) && options.has(new))
    {
        return Err(together(console, options, old, new));
    }
    let [property, config] = renamed.map(|(old, new)| newest(console, options, old, new));
    let mut properties = options
        .value(config)?
        .map_or_else(|| Ok(Properties::new()), |file| load_client_properties(&file))?;
    let extra = key_values(&options.values(property)?, true)?;
    let group = named_group(console, options, "consumer-config", &properties, &extra)?;
    properties.extend(extra);
    properties.insert(
        "bootstrap.servers".to_owned(),
        options.value("bootstrap-server")?.unwrap_or_default(),
    );
    properties.insert("group.id".to_owned(), group.unwrap_or_else(|| DEFAULT_ID.to_owned()));
    properties.insert("share.acknowledgement.mode".to_owned(), "explicit".to_owned());
    properties.entry("client.id".to_owned()).or_insert_with(|| DEFAULT_ID.to_owned());
    Ok(properties)
}

/// Runs the console share consumer, and returns the exit code.
async fn consume(
    runtime: &Runtime,
    properties: &Properties,
    options: &OptionSet<'_>,
    formatter: Formatter,
    console: &mut Console,
) -> Result<i32, Thrown> {
    let timeout = options
        .integer("timeout-ms")?
        .and_then(|ms| u64::try_from(ms).ok())
        .map(Duration::from_millis);

    let consumer = ShareConsumer::new(runtime, share_consumer_config(properties)?);
    let topic = options.value("topic")?.unwrap_or_default();
    consumer.subscribe([topic]).map_err(|error| Thrown::illegal_argument(error.message()))?;

    let mut printer = Printer {
        formatter,
        output: Output::open(runtime)?,
        count: 0,
        max_count: options
            .integer("max-messages")?
            .filter(|max| *max != -1)
            .map_or(i64::MAX, i64::from),
        acknowledge: match (options.has("reject"), options.has("release")) {
            (true, _) => ShareRecord::reject,
            (_, true) => ShareRecord::release,
            _ => ShareRecord::accept,
        },
        reject_on_error: options.has("reject-message-on-error"),
    };
    let outcome =
        select2(pin!(runtime.shutdown_signal()), printer.run(&consumer, timeout, console)).await;

    if let Either::First(Err(error)) =
        select2(pin!(consumer.close()), pin!(runtime.impatient_signal())).await
    {
        console.logged_error(
            "Failed to acknowledge records, which will be delivered again:",
            LOGGER,
            &error.into(),
        );
    }
    console.error_line(format!("Processed a total of {} messages", printer.count));
    if options.has("enable-systest-events") {
        console.line("shutdown_complete");
    }

    match outcome {
        Either::First(Ok(Signal::Hangup)) => Ok(129),
        Either::First(Ok(Signal::Interrupt)) => Ok(130),
        Either::First(Ok(Signal::Terminate)) => Ok(143),
        Either::First(Err(_)) => Ok(0),
        Either::Second(outcome) => outcome.map(|()| 0),
    }
}

struct Printer {
    formatter: Formatter,
    output: Output,
    count: i64,
    max_count: i64,
    acknowledge: fn(&ShareRecord),
    reject_on_error: bool,
}

impl Printer {
    /// Polls the share consumer and prints its records. Formatter errors are returned; consumer
    /// errors are logged and end the loop.
    async fn run(
        &mut self,
        consumer: &ShareConsumer,
        timeout: Option<Duration>,
        console: &mut Console,
    ) -> Result<(), Thrown> {
        while self.count < self.max_count {
            let thrown = match consumer.poll(timeout.unwrap_or(LONG_POLL)).await {
                Ok(records) if records.is_empty() && timeout.is_some() => Thrown {
                    class: "org.apache.kafka.common.errors.TimeoutException".to_owned(),
                    message: None,
                    cause: None,
                },
                Ok(records) if self.print(&records, console).await? => continue,
                Ok(_) => break,
                Err(error) => {
                    if self.count == 0 {
                        console.note_error();
                    }
                    error.into()
                }
            };
            console.logged_error(
                "Error processing message, terminating consumer process:",
                LOGGER,
                &thrown,
            );
            break;
        }
        Ok(())
    }

    /// Prints a batch of records, and returns whether standard output could be written.
    async fn print(
        &mut self,
        records: &ShareRecords,
        console: &mut Console,
    ) -> Result<bool, Thrown> {
        let mut printed = Vec::new();
        let mut outcome = Ok(true);

        for record in
            records.iter().take(usize::try_from(self.max_count - self.count).unwrap_or(usize::MAX))
        {
            self.count += 1;
            let shown = RecordFields {
                delivery_count: Some(record.delivery_count()),
                ..record.record().into()
            };
            match self.formatter.write(&shown, &mut self.output.pending) {
                Ok(()) => printed.push(record),
                Err(thrown) if self.reject_on_error => {
                    console.logged_error(
                        "Error processing message, rejecting this message:",
                        LOGGER,
                        &thrown,
                    );
                    record.reject();
                }
                Err(thrown) => {
                    outcome = Err(thrown);
                    break;
                }
            }
        }

        if !self.output.write().await {
            console.error_line("Unable to write to standard out, closing consumer.");
            return Ok(false);
        }
        printed.iter().for_each(self.acknowledge);
        outcome
    }
}
