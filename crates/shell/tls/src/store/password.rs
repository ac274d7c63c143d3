//! Password-based encryption of PKCS12 (RFC 7292, appendices B and C) and PKCS#5 (RFC 8018).

use aes::{Aes128, Aes192, Aes256};
use cbc::Decryptor;
use cbc::cipher::block_padding::Pkcs7;
use cbc::cipher::{BlockCipher, BlockDecryptMut, KeyInit, KeyIvInit as _};
use des::{TdesEde2, TdesEde3};
use hmac::digest::Digest;
use hmac::digest::core_api::BlockSizeUser;
use hmac::{Mac, SimpleHmac};
use pbkdf2::pbkdf2_hmac;
use rc2::Rc2;
use sha1::Sha1;
use sha2::{Sha256, Sha384, Sha512};

use super::Failed;
use crate::certificate::dotted;
use crate::der::{Element, INTEGER, OBJECT_IDENTIFIER, OCTET_STRING, SEQUENCE};

/// The maximum iteration count for key derivation, as in Java.
const MAX_ROUNDS: u32 = 5_000_000;

/// A PKCS12 password, in the UTF-8 and UTF-16 encodings that key derivation needs.
pub(super) struct Password<'a> {
    text: &'a str,
    /// The password in null-terminated UTF-16BE.
    wide: Vec<u8>,
}

impl<'a> Password<'a> {
    /// The possible encodings of a password: tools disagree on how to encode an empty one.
    pub(super) fn all(text: &'a str) -> Vec<Self> {
        let wide = text.encode_utf16().chain([0]).flat_map(u16::to_be_bytes).collect();
        let none = text.is_empty().then_some(Self { text, wide: Vec::new() });
        [Self { text, wide }].into_iter().chain(none).collect()
    }

    /// Decrypts `data`. `algorithm` is the content of an `AlgorithmIdentifier`.
    pub(super) fn decrypt(&self, mut algorithm: &[u8], data: &[u8]) -> Result<Vec<u8>, Failed> {
        let name = object(&mut algorithm)?;
        let mut parameters = part(&mut algorithm, SEQUENCE)?;
        if name == "1.2.840.113549.1.5.13" {
            return self.decrypt_by_pkcs5(parameters, data);
        }
        let (salt, rounds) = salt_and_rounds(&mut parameters)?;
        let derive = |purpose, len| derived::<Sha1>(&self.wide, salt, rounds, purpose, len);
        let key = |len| derive(Purpose::Key, len);
        let start = || derive(Purpose::Start, 8);
        match &*name {
            "1.2.840.113549.1.12.1.3" => decrypted::<TdesEde3>(&key(24), &start(), data),
            "1.2.840.113549.1.12.1.4" => decrypted::<TdesEde2>(&key(16), &start(), data),
            "1.2.840.113549.1.12.1.5" => decrypted::<Rc2>(&key(16), &start(), data),
            "1.2.840.113549.1.12.1.6" => decrypted::<Rc2>(&key(5), &start(), data),
            _ => Err(Failed::Cipher(name)),
        }
    }

    fn decrypt_by_pkcs5(&self, mut parameters: &[u8], data: &[u8]) -> Result<Vec<u8>, Failed> {
        let mut derivation = part(&mut parameters, SEQUENCE)?;
        let mut cipher = part(&mut parameters, SEQUENCE)?;
        let by = object(&mut derivation)?;
        if by != "1.2.840.113549.1.5.12" {
            return Err(Failed::Cipher(by));
        }

        let mut by = part(&mut derivation, SEQUENCE)?;
        let (salt, rounds) = salt_and_rounds(&mut by)?;
        if by.first() == Some(&INTEGER) {
            // Skip the key length, which the cipher implies.
            part(&mut by, INTEGER)?;
        }

        let hash = match by {
            [] => "1.2.840.113549.2.7".to_owned(),
            _ => object(&mut part(&mut by, SEQUENCE)?)?,
        };
        let derive = match &*hash {
            "1.2.840.113549.2.7" => pbkdf2_hmac::<Sha1>,
            "1.2.840.113549.2.9" => pbkdf2_hmac::<Sha256>,
            "1.2.840.113549.2.10" => pbkdf2_hmac::<Sha384>,
            "1.2.840.113549.2.11" => pbkdf2_hmac::<Sha512>,
            _ => return Err(Failed::Cipher(hash)),
        };
        let key = |len| {
            let mut key = vec![0; len];
            derive(self.text.as_bytes(), salt, rounds, &mut key);
            key
        };

        let name = object(&mut cipher)?;
        let start = part(&mut cipher, OCTET_STRING)?;
        match &*name {
            "2.16.840.1.101.3.4.1.2" => decrypted::<Aes128>(&key(16), start, data),
            "2.16.840.1.101.3.4.1.22" => decrypted::<Aes192>(&key(24), start, data),
            "2.16.840.1.101.3.4.1.42" => decrypted::<Aes256>(&key(32), start, data),
            "1.2.840.113549.3.7" => decrypted::<TdesEde3>(&key(24), start, data),
            _ => Err(Failed::Cipher(name)),
        }
    }

    /// Verifies the MAC of a PKCS#12 store's contents, `bytes`. `code` is the content of the
    /// store's DER-encoded `MacData` structure.
    pub(super) fn check(&self, mut code: &[u8], bytes: &[u8]) -> Result<(), Failed> {
        let mut digest = part(&mut code, SEQUENCE)?;
        let name = object(&mut part(&mut digest, SEQUENCE)?)?;
        let digest = part(&mut digest, OCTET_STRING)?;
        let salt = part(&mut code, OCTET_STRING)?;
        let rounds = if code.is_empty() { 1 } else { rounds(&mut code)? };
        let is_right = match &*name {
            "1.3.14.3.2.26" => self.made::<Sha1>(salt, rounds, bytes, digest),
            "2.16.840.1.101.3.4.2.1" => self.made::<Sha256>(salt, rounds, bytes, digest),
            "2.16.840.1.101.3.4.2.2" => self.made::<Sha384>(salt, rounds, bytes, digest),
            "2.16.840.1.101.3.4.2.3" => self.made::<Sha512>(salt, rounds, bytes, digest),
            _ => return Err(Failed::Cipher(name)),
        };
        if is_right { Ok(()) } else { Err(Failed::Password) }
    }

    fn made<D: Digest + BlockSizeUser>(
        &self,
        salt: &[u8],
        rounds: u32,
        bytes: &[u8],
        digest: &[u8],
    ) -> bool {
        let key =
            derived::<D>(&self.wide, salt, rounds, Purpose::Code, <D as Digest>::output_size());
        let code =
            <SimpleHmac<D> as Mac>::new_from_slice(&key).map(|code| code.chain_update(bytes));
        code.is_ok_and(|code| code.verify_slice(digest).is_ok())
    }
}

/// The purpose of derived key material.
#[derive(Clone, Copy)]
enum Purpose {
    Key = 1,
    /// The key derivation produces the cipher's initialization vector.
    Start = 2,
    Code = 3,
}

/// Derives key material from a password (RFC 7292, B.2).
fn derived<D: Digest + BlockSizeUser>(
    password: &[u8],
    salt: &[u8],
    rounds: u32,
    purpose: Purpose,
    len: usize,
) -> Vec<u8> {
    let block = D::block_size();
    let filled = |bytes: &[u8]| -> Vec<u8> {
        bytes.iter().copied().cycle().take(bytes.len().next_multiple_of(block)).collect()
    };

    let mut input = [filled(salt), filled(password)].concat();
    let mut derived = Vec::with_capacity(len + block);
    while derived.len() < len {
        let mut digest =
            D::new().chain_update(vec![purpose as u8; block]).chain_update(&input).finalize();
        for _ in 1..rounds {
            digest = D::digest(&digest);
        }
        derived.extend_from_slice(&digest);

        // Add the digest plus one to each input block, as big-endian integers.
        for number in input.chunks_mut(block) {
            let mut carry = 1;
            for (at, byte) in number.iter_mut().enumerate().rev() {
                let sum = u16::from(*byte) + u16::from(digest[at % digest.len()]) + carry;
                (*byte, carry) = (sum as u8, sum >> 8);
            }
        }
    }

    derived.truncate(len);
    derived
}

fn decrypted<C: BlockCipher + BlockDecryptMut + KeyInit>(
    key: &[u8],
    start: &[u8],
    data: &[u8],
) -> Result<Vec<u8>, Failed> {
    let decryptor = Decryptor::<C>::new_from_slices(key, start).map_err(|_| Failed::Damaged)?;
    let mut bytes = data.to_vec();
    // Report invalid padding after decryption as a wrong password.
    let len =
        decryptor.decrypt_padded_mut::<Pkcs7>(&mut bytes).map_err(|_| Failed::Password)?.len();
    bytes.truncate(len);
    Ok(bytes)
}

/// Consumes the next DER element, which must have `tag`, and returns its content.
pub(super) fn part<'a>(bytes: &mut &'a [u8], tag: u8) -> Result<&'a [u8], Failed> {
    Element::read(bytes, tag).map(|element| element.content).ok_or(Failed::Damaged)
}

/// Consumes a DER object identifier and returns it in dotted notation.
pub(super) fn object(bytes: &mut &[u8]) -> Result<String, Failed> {
    dotted(part(bytes, OBJECT_IDENTIFIER)?).ok_or(Failed::Damaged)
}

fn salt_and_rounds<'a>(bytes: &mut &'a [u8]) -> Result<(&'a [u8], u32), Failed> {
    Ok((part(bytes, OCTET_STRING)?, rounds(bytes)?))
}

fn rounds(bytes: &mut &[u8]) -> Result<u32, Failed> {
    let number = part(bytes, INTEGER)?;
    let number = number
        .iter()
        .try_fold(0_u32, |number, byte| number.checked_mul(256)?.checked_add((*byte).into()));
    number.filter(|rounds| (1..=MAX_ROUNDS).contains(rounds)).ok_or(Failed::Damaged)
}
