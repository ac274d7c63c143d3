//! `headwater why`: what a node knows about something that did not work.

use std::io::Write as _;
use std::process::ExitCode;
use std::time::Duration;

use crate::failure::Failure;
use crate::{nodes, remote};

/// Arguments of `why`.
#[derive(Debug, clap::Args)]
pub struct WhyArguments {
    /// What did not work.
    #[command(subcommand)]
    pub command: WhyCommand,
}

/// What `why` explains.
#[derive(Debug, clap::Subcommand)]
pub enum WhyCommand {
    /// Show whom a node has refused what for want of a right, which ACL decided, and the command that would allow it.
    Denied {
        /// The node's port, or its data folder; not needed when only one runs.
        #[arg(conflicts_with = "metrics")]
        node: Option<String>,
        /// Where a node gives its metrics, such as 127.0.0.1:9404, or https://localhost:9404 with TLS.
        #[arg(long, value_name = "HOST:PORT")]
        metrics: Option<String>,
    },
}

/// Time for the node to answer.
const TIMEOUT: Duration = Duration::from_secs(5);

pub fn run(arguments: &WhyArguments) -> Result<ExitCode, Failure> {
    let WhyCommand::Denied { node, metrics } = &arguments.command;
    let metrics = match metrics {
        Some(metrics) => metrics.clone(),
        None => {
            let node = nodes::choose(node.as_deref(), "why denied")?;
            let missing = "This node serves no metrics, and with them it tells whom it refused what: set \
                           headwater.metrics.listener. Its log has the same.";
            node.metrics.ok_or_else(|| Failure(missing.to_owned()))?
        }
    };
    let report = remote::read(&metrics, "/denied", TIMEOUT)?;
    std::io::stdout()
        .lock()
        .write_all(report.as_bytes())
        .map_err(|error| Failure::about("standard output", error))?;
    Ok(ExitCode::SUCCESS)
}
