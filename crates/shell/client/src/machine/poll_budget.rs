//! The limits of one poll. A fetch is limited in compressed bytes, and a few kilobytes of those can
//! hold gigabytes of records.

/// The lower bound of a poll's byte limit, so that a small `fetch.max.bytes` does not split polls
/// that need little memory.
const MIN_POLL_BYTES: usize = 8 << 20;

/// What a poll may still take.
#[derive(Debug)]
pub(crate) struct PollBudget {
    pub records: usize,
    pub max_bytes: usize,
    /// The size of the decompressed batches that the poll keeps in memory.
    pub decompressed_bytes: usize,
}

impl PollBudget {
    pub(crate) fn new(records: usize, max_bytes: usize) -> Self {
        Self { records, max_bytes, decompressed_bytes: 0 }
    }

    /// A budget that applies `fetch.max.bytes` to decompressed data.
    pub(crate) fn of_fetch(records: usize, fetch_max_bytes: i32) -> Self {
        Self::new(records, usize::try_from(fetch_max_bytes).unwrap_or(0).max(MIN_POLL_BYTES))
    }

    /// Whether another batch may be read. Its size is unknown until then, so the last batch can
    /// exceed the limit, and no batch is too large to be the first.
    pub(crate) fn admits_batch(&self) -> bool {
        self.decompressed_bytes < self.max_bytes
    }
}
