//! Reads the binary log into batches, and decides when the position is stored.

mod changes;
mod incremental;
mod migrations;
mod renames;
mod rollbacks;
mod tables;
mod transactions;
mod unlogged;

use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;
use headwater_change_events::{Batch, LogMarks, Timer, kafka_signals};
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::{Signal, SignalTopic};
use tokio::time::{Instant, sleep, timeout_at};

use crate::binlog::{Binlog, Message, malformed};
use crate::cascades;
use crate::chunks::{Visibility, visibility};
use crate::history::Schemas;
use crate::inspection;
use crate::offset::{Offset, Position};
use crate::server::{Connection, Server};
use crate::session::Session;
use changes::Changes;

/// While only uncaptured tables change, the binlog position is stored at this interval, so that the
/// server can purge old binlog files.
const IDLE_OFFSETS: Duration = Duration::from_secs(5);
/// How often the server's settings and its catalog are checked again.
const INSPECTIONS: Duration = Duration::from_secs(30);
/// The minimum timeout for a silent binlog connection, which spans several server heartbeats.
const MIN_SILENCE: Duration = Duration::from_secs(5);
const VISIBILITY_ATTEMPTS: u32 = 100;
const VISIBILITY_PAUSE: Duration = Duration::from_millis(10);

pub struct Stream {
    session: Arc<Session>,
    binlog: Binlog,
    changes: Changes,
    /// The time spent waiting for the binlog since the last event, used to detect a dead
    /// connection. Time during which the task is paused does not count.
    silence: Duration,
    marks: LogMarks<Position>,
    /// The connection on which the end of the log is read for the marks.
    observer: Option<Connection>,
    idle_offsets: Timer,
    inspections: Timer,
    /// How far the current file has been read, including events between transactions. None before
    /// the server has named the file.
    read_offset: Option<u64>,
    heartbeats: Option<Timer>,
}

impl Stream {
    /// `follows_snapshot` says whether `offset` is that of a first snapshot, which this task has
    /// read.
    pub async fn start(
        session: Arc<Session>,
        offset: Offset,
        follows_snapshot: bool,
    ) -> Result<Self> {
        let settings = &session.settings;
        let heartbeats =
            Some(settings.config.heartbeat.interval).filter(|period| !period.is_zero());
        let position = &offset.position;
        tracing::info!(file = position.file, position = position.offset, "streaming changes");
        Ok(Self {
            inspections: Timer::new(INSPECTIONS),
            read_offset: None,
            binlog: Binlog::open(
                settings,
                &session.server,
                &offset.position,
                settings.config.connection.server_id,
            )
            .await?,
            changes: Changes::new(session.clone(), offset, follows_snapshot),
            silence: Duration::ZERO,
            marks: LogMarks::default(),
            observer: None,
            idle_offsets: Timer::new(IDLE_OFFSETS),
            heartbeats: heartbeats.map(Timer::new),
            session,
        })
    }

    pub fn is_in_transaction(&self) -> bool {
        self.changes.transactions.is_open()
    }

    pub fn offset(&self) -> Offset {
        Offset {
            incremental: self.changes.incremental.queue.clone(),
            ..self.changes.transactions.offset()
        }
    }

    /// Fills the batch from the binlog. Returns whether the offset should be stored even if the
    /// batch has no records.
    pub async fn poll(&mut self, schemas: &mut Schemas, batch: &mut Batch) -> Result<bool> {
        let has_ddl = std::mem::take(&mut self.changes.has_altered_tables);
        if self.inspections.fires() || has_ddl {
            self.inspect(has_ddl, schemas).await?;
        }
        let Session { settings, context, .. } = &*self.session;
        self.changes.incremental.queue.accept_repairs(&settings.common, context);

        if let Some(asked_at_ms) = self.marks.due()
            && let Some(end) = self.end_of_log().await?
        {
            self.marks.add(asked_at_ms, end);
        }

        let mut has_event = false;
        let mut may_read_chunk = true;
        while !batch.is_full() && !batch.is_late() {
            if let Some(offset) = self.read_offset.filter(|_| !self.is_in_transaction()) {
                self.changes.compare_with_catalog(offset, schemas)?;
                if std::mem::take(&mut may_read_chunk) {
                    self.changes.read_chunk(schemas).await?;
                }

                // A repair ends with the next batch that the worker gets, and changed definitions
                // go into batches before this one. So a table's last chunk ends a batch that has none.
                let Changes { incremental, source, .. } = &mut self.changes;
                if !schemas.has_changes()
                    && incremental.send_chunk(&source.file, offset, &self.session, batch)?
                {
                    break;
                }
            }

            let next = match (self.binlog.next().now_or_never(), batch.deadline()) {
                (Some(next), _) => next,
                (None, None) => break,
                (None, Some(deadline)) => {
                    let started = Instant::now();
                    let Ok(next) = timeout_at(deadline, self.binlog.next()).await else {
                        self.silence += started.elapsed();
                        break;
                    };
                    next
                }
            };
            let event = next?.ok_or_else(|| {
                ConnectError::retriable("The server has ended the binary log stream.")
            })?;
            (self.silence, has_event) = (Duration::ZERO, true);

            let message = Message::parse(&event).ok_or_else(|| malformed(&event))?;
            self.read_offset = match message {
                Message::Rotate { position, .. } => Some(position),
                _ => self.read_offset.max(Some(event.header().log_pos().into())),
            };

            match message {
                Message::Heartbeat => {}
                message => self.changes.apply(&event, message, schemas, batch).await?,
            }
        }

        // The stream of an idle database is always at its end, so it must also show that it is
        // alive.
        if let Some(offset) = self.read_offset.filter(|_| has_event) {
            self.marks.pass(|end| end.is_reached_at(&self.changes.source.file, offset));
        }
        // A server can be silent while it searches its log for the first position.
        let patience = if self.complete_at_ms().is_some() { 1 } else { 3 };
        if self.silence
            > MIN_SILENCE.max(self.session.settings.config.max_silence).saturating_mul(patience)
        {
            return Err(ConnectError::retriable("The server has stopped sending heartbeats."));
        }

        if self.heartbeats.as_mut().is_some_and(Timer::fires) {
            self.heartbeat(batch).await?;
        }
        let has_rollback = std::mem::take(&mut self.changes.has_reported_rollback);
        Ok(self.changes.incremental.queue.take_is_modified()
            || has_rollback
            || self.idle_offsets.fires())
    }

    pub fn complete_at_ms(&self) -> Option<i64> {
        self.marks.complete_at_ms()
    }

    /// Returns `None` if the next call must connect again. The server closes a connection that was
    /// idle during a long pause, and unlike silence that is no outage.
    async fn end_of_log(&mut self) -> Result<Option<Position>> {
        let Session { settings, server, .. } = &*self.session;
        let Some(observer) = &mut self.observer else {
            let mut connection = Connection::open(settings).await?;
            if !connection.is_to(server).await? {
                return Ok(None);
            }
            return self.observer.insert(connection).position(server).await.map(Some);
        };

        let asked_at = Instant::now();
        match observer.position(server).await {
            Err(_) if asked_at.elapsed() < settings.server.silence_limit => {
                self.observer = None;
                Ok(None)
            }
            end => end.map(Some),
        }
    }

    pub async fn has_reached(&mut self, position: &Position) -> Result<bool> {
        Ok(self.changes.incremental.queue.active().is_none()
            && !self.changes.rollbacks.has_undecided_events()
            && self.has_streamed(position).await?)
    }

    pub async fn has_streamed(&mut self, position: &Position) -> Result<bool> {
        let is_read = self
            .read_offset
            .is_some_and(|offset| position.is_reached_at(&self.changes.source.file, offset));
        if !is_read || self.is_in_transaction() {
            return Ok(false);
        }
        let mut connection = Connection::open(&self.session.settings).await?;
        for _ in 0..VISIBILITY_ATTEMPTS {
            if visibility(&mut connection, self.changes.transactions.position(), &self.session)
                .await?
                != Visibility::Pending
            {
                return Ok(true);
            }
            sleep(VISIBILITY_PAUSE).await;
        }
        Ok(false)
    }

    pub fn signal_topic(&self) -> Option<SignalTopic> {
        kafka_signals::topic(&self.session.settings.common, &self.changes.incremental.queue)
    }

    pub async fn signal(&mut self, signal: Signal) -> Result<()> {
        self.changes.incremental.kafka_signal(signal, &self.session).await
    }

    /// Repeats the checks of the server, and after DDL also those of the captured tables.
    async fn inspect(&mut self, has_ddl: bool, schemas: &Schemas) -> Result<()> {
        let Session { settings, context, .. } = &*self.session;
        let mut connection = Connection::open(settings).await?;
        let server = Server::inspect(&mut connection).await?;
        if has_ddl {
            cascades::report_gaps(&mut connection, &self.session).await?;
            let problems = inspection::problems(&mut connection, settings, &server).await?;
            return inspection::report_all(problems, context);
        }

        let problems = inspection::log_problems(&mut connection, settings, &server).await?;
        inspection::report(problems, context)?;

        // Behind a load balancer this can be another server, whose positions are not the stream's.
        if server.identity() == self.session.server.identity() {
            self.changes.catalog.read(&mut connection, schemas, &self.session).await?;
        }
        Ok(())
    }

    async fn heartbeat(&mut self, batch: &mut Batch) -> Result<()> {
        if let Some(sql) = self.session.settings.config.heartbeat.query.as_deref() {
            let mut connection = Connection::open(&self.session.settings).await?;
            connection
                .run(sql)
                .await
                .map_err(|error| error.context("heartbeat.action.query failed"))?;
        }
        batch.records.push(self.session.events.envelopes.heartbeat());
        Ok(())
    }
}
