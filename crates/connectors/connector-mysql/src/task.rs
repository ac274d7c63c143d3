//! The running connector: a snapshot if one is needed, then the stream.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use headwater_change_events::{Batch, POLL_WAIT, count_repeated_scan, partition};
use headwater_connect_data::{ConnectError, Record, Result};
use headwater_connector_api::{
    Boundary, Context, Fields, Signal, SignalTopic, SourceBatch, SourceOffsets, SourceTask,
    async_trait,
};
use headwater_database::Dialect;
use tokio::time::{Instant, sleep, sleep_until, timeout};

use crate::events::Events;
use crate::history::Schemas;
use crate::log_filter::LogFilter;
use crate::offset::Offset;
use crate::schema_changes::SchemaChanges;
use crate::server::{Connection, Server};
use crate::session::Session;
use crate::settings::Settings;
use crate::snapshot::Snapshot;
use crate::stream::Stream;
use crate::{cascades, inspection, representation, selection, startup};

const STOP_TIMEOUT: Duration = Duration::from_secs(5);

enum Phase {
    Snapshot(Snapshot, Offset),
    /// The snapshot's transaction was ended, for this reason. The next task continues the snapshot.
    Interrupted(ConnectError),
    BeforeStream(Offset),
    Stream(Box<Stream>),
}

pub struct Task {
    session: Arc<Session>,
    schemas: Schemas,
    phase: Phase,
    /// Batches that are complete, to be returned first.
    ready: VecDeque<SourceBatch>,
    /// The last source offset that was attached to a batch queued for the worker.
    reported: Option<Offset>,
    next_poll: Option<Instant>,
    /// The serialized table include and exclude lists, which each source offset stores in
    /// [`selection::FIELD`].
    selection: String,
    /// The same for [`representation::FIELD`].
    representation: String,
    log_filter: LogFilter,
    had_offset: bool,
}

impl Task {
    pub async fn start(
        mut settings: Settings,
        offsets: &SourceOffsets,
        context: Context,
    ) -> Result<Self> {
        let fields = offsets.get(&partition(&settings.common.prefix));
        let stored = fields.map(Offset::parse).transpose()?;
        let mut schemas = Schemas::load(
            offsets,
            &settings.common.prefix,
            stored.as_ref().and_then(|it| it.schema_version),
        )?;

        settings.server.take_over(Dialect::MySql, &context).await?;
        let mut connection = Connection::open(&settings).await?;
        let server = Server::inspect(&mut connection).await?;
        let problems = inspection::problems(&mut connection, &settings, &server).await?;
        // The problems explain why a filter cannot be read, so they are reported first.
        let log_filter = LogFilter::read(&mut connection, &server).await;
        if let (Ok(filter), Some(fields)) = (&log_filter, fields) {
            filter.report_gaps(fields, &mut connection, (&settings, &server), &context).await?;
        }
        inspection::report_all(problems, &context)?;
        let log_filter = log_filter?;
        if fields.is_none() {
            let refusals = cascades::refusals(&mut connection, &settings, &server).await?;
            inspection::report(refusals, &context)?;
        }

        let events = Events::new(&settings, &context);
        let session = Arc::new(Session {
            schema_changes: SchemaChanges::new(&settings, &events),
            events,
            settings,
            server,
            context,
        });

        cascades::report_gaps(&mut connection, &session).await?;

        let phase = match startup::begin(connection, &session, stored, &mut schemas).await? {
            (offset, Some(snapshot)) => Phase::Snapshot(snapshot, offset),
            (offset, None) => Phase::BeforeStream(offset),
        };
        if let (Phase::BeforeStream(_), Some(fields)) = (&phase, fields) {
            selection::report_added_tables(fields, &session).await?;
            representation::report_changes(fields, &schemas, &session)?;
        }

        let selection = selection::to_text(&session.settings);
        let mut task = Self {
            representation: representation::to_text(&session.settings),
            session,
            schemas,
            phase,
            selection,
            log_filter,
            had_offset: fields.is_some(),
            ready: VecDeque::new(),
            reported: None,
            next_poll: None,
        };

        // Store the position before the snapshot's first record. Otherwise a task that is killed
        // would begin again at a later one, and miss the deletes of rows that it had sent.
        if let Phase::Snapshot(_, offset) = &task.phase {
            task.enqueue(Vec::new(), offset.clone(), Boundary::Commit);
            task.ready.iter_mut().for_each(|batch| batch.confirm = true);
        }
        Ok(task)
    }

    async fn advance(&mut self) -> Result<()> {
        match &mut self.phase {
            Phase::Snapshot(snapshot, offset) => {
                snapshot.guard.note_poll();
                let Some((records, cursor)) = snapshot.poll().await? else { return Ok(()) };
                let offset = Offset { snapshot: cursor, ..offset.clone() };
                if offset.snapshot.is_none() {
                    self.phase = Phase::BeforeStream(offset.clone());
                }
                self.enqueue(records, offset, Boundary::Commit);
            }
            Phase::Interrupted(reason) => return Err(reason.clone()),
            Phase::BeforeStream(_) if !self.session.settings.streams() => sleep(POLL_WAIT).await,
            Phase::BeforeStream(offset) => {
                let follows_snapshot = !self.had_offset && self.session.settings.reads_rows();
                let stream = Stream::start(self.session.clone(), offset.clone(), follows_snapshot);
                self.phase = Phase::Stream(Box::new(stream.await?));
            }
            Phase::Stream(stream) => {
                if let Some(time) = self.next_poll.take() {
                    sleep_until(time).await;
                }

                let mut batch = Batch::start();
                let is_offset_due = stream.poll(&mut self.schemas, &mut batch).await?;
                self.next_poll = batch.next_poll();

                let offset = stream.offset();
                let boundary =
                    if stream.is_in_transaction() { Boundary::Continue } else { Boundary::Commit };

                // If Kafka transactions follow database transactions, emit even an empty batch at a
                // commit, so that the Kafka transaction does not stay open until the next record.
                let ends_transaction = boundary == Boundary::Commit
                    && self.reported.as_ref().is_some_and(|it| it.progress.events > 0);
                if !batch.is_empty() || is_offset_due || ends_transaction {
                    self.enqueue(batch.records, offset, boundary);
                }
            }
        }
        Ok(())
    }

    /// Ends the session of a snapshot that cannot go on. It fails unless the guard intended that.
    async fn leave_ended_snapshot(&mut self) -> Result<()> {
        let Phase::Snapshot(snapshot, _) = &self.phase else { return Ok(()) };
        let Err(reason) = snapshot.guard.check() else { return Ok(()) };

        if snapshot.guard.has_interrupted() {
            if let Some(cursor) = self.reported.as_ref().and_then(|it| it.snapshot.as_ref())
                && !cursor.table.is_empty()
                && (cursor.key.is_none() || !self.session.settings.streams())
            {
                count_repeated_scan(&cursor.table, &self.session.context);
            }
            self.phase = Phase::Interrupted(reason);
            return Ok(());
        }
        self.kill_snapshot().await;
        Err(reason)
    }

    /// Kills the snapshot's connection on the server, because the driver would read the whole result
    /// set before closing it.
    async fn kill_snapshot(&mut self) {
        let Phase::Snapshot(snapshot, _) = &self.phase else { return };
        snapshot.guard.disarm();

        let sql = format!("KILL {}", snapshot.connection_id);
        let settings = &self.session.settings;
        let kill = async { Connection::open(settings).await?.run(&sql).await };
        let _ = timeout(STOP_TIMEOUT, kill).await;
    }

    /// Queues a batch for `poll`. Changed table definitions are queued before it, in the order that
    /// [`Schemas::take_changes`] requires.
    fn enqueue(&mut self, records: Vec<Record>, offset: Offset, boundary: Boundary) {
        let prefix = &self.session.settings.common.prefix;
        let position = |offset: &Offset| {
            let mut offsets = SourceOffsets::new();
            let fields = offset.to_fields().with(selection::FIELD, self.selection.as_str());
            let fields = fields.with(representation::FIELD, self.representation.as_str());
            offsets.set(partition(prefix), self.log_filter.add_to_offset(fields));
            offsets
        };

        if let Some(definitions) = self.schemas.take_changes(prefix) {
            for offsets in self.reported.as_ref().map(position).into_iter().chain([definitions]) {
                self.ready.push_back(SourceBatch {
                    offsets,
                    confirm: true,
                    ..SourceBatch::default()
                });
            }
        }

        let server = Some(self.session.server.identity().to_owned());
        let offset = Offset { schema_version: Some(self.schemas.version()), server, ..offset };
        if !records.is_empty() || self.reported.as_ref() != Some(&offset) {
            self.ready.push_back(SourceBatch {
                records,
                offsets: position(&offset),
                boundary,
                confirm: false,
            });
            self.reported = Some(offset);
        }
    }
}

#[async_trait]
impl SourceTask for Task {
    async fn poll(&mut self) -> Result<SourceBatch> {
        if self.ready.is_empty()
            && let Err(error) = self.advance().await
        {
            return self.leave_ended_snapshot().await.and(Err(error));
        }
        let boundary = match &self.phase {
            Phase::Stream(stream) if stream.is_in_transaction() => Boundary::Continue,
            _ => Boundary::Commit,
        };
        Ok(self.ready.pop_front().unwrap_or(SourceBatch { boundary, ..SourceBatch::default() }))
    }

    async fn keep_alive(&mut self) -> Result<()> {
        self.leave_ended_snapshot().await
    }

    async fn pause(&mut self) -> Result<()> {
        if let Phase::Snapshot(snapshot, _) = &mut self.phase {
            snapshot.guard.interrupt("the connector was paused").await;
        }
        self.leave_ended_snapshot().await
    }

    fn is_interrupted(&self) -> bool {
        matches!(self.phase, Phase::Interrupted(_))
    }

    async fn end_position(&mut self) -> Result<Option<Fields>> {
        let tracks_gtids =
            self.reported.as_ref().is_some_and(|offset| offset.position.gtids.is_some());
        crate::verification::end_position(&self.session, &self.schemas, tracks_gtids).await
    }

    async fn has_reached(&mut self, position: &Fields) -> Result<bool> {
        let Phase::Stream(stream) = &mut self.phase else { return Ok(false) };
        Ok(self.ready.is_empty() && stream.has_reached(&Offset::parse(position)?.position).await?)
    }

    fn complete_at_ms(&self) -> Option<i64> {
        let Phase::Stream(stream) = &self.phase else { return None };
        stream.complete_at_ms().filter(|_| self.ready.is_empty())
    }

    fn is_streaming(&self) -> bool {
        matches!(self.phase, Phase::Stream(_))
    }

    async fn has_streamed(&mut self, position: &Fields) -> Result<bool> {
        let Phase::Stream(stream) = &mut self.phase else { return Ok(false) };
        Ok(self.ready.is_empty() && stream.has_streamed(&Offset::parse(position)?.position).await?)
    }

    fn database_identity(&self) -> Option<String> {
        Some(self.session.server.identity().to_owned())
    }

    fn has_started_at_end_of_log(&self) -> bool {
        !self.had_offset && self.session.settings.streams()
    }

    fn signal_topic(&self) -> Option<SignalTopic> {
        let Phase::Stream(stream) = &self.phase else { return None };
        stream.signal_topic()
    }

    async fn signal(&mut self, signal: Signal) -> Result<()> {
        let Phase::Stream(stream) = &mut self.phase else { return Ok(()) };
        stream.signal(signal).await
    }

    async fn stop(&mut self) {
        self.kill_snapshot().await;
    }
}
