//! Reads remote segments through two caches, of indexes and of windows. A miss starts a download and returns at once.

mod cache;
mod duplicates;
mod fetch;
mod file;
mod search;

use std::fmt::Display;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_base::Offset;
use headwater_runtime::sync::{Permits, lock};
use headwater_storage::throttle::Throttle;
use headwater_tier::RemoteSegment;
use headwater_tier::layout::{Manifest, ObjectKind};
use headwater_tier::window::{Corruption, WindowIndex};

use crate::context::Context;
use crate::error::RemoteError;
use crate::segments::{get, get_indexes, invalid};
use cache::{Cache, Lookup, Need};
use file::WindowFile;
pub use search::TimeQuery;

/// The number of windows that fit into `headwater.remote.cache.bytes`, unless they would exceed [`MAX_WINDOW_BYTES`].
const WINDOWS_PER_CACHE: u64 = 32;
const MAX_WINDOW_BYTES: u64 = 4 << 20;
const INDEX_CACHE_BYTES: u64 = 16 << 20;
/// Limits the downloads of index objects, which are much larger than the part that is cached.
const CONCURRENT_INDEX_DOWNLOADS: u64 = 8;
/// How long a failed download is withheld from readers, so that their retries do not overload the store.
const FAILURE_DELAY: Duration = Duration::from_millis(250);

/// Why a read has no result.
enum Miss {
    /// A download or the metadata is pending.
    Pending,
    /// The read needs the local disk, which the calling thread must not wait for.
    NotCached,
    Failed(Arc<RemoteError>),
}

impl From<RemoteError> for Miss {
    fn from(error: RemoteError) -> Self {
        Miss::Failed(Arc::new(error))
    }
}

/// A remote segment with its downloaded manifest and indexes.
struct OpenSegment {
    segment: Arc<RemoteSegment>,
    manifest: Manifest,
    index: WindowIndex,
    /// The end offset of each window that has been downloaded, which the index gives only approximately.
    window_ends: Mutex<Vec<Option<Offset>>>,
}

pub(crate) struct Reader {
    context: Arc<Context>,
    window_bytes: u64,
    segments: Mutex<Cache<OpenSegment>>,
    windows: Mutex<Cache<WindowFile>>,
    index_downloads: Permits,
    throttle: Throttle,
    streaks: Mutex<fetch::Streaks>,
}

impl Reader {
    pub(crate) fn new(context: Arc<Context>) -> Self {
        let cache_bytes = context.values().cache_bytes;
        Self {
            context,
            window_bytes: (cache_bytes / WINDOWS_PER_CACHE).clamp(1, MAX_WINDOW_BYTES),
            segments: Mutex::new(Cache::new(INDEX_CACHE_BYTES)),
            windows: Mutex::new(Cache::new(cache_bytes)),
            index_downloads: Permits::new(CONCURRENT_INDEX_DOWNLOADS),
            throttle: Throttle::default(),
            streaks: Mutex::default(),
        }
    }

    pub(crate) fn release_idle(&self) {
        let now = self.context.runtime.now();
        lock(&self.segments).release_idle(now);
        lock(&self.windows).release_idle(now);
    }

    fn segment(
        self: &Arc<Self>,
        segment: &Arc<RemoteSegment>,
        need: Need<'_>,
    ) -> Result<Arc<OpenSegment>, Miss> {
        let (runtime, key) = (&self.context.runtime, (segment.id, 0));
        let lookup = lock(&self.segments).get(key, 0, need, runtime.now());
        if matches!(lookup, Lookup::Reserved) {
            let (reader, segment) = (Arc::clone(self), Arc::clone(segment));
            runtime.spawn_on(runtime.control_core(), "remote indexes", move |runtime| async move {
                let result = reader.download_indexes(segment).await;
                reader.count_download(result.is_err()).await;
                lock(&reader.segments).finish(key, result, runtime.now());
            });
        }
        ready(lookup)
    }

    fn window(
        self: &Arc<Self>,
        open: &Arc<OpenSegment>,
        number: usize,
        need: Need<'_>,
    ) -> Result<Arc<WindowFile>, Miss> {
        let (runtime, key, range) =
            (&self.context.runtime, (open.segment.id, number), open.index.range(number));
        let lookup = lock(&self.windows).get(key, range.end - range.start, need, runtime.now());
        if matches!(lookup, Lookup::Reserved) {
            let (reader, open) = (Arc::clone(self), Arc::clone(open));
            runtime.spawn_on(runtime.control_core(), "remote read", move |runtime| async move {
                let result = reader.download_window(open, number).await;
                reader.count_download(result.is_err()).await;
                if matches!(result, Err(RemoteError::Invalid { .. })) {
                    // Download the indexes again too, because they may be the damaged part.
                    lock(&reader.segments).invalidate((key.0, 0));
                }
                lock(&reader.windows).finish(key, result, runtime.now());
            });
        }
        ready(lookup)
    }

    async fn count_download(&self, has_failed: bool) {
        self.context.counters.fetch_requests.add_shared(1);
        if has_failed {
            self.context.counters.fetch_errors.add_shared(1);
            self.context.runtime.sleep(FAILURE_DELAY).await;
        }
    }

    async fn download_indexes(&self, segment: Arc<RemoteSegment>) -> Result<(OpenSegment, u64), RemoteError> {
        let _permit = self.index_downloads.acquire(1).await;
        let ((manifest, indexes), window_bytes) =
            (get_indexes(&self.context, &segment).await?, self.window_bytes);
        let open = move || {
            let index = WindowIndex::new(&segment, &indexes, window_bytes);
            let index = index.map_err(|error| invalid(&segment, ObjectKind::Indexes, &error))?;
            // Cap the charge, because a `read_committed` fetch needs the indexes of several segments at once.
            let bytes = index.memory_bytes().min(INDEX_CACHE_BYTES / 16);
            let window_ends = Mutex::new(vec![None; index.window_count()]);
            Ok((OpenSegment { segment, manifest, index, window_ends }, bytes))
        };
        self.context.read_threads.run(open).await
    }

    async fn download_window(
        &self,
        open: Arc<OpenSegment>,
        number: usize,
    ) -> Result<(WindowFile, u64), RemoteError> {
        let (context, batches) = (&self.context, open.index.range(number));
        // Also download the next batch's base offset, which shows whether that of the window's last batch is too high.
        let range = batches.start..(batches.end + size_of::<i64>() as u64).min(open.segment.bytes);
        let stored = open.manifest.stored_range(range.clone());
        let stored = stored.map_err(|error| invalid(&open.segment, ObjectKind::Manifest, &error))?;
        self.throttle
            .moved(&context.runtime, stored.end - stored.start, || context.values().fetch_rate, || false)
            .await;
        let stored = if stored.is_empty() {
            Vec::new()
        } else {
            get(context, &open.segment, ObjectKind::Log, Some(stored)).await?
        };
        context.counters.fetch_bytes.add_shared(stored.len() as u64);
        let verify = move || {
            let invalid = |error: &dyn Display| invalid(&open.segment, ObjectKind::Log, error);
            let mut bytes = open.manifest.decode_range(range, stored).map_err(|error| invalid(&error))?;
            let next = bytes.split_off(bytes.len().min((batches.end - batches.start) as usize));
            let window = open.index.verify(number, bytes).map_err(|error| invalid(&error))?;
            if next.first_chunk().is_some_and(|base| i64::from_be_bytes(*base) < window.end_offset().0) {
                return Err(invalid(&Corruption::Batch(window.end_offset())));
            }
            lock(&open.window_ends)[number] = Some(window.end_offset());
            let bytes = window.memory_bytes();
            Ok((WindowFile(window), bytes))
        };
        context.read_threads.run(verify).await
    }
}

fn ready<T>(lookup: Lookup<T>) -> Result<Arc<T>, Miss> {
    match lookup {
        Lookup::Ready(value) => Ok(value),
        Lookup::Reserved | Lookup::Pending => Err(Miss::Pending),
        Lookup::Failed(error) => Err(Miss::Failed(error)),
    }
}
