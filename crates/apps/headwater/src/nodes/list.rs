//! `headwater list`: the nodes that run.

use std::io::Write as _;
use std::process::ExitCode;

use headwater_tools::json::Json;
use headwater_tools::table::{Screen, Table};

use super::run_files::{self, Running};
use crate::cli::{ListArguments, StatusFormat};
use crate::failure::Failure;

pub fn run(arguments: &ListArguments) -> Result<ExitCode, Failure> {
    let nodes = run_files::all_running().map_err(|error| Failure::about("the list of nodes", error))?;
    let text = match arguments.format {
        StatusFormat::Json => format!("{}\n", Json::Array(nodes.iter().map(json).collect())),
        StatusFormat::Text if nodes.is_empty() => "No node runs.\n".to_owned(),
        StatusFormat::Text => table(&nodes),
    };
    let written = std::io::stdout().lock().write_all(text.as_bytes());
    written.map_err(|error| Failure::about("standard output", error))?;
    Ok(ExitCode::SUCCESS)
}

/// The nodes, a line each.
pub fn table(nodes: &[Running]) -> String {
    let mut table = Table::new(&["PORT", "STATE", "PROCESS", "DATA"]);
    for node in nodes {
        let port = node.port().map_or_else(|| "-".to_owned(), |port| port.to_string());
        let state = match (node.is_ready(), node.owned) {
            (false, _) => "starting",
            (true, true) => "of a test",
            (true, false) => "ready",
        };
        table.row([port, state.to_owned(), node.pid.to_string(), node.data.join(", ")]);
    }
    table.render(Screen::of_process())
}

fn json(node: &Running) -> Json {
    let texts = |all: &[String]| Json::Array(all.iter().map(Json::text).collect());
    let optional = |text: &Option<String>| text.as_ref().map_or(Json::Null, Json::text);
    Json::object([
        ("pid", Json::Number(node.pid.into())),
        ("nodeId", node.node_id.parse().map_or(Json::Null, Json::Number)),
        ("command", Json::text(&node.command)),
        ("ready", Json::Bool(node.is_ready())),
        ("listeners", texts(&node.listeners)),
        ("logDirs", texts(&node.data)),
        ("metrics", optional(&node.metrics)),
        ("log", optional(&node.log)),
        ("ownedByStarter", Json::Bool(node.owned)),
    ])
}
