//! The handle through which the rest of the node sends controller operations and Raft requests to
//! the metadata quorum task.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use arc_swap::ArcSwap;
use headwater_base::Offset;
use headwater_controller::Operation;
use headwater_metadata::Image;
use headwater_protocol::Request;
use headwater_raft::messages as raft;
use headwater_runtime::sync::{mpsc, oneshot, watch};
use headwater_runtime::{TaskHandle, Tick};

use super::controller_channel::ControllerChannel;
use super::error::{QuorumError, SubmitError};
use super::metrics::QuorumMetrics;
use super::operation::{PendingOperation, with_reply};
use super::status::{QuorumDescription, QuorumStatus};

/// The capacity of the metadata quorum task's input queue; senders wait when it is full.
pub(super) const QUEUE: usize = 1024;

/// A message to the metadata quorum task: a controller operation, a Raft request, a request to
/// describe the quorum, or a shutdown.
pub(super) enum Message {
    /// A controller operation, which is not started after its deadline.
    Submit {
        operation: Box<dyn PendingOperation>,
        deadline: Tick,
    },
    Describe {
        reply: oneshot::Sender<Option<QuorumDescription>>,
    },
    /// A request for the Raft state machine.
    Raft {
        request: raft::Request,
        listener: Arc<str>,
        reply: oneshot::Sender<raft::Response>,
    },
    /// Asks the quorum task to stop. The task drops `done` when it has ended, which wakes the
    /// caller.
    Shutdown {
        done: oneshot::Sender<()>,
    },
}

/// Access to the metadata from any core. Cheap to clone.
#[derive(Clone)]
pub struct QuorumHandle {
    pub(super) queue: mpsc::Sender<Message>,
    pub(super) image: Arc<ArcSwap<Image>>,
    pub(super) changed: watch::Receiver<Arc<Image>>,
    pub(super) status: watch::Receiver<QuorumStatus>,
    pub(super) log_end_offset: Arc<AtomicI64>,
    pub(super) metrics: Arc<QuorumMetrics>,
    pub(super) controller: ControllerChannel,
}

impl QuorumHandle {
    /// Submits an operation to this node's controller, and waits until it is committed and
    /// published on this node.
    ///
    /// # Errors
    /// See [`SubmitError`].
    pub async fn submit<O: Operation>(&self, operation: O) -> Result<O::Answer, SubmitError> {
        self.submit_until(Tick::NEVER, operation).await
    }

    /// Like [`Self::submit`], but fails unless the operation starts before the deadline. A started
    /// operation always completes.
    ///
    /// # Errors
    /// See [`SubmitError`].
    pub async fn submit_until<O: Operation>(
        &self,
        deadline: Tick,
        operation: O,
    ) -> Result<O::Answer, SubmitError> {
        if !self.status().is_active {
            return Err(SubmitError::NotController);
        }
        let (operation, answer) = with_reply(operation);
        let message = Message::Submit { operation, deadline };
        self.queue.send(message).await.map_err(|_| SubmitError::NotController)?;
        answer.await.unwrap_or(Err(SubmitError::NotController))
    }

    /// Sends a request to the active controller. If that is another node, the change may become
    /// visible here slightly after the response.
    ///
    /// # Errors
    /// See [`SubmitError`].
    pub async fn ask<R>(&self, request: R) -> Result<R::Response, SubmitError>
    where
        R: Request + Clone + Operation<Answer = <R as Request>::Response>,
        R::Response: Send,
    {
        loop {
            let is_here = self.status().is_active;
            let request = request.clone();
            let outcome = if is_here {
                self.submit(request).await
            } else {
                self.controller.ask(request).await
            };
            let has_moved = self.status().is_active != is_here;
            if !(has_moved && matches!(outcome, Err(SubmitError::NotController))) {
                return outcome;
            }
        }
    }

    /// Returns the channel for requests to the active controller; `None` if this node is the active
    /// controller.
    #[must_use]
    pub fn controller(&self) -> Option<&ControllerChannel> {
        (!self.status().is_active).then_some(&self.controller)
    }

    /// The current quorum status.
    #[must_use]
    pub fn status(&self) -> QuorumStatus {
        self.status.get()
    }

    pub(crate) fn metrics(&self) -> &QuorumMetrics {
        &self.metrics
    }

    /// Subscribes to changes of the quorum status.
    #[must_use]
    pub fn statuses(&self) -> watch::Receiver<QuorumStatus> {
        self.status.clone()
    }

    /// Whether no other node can be the active controller.
    #[must_use]
    pub fn is_only_voter(&self) -> bool {
        self.status().is_only_voter
    }

    /// The replication state of the metadata log; `None` unless this node leads.
    pub async fn describe(&self) -> Option<QuorumDescription> {
        // Return `None` at once if no leader is known, because the quorum task handles no messages
        // while it loads the log.
        self.status().leader_id?;
        let (reply, description) = oneshot::channel();
        self.queue.send(Message::Describe { reply }).await.ok()?;
        description.await.ok()?
    }

    /// Passes a Raft request that arrived on `listener` to the quorum task and returns the
    /// response; `None` if that task has ended.
    pub async fn serve(
        &self,
        request: raft::Request,
        listener: Arc<str>,
    ) -> Option<raft::Response> {
        let (reply, response) = oneshot::channel();
        self.queue.send(Message::Raft { request, listener, reply }).await.ok()?;
        response.await.ok()
    }

    /// The end offset of this node's metadata log, including uncommitted records.
    #[must_use]
    pub fn log_end_offset(&self) -> Offset {
        Offset(self.log_end_offset.load(Ordering::Acquire))
    }

    /// Waits until the published metadata image includes all records that are now in this node's
    /// metadata log. Has no timeout, although those records may never be committed.
    pub async fn published(&self) {
        let end_offset = self.log_end_offset();
        // Ignore an error, which only means that the quorum task has ended.
        let _ = self.images().wait_for(|image| image.provenance.offset + 1 >= end_offset).await;
    }

    /// Returns the latest published metadata image, without taking a lock.
    #[must_use]
    pub fn image(&self) -> Arc<Image> {
        self.image.load_full()
    }

    /// Replaces the published image, so that a test can make it lag behind the controller and the
    /// partitions.
    #[cfg(test)]
    pub(crate) fn set_image(&self, image: Arc<Image>) {
        self.image.store(image);
    }

    /// Subscribes to new metadata images. The receiver may skip images, but never sees an older
    /// one.
    #[must_use]
    pub fn images(&self) -> watch::Receiver<Arc<Image>> {
        self.changed.clone()
    }

    /// Hands over the quorum leadership, closes the metadata log and stops the quorum task.
    /// Responses that complete meanwhile are still delivered.
    pub async fn shutdown(&self) {
        let (done, wait) = oneshot::channel();
        if self.queue.send(Message::Shutdown { done }).await.is_ok() {
            let _ = wait.await;
        }
    }
}

impl std::fmt::Debug for QuorumHandle {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("QuorumHandle")
    }
}

/// The quorum task and its handle.
#[derive(Debug)]
pub struct RunningQuorum {
    pub handle: QuorumHandle,
    /// The quorum's task. It returns `Ok` after [`QuorumHandle::shutdown`], or an error after a
    /// storage failure, in which case the node must stop.
    pub task: TaskHandle<Result<(), QuorumError>>,
    pub(super) first_image: oneshot::Receiver<()>,
}

impl RunningQuorum {
    /// Waits until this node has caught up with the metadata log and published its first metadata
    /// image. Call it only once.
    ///
    /// # Errors
    /// When the files are damaged, the node may not take part in the quorum, or storage fails.
    pub async fn activated(&mut self) -> Result<(), QuorumError> {
        if (&mut self.first_image).await.is_ok() {
            return Ok(());
        }
        match (&mut self.task).await {
            Ok(Err(error)) => Err(error),
            _ => Err(QuorumError::Activation("the quorum was shut down".to_owned())),
        }
    }
}
