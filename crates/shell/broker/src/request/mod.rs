//! The request context and response types. Connections and API handlers both use them; this module depends on neither.

mod broker_connections;
mod close_hook;
mod last_heard;
mod ordered_appends;
mod peer;
mod response;
mod session;
mod silences;

pub use broker_connections::{BrokerConnections, HeardBrokers, Incarnation};
pub use close_hook::CloseHook;
pub use last_heard::LastHeard;
pub use ordered_appends::OrderedAppends;
pub use peer::Peer;
pub use response::{Piece, Response};
pub use session::Session;
pub(crate) use silences::Silences;

/// The role that a listener serves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    /// A broker: clients and other brokers come here.
    Broker,
    /// A controller: brokers, other controllers and some tools come here.
    Controller,
}
