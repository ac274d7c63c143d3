//! Lists the objects in tiered storage, and checks the objects that make up a remote segment.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use headwater_remote::store::StoreFuture;
use headwater_remote::{ObjectStore, StoreError};
use headwater_runtime::Runtime;
use headwater_tier::RemoteSegment;
use headwater_tier::layout::{Manifest, ObjectKind, object_key, topic_of_key};
use headwater_tier::window::WindowIndex;
use serde_json::{Value, json};

use crate::failure::Failure;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);
const WINDOW_BYTES: u64 = 8 << 20;

/// An object store listing: the size in bytes of each object, by object key.
pub type Listing = BTreeMap<String, u64>;

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("{subject}: {message}.")]
pub struct Problem {
    kind: &'static str,
    /// The object store key or the partition that has the problem.
    subject: String,
    message: String,
}

impl Problem {
    pub fn new(kind: &'static str, subject: &dyn Display, message: &dyn Display) -> Self {
        Self { kind, subject: subject.to_string(), message: message.to_string() }
    }

    pub fn damaged(key: &str, cause: &dyn Display) -> Self {
        Self::new("damaged_object", &key, cause)
    }

    fn missing(key: &str) -> Self {
        Self::new("missing_object", &key, &"the object is missing")
    }

    pub fn to_json(&self) -> Value {
        json!({"kind": self.kind, "subject": self.subject, "message": self.message})
    }
}

#[derive(Clone)]
pub struct Objects {
    pub runtime: Runtime,
    pub store: Arc<dyn ObjectStore>,
}

impl Objects {
    /// Lists the keys and sizes of remote segments' objects, for one topic or all. Other objects in
    /// the store, such as those of a cluster with a longer key prefix, are omitted.
    pub async fn list(&self, topic: Option<&str>) -> Result<Listing, Failure> {
        let listed = self.store.list(topic.unwrap_or_default()).await;
        let mut listing = Listing::new();
        for (key, size) in listed.map_err(|error| Failure::about("cannot list the store", error))? {
            if topic_of_key(&key).is_some_and(|name| topic.is_none_or(|topic| topic == name)) {
                listing.insert(key, size);
            }
        }
        Ok(listing)
    }

    async fn response<T>(&self, request: StoreFuture<T>) -> Result<T, StoreError> {
        self.runtime.timeout(REQUEST_TIMEOUT, request).await.unwrap_or(Err(StoreError::TimedOut))
    }

    /// Downloads an object; `None` if it does not exist.
    pub async fn find(&self, key: &str) -> Result<Option<Vec<u8>>, Failure> {
        match self.response(self.store.get(key, None)).await {
            Err(StoreError::NotFound) => Ok(None),
            found => found.map(Some).map_err(|error| Failure::about(key, error)),
        }
    }

    pub async fn put(&self, key: &str, bytes: Vec<u8>) -> Result<(), Failure> {
        self.response(self.store.put(key, bytes)).await.map_err(|error| Failure::about(key, error))
    }

    pub async fn get(&self, key: &str, range: Option<Range<u64>>) -> Result<Vec<u8>, Problem> {
        self.response(self.store.get(key, range)).await.map_err(|error| match error {
            StoreError::NotFound => Problem::missing(key),
            error => Problem::new("unreadable_object", &key, &error),
        })
    }

    /// Compares the sizes of a segment's objects with its manifest. With `deep`, also decodes them
    /// as a broker does.
    pub async fn check(
        &self,
        segment: &RemoteSegment,
        listing: &Listing,
        deep: bool,
    ) -> Result<(), Problem> {
        let [log_key, indexes_key, manifest_key] =
            ObjectKind::ALL.map(|kind| object_key(segment, kind));
        let manifest = Manifest::parse(&self.get(&manifest_key, None).await?);
        let manifest = manifest.map_err(|error| Problem::damaged(&manifest_key, &error))?;

        let stored_range = |range| {
            manifest.stored_range(range).map_err(|error| Problem::damaged(&manifest_key, &error))
        };
        for (key, expected) in [
            (&log_key, stored_range(0..segment.bytes)?.end),
            (&indexes_key, manifest.indexes_bytes()),
        ] {
            let size = *listing.get(key).ok_or_else(|| Problem::missing(key))?;
            if size != expected {
                return Err(Problem::new(
                    "wrong_size",
                    key,
                    &format!("it has {size} bytes instead of {expected}"),
                ));
            }
        }

        if !deep {
            return Ok(());
        }

        let indexes = manifest.decode_indexes(segment, &self.get(&indexes_key, None).await?);
        let indexes = indexes.map_err(|error| Problem::damaged(&indexes_key, &error))?;
        let index = WindowIndex::new(segment, &indexes, WINDOW_BYTES)
            .map_err(|error| Problem::damaged(&indexes_key, &error))?;
        for window in (0..index.window_count()).filter(|window| !index.range(*window).is_empty()) {
            let stored = self.get(&log_key, Some(stored_range(index.range(window))?)).await?;
            let bytes = manifest
                .decode_range(index.range(window), stored)
                .map_err(|error| Problem::damaged(&log_key, &error))?;
            index.verify(window, bytes).map_err(|error| Problem::damaged(&log_key, &error))?;
        }
        Ok(())
    }
}
