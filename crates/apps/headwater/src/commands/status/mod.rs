//! `headwater status`: the health of a node and its cluster on one screen.
//!
//! Without an address, the user's node is found by its run file. Its metrics are scraped twice to
//! get current rates. With `--bootstrap-server` alone, the node or any Kafka broker is queried
//! through the Kafka protocol, which provides less data.
//!
//! The [`rows`] module defines each section of the status: its terminal output, its JSON fields and
//! the problems that it reports.
//!
//! The exit code is 0 for a healthy node, 1 for one that needs attention, 2 if there is no
//! response. A silent node needs attention. Hidden topics and unchecked replicas make the state
//! unknown, but do not change the exit code. The problems that the services report are warnings,
//! unless `--services` is given.

mod health;
mod json;
mod kafka;
mod metrics;
mod paint;
mod rows;
mod scrape;
mod screen;
mod text;

use std::io::{IsTerminal as _, Write as _};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use headwater_client::config::Properties;
use headwater_tools::table::wants_colours;

use super::arguments::directory_name;
use crate::cluster::waiting::missing_majority;
use crate::failure::Failure;
use crate::nodes;
use crate::remote::credentials;
use crate::remote::platform::{Platform, ServicesOption, Sources};
use crate::remote::servers::{self, ServerOption};
use crate::terminal::OutputFormat;
use health::Health;
use paint::Paint;
use rows::services::Services;

/// Arguments of `status`.
#[derive(Debug, clap::Args)]
pub struct StatusArguments {
    /// The node's port, or its data directory; not needed if only one node is running.
    #[arg(conflicts_with_all = ["metrics", "bootstrap_server"])]
    pub node: Option<String>,
    /// The node with this data directory.
    #[arg(long, value_name = "DIR", conflicts_with_all = ["node", "metrics", "bootstrap_server"])]
    pub data: Option<PathBuf>,
    /// The address of a node's metrics endpoint, such as 127.0.0.1:9404, or https://localhost:9404
    /// with TLS.
    #[arg(long, value_name = "HOST:PORT")]
    pub metrics: Option<String>,
    /// A broker to query by the Kafka protocol. Alone it works with any broker; with --metrics it
    /// checks that clients are served.
    #[arg(
        long,
        short = 's',
        visible_alias = "server",
        short_alias = 'b',
        value_name = "HOST:PORT"
    )]
    pub bootstrap_server: Option<String>,
    /// A file with the properties of a client, such as security.protocol, for a secured broker.
    #[arg(long, value_name = "FILE")]
    pub command_config: Option<PathBuf>,
    /// Also exit with 1 if a service, connector or query has failed, or if the services' state is
    /// unknown.
    #[arg(long)]
    pub services: bool,
    /// Show damaged and missing ranges and failures of tiered storage as warnings, which do not
    /// change the exit code. For health checks that restart a node.
    #[arg(long)]
    pub allow_damage: bool,
    #[command(flatten)]
    pub urls: ServicesOption,
    /// The output format.
    #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
    pub format: OutputFormat,
    /// Seconds between the two samples, from which rates are computed.
    #[arg(long, value_name = "SECONDS", default_value_t = INTERVAL_S)]
    pub interval_s: f64,
    /// Seconds to wait for a response.
    #[arg(long, value_name = "SECONDS", default_value_t = TIMEOUT_S)]
    pub timeout_s: f64,
}

const INTERVAL_S: f64 = 1.0;
const TIMEOUT_S: f64 = 5.0;

impl StatusArguments {
    /// Builds the `headwater status` arguments that are equivalent to `headwater cluster status`.
    pub fn of(server: &ServerOption, format: OutputFormat) -> Self {
        Self {
            node: None,
            data: None,
            metrics: None,
            bootstrap_server: server.server.clone(),
            command_config: server.command_config.clone(),
            services: false,
            allow_damage: false,
            urls: ServicesOption::default(),
            format,
            interval_s: INTERVAL_S,
            timeout_s: TIMEOUT_S,
        }
    }

    fn timeout(&self) -> Duration {
        Duration::from_secs_f64(self.timeout_s.clamp(0.1, 3_600.0))
    }

    fn node(&self) -> Option<String> {
        self.node.clone().or(self.data.as_deref().map(directory_name))
    }

    /// The broker to query through the Kafka protocol, if the user has named a cluster.
    fn broker(&self) -> Result<Option<String>, Failure> {
        let flag = self.bootstrap_server.as_deref();
        if flag.is_none() && (self.node().is_some() || self.metrics.is_some()) {
            return Ok(None);
        }
        let servers = servers::named(flag, self.command_config.as_deref())?;
        Ok(servers.and_then(|servers| nodes::prefer_responding(servers, String::clone)))
    }
}

/// The exit code if there is no response.
const NO_ANSWER: u8 = 2;

pub fn run(arguments: &StatusArguments) -> Result<ExitCode, Failure> {
    let mut health = match read_health(arguments) {
        Ok(health) => health,
        Err(failure) => {
            eprintln!("{failure}");
            return Ok(ExitCode::from(NO_ANSWER));
        }
    };

    // Query the services after the metrics scrapes, so that the services' Kafka requests do not
    // count as traffic.
    health.platform = match find_services(arguments, &health.cluster_id) {
        Ok(sources) => headwater_serdes::block_on(sources.read(arguments.timeout())),
        Err(failure) => Platform { unknown: vec![failure.to_string()], ..Platform::default() },
    };

    health.integrity.allows_damage = arguments.allow_damage;
    health.requires_services = arguments.services;
    if arguments.services {
        health.platform.require_instances();
    }
    health.judge();

    // This is not a finding, because inside a container it is normal.
    if let Some(address) = &health.unreachable_address {
        eprintln!(
            "Clients on this machine cannot reach {address}, which the cluster advertises \
             (advertised.listeners)."
        );
    }

    let text = match arguments.format {
        OutputFormat::Json => json::text(&health),
        OutputFormat::Text => {
            let wanted = std::io::stdout().is_terminal() && wants_colours();
            screen::draw(&health, Paint::new(wanted))
        }
    };
    match std::io::stdout().lock().write_all(text.as_bytes()) {
        // A closed pipe, as with `head`, is not an error.
        Err(error) if error.kind() != std::io::ErrorKind::BrokenPipe => {
            return Err(Failure::about("standard output", error));
        }
        _ => {}
    }

    Ok(if health.is_healthy() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn find_services(arguments: &StatusArguments, cluster_id: &str) -> Result<Sources, Failure> {
    let file = arguments.command_config.as_deref();
    let sources = arguments.urls.of_cluster(cluster_id, file);
    if !arguments.services || !sources.is_empty() {
        return Ok(sources);
    }
    let Some(broker) = arguments.broker()? else { return Ok(sources) };
    let server =
        ServerOption { server: Some(broker), command_config: arguments.command_config.clone() };
    servers::ask(&server, async |runtime, given| Sources::at_brokers(&runtime, &given, file).await)
}

fn read_health(arguments: &StatusArguments) -> Result<Health, Failure> {
    let timeout = arguments.timeout();
    let interval = Duration::from_secs_f64(arguments.interval_s.clamp(0.05, 60.0));

    let broker = arguments.broker()?;
    // If the broker address comes from a file or the environment and belongs to a local node, show
    // that node's metrics too.
    let local = broker
        .as_deref()
        .filter(|_| arguments.bootstrap_server.is_none())
        .and_then(credentials::node_at);

    match (&arguments.metrics, &broker.filter(|_| local.is_none())) {
        (Some(metrics), bootstrap) => {
            let mut health = scrape_twice(metrics, interval, timeout)?;
            if let Some(bootstrap) = bootstrap {
                let given = security(arguments, bootstrap)?;
                health.compare(kafka::look(bootstrap, &given, timeout), bootstrap);
            }
            Ok(health)
        }
        (None, Some(bootstrap)) => {
            kafka::look(bootstrap, &security(arguments, bootstrap)?, timeout)
        }
        (None, None) => {
            let node = local.map_or_else(
                || nodes::choose_in_cluster(arguments.node().as_deref(), "status"),
                Ok,
            )?;
            let mut health = match (&node.metrics, node.address()) {
                (Some(metrics), address) => {
                    let mut health = scrape_twice(metrics, interval, timeout)?;
                    // If the broker requires credentials that this user lacks, only its metrics are
                    // shown.
                    let is_open = node.client_config.is_some()
                        || arguments.command_config.is_some()
                        || node
                            .listeners
                            .first()
                            .is_some_and(|it| !it.contains("SSL") && !it.contains("SASL"));
                    if let Some(address) = address.filter(|_| is_open)
                        && let Ok(seen) = security(arguments, &address)
                            .and_then(|given| kafka::look(&address, &given, timeout))
                    {
                        health.compare(Ok(seen), &address);
                    }
                    health
                }
                (None, Some(address)) => {
                    kafka::look(&address, &security(arguments, &address)?, timeout)?
                }
                (None, None) => return Err(not_serving(&node)),
            };

            health.listeners = node.listeners;
            health.services = node.services.map(|url| Services { url, pid: node.services_pid });
            Ok(health)
        }
    }
}

fn not_serving(node: &nodes::Running) -> Failure {
    let cause = node.data.iter().find_map(|directory| missing_majority(directory.as_ref()));
    let cause = cause.map(|text| format!(" {text}")).unwrap_or_default();
    Failure(format!("Process {} does not serve yet.{cause}", node.pid))
}

/// The client's TLS and authentication settings.
fn security(arguments: &StatusArguments, address: &str) -> Result<Properties, Failure> {
    credentials::of(arguments.command_config.as_deref(), address)
}

fn scrape_twice(metrics: &str, interval: Duration, timeout: Duration) -> Result<Health, Failure> {
    let first = scrape::get(metrics, timeout)?;
    let began = Instant::now();
    std::thread::sleep(interval);
    let second = scrape::get(metrics, timeout)?;
    Ok(Health::of_metrics(&first, &second, began.elapsed().as_secs_f64()))
}
