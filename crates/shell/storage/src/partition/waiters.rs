//! Who waits for a partition's progress: producers for an offset, consumers for anything new.
//!
//! Waiters are woken after the partition's lock is released; [`Wakes`] carries them out of it.

use std::collections::VecDeque;
use std::sync::Arc;

use headwater_base::Offset;
use headwater_base::error_code::ErrorCode;
use headwater_runtime::sync::{Notify, oneshot};

/// What a producer that waits for its offset hears.
pub type Committed = Result<(), ErrorCode>;

/// A consumer's parked fetch; it hangs on every partition that it asks for.
#[derive(Debug, Default)]
pub struct ParkedFetch {
    /// Notified at each progress of one of the partitions.
    pub progress: Notify,
    /// It is a replica's: for that an append is progress.
    pub of_replica: bool,
}

/// Who waits for a commit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Waiter {
    /// A client's producer. It is told when too few replicas are left in sync.
    #[default]
    Producer,
    /// A coordinator or a reader. It waits on: a coordinator has applied its records, and they are committed when replicas return.
    Patient,
}

#[derive(Debug)]
struct Commit {
    end: Offset,
    waiter: Waiter,
    sender: oneshot::Sender<Committed>,
}

/// The waiters of one partition.
#[derive(Debug, Default)]
pub struct Waiters {
    /// In the order of their offsets, because appends come in that order.
    producers: VecDeque<Commit>,
    /// Those who wait for a sync, in the order of their offsets.
    flushes: VecDeque<(Offset, oneshot::Sender<Committed>)>,
    /// The same for those who go on to wait for the commit.
    flushes_before_commits: VecDeque<Commit>,
    /// Those who wait until all replicas have deleted what lies before an offset.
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
    /// Wakes them all.
    pub fn wake(self) {
        for (sender, result) in self.producers {
            // Whoever gave up waiting needs no answer.
            let _ = sender.send(result);
        }
        for fetch in self.fetches {
            fetch.progress.notify_one();
        }
    }
}

impl Waiters {
    /// True if a consumer waits to read what is appended.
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
        // Only a wait for an older end, as that of a duplicate, is not the last.
        let at = self.producers.partition_point(|other| other.end <= commit.end);
        self.producers.insert(at, commit);
    }

    /// Waits until everything below `end` is synced.
    pub fn wait_for_flush(&mut self, end: Offset) -> oneshot::Receiver<Committed> {
        let (sender, receiver) = oneshot::channel();
        self.flushes.push_back((end, sender));
        receiver
    }

    /// Waits until everything below `end` is synced here and committed; in memory mode neither follows from the other.
    pub fn wait_for_flush_and_commit(&mut self, end: Offset, waiter: Waiter) -> oneshot::Receiver<Committed> {
        let (sender, receiver) = oneshot::channel();
        self.flushes_before_commits.push_back(Commit { end, waiter, sender });
        receiver
    }

    /// Adds those whose wait ends with this sync.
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

    /// True if somebody waits for a deletion.
    #[must_use]
    pub fn has_deletions(&self) -> bool {
        !self.deletions.is_empty()
    }

    /// Adds those whose deletion is made everywhere, and takes those out who have stopped waiting.
    pub fn deleted(&mut self, low_watermark: Offset, wakes: &mut Wakes) {
        self.deletions.retain(|(_, sender)| !sender.is_closed());
        let reached = self.deletions.extract_if(.., |(start, _)| *start <= low_watermark);
        wakes.producers.extend(reached.map(|(_, sender)| (sender, Ok(()))));
    }

    /// Hangs a fetch here until the next progress or [`Waiters::unpark`].
    pub fn park(&mut self, fetch: &Arc<ParkedFetch>) {
        if !self.fetches.iter().any(|parked| Arc::ptr_eq(parked, fetch)) {
            self.fetches.push(Arc::clone(fetch));
        }
    }

    /// Takes a fetch away that was answered.
    pub fn unpark(&mut self, fetch: &Arc<ParkedFetch>) {
        self.fetches.retain(|parked| !Arc::ptr_eq(parked, fetch));
    }

    /// Adds the replicas that wait for what was appended.
    pub fn appended(&mut self, wakes: &mut Wakes) {
        wakes.fetches.extend(self.fetches.extract_if(.., |fetch| fetch.of_replica));
    }

    /// Takes those out whose wait ends at this high watermark.
    pub fn advanced(&mut self, high_watermark: Offset) -> Wakes {
        let reached = self.producers.partition_point(|commit| commit.end <= high_watermark);
        let producers = self.producers.drain(..reached).map(|commit| (commit.sender, Ok(()))).collect();
        Wakes { producers, fetches: std::mem::take(&mut self.fetches) }
    }

    /// Adds the producers of clients, because the high watermark stands still.
    pub fn too_few_in_sync(&mut self, wakes: &mut Wakes) {
        for commit in std::mem::take(&mut self.producers) {
            match commit.waiter {
                Waiter::Producer => {
                    wakes.producers.push((commit.sender, Err(ErrorCode::NotEnoughReplicasAfterAppend)));
                }
                Waiter::Patient => self.producers.push_back(commit),
            }
        }
    }

    /// Takes everybody out, because the partition cannot serve any more.
    pub fn failed(&mut self, why: ErrorCode) -> Wakes {
        let commits = self.producers.drain(..).chain(self.flushes_before_commits.drain(..));
        let others = self.flushes.drain(..).chain(self.deletions.drain(..));
        let waiting = commits.map(|commit| commit.sender).chain(others.map(|(_, sender)| sender));
        let producers = waiting.map(|sender| (sender, Err(why))).collect();
        Wakes { producers, fetches: std::mem::take(&mut self.fetches) }
    }
}
