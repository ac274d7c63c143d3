//! The channels between the quorum's task and the rest of the node.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use arc_swap::ArcSwap;
use headwater_base::NodeId;
use headwater_metadata::Image;
use headwater_raft::{Raft, RaftLog, Role};
use headwater_runtime::sync::{lock, mpsc, oneshot, watch};
use headwater_runtime::{Runtime, TaskHandle};

use super::config::QuorumConfig;
use super::controller_channel::{ControllerChannel, Location};
use super::handle::{self, Message, QuorumHandle};
use super::metadata_log::MetadataLog;
use super::metrics::QuorumMetrics;
use super::publish::{self, Publication, Subscriber};
use super::status::QuorumStatus;

pub(super) struct Wiring {
    pub handle: QuorumHandle,
    pub messages: mpsc::Receiver<Message>,
    pub outlets: QuorumOutputs,
    /// The task that publishes metadata images. It ends when the quorum task closes the channel to
    /// it.
    pub publisher: TaskHandle<()>,
    pub first_image: oneshot::Receiver<()>,
}

/// The output channels of the quorum task.
pub(super) struct QuorumOutputs {
    pub publications: mpsc::Sender<Publication>,
    /// Notified when the first image is published.
    pub first_image: Option<oneshot::Sender<()>>,
    pub metrics: Arc<QuorumMetrics>,
    status: watch::Sender<QuorumStatus>,
    location: watch::Sender<Location>,
    log_end_offset: Arc<AtomicI64>,
}

impl Wiring {
    pub(super) fn new(
        runtime: &Runtime,
        config: &QuorumConfig,
        subscribers: Vec<Box<dyn Subscriber>>,
    ) -> Self {
        let image = Arc::new(ArcSwap::from_pointee(Image::default()));
        let (changed, images) = watch::channel(Arc::new(Image::default()));
        let (publications, publication_queue) = mpsc::channel(publish::QUEUE);
        let publisher = runtime.spawn_local(
            "quorum-publisher",
            publish::run(publication_queue, subscribers, Arc::clone(&image), changed),
        );

        let (queue, messages) = mpsc::channel(handle::QUEUE);
        let (status, statuses) = watch::channel(QuorumStatus::default());
        let (location, locations) = watch::channel(Location::Unknown);
        let log_end_offset = Arc::new(AtomicI64::new(0));
        let handle = QuorumHandle {
            queue,
            image,
            changed: images,
            status: statuses,
            log_end_offset: Arc::clone(&log_end_offset),
            metrics: Arc::default(),
            controller: ControllerChannel::start(
                runtime,
                config.controller.node_id,
                &config.link,
                &locations,
            ),
        };

        let (published, first_image) = oneshot::channel();
        let outlets = QuorumOutputs {
            publications,
            first_image: Some(published),
            metrics: Arc::clone(&handle.metrics),
            status,
            location,
            log_end_offset,
        };

        Self { handle, messages, outlets, publisher, first_image }
    }
}

impl QuorumOutputs {
    /// Publishes changes of the quorum status, the controller's location and the log end offset.
    pub(super) fn tell(&self, raft: &Raft<MetadataLog>, is_active: bool) {
        self.log_end_offset.store(raft.log().end().offset.0, Ordering::Release);

        let election = raft.election();
        let role = raft.role();
        *lock(&self.metrics.role) = role;

        let own_vote = election.leader_id.filter(|_| role == Role::Leader);
        let status = QuorumStatus {
            epoch: election.epoch,
            leader_id: election.leader_id.filter(|_| role != Role::Resigned),
            voted_id: election.voted.map(|key| key.node_id).or(own_vote),
            is_active,
            is_voter: raft.is_voter(),
            is_only_voter: raft.is_only_voter(),
            is_log_stalled: raft.log().is_stalled(),
            voters: raft.membership().voters.len(),
            kraft_version: raft.membership_at(raft.high_watermark()).kraft_version.level(),
        };

        let before = self.status.get();
        if status != before {
            if !status.is_only_voter
                && (status.epoch, status.leader_id) != (before.epoch, before.leader_id)
            {
                let leader = status.leader_id.unwrap_or(NodeId::NONE);
                tracing::info!(
                    epoch = %status.epoch, %leader, "the metadata quorum has a new epoch"
                );
            }
            if before.voters > 0 && before.voters != status.voters {
                let voters: Vec<i32> = raft.membership().voters.ids().map(|id| id.0).collect();
                tracing::info!(?voters, "the metadata quorum's voter set changed");
            }
            if status.is_log_stalled && !before.is_log_stalled {
                tracing::error!(
                    "cannot append to the metadata log; a broker is fenced until it can"
                );
            }
            self.status.send(status);
        }

        let location = match status.leader_id.zip(raft.leader_address()) {
            _ if is_active => Location::Local,
            Some((id, address)) if role != Role::Leader => {
                Location::Remote { id, address, epoch: status.epoch }
            }
            _ => Location::Unknown,
        };
        if location != self.location.get() {
            self.location.send(location);
        }
    }
}
