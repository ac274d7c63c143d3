//! The PostgreSQL source task: takes a snapshot if one is needed, and then streams changes through
//! logical replication.

use std::mem;
use std::sync::Arc;
use std::time::Duration;

use headwater_change_events::{
    Batch, POLL_WAIT, SnapshotQueue, Timer, count_repeated_scan, partition,
};
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::{
    Boundary, Context, Fields, Progress, Signal, SignalTopic, SourceBatch, SourceOffsets,
    SourceTask, async_trait,
};
use headwater_database::Dialect;
use tokio::time::{Instant, sleep, sleep_until, timeout};
use tracing::info;

use crate::catalog::Catalog;
use crate::coverage::Monitor;
use crate::end_position::end_position;
use crate::events::Events;
use crate::incremental::Incremental;
use crate::inspection;
use crate::migrations::Migrations;
use crate::offset::{Offset, Position};
use crate::session::Session;
use crate::settings::Settings;
use crate::setup::{Setup, SetupPhase};
use crate::snapshot::Snapshot;
use crate::startup::{self, Start};
use crate::stream::Stream;
use crate::timeline::Timeline;
use crate::wire::Connection;

const STOP_TIMEOUT: Duration = Duration::from_secs(5);

enum Phase {
    Snapshot(Box<Snapshot>),
    /// The snapshot's transaction was ended, for this reason. The next task continues the snapshot.
    Interrupted(ConnectError),
    Stream(Box<Stream>),
    Finished,
}

pub struct Task {
    session: Session,
    partition: Fields,
    phase: Phase,
    gauges: Timer,
    coverage: Monitor,
    /// A deferred error. The next poll returns it, after the worker has stored the source offset
    /// that records its cause.
    failure: Option<ConnectError>,
    timeline: Timeline,
    /// A second replication connection that tracks the timeline if the server is a standby, whose
    /// timeline can change during streaming.
    standby: Option<Connection>,
    next_poll: Option<Instant>,
    /// Whether the task has failed. If so, `slot.drop.on.stop` is ignored, because the replication
    /// slot must survive when the worker stops the task after an outage.
    has_failed: bool,
    has_new_slot: bool,
}

impl Task {
    pub async fn start(
        mut settings: Settings,
        offsets: &SourceOffsets,
        context: Context,
    ) -> Result<Self> {
        settings.server.take_over(Dialect::Postgres, &context).await?;
        let partition = partition(&settings.common.prefix);
        let settings = Arc::new(settings);
        let stored = offsets.get(&partition);

        let mut catalog = Catalog::new(settings.connect(false).await?);
        let slot = catalog.slot(&settings.config.slot).await?;
        let mut connection = settings.connect(settings.streams()).await?;

        let mut timeline = Timeline::default();
        let mut standby = None;
        if settings.streams() {
            if connection.query_one("SELECT pg_is_in_recovery()").await?.flag(0) {
                if connection.major_version() < 16 {
                    return Err(ConnectError::retriable(
                        "The server is a standby. Before PostgreSQL 16 it must be promoted before \
                         it can stream changes.",
                    ));
                }
                standby = Some(settings.connect(true).await?);
            }
            timeline.refresh(&mut connection).await?;
        }

        let offset = stored.map(Offset::parse).transpose()?;
        let divergence = stored
            .zip(offset.as_ref())
            .and_then(|(fields, offset)| timeline.divergence(fields, offset.lsn()));
        let start = startup::decide(
            &settings,
            offset,
            slot.as_ref(),
            catalog.end_of_log().await?,
            divergence,
            &context,
        )?;

        let continued = stored.filter(|_| {
            matches!(start, Start::Stream(_) | Start::Snapshot { cursor: Some(_), .. })
        });
        let migrations = Migrations::load(offsets, &settings.common.prefix)?;
        let mut coverage = Monitor::new(&settings, continued, migrations);
        let mut session =
            Session { events: Events::new(&settings, &context), settings, context, catalog };
        match start {
            _ if !session.settings.streams() => {}
            Start::Stream(_) if continued.is_some() => {
                coverage.check(&mut session, SetupPhase::Start).await?
            }
            // The publication must exist before the slot does, because the plugin looks it up as of
            // each change.
            _ => coverage.prepare(&mut session).await?,
        }

        coverage.migrations.take_altered();
        inspect(&mut session).await?;

        let Session { settings, catalog, .. } = &mut session;
        let has_new_slot = matches!(start, Start::NewSlot { .. });
        if slot.is_some() && has_new_slot {
            catalog.drop_slot(&settings.config.slot).await?;
        }

        let gauges = Timer::new(settings.config.status_interval);
        let incremental =
            Incremental::new(stored.map(SnapshotQueue::from_offset).unwrap_or_default());
        let phase = first_phase(start, connection, &session, incremental).await?;
        Ok(Self {
            session,
            partition,
            phase,
            gauges,
            coverage,
            failure: None,
            timeline,
            standby,
            next_poll: None,
            has_failed: false,
            has_new_slot,
        })
    }

    /// Builds the source offsets, adding the server's WAL timeline, the identities of the captured
    /// tables, and those of their states that have changed.
    async fn offsets(&mut self, offset: Option<Fields>) -> Result<SourceOffsets> {
        let Some(mut offset) = offset else { return Ok(SourceOffsets::new()) };
        let mut offsets = self.coverage.migrations.take_unstored();
        if let Some(connection) = &mut self.standby {
            self.timeline.refresh(connection).await?;
        }
        if self.session.settings.streams() {
            offset = self.coverage.add_to_offset(self.timeline.add_to_offset(offset));
        }
        offsets.set(self.partition.clone(), offset);
        Ok(offsets)
    }

    async fn next_batch(&mut self) -> Result<SourceBatch> {
        if let Some(error) = self.failure.take() {
            return Err(error);
        }

        if let Some(time) = self.next_poll.take() {
            sleep_until(time).await;
        }
        self.update_gauges().await?;
        self.leave_complete_snapshot().await?;

        let mut batch = Batch::start();
        let (offset, is_in_transaction) = match &mut self.phase {
            Phase::Snapshot(snapshot) => {
                snapshot.guard.note_poll();
                (snapshot.poll(&self.session.events, &mut batch).await?, false)
            }
            Phase::Interrupted(reason) => return Err(reason.clone()),
            Phase::Stream(stream) => {
                let offset = match self
                    .coverage
                    .poll(&mut self.session, stream.is_in_transaction())
                    .await?
                {
                    Some(outcome) => {
                        self.failure = outcome.failure;
                        stream.request_snapshots(outcome.snapshots);
                        Some(stream.offset())
                    }
                    None => stream.poll(&mut self.session, &mut batch).await?,
                };

                let partitions = stream.take_streamed_partitions();
                self.coverage.add_streamed_partitions(partitions, &self.session.context);

                let columns = stream.take_streamed_columns();
                self.coverage.check_streamed(columns, &mut self.session).await?;
                let migrations = &mut self.coverage.migrations;
                let altered = migrations.take_altered();
                if !altered.is_empty() {
                    stream.tables_altered(&altered, &mut self.session).await?;
                    inspect(&mut self.session).await?;
                }

                let offset = offset.or_else(|| migrations.has_unstored().then(|| stream.offset()));
                (offset, stream.is_in_transaction() || self.coverage.is_check_due())
            }
            Phase::Finished => {
                sleep(POLL_WAIT).await;
                (None, false)
            }
        };

        self.next_poll = batch.next_poll();
        let offsets = self.offsets(offset).await?;
        let boundary = if is_in_transaction { Boundary::Continue } else { Boundary::Commit };
        Ok(SourceBatch {
            records: batch.records,
            offsets,
            boundary,
            confirm: self.failure.is_some(),
        })
    }

    async fn leave_complete_snapshot(&mut self) -> Result<()> {
        self.phase = match mem::replace(&mut self.phase, Phase::Finished) {
            Phase::Snapshot(snapshot) if snapshot.is_complete() => {
                let (mut connection, lsn) = snapshot.finish();
                if !self.session.settings.streams() {
                    connection.close().await;
                    return Ok(());
                }
                let stream = Stream::start(
                    connection,
                    &self.session,
                    Position::after_snapshot(lsn),
                    Incremental::default(),
                );
                Phase::Stream(Box::new(stream.await?))
            }
            unchanged => unchanged,
        };
        Ok(())
    }

    /// Closes the connection of a snapshot that cannot go on. It fails unless the guard intended that.
    fn leave_ended_snapshot(&mut self) -> Result<()> {
        let Phase::Snapshot(snapshot) = &self.phase else { return Ok(()) };
        let Err(reason) = snapshot.guard.check() else { return Ok(()) };

        if snapshot.guard.has_interrupted() {
            if let Some(table) = snapshot.table_without_position() {
                count_repeated_scan(table, &self.session.context);
            }
            self.phase = Phase::Interrupted(reason);
            return Ok(());
        }
        self.phase = Phase::Finished;
        Err(reason)
    }

    async fn update_gauges(&mut self) -> Result<()> {
        let Session { settings, context, catalog, .. } = &mut self.session;
        if settings.streams()
            && self.gauges.fires()
            && let Some(slot) = catalog.slot(&settings.config.slot).await?
        {
            context.set_gauge("retained_bytes", slot.retained_bytes);
            context.set_gauge("lag_bytes", slot.lag_bytes);
        }
        Ok(())
    }

    fn note<T>(&mut self, outcome: Result<T>) -> Result<T> {
        self.has_failed |= outcome.is_err();
        outcome
    }

    async fn close(&mut self) {
        match mem::replace(&mut self.phase, Phase::Finished) {
            Phase::Snapshot(mut snapshot) => snapshot.guard.interrupt("the task has stopped").await,
            Phase::Stream(mut stream) => stream.close().await,
            Phase::Interrupted(_) | Phase::Finished => {}
        }
        let Session { settings, catalog, .. } = &mut self.session;
        if settings.config.drops_slot_on_stop && settings.streams() && !self.has_failed {
            // Retry dropping the slot, which stays in use until the server has ended the
            // replication connection's process.
            while catalog
                .drop_slot(&settings.config.slot)
                .await
                .is_err_and(|error| error.is_retriable())
            {
                sleep(POLL_WAIT).await;
            }
        }
        catalog.connection.close().await;
    }
}

/// Warns of the tables and settings that give unexpected events. It is repeated after DDL.
async fn inspect(session: &mut Session) -> Result<()> {
    let Session { settings, context, catalog, .. } = session;
    let setup = Setup::read(catalog, settings).await?;
    let warnings = inspection::warnings(catalog, &setup).await?;
    context.replace_warnings("tables", warnings.into_iter().map(|it| it.message).collect());
    Ok(())
}

async fn first_phase(
    start: Start,
    mut connection: Connection,
    session: &Session,
    incremental: Incremental,
) -> Result<Phase> {
    let settings = &session.settings;
    let snapshot = async |connection, lsn, cursor| {
        let snapshot =
            Snapshot::start(connection, settings.clone(), session.context.clone(), lsn, cursor);
        let snapshot = snapshot.await?;
        snapshot.guard.note_poll();
        Ok(Phase::Snapshot(Box::new(snapshot)))
    };

    let position = match start {
        Start::Finished => return Ok(Phase::Finished),
        Start::Stream(position) => position,
        Start::NewSlot { with_snapshot } => {
            info!(
                slot = settings.config.slot,
                "creating the replication slot, which waits for open transactions"
            );
            let description = "waiting for open transactions to create the slot".to_owned();
            session.context.set_progress(Some(Progress { description, done: 0, total: None }));
            let lsn = startup::create_slot(&mut connection, settings, with_snapshot).await?;
            session.context.set_progress(None);
            info!(slot = settings.config.slot, %lsn, "created the replication slot");
            if with_snapshot {
                return snapshot(connection, lsn, None).await;
            }
            Position::after_snapshot(lsn)
        }
        Start::Snapshot { lsn, cursor } => {
            startup::begin_snapshot(&mut connection).await?;
            return snapshot(connection, lsn, cursor).await;
        }
    };

    Ok(Phase::Stream(Box::new(Stream::start(connection, session, position, incremental).await?)))
}

#[async_trait]
impl SourceTask for Task {
    async fn poll(&mut self) -> Result<SourceBatch> {
        let outcome = self.next_batch().await;
        let outcome =
            if outcome.is_err() { self.leave_ended_snapshot().and(outcome) } else { outcome };
        self.note(outcome)
    }

    async fn pause(&mut self) -> Result<()> {
        if let Phase::Snapshot(snapshot) = &mut self.phase {
            snapshot.guard.interrupt("the connector was paused").await;
        }
        let outcome = self.leave_ended_snapshot();
        self.note(outcome)
    }

    fn is_interrupted(&self) -> bool {
        matches!(self.phase, Phase::Interrupted(_))
    }

    async fn committed(&mut self, offsets: &SourceOffsets) -> Result<()> {
        let stored = offsets.get(&self.partition).filter(|_| self.session.settings.advances_slot());
        let outcome = match (&mut self.phase, stored.map(Offset::parse)) {
            (Phase::Stream(stream), Some(Ok(Offset::Stream(position)))) => {
                stream.confirm(position.complete).await
            }
            _ => Ok(()),
        };
        self.note(outcome)
    }

    async fn keep_alive(&mut self) -> Result<()> {
        let mut outcome = self.leave_ended_snapshot().and(self.update_gauges().await);
        if let (Phase::Stream(stream), Ok(())) = (&mut self.phase, &outcome) {
            outcome = stream.keep_alive().await;
        }
        self.note(outcome)
    }

    async fn end_position(&mut self) -> Result<Option<Fields>> {
        let outcome = end_position(&mut self.session.catalog).await;
        self.note(outcome).map(Some)
    }

    async fn has_reached(&mut self, position: &Fields) -> Result<bool> {
        let Phase::Stream(stream) = &mut self.phase else { return Ok(false) };
        let outcome = stream.has_reached(position, &mut self.session).await;
        self.note(outcome)
    }

    fn complete_at_ms(&self) -> Option<i64> {
        let Phase::Stream(stream) = &self.phase else { return None };
        stream.complete_at_ms()
    }

    fn is_streaming(&self) -> bool {
        matches!(self.phase, Phase::Stream(_))
    }

    async fn has_streamed(&mut self, position: &Fields) -> Result<bool> {
        let Phase::Stream(stream) = &mut self.phase else { return Ok(false) };
        let outcome = stream.has_streamed(position, &mut self.session).await;
        self.note(outcome)
    }

    fn database_identity(&self) -> Option<String> {
        Some(format!("{}/{}", self.timeline.system_id, self.session.settings.server.database))
    }

    fn has_started_at_end_of_log(&self) -> bool {
        self.has_new_slot
    }

    fn signal_topic(&self) -> Option<SignalTopic> {
        let Phase::Stream(stream) = &self.phase else { return None };
        stream.signal_topic(&self.session)
    }

    async fn signal(&mut self, signal: Signal) -> Result<()> {
        let Phase::Stream(stream) = &mut self.phase else { return Ok(()) };
        let outcome = stream.signal(signal, &mut self.session).await;
        self.note(outcome)
    }

    async fn stop(&mut self) {
        // Give up on a clean close after a timeout; an unresponsive server notices the closed
        // socket later.
        let _ = timeout(STOP_TIMEOUT, self.close()).await;
    }
}
