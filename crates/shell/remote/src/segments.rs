//! Uploads and downloads the objects that make up a remote segment: its records, its indexes and
//! its manifest.

use std::fmt::Display;
use std::io;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::planted;
use headwater_log::{ExportedSegment, LogError, LogSlice, SegmentIndexes};
use headwater_records::crc32c;
use headwater_tier::layout::{Manifest, ObjectKind, encode_objects, object_key};
use headwater_tier::{RemoteSegment, SegmentState, records};

use crate::context::Context;
use crate::error::RemoteError;

/// The size of a multipart upload's parts, which is the minimum of S3.
const PART_BYTES: u64 = 5 << 20;

pub(crate) fn invalid(
    segment: &RemoteSegment,
    kind: ObjectKind,
    cause: &dyn Display,
) -> RemoteError {
    RemoteError::Invalid { key: object_key(segment, kind), cause: cause.to_string() }
}

/// Downloads one of a segment's objects, or exactly `range` of it.
pub(crate) async fn get(
    context: &Context,
    segment: &RemoteSegment,
    kind: ObjectKind,
    range: Option<Range<u64>>,
) -> Result<Vec<u8>, RemoteError> {
    let key = object_key(segment, kind);
    let bytes = context.request(&key, |store| store.get(&key, range.clone())).await?;
    match range {
        Some(range) if bytes.len() as u64 != range.end - range.start => {
            Err(invalid(segment, kind, &"it is too short"))
        }
        _ => Ok(bytes),
    }
}

pub(crate) async fn get_indexes(
    context: &Context,
    segment: &Arc<RemoteSegment>,
) -> Result<(Manifest, SegmentIndexes), RemoteError> {
    let manifest = get(context, segment, ObjectKind::Manifest, None).await?;
    let indexes = get(context, segment, ObjectKind::Indexes, None).await?;
    let segment = Arc::clone(segment);
    let decode = move || {
        let manifest = Manifest::parse(&manifest)
            .map_err(|error| invalid(&segment, ObjectKind::Manifest, &error))?;
        let indexes = manifest
            .decode_indexes(&segment, &indexes)
            .map_err(|error| invalid(&segment, ObjectKind::Indexes, &error))?;
        Ok((manifest, indexes))
    };
    context.read_threads.run(decode).await
}

pub(crate) async fn commit_state(
    context: &Context,
    segment: &RemoteSegment,
    state: SegmentState,
) -> Result<(), RemoteError> {
    let record = records::state_changed(
        segment,
        state,
        context.storage.config().node_id,
        context.runtime.wall_clock_ms(),
    );
    context.metadata.append(segment.partition, &record).await
}

/// Deletes a segment that is in `state`, and records that in the metadata topic.
pub(crate) async fn delete(
    context: &Context,
    segment: &RemoteSegment,
    state: SegmentState,
) -> Result<(), RemoteError> {
    context.counters.delete_requests.add_shared(1);
    let deleted = async {
        context.ownership.check(context, Duration::ZERO).await?.require_owner()?;
        if state < SegmentState::DeleteStarted {
            commit_state(context, segment, SegmentState::DeleteStarted).await?;
        }
        delete_objects(context, segment, state != SegmentState::CopyFinished).await?;
        commit_state(context, segment, SegmentState::DeleteFinished).await
    };
    deleted.await.inspect_err(|_| context.counters.delete_errors.add_shared(1))?;
    tracing::info!(object = object_key(segment, ObjectKind::Log), "deleted a remote segment");
    Ok(())
}

async fn delete_objects(
    context: &Context,
    segment: &RemoteSegment,
    may_be_incomplete: bool,
) -> Result<(), RemoteError> {
    // Delete the manifest first, because its presence marks a segment as complete.
    for kind in [ObjectKind::Manifest, ObjectKind::Indexes, ObjectKind::Log] {
        let key = object_key(segment, kind);
        if may_be_incomplete {
            context.request(&key, |store| store.abort_uploads(&key)).await?;
        }
        context.request(&key, |store| store.delete(&key)).await?;
    }
    Ok(())
}

/// Discards the uploaded parts of a failed copy.
pub(crate) async fn abort_upload(
    context: &Context,
    failed: &RemoteSegment,
) -> Result<(), RemoteError> {
    let key = object_key(failed, ObjectKind::Log);
    context.request(&key, |store| store.abort_uploads(&key)).await
}

/// One attempt to upload a segment.
pub(crate) struct Upload<'a> {
    pub(crate) context: &'a Context,
    pub(crate) segment: &'a RemoteSegment,
    pub(crate) source: &'a ExportedSegment,
    /// Returns whether the segment upload should continue. It is called before each write to the
    /// object store; false ends the upload with [`RemoteError::Outdated`].
    pub(crate) is_wanted: &'a dyn Fn() -> bool,
}

impl Upload<'_> {
    /// Uploads the segment's log, indexes and manifest, and verifies each by reading it back, so
    /// that verification does not rely on the object store's checksums.
    pub(crate) async fn run(&self) -> Result<(), RemoteError> {
        self.put_log().await?;
        self.verify_log().await?;
        let objects = encode_objects(self.segment, &self.source.indexes);
        for (kind, bytes) in
            [(ObjectKind::Indexes, objects.indexes), (ObjectKind::Manifest, objects.manifest)]
        {
            self.put(kind, bytes.clone()).await?;
            self.check(kind, get(self.context, self.segment, kind, None).await? == bytes)?;
        }
        Ok(())
    }

    async fn put(&self, kind: ObjectKind, bytes: Vec<u8>) -> Result<(), RemoteError> {
        self.admit_write(bytes.len()).await?;
        let key = object_key(self.segment, kind);
        self.context.request(&key, |store| store.put(&key, bytes)).await
    }

    async fn put_log(&self) -> Result<(), RemoteError> {
        let context = self.context;
        let key = object_key(self.segment, ObjectKind::Log);
        let len = self.source.slice.len;
        if len <= PART_BYTES {
            return self.put(ObjectKind::Log, self.read_part(0).await?).await;
        }
        let upload = context.request(&key, |store| store.start_upload(&key)).await?;
        let mut tags = Vec::new();
        for start in (0..len).step_by(PART_BYTES as usize) {
            let part = self.read_part(start).await?;
            self.admit_write(part.len()).await?;
            tags.push(
                context
                    .request(&key, |store| store.put_part(&key, &upload, tags.len(), part))
                    .await?,
            );
        }
        context.request(&key, |store| store.complete_upload(&key, &upload, tags)).await
    }

    async fn read_part(&self, start: u64) -> Result<Vec<u8>, RemoteError> {
        let LogSlice { file, position, len, segment_base_offset, .. } = self.source.slice.clone();
        let read = move || {
            let mut part = vec![0; PART_BYTES.min(len - start) as usize];
            let is_complete = file.read_at(&mut part, position + start)? == part.len();
            if is_complete { Ok(part) } else { Err(io::ErrorKind::UnexpectedEof.into()) }
        };
        let failed = |source| LogError::Io {
            path: format!("the local segment at offset {segment_base_offset}"),
            source,
        };
        Ok(self.context.copy_threads.run(read).await.map_err(failed)?)
    }

    /// Delays an upload or a read-back of `bytes`, unless the operator has set a copy quota.
    async fn pace(&self, bytes: u64) {
        if self.context.values().copy_rate.is_none() {
            self.context.pacer.wait(bytes).await;
        }
    }

    /// Waits until pacing or the copy quota allows a write of `bytes`.
    async fn admit_write(&self, bytes: usize) -> Result<(), RemoteError> {
        self.pace(bytes as u64).await;

        let Context { runtime, copy_throttle, .. } = self.context;
        copy_throttle
            .moved(
                runtime,
                bytes as u64,
                || self.context.values().copy_rate,
                || !(self.is_wanted)(),
            )
            .await;
        if (self.is_wanted)() { Ok(()) } else { Err(RemoteError::Outdated) }
    }

    async fn verify_log(&self) -> Result<(), RemoteError> {
        planted!(self.context.runtime.planted(), CopyUnverified, return Ok(()));
        let mut start = 0;
        for (len, checksum) in &self.source.checksums {
            self.pace(*len).await;
            let stored =
                get(self.context, self.segment, ObjectKind::Log, Some(start..start + len)).await?;
            self.check(
                ObjectKind::Log,
                self.context.copy_threads.run(move || crc32c(&stored)).await == *checksum,
            )?;
            start += len;
        }
        Ok(())
    }

    fn check(&self, kind: ObjectKind, is_equal: bool) -> Result<(), RemoteError> {
        if is_equal {
            Ok(())
        } else {
            Err(invalid(self.segment, kind, &"it differs from the local segment after the upload"))
        }
    }
}
