//! Server-side SASL authentication and ACL authorization, without I/O.
//!
//! [`Exchange`] processes the messages of one authentication and returns a challenge, an identity
//! or an error. [`scram`] creates and verifies SCRAM credentials, [`delegation`] those of
//! delegation tokens, and [`bearer`] validates OAUTHBEARER claims. [`acl`] authorizes by the ACLs
//! in the metadata. [`PrincipalRules`] map certificate names to users, and [`KerberosRules`]
//! Kerberos principals.
//!
//! Invariants
//! - Secrets are compared in constant time.
//! - An unknown user and a wrong password get the same error at the same step. Kafka rejects an
//!   unknown SCRAM user one message earlier.
//! - No text that leaves this crate has a secret, a salt or a nonce in it.
//!
//! Out of scope: connections and requests, credential storage, and randomness (the caller supplies
//! nonces).

pub mod acl;
pub mod bearer;
pub mod cidr;
mod credentials;
pub mod delegation;
mod exchange;
mod kerberos_rules;
mod outcome;
mod plain;
mod principal_rules;
mod sasl_name;
pub mod scram;
mod stored_credential;

pub use headwater_login::{base64, gssapi};

pub use credentials::Credentials;
pub use exchange::{Exchange, Step};
pub use kerberos_rules::{KerberosRules, UnmappedPrincipal};
pub use outcome::{Authenticated, Refusal, quoted};
pub use plain::is_same_secret;
pub use principal_rules::{InvalidReplacement, InvalidRule, PrincipalRules};
pub use stored_credential::StoredCredential;
