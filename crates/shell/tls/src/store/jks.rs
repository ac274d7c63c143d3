//! JKS (`sun.security.provider.JavaKeyStore` and `KeyProtector`).
//!
//! ```text
//! magic, version, number of entries: u32 each
//! entry   tag u32, alias, time i64, then for a key (tag 1) the encrypted key, the chain length and the chain,
//!         or for a trusted certificate (tag 2) the certificate
//! digest  of the password, a fixed phrase, and all preceding bytes
//! ```

use rustls::pki_types::CertificateDer;
use sha1::{Digest as _, Sha1};

use super::{Contents, KeyEntry};
use crate::Unusable;
use crate::der::{Element, OCTET_STRING, SEQUENCE};

const DIGEST_BYTES: usize = 20;
const KEY: u32 = 1;
const TRUSTED: u32 = 2;

pub(super) fn read(
    bytes: &[u8],
    password: Option<&str>,
    key_password: Option<&str>,
) -> Result<Contents, Unusable> {
    let (content, digest) = bytes
        .len()
        .checked_sub(DIGEST_BYTES)
        .and_then(|at| bytes.split_at_checked(at))
        .ok_or(Unusable::CorruptJks)?;

    if let Some(password) = password {
        let expected = Sha1::new()
            .chain_update(utf16(password))
            .chain_update("Mighty Aphrodite")
            .chain_update(content);
        if expected.finalize()[..] != *digest {
            return Err(Unusable::WrongPassword.at("key store"));
        }
    }

    let mut reader = Reader(content);
    let mut contents = entries(&mut reader).ok_or(Unusable::CorruptJks)?;
    for entry in &mut contents.keys {
        entry.key = match key_password {
            None => Vec::new(),
            Some(password) => decrypt_key(&entry.key, password).ok_or_else(|| {
                Unusable::WrongPassword.at(&format!("private key {}", entry.alias))
            })?,
        };
    }
    Ok(contents)
}

fn entries(reader: &mut Reader<'_>) -> Option<Contents> {
    let (_magic, version, count) = (reader.number()?, reader.number()?, reader.number()?);
    let mut contents = Contents::default();
    for _ in 0..count {
        let (tag, alias, _time) = (reader.number()?, reader.text()?, reader.take(8)?);
        match tag {
            KEY => {
                let key = reader.long()?.to_vec();
                let chain = reader.number()?;
                let certificates: Option<Vec<_>> =
                    (0..chain).map(|_| reader.certificate(version)).collect();
                contents.keys.push(KeyEntry { alias, key, certificates: certificates? });
            }
            TRUSTED => contents.trusted.push(reader.certificate(version)?),
            _ => return None,
        }
    }
    Some(contents)
}

/// Decrypts a private key, which is XORed with a keystream derived from the password and a salt.
fn decrypt_key(mut protected: &[u8], password: &str) -> Option<Vec<u8>> {
    let mut info = Element::read(&mut protected, SEQUENCE)?.content;
    let _algorithm = Element::read(&mut info, SEQUENCE)?;
    let (salt, rest) =
        Element::read(&mut info, OCTET_STRING)?.content.split_at_checked(DIGEST_BYTES)?;
    let (covered, digest) = rest.split_at_checked(rest.len().checked_sub(DIGEST_BYTES)?)?;
    let password = utf16(password);
    let digest_of =
        |bytes: &[u8]| Sha1::new().chain_update(&password).chain_update(bytes).finalize();
    let mut key = Vec::with_capacity(covered.len());
    let mut cover = salt.to_vec();
    for part in covered.chunks(DIGEST_BYTES) {
        cover = digest_of(&cover).to_vec();
        key.extend(part.iter().zip(&cover).map(|(part, cover)| part ^ cover));
    }
    (digest_of(&key)[..] == *digest).then_some(key)
}

fn utf16(text: &str) -> Vec<u8> {
    text.encode_utf16().flat_map(u16::to_be_bytes).collect()
}

struct Reader<'a>(&'a [u8]);

impl<'a> Reader<'a> {
    fn take(&mut self, len: usize) -> Option<&'a [u8]> {
        let (taken, rest) = self.0.split_at_checked(len)?;
        self.0 = rest;
        Some(taken)
    }

    fn number(&mut self) -> Option<u32> {
        self.take(4)?.try_into().ok().map(u32::from_be_bytes)
    }

    /// Reads length-prefixed bytes.
    fn long(&mut self) -> Option<&'a [u8]> {
        let len = self.number()?;
        self.take(usize::try_from(len).ok()?)
    }

    fn text(&mut self) -> Option<String> {
        let len = self.take(2)?.try_into().ok().map(u16::from_be_bytes)?;
        Some(String::from_utf8_lossy(self.take(len.into())?).into_owned())
    }

    fn certificate(&mut self, version: u32) -> Option<CertificateDer<'static>> {
        if version > 1 {
            let _kind = self.text()?;
        }
        Some(CertificateDer::from(self.long()?.to_vec()))
    }
}
