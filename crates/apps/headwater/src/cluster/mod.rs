//! `headwater cluster`: a cluster grows and shrinks while it runs.
//!
//! All of it is done from outside, with Kafka's requests. Each step looks at the cluster and does what is missing, so a command that
//! was interrupted is simply given again.

mod defaults;
mod grow;
mod placement;
mod remove;
mod replicas;
mod session;
mod view;
mod voters;

use std::process::ExitCode;

pub use grow::after_join;
pub use replicas::replicate;
pub use session::{CLAIM_PREFIX, Session};
pub use view::{Member, View};
pub use voters::VOTERS;

use crate::cli::{ClusterArguments, ClusterCommand};
use crate::failure::Failure;
use crate::servers::ask;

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
