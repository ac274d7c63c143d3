//! One current-thread executor per data core and one for control; tasks never move between them.

use super::alarms::{self, RealSleep};
use super::mailbox::{Mailbox, SpawnFn};
use crate::os::native::monotonic_nanos;
use crate::random::{STEP, mix};
use crate::runtime::Backend;
use crate::{Runtime, Tick};
use rustix::time::{ClockId, clock_gettime};
use std::cell::Cell;
use std::future::Future;
use std::io;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::runtime::{Builder, LocalOptions, LocalRuntime};

thread_local! {
    static CURRENT_CORE: Cell<Option<usize>> = const { Cell::new(None) };
}

/// The configuration of the real runtime backend.
#[derive(Clone, Debug)]
pub struct RealConfig {
    /// Threads for connections, each with its own executor. A program that does all of its work where `main` runs needs none.
    pub data_cores: usize,
}

impl Default for RealConfig {
    /// As many data cores as the process may use.
    fn default() -> RealConfig {
        RealConfig { data_cores: std::thread::available_parallelism().map_or(1, usize::from) }
    }
}

/// State shared by all handles of one real runtime.
pub(crate) struct Shared {
    /// The runtime's start time, from [`monotonic_nanos`].
    origin: u64,
    random: AtomicU64,
    /// The data cores, then the control core.
    cores: Vec<Arc<Mailbox>>,
}

impl Shared {
    pub(crate) fn now(&self) -> Tick {
        Tick(monotonic_nanos() - self.origin)
    }

    pub(crate) fn random_u64(&self) -> u64 {
        mix(self.random.fetch_add(STEP, Ordering::Relaxed).wrapping_add(STEP))
    }

    /// A timer for `deadline`; `None` for [`Tick::NEVER`].
    pub(crate) fn sleep_until(&self, deadline: Tick) -> Option<RealSleep> {
        (deadline != Tick::NEVER).then(|| RealSleep::until(self.origin.saturating_add(deadline.0)))
    }

    pub(crate) fn data_cores(&self) -> usize {
        self.cores.len() - 1
    }

    pub(crate) fn current_core(&self) -> usize {
        CURRENT_CORE.get().unwrap_or(self.data_cores())
    }

    pub(crate) fn spawn_on(&self, core: usize, make: SpawnFn) {
        self.cores[core].spawn(make);
    }
}

/// The processor time of the calling thread.
pub(crate) fn thread_time() -> Duration {
    let used = clock_gettime(ClockId::ThreadCPUTime);
    Duration::new(used.tv_sec.unsigned_abs(), u32::try_from(used.tv_nsec).unwrap_or(0))
}

pub(crate) fn wall_clock_ms() -> i64 {
    match SystemTime::now().duration_since(UNIX_EPOCH) {
        Ok(since) => i64::try_from(since.as_millis()).unwrap_or(i64::MAX),
        Err(before) => -i64::try_from(before.duration().as_millis()).unwrap_or(i64::MAX),
    }
}

#[allow(unsafe_code)]
pub(crate) fn random_bytes(bytes: &mut [u8]) {
    const MAX_ENTROPY_BYTES: usize = 256;
    for chunk in bytes.chunks_mut(MAX_ENTROPY_BYTES) {
        // SAFETY: the call writes `chunk.len()` bytes.
        let status = unsafe { libc::getentropy(chunk.as_mut_ptr().cast(), chunk.len()) };
        assert!(status == 0, "the system gives no randomness: {}", io::Error::last_os_error());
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
        let mut seed = [0; 8];
        random_bytes(&mut seed);
        let data_cores = config.data_cores;
        let shared = Arc::new(Shared {
            origin: monotonic_nanos(),
            random: AtomicU64::new(u64::from_le_bytes(seed)),
            cores: (0..=data_cores).map(|_| Arc::default()).collect(),
        });
        let runtime = Runtime { ground: Backend::Real(shared.clone()) };
        let control = local_runtime()?;
        let mut ground = RealGround { runtime, shared, control, threads: Vec::new() };
        for core in 0..data_cores {
            ground.threads.push(start_core(core, ground.shared.clone(), ground.runtime.clone())?);
        }
        Ok(ground)
    }

    /// Starts a runtime on a new thread and runs `main` there, for programs that have another executor or none. The thread exits after
    /// `main` and need not be joined.
    ///
    /// # Errors
    /// As [`RealGround::start`].
    pub fn start_beside<F: Future<Output = ()>>(
        name: &str,
        config: RealConfig,
        main: impl FnOnce(Runtime) -> F + Send + 'static,
    ) -> io::Result<()> {
        let (told, outcome) = std::sync::mpsc::sync_channel(1);
        std::thread::Builder::new().name(name.to_owned()).spawn(move || {
            match RealGround::start(&config) {
                Ok(ground) => {
                    // Sending fails only if the calling thread has exited.
                    let _ = told.send(Ok(()));
                    ground.block_on(main);
                }
                Err(error) => {
                    let _ = told.send(Err(error));
                }
            }
        })?;
        outcome.recv().unwrap_or_else(|_| Err(io::Error::other("the thread ended before it began")))
    }

    /// A handle for use outside of `main`'s future.
    pub fn runtime(&self) -> Runtime {
        self.runtime.clone()
    }

    /// Runs `main` on the control core until it ends; then all tasks on all cores are dropped and the threads end.
    pub fn block_on<F: Future>(self, main: impl FnOnce(Runtime) -> F) -> F::Output {
        let runtime = self.runtime();
        let mut output = None;
        self.block_on_dyn(pin!(async { output = Some(main(runtime).await) }));
        output.expect("`main` has completed")
    }

    /// Not generic, so that tokio's scheduler is compiled once and not for each caller.
    fn block_on_dyn(self, main: Pin<&mut dyn Future<Output = ()>>) {
        let control = self.shared.data_cores();
        enter_core(&self.shared, control);
        let runtime = self.runtime.clone();
        let shared = self.shared.clone();
        self.control.block_on(async {
            tokio::task::spawn_local(async move { shared.cores[control].serve(runtime).await });
            tokio::task::spawn_local(alarms::serve());
            main.await;
        });
        leave_core();
    }
}

impl Drop for RealGround {
    fn drop(&mut self) {
        for mailbox in &self.shared.cores {
            mailbox.stop();
        }
        for thread in self.threads.drain(..) {
            // A panic in the thread has already been printed.
            let _ = thread.join();
        }
    }
}

fn enter_core(shared: &Shared, core: usize) {
    CURRENT_CORE.set(Some(core));
    Mailbox::set_home(Some(shared.cores[core].clone()));
    alarms::set_here(true);
}

fn leave_core() {
    CURRENT_CORE.set(None);
    Mailbox::set_home(None);
    alarms::set_here(false);
}

fn local_runtime() -> io::Result<LocalRuntime> {
    Builder::new_current_thread().enable_all().build_local(LocalOptions::default())
}

fn start_core(core: usize, shared: Arc<Shared>, runtime: Runtime) -> io::Result<JoinHandle<()>> {
    std::thread::Builder::new().name(format!("core-{core}")).spawn(move || {
        enter_core(&shared, core);
        let executor = match local_runtime() {
            Ok(executor) => executor,
            Err(error) => panic!("core {core} cannot start: {error}"),
        };
        executor.block_on(async {
            tokio::task::spawn_local(alarms::serve());
            shared.cores[core].serve(runtime).await;
        });
    })
}
