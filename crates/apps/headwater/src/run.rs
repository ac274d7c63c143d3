//! `headwater run -- COMMAND`: a command, such as a test suite, with a node of its own.

use std::process::ExitCode;

use crate::cli::{RunArguments, StartArguments};
use crate::companion::Companion;
use crate::failure::Failure;
use crate::start;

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
