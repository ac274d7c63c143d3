//! Verifies the remote copy of records that a replica is about to delete from its disk.

use std::ops::Range;
use std::sync::Arc;

use headwater_base::Offset;
use headwater_records::{BatchHeader, batches};
use headwater_storage::partition::Partition;
use headwater_tier::RemoteSegment;
use headwater_tier::layout::{Manifest, ObjectKind};
use headwater_tier::window::WindowIndex;

use crate::context::Context;
use crate::error::RemoteError;
use crate::segments::{get, get_indexes, invalid};

/// The size of the downloads when all batches are verified, and when only the last one is.
const FULL_WINDOW_BYTES: u64 = 4 << 20;
const LAST_WINDOW_BYTES: u64 = 64 << 10;

/// How many of a copy's batches are downloaded.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Depth {
    LastBatch,
    AllBatches,
}

/// A remote segment's layout, shared with the threads that decode its batches.
struct Layout {
    segment: Arc<RemoteSegment>,
    manifest: Manifest,
    index: WindowIndex,
}

/// Verifies that `segment` has its three objects with their full sizes, valid indexes, and the
/// partition's own batch at the end of `offsets`.
///
/// Equal offsets and leader epochs do not prove that the records are equal, because a cluster that
/// was rolled back uses its epochs again. Two logs that have diverged differ in their last batch.
///
/// # Errors
/// An error for which [`RemoteError::is_damage`] holds if the segment is not a complete copy.
pub(crate) async fn verify_copy(
    context: &Context,
    partition: &Arc<Partition>,
    segment: &Arc<RemoteSegment>,
    offsets: Range<Offset>,
    depth: Depth,
) -> Result<(), RemoteError> {
    let _permit = context.confirmations.acquire(1).await;
    let layout = open(context, segment, depth).await?;
    check_size(context, &layout).await?;

    let last = offsets.end + -1;
    let first = if depth == Depth::AllBatches { offsets.start } else { last };
    let mut stored = None;
    for window in layout.index.window_for(first)..layout.index.window_count() {
        stored = find_batch(context, &layout, window, last).await?;
        if stored.is_some() {
            break;
        }
    }

    let shared = Arc::clone(partition);
    let own = context.copy_threads.run(move || shared.batch_at(last)).await?;
    // An empty batch may stand for records whose loss was accepted, and which the copy still has.
    let own = own.filter(|own| own.record_count > 0);
    let identity = |batch: BatchHeader| (batch.base_offset, batch.crc);
    if own.is_some_and(|own| stored.map(identity) != Some(identity(own))) {
        let cause = format!("its batch at offset {last} differs from the local one");
        return Err(invalid(segment, ObjectKind::Log, &cause));
    }
    Ok(())
}

async fn open(
    context: &Context,
    segment: &Arc<RemoteSegment>,
    depth: Depth,
) -> Result<Arc<Layout>, RemoteError> {
    let (manifest, indexes) = get_indexes(context, segment).await?;
    let segment = Arc::clone(segment);
    let window_bytes = match depth {
        Depth::AllBatches => FULL_WINDOW_BYTES,
        Depth::LastBatch => LAST_WINDOW_BYTES,
    };
    let open = move || {
        let index = WindowIndex::new(&segment, &indexes, window_bytes)
            .map_err(|error| invalid(&segment, ObjectKind::Indexes, &error))?;
        Ok(Arc::new(Layout { segment, manifest, index }))
    };
    context.copy_threads.run(open).await
}

impl Layout {
    fn stored_range(&self, bytes: Range<u64>) -> Result<Range<u64>, RemoteError> {
        let stored = self.manifest.stored_range(bytes);
        stored.map_err(|error| invalid(&self.segment, ObjectKind::Manifest, &error))
    }
}

/// Checks that the log object has its last byte.
async fn check_size(context: &Context, layout: &Layout) -> Result<(), RemoteError> {
    let size = layout.stored_range(0..layout.segment.bytes)?.end;
    if size == 0 {
        return Ok(());
    }
    get(context, &layout.segment, ObjectKind::Log, Some(size - 1..size)).await.map(drop)
}

/// Downloads and verifies one window, and returns its first batch that ends at or after `offset`.
async fn find_batch(
    context: &Context,
    layout: &Arc<Layout>,
    window: usize,
    offset: Offset,
) -> Result<Option<BatchHeader>, RemoteError> {
    let range = layout.index.range(window);
    if range.is_empty() {
        return Ok(None);
    }
    let stored = layout.stored_range(range.clone())?;
    let stored = get(context, &layout.segment, ObjectKind::Log, Some(stored)).await?;

    let layout = Arc::clone(layout);
    let find = move || {
        let Layout { segment, manifest, index } = &*layout;
        let bytes = manifest
            .decode_range(range, stored)
            .map_err(|error| invalid(segment, ObjectKind::Log, &error))?;
        let window = index
            .verify(window, bytes)
            .map_err(|error| invalid(segment, ObjectKind::Log, &error))?;
        let mut headers = batches(&window.bytes).flatten().map(|batch| *batch.header());
        Ok(headers.find(|header| header.last_offset() >= offset))
    };
    context.copy_threads.run(find).await
}
