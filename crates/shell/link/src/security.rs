//! Encryption and authentication settings of a connection.

use std::fmt;
use std::io;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;

use headwater_login::Credentials;
use headwater_runtime::{Runtime, Stream};

use crate::error::Result;
use crate::kerberos::{GssapiExchange, KerberosTickets};
use crate::transport::Encrypted;

/// Encrypts connections that this process opens.
pub trait Encryption: fmt::Debug {
    /// Starts TLS on a socket. `host` is the expected server name.
    ///
    /// # Errors
    /// If `host` is not a valid server name.
    fn connect(&self, host: &str, stream: Stream) -> io::Result<Box<dyn Encrypted>>;
}

/// The credentials for one authentication.
#[derive(Debug)]
pub enum ConnectionCredentials {
    /// A password or a token.
    BuiltIn(Credentials),
    /// A Kerberos ticket for one host, with an authenticator that can be used once.
    Gssapi(GssapiExchange),
}

impl From<Credentials> for ConnectionCredentials {
    fn from(credentials: Credentials) -> Self {
        Self::BuiltIn(credentials)
    }
}

/// Credentials that may have to be fetched. The future applies its own timeout.
pub type PendingCredentials = Pin<Box<dyn Future<Output = Result<ConnectionCredentials>>>>;

/// Provides SASL credentials: a fixed password, or a token or ticket that is refreshed periodically.
pub trait CredentialSource: fmt::Debug + Send + Sync {
    /// The credentials for an authentication at `host` that starts now.
    fn credentials(self: Arc<Self>, runtime: &Runtime, host: &str) -> PendingCredentials;
}

impl CredentialSource for Credentials {
    fn credentials(self: Arc<Self>, _: &Runtime, _: &str) -> PendingCredentials {
        Box::pin(std::future::ready(Ok(Self::clone(&self).into())))
    }
}

impl CredentialSource for KerberosTickets {
    fn credentials(self: Arc<Self>, runtime: &Runtime, host: &str) -> PendingCredentials {
        let exchange = self.begin(runtime.clone(), host.to_owned());
        Box::pin(async move { exchange.await.map(ConnectionCredentials::Gssapi) })
    }
}

/// `security.protocol`: `SSL` sets `encryption`, `SASL_PLAINTEXT` sets `login`, and `SASL_SSL` sets
/// both.
#[derive(Clone, Debug, Default)]
pub struct Security {
    /// The TLS connector.
    pub encryption: Option<Rc<dyn Encryption>>,
    /// The source of SASL credentials.
    pub login: Option<Arc<dyn CredentialSource>>,
}
