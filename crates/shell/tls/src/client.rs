//! The TLS client: server verification and the client certificate.

use std::fmt;
use std::io::{self, Read, Write};
use std::sync::Arc;

use headwater_link::{Encrypted, Encryption};
use headwater_runtime::{Runtime, Stream};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{ClientConnection, Resumption};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::time_provider::{DefaultTimeProvider, TimeProvider};
use rustls::{ClientConfig, DigitallySignedStruct, Error, SignatureScheme, StreamOwned};

use crate::signatures::ALGORITHMS;
use crate::stream::TlsStream;
use crate::trust::{Role, check_name, tls13_signature, verify_signature};
use crate::{Authorities, Clock, Identity, Protocols, Validity, cause};

/// A client's validated TLS configuration.
#[derive(Clone, Debug)]
pub struct ClientTerms {
    /// The trust store for server certificates.
    pub authorities: Authorities,
    /// The client's certificate, if it has one.
    pub identity: Option<Identity>,
    /// The enabled TLS versions and cipher suites.
    pub protocols: Protocols,
    /// Whether to verify the server's host name.
    pub checks_names: bool,
}

/// Encrypts connections to servers.
#[derive(Clone)]
pub struct Connector {
    config: Arc<ClientConfig>,
    told: fn(&Error) -> String,
}

impl fmt::Debug for Connector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Connector")
    }
}

impl Connector {
    /// Creates a connector from a configuration.
    #[must_use]
    pub fn new(runtime: &Runtime, terms: &ClientTerms) -> Self {
        Self::with_clock(Arc::new(Clock(runtime.clone())), terms)
    }

    /// The rustls configuration for a client on another executor, such as the services' HTTPS. It
    /// uses the system's clock.
    #[must_use]
    pub fn rustls_config(terms: &ClientTerms) -> Arc<ClientConfig> {
        Self::with_clock(Arc::new(DefaultTimeProvider), terms).config
    }

    /// Encrypts a socket that blocks, for a command without a runtime. Returns when the handshake
    /// is done.
    ///
    /// # Errors
    /// Socket errors, and `InvalidData` with the cause if the handshake fails.
    pub fn connect_blocking<S: Read + Write>(
        terms: &ClientTerms,
        host: &str,
        mut socket: S,
    ) -> io::Result<impl Read + Write + use<S>> {
        Ok(StreamOwned::new(Self::shake_hands(terms, host, &mut socket)?, socket))
    }

    /// Returns the validity period of the earliest-expiring certificate that a server sends in its
    /// TLS handshake.
    ///
    /// # Errors
    /// As [`Self::connect_blocking`].
    pub fn server_validity(
        terms: &ClientTerms,
        host: &str,
        mut socket: impl Read + Write,
    ) -> io::Result<Option<Validity>> {
        let connection = Self::shake_hands(terms, host, &mut socket)?;
        Ok(Validity::first_to_expire(connection.peer_certificates().unwrap_or_default().iter()))
    }

    fn shake_hands(
        terms: &ClientTerms,
        host: &str,
        socket: &mut (impl Read + Write),
    ) -> io::Result<ClientConnection> {
        let connector = Self::with_clock(Arc::new(DefaultTimeProvider), terms);
        let mut connection = connector.begin(host)?;
        while connection.is_handshaking() {
            connection.complete_io(socket).map_err(|error| {
                match error.get_ref().and_then(|cause| cause.downcast_ref()) {
                    Some(cause) => {
                        io::Error::new(io::ErrorKind::InvalidData, (connector.told)(cause))
                    }
                    None => error,
                }
            })?;
        }
        Ok(connection)
    }

    pub(crate) fn begin(&self, host: &str) -> io::Result<ClientConnection> {
        let name = ServerName::try_from(host.to_owned()).map_err(|_| {
            io::Error::new(io::ErrorKind::InvalidInput, format!("{host} is no name of a host"))
        })?;
        ClientConnection::new(Arc::clone(&self.config), name).map_err(io::Error::other)
    }

    fn with_clock(clock: Arc<dyn TimeProvider>, terms: &ClientTerms) -> Self {
        let verifier = ServerVerifier {
            authorities: terms.authorities.clone(),
            checks_names: terms.checks_names,
        };
        let protocols = &terms.protocols;
        let config = ClientConfig::builder_with_details(Arc::clone(&protocols.provider), clock)
            .with_protocol_versions(&protocols.versions)
            .expect("there is a version, and every version has its cipher suites")
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier));
        let (mut config, told): (_, fn(&Error) -> String) = match &terms.identity {
            Some(identity) => (
                config.with_client_cert_resolver(Arc::new(identity.clone())),
                cause::client_message,
            ),
            None => (config.with_no_client_auth(), cause::client_message_without_certificate),
        };
        // Disable TLS session resumption, because a resumed session could outlive the server's
        // certificate.
        config.resumption = Resumption::disabled();
        Self { config: Arc::new(config), told }
    }
}

impl Encryption for Connector {
    fn connect(&self, host: &str, stream: Stream) -> io::Result<Box<dyn Encrypted>> {
        Ok(Box::new(TlsStream::new(stream, self.begin(host)?.into(), self.told)))
    }
}

/// Verifies server certificates.
#[derive(Debug)]
pub(crate) struct ServerVerifier {
    pub(crate) authorities: Authorities,
    pub(crate) checks_names: bool,
}

impl ServerCertVerifier for ServerVerifier {
    fn verify_server_cert(
        &self,
        shown: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        self.authorities.verify(shown, intermediates, now, Role::Server)?;
        if self.checks_names {
            check_name(shown, server_name)?;
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_signature(message, certificate, signed)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        tls13_signature(message, certificate, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        ALGORITHMS.supported_schemes()
    }
}

#[cfg(test)]
mod tests;
