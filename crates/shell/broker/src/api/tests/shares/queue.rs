//! Test fixtures: a topic with a share group, and consumers that send share group requests
//! directly.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::{ErrorCode, Offset, ProducerEpoch, ProducerId, Uuid};
use headwater_metadata::ResourceType;
use headwater_protocol::Records;
use headwater_protocol::messages::alter_share_group_offsets_request as alter;
use headwater_protocol::messages::describe_share_group_offsets_request as offsets;
use headwater_protocol::messages::end_txn_request::EndTxnRequest;
use headwater_protocol::messages::find_coordinator_request::FindCoordinatorRequest;
use headwater_protocol::messages::incremental_alter_configs_request as configs;
use headwater_protocol::messages::init_producer_id_request::InitProducerIdRequest;
use headwater_protocol::messages::init_producer_id_response::InitProducerIdResponse;
use headwater_protocol::messages::share_acknowledge_request as acknowledge;
use headwater_protocol::messages::share_fetch_request::{FetchTopic, ShareFetchRequest};
use headwater_protocol::messages::share_fetch_response::PartitionData;
use headwater_records::{BatchBuilder, BatchOptions, Header, Record, Scratch, batches};
use headwater_share::AcknowledgeType;
use headwater_storage::partition::Copied;

use crate::api::Scope;
use crate::api::tests::creation;
use crate::api::tests::node::Client;
use crate::api::tests::requests::{message, production};
use crate::authorizer::Authorizer;
use crate::broker::Broker;

pub(super) const TOPIC: &str = "jobs";
pub(super) const GROUP: &str = "workers";

pub(super) struct Queue {
    pub(super) broker: Arc<Broker>,
    pub(super) admin: Client,
    pub(super) topic_id: Uuid,
}

impl Queue {
    /// An empty topic, and a group with these settings that starts at offset 0.
    pub(super) async fn new(broker: Arc<Broker>, settings: &[(&str, &str)]) -> Self {
        let admin = Client::new(&broker, Scope::Broker, Authorizer::AllowAll);
        let topic_id = admin.ask(7, &creation(TOPIC)).await.topics[0].topic_id;
        let find = FindCoordinatorRequest {
            coordinator_keys: vec![GROUP.to_owned()],
            ..Default::default()
        };
        admin.ask(4, &find).await;
        let queue = Self { broker, admin, topic_id };
        queue.configure(ResourceType::GROUP, GROUP, settings).await;
        queue.reset(0).await;
        queue
    }

    pub(super) async fn configure(
        &self,
        kind: ResourceType,
        name: &str,
        settings: &[(&str, &str)],
    ) {
        assert_eq!(self.try_configure(kind, name, settings).await, ErrorCode::None, "{settings:?}");
    }

    pub(super) async fn try_configure(
        &self,
        kind: ResourceType,
        name: &str,
        settings: &[(&str, &str)],
    ) -> ErrorCode {
        let set = |(name, value): &(&str, &str)| {
            message!(configs::AlterableConfig {
                name: (*name).to_owned(),
                value: Some((*value).to_owned())
            })
        };
        let configs = settings.iter().map(set).collect();
        let resources = vec![configs::AlterConfigsResource {
            resource_type: kind.0,
            resource_name: name.to_owned(),
            configs,
        }];
        let response = self
            .admin
            .ask(1, &message!(configs::IncrementalAlterConfigsRequest { resources }))
            .await;
        ErrorCode::from_code(response.responses[0].error_code)
    }

    pub(super) async fn reset(&self, start_offset: i64) {
        let partitions = vec![alter::AlterShareGroupOffsetsRequestPartition {
            partition_index: 0,
            start_offset,
        }];
        let topics = vec![alter::AlterShareGroupOffsetsRequestTopic {
            topic_name: TOPIC.to_owned(),
            partitions,
        }];
        let request = alter::AlterShareGroupOffsetsRequest { group_id: GROUP.to_owned(), topics };
        let response = self.admin.ask(0, &request).await;
        assert_eq!((response.error_code, response.responses[0].partitions[0].error_code), (0, 0));
    }

    /// The start offset and the lag, as the share coordinator has them.
    pub(super) async fn progress(&self) -> (i64, i64) {
        let topic = offsets::DescribeShareGroupOffsetsRequestTopic {
            topic_name: TOPIC.to_owned(),
            partitions: vec![0],
        };
        let group = offsets::DescribeShareGroupOffsetsRequestGroup {
            group_id: GROUP.to_owned(),
            topics: Some(vec![topic]),
        };
        let response = self
            .admin
            .ask(1, &offsets::DescribeShareGroupOffsetsRequest { groups: vec![group] })
            .await;
        let partition = &response.groups[0].topics[0].partitions[0];
        (partition.start_offset, partition.lag)
    }

    /// Appends one batch with a record for each key.
    pub(super) async fn produce(&self, keys: &[&str], value: &[u8], headers: &[Header<'_>]) {
        let mut builder = BatchBuilder::new(BatchOptions::default());
        keys.iter().for_each(|key| {
            builder.append(
                self.broker.runtime.wall_clock_ms(),
                Some(key.as_bytes()),
                Some(value),
                headers,
            )
        });
        let mut request = production(TOPIC, "");
        request.topic_data[0].partition_data[0].records = Records::Bytes(builder.build());
        assert_eq!(
            self.admin.ask(9, &request).await.responses[0].partition_responses[0].error_code,
            0
        );
    }

    /// Produces one record in a transaction, and then commits or aborts the transaction.
    pub(super) async fn transact(&self, id: &str, committed: bool) {
        self.admin
            .ask(3, &message!(FindCoordinatorRequest { key: id.to_owned(), key_type: 1 }))
            .await;
        let transactional_id = Some(id.to_owned());
        let init =
            message!(InitProducerIdRequest { transactional_id, transaction_timeout_ms: 60_000 });
        let InitProducerIdResponse { producer_id, producer_epoch, .. } =
            self.admin.ask(4, &init).await;

        let mut builder = BatchBuilder::new(BatchOptions {
            producer_id: ProducerId(producer_id),
            producer_epoch: ProducerEpoch(producer_epoch),
            base_sequence: 0,
            transactional: true,
            ..BatchOptions::default()
        });
        builder.append(self.broker.runtime.wall_clock_ms(), None, Some(b"v"), &[]);

        let mut request = production(TOPIC, "");
        request.transactional_id = Some(id.to_owned());
        request.topic_data[0].partition_data[0].records = Records::Bytes(builder.build());
        assert_eq!(
            self.admin.ask(12, &request).await.responses[0].partition_responses[0].error_code,
            0
        );

        let end = EndTxnRequest {
            transactional_id: id.to_owned(),
            producer_id,
            producer_epoch,
            committed,
        };
        assert_eq!(self.admin.ask(5, &end).await.error_code, 0);
        self.sleep(1_000).await;
    }

    /// Reads the records of a topic's partition 0, and converts each with `read`.
    pub(super) fn log<T>(&self, topic: &str, read: impl Fn(Record<'_>) -> T) -> Vec<T> {
        match self.broker.partition(topic, 0).expect("the topic exists").copy_from(
            Offset::ZERO,
            None,
            1 << 24,
        ) {
            Ok(Copied::Batches(bytes)) => records(&bytes, read),
            _ => Vec::new(),
        }
    }

    pub(super) async fn sleep(&self, ms: u64) {
        self.broker.runtime.sleep(Duration::from_millis(ms)).await;
    }

    /// Creates a share group member with its own connection, which closes when the member is
    /// dropped.
    pub(super) fn consumer(&self, member: &'static str) -> Consumer {
        let client = Client::new(&self.broker, Scope::Broker, Authorizer::AllowAll);
        Consumer { client, member, topic_id: self.topic_id, epoch: 0 }
    }
}

pub(super) fn records<T>(bytes: &[u8], read: impl Fn(Record<'_>) -> T) -> Vec<T> {
    let (mut all, mut space) = (Vec::new(), Vec::new());
    for batch in batches(bytes).map(|batch| batch.expect("a whole batch")) {
        batch.verify_crc().expect("a valid batch");
        let records =
            batch.records(&mut Scratch::default(), &mut space, usize::MAX).expect("records");
        all.extend(records.map(|record| read(record.expect("a record"))));
    }
    all
}

pub(super) struct Consumer {
    pub(super) client: Client,
    member: &'static str,
    topic_id: Uuid,
    epoch: i32,
}

impl Consumer {
    fn next_epoch(&mut self) -> i32 {
        self.epoch += 1;
        self.epoch - 1
    }

    pub(super) fn fetch_request(&mut self, max_wait_ms: i32) -> ShareFetchRequest {
        message!(ShareFetchRequest {
            group_id: Some(GROUP.to_owned()),
            member_id: Some(self.member.to_owned()),
            share_session_epoch: self.next_epoch(),
            max_wait_ms,
            min_bytes: 1,
            max_records: 500,
            batch_size: 500,
            topics: vec![FetchTopic {
                topic_id: self.topic_id,
                partitions: vec![Default::default()]
            }],
        })
    }

    pub(super) async fn fetch_data(&mut self, max_wait_ms: i32) -> PartitionData {
        let request = self.fetch_request(max_wait_ms);
        let response = self.client.ask(2, &request).await;
        assert_eq!(response.error_code, 0);
        response.responses.into_iter().flat_map(|topic| topic.partitions).next().unwrap_or_default()
    }

    /// Sends a ShareFetch request, and returns each acquired offset with its delivery count.
    pub(super) async fn fetch(&mut self, max_wait_ms: i32) -> Vec<(i64, i16)> {
        let data = self.fetch_data(max_wait_ms).await;
        assert_eq!(data.error_code, 0);
        let ranges = data.acquired_records.iter();
        ranges
            .flat_map(|it| {
                (it.first_offset..=it.last_offset).map(|offset| (offset, it.delivery_count))
            })
            .collect()
    }

    pub(super) async fn acknowledge(
        &mut self,
        first_offset: i64,
        last_offset: i64,
        kind: AcknowledgeType,
    ) -> ErrorCode {
        let batch = acknowledge::AcknowledgementBatch {
            first_offset,
            last_offset,
            acknowledge_types: vec![kind as i8],
        };
        let partitions = vec![acknowledge::AcknowledgePartition {
            partition_index: 0,
            acknowledgement_batches: vec![batch],
        }];
        let request = message!(acknowledge::ShareAcknowledgeRequest {
            group_id: Some(GROUP.to_owned()),
            member_id: Some(self.member.to_owned()),
            share_session_epoch: self.next_epoch(),
            topics: vec![acknowledge::AcknowledgeTopic { topic_id: self.topic_id, partitions }],
        });
        ErrorCode::from_code(
            self.client.ask(2, &request).await.responses[0].partitions[0].error_code,
        )
    }
}
