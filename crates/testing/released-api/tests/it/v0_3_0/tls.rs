//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_tls::ReadFile
fn ReadFile_alias<'a>(a: Box<ReadFile<'a>>) -> Box<&'a dyn Fn(&std::path::Path) -> std::io::Result<Vec<u8>>> { a }

// headwater_tls::ClientTerms
fn ClientTerms_members(a: &ClientTerms) { match a { ClientTerms { authorities: b0, identity: b1, protocols: b2, checks_names: b3 } => { let _: *const Authorities = b0; let _: *const Option<Identity> = b1; let _: *const Protocols = b2; let _: *const bool = b3; } } }
fn ClientTerms_traits(a: Box<ClientTerms>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_tls::Unusable
fn Unusable_members(a: &Unusable) { match a { Unusable::At { location: b0, cause: b1 } => { let _: *const String = b0; let _: *const Box<Unusable> = b1; } Unusable::Read { path: b0, cause: b1 } => { let _: *const String = b0; let _: *const std::io::Error = b1; } Unusable::CertificatePem(b0) => { let _: *const rustls::pki_types::pem::Error = b0; } Unusable::PemBoundary => {  } Unusable::WrongPassword => {  } Unusable::EmptyStore => {  } Unusable::Jceks => {  } Unusable::UnexpectedPem => {  } Unusable::UnknownFormat => {  } Unusable::CorruptJks => {  } Unusable::CorruptPkcs12 => {  } Unusable::UnsupportedCipher { name: b0 } => { let _: *const String = b0; } Unusable::MissingStorePassword => {  } Unusable::MissingKeyPassword => {  } Unusable::NoKey => {  } Unusable::UnreadableKey => {  } Unusable::KeyCount(b0) => { let _: *const usize = b0; } Unusable::UnsupportedKey(b0) => { let _: *const rustls::Error = b0; } Unusable::KeyMismatch => {  } Unusable::InvalidLeafCertificate => {  } Unusable::NoCertificate => {  } Unusable::InvalidTrustedCertificate => {  } Unusable::NoTrustedCertificate => {  } Unusable::UnknownVersion { name: b0 } => { let _: *const String = b0; } Unusable::ObsoleteVersions { names: b0 } => { let _: *const String = b0; } Unusable::UnknownSuite { name: b0, supported: b1 } => { let _: *const String = b0; let _: *const Vec<String> = b1; } Unusable::NoSuiteForVersions => {  } } }
fn Unusable_traits(a: Box<Unusable>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display> { a }

// headwater_tls::Identity
fn Identity_members(a: &Identity) { match a { Identity { .. } => {  } } }
fn Identity_load(store: &headwater_base::config::stores::Store, read: ReadFile<'_>) -> Result<Identity, Unusable> { <Identity>::load(store, read) }
fn Identity_pem(chain: &[u8], key: &[u8], key_password: Option<&str>) -> Result<Identity, Unusable> { <Identity>::pem(chain, key, key_password) }
fn Identity_java(store: &[u8], password: &str, key_password: Option<&str>) -> Result<Identity, Unusable> { <Identity>::java(store, password, key_password) }
fn Identity_first_to_expire(this: &Identity) -> Option<Validity> { <Identity>::first_to_expire(this) }
fn Identity_names(this: &Identity) -> Vec<Names> { <Identity>::names(this) }
fn Identity_traits(a: Box<Identity>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + rustls::server::ResolvesServerCert + rustls::client::ResolvesClientCert> { a }

// headwater_tls::Names
fn Names_members(a: &Names) { match a { Names { subject: b0, alternative: b1 } => { let _: *const String = b0; let _: *const std::collections::BTreeSet<String> = b1; } } }
fn Names_traits(a: Box<Names>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_tls::Validity
fn Validity_members(a: &Validity) { match a { Validity { subject: b0, from_ms: b1, until_ms: b2 } => { let _: *const String = b0; let _: *const i64 = b1; let _: *const i64 = b2; } } }
fn Validity_traits(a: Box<Validity>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_tls::Protocols
fn Protocols_members(a: &Protocols) { match a { Protocols { .. } => {  } } }
fn Protocols_new(versions: &[String], suites: &[String]) -> Result<Protocols, Unusable> { <Protocols>::new(versions, suites) }
fn Protocols_traits(a: Box<Protocols>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_tls::Authorities
fn Authorities_members(a: &Authorities) { match a { Authorities { .. } => {  } } }
fn Authorities_load(store: Option<&headwater_base::config::stores::Store>, read: ReadFile<'_>) -> Result<Authorities, Unusable> { <Authorities>::load(store, read) }
fn Authorities_pem(pem: &[u8]) -> Result<Authorities, Unusable> { <Authorities>::pem(pem) }
fn Authorities_java(store: &[u8], password: Option<&str>) -> Result<Authorities, Unusable> { <Authorities>::java(store, password) }
fn Authorities_traits(a: Box<Authorities>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }
