//! PostgreSQL's SSLRequest and the handshake after it.

use std::path::Path;
use std::sync::Arc;

use base64::Engine as _;
use headwater_tls::{Authorities, ClientTerms, Connector, Identity, Protocols, Unusable};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::client::danger::{
    HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier,
};
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use tokio_rustls::rustls::{self, ClientConfig, DigitallySignedStruct, SignatureScheme};

use super::Stream;
use crate::settings::{read_limited, read_tls_file};
use crate::{Error, Password, Result, TlsMode, TlsSettings};

/// PostgreSQL's SSLRequest message: the length 8 and the request code 80877103.
const SSL_REQUEST: [u8; 8] = [0, 0, 0, 8, 4, 210, 22, 47];

pub(super) async fn negotiate(
    mut socket: TcpStream,
    host: &str,
    settings: &TlsSettings,
) -> Result<Stream> {
    if settings.mode == TlsMode::Disable {
        return Ok(Box::new(socket));
    }
    socket.write_all(&SSL_REQUEST).await?;
    // Read exactly one response byte, so that plaintext received before the TLS handshake cannot be
    // mistaken for encrypted data.
    match socket.read_u8().await? {
        b'S' => {}
        b'N' if settings.mode == TlsMode::Prefer => return Ok(Box::new(socket)),
        b'N' => return Err(Error::fatal("the server does not offer TLS, which sslmode requires")),
        b'E' => return Err(Error::outage("the server cannot accept a connection now")),
        _ => return Err(Error::fatal("the server does not speak PostgreSQL's protocol")),
    }
    let name = ServerName::try_from(host.to_owned())
        .map_err(|_| Error::fatal("the host is not a valid name for TLS"))?;
    let connector = TlsConnector::from(Arc::new(client_config(settings)?));
    Ok(Box::new(connector.connect(name, socket).await?))
}

fn client_config(settings: &TlsSettings) -> Result<ClientConfig> {
    let verifies = settings.verifies_certificate();
    let authorities = match &settings.root_certificates {
        Some(path) => Authorities::pem(&settings.trusted_certificates(path)?)
            .map_err(|why| unusable(path, why))?,
        None => {
            let read = |path: &Path| if verifies { read_limited(path) } else { Ok(Vec::new()) };
            Authorities::load(None, &read).map_err(Error::fatal_from)?
        }
    };
    let terms = ClientTerms {
        authorities,
        identity: identity(settings)?,
        protocols: Protocols::new(&[], &[]).expect("the default versions and cipher suites exist"),
        checks_names: settings.mode == TlsMode::VerifyFull,
    };
    let mut config = Arc::unwrap_or_clone(Connector::rustls_config(&terms));
    if !verifies {
        let schemes =
            config.crypto_provider().signature_verification_algorithms.supported_schemes();
        config.dangerous().set_certificate_verifier(Arc::new(AnyCertificate(schemes)));
    }
    Ok(config)
}

fn identity(settings: &TlsSettings) -> Result<Option<Identity>> {
    let Some(key_path) = settings.key.as_ref().or(settings.certificate.as_ref()) else {
        return Ok(None);
    };
    let key = read_tls_file(key_path)?;
    let password = settings.key_password.as_ref().map(Password::expose);
    let is_pem = key.windows(10).any(|window| window == b"-----BEGIN");
    let identity = match &settings.certificate {
        Some(chain) if is_pem => Identity::pem(&read_tls_file(chain)?, &key, password),
        // Convert a DER private key, the format that PostgreSQL's JDBC driver requires, to PEM.
        Some(chain) => {
            let label = if password.is_some() { "ENCRYPTED PRIVATE KEY" } else { "PRIVATE KEY" };
            let body = base64::engine::general_purpose::STANDARD.encode(&key);
            let pem = format!("-----BEGIN {label}-----\n{body}\n-----END {label}-----\n");
            Identity::pem(&read_tls_file(chain)?, pem.as_bytes(), password)
        }
        None if is_pem => Identity::pem(&key, &key, password),
        None => Identity::java(&key, password.unwrap_or_default(), None),
    };
    identity.map(Some).map_err(|why| unusable(key_path, why))
}

fn unusable(path: &Path, why: Unusable) -> Error {
    Error::fatal_from(why).context(path.display())
}

/// Accepts any certificate, for the modes `prefer` and `require`, which encrypt without
/// authenticating the server.
#[derive(Debug)]
struct AnyCertificate(Vec<SignatureScheme>);

type Verified<T> = std::result::Result<T, rustls::Error>;

impl ServerCertVerifier for AnyCertificate {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Verified<ServerCertVerified> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Verified<HandshakeSignatureValid> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Verified<HandshakeSignatureValid> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.clone()
    }
}
