//! Builds the truncated preview of a record for a row in the record list.

use headwater_import::members;
use headwater_serdes::Part;

use super::chunk::{Entry, Stored};
use super::format::{Decoded, Decoder, as_text, hex};
use crate::api::{Field, FieldKind, Format, HeaderPreview, Int64, Preview, Row};

const KEY_BYTES: usize = 256;
const VALUE_BYTES: usize = 1_280;
const FIELD_BYTES: usize = 256;
const MAX_FIELDS: usize = 48;
const MAX_HEADERS: usize = 8;
const HEADER_BYTES: usize = 48;
/// The depth to which a record preview flattens JSON. A deeper object is shown as one field.
const MAX_DEPTH: usize = 4;
/// The maximum number of JSON leaf fields per record that are searched for the preview's selected
/// columns.
const MAX_LEAVES: usize = 2_000;

impl Decoder {
    /// Builds a record's preview row. `columns` is a comma-separated list of the fields that have
    /// priority.
    pub(crate) fn row(
        &mut self,
        partition: i32,
        entry: &Entry,
        stored: Stored<'_>,
        columns: &str,
    ) -> Row {
        let key = preview(self.decode(Part::Key, stored), stored.key, KEY_BYTES, None);
        let value =
            preview(self.decode(Part::Value, stored), stored.value, VALUE_BYTES, Some(columns));
        let header = |(name, value): (&[u8], Option<&[u8]>)| HeaderPreview {
            name: shorten(&String::from_utf8_lossy(name), HEADER_BYTES).to_owned(),
            value: value.map(|bytes| match as_text(bytes) {
                Some(text) => shorten(text, HEADER_BYTES).to_owned(),
                None => hex(&bytes[..bytes.len().min(HEADER_BYTES / 2)]),
            }),
        };
        let headers = stored.headers().take(MAX_HEADERS).map(header).collect();
        let offset = Int64(entry.offset);
        let timestamp = entry.timestamp;
        Row { partition, offset, timestamp, key, value, headers, transaction: entry.transaction }
    }
}

fn shorten(text: &str, max_bytes: usize) -> &str {
    &text[..text.floor_char_boundary(max_bytes)]
}

fn preview(
    decoded: Decoded<'_>,
    bytes: Option<&[u8]>,
    max_bytes: usize,
    columns: Option<&str>,
) -> Preview {
    let bytes = bytes.unwrap_or_default();
    let (fields, lacks_fields) = columns
        .filter(|_| decoded.is_json())
        .map(|it| fields(&decoded.text, it))
        .unwrap_or_default();
    let (text, truncated) = match decoded.format {
        _ if !fields.is_empty() => (String::new(), lacks_fields),
        Format::Hex => (hex(&bytes[..bytes.len().min(max_bytes / 2)]), bytes.len() > max_bytes / 2),
        _ => {
            let text = shorten(connect_payload(&decoded.text).unwrap_or(&decoded.text), max_bytes);
            (text.to_owned(), text.len() < decoded.text.len())
        }
    };
    Preview {
        format: decoded.format,
        size: bytes.len(),
        text,
        fields,
        truncated,
        schema: decoded.schema,
        error: decoded.error,
    }
}

/// Extracts the `payload` from an envelope of Connect's JSON converter, whose `schema` would
/// otherwise fill the preview.
fn connect_payload(json: &str) -> Option<&str> {
    match &json.starts_with(r#"{"schema":"#).then(|| members(json))?[..] {
        [(_, schema), (name, payload)]
            if name == "payload" && schema.get().contains(r#""optional""#) =>
        {
            Some(payload.get())
        }
        _ => None,
    }
}

/// The fields of a JSON object that fit into a record's preview in the console's table, and whether
/// any was truncated or omitted.
fn fields(json: &str, columns: &str) -> (Vec<Field>, bool) {
    let mut leaves = Vec::new();
    match connect_payload(json) {
        Some(payload) => collect_leaves(payload, &mut vec!["payload".to_owned()], &mut leaves),
        None => collect_leaves(json, &mut Vec::new(), &mut leaves),
    }

    let size = |(path, json): &(Vec<String>, &str)| {
        path.iter().map(String::len).sum::<usize>() + json.len().min(FIELD_BYTES)
    };
    let mut order: Vec<usize> = (0..leaves.len()).collect();
    if !columns.is_empty() {
        order.sort_by_cached_key(|index| {
            let name = leaves[*index].0.join(".");
            !columns.split(',').any(|column| column == name)
        });
    }

    let mut room = VALUE_BYTES;
    order.retain(|index| room.checked_sub(size(&leaves[*index])).map(|left| room = left).is_some());
    order.truncate(MAX_FIELDS);
    order.sort_unstable();
    let truncated =
        order.len() < leaves.len() || leaves.iter().any(|(_, json)| json.len() > FIELD_BYTES);

    let field = |index: usize| {
        let (path, json) = std::mem::take(&mut leaves[index]);
        let kind = match json.as_bytes().first() {
            Some(b'"') => FieldKind::String,
            Some(b't' | b'f') => FieldKind::Boolean,
            Some(b'n') => FieldKind::Null,
            Some(b'[' | b'{') => FieldKind::Json,
            _ => FieldKind::Number,
        };
        let string = (kind == FieldKind::String)
            .then(|| serde_json::from_str::<String>(json).ok())
            .flatten();
        Field {
            path,
            kind,
            text: shorten(string.as_deref().unwrap_or(json), FIELD_BYTES).to_owned(),
        }
    };

    (order.into_iter().map(field).collect(), truncated)
}

fn collect_leaves<'a>(
    json: &'a str,
    path: &mut Vec<String>,
    leaves: &mut Vec<(Vec<String>, &'a str)>,
) {
    let members = if path.len() < MAX_DEPTH { members(json) } else { Vec::new() };
    if members.is_empty() && !path.is_empty() {
        leaves.push((path.clone(), json));
    }
    for (name, value) in members {
        if leaves.len() < MAX_LEAVES {
            path.push(shorten(&name, FIELD_BYTES).to_owned());
            collect_leaves(value.get(), path, leaves);
            path.pop();
        }
    }
}
