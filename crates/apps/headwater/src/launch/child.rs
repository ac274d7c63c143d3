//! The services as a child process of the node. They start after the node is ready, and stop before
//! it.

use std::os::unix::process::CommandExt as _;
use std::process::Command;
use std::sync::{Arc, Weak};

use headwater_runtime::sync::oneshot;
use headwater_tools::jaas_file::uses_gssapi;

use crate::failure::Failure;
use crate::nodes::{RunFile, Running};
use crate::services::{Bound, Plan, Supervisor};
use crate::terminal::logging;

/// Binds the services' ports and stores their URL in `running`. The node's listeners are already
/// bound, so a default service port never takes one of their ports.
pub fn bind(plan: &Plan, running: &mut Running) -> Result<Bound, Failure> {
    let advertised = running.kerberos_address.clone().filter(|_| uses_gssapi(&plan.client));
    let address = advertised.or_else(|| running.address()).unwrap_or_default();

    let mut plan = plan.clone();
    plan.client.insert("bootstrap.servers".to_owned(), address);
    let bound = Bound::new(&plan)?;
    running.services = Some(bound.url());
    running.postgresql = bound.postgresql_address();
    Ok(bound)
}

/// Starts the child process for the platform services, and returns its supervisor. Afterwards only
/// the supervisor updates the node's run file, which `headwater list` reads.
pub fn spawn(
    bound: Bound,
    node: &Running,
    run_file: Option<&Arc<RunFile>>,
) -> Result<Supervisor, Failure> {
    let node = node.clone();
    let run_file = run_file.map_or_else(Weak::new, Arc::downgrade);
    bound.spawn(command, move |services_pid| {
        if let Some(Err(error)) =
            run_file.upgrade().map(|file| file.rewrite(&Running { services_pid, ..node.clone() }))
        {
            tracing::warn!(%error, "cannot record the pid of the services for `headwater list`");
        }
    })
}

fn command() -> Command {
    let mut command = Command::new(headwater_runtime::os::executable());
    command.arg0("headwater").args(["services", "--of-node"]).args(logging::arguments());
    command
}

/// Stops the child process that runs the HTTP services. The blocking wait runs on a separate
/// thread, because the node must keep serving requests while the services shut down.
pub async fn stop(supervisor: Option<Supervisor>) {
    let Some(supervisor) = supervisor else { return };
    let (stopped, wait) = oneshot::channel::<()>();
    // If the thread cannot be spawned, the supervisor is dropped on this thread, which also stops
    // the services' process.
    let _ = std::thread::Builder::new()
        .name("services-stop".to_owned())
        .spawn(move || drop((supervisor, stopped)));
    let _ = wait.await;
}
