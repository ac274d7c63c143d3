//! Loads a share partition. Before any record is delivered, ensures that its start offset is
//! persisted and is valid in this leader's log.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::{ErrorCode, LeaderEpoch, Offset, planted};
use headwater_remote::TimeQuery;
use headwater_runtime::LineLimit;
use headwater_share::state::{
    InitializeState, ReadState, ReadStateSummary, StoredState, WriteState,
};
use headwater_share::{SharePartition, StateWrite, client_error};

use super::partition::Active;
use super::settings::OffsetReset;
use super::{LeaderSharePartition, StateOperation};

/// The delay before fetches get a load error, so that clients do not retry in a tight loop.
const LOAD_FAILURE_PAUSE: Duration = Duration::from_millis(500);

/// The state epoch and start offset that the share coordinator is known to have stored for a share
/// partition.
#[derive(Clone, Copy)]
pub(super) struct Stored {
    pub(super) state_epoch: i32,
    pub(super) start_offset: Offset,
}

/// Reads the stored state and activates the partition.
pub(super) async fn load(partition: &LeaderSharePartition) -> Result<Stored, ErrorCode> {
    let StoredState { state_epoch, mut start_offset, batches } =
        read_valid_state(partition).await?;
    let mut stored = Stored { state_epoch, start_offset };

    let is_new = start_offset < Offset::ZERO;
    let mut has_unstored_count = false;
    if is_new {
        let settings = partition.settings();
        start_offset = resolve_start(partition, settings.reset).await?;
        // Store the resolved start offset. Otherwise the next leader could resolve `latest`, which
        // is also the default of Kafka's brokers, and skip the records in between.
        if !settings.names_earliest {
            has_unstored_count = partition.offsets()?.log_end == Offset::ZERO;
            let delivery_complete_count = if has_unstored_count { -1 } else { 0 };
            let write = StateWrite { start_offset, delivery_complete_count, batches: Vec::new() };
            write_state(partition, state_epoch, write).await?;
            stored.start_offset = start_offset;
        }
    }

    let settings = partition.settings();
    let planted = partition.context.server.runtime.planted();
    planted!(
        planted,
        ShareHolesSkipped,
        start_offset = batches.last().map_or(start_offset, |last| last.first_offset)
    );
    let mut config = settings.partition;
    planted!(planted, ShareKeysForgotten, !is_new, config.order_by_key = false);
    planted!(planted, ShareDeliveryTimesForgotten, !is_new, config.deliver_at = false);

    let machine = SharePartition::load(partition.now(), config, start_offset, &batches);
    let mut active = Active::new(machine, settings, state_epoch);
    active.has_unstored_count = has_unstored_count;
    partition.activate(active);
    Ok(stored)
}

/// Reads a share partition's state from the share coordinator, which fences the previous leader.
/// Discards the state of offsets that the log has lost.
async fn read_valid_state(partition: &LeaderSharePartition) -> Result<StoredState, ErrorCode> {
    let current = partition.leader_epoch;
    let read = ReadState { key: partition.key.clone(), leader_epoch: current };
    // Look up the previously stored leader epoch first, because reading the share state replaces it
    // with the current epoch.
    let previous = if current.0 > 0 { stored_leader_epoch(partition).await? } else { current };
    let rewound =
        if previous < current { rewind_before_fencing(partition, previous).await? } else { None };

    let state = persist(partition, read.clone()).await?;
    let state_epoch = state.state_epoch;

    // Check the share state against the log again, because the previous leader could write to it
    // until this read fenced that leader.
    let valid = match (valid_part(partition, &state, previous)?, rewound) {
        (Some(valid), _) => {
            // The share state refers to offsets that appear truncated. Rewind it only if the read
            // above changed the stored leader epoch to the current one. Otherwise the coordinator
            // already knew this epoch, so this leader may have written the state itself.
            if stored_leader_epoch(partition).await? != current {
                return Ok(state);
            }
            rewind(partition, &state, valid.start_offset).await?;
            persist(partition, read).await?;
            valid
        }
        (None, Some((initialized, valid))) if initialized == state => valid,
        (None, _) => return Ok(state),
    };

    write_state(partition, state_epoch, valid.clone()).await?;
    Ok(StoredState { state_epoch, start_offset: valid.start_offset, batches: valid.batches })
}

/// Rewinds the stored share state if it refers to offsets that were truncated from the log. This
/// must happen before the old leader is fenced, because fencing overwrites the stored leader epoch
/// (`previous`), from which the truncation is detected. If loading is then interrupted, records may
/// be redelivered but are never skipped. Returns the newly stored state and the still valid part of
/// the old state.
async fn rewind_before_fencing(
    partition: &LeaderSharePartition,
    previous: LeaderEpoch,
) -> Result<Option<(StoredState, StateWrite)>, ErrorCode> {
    let read = ReadState { key: partition.key.clone(), leader_epoch: previous.max(LeaderEpoch(0)) };
    let state = match partition.context.persist(read.clone()).await {
        Ok(state) => state,
        // Do not rewind the share state if reading it with the previous leader epoch is fenced.
        // That happens after an offset reset, when the share coordinator already knows a later
        // epoch.
        Err(ErrorCode::FencedLeaderEpoch) => return Ok(None),
        Err(_) => persist(partition, read).await?,
    };
    let Some(valid) = valid_part(partition, &state, previous)? else { return Ok(None) };
    rewind(partition, &state, valid.start_offset).await?;
    Ok(Some((
        StoredState { start_offset: valid.start_offset, batches: Vec::new(), ..state },
        valid,
    )))
}

/// The stored share state cut down to the offsets that survived a log truncation; `None` if none of
/// it was truncated.
fn valid_part(
    partition: &LeaderSharePartition,
    state: &StoredState,
    previous: LeaderEpoch,
) -> Result<Option<StateWrite>, ErrorCode> {
    let current = partition.leader_epoch;
    let Some(epoch) = state.written_in(previous, current, partition.offsets()?.log_end) else {
        return Ok(None);
    };
    let (_, end) = partition
        .log
        .end_offset_for_epoch(current, epoch)
        .map_err(|_| ErrorCode::NotLeaderOrFollower)?;
    Ok(state.truncated_to(end).filter(|_| end >= Offset::ZERO))
}

/// Lowers the stored start offset by reinitializing the share state, the only operation that can.
/// This also clears the state batches and the leader epoch.
async fn rewind(
    partition: &LeaderSharePartition,
    state: &StoredState,
    start_offset: Offset,
) -> Result<(), ErrorCode> {
    tracing::warn!(
        group = &*partition.key.group,
        partition = %partition.log.name,
        start_offset = start_offset.0,
        state_end_offset = state.end_offset().0,
        "the log was truncated below the share group's position; delivery resumes at the \
         truncation point"
    );
    let key = partition.key.clone();
    persist(partition, InitializeState { key, state_epoch: state.state_epoch, start_offset }).await
}

async fn stored_leader_epoch(partition: &LeaderSharePartition) -> Result<LeaderEpoch, ErrorCode> {
    Ok(persist(partition, ReadStateSummary { key: partition.key.clone() }).await?.leader_epoch)
}

async fn write_state(
    partition: &LeaderSharePartition,
    state_epoch: i32,
    write: StateWrite,
) -> Result<(), ErrorCode> {
    let key = partition.key.clone();
    persist(partition, WriteState { key, state_epoch, leader_epoch: partition.leader_epoch, write })
        .await
}

/// Runs a share state operation, retrying while the coordinator is unavailable, because the Java
/// client fails if a fetch returns that error.
async fn persist<O: StateOperation>(
    partition: &LeaderSharePartition,
    operation: O,
) -> Result<O::Output, ErrorCode> {
    static LINES: LineLimit = LineLimit::new();
    let runtime = &partition.context.server.runtime;
    loop {
        let error = match partition.context.persist(operation.clone()).await {
            Ok(output) => return Ok(output),
            Err(error) => error,
        };
        if let Some(unlogged) = LINES.admit(runtime.now()) {
            let group = &*partition.key.group;
            let code = error.name();
            tracing::warn!(
                group, partition = %partition.log.name, code, unlogged, "cannot load share state"
            );
        }
        if error != ErrorCode::CoordinatorNotAvailable {
            runtime.sleep(LOAD_FAILURE_PAUSE).await;
            return Err(client_error(error));
        }
        if partition.close_if_unused() {
            return Err(ErrorCode::NotLeaderOrFollower);
        }
    }
}

/// Resolves `share.auto.offset.reset` for a group without a start offset. If no record is recent
/// enough for `by_duration`, the result is the log end.
async fn resolve_start(
    partition: &LeaderSharePartition,
    reset: OffsetReset,
) -> Result<Offset, ErrorCode> {
    let offsets = partition.offsets()?;
    match reset {
        OffsetReset::Earliest => Ok(offsets.log_start),
        OffsetReset::Latest => Ok(offsets.high_watermark),
        OffsetReset::ByDuration(ms) => {
            let log = Arc::clone(&partition.log);
            let since_ms = partition.now().wall_ms.saturating_sub(ms).max(0);

            let found = match partition
                .context
                .remote
                .as_ref()
                .filter(|_| log.settings().topic.tier.is_enabled)
            {
                Some(remote) => remote.search(&log, TimeQuery::From(since_ms), None).await?,
                None => {
                    partition
                        .context
                        .cold_reads
                        .run(move || log.offset_for_timestamp(since_ms))
                        .await?
                }
            };
            Ok(found.map_or(offsets.high_watermark, |(found, _)| {
                found.offset.min(offsets.high_watermark)
            }))
        }
    }
}
