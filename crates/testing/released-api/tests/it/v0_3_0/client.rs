//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_client::Admin
fn Admin_members(a: &Admin) { match a { Admin { .. } => {  } } }
fn Admin_describe_acls(this: &Admin, filter: &AclBindingFilter) -> impl Future<Output = headwater_client::Result<Vec<AclBinding>>> { <Admin>::describe_acls(this, filter) }
fn Admin_create_acls(this: &Admin, acls: Vec<AclBinding>) -> impl Future<Output = headwater_client::Result<Each<AclBinding, ()>>> { <Admin>::create_acls(this, acls) }
fn Admin_delete_acls(this: &Admin, filters: Vec<AclBindingFilter>) -> impl Future<Output = headwater_client::Result<Each<AclBindingFilter, Each<AclBinding, ()>>>> { <Admin>::delete_acls(this, filters) }
fn Admin_describe_cluster(this: &Admin, include_fenced_brokers: bool) -> impl Future<Output = headwater_client::Result<DescribeClusterResponse>> { <Admin>::describe_cluster(this, include_fenced_brokers) }
fn Admin_api_versions(this: &Admin, target: &Target) -> impl Future<Output = headwater_client::Result<ApiVersionsResponse>> { <Admin>::api_versions(this, target) }
fn Admin_update_features(this: &Admin, updates: Vec<FeatureUpdate>, validate_only: bool) -> impl Future<Output = headwater_client::Result<Each<String, ()>>> { <Admin>::update_features(this, updates, validate_only) }
fn Admin_describe_quorum(this: &Admin) -> impl Future<Output = headwater_client::Result<(headwater_client::messages::describe_quorum_response::PartitionData, DescribeQuorumResponse)>> { <Admin>::describe_quorum(this) }
fn Admin_add_raft_voter(this: &Admin, cluster_id: Option<String>, voter_id: i32, voter_directory_id: Uuid, listeners: Vec<(String, String, u16)>) -> impl Future<Output = headwater_client::Result<()>> { <Admin>::add_raft_voter(this, cluster_id, voter_id, voter_directory_id, listeners) }
fn Admin_remove_raft_voter(this: &Admin, cluster_id: Option<String>, voter_id: i32, voter_directory_id: Uuid) -> impl Future<Output = headwater_client::Result<()>> { <Admin>::remove_raft_voter(this, cluster_id, voter_id, voter_directory_id) }
fn Admin_unregister_broker(this: &Admin, broker_id: i32) -> impl Future<Output = headwater_client::Result<()>> { <Admin>::unregister_broker(this, broker_id) }
fn Admin_unregister_controller(this: &Admin, controller_id: i32) -> impl Future<Output = headwater_client::Result<()>> { <Admin>::unregister_controller(this, controller_id) }
fn Admin_describe_log_dirs(this: &Admin, brokers: &[i32], partitions: Option<&[headwater_client::TopicPartition]>) -> impl Future<Output = Each<i32, Vec<DescribeLogDirsResult>>> { <Admin>::describe_log_dirs(this, brokers, partitions) }
fn Admin_alter_replica_log_dirs(this: &Admin, moves: Vec<(headwater_client::TopicPartition, i32, String)>) -> impl Future<Output = Each<(headwater_client::TopicPartition, i32), ()>> { <Admin>::alter_replica_log_dirs(this, moves) }
fn Admin_describe_configs(this: &Admin, resources: Vec<(headwater_client::admin::ConfigResource, Option<Vec<String>>)>, include_synonyms: bool, include_documentation: bool) -> impl Future<Output = Each<headwater_client::admin::ConfigResource, Vec<DescribeConfigsResourceResult>>> { <Admin>::describe_configs(this, resources, include_synonyms, include_documentation) }
fn Admin_incremental_alter_configs(this: &Admin, changes: Vec<(headwater_client::admin::ConfigResource, Vec<AlterConfig>)>, validate_only: bool) -> impl Future<Output = Each<headwater_client::admin::ConfigResource, ()>> { <Admin>::incremental_alter_configs(this, changes, validate_only) }
fn Admin_alter_configs(this: &Admin, configs: Vec<(headwater_client::admin::ConfigResource, ConfigEntries)>, validate_only: bool) -> impl Future<Output = Each<headwater_client::admin::ConfigResource, ()>> { <Admin>::alter_configs(this, configs, validate_only) }
fn Admin_list_config_resources(this: &Admin, kinds: &[ResourceType]) -> impl Future<Output = headwater_client::Result<Vec<(i8, String)>>> { <Admin>::list_config_resources(this, kinds) }
fn Admin_create_delegation_token(this: &Admin, owner: Option<&Principal>, renewers: Vec<Principal>, max_lifetime_ms: i64) -> impl Future<Output = headwater_client::Result<DelegationToken>> { <Admin>::create_delegation_token(this, owner, renewers, max_lifetime_ms) }
fn Admin_renew_delegation_token(this: &Admin, hmac: Vec<u8>, renew_period_ms: i64) -> impl Future<Output = headwater_client::Result<i64>> { <Admin>::renew_delegation_token(this, hmac, renew_period_ms) }
fn Admin_expire_delegation_token(this: &Admin, hmac: Vec<u8>, expiry_time_period_ms: i64) -> impl Future<Output = headwater_client::Result<i64>> { <Admin>::expire_delegation_token(this, hmac, expiry_time_period_ms) }
fn Admin_describe_delegation_tokens(this: &Admin, owners: &[Principal]) -> impl Future<Output = headwater_client::Result<Vec<DelegationToken>>> { <Admin>::describe_delegation_tokens(this, owners) }
fn Admin_describe_topics(this: &Admin, names: &[String]) -> impl Future<Output = headwater_client::Result<Each<String, TopicDescription>>> { <Admin>::describe_topics(this, names) }
fn Admin_list_group_offsets(this: &Admin, group: &str, partitions: Option<&[headwater_client::TopicPartition]>, require_stable: bool) -> impl Future<Output = headwater_client::Result<Each<headwater_client::TopicPartition, Option<CommittedOffset>>>> { <Admin>::list_group_offsets(this, group, partitions, require_stable) }
fn Admin_alter_group_offsets(this: &Admin, group: &str, offsets: Vec<(headwater_client::TopicPartition, CommittedOffset)>) -> impl Future<Output = headwater_client::Result<Each<headwater_client::TopicPartition, ()>>> { <Admin>::alter_group_offsets(this, group, offsets) }
fn Admin_commit_member_offsets(this: &Admin, group: &str, member_id: &str, member_epoch: i32, offsets: Vec<(headwater_client::TopicPartition, CommittedOffset)>) -> impl Future<Output = headwater_client::Result<Each<headwater_client::TopicPartition, ()>>> { <Admin>::commit_member_offsets(this, group, member_id, member_epoch, offsets) }
fn Admin_delete_group_offsets(this: &Admin, group: &str, partitions: &[headwater_client::TopicPartition]) -> impl Future<Output = headwater_client::Result<Each<headwater_client::TopicPartition, ()>>> { <Admin>::delete_group_offsets(this, group, partitions) }
fn Admin_list_groups(this: &Admin, states: &[String], types: &[String]) -> impl Future<Output = headwater_client::Result<Vec<ListedGroup>>> { <Admin>::list_groups(this, states, types) }
fn Admin_list_groups_of(this: &Admin, broker: i32, states: &[String], types: &[String]) -> impl Future<Output = headwater_client::Result<Vec<ListedGroup>>> { <Admin>::list_groups_of(this, broker, states, types) }
fn Admin_describe_classic_groups(this: &Admin, groups: &[String]) -> impl Future<Output = Each<String, headwater_client::messages::describe_groups_response::DescribedGroup>> { <Admin>::describe_classic_groups(this, groups) }
fn Admin_describe_consumer_groups(this: &Admin, groups: &[String]) -> impl Future<Output = Each<String, GroupDescription>> { <Admin>::describe_consumer_groups(this, groups) }
fn Admin_delete_groups(this: &Admin, groups: &[String]) -> impl Future<Output = Each<String, ()>> { <Admin>::delete_groups(this, groups) }
fn Admin_remove_group_members(this: &Admin, group: &str, members: Vec<MemberToRemove>) -> impl Future<Output = headwater_client::Result<Each<MemberToRemove, ()>>> { <Admin>::remove_group_members(this, group, members) }
fn Admin_plan_offset_reset(this: &Admin, group: &str, partitions: &[headwater_client::TopicPartition], reset: OffsetReset) -> impl Future<Output = headwater_client::Result<OffsetResetPlan>> { <Admin>::plan_offset_reset(this, group, partitions, reset) }
fn Admin_reset_group_offsets(this: &Admin, group: &str, partitions: &[headwater_client::TopicPartition], reset: OffsetReset) -> impl Future<Output = headwater_client::Result<OffsetResetPlan>> { <Admin>::reset_group_offsets(this, group, partitions, reset) }
fn Admin_clamp_offsets(this: &Admin, offsets: std::collections::BTreeMap<headwater_client::TopicPartition, i64>) -> impl Future<Output = headwater_client::Result<std::collections::BTreeMap<headwater_client::TopicPartition, i64>>> { <Admin>::clamp_offsets(this, offsets) }
fn Admin_list_offsets(this: &Admin, questions: Vec<(headwater_client::TopicPartition, OffsetSpec)>, isolation: IsolationLevel) -> impl Future<Output = Each<headwater_client::TopicPartition, ListedOffset>> { <Admin>::list_offsets(this, questions, isolation) }
fn Admin_list_offsets_of_existing_topics(this: &Admin, partitions: Vec<(headwater_client::TopicPartition, OffsetSpec)>, isolation: IsolationLevel) -> impl Future<Output = Each<headwater_client::TopicPartition, ListedOffset>> { <Admin>::list_offsets_of_existing_topics(this, partitions, isolation) }
fn Admin_delete_records(this: &Admin, before: Vec<(headwater_client::TopicPartition, i64)>) -> impl Future<Output = Each<headwater_client::TopicPartition, i64>> { <Admin>::delete_records(this, before) }
fn Admin_elect_leaders(this: &Admin, election: ElectionType, partitions: Option<&[headwater_client::TopicPartition]>) -> impl Future<Output = headwater_client::Result<Each<headwater_client::TopicPartition, ()>>> { <Admin>::elect_leaders(this, election, partitions) }
fn Admin_alter_partition_reassignments(this: &Admin, moves: Vec<(headwater_client::TopicPartition, Option<Vec<i32>>)>, allow_replication_factor_change: bool) -> impl Future<Output = headwater_client::Result<Each<headwater_client::TopicPartition, ()>>> { <Admin>::alter_partition_reassignments(this, moves, allow_replication_factor_change) }
fn Admin_list_partition_reassignments(this: &Admin, partitions: Option<&[headwater_client::TopicPartition]>) -> impl Future<Output = headwater_client::Result<Vec<(headwater_client::TopicPartition, OngoingPartitionReassignment)>>> { <Admin>::list_partition_reassignments(this, partitions) }
fn Admin_describe_producers(this: &Admin, partitions: &[headwater_client::TopicPartition]) -> impl Future<Output = Each<headwater_client::TopicPartition, Vec<ProducerState>>> { <Admin>::describe_producers(this, partitions) }
fn Admin_describe_producers_on(this: &Admin, broker: i32, partitions: &[headwater_client::TopicPartition]) -> impl Future<Output = Each<headwater_client::TopicPartition, Vec<ProducerState>>> { <Admin>::describe_producers_on(this, broker, partitions) }
fn Admin_describe_client_quotas(this: &Admin, filter: &[(QuotaEntityType, QuotaMatch)], strict: bool) -> impl Future<Output = headwater_client::Result<Vec<(QuotaEntity, std::collections::BTreeMap<String, f64>)>>> { <Admin>::describe_client_quotas(this, filter, strict) }
fn Admin_describe_client_quota_entries(this: &Admin, filter: &[(QuotaEntityType, QuotaMatch)], strict: bool) -> impl Future<Output = headwater_client::Result<Vec<headwater_client::messages::describe_client_quotas_response::EntryData>>> { <Admin>::describe_client_quota_entries(this, filter, strict) }
fn Admin_alter_client_quotas(this: &Admin, changes: Vec<(QuotaEntity, QuotaChanges)>, validate_only: bool) -> impl Future<Output = Each<QuotaEntity, ()>> { <Admin>::alter_client_quotas(this, changes, validate_only) }
fn Admin_describe_user_scram_credentials(this: &Admin, users: &[String]) -> impl Future<Output = headwater_client::Result<Each<String, Vec<ScramCredentialInfo>>>> { <Admin>::describe_user_scram_credentials(this, users) }
fn Admin_alter_user_scram_credentials(this: &Admin, alterations: Vec<ScramAlteration>) -> impl Future<Output = headwater_client::Result<Each<String, ()>>> { <Admin>::alter_user_scram_credentials(this, alterations) }
fn Admin_describe_share_groups(this: &Admin, groups: &[String]) -> impl Future<Output = Each<String, headwater_client::messages::share_group_describe_response::DescribedGroup>> { <Admin>::describe_share_groups(this, groups) }
fn Admin_list_share_group_offsets(this: &Admin, group: &str, partitions: Option<&[headwater_client::TopicPartition]>) -> impl Future<Output = headwater_client::Result<Each<headwater_client::TopicPartition, Option<ShareOffset>>>> { <Admin>::list_share_group_offsets(this, group, partitions) }
fn Admin_alter_share_group_offsets(this: &Admin, group: &str, offsets: Vec<(headwater_client::TopicPartition, i64)>) -> impl Future<Output = headwater_client::Result<Each<headwater_client::TopicPartition, ()>>> { <Admin>::alter_share_group_offsets(this, group, offsets) }
fn Admin_delete_share_group_offsets(this: &Admin, group: &str, topics: &[String]) -> impl Future<Output = headwater_client::Result<Each<String, ()>>> { <Admin>::delete_share_group_offsets(this, group, topics) }
fn Admin_describe_streams_groups(this: &Admin, groups: &[String]) -> impl Future<Output = Each<String, headwater_client::messages::streams_group_describe_response::DescribedGroup>> { <Admin>::describe_streams_groups(this, groups) }
fn Admin_describe_streams_topology(this: &Admin, group: &str) -> impl Future<Output = headwater_client::Result<Option<headwater_protocol::messages_4_4::streams_group_describe_response::TopologyDescription>>> { <Admin>::describe_streams_topology(this, group) }
fn Admin_remove_streams_group_members(this: &Admin, group: &str, member_ids: &[String]) -> impl Future<Output = Each<String, ()>> { <Admin>::remove_streams_group_members(this, group, member_ids) }
fn Admin_create_topics(this: &Admin, topics: Vec<NewTopic>, validate_only: bool) -> impl Future<Output = headwater_client::Result<Each<String, CreatableTopicResult>>> { <Admin>::create_topics(this, topics, validate_only) }
fn Admin_delete_topics(this: &Admin, names: &[String]) -> impl Future<Output = headwater_client::Result<Each<String, ()>>> { <Admin>::delete_topics(this, names) }
fn Admin_delete_topics_by_id(this: &Admin, ids: &[Uuid]) -> impl Future<Output = headwater_client::Result<Each<Uuid, ()>>> { <Admin>::delete_topics_by_id(this, ids) }
fn Admin_list_topics(this: &Admin, with_internal: bool) -> impl Future<Output = headwater_client::Result<Vec<TopicListing>>> { <Admin>::list_topics(this, with_internal) }
fn Admin_create_partitions(this: &Admin, topics: Vec<NewPartitions>, validate_only: bool) -> impl Future<Output = headwater_client::Result<Each<String, ()>>> { <Admin>::create_partitions(this, topics, validate_only) }
fn Admin_list_transactions(this: &Admin, filter: &TransactionFilter) -> impl Future<Output = headwater_client::Result<Vec<TransactionListing>>> { <Admin>::list_transactions(this, filter) }
fn Admin_describe_transactions(this: &Admin, ids: &[String]) -> impl Future<Output = Each<String, TransactionDescription>> { <Admin>::describe_transactions(this, ids) }
fn Admin_abort_transaction(this: &Admin, transaction: &AbortTransaction) -> impl Future<Output = headwater_client::Result<()>> { <Admin>::abort_transaction(this, transaction) }
fn Admin_fence_producers(this: &Admin, ids: &[String]) -> impl Future<Output = Each<String, ProducerIdAndEpoch>> { <Admin>::fence_producers(this, ids) }
fn Admin_new(runtime: &Runtime, config: ClientConfig) -> Admin { <Admin>::new(runtime, config) }
fn Admin_from_properties(runtime: &Runtime, properties: &headwater_client::config::Properties) -> headwater_client::Result<Admin> { <Admin>::from_properties(runtime, properties) }
fn Admin_call<R: headwater_client::Request>(this: &Admin, target: &Target, request: &R) -> impl Future<Output = headwater_client::Result<R::Response>> { <Admin>::call::<R>(this, target, request) }
fn Admin_call_once<R: headwater_client::Request>(this: &Admin, target: &Target, request: &R, timeout: std::time::Duration) -> impl Future<Output = headwater_client::Result<R::Response>> { <Admin>::call_once::<R>(this, target, request, timeout) }
fn Admin_close(this: &Admin) { <Admin>::close(this) }
fn Admin_traits(a: Box<Admin>) -> Box<impl ?Sized + Unpin + Clone> { a }

// headwater_client::admin::Each
fn Each_alias<K, T>(a: Box<Each<K, T>>) -> Box<Vec<(K, headwater_client::Result<T>)>> { a }

// headwater_client::admin::FeatureUpdate
fn FeatureUpdate_members(a: &FeatureUpdate) { match a { FeatureUpdate { feature: b0, level: b1, upgrade_type: b2 } => { let _: *const String = b0; let _: *const i16 = b1; let _: *const i8 = b2; } } }
fn FeatureUpdate_traits(a: Box<FeatureUpdate>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::admin::AlterConfig
fn AlterConfig_members(a: &AlterConfig) { match a { AlterConfig { name: b0, operation: b1, value: b2 } => { let _: *const String = b0; let _: *const AlterOperation = b1; let _: *const Option<String> = b2; } } }
fn AlterConfig_traits(a: Box<AlterConfig>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::admin::AlterOperation
fn AlterOperation_members(a: &AlterOperation) { match a { AlterOperation::Set => {  } AlterOperation::Delete => {  } AlterOperation::Append => {  } AlterOperation::Subtract => {  } } }
fn AlterOperation_traits(a: Box<AlterOperation>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::admin::ConfigEntries
fn ConfigEntries_alias(a: Box<ConfigEntries>) -> Box<Vec<(String, Option<String>)>> { a }

// headwater_client::admin::ConfigResource
fn ConfigResource_members(a: &headwater_client::admin::ConfigResource) { match a { headwater_client::admin::ConfigResource { kind: b0, name: b1 } => { let _: *const ResourceType = b0; let _: *const String = b1; } } }
fn ConfigResource_new(kind: ResourceType, name: &str) -> headwater_client::admin::ConfigResource { <headwater_client::admin::ConfigResource>::new(kind, name) }
fn ConfigResource_traits(a: Box<headwater_client::admin::ConfigResource>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord> { a }

// headwater_client::admin::ResourceType
fn ResourceType_members(a: &ResourceType) { match a { ResourceType::Topic => {  } ResourceType::Broker => {  } ResourceType::BrokerLogger => {  } ResourceType::ClientMetrics => {  } ResourceType::Group => {  } } }
fn ResourceType_traits(a: Box<ResourceType>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord> { a }

// headwater_client::admin::DelegationToken
fn DelegationToken_members(a: &DelegationToken) { match a { DelegationToken { id: b0, hmac: b1, owner: b2, requester: b3, renewers: b4, issued_ms: b5, expiry_ms: b6, max_ms: b7, .. } => { let _: *const String = b0; let _: *const Vec<u8> = b1; let _: *const Principal = b2; let _: *const Principal = b3; let _: *const Vec<Principal> = b4; let _: *const i64 = b5; let _: *const i64 = b6; let _: *const i64 = b7; } } }
fn DelegationToken_credentials(this: &DelegationToken) -> Credentials { <DelegationToken>::credentials(this) }
fn DelegationToken_traits(a: Box<DelegationToken>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + PartialEq + Eq + std::fmt::Debug> { a }

// headwater_client::admin::PartitionDescription
fn PartitionDescription_members(a: &PartitionDescription) { match a { PartitionDescription { index: b0, leader: b1, leader_epoch: b2, replicas: b3, isr: b4, eligible_leader_replicas: b5, last_known_elr: b6, offline: b7 } => { let _: *const i32 = b0; let _: *const Option<i32> = b1; let _: *const i32 = b2; let _: *const Vec<i32> = b3; let _: *const Vec<i32> = b4; let _: *const Option<Vec<i32>> = b5; let _: *const Option<Vec<i32>> = b6; let _: *const Vec<i32> = b7; } } }
fn PartitionDescription_traits(a: Box<PartitionDescription>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_client::admin::TopicDescription
fn TopicDescription_members(a: &TopicDescription) { match a { TopicDescription { name: b0, id: b1, internal: b2, partitions: b3, authorized_operations: b4 } => { let _: *const String = b0; let _: *const Uuid = b1; let _: *const bool = b2; let _: *const Vec<PartitionDescription> = b3; let _: *const i32 = b4; } } }
fn TopicDescription_traits(a: Box<TopicDescription>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_client::admin::CommittedOffset
fn CommittedOffset_members(a: &CommittedOffset) { match a { CommittedOffset { offset: b0, leader_epoch: b1, metadata: b2 } => { let _: *const i64 = b0; let _: *const i32 = b1; let _: *const String = b2; } } }
fn CommittedOffset_traits(a: Box<CommittedOffset>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + From<i64> + From<LogPosition>> { a }
fn CommittedOffset_traits_2(a: Box<LogPosition>) -> Box<impl ?Sized + for<'any> From<&'any CommittedOffset>> { a }

// headwater_client::admin::GroupDescription
fn GroupDescription_members(a: &GroupDescription) { match a { GroupDescription::Classic(b0) => { let _: *const headwater_client::messages::describe_groups_response::DescribedGroup = b0; } GroupDescription::Consumer(b0) => { let _: *const headwater_client::messages::consumer_group_describe_response::DescribedGroup = b0; } } }
fn GroupDescription_state<'this>(this: &'this GroupDescription) -> (&'this str,) { let returned = (<GroupDescription>::state(this),); returned }
fn GroupDescription_is_inactive(this: &GroupDescription) -> bool { <GroupDescription>::is_inactive(this) }
fn GroupDescription_traits(a: Box<GroupDescription>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq> { a }
fn GroupDescription_traits_2(a: Box<ConsumerGroupDescription>) -> Box<impl ?Sized + From<GroupDescription>> { a }

// headwater_client::admin::MemberToRemove
fn MemberToRemove_members(a: &MemberToRemove) { match a { MemberToRemove { member_id: b0, group_instance_id: b1, reason: b2 } => { let _: *const String = b0; let _: *const Option<String> = b1; let _: *const Option<String> = b2; } } }
fn MemberToRemove_traits(a: Box<MemberToRemove>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::admin::OffsetReset
fn OffsetReset_members(a: &OffsetReset) { match a { OffsetReset::Earliest => {  } OffsetReset::Latest => {  } OffsetReset::Offset(b0) => { let _: *const i64 = b0; } OffsetReset::ShiftBy(b0) => { let _: *const i64 = b0; } OffsetReset::Timestamp(b0) => { let _: *const i64 = b0; } OffsetReset::Current => {  } _ => {  } } }
fn OffsetReset_traits(a: Box<OffsetReset>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::admin::OffsetResetPlan
fn OffsetResetPlan_members(a: &OffsetResetPlan) { match a { OffsetResetPlan { offsets: b0, without_record: b1, .. } => { let _: *const std::collections::BTreeMap<headwater_client::TopicPartition, i64> = b0; let _: *const Vec<headwater_client::TopicPartition> = b1; } } }
fn OffsetResetPlan_traits(a: Box<OffsetResetPlan>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_client::admin::IsolationLevel
fn IsolationLevel_members(a: &IsolationLevel) { match a { IsolationLevel::ReadUncommitted => {  } IsolationLevel::ReadCommitted => {  } } }
fn IsolationLevel_traits(a: Box<IsolationLevel>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_client::admin::ListedOffset
fn ListedOffset_members(a: &ListedOffset) { match a { ListedOffset { offset: b0, timestamp: b1, leader_epoch: b2 } => { let _: *const i64 = b0; let _: *const i64 = b1; let _: *const i32 = b2; } } }
fn ListedOffset_traits(a: Box<ListedOffset>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::admin::OffsetSpec
fn OffsetSpec_members(a: &OffsetSpec) { match a { OffsetSpec::Earliest => {  } OffsetSpec::Latest => {  } OffsetSpec::MaxTimestamp => {  } OffsetSpec::EarliestLocal => {  } OffsetSpec::LatestTiered => {  } OffsetSpec::EarliestPendingUpload => {  } OffsetSpec::Timestamp(b0) => { let _: *const i64 = b0; } } }
fn OffsetSpec_traits(a: Box<OffsetSpec>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::admin::ElectionType
fn ElectionType_members(a: &ElectionType) { match a { ElectionType::Preferred => {  } ElectionType::Unclean => {  } } }
fn ElectionType_traits(a: Box<ElectionType>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::admin::QuotaChanges
fn QuotaChanges_alias(a: Box<QuotaChanges>) -> Box<Vec<(String, Option<f64>)>> { a }

// headwater_client::admin::QuotaEntity
fn QuotaEntity_alias(a: Box<QuotaEntity>) -> Box<std::collections::BTreeMap<QuotaEntityType, Option<String>>> { a }

// headwater_client::admin::QuotaEntityType
fn QuotaEntityType_members(a: &QuotaEntityType) { match a { QuotaEntityType::User => {  } QuotaEntityType::ClientId => {  } QuotaEntityType::Ip => {  } } }
fn QuotaEntityType_traits(a: Box<QuotaEntityType>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord> { a }

// headwater_client::admin::QuotaMatch
fn QuotaMatch_members(a: &QuotaMatch) { match a { QuotaMatch::Name(b0) => { let _: *const String = b0; } QuotaMatch::Default => {  } QuotaMatch::Any => {  } } }
fn QuotaMatch_traits(a: Box<QuotaMatch>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::admin::ScramAlteration
fn ScramAlteration_members(a: &ScramAlteration) { match a { ScramAlteration { .. } => {  } } }
fn ScramAlteration_upsert(user: &str, mechanism: SaslMechanism, password: &str) -> ScramAlteration { <ScramAlteration>::upsert(user, mechanism, password) }
fn ScramAlteration_delete(user: &str, mechanism: SaslMechanism) -> ScramAlteration { <ScramAlteration>::delete(user, mechanism) }
fn ScramAlteration_with_iterations(this: ScramAlteration, iterations: i32) -> ScramAlteration { <ScramAlteration>::with_iterations(this, iterations) }
fn ScramAlteration_traits(a: Box<ScramAlteration>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::admin::ScramCredentialInfo
fn ScramCredentialInfo_members(a: &ScramCredentialInfo) { match a { ScramCredentialInfo { mechanism: b0, iterations: b1, .. } => { let _: *const Option<SaslMechanism> = b0; let _: *const i32 = b1; } } }
fn ScramCredentialInfo_traits(a: Box<ScramCredentialInfo>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::admin::ShareOffset
fn ShareOffset_members(a: &ShareOffset) { match a { ShareOffset { start_offset: b0, leader_epoch: b1, lag: b2, .. } => { let _: *const i64 = b0; let _: *const Option<i32> = b1; let _: *const Option<i64> = b2; } } }
fn ShareOffset_traits(a: Box<ShareOffset>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::admin::NewPartitions
fn NewPartitions_members(a: &NewPartitions) { match a { NewPartitions { topic: b0, total: b1, assignments: b2 } => { let _: *const String = b0; let _: *const i32 = b1; let _: *const Option<Vec<Vec<i32>>> = b2; } } }
fn NewPartitions_traits(a: Box<NewPartitions>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default> { a }

// headwater_client::admin::NewTopic
fn NewTopic_members(a: &NewTopic) { match a { NewTopic { name: b0, partitions: b1, replication_factor: b2, assignments: b3, configs: b4 } => { let _: *const String = b0; let _: *const Option<i32> = b1; let _: *const Option<i16> = b2; let _: *const Vec<(i32, Vec<i32>)> = b3; let _: *const Vec<(String, Option<String>)> = b4; } } }
fn NewTopic_new(name: &str) -> NewTopic { <NewTopic>::new(name) }
fn NewTopic_traits(a: Box<NewTopic>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default> { a }

// headwater_client::admin::TopicListing
fn TopicListing_members(a: &TopicListing) { match a { TopicListing { name: b0, id: b1, internal: b2 } => { let _: *const String = b0; let _: *const Uuid = b1; let _: *const bool = b2; } } }
fn TopicListing_traits(a: Box<TopicListing>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::admin::AbortTransaction
fn AbortTransaction_members(a: &AbortTransaction) { match a { AbortTransaction { partition: b0, producer_id: b1, producer_epoch: b2, coordinator_epoch: b3 } => { let _: *const headwater_client::TopicPartition = b0; let _: *const i64 = b1; let _: *const i16 = b2; let _: *const i32 = b3; } } }
fn AbortTransaction_of(partition: headwater_client::TopicPartition, producer: &ProducerState) -> AbortTransaction { <AbortTransaction>::of(partition, producer) }
fn AbortTransaction_traits(a: Box<AbortTransaction>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + std::fmt::Display> { a }

// headwater_client::admin::ProducerIdAndEpoch
fn ProducerIdAndEpoch_members(a: &ProducerIdAndEpoch) { match a { ProducerIdAndEpoch { producer_id: b0, producer_epoch: b1 } => { let _: *const i64 = b0; let _: *const i16 = b1; } } }
fn ProducerIdAndEpoch_traits(a: Box<ProducerIdAndEpoch>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::admin::TransactionDescription
fn TransactionDescription_members(a: &TransactionDescription) { match a { TransactionDescription { coordinator_id: b0, state: b1, producer_id: b2, producer_epoch: b3, timeout_ms: b4, start_time_ms: b5, partitions: b6, .. } => { let _: *const i32 = b0; let _: *const headwater_client::admin::TransactionState = b1; let _: *const i64 = b2; let _: *const i16 = b3; let _: *const i32 = b4; let _: *const Option<i64> = b5; let _: *const Vec<headwater_client::TopicPartition> = b6; } } }
fn TransactionDescription_traits(a: Box<TransactionDescription>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::admin::TransactionFilter
fn TransactionFilter_members(a: &TransactionFilter) { match a { TransactionFilter { states: b0, producer_ids: b1, longer_than_ms: b2, transactional_id_pattern: b3 } => { let _: *const Vec<headwater_client::admin::TransactionState> = b0; let _: *const Vec<i64> = b1; let _: *const Option<i64> = b2; let _: *const Option<String> = b3; } } }
fn TransactionFilter_traits(a: Box<TransactionFilter>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_client::admin::TransactionListing
fn TransactionListing_members(a: &TransactionListing) { match a { TransactionListing { transactional_id: b0, coordinator_id: b1, producer_id: b2, state: b3, .. } => { let _: *const String = b0; let _: *const i32 = b1; let _: *const i64 = b2; let _: *const headwater_client::admin::TransactionState = b3; } } }
fn TransactionListing_traits(a: Box<TransactionListing>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::admin::TransactionState
fn TransactionState_members(a: &headwater_client::admin::TransactionState) { match a { headwater_client::admin::TransactionState::Empty => {  } headwater_client::admin::TransactionState::Ongoing => {  } headwater_client::admin::TransactionState::PrepareCommit => {  } headwater_client::admin::TransactionState::PrepareAbort => {  } headwater_client::admin::TransactionState::CompleteCommit => {  } headwater_client::admin::TransactionState::CompleteAbort => {  } headwater_client::admin::TransactionState::Unknown => {  } _ => {  } } }
fn TransactionState_name(this: headwater_client::admin::TransactionState) -> (&'static str,) { let returned = (<headwater_client::admin::TransactionState>::name(this),); returned }
fn TransactionState_traits(a: Box<headwater_client::admin::TransactionState>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + std::fmt::Display> { a }

// headwater_client::config::Loaded
fn Loaded_members(a: &Loaded) { match a { Loaded { warnings: b0, .. } => { let _: *const Vec<String> = b0; } } }
fn Loaded_parse(role: Role, given: &headwater_client::config::Properties) -> headwater_client::Result<Loaded> { <Loaded>::parse(role, given) }
fn Loaded_integer(this: &Loaded, key: &str) -> i64 { <Loaded>::integer(this, key) }
fn Loaded_unsigned(this: &Loaded, key: &str) -> u64 { <Loaded>::unsigned(this, key) }
fn Loaded_text<'this>(this: &'this Loaded, key: &str) -> Option<&'this str> { <Loaded>::text(this, key) }
fn Loaded_list<'this>(this: &'this Loaded, key: &str) -> (&'this [String],) { let returned = (<Loaded>::list(this, key),); returned }
fn Loaded_boolean(this: &Loaded, key: &str) -> bool { <Loaded>::boolean(this, key) }
fn Loaded_traits(a: Box<Loaded>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_client::config::Properties
fn Properties_alias(a: Box<headwater_client::config::Properties>) -> Box<std::collections::BTreeMap<String, String>> { a }

// headwater_client::config::Role
fn Role_members(a: &Role) { match a { Role::Admin => {  } Role::Producer => {  } Role::Consumer => {  } } }
fn Role_traits(a: Box<Role>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::config::Bootstrap
fn Bootstrap_members(a: &Bootstrap) { match a { Bootstrap { .. } => {  } } }
fn Bootstrap_is_encrypted(this: &Bootstrap) -> bool { <Bootstrap>::is_encrypted(this) }
fn Bootstrap_traits(a: Box<Bootstrap>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + std::ops::Deref<Target = [HostPort]>> { a }

// headwater_client::config::ClientConfig
fn ClientConfig_members(a: &ClientConfig) { match a { ClientConfig { bootstrap: b0, controllers: b1, client_id: b2, request_timeout_ms: b3, api_timeout_ms: b4, retries: b5, retry_backoff: b6, reconnect_backoff: b7, setup_timeout: b8, max_idle_ms: b9, metadata_max_age_ms: b10, recovery: b11, max_response_bytes: b12 } => { let _: *const Bootstrap = b0; let _: *const bool = b1; let _: *const String = b2; let _: *const u64 = b3; let _: *const u64 = b4; let _: *const u32 = b5; let _: *const headwater_base::backoff::Backoff = b6; let _: *const headwater_base::backoff::Backoff = b7; let _: *const headwater_base::backoff::Backoff = b8; let _: *const Option<u64> = b9; let _: *const u64 = b10; let _: *const RecoveryStrategy = b11; let _: *const usize = b12; } } }
fn ClientConfig_tls<'this>(this: &'this ClientConfig) -> Option<&'this ClientTerms> { <ClientConfig>::tls(this) }
fn ClientConfig_from_properties(given: &headwater_client::config::Properties) -> headwater_client::Result<(ClientConfig, Vec<String>)> { <ClientConfig>::from_properties(given) }
fn ClientConfig_from_loaded(loaded: &Loaded) -> headwater_client::Result<ClientConfig> { <ClientConfig>::from_loaded(loaded) }
fn ClientConfig_traits(a: Box<ClientConfig>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_client::config::RecoveryStrategy
fn RecoveryStrategy_members(a: &RecoveryStrategy) { match a { RecoveryStrategy::Rebootstrap => {  } RecoveryStrategy::None => {  } } }
fn RecoveryStrategy_traits(a: Box<RecoveryStrategy>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::config::Credentials
fn Credentials_members(a: &Credentials) { match a { Credentials { .. } => {  } } }
fn Credentials_password(user: impl Into<String>, password: impl Into<String>) -> Credentials { <Credentials>::password(user, password) }
fn Credentials_delegation_token(id: impl Into<String>, hmac: impl Into<String>) -> Credentials { <Credentials>::delegation_token(id, hmac) }
fn Credentials_bearer(token: impl Into<String>) -> Credentials { <Credentials>::bearer(token) }
fn Credentials_renewable_bearer(token: &RenewableToken) -> Credentials { <Credentials>::renewable_bearer(token) }
fn Credentials_with_mechanism(this: Credentials, mechanism: SaslMechanism) -> Credentials { <Credentials>::with_mechanism(this, mechanism) }
fn Credentials_traits(a: Box<Credentials>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::config::RenewableToken
fn RenewableToken_members(a: &RenewableToken) { match a { RenewableToken { .. } => {  } } }
fn RenewableToken_new(token: &str) -> headwater_client::Result<RenewableToken> { <RenewableToken>::new(token) }
fn RenewableToken_replace(this: &RenewableToken, token: &str) -> headwater_client::Result<()> { <RenewableToken>::replace(this, token) }
fn RenewableToken_traits(a: Box<RenewableToken>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::config::properties
fn properties<'a>(pairs: impl IntoIterator<Item = (&'a str, &'a str)>) -> headwater_client::config::Properties { headwater_client::config::properties(pairs) }

// headwater_client::config::providers::UnresolvedVariable
fn UnresolvedVariable_members(a: &UnresolvedVariable) { match a { UnresolvedVariable { .. } => {  } } }
fn UnresolvedVariable_traits(a: Box<UnresolvedVariable>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + std::error::Error + std::fmt::Display> { a }

// headwater_client::config::providers::is_secret
fn is_secret(key: &str) -> bool { headwater_client::config::providers::is_secret(key) }

// headwater_client::config::providers::resolve
fn resolve(texts: &std::collections::BTreeMap<String, String>) -> Result<(std::collections::BTreeMap<String, String>, Vec<String>), ConfigError> { headwater_client::config::providers::resolve(texts) }

// headwater_client::config::providers::resolve_for_client
fn resolve_for_client(texts: std::collections::BTreeMap<String, String>) -> Result<std::collections::BTreeMap<String, String>, ConfigError> { headwater_client::config::providers::resolve_for_client(texts) }

// headwater_client::config::providers::resolve_value
fn resolve_value(provider_settings: &std::collections::BTreeMap<String, String>, setting: &str, value: &str) -> Result<(String, Vec<UnresolvedVariable>), ConfigError> { headwater_client::config::providers::resolve_value(provider_settings, setting, value) }

// headwater_client::config::PendingToken
fn PendingToken_alias(a: Box<PendingToken>) -> Box<std::pin::Pin<Box<dyn Future<Output = Result<String, TokenError>>>>> { a }

// headwater_client::config::TokenError
fn TokenError_members(a: &TokenError) { match a { TokenError::Unavailable(b0) => { let _: *const String = b0; } TokenError::Refused(b0) => { let _: *const String = b0; } _ => {  } } }
fn TokenError_traits(a: Box<TokenError>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + std::error::Error + std::fmt::Display> { a }

// headwater_client::config::TokenProvider
fn TokenProvider_token<This: TokenProvider>(this: &This) -> PendingToken { <This as TokenProvider>::token(this) }
fn TokenProvider_supertraits<This: TokenProvider>(a: This) -> impl Send + Sync + 'static { a }
const _: () = { struct Own<This>(*const This); impl<This: TokenProvider> TokenProvider for Own<This> where Self: Send + Sync + 'static { fn token(self: &Self) -> PendingToken { loop {} } } };
fn TokenProvider_dyn(_: &dyn TokenProvider) {  }

// headwater_client::Consumer
fn Consumer_members(a: &Consumer) { match a { Consumer { .. } => {  } } }
fn Consumer_poll_partition(this: &Consumer, partition: &headwater_client::TopicPartition, max_records: usize) -> headwater_client::Result<PartitionBatch> { <Consumer>::poll_partition(this, partition, max_records) }
fn Consumer_set_idle_fetch_wait(this: &Consumer, wait: Option<std::time::Duration>) { <Consumer>::set_idle_fetch_wait(this, wait) }
fn Consumer_next_fetch<'this>(this: &'this Consumer) -> impl Future<Output = ()> + 'this { <Consumer>::next_fetch(this) }
fn Consumer_next_fetch_is_send(this: &Consumer) { send(<Consumer>::next_fetch(this)) }
fn Consumer_next_fetch_is_sync(this: &Consumer) { sync(<Consumer>::next_fetch(this)) }
fn Consumer_next_fetch_is_unpin(this: &Consumer) { unpin(<Consumer>::next_fetch(this)) }
fn Consumer_committed(this: &Consumer, partitions: &[headwater_client::TopicPartition]) -> impl Future<Output = headwater_client::Result<Each<headwater_client::TopicPartition, Option<CommittedOffset>>>> { <Consumer>::committed(this, partitions) }
fn Consumer_commit(this: &Consumer) -> impl Future<Output = headwater_client::Result<()>> { <Consumer>::commit(this) }
fn Consumer_commit_offsets(this: &Consumer, offsets: std::collections::BTreeMap<headwater_client::TopicPartition, CommittedOffset>) -> impl Future<Output = headwater_client::Result<()>> { <Consumer>::commit_offsets(this, offsets) }
fn Consumer_group_metadata(this: &Consumer) -> headwater_client::Result<GroupMetadata> { <Consumer>::group_metadata(this) }
fn Consumer_counters(this: &Consumer) -> ConsumerCounters { <Consumer>::counters(this) }
fn Consumer_report_discontinuities(this: &Consumer) { <Consumer>::report_discontinuities(this) }
fn Consumer_passed_recreations(this: &Consumer) -> u64 { <Consumer>::passed_recreations(this) }
fn Consumer_resume_after(this: &Consumer, discontinuity: &Discontinuity) { <Consumer>::resume_after(this, discontinuity) }
fn Consumer_reset_position(this: &Consumer, partition: &headwater_client::TopicPartition) { <Consumer>::reset_position(this, partition) }
fn Consumer_seek_to_position(this: &Consumer, partition: &headwater_client::TopicPartition, position: LogPosition) -> headwater_client::Result<()> { <Consumer>::seek_to_position(this, partition, position) }
fn Consumer_log_position(this: &Consumer, partition: &headwater_client::TopicPartition) -> Option<LogPosition> { <Consumer>::log_position(this, partition) }
fn Consumer_check_positions(this: &Consumer, positions: Vec<(headwater_client::TopicPartition, LogPosition)>) -> impl Future<Output = Each<headwater_client::TopicPartition, PositionCheck>> { <Consumer>::check_positions(this, positions) }
fn Consumer_next_event(this: &Consumer) -> impl Future<Output = headwater_client::Result<ConsumerEvent>> { <Consumer>::next_event(this) }
fn Consumer_poll_event(this: &Consumer, timeout: std::time::Duration) -> impl Future<Output = headwater_client::Result<ConsumerEvent>> { <Consumer>::poll_event(this, timeout) }
fn Consumer_stream<'this>(this: &'this Consumer) -> RecordStream<&'this Consumer> { <Consumer>::stream(this) }
fn Consumer_into_stream(this: Consumer) -> RecordStream<Consumer> { <Consumer>::into_stream(this) }
fn Consumer_subscribe(this: &Consumer, topics: &[impl AsRef<str>]) -> headwater_client::Result<()> { <Consumer>::subscribe(this, topics) }
fn Consumer_subscribe_matching(this: &Consumer, matches: impl Fn(&str) -> bool + 'static) -> headwater_client::Result<()> { <Consumer>::subscribe_matching(this, matches) }
fn Consumer_subscribe_pattern(this: &Consumer, pattern: &str) -> headwater_client::Result<()> { <Consumer>::subscribe_pattern(this, pattern) }
fn Consumer_subscribe_re2(this: &Consumer, pattern: &str) -> headwater_client::Result<()> { <Consumer>::subscribe_re2(this, pattern) }
fn Consumer_set_listener(this: &Consumer, listener: impl RebalanceListener + 'static) { <Consumer>::set_listener(this, listener) }
fn Consumer_unsubscribe(this: &Consumer) -> impl Future<Output = headwater_client::Result<()>> { <Consumer>::unsubscribe(this) }
fn Consumer_membership(this: &Consumer) -> Option<(i32, String)> { <Consumer>::membership(this) }
fn Consumer_new(runtime: &Runtime, config: ConsumerConfig) -> Consumer { <Consumer>::new(runtime, config) }
fn Consumer_from_properties(runtime: &Runtime, properties: &headwater_client::config::Properties) -> headwater_client::Result<Consumer> { <Consumer>::from_properties(runtime, properties) }
fn Consumer_assign(this: &Consumer, partitions: Vec<headwater_client::TopicPartition>) { <Consumer>::assign(this, partitions) }
fn Consumer_assignment(this: &Consumer) -> Vec<headwater_client::TopicPartition> { <Consumer>::assignment(this) }
fn Consumer_seek(this: &Consumer, partition: &headwater_client::TopicPartition, offset: i64) -> headwater_client::Result<()> { <Consumer>::seek(this, partition, offset) }
fn Consumer_seek_to_beginning(this: &Consumer, partitions: &[headwater_client::TopicPartition]) -> headwater_client::Result<()> { <Consumer>::seek_to_beginning(this, partitions) }
fn Consumer_seek_to_end(this: &Consumer, partitions: &[headwater_client::TopicPartition]) -> headwater_client::Result<()> { <Consumer>::seek_to_end(this, partitions) }
fn Consumer_pause(this: &Consumer, partitions: &[headwater_client::TopicPartition]) -> headwater_client::Result<()> { <Consumer>::pause(this, partitions) }
fn Consumer_resume(this: &Consumer, partitions: &[headwater_client::TopicPartition]) -> headwater_client::Result<()> { <Consumer>::resume(this, partitions) }
fn Consumer_paused(this: &Consumer) -> Vec<headwater_client::TopicPartition> { <Consumer>::paused(this) }
fn Consumer_poll(this: &Consumer, timeout: std::time::Duration) -> impl Future<Output = headwater_client::Result<Batch>> { <Consumer>::poll(this, timeout) }
fn Consumer_poll_in_place(this: &Consumer, timeout: std::time::Duration, visit: impl FnMut(&str, i32, RecordViews<'_>)) -> impl Future<Output = headwater_client::Result<usize>> { <Consumer>::poll_in_place(this, timeout, visit) }
fn Consumer_position(this: &Consumer, partition: &headwater_client::TopicPartition) -> impl Future<Output = headwater_client::Result<i64>> { <Consumer>::position(this, partition) }
fn Consumer_positions(this: &Consumer) -> Offsets { <Consumer>::positions(this) }
fn Consumer_lag(this: &Consumer, partition: &headwater_client::TopicPartition) -> Option<i64> { <Consumer>::lag(this, partition) }
fn Consumer_list_offsets(this: &Consumer, questions: Vec<(headwater_client::TopicPartition, OffsetSpec)>) -> impl Future<Output = Each<headwater_client::TopicPartition, ListedOffset>> { <Consumer>::list_offsets(this, questions) }
fn Consumer_partitions_for(this: &Consumer, topic: &str) -> impl Future<Output = headwater_client::Result<TopicMetadata>> { <Consumer>::partitions_for(this, topic) }
fn Consumer_list_topics(this: &Consumer) -> impl Future<Output = headwater_client::Result<Vec<TopicListing>>> { <Consumer>::list_topics(this) }
fn Consumer_close(this: Consumer) -> impl Future<Output = headwater_client::Result<()>> { <Consumer>::close(this) }
fn Consumer_traits(a: Box<Consumer>) -> Box<impl ?Sized + Unpin> { a }

// headwater_client::consumer::PartitionBatch
fn PartitionBatch_members(a: &PartitionBatch) { match a { PartitionBatch { records: b0, position: b1, end_offset: b2, .. } => { let _: *const Batch = b0; let _: *const Option<i64> = b1; let _: *const Option<i64> = b2; } } }
fn PartitionBatch_traits(a: Box<PartitionBatch>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug> { a }

// headwater_client::consumer::GroupMetadata
fn GroupMetadata_members(a: &GroupMetadata) { match a { GroupMetadata { group: b0, generation: b1, member_id: b2, instance_id: b3, .. } => { let _: *const String = b0; let _: *const i32 = b1; let _: *const String = b2; let _: *const Option<String> = b3; } } }
fn GroupMetadata_new(group: &str, member_id: &str, generation: i32) -> GroupMetadata { <GroupMetadata>::new(group, member_id, generation) }
fn GroupMetadata_traits(a: Box<GroupMetadata>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::consumer::ConsumerConfig
fn ConsumerConfig_members(a: &ConsumerConfig) { match a { ConsumerConfig { client: b0, group: b1, reset: b2, isolation: b3, auto_commit_ms: b4, create_topics: b5, check_crcs: b6, rack: b7, fetch_min_bytes: b8, fetch_max_bytes: b9, fetch_max_wait_ms: b10, partition_max_bytes: b11, max_poll_records: b12, assignors: b13, protocol: b14, remote_assignor: b15, instance_id: b16, session_timeout_ms: b17, heartbeat_ms: b18, max_poll_interval_ms: b19, exclude_internal: b20 } => { let _: *const ClientConfig = b0; let _: *const Option<String> = b1; let _: *const ResetPolicy = b2; let _: *const IsolationLevel = b3; let _: *const Option<u64> = b4; let _: *const bool = b5; let _: *const bool = b6; let _: *const String = b7; let _: *const i32 = b8; let _: *const i32 = b9; let _: *const i32 = b10; let _: *const i32 = b11; let _: *const usize = b12; let _: *const Vec<Assignor> = b13; let _: *const GroupProtocol = b14; let _: *const Option<String> = b15; let _: *const Option<String> = b16; let _: *const u64 = b17; let _: *const u64 = b18; let _: *const u64 = b19; let _: *const bool = b20; } } }
fn ConsumerConfig_from_properties(given: &headwater_client::config::Properties) -> headwater_client::Result<(ConsumerConfig, Vec<String>)> { <ConsumerConfig>::from_properties(given) }
fn ConsumerConfig_traits(a: Box<ConsumerConfig>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_client::consumer::GroupProtocol
fn GroupProtocol_members(a: &GroupProtocol) { match a { GroupProtocol::Classic => {  } GroupProtocol::Consumer => {  } } }
fn GroupProtocol_traits(a: Box<GroupProtocol>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::consumer::ResetPolicy
fn ResetPolicy_members(a: &ResetPolicy) { match a { ResetPolicy::Earliest => {  } ResetPolicy::Latest => {  } ResetPolicy::ByDuration(b0) => { let _: *const u64 = b0; } ResetPolicy::None => {  } } }
fn ResetPolicy_traits(a: Box<ResetPolicy>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::consumer::ConsumerCounters
fn ConsumerCounters_members(a: &ConsumerCounters) { match a { ConsumerCounters { records: b0, fetches: b1, failed_fetches: b2, fetched_bytes: b3, rebalances: b4, max_lag: b5, .. } => { let _: *const u64 = b0; let _: *const u64 = b1; let _: *const u64 = b2; let _: *const u64 = b3; let _: *const u64 = b4; let _: *const Option<i64> = b5; } } }
fn ConsumerCounters_traits(a: Box<ConsumerCounters>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_client::consumer::ConsumerEvent
fn ConsumerEvent_members(a: &ConsumerEvent) { match a { ConsumerEvent::Records(b0) => { let _: *const Batch = b0; } ConsumerEvent::Assigned(b0) => { let _: *const Vec<headwater_client::TopicPartition> = b0; } ConsumerEvent::Revoking(b0) => { let _: *const Vec<headwater_client::TopicPartition> = b0; } ConsumerEvent::Lost(b0) => { let _: *const Vec<headwater_client::TopicPartition> = b0; } } }
fn ConsumerEvent_traits(a: Box<ConsumerEvent>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug> { a }

// headwater_client::consumer::Offsets
fn Offsets_alias(a: Box<Offsets>) -> Box<std::collections::BTreeMap<headwater_client::TopicPartition, CommittedOffset>> { a }

// headwater_client::consumer::RebalanceListener
fn RebalanceListener_assigned<This: RebalanceListener>(this: &mut This, partitions: &[headwater_client::TopicPartition]) { <This as RebalanceListener>::assigned(this, partitions) }
fn RebalanceListener_revoked<This: RebalanceListener>(this: &mut This, partitions: &[headwater_client::TopicPartition]) -> Offsets { <This as RebalanceListener>::revoked(this, partitions) }
fn RebalanceListener_lost<This: RebalanceListener>(this: &mut This, partitions: &[headwater_client::TopicPartition]) { <This as RebalanceListener>::lost(this, partitions) }
const _: () = { struct Own<This>(*const This); impl<This: RebalanceListener> RebalanceListener for Own<This> {  } };
const _: () = { struct Own<This>(*const This); impl<This: RebalanceListener> RebalanceListener for Own<This> { fn assigned(self: &mut Self, partitions: &[headwater_client::TopicPartition]) -> () { loop {} } fn revoked(self: &mut Self, partitions: &[headwater_client::TopicPartition]) -> Offsets { loop {} } fn lost(self: &mut Self, partitions: &[headwater_client::TopicPartition]) -> () { loop {} } } };
fn RebalanceListener_dyn(_: &dyn RebalanceListener) {  }

// headwater_client::Batch
fn Batch_members(a: &Batch) { match a { Batch { .. } => {  } } }
fn Batch_records<'this>(this: &'this Batch) -> impl Iterator<Item = ConsumedRecord<'this>> { <Batch>::records(this) }
fn Batch_records_is_send(this: &Batch) { send(<Batch>::records(this)) }
fn Batch_records_is_sync(this: &Batch) { sync(<Batch>::records(this)) }
fn Batch_records_is_unpin(this: &Batch) { unpin(<Batch>::records(this)) }
fn Batch_into_partitions(this: Batch) -> Vec<(headwater_client::TopicPartition, Vec<SharedRecord>)> { <Batch>::into_partitions(this) }
fn Batch_len(this: &Batch) -> usize { <Batch>::len(this) }
fn Batch_is_empty(this: &Batch) -> bool { <Batch>::is_empty(this) }
fn Batch_traits(a: Box<Batch>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Default> { a }
fn Batch_traits_2(a: Box<ConsumerRecords>) -> Box<impl ?Sized + From<Batch>> { a }

// headwater_client::ConsumedRecord
fn ConsumedRecord_members<'a>(a: &ConsumedRecord<'a>) { match a { ConsumedRecord { topic: b0, partition: b1, .. } => { let _: *const &'a str = b0; let _: *const i32 = b1; } } }
fn ConsumedRecord_place<'a>(this: &ConsumedRecord<'a>) -> headwater_client::TopicPartition { <ConsumedRecord<'a>>::place(this) }
fn ConsumedRecord_offset<'a>(this: &ConsumedRecord<'a>) -> i64 { <ConsumedRecord<'a>>::offset(this) }
fn ConsumedRecord_leader_epoch<'a>(this: &ConsumedRecord<'a>) -> i32 { <ConsumedRecord<'a>>::leader_epoch(this) }
fn ConsumedRecord_timestamp<'a>(this: &ConsumedRecord<'a>) -> i64 { <ConsumedRecord<'a>>::timestamp(this) }
fn ConsumedRecord_is_log_append_time<'a>(this: &ConsumedRecord<'a>) -> bool { <ConsumedRecord<'a>>::is_log_append_time(this) }
fn ConsumedRecord_topic_id<'a>(this: &ConsumedRecord<'a>) -> Uuid { <ConsumedRecord<'a>>::topic_id(this) }
fn ConsumedRecord_batch_info<'a>(this: &ConsumedRecord<'a>) -> (&'a BatchInfo,) { let returned = (<ConsumedRecord<'a>>::batch_info(this),); returned }
fn ConsumedRecord_key<'a>(this: &ConsumedRecord<'a>) -> Option<&'a [u8]> { <ConsumedRecord<'a>>::key(this) }
fn ConsumedRecord_value<'a>(this: &ConsumedRecord<'a>) -> Option<&'a [u8]> { <ConsumedRecord<'a>>::value(this) }
fn ConsumedRecord_headers<'a>(this: &ConsumedRecord<'a>) -> impl Iterator<Item = (&'a [u8], Option<&'a [u8]>)> + use<'a> { <ConsumedRecord<'a>>::headers(this) }
fn ConsumedRecord_headers_is_send<'a>(this: &ConsumedRecord<'a>) { send(<ConsumedRecord<'a>>::headers(this)) }
fn ConsumedRecord_headers_is_sync<'a>(this: &ConsumedRecord<'a>) { sync(<ConsumedRecord<'a>>::headers(this)) }
fn ConsumedRecord_headers_is_unpin<'a>(this: &ConsumedRecord<'a>) { unpin(<ConsumedRecord<'a>>::headers(this)) }
fn ConsumedRecord_to_owned<'a>(this: &ConsumedRecord<'a>) -> OwnedRecord { <ConsumedRecord<'a>>::to_owned(this) }
fn ConsumedRecord_owned_headers<'a>(this: &ConsumedRecord<'a>) -> Vec<(String, Option<Vec<u8>>)> { <ConsumedRecord<'a>>::owned_headers(this) }
fn ConsumedRecord_traits<'a>(a: Box<ConsumedRecord<'a>>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug> { a }

// headwater_client::OwnedRecord
fn OwnedRecord_members(a: &OwnedRecord) { match a { OwnedRecord { topic: b0, partition: b1, offset: b2, leader_epoch: b3, timestamp: b4, log_append_time: b5, key: b6, value: b7, headers: b8 } => { let _: *const String = b0; let _: *const i32 = b1; let _: *const i64 = b2; let _: *const i32 = b3; let _: *const i64 = b4; let _: *const bool = b5; let _: *const Option<Vec<u8>> = b6; let _: *const Option<Vec<u8>> = b7; let _: *const Vec<(String, Option<Vec<u8>>)> = b8; } } }
fn OwnedRecord_traits(a: Box<OwnedRecord>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_client::RecordStream
fn RecordStream_members<C>(a: &RecordStream<C>) { match a { RecordStream { .. } => {  } } }
fn RecordStream_next<C: std::borrow::Borrow<Consumer>>(this: &mut RecordStream<C>) -> impl Future<Output = Option<headwater_client::Result<SharedRecord>>> where C: Unpin { <RecordStream<C>>::next(this) }
fn RecordStream_consumer<'this, C: std::borrow::Borrow<Consumer>>(this: &'this RecordStream<C>) -> (&'this Consumer,) { let returned = (<RecordStream<C>>::consumer(this),); returned }
fn RecordStream_into_consumer<C: std::borrow::Borrow<Consumer>>(this: RecordStream<C>) -> C { <RecordStream<C>>::into_consumer(this) }
fn RecordStream_traits<C>(a: Box<RecordStream<C>>) -> Box<impl ?Sized + Unpin> where C: Unpin { a }
fn RecordStream_traits_2<C>(a: Box<RecordStream<C>>) -> Box<impl ?Sized + std::fmt::Debug> { a }
fn RecordStream_traits_3<C: std::borrow::Borrow<Consumer> + Unpin>(a: Box<RecordStream<C>>) -> Box<impl ?Sized + futures_core::Stream<Item = Result<SharedRecord, headwater_client::Error>>> { a }

// headwater_client::SharedRecord
fn SharedRecord_members(a: &SharedRecord) { match a { SharedRecord { .. } => {  } } }
fn SharedRecord_record<'this>(this: &'this SharedRecord) -> ConsumedRecord<'this> { <SharedRecord>::record(this) }
fn SharedRecord_topic<'this>(this: &'this SharedRecord) -> (&'this str,) { let returned = (<SharedRecord>::topic(this),); returned }
fn SharedRecord_partition(this: &SharedRecord) -> i32 { <SharedRecord>::partition(this) }
fn SharedRecord_offset(this: &SharedRecord) -> i64 { <SharedRecord>::offset(this) }
fn SharedRecord_key<'this>(this: &'this SharedRecord) -> Option<&'this [u8]> { <SharedRecord>::key(this) }
fn SharedRecord_value<'this>(this: &'this SharedRecord) -> Option<&'this [u8]> { <SharedRecord>::value(this) }
fn SharedRecord_to_owned(this: &SharedRecord) -> OwnedRecord { <SharedRecord>::to_owned(this) }
fn SharedRecord_traits(a: Box<SharedRecord>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_client::Error
fn Error_members(a: &headwater_client::Error) { match a { headwater_client::Error { .. } => {  } } }
fn Error_new(kind: headwater_client::ErrorKind, message: impl Into<String>) -> headwater_client::Error { <headwater_client::Error>::new(kind, message) }
fn Error_api(code: ErrorCode, message: Option<String>) -> headwater_client::Error { <headwater_client::Error>::api(code, message) }
fn Error_is_missing_partition(this: &headwater_client::Error) -> bool { <headwater_client::Error>::is_missing_partition(this) }
fn Error_kind(this: &headwater_client::Error) -> headwater_client::ErrorKind { <headwater_client::Error>::kind(this) }
fn Error_code(this: &headwater_client::Error) -> Option<ErrorCode> { <headwater_client::Error>::code(this) }
fn Error_is(this: &headwater_client::Error, code: ErrorCode) -> bool { <headwater_client::Error>::is(this, code) }
fn Error_discontinuity<'this>(this: &'this headwater_client::Error) -> Option<&'this Discontinuity> { <headwater_client::Error>::discontinuity(this) }
fn Error_message<'this>(this: &'this headwater_client::Error) -> (&'this str,) { let returned = (<headwater_client::Error>::message(this),); returned }
fn Error_is_handshake_failure(this: &headwater_client::Error) -> bool { <headwater_client::Error>::is_handshake_failure(this) }
fn Error_retriable(this: &headwater_client::Error) -> bool { <headwater_client::Error>::retriable(this) }
fn Error_is_fenced(this: &headwater_client::Error) -> bool { <headwater_client::Error>::is_fenced(this) }
fn Error_may_have_been_written(this: &headwater_client::Error) -> bool { <headwater_client::Error>::may_have_been_written(this) }
fn Error_traits(a: Box<headwater_client::Error>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Eq + PartialEq + std::fmt::Display + std::error::Error + From<ConfigError> + From<Discontinuity> + From<ReadError> + From<Unreadable>> { a }
fn Error_traits_2(a: Box<headwater_client::typed::FormatError>) -> Box<impl ?Sized + From<headwater_client::Error>> { a }

// headwater_client::ErrorKind
fn ErrorKind_members(a: &headwater_client::ErrorKind) { match a { headwater_client::ErrorKind::Api(b0) => { let _: *const ErrorCode = b0; } headwater_client::ErrorKind::Disconnected => {  } headwater_client::ErrorKind::Timeout => {  } headwater_client::ErrorKind::UnsupportedVersion => {  } headwater_client::ErrorKind::Protocol => {  } headwater_client::ErrorKind::Config => {  } headwater_client::ErrorKind::RecordTooLarge => {  } headwater_client::ErrorKind::Serialization => {  } headwater_client::ErrorKind::Closed => {  } headwater_client::ErrorKind::IllegalState => {  } headwater_client::ErrorKind::NoOffset => {  } headwater_client::ErrorKind::CorruptRecord => {  } } }
fn ErrorKind_traits(a: Box<headwater_client::ErrorKind>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::ErrorReason
fn ErrorReason_members(a: &ErrorReason) { match a { ErrorReason::InvalidSetting => {  } ErrorReason::InvalidBootstrapAddress => {  } ErrorReason::NoNode => {  } ErrorReason::NoNodeForCall(b0) => { let _: *const String = b0; } ErrorReason::CallTimedOut(b0) => { let _: *const String = b0; } ErrorReason::PatternUnsupported => {  } ErrorReason::NotAMember => {  } _ => {  } } }
fn ErrorReason_traits(a: Box<ErrorReason>) -> Box<impl ?Sized + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::Result
fn Result_alias<T>(a: Box<headwater_client::Result<T>>) -> Box<Result<T, headwater_client::Error>> { a }

// headwater_client::consumer::Assignor
fn Assignor_members(a: &Assignor) { match a { Assignor::Range => {  } Assignor::RoundRobin => {  } Assignor::Sticky => {  } Assignor::CooperativeSticky => {  } } }
fn Assignor_name(this: Assignor) -> (&'static str,) { let returned = (<Assignor>::name(this),); returned }
fn Assignor_from_name(name: &str) -> Option<Assignor> { <Assignor>::from_name(name) }
fn Assignor_subscription(this: Assignor, topics: &[String], owned: &[headwater_client::TopicPartition], generation: i32) -> Vec<u8> { <Assignor>::subscription(this, topics, owned, generation) }
fn Assignor_subscription_in(this: Assignor, rack: Option<&str>, topics: &[String], owned: &[headwater_client::TopicPartition], generation: i32) -> Vec<u8> { <Assignor>::subscription_in(this, rack, topics, owned, generation) }
fn Assignor_member(this: Assignor, id: &str, instance_id: Option<String>, bytes: &[u8]) -> Option<headwater_client::machine::assignor::Member> { <Assignor>::member(this, id, instance_id, bytes) }
fn Assignor_assign(this: Assignor, members: &[headwater_client::machine::assignor::Member], topics: &std::collections::BTreeMap<String, i32>) -> std::collections::BTreeMap<String, Vec<headwater_client::TopicPartition>> { <Assignor>::assign(this, members, topics) }
fn Assignor_traits(a: Box<Assignor>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::machine::assignor::Member
fn Member_members(a: &headwater_client::machine::assignor::Member) { match a { headwater_client::machine::assignor::Member { id: b0, instance_id: b1, topics: b2, owned: b3, generation: b4 } => { let _: *const String = b0; let _: *const Option<String> = b1; let _: *const Vec<String> = b2; let _: *const Vec<headwater_client::TopicPartition> = b3; let _: *const i32 = b4; } } }
fn Member_traits(a: Box<headwater_client::machine::assignor::Member>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_client::consumer::BatchInfo
fn BatchInfo_members(a: &BatchInfo) { match a { BatchInfo { base_offset: b0, last_offset: b1, producer_id: b2, producer_epoch: b3, base_sequence: b4, is_transactional: b5, codec: b6, size_bytes: b7, .. } => { let _: *const i64 = b0; let _: *const i64 = b1; let _: *const i64 = b2; let _: *const i16 = b3; let _: *const i32 = b4; let _: *const bool = b5; let _: *const Codec = b6; let _: *const usize = b7; } } }
fn BatchInfo_traits(a: Box<BatchInfo>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::shared::Generation
fn Generation_members(a: &Generation) { match a { Generation { id: b0, protocol: b1, member_id: b2, leader_id: b3, .. } => { let _: *const i32 = b0; let _: *const String = b1; let _: *const String = b2; let _: *const String = b3; } } }
fn Generation_traits(a: Box<Generation>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::shared::GroupEvent
fn GroupEvent_members(a: &GroupEvent) { match a { GroupEvent::Elected { generation: b0, members: b1 } => { let _: *const Generation = b0; let _: *const Vec<MemberMetadata> = b1; } GroupEvent::Assigned { generation: b0, assignment: b1 } => { let _: *const Generation = b0; let _: *const Vec<u8> = b1; } GroupEvent::Rebalancing => {  } GroupEvent::Lost => {  } } }
fn GroupEvent_traits(a: Box<GroupEvent>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::shared::MemberMetadata
fn MemberMetadata_members(a: &MemberMetadata) { match a { MemberMetadata { member_id: b0, instance_id: b1, metadata: b2, .. } => { let _: *const String = b0; let _: *const Option<String> = b1; let _: *const Vec<u8> = b2; } } }
fn MemberMetadata_traits(a: Box<MemberMetadata>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::admin::PartitionMetadata
fn Partition_members(a: &PartitionMetadata) { match a { PartitionMetadata { index: b0, leader: b1, leader_epoch: b2, replicas: b3, isr: b4, offline: b5 } => { let _: *const i32 = b0; let _: *const Option<i32> = b1; let _: *const i32 = b2; let _: *const Vec<i32> = b3; let _: *const Vec<i32> = b4; let _: *const Vec<i32> = b5; } } }
fn Partition_traits(a: Box<PartitionMetadata>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::admin::TopicMetadata
fn Topic_members(a: &TopicMetadata) { match a { TopicMetadata { name: b0, id: b1, internal: b2, partitions: b3 } => { let _: *const String = b0; let _: *const Uuid = b1; let _: *const bool = b2; let _: *const Vec<PartitionMetadata> = b3; } } }
fn Topic_partition<'this>(this: &'this TopicMetadata, index: i32) -> Option<&'this PartitionMetadata> { <TopicMetadata>::partition(this, index) }
fn Topic_traits(a: Box<TopicMetadata>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::machine::producer::Limits
fn Limits_members(a: &Limits) { match a { Limits { batch_size: b0, linger_ms: b1, max_in_flight: b2, retries: b3, delivery_timeout_ms: b4, max_request_size: b5, idempotent: b6, compression: b7 } => { let _: *const usize = b0; let _: *const u64 = b1; let _: *const usize = b2; let _: *const u32 = b3; let _: *const u64 = b4; let _: *const usize = b5; let _: *const bool = b6; let _: *const Compression = b7; } } }
fn Limits_traits(a: Box<Limits>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug> { a }

// headwater_client::consumer::RecordView
fn RecordView_members<'a>(a: &RecordView<'a>) { match a { RecordView { .. } => {  } } }
fn RecordView_offset<'a>(this: RecordView<'a>) -> i64 { <RecordView<'a>>::offset(this) }
fn RecordView_timestamp<'a>(this: RecordView<'a>) -> i64 { <RecordView<'a>>::timestamp(this) }
fn RecordView_key<'a>(this: RecordView<'a>) -> Option<&'a [u8]> { <RecordView<'a>>::key(this) }
fn RecordView_value<'a>(this: RecordView<'a>) -> Option<&'a [u8]> { <RecordView<'a>>::value(this) }
fn RecordView_headers<'a>(this: RecordView<'a>) -> impl Iterator<Item = (&'a [u8], Option<&'a [u8]>)> { <RecordView<'a>>::headers(this) }
fn RecordView_headers_is_send<'a>(this: RecordView<'a>) { send(<RecordView<'a>>::headers(this)) }
fn RecordView_headers_is_sync<'a>(this: RecordView<'a>) { sync(<RecordView<'a>>::headers(this)) }
fn RecordView_headers_is_unpin<'a>(this: RecordView<'a>) { unpin(<RecordView<'a>>::headers(this)) }
fn RecordView_traits<'a>(a: Box<RecordView<'a>>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug> { a }

// headwater_client::consumer::RecordViews
fn RecordViews_members<'a>(a: &RecordViews<'a>) { match a { RecordViews { .. } => {  } } }
fn RecordViews_traits<'a>(a: Box<RecordViews<'a>>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Iterator<Item = RecordView<'a>>> { a }
fn RecordViews_traits_2(a: Box<RecordViews<'_>>) -> Box<impl ?Sized + std::iter::ExactSizeIterator> { a }

// headwater_client::Target
fn Target_members(a: &Target) { match a { Target::Any => {  } Target::Controller => {  } Target::Node(b0) => { let _: *const i32 = b0; } Target::Leader(b0, b1) => { let _: *const String = b0; let _: *const i32 = b1; } Target::Group(b0) => { let _: *const String = b0; } Target::Transaction(b0) => { let _: *const String = b0; } } }
fn Target_traits(a: Box<Target>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::admin::TopicOrigins
fn TopicOrigins_members(a: &TopicOrigins) { match a { TopicOrigins { .. } => {  } } }
fn TopicOrigins_SETTING() -> &'static str { <TopicOrigins>::SETTING }
fn TopicOrigins_parse(text: &str) -> TopicOrigins { <TopicOrigins>::parse(text) }
fn TopicOrigins_of_copy(this: &TopicOrigins, topic_id: Uuid, end_offsets: &[i64]) -> TopicOrigins { <TopicOrigins>::of_copy(this, topic_id, end_offsets) }
fn TopicOrigins_nearest(this: &TopicOrigins) -> Option<Uuid> { <TopicOrigins>::nearest(this) }
fn TopicOrigins_end_offset(this: &TopicOrigins, topic_id: Uuid, partition: i32) -> Option<i64> { <TopicOrigins>::end_offset(this, topic_id, partition) }
fn TopicOrigins_traits(a: Box<TopicOrigins>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq + Eq + std::fmt::Display> { a }

// headwater_client::consumer::Discontinuity
fn Discontinuity_members(a: &Discontinuity) { match a { Discontinuity { partition: b0, kind: b1, position: b2, resume_at: b3, .. } => { let _: *const headwater_client::TopicPartition = b0; let _: *const DiscontinuityKind = b1; let _: *const LogPosition = b2; let _: *const LogPosition = b3; } } }
fn Discontinuity_traits(a: Box<Discontinuity>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + std::fmt::Display> { a }
fn Discontinuity_traits_2(a: Box<headwater_client::Error>) -> Box<impl ?Sized + From<Discontinuity>> { a }

// headwater_client::consumer::DiscontinuityKind
fn DiscontinuityKind_members(a: &DiscontinuityKind) { match a { DiscontinuityKind::TopicRecreated => {  } DiscontinuityKind::Truncated => {  } DiscontinuityKind::RecordsDeleted => {  } DiscontinuityKind::BeyondEnd => {  } _ => {  } } }
fn DiscontinuityKind_traits(a: Box<DiscontinuityKind>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::consumer::LogPosition
fn LogPosition_members(a: &LogPosition) { match a { LogPosition { topic_id: b0, offset: b1, leader_epoch: b2 } => { let _: *const Uuid = b0; let _: *const i64 = b1; let _: *const i32 = b2; } } }
fn LogPosition_traits(a: Box<LogPosition>) -> Box<impl ?Sized + Send + Sync + Unpin + for<'any> From<&'any CommittedOffset> + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }
fn LogPosition_traits_2(a: Box<CommittedOffset>) -> Box<impl ?Sized + From<LogPosition>> { a }

// headwater_client::consumer::PositionCheck
fn PositionCheck_members(a: &PositionCheck) { match a { PositionCheck::Valid(b0) => { let _: *const LogPosition = b0; } PositionCheck::Invalid(b0) => { let _: *const Discontinuity = b0; } } }
fn PositionCheck_traits(a: Box<PositionCheck>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::Delivery
fn Delivery_members(a: &headwater_client::Delivery) { match a { headwater_client::Delivery { .. } => {  } } }
fn Delivery_traits(a: Box<headwater_client::Delivery>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Future<Output = Result<RecordMetadata, headwater_client::Error>>> { a }

// headwater_client::Producer
fn Producer_members(a: &Producer) { match a { Producer { .. } => {  } } }
fn Producer_enqueue_all(this: &Producer, records: &[RecordRef<'_>]) -> impl Future<Output = headwater_client::Result<headwater_client::Delivery>> { <Producer>::enqueue_all(this, records) }
fn Producer_counters(this: &Producer) -> ProducerCounters { <Producer>::counters(this) }
fn Producer_new(runtime: &Runtime, config: ProducerConfig) -> Producer { <Producer>::new(runtime, config) }
fn Producer_from_properties(runtime: &Runtime, properties: &headwater_client::config::Properties) -> headwater_client::Result<Producer> { <Producer>::from_properties(runtime, properties) }
fn Producer_send(this: &Producer, record: headwater_client::Record) -> impl Future<Output = headwater_client::Result<RecordMetadata>> { <Producer>::send(this, record) }
fn Producer_enqueue(this: &Producer, record: headwater_client::Record) -> impl Future<Output = headwater_client::Result<headwater_client::Delivery>> { <Producer>::enqueue(this, record) }
fn Producer_enqueue_ref(this: &Producer, record: RecordRef<'_>) -> impl Future<Output = headwater_client::Result<headwater_client::Delivery>> { <Producer>::enqueue_ref(this, record) }
fn Producer_send_with(this: &Producer, record: headwater_client::Record, callback: impl FnOnce(headwater_client::Result<RecordMetadata>) + 'static) -> impl Future<Output = headwater_client::Result<()>> { <Producer>::send_with(this, record, callback) }
fn Producer_partitions_for(this: &Producer, topic: &str) -> impl Future<Output = headwater_client::Result<TopicMetadata>> { <Producer>::partitions_for(this, topic) }
fn Producer_last_refusal(this: &Producer) -> Option<(headwater_client::TopicPartition, headwater_client::Error)> { <Producer>::last_refusal(this) }
fn Producer_flush(this: &Producer) -> impl Future<Output = ()> { <Producer>::flush(this) }
fn Producer_close(this: &Producer) -> impl Future<Output = ()> { <Producer>::close(this) }
fn Producer_send_only_while(this: &Producer, condition: impl Fn() -> bool + 'static) { <Producer>::send_only_while(this, condition) }
fn Producer_traits(a: Box<Producer>) -> Box<impl ?Sized + Unpin + Clone> { a }

// headwater_client::Record
fn Record_members(a: &headwater_client::Record) { match a { headwater_client::Record { topic: b0, partition: b1, key: b2, value: b3, headers: b4, timestamp: b5 } => { let _: *const String = b0; let _: *const Option<i32> = b1; let _: *const Option<Vec<u8>> = b2; let _: *const Option<Vec<u8>> = b3; let _: *const Vec<(String, Option<Vec<u8>>)> = b4; let _: *const Option<i64> = b5; } } }
fn Record_new(topic: &str, value: impl Into<Vec<u8>>) -> headwater_client::Record { <headwater_client::Record>::new(topic, value) }
fn Record_with_key(this: headwater_client::Record, key: impl Into<Vec<u8>>) -> headwater_client::Record { <headwater_client::Record>::with_key(this, key) }
fn Record_with_header(this: headwater_client::Record, name: &str, value: impl Into<Vec<u8>>) -> headwater_client::Record { <headwater_client::Record>::with_header(this, name, value) }
fn Record_with_partition(this: headwater_client::Record, partition: i32) -> headwater_client::Record { <headwater_client::Record>::with_partition(this, partition) }
fn Record_with_timestamp(this: headwater_client::Record, timestamp_ms: i64) -> headwater_client::Record { <headwater_client::Record>::with_timestamp(this, timestamp_ms) }
fn Record_traits(a: Box<headwater_client::Record>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_client::RecordMetadata
fn RecordMetadata_members(a: &RecordMetadata) { match a { RecordMetadata { topic: b0, partition: b1, offset: b2, timestamp: b3 } => { let _: *const String = b0; let _: *const i32 = b1; let _: *const i64 = b2; let _: *const i64 = b3; } } }
fn RecordMetadata_traits(a: Box<RecordMetadata>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::producer::RecordRef
fn RecordRef_members<'a>(a: &RecordRef<'a>) { match a { RecordRef { topic: b0, partition: b1, key: b2, value: b3, headers: b4, timestamp: b5 } => { let _: *const &'a str = b0; let _: *const Option<i32> = b1; let _: *const Option<&'a [u8]> = b2; let _: *const Option<&'a [u8]> = b3; let _: *const &'a [headwater_client::producer::Header<'a>] = b4; let _: *const Option<i64> = b5; } } }
fn RecordRef_new<'a>(topic: &'a str, value: &'a [u8]) -> RecordRef<'a> { <RecordRef<'a>>::new(topic, value) }
fn RecordRef_traits<'a>(a: Box<RecordRef<'a>>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_client::producer::Partitioner
fn Partitioner_members(a: &Partitioner) { match a { Partitioner::Default => {  } Partitioner::RoundRobin => {  } } }
fn Partitioner_traits(a: Box<Partitioner>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::producer::ProducerConfig
fn ProducerConfig_members(a: &ProducerConfig) { match a { ProducerConfig { client: b0, acks: b1, limits: b2, buffer_memory: b3, max_block_ms: b4, partitioner: b5, ignore_keys: b6, adaptive: b7, availability_timeout_ms: b8 } => { let _: *const ClientConfig = b0; let _: *const i16 = b1; let _: *const Limits = b2; let _: *const u64 = b3; let _: *const u64 = b4; let _: *const Partitioner = b5; let _: *const bool = b6; let _: *const bool = b7; let _: *const u64 = b8; } } }
fn ProducerConfig_from_properties(given: &headwater_client::config::Properties) -> headwater_client::Result<(ProducerConfig, Vec<String>)> { <ProducerConfig>::from_properties(given) }
fn ProducerConfig_strict(given: &headwater_client::config::Properties) -> headwater_client::Result<(ProducerConfig, Vec<String>)> { <ProducerConfig>::strict(given) }
fn ProducerConfig_traits(a: Box<ProducerConfig>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_client::producer::ProducerCounters
fn ProducerCounters_members(a: &ProducerCounters) { match a { ProducerCounters { records: b0, failed_records: b1, batches: b2, retries: b3, sent_bytes: b4, buffered_bytes: b5, .. } => { let _: *const u64 = b0; let _: *const u64 = b1; let _: *const u64 = b2; let _: *const u64 = b3; let _: *const u64 = b4; let _: *const u64 = b5; } } }
fn ProducerCounters_traits(a: Box<ProducerCounters>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_client::producer::Transaction
fn Transaction_members<'p>(a: &Transaction<'p>) { match a { Transaction { .. } => {  } } }
fn Transaction_send(this: &Transaction<'_>, record: headwater_client::Record) -> impl Future<Output = headwater_client::Result<RecordMetadata>> { <Transaction<'_>>::send(this, record) }
fn Transaction_enqueue(this: &Transaction<'_>, record: headwater_client::Record) -> impl Future<Output = headwater_client::Result<headwater_client::Delivery>> { <Transaction<'_>>::enqueue(this, record) }
fn Transaction_enqueue_ref(this: &Transaction<'_>, record: RecordRef<'_>) -> impl Future<Output = headwater_client::Result<headwater_client::Delivery>> { <Transaction<'_>>::enqueue_ref(this, record) }
fn Transaction_enqueue_all(this: &Transaction<'_>, records: &[RecordRef<'_>]) -> impl Future<Output = headwater_client::Result<headwater_client::Delivery>> { <Transaction<'_>>::enqueue_all(this, records) }
fn Transaction_flush(this: &Transaction<'_>) -> impl Future<Output = ()> { <Transaction<'_>>::flush(this) }
fn Transaction_partitions_for(this: &Transaction<'_>, topic: &str) -> impl Future<Output = headwater_client::Result<TopicMetadata>> { <Transaction<'_>>::partitions_for(this, topic) }
fn Transaction_send_with(this: &Transaction<'_>, record: headwater_client::Record, callback: impl FnOnce(headwater_client::Result<RecordMetadata>) + 'static) -> impl Future<Output = headwater_client::Result<()>> { <Transaction<'_>>::send_with(this, record, callback) }
fn Transaction_send_offsets(this: &Transaction<'_>, group: &GroupMetadata, offsets: Offsets) -> impl Future<Output = headwater_client::Result<()>> { <Transaction<'_>>::send_offsets(this, group, offsets) }
fn Transaction_commit(this: Transaction<'_>) -> impl Future<Output = headwater_client::Result<()>> { <Transaction<'_>>::commit(this) }
fn Transaction_abort(this: Transaction<'_>) -> impl Future<Output = headwater_client::Result<()>> { <Transaction<'_>>::abort(this) }
fn Transaction_traits<'p>(a: Box<Transaction<'p>>) -> Box<impl ?Sized + Unpin> { a }

// headwater_client::producer::TransactionalProducer
fn TransactionalProducer_members(a: &TransactionalProducer) { match a { TransactionalProducer { .. } => {  } } }
fn TransactionalProducer_from_properties(runtime: &Runtime, properties: &headwater_client::config::Properties) -> impl Future<Output = headwater_client::Result<TransactionalProducer>> { <TransactionalProducer>::from_properties(runtime, properties) }
fn TransactionalProducer_begin<'this>(this: &'this mut TransactionalProducer) -> impl Future<Output = headwater_client::Result<Transaction<'this>>> { <TransactionalProducer>::begin(this) }
fn TransactionalProducer_counters(this: &TransactionalProducer) -> ProducerCounters { <TransactionalProducer>::counters(this) }
fn TransactionalProducer_close(this: TransactionalProducer) -> impl Future<Output = ()> { <TransactionalProducer>::close(this) }
fn TransactionalProducer_traits(a: Box<TransactionalProducer>) -> Box<impl ?Sized + Unpin> { a }

// headwater_client::run
fn run<T, E: From<headwater_client::Error>, F: Future<Output = Result<T, E>>>(main: impl FnOnce(Runtime) -> F) -> Result<T, E> { headwater_client::run::<T, E, F>(main) }

// headwater_client::share::ShareConsumer
fn ShareConsumer_members(a: &ShareConsumer) { match a { ShareConsumer { .. } => {  } } }
fn ShareConsumer_new(runtime: &Runtime, config: ShareConsumerConfig) -> ShareConsumer { <ShareConsumer>::new(runtime, config) }
fn ShareConsumer_from_properties(runtime: &Runtime, properties: &headwater_client::config::Properties) -> headwater_client::Result<ShareConsumer> { <ShareConsumer>::from_properties(runtime, properties) }
fn ShareConsumer_subscribe<S: AsRef<str>>(this: &ShareConsumer, topics: impl IntoIterator<Item = S>) -> headwater_client::Result<()> { <ShareConsumer>::subscribe::<S>(this, topics) }
fn ShareConsumer_assignment(this: &ShareConsumer) -> Vec<headwater_client::TopicPartition> { <ShareConsumer>::assignment(this) }
fn ShareConsumer_poll(this: &ShareConsumer, timeout: std::time::Duration) -> impl Future<Output = headwater_client::Result<ShareRecords>> { <ShareConsumer>::poll(this, timeout) }
fn ShareConsumer_commit(this: &ShareConsumer) -> impl Future<Output = headwater_client::Result<()>> { <ShareConsumer>::commit(this) }
fn ShareConsumer_renew(this: &ShareConsumer) -> impl Future<Output = headwater_client::Result<()>> { <ShareConsumer>::renew(this) }
fn ShareConsumer_close(this: &ShareConsumer) -> impl Future<Output = headwater_client::Result<()>> { <ShareConsumer>::close(this) }
fn ShareConsumer_traits(a: Box<ShareConsumer>) -> Box<impl ?Sized + Unpin> { a }

// headwater_client::share::AcknowledgementMode
fn AcknowledgementMode_members(a: &AcknowledgementMode) { match a { AcknowledgementMode::Implicit => {  } AcknowledgementMode::Explicit => {  } } }
fn AcknowledgementMode_traits(a: Box<AcknowledgementMode>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::share::AcquireMode
fn AcquireMode_members(a: &AcquireMode) { match a { AcquireMode::BatchOptimized => {  } AcquireMode::RecordLimit => {  } } }
fn AcquireMode_traits(a: Box<AcquireMode>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::share::ShareConsumerConfig
fn ShareConsumerConfig_members(a: &ShareConsumerConfig) { match a { ShareConsumerConfig { client: b0, group: b1, acknowledgement: b2, acquire: b3, create_topics: b4, check_crcs: b5, rack: b6, fetch_min_bytes: b7, fetch_max_bytes: b8, fetch_max_wait_ms: b9, max_poll_records: b10, max_poll_interval_ms: b11, .. } => { let _: *const ClientConfig = b0; let _: *const String = b1; let _: *const AcknowledgementMode = b2; let _: *const AcquireMode = b3; let _: *const bool = b4; let _: *const bool = b5; let _: *const Option<String> = b6; let _: *const i32 = b7; let _: *const i32 = b8; let _: *const i32 = b9; let _: *const i32 = b10; let _: *const u64 = b11; } } }
fn ShareConsumerConfig_from_properties(given: &headwater_client::config::Properties) -> headwater_client::Result<(ShareConsumerConfig, Vec<String>)> { <ShareConsumerConfig>::from_properties(given) }
fn ShareConsumerConfig_traits(a: Box<ShareConsumerConfig>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_client::share::ShareRecord
fn ShareRecord_members(a: &ShareRecord) { match a { ShareRecord { .. } => {  } } }
fn ShareRecord_delivery_count(this: &ShareRecord) -> i16 { <ShareRecord>::delivery_count(this) }
fn ShareRecord_accept(this: &ShareRecord) { <ShareRecord>::accept(this) }
fn ShareRecord_release(this: &ShareRecord) { <ShareRecord>::release(this) }
fn ShareRecord_reject(this: &ShareRecord) { <ShareRecord>::reject(this) }
fn ShareRecord_acknowledgement_result(this: &ShareRecord) -> Option<headwater_client::Result<()>> { <ShareRecord>::acknowledgement_result(this) }
fn ShareRecord_traits(a: Box<ShareRecord>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::ops::Deref<Target = SharedRecord> + std::fmt::Debug> { a }

// headwater_client::share::ShareRecords
fn ShareRecords_members(a: &ShareRecords) { match a { ShareRecords { .. } => {  } } }
fn ShareRecords_iter(this: &ShareRecords) -> ShareRecordsIter { <ShareRecords>::iter(this) }
fn ShareRecords_len(this: &ShareRecords) -> usize { <ShareRecords>::len(this) }
fn ShareRecords_is_empty(this: &ShareRecords) -> bool { <ShareRecords>::is_empty(this) }
fn ShareRecords_lock_duration(this: &ShareRecords) -> std::time::Duration { <ShareRecords>::lock_duration(this) }
fn ShareRecords_traits(a: Box<ShareRecords>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Default + std::fmt::Debug + IntoIterator<Item = ShareRecord, IntoIter = ShareRecordsIter>> { a }
fn ShareRecords_traits_2(a: Box<&ShareRecords>) -> Box<impl ?Sized + IntoIterator<Item = ShareRecord, IntoIter = ShareRecordsIter>> { a }

// headwater_client::share::ShareRecordsIter
fn ShareRecordsIter_members(a: &ShareRecordsIter) { match a { ShareRecordsIter { .. } => {  } } }
fn ShareRecordsIter_traits(a: Box<ShareRecordsIter>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Iterator<Item = ShareRecord>> { a }

// headwater_client::shared::ClientThread
fn ClientThread_members(a: &ClientThread) { match a { ClientThread { .. } => {  } } }
fn ClientThread_common() -> headwater_client::Result<ClientThread> { <ClientThread>::common() }
fn ClientThread_on(runtime: &Runtime) -> ClientThread { <ClientThread>::on(runtime) }
fn ClientThread_start(name: &str) -> std::io::Result<ClientThread> { <ClientThread>::start(name) }
fn ClientThread_run<T, F>(this: &ClientThread, work: impl FnOnce(Runtime) -> F + Send + 'static) -> impl Future<Output = headwater_client::Result<T>> where T: Send + 'static, F: Future<Output = T> + 'static { <ClientThread>::run::<T, F>(this, work) }
fn ClientThread_run_is_send<T: Send + Sync, F: Send + Sync>(this: &ClientThread, work: impl FnOnce(Runtime) -> F + Send + 'static + Send + Sync) where T: Send + 'static, F: Future<Output = T> + 'static { send(<ClientThread>::run::<T, F>(this, work)) }
fn ClientThread_traits(a: Box<ClientThread>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_client::shared::AdminBuilder
fn AdminBuilder_members(a: &AdminBuilder) { match a { AdminBuilder { .. } => {  } } }
fn AdminBuilder_set(this: AdminBuilder, key: &str, value: impl std::fmt::Display) -> AdminBuilder { <AdminBuilder>::set(this, key, value) }
fn AdminBuilder_set_all(this: AdminBuilder, properties: &headwater_client::config::Properties) -> AdminBuilder { <AdminBuilder>::set_all(this, properties) }
fn AdminBuilder_client_id(this: AdminBuilder, name: &str) -> AdminBuilder { <AdminBuilder>::client_id(this, name) }
fn AdminBuilder_request_timeout(this: AdminBuilder, timeout: std::time::Duration) -> AdminBuilder { <AdminBuilder>::request_timeout(this, timeout) }
fn AdminBuilder_login(this: AdminBuilder, credentials: Credentials) -> AdminBuilder { <AdminBuilder>::login(this, credentials) }
fn AdminBuilder_thread(this: AdminBuilder, thread: &ClientThread) -> AdminBuilder { <AdminBuilder>::thread(this, thread) }
fn AdminBuilder_timeout(this: AdminBuilder, timeout: std::time::Duration) -> AdminBuilder { <AdminBuilder>::timeout(this, timeout) }
fn AdminBuilder_config(this: &AdminBuilder) -> headwater_client::Result<ClientConfig> { <AdminBuilder>::config(this) }
fn AdminBuilder_build(this: AdminBuilder) -> headwater_client::Result<SharedAdmin> { <AdminBuilder>::build(this) }
fn AdminBuilder_traits(a: Box<AdminBuilder>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_client::shared::SharedAdmin
fn SharedAdmin_members(a: &SharedAdmin) { match a { SharedAdmin { .. } => {  } } }
fn SharedAdmin_builder(bootstrap_servers: &str) -> AdminBuilder { <SharedAdmin>::builder(bootstrap_servers) }
fn SharedAdmin_run<T: Send + 'static>(this: &SharedAdmin, work: impl AsyncFnOnce(&Admin) -> T + Send + 'static) -> impl Future<Output = headwater_client::Result<T>> { <SharedAdmin>::run::<T>(this, work) }
fn SharedAdmin_run_is_send<T: Send + 'static + Send + Sync>(this: &SharedAdmin, work: impl AsyncFnOnce(&Admin) -> T + Send + 'static + Send + Sync) { send(<SharedAdmin>::run::<T>(this, work)) }
fn SharedAdmin_describe_cluster(this: &SharedAdmin) -> impl Future<Output = headwater_client::Result<ClusterDescription>> { <SharedAdmin>::describe_cluster(this) }
fn SharedAdmin_describe_cluster_is_send(this: &SharedAdmin) { send(<SharedAdmin>::describe_cluster(this)) }
fn SharedAdmin_create_topic(this: &SharedAdmin, topic: NewTopic) -> impl Future<Output = headwater_client::Result<()>> { <SharedAdmin>::create_topic(this, topic) }
fn SharedAdmin_create_topic_is_send(this: &SharedAdmin, topic: NewTopic) { send(<SharedAdmin>::create_topic(this, topic)) }
fn SharedAdmin_delete_topic(this: &SharedAdmin, name: &str) -> impl Future<Output = headwater_client::Result<()>> { <SharedAdmin>::delete_topic(this, name) }
fn SharedAdmin_delete_topic_is_send(this: &SharedAdmin, name: &str) { send(<SharedAdmin>::delete_topic(this, name)) }
fn SharedAdmin_list_topics(this: &SharedAdmin) -> impl Future<Output = headwater_client::Result<Vec<TopicListing>>> { <SharedAdmin>::list_topics(this) }
fn SharedAdmin_list_topics_is_send(this: &SharedAdmin) { send(<SharedAdmin>::list_topics(this)) }
fn SharedAdmin_describe_topic(this: &SharedAdmin, name: &str) -> impl Future<Output = headwater_client::Result<TopicDescription>> { <SharedAdmin>::describe_topic(this, name) }
fn SharedAdmin_describe_topic_is_send(this: &SharedAdmin, name: &str) { send(<SharedAdmin>::describe_topic(this, name)) }
fn SharedAdmin_create_partitions(this: &SharedAdmin, topic: &str, total: i32) -> impl Future<Output = headwater_client::Result<()>> { <SharedAdmin>::create_partitions(this, topic, total) }
fn SharedAdmin_create_partitions_is_send(this: &SharedAdmin, topic: &str, total: i32) { send(<SharedAdmin>::create_partitions(this, topic, total)) }
fn SharedAdmin_topic_config(this: &SharedAdmin, topic: &str) -> impl Future<Output = headwater_client::Result<Vec<ConfigEntry>>> { <SharedAdmin>::topic_config(this, topic) }
fn SharedAdmin_topic_config_is_send(this: &SharedAdmin, topic: &str) { send(<SharedAdmin>::topic_config(this, topic)) }
fn SharedAdmin_set_topic_config(this: &SharedAdmin, topic: &str, entries: &[(&str, Option<&str>)]) -> impl Future<Output = headwater_client::Result<()>> { <SharedAdmin>::set_topic_config(this, topic, entries) }
fn SharedAdmin_set_topic_config_is_send(this: &SharedAdmin, topic: &str, entries: &[(&str, Option<&str>)]) { send(<SharedAdmin>::set_topic_config(this, topic, entries)) }
fn SharedAdmin_list_offsets(this: &SharedAdmin, questions: Vec<(headwater_client::TopicPartition, OffsetSpec)>) -> impl Future<Output = headwater_client::Result<Each<headwater_client::TopicPartition, ListedOffset>>> { <SharedAdmin>::list_offsets(this, questions) }
fn SharedAdmin_list_offsets_is_send(this: &SharedAdmin, questions: Vec<(headwater_client::TopicPartition, OffsetSpec)>) { send(<SharedAdmin>::list_offsets(this, questions)) }
fn SharedAdmin_list_groups(this: &SharedAdmin) -> impl Future<Output = headwater_client::Result<Vec<GroupListing>>> { <SharedAdmin>::list_groups(this) }
fn SharedAdmin_list_groups_is_send(this: &SharedAdmin) { send(<SharedAdmin>::list_groups(this)) }
fn SharedAdmin_describe_group(this: &SharedAdmin, group: &str) -> impl Future<Output = headwater_client::Result<ConsumerGroupDescription>> { <SharedAdmin>::describe_group(this, group) }
fn SharedAdmin_describe_group_is_send(this: &SharedAdmin, group: &str) { send(<SharedAdmin>::describe_group(this, group)) }
fn SharedAdmin_list_group_offsets(this: &SharedAdmin, group: &str) -> impl Future<Output = headwater_client::Result<Vec<(headwater_client::TopicPartition, CommittedOffset)>>> { <SharedAdmin>::list_group_offsets(this, group) }
fn SharedAdmin_list_group_offsets_is_send(this: &SharedAdmin, group: &str) { send(<SharedAdmin>::list_group_offsets(this, group)) }
fn SharedAdmin_last_committed_offsets(this: &SharedAdmin, group: &str) -> impl Future<Output = headwater_client::Result<Vec<(headwater_client::TopicPartition, CommittedOffset)>>> { <SharedAdmin>::last_committed_offsets(this, group) }
fn SharedAdmin_last_committed_offsets_is_send(this: &SharedAdmin, group: &str) { send(<SharedAdmin>::last_committed_offsets(this, group)) }
fn SharedAdmin_alter_group_offsets(this: &SharedAdmin, group: &str, offsets: Vec<(headwater_client::TopicPartition, CommittedOffset)>) -> impl Future<Output = headwater_client::Result<()>> { <SharedAdmin>::alter_group_offsets(this, group, offsets) }
fn SharedAdmin_alter_group_offsets_is_send(this: &SharedAdmin, group: &str, offsets: Vec<(headwater_client::TopicPartition, CommittedOffset)>) { send(<SharedAdmin>::alter_group_offsets(this, group, offsets)) }
fn SharedAdmin_delete_group(this: &SharedAdmin, group: &str) -> impl Future<Output = headwater_client::Result<()>> { <SharedAdmin>::delete_group(this, group) }
fn SharedAdmin_delete_group_is_send(this: &SharedAdmin, group: &str) { send(<SharedAdmin>::delete_group(this, group)) }
fn SharedAdmin_traits(a: Box<SharedAdmin>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_client::shared::BaseConfig
fn BaseConfig_members(a: &BaseConfig) { match a { BaseConfig { .. } => {  } } }
fn BaseConfig_from_properties(properties: &headwater_client::config::Properties) -> headwater_client::Result<BaseConfig> { <BaseConfig>::from_properties(properties) }
fn BaseConfig_login(this: BaseConfig, credentials: Credentials) -> BaseConfig { <BaseConfig>::login(this, credentials) }
fn BaseConfig_token_provider(this: BaseConfig, provider: impl TokenProvider) -> BaseConfig { <BaseConfig>::token_provider(this, provider) }
fn BaseConfig_thread(this: BaseConfig, thread: &ClientThread) -> BaseConfig { <BaseConfig>::thread(this, thread) }
fn BaseConfig_admin(this: &BaseConfig) -> AdminBuilder { <BaseConfig>::admin(this) }
fn BaseConfig_producer(this: &BaseConfig) -> ProducerBuilder { <BaseConfig>::producer(this) }
fn BaseConfig_group_member(this: &BaseConfig, group: &str, protocol_type: &str) -> GroupMemberBuilder { <BaseConfig>::group_member(this, group, protocol_type) }
fn BaseConfig_topic_log(this: &BaseConfig, topic: &str) -> TopicLogBuilder { <BaseConfig>::topic_log(this, topic) }
fn BaseConfig_consumer(this: &BaseConfig) -> ConsumerBuilder { <BaseConfig>::consumer(this) }
fn BaseConfig_local_admin(this: &BaseConfig, runtime: &Runtime, overrides: &headwater_client::config::Properties) -> headwater_client::Result<Admin> { <BaseConfig>::local_admin(this, runtime, overrides) }
fn BaseConfig_local_consumer(this: &BaseConfig, runtime: &Runtime, overrides: &headwater_client::config::Properties) -> headwater_client::Result<Consumer> { <BaseConfig>::local_consumer(this, runtime, overrides) }
fn BaseConfig_local_producer(this: &BaseConfig, runtime: &Runtime, overrides: &headwater_client::config::Properties) -> headwater_client::Result<Producer> { <BaseConfig>::local_producer(this, runtime, overrides) }
fn BaseConfig_local_transactional_producer(this: &BaseConfig, runtime: &Runtime, overrides: &headwater_client::config::Properties) -> impl Future<Output = headwater_client::Result<TransactionalProducer>> { <BaseConfig>::local_transactional_producer(this, runtime, overrides) }
fn BaseConfig_traits(a: Box<BaseConfig>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_client::shared::ConsumerBuilder
fn ConsumerBuilder_members(a: &ConsumerBuilder) { match a { ConsumerBuilder { .. } => {  } } }
fn ConsumerBuilder_set(this: ConsumerBuilder, key: &str, value: impl std::fmt::Display) -> ConsumerBuilder { <ConsumerBuilder>::set(this, key, value) }
fn ConsumerBuilder_set_all(this: ConsumerBuilder, properties: &headwater_client::config::Properties) -> ConsumerBuilder { <ConsumerBuilder>::set_all(this, properties) }
fn ConsumerBuilder_client_id(this: ConsumerBuilder, name: &str) -> ConsumerBuilder { <ConsumerBuilder>::client_id(this, name) }
fn ConsumerBuilder_request_timeout(this: ConsumerBuilder, timeout: std::time::Duration) -> ConsumerBuilder { <ConsumerBuilder>::request_timeout(this, timeout) }
fn ConsumerBuilder_login(this: ConsumerBuilder, credentials: Credentials) -> ConsumerBuilder { <ConsumerBuilder>::login(this, credentials) }
fn ConsumerBuilder_thread(this: ConsumerBuilder, thread: &ClientThread) -> ConsumerBuilder { <ConsumerBuilder>::thread(this, thread) }
fn ConsumerBuilder_group(this: ConsumerBuilder, id: &str) -> ConsumerBuilder { <ConsumerBuilder>::group(this, id) }
fn ConsumerBuilder_instance_id(this: ConsumerBuilder, id: &str) -> ConsumerBuilder { <ConsumerBuilder>::instance_id(this, id) }
fn ConsumerBuilder_group_protocol(this: ConsumerBuilder, protocol: GroupProtocol) -> ConsumerBuilder { <ConsumerBuilder>::group_protocol(this, protocol) }
fn ConsumerBuilder_start_at(this: ConsumerBuilder, policy: ResetPolicy) -> ConsumerBuilder { <ConsumerBuilder>::start_at(this, policy) }
fn ConsumerBuilder_commit_by_hand(this: ConsumerBuilder) -> ConsumerBuilder { <ConsumerBuilder>::commit_by_hand(this) }
fn ConsumerBuilder_isolation(this: ConsumerBuilder, level: IsolationLevel) -> ConsumerBuilder { <ConsumerBuilder>::isolation(this, level) }
fn ConsumerBuilder_max_poll_records(this: ConsumerBuilder, records: usize) -> ConsumerBuilder { <ConsumerBuilder>::max_poll_records(this, records) }
fn ConsumerBuilder_max_poll_interval(this: ConsumerBuilder, interval: std::time::Duration) -> ConsumerBuilder { <ConsumerBuilder>::max_poll_interval(this, interval) }
fn ConsumerBuilder_config(this: &ConsumerBuilder) -> headwater_client::Result<ConsumerConfig> { <ConsumerBuilder>::config(this) }
fn ConsumerBuilder_build(this: ConsumerBuilder) -> headwater_client::Result<SharedConsumer> { <ConsumerBuilder>::build(this) }
fn ConsumerBuilder_traits(a: Box<ConsumerBuilder>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_client::shared::ConsumerStream
fn ConsumerStream_members<'a>(a: &ConsumerStream<'a>) { match a { ConsumerStream { .. } => {  } } }
fn ConsumerStream_traits<'a>(a: Box<ConsumerStream<'a>>) -> Box<impl ?Sized + Send + Unpin> { a }
fn ConsumerStream_traits_2(a: Box<ConsumerStream<'_>>) -> Box<impl ?Sized + std::fmt::Debug + futures_core::Stream<Item = Result<ConsumerRecord, headwater_client::Error>>> { a }

// headwater_client::shared::SharedConsumer
fn SharedConsumer_members(a: &SharedConsumer) { match a { SharedConsumer { .. } => {  } } }
fn SharedConsumer_builder(bootstrap_servers: &str) -> ConsumerBuilder { <SharedConsumer>::builder(bootstrap_servers) }
fn SharedConsumer_subscribe<S: AsRef<str>>(this: &mut SharedConsumer, topics: impl IntoIterator<Item = S>) -> impl Future<Output = headwater_client::Result<()>> { <SharedConsumer>::subscribe::<S>(this, topics) }
fn SharedConsumer_subscribe_is_send<S: AsRef<str> + Send + Sync>(this: &mut SharedConsumer, topics: impl IntoIterator<Item = S, IntoIter: Send + Sync> + Send + Sync) { send(<SharedConsumer>::subscribe::<S>(this, topics)) }
fn SharedConsumer_subscribe_pattern(this: &mut SharedConsumer, pattern: &str) -> impl Future<Output = headwater_client::Result<()>> { <SharedConsumer>::subscribe_pattern(this, pattern) }
fn SharedConsumer_subscribe_pattern_is_send(this: &mut SharedConsumer, pattern: &str) { send(<SharedConsumer>::subscribe_pattern(this, pattern)) }
fn SharedConsumer_set_listener(this: &mut SharedConsumer, listener: impl RebalanceListener + Send + 'static) -> impl Future<Output = headwater_client::Result<()>> { <SharedConsumer>::set_listener(this, listener) }
fn SharedConsumer_set_listener_is_send(this: &mut SharedConsumer, listener: impl RebalanceListener + Send + 'static + Send + Sync) { send(<SharedConsumer>::set_listener(this, listener)) }
fn SharedConsumer_assign(this: &mut SharedConsumer, partitions: Vec<headwater_client::TopicPartition>) -> impl Future<Output = headwater_client::Result<()>> { <SharedConsumer>::assign(this, partitions) }
fn SharedConsumer_assign_is_send(this: &mut SharedConsumer, partitions: Vec<headwater_client::TopicPartition>) { send(<SharedConsumer>::assign(this, partitions)) }
fn SharedConsumer_assignment(this: &SharedConsumer) -> impl Future<Output = headwater_client::Result<Vec<headwater_client::TopicPartition>>> { <SharedConsumer>::assignment(this) }
fn SharedConsumer_assignment_is_send(this: &SharedConsumer) { send(<SharedConsumer>::assignment(this)) }
fn SharedConsumer_poll(this: &mut SharedConsumer, timeout: std::time::Duration) -> impl Future<Output = headwater_client::Result<ConsumerRecords>> { <SharedConsumer>::poll(this, timeout) }
fn SharedConsumer_poll_is_send(this: &mut SharedConsumer, timeout: std::time::Duration) { send(<SharedConsumer>::poll(this, timeout)) }
fn SharedConsumer_poll_batch(this: &mut SharedConsumer, timeout: std::time::Duration) -> impl Future<Output = headwater_client::Result<Batch>> { <SharedConsumer>::poll_batch(this, timeout) }
fn SharedConsumer_poll_batch_is_send(this: &mut SharedConsumer, timeout: std::time::Duration) { send(<SharedConsumer>::poll_batch(this, timeout)) }
fn SharedConsumer_next_event(this: &mut SharedConsumer) -> impl Future<Output = headwater_client::Result<ConsumerEvent>> { <SharedConsumer>::next_event(this) }
fn SharedConsumer_next_event_is_send(this: &mut SharedConsumer) { send(<SharedConsumer>::next_event(this)) }
fn SharedConsumer_poll_event(this: &mut SharedConsumer, timeout: std::time::Duration) -> impl Future<Output = headwater_client::Result<ConsumerEvent>> { <SharedConsumer>::poll_event(this, timeout) }
fn SharedConsumer_poll_event_is_send(this: &mut SharedConsumer, timeout: std::time::Duration) { send(<SharedConsumer>::poll_event(this, timeout)) }
fn SharedConsumer_next(this: &mut SharedConsumer) -> impl Future<Output = headwater_client::Result<ConsumerRecord>> { <SharedConsumer>::next(this) }
fn SharedConsumer_next_is_send(this: &mut SharedConsumer) { send(<SharedConsumer>::next(this)) }
fn SharedConsumer_stream<'this>(this: &'this mut SharedConsumer) -> ConsumerStream<'this> { <SharedConsumer>::stream(this) }
fn SharedConsumer_commit(this: &SharedConsumer) -> impl Future<Output = headwater_client::Result<()>> { <SharedConsumer>::commit(this) }
fn SharedConsumer_commit_is_send(this: &SharedConsumer) { send(<SharedConsumer>::commit(this)) }
fn SharedConsumer_positions(this: &SharedConsumer) -> impl Future<Output = headwater_client::Result<Offsets>> { <SharedConsumer>::positions(this) }
fn SharedConsumer_positions_is_send(this: &SharedConsumer) { send(<SharedConsumer>::positions(this)) }
fn SharedConsumer_group_metadata(this: &SharedConsumer) -> impl Future<Output = headwater_client::Result<GroupMetadata>> { <SharedConsumer>::group_metadata(this) }
fn SharedConsumer_group_metadata_is_send(this: &SharedConsumer) { send(<SharedConsumer>::group_metadata(this)) }
fn SharedConsumer_commit_record(this: &SharedConsumer, record: &ConsumerRecord) -> impl Future<Output = headwater_client::Result<()>> { <SharedConsumer>::commit_record(this, record) }
fn SharedConsumer_commit_record_is_send(this: &SharedConsumer, record: &ConsumerRecord) { send(<SharedConsumer>::commit_record(this, record)) }
fn SharedConsumer_commit_offsets(this: &SharedConsumer, offsets: Offsets) -> impl Future<Output = headwater_client::Result<()>> { <SharedConsumer>::commit_offsets(this, offsets) }
fn SharedConsumer_commit_offsets_is_send(this: &SharedConsumer, offsets: Offsets) { send(<SharedConsumer>::commit_offsets(this, offsets)) }
fn SharedConsumer_position(this: &SharedConsumer, partition: &headwater_client::TopicPartition) -> impl Future<Output = headwater_client::Result<i64>> { <SharedConsumer>::position(this, partition) }
fn SharedConsumer_position_is_send(this: &SharedConsumer, partition: &headwater_client::TopicPartition) { send(<SharedConsumer>::position(this, partition)) }
fn SharedConsumer_seek(this: &mut SharedConsumer, partition: &headwater_client::TopicPartition, offset: i64) -> impl Future<Output = headwater_client::Result<()>> { <SharedConsumer>::seek(this, partition, offset) }
fn SharedConsumer_seek_is_send(this: &mut SharedConsumer, partition: &headwater_client::TopicPartition, offset: i64) { send(<SharedConsumer>::seek(this, partition, offset)) }
fn SharedConsumer_seek_to_beginning(this: &mut SharedConsumer, partitions: &[headwater_client::TopicPartition]) -> impl Future<Output = headwater_client::Result<()>> { <SharedConsumer>::seek_to_beginning(this, partitions) }
fn SharedConsumer_seek_to_beginning_is_send(this: &mut SharedConsumer, partitions: &[headwater_client::TopicPartition]) { send(<SharedConsumer>::seek_to_beginning(this, partitions)) }
fn SharedConsumer_seek_to_end(this: &mut SharedConsumer, partitions: &[headwater_client::TopicPartition]) -> impl Future<Output = headwater_client::Result<()>> { <SharedConsumer>::seek_to_end(this, partitions) }
fn SharedConsumer_seek_to_end_is_send(this: &mut SharedConsumer, partitions: &[headwater_client::TopicPartition]) { send(<SharedConsumer>::seek_to_end(this, partitions)) }
fn SharedConsumer_pause(this: &mut SharedConsumer, partitions: &[headwater_client::TopicPartition]) -> impl Future<Output = headwater_client::Result<()>> { <SharedConsumer>::pause(this, partitions) }
fn SharedConsumer_pause_is_send(this: &mut SharedConsumer, partitions: &[headwater_client::TopicPartition]) { send(<SharedConsumer>::pause(this, partitions)) }
fn SharedConsumer_resume(this: &mut SharedConsumer, partitions: &[headwater_client::TopicPartition]) -> impl Future<Output = headwater_client::Result<()>> { <SharedConsumer>::resume(this, partitions) }
fn SharedConsumer_resume_is_send(this: &mut SharedConsumer, partitions: &[headwater_client::TopicPartition]) { send(<SharedConsumer>::resume(this, partitions)) }
fn SharedConsumer_committed(this: &SharedConsumer, partitions: &[headwater_client::TopicPartition]) -> impl Future<Output = headwater_client::Result<Each<headwater_client::TopicPartition, Option<CommittedOffset>>>> { <SharedConsumer>::committed(this, partitions) }
fn SharedConsumer_committed_is_send(this: &SharedConsumer, partitions: &[headwater_client::TopicPartition]) { send(<SharedConsumer>::committed(this, partitions)) }
fn SharedConsumer_lag(this: &SharedConsumer, partition: &headwater_client::TopicPartition) -> impl Future<Output = headwater_client::Result<Option<i64>>> { <SharedConsumer>::lag(this, partition) }
fn SharedConsumer_lag_is_send(this: &SharedConsumer, partition: &headwater_client::TopicPartition) { send(<SharedConsumer>::lag(this, partition)) }
fn SharedConsumer_list_offsets(this: &SharedConsumer, wanted: Vec<(headwater_client::TopicPartition, OffsetSpec)>) -> impl Future<Output = headwater_client::Result<Each<headwater_client::TopicPartition, ListedOffset>>> { <SharedConsumer>::list_offsets(this, wanted) }
fn SharedConsumer_list_offsets_is_send(this: &SharedConsumer, wanted: Vec<(headwater_client::TopicPartition, OffsetSpec)>) { send(<SharedConsumer>::list_offsets(this, wanted)) }
fn SharedConsumer_partitions_for(this: &SharedConsumer, topic: &str) -> impl Future<Output = headwater_client::Result<TopicMetadata>> { <SharedConsumer>::partitions_for(this, topic) }
fn SharedConsumer_partitions_for_is_send(this: &SharedConsumer, topic: &str) { send(<SharedConsumer>::partitions_for(this, topic)) }
fn SharedConsumer_counters(this: &SharedConsumer) -> impl Future<Output = headwater_client::Result<ConsumerCounters>> { <SharedConsumer>::counters(this) }
fn SharedConsumer_counters_is_send(this: &SharedConsumer) { send(<SharedConsumer>::counters(this)) }
fn SharedConsumer_run<T: Send + 'static>(this: &mut SharedConsumer, work: impl AsyncFnOnce(&Consumer) -> T + Send + 'static) -> impl Future<Output = headwater_client::Result<T>> { <SharedConsumer>::run::<T>(this, work) }
fn SharedConsumer_run_is_send<T: Send + 'static + Send + Sync>(this: &mut SharedConsumer, work: impl AsyncFnOnce(&Consumer) -> T + Send + 'static + Send + Sync) { send(<SharedConsumer>::run::<T>(this, work)) }
fn SharedConsumer_unsubscribe(this: &mut SharedConsumer) -> impl Future<Output = headwater_client::Result<()>> { <SharedConsumer>::unsubscribe(this) }
fn SharedConsumer_unsubscribe_is_send(this: &mut SharedConsumer) { send(<SharedConsumer>::unsubscribe(this)) }
fn SharedConsumer_close(this: SharedConsumer) -> impl Future<Output = headwater_client::Result<()>> { <SharedConsumer>::close(this) }
fn SharedConsumer_close_is_send(this: SharedConsumer) { send(<SharedConsumer>::close(this)) }
fn SharedConsumer_report_discontinuities(this: &mut SharedConsumer) -> impl Future<Output = headwater_client::Result<()>> { <SharedConsumer>::report_discontinuities(this) }
fn SharedConsumer_report_discontinuities_is_send(this: &mut SharedConsumer) { send(<SharedConsumer>::report_discontinuities(this)) }
fn SharedConsumer_passed_recreations(this: &SharedConsumer) -> impl Future<Output = headwater_client::Result<u64>> { <SharedConsumer>::passed_recreations(this) }
fn SharedConsumer_passed_recreations_is_send(this: &SharedConsumer) { send(<SharedConsumer>::passed_recreations(this)) }
fn SharedConsumer_resume_after(this: &mut SharedConsumer, discontinuity: &Discontinuity) -> impl Future<Output = headwater_client::Result<()>> { <SharedConsumer>::resume_after(this, discontinuity) }
fn SharedConsumer_resume_after_is_send(this: &mut SharedConsumer, discontinuity: &Discontinuity) { send(<SharedConsumer>::resume_after(this, discontinuity)) }
fn SharedConsumer_seek_to_position(this: &mut SharedConsumer, partition: &headwater_client::TopicPartition, position: LogPosition) -> impl Future<Output = headwater_client::Result<()>> { <SharedConsumer>::seek_to_position(this, partition, position) }
fn SharedConsumer_seek_to_position_is_send(this: &mut SharedConsumer, partition: &headwater_client::TopicPartition, position: LogPosition) { send(<SharedConsumer>::seek_to_position(this, partition, position)) }
fn SharedConsumer_check_positions(this: &SharedConsumer, positions: Vec<(headwater_client::TopicPartition, LogPosition)>) -> impl Future<Output = headwater_client::Result<Each<headwater_client::TopicPartition, PositionCheck>>> { <SharedConsumer>::check_positions(this, positions) }
fn SharedConsumer_check_positions_is_send(this: &SharedConsumer, positions: Vec<(headwater_client::TopicPartition, LogPosition)>) { send(<SharedConsumer>::check_positions(this, positions)) }
fn SharedConsumer_traits(a: Box<SharedConsumer>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug> { a }

// headwater_client::shared::BrokerDescription
fn BrokerDescription_members(a: &BrokerDescription) { match a { BrokerDescription { id: b0, host: b1, port: b2, rack: b3, .. } => { let _: *const i32 = b0; let _: *const String = b1; let _: *const u16 = b2; let _: *const Option<String> = b3; } } }
fn BrokerDescription_traits(a: Box<BrokerDescription>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::shared::ClusterDescription
fn ClusterDescription_members(a: &ClusterDescription) { match a { ClusterDescription { id: b0, controller: b1, brokers: b2, .. } => { let _: *const String = b0; let _: *const Option<i32> = b1; let _: *const Vec<BrokerDescription> = b2; } } }
fn ClusterDescription_traits(a: Box<ClusterDescription>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::shared::ConfigEntry
fn ConfigEntry_members(a: &ConfigEntry) { match a { ConfigEntry { name: b0, value: b1, is_default: b2, is_read_only: b3, is_sensitive: b4, .. } => { let _: *const String = b0; let _: *const Option<String> = b1; let _: *const bool = b2; let _: *const bool = b3; let _: *const bool = b4; } } }
fn ConfigEntry_traits(a: Box<ConfigEntry>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::shared::ConsumerGroupDescription
fn ConsumerGroupDescription_members(a: &ConsumerGroupDescription) { match a { ConsumerGroupDescription { id: b0, protocol: b1, state: b2, assignor: b3, members: b4, .. } => { let _: *const String = b0; let _: *const GroupProtocol = b1; let _: *const String = b2; let _: *const String = b3; let _: *const Vec<MemberDescription> = b4; } } }
fn ConsumerGroupDescription_traits(a: Box<ConsumerGroupDescription>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + From<GroupDescription>> { a }

// headwater_client::shared::GroupListing
fn GroupListing_members(a: &GroupListing) { match a { GroupListing { id: b0, state: b1, kind: b2, .. } => { let _: *const String = b0; let _: *const String = b1; let _: *const String = b2; } } }
fn GroupListing_traits(a: Box<GroupListing>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::shared::MemberDescription
fn MemberDescription_members(a: &MemberDescription) { match a { MemberDescription { id: b0, instance_id: b1, client_id: b2, host: b3, assignment: b4, .. } => { let _: *const String = b0; let _: *const Option<String> = b1; let _: *const String = b2; let _: *const String = b3; let _: *const Vec<headwater_client::TopicPartition> = b4; } } }
fn MemberDescription_traits(a: Box<MemberDescription>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::shared::GroupMember
fn GroupMember_members(a: &GroupMember) { match a { GroupMember { .. } => {  } } }
fn GroupMember_builder(bootstrap_servers: &str, group: &str, protocol_type: &str) -> GroupMemberBuilder { <GroupMember>::builder(bootstrap_servers, group, protocol_type) }
fn GroupMember_next(this: &mut GroupMember) -> impl Future<Output = headwater_client::Result<GroupEvent>> { <GroupMember>::next(this) }
fn GroupMember_next_is_send(this: &mut GroupMember) { send(<GroupMember>::next(this)) }
fn GroupMember_next_is_sync(this: &mut GroupMember) { sync(<GroupMember>::next(this)) }
fn GroupMember_assign(this: &GroupMember, generation: &Generation, assignments: impl IntoIterator<Item = (String, Vec<u8>)>) { <GroupMember>::assign(this, generation, assignments) }
fn GroupMember_set_protocols(this: &GroupMember, protocols: impl IntoIterator<Item = (String, Vec<u8>)>) -> headwater_client::Result<()> { <GroupMember>::set_protocols(this, protocols) }
fn GroupMember_rejoin(this: &GroupMember) { <GroupMember>::rejoin(this) }
fn GroupMember_leave(this: GroupMember) -> impl Future<Output = headwater_client::Result<()>> { <GroupMember>::leave(this) }
fn GroupMember_leave_is_send(this: GroupMember) { send(<GroupMember>::leave(this)) }
fn GroupMember_leave_is_sync(this: GroupMember) { sync(<GroupMember>::leave(this)) }
fn GroupMember_traits(a: Box<GroupMember>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug> { a }

// headwater_client::shared::GroupMemberBuilder
fn GroupMemberBuilder_members(a: &GroupMemberBuilder) { match a { GroupMemberBuilder { .. } => {  } } }
fn GroupMemberBuilder_set(this: GroupMemberBuilder, key: &str, value: impl std::fmt::Display) -> GroupMemberBuilder { <GroupMemberBuilder>::set(this, key, value) }
fn GroupMemberBuilder_set_all(this: GroupMemberBuilder, properties: &headwater_client::config::Properties) -> GroupMemberBuilder { <GroupMemberBuilder>::set_all(this, properties) }
fn GroupMemberBuilder_client_id(this: GroupMemberBuilder, name: &str) -> GroupMemberBuilder { <GroupMemberBuilder>::client_id(this, name) }
fn GroupMemberBuilder_request_timeout(this: GroupMemberBuilder, timeout: std::time::Duration) -> GroupMemberBuilder { <GroupMemberBuilder>::request_timeout(this, timeout) }
fn GroupMemberBuilder_login(this: GroupMemberBuilder, credentials: Credentials) -> GroupMemberBuilder { <GroupMemberBuilder>::login(this, credentials) }
fn GroupMemberBuilder_thread(this: GroupMemberBuilder, thread: &ClientThread) -> GroupMemberBuilder { <GroupMemberBuilder>::thread(this, thread) }
fn GroupMemberBuilder_protocol(this: GroupMemberBuilder, name: &str, metadata: impl Into<Vec<u8>>) -> GroupMemberBuilder { <GroupMemberBuilder>::protocol(this, name, metadata) }
fn GroupMemberBuilder_session_timeout(this: GroupMemberBuilder, timeout: std::time::Duration) -> GroupMemberBuilder { <GroupMemberBuilder>::session_timeout(this, timeout) }
fn GroupMemberBuilder_heartbeat_interval(this: GroupMemberBuilder, interval: std::time::Duration) -> GroupMemberBuilder { <GroupMemberBuilder>::heartbeat_interval(this, interval) }
fn GroupMemberBuilder_rebalance_timeout(this: GroupMemberBuilder, timeout: std::time::Duration) -> GroupMemberBuilder { <GroupMemberBuilder>::rebalance_timeout(this, timeout) }
fn GroupMemberBuilder_build(this: GroupMemberBuilder) -> headwater_client::Result<GroupMember> { <GroupMemberBuilder>::build(this) }
fn GroupMemberBuilder_traits(a: Box<GroupMemberBuilder>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_client::shared::Acks
fn Acks_members(a: &Acks) { match a { Acks::All => {  } Acks::Leader => {  } Acks::None => {  } _ => {  } } }
fn Acks_traits(a: Box<Acks>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::shared::ProducerBuilder
fn ProducerBuilder_members(a: &ProducerBuilder) { match a { ProducerBuilder { .. } => {  } } }
fn ProducerBuilder_set(this: ProducerBuilder, key: &str, value: impl std::fmt::Display) -> ProducerBuilder { <ProducerBuilder>::set(this, key, value) }
fn ProducerBuilder_set_all(this: ProducerBuilder, properties: &headwater_client::config::Properties) -> ProducerBuilder { <ProducerBuilder>::set_all(this, properties) }
fn ProducerBuilder_client_id(this: ProducerBuilder, name: &str) -> ProducerBuilder { <ProducerBuilder>::client_id(this, name) }
fn ProducerBuilder_request_timeout(this: ProducerBuilder, timeout: std::time::Duration) -> ProducerBuilder { <ProducerBuilder>::request_timeout(this, timeout) }
fn ProducerBuilder_login(this: ProducerBuilder, credentials: Credentials) -> ProducerBuilder { <ProducerBuilder>::login(this, credentials) }
fn ProducerBuilder_thread(this: ProducerBuilder, thread: &ClientThread) -> ProducerBuilder { <ProducerBuilder>::thread(this, thread) }
fn ProducerBuilder_acks(this: ProducerBuilder, acks: Acks) -> ProducerBuilder { <ProducerBuilder>::acks(this, acks) }
fn ProducerBuilder_compression(this: ProducerBuilder, codec: Codec) -> ProducerBuilder { <ProducerBuilder>::compression(this, codec) }
fn ProducerBuilder_linger(this: ProducerBuilder, linger: std::time::Duration) -> ProducerBuilder { <ProducerBuilder>::linger(this, linger) }
fn ProducerBuilder_batch_bytes(this: ProducerBuilder, bytes: usize) -> ProducerBuilder { <ProducerBuilder>::batch_bytes(this, bytes) }
fn ProducerBuilder_delivery_timeout(this: ProducerBuilder, timeout: std::time::Duration) -> ProducerBuilder { <ProducerBuilder>::delivery_timeout(this, timeout) }
fn ProducerBuilder_config(this: &ProducerBuilder) -> headwater_client::Result<ProducerConfig> { <ProducerBuilder>::config(this) }
fn ProducerBuilder_build(this: ProducerBuilder) -> headwater_client::Result<SharedProducer> { <ProducerBuilder>::build(this) }
fn ProducerBuilder_build_transactional(this: ProducerBuilder, id: &str) -> impl Future<Output = headwater_client::Result<SharedTransactionalProducer>> { <ProducerBuilder>::build_transactional(this, id) }
fn ProducerBuilder_build_transactional_is_send(this: ProducerBuilder, id: &str) { send(<ProducerBuilder>::build_transactional(this, id)) }
fn ProducerBuilder_build_transactional_is_sync(this: ProducerBuilder, id: &str) { sync(<ProducerBuilder>::build_transactional(this, id)) }
fn ProducerBuilder_traits(a: Box<ProducerBuilder>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_client::shared::SharedDelivery
fn SharedDelivery_members(a: &SharedDelivery) { match a { SharedDelivery { .. } => {  } } }
fn SharedDelivery_traits(a: Box<SharedDelivery>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Future<Output = Result<RecordMetadata, headwater_client::Error>>> { a }

// headwater_client::shared::SharedProducer
fn SharedProducer_members(a: &SharedProducer) { match a { SharedProducer { .. } => {  } } }
fn SharedProducer_builder(bootstrap_servers: &str) -> ProducerBuilder { <SharedProducer>::builder(bootstrap_servers) }
fn SharedProducer_new(thread: &ClientThread, config: ProducerConfig) -> headwater_client::Result<SharedProducer> { <SharedProducer>::new(thread, config) }
fn SharedProducer_from_properties(thread: &ClientThread, properties: &headwater_client::config::Properties) -> headwater_client::Result<SharedProducer> { <SharedProducer>::from_properties(thread, properties) }
fn SharedProducer_send(this: &SharedProducer, record: headwater_client::Record) -> impl Future<Output = headwater_client::Result<RecordMetadata>> { <SharedProducer>::send(this, record) }
fn SharedProducer_send_is_send(this: &SharedProducer, record: headwater_client::Record) { send(<SharedProducer>::send(this, record)) }
fn SharedProducer_enqueue(this: &SharedProducer, record: headwater_client::Record) -> impl Future<Output = headwater_client::Result<SharedDelivery>> { <SharedProducer>::enqueue(this, record) }
fn SharedProducer_enqueue_is_send(this: &SharedProducer, record: headwater_client::Record) { send(<SharedProducer>::enqueue(this, record)) }
fn SharedProducer_enqueue_ref(this: &SharedProducer, record: RecordRef<'_>) -> impl Future<Output = headwater_client::Result<SharedDelivery>> { <SharedProducer>::enqueue_ref(this, record) }
fn SharedProducer_enqueue_ref_is_send(this: &SharedProducer, record: RecordRef<'_>) { send(<SharedProducer>::enqueue_ref(this, record)) }
fn SharedProducer_counters(this: &SharedProducer) -> impl Future<Output = headwater_client::Result<ProducerCounters>> { <SharedProducer>::counters(this) }
fn SharedProducer_counters_is_send(this: &SharedProducer) { send(<SharedProducer>::counters(this)) }
fn SharedProducer_counters_is_sync(this: &SharedProducer) { sync(<SharedProducer>::counters(this)) }
fn SharedProducer_try_enqueue(this: &SharedProducer, record: headwater_client::Record) -> Result<SharedDelivery, TryEnqueueError> { <SharedProducer>::try_enqueue(this, record) }
fn SharedProducer_flush(this: &SharedProducer) -> impl Future<Output = headwater_client::Result<()>> { <SharedProducer>::flush(this) }
fn SharedProducer_flush_is_send(this: &SharedProducer) { send(<SharedProducer>::flush(this)) }
fn SharedProducer_flush_is_sync(this: &SharedProducer) { sync(<SharedProducer>::flush(this)) }
fn SharedProducer_close(this: &SharedProducer) -> impl Future<Output = headwater_client::Result<()>> { <SharedProducer>::close(this) }
fn SharedProducer_close_is_send(this: &SharedProducer) { send(<SharedProducer>::close(this)) }
fn SharedProducer_close_is_sync(this: &SharedProducer) { sync(<SharedProducer>::close(this)) }
fn SharedProducer_traits(a: Box<SharedProducer>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_client::shared::TryEnqueueError
fn TryEnqueueError_members(a: &TryEnqueueError) { match a { TryEnqueueError::Full(b0) => { let _: *const headwater_client::Record = b0; } TryEnqueueError::Closed(b0) => { let _: *const headwater_client::Record = b0; } _ => {  } } }
fn TryEnqueueError_into_record(this: TryEnqueueError) -> headwater_client::Record { <TryEnqueueError>::into_record(this) }
fn TryEnqueueError_traits(a: Box<TryEnqueueError>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + std::error::Error + std::fmt::Display> { a }

// headwater_client::shared::ConsumerRecord
fn ConsumerRecord_members(a: &ConsumerRecord) { match a { ConsumerRecord { topic: b0, topic_id: b1, partition: b2, offset: b3, leader_epoch: b4, timestamp: b5, log_append_time: b6, key: b7, value: b8, headers: b9, .. } => { let _: *const std::sync::Arc<str> = b0; let _: *const Uuid = b1; let _: *const i32 = b2; let _: *const i64 = b3; let _: *const i32 = b4; let _: *const i64 = b5; let _: *const bool = b6; let _: *const Option<Vec<u8>> = b7; let _: *const Option<Vec<u8>> = b8; let _: *const Vec<(String, Option<Vec<u8>>)> = b9; } } }
fn ConsumerRecord_topic_partition(this: &ConsumerRecord) -> headwater_client::TopicPartition { <ConsumerRecord>::topic_partition(this) }
fn ConsumerRecord_text<'this>(this: &'this ConsumerRecord) -> std::borrow::Cow<'this, str> { <ConsumerRecord>::text(this) }
fn ConsumerRecord_header<'this>(this: &'this ConsumerRecord, name: &str) -> Option<&'this [u8]> { <ConsumerRecord>::header(this, name) }
fn ConsumerRecord_traits(a: Box<ConsumerRecord>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_client::shared::ConsumerRecords
fn ConsumerRecords_members(a: &ConsumerRecords) { match a { ConsumerRecords { .. } => {  } } }
fn ConsumerRecords_len(this: &ConsumerRecords) -> usize { <ConsumerRecords>::len(this) }
fn ConsumerRecords_is_empty(this: &ConsumerRecords) -> bool { <ConsumerRecords>::is_empty(this) }
fn ConsumerRecords_iter<'this>(this: &'this ConsumerRecords) -> impl Iterator<Item = &'this ConsumerRecord> { <ConsumerRecords>::iter(this) }
fn ConsumerRecords_iter_is_send(this: &ConsumerRecords) { send(<ConsumerRecords>::iter(this)) }
fn ConsumerRecords_iter_is_sync(this: &ConsumerRecords) { sync(<ConsumerRecords>::iter(this)) }
fn ConsumerRecords_iter_is_unpin(this: &ConsumerRecords) { unpin(<ConsumerRecords>::iter(this)) }
fn ConsumerRecords_by_partition(this: ConsumerRecords) -> std::collections::BTreeMap<headwater_client::TopicPartition, Vec<ConsumerRecord>> { <ConsumerRecords>::by_partition(this) }
fn ConsumerRecords_traits(a: Box<ConsumerRecords>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + From<Batch> + IntoIterator<Item = ConsumerRecord, IntoIter = std::collections::vec_deque::IntoIter<ConsumerRecord>>> { a }

// headwater_client::shared::ShareConsumerBuilder
fn ShareConsumerBuilder_members(a: &ShareConsumerBuilder) { match a { ShareConsumerBuilder { .. } => {  } } }
fn ShareConsumerBuilder_set(this: ShareConsumerBuilder, key: &str, value: impl std::fmt::Display) -> ShareConsumerBuilder { <ShareConsumerBuilder>::set(this, key, value) }
fn ShareConsumerBuilder_set_all(this: ShareConsumerBuilder, properties: &headwater_client::config::Properties) -> ShareConsumerBuilder { <ShareConsumerBuilder>::set_all(this, properties) }
fn ShareConsumerBuilder_client_id(this: ShareConsumerBuilder, name: &str) -> ShareConsumerBuilder { <ShareConsumerBuilder>::client_id(this, name) }
fn ShareConsumerBuilder_request_timeout(this: ShareConsumerBuilder, timeout: std::time::Duration) -> ShareConsumerBuilder { <ShareConsumerBuilder>::request_timeout(this, timeout) }
fn ShareConsumerBuilder_login(this: ShareConsumerBuilder, credentials: Credentials) -> ShareConsumerBuilder { <ShareConsumerBuilder>::login(this, credentials) }
fn ShareConsumerBuilder_thread(this: ShareConsumerBuilder, thread: &ClientThread) -> ShareConsumerBuilder { <ShareConsumerBuilder>::thread(this, thread) }
fn ShareConsumerBuilder_acknowledgement_mode(this: ShareConsumerBuilder, mode: AcknowledgementMode) -> ShareConsumerBuilder { <ShareConsumerBuilder>::acknowledgement_mode(this, mode) }
fn ShareConsumerBuilder_acquire_mode(this: ShareConsumerBuilder, mode: AcquireMode) -> ShareConsumerBuilder { <ShareConsumerBuilder>::acquire_mode(this, mode) }
fn ShareConsumerBuilder_max_poll_records(this: ShareConsumerBuilder, records: usize) -> ShareConsumerBuilder { <ShareConsumerBuilder>::max_poll_records(this, records) }
fn ShareConsumerBuilder_config(this: &ShareConsumerBuilder) -> headwater_client::Result<ShareConsumerConfig> { <ShareConsumerBuilder>::config(this) }
fn ShareConsumerBuilder_build(this: ShareConsumerBuilder) -> headwater_client::Result<SharedShareConsumer> { <ShareConsumerBuilder>::build(this) }
fn ShareConsumerBuilder_traits(a: Box<ShareConsumerBuilder>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_client::shared::SharedShareConsumer
fn SharedShareConsumer_members(a: &SharedShareConsumer) { match a { SharedShareConsumer { .. } => {  } } }
fn SharedShareConsumer_builder(bootstrap_servers: &str, group: &str) -> ShareConsumerBuilder { <SharedShareConsumer>::builder(bootstrap_servers, group) }
fn SharedShareConsumer_subscribe<S: AsRef<str>>(this: &mut SharedShareConsumer, topics: impl IntoIterator<Item = S>) -> impl Future<Output = headwater_client::Result<()>> { <SharedShareConsumer>::subscribe::<S>(this, topics) }
fn SharedShareConsumer_subscribe_is_send<S: AsRef<str> + Send + Sync>(this: &mut SharedShareConsumer, topics: impl IntoIterator<Item = S, IntoIter: Send + Sync> + Send + Sync) { send(<SharedShareConsumer>::subscribe::<S>(this, topics)) }
fn SharedShareConsumer_poll(this: &mut SharedShareConsumer, timeout: std::time::Duration) -> impl Future<Output = headwater_client::Result<ShareRecords>> { <SharedShareConsumer>::poll(this, timeout) }
fn SharedShareConsumer_poll_is_send(this: &mut SharedShareConsumer, timeout: std::time::Duration) { send(<SharedShareConsumer>::poll(this, timeout)) }
fn SharedShareConsumer_commit(this: &mut SharedShareConsumer) -> impl Future<Output = headwater_client::Result<()>> { <SharedShareConsumer>::commit(this) }
fn SharedShareConsumer_commit_is_send(this: &mut SharedShareConsumer) { send(<SharedShareConsumer>::commit(this)) }
fn SharedShareConsumer_renew(this: &mut SharedShareConsumer) -> impl Future<Output = headwater_client::Result<()>> { <SharedShareConsumer>::renew(this) }
fn SharedShareConsumer_renew_is_send(this: &mut SharedShareConsumer) { send(<SharedShareConsumer>::renew(this)) }
fn SharedShareConsumer_close(this: SharedShareConsumer) -> impl Future<Output = headwater_client::Result<()>> { <SharedShareConsumer>::close(this) }
fn SharedShareConsumer_close_is_send(this: SharedShareConsumer) { send(<SharedShareConsumer>::close(this)) }
fn SharedShareConsumer_traits(a: Box<SharedShareConsumer>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug> { a }

// headwater_client::shared::LogEntry
fn LogEntry_members(a: &LogEntry) { match a { LogEntry { key: b0, value: b1, headers: b2, .. } => { let _: *const Vec<u8> = b0; let _: *const Option<Vec<u8>> = b1; let _: *const Vec<(String, Option<Vec<u8>>)> = b2; } } }
fn LogEntry_put(key: impl Into<Vec<u8>>, value: impl Into<Vec<u8>>) -> LogEntry { <LogEntry>::put(key, value) }
fn LogEntry_delete(key: impl Into<Vec<u8>>) -> LogEntry { <LogEntry>::delete(key) }
fn LogEntry_with_header(this: LogEntry, name: &str, value: impl Into<Vec<u8>>) -> LogEntry { <LogEntry>::with_header(this, name, value) }
fn LogEntry_traits(a: Box<LogEntry>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::shared::TopicLog
fn TopicLog_members(a: &TopicLog) { match a { TopicLog { .. } => {  } } }
fn TopicLog_exclusive_writer(this: &TopicLog, transactional_id: &str, first: LogEntry) -> impl Future<Output = headwater_client::Result<ExclusiveWriter>> { <TopicLog>::exclusive_writer(this, transactional_id, first) }
fn TopicLog_exclusive_writer_is_send(this: &TopicLog, transactional_id: &str, first: LogEntry) { send(<TopicLog>::exclusive_writer(this, transactional_id, first)) }
fn TopicLog_transactional_writer(this: &TopicLog, transactional_id: &str) -> impl Future<Output = headwater_client::Result<TopicLogWriter>> { <TopicLog>::transactional_writer(this, transactional_id) }
fn TopicLog_transactional_writer_is_send(this: &TopicLog, transactional_id: &str) { send(<TopicLog>::transactional_writer(this, transactional_id)) }
fn TopicLog_builder(bootstrap_servers: &str, topic: &str) -> TopicLogBuilder { <TopicLog>::builder(bootstrap_servers, topic) }
fn TopicLog_topic<'this>(this: &'this TopicLog) -> (&'this str,) { let returned = (<TopicLog>::topic(this),); returned }
fn TopicLog_read_to_end(this: &TopicLog) -> impl Future<Output = headwater_client::Result<()>> { <TopicLog>::read_to_end(this) }
fn TopicLog_read_to_end_is_send(this: &TopicLog) { send(<TopicLog>::read_to_end(this)) }
fn TopicLog_write(this: &TopicLog, entry: LogEntry) -> impl Future<Output = headwater_client::Result<RecordMetadata>> { <TopicLog>::write(this, entry) }
fn TopicLog_write_is_send(this: &TopicLog, entry: LogEntry) { send(<TopicLog>::write(this, entry)) }
fn TopicLog_write_all(this: &TopicLog, entries: impl IntoIterator<Item = LogEntry>) -> impl Future<Output = headwater_client::Result<Vec<RecordMetadata>>> { <TopicLog>::write_all(this, entries) }
fn TopicLog_write_all_is_send(this: &TopicLog, entries: impl IntoIterator<Item = LogEntry, IntoIter: Send + Sync> + Send + Sync) { send(<TopicLog>::write_all(this, entries)) }
fn TopicLog_close(this: &TopicLog) -> impl Future<Output = ()> { <TopicLog>::close(this) }
fn TopicLog_close_is_send(this: &TopicLog) { send(<TopicLog>::close(this)) }
fn TopicLog_traits(a: Box<TopicLog>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_client::shared::TopicLogBuilder
fn TopicLogBuilder_members(a: &TopicLogBuilder) { match a { TopicLogBuilder { .. } => {  } } }
fn TopicLogBuilder_set(this: TopicLogBuilder, key: &str, value: impl std::fmt::Display) -> TopicLogBuilder { <TopicLogBuilder>::set(this, key, value) }
fn TopicLogBuilder_set_all(this: TopicLogBuilder, properties: &headwater_client::config::Properties) -> TopicLogBuilder { <TopicLogBuilder>::set_all(this, properties) }
fn TopicLogBuilder_client_id(this: TopicLogBuilder, name: &str) -> TopicLogBuilder { <TopicLogBuilder>::client_id(this, name) }
fn TopicLogBuilder_request_timeout(this: TopicLogBuilder, timeout: std::time::Duration) -> TopicLogBuilder { <TopicLogBuilder>::request_timeout(this, timeout) }
fn TopicLogBuilder_login(this: TopicLogBuilder, credentials: Credentials) -> TopicLogBuilder { <TopicLogBuilder>::login(this, credentials) }
fn TopicLogBuilder_thread(this: TopicLogBuilder, thread: &ClientThread) -> TopicLogBuilder { <TopicLogBuilder>::thread(this, thread) }
fn TopicLogBuilder_partitions(this: TopicLogBuilder, count: i32) -> TopicLogBuilder { <TopicLogBuilder>::partitions(this, count) }
fn TopicLogBuilder_replication_factor(this: TopicLogBuilder, replicas: i16) -> TopicLogBuilder { <TopicLogBuilder>::replication_factor(this, replicas) }
fn TopicLogBuilder_topic_config(this: TopicLogBuilder, key: &str, value: impl std::fmt::Display) -> TopicLogBuilder { <TopicLogBuilder>::topic_config(this, key, value) }
fn TopicLogBuilder_timeout(this: TopicLogBuilder, timeout: std::time::Duration) -> TopicLogBuilder { <TopicLogBuilder>::timeout(this, timeout) }
fn TopicLogBuilder_open(this: TopicLogBuilder, apply: impl FnMut(ConsumerRecord) + Send + 'static) -> impl Future<Output = headwater_client::Result<TopicLog>> { <TopicLogBuilder>::open(this, apply) }
fn TopicLogBuilder_open_is_send(this: TopicLogBuilder, apply: impl FnMut(ConsumerRecord) + Send + 'static + Send + Sync) { send(<TopicLogBuilder>::open(this, apply)) }
fn TopicLogBuilder_open_lazily(this: TopicLogBuilder, apply: impl FnMut(ConsumerRecord) + Send + 'static) -> impl Future<Output = headwater_client::Result<TopicLog>> { <TopicLogBuilder>::open_lazily(this, apply) }
fn TopicLogBuilder_open_lazily_is_send(this: TopicLogBuilder, apply: impl FnMut(ConsumerRecord) + Send + 'static + Send + Sync) { send(<TopicLogBuilder>::open_lazily(this, apply)) }
fn TopicLogBuilder_traits(a: Box<TopicLogBuilder>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_client::shared::ExclusiveWriter
fn ExclusiveWriter_members(a: &ExclusiveWriter) { match a { ExclusiveWriter { .. } => {  } } }
fn ExclusiveWriter_write_all(this: &mut ExclusiveWriter, entries: impl IntoIterator<Item = LogEntry>) -> impl Future<Output = headwater_client::Result<i64>> { <ExclusiveWriter>::write_all(this, entries) }
fn ExclusiveWriter_write_all_is_send(this: &mut ExclusiveWriter, entries: impl IntoIterator<Item = LogEntry, IntoIter: Send + Sync> + Send + Sync) { send(<ExclusiveWriter>::write_all(this, entries)) }
fn ExclusiveWriter_traits(a: Box<ExclusiveWriter>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug> { a }

// headwater_client::shared::TopicLogWriter
fn TopicLogWriter_members(a: &TopicLogWriter) { match a { TopicLogWriter { .. } => {  } } }
fn TopicLogWriter_write(this: &mut TopicLogWriter, entry: LogEntry) -> impl Future<Output = headwater_client::Result<RecordMetadata>> { <TopicLogWriter>::write(this, entry) }
fn TopicLogWriter_write_is_send(this: &mut TopicLogWriter, entry: LogEntry) { send(<TopicLogWriter>::write(this, entry)) }
fn TopicLogWriter_write_all(this: &mut TopicLogWriter, entries: impl IntoIterator<Item = LogEntry>) -> impl Future<Output = headwater_client::Result<Vec<RecordMetadata>>> { <TopicLogWriter>::write_all(this, entries) }
fn TopicLogWriter_write_all_is_send(this: &mut TopicLogWriter, entries: impl IntoIterator<Item = LogEntry, IntoIter: Send + Sync> + Send + Sync) { send(<TopicLogWriter>::write_all(this, entries)) }
fn TopicLogWriter_close(this: TopicLogWriter) -> impl Future<Output = ()> { <TopicLogWriter>::close(this) }
fn TopicLogWriter_close_is_send(this: TopicLogWriter) { send(<TopicLogWriter>::close(this)) }
fn TopicLogWriter_close_is_sync(this: TopicLogWriter) { sync(<TopicLogWriter>::close(this)) }
fn TopicLogWriter_traits(a: Box<TopicLogWriter>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug> { a }

// headwater_client::shared::SharedTransaction
fn SharedTransaction_members<'p>(a: &SharedTransaction<'p>) { match a { SharedTransaction { .. } => {  } } }
fn SharedTransaction_send(this: &SharedTransaction<'_>, record: headwater_client::Record) -> impl Future<Output = headwater_client::Result<RecordMetadata>> { <SharedTransaction<'_>>::send(this, record) }
fn SharedTransaction_send_is_send(this: &SharedTransaction<'_>, record: headwater_client::Record) { send(<SharedTransaction<'_>>::send(this, record)) }
fn SharedTransaction_send_is_sync(this: &SharedTransaction<'_>, record: headwater_client::Record) { sync(<SharedTransaction<'_>>::send(this, record)) }
fn SharedTransaction_enqueue(this: &SharedTransaction<'_>, record: headwater_client::Record) -> impl Future<Output = headwater_client::Result<SharedDelivery>> { <SharedTransaction<'_>>::enqueue(this, record) }
fn SharedTransaction_enqueue_is_send(this: &SharedTransaction<'_>, record: headwater_client::Record) { send(<SharedTransaction<'_>>::enqueue(this, record)) }
fn SharedTransaction_enqueue_is_sync(this: &SharedTransaction<'_>, record: headwater_client::Record) { sync(<SharedTransaction<'_>>::enqueue(this, record)) }
fn SharedTransaction_enqueue_ref(this: &SharedTransaction<'_>, record: RecordRef<'_>) -> impl Future<Output = headwater_client::Result<SharedDelivery>> { <SharedTransaction<'_>>::enqueue_ref(this, record) }
fn SharedTransaction_enqueue_ref_is_send(this: &SharedTransaction<'_>, record: RecordRef<'_>) { send(<SharedTransaction<'_>>::enqueue_ref(this, record)) }
fn SharedTransaction_enqueue_ref_is_sync(this: &SharedTransaction<'_>, record: RecordRef<'_>) { sync(<SharedTransaction<'_>>::enqueue_ref(this, record)) }
fn SharedTransaction_send_offsets(this: &SharedTransaction<'_>, group: &GroupMetadata, offsets: Offsets) -> impl Future<Output = headwater_client::Result<()>> { <SharedTransaction<'_>>::send_offsets(this, group, offsets) }
fn SharedTransaction_send_offsets_is_send(this: &SharedTransaction<'_>, group: &GroupMetadata, offsets: Offsets) { send(<SharedTransaction<'_>>::send_offsets(this, group, offsets)) }
fn SharedTransaction_send_offsets_is_sync(this: &SharedTransaction<'_>, group: &GroupMetadata, offsets: Offsets) { sync(<SharedTransaction<'_>>::send_offsets(this, group, offsets)) }
fn SharedTransaction_commit(this: SharedTransaction<'_>) -> impl Future<Output = headwater_client::Result<()>> { <SharedTransaction<'_>>::commit(this) }
fn SharedTransaction_commit_is_send(this: SharedTransaction<'_>) { send(<SharedTransaction<'_>>::commit(this)) }
fn SharedTransaction_commit_is_sync(this: SharedTransaction<'_>) { sync(<SharedTransaction<'_>>::commit(this)) }
fn SharedTransaction_abort(this: SharedTransaction<'_>) -> impl Future<Output = headwater_client::Result<()>> { <SharedTransaction<'_>>::abort(this) }
fn SharedTransaction_abort_is_send(this: SharedTransaction<'_>) { send(<SharedTransaction<'_>>::abort(this)) }
fn SharedTransaction_abort_is_sync(this: SharedTransaction<'_>) { sync(<SharedTransaction<'_>>::abort(this)) }
fn SharedTransaction_traits<'p>(a: Box<SharedTransaction<'p>>) -> Box<impl ?Sized + Send + Sync + Unpin> { a }
fn SharedTransaction_traits_2(a: Box<SharedTransaction<'_>>) -> Box<impl ?Sized + std::fmt::Debug> { a }

// headwater_client::shared::SharedTransactionalProducer
fn SharedTransactionalProducer_members(a: &SharedTransactionalProducer) { match a { SharedTransactionalProducer { .. } => {  } } }
fn SharedTransactionalProducer_begin<'this>(this: &'this mut SharedTransactionalProducer) -> impl Future<Output = headwater_client::Result<SharedTransaction<'this>>> { <SharedTransactionalProducer>::begin(this) }
fn SharedTransactionalProducer_begin_is_send(this: &mut SharedTransactionalProducer) { send(<SharedTransactionalProducer>::begin(this)) }
fn SharedTransactionalProducer_begin_is_sync(this: &mut SharedTransactionalProducer) { sync(<SharedTransactionalProducer>::begin(this)) }
fn SharedTransactionalProducer_close(this: SharedTransactionalProducer) -> impl Future<Output = ()> { <SharedTransactionalProducer>::close(this) }
fn SharedTransactionalProducer_close_is_send(this: SharedTransactionalProducer) { send(<SharedTransactionalProducer>::close(this)) }
fn SharedTransactionalProducer_close_is_sync(this: SharedTransactionalProducer) { sync(<SharedTransactionalProducer>::close(this)) }
fn SharedTransactionalProducer_traits(a: Box<SharedTransactionalProducer>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug> { a }

// headwater_client::typed::Part
fn Part_members(a: &headwater_client::typed::Part) { match a { headwater_client::typed::Part::Key => {  } headwater_client::typed::Part::Value => {  } } }
fn Part_traits(a: Box<headwater_client::typed::Part>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::typed::TypedRecord
fn TypedRecord_members<K, V>(a: &TypedRecord<K, V>) { match a { TypedRecord { key: b0, value: b1, partition: b2, offset: b3, timestamp: b4, headers: b5 } => { let _: *const Option<K> = b0; let _: *const Option<V> = b1; let _: *const i32 = b2; let _: *const i64 = b3; let _: *const i64 = b4; let _: *const Vec<(String, Option<Vec<u8>>)> = b5; } } }
fn TypedRecord_traits<K, V>(a: Box<TypedRecord<K, V>>) -> Box<impl ?Sized + Send> where K: Send, V: Send { a }
fn TypedRecord_traits_2<K, V>(a: Box<TypedRecord<K, V>>) -> Box<impl ?Sized + Sync> where K: Sync, V: Sync { a }
fn TypedRecord_traits_3<K, V>(a: Box<TypedRecord<K, V>>) -> Box<impl ?Sized + Unpin> where K: Unpin, V: Unpin { a }
fn TypedRecord_traits_4<K: Clone, V: Clone>(a: Box<TypedRecord<K, V>>) -> Box<impl ?Sized + Clone> { a }
fn TypedRecord_traits_5<K: std::fmt::Debug, V: std::fmt::Debug>(a: Box<TypedRecord<K, V>>) -> Box<impl ?Sized + std::fmt::Debug> { a }
fn TypedRecord_traits_6<K: PartialEq, V: PartialEq>(a: Box<TypedRecord<K, V>>) -> Box<impl ?Sized + PartialEq> { a }
fn TypedRecord_traits_7<K: Eq, V: Eq>(a: Box<TypedRecord<K, V>>) -> Box<impl ?Sized + Eq> { a }

// headwater_client::typed::TypedTopic
fn TypedTopic_members<K, V>(a: &TypedTopic<K, V>) { match a { TypedTopic { .. } => {  } } }
fn TypedTopic_stream<'a, K, V>(this: &TypedTopic<K, V>, consumer: &'a Consumer) -> TypedStream<&'a Consumer, K, V> { <TypedTopic<K, V>>::stream(this, consumer) }
fn TypedTopic_into_stream<K, V>(this: &TypedTopic<K, V>, consumer: Consumer) -> TypedStream<Consumer, K, V> { <TypedTopic<K, V>>::into_stream(this, consumer) }
fn TypedTopic_new<K, V>(name: &str, key: impl headwater_client::typed::Format<K> + 'static, value: impl headwater_client::typed::Format<V> + 'static) -> TypedTopic<K, V> { <TypedTopic<K, V>>::new(name, key, value) }
fn TypedTopic_name<'this, K, V>(this: &'this TypedTopic<K, V>) -> (&'this str,) { let returned = (<TypedTopic<K, V>>::name(this),); returned }
fn TypedTopic_record<K, V>(this: &TypedTopic<K, V>, key: impl std::borrow::Borrow<K>, value: impl std::borrow::Borrow<V>) -> headwater_client::Result<headwater_client::Record> { <TypedTopic<K, V>>::record(this, key, value) }
fn TypedTopic_record_of<K, V>(this: &TypedTopic<K, V>, key: Option<&K>, value: Option<&V>) -> headwater_client::Result<headwater_client::Record> { <TypedTopic<K, V>>::record_of(this, key, value) }
fn TypedTopic_read<K, V>(this: &TypedTopic<K, V>, record: &ConsumedRecord<'_>) -> Result<TypedRecord<K, V>, Unreadable> { <TypedTopic<K, V>>::read(this, record) }
fn TypedTopic_records<K, V>(this: &TypedTopic<K, V>, batch: &Batch) -> impl Iterator<Item = Result<TypedRecord<K, V>, Unreadable>> { <TypedTopic<K, V>>::records(this, batch) }
fn TypedTopic_records_is_send<K: Send + Sync, V: Send + Sync>(this: &TypedTopic<K, V>, batch: &Batch) { send(<TypedTopic<K, V>>::records(this, batch)) }
fn TypedTopic_records_is_sync<K: Send + Sync, V: Send + Sync>(this: &TypedTopic<K, V>, batch: &Batch) { sync(<TypedTopic<K, V>>::records(this, batch)) }
fn TypedTopic_records_is_unpin<K: Send + Sync, V: Send + Sync>(this: &TypedTopic<K, V>, batch: &Batch) { unpin(<TypedTopic<K, V>>::records(this, batch)) }
fn TypedTopic_traits<K, V>(a: Box<TypedTopic<K, V>>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_client::typed::Unreadable
fn Unreadable_members(a: &Unreadable) { match a { Unreadable { part: b0, why: b1, record: b2 } => { let _: *const headwater_client::typed::Part = b0; let _: *const String = b1; let _: *const Box<OwnedRecord> = b2; } } }
fn Unreadable_place(this: &Unreadable) -> headwater_client::TopicPartition { <Unreadable>::place(this) }
fn Unreadable_traits(a: Box<Unreadable>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + std::error::Error + std::fmt::Display> { a }
fn Unreadable_traits_2(a: Box<headwater_client::Error>) -> Box<impl ?Sized + From<Unreadable>> { a }

// headwater_client::typed::AsyncDeserializer
fn AsyncDeserializer_decode<T, This: AsyncDeserializer<T>>(this: &This, field: headwater_client::typed::Field<'_>, bytes: &[u8], headers: &headwater_client::typed::Headers) -> impl Future<Output = Result<T, headwater_client::typed::FormatError>> + Send { <This as AsyncDeserializer<T>>::decode(this, field, bytes, headers) }
const _: () = { struct Own<This>(*const This); impl<T, This: AsyncDeserializer<T>> AsyncDeserializer<T> for Own<This> { fn decode(self: &Self, field: headwater_client::typed::Field<'_>, bytes: &[u8], headers: &headwater_client::typed::Headers) -> impl Future<Output = Result<T, headwater_client::typed::FormatError>> + Send { async { loop {} } } } };
fn AsyncDeserializer_traits<T, F: Deserializer<T> + Sync>(a: Box<Immediate<F>>) -> Box<impl ?Sized + AsyncDeserializer<T>> { a }

// headwater_client::typed::AsyncSerializer
fn AsyncSerializer_encode<T: ?Sized, This: AsyncSerializer<T>>(this: &This, field: headwater_client::typed::Field<'_>, value: &T, headers: &mut headwater_client::typed::Headers) -> impl Future<Output = Result<Vec<u8>, headwater_client::typed::FormatError>> + Send { <This as AsyncSerializer<T>>::encode(this, field, value, headers) }
const _: () = { struct Own<This>(*const This); impl<T: ?Sized, This: AsyncSerializer<T>> AsyncSerializer<T> for Own<This> { fn encode(self: &Self, field: headwater_client::typed::Field<'_>, value: &T, headers: &mut headwater_client::typed::Headers) -> impl Future<Output = Result<Vec<u8>, headwater_client::typed::FormatError>> + Send { async { loop {} } } } };
fn AsyncSerializer_traits<T: ?Sized + Sync, F: Serializer<T> + Sync>(a: Box<Immediate<F>>) -> Box<impl ?Sized + AsyncSerializer<T>> { a }

// headwater_client::typed::AsyncTopic
fn AsyncTopic_members<KeyFormat, ValueFormat>(a: &AsyncTopic<KeyFormat, ValueFormat>) { match a { AsyncTopic { .. } => {  } } }
fn AsyncTopic_new<KeyFormat, ValueFormat>(name: &str, key: KeyFormat, value: ValueFormat) -> AsyncTopic<KeyFormat, ValueFormat> { <AsyncTopic<KeyFormat, ValueFormat>>::new(name, key, value) }
fn AsyncTopic_name<'this, KeyFormat, ValueFormat>(this: &'this AsyncTopic<KeyFormat, ValueFormat>) -> (&'this str,) { let returned = (<AsyncTopic<KeyFormat, ValueFormat>>::name(this),); returned }
fn AsyncTopic_record<KeyFormat, ValueFormat, K: ?Sized, V: ?Sized>(this: &AsyncTopic<KeyFormat, ValueFormat>, key: &K, value: &V) -> impl Future<Output = headwater_client::Result<headwater_client::Record>> where KeyFormat: AsyncSerializer<K>, ValueFormat: AsyncSerializer<V> { <AsyncTopic<KeyFormat, ValueFormat>>::record::<K, V>(this, key, value) }
fn AsyncTopic_record_is_send<KeyFormat: Send + Sync, ValueFormat: Send + Sync, K: ?Sized + Send + Sync, V: ?Sized + Send + Sync>(this: &AsyncTopic<KeyFormat, ValueFormat>, key: &K, value: &V) where KeyFormat: AsyncSerializer<K>, ValueFormat: AsyncSerializer<V> { send(<AsyncTopic<KeyFormat, ValueFormat>>::record::<K, V>(this, key, value)) }
fn AsyncTopic_record_of<KeyFormat, ValueFormat, K: ?Sized, V: ?Sized>(this: &AsyncTopic<KeyFormat, ValueFormat>, key: Option<&K>, value: Option<&V>, headers: headwater_client::typed::Headers) -> impl Future<Output = headwater_client::Result<headwater_client::Record>> where KeyFormat: AsyncSerializer<K>, ValueFormat: AsyncSerializer<V> { <AsyncTopic<KeyFormat, ValueFormat>>::record_of::<K, V>(this, key, value, headers) }
fn AsyncTopic_record_of_is_send<KeyFormat: Send + Sync, ValueFormat: Send + Sync, K: ?Sized + Send + Sync, V: ?Sized + Send + Sync>(this: &AsyncTopic<KeyFormat, ValueFormat>, key: Option<&K>, value: Option<&V>, headers: headwater_client::typed::Headers) where KeyFormat: AsyncSerializer<K>, ValueFormat: AsyncSerializer<V> { send(<AsyncTopic<KeyFormat, ValueFormat>>::record_of::<K, V>(this, key, value, headers)) }
fn AsyncTopic_read<KeyFormat, ValueFormat, K, V>(this: &AsyncTopic<KeyFormat, ValueFormat>, record: &ConsumedRecord<'_>) -> impl Future<Output = Result<TypedRecord<K, V>, ReadError>> where KeyFormat: AsyncDeserializer<K>, ValueFormat: AsyncDeserializer<V> { <AsyncTopic<KeyFormat, ValueFormat>>::read::<K, V>(this, record) }
fn AsyncTopic_read_is_send<KeyFormat: Send + Sync, ValueFormat: Send + Sync, K: Send + Sync, V: Send + Sync>(this: &AsyncTopic<KeyFormat, ValueFormat>, record: &ConsumedRecord<'_>) where KeyFormat: AsyncDeserializer<K>, ValueFormat: AsyncDeserializer<V> { send(<AsyncTopic<KeyFormat, ValueFormat>>::read::<K, V>(this, record)) }
fn AsyncTopic_traits<KeyFormat, ValueFormat>(a: Box<AsyncTopic<KeyFormat, ValueFormat>>) -> Box<impl ?Sized + Send> where KeyFormat: Send, ValueFormat: Send { a }
fn AsyncTopic_traits_2<KeyFormat, ValueFormat>(a: Box<AsyncTopic<KeyFormat, ValueFormat>>) -> Box<impl ?Sized + Sync> where KeyFormat: Sync, ValueFormat: Sync { a }
fn AsyncTopic_traits_3<KeyFormat, ValueFormat>(a: Box<AsyncTopic<KeyFormat, ValueFormat>>) -> Box<impl ?Sized + Unpin> where KeyFormat: Unpin, ValueFormat: Unpin { a }
fn AsyncTopic_traits_4<KeyFormat: Clone, ValueFormat: Clone>(a: Box<AsyncTopic<KeyFormat, ValueFormat>>) -> Box<impl ?Sized + Clone> { a }
fn AsyncTopic_traits_5<KeyFormat: std::fmt::Debug, ValueFormat: std::fmt::Debug>(a: Box<AsyncTopic<KeyFormat, ValueFormat>>) -> Box<impl ?Sized + std::fmt::Debug> { a }

// headwater_client::typed::Field
fn Field_members<'a>(a: &headwater_client::typed::Field<'a>) { match a { headwater_client::typed::Field { topic: b0, part: b1, .. } => { let _: *const &'a str = b0; let _: *const headwater_client::typed::Part = b1; } } }
fn Field_new<'a>(topic: &'a str, part: headwater_client::typed::Part) -> headwater_client::typed::Field<'a> { <headwater_client::typed::Field<'a>>::new(topic, part) }
fn Field_traits<'a>(a: Box<headwater_client::typed::Field<'a>>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_client::typed::FormatError
fn FormatError_members(a: &headwater_client::typed::FormatError) { match a { headwater_client::typed::FormatError::Unfit(b0) => { let _: *const Unfit = b0; } headwater_client::typed::FormatError::Failed(b0) => { let _: *const headwater_client::Error = b0; } } }
fn FormatError_traits(a: Box<headwater_client::typed::FormatError>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + From<Unfit> + From<headwater_client::Error>> { a }

// headwater_client::typed::Headers
fn Headers_alias(a: Box<headwater_client::typed::Headers>) -> Box<Vec<(String, Option<Vec<u8>>)>> { a }

// headwater_client::typed::Immediate
fn Immediate_members<F>(a: &Immediate<F>) { match a { Immediate(b0) => { let _: *const F = b0; } } }
fn Immediate_traits<F>(a: Box<Immediate<F>>) -> Box<impl ?Sized + Send> where F: Send { a }
fn Immediate_traits_2<F>(a: Box<Immediate<F>>) -> Box<impl ?Sized + Sync> where F: Sync { a }
fn Immediate_traits_3<F>(a: Box<Immediate<F>>) -> Box<impl ?Sized + Unpin> where F: Unpin { a }
fn Immediate_traits_4<F: Clone>(a: Box<Immediate<F>>) -> Box<impl ?Sized + Clone> { a }
fn Immediate_traits_5<F: Copy>(a: Box<Immediate<F>>) -> Box<impl ?Sized + Copy> { a }
fn Immediate_traits_6<F: std::fmt::Debug>(a: Box<Immediate<F>>) -> Box<impl ?Sized + std::fmt::Debug> { a }
fn Immediate_traits_7<F: Default>(a: Box<Immediate<F>>) -> Box<impl ?Sized + Default> { a }
fn Immediate_traits_8<T: ?Sized + Sync, F: Serializer<T> + Sync>(a: Box<Immediate<F>>) -> Box<impl ?Sized + AsyncSerializer<T>> { a }
fn Immediate_traits_9<T, F: Deserializer<T> + Sync>(a: Box<Immediate<F>>) -> Box<impl ?Sized + AsyncDeserializer<T>> { a }

// headwater_client::typed::format::Bytes
fn Bytes_members(a: &headwater_client::typed::format::Bytes) { match a { headwater_client::typed::format::Bytes => {  } } }
fn Bytes_traits(a: Box<headwater_client::typed::format::Bytes>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + Serializer<Vec<u8>> + Serializer<[u8]> + Deserializer<Vec<u8>>> { a }

// headwater_client::typed::Deserializer
fn Deserializer_deserialize<T, This: Deserializer<T>>(this: &This, topic: &str, bytes: &[u8]) -> Result<T, Unfit> { <This as Deserializer<T>>::deserialize(this, topic, bytes) }
const _: () = { struct Own<This>(*const This); impl<T, This: Deserializer<T>> Deserializer<T> for Own<This> { fn deserialize(self: &Self, topic: &str, bytes: &[u8]) -> Result<T, Unfit> { loop {} } } };
fn Deserializer_dyn<T>(_: &dyn Deserializer<T>) {  }
fn Deserializer_traits(a: Box<headwater_client::typed::format::Bytes>) -> Box<impl ?Sized + Deserializer<Vec<u8>>> { a }
fn Deserializer_traits_2(a: Box<headwater_client::typed::format::Text>) -> Box<impl ?Sized + Deserializer<String>> { a }
fn Deserializer_traits_3(a: Box<LossyText>) -> Box<impl ?Sized + Deserializer<String>> { a }
fn Deserializer_traits_4(a: Box<headwater_client::typed::format::Number>) -> Box<impl ?Sized + Deserializer<i16> + Deserializer<i32> + Deserializer<i64> + Deserializer<f32> + Deserializer<f64> + Deserializer<bool>> { a }
fn Deserializer_traits_5<T: serde::de::DeserializeOwned>(a: Box<headwater_client::typed::format::Json>) -> Box<impl ?Sized + Deserializer<T>> { a }

// headwater_client::typed::Format
fn Format_supertraits<T, This: headwater_client::typed::Format<T>>(a: This) -> impl Serializer<T> + Deserializer<T> + Send + Sync { a }
fn Format_dyn<T>(_: &dyn headwater_client::typed::Format<T>) {  }
fn Format_traits<T, F: Serializer<T> + Deserializer<T> + Send + Sync>(a: Box<F>) -> Box<impl ?Sized + headwater_client::typed::Format<T>> { a }

// headwater_client::typed::format::Json
fn Json_members(a: &headwater_client::typed::format::Json) { match a { headwater_client::typed::format::Json => {  } } }
fn Json_traits(a: Box<headwater_client::typed::format::Json>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default> { a }
fn Json_traits_2<T: serde::Serialize + ?Sized>(a: Box<headwater_client::typed::format::Json>) -> Box<impl ?Sized + Serializer<T>> { a }
fn Json_traits_3<T: serde::de::DeserializeOwned>(a: Box<headwater_client::typed::format::Json>) -> Box<impl ?Sized + Deserializer<T>> { a }

// headwater_client::typed::format::LossyText
fn LossyText_members(a: &LossyText) { match a { LossyText => {  } } }
fn LossyText_traits(a: Box<LossyText>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + Serializer<String> + Deserializer<String>> { a }

// headwater_client::typed::format::Number
fn Number_members(a: &headwater_client::typed::format::Number) { match a { headwater_client::typed::format::Number => {  } } }
fn Number_traits(a: Box<headwater_client::typed::format::Number>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + Serializer<i16> + Deserializer<i16> + Serializer<i32> + Deserializer<i32> + Serializer<i64> + Deserializer<i64> + Serializer<f32> + Deserializer<f32> + Serializer<f64> + Deserializer<f64> + Serializer<bool> + Deserializer<bool>> { a }

// headwater_client::typed::Serializer
fn Serializer_serialize<T: ?Sized, This: Serializer<T>>(this: &This, topic: &str, value: &T) -> Result<Vec<u8>, Unfit> { <This as Serializer<T>>::serialize(this, topic, value) }
const _: () = { struct Own<This>(*const This); impl<T: ?Sized, This: Serializer<T>> Serializer<T> for Own<This> { fn serialize(self: &Self, topic: &str, value: &T) -> Result<Vec<u8>, Unfit> { loop {} } } };
fn Serializer_dyn<T: ?Sized>(_: &dyn Serializer<T>) {  }
fn Serializer_traits(a: Box<headwater_client::typed::format::Bytes>) -> Box<impl ?Sized + Serializer<Vec<u8>> + Serializer<[u8]>> { a }
fn Serializer_traits_2(a: Box<headwater_client::typed::format::Text>) -> Box<impl ?Sized + Serializer<String> + Serializer<str>> { a }
fn Serializer_traits_3(a: Box<LossyText>) -> Box<impl ?Sized + Serializer<String>> { a }
fn Serializer_traits_4(a: Box<headwater_client::typed::format::Number>) -> Box<impl ?Sized + Serializer<i16> + Serializer<i32> + Serializer<i64> + Serializer<f32> + Serializer<f64> + Serializer<bool>> { a }
fn Serializer_traits_5<T: serde::Serialize + ?Sized>(a: Box<headwater_client::typed::format::Json>) -> Box<impl ?Sized + Serializer<T>> { a }

// headwater_client::typed::format::Text
fn Text_members(a: &headwater_client::typed::format::Text) { match a { headwater_client::typed::format::Text => {  } } }
fn Text_traits(a: Box<headwater_client::typed::format::Text>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + Serializer<String> + Serializer<str> + Deserializer<String>> { a }

// headwater_client::typed::Unfit
fn Unfit_members(a: &Unfit) { match a { Unfit(b0) => { let _: *const String = b0; } } }
fn Unfit_traits(a: Box<Unfit>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + std::error::Error + std::fmt::Display> { a }
fn Unfit_traits_2(a: Box<headwater_client::typed::FormatError>) -> Box<impl ?Sized + From<Unfit>> { a }

// headwater_client::typed::TypedProducer
fn TypedProducer_members<K, V>(a: &TypedProducer<K, V>) { match a { TypedProducer { .. } => {  } } }
fn TypedProducer_new<K, V>(producer: &Producer, topic: TypedTopic<K, V>) -> TypedProducer<K, V> { <TypedProducer<K, V>>::new(producer, topic) }
fn TypedProducer_topic<'this, K, V>(this: &'this TypedProducer<K, V>) -> (&'this TypedTopic<K, V>,) { let returned = (<TypedProducer<K, V>>::topic(this),); returned }
fn TypedProducer_producer<'this, K, V>(this: &'this TypedProducer<K, V>) -> (&'this Producer,) { let returned = (<TypedProducer<K, V>>::producer(this),); returned }
fn TypedProducer_send<K, V>(this: &TypedProducer<K, V>, key: impl std::borrow::Borrow<K>, value: impl std::borrow::Borrow<V>) -> impl Future<Output = headwater_client::Result<RecordMetadata>> { <TypedProducer<K, V>>::send(this, key, value) }
fn TypedProducer_enqueue<K, V>(this: &TypedProducer<K, V>, key: impl std::borrow::Borrow<K>, value: impl std::borrow::Borrow<V>) -> impl Future<Output = headwater_client::Result<headwater_client::Delivery>> { <TypedProducer<K, V>>::enqueue(this, key, value) }
fn TypedProducer_send_tombstone<K, V>(this: &TypedProducer<K, V>, key: impl std::borrow::Borrow<K>) -> impl Future<Output = headwater_client::Result<RecordMetadata>> { <TypedProducer<K, V>>::send_tombstone(this, key) }
fn TypedProducer_traits<K, V>(a: Box<TypedProducer<K, V>>) -> Box<impl ?Sized + Unpin + Clone> { a }

// headwater_client::typed::ReadError
fn ReadError_members(a: &ReadError) { match a { ReadError::Client(b0) => { let _: *const headwater_client::Error = b0; } ReadError::Unreadable(b0) => { let _: *const Unreadable = b0; } } }
fn ReadError_traits(a: Box<ReadError>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + std::error::Error + std::fmt::Display> { a }
fn ReadError_traits_2(a: Box<headwater_client::Error>) -> Box<impl ?Sized + From<ReadError>> { a }

// headwater_client::typed::TypedStream
fn TypedStream_members<C, K, V>(a: &TypedStream<C, K, V>) { match a { TypedStream { .. } => {  } } }
fn TypedStream_next<C: std::borrow::Borrow<Consumer> + Unpin, K, V>(this: &mut TypedStream<C, K, V>) -> impl Future<Output = Option<Result<TypedRecord<K, V>, ReadError>>> { <TypedStream<C, K, V>>::next(this) }
fn TypedStream_consumer<'this, C: std::borrow::Borrow<Consumer> + Unpin, K, V>(this: &'this TypedStream<C, K, V>) -> (&'this Consumer,) { let returned = (<TypedStream<C, K, V>>::consumer(this),); returned }
fn TypedStream_into_consumer<C: std::borrow::Borrow<Consumer> + Unpin, K, V>(this: TypedStream<C, K, V>) -> C { <TypedStream<C, K, V>>::into_consumer(this) }
fn TypedStream_traits<C, K, V>(a: Box<TypedStream<C, K, V>>) -> Box<impl ?Sized + Unpin> where C: Unpin { a }
fn TypedStream_traits_2<C: std::borrow::Borrow<Consumer> + Unpin, K, V>(a: Box<TypedStream<C, K, V>>) -> Box<impl ?Sized + futures_core::Stream<Item = Result<TypedRecord<K, V>, ReadError>>> { a }
