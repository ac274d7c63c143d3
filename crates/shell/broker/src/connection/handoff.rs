//! A connection in transit between two cores, or from the listener to its first core.

use std::sync::Arc;

use headwater_runtime::Incoming;

use super::core_balancer::CoreSlot;
use crate::request::Peer;
use crate::tls::Tls;

pub struct ConnectionHandoff {
    /// The socket of the connection that is being handed to another thread.
    pub(super) incoming: Incoming,
    pub(super) peer: Peer,
    /// The destination core.
    pub(super) slot: CoreSlot,
    /// Bytes that were read but not yet handled.
    pub(super) unread: Vec<u8>,
    /// Whether a complete request has been received.
    pub(super) has_request: bool,
    /// The TLS configuration, if the listener uses TLS. A TLS connection is never moved to another
    /// core.
    pub(super) tls: Option<Arc<Tls>>,
}

impl ConnectionHandoff {
    /// Wraps a newly accepted connection for handoff to the core that will serve it.
    #[must_use]
    pub fn accepted(incoming: Incoming, peer: Peer, slot: CoreSlot) -> Self {
        Self { incoming, peer, slot, unread: Vec::new(), has_request: false, tls: None }
    }
}
