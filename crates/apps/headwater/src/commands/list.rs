//! `headwater list`: lists the running nodes.

use std::io::Write as _;
use std::process::ExitCode;

use headwater_tools::json::Json;

use crate::failure::Failure;
use crate::nodes::{self, Running};
use crate::terminal::OutputFormat;

/// Arguments of `list`.
#[derive(Debug, clap::Args)]
pub struct ListArguments {
    /// The output format.
    #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
    pub format: OutputFormat,
}

pub fn run(arguments: &ListArguments) -> Result<ExitCode, Failure> {
    let nodes = nodes::all_running().map_err(|error| Failure::about("the list of nodes", error))?;
    let text = match arguments.format {
        OutputFormat::Json => format!("{}\n", Json::Array(nodes.iter().map(json).collect())),
        OutputFormat::Text if nodes.is_empty() => "No node runs.\n".to_owned(),
        OutputFormat::Text => nodes::table(&nodes),
    };
    let written = std::io::stdout().lock().write_all(text.as_bytes());
    written.map_err(|error| Failure::about("standard output", error))?;
    Ok(ExitCode::SUCCESS)
}

fn json(node: &Running) -> Json {
    let texts = |all: &[String]| Json::Array(all.iter().map(Json::text).collect());
    let optional = |text: &Option<String>| text.as_ref().map_or(Json::Null, Json::text);
    Json::object([
        ("pid", Json::integer(node.pid.into())),
        ("nodeId", node.node_id.parse().map_or(Json::Null, Json::integer)),
        ("command", Json::text(&node.command)),
        ("ready", Json::Bool(node.is_ready())),
        ("listeners", texts(&node.listeners)),
        ("logDirs", texts(&node.data)),
        ("metrics", optional(&node.metrics)),
        ("services", optional(&node.services)),
        ("servicesPid", node.services_pid.map_or(Json::Null, |pid| Json::integer(pid.into()))),
        ("log", optional(&node.log)),
        ("ownedByStarter", Json::Bool(node.owned)),
    ])
}
