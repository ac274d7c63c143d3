//! The committed offsets and the positions of a consumer instance.

use std::collections::BTreeMap;

use axum::Json;
use axum::body::Bytes;
use axum::http::StatusCode;
use headwater_client::TopicPartition;
use headwater_client::admin::{CommittedOffset, OffsetSpec};
use headwater_client::consumer::{LogPosition, Offsets};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::consumers::{InstancePath, PartitionName, lock, partitions_in};
use crate::call::Call;
use crate::error::{ErrorKind, Result};
use crate::instance::Instance;

#[derive(Serialize, Deserialize)]
struct PartitionOffset {
    #[serde(flatten)]
    name: PartitionName,
    offset: i64,
    metadata: Option<String>,
    /// The leader epoch of the last processed record. Confluent's API has none.
    #[serde(skip_serializing)]
    leader_epoch: Option<i32>,
}

#[derive(Deserialize)]
struct PartitionTimestamp {
    #[serde(flatten)]
    name: PartitionName,
    timestamp: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SeekRequest {
    offsets: Option<Vec<PartitionOffset>>,
    timestamps: Option<Vec<PartitionTimestamp>>,
}

/// A JSON body with partition offsets. Unknown fields are rejected, because a commit request with a
/// misspelled `offsets` would commit everything.
#[derive(Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct OffsetList {
    offsets: Option<Vec<PartitionOffset>>,
}

/// Commits offsets. The request names the last processed record of each partition, so the committed
/// offset is one higher.
pub(super) async fn commit(call: Call, path: InstancePath, body: Bytes) -> Result<StatusCode> {
    let request =
        if body.is_empty() { OffsetList::default() } else { serde_json::from_slice(&body)? };
    let mut instance = lock(&call, path).await?;
    let offsets = match request.offsets {
        Some(processed) => offsets_after(&instance, processed)?,
        None => instance.delivered_offsets().await?,
    };

    instance.require_read(&call.caller, offsets.keys().map(|it| &*it.topic).collect()).await?;
    instance.commit(offsets).await?;
    Ok(StatusCode::OK)
}

fn offsets_after(instance: &Instance, processed: Vec<PartitionOffset>) -> Result<Offsets> {
    let mut offsets = Offsets::new();
    for it in processed {
        let next = it.offset.checked_add(1).filter(|next| *next >= 0);
        let offset = next.ok_or_else(|| {
            ErrorKind::InvalidBody.with(format!("{} is not an offset.", it.offset))
        })?;
        let partition = it.name.into();
        let mut committed =
            CommittedOffset::from(instance.position_at(&partition, offset, it.leader_epoch));
        // The client's metadata takes the place of the topic id.
        if let Some(metadata) = it.metadata.filter(|metadata| !metadata.is_empty()) {
            committed.metadata = metadata;
        }
        offsets.insert(partition, committed);
    }
    Ok(offsets)
}

/// Returns the committed offsets of the partitions in the request body. Without a body, which many
/// HTTP clients cannot send with GET, it uses the assigned partitions.
pub(super) async fn committed(
    call: Call,
    path: InstancePath,
    body: Bytes,
) -> Result<Json<OffsetList>> {
    let instance = lock(&call, path).await?;
    let partitions =
        if body.is_empty() { instance.consumer.assignment().await? } else { partitions_in(&body)? };
    let mut offsets = Vec::new();
    for (partition, committed) in instance.consumer.committed(&partitions).await? {
        let Some(committed) = committed? else { continue };
        let is_from_client = LogPosition::from(&committed).topic_id.is_zero();
        offsets.push(PartitionOffset {
            name: partition.into(),
            offset: committed.offset,
            metadata: Some(if is_from_client { committed.metadata } else { String::new() }),
            leader_epoch: None,
        });
    }
    Ok(Json(OffsetList { offsets: Some(offsets) }))
}

pub(super) async fn seek(call: Call, path: InstancePath, body: Bytes) -> Result<StatusCode> {
    let request: SeekRequest = serde_json::from_slice(&body)?;
    let mut times = Vec::new();
    for it in request.timestamps.unwrap_or_default() {
        let time: Timestamp = it.timestamp.parse().map_err(|error| {
            ErrorKind::InvalidBody.with(format!("The timestamp is not in RFC 3339: {error}"))
        })?;
        // A negative timestamp would have a special meaning in ListOffsets.
        times.push((it.name.into(), OffsetSpec::Timestamp(time.as_millisecond().max(0))));
    }

    let mut instance = lock(&call, path).await?;
    for it in request.offsets.unwrap_or_default() {
        let partition = it.name.into();
        let position = instance.position_at(&partition, it.offset, it.leader_epoch);
        match position.leader_epoch {
            0.. => instance.consumer.seek_to_position(&partition, position).await?,
            _ => instance.consumer.seek(&partition, it.offset).await?,
        }
    }
    if !times.is_empty() {
        seek_to_times(&mut instance, times).await?;
    }
    Ok(StatusCode::NO_CONTENT)
}

/// Seeks to the first record at or after each time, or to the end if there is none.
async fn seek_to_times(
    instance: &mut Instance,
    times: Vec<(TopicPartition, OffsetSpec)>,
) -> Result<()> {
    // Look up the ends first, so that a record written between the lookups is not skipped.
    let latest = times.iter().map(|(partition, _)| (partition.clone(), OffsetSpec::Latest));
    let ends = instance.consumer.list_offsets(latest.collect()).await?;
    let mut offsets = BTreeMap::new();
    for (partition, listed) in ends.into_iter().chain(instance.consumer.list_offsets(times).await?)
    {
        if let offset @ 0.. = listed?.offset {
            offsets.insert(partition, offset);
        }
    }

    for (partition, offset) in offsets {
        instance.consumer.seek(&partition, offset).await?;
    }
    Ok(())
}

pub(super) async fn seek_to_beginning(
    call: Call,
    path: InstancePath,
    body: Bytes,
) -> Result<StatusCode> {
    lock(&call, path).await?.consumer.seek_to_beginning(&partitions_in(&body)?).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn seek_to_end(call: Call, path: InstancePath, body: Bytes) -> Result<StatusCode> {
    let partitions = partitions_in(&body)?;
    let mut instance = lock(&call, path).await?;
    instance.consumer.seek_to_end(&partitions).await?;
    // Resolve the end offsets now, not at the next poll, so that records written after the response
    // are not skipped.
    for partition in &partitions {
        instance.consumer.position(partition).await?;
    }
    Ok(StatusCode::NO_CONTENT)
}
