//! `headwater cluster`: grows and shrinks a running cluster.

use std::process::ExitCode;
use std::time::Duration;

use headwater_operations::balance::{DEFAULT_THROTTLE, Plan};

use crate::cluster::{Session, accept_loss, balance, can_stop, grow, remove};
use crate::commands::recover::{self, RecoverArguments};
use crate::commands::status::{self, StatusArguments};
use crate::failure::Failure;
use crate::remote::platform::{ServicesOption, Sources};
use crate::remote::servers::{ServerOption, ask};
use crate::remote::watch::Watch;
use crate::terminal::OutputFormat;

/// Arguments of `cluster`.
#[derive(Debug, clap::Args)]
pub struct ClusterArguments {
    #[command(flatten)]
    pub server: ServerOption,
    /// What to change.
    #[command(subcommand)]
    pub command: ClusterCommand,
}

/// Changes of a cluster. One that was interrupted can be given again.
#[derive(Debug, clap::Subcommand)]
pub enum ClusterCommand {
    /// Make three nodes voters, give all topics three replicas, and raise min.insync.replicas to 2,
    /// as the third node does when it joins.
    Grow {
        /// The output format.
        #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
        format: OutputFormat,
    },
    /// Remove a node permanently, even if it is down. Returns when its replicas and its vote have
    /// moved.
    Remove {
        /// Its node id, as `headwater status` shows it.
        node: i32,
        /// The output format.
        #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
        format: OutputFormat,
    },
    /// Show a plan that evens out replicas, bytes and leaders over brokers, racks and disks.
    Balance {
        /// Carry the plan out.
        #[arg(long)]
        execute: bool,
        /// Cancel all reassignments in progress and remove the replication throttles.
        #[arg(long, conflicts_with_all = ["execute", "throttle", "skip_space_check"])]
        cancel: bool,
        /// Plan even if a broker seems to lack the free space for its share.
        #[arg(long)]
        skip_space_check: bool,
        /// The most that each broker sends or receives for it, in bytes a second.
        #[arg(
            long,
            value_name = "BYTES",
            default_value_t = DEFAULT_THROTTLE,
            value_parser = clap::value_parser!(u64).range(1..=i64::MAX as u64)
        )]
        throttle: u64,
        /// The output format. JSON has the whole plan, which kafka-reassign-partitions accepts.
        #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
        format: OutputFormat,
    },
    /// Check whether a node can stop without breaking the quorum or min.insync.replicas. The exit
    /// code is 0 if it can.
    CanStop {
        /// Its node id, as `headwater status` shows it.
        node: i32,
        /// Wait up to this long until it can.
        #[arg(long, value_name = "SECONDS", default_value_t = 0)]
        wait: u32,
        /// Accept that partitions with a single replica are offline while the node is stopped.
        #[arg(long)]
        allow_unreplicated: bool,
        /// Also refuse if the node runs the only instance of a service, or if that is unknown.
        /// Otherwise this is a warning.
        #[arg(long)]
        services: bool,
        #[command(flatten)]
        urls: ServicesOption,
        /// The output format.
        #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
        format: OutputFormat,
    },
    /// Show the records of a topic that are missing or corrupt on every replica, and continue
    /// without them.
    AcceptLoss {
        /// The topic.
        topic: String,
        /// Do not wait for this node, which is down and will never return.
        #[arg(long, value_name = "NODE")]
        without: Vec<i32>,
        /// Give the records up, so that their partitions can be read, compacted and moved again.
        #[arg(long)]
        execute: bool,
        /// The output format.
        #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
        format: OutputFormat,
    },
    /// On a stopped node: show a plan that rebuilds a lost quorum from its metadata log, and what
    /// may be lost.
    Recover(RecoverArguments),
    /// Show the cluster and its nodes, as `headwater status` does.
    Status {
        /// The output format.
        #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
        format: OutputFormat,
    },
}

pub fn run(arguments: &ClusterArguments) -> Result<ExitCode, Failure> {
    match arguments.command {
        ClusterCommand::Grow { format } => change_members(&arguments.server, format, grow::run),
        ClusterCommand::Remove { node, format } => {
            change_members(&arguments.server, format, async |session| {
                remove::run(session, node).await
            })
        }
        ClusterCommand::Balance { cancel: true, format, .. } => {
            change(&arguments.server, async |session| balance::cancel(session, format).await)
        }
        ClusterCommand::Balance { execute, throttle, skip_space_check, format, .. } => {
            change(&arguments.server, async |session| {
                let planner = if skip_space_check { Plan::without_space_check } else { Plan::of };
                balance::run(session, planner, execute.then_some(throttle), format).await
            })
        }
        ClusterCommand::CanStop { node, wait, allow_unreplicated, services, ref urls, format } => {
            let wait = Duration::from_secs(wait.into());
            ask(&arguments.server, async |runtime, given| {
                let file = arguments.server.command_config.as_deref();
                let mut sources = urls.of_servers(&given["bootstrap.servers"], file);
                if services && sources.is_empty() {
                    sources = Sources::at_brokers(&runtime, &given, file).await?;
                }

                let services = can_stop::ServicesCheck { sources, is_required: services };
                can_stop::run(&runtime, &given, node, wait, allow_unreplicated, &services, format)
                    .await
            })
        }
        ClusterCommand::AcceptLoss { ref topic, ref without, execute, format } => {
            change(&arguments.server, async |session| {
                accept_loss::run(session, topic, without, execute, format).await
            })
        }
        ClusterCommand::Recover(ref arguments) => recover::run(arguments),
        ClusterCommand::Status { format } => {
            status::run(&StatusArguments::of(&arguments.server, format))
        }
    }
}

/// Runs a membership change. JSON output has the resulting live brokers and voters in place of
/// progress messages.
fn change_members(
    server: &ServerOption,
    format: OutputFormat,
    step: impl AsyncFnOnce(&Session) -> Result<(), Failure>,
) -> Result<ExitCode, Failure> {
    if format == OutputFormat::Text {
        return change(server, step);
    }
    ask(server, async |runtime, given| {
        let watch = Watch::of_cluster(&runtime, &given)?;
        let changed = async {
            let session = Session::open(&runtime, given, true).await?;
            step(&session).await?;
            session.view().await
        };
        let view = watch.run(changed).await?;
        format.print(
            "",
            &serde_json::json!({ "brokers": view.brokers(), "voters": view.voters() }),
        )?;
        Ok(ExitCode::SUCCESS)
    })
}

fn change(
    server: &ServerOption,
    step: impl AsyncFnOnce(&Session) -> Result<(), Failure>,
) -> Result<ExitCode, Failure> {
    ask(server, async |runtime, given| {
        let watch = Watch::of_cluster(&runtime, &given)?;
        watch.run(async { step(&Session::open(&runtime, given, false).await?).await }).await?;
        Ok(ExitCode::SUCCESS)
    })
}
