//! Publishes metadata images to the rest of the node, in log order.
//!
//! For each image the subscribers run in sequence, then the image becomes visible to requests, and
//! only then are the dependent responses sent. So a caller that has its response also sees the
//! change.

use std::sync::Arc;

use arc_swap::ArcSwap;
use headwater_metadata::{Image, Loaded};
use headwater_runtime::LocalBoxFuture;
use headwater_runtime::sync::{mpsc, oneshot, watch};

use super::operation::PendingOperation;

/// The capacity of the publication queue. The quorum driver waits when slow subscribers have filled
/// it.
pub(super) const QUEUE: usize = 256;

/// A component that is updated from each new metadata image, such as the node's partitions or a
/// cache.
pub trait Subscriber {
    /// Applies a new metadata image to this component. Until the returned future completes, no
    /// further image is published and responses that depend on this one are delayed.
    fn publish<'a>(&'a mut self, loaded: &'a Loaded) -> LocalBoxFuture<'a, ()>;
}

/// The metadata images to publish and the controller responses to send once metadata records are
/// committed.
#[derive(Default)]
pub(super) struct Publication {
    pub images: Vec<Loaded>,
    pub answers: Vec<Box<dyn PendingOperation>>,
    /// Notified when the publication is complete.
    pub done: Option<oneshot::Sender<()>>,
}

impl Publication {
    pub(super) fn is_empty(&self) -> bool {
        self.images.is_empty() && self.answers.is_empty() && self.done.is_none()
    }
}

/// Passes queued metadata images to their subscribers, then sends the controller responses queued
/// with them. Runs until the quorum task ends.
pub(super) async fn run(
    mut queue: mpsc::Receiver<Publication>,
    mut subscribers: Vec<Box<dyn Subscriber>>,
    current: Arc<ArcSwap<Image>>,
    changed: watch::Sender<Arc<Image>>,
) {
    while let Some(publication) = queue.recv().await {
        for loaded in &publication.images {
            for subscriber in &mut subscribers {
                subscriber.publish(loaded).await;
            }
            let image = Arc::new(loaded.image.clone());
            current.store(image.clone());
            changed.send(image);
        }
        publication.answers.into_iter().for_each(|operation| operation.answer());
        if let Some(done) = publication.done {
            let _ = done.send(());
        }
    }
}
