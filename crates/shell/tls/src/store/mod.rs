//! Java's key stores: JKS and PKCS12, whichever of the two a file has, as Java reads them.

mod jks;
mod password;
mod pkcs12;

use rustls::pki_types::CertificateDer;

use crate::Unusable;

pub(crate) use pkcs12::decrypted_key;

/// The entries of a key store or trust store.
#[derive(Debug, Default)]
pub(crate) struct Contents {
    /// Private keys with their certificates.
    pub(crate) keys: Vec<KeyEntry>,
    /// Certificates that are trusted.
    pub(crate) trusted: Vec<CertificateDer<'static>>,
}

/// A private key with its certificates.
pub(crate) struct KeyEntry {
    /// The entry's alias.
    pub(crate) alias: String,
    /// The private key in PKCS#8; empty if keys were not requested.
    pub(crate) key: Vec<u8>,
    /// The certificate chain, leaf first.
    pub(crate) certificates: Vec<CertificateDer<'static>>,
}

impl std::fmt::Debug for KeyEntry {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "KeyEntry({:?}, {} certificates)", self.alias, self.certificates.len())
    }
}

const JKS: [u8; 4] = [0xfe, 0xed, 0xfe, 0xed];
const JCEKS: [u8; 4] = [0xce, 0xce, 0xce, 0xce];

/// Reads a store. Without `key_password`, private keys are skipped; without `password`, the store's
/// integrity is not checked.
pub(crate) fn read(
    bytes: &[u8],
    password: Option<&str>,
    key_password: Option<&str>,
) -> Result<Contents, Unusable> {
    match bytes {
        [] => Err(Unusable::EmptyStore),
        _ if bytes.starts_with(&JKS) => jks::read(bytes, password, key_password),
        [0x30, ..] => pkcs12::read(bytes, password, key_password),
        _ if bytes.starts_with(&JCEKS) => Err(Unusable::Jceks),
        _ if bytes.windows(10).any(|it| it == b"-----BEGIN") => Err(Unusable::UnexpectedPem),
        _ => Err(Unusable::UnknownFormat),
    }
}

/// Why a key store or a private key cannot be decrypted.
#[derive(Debug)]
enum Failed {
    /// The password is wrong.
    Password,
    /// The data is malformed.
    Damaged,
    /// The algorithm with this OID is not supported.
    Cipher(String),
}

#[cfg(test)]
mod tests;
