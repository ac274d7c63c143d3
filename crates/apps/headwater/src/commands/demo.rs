//! `headwater demo`: a temporary node with sample data and applications, which come from the
//! `headwater-demo` crate.

use std::net::TcpListener;
use std::path::Path;
use std::process::ExitCode;

use super::start::{self, StartArguments};
use crate::failure::Failure;
use crate::launch::{PostStartTask, banner};
use crate::nodes::{self, Running};
use crate::services::{self, DemoFacts};
use crate::terminal;

/// Arguments of `demo`.
#[derive(Debug, clap::Args)]
pub struct DemoArguments {
    /// Where clients connect, on loopback; a port alone binds to 127.0.0.1. Default:
    /// 127.0.0.1:9092, or a free port if that is taken.
    #[arg(long, value_name = "HOST:PORT")]
    pub listen: Option<String>,
    /// Where the console and the other services listen. Default: 127.0.0.1:9021, or a free port if
    /// that is taken.
    #[arg(long, value_name = "HOST:PORT")]
    pub services: Option<String>,
}

const DEFAULT_ADDRESS: &str = "127.0.0.1:9092";

const OVERRIDES: [&str; 4] = [
    // Sample often, so that the console's charts show data within seconds.
    "headwater.console.history.interval.ms=2000",
    // Shorten streams group rebalances: with Kafka's defaults, a new query waits five seconds or
    // more for its tasks.
    "group.streams.initial.rebalance.delay.ms=0",
    "group.streams.min.heartbeat.interval.ms=500",
    "group.streams.heartbeat.interval.ms=500",
];

pub fn run(arguments: &DemoArguments) -> Result<ExitCode, Failure> {
    if arguments.services.as_deref() == Some(services::OFF) {
        return Err(Failure(
            "The demo needs the services, so --services cannot be off.".to_owned(),
        ));
    }

    let free_address =
        || if TcpListener::bind(DEFAULT_ADDRESS).is_ok() { DEFAULT_ADDRESS } else { "127.0.0.1:0" };
    let start = StartArguments {
        listen: Some(arguments.listen.clone().unwrap_or_else(|| free_address().to_owned())),
        services: Some(arguments.services.clone().unwrap_or_else(|| start::SERVICES_ON.to_owned())),
        ephemeral: true,
        quiet: true,
        overrides: OVERRIDES.map(str::to_owned).into(),
        ..StartArguments::default()
    };

    let applications: &PostStartTask = &|_, node| {
        Box::pin(async move {
            // The suggested commands need no broker address if the demo is the user's only running
            // cluster.
            let is_alone = nodes::choose_in_cluster(None, "list").is_ok();
            let announce = |facts: &DemoFacts| {
                terminal::print(&ready_text(&node, facts, &banner::program(), is_alone))
            };
            services::run_demo(
                node.address().unwrap_or_default(),
                node.services.clone().unwrap_or_default(),
                announce,
            )
            .await
        })
    };

    eprintln!("Starting the demo, which takes a few seconds.");
    start::run_demo(&start, applications)
}

fn ready_text(node: &Running, facts: &DemoFacts, program: &str, is_alone: bool) -> String {
    let broker = node.address().unwrap_or_default();
    let console = node.services.as_deref().unwrap_or_default();
    let data = node.data.first().map(Path::new).map(services::directory_beside).unwrap_or_default();
    let database = data.join(facts.database).display().to_string();
    let server = if is_alone { String::new() } else { format!(" --server {broker}") };
    let dead_letters = facts.dead_letter_topic;
    let psql = banner::psql_command(node).map(|psql| format!("  {psql}\n")).unwrap_or_default();
    format!(
        "The demo is ready. Open the console at {console}

Flights that left New York in January 2013 stream into the broker at {broker}.
To explore them from another terminal:

  {program} consume flights -n 3{server}
  {program} sql -e 'SELECT * FROM delays ORDER BY average_delay DESC'{server}
  {program} sql -e 'SELECT * FROM airports'{server}
  {program} groups billing{server}
  {program} redrive {dead_letters}{server}
{psql}
A connector copies the table of delays to {database}

Ctrl-C stops the demo and deletes its data.
"
    )
}
