//! Fetches that run on an I/O thread, because they would block the other connections of their thread.
//!
//! For each partition, a fetch does an index lookup and reads some batch headers. These reads block on the disk if the data is not in the
//! page cache, and with thousands of partitions they take tens of milliseconds even if it is.

use std::sync::Arc;
use std::time::Duration;

use headwater_log::ReadMode;
use headwater_storage::partition::ParkedFetch;

use super::Fetch;
use super::read::Reads;
use crate::request::Response;

/// The partition count from which a fetch runs on an I/O thread. The thread switch then costs less than a tenth of the work.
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

    /// Reads on this thread if the fetch is small and cached, otherwise on an I/O thread.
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
