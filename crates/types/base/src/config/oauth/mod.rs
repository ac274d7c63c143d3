//! The OAUTHBEARER settings (KIP-255, KIP-768): where a client gets its tokens, and which tokens a
//! listener accepts.
//!
//! Kafka's settings select OAUTHBEARER callback handlers and other implementations by Java class
//! name. Kafka's built-in classes are recognized; any other class is rejected with an error that
//! names it.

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

/// The setting for the handler that obtains tokens.
pub(super) const LOGIN_HANDLER: &str = "sasl.login.callback.handler.class";
/// The setting for the handler that validates tokens.
pub(super) const SERVER_HANDLER: &str = "sasl.server.callback.handler.class";

/// The Java package of Kafka's OAUTHBEARER classes.
const PACKAGE: &str = "org.apache.kafka.common.security.oauthbearer.";

/// Whether a setting applies only to OAUTHBEARER.
#[must_use]
pub fn is_own_key(key: &str) -> bool {
    let of_login = |rest: &str| {
        ["connect.", "read.", "refresh.", "retry."].iter().any(|it| rest.starts_with(it))
    };
    key.starts_with("sasl.oauthbearer.") || key.strip_prefix("sasl.login.").is_some_and(of_login)
}
