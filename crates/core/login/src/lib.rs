//! The client side of SASL authentication, without I/O.
//!
//! An [`Exchange`] builds the messages of one authentication and verifies the server's responses.
//! [`scram`] has the computations that client and server share, and [`jwt`] the OAUTHBEARER token
//! format. The server side is in `headwater-security`.
//!
//! Invariants
//! - SCRAM authentication succeeds only after the server has proved that it also knows the user's
//!   secret.
//! - No text that this crate returns contains a secret, except the messages for the server.
//!
//! Out of scope: connections and requests, configuration, randomness (the caller supplies nonces),
//! and server-side credentials.

pub mod base64;
mod exchange;
pub mod gssapi;
pub mod jwt;
pub mod scram;

pub use exchange::{Credentials, Exchange, ServerAuthError};
