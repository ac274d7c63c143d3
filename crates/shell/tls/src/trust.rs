//! Validates a TLS peer's certificate chain by Java's rules
//! (`sun.security.validator.PKIXValidator`), with a few exceptions.
//!
//! A certificate that is itself in the trust store needs no CA. Any other needs a path to a trusted
//! CA, and not every trusted certificate is that of a CA: a client's certificate in a trust store
//! does not let that client issue others.
//!
//! Paths are validated here and not by `webpki`, which implements the profile of the public web: it
//! rejects X.509 v1, certificate policies and constraints on directory names, and it ignores the
//! key usage of intermediate CAs. `testdata/trust` and `testdata/chains` hold Java's verdicts, and
//! the tests list where ours differ.

mod names;
mod path;
mod policies;

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use headwater_base::config::stores::Store;
use rustls::client::danger::HandshakeSignatureValid;
use rustls::pki_types::{CertificateDer, ServerName, SubjectPublicKeyInfoDer, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{
    CertificateError, DigitallySignedStruct, DistinguishedName, Error, PeerMisbehaved,
    SignatureScheme,
};
use webpki::RawPublicKeyEntity;
use x509_parser::x509::X509Version;

use crate::certificate::Certificate;
use crate::signatures::ALGORITHMS;
use crate::{ReadFile, Unusable, certificates, contents, store};
use names::CanonicalName;
use path::Parsed;

/// Where systems keep the certificates that they trust: Debian and Alpine, Fedora, openSUSE, macOS.
const OF_SYSTEM: [&str; 4] = [
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/ssl/cert.pem",
];

/// The contents of a trust store: the CAs and other certificates against which peers are verified.
#[derive(Clone, Debug)]
pub struct Authorities {
    /// The trusted CAs.
    anchors: Arc<[Anchor]>,
    /// All certificates that are trusted.
    pub(crate) known: Arc<[CertificateDer<'static>]>,
}

/// A trusted certificate that may issue others.
#[derive(Debug)]
struct Anchor {
    subject: CanonicalName,
    certificate: CertificateDer<'static>,
}

/// The role that a certificate is verified for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    Server,
    Client,
}

impl Authorities {
    /// Loads the configured trust store, or else the system's CA bundle. `read` reads a file.
    ///
    /// # Errors
    /// If the configured store is unreadable or invalid.
    pub fn load(store: Option<&Store>, read: ReadFile<'_>) -> Result<Self, Unusable> {
        let Some(store) = store else {
            // Use the first readable system CA bundle.
            let of_system =
                OF_SYSTEM.iter().find_map(|path| read(Path::new(path)).ok()).unwrap_or_default();
            return Ok(Self::of(certificates(&of_system).unwrap_or_default()));
        };
        let authorities = match store {
            Store::PemFile { path, .. } => Self::pem(&contents(path, read)?),
            Store::PemTexts { certificates, .. } => Self::pem(certificates.as_bytes()),
            Store::Java { path, password, .. } => {
                Self::java(&contents(path, read)?, password.as_deref())
            }
        };
        authorities.map_err(|error| error.at(&store.to_string()))
    }

    /// A trust store of PEM certificates.
    ///
    /// # Errors
    /// If there is no certificate, or one is malformed.
    pub fn pem(pem: &[u8]) -> Result<Self, Unusable> {
        let known = certificates(pem)?;
        if known.iter().any(|it| Parsed::read(it).is_err()) {
            return Err(Unusable::InvalidTrustedCertificate);
        }
        Ok(Self::of(known))
    }

    /// A trust store from JKS or PKCS12: its trusted certificate entries, and the leaf certificate
    /// of each key entry.
    ///
    /// # Errors
    /// If the store is corrupt, the password is wrong, or no certificate is trusted.
    pub fn java(store: &[u8], password: Option<&str>) -> Result<Self, Unusable> {
        let contents = store::read(store, password, None)?;
        let own =
            contents.keys.into_iter().filter_map(|entry| entry.certificates.into_iter().next());
        let authorities = Self::of(contents.trusted.into_iter().chain(own).collect());
        if authorities.known.is_empty() {
            return Err(Unusable::NoTrustedCertificate);
        }
        Ok(authorities)
    }

    /// Builds a trust store, skipping certificates that cannot be parsed.
    fn of(certificates: Vec<CertificateDer<'static>>) -> Self {
        let (mut anchors, mut known) = (Vec::new(), Vec::new());
        for certificate in certificates {
            let Ok(parsed) = Parsed::read(&certificate) else { continue };
            if is_ca(&parsed) {
                anchors.push(Anchor {
                    subject: parsed.subject.clone(),
                    certificate: certificate.clone(),
                });
            }
            known.push(certificate);
        }
        Self { anchors: anchors.into(), known: known.into() }
    }

    /// Checks a peer's certificate. `intermediates` are the others that the peer has sent.
    pub(crate) fn verify(
        &self,
        shown: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
        role: Role,
    ) -> Result<(), Error> {
        let peer = Parsed::read(shown)?;
        if self.known.contains(shown) {
            return peer.check_time(now);
        }
        path::verify(&peer, intermediates, &self.anchors, now, role)
    }
}

/// Whether a trusted certificate may issue others (`PKIXValidator.verifyTrustAnchor`).
///
/// An X.509 v1 certificate has no basicConstraints. Unlike in Java, it counts as a CA only if it is
/// self-issued, because OpenSSL 3.0 issues v1 client certificates by default.
fn is_ca(parsed: &Parsed<'_>) -> bool {
    let certificate = &parsed.x509;
    let signs = || {
        certificate.key_usage().is_ok_and(|usage| usage.is_none_or(|it| it.value.key_cert_sign()))
    };
    if certificate.version() == X509Version::V3 {
        certificate.is_ca() && signs()
    } else {
        parsed.is_self_issued()
    }
}

/// Whether a server's certificate has this name: in its subjectAltName or, where that has no host
/// name, as its CN.
pub(crate) fn check_name(shown: &CertificateDer<'_>, name: &ServerName<'_>) -> Result<(), Error> {
    names::check_server_name(&Parsed::read(shown)?, name)
}

/// The alternative names in a certificate.
pub(crate) fn alternative_names(certificate: &CertificateDer<'_>) -> BTreeSet<String> {
    let parsed = Parsed::read(certificate);
    parsed.iter().flat_map(Parsed::alternative_names).map(ToString::to_string).collect()
}

/// Verifies a handshake signature with the certificate's raw public key, because `webpki` may
/// reject the whole certificate.
pub(crate) fn verify_signature(
    message: &[u8],
    shown: &CertificateDer<'_>,
    signed: &DigitallySignedStruct,
) -> Result<HandshakeSignatureValid, Error> {
    let certificate = Certificate::read(shown).ok_or(CertificateError::BadEncoding)?;
    let key = SubjectPublicKeyInfoDer::from(certificate.public_key);
    let key = RawPublicKeyEntity::try_from(&key).map_err(|_| CertificateError::BadEncoding)?;
    let possible = ALGORITHMS.mapping.iter().find(|(scheme, _)| *scheme == signed.scheme);
    let (_, possible) = possible.ok_or(PeerMisbehaved::SignedHandshakeWithUnadvertisedSigScheme)?;
    if possible.iter().any(|it| key.verify_signature(*it, message, signed.signature()).is_ok()) {
        return Ok(HandshakeSignatureValid::assertion());
    }
    Err(CertificateError::BadSignature.into())
}

/// Verifies client certificates.
#[derive(Debug)]
pub(crate) struct ClientVerifier {
    authorities: Authorities,
    are_required: bool,
    /// The subjects of all trusted certificates, which clients use to select their certificate.
    hints: Vec<DistinguishedName>,
}

impl ClientVerifier {
    pub(crate) fn new(authorities: &Authorities, are_required: bool) -> Self {
        let subject = |it: &CertificateDer<'_>| {
            Certificate::read(it).map(|it| DistinguishedName::in_sequence(it.subject))
        };
        Self {
            authorities: authorities.clone(),
            are_required,
            hints: authorities.known.iter().filter_map(subject).collect(),
        }
    }
}

impl ClientCertVerifier for ClientVerifier {
    fn client_auth_mandatory(&self) -> bool {
        self.are_required
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &self.hints
    }

    fn verify_client_cert(
        &self,
        shown: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        self.authorities.verify(shown, intermediates, now, Role::Client)?;
        Ok(ClientCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_signature(message, certificate, signed)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        tls13_signature(message, certificate, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        ALGORITHMS.supported_schemes()
    }
}

/// Verifies a handshake signature in TLS 1.3, where each scheme fixes the curve.
pub(crate) fn tls13_signature(
    message: &[u8],
    shown: &CertificateDer<'_>,
    signed: &DigitallySignedStruct,
) -> Result<HandshakeSignatureValid, Error> {
    let certificate = Certificate::read(shown).ok_or(CertificateError::BadEncoding)?;
    let key = SubjectPublicKeyInfoDer::from(certificate.public_key);
    rustls::crypto::verify_tls13_signature_with_raw_key(message, &key, signed, &ALGORITHMS)
}

#[cfg(test)]
mod tests;
