//! The Salesforce source task. It polls Salesforce for changes in steps, each of which returns at
//! most one batch of records.

use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;
use std::time::Duration;

use headwater_base::backoff::Delays;
use headwater_connect_data::{ConnectError, Record, Result, SchemaAndValue};
use headwater_connector_api::gaps::{Gap, GapSubject, kinds};
use headwater_connector_api::{Context, Progress, SourceBatch, SourceTask, async_trait};
use serde::Deserialize;
use serde_json::Value as Json;
use tokio::time::{Instant, sleep_until};

use crate::cursor::{Cursor, MINUTE_MS, Position, parse_time, time_text};
use crate::object::Object;
use crate::session::{Session, error_code, parse};
use crate::settings::{MAX_USAGE, MAX_WAIT, Settings};

const MAX_POLL_WAIT: Duration = Duration::from_millis(500);
const MAX_DELETES_IN_BATCH: usize = 2000;
/// How far polling lags the current time for an object without a delete log, which has no
/// `latestDateCovered`. It is the maximum duration of an Apex transaction.
const DEFAULT_WAIT_MS: i64 = 10 * MINUTE_MS;
/// How far back the first poll looks for open transactions, using Salesforce's log of deleted
/// records. Salesforce keeps that log for at least two hours.
const FIRST_SPAN_MS: i64 = 60 * MINUTE_MS;
const WARNING_LAG_MS: i64 = 60 * MINUTE_MS;
const FIRST_BACKOFF: Duration = Duration::from_secs(1);
const MAX_BACKOFF: Duration = Duration::from_secs(300);
/// 2000-01-01, in milliseconds since 1970. The first Salesforce query has no lower time bound, so
/// this date serves as one if the query's time range must be split in half.
const EARLIEST_MS: i64 = 946_684_800_000;
/// One second in milliseconds, which is the precision of Salesforce's `SystemModstamp` field.
const SECOND_MS: i64 = 1000;

/// The response of sObject Get Deleted.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct DeleteLog {
    deleted_records: Vec<DeletedRecord>,
    earliest_date_available: Option<String>,
    latest_date_covered: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct DeletedRecord {
    id: String,
    deleted_date: String,
}

/// One page of results from Salesforce's QueryAll API.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Page {
    total_size: u64,
    next_records_url: Option<String>,
    records: Vec<Json>,
}

/// The progress of one polling round: the changes of a Salesforce object before `end_ms` that are
/// still to be written to Kafka.
struct Round {
    object: Object,
    end_ms: i64,
    /// The deleted Salesforce records that this polling round has yet to emit, in order; `None`
    /// once all are emitted.
    deletes: Option<std::vec::IntoIter<Cursor>>,
    /// The end of the time range that the current Salesforce query covers; at most `end_ms`.
    query_end_ms: i64,
    next_page: Option<String>,
    rows_read: u64,
}

pub(crate) struct Task {
    settings: Settings,
    session: Session,
    position: Position,
    context: Context,
    round: Option<Round>,
    next_round: Instant,
    /// The retry backoff after failed attempts to poll Salesforce.
    retry_delays: Delays,
    /// The maximum time range of one Salesforce query, in milliseconds. Set after a query has timed
    /// out.
    max_range_ms: Option<i64>,
}

#[async_trait]
impl SourceTask for Task {
    /// Handles retriable errors inside the task, because a task restart would request a new access
    /// token, and Salesforce rate-limits token requests.
    async fn poll(&mut self) -> Result<SourceBatch> {
        match self.step().await {
            Err(error) if error.is_retriable() => {
                self.context.set_retrying(Some(error));
                self.next_round =
                    Instant::now() + self.retry_delays.next_delay().min(self.settings.interval);
                Ok(SourceBatch::default())
            }
            outcome => outcome,
        }
    }
}

impl Task {
    pub(crate) fn new(
        settings: Settings,
        session: Session,
        position: Position,
        context: Context,
    ) -> Self {
        Self {
            settings,
            session,
            position,
            context,
            round: None,
            next_round: Instant::now(),
            retry_delays: Delays::new(FIRST_BACKOFF, MAX_BACKOFF)
                .with_jitter(RandomState::new().hash_one(())),
            max_range_ms: None,
        }
    }

    fn end_outage(&mut self) {
        self.retry_delays.reset();
        self.context.set_retrying(None);
    }

    /// Runs the next step of a polling round, and returns its batch. A retriable error ends the
    /// round and leaves the position unchanged.
    async fn step(&mut self) -> Result<SourceBatch> {
        let mut batch = SourceBatch::default();
        let Some(mut round) = self.round.take() else {
            if self.next_round > Instant::now() {
                sleep_until(self.next_round.min(Instant::now() + MAX_POLL_WAIT)).await;
            } else {
                self.next_round = Instant::now() + self.settings.interval;
                self.round = self.begin().await?;
                if self.round.is_none() {
                    self.end_outage();
                }
            }
            return Ok(batch);
        };
        if round.deletes.is_some() {
            self.write_deletes(&mut round, &mut batch.records);
            self.round = Some(round);
        } else if self.write_page(&mut round, &mut batch.records).await? && !self.pauses() {
            self.round = Some(round);
        } else {
            self.context.set_progress(None);
        }
        batch.offsets.set(self.settings.partition(), self.position.to_fields());
        Ok(batch)
    }

    /// Pauses polling while API usage is over budget, because other applications share the
    /// organization's daily limit. Returns whether it paused.
    fn pauses(&mut self) -> bool {
        if self.session.is_over_budget {
            self.context.warn(format!(
                "The connector pauses while the organization's API usage is above {MAX_USAGE}."
            ));
            self.next_round = Instant::now() + self.settings.interval;
        }
        self.session.is_over_budget
    }

    async fn begin(&mut self) -> Result<Option<Round>> {
        let object = Object::describe(&mut self.session, &self.settings).await?;
        if self.pauses() {
            return Ok(None);
        }
        let now_ms = self.session.now_ms;
        let (end_ms, deletes) = match object.is_replicable {
            true => self
                .read_delete_log(now_ms)
                .await
                .map(|(end_ms, deletes)| (end_ms, Some(deletes.into_iter())))?,
            false => {
                (now_ms - self.settings.max_wait_ms.unwrap_or(DEFAULT_WAIT_MS).min(now_ms), None)
            }
        };
        self.context.set_gauge("lag_ms", now_ms - end_ms);
        tracing::debug!(end = time_text(end_ms), "starting a round");
        let is_done = self.position.records.as_ref().is_some_and(|cursor| cursor.time_ms >= end_ms);
        let has_deletes = deletes.as_ref().is_some_and(|deletes| deletes.len() > 0);
        Ok((!is_done || has_deletes).then_some(Round {
            object,
            end_ms,
            deletes,
            query_end_ms: end_ms,
            next_page: None,
            rows_read: 0,
        }))
    }

    /// Reads Salesforce's log of deleted records from the stored position. Returns the end time of
    /// this polling round and the deletes before that time.
    async fn read_delete_log(&mut self, now_ms: i64) -> Result<(i64, Vec<Cursor>)> {
        let cursor = self.position.deletes.clone();
        // Round the time range down to whole minutes, because Salesforce's deleted-records API
        // ignores seconds. The first request is needed only for its `latestDateCovered`.
        let minute = |ms: i64| ms - ms.rem_euclid(MINUTE_MS);
        let start_ms = minute(cursor.as_ref().map_or(now_ms - FIRST_SPAN_MS, |it| it.time_ms));
        let mut end_ms = minute(now_ms);
        if end_ms <= start_ms {
            return Ok((start_ms, Vec::new()));
        }

        let path = self.session.path(&format!("sobjects/{}/deleted/", self.settings.object));
        let log: DeleteLog = loop {
            let response = self
                .session
                .get(&path, &[("start", &time_text(start_ms)), ("end", &time_text(end_ms))])
                .await?;
            match &*error_code(&response) {
                "EXCEEDED_ID_LIMIT" if end_ms - start_ms > MINUTE_MS => {
                    end_ms = minute(start_ms.midpoint(end_ms))
                }
                "INVALID_REPLICATION_DATE" => {
                    let advice = "Salesforce no longer has the deletes after the stored offset. \
                                  Reset the offsets to read everything again";
                    return Err(response.error().context(advice));
                }
                _ => break parse(response)?,
            }
        };

        let earliest_ms = log.earliest_date_available.as_deref().map(time).transpose()?;
        if let Some(cursor) = cursor.as_ref().filter(|cursor| earliest_ms > Some(cursor.time_ms)) {
            let object = self.settings.object.to_string();
            let cause = format!(
                "Salesforce has purged its delete log past the connector's offset, so deletes of \
                 {object} may be missing."
            );
            let gap = Gap::new(GapSubject::Table(object), kinds::MISSED_DELETES, cause)
                .at(time_text(cursor.time_ms))
                .with_remedy("Delete the records that no longer exist from each destination.");
            self.context.report_gap(gap);
        }

        let covered_ms = log.latest_date_covered.as_deref().map_or(Ok(end_ms), time)?;
        let end_ms = self.end_of_round(covered_ms, end_ms, now_ms);

        let entry = |it: DeletedRecord| Ok(Cursor { time_ms: time(&it.deleted_date)?, id: it.id });
        let mut deletes = log.deleted_records.into_iter().map(entry).collect::<Result<Vec<_>>>()?;
        deletes
            .retain(|it| it.time_ms < end_ms && cursor.as_ref().is_some_and(|cursor| it > cursor));
        deletes.sort_unstable();
        Ok((end_ms, deletes))
    }

    fn end_of_round(&self, covered_ms: i64, requested_ms: i64, now_ms: i64) -> i64 {
        let end_ms = self
            .settings
            .max_wait_ms
            .map_or(covered_ms, |wait_ms| covered_ms.max(now_ms - wait_ms))
            .min(requested_ms);
        if end_ms == covered_ms && requested_ms - covered_ms > WARNING_LAG_MS {
            self.context.warn(format!(
                "A transaction in Salesforce has delayed changes by over an hour. {MAX_WAIT} \
                 limits the wait."
            ));
        }
        end_ms
    }

    fn write_deletes(&mut self, round: &mut Round, records: &mut Vec<Record>) {
        for deleted in round.deletes.iter_mut().flatten().take(MAX_DELETES_IN_BATCH) {
            records.push(self.record(&deleted.id, SchemaAndValue::NULL));
            self.position.deletes = Some(deleted);
        }
        if round.deletes.take_if(|deletes| deletes.len() == 0).is_some() {
            advance(&mut self.position.deletes, round.end_ms);
        }
    }

    /// Fetches the next page of query results. A timeout halves the next query's time range, and a
    /// single-page result doubles it.
    async fn read_page(&mut self, round: &mut Round) -> Result<Page> {
        let cursor = self.position.records.as_ref();
        let start_ms = cursor.map_or(EARLIEST_MS, |cursor| cursor.time_ms);
        let is_first = round.next_page.is_none();
        let response = match round.next_page.take() {
            Some(path) => self.session.get(&path, &[]).await?,
            None => {
                round.query_end_ms =
                    self.max_range_ms.map_or(round.end_ms, |ms| round.end_ms.min(start_ms + ms));
                let query = round.object.query(&self.settings, cursor, round.query_end_ms);
                self.session.get(&self.session.path("queryAll"), &[("q", &query)]).await?
            }
        };
        if error_code(&response) == "QUERY_TIMEOUT" {
            self.max_range_ms =
                Some(((round.query_end_ms - start_ms) / 2 / SECOND_MS).max(1) * SECOND_MS);
            tracing::info!(range_ms = self.max_range_ms, "a query timed out; halving its range");
        }
        let page: Page = parse(response)?;
        if is_first && page.next_records_url.is_none() {
            self.max_range_ms =
                self.max_range_ms.filter(|_| round.query_end_ms < round.end_ms).map(|ms| ms * 2);
        }
        self.end_outage();
        Ok(page)
    }

    /// Converts the next page of query results to records. Returns whether another page or query
    /// follows.
    async fn write_page(&mut self, round: &mut Round, records: &mut Vec<Record>) -> Result<bool> {
        let page = self.read_page(round).await?;

        for row in &page.records {
            let text = |name: &str| row[name].as_str().unwrap_or_default();
            let cursor =
                Cursor { time_ms: time(text(round.object.time_field))?, id: text("Id").to_owned() };

            // Skip a row modified at or after the query's end time, so that it does not advance the
            // read position. A later query reads it.
            if cursor.time_ms >= round.query_end_ms {
                continue;
            }

            match row["IsDeleted"] == true {
                true if round.object.is_replicable => {}
                true => records.push(self.record(&cursor.id, SchemaAndValue::NULL)),
                false => records.push(self.record(&cursor.id, round.object.value(row)?.into())),
            }
            self.position.records = Some(cursor);
        }

        round.rows_read += page.records.len() as u64;
        let description = format!("query of {}", self.settings.object);
        self.context.set_progress(Some(Progress {
            description,
            done: round.rows_read,
            total: Some(page.total_size),
        }));

        round.next_page = page.next_records_url;
        if round.next_page.is_none() {
            advance(&mut self.position.records, round.query_end_ms);
        }
        Ok(round.next_page.is_some() || round.query_end_ms < round.end_ms)
    }

    fn record(&self, id: &str, value: SchemaAndValue) -> Record {
        Record::new(Arc::clone(&self.settings.topic), SchemaAndValue::string(id), value)
    }
}

/// Moves the cursor forward to `end_ms`. It never moves backward, although Salesforce's
/// `latestDateCovered` can.
fn advance(cursor: &mut Option<Cursor>, end_ms: i64) {
    *cursor = cursor.take().max(Some(Cursor::before(end_ms)));
}

fn time(text: &str) -> Result<i64> {
    parse_time(text).ok_or_else(|| {
        ConnectError::fatal(format!("Salesforce has sent the invalid time {text:?}"))
    })
}
