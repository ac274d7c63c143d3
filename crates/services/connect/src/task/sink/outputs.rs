//! The dead-letter queue of a sink task.

use headwater_client::admin::NewTopic;
use headwater_client::shared::{SharedDelivery, SharedProducer};
use headwater_client::{ConsumedRecord, Record};
use headwater_connect_data::{ConnectError, Result};

use super::Attempt;
use super::pipeline::StageError;
use crate::clients::{ClientSettings, connect_error, ensure_topic};
use crate::config::common::DEAD_LETTER_TOPIC;

const DEFAULT_REPLICAS: usize = 3;

pub(super) struct DeadLetters {
    producer: SharedProducer,
    topic: String,
    unacknowledged: Vec<SharedDelivery>,
}

impl DeadLetters {
    /// Creates the topic; `None` if the connector has no dead-letter queue.
    pub(super) async fn open(attempt: &Attempt<'_>) -> Result<Option<Self>> {
        let (worker, common) = (&attempt.task.worker, &attempt.connector.common);
        let Some(topic) = common.optional_string(DEAD_LETTER_TOPIC) else { return Ok(None) };
        let admin = worker.connector_admin(attempt.connector)?;
        let replicas = match common.optional_long("errors.deadletterqueue.topic.replication.factor") {
            Some(replicas) => replicas as i16,
            None => admin
                .describe_cluster()
                .await
                .map_err(connect_error)?
                .brokers
                .len()
                .clamp(1, DEFAULT_REPLICAS) as i16,
        };
        ensure_topic(
            &admin,
            NewTopic { partitions: Some(1), replication_factor: Some(replicas), ..NewTopic::new(topic) },
        )
        .await?;
        let mut settings = ClientSettings::new(&worker.base, &worker.config, attempt.connector, "producer")?;
        settings.set_default("client.id", format!("connector-dlq-producer-{}", attempt.task.id));
        let builder = settings.base.producer().thread(&worker.task_thread).set_all(&settings.overrides);
        Ok(Some(Self {
            producer: builder.build().map_err(connect_error)?,
            topic: topic.to_owned(),
            unacknowledged: Vec::new(),
        }))
    }

    /// Sends the record as it was consumed.
    pub(super) async fn send(
        &mut self,
        attempt: &Attempt<'_>,
        consumed: &ConsumedRecord<'_>,
        failure: &StageError,
    ) -> Result<()> {
        let original = consumed.to_owned();
        let mut record = Record {
            topic: self.topic.clone(),
            partition: None,
            key: original.key,
            value: original.value,
            headers: original.headers,
            timestamp: Some(original.timestamp).filter(|timestamp| *timestamp >= 0),
        };
        if attempt.connector.common.boolean("errors.deadletterqueue.context.headers.enable") {
            let (exception, message) =
                (failure.error.java_class(), attempt.connector.secrets.scrub(failure.error.message()));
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
        let delivery = self.producer.enqueue(record).await.map_err(|error| self.error(error))?;
        self.unacknowledged.push(delivery);
        Ok(())
    }

    /// Waits for all acknowledgements. A dead letter that cannot be written is an error of the task, so that it is not lost.
    pub(super) async fn flush(&mut self) -> Result<()> {
        for delivery in std::mem::take(&mut self.unacknowledged) {
            delivery.await.map_err(|error| self.error(error))?;
        }
        Ok(())
    }

    fn error(&self, error: headwater_client::Error) -> ConnectError {
        connect_error(error).context(format!("Cannot write to the dead-letter queue {}", self.topic))
    }
}
