//! What is asked of an identity provider: tokens for those who log in by OAUTHBEARER, and the keys that check them.
//!
//! [`credential_source`] gives links what they show at each login. A [`KeySet`] says whether the provider has signed a token.
//!
//! Invariants
//! - Only addresses of the configuration are asked: no redirection is followed, and no address or key that a token names is used.
//! - An answer has at most 1 MiB, and a time.
//! - No error has a token or a secret in it.
//!
//! What it does not know: listeners, the messages of a login, and what a token must claim (`headwater-security`).

mod endpoint;
mod grant;
mod http;
mod keys;
#[cfg(test)]
mod tests;
mod tokens;

pub use endpoint::Failure;
pub use headwater_login::jwt::Jwt;
pub use keys::{KeySet, Unverified};
pub use tokens::credential_source;
