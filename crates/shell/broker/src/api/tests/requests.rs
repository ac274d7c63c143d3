//! One request for each API that is served, about a topic, a group or the cluster.

use headwater_base::Uuid;
use headwater_metadata::ResourceType;
use headwater_protocol::messages::push_telemetry_request::PushTelemetryRequest;
use headwater_protocol::messages::streams_group_describe_request::StreamsGroupDescribeRequest;
use headwater_protocol::messages::streams_group_heartbeat_request::StreamsGroupHeartbeatRequest;
use headwater_protocol::messages::{
    add_offsets_to_txn_request as add_offsets, add_partitions_to_txn_request as add_partitions,
    allocate_producer_ids_request as producer_ids, alter_client_quotas_request as alter_quotas,
    alter_configs_request as alter_configs, alter_partition_reassignments_request as reassign,
    alter_partition_request as alter_partition, alter_replica_log_dirs_request as move_replicas,
    alter_user_scram_credentials_request as alter_scram, api_versions_request as api_versions,
    assign_replicas_to_dirs_request as assign, broker_heartbeat_request as broker_heartbeat,
    broker_registration_request as registration,
    consumer_group_describe_request as consumer_describe,
    consumer_group_heartbeat_request as consumer_heartbeat,
    controller_registration_request as controller, create_acls_request as create_acls,
    create_partitions_request as create_partitions, create_topics_request as create_topics,
    delete_acls_request as delete_acls, delete_groups_request as delete_groups,
    delete_records_request as delete_records, delete_topics_request as delete_topics,
    describe_acls_request as describe_acls, describe_client_quotas_request as describe_quotas,
    describe_cluster_request as describe_cluster, describe_configs_request as describe_configs,
    describe_groups_request as describe_groups, describe_log_dirs_request as log_dirs,
    describe_producers_request as producers, describe_quorum_request as quorum,
    describe_topic_partitions_request as topic_partitions,
    describe_transactions_request as describe_transactions,
    describe_user_scram_credentials_request as describe_scram, elect_leaders_request as elect,
    end_txn_request as end, envelope_request as envelope, fetch_request as fetch,
    fetch_snapshot_request as fetch_snapshot, find_coordinator_request as coordinator,
    get_telemetry_subscriptions_request as subscribe, heartbeat_request as heartbeat,
    incremental_alter_configs_request as incremental, init_producer_id_request as init,
    join_group_request as join, leave_group_request as leave,
    list_config_resources_request as resources, list_groups_request as list_groups,
    list_offsets_request as list_offsets, list_partition_reassignments_request as reassignments,
    list_transactions_request as list_transactions, metadata_request as metadata,
    offset_commit_request as commit, offset_delete_request as offset_delete,
    offset_fetch_request as offset_fetch, offset_for_leader_epoch_request as epochs,
    produce_request as produce, sasl_authenticate_request as sasl_authenticate,
    sasl_handshake_request as sasl_handshake,
    streams_group_topology_description_update_request as description, sync_group_request as sync,
    txn_offset_commit_request as txn_commit, unregister_broker_request as unregister,
    unregister_controller_request as unregister_controller, update_features_request as features,
    write_txn_markers_request as markers,
};
use headwater_protocol::{ApiKey, Records};
use headwater_records::{BatchBuilder, BatchOptions};

use super::node::Client;
use crate::request::Response;

/// Builds a message with the given fields, and default values for all others.
macro_rules! message {
    ($($name:ident)::+ { $($field:ident $(: $value:expr)?),* $(,)? }) => {
        $($name)::+ { $($field $(: $value)?,)* ..Default::default() }
    };
}
pub(super) use message;

/// The resources that the requests refer to.
#[derive(Clone, Copy)]
pub(super) struct TestResources {
    pub topic: &'static str,
    pub topic_id: Uuid,
    /// The group id, also used as the transactional id.
    pub group: &'static str,
}

/// Builds a record batch that contains one record with this value.
pub(super) fn batch(value: &str) -> Records {
    let mut builder = BatchBuilder::new(BatchOptions::default());
    builder.append(1, None, Some(value.as_bytes()), &[]);
    Records::Bytes(builder.build())
}

/// A Produce request for partition 0 of a topic, with one record.
pub(crate) fn production(topic: &str, value: &str) -> produce::ProduceRequest {
    let partition_data = vec![message!(produce::PartitionProduceData { records: batch(value) })];
    let topic = message!(produce::TopicProduceData { name: topic.to_owned(), partition_data });
    message!(produce::ProduceRequest { acks: -1, timeout_ms: 1_000, topic_data: vec![topic] })
}

/// Sends the sample request of an API and returns the response.
pub(super) async fn ask(
    client: &Client,
    key: ApiKey,
    version: i16,
    named: TestResources,
) -> Response {
    match key {
        ApiKey::JoinGroup
        | ApiKey::Heartbeat
        | ApiKey::LeaveGroup
        | ApiKey::SyncGroup
        | ApiKey::DescribeGroups
        | ApiKey::ListGroups
        | ApiKey::DeleteGroups
        | ApiKey::StreamsGroupHeartbeat
        | ApiKey::StreamsGroupDescribe
        | ApiKey::StreamsGroupTopologyDescriptionUpdate
        | ApiKey::ConsumerGroupHeartbeat
        | ApiKey::ConsumerGroupDescribe
        | ApiKey::FindCoordinator => ask_group(client, key, version, named).await,
        ApiKey::GetTelemetrySubscriptions => {
            client.answer(version, &subscribe::GetTelemetrySubscriptionsRequest::default()).await
        }
        ApiKey::PushTelemetry => client.answer(version, &PushTelemetryRequest::default()).await,
        _ if key.row().name.contains("Share") => {
            super::share_requests::ask(client, key, version, named).await
        }
        ApiKey::OffsetCommit | ApiKey::OffsetFetch | ApiKey::OffsetDelete => {
            ask_offsets(client, key, version, named).await
        }
        ApiKey::Produce
        | ApiKey::Fetch
        | ApiKey::ListOffsets
        | ApiKey::OffsetForLeaderEpoch
        | ApiKey::DeleteRecords
        | ApiKey::DescribeProducers => ask_records(client, key, version, named).await,
        ApiKey::Metadata
        | ApiKey::CreateTopics
        | ApiKey::DeleteTopics
        | ApiKey::CreatePartitions
        | ApiKey::DescribeTopicPartitions
        | ApiKey::DescribeConfigs
        | ApiKey::AlterConfigs
        | ApiKey::IncrementalAlterConfigs => ask_topic(client, key, version, named).await,
        ApiKey::AddPartitionsToTxn
        | ApiKey::AddOffsetsToTxn
        | ApiKey::EndTxn
        | ApiKey::TxnOffsetCommit
        | ApiKey::WriteTxnMarkers
        | ApiKey::DescribeTransactions
        | ApiKey::ListTransactions => ask_transaction(client, key, version, named).await,
        _ => ask_cluster(client, key, version, named).await,
    }
}

async fn ask_group(client: &Client, key: ApiKey, version: i16, named: TestResources) -> Response {
    let group_id = named.group.to_owned();
    let member_id = "member".to_owned();
    let groups = vec![group_id.clone()];

    match key {
        ApiKey::JoinGroup => {
            let request =
                message!(join::JoinGroupRequest { group_id, protocol_type: "consumer".to_owned() });
            client.answer(version, &request).await
        }
        ApiKey::Heartbeat => {
            client
                .answer(version, &message!(heartbeat::HeartbeatRequest { group_id, member_id }))
                .await
        }
        ApiKey::LeaveGroup if version < 3 => {
            client
                .answer(version, &message!(leave::LeaveGroupRequest { group_id, member_id }))
                .await
        }
        ApiKey::LeaveGroup => {
            let members = vec![message!(leave::MemberIdentity { member_id })];
            client.answer(version, &message!(leave::LeaveGroupRequest { group_id, members })).await
        }
        ApiKey::SyncGroup => {
            client.answer(version, &message!(sync::SyncGroupRequest { group_id, member_id })).await
        }
        ApiKey::DescribeGroups => {
            client
                .answer(version, &message!(describe_groups::DescribeGroupsRequest { groups }))
                .await
        }
        ApiKey::ListGroups => {
            client.answer(version, &list_groups::ListGroupsRequest::default()).await
        }
        ApiKey::DeleteGroups => {
            let request = message!(delete_groups::DeleteGroupsRequest { groups_names: groups });
            client.answer(version, &request).await
        }
        ApiKey::StreamsGroupHeartbeat => {
            client
                .answer(version, &message!(StreamsGroupHeartbeatRequest { group_id, member_id }))
                .await
        }
        ApiKey::StreamsGroupTopologyDescriptionUpdate => {
            let request =
                message!(description::StreamsGroupTopologyDescriptionUpdateRequest { group_id });
            client.answer(version, &request).await
        }
        ApiKey::StreamsGroupDescribe => {
            client
                .answer(version, &message!(StreamsGroupDescribeRequest { group_ids: groups }))
                .await
        }
        ApiKey::ConsumerGroupHeartbeat => {
            let request =
                message!(consumer_heartbeat::ConsumerGroupHeartbeatRequest { group_id, member_id });
            client.answer(version, &request).await
        }
        ApiKey::ConsumerGroupDescribe => {
            let request =
                message!(consumer_describe::ConsumerGroupDescribeRequest { group_ids: groups });
            client.answer(version, &request).await
        }
        _ if version < 4 => {
            let request = message!(coordinator::FindCoordinatorRequest { key: group_id });
            client.answer(version, &request).await
        }
        _ => {
            let request =
                message!(coordinator::FindCoordinatorRequest { coordinator_keys: groups });
            client.answer(version, &request).await
        }
    }
}

async fn ask_offsets(client: &Client, key: ApiKey, version: i16, named: TestResources) -> Response {
    let group_id = named.group.to_owned();
    let name = named.topic.to_owned();
    let topic_id = if version >= 10 { named.topic_id } else { Uuid::ZERO };
    let by_name = if version >= 10 { String::new() } else { name.clone() };

    match key {
        ApiKey::OffsetCommit => {
            let partitions =
                vec![message!(commit::OffsetCommitRequestPartition { committed_offset: 7 })];
            let topic =
                message!(commit::OffsetCommitRequestTopic { name: by_name, topic_id, partitions });
            client
                .answer(
                    version,
                    &message!(commit::OffsetCommitRequest { group_id, topics: vec![topic] }),
                )
                .await
        }
        ApiKey::OffsetFetch if version < 8 => {
            let partition_indexes = vec![0];
            let topic = message!(offset_fetch::OffsetFetchRequestTopic { name, partition_indexes });
            let topics = Some(vec![topic]);
            client
                .answer(version, &message!(offset_fetch::OffsetFetchRequest { group_id, topics }))
                .await
        }
        ApiKey::OffsetFetch => {
            let partition_indexes = vec![0];
            let topic = message!(offset_fetch::OffsetFetchRequestTopics {
                name: by_name,
                topic_id,
                partition_indexes
            });
            let topics = Some(vec![topic]);
            let group = message!(offset_fetch::OffsetFetchRequestGroup { group_id, topics });
            client
                .answer(
                    version,
                    &message!(offset_fetch::OffsetFetchRequest { groups: vec![group] }),
                )
                .await
        }
        _ => {
            let partitions = vec![offset_delete::OffsetDeleteRequestPartition::default()];
            let topics =
                vec![message!(offset_delete::OffsetDeleteRequestTopic { name, partitions })];
            client
                .answer(version, &message!(offset_delete::OffsetDeleteRequest { group_id, topics }))
                .await
        }
    }
}

async fn ask_records(client: &Client, key: ApiKey, version: i16, named: TestResources) -> Response {
    let name = named.topic.to_owned();
    let topic_id = if version >= 13 { named.topic_id } else { Uuid::ZERO };
    let by_name = if version >= 13 { String::new() } else { name.clone() };

    match key {
        ApiKey::Produce => {
            let partition_data =
                vec![message!(produce::PartitionProduceData { records: batch("new") })];
            let topic =
                message!(produce::TopicProduceData { name: by_name, topic_id, partition_data });
            client
                .answer(
                    version,
                    &message!(produce::ProduceRequest { acks: -1, topic_data: vec![topic] }),
                )
                .await
        }
        ApiKey::Fetch => {
            let partitions = vec![message!(fetch::FetchPartition { partition_max_bytes: 1_000 })];
            let topics = vec![message!(fetch::FetchTopic { topic: by_name, topic_id, partitions })];
            client
                .answer(version, &message!(fetch::FetchRequest { max_bytes: 1_000, topics }))
                .await
        }
        ApiKey::ListOffsets => {
            let partitions = vec![message!(list_offsets::ListOffsetsPartition { timestamp: -1 })];
            let topics = vec![message!(list_offsets::ListOffsetsTopic { name, partitions })];
            client.answer(version, &message!(list_offsets::ListOffsetsRequest { topics })).await
        }
        ApiKey::OffsetForLeaderEpoch => {
            let partitions = vec![epochs::OffsetForLeaderPartition::default()];
            let topics = vec![message!(epochs::OffsetForLeaderTopic { topic: name, partitions })];
            client.answer(version, &message!(epochs::OffsetForLeaderEpochRequest { topics })).await
        }
        ApiKey::DeleteRecords => {
            let partitions = vec![message!(delete_records::DeleteRecordsPartition { offset: 1 })];
            let topics = vec![message!(delete_records::DeleteRecordsTopic { name, partitions })];
            client.answer(version, &message!(delete_records::DeleteRecordsRequest { topics })).await
        }
        _ => {
            let topics =
                vec![message!(producers::TopicRequest { name, partition_indexes: vec![0] })];
            client.answer(version, &message!(producers::DescribeProducersRequest { topics })).await
        }
    }
}

async fn ask_topic(client: &Client, key: ApiKey, version: i16, named: TestResources) -> Response {
    let name = named.topic.to_owned();
    let resource_name = named.topic.to_owned();
    let resource_type = ResourceType::TOPIC.0;
    let config = "retention.ms".to_owned();
    let value = Some("1".to_owned());

    match key {
        ApiKey::Metadata => {
            let topics = Some(vec![message!(metadata::MetadataRequestTopic { name: Some(name) })]);
            client.answer(version, &message!(metadata::MetadataRequest { topics })).await
        }
        ApiKey::CreateTopics => {
            let topics = vec![message!(create_topics::CreatableTopic {
                name,
                num_partitions: 1,
                replication_factor: 1
            })];
            let request = message!(create_topics::CreateTopicsRequest { topics });
            client.answer(version, &request).await
        }
        ApiKey::DeleteTopics if version < 6 => {
            let request = message!(delete_topics::DeleteTopicsRequest { topic_names: vec![name] });
            client.answer(version, &request).await
        }
        ApiKey::DeleteTopics => {
            let topics = vec![message!(delete_topics::DeleteTopicState { name: Some(name) })];
            client.answer(version, &message!(delete_topics::DeleteTopicsRequest { topics })).await
        }
        ApiKey::CreatePartitions => {
            let topics =
                vec![message!(create_partitions::CreatePartitionsTopic { name, count: 2 })];
            client
                .answer(version, &message!(create_partitions::CreatePartitionsRequest { topics }))
                .await
        }
        ApiKey::DescribeTopicPartitions => {
            let topics = vec![topic_partitions::TopicRequest { name }];
            let request = message!(topic_partitions::DescribeTopicPartitionsRequest { topics });
            client.answer(version, &request).await
        }
        ApiKey::DescribeConfigs => {
            let resource = message!(describe_configs::DescribeConfigsResource {
                resource_type,
                resource_name
            });
            let request =
                message!(describe_configs::DescribeConfigsRequest { resources: vec![resource] });
            client.answer(version, &request).await
        }
        ApiKey::AlterConfigs => {
            let configs = vec![alter_configs::AlterableConfig { name: config, value }];
            let resource =
                alter_configs::AlterConfigsResource { resource_type, resource_name, configs };
            let request =
                message!(alter_configs::AlterConfigsRequest { resources: vec![resource] });
            client.answer(version, &request).await
        }
        _ => {
            let configs =
                vec![incremental::AlterableConfig { name: config, config_operation: 0, value }];
            let resource =
                incremental::AlterConfigsResource { resource_type, resource_name, configs };
            let request =
                message!(incremental::IncrementalAlterConfigsRequest { resources: vec![resource] });
            client.answer(version, &request).await
        }
    }
}

async fn ask_transaction(
    client: &Client,
    key: ApiKey,
    version: i16,
    named: TestResources,
) -> Response {
    let name = named.topic.to_owned();
    let group_id = named.group.to_owned();
    let transactional_id = named.group.to_owned();

    match key {
        ApiKey::AddPartitionsToTxn => {
            let topics =
                vec![add_partitions::AddPartitionsToTxnTopic { name, partitions: vec![0] }];
            let transaction = message!(add_partitions::AddPartitionsToTxnTransaction {
                transactional_id: transactional_id.clone(),
                topics: topics.clone()
            });
            let old = message!(add_partitions::AddPartitionsToTxnRequest {
                v3_and_below_transactional_id: transactional_id,
                v3_and_below_topics: topics
            });
            let new = message!(add_partitions::AddPartitionsToTxnRequest {
                transactions: vec![transaction]
            });
            client.answer(version, if version < 4 { &old } else { &new }).await
        }
        ApiKey::AddOffsetsToTxn => {
            let request =
                message!(add_offsets::AddOffsetsToTxnRequest { transactional_id, group_id });
            client.answer(version, &request).await
        }
        ApiKey::EndTxn => {
            client.answer(version, &message!(end::EndTxnRequest { transactional_id })).await
        }
        ApiKey::TxnOffsetCommit => {
            let partitions = vec![txn_commit::TxnOffsetCommitRequestPartition::default()];
            let topics = vec![txn_commit::TxnOffsetCommitRequestTopic {
                name,
                topic_id: named.topic_id,
                partitions,
            }];
            let request =
                message!(txn_commit::TxnOffsetCommitRequest { transactional_id, group_id, topics });
            client.answer(version, &request).await
        }
        ApiKey::WriteTxnMarkers => {
            let topics = vec![markers::WritableTxnMarkerTopic { name, partition_indexes: vec![0] }];
            let marker = message!(markers::WritableTxnMarker { topics });
            client.answer(version, &markers::WriteTxnMarkersRequest { markers: vec![marker] }).await
        }
        ApiKey::DescribeTransactions => {
            let transactional_ids = vec![transactional_id];
            let request = describe_transactions::DescribeTransactionsRequest { transactional_ids };
            client.answer(version, &request).await
        }
        _ => client.answer(version, &list_transactions::ListTransactionsRequest::default()).await,
    }
}

async fn ask_cluster(client: &Client, key: ApiKey, version: i16, named: TestResources) -> Response {
    let name = named.topic.to_owned();
    match key {
        ApiKey::ApiVersions => {
            let name = "test".to_owned();
            let software_version = "1".to_owned();
            let named = message!(api_versions::ApiVersionsRequest {
                client_software_name: name,
                client_software_version: software_version
            });
            let request =
                if version < 3 { api_versions::ApiVersionsRequest::default() } else { named };
            client.answer(version, &request).await
        }
        ApiKey::InitProducerId => {
            client
                .answer(version, &message!(init::InitProducerIdRequest { transactional_id: None }))
                .await
        }
        ApiKey::AlterReplicaLogDirs => {
            let topics = vec![move_replicas::AlterReplicaLogDirTopic { name, partitions: vec![0] }];
            let dirs = vec![move_replicas::AlterReplicaLogDir { path: "/data".to_owned(), topics }];
            client.answer(version, &move_replicas::AlterReplicaLogDirsRequest { dirs }).await
        }
        ApiKey::DescribeLogDirs => {
            client.answer(version, &log_dirs::DescribeLogDirsRequest { topics: None }).await
        }
        ApiKey::ElectLeaders => {
            let topics = vec![elect::TopicPartitions { topic: name, partitions: vec![0] }];
            let request = message!(elect::ElectLeadersRequest { topic_partitions: Some(topics) });
            client.answer(version, &request).await
        }
        ApiKey::AlterPartitionReassignments => {
            let partitions =
                vec![message!(reassign::ReassignablePartition { replicas: Some(vec![1]) })];
            let topics = vec![reassign::ReassignableTopic { name, partitions }];
            client
                .answer(version, &message!(reassign::AlterPartitionReassignmentsRequest { topics }))
                .await
        }
        ApiKey::ListPartitionReassignments => {
            client
                .answer(version, &reassignments::ListPartitionReassignmentsRequest::default())
                .await
        }
        ApiKey::DescribeQuorum => {
            client.answer(version, &quorum::DescribeQuorumRequest::default()).await
        }
        ApiKey::UpdateFeatures => {
            client.answer(version, &features::UpdateFeaturesRequest::default()).await
        }
        ApiKey::DescribeCluster => {
            let include_cluster_authorized_operations = true;
            let request = message!(describe_cluster::DescribeClusterRequest {
                include_cluster_authorized_operations
            });
            client.answer(version, &request).await
        }
        ApiKey::UnregisterController => {
            client
                .answer(version, &unregister_controller::UnregisterControllerRequest::default())
                .await
        }
        ApiKey::UnregisterBroker => {
            client.answer(version, &unregister::UnregisterBrokerRequest { broker_id: 99 }).await
        }
        ApiKey::ListConfigResources => {
            client.answer(version, &resources::ListConfigResourcesRequest::default()).await
        }
        ApiKey::SaslHandshake => {
            client.answer(version, &sasl_handshake::SaslHandshakeRequest::default()).await
        }
        ApiKey::SaslAuthenticate => {
            client.answer(version, &sasl_authenticate::SaslAuthenticateRequest::default()).await
        }
        ApiKey::DescribeAcls => {
            let request = message!(describe_acls::DescribeAclsRequest {
                resource_type_filter: 1,
                pattern_type_filter: 1,
                operation: 1,
                permission_type: 1
            });
            client.answer(version, &request).await
        }
        ApiKey::CreateAcls => {
            let creation = message!(create_acls::AclCreation {
                resource_type: 2,
                resource_name: name,
                resource_pattern_type: 3,
                principal: "User:test".to_owned(),
                host: "*".to_owned(),
                operation: 3,
                permission_type: 3
            });
            client
                .answer(version, &create_acls::CreateAclsRequest { creations: vec![creation] })
                .await
        }
        ApiKey::DeleteAcls => {
            let filter = message!(delete_acls::DeleteAclsFilter {
                resource_type_filter: 2,
                resource_name_filter: Some(name),
                pattern_type_filter: 3,
                operation: 1,
                permission_type: 1
            });
            client.answer(version, &delete_acls::DeleteAclsRequest { filters: vec![filter] }).await
        }
        ApiKey::DescribeUserScramCredentials => {
            client
                .answer(version, &describe_scram::DescribeUserScramCredentialsRequest::default())
                .await
        }
        ApiKey::AlterUserScramCredentials => {
            let deletions = vec![alter_scram::ScramCredentialDeletion { name, mechanism: 1 }];
            let request = message!(alter_scram::AlterUserScramCredentialsRequest { deletions });
            client.answer(version, &request).await
        }
        ApiKey::DescribeClientQuotas => {
            client.answer(version, &describe_quotas::DescribeClientQuotasRequest::default()).await
        }
        ApiKey::AlterClientQuotas => {
            let entity_type = "user".to_owned();
            let entity = vec![alter_quotas::EntityData { entity_type, entity_name: Some(name) }];
            let key = "producer_byte_rate".to_owned();
            let ops = vec![alter_quotas::OpData { key, value: 1.0, remove: false }];
            let entries = vec![alter_quotas::EntryData { entity, ops }];
            client
                .answer(version, &message!(alter_quotas::AlterClientQuotasRequest { entries }))
                .await
        }
        _ => ask_about_tokens(client, key, version).await,
    }
}

async fn ask_about_tokens(client: &Client, key: ApiKey, version: i16) -> Response {
    use headwater_protocol::messages::create_delegation_token_request::CreateDelegationTokenRequest;
    use headwater_protocol::messages::describe_delegation_token_request::DescribeDelegationTokenRequest;
    use headwater_protocol::messages::expire_delegation_token_request::ExpireDelegationTokenRequest;
    use headwater_protocol::messages::renew_delegation_token_request::RenewDelegationTokenRequest;
    match key {
        ApiKey::CreateDelegationToken => {
            client.answer(version, &CreateDelegationTokenRequest::default()).await
        }
        ApiKey::RenewDelegationToken => {
            client.answer(version, &RenewDelegationTokenRequest::default()).await
        }
        ApiKey::ExpireDelegationToken => {
            client.answer(version, &ExpireDelegationTokenRequest::default()).await
        }
        ApiKey::DescribeDelegationToken => {
            client.answer(version, &DescribeDelegationTokenRequest::default()).await
        }
        _ => ask_controller(client, key, version).await,
    }
}

/// Sends one of the inter-node requests.
async fn ask_controller(client: &Client, key: ApiKey, version: i16) -> Response {
    match key {
        ApiKey::AlterPartition => {
            client.answer(version, &alter_partition::AlterPartitionRequest::default()).await
        }
        ApiKey::Envelope => client.answer(version, &envelope::EnvelopeRequest::default()).await,
        ApiKey::Vote => {
            client.answer(version, &headwater_protocol::messages::vote_request::VoteRequest::default()).await
        }
        ApiKey::BeginQuorumEpoch => client
            .answer(
                version,
                &headwater_protocol::messages::begin_quorum_epoch_request::BeginQuorumEpochRequest::default(),
            )
            .await,
        ApiKey::EndQuorumEpoch => {
            client
                .answer(
                    version,
                    &headwater_protocol::messages::end_quorum_epoch_request::EndQuorumEpochRequest::default(),
                )
                .await
        }
        ApiKey::AddRaftVoter => {
            client
                .answer(
                    version,
                    &headwater_protocol::messages::add_raft_voter_request::AddRaftVoterRequest::default(),
                )
                .await
        }
        ApiKey::RemoveRaftVoter => {
            client
                .answer(
                    version,
                    &headwater_protocol::messages::remove_raft_voter_request::RemoveRaftVoterRequest::default(
                    ),
                )
                .await
        }
        ApiKey::UpdateRaftVoter => {
            client
                .answer(
                    version,
                    &headwater_protocol::messages::update_raft_voter_request::UpdateRaftVoterRequest::default(
                    ),
                )
                .await
        }
        ApiKey::FetchSnapshot => {
            client.answer(version, &fetch_snapshot::FetchSnapshotRequest::default()).await
        }
        ApiKey::BrokerRegistration => {
            client.answer(version, &registration::BrokerRegistrationRequest::default()).await
        }
        ApiKey::BrokerHeartbeat => {
            client.answer(version, &broker_heartbeat::BrokerHeartbeatRequest::default()).await
        }
        ApiKey::AllocateProducerIds => {
            client.answer(version, &producer_ids::AllocateProducerIdsRequest::default()).await
        }
        ApiKey::ControllerRegistration => {
            client.answer(version, &controller::ControllerRegistrationRequest::default()).await
        }
        ApiKey::AssignReplicasToDirs => {
            client.answer(version, &assign::AssignReplicasToDirsRequest::default()).await
        }
        other => panic!("{other:?} has no request here: add one"),
    }
}
