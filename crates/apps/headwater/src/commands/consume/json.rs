//! `consume --format json`: one object for each record. `produce --input-format export` reads it.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use headwater_client::ConsumedRecord;
use headwater_serdes::Part;
use serde::de::IgnoredAny;
use serde_json::{Value, json};

use super::ConsumeArguments;
use super::decoder::Decoder;
use crate::failure::Failure;
use crate::remote::topic::Settings;

/// Formats a record as one JSON line. It concatenates strings, so that decoded values keep their
/// field order and numeric precision.
pub async fn line(
    record: &ConsumedRecord<'_>,
    decoder: &mut Decoder,
    arguments: &ConsumeArguments,
    partition_count: Option<usize>,
    settings: Option<Settings>,
) -> Result<String, Failure> {
    let omit_bytes = arguments.omit_bytes;
    if omit_bytes {
        decoder.warn_of_missing_registry(record);
    }

    let place = record.place();
    let mut members = vec![format!(
        r#""topic":{},"partition":{},"offset":{},"timestamp":{}"#,
        Value::from(place.topic),
        place.partition.0,
        record.offset(),
        record.timestamp()
    )];

    for (name, part, bytes) in
        [("key", Part::Key, record.key()), ("value", Part::Value, record.value())]
    {
        let plain = || plain_json(bytes.filter(|_| arguments.parse_json)?);
        members.push(match decoder.json(record, part, bytes).await?.or_else(plain).zip(bytes) {
            Some((json, _)) if omit_bytes => format!(r#""{name}":{json}"#),
            // Include the raw bytes too, because the decoded JSON lacks the schema id, the Protobuf
            // message type and unknown fields.
            Some((json, bytes)) => {
                let label = decoder.label(record, part, bytes).await;
                let label = label.map(|it| format!(r#","{name}Schema":"{it}""#));
                headwater_import::decoded_members(name, &json, bytes) + &label.unwrap_or_default()
            }
            None => member(name, bytes),
        });
    }

    let header =
        |(key, value)| format!("{{{},{}}}", member("key", Some(key)), member("value", value));
    members.push(format!(
        r#""headers":[{}]"#,
        record.headers().map(header).collect::<Vec<_>>().join(",")
    ));

    if let Some(count) = partition_count.filter(|_| !omit_bytes) {
        members.push(format!(r#""partitionCount":{count}"#));
    }
    members.extend(settings.map(|it| format!(r#""settings":{}"#, json!(it))));
    let schemas = decoder.take_definitions();
    if !schemas.is_empty() {
        let schemas = serde_json::to_string(&schemas).expect("a definition is JSON");
        members.push(format!(r#""schemas":{schemas}"#));
    }

    Ok(format!("{{{}}}", members.join(",")))
}

/// A JSON object or array on one line; `None` for other bytes.
fn plain_json(bytes: &[u8]) -> Option<String> {
    let text = str::from_utf8(bytes).ok().filter(|it| it.trim_start().starts_with(['{', '[']))?;
    serde_json::from_str::<IgnoredAny>(text).ok().map(|_| headwater_import::compact(text))
}

/// Formats `bytes` as the JSON object member `name`. Bytes that are not UTF-8 are encoded in
/// Base64, and the name gets the suffix `Base64`.
fn member(name: &str, bytes: Option<&[u8]>) -> String {
    match bytes.map(|bytes| str::from_utf8(bytes).map_err(|_| bytes)).transpose() {
        Ok(text) => format!(r#""{name}":{}"#, Value::from(text)),
        Err(bytes) => format!(r#""{name}Base64":"{}""#, STANDARD.encode(bytes)),
    }
}
