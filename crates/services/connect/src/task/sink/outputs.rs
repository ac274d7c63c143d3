//! The dead-letter queue and the reporter topics of a sink task.

use std::collections::HashSet;

use headwater_client::admin::NewTopic;
use headwater_client::shared::{SharedDelivery, SharedProducer};
use headwater_client::{ConsumedRecord, Record};
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::reporter::ReporterRecord;

use crate::clients::{ClientSettings, connect_error, ensure_topic};
use crate::pipeline::StageError;
use crate::task::Attempt;

const DEFAULT_REPLICAS: i16 = 3;
/// The largest record value that an error report includes. A larger one could make the report
/// exceed the default record size limit.
const MAX_PAYLOAD_BYTES: usize = 512 << 10;

#[derive(Default)]
pub(super) struct Outputs {
    /// The producer, created when the first record is sent.
    producer: Option<SharedProducer>,
    reporter_topics: HashSet<String>,
    /// Unacknowledged sends, each with a description of its topic for error messages.
    unacknowledged: Vec<(String, SharedDelivery)>,
}

impl Outputs {
    /// Creates the dead-letter queue, if the connector has one.
    pub(super) async fn open(attempt: &Attempt<'_>) -> Result<Self> {
        let config = &attempt.connector.sink;
        if let Some(topic) = &config.dead_letter_topic {
            let replicas =
                |brokers| config.dead_letter_replicas.unwrap_or(DEFAULT_REPLICAS.min(brokers));
            create_topic(attempt, topic, 1, replicas).await?;
        }
        Ok(Self::default())
    }

    /// Sends the consumed record's original key and value to the dead-letter queue.
    pub(super) async fn send_dead_letter(
        &mut self,
        attempt: &Attempt<'_>,
        consumed: &ConsumedRecord<'_>,
        failure: &StageError,
    ) -> Result<()> {
        let Some(topic) = &attempt.connector.sink.dead_letter_topic else { return Ok(()) };

        let original = consumed.to_owned();
        let mut record = Record {
            topic: topic.to_owned(),
            partition: None,
            key: original.key,
            value: original.value,
            headers: original.headers,
            timestamp: Some(original.timestamp).filter(|timestamp| *timestamp >= 0),
        };

        if attempt.connector.sink.adds_context_headers {
            let exception = failure.error.java_class();
            let message = attempt.connector.secrets.scrub(failure.error.message());
            for (name, value) in [
                ("topic", original.topic),
                ("partition", original.partition.to_string()),
                ("offset", original.offset.to_string()),
                ("connector.name", attempt.task.id.connector.clone()),
                ("task.id", attempt.task.id.task.to_string()),
                ("stage", failure.stage.to_owned()),
                ("class.name", failure.class.to_owned()),
                ("exception.class.name", exception.to_owned()),
                ("exception.message", message.clone()),
                ("exception.stacktrace", format!("{exception}: {message}\n")),
            ] {
                record = record.with_header(&format!("__connect.errors.{name}"), value);
            }
        }

        self.send(attempt, "dead-letter queue", record).await
    }

    /// Produces a record to a reporter topic, with the header names of Confluent's Connect
    /// Reporter.
    pub(super) async fn send_report(
        &mut self,
        attempt: &Attempt<'_>,
        consumed: &ConsumedRecord<'_>,
        report: &ReporterRecord,
    ) -> Result<()> {
        let topic = &report.topic;
        if self.reporter_topics.insert(topic.name.clone()) {
            let replicas = topic.replication_factor.unwrap_or(DEFAULT_REPLICAS);
            create_topic(attempt, &topic.name, topic.partitions, |brokers| replicas.min(brokers))
                .await?;
        }

        let mut record = Record {
            topic: topic.name.clone(),
            key: consumed.key().map(Vec::from),
            value: Some(report.value.to_vec()),
            ..Record::default()
        }
        .with_header("input_record_offset", consumed.offset().to_string())
        .with_header("input_record_timestamp", consumed.timestamp().to_string())
        .with_header("input_record_partition", consumed.partition.to_string())
        .with_header("input_record_topic", consumed.topic);
        for (name, value) in &report.headers {
            record = record.with_header(name, value.as_str());
        }

        if topic.is_for_errors {
            record.value = Some(
                attempt.connector.secrets.scrub(&String::from_utf8_lossy(&report.value)).into(),
            );
            let payload = consumed.value().filter(|value| value.len() <= MAX_PAYLOAD_BYTES);
            record
                .headers
                .extend(payload.map(|value| ("payload".to_owned(), Some(value.to_vec()))));
        }

        self.send(attempt, "reporter topic", record).await
    }

    async fn send(&mut self, attempt: &Attempt<'_>, kind: &str, record: Record) -> Result<()> {
        let producer = match &mut self.producer {
            Some(producer) => producer,
            empty => empty.insert(producer(attempt)?),
        };
        let topic = format!("{kind} {}", record.topic);
        let delivery =
            producer.enqueue(record).await.map_err(|error| write_error(&topic, error))?;
        self.unacknowledged.push((topic, delivery));
        Ok(())
    }

    /// Waits until Kafka has acknowledged all records that the sink task produced. A failed write
    /// fails the task, so that the record is not lost.
    pub(super) async fn flush(&mut self) -> Result<()> {
        for (topic, delivery) in std::mem::take(&mut self.unacknowledged) {
            delivery.await.map_err(|error| write_error(&topic, error))?;
        }
        Ok(())
    }
}

fn producer(attempt: &Attempt<'_>) -> Result<SharedProducer> {
    let worker = &attempt.task.worker;
    let mut settings =
        ClientSettings::new(&worker.base, &worker.config, attempt.connector, "producer")?;
    settings.set_default("client.id", format!("connector-dlq-producer-{}", attempt.task.id));
    settings
        .base
        .producer()
        .thread(&worker.task_thread)
        .set_all(&settings.overrides)
        .build()
        .map_err(connect_error)
}

/// Creates a topic unless it exists. `replicas` maps the number of brokers to the replication
/// factor.
async fn create_topic(
    attempt: &Attempt<'_>,
    name: &str,
    partitions: i32,
    replicas: impl FnOnce(i16) -> i16,
) -> Result<()> {
    let admin = attempt.task.worker.connector_admin(attempt.connector)?;
    let brokers = admin.run(async |admin| admin.count_brokers_for_replicas().await).await;
    let brokers = brokers.flatten().map_err(connect_error)?;
    let replication_factor = Some(replicas(i16::try_from(brokers).unwrap_or(i16::MAX).max(1)));
    ensure_topic(
        &admin,
        NewTopic { partitions: Some(partitions), replication_factor, ..NewTopic::new(name) },
    )
    .await
}

fn write_error(topic: &str, error: headwater_client::Error) -> ConnectError {
    connect_error(error).context(format_args!("Cannot write to the {topic}"))
}
