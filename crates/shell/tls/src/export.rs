//! Converts key stores and trust stores to unencrypted PEM, for drivers that build their own TLS
//! configuration and read no other format.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};

use crate::certificate::Certificate;
use crate::identity::{private_key, with_public_key};
use crate::{Authorities, Unusable, certificates, provider, store};

/// The number of bytes that encode to one PEM line of 64 characters.
const LINE_BYTES: usize = 48;

/// The trusted certificates of a PEM, JKS or PKCS12 store.
///
/// # Errors
/// If the store is corrupt or has no certificate, or the password is wrong.
pub fn trust_store_as_pem(store: &[u8], password: Option<&str>) -> Result<String, Unusable> {
    Ok(match is_pem(store) {
        true => certificate_blocks(&certificates(store)?),
        false => certificate_blocks(&Authorities::java(store, password)?.known),
    })
}

/// The certificate chain and the decrypted private key of a PEM, JKS or PKCS12 store.
///
/// # Errors
/// If the store is corrupt or does not have exactly one key, or the password is wrong.
pub fn key_store_as_pem(store: &[u8], password: Option<&str>) -> Result<String, Unusable> {
    let (chain, mut key) = if is_pem(store) {
        (certificates(store)?, private_key(store, password)?)
    } else {
        let password = Some(password.unwrap_or_default());
        let [entry] = <[_; 1]>::try_from(store::read(store, password, password)?.keys)
            .map_err(|keys| Unusable::KeyCount(keys.len()))?;
        (entry.certificates, PrivateKeyDer::Pkcs8(entry.key.into()))
    };
    if provider().key_provider.load_private_key(key.clone_key()).is_err()
        && let Some(leaf) = chain.first().and_then(|leaf| Certificate::read(leaf))
        && let Some(completed) = with_public_key(&key, leaf.public_key)
    {
        key = PrivateKeyDer::Pkcs8(completed.into());
    }
    let label = match key {
        PrivateKeyDer::Pkcs1(_) => "RSA PRIVATE KEY",
        PrivateKeyDer::Sec1(_) => "EC PRIVATE KEY",
        _ => "PRIVATE KEY",
    };
    Ok(certificate_blocks(&chain) + &block(label, key.secret_der()))
}

fn is_pem(store: &[u8]) -> bool {
    store.windows(10).any(|window| window == b"-----BEGIN")
}

fn certificate_blocks(certificates: &[CertificateDer<'_>]) -> String {
    certificates.iter().map(|certificate| block("CERTIFICATE", certificate)).collect()
}

fn block(label: &str, der: &[u8]) -> String {
    let lines: String = der.chunks(LINE_BYTES).map(|bytes| STANDARD.encode(bytes) + "\n").collect();
    format!("-----BEGIN {label}-----\n{lines}-----END {label}-----\n")
}
