//! Reading, altering and resetting a connector's offsets (KIP-875), and the lag of a sink.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use axum::Json;
use axum::body::Bytes;
use axum::extract::Path;
use axum::http::StatusCode;
use headwater_client::admin::OffsetSpec;
use headwater_client::shared::SharedAdmin;
use headwater_client::{ErrorCode, PartitionIndex, TopicPartition};
use headwater_connect_data::{ConnectError, java};
use headwater_connector_api::{Fields, Plugin, SourceConnector, SourceOffsets};
use headwater_host::HttpError;
use headwater_host::platform::connect::{
    OffsetList, OffsetsChanged, PartitionOffset, SinkOffset, SinkPartition,
};
use headwater_host::platform::json::{from_object, to_sorted};
use serde_json::Value;
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::{Result, State, bad_request, connector_not_found, find, json_body};
use crate::clients::connect_error;
use crate::config::ConnectorConfig;
use crate::instance::Instance;
use crate::leader;
use crate::store::configs::{StoredConnector, TargetState};
use crate::store::notes::NoteType;
use crate::worker::Worker;

const LAG_TIMEOUT: Duration = Duration::from_secs(3);
/// Each sink has a client of its own, because it can have its own cluster and credentials.
const MAX_CONCURRENT_LAGS: usize = 32;

pub(super) async fn get(instance: State, Path(name): Path<String>) -> Result<Json<OffsetList>> {
    let (worker, stored) = find(&instance, &name, connector_not_found).await?;
    let connector = ConnectorConfig::read(&worker.config, &stored.config).map_err(server_error)?;

    let read = async {
        Ok::<Vec<_>, _>(match connector.plugin {
            Plugin::Source(source) => {
                let shown =
                    |offset: &Fields| offset.without(source.hidden_offset_fields()).to_json();
                let offsets = worker.connector_offsets(&connector)?.read().await?;
                let hidden = source.hidden_offset_fields();
                let is_internal = |offset: &Fields| {
                    *offset != Fields::new() && offset.without(hidden) == Fields::new()
                };
                offsets
                    .iter()
                    .filter(|(_, offset)| !offset.is_some_and(is_internal))
                    .map(|(partition, offset)| PartitionOffset {
                        offset: offset.map(shown).into(),
                        partition: partition.to_json(),
                    })
                    .collect()
            }
            Plugin::Sink(_) => {
                let (admin, group) = worker.sink_group(&connector)?;
                let entry = |(key, offset): (TopicPartition, i64)| PartitionOffset {
                    offset: to_sorted(&SinkOffset { kafka_offset: offset.into() }),
                    partition: to_sorted(&SinkPartition {
                        kafka_partition: key.partition.0.into(),
                        kafka_topic: key.topic,
                    }),
                };
                committed_offsets(&admin, &group).await?.into_iter().map(entry).collect()
            }
        })
    };

    Ok(Json(OffsetList {
        offsets: read.await.map_err(|error| scrubbed_error(&connector, &error))?,
    }))
}

pub(super) async fn alter(
    instance: State,
    Path(name): Path<String>,
    body: Bytes,
) -> Result<Json<OffsetsChanged>> {
    let request =
        from_object::<OffsetList<Value>>(&json_body(&body)?).filter(|it| !it.offsets.is_empty());
    let request = request.ok_or_else(|| {
        bad_request("Partitions / offsets need to be provided for an alter offsets request")
    })?;
    // Treat an offset entry that is not a JSON object as empty. It is rejected later, with a
    // source- or sink-specific message.
    let changes: Vec<_> =
        request.offsets.iter().map(|it| from_object(it).unwrap_or_default()).collect();
    modify(&instance, &name, Some(&changes)).await
}

pub(super) async fn reset(
    instance: State,
    Path(name): Path<String>,
) -> Result<Json<OffsetsChanged>> {
    modify(&instance, &name, None).await
}

/// Alters a stopped connector's offsets, or resets them all if `changes` is `None`.
async fn modify(
    instance: &Arc<Instance>,
    name: &str,
    changes: Option<&[PartitionOffset]>,
) -> Result<Json<OffsetsChanged>> {
    let (_, stored) = find(instance, name, connector_not_found).await?;
    if stored.target != TargetState::Stopped || !stored.tasks.is_empty() {
        return Err(bad_request(format!(
            "Connectors must be in the STOPPED state before their offsets can be modified. This \
             can be done for the specified connector by issuing a 'PUT' request to the \
             '/connectors/{name}/stop' endpoint"
        )));
    }

    let worker = instance.for_writing().await?;
    let connector = ConnectorConfig::read(&worker.config, &stored.config).map_err(server_error)?;
    // The last commit of a task would overwrite the altered offsets.
    worker.await_stopped_tasks(name).await;

    // For a sink, report the change as complete once the consumer group's offsets are updated. Only
    // source connectors can also store offsets in an external system.
    let outcome = match connector.plugin {
        Plugin::Source(source) => {
            modify_source(&worker, &connector, source, changes.map(source_changes).transpose()?)
                .await
        }
        Plugin::Sink(_) => modify_sink(&worker, &connector, changes.map(sink_changes).transpose()?)
            .await
            .map(|()| true),
    };

    // After a reset the connector starts over, so it may find its topics recreated, or read
    // another database.
    if changes.is_none() && outcome.is_ok() {
        worker.offsets.forget_known_topics(name).await.map_err(server_error)?;
        for note_type in [NoteType::Run, NoteType::Database, NoteType::CaughtUp, NoteType::Excluded]
        {
            worker.offsets.forget_notes(name, note_type).await.map_err(server_error)?;
        }
    }

    let verb = if changes.is_some() { "altered" } else { "reset" };
    let message = match outcome.map_err(|error| scrubbed_error(&connector, &error))? {
        true => format!("The offsets for this connector have been {verb} successfully"),
        false => format!(
            "The Connect framework-managed offsets for this connector have been {verb} \
             successfully. However, if this connector manages offsets externally, they will need \
             to be manually {verb} in the system that the connector uses."
        ),
    };
    Ok(Json(OffsetsChanged { message }))
}

/// Alters or resets a source's offsets. Returns whether the connector itself also handled the
/// change.
async fn modify_source(
    worker: &Worker,
    connector: &ConnectorConfig,
    source: &dyn SourceConnector,
    changes: Option<SourceOffsets>,
) -> Result<bool, ConnectError> {
    leader::fence(worker, connector.name(), connector).await?;
    let store = worker.connector_offsets(connector)?;
    let stored = store.read().await?;
    let changes = changes.unwrap_or_else(|| {
        let mut deletions = SourceOffsets::new();
        stored.iter().for_each(|(partition, _)| deletions.set(partition.clone(), None));
        deletions
    });
    let has_checked = source
        .alter_offsets(connector.properties(), &changes, &connector.context(&worker.config))
        .await?;
    store.write(&changes).await.map(|()| has_checked)
}

fn source_changes(changes: &[PartitionOffset]) -> Result<SourceOffsets> {
    let fields = |value: &Value| {
        let fields = Fields::from_json(value)
            .filter(|it| it.iter().all(|(_, value)| !value.is_array() && !value.is_object()));
        fields.ok_or_else(|| {
            bad_request(
                "A source partition or offset must be an object with only primitive values.",
            )
        })
    };
    let mut offsets = SourceOffsets::new();
    for change in changes {
        let offset = Some(&change.offset).filter(|offset| !offset.is_null());
        offsets.set(fields(&change.partition)?, offset.map(fields).transpose()?);
    }
    Ok(offsets)
}

async fn modify_sink(
    worker: &Worker,
    connector: &ConnectorConfig,
    changes: Option<BTreeMap<TopicPartition, Option<i64>>>,
) -> Result<(), ConnectError> {
    let (admin, group) = worker.sink_group(connector)?;
    let modify = admin.run(async move |admin| {
        let Some(changes) = changes else {
            return admin.delete_groups(&[group]).await.into_iter().try_for_each(|(_, it)| it);
        };

        let altered: Vec<_> = changes
            .iter()
            .filter_map(|(key, offset)| Some((key.clone(), (*offset)?.into())))
            .collect();
        let deleted: Vec<_> = changes
            .into_iter()
            .filter(|(_, offset)| offset.is_none())
            .map(|(key, _)| key)
            .collect();

        if !altered.is_empty() {
            admin
                .alter_group_offsets(&group, altered)
                .await?
                .into_iter()
                .try_for_each(|(_, it)| it)?;
        }
        if !deleted.is_empty() {
            admin
                .delete_group_offsets(&group, &deleted)
                .await?
                .into_iter()
                .try_for_each(|(_, it)| it)?;
        }
        Ok(())
    });

    match modify.await.flatten() {
        Err(error) if !error.is(ErrorCode::GroupIdNotFound) => Err(connect_error(error).context(format!(
            "Failed to modify the consumer group offsets of connector {}; its tasks may still be \
             stopping",
            connector.name()
        ))),
        _ => Ok(()),
    }
}

fn sink_changes(changes: &[PartitionOffset]) -> Result<BTreeMap<TopicPartition, Option<i64>>> {
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    let parse = |PartitionOffset { offset, partition }: &PartitionOffset| {
        let Some(SinkPartition { kafka_partition, kafka_topic: topic }) = from_object(partition)
        else {
            return Err(bad_request(
                "The partition for a sink connector offset must contain the keys 'kafka_topic' and \
                 'kafka_partition'",
            ));
        };

        let malformed = |what: &str, title: &str, value: &str| {
            bad_request(format!(
                "Failed to parse the following Kafka {what} value in the provided offsets: \
                 '{value}'. {title} values for sink connectors need to be integers."
            ))
        };
        let index = text(&kafka_partition);
        let partition =
            PartitionIndex(index.parse().map_err(|_| malformed("partition", "Partition", &index))?);

        let offset = match from_object(offset).map(|it: SinkOffset| text(&it.kafka_offset)) {
            Some(number) => {
                Some(number.parse().map_err(|_| malformed("offset", "Offset", &number))?)
            }
            None if offset.is_null() => None,
            None => {
                return Err(bad_request(
                    "The offset for a sink connector should either be null or contain the key \
                     'kafka_offset'",
                ));
            }
        };
        Ok((TopicPartition { topic, partition }, offset))
    };

    changes.iter().map(parse).collect()
}

/// The [`lag`] of each of these connectors. The sink of a whole source has one for each table.
pub(super) async fn lags<'a>(
    worker: &Arc<Worker>,
    connectors: impl Iterator<Item = (&'a String, &'a StoredConnector)>,
) -> BTreeMap<String, Option<i64>> {
    let (mut running, mut lags) = (JoinSet::new(), BTreeMap::new());
    for (name, stored) in connectors {
        if running.len() == MAX_CONCURRENT_LAGS {
            lags.extend(running.join_next().await.and_then(|joined| joined.ok()));
        }
        let (worker, name, stored) = (Arc::clone(worker), name.clone(), stored.clone());
        running.spawn(async move { (name, lag(&worker, &stored).await) });
    }
    lags.extend(running.join_all().await);
    lags
}

/// Measures a sink connector's consumer lag, in records; `None` for a source connector, or if the
/// brokers do not respond.
async fn lag(worker: &Worker, stored: &StoredConnector) -> Option<i64> {
    let connector = ConnectorConfig::read_sink(&worker.config, &stored.config)?;
    let (admin, group) = worker.sink_group(&connector).ok()?;

    let measure = async {
        // Only a pattern needs the list of all topics, whose size would multiply with the sinks.
        let mut topics = connector.sink.topics.clone();
        if let Some(pattern) = &connector.sink.topics_regex {
            let pattern = java::full_match_regex(pattern).ok()?;
            let all = admin.list_topics().await.ok()?.into_iter().map(|topic| topic.name);
            topics.extend(all.filter(|name| pattern.is_match(name)));
        }

        let mut partitions = Vec::new();
        for topic in topics.into_iter().filter(|name| !name.is_empty()) {
            let count = match admin.describe_topic(&topic).await {
                Err(error) if error.is(ErrorCode::UnknownTopicOrPartition) => 0,
                described => described.ok()?.partitions.len() as i32,
            };
            partitions.extend((0..count).map(|index| TopicPartition {
                topic: topic.clone(),
                partition: PartitionIndex(index),
            }));
        }

        let list = async |spec: OffsetSpec| {
            let listed = admin
                .list_offsets(partitions.iter().map(|key| (key.clone(), spec)).collect())
                .await
                .ok()?;
            listed
                .into_iter()
                .map(|(key, it)| Some((key, it.ok()?.offset)))
                .collect::<Option<BTreeMap<_, _>>>()
        };

        let next = committed_offsets(&admin, &group).await.ok()?;
        let starts = list(OffsetSpec::Earliest).await?;
        let ends = list(OffsetSpec::Latest).await?;
        Some(
            ends.iter()
                .map(|(key, end)| (end - next.get(key).max(starts.get(key)).unwrap_or(end)).max(0))
                .sum(),
        )
    };

    timeout(LAG_TIMEOUT, measure).await.ok()?
}

async fn committed_offsets(
    admin: &SharedAdmin,
    group: &str,
) -> Result<BTreeMap<TopicPartition, i64>, ConnectError> {
    let offsets = admin.last_committed_offsets(group).await.map_err(connect_error)?;
    Ok(offsets.into_iter().map(|(key, committed)| (key, committed.offset)).collect())
}

fn server_error(error: ConnectError) -> HttpError {
    HttpError::new(StatusCode::INTERNAL_SERVER_ERROR, error.message())
}

fn scrubbed_error(connector: &ConnectorConfig, error: &ConnectError) -> HttpError {
    HttpError::new(StatusCode::INTERNAL_SERVER_ERROR, connector.secrets.scrub(error.message()))
}
