//! The REST Proxy v2 endpoint `GET …/records`, which returns the next records of a consumer
//! instance.

use std::time::Duration;

use axum::Json;
use axum::extract::Query;
use axum::http::{Method, header};
use axum::response::{IntoResponse as _, Response};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use headwater_client::shared::ConsumerRecord;
use headwater_host::{Abandoned, with_receipt};
use headwater_serdes::{Part, id_header};
use serde::{Deserialize, Serialize};
use serde_json::value::{RawValue, to_raw_value};

use super::consumers::{InstancePath, instance_id, lock};
use crate::call::Call;
use crate::conversion::Deserializer;
use crate::error::{ErrorKind, Result};
use crate::format::Format;
use crate::instance::Subscription;
use crate::settings::MAX_TIMEOUT;

/// The query parameters of a fetch. A negative value means the default.
#[derive(Deserialize)]
pub(super) struct Parameters {
    timeout: Option<i64>,
    max_bytes: Option<i64>,
    /// Whether to return record headers. Confluent's API has none, and its clients may reject
    /// unknown fields.
    #[serde(default)]
    headers: bool,
    /// Whether to return leader epochs, for a client that stores its own positions.
    #[serde(default)]
    leader_epochs: bool,
    /// Whether to return records as `headwater consume` prints them: Avro not in its JSON encoding,
    /// and a key that is plain text as a string.
    #[serde(default)]
    plain_json: bool,
}

#[derive(Serialize)]
struct Fetched<'a> {
    topic: &'a str,
    key: Option<Box<RawValue>>,
    value: Option<Box<RawValue>>,
    partition: i32,
    offset: i64,
    #[serde(skip_serializing_if = "Option::is_none")]
    leader_epoch: Option<i32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    headers: Option<Vec<Header<'a>>>,
}

#[derive(Serialize)]
pub(super) struct Header<'a> {
    name: &'a str,
    value: Option<String>,
}

pub(super) async fn fetch(
    call: Call,
    method: Method,
    abandoned: Abandoned,
    path: InstancePath,
    Query(parameters): Query<Parameters>,
) -> Result<Response> {
    if method == Method::HEAD {
        return Err(
            ErrorKind::BadRequest.with("HEAD would consume records without returning them.")
        );
    }

    let id = instance_id(&call, path.0.clone());
    let mut instance = lock(&call, path).await?;
    let media_type = instance.format.media_type();
    let accepted = Format::in_header(call.header(header::ACCEPT).unwrap_or_default());
    if !accepted.is_empty() && !accepted.contains(&instance.format) {
        return Err(
            ErrorKind::FormatMismatch.with(format!("This consumer instance returns {media_type}."))
        );
    }
    if matches!(instance.subscription(), Subscription::None) {
        return Err(ErrorKind::IllegalState
            .with("The consumer instance has neither a subscription nor assigned partitions."));
    }

    let deserializer = Deserializer::new(&call, instance.format, parameters.plain_json)?;
    let limit = call.proxy.context.settings().size("consumer.request.max.bytes");
    let max_bytes = parameters
        .max_bytes
        .and_then(|bytes| usize::try_from(bytes).ok())
        .map_or(limit, |bytes| bytes.min(limit));
    let timeout = parameters
        .timeout
        .and_then(|ms| u64::try_from(ms).ok())
        .map_or(instance.default_timeout, Duration::from_millis);

    let records = match instance.poll(timeout.min(MAX_TIMEOUT), max_bytes, &abandoned).await {
        Err(error) if error.kind == ErrorKind::InstanceNotFound => {
            drop(instance);
            call.proxy.instances.remove(&id).await?;
            return Err(error);
        }
        polled => polled?,
    };
    let topics = Vec::from_iter(records.iter().map(|record| &*record.topic));
    instance.require_read(&call.caller, topics).await?;

    let mut fetched = Vec::new();
    let mut bytes = 0;
    for record in &records {
        match convert(&deserializer, record, &parameters).await {
            Ok(converted) => {
                bytes += converted
                    .key
                    .iter()
                    .chain(&converted.value)
                    .map(|json| json.get().len())
                    .sum::<usize>();
                // Stop at `max_bytes`, but always return the first record, or the consumer instance
                // could never get past a large one.
                if bytes > max_bytes && !fetched.is_empty() {
                    break;
                }
                fetched.push(converted);
            }
            Err(error) if fetched.is_empty() => {
                let partition = record.topic_partition();
                return Err(error.kind.with(format!(
                    "Cannot read offset {} of {partition}: {}",
                    record.offset, error.message
                )));
            }
            // Stop at the record that cannot be deserialized, and return those before it. A later
            // request reports the error.
            Err(_) => break,
        }
    }

    let count = fetched.len();
    let (response, receipt) =
        with_receipt(([(header::CONTENT_TYPE, media_type)], Json(fetched)).into_response());
    instance.deliver(receipt, &records, count);
    Ok(response)
}

/// A key that is plain text, as that of a view is, as a JSON string.
fn text_key(record: &ConsumerRecord) -> Option<Box<RawValue>> {
    let text = str::from_utf8(record.key.as_deref()?).ok()?;
    let has_schema = text.starts_with('\0') || id_header(Part::Key, &record.headers).is_some();
    to_raw_value(text).ok().filter(|_| !has_schema)
}

pub(super) fn headers_of(record: &ConsumerRecord) -> Vec<Header<'_>> {
    let headers = record.headers.iter().map(|(name, value)| Header {
        name,
        value: value.as_ref().map(|it| BASE64_STANDARD.encode(it)),
    });
    headers.collect()
}

async fn convert<'a>(
    deserializer: &Deserializer,
    record: &'a ConsumerRecord,
    parameters: &Parameters,
) -> Result<Fetched<'a>> {
    let key = match deserializer.read(record, Part::Key).await {
        Err(_) if let Some(text) = text_key(record).filter(|_| parameters.plain_json) => Some(text),
        key => key?,
    };
    let value = deserializer.read(record, Part::Value).await?;
    let headers = parameters.headers.then(|| headers_of(record));
    Ok(Fetched {
        topic: &record.topic,
        key,
        value,
        partition: record.partition,
        offset: record.offset,
        leader_epoch: parameters.leader_epochs.then_some(record.leader_epoch),
        headers,
    })
}
