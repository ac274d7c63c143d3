//! `kafka-console-consumer`: shows records on standard output
//! (`org.apache.kafka.tools.consumer.ConsoleConsumer`).
//!
//! Differences from Kafka: only Kafka's built-in formatters and deserializers exist, since Java
//! classes cannot be loaded; `--include` uses RE2 syntax; a generated group is deleted on exit,
//! while Kafka leaves it to expire on the broker.

mod coordinator;
mod deserialize;
mod formatter;
mod options;
mod process;
pub mod share;

use std::pin::pin;
use std::time::Duration;

use headwater_base::{PartitionIndex, TopicPartition};
use headwater_client::consumer::Consumer;
use headwater_client::{Admin, Error, ErrorKind};
use headwater_runtime::sync::select2;
use headwater_runtime::{Runtime, Signal};

use crate::clients::consumer_config;
use crate::cluster::block_on;
use crate::command_line::usage;
use crate::console::{Console, Stop, Thrown};
use crate::conversion::{Decode, Factory, Setup};
use crate::java::compile_pattern;
use crate::jopt::{OptionSet, parse};
use crate::output::Output;
use crate::progress::Progress;
use formatter::Formatter;
use options::{ConsumerOptions, OPTIONS, Start};
use process::{End, PollLoop};

/// The logger name in Kafka's error lines.
const LOGGER: &str = "org.apache.kafka.tools.consumer.ConsoleConsumer";
/// The timeout for closing the consumer (`Consumer.close`).
const CLOSE: Duration = Duration::from_secs(30);
/// The timeout for deleting the consumer group whose id the tool generated.
const REMOVE_GROUP: Duration = Duration::from_secs(2);

pub fn main(arguments: &[String], console: &mut Console) -> i32 {
    main_with(arguments, console, None)
}

/// Runs the tool with an optional decoder for keys and values.
pub fn main_with(
    arguments: &[String],
    console: &mut Console,
    conversion: Option<Factory<'_, dyn Decode>>,
) -> i32 {
    match run(arguments, console, conversion) {
        Ok(code) | Err(Stop::Exit(code)) => code,
        Err(Stop::Thrown(thrown)) => thrown.uncaught(console),
    }
}

fn run(
    arguments: &[String],
    console: &mut Console,
    conversion: Option<Factory<'_, dyn Decode>>,
) -> Result<i32, Stop> {
    let options = match parse(OPTIONS, false, arguments) {
        Ok(options) => options,
        Err(error) => return Err(usage(console, OPTIONS, &error.to_string())),
    };
    let asked = options::ask(console, &options, arguments)?;
    let mut formatter = Formatter::new(&asked.formatter_class, &asked.formatter, console);
    if let Some(conversion) = conversion {
        let topic = options.value("topic")?.unwrap_or_default();
        formatter.decode_with(conversion(&Setup {
            topic: &topic,
            properties: &asked.formatter,
            client: &asked.consumer,
        })?);
    }
    console.flush();
    let outcome =
        block_on(async |runtime| consume(&runtime, asked, &options, &formatter, console).await);
    Ok(outcome.unwrap_or_else(|thrown| {
        console.logged_error("Unknown error when running consumer:", LOGGER, &thrown);
        1
    }))
}

/// Runs the console consumer, and returns the exit code.
async fn consume(
    runtime: &Runtime,
    mut asked: ConsumerOptions,
    options: &OptionSet<'_>,
    formatter: &Formatter,
    console: &mut Console,
) -> Result<i32, Thrown> {
    let mut own_group = false;
    asked.consumer.entry("group.id".to_owned()).or_insert_with(|| {
        own_group = true;
        options::own_group(runtime.random_u64())
    });
    let config = consumer_config(&asked.consumer)?;

    let protocol = asked.consumer.get("group.protocol");
    if asked.partition.is_none() && protocol.is_none_or(|it| it.eq_ignore_ascii_case("classic")) {
        console.error_line(
            "The consumer rebalance protocol (KIP-848) is production-ready! Set \
             group.protocol=consumer to try it out. See \
             https://kafka.apache.org/documentation/#consumer_rebalance_protocol",
        );
    }

    let client = config.client.clone();
    let group = config.group.clone();
    let consumer = Consumer::new(runtime, config);
    begin(&consumer, options, &asked)?;

    let output = Output::open(runtime)?;
    let most = options.integer("max-messages");
    let total = most.as_ref().ok().copied().flatten().and_then(|most| u64::try_from(most).ok());
    let mut work = PollLoop {
        consumer: &consumer,
        formatter,
        output,
        count: 0,
        timeout_ms: asked.timeout_ms,
        skip_failures: options.has("skip-message-on-error"),
        progress: Progress::beside_output("records", total),
    };
    let outcome = match most {
        Ok(most) => work.run(runtime, most.unwrap_or(-1), console).await,
        Err(error) => Err(error.into()),
    };

    let count = work.count;
    let was_member = consumer.membership().is_some();
    close(runtime, consumer, console).await;
    if let (true, true, Some(group)) = (own_group, was_member, group) {
        remove_group(runtime, Admin::new(runtime, client), group).await;
    }

    console.error_line(format!("Processed a total of {count} messages"));
    let code = match outcome {
        Ok(End::Done) => 0,
        Ok(End::Signal(Signal::Hangup)) => 129,
        Ok(End::Signal(Signal::Interrupt)) => 130,
        Ok(End::Signal(Signal::Terminate)) => 143,
        Err(thrown) => {
            console.logged_error("Unknown error when running consumer:", LOGGER, &thrown);
            1
        }
    };
    if options.has("enable-systest-events") {
        console.line("shutdown_complete");
    }
    Ok(code)
}

/// Subscribes to the topics, or assigns the requested partition.
fn begin(
    consumer: &Consumer,
    options: &OptionSet<'_>,
    asked: &ConsumerOptions,
) -> Result<(), Thrown> {
    let Some(topic) = options.value("topic")? else {
        let expression = options.value("include")?.unwrap_or_default();
        if expression.is_empty() {
            return Err(Thrown::illegal_argument("Topic pattern to subscribe to cannot be empty"));
        }
        let pattern = compile_pattern(&expression)?;
        return Ok(consumer.subscribe_matching(move |name| pattern.matches(name))?);
    };
    let Some(partition) = asked.partition else {
        if topic.trim().is_empty() {
            let message = "Topic collection to subscribe to cannot contain null or empty topic";
            return Err(Thrown::illegal_argument(message));
        }
        return Ok(consumer.subscribe(&[topic])?);
    };
    let partition = TopicPartition { topic, partition: PartitionIndex(partition) };
    consumer.assign(vec![partition.clone()]);
    match asked.start {
        Start::Earliest => consumer.seek_to_beginning(&[partition])?,
        Start::Latest => consumer.seek_to_end(&[partition])?,
        Start::At(offset) => consumer.seek(&partition, offset)?,
    }
    Ok(())
}

/// Commits pending offsets and leaves the group. A second signal aborts the wait.
async fn close(runtime: &Runtime, consumer: Consumer, console: &mut Console) {
    let closing = pin!(runtime.timeout_at(runtime.now() + CLOSE, consumer.close()));
    let again = pin!(runtime.impatient_signal());
    if let headwater_runtime::sync::Either::First(Ok(Err(error))) = select2(closing, again).await {
        let thrown = Thrown::from(error);
        console.logged_error("Failed to close the consumer:", LOGGER, &thrown);
    }
}

/// Deletes the consumer group whose id was generated for this run, because it is never reused.
async fn remove_group(runtime: &Runtime, admin: Admin, group: String) {
    // Ignore a failure to delete the group, because the broker expires it later.
    let _: Result<_, _> =
        runtime.timeout_at(runtime.now() + REMOVE_GROUP, admin.delete_groups(&[group])).await;
    admin.close();
}

/// Converts a poll error to the exception that Kafka throws.
fn poll_failure(error: Error) -> Thrown {
    match error.kind() {
        ErrorKind::Closed => {
            Thrown::new("java.lang.IllegalStateException", "This consumer has already been closed.")
        }
        _ => Thrown::from(error),
    }
}
