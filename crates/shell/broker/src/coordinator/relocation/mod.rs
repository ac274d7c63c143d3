//! Moves groups and transactional ids that are stored in a different partition than Apache Kafka
//! computes.
//!
//! Coordinator partitions form pairs: the misplaced keys of one belong in the other ([`partner`]).
//! When a node first loads a partition and has the only replicas of both, it moves those keys in
//! three steps:
//!
//! 1. waits for open transactions with records of these keys, because their markers go to the old
//!    partition,
//! 2. copies the records to the partner, and syncs it,
//! 3. writes tombstones for them, and syncs these.
//!
//! Neither coordinator partition of a pair serves requests until both have moved their misplaced
//! keys. The keys therefore cannot change during the move, and after a crash the next start moves
//! the remaining ones.

mod records;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_base::ErrorCode;
use headwater_records::{BatchBuilder, BatchOptions, Compression};
use headwater_runtime::Runtime;
use headwater_runtime::sync::{Notify, lock, mpsc};
use headwater_storage::partition::table::PartitionTable;
use headwater_storage::partition::{Acks, Partition, ProduceOptions};

use super::load::{LoadError, Replay, load};
use super::place::{former_place, partner, place};
use super::shard::{Message, Status};
use super::{APPEND_VERSION, CoordinatorService};
use records::{LiveRecords, Written};

/// When keys are moved between two coordinator partitions, the delay before rechecking the other
/// partition or retrying a write.
const RETRY: Duration = Duration::from_secs(1);
/// How often to log that a transaction is delaying the move of misplaced coordinator records to
/// their correct partition.
const REMINDER: Duration = Duration::from_secs(60);

/// How far a loaded coordinator partition has got in moving records that are stored in the wrong
/// partition for their key.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    /// Coordinator records that are stored in the wrong partition for their key are being moved to
    /// the correct one.
    Moving,
    /// This process has finished moving misplaced keys, such as group ids, out of this coordinator
    /// partition, and will move no more.
    Finished,
}

/// Tracks, for each partition of a coordinator's internal topic, the progress of moving groups or
/// transactional ids that are stored in the wrong partition.
pub(super) struct Relocations {
    table: Arc<PartitionTable>,
    stages: Mutex<BTreeMap<i32, Stage>>,
    changed: Notify,
}

/// The context of a coordinator that is loading its partition and does not serve requests yet.
pub(super) struct Loading<'a, S: CoordinatorService> {
    pub(super) runtime: &'a Runtime,
    pub(super) service: &'a S,
    pub(super) partition: &'a Arc<Partition>,
    pub(super) status: &'a Status,
    pub(super) messages: &'a mut mpsc::Receiver<Message<S::Machine>>,
}

impl Relocations {
    pub(super) fn new(table: Arc<PartitionTable>) -> Self {
        Self { table, stages: Mutex::default(), changed: Notify::default() }
    }

    /// Loads a coordinator partition, and returns its state machine after any groups or
    /// transactional ids in the wrong partition have been moved.
    pub(super) async fn load<S: CoordinatorService>(
        &self,
        mut loading: Loading<'_, S>,
    ) -> Result<S::Machine, LoadError> {
        let own = loading.partition;
        let (here, (_, end)) = (own.id.partition.0, own.extent());
        let topic = self.table.topic(S::TOPIC).ok_or(LoadError::Resigned)?;
        let count = i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX);
        let there = partner(here, count);
        let pair = || topic.partition(there).ok().filter(|other| are_alone(own, other));

        let machine = match loading.read(own, S::Machine::default()).await {
            Err(LoadError::Failed(why)) => {
                // If this coordinator partition fails to load, mark its relocation as done, so that
                // the partition with which it exchanges misplaced records does not wait for it.
                self.advance(here, Stage::Finished);
                return Err(LoadError::Failed(why));
            }
            read => read?,
        };

        let mut keys = S::keys(&machine);
        keys.retain(|key| former_place(key, count) == here && place(key, count) != here);

        loop {
            let changed = self.changed.notified();
            if self.advance(here, Stage::Moving).is_none() {
                let moved = match pair() {
                    Some(other) if !keys.is_empty() => loading.hand_over(&keys, other).await,
                    _ => Ok(()),
                };
                self.finish(here, &moved);
                moved?;
            }

            if pair().is_none() {
                self.advance(there, Stage::Finished);
            }
            if [here, there]
                .iter()
                .all(|index| lock(&self.stages).get(index) == Some(&Stage::Finished))
            {
                break;
            }

            // Wait with a timeout, because there is no notification if the other coordinator
            // partition of this key relocation goes offline.
            let _ = loading.runtime.timeout(RETRY, changed).await;
            loading.pause(Duration::ZERO).await?;
        }

        if own.extent().1 == end {
            Ok(machine)
        } else {
            loading.read(own, S::Machine::default()).await
        }
    }

    /// Returns the stage that key relocation has reached for a coordinator partition. If it has not
    /// started, sets the stage to `first` and returns `None`.
    fn advance(&self, partition: i32, first: Stage) -> Option<Stage> {
        let mut stages = lock(&self.stages);
        let before = stages.get(&partition).copied();
        if before.is_none() {
            stages.insert(partition, first);
            self.changed.notify_waiters();
        }
        before
    }

    fn finish(&self, partition: i32, moved: &Result<(), LoadError>) {
        match moved {
            // After losing leadership, clear the partition's progress, so that the coordinator of
            // the next leader epoch resumes relocating its records.
            Err(LoadError::Resigned) => lock(&self.stages).remove(&partition),
            _ => lock(&self.stages).insert(partition, Stage::Finished),
        };
        self.changed.notify_waiters();
    }
}

/// Whether both partitions are online and have no replica on another broker.
fn are_alone(one: &Partition, other: &Partition) -> bool {
    [one, other].iter().all(|partition| partition.is_alone() && partition.standing().is_some())
}

impl<S: CoordinatorService> Loading<'_, S> {
    async fn read<R: Replay>(&self, partition: &Arc<Partition>, state: R) -> Result<R, LoadError> {
        load(partition, self.service.load_buffer_bytes(), state).await
    }

    /// Moves groups or transactional ids that are stored in the wrong coordinator partition to the
    /// correct one. Retries temporary failures such as a full disk, because the correct partition
    /// would otherwise serve the groups without their offsets.
    async fn hand_over(
        &mut self,
        keys: &BTreeSet<Arc<str>>,
        other: &Arc<Partition>,
    ) -> Result<(), LoadError> {
        let from = &self.partition.name;
        let to = &other.name;
        let none = || LiveRecords::new(keys.clone(), S::subject);

        while are_alone(self.partition, other) {
            let ours = self.read(self.partition, none()).await?;
            if let Some(producer) = ours.open_transaction() {
                tracing::warn!(
                    %from,
                    %to,
                    producer = producer.0,
                    "waiting for an open transaction to end before moving {}",
                    S::CONTENT
                );
                self.status.awaits_markers.store(true, Ordering::Relaxed);
                self.pause(REMINDER).await?;
                continue;
            }

            let moved = match self.read(other, none()).await {
                Ok(theirs) => self.copy_and_delete(keys, &ours, &theirs, other).await,
                Err(LoadError::Resigned) => Err(ErrorCode::NotLeaderOrFollower),
                // The destination coordinator partition failed to load, so it cannot serve these
                // keys either. Leave them in this partition until it is repaired.
                Err(LoadError::Failed(_)) => break,
            };
            let Err(error) = moved else {
                tracing::info!(
                    %from, %to, keys = keys.len(), "moved {} to the correct partition", S::CONTENT
                );
                break;
            };

            if error != ErrorCode::NotLeaderOrFollower {
                tracing::warn!(
                    %from, %to, code = error.name(), "cannot move {}; retrying", S::CONTENT
                );
            }
            self.pause(RETRY).await?;
        }

        Ok(())
    }

    async fn copy_and_delete(
        &self,
        keys: &BTreeSet<Arc<str>>,
        ours: &LiveRecords,
        theirs: &LiveRecords,
        other: &Arc<Partition>,
    ) -> Result<(), ErrorCode> {
        self.write(other, ours.missing_in(theirs)).await?;
        let mut tombstones = ours.tombstones();
        tombstones.extend(keys.iter().filter_map(|key| Some((S::last_record_key(key)?, None))));
        self.write(self.partition, tombstones).await
    }

    /// Appends relocated records and syncs the log, even if acknowledgements do not normally wait
    /// for the disk. Each record gets its own batch, so that no batch is larger than the one it
    /// came from.
    async fn write(
        &self,
        partition: &Arc<Partition>,
        records: Vec<Written>,
    ) -> Result<(), ErrorCode> {
        for (key, value) in records {
            let compression = Compression::of(self.service.codec());
            let mut builder =
                BatchBuilder::new(BatchOptions { compression, ..BatchOptions::default() });
            builder.append(self.runtime.wall_clock_ms(), Some(&key), value.as_deref(), &[]);
            let append = partition.append(
                self.runtime,
                &mut builder.build(),
                Acks::None,
                APPEND_VERSION,
                ProduceOptions::default(),
            );
            append.made().await.map_err(|refused| refused.code)?;
        }
        sync(partition).await
    }

    /// Pauses the coordinator's loading for up to `longest`. If a transaction marker arrives
    /// meanwhile, appends it to the partition and returns early.
    async fn pause(&mut self, longest: Duration) -> Result<(), LoadError> {
        let deadline = self.runtime.now() + longest;
        while let Ok(message) = self.runtime.timeout_at(deadline, self.messages.recv()).await {
            let message = message.ok_or(LoadError::Resigned)?;
            self.status.queued.fetch_sub(1, Ordering::Relaxed);
            // Handle only transaction markers. The only other message during loading is a wake-up,
            // which can be ignored.
            if let Message::EndTransaction(end, sender) = message {
                let mut marker = end.batch(self.runtime.wall_clock_ms());
                let append = self.partition.append_as_coordinator(
                    self.runtime,
                    &mut marker,
                    end.transaction_version,
                    None,
                );
                let committed = append.committed(self.runtime, self.runtime.now() + REMINDER).await;
                // Ignore a failure to send the result: the marker's sender may have timed out.
                let _ = sender.send(committed.map(drop).map_err(|refused| refused.code));
                break;
            }
        }
        Ok(())
    }
}

async fn sync(partition: &Arc<Partition>) -> Result<(), ErrorCode> {
    let ((_, end), log) = (partition.extent(), Arc::clone(partition));
    let synced = partition.directory().background.run(move || log.checkpoint()).await;
    // Also check the recovery point, because `checkpoint` succeeds without syncing if the log was
    // closed meanwhile.
    let is_durable =
        synced.is_ok() && partition.standing().is_some_and(|it| it.recovery_point >= end);
    if is_durable { Ok(()) } else { Err(ErrorCode::KafkaStorageError) }
}
