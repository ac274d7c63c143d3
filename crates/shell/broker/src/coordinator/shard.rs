//! The handle to a coordinator task: its queue and status.

use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use headwater_base::LeaderEpoch;
use headwater_base::error_code::ErrorCode;
use headwater_coordinator::{ChangedTopics, Machine, Reply};
use headwater_runtime::Tick;
use headwater_runtime::sync::{Notify, lock, mpsc, oneshot};
use headwater_storage::partition::Verification;

use super::BoxedOperation;
use crate::transaction_end::TransactionEnd;

/// The queue capacity of one coordinator; further requests get a retriable error.
const QUEUE: usize = 4_096;

/// The channel for a request's result.
pub(super) type ReplySender = oneshot::Sender<Result<Reply, ErrorCode>>;

/// A queued operation and its reply channel.
pub(super) struct Request<M: Machine> {
    pub(super) operation: BoxedOperation<M>,
    pub(super) sender: ReplySender,
    /// When the request was queued.
    pub(super) sent: Tick,
    /// The verification that allows the operation's records to open a transaction in the partition.
    pub(super) verification: Option<Verification>,
}

/// A message in a coordinator's queue.
pub(super) enum Message<M: Machine> {
    Request(Request<M>),
    /// A request to write the marker of a transaction that has records in the coordinator's
    /// partition. The reply is sent once the marker is committed.
    EndTransaction(TransactionEnd, oneshot::Sender<Result<(), ErrorCode>>),
    /// Runs a read-only callback on the coordinator's state, including uncommitted changes.
    Inspect(Box<dyn FnOnce(&M) + Send>),
    /// Wakes the coordinator to process the topic changes in [`Status::changed_topics`].
    TopicsChanged,
}

/// The status that a coordinator shares with other tasks.
#[derive(Default)]
pub(super) struct Status {
    loaded: AtomicBool,
    failed: AtomicBool,
    /// Wakes the waiting tasks when the coordinator partition has finished loading or has failed.
    settled: Notify,
    /// The number of messages that are waiting in this coordinator's queue.
    pub(super) queued: AtomicUsize,
    /// How long the partition took to be read, in milliseconds.
    pub(super) load_ms: AtomicU64,
    /// Whether loading is waiting for the marker of an open transaction.
    pub(super) awaits_markers: AtomicBool,
    /// The topic changes that the coordinator has not processed yet. Kept outside the queue, which
    /// may be full.
    changed_topics: Mutex<Option<ChangedTopics>>,
}

impl Status {
    /// Whether the coordinator accepts this message in its current loading state.
    pub(super) fn takes<M: Machine>(&self, message: &Message<M>) -> bool {
        let is_marker = matches!(message, Message::EndTransaction(..));
        self.is_loaded() || is_marker && self.awaits_markers.load(Ordering::Relaxed)
    }

    /// Marks the partition as loaded.
    pub(super) fn set_loaded(&self) {
        self.loaded.store(true, Ordering::Release);
        self.failed.store(false, Ordering::Release);
        self.settled.notify_waiters();
    }

    pub(super) fn is_loaded(&self) -> bool {
        self.loaded.load(Ordering::Acquire)
    }

    /// Records that loading the coordinator's partition has failed permanently, and wakes the tasks
    /// that wait for the load.
    pub(super) fn set_failed(&self) {
        self.failed.store(true, Ordering::Release);
        self.settled.notify_waiters();
    }

    pub(super) fn has_failed(&self) -> bool {
        self.failed.load(Ordering::Acquire)
    }

    /// Waits until the load has succeeded or failed.
    pub(super) async fn wait_until_settled(&self) {
        let settled = self.settled.notified();
        if !self.is_loaded() && !self.has_failed() {
            settled.await;
        }
    }

    pub(super) fn take_changed_topics(&self) -> Option<ChangedTopics> {
        lock(&self.changed_topics).take()
    }
}

/// The handle to a coordinator task, which stops when this is dropped.
pub(super) struct Shard<M: Machine> {
    pub(super) epoch: LeaderEpoch,
    queue: mpsc::Sender<Message<M>>,
    pub(super) status: Arc<Status>,
}

impl<M: Machine> Shard<M> {
    /// Creates the handle of a coordinator shard for one leader epoch, and the channel on which the
    /// shard's task receives messages.
    pub(super) fn new(epoch: LeaderEpoch) -> (Self, mpsc::Receiver<Message<M>>) {
        let (queue, messages) = mpsc::channel(QUEUE);
        (Self { epoch, queue, status: Arc::default() }, messages)
    }

    /// Queues a message for the coordinator task without waiting. Fails with
    /// COORDINATOR_NOT_AVAILABLE if the queue is full, or NOT_COORDINATOR if it is closed.
    pub(super) fn send(&self, message: Message<M>) -> Result<(), ErrorCode> {
        self.status.queued.fetch_add(1, Ordering::Relaxed);
        self.queue.try_send(message).map_err(|error| {
            self.status.queued.fetch_sub(1, Ordering::Relaxed);
            match error {
                mpsc::TrySendError::Full(_) => ErrorCode::CoordinatorNotAvailable,
                mpsc::TrySendError::Closed(_) => ErrorCode::NotCoordinator,
            }
        })
    }

    /// Notifies the coordinator of changed topics.
    pub(super) fn topics_changed(&self, changed: &ChangedTopics) {
        let mut known = lock(&self.status.changed_topics);
        match &mut *known {
            Some(known) => known.extend(changed.clone()),
            None => *known = Some(changed.clone()),
        }
        drop(known);
        // Wake the coordinator if it is idle. The send may fail on a full queue, but a busy
        // coordinator checks for topic changes anyway.
        let _ = self.send(Message::TopicsChanged);
    }
}
