//! Checks whether the JSON of an exported key or value still matches the raw bytes exported with
//! it. An importer cannot decode the bytes itself, because it may not have their schema.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use crc_fast::CrcAlgorithm;
use data_encoding::HEXLOWER;
use serde_json::value::RawValue;
use sha2::{Digest as _, Sha256};

use crate::json::{Text, text_of};

/// Computes the checksum of an exported key or value, over both its decoded JSON and its original
/// bytes. It ignores whitespace, string escaping and trailing zeros in fractions, because tools
/// such as `jq` change them.
#[must_use]
pub fn checksum(json: &str, bytes: &[u8]) -> String {
    // One call of the hash function costs far less than three for each token.
    let mut tokens = Vec::with_capacity(bytes.len() + 4 * json.len());
    let mut add = |kind: u8, token: &[u8]| {
        tokens.push(kind);
        tokens.extend((token.len() as u64).to_be_bytes());
        tokens.extend_from_slice(token);
    };
    add(0, bytes);

    let mut rest = json.trim_start();
    while !rest.is_empty() {
        let length = if !rest.starts_with('"') {
            let end = rest.bytes().position(|it| b"{}[],:\" \t\r\n".contains(&it));
            let token = &rest[..end.map_or(rest.len(), |at| at.max(1))];
            add(2, without_trailing_zeros(token).as_bytes());
            token.len()
        } else if let Some((text, length)) = first_string(rest) {
            add(1, text.as_bytes());
            length
        } else {
            // The JSON string cannot be decoded (it has an unpaired surrogate), so add the
            // remaining text to the checksum as raw bytes.
            add(2, rest.as_bytes());
            rest.len()
        };
        rest = rest[length..].trim_start();
    }

    BASE64_STANDARD.encode(&Sha256::digest(tokens)[..9])
}

fn without_trailing_zeros(token: &str) -> &str {
    let has_fraction = token.contains('.') && !token.contains(['e', 'E']);
    if has_fraction { token.trim_end_matches('0').trim_end_matches('.') } else { token }
}

/// The string with which `json` begins, and its length there.
fn first_string(json: &str) -> Option<(Text<'_>, usize)> {
    let mut strings = serde_json::Deserializer::from_str(json).into_iter();
    Some((strings.next()?.ok()?, strings.byte_offset()))
}

/// A CRC of the exact text of the members for a key or value. While that is unchanged, an import
/// need not compute the [`checksum`].
pub(crate) fn text_crc(json: &str, base64: &str, checksum: &str) -> u64 {
    // Each call has a fixed cost that exceeds that of a short text.
    crc_fast::checksum(CrcAlgorithm::Crc64Nvme, [json, base64, checksum].join("\n").as_bytes())
}

/// The members of an exported line for the key or value `name`, whose `bytes` read as `json`.
#[must_use]
pub fn decoded_members(name: &str, json: &str, bytes: &[u8]) -> String {
    let (base64, checksum) = (BASE64_STANDARD.encode(bytes), checksum(json, bytes));
    let crc = text_crc(json, &base64, &checksum);
    format!(
        "\"{name}\":{json},\"{name}Base64\":\"{base64}\",\"{name}Checksum\":\"{checksum}\",\
         \"{name}Crc\":\"{crc:016x}\""
    )
}

/// Whether an exported JSON value matches the raw bytes exported with it. `None` for binary content
/// without a checksum.
pub(crate) fn matches_stored_bytes(
    json: &RawValue,
    bytes: &[u8],
    stored: Option<&str>,
) -> Option<bool> {
    if let Some(stored) = stored {
        return Some(stored == checksum(json.get(), bytes));
    }
    let shown = text_of(json).unwrap_or_default();
    if json.get() != "null"
        && (shown.as_bytes() == bytes || shown.replace(' ', "") == HEXLOWER.encode(bytes))
    {
        return Some(true);
    }
    let is_text = |text: &&str| !text.contains(|it: char| it.is_control() && !it.is_whitespace());
    let text = str::from_utf8(bytes).ok().filter(is_text)?;
    Some(checksum(text, &[]) == checksum(json.get(), &[]))
}
