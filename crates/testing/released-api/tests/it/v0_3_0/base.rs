//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_client::admin::Principal
fn Principal_members(a: &Principal) { match a { Principal { kind: b0, name: b1 } => { let _: *const std::borrow::Cow<'static, str> = b0; let _: *const std::borrow::Cow<'static, str> = b1; } } }
const fn Principal_anonymous() -> Principal { <Principal>::anonymous() }
fn Principal_user(name: String) -> Principal { <Principal>::user(name) }
fn Principal_parse(text: &str) -> Option<Principal> { <Principal>::parse(text) }
fn Principal_traits(a: Box<Principal>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord + Default + std::fmt::Display> { a }

// headwater_client::admin::AccessControlEntry
fn AccessControlEntry_members(a: &AccessControlEntry) { match a { AccessControlEntry { principal: b0, host: b1, operation: b2, permission_type: b3 } => { let _: *const String = b0; let _: *const String = b1; let _: *const AclOperation = b2; let _: *const AclPermissionType = b3; } } }
fn AccessControlEntry_traits(a: Box<AccessControlEntry>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord + std::fmt::Display> { a }

// headwater_client::admin::AclBinding
fn AclBinding_members(a: &AclBinding) { match a { AclBinding { pattern: b0, entry: b1 } => { let _: *const ResourcePattern = b0; let _: *const AccessControlEntry = b1; } } }
fn AclBinding_traits(a: Box<AclBinding>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord + std::fmt::Display> { a }

// headwater_client::admin::AclBindingFilter
fn AclBindingFilter_members(a: &AclBindingFilter) { match a { AclBindingFilter { resource_type: b0, name: b1, pattern_type: b2, principal: b3, host: b4, operation: b5, permission_type: b6 } => { let _: *const AclResourceType = b0; let _: *const Option<String> = b1; let _: *const PatternType = b2; let _: *const Option<String> = b3; let _: *const Option<String> = b4; let _: *const AclOperation = b5; let _: *const AclPermissionType = b6; } } }
fn AclBindingFilter_matches(this: &AclBindingFilter, acl: &AclBinding) -> bool { <AclBindingFilter>::matches(this, acl) }
fn AclBindingFilter_traits(a: Box<AclBindingFilter>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::admin::ResourcePattern
fn ResourcePattern_members(a: &ResourcePattern) { match a { ResourcePattern { resource_type: b0, name: b1, pattern_type: b2 } => { let _: *const AclResourceType = b0; let _: *const String = b1; let _: *const PatternType = b2; } } }
fn ResourcePattern_traits(a: Box<ResourcePattern>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord + std::fmt::Display> { a }

// headwater_client::admin::AclOperation
fn AclOperation_members(a: &AclOperation) { match a { AclOperation::Unknown => {  } AclOperation::Any => {  } AclOperation::All => {  } AclOperation::Read => {  } AclOperation::Write => {  } AclOperation::Create => {  } AclOperation::Delete => {  } AclOperation::Alter => {  } AclOperation::Describe => {  } AclOperation::ClusterAction => {  } AclOperation::DescribeConfigs => {  } AclOperation::AlterConfigs => {  } AclOperation::IdempotentWrite => {  } AclOperation::CreateTokens => {  } AclOperation::DescribeTokens => {  } AclOperation::TwoPhaseCommit => {  } } }
fn AclOperation_ALL() -> &'static [AclOperation] { <AclOperation>::ALL }
const fn AclOperation_of(code: i8) -> AclOperation { <AclOperation>::of(code) }
const fn AclOperation_code(this: AclOperation) -> i8 { <AclOperation>::code(this) }
const fn AclOperation_name(this: AclOperation) -> (&'static str,) { let returned = (<AclOperation>::name(this),); returned }
fn AclOperation_pascal_case_name(this: AclOperation) -> String { <AclOperation>::pascal_case_name(this) }
fn AclOperation_traits(a: Box<AclOperation>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord + std::fmt::Display> { a }

// headwater_client::admin::AclPermissionType
fn AclPermissionType_members(a: &AclPermissionType) { match a { AclPermissionType::Unknown => {  } AclPermissionType::Any => {  } AclPermissionType::Deny => {  } AclPermissionType::Allow => {  } } }
fn AclPermissionType_ALL() -> &'static [AclPermissionType] { <AclPermissionType>::ALL }
const fn AclPermissionType_of(code: i8) -> AclPermissionType { <AclPermissionType>::of(code) }
const fn AclPermissionType_code(this: AclPermissionType) -> i8 { <AclPermissionType>::code(this) }
const fn AclPermissionType_name(this: AclPermissionType) -> (&'static str,) { let returned = (<AclPermissionType>::name(this),); returned }
fn AclPermissionType_pascal_case_name(this: AclPermissionType) -> String { <AclPermissionType>::pascal_case_name(this) }
fn AclPermissionType_traits(a: Box<AclPermissionType>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord + std::fmt::Display> { a }

// headwater_client::admin::AclResourceType
fn AclResourceType_members(a: &AclResourceType) { match a { AclResourceType::Unknown => {  } AclResourceType::Any => {  } AclResourceType::Topic => {  } AclResourceType::Group => {  } AclResourceType::Cluster => {  } AclResourceType::TransactionalId => {  } AclResourceType::DelegationToken => {  } AclResourceType::User => {  } } }
fn AclResourceType_ALL() -> &'static [AclResourceType] { <AclResourceType>::ALL }
const fn AclResourceType_of(code: i8) -> AclResourceType { <AclResourceType>::of(code) }
const fn AclResourceType_code(this: AclResourceType) -> i8 { <AclResourceType>::code(this) }
const fn AclResourceType_name(this: AclResourceType) -> (&'static str,) { let returned = (<AclResourceType>::name(this),); returned }
fn AclResourceType_pascal_case_name(this: AclResourceType) -> String { <AclResourceType>::pascal_case_name(this) }
fn AclResourceType_traits(a: Box<AclResourceType>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord + std::fmt::Display> { a }

// headwater_client::admin::PatternType
fn PatternType_members(a: &PatternType) { match a { PatternType::Unknown => {  } PatternType::Any => {  } PatternType::Match => {  } PatternType::Literal => {  } PatternType::Prefixed => {  } } }
fn PatternType_ALL() -> &'static [PatternType] { <PatternType>::ALL }
const fn PatternType_of(code: i8) -> PatternType { <PatternType>::of(code) }
const fn PatternType_code(this: PatternType) -> i8 { <PatternType>::code(this) }
const fn PatternType_name(this: PatternType) -> (&'static str,) { let returned = (<PatternType>::name(this),); returned }
fn PatternType_pascal_case_name(this: PatternType) -> String { <PatternType>::pascal_case_name(this) }
fn PatternType_traits(a: Box<PatternType>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord + std::fmt::Display> { a }

// headwater_base::backoff::Backoff
fn Backoff_members(a: &headwater_base::backoff::Backoff) { match a { headwater_base::backoff::Backoff { .. } => {  } } }
fn Backoff_new(first_ms: u64, most_ms: u64) -> headwater_base::backoff::Backoff { <headwater_base::backoff::Backoff>::new(first_ms, most_ms) }
fn Backoff_with_patience(this: headwater_base::backoff::Backoff, patience_ms: u64) -> headwater_base::backoff::Backoff { <headwater_base::backoff::Backoff>::with_patience(this, patience_ms) }
fn Backoff_patience_ms(this: &headwater_base::backoff::Backoff) -> u64 { <headwater_base::backoff::Backoff>::patience_ms(this) }
fn Backoff_after(this: &headwater_base::backoff::Backoff, failures: u32, random: u64) -> u64 { <headwater_base::backoff::Backoff>::after(this, failures, random) }
fn Backoff_without_jitter(this: &headwater_base::backoff::Backoff, failures: u32) -> u64 { <headwater_base::backoff::Backoff>::without_jitter(this, failures) }
fn Backoff_traits(a: Box<headwater_base::backoff::Backoff>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_base::config::host_port::HostPort
fn HostPort_members(a: &HostPort) { match a { HostPort { host: b0, port: b1 } => { let _: *const String = b0; let _: *const u16 = b1; } } }
fn HostPort_traits(a: Box<HostPort>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + std::fmt::Display> { a }

// headwater_client::config::SaslMechanism
fn SaslMechanism_members(a: &SaslMechanism) { match a { SaslMechanism::Plain => {  } SaslMechanism::ScramSha256 => {  } SaslMechanism::ScramSha512 => {  } SaslMechanism::OAuthBearer => {  } } }
fn SaslMechanism_name(this: SaslMechanism) -> (&'static str,) { let returned = (<SaslMechanism>::name(this),); returned }
fn SaslMechanism_of(name: &str) -> Option<SaslMechanism> { <SaslMechanism>::of(name) }
fn SaslMechanism_scram_type(this: SaslMechanism) -> Option<i8> { <SaslMechanism>::scram_type(this) }
fn SaslMechanism_of_scram_type(number: i8) -> Option<SaslMechanism> { <SaslMechanism>::of_scram_type(number) }
fn SaslMechanism_login_module(this: SaslMechanism) -> (&'static str,) { let returned = (<SaslMechanism>::login_module(this),); returned }
fn SaslMechanism_traits(a: Box<SaslMechanism>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord> { a }

// headwater_base::config::stores::Store
fn Store_members(a: &headwater_base::config::stores::Store) { match a { headwater_base::config::stores::Store::PemFile { path: b0, key_password: b1 } => { let _: *const String = b0; let _: *const Option<String> = b1; } headwater_base::config::stores::Store::PemTexts { certificates: b0, key: b1, key_password: b2 } => { let _: *const String = b0; let _: *const String = b1; let _: *const Option<String> = b2; } headwater_base::config::stores::Store::Java { path: b0, password: b1, key_password: b2 } => { let _: *const String = b0; let _: *const Option<String> = b1; let _: *const Option<String> = b2; } } }
fn Store_path<'this>(this: &'this headwater_base::config::stores::Store) -> Option<&'this str> { <headwater_base::config::stores::Store>::path(this) }
fn Store_traits(a: Box<headwater_base::config::stores::Store>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + PartialEq + Eq + std::fmt::Display + std::fmt::Debug> { a }

// headwater_base::config::AcksAll
fn AcksAll_members(a: &AcksAll) { match a { AcksAll::Disk => {  } AcksAll::Memory => {  } } }
fn AcksAll_traits(a: Box<AcksAll>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_base::config::CompressionType
fn CompressionType_members(a: &CompressionType) { match a { CompressionType::Producer => {  } CompressionType::Uncompressed => {  } CompressionType::Gzip(b0) => { let _: *const i32 = b0; } CompressionType::Snappy => {  } CompressionType::Lz4(b0) => { let _: *const i32 = b0; } CompressionType::Zstd(b0) => { let _: *const i32 = b0; } } }
fn CompressionType_traits(a: Box<CompressionType>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_serdes::SubjectNameStrategy
fn SubjectNameStrategy_members(a: &SubjectNameStrategy) { match a { SubjectNameStrategy::Topic => {  } SubjectNameStrategy::Record => {  } SubjectNameStrategy::TopicRecord => {  } } }
fn SubjectNameStrategy_subject(this: SubjectNameStrategy, topic: &str, is_key: bool, record_name: Option<&str>) -> Option<String> { <SubjectNameStrategy>::subject(this, topic, is_key, record_name) }
fn SubjectNameStrategy_traits(a: Box<SubjectNameStrategy>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_base::config::ThrottledReplicas
fn ThrottledReplicas_members(a: &ThrottledReplicas) { match a { ThrottledReplicas { .. } => {  } } }
fn ThrottledReplicas_has(this: &ThrottledReplicas, partition: PartitionIndex, broker: NodeId) -> bool { <ThrottledReplicas>::has(this, partition, broker) }
fn ThrottledReplicas_traits(a: Box<ThrottledReplicas>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_base::config::TimestampType
fn TimestampType_members(a: &TimestampType) { match a { TimestampType::CreateTime => {  } TimestampType::LogAppendTime => {  } } }
fn TimestampType_traits(a: Box<TimestampType>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_base::config::TopicConfigValues
fn TopicConfigValues_members(a: &TopicConfigValues) { match a { TopicConfigValues { cleanup_compact: b0, cleanup_delete: b1, compression_type: b2, delete_retention_ms: b3, file_delete_delay_ms: b4, flush_messages: b5, flush_ms: b6, follower_throttled_replicas: b7, headwater_acks_all: b8, headwater_copy: b9, headwater_schema_validation: b10, index_interval_bytes: b11, leader_throttled_replicas: b12, max_compaction_lag_ms: b13, max_message_bytes: b14, message_timestamp_after_max_ms: b15, message_timestamp_before_max_ms: b16, message_timestamp_type: b17, min_cleanable_dirty_ratio: b18, min_compaction_lag_ms: b19, min_insync_replicas: b20, preallocate: b21, retention_bytes: b22, retention_ms: b23, segment_bytes: b24, segment_index_bytes: b25, segment_jitter_ms: b26, segment_ms: b27, unclean_leader_election_enable: b28 } => { let _: *const bool = b0; let _: *const bool = b1; let _: *const CompressionType = b2; let _: *const i64 = b3; let _: *const i64 = b4; let _: *const i64 = b5; let _: *const i64 = b6; let _: *const ThrottledReplicas = b7; let _: *const AcksAll = b8; let _: *const bool = b9; let _: *const Option<SubjectNameStrategy> = b10; let _: *const i32 = b11; let _: *const ThrottledReplicas = b12; let _: *const i64 = b13; let _: *const i32 = b14; let _: *const i64 = b15; let _: *const i64 = b16; let _: *const TimestampType = b17; let _: *const f64 = b18; let _: *const i64 = b19; let _: *const i32 = b20; let _: *const bool = b21; let _: *const i64 = b22; let _: *const i64 = b23; let _: *const i32 = b24; let _: *const i32 = b25; let _: *const i64 = b26; let _: *const i64 = b27; let _: *const bool = b28; } } }
fn TopicConfigValues_of(overrides: &std::collections::BTreeMap<String, String>, node: &dyn Fn(&str) -> headwater_base::config::Value) -> TopicConfigValues { <TopicConfigValues>::of(overrides, node) }
fn TopicConfigValues_traits(a: Box<TopicConfigValues>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq> { a }

// headwater_base::config::ConfigError
fn ConfigError_members(a: &ConfigError) { match a { ConfigError(b0) => { let _: *const String = b0; } } }
fn ConfigError_traits(a: Box<ConfigError>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + std::error::Error + std::fmt::Display> { a }

// headwater_base::config::Value
fn Value_members(a: &headwater_base::config::Value) { match a { headwater_base::config::Value::Null => {  } headwater_base::config::Value::Boolean(b0) => { let _: *const bool = b0; } headwater_base::config::Value::Integer(b0) => { let _: *const i64 = b0; } headwater_base::config::Value::Double(b0) => { let _: *const f64 = b0; } headwater_base::config::Value::Text(b0) => { let _: *const String = b0; } headwater_base::config::Value::List(b0) => { let _: *const Vec<String> = b0; } } }
fn Value_traits(a: Box<headwater_base::config::Value>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + std::fmt::Display> { a }

// headwater_client::ErrorCode
fn ErrorCode_members(a: &ErrorCode) { match a { ErrorCode::UnknownServerError => {  } ErrorCode::None => {  } ErrorCode::OffsetOutOfRange => {  } ErrorCode::CorruptMessage => {  } ErrorCode::UnknownTopicOrPartition => {  } ErrorCode::InvalidFetchSize => {  } ErrorCode::LeaderNotAvailable => {  } ErrorCode::NotLeaderOrFollower => {  } ErrorCode::RequestTimedOut => {  } ErrorCode::BrokerNotAvailable => {  } ErrorCode::ReplicaNotAvailable => {  } ErrorCode::MessageTooLarge => {  } ErrorCode::StaleControllerEpoch => {  } ErrorCode::OffsetMetadataTooLarge => {  } ErrorCode::NetworkException => {  } ErrorCode::CoordinatorLoadInProgress => {  } ErrorCode::CoordinatorNotAvailable => {  } ErrorCode::NotCoordinator => {  } ErrorCode::InvalidTopicException => {  } ErrorCode::RecordListTooLarge => {  } ErrorCode::NotEnoughReplicas => {  } ErrorCode::NotEnoughReplicasAfterAppend => {  } ErrorCode::InvalidRequiredAcks => {  } ErrorCode::IllegalGeneration => {  } ErrorCode::InconsistentGroupProtocol => {  } ErrorCode::InvalidGroupId => {  } ErrorCode::UnknownMemberId => {  } ErrorCode::InvalidSessionTimeout => {  } ErrorCode::RebalanceInProgress => {  } ErrorCode::InvalidCommitOffsetSize => {  } ErrorCode::TopicAuthorizationFailed => {  } ErrorCode::GroupAuthorizationFailed => {  } ErrorCode::ClusterAuthorizationFailed => {  } ErrorCode::InvalidTimestamp => {  } ErrorCode::UnsupportedSaslMechanism => {  } ErrorCode::IllegalSaslState => {  } ErrorCode::UnsupportedVersion => {  } ErrorCode::TopicAlreadyExists => {  } ErrorCode::InvalidPartitions => {  } ErrorCode::InvalidReplicationFactor => {  } ErrorCode::InvalidReplicaAssignment => {  } ErrorCode::InvalidConfig => {  } ErrorCode::NotController => {  } ErrorCode::InvalidRequest => {  } ErrorCode::UnsupportedForMessageFormat => {  } ErrorCode::PolicyViolation => {  } ErrorCode::OutOfOrderSequenceNumber => {  } ErrorCode::DuplicateSequenceNumber => {  } ErrorCode::InvalidProducerEpoch => {  } ErrorCode::InvalidTxnState => {  } ErrorCode::InvalidProducerIdMapping => {  } ErrorCode::InvalidTransactionTimeout => {  } ErrorCode::ConcurrentTransactions => {  } ErrorCode::TransactionCoordinatorFenced => {  } ErrorCode::TransactionalIdAuthorizationFailed => {  } ErrorCode::SecurityDisabled => {  } ErrorCode::OperationNotAttempted => {  } ErrorCode::KafkaStorageError => {  } ErrorCode::LogDirNotFound => {  } ErrorCode::SaslAuthenticationFailed => {  } ErrorCode::UnknownProducerId => {  } ErrorCode::ReassignmentInProgress => {  } ErrorCode::DelegationTokenAuthDisabled => {  } ErrorCode::DelegationTokenNotFound => {  } ErrorCode::DelegationTokenOwnerMismatch => {  } ErrorCode::DelegationTokenRequestNotAllowed => {  } ErrorCode::DelegationTokenAuthorizationFailed => {  } ErrorCode::DelegationTokenExpired => {  } ErrorCode::InvalidPrincipalType => {  } ErrorCode::NonEmptyGroup => {  } ErrorCode::GroupIdNotFound => {  } ErrorCode::FetchSessionIdNotFound => {  } ErrorCode::InvalidFetchSessionEpoch => {  } ErrorCode::ListenerNotFound => {  } ErrorCode::TopicDeletionDisabled => {  } ErrorCode::FencedLeaderEpoch => {  } ErrorCode::UnknownLeaderEpoch => {  } ErrorCode::UnsupportedCompressionType => {  } ErrorCode::StaleBrokerEpoch => {  } ErrorCode::OffsetNotAvailable => {  } ErrorCode::MemberIdRequired => {  } ErrorCode::PreferredLeaderNotAvailable => {  } ErrorCode::GroupMaxSizeReached => {  } ErrorCode::FencedInstanceId => {  } ErrorCode::EligibleLeadersNotAvailable => {  } ErrorCode::ElectionNotNeeded => {  } ErrorCode::NoReassignmentInProgress => {  } ErrorCode::GroupSubscribedToTopic => {  } ErrorCode::InvalidRecord => {  } ErrorCode::UnstableOffsetCommit => {  } ErrorCode::ThrottlingQuotaExceeded => {  } ErrorCode::ProducerFenced => {  } ErrorCode::ResourceNotFound => {  } ErrorCode::DuplicateResource => {  } ErrorCode::UnacceptableCredential => {  } ErrorCode::InconsistentVoterSet => {  } ErrorCode::InvalidUpdateVersion => {  } ErrorCode::FeatureUpdateFailed => {  } ErrorCode::PrincipalDeserializationFailure => {  } ErrorCode::SnapshotNotFound => {  } ErrorCode::PositionOutOfRange => {  } ErrorCode::UnknownTopicId => {  } ErrorCode::DuplicateBrokerRegistration => {  } ErrorCode::BrokerIdNotRegistered => {  } ErrorCode::InconsistentTopicId => {  } ErrorCode::InconsistentClusterId => {  } ErrorCode::TransactionalIdNotFound => {  } ErrorCode::FetchSessionTopicIdError => {  } ErrorCode::IneligibleReplica => {  } ErrorCode::NewLeaderElected => {  } ErrorCode::OffsetMovedToTieredStorage => {  } ErrorCode::FencedMemberEpoch => {  } ErrorCode::UnreleasedInstanceId => {  } ErrorCode::UnsupportedAssignor => {  } ErrorCode::StaleMemberEpoch => {  } ErrorCode::MismatchedEndpointType => {  } ErrorCode::UnsupportedEndpointType => {  } ErrorCode::UnknownControllerId => {  } ErrorCode::UnknownSubscriptionId => {  } ErrorCode::TelemetryTooLarge => {  } ErrorCode::InvalidRegistration => {  } ErrorCode::TransactionAbortable => {  } ErrorCode::InvalidRecordState => {  } ErrorCode::ShareSessionNotFound => {  } ErrorCode::InvalidShareSessionEpoch => {  } ErrorCode::FencedStateEpoch => {  } ErrorCode::InvalidVoterKey => {  } ErrorCode::DuplicateVoter => {  } ErrorCode::VoterNotFound => {  } ErrorCode::InvalidRegularExpression => {  } ErrorCode::RebootstrapRequired => {  } ErrorCode::StreamsInvalidTopology => {  } ErrorCode::StreamsInvalidTopologyEpoch => {  } ErrorCode::StreamsTopologyFenced => {  } ErrorCode::ShareSessionLimitReached => {  } ErrorCode::GroupDeletionFailed => {  } ErrorCode::StreamsTopologyDescriptionUpdateFailed => {  } ErrorCode::ControllerIdNotRegistered => {  } } }
const fn ErrorCode_code(this: ErrorCode) -> i16 { <ErrorCode>::code(this) }
const fn ErrorCode_is_error(this: ErrorCode) -> bool { <ErrorCode>::is_error(this) }
fn ErrorCode_ALL() -> &'static [ErrorCode] { <ErrorCode>::ALL }
const fn ErrorCode_from_code(code: i16) -> ErrorCode { <ErrorCode>::from_code(code) }
const fn ErrorCode_name(this: ErrorCode) -> (&'static str,) { let returned = (<ErrorCode>::name(this),); returned }
const fn ErrorCode_message(this: ErrorCode) -> (&'static str,) { let returned = (<ErrorCode>::message(this),); returned }
const fn ErrorCode_is_retriable(this: ErrorCode) -> bool { <ErrorCode>::is_retriable(this) }
fn ErrorCode_traits(a: Box<ErrorCode>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Display + Clone + Copy + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord + std::hash::Hash> { a }

// headwater_base::NodeId
fn NodeId_members(a: &NodeId) { match a { NodeId(b0) => { let _: *const i32 = b0; } } }
fn NodeId_NONE() -> NodeId { <NodeId>::NONE }
fn NodeId_traits(a: Box<NodeId>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + PartialEq + Eq + PartialOrd + Ord + std::hash::Hash + std::fmt::Display + From<i32>> { a }

// headwater_client::PartitionIndex
fn PartitionIndex_members(a: &PartitionIndex) { match a { PartitionIndex(b0) => { let _: *const i32 = b0; } } }
fn PartitionIndex_traits(a: Box<PartitionIndex>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + PartialEq + Eq + PartialOrd + Ord + std::hash::Hash + std::fmt::Display + From<i32>> { a }

// headwater_client::TopicPartition
fn TopicPartition_members(a: &headwater_client::TopicPartition) { match a { headwater_client::TopicPartition { topic: b0, partition: b1 } => { let _: *const String = b0; let _: *const PartitionIndex = b1; } } }
fn TopicPartition_traits(a: Box<headwater_client::TopicPartition>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord + std::hash::Hash + std::fmt::Display> { a }

// headwater_base::uuid::ParseUuidError
fn ParseUuidError_members(a: &ParseUuidError) { match a { ParseUuidError(b0) => { let _: *const String = b0; } } }
fn ParseUuidError_traits(a: Box<ParseUuidError>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + std::error::Error + std::fmt::Display> { a }

// headwater_client::Uuid
fn Uuid_members(a: &Uuid) { match a { Uuid(b0) => { let _: *const u128 = b0; } } }
fn Uuid_ZERO() -> Uuid { <Uuid>::ZERO }
fn Uuid_ONE() -> Uuid { <Uuid>::ONE }
fn Uuid_METADATA_TOPIC() -> Uuid { <Uuid>::METADATA_TOPIC }
const fn Uuid_to_bytes(this: Uuid) -> [u8; 16] { <Uuid>::to_bytes(this) }
const fn Uuid_from_bytes(bytes: [u8; 16]) -> Uuid { <Uuid>::from_bytes(bytes) }
const fn Uuid_from_random(high: u64, low: u64) -> Uuid { <Uuid>::from_random(high, low) }
const fn Uuid_is_zero(this: Uuid) -> bool { <Uuid>::is_zero(this) }
fn Uuid_traits(a: Box<Uuid>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + Default + PartialEq + Eq + PartialOrd + Ord + std::hash::Hash + std::fmt::Display + std::fmt::Debug + std::str::FromStr<Err = ParseUuidError>> { a }
