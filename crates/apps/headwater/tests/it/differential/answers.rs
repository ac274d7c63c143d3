//! Converts a response body to lines that can be compared.

use headwater_protocol::messages as m;
use headwater_protocol::messages::metadata_response::MetadataResponse;
use headwater_protocol::messages::streams_group_topology_description_update_response::StreamsGroupTopologyDescriptionUpdateResponse;
use headwater_protocol::{ApiKey, Message, Reader, Records};
use headwater_records::batches;

use super::flatten::flatten;

pub fn read(key: ApiKey, reader: &mut Reader<'_>, version: i16) -> Result<Vec<String>, String> {
    match key {
        ApiKey::Produce => lines::<m::produce_response::ProduceResponse>(reader, version),
        ApiKey::Fetch => fetch_lines(reader, version),
        ApiKey::ListOffsets => {
            lines::<m::list_offsets_response::ListOffsetsResponse>(reader, version)
        }
        ApiKey::Metadata => lines::<MetadataResponse>(reader, version),
        ApiKey::FindCoordinator => {
            lines::<m::find_coordinator_response::FindCoordinatorResponse>(reader, version)
        }
        ApiKey::ApiVersions => api_versions_lines(reader, version),
        ApiKey::CreateTopics => {
            lines::<m::create_topics_response::CreateTopicsResponse>(reader, version)
        }
        ApiKey::DeleteTopics => {
            lines::<m::delete_topics_response::DeleteTopicsResponse>(reader, version)
        }
        ApiKey::InitProducerId => {
            lines::<m::init_producer_id_response::InitProducerIdResponse>(reader, version)
        }
        ApiKey::OffsetForLeaderEpoch => lines::<
            m::offset_for_leader_epoch_response::OffsetForLeaderEpochResponse,
        >(reader, version),
        ApiKey::DescribeCluster => {
            lines::<m::describe_cluster_response::DescribeClusterResponse>(reader, version)
        }
        ApiKey::DescribeTopicPartitions => lines::<
            m::describe_topic_partitions_response::DescribeTopicPartitionsResponse,
        >(reader, version),
        ApiKey::CreatePartitions => {
            lines::<m::create_partitions_response::CreatePartitionsResponse>(reader, version)
        }
        ApiKey::ElectLeaders => {
            lines::<m::elect_leaders_response::ElectLeadersResponse>(reader, version)
        }
        ApiKey::AlterPartitionReassignments => lines::<
            m::alter_partition_reassignments_response::AlterPartitionReassignmentsResponse,
        >(reader, version),
        ApiKey::ListPartitionReassignments => lines::<
            m::list_partition_reassignments_response::ListPartitionReassignmentsResponse,
        >(reader, version),
        ApiKey::DescribeQuorum => {
            lines::<m::describe_quorum_response::DescribeQuorumResponse>(reader, version)
        }
        ApiKey::UpdateFeatures => {
            lines::<m::update_features_response::UpdateFeaturesResponse>(reader, version)
        }
        ApiKey::UnregisterController => lines::<
            m::unregister_controller_response::UnregisterControllerResponse,
        >(reader, version),
        ApiKey::StreamsGroupTopologyDescriptionUpdate => {
            lines::<StreamsGroupTopologyDescriptionUpdateResponse>(reader, version)
        }
        ApiKey::UnregisterBroker => {
            lines::<m::unregister_broker_response::UnregisterBrokerResponse>(reader, version)
        }
        ApiKey::DescribeConfigs => {
            lines::<m::describe_configs_response::DescribeConfigsResponse>(reader, version)
        }
        ApiKey::AlterConfigs => {
            lines::<m::alter_configs_response::AlterConfigsResponse>(reader, version)
        }
        ApiKey::IncrementalAlterConfigs => lines::<
            m::incremental_alter_configs_response::IncrementalAlterConfigsResponse,
        >(reader, version),
        ApiKey::ListConfigResources => {
            lines::<m::list_config_resources_response::ListConfigResourcesResponse>(reader, version)
        }
        ApiKey::DeleteRecords => {
            lines::<m::delete_records_response::DeleteRecordsResponse>(reader, version)
        }
        ApiKey::AlterReplicaLogDirs => lines::<
            m::alter_replica_log_dirs_response::AlterReplicaLogDirsResponse,
        >(reader, version),
        ApiKey::DescribeLogDirs => {
            lines::<m::describe_log_dirs_response::DescribeLogDirsResponse>(reader, version)
        }
        ApiKey::DescribeProducers => describe_producers_lines(reader, version),
        ApiKey::JoinGroup => lines::<m::join_group_response::JoinGroupResponse>(reader, version),
        ApiKey::SyncGroup => lines::<m::sync_group_response::SyncGroupResponse>(reader, version),
        ApiKey::Heartbeat => lines::<m::heartbeat_response::HeartbeatResponse>(reader, version),
        ApiKey::LeaveGroup => lines::<m::leave_group_response::LeaveGroupResponse>(reader, version),
        ApiKey::OffsetCommit => {
            lines::<m::offset_commit_response::OffsetCommitResponse>(reader, version)
        }
        ApiKey::OffsetFetch => {
            lines::<m::offset_fetch_response::OffsetFetchResponse>(reader, version)
        }
        ApiKey::OffsetDelete => {
            lines::<m::offset_delete_response::OffsetDeleteResponse>(reader, version)
        }
        ApiKey::DescribeGroups => {
            lines::<m::describe_groups_response::DescribeGroupsResponse>(reader, version)
        }
        ApiKey::ListGroups => lines::<m::list_groups_response::ListGroupsResponse>(reader, version),
        ApiKey::ConsumerGroupHeartbeat => lines::<
            m::consumer_group_heartbeat_response::ConsumerGroupHeartbeatResponse,
        >(reader, version),
        ApiKey::StreamsGroupHeartbeat => lines::<
            m::streams_group_heartbeat_response::StreamsGroupHeartbeatResponse,
        >(reader, version),
        ApiKey::StreamsGroupDescribe => lines::<
            m::streams_group_describe_response::StreamsGroupDescribeResponse,
        >(reader, version),
        ApiKey::ConsumerGroupDescribe => lines::<
            m::consumer_group_describe_response::ConsumerGroupDescribeResponse,
        >(reader, version),
        ApiKey::DeleteGroups => {
            lines::<m::delete_groups_response::DeleteGroupsResponse>(reader, version)
        }
        ApiKey::AddPartitionsToTxn => {
            lines::<m::add_partitions_to_txn_response::AddPartitionsToTxnResponse>(reader, version)
        }
        ApiKey::AddOffsetsToTxn => {
            lines::<m::add_offsets_to_txn_response::AddOffsetsToTxnResponse>(reader, version)
        }
        ApiKey::EndTxn => lines::<m::end_txn_response::EndTxnResponse>(reader, version),
        ApiKey::TxnOffsetCommit => {
            lines::<m::txn_offset_commit_response::TxnOffsetCommitResponse>(reader, version)
        }
        ApiKey::WriteTxnMarkers => {
            lines::<m::write_txn_markers_response::WriteTxnMarkersResponse>(reader, version)
        }
        ApiKey::DescribeTransactions => lines::<
            m::describe_transactions_response::DescribeTransactionsResponse,
        >(reader, version),
        ApiKey::ListTransactions => {
            lines::<m::list_transactions_response::ListTransactionsResponse>(reader, version)
        }
        ApiKey::AlterUserScramCredentials => lines::<
            m::alter_user_scram_credentials_response::AlterUserScramCredentialsResponse,
        >(reader, version),
        ApiKey::DescribeUserScramCredentials => lines::<
            m::describe_user_scram_credentials_response::DescribeUserScramCredentialsResponse,
        >(reader, version),
        ApiKey::CreateAcls => lines::<m::create_acls_response::CreateAclsResponse>(reader, version),
        ApiKey::DescribeAcls => {
            lines::<m::describe_acls_response::DescribeAclsResponse>(reader, version)
        }
        ApiKey::DeleteAcls => lines::<m::delete_acls_response::DeleteAclsResponse>(reader, version),
        ApiKey::DescribeClientQuotas => client_quotas_lines(reader, version),
        ApiKey::AlterClientQuotas => {
            lines::<m::alter_client_quotas_response::AlterClientQuotasResponse>(reader, version)
        }
        ApiKey::SaslHandshake => {
            lines::<m::sasl_handshake_response::SaslHandshakeResponse>(reader, version)
        }
        ApiKey::SaslAuthenticate => {
            lines::<m::sasl_authenticate_response::SaslAuthenticateResponse>(reader, version)
        }
        ApiKey::CreateDelegationToken => lines::<
            m::create_delegation_token_response::CreateDelegationTokenResponse,
        >(reader, version),
        ApiKey::RenewDelegationToken => lines::<
            m::renew_delegation_token_response::RenewDelegationTokenResponse,
        >(reader, version),
        ApiKey::ExpireDelegationToken => lines::<
            m::expire_delegation_token_response::ExpireDelegationTokenResponse,
        >(reader, version),
        ApiKey::DescribeDelegationToken => lines::<
            m::describe_delegation_token_response::DescribeDelegationTokenResponse,
        >(reader, version),
        other => of_share_groups(other, reader, version),
    }
}

fn of_share_groups(
    key: ApiKey,
    reader: &mut Reader<'_>,
    version: i16,
) -> Result<Vec<String>, String> {
    let read = match key {
        ApiKey::ShareGroupHeartbeat => {
            lines::<m::share_group_heartbeat_response::ShareGroupHeartbeatResponse>
        }
        ApiKey::ShareGroupDescribe => {
            lines::<m::share_group_describe_response::ShareGroupDescribeResponse>
        }
        ApiKey::ShareAcknowledge => {
            lines::<m::share_acknowledge_response::ShareAcknowledgeResponse>
        }
        ApiKey::InitializeShareGroupState => {
            lines::<m::initialize_share_group_state_response::InitializeShareGroupStateResponse>
        }
        ApiKey::ReadShareGroupState => {
            lines::<m::read_share_group_state_response::ReadShareGroupStateResponse>
        }
        ApiKey::WriteShareGroupState => {
            lines::<m::write_share_group_state_response::WriteShareGroupStateResponse>
        }
        ApiKey::DeleteShareGroupState => {
            lines::<m::delete_share_group_state_response::DeleteShareGroupStateResponse>
        }
        ApiKey::ReadShareGroupStateSummary => {
            lines::<m::read_share_group_state_summary_response::ReadShareGroupStateSummaryResponse>
        }
        ApiKey::DescribeShareGroupOffsets => {
            lines::<m::describe_share_group_offsets_response::DescribeShareGroupOffsetsResponse>
        }
        ApiKey::AlterShareGroupOffsets => {
            lines::<m::alter_share_group_offsets_response::AlterShareGroupOffsetsResponse>
        }
        ApiKey::DeleteShareGroupOffsets => {
            lines::<m::delete_share_group_offsets_response::DeleteShareGroupOffsetsResponse>
        }
        ApiKey::ShareFetch => share_fetch_lines,
        other => return of_nodes(other, reader, version),
    };
    read(reader, version)
}

/// Decodes a ShareFetch response into lines for comparison. Each record batch is shown as its base
/// offset and checksum.
fn share_fetch_lines(reader: &mut Reader<'_>, version: i16) -> Result<Vec<String>, String> {
    let mut message = m::share_fetch_response::ShareFetchResponse::decode(reader, version)
        .map_err(|error| error.to_string())?;
    let mut lines = Vec::new();
    for (i, topic) in message.responses.iter_mut().enumerate() {
        for (j, partition) in topic.partitions.iter_mut().enumerate() {
            let records = std::mem::take(&mut partition.records);
            let all = batches(records.bytes().unwrap_or_default()).map_while(Result::ok);
            let shown: Vec<_> = all
                .map(|batch| (batch.base_offset.0, headwater_records::crc32c(batch.payload())))
                .collect();
            lines.push(format!("responses.{i}.partitions.{j}.batches = {shown:?}"));
        }
    }
    lines.extend(flatten(&format!("{message:#?}")));
    Ok(lines)
}

/// Decodes the responses to the requests that nodes send to a controller.
fn of_nodes(key: ApiKey, reader: &mut Reader<'_>, version: i16) -> Result<Vec<String>, String> {
    match key {
        ApiKey::AlterPartition => {
            lines::<m::alter_partition_response::AlterPartitionResponse>(reader, version)
        }
        ApiKey::BrokerHeartbeat => {
            lines::<m::broker_heartbeat_response::BrokerHeartbeatResponse>(reader, version)
        }
        ApiKey::BrokerRegistration => {
            lines::<m::broker_registration_response::BrokerRegistrationResponse>(reader, version)
        }
        ApiKey::AllocateProducerIds => {
            lines::<m::allocate_producer_ids_response::AllocateProducerIdsResponse>(reader, version)
        }
        ApiKey::AssignReplicasToDirs => lines::<
            m::assign_replicas_to_dirs_response::AssignReplicasToDirsResponse,
        >(reader, version),
        ApiKey::Envelope => lines::<m::envelope_response::EnvelopeResponse>(reader, version),
        ApiKey::Vote => lines::<m::vote_response::VoteResponse>(reader, version),
        ApiKey::BeginQuorumEpoch => {
            lines::<m::begin_quorum_epoch_response::BeginQuorumEpochResponse>(reader, version)
        }
        ApiKey::EndQuorumEpoch => {
            lines::<m::end_quorum_epoch_response::EndQuorumEpochResponse>(reader, version)
        }
        ApiKey::AddRaftVoter => {
            lines::<m::add_raft_voter_response::AddRaftVoterResponse>(reader, version)
        }
        ApiKey::RemoveRaftVoter => {
            lines::<m::remove_raft_voter_response::RemoveRaftVoterResponse>(reader, version)
        }
        ApiKey::UpdateRaftVoter => {
            lines::<m::update_raft_voter_response::UpdateRaftVoterResponse>(reader, version)
        }
        ApiKey::FetchSnapshot => {
            lines::<m::fetch_snapshot_response::FetchSnapshotResponse>(reader, version)
        }
        other => panic!("the corpus does not know answers of {other:?}"),
    }
}

fn lines<M: Message>(reader: &mut Reader<'_>, version: i16) -> Result<Vec<String>, String> {
    let message = M::decode_message(reader, version).map_err(|error| error.to_string())?;
    Ok(flatten(&format!("{message:#?}")))
}

/// Sorts each partition's producers by id, because Kafka returns them in hash map order.
fn describe_producers_lines(reader: &mut Reader<'_>, version: i16) -> Result<Vec<String>, String> {
    let mut message =
        m::describe_producers_response::DescribeProducersResponse::decode(reader, version)
            .map_err(|error| error.to_string())?;
    for partition in message.topics.iter_mut().flat_map(|topic| &mut topic.partitions) {
        partition.active_producers.sort_by_key(|producer| producer.producer_id);
    }
    Ok(flatten(&format!("{message:#?}")))
}

/// Formats an ApiVersions response as lines to compare. Entries are labelled by API key instead of
/// by position, because Headwater and Kafka support different sets of APIs.
fn api_versions_lines(reader: &mut Reader<'_>, version: i16) -> Result<Vec<String>, String> {
    let mut message = m::api_versions_response::ApiVersionsResponse::decode(reader, version)
        .map_err(|error| error.to_string())?;
    let keys = std::mem::take(&mut message.api_keys);
    let features = std::mem::take(&mut message.supported_features);
    let finalized = std::mem::take(&mut message.finalized_features);
    let mut lines = flatten(&format!("{message:#?}"));
    lines.extend(
        keys.iter().map(|k| format!("key {} = {} to {}", k.api_key, k.min_version, k.max_version)),
    );
    lines.extend(
        features
            .iter()
            .map(|f| format!("supported {} = {} to {}", f.name, f.min_version, f.max_version)),
    );
    lines.extend(finalized.iter().map(|f| {
        format!("finalized {} = {} to {}", f.name, f.min_version_level, f.max_version_level)
    }));
    Ok(lines)
}

/// Replaces the record bytes with the batch headers and a checksum of the rest.
fn fetch_lines(reader: &mut Reader<'_>, version: i16) -> Result<Vec<String>, String> {
    let mut message = m::fetch_response::FetchResponse::decode(reader, version)
        .map_err(|error| error.to_string())?;

    let mut taken = Vec::new();
    for (i, topic) in message.responses.iter_mut().enumerate() {
        for (j, partition) in topic.partitions.iter_mut().enumerate() {
            let records = std::mem::replace(&mut partition.records, Records::Null);
            taken.push((format!("responses.{i}.partitions.{j}.records"), records));
        }
    }

    let mut lines = flatten(&format!("{message:#?}"));
    lines.retain(|line| !line.contains(".records = "));
    for (path, records) in taken {
        let Some(bytes) = records.bytes() else {
            lines.push(format!("{path} = null"));
            continue;
        };

        let mut rest = bytes.len();
        for (i, batch) in batches(bytes).map_while(Result::ok).enumerate() {
            rest -= batch.bytes().len();
            let header = batch.header();
            lines.extend(
                flatten(&format!("{header:#?}")).iter().map(|line| format!("{path}.{i}.{line}")),
            );
            let sum = headwater_records::crc32c(batch.payload());
            lines.push(format!("{path}.{i}.payload = {sum:08x}"));
        }

        // The remainder is a partial batch, truncated by the size limit.
        lines.push(format!("{path}.rest = {rest}"));
    }
    Ok(lines)
}

/// Converts a DescribeClientQuotas response to lines sorted by entity, because Kafka returns the
/// entries in hash map order.
fn client_quotas_lines(reader: &mut Reader<'_>, version: i16) -> Result<Vec<String>, String> {
    let mut message =
        m::describe_client_quotas_response::DescribeClientQuotasResponse::decode(reader, version)
            .map_err(|error| error.to_string())?;
    if let Some(entries) = &mut message.entries {
        entries.sort_by_key(|entry| format!("{:?}", entry.entity));
    }
    Ok(flatten(&format!("{message:#?}")))
}
