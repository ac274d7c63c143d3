//! The Lambda sink task: converts records to payloads and invokes the function with them.

use std::time::Duration;

use headwater_connect_data::{ConnectError, Defaults, Result, SchemaAndValue, Value, json};
use headwater_connector_api::{Context, PutContext, SinkRecord, SinkTask, async_trait};
use headwater_http_client::Retries;
use headwater_http_client::delivery::{Delivery, Destination, Exchange};

use crate::function::Function;
use crate::settings::{LambdaConfig, OnError};

/// Retries of a throttled invocation before the worker restarts the task.
const MAX_RETRIES: u32 = 8;
const FIRST_BACKOFF: Duration = Duration::from_millis(50);

struct Invoker {
    function: Function,
    batch_size: usize,
    on_error: OnError,
    context: Context,
}

pub(crate) fn start(config: &LambdaConfig, context: Context) -> Result<Box<dyn SinkTask>> {
    let invoker = Invoker {
        function: Function::new(config, &context)?,
        batch_size: config.batch_size,
        on_error: config.on_error,
        context: context.clone(),
    };
    tracing::info!(
        function = config.function,
        invocation = %config.invocation_type,
        "starting the Lambda sink"
    );
    Ok(Box::new(Delivery::new(
        invoker,
        Retries::new(MAX_RETRIES, FIRST_BACKOFF),
        &config.reporter,
        context,
    )))
}

impl Invoker {
    /// Builds one Lambda payload from as many leading records as fit, and returns it with their
    /// count. Fails only if the first record is invalid or too large.
    fn payload(&self, records: &[SinkRecord]) -> Result<(Vec<u8>, usize)> {
        let limit = self.function.max_payload_bytes();
        let mut payload = [b"[", event_json(&records[0])?.as_slice()].concat();
        let mut count = 1;
        for event in
            records.iter().take(self.batch_size).skip(1).map_while(|it| event_json(it).ok())
        {
            if payload.len() + event.len() + ",]".len() > limit {
                break;
            }
            payload.push(b',');
            payload.extend(event);
            count += 1;
        }
        payload.push(b']');
        match payload.len() {
            size if size > limit => Err(ConnectError::data(format!(
                "The payload has {size} bytes, and Lambda accepts {limit}"
            ))),
            _ => Ok((payload, count)),
        }
    }
}

#[async_trait]
impl Destination for Invoker {
    async fn send(&mut self, records: &[SinkRecord]) -> Exchange {
        match self.payload(records) {
            Ok((payload, count)) => self.function.invoke(&payload, count).await,
            Err(error) => Exchange::without_response(1, Err(error)),
        }
    }

    fn reject(
        &self,
        index: usize,
        record: &SinkRecord,
        error: &ConnectError,
        put: &mut PutContext,
    ) -> Result<()> {
        match self.on_error {
            OnError::Fail => return put.report(index, error.message()),
            // Always report a record that cannot be serialized, because `behavior.on.error` applies
            // only to failures of the Lambda function.
            _ if event_json(record).is_err() => return put.report(index, error.message()),
            OnError::Log => self.context.warn_of_skipped_record(record, &error.to_string()),
            OnError::Ignore => {}
        }
        self.context.add_to_gauge("skipped_records", 1);
        Ok(())
    }
}

fn event_json(SinkRecord { record, partition, offset }: &SinkRecord) -> Result<Vec<u8>> {
    fn member(out: &mut Vec<u8>, prefix: &str, data: &SchemaAndValue) -> Result<()> {
        out.extend_from_slice(prefix.as_bytes());
        // Ignore the schema of a null value, because a tombstone may carry a non-optional schema.
        let schema = data.schema.as_ref().filter(|_| !data.value.is_null());
        let options = json::Options { defaults: Defaults::Never, numeric_decimals: false };
        json::write(out, schema, &data.value, options)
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

#[cfg(test)]
mod tests {
    use headwater_connect_data::{Record, SchemaBuilder, SchemaType, Struct};
    use headwater_connector_api::Partition;

    use super::*;

    #[test]
    fn a_null_is_kept_even_if_its_field_has_a_default() -> Result<()> {
        let tier = SchemaBuilder::new(SchemaType::Int32).optional().default_value(3).build();
        let schema = SchemaBuilder::structure().field("tier", tier).build();
        let value = Struct::from_values(schema, vec![Value::Null]);
        let record = Record::new("t", SchemaAndValue::NULL, value.into());
        let partition = Partition { topic: "t".into(), index: 0 };

        let event = event_json(&SinkRecord { record, partition, offset: 0 })?;
        assert!(String::from_utf8_lossy(&event).contains(r#""value":{"tier":null}"#));
        Ok(())
    }
}
