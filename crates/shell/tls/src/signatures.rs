//! The signature algorithms that are accepted in certificates and in handshakes.
//!
//! The accepted algorithms are those of `ring`, plus ECDSA with SHA-224, SHA-512 or the curve
//! P-521, which `openssl` and `keytool` produce and `ring` lacks. Certificates may also use RSA-PSS
//! with any salt length.

mod pss;

use p256::ecdsa::signature::hazmat::PrehashVerifier as _;
use rustls::SignatureScheme;
use rustls::crypto::WebPkiSupportedAlgorithms;
use rustls::pki_types::{
    AlgorithmIdentifier, InvalidSignature, SignatureVerificationAlgorithm, SubjectPublicKeyInfoDer,
    alg_id,
};
use sha2::{Digest as _, Sha224, Sha256, Sha384, Sha512};
use webpki::{RawPublicKeyEntity, ring};

use crate::certificate::{Certificate, dotted};
use crate::der::{Element, OBJECT_IDENTIFIER};

pub(crate) static ALGORITHMS: WebPkiSupportedAlgorithms = WebPkiSupportedAlgorithms {
    all: &[
        ring::ECDSA_P256_SHA256,
        ring::ECDSA_P256_SHA384,
        ring::ECDSA_P384_SHA256,
        ring::ECDSA_P384_SHA384,
        &Ecdsa(Curve::P256, Hash::Sha224),
        &Ecdsa(Curve::P256, Hash::Sha512),
        &Ecdsa(Curve::P384, Hash::Sha224),
        &Ecdsa(Curve::P384, Hash::Sha512),
        &Ecdsa(Curve::P521, Hash::Sha224),
        &Ecdsa(Curve::P521, Hash::Sha256),
        &Ecdsa(Curve::P521, Hash::Sha384),
        &Ecdsa(Curve::P521, Hash::Sha512),
        ring::ED25519,
        ring::RSA_PSS_2048_8192_SHA256_LEGACY_KEY,
        ring::RSA_PSS_2048_8192_SHA384_LEGACY_KEY,
        ring::RSA_PSS_2048_8192_SHA512_LEGACY_KEY,
        ring::RSA_PKCS1_2048_8192_SHA256,
        ring::RSA_PKCS1_2048_8192_SHA384,
        ring::RSA_PKCS1_2048_8192_SHA512,
        ring::RSA_PKCS1_2048_8192_SHA256_ABSENT_PARAMS,
        ring::RSA_PKCS1_2048_8192_SHA384_ABSENT_PARAMS,
        ring::RSA_PKCS1_2048_8192_SHA512_ABSENT_PARAMS,
    ],
    // List each ECDSA scheme's own curve first, because TLS 1.3 uses only the first algorithm. The
    // other curves are for TLS 1.2, where the scheme does not fix the curve.
    mapping: &[
        (
            SignatureScheme::ECDSA_NISTP384_SHA384,
            &[ring::ECDSA_P384_SHA384, ring::ECDSA_P256_SHA384, &Ecdsa(Curve::P521, Hash::Sha384)],
        ),
        (
            SignatureScheme::ECDSA_NISTP256_SHA256,
            &[ring::ECDSA_P256_SHA256, ring::ECDSA_P384_SHA256, &Ecdsa(Curve::P521, Hash::Sha256)],
        ),
        (SignatureScheme::ED25519, &[ring::ED25519]),
        (SignatureScheme::RSA_PSS_SHA512, &[ring::RSA_PSS_2048_8192_SHA512_LEGACY_KEY]),
        (SignatureScheme::RSA_PSS_SHA384, &[ring::RSA_PSS_2048_8192_SHA384_LEGACY_KEY]),
        (SignatureScheme::RSA_PSS_SHA256, &[ring::RSA_PSS_2048_8192_SHA256_LEGACY_KEY]),
        (SignatureScheme::RSA_PKCS1_SHA512, &[ring::RSA_PKCS1_2048_8192_SHA512]),
        (SignatureScheme::RSA_PKCS1_SHA384, &[ring::RSA_PKCS1_2048_8192_SHA384]),
        (SignatureScheme::RSA_PKCS1_SHA256, &[ring::RSA_PKCS1_2048_8192_SHA256]),
        // Also advertise P-521 with SHA-512: a Java peer presents its certificate only if the
        // advertised schemes include those that signed its chain.
        (
            SignatureScheme::ECDSA_NISTP521_SHA512,
            &[
                &Ecdsa(Curve::P521, Hash::Sha512),
                &Ecdsa(Curve::P384, Hash::Sha512),
                &Ecdsa(Curve::P256, Hash::Sha512),
            ],
        ),
    ],
};

/// Signature algorithms that are refused, by object identifier.
const REFUSED: [(&str, &str); 9] = [
    ("1.2.840.113549.1.1.4", "RSA with MD5"),
    ("1.2.840.113549.1.1.5", "RSA with SHA-1"),
    ("1.2.840.113549.1.1.10", "RSASSA-PSS with an unsupported hash or mask"),
    ("1.2.840.113549.1.1.14", "RSA with SHA-224"),
    ("1.2.840.10045.4.1", "ECDSA with SHA-1"),
    ("1.2.840.10040.4.3", "DSA with SHA-1"),
    ("2.16.840.1.101.3.4.3.2", "DSA with SHA-256"),
    ("2.16.840.1.101.3.4.3.14", "RSA with SHA3-256"),
    ("1.3.101.113", "Ed448"),
];

/// Why the signature of a certificate is not accepted.
pub(crate) enum SignatureError {
    /// The named signature algorithm is not supported.
    UnsupportedAlgorithm(String),
    /// The signature does not match the key, or the key's type or size is not supported.
    Invalid,
}

/// Checks that `public_key`, a whole `SubjectPublicKeyInfo`, has signed a certificate.
pub(crate) fn verify(
    certificate: &Certificate<'_>,
    public_key: &[u8],
) -> Result<(), SignatureError> {
    let named = ALGORITHMS.all.iter().filter(|it| *it.signature_alg_id() == *certificate.algorithm);
    let mut named = named.peekable();
    if named.peek().is_none() {
        let unsupported =
            || SignatureError::UnsupportedAlgorithm(algorithm_name(certificate.algorithm));
        let scheme = pss::Scheme::read(certificate.algorithm).ok_or_else(unsupported)?;
        return if scheme.verifies(certificate, public_key) {
            Ok(())
        } else {
            Err(SignatureError::Invalid)
        };
    }
    let key = SubjectPublicKeyInfoDer::from(public_key);
    let key = RawPublicKeyEntity::try_from(&key).map_err(|_| SignatureError::Invalid)?;
    let is_signed = named
        .any(|it| key.verify_signature(*it, certificate.signed, certificate.signature).is_ok());
    if is_signed { Ok(()) } else { Err(SignatureError::Invalid) }
}

fn algorithm_name(mut identifier: &[u8]) -> String {
    let number =
        Element::read(&mut identifier, OBJECT_IDENTIFIER).and_then(|it| dotted(it.content));
    let number = number.unwrap_or_default();
    let known = REFUSED.iter().find(|(known, _)| *known == number);
    known.map_or_else(|| format!("the algorithm {number}"), |(_, name)| (*name).to_owned())
}

#[derive(Clone, Copy, Debug)]
enum Curve {
    P256,
    P384,
    P521,
}

#[derive(Clone, Copy, Debug)]
enum Hash {
    Sha224,
    Sha256,
    Sha384,
    Sha512,
}

#[derive(Debug)]
struct Ecdsa(Curve, Hash);

/// `ecdsa-with-SHA224`, 1.2.840.10045.4.3.1.
const ECDSA_SHA224: AlgorithmIdentifier =
    AlgorithmIdentifier::from_slice(&[0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x04, 0x03, 0x01]);

/// The size of a P-521 field element. Hashes are padded to it with leading zeros, which keeps their
/// value, because the ECDSA library rejects a hash shorter than half of it.
const P521_BYTES: usize = 66;

impl SignatureVerificationAlgorithm for Ecdsa {
    fn verify_signature(
        &self,
        key: &[u8],
        message: &[u8],
        signature: &[u8],
    ) -> Result<(), InvalidSignature> {
        let hash = match self.1 {
            Hash::Sha224 => Sha224::digest(message).to_vec(),
            Hash::Sha256 => Sha256::digest(message).to_vec(),
            Hash::Sha384 => Sha384::digest(message).to_vec(),
            Hash::Sha512 => Sha512::digest(message).to_vec(),
        };
        let verify = || match self.0 {
            Curve::P256 => p256::ecdsa::VerifyingKey::from_sec1_bytes(key)?
                .verify_prehash(&hash, &p256::ecdsa::Signature::from_der(signature)?),
            Curve::P384 => p384::ecdsa::VerifyingKey::from_sec1_bytes(key)?
                .verify_prehash(&hash, &p384::ecdsa::Signature::from_der(signature)?),
            Curve::P521 => {
                let padded = [&[0; P521_BYTES][hash.len()..], &hash].concat();
                p521::ecdsa::VerifyingKey::from_sec1_bytes(key)?
                    .verify_prehash(&padded, &p521::ecdsa::Signature::from_der(signature)?)
            }
        };
        verify().map_err(|_| InvalidSignature)
    }

    fn public_key_alg_id(&self) -> AlgorithmIdentifier {
        match self.0 {
            Curve::P256 => alg_id::ECDSA_P256,
            Curve::P384 => alg_id::ECDSA_P384,
            Curve::P521 => alg_id::ECDSA_P521,
        }
    }

    fn signature_alg_id(&self) -> AlgorithmIdentifier {
        match self.1 {
            Hash::Sha224 => ECDSA_SHA224,
            Hash::Sha256 => alg_id::ECDSA_SHA256,
            Hash::Sha384 => alg_id::ECDSA_SHA384,
            Hash::Sha512 => alg_id::ECDSA_SHA512,
        }
    }
}
