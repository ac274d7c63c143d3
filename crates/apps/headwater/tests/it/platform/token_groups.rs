//! Tests on a three-node cluster that the `groups` claim of an OAUTHBEARER token gives the client
//! `Group:` principals for ACLs.

use std::fs;

use headwater_client::messages::consumer_group_heartbeat_request::ConsumerGroupHeartbeatRequest;
use headwater_client::messages::create_delegation_token_request::CreateDelegationTokenRequest;
use headwater_client::messages::create_topics_request::{CreatableTopic, CreateTopicsRequest};
use headwater_client::{Admin, ErrorCode, Target};
use headwater_protocol::Request;
use headwater_testkit::wait_until;

use super::Platform;
use crate::living::Home;

const PACKAGE: &str = "org.apache.kafka.common.security.oauthbearer";

/// The options of `start` with which a node accepts unsigned tokens.
pub(super) fn token_options() -> String {
    let overrides = [
        // The OIDC settings enable OAUTHBEARER. No request goes to these URLs.
        "headwater.services.oidc.issuer.url=https://provider.invalid",
        "headwater.services.oidc.console.url=https://console.invalid",
        "headwater.services.oidc.client.id=headwater",
        &format!(
            "listener.name.sasl_ssl.oauthbearer.sasl.server.callback.handler.class={PACKAGE}.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler"
        ),
        "super.users=Group:root",
        "offsets.topic.num.partitions=1",
        "delegation.token.secret.key=secret",
    ];
    format!("--override {}", overrides.join(" --override "))
}

/// Sends a request as the user `ann`, with an OAUTHBEARER token whose `groups` claim is `groups`.
fn call<R: Request>(
    platform: &Platform,
    groups: &str,
    target: &Target,
    request: &R,
) -> R::Response {
    let mut properties = headwater_base::properties::read(
        &fs::read(platform.data.join("client.properties")).unwrap(),
    )
    .unwrap();
    let claims = format!(
        r#"unsecuredLoginStringClaim_sub="ann" unsecuredLoginListClaim_groups=",{groups}""#
    );
    properties.extend(headwater_client::config::properties([
        ("bootstrap.servers", platform.broker.as_str()),
        ("sasl.mechanism", "OAUTHBEARER"),
        ("sasl.jaas.config", &format!("{PACKAGE}.OAuthBearerLoginModule required {claims};")),
    ]));
    headwater_client::run(async |runtime| {
        Admin::from_properties(&runtime, &properties)?.call(target, request).await
    })
    .unwrap()
}

#[test]
fn groups_apply_to_forwarded_requests_and_to_regular_expressions() {
    let platform = Platform::start(&format!("--cluster 3 {}", token_options()));
    platform.ok("kafka-acls --add --deny-principal Group:interns --operation All --topic hr \
                 --resource-pattern-type prefixed");
    platform.ok("kafka-acls --add --allow-principal Group:ops --operation All --topic * --group *");
    let create = |groups, broker, names: &[&str], validate_only| {
        let topic = |name| CreatableTopic {
            name: format!("{name}{broker}"),
            num_partitions: 1,
            replication_factor: 1,
            ..Default::default()
        };
        let request = CreateTopicsRequest {
            topics: names.iter().map(topic).collect(),
            validate_only,
            ..Default::default()
        };
        let results = call(&platform, groups, &Target::Node(broker), &request).topics;
        Vec::from_iter(results.into_iter().filter(|it| it.error_code == 0).map(|it| it.name))
    };
    // Try all three brokers, because two of them forward CreateTopics to the active controller.
    for broker in 1..=3 {
        wait_until("the broker has the ACLs", || !create("ops", broker, &["a"], true).is_empty());
        assert_eq!(create("ops,interns", broker, &["a", "hr"], false), [format!("a{broker}")]);
        assert!(create("other", broker, &["b"], false).is_empty());
        assert_eq!(create("root,interns", broker, &["hr"], false), [format!("hr{broker}")]);
    }
    for broker in 1..=3 {
        platform.audit_log_with(&[
            &format!("User:ann|success|CreateTopics|TOPIC a{broker}"),
            &format!("User:ann|denied|CreateTopics|TOPIC hr{broker}"),
        ]);
    }
    let response = call(&platform, "ops", &Target::Any, &CreateDelegationTokenRequest::default());
    assert_eq!(response.error_code, ErrorCode::DelegationTokenRequestNotAllowed.code());

    let join = ConsumerGroupHeartbeatRequest {
        group_id: "readers".to_owned(),
        member_id: "one".to_owned(),
        rebalance_timeout_ms: 60_000,
        subscribed_topic_regex: Some("a1|hr.".to_owned()),
        topic_partitions: Some(Vec::new()),
        ..Default::default()
    };
    wait_until("the member is assigned one topic", || {
        let response = call(&platform, "ops,interns", &Target::Group("readers".to_owned()), &join);
        response.assignment.is_some_and(|assignment| assignment.topic_partitions.len() == 1)
    });
}

#[test]
fn a_cluster_whose_nodes_would_deny_each_other_is_refused() {
    let home = Home::new();
    let authorizer =
        "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    for setting in ["allow.everyone.if.no.acl.found=true", "super.users=User:ann"] {
        let line = format!(
            "start --cluster 3 --data data --listen 0 --override {authorizer} --override {setting}"
        );
        let output = home.headwater(&line).current_dir(home.path("")).output().unwrap();
        assert!(
            String::from_utf8_lossy(&output.stderr).contains("must be in super.users"),
            "{output:?}"
        );
        assert!(!output.status.success() && !home.path("data/node-1").exists());
    }
}
