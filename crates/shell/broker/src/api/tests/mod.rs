//! Tests how each API responds to unauthorized requests.
//!
//! The expected authorization checks are those of Kafka's `KafkaApis` and `ControllerApis`.
//! [`requests`] has a sample request for each API.

// `message!` always adds `..Default::default()`, even if all fields are given.
#![allow(clippy::needless_update)]

mod acls;
mod delegation_tokens;
mod large_groups;
mod new_topics;
pub(crate) mod node;
mod older_nodes;
pub(crate) mod requests;
mod share_requests;
mod shares;
mod static_members;
mod streams_groups;
mod transactions;

use std::cell::RefCell;
use std::sync::Arc;

use headwater_base::{AclOperation, Principal, Resource, Uuid};
use headwater_protocol::ApiKey;
use headwater_protocol::messages::create_topics_request::{CreatableTopic, CreateTopicsRequest};
use headwater_protocol::messages::describe_topic_partitions_request::DescribeTopicPartitionsRequest;
use headwater_protocol::messages::list_groups_request::ListGroupsRequest;
use headwater_protocol::messages::metadata_request::MetadataRequest;
use headwater_protocol::messages::offset_fetch_request::{
    OffsetFetchRequest, OffsetFetchRequestGroup,
};

use super::forwarding::throttle_time_at;
use super::{ROWS, ResponseEncoder, Row, Scope};
use crate::authorizer::Authorizer;
use crate::broker::Broker;
use node::{Client, bytes, with_node};
use requests::{TestResources, ask, message};

/// The test topic. Its name, the group id and the record contain the word `secret`, which must not
/// appear in a response to an unauthorized client.
const TOPIC: &str = "secret-topic";
const GROUP: &str = "secret-group";
const RECORD: &str = "secret-value";
/// The name of a nonexistent topic, with the same length as `TOPIC`.
const NO_TOPIC: &str = "absent-topic";
const NO_GROUP: &str = "absent-group";

fn none(_: &Principal, _: AclOperation, _: Resource<'_>) -> bool {
    false
}

/// The error expected for a client without permissions; `""` if the response has neither errors nor
/// data.
fn refusal(key: ApiKey, scope: Scope, version: i16) -> &'static str {
    match key {
        // From version 4 only brokers send AddPartitionsToTxn, so it needs a cluster permission.
        ApiKey::AddPartitionsToTxn if version >= 4 => "CLUSTER_AUTHORIZATION_FAILED",
        ApiKey::AddPartitionsToTxn
        | ApiKey::AddOffsetsToTxn
        | ApiKey::EndTxn
        | ApiKey::TxnOffsetCommit
        | ApiKey::DescribeTransactions => "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
        ApiKey::ShareGroupHeartbeat
        | ApiKey::ShareGroupDescribe
        | ApiKey::ShareFetch
        | ApiKey::ShareAcknowledge
        | ApiKey::DescribeShareGroupOffsets
        | ApiKey::AlterShareGroupOffsets
        | ApiKey::DeleteShareGroupOffsets => "GROUP_AUTHORIZATION_FAILED",
        // On a controller listener only cluster nodes send Fetch, so it needs a cluster permission.
        ApiKey::Fetch if scope == Scope::Controller => "CLUSTER_AUTHORIZATION_FAILED",
        ApiKey::Produce
        | ApiKey::Fetch
        | ApiKey::ListOffsets
        | ApiKey::Metadata
        | ApiKey::CreateTopics
        | ApiKey::DeleteTopics
        | ApiKey::DeleteRecords
        | ApiKey::OffsetForLeaderEpoch
        | ApiKey::DescribeConfigs
        | ApiKey::AlterConfigs
        | ApiKey::CreatePartitions
        | ApiKey::IncrementalAlterConfigs
        | ApiKey::DescribeProducers
        | ApiKey::DescribeTopicPartitions => "TOPIC_AUTHORIZATION_FAILED",
        ApiKey::OffsetCommit
        | ApiKey::OffsetFetch
        | ApiKey::FindCoordinator
        | ApiKey::JoinGroup
        | ApiKey::Heartbeat
        | ApiKey::LeaveGroup
        | ApiKey::SyncGroup
        | ApiKey::DescribeGroups
        | ApiKey::DeleteGroups
        | ApiKey::OffsetDelete
        | ApiKey::StreamsGroupHeartbeat
        | ApiKey::StreamsGroupTopologyDescriptionUpdate
        | ApiKey::StreamsGroupDescribe
        | ApiKey::ConsumerGroupHeartbeat
        | ApiKey::ConsumerGroupDescribe => "GROUP_AUTHORIZATION_FAILED",
        // Expect no authorization error from these APIs: the list APIs return empty lists instead,
        // and any client of a broker may see the cluster's nodes.
        ApiKey::ApiVersions | ApiKey::ListGroups | ApiKey::ListTransactions => "",
        ApiKey::DescribeCluster if scope == Scope::Broker => "",
        ApiKey::CreateDelegationToken
        | ApiKey::RenewDelegationToken
        | ApiKey::ExpireDelegationToken
        | ApiKey::DescribeDelegationToken => "DELEGATION_TOKEN_REQUEST_NOT_ALLOWED",
        // Client metrics need no permission, but are disabled by default.
        ApiKey::GetTelemetrySubscriptions | ApiKey::PushTelemetry => "UNSUPPORTED_VERSION",
        // SASL requests need no permission, but are invalid outside authentication.
        ApiKey::SaslHandshake | ApiKey::SaslAuthenticate => "ILLEGAL_SASL_STATE",
        _ => "CLUSTER_AUTHORIZATION_FAILED",
    }
}

#[test]
fn p9_s5_without_permissions_no_api_reveals_or_changes_anything() {
    with_node(|broker| async move {
        let topic_id = prepare(&broker, TOPIC, GROUP).await;
        let before = state(&broker).await;
        let mut wrong = Vec::new();
        for scope in [Scope::Broker, Scope::Controller] {
            let client = Client::new(&broker, scope, Authorizer::Rules(none));
            for row in ROWS.iter().filter(|row| row.serves(scope)) {
                let (min, max) = row.versions();
                for version in min..=max {
                    if let Err(why) =
                        check_refusal(&client, (row.key, scope), version, topic_id).await
                    {
                        wrong
                            .push(format!("{} v{version} on {scope:?}: {why}", row.key.row().name));
                    }
                }
            }
        }
        assert!(wrong.is_empty(), "{}", wrong.join("\n"));
        assert_eq!(state(&broker).await, before);
    });
}

#[test]
fn the_throttle_time_is_located_in_every_forwarded_response() {
    with_node(|broker| async move {
        let client = Client::new(&broker, Scope::Broker, Authorizer::Rules(none));
        let named = TestResources { topic: NO_TOPIC, topic_id: Uuid::ZERO, group: NO_GROUP };
        let forwarded = |row: &&Row| row.is_for_controller() && row.serves(Scope::Broker);
        for row in ROWS.iter().filter(forwarded) {
            let (min, max) = row.versions();
            for version in min..=max {
                let response = ask(&client, row.key, version, named).await;
                let answerer = ResponseEncoder { key: row.key, version, correlation_id: 7 };
                assert_eq!(
                    response.throttle_time_at,
                    throttle_time_at(answerer, response.len() as usize),
                    "{answerer:?}"
                );
            }
        }
    });
}

/// Checks that requests for existing and missing resources are denied identically.
async fn check_refusal(
    client: &Client,
    (key, scope): (ApiKey, Scope),
    version: i16,
    topic_id: Uuid,
) -> Result<(), String> {
    let existing = TestResources { topic: TOPIC, topic_id, group: GROUP };
    let response =
        ask(client, key, version, TestResources { topic: NO_TOPIC, group: NO_GROUP, topic_id })
            .await;
    let errors = response.errors.to_string();
    if errors.split(['*', ',']).next() != Some(refusal(key, scope, version)) {
        return Err(format!("answered with {errors:?}"));
    }
    let absent = String::from_utf8_lossy(&bytes(&response)).into_owned();
    let existing =
        String::from_utf8_lossy(&bytes(&ask(client, key, version, existing).await)).into_owned();
    if absent.contains("secret") || existing.replace("secret", "absent") != absent {
        return Err(format!("tells what exists: {existing:?}, and of what does not: {absent:?}"));
    }
    Ok(())
}

thread_local! {
    /// The authorization checks made so far, without resource names.
    static ASKED: RefCell<Vec<String>> = const { RefCell::new(Vec::new()) };
}

fn allow_and_note(_: &Principal, operation: AclOperation, resource: Resource<'_>) -> bool {
    let kind = match resource {
        Resource::Topic(_) => "topic",
        Resource::Group(_) => "group",
        Resource::Cluster => "cluster",
        Resource::TransactionalId(_) => "transactional id",
        Resource::DelegationToken(_) => "token",
        Resource::User(_) => "user",
    };
    let access = format!("{} {kind}", operation.name());
    ASKED.with_borrow_mut(|asked| {
        if !asked.contains(&access) {
            asked.push(access);
        }
    });
    true
}

/// The authorization checks that Kafka makes for a client with all permissions.
fn expected_accesses(key: ApiKey) -> &'static [&'static str] {
    match key {
        // ListTransactions makes no authorization check here, because the test has no transactions
        // to list.
        ApiKey::ApiVersions
        | ApiKey::GetTelemetrySubscriptions
        | ApiKey::PushTelemetry
        | ApiKey::ListTransactions
        | ApiKey::SaslHandshake
        | ApiKey::SaslAuthenticate => &[],
        ApiKey::AddPartitionsToTxn => &["WRITE transactional id", "WRITE topic"],
        ApiKey::AddOffsetsToTxn => &["WRITE transactional id", "READ group"],
        ApiKey::TxnOffsetCommit => &["WRITE transactional id", "READ group", "READ topic"],
        // Token requests from this anonymous client reach no ACL check; `delegation_tokens.rs`
        // covers authenticated clients.
        ApiKey::CreateDelegationToken
        | ApiKey::RenewDelegationToken
        | ApiKey::ExpireDelegationToken
        | ApiKey::DescribeDelegationToken => &[],
        ApiKey::EndTxn => &["WRITE transactional id"],
        ApiKey::DescribeTransactions => &["DESCRIBE transactional id"],
        ApiKey::ShareGroupHeartbeat => &["READ group", "DESCRIBE topic"],
        ApiKey::ShareGroupDescribe => &["DESCRIBE group"],
        ApiKey::ShareFetch | ApiKey::AlterShareGroupOffsets => &["READ group", "READ topic"],
        // ShareAcknowledge checks no topic, because this client has no share session; `shares/`
        // tests clients that have one.
        ApiKey::ShareAcknowledge => &["READ group"],
        ApiKey::DescribeShareGroupOffsets => &["DESCRIBE group", "DESCRIBE topic"],
        ApiKey::DeleteShareGroupOffsets => &["DELETE group", "READ topic"],
        ApiKey::InitializeShareGroupState
        | ApiKey::ReadShareGroupState
        | ApiKey::WriteShareGroupState
        | ApiKey::DeleteShareGroupState
        | ApiKey::ReadShareGroupStateSummary => &["CLUSTER_ACTION cluster"],
        ApiKey::Produce => &["WRITE topic"],
        ApiKey::Fetch | ApiKey::DescribeProducers => &["READ topic"],
        ApiKey::ListOffsets => &["DESCRIBE topic"],
        ApiKey::Metadata => &["DESCRIBE topic", "CREATE cluster"],
        ApiKey::OffsetCommit => &["READ group", "READ topic"],
        ApiKey::OffsetFetch => &["DESCRIBE group", "DESCRIBE topic"],
        ApiKey::OffsetDelete => &["DELETE group", "READ topic"],
        ApiKey::FindCoordinator
        | ApiKey::DescribeGroups
        | ApiKey::StreamsGroupDescribe
        | ApiKey::ConsumerGroupDescribe => &["DESCRIBE group"],
        ApiKey::JoinGroup
        | ApiKey::Heartbeat
        | ApiKey::LeaveGroup
        | ApiKey::SyncGroup
        | ApiKey::StreamsGroupHeartbeat
        | ApiKey::StreamsGroupTopologyDescriptionUpdate
        | ApiKey::ConsumerGroupHeartbeat => &["READ group"],
        ApiKey::DeleteGroups => &["DELETE group"],
        ApiKey::CreateTopics => &["DESCRIBE_CONFIGS topic", "CREATE cluster"],
        ApiKey::DeleteTopics => &["DELETE cluster"],
        ApiKey::DeleteRecords => &["DELETE topic"],
        ApiKey::InitProducerId => &["IDEMPOTENT_WRITE cluster"],
        ApiKey::OffsetForLeaderEpoch => &["CLUSTER_ACTION cluster"],
        ApiKey::DescribeConfigs => &["DESCRIBE_CONFIGS topic"],
        ApiKey::AlterConfigs | ApiKey::IncrementalAlterConfigs => &["ALTER_CONFIGS topic"],
        ApiKey::CreatePartitions => &["ALTER topic"],
        // DescribeTopicPartitions checks every topic operation, because its response lists the
        // authorized operations.
        ApiKey::DescribeTopicPartitions => &[
            "DESCRIBE topic",
            "READ topic",
            "WRITE topic",
            "CREATE topic",
            "DELETE topic",
            "ALTER topic",
            "DESCRIBE_CONFIGS topic",
            "ALTER_CONFIGS topic",
        ],
        ApiKey::ListGroups
        | ApiKey::DescribeLogDirs
        | ApiKey::ListPartitionReassignments
        | ApiKey::DescribeAcls
        | ApiKey::DescribeQuorum
        | ApiKey::DescribeUserScramCredentials => &["DESCRIBE cluster"],
        ApiKey::DescribeCluster => &[
            "DESCRIBE cluster",
            "CREATE cluster",
            "CLUSTER_ACTION cluster",
            "DESCRIBE_CONFIGS cluster",
            "ALTER_CONFIGS cluster",
            "IDEMPOTENT_WRITE cluster",
            "ALTER cluster",
        ],
        ApiKey::ListConfigResources | ApiKey::DescribeClientQuotas => &["DESCRIBE_CONFIGS cluster"],
        ApiKey::AlterClientQuotas => &["ALTER_CONFIGS cluster"],
        ApiKey::AlterPartition
        | ApiKey::Envelope
        | ApiKey::Vote
        | ApiKey::BeginQuorumEpoch
        | ApiKey::EndQuorumEpoch
        | ApiKey::UpdateRaftVoter
        | ApiKey::FetchSnapshot
        | ApiKey::BrokerRegistration
        | ApiKey::BrokerHeartbeat
        | ApiKey::AllocateProducerIds
        | ApiKey::ControllerRegistration
        | ApiKey::AssignReplicasToDirs => &["CLUSTER_ACTION cluster"],
        _ => &["ALTER cluster"],
    }
}

#[test]
fn each_api_makes_the_same_authorization_checks_as_kafka() {
    with_node(|broker| async move {
        let clients = [Scope::Broker, Scope::Controller]
            .map(|scope| (scope, Client::new(&broker, scope, Authorizer::Rules(allow_and_note))));
        let mut wrong = Vec::new();
        for row in ROWS {
            let (_, client) =
                clients.iter().find(|(scope, _)| row.serves(*scope)).expect("it is served");
            ASKED.take();
            let named = TestResources { topic: TOPIC, topic_id: Uuid::ZERO, group: GROUP };
            ask(client, row.key, row.versions().0, named).await;
            let asked = ASKED.take();
            if asked != expected_accesses(row.key) {
                wrong.push(format!("{}: {asked:?}", row.key.row().name));
            }
        }
        assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    });
}

fn only_open(_: &Principal, _: AclOperation, resource: Resource<'_>) -> bool {
    matches!(resource, Resource::Topic(name) | Resource::Group(name) if name.starts_with("open"))
}

#[test]
fn lists_have_only_resources_that_the_client_may_describe() {
    with_node(|broker| async move {
        prepare(&broker, TOPIC, GROUP).await;
        prepare(&broker, "open-topic", GROUP).await;
        prepare(&broker, TOPIC, "open-group").await;
        prepare(&broker, "open-topic", "open-group").await;
        let client = Client::new(&broker, Scope::Broker, Authorizer::Rules(only_open));

        let all = message!(MetadataRequest {
            topics: None,
            include_topic_authorized_operations: true,
            include_cluster_authorized_operations: true,
        });
        let metadata = client.ask(8, &all).await;
        let topics: Vec<_> = metadata
            .topics
            .iter()
            .map(|it| (it.name.as_deref(), it.topic_authorized_operations))
            .collect();
        assert_eq!(topics, [(Some("open-topic"), 0b1101_1111_1000)]);
        assert_eq!(metadata.cluster_authorized_operations, 0);

        let pages = message!(DescribeTopicPartitionsRequest { response_partition_limit: 100 });
        let topics = client.ask(0, &pages).await.topics;
        assert_eq!(
            topics.iter().map(|it| it.name.as_deref()).collect::<Vec<_>>(),
            [Some("open-topic")]
        );

        let groups = client.ask(3, &ListGroupsRequest::default()).await.groups;
        assert_eq!(groups.iter().map(|it| &*it.group_id).collect::<Vec<_>>(), ["open-group"]);

        let offsets = client.ask(8, &all_offsets("open-group")).await.groups;
        assert_eq!(
            offsets[0].topics.iter().map(|it| &*it.name).collect::<Vec<_>>(),
            ["open-topic"]
        );
    });
}

/// Makes a topic with a record, and a group with an offset in it. Gives the topic's id.
async fn prepare(broker: &Arc<Broker>, topic: &'static str, group: &'static str) -> Uuid {
    let admin = Client::new(broker, Scope::Broker, Authorizer::AllowAll);
    let created = admin.ask(7, &creation(topic)).await;
    let topic_id = created.topics[0].topic_id;
    let named = TestResources { topic, topic_id, group };
    let produced = admin.ask(9, &requests::production(topic, RECORD)).await;
    assert_eq!(produced.responses[0].partition_responses[0].error_code, 0, "{produced:?}");
    assert!(ask(&admin, ApiKey::FindCoordinator, 4, named).await.errors.is_clean());
    assert!(ask(&admin, ApiKey::OffsetCommit, 9, named).await.errors.is_clean());
    topic_id
}

pub(crate) fn creation(name: &str) -> CreateTopicsRequest {
    let topic = message!(CreatableTopic {
        name: name.to_owned(),
        num_partitions: 1,
        replication_factor: 1
    });
    message!(CreateTopicsRequest { topics: vec![topic], timeout_ms: 1_000 })
}

/// Returns a text snapshot of everything that a request could change: the topic metadata, the logs'
/// offsets and the test group's committed offsets.
async fn state(broker: &Arc<Broker>) -> String {
    let admin = Client::new(broker, Scope::Broker, Authorizer::AllowAll);
    let ends = broker.partitions.all().into_iter().map(|it| (it.name.to_string(), it.extent()));
    let ends: Vec<_> = ends.collect();
    let committed = admin.ask(8, &all_offsets(GROUP)).await;
    format!("{:?} {ends:?} {committed:?}", broker.image().topics.iter().collect::<Vec<_>>())
}

fn all_offsets(group: &str) -> OffsetFetchRequest {
    let group = message!(OffsetFetchRequestGroup { group_id: group.to_owned(), topics: None });
    message!(OffsetFetchRequest { groups: vec![group] })
}
