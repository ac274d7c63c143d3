use std::time::{Duration, SystemTime, UNIX_EPOCH};

use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD, Engine as _};
use headwater_client::Admin;
use headwater_client::admin::{
    AccessControlEntry, AclBinding, AclOperation, AclPermissionType, AclResourceType, PatternType,
    ResourcePattern, ScramAlteration,
};
use headwater_client::config::{Properties, SaslMechanism, properties};
use headwater_host::Options;
use headwater_test_broker::TestBroker;
use serde_json::Value::Null;
use serde_json::json;

use crate::Proxy;

const PLAIN: &str = r#"org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="a""#;

const OAUTH: &str = "org.apache.kafka.common.security.oauthbearer";

/// Starts a proxy whose broker has the super user `admin` and the user `guest`, and accepts
/// unsigned tokens.
fn start_secured() -> Proxy {
    start_with_profile("kafka")
}

fn start_with_profile(profile: &str) -> Proxy {
    let broker = TestBroker::builder()
        .set("headwater.security.profile", profile)
        .set("listeners", "SASL_PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0")
        .set("listener.security.protocol.map", "SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT")
        .set("inter.broker.listener.name", "SASL_PLAINTEXT")
        .set("sasl.mechanism.inter.broker.protocol", "PLAIN")
        .set("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,OAUTHBEARER")
        .set("connections.max.reauth.ms", "60000")
        .set(
            "listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config",
            &format!("{OAUTH}.OAuthBearerLoginModule required;"),
        )
        .set(
            "listener.name.sasl_plaintext.oauthbearer.sasl.server.callback.handler.class",
            &format!("{OAUTH}.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler"),
        )
        .set(
            "listener.name.sasl_plaintext.plain.sasl.jaas.config",
            &format!(r#"{PLAIN} user_admin="a" user_guest="g";"#),
        )
        .set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
        .set("super.users", "User:admin;User:ANONYMOUS")
        .set("headwater.oauth.groups.claim.name", "groups")
        .start()
        .unwrap();
    let mut options = Options::new(broker.bootstrap_servers())
        .set("headwater.services.bearer.groups.claim.name", "groups")
        .set("headwater.rest.max.consumer.instances", "4")
        .set("headwater.rest.consumer.heartbeat.interval.ms", "200");
    options.client.extend(admin_properties(&broker));
    Proxy::open(broker, options)
}

fn admin_properties(broker: &TestBroker) -> Properties {
    properties([
        ("bootstrap.servers", broker.bootstrap_servers()),
        ("security.protocol", "SASL_PLAINTEXT"),
        ("sasl.mechanism", "PLAIN"),
        ("sasl.jaas.config", &format!("{PLAIN};")),
    ])
}

fn allow(
    proxy: &Proxy,
    principal: &str,
    operation: AclOperation,
    resource_type: AclResourceType,
    name: &str,
) {
    let acl = AclBinding {
        pattern: ResourcePattern {
            resource_type,
            name: name.to_owned(),
            pattern_type: PatternType::Literal,
        },
        entry: AccessControlEntry {
            principal: principal.to_owned(),
            host: "*".to_owned(),
            operation,
            permission_type: AclPermissionType::Allow,
        },
    };
    let properties = admin_properties(&proxy._broker);
    let created = headwater_client::run(async |runtime| {
        Admin::from_properties(&runtime, &properties)?.create_acls(vec![acl]).await
    });
    created.unwrap().remove(0).1.unwrap();
}

fn credentials(user_info: &str) -> Vec<String> {
    vec![format!("Authorization: Basic {}", BASE64_STANDARD.encode(user_info))]
}

fn token(expiry: SystemTime) -> Vec<String> {
    token_of("admin", &[], expiry)
}

fn token_of(user: &str, groups: &[&str], expiry: SystemTime) -> Vec<String> {
    let seconds = expiry.duration_since(UNIX_EPOCH).unwrap().as_secs_f64();
    let [header, claims] =
        [json!({"alg": "none"}), json!({"sub": user, "groups": groups, "exp": seconds})]
            .map(|part| BASE64_URL_SAFE_NO_PAD.encode(part.to_string()));
    vec![format!("Authorization: Bearer {header}.{claims}.")]
}

#[test]
fn a_read_by_key_needs_read_and_a_conditional_append_needs_write() {
    let mut proxy = start_secured();
    proxy.headers = credentials("admin:a");
    proxy.create_accounts();
    let event = || json!({"records": [{"key": "ada", "value": 1}]});
    proxy.send("POST /topics/accounts", "json", event(), 200);

    let allow_guest = |proxy: &Proxy, operation| {
        allow(proxy, "User:guest", operation, AclResourceType::Topic, "accounts");
    };
    allow_guest(&proxy, AclOperation::Describe);
    proxy.headers = [credentials("guest:g"), vec!["If-Match: 1".to_owned()]].concat();
    proxy.fails("GET /topics/accounts/keys/ada", "json", Null, 40301);

    allow_guest(&proxy, AclOperation::Read);
    assert_eq!(proxy.get("/topics/accounts/keys/ada")["version"], 1);
    proxy.fails("POST /topics/accounts", "json", event(), 40301);

    allow_guest(&proxy, AclOperation::Write);
    proxy.send("POST /topics/accounts", "json", event(), 200);
}

#[test]
fn a_caller_has_only_its_own_rights_and_instances() {
    let mut proxy = start_secured();
    let avro = || json!({"value_schema": r#""int""#, "records": [{"value": 1}]});
    proxy.fails("GET /topics", "", Null, 401);

    proxy.headers = credentials("admin:a");
    proxy.send("POST /topics/t", "avro", avro(), 200);
    let of_admin = proxy.subscribe("g", "avro");
    assert_eq!(proxy.fetch(&of_admin, "", "value"), json!([1]));

    proxy.headers = credentials("guest:g");
    assert_eq!(proxy.get("/topics"), json!([]));
    proxy.fails("POST /topics/t", "avro", avro(), 40301);
    proxy.send("POST /topics/t", "json", json!({"records": [{"value": 1}]}), 403);
    proxy.fails(&format!("GET {of_admin}/records"), "", Null, 40403);
    proxy.fails(&format!("GET {}/records", proxy.subscribe("g", "binary")), "", Null, 40301);
}

#[test]
fn one_user_cannot_take_all_instances() {
    let mut proxy = start_secured();
    proxy.headers = credentials("guest:g");
    for _ in 0..3 {
        proxy.send("POST /consumers/g", "", Null, 200);
    }
    assert!(proxy.fails("POST /consumers/g", "", Null, 429).contains("instances.per.user"));

    proxy.headers = credentials("admin:a");
    proxy.send("POST /consumers/g", "", Null, 200);
}

#[test]
fn an_instance_outlives_the_token_that_created_it() {
    let mut proxy = start_secured();
    proxy.headers = credentials("admin:a");
    proxy.produce([0]);

    // Only the creation needs the short token, so it is repeated if the machine is too slow.
    let expiry = headwater_testkit::wait_for("an instance", || {
        let expiry = SystemTime::now() + Duration::from_secs(3);
        proxy.headers = token(expiry);
        let body = r#"{"name": "i", "format": "json", "auto.offset.reset": "earliest"}"#;
        (proxy.raw("POST /consumers/g", "", body).status == 200).then_some(expiry)
    });
    let instance = "/consumers/g/instances/i";
    let (short, fresh) = (token(expiry), token(expiry + Duration::from_secs(3_600)));
    proxy.headers.clone_from(&fresh);
    proxy.send(&format!("POST {instance}/subscription"), "", json!({"topics": ["t"]}), 204);

    // The instance is idle while its newest token expires, so the broker refuses its connections.
    proxy.headers = short;
    let first = proxy.raw(&format!("GET {instance}/records"), "", "").body;
    let remaining = expiry.duration_since(SystemTime::now()).unwrap_or_default();
    std::thread::sleep(remaining + Duration::from_secs(1));

    proxy.headers = fresh;
    if !first.contains(r#""value":0"#) {
        assert_eq!(proxy.next_values(instance), json!([0]));
    }
    for value in [1, 2] {
        proxy.produce([value]);
        assert_eq!(proxy.next_values(instance), json!([value]));
    }
    proxy.send(&format!("POST {instance}/offsets"), "", Null, 200);
}

#[test]
fn an_idle_instance_does_not_keep_trying_an_outdated_password() {
    fn log_in_with_new(proxy: &mut Proxy, password: &str) {
        let properties = admin_properties(&proxy._broker);
        let change = vec![ScramAlteration::upsert("sam", SaslMechanism::ScramSha256, password)];
        let changed = headwater_client::run(async |runtime| {
            Admin::from_properties(&runtime, &properties)?
                .alter_user_scram_credentials(change)
                .await
        });
        changed.unwrap().remove(0).1.unwrap();

        proxy.headers = credentials(&format!("sam:{password}"));
        headwater_testkit::wait_until("a login", || proxy.raw("GET /topics", "", "").status == 200);
    }

    let mut proxy = start_secured();
    allow(&proxy, "User:sam", AclOperation::Read, AclResourceType::Group, "g");
    log_in_with_new(&mut proxy, "first");
    proxy.send("POST /consumers/g", "", json!({"name": "i"}), 200);

    log_in_with_new(&mut proxy, "second");
    let partitions = json!({"partitions": [{"topic": "t", "partition": 0}]});
    proxy.send("POST /consumers/g/instances/i/assignments", "", partitions, 204);

    headwater_testkit::wait_until("the instance's name to be free", || {
        proxy.raw("POST /consumers/g", "", r#"{"name": "i"}"#).status == 200
    });
}

#[test]
fn each_poll_fails_until_the_group_is_allowed() {
    let mut proxy = start_secured();
    proxy.headers = credentials("admin:a");
    proxy.produce([0]);
    allow(&proxy, "User:guest", AclOperation::Read, AclResourceType::Topic, "t");

    proxy.headers = credentials("guest:g");
    let instance = proxy.subscribe("g", "json");
    let poll = format!("GET {instance}/records");
    for _ in 0..3 {
        assert!(proxy.fails(&poll, "", Null, 40301).to_lowercase().contains("group"));
    }

    allow(&proxy, "User:guest", AclOperation::Read, AclResourceType::Group, "g");
    headwater_testkit::wait_until("the record", || {
        proxy.raw(&poll, "", "").body.contains(r#""value":0"#)
    });
}

#[test]
fn earlier_denials_of_a_topic_do_not_fail_later_polls() {
    let mut proxy = start_secured();
    proxy.headers = credentials("admin:a");
    proxy.produce([0]);
    allow(&proxy, "User:guest", AclOperation::Describe, AclResourceType::Topic, "t");
    allow(&proxy, "User:guest", AclOperation::Read, AclResourceType::Group, "g");

    proxy.headers = credentials("guest:g");
    let poll = format!("GET {}/records", proxy.subscribe("g", "json"));
    proxy.fails(&poll, "", Null, 40301);
    // The consumer retries its fetch in the meantime.
    std::thread::sleep(Duration::from_secs(2));

    allow(&proxy, "User:guest", AclOperation::Read, AclResourceType::Topic, "t");
    let mut failures = 0;
    headwater_testkit::wait_until("the record", || {
        let response = proxy.raw(&poll, "", "");
        failures += u32::from(response.status != 200);
        response.body.contains(r#""value":0"#)
    });
    assert!(failures < 8, "{failures}");
}

#[test]
fn an_instance_does_not_keep_the_rights_of_an_earlier_token() {
    let mut proxy = start_secured();
    proxy.headers = credentials("admin:a");
    proxy.produce([0]);
    allow(&proxy, "Group:ops", AclOperation::Read, AclResourceType::Topic, "t");
    allow(&proxy, "User:*", AclOperation::Read, AclResourceType::Group, "g");

    let expiry = SystemTime::now() + Duration::from_secs(3_600);
    proxy.headers = token_of("tina", &["ops"], expiry);
    let instance = proxy.subscribe("g", "json");
    assert_eq!(proxy.next_values(&instance), json!([0]));

    proxy.headers = credentials("admin:a");
    proxy.produce([1]);
    proxy.headers = token_of("tina", &["sales"], expiry);
    proxy.fails(&format!("GET {instance}/records"), "", Null, 40301);
    proxy.fails(&format!("POST {instance}/offsets"), "", Null, 40301);

    // The refused request has taken no record.
    proxy.headers = token_of("tina", &["ops", "sales"], expiry);
    assert_eq!(proxy.next_values(&instance), json!([1]));
}

#[test]
fn a_refused_producer_works_once_write_is_granted() {
    let mut proxy = start_secured();
    proxy.headers = credentials("admin:a");
    proxy.produce([0]);
    allow(&proxy, "User:guest", AclOperation::Describe, AclResourceType::Topic, "t");

    proxy.headers = credentials("guest:g");
    let refusal = proxy.send("POST /topics/t", "json", json!({"records": [{"value": 1}]}), 403);
    assert!(refusal.to_string().contains("Cluster authorization failed"), "{refusal}");

    allow(&proxy, "User:guest", AclOperation::Write, AclResourceType::Topic, "t");
    proxy.produce([1]);
}

#[test]
fn the_secured_profile_refuses_a_token_for_a_super_user_who_has_a_password() {
    let mut proxy = start_with_profile("secured");
    for (user, status) in [("admin", 401), ("guest", 200)] {
        proxy.headers = token_of(user, &[], SystemTime::now() + Duration::from_secs(3_600));
        proxy.send("GET /topics", "", Null, status);
    }
}
