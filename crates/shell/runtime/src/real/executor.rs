//! One current-thread executor per data core and one for control; tasks never move between them.

use super::alarms::{self, RealSleep};
use crate::os::native::monotonic_nanos;
use crate::random::{STEP, mix};
use crate::sync::Mailbox;
use crate::tick::Tick;
use crate::types::LocalBoxFuture;
use rustix::time::{ClockId, clock_gettime};
use std::cell::Cell;
use std::future::Future;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::runtime::{Builder, LocalOptions, LocalRuntime};

thread_local! {
    static CURRENT_CORE: Cell<Option<usize>> = const { Cell::new(None) };
}

/// State shared by all handles of one real runtime.
pub(crate) struct Shared {
    /// The runtime's start time, from [`monotonic_nanos`].
    origin: u64,
    random: AtomicU64,
    /// The mailbox through which tasks are sent to each executor thread: first the threads that
    /// serve connections (data cores), then the control thread.
    cores: Vec<Arc<Mailbox>>,
}

impl Shared {
    pub(crate) fn new(data_cores: usize) -> Shared {
        let mut seed = [0; 8];
        random_bytes(&mut seed);
        Shared {
            origin: monotonic_nanos(),
            random: AtomicU64::new(u64::from_le_bytes(seed)),
            cores: (0..=data_cores).map(|_| Arc::default()).collect(),
        }
    }

    /// Makes the data cores exit. Tasks that were sent to a core and have not started are dropped.
    pub(crate) fn stop(&self) {
        for mailbox in &self.cores {
            mailbox.stop();
        }
    }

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

    pub(crate) fn spawn_on(
        &self,
        core: usize,
        make: impl FnOnce() -> LocalBoxFuture<'static, ()> + Send + 'static,
    ) {
        self.cores[core].spawn(Box::new(move || drop(tokio::task::spawn_local(make()))));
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

pub(crate) fn local_runtime() -> io::Result<LocalRuntime> {
    Builder::new_current_thread().enable_all().build_local(LocalOptions::default())
}

pub(crate) fn start_core(core: usize, shared: Arc<Shared>) -> io::Result<JoinHandle<()>> {
    std::thread::Builder::new().name(format!("core-{core}")).spawn(move || {
        enter_core(&shared, core);
        let executor = match local_runtime() {
            Ok(executor) => executor,
            Err(error) => panic!("core {core} cannot start: {error}"),
        };
        executor.block_on(async {
            tokio::task::spawn_local(alarms::serve());
            shared.cores[core].serve().await;
        });
    })
}

/// Makes the calling thread the control core until `main` completes.
pub(crate) fn run_control_core(
    executor: &LocalRuntime,
    shared: Arc<Shared>,
    main: Pin<&mut dyn Future<Output = ()>>,
) {
    let control = shared.data_cores();
    enter_core(&shared, control);
    executor.block_on(async {
        tokio::task::spawn_local(async move { shared.cores[control].serve().await });
        tokio::task::spawn_local(alarms::serve());
        main.await;
    });
    leave_core();
}
