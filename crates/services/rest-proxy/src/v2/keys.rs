//! `GET /topics/T/keys/K`: the committed records of one key, in a topic with
//! `headwater.key.versions=true`. Confluent's API has no such route.

use axum::Json;
use axum::extract::{Path, Query};
use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use headwater_client::shared::{ConsumerRecord, KeyHistory, KeyStart};
use headwater_serdes::Part;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::records::{Header, headers_of};
use crate::call::Call;
use crate::conditions::etag;
use crate::conversion::{Deserializer, from_base64};
use crate::error::{ErrorKind, Result};
use crate::format::Format;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Parameters {
    from_version: Option<u64>,
    /// The `next_offset` of the previous response.
    offset: Option<u64>,
    #[serde(default)]
    last: bool,
    /// Whether the path has the key's bytes in Base64.
    #[serde(default)]
    base64: bool,
    #[serde(default)]
    headers: bool,
    #[serde(default)]
    plain_json: bool,
}

impl Parameters {
    fn start(&self) -> Result<KeyStart> {
        match (self.from_version, self.offset, self.last) {
            (version, None, false) => Ok(KeyStart::Version(version.unwrap_or(0))),
            (None, Some(offset), false) => {
                Ok(KeyStart::Offset(offset.try_into().unwrap_or(i64::MAX)))
            }
            (None, None, true) => Ok(KeyStart::Last),
            _ => {
                Err(ErrorKind::BadRequest
                    .with("Give at most one of from_version, offset and last."))
            }
        }
    }
}

#[derive(Serialize)]
struct History<'a> {
    version: u64,
    records: Vec<Event<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    next_offset: Option<i64>,
}

#[derive(Serialize)]
struct Event<'a> {
    version: u64,
    value: Option<Box<RawValue>>,
    partition: i32,
    offset: i64,
    timestamp: i64,
    #[serde(skip_serializing_if = "Option::is_none")]
    headers: Option<Vec<Header<'a>>>,
}

pub(super) async fn read(
    call: Call,
    Path((topic, key)): Path<(String, String)>,
    Query(parameters): Query<Parameters>,
) -> Result<Response> {
    let accepted = Format::in_header(call.header(header::ACCEPT).unwrap_or_default());
    let format = accepted.last().copied().unwrap_or(Format::Binary);
    let deserializer = Deserializer::new(&call, format, parameters.plain_json)?;
    let KeyHistory { version, records, next, .. } = find(&call, &topic, &key, &parameters).await?;

    let mut events = Vec::with_capacity(records.len());
    for record in &records {
        let &ConsumerRecord { partition, offset, timestamp, .. } = record;
        let value = deserializer.read(record, Part::Value).await.map_err(|error| {
            let place = record.topic_partition();
            error.kind.with(format!("Cannot read offset {offset} of {place}: {}", error.message))
        })?;
        let version = record.version().unwrap_or(0);
        let headers = parameters.headers.then(|| headers_of(record));
        events.push(Event { version, value, partition, offset, timestamp, headers });
    }

    let next_offset = match next {
        Some(KeyStart::Offset(offset)) => Some(offset),
        _ => None,
    };
    // A client that has not seen all records must not base an append on the version.
    let etag = next.is_none().then(|| etag(version));
    let body = Json(History { version, records: events, next_offset });
    Ok(([(header::CONTENT_TYPE, format.media_type())], etag, body).into_response())
}

/// Reads the key in the path. If that has no records, reads the same text as a JSON string, which
/// is how a produce request in the JSON format writes it.
async fn find(call: &Call, topic: &str, key: &str, parameters: &Parameters) -> Result<KeyHistory> {
    let (store, start) = (call.event_store()?, parameters.start()?);
    if parameters.base64 {
        return Ok(store.read_page(topic, from_base64("key", key)?, start).await?);
    }

    let plain = store.read_page(topic, key, start).await?;
    let is_known = plain.version > 0 || !plain.records.is_empty() || plain.next.is_some();
    match is_known {
        true => Ok(plain),
        false => Ok(store.read_page(topic, serde_json::to_vec(key)?, start).await?),
    }
}
