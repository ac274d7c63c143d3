//! The resources that all parts of tiered storage share.

use std::future::poll_fn;
use std::io;
use std::sync::Arc;
use std::task::Poll;

use headwater_base::config::remote::RemoteLogValues;
use headwater_runtime::metrics::Counter;
use headwater_runtime::sync::Permits;
use headwater_runtime::{IoPool, LineLimit, Panicked, Runtime, exempt};
use headwater_storage::Storage;
use headwater_storage::throttle::Throttle;

use crate::error::RemoteError;
use crate::metadata::{Metadata, MetadataTopic};
use crate::pacer::Pacer;
use crate::standing::Ownership;
use crate::store::{ObjectStore, StoreError, StoreFuture};

const COPY_THREADS: usize = 2;
const READ_THREADS: usize = 4;
const THREAD_QUEUE: usize = 1024;
const CONCURRENT_CONFIRMATIONS: u64 = 8;

/// Tiered storage counters, accumulated since the broker started.
#[derive(Default)]
pub struct Counters {
    /// Attempts to copy a segment.
    pub copy_requests: Counter,
    pub copy_errors: Counter,
    /// The size of the segments whose copy was verified.
    pub copy_bytes: Counter,
    /// Downloads of a segment's indexes, or of a range of its records.
    pub fetch_requests: Counter,
    pub fetch_errors: Counter,
    /// The size of the downloaded records.
    pub fetch_bytes: Counter,
    /// Attempts to delete a segment.
    pub delete_requests: Counter,
    pub delete_errors: Counter,
}

pub(crate) struct Context {
    pub(crate) runtime: Runtime,
    pub(crate) storage: Arc<Storage>,
    pub(crate) metadata: Metadata,
    pub(crate) ownership: Ownership,
    /// The I/O threads that read local segments for upload to remote storage. Downloads use
    /// separate threads, so that they do not wait for these long reads.
    pub(crate) copy_threads: IoPool,
    pub(crate) read_threads: IoPool,
    /// Limits the concurrent uploads and deletions, and so the memory of the uploads' buffers.
    pub(crate) transfers: Permits,
    /// Limits the number of remote segments that are verified at once, and so their memory.
    pub(crate) confirmations: Permits,
    /// Enforces the copy quota, if one is set.
    pub(crate) copy_throttle: Throttle,
    /// Limits the rate of copies if no quota is set.
    pub(crate) pacer: Pacer,
    pub(crate) counters: Counters,
    pub(crate) warnings: LineLimit,
    store: Arc<dyn ObjectStore>,
}

impl Context {
    pub(crate) fn new(
        storage: Arc<Storage>,
        store: Arc<dyn ObjectStore>,
        topic: Box<dyn MetadataTopic>,
    ) -> io::Result<Self> {
        tracing::info!(?store, "tiered storage is enabled");
        let runtime = storage.runtime.clone();
        let read_threads = runtime.io_pool("remote-read", READ_THREADS, THREAD_QUEUE)?;
        Ok(Self {
            metadata: Metadata::new(runtime.clone(), read_threads.clone(), topic),
            ownership: Ownership::new(),
            copy_threads: runtime.io_pool("remote-copy", COPY_THREADS, THREAD_QUEUE)?,
            read_threads,
            transfers: Permits::new(storage.config().remote_log().concurrent_copies),
            confirmations: Permits::new(CONCURRENT_CONFIRMATIONS),
            copy_throttle: Throttle::default(),
            pacer: Pacer::new(Arc::clone(&storage)),
            counters: Counters::default(),
            warnings: LineLimit::new(),
            runtime,
            storage,
            store,
        })
    }

    pub(crate) fn values(&self) -> RemoteLogValues {
        self.storage.config().remote_log()
    }

    /// Sends one request to the store, with a time limit. A panic of the store becomes an error.
    pub(crate) async fn request<T>(
        &self,
        key: &str,
        send: impl FnOnce(&dyn ObjectStore) -> StoreFuture<T>,
    ) -> Result<T, RemoteError> {
        let response = self.response(exempt(|| send(&*self.store))).await;
        response.map_err(|cause| RemoteError::Store { key: key.to_owned(), cause })
    }

    /// Downloads a whole object; `None` if it does not exist.
    pub(crate) async fn find(&self, key: &str) -> Result<Option<Vec<u8>>, RemoteError> {
        match self.request(key, |store| store.get(key, None)).await {
            Err(RemoteError::Store { cause: StoreError::NotFound, .. }) => Ok(None),
            found => found.map(Some),
        }
    }

    async fn response<T>(&self, sent: Result<StoreFuture<T>, Panicked>) -> Result<T, StoreError> {
        let mut response = sent.map_err(StoreError::Panicked)?;
        let response = poll_fn(|task| {
            exempt(|| response.as_mut().poll(task))
                .unwrap_or_else(|it| Poll::Ready(Err(StoreError::Panicked(it))))
        });
        self.runtime
            .timeout(self.values().request_timeout, response)
            .await
            .unwrap_or(Err(StoreError::TimedOut))
    }
}
