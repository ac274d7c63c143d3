use base64::prelude::{BASE64_STANDARD, Engine as _};
use headwater_client::config::properties;
use headwater_host::Options;
use headwater_test_broker::TestBroker;
use serde_json::Value::Null;
use serde_json::json;

use crate::Proxy;

const PLAIN: &str = r#"org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="a""#;

#[test]
fn a_caller_has_only_its_own_rights_and_instances() {
    let broker = TestBroker::builder()
        .set("listeners", "SASL_PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0")
        .set("listener.security.protocol.map", "SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT")
        .set("inter.broker.listener.name", "SASL_PLAINTEXT")
        .set("sasl.mechanism.inter.broker.protocol", "PLAIN")
        .set("sasl.enabled.mechanisms", "PLAIN")
        .set(
            "listener.name.sasl_plaintext.plain.sasl.jaas.config",
            &format!(r#"{PLAIN} user_admin="a" user_guest="g";"#),
        )
        .set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
        .set("super.users", "User:admin;User:ANONYMOUS")
        .start()
        .unwrap();
    let mut options = Options::new(broker.bootstrap_servers());
    let jaas = format!("{PLAIN};");
    options.client.extend(properties([
        ("security.protocol", "SASL_PLAINTEXT"),
        ("sasl.mechanism", "PLAIN"),
        ("sasl.jaas.config", &jaas),
    ]));
    let mut proxy = Proxy::open(broker, options);
    let credentials =
        |user_info| vec![format!("Authorization: Basic {}", BASE64_STANDARD.encode(user_info))];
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
