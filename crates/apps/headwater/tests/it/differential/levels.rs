//! The feature levels of Kafka 4.4: upgrades and downgrades, CIDR ACLs, and UnregisterController.

use headwater_protocol::{Request, messages as m};
use headwater_testkit::wait_until;
use m::controller_registration_request::ControllerRegistrationRequest;
use m::create_acls_request::{AclCreation, CreateAclsRequest};
use m::describe_quorum_response::DescribeQuorumResponse;
use m::metadata_request::{MetadataRequest, MetadataRequestTopic};
use m::metadata_response::MetadataResponse;
use m::unregister_controller_request::UnregisterControllerRequest;
use m::update_features_request::{FeatureUpdateKey, UpdateFeaturesRequest};

use super::controllers::quorum;
use super::reference_node::ReferenceNode;
use super::target::{Target, body};
use crate::node::{Node, TestDir};

const OVERRIDES: &[&str] = &[
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "allow.everyone.if.no.acl.found=true",
];

const UPGRADE: i8 = 1;
const DOWNGRADE: i8 = 2;
const TOPIC_AUTHORIZATION_FAILED: i16 = 29;

/// Valid and invalid CIDR host patterns for ACL tests. The last one is valid, but excludes the test
/// client's address, 127.0.0.1.
const HOSTS: &[&str] = &[
    "127.0.0.0/8",
    "127.0.0.1/32",
    "127.0.0.0/31",
    "127.000.0.9/24",
    "0.0.0.0/0",
    "127.0.0.2/31",
    "::/0",
    "[2001:DB8::]/32",
    "",
    "/",
    "a/8",
    "127.0.0.1/33",
    "127.0.0.256/8",
    "127.0.0/8",
    "127.0.0.1/008",
    "127.0.0.1/+8",
    "127.0.0.1/8/8",
    "::1/129",
    "::1/-1",
    "::1/x",
    ":::/8",
    "::ffff:127.0.0.1/128",
    "10.0.0.0/8",
];

#[test]
#[ignore = "needs Apache Kafka"]
fn same_levels_as_the_reference() {
    let reference = ReferenceNode::start(OVERRIDES);
    let folder = TestDir::new();
    let node = Node::start_with(&folder, OVERRIDES);
    let [expected, found] = [reference.address, node.address].map(|address| {
        let mut target = Target::new(address);
        raise_levels(&mut target);
        cidr_acls(&mut target);
        unregister_controller(&mut target);
        target.entries
    });
    let different: Vec<_> =
        expected.iter().zip(&found).filter(|(theirs, ours)| theirs != ours).collect();
    assert!(different.is_empty(), "{different:#?}");
}

fn send<R: Request>(target: &mut Target, name: &str, request: &R) {
    let name = format!("step {}: {name}", target.entries.len());
    target.ask_raw(&name, R::API, R::MAX_VERSION, &body(request, R::MAX_VERSION));
}

fn update(target: &mut Target, feature: &str, max_version_level: i16, upgrade_type: i8) {
    let update = FeatureUpdateKey {
        feature: feature.to_owned(),
        max_version_level,
        upgrade_type,
        ..Default::default()
    };
    let request = UpdateFeaturesRequest { feature_updates: vec![update], ..Default::default() };
    send(target, &format!("{feature} {max_version_level}"), &request);
}

/// Creates an ACL that allows all operations on `topic` from `host`. Since the topic then has an
/// ACL, other hosts are denied.
fn allow(target: &mut Target, topic: &str, host: &str) {
    let acl = AclCreation {
        resource_type: 2,
        resource_name: topic.to_owned(),
        resource_pattern_type: 3,
        principal: "User:*".to_owned(),
        host: host.to_owned(),
        operation: 2,
        permission_type: 3,
    };
    send(target, &format!("an ACL for {host}"), &CreateAclsRequest { creations: vec![acl] });
}

fn raise_levels(target: &mut Target) {
    for (level, upgrade_type) in [(2, UPGRADE), (3, UPGRADE), (1, DOWNGRADE)] {
        update(target, "share.version", level, upgrade_type);
    }
    for level in 31..=33 {
        update(target, "metadata.version", level, UPGRADE);
        allow(target, "any", "10.0.0.0/8");
        for controller_id in [1, 7] {
            send(
                target,
                &format!("unregister {controller_id}"),
                &UnregisterControllerRequest { controller_id },
            );
        }
        update(target, "metadata.version", level - 1, DOWNGRADE);
    }
}

fn cidr_acls(target: &mut Target) {
    let mut topics = Vec::new();
    for (index, host) in HOSTS.iter().enumerate() {
        let name = format!("topic-{index:02}");
        allow(target, &name, host);
        topics.push(MetadataRequestTopic { name: Some(name), ..Default::default() });
    }
    let request = MetadataRequest {
        topics: Some(topics),
        allow_auto_topic_creation: false,
        ..Default::default()
    };
    let mut errors = Vec::new();
    wait_until("the last ACL applies", || {
        let response: MetadataResponse = target.call(MetadataRequest::API, 12, &request);
        errors = response.topics.into_iter().map(|it| (it.name, it.error_code)).collect();
        errors.sort();
        errors.last().is_some_and(|(_, error)| *error == TOPIC_AUTHORIZATION_FAILED)
    });
    for (host, (_, error)) in HOSTS.iter().zip(errors) {
        target.entries.push((format!("access with an ACL for {host}"), vec![error.to_string()]));
    }
}

/// A controller that supports no feature blocks an upgrade until it is unregistered.
fn unregister_controller(target: &mut Target) {
    let described: DescribeQuorumResponse =
        target.call(headwater_protocol::ApiKey::DescribeQuorum, 2, &quorum());
    let listener = &described.nodes[0].listeners[0];
    target.redirect(format!("{}:{}", listener.host, listener.port).parse().expect("an address"));
    let registration = ControllerRegistrationRequest { controller_id: 7, ..Default::default() };
    let _: <ControllerRegistrationRequest as Request>::Response =
        target.call(ControllerRegistrationRequest::API, 0, &registration);
    for _ in 0..2 {
        update(target, "share.version", 2, UPGRADE);
        send(target, "unregister 7", &UnregisterControllerRequest { controller_id: 7 });
    }
}
