//! Traffic counters that several connections share.

use std::sync::Arc;

use headwater_runtime::metrics::Counter;

/// The traffic of a set of links. Bytes are counted without the overhead of TLS, and requests
/// without those that set a connection up.
#[derive(Debug, Default)]
pub struct Traffic {
    pub bytes_in: Counter,
    pub bytes_out: Counter,
    pub requests: Counter,
    pub responses: Counter,
    opened: Counter,
    closed: Counter,
}

impl Traffic {
    /// The number of open connections.
    #[must_use]
    pub fn connections(&self) -> u64 {
        let closed = self.closed.get();
        self.opened.get().saturating_sub(closed)
    }
}

/// Counts a connection as open until it is dropped, which also covers a cancelled task.
pub(crate) struct OpenConnection(Arc<Traffic>);

impl OpenConnection {
    pub(crate) fn new(traffic: &Arc<Traffic>) -> Self {
        traffic.opened.add_shared(1);
        Self(Arc::clone(traffic))
    }
}

impl Drop for OpenConnection {
    fn drop(&mut self) {
        self.0.closed.add_shared(1);
    }
}
