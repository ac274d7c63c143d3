//! The certificates and private keys of a listener or a client.

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_base::config::hash_set_order;
use headwater_base::config::stores::Store;
use rustls::SignatureScheme;
use rustls::client::ResolvesClientCert;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use x509_parser::certificate::X509Certificate;
use x509_parser::prelude::FromDer as _;

use crate::certificate::Certificate;
use crate::der::{BIT_STRING, Element, INTEGER, OCTET_STRING, SEQUENCE, element};
use crate::trust::alternative_names;
use crate::{ReadFile, Unusable, certificates, contents, in_lines, provider, store};

/// Certificates with their keys. As in Java, the peer gets the first one whose signature scheme it
/// supports.
#[derive(Clone, Debug)]
pub struct Identity(Arc<CertifiedKeys>);

#[derive(Debug)]
struct CertifiedKeys(Vec<Arc<CertifiedKey>>);

impl Identity {
    /// Loads the configured key store. `read` reads a file.
    ///
    /// # Errors
    /// If the store cannot be read or has no usable key.
    pub fn load(store: &Store, read: ReadFile<'_>) -> Result<Self, Unusable> {
        let identity = match store {
            Store::PemFile { path, key_password } => {
                let pem = contents(path, read)?;
                Self::pem(&pem, &pem, key_password.as_deref())
            }
            Store::PemTexts { certificates, key, key_password } => {
                Self::pem(certificates.as_bytes(), key.as_bytes(), key_password.as_deref())
            }
            Store::Java { path, password, key_password } => {
                let password = password.as_deref().unwrap_or_default();
                Self::java(&contents(path, read)?, password, key_password.as_deref())
            }
        };
        identity.map_err(|error| error.at(&store.to_string()))
    }

    /// Reads a PEM certificate chain, leaf first, and its private key, which may be encrypted.
    ///
    /// # Errors
    /// If the chain or the key is unusable, or they do not match.
    pub fn pem(chain: &[u8], key: &[u8], key_password: Option<&str>) -> Result<Self, Unusable> {
        let pair = pair(certificates(chain)?, private_key(key, key_password)?)?;
        Ok(Self(Arc::new(CertifiedKeys(vec![Arc::new(pair)]))))
    }

    /// Reads the private keys and certificate chains of a JKS or PKCS12 store. The key password
    /// defaults to the store password.
    ///
    /// # Errors
    /// If the store is corrupt, a password is wrong, or a key is missing or unusable.
    pub fn java(
        store: &[u8],
        password: &str,
        key_password: Option<&str>,
    ) -> Result<Self, Unusable> {
        let mut entries =
            store::read(store, Some(password), Some(key_password.unwrap_or(password)))?.keys;
        // Order the key store entries as Java does, by the hash map iteration order of their
        // aliases.
        let names: Vec<String> = entries.iter().map(|entry| entry.alias.clone()).collect();
        let mut order: Vec<&str> = names.iter().map(String::as_str).collect();
        hash_set_order(&mut order);
        entries.sort_by_key(|entry| order.iter().position(|name| *name == entry.alias));
        let read = |entry: store::KeyEntry| {
            let key = PrivateKeyDer::Pkcs8(entry.key.into());
            let pair = pair(entry.certificates, key);
            pair.map(Arc::new).map_err(|error| error.at(&format!("entry {}", entry.alias)))
        };
        let pairs = entries.into_iter().map(read).collect::<Result<Vec<_>, _>>()?;
        if pairs.is_empty() {
            return Err(Unusable::NoKey);
        }
        Ok(Self(Arc::new(CertifiedKeys(pairs))))
    }
}

/// The names in a certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Names {
    /// The distinguished name of the certificate's subject.
    pub subject: String,
    /// The subject alternative names.
    pub alternative: BTreeSet<String>,
}

/// When a certificate is valid, in milliseconds since 1970.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Validity {
    /// The certificate's subject.
    pub subject: String,
    /// When the certificate becomes valid (X.509 `notBefore`), in milliseconds since 1970.
    pub from_ms: i64,
    /// When the certificate expires (X.509 `notAfter`), in milliseconds since 1970.
    pub until_ms: i64,
}

impl Validity {
    pub(crate) fn first_to_expire<'a>(
        certificates: impl Iterator<Item = &'a CertificateDer<'a>>,
    ) -> Option<Self> {
        let of = |der: &CertificateDer<'_>| {
            let (_, parsed) = X509Certificate::from_der(der).ok()?;
            Some(Self {
                subject: Certificate::read(der)?.name()?,
                from_ms: parsed.validity().not_before.timestamp().saturating_mul(1_000),
                until_ms: parsed.validity().not_after.timestamp().saturating_mul(1_000),
            })
        };
        certificates.filter_map(of).min_by_key(|validity| validity.until_ms)
    }
}

impl Identity {
    /// The validity of the first certificate to expire, among the leaf and CA certificates that are
    /// sent to peers.
    #[must_use]
    pub fn first_to_expire(&self) -> Option<Validity> {
        Validity::first_to_expire(self.0.0.iter().flat_map(|pair| &pair.cert))
    }

    /// The names in each leaf certificate.
    #[must_use]
    pub fn names(&self) -> Vec<Names> {
        let of = |pair: &Arc<CertifiedKey>| Names {
            subject: Certificate::read(&pair.cert[0]).and_then(|it| it.name()).unwrap_or_default(),
            alternative: alternative_names(&pair.cert[0]),
        };
        self.0.0.iter().map(of).collect()
    }
}

impl CertifiedKeys {
    /// The first key that supports one of the peer's `schemes`, which are in order of preference.
    fn for_schemes(&self, schemes: &[SignatureScheme]) -> Option<&Arc<CertifiedKey>> {
        let signs = |scheme: &SignatureScheme| {
            self.0.iter().find(|it| it.key.choose_scheme(&[*scheme]).is_some())
        };
        schemes.iter().find_map(signs)
    }
}

impl ResolvesServerCert for Identity {
    fn resolve(&self, client: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        self.0.for_schemes(client.signature_schemes()).cloned()
    }
}

impl ResolvesClientCert for Identity {
    fn resolve(
        &self,
        authorities: &[&[u8]],
        schemes: &[SignatureScheme],
    ) -> Option<Arc<CertifiedKey>> {
        // Prefer a certificate issued by one of the CAs that the server lists.
        let is_known = |it: &&Arc<CertifiedKey>| {
            let issuer = |certificate: &CertificateDer<'_>| {
                Certificate::read(certificate).map(|it| element(SEQUENCE, &[it.issuer]))
            };
            it.cert.iter().filter_map(issuer).any(|issuer| authorities.contains(&&issuer[..]))
        };
        let fits = |it: &&Arc<CertifiedKey>| it.key.choose_scheme(schemes).is_some();
        let meant = self.0.0.iter().filter(fits).find(is_known);
        meant.or_else(|| self.0.for_schemes(schemes)).cloned()
    }

    fn has_certs(&self) -> bool {
        true
    }
}

/// The private key in PEM.
pub(crate) fn private_key(
    pem: &[u8],
    password: Option<&str>,
) -> Result<PrivateKeyDer<'static>, Unusable> {
    const ENCRYPTED: &str = "BEGIN ENCRYPTED PRIVATE KEY";
    let pem = String::from_utf8_lossy(&in_lines(pem)).into_owned();
    if !pem.contains(ENCRYPTED) {
        return PrivateKeyDer::from_pem_slice(pem.as_bytes()).map_err(|_| Unusable::UnreadableKey);
    }
    let Some(password) = password else {
        return Err(Unusable::MissingKeyPassword);
    };
    // Relabel the `ENCRYPTED PRIVATE KEY` block as `PRIVATE KEY`, so that the PEM parser extracts
    // its bytes for decryption. The parser does not inspect the content.
    let plain = pem.replace("ENCRYPTED PRIVATE KEY", "PRIVATE KEY");
    let encrypted =
        PrivateKeyDer::from_pem_slice(plain.as_bytes()).map_err(|_| Unusable::UnreadableKey)?;
    store::decrypted_key(encrypted.secret_der(), password)
        .map(|key| PrivateKeyDer::Pkcs8(key.into()))
}

/// Pairs a certificate chain with its key. rustls would reject X.509 v1, which Java clients accept.
fn pair(
    certificates: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
) -> Result<CertifiedKey, Unusable> {
    let own = certificates.first().and_then(|it| Certificate::read(it));
    let own = own.ok_or(Unusable::InvalidLeafCertificate)?;
    let provider = provider();
    let load = |key| provider.key_provider.load_private_key(key);
    let completed = with_public_key(&key, own.public_key);
    let key = load(key).or_else(|error| {
        completed.map_or(Err(error), |key| load(PrivateKeyDer::Pkcs8(key.into())))
    });
    let key = key.map_err(Unusable::UnsupportedKey)?;
    if key.public_key().is_some_and(|public| *public != *own.public_key) {
        return Err(Unusable::KeyMismatch);
    }
    Ok(CertifiedKey::new(certificates, key))
}

/// Adds the certificate's public key to an ECDSA private key: Java omits it, but `ring` requires
/// it.
pub(crate) fn with_public_key(key: &PrivateKeyDer<'_>, public: &[u8]) -> Option<Vec<u8>> {
    const PUBLIC_KEY: u8 = 0xa1;
    let PrivateKeyDer::Pkcs8(pkcs8) = key else { return None };
    let mut info = Element::read(&mut pkcs8.secret_pkcs8_der(), SEQUENCE)?.content;
    let version = Element::read(&mut info, INTEGER)?;
    let algorithm = Element::read(&mut info, SEQUENCE)?;
    let mut private = Element::read(&mut info, OCTET_STRING)?.content;
    let mut private = Element::read(&mut private, SEQUENCE)?.content;
    let inner_version = Element::read(&mut private, INTEGER)?;
    let secret = Element::read(&mut private, OCTET_STRING)?;
    let mut public = Element::read(&mut &*public, SEQUENCE)?.content;
    Element::read(&mut public, SEQUENCE)?;
    let public = element(PUBLIC_KEY, &[Element::read(&mut public, BIT_STRING)?.whole]);
    let private = element(SEQUENCE, &[inner_version.whole, secret.whole, &public]);
    let private = element(OCTET_STRING, &[&private]);
    Some(element(SEQUENCE, &[version.whole, algorithm.whole, &private]))
}

#[cfg(test)]
mod tests;
