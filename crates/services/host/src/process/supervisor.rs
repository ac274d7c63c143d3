//! Runs in the node and supervises the child process that hosts the services: starts it, restarts
//! it with back-off, and stops it.
//!
//! The supervisor is a single thread that blocks while the child process runs. The child is killed
//! whenever the node exits, even in a crash.

use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use headwater_base::backoff::Delays;
use rustix::io::retry_on_intr;
use rustix::process::{Pid, Signal, WaitId, WaitIdOptions, kill_process, waitid};

use super::handoff::{self, Message};
use crate::config::Config;
use crate::error::StartError;
use crate::listener::Listeners;

const MIN_BACKOFF: Duration = Duration::from_millis(100);
/// The maximum delay before a child process is restarted. The back-off is reset once a child has
/// run for this long.
const MAX_BACKOFF: Duration = Duration::from_secs(30);
/// The time that the child process gets beyond its own shutdown timeout before it is killed.
const EXIT_GRACE: Duration = Duration::from_secs(1);

#[derive(Default)]
struct State {
    /// The child's process id. It is set only until the child is reaped, so it cannot refer to
    /// another process.
    child: Option<Pid>,
    is_stopping: bool,
}

#[derive(Default)]
struct Shared {
    state: Mutex<State>,
    changed: Condvar,
}

impl Shared {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn wait_while(
        &self,
        limit: Duration,
        condition: impl FnMut(&mut State) -> bool,
    ) -> MutexGuard<'_, State> {
        self.changed
            .wait_timeout_while(self.state(), limit, condition)
            .unwrap_or_else(PoisonError::into_inner)
            .0
    }
}

/// Keeps the services' process running. Dropping the value stops the process, and blocks until it
/// has ended.
pub struct Supervisor {
    shared: Arc<Shared>,
    thread: Option<JoinHandle<()>>,
    stop_timeout: Duration,
}

impl Supervisor {
    /// Runs `command`, which must call [`crate::run_child`]. `on_change` gets the id of each new
    /// process, and `None` when it ends.
    ///
    /// # Errors
    /// The system refuses a thread.
    pub fn start(
        config: &Config,
        listeners: Listeners,
        command: impl Fn() -> Command + Send + 'static,
        on_change: impl Fn(Option<u32>) + Send + 'static,
    ) -> Result<Self, StartError> {
        let shared = Arc::<Shared>::default();
        let message = Message {
            parent: std::process::id(),
            version: handoff::VERSION.to_owned(),
            options: config.options.clone(),
        };
        let worker = Worker { shared: Arc::clone(&shared), message, listeners };
        let thread = std::thread::Builder::new().name("supervisor".to_owned());
        let thread = thread.spawn(move || worker.run(command, on_change));
        let thread = thread.map_err(|error| StartError::io("the services' supervisor", error))?;
        Ok(Self {
            shared,
            thread: Some(thread),
            stop_timeout: config.host.millis("shutdown.timeout.ms") + EXIT_GRACE,
        })
    }
}

impl Drop for Supervisor {
    fn drop(&mut self) {
        // Ignore the result of `kill`: signaling our own child process cannot fail before it is
        // reaped.
        let signal = |state: &State, signal| state.child.map(|child| kill_process(child, signal));
        let mut state = self.shared.state();
        state.is_stopping = true;
        signal(&state, Signal::TERM);
        drop(state);
        self.shared.changed.notify_all();
        if signal(
            &self.shared.wait_while(self.stop_timeout, |state| state.child.is_some()),
            Signal::KILL,
        )
        .is_some()
        {
            tracing::warn!("the services did not stop in time and were killed");
        }
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

struct Worker {
    shared: Arc<Shared>,
    message: Message,
    listeners: Listeners,
}

impl Worker {
    fn run(&self, command: impl Fn() -> Command, on_change: impl Fn(Option<u32>)) {
        let mut delays = Delays::new(MIN_BACKOFF, MAX_BACKOFF);
        loop {
            let start = Instant::now();
            let outcome = self.run_once(command(), &on_change);
            if self.shared.state().is_stopping {
                return;
            }
            let backoff = delays.after_run(start.elapsed());
            let cause = outcome.map_or_else(|error| error.to_string(), |status| status.to_string());
            tracing::warn!(
                cause,
                backoff_ms = backoff.as_millis(),
                "the services' process ended; restarting it"
            );
            if self.shared.wait_while(backoff, |state| !state.is_stopping).is_stopping {
                return;
            }
        }
    }

    fn run_once(
        &self,
        command: Command,
        on_change: &impl Fn(Option<u32>),
    ) -> io::Result<ExitStatus> {
        let (socket, child_socket) = UnixStream::pair()?;
        let mut child = self.spawn(command, child_socket)?;
        on_change(Some(child.id()));
        // Only log a failure to send the options and listening sockets to the child process. If it
        // does not receive them all, it exits and is restarted.
        if let Err(error) = handoff::send(socket, &self.message, &self.listeners) {
            tracing::debug!(%error, "cannot pass the options to the services' process");
        }
        let options = WaitIdOptions::EXITED | WaitIdOptions::NOWAIT;
        // An error of `waitid` can be ignored, because the later `wait` then fails too.
        let _ = retry_on_intr(|| waitid(WaitId::Pid(Pid::from_child(&child)), options));
        self.shared.state().child = None;
        self.shared.changed.notify_all();
        on_change(None);
        child.wait()
    }

    fn spawn(&self, mut command: Command, socket: UnixStream) -> io::Result<Child> {
        let mut state = self.shared.state();
        if state.is_stopping {
            return Err(io::ErrorKind::Interrupted.into());
        }
        // Start the child in its own process group, so that Ctrl-C reaches only the node, which
        // then stops the child gracefully.
        let child =
            command.stdin(OwnedFd::from(socket)).stdout(Stdio::null()).process_group(0).spawn()?;
        state.child = Some(Pid::from_child(&child));
        Ok(child)
    }
}
