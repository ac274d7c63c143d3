//! The identity of a client.

use headwater_base::Principal;

/// The client that sent a request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Caller {
    /// `client.id`; empty if there is none.
    pub client_id: String,
    /// The client's address in Kafka's format: `/127.0.0.1`.
    pub client_host: String,
    /// The authenticated principal.
    pub principal: Principal,
}
