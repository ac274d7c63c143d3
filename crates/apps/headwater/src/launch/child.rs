//! The services as a child process of the node. They start after the node serves clients, and stop
//! before it.

use std::io;
use std::os::unix::process::CommandExt as _;
use std::process::Command;
use std::sync::{Arc, Mutex, PoisonError, Weak};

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

/// What the run file says about a ready node, which `headwater list` reads. The services may start
/// before the node is ready, and their pid must not make it look ready.
pub struct Listing {
    run_file: Weak<RunFile>,
    /// The node, and whether it is ready.
    state: Mutex<(Running, bool)>,
}

impl Listing {
    pub fn new(node: &Running, run_file: Option<&Arc<RunFile>>) -> Arc<Listing> {
        let run_file = run_file.map_or_else(Weak::new, Arc::downgrade);
        Arc::new(Listing { run_file, state: Mutex::new((node.clone(), false)) })
    }

    /// Records that the node is ready.
    pub fn publish(&self) -> io::Result<()> {
        self.update(|(_, is_ready)| *is_ready = true)
    }

    fn update(&self, change: impl FnOnce(&mut (Running, bool))) -> io::Result<()> {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        change(&mut state);

        let (node, is_ready) = &*state;
        self.run_file.upgrade().filter(|_| *is_ready).map_or(Ok(()), |file| file.rewrite(node))
    }
}

/// Starts the child process for the platform services, and returns its supervisor.
pub fn spawn(bound: Bound, listing: &Arc<Listing>) -> Result<Supervisor, Failure> {
    let listing = Arc::clone(listing);

    bound.spawn(command, move |pid| {
        if let Err(error) = listing.update(|(node, _)| node.services_pid = pid) {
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
