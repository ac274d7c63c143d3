//! Conditional appends: `If-Match` names the version that the records' key must have, in a topic
//! with `headwater.key.versions=true`. Confluent's API has no conditions.

use axum::http::{HeaderMap, HeaderName, header};
use headwater_client::shared::EventStore;
use headwater_client::{Record, RecordMetadata};

use crate::call::Call;
use crate::error::{ErrorKind, Result};

/// The response header with a key's version.
pub(crate) type ETag = [(HeaderName, String); 1];

pub(crate) fn etag(version: u64) -> ETag {
    [(header::ETAG, format!("\"{version}\""))]
}

/// The version that a request requires. A condition that cannot be checked is refused, because its
/// sender relies on it.
fn expected_version(headers: &HeaderMap) -> Result<Option<u64>> {
    let values = |name| Vec::from_iter(headers.get_all(name).iter().map(|it| it.to_str().ok()));
    let version = match (&values(header::IF_MATCH)[..], &values(header::IF_NONE_MATCH)[..]) {
        ([], []) => return Ok(None),
        ([], [Some("*")]) => Some(0),
        ([Some(tag)], []) => {
            let unquoted = tag.strip_prefix('"').and_then(|it| it.strip_suffix('"'));
            unquoted.unwrap_or(tag).parse().ok()
        }
        _ => None,
    };
    let usage = "A condition is either If-Match with one version, such as \"3\", or If-None-Match: * \
                 for a new key.";
    version.map(Some).ok_or_else(|| ErrorKind::BadRequest.with(usage))
}

/// A read prefers a key as text, and so would never show a history that begins under the same text
/// as a JSON string.
async fn refuse_second_history(store: &EventStore, topic: &str, key: &[u8]) -> Result<()> {
    let Ok(text) = serde_json::from_slice::<String>(key) else { return Ok(()) };
    // The append reports a topic without key versions, and needs no right to read.
    match store.read_last(topic, text).await {
        Ok(history) if history.version > 0 || !history.records.is_empty() => {
            Err(ErrorKind::BadRequest.with(
                "The key exists as plain text, and this format would write it with quotes, as \
                 another key. Use the binary format, or a STRING key in v3.",
            ))
        }
        _ => Ok(()),
    }
}

/// Writes the records of a request. With a condition it writes all or fails, and also returns the
/// key's new version.
pub(crate) async fn produce(
    call: &Call,
    topic: &str,
    records: Vec<Result<Record>>,
) -> Result<(Vec<Result<RecordMetadata>>, Option<ETag>)> {
    let Some(expected) = expected_version(&call.headers)? else {
        return Ok((call.produce(topic, records).await?, None));
    };
    let (store, records) = (call.event_store()?, records.into_iter().collect::<Result<Vec<_>>>()?);
    if let (0, Some(key)) = (expected, records.first().and_then(|it| it.key.as_deref())) {
        refuse_second_history(&store, topic, key).await?;
    }
    let written = store.append(expected, records).await?;
    let version = expected + written.len() as u64;
    Ok((written.into_iter().map(Ok).collect(), Some(etag(version))))
}
