//! The argument and result types that both runtime backends share.

use std::pin::Pin;

/// A boxed future that stays on its core.
pub type LocalBoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + 'a>>;

/// An OS signal that asks the process to shut down.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Signal {
    /// SIGINT, which a terminal sends for Ctrl-C.
    Interrupt,
    /// SIGTERM, the standard request for a process to terminate.
    Terminate,
    /// SIGHUP: the terminal was closed.
    Hangup,
}

/// The space of a file system, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DiskSpace {
    /// The size of the file system.
    pub total: u64,
    /// The free space available to this process.
    pub usable: u64,
}

/// Work for an [`IoPool`](crate::IoPool).
pub type Job = Box<dyn FnOnce() + Send>;

/// How a listener is opened.
#[derive(Clone, Copy, Debug)]
pub struct ListenOptions {
    /// Connections that may wait to be accepted (`socket.listen.backlog.size`).
    pub backlog: u32,
    /// `SO_SNDBUF` of accepted connections in bytes; `None` leaves it to the system.
    pub send_buffer: Option<u32>,
    /// `SO_RCVBUF` of accepted connections in bytes; `None` leaves it to the system.
    pub receive_buffer: Option<u32>,
    /// `IPV6_V6ONLY`: a socket on `::` leaves IPv4 to another socket with the same port.
    pub only_ipv6: bool,
}

impl Default for ListenOptions {
    fn default() -> ListenOptions {
        ListenOptions { backlog: 1024, send_buffer: None, receive_buffer: None, only_ipv6: false }
    }
}
