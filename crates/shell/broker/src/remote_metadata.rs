//! Connects tiered storage to its internal topic, `__remote_log_metadata`.

use std::ops::Range;
use std::sync::Arc;

use headwater_base::config::remote::METADATA_TOPIC;
use headwater_base::{ErrorCode, Offset, TopicIdPartition, Uuid};
use headwater_remote::MetadataTopic;
use headwater_runtime::LocalBoxFuture;
use headwater_runtime::sync::Permits;
use headwater_storage::partition::table::PartitionTable;

use crate::coordinator::InternalTopic;
use crate::inter_broker::{InterBrokerSender, InternalConsumer, InternalProducer, Leader};
use crate::shared_server::SharedServer;

pub(crate) struct RemoteMetadataTopic {
    server: Arc<SharedServer>,
    partitions: Arc<PartitionTable>,
    /// Sends the requests that read the remote log metadata topic. It has its own connections, so
    /// that reads do not wait for the commit of an earlier append.
    reads: InterBrokerSender,
    appends: InterBrokerSender,
    /// Lets one task at a time create the topic.
    creating: Permits,
}

impl RemoteMetadataTopic {
    pub(crate) fn new(server: &Arc<SharedServer>, partitions: &Arc<PartitionTable>) -> Self {
        let sender = |name| {
            InterBrokerSender::new(
                server.runtime.clone(),
                server.config.file(),
                server.links.brokers.clone(),
                name,
            )
        };
        Self {
            server: Arc::clone(server),
            partitions: Arc::clone(partitions),
            reads: sender("remote-metadata-consumer"),
            appends: sender("remote-metadata-producer"),
            creating: Permits::new(1),
        }
    }

    fn find(&self) -> Result<(Uuid, usize), ErrorCode> {
        let image = self.server.image();
        image
            .topics
            .by_name(METADATA_TOPIC)
            .map(|it| (it.id, it.partition_count()))
            .ok_or(ErrorCode::UnknownTopicOrPartition)
    }

    async fn create(&self) -> Result<(), ErrorCode> {
        let _turn = self.creating.try_acquire(1).ok_or(ErrorCode::UnknownTopicOrPartition)?;
        let values = self.server.config.current().remote_metadata_topic();
        let configs = vec![
            ("cleanup.policy", "delete".to_owned()),
            ("retention.ms", values.retention_ms.to_string()),
            ("retention.bytes", "-1".to_owned()),
            ("remote.storage.enable", "false".to_owned()),
            ("unclean.leader.election.enable", "false".to_owned()),
            ("min.insync.replicas", values.min_isr.to_string()),
        ];
        let (partitions, replication_factor) = (values.partitions, values.replication_factor);
        let topic = InternalTopic { name: METADATA_TOPIC, partitions, replication_factor, configs };
        topic.ensure(&self.partitions, &self.server.quorum, &self.server.runtime).await
    }

    fn consumer(&self, id: TopicIdPartition) -> Result<InternalConsumer<'_>, ErrorCode> {
        let leader =
            Leader::find(&self.server.image(), self.server.config.file(), &self.partitions, id)?;
        Ok(InternalConsumer { sender: &self.reads, leader, topic: METADATA_TOPIC, id })
    }
}

impl MetadataTopic for RemoteMetadataTopic {
    fn locate(&self) -> LocalBoxFuture<'_, Result<(Uuid, usize), ErrorCode>> {
        Box::pin(async move {
            if self.find().is_err() {
                self.create().await?;
            }
            self.find()
        })
    }

    fn offsets_from(
        &self,
        partition: TopicIdPartition,
        from: Offset,
    ) -> LocalBoxFuture<'_, Result<Range<Offset>, ErrorCode>> {
        Box::pin(async move { self.consumer(partition)?.offsets_from(from).await })
    }

    fn read(
        &self,
        partition: TopicIdPartition,
        from: Offset,
    ) -> LocalBoxFuture<'_, Result<Vec<u8>, ErrorCode>> {
        Box::pin(async move { self.consumer(partition)?.read(from).await })
    }

    fn append(
        &self,
        partition: TopicIdPartition,
        batch: Vec<u8>,
    ) -> LocalBoxFuture<'_, Result<(), ErrorCode>> {
        Box::pin(async move {
            let producer = InternalProducer {
                runtime: &self.server.runtime,
                config: self.server.config.file(),
                image: &self.server.image(),
                partitions: &self.partitions,
                sender: &self.appends,
            };
            producer.produce(METADATA_TOPIC, partition, batch).await
        })
    }
}
