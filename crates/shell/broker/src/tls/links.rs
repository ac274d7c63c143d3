//! The TLS and SASL settings for this node's connections to other nodes.

use std::io;
use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;

use arc_swap::ArcSwap;
use headwater_base::config::node::{LinkEncryption, NodeLink, NodeLinks};
use headwater_link::{CredentialSource, Encrypted, Encryption, Security};
use headwater_runtime::{Runtime, Stream};
use headwater_tls::{Authorities, ClientTerms, Connector, Identity, MAX_STORE_BYTES, Protocols};

use super::contents;
use super::error::TlsError;

/// The security settings for outgoing connections.
#[derive(Clone, Debug, Default)]
pub struct Links {
    /// The security settings for connections to other brokers.
    pub brokers: LinkSecurity,
    /// The security settings for connections to controllers.
    pub controllers: LinkSecurity,
}

impl Links {
    /// Loads the key stores, trust stores and credentials.
    ///
    /// # Errors
    /// If a store or TLS setting is unusable.
    pub(crate) fn new(runtime: &Runtime, wanted: &NodeLinks) -> Result<Self, TlsError> {
        Ok(Self {
            brokers: LinkSecurity::new(runtime, &wanted.brokers)?,
            controllers: LinkSecurity::new(runtime, &wanted.controllers)?,
        })
    }

    /// Whether connections to other brokers or controllers use TLS, and so have certificates to
    /// renew.
    pub(crate) fn are_encrypted(&self) -> bool {
        self.brokers.encryption.is_some() || self.controllers.encryption.is_some()
    }
}

/// The security settings for connections to one named listener on other nodes. Usable from any
/// core.
#[derive(Clone, Debug, Default)]
pub struct LinkSecurity {
    encryption: Option<Arc<ArcSwap<Encrypting>>>,
    login: Option<Arc<dyn CredentialSource>>,
}

#[derive(Debug)]
struct Encrypting {
    connector: Connector,
    terms: ClientTerms,
    /// The settings that the connector was built from.
    made_of: LinkEncryption,
    /// A hash of the store files' contents.
    files: u64,
}

/// Encrypts each new connection with the current certificates.
#[derive(Debug)]
struct CurrentEncryption(Arc<ArcSwap<Encrypting>>);

impl Encryption for CurrentEncryption {
    fn connect(&self, host: &str, stream: Stream) -> io::Result<Box<dyn Encrypted>> {
        self.0.load().connector.connect(host, stream)
    }
}

impl LinkSecurity {
    pub(super) fn new(runtime: &Runtime, wanted: &NodeLink) -> Result<Self, TlsError> {
        let encryption =
            wanted.encryption.as_ref().map(|it| Encrypting::new(runtime, it)).transpose()?;
        let login = wanted.login.clone().map(headwater_oauth::credential_source);
        Ok(Self { encryption: encryption.map(|it| Arc::new(ArcSwap::from_pointee(it))), login })
    }

    /// The security settings in the form that a connection on this core needs.
    #[must_use]
    pub fn security(&self) -> Security {
        let encryption = self
            .encryption
            .clone()
            .map(|encrypting| Rc::new(CurrentEncryption(encrypting)) as Rc<dyn Encryption>);
        Security { encryption, login: self.login.clone() }
    }

    /// The current TLS client settings, if TLS is used.
    pub(super) fn terms(&self) -> Option<ClientTerms> {
        self.encryption.as_ref().map(|current| current.load().terms.clone())
    }

    /// Whether the TLS settings in `wanted`, or the files that they name, differ from those in use
    /// for connections to other nodes.
    pub(super) fn is_outdated(&self, runtime: &Runtime, wanted: &NodeLink) -> bool {
        let (Some(current), Some(wanted)) = (&self.encryption, &wanted.encryption) else {
            return false;
        };
        let encrypting = current.load();
        encrypting.made_of != *wanted || encrypting.files != files(runtime, wanted)
    }

    /// Replaces the TLS certificates for connections to other nodes with those of `next`.
    pub(super) fn replace(&self, next: &Self) {
        if let (Some(current), Some(next)) = (&self.encryption, &next.encryption) {
            current.store(next.load_full());
        }
    }
}

impl Encrypting {
    fn new(runtime: &Runtime, wanted: &LinkEncryption) -> Result<Self, TlsError> {
        // Hash the key store and trust store files before loading them, so that the next renewal
        // check detects a change made in between.
        let files = files(runtime, wanted);
        let read = |path: &Path| runtime.read_file(path, MAX_STORE_BYTES);
        let identity = wanted.key_store.as_ref().map(|store| Identity::load(store, &read));
        let terms = ClientTerms {
            authorities: Authorities::load(wanted.trust_store.as_ref(), &read)
                .map_err(TlsError::InterNode)?,
            identity: identity.transpose().map_err(TlsError::InterNode)?,
            protocols: Protocols::new(&wanted.versions, &wanted.cipher_suites)
                .map_err(TlsError::InterNode)?,
            checks_names: wanted.checks_names,
        };
        Ok(Self {
            connector: Connector::new(runtime, &terms),
            terms,
            made_of: wanted.clone(),
            files,
        })
    }
}

fn files(runtime: &Runtime, encryption: &LinkEncryption) -> u64 {
    contents(runtime, [encryption.key_store.as_ref(), encryption.trust_store.as_ref()])
}
