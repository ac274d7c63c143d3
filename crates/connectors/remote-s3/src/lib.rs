//! The [`ObjectStore`] of tiered storage for S3 and compatible servers, with the credentials and
//! the HTTP client of the AWS connectors.
//!
//! Invariants
//! - Requests run on this crate's threads. A panic there fails one request, and dropping a
//!   response's future cancels its request.
//! - Only `NoSuchKey` means that an object does not exist. A missing bucket, or a proxy's 404, is a
//!   failure.
//! - Uploads have no checksum by default, because the broker reads each object back.
//!
//! This crate stores opaque objects and has no knowledge of log segments. Its caller applies the
//! request timeouts.

mod bucket;
mod config;
#[cfg(test)]
mod tests;
mod worker;

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use futures_util::future::BoxFuture;
use headwater_connect_data::ConnectError;
use headwater_remote::store::{ObjectStore, StoreError, StoreFuture};
use headwater_runtime::Runtime;

use bucket::Bucket;
use worker::Worker;

const MAX_THREADS: usize = 4;

pub struct S3Store {
    /// The threads that run S3 requests, each with its own S3 client and connections, so that a
    /// response body is read and copied on one thread.
    workers: Vec<(Worker, Arc<Bucket>)>,
    next: AtomicUsize,
    prefix: String,
}

impl fmt::Debug for S3Store {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("S3Store").field("prefix", &self.prefix).finish_non_exhaustive()
    }
}

impl S3Store {
    /// Creates the store without sending a request. `settings` are those of Aiven's `S3Storage`,
    /// such as `s3.bucket.name`.
    ///
    /// # Errors
    /// A setting is invalid or not supported, or a thread cannot be started.
    pub fn new(
        runtime: &Runtime,
        settings: &BTreeMap<String, String>,
        prefix: &str,
    ) -> Result<Self, ConnectError> {
        let mut workers = Vec::new();
        for _ in 0..runtime.cores().div_ceil(2).clamp(1, MAX_THREADS) {
            let bucket = config::open(settings)?;
            let worker = Worker::start(runtime).map_err(|error| {
                ConnectError::fatal(format!("cannot start a thread: {error}")).with_source(error)
            })?;
            workers.push((worker, Arc::new(bucket)));
        }
        Ok(Self { workers, next: AtomicUsize::new(0), prefix: prefix.to_owned() })
    }

    fn send<T: Send + 'static>(
        &self,
        key: &str,
        request: impl FnOnce(Arc<Bucket>, String) -> BoxFuture<'static, Result<T, StoreError>>,
    ) -> StoreFuture<T> {
        let (worker, bucket) =
            &self.workers[self.next.fetch_add(1, Ordering::Relaxed) % self.workers.len()];
        worker.run(request(Arc::clone(bucket), format!("{}{key}", self.prefix)))
    }
}

impl ObjectStore for S3Store {
    fn put(&self, key: &str, bytes: Vec<u8>) -> StoreFuture<()> {
        self.send(key, |bucket, key| Box::pin(async move { bucket.put(&key, bytes).await }))
    }

    fn start_upload(&self, key: &str) -> StoreFuture<String> {
        self.send(key, |bucket, key| Box::pin(async move { bucket.start_upload(&key).await }))
    }

    fn put_part(
        &self,
        key: &str,
        upload: &str,
        index: usize,
        bytes: Vec<u8>,
    ) -> StoreFuture<String> {
        let upload = upload.to_owned();
        self.send(key, |bucket, key| {
            Box::pin(async move { bucket.put_part(&key, upload, index, bytes).await })
        })
    }

    fn complete_upload(&self, key: &str, upload: &str, tags: Vec<String>) -> StoreFuture<()> {
        let upload = upload.to_owned();
        self.send(key, |bucket, key| {
            Box::pin(async move { bucket.complete_upload(&key, upload, tags).await })
        })
    }

    fn abort_uploads(&self, key: &str) -> StoreFuture<()> {
        self.send(key, |bucket, key| Box::pin(async move { bucket.abort_uploads(&key).await }))
    }

    fn get(&self, key: &str, range: Option<Range<u64>>) -> StoreFuture<Vec<u8>> {
        self.send(key, |bucket, key| Box::pin(async move { bucket.get(&key, range).await }))
    }

    fn delete(&self, key: &str) -> StoreFuture<()> {
        self.send(key, |bucket, key| Box::pin(async move { bucket.delete(&key).await }))
    }

    fn list(&self, prefix: &str) -> StoreFuture<Vec<(String, u64)>> {
        let key_start = self.prefix.len();
        self.send(prefix, |bucket, prefix| {
            Box::pin(async move { bucket.list(&prefix, key_start).await })
        })
    }
}
