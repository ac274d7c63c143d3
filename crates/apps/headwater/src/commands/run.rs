//! `headwater run -- COMMAND`: runs a command, such as a test suite, with its own temporary node.

use std::ffi::OsString;
use std::process::ExitCode;

use crate::commands::start::{self, Preparations, StartArguments};
use crate::data_directory::MOST_NODES;
use crate::failure::Failure;
use crate::launch::companion::ChildCommand;

/// Arguments of `run`.
#[derive(Debug, clap::Args)]
pub struct RunArguments {
    /// Another variable that gets the node's address, beside BOOTSTRAP_SERVERS; can be repeated.
    #[arg(long = "env", value_name = "NAME")]
    pub variables: Vec<String>,
    /// Override a setting, as in a server.properties file; can be repeated.
    #[arg(long = "override", value_name = "KEY=VALUE")]
    pub overrides: Vec<String>,
    /// Run this many nodes as one cluster; BOOTSTRAP_SERVERS lists them all.
    #[arg(
        long,
        value_name = "NODES",
        value_parser = clap::value_parser!(u16).range(1..=i64::from(MOST_NODES))
    )]
    pub cluster: Option<u16>,
    /// Require TLS and a password. HEADWATER_CLIENT_CONFIG and HEADWATER_LIBRDKAFKA_CONFIG name the
    /// files for clients.
    #[arg(long)]
    pub secure: bool,
    /// Run the services too, on a free port; the command gets the URL of each in an environment
    /// variable.
    #[arg(long)]
    pub services: bool,
    #[command(flatten)]
    pub preparations: Preparations,
    /// The command and its arguments.
    #[arg(required = true, trailing_var_arg = true, value_name = "COMMAND")]
    pub command: Vec<OsString>,
}

/// The environment variable that passes the node's address to the command.
const VARIABLE: &str = "BOOTSTRAP_SERVERS";

pub fn run(arguments: &RunArguments) -> Result<ExitCode, Failure> {
    let start = StartArguments {
        listen: Some("127.0.0.1:0".to_owned()),
        ephemeral: true,
        quiet: true,
        cluster: arguments.cluster,
        secure: arguments.secure,
        // With `--cluster` the nodes are child processes, so make them exit with this process.
        with_parent: arguments.cluster.is_some(),
        services: arguments.services.then(|| start::SERVICES_ON.to_owned()),
        overrides: arguments.overrides.clone(),
        preparations: arguments.preparations.clone(),
        ..StartArguments::default()
    };
    let variables = std::iter::once(VARIABLE.to_owned()).chain(arguments.variables.iter().cloned());
    let companion =
        ChildCommand { words: arguments.command.clone(), variables: variables.collect() };
    start::run_beside(&start, &companion)
}
