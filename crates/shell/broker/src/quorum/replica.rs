//! This node's replica of the metadata log: the raft machine with its log, `quorum-state` and the
//! snapshots. Every node has one, whether it leads, votes or observes.
//!
//! The metadata log replica runs the Raft state machine and performs the disk and network I/O that
//! it requests. It does not interpret the records.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::Offset;
use headwater_controller::Controller;
use headwater_log::{LogError, SyncPlan};
use headwater_metadata::loader::Batch;
use headwater_protocol::metadata::MetadataRecord;
use headwater_raft::messages::{Request, Response};
use headwater_raft::{
    Action, Event, KRaftVersion, METADATA_DIR, Now, ProposalError, Raft, RaftLog, Role, SnapshotId,
};
use headwater_runtime::sync::{Either3, oneshot, select3};
use headwater_runtime::{LineLimit, Runtime, Tick};
use headwater_storage::log_directory::LogDirectory;

use super::config::QuorumConfig;
use super::error::{DecisionError, QuorumError, SubmitError};
use super::metadata_loader::MetadataLoader;
use super::metadata_log::MetadataLog;
use super::metrics::QuorumMetrics;
use super::quorum_links::QuorumLinks;
use super::records::EncodedBatch;
use super::replies::Replies;
use super::snapshots::Snapshots;
use super::status::QuorumDescription;
use super::storage::{self, StoredSnapshot};

/// The delay before retrying a metadata log sync that failed because a file could not be opened.
const SYNC_AGAIN: Duration = Duration::from_millis(100);

/// A batch of metadata records that this node wrote as the active controller. It is kept in memory
/// until it is committed, so that it need not be read from the log and applied again.
pub(super) struct ProposedBatch {
    pub info: Batch,
    pub records: Vec<MetadataRecord>,
    /// The batch's size in the log, in bytes.
    pub bytes: u64,
    /// The controller state after this batch.
    pub controller: Controller,
}

/// The outcome of a sync, sent by an I/O thread.
pub(super) struct Synced {
    plan: Box<SyncPlan>,
    result: Result<(), LogError>,
}

/// A completed asynchronous operation of the Raft replica: a log sync, a snapshot write, or a
/// request to another node.
pub(super) enum Outcome {
    Synced(Synced),
    SnapshotWritten,
    Response(Event),
}

pub(super) struct Replica {
    pub(super) runtime: Runtime,
    pub(super) raft: Raft<MetadataLog>,
    /// The uncommitted batches in offset order. Empty unless this node leads.
    pub(super) proposed: VecDeque<ProposedBatch>,
    /// A snapshot from the leader that has replaced the log and is not loaded yet.
    pub(super) installed: Option<(SnapshotId, StoredSnapshot)>,
    directory: Arc<LogDirectory>,
    snapshots: Snapshots,
    links: QuorumLinks,
    replies: Replies,
    syncing: Option<oneshot::Receiver<Synced>>,
    warnings: LineLimit,
    metrics: Arc<QuorumMetrics>,
    /// The end offset and append time of each batch whose commit latency is not recorded yet.
    append_times: VecDeque<(Offset, Tick)>,
}

/// The current time and a random number, as input for the Raft state machine.
pub(super) fn now(runtime: &Runtime) -> Now {
    Now {
        monotonic_ms: runtime.now().as_millis().cast_signed(),
        wall_ms: runtime.wall_clock_ms(),
        random: runtime.random_u64(),
    }
}

impl Replica {
    pub(super) fn new(
        runtime: Runtime,
        directory: Arc<LogDirectory>,
        config: &QuorumConfig,
        raft: Raft<MetadataLog>,
        metrics: Arc<QuorumMetrics>,
    ) -> Self {
        Self {
            snapshots: Snapshots::new(config, runtime.now()),
            links: QuorumLinks::new(&runtime, config, Arc::clone(&metrics.traffic)),
            replies: Replies::new(runtime.clone(), Arc::clone(&directory)),
            runtime,
            directory,
            raft,
            proposed: VecDeque::new(),
            installed: None,
            syncing: None,
            warnings: LineLimit::new(),
            metrics,
            append_times: VecDeque::new(),
        }
    }

    /// The log end offset, including uncommitted records.
    pub(super) fn end_offset(&self) -> Offset {
        self.raft.log().end().offset
    }

    /// The next Raft or snapshot timer.
    pub(super) fn deadline(&self) -> Tick {
        let at = |ms: i64| Tick::default() + Duration::from_millis(u64::try_from(ms).unwrap_or(0));
        self.raft
            .deadline_ms()
            .map_or(Tick::NEVER, at)
            .min(self.snapshots.deadline(self.raft.log()))
    }

    pub(super) fn describe(&self) -> Option<QuorumDescription> {
        Some(QuorumDescription {
            replication: self.raft.replication(now(&self.runtime))?,
            epoch: self.raft.election().epoch,
            high_watermark: self.raft.is_established_leader().then(|| self.raft.high_watermark()),
            voters: self.raft.membership().voters.clone(),
        })
    }

    /// Appends a batch of metadata records as the leader. `controller` is the controller state with
    /// those records already applied.
    pub(super) async fn propose(
        &mut self,
        batch: EncodedBatch,
        controller: Controller,
    ) -> Result<(), DecisionError> {
        let now = now(&self.runtime);
        let base_offset = self.end_offset();
        let bytes = batch.bytes.len() as u64;
        let outcome = self.raft.propose(now, batch.bytes);
        if outcome.is_ok() {
            let end = self.raft.log().end();
            self.metrics.appended_records.add(batch.records.len() as u64);
            self.append_times.push_back((end.offset, self.runtime.now()));

            let info = Batch {
                base_offset,
                last_offset: end.offset + -1,
                epoch: end.epoch,
                append_time_ms: now.wall_ms,
            };
            self.proposed.push_back(ProposedBatch {
                info,
                records: batch.records,
                bytes,
                controller,
            });
        }
        self.after_proposal(outcome).await
    }

    /// Upgrades `kraft.version` by appending a control batch with the new level and the voter set.
    pub(super) async fn upgrade(&mut self, version: KRaftVersion) -> Result<(), DecisionError> {
        let outcome = self.raft.upgrade(now(&self.runtime), version);
        self.after_proposal(outcome).await?;
        tracing::info!(
            level = version.level(),
            "kraft.version raised: the metadata log now stores the voter set"
        );
        Ok(())
    }

    async fn after_proposal(
        &mut self,
        outcome: Result<(), ProposalError>,
    ) -> Result<(), DecisionError> {
        let outcome = outcome.map_err(|error| match error {
            ProposalError::NotLeader => SubmitError::NotController,
            ProposalError::NotSupported => SubmitError::VotersNotReady,
            ProposalError::Log(failure) => {
                tracing::error!(error = %failure.why, "metadata append failed");
                SubmitError::Storage(failure)
            }
        });
        self.run_raft_actions().await?;
        Ok(outcome?)
    }

    /// Handles a Raft request from another node.
    pub(super) async fn serve(
        &mut self,
        request: Request,
        listener: Arc<str>,
        reply: oneshot::Sender<Response>,
    ) -> Result<(), QuorumError> {
        let ticket = self.replies.expect(reply);
        self.step(Event::Request { ticket, listener, request }).await
    }

    /// Passes an event to the Raft state machine, then performs the I/O and other work that the
    /// state machine requests.
    pub(super) async fn step(&mut self, event: Event) -> Result<(), QuorumError> {
        let previous_end = self.end_offset();
        self.raft.step(now(&self.runtime), event);
        self.record_progress(previous_end);
        self.run_raft_actions().await
    }

    /// Records in the metrics what a step has fetched or committed.
    fn record_progress(&mut self, previous_end: Offset) {
        if self.raft.role() != Role::Leader {
            let fetched = u64::try_from(self.end_offset().0 - previous_end.0).unwrap_or(0);
            self.metrics.fetched_records.add(fetched);
            self.append_times.clear();
        }

        let committed = self.raft.high_watermark();
        while let Some((_, at)) = self.append_times.pop_front_if(|(end, _)| *end <= committed) {
            self.metrics.commit_latency.record_shared(self.runtime.now().since(at));
        }
    }

    async fn run_raft_actions(&mut self) -> Result<(), QuorumError> {
        while let Some(action) = self.raft.next_action() {
            match action {
                Action::PersistElectionState(state) => {
                    self.replies.enter(state.epoch);
                    let disk = Arc::clone(&self.directory.disk);
                    let membership = self.raft.membership().clone();
                    self.directory
                        .io
                        .run(move || storage::write_election(&*disk, state, &membership))
                        .await?;
                    self.raft.step(now(&self.runtime), Event::ElectionStatePersisted);
                }
                Action::Sync => self.start_sync().await?,
                Action::Send { id, to, request } => self.links.send(id, to, request),
                Action::Answer { ticket, response } => self.replies.answer(ticket, response),
                Action::AnswerWithRecords { ticket, response, from, max_bytes } => {
                    let slice = self.raft.log().slice(from, max_bytes, self.end_offset());
                    self.replies.answer_with_records(ticket, response, slice);
                }
                Action::AnswerWithSnapshot { ticket, response, id, bytes } => {
                    self.replies.answer_with_snapshot(ticket, response, id, bytes);
                }
                Action::StoreSnapshot { id, position, bytes, is_last } => {
                    // Before storing the leader's snapshot, wait for any snapshot that this node is
                    // still writing. That one must not complete afterwards or write to the same
                    // file.
                    self.snapshots.finish(self.raft.log_mut()).await;

                    let disk = Arc::clone(&self.directory.disk);
                    self.directory
                        .io
                        .run(move || storage::write_piece(&*disk, id, position, &bytes, is_last))
                        .await?;
                    if is_last {
                        self.install(id).await?;
                    }
                }
                Action::Warn(why) => {
                    if let Some(unlogged) = self.warnings.admit(self.runtime.now()) {
                        tracing::warn!(
                            why,
                            unlogged,
                            "cannot follow the metadata log; trying again"
                        );
                    }
                }
                Action::Fail(why) => return Err(QuorumError::Storage(why)),
            }
        }

        Ok(())
    }

    /// Replaces the log and all other snapshots with a snapshot from the leader.
    async fn install(&mut self, id: SnapshotId) -> Result<(), QuorumError> {
        let disk = Arc::clone(&self.directory.disk);
        let read = move || {
            let unusable = |why| QuorumError::Storage(format!("{}: {why}", id.file_name()));
            Ok::<_, QuorumError>((
                storage::read_snapshot(&*disk, id).map_err(unusable)?,
                storage::snapshot_info(&*disk, id)?,
            ))
        };
        let (snapshot, info) = self.directory.io.run(read).await?;
        let outdated = self.raft.log_mut().restart_at(info, self.runtime.wall_clock_ms())?;
        let disk = Arc::clone(&self.directory.disk);
        self.directory.io.run(move || storage::remove_snapshots(&*disk, &outdated)).await?;
        tracing::info!(snapshot = %id, "metadata snapshot fetched");
        self.raft.step(now(&self.runtime), Event::SnapshotInstalled(snapshot.header.clone()));
        self.installed = Some((id, snapshot));
        Ok(())
    }

    async fn start_sync(&mut self) -> Result<(), QuorumError> {
        let plan = self.raft.log_mut().sync_plan()?;
        let disk = Arc::clone(&self.directory.disk);
        let (sender, receiver) = oneshot::channel();
        self.syncing = Some(receiver);
        self.directory
            .io
            .submit(Box::new(move || {
                let path = METADATA_DIR.to_owned();
                let result = plan.run(&*disk).map_err(|source| LogError::Io { path, source });
                // Ignore a failure to send the sync result: the quorum driver may have ended.
                let _ = sender.send(Synced { plan: Box::new(plan), result });
            }))
            .await;
        Ok(())
    }

    async fn synced(&mut self, synced: Synced) -> Result<(), QuorumError> {
        self.syncing = None;
        if let Err(error) = synced.result {
            if error.is_passing() {
                // Retry after a pause. This is safe because only opening a file failed, not the
                // fsync itself.
                tracing::warn!(%error, "a sync of the metadata log is delayed");
                self.runtime.sleep(SYNC_AGAIN).await;
                return self.start_sync().await;
            }
            let why = error.to_string();
            // Take the directory offline instead of retrying: after a failed fsync the disk
            // contents are unknown, and another fsync would report success (fsyncgate). The next
            // start must not trust the page cache either.
            self.directory.fail(&format!("a sync of the metadata log failed: {why}"));
            return Err(QuorumError::Storage(why));
        }
        self.raft.log_mut().mark_durable(&synced.plan);
        self.step(Event::Synced).await
    }

    /// Waits until everything that was appended is on this node's disk.
    pub(super) async fn sync_all(&mut self) -> Result<(), QuorumError> {
        while self.syncing.is_some() {
            let synced = received(&mut self.syncing).await;
            self.synced(synced).await?;
        }
        Ok(())
    }

    /// Waits for the next completed metadata log sync, snapshot write or Raft response from another
    /// node. Safe to cancel.
    pub(super) async fn outcome(&mut self) -> Outcome {
        match select3(received(&mut self.syncing), self.snapshots.written(), self.links.response())
            .await
        {
            Either3::First(synced) => Outcome::Synced(synced),
            Either3::Second(()) => Outcome::SnapshotWritten,
            Either3::Third(event) => Outcome::Response(event),
        }
    }

    pub(super) async fn take(&mut self, outcome: Outcome) -> Result<(), QuorumError> {
        match outcome {
            Outcome::Synced(synced) => self.synced(synced).await,
            Outcome::Response(event) => self.step(event).await,
            Outcome::SnapshotWritten => Ok(()),
        }
    }

    /// Registers a completed snapshot and starts the next one if it is due.
    pub(super) async fn maintain_snapshots(&mut self, loader: &mut MetadataLoader) {
        let (bytes, image) = loader.take_progress();
        self.snapshots.progressed(bytes, image);
        self.snapshots.maintain(&self.runtime, &self.directory, &mut self.raft).await;
    }

    pub(super) async fn close(&mut self) -> Result<(), QuorumError> {
        self.sync_all().await?;
        self.snapshots.finish(self.raft.log_mut()).await;
        self.raft.log_mut().close().map_err(QuorumError::Log)
    }
}

/// Awaits the result of a background job; never completes if `receiver` is `None` or its sender was
/// dropped. A sender is dropped only when the node stops, which also ends the waiting task.
pub(super) async fn received<T>(receiver: &mut Option<oneshot::Receiver<T>>) -> T {
    match receiver {
        Some(receiver) => match receiver.await {
            Ok(value) => value,
            Err(_) => std::future::pending().await,
        },
        None => std::future::pending().await,
    }
}
