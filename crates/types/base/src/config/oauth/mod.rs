//! The keys of OAUTHBEARER (KIP-255, KIP-768): where a client gets its tokens, and which tokens a listener takes.
//!
//! Kafka chooses among its ways by the names of Java classes. Those that come with it are understood, and others refused by name.

mod endpoint;
mod login;
mod settings;
#[cfg(test)]
mod tests;
mod validation;

pub use endpoint::{Endpoint, HttpEndpoint};
pub use login::{BearerLogin, Claim, Grant, Refresh, TokenSource};
pub use settings::Settings;
pub use validation::{SignedClaims, UnsecuredClaims, Validation};

/// Names the class that gets tokens.
pub(super) const LOGIN_HANDLER: &str = "sasl.login.callback.handler.class";
/// Names the class that checks them.
pub(super) const SERVER_HANDLER: &str = "sasl.server.callback.handler.class";

/// Where Kafka's classes are.
const PACKAGE: &str = "org.apache.kafka.common.security.oauthbearer.";

/// Whether a key says nothing to other mechanisms.
#[must_use]
pub fn is_own_key(key: &str) -> bool {
    let of_login =
        |rest: &str| ["connect.", "read.", "refresh.", "retry."].iter().any(|it| rest.starts_with(it));
    key.starts_with("sasl.oauthbearer.") || key.strip_prefix("sasl.login.").is_some_and(of_login)
}
