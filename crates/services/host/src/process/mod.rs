//! The services as a process: alone, or as the child of a node.

mod handoff;
mod supervisor;

use std::convert::Infallible;
use std::io;
use std::os::fd::AsFd as _;
use std::os::unix::net::UnixStream;

use headwater_runtime::sync::{Either, select2};
use rustix::process::getppid;

pub use supervisor::Supervisor;

use crate::clients::THREAD_PREFIX;
use crate::config::Config;
use crate::error::StartError;
use crate::host::Host;
use crate::listener::Listeners;
use crate::service::Service;

/// Runs the services until SIGINT, SIGTERM or, unless under `nohup`, SIGHUP. `ready` is called with
/// their URL.
///
/// # Errors
/// Those of [`Host::start`].
pub fn run_until_signal(
    config: &Config,
    listeners: Listeners,
    ready: impl FnOnce(&str),
) -> Result<(), StartError> {
    install_panic_hook();
    if let Err(error) = headwater_runtime::raise_open_file_limit() {
        tracing::warn!(%error, "cannot raise the limit of open files");
    }
    let host = Host::start(config, listeners)?;
    let announce = async {
        tracing::info!(url = host.url(), pid = std::process::id(), "services started");
        ready(host.url());
        std::future::pending::<Infallible>().await
    };
    // Poll the shutdown signal first, so that its handlers are installed before `ready` is called.
    let signal = headwater_client::run(async |runtime| {
        let Either::First(signal) = select2(runtime.shutdown_signal(), announce).await;
        Ok::<_, headwater_client::Error>(signal)
    });
    signal.map_err(io::Error::other).flatten().map_err(|error| StartError::io("signals", error))?;
    drop(host);
    tracing::info!("services stopped");
    Ok(())
}

/// The main function of the process that a [`Supervisor`] starts. Call it on the main thread.
///
/// # Errors
/// Standard input is not a supervisor's socket, or the services cannot start.
pub fn run_child(table: &[&'static Service]) -> Result<(), StartError> {
    let receive = || {
        // Exit immediately if the parent node dies, because a graceful shutdown needs its broker.
        headwater_runtime::os::become_dependent_child()?;
        let (message, listeners) =
            handoff::receive(&UnixStream::from(io::stdin().as_fd().try_clone_to_owned()?))?;
        // Check that the parent process is alive, because it may have exited before the
        // parent-death signal was set.
        if getppid().map(|pid| pid.as_raw_pid().unsigned_abs()) != Some(message.parent) {
            return Err(io::Error::other("the node has ended"));
        }
        if message.version != handoff::VERSION {
            return Err(io::Error::other(
                "the executable was replaced by another version; restart the node",
            ));
        }
        Ok((message.options, listeners))
    };
    let (options, listeners) =
        receive().map_err(|error| StartError::io("the services' node", error))?;
    run_until_signal(&Config::read(table, &options)?, listeners, |_| {})
}

/// Installs a hook that logs each panic as a single event. A panic on a Kafka client thread also
/// aborts the process, because the clients on that thread could never recover.
fn install_panic_hook() {
    std::panic::set_hook(Box::new(|panic| {
        let thread = std::thread::current();
        let thread = thread.name().unwrap_or_default();
        let location = panic.location().map(ToString::to_string);
        tracing::error!(thread, location, cause = panic.payload_as_str(), "panic in the services");
        if thread.starts_with(THREAD_PREFIX) {
            std::process::abort();
        }
    }));
}
