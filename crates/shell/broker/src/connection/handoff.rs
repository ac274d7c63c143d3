//! A connection between two cores, or between the listener and its first core.

use std::sync::Arc;

use headwater_runtime::Incoming;

use super::core_balancer::CoreSlot;
use crate::request::Peer;
use crate::tls::Tls;

pub struct ConnectionHandoff {
    /// The socket.
    pub(super) incoming: Incoming,
    /// The other end.
    pub(super) peer: Peer,
    /// The core that it goes to.
    pub(super) slot: CoreSlot,
    /// What was read and not yet served.
    pub(super) unread: Vec<u8>,
    /// Whether a whole request has come.
    pub(super) has_request: bool,
    /// What encrypts it. Such a connection stays on its first core.
    pub(super) tls: Option<Arc<Tls>>,
}

impl ConnectionHandoff {
    /// A connection that was just accepted.
    #[must_use]
    pub fn accepted(incoming: Incoming, peer: Peer, slot: CoreSlot) -> Self {
        Self { incoming, peer, slot, unread: Vec::new(), has_request: false, tls: None }
    }
}
