//! The running connector: a snapshot if one is needed, then the stream.

use std::mem;
use std::sync::Arc;
use std::time::Duration;

use headwater_change_events::{Batch, POLL_WAIT, Timer, partition};
use headwater_connect_data::Result;
use headwater_connector_api::{
    Boundary, Context, Fields, SourceBatch, SourceOffsets, SourceTask, async_trait,
};
use tokio::time::{Instant, sleep, sleep_until, timeout};

use crate::catalog::Catalog;
use crate::events::Events;
use crate::incremental::Incremental;
use crate::offset::{Offset, Position};
use crate::settings::Settings;
use crate::snapshot::Snapshot;
use crate::startup::{self, Start};
use crate::stream::Stream;
use crate::{inspection, publication};

const STOP_TIMEOUT: Duration = Duration::from_secs(5);

/// What all phases of a task use.
pub struct Session {
    pub settings: Arc<Settings>,
    pub context: Context,
    /// On a second connection, because a snapshot or the stream occupies the first.
    pub catalog: Catalog,
    pub events: Events,
}

enum Phase {
    Snapshot(Box<Snapshot>),
    Stream(Box<Stream>),
    Finished,
}

pub struct Task {
    session: Session,
    partition: Fields,
    phase: Phase,
    gauges: Timer,
    next_poll: Option<Instant>,
    /// The worker also stops a task after an outage, and then the slot must stay.
    has_failed: bool,
}

impl Task {
    pub async fn start(settings: Settings, offsets: &SourceOffsets, context: Context) -> Result<Self> {
        let (partition, settings) = (partition(settings.common.prefix()), Arc::new(settings));
        let stored = offsets.get(&partition);
        let mut catalog = Catalog::new(settings.connect(false).await?);
        let slot = catalog.slot(&settings.slot).await?;
        let start = startup::decide(
            &settings,
            stored.map(Offset::parse).transpose()?,
            slot.as_ref(),
            catalog.end_of_log().await?,
        )?;
        let tables = catalog.tables().await?;
        if settings.streams() {
            // It must exist before the slot does, because the plugin looks it up as of each change.
            publication::prepare(&mut catalog, &settings, &tables).await?;
        }
        for warning in inspection::warnings(&mut catalog, &settings, &tables).await? {
            context.warn(warning.message);
        }
        if slot.is_some() && matches!(start, Start::NewSlot { .. }) {
            catalog.drop_slot(&settings.slot).await?;
        }
        let gauges = Timer::new(settings.common.duration("status.update.interval.ms"));
        let session = Session { events: Events::new(&settings, &context), settings, context, catalog };
        let phase = first_phase(start, &session, Incremental::from_offset(stored)).await?;
        Ok(Self { session, partition, phase, gauges, next_poll: None, has_failed: false })
    }

    async fn next_batch(&mut self) -> Result<SourceBatch> {
        if let Some(time) = self.next_poll.take() {
            sleep_until(time).await;
        }
        self.update_gauges().await?;
        self.leave_complete_snapshot().await?;
        let mut batch = Batch::start();
        let (offset, is_in_transaction) = match &mut self.phase {
            Phase::Snapshot(snapshot) => (snapshot.poll(&mut self.session.events, &mut batch).await?, false),
            Phase::Stream(stream) => {
                (stream.poll(&mut self.session, &mut batch).await?, stream.is_in_transaction())
            }
            Phase::Finished => {
                sleep(POLL_WAIT).await;
                (None, false)
            }
        };
        self.next_poll = batch.next_poll();
        let mut offsets = SourceOffsets::new();
        if let Some(offset) = offset {
            offsets.set(self.partition.clone(), offset);
        }
        let boundary = if is_in_transaction { Boundary::Continue } else { Boundary::Commit };
        Ok(SourceBatch { records: batch.records, offsets, boundary, ..SourceBatch::default() })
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

    async fn update_gauges(&mut self) -> Result<()> {
        let Session { settings, context, catalog, .. } = &mut self.session;
        if settings.streams()
            && self.gauges.fires()
            && let Some(slot) = catalog.slot(&settings.slot).await?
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
        if let Phase::Stream(mut stream) = mem::replace(&mut self.phase, Phase::Finished) {
            stream.close().await;
        }
        let Session { settings, catalog, .. } = &mut self.session;
        if settings.common.config.boolean("slot.drop.on.stop") && settings.streams() && !self.has_failed {
            // The slot is in use until the server has ended the other connection's process.
            while catalog.drop_slot(&settings.slot).await.is_err_and(|error| error.is_retriable()) {
                sleep(POLL_WAIT).await;
            }
        }
        catalog.connection.close().await;
    }
}

async fn first_phase(start: Start, session: &Session, incremental: Incremental) -> Result<Phase> {
    let settings = &session.settings;
    let connect = || settings.connect(settings.streams());
    let snapshot = async |connection, lsn, cursor| {
        let snapshot = Snapshot::start(connection, settings.clone(), session.context.clone(), lsn, cursor);
        Ok(Phase::Snapshot(Box::new(snapshot.await?)))
    };
    let (connection, position) = match start {
        Start::Finished => return Ok(Phase::Finished),
        Start::Stream(position) => (connect().await?, position),
        Start::NewSlot { with_snapshot } => {
            let mut connection = connect().await?;
            let lsn = startup::create_slot(&mut connection, settings, with_snapshot).await?;
            if with_snapshot {
                return snapshot(connection, lsn, None).await;
            }
            (connection, Position::after_snapshot(lsn))
        }
        Start::Snapshot { lsn, cursor } => {
            let mut connection = connect().await?;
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
        self.note(outcome)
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
        let mut outcome = self.update_gauges().await;
        if let (Phase::Stream(stream), Ok(())) = (&mut self.phase, &outcome) {
            outcome = stream.keep_alive().await;
        }
        self.note(outcome)
    }

    async fn stop(&mut self) {
        // A server that does not respond notices the closed socket later.
        let _ = timeout(STOP_TIMEOUT, self.close()).await;
    }
}
