//! Conditional appends: `If-Match` names the version that the records' key must have, in a topic
//! with `headwater.key.versions=true`. Confluent's API has no conditions.

use axum::http::{HeaderMap, HeaderName, header};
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
    let records = records.into_iter().collect::<Result<_>>()?;
    let written = call.event_store()?.append(expected, records).await?;
    let version = expected + written.len() as u64;
    Ok((written.into_iter().map(Ok).collect(), Some(etag(version))))
}
