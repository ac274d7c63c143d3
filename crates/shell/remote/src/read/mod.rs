//! Reads remote segments through caches. A miss starts a download and returns at once.
//!
//! A sequential reader downloads runs of about eight windows, and keeps a run while it pauses
//! between fetches. A first read, a search, and a reader for which no run fits into the cache
//! download single windows, which one fetch usually consumes. So many readers neither evict each
//! other's partly read data nor wait for a slow one.

mod cache;
mod duplicates;
mod fetch;
mod search;

use std::fmt::Display;
use std::ops::Range;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_base::Offset;
use headwater_runtime::sync::{Notify, Permits, lock};
use headwater_storage::buffer_file::BufferFile;
use headwater_storage::throttle::Throttle;
use headwater_tier::RemoteSegment;
use headwater_tier::layout::{Manifest, ObjectKind};
use headwater_tier::window::{Corruption, Window, WindowIndex};

use crate::context::Context;
use crate::error::RemoteError;
use crate::segments::{get, get_indexes, invalid};
use cache::{Cache, Lookup, ReadPurpose};
pub use search::TimeQuery;

/// A downloaded range of a remote segment.
type WindowFile = BufferFile<Window>;

/// How many runs (byte ranges of a remote segment that are downloaded and cached as a unit) fit in
/// the cache. A run's size is `headwater.remote.cache.bytes` divided by this, up to
/// [`MAX_RUN_BYTES`].
const RUNS_PER_CACHE: u64 = 32;
const MAX_RUN_BYTES: u64 = 4 << 20;
const WINDOWS_PER_RUN: u64 = 8;
/// How long a large, partly consumed download from a remote segment is protected from cache
/// eviction after each read.
const RUN_PROTECTION: Duration = Duration::from_secs(10);
/// The memory limit of the cache of remote segment indexes. The cache needs about 160 KiB for each
/// GiB of records.
const INDEX_CACHE_BYTES: u64 = 32 << 20;
/// The maximum number of concurrent downloads of remote segments' index objects. Each is much
/// larger than the data that is cached from it.
const CONCURRENT_INDEX_DOWNLOADS: u64 = 8;
/// The delay before a failed download is reported to readers, so that their retries do not overload
/// the object store.
const FAILURE_DELAY: Duration = Duration::from_millis(250);

/// Why a read has no result.
enum Miss {
    /// The remote read has no result yet, because it is waiting for a download or for the remote
    /// log metadata.
    Pending,
    /// The read would need local disk I/O, and the calling thread must not block on that.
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
    /// The exact end offset of each downloaded byte range (window) of the remote segment. The
    /// offset index gives only an approximation.
    window_ends: Mutex<Vec<Option<Offset>>>,
}

/// The consecutive byte ranges (windows) of a remote segment that one download covers. The download
/// is cached under the index of its first window.
#[derive(Clone)]
struct Extent {
    windows: Range<usize>,
    is_run: bool,
}

impl Extent {
    fn window(number: usize) -> Self {
        Self { windows: number..number + 1, is_run: false }
    }

    fn bytes(&self, index: &WindowIndex) -> Range<u64> {
        index.range(self.windows.start).start..index.range(self.windows.end - 1).end
    }
}

enum Download {
    Indexes(Arc<RemoteSegment>),
    Records(Arc<OpenSegment>, Extent),
}

pub(crate) struct Reader {
    context: Arc<Context>,
    run_bytes: u64,
    segments: Mutex<Cache<OpenSegment>>,
    windows: Mutex<Cache<WindowFile>>,
    runs: Mutex<Cache<WindowFile>>,
    /// The downloads that have not started yet. Each has reserved a cache entry, which bounds their
    /// number.
    requested: Mutex<Vec<Download>>,
    download_due: Notify,
    index_downloads: Permits,
    throttle: Throttle,
    /// Makes downloads pass the remote read throttle in request order. Otherwise the download that
    /// a reader needs now would also be delayed by the quota that its read-ahead downloads use.
    throttle_turn: Permits,
    sequential_reads: Mutex<fetch::SequentialReads>,
}

impl Reader {
    pub(crate) fn new(context: Arc<Context>) -> Self {
        let cache_bytes = context.values().cache_bytes;
        Self {
            context,
            run_bytes: (cache_bytes / RUNS_PER_CACHE).clamp(WINDOWS_PER_RUN, MAX_RUN_BYTES),
            segments: Mutex::new(Cache::new(INDEX_CACHE_BYTES)),
            windows: Mutex::new(Cache::new(cache_bytes / 4)),
            runs: Mutex::new(
                Cache::new(cache_bytes - cache_bytes / 4).with_read_protection(RUN_PROTECTION),
            ),
            requested: Mutex::default(),
            download_due: Notify::new(),
            index_downloads: Permits::new(CONCURRENT_INDEX_DOWNLOADS),
            throttle: Throttle::default(),
            throttle_turn: Permits::new(1),
            sequential_reads: Mutex::default(),
        }
    }

    pub(crate) fn release_idle(&self) {
        let now = self.context.runtime.now();
        lock(&self.segments).release_idle(now);
        lock(&self.windows).release_idle(now);
        lock(&self.runs).release_idle(now);
    }

    fn segment(
        &self,
        segment: &Arc<RemoteSegment>,
        need: ReadPurpose<'_>,
    ) -> Result<Arc<OpenSegment>, Miss> {
        let runtime = &self.context.runtime;
        let key = (segment.id, 0);
        let lookup = lock(&self.segments).get(key, 0, need, runtime.now());
        if matches!(lookup, Lookup::Reserved) {
            self.request(Download::Indexes(Arc::clone(segment)));
        }
        ready(lookup)
    }

    fn window(
        &self,
        open: &Arc<OpenSegment>,
        number: usize,
        need: ReadPurpose<'_>,
    ) -> Result<Arc<WindowFile>, Miss> {
        self.extent(open, Extent::window(number), need)
    }

    fn cache_of(&self, extent: &Extent) -> &Mutex<Cache<WindowFile>> {
        if extent.is_run { &self.runs } else { &self.windows }
    }

    /// Chooses the range of a remote segment to download for reading window `number`; a window is
    /// the smallest unit of download. A cached range is preferred. Otherwise a sequential reader
    /// gets several consecutive windows if the cache has space, and any other read gets just the
    /// one window.
    fn choose_extent(&self, open: &OpenSegment, number: usize, is_sequential: bool) -> Extent {
        let id = open.segment.id;
        let run = open.index.run_of(number, self.run_bytes);
        let has_window = lock(&self.windows).find(id, number..number + 1).is_some();
        let runs = lock(&self.runs);
        let cached = runs.find(id, run.start..number + 1);
        let rest = Extent { windows: cached.unwrap_or(number)..run.end, is_run: true };
        let bytes = rest.bytes(&open.index);
        let fits = || runs.has_space(bytes.end - bytes.start, self.context.runtime.now());
        if cached.is_some() || (is_sequential && !has_window && fits()) {
            rest
        } else {
            Extent::window(number)
        }
    }

    fn extent(
        &self,
        open: &Arc<OpenSegment>,
        extent: Extent,
        need: ReadPurpose<'_>,
    ) -> Result<Arc<WindowFile>, Miss> {
        let runtime = &self.context.runtime;
        let key = (open.segment.id, extent.windows.start);
        let range = extent.bytes(&open.index);
        let lookup =
            lock(self.cache_of(&extent)).get(key, range.end - range.start, need, runtime.now());
        if matches!(lookup, Lookup::Reserved) {
            self.request(Download::Records(Arc::clone(open), extent));
        }
        ready(lookup)
    }

    /// Queues a download from remote storage for a background task to start. The caller may be on
    /// an I/O thread, which cannot start tasks itself.
    fn request(&self, download: Download) {
        lock(&self.requested).push(download);
        self.download_due.notify_one();
    }

    /// Starts the queued downloads, until the future is dropped.
    pub(crate) async fn run(self: &Arc<Self>) {
        loop {
            self.download_due.notified().await;
            let requested = std::mem::take(&mut *lock(&self.requested));
            for download in requested {
                self.context
                    .runtime
                    .spawn_detached("remote read", Arc::clone(self).download(download));
            }
        }
    }

    async fn download(self: Arc<Self>, download: Download) {
        let runtime = &self.context.runtime;
        match download {
            Download::Indexes(segment) => {
                let key = (segment.id, 0);
                let result = self.download_indexes(segment).await;
                self.count_download(result.is_err()).await;
                lock(&self.segments).finish(key, result, runtime.now());
            }
            Download::Records(open, extent) => {
                let id = open.segment.id;
                let result = self.download_extent(open, extent.clone()).await;
                self.count_download(result.is_err()).await;
                if matches!(result, Err(RemoteError::Invalid { .. })) {
                    // The downloaded data failed validation. Evict the segment's cached indexes
                    // too, because they may be what is corrupt.
                    lock(&self.segments).invalidate((id, 0));
                }
                lock(self.cache_of(&extent)).finish(
                    (id, extent.windows.start),
                    result,
                    runtime.now(),
                );
            }
        }
    }

    async fn count_download(&self, has_failed: bool) {
        self.context.counters.fetch_requests.add_shared(1);
        if has_failed {
            self.context.counters.fetch_errors.add_shared(1);
            self.context.runtime.sleep(FAILURE_DELAY).await;
        }
    }

    async fn download_indexes(
        &self,
        segment: Arc<RemoteSegment>,
    ) -> Result<(OpenSegment, u64), RemoteError> {
        let _permit = self.index_downloads.acquire(1).await;
        let ((manifest, indexes), window_bytes) =
            (get_indexes(&self.context, &segment).await?, self.run_bytes / WINDOWS_PER_RUN);
        let open = move || {
            let index = WindowIndex::new(&segment, &indexes, window_bytes);
            let index = index.map_err(|error| invalid(&segment, ObjectKind::Indexes, &error))?;
            // Cap the size charged for this entry at 1/16 of the index cache, because a
            // `read_committed` fetch needs the indexes of several segments to be cached at once.
            let bytes = index.memory_bytes().min(INDEX_CACHE_BYTES / 16);
            let window_ends = Mutex::new(vec![None; index.window_count()]);
            Ok((OpenSegment { segment, manifest, index, window_ends }, bytes))
        };
        self.context.read_threads.run(open).await
    }

    async fn download_extent(
        &self,
        open: Arc<OpenSegment>,
        extent: Extent,
    ) -> Result<(WindowFile, u64), RemoteError> {
        let context = &self.context;
        let batches = extent.bytes(&open.index);
        // Also download the next batch's base offset (8 bytes), to detect a corrupt, too high base
        // offset in the last batch.
        let range = batches.start..(batches.end + size_of::<i64>() as u64).min(open.segment.bytes);
        let stored = open.manifest.stored_range(range.clone());
        let stored =
            stored.map_err(|error| invalid(&open.segment, ObjectKind::Manifest, &error))?;

        let turn = self.throttle_turn.acquire(1).await;
        self.throttle
            .moved(
                &context.runtime,
                stored.end - stored.start,
                || context.values().fetch_rate,
                || false,
            )
            .await;
        drop(turn);

        let stored = if stored.is_empty() {
            Vec::new()
        } else {
            get(context, &open.segment, ObjectKind::Log, Some(stored)).await?
        };
        context.counters.fetch_bytes.add_shared(stored.len() as u64);

        let verify = move || {
            let invalid = |error: &dyn Display| invalid(&open.segment, ObjectKind::Log, error);
            let mut bytes =
                open.manifest.decode_range(range, stored).map_err(|error| invalid(&error))?;
            let next = bytes.split_off(bytes.len().min((batches.end - batches.start) as usize));

            let window = open
                .index
                .verify_run(extent.windows.clone(), bytes)
                .map_err(|error| invalid(&error))?;
            if next
                .first_chunk()
                .is_some_and(|base| i64::from_be_bytes(*base) < window.end_offset().0)
            {
                return Err(invalid(&Corruption::Batch(window.end_offset())));
            }

            lock(&open.window_ends)[extent.windows.end - 1] = Some(window.end_offset());
            let bytes = window.memory_bytes();
            Ok((BufferFile(window), bytes))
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
