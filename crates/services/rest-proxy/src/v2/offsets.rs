//! The committed offsets and the positions of a consumer instance.

use axum::Json;
use axum::body::Bytes;
use axum::http::StatusCode;
use headwater_client::admin::CommittedOffset;
use headwater_client::consumer::Offsets;
use serde::{Deserialize, Serialize};

use super::consumers::{InstancePath, PartitionName, lock, partitions_in};
use crate::call::Call;
use crate::error::{ErrorKind, Result};

#[derive(Serialize, Deserialize)]
struct PartitionOffset {
    #[serde(flatten)]
    name: PartitionName,
    offset: i64,
    metadata: Option<String>,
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
    let instance = lock(&call, path).await?;
    let Some(processed) = request.offsets else {
        instance.consumer.commit().await?;
        return Ok(StatusCode::OK);
    };
    let mut offsets = Offsets::new();
    for it in processed {
        let next = it.offset.checked_add(1).filter(|next| *next >= 0);
        let offset = next.ok_or_else(|| {
            ErrorKind::InvalidBody.with(format!("{} is not an offset.", it.offset))
        })?;
        offsets.insert(
            it.name.into(),
            CommittedOffset { metadata: it.metadata.unwrap_or_default(), ..offset.into() },
        );
    }
    instance.consumer.commit_offsets(offsets).await?;
    Ok(StatusCode::OK)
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
        offsets.extend(committed?.map(|it| PartitionOffset {
            name: partition.into(),
            offset: it.offset,
            metadata: Some(it.metadata),
        }));
    }
    Ok(Json(OffsetList { offsets: Some(offsets) }))
}

pub(super) async fn seek(call: Call, path: InstancePath, body: Bytes) -> Result<StatusCode> {
    let request: OffsetList = serde_json::from_slice(&body)?;
    let mut instance = lock(&call, path).await?;
    for it in request.offsets.unwrap_or_default() {
        instance.consumer.seek(&it.name.into(), it.offset).await?;
    }
    Ok(StatusCode::NO_CONTENT)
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
