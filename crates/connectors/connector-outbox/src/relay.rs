//! The task that polls the outbox table and relays its rows to Kafka.

use std::time::Duration;

use headwater_connect_data::{ConnectError, Record, Result};
use headwater_connector_api::{
    Context, RecordFailure, SourceBatch, SourceOffsets, SourceTask, async_trait,
};
use headwater_database::{Connection, Dialect};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until};

use crate::event::{Event, payload_value, text};
use crate::lock::TableLock;
use crate::notification;
use crate::receipt::Receipt;
use crate::settings::Settings;
use crate::table::{BATCH_BYTES, Outbox, Selection};

/// The maximum time that one poll of the source task waits for new outbox rows.
const MAX_WAIT: Duration = Duration::from_millis(500);

/// How often the relay looks for failed rows whose back-off is over.
const RETRY_INTERVAL: Duration = Duration::from_millis(250);

/// How long the outbox relay's database session may be idle, beyond the poll interval, before the
/// database closes it. That releases the lock of a relay whose host has failed, which TCP alone
/// would take hours to detect.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);

pub(crate) struct Relay {
    settings: Settings,
    context: Context,
    connection: Connection,
    outbox: Outbox,
    lock: TableLock,
    /// The rows of the batch that the worker has yet to commit or reject.
    in_flight: Vec<Event>,
    /// Whether the stored source offset lists outbox rows as sent. An idle relay clears that list,
    /// so that rows that a user resets to unsent are sent again.
    has_receipt: bool,
    /// The number of outbox rows to request per query. It shrinks while rows are large, to avoid
    /// reading rows that do not fit into the batch.
    limit: usize,
    next_poll: Instant,
    next_retry: Instant,
    /// Records for the notification topic.
    notifications: Vec<Record>,
    webhook: Option<mpsc::Sender<String>>,
}

impl Relay {
    pub(crate) async fn start(
        mut settings: Settings,
        offsets: &SourceOffsets,
        context: Context,
    ) -> Result<Self> {
        settings.database.take_over(&context).await?;
        let mut connection = Connection::open(&settings.database).await?;
        configure_session(&mut connection, &settings).await?;
        let outbox = Outbox::describe(&mut connection, &settings).await?;

        let Some(lock) = TableLock::acquire(&mut connection, &settings, &context).await? else {
            return Err(ConnectError::retriable(format!(
                "Another relay is sending the rows of {}.",
                settings.table
            )));
        };
        tracing::info!(table = %settings.table, "acquired the outbox's lock");

        let mut relay = Self {
            connection,
            outbox,
            lock,
            in_flight: Vec::new(),
            has_receipt: false,
            limit: settings.batch_rows,
            next_poll: Instant::now(),
            next_retry: Instant::now(),
            notifications: Vec::new(),
            webhook: settings.webhook.clone().map(|webhook| webhook.spawn(context.clone())),
            settings,
            context,
        };

        if let Some(offset) = offsets.get(&Receipt::partition()) {
            let invalid = || {
                ConnectError::fatal(
                    "The stored offset is not a receipt of the relay. Reset the connector's \
                     offsets.",
                )
            };
            relay.recover(&Receipt::from_offset(offset).ok_or_else(invalid)?).await?;
        }

        tracing::info!(table = %relay.settings.table, "relaying rows");
        Ok(relay)
    }

    /// Marks the last batch's rows as sent, or deletes them, if the previous task stopped between
    /// the Kafka commit and the database commit.
    async fn recover(&mut self, receipt: &Receipt) -> Result<()> {
        self.has_receipt = !receipt.sequences.is_empty();
        let unsent = self.outbox.unsent_among(&mut self.connection, &receipt.sequences).await?;
        if unsent.is_empty() {
            return Ok(());
        }
        if Receipt::of(&unsent) == *receipt {
            tracing::info!(rows = unsent.len(), "completing a batch that the previous task sent");
            return self.outbox.settle(&mut self.connection, &receipt.sequences).await;
        }
        self.context.warn(format!(
            "The table {} has other rows under the numbers of the last sent batch. They are sent \
             as new rows.",
            self.settings.table
        ));
        Ok(())
    }

    /// Reads the next batch of outbox rows. Rows that are due for a retry get a separate batch, so
    /// that another failure does not abort the transaction for new rows.
    async fn next_events(&mut self) -> Result<Vec<Event>> {
        if self.next_retry <= Instant::now() {
            let due = self.outbox.next(&mut self.connection, Selection::Due, self.limit).await?;
            self.next_retry = Instant::now() + RETRY_INTERVAL;
            if !due.is_empty() {
                return Ok(due);
            }
        }
        let events = self.outbox.next(&mut self.connection, Selection::Fresh, self.limit).await?;
        let bytes: usize =
            events.iter().map(|event| event.payload.as_ref().map_or(0, Vec::len)).sum();
        if !events.is_empty() {
            self.limit =
                (BATCH_BYTES * events.len() / bytes.max(1)).clamp(1, self.settings.batch_rows);
        }
        Ok(events)
    }

    /// Converts outbox rows to a source batch. If some are invalid, postpones those and returns
    /// `None`, because later rows of the same aggregates must not be sent before them.
    async fn batch(&mut self, events: Vec<Event>) -> Result<Option<SourceBatch>> {
        let mut records = Vec::with_capacity(events.len());
        let mut failures = Vec::new();
        for (index, event) in events.iter().enumerate() {
            match event.to_record(&self.settings) {
                Ok(record) => records.push(record),
                Err(error) => failures.push(RecordFailure { index, message: error.to_string() }),
            }
        }
        if !failures.is_empty() {
            return self.postpone(&events, &failures).await.map(|()| None);
        }
        let mut batch = SourceBatch { records, confirm: true, ..SourceBatch::default() };
        batch.offsets.set(Receipt::partition(), Receipt::of(&events).to_offset());
        self.in_flight = events;
        Ok(Some(batch))
    }

    async fn postpone(&mut self, events: &[Event], failures: &[RecordFailure]) -> Result<()> {
        let failed = failures
            .iter()
            .filter_map(|failure| Some((events.get(failure.index)?, failure.message.clone())));
        let failed: Vec<(&Event, String)> = failed.collect();
        self.outbox.postpone(&mut self.connection, &failed, &self.settings).await?;
        for (event, message) in failed {
            let table = &self.settings.table;
            self.context.warn(format!(
                "Row {} of {table} cannot be sent, and holds back its aggregate: {message}",
                event.sequence
            ));
            if (event.failures + 1) % self.settings.notification_failures != 0 {
                continue;
            }
            let body = notification::body(table, event, &message);
            if let Some(topic) = self.settings.notification_topic.as_deref() {
                let value =
                    payload_value(body.as_bytes(), event.is_binary || self.settings.sends_bytes)
                        .expect("JSON is UTF-8");
                self.notifications.push(Record::new(topic, text(event.key.as_deref()), value));
            }
            if self.webhook.as_ref().is_some_and(|queue| queue.try_send(body).is_err()) {
                self.context
                    .warn("Notifications were dropped, because notification.url is too slow.");
            }
        }
        Ok(())
    }
}

/// Sets the database session's idle timeouts and, on PostgreSQL, the READ COMMITTED isolation
/// level. Under SERIALIZABLE, the relay's queries would cause serialization failures in
/// transactions that write to the outbox.
async fn configure_session(connection: &mut Connection, settings: &Settings) -> Result<()> {
    let seconds = (settings.poll_interval + IDLE_TIMEOUT).as_secs();
    let sql = match connection.dialect() {
        // Set only the timeouts that `pg_settings` lists, because `idle_session_timeout` does not
        // exist before PostgreSQL 14.
        Dialect::Postgres => format!(
            "SET default_transaction_isolation = 'read committed'; SET tcp_keepalives_idle = \
             {seconds}; SELECT set_config(name, '{seconds}s', false) FROM pg_settings WHERE name \
             IN ('idle_session_timeout', 'idle_in_transaction_session_timeout')"
        ),
        Dialect::MySql => format!("SET wait_timeout = {seconds}"),
        Dialect::Sqlite => return Ok(()),
    };
    Ok(connection.run(&sql).await?)
}

#[async_trait]
impl SourceTask for Relay {
    async fn poll(&mut self) -> Result<SourceBatch> {
        let deadline = Instant::now() + MAX_WAIT;
        while self.notifications.is_empty() {
            sleep_until(self.next_poll.min(deadline)).await;
            if self.next_poll <= Instant::now() {
                let events = self.next_events().await?;
                if events.is_empty() {
                    self.next_poll = Instant::now() + self.settings.poll_interval;
                } else if let Some(batch) = self.batch(events).await? {
                    self.has_receipt = true;
                    return Ok(batch);
                }
            }
            if deadline <= Instant::now() {
                let clears = std::mem::take(&mut self.has_receipt);
                return Ok(
                    if clears { self.batch(Vec::new()).await? } else { None }.unwrap_or_default()
                );
            }
        }
        Ok(SourceBatch {
            records: std::mem::take(&mut self.notifications),
            confirm: true,
            ..SourceBatch::default()
        })
    }

    async fn committed(&mut self, _: &SourceOffsets) -> Result<()> {
        let sequences: Vec<i64> = self.in_flight.drain(..).map(|event| event.sequence).collect();
        if sequences.is_empty() {
            return Ok(());
        }
        self.outbox.settle(&mut self.connection, &sequences).await
    }

    async fn rejected(&mut self, failures: &[RecordFailure]) -> Result<()> {
        let events = std::mem::take(&mut self.in_flight);
        if let Some(failure) = failures.first().filter(|_| events.is_empty()) {
            self.context.warn(format!("Cannot write to notification.topic: {}", failure.message));
            return Ok(());
        }
        self.postpone(&events, failures).await
    }

    async fn keep_alive(&mut self) -> Result<()> {
        Ok(self.connection.run("SELECT 1").await?)
    }

    async fn stop(&mut self) {
        // Ignore a failure to release the outbox lock, because closing the connection releases it
        // too.
        if self.lock.release(&mut self.connection).await.is_ok() {
            tracing::info!(table = %self.settings.table, "released the outbox's lock");
        }
    }
}
