//! A coordinator as the rest of the node knows it: its queue, and how it stands.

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

/// Requests that may wait for one coordinator; more are told to come back later.
const QUEUE: usize = 4_096;

/// Where the answer of a request goes.
pub(super) type ReplySender = oneshot::Sender<Result<Reply, ErrorCode>>;

/// An operation that somebody waits for.
pub(super) struct Request<M: Machine> {
    pub(super) operation: BoxedOperation<M>,
    pub(super) sender: ReplySender,
    /// When it was put into the queue.
    pub(super) sent: Tick,
    /// What its records may begin a transaction with.
    pub(super) verification: Option<Verification>,
}

/// What a coordinator takes from its queue.
pub(super) enum Message<M: Machine> {
    /// A request.
    Request(Request<M>),
    /// The end of a transaction that has records in the partition. Answered when it is committed.
    EndTransaction(TransactionEnd, oneshot::Sender<Result<(), ErrorCode>>),
    /// Looks at the machine as it is, committed or not.
    Look(Box<dyn FnOnce(&M) + Send>),
    /// [`Status::changed_topics`] has something.
    TopicsChanged,
}

/// How a coordinator stands.
#[derive(Default)]
pub(super) struct Status {
    loaded: AtomicBool,
    failed: AtomicBool,
    /// One of the two has become true.
    settled: Notify,
    /// Messages that wait in the queue.
    pub(super) queued: AtomicUsize,
    /// How long the partition took to be read, in milliseconds.
    pub(super) load_ms: AtomicU64,
    /// The coordinator cannot begin before a transaction has ended.
    pub(super) awaits_markers: AtomicBool,
    /// What the metadata has changed since the coordinator looked. Not in the queue, which may be full.
    changed_topics: Mutex<Option<ChangedTopics>>,
}

impl Status {
    /// Whether the coordinator is far enough for a message.
    pub(super) fn takes<M: Machine>(&self, message: &Message<M>) -> bool {
        let is_marker = matches!(message, Message::EndTransaction(..));
        self.is_loaded() || is_marker && self.awaits_markers.load(Ordering::Relaxed)
    }

    /// The partition is read.
    pub(super) fn set_loaded(&self) {
        self.loaded.store(true, Ordering::Release);
        self.settled.notify_waiters();
    }

    pub(super) fn is_loaded(&self) -> bool {
        self.loaded.load(Ordering::Acquire)
    }

    /// The partition could not be read, and will not be.
    pub(super) fn set_failed(&self) {
        self.failed.store(true, Ordering::Release);
        self.settled.notify_waiters();
    }

    pub(super) fn has_failed(&self) -> bool {
        self.failed.load(Ordering::Acquire)
    }

    /// Waits until the partition is read, or cannot be.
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

/// A coordinator, from outside. It ends when this is dropped.
pub(super) struct Shard<M: Machine> {
    pub(super) epoch: LeaderEpoch,
    queue: mpsc::Sender<Message<M>>,
    pub(super) status: Arc<Status>,
}

impl<M: Machine> Shard<M> {
    /// A coordinator that leads in this epoch, and its end of the queue.
    pub(super) fn new(epoch: LeaderEpoch) -> (Self, mpsc::Receiver<Message<M>>) {
        let (queue, messages) = mpsc::channel(QUEUE);
        (Self { epoch, queue, status: Arc::default() }, messages)
    }

    /// Puts a message into the queue.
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

    /// Tells which topics changed.
    pub(super) fn topics_changed(&self, changed: &ChangedTopics) {
        let mut known = lock(&self.status.changed_topics);
        match &mut *known {
            Some(known) => known.extend(changed.clone()),
            None => *known = Some(changed.clone()),
        }
        drop(known);
        // Wakes a coordinator that waits. One whose queue is full looks anyway.
        let _ = self.send(Message::TopicsChanged);
    }
}
