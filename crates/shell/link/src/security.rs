//! What is asked of a connection before requests are made on it.

use std::fmt;
use std::io;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;

use headwater_login::Credentials;
use headwater_runtime::{Runtime, Stream};

use crate::error::Result;
use crate::transport::Encrypted;

/// Encrypts connections that this process opens.
pub trait Encryption: fmt::Debug {
    /// Begins to encrypt a socket to the host that was asked for by this name.
    ///
    /// # Errors
    /// A name that no certificate can have.
    fn connect(&self, host: &str, stream: Stream) -> io::Result<Box<dyn Encrypted>>;
}

/// Credentials that somebody may have to be asked for, within a time of its own.
pub type PendingCredentials = Pin<Box<dyn Future<Output = Result<Credentials>>>>;

/// Gives what a login shows. A password stays the same; a token is another one from time to time.
pub trait CredentialSource: fmt::Debug + Send + Sync {
    /// Those for a login that begins now.
    fn credentials(self: Arc<Self>, runtime: &Runtime) -> PendingCredentials;
}

impl CredentialSource for Credentials {
    fn credentials(self: Arc<Self>, _: &Runtime) -> PendingCredentials {
        Box::pin(std::future::ready(Ok(Self::clone(&self))))
    }
}

/// The kinds of `security.protocol`: `SSL` has an encryption, `SASL_PLAINTEXT` a login, `SASL_SSL` both.
#[derive(Clone, Debug, Default)]
pub struct Security {
    /// What encrypts the connection.
    pub encryption: Option<Rc<dyn Encryption>>,
    /// Who logs in.
    pub login: Option<Arc<dyn CredentialSource>>,
}
