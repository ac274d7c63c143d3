//! Keys that earlier builds have left in another partition than Apache Kafka computes move to their place.
//!
//! Partitions come in pairs: what one has of such keys belongs to the other ([`partner`]). When a process reads a partition for the
//! first time, and has the only replicas of both, it
//!
//! 1. waits for the end of transactions with records about these keys, since their markers come to the old place,
//! 2. copies the records to the partner, and syncs it,
//! 3. writes tombstones for them, and syncs these.
//!
//! Neither of the two serves before both are through. So nothing changes in between, and after a crash the next start finds what
//! is left and does the same again.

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
use headwater_storage::partition::{Acks, Partition, ProduceTerms};

use super::load::{LoadError, Replay, load};
use super::place::{former_place, partner, place};
use super::shard::{Message, Status};
use super::{APPEND_VERSION, CoordinatorService};
use records::{LiveRecords, Written};

/// Pause before a partner is looked at again, or a write is repeated.
const RETRY: Duration = Duration::from_secs(1);
/// How often the log tells of a transaction that is waited for.
const REMINDER: Duration = Duration::from_secs(60);

/// How far a partition is that has been read.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    /// Its keys are on their way to the partner.
    Moving,
    /// This process writes none of its keys into the partner any more.
    Through,
}

/// How far the partitions of one topic are.
pub(super) struct Relocations {
    table: Arc<PartitionTable>,
    stages: Mutex<BTreeMap<i32, Stage>>,
    changed: Notify,
}

/// A coordinator that does not serve yet.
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

    /// The machine of a partition, once all keys are in their place.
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
                // Its partner does not wait for it.
                self.advance(here, Stage::Through);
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
                self.advance(there, Stage::Through);
            }
            if [here, there].iter().all(|index| lock(&self.stages).get(index) == Some(&Stage::Through)) {
                break;
            }
            // Nobody tells of a partner that goes offline.
            let _ = loading.runtime.timeout(RETRY, changed).await;
            loading.pause(Duration::ZERO).await?;
        }
        if own.extent().1 == end { Ok(machine) } else { loading.read(own, S::Machine::default()).await }
    }

    /// The stage that a partition had. One that had none gets `first`.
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
            // The coordinator of the next epoch goes on.
            Err(LoadError::Resigned) => lock(&self.stages).remove(&partition),
            _ => lock(&self.stages).insert(partition, Stage::Through),
        };
        self.changed.notify_waiters();
    }
}

/// Whether both are online, and no other broker has a replica.
fn are_alone(one: &Partition, other: &Partition) -> bool {
    [one, other].iter().all(|partition| partition.is_alone() && partition.standing().is_some())
}

impl<S: CoordinatorService> Loading<'_, S> {
    async fn read<R: Replay>(&self, partition: &Arc<Partition>, state: R) -> Result<R, LoadError> {
        load(partition, self.service.load_buffer_bytes(), state).await
    }

    /// Moves the keys. What fails for a while, as on a full disk, is repeated: the partner would serve them without their offsets.
    async fn hand_over(
        &mut self,
        keys: &BTreeSet<Arc<str>>,
        other: &Arc<Partition>,
    ) -> Result<(), LoadError> {
        let (from, to) = (&self.partition.name, &other.name);
        let none = || LiveRecords::new(keys.clone(), S::subject);
        while are_alone(self.partition, other) {
            let ours = self.read(self.partition, none()).await?;
            if let Some(producer) = ours.open_transaction() {
                tracing::warn!(%from, %to, producer = producer.0, "{} move when an open transaction has ended", S::CONTENT);
                self.status.awaits_markers.store(true, Ordering::Relaxed);
                self.pause(REMINDER).await?;
                continue;
            }
            let moved = match self.read(other, none()).await {
                Ok(theirs) => self.copy_and_delete(keys, &ours, &theirs, other).await,
                Err(LoadError::Resigned) => Err(ErrorCode::NotLeaderOrFollower),
                // Nobody serves the keys there either. They stay until it is repaired.
                Err(LoadError::Failed(_)) => break,
            };
            let Err(error) = moved else {
                tracing::info!(%from, %to, keys = keys.len(), "{} of an earlier release have moved", S::CONTENT);
                break;
            };
            if error != ErrorCode::NotLeaderOrFollower {
                tracing::warn!(%from, %to, code = error.name(), "cannot move {}; retrying", S::CONTENT);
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

    /// Appends records and syncs the whole log, also in memory mode. A batch for each is never larger than the one it came in.
    async fn write(&self, partition: &Arc<Partition>, records: Vec<Written>) -> Result<(), ErrorCode> {
        for (key, value) in records {
            let compression = Compression::of(self.service.codec());
            let mut builder = BatchBuilder::new(BatchOptions { compression, ..BatchOptions::default() });
            builder.append(self.runtime.wall_clock_ms(), Some(&key), value.as_deref(), &[]);
            let append = partition.append(
                self.runtime,
                &mut builder.build(),
                Acks::None,
                APPEND_VERSION,
                ProduceTerms::default(),
            );
            append.made().await.map_err(|refused| refused.code)?;
        }
        sync(partition).await
    }

    /// Waits until a marker has come and is written, at most so long.
    async fn pause(&mut self, longest: Duration) -> Result<(), LoadError> {
        let deadline = self.runtime.now() + longest;
        while let Ok(message) = self.runtime.timeout_at(deadline, self.messages.recv()).await {
            let message = message.ok_or(LoadError::Resigned)?;
            self.status.queued.fetch_sub(1, Ordering::Relaxed);
            // The other kind that comes so early only wakes a coordinator.
            if let Message::EndTransaction(end, sender) = message {
                let mut marker = end.batch(self.runtime.wall_clock_ms());
                let append = self.partition.append_as_coordinator(
                    self.runtime,
                    &mut marker,
                    end.transaction_version,
                    None,
                );
                let committed = append.committed(self.runtime, self.runtime.now() + REMINDER).await;
                // Its sender may have given up.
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
    // A log that was closed meanwhile is not synced, and gives no error.
    let is_durable = synced.is_ok() && partition.standing().is_some_and(|it| it.recovery_point >= end);
    if is_durable { Ok(()) } else { Err(ErrorCode::KafkaStorageError) }
}
