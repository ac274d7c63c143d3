//! Delivers a sink's records in order, one request at a time, to an API that accepts or refuses a
//! request as a whole.

use std::sync::Arc;

use headwater_connect_data::{ConnectError, ErrorKind, Record, Result};
use headwater_connector_api::reporter::{ReporterConfig, ReporterTopic};
use headwater_connector_api::{
    Choice, Context, Durable, PutContext, SinkRecord, SinkTask, async_trait,
};

use crate::response::Response;
use crate::retry::Retries;

/// The external HTTP API to which a sink connector delivers records.
#[async_trait]
pub trait Destination: Send {
    /// Sends one HTTP request with as many records from the start of `records` as fit, but at least
    /// one.
    async fn send(&mut self, records: &[SinkRecord]) -> Exchange;

    /// Whether `send` skips this record instead of delivering it to the destination.
    fn omits(&self, _record: &SinkRecord) -> bool {
        false
    }

    /// See [`SinkTask::writes_keys`].
    fn writes_keys(&self) -> bool {
        false
    }

    /// The setting that the user must give before this record is sent. See
    /// [`SinkTask::required_choice`].
    fn required_choice(&self, _record: &Record) -> Option<Choice> {
        None
    }

    /// Handles a record that the destination's HTTP API rejected, by skipping it or reporting it as
    /// a bad record.
    ///
    /// # Errors
    /// Bad records are not tolerated.
    fn reject(
        &self,
        index: usize,
        record: &SinkRecord,
        error: &ConnectError,
        put: &mut PutContext,
    ) -> Result<()>;
}

/// One attempt to send some records.
pub struct Exchange {
    /// The number of records in the HTTP request.
    pub count: usize,
    /// The HTTP response to this delivery attempt; `None` if none was received.
    pub response: Option<Response>,
    /// The outcome of the HTTP request. A failure caused by one of the records is a data error.
    pub result: Result<()>,
    /// Whether a failed request is retried, so that its error is reported only after the retries
    /// are exhausted.
    pub is_retried: bool,
}

impl Exchange {
    /// Creates the outcome of an attempt to deliver `count` records that ended without an HTTP
    /// response, and is not to be retried.
    #[must_use]
    pub fn without_response(count: usize, result: Result<()>) -> Self {
        Self { count, response: None, result, is_retried: false }
    }
}

/// The sink task that sends records to an HTTP [`Destination`]. It keeps state between `put` calls,
/// so that retries and the search for a bad record can continue in the next call.
pub struct Delivery<D> {
    destination: D,
    context: Context,
    result_topic: Option<Arc<ReporterTopic>>,
    error_topic: Option<Arc<ReporterTopic>>,
    all_retries: Retries,
    remaining_retries: Retries,
    /// A stack of the request sizes still to send while a rejected request is bisected to isolate
    /// its bad records.
    halves: Vec<usize>,
}

impl<D: Destination> Delivery<D> {
    /// A task that sends its records to `destination`.
    pub fn new(
        destination: D,
        retries: Retries,
        reporter: &ReporterConfig,
        context: Context,
    ) -> Self {
        Self {
            destination,
            context,
            result_topic: reporter.result_topic(),
            error_topic: reporter.error_topic(),
            all_retries: retries,
            remaining_retries: retries,
            halves: Vec::new(),
        }
    }

    /// Returns whether a failed HTTP request should be retried, after waiting for the back-off.
    async fn retries(&mut self, exchange: &Exchange, put: &mut PutContext) -> bool {
        let (Err(error), true) = (&exchange.result, exchange.is_retried) else { return false };
        self.context.set_retrying(Some(error.clone()));
        self.remaining_retries
            .back_off(exchange.response.as_ref().and_then(Response::retry_after), put)
            .await
    }

    /// Handles an HTTP request's final outcome after retries. If the server rejected the data of
    /// several records, they are resent in two halves.
    fn settle(
        &mut self,
        exchange: Exchange,
        records: &[SinkRecord],
        put: &mut PutContext,
    ) -> Result<()> {
        let Exchange { count, response, result, .. } = exchange;
        let first = put.acknowledged();
        let status = response.as_ref().map(|response| response.status.as_u16());
        self.halves.pop();

        match result {
            Err(error) if error.kind() != ErrorKind::Data => return Err(error),
            Err(_) if count > 1 => {
                self.halves.extend([count - count / 2, count / 2]);
                return Ok(());
            }
            Err(error) => {
                if let Some(topic) = &self.error_topic {
                    put.publish(first, topic.record(error.message().as_bytes(), status));
                }
                self.destination.reject(first, &records[first], &error, put)?;
            }
            Ok(()) => {
                if let Some((topic, response)) = self.result_topic.as_ref().zip(response) {
                    let record = topic.record(&response.body, status);
                    let sent = (first..first + count)
                        .filter(|index| !self.destination.omits(&records[*index]));
                    sent.for_each(|index| put.publish(index, record.clone()));
                }
            }
        }
        put.acknowledge(first + count);
        Ok(())
    }
}

#[async_trait]
impl<D: Destination> SinkTask for Delivery<D> {
    fn writes_keys(&self) -> bool {
        self.destination.writes_keys()
    }

    fn required_choice(&self, record: &Record, _: bool) -> Option<Choice> {
        self.destination.required_choice(record)
    }

    async fn put(&mut self, records: &[SinkRecord], put: &mut PutContext) -> Result<Durable> {
        while let rest @ [_, ..] = &records[put.acknowledged()..] {
            if put.should_yield() {
                return Ok(put.defer());
            }
            let limit = self.halves.last().map_or(rest.len(), |half| rest.len().min(*half));
            let exchange = self.destination.send(&rest[..limit]).await;
            if !self.retries(&exchange, put).await {
                self.settle(exchange, records, put)?;
                self.remaining_retries = self.all_retries;
                self.context.set_retrying(None);
            }
        }
        Ok(Durable::All)
    }
}
