//! A single mock broker with in-memory records, offsets and one-member groups. Tests can limit its
//! API versions and inject errors.

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::future::Future;
use std::rc::Rc;
use std::time::Duration;

use headwater_base::{ErrorCode, Offset, Uuid};
use headwater_client::{Request, messages};
use headwater_protocol::header::{ParsedHeader, read_request_header, write_response_header};
use headwater_protocol::{ApiKey, Message, Reader, Records, Writer};
use headwater_records::{BatchView, patch};
use headwater_runtime::sim::{Sim, SimConfig};
use headwater_runtime::{ListenOptions, Listener, Runtime, Stream};

use crate::coordinator::TransactionCoordinator;
use messages::api_versions_response::{ApiVersion, ApiVersionsResponse};
use messages::fetch_response as fetch;
use messages::find_coordinator_response::{Coordinator, FindCoordinatorResponse};
use messages::init_producer_id_response::InitProducerIdResponse;
use messages::join_group_response::{JoinGroupResponse, JoinGroupResponseMember};
use messages::list_offsets_response as offsets;
use messages::metadata_response as metadata;
use messages::offset_commit_response as commit;
use messages::offset_fetch_response as committed;
use messages::produce_response as produce;

/// One partition's records.
#[derive(Default)]
pub struct Log {
    /// Each batch with its end offset.
    batches: Vec<(i64, Vec<u8>)>,
    pub end: i64,
}

/// A topic of the mock broker.
pub struct Topic {
    pub id: Uuid,
    pub partitions: Vec<Log>,
}

/// The mock broker's state of a consumer group, which has at most one member.
#[derive(Default)]
pub struct Group {
    pub generation: i32,
    pub member: Option<String>,
    /// The member's metadata for its first protocol.
    pub metadata: Vec<u8>,
}

/// The broker's state and request history.
#[derive(Default)]
pub struct State {
    port: u16,
    host: String,
    pub topics: BTreeMap<String, Topic>,
    /// Committed offsets by group, topic and partition.
    pub committed: BTreeMap<(String, String, i32), i64>,
    pub groups: BTreeMap<String, Group>,
    pub coordinator: TransactionCoordinator,
    /// Overrides of the highest version per API; −1 disables the API.
    pub highest: BTreeMap<i16, i16>,
    /// Error codes to inject into the next responses of each API.
    pub refusals: BTreeMap<i16, VecDeque<ErrorCode>>,
    /// The API key and version of every request that the mock broker has received.
    pub asked: Vec<(ApiKey, i16)>,
    /// The partition count of auto-created topics; `None` disables auto-creation.
    pub creates: Option<usize>,
}

pub type Shared = Rc<RefCell<State>>;

/// The supported APIs and their highest versions. Versions that replace topic names with ids are
/// excluded.
const APIS: &[(ApiKey, i16)] = &[
    (ApiKey::Produce, 12),
    (ApiKey::Fetch, 12),
    (ApiKey::ListOffsets, 10),
    (ApiKey::Metadata, 13),
    (ApiKey::OffsetCommit, 9),
    (ApiKey::OffsetFetch, 9),
    (ApiKey::FindCoordinator, 5),
    (ApiKey::JoinGroup, 9),
    (ApiKey::Heartbeat, 4),
    (ApiKey::LeaveGroup, 5),
    (ApiKey::SyncGroup, 5),
    (ApiKey::ApiVersions, 4),
    (ApiKey::InitProducerId, 5),
    (ApiKey::AddPartitionsToTxn, 5),
    (ApiKey::AddOffsetsToTxn, 4),
    (ApiKey::EndTxn, 5),
    (ApiKey::TxnOffsetCommit, 5),
];

impl State {
    /// Makes a topic.
    pub fn create(&mut self, name: &str, partitions: usize) {
        let id = Uuid(self.topics.len() as u128 + 1);
        let partitions = (0..partitions).map(|_| Log::default()).collect();
        self.topics.insert(name.to_owned(), Topic { id, partitions });
    }

    /// Gives a topic more partitions.
    pub fn grow(&mut self, name: &str, partitions: usize) {
        let topic = self.topics.get_mut(name).expect("a topic");
        topic.partitions.resize_with(partitions, Log::default);
    }

    /// The number of requests received for an API.
    pub fn count(&self, key: ApiKey) -> usize {
        self.asked.iter().filter(|(asked, _)| *asked == key).count()
    }

    /// Injects an error code into the next response of this API.
    pub fn refuse(&mut self, key: ApiKey, code: ErrorCode) {
        self.refusals.entry(key.code()).or_default().push_back(code);
    }

    fn refusal(&mut self, key: ApiKey) -> i16 {
        let code = self.refusals.get_mut(&key.code()).and_then(VecDeque::pop_front);
        code.map_or(0, ErrorCode::code)
    }

    fn log(&mut self, topic: &str, index: i32) -> Option<&mut Log> {
        self.topics.get_mut(topic)?.partitions.get_mut(usize::try_from(index).ok()?)
    }

    fn versions(&mut self) -> ApiVersionsResponse {
        let row = |(key, most): &(ApiKey, i16)| {
            let max_version = self.highest.get(&key.code()).copied().unwrap_or(*most);
            (max_version >= 0).then(|| ApiVersion {
                api_key: key.code(),
                min_version: 0,
                max_version,
            })
        };
        let api_keys = APIS.iter().filter_map(row).collect();
        let (finalized_features_epoch, finalized_features) = self.coordinator.features();
        ApiVersionsResponse {
            error_code: self.refusal(ApiKey::ApiVersions),
            api_keys,
            finalized_features_epoch,
            finalized_features,
            ..Default::default()
        }
    }

    fn metadata(
        &mut self,
        request: messages::metadata_request::MetadataRequest,
    ) -> metadata::MetadataResponse {
        let names: Vec<String> = match request.topics {
            None => self.topics.keys().cloned().collect(),
            Some(topics) => topics.into_iter().filter_map(|topic| topic.name).collect(),
        };

        let broker = metadata::MetadataResponseBroker {
            node_id: 1,
            host: self.host.clone(),
            port: i32::from(self.port),
            rack: None,
        };
        let topics = names.into_iter().map(|name| {
            if let (Some(count), false) = (self.creates, self.topics.contains_key(&name)) {
                self.create(&name, count);
            }
            let topic = self.topics.get(&name);
            let partition = |partition_index: usize| metadata::MetadataResponsePartition {
                partition_index: partition_index as i32,
                leader_id: 1,
                leader_epoch: 0,
                replica_nodes: vec![1],
                isr_nodes: vec![1],
                ..Default::default()
            };
            metadata::MetadataResponseTopic {
                error_code: if topic.is_some() {
                    0
                } else {
                    ErrorCode::UnknownTopicOrPartition.code()
                },
                name: Some(name),
                topic_id: topic.map_or(Uuid::ZERO, |topic| topic.id),
                partitions: (0..topic.map_or(0, |topic| topic.partitions.len()))
                    .map(partition)
                    .collect(),
                ..Default::default()
            }
        });
        let topics = topics.collect();

        let error_code = self.refusal(ApiKey::Metadata);
        if error_code != 0 {
            return metadata::MetadataResponse {
                error_code,
                controller_id: -1,
                ..Default::default()
            };
        }

        metadata::MetadataResponse {
            brokers: vec![broker],
            controller_id: 1,
            topics,
            ..Default::default()
        }
    }

    fn produce(
        &mut self,
        version: i16,
        request: messages::produce_request::ProduceRequest,
    ) -> produce::ProduceResponse {
        let mut responses = Vec::new();
        for topic in request.topic_data {
            let mut partition_responses = Vec::new();
            for it in topic.partition_data {
                let Records::Bytes(mut bytes) = it.records else { panic!("records in memory") };
                let mut error_code = self.refusal(ApiKey::Produce);
                if request.transactional_id.is_some() && error_code == 0 {
                    let epoch =
                        BatchView::parse(&bytes).expect("one batch").header().producer_epoch.0;
                    error_code = self.coordinator.written(version, epoch).code();
                }

                let log = self.log(&topic.name, it.index).expect("a partition that was told of");
                let base_offset = log.end;
                patch::set_base_offset(&mut bytes, Offset(base_offset));
                if error_code == 0 {
                    log.end = BatchView::parse(&bytes).expect("one batch").next_offset().0;
                    log.batches.push((log.end, bytes));
                }

                partition_responses.push(produce::PartitionProduceResponse {
                    index: it.index,
                    error_code,
                    base_offset,
                    log_append_time_ms: -1,
                    ..Default::default()
                });
            }
            responses.push(produce::TopicProduceResponse {
                name: topic.name,
                partition_responses,
                ..Default::default()
            });
        }

        produce::ProduceResponse { responses, ..Default::default() }
    }

    fn fetch(&mut self, request: &messages::fetch_request::FetchRequest) -> fetch::FetchResponse {
        let error_code = self.refusal(ApiKey::Fetch);
        let mut responses = Vec::new();
        for topic in request.topics.iter().filter(|_| error_code == 0) {
            let partition = |it: &messages::fetch_request::FetchPartition| {
                let log =
                    self.log(&topic.topic, it.partition).expect("a partition that was told of");
                let wanted = log.batches.iter().filter(|(end, _)| *end > it.fetch_offset);
                fetch::PartitionData {
                    partition_index: it.partition,
                    high_watermark: log.end,
                    last_stable_offset: log.end,
                    preferred_read_replica: -1,
                    records: Records::Bytes(wanted.flat_map(|(_, bytes)| bytes).copied().collect()),
                    ..Default::default()
                }
            };
            responses.push(fetch::FetchableTopicResponse {
                topic: topic.topic.clone(),
                partitions: topic.partitions.iter().map(partition).collect(),
                ..Default::default()
            });
        }
        fetch::FetchResponse { error_code, responses, ..Default::default() }
    }

    fn offsets(
        &mut self,
        request: messages::list_offsets_request::ListOffsetsRequest,
    ) -> offsets::ListOffsetsResponse {
        let topic = |topic: messages::list_offsets_request::ListOffsetsTopic| {
            let partition = |it: &messages::list_offsets_request::ListOffsetsPartition| {
                let end = self.log(&topic.name, it.partition_index).map(|log| log.end);
                offsets::ListOffsetsPartitionResponse {
                    partition_index: it.partition_index,
                    error_code: if end.is_some() {
                        0
                    } else {
                        ErrorCode::UnknownTopicOrPartition.code()
                    },
                    timestamp: -1,
                    offset: if it.timestamp == -2 { 0 } else { end.unwrap_or(-1) },
                    leader_epoch: 0,
                }
            };
            let partitions = topic.partitions.iter().map(partition).collect();
            offsets::ListOffsetsTopicResponse { name: topic.name, partitions }
        };
        let topics = request.topics.into_iter().map(topic).collect();
        offsets::ListOffsetsResponse { topics, ..Default::default() }
    }

    fn coordinator(
        &self,
        version: i16,
        request: messages::find_coordinator_request::FindCoordinatorRequest,
    ) -> FindCoordinatorResponse {
        let host = self.host.clone();
        let port = i32::from(self.port);
        if version < 4 {
            return FindCoordinatorResponse { node_id: 1, host, port, ..Default::default() };
        }
        let found =
            |key| Coordinator { key, node_id: 1, host: host.clone(), port, ..Default::default() };
        let coordinators = request.coordinator_keys.into_iter().map(found).collect();
        FindCoordinatorResponse { coordinators, ..Default::default() }
    }

    fn join(
        &mut self,
        request: messages::join_group_request::JoinGroupRequest,
    ) -> JoinGroupResponse {
        let error_code = self.refusal(ApiKey::JoinGroup);
        let group = self.groups.entry(request.group_id).or_default();
        let Some(protocol) = request.protocols.into_iter().next().filter(|_| error_code == 0)
        else {
            return JoinGroupResponse { error_code, generation_id: -1, ..Default::default() };
        };
        group.generation += 1;
        let member_id = format!("member-{}", group.generation);
        group.member = Some(member_id.clone());
        group.metadata.clone_from(&protocol.metadata);
        let member = JoinGroupResponseMember {
            member_id: member_id.clone(),
            group_instance_id: None,
            metadata: protocol.metadata,
        };
        JoinGroupResponse {
            generation_id: group.generation,
            protocol_type: Some("consumer".to_owned()),
            protocol_name: Some(protocol.name),
            leader: member_id.clone(),
            member_id,
            members: vec![member],
            ..Default::default()
        }
    }

    /// Validates a member id and generation, and returns the classic protocol's error code.
    fn known(&self, group: &str, member: &str, generation: i32) -> i16 {
        let group = self.groups.get(group);
        let code = match group.and_then(|group| Some((group.generation, group.member.as_deref()?)))
        {
            // An empty group accepts commits from non-members.
            None if member.is_empty() && generation < 0 => ErrorCode::None,
            Some((current, id)) if id == member && current == generation => ErrorCode::None,
            Some((_, id)) if id == member => ErrorCode::IllegalGeneration,
            _ => ErrorCode::UnknownMemberId,
        };
        code.code()
    }

    fn commit(
        &mut self,
        request: messages::offset_commit_request::OffsetCommitRequest,
    ) -> commit::OffsetCommitResponse {
        let code = self.known(
            &request.group_id,
            &request.member_id,
            request.generation_id_or_member_epoch,
        );
        let code = Some(self.refusal(ApiKey::OffsetCommit))
            .filter(|refused| *refused != 0)
            .unwrap_or(code);

        let mut topics = Vec::new();
        for topic in request.topics {
            let mut partitions = Vec::new();
            for it in topic.partitions {
                if code == 0 {
                    let key = (request.group_id.clone(), topic.name.clone(), it.partition_index);
                    self.committed.insert(key, it.committed_offset);
                }
                partitions.push(commit::OffsetCommitResponsePartition {
                    partition_index: it.partition_index,
                    error_code: code,
                });
            }
            topics.push(commit::OffsetCommitResponseTopic {
                name: topic.name,
                partitions,
                ..Default::default()
            });
        }

        commit::OffsetCommitResponse { topics, ..Default::default() }
    }

    fn committed(
        &mut self,
        version: i16,
        request: messages::offset_fetch_request::OffsetFetchRequest,
    ) -> committed::OffsetFetchResponse {
        let offset = |group: &str, name: &str, index: &i32| {
            self.committed.get(&(group.to_owned(), name.to_owned(), *index)).copied().unwrap_or(-1)
        };

        if version < 8 {
            let topics = request.topics.iter().flatten().map(|topic| {
                let partition = |index: &i32| committed::OffsetFetchResponsePartition {
                    partition_index: *index,
                    committed_offset: offset(&request.group_id, &topic.name, index),
                    committed_leader_epoch: -1,
                    ..Default::default()
                };
                let partitions = topic.partition_indexes.iter().map(partition).collect();
                committed::OffsetFetchResponseTopic { name: topic.name.clone(), partitions }
            });
            return committed::OffsetFetchResponse {
                topics: topics.collect(),
                ..Default::default()
            };
        }

        let group = |group: messages::offset_fetch_request::OffsetFetchRequestGroup| {
            let topics = group.topics.iter().flatten().map(|topic| {
                let partition = |index: &i32| committed::OffsetFetchResponsePartitions {
                    partition_index: *index,
                    committed_offset: offset(&group.group_id, &topic.name, index),
                    committed_leader_epoch: -1,
                    ..Default::default()
                };
                let partitions = topic.partition_indexes.iter().map(partition).collect();
                committed::OffsetFetchResponseTopics {
                    name: topic.name.clone(),
                    partitions,
                    ..Default::default()
                }
            });
            let topics = topics.collect();
            committed::OffsetFetchResponseGroup {
                group_id: group.group_id,
                topics,
                ..Default::default()
            }
        };

        let groups = request.groups.into_iter().map(group).collect();
        committed::OffsetFetchResponse { groups, ..Default::default() }
    }
}

/// Handles a request and writes its response, if it needs one.
fn answer(
    state: &mut State,
    key: ApiKey,
    version: i16,
    reader: &mut Reader<'_>,
    writer: &mut Writer,
) -> bool {
    fn reply<R: Request>(
        version: i16,
        (reader, writer): (&mut Reader<'_>, &mut Writer),
        make: impl FnOnce(R) -> R::Response,
    ) {
        let request = R::decode_message(reader, version).expect("a request that can be read");
        make(request).encode_message(writer, version).expect("an answer that fits the version");
    }

    let both = (reader, writer);
    let refusal = |state: &mut State| state.refusal(key);
    match key {
        ApiKey::ApiVersions => {
            reply(version, both, |_: messages::api_versions_request::ApiVersionsRequest| {
                state.versions()
            });
        }
        ApiKey::Metadata => reply(version, both, |request| state.metadata(request)),
        ApiKey::Produce => {
            let request =
                messages::produce_request::ProduceRequest::decode_message(both.0, version);
            let request = request.expect("a request that can be read");
            let answered = request.acks != 0;
            state.produce(version, request).encode_message(both.1, version).expect("an answer");
            return answered;
        }
        ApiKey::Fetch => reply(version, both, |request| state.fetch(&request)),
        ApiKey::ListOffsets => reply(version, both, |request| state.offsets(request)),
        ApiKey::FindCoordinator => {
            reply(version, both, |request| state.coordinator(version, request))
        }
        ApiKey::JoinGroup => reply(version, both, |request| state.join(request)),
        ApiKey::OffsetCommit => reply(version, both, |request| state.commit(request)),
        ApiKey::OffsetFetch => reply(version, both, |request| state.committed(version, request)),
        ApiKey::SyncGroup => {
            reply(version, both, |mut request: messages::sync_group_request::SyncGroupRequest| {
                messages::sync_group_response::SyncGroupResponse {
                    error_code: refusal(state),
                    protocol_type: request.protocol_type,
                    protocol_name: request.protocol_name,
                    assignment: request
                        .assignments
                        .pop()
                        .map(|it| it.assignment)
                        .unwrap_or_default(),
                    ..Default::default()
                }
            })
        }
        ApiKey::Heartbeat => {
            reply(version, both, |request: messages::heartbeat_request::HeartbeatRequest| {
                let code =
                    state.known(&request.group_id, &request.member_id, request.generation_id);
                let refused = Some(refusal(state)).filter(|code| *code != 0);
                let error_code = refused.unwrap_or(code);
                messages::heartbeat_response::HeartbeatResponse { error_code, ..Default::default() }
            })
        }
        ApiKey::LeaveGroup => {
            reply(version, both, |request: messages::leave_group_request::LeaveGroupRequest| {
                state.groups.entry(request.group_id).or_default().member = None;
                messages::leave_group_response::LeaveGroupResponse::default()
            })
        }
        ApiKey::InitProducerId => {
            reply(version, both, |request| match refusal(state) {
                0 => state.coordinator.initialize(&request),
                error_code => InitProducerIdResponse { error_code, ..Default::default() },
            });
        }
        ApiKey::AddPartitionsToTxn => {
            reply(version, both, |it| state.coordinator.add_partitions(it))
        }
        ApiKey::AddOffsetsToTxn => {
            reply(
                version,
                both,
                |it: messages::add_offsets_to_txn_request::AddOffsetsToTxnRequest| {
                    state.coordinator.add_offsets(it.producer_epoch)
                },
            );
        }
        ApiKey::TxnOffsetCommit => {
            reply(version, both, |it| state.coordinator.commit_offsets(version, it))
        }
        ApiKey::EndTxn => reply(version, both, |it| state.coordinator.end(version, &it)),
        other => panic!("{other:?} is not offered"),
    }
    true
}

/// The delay before each Fetch response.
const REST: Duration = Duration::from_millis(20);

async fn serve_connection(runtime: Runtime, stream: Stream, state: Shared) {
    let mut length = [0; 4];
    while stream.read_exact(&mut length).await.is_ok() {
        let mut frame = vec![0; u32::from_be_bytes(length) as usize];
        if stream.read_exact(&mut frame).await.is_err() {
            return;
        }

        let mut reader = Reader::new(&frame);
        let Ok(ParsedHeader::Known { key, header }) = read_request_header(&mut reader) else {
            return;
        };

        let mut version = header.request_api_version;
        let highest = state.borrow().highest.get(&key.code()).copied();
        if key == ApiKey::ApiVersions && highest.is_some_and(|highest| highest < version) {
            // Reject the unsupported ApiVersions request with a version 0 response, from which any
            // client can read the supported versions.
            version = 0;
            state.borrow_mut().refuse(key, ErrorCode::UnsupportedVersion);
        }

        if key == ApiKey::Fetch {
            runtime.sleep(REST).await;
        }

        let mut writer = Writer::new();
        let at = writer.begin_frame();
        write_response_header(&mut writer, key, version, header.correlation_id).expect("a header");

        state.borrow_mut().asked.push((key, version));
        if answer(&mut state.borrow_mut(), key, version, &mut reader, &mut writer) {
            writer.end_frame(at);
            if stream.write_all(&writer.into_bytes()).await.is_err() {
                return;
            }
        }
    }
}

/// Serves until the runtime ends.
pub async fn serve(runtime: Runtime, listener: Listener, state: Shared) {
    let address = listener.local_addr();
    (state.borrow_mut().host, state.borrow_mut().port) = (address.ip().to_string(), address.port());
    while let Ok(incoming) = listener.accept().await {
        let stream = incoming.open(&runtime).expect("a stream");
        runtime.spawn_detached("mock", serve_connection(runtime.clone(), stream, state.clone()));
    }
}

/// A mock broker and a simulated host for its clients, in virtual time.
pub struct World {
    /// The runtime of the clients' host.
    pub runtime: Runtime,
    /// The mock broker's address, for the test clients' `bootstrap.servers`.
    pub bootstrap: String,
    pub broker: Shared,
}

/// Runs a scenario and returns the number of simulation events: task polls, timers and network
/// deliveries.
pub fn play<F: Future<Output = ()> + 'static>(scenario: impl FnOnce(World) -> F + 'static) -> u64 {
    let config = SimConfig { time_limit: Duration::from_secs(36_000), ..SimConfig::default() };
    let sim = Sim::with_config(7, config);
    let (node, clients) = (sim.add_node("broker", 1), sim.add_node("clients", 1));
    let address = sim.address(node, 9092);
    let broker = Shared::default();
    let state = broker.clone();
    sim.start(node, |runtime| async move {
        let listener =
            runtime.listen(address, ListenOptions::default()).await.expect("the port is free");
        serve(runtime, listener, state).await;
    });
    let runtime = sim.start(clients, |_| async {});
    let world = World { runtime: runtime.clone(), bootstrap: address.to_string(), broker };
    sim.run_until(async move {
        runtime.spawn_local("scenario", scenario(world)).await.expect("it ends");
    });
    sim.trace_events()
}
