//! `headwater storage`: kafka-storage's commands, with its options and its words.
//!
//! Different from kafka-storage: refused arguments are explained in this program's own words; features that are not
//! implemented here have no level but 0; what is stored of passwords is not printed; `version-mapping` and `feature-dependencies` exist in
//! `kafka-storage` alone.

mod format;

use std::io::Write as _;
use std::path::PathBuf;
use std::process::ExitCode;

pub use format::FormatArguments;

use crate::failure::Failure;
use crate::storage::{info, random_uuid};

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

/// Runs one command and prints what it says.
pub fn run(arguments: &StorageArguments) -> Result<ExitCode, Failure> {
    let (lines, outcome) = execute(&arguments.command);
    let mut stdout = std::io::stdout().lock();
    for line in lines {
        writeln!(stdout, "{line}").map_err(|error| Failure::about("standard output", error))?;
    }
    outcome
}

/// Runs one command. What was said before something failed is said all the same.
pub fn execute(command: &StorageCommand) -> (Vec<String>, Result<ExitCode, Failure>) {
    let mut out = Vec::new();
    let outcome = match command {
        StorageCommand::Info { config } => info::run(config, &mut out),
        StorageCommand::Format(arguments) => format::run(arguments, &mut out),
        StorageCommand::RandomUuid => random_uuid().map(|id| {
            out.push(id.to_string());
            ExitCode::SUCCESS
        }),
    };
    (out, outcome)
}
