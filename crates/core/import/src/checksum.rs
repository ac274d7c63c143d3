//! Checks whether the JSON of an exported key or value still matches the raw bytes exported with
//! it. An importer cannot decode the bytes itself, because it may not have their schema.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use data_encoding::HEXLOWER;
use serde_json::value::RawValue;
use sha2::{Digest as _, Sha256};

use crate::json::text_of;

/// Computes the checksum of an exported key or value, over both its decoded JSON and its original
/// bytes. It ignores whitespace, string escaping and trailing zeros in fractions, because tools
/// such as `jq` change them.
#[must_use]
pub fn checksum(json: &str, bytes: &[u8]) -> String {
    let mut hash = Sha256::new();
    let mut add = |kind: u8, token: &[u8]| {
        hash.update([kind]);
        hash.update((token.len() as u64).to_be_bytes());
        hash.update(token);
    };
    add(0, bytes);

    let mut rest = json.trim_start();
    while !rest.is_empty() {
        let mut strings = serde_json::Deserializer::from_str(rest).into_iter::<String>();
        let length = if rest.starts_with('"')
            && let Some(Ok(text)) = strings.next()
        {
            add(1, text.as_bytes());
            strings.byte_offset()
        } else if rest.starts_with('"') {
            // The JSON string cannot be decoded (it has an unpaired surrogate), so add the
            // remaining text to the checksum as raw bytes.
            add(2, rest.as_bytes());
            rest.len()
        } else {
            let length =
                rest.find(|it| "{}[],:\" \t\r\n".contains(it)).map_or(rest.len(), |at| at.max(1));
            let token = &rest[..length];
            let has_fraction = token.contains('.') && !token.contains(['e', 'E']);
            add(
                2,
                if has_fraction {
                    token.trim_end_matches('0').trim_end_matches('.')
                } else {
                    token
                }
                .as_bytes(),
            );
            length
        };
        rest = rest[length..].trim_start();
    }

    BASE64_STANDARD.encode(&hash.finalize()[..9])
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
