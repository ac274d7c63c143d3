//! TLS for connections, by rustls.
//!
//! An [`Acceptor`] has a listener's certificate and key; [`Acceptor::accept`] makes an encrypted
//! transport of a socket. A [`Connector`] does so for connections to servers that it trusts. The
//! handshake happens as the connection reads and writes.
//!
//! Invariants
//! - Bytes accepted for writing are either on the socket or tracked as pending: see
//!   [`Encrypted::try_write`].
//! - No peer data reaches the caller before the handshake completes, and rustls buffers at most 64
//!   KiB of it.
//! - A peer that has a name has proved possession of the key of a trusted certificate with that
//!   name.
//! - So has every server, and its certificate matches the requested host name unless the client
//!   disables that check.
//! - No error has a part of a key in it.
//!
//! Out of scope for this crate: listeners, requests and file access.

mod cause;
mod certificate;
mod client;
mod der;
mod error;
mod export;
mod handshake;
mod identity;
mod protocols;
mod signatures;
mod store;
mod stream;
mod trust;

use std::fmt;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use headwater_link::Encrypted;
use headwater_runtime::{Runtime, Stream};
use rustls::ServerConfig;
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::{self, PemObject as _};
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::{NoServerSessionStorage, ServerConnection, WebPkiClientVerifier};
use rustls::time_provider::{DefaultTimeProvider, TimeProvider};

use stream::TlsStream;
use trust::ClientVerifier;

pub use client::{ClientTerms, Connector};
pub use error::{HandshakeError, Unusable};
pub use export::{key_store_as_pem, trust_store_as_pem};
pub use handshake::try_handshake;
pub use identity::{Identity, Names, Validity};
pub use protocols::Protocols;
pub use trust::Authorities;

/// Reads a file; it need not read more than [`MAX_STORE_BYTES`].
pub type ReadFile<'a> = &'a dyn Fn(&Path) -> io::Result<Vec<u8>>;

/// The maximum size of a key store or trust store.
pub const MAX_STORE_BYTES: u64 = 4 << 20;

fn contents(path: &str, read: ReadFile<'_>) -> Result<Vec<u8>, Unusable> {
    read(Path::new(path)).map_err(|cause| Unusable::Read { path: path.to_owned(), cause })
}

/// The verifier of client certificates.
pub struct Clients(Arc<ClientVerifier>);

impl Clients {
    /// Accepts clients that this trust store verifies. With `are_required`, a client without a
    /// certificate is rejected.
    #[must_use]
    pub fn new(authorities: &Authorities, are_required: bool) -> Self {
        Self(Arc::new(ClientVerifier::new(authorities, are_required)))
    }
}

#[derive(Clone)]
pub struct Acceptor(Arc<ServerConfig>);

impl fmt::Debug for Acceptor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Acceptor")
    }
}

impl Acceptor {
    /// Creates a TLS acceptor that presents the certificate in `identity`. If `clients` is `None`,
    /// it requests no client certificate.
    #[must_use]
    pub fn new(
        runtime: &Runtime,
        identity: &Identity,
        protocols: &Protocols,
        clients: Option<Clients>,
    ) -> Self {
        Self::with_clock(Arc::new(Clock(runtime.clone())), identity, protocols, clients)
    }

    /// The rustls configuration for a server on another executor, such as the services' HTTPS. It
    /// uses the system's clock.
    #[must_use]
    pub fn rustls_config(identity: &Identity, protocols: &Protocols) -> Arc<ServerConfig> {
        Self::with_clock(Arc::new(DefaultTimeProvider), identity, protocols, None).0
    }

    fn with_clock(
        clock: Arc<dyn TimeProvider>,
        identity: &Identity,
        protocols: &Protocols,
        clients: Option<Clients>,
    ) -> Self {
        let verifies_clients = clients.is_some();
        let verifier = match clients {
            None => WebPkiClientVerifier::no_client_auth(),
            Some(Clients(verifier)) => verifier,
        };
        let mut config = ServerConfig::builder_with_details(Arc::clone(&protocols.provider), clock)
            .with_protocol_versions(&protocols.versions)
            .expect("there is a version, and every version has its cipher suites")
            .with_client_cert_verifier(verifier)
            .with_cert_resolver(Arc::new(identity.clone()));
        if verifies_clients {
            // Disable session resumption when client certificates are verified: rustls does not
            // revalidate the certificate of a resumed session, and resumptions can be chained
            // indefinitely.
            config.session_storage = Arc::new(NoServerSessionStorage {});
        }
        Self(Arc::new(config))
    }

    /// Wraps an accepted socket in a server-side TLS session.
    ///
    /// # Errors
    /// None that a peer could cause.
    pub fn accept(&self, stream: Stream) -> io::Result<Box<dyn Encrypted>> {
        let connection = ServerConnection::new(Arc::clone(&self.0)).map_err(io::Error::other)?;
        Ok(Box::new(TlsStream::new(stream, connection.into(), cause::server_message)))
    }
}

/// Provides rustls with the runtime's wall clock, for certificate expiry.
struct Clock(Runtime);

impl fmt::Debug for Clock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Clock")
    }
}

impl TimeProvider for Clock {
    fn current_time(&self) -> Option<UnixTime> {
        let since_1970 = u64::try_from(self.0.wall_clock_ms()).ok()?;
        Some(UnixTime::since_unix_epoch(Duration::from_millis(since_1970)))
    }
}

fn certificates(pem: &[u8]) -> Result<Vec<CertificateDer<'static>>, Unusable> {
    let read: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&in_lines(pem)).collect();
    let certificates = read.map_err(|error| match error {
        // These errors hold the malformed line, which can include a private key from the same PEM
        // text.
        pem::Error::IllegalSectionStart { .. } | pem::Error::MissingSectionEnd { .. } => {
            Unusable::PemBoundary
        }
        other => Unusable::CertificatePem(other),
    })?;
    if certificates.is_empty() {
        return Err(Unusable::NoCertificate);
    }
    Ok(certificates)
}

#[expect(
    deprecated,
    reason = "it lacks the exchange of keys that quantum computers do not break; so do clients on \
              Java 17"
)]
fn provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

/// Puts PEM boundaries on their own lines, because a `.properties` file may have the whole text on
/// one line.
fn in_lines(pem: &[u8]) -> Vec<u8> {
    let text = String::from_utf8_lossy(pem);
    let mut lines = String::with_capacity(text.len() + 64);
    for (index, part) in text.split("-----").enumerate() {
        // After splitting at `-----`, the odd parts are the PEM BEGIN and END labels; put each on
        // its own line.
        if index % 2 == 1 {
            lines.extend(["\n-----", part, "-----\n"]);
        } else {
            part.split_whitespace().for_each(|word| lines.extend([word, "\n"]));
        }
    }
    lines.into_bytes()
}
