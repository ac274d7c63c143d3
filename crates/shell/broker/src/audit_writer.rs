//! Creates the audit topic and appends this node's events with `acks=all`. A batch whose append
//! fails is sent again, so an event can appear twice.

use std::sync::Arc;
use std::time::Duration;

use headwater_audit::{Event, PARTITIONS, TOPIC};
use headwater_base::{ErrorCode, PartitionIndex, TopicIdPartition};
use headwater_records::{BatchBuilder, BatchOptions};

use crate::audit::AuditLog;
use crate::broker::Broker;
use crate::coordinator::InternalTopic;
use crate::inter_broker::{InterBrokerSender, InternalProducer};

/// The pause between writes of buffered events to the audit topic.
const INTERVAL: Duration = Duration::from_millis(250);
/// How long appends to the audit topic must keep failing before a warning is logged, and the
/// interval between warnings. Shorter failures are normal during a failover.
const WARNING_INTERVAL: Duration = Duration::from_secs(60);
/// How long a shutdown waits for the last appends.
const STOP_TIMEOUT: Duration = Duration::from_secs(1);

const TOPIC_SETTINGS: [(&str, &str); 4] = [
    ("cleanup.policy", "delete"),
    // Keep audit events for up to 90 days.
    ("retention.ms", "7776000000"),
    ("retention.bytes", "1073741824"),
    ("segment.bytes", "67108864"),
];

struct Writer<'a> {
    broker: &'a Broker,
    log: &'a AuditLog,
    sender: InterBrokerSender,
}

pub(crate) async fn run(broker: Arc<Broker>) {
    let Some(writer) = Writer::new(&broker) else { return };
    let runtime = &broker.runtime;
    let mut warning_due = None;
    loop {
        writer.log.buffer().advance(writer.log.now_ms());
        match writer.write_queued().await {
            Ok(()) => warning_due = None,
            Err(error)
                if runtime.now()
                    >= *warning_due.get_or_insert(runtime.now() + WARNING_INTERVAL) =>
            {
                let queued = writer.log.buffer().totals().queued;
                tracing::warn!(code = error.name(), queued, "cannot write to {TOPIC}; retrying");
                warning_due = None;
            }
            Err(_) => {}
        }
        runtime.sleep(INTERVAL).await;
        if writer.log.buffer().is_idle() {
            writer.log.recorded.notified().await;
        }
    }
}

/// Waits briefly for [`run`] to write the queued audit events, while the partitions still accept
/// appends.
pub(crate) async fn flush(broker: &Broker) {
    let Some(log) = &broker.audit else { return };
    log.buffer().advance(u64::MAX);
    let deadline = broker.runtime.now() + STOP_TIMEOUT;
    while log.buffer().totals().queued > 0 && broker.runtime.now() < deadline {
        broker.runtime.sleep(INTERVAL / 10).await;
    }
}

/// Moves the remaining events to the node's log, after [`run`] has been aborted.
pub(crate) fn log_unwritten(broker: &Broker) {
    for event in broker.audit.iter().flat_map(|log| log.buffer().drain()) {
        tracing::info!(
            event = event.to_json(),
            "an audit event was not written before the shutdown"
        );
    }
}

impl<'a> Writer<'a> {
    fn new(broker: &'a Broker) -> Option<Self> {
        let security = broker.links.brokers.clone();
        let sender =
            InterBrokerSender::new(broker.runtime.clone(), broker.config.file(), security, "audit");
        Some(Self { broker, log: broker.audit.as_ref()?, sender })
    }

    /// Writes a batch of each partition in turn, so that a busy or failed one does not hold up the
    /// others.
    async fn write_queued(&self) -> Result<(), ErrorCode> {
        self.create_topic().await?;
        let mut outcome = Ok(());
        while outcome.is_ok() && self.log.buffer().totals().queued > 0 {
            for partition in 0..PARTITIONS {
                let events = self.log.buffer().batch(partition);
                if !events.is_empty() {
                    let appended = self.append(partition, &events).await;
                    outcome = outcome.and(
                        appended.map(|()| self.log.buffer().acknowledge(partition, events.len())),
                    );
                }
            }
            self.log.buffer().advance(self.log.now_ms());
        }
        outcome
    }

    async fn create_topic(&self) -> Result<(), ErrorCode> {
        let broker = self.broker;
        let image = broker.image();
        if image.topics.by_name(TOPIC).is_some() {
            return Ok(());
        }
        let replication_factor = broker.config.current().offsets_topic().replication_factor;
        // Do not create the audit topic until enough brokers are unfenced for its replication
        // factor; those of a new cluster may still be starting.
        if image.cluster.brokers().filter(|it| !it.fenced).count()
            < usize::from(replication_factor.unsigned_abs())
        {
            return Err(ErrorCode::InvalidReplicationFactor);
        }
        let configs = TOPIC_SETTINGS.map(|(name, value)| (name, value.to_owned())).into();
        let topic = InternalTopic {
            name: TOPIC,
            partitions: PARTITIONS as i32,
            replication_factor,
            configs,
        };
        topic.ensure(&broker.partitions, &broker.quorum, &broker.runtime).await
    }

    async fn append(&self, partition: usize, events: &[Event]) -> Result<(), ErrorCode> {
        let image = self.broker.image();
        let topic = image.topics.by_name(TOPIC).ok_or(ErrorCode::UnknownTopicOrPartition)?;
        // Take the index modulo the actual partition count, because an operator may have created
        // the audit topic with fewer partitions.
        let partition = PartitionIndex((partition % topic.partition_count().max(1)) as i32);
        let mut builder = BatchBuilder::new(BatchOptions::default());
        for event in events {
            builder.append(event.time, None, Some(event.to_json().as_bytes()), &[]);
        }
        let producer = InternalProducer {
            runtime: &self.broker.runtime,
            config: self.broker.config.file(),
            image: &image,
            partitions: &self.broker.partitions,
            sender: &self.sender,
        };
        producer
            .produce(TOPIC, TopicIdPartition { topic_id: topic.id, partition }, builder.build())
            .await
    }
}
