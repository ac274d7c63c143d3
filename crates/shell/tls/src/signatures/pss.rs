//! Verifies RSASSA-PSS signatures in certificates (RFC 4055). The `ring` crate is not enough: it
//! requires a salt as long as the hash, whereas OpenSSL 3.0 signs with the longest possible salt.

use std::ops::RangeInclusive;

use rsa::pss::{Signature, VerifyingKey};
use rsa::sha2::digest::FixedOutputReset;
use rsa::sha2::{Digest, Sha256, Sha384, Sha512};
use rsa::signature::Verifier as _;
use rsa::{BoxedUint, PublicKey};
use x509_parser::prelude::FromDer as _;
use x509_parser::signature_algorithm::SignatureAlgorithm;
use x509_parser::x509::{AlgorithmIdentifier, SubjectPublicKeyInfo};

use crate::certificate::Certificate;
use crate::der::{SEQUENCE, element};

const MGF1: &str = "1.2.840.113549.1.1.8";
/// The accepted key sizes for RSA-PSS, the same as for other RSA signatures.
const KEY_BITS: RangeInclusive<usize> = 2048..=8192;

type Verify = fn(PublicKey, usize, &Certificate<'_>) -> bool;

pub(super) struct Scheme {
    verify: Verify,
    salt_bytes: usize,
}

impl Scheme {
    /// Parses RSA-PSS parameters from the content of an `AlgorithmIdentifier`; `None` for another
    /// algorithm or unsupported parameters.
    pub(super) fn read(algorithm: &[u8]) -> Option<Self> {
        let der = element(SEQUENCE, &[algorithm]);
        let (_, identifier) = AlgorithmIdentifier::from_der(&der).ok()?;
        let Ok(SignatureAlgorithm::RSASSA_PSS(parameters)) =
            SignatureAlgorithm::try_from(&identifier)
        else {
            return None;
        };
        let hash = parameters.hash_algorithm_oid().to_id_string();
        let mask = parameters.mask_gen_algorithm().ok()?;
        if mask.mgf.to_id_string() != MGF1
            || mask.hash.to_id_string() != hash
            || parameters.trailer_field() != 1
        {
            return None;
        }
        let verify: Verify = match hash.as_str() {
            "2.16.840.1.101.3.4.2.1" => verify::<Sha256>,
            "2.16.840.1.101.3.4.2.2" => verify::<Sha384>,
            "2.16.840.1.101.3.4.2.3" => verify::<Sha512>,
            _ => return None,
        };
        Some(Self { verify, salt_bytes: u16::try_from(parameters.salt_length()).ok()?.into() })
    }

    /// Verifies the certificate's RSA-PSS signature with `public_key`, a DER-encoded
    /// `SubjectPublicKeyInfo`.
    pub(super) fn verifies(&self, certificate: &Certificate<'_>, public_key: &[u8]) -> bool {
        rsa_key(public_key).is_some_and(|key| (self.verify)(key, self.salt_bytes, certificate))
    }
}

fn rsa_key(der: &[u8]) -> Option<PublicKey> {
    let (_, info) = SubjectPublicKeyInfo::from_der(der).ok()?;
    let Ok(x509_parser::public_key::PublicKey::RSA(key)) = info.parsed() else { return None };
    let number =
        |bytes: &[u8]| BoxedUint::from_be_slice_vartime(bytes.strip_prefix(&[0]).unwrap_or(bytes));
    PublicKey::new_with_size_limits(number(key.modulus), number(key.exponent), KEY_BITS).ok()
}

fn verify<D: Digest + FixedOutputReset>(
    key: PublicKey,
    salt_bytes: usize,
    certificate: &Certificate<'_>,
) -> bool {
    let key = VerifyingKey::<D>::new_with_salt_len(key, salt_bytes);
    Signature::try_from(certificate.signature)
        .is_ok_and(|signature| key.verify(certificate.signed, &signature).is_ok())
}
