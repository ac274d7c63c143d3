//! Reads the binary log into batches, and decides when the position is stored.

mod changes;
mod tables;
mod transactions;

use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;
use headwater_change_events::{Batch, Timer, now_us};
use headwater_connect_data::{ConnectError, Result};
use tokio::time::{Instant, timeout_at};

use crate::binlog::{Binlog, Message, malformed};
use crate::offset::Offset;
use crate::schema::Schemas;
use crate::server::Connection;
use crate::task::Session;
use changes::Changes;

/// While only other tables change, the position is stored this often, so that the server can purge its log.
const IDLE_OFFSETS: Duration = Duration::from_secs(5);
/// Several of the server's heartbeats.
const MIN_SILENCE: Duration = Duration::from_secs(5);

pub struct Stream {
    session: Arc<Session>,
    binlog: Binlog,
    changes: Changes,
    /// The time spent waiting since the last event. A paused task does not wait.
    silence: Duration,
    idle_offsets: Timer,
    heartbeats: Option<Timer>,
}

impl Stream {
    pub async fn start(session: Arc<Session>, offset: Offset) -> Result<Self> {
        let settings = &session.settings;
        let heartbeats =
            Some(settings.common.duration("heartbeat.interval.ms")).filter(|period| !period.is_zero());
        Ok(Self {
            binlog: Binlog::open(settings, &session.server, &offset.position, settings.server_id).await?,
            changes: Changes::new(session.clone(), offset),
            silence: Duration::ZERO,
            idle_offsets: Timer::new(IDLE_OFFSETS),
            heartbeats: heartbeats.map(Timer::new),
            session,
        })
    }

    pub fn is_in_transaction(&self) -> bool {
        self.changes.transactions.is_open()
    }

    pub fn offset(&self) -> Offset {
        self.changes.transactions.offset()
    }

    /// Whether the offset should be stored although the batch has no records.
    pub async fn poll(&mut self, schemas: &mut Schemas, batch: &mut Batch) -> Result<bool> {
        let mut lag_ms = None;
        while !batch.is_full() && !batch.is_late() {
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
            let event = next?
                .ok_or_else(|| ConnectError::retriable("The server has ended the binary log stream."))?;
            self.silence = Duration::ZERO;
            match Message::parse(&event).ok_or_else(|| malformed(&event))? {
                Message::Heartbeat => lag_ms = Some(0),
                message @ Message::Rows(..) => {
                    self.changes.apply(&event, message, schemas, batch).await?;
                    lag_ms = Some((now_us() - self.changes.source.time_us) / 1000);
                }
                message => self.changes.apply(&event, message, schemas, batch).await?,
            }
        }
        lag_ms.into_iter().for_each(|lag_ms| self.session.context.set_gauge("lag_ms", lag_ms.max(0)));
        if self.silence
            > MIN_SILENCE.max(self.session.settings.common.duration("connect.keep.alive.interval.ms"))
        {
            return Err(ConnectError::retriable("The server has stopped sending heartbeats."));
        }
        if self.heartbeats.as_mut().is_some_and(Timer::fires) {
            self.heartbeat(batch).await?;
        }
        Ok(self.idle_offsets.fires())
    }

    async fn heartbeat(&mut self, batch: &mut Batch) -> Result<()> {
        if let Some(sql) = self.session.settings.common.config.optional_string("heartbeat.action.query") {
            let mut connection = Connection::open(&self.session.settings).await?;
            connection.run(sql).await.map_err(|error| error.context("heartbeat.action.query failed"))?;
        }
        batch.records.push(self.session.events.envelopes.heartbeat());
        Ok(())
    }
}
