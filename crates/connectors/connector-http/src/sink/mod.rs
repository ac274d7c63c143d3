//! The HTTP sink connector. It batches consecutive records that have the same URL and headers into
//! one request.

mod settings;

use headwater_connect_data::{ConfigDef, ConnectError, ErrorKind, Properties, Record, Result};
use headwater_connector_api::reporter::ReporterConfig;
use headwater_connector_api::{
    Choice, Connector, Context, Problem, PutContext, SinkConnector, SinkRecord, SinkTask,
    async_trait,
};
use headwater_http_client::delivery::{Delivery, Destination, Exchange};
use headwater_http_client::{Method, Response};

use crate::endpoint::{Endpoint, Head};
use settings::{OnError, OnNull, Settings, SinkConfig};

/// The size in bytes at which the sink stops adding records to an HTTP request.
const MAX_BATCH_BYTES: usize = 4 << 20;

/// A sink connector that sends records to an HTTP API, compatible with Confluent's
/// `HttpSinkConnector`.
pub struct HttpSink;

#[async_trait]
impl Connector for HttpSink {
    fn class(&self) -> &'static str {
        "io.confluent.connect.http.HttpSinkConnector"
    }

    fn task_class(&self) -> &'static str {
        "io.confluent.connect.http.HttpSinkTask"
    }

    fn config_def(&self) -> ConfigDef {
        SinkConfig::declaration().config_def()
    }

    fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        Vec::from_iter(
            configure(properties, context)
                .map_or_else(Some, |(_, reporter)| reporter.cluster_warning()),
        )
    }

    /// Checks only that an OAuth token can be obtained, if OAuth is used. Nothing is sent to the
    /// API itself, because any request could have a side effect.
    async fn check(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        let Ok((mut api, _)) = configure(properties, context) else { return Vec::new() };
        api.endpoint.check().await.err().into_iter().collect()
    }

    async fn task_configs(
        &self,
        _: &Properties,
        max_tasks: usize,
        _: &Context,
    ) -> Result<Vec<Properties>> {
        Ok(vec![Properties::new(); max_tasks])
    }
}

#[async_trait]
impl SinkConnector for HttpSink {
    async fn start(&self, properties: &Properties, context: Context) -> Result<Box<dyn SinkTask>> {
        let (api, reporter) = configure(properties, &context)?;
        let retries = api.endpoint.retries;
        Ok(Box::new(Delivery::new(api, retries, &reporter, context)))
    }
}

fn configure(
    properties: &Properties,
    context: &Context,
) -> Result<(HttpApi, ReporterConfig), Problem> {
    let config = SinkConfig::declaration().parse(properties)?;
    let api = HttpApi {
        settings: Settings::new(&config)?,
        endpoint: Endpoint::new(&config.endpoint, context)?,
        context: context.clone(),
    };
    Ok((api, config.reporter))
}

struct Batch {
    head: Head,
    body: Vec<u8>,
    /// The number of records that the request covers, including omitted tombstones.
    count: usize,
}

struct HttpApi {
    settings: Settings,
    endpoint: Endpoint,
    context: Context,
}

#[async_trait]
impl Destination for HttpApi {
    async fn send(&mut self, records: &[SinkRecord]) -> Exchange {
        let Batch { head, body, count } = match self.batch(records) {
            Ok(Some(batch)) => batch,
            Ok(None) => return Exchange::without_response(1, Ok(())),
            Err(error) => {
                return Exchange::without_response(1, Err(error.with_kind(ErrorKind::Data)));
            }
        };
        match self.endpoint.send_authenticated(&head, &body).await {
            Ok(response) => Exchange {
                count,
                result: self.classify(&head, &response),
                is_retried: self.endpoint.is_retried(&response),
                response: Some(response),
            },
            Err(error) => Exchange {
                count,
                response: None,
                is_retried: error.is_retriable(),
                result: Err(error),
            },
        }
    }

    fn omits(&self, source: &SinkRecord) -> bool {
        source.record.is_tombstone()
            && matches!(self.settings.on_null, OnNull::Ignore | OnNull::Log)
    }

    fn writes_keys(&self) -> bool {
        self.settings.has_key
    }

    fn required_choice(&self, record: &Record) -> Option<Choice> {
        self.settings.tombstone_choice.filter(|_| record.is_tombstone())
    }

    fn reject(
        &self,
        index: usize,
        source: &SinkRecord,
        error: &ConnectError,
        put: &mut PutContext,
    ) -> Result<()> {
        self.context.add_to_gauge("refused_records", 1);
        match self.settings.on_error {
            OnError::Ignore => {}
            OnError::Log => self.context.warn_of_skipped_record(source, error.message()),
            OnError::Report => put.report(index, error.message())?,
        }
        Ok(())
    }
}

impl HttpApi {
    /// Builds one HTTP request from the leading records that can be sent together. Returns `None`
    /// if the first record is to be skipped, and an error if it is invalid.
    fn batch(&self, records: &[SinkRecord]) -> Result<Option<Batch>> {
        if self.skips(&records[0])? {
            return Ok(None);
        }
        let head = self.settings.head(&records[0])?;
        if head.method == Method::DELETE {
            return Ok(Some(Batch { head, body: Vec::new(), count: 1 }));
        }
        let first = self.settings.part(&records[0].record.value)?;
        let mut bytes = first.len();
        let mut parts = vec![first];
        let mut count = 1;
        while count < records.len()
            && parts.len() < self.settings.max_records
            && bytes < MAX_BATCH_BYTES
        {
            let source = &records[count];
            match self.skips(source) {
                Ok(true) => {}
                Ok(false) if let Some(part) = self.further_part(&head, source) => {
                    bytes += part.len();
                    parts.push(part);
                }
                _ => break,
            }
            count += 1;
        }
        Ok(Some(Batch { head, body: self.settings.body(parts.iter().map(Vec::as_slice)), count }))
    }

    /// The part of a valid record that can join a request with `head`, which is no DELETE.
    fn further_part(&self, head: &Head, source: &SinkRecord) -> Option<Vec<u8>> {
        let has_head = match self.settings.has_variables {
            true => self.settings.head(source).is_ok_and(|own| own == *head),
            false => !source.record.is_tombstone(),
        };
        has_head.then(|| self.settings.part(&source.record.value).ok()).flatten()
    }

    fn skips(&self, source: &SinkRecord) -> Result<bool> {
        match (source.record.is_tombstone(), self.settings.on_null) {
            (true, OnNull::Ignore) => Ok(true),
            (true, OnNull::Log) => {
                // One warning for the topic, so that tombstones do not displace the warnings about
                // refused records.
                self.context.warn(format!("Tombstones of {} are skipped.", source.partition.topic));
                Ok(true)
            }
            (true, OnNull::Fail) => {
                Err(ConnectError::data("The value is null, and behavior.on.null.values is fail"))
            }
            _ => Ok(false),
        }
    }

    fn classify(&self, head: &Head, response: &Response) -> Result<()> {
        let is_bad_record = match response.status.as_u16() {
            200..300 => return Ok(()),
            // A redelivered record repeats its DELETE, so a missing resource counts as success.
            404 | 410 if head.method == Method::DELETE => return Ok(()),
            401 | 407 | 429 => false,
            status if self.settings.bad_statuses.contains(status) => true,
            404 | 410 | 414 | 431 => self.settings.has_variables,
            status => matches!(status, 400 | 409 | 412 | 413 | 422),
        };
        let error = response.error();
        Err(if is_bad_record { error.with_kind(ErrorKind::Data) } else { error })
    }
}

#[cfg(test)]
mod tests;
