//! Generates a self-signed CA, and the node certificates that it issues.

use std::time::{SystemTime, UNIX_EPOCH};

use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose, PKCS_ECDSA_P256_SHA256, date_time_ymd,
};

use crate::failure::Failure;

/// The validity period of certificates. The node's certificate is reissued at each start.
const YEARS: i32 = 10;

/// A certificate with its key, both in PEM.
pub struct CertifiedKey {
    pub certificate: String,
    pub key: String,
}

/// Generates a CA.
pub fn new_authority() -> Result<CertifiedKey, Failure> {
    let key = new_key()?;
    let certificate = authority(&key)?.self_signed(&key).map_err(failed)?;
    Ok(CertifiedKey { certificate: certificate.pem(), key: key.serialize_pem() })
}

/// Issues a node certificate for these host names and IP addresses.
pub fn new_node(authority_key: &str, names: &[String]) -> Result<CertifiedKey, Failure> {
    let authority_key = KeyPair::from_pem(authority_key).map_err(failed)?;
    let issuer = Issuer::new(authority(&authority_key)?, authority_key);
    let key = new_key()?;
    let mut node = CertificateParams::new(names).map_err(failed)?;
    describe(&mut node, "Headwater node");
    node.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    node.use_authority_key_identifier_extension = true;
    let certificate = node.signed_by(&key, &issuer).map_err(failed)?;
    Ok(CertifiedKey { certificate: certificate.pem(), key: key.serialize_pem() })
}

/// The certificate parameters of the CA with this key. The common name includes part of the public
/// key, to distinguish CAs.
fn authority(key: &KeyPair) -> Result<CertificateParams, Failure> {
    let mut authority = CertificateParams::new(Vec::new()).map_err(failed)?;
    let id: String =
        key.public_key_raw().iter().rev().take(4).map(|byte| format!("{byte:02x}")).collect();
    describe(&mut authority, &format!("Headwater authority {id}"));
    authority.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    authority.key_usages = vec![KeyUsagePurpose::KeyCertSign];
    Ok(authority)
}

fn describe(certificate: &mut CertificateParams, name: &str) {
    certificate.distinguished_name.remove(DnType::CommonName);
    certificate.distinguished_name.push(DnType::CommonName, name);
    let year = this_year();
    certificate.not_before = date_time_ymd(year - 1, 1, 1);
    certificate.not_after = date_time_ymd(year + YEARS, 1, 1);
}

fn this_year() -> i32 {
    const SECONDS: u64 = 31_556_952;
    let since_1970 =
        SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs());
    1970 + i32::try_from(since_1970 / SECONDS).unwrap_or(0)
}

fn new_key() -> Result<KeyPair, Failure> {
    KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).map_err(failed)
}

fn failed(error: rcgen::Error) -> Failure {
    Failure::about("a certificate", error)
}
