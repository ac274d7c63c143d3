//! Reads the PKCS12 stores (RFC 7292) that Java accepts (`sun.security.pkcs12.PKCS12KeyStore`).
//!
//! ```text
//! file  version, safes, and their password-based MAC
//! safe  bags; all of them together may be encrypted
//! bag   a private key, which may be encrypted, or a certificate; and attributes
//! ```

use rustls::pki_types::CertificateDer;

use super::password::{Password, object, part};
use super::{Contents, Failed, KeyEntry};
use crate::Unusable;
use crate::certificate::Certificate;
use crate::der::{INTEGER, OCTET_STRING, SEQUENCE, SET};

/// The maximum length of a certificate chain.
const MAX_CHAIN: usize = 10;

/// The context-specific DER tags with number 0.
const EXPLICIT: u8 = 0xa0;
const IMPLICIT: u8 = 0x80;
const BMP_STRING: u8 = 0x1e;

const DATA: &str = "1.2.840.113549.1.7.1";
const ENCRYPTED_DATA: &str = "1.2.840.113549.1.7.6";

pub(super) fn read(
    bytes: &[u8],
    password: Option<&str>,
    key_password: Option<&str>,
) -> Result<Contents, Unusable> {
    let safes = match password {
        None => Safes::read(bytes, None),
        Some(password) => {
            try_password_encodings(password, |password| Safes::read(bytes, Some(password)))
        }
    };
    let safes = safes.map_err(|failed| failed.at("key store"))?;
    if safes.were_skipped && !safes.certificates.iter().any(|(it, _)| it.is_trusted) {
        return Err(Unusable::MissingStorePassword);
    }
    let entry = |(index, (attributes, key)): (usize, &(Attributes, Key))| {
        let alias = attributes.name.clone().unwrap_or_else(|| index.to_string());
        let opened = key_password.map_or(Ok(Vec::new()), |password| key.opened(password));
        let key = opened.map_err(|failed| failed.at(&format!("private key {alias}")))?;
        Ok(KeyEntry { alias, key, certificates: safes.chain(attributes) })
    };
    let keys = safes.keys.iter().enumerate().map(entry).collect::<Result<_, _>>()?;
    // As in Java, trust only the certificates that have Java's trust attribute in the PKCS12 store.
    let trusted =
        safes.certificates.into_iter().filter(|(it, _)| it.is_trusted).map(|(_, it)| it).collect();
    Ok(Contents { keys, trusted })
}

/// Decrypts a standalone private key (`EncryptedPrivateKeyInfo`).
pub(crate) fn decrypted_key(encrypted: &[u8], password: &str) -> Result<Vec<u8>, Unusable> {
    Key::Encrypted(encrypted.to_vec()).opened(password).map_err(|failed| failed.at("private key"))
}

/// Tries each encoding of a password, and returns the first result other than "wrong password".
fn try_password_encodings<T>(
    text: &str,
    open: impl Fn(&Password<'_>) -> Result<T, Failed>,
) -> Result<T, Failed> {
    let mut outcomes = Password::all(text).into_iter().map(|password| open(&password));
    outcomes
        .find(|outcome| !matches!(outcome, Err(Failed::Password)))
        .unwrap_or(Err(Failed::Password))
}

enum Key {
    Plain(Vec<u8>),
    Encrypted(Vec<u8>),
}

impl Key {
    fn opened(&self, password: &str) -> Result<Vec<u8>, Failed> {
        let encrypted = match self {
            Self::Plain(key) => return Ok(key.clone()),
            Self::Encrypted(encrypted) => encrypted,
        };
        let mut info = part(&mut &encrypted[..], SEQUENCE)?;
        let (algorithm, data) = (part(&mut info, SEQUENCE)?, part(&mut info, OCTET_STRING)?);
        try_password_encodings(password, |password| {
            let key = password.decrypt(algorithm, data)?;
            // Report a decrypted key that is not a DER sequence as a wrong password. Without a MAC,
            // no earlier check may have detected it.
            part(&mut &key[..], SEQUENCE).map_err(|_| Failed::Password)?;
            Ok(key)
        })
    }
}

/// The bag attributes of a key or a certificate.
#[derive(Default)]
struct Attributes {
    /// The alias, in lower case as in Java.
    name: Option<String>,
    /// The `localKeyId`, which links a key to its certificate.
    id: Option<Vec<u8>>,
    is_trusted: bool,
}

impl Attributes {
    fn read(mut bytes: &[u8]) -> Result<Self, Failed> {
        let mut attributes = Self::default();
        let mut all = if bytes.is_empty() { bytes } else { part(&mut bytes, SET)? };
        while !all.is_empty() {
            let mut attribute = part(&mut all, SEQUENCE)?;
            let name = object(&mut attribute)?;
            let mut values = part(&mut attribute, SET)?;
            match &*name {
                "1.2.840.113549.1.9.20" => {
                    let units = part(&mut values, BMP_STRING)?.chunks(2);
                    let units = units
                        .map(|it| it.iter().fold(0, |unit, byte| unit << 8 | u16::from(*byte)));
                    let name = char::decode_utf16(units)
                        .map(|it| it.unwrap_or(char::REPLACEMENT_CHARACTER));
                    attributes.name = Some(name.collect::<String>().to_lowercase());
                }
                "1.2.840.113549.1.9.21" => {
                    attributes.id = Some(part(&mut values, OCTET_STRING)?.to_vec())
                }
                "2.16.840.1.113894.746875.1.1" => attributes.is_trusted = true,
                _ => {}
            }
        }
        Ok(attributes)
    }
}

#[derive(Default)]
struct Safes {
    keys: Vec<(Attributes, Key)>,
    certificates: Vec<(Attributes, CertificateDer<'static>)>,
    /// Whether encrypted sections (safes) of the PKCS #12 file were skipped because no password was
    /// given.
    were_skipped: bool,
}

impl Safes {
    fn read(mut bytes: &[u8], password: Option<&Password<'_>>) -> Result<Self, Failed> {
        let mut file = part(&mut bytes, SEQUENCE)?;
        part(&mut file, INTEGER)?;
        let mut content = part(&mut file, SEQUENCE)?;
        if object(&mut content)? != DATA {
            return Err(Failed::Damaged);
        }

        let whole = part(&mut part(&mut content, EXPLICIT)?, OCTET_STRING)?;
        if let Some(password) = password.filter(|_| !file.is_empty()) {
            password.check(part(&mut file, SEQUENCE)?, whole)?;
        }

        let mut safes = Self::default();
        let mut all = part(&mut &*whole, SEQUENCE)?;
        while !all.is_empty() {
            let mut safe = part(&mut all, SEQUENCE)?;
            let kind = object(&mut safe)?;
            let mut content = part(&mut safe, EXPLICIT)?;
            match (&*kind, password) {
                (DATA, _) => safes.take_bags(part(&mut content, OCTET_STRING)?)?,
                (ENCRYPTED_DATA, None) => safes.were_skipped = true,
                (ENCRYPTED_DATA, Some(password)) => {
                    let mut data = part(&mut content, SEQUENCE)?;
                    part(&mut data, INTEGER)?;
                    let mut info = part(&mut data, SEQUENCE)?;
                    object(&mut info)?;
                    let algorithm = part(&mut info, SEQUENCE)?;
                    let encrypted = part(&mut info, IMPLICIT)?;
                    safes.take_bags(&password.decrypt(algorithm, encrypted)?)?;
                }
                _ => return Err(Failed::Cipher(kind)),
            }
        }

        Ok(safes)
    }

    fn take_bags(&mut self, mut bytes: &[u8]) -> Result<(), Failed> {
        let mut bags = part(&mut bytes, SEQUENCE)?;
        while !bags.is_empty() {
            let mut bag = part(&mut bags, SEQUENCE)?;
            let kind = object(&mut bag)?;
            let mut value = part(&mut bag, EXPLICIT)?;
            let attributes = Attributes::read(bag)?;
            match &*kind {
                "1.2.840.113549.1.12.10.1.1" => {
                    self.keys.push((attributes, Key::Plain(value.to_vec())))
                }
                "1.2.840.113549.1.12.10.1.2" => {
                    self.keys.push((attributes, Key::Encrypted(value.to_vec())))
                }
                "1.2.840.113549.1.12.10.1.3" => {
                    let mut certificate = part(&mut value, SEQUENCE)?;
                    if object(&mut certificate)? == "1.2.840.113549.1.9.22.1" {
                        let der = part(&mut part(&mut certificate, EXPLICIT)?, OCTET_STRING)?;
                        self.certificates.push((attributes, CertificateDer::from(der.to_vec())));
                    }
                }
                // Ignore other PKCS#12 bag types, such as CRLs and secrets: only keys and
                // certificates are needed.
                _ => {}
            }
        }
        Ok(())
    }

    /// A key's certificate chain, leaf first.
    fn chain(&self, key: &Attributes) -> Vec<CertificateDer<'static>> {
        let own = self.certificates.iter().find(|(it, _)| it.id == key.id && !it.is_trusted);
        let mut chain: Vec<_> = own.into_iter().map(|(_, der)| der.clone()).collect();
        while let Some(last) = chain.last().and_then(|der| Certificate::read(der)) {
            let is_issuer = |der: &CertificateDer<'_>| {
                Certificate::read(der).is_some_and(|it| it.subject == last.issuer)
            };
            let issuer = self.certificates.iter().map(|(_, der)| der).find(|der| is_issuer(der));
            let Some(issuer) =
                issuer.filter(|_| last.subject != last.issuer && chain.len() < MAX_CHAIN)
            else {
                break;
            };
            chain.push(issuer.clone());
        }
        chain
    }
}

impl Failed {
    /// The error for the store or key that `location` names.
    fn at(self, location: &str) -> Unusable {
        let cause = match self {
            Self::Password => Unusable::WrongPassword,
            Self::Damaged => Unusable::CorruptPkcs12,
            Self::Cipher(name) => Unusable::UnsupportedCipher { name },
        };
        cause.at(location)
    }
}
