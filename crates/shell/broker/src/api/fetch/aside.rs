//! Runs slow fetches on an I/O thread, so that they do not block the other connections on their
//! network thread.
//!
//! For each partition, a fetch does an index lookup and reads some batch headers. These reads block
//! on the disk if the data is not in the page cache, and with thousands of partitions they take
//! tens of milliseconds even if it is.

use std::sync::Arc;
use std::time::Duration;

use headwater_log::ReadMode;
use headwater_storage::partition::ParkedFetch;

use super::Fetch;
use super::read::Reads;
use crate::request::Response;

/// A fetch with at least this many partitions is handled on an I/O thread. At this size, switching
/// threads costs less than a tenth of the fetch's own work.
const MANY: usize = 500;

impl Fetch {
    pub(super) fn is_long(&self) -> bool {
        self.wanted.len() >= MANY
    }

    /// Handles a fetch whose first read runs on an I/O thread.
    pub(super) async fn aside(self, max_wait: Duration) -> Response {
        let (fetch, reads) = self.look_aside(None).await;
        fetch.note_progress(&reads);
        if fetch.is_over(&reads, max_wait) {
            return fetch.answer(reads).await;
        }
        let min_wait = fetch.min_wait(&reads);
        fetch.wait(min_wait, max_wait).await
    }

    /// Reads the partitions of a Fetch request: on this thread if the fetch is small and its data
    /// is in the page cache, otherwise on an I/O thread.
    pub(super) async fn look(self, park: Option<Arc<ParkedFetch>>) -> (Self, Reads) {
        if !self.is_long()
            && let Ok(reads) = self.read(ReadMode::CachedOnly, park.as_ref())
        {
            return (self, reads);
        }
        self.look_aside(park).await
    }

    async fn look_aside(self, park: Option<Arc<ParkedFetch>>) -> (Self, Reads) {
        let io = self.broker.cold_reads.clone();
        let look = move || {
            let reads = self.read(ReadMode::MayWait, park.as_ref());
            let reads = reads.expect("only a read that must not wait is not cached");
            (self, reads)
        };
        io.run(look).await
    }
}
