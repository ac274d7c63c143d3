//! Builds and validates the path from a peer's certificate to a trusted CA (RFC 5280, section 6).
//!
//! A certificate chain is built by matching issuer and subject names, and then validated from the
//! CA downward. So signatures are verified only with keys that a trusted CA has certified, and a
//! peer cannot supply a key that is expensive to verify with.

use std::fmt;
use std::sync::Arc;

use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::{CertificateError, Error, OtherError};
use x509_parser::certificate::X509Certificate;
use x509_parser::extensions::ParsedExtension;
use x509_parser::prelude::FromDer as _;
use x509_parser::x509::X509Version;

use super::names::{CanonicalName, check_constraints};
use super::policies::check_policies;
use super::{Anchor, Role};
use crate::certificate::Certificate;
use crate::signatures::{self, SignatureError};

/// The maximum number of intermediate CAs in a certificate chain. It matches the limit of Java's
/// certification path builder.
const MAX_INTERMEDIATES: usize = 6;
/// The maximum number of candidate issuer certificates that are tried while validating one peer,
/// across all certification paths.
const MAX_CANDIDATES: usize = 64;

/// Why a certificate is rejected, as a sentence.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct Rejection(String);

/// A parsed certificate, with its subject and issuer normalized for path validation.
pub(super) struct Parsed<'a> {
    raw: Certificate<'a>,
    pub(super) x509: X509Certificate<'a>,
    pub(super) subject: CanonicalName,
    issuer: CanonicalName,
}

impl<'a> Parsed<'a> {
    pub(super) fn read(der: &'a CertificateDer<'_>) -> Result<Self, Error> {
        let raw = Certificate::read(der).ok_or(CertificateError::BadEncoding)?;
        let (rest, x509) =
            X509Certificate::from_der(der).map_err(|_| CertificateError::BadEncoding)?;
        if !rest.is_empty() {
            return Err(CertificateError::BadEncoding.into());
        }
        let subject = CanonicalName::of(x509.subject());
        let issuer = CanonicalName::of(x509.issuer());
        Ok(Self { raw, x509, subject, issuer })
    }

    pub(super) fn extensions(&self) -> impl Iterator<Item = &ParsedExtension<'a>> {
        self.x509.extensions().iter().map(|extension| extension.parsed_extension())
    }

    pub(super) fn is_self_issued(&self) -> bool {
        self.subject == self.issuer
    }

    /// Builds the error for a rejected certificate. `why` continues a sentence whose subject is the
    /// certificate.
    pub(super) fn rejected(&self, why: impl fmt::Display) -> Error {
        let sentence =
            format!("the certificate of {:?} {why}", self.raw.name().unwrap_or_default());
        CertificateError::Other(OtherError(Arc::new(Rejection(sentence)))).into()
    }

    pub(super) fn check_time(&self, now: UnixTime) -> Result<(), Error> {
        let now = i64::try_from(now.as_secs()).unwrap_or(i64::MAX);
        if now < self.x509.validity().not_before.timestamp() {
            return Err(CertificateError::NotValidYet.into());
        }
        if now > self.x509.validity().not_after.timestamp() {
            return Err(CertificateError::Expired.into());
        }
        Ok(())
    }

    fn check_signature(&self, issuer: &Parsed<'_>) -> Result<(), Error> {
        if self.x509.signature_algorithm != self.x509.tbs_certificate.signature {
            return Err(CertificateError::BadEncoding.into());
        }
        signatures::verify(&self.raw, issuer.raw.public_key).map_err(|error| match error {
            SignatureError::UnsupportedAlgorithm(name) => {
                self.rejected(format_args!("is signed with {name}, which is not accepted"))
            }
            SignatureError::Invalid => self.rejected(format_args!(
                "was not signed by the CA {:?}: it is of another CA with that name, or the CA's \
                 key is not supported",
                issuer.raw.name().unwrap_or_default()
            )),
        })
    }

    /// Checks that no certificate extension is duplicated, that each processed one can be parsed,
    /// and that each critical one is processed.
    fn check_extensions(&self) -> Result<(), Error> {
        if self.x509.extensions_map().is_err() {
            return Err(self.rejected("has an extension twice"));
        }
        for extension in self.x509.extensions() {
            let number = extension.oid.to_id_string();
            let is_processed = PROCESSED_EXTENSIONS.contains(&number.as_str());
            if is_processed && extension.parsed_extension().error().is_some() {
                return Err(
                    self.rejected(format_args!("has the extension {number}, which cannot be read"))
                );
            }
            if extension.critical && !is_processed {
                return Err(
                    self.rejected(format_args!("has the unsupported critical extension {number}"))
                );
            }
        }
        Ok(())
    }

    /// Checks an intermediate CA that has `below` other intermediate CAs under it (RFC 5280, 6.1.4
    /// k to n).
    fn check_intermediate(&self, below: usize) -> Result<(), Error> {
        if self.x509.version() != X509Version::V3 || !self.x509.is_ca() {
            return Err(
                self.rejected("has signed another one, but is not that of a CA (basicConstraints)")
            );
        }
        self.extensions().try_for_each(|extension| match extension {
            ParsedExtension::KeyUsage(usage) if !usage.key_cert_sign() => {
                Err(self.rejected("has signed another one, but its keyUsage lacks keyCertSign"))
            }
            ParsedExtension::BasicConstraints(constraints)
                if constraints.path_len_constraint.is_some_and(|most| below > most as usize) =>
            {
                Err(self.rejected("has more CAs under it than its pathlen allows"))
            }
            _ => Ok(()),
        })
    }

    /// Whether the peer's own certificate may be used in its role
    /// (`sun.security.validator.EndEntityChecker`).
    fn check_usage(&self, role: Role) -> Result<(), Error> {
        let is_server = role == Role::Server;
        let (extended, netscape) =
            if is_server { ("serverAuth", "server") } else { ("clientAuth", "client") };
        self.extensions().try_for_each(|extension| match extension {
            // Client and server both sign the handshake in every cipher suite, so the key usage
            // must allow signatures.
            ParsedExtension::KeyUsage(usage) if !usage.digital_signature() => {
                Err(self.rejected("has a keyUsage that lacks digitalSignature"))
            }
            ParsedExtension::ExtendedKeyUsage(usage)
                if !usage.any
                    && !(if is_server { usage.server_auth } else { usage.client_auth }) =>
            {
                Err(self.rejected(format_args!("has an extendedKeyUsage that lacks {extended}")))
            }
            ParsedExtension::NSCertType(kind)
                if !(if is_server { kind.ssl_server() } else { kind.ssl_client() }) =>
            {
                Err(self.rejected(format_args!("has an nsCertType that lacks {netscape}")))
            }
            _ => Ok(()),
        })
    }
}

const PROCESSED_EXTENSIONS: [&str; 10] = [
    "2.5.29.15",             // keyUsage
    "2.5.29.17",             // subjectAltName
    "2.5.29.19",             // basicConstraints
    "2.5.29.30",             // nameConstraints
    "2.5.29.32",             // certificatePolicies
    "2.5.29.33",             // policyMappings
    "2.5.29.36",             // policyConstraints
    "2.5.29.37",             // extendedKeyUsage
    "2.5.29.54",             // inhibitAnyPolicy
    "2.16.840.1.113730.1.1", // nsCertType
];

/// Accepts a peer's certificate if a valid path leads from it to one of the anchors, through
/// certificates that the peer has sent.
pub(super) fn verify(
    peer: &Parsed<'_>,
    sent: &[CertificateDer<'_>],
    anchors: &[Anchor],
    now: UnixTime,
    role: Role,
) -> Result<(), Error> {
    let sent: Vec<Parsed<'_>> = sent.iter().filter_map(|der| Parsed::read(der).ok()).collect();
    let mut search = Search { sent: &sent, anchors, now, role, candidates: 0, first_error: None };
    if !search.extend(&mut vec![peer]) {
        return Err(search.first_error.unwrap_or(CertificateError::UnknownIssuer.into()));
    }
    peer.check_usage(role)
}

struct Search<'a> {
    sent: &'a [Parsed<'a>],
    anchors: &'a [Anchor],
    now: UnixTime,
    role: Role,
    candidates: usize,
    /// The validation error of the first complete certificate chain that was tried. It is reported
    /// if no chain is valid.
    first_error: Option<Error>,
}

impl<'a> Search<'a> {
    fn may_try_another(&mut self) -> bool {
        self.candidates += 1;
        self.candidates <= MAX_CANDIDATES
    }

    /// Whether `path`, which starts with the peer's certificate, can be extended to a valid one.
    fn extend(&mut self, path: &mut Vec<&'a Parsed<'a>>) -> bool {
        let issuer = &path[path.len() - 1].issuer;
        for anchor in self.anchors.iter().filter(|anchor| anchor.subject == *issuer) {
            if !self.may_try_another() {
                return false;
            }
            match Parsed::read(&anchor.certificate)
                .and_then(|anchor| validate(&anchor, path, self.now, self.role))
            {
                Ok(()) => return true,
                Err(error) => drop(self.first_error.get_or_insert(error)),
            }
        }
        for candidate in self.sent.iter().filter(|candidate| candidate.subject == *issuer) {
            let is_in_path = path.iter().any(|known| known.raw.signed == candidate.raw.signed);
            if is_in_path || path.len() > MAX_INTERMEDIATES || !self.may_try_another() {
                continue;
            }
            path.push(candidate);
            if self.extend(path) {
                return true;
            }
            path.pop();
        }
        false
    }
}

/// Validates a certificate path, which starts with the peer's certificate and ends with the one
/// that the trust anchor has signed.
fn validate(
    anchor: &Parsed<'_>,
    path: &[&Parsed<'_>],
    now: UnixTime,
    role: Role,
) -> Result<(), Error> {
    for (index, certificate) in path.iter().enumerate().rev() {
        let is_peer = index == 0;
        let above = &path[index + 1..];
        match above.first() {
            Some(issuer) => certificate.check_signature(issuer)?,
            None => certificate.check_signature(anchor)?,
        }

        certificate.check_time(now)?;
        certificate.check_extensions()?;
        if !is_peer {
            certificate.check_intermediate(
                path[1..index].iter().filter(|it| !it.is_self_issued()).count(),
            )?;
        }

        if is_peer || !certificate.is_self_issued() {
            // Unlike Java, enforce the trust anchor's name constraints. A client's CN is a user
            // name, so it is not checked against them as a host name.
            let peer = is_peer.then_some(role);
            check_constraints(anchor, certificate, peer.filter(|role| *role == Role::Server))?;
            above.iter().try_for_each(|ca| check_constraints(ca, certificate, peer))?;
        }
    }

    check_policies(path)
}
