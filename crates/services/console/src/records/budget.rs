//! Resource limits for reading records, shared by all console users.

use std::sync::Arc;
use std::time::Duration;

use headwater_host::Settings;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::api::{ApiError, ErrorKind};
use crate::error::Result;

/// How long a request to read records waits when the concurrency limit is reached.
const MAX_WAIT: Duration = Duration::from_secs(5);
/// The maximum number of live topic tails that may decode and filter records concurrently.
const MAX_ACTIVE_TAILS: usize = 2;

/// The row, byte and time limits of one topic scan.
#[derive(Clone, Copy)]
pub(crate) struct Limits {
    pub(crate) rows: usize,
    pub(crate) bytes: u64,
    pub(crate) time: Duration,
}

/// The concurrency limits for record scans, searches and live tails. Searches have a separate
/// limit, so that long ones cannot delay loading a topic's first page.
pub(crate) struct Budget {
    scans: Arc<Semaphore>,
    searches: Arc<Semaphore>,
    tails: Arc<Semaphore>,
    active_tails: Arc<Semaphore>,
    pub(crate) limits: Limits,
}

impl Budget {
    pub(crate) fn new(settings: &Settings) -> Self {
        let permits = |name| Arc::new(Semaphore::new(settings.size(name)));
        Self {
            scans: permits("max.scans"),
            searches: permits("max.searches"),
            tails: permits("max.tails"),
            active_tails: Arc::new(Semaphore::new(MAX_ACTIVE_TAILS)),
            limits: Limits {
                rows: usize::MAX,
                bytes: settings.size("scan.max.bytes") as u64,
                time: settings.millis("scan.max.ms"),
            },
        }
    }

    /// Acquires a permit to read a bounded number of records.
    pub(crate) async fn scan(&self) -> Result<OwnedSemaphorePermit> {
        acquire(&self.scans, "scans").await
    }

    /// Acquires a permit for a long read: a search, a download, a key history or a redrive.
    pub(crate) async fn search(&self) -> Result<OwnedSemaphorePermit> {
        acquire(&self.searches, "searches").await
    }

    pub(crate) async fn tail(&self) -> Result<OwnedSemaphorePermit> {
        acquire(&self.tails, "tails").await
    }

    /// Waits for a permit for one read of a live topic tail, which limits how many tails read at
    /// once.
    pub(crate) async fn tail_step(&self) -> OwnedSemaphorePermit {
        Arc::clone(&self.active_tails).acquire_owned().await.expect("the semaphore is never closed")
    }
}

async fn acquire(permits: &Arc<Semaphore>, what: &str) -> Result<OwnedSemaphorePermit> {
    let permit = tokio::time::timeout(MAX_WAIT, Arc::clone(permits).acquire_owned())
        .await
        .ok()
        .and_then(|it| it.ok());
    let message = || {
        format!("Too many {what} are running (headwater.console.max.{what}). Try again shortly.")
    };
    permit.ok_or_else(|| ApiError::new(ErrorKind::Busy, message()))
}
