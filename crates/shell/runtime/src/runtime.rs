//! The handle through which higher layers use the runtime backend.

use crate::io_pool::{IoPool, PoolInner};
use crate::net::{Incoming, IncomingInner, Listener, ListenerInner, Stream, StreamInner};
use crate::os;
use crate::process_locals::ProcessLocals;
use crate::real;
use crate::simulated::clock::SimSleep;
use crate::simulated::io_pool::SimIoPool;
use crate::simulated::{self, SimNode};
use crate::sync::{Either, Permits, lock, select2};
use crate::task::{TaskHandle, with_handle};
use crate::tick::Tick;
use crate::time::{Elapsed, Sleep, SleepInner};
use crate::types::{DiskSpace, ListenOptions, LocalBoxFuture, Signal};
use crate::usage::{DiskTraffic, ProcessUsage};
use crate::{Disk, DiskFile, OpenMode};
use headwater_base::PlantedBug;
use std::future::Future;
use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// Creates the future of a task on the core that will run it.
type MakeTask = Box<dyn FnOnce(Runtime) -> LocalBoxFuture<'static, ()> + Send>;

/// A handle to one node's runtime. Cheap to clone, usable on every core.
#[derive(Clone)]
pub struct Runtime {
    pub(crate) ground: Backend,
}

#[derive(Clone)]
pub(crate) enum Backend {
    Real(Arc<real::executor::Shared>),
    Sim(SimNode),
}

/// An exclusive lock on a directory, held until it is dropped or the process exits.
#[derive(Debug)]
pub struct DirLock {
    _inner: LockInner,
}

#[derive(Debug)]
#[expect(dead_code, reason = "held for its drop")]
pub(crate) enum LockInner {
    Real(std::fs::File),
    Sim(simulated::disk::SimLock),
}

impl Runtime {
    // ---- time and randomness ----

    /// Monotonic time.
    pub fn now(&self) -> Tick {
        match &self.ground {
            Backend::Real(shared) => shared.now(),
            Backend::Sim(node) => node.now(),
        }
    }

    /// Milliseconds since 1970 by the node's wall clock, which may jump.
    pub fn wall_clock_ms(&self) -> i64 {
        match &self.ground {
            Backend::Real(_) => real::executor::wall_clock_ms(),
            Backend::Sim(node) => node.wall_clock_ms(),
        }
    }

    /// 64 random bits. Not for secrets.
    pub fn random_u64(&self) -> u64 {
        match &self.ground {
            Backend::Real(shared) => shared.random_u64(),
            Backend::Sim(node) => node.random_u64(),
        }
    }

    /// Fills `bytes` with cryptographically secure random bytes. In a simulation, they are derived
    /// from the seed instead.
    pub fn random_bytes(&self, bytes: &mut [u8]) {
        match &self.ground {
            Backend::Real(_) => real::executor::random_bytes(bytes),
            Backend::Sim(node) => node.random_bytes(bytes),
        }
    }

    /// Waits for `duration`.
    pub fn sleep(&self, duration: Duration) -> Sleep {
        self.sleep_until(self.now() + duration)
    }

    /// Waits until `deadline`, or forever for [`Tick::NEVER`].
    pub fn sleep_until(&self, deadline: Tick) -> Sleep {
        let inner = match &self.ground {
            Backend::Real(shared) => match shared.sleep_until(deadline) {
                Some(sleep) => SleepInner::Real(sleep),
                None => SleepInner::Never,
            },
            Backend::Sim(node) => SleepInner::Sim(SimSleep::new(node.clone(), deadline)),
        };
        Sleep { inner }
    }

    /// Waits for `future` at most `duration`. When both are ready at once, the future wins.
    ///
    /// # Errors
    /// [`Elapsed`] when the time is over; the future is dropped.
    pub async fn timeout<F: Future>(
        &self,
        duration: Duration,
        future: F,
    ) -> Result<F::Output, Elapsed> {
        self.timeout_at(self.now() + duration, future).await
    }

    /// Like [`Runtime::timeout`], with a deadline instead of a duration.
    ///
    /// # Errors
    /// [`Elapsed`] when the time is over; the future is dropped.
    pub async fn timeout_at<F: Future>(
        &self,
        deadline: Tick,
        future: F,
    ) -> Result<F::Output, Elapsed> {
        match select2(future, self.sleep_until(deadline)).await {
            Either::First(output) => Ok(output),
            Either::Second(()) => Err(Elapsed),
        }
    }

    /// Whether this is the simulated backend, on which a node makes checks that are too costly or
    /// would race on real threads.
    #[doc(hidden)]
    #[inline]
    pub fn is_simulated(&self) -> bool {
        matches!(self.ground, Backend::Sim(_))
    }

    /// The bug that the simulation injects into this node; none on the real backend.
    #[inline]
    pub fn planted(&self) -> PlantedBug {
        match &self.ground {
            Backend::Real(_) => PlantedBug::Nothing,
            Backend::Sim(node) => node.planted(),
        }
    }

    // ---- tasks ----

    /// The number of data cores, which are numbered from 0. The count excludes the control core,
    /// where `main` runs.
    pub fn cores(&self) -> usize {
        match &self.ground {
            Backend::Real(shared) => shared.data_cores(),
            Backend::Sim(node) => node.cores(),
        }
    }

    /// The number of the control core, for [`Runtime::spawn_on`].
    pub fn control_core(&self) -> usize {
        self.cores()
    }

    /// The core of the calling task.
    pub fn current_core(&self) -> usize {
        match &self.ground {
            Backend::Real(shared) => shared.current_core(),
            Backend::Sim(node) => simulated::current_core(node),
        }
    }

    /// The CPU time used by the calling thread. Simulated: arbitrary, so that code that depends on
    /// it takes varying paths.
    pub fn core_time(&self) -> Duration {
        match &self.ground {
            Backend::Real(_) => real::executor::thread_time(),
            Backend::Sim(node) => node.core_time(),
        }
    }

    /// Spawns a task on the core of the calling task. `name` appears in the simulation's trace.
    pub fn spawn_local<F>(&self, name: &'static str, future: F) -> TaskHandle<F::Output>
    where
        F: Future + 'static,
        F::Output: 'static,
    {
        let (future, handle) = with_handle(future);
        self.spawn_detached(name, future);
        handle
    }

    /// Spawns a task on the calling task's core like [`Runtime::spawn_local`], but returns no
    /// handle, which saves a little memory per task.
    pub fn spawn_detached(&self, name: &'static str, future: impl Future<Output = ()> + 'static) {
        self.spawn_boxed(name, Box::pin(future));
    }

    /// Spawns a boxed future on the current core. Not generic, so that tokio's task code is
    /// compiled once and not for each type of future.
    fn spawn_boxed(&self, name: &'static str, future: LocalBoxFuture<'static, ()>) {
        match &self.ground {
            Backend::Real(_) => {
                tokio::task::spawn_local(future);
            }
            Backend::Sim(node) => simulated::spawn(node, None, name, future),
        }
    }

    /// Spawns a task on another core. `make` runs on that core and creates the future, which may
    /// therefore be `!Send`. Tasks that one caller sends to one core start in order.
    pub fn spawn_on<F, Made>(&self, core: usize, name: &'static str, make: F)
    where
        F: FnOnce(Runtime) -> Made + Send + 'static,
        Made: Future<Output = ()> + 'static,
    {
        self.spawn_boxed_on(core, name, Box::new(move |runtime| Box::pin(make(runtime))));
    }

    fn spawn_boxed_on(&self, core: usize, name: &'static str, make: MakeTask) {
        let runtime = self.clone();
        match &self.ground {
            Backend::Real(shared) => shared.spawn_on(core, move || make(runtime)),
            Backend::Sim(node) => {
                simulated::spawn(
                    node,
                    Some(core),
                    name,
                    Box::pin(async move { make(runtime).await }),
                );
            }
        }
    }

    // ---- sockets ----

    /// Listens on `address`; port 0 lets the system choose.
    ///
    /// # Errors
    /// `AddrInUse` if the port is taken, or another OS error, with the address.
    pub async fn listen(
        &self,
        address: SocketAddr,
        options: ListenOptions,
    ) -> io::Result<Listener> {
        match &self.ground {
            Backend::Real(_) => real::net::listen(address, options).map(ListenerInner::Real),
            Backend::Sim(node) => {
                simulated::socket::listen(node, address, options).map(ListenerInner::Sim)
            }
        }
        .map(|inner| Listener { inner })
    }

    /// Connects to `address`, with `TCP_NODELAY` enabled. There is no built-in timeout, so the
    /// caller must apply one.
    ///
    /// # Errors
    /// Any OS error, with the address.
    pub async fn connect(&self, address: SocketAddr) -> io::Result<Stream> {
        match &self.ground {
            Backend::Real(_) => real::net::connect(address).await.map(StreamInner::Real),
            Backend::Sim(node) => {
                simulated::socket::connect(node, address).await.map(StreamInner::Sim)
            }
        }
        .map(|inner| Stream { inner })
    }

    /// The addresses of a host name or literal address, with `port`.
    ///
    /// # Errors
    /// The resolver's error, with the host name.
    pub async fn resolve(&self, host: &str, port: u16) -> io::Result<Vec<SocketAddr>> {
        match &self.ground {
            Backend::Real(_) => real::net::resolve(host, port).await,
            Backend::Sim(node) => node.resolve(host, port),
        }
    }

    /// The name of this machine.
    pub fn host_name(&self) -> String {
        match &self.ground {
            Backend::Real(_) => real::signal::host_name(),
            Backend::Sim(node) => node.host_name(),
        }
    }

    /// The kernel's boot id, if available. While it is unchanged, no written data has been lost,
    /// synced or not.
    pub fn boot_id(&self) -> Option<String> {
        match &self.ground {
            Backend::Real(_) => os::native::boot_id(),
            Backend::Sim(node) => Some(node.boot_id()),
        }
    }

    // ---- files and threads ----

    /// A disk rooted at `root`, which must exist (see [`Runtime::create_root`]).
    ///
    /// # Errors
    /// `NotFound`, `NotADirectory`, or another OS error.
    pub fn disk(&self, root: &Path) -> io::Result<Arc<dyn Disk>> {
        match &self.ground {
            Backend::Real(_) => Ok(Arc::new(real::disk::RealDisk::open(root)?)),
            Backend::Sim(node) => Ok(Arc::new(node.disk(root)?)),
        }
    }

    /// Reads a whole external file, such as a certificate. The file need not be writable.
    ///
    /// # Errors
    /// Any OS error, and `FileTooLarge` beyond `max_bytes`.
    pub fn read_file(&self, path: &Path, max_bytes: u64) -> io::Result<Vec<u8>> {
        let bytes = match &self.ground {
            Backend::Real(_) => return real::disk::read_file(path, max_bytes),
            Backend::Sim(node) => {
                let folder = path.parent().unwrap_or(path);
                let name = path.file_name().unwrap_or_default();
                let file = node.disk(folder)?.open(&name.to_string_lossy(), OpenMode::Existing)?;
                let mut bytes =
                    vec![0; usize::try_from(file.len()?.min(max_bytes + 1)).unwrap_or(0)];
                let read = file.read_at(&mut bytes, 0)?;
                bytes.truncate(read);
                bytes
            }
        };
        if bytes.len() as u64 > max_bytes {
            Err(io::ErrorKind::FileTooLarge.into())
        } else {
            Ok(bytes)
        }
    }

    /// Makes a path absolute without accessing the disk.
    pub fn absolute(&self, path: &Path) -> PathBuf {
        match &self.ground {
            Backend::Real(_) => std::path::absolute(path).unwrap_or_else(|_| path.to_owned()),
            Backend::Sim(_) => Path::new("/").join(path),
        }
    }

    /// Returns the total and usable space of the file system that holds `root`. In a simulation,
    /// both are always 1 TiB.
    ///
    /// # Errors
    /// Any OS error.
    pub fn disk_space(&self, root: &Path) -> io::Result<DiskSpace> {
        match &self.ground {
            Backend::Real(_) => real::disk::space(root),
            Backend::Sim(_) => Ok(DiskSpace { total: 1 << 40, usable: 1 << 40 }),
        }
    }

    /// The number of open disk files in this process, and the limit at which opening fails.
    /// Simulated: zero, and unlimited.
    pub fn open_files(&self) -> (u64, u64) {
        match &self.ground {
            Backend::Real(_) => real::disk::open_files(),
            Backend::Sim(_) => (0, u64::MAX),
        }
    }

    /// Waits until the process's open files exceed half of their limit. Never completes in the
    /// simulation.
    pub async fn files_crowded(&self) {
        match &self.ground {
            Backend::Real(_) => real::disk::files_crowded().await,
            Backend::Sim(_) => std::future::pending().await,
        }
    }

    /// Durably creates the directory `root` and its missing parents.
    ///
    /// # Errors
    /// Any OS error.
    pub fn create_root(&self, root: &Path) -> io::Result<()> {
        match &self.ground {
            Backend::Real(_) => real::disk::create_root(root),
            Backend::Sim(node) => node.create_root(root),
        }
    }

    /// Locks a directory through its `.lock` file, as Apache Kafka does.
    ///
    /// # Errors
    /// `ResourceBusy` if the directory is already locked, or another OS error.
    pub fn lock_dir(&self, root: &Path) -> io::Result<DirLock> {
        let inner = match &self.ground {
            Backend::Real(_) => LockInner::Real(real::disk::lock_dir(root)?),
            Backend::Sim(node) => LockInner::Sim(node.lock_dir(root)?),
        };
        Ok(DirLock { _inner: inner })
    }

    /// Whether all of a file's range is in the page cache, so that reading it does not wait for the
    /// disk. Costs a few microseconds per MiB. In a simulation the result is random; see
    /// [`simulated::SimConfig::cold_read_one_in`].
    pub fn is_cached(&self, file: &dyn DiskFile, offset: u64, len: u64) -> bool {
        match file.as_any().downcast_ref::<real::disk::RealFile>() {
            Some(file) => os::calls().is_cached(file.file_ref(), offset, len),
            None => !self.is_cold_by_chance(),
        }
    }

    /// Reads from the page cache without blocking. Returns `None` unless the whole requested range,
    /// up to the end of the file, is cached.
    ///
    /// # Errors
    /// Any OS error, with the path.
    pub fn read_nowait(
        &self,
        file: &dyn DiskFile,
        buffer: &mut [u8],
        offset: u64,
    ) -> io::Result<Option<usize>> {
        match file.as_any().downcast_ref::<real::disk::RealFile>() {
            Some(file) => os::calls().read_nowait(file.file_ref(), buffer, offset),
            None if self.is_cold_by_chance() => Ok(None),
            None => file.read_at(buffer, offset).map(Some),
        }
    }

    fn is_cold_by_chance(&self) -> bool {
        match &self.ground {
            Backend::Real(_) => false,
            Backend::Sim(node) => node.is_cold_by_chance(),
        }
    }

    /// Starts a pool of `threads` threads named `name` for blocking work, with a queue capacity of
    /// `queue` jobs.
    ///
    /// # Errors
    /// If a thread cannot be created.
    pub fn io_pool(&self, name: &str, threads: usize, queue: usize) -> io::Result<IoPool> {
        let inner = match &self.ground {
            Backend::Real(_) => PoolInner::Real(real::io_pool::RealIoPool::start(name, threads)?),
            Backend::Sim(node) => PoolInner::Sim(SimIoPool::start(node, threads)),
        };
        Ok(IoPool { inner, places: Permits::new(queue.max(1) as u64) })
    }

    // ---- the process ----

    /// The process's only value of type `T`, which the first call creates. It replaces a `static`:
    /// all real runtimes share the value, while each simulated node has its own until it is killed.
    /// `T::default` must not call the runtime.
    #[doc(hidden)]
    pub fn process_local<T: Default + Send + Sync + 'static>(&self) -> Arc<T> {
        static REAL: Mutex<ProcessLocals> = Mutex::new(ProcessLocals::new());

        match &self.ground {
            Backend::Real(_) => lock(&REAL).get(),
            Backend::Sim(node) => match node.alive() {
                Some(mut world) => world.node(node.node).locals.get(),
                None => Arc::default(),
            },
        }
    }

    /// Waits for SIGINT, SIGTERM or SIGHUP, unless SIGHUP was ignored at startup (`nohup`). After
    /// the first call, these signals no longer terminate the process.
    ///
    /// # Errors
    /// If a signal handler cannot be installed.
    pub async fn shutdown_signal(&self) -> io::Result<Signal> {
        match &self.ground {
            Backend::Real(_) => real::signal::shutdown_signal().await,
            Backend::Sim(node) => Ok(node.shutdown_signal().await),
        }
    }

    /// Waits for a second shutdown signal, which requests an immediate exit. Signals in the first
    /// second are ignored as duplicates: `timeout`, shells and supervisors signal a process and
    /// then its process group.
    ///
    /// # Errors
    /// If a signal handler cannot be installed.
    pub async fn impatient_signal(&self) -> io::Result<Signal> {
        let end = self.now() + Duration::from_secs(1);
        while let Ok(signal) = self.timeout_at(end, self.shutdown_signal()).await {
            signal?;
        }
        self.shutdown_signal().await
    }

    /// The process's disk traffic; `None` in the simulation, and if the system does not report it.
    pub fn disk_traffic(&self) -> Option<DiskTraffic> {
        match &self.ground {
            Backend::Real(_) => os::native::disk_traffic(),
            Backend::Sim(_) => None,
        }
    }

    /// The process's resource usage; `None` in the simulation. Reads `/proc`, so avoid frequent
    /// calls.
    pub fn process_usage(&self) -> Option<ProcessUsage> {
        match &self.ground {
            Backend::Real(shared) => Some(os::native::process_usage(shared.data_cores())),
            Backend::Sim(_) => None,
        }
    }
}

impl std::fmt::Debug for Runtime {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match &self.ground {
            Backend::Real(_) => f.write_str("Runtime(real)"),
            Backend::Sim(node) => write!(f, "Runtime(simulated node {})", node.node),
        }
    }
}

impl Incoming {
    /// Registers the connection with the calling task's core. `TCP_NODELAY` is on.
    ///
    /// # Errors
    /// Any OS error.
    pub fn open(self, _runtime: &Runtime) -> io::Result<Stream> {
        match self.inner {
            IncomingInner::Real(incoming) => incoming.open().map(StreamInner::Real),
            IncomingInner::Sim(stream) => Ok(StreamInner::Sim(stream)),
        }
        .map(|inner| Stream { inner })
    }
}
