//! Tests authorization during topic creation, when the topic already exists in the controller and
//! in storage, but not yet in the broker's metadata image.

use std::sync::Arc;

use headwater_base::{AclOperation, ErrorCode, Principal, Resource, Uuid};
use headwater_protocol::ApiKey;
use headwater_protocol::messages::delete_topics_request::{DeleteTopicState, DeleteTopicsRequest};

use super::node::{Client, with_node};
use super::requests::{TestResources, ask, message};
use super::{GROUP, Scope, TOPIC, creation};
use crate::authorizer::Authorizer;
use crate::broker::Broker;

fn describe_only(_: &Principal, operation: AclOperation, resource: Resource<'_>) -> bool {
    operation == AclOperation::Describe || matches!(resource, Resource::Group(_))
}

fn entry(name: Option<&str>, topic_id: Uuid) -> DeleteTopicState {
    DeleteTopicState { name: name.map(str::to_owned), topic_id }
}

/// Creates the test topic and returns its id, but leaves the broker with a metadata image that does
/// not include the topic yet.
async fn create_unpublished(broker: &Arc<Broker>) -> Uuid {
    let before = broker.image();
    let admin = Client::new(broker, Scope::Broker, Authorizer::AllowAll);
    let topic_id = admin.ask(7, &creation(TOPIC)).await.topics[0].topic_id;
    broker.quorum.set_image(before);
    topic_id
}

#[test]
fn describe_permission_does_not_delete_a_topic_that_is_being_created() {
    with_node(|broker| async move {
        let topic_id = create_unpublished(&broker).await;
        let client = Client::new(&broker, Scope::Broker, Authorizer::Rules(describe_only));
        let topics = vec![entry(Some(TOPIC), Uuid::ZERO)];
        let by_name =
            client.ask(6, &message!(DeleteTopicsRequest { topics, timeout_ms: 1_000 })).await;
        assert_eq!(by_name.responses[0].error_code, ErrorCode::UnknownTopicOrPartition.code());
        let topics = vec![entry(None, topic_id)];
        let by_id =
            client.ask(6, &message!(DeleteTopicsRequest { topics, timeout_ms: 1_000 })).await;
        assert_eq!(by_id.responses[0].error_code, ErrorCode::UnknownTopicId.code());
        assert!(broker.partition(TOPIC, 0).is_ok());
    });
}

#[test]
fn describe_permission_does_not_read_or_write_a_topic_that_is_being_created() {
    with_node(|broker| async move {
        let named = TestResources {
            topic: TOPIC,
            topic_id: create_unpublished(&broker).await,
            group: GROUP,
        };
        let client = Client::new(&broker, Scope::Broker, Authorizer::Rules(describe_only));
        for (key, version) in
            [(ApiKey::Produce, 13), (ApiKey::Fetch, 13), (ApiKey::OffsetCommit, 10)]
        {
            let errors = ask(&client, key, version, named).await.errors;
            assert!(errors.has(ErrorCode::UnknownTopicId), "{key:?}: {errors}");
        }
    });
}

#[test]
fn malformed_entries_of_an_unauthorized_client_get_the_errors_of_the_controller() {
    with_node(|broker| async move {
        let admin = Client::new(&broker, Scope::Broker, Authorizer::AllowAll);
        let id = admin.ask(7, &creation(TOPIC)).await.topics[0].topic_id;
        let by_name = entry(Some(TOPIC), Uuid::ZERO);
        let by_id = entry(None, id);
        let topics = vec![by_name.clone(), by_name, by_id.clone(), by_id, entry(Some(TOPIC), id)];
        let request = message!(DeleteTopicsRequest { topics, timeout_ms: 1_000 });
        let mut results = Vec::new();
        for authorizer in [Authorizer::Rules(describe_only), Authorizer::AllowAll] {
            let mut responses =
                Client::new(&broker, Scope::Broker, authorizer).ask(6, &request).await.responses;
            responses.sort_by(|one, other| one.error_message.cmp(&other.error_message));
            results.push(responses);
        }
        assert_eq!(results[0].len(), 3);
        assert_eq!(results[0], results[1]);
    });
}
