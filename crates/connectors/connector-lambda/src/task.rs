//! Turns records into payloads, and isolates the records that the function fails on.

use headwater_connect_data::{Config, ConnectError, ErrorKind, Result, SchemaAndValue, Value, json};
use headwater_connector_api::{BadRecords, Context, Durable, SinkRecord, SinkTask, async_trait};

use crate::function::Function;
use crate::settings::{BATCH_SIZE, ON_ERROR};

enum OnError {
    Fail,
    Log,
    Ignore,
}

/// A record as an element of the payload.
struct Event {
    /// In the `put`.
    index: usize,
    json: Vec<u8>,
}

pub(crate) struct Task {
    function: Function,
    batch_size: usize,
    on_error: OnError,
    context: Context,
    skipped_records: i64,
}

impl Task {
    pub fn new(config: &Config, context: Context) -> Result<Self> {
        let on_error = match config.string(ON_ERROR) {
            "log" => OnError::Log,
            "ignore" => OnError::Ignore,
            _ => OnError::Fail,
        };
        let batch_size = config.int(BATCH_SIZE).unsigned_abs() as usize;
        Ok(Self {
            function: Function::new(config, &context)?,
            batch_size,
            on_error,
            context,
            skipped_records: 0,
        })
    }

    /// Halves a batch that fails, and keeps the order.
    async fn deliver(&mut self, batch: &[Event], records: &[SinkRecord], bad: &mut BadRecords) -> Result<()> {
        let mut pending = vec![batch];
        while let Some(events) = pending.pop() {
            match (self.invoke(events).await, events) {
                (Ok(()), _) => {}
                (Err(error), _) if error.kind() != ErrorKind::Data => return Err(error),
                (Err(error), [event]) => self.reject(event.index, &records[event.index], &error, bad)?,
                (Err(_), _) => {
                    let (first, second) = events.split_at(events.len() / 2);
                    pending.extend([second, first]);
                }
            }
        }
        Ok(())
    }

    async fn invoke(&self, events: &[Event]) -> Result<()> {
        let elements: Vec<&[u8]> = events.iter().map(|event| event.json.as_slice()).collect();
        let payload = [b"[", elements.join(&b',').as_slice(), b"]"].concat();
        let limit = self.function.max_payload_bytes();
        if payload.len() > limit {
            let size = payload.len();
            return Err(ConnectError::data(format!(
                "The payload has {size} bytes, and Lambda accepts {limit}"
            )));
        }
        self.function.invoke(&payload).await
    }

    fn reject(
        &mut self,
        index: usize,
        record: &SinkRecord,
        error: &ConnectError,
        bad: &mut BadRecords,
    ) -> Result<()> {
        let SinkRecord { partition, offset, .. } = record;
        match self.on_error {
            OnError::Fail => return bad.report(index, error.message()),
            OnError::Log => self.context.warn(format!(
                "The record at offset {offset} of {}-{} was skipped. {error}",
                partition.topic, partition.index
            )),
            OnError::Ignore => {}
        }
        self.skipped_records += 1;
        self.context.set_gauge("skipped_records", self.skipped_records);
        Ok(())
    }
}

#[async_trait]
impl SinkTask for Task {
    async fn put(&mut self, records: &[SinkRecord], bad: &mut BadRecords) -> Result<Durable> {
        // Each event is followed by a comma or by the closing bracket.
        let (mut batch, mut bytes) = (Vec::new(), "[".len());
        for (index, record) in records.iter().enumerate() {
            let json = match event_json(record) {
                Ok(json) => json,
                Err(error) => {
                    bad.report(index, error.message())?;
                    continue;
                }
            };
            let is_full =
                batch.len() == self.batch_size || bytes + json.len() >= self.function.max_payload_bytes();
            if is_full && !batch.is_empty() {
                self.deliver(&std::mem::take(&mut batch), records, bad).await?;
                bytes = "[".len();
            }
            bytes += json.len() + 1;
            batch.push(Event { index, json });
        }
        if !batch.is_empty() {
            self.deliver(&batch, records, bad).await?;
        }
        Ok(Durable::All)
    }
}

fn event_json(SinkRecord { record, partition, offset }: &SinkRecord) -> Result<Vec<u8>> {
    fn member(out: &mut Vec<u8>, prefix: &str, data: &SchemaAndValue) -> Result<()> {
        out.extend_from_slice(prefix.as_bytes());
        // A tombstone may have a required schema.
        let schema = data.schema.as_ref().filter(|_| !data.value.is_null());
        json::write(out, schema, &data.value, json::Options::default())
    }
    let mut out = Vec::new();
    let plain = |value: Value| SchemaAndValue::schemaless(value);
    member(&mut out, r#"{"payload":{"timestamp":"#, &plain(record.timestamp_ms.into()))?;
    member(&mut out, r#","topic":"#, &plain(record.topic.clone().into()))?;
    member(&mut out, r#","partition":"#, &plain(partition.index.into()))?;
    member(&mut out, r#","offset":"#, &plain((*offset).into()))?;
    member(&mut out, r#","key":"#, &record.key)?;
    member(&mut out, r#","value":"#, &record.value)?;
    for (index, header) in record.headers.iter().enumerate() {
        let prefix = if index == 0 { r#","headers":[{"key":"# } else { r#"},{"key":"# };
        member(&mut out, prefix, &plain(header.key.clone().into()))?;
        member(&mut out, r#","value":"#, &header.value)?;
    }
    out.extend_from_slice(if record.headers.is_empty() { b"}}" } else { b"}]}}" });
    Ok(out)
}
