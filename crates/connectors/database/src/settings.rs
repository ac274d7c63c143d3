//! Where a database is, and how to authenticate to it.

use std::borrow::Cow;
use std::fmt;
use std::io::{self, Read as _};
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::time::Duration;

use headwater_connector_api::TaskEpoch;
use headwater_connector_api::network::{PUBLIC_ADDRESS, is_public};
use headwater_connector_api::silence::SILENCE_LIMIT;
use headwater_tls::MAX_STORE_BYTES;

use crate::{Dialect, Error, ErrorKind, Result};

/// An idle connection is probed after this time, so that a vanished server becomes an error.
pub(crate) const KEEPALIVE: Duration = Duration::from_secs(30);

/// A database that can be connected to. Its `Display` has no credentials.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Database {
    /// PostgreSQL.
    Postgres(ServerSettings),
    /// MySQL or MariaDB.
    MySql(ServerSettings),
    /// The resolved path of a SQLite file.
    Sqlite(PathBuf),
}

impl Database {
    /// The SQL dialect of this database.
    #[must_use]
    pub fn dialect(&self) -> Dialect {
        match self {
            Self::Postgres(_) => Dialect::Postgres,
            Self::MySql(_) => Dialect::MySql,
            Self::Sqlite(_) => Dialect::Sqlite,
        }
    }

    /// Uses these credentials where the URL has none, as JDBC drivers do.
    #[must_use]
    pub fn or_credentials(mut self, user: Option<&str>, password: Option<&str>) -> Self {
        if let Self::Postgres(server) | Self::MySql(server) = &mut self {
            if server.user.is_empty() {
                user.unwrap_or_default().clone_into(&mut server.user);
            }
            server.password = server.password.take().or(password.map(Password::new));
        }
        self
    }
}

impl fmt::Display for Database {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Postgres(server) | Self::MySql(server) => {
                let addresses: Vec<String> =
                    server.addresses.iter().map(Address::to_string).collect();
                write!(f, "{}/{}", addresses.join(","), server.database)
            }
            Self::Sqlite(path) => write!(f, "{}", path.display()),
        }
    }
}

/// A PostgreSQL or MySQL server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServerSettings {
    /// The server addresses, in the order in which they are tried.
    pub addresses: Vec<Address>,
    /// Whether read-only servers among the addresses are skipped.
    pub primary_only: bool,
    /// The database; if empty, the server's default.
    pub database: String,
    /// The database user's name.
    pub user: String,
    /// The user's password.
    pub password: Option<Password>,
    /// The connection's TLS settings.
    pub tls: TlsSettings,
    /// The limit for connecting to one address, with TLS and authentication.
    pub connect_timeout: Duration,
    /// How long a connection may be silent while the server is not working for it.
    pub silence_limit: Duration,
    /// The task and the epoch with which each session is marked. [`Self::take_over`] sets it.
    pub epoch: Option<TaskEpoch>,
    /// PostgreSQL's `application_name`, to which [`Self::session_name`] adds the epoch.
    pub application_name: String,
    /// PostgreSQL's `search_path`.
    pub search_path: Option<String>,
    /// PostgreSQL's startup parameter `options`.
    pub options: Option<String>,
    /// Whether the URL asks to read MySQL's zero dates as NULL.
    pub nulls_zero_dates: bool,
}

impl Default for ServerSettings {
    fn default() -> Self {
        Self {
            addresses: Vec::new(),
            primary_only: false,
            database: String::new(),
            user: String::new(),
            password: None,
            tls: TlsSettings::default(),
            connect_timeout: Duration::from_secs(30),
            silence_limit: SILENCE_LIMIT,
            epoch: None,
            application_name: "headwater".to_owned(),
            search_path: None,
            options: None,
            nulls_zero_dates: false,
        }
    }
}

impl ServerSettings {
    /// Tries `connect` on each configured database address in turn, with a timeout. Returns the
    /// first connection, or the last error.
    pub(crate) async fn try_addresses<'a, T, F>(
        &'a self,
        connect: impl Fn(&'a Address) -> F,
    ) -> Result<T>
    where
        F: Future<Output = Result<T>>,
    {
        let mut last = Error::fatal("no database host is configured");
        for address in &self.addresses {
            let error = match tokio::time::timeout(self.connect_timeout, connect(address)).await {
                Ok(Ok(connected)) => return Ok(connected),
                Ok(Err(error)) => error,
                Err(_) => Error::outage(format!(
                    "no response within {} s",
                    self.connect_timeout.as_secs()
                )),
            };
            last = error.context(format_args!("cannot connect to {address}"));
        }
        Err(last)
    }
}

/// A host and a TCP port.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Address {
    /// A name, or an IP address without brackets.
    pub host: String,
    /// The database server's TCP port.
    pub port: u16,
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { host, port } = self;
        if host.contains(':') { write!(f, "[{host}]:{port}") } else { write!(f, "{host}:{port}") }
    }
}

/// A password, hidden from `Debug`.
#[derive(Clone, PartialEq, Eq)]
pub struct Password(String);

impl Password {
    /// Wraps a text as a password.
    pub fn new(text: impl Into<String>) -> Self {
        Self(text.into())
    }

    /// Returns the password in plain text. Use it only to authenticate.
    #[must_use]
    pub fn expose(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for Password {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("[hidden]")
    }
}

/// Encryption of a connection. The files are read for each connection, so they can be rotated.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TlsSettings {
    /// Whether TLS is required, and how the server's certificate is verified.
    pub mode: TlsMode,
    /// Whether the user has chosen the mode. Otherwise it applies only in private networks.
    pub is_chosen: bool,
    /// Trusted CA certificates in PEM, JKS or PKCS12; by default the public CAs.
    pub root_certificates: Option<PathBuf>,
    /// The password of `root_certificates`, if that is a JKS or PKCS12 store.
    pub root_password: Option<Password>,
    /// The path of the client certificate in PEM format. For MySQL it may instead be a key store,
    /// in which case `key` is not set.
    pub certificate: Option<PathBuf>,
    /// The file with the client's private key, in PEM format. For PostgreSQL it can also be
    /// DER-encoded PKCS #8, or PKCS #12 if `certificate` is not set.
    pub key: Option<PathBuf>,
    /// The password of the key.
    pub key_password: Option<Password>,
}

impl TlsSettings {
    /// The settings for a connection to one of these addresses.
    pub(crate) fn for_addresses(&self, addresses: &[IpAddr]) -> Cow<'_, Self> {
        if self.is_chosen || !addresses.iter().copied().any(is_public) {
            return Cow::Borrowed(self);
        }
        Cow::Owned(Self { mode: TlsMode::VerifyFull, ..self.clone() })
    }

    /// Adds the remedies to a failure of TLS that only a public address has required.
    pub(crate) fn explain(&self, error: Error, remedies: &str) -> Error {
        if self.is_chosen || self.mode != TlsMode::VerifyFull || error.kind() != ErrorKind::Fatal {
            return error;
        }
        Error::fatal(format!("{error}; {PUBLIC_ADDRESS}. {remedies}")).with_source(error)
    }

    /// The contents of `root_certificates` as PEM.
    pub(crate) fn trusted_certificates(&self, path: &Path) -> Result<Vec<u8>> {
        const DER_SEQUENCE: u8 = 0x30;
        let store = read_tls_file(path)?;
        match headwater_tls::trust_store_as_pem(
            &store,
            self.root_password.as_ref().map(Password::expose),
        ) {
            Ok(pem) => Ok(pem.into()),
            // Pass a single DER certificate through unchanged, because the MySQL driver can read
            // it.
            Err(_) if self.root_password.is_none() && store.first() == Some(&DER_SEQUENCE) => {
                Ok(store)
            }
            Err(why) => Err(Error::fatal_from(why).context(path.display())),
        }
    }

    /// Whether the server's certificate is verified. As in libpq, the mode `require` verifies it
    /// too if a CA is configured.
    pub(crate) fn verifies_certificate(&self) -> bool {
        self.mode >= TlsMode::VerifyCa
            || (self.mode == TlsMode::Require && self.root_certificates.is_some())
    }
}

/// PostgreSQL's `sslmode` and MySQL's `sslMode`, from the weakest up.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum TlsMode {
    /// Connects to the database without TLS (`sslmode=disable`).
    Disable,
    /// TLS if the server offers it.
    #[default]
    Prefer,
    /// TLS with any certificate.
    Require,
    /// TLS with a certificate of a trusted CA.
    VerifyCa,
    /// TLS with a certificate that a trusted CA has signed and that matches the host name.
    VerifyFull,
}

impl FromStr for TlsMode {
    type Err = Error;

    fn from_str(name: &str) -> Result<Self> {
        Ok(match name.to_ascii_lowercase().replace('_', "-").as_str() {
            "disable" | "disabled" => Self::Disable,
            "allow" | "prefer" | "preferred" => Self::Prefer,
            "require" | "required" | "trust" => Self::Require,
            "verify-ca" => Self::VerifyCa,
            "verify-full" | "verify-identity" => Self::VerifyFull,
            _ => {
                return Err(Error::fatal(
                    "sslmode must be disable, prefer, require, verify-ca or verify-full",
                ));
            }
        })
    }
}

pub(crate) fn read_limited(path: &Path) -> io::Result<Vec<u8>> {
    let mut contents = Vec::new();
    std::fs::File::open(path)?.take(MAX_STORE_BYTES).read_to_end(&mut contents)?;
    Ok(contents)
}

/// The contents of a file of certificates or keys.
pub(crate) fn read_tls_file(path: &Path) -> Result<Vec<u8>> {
    read_limited(path).map_err(|error| {
        Error::fatal(format!("cannot read {}: {error}", path.display())).with_source(error)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mode(url: &str, addresses: &str) -> TlsMode {
        let Ok(Database::Postgres(server) | Database::MySql(server)) =
            Database::parse(url, &|path| Ok(path.to_owned()))
        else {
            panic!("{url} is invalid");
        };
        let addresses = Vec::from_iter(addresses.split(' ').map(|it| it.parse().expect(it)));
        server.tls.for_addresses(&addresses).mode
    }

    #[test]
    fn a_public_address_needs_a_verified_certificate_unless_a_mode_is_chosen() {
        for (url, addresses, expected) in [
            ("postgresql://db/shop", "127.0.0.1 172.18.0.2", TlsMode::Prefer),
            ("postgresql://db/shop", "203.0.113.1", TlsMode::VerifyFull),
            ("postgresql://db/shop?sslrootcert=ca.pem", "203.0.113.1", TlsMode::VerifyFull),
            ("mysql://db/shop", "10.0.0.1 2001:db8::1", TlsMode::VerifyFull),
            ("postgresql://db/shop?sslmode=prefer", "203.0.113.1", TlsMode::Prefer),
            ("mysql://db/shop?useSSL=false", "203.0.113.1", TlsMode::Disable),
            ("mysql://db/shop?trustServerCertificate=true", "203.0.113.1", TlsMode::Prefer),
        ] {
            assert_eq!(mode(url, addresses), expected, "{url} at {addresses}");
        }
    }
}
