//! Client access to the broker's SASL and TLS listeners, with valid handshake messages for each.

use std::io::Write as _;
use std::net::TcpStream;
use std::sync::Arc;

use headwater_protocol::ApiKey;
use headwater_protocol::messages::sasl_authenticate_request::SaslAuthenticateRequest;
use headwater_protocol::messages::sasl_authenticate_response::SaslAuthenticateResponse;
use headwater_protocol::messages::sasl_handshake_request::SaslHandshakeRequest;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned};

use super::Secured;
use crate::wire;

/// The SASL/PLAIN credentials of the test's legitimate client. The broker under test must have this
/// user configured, and needs no other.
pub const PASSWORD: &[u8] = b"\0healthy\0healthy-secret";

pub type Encrypted = StreamOwned<ClientConnection, TcpStream>;

pub struct Ports<'a> {
    pub sasl: &'a str,
    pub tls: &'a str,
    config: Arc<ClientConfig>,
}

pub fn text(error: impl ToString) -> String {
    error.to_string()
}

/// A SaslHandshake request frame.
pub fn handshake(version: i16, mechanism: &str) -> Vec<u8> {
    let request = SaslHandshakeRequest { mechanism: mechanism.to_owned() };
    wire::frame(ApiKey::SaslHandshake, version, 1, &request).expect("it can be written")
}

/// A SaslAuthenticate request frame.
pub fn authenticate(auth_bytes: Vec<u8>) -> Vec<u8> {
    wire::frame(ApiKey::SaslAuthenticate, 2, 1, &SaslAuthenticateRequest { auth_bytes })
        .expect("it can be written")
}

impl<'a> Ports<'a> {
    pub fn new(secured: &'a Secured) -> Result<Self, String> {
        let mut roots = RootCertStore::empty();
        roots
            .add(CertificateDer::from_pem_file(&secured.authority).map_err(text)?)
            .map_err(text)?;
        #[expect(deprecated, reason = "the workspace has one provider, and any will do")]
        let config =
            Arc::new(ClientConfig::builder().with_root_certificates(roots).with_no_client_auth());
        Ok(Self { sasl: &secured.sasl, tls: &secured.tls, config })
    }

    fn session(&self) -> Result<ClientConnection, String> {
        ClientConnection::new(
            Arc::clone(&self.config),
            ServerName::try_from("localhost").map_err(text)?,
        )
        .map_err(text)
    }

    /// A valid TLS ClientHello.
    pub fn hello(&self) -> Result<Vec<u8>, String> {
        let mut bytes = Vec::new();
        self.session()?.write_tls(&mut bytes).map_err(text)?;
        Ok(bytes)
    }

    pub fn encrypted(&self) -> Result<Encrypted, String> {
        Ok(StreamOwned::new(self.session()?, wire::connect(self.tls)?))
    }

    pub fn logged_in(&self) -> Result<Encrypted, String> {
        let mut stream = self.encrypted()?;
        stream
            .write_all(&handshake(1, "PLAIN"))
            .and_then(|()| wire::receive(&mut stream))
            .map_err(text)?;
        let request = SaslAuthenticateRequest { auth_bytes: PASSWORD.to_vec() };
        let answer: SaslAuthenticateResponse =
            wire::call(&mut stream, ApiKey::SaslAuthenticate, 2, &request)?;
        if answer.error_code == 0 {
            Ok(stream)
        } else {
            Err(format!("a good login failed: {answer:?}"))
        }
    }
}
