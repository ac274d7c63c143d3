//! Generates the shell completions and manual pages that packages ship, from the clap definition.

use std::io::Write as _;
use std::path::Path;
use std::process::ExitCode;

use clap_complete::Shell;

use crate::commands::kafka::tools;
use crate::failure::Failure;

/// `headwater completion SHELL`.
pub fn completion(command: clap::Command, shell: Shell) -> Result<ExitCode, Failure> {
    let mut text = Vec::new();
    // Kafka's tools have their own options; their names are completed.
    let tools = tools().into_iter().map(|tool| clap::Command::new(tool.name).about(tool.about));
    clap_complete::generate(shell, &mut command.subcommands(tools), "headwater", &mut text);
    let written = std::io::stdout().lock().write_all(&text);
    written.map_err(|error| Failure::about("standard output", error))?;
    Ok(ExitCode::SUCCESS)
}

/// `headwater manual DIR`: `headwater.1`, and a page for each command.
pub fn manual(command: clap::Command, dir: &Path) -> Result<ExitCode, Failure> {
    clap_mangen::generate_to(command, dir).map_err(|error| Failure::about(dir.display(), error))?;
    Ok(ExitCode::SUCCESS)
}
