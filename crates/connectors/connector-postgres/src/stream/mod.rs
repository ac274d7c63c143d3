//! Reads the replication stream, and tells the server how far the slot may advance.

mod changes;
mod rows;
mod shared_keys;

use std::collections::BTreeSet;
use std::time::Duration;

use headwater_change_events::{Batch, LogMarks, SnapshotRequest, Timer, kafka_signals};
use headwater_connect_data::Result;
use headwater_connector_api::{Fields, Signal, SignalTopic, now_us};

use crate::end_position::is_reached;
use crate::incremental::Incremental;
use crate::migrations::{StreamedColumns, StreamedPartition};
use crate::offset::Position;
use crate::session::Session;
use crate::wire::{Connection, Lsn, Replication, ReplicationMessage, pgoutput};
use changes::Changes;

pub struct Stream {
    replication: Replication,
    changes: Changes,
    received: Lsn,
    /// The LSN that is stored in Kafka, and therefore confirmed to the replication slot.
    confirmed: Lsn,
    /// The LSN before which all committed transactions have been sent, as of the last source offset
    /// that a poll returned.
    reported: Option<Lsn>,
    /// Whether PostgreSQL has requested a standby status update. It does so before the replication
    /// connection times out, and before shutting down, when it waits for the confirmation.
    wants_reply: bool,
    /// The ends of the log, as [`crate::catalog::Catalog::end_of_stream`] returns them.
    marks: LogMarks<Option<Lsn>>,
    status: Timer,
    idle_offsets: Timer,
    heartbeats: Option<Timer>,
}

impl Stream {
    pub async fn start(
        mut connection: Connection,
        session: &Session,
        position: Position,
        incremental: Incremental,
    ) -> Result<Self> {
        let settings = &session.settings;
        let sql = "SELECT setting FROM pg_settings WHERE name = 'wal_sender_timeout'";
        let server_timeout = Duration::from_millis(connection.query_one(sql).await?.parse(0)?);
        let interval = settings.config.status_interval;

        let mut options = vec![
            ("proto_version", "1".to_owned()),
            ("publication_names", crate::wire::identifier(&settings.publication)),
        ];
        options.extend((connection.major_version() >= 14).then(|| ("messages", "true".to_owned())));
        let extra =
            settings.config.stream_options.split(';').filter_map(|pair| pair.split_once('='));
        options.extend(extra.map(|(name, value)| (name.trim(), value.trim().to_owned())));

        let replication =
            Replication::start(connection, &settings.config.slot, position.end(), &options).await?;
        tracing::info!(slot = settings.config.slot, lsn = %position.end(), "streaming changes");

        Ok(Self {
            replication,
            changes: Changes::new(settings, position, incremental),
            received: Lsn(0),
            confirmed: Lsn(0),
            reported: None,
            wants_reply: false,
            marks: LogMarks::default(),
            status: Timer::new(if server_timeout.is_zero() {
                interval
            } else {
                interval.min(server_timeout / 4)
            }),
            idle_offsets: Timer::new(interval),
            heartbeats: Some(settings.config.heartbeat.interval)
                .filter(|period| !period.is_zero())
                .map(Timer::new),
        })
    }

    pub fn is_in_transaction(&self) -> bool {
        self.changes.position.transaction.is_some()
    }

    /// Fills the batch with change events from the replication stream. Returns the source offset
    /// after the batch if that offset should be stored.
    pub async fn poll(
        &mut self,
        session: &mut Session,
        batch: &mut Batch,
    ) -> Result<Option<Fields>> {
        self.changes.incremental.queue.accept_repairs(&session.settings.common, &session.context);
        self.changes.read_chunk(session).await?;
        if self.changes.incremental.send_first_rows(session, batch).await? {
            self.keep_alive().await?;
            return Ok(Some(self.offset()));
        }
        if let Some(asked_at_ms) = self.marks.due() {
            let end = session.catalog.end_of_stream(self.replication.pid()).await?;
            self.marks.add(asked_at_ms, end);
            self.send_status(true).await?;
        }

        let was_in_transaction = self.is_in_transaction();
        let (mut has_message, mut has_keepalive) = (false, false);
        while !batch.is_full() {
            if !self.is_in_transaction() {
                self.changes.send_chunk(session, batch)?;
                // End a half-full batch at this transaction boundary; under constant load, batches
                // could otherwise always end inside a transaction.
                if batch.is_half_full() {
                    break;
                }
            }

            match self.replication.buffered()? {
                Some(ReplicationMessage::Data { lsn, payload }) => {
                    has_message = true;
                    batch.bytes += payload.len();
                    self.changes.apply(lsn, pgoutput::parse(&payload)?, session, batch).await?;
                }
                Some(ReplicationMessage::Keepalive { lsn, wants_reply }) => {
                    (has_message, has_keepalive) = (true, true);
                    (self.received, self.wants_reply) =
                        (self.received.max(lsn), self.wants_reply || wants_reply);
                    if !self.is_in_transaction() {
                        self.changes.position.complete = self.changes.position.complete.max(lsn);
                    }
                }
                None if !batch.is_late() && self.replication.receive(batch.deadline()).await? => {}
                None => break,
            }
        }

        self.heartbeat(session, batch).await?;
        let Position { complete, .. } = self.changes.position;
        // The stream of an idle database is always at its end, so it must also show that it is
        // alive.
        if has_message {
            self.marks.pass(|end| end.map_or(has_keepalive, |end| end <= complete));
        }

        // Report the source offset periodically even if no captured table changes, so that the
        // replication slot advances past changes to other tables and databases.
        let is_due = !batch.is_empty()
            || self.changes.incremental.queue.take_is_modified()
            || (self.reported != Some(complete)
                && (was_in_transaction || self.wants_reply || self.idle_offsets.fires()));
        self.keep_alive().await?;

        if !is_due {
            return Ok(None);
        }
        self.reported = Some(complete);
        Ok(Some(self.offset()))
    }

    pub fn complete_at_ms(&self) -> Option<i64> {
        self.marks.complete_at_ms()
    }

    pub fn offset(&self) -> Fields {
        self.changes.incremental.queue.add_to_offset(self.changes.position.to_fields(now_us()))
    }

    pub fn take_streamed_columns(&mut self) -> Vec<StreamedColumns> {
        std::mem::take(&mut self.changes.streamed)
    }

    pub fn take_streamed_partitions(&mut self) -> Vec<StreamedPartition> {
        std::mem::take(&mut self.changes.streamed_partitions)
    }

    pub async fn tables_altered(
        &mut self,
        oids: &BTreeSet<u32>,
        session: &mut Session,
    ) -> Result<()> {
        self.changes.refresh_enums(oids, session).await
    }

    pub fn request_snapshots(&mut self, requests: Vec<SnapshotRequest>) {
        for request in requests {
            self.changes.incremental.queue.push(request);
        }
    }

    pub async fn has_reached(&mut self, position: &Fields, session: &mut Session) -> Result<bool> {
        Ok(self.changes.incremental.queue.active().is_none()
            && self.has_streamed(position, session).await?)
    }

    pub async fn has_streamed(&mut self, position: &Fields, session: &mut Session) -> Result<bool> {
        Ok(!self.is_in_transaction()
            && is_reached(position, self.changes.position.complete, &mut session.catalog).await?
            && self.changes.are_visible(session).await?)
    }

    pub fn signal_topic(&self, session: &Session) -> Option<SignalTopic> {
        kafka_signals::topic(&session.settings.common, &self.changes.incremental.queue)
    }

    pub async fn signal(&mut self, signal: Signal, session: &mut Session) -> Result<()> {
        self.changes.incremental.kafka_signal(signal, session).await
    }

    async fn heartbeat(&mut self, session: &mut Session, batch: &mut Batch) -> Result<()> {
        if !self.heartbeats.as_mut().is_some_and(Timer::fires) {
            return Ok(());
        }
        batch.records.push(session.events.envelopes.heartbeat());
        let Some(query) = session.settings.config.heartbeat.query.as_deref() else {
            return Ok(());
        };
        let outcome = session.catalog.connection.query(query).await;
        outcome.map(drop).map_err(|error| error.context("heartbeat.action.query failed"))
    }

    pub async fn confirm(&mut self, stored: Lsn) -> Result<()> {
        if stored <= self.confirmed {
            return Ok(());
        }
        self.confirmed = stored;
        self.send_status(false).await
    }

    pub async fn keep_alive(&mut self) -> Result<()> {
        if self.status.fires() || self.wants_reply { self.send_status(false).await } else { Ok(()) }
    }

    async fn send_status(&mut self, asks_for_reply: bool) -> Result<()> {
        self.wants_reply = false;
        self.replication
            .send_status(self.received.max(self.confirmed), self.confirmed, asks_for_reply)
            .await
    }

    pub async fn close(&mut self) {
        self.replication.close().await;
    }
}
