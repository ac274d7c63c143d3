//! The errors of loading and renewing TLS certificates.

use std::collections::BTreeSet;

use headwater_security::InvalidRule;
use headwater_tls::{HandshakeError, Unusable};

/// Why a TLS configuration cannot be loaded.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    #[error("listener {listener}: {cause}")]
    Listener { listener: String, cause: Unusable },
    #[error("listener {listener}: ssl.principal.mapping.rules: {cause}")]
    PrincipalRules { listener: String, cause: InvalidRule },
    #[error("connections to other nodes: {0}")]
    InterNode(Unusable),
}

/// Why valid certificates may not replace the current ones.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Incompatible {
    #[error(
        "Keystore entries do not match, existing store contains {before} entries, new store \
         contains {after} entries"
    )]
    EntryCount { before: usize, after: usize },
    #[error(
        "Keystore DistinguishedName does not match: existing={before}, new={after}; \
         ssl.allow.dn.changes=true allows it"
    )]
    Subject { before: String, after: String },
    #[error(
        "Keystore SubjectAltNames do not match: existing={before:?}, new={after:?}; \
         ssl.allow.san.changes=true allows it"
    )]
    AlternativeNames { before: BTreeSet<String>, after: BTreeSet<String> },
    #[error("nodes with the current stores could not connect to this one: {0}. {CA_ADVICE}")]
    Inbound(HandshakeError),
    #[error("this node could not connect to nodes with the current stores: {0}. {CA_ADVICE}")]
    Outbound(HandshakeError),
    #[error("nodes with the new stores could not connect to each other: {0}. {CA_ADVICE}")]
    BetweenRenewed(HandshakeError),
}

const CA_ADVICE: &str = "To change the CA, first add the new one to the trust stores of all nodes";

/// Why changed certificates were not applied.
#[derive(Debug, thiserror::Error)]
pub(super) enum RenewalError {
    #[error(transparent)]
    Load(#[from] TlsError),
    #[error("listener {listener}: {cause}")]
    Incompatible { listener: String, cause: Incompatible },
}

/// Why a dynamic update of TLS settings is rejected.
#[derive(Debug, thiserror::Error)]
#[error("Validation of dynamic config update of SSLFactory failed: {0}")]
pub(crate) enum UpdateError {
    Load(TlsError),
    Incompatible(Incompatible),
}

/// A client certificate's distinguished name cannot be mapped to a principal.
#[derive(Debug, thiserror::Error)]
#[error("no rule of ssl.principal.mapping.rules applies to {name}")]
pub(crate) struct NoMappingRule {
    pub(super) name: String,
}
