//! Decides from the stored source offset and the replication slot whether a task starts with a
//! snapshot or resumes streaming. The task fails if starting would skip changes.

use headwater_change_events::gaps;
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::Context;
use headwater_connector_api::tables::LOST_LOG;

use crate::catalog::Slot;
use crate::offset::{Offset, Position, SnapshotCursor};
use crate::settings::{Settings, SnapshotMode};
use crate::wire::{Connection, Lsn, identifier};

#[derive(Debug, PartialEq, Eq)]
pub enum Start {
    /// Creates the replication slot, first dropping an invalidated one. With `with_snapshot`, also
    /// takes a snapshot that is consistent with the new slot.
    NewSlot {
        with_snapshot: bool,
    },
    /// Takes a snapshot with an existing replication slot. Streaming then replays the changes since
    /// `lsn`, because a snapshot cannot show deleted rows.
    Snapshot {
        lsn: Lsn,
        cursor: Option<SnapshotCursor>,
    },
    Stream(Position),
    /// The snapshot of the mode `initial_only` is complete, so the task has nothing more to read.
    Finished,
}

/// Decides how the task starts, from the stored offset and the replication slot. `divergence` is
/// the reason, if any, why the offset does not belong to this server's WAL.
pub fn decide(
    settings: &Settings,
    offset: Option<Offset>,
    slot: Option<&Slot>,
    end_of_log: Lsn,
    divergence: Option<String>,
    context: &Context,
) -> Result<Start> {
    let mode = settings.config.snapshot_mode;
    let (position, cursor) = match offset {
        Some(Offset::Stream(position)) => (Some(position), None),
        Some(Offset::Snapshot { lsn, cursor }) => {
            (None, cursor.filter(|_| divergence.is_none()).map(|cursor| (lsn, cursor)))
        }
        None => (None, None),
    };

    if !settings.streams() {
        return Ok(
            position.map_or(Start::Snapshot { lsn: end_of_log, cursor: None }, |_| Start::Finished)
        );
    }

    slot.map(|slot| check_usable(settings, slot)).transpose()?;
    let usable = slot.filter(|slot| !slot.is_lost);
    let from_slot = |with_snapshot| match usable {
        None => Start::NewSlot { with_snapshot },
        Some(slot) if !with_snapshot => Start::Stream(Position::after_snapshot(slot.confirmed)),
        Some(slot) => {
            let cursor = cursor.filter(|(lsn, _)| *lsn == slot.confirmed).map(|(_, cursor)| cursor);
            Start::Snapshot { lsn: slot.confirmed, cursor }
        }
    };

    let Some(position) = position else { return Ok(from_slot(mode != SnapshotMode::NoData)) };
    let end = position.end();
    let Some(gap) = divergence.or_else(|| gap(&settings.config.slot, slot, end, end_of_log)) else {
        return Ok(match mode {
            SnapshotMode::Always => Start::Snapshot { lsn: position.complete, cursor: None },
            _ => Start::Stream(position),
        });
    };

    // The gap is also stored if the task fails, because a reset of the offsets erases its evidence.
    let cause = format!(
        "{gap}. The task does not continue from its offset {end}, so its topics may keep rows that \
         no longer exist or lack changes."
    );
    context.report_gap(gaps::of_all_tables(LOST_LOG, cause).at(format_args!("LSN {end}")));

    let accepts_loss =
        if usable.is_some() { settings.trusts_slot() } else { settings.config.drops_slot_on_stop };
    match mode {
        SnapshotMode::Always => Ok(from_slot(true)),
        _ if accepts_loss => Ok(from_slot(false)),
        SnapshotMode::WhenNeeded => Ok(from_slot(true)),
        _ => Err(ConnectError::fatal(format!(
            "{gap}, so the changes after the stored offset {end} cannot be read. For a new \
             snapshot, reset the connector's offsets or set snapshot.mode=when_needed.{}",
            if usable.is_some() {
                " To continue from the slot, set offset.mismatch.strategy=trust_slot."
            } else {
                ""
            }
        ))),
    }
}

/// Explains why the replication slot cannot resume streaming at the LSN `end`; `None` if it can.
pub fn gap(name: &str, slot: Option<&Slot>, end: Lsn, end_of_log: Lsn) -> Option<String> {
    Some(match slot {
        None => format!("The replication slot {name} does not exist"),
        Some(slot) if slot.is_lost => {
            format!(
                "PostgreSQL has invalidated the replication slot {name} (see \
                 max_slot_wal_keep_size)"
            )
        }
        Some(_) if end > end_of_log => format!(
            "The server's log ends at {end_of_log}, as after a restore or a failover to a lagging \
             standby"
        ),
        Some(slot) if slot.confirmed > end => {
            format!("The replication slot {name} is at {}", slot.confirmed)
        }
        Some(_) => return None,
    })
}

fn check_usable(settings: &Settings, slot: &Slot) -> Result<()> {
    let (name, Slot { plugin, database, .. }) = (&settings.config.slot, slot);
    if plugin != "pgoutput" || *database != settings.server.database {
        return Err(ConnectError::fatal(format!(
            "The replication slot {name} is for the plugin \"{plugin}\" and the database \
             \"{database}\". Choose another slot.name."
        )));
    }
    // An active slot is a retriable error, because its session may be about to end. Those of this
    // task's earlier runs have been ended, unless an earlier release has left them unmarked.
    if slot.is_active {
        return Err(ConnectError::retriable(format!(
            "The replication slot {name} is in use. Each connector needs its own slot.name."
        )));
    }
    Ok(())
}

/// Creates the logical replication slot, and returns the LSN at which its stream starts. With
/// `with_snapshot`, the connection is left in a transaction that sees exactly what committed before
/// that LSN. The server first waits for all running transactions that have written.
pub async fn create_slot(
    connection: &mut Connection,
    settings: &Settings,
    with_snapshot: bool,
) -> Result<Lsn> {
    let fails_over = settings.config.slot_fails_over
        && connection.major_version() >= 17
        && !connection.query_one("SELECT pg_is_in_recovery()").await?.flag(0);
    let options = match (with_snapshot, fails_over) {
        (true, true) => "(SNAPSHOT 'use', FAILOVER)",
        (false, true) => "(SNAPSHOT 'nothing', FAILOVER)",
        (true, false) => "USE_SNAPSHOT",
        (false, false) => "NOEXPORT_SNAPSHOT",
    };

    if with_snapshot {
        begin_snapshot(connection).await?;
    }

    let command = format!(
        "CREATE_REPLICATION_SLOT {} LOGICAL pgoutput {options}",
        identifier(&settings.config.slot)
    );
    let created = connection.query_one(&command).await;
    created
        .map_err(|error| {
            error.context(format_args!(
                "Cannot create the replication slot {}",
                settings.config.slot
            ))
        })?
        .parse(1)
}

pub async fn begin_snapshot(connection: &mut Connection) -> Result<()> {
    connection.query("BEGIN READ ONLY ISOLATION LEVEL REPEATABLE READ").await.map(drop)
}
