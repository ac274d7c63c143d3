//! `headwater stop`: signals nodes to shut down, and waits until they have exited.

use std::io::IsTerminal as _;
use std::path::Path;
use std::process::ExitCode;

use serde_json::json;

use super::arguments::NodeArgument;
use crate::cluster::can_stop;
use crate::failure::Failure;
use crate::nodes::{self, Running, choose, end};
use crate::terminal::{self, OutputFormat};

/// Arguments of `stop`.
#[derive(Debug, clap::Args)]
pub struct StopArguments {
    #[command(flatten)]
    pub node: NodeArgument,
    /// All nodes of this user, except those of tests.
    #[arg(long, conflicts_with = "local_node")]
    pub all: bool,
    /// Do not ask if the stop would break the quorum or min.insync.replicas.
    #[arg(long, short)]
    pub yes: bool,
    /// The output format.
    #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
    pub format: OutputFormat,
}

pub fn run(arguments: &StopArguments) -> Result<ExitCode, Failure> {
    let nodes = if arguments.all {
        let own = nodes::own_folder().and_then(|folder| nodes::running(&folder));
        let own = own.map_err(|error| Failure::about("the list of nodes", error))?;
        own.into_iter().filter(|node| !node.owned).collect()
    } else {
        let node = choose(arguments.node.name()?.as_deref(), "stop")?;
        confirm(&node, arguments.yes)?;
        vec![node]
    };

    let mut stopped = Vec::new();
    for node in &nodes {
        end(node)?;
        // Report the data as deleted only if the directory is known not to exist; another user's
        // directory may be unreadable.
        let is_deleted =
            node.data.iter().all(|data| matches!(Path::new(data).try_exists(), Ok(false)));
        stopped.push(json!({ "pid": node.pid, "logDirs": node.data, "dataDeleted": is_deleted }));

        if arguments.format == OutputFormat::Text {
            let data = if is_deleted {
                "is deleted.".to_owned()
            } else {
                format!("stays in {}", node.data.join(", "))
            };
            // Ignore output errors, so that the remaining nodes are still stopped.
            let _ = terminal::print(&format!("Stopped. Its data {data}\n"));
        }
    }

    arguments
        .format
        .print(if nodes.is_empty() { "No node runs.\n" } else { "" }, &stopped.into())?;
    Ok(ExitCode::SUCCESS)
}

/// Warns about what stopping the node would break. Asks for confirmation only on a terminal, so
/// that scripts are not blocked.
fn confirm(node: &Running, is_confirmed: bool) -> Result<(), Failure> {
    let breakages = can_stop::of_local_node(node);
    for breakage in &breakages {
        eprintln!("Warning: {breakage}");
    }
    if breakages.is_empty()
        || is_confirmed
        || !std::io::stdin().is_terminal()
        || !std::io::stderr().is_terminal()
    {
        return Ok(());
    }
    eprint!("Stop node {} anyway? [y/N] ", node.node_id);
    let mut reply = String::new();
    std::io::stdin()
        .read_line(&mut reply)
        .map_err(|error| Failure::about("standard input", error))?;
    if matches!(reply.trim(), "y" | "Y" | "yes") {
        Ok(())
    } else {
        Err(Failure("The node keeps running.".to_owned()))
    }
}
