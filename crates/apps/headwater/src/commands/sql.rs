//! `headwater sql`: the SQL shell, and scripts.

use std::io::{self, IsTerminal as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use crate::failure::Failure;
use crate::nodes::{self, Running};
use crate::remote::credentials;
use crate::remote::servers::{self, ServerOption};
use crate::services::{self, SqlFormat, SqlTarget};
use crate::settings;

/// The environment variable with the SQL service's URL, which `headwater run --services` sets.
const VARIABLE: &str = "KSQL_URL";

/// Arguments of `sql`.
#[derive(Debug, clap::Args)]
pub struct SqlArguments {
    /// The same as --execute.
    #[arg(conflicts_with_all = ["execute", "file"])]
    statements: Option<String>,
    /// Run these statements and exit.
    #[arg(long, short, value_name = "STATEMENTS", allow_hyphen_values = true)]
    execute: Vec<String>,
    /// Run the statements of a file and exit. Statements on standard input run in the same way.
    #[arg(long, short, conflicts_with = "execute")]
    file: Option<PathBuf>,
    /// How rows are printed. With json and csv, messages go to standard error.
    #[arg(long, value_enum, default_value_t = SqlFormat::Table)]
    format: SqlFormat,
    /// Define a variable, which statements use as ${NAME}.
    #[arg(long, short, value_name = "NAME=VALUE", value_parser = variable)]
    define: Vec<(String, String)>,
    /// The SQL service. Without it: $KSQL_URL, the service of the cluster's node on this machine,
    /// or in a container the first of $KSQL_LISTENERS.
    #[arg(long)]
    url: Option<String>,
    #[command(flatten)]
    server: ServerOption,
}

pub(super) fn variable(text: &str) -> Result<(String, String), &'static str> {
    text.split_once('=')
        .map(|(name, value)| (name.to_owned(), value.to_owned()))
        .ok_or("expected NAME=VALUE")
}

pub fn run(arguments: &SqlArguments) -> Result<ExitCode, Failure> {
    let script = match &arguments.file {
        Some(file) => Some(services::read_sql_script(file)?),
        None if arguments.statements.is_some() => arguments.statements.clone(),
        None if !arguments.execute.is_empty() => Some(arguments.execute.join("\n;")),
        None if !io::stdin().is_terminal() => {
            Some(services::read_sql_script(Path::new("/dev/stdin"))?)
        }
        None => None,
    };
    let Some(target) = target(arguments)? else {
        eprintln!(
            "No SQL service is known: start a node with `headwater start`, or name one with --url \
             URL. If several nodes run, choose one with --server PORT."
        );
        return Ok(ExitCode::from(2));
    };
    services::run_sql(target, arguments.format, arguments.define.clone(), script.as_deref())
}

fn url_of(node: &Running) -> Option<String> {
    node.services.as_ref().map(|url| format!("{url}/sql"))
}

/// Determines which SQL server to connect to, and how. For a secured local node of the current
/// user, it uses that node's CA and Kafka client credentials, unless `--command-config` is given.
fn target(arguments: &SqlArguments) -> Result<Option<SqlTarget>, Failure> {
    let running = nodes::all_running().unwrap_or_default();
    let file = arguments.server.command_config.as_deref();
    let servers = servers::named(arguments.server.server.as_deref(), file)?;
    let of_own_node = || {
        let node = match &servers {
            Some(servers) => servers.iter().find_map(|server| credentials::node_at(server))?,
            None => nodes::choose_in_cluster(None, "list").ok()?,
        };
        nodes::services_of(&running, &node.cluster_id).map(|url| format!("{url}/sql"))
    };
    let variable = || {
        std::env::var(VARIABLE)
            .ok()
            .filter(|url| !url.is_empty() && arguments.server.server.is_none())
    };
    let of_container = || {
        let listeners = std::env::var("KSQL_LISTENERS").ok().filter(|_| servers.is_none())?;
        Some(listeners.split(',').next()?.trim().replace("//0.0.0.0:", "//localhost:"))
    };
    let url = arguments.url.clone().or_else(variable).or_else(of_own_node).or_else(of_container);
    let Some(url) = url else {
        return Ok(None);
    };
    let url = if url.contains("://") { url } else { format!("http://{url}") };
    let node = running.iter().find(|node| url_of(node).is_some_and(|own| own == url));
    let file = file.or(node.and_then(|node| node.client_config.as_deref()).map(Path::new));
    Ok(Some(SqlTarget {
        url,
        client: file.map(settings::read_client).transpose()?.unwrap_or_default(),
    }))
}
