//! `headwater cluster`: a cluster grows and shrinks while it runs.

use std::process::ExitCode;

use crate::cluster::{Session, grow, remove};
use crate::failure::Failure;
use crate::remote::servers::{ServerOption, ask};

/// Arguments of `cluster`.
#[derive(Debug, clap::Args)]
pub struct ClusterArguments {
    #[command(flatten)]
    pub server: ServerOption,
    /// What to change.
    #[command(subcommand)]
    pub command: ClusterCommand,
}

/// Changes of a cluster. One that was interrupted can be given again.
#[derive(Debug, clap::Subcommand)]
pub enum ClusterCommand {
    /// Make three nodes voters, give all topics three replicas, and raise min.insync.replicas to 2, as the third node does that joins.
    Grow,
    /// Remove a node for good, also one that is down. Ends when others have its replicas and its vote.
    Remove {
        /// Its node id, as `headwater status` shows it.
        node: i32,
    },
}

pub fn run(arguments: &ClusterArguments) -> Result<ExitCode, Failure> {
    ask(&arguments.server, async |runtime, given| {
        let session = Session::open(&runtime, given, false).await?;
        match arguments.command {
            ClusterCommand::Grow => grow::run(&session).await?,
            ClusterCommand::Remove { node } => remove::run(&session, node).await?,
        }
        Ok(ExitCode::SUCCESS)
    })
}
