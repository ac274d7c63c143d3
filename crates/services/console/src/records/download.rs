//! The file formats in which the console exports records. The JSON Lines format can be read back by
//! `headwater-import`.

use std::borrow::Cow;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use headwater_import::SchemaDefinition;
use headwater_serdes::Part;
use serde::Serialize;
use serde_json::value::{RawValue, to_raw_value};

use super::chunk::{Entry, Stored};
use super::format::{Decoded, Decoder, hex};
use crate::api::{Format, TransactionOutcome};
use crate::stream::push_line;

/// The header row of a CSV download. It starts with a byte order mark, without which Excel does not
/// read UTF-8.
pub(crate) const CSV_HEADER: &str = "\u{feff}partition,offset,timestamp,key,value,headers\r\n";

/// One record in a JSON Lines download. A field such as `value` is accompanied by its raw bytes in
/// `value_base64`, unless those bytes equal the UTF-8 of its JSON string or the exact text of its
/// JSON object or array.
#[derive(Serialize)]
struct Line {
    partition: i32,
    offset: i64,
    timestamp: i64,
    key: Box<RawValue>,
    value: Box<RawValue>,
    headers: Vec<LineHeader>,
    #[serde(skip_serializing_if = "Option::is_none")]
    transaction: Option<TransactionOutcome>,
    #[serde(skip_serializing_if = "Option::is_none")]
    key_base64: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    value_base64: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    key_checksum: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    value_checksum: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    key_schema: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    value_schema: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    partition_count: Option<usize>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    schemas: Vec<SchemaDefinition>,
}

#[derive(Serialize)]
struct LineHeader {
    name: String,
    value: Box<RawValue>,
    #[serde(skip_serializing_if = "Option::is_none")]
    value_base64: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    value_checksum: Option<String>,
}

/// Decodes a JSON field of a downloaded line back to the record's bytes.
fn bytes_of(json: &RawValue) -> Option<Vec<u8>> {
    let text = serde_json::from_str::<Option<String>>(json.get())
        .unwrap_or_else(|_| Some(json.get().to_owned()));
    text.map(String::into_bytes)
}

fn text_of<'a>(decoded: &'a Decoded<'_>, bytes: Option<&[u8]>) -> Cow<'a, str> {
    if decoded.format == Format::Hex {
        hex(bytes.unwrap_or_default()).into()
    } else {
        Cow::Borrowed(&decoded.text)
    }
}

/// Converts a key or value to JSON. Also returns its Base64 and a checksum if the bytes cannot be
/// recovered from the JSON.
fn member(
    decoded: &Decoded<'_>,
    bytes: Option<&[u8]>,
) -> (Box<RawValue>, Option<String>, Option<String>) {
    let json = decoded
        .is_json()
        .then(|| RawValue::from_string(decoded.text.replace(['\n', '\r'], " ")).ok())
        .flatten();
    let json = json.unwrap_or_else(|| {
        to_raw_value(&bytes.map(|_| text_of(decoded, bytes))).expect("a string is JSON")
    });
    let base64 = bytes
        .filter(|_| bytes_of(&json).as_deref() != bytes)
        .map(|bytes| BASE64_STANDARD.encode(bytes));
    let checksum = bytes
        .filter(|_| base64.is_some())
        .map(|bytes| headwater_import::checksum(json.get(), bytes));
    (json, base64, checksum)
}

fn headers(stored: Stored<'_>) -> Vec<LineHeader> {
    let header = |(name, bytes)| {
        let (value, value_base64, value_checksum) = member(&Decoded::detect(bytes, false), bytes);
        LineHeader {
            name: String::from_utf8_lossy(name).into_owned(),
            value,
            value_base64,
            value_checksum,
        }
    };
    stored.headers().map(header).collect()
}

pub(crate) fn push_json(
    out: &mut Vec<u8>,
    decoder: &mut Decoder,
    partition: i32,
    entry: &Entry,
    stored: Stored<'_>,
    partition_count: Option<usize>,
) {
    let mut describe = |part, bytes| {
        let decoded = decoder.decode(part, stored);
        let label = decoded.schema.as_ref().and_then(|_| decoder.label(part, stored));
        (member(&decoded, bytes), label)
    };
    let ((key, key_base64, key_checksum), key_schema) = describe(Part::Key, stored.key);
    let ((value, value_base64, value_checksum), value_schema) = describe(Part::Value, stored.value);

    let Entry { offset, timestamp, transaction, .. } = *entry;
    let headers = headers(stored);
    push_line(
        out,
        &Line {
            partition,
            offset,
            timestamp,
            key,
            value,
            headers,
            transaction,
            key_base64,
            value_base64,
            key_checksum,
            value_checksum,
            key_schema,
            value_schema,
            partition_count,
            schemas: decoder.take_definitions(),
        },
    );
}

/// Adds the member `truncated` to the line that [`push_json`] has just written.
pub(crate) fn mark_truncated(out: &mut Vec<u8>) {
    const LINE_END: &[u8] = b"}\n";

    assert!(out.ends_with(LINE_END), "the last line is still in the buffer");
    out.truncate(out.len() - LINE_END.len());
    out.extend_from_slice(b",\"truncated\":true}\n");
}

pub(crate) fn push_csv(
    out: &mut Vec<u8>,
    decoder: &mut Decoder,
    partition: i32,
    entry: &Entry,
    stored: Stored<'_>,
) {
    let (key, value) = (decoder.decode(Part::Key, stored), decoder.decode(Part::Value, stored));
    let headers = headers(stored);
    let headers = if headers.is_empty() {
        String::new()
    } else {
        serde_json::to_string(&headers).unwrap_or_default()
    };
    let texts = [text_of(&key, stored.key), text_of(&value, stored.value), headers.into()]
        .map(|text| cell(&text));
    out.extend_from_slice(
        format!("{partition},{},{},{}\r\n", entry.offset, entry.timestamp, texts.join(","))
            .as_bytes(),
    );
}

/// Quotes a CSV cell. Text that looks like a formula gets a leading apostrophe, so that a
/// spreadsheet does not execute it.
fn cell(text: &str) -> String {
    let is_number = text
        .strip_prefix('-')
        .is_some_and(|rest| rest.bytes().all(|it| it.is_ascii_digit() || it == b'.'));
    let is_formula = text.starts_with(['\t', '\r', '\n'])
        || text.trim_start().starts_with(['=', '+', '-', '@', '＝', '＋', '－', '＠']);
    format!("\"{}{}\"", if is_formula && !is_number { "'" } else { "" }, text.replace('"', "\"\""))
}
