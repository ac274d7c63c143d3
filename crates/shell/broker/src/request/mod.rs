//! The request context and response types. Connections and API handlers both use them; this module
//! depends on neither.

mod broker_connections;
mod client_library;
mod close_hook;
mod heartbeat_ages;
mod last_heard;
mod ordered_appends;
mod peer;
mod pipelined_batches;
mod response;
mod session;
mod unsynced_appends;

pub use broker_connections::{BrokerConnections, HeartbeatingBrokers, Incarnation};
pub use client_library::ClientLibrary;
pub(crate) use client_library::Library;
pub use close_hook::CloseHook;
pub(crate) use heartbeat_ages::HeartbeatAges;
pub use last_heard::LastResponseTime;
pub use ordered_appends::OrderedAppends;
pub use peer::Peer;
pub use pipelined_batches::PipelinedBatches;
pub(crate) use pipelined_batches::SoleBatch;
pub use response::{Piece, Response};
pub use session::Session;
pub use unsynced_appends::{SYNC_WAIT, UnsyncedAppends};

/// The role that a listener serves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    /// A broker listener, used by clients and other brokers.
    Broker,
    /// A controller listener, used by brokers, other controllers and some tools.
    Controller,
}
