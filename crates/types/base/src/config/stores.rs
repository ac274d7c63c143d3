//! Where certificates and keys are: `ssl.keystore.*` and `ssl.truststore.*`, by the rules of
//! `org.apache.kafka.common.security.ssl.DefaultSslEngineFactory`, for nodes and clients.

use std::fmt;

use super::value::ConfigError;

/// A key store or a trust store.
#[derive(Clone, PartialEq, Eq)]
pub enum Store {
    /// A key store or trust store that is read from a PEM file.
    PemFile {
        /// The path of the PEM file.
        path: String,
        /// `ssl.key.password`.
        key_password: Option<String>,
    },
    /// Inline PEM text.
    PemTexts {
        /// The certificates in PEM format.
        certificates: String,
        /// The private key; empty in a trust store.
        key: String,
        /// `ssl.key.password`.
        key_password: Option<String>,
    },
    /// A JKS or PKCS12 file. As in Java, the format is detected regardless of the configured type.
    Java {
        /// The path of the JKS or PKCS12 file.
        path: String,
        /// The store password. Without it, a trust store's integrity is not checked.
        password: Option<String>,
        /// `ssl.key.password`, if it differs from the store password.
        key_password: Option<String>,
    },
}

impl Store {
    /// The path, if the store is a file.
    #[must_use]
    pub fn path(&self) -> Option<&str> {
        match self {
            Self::PemFile { path, .. } | Self::Java { path, .. } => Some(path),
            Self::PemTexts { .. } => None,
        }
    }
}

/// Prints the store's path or setting name, never a secret.
impl fmt::Display for Store {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::PemFile { path, .. } | Self::Java { path, .. } => f.write_str(path),
            Self::PemTexts { key, .. } if key.is_empty() => {
                f.write_str("ssl.truststore.certificates")
            }
            Self::PemTexts { .. } => f.write_str("ssl.keystore.key"),
        }
    }
}

impl fmt::Debug for Store {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Store({self})")
    }
}

/// A callback that looks up a setting by name and returns its value, if it is set.
type Texts<'a> = &'a dyn Fn(&str) -> Option<String>;

fn refused<T>(why: &str) -> Result<T, ConfigError> {
    Err(ConfigError(why.to_owned()))
}

/// Whether `ssl.keystore.type` or `ssl.truststore.type` (selected by `kind`) is PEM. Fails for
/// types other than JKS, PKCS12 and PEM.
fn is_pem(texts: Texts<'_>, kind: &str) -> Result<bool, ConfigError> {
    let key = format!("ssl.{kind}.type");
    let format = texts(&key).unwrap_or_default();
    match format.to_ascii_uppercase().as_str() {
        "PEM" => Ok(true),
        "" | "JKS" | "PKCS12" => Ok(false),
        _ => Err(ConfigError(format!(
            "{key} is {format}, and only JKS, PKCS12 and PEM can be read in this build: `keytool \
             -importkeystore -srckeystore FILE -srcstoretype {format} -destkeystore NEW \
             -deststoretype PKCS12` makes a PKCS12 of it"
        ))),
    }
}

/// The configured key store, if any.
///
/// # Errors
/// If the settings conflict; most messages are Kafka's.
pub fn key_store(texts: Texts<'_>) -> Result<Option<Store>, ConfigError> {
    let set = |key: &str| texts(key).filter(|text| !text.is_empty());
    let (key, certificates) = (set("ssl.keystore.key"), set("ssl.keystore.certificate.chain"));
    let path = set("ssl.keystore.location");
    let password = texts("ssl.keystore.password");
    let key_password = set("ssl.key.password");

    if key.is_none() && certificates.is_none() && path.is_none() {
        if password.is_some_and(|it| !it.is_empty()) {
            return refused("SSL key store is not specified, but key store password is specified.");
        }
        return Ok(None);
    }

    let is_pem = is_pem(texts, "keystore")?;
    if is_pem && password.as_ref().is_some_and(|it| !it.is_empty()) {
        return refused(
            "SSL key store password cannot be specified with PEM format, only key password may be \
             specified.",
        );
    }

    match (key, certificates, path) {
        (Some(_), _, _) if !is_pem => refused(
            "SSL private key can be specified only for PEM, but key store type is another one: set \
             ssl.keystore.type=PEM",
        ),
        (Some(_), None, _) => {
            refused("SSL private key is specified, but certificate chain is not specified.")
        }
        (Some(_), _, Some(_)) => {
            refused("Both SSL key store location and separate private key are specified.")
        }
        (Some(key), Some(certificates), None) => {
            Ok(Some(Store::PemTexts { certificates, key, key_password }))
        }
        (None, Some(_), _) => {
            refused("SSL certificate chain is specified, but private key is not specified")
        }
        (None, None, path) => {
            let path = path.unwrap_or_default();
            match password {
                _ if is_pem => Ok(Some(Store::PemFile { path, key_password })),
                None => {
                    refused("SSL key store is specified, but key store password is not specified.")
                }
                password => Ok(Some(Store::Java { path, password, key_password })),
            }
        }
    }
}

/// The configured trust store, if any.
///
/// # Errors
/// If the settings conflict; most messages are Kafka's.
pub fn trust_store(texts: Texts<'_>) -> Result<Option<Store>, ConfigError> {
    let set = |key: &str| texts(key).filter(|text| !text.is_empty());
    let (certificates, path) = (set("ssl.truststore.certificates"), set("ssl.truststore.location"));
    let password = texts("ssl.truststore.password");
    let has_password = password.as_ref().is_some_and(|it| !it.is_empty());

    if certificates.is_none() && path.is_none() {
        if has_password {
            return refused(
                "SSL trust store is not specified, but trust store password is specified.",
            );
        }
        return Ok(None);
    }

    let is_pem = is_pem(texts, "truststore")?;
    if is_pem && has_password {
        return refused("SSL trust store password cannot be specified for PEM format.");
    }

    match (certificates, path) {
        (Some(_), _) if !is_pem => refused(
            "SSL trust store certs can be specified only for PEM, but trust store type is another \
             one: set ssl.truststore.type=PEM",
        ),
        (Some(_), Some(_)) => {
            refused("Both SSL trust store location and separate trust certificates are specified.")
        }
        (Some(certificates), None) => {
            Ok(Some(Store::PemTexts { certificates, key: String::new(), key_password: None }))
        }
        (None, path) => {
            let path = path.unwrap_or_default();
            let pem = Store::PemFile { path: path.clone(), key_password: None };
            Ok(Some(if is_pem { pem } else { Store::Java { path, password, key_password: None } }))
        }
    }
}
