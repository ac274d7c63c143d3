//! Finds the subscribers that a change concerns, and queues each commit for them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use headwater_sql::{Row, RowReader, Value};
use headwater_table_copy::RowChange;
use tokio::sync::mpsc;
use tokio::time::Instant;

use super::position::Point;

/// A subscriber that would have more in its queue is removed, and catches up by itself.
const MAX_QUEUED_BYTES: usize = 256 << 10;
const MAX_QUEUED_COMMITS: usize = 64;

/// The old and the new version of a row, with the columns that a group uses.
pub(super) type Change = [Option<Row>; 2];

pub(super) fn decode(
    reader: &RowReader,
    partition: usize,
    change: &RowChange,
) -> Result<Change, headwater_sql::Error> {
    let read = |record: &Option<Vec<u8>>| {
        record.as_deref().map_or(Ok(None), |it| reader.read(partition, it))
    };
    Ok([read(&change.old)?, read(&change.new)?])
}

pub(super) fn byte_size(row: &Row) -> usize {
    size_of::<Row>() + row.iter().map(Value::byte_size).sum::<usize>()
}

pub(super) struct Commit {
    pub point: Point,
    pub changes: Vec<Arc<Change>>,
    bytes: usize,
}

/// The commits of one subscriber. They have no gap, and end when it is removed from its feed.
pub(super) struct Queue {
    /// Even an empty channel has room for 32 items, so they are boxed.
    commits: mpsc::Receiver<Box<Commit>>,
    bytes: Arc<AtomicUsize>,
}

impl Queue {
    pub(super) async fn next(&mut self) -> Option<Commit> {
        let commit = self.commits.recv().await?;
        self.bytes.fetch_sub(commit.bytes, Ordering::Relaxed);
        Some(*commit)
    }
}

struct Member {
    sender: mpsc::Sender<Box<Commit>>,
    queued_bytes: Arc<AtomicUsize>,
    /// Its changes of the commit that is being read, and their size.
    pending: (Vec<Arc<Change>>, usize),
    progress_interval: Duration,
    sent_at: Instant,
}

impl Member {
    /// Returns false if the member must be removed.
    fn send(&mut self, point: &Point) -> bool {
        let (changes, bytes) = std::mem::take(&mut self.pending);
        self.queued_bytes.fetch_add(bytes, Ordering::Relaxed);
        self.sent_at = Instant::now();
        self.sender.try_send(Box::new(Commit { point: point.clone(), changes, bytes })).is_ok()
    }
}

/// The subscribers that use the same columns, and compare the same ones with constants.
pub(super) struct Group {
    pub reader: Arc<RowReader>,
    members: BTreeMap<u64, Member>,
    next_id: u64,
    /// By index key, the members that can select such a row. Removed ones stay until a sweep.
    index: BTreeMap<Row, Vec<u64>>,
    indexed_count: usize,
    /// The members that have pending changes.
    touched: Vec<u64>,
}

impl Group {
    pub(super) fn new(reader: Arc<RowReader>) -> Group {
        let (members, next_id, index, indexed_count, touched) = Default::default();
        Group { reader, members, next_id, index, indexed_count, touched }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.members.is_empty()
    }

    pub(super) fn add(&mut self, index_keys: Vec<Row>, progress_interval: Duration) -> Queue {
        let ((sender, commits), bytes) = (mpsc::channel(MAX_QUEUED_COMMITS), Arc::default());
        let (queued_bytes, pending) = (Arc::clone(&bytes), Default::default());
        let member =
            Member { sender, queued_bytes, pending, progress_interval, sent_at: Instant::now() };

        (self.next_id, self.indexed_count) = (self.next_id + 1, self.indexed_count + 1);
        self.members.insert(self.next_id, member);
        index_keys
            .into_iter()
            .for_each(|key| self.index.entry(key).or_default().push(self.next_id));
        Queue { commits, bytes }
    }

    /// Adds a change of the commit that is being read.
    pub(super) fn offer(&mut self, partition: usize, change: &RowChange) {
        if self.is_empty() {
            return;
        }
        // Each subscriber then reads the record itself if it needs that row, and reports the error.
        let Ok(change) = decode(&self.reader, partition, change).map(Arc::new) else {
            return self.members.clear();
        };

        let bytes = change.iter().flatten().map(byte_size).sum::<usize>();
        let keys = change.iter().flatten().map(|row| self.reader.index_key(row));
        for id in keys.filter_map(|key| self.index.get(&key)).flatten() {
            let Some(member) = self.members.get_mut(id) else { continue };
            let (changes, pending_bytes) = &mut member.pending;
            match changes.last() {
                Some(last) if Arc::ptr_eq(last, &change) => continue,
                Some(_) => {}
                None => self.touched.push(*id),
            }

            changes.push(Arc::clone(&change));
            *pending_bytes += bytes;
            if *pending_bytes + member.queued_bytes.load(Ordering::Relaxed) > MAX_QUEUED_BYTES {
                self.members.remove(id);
            }
        }
    }

    /// Ends the commit that is being read.
    pub(super) fn commit(&mut self, point: &Point) {
        for id in self.touched.drain(..) {
            if self.members.get_mut(&id).is_some_and(|member| !member.send(point)) {
                self.members.remove(&id);
            }
        }
    }

    /// Sends the current state to the members that have been quiet, and forgets those that have left.
    pub(super) fn sweep(&mut self, point: &Point) {
        self.members.retain(|_, member| {
            let is_idle = member.sender.capacity() == MAX_QUEUED_COMMITS;
            let is_due = is_idle && member.sent_at.elapsed() >= member.progress_interval;
            !member.sender.is_closed() && (!is_due || member.send(point))
        });

        if self.indexed_count > self.members.len() {
            self.indexed_count = self.members.len();
            self.index.retain(|_, ids| {
                ids.retain(|id| self.members.contains_key(id));
                !ids.is_empty()
            });
        }
    }
}
