//! Consumes a source connector's signal topic independently of its task, so that the task keeps
//! producing records if the topic is missing or access is denied.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_client::shared::{SharedAdmin, SharedConsumer};
use headwater_client::{ErrorCode, PartitionIndex, TopicPartition};
use headwater_connect_data::Result;
use headwater_connector_api::{Context, Signal, SignalTopic};
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep};
use tracing::Instrument as _;

use super::Attempt;
use super::recreated_topics::{is_copy_of, origins_of};
use crate::clients::{ClientSettings, connect_error};

const POLL_TIMEOUT: Duration = Duration::from_secs(1);
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// How often the topic is checked for more partitions.
const METADATA_INTERVAL: Duration = Duration::from_secs(30);

/// The read position in a signal topic: its topic id and each partition's next offset. Tasks get it
/// as [`Signal::position`] and store it in source offsets.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Position {
    topic_id: String,
    /// The next offset to read in each partition of the signal topic.
    offsets: BTreeMap<i32, i64>,
}

/// Receives signals from the signal topic. Dropping it stops the topic's reader.
pub(super) struct Signals(mpsc::Receiver<Signal>);

impl Signals {
    pub(super) fn start(attempt: &Attempt<'_>, topic: SignalTopic) -> Result<Self> {
        let worker = &attempt.task.worker;
        let settings =
            ClientSettings::for_reader(&worker.base, &worker.config, attempt.connector, "signals")?;
        let consumer = settings
            .base
            .consumer()
            .thread(&worker.task_thread)
            .set_all(&settings.overrides)
            .commit_by_hand();

        let (sender, receiver) = mpsc::channel(1);
        let reader = Reader {
            admin: worker.connector_admin(attempt.connector)?,
            consumer: consumer.build().map_err(connect_error)?,
            context: attempt.task.status.context.clone(),
            position: topic
                .position
                .as_deref()
                .and_then(|text| serde_json::from_str(text).ok())
                .unwrap_or_default(),
            topic,
            sender: sender.clone(),
        };

        let read = async move {
            tokio::select! {
                () = reader.run() => {}
                () = sender.closed() => {}
            }
        };
        tokio::spawn(read.in_current_span());
        Ok(Self(receiver))
    }

    pub(super) fn try_next(&mut self) -> Option<Signal> {
        self.0.try_recv().ok()
    }
}

struct Reader {
    admin: SharedAdmin,
    consumer: SharedConsumer,
    context: Context,
    topic: SignalTopic,
    position: Position,
    sender: mpsc::Sender<Signal>,
}

impl Reader {
    async fn run(mut self) {
        loop {
            let Err(error) = self.read().await else { continue };
            let name = &self.topic.name;
            if error.is(ErrorCode::UnknownTopicOrPartition) {
                self.context.warn(format!(
                    "The signal topic {name} was not found in the worker's cluster. It is read \
                     once it exists."
                ));
            } else if error.is(ErrorCode::GroupAuthorizationFailed) {
                self.context.warn(format!(
                    "The signal topic {name} is not read until the connector has DESCRIBE on the \
                     group {}, whose offsets show which signals Debezium has applied. To apply all \
                     signals in the topic, set signal.kafka.groupId to an empty value.",
                    self.topic.group
                ));
            } else if !error.retriable() {
                self.context.warn(format!("Cannot read the signal topic {name}: {error:#}"));
            }
            sleep(RETRY_INTERVAL).await;
        }
    }

    /// Reads signals and passes them to the task. Returns when the consumer's partition assignment
    /// must be refreshed.
    async fn read(&mut self) -> headwater_client::Result<()> {
        self.assign().await?;

        let started = Instant::now();
        while started.elapsed() < METADATA_INTERVAL {
            let batch = self.consumer.poll_batch(POLL_TIMEOUT).await?;

            // Discard the batch if the signal topic was recreated, so that its offsets are not
            // stored with the old topic id.
            if !batch.is_empty()
                && self.admin.describe_topic(&self.topic.name).await?.id.to_string()
                    != self.position.topic_id
            {
                break;
            }

            for record in Vec::from_iter(batch.records()) {
                self.position.offsets.insert(record.partition, record.offset() + 1);
                if record.key().is_none() {
                    self.context.warn(format!(
                        "A signal without a key was ignored. Its key must be {}.",
                        self.topic.key
                    ));
                }
                if let Some(value) =
                    record.value().filter(|_| record.key() == Some(self.topic.key.as_bytes()))
                {
                    let signal = Signal {
                        value: value.to_vec(),
                        position: serde_json::json!(self.position).to_string(),
                    };
                    // Ignore a send error, which only means that the source task has ended.
                    let _ = self.sender.send(signal).await;
                }
            }
        }

        Ok(())
    }

    /// Where to read a topic whose id is not that of the stored position.
    async fn offsets_in_new_topic(&self) -> headwater_client::Result<BTreeMap<i32, i64>> {
        let name = &self.topic.name;
        if let Ok(earlier_id) = self.position.topic_id.parse() {
            let origins = origins_of(&self.admin, name).await?;
            if is_copy_of(&origins, earlier_id) {
                // New signals can have the offsets after the copied ones.
                let copied = self.position.offsets.iter().map(|(&partition, &offset)| {
                    let end = origins.end_offset(earlier_id, partition);
                    (partition, end.map_or(offset, |end| end.min(offset)))
                });
                return Ok(copied.collect());
            }

            self.context.warn(format!(
                "The signal topic {name} was recreated, or copied with other offsets. Any signals \
                 that were copied into it are applied again."
            ));
        }

        if self.topic.group.is_empty() {
            return Ok(BTreeMap::new());
        }
        let committed = self.admin.last_committed_offsets(&self.topic.group).await?;
        let committed = committed.into_iter().filter(|(partition, _)| partition.topic == *name);
        Ok(committed.map(|(key, it)| (key.partition.0, it.offset)).collect())
    }

    async fn assign(&mut self) -> headwater_client::Result<()> {
        let described = self.admin.describe_topic(&self.topic.name).await?;
        let topic_id = described.id.to_string();
        if self.position.topic_id != topic_id {
            self.position = Position { offsets: self.offsets_in_new_topic().await?, topic_id };
        }

        let partition = |index| TopicPartition {
            topic: described.name.clone(),
            partition: PartitionIndex(index),
        };
        let partitions: Vec<_> = (0..described.partitions.len() as i32).map(partition).collect();
        self.consumer.assign(partitions.clone()).await?;

        for partition in partitions {
            match self.position.offsets.get(&partition.partition.0) {
                Some(offset) => self.consumer.seek(&partition, *offset).await?,
                None => self.consumer.seek_to_beginning(&[partition]).await?,
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use headwater_base::Uuid;
    use headwater_client::Record;
    use headwater_client::admin::{NewTopic, TopicOrigins};
    use headwater_client::shared::SharedProducer;
    use headwater_connector_api::FileAccess;
    use headwater_test_broker::TestBroker;

    use super::*;

    /// The first signal that a task gets after it has stored `offset` of the topic `topic_id`, and
    /// whether it has a warning.
    async fn first_signal(servers: &str, topic_id: Uuid, offset: i64) -> (Vec<u8>, bool) {
        let context = Context::new("shop", 0, FileAccess::within("/nonexistent"));
        let (sender, mut receiver) = mpsc::channel(1);
        let reader = Reader {
            admin: SharedAdmin::builder(servers).build().expect("an admin client"),
            consumer: SharedConsumer::builder(servers)
                .commit_by_hand()
                .build()
                .expect("a consumer"),
            context: context.clone(),
            topic: SignalTopic {
                name: "signals".to_owned(),
                key: "shop".to_owned(),
                position: None,
                group: String::new(),
            },
            position: Position { topic_id: topic_id.to_string(), offsets: [(0, offset)].into() },
            sender,
        };

        tokio::select! {
            () = reader.run() => unreachable!("the reader does not end"),
            signal = receiver.recv() => {
                (signal.expect("a signal").value, !context.report().warnings.is_empty())
            }
        }
    }

    #[tokio::test]
    async fn an_exact_copy_of_the_topic_repeats_and_skips_no_signal() {
        let broker = TestBroker::start().expect("a broker");
        let servers = broker.bootstrap_servers();
        let [origin, other] = [Uuid(7), Uuid(8)];
        let origins = TopicOrigins::default().of_copy(origin, &[2]).to_string();
        let configs = vec![(TopicOrigins::SETTING.to_owned(), Some(origins))];
        let admin = SharedAdmin::builder(servers).build().expect("an admin client");
        admin
            .create_topic(NewTopic { configs, ..NewTopic::new("signals") })
            .await
            .expect("a topic");

        let producer = SharedProducer::builder(servers).build().expect("a producer");
        for value in ["applied", "pending", "after the copy"] {
            let record = Record::new("signals", value).with_key("shop").with_partition(0);
            producer.send(record).await.expect("an acknowledgement");
        }

        assert_eq!(first_signal(servers, origin, 1).await, (b"pending".to_vec(), false));
        assert_eq!(first_signal(servers, origin, 3).await, (b"after the copy".to_vec(), false));
        assert_eq!(first_signal(servers, other, 1).await, (b"applied".to_vec(), true));
    }

    #[test]
    fn the_stored_format_is_read() {
        let position = serde_json::from_str(r#"{"offsets":{"0":5,"2":1},"topic_id":"id"}"#).ok();
        assert_eq!(
            position,
            Some(Position { topic_id: "id".to_owned(), offsets: [(0, 5), (2, 1)].into() })
        );
    }
}
