//! The real runtime backend: tokio for readiness and timers, rustix for files and sockets,
//! dedicated threads for blocking work.

pub(crate) mod alarms;
pub(crate) mod disk;
pub(crate) mod executor;
pub(crate) mod io_pool;
pub(crate) mod net;
pub(crate) mod pipe;
pub(crate) mod process;
pub(crate) mod signal;
pub(crate) mod terminal;
