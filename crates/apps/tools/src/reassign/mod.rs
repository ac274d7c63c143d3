//! `kafka-reassign-partitions`: moves partitions between brokers, and between the log directories
//! of a broker (`org.apache.kafka.tools.reassign.ReassignPartitionsCommand`).
//!
//! Differences from Kafka: stack traces, which Kafka prints to standard output, are omitted;
//! `--generate` assigns partitions round-robin without Kafka's random starting point.

mod execute;
mod generate;
mod options;
mod plan;
mod throttles;
mod verify;

use headwater_base::TopicPartition;
use headwater_client::Admin;
use headwater_client::admin::Each;
use headwater_protocol::messages::list_partition_reassignments_response::OngoingPartitionReassignment;
use headwater_runtime::Runtime;

use crate::cluster::{admin, admin_config, block_on, client_properties};
use crate::console::{Console, Stop, Thrown};
use crate::files::read_text;
use crate::format::Format;
use crate::jopt::OptionSet;
use crate::json::Json;
use crate::table::Table;

/// The class name of Kafka's `TerseException`, for which the tool prints only the message.
const TERSE: &str = "org.apache.kafka.server.common.TerseException";

fn terse(message: impl Into<String>) -> Stop {
    Thrown::new(TERSE, message).into()
}

fn failed(message: impl Into<String>) -> Thrown {
    Thrown::new("org.apache.kafka.tools.AdminCommandFailedException", message)
}

fn operation(message: impl Into<String>) -> Thrown {
    Thrown::new("org.apache.kafka.tools.AdminOperationException", message)
}

/// Wraps an error in `ExecutionException`, as Kafka's futures do.
fn execution(error: headwater_client::Error) -> Thrown {
    Thrown::from(error).wrapped("java.util.concurrent.ExecutionException")
}

pub fn main(arguments: &[String], console: &mut Console) -> i32 {
    let (format, arguments) = match crate::format::take(arguments) {
        Ok(taken) => taken,
        Err(thrown) => return Stop::uncaught(Err(thrown.into()), console),
    };
    let options = match options::read(&arguments, console) {
        Ok(options) => options,
        Err(stop) => return Stop::uncaught(Err(stop), console),
    };
    match run(&options, format, console) {
        Ok(()) => 0,
        Err(Stop::Exit(code)) => code,
        Err(Stop::Thrown(thrown)) if thrown.class == TERSE => {
            console.line(thrown.text());
            1
        }
        Err(Stop::Thrown(thrown)) => {
            console.line(format!("Error: {}\n{}\n", thrown.text(), thrown.described()));
            thrown.tell_cause(console);
            1
        }
    }
}

fn run(options: &OptionSet<'_>, format: Format, console: &mut Console) -> Result<(), Stop> {
    let file = options.value("command-config")?;
    let mut properties = client_properties(file.as_deref(), None)?;
    let controller = options.has("bootstrap-controller");
    let (key, option) = match controller {
        true => ("bootstrap.controllers", "bootstrap-controller"),
        false => ("bootstrap.servers", "bootstrap-server"),
    };
    properties.insert(key.to_owned(), options.value(option)?.unwrap_or_default());
    properties
        .entry("client.id".to_owned())
        .or_insert_with(|| "reassign-partitions-tool".to_owned());
    let config = admin_config(&properties)?;
    block_on(async |runtime| {
        let admin = admin(&runtime, config);
        let outcome = run_action(&runtime, &admin, options, format, console).await;
        admin.close();
        outcome
    })
}

async fn run_action(
    runtime: &Runtime,
    admin: &Admin,
    options: &OptionSet<'_>,
    format: Format,
    console: &mut Console,
) -> Result<(), Stop> {
    if options.has("list") {
        return list(admin, format, console).await;
    }

    if options.has("generate") {
        let text = read_text(&options.value("topics-to-move-json-file")?.unwrap_or_default())?;
        let brokers = options.value("broker-list")?.unwrap_or_default();
        return generate::generate(
            admin,
            &text,
            &brokers,
            !options.has("disable-rack-aware"),
            console,
        )
        .await;
    }

    let text = read_text(&options.value("reassignment-json-file")?.unwrap_or_default())?;
    let plan = plan::parse(&text)?;
    if options.has("verify") {
        return verify::verify(admin, &plan, options.has("preserve-throttles"), console).await;
    }

    let timeout_ms = u64::try_from(options.long("timeout")?.unwrap_or_default()).unwrap_or(0);
    if options.has("cancel") {
        let preserve = options.has("preserve-throttles");
        return execute::cancel(runtime, admin, &plan, preserve, timeout_ms, console).await;
    }

    let asked = execute::ExecuteOptions {
        additional: options.has("additional"),
        may_change_factor: !options.has("disallow-replication-factor-change"),
        throttle: options.long("throttle")?.unwrap_or(-1),
        directory_throttle: options.long("replica-alter-log-dirs-throttle")?.unwrap_or(-1),
        timeout_ms,
    };
    execute::execute(runtime, admin, &plan, &asked, console).await
}

async fn list(admin: &Admin, format: Format, console: &mut Console) -> Result<(), Stop> {
    let mut found = admin.list_partition_reassignments(None).await.map_err(execution)?;
    found.sort_by(|(one, _), (other, _)| one.cmp(other));

    if format == Format::Json {
        let ids = |replicas: &[i32]| {
            Json::Array(replicas.iter().map(|id| Json::integer((*id).into())).collect())
        };
        let entry = |(partition, it): &(TopicPartition, OngoingPartitionReassignment)| {
            Json::object([
                ("topic", Json::text(&partition.topic)),
                ("partition", Json::integer(partition.partition.0.into())),
                ("replicas", ids(&it.replicas)),
                ("addingReplicas", ids(&it.adding_replicas)),
                ("removingReplicas", ids(&it.removing_replicas)),
            ])
        };
        console.line(Json::Array(found.iter().map(entry).collect()).to_string());
        return Ok(());
    }

    if found.is_empty() {
        console.line("No partition reassignments found.");
        return Ok(());
    }

    if format == Format::Table {
        let mut table = Table::new(&["PARTITION", "REPLICAS", "ADDING", "REMOVING"]);
        for (partition, it) in found {
            let replicas =
                [&it.replicas, &it.adding_replicas, &it.removing_replicas].map(|ids| joined(ids));
            let [replicas, adding, removing] = replicas;
            table.row([partition.to_string(), replicas, adding, removing]);
        }
        table.show(console);
        return Ok(());
    }

    console.line("Current partition reassignments:");
    for (partition, it) in found {
        let part = |what: &str, replicas: &[i32]| match replicas {
            [] => String::new(),
            replicas => format!(" {what}: {}.", joined(replicas)),
        };
        let adding = part("adding", &it.adding_replicas);
        let removing = part("removing", &it.removing_replicas);
        console.line(format!("{partition}: replicas: {}.{adding}{removing}", joined(&it.replicas)));
    }
    Ok(())
}

fn joined<T: ToString>(items: &[T]) -> String {
    items.iter().map(T::to_string).collect::<Vec<_>>().join(",")
}

/// The plural suffix for `count`.
fn plural(count: usize) -> &'static str {
    if count == 1 { "" } else { "s" }
}

/// One error line per failed partition.
fn failures(results: Each<TopicPartition, ()>) -> Vec<String> {
    let mut errors: Vec<(TopicPartition, String)> = results
        .into_iter()
        .filter_map(|(partition, result)| Some((partition, result.err()?.message().to_owned())))
        .collect();
    errors.sort();
    errors.into_iter().map(|(partition, message)| format!("{partition}: {message}")).collect()
}
