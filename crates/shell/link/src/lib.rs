//! Outgoing Kafka protocol connections: from a client to a broker, from a follower to its leader,
//! and between controllers.
//!
//! ```text
//! Link::send ─encode→ outbox ─task→ Transport ─→ broker ─→ Transport ─Frames→ ConnectionMachine ─→ the request's receiver
//! ```
//!
//! A [`Link`] is one connection to one address. Requests are typed by
//! [`headwater_protocol::Request`], and responses arrive in request order. [`LinkConfig`] sets
//! whether API versions are negotiated, the limit of in-flight requests, and encryption and
//! authentication ([`Security`]). A [`Destination`] replaces a closed link after a back-off.
//! A [`LinkWatch`] reports a silent peer before a request times out, and can close the link.
//!
//! Invariants
//! - Every request completes, with a response or with an error that says whether the request may
//!   have been sent.
//! - Memory grows with the bytes received, not with declared lengths; every queue is bounded.
//! - [`machine`] and [`frames`] use no sockets, clocks or tasks.
//!
//! This crate has no knowledge of partition leaders, the meaning of requests, or its callers.

mod destination;
mod error;
pub mod frames;
mod kerberos;
mod link;
mod login;
pub mod machine;
mod outbox;
mod security;
#[cfg(test)]
mod tests;
mod traffic;
mod transport;
mod versions;

pub use destination::Destination;
pub use error::{LinkError, LinkErrorKind, Result};
pub use headwater_base::backoff::{self, Backoff};
pub use kerberos::{GssapiExchange, KerberosTickets};
pub use link::{Answer, CONNECTED, Link, LinkConfig, LinkWatch, NOT_CONNECTED};
pub use outbox::SharedBytes;
pub use security::{
    ConnectionCredentials, CredentialSource, Encryption, PendingCredentials, Security,
};
pub use traffic::Traffic;
pub use transport::{Encrypted, Transport};
pub use versions::Versions;

pub use headwater_login::Credentials;
