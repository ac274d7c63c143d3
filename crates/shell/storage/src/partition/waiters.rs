//! The requests that wait for a partition's progress: producers for an offset, and fetches for new
//! records.
//!
//! Waiters are collected in [`Wakes`] under the partition's lock, and woken after it is released.

use std::collections::VecDeque;
use std::sync::Arc;

use headwater_base::Offset;
use headwater_base::error_code::ErrorCode;
use headwater_runtime::sync::{Notify, oneshot};

/// The result sent to a request that waits for a partition to commit, sync or delete records:
/// success, or a Kafka error code.
pub type Committed = Result<(), ErrorCode>;

/// A fetch that waits for records. It is registered with every partition that it requests.
#[derive(Debug, Default)]
pub struct ParkedFetch {
    /// Notified whenever one of the fetch's partitions advances.
    pub progress: Notify,
    /// Whether the fetch is from a follower, for which an uncommitted append also counts as
    /// progress.
    pub of_replica: bool,
}

/// The kind of caller that waits for a commit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Waiter {
    /// A client's producer. Its wait fails if the ISR falls below `min.insync.replicas`.
    #[default]
    Producer,
    /// A coordinator or reader that keeps waiting for records to be committed even if the ISR falls
    /// below `min.insync.replicas`. A coordinator has already applied its records, and they are
    /// committed once enough replicas rejoin.
    Patient,
}

#[derive(Debug)]
struct Commit {
    end: Offset,
    waiter: Waiter,
    sender: oneshot::Sender<Committed>,
}

/// The requests that wait on one partition: appends awaiting a sync or commit, DeleteRecords
/// requests, and delayed fetches.
#[derive(Debug, Default)]
pub struct Waiters {
    /// The appends that wait for their records to be committed, in offset order.
    producers: VecDeque<Commit>,
    /// Waiters for a sync, in offset order.
    flushes: VecDeque<(Offset, oneshot::Sender<Committed>)>,
    /// The appends that wait first for an fsync and then for the high watermark to pass their
    /// records, in offset order.
    flushes_before_commits: VecDeque<Commit>,
    /// DeleteRecords waiters, each with the offset that the low watermark must reach.
    deletions: Vec<(Offset, oneshot::Sender<Committed>)>,
    fetches: Vec<Arc<ParkedFetch>>,
}

/// Waiters taken from a partition, to be woken without its lock.
#[must_use = "waiters that are dropped hear of a closed channel, not of their offset"]
#[derive(Debug, Default)]
pub struct Wakes {
    producers: Vec<(oneshot::Sender<Committed>, Committed)>,
    fetches: Vec<Arc<ParkedFetch>>,
}

impl Wakes {
    /// Wakes all collected waiters.
    pub fn wake(self) {
        for (sender, result) in self.producers {
            // Ignore a send error: the request may have stopped waiting.
            let _ = sender.send(result);
        }
        for fetch in self.fetches {
            fetch.progress.notify_one();
        }
    }
}

impl Waiters {
    /// Whether a consumer's fetch is waiting for new records.
    #[must_use]
    pub fn has_fetches(&self) -> bool {
        self.fetches.iter().any(|fetch| !fetch.of_replica)
    }

    /// Waits until everything below `end` is committed.
    pub fn wait_for(&mut self, end: Offset, waiter: Waiter) -> oneshot::Receiver<Committed> {
        let (sender, receiver) = oneshot::channel();
        self.add_producer(Commit { end, waiter, sender });
        receiver
    }

    fn add_producer(&mut self, commit: Commit) {
        // The waiter is inserted at the end of the queue, unless it waits for an older offset, such
        // as that of a duplicate batch.
        let at = self.producers.partition_point(|other| other.end <= commit.end);
        self.producers.insert(at, commit);
    }

    /// Waits until everything below `end` is synced.
    pub fn wait_for_flush(&mut self, end: Offset) -> oneshot::Receiver<Committed> {
        let (sender, receiver) = oneshot::channel();
        self.flushes.push_back((end, sender));
        receiver
    }

    /// Waits until all records below `end` are both synced locally and committed. Neither implies
    /// the other if acks=all does not wait for fsync (memory mode).
    pub fn wait_for_flush_and_commit(
        &mut self,
        end: Offset,
        waiter: Waiter,
    ) -> oneshot::Receiver<Committed> {
        let (sender, receiver) = oneshot::channel();
        self.flushes_before_commits.push_back(Commit { end, waiter, sender });
        receiver
    }

    /// Handles a completed sync up to offset `durable`, and adds the waiting requests that can now
    /// complete to `wakes`.
    pub fn flushed(&mut self, durable: Offset, high_watermark: Offset, wakes: &mut Wakes) {
        let reached = self.flushes_before_commits.partition_point(|commit| commit.end <= durable);
        let synced: Vec<_> = self.flushes_before_commits.drain(..reached).collect();
        for commit in synced {
            if commit.end <= high_watermark {
                wakes.producers.push((commit.sender, Ok(())));
            } else {
                self.add_producer(commit);
            }
        }

        let reached = self.flushes.partition_point(|(end, _)| *end <= durable);
        wakes.producers.extend(self.flushes.drain(..reached).map(|(_, sender)| (sender, Ok(()))));
    }

    /// Waits until the logs of all replicas begin at `start` or later.
    pub fn wait_for_deletion(&mut self, start: Offset) -> oneshot::Receiver<Committed> {
        let (sender, receiver) = oneshot::channel();
        self.deletions.push((start, sender));
        receiver
    }

    /// Whether a DeleteRecords request is waiting.
    #[must_use]
    pub fn has_deletions(&self) -> bool {
        !self.deletions.is_empty()
    }

    /// Moves the delayed DeleteRecords requests whose offset the low watermark has reached to
    /// `wakes`, for completion. Cancelled requests are dropped.
    pub fn deleted(&mut self, low_watermark: Offset, wakes: &mut Wakes) {
        self.deletions.retain(|(_, sender)| !sender.is_closed());
        let reached = self.deletions.extract_if(.., |(start, _)| *start <= low_watermark);
        wakes.producers.extend(reached.map(|(_, sender)| (sender, Ok(()))));
    }

    /// Adds a delayed fetch to the partition's waiters. It stays registered until the partition
    /// makes progress or [`Waiters::unpark`] removes it.
    pub fn park(&mut self, fetch: &Arc<ParkedFetch>) {
        if !self.fetches.iter().any(|parked| Arc::ptr_eq(parked, fetch)) {
            self.fetches.push(Arc::clone(fetch));
        }
    }

    /// Unregisters a fetch that has completed.
    pub fn unpark(&mut self, fetch: &Arc<ParkedFetch>) {
        self.fetches.retain(|parked| !Arc::ptr_eq(parked, fetch));
    }

    /// Adds the parked follower fetches to `wakes` after an append.
    pub fn appended(&mut self, wakes: &mut Wakes) {
        wakes.fetches.extend(self.fetches.extract_if(.., |fetch| fetch.of_replica));
    }

    /// Handles an advance of the high watermark: removes and returns all waiting fetches, and the
    /// waiting produce requests whose records are now committed.
    pub fn advanced(&mut self, high_watermark: Offset) -> Wakes {
        let reached = self.producers.partition_point(|commit| commit.end <= high_watermark);
        debug_assert!(
            self.producers.front().map(|it| it.end) <= self.producers.back().map(|it| it.end),
            "producers wait in offset order"
        );
        let producers =
            self.producers.drain(..reached).map(|commit| (commit.sender, Ok(()))).collect();
        Wakes { producers, fetches: std::mem::take(&mut self.fetches) }
    }

    /// Fails the waiting client producers, because the high watermark cannot advance under min ISR.
    pub fn too_few_in_sync(&mut self, wakes: &mut Wakes) {
        for commit in std::mem::take(&mut self.producers) {
            match commit.waiter {
                Waiter::Producer => {
                    wakes
                        .producers
                        .push((commit.sender, Err(ErrorCode::NotEnoughReplicasAfterAppend)));
                }
                Waiter::Patient => self.producers.push_back(commit),
            }
        }
    }

    /// Removes and fails all waiters, because the partition can no longer serve them.
    pub fn failed(&mut self, why: ErrorCode) -> Wakes {
        let commits = self.producers.drain(..).chain(self.flushes_before_commits.drain(..));
        let others = self.flushes.drain(..).chain(self.deletions.drain(..));
        let waiting = commits.map(|commit| commit.sender).chain(others.map(|(_, sender)| sender));
        let producers = waiting.map(|sender| (sender, Err(why))).collect();
        Wakes { producers, fetches: std::mem::take(&mut self.fetches) }
    }
}
