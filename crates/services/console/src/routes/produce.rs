//! The console's routes for producing records: entered in a form, imported from a file, or copied
//! from existing records.

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use axum::Json;
use axum::body::Bytes;
use axum::extract::{Path, Query};
use headwater_base::{AclOperation, Resource};
use headwater_client::admin::{ConfigResource, ResourceType};
use headwater_client::{Admin, Record};
use headwater_export::{Mode, SchemaTranslator};
use headwater_import::RegisteredSchema;
use headwater_schema::SchemaId;
use headwater_serdes::{Part, topic_subject};
use headwater_topic_profile::{Doubt, SEARCH_TIME};

use super::keys;
use super::records::sources;
use super::sql::require_no_owner;
use crate::api::*;
use crate::console::Call;
use crate::error::Result;
use crate::kafka::{TopicMetadata, name_of};
use crate::records::import::{Import, Imported};
use crate::records::input::encode;

const DELIVERY_TIMEOUT: Duration = Duration::from_secs(20);
/// The producer's request size limit, raised from the default of 1 MiB so that the topic's
/// `max.message.bytes` is the effective limit.
const MAX_REQUEST_BYTES: usize = 16 << 20;
/// How long a form that is being edited searches for its key.
const PREVIEW_SEARCH_TIME: Duration = Duration::from_millis(500);
const MAX_COPIES: usize = 1_000;
const MAX_COPIED_BYTES: usize = 64 << 20;

const INCOMPLETE_SEARCH: &str = "The topic could not be searched to its end, so other partitions may \
                                 still have this key. `headwater topics delete-key` has no time limit.";

/// Checks the chosen partitions, and gives each other key the one that the topic's producers would.
async fn place(
    call: &Call,
    topic: &TopicMetadata,
    records: &mut [Record],
    search_time: Duration,
) -> Result<BTreeSet<Doubt>> {
    let existing = 0..topic.partitions.len() as i32;
    if let Some(index) =
        records.iter().filter_map(|it| it.partition).find(|it| !existing.contains(it))
    {
        return Err(ApiError::invalid(format!(
            "The topic {} has no partition {index}.",
            name_of(topic)
        )));
    }

    let unplaced =
        Vec::from_iter(records.iter_mut().filter(|it| it.partition.is_none() && it.key.is_some()));
    let keys = unplaced.iter().filter_map(|record| record.key.clone()).collect();
    let placed = keys::place(call, topic, keys, search_time).await;

    for (record, partition) in unplaced.into_iter().zip(placed.partitions) {
        record.partition = Some(partition);
    }
    Ok(placed.doubts)
}

fn messages(doubts: &BTreeSet<Doubt>) -> Vec<String> {
    doubts.iter().map(|doubt| doubt.message().to_owned()).collect()
}

async fn encode_headers(call: &Call, record: &NewRecord) -> Result<Vec<(String, Option<Vec<u8>>)>> {
    let mut headers = Vec::new();
    for header in record.headers.as_deref().unwrap_or_default() {
        let value = encode(|| call.registry(), "", &header.value)
            .await
            .map_err(about(&format!("Header {}", header.name)))?;
        headers.push((header.name.clone(), value));
    }
    Ok(headers)
}

fn about(part: &str) -> impl Fn(ApiError) -> ApiError {
    move |error| ApiError { message: format!("{part}: {}", error.message), ..error }
}

pub(super) async fn check(
    call: Call,
    Path(name): Path<String>,
    Json(record): Json<NewRecord>,
) -> Result<Json<RecordPreview>> {
    let topic = call.kafka.topic(&name).await?;
    let key = encode(|| call.registry(), &topic_subject(&name, Part::Key), &record.key).await;
    let mut trial = [Record {
        partition: record.partition,
        key: key.clone().unwrap_or_default(),
        ..Record::default()
    }];
    let mut doubts = place(&call, &topic, &mut trial, PREVIEW_SEARCH_TIME).await?;
    // The write searches for longer, so this only means that the partition is not known yet.
    let is_unknown = doubts.remove(&Doubt::IncompleteSearch);

    let check = RecordCheck {
        partition: trial[0].partition.filter(|_| !is_unknown),
        key_error: key.err().map(|error| error.message),
        value_error: encode(|| call.registry(), &topic_subject(&name, Part::Value), &record.value)
            .await
            .err()
            .map(|error| error.message),
        headers_error: encode_headers(&call, &record).await.err().map(|error| error.message),
    };
    Ok(Json(RecordPreview { check, warning: messages(&doubts).pop() }))
}

pub(super) async fn produce(
    call: Call,
    Path(name): Path<String>,
    Json(new): Json<NewRecord>,
) -> Result<Json<Produced>> {
    let record = Record {
        partition: new.partition,
        key: encode(|| call.registry(), &topic_subject(&name, Part::Key), &new.key)
            .await
            .map_err(about("Key"))?,
        value: encode(|| call.registry(), &topic_subject(&name, Part::Value), &new.value)
            .await
            .map_err(about("Value"))?,
        headers: encode_headers(&call, &new).await?,
        ..Record::default()
    };

    let (records, warning) = match &record {
        Record { partition: None, key: Some(key), value: None, .. } => {
            tombstones(&call, &name, key, &record).await?
        }
        _ => (vec![record], None),
    };

    let outcome = send(&call, &name, records).await?;
    let warning = warning.or_else(|| outcome.warnings.into_iter().next());
    let last = outcome.last.expect("a send without any success is an error");
    outcome.error.map_or(Ok(Json(Produced { warning, ..last })), Err)
}

/// A copy of a tombstone for each partition that has its key, and a warning if there may be others.
async fn tombstones(
    call: &Call,
    name: &str,
    key: &[u8],
    tombstone: &Record,
) -> Result<(Vec<Record>, Option<String>)> {
    let topic = call.kafka.topic(name).await?;
    call.kafka.require(&topic, AclOperation::Write)?;

    let _permit = call.console.budget.scan().await?;
    let found = keys::search(call, &topic, key.to_vec()).await;

    let mut partitions = Vec::from_iter(found.partitions.into_iter().map(Some));
    if partitions.is_empty() || found.is_incomplete {
        partitions.push(None);
    }
    let records = partitions.into_iter().map(|partition| Record { partition, ..tombstone.clone() });
    Ok((records.collect(), found.is_incomplete.then(|| INCOMPLETE_SEARCH.to_owned())))
}

pub(super) async fn copy(
    call: Call,
    Path(name): Path<String>,
    Json(request): Json<CopyRecords>,
) -> Result<Json<ProducedMany>> {
    if !(1..=MAX_COPIES).contains(&request.records.len()) {
        return Err(ApiError::invalid(format!("Select 1 to {MAX_COPIES} records.")));
    }

    let _permit = call.console.budget.scan().await?;
    let source = sources(&call, &request.source_topic, None).await?;

    let mut records = Vec::new();
    let mut bytes = 0;
    for id in &request.records {
        let chunk = source(id.partition)?.record(id.offset.0).await?;
        bytes += chunk.memory();
        if bytes > MAX_COPIED_BYTES {
            return Err(ApiError::invalid(format!(
                "The records have more than {} MiB. Select fewer.",
                MAX_COPIED_BYTES >> 20
            )));
        }

        let stored = chunk.stored(&chunk.entries[0]);
        let header = |(name, value): (&[u8], Option<&[u8]>)| {
            (String::from_utf8_lossy(name).into_owned(), value.map(Vec::from))
        };
        records.push(Record {
            partition: request
                .keep_partition
                .unwrap_or(request.source_topic == name)
                .then_some(id.partition),
            key: stored.key.map(Vec::from),
            value: stored.value.map(Vec::from),
            headers: stored.headers().map(header).collect(),
            ..Record::default()
        });
    }

    send(&call, &name, records).await.map(Json)
}

pub(super) async fn import(
    call: Call,
    Path(name): Path<String>,
    Query(query): Query<ImportQuery>,
    file: Bytes,
) -> Result<Json<ProducedMany>> {
    let _permit = call.console.budget.scan().await?;
    let only_validates = query.validate_only == Some(true);
    let topic = call.kafka.topic(&name).await?;
    if !only_validates {
        // An import may register schemas before it produces.
        call.kafka.require(&topic, AclOperation::Write)?;
        require_no_owner(&call, &name).await?;
    }

    let translator = (query.keep_schema_ids != Some(true)).then(|| {
        let registry = call.registry().ok().map(|registry| registry.client.clone());
        let mode = if only_validates { Mode::Check } else { Mode::Register };
        SchemaTranslator::new(registry, &name, mode)
    });
    let import = Import {
        key_schema: registered(&call, &name, Part::Key, query.key_schema_id).await?,
        value_schema: registered(&call, &name, Part::Value, query.schema_id).await?,
        partitions: topic.partitions.len() as i32,
        topic_settings: readable_settings(&call, &topic).await?,
        translator,
        query,
    };
    let Imported { format, records, mut warnings, preview } =
        tokio::task::spawn_blocking(move || import.read(&file)).await??;
    let mut outcome = if only_validates {
        // The page shows the warnings of this trial, before anything is written.
        let mut unplaced = records;
        let count = unplaced.len();
        unplaced.retain(|record| record.partition.is_none());
        let doubts = place(&call, &topic, &mut unplaced, SEARCH_TIME).await?;
        ProducedMany { records: count, warnings: messages(&doubts), ..ProducedMany::default() }
    } else {
        send(&call, &name, records).await?
    };
    warnings.append(&mut outcome.warnings);
    Ok(Json(ProducedMany { format, warnings, preview, ..outcome }))
}

async fn readable_settings(call: &Call, topic: &TopicMetadata) -> Result<HashMap<String, String>> {
    // A request would log a denial.
    if call.kafka.require(topic, AclOperation::DescribeConfigs).is_err() {
        return Ok(HashMap::new());
    }

    let wanted = vec![(ConfigResource::new(ResourceType::Topic, name_of(topic)), None)];
    let mut described = call
        .kafka
        .run(async move |admin: &Admin| Ok(admin.describe_configs(wanted, false, false).await))
        .await?;
    let settings = described.pop().and_then(|(_, settings)| settings.ok()).unwrap_or_default();
    Ok(settings.into_iter().filter_map(|it| Some((it.name, it.value?))).collect())
}

async fn registered(
    call: &Call,
    topic: &str,
    part: Part,
    id: Option<i32>,
) -> Result<Option<RegisteredSchema>> {
    let Some(id) = id.map(SchemaId::Id) else { return Ok(None) };
    let codec = call.registry()?.codec(&topic_subject(topic, part), id).await?;
    Ok(Some(RegisteredSchema::new(id, codec)))
}

/// Produces the records. Fails if none was written.
async fn send(call: &Call, name: &str, mut records: Vec<Record>) -> Result<ProducedMany> {
    // Check that the topic exists, because the producer would auto-create it.
    let topic = call.kafka.topic(name).await?;
    call.kafka.require(&topic, AclOperation::Write)?;
    require_no_owner(call, name).await?;

    let warnings = messages(&place(call, &topic, &mut records, SEARCH_TIME).await?);
    for record in &mut records {
        record.topic = name.to_owned();
    }

    let builder = call.caller.clients().config()?.producer().client_id("headwater-console");
    let builder = builder.request_timeout(DELIVERY_TIMEOUT / 2).delivery_timeout(DELIVERY_TIMEOUT);
    let producer =
        builder.set("max.request.size", MAX_REQUEST_BYTES).set("max.block.ms", 5_000).build()?;

    let mut outcome = ProducedMany { records: records.len(), warnings, ..ProducedMany::default() };
    let mut deliveries = Vec::new();
    let mut failure = None;
    for record in records {
        match producer.enqueue(record).await {
            Ok(delivery) => deliveries.push(delivery),
            Err(error) => {
                failure = Some(error);
                break;
            }
        }
    }

    for delivery in deliveries {
        match delivery.await {
            Ok(written) => {
                outcome.written += 1;
                outcome.last = Some(Produced {
                    partition: written.partition,
                    offset: Int64(written.offset),
                    warning: None,
                });
            }
            Err(error) => failure = failure.or(Some(error)),
        }
    }
    let _ = producer.close().await;

    match failure
        .map(|error| call.kafka.explain(error.into(), AclOperation::Write, Resource::Topic(name)))
    {
        Some(error) if outcome.written == 0 => Err(error),
        error => Ok(ProducedMany { error, ..outcome }),
    }
}
