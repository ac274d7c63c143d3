//! How a client proves who it is: its side of SASL logins, as pure rules.
//!
//! An [`Exchange`] makes the messages of one login and checks what the server answers. [`scram`] has what both sides of
//! SCRAM calculate, [`jwt`] the form of OAUTHBEARER's tokens; the server's side is in `headwater-security`.
//!
//! Invariants
//! - A login by SCRAM ends well only when the server has shown that it knows the user's secret too.
//! - No text that leaves this crate, but the messages for the server, has a secret in it.
//!
//! What it does not know: connections and requests, configuration, randomness (nonces are handed in), and what servers keep.

pub mod base64;
mod exchange;
pub mod jwt;
pub mod scram;

pub use exchange::{Credentials, Distrust, Exchange};
