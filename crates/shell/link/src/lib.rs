//! Connections that this process opens: of a client to a broker, of a replica to its leader, of a controller to another.
//!
//! ```text
//! Link::send ─encode→ outbox ─task→ Transport ─→ broker ─→ Transport ─Frames→ ConnectionMachine ─→ the request's receiver
//! ```
//!
//! A [`Link`] is one connection to one address. Requests are typed by [`headwater_protocol::Request`] and answered in their
//! order. [`LinkConfig`] says whether versions are asked for or known beforehand, and how many requests may wait for their
//! answers, and by what a link encrypts and logs in ([`Security`]). A [`Destination`] opens a new link when the last one has
//! ended, after a back-off.
//!
//! Invariants
//! - Every request is answered, with the answer or with an error that says whether the request may have left.
//! - Memory grows with the bytes that come, not with the lengths that are announced; every queue has a bound.
//! - [`machine`] and [`frames`] decide without sockets, clocks and tasks.
//!
//! What it does not know: which broker leads what, what requests mean, and who asks.

#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod backoff;
mod destination;
mod error;
pub mod frames;
mod link;
mod login;
pub mod machine;
mod outbox;
mod security;
#[cfg(test)]
mod tests;
mod transport;
mod versions;

pub use backoff::Backoff;
pub use destination::Destination;
pub use error::{LinkError, LinkErrorKind, Result};
pub use link::{Answer, CONNECTED, Link, LinkConfig, NOT_CONNECTED};
pub use outbox::SharedBytes;
pub use security::{CredentialSource, Encryption, PendingCredentials, Security};
pub use transport::{Encrypted, Transport};
pub use versions::Versions;

pub use headwater_login::Credentials;
