//! ACL enforcement, from CreateAcls to the denial and its report.

use std::sync::Arc;

use headwater_base::ErrorCode;
use headwater_base::acl::{AclOperation, AclPermissionType, AclResourceType, PatternType};
use headwater_protocol::messages::create_acls_request::{AclCreation, CreateAclsRequest};
use headwater_protocol::messages::delete_acls_request::{DeleteAclsFilter, DeleteAclsRequest};
use headwater_protocol::messages::describe_acls_request::DescribeAclsRequest;

use super::node::{Client, config, config_with, with_node_of};
use super::requests::{message, production};
use super::{Scope, creation};
use crate::broker::Broker;

fn client(broker: &Arc<Broker>, name: &str) -> Client {
    Client::called(name, broker, Scope::Broker, broker.authorizer.clone())
}

fn writer(principal: &str) -> CreateAclsRequest {
    let creation = AclCreation {
        resource_type: AclResourceType::Topic.code(),
        resource_name: "ord".to_owned(),
        resource_pattern_type: PatternType::Prefixed.code(),
        principal: principal.to_owned(),
        host: "127.0.0.1".to_owned(),
        operation: AclOperation::Write.code(),
        permission_type: AclPermissionType::Allow.code(),
    };
    CreateAclsRequest { creations: vec![creation] }
}

/// Produces one record and returns the error code.
async fn written(client: &Client) -> ErrorCode {
    let answer = client.ask(9, &production("orders", "coffee")).await;
    ErrorCode::from_code(answer.responses[0].partition_responses[0].error_code)
}

#[test]
fn an_acl_applies_from_the_create_response_until_it_is_deleted() {
    let config = config_with(&[
        ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
        ("super.users", "User:admin"),
    ]);
    with_node_of(config, |broker| async move {
        let admin = client(&broker, "admin");
        let alice = client(&broker, "alice");
        let bob = client(&broker, "bob");
        assert_eq!(admin.ask(7, &creation("orders")).await.topics[0].error_code, 0);

        assert_eq!(written(&alice).await, ErrorCode::TopicAuthorizationFailed);
        let refused = alice.ask(3, &writer("User:alice")).await.results[0].error_code;
        assert_eq!(refused, ErrorCode::ClusterAuthorizationFailed.code());

        assert_eq!(admin.ask(3, &writer("User:alice")).await.results[0].error_code, 0);
        assert_eq!(written(&alice).await, ErrorCode::None);
        assert_eq!(written(&bob).await, ErrorCode::TopicAuthorizationFailed);
        assert_eq!(written(&bob).await, ErrorCode::TopicAuthorizationFailed);

        let report = broker.authorizer.report();
        let expected = "User:bob from 127.0.0.1 may not WRITE TOPIC orders: no ACL allows it\n  2 \
                        times, the last time 0 s ago\n  To allow it: kafka-acls --add \
                        --allow-principal User:bob --operation Write --topic orders\n";
        assert!(report.contains(expected), "{report}");

        let everything = message!(DeleteAclsFilter {
            resource_type_filter: 1,
            resource_name_filter: None,
            pattern_type_filter: 1,
            principal_filter: None,
            host_filter: None,
            operation: 1,
            permission_type: 1
        });
        let removed = admin.ask(3, &DeleteAclsRequest { filters: vec![everything] }).await;
        assert_eq!(removed.filter_results[0].matching_acls.len(), 1);
        assert_eq!(written(&alice).await, ErrorCode::TopicAuthorizationFailed);
    });
}

#[test]
fn without_an_authorizer_acls_cannot_be_seen_or_changed() {
    with_node_of(config(), |broker| async move {
        let anybody = client(&broker, "anybody");
        let disabled = ErrorCode::SecurityDisabled.code();
        assert_eq!(anybody.ask(3, &writer("User:alice")).await.results[0].error_code, disabled);
        let everything = message!(DescribeAclsRequest {
            resource_type_filter: 1,
            pattern_type_filter: 1,
            operation: 1,
            permission_type: 1
        });
        assert_eq!(anybody.ask(3, &everything).await.error_code, disabled);
        assert!(broker.authorizer.report().contains("no authorizer is configured"));
    });
}
