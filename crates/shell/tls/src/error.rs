//! The errors of loading and checking a TLS configuration.

use std::io;

use rustls::pki_types::pem;

use crate::cause::{client_message, server_message};

/// Why a key store, a trust store or a TLS setting cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum Unusable {
    /// An error in the store or entry that `location` names.
    #[error("{location}: {cause}")]
    At { location: String, cause: Box<Unusable> },
    #[error("{path}: {cause}")]
    Read { path: String, cause: io::Error },
    #[error("certificate: {0}")]
    CertificatePem(pem::Error),
    #[error("certificate: a BEGIN or END line of the PEM text is missing or malformed")]
    PemBoundary,
    #[error("its password is wrong, or the file is damaged")]
    WrongPassword,
    #[error("it is empty")]
    EmptyStore,
    #[error(
        "it is a JCEKS, which cannot be read here: `keytool -importkeystore -srckeystore FILE \
         -srcstoretype JCEKS -destkeystore NEW -deststoretype PKCS12` makes a PKCS12 of it"
    )]
    Jceks,
    #[error("it is in PEM: set its type to PEM, and no password of a store")]
    UnexpectedPem,
    #[error("it is neither a JKS nor a PKCS12")]
    UnknownFormat,
    #[error("it is a JKS that is damaged")]
    CorruptJks,
    #[error("it is a PKCS12 or a key that is damaged")]
    CorruptPkcs12,
    #[error(
        "it is encrypted by {name}, which is not there: `keytool -importkeystore -srckeystore FILE \
         -destkeystore NEW -deststoretype PKCS12` writes a store anew, and `openssl pkcs8 -topk8 \
         -in FILE -out NEW` a key in PEM"
    )]
    UnsupportedCipher { name: String },
    #[error("it is a PKCS12, of which nothing can be read without its password")]
    MissingStorePassword,
    #[error(
        "its private key has a password: set ssl.key.password, or have `openssl pkey` write the \
         key without it"
    )]
    MissingKeyPassword,
    #[error(
        "there is no private key in it, only certificates that are trusted: `keytool -list \
         -keystore FILE` shows what it has"
    )]
    NoKey,
    /// The PEM parser's error is dropped, because it may quote the key.
    #[error("there is no private key in it that can be read (BEGIN PRIVATE KEY)")]
    UnreadableKey,
    #[error("it has {0} private keys, and must have one")]
    KeyCount(usize),
    #[error(
        "private key: {0}: keys of RSA with 2048 bits and more, of ECDSA on P-256 and P-384, and \
         of Ed25519 can be used. This makes one, whose certificate clients have to trust or a CA \
         has to sign: keytool -genkeypair -keyalg RSA -keysize 3072 -alias node -keystore new.p12 \
         -storetype PKCS12 -validity 365 -dname CN=HOST -ext SAN=dns:HOST"
    )]
    UnsupportedKey(rustls::Error),
    #[error("the first certificate is not that of the private key")]
    KeyMismatch,
    #[error("the first certificate cannot be read")]
    InvalidLeafCertificate,
    #[error("there is no certificate in it (BEGIN CERTIFICATE)")]
    NoCertificate,
    #[error("a trusted certificate in it is not valid X.509")]
    InvalidTrustedCertificate,
    #[error(
        "there is no certificate in it that Java trusts: `keytool -importcert -keystore FILE \
         -alias NAME -file CERTIFICATE` adds one"
    )]
    NoTrustedCertificate,
    #[error("ssl.enabled.protocols names {name}, which is no version of TLS")]
    UnknownVersion { name: String },
    #[error(
        "ssl.enabled.protocols is {names}, of which nothing is spoken any more: name TLSv1.2 or \
         TLSv1.3"
    )]
    ObsoleteVersions { names: String },
    #[error(
        "ssl.cipher.suites names {name}, which is not there; there are {}", .supported.join(", ")
    )]
    UnknownSuite { name: String, supported: Vec<String> },
    #[error("no suite of ssl.cipher.suites belongs to a version of ssl.enabled.protocols")]
    NoSuiteForVersions,
}

impl Unusable {
    /// Names the store or entry that has this error.
    pub(crate) fn at(self, location: &str) -> Self {
        Self::At { location: location.to_owned(), cause: Box::new(self) }
    }
}

/// Why [`try_handshake`](crate::try_handshake) failed.
#[derive(Debug, thiserror::Error)]
pub enum HandshakeError {
    #[error("{0}")]
    ClientSetup(io::Error),
    #[error("{0}")]
    ServerSetup(rustls::Error),
    #[error("{}", client_message(.0))]
    RejectedByClient(rustls::Error),
    #[error("{}", server_message(.0))]
    RejectedByServer(rustls::Error),
    #[error("the handshake does not finish")]
    Unfinished,
}

#[cfg(test)]
mod tests {
    use std::error::Error as _;

    use super::*;

    #[test]
    fn a_malformed_pem_boundary_does_not_reveal_the_private_key() {
        for pem in [
            "-----BEGIN PRIVATE KEY---- c2VjcmV0 -----END PRIVATE KEY-----",
            "-----BEGIN PRIVATE KEY c2VjcmV0\n",
        ] {
            let error = crate::certificates(pem.as_bytes()).expect_err(pem);
            assert_eq!(
                error.to_string(),
                "certificate: a BEGIN or END line of the PEM text is missing or malformed"
            );
        }
    }

    #[test]
    fn a_read_error_keeps_its_cause_and_prints_it_once() {
        let error = crate::contents("ca.pem", &|_| Err(io::ErrorKind::NotFound.into()))
            .expect_err("no file");
        assert!(matches!(
            &error, Unusable::Read { cause, .. } if cause.kind() == io::ErrorKind::NotFound
        ));
        assert_eq!(error.to_string(), "ca.pem: entity not found");
        assert!(error.source().is_none());
    }
}
