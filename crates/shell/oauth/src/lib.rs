//! The identity provider client: fetches OAUTHBEARER tokens, and the keys that verify them.
//!
//! [`credential_source`] provides links with credentials for each authentication. A [`KeySet`]
//! verifies a token's signature.
//!
//! Invariants
//! - Only configured URLs are contacted: redirects are not followed, and URLs and keys embedded in
//!   a token are ignored.
//! - Responses are limited to 1 MiB and have a timeout.
//! - No error has a token or a secret in it.
//!
//! Listeners, SASL messages and the validation of required claims are outside this crate; see
//! `headwater-security`.

mod endpoint;
mod error;
mod grant;
mod http;
mod keys;
#[cfg(test)]
mod tests;
mod tokens;

pub use error::Failure;
pub use headwater_login::jwt::{Jwt, UnknownGroups};
pub use keys::{KeySet, Unverified};
pub use tokens::credential_source;
