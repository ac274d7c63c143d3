//! The public interface of `headwater_client` at commit e51ce38. Written by `api_codegen.py`; do not edit.
#![allow(warnings, unused, clippy::all, clippy::pedantic)]

use headwater_client::admin as _;
use headwater_client::config as _;
use headwater_client::consumer as _;
use headwater_client::machine as _;
use headwater_client::producer as _;
use headwater_client::shared as _;
use headwater_client::typed as _;
use headwater_client::ErrorCode as _;
use headwater_client::PartitionIndex as _;
use headwater_client::TopicPartition as _;
use headwater_client::Uuid as _;
use headwater_client::CONNECTED as _;
use headwater_client::NOT_CONNECTED as _;
use headwater_client::messages as _;
use headwater_client::Runtime as _;
use headwater_client::Admin as _;
use headwater_client::Batch as _;
use headwater_client::ConsumedRecord as _;
use headwater_client::Consumer as _;
use headwater_client::OwnedRecord as _;
use headwater_client::RecordStream as _;
use headwater_client::SharedRecord as _;
use headwater_client::Error as _;
use headwater_client::ErrorKind as _;
use headwater_client::Result as _;
use headwater_client::Request as _;
use headwater_client::Target as _;
use headwater_client::Delivery as _;
use headwater_client::Producer as _;
use headwater_client::Record as _;
use headwater_client::RecordMetadata as _;
use headwater_client::run as _;
use headwater_client::admin::FeatureUpdate as _;
use headwater_client::admin::AlterConfig as _;
use headwater_client::admin::AlterOperation as _;
use headwater_client::admin::ConfigEntries as _;
use headwater_client::admin::ConfigResource as _;
use headwater_client::admin::ResourceType as _;
use headwater_client::admin::PartitionDescription as _;
use headwater_client::admin::TopicDescription as _;
use headwater_client::admin::CommittedOffset as _;
use headwater_client::admin::GroupDescription as _;
use headwater_client::admin::MemberToRemove as _;
use headwater_client::admin::IsolationLevel as _;
use headwater_client::admin::ListedOffset as _;
use headwater_client::admin::OffsetSpec as _;
use headwater_client::admin::ElectionType as _;
use headwater_client::admin::QuotaChanges as _;
use headwater_client::admin::QuotaEntity as _;
use headwater_client::admin::QuotaEntityType as _;
use headwater_client::admin::QuotaMatch as _;
use headwater_client::admin::NewPartitions as _;
use headwater_client::admin::NewTopic as _;
use headwater_client::admin::TopicListing as _;
use headwater_client::admin::AbortTransaction as _;
use headwater_client::admin::ProducerIdAndEpoch as _;
use headwater_client::admin::TransactionDescription as _;
use headwater_client::admin::TransactionFilter as _;
use headwater_client::admin::TransactionListing as _;
use headwater_client::admin::TransactionState as _;
use headwater_client::admin::Each as _;
use headwater_client::admin::Admin as _;
use headwater_client::config::providers as _;
use headwater_client::config::Bootstrap as _;
use headwater_client::config::ClientConfig as _;
use headwater_client::config::RecoveryStrategy as _;
use headwater_client::config::Properties as _;
use headwater_client::config::Role as _;
use headwater_client::config::Loaded as _;
use headwater_client::config::properties as _;
use headwater_client::consumer::GroupMetadata as _;
use headwater_client::consumer::ConsumerConfig as _;
use headwater_client::consumer::GroupProtocol as _;
use headwater_client::consumer::ResetPolicy as _;
use headwater_client::consumer::Offsets as _;
use headwater_client::consumer::RebalanceListener as _;
use headwater_client::consumer::Batch as _;
use headwater_client::consumer::ConsumedRecord as _;
use headwater_client::consumer::OwnedRecord as _;
use headwater_client::consumer::RecordStream as _;
use headwater_client::consumer::SharedRecord as _;
use headwater_client::consumer::Consumer as _;
use headwater_client::machine::assignor as _;
use headwater_client::machine::connection as _;
use headwater_client::machine::decode as _;
use headwater_client::machine::frames as _;
use headwater_client::machine::member as _;
use headwater_client::machine::metadata as _;
use headwater_client::machine::producer as _;
use headwater_client::machine::session as _;
use headwater_client::machine::backoff as _;
use headwater_client::producer::Partitioner as _;
use headwater_client::producer::ProducerConfig as _;
use headwater_client::producer::Transaction as _;
use headwater_client::producer::TransactionalProducer as _;
use headwater_client::producer::Record as _;
use headwater_client::producer::RecordMetadata as _;
use headwater_client::producer::Delivery as _;
use headwater_client::producer::Producer as _;
use headwater_client::shared::AdminBuilder as _;
use headwater_client::shared::SharedAdmin as _;
use headwater_client::shared::ConsumerBuilder as _;
use headwater_client::shared::ConsumerStream as _;
use headwater_client::shared::SharedConsumer as _;
use headwater_client::shared::BrokerDescription as _;
use headwater_client::shared::ClusterDescription as _;
use headwater_client::shared::ConfigEntry as _;
use headwater_client::shared::ConsumerGroupDescription as _;
use headwater_client::shared::GroupListing as _;
use headwater_client::shared::MemberDescription as _;
use headwater_client::shared::Codec as _;
use headwater_client::shared::Acks as _;
use headwater_client::shared::ProducerBuilder as _;
use headwater_client::shared::SharedDelivery as _;
use headwater_client::shared::SharedProducer as _;
use headwater_client::shared::TryEnqueueError as _;
use headwater_client::shared::ConsumerRecord as _;
use headwater_client::shared::ConsumerRecords as _;
use headwater_client::shared::SharedTransaction as _;
use headwater_client::shared::SharedTransactionalProducer as _;
use headwater_client::shared::ClientThread as _;
use headwater_client::typed::format as _;
use headwater_client::typed::Deserializer as _;
use headwater_client::typed::Format as _;
use headwater_client::typed::Serializer as _;
use headwater_client::typed::Unfit as _;
use headwater_client::typed::TypedProducer as _;
use headwater_client::typed::ReadError as _;
use headwater_client::typed::TypedStream as _;
use headwater_client::typed::TypedTopic as _;
use headwater_client::typed::TypedRecord as _;
use headwater_client::typed::Part as _;
use headwater_client::typed::Unreadable as _;
use headwater_client::config::providers::resolve as _;
use headwater_client::config::providers::resolve_for_client as _;
use headwater_client::config::providers::is_secret as _;
use headwater_client::machine::assignor::Assignor as _;
use headwater_client::machine::assignor::Member as _;
use headwater_client::machine::assignor::write_assignment as _;
use headwater_client::machine::assignor::read_assignment as _;
use headwater_client::machine::connection::Incoming as _;
use headwater_client::machine::connection::MAX_IN_FLIGHT as _;
use headwater_client::machine::connection::Outgoing as _;
use headwater_client::machine::connection::Versions as _;
use headwater_client::machine::connection::ConnectionMachine as _;
use headwater_client::machine::decode::Located as _;
use headwater_client::machine::decode::Fetched as _;
use headwater_client::machine::frames::Frames as _;
use headwater_client::machine::member::classic as _;
use headwater_client::machine::member::consumer as _;
use headwater_client::machine::member::Todo as _;
use headwater_client::machine::member::Effect as _;
use headwater_client::machine::metadata::Broker as _;
use headwater_client::machine::metadata::Partition as _;
use headwater_client::machine::metadata::Topic as _;
use headwater_client::machine::metadata::Metadata as _;
use headwater_client::machine::producer::Outcome as _;
use headwater_client::machine::producer::Settled as _;
use headwater_client::machine::producer::Verdict as _;
use headwater_client::machine::producer::Ready as _;
use headwater_client::machine::producer::Sent as _;
use headwater_client::machine::producer::Limits as _;
use headwater_client::machine::producer::Identity as _;
use headwater_client::machine::producer::size_of as _;
use headwater_client::machine::producer::ProducerMachine as _;
use headwater_client::machine::producer::Appended as _;
use headwater_client::machine::session::Wanted as _;
use headwater_client::machine::session::Key as _;
use headwater_client::machine::session::FetchSession as _;
use headwater_client::machine::session::Asked as _;
use headwater_client::typed::format::Unfit as _;
use headwater_client::typed::format::Serializer as _;
use headwater_client::typed::format::Deserializer as _;
use headwater_client::typed::format::Format as _;
use headwater_client::typed::format::Bytes as _;
use headwater_client::typed::format::Text as _;
use headwater_client::typed::format::LossyText as _;
use headwater_client::typed::format::Number as _;
use headwater_client::typed::format::Json as _;
use headwater_client::machine::member::classic::Settings as _;
use headwater_client::machine::member::classic::State as _;
use headwater_client::machine::member::classic::Ask as _;
use headwater_client::machine::member::classic::Due as _;
use headwater_client::machine::member::classic::ClassicMember as _;
use headwater_client::machine::member::consumer::Settings as _;
use headwater_client::machine::member::consumer::Interest as _;
use headwater_client::machine::member::consumer::State as _;
use headwater_client::machine::member::consumer::Due as _;
use headwater_client::machine::member::consumer::ConsumerMember as _;
fn f1(a: &headwater_client::Admin) { match a { headwater_client::Admin { .. } => {  } } }
async fn f2(a0: &headwater_client::Admin, a1: bool) -> headwater_client::Result<headwater_client::messages::describe_cluster_response::DescribeClusterResponse> { <headwater_client::Admin>::describe_cluster(a0, a1).await }
async fn f3(a0: &headwater_client::Admin, a1: &headwater_client::Target) -> headwater_client::Result<headwater_client::messages::api_versions_response::ApiVersionsResponse> { <headwater_client::Admin>::api_versions(a0, a1).await }
async fn f4(a0: &headwater_client::Admin, a1: Vec<headwater_client::admin::FeatureUpdate>, a2: bool) -> headwater_client::Result<headwater_client::admin::Each<String, ()>> { <headwater_client::Admin>::update_features(a0, a1, a2).await }
async fn f5(a0: &headwater_client::Admin) -> headwater_client::Result<(headwater_client::messages::describe_quorum_response::PartitionData, headwater_client::messages::describe_quorum_response::DescribeQuorumResponse, )> { <headwater_client::Admin>::describe_quorum(a0).await }
async fn f6(a0: &headwater_client::Admin, a1: Option<String>, a2: i32, a3: headwater_client::Uuid, a4: Vec<(String, String, u16, )>) -> headwater_client::Result<()> { <headwater_client::Admin>::add_raft_voter(a0, a1, a2, a3, a4).await }
async fn f7(a0: &headwater_client::Admin, a1: Option<String>, a2: i32, a3: headwater_client::Uuid) -> headwater_client::Result<()> { <headwater_client::Admin>::remove_raft_voter(a0, a1, a2, a3).await }
async fn f8(a0: &headwater_client::Admin, a1: i32) -> headwater_client::Result<()> { <headwater_client::Admin>::unregister_broker(a0, a1).await }
async fn f9(a0: &headwater_client::Admin, a1: &[i32], a2: Option<&[headwater_client::TopicPartition]>) -> headwater_client::admin::Each<i32, Vec<headwater_client::messages::describe_log_dirs_response::DescribeLogDirsResult>> { <headwater_client::Admin>::describe_log_dirs(a0, a1, a2).await }
async fn f10(a0: &headwater_client::Admin, a1: Vec<(headwater_client::TopicPartition, i32, String, )>) -> headwater_client::admin::Each<(headwater_client::TopicPartition, i32, ), ()> { <headwater_client::Admin>::alter_replica_log_dirs(a0, a1).await }
async fn f11(a0: &headwater_client::Admin, a1: Vec<(headwater_client::admin::ConfigResource, Option<Vec<String>>, )>, a2: bool, a3: bool) -> headwater_client::admin::Each<headwater_client::admin::ConfigResource, Vec<headwater_client::messages::describe_configs_response::DescribeConfigsResourceResult>> { <headwater_client::Admin>::describe_configs(a0, a1, a2, a3).await }
async fn f12(a0: &headwater_client::Admin, a1: Vec<(headwater_client::admin::ConfigResource, Vec<headwater_client::admin::AlterConfig>, )>, a2: bool) -> headwater_client::admin::Each<headwater_client::admin::ConfigResource, ()> { <headwater_client::Admin>::incremental_alter_configs(a0, a1, a2).await }
async fn f13(a0: &headwater_client::Admin, a1: Vec<(headwater_client::admin::ConfigResource, headwater_client::admin::ConfigEntries, )>, a2: bool) -> headwater_client::admin::Each<headwater_client::admin::ConfigResource, ()> { <headwater_client::Admin>::alter_configs(a0, a1, a2).await }
async fn f14(a0: &headwater_client::Admin, a1: &[headwater_client::admin::ResourceType]) -> headwater_client::Result<Vec<(i8, String, )>> { <headwater_client::Admin>::list_config_resources(a0, a1).await }
async fn f15(a0: &headwater_client::Admin, a1: &[String]) -> headwater_client::Result<headwater_client::admin::Each<String, headwater_client::admin::TopicDescription>> { <headwater_client::Admin>::describe_topics(a0, a1).await }
async fn f16(a0: &headwater_client::Admin, a1: &str, a2: Option<&[headwater_client::TopicPartition]>, a3: bool) -> headwater_client::Result<headwater_client::admin::Each<headwater_client::TopicPartition, Option<headwater_client::admin::CommittedOffset>>> { <headwater_client::Admin>::list_group_offsets(a0, a1, a2, a3).await }
async fn f17(a0: &headwater_client::Admin, a1: &str, a2: Vec<(headwater_client::TopicPartition, headwater_client::admin::CommittedOffset, )>) -> headwater_client::Result<headwater_client::admin::Each<headwater_client::TopicPartition, ()>> { <headwater_client::Admin>::alter_group_offsets(a0, a1, a2).await }
async fn f18(a0: &headwater_client::Admin, a1: &str, a2: &[headwater_client::TopicPartition]) -> headwater_client::Result<headwater_client::admin::Each<headwater_client::TopicPartition, ()>> { <headwater_client::Admin>::delete_group_offsets(a0, a1, a2).await }
async fn f19(a0: &headwater_client::Admin, a1: &[String], a2: &[String]) -> headwater_client::Result<Vec<headwater_client::messages::list_groups_response::ListedGroup>> { <headwater_client::Admin>::list_groups(a0, a1, a2).await }
async fn f20(a0: &headwater_client::Admin, a1: i32, a2: &[String], a3: &[String]) -> headwater_client::Result<Vec<headwater_client::messages::list_groups_response::ListedGroup>> { <headwater_client::Admin>::list_groups_of(a0, a1, a2, a3).await }
async fn f21(a0: &headwater_client::Admin, a1: &[String]) -> headwater_client::admin::Each<String, headwater_client::messages::describe_groups_response::DescribedGroup> { <headwater_client::Admin>::describe_classic_groups(a0, a1).await }
async fn f22(a0: &headwater_client::Admin, a1: &[String]) -> headwater_client::admin::Each<String, headwater_client::admin::GroupDescription> { <headwater_client::Admin>::describe_consumer_groups(a0, a1).await }
async fn f23(a0: &headwater_client::Admin, a1: &[String]) -> headwater_client::admin::Each<String, ()> { <headwater_client::Admin>::delete_groups(a0, a1).await }
async fn f24(a0: &headwater_client::Admin, a1: &str, a2: Vec<headwater_client::admin::MemberToRemove>) -> headwater_client::Result<headwater_client::admin::Each<headwater_client::admin::MemberToRemove, ()>> { <headwater_client::Admin>::remove_group_members(a0, a1, a2).await }
async fn f25(a0: &headwater_client::Admin, a1: Vec<(headwater_client::TopicPartition, headwater_client::admin::OffsetSpec, )>, a2: headwater_client::admin::IsolationLevel) -> headwater_client::admin::Each<headwater_client::TopicPartition, headwater_client::admin::ListedOffset> { <headwater_client::Admin>::list_offsets(a0, a1, a2).await }
async fn f26(a0: &headwater_client::Admin, a1: Vec<(headwater_client::TopicPartition, i64, )>) -> headwater_client::admin::Each<headwater_client::TopicPartition, i64> { <headwater_client::Admin>::delete_records(a0, a1).await }
async fn f27(a0: &headwater_client::Admin, a1: headwater_client::admin::ElectionType, a2: Option<&[headwater_client::TopicPartition]>) -> headwater_client::Result<headwater_client::admin::Each<headwater_client::TopicPartition, ()>> { <headwater_client::Admin>::elect_leaders(a0, a1, a2).await }
async fn f28(a0: &headwater_client::Admin, a1: Vec<(headwater_client::TopicPartition, Option<Vec<i32>>, )>, a2: bool) -> headwater_client::Result<headwater_client::admin::Each<headwater_client::TopicPartition, ()>> { <headwater_client::Admin>::alter_partition_reassignments(a0, a1, a2).await }
async fn f29(a0: &headwater_client::Admin, a1: Option<&[headwater_client::TopicPartition]>) -> headwater_client::Result<Vec<(headwater_client::TopicPartition, headwater_client::messages::list_partition_reassignments_response::OngoingPartitionReassignment, )>> { <headwater_client::Admin>::list_partition_reassignments(a0, a1).await }
async fn f30(a0: &headwater_client::Admin, a1: &[headwater_client::TopicPartition]) -> headwater_client::admin::Each<headwater_client::TopicPartition, Vec<headwater_client::messages::describe_producers_response::ProducerState>> { <headwater_client::Admin>::describe_producers(a0, a1).await }
async fn f31(a0: &headwater_client::Admin, a1: i32, a2: &[headwater_client::TopicPartition]) -> headwater_client::admin::Each<headwater_client::TopicPartition, Vec<headwater_client::messages::describe_producers_response::ProducerState>> { <headwater_client::Admin>::describe_producers_on(a0, a1, a2).await }
async fn f32(a0: &headwater_client::Admin, a1: &[(headwater_client::admin::QuotaEntityType, headwater_client::admin::QuotaMatch, )], a2: bool) -> headwater_client::Result<Vec<(headwater_client::admin::QuotaEntity, std::collections::BTreeMap<String, f64>, )>> { <headwater_client::Admin>::describe_client_quotas(a0, a1, a2).await }
async fn f33(a0: &headwater_client::Admin, a1: Vec<(headwater_client::admin::QuotaEntity, headwater_client::admin::QuotaChanges, )>, a2: bool) -> headwater_client::admin::Each<headwater_client::admin::QuotaEntity, ()> { <headwater_client::Admin>::alter_client_quotas(a0, a1, a2).await }
async fn f34(a0: &headwater_client::Admin, a1: Vec<headwater_client::admin::NewTopic>, a2: bool) -> headwater_client::Result<headwater_client::admin::Each<String, headwater_client::messages::create_topics_response::CreatableTopicResult>> { <headwater_client::Admin>::create_topics(a0, a1, a2).await }
async fn f35(a0: &headwater_client::Admin, a1: &[String]) -> headwater_client::Result<headwater_client::admin::Each<String, ()>> { <headwater_client::Admin>::delete_topics(a0, a1).await }
async fn f36(a0: &headwater_client::Admin, a1: &[headwater_client::Uuid]) -> headwater_client::Result<headwater_client::admin::Each<headwater_client::Uuid, ()>> { <headwater_client::Admin>::delete_topics_by_id(a0, a1).await }
async fn f37(a0: &headwater_client::Admin, a1: bool) -> headwater_client::Result<Vec<headwater_client::admin::TopicListing>> { <headwater_client::Admin>::list_topics(a0, a1).await }
async fn f38(a0: &headwater_client::Admin, a1: Vec<headwater_client::admin::NewPartitions>, a2: bool) -> headwater_client::Result<headwater_client::admin::Each<String, ()>> { <headwater_client::Admin>::create_partitions(a0, a1, a2).await }
async fn f39(a0: &headwater_client::Admin, a1: &headwater_client::admin::TransactionFilter) -> headwater_client::Result<Vec<headwater_client::admin::TransactionListing>> { <headwater_client::Admin>::list_transactions(a0, a1).await }
async fn f40(a0: &headwater_client::Admin, a1: &[String]) -> headwater_client::admin::Each<String, headwater_client::admin::TransactionDescription> { <headwater_client::Admin>::describe_transactions(a0, a1).await }
async fn f41(a0: &headwater_client::Admin, a1: &headwater_client::admin::AbortTransaction) -> headwater_client::Result<()> { <headwater_client::Admin>::abort_transaction(a0, a1).await }
async fn f42(a0: &headwater_client::Admin, a1: &[String]) -> headwater_client::admin::Each<String, headwater_client::admin::ProducerIdAndEpoch> { <headwater_client::Admin>::fence_producers(a0, a1).await }
fn f43(a0: &headwater_client::Runtime, a1: headwater_client::config::ClientConfig) -> headwater_client::Admin { <headwater_client::Admin>::new(a0, a1) }
fn f44(a0: &headwater_client::Runtime, a1: &headwater_client::config::Properties) -> headwater_client::Result<headwater_client::Admin> { <headwater_client::Admin>::from_properties(a0, a1) }
async fn f45<R: headwater_client::Request>(a0: &headwater_client::Admin, a1: &headwater_client::Target, a2: &R) -> headwater_client::Result<<R as headwater_client::Request>::Response> { <headwater_client::Admin>::call(a0, a1, a2).await }
fn f46(a0: &headwater_client::Admin) { <headwater_client::Admin>::close(a0) }
fn f47(a: headwater_client::Admin) -> impl Unpin { a }
fn f48(a: headwater_client::Admin) -> impl Clone { a }
fn f49(a: &headwater_client::Batch) { match a { headwater_client::Batch { .. } => {  } } }
fn f50<'s>(a0: &'s headwater_client::Batch) -> impl Iterator<Item = headwater_client::ConsumedRecord<'s>> { <headwater_client::Batch>::records(a0) }
fn f51(a0: &headwater_client::Batch) -> usize { <headwater_client::Batch>::len(a0) }
fn f52(a0: &headwater_client::Batch) -> bool { <headwater_client::Batch>::is_empty(a0) }
fn f53(a: headwater_client::Batch) -> impl Unpin { a }
fn f54(a: headwater_client::Batch) -> impl std::fmt::Debug { a }
fn f55(a: headwater_client::Batch) -> impl Default { a }
fn f56<'a>(a: &headwater_client::ConsumedRecord<'a>) { match a { headwater_client::ConsumedRecord { topic: b0, partition: b1, .. } => { let _: &&'a str = b0; let _: &i32 = b1; } } }
fn f57<'a>(a0: &headwater_client::ConsumedRecord<'a>) -> headwater_client::TopicPartition { <headwater_client::ConsumedRecord<'a>>::place(a0) }
fn f58<'a>(a0: &headwater_client::ConsumedRecord<'a>) -> i64 { <headwater_client::ConsumedRecord<'a>>::offset(a0) }
fn f59<'a>(a0: &headwater_client::ConsumedRecord<'a>) -> i32 { <headwater_client::ConsumedRecord<'a>>::leader_epoch(a0) }
fn f60<'a>(a0: &headwater_client::ConsumedRecord<'a>) -> i64 { <headwater_client::ConsumedRecord<'a>>::timestamp(a0) }
fn f61<'a>(a0: &headwater_client::ConsumedRecord<'a>) -> bool { <headwater_client::ConsumedRecord<'a>>::is_log_append_time(a0) }
fn f62<'a>(a0: &headwater_client::ConsumedRecord<'a>) -> Option<&'a [u8]> { <headwater_client::ConsumedRecord<'a>>::key(a0) }
fn f63<'a>(a0: &headwater_client::ConsumedRecord<'a>) -> Option<&'a [u8]> { <headwater_client::ConsumedRecord<'a>>::value(a0) }
fn f64<'a>(a0: &headwater_client::ConsumedRecord<'a>) -> impl Iterator<Item = (&'a [u8], Option<&'a [u8]>, )> + use<'a> { <headwater_client::ConsumedRecord<'a>>::headers(a0) }
fn f65<'a>(a0: &headwater_client::ConsumedRecord<'a>) -> headwater_client::OwnedRecord { <headwater_client::ConsumedRecord<'a>>::to_owned(a0) }
fn f66<'a>(a: headwater_client::ConsumedRecord<'a>) -> impl Unpin { a }
fn f67<'a>(a: headwater_client::ConsumedRecord<'a>) -> impl Clone { a }
fn f68<'a>(a: headwater_client::ConsumedRecord<'a>) -> impl Copy { a }
fn f69<'a>(a: headwater_client::ConsumedRecord<'a>) -> impl std::fmt::Debug { a }
fn f70(a: &headwater_client::Consumer) { match a { headwater_client::Consumer { .. } => {  } } }
async fn f71(a0: &headwater_client::Consumer, a1: &[headwater_client::TopicPartition]) -> headwater_client::Result<headwater_client::admin::Each<headwater_client::TopicPartition, Option<headwater_client::admin::CommittedOffset>>> { <headwater_client::Consumer>::committed(a0, a1).await }
async fn f72(a0: &headwater_client::Consumer) -> headwater_client::Result<()> { <headwater_client::Consumer>::commit(a0).await }
async fn f73(a0: &headwater_client::Consumer, a1: std::collections::BTreeMap<headwater_client::TopicPartition, headwater_client::admin::CommittedOffset>) -> headwater_client::Result<()> { <headwater_client::Consumer>::commit_offsets(a0, a1).await }
fn f74(a0: &headwater_client::Consumer) -> headwater_client::Result<headwater_client::consumer::GroupMetadata> { <headwater_client::Consumer>::group_metadata(a0) }
fn f75<'s>(a0: &'s headwater_client::Consumer) -> headwater_client::RecordStream<&'s headwater_client::Consumer> { <headwater_client::Consumer>::stream(a0) }
fn f76(a0: headwater_client::Consumer) -> headwater_client::RecordStream<headwater_client::Consumer> { <headwater_client::Consumer>::into_stream(a0) }
fn f77(a0: &headwater_client::Consumer, a1: &[impl AsRef<str>]) -> headwater_client::Result<()> { <headwater_client::Consumer>::subscribe(a0, a1) }
fn f78(a0: &headwater_client::Consumer, a1: impl Fn(&str) -> bool + 'static) -> headwater_client::Result<()> { <headwater_client::Consumer>::subscribe_matching(a0, a1) }
fn f79(a0: &headwater_client::Consumer, a1: &str) -> headwater_client::Result<()> { <headwater_client::Consumer>::subscribe_pattern(a0, a1) }
fn f80(a0: &headwater_client::Consumer, a1: &str) -> headwater_client::Result<()> { <headwater_client::Consumer>::subscribe_re2(a0, a1) }
fn f81(a0: &headwater_client::Consumer, a1: impl headwater_client::consumer::RebalanceListener + 'static) { <headwater_client::Consumer>::set_listener(a0, a1) }
async fn f82(a0: &headwater_client::Consumer) -> headwater_client::Result<()> { <headwater_client::Consumer>::unsubscribe(a0).await }
fn f83(a0: &headwater_client::Consumer) -> Option<(i32, String, )> { <headwater_client::Consumer>::membership(a0) }
fn f84(a0: &headwater_client::Runtime, a1: headwater_client::consumer::ConsumerConfig) -> headwater_client::Consumer { <headwater_client::Consumer>::new(a0, a1) }
fn f85(a0: &headwater_client::Runtime, a1: &headwater_client::config::Properties) -> headwater_client::Result<headwater_client::Consumer> { <headwater_client::Consumer>::from_properties(a0, a1) }
fn f86(a0: &headwater_client::Consumer, a1: Vec<headwater_client::TopicPartition>) { <headwater_client::Consumer>::assign(a0, a1) }
fn f87(a0: &headwater_client::Consumer) -> Vec<headwater_client::TopicPartition> { <headwater_client::Consumer>::assignment(a0) }
fn f88(a0: &headwater_client::Consumer, a1: &headwater_client::TopicPartition, a2: i64) -> headwater_client::Result<()> { <headwater_client::Consumer>::seek(a0, a1, a2) }
fn f89(a0: &headwater_client::Consumer, a1: &[headwater_client::TopicPartition]) -> headwater_client::Result<()> { <headwater_client::Consumer>::seek_to_beginning(a0, a1) }
fn f90(a0: &headwater_client::Consumer, a1: &[headwater_client::TopicPartition]) -> headwater_client::Result<()> { <headwater_client::Consumer>::seek_to_end(a0, a1) }
fn f91(a0: &headwater_client::Consumer, a1: &[headwater_client::TopicPartition]) -> headwater_client::Result<()> { <headwater_client::Consumer>::pause(a0, a1) }
fn f92(a0: &headwater_client::Consumer, a1: &[headwater_client::TopicPartition]) -> headwater_client::Result<()> { <headwater_client::Consumer>::resume(a0, a1) }
fn f93(a0: &headwater_client::Consumer) -> Vec<headwater_client::TopicPartition> { <headwater_client::Consumer>::paused(a0) }
async fn f94(a0: &headwater_client::Consumer, a1: std::time::Duration) -> headwater_client::Result<headwater_client::Batch> { <headwater_client::Consumer>::poll(a0, a1).await }
async fn f95(a0: &headwater_client::Consumer, a1: &headwater_client::TopicPartition) -> headwater_client::Result<i64> { <headwater_client::Consumer>::position(a0, a1).await }
fn f96(a0: &headwater_client::Consumer) -> headwater_client::consumer::Offsets { <headwater_client::Consumer>::positions(a0) }
fn f97(a0: &headwater_client::Consumer, a1: &headwater_client::TopicPartition) -> Option<i64> { <headwater_client::Consumer>::lag(a0, a1) }
async fn f98(a0: &headwater_client::Consumer, a1: Vec<(headwater_client::TopicPartition, headwater_client::admin::OffsetSpec, )>) -> headwater_client::admin::Each<headwater_client::TopicPartition, headwater_client::admin::ListedOffset> { <headwater_client::Consumer>::list_offsets(a0, a1).await }
async fn f99(a0: &headwater_client::Consumer, a1: &str) -> headwater_client::Result<headwater_client::machine::metadata::Topic> { <headwater_client::Consumer>::partitions_for(a0, a1).await }
async fn f100(a0: &headwater_client::Consumer) -> headwater_client::Result<Vec<headwater_client::admin::TopicListing>> { <headwater_client::Consumer>::list_topics(a0).await }
async fn f101(a0: headwater_client::Consumer) -> headwater_client::Result<()> { <headwater_client::Consumer>::close(a0).await }
fn f102(a: headwater_client::Consumer) -> impl Unpin { a }
fn f103(a: &headwater_client::OwnedRecord) { match a { headwater_client::OwnedRecord { topic: b0, partition: b1, offset: b2, leader_epoch: b3, timestamp: b4, log_append_time: b5, key: b6, value: b7, headers: b8 } => { let _: &String = b0; let _: &i32 = b1; let _: &i64 = b2; let _: &i32 = b3; let _: &i64 = b4; let _: &bool = b5; let _: &Option<Vec<u8>> = b6; let _: &Option<Vec<u8>> = b7; let _: &Vec<(String, Option<Vec<u8>>, )> = b8; } } }
fn f104(a: headwater_client::OwnedRecord) -> impl Send { a }
fn f105(a: headwater_client::OwnedRecord) -> impl Sync { a }
fn f106(a: headwater_client::OwnedRecord) -> impl Unpin { a }
fn f107(a: headwater_client::OwnedRecord) -> impl Clone { a }
fn f108(a: headwater_client::OwnedRecord) -> impl std::fmt::Debug { a }
fn f109(a: headwater_client::OwnedRecord) -> impl Default { a }
fn f110(a: headwater_client::OwnedRecord) -> impl PartialEq { a }
fn f111(a: headwater_client::OwnedRecord) -> impl Eq { a }
fn f112<C>(a: &headwater_client::RecordStream<C>) { match a { headwater_client::RecordStream { .. } => {  } } }
async fn f113<C: std::borrow::Borrow<headwater_client::Consumer>>(a0: &mut headwater_client::RecordStream<C>) -> Option<headwater_client::Result<headwater_client::SharedRecord>> where C: Unpin { <headwater_client::RecordStream<C>>::next(a0).await }
fn f114<'s, C: std::borrow::Borrow<headwater_client::Consumer>>(a0: &'s headwater_client::RecordStream<C>) -> &'s headwater_client::Consumer { <headwater_client::RecordStream<C>>::consumer(a0) }
fn f115<C: std::borrow::Borrow<headwater_client::Consumer>>(a0: headwater_client::RecordStream<C>) -> C { <headwater_client::RecordStream<C>>::into_consumer(a0) }
fn f116<C>(a: headwater_client::RecordStream<C>) -> impl Unpin where C: Unpin { a }
fn f117<C>(a: headwater_client::RecordStream<C>) -> impl std::fmt::Debug { a }
fn f118<C: std::borrow::Borrow<headwater_client::Consumer> + Unpin>(a: headwater_client::RecordStream<C>) -> impl futures_core::Stream<Item = Result<headwater_client::SharedRecord, headwater_client::Error>> { a }
fn f119(a: &headwater_client::SharedRecord) { match a { headwater_client::SharedRecord { .. } => {  } } }
fn f120<'s>(a0: &'s headwater_client::SharedRecord) -> headwater_client::ConsumedRecord<'s> { <headwater_client::SharedRecord>::record(a0) }
fn f121<'s>(a0: &'s headwater_client::SharedRecord) -> &'s str { <headwater_client::SharedRecord>::topic(a0) }
fn f122(a0: &headwater_client::SharedRecord) -> i32 { <headwater_client::SharedRecord>::partition(a0) }
fn f123(a0: &headwater_client::SharedRecord) -> i64 { <headwater_client::SharedRecord>::offset(a0) }
fn f124<'s>(a0: &'s headwater_client::SharedRecord) -> Option<&'s [u8]> { <headwater_client::SharedRecord>::key(a0) }
fn f125<'s>(a0: &'s headwater_client::SharedRecord) -> Option<&'s [u8]> { <headwater_client::SharedRecord>::value(a0) }
fn f126(a0: &headwater_client::SharedRecord) -> headwater_client::OwnedRecord { <headwater_client::SharedRecord>::to_owned(a0) }
fn f127(a: headwater_client::SharedRecord) -> impl Unpin { a }
fn f128(a: headwater_client::SharedRecord) -> impl Clone { a }
fn f129(a: headwater_client::SharedRecord) -> impl std::fmt::Debug { a }
fn f130(a: &headwater_client::Error) { match a { headwater_client::Error { .. } => {  } } }
fn f131(a0: headwater_client::ErrorKind, a1: impl Into<String>) -> headwater_client::Error { <headwater_client::Error>::new(a0, a1) }
fn f132(a0: headwater_client::ErrorCode, a1: Option<String>) -> headwater_client::Error { <headwater_client::Error>::api(a0, a1) }
fn f133(a0: &headwater_client::Error) -> headwater_client::ErrorKind { <headwater_client::Error>::kind(a0) }
fn f134(a0: &headwater_client::Error) -> Option<headwater_client::ErrorCode> { <headwater_client::Error>::code(a0) }
fn f135(a0: &headwater_client::Error, a1: headwater_client::ErrorCode) -> bool { <headwater_client::Error>::is(a0, a1) }
fn f136<'s>(a0: &'s headwater_client::Error) -> &'s str { <headwater_client::Error>::message(a0) }
fn f137(a0: &headwater_client::Error) -> bool { <headwater_client::Error>::is_handshake_failure(a0) }
fn f138(a0: &headwater_client::Error) -> bool { <headwater_client::Error>::retriable(a0) }
fn f139(a0: &headwater_client::Error) -> bool { <headwater_client::Error>::is_fenced(a0) }
fn f140(a0: &headwater_client::Error) -> bool { <headwater_client::Error>::may_have_been_written(a0) }
fn f141(a: headwater_client::Error) -> impl Send { a }
fn f142(a: headwater_client::Error) -> impl Sync { a }
fn f143(a: headwater_client::Error) -> impl Unpin { a }
fn f144(a: headwater_client::Error) -> impl Clone { a }
fn f145(a: headwater_client::Error) -> impl std::fmt::Debug { a }
fn f146(a: headwater_client::Error) -> impl PartialEq { a }
fn f147(a: headwater_client::Error) -> impl Eq { a }
fn f148(a: headwater_client::Error) -> impl std::fmt::Display { a }
fn f149(a: headwater_client::Error) -> impl std::error::Error { a }
fn f150(a: headwater_client::Error) -> impl From<headwater_base::config::ConfigError> { a }
fn f151(a: headwater_client::Error) -> impl From<headwater_link::LinkError> { a }
fn f152(a: headwater_client::Error) -> impl From<headwater_client::typed::ReadError> { a }
fn f153(a: headwater_client::Error) -> impl From<headwater_client::typed::Unreadable> { a }
fn f154(a: &headwater_client::ErrorKind) { match a { headwater_client::ErrorKind::Api(b0) => { let _: &headwater_client::ErrorCode = b0; } headwater_client::ErrorKind::Disconnected => {  } headwater_client::ErrorKind::Timeout => {  } headwater_client::ErrorKind::UnsupportedVersion => {  } headwater_client::ErrorKind::Protocol => {  } headwater_client::ErrorKind::Config => {  } headwater_client::ErrorKind::RecordTooLarge => {  } headwater_client::ErrorKind::Serialization => {  } headwater_client::ErrorKind::Closed => {  } headwater_client::ErrorKind::IllegalState => {  } headwater_client::ErrorKind::NoOffset => {  } headwater_client::ErrorKind::CorruptRecord => {  } } }
fn f155(a: headwater_client::ErrorKind) -> impl Send { a }
fn f156(a: headwater_client::ErrorKind) -> impl Sync { a }
fn f157(a: headwater_client::ErrorKind) -> impl Unpin { a }
fn f158(a: headwater_client::ErrorKind) -> impl Clone { a }
fn f159(a: headwater_client::ErrorKind) -> impl Copy { a }
fn f160(a: headwater_client::ErrorKind) -> impl std::fmt::Debug { a }
fn f161(a: headwater_client::ErrorKind) -> impl PartialEq { a }
fn f162(a: headwater_client::ErrorKind) -> impl Eq { a }
fn f163<T>(a: headwater_client::Result<T>) -> Result<T, headwater_client::Error> { a }
fn f164(a: &headwater_client::Target) { match a { headwater_client::Target::Any => {  } headwater_client::Target::Controller => {  } headwater_client::Target::Node(b0) => { let _: &i32 = b0; } headwater_client::Target::Leader(b0, b1) => { let _: &String = b0; let _: &i32 = b1; } headwater_client::Target::Group(b0) => { let _: &String = b0; } headwater_client::Target::Transaction(b0) => { let _: &String = b0; } } }
fn f165(a: headwater_client::Target) -> impl Send { a }
fn f166(a: headwater_client::Target) -> impl Sync { a }
fn f167(a: headwater_client::Target) -> impl Unpin { a }
fn f168(a: headwater_client::Target) -> impl Clone { a }
fn f169(a: headwater_client::Target) -> impl std::fmt::Debug { a }
fn f170(a: headwater_client::Target) -> impl PartialEq { a }
fn f171(a: headwater_client::Target) -> impl Eq { a }
fn f172(a: &headwater_client::Delivery) { match a { headwater_client::Delivery { .. } => {  } } }
fn f173(a: headwater_client::Delivery) -> impl Send { a }
fn f174(a: headwater_client::Delivery) -> impl Sync { a }
fn f175(a: headwater_client::Delivery) -> impl Unpin { a }
fn f176(a: headwater_client::Delivery) -> impl std::fmt::Debug { a }
fn f177(a: headwater_client::Delivery) -> impl Future<Output = Result<headwater_client::RecordMetadata, headwater_client::Error>> { a }
fn f178(a: &headwater_client::Producer) { match a { headwater_client::Producer { .. } => {  } } }
fn f179(a0: &headwater_client::Runtime, a1: headwater_client::producer::ProducerConfig) -> headwater_client::Producer { <headwater_client::Producer>::new(a0, a1) }
fn f180(a0: &headwater_client::Runtime, a1: &headwater_client::config::Properties) -> headwater_client::Result<headwater_client::Producer> { <headwater_client::Producer>::from_properties(a0, a1) }
async fn f181(a0: &headwater_client::Producer, a1: headwater_client::Record) -> headwater_client::Result<headwater_client::RecordMetadata> { <headwater_client::Producer>::send(a0, a1).await }
async fn f182(a0: &headwater_client::Producer, a1: headwater_client::Record) -> headwater_client::Result<headwater_client::Delivery> { <headwater_client::Producer>::enqueue(a0, a1).await }
async fn f183(a0: &headwater_client::Producer, a1: headwater_client::Record, a2: impl FnOnce(headwater_client::Result<headwater_client::RecordMetadata>) + 'static) -> headwater_client::Result<()> { <headwater_client::Producer>::send_with(a0, a1, a2).await }
async fn f184(a0: &headwater_client::Producer, a1: &str) -> headwater_client::Result<headwater_client::machine::metadata::Topic> { <headwater_client::Producer>::partitions_for(a0, a1).await }
async fn f185(a0: &headwater_client::Producer) { <headwater_client::Producer>::flush(a0).await }
async fn f186(a0: &headwater_client::Producer) { <headwater_client::Producer>::close(a0).await }
fn f187(a: headwater_client::Producer) -> impl Unpin { a }
fn f188(a: headwater_client::Producer) -> impl Clone { a }
fn f189(a: &headwater_client::Record) { match a { headwater_client::Record { topic: b0, partition: b1, key: b2, value: b3, headers: b4, timestamp: b5 } => { let _: &String = b0; let _: &Option<i32> = b1; let _: &Option<Vec<u8>> = b2; let _: &Option<Vec<u8>> = b3; let _: &Vec<(String, Option<Vec<u8>>, )> = b4; let _: &Option<i64> = b5; } } }
fn f190(a0: &str, a1: impl Into<Vec<u8>>) -> headwater_client::Record { <headwater_client::Record>::new(a0, a1) }
fn f191(a0: headwater_client::Record, a1: impl Into<Vec<u8>>) -> headwater_client::Record { <headwater_client::Record>::with_key(a0, a1) }
fn f192(a0: headwater_client::Record, a1: &str, a2: impl Into<Vec<u8>>) -> headwater_client::Record { <headwater_client::Record>::with_header(a0, a1, a2) }
fn f193(a0: headwater_client::Record, a1: i32) -> headwater_client::Record { <headwater_client::Record>::with_partition(a0, a1) }
fn f194(a0: headwater_client::Record, a1: i64) -> headwater_client::Record { <headwater_client::Record>::with_timestamp(a0, a1) }
fn f195(a: headwater_client::Record) -> impl Send { a }
fn f196(a: headwater_client::Record) -> impl Sync { a }
fn f197(a: headwater_client::Record) -> impl Unpin { a }
fn f198(a: headwater_client::Record) -> impl Clone { a }
fn f199(a: headwater_client::Record) -> impl std::fmt::Debug { a }
fn f200(a: headwater_client::Record) -> impl Default { a }
fn f201(a: headwater_client::Record) -> impl PartialEq { a }
fn f202(a: headwater_client::Record) -> impl Eq { a }
fn f203(a: &headwater_client::RecordMetadata) { match a { headwater_client::RecordMetadata { topic: b0, partition: b1, offset: b2, timestamp: b3 } => { let _: &String = b0; let _: &i32 = b1; let _: &i64 = b2; let _: &i64 = b3; } } }
fn f204(a: headwater_client::RecordMetadata) -> impl Send { a }
fn f205(a: headwater_client::RecordMetadata) -> impl Sync { a }
fn f206(a: headwater_client::RecordMetadata) -> impl Unpin { a }
fn f207(a: headwater_client::RecordMetadata) -> impl Clone { a }
fn f208(a: headwater_client::RecordMetadata) -> impl std::fmt::Debug { a }
fn f209(a: headwater_client::RecordMetadata) -> impl PartialEq { a }
fn f210(a: headwater_client::RecordMetadata) -> impl Eq { a }
fn f211<T, E: From<headwater_client::Error>, F: Future<Output = Result<T, E>>>(a0: impl FnOnce(headwater_client::Runtime) -> F) -> Result<T, E> { headwater_client::run(a0) }
fn f212(a: &headwater_client::admin::FeatureUpdate) { match a { headwater_client::admin::FeatureUpdate { feature: b0, level: b1, upgrade_type: b2 } => { let _: &String = b0; let _: &i16 = b1; let _: &i8 = b2; } } }
fn f213(a: headwater_client::admin::FeatureUpdate) -> impl Send { a }
fn f214(a: headwater_client::admin::FeatureUpdate) -> impl Sync { a }
fn f215(a: headwater_client::admin::FeatureUpdate) -> impl Unpin { a }
fn f216(a: headwater_client::admin::FeatureUpdate) -> impl Clone { a }
fn f217(a: headwater_client::admin::FeatureUpdate) -> impl std::fmt::Debug { a }
fn f218(a: headwater_client::admin::FeatureUpdate) -> impl PartialEq { a }
fn f219(a: headwater_client::admin::FeatureUpdate) -> impl Eq { a }
fn f220(a: &headwater_client::admin::AlterConfig) { match a { headwater_client::admin::AlterConfig { name: b0, operation: b1, value: b2 } => { let _: &String = b0; let _: &headwater_client::admin::AlterOperation = b1; let _: &Option<String> = b2; } } }
fn f221(a: headwater_client::admin::AlterConfig) -> impl Send { a }
fn f222(a: headwater_client::admin::AlterConfig) -> impl Sync { a }
fn f223(a: headwater_client::admin::AlterConfig) -> impl Unpin { a }
fn f224(a: headwater_client::admin::AlterConfig) -> impl Clone { a }
fn f225(a: headwater_client::admin::AlterConfig) -> impl std::fmt::Debug { a }
fn f226(a: headwater_client::admin::AlterConfig) -> impl PartialEq { a }
fn f227(a: headwater_client::admin::AlterConfig) -> impl Eq { a }
fn f228(a: &headwater_client::admin::AlterOperation) { match a { headwater_client::admin::AlterOperation::Set => {  } headwater_client::admin::AlterOperation::Delete => {  } headwater_client::admin::AlterOperation::Append => {  } headwater_client::admin::AlterOperation::Subtract => {  } } }
fn f229(a: headwater_client::admin::AlterOperation) -> impl Send { a }
fn f230(a: headwater_client::admin::AlterOperation) -> impl Sync { a }
fn f231(a: headwater_client::admin::AlterOperation) -> impl Unpin { a }
fn f232(a: headwater_client::admin::AlterOperation) -> impl Clone { a }
fn f233(a: headwater_client::admin::AlterOperation) -> impl Copy { a }
fn f234(a: headwater_client::admin::AlterOperation) -> impl std::fmt::Debug { a }
fn f235(a: headwater_client::admin::AlterOperation) -> impl PartialEq { a }
fn f236(a: headwater_client::admin::AlterOperation) -> impl Eq { a }
fn f237(a: headwater_client::admin::ConfigEntries) -> Vec<(String, Option<String>, )> { a }
fn f238(a: &headwater_client::admin::ConfigResource) { match a { headwater_client::admin::ConfigResource { kind: b0, name: b1 } => { let _: &headwater_client::admin::ResourceType = b0; let _: &String = b1; } } }
fn f239(a0: headwater_client::admin::ResourceType, a1: &str) -> headwater_client::admin::ConfigResource { <headwater_client::admin::ConfigResource>::new(a0, a1) }
fn f240(a: headwater_client::admin::ConfigResource) -> impl Send { a }
fn f241(a: headwater_client::admin::ConfigResource) -> impl Sync { a }
fn f242(a: headwater_client::admin::ConfigResource) -> impl Unpin { a }
fn f243(a: headwater_client::admin::ConfigResource) -> impl Clone { a }
fn f244(a: headwater_client::admin::ConfigResource) -> impl std::fmt::Debug { a }
fn f245(a: headwater_client::admin::ConfigResource) -> impl PartialEq { a }
fn f246(a: headwater_client::admin::ConfigResource) -> impl Eq { a }
fn f247(a: headwater_client::admin::ConfigResource) -> impl PartialOrd { a }
fn f248(a: headwater_client::admin::ConfigResource) -> impl Ord { a }
fn f249(a: &headwater_client::admin::ResourceType) { match a { headwater_client::admin::ResourceType::Topic => {  } headwater_client::admin::ResourceType::Broker => {  } headwater_client::admin::ResourceType::BrokerLogger => {  } headwater_client::admin::ResourceType::ClientMetrics => {  } headwater_client::admin::ResourceType::Group => {  } } }
fn f250(a: headwater_client::admin::ResourceType) -> impl Send { a }
fn f251(a: headwater_client::admin::ResourceType) -> impl Sync { a }
fn f252(a: headwater_client::admin::ResourceType) -> impl Unpin { a }
fn f253(a: headwater_client::admin::ResourceType) -> impl Clone { a }
fn f254(a: headwater_client::admin::ResourceType) -> impl Copy { a }
fn f255(a: headwater_client::admin::ResourceType) -> impl std::fmt::Debug { a }
fn f256(a: headwater_client::admin::ResourceType) -> impl PartialEq { a }
fn f257(a: headwater_client::admin::ResourceType) -> impl Eq { a }
fn f258(a: headwater_client::admin::ResourceType) -> impl PartialOrd { a }
fn f259(a: headwater_client::admin::ResourceType) -> impl Ord { a }
fn f260(a: &headwater_client::admin::PartitionDescription) { match a { headwater_client::admin::PartitionDescription { index: b0, leader: b1, leader_epoch: b2, replicas: b3, isr: b4, eligible_leader_replicas: b5, last_known_elr: b6, offline: b7 } => { let _: &i32 = b0; let _: &Option<i32> = b1; let _: &i32 = b2; let _: &Vec<i32> = b3; let _: &Vec<i32> = b4; let _: &Option<Vec<i32>> = b5; let _: &Option<Vec<i32>> = b6; let _: &Vec<i32> = b7; } } }
fn f261(a: headwater_client::admin::PartitionDescription) -> impl Send { a }
fn f262(a: headwater_client::admin::PartitionDescription) -> impl Sync { a }
fn f263(a: headwater_client::admin::PartitionDescription) -> impl Unpin { a }
fn f264(a: headwater_client::admin::PartitionDescription) -> impl Clone { a }
fn f265(a: headwater_client::admin::PartitionDescription) -> impl std::fmt::Debug { a }
fn f266(a: headwater_client::admin::PartitionDescription) -> impl Default { a }
fn f267(a: headwater_client::admin::PartitionDescription) -> impl PartialEq { a }
fn f268(a: headwater_client::admin::PartitionDescription) -> impl Eq { a }
fn f269(a: &headwater_client::admin::TopicDescription) { match a { headwater_client::admin::TopicDescription { name: b0, id: b1, internal: b2, partitions: b3, authorized_operations: b4 } => { let _: &String = b0; let _: &headwater_client::Uuid = b1; let _: &bool = b2; let _: &Vec<headwater_client::admin::PartitionDescription> = b3; let _: &i32 = b4; } } }
fn f270(a: headwater_client::admin::TopicDescription) -> impl Send { a }
fn f271(a: headwater_client::admin::TopicDescription) -> impl Sync { a }
fn f272(a: headwater_client::admin::TopicDescription) -> impl Unpin { a }
fn f273(a: headwater_client::admin::TopicDescription) -> impl Clone { a }
fn f274(a: headwater_client::admin::TopicDescription) -> impl std::fmt::Debug { a }
fn f275(a: headwater_client::admin::TopicDescription) -> impl Default { a }
fn f276(a: headwater_client::admin::TopicDescription) -> impl PartialEq { a }
fn f277(a: headwater_client::admin::TopicDescription) -> impl Eq { a }
fn f278(a: &headwater_client::admin::CommittedOffset) { match a { headwater_client::admin::CommittedOffset { offset: b0, leader_epoch: b1, metadata: b2 } => { let _: &i64 = b0; let _: &i32 = b1; let _: &String = b2; } } }
fn f279(a: headwater_client::admin::CommittedOffset) -> impl Send { a }
fn f280(a: headwater_client::admin::CommittedOffset) -> impl Sync { a }
fn f281(a: headwater_client::admin::CommittedOffset) -> impl Unpin { a }
fn f282(a: headwater_client::admin::CommittedOffset) -> impl Clone { a }
fn f283(a: headwater_client::admin::CommittedOffset) -> impl std::fmt::Debug { a }
fn f284(a: headwater_client::admin::CommittedOffset) -> impl PartialEq { a }
fn f285(a: headwater_client::admin::CommittedOffset) -> impl Eq { a }
fn f286(a: headwater_client::admin::CommittedOffset) -> impl From<i64> { a }
fn f287(a: &headwater_client::admin::GroupDescription) { match a { headwater_client::admin::GroupDescription::Classic(b0) => { let _: &headwater_client::messages::describe_groups_response::DescribedGroup = b0; } headwater_client::admin::GroupDescription::Consumer(b0) => { let _: &headwater_client::messages::consumer_group_describe_response::DescribedGroup = b0; } } }
fn f288(a: headwater_client::admin::GroupDescription) -> impl Send { a }
fn f289(a: headwater_client::admin::GroupDescription) -> impl Sync { a }
fn f290(a: headwater_client::admin::GroupDescription) -> impl Unpin { a }
fn f291(a: headwater_client::admin::GroupDescription) -> impl Clone { a }
fn f292(a: headwater_client::admin::GroupDescription) -> impl std::fmt::Debug { a }
fn f293(a: headwater_client::admin::GroupDescription) -> impl PartialEq { a }
fn f294(a: &headwater_client::admin::MemberToRemove) { match a { headwater_client::admin::MemberToRemove { member_id: b0, group_instance_id: b1, reason: b2 } => { let _: &String = b0; let _: &Option<String> = b1; let _: &Option<String> = b2; } } }
fn f295(a: headwater_client::admin::MemberToRemove) -> impl Send { a }
fn f296(a: headwater_client::admin::MemberToRemove) -> impl Sync { a }
fn f297(a: headwater_client::admin::MemberToRemove) -> impl Unpin { a }
fn f298(a: headwater_client::admin::MemberToRemove) -> impl Clone { a }
fn f299(a: headwater_client::admin::MemberToRemove) -> impl std::fmt::Debug { a }
fn f300(a: headwater_client::admin::MemberToRemove) -> impl PartialEq { a }
fn f301(a: headwater_client::admin::MemberToRemove) -> impl Eq { a }
fn f302(a: &headwater_client::admin::IsolationLevel) { match a { headwater_client::admin::IsolationLevel::ReadUncommitted => {  } headwater_client::admin::IsolationLevel::ReadCommitted => {  } } }
fn f303(a: headwater_client::admin::IsolationLevel) -> impl Send { a }
fn f304(a: headwater_client::admin::IsolationLevel) -> impl Sync { a }
fn f305(a: headwater_client::admin::IsolationLevel) -> impl Unpin { a }
fn f306(a: headwater_client::admin::IsolationLevel) -> impl Clone { a }
fn f307(a: headwater_client::admin::IsolationLevel) -> impl Copy { a }
fn f308(a: headwater_client::admin::IsolationLevel) -> impl std::fmt::Debug { a }
fn f309(a: headwater_client::admin::IsolationLevel) -> impl Default { a }
fn f310(a: headwater_client::admin::IsolationLevel) -> impl PartialEq { a }
fn f311(a: headwater_client::admin::IsolationLevel) -> impl Eq { a }
fn f312(a: &headwater_client::admin::ListedOffset) { match a { headwater_client::admin::ListedOffset { offset: b0, timestamp: b1, leader_epoch: b2 } => { let _: &i64 = b0; let _: &i64 = b1; let _: &i32 = b2; } } }
fn f313(a: headwater_client::admin::ListedOffset) -> impl Send { a }
fn f314(a: headwater_client::admin::ListedOffset) -> impl Sync { a }
fn f315(a: headwater_client::admin::ListedOffset) -> impl Unpin { a }
fn f316(a: headwater_client::admin::ListedOffset) -> impl Clone { a }
fn f317(a: headwater_client::admin::ListedOffset) -> impl Copy { a }
fn f318(a: headwater_client::admin::ListedOffset) -> impl std::fmt::Debug { a }
fn f319(a: headwater_client::admin::ListedOffset) -> impl PartialEq { a }
fn f320(a: headwater_client::admin::ListedOffset) -> impl Eq { a }
fn f321(a: &headwater_client::admin::OffsetSpec) { match a { headwater_client::admin::OffsetSpec::Earliest => {  } headwater_client::admin::OffsetSpec::Latest => {  } headwater_client::admin::OffsetSpec::MaxTimestamp => {  } headwater_client::admin::OffsetSpec::EarliestLocal => {  } headwater_client::admin::OffsetSpec::LatestTiered => {  } headwater_client::admin::OffsetSpec::EarliestPendingUpload => {  } headwater_client::admin::OffsetSpec::Timestamp(b0) => { let _: &i64 = b0; } } }
fn f322(a: headwater_client::admin::OffsetSpec) -> impl Send { a }
fn f323(a: headwater_client::admin::OffsetSpec) -> impl Sync { a }
fn f324(a: headwater_client::admin::OffsetSpec) -> impl Unpin { a }
fn f325(a: headwater_client::admin::OffsetSpec) -> impl Clone { a }
fn f326(a: headwater_client::admin::OffsetSpec) -> impl Copy { a }
fn f327(a: headwater_client::admin::OffsetSpec) -> impl std::fmt::Debug { a }
fn f328(a: headwater_client::admin::OffsetSpec) -> impl PartialEq { a }
fn f329(a: headwater_client::admin::OffsetSpec) -> impl Eq { a }
fn f330(a: &headwater_client::admin::ElectionType) { match a { headwater_client::admin::ElectionType::Preferred => {  } headwater_client::admin::ElectionType::Unclean => {  } } }
fn f331(a: headwater_client::admin::ElectionType) -> impl Send { a }
fn f332(a: headwater_client::admin::ElectionType) -> impl Sync { a }
fn f333(a: headwater_client::admin::ElectionType) -> impl Unpin { a }
fn f334(a: headwater_client::admin::ElectionType) -> impl Clone { a }
fn f335(a: headwater_client::admin::ElectionType) -> impl Copy { a }
fn f336(a: headwater_client::admin::ElectionType) -> impl std::fmt::Debug { a }
fn f337(a: headwater_client::admin::ElectionType) -> impl PartialEq { a }
fn f338(a: headwater_client::admin::ElectionType) -> impl Eq { a }
fn f339(a: headwater_client::admin::QuotaChanges) -> Vec<(String, Option<f64>, )> { a }
fn f340(a: headwater_client::admin::QuotaEntity) -> std::collections::BTreeMap<headwater_client::admin::QuotaEntityType, Option<String>> { a }
fn f341(a: &headwater_client::admin::QuotaEntityType) { match a { headwater_client::admin::QuotaEntityType::User => {  } headwater_client::admin::QuotaEntityType::ClientId => {  } headwater_client::admin::QuotaEntityType::Ip => {  } } }
fn f342(a: headwater_client::admin::QuotaEntityType) -> impl Send { a }
fn f343(a: headwater_client::admin::QuotaEntityType) -> impl Sync { a }
fn f344(a: headwater_client::admin::QuotaEntityType) -> impl Unpin { a }
fn f345(a: headwater_client::admin::QuotaEntityType) -> impl Clone { a }
fn f346(a: headwater_client::admin::QuotaEntityType) -> impl Copy { a }
fn f347(a: headwater_client::admin::QuotaEntityType) -> impl std::fmt::Debug { a }
fn f348(a: headwater_client::admin::QuotaEntityType) -> impl PartialEq { a }
fn f349(a: headwater_client::admin::QuotaEntityType) -> impl Eq { a }
fn f350(a: headwater_client::admin::QuotaEntityType) -> impl PartialOrd { a }
fn f351(a: headwater_client::admin::QuotaEntityType) -> impl Ord { a }
fn f352(a: &headwater_client::admin::QuotaMatch) { match a { headwater_client::admin::QuotaMatch::Name(b0) => { let _: &String = b0; } headwater_client::admin::QuotaMatch::Default => {  } headwater_client::admin::QuotaMatch::Any => {  } } }
fn f353(a: headwater_client::admin::QuotaMatch) -> impl Send { a }
fn f354(a: headwater_client::admin::QuotaMatch) -> impl Sync { a }
fn f355(a: headwater_client::admin::QuotaMatch) -> impl Unpin { a }
fn f356(a: headwater_client::admin::QuotaMatch) -> impl Clone { a }
fn f357(a: headwater_client::admin::QuotaMatch) -> impl std::fmt::Debug { a }
fn f358(a: headwater_client::admin::QuotaMatch) -> impl PartialEq { a }
fn f359(a: headwater_client::admin::QuotaMatch) -> impl Eq { a }
fn f360(a: &headwater_client::admin::NewPartitions) { match a { headwater_client::admin::NewPartitions { topic: b0, total: b1, assignments: b2 } => { let _: &String = b0; let _: &i32 = b1; let _: &Option<Vec<Vec<i32>>> = b2; } } }
fn f361(a: headwater_client::admin::NewPartitions) -> impl Send { a }
fn f362(a: headwater_client::admin::NewPartitions) -> impl Sync { a }
fn f363(a: headwater_client::admin::NewPartitions) -> impl Unpin { a }
fn f364(a: headwater_client::admin::NewPartitions) -> impl Clone { a }
fn f365(a: headwater_client::admin::NewPartitions) -> impl std::fmt::Debug { a }
fn f366(a: headwater_client::admin::NewPartitions) -> impl Default { a }
fn f367(a: &headwater_client::admin::NewTopic) { match a { headwater_client::admin::NewTopic { name: b0, partitions: b1, replication_factor: b2, assignments: b3, configs: b4 } => { let _: &String = b0; let _: &Option<i32> = b1; let _: &Option<i16> = b2; let _: &Vec<(i32, Vec<i32>, )> = b3; let _: &Vec<(String, Option<String>, )> = b4; } } }
fn f368(a0: &str) -> headwater_client::admin::NewTopic { <headwater_client::admin::NewTopic>::new(a0) }
fn f369(a: headwater_client::admin::NewTopic) -> impl Send { a }
fn f370(a: headwater_client::admin::NewTopic) -> impl Sync { a }
fn f371(a: headwater_client::admin::NewTopic) -> impl Unpin { a }
fn f372(a: headwater_client::admin::NewTopic) -> impl Clone { a }
fn f373(a: headwater_client::admin::NewTopic) -> impl std::fmt::Debug { a }
fn f374(a: headwater_client::admin::NewTopic) -> impl Default { a }
fn f375(a: &headwater_client::admin::TopicListing) { match a { headwater_client::admin::TopicListing { name: b0, id: b1, internal: b2 } => { let _: &String = b0; let _: &headwater_client::Uuid = b1; let _: &bool = b2; } } }
fn f376(a: headwater_client::admin::TopicListing) -> impl Send { a }
fn f377(a: headwater_client::admin::TopicListing) -> impl Sync { a }
fn f378(a: headwater_client::admin::TopicListing) -> impl Unpin { a }
fn f379(a: headwater_client::admin::TopicListing) -> impl Clone { a }
fn f380(a: headwater_client::admin::TopicListing) -> impl std::fmt::Debug { a }
fn f381(a: headwater_client::admin::TopicListing) -> impl PartialEq { a }
fn f382(a: headwater_client::admin::TopicListing) -> impl Eq { a }
fn f383(a: &headwater_client::admin::AbortTransaction) { match a { headwater_client::admin::AbortTransaction { partition: b0, producer_id: b1, producer_epoch: b2, coordinator_epoch: b3 } => { let _: &headwater_client::TopicPartition = b0; let _: &i64 = b1; let _: &i16 = b2; let _: &i32 = b3; } } }
fn f384(a0: headwater_client::TopicPartition, a1: &headwater_client::messages::describe_producers_response::ProducerState) -> headwater_client::admin::AbortTransaction { <headwater_client::admin::AbortTransaction>::of(a0, a1) }
fn f385(a: headwater_client::admin::AbortTransaction) -> impl Send { a }
fn f386(a: headwater_client::admin::AbortTransaction) -> impl Sync { a }
fn f387(a: headwater_client::admin::AbortTransaction) -> impl Unpin { a }
fn f388(a: headwater_client::admin::AbortTransaction) -> impl Clone { a }
fn f389(a: headwater_client::admin::AbortTransaction) -> impl std::fmt::Debug { a }
fn f390(a: headwater_client::admin::AbortTransaction) -> impl PartialEq { a }
fn f391(a: headwater_client::admin::AbortTransaction) -> impl Eq { a }
fn f392(a: headwater_client::admin::AbortTransaction) -> impl std::fmt::Display { a }
fn f393(a: &headwater_client::admin::ProducerIdAndEpoch) { match a { headwater_client::admin::ProducerIdAndEpoch { producer_id: b0, producer_epoch: b1 } => { let _: &i64 = b0; let _: &i16 = b1; } } }
fn f394(a: headwater_client::admin::ProducerIdAndEpoch) -> impl Send { a }
fn f395(a: headwater_client::admin::ProducerIdAndEpoch) -> impl Sync { a }
fn f396(a: headwater_client::admin::ProducerIdAndEpoch) -> impl Unpin { a }
fn f397(a: headwater_client::admin::ProducerIdAndEpoch) -> impl Clone { a }
fn f398(a: headwater_client::admin::ProducerIdAndEpoch) -> impl Copy { a }
fn f399(a: headwater_client::admin::ProducerIdAndEpoch) -> impl std::fmt::Debug { a }
fn f400(a: headwater_client::admin::ProducerIdAndEpoch) -> impl PartialEq { a }
fn f401(a: headwater_client::admin::ProducerIdAndEpoch) -> impl Eq { a }
fn f402(a: &headwater_client::admin::TransactionDescription) { match a { headwater_client::admin::TransactionDescription { coordinator_id: b0, state: b1, producer_id: b2, producer_epoch: b3, timeout_ms: b4, start_time_ms: b5, partitions: b6, .. } => { let _: &i32 = b0; let _: &headwater_client::admin::TransactionState = b1; let _: &i64 = b2; let _: &i16 = b3; let _: &i32 = b4; let _: &Option<i64> = b5; let _: &Vec<headwater_client::TopicPartition> = b6; } } }
fn f403(a: headwater_client::admin::TransactionDescription) -> impl Send { a }
fn f404(a: headwater_client::admin::TransactionDescription) -> impl Sync { a }
fn f405(a: headwater_client::admin::TransactionDescription) -> impl Unpin { a }
fn f406(a: headwater_client::admin::TransactionDescription) -> impl Clone { a }
fn f407(a: headwater_client::admin::TransactionDescription) -> impl std::fmt::Debug { a }
fn f408(a: headwater_client::admin::TransactionDescription) -> impl PartialEq { a }
fn f409(a: headwater_client::admin::TransactionDescription) -> impl Eq { a }
fn f410(a: &headwater_client::admin::TransactionFilter) { match a { headwater_client::admin::TransactionFilter { states: b0, producer_ids: b1, longer_than_ms: b2, transactional_id_pattern: b3 } => { let _: &Vec<headwater_client::admin::TransactionState> = b0; let _: &Vec<i64> = b1; let _: &Option<i64> = b2; let _: &Option<String> = b3; } } }
fn f411(a: headwater_client::admin::TransactionFilter) -> impl Send { a }
fn f412(a: headwater_client::admin::TransactionFilter) -> impl Sync { a }
fn f413(a: headwater_client::admin::TransactionFilter) -> impl Unpin { a }
fn f414(a: headwater_client::admin::TransactionFilter) -> impl Clone { a }
fn f415(a: headwater_client::admin::TransactionFilter) -> impl std::fmt::Debug { a }
fn f416(a: headwater_client::admin::TransactionFilter) -> impl Default { a }
fn f417(a: headwater_client::admin::TransactionFilter) -> impl PartialEq { a }
fn f418(a: headwater_client::admin::TransactionFilter) -> impl Eq { a }
fn f419(a: &headwater_client::admin::TransactionListing) { match a { headwater_client::admin::TransactionListing { transactional_id: b0, coordinator_id: b1, producer_id: b2, state: b3, .. } => { let _: &String = b0; let _: &i32 = b1; let _: &i64 = b2; let _: &headwater_client::admin::TransactionState = b3; } } }
fn f420(a: headwater_client::admin::TransactionListing) -> impl Send { a }
fn f421(a: headwater_client::admin::TransactionListing) -> impl Sync { a }
fn f422(a: headwater_client::admin::TransactionListing) -> impl Unpin { a }
fn f423(a: headwater_client::admin::TransactionListing) -> impl Clone { a }
fn f424(a: headwater_client::admin::TransactionListing) -> impl std::fmt::Debug { a }
fn f425(a: headwater_client::admin::TransactionListing) -> impl PartialEq { a }
fn f426(a: headwater_client::admin::TransactionListing) -> impl Eq { a }
fn f427(a: &headwater_client::admin::TransactionState) { match a { headwater_client::admin::TransactionState::Empty => {  } headwater_client::admin::TransactionState::Ongoing => {  } headwater_client::admin::TransactionState::PrepareCommit => {  } headwater_client::admin::TransactionState::PrepareAbort => {  } headwater_client::admin::TransactionState::CompleteCommit => {  } headwater_client::admin::TransactionState::CompleteAbort => {  } headwater_client::admin::TransactionState::Unknown => {  } _ => {  } } }
fn f428(a0: headwater_client::admin::TransactionState) -> &'static str { <headwater_client::admin::TransactionState>::name(a0) }
fn f429(a: headwater_client::admin::TransactionState) -> impl Send { a }
fn f430(a: headwater_client::admin::TransactionState) -> impl Sync { a }
fn f431(a: headwater_client::admin::TransactionState) -> impl Unpin { a }
fn f432(a: headwater_client::admin::TransactionState) -> impl Clone { a }
fn f433(a: headwater_client::admin::TransactionState) -> impl Copy { a }
fn f434(a: headwater_client::admin::TransactionState) -> impl std::fmt::Debug { a }
fn f435(a: headwater_client::admin::TransactionState) -> impl PartialEq { a }
fn f436(a: headwater_client::admin::TransactionState) -> impl Eq { a }
fn f437(a: headwater_client::admin::TransactionState) -> impl std::fmt::Display { a }
fn f438<K, T>(a: headwater_client::admin::Each<K, T>) -> Vec<(K, headwater_client::Result<T>, )> { a }
fn f439(a: &headwater_client::config::Bootstrap) { match a { headwater_client::config::Bootstrap { .. } => {  } } }
fn f440(a: headwater_client::config::Bootstrap) -> impl Send { a }
fn f441(a: headwater_client::config::Bootstrap) -> impl Sync { a }
fn f442(a: headwater_client::config::Bootstrap) -> impl Unpin { a }
fn f443(a: headwater_client::config::Bootstrap) -> impl Clone { a }
fn f444(a: headwater_client::config::Bootstrap) -> impl std::fmt::Debug { a }
fn f445(a: headwater_client::config::Bootstrap) -> impl std::ops::Deref<Target = [headwater_base::config::host_port::HostPort]> { a }
fn f446(a: &headwater_client::config::ClientConfig) { match a { headwater_client::config::ClientConfig { bootstrap: b0, controllers: b1, client_id: b2, request_timeout_ms: b3, api_timeout_ms: b4, retries: b5, retry_backoff: b6, reconnect_backoff: b7, setup_timeout: b8, max_idle_ms: b9, metadata_max_age_ms: b10, recovery: b11, max_response_bytes: b12 } => { let _: &headwater_client::config::Bootstrap = b0; let _: &bool = b1; let _: &String = b2; let _: &u64 = b3; let _: &u64 = b4; let _: &u32 = b5; let _: &headwater_client::machine::backoff::Backoff = b6; let _: &headwater_client::machine::backoff::Backoff = b7; let _: &headwater_client::machine::backoff::Backoff = b8; let _: &Option<u64> = b9; let _: &u64 = b10; let _: &headwater_client::config::RecoveryStrategy = b11; let _: &usize = b12; } } }
fn f447(a0: &headwater_client::config::Properties) -> headwater_client::Result<(headwater_client::config::ClientConfig, Vec<String>, )> { <headwater_client::config::ClientConfig>::from_properties(a0) }
fn f448(a0: &headwater_client::config::Loaded) -> headwater_client::Result<headwater_client::config::ClientConfig> { <headwater_client::config::ClientConfig>::from_loaded(a0) }
fn f449(a: headwater_client::config::ClientConfig) -> impl Send { a }
fn f450(a: headwater_client::config::ClientConfig) -> impl Sync { a }
fn f451(a: headwater_client::config::ClientConfig) -> impl Unpin { a }
fn f452(a: headwater_client::config::ClientConfig) -> impl Clone { a }
fn f453(a: headwater_client::config::ClientConfig) -> impl std::fmt::Debug { a }
fn f454(a: &headwater_client::config::RecoveryStrategy) { match a { headwater_client::config::RecoveryStrategy::Rebootstrap => {  } headwater_client::config::RecoveryStrategy::None => {  } } }
fn f455(a: headwater_client::config::RecoveryStrategy) -> impl Send { a }
fn f456(a: headwater_client::config::RecoveryStrategy) -> impl Sync { a }
fn f457(a: headwater_client::config::RecoveryStrategy) -> impl Unpin { a }
fn f458(a: headwater_client::config::RecoveryStrategy) -> impl Clone { a }
fn f459(a: headwater_client::config::RecoveryStrategy) -> impl Copy { a }
fn f460(a: headwater_client::config::RecoveryStrategy) -> impl std::fmt::Debug { a }
fn f461(a: headwater_client::config::RecoveryStrategy) -> impl PartialEq { a }
fn f462(a: headwater_client::config::RecoveryStrategy) -> impl Eq { a }
fn f463(a: headwater_client::config::Properties) -> std::collections::BTreeMap<String, String> { a }
fn f464(a: &headwater_client::config::Role) { match a { headwater_client::config::Role::Admin => {  } headwater_client::config::Role::Producer => {  } headwater_client::config::Role::Consumer => {  } } }
fn f465(a: headwater_client::config::Role) -> impl Send { a }
fn f466(a: headwater_client::config::Role) -> impl Sync { a }
fn f467(a: headwater_client::config::Role) -> impl Unpin { a }
fn f468(a: headwater_client::config::Role) -> impl Clone { a }
fn f469(a: headwater_client::config::Role) -> impl Copy { a }
fn f470(a: headwater_client::config::Role) -> impl std::fmt::Debug { a }
fn f471(a: headwater_client::config::Role) -> impl PartialEq { a }
fn f472(a: headwater_client::config::Role) -> impl Eq { a }
fn f473(a: &headwater_client::config::Loaded) { match a { headwater_client::config::Loaded { warnings: b0, .. } => { let _: &Vec<String> = b0; } } }
fn f474(a0: headwater_client::config::Role, a1: &headwater_client::config::Properties) -> headwater_client::Result<headwater_client::config::Loaded> { <headwater_client::config::Loaded>::parse(a0, a1) }
fn f475(a0: &headwater_client::config::Loaded, a1: &str) -> i64 { <headwater_client::config::Loaded>::integer(a0, a1) }
fn f476(a0: &headwater_client::config::Loaded, a1: &str) -> u64 { <headwater_client::config::Loaded>::unsigned(a0, a1) }
fn f477<'s>(a0: &'s headwater_client::config::Loaded, a1: &str) -> Option<&'s str> { <headwater_client::config::Loaded>::text(a0, a1) }
fn f478<'s>(a0: &'s headwater_client::config::Loaded, a1: &str) -> &'s [String] { <headwater_client::config::Loaded>::list(a0, a1) }
fn f479(a0: &headwater_client::config::Loaded, a1: &str) -> bool { <headwater_client::config::Loaded>::boolean(a0, a1) }
fn f480(a: headwater_client::config::Loaded) -> impl Send { a }
fn f481(a: headwater_client::config::Loaded) -> impl Sync { a }
fn f482(a: headwater_client::config::Loaded) -> impl Unpin { a }
fn f483(a: headwater_client::config::Loaded) -> impl Clone { a }
fn f484(a: headwater_client::config::Loaded) -> impl std::fmt::Debug { a }
fn f485<'a>(a0: impl IntoIterator<Item = (&'a str, &'a str, )>) -> headwater_client::config::Properties { headwater_client::config::properties(a0) }
fn f486(a: &headwater_client::consumer::GroupMetadata) { match a { headwater_client::consumer::GroupMetadata { group: b0, generation: b1, member_id: b2, instance_id: b3, .. } => { let _: &String = b0; let _: &i32 = b1; let _: &String = b2; let _: &Option<String> = b3; } } }
fn f487(a: headwater_client::consumer::GroupMetadata) -> impl Send { a }
fn f488(a: headwater_client::consumer::GroupMetadata) -> impl Sync { a }
fn f489(a: headwater_client::consumer::GroupMetadata) -> impl Unpin { a }
fn f490(a: headwater_client::consumer::GroupMetadata) -> impl Clone { a }
fn f491(a: headwater_client::consumer::GroupMetadata) -> impl std::fmt::Debug { a }
fn f492(a: headwater_client::consumer::GroupMetadata) -> impl PartialEq { a }
fn f493(a: headwater_client::consumer::GroupMetadata) -> impl Eq { a }
fn f494(a: &headwater_client::consumer::ConsumerConfig) { match a { headwater_client::consumer::ConsumerConfig { client: b0, group: b1, reset: b2, isolation: b3, auto_commit_ms: b4, create_topics: b5, check_crcs: b6, rack: b7, fetch_min_bytes: b8, fetch_max_bytes: b9, fetch_max_wait_ms: b10, partition_max_bytes: b11, max_poll_records: b12, assignors: b13, protocol: b14, remote_assignor: b15, instance_id: b16, session_timeout_ms: b17, heartbeat_ms: b18, max_poll_interval_ms: b19, exclude_internal: b20 } => { let _: &headwater_client::config::ClientConfig = b0; let _: &Option<String> = b1; let _: &headwater_client::consumer::ResetPolicy = b2; let _: &headwater_client::admin::IsolationLevel = b3; let _: &Option<u64> = b4; let _: &bool = b5; let _: &bool = b6; let _: &String = b7; let _: &i32 = b8; let _: &i32 = b9; let _: &i32 = b10; let _: &i32 = b11; let _: &usize = b12; let _: &Vec<headwater_client::machine::assignor::Assignor> = b13; let _: &headwater_client::consumer::GroupProtocol = b14; let _: &Option<String> = b15; let _: &Option<String> = b16; let _: &u64 = b17; let _: &u64 = b18; let _: &u64 = b19; let _: &bool = b20; } } }
fn f495(a0: &headwater_client::config::Properties) -> headwater_client::Result<(headwater_client::consumer::ConsumerConfig, Vec<String>, )> { <headwater_client::consumer::ConsumerConfig>::from_properties(a0) }
fn f496(a: headwater_client::consumer::ConsumerConfig) -> impl Send { a }
fn f497(a: headwater_client::consumer::ConsumerConfig) -> impl Sync { a }
fn f498(a: headwater_client::consumer::ConsumerConfig) -> impl Unpin { a }
fn f499(a: headwater_client::consumer::ConsumerConfig) -> impl Clone { a }
fn f500(a: headwater_client::consumer::ConsumerConfig) -> impl std::fmt::Debug { a }
fn f501(a: &headwater_client::consumer::GroupProtocol) { match a { headwater_client::consumer::GroupProtocol::Classic => {  } headwater_client::consumer::GroupProtocol::Consumer => {  } } }
fn f502(a: headwater_client::consumer::GroupProtocol) -> impl Send { a }
fn f503(a: headwater_client::consumer::GroupProtocol) -> impl Sync { a }
fn f504(a: headwater_client::consumer::GroupProtocol) -> impl Unpin { a }
fn f505(a: headwater_client::consumer::GroupProtocol) -> impl Clone { a }
fn f506(a: headwater_client::consumer::GroupProtocol) -> impl Copy { a }
fn f507(a: headwater_client::consumer::GroupProtocol) -> impl std::fmt::Debug { a }
fn f508(a: headwater_client::consumer::GroupProtocol) -> impl PartialEq { a }
fn f509(a: headwater_client::consumer::GroupProtocol) -> impl Eq { a }
fn f510(a: &headwater_client::consumer::ResetPolicy) { match a { headwater_client::consumer::ResetPolicy::Earliest => {  } headwater_client::consumer::ResetPolicy::Latest => {  } headwater_client::consumer::ResetPolicy::ByDuration(b0) => { let _: &u64 = b0; } headwater_client::consumer::ResetPolicy::None => {  } } }
fn f511(a: headwater_client::consumer::ResetPolicy) -> impl Send { a }
fn f512(a: headwater_client::consumer::ResetPolicy) -> impl Sync { a }
fn f513(a: headwater_client::consumer::ResetPolicy) -> impl Unpin { a }
fn f514(a: headwater_client::consumer::ResetPolicy) -> impl Clone { a }
fn f515(a: headwater_client::consumer::ResetPolicy) -> impl Copy { a }
fn f516(a: headwater_client::consumer::ResetPolicy) -> impl std::fmt::Debug { a }
fn f517(a: headwater_client::consumer::ResetPolicy) -> impl PartialEq { a }
fn f518(a: headwater_client::consumer::ResetPolicy) -> impl Eq { a }
fn f519(a: headwater_client::consumer::Offsets) -> std::collections::BTreeMap<headwater_client::TopicPartition, headwater_client::admin::CommittedOffset> { a }
const _: () = { struct Own; impl headwater_client::consumer::RebalanceListener for Own { } };
const _: () = { struct Own; impl headwater_client::consumer::RebalanceListener for Own { fn assigned(self: &mut Self, partitions: &[headwater_client::TopicPartition]) -> () { loop {} } fn revoked(self: &mut Self, partitions: &[headwater_client::TopicPartition]) -> headwater_client::consumer::Offsets { loop {} } fn lost(self: &mut Self, partitions: &[headwater_client::TopicPartition]) -> () { loop {} } } };
fn f520(_: &dyn headwater_client::consumer::RebalanceListener) {  }
fn f521(a: &headwater_client::producer::Partitioner) { match a { headwater_client::producer::Partitioner::Default => {  } headwater_client::producer::Partitioner::RoundRobin => {  } } }
fn f522(a: headwater_client::producer::Partitioner) -> impl Send { a }
fn f523(a: headwater_client::producer::Partitioner) -> impl Sync { a }
fn f524(a: headwater_client::producer::Partitioner) -> impl Unpin { a }
fn f525(a: headwater_client::producer::Partitioner) -> impl Clone { a }
fn f526(a: headwater_client::producer::Partitioner) -> impl Copy { a }
fn f527(a: headwater_client::producer::Partitioner) -> impl std::fmt::Debug { a }
fn f528(a: headwater_client::producer::Partitioner) -> impl PartialEq { a }
fn f529(a: headwater_client::producer::Partitioner) -> impl Eq { a }
fn f530(a: &headwater_client::producer::ProducerConfig) { match a { headwater_client::producer::ProducerConfig { client: b0, acks: b1, limits: b2, buffer_memory: b3, max_block_ms: b4, partitioner: b5, ignore_keys: b6, adaptive: b7, availability_timeout_ms: b8 } => { let _: &headwater_client::config::ClientConfig = b0; let _: &i16 = b1; let _: &headwater_client::machine::producer::Limits = b2; let _: &u64 = b3; let _: &u64 = b4; let _: &headwater_client::producer::Partitioner = b5; let _: &bool = b6; let _: &bool = b7; let _: &u64 = b8; } } }
fn f531(a0: &headwater_client::config::Properties) -> headwater_client::Result<(headwater_client::producer::ProducerConfig, Vec<String>, )> { <headwater_client::producer::ProducerConfig>::from_properties(a0) }
fn f532(a0: &headwater_client::config::Properties) -> headwater_client::Result<(headwater_client::producer::ProducerConfig, Vec<String>, )> { <headwater_client::producer::ProducerConfig>::strict(a0) }
fn f533(a: headwater_client::producer::ProducerConfig) -> impl Send { a }
fn f534(a: headwater_client::producer::ProducerConfig) -> impl Sync { a }
fn f535(a: headwater_client::producer::ProducerConfig) -> impl Unpin { a }
fn f536(a: headwater_client::producer::ProducerConfig) -> impl Clone { a }
fn f537(a: headwater_client::producer::ProducerConfig) -> impl std::fmt::Debug { a }
fn f538<'p>(a: &headwater_client::producer::Transaction<'p>) { match a { headwater_client::producer::Transaction { .. } => {  } } }
async fn f539(a0: &headwater_client::producer::Transaction<'_>, a1: headwater_client::Record) -> headwater_client::Result<headwater_client::RecordMetadata> { <headwater_client::producer::Transaction<'_>>::send(a0, a1).await }
async fn f540(a0: &headwater_client::producer::Transaction<'_>, a1: headwater_client::Record) -> headwater_client::Result<headwater_client::Delivery> { <headwater_client::producer::Transaction<'_>>::enqueue(a0, a1).await }
async fn f541(a0: &headwater_client::producer::Transaction<'_>, a1: headwater_client::Record, a2: impl FnOnce(headwater_client::Result<headwater_client::RecordMetadata>) + 'static) -> headwater_client::Result<()> { <headwater_client::producer::Transaction<'_>>::send_with(a0, a1, a2).await }
async fn f542(a0: &headwater_client::producer::Transaction<'_>, a1: &headwater_client::consumer::GroupMetadata, a2: headwater_client::consumer::Offsets) -> headwater_client::Result<()> { <headwater_client::producer::Transaction<'_>>::send_offsets(a0, a1, a2).await }
async fn f543(a0: headwater_client::producer::Transaction<'_>) -> headwater_client::Result<()> { <headwater_client::producer::Transaction<'_>>::commit(a0).await }
async fn f544(a0: headwater_client::producer::Transaction<'_>) -> headwater_client::Result<()> { <headwater_client::producer::Transaction<'_>>::abort(a0).await }
fn f545<'p>(a: headwater_client::producer::Transaction<'p>) -> impl Unpin { a }
fn f546(a: &headwater_client::producer::TransactionalProducer) { match a { headwater_client::producer::TransactionalProducer { .. } => {  } } }
async fn f547(a0: &headwater_client::Runtime, a1: &headwater_client::config::Properties) -> headwater_client::Result<headwater_client::producer::TransactionalProducer> { <headwater_client::producer::TransactionalProducer>::from_properties(a0, a1).await }
async fn f548<'s>(a0: &'s mut headwater_client::producer::TransactionalProducer) -> headwater_client::Result<headwater_client::producer::Transaction<'s>> { <headwater_client::producer::TransactionalProducer>::begin(a0).await }
async fn f549(a0: headwater_client::producer::TransactionalProducer) { <headwater_client::producer::TransactionalProducer>::close(a0).await }
fn f550(a: headwater_client::producer::TransactionalProducer) -> impl Unpin { a }
fn f551(a: &headwater_client::shared::AdminBuilder) { match a { headwater_client::shared::AdminBuilder { .. } => {  } } }
fn f552(a0: headwater_client::shared::AdminBuilder, a1: &str, a2: impl std::fmt::Display) -> headwater_client::shared::AdminBuilder { <headwater_client::shared::AdminBuilder>::set(a0, a1, a2) }
fn f553(a0: headwater_client::shared::AdminBuilder, a1: &headwater_client::config::Properties) -> headwater_client::shared::AdminBuilder { <headwater_client::shared::AdminBuilder>::set_all(a0, a1) }
fn f554(a0: headwater_client::shared::AdminBuilder, a1: &str) -> headwater_client::shared::AdminBuilder { <headwater_client::shared::AdminBuilder>::client_id(a0, a1) }
fn f555(a0: headwater_client::shared::AdminBuilder, a1: std::time::Duration) -> headwater_client::shared::AdminBuilder { <headwater_client::shared::AdminBuilder>::request_timeout(a0, a1) }
fn f556(a0: headwater_client::shared::AdminBuilder, a1: &headwater_client::shared::ClientThread) -> headwater_client::shared::AdminBuilder { <headwater_client::shared::AdminBuilder>::thread(a0, a1) }
fn f557(a0: headwater_client::shared::AdminBuilder, a1: std::time::Duration) -> headwater_client::shared::AdminBuilder { <headwater_client::shared::AdminBuilder>::timeout(a0, a1) }
fn f558(a0: headwater_client::shared::AdminBuilder) -> headwater_client::Result<headwater_client::shared::SharedAdmin> { <headwater_client::shared::AdminBuilder>::build(a0) }
fn f559(a: headwater_client::shared::AdminBuilder) -> impl Send { a }
fn f560(a: headwater_client::shared::AdminBuilder) -> impl Sync { a }
fn f561(a: headwater_client::shared::AdminBuilder) -> impl Unpin { a }
fn f562(a: headwater_client::shared::AdminBuilder) -> impl Clone { a }
fn f563(a: headwater_client::shared::AdminBuilder) -> impl std::fmt::Debug { a }
fn f564(a: &headwater_client::shared::SharedAdmin) { match a { headwater_client::shared::SharedAdmin { .. } => {  } } }
fn f565(a0: &str) -> headwater_client::shared::AdminBuilder { <headwater_client::shared::SharedAdmin>::builder(a0) }
async fn f566<T: Send + 'static>(a0: &headwater_client::shared::SharedAdmin, a1: impl AsyncFnOnce(&headwater_client::Admin) -> T + Send + 'static) -> headwater_client::Result<T> { <headwater_client::shared::SharedAdmin>::run(a0, a1).await }
fn f567<T: Send + 'static>(a0: &headwater_client::shared::SharedAdmin, a1: impl AsyncFnOnce(&headwater_client::Admin) -> T + Send + 'static) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedAdmin>::run(a0, a1)) }
async fn f568(a0: &headwater_client::shared::SharedAdmin) -> headwater_client::Result<headwater_client::shared::ClusterDescription> { <headwater_client::shared::SharedAdmin>::describe_cluster(a0).await }
fn f569(a0: &headwater_client::shared::SharedAdmin) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedAdmin>::describe_cluster(a0)) }
async fn f570(a0: &headwater_client::shared::SharedAdmin, a1: headwater_client::admin::NewTopic) -> headwater_client::Result<()> { <headwater_client::shared::SharedAdmin>::create_topic(a0, a1).await }
fn f571(a0: &headwater_client::shared::SharedAdmin, a1: headwater_client::admin::NewTopic) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedAdmin>::create_topic(a0, a1)) }
async fn f572(a0: &headwater_client::shared::SharedAdmin, a1: &str) -> headwater_client::Result<()> { <headwater_client::shared::SharedAdmin>::delete_topic(a0, a1).await }
fn f573(a0: &headwater_client::shared::SharedAdmin, a1: &str) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedAdmin>::delete_topic(a0, a1)) }
async fn f574(a0: &headwater_client::shared::SharedAdmin) -> headwater_client::Result<Vec<headwater_client::admin::TopicListing>> { <headwater_client::shared::SharedAdmin>::list_topics(a0).await }
fn f575(a0: &headwater_client::shared::SharedAdmin) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedAdmin>::list_topics(a0)) }
async fn f576(a0: &headwater_client::shared::SharedAdmin, a1: &str) -> headwater_client::Result<headwater_client::admin::TopicDescription> { <headwater_client::shared::SharedAdmin>::describe_topic(a0, a1).await }
fn f577(a0: &headwater_client::shared::SharedAdmin, a1: &str) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedAdmin>::describe_topic(a0, a1)) }
async fn f578(a0: &headwater_client::shared::SharedAdmin, a1: &str, a2: i32) -> headwater_client::Result<()> { <headwater_client::shared::SharedAdmin>::create_partitions(a0, a1, a2).await }
fn f579(a0: &headwater_client::shared::SharedAdmin, a1: &str, a2: i32) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedAdmin>::create_partitions(a0, a1, a2)) }
async fn f580(a0: &headwater_client::shared::SharedAdmin, a1: &str) -> headwater_client::Result<Vec<headwater_client::shared::ConfigEntry>> { <headwater_client::shared::SharedAdmin>::topic_config(a0, a1).await }
fn f581(a0: &headwater_client::shared::SharedAdmin, a1: &str) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedAdmin>::topic_config(a0, a1)) }
async fn f582(a0: &headwater_client::shared::SharedAdmin, a1: &str, a2: &[(&str, Option<&str>, )]) -> headwater_client::Result<()> { <headwater_client::shared::SharedAdmin>::set_topic_config(a0, a1, a2).await }
fn f583(a0: &headwater_client::shared::SharedAdmin, a1: &str, a2: &[(&str, Option<&str>, )]) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedAdmin>::set_topic_config(a0, a1, a2)) }
async fn f584(a0: &headwater_client::shared::SharedAdmin, a1: Vec<(headwater_client::TopicPartition, headwater_client::admin::OffsetSpec, )>) -> headwater_client::Result<headwater_client::admin::Each<headwater_client::TopicPartition, headwater_client::admin::ListedOffset>> { <headwater_client::shared::SharedAdmin>::list_offsets(a0, a1).await }
fn f585(a0: &headwater_client::shared::SharedAdmin, a1: Vec<(headwater_client::TopicPartition, headwater_client::admin::OffsetSpec, )>) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedAdmin>::list_offsets(a0, a1)) }
async fn f586(a0: &headwater_client::shared::SharedAdmin) -> headwater_client::Result<Vec<headwater_client::shared::GroupListing>> { <headwater_client::shared::SharedAdmin>::list_groups(a0).await }
fn f587(a0: &headwater_client::shared::SharedAdmin) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedAdmin>::list_groups(a0)) }
async fn f588(a0: &headwater_client::shared::SharedAdmin, a1: &str) -> headwater_client::Result<headwater_client::shared::ConsumerGroupDescription> { <headwater_client::shared::SharedAdmin>::describe_group(a0, a1).await }
fn f589(a0: &headwater_client::shared::SharedAdmin, a1: &str) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedAdmin>::describe_group(a0, a1)) }
async fn f590(a0: &headwater_client::shared::SharedAdmin, a1: &str) -> headwater_client::Result<Vec<(headwater_client::TopicPartition, headwater_client::admin::CommittedOffset, )>> { <headwater_client::shared::SharedAdmin>::list_group_offsets(a0, a1).await }
fn f591(a0: &headwater_client::shared::SharedAdmin, a1: &str) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedAdmin>::list_group_offsets(a0, a1)) }
async fn f592(a0: &headwater_client::shared::SharedAdmin, a1: &str, a2: Vec<(headwater_client::TopicPartition, headwater_client::admin::CommittedOffset, )>) -> headwater_client::Result<()> { <headwater_client::shared::SharedAdmin>::alter_group_offsets(a0, a1, a2).await }
fn f593(a0: &headwater_client::shared::SharedAdmin, a1: &str, a2: Vec<(headwater_client::TopicPartition, headwater_client::admin::CommittedOffset, )>) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedAdmin>::alter_group_offsets(a0, a1, a2)) }
async fn f594(a0: &headwater_client::shared::SharedAdmin, a1: &str) -> headwater_client::Result<()> { <headwater_client::shared::SharedAdmin>::delete_group(a0, a1).await }
fn f595(a0: &headwater_client::shared::SharedAdmin, a1: &str) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedAdmin>::delete_group(a0, a1)) }
fn f596(a: headwater_client::shared::SharedAdmin) -> impl Send { a }
fn f597(a: headwater_client::shared::SharedAdmin) -> impl Sync { a }
fn f598(a: headwater_client::shared::SharedAdmin) -> impl Unpin { a }
fn f599(a: headwater_client::shared::SharedAdmin) -> impl Clone { a }
fn f600(a: headwater_client::shared::SharedAdmin) -> impl std::fmt::Debug { a }
fn f601(a: &headwater_client::shared::ConsumerBuilder) { match a { headwater_client::shared::ConsumerBuilder { .. } => {  } } }
fn f602(a0: headwater_client::shared::ConsumerBuilder, a1: &str, a2: impl std::fmt::Display) -> headwater_client::shared::ConsumerBuilder { <headwater_client::shared::ConsumerBuilder>::set(a0, a1, a2) }
fn f603(a0: headwater_client::shared::ConsumerBuilder, a1: &headwater_client::config::Properties) -> headwater_client::shared::ConsumerBuilder { <headwater_client::shared::ConsumerBuilder>::set_all(a0, a1) }
fn f604(a0: headwater_client::shared::ConsumerBuilder, a1: &str) -> headwater_client::shared::ConsumerBuilder { <headwater_client::shared::ConsumerBuilder>::client_id(a0, a1) }
fn f605(a0: headwater_client::shared::ConsumerBuilder, a1: std::time::Duration) -> headwater_client::shared::ConsumerBuilder { <headwater_client::shared::ConsumerBuilder>::request_timeout(a0, a1) }
fn f606(a0: headwater_client::shared::ConsumerBuilder, a1: &headwater_client::shared::ClientThread) -> headwater_client::shared::ConsumerBuilder { <headwater_client::shared::ConsumerBuilder>::thread(a0, a1) }
fn f607(a0: headwater_client::shared::ConsumerBuilder, a1: &str) -> headwater_client::shared::ConsumerBuilder { <headwater_client::shared::ConsumerBuilder>::group(a0, a1) }
fn f608(a0: headwater_client::shared::ConsumerBuilder, a1: &str) -> headwater_client::shared::ConsumerBuilder { <headwater_client::shared::ConsumerBuilder>::instance_id(a0, a1) }
fn f609(a0: headwater_client::shared::ConsumerBuilder, a1: headwater_client::consumer::GroupProtocol) -> headwater_client::shared::ConsumerBuilder { <headwater_client::shared::ConsumerBuilder>::group_protocol(a0, a1) }
fn f610(a0: headwater_client::shared::ConsumerBuilder, a1: headwater_client::consumer::ResetPolicy) -> headwater_client::shared::ConsumerBuilder { <headwater_client::shared::ConsumerBuilder>::start_at(a0, a1) }
fn f611(a0: headwater_client::shared::ConsumerBuilder) -> headwater_client::shared::ConsumerBuilder { <headwater_client::shared::ConsumerBuilder>::commit_by_hand(a0) }
fn f612(a0: headwater_client::shared::ConsumerBuilder, a1: headwater_client::admin::IsolationLevel) -> headwater_client::shared::ConsumerBuilder { <headwater_client::shared::ConsumerBuilder>::isolation(a0, a1) }
fn f613(a0: headwater_client::shared::ConsumerBuilder, a1: usize) -> headwater_client::shared::ConsumerBuilder { <headwater_client::shared::ConsumerBuilder>::max_poll_records(a0, a1) }
fn f614(a0: headwater_client::shared::ConsumerBuilder, a1: std::time::Duration) -> headwater_client::shared::ConsumerBuilder { <headwater_client::shared::ConsumerBuilder>::max_poll_interval(a0, a1) }
fn f615(a0: headwater_client::shared::ConsumerBuilder) -> headwater_client::Result<headwater_client::shared::SharedConsumer> { <headwater_client::shared::ConsumerBuilder>::build(a0) }
fn f616(a: headwater_client::shared::ConsumerBuilder) -> impl Send { a }
fn f617(a: headwater_client::shared::ConsumerBuilder) -> impl Sync { a }
fn f618(a: headwater_client::shared::ConsumerBuilder) -> impl Unpin { a }
fn f619(a: headwater_client::shared::ConsumerBuilder) -> impl Clone { a }
fn f620(a: headwater_client::shared::ConsumerBuilder) -> impl std::fmt::Debug { a }
fn f621<'a>(a: &headwater_client::shared::ConsumerStream<'a>) { match a { headwater_client::shared::ConsumerStream { .. } => {  } } }
fn f622<'a>(a: headwater_client::shared::ConsumerStream<'a>) -> impl Send { a }
fn f623<'a>(a: headwater_client::shared::ConsumerStream<'a>) -> impl Unpin { a }
fn f624(a: headwater_client::shared::ConsumerStream<'_>) -> impl std::fmt::Debug { a }
fn f625(a: headwater_client::shared::ConsumerStream<'_>) -> impl futures_core::Stream<Item = Result<headwater_client::shared::ConsumerRecord, headwater_client::Error>> { a }
fn f626(a: &headwater_client::shared::SharedConsumer) { match a { headwater_client::shared::SharedConsumer { .. } => {  } } }
fn f627(a0: &str) -> headwater_client::shared::ConsumerBuilder { <headwater_client::shared::SharedConsumer>::builder(a0) }
async fn f628<S: AsRef<str>>(a0: &mut headwater_client::shared::SharedConsumer, a1: impl IntoIterator<Item = S>) -> headwater_client::Result<()> { <headwater_client::shared::SharedConsumer>::subscribe(a0, a1).await }
async fn f629(a0: &mut headwater_client::shared::SharedConsumer, a1: &str) -> headwater_client::Result<()> { <headwater_client::shared::SharedConsumer>::subscribe_pattern(a0, a1).await }
fn f630(a0: &mut headwater_client::shared::SharedConsumer, a1: &str) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedConsumer>::subscribe_pattern(a0, a1)) }
async fn f631(a0: &mut headwater_client::shared::SharedConsumer, a1: impl headwater_client::consumer::RebalanceListener + Send + 'static) -> headwater_client::Result<()> { <headwater_client::shared::SharedConsumer>::set_listener(a0, a1).await }
fn f632(a0: &mut headwater_client::shared::SharedConsumer, a1: impl headwater_client::consumer::RebalanceListener + Send + 'static) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedConsumer>::set_listener(a0, a1)) }
async fn f633(a0: &mut headwater_client::shared::SharedConsumer, a1: Vec<headwater_client::TopicPartition>) -> headwater_client::Result<()> { <headwater_client::shared::SharedConsumer>::assign(a0, a1).await }
fn f634(a0: &mut headwater_client::shared::SharedConsumer, a1: Vec<headwater_client::TopicPartition>) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedConsumer>::assign(a0, a1)) }
async fn f635(a0: &headwater_client::shared::SharedConsumer) -> headwater_client::Result<Vec<headwater_client::TopicPartition>> { <headwater_client::shared::SharedConsumer>::assignment(a0).await }
fn f636(a0: &headwater_client::shared::SharedConsumer) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedConsumer>::assignment(a0)) }
async fn f637(a0: &mut headwater_client::shared::SharedConsumer, a1: std::time::Duration) -> headwater_client::Result<headwater_client::shared::ConsumerRecords> { <headwater_client::shared::SharedConsumer>::poll(a0, a1).await }
fn f638(a0: &mut headwater_client::shared::SharedConsumer, a1: std::time::Duration) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedConsumer>::poll(a0, a1)) }
async fn f639(a0: &mut headwater_client::shared::SharedConsumer) -> headwater_client::Result<headwater_client::shared::ConsumerRecord> { <headwater_client::shared::SharedConsumer>::next(a0).await }
fn f640(a0: &mut headwater_client::shared::SharedConsumer) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedConsumer>::next(a0)) }
fn f641<'s>(a0: &'s mut headwater_client::shared::SharedConsumer) -> headwater_client::shared::ConsumerStream<'s> { <headwater_client::shared::SharedConsumer>::stream(a0) }
async fn f642(a0: &headwater_client::shared::SharedConsumer) -> headwater_client::Result<()> { <headwater_client::shared::SharedConsumer>::commit(a0).await }
fn f643(a0: &headwater_client::shared::SharedConsumer) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedConsumer>::commit(a0)) }
async fn f644(a0: &headwater_client::shared::SharedConsumer) -> headwater_client::Result<headwater_client::consumer::Offsets> { <headwater_client::shared::SharedConsumer>::positions(a0).await }
fn f645(a0: &headwater_client::shared::SharedConsumer) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedConsumer>::positions(a0)) }
async fn f646(a0: &headwater_client::shared::SharedConsumer) -> headwater_client::Result<headwater_client::consumer::GroupMetadata> { <headwater_client::shared::SharedConsumer>::group_metadata(a0).await }
fn f647(a0: &headwater_client::shared::SharedConsumer) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedConsumer>::group_metadata(a0)) }
async fn f648(a0: &headwater_client::shared::SharedConsumer, a1: &headwater_client::shared::ConsumerRecord) -> headwater_client::Result<()> { <headwater_client::shared::SharedConsumer>::commit_record(a0, a1).await }
fn f649(a0: &headwater_client::shared::SharedConsumer, a1: &headwater_client::shared::ConsumerRecord) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedConsumer>::commit_record(a0, a1)) }
async fn f650(a0: &headwater_client::shared::SharedConsumer, a1: headwater_client::consumer::Offsets) -> headwater_client::Result<()> { <headwater_client::shared::SharedConsumer>::commit_offsets(a0, a1).await }
fn f651(a0: &headwater_client::shared::SharedConsumer, a1: headwater_client::consumer::Offsets) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedConsumer>::commit_offsets(a0, a1)) }
async fn f652(a0: &headwater_client::shared::SharedConsumer, a1: &headwater_client::TopicPartition) -> headwater_client::Result<i64> { <headwater_client::shared::SharedConsumer>::position(a0, a1).await }
fn f653(a0: &headwater_client::shared::SharedConsumer, a1: &headwater_client::TopicPartition) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedConsumer>::position(a0, a1)) }
async fn f654(a0: &mut headwater_client::shared::SharedConsumer, a1: &headwater_client::TopicPartition, a2: i64) -> headwater_client::Result<()> { <headwater_client::shared::SharedConsumer>::seek(a0, a1, a2).await }
fn f655(a0: &mut headwater_client::shared::SharedConsumer, a1: &headwater_client::TopicPartition, a2: i64) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedConsumer>::seek(a0, a1, a2)) }
async fn f656(a0: &mut headwater_client::shared::SharedConsumer, a1: &[headwater_client::TopicPartition]) -> headwater_client::Result<()> { <headwater_client::shared::SharedConsumer>::seek_to_beginning(a0, a1).await }
fn f657(a0: &mut headwater_client::shared::SharedConsumer, a1: &[headwater_client::TopicPartition]) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedConsumer>::seek_to_beginning(a0, a1)) }
async fn f658(a0: &mut headwater_client::shared::SharedConsumer, a1: &[headwater_client::TopicPartition]) -> headwater_client::Result<()> { <headwater_client::shared::SharedConsumer>::seek_to_end(a0, a1).await }
fn f659(a0: &mut headwater_client::shared::SharedConsumer, a1: &[headwater_client::TopicPartition]) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedConsumer>::seek_to_end(a0, a1)) }
async fn f660(a0: &mut headwater_client::shared::SharedConsumer, a1: &[headwater_client::TopicPartition]) -> headwater_client::Result<()> { <headwater_client::shared::SharedConsumer>::pause(a0, a1).await }
fn f661(a0: &mut headwater_client::shared::SharedConsumer, a1: &[headwater_client::TopicPartition]) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedConsumer>::pause(a0, a1)) }
async fn f662(a0: &mut headwater_client::shared::SharedConsumer, a1: &[headwater_client::TopicPartition]) -> headwater_client::Result<()> { <headwater_client::shared::SharedConsumer>::resume(a0, a1).await }
fn f663(a0: &mut headwater_client::shared::SharedConsumer, a1: &[headwater_client::TopicPartition]) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedConsumer>::resume(a0, a1)) }
async fn f664(a0: headwater_client::shared::SharedConsumer) -> headwater_client::Result<()> { <headwater_client::shared::SharedConsumer>::close(a0).await }
fn f665(a0: headwater_client::shared::SharedConsumer) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedConsumer>::close(a0)) }
fn f666(a: headwater_client::shared::SharedConsumer) -> impl Send { a }
fn f667(a: headwater_client::shared::SharedConsumer) -> impl Sync { a }
fn f668(a: headwater_client::shared::SharedConsumer) -> impl Unpin { a }
fn f669(a: headwater_client::shared::SharedConsumer) -> impl std::fmt::Debug { a }
fn f670(a: &headwater_client::shared::BrokerDescription) { match a { headwater_client::shared::BrokerDescription { id: b0, host: b1, port: b2, rack: b3, .. } => { let _: &i32 = b0; let _: &String = b1; let _: &u16 = b2; let _: &Option<String> = b3; } } }
fn f671(a: headwater_client::shared::BrokerDescription) -> impl Send { a }
fn f672(a: headwater_client::shared::BrokerDescription) -> impl Sync { a }
fn f673(a: headwater_client::shared::BrokerDescription) -> impl Unpin { a }
fn f674(a: headwater_client::shared::BrokerDescription) -> impl Clone { a }
fn f675(a: headwater_client::shared::BrokerDescription) -> impl std::fmt::Debug { a }
fn f676(a: headwater_client::shared::BrokerDescription) -> impl PartialEq { a }
fn f677(a: headwater_client::shared::BrokerDescription) -> impl Eq { a }
fn f678(a: &headwater_client::shared::ClusterDescription) { match a { headwater_client::shared::ClusterDescription { id: b0, controller: b1, brokers: b2, .. } => { let _: &String = b0; let _: &Option<i32> = b1; let _: &Vec<headwater_client::shared::BrokerDescription> = b2; } } }
fn f679(a: headwater_client::shared::ClusterDescription) -> impl Send { a }
fn f680(a: headwater_client::shared::ClusterDescription) -> impl Sync { a }
fn f681(a: headwater_client::shared::ClusterDescription) -> impl Unpin { a }
fn f682(a: headwater_client::shared::ClusterDescription) -> impl Clone { a }
fn f683(a: headwater_client::shared::ClusterDescription) -> impl std::fmt::Debug { a }
fn f684(a: headwater_client::shared::ClusterDescription) -> impl PartialEq { a }
fn f685(a: headwater_client::shared::ClusterDescription) -> impl Eq { a }
fn f686(a: &headwater_client::shared::ConfigEntry) { match a { headwater_client::shared::ConfigEntry { name: b0, value: b1, is_default: b2, is_read_only: b3, is_sensitive: b4, .. } => { let _: &String = b0; let _: &Option<String> = b1; let _: &bool = b2; let _: &bool = b3; let _: &bool = b4; } } }
fn f687(a: headwater_client::shared::ConfigEntry) -> impl Send { a }
fn f688(a: headwater_client::shared::ConfigEntry) -> impl Sync { a }
fn f689(a: headwater_client::shared::ConfigEntry) -> impl Unpin { a }
fn f690(a: headwater_client::shared::ConfigEntry) -> impl Clone { a }
fn f691(a: headwater_client::shared::ConfigEntry) -> impl std::fmt::Debug { a }
fn f692(a: headwater_client::shared::ConfigEntry) -> impl PartialEq { a }
fn f693(a: headwater_client::shared::ConfigEntry) -> impl Eq { a }
fn f694(a: &headwater_client::shared::ConsumerGroupDescription) { match a { headwater_client::shared::ConsumerGroupDescription { id: b0, protocol: b1, state: b2, assignor: b3, members: b4, .. } => { let _: &String = b0; let _: &headwater_client::consumer::GroupProtocol = b1; let _: &String = b2; let _: &String = b3; let _: &Vec<headwater_client::shared::MemberDescription> = b4; } } }
fn f695(a: headwater_client::shared::ConsumerGroupDescription) -> impl Send { a }
fn f696(a: headwater_client::shared::ConsumerGroupDescription) -> impl Sync { a }
fn f697(a: headwater_client::shared::ConsumerGroupDescription) -> impl Unpin { a }
fn f698(a: headwater_client::shared::ConsumerGroupDescription) -> impl Clone { a }
fn f699(a: headwater_client::shared::ConsumerGroupDescription) -> impl std::fmt::Debug { a }
fn f700(a: headwater_client::shared::ConsumerGroupDescription) -> impl PartialEq { a }
fn f701(a: headwater_client::shared::ConsumerGroupDescription) -> impl Eq { a }
fn f702(a: &headwater_client::shared::GroupListing) { match a { headwater_client::shared::GroupListing { id: b0, state: b1, kind: b2, .. } => { let _: &String = b0; let _: &String = b1; let _: &String = b2; } } }
fn f703(a: headwater_client::shared::GroupListing) -> impl Send { a }
fn f704(a: headwater_client::shared::GroupListing) -> impl Sync { a }
fn f705(a: headwater_client::shared::GroupListing) -> impl Unpin { a }
fn f706(a: headwater_client::shared::GroupListing) -> impl Clone { a }
fn f707(a: headwater_client::shared::GroupListing) -> impl std::fmt::Debug { a }
fn f708(a: headwater_client::shared::GroupListing) -> impl PartialEq { a }
fn f709(a: headwater_client::shared::GroupListing) -> impl Eq { a }
fn f710(a: &headwater_client::shared::MemberDescription) { match a { headwater_client::shared::MemberDescription { id: b0, instance_id: b1, client_id: b2, host: b3, assignment: b4, .. } => { let _: &String = b0; let _: &Option<String> = b1; let _: &String = b2; let _: &String = b3; let _: &Vec<headwater_client::TopicPartition> = b4; } } }
fn f711(a: headwater_client::shared::MemberDescription) -> impl Send { a }
fn f712(a: headwater_client::shared::MemberDescription) -> impl Sync { a }
fn f713(a: headwater_client::shared::MemberDescription) -> impl Unpin { a }
fn f714(a: headwater_client::shared::MemberDescription) -> impl Clone { a }
fn f715(a: headwater_client::shared::MemberDescription) -> impl std::fmt::Debug { a }
fn f716(a: headwater_client::shared::MemberDescription) -> impl PartialEq { a }
fn f717(a: headwater_client::shared::MemberDescription) -> impl Eq { a }
fn f718(a: &headwater_client::shared::Acks) { match a { headwater_client::shared::Acks::All => {  } headwater_client::shared::Acks::Leader => {  } headwater_client::shared::Acks::None => {  } _ => {  } } }
fn f719(a: headwater_client::shared::Acks) -> impl Send { a }
fn f720(a: headwater_client::shared::Acks) -> impl Sync { a }
fn f721(a: headwater_client::shared::Acks) -> impl Unpin { a }
fn f722(a: headwater_client::shared::Acks) -> impl Clone { a }
fn f723(a: headwater_client::shared::Acks) -> impl Copy { a }
fn f724(a: headwater_client::shared::Acks) -> impl std::fmt::Debug { a }
fn f725(a: headwater_client::shared::Acks) -> impl PartialEq { a }
fn f726(a: headwater_client::shared::Acks) -> impl Eq { a }
fn f727(a: &headwater_client::shared::ProducerBuilder) { match a { headwater_client::shared::ProducerBuilder { .. } => {  } } }
fn f728(a0: headwater_client::shared::ProducerBuilder, a1: &str, a2: impl std::fmt::Display) -> headwater_client::shared::ProducerBuilder { <headwater_client::shared::ProducerBuilder>::set(a0, a1, a2) }
fn f729(a0: headwater_client::shared::ProducerBuilder, a1: &headwater_client::config::Properties) -> headwater_client::shared::ProducerBuilder { <headwater_client::shared::ProducerBuilder>::set_all(a0, a1) }
fn f730(a0: headwater_client::shared::ProducerBuilder, a1: &str) -> headwater_client::shared::ProducerBuilder { <headwater_client::shared::ProducerBuilder>::client_id(a0, a1) }
fn f731(a0: headwater_client::shared::ProducerBuilder, a1: std::time::Duration) -> headwater_client::shared::ProducerBuilder { <headwater_client::shared::ProducerBuilder>::request_timeout(a0, a1) }
fn f732(a0: headwater_client::shared::ProducerBuilder, a1: &headwater_client::shared::ClientThread) -> headwater_client::shared::ProducerBuilder { <headwater_client::shared::ProducerBuilder>::thread(a0, a1) }
fn f733(a0: headwater_client::shared::ProducerBuilder, a1: headwater_client::shared::Acks) -> headwater_client::shared::ProducerBuilder { <headwater_client::shared::ProducerBuilder>::acks(a0, a1) }
fn f734(a0: headwater_client::shared::ProducerBuilder, a1: headwater_client::shared::Codec) -> headwater_client::shared::ProducerBuilder { <headwater_client::shared::ProducerBuilder>::compression(a0, a1) }
fn f735(a0: headwater_client::shared::ProducerBuilder, a1: std::time::Duration) -> headwater_client::shared::ProducerBuilder { <headwater_client::shared::ProducerBuilder>::linger(a0, a1) }
fn f736(a0: headwater_client::shared::ProducerBuilder, a1: usize) -> headwater_client::shared::ProducerBuilder { <headwater_client::shared::ProducerBuilder>::batch_bytes(a0, a1) }
fn f737(a0: headwater_client::shared::ProducerBuilder, a1: std::time::Duration) -> headwater_client::shared::ProducerBuilder { <headwater_client::shared::ProducerBuilder>::delivery_timeout(a0, a1) }
fn f738(a0: headwater_client::shared::ProducerBuilder) -> headwater_client::Result<headwater_client::shared::SharedProducer> { <headwater_client::shared::ProducerBuilder>::build(a0) }
async fn f739(a0: headwater_client::shared::ProducerBuilder, a1: &str) -> headwater_client::Result<headwater_client::shared::SharedTransactionalProducer> { <headwater_client::shared::ProducerBuilder>::build_transactional(a0, a1).await }
fn f740(a0: headwater_client::shared::ProducerBuilder, a1: &str) { fn send(_: impl Send) {} send(<headwater_client::shared::ProducerBuilder>::build_transactional(a0, a1)) }
fn f741(a: headwater_client::shared::ProducerBuilder) -> impl Send { a }
fn f742(a: headwater_client::shared::ProducerBuilder) -> impl Sync { a }
fn f743(a: headwater_client::shared::ProducerBuilder) -> impl Unpin { a }
fn f744(a: headwater_client::shared::ProducerBuilder) -> impl Clone { a }
fn f745(a: headwater_client::shared::ProducerBuilder) -> impl std::fmt::Debug { a }
fn f746(a: &headwater_client::shared::SharedDelivery) { match a { headwater_client::shared::SharedDelivery { .. } => {  } } }
fn f747(a: headwater_client::shared::SharedDelivery) -> impl Send { a }
fn f748(a: headwater_client::shared::SharedDelivery) -> impl Sync { a }
fn f749(a: headwater_client::shared::SharedDelivery) -> impl Unpin { a }
fn f750(a: headwater_client::shared::SharedDelivery) -> impl std::fmt::Debug { a }
fn f751(a: headwater_client::shared::SharedDelivery) -> impl Future<Output = Result<headwater_client::RecordMetadata, headwater_client::Error>> { a }
fn f752(a: &headwater_client::shared::SharedProducer) { match a { headwater_client::shared::SharedProducer { .. } => {  } } }
fn f753(a0: &str) -> headwater_client::shared::ProducerBuilder { <headwater_client::shared::SharedProducer>::builder(a0) }
fn f754(a0: &headwater_client::shared::ClientThread, a1: headwater_client::producer::ProducerConfig) -> headwater_client::Result<headwater_client::shared::SharedProducer> { <headwater_client::shared::SharedProducer>::new(a0, a1) }
fn f755(a0: &headwater_client::shared::ClientThread, a1: &headwater_client::config::Properties) -> headwater_client::Result<headwater_client::shared::SharedProducer> { <headwater_client::shared::SharedProducer>::from_properties(a0, a1) }
async fn f756(a0: &headwater_client::shared::SharedProducer, a1: headwater_client::Record) -> headwater_client::Result<headwater_client::RecordMetadata> { <headwater_client::shared::SharedProducer>::send(a0, a1).await }
fn f757(a0: &headwater_client::shared::SharedProducer, a1: headwater_client::Record) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedProducer>::send(a0, a1)) }
async fn f758(a0: &headwater_client::shared::SharedProducer, a1: headwater_client::Record) -> headwater_client::Result<headwater_client::shared::SharedDelivery> { <headwater_client::shared::SharedProducer>::enqueue(a0, a1).await }
fn f759(a0: &headwater_client::shared::SharedProducer, a1: headwater_client::Record) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedProducer>::enqueue(a0, a1)) }
fn f760(a0: &headwater_client::shared::SharedProducer, a1: headwater_client::Record) -> Result<headwater_client::shared::SharedDelivery, headwater_client::shared::TryEnqueueError> { <headwater_client::shared::SharedProducer>::try_enqueue(a0, a1) }
async fn f761(a0: &headwater_client::shared::SharedProducer) -> headwater_client::Result<()> { <headwater_client::shared::SharedProducer>::flush(a0).await }
fn f762(a0: &headwater_client::shared::SharedProducer) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedProducer>::flush(a0)) }
async fn f763(a0: &headwater_client::shared::SharedProducer) -> headwater_client::Result<()> { <headwater_client::shared::SharedProducer>::close(a0).await }
fn f764(a0: &headwater_client::shared::SharedProducer) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedProducer>::close(a0)) }
fn f765(a: headwater_client::shared::SharedProducer) -> impl Send { a }
fn f766(a: headwater_client::shared::SharedProducer) -> impl Sync { a }
fn f767(a: headwater_client::shared::SharedProducer) -> impl Unpin { a }
fn f768(a: headwater_client::shared::SharedProducer) -> impl Clone { a }
fn f769(a: headwater_client::shared::SharedProducer) -> impl std::fmt::Debug { a }
fn f770(a: &headwater_client::shared::TryEnqueueError) { match a { headwater_client::shared::TryEnqueueError::Full(b0) => { let _: &headwater_client::Record = b0; } headwater_client::shared::TryEnqueueError::Closed(b0) => { let _: &headwater_client::Record = b0; } _ => {  } } }
fn f771(a0: headwater_client::shared::TryEnqueueError) -> headwater_client::Record { <headwater_client::shared::TryEnqueueError>::into_record(a0) }
fn f772(a: headwater_client::shared::TryEnqueueError) -> impl Send { a }
fn f773(a: headwater_client::shared::TryEnqueueError) -> impl Sync { a }
fn f774(a: headwater_client::shared::TryEnqueueError) -> impl Unpin { a }
fn f775(a: headwater_client::shared::TryEnqueueError) -> impl Clone { a }
fn f776(a: headwater_client::shared::TryEnqueueError) -> impl std::fmt::Debug { a }
fn f777(a: headwater_client::shared::TryEnqueueError) -> impl PartialEq { a }
fn f778(a: headwater_client::shared::TryEnqueueError) -> impl Eq { a }
fn f779(a: headwater_client::shared::TryEnqueueError) -> impl std::fmt::Display { a }
fn f780(a: headwater_client::shared::TryEnqueueError) -> impl std::error::Error { a }
fn f781(a: &headwater_client::shared::ConsumerRecord) { match a { headwater_client::shared::ConsumerRecord { topic: b0, partition: b1, offset: b2, leader_epoch: b3, timestamp: b4, key: b5, value: b6, headers: b7, .. } => { let _: &std::sync::Arc<str> = b0; let _: &i32 = b1; let _: &i64 = b2; let _: &i32 = b3; let _: &i64 = b4; let _: &Option<Vec<u8>> = b5; let _: &Option<Vec<u8>> = b6; let _: &Vec<(String, Option<Vec<u8>>, )> = b7; } } }
fn f782(a0: &headwater_client::shared::ConsumerRecord) -> headwater_client::TopicPartition { <headwater_client::shared::ConsumerRecord>::topic_partition(a0) }
fn f783<'s>(a0: &'s headwater_client::shared::ConsumerRecord) -> std::borrow::Cow<'s, str> { <headwater_client::shared::ConsumerRecord>::text(a0) }
fn f784<'s>(a0: &'s headwater_client::shared::ConsumerRecord, a1: &str) -> Option<&'s [u8]> { <headwater_client::shared::ConsumerRecord>::header(a0, a1) }
fn f785(a: headwater_client::shared::ConsumerRecord) -> impl Send { a }
fn f786(a: headwater_client::shared::ConsumerRecord) -> impl Sync { a }
fn f787(a: headwater_client::shared::ConsumerRecord) -> impl Unpin { a }
fn f788(a: headwater_client::shared::ConsumerRecord) -> impl Clone { a }
fn f789(a: headwater_client::shared::ConsumerRecord) -> impl std::fmt::Debug { a }
fn f790(a: headwater_client::shared::ConsumerRecord) -> impl Default { a }
fn f791(a: headwater_client::shared::ConsumerRecord) -> impl PartialEq { a }
fn f792(a: headwater_client::shared::ConsumerRecord) -> impl Eq { a }
fn f793(a: &headwater_client::shared::ConsumerRecords) { match a { headwater_client::shared::ConsumerRecords { .. } => {  } } }
fn f794(a0: &headwater_client::shared::ConsumerRecords) -> usize { <headwater_client::shared::ConsumerRecords>::len(a0) }
fn f795(a0: &headwater_client::shared::ConsumerRecords) -> bool { <headwater_client::shared::ConsumerRecords>::is_empty(a0) }
fn f796<'s>(a0: &'s headwater_client::shared::ConsumerRecords) -> impl Iterator<Item = &'s headwater_client::shared::ConsumerRecord> { <headwater_client::shared::ConsumerRecords>::iter(a0) }
fn f797(a0: headwater_client::shared::ConsumerRecords) -> std::collections::BTreeMap<headwater_client::TopicPartition, Vec<headwater_client::shared::ConsumerRecord>> { <headwater_client::shared::ConsumerRecords>::by_partition(a0) }
fn f798(a: headwater_client::shared::ConsumerRecords) -> impl Send { a }
fn f799(a: headwater_client::shared::ConsumerRecords) -> impl Sync { a }
fn f800(a: headwater_client::shared::ConsumerRecords) -> impl Unpin { a }
fn f801(a: headwater_client::shared::ConsumerRecords) -> impl Clone { a }
fn f802(a: headwater_client::shared::ConsumerRecords) -> impl std::fmt::Debug { a }
fn f803(a: headwater_client::shared::ConsumerRecords) -> impl Default { a }
fn f804(a: headwater_client::shared::ConsumerRecords) -> impl IntoIterator<Item = headwater_client::shared::ConsumerRecord, IntoIter = std::collections::vec_deque::IntoIter<headwater_client::shared::ConsumerRecord>> { a }
fn f805<'p>(a: &headwater_client::shared::SharedTransaction<'p>) { match a { headwater_client::shared::SharedTransaction { .. } => {  } } }
async fn f806(a0: &headwater_client::shared::SharedTransaction<'_>, a1: headwater_client::Record) -> headwater_client::Result<headwater_client::RecordMetadata> { <headwater_client::shared::SharedTransaction<'_>>::send(a0, a1).await }
fn f807(a0: &headwater_client::shared::SharedTransaction<'_>, a1: headwater_client::Record) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedTransaction<'_>>::send(a0, a1)) }
async fn f808(a0: &headwater_client::shared::SharedTransaction<'_>, a1: headwater_client::Record) -> headwater_client::Result<headwater_client::shared::SharedDelivery> { <headwater_client::shared::SharedTransaction<'_>>::enqueue(a0, a1).await }
fn f809(a0: &headwater_client::shared::SharedTransaction<'_>, a1: headwater_client::Record) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedTransaction<'_>>::enqueue(a0, a1)) }
async fn f810(a0: &headwater_client::shared::SharedTransaction<'_>, a1: &headwater_client::consumer::GroupMetadata, a2: headwater_client::consumer::Offsets) -> headwater_client::Result<()> { <headwater_client::shared::SharedTransaction<'_>>::send_offsets(a0, a1, a2).await }
fn f811(a0: &headwater_client::shared::SharedTransaction<'_>, a1: &headwater_client::consumer::GroupMetadata, a2: headwater_client::consumer::Offsets) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedTransaction<'_>>::send_offsets(a0, a1, a2)) }
async fn f812(a0: headwater_client::shared::SharedTransaction<'_>) -> headwater_client::Result<()> { <headwater_client::shared::SharedTransaction<'_>>::commit(a0).await }
fn f813(a0: headwater_client::shared::SharedTransaction<'_>) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedTransaction<'_>>::commit(a0)) }
async fn f814(a0: headwater_client::shared::SharedTransaction<'_>) -> headwater_client::Result<()> { <headwater_client::shared::SharedTransaction<'_>>::abort(a0).await }
fn f815(a0: headwater_client::shared::SharedTransaction<'_>) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedTransaction<'_>>::abort(a0)) }
fn f816<'p>(a: headwater_client::shared::SharedTransaction<'p>) -> impl Send { a }
fn f817<'p>(a: headwater_client::shared::SharedTransaction<'p>) -> impl Sync { a }
fn f818<'p>(a: headwater_client::shared::SharedTransaction<'p>) -> impl Unpin { a }
fn f819(a: headwater_client::shared::SharedTransaction<'_>) -> impl std::fmt::Debug { a }
fn f820(a: &headwater_client::shared::SharedTransactionalProducer) { match a { headwater_client::shared::SharedTransactionalProducer { .. } => {  } } }
async fn f821<'s>(a0: &'s mut headwater_client::shared::SharedTransactionalProducer) -> headwater_client::Result<headwater_client::shared::SharedTransaction<'s>> { <headwater_client::shared::SharedTransactionalProducer>::begin(a0).await }
fn f822<'s>(a0: &'s mut headwater_client::shared::SharedTransactionalProducer) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedTransactionalProducer>::begin(a0)) }
async fn f823(a0: headwater_client::shared::SharedTransactionalProducer) { <headwater_client::shared::SharedTransactionalProducer>::close(a0).await }
fn f824(a0: headwater_client::shared::SharedTransactionalProducer) { fn send(_: impl Send) {} send(<headwater_client::shared::SharedTransactionalProducer>::close(a0)) }
fn f825(a: headwater_client::shared::SharedTransactionalProducer) -> impl Send { a }
fn f826(a: headwater_client::shared::SharedTransactionalProducer) -> impl Sync { a }
fn f827(a: headwater_client::shared::SharedTransactionalProducer) -> impl Unpin { a }
fn f828(a: headwater_client::shared::SharedTransactionalProducer) -> impl std::fmt::Debug { a }
fn f829(a: &headwater_client::shared::ClientThread) { match a { headwater_client::shared::ClientThread { .. } => {  } } }
fn f830() -> headwater_client::Result<headwater_client::shared::ClientThread> { <headwater_client::shared::ClientThread>::common() }
fn f831(a0: &headwater_client::Runtime) -> headwater_client::shared::ClientThread { <headwater_client::shared::ClientThread>::on(a0) }
fn f832(a0: &str) -> std::io::Result<headwater_client::shared::ClientThread> { <headwater_client::shared::ClientThread>::start(a0) }
async fn f833<T, F>(a0: &headwater_client::shared::ClientThread, a1: impl FnOnce(headwater_client::Runtime) -> F + Send + 'static) -> headwater_client::Result<T> where T: Send + 'static, F: Future<Output = T> + 'static { <headwater_client::shared::ClientThread>::run(a0, a1).await }
fn f834<T, F>(a0: &headwater_client::shared::ClientThread, a1: impl FnOnce(headwater_client::Runtime) -> F + Send + 'static) where T: Send + 'static, F: Future<Output = T> + 'static { fn send(_: impl Send) {} send(<headwater_client::shared::ClientThread>::run(a0, a1)) }
fn f835(a: headwater_client::shared::ClientThread) -> impl Send { a }
fn f836(a: headwater_client::shared::ClientThread) -> impl Sync { a }
fn f837(a: headwater_client::shared::ClientThread) -> impl Unpin { a }
fn f838(a: headwater_client::shared::ClientThread) -> impl Clone { a }
fn f839(a: headwater_client::shared::ClientThread) -> impl std::fmt::Debug { a }
const _: () = { struct Own; impl<T> headwater_client::typed::Deserializer<T> for Own { fn deserialize(self: &Self, topic: &str, bytes: &[u8]) -> Result<T, headwater_client::typed::Unfit> { loop {} } } };
fn f840<T>(_: &dyn headwater_client::typed::Deserializer<T>) {  }
fn f841<T>(_: &dyn headwater_client::typed::Format<T>) {  }
const _: () = { struct Own; impl<T: ?Sized> headwater_client::typed::Serializer<T> for Own { fn serialize(self: &Self, topic: &str, value: &T) -> Result<Vec<u8>, headwater_client::typed::Unfit> { loop {} } } };
fn f842<T: ?Sized>(_: &dyn headwater_client::typed::Serializer<T>) {  }
fn f843(a: &headwater_client::typed::Unfit) { match a { headwater_client::typed::Unfit(b0) => { let _: &String = b0; } } }
fn f844(a: headwater_client::typed::Unfit) -> impl Send { a }
fn f845(a: headwater_client::typed::Unfit) -> impl Sync { a }
fn f846(a: headwater_client::typed::Unfit) -> impl Unpin { a }
fn f847(a: headwater_client::typed::Unfit) -> impl Clone { a }
fn f848(a: headwater_client::typed::Unfit) -> impl std::fmt::Debug { a }
fn f849(a: headwater_client::typed::Unfit) -> impl PartialEq { a }
fn f850(a: headwater_client::typed::Unfit) -> impl Eq { a }
fn f851(a: headwater_client::typed::Unfit) -> impl std::fmt::Display { a }
fn f852(a: headwater_client::typed::Unfit) -> impl std::error::Error { a }
fn f853<K, V>(a: &headwater_client::typed::TypedProducer<K, V>) { match a { headwater_client::typed::TypedProducer { .. } => {  } } }
fn f854<K, V>(a0: &headwater_client::Producer, a1: headwater_client::typed::TypedTopic<K, V>) -> headwater_client::typed::TypedProducer<K, V> { <headwater_client::typed::TypedProducer<K, V>>::new(a0, a1) }
fn f855<'s, K, V>(a0: &'s headwater_client::typed::TypedProducer<K, V>) -> &'s headwater_client::typed::TypedTopic<K, V> { <headwater_client::typed::TypedProducer<K, V>>::topic(a0) }
fn f856<'s, K, V>(a0: &'s headwater_client::typed::TypedProducer<K, V>) -> &'s headwater_client::Producer { <headwater_client::typed::TypedProducer<K, V>>::producer(a0) }
async fn f857<K, V>(a0: &headwater_client::typed::TypedProducer<K, V>, a1: impl std::borrow::Borrow<K>, a2: impl std::borrow::Borrow<V>) -> headwater_client::Result<headwater_client::RecordMetadata> { <headwater_client::typed::TypedProducer<K, V>>::send(a0, a1, a2).await }
async fn f858<K, V>(a0: &headwater_client::typed::TypedProducer<K, V>, a1: impl std::borrow::Borrow<K>, a2: impl std::borrow::Borrow<V>) -> headwater_client::Result<headwater_client::Delivery> { <headwater_client::typed::TypedProducer<K, V>>::enqueue(a0, a1, a2).await }
async fn f859<K, V>(a0: &headwater_client::typed::TypedProducer<K, V>, a1: impl std::borrow::Borrow<K>) -> headwater_client::Result<headwater_client::RecordMetadata> { <headwater_client::typed::TypedProducer<K, V>>::send_tombstone(a0, a1).await }
fn f860<K, V>(a: headwater_client::typed::TypedProducer<K, V>) -> impl Unpin { a }
fn f861<K, V>(a: headwater_client::typed::TypedProducer<K, V>) -> impl Clone { a }
fn f862(a: &headwater_client::typed::ReadError) { match a { headwater_client::typed::ReadError::Client(b0) => { let _: &headwater_client::Error = b0; } headwater_client::typed::ReadError::Unreadable(b0) => { let _: &headwater_client::typed::Unreadable = b0; } } }
fn f863(a: headwater_client::typed::ReadError) -> impl Send { a }
fn f864(a: headwater_client::typed::ReadError) -> impl Sync { a }
fn f865(a: headwater_client::typed::ReadError) -> impl Unpin { a }
fn f866(a: headwater_client::typed::ReadError) -> impl Clone { a }
fn f867(a: headwater_client::typed::ReadError) -> impl std::fmt::Debug { a }
fn f868(a: headwater_client::typed::ReadError) -> impl PartialEq { a }
fn f869(a: headwater_client::typed::ReadError) -> impl Eq { a }
fn f870(a: headwater_client::typed::ReadError) -> impl std::fmt::Display { a }
fn f871(a: headwater_client::typed::ReadError) -> impl std::error::Error { a }
fn f872(a: headwater_client::Error) -> impl From<headwater_client::typed::ReadError> { a }
fn f873<C, K, V>(a: &headwater_client::typed::TypedStream<C, K, V>) { match a { headwater_client::typed::TypedStream { .. } => {  } } }
async fn f874<C: std::borrow::Borrow<headwater_client::Consumer> + Unpin, K, V>(a0: &mut headwater_client::typed::TypedStream<C, K, V>) -> Option<Result<headwater_client::typed::TypedRecord<K, V>, headwater_client::typed::ReadError>> { <headwater_client::typed::TypedStream<C, K, V>>::next(a0).await }
fn f875<'s, C: std::borrow::Borrow<headwater_client::Consumer> + Unpin, K, V>(a0: &'s headwater_client::typed::TypedStream<C, K, V>) -> &'s headwater_client::Consumer { <headwater_client::typed::TypedStream<C, K, V>>::consumer(a0) }
fn f876<C: std::borrow::Borrow<headwater_client::Consumer> + Unpin, K, V>(a0: headwater_client::typed::TypedStream<C, K, V>) -> C { <headwater_client::typed::TypedStream<C, K, V>>::into_consumer(a0) }
fn f877<C, K, V>(a: headwater_client::typed::TypedStream<C, K, V>) -> impl Unpin where C: Unpin { a }
fn f878<C: std::borrow::Borrow<headwater_client::Consumer> + Unpin, K, V>(a: headwater_client::typed::TypedStream<C, K, V>) -> impl futures_core::Stream<Item = Result<headwater_client::typed::TypedRecord<K, V>, headwater_client::typed::ReadError>> { a }
fn f879<K, V>(a: &headwater_client::typed::TypedTopic<K, V>) { match a { headwater_client::typed::TypedTopic { .. } => {  } } }
fn f880<'a, K, V>(a0: &headwater_client::typed::TypedTopic<K, V>, a1: &'a headwater_client::Consumer) -> headwater_client::typed::TypedStream<&'a headwater_client::Consumer, K, V> { <headwater_client::typed::TypedTopic<K, V>>::stream(a0, a1) }
fn f881<K, V>(a0: &headwater_client::typed::TypedTopic<K, V>, a1: headwater_client::Consumer) -> headwater_client::typed::TypedStream<headwater_client::Consumer, K, V> { <headwater_client::typed::TypedTopic<K, V>>::into_stream(a0, a1) }
fn f882<K, V>(a0: &str, a1: impl headwater_client::typed::Format<K> + 'static, a2: impl headwater_client::typed::Format<V> + 'static) -> headwater_client::typed::TypedTopic<K, V> { <headwater_client::typed::TypedTopic<K, V>>::new(a0, a1, a2) }
fn f883<'s, K, V>(a0: &'s headwater_client::typed::TypedTopic<K, V>) -> &'s str { <headwater_client::typed::TypedTopic<K, V>>::name(a0) }
fn f884<K, V>(a0: &headwater_client::typed::TypedTopic<K, V>, a1: impl std::borrow::Borrow<K>, a2: impl std::borrow::Borrow<V>) -> headwater_client::Result<headwater_client::Record> { <headwater_client::typed::TypedTopic<K, V>>::record(a0, a1, a2) }
fn f885<K, V>(a0: &headwater_client::typed::TypedTopic<K, V>, a1: Option<&K>, a2: Option<&V>) -> headwater_client::Result<headwater_client::Record> { <headwater_client::typed::TypedTopic<K, V>>::record_of(a0, a1, a2) }
fn f886<K, V>(a0: &headwater_client::typed::TypedTopic<K, V>, a1: &headwater_client::ConsumedRecord<'_>) -> Result<headwater_client::typed::TypedRecord<K, V>, headwater_client::typed::Unreadable> { <headwater_client::typed::TypedTopic<K, V>>::read(a0, a1) }
fn f887<K, V>(a0: &headwater_client::typed::TypedTopic<K, V>, a1: &headwater_client::Batch) -> impl Iterator<Item = Result<headwater_client::typed::TypedRecord<K, V>, headwater_client::typed::Unreadable>> { <headwater_client::typed::TypedTopic<K, V>>::records(a0, a1) }
fn f888<K, V>(a: headwater_client::typed::TypedTopic<K, V>) -> impl Send { a }
fn f889<K, V>(a: headwater_client::typed::TypedTopic<K, V>) -> impl Sync { a }
fn f890<K, V>(a: headwater_client::typed::TypedTopic<K, V>) -> impl Unpin { a }
fn f891<K, V>(a: headwater_client::typed::TypedTopic<K, V>) -> impl Clone { a }
fn f892<K, V>(a: headwater_client::typed::TypedTopic<K, V>) -> impl std::fmt::Debug { a }
fn f893<K, V>(a: &headwater_client::typed::TypedRecord<K, V>) { match a { headwater_client::typed::TypedRecord { key: b0, value: b1, partition: b2, offset: b3, timestamp: b4, headers: b5 } => { let _: &Option<K> = b0; let _: &Option<V> = b1; let _: &i32 = b2; let _: &i64 = b3; let _: &i64 = b4; let _: &Vec<(String, Option<Vec<u8>>, )> = b5; } } }
fn f894<K, V>(a: headwater_client::typed::TypedRecord<K, V>) -> impl Send where K: Send, V: Send { a }
fn f895<K, V>(a: headwater_client::typed::TypedRecord<K, V>) -> impl Sync where K: Sync, V: Sync { a }
fn f896<K, V>(a: headwater_client::typed::TypedRecord<K, V>) -> impl Unpin where K: Unpin, V: Unpin { a }
fn f897<K: Clone, V: Clone>(a: headwater_client::typed::TypedRecord<K, V>) -> impl Clone { a }
fn f898<K: std::fmt::Debug, V: std::fmt::Debug>(a: headwater_client::typed::TypedRecord<K, V>) -> impl std::fmt::Debug { a }
fn f899<K: PartialEq, V: PartialEq>(a: headwater_client::typed::TypedRecord<K, V>) -> impl PartialEq { a }
fn f900<K: Eq, V: Eq>(a: headwater_client::typed::TypedRecord<K, V>) -> impl Eq { a }
fn f901(a: &headwater_client::typed::Part) { match a { headwater_client::typed::Part::Key => {  } headwater_client::typed::Part::Value => {  } } }
fn f902(a: headwater_client::typed::Part) -> impl Send { a }
fn f903(a: headwater_client::typed::Part) -> impl Sync { a }
fn f904(a: headwater_client::typed::Part) -> impl Unpin { a }
fn f905(a: headwater_client::typed::Part) -> impl Clone { a }
fn f906(a: headwater_client::typed::Part) -> impl Copy { a }
fn f907(a: headwater_client::typed::Part) -> impl std::fmt::Debug { a }
fn f908(a: headwater_client::typed::Part) -> impl PartialEq { a }
fn f909(a: headwater_client::typed::Part) -> impl Eq { a }
fn f910(a: &headwater_client::typed::Unreadable) { match a { headwater_client::typed::Unreadable { part: b0, why: b1, record: b2 } => { let _: &headwater_client::typed::Part = b0; let _: &String = b1; let _: &Box<headwater_client::OwnedRecord> = b2; } } }
fn f911(a0: &headwater_client::typed::Unreadable) -> headwater_client::TopicPartition { <headwater_client::typed::Unreadable>::place(a0) }
fn f912(a: headwater_client::typed::Unreadable) -> impl Send { a }
fn f913(a: headwater_client::typed::Unreadable) -> impl Sync { a }
fn f914(a: headwater_client::typed::Unreadable) -> impl Unpin { a }
fn f915(a: headwater_client::typed::Unreadable) -> impl Clone { a }
fn f916(a: headwater_client::typed::Unreadable) -> impl std::fmt::Debug { a }
fn f917(a: headwater_client::typed::Unreadable) -> impl PartialEq { a }
fn f918(a: headwater_client::typed::Unreadable) -> impl Eq { a }
fn f919(a: headwater_client::typed::Unreadable) -> impl std::fmt::Display { a }
fn f920(a: headwater_client::typed::Unreadable) -> impl std::error::Error { a }
fn f921(a: headwater_client::Error) -> impl From<headwater_client::typed::Unreadable> { a }
fn f922(a0: &std::collections::BTreeMap<String, String>) -> Result<(std::collections::BTreeMap<String, String>, Vec<String>, ), headwater_base::config::ConfigError> { headwater_client::config::providers::resolve(a0) }
fn f923(a0: std::collections::BTreeMap<String, String>) -> Result<std::collections::BTreeMap<String, String>, headwater_base::config::ConfigError> { headwater_client::config::providers::resolve_for_client(a0) }
fn f924(a0: &str) -> bool { headwater_client::config::providers::is_secret(a0) }
fn f925(a: &headwater_client::machine::assignor::Assignor) { match a { headwater_client::machine::assignor::Assignor::Range => {  } headwater_client::machine::assignor::Assignor::RoundRobin => {  } headwater_client::machine::assignor::Assignor::Sticky => {  } headwater_client::machine::assignor::Assignor::CooperativeSticky => {  } } }
fn f926(a0: headwater_client::machine::assignor::Assignor) -> &'static str { <headwater_client::machine::assignor::Assignor>::name(a0) }
fn f927(a0: &str) -> Option<headwater_client::machine::assignor::Assignor> { <headwater_client::machine::assignor::Assignor>::from_name(a0) }
fn f928(a0: headwater_client::machine::assignor::Assignor, a1: &[String], a2: &[headwater_client::TopicPartition], a3: i32) -> Vec<u8> { <headwater_client::machine::assignor::Assignor>::subscription(a0, a1, a2, a3) }
fn f929(a0: headwater_client::machine::assignor::Assignor, a1: Option<&str>, a2: &[String], a3: &[headwater_client::TopicPartition], a4: i32) -> Vec<u8> { <headwater_client::machine::assignor::Assignor>::subscription_in(a0, a1, a2, a3, a4) }
fn f930(a0: headwater_client::machine::assignor::Assignor, a1: &str, a2: Option<String>, a3: &[u8]) -> Option<headwater_client::machine::assignor::Member> { <headwater_client::machine::assignor::Assignor>::member(a0, a1, a2, a3) }
fn f931(a0: headwater_client::machine::assignor::Assignor, a1: &[headwater_client::machine::assignor::Member], a2: &std::collections::BTreeMap<String, i32>) -> std::collections::BTreeMap<String, Vec<headwater_client::TopicPartition>> { <headwater_client::machine::assignor::Assignor>::assign(a0, a1, a2) }
fn f932(a: headwater_client::machine::assignor::Assignor) -> impl Send { a }
fn f933(a: headwater_client::machine::assignor::Assignor) -> impl Sync { a }
fn f934(a: headwater_client::machine::assignor::Assignor) -> impl Unpin { a }
fn f935(a: headwater_client::machine::assignor::Assignor) -> impl Clone { a }
fn f936(a: headwater_client::machine::assignor::Assignor) -> impl Copy { a }
fn f937(a: headwater_client::machine::assignor::Assignor) -> impl std::fmt::Debug { a }
fn f938(a: headwater_client::machine::assignor::Assignor) -> impl PartialEq { a }
fn f939(a: headwater_client::machine::assignor::Assignor) -> impl Eq { a }
fn f940(a: &headwater_client::machine::assignor::Member) { match a { headwater_client::machine::assignor::Member { id: b0, instance_id: b1, topics: b2, owned: b3, generation: b4 } => { let _: &String = b0; let _: &Option<String> = b1; let _: &Vec<String> = b2; let _: &Vec<headwater_client::TopicPartition> = b3; let _: &i32 = b4; } } }
fn f941(a: headwater_client::machine::assignor::Member) -> impl Send { a }
fn f942(a: headwater_client::machine::assignor::Member) -> impl Sync { a }
fn f943(a: headwater_client::machine::assignor::Member) -> impl Unpin { a }
fn f944(a: headwater_client::machine::assignor::Member) -> impl Clone { a }
fn f945(a: headwater_client::machine::assignor::Member) -> impl std::fmt::Debug { a }
fn f946(a: headwater_client::machine::assignor::Member) -> impl Default { a }
fn f947(a: headwater_client::machine::assignor::Member) -> impl PartialEq { a }
fn f948(a: headwater_client::machine::assignor::Member) -> impl Eq { a }
fn f949(a0: &[headwater_client::TopicPartition]) -> Vec<u8> { headwater_client::machine::assignor::write_assignment(a0) }
fn f950(a0: &[u8]) -> Option<Vec<headwater_client::TopicPartition>> { headwater_client::machine::assignor::read_assignment(a0) }
fn f951(a: &headwater_client::machine::connection::Versions) { match a { headwater_client::machine::connection::Versions { response: b0, .. } => { let _: &headwater_client::messages::api_versions_response::ApiVersionsResponse = b0; } } }
fn f952(a0: &headwater_client::machine::connection::Versions, a1: headwater_protocol::ApiKey) -> Option<(i16, i16, )> { <headwater_client::machine::connection::Versions>::offered(a0, a1) }
fn f953(a0: &headwater_client::machine::connection::Versions, a1: headwater_protocol::ApiKey, a2: i16, a3: i16) -> headwater_client::Result<i16> { <headwater_client::machine::connection::Versions>::pick(a0, a1, a2, a3) }
fn f954(a: headwater_client::machine::connection::Versions) -> impl Send { a }
fn f955(a: headwater_client::machine::connection::Versions) -> impl Sync { a }
fn f956(a: headwater_client::machine::connection::Versions) -> impl Unpin { a }
fn f957(a: headwater_client::machine::connection::Versions) -> impl Clone { a }
fn f958(a: headwater_client::machine::connection::Versions) -> impl std::fmt::Debug { a }
fn f959(a: headwater_client::machine::connection::Versions) -> impl Default { a }
fn f960(a: &headwater_client::machine::connection::ConnectionMachine) { match a { headwater_client::machine::connection::ConnectionMachine { .. } => {  } } }
fn f961(a0: &str) -> headwater_client::machine::connection::ConnectionMachine { <headwater_client::machine::connection::ConnectionMachine>::new(a0) }
fn f962(a0: &mut headwater_client::machine::connection::ConnectionMachine, a1: u64) -> headwater_client::Result<headwater_client::machine::connection::Outgoing> { <headwater_client::machine::connection::ConnectionMachine>::start(a0, a1) }
fn f963<'s>(a0: &'s headwater_client::machine::connection::ConnectionMachine) -> Option<&'s headwater_client::machine::connection::Versions> { <headwater_client::machine::connection::ConnectionMachine>::versions(a0) }
fn f964(a0: &headwater_client::machine::connection::ConnectionMachine) -> usize { <headwater_client::machine::connection::ConnectionMachine>::in_flight(a0) }
fn f965<R: headwater_client::Request>(a0: &mut headwater_client::machine::connection::ConnectionMachine, a1: u64, a2: i16, a3: &R, a4: Option<u64>) -> headwater_client::Result<headwater_client::machine::connection::Outgoing> { <headwater_client::machine::connection::ConnectionMachine>::request(a0, a1, a2, a3, a4) }
fn f966(a0: &mut headwater_client::machine::connection::ConnectionMachine, a1: &[u8]) -> headwater_client::Result<headwater_client::machine::connection::Incoming> { <headwater_client::machine::connection::ConnectionMachine>::received(a0, a1) }
fn f967(a0: &headwater_client::machine::connection::ConnectionMachine) -> Option<u64> { <headwater_client::machine::connection::ConnectionMachine>::next_deadline_ms(a0) }
fn f968(a0: &headwater_client::machine::connection::ConnectionMachine, a1: u64) -> Option<&'static str> { <headwater_client::machine::connection::ConnectionMachine>::expired(a0, a1) }
fn f969(a: headwater_client::machine::connection::ConnectionMachine) -> impl Send { a }
fn f970(a: headwater_client::machine::connection::ConnectionMachine) -> impl Sync { a }
fn f971(a: headwater_client::machine::connection::ConnectionMachine) -> impl Unpin { a }
fn f972(a: headwater_client::machine::connection::ConnectionMachine) -> impl std::fmt::Debug { a }
fn f973(a: &headwater_client::machine::decode::Located) { match a { headwater_client::machine::decode::Located { offset: b0, leader_epoch: b1, timestamp: b2, log_append_time: b3, key: b4, value: b5, headers: b6, source: b7 } => { let _: &i64 = b0; let _: &i32 = b1; let _: &i64 = b2; let _: &bool = b3; let _: &Option<std::ops::Range<usize>> = b4; let _: &Option<std::ops::Range<usize>> = b5; let _: &Vec<(std::ops::Range<usize>, Option<std::ops::Range<usize>>, )> = b6; let _: &std::rc::Rc<Vec<u8>> = b7; } } }
fn f974(a: headwater_client::machine::decode::Located) -> impl Unpin { a }
fn f975(a: headwater_client::machine::decode::Located) -> impl Clone { a }
fn f976(a: headwater_client::machine::decode::Located) -> impl std::fmt::Debug { a }
fn f977(a: &headwater_client::machine::decode::Fetched) { match a { headwater_client::machine::decode::Fetched { .. } => {  } } }
fn f978(a0: std::rc::Rc<Vec<u8>>, a1: std::ops::Range<usize>, a2: i64, a3: Option<Vec<(i64, i64, )>>, a4: bool) -> headwater_client::machine::decode::Fetched { <headwater_client::machine::decode::Fetched>::new(a0, a1, a2, a3, a4) }
fn f979(a0: &headwater_client::machine::decode::Fetched) -> i64 { <headwater_client::machine::decode::Fetched>::end(a0) }
fn f980(a0: &headwater_client::machine::decode::Fetched) -> i64 { <headwater_client::machine::decode::Fetched>::position(a0) }
fn f981(a0: &mut headwater_client::machine::decode::Fetched, a1: usize, a2: &mut headwater_records::Scratch, a3: &mut Vec<headwater_client::machine::decode::Located>) -> headwater_client::Result<()> { <headwater_client::machine::decode::Fetched>::take(a0, a1, a2, a3) }
fn f982(a0: &mut headwater_client::machine::decode::Fetched, a1: &mut headwater_records::Scratch) -> headwater_client::Result<Option<headwater_client::machine::decode::Located>> { <headwater_client::machine::decode::Fetched>::take_one(a0, a1) }
fn f983(a0: &headwater_client::machine::decode::Fetched) -> bool { <headwater_client::machine::decode::Fetched>::is_done(a0) }
fn f984(a: headwater_client::machine::decode::Fetched) -> impl Unpin { a }
fn f985(a: headwater_client::machine::decode::Fetched) -> impl std::fmt::Debug { a }
fn f986(a: &headwater_client::machine::frames::Frames) { match a { headwater_client::machine::frames::Frames { .. } => {  } } }
fn f987(a0: usize) -> headwater_client::machine::frames::Frames { <headwater_client::machine::frames::Frames>::new(a0) }
fn f988<'s>(a0: &'s mut headwater_client::machine::frames::Frames) -> (&'s mut Vec<u8>, usize, ) { <headwater_client::machine::frames::Frames>::buffer(a0) }
fn f989(a0: &mut headwater_client::machine::frames::Frames) -> headwater_client::Result<Option<Vec<u8>>> { <headwater_client::machine::frames::Frames>::next_frame(a0) }
fn f990(a: headwater_client::machine::frames::Frames) -> impl Send { a }
fn f991(a: headwater_client::machine::frames::Frames) -> impl Sync { a }
fn f992(a: headwater_client::machine::frames::Frames) -> impl Unpin { a }
fn f993(a: headwater_client::machine::frames::Frames) -> impl std::fmt::Debug { a }
fn f994(a: &headwater_client::machine::member::Todo) { match a { headwater_client::machine::member::Todo::Nothing => {  } headwater_client::machine::member::Todo::Lose => {  } headwater_client::machine::member::Todo::Revoke(b0, b1) => { let _: &u64 = b0; let _: &Vec<headwater_client::TopicPartition> = b1; } headwater_client::machine::member::Todo::Assign(b0) => { let _: &Vec<headwater_client::TopicPartition> = b0; } } }
fn f995(a: headwater_client::machine::member::Todo) -> impl Send { a }
fn f996(a: headwater_client::machine::member::Todo) -> impl Sync { a }
fn f997(a: headwater_client::machine::member::Todo) -> impl Unpin { a }
fn f998(a: headwater_client::machine::member::Todo) -> impl Clone { a }
fn f999(a: headwater_client::machine::member::Todo) -> impl std::fmt::Debug { a }
fn f1000(a: headwater_client::machine::member::Todo) -> impl PartialEq { a }
fn f1001(a: headwater_client::machine::member::Todo) -> impl Eq { a }
fn f1002(a: &headwater_client::machine::member::Effect) { match a { headwater_client::machine::member::Effect::FindCoordinator => {  } headwater_client::machine::member::Effect::Tell(b0) => { let _: &headwater_client::Error = b0; } } }
fn f1003(a: headwater_client::machine::member::Effect) -> impl Send { a }
fn f1004(a: headwater_client::machine::member::Effect) -> impl Sync { a }
fn f1005(a: headwater_client::machine::member::Effect) -> impl Unpin { a }
fn f1006(a: headwater_client::machine::member::Effect) -> impl Clone { a }
fn f1007(a: headwater_client::machine::member::Effect) -> impl std::fmt::Debug { a }
fn f1008(a: headwater_client::machine::member::Effect) -> impl PartialEq { a }
fn f1009(a: &headwater_client::machine::metadata::Broker) { match a { headwater_client::machine::metadata::Broker { id: b0, host: b1, port: b2, rack: b3 } => { let _: &i32 = b0; let _: &String = b1; let _: &u16 = b2; let _: &Option<String> = b3; } } }
fn f1010(a: headwater_client::machine::metadata::Broker) -> impl Send { a }
fn f1011(a: headwater_client::machine::metadata::Broker) -> impl Sync { a }
fn f1012(a: headwater_client::machine::metadata::Broker) -> impl Unpin { a }
fn f1013(a: headwater_client::machine::metadata::Broker) -> impl Clone { a }
fn f1014(a: headwater_client::machine::metadata::Broker) -> impl std::fmt::Debug { a }
fn f1015(a: headwater_client::machine::metadata::Broker) -> impl PartialEq { a }
fn f1016(a: headwater_client::machine::metadata::Broker) -> impl Eq { a }
fn f1017(a: &headwater_client::machine::metadata::Partition) { match a { headwater_client::machine::metadata::Partition { index: b0, leader: b1, leader_epoch: b2, replicas: b3, isr: b4, offline: b5 } => { let _: &i32 = b0; let _: &Option<i32> = b1; let _: &i32 = b2; let _: &Vec<i32> = b3; let _: &Vec<i32> = b4; let _: &Vec<i32> = b5; } } }
fn f1018(a: headwater_client::machine::metadata::Partition) -> impl Send { a }
fn f1019(a: headwater_client::machine::metadata::Partition) -> impl Sync { a }
fn f1020(a: headwater_client::machine::metadata::Partition) -> impl Unpin { a }
fn f1021(a: headwater_client::machine::metadata::Partition) -> impl Clone { a }
fn f1022(a: headwater_client::machine::metadata::Partition) -> impl std::fmt::Debug { a }
fn f1023(a: headwater_client::machine::metadata::Partition) -> impl PartialEq { a }
fn f1024(a: headwater_client::machine::metadata::Partition) -> impl Eq { a }
fn f1025(a: &headwater_client::machine::metadata::Topic) { match a { headwater_client::machine::metadata::Topic { name: b0, id: b1, internal: b2, partitions: b3 } => { let _: &String = b0; let _: &headwater_client::Uuid = b1; let _: &bool = b2; let _: &Vec<headwater_client::machine::metadata::Partition> = b3; } } }
fn f1026<'s>(a0: &'s headwater_client::machine::metadata::Topic, a1: i32) -> Option<&'s headwater_client::machine::metadata::Partition> { <headwater_client::machine::metadata::Topic>::partition(a0, a1) }
fn f1027(a: headwater_client::machine::metadata::Topic) -> impl Send { a }
fn f1028(a: headwater_client::machine::metadata::Topic) -> impl Sync { a }
fn f1029(a: headwater_client::machine::metadata::Topic) -> impl Unpin { a }
fn f1030(a: headwater_client::machine::metadata::Topic) -> impl Clone { a }
fn f1031(a: headwater_client::machine::metadata::Topic) -> impl std::fmt::Debug { a }
fn f1032(a: headwater_client::machine::metadata::Topic) -> impl PartialEq { a }
fn f1033(a: headwater_client::machine::metadata::Topic) -> impl Eq { a }
fn f1034(a: &headwater_client::machine::metadata::Metadata) { match a { headwater_client::machine::metadata::Metadata { cluster_id: b0, controller: b1, generation: b2, updated_at_ms: b3, .. } => { let _: &Option<String> = b0; let _: &Option<i32> = b1; let _: &u64 = b2; let _: &Option<u64> = b3; } } }
fn f1035<'s>(a0: &'s headwater_client::machine::metadata::Metadata) -> impl Iterator<Item = &'s headwater_client::machine::metadata::Broker> { <headwater_client::machine::metadata::Metadata>::brokers(a0) }
fn f1036<'s>(a0: &'s headwater_client::machine::metadata::Metadata, a1: i32) -> Option<&'s headwater_client::machine::metadata::Broker> { <headwater_client::machine::metadata::Metadata>::broker(a0, a1) }
fn f1037<'s>(a0: &'s headwater_client::machine::metadata::Metadata, a1: &str) -> Option<&'s headwater_client::machine::metadata::Topic> { <headwater_client::machine::metadata::Metadata>::topic(a0, a1) }
fn f1038<'s>(a0: &'s headwater_client::machine::metadata::Metadata, a1: headwater_client::Uuid) -> Option<&'s headwater_client::machine::metadata::Topic> { <headwater_client::machine::metadata::Metadata>::topic_by_id(a0, a1) }
fn f1039<'s>(a0: &'s headwater_client::machine::metadata::Metadata) -> impl Iterator<Item = &'s headwater_client::machine::metadata::Topic> { <headwater_client::machine::metadata::Metadata>::topics(a0) }
fn f1040<'s>(a0: &'s headwater_client::machine::metadata::Metadata) -> impl Iterator<Item = &'s str> { <headwater_client::machine::metadata::Metadata>::topic_names(a0) }
fn f1041(a0: &mut headwater_client::machine::metadata::Metadata, a1: &headwater_client::messages::metadata_response::MetadataResponse, a2: bool, a3: u64) { <headwater_client::machine::metadata::Metadata>::apply(a0, a1, a2, a3) }
fn f1042(a0: &mut headwater_client::machine::metadata::Metadata, a1: u64) { <headwater_client::machine::metadata::Metadata>::renewed(a0, a1) }
fn f1043(a0: &mut headwater_client::machine::metadata::Metadata, a1: &str, a2: i32, a3: i32, a4: i32) -> bool { <headwater_client::machine::metadata::Metadata>::leader_hint(a0, a1, a2, a3, a4) }
fn f1044(a0: &mut headwater_client::machine::metadata::Metadata, a1: &str, a2: i32) { <headwater_client::machine::metadata::Metadata>::forget_leader(a0, a1, a2) }
fn f1045(a0: &mut headwater_client::machine::metadata::Metadata, a1: &str) { <headwater_client::machine::metadata::Metadata>::forget_topic(a0, a1) }
fn f1046(a0: &mut headwater_client::machine::metadata::Metadata) { <headwater_client::machine::metadata::Metadata>::forget_brokers(a0) }
fn f1047(a0: &mut headwater_client::machine::metadata::Metadata, a1: headwater_client::machine::metadata::Broker) { <headwater_client::machine::metadata::Metadata>::add_broker(a0, a1) }
fn f1048(a: headwater_client::machine::metadata::Metadata) -> impl Send { a }
fn f1049(a: headwater_client::machine::metadata::Metadata) -> impl Sync { a }
fn f1050(a: headwater_client::machine::metadata::Metadata) -> impl Unpin { a }
fn f1051(a: headwater_client::machine::metadata::Metadata) -> impl Clone { a }
fn f1052(a: headwater_client::machine::metadata::Metadata) -> impl std::fmt::Debug { a }
fn f1053(a: headwater_client::machine::metadata::Metadata) -> impl Default { a }
fn f1054(a: &headwater_client::machine::producer::Outcome) { match a { headwater_client::machine::producer::Outcome::Written { base_offset: b0, log_append_time: b1 } => { let _: &i64 = b0; let _: &i64 = b1; } headwater_client::machine::producer::Outcome::Refused { error: b0, records: b1 } => { let _: &headwater_client::Error = b0; let _: &Vec<(i32, Option<String>, )> = b1; } headwater_client::machine::producer::Outcome::Lost(b0) => { let _: &headwater_client::Error = b0; } } }
fn f1055(a: headwater_client::machine::producer::Outcome) -> impl Send { a }
fn f1056(a: headwater_client::machine::producer::Outcome) -> impl Sync { a }
fn f1057(a: headwater_client::machine::producer::Outcome) -> impl Unpin { a }
fn f1058(a: headwater_client::machine::producer::Outcome) -> impl Clone { a }
fn f1059(a: headwater_client::machine::producer::Outcome) -> impl std::fmt::Debug { a }
fn f1060<T>(a: &headwater_client::machine::producer::Settled<T>) { match a { headwater_client::machine::producer::Settled { topic: b0, partition: b1, tickets: b2, verdict: b3 } => { let _: &String = b0; let _: &i32 = b1; let _: &Vec<T> = b2; let _: &headwater_client::machine::producer::Verdict = b3; } } }
fn f1061<T>(a: headwater_client::machine::producer::Settled<T>) -> impl Send where T: Send { a }
fn f1062<T>(a: headwater_client::machine::producer::Settled<T>) -> impl Sync where T: Sync { a }
fn f1063<T>(a: headwater_client::machine::producer::Settled<T>) -> impl Unpin where T: Unpin { a }
fn f1064<T: std::fmt::Debug>(a: headwater_client::machine::producer::Settled<T>) -> impl std::fmt::Debug { a }
fn f1065(a: &headwater_client::machine::producer::Verdict) { match a { headwater_client::machine::producer::Verdict::Written { base_offset: b0, log_append_time: b1 } => { let _: &i64 = b0; let _: &i64 = b1; } headwater_client::machine::producer::Verdict::Failed { error: b0, records: b1 } => { let _: &headwater_client::Error = b0; let _: &Vec<(i32, Option<String>, )> = b1; } } }
fn f1066(a: headwater_client::machine::producer::Verdict) -> impl Send { a }
fn f1067(a: headwater_client::machine::producer::Verdict) -> impl Sync { a }
fn f1068(a: headwater_client::machine::producer::Verdict) -> impl Unpin { a }
fn f1069(a: headwater_client::machine::producer::Verdict) -> impl Clone { a }
fn f1070(a: headwater_client::machine::producer::Verdict) -> impl std::fmt::Debug { a }
fn f1071(a: &headwater_client::machine::producer::Ready) { match a { headwater_client::machine::producer::Ready { topic: b0, partition: b1 } => { let _: &String = b0; let _: &i32 = b1; } } }
fn f1072(a: headwater_client::machine::producer::Ready) -> impl Send { a }
fn f1073(a: headwater_client::machine::producer::Ready) -> impl Sync { a }
fn f1074(a: headwater_client::machine::producer::Ready) -> impl Unpin { a }
fn f1075(a: headwater_client::machine::producer::Ready) -> impl Clone { a }
fn f1076(a: headwater_client::machine::producer::Ready) -> impl std::fmt::Debug { a }
fn f1077(a: headwater_client::machine::producer::Ready) -> impl PartialEq { a }
fn f1078(a: headwater_client::machine::producer::Ready) -> impl Eq { a }
fn f1079(a: &headwater_client::machine::producer::Sent) { match a { headwater_client::machine::producer::Sent { topic: b0, partition: b1, id: b2, bytes: b3 } => { let _: &String = b0; let _: &i32 = b1; let _: &u64 = b2; let _: &std::rc::Rc<Vec<u8>> = b3; } } }
fn f1080(a: headwater_client::machine::producer::Sent) -> impl Unpin { a }
fn f1081(a: headwater_client::machine::producer::Sent) -> impl Clone { a }
fn f1082(a: headwater_client::machine::producer::Sent) -> impl std::fmt::Debug { a }
fn f1083(a: &headwater_client::machine::producer::Limits) { match a { headwater_client::machine::producer::Limits { batch_size: b0, linger_ms: b1, max_in_flight: b2, retries: b3, delivery_timeout_ms: b4, max_request_size: b5, idempotent: b6, compression: b7 } => { let _: &usize = b0; let _: &u64 = b1; let _: &usize = b2; let _: &u32 = b3; let _: &u64 = b4; let _: &usize = b5; let _: &bool = b6; let _: &headwater_records::Compression = b7; } } }
fn f1084(a: headwater_client::machine::producer::Limits) -> impl Send { a }
fn f1085(a: headwater_client::machine::producer::Limits) -> impl Sync { a }
fn f1086(a: headwater_client::machine::producer::Limits) -> impl Unpin { a }
fn f1087(a: headwater_client::machine::producer::Limits) -> impl Clone { a }
fn f1088(a: headwater_client::machine::producer::Limits) -> impl Copy { a }
fn f1089(a: headwater_client::machine::producer::Limits) -> impl std::fmt::Debug { a }
fn f1090(a: &headwater_client::machine::producer::Identity) { match a { headwater_client::machine::producer::Identity { id: b0, epoch: b1 } => { let _: &i64 = b0; let _: &i16 = b1; } } }
fn f1091(a: headwater_client::machine::producer::Identity) -> impl Send { a }
fn f1092(a: headwater_client::machine::producer::Identity) -> impl Sync { a }
fn f1093(a: headwater_client::machine::producer::Identity) -> impl Unpin { a }
fn f1094(a: headwater_client::machine::producer::Identity) -> impl Clone { a }
fn f1095(a: headwater_client::machine::producer::Identity) -> impl Copy { a }
fn f1096(a: headwater_client::machine::producer::Identity) -> impl std::fmt::Debug { a }
fn f1097(a: headwater_client::machine::producer::Identity) -> impl PartialEq { a }
fn f1098(a: headwater_client::machine::producer::Identity) -> impl Eq { a }
fn f1099(a0: Option<&[u8]>, a1: Option<&[u8]>, a2: &[headwater_records::Header<'_>]) -> usize { headwater_client::machine::producer::size_of(a0, a1, a2) }
fn f1100<T>(a: &headwater_client::machine::producer::ProducerMachine<T>) { match a { headwater_client::machine::producer::ProducerMachine { .. } => {  } } }
fn f1101<T>(a0: &mut headwater_client::machine::producer::ProducerMachine<T>, a1: (&str, i32, ), a2: u64, a3: headwater_client::machine::producer::Outcome, a4: u64) -> Option<headwater_client::machine::producer::Settled<T>> { <headwater_client::machine::producer::ProducerMachine<T>>::answered(a0, a1, a2, a3, a4) }
fn f1102<T>(a0: &mut headwater_client::machine::producer::ProducerMachine<T>, a1: u64, a2: bool) -> Vec<headwater_client::machine::producer::Ready> { <headwater_client::machine::producer::ProducerMachine<T>>::ready(a0, a1, a2) }
fn f1103<T>(a0: &mut headwater_client::machine::producer::ProducerMachine<T>, a1: u64, a2: bool, a3: &[headwater_client::machine::producer::Ready]) -> Vec<headwater_client::machine::producer::Sent> { <headwater_client::machine::producer::ProducerMachine<T>>::drain(a0, a1, a2, a3) }
fn f1104<T>(a0: headwater_client::machine::producer::Limits) -> headwater_client::machine::producer::ProducerMachine<T> { <headwater_client::machine::producer::ProducerMachine<T>>::new(a0) }
fn f1105<T>(a0: headwater_client::machine::producer::Limits) -> headwater_client::machine::producer::ProducerMachine<T> { <headwater_client::machine::producer::ProducerMachine<T>>::transactional(a0) }
fn f1106<T>(a0: &headwater_client::machine::producer::ProducerMachine<T>) -> bool { <headwater_client::machine::producer::ProducerMachine<T>>::wants_identity(a0) }
fn f1107<T>(a0: &mut headwater_client::machine::producer::ProducerMachine<T>, a1: headwater_client::machine::producer::Identity) { <headwater_client::machine::producer::ProducerMachine<T>>::set_identity(a0, a1) }
fn f1108<T>(a0: &headwater_client::machine::producer::ProducerMachine<T>) -> usize { <headwater_client::machine::producer::ProducerMachine<T>>::incomplete(a0) }
fn f1109<T>(a0: &mut headwater_client::machine::producer::ProducerMachine<T>, a1: u64, a2: (&str, i32, ), a3: i64, a4: Option<&[u8]>, a5: Option<&[u8]>, a6: &[headwater_records::Header<'_>], a7: T) -> headwater_client::machine::producer::Appended { <headwater_client::machine::producer::ProducerMachine<T>>::append(a0, a1, a2, a3, a4, a5, a6, a7) }
fn f1110<T>(a0: &headwater_client::machine::producer::ProducerMachine<T>, a1: (&str, i32, ), a2: u64) -> u32 { <headwater_client::machine::producer::ProducerMachine<T>>::attempts(a0, a1, a2) }
fn f1111<T>(a0: &headwater_client::machine::producer::ProducerMachine<T>, a1: &str, a2: i32) -> bool { <headwater_client::machine::producer::ProducerMachine<T>>::is_open(a0, a1, a2) }
fn f1112<T>(a0: &headwater_client::machine::producer::ProducerMachine<T>, a1: &str) -> impl Iterator<Item = (i32, usize, )> { <headwater_client::machine::producer::ProducerMachine<T>>::waiting(a0, a1) }
fn f1113<T>(a0: &mut headwater_client::machine::producer::ProducerMachine<T>) -> u64 { <headwater_client::machine::producer::ProducerMachine<T>>::flush(a0) }
fn f1114<T>(a0: &headwater_client::machine::producer::ProducerMachine<T>, a1: u64) -> bool { <headwater_client::machine::producer::ProducerMachine<T>>::is_flushed(a0, a1) }
fn f1115<T>(a0: &mut headwater_client::machine::producer::ProducerMachine<T>, a1: u64) -> Vec<headwater_client::machine::producer::Settled<T>> { <headwater_client::machine::producer::ProducerMachine<T>>::expire(a0, a1) }
fn f1116<T>(a0: &mut headwater_client::machine::producer::ProducerMachine<T>, a1: &headwater_client::Error) -> Vec<headwater_client::machine::producer::Settled<T>> { <headwater_client::machine::producer::ProducerMachine<T>>::fail_all(a0, a1) }
fn f1117<T>(a0: &headwater_client::machine::producer::ProducerMachine<T>) -> Option<u64> { <headwater_client::machine::producer::ProducerMachine<T>>::next_due_ms(a0) }
fn f1118<T>(a0: &headwater_client::machine::producer::ProducerMachine<T>, a1: u64) -> Option<u64> { <headwater_client::machine::producer::ProducerMachine<T>>::next_due_after_ms(a0, a1) }
fn f1119<T>(a: headwater_client::machine::producer::ProducerMachine<T>) -> impl Unpin { a }
fn f1120<T: std::fmt::Debug>(a: headwater_client::machine::producer::ProducerMachine<T>) -> impl std::fmt::Debug { a }
fn f1121(a: &headwater_client::machine::producer::Appended) { match a { headwater_client::machine::producer::Appended { notable: b0, full: b1, bytes: b2, open: b3 } => { let _: &bool = b0; let _: &bool = b1; let _: &usize = b2; let _: &bool = b3; } } }
fn f1122(a: headwater_client::machine::producer::Appended) -> impl Send { a }
fn f1123(a: headwater_client::machine::producer::Appended) -> impl Sync { a }
fn f1124(a: headwater_client::machine::producer::Appended) -> impl Unpin { a }
fn f1125(a: headwater_client::machine::producer::Appended) -> impl Clone { a }
fn f1126(a: headwater_client::machine::producer::Appended) -> impl Copy { a }
fn f1127(a: headwater_client::machine::producer::Appended) -> impl std::fmt::Debug { a }
fn f1128(a: headwater_client::machine::producer::Appended) -> impl PartialEq { a }
fn f1129(a: headwater_client::machine::producer::Appended) -> impl Eq { a }
fn f1130(a: &headwater_client::machine::session::Wanted) { match a { headwater_client::machine::session::Wanted { topic_id: b0, offset: b1, leader_epoch: b2 } => { let _: &headwater_client::Uuid = b0; let _: &i64 = b1; let _: &i32 = b2; } } }
fn f1131(a: headwater_client::machine::session::Wanted) -> impl Send { a }
fn f1132(a: headwater_client::machine::session::Wanted) -> impl Sync { a }
fn f1133(a: headwater_client::machine::session::Wanted) -> impl Unpin { a }
fn f1134(a: headwater_client::machine::session::Wanted) -> impl Clone { a }
fn f1135(a: headwater_client::machine::session::Wanted) -> impl Copy { a }
fn f1136(a: headwater_client::machine::session::Wanted) -> impl std::fmt::Debug { a }
fn f1137(a: headwater_client::machine::session::Wanted) -> impl PartialEq { a }
fn f1138(a: headwater_client::machine::session::Wanted) -> impl Eq { a }
fn f1139(a: headwater_client::machine::session::Key) -> (String, i32, ) { a }
fn f1140(a: &headwater_client::machine::session::FetchSession) { match a { headwater_client::machine::session::FetchSession { .. } => {  } } }
fn f1141(a0: &mut headwater_client::machine::session::FetchSession, a1: std::collections::BTreeMap<headwater_client::machine::session::Key, headwater_client::machine::session::Wanted>) -> headwater_client::machine::session::Asked { <headwater_client::machine::session::FetchSession>::ask(a0, a1) }
fn f1142(a0: &mut headwater_client::machine::session::FetchSession, a1: headwater_client::ErrorCode, a2: i32) { <headwater_client::machine::session::FetchSession>::answered(a0, a1, a2) }
fn f1143(a0: &mut headwater_client::machine::session::FetchSession) { <headwater_client::machine::session::FetchSession>::lost(a0) }
fn f1144(a0: &headwater_client::machine::session::FetchSession) -> Option<headwater_client::machine::session::Asked> { <headwater_client::machine::session::FetchSession>::close(a0) }
fn f1145<'s>(a0: &'s headwater_client::machine::session::FetchSession, a1: headwater_client::Uuid) -> Option<&'s str> { <headwater_client::machine::session::FetchSession>::topic(a0, a1) }
fn f1146(a: headwater_client::machine::session::FetchSession) -> impl Send { a }
fn f1147(a: headwater_client::machine::session::FetchSession) -> impl Sync { a }
fn f1148(a: headwater_client::machine::session::FetchSession) -> impl Unpin { a }
fn f1149(a: headwater_client::machine::session::FetchSession) -> impl Clone { a }
fn f1150(a: headwater_client::machine::session::FetchSession) -> impl std::fmt::Debug { a }
fn f1151(a: headwater_client::machine::session::FetchSession) -> impl Default { a }
fn f1152(a: &headwater_client::machine::session::Asked) { match a { headwater_client::machine::session::Asked { id: b0, epoch: b1, named: b2, forgotten: b3 } => { let _: &i32 = b0; let _: &i32 = b1; let _: &Vec<(headwater_client::machine::session::Key, headwater_client::machine::session::Wanted, )> = b2; let _: &Vec<(headwater_client::machine::session::Key, headwater_client::Uuid, )> = b3; } } }
fn f1153(a: headwater_client::machine::session::Asked) -> impl Send { a }
fn f1154(a: headwater_client::machine::session::Asked) -> impl Sync { a }
fn f1155(a: headwater_client::machine::session::Asked) -> impl Unpin { a }
fn f1156(a: headwater_client::machine::session::Asked) -> impl Clone { a }
fn f1157(a: headwater_client::machine::session::Asked) -> impl std::fmt::Debug { a }
fn f1158(a: headwater_client::machine::session::Asked) -> impl PartialEq { a }
fn f1159(a: headwater_client::machine::session::Asked) -> impl Eq { a }
fn f1160(a: &headwater_client::typed::format::Bytes) { match a { headwater_client::typed::format::Bytes => {  } } }
fn f1161(a: headwater_client::typed::format::Bytes) -> impl Send { a }
fn f1162(a: headwater_client::typed::format::Bytes) -> impl Sync { a }
fn f1163(a: headwater_client::typed::format::Bytes) -> impl Unpin { a }
fn f1164(a: headwater_client::typed::format::Bytes) -> impl Clone { a }
fn f1165(a: headwater_client::typed::format::Bytes) -> impl Copy { a }
fn f1166(a: headwater_client::typed::format::Bytes) -> impl std::fmt::Debug { a }
fn f1167(a: headwater_client::typed::format::Bytes) -> impl Default { a }
fn f1168(a: headwater_client::typed::format::Bytes) -> impl headwater_client::typed::Serializer<Vec<u8>> { a }
fn f1169(a: headwater_client::typed::format::Bytes) -> impl headwater_client::typed::Serializer<[u8]> { a }
fn f1170(a: headwater_client::typed::format::Bytes) -> impl headwater_client::typed::Deserializer<Vec<u8>> { a }
fn f1171(a: &headwater_client::typed::format::Text) { match a { headwater_client::typed::format::Text => {  } } }
fn f1172(a: headwater_client::typed::format::Text) -> impl Send { a }
fn f1173(a: headwater_client::typed::format::Text) -> impl Sync { a }
fn f1174(a: headwater_client::typed::format::Text) -> impl Unpin { a }
fn f1175(a: headwater_client::typed::format::Text) -> impl Clone { a }
fn f1176(a: headwater_client::typed::format::Text) -> impl Copy { a }
fn f1177(a: headwater_client::typed::format::Text) -> impl std::fmt::Debug { a }
fn f1178(a: headwater_client::typed::format::Text) -> impl Default { a }
fn f1179(a: headwater_client::typed::format::Text) -> impl headwater_client::typed::Serializer<String> { a }
fn f1180(a: headwater_client::typed::format::Text) -> impl headwater_client::typed::Serializer<str> { a }
fn f1181(a: headwater_client::typed::format::Text) -> impl headwater_client::typed::Deserializer<String> { a }
fn f1182(a: &headwater_client::typed::format::LossyText) { match a { headwater_client::typed::format::LossyText => {  } } }
fn f1183(a: headwater_client::typed::format::LossyText) -> impl Send { a }
fn f1184(a: headwater_client::typed::format::LossyText) -> impl Sync { a }
fn f1185(a: headwater_client::typed::format::LossyText) -> impl Unpin { a }
fn f1186(a: headwater_client::typed::format::LossyText) -> impl Clone { a }
fn f1187(a: headwater_client::typed::format::LossyText) -> impl Copy { a }
fn f1188(a: headwater_client::typed::format::LossyText) -> impl std::fmt::Debug { a }
fn f1189(a: headwater_client::typed::format::LossyText) -> impl Default { a }
fn f1190(a: headwater_client::typed::format::LossyText) -> impl headwater_client::typed::Serializer<String> { a }
fn f1191(a: headwater_client::typed::format::LossyText) -> impl headwater_client::typed::Deserializer<String> { a }
fn f1192(a: &headwater_client::typed::format::Number) { match a { headwater_client::typed::format::Number => {  } } }
fn f1193(a: headwater_client::typed::format::Number) -> impl Send { a }
fn f1194(a: headwater_client::typed::format::Number) -> impl Sync { a }
fn f1195(a: headwater_client::typed::format::Number) -> impl Unpin { a }
fn f1196(a: headwater_client::typed::format::Number) -> impl Clone { a }
fn f1197(a: headwater_client::typed::format::Number) -> impl Copy { a }
fn f1198(a: headwater_client::typed::format::Number) -> impl std::fmt::Debug { a }
fn f1199(a: headwater_client::typed::format::Number) -> impl Default { a }
fn f1200(a: headwater_client::typed::format::Number) -> impl headwater_client::typed::Serializer<i16> { a }
fn f1201(a: headwater_client::typed::format::Number) -> impl headwater_client::typed::Deserializer<i16> { a }
fn f1202(a: headwater_client::typed::format::Number) -> impl headwater_client::typed::Serializer<i32> { a }
fn f1203(a: headwater_client::typed::format::Number) -> impl headwater_client::typed::Deserializer<i32> { a }
fn f1204(a: headwater_client::typed::format::Number) -> impl headwater_client::typed::Serializer<i64> { a }
fn f1205(a: headwater_client::typed::format::Number) -> impl headwater_client::typed::Deserializer<i64> { a }
fn f1206(a: headwater_client::typed::format::Number) -> impl headwater_client::typed::Serializer<f32> { a }
fn f1207(a: headwater_client::typed::format::Number) -> impl headwater_client::typed::Deserializer<f32> { a }
fn f1208(a: headwater_client::typed::format::Number) -> impl headwater_client::typed::Serializer<f64> { a }
fn f1209(a: headwater_client::typed::format::Number) -> impl headwater_client::typed::Deserializer<f64> { a }
fn f1210(a: headwater_client::typed::format::Number) -> impl headwater_client::typed::Serializer<bool> { a }
fn f1211(a: headwater_client::typed::format::Number) -> impl headwater_client::typed::Deserializer<bool> { a }
fn f1212(a: &headwater_client::typed::format::Json) { match a { headwater_client::typed::format::Json => {  } } }
fn f1213(a: headwater_client::typed::format::Json) -> impl Send { a }
fn f1214(a: headwater_client::typed::format::Json) -> impl Sync { a }
fn f1215(a: headwater_client::typed::format::Json) -> impl Unpin { a }
fn f1216(a: headwater_client::typed::format::Json) -> impl Clone { a }
fn f1217(a: headwater_client::typed::format::Json) -> impl Copy { a }
fn f1218(a: headwater_client::typed::format::Json) -> impl std::fmt::Debug { a }
fn f1219(a: headwater_client::typed::format::Json) -> impl Default { a }
fn f1220<T: serde::Serialize + ?Sized>(a: headwater_client::typed::format::Json) -> impl headwater_client::typed::Serializer<T> { a }
fn f1221<T: serde::de::DeserializeOwned>(a: headwater_client::typed::format::Json) -> impl headwater_client::typed::Deserializer<T> { a }
fn f1222(a: &headwater_client::machine::member::classic::Settings) { match a { headwater_client::machine::member::classic::Settings { group: b0, instance_id: b1, assignors: b2, session_timeout_ms: b3, heartbeat_ms: b4, max_poll_interval_ms: b5, backoff: b6 } => { let _: &String = b0; let _: &Option<String> = b1; let _: &Vec<headwater_client::machine::assignor::Assignor> = b2; let _: &u64 = b3; let _: &u64 = b4; let _: &u64 = b5; let _: &headwater_client::machine::backoff::Backoff = b6; } } }
fn f1223(a: headwater_client::machine::member::classic::Settings) -> impl Send { a }
fn f1224(a: headwater_client::machine::member::classic::Settings) -> impl Sync { a }
fn f1225(a: headwater_client::machine::member::classic::Settings) -> impl Unpin { a }
fn f1226(a: headwater_client::machine::member::classic::Settings) -> impl Clone { a }
fn f1227(a: headwater_client::machine::member::classic::Settings) -> impl std::fmt::Debug { a }
fn f1228(a: &headwater_client::machine::member::classic::State) { match a { headwater_client::machine::member::classic::State::Outside => {  } headwater_client::machine::member::classic::State::Preparing => {  } headwater_client::machine::member::classic::State::Joining => {  } headwater_client::machine::member::classic::State::Leading => {  } headwater_client::machine::member::classic::State::Syncing => {  } headwater_client::machine::member::classic::State::Adopting => {  } headwater_client::machine::member::classic::State::Stable => {  } headwater_client::machine::member::classic::State::Lost => {  } headwater_client::machine::member::classic::State::Failed => {  } } }
fn f1229(a: headwater_client::machine::member::classic::State) -> impl Send { a }
fn f1230(a: headwater_client::machine::member::classic::State) -> impl Sync { a }
fn f1231(a: headwater_client::machine::member::classic::State) -> impl Unpin { a }
fn f1232(a: headwater_client::machine::member::classic::State) -> impl Clone { a }
fn f1233(a: headwater_client::machine::member::classic::State) -> impl Copy { a }
fn f1234(a: headwater_client::machine::member::classic::State) -> impl std::fmt::Debug { a }
fn f1235(a: headwater_client::machine::member::classic::State) -> impl PartialEq { a }
fn f1236(a: headwater_client::machine::member::classic::State) -> impl Eq { a }
fn f1237(a: &headwater_client::machine::member::classic::Ask) { match a { headwater_client::machine::member::classic::Ask::Join(b0) => { let _: &headwater_client::messages::join_group_request::JoinGroupRequest = b0; } headwater_client::machine::member::classic::Ask::Count(b0) => { let _: &Vec<String> = b0; } headwater_client::machine::member::classic::Ask::Sync(b0) => { let _: &headwater_client::messages::sync_group_request::SyncGroupRequest = b0; } headwater_client::machine::member::classic::Ask::Heartbeat(b0) => { let _: &headwater_client::messages::heartbeat_request::HeartbeatRequest = b0; } } }
fn f1238(a: headwater_client::machine::member::classic::Ask) -> impl Send { a }
fn f1239(a: headwater_client::machine::member::classic::Ask) -> impl Sync { a }
fn f1240(a: headwater_client::machine::member::classic::Ask) -> impl Unpin { a }
fn f1241(a: headwater_client::machine::member::classic::Ask) -> impl Clone { a }
fn f1242(a: headwater_client::machine::member::classic::Ask) -> impl std::fmt::Debug { a }
fn f1243(a: headwater_client::machine::member::classic::Ask) -> impl PartialEq { a }
fn f1244(a: &headwater_client::machine::member::classic::Due) { match a { headwater_client::machine::member::classic::Due::Nothing => {  } headwater_client::machine::member::classic::Due::At(b0) => { let _: &u64 = b0; } headwater_client::machine::member::classic::Due::Ask(b0, b1) => { let _: &u64 = b0; let _: &headwater_client::machine::member::classic::Ask = b1; } headwater_client::machine::member::classic::Due::Leave(b0) => { let _: &Option<headwater_client::messages::leave_group_request::LeaveGroupRequest> = b0; } } }
fn f1245(a: headwater_client::machine::member::classic::Due) -> impl Send { a }
fn f1246(a: headwater_client::machine::member::classic::Due) -> impl Sync { a }
fn f1247(a: headwater_client::machine::member::classic::Due) -> impl Unpin { a }
fn f1248(a: headwater_client::machine::member::classic::Due) -> impl Clone { a }
fn f1249(a: headwater_client::machine::member::classic::Due) -> impl std::fmt::Debug { a }
fn f1250(a: headwater_client::machine::member::classic::Due) -> impl PartialEq { a }
fn f1251(a: &headwater_client::machine::member::classic::ClassicMember) { match a { headwater_client::machine::member::classic::ClassicMember { .. } => {  } } }
fn f1252(a0: &headwater_client::machine::member::classic::ClassicMember) -> Vec<String> { <headwater_client::machine::member::classic::ClassicMember>::watched(a0) }
fn f1253(a0: &mut headwater_client::machine::member::classic::ClassicMember, a1: impl Fn(&[String]) -> std::collections::BTreeMap<String, i32>) { <headwater_client::machine::member::classic::ClassicMember>::looked(a0, a1) }
fn f1254(a0: headwater_client::machine::member::classic::Settings) -> headwater_client::machine::member::classic::ClassicMember { <headwater_client::machine::member::classic::ClassicMember>::new(a0) }
fn f1255(a0: headwater_client::machine::member::classic::ClassicMember, a1: &str) -> headwater_client::machine::member::classic::ClassicMember { <headwater_client::machine::member::classic::ClassicMember>::in_rack(a0, a1) }
fn f1256(a0: &headwater_client::machine::member::classic::ClassicMember) -> headwater_client::machine::member::classic::State { <headwater_client::machine::member::classic::ClassicMember>::state(a0) }
fn f1257<'s>(a0: &'s headwater_client::machine::member::classic::ClassicMember) -> Option<(i32, &'s str, )> { <headwater_client::machine::member::classic::ClassicMember>::identity(a0) }
fn f1258(a0: &headwater_client::machine::member::classic::ClassicMember) -> bool { <headwater_client::machine::member::classic::ClassicMember>::is_losing(a0) }
fn f1259(a0: &mut headwater_client::machine::member::classic::ClassicMember, a1: Vec<String>, a2: u64) { <headwater_client::machine::member::classic::ClassicMember>::subscribe(a0, a1, a2) }
fn f1260(a0: &mut headwater_client::machine::member::classic::ClassicMember, a1: u64) { <headwater_client::machine::member::classic::ClassicMember>::touched(a0, a1) }
fn f1261(a0: &mut headwater_client::machine::member::classic::ClassicMember, a1: u64, a2: &[headwater_client::TopicPartition]) -> headwater_client::machine::member::Todo { <headwater_client::machine::member::classic::ClassicMember>::polled(a0, a1, a2) }
fn f1262(a0: &mut headwater_client::machine::member::classic::ClassicMember, a1: u64) { <headwater_client::machine::member::classic::ClassicMember>::revoked(a0, a1) }
fn f1263(a0: &mut headwater_client::machine::member::classic::ClassicMember) { <headwater_client::machine::member::classic::ClassicMember>::assigned(a0) }
fn f1264(a0: &mut headwater_client::machine::member::classic::ClassicMember) { <headwater_client::machine::member::classic::ClassicMember>::released(a0) }
fn f1265(a0: &mut headwater_client::machine::member::classic::ClassicMember, a1: u64) -> headwater_client::machine::member::classic::Due { <headwater_client::machine::member::classic::ClassicMember>::due(a0, a1) }
fn f1266(a0: &mut headwater_client::machine::member::classic::ClassicMember, a1: u64, a2: u64, a3: u64, a4: headwater_client::Result<headwater_client::messages::join_group_response::JoinGroupResponse>) -> Option<headwater_client::machine::member::Effect> { <headwater_client::machine::member::classic::ClassicMember>::joined(a0, a1, a2, a3, a4) }
fn f1267(a0: &mut headwater_client::machine::member::classic::ClassicMember, a1: u64, a2: u64, a3: u64, a4: Option<std::collections::BTreeMap<String, i32>>) { <headwater_client::machine::member::classic::ClassicMember>::counted(a0, a1, a2, a3, a4) }
fn f1268(a0: &mut headwater_client::machine::member::classic::ClassicMember, a1: u64, a2: u64, a3: u64, a4: headwater_client::Result<headwater_client::messages::sync_group_response::SyncGroupResponse>) -> Option<headwater_client::machine::member::Effect> { <headwater_client::machine::member::classic::ClassicMember>::synced(a0, a1, a2, a3, a4) }
fn f1269(a0: &mut headwater_client::machine::member::classic::ClassicMember, a1: u64, a2: u64, a3: u64, a4: headwater_client::Result<i16>) -> Option<headwater_client::machine::member::Effect> { <headwater_client::machine::member::classic::ClassicMember>::beaten(a0, a1, a2, a3, a4) }
fn f1270(a0: &mut headwater_client::machine::member::classic::ClassicMember, a1: i32, a2: headwater_client::ErrorCode) { <headwater_client::machine::member::classic::ClassicMember>::commit_refused(a0, a1, a2) }
fn f1271(a0: &mut headwater_client::machine::member::classic::ClassicMember) -> Option<headwater_client::messages::leave_group_request::LeaveGroupRequest> { <headwater_client::machine::member::classic::ClassicMember>::leave(a0) }
fn f1272(a: headwater_client::machine::member::classic::ClassicMember) -> impl Send { a }
fn f1273(a: headwater_client::machine::member::classic::ClassicMember) -> impl Sync { a }
fn f1274(a: headwater_client::machine::member::classic::ClassicMember) -> impl Unpin { a }
fn f1275(a: headwater_client::machine::member::classic::ClassicMember) -> impl std::fmt::Debug { a }
fn f1276(a: &headwater_client::machine::member::consumer::Settings) { match a { headwater_client::machine::member::consumer::Settings { group: b0, instance_id: b1, rack: b2, assignor: b3, max_poll_interval_ms: b4, backoff: b5 } => { let _: &String = b0; let _: &Option<String> = b1; let _: &Option<String> = b2; let _: &Option<String> = b3; let _: &u64 = b4; let _: &headwater_client::machine::backoff::Backoff = b5; } } }
fn f1277(a: headwater_client::machine::member::consumer::Settings) -> impl Send { a }
fn f1278(a: headwater_client::machine::member::consumer::Settings) -> impl Sync { a }
fn f1279(a: headwater_client::machine::member::consumer::Settings) -> impl Unpin { a }
fn f1280(a: headwater_client::machine::member::consumer::Settings) -> impl Clone { a }
fn f1281(a: headwater_client::machine::member::consumer::Settings) -> impl std::fmt::Debug { a }
fn f1282(a: &headwater_client::machine::member::consumer::Interest) { match a { headwater_client::machine::member::consumer::Interest { topics: b0, pattern: b1 } => { let _: &Vec<String> = b0; let _: &Option<String> = b1; } } }
fn f1283(a: headwater_client::machine::member::consumer::Interest) -> impl Send { a }
fn f1284(a: headwater_client::machine::member::consumer::Interest) -> impl Sync { a }
fn f1285(a: headwater_client::machine::member::consumer::Interest) -> impl Unpin { a }
fn f1286(a: headwater_client::machine::member::consumer::Interest) -> impl Clone { a }
fn f1287(a: headwater_client::machine::member::consumer::Interest) -> impl std::fmt::Debug { a }
fn f1288(a: headwater_client::machine::member::consumer::Interest) -> impl Default { a }
fn f1289(a: headwater_client::machine::member::consumer::Interest) -> impl PartialEq { a }
fn f1290(a: headwater_client::machine::member::consumer::Interest) -> impl Eq { a }
fn f1291(a: &headwater_client::machine::member::consumer::State) { match a { headwater_client::machine::member::consumer::State::Outside => {  } headwater_client::machine::member::consumer::State::Joining => {  } headwater_client::machine::member::consumer::State::Reconciling => {  } headwater_client::machine::member::consumer::State::Acknowledging => {  } headwater_client::machine::member::consumer::State::Stable => {  } headwater_client::machine::member::consumer::State::Fenced => {  } headwater_client::machine::member::consumer::State::Stale => {  } headwater_client::machine::member::consumer::State::Failed => {  } } }
fn f1292(a: headwater_client::machine::member::consumer::State) -> impl Send { a }
fn f1293(a: headwater_client::machine::member::consumer::State) -> impl Sync { a }
fn f1294(a: headwater_client::machine::member::consumer::State) -> impl Unpin { a }
fn f1295(a: headwater_client::machine::member::consumer::State) -> impl Clone { a }
fn f1296(a: headwater_client::machine::member::consumer::State) -> impl Copy { a }
fn f1297(a: headwater_client::machine::member::consumer::State) -> impl std::fmt::Debug { a }
fn f1298(a: headwater_client::machine::member::consumer::State) -> impl PartialEq { a }
fn f1299(a: headwater_client::machine::member::consumer::State) -> impl Eq { a }
fn f1300(a: &headwater_client::machine::member::consumer::Due) { match a { headwater_client::machine::member::consumer::Due::Nothing => {  } headwater_client::machine::member::consumer::Due::At(b0) => { let _: &u64 = b0; } headwater_client::machine::member::consumer::Due::Send(b0, b1) => { let _: &u64 = b0; let _: &headwater_client::messages::consumer_group_heartbeat_request::ConsumerGroupHeartbeatRequest = b1; } headwater_client::machine::member::consumer::Due::Leave(b0) => { let _: &headwater_client::messages::consumer_group_heartbeat_request::ConsumerGroupHeartbeatRequest = b0; } } }
fn f1301(a: headwater_client::machine::member::consumer::Due) -> impl Send { a }
fn f1302(a: headwater_client::machine::member::consumer::Due) -> impl Sync { a }
fn f1303(a: headwater_client::machine::member::consumer::Due) -> impl Unpin { a }
fn f1304(a: headwater_client::machine::member::consumer::Due) -> impl Clone { a }
fn f1305(a: headwater_client::machine::member::consumer::Due) -> impl std::fmt::Debug { a }
fn f1306(a: headwater_client::machine::member::consumer::Due) -> impl PartialEq { a }
fn f1307(a: &headwater_client::machine::member::consumer::ConsumerMember) { match a { headwater_client::machine::member::consumer::ConsumerMember { .. } => {  } } }
fn f1308(a0: headwater_client::machine::member::consumer::Settings, a1: headwater_client::Uuid) -> headwater_client::machine::member::consumer::ConsumerMember { <headwater_client::machine::member::consumer::ConsumerMember>::new(a0, a1) }
fn f1309(a0: &headwater_client::machine::member::consumer::ConsumerMember) -> headwater_client::machine::member::consumer::State { <headwater_client::machine::member::consumer::ConsumerMember>::state(a0) }
fn f1310<'s>(a0: &'s headwater_client::machine::member::consumer::ConsumerMember) -> Option<(i32, &'s str, )> { <headwater_client::machine::member::consumer::ConsumerMember>::identity(a0) }
fn f1311(a0: &headwater_client::machine::member::consumer::ConsumerMember) -> bool { <headwater_client::machine::member::consumer::ConsumerMember>::is_losing(a0) }
fn f1312(a0: &mut headwater_client::machine::member::consumer::ConsumerMember, a1: headwater_client::machine::member::consumer::Interest, a2: u64) { <headwater_client::machine::member::consumer::ConsumerMember>::subscribe(a0, a1, a2) }
fn f1313(a0: &mut headwater_client::machine::member::consumer::ConsumerMember, a1: u64) { <headwater_client::machine::member::consumer::ConsumerMember>::touched(a0, a1) }
fn f1314(a0: &mut headwater_client::machine::member::consumer::ConsumerMember, a1: u64, a2: impl Fn(headwater_client::Uuid) -> Option<String>) -> headwater_client::machine::member::Todo { <headwater_client::machine::member::consumer::ConsumerMember>::polled(a0, a1, a2) }
fn f1315(a0: &headwater_client::machine::member::consumer::ConsumerMember, a1: impl Fn(headwater_client::Uuid) -> Option<String>) -> Vec<headwater_client::Uuid> { <headwater_client::machine::member::consumer::ConsumerMember>::nameless(a0, a1) }
fn f1316(a0: &mut headwater_client::machine::member::consumer::ConsumerMember, a1: u64) { <headwater_client::machine::member::consumer::ConsumerMember>::revoked(a0, a1) }
fn f1317(a0: &mut headwater_client::machine::member::consumer::ConsumerMember) { <headwater_client::machine::member::consumer::ConsumerMember>::assigned(a0) }
fn f1318(a0: &mut headwater_client::machine::member::consumer::ConsumerMember) { <headwater_client::machine::member::consumer::ConsumerMember>::released(a0) }
fn f1319(a0: &mut headwater_client::machine::member::consumer::ConsumerMember, a1: u64) -> headwater_client::machine::member::consumer::Due { <headwater_client::machine::member::consumer::ConsumerMember>::due(a0, a1) }
fn f1320(a0: &mut headwater_client::machine::member::consumer::ConsumerMember, a1: u64, a2: u64, a3: u64, a4: &headwater_client::messages::consumer_group_heartbeat_response::ConsumerGroupHeartbeatResponse) -> Option<headwater_client::machine::member::Effect> { <headwater_client::machine::member::consumer::ConsumerMember>::answered(a0, a1, a2, a3, a4) }
fn f1321(a0: &mut headwater_client::machine::member::consumer::ConsumerMember, a1: u64, a2: u64, a3: u64, a4: headwater_client::Error) -> Option<headwater_client::machine::member::Effect> { <headwater_client::machine::member::consumer::ConsumerMember>::unanswered(a0, a1, a2, a3, a4) }
fn f1322(a0: &mut headwater_client::machine::member::consumer::ConsumerMember) -> Option<headwater_client::messages::consumer_group_heartbeat_request::ConsumerGroupHeartbeatRequest> { <headwater_client::machine::member::consumer::ConsumerMember>::leave(a0) }
fn f1323(a: headwater_client::machine::member::consumer::ConsumerMember) -> impl Send { a }
fn f1324(a: headwater_client::machine::member::consumer::ConsumerMember) -> impl Sync { a }
fn f1325(a: headwater_client::machine::member::consumer::ConsumerMember) -> impl Unpin { a }
fn f1326(a: headwater_client::machine::member::consumer::ConsumerMember) -> impl std::fmt::Debug { a }
