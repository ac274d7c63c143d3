//! `headwater stop`: asks nodes to end, and waits until they have.

use std::io::Write as _;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use super::choice::choose;
use super::run_files::{self, Running};
use crate::cli::StopArguments;
use crate::failure::Failure;

/// A node closes its logs within seconds, or something is wrong.
const PATIENCE: Duration = Duration::from_secs(60);

pub fn run(arguments: &StopArguments) -> Result<ExitCode, Failure> {
    let nodes = if arguments.all {
        let own = run_files::folder().and_then(|folder| run_files::running(&folder));
        let own = own.map_err(|error| Failure::about("the list of nodes", error))?;
        own.into_iter().filter(|node| !node.owned).collect()
    } else {
        vec![choose(arguments.node.as_deref(), "stop")?]
    };
    let mut said = std::io::stdout().lock();
    if nodes.is_empty() {
        let _ = writeln!(said, "No node runs.");
    }
    for node in &nodes {
        end(node)?;
        // Nobody has to read it.
        let _ = writeln!(said, "Stopped. Its data stays in {}", node.data.join(", "));
    }
    Ok(ExitCode::SUCCESS)
}

/// SIGTERM, and the end of the process.
pub fn end(node: &Running) -> Result<(), Failure> {
    let who = format!("process {}", node.pid);
    headwater_runtime::terminate(node.pid).map_err(|error| Failure::about(&who, error))?;
    let begun = Instant::now();
    while node.is_alive() {
        if begun.elapsed() > PATIENCE {
            let after = PATIENCE.as_secs();
            return Err(Failure(format!(
                "{who} still stops after {after} s. `kill -9 {}` ends it at once.",
                node.pid
            )));
        }
        std::thread::sleep(Duration::from_millis(5));
    }
    Ok(())
}
