//! `POST /topics/T` and `POST /topics/T/partitions/N`. If one record cannot be converted, none is
//! written.

use axum::Json;
use axum::body::Bytes;
use axum::extract::Path;
use axum::http::{StatusCode, header};
use axum::response::IntoResponse as _;
use headwater_client::{Record, RecordMetadata};
use headwater_serdes::{Part, SchemaText, topic_subject};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::metadata::describe_partition;
use crate::call::{Call, check_request};
use crate::conditions;
use crate::conversion::{SchemaChoice, Serializer};
use crate::error::{ErrorKind, Result};
use crate::format::Format;

/// A record in a produce request. Unknown fields are rejected, because a misspelled `value` would
/// otherwise produce a tombstone.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewRecord<'a> {
    #[serde(borrow)]
    key: Option<&'a RawValue>,
    #[serde(borrow)]
    value: Option<&'a RawValue>,
    partition: Option<i32>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ProduceRequest<'a> {
    #[serde(borrow)]
    records: Vec<NewRecord<'a>>,
    key_schema: Option<String>,
    key_schema_id: Option<i32>,
    value_schema: Option<String>,
    value_schema_id: Option<i32>,
}

#[derive(Serialize)]
pub(super) struct ProduceResponse {
    offsets: Vec<RecordResult>,
    key_schema_id: Option<i32>,
    value_schema_id: Option<i32>,
}

#[derive(Serialize)]
struct RecordResult {
    partition: Option<i32>,
    offset: Option<i64>,
    error_code: Option<ErrorKind>,
    error: Option<String>,
}

impl From<Result<RecordMetadata>> for RecordResult {
    fn from(result: Result<RecordMetadata>) -> RecordResult {
        match result {
            Ok(it) => RecordResult {
                partition: Some(it.partition),
                offset: Some(it.offset),
                error_code: None,
                error: None,
            },
            Err(error) => {
                let kind = match error.kind {
                    ErrorKind::Authentication | ErrorKind::Authorization | ErrorKind::Retriable => {
                        error.kind
                    }
                    _ => ErrorKind::Kafka,
                };
                RecordResult {
                    partition: None,
                    offset: None,
                    error_code: Some(kind),
                    error: Some(error.message),
                }
            }
        }
    }
}

type Response = Result<axum::response::Response>;

pub(super) async fn to_topic(call: Call, Path(topic): Path<String>, body: Bytes) -> Response {
    produce(&call, &topic, None, &body).await
}

pub(super) async fn to_partition(
    call: Call,
    Path((topic, index)): Path<(String, i32)>,
    body: Bytes,
) -> Response {
    describe_partition(&call, &topic, index).await?;
    produce(&call, &topic, Some(index), &body).await
}

async fn produce(call: &Call, topic: &str, partition: Option<i32>, body: &[u8]) -> Response {
    let format = format_of(call)?;
    let request: ProduceRequest = serde_json::from_slice(body)?;
    check_request(topic, request.records.len())?;

    let keys =
        serializer(call, topic, format, Part::Key, request.key_schema_id, request.key_schema)
            .await?;
    let values =
        serializer(call, topic, format, Part::Value, request.value_schema_id, request.value_schema)
            .await?;

    let mut encoded = call.proxy.expansion.for_body(body);
    let mut records = Vec::with_capacity(request.records.len());
    for (index, new) in request.records.iter().enumerate() {
        let mut record = Record {
            topic: topic.to_owned(),
            partition: partition.or(new.partition),
            ..Record::default()
        };
        keys.write(new.key, &mut record, call)
            .and_then(|_| values.write(new.value, &mut record, call))
            .map_err(|error| error.kind.with(format!("records[{index}]: {}", error.message)))?;
        encoded.add(&record)?;
        records.push(Ok(record));
    }

    let (results, etag) = conditions::produce(call, topic, records).await?;
    let offsets = Vec::from_iter(results.into_iter().map(RecordResult::from));
    // As in Confluent's REST Proxy, a record's error changes the HTTP status only if it is an
    // authentication or authorization error.
    let denial = offsets
        .iter()
        .filter_map(|it| it.error_code)
        .find(|kind| matches!(kind, ErrorKind::Authentication | ErrorKind::Authorization));
    let [key_schema_id, value_schema_id] =
        [keys, values].map(|it| it.schema.map(|schema| schema.schema_id));

    let status = denial.map_or(StatusCode::OK, ErrorKind::status);
    let body = Json(ProduceResponse { offsets, key_schema_id, value_schema_id });
    Ok((status, call.warning_header(), etag, body).into_response())
}

/// The record format named by `Content-Type`. `application/json` is rejected as ambiguous: a string
/// such as `"abcd"` is valid in both the JSON and the binary format.
fn format_of(call: &Call) -> Result<Format> {
    let content_type = call.header(header::CONTENT_TYPE).unwrap_or_default();
    let unnamed =
        content_type.starts_with("application/vnd.kafka.v2+json").then_some(Format::Binary);
    Format::in_header(content_type).pop().or(unnamed).ok_or_else(|| {
        ErrorKind::UnsupportedMediaType.with(
            "The Content-Type must name the records' format, such as \
             application/vnd.kafka.json.v2+json.",
        )
    })
}

async fn serializer(
    call: &Call,
    topic: &str,
    format: Format,
    part: Part,
    id: Option<i32>,
    text: Option<String>,
) -> Result<Serializer> {
    let choice = match (format.schema_type(), id, text) {
        (_, None, None) => return Ok(Serializer::without_schema(format, part)),
        (None, ..) => {
            return Err(
                ErrorKind::InvalidBody.with(format!("{} takes no schema.", format.media_type()))
            );
        }
        (Some(_), Some(id), _) => SchemaChoice::Id(id),
        (Some(schema_type), None, Some(text)) => {
            SchemaChoice::Text(SchemaText::new(schema_type, text))
        }
    };

    let subject = topic_subject(topic, part);
    let serializer = Serializer::with_schema(call, topic, part, subject, choice).await?;
    if serializer.format != format {
        return Err(ErrorKind::InvalidSchema.with(format!(
            "This schema needs the Content-Type {}.",
            serializer.format.media_type()
        )));
    }
    Ok(serializer)
}
