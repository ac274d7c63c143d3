//! `POST …/records` and `POST …/records:batch`. Each record has its own formats and its own result.

use std::collections::{HashMap, HashSet};

use axum::Json;
use axum::body::Bytes;
use axum::extract::Path;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use headwater_client::Record;
use headwater_serdes::{Part, SchemaId, SchemaText, Version, topic_subject};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::resources::check_cluster;
use super::topics::TopicPath;
use crate::call::{Call, MAX_RECORDS, check_request};
use crate::conditions::{self, ETag};
use crate::conversion::{SchemaChoice, Serializer, from_base64};
use crate::error::{Error, ErrorKind, Result};
use crate::format::Format;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewRecord {
    /// A client-chosen id that identifies this record's result in the response to a batch produce
    /// request.
    id: Option<String>,
    partition_id: Option<i32>,
    headers: Option<Vec<Header>>,
    key: Option<Box<Data>>,
    value: Option<Box<Data>>,
    timestamp: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Header {
    name: String,
    value: Option<String>,
}

/// The key or value of a REST v3 produce request, with its format and schema options. With
/// `T = ()`, it holds the options without the data.
#[derive(Deserialize, PartialEq, Eq, Hash)]
#[serde(deny_unknown_fields)]
struct Data<T = Box<RawValue>> {
    #[serde(rename = "type")]
    format: Option<Format>,
    subject: Option<String>,
    subject_name_strategy: Option<Strategy>,
    schema_id: Option<i32>,
    schema_version: Option<i32>,
    schema: Option<String>,
    data: Option<T>,
}

#[derive(Clone, Copy, Deserialize, PartialEq, Eq, Hash)]
enum Strategy {
    #[serde(rename = "TOPIC_NAME")]
    Topic,
    #[serde(rename = "RECORD_NAME")]
    Record,
    #[serde(rename = "TOPIC_RECORD_NAME")]
    TopicRecord,
}

#[derive(Serialize)]
struct Written<'a> {
    error_code: u16,
    cluster_id: &'a str,
    topic_name: String,
    partition_id: i32,
    offset: i64,
    timestamp: Option<String>,
    #[serde(flatten)]
    parts: WrittenParts,
}

#[derive(Default, Serialize)]
struct WrittenParts {
    #[serde(skip_serializing_if = "Option::is_none")]
    key: Option<WrittenData>,
    #[serde(skip_serializing_if = "Option::is_none")]
    value: Option<WrittenData>,
}

#[derive(Serialize)]
struct WrittenData {
    #[serde(flatten)]
    serializer: Serializer,
    size: usize,
}

#[derive(Deserialize)]
struct BatchRequest<'a> {
    #[serde(borrow)]
    entries: Vec<&'a RawValue>,
}

#[derive(Default, Serialize)]
struct BatchResponse<'a> {
    successes: Vec<WithId<Written<'a>>>,
    failures: Vec<WithId<Error>>,
}

#[derive(Serialize)]
struct WithId<T> {
    id: String,
    #[serde(flatten)]
    result: T,
}

/// Produces the records in a body of concatenated JSON objects, and responds with one result line
/// for each.
pub(super) async fn stream(
    call: Call,
    Path((cluster, topic)): TopicPath,
    body: Bytes,
) -> Result<Response> {
    let objects = serde_json::Deserializer::from_slice(&body).into_iter::<&RawValue>();
    let objects = objects.take(MAX_RECORDS + 1).collect::<serde_json::Result<Vec<_>>>()?;
    check_request(&topic, objects.len())?;
    let records = objects.iter().map(|object| Ok(serde_json::from_str(object.get())?)).collect();
    let mut lines = Vec::new();
    let (results, etag) = produce(&call, &cluster, &topic, &body, records).await?;
    for result in results {
        match result {
            Ok(written) => serde_json::to_writer(&mut lines, &written)?,
            Err(error) => serde_json::to_writer(&mut lines, &error)?,
        }
        lines.extend(b"\r\n");
    }
    Ok(([(header::CONTENT_TYPE, "application/json")], call.warning_header(), etag, lines)
        .into_response())
}

pub(super) async fn batch(
    call: Call,
    Path((cluster, topic)): TopicPath,
    body: Bytes,
) -> Result<Response> {
    let BatchRequest { entries } = serde_json::from_slice(&body)?;
    check_request(&topic, entries.len())?;
    let records = entries
        .iter()
        .map(|entry| serde_json::from_str(entry.get()))
        .collect::<serde_json::Result<Vec<NewRecord>>>()?;
    let ids = Vec::from_iter(records.iter().filter_map(|record| record.id.clone()));
    if ids.iter().collect::<HashSet<_>>().len() != records.len() {
        return Err(ErrorKind::BadRequest.with("Each entry needs an id that no other entry has."));
    }
    let records = records.into_iter().map(Ok).collect();
    let (results, etag) = produce(&call, &cluster, &topic, &body, records).await?;
    let mut response = BatchResponse::default();
    for (id, result) in ids.into_iter().zip(results) {
        match result {
            Ok(result) => response.successes.push(WithId { id, result }),
            Err(result) => response.failures.push(WithId { id, result }),
        }
    }
    Ok((StatusCode::MULTI_STATUS, call.warning_header(), etag, Json(response)).into_response())
}

async fn produce<'a>(
    call: &Call,
    cluster_id: &'a str,
    topic: &str,
    body: &[u8],
    requests: Vec<Result<NewRecord>>,
) -> Result<(Vec<Result<Written<'a>>>, Option<ETag>)> {
    check_cluster(call, cluster_id).await?;

    let mut converter = Converter { call, topic, serializers: HashMap::new() };
    let mut encoded = call.proxy.expansion.for_body(body);
    let mut records = Vec::new();
    let mut all_parts = Vec::new();
    for request in requests {
        let mut parts = WrittenParts::default();
        let record = async { converter.record(request?, &mut parts).await }.await;
        if let Ok(record) = &record {
            encoded.add(record)?;
        }
        records.push(record);
        all_parts.push(parts);
    }

    let (results, etag) = conditions::produce(call, topic, records).await?;
    let results = results.into_iter().zip(all_parts).map(|(result, parts)| {
        result.map(|it| Written {
            error_code: StatusCode::OK.as_u16(),
            cluster_id,
            topic_name: it.topic,
            partition_id: it.partition,
            offset: it.offset,
            timestamp: Timestamp::from_millisecond(it.timestamp)
                .ok()
                .map(|time| format!("{time:.3}")),
            parts,
        })
    });
    Ok((results.collect(), etag))
}

/// Converts the records of one request, and looks up each schema once.
struct Converter<'a> {
    call: &'a Call,
    topic: &'a str,
    /// Cached serializers. The boolean is true for key serializers.
    serializers: HashMap<(bool, Data<()>), Result<Serializer>>,
}

impl Converter<'_> {
    async fn record(&mut self, new: NewRecord, parts: &mut WrittenParts) -> Result<Record> {
        let time = new.timestamp.map(|text| text.parse::<Timestamp>()).transpose();
        let time = time.map_err(|error| {
            ErrorKind::BadRequest.with(format!("The timestamp is not in RFC 3339: {error}"))
        })?;
        let timestamp = time.map(Timestamp::as_millisecond);
        let mut record = Record {
            topic: self.topic.to_owned(),
            partition: new.partition_id,
            timestamp,
            ..Record::default()
        };
        for Header { name, value } in new.headers.unwrap_or_default() {
            record
                .headers
                .push((name, value.map(|text| from_base64("header value", &text)).transpose()?));
        }
        parts.key = self.write(Part::Key, new.key, &mut record).await?;
        parts.value = self.write(Part::Value, new.value, &mut record).await?;
        Ok(record)
    }

    async fn write(
        &mut self,
        part: Part,
        data: Option<Box<Data>>,
        record: &mut Record,
    ) -> Result<Option<WrittenData>> {
        let Some(Data {
            format,
            subject,
            subject_name_strategy,
            schema_id,
            schema_version,
            schema,
            data: Some(json),
        }) = data.map(|it| *it)
        else {
            return Ok(None);
        };

        let key = (
            part == Part::Key,
            Data {
                format,
                subject,
                subject_name_strategy,
                schema_id,
                schema_version,
                schema,
                data: None,
            },
        );
        let serializer = match self.serializers.get(&key) {
            Some(known) => known.clone()?,
            None => {
                let found = self.serializer(part, &key.1).await;
                self.serializers.entry(key).or_insert(found).clone()?
            }
        };

        let size = serializer.write(Some(&json), record, self.call)?;
        Ok(Some(WrittenData { size, serializer }))
    }

    async fn serializer(&self, part: Part, data: &Data<()>) -> Result<Serializer> {
        let schema_type = data.format.and_then(Format::schema_type);
        let choice = match (data.schema_id, data.schema_version, &data.schema, schema_type) {
            (None, None, None, None) if let Some(format) = data.format => {
                return Ok(Serializer::without_schema(format, part));
            }
            (Some(id), None, None, _) => SchemaChoice::Id(id),
            (None, version, None, _) => {
                SchemaChoice::Version(version.map_or(Version::Latest, Version::Number))
            }
            (None, None, Some(text), Some(schema_type)) => {
                SchemaChoice::Text(SchemaText::new(schema_type, text))
            }
            _ => {
                return Err(ErrorKind::BadRequest.with(
                    "Give at most one of schema_id, schema_version and schema. A schema needs its \
                     type.",
                ));
            }
        };

        let subject = match (&data.subject, data.subject_name_strategy.unwrap_or(Strategy::Topic)) {
            (Some(subject), _) => subject.clone(),
            (None, Strategy::Topic) => topic_subject(self.topic, part),
            (None, Strategy::Record) => self.record_name(part, &choice).await?,
            (None, Strategy::TopicRecord) => {
                format!("{}-{}", self.topic, self.record_name(part, &choice).await?)
            }
        };

        let serializer =
            Serializer::with_schema(self.call, self.topic, part, subject, choice).await?;
        if data.format.is_some_and(|format| format != serializer.format) {
            return Err(ErrorKind::InvalidSchema.with("The schema does not have the given type."));
        }
        Ok(serializer)
    }

    async fn record_name(&self, part: Part, choice: &SchemaChoice) -> Result<String> {
        let unnamed = || {
            ErrorKind::BadRequest
                .with("This subject_name_strategy needs a schema or schema_id with a record name.")
        };
        let registry = self.call.registry()?;
        let schema = match choice {
            SchemaChoice::Id(id) => {
                registry.schema_in(&topic_subject(self.topic, part), SchemaId::Id(*id)).await?
            }
            SchemaChoice::Text(text) => registry.resolve(text.clone()).await?,
            SchemaChoice::Version(_) => return Err(unnamed()),
        };
        schema.codec()?.record_name().map(str::to_owned).ok_or_else(unnamed)
    }
}
