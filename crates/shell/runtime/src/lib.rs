//! Headwater's runtime: time, tasks, sockets, files, threads, randomness and signals. It has two
//! backends:
//!
//! - the **real** backend ([`RealGround`]): one current-thread executor per data core and one for
//!   control, epoll or kqueue, positional file I/O and named I/O threads;
//! - the **simulated** backend ([`sim::Sim`]): any number of nodes on one thread in virtual time,
//!   from one seed, with in-memory sockets and disks that inject delays, failures and data loss,
//!   and a running hash of all events.
//!
//! The same broker code runs on the real and the simulated backend, through the [`Runtime`] handle.
//!
//! The crate also has the shared helpers for metrics and logging: [`metrics`], [`LineLimit`].
//! [`gssapi`] calls the system's Kerberos library.
//!
//! Invariants: only this crate uses the operating system or the executor directly, and only it may
//! contain `unsafe`. Nothing busy-waits. In the simulation, the seed determines all ordering and
//! randomness. What this crate does *not* know: Kafka, logs beyond the [`Disk`] trait, connections'
//! contents.

mod cores;
mod error;
pub mod gssapi;
mod io_pool;
mod line_limit;
pub mod metrics;
mod net;
pub mod os;
mod panic_policy;
mod process_locals;
mod random;
mod real;
mod runtime;
pub mod sim;
mod simulated;
pub mod sync;
mod task;
mod tick;
mod time;
mod types;
mod usage;

pub use cores::{RealConfig, RealGround};
pub use headwater_disk::{DirEntry, Disk, DiskFile, OpenMode};
pub use io_pool::IoPool;
pub use line_limit::LineLimit;
pub use net::{Incoming, Listener, Stream};
pub use panic_policy::{Panicked, exempt, install_panic_policy};
pub use random::Random;
pub use real::disk::{RealDisk, RealFile, read_file};
pub use real::pipe::{PipeState, pipe_state};
pub use real::process::{
    end_with_parent, leave_terminal, process_exists, read_variable, terminate, user_id,
};
pub use real::signal::{host_name, raise_open_file_limit};
pub use real::terminal::terminal_columns;
pub use runtime::{DirLock, Runtime};
pub use task::{Cancelled, TaskHandle};
pub use tick::Tick;
pub use time::{Elapsed, Sleep};
pub use types::{DiskSpace, Job, ListenOptions, LocalBoxFuture, Signal};
pub use usage::{DiskTraffic, ProcessUsage};
