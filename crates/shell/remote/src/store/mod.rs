//! The interface to an object store.

mod directory;

use std::error::Error;
use std::fmt::Debug;
use std::io;
use std::ops::Range;

pub use directory::DirectoryStore;
use headwater_runtime::{LocalBoxFuture, Panicked};

/// The maximum size of an object that is downloaded whole instead of by byte range. Only manifests
/// and indexes are downloaded that way.
pub const MAX_WHOLE_BYTES: u64 = 256 << 20;

/// Why a request failed. A failed write or deletion may still take effect.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    #[error("the object does not exist")]
    NotFound,
    #[error("the store did not respond in time")]
    TimedOut,
    #[error("{0}")]
    Io(io::Error),
    #[error("{path} is outside the store's directory")]
    OutsideDirectory { path: String },
    #[error("the response is larger than {limit} bytes")]
    ResponseTooLarge { limit: usize },
    #[error("the store panicked: {}", .0.message)]
    Panicked(Panicked),
    /// An error of the client library that an [`ObjectStore`] in another crate uses.
    #[error("{0}")]
    Client(Box<dyn Error + Send + Sync>),
}

/// The future for the result of an object store request. Polling it must not block, and dropping it
/// abandons the request.
pub type StoreFuture<T> = LocalBoxFuture<'static, Result<T, StoreError>>;

/// A bucket or a directory that all brokers share. Keys are relative to the store's configured
/// prefix.
///
/// An object becomes visible completely or not at all, and is durable when its write returns. The
/// caller applies time limits, catches panics and retries.
pub trait ObjectStore: Debug + Send + Sync {
    /// Creates or replaces an object.
    fn put(&self, key: &str, bytes: Vec<u8>) -> StoreFuture<()>;

    /// Starts a multipart upload and returns its id.
    fn start_upload(&self, key: &str) -> StoreFuture<String>;

    /// Uploads a part and returns its tag. Parts are sent one at a time from index 0, and all but
    /// the last have the same size.
    fn put_part(
        &self,
        key: &str,
        upload: &str,
        index: usize,
        bytes: Vec<u8>,
    ) -> StoreFuture<String>;

    /// Completes a multipart upload, creating or replacing the object. `tags` are the identifiers
    /// that the store returned for the uploaded parts.
    fn complete_upload(&self, key: &str, upload: &str, tags: Vec<String>) -> StoreFuture<()>;

    /// Discards all incomplete writes of this key, including those of other processes.
    fn abort_uploads(&self, key: &str) -> StoreFuture<()>;

    /// Reads an object, or a non-empty range of it. The result is shorter than the range if the
    /// object ends earlier.
    fn get(&self, key: &str, range: Option<Range<u64>>) -> StoreFuture<Vec<u8>>;

    /// Deletes an object if it exists.
    fn delete(&self, key: &str) -> StoreFuture<()>;

    /// The key and size of every object whose key starts with `prefix`.
    fn list(&self, prefix: &str) -> StoreFuture<Vec<(String, u64)>>;
}
