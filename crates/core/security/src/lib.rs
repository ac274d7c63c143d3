//! Who a client is and what it may do: the server's side of SASL logins, and ACLs, as pure rules.
//!
//! [`Exchange`] takes the messages of one login and says what to answer, who it was, or why not. [`scram`] makes and checks
//! SCRAM credentials, [`delegation`] those of delegation tokens, and [`bearer`] says what a token of OAUTHBEARER must claim.
//! [`acl`] decides by the ACLs of the metadata. [`PrincipalRules`] make users of the names in certificates.
//!
//! Invariants
//! - Secrets are compared in a time that does not depend on them.
//! - What a client is told is the same for a user that does not exist and for a wrong password, and so is the message at which
//!   it is told. Kafka refuses an unknown SCRAM user one message earlier.
//! - No text that leaves this crate has a secret, a salt or a nonce in it.
//!
//! What it does not know: connections and requests, where credentials are kept, and randomness (nonces are handed in).

pub mod acl;
pub mod bearer;
pub mod delegation;
mod exchange;
mod plain;
mod principal_rules;
pub mod scram;

pub use headwater_login::base64;

pub use exchange::{Authenticated, Credentials, Exchange, Refusal, Step, quoted};
pub use plain::is_same_secret;
pub use principal_rules::{InvalidRule, PrincipalRules};
