//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_protocol::ApiRow
fn ApiRow_members(a: &ApiRow) { match a { ApiRow { key: b0, name: b1, min_version: b2, max_version: b3, latest_version_unstable: b4, flexible_from: b5, listeners: b6 } => { let _: *const ApiKey = b0; let _: *const &'static str = b1; let _: *const i16 = b2; let _: *const i16 = b3; let _: *const bool = b4; let _: *const i16 = b5; let _: *const &'static [headwater_protocol::api::Listener] = b6; } } }
fn ApiRow_traits(a: Box<ApiRow>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_protocol::api::Listener
fn Listener_members(a: &headwater_protocol::api::Listener) { match a { headwater_protocol::api::Listener::Broker => {  } headwater_protocol::api::Listener::Controller => {  } } }
fn Listener_traits(a: Box<headwater_protocol::api::Listener>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_protocol::ApiKey
fn ApiKey_members(a: &ApiKey) { match a { ApiKey::Produce => {  } ApiKey::Fetch => {  } ApiKey::ListOffsets => {  } ApiKey::Metadata => {  } ApiKey::OffsetCommit => {  } ApiKey::OffsetFetch => {  } ApiKey::FindCoordinator => {  } ApiKey::JoinGroup => {  } ApiKey::Heartbeat => {  } ApiKey::LeaveGroup => {  } ApiKey::SyncGroup => {  } ApiKey::DescribeGroups => {  } ApiKey::ListGroups => {  } ApiKey::SaslHandshake => {  } ApiKey::ApiVersions => {  } ApiKey::CreateTopics => {  } ApiKey::DeleteTopics => {  } ApiKey::DeleteRecords => {  } ApiKey::InitProducerId => {  } ApiKey::OffsetForLeaderEpoch => {  } ApiKey::AddPartitionsToTxn => {  } ApiKey::AddOffsetsToTxn => {  } ApiKey::EndTxn => {  } ApiKey::WriteTxnMarkers => {  } ApiKey::TxnOffsetCommit => {  } ApiKey::DescribeAcls => {  } ApiKey::CreateAcls => {  } ApiKey::DeleteAcls => {  } ApiKey::DescribeConfigs => {  } ApiKey::AlterConfigs => {  } ApiKey::AlterReplicaLogDirs => {  } ApiKey::DescribeLogDirs => {  } ApiKey::SaslAuthenticate => {  } ApiKey::CreatePartitions => {  } ApiKey::CreateDelegationToken => {  } ApiKey::RenewDelegationToken => {  } ApiKey::ExpireDelegationToken => {  } ApiKey::DescribeDelegationToken => {  } ApiKey::DeleteGroups => {  } ApiKey::ElectLeaders => {  } ApiKey::IncrementalAlterConfigs => {  } ApiKey::AlterPartitionReassignments => {  } ApiKey::ListPartitionReassignments => {  } ApiKey::OffsetDelete => {  } ApiKey::DescribeClientQuotas => {  } ApiKey::AlterClientQuotas => {  } ApiKey::DescribeUserScramCredentials => {  } ApiKey::AlterUserScramCredentials => {  } ApiKey::Vote => {  } ApiKey::BeginQuorumEpoch => {  } ApiKey::EndQuorumEpoch => {  } ApiKey::DescribeQuorum => {  } ApiKey::AlterPartition => {  } ApiKey::UpdateFeatures => {  } ApiKey::Envelope => {  } ApiKey::FetchSnapshot => {  } ApiKey::DescribeCluster => {  } ApiKey::DescribeProducers => {  } ApiKey::BrokerRegistration => {  } ApiKey::BrokerHeartbeat => {  } ApiKey::UnregisterBroker => {  } ApiKey::DescribeTransactions => {  } ApiKey::ListTransactions => {  } ApiKey::AllocateProducerIds => {  } ApiKey::ConsumerGroupHeartbeat => {  } ApiKey::ConsumerGroupDescribe => {  } ApiKey::ControllerRegistration => {  } ApiKey::GetTelemetrySubscriptions => {  } ApiKey::PushTelemetry => {  } ApiKey::AssignReplicasToDirs => {  } ApiKey::ListConfigResources => {  } ApiKey::DescribeTopicPartitions => {  } ApiKey::ShareGroupHeartbeat => {  } ApiKey::ShareGroupDescribe => {  } ApiKey::ShareFetch => {  } ApiKey::ShareAcknowledge => {  } ApiKey::AddRaftVoter => {  } ApiKey::RemoveRaftVoter => {  } ApiKey::UpdateRaftVoter => {  } ApiKey::InitializeShareGroupState => {  } ApiKey::ReadShareGroupState => {  } ApiKey::WriteShareGroupState => {  } ApiKey::DeleteShareGroupState => {  } ApiKey::ReadShareGroupStateSummary => {  } ApiKey::StreamsGroupHeartbeat => {  } ApiKey::StreamsGroupDescribe => {  } ApiKey::DescribeShareGroupOffsets => {  } ApiKey::AlterShareGroupOffsets => {  } ApiKey::DeleteShareGroupOffsets => {  } ApiKey::StreamsGroupTopologyDescriptionUpdate => {  } ApiKey::UnregisterController => {  } } }
const fn ApiKey_rows() -> (&'static [ApiRow],) { let returned = (<ApiKey>::rows(),); returned }
fn ApiKey_from_code(code: i16) -> Option<ApiKey> { <ApiKey>::from_code(code) }
const fn ApiKey_code(this: ApiKey) -> i16 { <ApiKey>::code(this) }
fn ApiKey_row(this: ApiKey) -> (&'static ApiRow,) { let returned = (<ApiKey>::row(this),); returned }
fn ApiKey_has_version(this: ApiKey, version: i16) -> bool { <ApiKey>::has_version(this, version) }
fn ApiKey_max_version_in_messages(this: ApiKey) -> i16 { <ApiKey>::max_version_in_messages(this) }
fn ApiKey_advertised_min_version(this: ApiKey) -> i16 { <ApiKey>::advertised_min_version(this) }
fn ApiKey_request_header_version(this: ApiKey, version: i16) -> i16 { <ApiKey>::request_header_version(this, version) }
fn ApiKey_response_header_version(this: ApiKey, version: i16) -> i16 { <ApiKey>::response_header_version(this, version) }
fn ApiKey_traits(a: Box<ApiKey>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord + std::hash::Hash> { a }

// headwater_protocol::DecodeError
fn DecodeError_members(a: &DecodeError) { match a { DecodeError::Truncated => {  } DecodeError::Null => {  } DecodeError::Varint => {  } DecodeError::StringTooLong => {  } DecodeError::ArrayTooLong => {  } DecodeError::Tag => {  } DecodeError::OverBudget => {  } DecodeError::Version(b0) => { let _: *const i16 = b0; } } }
fn DecodeError_traits(a: Box<DecodeError>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + std::error::Error + std::fmt::Display> { a }

// headwater_protocol::EncodeError
fn EncodeError_members(a: &EncodeError) { match a { EncodeError::NotInVersion(b0) => { let _: *const &'static str = b0; } EncodeError::Null => {  } EncodeError::StringTooLong => {  } EncodeError::TooLong => {  } EncodeError::RecordsElsewhere => {  } EncodeError::Version(b0) => { let _: *const i16 = b0; } } }
fn EncodeError_traits(a: Box<EncodeError>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + std::error::Error + std::fmt::Display> { a }

// headwater_protocol::Message
fn Message_NAME<This: headwater_protocol::Message>() -> &'static str { <This as headwater_protocol::Message>::NAME }
fn Message_KEY<This: headwater_protocol::Message>() -> i16 { <This as headwater_protocol::Message>::KEY }
fn Message_MIN_VERSION<This: headwater_protocol::Message>() -> i16 { <This as headwater_protocol::Message>::MIN_VERSION }
fn Message_MAX_VERSION<This: headwater_protocol::Message>() -> i16 { <This as headwater_protocol::Message>::MAX_VERSION }
fn Message_FLEXIBLE_FROM<This: headwater_protocol::Message>() -> i16 { <This as headwater_protocol::Message>::FLEXIBLE_FROM }
fn Message_get_fields<This: headwater_protocol::Message>(r: &mut Reader<'_>, version: i16) -> This { <This as headwater_protocol::Message>::get_fields(r, version) }
fn Message_put_fields<This: headwater_protocol::Message>(this: &This, w: &mut Writer, version: i16) { <This as headwater_protocol::Message>::put_fields(this, w, version) }
fn Message_visit_error_codes<This: headwater_protocol::Message>(this: &This, visit: &mut dyn FnMut(i16)) { <This as headwater_protocol::Message>::visit_error_codes(this, visit) }
fn Message_decode_message<This: headwater_protocol::Message>(r: &mut Reader<'_>, version: i16) -> Result<This, DecodeError> { <This as headwater_protocol::Message>::decode_message(r, version) }
fn Message_encode_message<This: headwater_protocol::Message>(this: &This, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <This as headwater_protocol::Message>::encode_message(this, w, version) }
fn Message_supertraits<This: headwater_protocol::Message>(a: This) -> impl Sized + Default + Clone + std::fmt::Debug + PartialEq { a }
const _: () = { struct Own<This>(*const This); impl<This: headwater_protocol::Message> headwater_protocol::Message for Own<This> where Self: Sized + Default + Clone + std::fmt::Debug + PartialEq { const NAME: &'static str = loop {}; const KEY: i16 = loop {}; const MIN_VERSION: i16 = loop {}; const MAX_VERSION: i16 = loop {}; const FLEXIBLE_FROM: i16 = loop {}; fn get_fields(r: &mut Reader<'_>, version: i16) -> Self { loop {} } fn put_fields(self: &Self, w: &mut Writer, version: i16) -> () { loop {} } } };
const _: () = { struct Own<This>(*const This); impl<This: headwater_protocol::Message> headwater_protocol::Message for Own<This> where Self: Sized + Default + Clone + std::fmt::Debug + PartialEq { const NAME: &'static str = loop {}; const KEY: i16 = loop {}; const MIN_VERSION: i16 = loop {}; const MAX_VERSION: i16 = loop {}; const FLEXIBLE_FROM: i16 = loop {}; fn get_fields(r: &mut Reader<'_>, version: i16) -> Self { loop {} } fn put_fields(self: &Self, w: &mut Writer, version: i16) -> () { loop {} } fn visit_error_codes(self: &Self, visit: &mut dyn FnMut(i16)) -> () { loop {} } fn decode_message(r: &mut Reader<'_>, version: i16) -> Result<Self, DecodeError> { loop {} } fn encode_message(self: &Self, w: &mut Writer, version: i16) -> Result<(), EncodeError> { loop {} } } };
fn Message_traits(a: Box<AddOffsetsToTxnRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_2(a: Box<AddOffsetsToTxnResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_3(a: Box<AddPartitionsToTxnRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_4(a: Box<AddPartitionsToTxnResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_5(a: Box<AddRaftVoterRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_6(a: Box<AddRaftVoterResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_7(a: Box<AllocateProducerIdsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_8(a: Box<AllocateProducerIdsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_9(a: Box<AlterClientQuotasRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_10(a: Box<AlterClientQuotasResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_11(a: Box<AlterConfigsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_12(a: Box<AlterConfigsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_13(a: Box<AlterPartitionReassignmentsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_14(a: Box<AlterPartitionReassignmentsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_15(a: Box<AlterPartitionRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_16(a: Box<AlterPartitionResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_17(a: Box<AlterReplicaLogDirsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_18(a: Box<AlterReplicaLogDirsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_19(a: Box<AlterShareGroupOffsetsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_20(a: Box<AlterShareGroupOffsetsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_21(a: Box<AlterUserScramCredentialsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_22(a: Box<AlterUserScramCredentialsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_23(a: Box<ApiVersionsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_24(a: Box<ApiVersionsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_25(a: Box<AssignReplicasToDirsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_26(a: Box<AssignReplicasToDirsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_27(a: Box<BeginQuorumEpochRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_28(a: Box<BeginQuorumEpochResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_29(a: Box<BrokerHeartbeatRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_30(a: Box<BrokerHeartbeatResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_31(a: Box<BrokerRegistrationRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_32(a: Box<BrokerRegistrationResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_33(a: Box<ConsumerGroupDescribeRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_34(a: Box<ConsumerGroupDescribeResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_35(a: Box<ConsumerGroupHeartbeatRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_36(a: Box<ConsumerGroupHeartbeatResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_37(a: Box<ControllerRegistrationRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_38(a: Box<ControllerRegistrationResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_39(a: Box<CreateAclsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_40(a: Box<CreateAclsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_41(a: Box<CreateDelegationTokenRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_42(a: Box<CreateDelegationTokenResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_43(a: Box<CreatePartitionsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_44(a: Box<CreatePartitionsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_45(a: Box<CreateTopicsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_46(a: Box<CreateTopicsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_47(a: Box<DeleteAclsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_48(a: Box<DeleteAclsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_49(a: Box<DeleteGroupsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_50(a: Box<DeleteGroupsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_51(a: Box<DeleteRecordsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_52(a: Box<DeleteRecordsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_53(a: Box<DeleteShareGroupOffsetsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_54(a: Box<DeleteShareGroupOffsetsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_55(a: Box<DeleteShareGroupStateRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_56(a: Box<DeleteShareGroupStateResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_57(a: Box<DeleteTopicsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_58(a: Box<DeleteTopicsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_59(a: Box<DescribeAclsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_60(a: Box<DescribeAclsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_61(a: Box<DescribeClientQuotasRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_62(a: Box<DescribeClientQuotasResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_63(a: Box<DescribeClusterRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_64(a: Box<DescribeClusterResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_65(a: Box<DescribeConfigsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_66(a: Box<DescribeConfigsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_67(a: Box<DescribeDelegationTokenRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_68(a: Box<DescribeDelegationTokenResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_69(a: Box<DescribeGroupsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_70(a: Box<DescribeGroupsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_71(a: Box<DescribeLogDirsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_72(a: Box<DescribeLogDirsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_73(a: Box<DescribeProducersRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_74(a: Box<DescribeProducersResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_75(a: Box<DescribeQuorumRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_76(a: Box<DescribeQuorumResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_77(a: Box<DescribeShareGroupOffsetsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_78(a: Box<DescribeShareGroupOffsetsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_79(a: Box<DescribeTopicPartitionsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_80(a: Box<DescribeTopicPartitionsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_81(a: Box<DescribeTransactionsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_82(a: Box<DescribeTransactionsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_83(a: Box<DescribeUserScramCredentialsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_84(a: Box<DescribeUserScramCredentialsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_85(a: Box<ElectLeadersRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_86(a: Box<ElectLeadersResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_87(a: Box<EndQuorumEpochRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_88(a: Box<EndQuorumEpochResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_89(a: Box<EndTxnRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_90(a: Box<EndTxnResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_91(a: Box<EnvelopeRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_92(a: Box<EnvelopeResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_93(a: Box<ExpireDelegationTokenRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_94(a: Box<ExpireDelegationTokenResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_95(a: Box<FetchRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_96(a: Box<FetchResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_97(a: Box<FetchSnapshotRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_98(a: Box<FetchSnapshotResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_99(a: Box<FindCoordinatorRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_100(a: Box<FindCoordinatorResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_101(a: Box<GetTelemetrySubscriptionsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_102(a: Box<GetTelemetrySubscriptionsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_103(a: Box<HeartbeatRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_104(a: Box<HeartbeatResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_105(a: Box<IncrementalAlterConfigsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_106(a: Box<IncrementalAlterConfigsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_107(a: Box<InitProducerIdRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_108(a: Box<InitProducerIdResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_109(a: Box<InitializeShareGroupStateRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_110(a: Box<InitializeShareGroupStateResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_111(a: Box<JoinGroupRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_112(a: Box<JoinGroupResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_113(a: Box<LeaveGroupRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_114(a: Box<LeaveGroupResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_115(a: Box<ListConfigResourcesRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_116(a: Box<ListConfigResourcesResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_117(a: Box<ListGroupsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_118(a: Box<ListGroupsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_119(a: Box<ListOffsetsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_120(a: Box<ListOffsetsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_121(a: Box<ListPartitionReassignmentsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_122(a: Box<ListPartitionReassignmentsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_123(a: Box<ListTransactionsRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_124(a: Box<ListTransactionsResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_125(a: Box<MetadataRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_126(a: Box<MetadataResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_127(a: Box<OffsetCommitRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_128(a: Box<OffsetCommitResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_129(a: Box<OffsetDeleteRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_130(a: Box<OffsetDeleteResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_131(a: Box<OffsetFetchRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_132(a: Box<OffsetFetchResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_133(a: Box<OffsetForLeaderEpochRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_134(a: Box<OffsetForLeaderEpochResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_135(a: Box<ProduceRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_136(a: Box<ProduceResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_137(a: Box<PushTelemetryRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_138(a: Box<PushTelemetryResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_139(a: Box<ReadShareGroupStateRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_140(a: Box<ReadShareGroupStateResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_141(a: Box<ReadShareGroupStateSummaryRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_142(a: Box<ReadShareGroupStateSummaryResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_143(a: Box<RemoveRaftVoterRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_144(a: Box<RemoveRaftVoterResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_145(a: Box<RenewDelegationTokenRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_146(a: Box<RenewDelegationTokenResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_147(a: Box<SaslAuthenticateRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_148(a: Box<SaslAuthenticateResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_149(a: Box<SaslHandshakeRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_150(a: Box<SaslHandshakeResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_151(a: Box<ShareAcknowledgeRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_152(a: Box<ShareAcknowledgeResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_153(a: Box<ShareFetchRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_154(a: Box<ShareFetchResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_155(a: Box<ShareGroupDescribeRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_156(a: Box<ShareGroupDescribeResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_157(a: Box<ShareGroupHeartbeatRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_158(a: Box<ShareGroupHeartbeatResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_159(a: Box<StreamsGroupDescribeRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_160(a: Box<StreamsGroupDescribeResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_161(a: Box<StreamsGroupHeartbeatRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_162(a: Box<StreamsGroupHeartbeatResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_163(a: Box<StreamsGroupTopologyDescriptionUpdateRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_164(a: Box<StreamsGroupTopologyDescriptionUpdateResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_165(a: Box<SyncGroupRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_166(a: Box<SyncGroupResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_167(a: Box<TxnOffsetCommitRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_168(a: Box<TxnOffsetCommitResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_169(a: Box<UnregisterBrokerRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_170(a: Box<UnregisterBrokerResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_171(a: Box<UnregisterControllerRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_172(a: Box<UnregisterControllerResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_173(a: Box<UpdateFeaturesRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_174(a: Box<UpdateFeaturesResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_175(a: Box<UpdateRaftVoterRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_176(a: Box<UpdateRaftVoterResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_177(a: Box<VoteRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_178(a: Box<VoteResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_179(a: Box<WriteShareGroupStateRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_180(a: Box<WriteShareGroupStateResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_181(a: Box<WriteTxnMarkersRequest>) -> Box<impl ?Sized + headwater_protocol::Message> { a }
fn Message_traits_182(a: Box<WriteTxnMarkersResponse>) -> Box<impl ?Sized + headwater_protocol::Message> { a }

// headwater_client::Request
fn Request_API<This: headwater_client::Request>() -> ApiKey { <This as headwater_client::Request>::API }
fn Request_Response<This: headwater_client::Request>(a: Box<<This as headwater_client::Request>::Response>) -> Box<impl headwater_protocol::Message> { a }
fn Request_supertraits<This: headwater_client::Request>(a: This) -> impl headwater_protocol::Message { a }
const _: () = { struct Own<This>(*const This); impl<This: headwater_client::Request> headwater_client::Request for Own<This> where Self: headwater_protocol::Message { const API: ApiKey = loop {}; type Response = <This as headwater_client::Request>::Response; } };
fn Request_traits(a: Box<AddOffsetsToTxnRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = AddOffsetsToTxnResponse>> { a }
fn Request_traits_2(a: Box<AddPartitionsToTxnRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = AddPartitionsToTxnResponse>> { a }
fn Request_traits_3(a: Box<AddRaftVoterRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = AddRaftVoterResponse>> { a }
fn Request_traits_4(a: Box<AllocateProducerIdsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = AllocateProducerIdsResponse>> { a }
fn Request_traits_5(a: Box<AlterClientQuotasRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = AlterClientQuotasResponse>> { a }
fn Request_traits_6(a: Box<AlterConfigsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = AlterConfigsResponse>> { a }
fn Request_traits_7(a: Box<AlterPartitionReassignmentsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = AlterPartitionReassignmentsResponse>> { a }
fn Request_traits_8(a: Box<AlterPartitionRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = AlterPartitionResponse>> { a }
fn Request_traits_9(a: Box<AlterReplicaLogDirsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = AlterReplicaLogDirsResponse>> { a }
fn Request_traits_10(a: Box<AlterShareGroupOffsetsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = AlterShareGroupOffsetsResponse>> { a }
fn Request_traits_11(a: Box<AlterUserScramCredentialsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = AlterUserScramCredentialsResponse>> { a }
fn Request_traits_12(a: Box<ApiVersionsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = ApiVersionsResponse>> { a }
fn Request_traits_13(a: Box<AssignReplicasToDirsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = AssignReplicasToDirsResponse>> { a }
fn Request_traits_14(a: Box<BeginQuorumEpochRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = BeginQuorumEpochResponse>> { a }
fn Request_traits_15(a: Box<BrokerHeartbeatRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = BrokerHeartbeatResponse>> { a }
fn Request_traits_16(a: Box<BrokerRegistrationRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = BrokerRegistrationResponse>> { a }
fn Request_traits_17(a: Box<ConsumerGroupDescribeRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = ConsumerGroupDescribeResponse>> { a }
fn Request_traits_18(a: Box<ConsumerGroupHeartbeatRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = ConsumerGroupHeartbeatResponse>> { a }
fn Request_traits_19(a: Box<ControllerRegistrationRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = ControllerRegistrationResponse>> { a }
fn Request_traits_20(a: Box<CreateAclsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = CreateAclsResponse>> { a }
fn Request_traits_21(a: Box<CreateDelegationTokenRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = CreateDelegationTokenResponse>> { a }
fn Request_traits_22(a: Box<CreatePartitionsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = CreatePartitionsResponse>> { a }
fn Request_traits_23(a: Box<CreateTopicsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = CreateTopicsResponse>> { a }
fn Request_traits_24(a: Box<DeleteAclsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = DeleteAclsResponse>> { a }
fn Request_traits_25(a: Box<DeleteGroupsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = DeleteGroupsResponse>> { a }
fn Request_traits_26(a: Box<DeleteRecordsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = DeleteRecordsResponse>> { a }
fn Request_traits_27(a: Box<DeleteShareGroupOffsetsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = DeleteShareGroupOffsetsResponse>> { a }
fn Request_traits_28(a: Box<DeleteShareGroupStateRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = DeleteShareGroupStateResponse>> { a }
fn Request_traits_29(a: Box<DeleteTopicsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = DeleteTopicsResponse>> { a }
fn Request_traits_30(a: Box<DescribeAclsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = DescribeAclsResponse>> { a }
fn Request_traits_31(a: Box<DescribeClientQuotasRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = DescribeClientQuotasResponse>> { a }
fn Request_traits_32(a: Box<DescribeClusterRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = DescribeClusterResponse>> { a }
fn Request_traits_33(a: Box<DescribeConfigsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = DescribeConfigsResponse>> { a }
fn Request_traits_34(a: Box<DescribeDelegationTokenRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = DescribeDelegationTokenResponse>> { a }
fn Request_traits_35(a: Box<DescribeGroupsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = DescribeGroupsResponse>> { a }
fn Request_traits_36(a: Box<DescribeLogDirsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = DescribeLogDirsResponse>> { a }
fn Request_traits_37(a: Box<DescribeProducersRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = DescribeProducersResponse>> { a }
fn Request_traits_38(a: Box<DescribeQuorumRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = DescribeQuorumResponse>> { a }
fn Request_traits_39(a: Box<DescribeShareGroupOffsetsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = DescribeShareGroupOffsetsResponse>> { a }
fn Request_traits_40(a: Box<DescribeTopicPartitionsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = DescribeTopicPartitionsResponse>> { a }
fn Request_traits_41(a: Box<DescribeTransactionsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = DescribeTransactionsResponse>> { a }
fn Request_traits_42(a: Box<DescribeUserScramCredentialsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = DescribeUserScramCredentialsResponse>> { a }
fn Request_traits_43(a: Box<ElectLeadersRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = ElectLeadersResponse>> { a }
fn Request_traits_44(a: Box<EndQuorumEpochRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = EndQuorumEpochResponse>> { a }
fn Request_traits_45(a: Box<EndTxnRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = EndTxnResponse>> { a }
fn Request_traits_46(a: Box<EnvelopeRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = EnvelopeResponse>> { a }
fn Request_traits_47(a: Box<ExpireDelegationTokenRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = ExpireDelegationTokenResponse>> { a }
fn Request_traits_48(a: Box<FetchRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = FetchResponse>> { a }
fn Request_traits_49(a: Box<FetchSnapshotRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = FetchSnapshotResponse>> { a }
fn Request_traits_50(a: Box<FindCoordinatorRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = FindCoordinatorResponse>> { a }
fn Request_traits_51(a: Box<GetTelemetrySubscriptionsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = GetTelemetrySubscriptionsResponse>> { a }
fn Request_traits_52(a: Box<HeartbeatRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = HeartbeatResponse>> { a }
fn Request_traits_53(a: Box<IncrementalAlterConfigsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = IncrementalAlterConfigsResponse>> { a }
fn Request_traits_54(a: Box<InitProducerIdRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = InitProducerIdResponse>> { a }
fn Request_traits_55(a: Box<InitializeShareGroupStateRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = InitializeShareGroupStateResponse>> { a }
fn Request_traits_56(a: Box<JoinGroupRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = JoinGroupResponse>> { a }
fn Request_traits_57(a: Box<LeaveGroupRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = LeaveGroupResponse>> { a }
fn Request_traits_58(a: Box<ListConfigResourcesRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = ListConfigResourcesResponse>> { a }
fn Request_traits_59(a: Box<ListGroupsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = ListGroupsResponse>> { a }
fn Request_traits_60(a: Box<ListOffsetsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = ListOffsetsResponse>> { a }
fn Request_traits_61(a: Box<ListPartitionReassignmentsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = ListPartitionReassignmentsResponse>> { a }
fn Request_traits_62(a: Box<ListTransactionsRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = ListTransactionsResponse>> { a }
fn Request_traits_63(a: Box<MetadataRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = MetadataResponse>> { a }
fn Request_traits_64(a: Box<OffsetCommitRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = OffsetCommitResponse>> { a }
fn Request_traits_65(a: Box<OffsetDeleteRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = OffsetDeleteResponse>> { a }
fn Request_traits_66(a: Box<OffsetFetchRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = OffsetFetchResponse>> { a }
fn Request_traits_67(a: Box<OffsetForLeaderEpochRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = OffsetForLeaderEpochResponse>> { a }
fn Request_traits_68(a: Box<ProduceRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = ProduceResponse>> { a }
fn Request_traits_69(a: Box<PushTelemetryRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = PushTelemetryResponse>> { a }
fn Request_traits_70(a: Box<ReadShareGroupStateRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = ReadShareGroupStateResponse>> { a }
fn Request_traits_71(a: Box<ReadShareGroupStateSummaryRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = ReadShareGroupStateSummaryResponse>> { a }
fn Request_traits_72(a: Box<RemoveRaftVoterRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = RemoveRaftVoterResponse>> { a }
fn Request_traits_73(a: Box<RenewDelegationTokenRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = RenewDelegationTokenResponse>> { a }
fn Request_traits_74(a: Box<SaslAuthenticateRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = SaslAuthenticateResponse>> { a }
fn Request_traits_75(a: Box<SaslHandshakeRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = SaslHandshakeResponse>> { a }
fn Request_traits_76(a: Box<ShareAcknowledgeRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = ShareAcknowledgeResponse>> { a }
fn Request_traits_77(a: Box<ShareFetchRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = ShareFetchResponse>> { a }
fn Request_traits_78(a: Box<ShareGroupDescribeRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = ShareGroupDescribeResponse>> { a }
fn Request_traits_79(a: Box<ShareGroupHeartbeatRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = ShareGroupHeartbeatResponse>> { a }
fn Request_traits_80(a: Box<StreamsGroupDescribeRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = StreamsGroupDescribeResponse>> { a }
fn Request_traits_81(a: Box<StreamsGroupHeartbeatRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = StreamsGroupHeartbeatResponse>> { a }
fn Request_traits_82(a: Box<StreamsGroupTopologyDescriptionUpdateRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = StreamsGroupTopologyDescriptionUpdateResponse>> { a }
fn Request_traits_83(a: Box<SyncGroupRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = SyncGroupResponse>> { a }
fn Request_traits_84(a: Box<TxnOffsetCommitRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = TxnOffsetCommitResponse>> { a }
fn Request_traits_85(a: Box<UnregisterBrokerRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = UnregisterBrokerResponse>> { a }
fn Request_traits_86(a: Box<UnregisterControllerRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = UnregisterControllerResponse>> { a }
fn Request_traits_87(a: Box<UpdateFeaturesRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = UpdateFeaturesResponse>> { a }
fn Request_traits_88(a: Box<UpdateRaftVoterRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = UpdateRaftVoterResponse>> { a }
fn Request_traits_89(a: Box<VoteRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = VoteResponse>> { a }
fn Request_traits_90(a: Box<WriteShareGroupStateRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = WriteShareGroupStateResponse>> { a }
fn Request_traits_91(a: Box<WriteTxnMarkersRequest>) -> Box<impl ?Sized + headwater_client::Request<Response = WriteTxnMarkersResponse>> { a }

// headwater_client::messages::add_offsets_to_txn_request::AddOffsetsToTxnRequest
fn AddOffsetsToTxnRequest_members(a: &AddOffsetsToTxnRequest) { match a { AddOffsetsToTxnRequest { transactional_id: b0, producer_id: b1, producer_epoch: b2, group_id: b3 } => { let _: *const String = b0; let _: *const i64 = b1; let _: *const i16 = b2; let _: *const String = b3; } } }
fn AddOffsetsToTxnRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<AddOffsetsToTxnRequest, DecodeError> { <AddOffsetsToTxnRequest>::decode(r, version) }
fn AddOffsetsToTxnRequest_encode(this: &AddOffsetsToTxnRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <AddOffsetsToTxnRequest>::encode(this, w, version) }
fn AddOffsetsToTxnRequest_traits(a: Box<AddOffsetsToTxnRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = AddOffsetsToTxnResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::add_offsets_to_txn_response::AddOffsetsToTxnResponse
fn AddOffsetsToTxnResponse_members(a: &AddOffsetsToTxnResponse) { match a { AddOffsetsToTxnResponse { throttle_time_ms: b0, error_code: b1 } => { let _: *const i32 = b0; let _: *const i16 = b1; } } }
fn AddOffsetsToTxnResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<AddOffsetsToTxnResponse, DecodeError> { <AddOffsetsToTxnResponse>::decode(r, version) }
fn AddOffsetsToTxnResponse_encode(this: &AddOffsetsToTxnResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <AddOffsetsToTxnResponse>::encode(this, w, version) }
fn AddOffsetsToTxnResponse_traits(a: Box<AddOffsetsToTxnResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::add_partitions_to_txn_request::AddPartitionsToTxnRequest
fn AddPartitionsToTxnRequest_members(a: &AddPartitionsToTxnRequest) { match a { AddPartitionsToTxnRequest { transactions: b0, v3_and_below_transactional_id: b1, v3_and_below_producer_id: b2, v3_and_below_producer_epoch: b3, v3_and_below_topics: b4 } => { let _: *const Vec<AddPartitionsToTxnTransaction> = b0; let _: *const String = b1; let _: *const i64 = b2; let _: *const i16 = b3; let _: *const Vec<AddPartitionsToTxnTopic> = b4; } } }
fn AddPartitionsToTxnRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<AddPartitionsToTxnRequest, DecodeError> { <AddPartitionsToTxnRequest>::decode(r, version) }
fn AddPartitionsToTxnRequest_encode(this: &AddPartitionsToTxnRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <AddPartitionsToTxnRequest>::encode(this, w, version) }
fn AddPartitionsToTxnRequest_traits(a: Box<AddPartitionsToTxnRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = AddPartitionsToTxnResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::add_partitions_to_txn_request::AddPartitionsToTxnTopic
fn AddPartitionsToTxnTopic_members(a: &AddPartitionsToTxnTopic) { match a { AddPartitionsToTxnTopic { name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<i32> = b1; } } }
fn AddPartitionsToTxnTopic_traits(a: Box<AddPartitionsToTxnTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::add_partitions_to_txn_request::AddPartitionsToTxnTransaction
fn AddPartitionsToTxnTransaction_members(a: &AddPartitionsToTxnTransaction) { match a { AddPartitionsToTxnTransaction { transactional_id: b0, producer_id: b1, producer_epoch: b2, verify_only: b3, topics: b4 } => { let _: *const String = b0; let _: *const i64 = b1; let _: *const i16 = b2; let _: *const bool = b3; let _: *const Vec<AddPartitionsToTxnTopic> = b4; } } }
fn AddPartitionsToTxnTransaction_traits(a: Box<AddPartitionsToTxnTransaction>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::add_partitions_to_txn_response::AddPartitionsToTxnPartitionResult
fn AddPartitionsToTxnPartitionResult_members(a: &AddPartitionsToTxnPartitionResult) { match a { AddPartitionsToTxnPartitionResult { partition_index: b0, partition_error_code: b1 } => { let _: *const i32 = b0; let _: *const i16 = b1; } } }
fn AddPartitionsToTxnPartitionResult_traits(a: Box<AddPartitionsToTxnPartitionResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::add_partitions_to_txn_response::AddPartitionsToTxnResponse
fn AddPartitionsToTxnResponse_members(a: &AddPartitionsToTxnResponse) { match a { AddPartitionsToTxnResponse { throttle_time_ms: b0, error_code: b1, results_by_transaction: b2, results_by_topic_v3_and_below: b3 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Vec<AddPartitionsToTxnResult> = b2; let _: *const Vec<AddPartitionsToTxnTopicResult> = b3; } } }
fn AddPartitionsToTxnResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<AddPartitionsToTxnResponse, DecodeError> { <AddPartitionsToTxnResponse>::decode(r, version) }
fn AddPartitionsToTxnResponse_encode(this: &AddPartitionsToTxnResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <AddPartitionsToTxnResponse>::encode(this, w, version) }
fn AddPartitionsToTxnResponse_traits(a: Box<AddPartitionsToTxnResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::add_partitions_to_txn_response::AddPartitionsToTxnResult
fn AddPartitionsToTxnResult_members(a: &AddPartitionsToTxnResult) { match a { AddPartitionsToTxnResult { transactional_id: b0, topic_results: b1 } => { let _: *const String = b0; let _: *const Vec<AddPartitionsToTxnTopicResult> = b1; } } }
fn AddPartitionsToTxnResult_traits(a: Box<AddPartitionsToTxnResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::add_partitions_to_txn_response::AddPartitionsToTxnTopicResult
fn AddPartitionsToTxnTopicResult_members(a: &AddPartitionsToTxnTopicResult) { match a { AddPartitionsToTxnTopicResult { name: b0, results_by_partition: b1 } => { let _: *const String = b0; let _: *const Vec<AddPartitionsToTxnPartitionResult> = b1; } } }
fn AddPartitionsToTxnTopicResult_traits(a: Box<AddPartitionsToTxnTopicResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::add_raft_voter_request::AddRaftVoterRequest
fn AddRaftVoterRequest_members(a: &AddRaftVoterRequest) { match a { AddRaftVoterRequest { cluster_id: b0, timeout_ms: b1, voter_id: b2, voter_directory_id: b3, listeners: b4, ack_when_committed: b5 } => { let _: *const Option<String> = b0; let _: *const i32 = b1; let _: *const i32 = b2; let _: *const Uuid = b3; let _: *const Vec<headwater_client::messages::add_raft_voter_request::Listener> = b4; let _: *const bool = b5; } } }
fn AddRaftVoterRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<AddRaftVoterRequest, DecodeError> { <AddRaftVoterRequest>::decode(r, version) }
fn AddRaftVoterRequest_encode(this: &AddRaftVoterRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <AddRaftVoterRequest>::encode(this, w, version) }
fn AddRaftVoterRequest_traits(a: Box<AddRaftVoterRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = AddRaftVoterResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::add_raft_voter_request::Listener
fn Listener_members_2(a: &headwater_client::messages::add_raft_voter_request::Listener) { match a { headwater_client::messages::add_raft_voter_request::Listener { name: b0, host: b1, port: b2 } => { let _: *const String = b0; let _: *const String = b1; let _: *const u16 = b2; } } }
fn Listener_traits_2(a: Box<headwater_client::messages::add_raft_voter_request::Listener>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::add_raft_voter_response::AddRaftVoterResponse
fn AddRaftVoterResponse_members(a: &AddRaftVoterResponse) { match a { AddRaftVoterResponse { throttle_time_ms: b0, error_code: b1, error_message: b2 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; } } }
fn AddRaftVoterResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<AddRaftVoterResponse, DecodeError> { <AddRaftVoterResponse>::decode(r, version) }
fn AddRaftVoterResponse_encode(this: &AddRaftVoterResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <AddRaftVoterResponse>::encode(this, w, version) }
fn AddRaftVoterResponse_traits(a: Box<AddRaftVoterResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::allocate_producer_ids_request::AllocateProducerIdsRequest
fn AllocateProducerIdsRequest_members(a: &AllocateProducerIdsRequest) { match a { AllocateProducerIdsRequest { broker_id: b0, broker_epoch: b1 } => { let _: *const i32 = b0; let _: *const i64 = b1; } } }
fn AllocateProducerIdsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<AllocateProducerIdsRequest, DecodeError> { <AllocateProducerIdsRequest>::decode(r, version) }
fn AllocateProducerIdsRequest_encode(this: &AllocateProducerIdsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <AllocateProducerIdsRequest>::encode(this, w, version) }
fn AllocateProducerIdsRequest_traits(a: Box<AllocateProducerIdsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = AllocateProducerIdsResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::allocate_producer_ids_response::AllocateProducerIdsResponse
fn AllocateProducerIdsResponse_members(a: &AllocateProducerIdsResponse) { match a { AllocateProducerIdsResponse { throttle_time_ms: b0, error_code: b1, producer_id_start: b2, producer_id_len: b3 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const i64 = b2; let _: *const i32 = b3; } } }
fn AllocateProducerIdsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<AllocateProducerIdsResponse, DecodeError> { <AllocateProducerIdsResponse>::decode(r, version) }
fn AllocateProducerIdsResponse_encode(this: &AllocateProducerIdsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <AllocateProducerIdsResponse>::encode(this, w, version) }
fn AllocateProducerIdsResponse_traits(a: Box<AllocateProducerIdsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_client_quotas_request::AlterClientQuotasRequest
fn AlterClientQuotasRequest_members(a: &AlterClientQuotasRequest) { match a { AlterClientQuotasRequest { entries: b0, validate_only: b1 } => { let _: *const Vec<headwater_client::messages::alter_client_quotas_request::EntryData> = b0; let _: *const bool = b1; } } }
fn AlterClientQuotasRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<AlterClientQuotasRequest, DecodeError> { <AlterClientQuotasRequest>::decode(r, version) }
fn AlterClientQuotasRequest_encode(this: &AlterClientQuotasRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <AlterClientQuotasRequest>::encode(this, w, version) }
fn AlterClientQuotasRequest_traits(a: Box<AlterClientQuotasRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = AlterClientQuotasResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_client_quotas_request::EntityData
fn EntityData_members(a: &headwater_client::messages::alter_client_quotas_request::EntityData) { match a { headwater_client::messages::alter_client_quotas_request::EntityData { entity_type: b0, entity_name: b1 } => { let _: *const String = b0; let _: *const Option<String> = b1; } } }
fn EntityData_traits(a: Box<headwater_client::messages::alter_client_quotas_request::EntityData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::alter_client_quotas_request::EntryData
fn EntryData_members(a: &headwater_client::messages::alter_client_quotas_request::EntryData) { match a { headwater_client::messages::alter_client_quotas_request::EntryData { entity: b0, ops: b1 } => { let _: *const Vec<headwater_client::messages::alter_client_quotas_request::EntityData> = b0; let _: *const Vec<OpData> = b1; } } }
fn EntryData_traits(a: Box<headwater_client::messages::alter_client_quotas_request::EntryData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_client_quotas_request::OpData
fn OpData_members(a: &OpData) { match a { OpData { key: b0, value: b1, remove: b2 } => { let _: *const String = b0; let _: *const f64 = b1; let _: *const bool = b2; } } }
fn OpData_traits(a: Box<OpData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_client_quotas_response::AlterClientQuotasResponse
fn AlterClientQuotasResponse_members(a: &AlterClientQuotasResponse) { match a { AlterClientQuotasResponse { throttle_time_ms: b0, entries: b1 } => { let _: *const i32 = b0; let _: *const Vec<headwater_client::messages::alter_client_quotas_response::EntryData> = b1; } } }
fn AlterClientQuotasResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<AlterClientQuotasResponse, DecodeError> { <AlterClientQuotasResponse>::decode(r, version) }
fn AlterClientQuotasResponse_encode(this: &AlterClientQuotasResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <AlterClientQuotasResponse>::encode(this, w, version) }
fn AlterClientQuotasResponse_traits(a: Box<AlterClientQuotasResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_client_quotas_response::EntityData
fn EntityData_members_2(a: &headwater_client::messages::alter_client_quotas_response::EntityData) { match a { headwater_client::messages::alter_client_quotas_response::EntityData { entity_type: b0, entity_name: b1 } => { let _: *const String = b0; let _: *const Option<String> = b1; } } }
fn EntityData_traits_2(a: Box<headwater_client::messages::alter_client_quotas_response::EntityData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::alter_client_quotas_response::EntryData
fn EntryData_members_2(a: &headwater_client::messages::alter_client_quotas_response::EntryData) { match a { headwater_client::messages::alter_client_quotas_response::EntryData { error_code: b0, error_message: b1, entity: b2 } => { let _: *const i16 = b0; let _: *const Option<String> = b1; let _: *const Vec<headwater_client::messages::alter_client_quotas_response::EntityData> = b2; } } }
fn EntryData_traits_2(a: Box<headwater_client::messages::alter_client_quotas_response::EntryData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::alter_configs_request::AlterConfigsRequest
fn AlterConfigsRequest_members(a: &AlterConfigsRequest) { match a { AlterConfigsRequest { resources: b0, validate_only: b1 } => { let _: *const Vec<headwater_client::messages::alter_configs_request::AlterConfigsResource> = b0; let _: *const bool = b1; } } }
fn AlterConfigsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<AlterConfigsRequest, DecodeError> { <AlterConfigsRequest>::decode(r, version) }
fn AlterConfigsRequest_encode(this: &AlterConfigsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <AlterConfigsRequest>::encode(this, w, version) }
fn AlterConfigsRequest_traits(a: Box<AlterConfigsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = AlterConfigsResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_configs_request::AlterConfigsResource
fn AlterConfigsResource_members(a: &headwater_client::messages::alter_configs_request::AlterConfigsResource) { match a { headwater_client::messages::alter_configs_request::AlterConfigsResource { resource_type: b0, resource_name: b1, configs: b2 } => { let _: *const i8 = b0; let _: *const String = b1; let _: *const Vec<headwater_client::messages::alter_configs_request::AlterableConfig> = b2; } } }
fn AlterConfigsResource_traits(a: Box<headwater_client::messages::alter_configs_request::AlterConfigsResource>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_configs_request::AlterableConfig
fn AlterableConfig_members(a: &headwater_client::messages::alter_configs_request::AlterableConfig) { match a { headwater_client::messages::alter_configs_request::AlterableConfig { name: b0, value: b1 } => { let _: *const String = b0; let _: *const Option<String> = b1; } } }
fn AlterableConfig_traits(a: Box<headwater_client::messages::alter_configs_request::AlterableConfig>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::alter_configs_response::AlterConfigsResourceResponse
fn AlterConfigsResourceResponse_members(a: &headwater_client::messages::alter_configs_response::AlterConfigsResourceResponse) { match a { headwater_client::messages::alter_configs_response::AlterConfigsResourceResponse { error_code: b0, error_message: b1, resource_type: b2, resource_name: b3 } => { let _: *const i16 = b0; let _: *const Option<String> = b1; let _: *const i8 = b2; let _: *const String = b3; } } }
fn AlterConfigsResourceResponse_traits(a: Box<headwater_client::messages::alter_configs_response::AlterConfigsResourceResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::alter_configs_response::AlterConfigsResponse
fn AlterConfigsResponse_members(a: &AlterConfigsResponse) { match a { AlterConfigsResponse { throttle_time_ms: b0, responses: b1 } => { let _: *const i32 = b0; let _: *const Vec<headwater_client::messages::alter_configs_response::AlterConfigsResourceResponse> = b1; } } }
fn AlterConfigsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<AlterConfigsResponse, DecodeError> { <AlterConfigsResponse>::decode(r, version) }
fn AlterConfigsResponse_encode(this: &AlterConfigsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <AlterConfigsResponse>::encode(this, w, version) }
fn AlterConfigsResponse_traits(a: Box<AlterConfigsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_partition_reassignments_request::AlterPartitionReassignmentsRequest
fn AlterPartitionReassignmentsRequest_members(a: &AlterPartitionReassignmentsRequest) { match a { AlterPartitionReassignmentsRequest { timeout_ms: b0, allow_replication_factor_change: b1, topics: b2 } => { let _: *const i32 = b0; let _: *const bool = b1; let _: *const Vec<ReassignableTopic> = b2; } } }
fn AlterPartitionReassignmentsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<AlterPartitionReassignmentsRequest, DecodeError> { <AlterPartitionReassignmentsRequest>::decode(r, version) }
fn AlterPartitionReassignmentsRequest_encode(this: &AlterPartitionReassignmentsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <AlterPartitionReassignmentsRequest>::encode(this, w, version) }
fn AlterPartitionReassignmentsRequest_traits(a: Box<AlterPartitionReassignmentsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = AlterPartitionReassignmentsResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::alter_partition_reassignments_request::ReassignablePartition
fn ReassignablePartition_members(a: &ReassignablePartition) { match a { ReassignablePartition { partition_index: b0, replicas: b1 } => { let _: *const i32 = b0; let _: *const Option<Vec<i32>> = b1; } } }
fn ReassignablePartition_traits(a: Box<ReassignablePartition>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_partition_reassignments_request::ReassignableTopic
fn ReassignableTopic_members(a: &ReassignableTopic) { match a { ReassignableTopic { name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<ReassignablePartition> = b1; } } }
fn ReassignableTopic_traits(a: Box<ReassignableTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_partition_reassignments_response::AlterPartitionReassignmentsResponse
fn AlterPartitionReassignmentsResponse_members(a: &AlterPartitionReassignmentsResponse) { match a { AlterPartitionReassignmentsResponse { throttle_time_ms: b0, allow_replication_factor_change: b1, error_code: b2, error_message: b3, responses: b4 } => { let _: *const i32 = b0; let _: *const bool = b1; let _: *const i16 = b2; let _: *const Option<String> = b3; let _: *const Vec<ReassignableTopicResponse> = b4; } } }
fn AlterPartitionReassignmentsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<AlterPartitionReassignmentsResponse, DecodeError> { <AlterPartitionReassignmentsResponse>::decode(r, version) }
fn AlterPartitionReassignmentsResponse_encode(this: &AlterPartitionReassignmentsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <AlterPartitionReassignmentsResponse>::encode(this, w, version) }
fn AlterPartitionReassignmentsResponse_traits(a: Box<AlterPartitionReassignmentsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::alter_partition_reassignments_response::ReassignablePartitionResponse
fn ReassignablePartitionResponse_members(a: &ReassignablePartitionResponse) { match a { ReassignablePartitionResponse { partition_index: b0, error_code: b1, error_message: b2 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; } } }
fn ReassignablePartitionResponse_traits(a: Box<ReassignablePartitionResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::alter_partition_reassignments_response::ReassignableTopicResponse
fn ReassignableTopicResponse_members(a: &ReassignableTopicResponse) { match a { ReassignableTopicResponse { name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<ReassignablePartitionResponse> = b1; } } }
fn ReassignableTopicResponse_traits(a: Box<ReassignableTopicResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_partition_request::AlterPartitionRequest
fn AlterPartitionRequest_members(a: &AlterPartitionRequest) { match a { AlterPartitionRequest { broker_id: b0, broker_epoch: b1, topics: b2 } => { let _: *const i32 = b0; let _: *const i64 = b1; let _: *const Vec<headwater_client::messages::alter_partition_request::TopicData> = b2; } } }
fn AlterPartitionRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<AlterPartitionRequest, DecodeError> { <AlterPartitionRequest>::decode(r, version) }
fn AlterPartitionRequest_encode(this: &AlterPartitionRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <AlterPartitionRequest>::encode(this, w, version) }
fn AlterPartitionRequest_traits(a: Box<AlterPartitionRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = AlterPartitionResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::alter_partition_request::BrokerState
fn BrokerState_members(a: &BrokerState) { match a { BrokerState { broker_id: b0, broker_epoch: b1 } => { let _: *const i32 = b0; let _: *const i64 = b1; } } }
fn BrokerState_traits(a: Box<BrokerState>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::alter_partition_request::PartitionData
fn PartitionData_members(a: &headwater_client::messages::alter_partition_request::PartitionData) { match a { headwater_client::messages::alter_partition_request::PartitionData { partition_index: b0, leader_epoch: b1, new_isr: b2, new_isr_with_epochs: b3, leader_recovery_state: b4, partition_epoch: b5 } => { let _: *const i32 = b0; let _: *const i32 = b1; let _: *const Vec<i32> = b2; let _: *const Vec<BrokerState> = b3; let _: *const i8 = b4; let _: *const i32 = b5; } } }
fn PartitionData_traits(a: Box<headwater_client::messages::alter_partition_request::PartitionData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_partition_request::TopicData
fn TopicData_members(a: &headwater_client::messages::alter_partition_request::TopicData) { match a { headwater_client::messages::alter_partition_request::TopicData { topic_id: b0, partitions: b1 } => { let _: *const Uuid = b0; let _: *const Vec<headwater_client::messages::alter_partition_request::PartitionData> = b1; } } }
fn TopicData_traits(a: Box<headwater_client::messages::alter_partition_request::TopicData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_partition_response::AlterPartitionResponse
fn AlterPartitionResponse_members(a: &AlterPartitionResponse) { match a { AlterPartitionResponse { throttle_time_ms: b0, error_code: b1, topics: b2 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Vec<headwater_client::messages::alter_partition_response::TopicData> = b2; } } }
fn AlterPartitionResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<AlterPartitionResponse, DecodeError> { <AlterPartitionResponse>::decode(r, version) }
fn AlterPartitionResponse_encode(this: &AlterPartitionResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <AlterPartitionResponse>::encode(this, w, version) }
fn AlterPartitionResponse_traits(a: Box<AlterPartitionResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_partition_response::PartitionData
fn PartitionData_members_2(a: &headwater_client::messages::alter_partition_response::PartitionData) { match a { headwater_client::messages::alter_partition_response::PartitionData { partition_index: b0, error_code: b1, leader_id: b2, leader_epoch: b3, isr: b4, leader_recovery_state: b5, partition_epoch: b6 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const i32 = b2; let _: *const i32 = b3; let _: *const Vec<i32> = b4; let _: *const i8 = b5; let _: *const i32 = b6; } } }
fn PartitionData_traits_2(a: Box<headwater_client::messages::alter_partition_response::PartitionData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_partition_response::TopicData
fn TopicData_members_2(a: &headwater_client::messages::alter_partition_response::TopicData) { match a { headwater_client::messages::alter_partition_response::TopicData { topic_id: b0, partitions: b1 } => { let _: *const Uuid = b0; let _: *const Vec<headwater_client::messages::alter_partition_response::PartitionData> = b1; } } }
fn TopicData_traits_2(a: Box<headwater_client::messages::alter_partition_response::TopicData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_replica_log_dirs_request::AlterReplicaLogDir
fn AlterReplicaLogDir_members(a: &AlterReplicaLogDir) { match a { AlterReplicaLogDir { path: b0, topics: b1 } => { let _: *const String = b0; let _: *const Vec<AlterReplicaLogDirTopic> = b1; } } }
fn AlterReplicaLogDir_traits(a: Box<AlterReplicaLogDir>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_replica_log_dirs_request::AlterReplicaLogDirTopic
fn AlterReplicaLogDirTopic_members(a: &AlterReplicaLogDirTopic) { match a { AlterReplicaLogDirTopic { name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<i32> = b1; } } }
fn AlterReplicaLogDirTopic_traits(a: Box<AlterReplicaLogDirTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_replica_log_dirs_request::AlterReplicaLogDirsRequest
fn AlterReplicaLogDirsRequest_members(a: &AlterReplicaLogDirsRequest) { match a { AlterReplicaLogDirsRequest { dirs: b0 } => { let _: *const Vec<AlterReplicaLogDir> = b0; } } }
fn AlterReplicaLogDirsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<AlterReplicaLogDirsRequest, DecodeError> { <AlterReplicaLogDirsRequest>::decode(r, version) }
fn AlterReplicaLogDirsRequest_encode(this: &AlterReplicaLogDirsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <AlterReplicaLogDirsRequest>::encode(this, w, version) }
fn AlterReplicaLogDirsRequest_traits(a: Box<AlterReplicaLogDirsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = AlterReplicaLogDirsResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_replica_log_dirs_response::AlterReplicaLogDirPartitionResult
fn AlterReplicaLogDirPartitionResult_members(a: &AlterReplicaLogDirPartitionResult) { match a { AlterReplicaLogDirPartitionResult { partition_index: b0, error_code: b1 } => { let _: *const i32 = b0; let _: *const i16 = b1; } } }
fn AlterReplicaLogDirPartitionResult_traits(a: Box<AlterReplicaLogDirPartitionResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_replica_log_dirs_response::AlterReplicaLogDirTopicResult
fn AlterReplicaLogDirTopicResult_members(a: &AlterReplicaLogDirTopicResult) { match a { AlterReplicaLogDirTopicResult { topic_name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<AlterReplicaLogDirPartitionResult> = b1; } } }
fn AlterReplicaLogDirTopicResult_traits(a: Box<AlterReplicaLogDirTopicResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_replica_log_dirs_response::AlterReplicaLogDirsResponse
fn AlterReplicaLogDirsResponse_members(a: &AlterReplicaLogDirsResponse) { match a { AlterReplicaLogDirsResponse { throttle_time_ms: b0, results: b1 } => { let _: *const i32 = b0; let _: *const Vec<AlterReplicaLogDirTopicResult> = b1; } } }
fn AlterReplicaLogDirsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<AlterReplicaLogDirsResponse, DecodeError> { <AlterReplicaLogDirsResponse>::decode(r, version) }
fn AlterReplicaLogDirsResponse_encode(this: &AlterReplicaLogDirsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <AlterReplicaLogDirsResponse>::encode(this, w, version) }
fn AlterReplicaLogDirsResponse_traits(a: Box<AlterReplicaLogDirsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_share_group_offsets_request::AlterShareGroupOffsetsRequest
fn AlterShareGroupOffsetsRequest_members(a: &AlterShareGroupOffsetsRequest) { match a { AlterShareGroupOffsetsRequest { group_id: b0, topics: b1 } => { let _: *const String = b0; let _: *const Vec<AlterShareGroupOffsetsRequestTopic> = b1; } } }
fn AlterShareGroupOffsetsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<AlterShareGroupOffsetsRequest, DecodeError> { <AlterShareGroupOffsetsRequest>::decode(r, version) }
fn AlterShareGroupOffsetsRequest_encode(this: &AlterShareGroupOffsetsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <AlterShareGroupOffsetsRequest>::encode(this, w, version) }
fn AlterShareGroupOffsetsRequest_traits(a: Box<AlterShareGroupOffsetsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = AlterShareGroupOffsetsResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_share_group_offsets_request::AlterShareGroupOffsetsRequestPartition
fn AlterShareGroupOffsetsRequestPartition_members(a: &AlterShareGroupOffsetsRequestPartition) { match a { AlterShareGroupOffsetsRequestPartition { partition_index: b0, start_offset: b1 } => { let _: *const i32 = b0; let _: *const i64 = b1; } } }
fn AlterShareGroupOffsetsRequestPartition_traits(a: Box<AlterShareGroupOffsetsRequestPartition>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_share_group_offsets_request::AlterShareGroupOffsetsRequestTopic
fn AlterShareGroupOffsetsRequestTopic_members(a: &AlterShareGroupOffsetsRequestTopic) { match a { AlterShareGroupOffsetsRequestTopic { topic_name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<AlterShareGroupOffsetsRequestPartition> = b1; } } }
fn AlterShareGroupOffsetsRequestTopic_traits(a: Box<AlterShareGroupOffsetsRequestTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_share_group_offsets_response::AlterShareGroupOffsetsResponse
fn AlterShareGroupOffsetsResponse_members(a: &AlterShareGroupOffsetsResponse) { match a { AlterShareGroupOffsetsResponse { throttle_time_ms: b0, error_code: b1, error_message: b2, responses: b3 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; let _: *const Vec<AlterShareGroupOffsetsResponseTopic> = b3; } } }
fn AlterShareGroupOffsetsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<AlterShareGroupOffsetsResponse, DecodeError> { <AlterShareGroupOffsetsResponse>::decode(r, version) }
fn AlterShareGroupOffsetsResponse_encode(this: &AlterShareGroupOffsetsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <AlterShareGroupOffsetsResponse>::encode(this, w, version) }
fn AlterShareGroupOffsetsResponse_traits(a: Box<AlterShareGroupOffsetsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_share_group_offsets_response::AlterShareGroupOffsetsResponsePartition
fn AlterShareGroupOffsetsResponsePartition_members(a: &AlterShareGroupOffsetsResponsePartition) { match a { AlterShareGroupOffsetsResponsePartition { partition_index: b0, error_code: b1, error_message: b2 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; } } }
fn AlterShareGroupOffsetsResponsePartition_traits(a: Box<AlterShareGroupOffsetsResponsePartition>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_share_group_offsets_response::AlterShareGroupOffsetsResponseTopic
fn AlterShareGroupOffsetsResponseTopic_members(a: &AlterShareGroupOffsetsResponseTopic) { match a { AlterShareGroupOffsetsResponseTopic { topic_name: b0, topic_id: b1, partitions: b2 } => { let _: *const String = b0; let _: *const Uuid = b1; let _: *const Vec<AlterShareGroupOffsetsResponsePartition> = b2; } } }
fn AlterShareGroupOffsetsResponseTopic_traits(a: Box<AlterShareGroupOffsetsResponseTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_user_scram_credentials_request::AlterUserScramCredentialsRequest
fn AlterUserScramCredentialsRequest_members(a: &AlterUserScramCredentialsRequest) { match a { AlterUserScramCredentialsRequest { deletions: b0, upsertions: b1 } => { let _: *const Vec<ScramCredentialDeletion> = b0; let _: *const Vec<ScramCredentialUpsertion> = b1; } } }
fn AlterUserScramCredentialsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<AlterUserScramCredentialsRequest, DecodeError> { <AlterUserScramCredentialsRequest>::decode(r, version) }
fn AlterUserScramCredentialsRequest_encode(this: &AlterUserScramCredentialsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <AlterUserScramCredentialsRequest>::encode(this, w, version) }
fn AlterUserScramCredentialsRequest_traits(a: Box<AlterUserScramCredentialsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = AlterUserScramCredentialsResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_user_scram_credentials_request::ScramCredentialDeletion
fn ScramCredentialDeletion_members(a: &ScramCredentialDeletion) { match a { ScramCredentialDeletion { name: b0, mechanism: b1 } => { let _: *const String = b0; let _: *const i8 = b1; } } }
fn ScramCredentialDeletion_traits(a: Box<ScramCredentialDeletion>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_user_scram_credentials_request::ScramCredentialUpsertion
fn ScramCredentialUpsertion_members(a: &ScramCredentialUpsertion) { match a { ScramCredentialUpsertion { name: b0, mechanism: b1, iterations: b2, salt: b3, salted_password: b4 } => { let _: *const String = b0; let _: *const i8 = b1; let _: *const i32 = b2; let _: *const Vec<u8> = b3; let _: *const Vec<u8> = b4; } } }
fn ScramCredentialUpsertion_traits(a: Box<ScramCredentialUpsertion>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_user_scram_credentials_response::AlterUserScramCredentialsResponse
fn AlterUserScramCredentialsResponse_members(a: &AlterUserScramCredentialsResponse) { match a { AlterUserScramCredentialsResponse { throttle_time_ms: b0, results: b1 } => { let _: *const i32 = b0; let _: *const Vec<AlterUserScramCredentialsResult> = b1; } } }
fn AlterUserScramCredentialsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<AlterUserScramCredentialsResponse, DecodeError> { <AlterUserScramCredentialsResponse>::decode(r, version) }
fn AlterUserScramCredentialsResponse_encode(this: &AlterUserScramCredentialsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <AlterUserScramCredentialsResponse>::encode(this, w, version) }
fn AlterUserScramCredentialsResponse_traits(a: Box<AlterUserScramCredentialsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::alter_user_scram_credentials_response::AlterUserScramCredentialsResult
fn AlterUserScramCredentialsResult_members(a: &AlterUserScramCredentialsResult) { match a { AlterUserScramCredentialsResult { user: b0, error_code: b1, error_message: b2 } => { let _: *const String = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; } } }
fn AlterUserScramCredentialsResult_traits(a: Box<AlterUserScramCredentialsResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::api_versions_request::ApiVersionsRequest
fn ApiVersionsRequest_members(a: &ApiVersionsRequest) { match a { ApiVersionsRequest { client_software_name: b0, client_software_version: b1 } => { let _: *const String = b0; let _: *const String = b1; } } }
fn ApiVersionsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<ApiVersionsRequest, DecodeError> { <ApiVersionsRequest>::decode(r, version) }
fn ApiVersionsRequest_encode(this: &ApiVersionsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ApiVersionsRequest>::encode(this, w, version) }
fn ApiVersionsRequest_traits(a: Box<ApiVersionsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = ApiVersionsResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::api_versions_response::ApiVersion
fn ApiVersion_members(a: &ApiVersion) { match a { ApiVersion { api_key: b0, min_version: b1, max_version: b2 } => { let _: *const i16 = b0; let _: *const i16 = b1; let _: *const i16 = b2; } } }
fn ApiVersion_traits(a: Box<ApiVersion>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::api_versions_response::ApiVersionsResponse
fn ApiVersionsResponse_members(a: &ApiVersionsResponse) { match a { ApiVersionsResponse { error_code: b0, api_keys: b1, throttle_time_ms: b2, supported_features: b3, finalized_features_epoch: b4, finalized_features: b5, zk_migration_ready: b6 } => { let _: *const i16 = b0; let _: *const Vec<ApiVersion> = b1; let _: *const i32 = b2; let _: *const Vec<SupportedFeatureKey> = b3; let _: *const i64 = b4; let _: *const Vec<FinalizedFeatureKey> = b5; let _: *const bool = b6; } } }
fn ApiVersionsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<ApiVersionsResponse, DecodeError> { <ApiVersionsResponse>::decode(r, version) }
fn ApiVersionsResponse_encode(this: &ApiVersionsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ApiVersionsResponse>::encode(this, w, version) }
fn ApiVersionsResponse_traits(a: Box<ApiVersionsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::api_versions_response::FinalizedFeatureKey
fn FinalizedFeatureKey_members(a: &FinalizedFeatureKey) { match a { FinalizedFeatureKey { name: b0, max_version_level: b1, min_version_level: b2 } => { let _: *const String = b0; let _: *const i16 = b1; let _: *const i16 = b2; } } }
fn FinalizedFeatureKey_traits(a: Box<FinalizedFeatureKey>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::api_versions_response::SupportedFeatureKey
fn SupportedFeatureKey_members(a: &SupportedFeatureKey) { match a { SupportedFeatureKey { name: b0, min_version: b1, max_version: b2 } => { let _: *const String = b0; let _: *const i16 = b1; let _: *const i16 = b2; } } }
fn SupportedFeatureKey_traits(a: Box<SupportedFeatureKey>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::assign_replicas_to_dirs_request::AssignReplicasToDirsRequest
fn AssignReplicasToDirsRequest_members(a: &AssignReplicasToDirsRequest) { match a { AssignReplicasToDirsRequest { broker_id: b0, broker_epoch: b1, directories: b2 } => { let _: *const i32 = b0; let _: *const i64 = b1; let _: *const Vec<headwater_client::messages::assign_replicas_to_dirs_request::DirectoryData> = b2; } } }
fn AssignReplicasToDirsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<AssignReplicasToDirsRequest, DecodeError> { <AssignReplicasToDirsRequest>::decode(r, version) }
fn AssignReplicasToDirsRequest_encode(this: &AssignReplicasToDirsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <AssignReplicasToDirsRequest>::encode(this, w, version) }
fn AssignReplicasToDirsRequest_traits(a: Box<AssignReplicasToDirsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = AssignReplicasToDirsResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::assign_replicas_to_dirs_request::DirectoryData
fn DirectoryData_members(a: &headwater_client::messages::assign_replicas_to_dirs_request::DirectoryData) { match a { headwater_client::messages::assign_replicas_to_dirs_request::DirectoryData { id: b0, topics: b1 } => { let _: *const Uuid = b0; let _: *const Vec<headwater_client::messages::assign_replicas_to_dirs_request::TopicData> = b1; } } }
fn DirectoryData_traits(a: Box<headwater_client::messages::assign_replicas_to_dirs_request::DirectoryData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::assign_replicas_to_dirs_request::PartitionData
fn PartitionData_members_3(a: &headwater_client::messages::assign_replicas_to_dirs_request::PartitionData) { match a { headwater_client::messages::assign_replicas_to_dirs_request::PartitionData { partition_index: b0 } => { let _: *const i32 = b0; } } }
fn PartitionData_traits_3(a: Box<headwater_client::messages::assign_replicas_to_dirs_request::PartitionData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::assign_replicas_to_dirs_request::TopicData
fn TopicData_members_3(a: &headwater_client::messages::assign_replicas_to_dirs_request::TopicData) { match a { headwater_client::messages::assign_replicas_to_dirs_request::TopicData { topic_id: b0, partitions: b1 } => { let _: *const Uuid = b0; let _: *const Vec<headwater_client::messages::assign_replicas_to_dirs_request::PartitionData> = b1; } } }
fn TopicData_traits_3(a: Box<headwater_client::messages::assign_replicas_to_dirs_request::TopicData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::assign_replicas_to_dirs_response::AssignReplicasToDirsResponse
fn AssignReplicasToDirsResponse_members(a: &AssignReplicasToDirsResponse) { match a { AssignReplicasToDirsResponse { throttle_time_ms: b0, error_code: b1, directories: b2 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Vec<headwater_client::messages::assign_replicas_to_dirs_response::DirectoryData> = b2; } } }
fn AssignReplicasToDirsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<AssignReplicasToDirsResponse, DecodeError> { <AssignReplicasToDirsResponse>::decode(r, version) }
fn AssignReplicasToDirsResponse_encode(this: &AssignReplicasToDirsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <AssignReplicasToDirsResponse>::encode(this, w, version) }
fn AssignReplicasToDirsResponse_traits(a: Box<AssignReplicasToDirsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::assign_replicas_to_dirs_response::DirectoryData
fn DirectoryData_members_2(a: &headwater_client::messages::assign_replicas_to_dirs_response::DirectoryData) { match a { headwater_client::messages::assign_replicas_to_dirs_response::DirectoryData { id: b0, topics: b1 } => { let _: *const Uuid = b0; let _: *const Vec<headwater_client::messages::assign_replicas_to_dirs_response::TopicData> = b1; } } }
fn DirectoryData_traits_2(a: Box<headwater_client::messages::assign_replicas_to_dirs_response::DirectoryData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::assign_replicas_to_dirs_response::PartitionData
fn PartitionData_members_4(a: &headwater_client::messages::assign_replicas_to_dirs_response::PartitionData) { match a { headwater_client::messages::assign_replicas_to_dirs_response::PartitionData { partition_index: b0, error_code: b1 } => { let _: *const i32 = b0; let _: *const i16 = b1; } } }
fn PartitionData_traits_4(a: Box<headwater_client::messages::assign_replicas_to_dirs_response::PartitionData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::assign_replicas_to_dirs_response::TopicData
fn TopicData_members_4(a: &headwater_client::messages::assign_replicas_to_dirs_response::TopicData) { match a { headwater_client::messages::assign_replicas_to_dirs_response::TopicData { topic_id: b0, partitions: b1 } => { let _: *const Uuid = b0; let _: *const Vec<headwater_client::messages::assign_replicas_to_dirs_response::PartitionData> = b1; } } }
fn TopicData_traits_4(a: Box<headwater_client::messages::assign_replicas_to_dirs_response::TopicData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::begin_quorum_epoch_request::BeginQuorumEpochRequest
fn BeginQuorumEpochRequest_members(a: &BeginQuorumEpochRequest) { match a { BeginQuorumEpochRequest { cluster_id: b0, voter_id: b1, topics: b2, leader_endpoints: b3 } => { let _: *const Option<String> = b0; let _: *const i32 = b1; let _: *const Vec<headwater_client::messages::begin_quorum_epoch_request::TopicData> = b2; let _: *const Vec<headwater_client::messages::begin_quorum_epoch_request::LeaderEndpoint> = b3; } } }
fn BeginQuorumEpochRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<BeginQuorumEpochRequest, DecodeError> { <BeginQuorumEpochRequest>::decode(r, version) }
fn BeginQuorumEpochRequest_encode(this: &BeginQuorumEpochRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <BeginQuorumEpochRequest>::encode(this, w, version) }
fn BeginQuorumEpochRequest_traits(a: Box<BeginQuorumEpochRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = BeginQuorumEpochResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::begin_quorum_epoch_request::LeaderEndpoint
fn LeaderEndpoint_members(a: &headwater_client::messages::begin_quorum_epoch_request::LeaderEndpoint) { match a { headwater_client::messages::begin_quorum_epoch_request::LeaderEndpoint { name: b0, host: b1, port: b2 } => { let _: *const String = b0; let _: *const String = b1; let _: *const u16 = b2; } } }
fn LeaderEndpoint_traits(a: Box<headwater_client::messages::begin_quorum_epoch_request::LeaderEndpoint>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::begin_quorum_epoch_request::PartitionData
fn PartitionData_members_5(a: &headwater_client::messages::begin_quorum_epoch_request::PartitionData) { match a { headwater_client::messages::begin_quorum_epoch_request::PartitionData { partition_index: b0, voter_directory_id: b1, leader_id: b2, leader_epoch: b3 } => { let _: *const i32 = b0; let _: *const Uuid = b1; let _: *const i32 = b2; let _: *const i32 = b3; } } }
fn PartitionData_traits_5(a: Box<headwater_client::messages::begin_quorum_epoch_request::PartitionData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::begin_quorum_epoch_request::TopicData
fn TopicData_members_5(a: &headwater_client::messages::begin_quorum_epoch_request::TopicData) { match a { headwater_client::messages::begin_quorum_epoch_request::TopicData { topic_name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<headwater_client::messages::begin_quorum_epoch_request::PartitionData> = b1; } } }
fn TopicData_traits_5(a: Box<headwater_client::messages::begin_quorum_epoch_request::TopicData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::begin_quorum_epoch_response::BeginQuorumEpochResponse
fn BeginQuorumEpochResponse_members(a: &BeginQuorumEpochResponse) { match a { BeginQuorumEpochResponse { error_code: b0, topics: b1, node_endpoints: b2 } => { let _: *const i16 = b0; let _: *const Vec<headwater_client::messages::begin_quorum_epoch_response::TopicData> = b1; let _: *const Vec<headwater_client::messages::begin_quorum_epoch_response::NodeEndpoint> = b2; } } }
fn BeginQuorumEpochResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<BeginQuorumEpochResponse, DecodeError> { <BeginQuorumEpochResponse>::decode(r, version) }
fn BeginQuorumEpochResponse_encode(this: &BeginQuorumEpochResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <BeginQuorumEpochResponse>::encode(this, w, version) }
fn BeginQuorumEpochResponse_traits(a: Box<BeginQuorumEpochResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::begin_quorum_epoch_response::NodeEndpoint
fn NodeEndpoint_members(a: &headwater_client::messages::begin_quorum_epoch_response::NodeEndpoint) { match a { headwater_client::messages::begin_quorum_epoch_response::NodeEndpoint { node_id: b0, host: b1, port: b2 } => { let _: *const i32 = b0; let _: *const String = b1; let _: *const u16 = b2; } } }
fn NodeEndpoint_traits(a: Box<headwater_client::messages::begin_quorum_epoch_response::NodeEndpoint>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::begin_quorum_epoch_response::PartitionData
fn PartitionData_members_6(a: &headwater_client::messages::begin_quorum_epoch_response::PartitionData) { match a { headwater_client::messages::begin_quorum_epoch_response::PartitionData { partition_index: b0, error_code: b1, leader_id: b2, leader_epoch: b3 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const i32 = b2; let _: *const i32 = b3; } } }
fn PartitionData_traits_6(a: Box<headwater_client::messages::begin_quorum_epoch_response::PartitionData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::begin_quorum_epoch_response::TopicData
fn TopicData_members_6(a: &headwater_client::messages::begin_quorum_epoch_response::TopicData) { match a { headwater_client::messages::begin_quorum_epoch_response::TopicData { topic_name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<headwater_client::messages::begin_quorum_epoch_response::PartitionData> = b1; } } }
fn TopicData_traits_6(a: Box<headwater_client::messages::begin_quorum_epoch_response::TopicData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::broker_heartbeat_request::BrokerHeartbeatRequest
fn BrokerHeartbeatRequest_members(a: &BrokerHeartbeatRequest) { match a { BrokerHeartbeatRequest { broker_id: b0, broker_epoch: b1, current_metadata_offset: b2, want_fence: b3, want_shut_down: b4, offline_log_dirs: b5, cordoned_log_dirs: b6 } => { let _: *const i32 = b0; let _: *const i64 = b1; let _: *const i64 = b2; let _: *const bool = b3; let _: *const bool = b4; let _: *const Vec<Uuid> = b5; let _: *const Option<Vec<Uuid>> = b6; } } }
fn BrokerHeartbeatRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<BrokerHeartbeatRequest, DecodeError> { <BrokerHeartbeatRequest>::decode(r, version) }
fn BrokerHeartbeatRequest_encode(this: &BrokerHeartbeatRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <BrokerHeartbeatRequest>::encode(this, w, version) }
fn BrokerHeartbeatRequest_traits(a: Box<BrokerHeartbeatRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = BrokerHeartbeatResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::broker_heartbeat_response::BrokerHeartbeatResponse
fn BrokerHeartbeatResponse_members(a: &BrokerHeartbeatResponse) { match a { BrokerHeartbeatResponse { throttle_time_ms: b0, error_code: b1, is_caught_up: b2, is_fenced: b3, should_shut_down: b4 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const bool = b2; let _: *const bool = b3; let _: *const bool = b4; } } }
fn BrokerHeartbeatResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<BrokerHeartbeatResponse, DecodeError> { <BrokerHeartbeatResponse>::decode(r, version) }
fn BrokerHeartbeatResponse_encode(this: &BrokerHeartbeatResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <BrokerHeartbeatResponse>::encode(this, w, version) }
fn BrokerHeartbeatResponse_traits(a: Box<BrokerHeartbeatResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::broker_registration_request::BrokerRegistrationRequest
fn BrokerRegistrationRequest_members(a: &BrokerRegistrationRequest) { match a { BrokerRegistrationRequest { broker_id: b0, cluster_id: b1, incarnation_id: b2, listeners: b3, features: b4, rack: b5, is_migrating_zk_broker: b6, log_dirs: b7, previous_broker_epoch: b8 } => { let _: *const i32 = b0; let _: *const String = b1; let _: *const Uuid = b2; let _: *const Vec<headwater_client::messages::broker_registration_request::Listener> = b3; let _: *const Vec<headwater_client::messages::broker_registration_request::Feature> = b4; let _: *const Option<String> = b5; let _: *const bool = b6; let _: *const Vec<Uuid> = b7; let _: *const i64 = b8; } } }
fn BrokerRegistrationRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<BrokerRegistrationRequest, DecodeError> { <BrokerRegistrationRequest>::decode(r, version) }
fn BrokerRegistrationRequest_encode(this: &BrokerRegistrationRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <BrokerRegistrationRequest>::encode(this, w, version) }
fn BrokerRegistrationRequest_traits(a: Box<BrokerRegistrationRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = BrokerRegistrationResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::broker_registration_request::Feature
fn Feature_members(a: &headwater_client::messages::broker_registration_request::Feature) { match a { headwater_client::messages::broker_registration_request::Feature { name: b0, min_supported_version: b1, max_supported_version: b2 } => { let _: *const String = b0; let _: *const i16 = b1; let _: *const i16 = b2; } } }
fn Feature_traits(a: Box<headwater_client::messages::broker_registration_request::Feature>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::broker_registration_request::Listener
fn Listener_members_3(a: &headwater_client::messages::broker_registration_request::Listener) { match a { headwater_client::messages::broker_registration_request::Listener { name: b0, host: b1, port: b2, security_protocol: b3 } => { let _: *const String = b0; let _: *const String = b1; let _: *const u16 = b2; let _: *const i16 = b3; } } }
fn Listener_traits_3(a: Box<headwater_client::messages::broker_registration_request::Listener>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::broker_registration_response::BrokerRegistrationResponse
fn BrokerRegistrationResponse_members(a: &BrokerRegistrationResponse) { match a { BrokerRegistrationResponse { throttle_time_ms: b0, error_code: b1, broker_epoch: b2 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const i64 = b2; } } }
fn BrokerRegistrationResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<BrokerRegistrationResponse, DecodeError> { <BrokerRegistrationResponse>::decode(r, version) }
fn BrokerRegistrationResponse_encode(this: &BrokerRegistrationResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <BrokerRegistrationResponse>::encode(this, w, version) }
fn BrokerRegistrationResponse_traits(a: Box<BrokerRegistrationResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::consumer_group_describe_request::ConsumerGroupDescribeRequest
fn ConsumerGroupDescribeRequest_members(a: &ConsumerGroupDescribeRequest) { match a { ConsumerGroupDescribeRequest { group_ids: b0, include_authorized_operations: b1 } => { let _: *const Vec<String> = b0; let _: *const bool = b1; } } }
fn ConsumerGroupDescribeRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<ConsumerGroupDescribeRequest, DecodeError> { <ConsumerGroupDescribeRequest>::decode(r, version) }
fn ConsumerGroupDescribeRequest_encode(this: &ConsumerGroupDescribeRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ConsumerGroupDescribeRequest>::encode(this, w, version) }
fn ConsumerGroupDescribeRequest_traits(a: Box<ConsumerGroupDescribeRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = ConsumerGroupDescribeResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::consumer_group_describe_response::Assignment
fn Assignment_members(a: &headwater_client::messages::consumer_group_describe_response::Assignment) { match a { headwater_client::messages::consumer_group_describe_response::Assignment { topic_partitions: b0 } => { let _: *const Vec<headwater_client::messages::consumer_group_describe_response::TopicPartitions> = b0; } } }
fn Assignment_traits(a: Box<headwater_client::messages::consumer_group_describe_response::Assignment>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::consumer_group_describe_response::ConsumerGroupDescribeResponse
fn ConsumerGroupDescribeResponse_members(a: &ConsumerGroupDescribeResponse) { match a { ConsumerGroupDescribeResponse { throttle_time_ms: b0, groups: b1 } => { let _: *const i32 = b0; let _: *const Vec<headwater_client::messages::consumer_group_describe_response::DescribedGroup> = b1; } } }
fn ConsumerGroupDescribeResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<ConsumerGroupDescribeResponse, DecodeError> { <ConsumerGroupDescribeResponse>::decode(r, version) }
fn ConsumerGroupDescribeResponse_encode(this: &ConsumerGroupDescribeResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ConsumerGroupDescribeResponse>::encode(this, w, version) }
fn ConsumerGroupDescribeResponse_traits(a: Box<ConsumerGroupDescribeResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::consumer_group_describe_response::DescribedGroup
fn DescribedGroup_members(a: &headwater_client::messages::consumer_group_describe_response::DescribedGroup) { match a { headwater_client::messages::consumer_group_describe_response::DescribedGroup { error_code: b0, error_message: b1, group_id: b2, group_state: b3, group_epoch: b4, assignment_epoch: b5, assignor_name: b6, members: b7, authorized_operations: b8 } => { let _: *const i16 = b0; let _: *const Option<String> = b1; let _: *const String = b2; let _: *const String = b3; let _: *const i32 = b4; let _: *const i32 = b5; let _: *const String = b6; let _: *const Vec<headwater_client::messages::consumer_group_describe_response::Member> = b7; let _: *const i32 = b8; } } }
fn DescribedGroup_traits(a: Box<headwater_client::messages::consumer_group_describe_response::DescribedGroup>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::consumer_group_describe_response::Member
fn Member_members(a: &headwater_client::messages::consumer_group_describe_response::Member) { match a { headwater_client::messages::consumer_group_describe_response::Member { member_id: b0, instance_id: b1, rack_id: b2, member_epoch: b3, client_id: b4, client_host: b5, subscribed_topic_names: b6, subscribed_topic_regex: b7, assignment: b8, target_assignment: b9, member_type: b10 } => { let _: *const String = b0; let _: *const Option<String> = b1; let _: *const Option<String> = b2; let _: *const i32 = b3; let _: *const String = b4; let _: *const String = b5; let _: *const Vec<String> = b6; let _: *const Option<String> = b7; let _: *const headwater_client::messages::consumer_group_describe_response::Assignment = b8; let _: *const headwater_client::messages::consumer_group_describe_response::Assignment = b9; let _: *const i8 = b10; } } }
fn Member_traits(a: Box<headwater_client::messages::consumer_group_describe_response::Member>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::consumer_group_describe_response::TopicPartitions
fn TopicPartitions_members(a: &headwater_client::messages::consumer_group_describe_response::TopicPartitions) { match a { headwater_client::messages::consumer_group_describe_response::TopicPartitions { topic_id: b0, topic_name: b1, partitions: b2 } => { let _: *const Uuid = b0; let _: *const String = b1; let _: *const Vec<i32> = b2; } } }
fn TopicPartitions_traits(a: Box<headwater_client::messages::consumer_group_describe_response::TopicPartitions>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::consumer_group_heartbeat_request::ConsumerGroupHeartbeatRequest
fn ConsumerGroupHeartbeatRequest_members(a: &ConsumerGroupHeartbeatRequest) { match a { ConsumerGroupHeartbeatRequest { group_id: b0, member_id: b1, member_epoch: b2, instance_id: b3, rack_id: b4, rebalance_timeout_ms: b5, subscribed_topic_names: b6, subscribed_topic_regex: b7, server_assignor: b8, topic_partitions: b9 } => { let _: *const String = b0; let _: *const String = b1; let _: *const i32 = b2; let _: *const Option<String> = b3; let _: *const Option<String> = b4; let _: *const i32 = b5; let _: *const Option<Vec<String>> = b6; let _: *const Option<String> = b7; let _: *const Option<String> = b8; let _: *const Option<Vec<headwater_client::messages::consumer_group_heartbeat_request::TopicPartitions>> = b9; } } }
fn ConsumerGroupHeartbeatRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<ConsumerGroupHeartbeatRequest, DecodeError> { <ConsumerGroupHeartbeatRequest>::decode(r, version) }
fn ConsumerGroupHeartbeatRequest_encode(this: &ConsumerGroupHeartbeatRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ConsumerGroupHeartbeatRequest>::encode(this, w, version) }
fn ConsumerGroupHeartbeatRequest_traits(a: Box<ConsumerGroupHeartbeatRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = ConsumerGroupHeartbeatResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::consumer_group_heartbeat_request::TopicPartitions
fn TopicPartitions_members_2(a: &headwater_client::messages::consumer_group_heartbeat_request::TopicPartitions) { match a { headwater_client::messages::consumer_group_heartbeat_request::TopicPartitions { topic_id: b0, partitions: b1 } => { let _: *const Uuid = b0; let _: *const Vec<i32> = b1; } } }
fn TopicPartitions_traits_2(a: Box<headwater_client::messages::consumer_group_heartbeat_request::TopicPartitions>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::consumer_group_heartbeat_response::Assignment
fn Assignment_members_2(a: &headwater_client::messages::consumer_group_heartbeat_response::Assignment) { match a { headwater_client::messages::consumer_group_heartbeat_response::Assignment { topic_partitions: b0 } => { let _: *const Vec<headwater_client::messages::consumer_group_heartbeat_response::TopicPartitions> = b0; } } }
fn Assignment_traits_2(a: Box<headwater_client::messages::consumer_group_heartbeat_response::Assignment>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::consumer_group_heartbeat_response::ConsumerGroupHeartbeatResponse
fn ConsumerGroupHeartbeatResponse_members(a: &ConsumerGroupHeartbeatResponse) { match a { ConsumerGroupHeartbeatResponse { throttle_time_ms: b0, error_code: b1, error_message: b2, member_id: b3, member_epoch: b4, heartbeat_interval_ms: b5, assignment: b6 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; let _: *const Option<String> = b3; let _: *const i32 = b4; let _: *const i32 = b5; let _: *const Option<headwater_client::messages::consumer_group_heartbeat_response::Assignment> = b6; } } }
fn ConsumerGroupHeartbeatResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<ConsumerGroupHeartbeatResponse, DecodeError> { <ConsumerGroupHeartbeatResponse>::decode(r, version) }
fn ConsumerGroupHeartbeatResponse_encode(this: &ConsumerGroupHeartbeatResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ConsumerGroupHeartbeatResponse>::encode(this, w, version) }
fn ConsumerGroupHeartbeatResponse_traits(a: Box<ConsumerGroupHeartbeatResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::consumer_group_heartbeat_response::TopicPartitions
fn TopicPartitions_members_3(a: &headwater_client::messages::consumer_group_heartbeat_response::TopicPartitions) { match a { headwater_client::messages::consumer_group_heartbeat_response::TopicPartitions { topic_id: b0, partitions: b1 } => { let _: *const Uuid = b0; let _: *const Vec<i32> = b1; } } }
fn TopicPartitions_traits_3(a: Box<headwater_client::messages::consumer_group_heartbeat_response::TopicPartitions>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::controller_registration_request::ControllerRegistrationRequest
fn ControllerRegistrationRequest_members(a: &ControllerRegistrationRequest) { match a { ControllerRegistrationRequest { controller_id: b0, incarnation_id: b1, zk_migration_ready: b2, listeners: b3, features: b4 } => { let _: *const i32 = b0; let _: *const Uuid = b1; let _: *const bool = b2; let _: *const Vec<headwater_client::messages::controller_registration_request::Listener> = b3; let _: *const Vec<headwater_client::messages::controller_registration_request::Feature> = b4; } } }
fn ControllerRegistrationRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<ControllerRegistrationRequest, DecodeError> { <ControllerRegistrationRequest>::decode(r, version) }
fn ControllerRegistrationRequest_encode(this: &ControllerRegistrationRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ControllerRegistrationRequest>::encode(this, w, version) }
fn ControllerRegistrationRequest_traits(a: Box<ControllerRegistrationRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = ControllerRegistrationResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::controller_registration_request::Feature
fn Feature_members_2(a: &headwater_client::messages::controller_registration_request::Feature) { match a { headwater_client::messages::controller_registration_request::Feature { name: b0, min_supported_version: b1, max_supported_version: b2 } => { let _: *const String = b0; let _: *const i16 = b1; let _: *const i16 = b2; } } }
fn Feature_traits_2(a: Box<headwater_client::messages::controller_registration_request::Feature>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::controller_registration_request::Listener
fn Listener_members_4(a: &headwater_client::messages::controller_registration_request::Listener) { match a { headwater_client::messages::controller_registration_request::Listener { name: b0, host: b1, port: b2, security_protocol: b3 } => { let _: *const String = b0; let _: *const String = b1; let _: *const u16 = b2; let _: *const i16 = b3; } } }
fn Listener_traits_4(a: Box<headwater_client::messages::controller_registration_request::Listener>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::controller_registration_response::ControllerRegistrationResponse
fn ControllerRegistrationResponse_members(a: &ControllerRegistrationResponse) { match a { ControllerRegistrationResponse { throttle_time_ms: b0, error_code: b1, error_message: b2 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; } } }
fn ControllerRegistrationResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<ControllerRegistrationResponse, DecodeError> { <ControllerRegistrationResponse>::decode(r, version) }
fn ControllerRegistrationResponse_encode(this: &ControllerRegistrationResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ControllerRegistrationResponse>::encode(this, w, version) }
fn ControllerRegistrationResponse_traits(a: Box<ControllerRegistrationResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::create_acls_request::AclCreation
fn AclCreation_members(a: &AclCreation) { match a { AclCreation { resource_type: b0, resource_name: b1, resource_pattern_type: b2, principal: b3, host: b4, operation: b5, permission_type: b6 } => { let _: *const i8 = b0; let _: *const String = b1; let _: *const i8 = b2; let _: *const String = b3; let _: *const String = b4; let _: *const i8 = b5; let _: *const i8 = b6; } } }
fn AclCreation_traits(a: Box<AclCreation>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::create_acls_request::CreateAclsRequest
fn CreateAclsRequest_members(a: &CreateAclsRequest) { match a { CreateAclsRequest { creations: b0 } => { let _: *const Vec<AclCreation> = b0; } } }
fn CreateAclsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<CreateAclsRequest, DecodeError> { <CreateAclsRequest>::decode(r, version) }
fn CreateAclsRequest_encode(this: &CreateAclsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <CreateAclsRequest>::encode(this, w, version) }
fn CreateAclsRequest_traits(a: Box<CreateAclsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = CreateAclsResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::create_acls_response::AclCreationResult
fn AclCreationResult_members(a: &AclCreationResult) { match a { AclCreationResult { error_code: b0, error_message: b1 } => { let _: *const i16 = b0; let _: *const Option<String> = b1; } } }
fn AclCreationResult_traits(a: Box<AclCreationResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::create_acls_response::CreateAclsResponse
fn CreateAclsResponse_members(a: &CreateAclsResponse) { match a { CreateAclsResponse { throttle_time_ms: b0, results: b1 } => { let _: *const i32 = b0; let _: *const Vec<AclCreationResult> = b1; } } }
fn CreateAclsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<CreateAclsResponse, DecodeError> { <CreateAclsResponse>::decode(r, version) }
fn CreateAclsResponse_encode(this: &CreateAclsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <CreateAclsResponse>::encode(this, w, version) }
fn CreateAclsResponse_traits(a: Box<CreateAclsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::create_delegation_token_request::CreatableRenewers
fn CreatableRenewers_members(a: &CreatableRenewers) { match a { CreatableRenewers { principal_type: b0, principal_name: b1 } => { let _: *const String = b0; let _: *const String = b1; } } }
fn CreatableRenewers_traits(a: Box<CreatableRenewers>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::create_delegation_token_request::CreateDelegationTokenRequest
fn CreateDelegationTokenRequest_members(a: &CreateDelegationTokenRequest) { match a { CreateDelegationTokenRequest { owner_principal_type: b0, owner_principal_name: b1, renewers: b2, max_lifetime_ms: b3 } => { let _: *const Option<String> = b0; let _: *const Option<String> = b1; let _: *const Vec<CreatableRenewers> = b2; let _: *const i64 = b3; } } }
fn CreateDelegationTokenRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<CreateDelegationTokenRequest, DecodeError> { <CreateDelegationTokenRequest>::decode(r, version) }
fn CreateDelegationTokenRequest_encode(this: &CreateDelegationTokenRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <CreateDelegationTokenRequest>::encode(this, w, version) }
fn CreateDelegationTokenRequest_traits(a: Box<CreateDelegationTokenRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = CreateDelegationTokenResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::create_delegation_token_response::CreateDelegationTokenResponse
fn CreateDelegationTokenResponse_members(a: &CreateDelegationTokenResponse) { match a { CreateDelegationTokenResponse { error_code: b0, principal_type: b1, principal_name: b2, token_requester_principal_type: b3, token_requester_principal_name: b4, issue_timestamp_ms: b5, expiry_timestamp_ms: b6, max_timestamp_ms: b7, token_id: b8, hmac: b9, throttle_time_ms: b10 } => { let _: *const i16 = b0; let _: *const String = b1; let _: *const String = b2; let _: *const String = b3; let _: *const String = b4; let _: *const i64 = b5; let _: *const i64 = b6; let _: *const i64 = b7; let _: *const String = b8; let _: *const Vec<u8> = b9; let _: *const i32 = b10; } } }
fn CreateDelegationTokenResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<CreateDelegationTokenResponse, DecodeError> { <CreateDelegationTokenResponse>::decode(r, version) }
fn CreateDelegationTokenResponse_encode(this: &CreateDelegationTokenResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <CreateDelegationTokenResponse>::encode(this, w, version) }
fn CreateDelegationTokenResponse_traits(a: Box<CreateDelegationTokenResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::create_partitions_request::CreatePartitionsAssignment
fn CreatePartitionsAssignment_members(a: &CreatePartitionsAssignment) { match a { CreatePartitionsAssignment { broker_ids: b0 } => { let _: *const Vec<i32> = b0; } } }
fn CreatePartitionsAssignment_traits(a: Box<CreatePartitionsAssignment>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::create_partitions_request::CreatePartitionsRequest
fn CreatePartitionsRequest_members(a: &CreatePartitionsRequest) { match a { CreatePartitionsRequest { topics: b0, timeout_ms: b1, validate_only: b2 } => { let _: *const Vec<CreatePartitionsTopic> = b0; let _: *const i32 = b1; let _: *const bool = b2; } } }
fn CreatePartitionsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<CreatePartitionsRequest, DecodeError> { <CreatePartitionsRequest>::decode(r, version) }
fn CreatePartitionsRequest_encode(this: &CreatePartitionsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <CreatePartitionsRequest>::encode(this, w, version) }
fn CreatePartitionsRequest_traits(a: Box<CreatePartitionsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = CreatePartitionsResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::create_partitions_request::CreatePartitionsTopic
fn CreatePartitionsTopic_members(a: &CreatePartitionsTopic) { match a { CreatePartitionsTopic { name: b0, count: b1, assignments: b2 } => { let _: *const String = b0; let _: *const i32 = b1; let _: *const Option<Vec<CreatePartitionsAssignment>> = b2; } } }
fn CreatePartitionsTopic_traits(a: Box<CreatePartitionsTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::create_partitions_response::CreatePartitionsResponse
fn CreatePartitionsResponse_members(a: &CreatePartitionsResponse) { match a { CreatePartitionsResponse { throttle_time_ms: b0, results: b1 } => { let _: *const i32 = b0; let _: *const Vec<CreatePartitionsTopicResult> = b1; } } }
fn CreatePartitionsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<CreatePartitionsResponse, DecodeError> { <CreatePartitionsResponse>::decode(r, version) }
fn CreatePartitionsResponse_encode(this: &CreatePartitionsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <CreatePartitionsResponse>::encode(this, w, version) }
fn CreatePartitionsResponse_traits(a: Box<CreatePartitionsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::create_partitions_response::CreatePartitionsTopicResult
fn CreatePartitionsTopicResult_members(a: &CreatePartitionsTopicResult) { match a { CreatePartitionsTopicResult { name: b0, error_code: b1, error_message: b2 } => { let _: *const String = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; } } }
fn CreatePartitionsTopicResult_traits(a: Box<CreatePartitionsTopicResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::create_topics_request::CreatableReplicaAssignment
fn CreatableReplicaAssignment_members(a: &CreatableReplicaAssignment) { match a { CreatableReplicaAssignment { partition_index: b0, broker_ids: b1 } => { let _: *const i32 = b0; let _: *const Vec<i32> = b1; } } }
fn CreatableReplicaAssignment_traits(a: Box<CreatableReplicaAssignment>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::create_topics_request::CreatableTopic
fn CreatableTopic_members(a: &CreatableTopic) { match a { CreatableTopic { name: b0, num_partitions: b1, replication_factor: b2, assignments: b3, configs: b4 } => { let _: *const String = b0; let _: *const i32 = b1; let _: *const i16 = b2; let _: *const Vec<CreatableReplicaAssignment> = b3; let _: *const Vec<CreatableTopicConfig> = b4; } } }
fn CreatableTopic_traits(a: Box<CreatableTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::create_topics_request::CreatableTopicConfig
fn CreatableTopicConfig_members(a: &CreatableTopicConfig) { match a { CreatableTopicConfig { name: b0, value: b1 } => { let _: *const String = b0; let _: *const Option<String> = b1; } } }
fn CreatableTopicConfig_traits(a: Box<CreatableTopicConfig>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::create_topics_request::CreateTopicsRequest
fn CreateTopicsRequest_members(a: &CreateTopicsRequest) { match a { CreateTopicsRequest { topics: b0, timeout_ms: b1, validate_only: b2 } => { let _: *const Vec<CreatableTopic> = b0; let _: *const i32 = b1; let _: *const bool = b2; } } }
fn CreateTopicsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<CreateTopicsRequest, DecodeError> { <CreateTopicsRequest>::decode(r, version) }
fn CreateTopicsRequest_encode(this: &CreateTopicsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <CreateTopicsRequest>::encode(this, w, version) }
fn CreateTopicsRequest_traits(a: Box<CreateTopicsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = CreateTopicsResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::create_topics_response::CreatableTopicConfigs
fn CreatableTopicConfigs_members(a: &CreatableTopicConfigs) { match a { CreatableTopicConfigs { name: b0, value: b1, read_only: b2, config_source: b3, is_sensitive: b4 } => { let _: *const String = b0; let _: *const Option<String> = b1; let _: *const bool = b2; let _: *const i8 = b3; let _: *const bool = b4; } } }
fn CreatableTopicConfigs_traits(a: Box<CreatableTopicConfigs>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::create_topics_response::CreatableTopicResult
fn CreatableTopicResult_members(a: &CreatableTopicResult) { match a { CreatableTopicResult { name: b0, topic_id: b1, error_code: b2, error_message: b3, topic_config_error_code: b4, num_partitions: b5, replication_factor: b6, configs: b7 } => { let _: *const String = b0; let _: *const Uuid = b1; let _: *const i16 = b2; let _: *const Option<String> = b3; let _: *const i16 = b4; let _: *const i32 = b5; let _: *const i16 = b6; let _: *const Option<Vec<CreatableTopicConfigs>> = b7; } } }
fn CreatableTopicResult_traits(a: Box<CreatableTopicResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::create_topics_response::CreateTopicsResponse
fn CreateTopicsResponse_members(a: &CreateTopicsResponse) { match a { CreateTopicsResponse { throttle_time_ms: b0, topics: b1 } => { let _: *const i32 = b0; let _: *const Vec<CreatableTopicResult> = b1; } } }
fn CreateTopicsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<CreateTopicsResponse, DecodeError> { <CreateTopicsResponse>::decode(r, version) }
fn CreateTopicsResponse_encode(this: &CreateTopicsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <CreateTopicsResponse>::encode(this, w, version) }
fn CreateTopicsResponse_traits(a: Box<CreateTopicsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::delete_acls_request::DeleteAclsFilter
fn DeleteAclsFilter_members(a: &DeleteAclsFilter) { match a { DeleteAclsFilter { resource_type_filter: b0, resource_name_filter: b1, pattern_type_filter: b2, principal_filter: b3, host_filter: b4, operation: b5, permission_type: b6 } => { let _: *const i8 = b0; let _: *const Option<String> = b1; let _: *const i8 = b2; let _: *const Option<String> = b3; let _: *const Option<String> = b4; let _: *const i8 = b5; let _: *const i8 = b6; } } }
fn DeleteAclsFilter_traits(a: Box<DeleteAclsFilter>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::delete_acls_request::DeleteAclsRequest
fn DeleteAclsRequest_members(a: &DeleteAclsRequest) { match a { DeleteAclsRequest { filters: b0 } => { let _: *const Vec<DeleteAclsFilter> = b0; } } }
fn DeleteAclsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<DeleteAclsRequest, DecodeError> { <DeleteAclsRequest>::decode(r, version) }
fn DeleteAclsRequest_encode(this: &DeleteAclsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DeleteAclsRequest>::encode(this, w, version) }
fn DeleteAclsRequest_traits(a: Box<DeleteAclsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = DeleteAclsResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::delete_acls_response::DeleteAclsFilterResult
fn DeleteAclsFilterResult_members(a: &DeleteAclsFilterResult) { match a { DeleteAclsFilterResult { error_code: b0, error_message: b1, matching_acls: b2 } => { let _: *const i16 = b0; let _: *const Option<String> = b1; let _: *const Vec<DeleteAclsMatchingAcl> = b2; } } }
fn DeleteAclsFilterResult_traits(a: Box<DeleteAclsFilterResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::delete_acls_response::DeleteAclsMatchingAcl
fn DeleteAclsMatchingAcl_members(a: &DeleteAclsMatchingAcl) { match a { DeleteAclsMatchingAcl { error_code: b0, error_message: b1, resource_type: b2, resource_name: b3, pattern_type: b4, principal: b5, host: b6, operation: b7, permission_type: b8 } => { let _: *const i16 = b0; let _: *const Option<String> = b1; let _: *const i8 = b2; let _: *const String = b3; let _: *const i8 = b4; let _: *const String = b5; let _: *const String = b6; let _: *const i8 = b7; let _: *const i8 = b8; } } }
fn DeleteAclsMatchingAcl_traits(a: Box<DeleteAclsMatchingAcl>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::delete_acls_response::DeleteAclsResponse
fn DeleteAclsResponse_members(a: &DeleteAclsResponse) { match a { DeleteAclsResponse { throttle_time_ms: b0, filter_results: b1 } => { let _: *const i32 = b0; let _: *const Vec<DeleteAclsFilterResult> = b1; } } }
fn DeleteAclsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<DeleteAclsResponse, DecodeError> { <DeleteAclsResponse>::decode(r, version) }
fn DeleteAclsResponse_encode(this: &DeleteAclsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DeleteAclsResponse>::encode(this, w, version) }
fn DeleteAclsResponse_traits(a: Box<DeleteAclsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::delete_groups_request::DeleteGroupsRequest
fn DeleteGroupsRequest_members(a: &DeleteGroupsRequest) { match a { DeleteGroupsRequest { groups_names: b0 } => { let _: *const Vec<String> = b0; } } }
fn DeleteGroupsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<DeleteGroupsRequest, DecodeError> { <DeleteGroupsRequest>::decode(r, version) }
fn DeleteGroupsRequest_encode(this: &DeleteGroupsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DeleteGroupsRequest>::encode(this, w, version) }
fn DeleteGroupsRequest_traits(a: Box<DeleteGroupsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = DeleteGroupsResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::delete_groups_response::DeletableGroupResult
fn DeletableGroupResult_members(a: &DeletableGroupResult) { match a { DeletableGroupResult { group_id: b0, error_code: b1 } => { let _: *const String = b0; let _: *const i16 = b1; } } }
fn DeletableGroupResult_traits(a: Box<DeletableGroupResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::delete_groups_response::DeleteGroupsResponse
fn DeleteGroupsResponse_members(a: &DeleteGroupsResponse) { match a { DeleteGroupsResponse { throttle_time_ms: b0, results: b1 } => { let _: *const i32 = b0; let _: *const Vec<DeletableGroupResult> = b1; } } }
fn DeleteGroupsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<DeleteGroupsResponse, DecodeError> { <DeleteGroupsResponse>::decode(r, version) }
fn DeleteGroupsResponse_encode(this: &DeleteGroupsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DeleteGroupsResponse>::encode(this, w, version) }
fn DeleteGroupsResponse_traits(a: Box<DeleteGroupsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::delete_records_request::DeleteRecordsPartition
fn DeleteRecordsPartition_members(a: &DeleteRecordsPartition) { match a { DeleteRecordsPartition { partition_index: b0, offset: b1 } => { let _: *const i32 = b0; let _: *const i64 = b1; } } }
fn DeleteRecordsPartition_traits(a: Box<DeleteRecordsPartition>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::delete_records_request::DeleteRecordsRequest
fn DeleteRecordsRequest_members(a: &DeleteRecordsRequest) { match a { DeleteRecordsRequest { topics: b0, timeout_ms: b1 } => { let _: *const Vec<DeleteRecordsTopic> = b0; let _: *const i32 = b1; } } }
fn DeleteRecordsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<DeleteRecordsRequest, DecodeError> { <DeleteRecordsRequest>::decode(r, version) }
fn DeleteRecordsRequest_encode(this: &DeleteRecordsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DeleteRecordsRequest>::encode(this, w, version) }
fn DeleteRecordsRequest_traits(a: Box<DeleteRecordsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = DeleteRecordsResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::delete_records_request::DeleteRecordsTopic
fn DeleteRecordsTopic_members(a: &DeleteRecordsTopic) { match a { DeleteRecordsTopic { name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<DeleteRecordsPartition> = b1; } } }
fn DeleteRecordsTopic_traits(a: Box<DeleteRecordsTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::delete_records_response::DeleteRecordsPartitionResult
fn DeleteRecordsPartitionResult_members(a: &DeleteRecordsPartitionResult) { match a { DeleteRecordsPartitionResult { partition_index: b0, low_watermark: b1, error_code: b2 } => { let _: *const i32 = b0; let _: *const i64 = b1; let _: *const i16 = b2; } } }
fn DeleteRecordsPartitionResult_traits(a: Box<DeleteRecordsPartitionResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::delete_records_response::DeleteRecordsResponse
fn DeleteRecordsResponse_members(a: &DeleteRecordsResponse) { match a { DeleteRecordsResponse { throttle_time_ms: b0, topics: b1 } => { let _: *const i32 = b0; let _: *const Vec<DeleteRecordsTopicResult> = b1; } } }
fn DeleteRecordsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<DeleteRecordsResponse, DecodeError> { <DeleteRecordsResponse>::decode(r, version) }
fn DeleteRecordsResponse_encode(this: &DeleteRecordsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DeleteRecordsResponse>::encode(this, w, version) }
fn DeleteRecordsResponse_traits(a: Box<DeleteRecordsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::delete_records_response::DeleteRecordsTopicResult
fn DeleteRecordsTopicResult_members(a: &DeleteRecordsTopicResult) { match a { DeleteRecordsTopicResult { name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<DeleteRecordsPartitionResult> = b1; } } }
fn DeleteRecordsTopicResult_traits(a: Box<DeleteRecordsTopicResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::delete_share_group_offsets_request::DeleteShareGroupOffsetsRequest
fn DeleteShareGroupOffsetsRequest_members(a: &DeleteShareGroupOffsetsRequest) { match a { DeleteShareGroupOffsetsRequest { group_id: b0, topics: b1 } => { let _: *const String = b0; let _: *const Vec<DeleteShareGroupOffsetsRequestTopic> = b1; } } }
fn DeleteShareGroupOffsetsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<DeleteShareGroupOffsetsRequest, DecodeError> { <DeleteShareGroupOffsetsRequest>::decode(r, version) }
fn DeleteShareGroupOffsetsRequest_encode(this: &DeleteShareGroupOffsetsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DeleteShareGroupOffsetsRequest>::encode(this, w, version) }
fn DeleteShareGroupOffsetsRequest_traits(a: Box<DeleteShareGroupOffsetsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = DeleteShareGroupOffsetsResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::delete_share_group_offsets_request::DeleteShareGroupOffsetsRequestTopic
fn DeleteShareGroupOffsetsRequestTopic_members(a: &DeleteShareGroupOffsetsRequestTopic) { match a { DeleteShareGroupOffsetsRequestTopic { topic_name: b0 } => { let _: *const String = b0; } } }
fn DeleteShareGroupOffsetsRequestTopic_traits(a: Box<DeleteShareGroupOffsetsRequestTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::delete_share_group_offsets_response::DeleteShareGroupOffsetsResponse
fn DeleteShareGroupOffsetsResponse_members(a: &DeleteShareGroupOffsetsResponse) { match a { DeleteShareGroupOffsetsResponse { throttle_time_ms: b0, error_code: b1, error_message: b2, responses: b3 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; let _: *const Vec<DeleteShareGroupOffsetsResponseTopic> = b3; } } }
fn DeleteShareGroupOffsetsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<DeleteShareGroupOffsetsResponse, DecodeError> { <DeleteShareGroupOffsetsResponse>::decode(r, version) }
fn DeleteShareGroupOffsetsResponse_encode(this: &DeleteShareGroupOffsetsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DeleteShareGroupOffsetsResponse>::encode(this, w, version) }
fn DeleteShareGroupOffsetsResponse_traits(a: Box<DeleteShareGroupOffsetsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::delete_share_group_offsets_response::DeleteShareGroupOffsetsResponseTopic
fn DeleteShareGroupOffsetsResponseTopic_members(a: &DeleteShareGroupOffsetsResponseTopic) { match a { DeleteShareGroupOffsetsResponseTopic { topic_name: b0, topic_id: b1, error_code: b2, error_message: b3 } => { let _: *const String = b0; let _: *const Uuid = b1; let _: *const i16 = b2; let _: *const Option<String> = b3; } } }
fn DeleteShareGroupOffsetsResponseTopic_traits(a: Box<DeleteShareGroupOffsetsResponseTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::delete_share_group_state_request::DeleteShareGroupStateRequest
fn DeleteShareGroupStateRequest_members(a: &DeleteShareGroupStateRequest) { match a { DeleteShareGroupStateRequest { group_id: b0, topics: b1 } => { let _: *const String = b0; let _: *const Vec<DeleteStateData> = b1; } } }
fn DeleteShareGroupStateRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<DeleteShareGroupStateRequest, DecodeError> { <DeleteShareGroupStateRequest>::decode(r, version) }
fn DeleteShareGroupStateRequest_encode(this: &DeleteShareGroupStateRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DeleteShareGroupStateRequest>::encode(this, w, version) }
fn DeleteShareGroupStateRequest_traits(a: Box<DeleteShareGroupStateRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = DeleteShareGroupStateResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::delete_share_group_state_request::DeleteStateData
fn DeleteStateData_members(a: &DeleteStateData) { match a { DeleteStateData { topic_id: b0, partitions: b1 } => { let _: *const Uuid = b0; let _: *const Vec<headwater_client::messages::delete_share_group_state_request::PartitionData> = b1; } } }
fn DeleteStateData_traits(a: Box<DeleteStateData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::delete_share_group_state_request::PartitionData
fn PartitionData_members_7(a: &headwater_client::messages::delete_share_group_state_request::PartitionData) { match a { headwater_client::messages::delete_share_group_state_request::PartitionData { partition: b0 } => { let _: *const i32 = b0; } } }
fn PartitionData_traits_7(a: Box<headwater_client::messages::delete_share_group_state_request::PartitionData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::delete_share_group_state_response::DeleteShareGroupStateResponse
fn DeleteShareGroupStateResponse_members(a: &DeleteShareGroupStateResponse) { match a { DeleteShareGroupStateResponse { results: b0 } => { let _: *const Vec<DeleteStateResult> = b0; } } }
fn DeleteShareGroupStateResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<DeleteShareGroupStateResponse, DecodeError> { <DeleteShareGroupStateResponse>::decode(r, version) }
fn DeleteShareGroupStateResponse_encode(this: &DeleteShareGroupStateResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DeleteShareGroupStateResponse>::encode(this, w, version) }
fn DeleteShareGroupStateResponse_traits(a: Box<DeleteShareGroupStateResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::delete_share_group_state_response::DeleteStateResult
fn DeleteStateResult_members(a: &DeleteStateResult) { match a { DeleteStateResult { topic_id: b0, partitions: b1 } => { let _: *const Uuid = b0; let _: *const Vec<headwater_client::messages::delete_share_group_state_response::PartitionResult> = b1; } } }
fn DeleteStateResult_traits(a: Box<DeleteStateResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::delete_share_group_state_response::PartitionResult
fn PartitionResult_members(a: &headwater_client::messages::delete_share_group_state_response::PartitionResult) { match a { headwater_client::messages::delete_share_group_state_response::PartitionResult { partition: b0, error_code: b1, error_message: b2 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; } } }
fn PartitionResult_traits(a: Box<headwater_client::messages::delete_share_group_state_response::PartitionResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::delete_topics_request::DeleteTopicState
fn DeleteTopicState_members(a: &DeleteTopicState) { match a { DeleteTopicState { name: b0, topic_id: b1 } => { let _: *const Option<String> = b0; let _: *const Uuid = b1; } } }
fn DeleteTopicState_traits(a: Box<DeleteTopicState>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::delete_topics_request::DeleteTopicsRequest
fn DeleteTopicsRequest_members(a: &DeleteTopicsRequest) { match a { DeleteTopicsRequest { topics: b0, topic_names: b1, timeout_ms: b2 } => { let _: *const Vec<DeleteTopicState> = b0; let _: *const Vec<String> = b1; let _: *const i32 = b2; } } }
fn DeleteTopicsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<DeleteTopicsRequest, DecodeError> { <DeleteTopicsRequest>::decode(r, version) }
fn DeleteTopicsRequest_encode(this: &DeleteTopicsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DeleteTopicsRequest>::encode(this, w, version) }
fn DeleteTopicsRequest_traits(a: Box<DeleteTopicsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = DeleteTopicsResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::delete_topics_response::DeletableTopicResult
fn DeletableTopicResult_members(a: &DeletableTopicResult) { match a { DeletableTopicResult { name: b0, topic_id: b1, error_code: b2, error_message: b3 } => { let _: *const Option<String> = b0; let _: *const Uuid = b1; let _: *const i16 = b2; let _: *const Option<String> = b3; } } }
fn DeletableTopicResult_traits(a: Box<DeletableTopicResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::delete_topics_response::DeleteTopicsResponse
fn DeleteTopicsResponse_members(a: &DeleteTopicsResponse) { match a { DeleteTopicsResponse { throttle_time_ms: b0, responses: b1 } => { let _: *const i32 = b0; let _: *const Vec<DeletableTopicResult> = b1; } } }
fn DeleteTopicsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<DeleteTopicsResponse, DecodeError> { <DeleteTopicsResponse>::decode(r, version) }
fn DeleteTopicsResponse_encode(this: &DeleteTopicsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DeleteTopicsResponse>::encode(this, w, version) }
fn DeleteTopicsResponse_traits(a: Box<DeleteTopicsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_acls_request::DescribeAclsRequest
fn DescribeAclsRequest_members(a: &DescribeAclsRequest) { match a { DescribeAclsRequest { resource_type_filter: b0, resource_name_filter: b1, pattern_type_filter: b2, principal_filter: b3, host_filter: b4, operation: b5, permission_type: b6 } => { let _: *const i8 = b0; let _: *const Option<String> = b1; let _: *const i8 = b2; let _: *const Option<String> = b3; let _: *const Option<String> = b4; let _: *const i8 = b5; let _: *const i8 = b6; } } }
fn DescribeAclsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<DescribeAclsRequest, DecodeError> { <DescribeAclsRequest>::decode(r, version) }
fn DescribeAclsRequest_encode(this: &DescribeAclsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DescribeAclsRequest>::encode(this, w, version) }
fn DescribeAclsRequest_traits(a: Box<DescribeAclsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = DescribeAclsResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_acls_response::AclDescription
fn AclDescription_members(a: &AclDescription) { match a { AclDescription { principal: b0, host: b1, operation: b2, permission_type: b3 } => { let _: *const String = b0; let _: *const String = b1; let _: *const i8 = b2; let _: *const i8 = b3; } } }
fn AclDescription_traits(a: Box<AclDescription>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_acls_response::DescribeAclsResource
fn DescribeAclsResource_members(a: &DescribeAclsResource) { match a { DescribeAclsResource { resource_type: b0, resource_name: b1, pattern_type: b2, acls: b3 } => { let _: *const i8 = b0; let _: *const String = b1; let _: *const i8 = b2; let _: *const Vec<AclDescription> = b3; } } }
fn DescribeAclsResource_traits(a: Box<DescribeAclsResource>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_acls_response::DescribeAclsResponse
fn DescribeAclsResponse_members(a: &DescribeAclsResponse) { match a { DescribeAclsResponse { throttle_time_ms: b0, error_code: b1, error_message: b2, resources: b3 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; let _: *const Vec<DescribeAclsResource> = b3; } } }
fn DescribeAclsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<DescribeAclsResponse, DecodeError> { <DescribeAclsResponse>::decode(r, version) }
fn DescribeAclsResponse_encode(this: &DescribeAclsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DescribeAclsResponse>::encode(this, w, version) }
fn DescribeAclsResponse_traits(a: Box<DescribeAclsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_client_quotas_request::ComponentData
fn ComponentData_members(a: &ComponentData) { match a { ComponentData { entity_type: b0, match_type: b1, match_: b2 } => { let _: *const String = b0; let _: *const i8 = b1; let _: *const Option<String> = b2; } } }
fn ComponentData_traits(a: Box<ComponentData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_client_quotas_request::DescribeClientQuotasRequest
fn DescribeClientQuotasRequest_members(a: &DescribeClientQuotasRequest) { match a { DescribeClientQuotasRequest { components: b0, strict: b1 } => { let _: *const Vec<ComponentData> = b0; let _: *const bool = b1; } } }
fn DescribeClientQuotasRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<DescribeClientQuotasRequest, DecodeError> { <DescribeClientQuotasRequest>::decode(r, version) }
fn DescribeClientQuotasRequest_encode(this: &DescribeClientQuotasRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DescribeClientQuotasRequest>::encode(this, w, version) }
fn DescribeClientQuotasRequest_traits(a: Box<DescribeClientQuotasRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = DescribeClientQuotasResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_client_quotas_response::DescribeClientQuotasResponse
fn DescribeClientQuotasResponse_members(a: &DescribeClientQuotasResponse) { match a { DescribeClientQuotasResponse { throttle_time_ms: b0, error_code: b1, error_message: b2, entries: b3 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; let _: *const Option<Vec<headwater_client::messages::describe_client_quotas_response::EntryData>> = b3; } } }
fn DescribeClientQuotasResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<DescribeClientQuotasResponse, DecodeError> { <DescribeClientQuotasResponse>::decode(r, version) }
fn DescribeClientQuotasResponse_encode(this: &DescribeClientQuotasResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DescribeClientQuotasResponse>::encode(this, w, version) }
fn DescribeClientQuotasResponse_traits(a: Box<DescribeClientQuotasResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_client_quotas_response::EntityData
fn EntityData_members_3(a: &headwater_client::messages::describe_client_quotas_response::EntityData) { match a { headwater_client::messages::describe_client_quotas_response::EntityData { entity_type: b0, entity_name: b1 } => { let _: *const String = b0; let _: *const Option<String> = b1; } } }
fn EntityData_traits_3(a: Box<headwater_client::messages::describe_client_quotas_response::EntityData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_client_quotas_response::EntryData
fn EntryData_members_3(a: &headwater_client::messages::describe_client_quotas_response::EntryData) { match a { headwater_client::messages::describe_client_quotas_response::EntryData { entity: b0, values: b1 } => { let _: *const Vec<headwater_client::messages::describe_client_quotas_response::EntityData> = b0; let _: *const Vec<ValueData> = b1; } } }
fn EntryData_traits_3(a: Box<headwater_client::messages::describe_client_quotas_response::EntryData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_client_quotas_response::ValueData
fn ValueData_members(a: &ValueData) { match a { ValueData { key: b0, value: b1 } => { let _: *const String = b0; let _: *const f64 = b1; } } }
fn ValueData_traits(a: Box<ValueData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_cluster_request::DescribeClusterRequest
fn DescribeClusterRequest_members(a: &DescribeClusterRequest) { match a { DescribeClusterRequest { include_cluster_authorized_operations: b0, endpoint_type: b1, include_fenced_brokers: b2 } => { let _: *const bool = b0; let _: *const i8 = b1; let _: *const bool = b2; } } }
fn DescribeClusterRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<DescribeClusterRequest, DecodeError> { <DescribeClusterRequest>::decode(r, version) }
fn DescribeClusterRequest_encode(this: &DescribeClusterRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DescribeClusterRequest>::encode(this, w, version) }
fn DescribeClusterRequest_traits(a: Box<DescribeClusterRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = DescribeClusterResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_cluster_response::DescribeClusterBroker
fn DescribeClusterBroker_members(a: &DescribeClusterBroker) { match a { DescribeClusterBroker { broker_id: b0, host: b1, port: b2, rack: b3, is_fenced: b4 } => { let _: *const i32 = b0; let _: *const String = b1; let _: *const i32 = b2; let _: *const Option<String> = b3; let _: *const bool = b4; } } }
fn DescribeClusterBroker_traits(a: Box<DescribeClusterBroker>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_cluster_response::DescribeClusterResponse
fn DescribeClusterResponse_members(a: &DescribeClusterResponse) { match a { DescribeClusterResponse { throttle_time_ms: b0, error_code: b1, error_message: b2, endpoint_type: b3, cluster_id: b4, controller_id: b5, brokers: b6, cluster_authorized_operations: b7 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; let _: *const i8 = b3; let _: *const String = b4; let _: *const i32 = b5; let _: *const Vec<DescribeClusterBroker> = b6; let _: *const i32 = b7; } } }
fn DescribeClusterResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<DescribeClusterResponse, DecodeError> { <DescribeClusterResponse>::decode(r, version) }
fn DescribeClusterResponse_encode(this: &DescribeClusterResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DescribeClusterResponse>::encode(this, w, version) }
fn DescribeClusterResponse_traits(a: Box<DescribeClusterResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_configs_request::DescribeConfigsRequest
fn DescribeConfigsRequest_members(a: &DescribeConfigsRequest) { match a { DescribeConfigsRequest { resources: b0, include_synonyms: b1, include_documentation: b2 } => { let _: *const Vec<DescribeConfigsResource> = b0; let _: *const bool = b1; let _: *const bool = b2; } } }
fn DescribeConfigsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<DescribeConfigsRequest, DecodeError> { <DescribeConfigsRequest>::decode(r, version) }
fn DescribeConfigsRequest_encode(this: &DescribeConfigsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DescribeConfigsRequest>::encode(this, w, version) }
fn DescribeConfigsRequest_traits(a: Box<DescribeConfigsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = DescribeConfigsResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_configs_request::DescribeConfigsResource
fn DescribeConfigsResource_members(a: &DescribeConfigsResource) { match a { DescribeConfigsResource { resource_type: b0, resource_name: b1, configuration_keys: b2 } => { let _: *const i8 = b0; let _: *const String = b1; let _: *const Option<Vec<String>> = b2; } } }
fn DescribeConfigsResource_traits(a: Box<DescribeConfigsResource>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_configs_response::DescribeConfigsResourceResult
fn DescribeConfigsResourceResult_members(a: &DescribeConfigsResourceResult) { match a { DescribeConfigsResourceResult { name: b0, value: b1, read_only: b2, config_source: b3, is_sensitive: b4, synonyms: b5, config_type: b6, documentation: b7 } => { let _: *const String = b0; let _: *const Option<String> = b1; let _: *const bool = b2; let _: *const i8 = b3; let _: *const bool = b4; let _: *const Vec<DescribeConfigsSynonym> = b5; let _: *const i8 = b6; let _: *const Option<String> = b7; } } }
fn DescribeConfigsResourceResult_traits(a: Box<DescribeConfigsResourceResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_configs_response::DescribeConfigsResponse
fn DescribeConfigsResponse_members(a: &DescribeConfigsResponse) { match a { DescribeConfigsResponse { throttle_time_ms: b0, results: b1 } => { let _: *const i32 = b0; let _: *const Vec<DescribeConfigsResult> = b1; } } }
fn DescribeConfigsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<DescribeConfigsResponse, DecodeError> { <DescribeConfigsResponse>::decode(r, version) }
fn DescribeConfigsResponse_encode(this: &DescribeConfigsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DescribeConfigsResponse>::encode(this, w, version) }
fn DescribeConfigsResponse_traits(a: Box<DescribeConfigsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_configs_response::DescribeConfigsResult
fn DescribeConfigsResult_members(a: &DescribeConfigsResult) { match a { DescribeConfigsResult { error_code: b0, error_message: b1, resource_type: b2, resource_name: b3, configs: b4 } => { let _: *const i16 = b0; let _: *const Option<String> = b1; let _: *const i8 = b2; let _: *const String = b3; let _: *const Vec<DescribeConfigsResourceResult> = b4; } } }
fn DescribeConfigsResult_traits(a: Box<DescribeConfigsResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_configs_response::DescribeConfigsSynonym
fn DescribeConfigsSynonym_members(a: &DescribeConfigsSynonym) { match a { DescribeConfigsSynonym { name: b0, value: b1, source: b2 } => { let _: *const String = b0; let _: *const Option<String> = b1; let _: *const i8 = b2; } } }
fn DescribeConfigsSynonym_traits(a: Box<DescribeConfigsSynonym>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_delegation_token_request::DescribeDelegationTokenOwner
fn DescribeDelegationTokenOwner_members(a: &DescribeDelegationTokenOwner) { match a { DescribeDelegationTokenOwner { principal_type: b0, principal_name: b1 } => { let _: *const String = b0; let _: *const String = b1; } } }
fn DescribeDelegationTokenOwner_traits(a: Box<DescribeDelegationTokenOwner>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_delegation_token_request::DescribeDelegationTokenRequest
fn DescribeDelegationTokenRequest_members(a: &DescribeDelegationTokenRequest) { match a { DescribeDelegationTokenRequest { owners: b0 } => { let _: *const Option<Vec<DescribeDelegationTokenOwner>> = b0; } } }
fn DescribeDelegationTokenRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<DescribeDelegationTokenRequest, DecodeError> { <DescribeDelegationTokenRequest>::decode(r, version) }
fn DescribeDelegationTokenRequest_encode(this: &DescribeDelegationTokenRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DescribeDelegationTokenRequest>::encode(this, w, version) }
fn DescribeDelegationTokenRequest_traits(a: Box<DescribeDelegationTokenRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = DescribeDelegationTokenResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_delegation_token_response::DescribeDelegationTokenResponse
fn DescribeDelegationTokenResponse_members(a: &DescribeDelegationTokenResponse) { match a { DescribeDelegationTokenResponse { error_code: b0, tokens: b1, throttle_time_ms: b2 } => { let _: *const i16 = b0; let _: *const Vec<DescribedDelegationToken> = b1; let _: *const i32 = b2; } } }
fn DescribeDelegationTokenResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<DescribeDelegationTokenResponse, DecodeError> { <DescribeDelegationTokenResponse>::decode(r, version) }
fn DescribeDelegationTokenResponse_encode(this: &DescribeDelegationTokenResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DescribeDelegationTokenResponse>::encode(this, w, version) }
fn DescribeDelegationTokenResponse_traits(a: Box<DescribeDelegationTokenResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_delegation_token_response::DescribedDelegationToken
fn DescribedDelegationToken_members(a: &DescribedDelegationToken) { match a { DescribedDelegationToken { principal_type: b0, principal_name: b1, token_requester_principal_type: b2, token_requester_principal_name: b3, issue_timestamp: b4, expiry_timestamp: b5, max_timestamp: b6, token_id: b7, hmac: b8, renewers: b9 } => { let _: *const String = b0; let _: *const String = b1; let _: *const String = b2; let _: *const String = b3; let _: *const i64 = b4; let _: *const i64 = b5; let _: *const i64 = b6; let _: *const String = b7; let _: *const Vec<u8> = b8; let _: *const Vec<DescribedDelegationTokenRenewer> = b9; } } }
fn DescribedDelegationToken_traits(a: Box<DescribedDelegationToken>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_delegation_token_response::DescribedDelegationTokenRenewer
fn DescribedDelegationTokenRenewer_members(a: &DescribedDelegationTokenRenewer) { match a { DescribedDelegationTokenRenewer { principal_type: b0, principal_name: b1 } => { let _: *const String = b0; let _: *const String = b1; } } }
fn DescribedDelegationTokenRenewer_traits(a: Box<DescribedDelegationTokenRenewer>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_groups_request::DescribeGroupsRequest
fn DescribeGroupsRequest_members(a: &DescribeGroupsRequest) { match a { DescribeGroupsRequest { groups: b0, include_authorized_operations: b1 } => { let _: *const Vec<String> = b0; let _: *const bool = b1; } } }
fn DescribeGroupsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<DescribeGroupsRequest, DecodeError> { <DescribeGroupsRequest>::decode(r, version) }
fn DescribeGroupsRequest_encode(this: &DescribeGroupsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DescribeGroupsRequest>::encode(this, w, version) }
fn DescribeGroupsRequest_traits(a: Box<DescribeGroupsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = DescribeGroupsResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_groups_response::DescribeGroupsResponse
fn DescribeGroupsResponse_members(a: &DescribeGroupsResponse) { match a { DescribeGroupsResponse { throttle_time_ms: b0, groups: b1 } => { let _: *const i32 = b0; let _: *const Vec<headwater_client::messages::describe_groups_response::DescribedGroup> = b1; } } }
fn DescribeGroupsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<DescribeGroupsResponse, DecodeError> { <DescribeGroupsResponse>::decode(r, version) }
fn DescribeGroupsResponse_encode(this: &DescribeGroupsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DescribeGroupsResponse>::encode(this, w, version) }
fn DescribeGroupsResponse_traits(a: Box<DescribeGroupsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_groups_response::DescribedGroup
fn DescribedGroup_members_2(a: &headwater_client::messages::describe_groups_response::DescribedGroup) { match a { headwater_client::messages::describe_groups_response::DescribedGroup { error_code: b0, error_message: b1, group_id: b2, group_state: b3, protocol_type: b4, protocol_data: b5, members: b6, authorized_operations: b7 } => { let _: *const i16 = b0; let _: *const Option<String> = b1; let _: *const String = b2; let _: *const String = b3; let _: *const String = b4; let _: *const String = b5; let _: *const Vec<DescribedGroupMember> = b6; let _: *const i32 = b7; } } }
fn DescribedGroup_traits_2(a: Box<headwater_client::messages::describe_groups_response::DescribedGroup>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_groups_response::DescribedGroupMember
fn DescribedGroupMember_members(a: &DescribedGroupMember) { match a { DescribedGroupMember { member_id: b0, group_instance_id: b1, client_id: b2, client_host: b3, member_metadata: b4, member_assignment: b5 } => { let _: *const String = b0; let _: *const Option<String> = b1; let _: *const String = b2; let _: *const String = b3; let _: *const Vec<u8> = b4; let _: *const Vec<u8> = b5; } } }
fn DescribedGroupMember_traits(a: Box<DescribedGroupMember>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_log_dirs_request::DescribableLogDirTopic
fn DescribableLogDirTopic_members(a: &DescribableLogDirTopic) { match a { DescribableLogDirTopic { topic: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<i32> = b1; } } }
fn DescribableLogDirTopic_traits(a: Box<DescribableLogDirTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_log_dirs_request::DescribeLogDirsRequest
fn DescribeLogDirsRequest_members(a: &DescribeLogDirsRequest) { match a { DescribeLogDirsRequest { topics: b0 } => { let _: *const Option<Vec<DescribableLogDirTopic>> = b0; } } }
fn DescribeLogDirsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<DescribeLogDirsRequest, DecodeError> { <DescribeLogDirsRequest>::decode(r, version) }
fn DescribeLogDirsRequest_encode(this: &DescribeLogDirsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DescribeLogDirsRequest>::encode(this, w, version) }
fn DescribeLogDirsRequest_traits(a: Box<DescribeLogDirsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = DescribeLogDirsResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_log_dirs_response::DescribeLogDirsPartition
fn DescribeLogDirsPartition_members(a: &DescribeLogDirsPartition) { match a { DescribeLogDirsPartition { partition_index: b0, partition_size: b1, offset_lag: b2, is_future_key: b3 } => { let _: *const i32 = b0; let _: *const i64 = b1; let _: *const i64 = b2; let _: *const bool = b3; } } }
fn DescribeLogDirsPartition_traits(a: Box<DescribeLogDirsPartition>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_log_dirs_response::DescribeLogDirsResponse
fn DescribeLogDirsResponse_members(a: &DescribeLogDirsResponse) { match a { DescribeLogDirsResponse { throttle_time_ms: b0, error_code: b1, results: b2 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Vec<DescribeLogDirsResult> = b2; } } }
fn DescribeLogDirsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<DescribeLogDirsResponse, DecodeError> { <DescribeLogDirsResponse>::decode(r, version) }
fn DescribeLogDirsResponse_encode(this: &DescribeLogDirsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DescribeLogDirsResponse>::encode(this, w, version) }
fn DescribeLogDirsResponse_traits(a: Box<DescribeLogDirsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_log_dirs_response::DescribeLogDirsResult
fn DescribeLogDirsResult_members(a: &DescribeLogDirsResult) { match a { DescribeLogDirsResult { error_code: b0, log_dir: b1, topics: b2, total_bytes: b3, usable_bytes: b4, is_cordoned: b5 } => { let _: *const i16 = b0; let _: *const String = b1; let _: *const Vec<DescribeLogDirsTopic> = b2; let _: *const i64 = b3; let _: *const i64 = b4; let _: *const bool = b5; } } }
fn DescribeLogDirsResult_traits(a: Box<DescribeLogDirsResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_log_dirs_response::DescribeLogDirsTopic
fn DescribeLogDirsTopic_members(a: &DescribeLogDirsTopic) { match a { DescribeLogDirsTopic { name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<DescribeLogDirsPartition> = b1; } } }
fn DescribeLogDirsTopic_traits(a: Box<DescribeLogDirsTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_producers_request::DescribeProducersRequest
fn DescribeProducersRequest_members(a: &DescribeProducersRequest) { match a { DescribeProducersRequest { topics: b0 } => { let _: *const Vec<headwater_client::messages::describe_producers_request::TopicRequest> = b0; } } }
fn DescribeProducersRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<DescribeProducersRequest, DecodeError> { <DescribeProducersRequest>::decode(r, version) }
fn DescribeProducersRequest_encode(this: &DescribeProducersRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DescribeProducersRequest>::encode(this, w, version) }
fn DescribeProducersRequest_traits(a: Box<DescribeProducersRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = DescribeProducersResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_producers_request::TopicRequest
fn TopicRequest_members(a: &headwater_client::messages::describe_producers_request::TopicRequest) { match a { headwater_client::messages::describe_producers_request::TopicRequest { name: b0, partition_indexes: b1 } => { let _: *const String = b0; let _: *const Vec<i32> = b1; } } }
fn TopicRequest_traits(a: Box<headwater_client::messages::describe_producers_request::TopicRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_producers_response::DescribeProducersResponse
fn DescribeProducersResponse_members(a: &DescribeProducersResponse) { match a { DescribeProducersResponse { throttle_time_ms: b0, topics: b1 } => { let _: *const i32 = b0; let _: *const Vec<TopicResponse> = b1; } } }
fn DescribeProducersResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<DescribeProducersResponse, DecodeError> { <DescribeProducersResponse>::decode(r, version) }
fn DescribeProducersResponse_encode(this: &DescribeProducersResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DescribeProducersResponse>::encode(this, w, version) }
fn DescribeProducersResponse_traits(a: Box<DescribeProducersResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_producers_response::PartitionResponse
fn PartitionResponse_members(a: &PartitionResponse) { match a { PartitionResponse { partition_index: b0, error_code: b1, error_message: b2, active_producers: b3 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; let _: *const Vec<ProducerState> = b3; } } }
fn PartitionResponse_traits(a: Box<PartitionResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_producers_response::ProducerState
fn ProducerState_members(a: &ProducerState) { match a { ProducerState { producer_id: b0, producer_epoch: b1, last_sequence: b2, last_timestamp: b3, coordinator_epoch: b4, current_txn_start_offset: b5 } => { let _: *const i64 = b0; let _: *const i32 = b1; let _: *const i32 = b2; let _: *const i64 = b3; let _: *const i32 = b4; let _: *const i64 = b5; } } }
fn ProducerState_traits(a: Box<ProducerState>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_producers_response::TopicResponse
fn TopicResponse_members(a: &TopicResponse) { match a { TopicResponse { name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<PartitionResponse> = b1; } } }
fn TopicResponse_traits(a: Box<TopicResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_quorum_request::DescribeQuorumRequest
fn DescribeQuorumRequest_members(a: &DescribeQuorumRequest) { match a { DescribeQuorumRequest { topics: b0 } => { let _: *const Vec<headwater_client::messages::describe_quorum_request::TopicData> = b0; } } }
fn DescribeQuorumRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<DescribeQuorumRequest, DecodeError> { <DescribeQuorumRequest>::decode(r, version) }
fn DescribeQuorumRequest_encode(this: &DescribeQuorumRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DescribeQuorumRequest>::encode(this, w, version) }
fn DescribeQuorumRequest_traits(a: Box<DescribeQuorumRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = DescribeQuorumResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_quorum_request::PartitionData
fn PartitionData_members_8(a: &headwater_client::messages::describe_quorum_request::PartitionData) { match a { headwater_client::messages::describe_quorum_request::PartitionData { partition_index: b0 } => { let _: *const i32 = b0; } } }
fn PartitionData_traits_8(a: Box<headwater_client::messages::describe_quorum_request::PartitionData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_quorum_request::TopicData
fn TopicData_members_7(a: &headwater_client::messages::describe_quorum_request::TopicData) { match a { headwater_client::messages::describe_quorum_request::TopicData { topic_name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<headwater_client::messages::describe_quorum_request::PartitionData> = b1; } } }
fn TopicData_traits_7(a: Box<headwater_client::messages::describe_quorum_request::TopicData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_quorum_response::DescribeQuorumResponse
fn DescribeQuorumResponse_members(a: &DescribeQuorumResponse) { match a { DescribeQuorumResponse { error_code: b0, error_message: b1, topics: b2, nodes: b3 } => { let _: *const i16 = b0; let _: *const Option<String> = b1; let _: *const Vec<headwater_client::messages::describe_quorum_response::TopicData> = b2; let _: *const Vec<Node> = b3; } } }
fn DescribeQuorumResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<DescribeQuorumResponse, DecodeError> { <DescribeQuorumResponse>::decode(r, version) }
fn DescribeQuorumResponse_encode(this: &DescribeQuorumResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DescribeQuorumResponse>::encode(this, w, version) }
fn DescribeQuorumResponse_traits(a: Box<DescribeQuorumResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_quorum_response::Listener
fn Listener_members_5(a: &headwater_client::messages::describe_quorum_response::Listener) { match a { headwater_client::messages::describe_quorum_response::Listener { name: b0, host: b1, port: b2 } => { let _: *const String = b0; let _: *const String = b1; let _: *const u16 = b2; } } }
fn Listener_traits_5(a: Box<headwater_client::messages::describe_quorum_response::Listener>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_quorum_response::Node
fn Node_members(a: &Node) { match a { Node { node_id: b0, listeners: b1 } => { let _: *const i32 = b0; let _: *const Vec<headwater_client::messages::describe_quorum_response::Listener> = b1; } } }
fn Node_traits(a: Box<Node>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_quorum_response::PartitionData
fn PartitionData_members_9(a: &headwater_client::messages::describe_quorum_response::PartitionData) { match a { headwater_client::messages::describe_quorum_response::PartitionData { partition_index: b0, error_code: b1, error_message: b2, leader_id: b3, leader_epoch: b4, high_watermark: b5, current_voters: b6, observers: b7 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; let _: *const i32 = b3; let _: *const i32 = b4; let _: *const i64 = b5; let _: *const Vec<headwater_client::messages::describe_quorum_response::ReplicaState> = b6; let _: *const Vec<headwater_client::messages::describe_quorum_response::ReplicaState> = b7; } } }
fn PartitionData_traits_9(a: Box<headwater_client::messages::describe_quorum_response::PartitionData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_quorum_response::ReplicaState
fn ReplicaState_members(a: &headwater_client::messages::describe_quorum_response::ReplicaState) { match a { headwater_client::messages::describe_quorum_response::ReplicaState { replica_id: b0, replica_directory_id: b1, log_end_offset: b2, last_fetch_timestamp: b3, last_caught_up_timestamp: b4 } => { let _: *const i32 = b0; let _: *const Uuid = b1; let _: *const i64 = b2; let _: *const i64 = b3; let _: *const i64 = b4; } } }
fn ReplicaState_traits(a: Box<headwater_client::messages::describe_quorum_response::ReplicaState>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_quorum_response::TopicData
fn TopicData_members_8(a: &headwater_client::messages::describe_quorum_response::TopicData) { match a { headwater_client::messages::describe_quorum_response::TopicData { topic_name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<headwater_client::messages::describe_quorum_response::PartitionData> = b1; } } }
fn TopicData_traits_8(a: Box<headwater_client::messages::describe_quorum_response::TopicData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_share_group_offsets_request::DescribeShareGroupOffsetsRequest
fn DescribeShareGroupOffsetsRequest_members(a: &DescribeShareGroupOffsetsRequest) { match a { DescribeShareGroupOffsetsRequest { groups: b0 } => { let _: *const Vec<DescribeShareGroupOffsetsRequestGroup> = b0; } } }
fn DescribeShareGroupOffsetsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<DescribeShareGroupOffsetsRequest, DecodeError> { <DescribeShareGroupOffsetsRequest>::decode(r, version) }
fn DescribeShareGroupOffsetsRequest_encode(this: &DescribeShareGroupOffsetsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DescribeShareGroupOffsetsRequest>::encode(this, w, version) }
fn DescribeShareGroupOffsetsRequest_traits(a: Box<DescribeShareGroupOffsetsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = DescribeShareGroupOffsetsResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_share_group_offsets_request::DescribeShareGroupOffsetsRequestGroup
fn DescribeShareGroupOffsetsRequestGroup_members(a: &DescribeShareGroupOffsetsRequestGroup) { match a { DescribeShareGroupOffsetsRequestGroup { group_id: b0, topics: b1 } => { let _: *const String = b0; let _: *const Option<Vec<DescribeShareGroupOffsetsRequestTopic>> = b1; } } }
fn DescribeShareGroupOffsetsRequestGroup_traits(a: Box<DescribeShareGroupOffsetsRequestGroup>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_share_group_offsets_request::DescribeShareGroupOffsetsRequestTopic
fn DescribeShareGroupOffsetsRequestTopic_members(a: &DescribeShareGroupOffsetsRequestTopic) { match a { DescribeShareGroupOffsetsRequestTopic { topic_name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<i32> = b1; } } }
fn DescribeShareGroupOffsetsRequestTopic_traits(a: Box<DescribeShareGroupOffsetsRequestTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_share_group_offsets_response::DescribeShareGroupOffsetsResponse
fn DescribeShareGroupOffsetsResponse_members(a: &DescribeShareGroupOffsetsResponse) { match a { DescribeShareGroupOffsetsResponse { throttle_time_ms: b0, groups: b1 } => { let _: *const i32 = b0; let _: *const Vec<DescribeShareGroupOffsetsResponseGroup> = b1; } } }
fn DescribeShareGroupOffsetsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<DescribeShareGroupOffsetsResponse, DecodeError> { <DescribeShareGroupOffsetsResponse>::decode(r, version) }
fn DescribeShareGroupOffsetsResponse_encode(this: &DescribeShareGroupOffsetsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DescribeShareGroupOffsetsResponse>::encode(this, w, version) }
fn DescribeShareGroupOffsetsResponse_traits(a: Box<DescribeShareGroupOffsetsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_share_group_offsets_response::DescribeShareGroupOffsetsResponseGroup
fn DescribeShareGroupOffsetsResponseGroup_members(a: &DescribeShareGroupOffsetsResponseGroup) { match a { DescribeShareGroupOffsetsResponseGroup { group_id: b0, topics: b1, error_code: b2, error_message: b3 } => { let _: *const String = b0; let _: *const Vec<DescribeShareGroupOffsetsResponseTopic> = b1; let _: *const i16 = b2; let _: *const Option<String> = b3; } } }
fn DescribeShareGroupOffsetsResponseGroup_traits(a: Box<DescribeShareGroupOffsetsResponseGroup>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_share_group_offsets_response::DescribeShareGroupOffsetsResponsePartition
fn DescribeShareGroupOffsetsResponsePartition_members(a: &DescribeShareGroupOffsetsResponsePartition) { match a { DescribeShareGroupOffsetsResponsePartition { partition_index: b0, start_offset: b1, leader_epoch: b2, lag: b3, error_code: b4, error_message: b5 } => { let _: *const i32 = b0; let _: *const i64 = b1; let _: *const i32 = b2; let _: *const i64 = b3; let _: *const i16 = b4; let _: *const Option<String> = b5; } } }
fn DescribeShareGroupOffsetsResponsePartition_traits(a: Box<DescribeShareGroupOffsetsResponsePartition>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_share_group_offsets_response::DescribeShareGroupOffsetsResponseTopic
fn DescribeShareGroupOffsetsResponseTopic_members(a: &DescribeShareGroupOffsetsResponseTopic) { match a { DescribeShareGroupOffsetsResponseTopic { topic_name: b0, topic_id: b1, partitions: b2 } => { let _: *const String = b0; let _: *const Uuid = b1; let _: *const Vec<DescribeShareGroupOffsetsResponsePartition> = b2; } } }
fn DescribeShareGroupOffsetsResponseTopic_traits(a: Box<DescribeShareGroupOffsetsResponseTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_topic_partitions_request::Cursor
fn Cursor_members(a: &headwater_client::messages::describe_topic_partitions_request::Cursor) { match a { headwater_client::messages::describe_topic_partitions_request::Cursor { topic_name: b0, partition_index: b1 } => { let _: *const String = b0; let _: *const i32 = b1; } } }
fn Cursor_traits(a: Box<headwater_client::messages::describe_topic_partitions_request::Cursor>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_topic_partitions_request::DescribeTopicPartitionsRequest
fn DescribeTopicPartitionsRequest_members(a: &DescribeTopicPartitionsRequest) { match a { DescribeTopicPartitionsRequest { topics: b0, response_partition_limit: b1, cursor: b2 } => { let _: *const Vec<headwater_client::messages::describe_topic_partitions_request::TopicRequest> = b0; let _: *const i32 = b1; let _: *const Option<headwater_client::messages::describe_topic_partitions_request::Cursor> = b2; } } }
fn DescribeTopicPartitionsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<DescribeTopicPartitionsRequest, DecodeError> { <DescribeTopicPartitionsRequest>::decode(r, version) }
fn DescribeTopicPartitionsRequest_encode(this: &DescribeTopicPartitionsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DescribeTopicPartitionsRequest>::encode(this, w, version) }
fn DescribeTopicPartitionsRequest_traits(a: Box<DescribeTopicPartitionsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = DescribeTopicPartitionsResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_topic_partitions_request::TopicRequest
fn TopicRequest_members_2(a: &headwater_client::messages::describe_topic_partitions_request::TopicRequest) { match a { headwater_client::messages::describe_topic_partitions_request::TopicRequest { name: b0 } => { let _: *const String = b0; } } }
fn TopicRequest_traits_2(a: Box<headwater_client::messages::describe_topic_partitions_request::TopicRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_topic_partitions_response::Cursor
fn Cursor_members_2(a: &headwater_client::messages::describe_topic_partitions_response::Cursor) { match a { headwater_client::messages::describe_topic_partitions_response::Cursor { topic_name: b0, partition_index: b1 } => { let _: *const String = b0; let _: *const i32 = b1; } } }
fn Cursor_traits_2(a: Box<headwater_client::messages::describe_topic_partitions_response::Cursor>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_topic_partitions_response::DescribeTopicPartitionsResponse
fn DescribeTopicPartitionsResponse_members(a: &DescribeTopicPartitionsResponse) { match a { DescribeTopicPartitionsResponse { throttle_time_ms: b0, topics: b1, next_cursor: b2 } => { let _: *const i32 = b0; let _: *const Vec<DescribeTopicPartitionsResponseTopic> = b1; let _: *const Option<headwater_client::messages::describe_topic_partitions_response::Cursor> = b2; } } }
fn DescribeTopicPartitionsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<DescribeTopicPartitionsResponse, DecodeError> { <DescribeTopicPartitionsResponse>::decode(r, version) }
fn DescribeTopicPartitionsResponse_encode(this: &DescribeTopicPartitionsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DescribeTopicPartitionsResponse>::encode(this, w, version) }
fn DescribeTopicPartitionsResponse_traits(a: Box<DescribeTopicPartitionsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_topic_partitions_response::DescribeTopicPartitionsResponsePartition
fn DescribeTopicPartitionsResponsePartition_members(a: &DescribeTopicPartitionsResponsePartition) { match a { DescribeTopicPartitionsResponsePartition { error_code: b0, partition_index: b1, leader_id: b2, leader_epoch: b3, replica_nodes: b4, isr_nodes: b5, eligible_leader_replicas: b6, last_known_elr: b7, offline_replicas: b8 } => { let _: *const i16 = b0; let _: *const i32 = b1; let _: *const i32 = b2; let _: *const i32 = b3; let _: *const Vec<i32> = b4; let _: *const Vec<i32> = b5; let _: *const Option<Vec<i32>> = b6; let _: *const Option<Vec<i32>> = b7; let _: *const Vec<i32> = b8; } } }
fn DescribeTopicPartitionsResponsePartition_traits(a: Box<DescribeTopicPartitionsResponsePartition>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_topic_partitions_response::DescribeTopicPartitionsResponseTopic
fn DescribeTopicPartitionsResponseTopic_members(a: &DescribeTopicPartitionsResponseTopic) { match a { DescribeTopicPartitionsResponseTopic { error_code: b0, name: b1, topic_id: b2, is_internal: b3, partitions: b4, topic_authorized_operations: b5 } => { let _: *const i16 = b0; let _: *const Option<String> = b1; let _: *const Uuid = b2; let _: *const bool = b3; let _: *const Vec<DescribeTopicPartitionsResponsePartition> = b4; let _: *const i32 = b5; } } }
fn DescribeTopicPartitionsResponseTopic_traits(a: Box<DescribeTopicPartitionsResponseTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_transactions_request::DescribeTransactionsRequest
fn DescribeTransactionsRequest_members(a: &DescribeTransactionsRequest) { match a { DescribeTransactionsRequest { transactional_ids: b0 } => { let _: *const Vec<String> = b0; } } }
fn DescribeTransactionsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<DescribeTransactionsRequest, DecodeError> { <DescribeTransactionsRequest>::decode(r, version) }
fn DescribeTransactionsRequest_encode(this: &DescribeTransactionsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DescribeTransactionsRequest>::encode(this, w, version) }
fn DescribeTransactionsRequest_traits(a: Box<DescribeTransactionsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = DescribeTransactionsResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_transactions_response::DescribeTransactionsResponse
fn DescribeTransactionsResponse_members(a: &DescribeTransactionsResponse) { match a { DescribeTransactionsResponse { throttle_time_ms: b0, transaction_states: b1 } => { let _: *const i32 = b0; let _: *const Vec<headwater_client::messages::describe_transactions_response::TransactionState> = b1; } } }
fn DescribeTransactionsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<DescribeTransactionsResponse, DecodeError> { <DescribeTransactionsResponse>::decode(r, version) }
fn DescribeTransactionsResponse_encode(this: &DescribeTransactionsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DescribeTransactionsResponse>::encode(this, w, version) }
fn DescribeTransactionsResponse_traits(a: Box<DescribeTransactionsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_transactions_response::TopicData
fn TopicData_members_9(a: &headwater_client::messages::describe_transactions_response::TopicData) { match a { headwater_client::messages::describe_transactions_response::TopicData { topic: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<i32> = b1; } } }
fn TopicData_traits_9(a: Box<headwater_client::messages::describe_transactions_response::TopicData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_transactions_response::TransactionState
fn TransactionState_members(a: &headwater_client::messages::describe_transactions_response::TransactionState) { match a { headwater_client::messages::describe_transactions_response::TransactionState { error_code: b0, transactional_id: b1, transaction_state: b2, transaction_timeout_ms: b3, transaction_start_time_ms: b4, producer_id: b5, producer_epoch: b6, topics: b7 } => { let _: *const i16 = b0; let _: *const String = b1; let _: *const String = b2; let _: *const i32 = b3; let _: *const i64 = b4; let _: *const i64 = b5; let _: *const i16 = b6; let _: *const Vec<headwater_client::messages::describe_transactions_response::TopicData> = b7; } } }
fn TransactionState_traits(a: Box<headwater_client::messages::describe_transactions_response::TransactionState>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_user_scram_credentials_request::DescribeUserScramCredentialsRequest
fn DescribeUserScramCredentialsRequest_members(a: &DescribeUserScramCredentialsRequest) { match a { DescribeUserScramCredentialsRequest { users: b0 } => { let _: *const Option<Vec<UserName>> = b0; } } }
fn DescribeUserScramCredentialsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<DescribeUserScramCredentialsRequest, DecodeError> { <DescribeUserScramCredentialsRequest>::decode(r, version) }
fn DescribeUserScramCredentialsRequest_encode(this: &DescribeUserScramCredentialsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DescribeUserScramCredentialsRequest>::encode(this, w, version) }
fn DescribeUserScramCredentialsRequest_traits(a: Box<DescribeUserScramCredentialsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = DescribeUserScramCredentialsResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_user_scram_credentials_request::UserName
fn UserName_members(a: &UserName) { match a { UserName { name: b0 } => { let _: *const String = b0; } } }
fn UserName_traits(a: Box<UserName>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_user_scram_credentials_response::CredentialInfo
fn CredentialInfo_members(a: &CredentialInfo) { match a { CredentialInfo { mechanism: b0, iterations: b1 } => { let _: *const i8 = b0; let _: *const i32 = b1; } } }
fn CredentialInfo_traits(a: Box<CredentialInfo>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::describe_user_scram_credentials_response::DescribeUserScramCredentialsResponse
fn DescribeUserScramCredentialsResponse_members(a: &DescribeUserScramCredentialsResponse) { match a { DescribeUserScramCredentialsResponse { throttle_time_ms: b0, error_code: b1, error_message: b2, results: b3 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; let _: *const Vec<DescribeUserScramCredentialsResult> = b3; } } }
fn DescribeUserScramCredentialsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<DescribeUserScramCredentialsResponse, DecodeError> { <DescribeUserScramCredentialsResponse>::decode(r, version) }
fn DescribeUserScramCredentialsResponse_encode(this: &DescribeUserScramCredentialsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <DescribeUserScramCredentialsResponse>::encode(this, w, version) }
fn DescribeUserScramCredentialsResponse_traits(a: Box<DescribeUserScramCredentialsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::describe_user_scram_credentials_response::DescribeUserScramCredentialsResult
fn DescribeUserScramCredentialsResult_members(a: &DescribeUserScramCredentialsResult) { match a { DescribeUserScramCredentialsResult { user: b0, error_code: b1, error_message: b2, credential_infos: b3 } => { let _: *const String = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; let _: *const Vec<CredentialInfo> = b3; } } }
fn DescribeUserScramCredentialsResult_traits(a: Box<DescribeUserScramCredentialsResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::elect_leaders_request::ElectLeadersRequest
fn ElectLeadersRequest_members(a: &ElectLeadersRequest) { match a { ElectLeadersRequest { election_type: b0, topic_partitions: b1, timeout_ms: b2 } => { let _: *const i8 = b0; let _: *const Option<Vec<headwater_client::messages::elect_leaders_request::TopicPartitions>> = b1; let _: *const i32 = b2; } } }
fn ElectLeadersRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<ElectLeadersRequest, DecodeError> { <ElectLeadersRequest>::decode(r, version) }
fn ElectLeadersRequest_encode(this: &ElectLeadersRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ElectLeadersRequest>::encode(this, w, version) }
fn ElectLeadersRequest_traits(a: Box<ElectLeadersRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = ElectLeadersResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::elect_leaders_request::TopicPartitions
fn TopicPartitions_members_4(a: &headwater_client::messages::elect_leaders_request::TopicPartitions) { match a { headwater_client::messages::elect_leaders_request::TopicPartitions { topic: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<i32> = b1; } } }
fn TopicPartitions_traits_4(a: Box<headwater_client::messages::elect_leaders_request::TopicPartitions>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::elect_leaders_response::ElectLeadersResponse
fn ElectLeadersResponse_members(a: &ElectLeadersResponse) { match a { ElectLeadersResponse { throttle_time_ms: b0, error_code: b1, replica_election_results: b2 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Vec<ReplicaElectionResult> = b2; } } }
fn ElectLeadersResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<ElectLeadersResponse, DecodeError> { <ElectLeadersResponse>::decode(r, version) }
fn ElectLeadersResponse_encode(this: &ElectLeadersResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ElectLeadersResponse>::encode(this, w, version) }
fn ElectLeadersResponse_traits(a: Box<ElectLeadersResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::elect_leaders_response::PartitionResult
fn PartitionResult_members_2(a: &headwater_client::messages::elect_leaders_response::PartitionResult) { match a { headwater_client::messages::elect_leaders_response::PartitionResult { partition_id: b0, error_code: b1, error_message: b2 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; } } }
fn PartitionResult_traits_2(a: Box<headwater_client::messages::elect_leaders_response::PartitionResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::elect_leaders_response::ReplicaElectionResult
fn ReplicaElectionResult_members(a: &ReplicaElectionResult) { match a { ReplicaElectionResult { topic: b0, partition_result: b1 } => { let _: *const String = b0; let _: *const Vec<headwater_client::messages::elect_leaders_response::PartitionResult> = b1; } } }
fn ReplicaElectionResult_traits(a: Box<ReplicaElectionResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::end_quorum_epoch_request::EndQuorumEpochRequest
fn EndQuorumEpochRequest_members(a: &EndQuorumEpochRequest) { match a { EndQuorumEpochRequest { cluster_id: b0, topics: b1, leader_endpoints: b2 } => { let _: *const Option<String> = b0; let _: *const Vec<headwater_client::messages::end_quorum_epoch_request::TopicData> = b1; let _: *const Vec<headwater_client::messages::end_quorum_epoch_request::LeaderEndpoint> = b2; } } }
fn EndQuorumEpochRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<EndQuorumEpochRequest, DecodeError> { <EndQuorumEpochRequest>::decode(r, version) }
fn EndQuorumEpochRequest_encode(this: &EndQuorumEpochRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <EndQuorumEpochRequest>::encode(this, w, version) }
fn EndQuorumEpochRequest_traits(a: Box<EndQuorumEpochRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = EndQuorumEpochResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::end_quorum_epoch_request::LeaderEndpoint
fn LeaderEndpoint_members_2(a: &headwater_client::messages::end_quorum_epoch_request::LeaderEndpoint) { match a { headwater_client::messages::end_quorum_epoch_request::LeaderEndpoint { name: b0, host: b1, port: b2 } => { let _: *const String = b0; let _: *const String = b1; let _: *const u16 = b2; } } }
fn LeaderEndpoint_traits_2(a: Box<headwater_client::messages::end_quorum_epoch_request::LeaderEndpoint>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::end_quorum_epoch_request::PartitionData
fn PartitionData_members_10(a: &headwater_client::messages::end_quorum_epoch_request::PartitionData) { match a { headwater_client::messages::end_quorum_epoch_request::PartitionData { partition_index: b0, leader_id: b1, leader_epoch: b2, preferred_successors: b3, preferred_candidates: b4 } => { let _: *const i32 = b0; let _: *const i32 = b1; let _: *const i32 = b2; let _: *const Vec<i32> = b3; let _: *const Vec<ReplicaInfo> = b4; } } }
fn PartitionData_traits_10(a: Box<headwater_client::messages::end_quorum_epoch_request::PartitionData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::end_quorum_epoch_request::ReplicaInfo
fn ReplicaInfo_members(a: &ReplicaInfo) { match a { ReplicaInfo { candidate_id: b0, candidate_directory_id: b1 } => { let _: *const i32 = b0; let _: *const Uuid = b1; } } }
fn ReplicaInfo_traits(a: Box<ReplicaInfo>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::end_quorum_epoch_request::TopicData
fn TopicData_members_10(a: &headwater_client::messages::end_quorum_epoch_request::TopicData) { match a { headwater_client::messages::end_quorum_epoch_request::TopicData { topic_name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<headwater_client::messages::end_quorum_epoch_request::PartitionData> = b1; } } }
fn TopicData_traits_10(a: Box<headwater_client::messages::end_quorum_epoch_request::TopicData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::end_quorum_epoch_response::EndQuorumEpochResponse
fn EndQuorumEpochResponse_members(a: &EndQuorumEpochResponse) { match a { EndQuorumEpochResponse { error_code: b0, topics: b1, node_endpoints: b2 } => { let _: *const i16 = b0; let _: *const Vec<headwater_client::messages::end_quorum_epoch_response::TopicData> = b1; let _: *const Vec<headwater_client::messages::end_quorum_epoch_response::NodeEndpoint> = b2; } } }
fn EndQuorumEpochResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<EndQuorumEpochResponse, DecodeError> { <EndQuorumEpochResponse>::decode(r, version) }
fn EndQuorumEpochResponse_encode(this: &EndQuorumEpochResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <EndQuorumEpochResponse>::encode(this, w, version) }
fn EndQuorumEpochResponse_traits(a: Box<EndQuorumEpochResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::end_quorum_epoch_response::NodeEndpoint
fn NodeEndpoint_members_2(a: &headwater_client::messages::end_quorum_epoch_response::NodeEndpoint) { match a { headwater_client::messages::end_quorum_epoch_response::NodeEndpoint { node_id: b0, host: b1, port: b2 } => { let _: *const i32 = b0; let _: *const String = b1; let _: *const u16 = b2; } } }
fn NodeEndpoint_traits_2(a: Box<headwater_client::messages::end_quorum_epoch_response::NodeEndpoint>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::end_quorum_epoch_response::PartitionData
fn PartitionData_members_11(a: &headwater_client::messages::end_quorum_epoch_response::PartitionData) { match a { headwater_client::messages::end_quorum_epoch_response::PartitionData { partition_index: b0, error_code: b1, leader_id: b2, leader_epoch: b3 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const i32 = b2; let _: *const i32 = b3; } } }
fn PartitionData_traits_11(a: Box<headwater_client::messages::end_quorum_epoch_response::PartitionData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::end_quorum_epoch_response::TopicData
fn TopicData_members_11(a: &headwater_client::messages::end_quorum_epoch_response::TopicData) { match a { headwater_client::messages::end_quorum_epoch_response::TopicData { topic_name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<headwater_client::messages::end_quorum_epoch_response::PartitionData> = b1; } } }
fn TopicData_traits_11(a: Box<headwater_client::messages::end_quorum_epoch_response::TopicData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::end_txn_request::EndTxnRequest
fn EndTxnRequest_members(a: &EndTxnRequest) { match a { EndTxnRequest { transactional_id: b0, producer_id: b1, producer_epoch: b2, committed: b3 } => { let _: *const String = b0; let _: *const i64 = b1; let _: *const i16 = b2; let _: *const bool = b3; } } }
fn EndTxnRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<EndTxnRequest, DecodeError> { <EndTxnRequest>::decode(r, version) }
fn EndTxnRequest_encode(this: &EndTxnRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <EndTxnRequest>::encode(this, w, version) }
fn EndTxnRequest_traits(a: Box<EndTxnRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = EndTxnResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::end_txn_response::EndTxnResponse
fn EndTxnResponse_members(a: &EndTxnResponse) { match a { EndTxnResponse { throttle_time_ms: b0, error_code: b1, producer_id: b2, producer_epoch: b3 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const i64 = b2; let _: *const i16 = b3; } } }
fn EndTxnResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<EndTxnResponse, DecodeError> { <EndTxnResponse>::decode(r, version) }
fn EndTxnResponse_encode(this: &EndTxnResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <EndTxnResponse>::encode(this, w, version) }
fn EndTxnResponse_traits(a: Box<EndTxnResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::envelope_request::EnvelopeRequest
fn EnvelopeRequest_members(a: &EnvelopeRequest) { match a { EnvelopeRequest { request_data: b0, request_principal: b1, client_host_address: b2 } => { let _: *const Vec<u8> = b0; let _: *const Option<Vec<u8>> = b1; let _: *const Vec<u8> = b2; } } }
fn EnvelopeRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<EnvelopeRequest, DecodeError> { <EnvelopeRequest>::decode(r, version) }
fn EnvelopeRequest_encode(this: &EnvelopeRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <EnvelopeRequest>::encode(this, w, version) }
fn EnvelopeRequest_traits(a: Box<EnvelopeRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = EnvelopeResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::envelope_response::EnvelopeResponse
fn EnvelopeResponse_members(a: &EnvelopeResponse) { match a { EnvelopeResponse { response_data: b0, error_code: b1 } => { let _: *const Option<Vec<u8>> = b0; let _: *const i16 = b1; } } }
fn EnvelopeResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<EnvelopeResponse, DecodeError> { <EnvelopeResponse>::decode(r, version) }
fn EnvelopeResponse_encode(this: &EnvelopeResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <EnvelopeResponse>::encode(this, w, version) }
fn EnvelopeResponse_traits(a: Box<EnvelopeResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::expire_delegation_token_request::ExpireDelegationTokenRequest
fn ExpireDelegationTokenRequest_members(a: &ExpireDelegationTokenRequest) { match a { ExpireDelegationTokenRequest { hmac: b0, expiry_time_period_ms: b1 } => { let _: *const Vec<u8> = b0; let _: *const i64 = b1; } } }
fn ExpireDelegationTokenRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<ExpireDelegationTokenRequest, DecodeError> { <ExpireDelegationTokenRequest>::decode(r, version) }
fn ExpireDelegationTokenRequest_encode(this: &ExpireDelegationTokenRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ExpireDelegationTokenRequest>::encode(this, w, version) }
fn ExpireDelegationTokenRequest_traits(a: Box<ExpireDelegationTokenRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = ExpireDelegationTokenResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::expire_delegation_token_response::ExpireDelegationTokenResponse
fn ExpireDelegationTokenResponse_members(a: &ExpireDelegationTokenResponse) { match a { ExpireDelegationTokenResponse { error_code: b0, expiry_timestamp_ms: b1, throttle_time_ms: b2 } => { let _: *const i16 = b0; let _: *const i64 = b1; let _: *const i32 = b2; } } }
fn ExpireDelegationTokenResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<ExpireDelegationTokenResponse, DecodeError> { <ExpireDelegationTokenResponse>::decode(r, version) }
fn ExpireDelegationTokenResponse_encode(this: &ExpireDelegationTokenResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ExpireDelegationTokenResponse>::encode(this, w, version) }
fn ExpireDelegationTokenResponse_traits(a: Box<ExpireDelegationTokenResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::fetch_request::FetchPartition
fn FetchPartition_members(a: &headwater_client::messages::fetch_request::FetchPartition) { match a { headwater_client::messages::fetch_request::FetchPartition { partition: b0, current_leader_epoch: b1, fetch_offset: b2, last_fetched_epoch: b3, log_start_offset: b4, partition_max_bytes: b5, replica_directory_id: b6, high_watermark: b7 } => { let _: *const i32 = b0; let _: *const i32 = b1; let _: *const i64 = b2; let _: *const i32 = b3; let _: *const i64 = b4; let _: *const i32 = b5; let _: *const Uuid = b6; let _: *const i64 = b7; } } }
fn FetchPartition_traits(a: Box<headwater_client::messages::fetch_request::FetchPartition>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::fetch_request::FetchRequest
fn FetchRequest_members(a: &FetchRequest) { match a { FetchRequest { cluster_id: b0, replica_id: b1, replica_state: b2, max_wait_ms: b3, min_bytes: b4, max_bytes: b5, isolation_level: b6, session_id: b7, session_epoch: b8, topics: b9, forgotten_topics_data: b10, rack_id: b11 } => { let _: *const Option<String> = b0; let _: *const i32 = b1; let _: *const headwater_client::messages::fetch_request::ReplicaState = b2; let _: *const i32 = b3; let _: *const i32 = b4; let _: *const i32 = b5; let _: *const i8 = b6; let _: *const i32 = b7; let _: *const i32 = b8; let _: *const Vec<headwater_client::messages::fetch_request::FetchTopic> = b9; let _: *const Vec<headwater_client::messages::fetch_request::ForgottenTopic> = b10; let _: *const String = b11; } } }
fn FetchRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<FetchRequest, DecodeError> { <FetchRequest>::decode(r, version) }
fn FetchRequest_encode(this: &FetchRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <FetchRequest>::encode(this, w, version) }
fn FetchRequest_traits(a: Box<FetchRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = FetchResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::fetch_request::FetchTopic
fn FetchTopic_members(a: &headwater_client::messages::fetch_request::FetchTopic) { match a { headwater_client::messages::fetch_request::FetchTopic { topic: b0, topic_id: b1, partitions: b2 } => { let _: *const String = b0; let _: *const Uuid = b1; let _: *const Vec<headwater_client::messages::fetch_request::FetchPartition> = b2; } } }
fn FetchTopic_traits(a: Box<headwater_client::messages::fetch_request::FetchTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::fetch_request::ForgottenTopic
fn ForgottenTopic_members(a: &headwater_client::messages::fetch_request::ForgottenTopic) { match a { headwater_client::messages::fetch_request::ForgottenTopic { topic: b0, topic_id: b1, partitions: b2 } => { let _: *const String = b0; let _: *const Uuid = b1; let _: *const Vec<i32> = b2; } } }
fn ForgottenTopic_traits(a: Box<headwater_client::messages::fetch_request::ForgottenTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::fetch_request::ReplicaState
fn ReplicaState_members_2(a: &headwater_client::messages::fetch_request::ReplicaState) { match a { headwater_client::messages::fetch_request::ReplicaState { replica_id: b0, replica_epoch: b1 } => { let _: *const i32 = b0; let _: *const i64 = b1; } } }
fn ReplicaState_traits_2(a: Box<headwater_client::messages::fetch_request::ReplicaState>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::fetch_response::AbortedTransaction
fn AbortedTransaction_members(a: &AbortedTransaction) { match a { AbortedTransaction { producer_id: b0, first_offset: b1 } => { let _: *const i64 = b0; let _: *const i64 = b1; } } }
fn AbortedTransaction_traits(a: Box<AbortedTransaction>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::fetch_response::EpochEndOffset
fn EpochEndOffset_members(a: &headwater_client::messages::fetch_response::EpochEndOffset) { match a { headwater_client::messages::fetch_response::EpochEndOffset { epoch: b0, end_offset: b1 } => { let _: *const i32 = b0; let _: *const i64 = b1; } } }
fn EpochEndOffset_traits(a: Box<headwater_client::messages::fetch_response::EpochEndOffset>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::fetch_response::FetchResponse
fn FetchResponse_members(a: &FetchResponse) { match a { FetchResponse { throttle_time_ms: b0, error_code: b1, session_id: b2, responses: b3, node_endpoints: b4 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const i32 = b2; let _: *const Vec<FetchableTopicResponse> = b3; let _: *const Vec<headwater_client::messages::fetch_response::NodeEndpoint> = b4; } } }
fn FetchResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<FetchResponse, DecodeError> { <FetchResponse>::decode(r, version) }
fn FetchResponse_encode(this: &FetchResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <FetchResponse>::encode(this, w, version) }
fn FetchResponse_traits(a: Box<FetchResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::fetch_response::FetchableTopicResponse
fn FetchableTopicResponse_members(a: &FetchableTopicResponse) { match a { FetchableTopicResponse { topic: b0, topic_id: b1, partitions: b2 } => { let _: *const String = b0; let _: *const Uuid = b1; let _: *const Vec<headwater_client::messages::fetch_response::PartitionData> = b2; } } }
fn FetchableTopicResponse_traits(a: Box<FetchableTopicResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::fetch_response::LeaderIdAndEpoch
fn LeaderIdAndEpoch_members(a: &headwater_client::messages::fetch_response::LeaderIdAndEpoch) { match a { headwater_client::messages::fetch_response::LeaderIdAndEpoch { leader_id: b0, leader_epoch: b1 } => { let _: *const i32 = b0; let _: *const i32 = b1; } } }
fn LeaderIdAndEpoch_traits(a: Box<headwater_client::messages::fetch_response::LeaderIdAndEpoch>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::fetch_response::NodeEndpoint
fn NodeEndpoint_members_3(a: &headwater_client::messages::fetch_response::NodeEndpoint) { match a { headwater_client::messages::fetch_response::NodeEndpoint { node_id: b0, host: b1, port: b2, rack: b3 } => { let _: *const i32 = b0; let _: *const String = b1; let _: *const i32 = b2; let _: *const Option<String> = b3; } } }
fn NodeEndpoint_traits_3(a: Box<headwater_client::messages::fetch_response::NodeEndpoint>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::fetch_response::PartitionData
fn PartitionData_members_12(a: &headwater_client::messages::fetch_response::PartitionData) { match a { headwater_client::messages::fetch_response::PartitionData { partition_index: b0, error_code: b1, high_watermark: b2, last_stable_offset: b3, log_start_offset: b4, diverging_epoch: b5, current_leader: b6, snapshot_id: b7, aborted_transactions: b8, preferred_read_replica: b9, records: b10 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const i64 = b2; let _: *const i64 = b3; let _: *const i64 = b4; let _: *const headwater_client::messages::fetch_response::EpochEndOffset = b5; let _: *const headwater_client::messages::fetch_response::LeaderIdAndEpoch = b6; let _: *const headwater_client::messages::fetch_response::SnapshotId = b7; let _: *const Option<Vec<AbortedTransaction>> = b8; let _: *const i32 = b9; let _: *const Records = b10; } } }
fn PartitionData_traits_12(a: Box<headwater_client::messages::fetch_response::PartitionData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::fetch_response::SnapshotId
fn SnapshotId_members(a: &headwater_client::messages::fetch_response::SnapshotId) { match a { headwater_client::messages::fetch_response::SnapshotId { end_offset: b0, epoch: b1 } => { let _: *const i64 = b0; let _: *const i32 = b1; } } }
fn SnapshotId_traits(a: Box<headwater_client::messages::fetch_response::SnapshotId>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::fetch_snapshot_request::FetchSnapshotRequest
fn FetchSnapshotRequest_members(a: &FetchSnapshotRequest) { match a { FetchSnapshotRequest { cluster_id: b0, replica_id: b1, max_bytes: b2, topics: b3 } => { let _: *const Option<String> = b0; let _: *const i32 = b1; let _: *const i32 = b2; let _: *const Vec<headwater_client::messages::fetch_snapshot_request::TopicSnapshot> = b3; } } }
fn FetchSnapshotRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<FetchSnapshotRequest, DecodeError> { <FetchSnapshotRequest>::decode(r, version) }
fn FetchSnapshotRequest_encode(this: &FetchSnapshotRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <FetchSnapshotRequest>::encode(this, w, version) }
fn FetchSnapshotRequest_traits(a: Box<FetchSnapshotRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = FetchSnapshotResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::fetch_snapshot_request::PartitionSnapshot
fn PartitionSnapshot_members(a: &headwater_client::messages::fetch_snapshot_request::PartitionSnapshot) { match a { headwater_client::messages::fetch_snapshot_request::PartitionSnapshot { partition: b0, current_leader_epoch: b1, snapshot_id: b2, position: b3, replica_directory_id: b4 } => { let _: *const i32 = b0; let _: *const i32 = b1; let _: *const headwater_client::messages::fetch_snapshot_request::SnapshotId = b2; let _: *const i64 = b3; let _: *const Uuid = b4; } } }
fn PartitionSnapshot_traits(a: Box<headwater_client::messages::fetch_snapshot_request::PartitionSnapshot>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::fetch_snapshot_request::SnapshotId
fn SnapshotId_members_2(a: &headwater_client::messages::fetch_snapshot_request::SnapshotId) { match a { headwater_client::messages::fetch_snapshot_request::SnapshotId { end_offset: b0, epoch: b1 } => { let _: *const i64 = b0; let _: *const i32 = b1; } } }
fn SnapshotId_traits_2(a: Box<headwater_client::messages::fetch_snapshot_request::SnapshotId>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::fetch_snapshot_request::TopicSnapshot
fn TopicSnapshot_members(a: &headwater_client::messages::fetch_snapshot_request::TopicSnapshot) { match a { headwater_client::messages::fetch_snapshot_request::TopicSnapshot { name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<headwater_client::messages::fetch_snapshot_request::PartitionSnapshot> = b1; } } }
fn TopicSnapshot_traits(a: Box<headwater_client::messages::fetch_snapshot_request::TopicSnapshot>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::fetch_snapshot_response::FetchSnapshotResponse
fn FetchSnapshotResponse_members(a: &FetchSnapshotResponse) { match a { FetchSnapshotResponse { throttle_time_ms: b0, error_code: b1, topics: b2, node_endpoints: b3 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Vec<headwater_client::messages::fetch_snapshot_response::TopicSnapshot> = b2; let _: *const Vec<headwater_client::messages::fetch_snapshot_response::NodeEndpoint> = b3; } } }
fn FetchSnapshotResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<FetchSnapshotResponse, DecodeError> { <FetchSnapshotResponse>::decode(r, version) }
fn FetchSnapshotResponse_encode(this: &FetchSnapshotResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <FetchSnapshotResponse>::encode(this, w, version) }
fn FetchSnapshotResponse_traits(a: Box<FetchSnapshotResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::fetch_snapshot_response::LeaderIdAndEpoch
fn LeaderIdAndEpoch_members_2(a: &headwater_client::messages::fetch_snapshot_response::LeaderIdAndEpoch) { match a { headwater_client::messages::fetch_snapshot_response::LeaderIdAndEpoch { leader_id: b0, leader_epoch: b1 } => { let _: *const i32 = b0; let _: *const i32 = b1; } } }
fn LeaderIdAndEpoch_traits_2(a: Box<headwater_client::messages::fetch_snapshot_response::LeaderIdAndEpoch>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::fetch_snapshot_response::NodeEndpoint
fn NodeEndpoint_members_4(a: &headwater_client::messages::fetch_snapshot_response::NodeEndpoint) { match a { headwater_client::messages::fetch_snapshot_response::NodeEndpoint { node_id: b0, host: b1, port: b2 } => { let _: *const i32 = b0; let _: *const String = b1; let _: *const u16 = b2; } } }
fn NodeEndpoint_traits_4(a: Box<headwater_client::messages::fetch_snapshot_response::NodeEndpoint>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::fetch_snapshot_response::PartitionSnapshot
fn PartitionSnapshot_members_2(a: &headwater_client::messages::fetch_snapshot_response::PartitionSnapshot) { match a { headwater_client::messages::fetch_snapshot_response::PartitionSnapshot { index: b0, error_code: b1, snapshot_id: b2, current_leader: b3, size: b4, position: b5, unaligned_records: b6 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const headwater_client::messages::fetch_snapshot_response::SnapshotId = b2; let _: *const headwater_client::messages::fetch_snapshot_response::LeaderIdAndEpoch = b3; let _: *const i64 = b4; let _: *const i64 = b5; let _: *const Records = b6; } } }
fn PartitionSnapshot_traits_2(a: Box<headwater_client::messages::fetch_snapshot_response::PartitionSnapshot>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::fetch_snapshot_response::SnapshotId
fn SnapshotId_members_3(a: &headwater_client::messages::fetch_snapshot_response::SnapshotId) { match a { headwater_client::messages::fetch_snapshot_response::SnapshotId { end_offset: b0, epoch: b1 } => { let _: *const i64 = b0; let _: *const i32 = b1; } } }
fn SnapshotId_traits_3(a: Box<headwater_client::messages::fetch_snapshot_response::SnapshotId>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::fetch_snapshot_response::TopicSnapshot
fn TopicSnapshot_members_2(a: &headwater_client::messages::fetch_snapshot_response::TopicSnapshot) { match a { headwater_client::messages::fetch_snapshot_response::TopicSnapshot { name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<headwater_client::messages::fetch_snapshot_response::PartitionSnapshot> = b1; } } }
fn TopicSnapshot_traits_2(a: Box<headwater_client::messages::fetch_snapshot_response::TopicSnapshot>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::find_coordinator_request::FindCoordinatorRequest
fn FindCoordinatorRequest_members(a: &FindCoordinatorRequest) { match a { FindCoordinatorRequest { key: b0, key_type: b1, coordinator_keys: b2 } => { let _: *const String = b0; let _: *const i8 = b1; let _: *const Vec<String> = b2; } } }
fn FindCoordinatorRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<FindCoordinatorRequest, DecodeError> { <FindCoordinatorRequest>::decode(r, version) }
fn FindCoordinatorRequest_encode(this: &FindCoordinatorRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <FindCoordinatorRequest>::encode(this, w, version) }
fn FindCoordinatorRequest_traits(a: Box<FindCoordinatorRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = FindCoordinatorResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::find_coordinator_response::Coordinator
fn Coordinator_members(a: &Coordinator) { match a { Coordinator { key: b0, node_id: b1, host: b2, port: b3, error_code: b4, error_message: b5 } => { let _: *const String = b0; let _: *const i32 = b1; let _: *const String = b2; let _: *const i32 = b3; let _: *const i16 = b4; let _: *const Option<String> = b5; } } }
fn Coordinator_traits(a: Box<Coordinator>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::find_coordinator_response::FindCoordinatorResponse
fn FindCoordinatorResponse_members(a: &FindCoordinatorResponse) { match a { FindCoordinatorResponse { throttle_time_ms: b0, error_code: b1, error_message: b2, node_id: b3, host: b4, port: b5, coordinators: b6 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; let _: *const i32 = b3; let _: *const String = b4; let _: *const i32 = b5; let _: *const Vec<Coordinator> = b6; } } }
fn FindCoordinatorResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<FindCoordinatorResponse, DecodeError> { <FindCoordinatorResponse>::decode(r, version) }
fn FindCoordinatorResponse_encode(this: &FindCoordinatorResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <FindCoordinatorResponse>::encode(this, w, version) }
fn FindCoordinatorResponse_traits(a: Box<FindCoordinatorResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::get_telemetry_subscriptions_request::GetTelemetrySubscriptionsRequest
fn GetTelemetrySubscriptionsRequest_members(a: &GetTelemetrySubscriptionsRequest) { match a { GetTelemetrySubscriptionsRequest { client_instance_id: b0 } => { let _: *const Uuid = b0; } } }
fn GetTelemetrySubscriptionsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<GetTelemetrySubscriptionsRequest, DecodeError> { <GetTelemetrySubscriptionsRequest>::decode(r, version) }
fn GetTelemetrySubscriptionsRequest_encode(this: &GetTelemetrySubscriptionsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <GetTelemetrySubscriptionsRequest>::encode(this, w, version) }
fn GetTelemetrySubscriptionsRequest_traits(a: Box<GetTelemetrySubscriptionsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = GetTelemetrySubscriptionsResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::get_telemetry_subscriptions_response::GetTelemetrySubscriptionsResponse
fn GetTelemetrySubscriptionsResponse_members(a: &GetTelemetrySubscriptionsResponse) { match a { GetTelemetrySubscriptionsResponse { throttle_time_ms: b0, error_code: b1, client_instance_id: b2, subscription_id: b3, accepted_compression_types: b4, push_interval_ms: b5, telemetry_max_bytes: b6, delta_temporality: b7, requested_metrics: b8 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Uuid = b2; let _: *const i32 = b3; let _: *const Vec<i8> = b4; let _: *const i32 = b5; let _: *const i32 = b6; let _: *const bool = b7; let _: *const Vec<String> = b8; } } }
fn GetTelemetrySubscriptionsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<GetTelemetrySubscriptionsResponse, DecodeError> { <GetTelemetrySubscriptionsResponse>::decode(r, version) }
fn GetTelemetrySubscriptionsResponse_encode(this: &GetTelemetrySubscriptionsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <GetTelemetrySubscriptionsResponse>::encode(this, w, version) }
fn GetTelemetrySubscriptionsResponse_traits(a: Box<GetTelemetrySubscriptionsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::heartbeat_request::HeartbeatRequest
fn HeartbeatRequest_members(a: &HeartbeatRequest) { match a { HeartbeatRequest { group_id: b0, generation_id: b1, member_id: b2, group_instance_id: b3 } => { let _: *const String = b0; let _: *const i32 = b1; let _: *const String = b2; let _: *const Option<String> = b3; } } }
fn HeartbeatRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<HeartbeatRequest, DecodeError> { <HeartbeatRequest>::decode(r, version) }
fn HeartbeatRequest_encode(this: &HeartbeatRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <HeartbeatRequest>::encode(this, w, version) }
fn HeartbeatRequest_traits(a: Box<HeartbeatRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = HeartbeatResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::heartbeat_response::HeartbeatResponse
fn HeartbeatResponse_members(a: &HeartbeatResponse) { match a { HeartbeatResponse { throttle_time_ms: b0, error_code: b1 } => { let _: *const i32 = b0; let _: *const i16 = b1; } } }
fn HeartbeatResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<HeartbeatResponse, DecodeError> { <HeartbeatResponse>::decode(r, version) }
fn HeartbeatResponse_encode(this: &HeartbeatResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <HeartbeatResponse>::encode(this, w, version) }
fn HeartbeatResponse_traits(a: Box<HeartbeatResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::incremental_alter_configs_request::AlterConfigsResource
fn AlterConfigsResource_members_2(a: &headwater_client::messages::incremental_alter_configs_request::AlterConfigsResource) { match a { headwater_client::messages::incremental_alter_configs_request::AlterConfigsResource { resource_type: b0, resource_name: b1, configs: b2 } => { let _: *const i8 = b0; let _: *const String = b1; let _: *const Vec<headwater_client::messages::incremental_alter_configs_request::AlterableConfig> = b2; } } }
fn AlterConfigsResource_traits_2(a: Box<headwater_client::messages::incremental_alter_configs_request::AlterConfigsResource>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::incremental_alter_configs_request::AlterableConfig
fn AlterableConfig_members_2(a: &headwater_client::messages::incremental_alter_configs_request::AlterableConfig) { match a { headwater_client::messages::incremental_alter_configs_request::AlterableConfig { name: b0, config_operation: b1, value: b2 } => { let _: *const String = b0; let _: *const i8 = b1; let _: *const Option<String> = b2; } } }
fn AlterableConfig_traits_2(a: Box<headwater_client::messages::incremental_alter_configs_request::AlterableConfig>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::incremental_alter_configs_request::IncrementalAlterConfigsRequest
fn IncrementalAlterConfigsRequest_members(a: &IncrementalAlterConfigsRequest) { match a { IncrementalAlterConfigsRequest { resources: b0, validate_only: b1 } => { let _: *const Vec<headwater_client::messages::incremental_alter_configs_request::AlterConfigsResource> = b0; let _: *const bool = b1; } } }
fn IncrementalAlterConfigsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<IncrementalAlterConfigsRequest, DecodeError> { <IncrementalAlterConfigsRequest>::decode(r, version) }
fn IncrementalAlterConfigsRequest_encode(this: &IncrementalAlterConfigsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <IncrementalAlterConfigsRequest>::encode(this, w, version) }
fn IncrementalAlterConfigsRequest_traits(a: Box<IncrementalAlterConfigsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = IncrementalAlterConfigsResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::incremental_alter_configs_response::AlterConfigsResourceResponse
fn AlterConfigsResourceResponse_members_2(a: &headwater_client::messages::incremental_alter_configs_response::AlterConfigsResourceResponse) { match a { headwater_client::messages::incremental_alter_configs_response::AlterConfigsResourceResponse { error_code: b0, error_message: b1, resource_type: b2, resource_name: b3 } => { let _: *const i16 = b0; let _: *const Option<String> = b1; let _: *const i8 = b2; let _: *const String = b3; } } }
fn AlterConfigsResourceResponse_traits_2(a: Box<headwater_client::messages::incremental_alter_configs_response::AlterConfigsResourceResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::incremental_alter_configs_response::IncrementalAlterConfigsResponse
fn IncrementalAlterConfigsResponse_members(a: &IncrementalAlterConfigsResponse) { match a { IncrementalAlterConfigsResponse { throttle_time_ms: b0, responses: b1 } => { let _: *const i32 = b0; let _: *const Vec<headwater_client::messages::incremental_alter_configs_response::AlterConfigsResourceResponse> = b1; } } }
fn IncrementalAlterConfigsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<IncrementalAlterConfigsResponse, DecodeError> { <IncrementalAlterConfigsResponse>::decode(r, version) }
fn IncrementalAlterConfigsResponse_encode(this: &IncrementalAlterConfigsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <IncrementalAlterConfigsResponse>::encode(this, w, version) }
fn IncrementalAlterConfigsResponse_traits(a: Box<IncrementalAlterConfigsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::init_producer_id_request::InitProducerIdRequest
fn InitProducerIdRequest_members(a: &InitProducerIdRequest) { match a { InitProducerIdRequest { transactional_id: b0, transaction_timeout_ms: b1, producer_id: b2, producer_epoch: b3, enable2_pc: b4, keep_prepared_txn: b5 } => { let _: *const Option<String> = b0; let _: *const i32 = b1; let _: *const i64 = b2; let _: *const i16 = b3; let _: *const bool = b4; let _: *const bool = b5; } } }
fn InitProducerIdRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<InitProducerIdRequest, DecodeError> { <InitProducerIdRequest>::decode(r, version) }
fn InitProducerIdRequest_encode(this: &InitProducerIdRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <InitProducerIdRequest>::encode(this, w, version) }
fn InitProducerIdRequest_traits(a: Box<InitProducerIdRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = InitProducerIdResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::init_producer_id_response::InitProducerIdResponse
fn InitProducerIdResponse_members(a: &InitProducerIdResponse) { match a { InitProducerIdResponse { throttle_time_ms: b0, error_code: b1, producer_id: b2, producer_epoch: b3, ongoing_txn_producer_id: b4, ongoing_txn_producer_epoch: b5 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const i64 = b2; let _: *const i16 = b3; let _: *const i64 = b4; let _: *const i16 = b5; } } }
fn InitProducerIdResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<InitProducerIdResponse, DecodeError> { <InitProducerIdResponse>::decode(r, version) }
fn InitProducerIdResponse_encode(this: &InitProducerIdResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <InitProducerIdResponse>::encode(this, w, version) }
fn InitProducerIdResponse_traits(a: Box<InitProducerIdResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::initialize_share_group_state_request::InitializeShareGroupStateRequest
fn InitializeShareGroupStateRequest_members(a: &InitializeShareGroupStateRequest) { match a { InitializeShareGroupStateRequest { group_id: b0, topics: b1 } => { let _: *const String = b0; let _: *const Vec<InitializeStateData> = b1; } } }
fn InitializeShareGroupStateRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<InitializeShareGroupStateRequest, DecodeError> { <InitializeShareGroupStateRequest>::decode(r, version) }
fn InitializeShareGroupStateRequest_encode(this: &InitializeShareGroupStateRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <InitializeShareGroupStateRequest>::encode(this, w, version) }
fn InitializeShareGroupStateRequest_traits(a: Box<InitializeShareGroupStateRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = InitializeShareGroupStateResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::initialize_share_group_state_request::InitializeStateData
fn InitializeStateData_members(a: &InitializeStateData) { match a { InitializeStateData { topic_id: b0, partitions: b1 } => { let _: *const Uuid = b0; let _: *const Vec<headwater_client::messages::initialize_share_group_state_request::PartitionData> = b1; } } }
fn InitializeStateData_traits(a: Box<InitializeStateData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::initialize_share_group_state_request::PartitionData
fn PartitionData_members_13(a: &headwater_client::messages::initialize_share_group_state_request::PartitionData) { match a { headwater_client::messages::initialize_share_group_state_request::PartitionData { partition: b0, state_epoch: b1, start_offset: b2 } => { let _: *const i32 = b0; let _: *const i32 = b1; let _: *const i64 = b2; } } }
fn PartitionData_traits_13(a: Box<headwater_client::messages::initialize_share_group_state_request::PartitionData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::initialize_share_group_state_response::InitializeShareGroupStateResponse
fn InitializeShareGroupStateResponse_members(a: &InitializeShareGroupStateResponse) { match a { InitializeShareGroupStateResponse { results: b0 } => { let _: *const Vec<InitializeStateResult> = b0; } } }
fn InitializeShareGroupStateResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<InitializeShareGroupStateResponse, DecodeError> { <InitializeShareGroupStateResponse>::decode(r, version) }
fn InitializeShareGroupStateResponse_encode(this: &InitializeShareGroupStateResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <InitializeShareGroupStateResponse>::encode(this, w, version) }
fn InitializeShareGroupStateResponse_traits(a: Box<InitializeShareGroupStateResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::initialize_share_group_state_response::InitializeStateResult
fn InitializeStateResult_members(a: &InitializeStateResult) { match a { InitializeStateResult { topic_id: b0, partitions: b1 } => { let _: *const Uuid = b0; let _: *const Vec<headwater_client::messages::initialize_share_group_state_response::PartitionResult> = b1; } } }
fn InitializeStateResult_traits(a: Box<InitializeStateResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::initialize_share_group_state_response::PartitionResult
fn PartitionResult_members_3(a: &headwater_client::messages::initialize_share_group_state_response::PartitionResult) { match a { headwater_client::messages::initialize_share_group_state_response::PartitionResult { partition: b0, error_code: b1, error_message: b2 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; } } }
fn PartitionResult_traits_3(a: Box<headwater_client::messages::initialize_share_group_state_response::PartitionResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::join_group_request::JoinGroupRequest
fn JoinGroupRequest_members(a: &JoinGroupRequest) { match a { JoinGroupRequest { group_id: b0, session_timeout_ms: b1, rebalance_timeout_ms: b2, member_id: b3, group_instance_id: b4, protocol_type: b5, protocols: b6, reason: b7 } => { let _: *const String = b0; let _: *const i32 = b1; let _: *const i32 = b2; let _: *const String = b3; let _: *const Option<String> = b4; let _: *const String = b5; let _: *const Vec<JoinGroupRequestProtocol> = b6; let _: *const Option<String> = b7; } } }
fn JoinGroupRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<JoinGroupRequest, DecodeError> { <JoinGroupRequest>::decode(r, version) }
fn JoinGroupRequest_encode(this: &JoinGroupRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <JoinGroupRequest>::encode(this, w, version) }
fn JoinGroupRequest_traits(a: Box<JoinGroupRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = JoinGroupResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::join_group_request::JoinGroupRequestProtocol
fn JoinGroupRequestProtocol_members(a: &JoinGroupRequestProtocol) { match a { JoinGroupRequestProtocol { name: b0, metadata: b1 } => { let _: *const String = b0; let _: *const Vec<u8> = b1; } } }
fn JoinGroupRequestProtocol_traits(a: Box<JoinGroupRequestProtocol>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::join_group_response::JoinGroupResponse
fn JoinGroupResponse_members(a: &JoinGroupResponse) { match a { JoinGroupResponse { throttle_time_ms: b0, error_code: b1, generation_id: b2, protocol_type: b3, protocol_name: b4, leader: b5, skip_assignment: b6, member_id: b7, members: b8 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const i32 = b2; let _: *const Option<String> = b3; let _: *const Option<String> = b4; let _: *const String = b5; let _: *const bool = b6; let _: *const String = b7; let _: *const Vec<JoinGroupResponseMember> = b8; } } }
fn JoinGroupResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<JoinGroupResponse, DecodeError> { <JoinGroupResponse>::decode(r, version) }
fn JoinGroupResponse_encode(this: &JoinGroupResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <JoinGroupResponse>::encode(this, w, version) }
fn JoinGroupResponse_traits(a: Box<JoinGroupResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::join_group_response::JoinGroupResponseMember
fn JoinGroupResponseMember_members(a: &JoinGroupResponseMember) { match a { JoinGroupResponseMember { member_id: b0, group_instance_id: b1, metadata: b2 } => { let _: *const String = b0; let _: *const Option<String> = b1; let _: *const Vec<u8> = b2; } } }
fn JoinGroupResponseMember_traits(a: Box<JoinGroupResponseMember>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::leave_group_request::LeaveGroupRequest
fn LeaveGroupRequest_members(a: &LeaveGroupRequest) { match a { LeaveGroupRequest { group_id: b0, member_id: b1, members: b2 } => { let _: *const String = b0; let _: *const String = b1; let _: *const Vec<MemberIdentity> = b2; } } }
fn LeaveGroupRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<LeaveGroupRequest, DecodeError> { <LeaveGroupRequest>::decode(r, version) }
fn LeaveGroupRequest_encode(this: &LeaveGroupRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <LeaveGroupRequest>::encode(this, w, version) }
fn LeaveGroupRequest_traits(a: Box<LeaveGroupRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = LeaveGroupResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::leave_group_request::MemberIdentity
fn MemberIdentity_members(a: &MemberIdentity) { match a { MemberIdentity { member_id: b0, group_instance_id: b1, reason: b2 } => { let _: *const String = b0; let _: *const Option<String> = b1; let _: *const Option<String> = b2; } } }
fn MemberIdentity_traits(a: Box<MemberIdentity>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::leave_group_response::LeaveGroupResponse
fn LeaveGroupResponse_members(a: &LeaveGroupResponse) { match a { LeaveGroupResponse { throttle_time_ms: b0, error_code: b1, members: b2 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Vec<MemberResponse> = b2; } } }
fn LeaveGroupResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<LeaveGroupResponse, DecodeError> { <LeaveGroupResponse>::decode(r, version) }
fn LeaveGroupResponse_encode(this: &LeaveGroupResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <LeaveGroupResponse>::encode(this, w, version) }
fn LeaveGroupResponse_traits(a: Box<LeaveGroupResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::leave_group_response::MemberResponse
fn MemberResponse_members(a: &MemberResponse) { match a { MemberResponse { member_id: b0, group_instance_id: b1, error_code: b2 } => { let _: *const String = b0; let _: *const Option<String> = b1; let _: *const i16 = b2; } } }
fn MemberResponse_traits(a: Box<MemberResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::list_config_resources_request::ListConfigResourcesRequest
fn ListConfigResourcesRequest_members(a: &ListConfigResourcesRequest) { match a { ListConfigResourcesRequest { resource_types: b0 } => { let _: *const Vec<i8> = b0; } } }
fn ListConfigResourcesRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<ListConfigResourcesRequest, DecodeError> { <ListConfigResourcesRequest>::decode(r, version) }
fn ListConfigResourcesRequest_encode(this: &ListConfigResourcesRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ListConfigResourcesRequest>::encode(this, w, version) }
fn ListConfigResourcesRequest_traits(a: Box<ListConfigResourcesRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = ListConfigResourcesResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::list_config_resources_response::ConfigResource
fn ConfigResource_members(a: &headwater_client::messages::list_config_resources_response::ConfigResource) { match a { headwater_client::messages::list_config_resources_response::ConfigResource { resource_name: b0, resource_type: b1 } => { let _: *const String = b0; let _: *const i8 = b1; } } }
fn ConfigResource_traits(a: Box<headwater_client::messages::list_config_resources_response::ConfigResource>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::list_config_resources_response::ListConfigResourcesResponse
fn ListConfigResourcesResponse_members(a: &ListConfigResourcesResponse) { match a { ListConfigResourcesResponse { throttle_time_ms: b0, error_code: b1, config_resources: b2 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Vec<headwater_client::messages::list_config_resources_response::ConfigResource> = b2; } } }
fn ListConfigResourcesResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<ListConfigResourcesResponse, DecodeError> { <ListConfigResourcesResponse>::decode(r, version) }
fn ListConfigResourcesResponse_encode(this: &ListConfigResourcesResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ListConfigResourcesResponse>::encode(this, w, version) }
fn ListConfigResourcesResponse_traits(a: Box<ListConfigResourcesResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::list_groups_request::ListGroupsRequest
fn ListGroupsRequest_members(a: &ListGroupsRequest) { match a { ListGroupsRequest { states_filter: b0, types_filter: b1 } => { let _: *const Vec<String> = b0; let _: *const Vec<String> = b1; } } }
fn ListGroupsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<ListGroupsRequest, DecodeError> { <ListGroupsRequest>::decode(r, version) }
fn ListGroupsRequest_encode(this: &ListGroupsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ListGroupsRequest>::encode(this, w, version) }
fn ListGroupsRequest_traits(a: Box<ListGroupsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = ListGroupsResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::list_groups_response::ListGroupsResponse
fn ListGroupsResponse_members(a: &ListGroupsResponse) { match a { ListGroupsResponse { throttle_time_ms: b0, error_code: b1, groups: b2 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Vec<ListedGroup> = b2; } } }
fn ListGroupsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<ListGroupsResponse, DecodeError> { <ListGroupsResponse>::decode(r, version) }
fn ListGroupsResponse_encode(this: &ListGroupsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ListGroupsResponse>::encode(this, w, version) }
fn ListGroupsResponse_traits(a: Box<ListGroupsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::list_groups_response::ListedGroup
fn ListedGroup_members(a: &ListedGroup) { match a { ListedGroup { group_id: b0, protocol_type: b1, group_state: b2, group_type: b3 } => { let _: *const String = b0; let _: *const String = b1; let _: *const String = b2; let _: *const String = b3; } } }
fn ListedGroup_traits(a: Box<ListedGroup>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::list_offsets_request::ListOffsetsPartition
fn ListOffsetsPartition_members(a: &ListOffsetsPartition) { match a { ListOffsetsPartition { partition_index: b0, current_leader_epoch: b1, timestamp: b2 } => { let _: *const i32 = b0; let _: *const i32 = b1; let _: *const i64 = b2; } } }
fn ListOffsetsPartition_traits(a: Box<ListOffsetsPartition>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::list_offsets_request::ListOffsetsRequest
fn ListOffsetsRequest_members(a: &ListOffsetsRequest) { match a { ListOffsetsRequest { replica_id: b0, isolation_level: b1, topics: b2, timeout_ms: b3 } => { let _: *const i32 = b0; let _: *const i8 = b1; let _: *const Vec<ListOffsetsTopic> = b2; let _: *const i32 = b3; } } }
fn ListOffsetsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<ListOffsetsRequest, DecodeError> { <ListOffsetsRequest>::decode(r, version) }
fn ListOffsetsRequest_encode(this: &ListOffsetsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ListOffsetsRequest>::encode(this, w, version) }
fn ListOffsetsRequest_traits(a: Box<ListOffsetsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = ListOffsetsResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::list_offsets_request::ListOffsetsTopic
fn ListOffsetsTopic_members(a: &ListOffsetsTopic) { match a { ListOffsetsTopic { name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<ListOffsetsPartition> = b1; } } }
fn ListOffsetsTopic_traits(a: Box<ListOffsetsTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::list_offsets_response::ListOffsetsPartitionResponse
fn ListOffsetsPartitionResponse_members(a: &ListOffsetsPartitionResponse) { match a { ListOffsetsPartitionResponse { partition_index: b0, error_code: b1, timestamp: b2, offset: b3, leader_epoch: b4 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const i64 = b2; let _: *const i64 = b3; let _: *const i32 = b4; } } }
fn ListOffsetsPartitionResponse_traits(a: Box<ListOffsetsPartitionResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::list_offsets_response::ListOffsetsResponse
fn ListOffsetsResponse_members(a: &ListOffsetsResponse) { match a { ListOffsetsResponse { throttle_time_ms: b0, topics: b1 } => { let _: *const i32 = b0; let _: *const Vec<ListOffsetsTopicResponse> = b1; } } }
fn ListOffsetsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<ListOffsetsResponse, DecodeError> { <ListOffsetsResponse>::decode(r, version) }
fn ListOffsetsResponse_encode(this: &ListOffsetsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ListOffsetsResponse>::encode(this, w, version) }
fn ListOffsetsResponse_traits(a: Box<ListOffsetsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::list_offsets_response::ListOffsetsTopicResponse
fn ListOffsetsTopicResponse_members(a: &ListOffsetsTopicResponse) { match a { ListOffsetsTopicResponse { name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<ListOffsetsPartitionResponse> = b1; } } }
fn ListOffsetsTopicResponse_traits(a: Box<ListOffsetsTopicResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::list_partition_reassignments_request::ListPartitionReassignmentsRequest
fn ListPartitionReassignmentsRequest_members(a: &ListPartitionReassignmentsRequest) { match a { ListPartitionReassignmentsRequest { timeout_ms: b0, topics: b1 } => { let _: *const i32 = b0; let _: *const Option<Vec<ListPartitionReassignmentsTopics>> = b1; } } }
fn ListPartitionReassignmentsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<ListPartitionReassignmentsRequest, DecodeError> { <ListPartitionReassignmentsRequest>::decode(r, version) }
fn ListPartitionReassignmentsRequest_encode(this: &ListPartitionReassignmentsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ListPartitionReassignmentsRequest>::encode(this, w, version) }
fn ListPartitionReassignmentsRequest_traits(a: Box<ListPartitionReassignmentsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = ListPartitionReassignmentsResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::list_partition_reassignments_request::ListPartitionReassignmentsTopics
fn ListPartitionReassignmentsTopics_members(a: &ListPartitionReassignmentsTopics) { match a { ListPartitionReassignmentsTopics { name: b0, partition_indexes: b1 } => { let _: *const String = b0; let _: *const Vec<i32> = b1; } } }
fn ListPartitionReassignmentsTopics_traits(a: Box<ListPartitionReassignmentsTopics>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::list_partition_reassignments_response::ListPartitionReassignmentsResponse
fn ListPartitionReassignmentsResponse_members(a: &ListPartitionReassignmentsResponse) { match a { ListPartitionReassignmentsResponse { throttle_time_ms: b0, error_code: b1, error_message: b2, topics: b3 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; let _: *const Vec<OngoingTopicReassignment> = b3; } } }
fn ListPartitionReassignmentsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<ListPartitionReassignmentsResponse, DecodeError> { <ListPartitionReassignmentsResponse>::decode(r, version) }
fn ListPartitionReassignmentsResponse_encode(this: &ListPartitionReassignmentsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ListPartitionReassignmentsResponse>::encode(this, w, version) }
fn ListPartitionReassignmentsResponse_traits(a: Box<ListPartitionReassignmentsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::list_partition_reassignments_response::OngoingPartitionReassignment
fn OngoingPartitionReassignment_members(a: &OngoingPartitionReassignment) { match a { OngoingPartitionReassignment { partition_index: b0, replicas: b1, adding_replicas: b2, removing_replicas: b3 } => { let _: *const i32 = b0; let _: *const Vec<i32> = b1; let _: *const Vec<i32> = b2; let _: *const Vec<i32> = b3; } } }
fn OngoingPartitionReassignment_traits(a: Box<OngoingPartitionReassignment>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::list_partition_reassignments_response::OngoingTopicReassignment
fn OngoingTopicReassignment_members(a: &OngoingTopicReassignment) { match a { OngoingTopicReassignment { name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<OngoingPartitionReassignment> = b1; } } }
fn OngoingTopicReassignment_traits(a: Box<OngoingTopicReassignment>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::list_transactions_request::ListTransactionsRequest
fn ListTransactionsRequest_members(a: &ListTransactionsRequest) { match a { ListTransactionsRequest { state_filters: b0, producer_id_filters: b1, duration_filter: b2, transactional_id_pattern: b3 } => { let _: *const Vec<String> = b0; let _: *const Vec<i64> = b1; let _: *const i64 = b2; let _: *const Option<String> = b3; } } }
fn ListTransactionsRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<ListTransactionsRequest, DecodeError> { <ListTransactionsRequest>::decode(r, version) }
fn ListTransactionsRequest_encode(this: &ListTransactionsRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ListTransactionsRequest>::encode(this, w, version) }
fn ListTransactionsRequest_traits(a: Box<ListTransactionsRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = ListTransactionsResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::list_transactions_response::ListTransactionsResponse
fn ListTransactionsResponse_members(a: &ListTransactionsResponse) { match a { ListTransactionsResponse { throttle_time_ms: b0, error_code: b1, unknown_state_filters: b2, transaction_states: b3 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Vec<String> = b2; let _: *const Vec<headwater_client::messages::list_transactions_response::TransactionState> = b3; } } }
fn ListTransactionsResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<ListTransactionsResponse, DecodeError> { <ListTransactionsResponse>::decode(r, version) }
fn ListTransactionsResponse_encode(this: &ListTransactionsResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ListTransactionsResponse>::encode(this, w, version) }
fn ListTransactionsResponse_traits(a: Box<ListTransactionsResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::list_transactions_response::TransactionState
fn TransactionState_members_2(a: &headwater_client::messages::list_transactions_response::TransactionState) { match a { headwater_client::messages::list_transactions_response::TransactionState { transactional_id: b0, producer_id: b1, transaction_state: b2 } => { let _: *const String = b0; let _: *const i64 = b1; let _: *const String = b2; } } }
fn TransactionState_traits_2(a: Box<headwater_client::messages::list_transactions_response::TransactionState>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::metadata_request::MetadataRequest
fn MetadataRequest_members(a: &MetadataRequest) { match a { MetadataRequest { topics: b0, allow_auto_topic_creation: b1, include_cluster_authorized_operations: b2, include_topic_authorized_operations: b3 } => { let _: *const Option<Vec<MetadataRequestTopic>> = b0; let _: *const bool = b1; let _: *const bool = b2; let _: *const bool = b3; } } }
fn MetadataRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<MetadataRequest, DecodeError> { <MetadataRequest>::decode(r, version) }
fn MetadataRequest_encode(this: &MetadataRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <MetadataRequest>::encode(this, w, version) }
fn MetadataRequest_traits(a: Box<MetadataRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = MetadataResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::metadata_request::MetadataRequestTopic
fn MetadataRequestTopic_members(a: &MetadataRequestTopic) { match a { MetadataRequestTopic { topic_id: b0, name: b1 } => { let _: *const Uuid = b0; let _: *const Option<String> = b1; } } }
fn MetadataRequestTopic_traits(a: Box<MetadataRequestTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::metadata_response::MetadataResponse
fn MetadataResponse_members(a: &MetadataResponse) { match a { MetadataResponse { throttle_time_ms: b0, brokers: b1, cluster_id: b2, controller_id: b3, topics: b4, cluster_authorized_operations: b5, error_code: b6 } => { let _: *const i32 = b0; let _: *const Vec<MetadataResponseBroker> = b1; let _: *const Option<String> = b2; let _: *const i32 = b3; let _: *const Vec<MetadataResponseTopic> = b4; let _: *const i32 = b5; let _: *const i16 = b6; } } }
fn MetadataResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<MetadataResponse, DecodeError> { <MetadataResponse>::decode(r, version) }
fn MetadataResponse_encode(this: &MetadataResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <MetadataResponse>::encode(this, w, version) }
fn MetadataResponse_traits(a: Box<MetadataResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::metadata_response::MetadataResponseBroker
fn MetadataResponseBroker_members(a: &MetadataResponseBroker) { match a { MetadataResponseBroker { node_id: b0, host: b1, port: b2, rack: b3 } => { let _: *const i32 = b0; let _: *const String = b1; let _: *const i32 = b2; let _: *const Option<String> = b3; } } }
fn MetadataResponseBroker_traits(a: Box<MetadataResponseBroker>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::metadata_response::MetadataResponsePartition
fn MetadataResponsePartition_members(a: &MetadataResponsePartition) { match a { MetadataResponsePartition { error_code: b0, partition_index: b1, leader_id: b2, leader_epoch: b3, replica_nodes: b4, isr_nodes: b5, offline_replicas: b6 } => { let _: *const i16 = b0; let _: *const i32 = b1; let _: *const i32 = b2; let _: *const i32 = b3; let _: *const Vec<i32> = b4; let _: *const Vec<i32> = b5; let _: *const Vec<i32> = b6; } } }
fn MetadataResponsePartition_traits(a: Box<MetadataResponsePartition>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::metadata_response::MetadataResponseTopic
fn MetadataResponseTopic_members(a: &MetadataResponseTopic) { match a { MetadataResponseTopic { error_code: b0, name: b1, topic_id: b2, is_internal: b3, partitions: b4, topic_authorized_operations: b5 } => { let _: *const i16 = b0; let _: *const Option<String> = b1; let _: *const Uuid = b2; let _: *const bool = b3; let _: *const Vec<MetadataResponsePartition> = b4; let _: *const i32 = b5; } } }
fn MetadataResponseTopic_traits(a: Box<MetadataResponseTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::offset_commit_request::OffsetCommitRequest
fn OffsetCommitRequest_members(a: &OffsetCommitRequest) { match a { OffsetCommitRequest { group_id: b0, generation_id_or_member_epoch: b1, member_id: b2, group_instance_id: b3, retention_time_ms: b4, topics: b5 } => { let _: *const String = b0; let _: *const i32 = b1; let _: *const String = b2; let _: *const Option<String> = b3; let _: *const i64 = b4; let _: *const Vec<OffsetCommitRequestTopic> = b5; } } }
fn OffsetCommitRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<OffsetCommitRequest, DecodeError> { <OffsetCommitRequest>::decode(r, version) }
fn OffsetCommitRequest_encode(this: &OffsetCommitRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <OffsetCommitRequest>::encode(this, w, version) }
fn OffsetCommitRequest_traits(a: Box<OffsetCommitRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = OffsetCommitResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::offset_commit_request::OffsetCommitRequestPartition
fn OffsetCommitRequestPartition_members(a: &OffsetCommitRequestPartition) { match a { OffsetCommitRequestPartition { partition_index: b0, committed_offset: b1, committed_leader_epoch: b2, committed_metadata: b3 } => { let _: *const i32 = b0; let _: *const i64 = b1; let _: *const i32 = b2; let _: *const Option<String> = b3; } } }
fn OffsetCommitRequestPartition_traits(a: Box<OffsetCommitRequestPartition>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::offset_commit_request::OffsetCommitRequestTopic
fn OffsetCommitRequestTopic_members(a: &OffsetCommitRequestTopic) { match a { OffsetCommitRequestTopic { name: b0, topic_id: b1, partitions: b2 } => { let _: *const String = b0; let _: *const Uuid = b1; let _: *const Vec<OffsetCommitRequestPartition> = b2; } } }
fn OffsetCommitRequestTopic_traits(a: Box<OffsetCommitRequestTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::offset_commit_response::OffsetCommitResponse
fn OffsetCommitResponse_members(a: &OffsetCommitResponse) { match a { OffsetCommitResponse { throttle_time_ms: b0, topics: b1 } => { let _: *const i32 = b0; let _: *const Vec<OffsetCommitResponseTopic> = b1; } } }
fn OffsetCommitResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<OffsetCommitResponse, DecodeError> { <OffsetCommitResponse>::decode(r, version) }
fn OffsetCommitResponse_encode(this: &OffsetCommitResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <OffsetCommitResponse>::encode(this, w, version) }
fn OffsetCommitResponse_traits(a: Box<OffsetCommitResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::offset_commit_response::OffsetCommitResponsePartition
fn OffsetCommitResponsePartition_members(a: &OffsetCommitResponsePartition) { match a { OffsetCommitResponsePartition { partition_index: b0, error_code: b1 } => { let _: *const i32 = b0; let _: *const i16 = b1; } } }
fn OffsetCommitResponsePartition_traits(a: Box<OffsetCommitResponsePartition>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::offset_commit_response::OffsetCommitResponseTopic
fn OffsetCommitResponseTopic_members(a: &OffsetCommitResponseTopic) { match a { OffsetCommitResponseTopic { name: b0, topic_id: b1, partitions: b2 } => { let _: *const String = b0; let _: *const Uuid = b1; let _: *const Vec<OffsetCommitResponsePartition> = b2; } } }
fn OffsetCommitResponseTopic_traits(a: Box<OffsetCommitResponseTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::offset_delete_request::OffsetDeleteRequest
fn OffsetDeleteRequest_members(a: &OffsetDeleteRequest) { match a { OffsetDeleteRequest { group_id: b0, topics: b1 } => { let _: *const String = b0; let _: *const Vec<OffsetDeleteRequestTopic> = b1; } } }
fn OffsetDeleteRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<OffsetDeleteRequest, DecodeError> { <OffsetDeleteRequest>::decode(r, version) }
fn OffsetDeleteRequest_encode(this: &OffsetDeleteRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <OffsetDeleteRequest>::encode(this, w, version) }
fn OffsetDeleteRequest_traits(a: Box<OffsetDeleteRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = OffsetDeleteResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::offset_delete_request::OffsetDeleteRequestPartition
fn OffsetDeleteRequestPartition_members(a: &OffsetDeleteRequestPartition) { match a { OffsetDeleteRequestPartition { partition_index: b0 } => { let _: *const i32 = b0; } } }
fn OffsetDeleteRequestPartition_traits(a: Box<OffsetDeleteRequestPartition>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::offset_delete_request::OffsetDeleteRequestTopic
fn OffsetDeleteRequestTopic_members(a: &OffsetDeleteRequestTopic) { match a { OffsetDeleteRequestTopic { name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<OffsetDeleteRequestPartition> = b1; } } }
fn OffsetDeleteRequestTopic_traits(a: Box<OffsetDeleteRequestTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::offset_delete_response::OffsetDeleteResponse
fn OffsetDeleteResponse_members(a: &OffsetDeleteResponse) { match a { OffsetDeleteResponse { error_code: b0, throttle_time_ms: b1, topics: b2 } => { let _: *const i16 = b0; let _: *const i32 = b1; let _: *const Vec<OffsetDeleteResponseTopic> = b2; } } }
fn OffsetDeleteResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<OffsetDeleteResponse, DecodeError> { <OffsetDeleteResponse>::decode(r, version) }
fn OffsetDeleteResponse_encode(this: &OffsetDeleteResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <OffsetDeleteResponse>::encode(this, w, version) }
fn OffsetDeleteResponse_traits(a: Box<OffsetDeleteResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::offset_delete_response::OffsetDeleteResponsePartition
fn OffsetDeleteResponsePartition_members(a: &OffsetDeleteResponsePartition) { match a { OffsetDeleteResponsePartition { partition_index: b0, error_code: b1 } => { let _: *const i32 = b0; let _: *const i16 = b1; } } }
fn OffsetDeleteResponsePartition_traits(a: Box<OffsetDeleteResponsePartition>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::offset_delete_response::OffsetDeleteResponseTopic
fn OffsetDeleteResponseTopic_members(a: &OffsetDeleteResponseTopic) { match a { OffsetDeleteResponseTopic { name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<OffsetDeleteResponsePartition> = b1; } } }
fn OffsetDeleteResponseTopic_traits(a: Box<OffsetDeleteResponseTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::offset_fetch_request::OffsetFetchRequest
fn OffsetFetchRequest_members(a: &OffsetFetchRequest) { match a { OffsetFetchRequest { group_id: b0, topics: b1, groups: b2, require_stable: b3 } => { let _: *const String = b0; let _: *const Option<Vec<OffsetFetchRequestTopic>> = b1; let _: *const Vec<OffsetFetchRequestGroup> = b2; let _: *const bool = b3; } } }
fn OffsetFetchRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<OffsetFetchRequest, DecodeError> { <OffsetFetchRequest>::decode(r, version) }
fn OffsetFetchRequest_encode(this: &OffsetFetchRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <OffsetFetchRequest>::encode(this, w, version) }
fn OffsetFetchRequest_traits(a: Box<OffsetFetchRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = OffsetFetchResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::offset_fetch_request::OffsetFetchRequestGroup
fn OffsetFetchRequestGroup_members(a: &OffsetFetchRequestGroup) { match a { OffsetFetchRequestGroup { group_id: b0, member_id: b1, member_epoch: b2, topics: b3 } => { let _: *const String = b0; let _: *const Option<String> = b1; let _: *const i32 = b2; let _: *const Option<Vec<OffsetFetchRequestTopics>> = b3; } } }
fn OffsetFetchRequestGroup_traits(a: Box<OffsetFetchRequestGroup>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::offset_fetch_request::OffsetFetchRequestTopic
fn OffsetFetchRequestTopic_members(a: &OffsetFetchRequestTopic) { match a { OffsetFetchRequestTopic { name: b0, partition_indexes: b1 } => { let _: *const String = b0; let _: *const Vec<i32> = b1; } } }
fn OffsetFetchRequestTopic_traits(a: Box<OffsetFetchRequestTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::offset_fetch_request::OffsetFetchRequestTopics
fn OffsetFetchRequestTopics_members(a: &OffsetFetchRequestTopics) { match a { OffsetFetchRequestTopics { name: b0, topic_id: b1, partition_indexes: b2 } => { let _: *const String = b0; let _: *const Uuid = b1; let _: *const Vec<i32> = b2; } } }
fn OffsetFetchRequestTopics_traits(a: Box<OffsetFetchRequestTopics>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::offset_fetch_response::OffsetFetchResponse
fn OffsetFetchResponse_members(a: &OffsetFetchResponse) { match a { OffsetFetchResponse { throttle_time_ms: b0, topics: b1, error_code: b2, groups: b3 } => { let _: *const i32 = b0; let _: *const Vec<OffsetFetchResponseTopic> = b1; let _: *const i16 = b2; let _: *const Vec<OffsetFetchResponseGroup> = b3; } } }
fn OffsetFetchResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<OffsetFetchResponse, DecodeError> { <OffsetFetchResponse>::decode(r, version) }
fn OffsetFetchResponse_encode(this: &OffsetFetchResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <OffsetFetchResponse>::encode(this, w, version) }
fn OffsetFetchResponse_traits(a: Box<OffsetFetchResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::offset_fetch_response::OffsetFetchResponseGroup
fn OffsetFetchResponseGroup_members(a: &OffsetFetchResponseGroup) { match a { OffsetFetchResponseGroup { group_id: b0, topics: b1, error_code: b2 } => { let _: *const String = b0; let _: *const Vec<OffsetFetchResponseTopics> = b1; let _: *const i16 = b2; } } }
fn OffsetFetchResponseGroup_traits(a: Box<OffsetFetchResponseGroup>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::offset_fetch_response::OffsetFetchResponsePartition
fn OffsetFetchResponsePartition_members(a: &OffsetFetchResponsePartition) { match a { OffsetFetchResponsePartition { partition_index: b0, committed_offset: b1, committed_leader_epoch: b2, metadata: b3, error_code: b4 } => { let _: *const i32 = b0; let _: *const i64 = b1; let _: *const i32 = b2; let _: *const Option<String> = b3; let _: *const i16 = b4; } } }
fn OffsetFetchResponsePartition_traits(a: Box<OffsetFetchResponsePartition>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::offset_fetch_response::OffsetFetchResponsePartitions
fn OffsetFetchResponsePartitions_members(a: &OffsetFetchResponsePartitions) { match a { OffsetFetchResponsePartitions { partition_index: b0, committed_offset: b1, committed_leader_epoch: b2, metadata: b3, error_code: b4 } => { let _: *const i32 = b0; let _: *const i64 = b1; let _: *const i32 = b2; let _: *const Option<String> = b3; let _: *const i16 = b4; } } }
fn OffsetFetchResponsePartitions_traits(a: Box<OffsetFetchResponsePartitions>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::offset_fetch_response::OffsetFetchResponseTopic
fn OffsetFetchResponseTopic_members(a: &OffsetFetchResponseTopic) { match a { OffsetFetchResponseTopic { name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<OffsetFetchResponsePartition> = b1; } } }
fn OffsetFetchResponseTopic_traits(a: Box<OffsetFetchResponseTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::offset_fetch_response::OffsetFetchResponseTopics
fn OffsetFetchResponseTopics_members(a: &OffsetFetchResponseTopics) { match a { OffsetFetchResponseTopics { name: b0, topic_id: b1, partitions: b2 } => { let _: *const String = b0; let _: *const Uuid = b1; let _: *const Vec<OffsetFetchResponsePartitions> = b2; } } }
fn OffsetFetchResponseTopics_traits(a: Box<OffsetFetchResponseTopics>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::offset_for_leader_epoch_request::OffsetForLeaderEpochRequest
fn OffsetForLeaderEpochRequest_members(a: &OffsetForLeaderEpochRequest) { match a { OffsetForLeaderEpochRequest { replica_id: b0, topics: b1 } => { let _: *const i32 = b0; let _: *const Vec<OffsetForLeaderTopic> = b1; } } }
fn OffsetForLeaderEpochRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<OffsetForLeaderEpochRequest, DecodeError> { <OffsetForLeaderEpochRequest>::decode(r, version) }
fn OffsetForLeaderEpochRequest_encode(this: &OffsetForLeaderEpochRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <OffsetForLeaderEpochRequest>::encode(this, w, version) }
fn OffsetForLeaderEpochRequest_traits(a: Box<OffsetForLeaderEpochRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = OffsetForLeaderEpochResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::offset_for_leader_epoch_request::OffsetForLeaderPartition
fn OffsetForLeaderPartition_members(a: &OffsetForLeaderPartition) { match a { OffsetForLeaderPartition { partition: b0, current_leader_epoch: b1, leader_epoch: b2 } => { let _: *const i32 = b0; let _: *const i32 = b1; let _: *const i32 = b2; } } }
fn OffsetForLeaderPartition_traits(a: Box<OffsetForLeaderPartition>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::offset_for_leader_epoch_request::OffsetForLeaderTopic
fn OffsetForLeaderTopic_members(a: &OffsetForLeaderTopic) { match a { OffsetForLeaderTopic { topic: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<OffsetForLeaderPartition> = b1; } } }
fn OffsetForLeaderTopic_traits(a: Box<OffsetForLeaderTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::offset_for_leader_epoch_response::EpochEndOffset
fn EpochEndOffset_members_2(a: &headwater_client::messages::offset_for_leader_epoch_response::EpochEndOffset) { match a { headwater_client::messages::offset_for_leader_epoch_response::EpochEndOffset { error_code: b0, partition: b1, leader_epoch: b2, end_offset: b3 } => { let _: *const i16 = b0; let _: *const i32 = b1; let _: *const i32 = b2; let _: *const i64 = b3; } } }
fn EpochEndOffset_traits_2(a: Box<headwater_client::messages::offset_for_leader_epoch_response::EpochEndOffset>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::offset_for_leader_epoch_response::OffsetForLeaderEpochResponse
fn OffsetForLeaderEpochResponse_members(a: &OffsetForLeaderEpochResponse) { match a { OffsetForLeaderEpochResponse { throttle_time_ms: b0, topics: b1 } => { let _: *const i32 = b0; let _: *const Vec<OffsetForLeaderTopicResult> = b1; } } }
fn OffsetForLeaderEpochResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<OffsetForLeaderEpochResponse, DecodeError> { <OffsetForLeaderEpochResponse>::decode(r, version) }
fn OffsetForLeaderEpochResponse_encode(this: &OffsetForLeaderEpochResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <OffsetForLeaderEpochResponse>::encode(this, w, version) }
fn OffsetForLeaderEpochResponse_traits(a: Box<OffsetForLeaderEpochResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::offset_for_leader_epoch_response::OffsetForLeaderTopicResult
fn OffsetForLeaderTopicResult_members(a: &OffsetForLeaderTopicResult) { match a { OffsetForLeaderTopicResult { topic: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<headwater_client::messages::offset_for_leader_epoch_response::EpochEndOffset> = b1; } } }
fn OffsetForLeaderTopicResult_traits(a: Box<OffsetForLeaderTopicResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::produce_request::PartitionProduceData
fn PartitionProduceData_members(a: &PartitionProduceData) { match a { PartitionProduceData { index: b0, records: b1 } => { let _: *const i32 = b0; let _: *const Records = b1; } } }
fn PartitionProduceData_traits(a: Box<PartitionProduceData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::produce_request::ProduceRequest
fn ProduceRequest_members(a: &ProduceRequest) { match a { ProduceRequest { transactional_id: b0, acks: b1, timeout_ms: b2, topic_data: b3 } => { let _: *const Option<String> = b0; let _: *const i16 = b1; let _: *const i32 = b2; let _: *const Vec<TopicProduceData> = b3; } } }
fn ProduceRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<ProduceRequest, DecodeError> { <ProduceRequest>::decode(r, version) }
fn ProduceRequest_encode(this: &ProduceRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ProduceRequest>::encode(this, w, version) }
fn ProduceRequest_traits(a: Box<ProduceRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = ProduceResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::produce_request::TopicProduceData
fn TopicProduceData_members(a: &TopicProduceData) { match a { TopicProduceData { name: b0, topic_id: b1, partition_data: b2 } => { let _: *const String = b0; let _: *const Uuid = b1; let _: *const Vec<PartitionProduceData> = b2; } } }
fn TopicProduceData_traits(a: Box<TopicProduceData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::produce_response::BatchIndexAndErrorMessage
fn BatchIndexAndErrorMessage_members(a: &BatchIndexAndErrorMessage) { match a { BatchIndexAndErrorMessage { batch_index: b0, batch_index_error_message: b1 } => { let _: *const i32 = b0; let _: *const Option<String> = b1; } } }
fn BatchIndexAndErrorMessage_traits(a: Box<BatchIndexAndErrorMessage>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::produce_response::LeaderIdAndEpoch
fn LeaderIdAndEpoch_members_3(a: &headwater_client::messages::produce_response::LeaderIdAndEpoch) { match a { headwater_client::messages::produce_response::LeaderIdAndEpoch { leader_id: b0, leader_epoch: b1 } => { let _: *const i32 = b0; let _: *const i32 = b1; } } }
fn LeaderIdAndEpoch_traits_3(a: Box<headwater_client::messages::produce_response::LeaderIdAndEpoch>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::produce_response::NodeEndpoint
fn NodeEndpoint_members_5(a: &headwater_client::messages::produce_response::NodeEndpoint) { match a { headwater_client::messages::produce_response::NodeEndpoint { node_id: b0, host: b1, port: b2, rack: b3 } => { let _: *const i32 = b0; let _: *const String = b1; let _: *const i32 = b2; let _: *const Option<String> = b3; } } }
fn NodeEndpoint_traits_5(a: Box<headwater_client::messages::produce_response::NodeEndpoint>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::produce_response::PartitionProduceResponse
fn PartitionProduceResponse_members(a: &PartitionProduceResponse) { match a { PartitionProduceResponse { index: b0, error_code: b1, base_offset: b2, log_append_time_ms: b3, log_start_offset: b4, record_errors: b5, error_message: b6, current_leader: b7 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const i64 = b2; let _: *const i64 = b3; let _: *const i64 = b4; let _: *const Vec<BatchIndexAndErrorMessage> = b5; let _: *const Option<String> = b6; let _: *const headwater_client::messages::produce_response::LeaderIdAndEpoch = b7; } } }
fn PartitionProduceResponse_traits(a: Box<PartitionProduceResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::produce_response::ProduceResponse
fn ProduceResponse_members(a: &ProduceResponse) { match a { ProduceResponse { responses: b0, throttle_time_ms: b1, node_endpoints: b2 } => { let _: *const Vec<TopicProduceResponse> = b0; let _: *const i32 = b1; let _: *const Vec<headwater_client::messages::produce_response::NodeEndpoint> = b2; } } }
fn ProduceResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<ProduceResponse, DecodeError> { <ProduceResponse>::decode(r, version) }
fn ProduceResponse_encode(this: &ProduceResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ProduceResponse>::encode(this, w, version) }
fn ProduceResponse_traits(a: Box<ProduceResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::produce_response::TopicProduceResponse
fn TopicProduceResponse_members(a: &TopicProduceResponse) { match a { TopicProduceResponse { name: b0, topic_id: b1, partition_responses: b2 } => { let _: *const String = b0; let _: *const Uuid = b1; let _: *const Vec<PartitionProduceResponse> = b2; } } }
fn TopicProduceResponse_traits(a: Box<TopicProduceResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::push_telemetry_request::PushTelemetryRequest
fn PushTelemetryRequest_members(a: &PushTelemetryRequest) { match a { PushTelemetryRequest { client_instance_id: b0, subscription_id: b1, terminating: b2, compression_type: b3, metrics: b4 } => { let _: *const Uuid = b0; let _: *const i32 = b1; let _: *const bool = b2; let _: *const i8 = b3; let _: *const Vec<u8> = b4; } } }
fn PushTelemetryRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<PushTelemetryRequest, DecodeError> { <PushTelemetryRequest>::decode(r, version) }
fn PushTelemetryRequest_encode(this: &PushTelemetryRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <PushTelemetryRequest>::encode(this, w, version) }
fn PushTelemetryRequest_traits(a: Box<PushTelemetryRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = PushTelemetryResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::push_telemetry_response::PushTelemetryResponse
fn PushTelemetryResponse_members(a: &PushTelemetryResponse) { match a { PushTelemetryResponse { throttle_time_ms: b0, error_code: b1 } => { let _: *const i32 = b0; let _: *const i16 = b1; } } }
fn PushTelemetryResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<PushTelemetryResponse, DecodeError> { <PushTelemetryResponse>::decode(r, version) }
fn PushTelemetryResponse_encode(this: &PushTelemetryResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <PushTelemetryResponse>::encode(this, w, version) }
fn PushTelemetryResponse_traits(a: Box<PushTelemetryResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::read_share_group_state_request::PartitionData
fn PartitionData_members_14(a: &headwater_client::messages::read_share_group_state_request::PartitionData) { match a { headwater_client::messages::read_share_group_state_request::PartitionData { partition: b0, leader_epoch: b1 } => { let _: *const i32 = b0; let _: *const i32 = b1; } } }
fn PartitionData_traits_14(a: Box<headwater_client::messages::read_share_group_state_request::PartitionData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::read_share_group_state_request::ReadShareGroupStateRequest
fn ReadShareGroupStateRequest_members(a: &ReadShareGroupStateRequest) { match a { ReadShareGroupStateRequest { group_id: b0, topics: b1 } => { let _: *const String = b0; let _: *const Vec<ReadStateData> = b1; } } }
fn ReadShareGroupStateRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<ReadShareGroupStateRequest, DecodeError> { <ReadShareGroupStateRequest>::decode(r, version) }
fn ReadShareGroupStateRequest_encode(this: &ReadShareGroupStateRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ReadShareGroupStateRequest>::encode(this, w, version) }
fn ReadShareGroupStateRequest_traits(a: Box<ReadShareGroupStateRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = ReadShareGroupStateResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::read_share_group_state_request::ReadStateData
fn ReadStateData_members(a: &ReadStateData) { match a { ReadStateData { topic_id: b0, partitions: b1 } => { let _: *const Uuid = b0; let _: *const Vec<headwater_client::messages::read_share_group_state_request::PartitionData> = b1; } } }
fn ReadStateData_traits(a: Box<ReadStateData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::read_share_group_state_response::PartitionResult
fn PartitionResult_members_4(a: &headwater_client::messages::read_share_group_state_response::PartitionResult) { match a { headwater_client::messages::read_share_group_state_response::PartitionResult { partition: b0, error_code: b1, error_message: b2, state_epoch: b3, start_offset: b4, state_batches: b5 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; let _: *const i32 = b3; let _: *const i64 = b4; let _: *const Vec<headwater_client::messages::read_share_group_state_response::StateBatch> = b5; } } }
fn PartitionResult_traits_4(a: Box<headwater_client::messages::read_share_group_state_response::PartitionResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::read_share_group_state_response::ReadShareGroupStateResponse
fn ReadShareGroupStateResponse_members(a: &ReadShareGroupStateResponse) { match a { ReadShareGroupStateResponse { results: b0 } => { let _: *const Vec<ReadStateResult> = b0; } } }
fn ReadShareGroupStateResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<ReadShareGroupStateResponse, DecodeError> { <ReadShareGroupStateResponse>::decode(r, version) }
fn ReadShareGroupStateResponse_encode(this: &ReadShareGroupStateResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ReadShareGroupStateResponse>::encode(this, w, version) }
fn ReadShareGroupStateResponse_traits(a: Box<ReadShareGroupStateResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::read_share_group_state_response::ReadStateResult
fn ReadStateResult_members(a: &ReadStateResult) { match a { ReadStateResult { topic_id: b0, partitions: b1 } => { let _: *const Uuid = b0; let _: *const Vec<headwater_client::messages::read_share_group_state_response::PartitionResult> = b1; } } }
fn ReadStateResult_traits(a: Box<ReadStateResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::read_share_group_state_response::StateBatch
fn StateBatch_members(a: &headwater_client::messages::read_share_group_state_response::StateBatch) { match a { headwater_client::messages::read_share_group_state_response::StateBatch { first_offset: b0, last_offset: b1, delivery_state: b2, delivery_count: b3 } => { let _: *const i64 = b0; let _: *const i64 = b1; let _: *const i8 = b2; let _: *const i16 = b3; } } }
fn StateBatch_traits(a: Box<headwater_client::messages::read_share_group_state_response::StateBatch>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::read_share_group_state_summary_request::PartitionData
fn PartitionData_members_15(a: &headwater_client::messages::read_share_group_state_summary_request::PartitionData) { match a { headwater_client::messages::read_share_group_state_summary_request::PartitionData { partition: b0, leader_epoch: b1 } => { let _: *const i32 = b0; let _: *const i32 = b1; } } }
fn PartitionData_traits_15(a: Box<headwater_client::messages::read_share_group_state_summary_request::PartitionData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::read_share_group_state_summary_request::ReadShareGroupStateSummaryRequest
fn ReadShareGroupStateSummaryRequest_members(a: &ReadShareGroupStateSummaryRequest) { match a { ReadShareGroupStateSummaryRequest { group_id: b0, topics: b1 } => { let _: *const String = b0; let _: *const Vec<ReadStateSummaryData> = b1; } } }
fn ReadShareGroupStateSummaryRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<ReadShareGroupStateSummaryRequest, DecodeError> { <ReadShareGroupStateSummaryRequest>::decode(r, version) }
fn ReadShareGroupStateSummaryRequest_encode(this: &ReadShareGroupStateSummaryRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ReadShareGroupStateSummaryRequest>::encode(this, w, version) }
fn ReadShareGroupStateSummaryRequest_traits(a: Box<ReadShareGroupStateSummaryRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = ReadShareGroupStateSummaryResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::read_share_group_state_summary_request::ReadStateSummaryData
fn ReadStateSummaryData_members(a: &ReadStateSummaryData) { match a { ReadStateSummaryData { topic_id: b0, partitions: b1 } => { let _: *const Uuid = b0; let _: *const Vec<headwater_client::messages::read_share_group_state_summary_request::PartitionData> = b1; } } }
fn ReadStateSummaryData_traits(a: Box<ReadStateSummaryData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::read_share_group_state_summary_response::PartitionResult
fn PartitionResult_members_5(a: &headwater_client::messages::read_share_group_state_summary_response::PartitionResult) { match a { headwater_client::messages::read_share_group_state_summary_response::PartitionResult { partition: b0, error_code: b1, error_message: b2, state_epoch: b3, leader_epoch: b4, start_offset: b5, delivery_complete_count: b6 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; let _: *const i32 = b3; let _: *const i32 = b4; let _: *const i64 = b5; let _: *const i32 = b6; } } }
fn PartitionResult_traits_5(a: Box<headwater_client::messages::read_share_group_state_summary_response::PartitionResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::read_share_group_state_summary_response::ReadShareGroupStateSummaryResponse
fn ReadShareGroupStateSummaryResponse_members(a: &ReadShareGroupStateSummaryResponse) { match a { ReadShareGroupStateSummaryResponse { results: b0 } => { let _: *const Vec<ReadStateSummaryResult> = b0; } } }
fn ReadShareGroupStateSummaryResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<ReadShareGroupStateSummaryResponse, DecodeError> { <ReadShareGroupStateSummaryResponse>::decode(r, version) }
fn ReadShareGroupStateSummaryResponse_encode(this: &ReadShareGroupStateSummaryResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ReadShareGroupStateSummaryResponse>::encode(this, w, version) }
fn ReadShareGroupStateSummaryResponse_traits(a: Box<ReadShareGroupStateSummaryResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::read_share_group_state_summary_response::ReadStateSummaryResult
fn ReadStateSummaryResult_members(a: &ReadStateSummaryResult) { match a { ReadStateSummaryResult { topic_id: b0, partitions: b1 } => { let _: *const Uuid = b0; let _: *const Vec<headwater_client::messages::read_share_group_state_summary_response::PartitionResult> = b1; } } }
fn ReadStateSummaryResult_traits(a: Box<ReadStateSummaryResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::remove_raft_voter_request::RemoveRaftVoterRequest
fn RemoveRaftVoterRequest_members(a: &RemoveRaftVoterRequest) { match a { RemoveRaftVoterRequest { cluster_id: b0, voter_id: b1, voter_directory_id: b2 } => { let _: *const Option<String> = b0; let _: *const i32 = b1; let _: *const Uuid = b2; } } }
fn RemoveRaftVoterRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<RemoveRaftVoterRequest, DecodeError> { <RemoveRaftVoterRequest>::decode(r, version) }
fn RemoveRaftVoterRequest_encode(this: &RemoveRaftVoterRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <RemoveRaftVoterRequest>::encode(this, w, version) }
fn RemoveRaftVoterRequest_traits(a: Box<RemoveRaftVoterRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = RemoveRaftVoterResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::remove_raft_voter_response::RemoveRaftVoterResponse
fn RemoveRaftVoterResponse_members(a: &RemoveRaftVoterResponse) { match a { RemoveRaftVoterResponse { throttle_time_ms: b0, error_code: b1, error_message: b2 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; } } }
fn RemoveRaftVoterResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<RemoveRaftVoterResponse, DecodeError> { <RemoveRaftVoterResponse>::decode(r, version) }
fn RemoveRaftVoterResponse_encode(this: &RemoveRaftVoterResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <RemoveRaftVoterResponse>::encode(this, w, version) }
fn RemoveRaftVoterResponse_traits(a: Box<RemoveRaftVoterResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::renew_delegation_token_request::RenewDelegationTokenRequest
fn RenewDelegationTokenRequest_members(a: &RenewDelegationTokenRequest) { match a { RenewDelegationTokenRequest { hmac: b0, renew_period_ms: b1 } => { let _: *const Vec<u8> = b0; let _: *const i64 = b1; } } }
fn RenewDelegationTokenRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<RenewDelegationTokenRequest, DecodeError> { <RenewDelegationTokenRequest>::decode(r, version) }
fn RenewDelegationTokenRequest_encode(this: &RenewDelegationTokenRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <RenewDelegationTokenRequest>::encode(this, w, version) }
fn RenewDelegationTokenRequest_traits(a: Box<RenewDelegationTokenRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = RenewDelegationTokenResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::renew_delegation_token_response::RenewDelegationTokenResponse
fn RenewDelegationTokenResponse_members(a: &RenewDelegationTokenResponse) { match a { RenewDelegationTokenResponse { error_code: b0, expiry_timestamp_ms: b1, throttle_time_ms: b2 } => { let _: *const i16 = b0; let _: *const i64 = b1; let _: *const i32 = b2; } } }
fn RenewDelegationTokenResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<RenewDelegationTokenResponse, DecodeError> { <RenewDelegationTokenResponse>::decode(r, version) }
fn RenewDelegationTokenResponse_encode(this: &RenewDelegationTokenResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <RenewDelegationTokenResponse>::encode(this, w, version) }
fn RenewDelegationTokenResponse_traits(a: Box<RenewDelegationTokenResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::sasl_authenticate_request::SaslAuthenticateRequest
fn SaslAuthenticateRequest_members(a: &SaslAuthenticateRequest) { match a { SaslAuthenticateRequest { auth_bytes: b0 } => { let _: *const Vec<u8> = b0; } } }
fn SaslAuthenticateRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<SaslAuthenticateRequest, DecodeError> { <SaslAuthenticateRequest>::decode(r, version) }
fn SaslAuthenticateRequest_encode(this: &SaslAuthenticateRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <SaslAuthenticateRequest>::encode(this, w, version) }
fn SaslAuthenticateRequest_traits(a: Box<SaslAuthenticateRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = SaslAuthenticateResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::sasl_authenticate_response::SaslAuthenticateResponse
fn SaslAuthenticateResponse_members(a: &SaslAuthenticateResponse) { match a { SaslAuthenticateResponse { error_code: b0, error_message: b1, auth_bytes: b2, session_lifetime_ms: b3 } => { let _: *const i16 = b0; let _: *const Option<String> = b1; let _: *const Vec<u8> = b2; let _: *const i64 = b3; } } }
fn SaslAuthenticateResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<SaslAuthenticateResponse, DecodeError> { <SaslAuthenticateResponse>::decode(r, version) }
fn SaslAuthenticateResponse_encode(this: &SaslAuthenticateResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <SaslAuthenticateResponse>::encode(this, w, version) }
fn SaslAuthenticateResponse_traits(a: Box<SaslAuthenticateResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::sasl_handshake_request::SaslHandshakeRequest
fn SaslHandshakeRequest_members(a: &SaslHandshakeRequest) { match a { SaslHandshakeRequest { mechanism: b0 } => { let _: *const String = b0; } } }
fn SaslHandshakeRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<SaslHandshakeRequest, DecodeError> { <SaslHandshakeRequest>::decode(r, version) }
fn SaslHandshakeRequest_encode(this: &SaslHandshakeRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <SaslHandshakeRequest>::encode(this, w, version) }
fn SaslHandshakeRequest_traits(a: Box<SaslHandshakeRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = SaslHandshakeResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::sasl_handshake_response::SaslHandshakeResponse
fn SaslHandshakeResponse_members(a: &SaslHandshakeResponse) { match a { SaslHandshakeResponse { error_code: b0, mechanisms: b1 } => { let _: *const i16 = b0; let _: *const Vec<String> = b1; } } }
fn SaslHandshakeResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<SaslHandshakeResponse, DecodeError> { <SaslHandshakeResponse>::decode(r, version) }
fn SaslHandshakeResponse_encode(this: &SaslHandshakeResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <SaslHandshakeResponse>::encode(this, w, version) }
fn SaslHandshakeResponse_traits(a: Box<SaslHandshakeResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_acknowledge_request::AcknowledgePartition
fn AcknowledgePartition_members(a: &AcknowledgePartition) { match a { AcknowledgePartition { partition_index: b0, acknowledgement_batches: b1 } => { let _: *const i32 = b0; let _: *const Vec<headwater_client::messages::share_acknowledge_request::AcknowledgementBatch> = b1; } } }
fn AcknowledgePartition_traits(a: Box<AcknowledgePartition>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_acknowledge_request::AcknowledgeTopic
fn AcknowledgeTopic_members(a: &AcknowledgeTopic) { match a { AcknowledgeTopic { topic_id: b0, partitions: b1 } => { let _: *const Uuid = b0; let _: *const Vec<AcknowledgePartition> = b1; } } }
fn AcknowledgeTopic_traits(a: Box<AcknowledgeTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_acknowledge_request::AcknowledgementBatch
fn AcknowledgementBatch_members(a: &headwater_client::messages::share_acknowledge_request::AcknowledgementBatch) { match a { headwater_client::messages::share_acknowledge_request::AcknowledgementBatch { first_offset: b0, last_offset: b1, acknowledge_types: b2 } => { let _: *const i64 = b0; let _: *const i64 = b1; let _: *const Vec<i8> = b2; } } }
fn AcknowledgementBatch_traits(a: Box<headwater_client::messages::share_acknowledge_request::AcknowledgementBatch>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_acknowledge_request::ShareAcknowledgeRequest
fn ShareAcknowledgeRequest_members(a: &ShareAcknowledgeRequest) { match a { ShareAcknowledgeRequest { group_id: b0, member_id: b1, share_session_epoch: b2, is_renew_ack: b3, topics: b4 } => { let _: *const Option<String> = b0; let _: *const Option<String> = b1; let _: *const i32 = b2; let _: *const bool = b3; let _: *const Vec<AcknowledgeTopic> = b4; } } }
fn ShareAcknowledgeRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<ShareAcknowledgeRequest, DecodeError> { <ShareAcknowledgeRequest>::decode(r, version) }
fn ShareAcknowledgeRequest_encode(this: &ShareAcknowledgeRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ShareAcknowledgeRequest>::encode(this, w, version) }
fn ShareAcknowledgeRequest_traits(a: Box<ShareAcknowledgeRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = ShareAcknowledgeResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::share_acknowledge_response::LeaderIdAndEpoch
fn LeaderIdAndEpoch_members_4(a: &headwater_client::messages::share_acknowledge_response::LeaderIdAndEpoch) { match a { headwater_client::messages::share_acknowledge_response::LeaderIdAndEpoch { leader_id: b0, leader_epoch: b1 } => { let _: *const i32 = b0; let _: *const i32 = b1; } } }
fn LeaderIdAndEpoch_traits_4(a: Box<headwater_client::messages::share_acknowledge_response::LeaderIdAndEpoch>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_acknowledge_response::NodeEndpoint
fn NodeEndpoint_members_6(a: &headwater_client::messages::share_acknowledge_response::NodeEndpoint) { match a { headwater_client::messages::share_acknowledge_response::NodeEndpoint { node_id: b0, host: b1, port: b2, rack: b3 } => { let _: *const i32 = b0; let _: *const String = b1; let _: *const i32 = b2; let _: *const Option<String> = b3; } } }
fn NodeEndpoint_traits_6(a: Box<headwater_client::messages::share_acknowledge_response::NodeEndpoint>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_acknowledge_response::PartitionData
fn PartitionData_members_16(a: &headwater_client::messages::share_acknowledge_response::PartitionData) { match a { headwater_client::messages::share_acknowledge_response::PartitionData { partition_index: b0, error_code: b1, error_message: b2, current_leader: b3 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; let _: *const headwater_client::messages::share_acknowledge_response::LeaderIdAndEpoch = b3; } } }
fn PartitionData_traits_16(a: Box<headwater_client::messages::share_acknowledge_response::PartitionData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_acknowledge_response::ShareAcknowledgeResponse
fn ShareAcknowledgeResponse_members(a: &ShareAcknowledgeResponse) { match a { ShareAcknowledgeResponse { throttle_time_ms: b0, error_code: b1, error_message: b2, acquisition_lock_timeout_ms: b3, responses: b4, node_endpoints: b5 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; let _: *const i32 = b3; let _: *const Vec<ShareAcknowledgeTopicResponse> = b4; let _: *const Vec<headwater_client::messages::share_acknowledge_response::NodeEndpoint> = b5; } } }
fn ShareAcknowledgeResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<ShareAcknowledgeResponse, DecodeError> { <ShareAcknowledgeResponse>::decode(r, version) }
fn ShareAcknowledgeResponse_encode(this: &ShareAcknowledgeResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ShareAcknowledgeResponse>::encode(this, w, version) }
fn ShareAcknowledgeResponse_traits(a: Box<ShareAcknowledgeResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_acknowledge_response::ShareAcknowledgeTopicResponse
fn ShareAcknowledgeTopicResponse_members(a: &ShareAcknowledgeTopicResponse) { match a { ShareAcknowledgeTopicResponse { topic_id: b0, partitions: b1 } => { let _: *const Uuid = b0; let _: *const Vec<headwater_client::messages::share_acknowledge_response::PartitionData> = b1; } } }
fn ShareAcknowledgeTopicResponse_traits(a: Box<ShareAcknowledgeTopicResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_fetch_request::AcknowledgementBatch
fn AcknowledgementBatch_members_2(a: &headwater_client::messages::share_fetch_request::AcknowledgementBatch) { match a { headwater_client::messages::share_fetch_request::AcknowledgementBatch { first_offset: b0, last_offset: b1, acknowledge_types: b2 } => { let _: *const i64 = b0; let _: *const i64 = b1; let _: *const Vec<i8> = b2; } } }
fn AcknowledgementBatch_traits_2(a: Box<headwater_client::messages::share_fetch_request::AcknowledgementBatch>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_fetch_request::FetchPartition
fn FetchPartition_members_2(a: &headwater_client::messages::share_fetch_request::FetchPartition) { match a { headwater_client::messages::share_fetch_request::FetchPartition { partition_index: b0, acknowledgement_batches: b1 } => { let _: *const i32 = b0; let _: *const Vec<headwater_client::messages::share_fetch_request::AcknowledgementBatch> = b1; } } }
fn FetchPartition_traits_2(a: Box<headwater_client::messages::share_fetch_request::FetchPartition>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_fetch_request::FetchTopic
fn FetchTopic_members_2(a: &headwater_client::messages::share_fetch_request::FetchTopic) { match a { headwater_client::messages::share_fetch_request::FetchTopic { topic_id: b0, partitions: b1 } => { let _: *const Uuid = b0; let _: *const Vec<headwater_client::messages::share_fetch_request::FetchPartition> = b1; } } }
fn FetchTopic_traits_2(a: Box<headwater_client::messages::share_fetch_request::FetchTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_fetch_request::ForgottenTopic
fn ForgottenTopic_members_2(a: &headwater_client::messages::share_fetch_request::ForgottenTopic) { match a { headwater_client::messages::share_fetch_request::ForgottenTopic { topic_id: b0, partitions: b1 } => { let _: *const Uuid = b0; let _: *const Vec<i32> = b1; } } }
fn ForgottenTopic_traits_2(a: Box<headwater_client::messages::share_fetch_request::ForgottenTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_fetch_request::ShareFetchRequest
fn ShareFetchRequest_members(a: &ShareFetchRequest) { match a { ShareFetchRequest { group_id: b0, member_id: b1, share_session_epoch: b2, max_wait_ms: b3, min_bytes: b4, max_bytes: b5, max_records: b6, batch_size: b7, share_acquire_mode: b8, is_renew_ack: b9, topics: b10, forgotten_topics_data: b11 } => { let _: *const Option<String> = b0; let _: *const Option<String> = b1; let _: *const i32 = b2; let _: *const i32 = b3; let _: *const i32 = b4; let _: *const i32 = b5; let _: *const i32 = b6; let _: *const i32 = b7; let _: *const i8 = b8; let _: *const bool = b9; let _: *const Vec<headwater_client::messages::share_fetch_request::FetchTopic> = b10; let _: *const Vec<headwater_client::messages::share_fetch_request::ForgottenTopic> = b11; } } }
fn ShareFetchRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<ShareFetchRequest, DecodeError> { <ShareFetchRequest>::decode(r, version) }
fn ShareFetchRequest_encode(this: &ShareFetchRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ShareFetchRequest>::encode(this, w, version) }
fn ShareFetchRequest_traits(a: Box<ShareFetchRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = ShareFetchResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::share_fetch_response::AcquiredRecords
fn AcquiredRecords_members(a: &AcquiredRecords) { match a { AcquiredRecords { first_offset: b0, last_offset: b1, delivery_count: b2 } => { let _: *const i64 = b0; let _: *const i64 = b1; let _: *const i16 = b2; } } }
fn AcquiredRecords_traits(a: Box<AcquiredRecords>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_fetch_response::LeaderIdAndEpoch
fn LeaderIdAndEpoch_members_5(a: &headwater_client::messages::share_fetch_response::LeaderIdAndEpoch) { match a { headwater_client::messages::share_fetch_response::LeaderIdAndEpoch { leader_id: b0, leader_epoch: b1 } => { let _: *const i32 = b0; let _: *const i32 = b1; } } }
fn LeaderIdAndEpoch_traits_5(a: Box<headwater_client::messages::share_fetch_response::LeaderIdAndEpoch>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_fetch_response::NodeEndpoint
fn NodeEndpoint_members_7(a: &headwater_client::messages::share_fetch_response::NodeEndpoint) { match a { headwater_client::messages::share_fetch_response::NodeEndpoint { node_id: b0, host: b1, port: b2, rack: b3 } => { let _: *const i32 = b0; let _: *const String = b1; let _: *const i32 = b2; let _: *const Option<String> = b3; } } }
fn NodeEndpoint_traits_7(a: Box<headwater_client::messages::share_fetch_response::NodeEndpoint>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_fetch_response::PartitionData
fn PartitionData_members_17(a: &headwater_client::messages::share_fetch_response::PartitionData) { match a { headwater_client::messages::share_fetch_response::PartitionData { partition_index: b0, error_code: b1, error_message: b2, acknowledge_error_code: b3, acknowledge_error_message: b4, current_leader: b5, records: b6, acquired_records: b7 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; let _: *const i16 = b3; let _: *const Option<String> = b4; let _: *const headwater_client::messages::share_fetch_response::LeaderIdAndEpoch = b5; let _: *const Records = b6; let _: *const Vec<AcquiredRecords> = b7; } } }
fn PartitionData_traits_17(a: Box<headwater_client::messages::share_fetch_response::PartitionData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_fetch_response::ShareFetchResponse
fn ShareFetchResponse_members(a: &ShareFetchResponse) { match a { ShareFetchResponse { throttle_time_ms: b0, error_code: b1, error_message: b2, acquisition_lock_timeout_ms: b3, responses: b4, node_endpoints: b5 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; let _: *const i32 = b3; let _: *const Vec<ShareFetchableTopicResponse> = b4; let _: *const Vec<headwater_client::messages::share_fetch_response::NodeEndpoint> = b5; } } }
fn ShareFetchResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<ShareFetchResponse, DecodeError> { <ShareFetchResponse>::decode(r, version) }
fn ShareFetchResponse_encode(this: &ShareFetchResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ShareFetchResponse>::encode(this, w, version) }
fn ShareFetchResponse_traits(a: Box<ShareFetchResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_fetch_response::ShareFetchableTopicResponse
fn ShareFetchableTopicResponse_members(a: &ShareFetchableTopicResponse) { match a { ShareFetchableTopicResponse { topic_id: b0, partitions: b1 } => { let _: *const Uuid = b0; let _: *const Vec<headwater_client::messages::share_fetch_response::PartitionData> = b1; } } }
fn ShareFetchableTopicResponse_traits(a: Box<ShareFetchableTopicResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_group_describe_request::ShareGroupDescribeRequest
fn ShareGroupDescribeRequest_members(a: &ShareGroupDescribeRequest) { match a { ShareGroupDescribeRequest { group_ids: b0, include_authorized_operations: b1 } => { let _: *const Vec<String> = b0; let _: *const bool = b1; } } }
fn ShareGroupDescribeRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<ShareGroupDescribeRequest, DecodeError> { <ShareGroupDescribeRequest>::decode(r, version) }
fn ShareGroupDescribeRequest_encode(this: &ShareGroupDescribeRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ShareGroupDescribeRequest>::encode(this, w, version) }
fn ShareGroupDescribeRequest_traits(a: Box<ShareGroupDescribeRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = ShareGroupDescribeResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_group_describe_response::Assignment
fn Assignment_members_3(a: &headwater_client::messages::share_group_describe_response::Assignment) { match a { headwater_client::messages::share_group_describe_response::Assignment { topic_partitions: b0 } => { let _: *const Vec<headwater_client::messages::share_group_describe_response::TopicPartitions> = b0; } } }
fn Assignment_traits_3(a: Box<headwater_client::messages::share_group_describe_response::Assignment>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_group_describe_response::DescribedGroup
fn DescribedGroup_members_3(a: &headwater_client::messages::share_group_describe_response::DescribedGroup) { match a { headwater_client::messages::share_group_describe_response::DescribedGroup { error_code: b0, error_message: b1, group_id: b2, group_state: b3, group_epoch: b4, assignment_epoch: b5, assignor_name: b6, members: b7, authorized_operations: b8 } => { let _: *const i16 = b0; let _: *const Option<String> = b1; let _: *const String = b2; let _: *const String = b3; let _: *const i32 = b4; let _: *const i32 = b5; let _: *const String = b6; let _: *const Vec<headwater_client::messages::share_group_describe_response::Member> = b7; let _: *const i32 = b8; } } }
fn DescribedGroup_traits_3(a: Box<headwater_client::messages::share_group_describe_response::DescribedGroup>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::share_group_describe_response::Member
fn Member_members_2(a: &headwater_client::messages::share_group_describe_response::Member) { match a { headwater_client::messages::share_group_describe_response::Member { member_id: b0, rack_id: b1, member_epoch: b2, client_id: b3, client_host: b4, subscribed_topic_names: b5, assignment: b6 } => { let _: *const String = b0; let _: *const Option<String> = b1; let _: *const i32 = b2; let _: *const String = b3; let _: *const String = b4; let _: *const Vec<String> = b5; let _: *const headwater_client::messages::share_group_describe_response::Assignment = b6; } } }
fn Member_traits_2(a: Box<headwater_client::messages::share_group_describe_response::Member>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_group_describe_response::ShareGroupDescribeResponse
fn ShareGroupDescribeResponse_members(a: &ShareGroupDescribeResponse) { match a { ShareGroupDescribeResponse { throttle_time_ms: b0, groups: b1 } => { let _: *const i32 = b0; let _: *const Vec<headwater_client::messages::share_group_describe_response::DescribedGroup> = b1; } } }
fn ShareGroupDescribeResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<ShareGroupDescribeResponse, DecodeError> { <ShareGroupDescribeResponse>::decode(r, version) }
fn ShareGroupDescribeResponse_encode(this: &ShareGroupDescribeResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ShareGroupDescribeResponse>::encode(this, w, version) }
fn ShareGroupDescribeResponse_traits(a: Box<ShareGroupDescribeResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_group_describe_response::TopicPartitions
fn TopicPartitions_members_5(a: &headwater_client::messages::share_group_describe_response::TopicPartitions) { match a { headwater_client::messages::share_group_describe_response::TopicPartitions { topic_id: b0, topic_name: b1, partitions: b2 } => { let _: *const Uuid = b0; let _: *const String = b1; let _: *const Vec<i32> = b2; } } }
fn TopicPartitions_traits_5(a: Box<headwater_client::messages::share_group_describe_response::TopicPartitions>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_group_heartbeat_request::ShareGroupHeartbeatRequest
fn ShareGroupHeartbeatRequest_members(a: &ShareGroupHeartbeatRequest) { match a { ShareGroupHeartbeatRequest { group_id: b0, member_id: b1, member_epoch: b2, rack_id: b3, subscribed_topic_names: b4 } => { let _: *const String = b0; let _: *const String = b1; let _: *const i32 = b2; let _: *const Option<String> = b3; let _: *const Option<Vec<String>> = b4; } } }
fn ShareGroupHeartbeatRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<ShareGroupHeartbeatRequest, DecodeError> { <ShareGroupHeartbeatRequest>::decode(r, version) }
fn ShareGroupHeartbeatRequest_encode(this: &ShareGroupHeartbeatRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ShareGroupHeartbeatRequest>::encode(this, w, version) }
fn ShareGroupHeartbeatRequest_traits(a: Box<ShareGroupHeartbeatRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = ShareGroupHeartbeatResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_group_heartbeat_response::Assignment
fn Assignment_members_4(a: &headwater_client::messages::share_group_heartbeat_response::Assignment) { match a { headwater_client::messages::share_group_heartbeat_response::Assignment { topic_partitions: b0 } => { let _: *const Vec<headwater_client::messages::share_group_heartbeat_response::TopicPartitions> = b0; } } }
fn Assignment_traits_4(a: Box<headwater_client::messages::share_group_heartbeat_response::Assignment>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_group_heartbeat_response::ShareGroupHeartbeatResponse
fn ShareGroupHeartbeatResponse_members(a: &ShareGroupHeartbeatResponse) { match a { ShareGroupHeartbeatResponse { throttle_time_ms: b0, error_code: b1, error_message: b2, member_id: b3, member_epoch: b4, heartbeat_interval_ms: b5, assignment: b6 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; let _: *const Option<String> = b3; let _: *const i32 = b4; let _: *const i32 = b5; let _: *const Option<headwater_client::messages::share_group_heartbeat_response::Assignment> = b6; } } }
fn ShareGroupHeartbeatResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<ShareGroupHeartbeatResponse, DecodeError> { <ShareGroupHeartbeatResponse>::decode(r, version) }
fn ShareGroupHeartbeatResponse_encode(this: &ShareGroupHeartbeatResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <ShareGroupHeartbeatResponse>::encode(this, w, version) }
fn ShareGroupHeartbeatResponse_traits(a: Box<ShareGroupHeartbeatResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::share_group_heartbeat_response::TopicPartitions
fn TopicPartitions_members_6(a: &headwater_client::messages::share_group_heartbeat_response::TopicPartitions) { match a { headwater_client::messages::share_group_heartbeat_response::TopicPartitions { topic_id: b0, partitions: b1 } => { let _: *const Uuid = b0; let _: *const Vec<i32> = b1; } } }
fn TopicPartitions_traits_6(a: Box<headwater_client::messages::share_group_heartbeat_response::TopicPartitions>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_describe_request::StreamsGroupDescribeRequest
fn StreamsGroupDescribeRequest_members(a: &StreamsGroupDescribeRequest) { match a { StreamsGroupDescribeRequest { group_ids: b0, include_authorized_operations: b1 } => { let _: *const Vec<String> = b0; let _: *const bool = b1; } } }
fn StreamsGroupDescribeRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<StreamsGroupDescribeRequest, DecodeError> { <StreamsGroupDescribeRequest>::decode(r, version) }
fn StreamsGroupDescribeRequest_encode(this: &StreamsGroupDescribeRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <StreamsGroupDescribeRequest>::encode(this, w, version) }
fn StreamsGroupDescribeRequest_traits(a: Box<StreamsGroupDescribeRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = StreamsGroupDescribeResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_describe_response::Assignment
fn Assignment_members_5(a: &headwater_client::messages::streams_group_describe_response::Assignment) { match a { headwater_client::messages::streams_group_describe_response::Assignment { active_tasks: b0, standby_tasks: b1, warmup_tasks: b2 } => { let _: *const Vec<headwater_client::messages::streams_group_describe_response::TaskIds> = b0; let _: *const Vec<headwater_client::messages::streams_group_describe_response::TaskIds> = b1; let _: *const Vec<headwater_client::messages::streams_group_describe_response::TaskIds> = b2; } } }
fn Assignment_traits_5(a: Box<headwater_client::messages::streams_group_describe_response::Assignment>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_describe_response::DescribedGroup
fn DescribedGroup_members_4(a: &headwater_client::messages::streams_group_describe_response::DescribedGroup) { match a { headwater_client::messages::streams_group_describe_response::DescribedGroup { error_code: b0, error_message: b1, group_id: b2, group_state: b3, group_epoch: b4, assignment_epoch: b5, topology: b6, members: b7, authorized_operations: b8 } => { let _: *const i16 = b0; let _: *const Option<String> = b1; let _: *const String = b2; let _: *const String = b3; let _: *const i32 = b4; let _: *const i32 = b5; let _: *const Option<headwater_client::messages::streams_group_describe_response::Topology> = b6; let _: *const Vec<headwater_client::messages::streams_group_describe_response::Member> = b7; let _: *const i32 = b8; } } }
fn DescribedGroup_traits_4(a: Box<headwater_client::messages::streams_group_describe_response::DescribedGroup>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::streams_group_describe_response::Endpoint
fn Endpoint_members(a: &headwater_client::messages::streams_group_describe_response::Endpoint) { match a { headwater_client::messages::streams_group_describe_response::Endpoint { host: b0, port: b1 } => { let _: *const String = b0; let _: *const u16 = b1; } } }
fn Endpoint_traits(a: Box<headwater_client::messages::streams_group_describe_response::Endpoint>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_describe_response::KeyValue
fn KeyValue_members(a: &headwater_client::messages::streams_group_describe_response::KeyValue) { match a { headwater_client::messages::streams_group_describe_response::KeyValue { key: b0, value: b1 } => { let _: *const String = b0; let _: *const String = b1; } } }
fn KeyValue_traits(a: Box<headwater_client::messages::streams_group_describe_response::KeyValue>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_describe_response::Member
fn Member_members_3(a: &headwater_client::messages::streams_group_describe_response::Member) { match a { headwater_client::messages::streams_group_describe_response::Member { member_id: b0, member_epoch: b1, instance_id: b2, rack_id: b3, client_id: b4, client_host: b5, topology_epoch: b6, process_id: b7, user_endpoint: b8, client_tags: b9, task_offsets: b10, task_end_offsets: b11, assignment: b12, target_assignment: b13, is_classic: b14 } => { let _: *const String = b0; let _: *const i32 = b1; let _: *const Option<String> = b2; let _: *const Option<String> = b3; let _: *const String = b4; let _: *const String = b5; let _: *const i32 = b6; let _: *const String = b7; let _: *const Option<headwater_client::messages::streams_group_describe_response::Endpoint> = b8; let _: *const Vec<headwater_client::messages::streams_group_describe_response::KeyValue> = b9; let _: *const Vec<headwater_client::messages::streams_group_describe_response::TaskOffset> = b10; let _: *const Vec<headwater_client::messages::streams_group_describe_response::TaskOffset> = b11; let _: *const headwater_client::messages::streams_group_describe_response::Assignment = b12; let _: *const headwater_client::messages::streams_group_describe_response::Assignment = b13; let _: *const bool = b14; } } }
fn Member_traits_3(a: Box<headwater_client::messages::streams_group_describe_response::Member>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_describe_response::StreamsGroupDescribeResponse
fn StreamsGroupDescribeResponse_members(a: &StreamsGroupDescribeResponse) { match a { StreamsGroupDescribeResponse { throttle_time_ms: b0, groups: b1 } => { let _: *const i32 = b0; let _: *const Vec<headwater_client::messages::streams_group_describe_response::DescribedGroup> = b1; } } }
fn StreamsGroupDescribeResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<StreamsGroupDescribeResponse, DecodeError> { <StreamsGroupDescribeResponse>::decode(r, version) }
fn StreamsGroupDescribeResponse_encode(this: &StreamsGroupDescribeResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <StreamsGroupDescribeResponse>::encode(this, w, version) }
fn StreamsGroupDescribeResponse_traits(a: Box<StreamsGroupDescribeResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_describe_response::Subtopology
fn Subtopology_members(a: &headwater_client::messages::streams_group_describe_response::Subtopology) { match a { headwater_client::messages::streams_group_describe_response::Subtopology { subtopology_id: b0, source_topics: b1, repartition_sink_topics: b2, state_changelog_topics: b3, repartition_source_topics: b4 } => { let _: *const String = b0; let _: *const Vec<String> = b1; let _: *const Vec<String> = b2; let _: *const Vec<headwater_client::messages::streams_group_describe_response::TopicInfo> = b3; let _: *const Vec<headwater_client::messages::streams_group_describe_response::TopicInfo> = b4; } } }
fn Subtopology_traits(a: Box<headwater_client::messages::streams_group_describe_response::Subtopology>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_describe_response::TaskIds
fn TaskIds_members(a: &headwater_client::messages::streams_group_describe_response::TaskIds) { match a { headwater_client::messages::streams_group_describe_response::TaskIds { subtopology_id: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<i32> = b1; } } }
fn TaskIds_traits(a: Box<headwater_client::messages::streams_group_describe_response::TaskIds>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_describe_response::TaskOffset
fn TaskOffset_members(a: &headwater_client::messages::streams_group_describe_response::TaskOffset) { match a { headwater_client::messages::streams_group_describe_response::TaskOffset { subtopology_id: b0, partition: b1, offset: b2 } => { let _: *const String = b0; let _: *const i32 = b1; let _: *const i64 = b2; } } }
fn TaskOffset_traits(a: Box<headwater_client::messages::streams_group_describe_response::TaskOffset>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_describe_response::TopicInfo
fn TopicInfo_members(a: &headwater_client::messages::streams_group_describe_response::TopicInfo) { match a { headwater_client::messages::streams_group_describe_response::TopicInfo { name: b0, partitions: b1, replication_factor: b2, topic_configs: b3 } => { let _: *const String = b0; let _: *const i32 = b1; let _: *const i16 = b2; let _: *const Vec<headwater_client::messages::streams_group_describe_response::KeyValue> = b3; } } }
fn TopicInfo_traits(a: Box<headwater_client::messages::streams_group_describe_response::TopicInfo>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_describe_response::Topology
fn Topology_members(a: &headwater_client::messages::streams_group_describe_response::Topology) { match a { headwater_client::messages::streams_group_describe_response::Topology { epoch: b0, subtopologies: b1 } => { let _: *const i32 = b0; let _: *const Option<Vec<headwater_client::messages::streams_group_describe_response::Subtopology>> = b1; } } }
fn Topology_traits(a: Box<headwater_client::messages::streams_group_describe_response::Topology>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_heartbeat_request::CopartitionGroup
fn CopartitionGroup_members(a: &CopartitionGroup) { match a { CopartitionGroup { source_topics: b0, source_topic_regex: b1, repartition_source_topics: b2 } => { let _: *const Vec<i16> = b0; let _: *const Vec<i16> = b1; let _: *const Vec<i16> = b2; } } }
fn CopartitionGroup_traits(a: Box<CopartitionGroup>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_heartbeat_request::Endpoint
fn Endpoint_members_2(a: &headwater_client::messages::streams_group_heartbeat_request::Endpoint) { match a { headwater_client::messages::streams_group_heartbeat_request::Endpoint { host: b0, port: b1 } => { let _: *const String = b0; let _: *const u16 = b1; } } }
fn Endpoint_traits_2(a: Box<headwater_client::messages::streams_group_heartbeat_request::Endpoint>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_heartbeat_request::KeyValue
fn KeyValue_members_2(a: &headwater_client::messages::streams_group_heartbeat_request::KeyValue) { match a { headwater_client::messages::streams_group_heartbeat_request::KeyValue { key: b0, value: b1 } => { let _: *const String = b0; let _: *const String = b1; } } }
fn KeyValue_traits_2(a: Box<headwater_client::messages::streams_group_heartbeat_request::KeyValue>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_heartbeat_request::StreamsGroupHeartbeatRequest
fn StreamsGroupHeartbeatRequest_members(a: &StreamsGroupHeartbeatRequest) { match a { StreamsGroupHeartbeatRequest { group_id: b0, member_id: b1, member_epoch: b2, endpoint_information_epoch: b3, instance_id: b4, rack_id: b5, rebalance_timeout_ms: b6, topology: b7, active_tasks: b8, standby_tasks: b9, warmup_tasks: b10, process_id: b11, user_endpoint: b12, client_tags: b13, task_offsets: b14, task_end_offsets: b15, shutdown_application: b16 } => { let _: *const String = b0; let _: *const String = b1; let _: *const i32 = b2; let _: *const i32 = b3; let _: *const Option<String> = b4; let _: *const Option<String> = b5; let _: *const i32 = b6; let _: *const Option<headwater_client::messages::streams_group_heartbeat_request::Topology> = b7; let _: *const Option<Vec<headwater_client::messages::streams_group_heartbeat_request::TaskIds>> = b8; let _: *const Option<Vec<headwater_client::messages::streams_group_heartbeat_request::TaskIds>> = b9; let _: *const Option<Vec<headwater_client::messages::streams_group_heartbeat_request::TaskIds>> = b10; let _: *const Option<String> = b11; let _: *const Option<headwater_client::messages::streams_group_heartbeat_request::Endpoint> = b12; let _: *const Option<Vec<headwater_client::messages::streams_group_heartbeat_request::KeyValue>> = b13; let _: *const Option<Vec<headwater_client::messages::streams_group_heartbeat_request::TaskOffset>> = b14; let _: *const Option<Vec<headwater_client::messages::streams_group_heartbeat_request::TaskOffset>> = b15; let _: *const bool = b16; } } }
fn StreamsGroupHeartbeatRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<StreamsGroupHeartbeatRequest, DecodeError> { <StreamsGroupHeartbeatRequest>::decode(r, version) }
fn StreamsGroupHeartbeatRequest_encode(this: &StreamsGroupHeartbeatRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <StreamsGroupHeartbeatRequest>::encode(this, w, version) }
fn StreamsGroupHeartbeatRequest_traits(a: Box<StreamsGroupHeartbeatRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = StreamsGroupHeartbeatResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::streams_group_heartbeat_request::Subtopology
fn Subtopology_members_2(a: &headwater_client::messages::streams_group_heartbeat_request::Subtopology) { match a { headwater_client::messages::streams_group_heartbeat_request::Subtopology { subtopology_id: b0, source_topics: b1, source_topic_regex: b2, state_changelog_topics: b3, repartition_sink_topics: b4, repartition_source_topics: b5, copartition_groups: b6 } => { let _: *const String = b0; let _: *const Vec<String> = b1; let _: *const Vec<String> = b2; let _: *const Vec<headwater_client::messages::streams_group_heartbeat_request::TopicInfo> = b3; let _: *const Vec<String> = b4; let _: *const Vec<headwater_client::messages::streams_group_heartbeat_request::TopicInfo> = b5; let _: *const Vec<CopartitionGroup> = b6; } } }
fn Subtopology_traits_2(a: Box<headwater_client::messages::streams_group_heartbeat_request::Subtopology>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_heartbeat_request::TaskIds
fn TaskIds_members_2(a: &headwater_client::messages::streams_group_heartbeat_request::TaskIds) { match a { headwater_client::messages::streams_group_heartbeat_request::TaskIds { subtopology_id: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<i32> = b1; } } }
fn TaskIds_traits_2(a: Box<headwater_client::messages::streams_group_heartbeat_request::TaskIds>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_heartbeat_request::TaskOffset
fn TaskOffset_members_2(a: &headwater_client::messages::streams_group_heartbeat_request::TaskOffset) { match a { headwater_client::messages::streams_group_heartbeat_request::TaskOffset { subtopology_id: b0, partition: b1, offset: b2 } => { let _: *const String = b0; let _: *const i32 = b1; let _: *const i64 = b2; } } }
fn TaskOffset_traits_2(a: Box<headwater_client::messages::streams_group_heartbeat_request::TaskOffset>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_heartbeat_request::TopicInfo
fn TopicInfo_members_2(a: &headwater_client::messages::streams_group_heartbeat_request::TopicInfo) { match a { headwater_client::messages::streams_group_heartbeat_request::TopicInfo { name: b0, partitions: b1, replication_factor: b2, topic_configs: b3 } => { let _: *const String = b0; let _: *const i32 = b1; let _: *const i16 = b2; let _: *const Vec<headwater_client::messages::streams_group_heartbeat_request::KeyValue> = b3; } } }
fn TopicInfo_traits_2(a: Box<headwater_client::messages::streams_group_heartbeat_request::TopicInfo>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_heartbeat_request::Topology
fn Topology_members_2(a: &headwater_client::messages::streams_group_heartbeat_request::Topology) { match a { headwater_client::messages::streams_group_heartbeat_request::Topology { epoch: b0, subtopologies: b1 } => { let _: *const i32 = b0; let _: *const Vec<headwater_client::messages::streams_group_heartbeat_request::Subtopology> = b1; } } }
fn Topology_traits_2(a: Box<headwater_client::messages::streams_group_heartbeat_request::Topology>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_heartbeat_response::Endpoint
fn Endpoint_members_3(a: &headwater_client::messages::streams_group_heartbeat_response::Endpoint) { match a { headwater_client::messages::streams_group_heartbeat_response::Endpoint { host: b0, port: b1 } => { let _: *const String = b0; let _: *const u16 = b1; } } }
fn Endpoint_traits_3(a: Box<headwater_client::messages::streams_group_heartbeat_response::Endpoint>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_heartbeat_response::EndpointToPartitions
fn EndpointToPartitions_members(a: &EndpointToPartitions) { match a { EndpointToPartitions { user_endpoint: b0, active_partitions: b1, standby_partitions: b2 } => { let _: *const headwater_client::messages::streams_group_heartbeat_response::Endpoint = b0; let _: *const Vec<headwater_client::messages::streams_group_heartbeat_response::TopicPartition> = b1; let _: *const Vec<headwater_client::messages::streams_group_heartbeat_response::TopicPartition> = b2; } } }
fn EndpointToPartitions_traits(a: Box<EndpointToPartitions>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_heartbeat_response::Status
fn Status_members(a: &headwater_client::messages::streams_group_heartbeat_response::Status) { match a { headwater_client::messages::streams_group_heartbeat_response::Status { status_code: b0, status_detail: b1 } => { let _: *const i8 = b0; let _: *const String = b1; } } }
fn Status_traits(a: Box<headwater_client::messages::streams_group_heartbeat_response::Status>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_heartbeat_response::StreamsGroupHeartbeatResponse
fn StreamsGroupHeartbeatResponse_members(a: &StreamsGroupHeartbeatResponse) { match a { StreamsGroupHeartbeatResponse { throttle_time_ms: b0, error_code: b1, error_message: b2, member_id: b3, member_epoch: b4, heartbeat_interval_ms: b5, acceptable_recovery_lag: b6, task_offset_interval_ms: b7, status: b8, active_tasks: b9, standby_tasks: b10, warmup_tasks: b11, endpoint_information_epoch: b12, partitions_by_user_endpoint: b13 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; let _: *const String = b3; let _: *const i32 = b4; let _: *const i32 = b5; let _: *const i32 = b6; let _: *const i32 = b7; let _: *const Option<Vec<headwater_client::messages::streams_group_heartbeat_response::Status>> = b8; let _: *const Option<Vec<headwater_client::messages::streams_group_heartbeat_response::TaskIds>> = b9; let _: *const Option<Vec<headwater_client::messages::streams_group_heartbeat_response::TaskIds>> = b10; let _: *const Option<Vec<headwater_client::messages::streams_group_heartbeat_response::TaskIds>> = b11; let _: *const i32 = b12; let _: *const Option<Vec<EndpointToPartitions>> = b13; } } }
fn StreamsGroupHeartbeatResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<StreamsGroupHeartbeatResponse, DecodeError> { <StreamsGroupHeartbeatResponse>::decode(r, version) }
fn StreamsGroupHeartbeatResponse_encode(this: &StreamsGroupHeartbeatResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <StreamsGroupHeartbeatResponse>::encode(this, w, version) }
fn StreamsGroupHeartbeatResponse_traits(a: Box<StreamsGroupHeartbeatResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::streams_group_heartbeat_response::TaskIds
fn TaskIds_members_3(a: &headwater_client::messages::streams_group_heartbeat_response::TaskIds) { match a { headwater_client::messages::streams_group_heartbeat_response::TaskIds { subtopology_id: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<i32> = b1; } } }
fn TaskIds_traits_3(a: Box<headwater_client::messages::streams_group_heartbeat_response::TaskIds>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_heartbeat_response::TopicPartition
fn TopicPartition_members(a: &headwater_client::messages::streams_group_heartbeat_response::TopicPartition) { match a { headwater_client::messages::streams_group_heartbeat_response::TopicPartition { topic: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<i32> = b1; } } }
fn TopicPartition_traits(a: Box<headwater_client::messages::streams_group_heartbeat_response::TopicPartition>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_topology_description_update_request::StreamsGroupTopologyDescriptionUpdateRequest
fn StreamsGroupTopologyDescriptionUpdateRequest_members(a: &StreamsGroupTopologyDescriptionUpdateRequest) { match a { StreamsGroupTopologyDescriptionUpdateRequest { group_id: b0, member_id: b1, topology_epoch: b2, topology_description: b3 } => { let _: *const String = b0; let _: *const String = b1; let _: *const i32 = b2; let _: *const headwater_client::messages::streams_group_topology_description_update_request::TopologyDescription = b3; } } }
fn StreamsGroupTopologyDescriptionUpdateRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<StreamsGroupTopologyDescriptionUpdateRequest, DecodeError> { <StreamsGroupTopologyDescriptionUpdateRequest>::decode(r, version) }
fn StreamsGroupTopologyDescriptionUpdateRequest_encode(this: &StreamsGroupTopologyDescriptionUpdateRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <StreamsGroupTopologyDescriptionUpdateRequest>::encode(this, w, version) }
fn StreamsGroupTopologyDescriptionUpdateRequest_traits(a: Box<StreamsGroupTopologyDescriptionUpdateRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = StreamsGroupTopologyDescriptionUpdateResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_topology_description_update_request::TopologyDescription
fn TopologyDescription_members(a: &headwater_client::messages::streams_group_topology_description_update_request::TopologyDescription) { match a { headwater_client::messages::streams_group_topology_description_update_request::TopologyDescription { subtopologies: b0, global_stores: b1 } => { let _: *const Vec<headwater_client::messages::streams_group_topology_description_update_request::TopologyDescriptionSubtopology> = b0; let _: *const Vec<headwater_client::messages::streams_group_topology_description_update_request::TopologyDescriptionGlobalStore> = b1; } } }
fn TopologyDescription_traits(a: Box<headwater_client::messages::streams_group_topology_description_update_request::TopologyDescription>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_topology_description_update_request::TopologyDescriptionGlobalStore
fn TopologyDescriptionGlobalStore_members(a: &headwater_client::messages::streams_group_topology_description_update_request::TopologyDescriptionGlobalStore) { match a { headwater_client::messages::streams_group_topology_description_update_request::TopologyDescriptionGlobalStore { source: b0, processor: b1 } => { let _: *const headwater_client::messages::streams_group_topology_description_update_request::TopologyDescriptionNode = b0; let _: *const headwater_client::messages::streams_group_topology_description_update_request::TopologyDescriptionNode = b1; } } }
fn TopologyDescriptionGlobalStore_traits(a: Box<headwater_client::messages::streams_group_topology_description_update_request::TopologyDescriptionGlobalStore>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_topology_description_update_request::TopologyDescriptionNode
fn TopologyDescriptionNode_members(a: &headwater_client::messages::streams_group_topology_description_update_request::TopologyDescriptionNode) { match a { headwater_client::messages::streams_group_topology_description_update_request::TopologyDescriptionNode { name: b0, node_type: b1, source_topics: b2, sink_topic: b3, stores: b4, successors: b5 } => { let _: *const String = b0; let _: *const i8 = b1; let _: *const Vec<String> = b2; let _: *const Option<String> = b3; let _: *const Vec<String> = b4; let _: *const Vec<String> = b5; } } }
fn TopologyDescriptionNode_traits(a: Box<headwater_client::messages::streams_group_topology_description_update_request::TopologyDescriptionNode>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_topology_description_update_request::TopologyDescriptionSubtopology
fn TopologyDescriptionSubtopology_members(a: &headwater_client::messages::streams_group_topology_description_update_request::TopologyDescriptionSubtopology) { match a { headwater_client::messages::streams_group_topology_description_update_request::TopologyDescriptionSubtopology { subtopology_id: b0, nodes: b1 } => { let _: *const String = b0; let _: *const Vec<headwater_client::messages::streams_group_topology_description_update_request::TopologyDescriptionNode> = b1; } } }
fn TopologyDescriptionSubtopology_traits(a: Box<headwater_client::messages::streams_group_topology_description_update_request::TopologyDescriptionSubtopology>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::streams_group_topology_description_update_response::StreamsGroupTopologyDescriptionUpdateResponse
fn StreamsGroupTopologyDescriptionUpdateResponse_members(a: &StreamsGroupTopologyDescriptionUpdateResponse) { match a { StreamsGroupTopologyDescriptionUpdateResponse { throttle_time_ms: b0, error_code: b1, error_message: b2 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; } } }
fn StreamsGroupTopologyDescriptionUpdateResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<StreamsGroupTopologyDescriptionUpdateResponse, DecodeError> { <StreamsGroupTopologyDescriptionUpdateResponse>::decode(r, version) }
fn StreamsGroupTopologyDescriptionUpdateResponse_encode(this: &StreamsGroupTopologyDescriptionUpdateResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <StreamsGroupTopologyDescriptionUpdateResponse>::encode(this, w, version) }
fn StreamsGroupTopologyDescriptionUpdateResponse_traits(a: Box<StreamsGroupTopologyDescriptionUpdateResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::sync_group_request::SyncGroupRequest
fn SyncGroupRequest_members(a: &SyncGroupRequest) { match a { SyncGroupRequest { group_id: b0, generation_id: b1, member_id: b2, group_instance_id: b3, protocol_type: b4, protocol_name: b5, assignments: b6 } => { let _: *const String = b0; let _: *const i32 = b1; let _: *const String = b2; let _: *const Option<String> = b3; let _: *const Option<String> = b4; let _: *const Option<String> = b5; let _: *const Vec<SyncGroupRequestAssignment> = b6; } } }
fn SyncGroupRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<SyncGroupRequest, DecodeError> { <SyncGroupRequest>::decode(r, version) }
fn SyncGroupRequest_encode(this: &SyncGroupRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <SyncGroupRequest>::encode(this, w, version) }
fn SyncGroupRequest_traits(a: Box<SyncGroupRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = SyncGroupResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::sync_group_request::SyncGroupRequestAssignment
fn SyncGroupRequestAssignment_members(a: &SyncGroupRequestAssignment) { match a { SyncGroupRequestAssignment { member_id: b0, assignment: b1 } => { let _: *const String = b0; let _: *const Vec<u8> = b1; } } }
fn SyncGroupRequestAssignment_traits(a: Box<SyncGroupRequestAssignment>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::sync_group_response::SyncGroupResponse
fn SyncGroupResponse_members(a: &SyncGroupResponse) { match a { SyncGroupResponse { throttle_time_ms: b0, error_code: b1, protocol_type: b2, protocol_name: b3, assignment: b4 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; let _: *const Option<String> = b3; let _: *const Vec<u8> = b4; } } }
fn SyncGroupResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<SyncGroupResponse, DecodeError> { <SyncGroupResponse>::decode(r, version) }
fn SyncGroupResponse_encode(this: &SyncGroupResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <SyncGroupResponse>::encode(this, w, version) }
fn SyncGroupResponse_traits(a: Box<SyncGroupResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::txn_offset_commit_request::TxnOffsetCommitRequest
fn TxnOffsetCommitRequest_members(a: &TxnOffsetCommitRequest) { match a { TxnOffsetCommitRequest { transactional_id: b0, group_id: b1, producer_id: b2, producer_epoch: b3, generation_id: b4, member_id: b5, group_instance_id: b6, topics: b7 } => { let _: *const String = b0; let _: *const String = b1; let _: *const i64 = b2; let _: *const i16 = b3; let _: *const i32 = b4; let _: *const String = b5; let _: *const Option<String> = b6; let _: *const Vec<TxnOffsetCommitRequestTopic> = b7; } } }
fn TxnOffsetCommitRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<TxnOffsetCommitRequest, DecodeError> { <TxnOffsetCommitRequest>::decode(r, version) }
fn TxnOffsetCommitRequest_encode(this: &TxnOffsetCommitRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <TxnOffsetCommitRequest>::encode(this, w, version) }
fn TxnOffsetCommitRequest_traits(a: Box<TxnOffsetCommitRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = TxnOffsetCommitResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::txn_offset_commit_request::TxnOffsetCommitRequestPartition
fn TxnOffsetCommitRequestPartition_members(a: &TxnOffsetCommitRequestPartition) { match a { TxnOffsetCommitRequestPartition { partition_index: b0, committed_offset: b1, committed_leader_epoch: b2, committed_metadata: b3 } => { let _: *const i32 = b0; let _: *const i64 = b1; let _: *const i32 = b2; let _: *const Option<String> = b3; } } }
fn TxnOffsetCommitRequestPartition_traits(a: Box<TxnOffsetCommitRequestPartition>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::txn_offset_commit_request::TxnOffsetCommitRequestTopic
fn TxnOffsetCommitRequestTopic_members(a: &TxnOffsetCommitRequestTopic) { match a { TxnOffsetCommitRequestTopic { name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<TxnOffsetCommitRequestPartition> = b1; } } }
fn TxnOffsetCommitRequestTopic_traits(a: Box<TxnOffsetCommitRequestTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::txn_offset_commit_response::TxnOffsetCommitResponse
fn TxnOffsetCommitResponse_members(a: &TxnOffsetCommitResponse) { match a { TxnOffsetCommitResponse { throttle_time_ms: b0, topics: b1 } => { let _: *const i32 = b0; let _: *const Vec<TxnOffsetCommitResponseTopic> = b1; } } }
fn TxnOffsetCommitResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<TxnOffsetCommitResponse, DecodeError> { <TxnOffsetCommitResponse>::decode(r, version) }
fn TxnOffsetCommitResponse_encode(this: &TxnOffsetCommitResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <TxnOffsetCommitResponse>::encode(this, w, version) }
fn TxnOffsetCommitResponse_traits(a: Box<TxnOffsetCommitResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::txn_offset_commit_response::TxnOffsetCommitResponsePartition
fn TxnOffsetCommitResponsePartition_members(a: &TxnOffsetCommitResponsePartition) { match a { TxnOffsetCommitResponsePartition { partition_index: b0, error_code: b1 } => { let _: *const i32 = b0; let _: *const i16 = b1; } } }
fn TxnOffsetCommitResponsePartition_traits(a: Box<TxnOffsetCommitResponsePartition>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::txn_offset_commit_response::TxnOffsetCommitResponseTopic
fn TxnOffsetCommitResponseTopic_members(a: &TxnOffsetCommitResponseTopic) { match a { TxnOffsetCommitResponseTopic { name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<TxnOffsetCommitResponsePartition> = b1; } } }
fn TxnOffsetCommitResponseTopic_traits(a: Box<TxnOffsetCommitResponseTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::unregister_broker_request::UnregisterBrokerRequest
fn UnregisterBrokerRequest_members(a: &UnregisterBrokerRequest) { match a { UnregisterBrokerRequest { broker_id: b0 } => { let _: *const i32 = b0; } } }
fn UnregisterBrokerRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<UnregisterBrokerRequest, DecodeError> { <UnregisterBrokerRequest>::decode(r, version) }
fn UnregisterBrokerRequest_encode(this: &UnregisterBrokerRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <UnregisterBrokerRequest>::encode(this, w, version) }
fn UnregisterBrokerRequest_traits(a: Box<UnregisterBrokerRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = UnregisterBrokerResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::unregister_broker_response::UnregisterBrokerResponse
fn UnregisterBrokerResponse_members(a: &UnregisterBrokerResponse) { match a { UnregisterBrokerResponse { throttle_time_ms: b0, error_code: b1, error_message: b2 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; } } }
fn UnregisterBrokerResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<UnregisterBrokerResponse, DecodeError> { <UnregisterBrokerResponse>::decode(r, version) }
fn UnregisterBrokerResponse_encode(this: &UnregisterBrokerResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <UnregisterBrokerResponse>::encode(this, w, version) }
fn UnregisterBrokerResponse_traits(a: Box<UnregisterBrokerResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::unregister_controller_request::UnregisterControllerRequest
fn UnregisterControllerRequest_members(a: &UnregisterControllerRequest) { match a { UnregisterControllerRequest { controller_id: b0 } => { let _: *const i32 = b0; } } }
fn UnregisterControllerRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<UnregisterControllerRequest, DecodeError> { <UnregisterControllerRequest>::decode(r, version) }
fn UnregisterControllerRequest_encode(this: &UnregisterControllerRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <UnregisterControllerRequest>::encode(this, w, version) }
fn UnregisterControllerRequest_traits(a: Box<UnregisterControllerRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = UnregisterControllerResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::unregister_controller_response::UnregisterControllerResponse
fn UnregisterControllerResponse_members(a: &UnregisterControllerResponse) { match a { UnregisterControllerResponse { throttle_time_ms: b0, error_code: b1, error_message: b2 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; } } }
fn UnregisterControllerResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<UnregisterControllerResponse, DecodeError> { <UnregisterControllerResponse>::decode(r, version) }
fn UnregisterControllerResponse_encode(this: &UnregisterControllerResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <UnregisterControllerResponse>::encode(this, w, version) }
fn UnregisterControllerResponse_traits(a: Box<UnregisterControllerResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::update_features_request::FeatureUpdateKey
fn FeatureUpdateKey_members(a: &FeatureUpdateKey) { match a { FeatureUpdateKey { feature: b0, max_version_level: b1, allow_downgrade: b2, upgrade_type: b3 } => { let _: *const String = b0; let _: *const i16 = b1; let _: *const bool = b2; let _: *const i8 = b3; } } }
fn FeatureUpdateKey_traits(a: Box<FeatureUpdateKey>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::update_features_request::UpdateFeaturesRequest
fn UpdateFeaturesRequest_members(a: &UpdateFeaturesRequest) { match a { UpdateFeaturesRequest { timeout_ms: b0, feature_updates: b1, validate_only: b2 } => { let _: *const i32 = b0; let _: *const Vec<FeatureUpdateKey> = b1; let _: *const bool = b2; } } }
fn UpdateFeaturesRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<UpdateFeaturesRequest, DecodeError> { <UpdateFeaturesRequest>::decode(r, version) }
fn UpdateFeaturesRequest_encode(this: &UpdateFeaturesRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <UpdateFeaturesRequest>::encode(this, w, version) }
fn UpdateFeaturesRequest_traits(a: Box<UpdateFeaturesRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = UpdateFeaturesResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::update_features_response::UpdatableFeatureResult
fn UpdatableFeatureResult_members(a: &UpdatableFeatureResult) { match a { UpdatableFeatureResult { feature: b0, error_code: b1, error_message: b2 } => { let _: *const String = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; } } }
fn UpdatableFeatureResult_traits(a: Box<UpdatableFeatureResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::update_features_response::UpdateFeaturesResponse
fn UpdateFeaturesResponse_members(a: &UpdateFeaturesResponse) { match a { UpdateFeaturesResponse { throttle_time_ms: b0, error_code: b1, error_message: b2, results: b3 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; let _: *const Vec<UpdatableFeatureResult> = b3; } } }
fn UpdateFeaturesResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<UpdateFeaturesResponse, DecodeError> { <UpdateFeaturesResponse>::decode(r, version) }
fn UpdateFeaturesResponse_encode(this: &UpdateFeaturesResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <UpdateFeaturesResponse>::encode(this, w, version) }
fn UpdateFeaturesResponse_traits(a: Box<UpdateFeaturesResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::update_raft_voter_request::KRaftVersionFeature
fn KRaftVersionFeature_members(a: &KRaftVersionFeature) { match a { KRaftVersionFeature { min_supported_version: b0, max_supported_version: b1 } => { let _: *const i16 = b0; let _: *const i16 = b1; } } }
fn KRaftVersionFeature_traits(a: Box<KRaftVersionFeature>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::update_raft_voter_request::Listener
fn Listener_members_6(a: &headwater_client::messages::update_raft_voter_request::Listener) { match a { headwater_client::messages::update_raft_voter_request::Listener { name: b0, host: b1, port: b2 } => { let _: *const String = b0; let _: *const String = b1; let _: *const u16 = b2; } } }
fn Listener_traits_6(a: Box<headwater_client::messages::update_raft_voter_request::Listener>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::update_raft_voter_request::UpdateRaftVoterRequest
fn UpdateRaftVoterRequest_members(a: &UpdateRaftVoterRequest) { match a { UpdateRaftVoterRequest { cluster_id: b0, current_leader_epoch: b1, voter_id: b2, voter_directory_id: b3, listeners: b4, kraft_version_feature: b5 } => { let _: *const Option<String> = b0; let _: *const i32 = b1; let _: *const i32 = b2; let _: *const Uuid = b3; let _: *const Vec<headwater_client::messages::update_raft_voter_request::Listener> = b4; let _: *const KRaftVersionFeature = b5; } } }
fn UpdateRaftVoterRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<UpdateRaftVoterRequest, DecodeError> { <UpdateRaftVoterRequest>::decode(r, version) }
fn UpdateRaftVoterRequest_encode(this: &UpdateRaftVoterRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <UpdateRaftVoterRequest>::encode(this, w, version) }
fn UpdateRaftVoterRequest_traits(a: Box<UpdateRaftVoterRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = UpdateRaftVoterResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::update_raft_voter_response::CurrentLeader
fn CurrentLeader_members(a: &CurrentLeader) { match a { CurrentLeader { leader_id: b0, leader_epoch: b1, host: b2, port: b3 } => { let _: *const i32 = b0; let _: *const i32 = b1; let _: *const String = b2; let _: *const i32 = b3; } } }
fn CurrentLeader_traits(a: Box<CurrentLeader>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::update_raft_voter_response::UpdateRaftVoterResponse
fn UpdateRaftVoterResponse_members(a: &UpdateRaftVoterResponse) { match a { UpdateRaftVoterResponse { throttle_time_ms: b0, error_code: b1, current_leader: b2 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const CurrentLeader = b2; } } }
fn UpdateRaftVoterResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<UpdateRaftVoterResponse, DecodeError> { <UpdateRaftVoterResponse>::decode(r, version) }
fn UpdateRaftVoterResponse_encode(this: &UpdateRaftVoterResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <UpdateRaftVoterResponse>::encode(this, w, version) }
fn UpdateRaftVoterResponse_traits(a: Box<UpdateRaftVoterResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::vote_request::PartitionData
fn PartitionData_members_18(a: &headwater_client::messages::vote_request::PartitionData) { match a { headwater_client::messages::vote_request::PartitionData { partition_index: b0, replica_epoch: b1, replica_id: b2, replica_directory_id: b3, voter_directory_id: b4, last_offset_epoch: b5, last_offset: b6, pre_vote: b7 } => { let _: *const i32 = b0; let _: *const i32 = b1; let _: *const i32 = b2; let _: *const Uuid = b3; let _: *const Uuid = b4; let _: *const i32 = b5; let _: *const i64 = b6; let _: *const bool = b7; } } }
fn PartitionData_traits_18(a: Box<headwater_client::messages::vote_request::PartitionData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::vote_request::TopicData
fn TopicData_members_12(a: &headwater_client::messages::vote_request::TopicData) { match a { headwater_client::messages::vote_request::TopicData { topic_name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<headwater_client::messages::vote_request::PartitionData> = b1; } } }
fn TopicData_traits_12(a: Box<headwater_client::messages::vote_request::TopicData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::vote_request::VoteRequest
fn VoteRequest_members(a: &VoteRequest) { match a { VoteRequest { cluster_id: b0, voter_id: b1, topics: b2 } => { let _: *const Option<String> = b0; let _: *const i32 = b1; let _: *const Vec<headwater_client::messages::vote_request::TopicData> = b2; } } }
fn VoteRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<VoteRequest, DecodeError> { <VoteRequest>::decode(r, version) }
fn VoteRequest_encode(this: &VoteRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <VoteRequest>::encode(this, w, version) }
fn VoteRequest_traits(a: Box<VoteRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = VoteResponse> + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::vote_response::NodeEndpoint
fn NodeEndpoint_members_8(a: &headwater_client::messages::vote_response::NodeEndpoint) { match a { headwater_client::messages::vote_response::NodeEndpoint { node_id: b0, host: b1, port: b2 } => { let _: *const i32 = b0; let _: *const String = b1; let _: *const u16 = b2; } } }
fn NodeEndpoint_traits_8(a: Box<headwater_client::messages::vote_response::NodeEndpoint>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::vote_response::PartitionData
fn PartitionData_members_19(a: &headwater_client::messages::vote_response::PartitionData) { match a { headwater_client::messages::vote_response::PartitionData { partition_index: b0, error_code: b1, leader_id: b2, leader_epoch: b3, vote_granted: b4 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const i32 = b2; let _: *const i32 = b3; let _: *const bool = b4; } } }
fn PartitionData_traits_19(a: Box<headwater_client::messages::vote_response::PartitionData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::vote_response::TopicData
fn TopicData_members_13(a: &headwater_client::messages::vote_response::TopicData) { match a { headwater_client::messages::vote_response::TopicData { topic_name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<headwater_client::messages::vote_response::PartitionData> = b1; } } }
fn TopicData_traits_13(a: Box<headwater_client::messages::vote_response::TopicData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::vote_response::VoteResponse
fn VoteResponse_members(a: &VoteResponse) { match a { VoteResponse { error_code: b0, topics: b1, node_endpoints: b2 } => { let _: *const i16 = b0; let _: *const Vec<headwater_client::messages::vote_response::TopicData> = b1; let _: *const Vec<headwater_client::messages::vote_response::NodeEndpoint> = b2; } } }
fn VoteResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<VoteResponse, DecodeError> { <VoteResponse>::decode(r, version) }
fn VoteResponse_encode(this: &VoteResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <VoteResponse>::encode(this, w, version) }
fn VoteResponse_traits(a: Box<VoteResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::write_share_group_state_request::PartitionData
fn PartitionData_members_20(a: &headwater_client::messages::write_share_group_state_request::PartitionData) { match a { headwater_client::messages::write_share_group_state_request::PartitionData { partition: b0, state_epoch: b1, leader_epoch: b2, start_offset: b3, delivery_complete_count: b4, state_batches: b5 } => { let _: *const i32 = b0; let _: *const i32 = b1; let _: *const i32 = b2; let _: *const i64 = b3; let _: *const i32 = b4; let _: *const Vec<headwater_client::messages::write_share_group_state_request::StateBatch> = b5; } } }
fn PartitionData_traits_20(a: Box<headwater_client::messages::write_share_group_state_request::PartitionData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Default> { a }

// headwater_client::messages::write_share_group_state_request::StateBatch
fn StateBatch_members_2(a: &headwater_client::messages::write_share_group_state_request::StateBatch) { match a { headwater_client::messages::write_share_group_state_request::StateBatch { first_offset: b0, last_offset: b1, delivery_state: b2, delivery_count: b3 } => { let _: *const i64 = b0; let _: *const i64 = b1; let _: *const i8 = b2; let _: *const i16 = b3; } } }
fn StateBatch_traits_2(a: Box<headwater_client::messages::write_share_group_state_request::StateBatch>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::write_share_group_state_request::WriteShareGroupStateRequest
fn WriteShareGroupStateRequest_members(a: &WriteShareGroupStateRequest) { match a { WriteShareGroupStateRequest { group_id: b0, topics: b1 } => { let _: *const String = b0; let _: *const Vec<WriteStateData> = b1; } } }
fn WriteShareGroupStateRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<WriteShareGroupStateRequest, DecodeError> { <WriteShareGroupStateRequest>::decode(r, version) }
fn WriteShareGroupStateRequest_encode(this: &WriteShareGroupStateRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <WriteShareGroupStateRequest>::encode(this, w, version) }
fn WriteShareGroupStateRequest_traits(a: Box<WriteShareGroupStateRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = WriteShareGroupStateResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::write_share_group_state_request::WriteStateData
fn WriteStateData_members(a: &WriteStateData) { match a { WriteStateData { topic_id: b0, partitions: b1 } => { let _: *const Uuid = b0; let _: *const Vec<headwater_client::messages::write_share_group_state_request::PartitionData> = b1; } } }
fn WriteStateData_traits(a: Box<WriteStateData>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::write_share_group_state_response::PartitionResult
fn PartitionResult_members_6(a: &headwater_client::messages::write_share_group_state_response::PartitionResult) { match a { headwater_client::messages::write_share_group_state_response::PartitionResult { partition: b0, error_code: b1, error_message: b2 } => { let _: *const i32 = b0; let _: *const i16 = b1; let _: *const Option<String> = b2; } } }
fn PartitionResult_traits_6(a: Box<headwater_client::messages::write_share_group_state_response::PartitionResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::write_share_group_state_response::WriteShareGroupStateResponse
fn WriteShareGroupStateResponse_members(a: &WriteShareGroupStateResponse) { match a { WriteShareGroupStateResponse { results: b0 } => { let _: *const Vec<WriteStateResult> = b0; } } }
fn WriteShareGroupStateResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<WriteShareGroupStateResponse, DecodeError> { <WriteShareGroupStateResponse>::decode(r, version) }
fn WriteShareGroupStateResponse_encode(this: &WriteShareGroupStateResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <WriteShareGroupStateResponse>::encode(this, w, version) }
fn WriteShareGroupStateResponse_traits(a: Box<WriteShareGroupStateResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::write_share_group_state_response::WriteStateResult
fn WriteStateResult_members(a: &WriteStateResult) { match a { WriteStateResult { topic_id: b0, partitions: b1 } => { let _: *const Uuid = b0; let _: *const Vec<headwater_client::messages::write_share_group_state_response::PartitionResult> = b1; } } }
fn WriteStateResult_traits(a: Box<WriteStateResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::write_txn_markers_request::WritableTxnMarker
fn WritableTxnMarker_members(a: &WritableTxnMarker) { match a { WritableTxnMarker { producer_id: b0, producer_epoch: b1, transaction_result: b2, topics: b3, coordinator_epoch: b4, transaction_version: b5 } => { let _: *const i64 = b0; let _: *const i16 = b1; let _: *const bool = b2; let _: *const Vec<WritableTxnMarkerTopic> = b3; let _: *const i32 = b4; let _: *const i8 = b5; } } }
fn WritableTxnMarker_traits(a: Box<WritableTxnMarker>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::write_txn_markers_request::WritableTxnMarkerTopic
fn WritableTxnMarkerTopic_members(a: &WritableTxnMarkerTopic) { match a { WritableTxnMarkerTopic { name: b0, partition_indexes: b1 } => { let _: *const String = b0; let _: *const Vec<i32> = b1; } } }
fn WritableTxnMarkerTopic_traits(a: Box<WritableTxnMarkerTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::write_txn_markers_request::WriteTxnMarkersRequest
fn WriteTxnMarkersRequest_members(a: &WriteTxnMarkersRequest) { match a { WriteTxnMarkersRequest { markers: b0 } => { let _: *const Vec<WritableTxnMarker> = b0; } } }
fn WriteTxnMarkersRequest_decode(r: &mut Reader<'_>, version: i16) -> Result<WriteTxnMarkersRequest, DecodeError> { <WriteTxnMarkersRequest>::decode(r, version) }
fn WriteTxnMarkersRequest_encode(this: &WriteTxnMarkersRequest, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <WriteTxnMarkersRequest>::encode(this, w, version) }
fn WriteTxnMarkersRequest_traits(a: Box<WriteTxnMarkersRequest>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + headwater_client::Request<Response = WriteTxnMarkersResponse> + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::write_txn_markers_response::WritableTxnMarkerPartitionResult
fn WritableTxnMarkerPartitionResult_members(a: &WritableTxnMarkerPartitionResult) { match a { WritableTxnMarkerPartitionResult { partition_index: b0, error_code: b1 } => { let _: *const i32 = b0; let _: *const i16 = b1; } } }
fn WritableTxnMarkerPartitionResult_traits(a: Box<WritableTxnMarkerPartitionResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::write_txn_markers_response::WritableTxnMarkerResult
fn WritableTxnMarkerResult_members(a: &WritableTxnMarkerResult) { match a { WritableTxnMarkerResult { producer_id: b0, topics: b1 } => { let _: *const i64 = b0; let _: *const Vec<WritableTxnMarkerTopicResult> = b1; } } }
fn WritableTxnMarkerResult_traits(a: Box<WritableTxnMarkerResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::write_txn_markers_response::WritableTxnMarkerTopicResult
fn WritableTxnMarkerTopicResult_members(a: &WritableTxnMarkerTopicResult) { match a { WritableTxnMarkerTopicResult { name: b0, partitions: b1 } => { let _: *const String = b0; let _: *const Vec<WritableTxnMarkerPartitionResult> = b1; } } }
fn WritableTxnMarkerTopicResult_traits(a: Box<WritableTxnMarkerTopicResult>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_client::messages::write_txn_markers_response::WriteTxnMarkersResponse
fn WriteTxnMarkersResponse_members(a: &WriteTxnMarkersResponse) { match a { WriteTxnMarkersResponse { markers: b0 } => { let _: *const Vec<WritableTxnMarkerResult> = b0; } } }
fn WriteTxnMarkersResponse_decode(r: &mut Reader<'_>, version: i16) -> Result<WriteTxnMarkersResponse, DecodeError> { <WriteTxnMarkersResponse>::decode(r, version) }
fn WriteTxnMarkersResponse_encode(this: &WriteTxnMarkersResponse, w: &mut Writer, version: i16) -> Result<(), EncodeError> { <WriteTxnMarkersResponse>::encode(this, w, version) }
fn WriteTxnMarkersResponse_traits(a: Box<WriteTxnMarkersResponse>) -> Box<impl ?Sized + Send + Sync + Unpin + headwater_protocol::Message + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_protocol::messages_4_4::streams_group_describe_response::TopologyDescription
fn TopologyDescription_members_2(a: &headwater_protocol::messages_4_4::streams_group_describe_response::TopologyDescription) { match a { headwater_protocol::messages_4_4::streams_group_describe_response::TopologyDescription { subtopologies: b0, global_stores: b1 } => { let _: *const Vec<headwater_protocol::messages_4_4::streams_group_describe_response::TopologyDescriptionSubtopology> = b0; let _: *const Vec<headwater_protocol::messages_4_4::streams_group_describe_response::TopologyDescriptionGlobalStore> = b1; } } }
fn TopologyDescription_traits_2(a: Box<headwater_protocol::messages_4_4::streams_group_describe_response::TopologyDescription>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_protocol::messages_4_4::streams_group_describe_response::TopologyDescriptionGlobalStore
fn TopologyDescriptionGlobalStore_members_2(a: &headwater_protocol::messages_4_4::streams_group_describe_response::TopologyDescriptionGlobalStore) { match a { headwater_protocol::messages_4_4::streams_group_describe_response::TopologyDescriptionGlobalStore { source: b0, processor: b1 } => { let _: *const headwater_protocol::messages_4_4::streams_group_describe_response::TopologyDescriptionNode = b0; let _: *const headwater_protocol::messages_4_4::streams_group_describe_response::TopologyDescriptionNode = b1; } } }
fn TopologyDescriptionGlobalStore_traits_2(a: Box<headwater_protocol::messages_4_4::streams_group_describe_response::TopologyDescriptionGlobalStore>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_protocol::messages_4_4::streams_group_describe_response::TopologyDescriptionNode
fn TopologyDescriptionNode_members_2(a: &headwater_protocol::messages_4_4::streams_group_describe_response::TopologyDescriptionNode) { match a { headwater_protocol::messages_4_4::streams_group_describe_response::TopologyDescriptionNode { name: b0, node_type: b1, source_topics: b2, sink_topic: b3, stores: b4, successors: b5 } => { let _: *const String = b0; let _: *const i8 = b1; let _: *const Vec<String> = b2; let _: *const Option<String> = b3; let _: *const Vec<String> = b4; let _: *const Vec<String> = b5; } } }
fn TopologyDescriptionNode_traits_2(a: Box<headwater_protocol::messages_4_4::streams_group_describe_response::TopologyDescriptionNode>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_protocol::messages_4_4::streams_group_describe_response::TopologyDescriptionSubtopology
fn TopologyDescriptionSubtopology_members_2(a: &headwater_protocol::messages_4_4::streams_group_describe_response::TopologyDescriptionSubtopology) { match a { headwater_protocol::messages_4_4::streams_group_describe_response::TopologyDescriptionSubtopology { subtopology_id: b0, nodes: b1 } => { let _: *const String = b0; let _: *const Vec<headwater_protocol::messages_4_4::streams_group_describe_response::TopologyDescriptionNode> = b1; } } }
fn TopologyDescriptionSubtopology_traits_2(a: Box<headwater_protocol::messages_4_4::streams_group_describe_response::TopologyDescriptionSubtopology>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq> { a }

// headwater_protocol::Reader
fn Reader_members<'a>(a: &Reader<'a>) { match a { Reader { .. } => {  } } }
fn Reader_new<'a>(bytes: &'a [u8]) -> Reader<'a> { <Reader<'a>>::new(bytes) }
fn Reader_with_budget<'a>(bytes: &'a [u8], budget: usize) -> Reader<'a> { <Reader<'a>>::with_budget(bytes, budget) }
fn Reader_records_in_place<'a>(this: Reader<'a>) -> Reader<'a> { <Reader<'a>>::records_in_place(this) }
fn Reader_error<'a>(this: &Reader<'a>) -> Option<DecodeError> { <Reader<'a>>::error(this) }
fn Reader_position<'a>(this: &Reader<'a>) -> usize { <Reader<'a>>::position(this) }
fn Reader_remaining<'a>(this: &Reader<'a>) -> usize { <Reader<'a>>::remaining(this) }
fn Reader_budget<'a>(this: &Reader<'a>) -> usize { <Reader<'a>>::budget(this) }
fn Reader_bool<'a>(this: &mut Reader<'a>) -> bool { <Reader<'a>>::bool(this) }
fn Reader_i8<'a>(this: &mut Reader<'a>) -> i8 { <Reader<'a>>::i8(this) }
fn Reader_i16<'a>(this: &mut Reader<'a>) -> i16 { <Reader<'a>>::i16(this) }
fn Reader_u16<'a>(this: &mut Reader<'a>) -> u16 { <Reader<'a>>::u16(this) }
fn Reader_i32<'a>(this: &mut Reader<'a>) -> i32 { <Reader<'a>>::i32(this) }
fn Reader_u32<'a>(this: &mut Reader<'a>) -> u32 { <Reader<'a>>::u32(this) }
fn Reader_i64<'a>(this: &mut Reader<'a>) -> i64 { <Reader<'a>>::i64(this) }
fn Reader_f64<'a>(this: &mut Reader<'a>) -> f64 { <Reader<'a>>::f64(this) }
fn Reader_uuid<'a>(this: &mut Reader<'a>) -> Uuid { <Reader<'a>>::uuid(this) }
fn Reader_unsigned_varint<'a>(this: &mut Reader<'a>) -> u32 { <Reader<'a>>::unsigned_varint(this) }
fn Reader_string<'a>(this: &mut Reader<'a>, compact: bool) -> String { <Reader<'a>>::string(this, compact) }
fn Reader_nullable_string<'a>(this: &mut Reader<'a>, compact: bool, nullable: bool) -> Option<String> { <Reader<'a>>::nullable_string(this, compact, nullable) }
fn Reader_bytes<'a>(this: &mut Reader<'a>, compact: bool) -> Vec<u8> { <Reader<'a>>::bytes(this, compact) }
fn Reader_nullable_bytes<'a>(this: &mut Reader<'a>, compact: bool, nullable: bool) -> Option<Vec<u8>> { <Reader<'a>>::nullable_bytes(this, compact, nullable) }
fn Reader_records<'a>(this: &mut Reader<'a>, compact: bool, nullable: bool) -> Records { <Reader<'a>>::records(this, compact, nullable) }
fn Reader_traits<'a>(a: Box<Reader<'a>>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug> { a }

// headwater_protocol::Records
fn Records_members(a: &Records) { match a { Records::Null => {  } Records::Bytes(b0) => { let _: *const Vec<u8> = b0; } Records::External { len: b0, token: b1 } => { let _: *const u32 = b0; let _: *const u64 = b1; } Records::InPlace { start: b0, len: b1 } => { let _: *const usize = b0; let _: *const usize = b1; } } }
const fn Records_is_null(this: &Records) -> bool { <Records>::is_null(this) }
const fn Records_len(this: &Records) -> usize { <Records>::len(this) }
const fn Records_is_empty(this: &Records) -> bool { <Records>::is_empty(this) }
const fn Records_range(this: &Records) -> Option<std::ops::Range<usize>> { <Records>::range(this) }
fn Records_bytes<'this>(this: &'this Records) -> Option<&'this [u8]> { <Records>::bytes(this) }
fn Records_traits(a: Box<Records>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq + Eq + From<Vec<u8>>> { a }

// headwater_protocol::Gap
fn Gap_members(a: &headwater_protocol::Gap) { match a { headwater_protocol::Gap { at: b0, len: b1, token: b2 } => { let _: *const usize = b0; let _: *const u32 = b1; let _: *const u64 = b2; } } }
fn Gap_traits(a: Box<headwater_protocol::Gap>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_protocol::Writer
fn Writer_members(a: &Writer) { match a { Writer { .. } => {  } } }
fn Writer_new() -> Writer { <Writer>::new() }
fn Writer_with_capacity(bytes: usize) -> Writer { <Writer>::with_capacity(bytes) }
fn Writer_append_to(bytes: Vec<u8>) -> Writer { <Writer>::append_to(bytes) }
fn Writer_error(this: &Writer) -> Option<EncodeError> { <Writer>::error(this) }
fn Writer_len(this: &Writer) -> usize { <Writer>::len(this) }
fn Writer_is_empty(this: &Writer) -> bool { <Writer>::is_empty(this) }
fn Writer_as_slice<'this>(this: &'this Writer) -> (&'this [u8],) { let returned = (<Writer>::as_slice(this),); returned }
fn Writer_gaps<'this>(this: &'this Writer) -> (&'this [headwater_protocol::Gap],) { let returned = (<Writer>::gaps(this),); returned }
fn Writer_throttle_time_at(this: &Writer) -> Option<usize> { <Writer>::throttle_time_at(this) }
fn Writer_external_len(this: &Writer) -> u64 { <Writer>::external_len(this) }
fn Writer_into_bytes(this: Writer) -> Vec<u8> { <Writer>::into_bytes(this) }
fn Writer_into_parts(this: Writer) -> (Vec<u8>, Vec<headwater_protocol::Gap>) { <Writer>::into_parts(this) }
fn Writer_begin_frame(this: &mut Writer) -> usize { <Writer>::begin_frame(this) }
fn Writer_end_frame(this: &mut Writer, at: usize) { <Writer>::end_frame(this, at) }
fn Writer_raw(this: &mut Writer, bytes: &[u8]) { <Writer>::raw(this, bytes) }
fn Writer_external(this: &mut Writer, len: u32, token: u64) { <Writer>::external(this, len, token) }
fn Writer_bool(this: &mut Writer, value: bool) { <Writer>::bool(this, value) }
fn Writer_i8(this: &mut Writer, value: i8) { <Writer>::i8(this, value) }
fn Writer_i16(this: &mut Writer, value: i16) { <Writer>::i16(this, value) }
fn Writer_u16(this: &mut Writer, value: u16) { <Writer>::u16(this, value) }
fn Writer_i32(this: &mut Writer, value: i32) { <Writer>::i32(this, value) }
fn Writer_u32(this: &mut Writer, value: u32) { <Writer>::u32(this, value) }
fn Writer_i64(this: &mut Writer, value: i64) { <Writer>::i64(this, value) }
fn Writer_f64(this: &mut Writer, value: f64) { <Writer>::f64(this, value) }
fn Writer_uuid(this: &mut Writer, value: Uuid) { <Writer>::uuid(this, value) }
fn Writer_unsigned_varint(this: &mut Writer, value: u32) { <Writer>::unsigned_varint(this, value) }
fn Writer_string(this: &mut Writer, compact: bool, text: &str) { <Writer>::string(this, compact, text) }
fn Writer_nullable_string(this: &mut Writer, compact: bool, nullable: bool, text: Option<&str>) { <Writer>::nullable_string(this, compact, nullable, text) }
fn Writer_bytes(this: &mut Writer, compact: bool, bytes: &[u8]) { <Writer>::bytes(this, compact, bytes) }
fn Writer_nullable_bytes(this: &mut Writer, compact: bool, nullable: bool, bytes: Option<&[u8]>) { <Writer>::nullable_bytes(this, compact, nullable, bytes) }
fn Writer_records(this: &mut Writer, compact: bool, nullable: bool, records: &Records) { <Writer>::records(this, compact, nullable, records) }
fn Writer_traits(a: Box<Writer>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Default> { a }
