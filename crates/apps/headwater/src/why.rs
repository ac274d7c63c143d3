//! `headwater why`: what a node knows about something that did not work.

use std::io::Write as _;
use std::process::ExitCode;
use std::time::Duration;

use crate::cli::{WhyArguments, WhyCommand};
use crate::failure::Failure;
use crate::{nodes, status};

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
    let report = status::read(&metrics, "/denied", TIMEOUT)?;
    std::io::stdout()
        .lock()
        .write_all(report.as_bytes())
        .map_err(|error| Failure::about("standard output", error))?;
    Ok(ExitCode::SUCCESS)
}
