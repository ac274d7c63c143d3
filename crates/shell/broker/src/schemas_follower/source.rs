//! Reads partition 0 of the schemas topic from its leader: in this broker's log, or as a consumer on the inter-broker
//! listener of another broker.

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::{ErrorCode, LeaderEpoch, NodeId, Offset};
use headwater_link::{Backoff, Destination, LinkConfig, LinkError};
use headwater_protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use headwater_protocol::messages::list_offsets_request::{
    ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic,
};
use headwater_protocol::{Records, Request};
use headwater_runtime::Runtime;
use headwater_storage::partition::{FetchBound, Partition, ReadRequest};

use crate::broker::Broker;
use crate::inter_broker::RemoteBroker;

const READ_BYTES: i32 = 1 << 20;
/// The timeout for connecting and for each request. Batches with an unknown schema id wait this long for their retriable error.
const TIMEOUT_MS: u64 = 5_000;
/// The last Fetch version with topic names.
const FETCH_VERSION: i16 = 12;
/// From version 5 on, a new leader returns OFFSET_NOT_AVAILABLE until its high watermark is current.
const LIST_OFFSETS_VERSION: i16 = 6;
const LATEST: i64 = -1;
const EARLIEST: i64 = -2;
const CONSUMER_ID: i32 = -1;

pub(super) struct Source {
    runtime: Runtime,
    link: Rc<LinkConfig>,
    topic: String,
    leader: Leader,
}

enum Leader {
    Unknown,
    Local(Arc<Partition>),
    Remote(Destination),
}

fn check(code: ErrorCode) -> Result<(), String> {
    if code == ErrorCode::None { Ok(()) } else { Err(code.name().to_owned()) }
}

impl Source {
    pub(super) fn new(broker: &Broker) -> Self {
        let link = LinkConfig {
            client_id: format!("broker-{}-schema-validation", broker.node_id),
            asks_versions: false,
            max_in_flight: 1,
            request_timeout_ms: TIMEOUT_MS,
            setup_timeout: Backoff::new(TIMEOUT_MS, TIMEOUT_MS),
            max_idle_ms: None,
            max_response_bytes: i32::MAX as usize,
            security: broker.links.brokers.security(),
        };
        Self {
            runtime: broker.runtime.clone(),
            link: Rc::new(link),
            topic: String::new(),
            leader: Leader::Unknown,
        }
    }

    /// Keeps the connection if the leader is the same as before.
    pub(super) fn move_to(&mut self, broker: &Broker, topic: &str, leader: NodeId) -> Result<(), String> {
        topic.clone_into(&mut self.topic);
        if leader == broker.node_id {
            self.leader = Leader::Local(broker.partition(topic, 0).map_err(ErrorCode::name)?);
            return Ok(());
        }
        let neighbor =
            RemoteBroker::find(&broker.image(), leader, &broker.config.file().listeners.inter_broker);
        let address = neighbor.ok_or("it has no leader")?.address;
        if !matches!(&self.leader, Leader::Remote(known) if *known.address() == address) {
            self.leader = Leader::Remote(Destination::new(address));
        }
        Ok(())
    }

    pub(super) async fn start_offset(&mut self) -> Result<Offset, String> {
        let Leader::Local(partition) = &self.leader else { return self.list_offset(EARLIEST).await };
        Ok(partition.offsets(LeaderEpoch::NONE).map_err(ErrorCode::name)?.log_start)
    }

    /// The offset after all committed records.
    pub(super) async fn end_offset(&mut self) -> Result<Offset, String> {
        let Leader::Local(partition) = &self.leader else { return self.list_offset(LATEST).await };
        let offsets = partition.offsets(LeaderEpoch::NONE).map_err(ErrorCode::name)?;
        if offsets.high_watermark < offsets.epoch_start {
            return Err(ErrorCode::OffsetNotAvailable.name().to_owned());
        }
        Ok(offsets.high_watermark)
    }

    /// Committed batches, from the one with this offset on. The last one may be cut off.
    pub(super) async fn read(&mut self, from: Offset) -> Result<Vec<u8>, String> {
        if let Leader::Local(partition) = &self.leader {
            let shared = Arc::clone(partition);
            return partition.directory().background.run(move || read_log(&shared, from)).await;
        }
        let partition = FetchPartition {
            fetch_offset: from.0,
            partition_max_bytes: READ_BYTES,
            ..FetchPartition::default()
        };
        let topic =
            FetchTopic { topic: self.topic.clone(), partitions: vec![partition], ..FetchTopic::default() };
        let request = FetchRequest {
            replica_id: CONSUMER_ID,
            max_bytes: READ_BYTES,
            topics: vec![topic],
            ..FetchRequest::default()
        };
        let response = self.send(FETCH_VERSION, request).await?;
        check(ErrorCode::from_code(response.error_code))?;
        let data = response.responses.into_iter().flat_map(|topic| topic.partitions).next();
        let data = data.ok_or("the response has no partition")?;
        check(ErrorCode::from_code(data.error_code))?;
        Ok(if let Records::Bytes(bytes) = data.records { bytes } else { Vec::new() })
    }

    async fn list_offset(&mut self, timestamp: i64) -> Result<Offset, String> {
        let partitions = vec![ListOffsetsPartition { timestamp, ..ListOffsetsPartition::default() }];
        let topics = vec![ListOffsetsTopic { name: self.topic.clone(), partitions }];
        let request = ListOffsetsRequest { replica_id: CONSUMER_ID, topics, ..ListOffsetsRequest::default() };
        let response = self.send(LIST_OFFSETS_VERSION, request).await?;
        let listed = response.topics.iter().flat_map(|topic| &topic.partitions).next();
        let listed = listed.ok_or("the response has no partition")?;
        check(ErrorCode::from_code(listed.error_code)).map(|()| Offset(listed.offset))
    }

    async fn send<R: Request>(&mut self, version: i16, request: R) -> Result<R::Response, String> {
        let Leader::Remote(destination) = &mut self.leader else { return Err("it has no leader".to_owned()) };
        let link = destination.link(&self.runtime, &self.link, Backoff::new(0, 0));
        let link = link.map_err(|_| "its leader is not connected")?;
        let response = async {
            link.ready().await?;
            let answer =
                link.send(version, &request, &[], self.runtime.now() + Duration::from_millis(TIMEOUT_MS))?;
            answer.await.map_err(|_| LinkError::closed())??.decode::<R>()
        };
        response.await.map_err(|error| error.to_string())
    }
}

fn read_log(partition: &Arc<Partition>, from: Offset) -> Result<Vec<u8>, String> {
    let request = ReadRequest {
        from,
        max_bytes: READ_BYTES as u64,
        min_one_batch: true,
        bound: FetchBound::HighWatermark,
        from_follower: false,
        current_leader_epoch: LeaderEpoch::NONE,
        last_fetched_epoch: LeaderEpoch::NONE,
    };
    let read = partition.read(&request, None);
    check(read.error)?;
    let Some(slice) = read.slice else { return Ok(Vec::new()) };
    let mut bytes = vec![0; slice.len as usize];
    slice.file.read_at(&mut bytes, slice.position).map_err(|error| error.to_string())?;
    Ok(bytes)
}
