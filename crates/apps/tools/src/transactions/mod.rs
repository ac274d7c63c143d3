//! `kafka-transactions`: describes transactions and producers, and aborts transactions
//! (`org.apache.kafka.tools.TransactionsCommand`).

mod abort;
mod describe;
mod hanging;
mod options;
mod rows;

use headwater_client::admin::Each;
use headwater_client::messages::describe_producers_response::ProducerState;
use headwater_client::{Admin, Error, ErrorKind, PartitionIndex, TopicPartition};
use headwater_runtime::Runtime;

use crate::argparse::{Values, parse};
use crate::cluster::{admin, admin_config, block_on, load_client_properties};
use crate::console::{Console, Stop, Thrown};
use crate::format::Format;

pub fn main(arguments: &[String], console: &mut Console) -> i32 {
    Stop::uncaught(run(arguments, console), console)
}

fn run(arguments: &[String], console: &mut Console) -> Result<(), Stop> {
    let (format, arguments) = crate::format::take(arguments)?;
    let parser = options::options();
    let values = parse(&parser, &arguments).map_err(|halt| {
        let code = halt.show(console);
        // This tool exits with 1 for `--help`, but with 0 for `--version`.
        Stop::Exit(if halt.is_help() { 1 } else { code })
    })?;
    let mut properties = match values.text("command_config") {
        Some(file) => {
            load_client_properties(&file).map_err(|thrown| unreadable(thrown, console))?
        }
        None => Default::default(),
    };
    properties.insert(
        "bootstrap.servers".to_owned(),
        values.text("bootstrap_server").unwrap_or_default(),
    );
    let config = admin_config(&properties)?;
    block_on(async |runtime| {
        let admin = admin(&runtime, config);
        let outcome = Tool { admin: &admin, runtime: &runtime, format, values }.obey(console).await;
        admin.close();
        outcome
    })
}

/// Reports a failure to load the properties file. Malformed content is instead reported like an
/// uncaught Java `IllegalArgumentException`.
fn unreadable(thrown: Thrown, console: &mut Console) -> Stop {
    match thrown.class.as_str() {
        "java.lang.IllegalArgumentException" => thrown.into(),
        _ => refused(console, &with_cause("Failed to load admin client properties", thrown.text())),
    }
}

fn with_cause(what: &str, why: &str) -> String {
    format!("{what}: {why}. Enable debug logging for additional detail.")
}

/// Prints an error and exits with 1.
fn refused(console: &mut Console, message: &str) -> Stop {
    console.error_line(message);
    Stop::Exit(1)
}

/// Prints a failed request's error and exits with 1. `call` is the call name in Kafka's timeout
/// message.
fn failed(console: &mut Console, what: &str, call: &str, error: &Error) -> Stop {
    if error.kind() == ErrorKind::Timeout {
        let why = format!("Timed out waiting for a node assignment. Call: {call}");
        return refused(console, &with_cause(what, &why));
    }
    refused(console, &with_cause(what, error.message()))
}

/// The call name in Kafka's timeout message for DescribeProducers.
fn producers_call(broker: Option<i32>) -> &'static str {
    match broker {
        Some(_) => "describeProducers(api=DESCRIBE_PRODUCERS)",
        None => "describeProducers(api=METADATA)",
    }
}

/// The context shared by all subcommands.
struct Tool<'a> {
    admin: &'a Admin,
    runtime: &'a Runtime,
    format: Format,
    values: Values,
}

impl Tool<'_> {
    async fn obey(&self, console: &mut Console) -> Result<(), Stop> {
        match self.values.command() {
            "list" => self.list(console).await,
            "describe" => self.describe(console).await,
            "describe-producers" => self.describe_producers(console).await,
            "abort" => self.abort(console).await,
            "find-hanging" => self.find_hanging(console).await,
            _ => self.force_terminate(console).await,
        }
    }

    /// The active producers of partitions, according to `broker` or else the leaders.
    async fn producers(
        &self,
        broker: Option<i32>,
        partitions: &[TopicPartition],
    ) -> Each<TopicPartition, Vec<ProducerState>> {
        match broker {
            Some(broker) => self.admin.describe_producers_on(broker, partitions).await,
            None => self.admin.describe_producers(partitions).await,
        }
    }

    /// The topic partition that `--topic` and `--partition` specify.
    fn partition(&self) -> TopicPartition {
        TopicPartition {
            topic: self.values.text("topic").unwrap_or_default(),
            partition: PartitionIndex(self.values.integer("partition").unwrap_or_default()),
        }
    }
}
