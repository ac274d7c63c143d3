//! `headwater run -- COMMAND`: a command, such as a test suite, with a node of its own.

use std::ffi::OsString;
use std::process::ExitCode;

use crate::commands::start::{self, Preparations, StartArguments};
use crate::failure::Failure;
use crate::launch::companion::Companion;

/// Arguments of `run`.
#[derive(Debug, clap::Args)]
pub struct RunArguments {
    /// Another variable that gets the node's address, beside BOOTSTRAP_SERVERS; can be repeated.
    #[arg(long = "env", value_name = "NAME")]
    pub variables: Vec<String>,
    /// Set a configuration key, as in a server.properties file; can be repeated.
    #[arg(long = "override", value_name = "KEY=VALUE")]
    pub overrides: Vec<String>,
    #[command(flatten)]
    pub preparations: Preparations,
    /// The command and its arguments.
    #[arg(required = true, trailing_var_arg = true, value_name = "COMMAND")]
    pub command: Vec<OsString>,
}

/// The variable that tells the command where the node is.
const VARIABLE: &str = "BOOTSTRAP_SERVERS";

pub fn run(arguments: &RunArguments) -> Result<ExitCode, Failure> {
    let start = StartArguments {
        listen: Some("127.0.0.1:0".to_owned()),
        ephemeral: true,
        quiet: true,
        overrides: arguments.overrides.clone(),
        preparations: arguments.preparations.clone(),
        ..StartArguments::default()
    };
    let variables = std::iter::once(VARIABLE.to_owned()).chain(arguments.variables.iter().cloned());
    let companion = Companion { words: arguments.command.clone(), variables: variables.collect() };
    start::run_beside(&start, &companion)
}
