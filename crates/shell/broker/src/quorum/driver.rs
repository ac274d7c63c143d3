//! The task that runs this node's part of the metadata quorum. It owns and coordinates the Raft
//! replica, the loader of committed metadata and, while this node is the leader, the active
//! controller.

use std::sync::Arc;
use std::time::Duration;

use headwater_controller::Bootstrap;
use headwater_controller::missing::missing_on;
use headwater_raft::messages::Request;
use headwater_raft::{Event, recovery};
use headwater_runtime::sync::{Either3, mpsc, oneshot, select3};
use headwater_runtime::{Runtime, Tick};
use headwater_storage::log_directory::LogDirectory;

use super::active::ActiveController;
use super::config::QuorumConfig;
use super::error::{QuorumError, SubmitError};
use super::foreign::ForeignCall;
use super::handle::{Message, RunningQuorum};
use super::load::{self, Machines};
use super::metadata_loader::MetadataLoader;
use super::publish::{Publication, Subscriber};
use super::replica::{self, Outcome, Replica};
use super::wiring::{QuorumOutputs, Wiring};

struct Driver {
    config: QuorumConfig,
    /// The initial metadata for an empty log.
    bootstrap: Bootstrap,
    replica: Replica,
    loader: MetadataLoader,
    active: Option<ActiveController>,
    outlets: QuorumOutputs,
    /// The channels of callers that wait for shutdown. They are dropped when the quorum task has
    /// ended.
    stopping: Vec<oneshot::Sender<()>>,
    next_foreign_warning: Tick,
}

/// The minimum interval between warnings about Raft requests from another cluster. Such requests
/// arrive every second.
const FOREIGN_WARNING_INTERVAL: Duration = Duration::from_secs(60);

/// Starts the quorum's task and returns at once. The task loads the metadata log in `directory`,
/// becomes the leader or catches up with one, and publishes the first image:
/// [`RunningQuorum::activated`] waits for that. Must be called on the control core; the subscribers
/// stay there. When storage fails the directory goes offline.
pub fn start(
    runtime: &Runtime,
    directory: Arc<LogDirectory>,
    config: QuorumConfig,
    subscribers: Vec<Box<dyn Subscriber>>,
) -> RunningQuorum {
    let Wiring { handle, messages, outlets, publisher, first_image } =
        Wiring::new(runtime, &config, subscribers);
    let ground = runtime.clone();
    let task = runtime.spawn_local("quorum", async move {
        let loaded = Driver::load(ground, Arc::clone(&directory), config, outlets).await;
        let mut driver = loaded.inspect_err(|error| report_failure(&directory, error, false))?;
        let result = driver.serve(messages).await;
        if let Err(error) = &result {
            report_failure(&directory, error, driver.outlets.first_image.is_none());
        }
        let stopping = std::mem::take(&mut driver.stopping);
        // Drop the driver first: that closes the publication queue, which ends the publisher task.
        drop(driver);
        let _ = publisher.await;
        drop(stopping);
        result
    });
    RunningQuorum { handle, task, first_image }
}

/// Handles the error that ends the metadata quorum task: logs it and takes the log directory
/// offline, depending on the kind of error. `served` is whether the node had finished starting.
fn report_failure(directory: &LogDirectory, error: &QuorumError, served: bool) {
    if matches!(
        error,
        QuorumError::SecondCluster(_) | QuorumError::FormerVoter | QuorumError::Recovered
    ) {
        // These quorum errors are not disk failures, so keep the log directory online. The node
        // reports them when it stops.
    } else if served {
        tracing::error!(%error, "metadata quorum stopped");
        // Take the directory offline immediately, so that it is no longer reported as online.
        directory.fail(&error.to_string());
    } else if matches!(error, QuorumError::Io { .. } | QuorumError::Storage(_)) {
        // During startup, take the directory offline only for storage errors, and leave the logging
        // to the startup code.
        directory.fail(&error.to_string());
    }
}

impl Driver {
    async fn load(
        runtime: Runtime,
        directory: Arc<LogDirectory>,
        config: QuorumConfig,
        outlets: QuorumOutputs,
    ) -> Result<Self, QuorumError> {
        let disk = Arc::clone(&directory.disk);
        let load_config = config.clone();
        let now = replica::now(&runtime);
        let Machines { raft, loader, bootstrap } =
            directory.io.run(move || load::load(disk, &load_config, now)).await?;
        let replica = Replica::new(runtime, directory, &config, raft, Arc::clone(&outlets.metrics));
        Ok(Self {
            config,
            bootstrap,
            replica,
            loader,
            active: None,
            outlets,
            stopping: Vec::new(),
            next_foreign_warning: Tick::default(),
        })
    }

    /// Serves until shutdown or failure.
    async fn serve(&mut self, mut messages: mpsc::Receiver<Message>) -> Result<(), QuorumError> {
        self.replica.step(Event::Time).await?;
        loop {
            self.check_recovery().await?;
            self.settle().await?;
            if self.replica.raft.is_stopped() {
                return self.replica.close().await;
            }
            match self.next(&mut messages).await {
                Either3::First(outcome) => self.replica.take(outcome).await?,
                Either3::Second(Some(message)) => self.on_message(message).await?,
                // Close the metadata log and stop, because every `QuorumHandle` has been dropped.
                Either3::Second(None) => return self.replica.close().await,
                Either3::Third(()) => self.on_time().await?,
            }
        }
    }

    /// Waits for the next event. Timers have the lowest priority, so that after a process pause
    /// queued messages are handled before their senders time out.
    async fn next(
        &mut self,
        messages: &mut mpsc::Receiver<Message>,
    ) -> Either3<Outcome, Option<Message>, ()> {
        let active = self.active.as_ref().map_or(Tick::NEVER, ActiveController::deadline);
        let runtime = self.replica.runtime.clone();
        let timer =
            runtime.sleep_until(active.min(self.replica.deadline()).min(self.loader.deadline()));
        select3(self.replica.outcome(), messages.recv(), timer).await
    }

    async fn on_time(&mut self) -> Result<(), QuorumError> {
        self.replica.step(Event::Time).await?;
        match &mut self.active {
            Some(active) if active.leads(&self.replica) => active.act(&mut self.replica).await,
            _ => Ok(()),
        }
    }

    async fn on_message(&mut self, message: Message) -> Result<(), QuorumError> {
        match message {
            Message::Submit { operation, deadline } => match &mut self.active {
                Some(_) if deadline <= self.replica.runtime.now() => {
                    operation.refuse(SubmitError::TimedOut)
                }
                Some(active) => active.submit(&mut self.replica, operation).await?,
                None => operation.refuse(SubmitError::NotController),
            },
            Message::Describe { reply } => drop(reply.send(self.replica.describe())),
            Message::Raft { request, listener, reply } => {
                self.check_caller(&request).await?;
                self.replica.serve(request, listener, reply).await?
            }
            Message::Shutdown { done } => {
                self.stopping.push(done);
                // Sync the metadata log before shutting down; on a sole voter this commits all
                // submitted operations.
                self.replica.sync_all().await?;
                self.replica.step(Event::Shutdown).await?;
            }
        }
        Ok(())
    }

    /// Handles a Raft request from another cluster that takes this node for one of its voters. A
    /// sole voter without topics stops with an error; any other node logs a warning.
    async fn check_caller(&mut self, request: &Request) -> Result<(), QuorumError> {
        let raft = &self.config.raft;
        let Some(call) = ForeignCall::of(request, &raft.cluster_id, raft.local.key) else {
            return Ok(());
        };
        // Do not check for a second cluster until the first metadata image is published; before
        // that, this cluster could look empty although it has topics.
        if self.outlets.first_image.is_some() {
            return Ok(());
        }
        if self.replica.raft.is_only_voter() && self.loader.image().topics.is_empty() {
            self.replica.close().await?;
            return Err(QuorumError::SecondCluster(call));
        }
        let now = self.replica.runtime.now();
        if self.next_foreign_warning <= now {
            self.next_foreign_warning = now + FOREIGN_WARNING_INTERVAL;
            tracing::warn!(
                cluster_id = ?call.cluster_id,
                caller = %call.caller,
                "another cluster has a voter at this node's address; clients may be writing to \
                 both clusters"
            );
        }
        Ok(())
    }

    /// Stops this node if it finds that the metadata quorum was forcibly recovered and it cannot
    /// safely follow. A running broker would delete the partitions missing from the recovered
    /// metadata, whereas startup only renames their directories.
    async fn check_recovery(&mut self) -> Result<(), QuorumError> {
        let raft = &self.replica.raft;
        let is_serving = self.outlets.first_image.is_none();
        let error = if raft.is_superseded() {
            QuorumError::FormerVoter
        } else if is_serving
            && recovery::lies_between(self.loader.image().provenance.epoch, raft.election().epoch)
        {
            QuorumError::Recovered
        } else {
            return Ok(());
        };
        self.replica.close().await?;
        Err(error)
    }

    /// Applies the replica's newly committed records and leadership changes to the metadata loader,
    /// the controller and the rest of the node.
    async fn settle(&mut self) -> Result<(), QuorumError> {
        let images = self.loader.load(&mut self.replica)?;
        let applied = self.loader.applied();
        let answers =
            self.active.as_mut().map(|active| active.committed(applied)).unwrap_or_default();
        if let Some(active) = &mut self.active {
            self.outlets.metrics.unclean_elections.add(active.take_unclean_elections(applied));
        }
        let resigned = self.active.take_if(|active| !active.leads(&self.replica));
        let raft = &self.replica.raft;
        if self.active.is_none() && raft.is_established_leader() && applied >= raft.high_watermark()
        {
            self.activate().await?;
        }
        self.outlets.tell(&self.replica.raft, self.active.is_some());
        if let Some(resigned) = resigned {
            // Fail the former active controller's pending operations only after publishing the
            // quorum status, so that their callers retry at another node.
            resigned.resign(&mut self.replica);
        }
        self.publish(Publication { images, answers, done: None }).await
    }

    /// Promotes the standby controller, which has applied all records of earlier leaders.
    async fn activate(&mut self) -> Result<(), QuorumError> {
        load::check_features(self.loader.image(), &self.bootstrap, &self.config)?;
        let controller = self.loader.standby().expect("only a controller leads").clone();
        let bootstrap = self.bootstrap.clone();
        let waivers = self.config.waivers.clone();
        let bootstrap = bootstrap.lowered(&waivers);
        self.active = Some(
            ActiveController::activate(controller, bootstrap, waivers, &mut self.replica).await?,
        );
        Ok(())
    }

    async fn publish(&mut self, mut publication: Publication) -> Result<(), QuorumError> {
        if self.outlets.first_image.is_some() {
            if !self.has_caught_up() {
                return Ok(());
            }
            let missing =
                missing_on(&self.config.controller, self.loader.image(), &[], &self.config.waivers);
            if !missing.is_empty() {
                return Err(QuorumError::MissingInCluster(missing));
            }
            load::warn_unenforced_acls(self.loader.image(), self.config.has_authorizer);
            // Publish one full image instead of the intermediate changes replayed during catch-up.
            publication.images = vec![self.loader.first()];
            publication.done = self.outlets.first_image.take();
        }
        if !publication.is_empty() {
            // This send cannot fail, because the publisher task outlives the driver.
            let _ = self.outlets.publications.send(publication).await;
        }
        self.replica.maintain_snapshots(&mut self.loader).await;
        Ok(())
    }

    fn has_caught_up(&self) -> bool {
        let raft = &self.replica.raft;
        let applied = self.loader.applied();
        // A node has not caught up until `metadata.version` is set, which in a new cluster the
        // first active controller does.
        let has_begun = self.loader.image().features.metadata_version().is_some();
        match &self.active {
            Some(active) => applied >= active.activated_at(),
            None => has_begun && raft.is_caught_up() && applied >= raft.high_watermark(),
        }
    }
}
