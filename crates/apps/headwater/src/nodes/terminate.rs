//! Stops a node's process.

use std::time::{Duration, Instant};

use super::run_files::Running;
use crate::failure::Failure;

/// The shutdown timeout. A healthy node closes its logs within seconds.
const PATIENCE: Duration = Duration::from_secs(60);

/// Sends SIGTERM and waits until the process has exited.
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
