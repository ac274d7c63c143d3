//! Detects at startup which replicas have lost records, and whether the broker still has every
//! record that it acknowledged.
//!
//! | Found | The replica has lost records |
//! |---|---|
//! | no directory, and the checkpoints of all log directories show that it never had one | no: it is new |
//! | no directory otherwise | yes |
//! | a log that ends before its recovery point or, in disk mode, before its high watermark | yes |
//! | after a crash, no file of the active segment | yes |
//! | a log directory that was rolled back (`rollback.rs`) | yes |
//! | a journal that is missing or damaged, or does not match the log's segment | yes |
//! | a closed segment that is missing or too short | no: that range is damaged, and is repaired in place |
//! | a first segment that starts after an exact checkpoint (`exact_starts.rs`) | no: likewise |
//! | a replicated log that cannot be opened because it is corrupt | yes; its files stay until another replica leads |
//!
//! Before it is unfenced, the broker reports each replica that has lost records to the controller,
//! by assigning it to the `LOST` directory. A missing partition directory is recreated only
//! afterwards, so the loss is still detected after a crash in between. The real directory is
//! reported when the replica can no longer be elected cleanly (`roles.rs`).

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_base::{Offset, TopicIdPartition, TopicPartition, Uuid, planted};
use headwater_log::journal;
use headwater_metadata::Image;
use headwater_metadata::directory::is_reserved;
use headwater_runtime::sync::lock;

use super::rollback::is_rolled_back;
use crate::incarnation_mark::IncarnationMark;
use crate::run::Run;
use crate::{Storage, exact_starts, store_claim};

/// The data losses that were detected at startup.
#[derive(Debug, Default)]
pub(crate) struct Losses {
    /// Replicas that have lost records which other brokers may have, and whose loss has not been
    /// reported to the controller yet.
    unreported: BTreeSet<TopicIdPartition>,
    /// Whether any replica has lost records, even one that is its partition's only replica.
    found_any: bool,
    /// Whether all replicas that existed before the restart have been checked for lost records.
    /// Replicas opened afterwards are new.
    is_complete: bool,
    /// The ids of the log directories that were restored from an outdated copy; `None` until the
    /// first metadata image has been checked.
    rolled_back: Option<BTreeSet<Uuid>>,
    /// A counter that increases with each broker start, used to detect log directories restored
    /// from an old copy; see `rollback.rs`.
    run: Run,
    /// The ids of the log directories whose checkpoints of log start offsets were exact at startup.
    exact_starts: BTreeSet<Uuid>,
}

/// The state of a broker's logs, which it reports to the controller at registration.
#[derive(Debug)]
pub struct LogEvidence {
    /// The incarnation id that this broker process must use to register with the controller.
    pub incarnation: Uuid,
    /// The broker epoch of the previous process if the logs still have every record that it
    /// acknowledged; otherwise −1.
    pub previous_broker_epoch: i64,
    /// The replicas that have lost records, and so must catch up before they are eligible in a
    /// clean leader election.
    pub lost: Vec<TopicIdPartition>,
}

impl Storage {
    /// Completes the startup checks for data loss, and returns the incarnation ID, previous broker
    /// epoch and lost replicas for the broker's registration. `image` is the metadata with which
    /// the logs were opened, and `random` makes the incarnation ID unique.
    pub async fn prepare_registration(
        self: &Arc<Self>,
        image: &Image,
        random: Uuid,
    ) -> LogEvidence {
        let incarnation = self.begin_run(image).await.incarnation(random);
        let (lost, found_any) = {
            let mut losses = lock(&self.losses);
            losses.is_complete = true;
            (losses.unreported.iter().copied().collect(), losses.found_any)
        };
        let is_whole = !found_any
            && self.data.all().count() == self.config().log_dirs.len()
            && self
                .data
                .all()
                .all(|directory| directory.failure().is_none() && directory.unopened() == 0);
        let previous = self.data.previous_broker_epoch().or_else(|| self.marked_epoch(image));
        let previous_epoch = previous.filter(|_| is_whole).unwrap_or(-1);
        self.begin_incarnation(IncarnationMark { incarnation, previous_epoch }).await;
        LogEvidence { incarnation, previous_broker_epoch: previous_epoch, lost }
    }

    /// Detects log directories that were restored from an older copy, by comparing them with the
    /// broker's registration. Runs once, before any log is opened.
    pub(super) fn detect_rollbacks(&self, image: &Image) {
        planted!(self.runtime.planted(), RollbackIgnored, return);
        let config = self.config();
        if lock(&self.losses).rolled_back.is_some() || !config.roles.broker {
            return;
        }
        let registration = image.cluster.broker(config.node_id);
        let last_run = registration.and_then(|it| Run::of_incarnation(it.incarnation_id));
        let mut rolled_back = BTreeSet::new();
        for (directory, clean_epoch) in self.data.with_clean_epochs() {
            let disk = &*directory.disk;
            if last_run.is_some_and(|run| {
                Run::read(disk) == Some(run) && exact_starts::are_marked(disk, run)
            }) {
                lock(&self.losses).exact_starts.insert(directory.id);
            }

            if registration.is_some_and(|it| is_rolled_back(directory, clean_epoch, it)) {
                tracing::error!(
                    dir = %directory.path,
                    "the log directory is older than the broker's last run; its replicas count as \
                     lost"
                );
                // Record on disk that the directory was restored from an old copy, because startup
                // removes the clean shutdown marker, which may be the only evidence.
                Run::ROLLED_BACK.store(directory);
                if config.remote_log().is_enabled && Arc::ptr_eq(directory, &self.data.metadata) {
                    store_claim::release(directory);
                }
                rolled_back.insert(directory.id);
            }
        }
        lock(&self.losses).rolled_back = Some(rolled_back);
    }

    pub(super) fn is_rolled_back(&self, directory: Uuid) -> bool {
        lock(&self.losses).rolled_back.as_ref().is_some_and(|ids| ids.contains(&directory))
    }

    pub(super) fn had_exact_starts(&self, directory: Uuid) -> bool {
        lock(&self.losses).exact_starts.contains(&directory)
    }

    /// The number of this start of the broker.
    pub(crate) fn run(&self) -> Run {
        lock(&self.losses).run
    }

    /// Increments the counter of broker starts, and stores it in each log directory that was not
    /// restored from an older copy.
    async fn begin_run(&self, image: &Image) -> Run {
        let registration = image.cluster.broker(self.config().node_id);
        let registered = registration.and_then(|it| Run::of_incarnation(it.incarnation_id));
        let stored = self.data.all().filter_map(|directory| Run::read(&*directory.disk));
        let run = stored.chain(registered).max().unwrap_or_default().next();
        lock(&self.losses).run = run;
        self.store_run(|directory| !self.is_rolled_back(directory)).await;
        run
    }

    /// Stores the current broker start counter in the log directories that were restored from an
    /// old copy, and forgets lost journals. Call it once the controller has committed the replicas
    /// of these directories as lost.
    pub async fn rollbacks_reported(&self) {
        self.store_run(|directory| self.is_rolled_back(directory)).await;

        for directory in self.data.with_lost_journal().filter(|it| it.failure().is_none()) {
            let disk = Arc::clone(&directory.disk);
            if let Err(error) = directory.background.run(move || journal::remove(&*disk)).await {
                directory.checkpoint_failed(&error, "a write of the journal");
            }
        }
    }

    async fn store_run(&self, is_chosen: impl Fn(Uuid) -> bool) {
        let run = lock(&self.losses).run;
        for directory in self.data.all().filter(|it| it.failure().is_none() && is_chosen(it.id)) {
            let shared = Arc::clone(directory);
            directory.background.run(move || run.store(&shared)).await;
        }
    }

    /// Clears the list of unreported lost replicas ([`LogEvidence::lost`]) once the cluster
    /// metadata includes them.
    pub fn losses_reported(&self) {
        lock(&self.losses).unreported.clear();
    }

    /// Returns this broker's epoch from its registration in the metadata, but only if no record
    /// acknowledged in that epoch can have been lost. The incarnation marker file in every log
    /// directory must confirm that those records are on disk.
    fn marked_epoch(&self, image: &Image) -> Option<i64> {
        planted!(self.runtime.planted(), EmptyLastLeaderElected, return None);
        let registration = image.cluster.broker(self.config().node_id)?;
        let mut marks = self.data.all().map(|directory| IncarnationMark::read(&*directory.disk));
        marks
            .all(|mark| {
                mark.is_some_and(|mark| {
                    mark.covers(registration.incarnation_id, registration.epoch)
                })
            })
            .then_some(registration.epoch)
    }

    /// Whether the startup check for lost records still applies to replicas that are opened now.
    pub(super) fn checks_for_losses(&self) -> bool {
        planted!(
            self.runtime.planted(),
            EmptyLastLeaderElected | EmptyReplicaStaysInSync,
            return false
        );
        !lock(&self.losses).is_complete
    }

    pub(super) fn is_loss_unreported(&self, id: TopicIdPartition) -> bool {
        lock(&self.losses).unreported.contains(&id)
    }

    /// Whether a replica's log may have been lost: no log directory has its partition directory,
    /// and the replica cannot be shown to be new. `assigned` is its log directory according to the
    /// metadata.
    pub(super) fn is_missing(&self, name: &TopicPartition, assigned: Uuid) -> bool {
        let folder = name.to_string();
        if self.data.all().any(|directory| directory.disk.exists(&folder).unwrap_or(false)) {
            return false;
        }
        let is_new = (is_reserved(assigned)
            || self.data.all().any(|directory| directory.id == assigned))
            && self.data.all().count() == self.config().log_dirs.len()
            && !self.data.all().any(|directory| self.is_rolled_back(directory.id))
            && self
                .data
                .all()
                .all(|directory| directory.checkpoints.rules_out(&*directory.disk, name));
        !is_new
    }

    pub(super) fn note_loss(
        &self,
        name: &TopicPartition,
        id: TopicIdPartition,
        is_replicated: bool,
        loss: Loss,
    ) {
        let mut losses = lock(&self.losses);
        losses.found_any = true;

        let cause = match loss {
            Loss::Directory => "the partition's directory is missing".to_owned(),
            Loss::Rollback => "the log directory was restored from an old copy".to_owned(),
            Loss::ActiveSegment => "the file of the active segment is missing".to_owned(),
            Loss::Journal => "its records in the journal could not be replayed".to_owned(),
            Loss::Corrupt => "the log is corrupt".to_owned(),
            Loss::End { found, expected } => {
                format!("the log ends at offset {found}, before its checkpoint {expected}")
            }
        };

        if is_replicated {
            losses.unreported.insert(id);
            tracing::warn!(
                partition = %name,
                cause,
                "the replica has lost its records and will copy them from a leader"
            );
        } else {
            tracing::error!(
                partition = %name,
                cause,
                "the only replica has lost records and continues without them"
            );
        }
    }
}

/// The kind of data that a replica has lost.
#[derive(Clone, Copy, Debug)]
pub(super) enum Loss {
    /// The whole partition directory is lost.
    Directory,
    /// The replica's log is corrupt: records in its middle are lost.
    Corrupt,
    /// The log directory was restored from a copy, so all writes after that copy are lost.
    Rollback,
    /// Records that were durable only in the journal may be lost.
    Journal,
    /// The last segment is lost, and its end offset is unknown.
    ActiveSegment,
    /// Records at the end of the log are lost.
    End { found: Offset, expected: Offset },
}
