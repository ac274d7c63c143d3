//! Errors of a node's startup and shutdown.

use std::io;
use std::time::Duration;

use headwater_log::LogError;
use headwater_storage::data::DataError;

use crate::faults::BadRule;
use crate::logins::JwksError;
use crate::logins::kerberos::KerberosError;
use crate::quorum::QuorumError;
use crate::tls::error::TlsError;

#[derive(Debug, thiserror::Error)]
pub enum NodeError {
    /// The node's data directories cannot be used.
    #[error(transparent)]
    Data(#[from] DataError),
    /// An address cannot be listened on.
    #[error("{0}: {reason}", reason = listen_failure(.1))]
    Listen(String, #[source] io::Error),
    /// A listener's certificate, private key, keytab or token verification keys cannot be used.
    #[error(transparent)]
    Certificate(CertificateError),
    /// The metadata cannot be loaded.
    #[error(transparent)]
    Quorum(#[from] QuorumError),
    /// The node found no active controller within `initial.broker.registration.timeout.ms`. Holds
    /// that timeout.
    #[error(
        "unable to register with the controller quorum: no active controller was found within {} \
         ms (initial.broker.registration.timeout.ms)",
        .0.as_millis()
    )]
    NoController(Duration),
    /// The controller rejected the broker's registration.
    #[error("the controller refused this broker: {0}")]
    Registration(String),
    /// An operation on a log or a log directory failed.
    #[error(transparent)]
    Log(LogError),
    /// `headwater.faults` is invalid.
    #[error(transparent)]
    Faults(BadRule),
    /// Another I/O operation failed.
    #[error("{0}: {1}")]
    Io(String, #[source] io::Error),
}

/// Why certificates or keys cannot be loaded at startup.
#[derive(Debug, thiserror::Error)]
pub enum CertificateError {
    #[error(transparent)]
    Tls(TlsError),
    #[error(transparent)]
    Jwks(JwksError),
    #[error(transparent)]
    Kerberos(KerberosError),
}

impl From<TlsError> for NodeError {
    fn from(error: TlsError) -> Self {
        Self::Certificate(CertificateError::Tls(error))
    }
}

impl From<JwksError> for NodeError {
    fn from(error: JwksError) -> Self {
        Self::Certificate(CertificateError::Jwks(error))
    }
}

impl From<KerberosError> for NodeError {
    fn from(error: KerberosError) -> Self {
        Self::Certificate(CertificateError::Kerberos(error))
    }
}

fn listen_failure(error: &io::Error) -> String {
    if error.kind() == io::ErrorKind::AddrInUse {
        "the port is taken by another process; stop it, or choose another port (port 0 lets the \
         system choose)"
            .to_owned()
    } else {
        format!("cannot listen: {error}")
    }
}
