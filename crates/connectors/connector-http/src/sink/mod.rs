//! The sink: consecutive records with the same URL and headers form a request.

mod settings;

use headwater_connect_data::{ConfigDef, ConnectError, Properties, Result};
use headwater_connector_api::{
    BadRecords, Connector, Context, Durable, Problem, SinkConnector, SinkRecord, SinkTask, async_trait,
};
use headwater_http_client::Method;

use crate::endpoint::{Endpoint, Head};
use settings::{OnError, OnNull, Settings, URL};

/// A request gets no further record after this size.
const MAX_BATCH_BYTES: usize = 4 << 20;

/// Confluent's `HttpSinkConnector`.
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
        settings::config_def()
    }

    fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        Task::new(properties, context).err().into_iter().collect()
    }

    /// It sends nothing to the API itself, where any request could have an effect.
    async fn check(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        let Ok(mut task) = Task::new(properties, context) else { return Vec::new() };
        task.endpoint.check().await.err().into_iter().collect()
    }

    async fn task_configs(&self, _: &Properties, max_tasks: usize, _: &Context) -> Result<Vec<Properties>> {
        Ok(vec![Properties::new(); max_tasks])
    }
}

#[async_trait]
impl SinkConnector for HttpSink {
    async fn start(&self, properties: &Properties, context: Context) -> Result<Box<dyn SinkTask>> {
        Ok(Box::new(
            Task::new(properties, &context).map_err(|problem| ConnectError::config(problem.message))?,
        ))
    }
}

/// A record's index in its `put`, and its part of a body.
type Item = (usize, Vec<u8>);

struct Batch {
    head: Head,
    items: Vec<Item>,
    bytes: usize,
}

struct Task {
    settings: Settings,
    endpoint: Endpoint,
    context: Context,
}

#[async_trait]
impl SinkTask for Task {
    async fn put(&mut self, records: &[SinkRecord], bad: &mut BadRecords) -> Result<Durable> {
        let mut open: Option<Batch> = None;
        for (index, source) in records.iter().enumerate() {
            let prepared = match (source.record.is_tombstone(), self.settings.on_null) {
                (true, OnNull::Ignore) => continue,
                (true, OnNull::Log) => {
                    self.context.warn(format!("Tombstones of {} are skipped.", source.partition.topic));
                    continue;
                }
                (true, OnNull::Fail) => {
                    Err(ConnectError::data("The value is null, and behavior.on.null.values is fail"))
                }
                _ => self.settings.request(source),
            };
            let (head, body) = match prepared {
                Ok(request) => request,
                Err(error) => {
                    self.skip(index, &error, bad)?;
                    continue;
                }
            };
            let is_closed = |batch: &mut Batch| {
                let is_full =
                    batch.items.len() >= self.settings.max_records || batch.bytes >= MAX_BATCH_BYTES;
                is_full || batch.head != head || head.method == Method::DELETE
            };
            if let Some(batch) = open.take_if(is_closed) {
                self.send(&batch, bad).await?;
            }
            let batch = open.get_or_insert_with(|| Batch { head, items: Vec::new(), bytes: 0 });
            batch.bytes += body.len();
            batch.items.push((index, body));
        }
        if let Some(batch) = open {
            self.send(&batch, bad).await?;
        }
        Ok(Durable::All)
    }
}

impl Task {
    fn new(properties: &Properties, context: &Context) -> Result<Self, Problem> {
        let config =
            settings::config_def().parse(properties).map_err(|error| Problem::error(URL, error.message()))?;
        Ok(Self {
            settings: Settings::new(&config)?,
            endpoint: Endpoint::new(&config, context)?,
            context: context.clone(),
        })
    }

    /// A refused request is halved until the records at fault are alone.
    async fn send(&mut self, batch: &Batch, bad: &mut BadRecords) -> Result<()> {
        let is_delete = batch.head.method == Method::DELETE;
        let mut requests = vec![batch.items.as_slice()];
        while let Some(items) = requests.pop() {
            let body = if is_delete {
                Vec::new()
            } else {
                self.settings.body(items.iter().map(|(_, part)| part.as_slice()))
            };
            let response = self.endpoint.send(&batch.head, &body).await?;
            let is_refused = match response.status.as_u16() {
                200..300 => continue,
                // A replay deletes again.
                404 | 410 if is_delete => continue,
                404 | 410 | 414 | 431 => self.settings.has_variables,
                status => matches!(status, 400 | 409 | 412 | 413 | 422),
            };
            match items {
                _ if !is_refused => return Err(response.error()),
                [(index, _)] => self.skip(*index, &response.error(), bad)?,
                _ => {
                    let (first, second) = items.split_at(items.len() / 2);
                    requests.extend([second, first]);
                }
            }
        }
        Ok(())
    }

    fn skip(&self, index: usize, error: &ConnectError, bad: &mut BadRecords) -> Result<()> {
        self.context.add_to_gauge("refused_records", 1);
        match self.settings.on_error {
            OnError::Ignore => {}
            OnError::Log => self.context.warn(format!("A record was skipped: {error}")),
            OnError::Report => bad.report(index, error.message())?,
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
