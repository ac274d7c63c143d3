//! Decodes and filters the records of a scan on several threads, and returns them in the scan's
//! order.

use std::collections::VecDeque;
use std::sync::{Arc, LazyLock};

use headwater_sql::{Decoded, InputDecoder, RecordQueue};
use tokio::task::JoinHandle;

use crate::failure::{Failure, Result};
use crate::server::cores;

/// The maximum number of record decoding threads per query. More would only wait for the single
/// thread that merges the partitions, and keeps the query's groups and sorted rows.
const MAX_THREADS: usize = 8;

pub(super) fn thread_count() -> usize {
    static COUNT: LazyLock<usize> = LazyLock::new(|| cores().min(MAX_THREADS));
    *COUNT
}

/// A decoding task. It returns the rows decoded from a chunk, and the records left over once the
/// memory limit was reached.
type Job = JoinHandle<(Decoded, RecordQueue)>;

pub(super) struct ParallelDecoder {
    decoder: Arc<InputDecoder>,
    jobs: VecDeque<Job>,
    threads: usize,
}

impl ParallelDecoder {
    pub(super) fn new(decoder: Arc<InputDecoder>) -> ParallelDecoder {
        ParallelDecoder { decoder, jobs: VecDeque::new(), threads: thread_count() }
    }

    /// Whether to call [`ParallelDecoder::pop`] before adding more records: all decoder threads are
    /// in use, or the oldest job has finished.
    pub(super) fn is_due(&self) -> bool {
        self.jobs.len() >= self.threads || self.jobs.front().is_some_and(Job::is_finished)
    }

    pub(super) fn push(&mut self, records: RecordQueue) {
        self.jobs.extend(self.spawn(records));
    }

    /// Waits for the oldest decoding job and returns its decoded records; `None` if no job remains.
    pub(super) async fn pop(&mut self) -> Result<Option<Decoded>> {
        let Some(job) = self.jobs.pop_front() else { return Ok(None) };
        let (decoded, rest) = job
            .await
            .map_err(|error| Failure::unavailable(format!("Decoding has failed: {error}")))?;
        if let Some(job) = self.spawn(rest) {
            self.jobs.push_front(job);
        }
        Ok(Some(decoded))
    }

    fn spawn(&self, mut records: RecordQueue) -> Option<Job> {
        if records.is_empty() {
            return None;
        }
        let decoder = Arc::clone(&self.decoder);
        Some(tokio::task::spawn_blocking(move || (decoder.decode(&mut records), records)))
    }
}
