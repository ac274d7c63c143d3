//! The share coordinator's operations to initialize, read, write, delete and summarize the state of
//! one share partition (API keys 83 to 87).
//!
//! Two epochs fence writers. The leader epoch is that of the topic partition; a read with a newer
//! one stores it. The state epoch is the group's epoch when the share partition was initialized or
//! its offset was reset. A request with −1 skips that check.

use headwater_base::{ErrorCode, LeaderEpoch, Offset};
use headwater_coordinator::{Ticket, operations};

use super::record::{Change, Snapshot, StateRecord, Update};
use super::{Context, Decision, Entry, Shard};
use crate::error::ShareError;
use crate::key::SharePartitionKey;
use crate::stored::{MergedBatches, StateBatch, StateWrite};

const NEGATIVE_PARTITION: ShareError =
    ShareError::new(ErrorCode::InvalidRequest, "The partition id cannot be a negative number.");
const READ_UNINITIALIZED: ShareError = ShareError::new(
    ErrorCode::InvalidRequest,
    "Read operation on uninitialized share partition not allowed.",
);
const WRITE_UNINITIALIZED: ShareError = ShareError::new(
    ErrorCode::InvalidRequest,
    "Write operation on uninitialized share partition not allowed.",
);

/// The InitializeShareGroupState operation, which replaces any stored state of the share partition.
#[derive(Clone, Debug)]
pub struct InitializeState {
    pub key: SharePartitionKey,
    pub state_epoch: i32,
    /// The share partition's start offset; with −1 the first fetch determines it.
    pub start_offset: Offset,
}

/// The part of a ReadShareGroupState request for one share partition.
#[derive(Clone, Debug)]
pub struct ReadState {
    pub key: SharePartitionKey,
    pub leader_epoch: LeaderEpoch,
}

/// The part of a WriteShareGroupState request for one share partition.
#[derive(Clone, Debug)]
pub struct WriteState {
    pub key: SharePartitionKey,
    pub state_epoch: i32,
    pub leader_epoch: LeaderEpoch,
    pub write: StateWrite,
}

/// The part of a DeleteShareGroupState request for one share partition.
#[derive(Clone, Debug)]
pub struct DeleteState {
    pub key: SharePartitionKey,
}

/// The part of a ReadShareGroupStateSummary request for one share partition.
#[derive(Clone, Debug)]
pub struct ReadStateSummary {
    pub key: SharePartitionKey,
}

/// A share partition's stored state epoch, start offset and record state batches, as returned by
/// [`ReadState`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredState {
    pub state_epoch: i32,
    pub start_offset: Offset,
    pub batches: Vec<StateBatch>,
}

/// The result of [`ReadStateSummary`]. An unknown share partition has the start offset −1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StateSummary {
    pub state_epoch: i32,
    pub leader_epoch: LeaderEpoch,
    pub start_offset: Offset,
    /// The number of acknowledged or archived offsets at or above `start_offset`; −1 if unknown.
    /// The lag is the log end offset − `start_offset` − this count.
    pub delivery_complete_count: i32,
}

operations! {
    Shard,
    InitializeState => Result<(), ShareError>, |it| Some(&*it.key.group),
        |shard, context, ticket, it| decision(ticket, &it.key, shard.initialize(context, &it));
    ReadState => Result<StoredState, ShareError>, |it| Some(&*it.key.group),
        |shard, context, ticket, it| decision(ticket, &it.key, shard.read(context, &it));
    WriteState => Result<(), ShareError>, |it| Some(&*it.key.group),
        |shard, context, ticket, it| decision(ticket, &it.key, shard.write(context, &it));
    DeleteState => Result<(), ShareError>, |it| Some(&*it.key.group),
        |shard, context, ticket, it| decision(ticket, &it.key, shard.delete(context, &it.key));
    ReadStateSummary => Result<StateSummary, ShareError>, |it| Some(&*it.key.group),
        |shard, context, ticket, it| decision(ticket, &it.key, shard.summary(context, &it.key));
}

/// The outcome of a share coordinator operation: its result and the state record to write, if any,
/// or an error.
type Decided<A> = Result<(A, Option<Change>), ShareError>;

fn decision<A: Send + 'static>(
    ticket: Ticket<Result<A, ShareError>>,
    key: &SharePartitionKey,
    decided: Decided<A>,
) -> Decision {
    match decided {
        Ok((answer, change)) => {
            let records =
                change.map(|change| StateRecord { key: key.clone(), change }).into_iter().collect();
            Decision { records, ..Decision::answer(ticket, Ok(answer)) }
        }
        Err(error) => Decision::answer(ticket, Err(error)),
    }
}

impl Shard {
    fn initialize(&self, context: &Context<'_>, request: &InitializeState) -> Decided<()> {
        let entry = self.entry(&request.key)?;
        entry.map_or(Ok(()), |entry| entry.check_state_epoch(request.state_epoch))?;
        check_exists(context, &request.key)?;
        let snapshot = Snapshot {
            snapshot_epoch: entry.map_or(0, |entry| entry.state.snapshot_epoch.wrapping_add(1)),
            state_epoch: request.state_epoch,
            leader_epoch: LeaderEpoch(0),
            start_offset: request.start_offset,
            delivery_complete_count: if request.start_offset == Offset::NONE { -1 } else { 0 },
            create_ms: context.wall_ms,
            write_ms: context.wall_ms,
            batches: MergedBatches::default(),
        };
        Ok(((), Some(Change::Snapshot(snapshot))))
    }

    fn read(&self, context: &Context<'_>, request: &ReadState) -> Decided<StoredState> {
        let entry = self.entry(&request.key)?.ok_or(READ_UNINITIALIZED)?;
        entry.check_leader_epoch(request.leader_epoch)?;
        check_exists(context, &request.key)?;
        let Snapshot { state_epoch, start_offset, delivery_complete_count, .. } = entry.state;
        // Store the leader epoch again after an initialization has reset it. Otherwise pruning the
        // log would lose the epoch that fences old leaders.
        let change = (request.leader_epoch > entry.state.leader_epoch).then(|| {
            let write = StateWrite { start_offset, delivery_complete_count, batches: Vec::new() };
            entry.change(context, request.leader_epoch, write)
        });
        Ok((
            StoredState {
                state_epoch,
                start_offset,
                batches: entry.state.batches.batches().collect(),
            },
            change,
        ))
    }

    fn write(&self, context: &Context<'_>, request: &WriteState) -> Decided<()> {
        let entry = self.entry(&request.key)?.ok_or(WRITE_UNINITIALIZED)?;
        entry.check_leader_epoch(request.leader_epoch)?;
        entry.check_state_epoch(request.state_epoch)?;
        check_exists(context, &request.key)?;
        let StateWrite { mut start_offset, mut delivery_complete_count, ref batches } =
            request.write;
        // Do not let a delayed write lower the stored start offset. The delivery state below it has
        // been deleted, so those records would be delivered again.
        if start_offset != Offset::NONE && start_offset < entry.state.start_offset {
            start_offset = entry.state.start_offset;
            delivery_complete_count = entry.state.delivery_complete_count;
        }
        let mut merged = MergedBatches::of(batches.iter().copied());
        merged.remove_below(start_offset);
        let write = StateWrite {
            start_offset,
            delivery_complete_count,
            batches: merged.batches().collect(),
        };
        Ok(((), Some(entry.change(context, entry.state.leader_epoch, write))))
    }

    fn delete(&self, context: &Context<'_>, key: &SharePartitionKey) -> Decided<()> {
        let entry = self.entry(key)?;
        check_exists(context, key)?;
        Ok(((), entry.map(|_| Change::Tombstone)))
    }

    fn summary(&self, context: &Context<'_>, key: &SharePartitionKey) -> Decided<StateSummary> {
        let state = self.entry(key)?.map(|entry| &entry.state);
        check_exists(context, key)?;
        let summary = StateSummary {
            state_epoch: state.map_or(0, |state| state.state_epoch),
            leader_epoch: state.map_or(LeaderEpoch(0), |state| state.leader_epoch),
            start_offset: state.map_or(Offset::NONE, |state| state.start_offset),
            delivery_complete_count: state.map_or(-1, |state| state.delivery_complete_count),
        };
        Ok((summary, None))
    }

    fn entry(&self, key: &SharePartitionKey) -> Result<Option<&Entry>, ShareError> {
        if key.partition.0 < 0 { Err(NEGATIVE_PARTITION) } else { Ok(self.entries.get(key)) }
    }
}

impl Entry {
    fn check_leader_epoch(&self, epoch: LeaderEpoch) -> Result<(), ShareError> {
        let is_fenced = epoch != LeaderEpoch::NONE && epoch < self.fencing_leader_epoch;
        if is_fenced { Err(ErrorCode::FencedLeaderEpoch.into()) } else { Ok(()) }
    }

    fn check_state_epoch(&self, epoch: i32) -> Result<(), ShareError> {
        if epoch != -1 && epoch < self.state.state_epoch {
            Err(ErrorCode::FencedStateEpoch.into())
        } else {
            Ok(())
        }
    }

    /// The record for a state write: a ShareUpdate, or a ShareSnapshot once there are enough
    /// updates.
    fn change(
        &self,
        context: &Context<'_>,
        leader_epoch: LeaderEpoch,
        write: StateWrite,
    ) -> Change {
        let update = Update { snapshot_epoch: self.state.snapshot_epoch, leader_epoch, write };
        if self.updates < context.config.updates_per_snapshot {
            return Change::Update(update);
        }
        let mut snapshot = Snapshot {
            snapshot_epoch: self.state.snapshot_epoch.wrapping_add(1),
            create_ms: context.wall_ms,
            write_ms: context.wall_ms,
            ..self.state.clone()
        };
        snapshot.apply(&update);
        Change::Snapshot(snapshot)
    }
}

fn check_exists(context: &Context<'_>, key: &SharePartitionKey) -> Result<(), ShareError> {
    match context.image.topics.partition(key.topic_id, key.partition) {
        Some(_) => Ok(()),
        None => Err(ErrorCode::UnknownTopicOrPartition.into()),
    }
}
