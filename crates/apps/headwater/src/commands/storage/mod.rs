//! `headwater storage`: the commands of kafka-storage, with its options and messages.
//!
//! Differences from kafka-storage: the messages for invalid arguments differ; features that are not
//! implemented support only level 0; stored SCRAM credentials are not printed; `version-mapping`
//! and `feature-dependencies` exist only in `kafka-storage`.

mod format;

use std::io::Write as _;
use std::path::PathBuf;
use std::process::ExitCode;

pub use format::FormatArguments;

use crate::failure::Failure;
use crate::storage::{FormatError, info, random_uuid};

/// Arguments of `storage`.
#[derive(Debug, clap::Args)]
pub struct StorageArguments {
    /// What to do.
    #[command(subcommand)]
    pub command: StorageCommand,
}

/// The commands of `storage`.
#[derive(Debug, clap::Subcommand)]
pub enum StorageCommand {
    /// Get information about the log directories on this node.
    Info {
        /// The configuration file to use.
        #[arg(long, short, value_name = "CONFIG")]
        config: PathBuf,
    },
    /// Format the log directories on this node.
    Format(FormatArguments),
    /// Print a random UUID.
    RandomUuid,
}

/// Runs one command and prints its output.
pub fn run(arguments: &StorageArguments) -> Result<ExitCode, Failure> {
    let (lines, outcome) = execute(&arguments.command);
    let mut stdout = std::io::stdout().lock();
    for line in lines {
        writeln!(stdout, "{line}").map_err(|error| Failure::about("standard output", error))?;
    }
    Ok(outcome?)
}

/// Runs one command. Output from before a failure is returned too.
pub fn execute(command: &StorageCommand) -> (Vec<String>, Result<ExitCode, FormatError>) {
    let mut out = Vec::new();
    let outcome = match command {
        StorageCommand::Info { config } => info::run(config, &mut out).map_err(FormatError::Other),
        StorageCommand::Format(arguments) => format::run(arguments, &mut out),
        StorageCommand::RandomUuid => random_uuid().map_err(FormatError::Other).map(|id| {
            out.push(id.to_string());
            ExitCode::SUCCESS
        }),
    };
    (out, outcome)
}
