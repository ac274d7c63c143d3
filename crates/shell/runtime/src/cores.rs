//! Starts and stops the threads of the real runtime backend.

use crate::real::executor::{Shared, local_runtime, run_control_core, start_core};
use crate::runtime::{Backend, Runtime};
use std::io;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::thread::JoinHandle;
use tokio::runtime::LocalRuntime;

/// The configuration of the real runtime backend.
#[derive(Clone, Debug)]
pub struct RealConfig {
    /// The number of threads that serve connections, each with its own executor. May be 0 if all
    /// work runs on the thread of `main`.
    pub data_cores: usize,
}

impl Default for RealConfig {
    /// Uses one data core (connection thread) for each CPU that is available to the process.
    fn default() -> RealConfig {
        RealConfig { data_cores: std::thread::available_parallelism().map_or(1, usize::from) }
    }
}

/// The threads of the real runtime backend. Created once per process, except in tests.
pub struct RealGround {
    runtime: Runtime,
    shared: Arc<Shared>,
    control: LocalRuntime,
    threads: Vec<JoinHandle<()>>,
}

impl RealGround {
    /// Starts the threads of the data cores.
    ///
    /// # Errors
    /// If a thread or an epoll instance cannot be created.
    pub fn start(config: &RealConfig) -> io::Result<RealGround> {
        let shared = Arc::new(Shared::new(config.data_cores));
        let runtime = Runtime { ground: Backend::Real(shared.clone()) };
        let control = local_runtime()?;
        let mut ground = RealGround { runtime, shared, control, threads: Vec::new() };
        for core in 0..config.data_cores {
            ground.threads.push(start_core(core, ground.shared.clone())?);
        }
        Ok(ground)
    }

    /// Starts a runtime on a new thread and runs `main` there, for programs that have another
    /// executor or none. The thread exits after `main` and need not be joined.
    ///
    /// # Errors
    /// As [`RealGround::start`].
    pub fn start_beside<F: Future<Output = ()>>(
        name: &str,
        config: RealConfig,
        main: impl FnOnce(Runtime) -> F + Send + 'static,
    ) -> io::Result<()> {
        let (started, outcome) = std::sync::mpsc::sync_channel(1);
        std::thread::Builder::new().name(name.to_owned()).spawn(move || {
            match RealGround::start(&config) {
                Ok(ground) => {
                    // Report the successful start. A send error is ignored, because it means that
                    // the calling thread has exited.
                    let _ = started.send(Ok(()));
                    ground.block_on(main);
                }
                Err(error) => {
                    let _ = started.send(Err(error));
                }
            }
        })?;
        outcome.recv().unwrap_or_else(|_| Err(io::Error::other("the thread ended before it began")))
    }

    /// A handle for use outside of `main`'s future.
    pub fn runtime(&self) -> Runtime {
        self.runtime.clone()
    }

    /// Runs `main` on the control core until it ends; then all tasks on all cores are dropped and
    /// the threads end.
    pub fn block_on<F: Future>(self, main: impl FnOnce(Runtime) -> F) -> F::Output {
        let runtime = self.runtime();
        let mut output = None;
        self.block_on_dyn(pin!(async { output = Some(main(runtime).await) }));
        output.expect("`main` has completed")
    }

    /// The non-generic part of `block_on`, so that tokio's scheduler is compiled once and not for
    /// each caller.
    fn block_on_dyn(self, main: Pin<&mut dyn Future<Output = ()>>) {
        run_control_core(&self.control, self.shared.clone(), main);
    }
}

impl Drop for RealGround {
    fn drop(&mut self) {
        self.shared.stop();
        for thread in self.threads.drain(..) {
            // Ignore the join error, because the thread's panic has already been printed.
            let _ = thread.join();
        }
    }
}
