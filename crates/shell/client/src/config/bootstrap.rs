//! A cluster's bootstrap addresses.

use std::ops::Deref;

use headwater_base::config::host_port::HostPort;

use super::security::Security;

/// Bootstrap addresses, and the TLS and SASL settings for connections to them and to all discovered
/// nodes.
#[derive(Clone, Debug)]
pub struct Bootstrap {
    addresses: Vec<HostPort>,
    pub(crate) security: Security,
}

impl Bootstrap {
    pub(super) fn new(addresses: Vec<HostPort>, security: Security) -> Self {
        Self { addresses, security }
    }

    /// Whether connections use TLS.
    #[must_use]
    pub fn is_encrypted(&self) -> bool {
        self.security.encryption.is_some()
    }
}

impl Deref for Bootstrap {
    type Target = [HostPort];

    fn deref(&self) -> &[HostPort] {
        &self.addresses
    }
}
