//! Tests that Kafka ACLs control who may read and change schemas, including writes that are
//! forwarded to the registry's leader.

use headwater_client::config::properties;
use headwater_client::messages::create_acls_request::{AclCreation, CreateAclsRequest};
use headwater_client::{Admin, Error, Target};
use headwater_host::{AclOperation, Options};
use headwater_test_broker::TestBroker;
use serde_json::{Value, json};

use crate::support::{Instance, options, record};

const PLAIN: &str = r#"org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="a""#;
/// Base64-encoded Basic credentials of the test users: `admin:a`, `writer:w` and `reader:r`.
const ADMIN: &str = "YWRtaW46YQ==";
const WRITER: &str = "d3JpdGVyOnc=";
const READER: &str = "cmVhZGVyOnI=";

/// Starts a test broker with SASL and ACLs. The user `writer` may write the topics with the prefix
/// `orders`, and the user `reader` may read them.
fn start_secured_broker() -> (TestBroker, Options) {
    let broker = TestBroker::builder()
        .set("listeners", "SASL_PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0")
        .set("listener.security.protocol.map", "SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT")
        .set("inter.broker.listener.name", "SASL_PLAINTEXT")
        .set("sasl.mechanism.inter.broker.protocol", "PLAIN")
        .set("sasl.enabled.mechanisms", "PLAIN")
        .set(
            "listener.name.sasl_plaintext.plain.sasl.jaas.config",
            &format!(r#"{PLAIN} user_admin="a" user_writer="w" user_reader="r";"#),
        )
        .set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
        .set("super.users", "User:admin;User:ANONYMOUS")
        .start()
        .unwrap();

    let mut options = options(broker.bootstrap_servers());
    let jaas = format!("{PLAIN};");
    options.client.extend(properties([
        ("security.protocol", "SASL_PLAINTEXT"),
        ("sasl.mechanism", "PLAIN"),
        ("sasl.jaas.config", &jaas),
    ]));

    let creations = [("User:writer", AclOperation::Write), ("User:reader", AclOperation::Read)]
        .map(|(principal, operation)| AclCreation {
            resource_type: 2,
            resource_name: "orders".to_owned(),
            resource_pattern_type: 4,
            principal: principal.to_owned(),
            host: "*".to_owned(),
            operation: operation.code(),
            permission_type: 3,
        });
    headwater_client::run(async |runtime| {
        let admin = Admin::from_properties(&runtime, &options.client)?;
        admin
            .call(&Target::Any, &CreateAclsRequest { creations: creations.to_vec() })
            .await
            .map(drop)?;
        Ok::<_, Error>(())
    })
    .unwrap();

    (broker, options)
}

#[test]
fn the_acls_of_a_subjects_topic_decide() {
    let (_broker, options) = start_secured_broker();
    let leader = Instance::open(&options);
    let follower = Instance::open(&options.set("headwater.registry.leader.eligibility", "false"));
    let send = |instance: &Instance, user: &str, line: &str, body: &Value| {
        instance.send(&[format!("Authorization: Basic {user}")], line, body)
    };
    assert_eq!(
        send(&leader, ADMIN, "POST /subjects/salaries-value/versions", &record("salary")).ok()["id"],
        1
    );
    send(&leader, ADMIN, "POST /subjects/common/versions", &record("common")).ok();

    let none = Value::Null;
    let referencing = json!({
        "schema": "[\"R\"]",
        "references": [{"name": "R", "subject": "salaries-value", "version": 1}]
    });
    let cases = [
        (WRITER, "POST /subjects/orders-value/versions", record("order"), 200),
        (WRITER, "POST /subjects/:.c:orders-key/versions", record("order"), 403),
        (ADMIN, "POST /subjects/:.c:common/versions", record("common"), 200),
        (WRITER, "POST /subjects/:.c:orders-key/versions", record("order"), 200),
        (WRITER, "POST /subjects/orders%2Fitem.proto/versions", record("item"), 200),
        (WRITER, "PUT /config/orders-value", json!({"compatibility": "FULL"}), 200),
        (READER, "GET /subjects/orders-value/versions/latest", none.clone(), 200),
        (READER, "GET /schemas/ids/3", none.clone(), 200),
        (READER, "GET /subjects/common/versions/1", none.clone(), 200),
        (READER, "GET /config", none.clone(), 200),
        (READER, "POST /subjects/orders-value/versions", record("other"), 403),
        (READER, "DELETE /subjects/orders-value", none.clone(), 403),
        (WRITER, "POST /subjects/common/versions", record("other"), 403),
        (WRITER, "GET /subjects/salaries-value/versions", none.clone(), 403),
        (WRITER, "GET /schemas/ids/1", none.clone(), 403),
        (WRITER, "GET /schemas/ids/1/schema?subject=orders-value", none.clone(), 403),
        (
            WRITER,
            "POST /compatibility/subjects/salaries-value/versions?verbose=true",
            record("x"),
            403,
        ),
        (WRITER, "POST /subjects/orders-union/versions", referencing, 403),
        (WRITER, "PUT /config", json!({"compatibility": "NONE"}), 403),
        (WRITER, "PUT /config/:.c:", json!({"compatibility": "NONE"}), 403),
        (WRITER, "PUT /mode/orders-value", json!({"mode": "IMPORT"}), 403),
        // A subject alias must not give a user access to a target subject that the ACLs deny.
        (WRITER, "PUT /config/orders-nick", json!({"alias": "salaries-value"}), 403),
        (ADMIN, "PUT /config/orders-nick", json!({"alias": "salaries-value"}), 200),
        (WRITER, "GET /subjects/orders-nick/versions/1", none.clone(), 403),
        (WRITER, "DELETE /subjects/orders-nick", none.clone(), 403),
        // A user may read a schema by id once it is registered under any subject that the user may
        // read.
        (ADMIN, "POST /subjects/orders-pay-value/versions", record("salary"), 200),
        (READER, "GET /schemas/ids/1", none.clone(), 200),
    ];
    for (user, line, body, status) in cases {
        let reply = send(&follower, user, line, &body);
        assert_eq!(reply.status, status, "{line}: {reply:?}");
    }
    assert_eq!(
        send(&follower, READER, "GET /schemas/ids/1/subjects", &none).ok(),
        json!(["orders-pay-value"])
    );
    for listing in ["GET /subjects", "GET /schemas"] {
        assert!(!send(&follower, READER, listing, &none).ok().to_string().contains("salaries"));
    }
    assert_eq!(follower.get("/subjects").status, 401);
}

#[test]
fn summaries_equal_the_single_responses_and_omit_aliases_and_unreadable_subjects() {
    let (_broker, options) = start_secured_broker();
    let registry = Instance::open(&options);
    let send = |user: &str, line: &str, body: Value| {
        registry.send(&[format!("Authorization: Basic {user}")], line, &body).ok()
    };
    for (subject, field) in [("orders-value", "a"), ("orders-value", "b"), ("salaries-value", "c")]
    {
        send(ADMIN, &format!("POST /subjects/{subject}/versions"), record(field));
    }
    send(ADMIN, "PUT /config/orders-value", json!({"compatibility": "FULL"}));
    send(ADMIN, "PUT /config/orders2-value", json!({"alias": "salaries-value"}));

    let get = |user, path: &str| send(user, &format!("GET {path}"), Value::Null);
    let path =
        "/v1/subjects?name=orders-value&name=orders-key&name=orders2-value&name=salaries-value";
    let mut expected = json!({
        "orders-value": {
            "latest": get(READER, "/subjects/orders-value/versions/2"),
            "config": get(READER, "/config/orders-value"),
        },
        "orders-key": {"latest": null, "config": null},
    });
    assert_eq!(get(READER, path), expected);

    let latest = get(ADMIN, "/subjects/salaries-value/versions/1");
    expected["salaries-value"] = json!({"latest": latest, "config": null});
    assert_eq!(get(ADMIN, path), expected);
}
