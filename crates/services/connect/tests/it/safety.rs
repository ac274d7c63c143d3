//! Tests the Connect REST API's restrictions on callers, such as which files and config variables
//! they may use and which values they may see.

use std::fs;

use headwater_client::config::properties;
use headwater_client::messages::create_acls_request::{AclCreation, CreateAclsRequest};
use headwater_client::{Admin, Target};
use headwater_host::AclOperation;
use headwater_test_broker::TestBroker;
use headwater_testkit::TempDir;
use serde_json::json;

use crate::connectors::with;
use crate::support::{Worker, broker, committed_values, eventually, merged, numbers, options};

#[test]
fn files_and_variables_must_be_allowed_and_are_not_shown() {
    let root = TempDir::new("connect-safety");
    let files = root.join("connect-files");
    fs::create_dir_all(files.join("log")).unwrap();
    for path in [root.join("outside"), files.join("inside"), files.join("log/segment")] {
        fs::write(path, "topic=from-the-file").unwrap();
    }
    std::os::unix::fs::symlink(root.join("outside"), files.join("link")).unwrap();
    let broker = broker();
    let options = options(&broker).set("headwater.services.dir", root.to_str().unwrap());
    let worker = Worker::open(
        &options.set("headwater.connect.denied.paths", files.join("log").to_str().unwrap()),
    );
    let outside = root.join("outside").display().to_string();
    let directory = files.display().to_string();
    let source =
        |more| merged(json!({"name": "v", "connector.class": "Numbers", "topic": "t"}), more);
    for (name, value, refusal) in [
        ("file", outside.as_str(), directory.as_str()),
        ("file", "log/segment", &directory),
        ("topic", &format!("${{file:{outside}:topic}}"), &directory),
        ("topic", "${file:link:topic}", &directory),
        ("topic", "${directory:.:link}", &directory),
        ("topic", "${env:PATH}", "allowed.variables"),
        ("topic", "${file:inside:missing}", "names nothing"),
        ("topic", "${secrets:kafka/db:username}", "provider secrets does not exist"),
        ("producer.override.ssl.truststore.location", &outside, &directory),
        ("value.converter.schema.registry.ssl.keystore.location", "link", &directory),
        ("producer.override.config.providers", "file", "worker file"),
        ("plugin.path", "/", "plugin.path is not supported"),
    ] {
        let (status, body) =
            worker.raw("PUT /connectors/v/config", "", &source(json!({name: value})).to_string());
        assert!(
            status == 400 && body["message"].as_str().unwrap().contains(refusal),
            "{name}={value}: {body}"
        );
    }

    let config = source(json!({"topic": "${file:inside:topic}", "pin": "s3cret"}));
    let invalid = merged(config.clone(), json!({"tasks.max": "${file:inside:topic}"}));
    let validation = worker.call("PUT /connector-plugins/Numbers/config/validate", &invalid);
    assert_eq!(validation["error_count"], 1);
    with("v", |system| system.available = 1);
    worker.call("PUT /connectors/v/config", &config);
    eventually(|| committed_values(&broker, "from-the-file"), numbers(0..1));
    for shown in [
        validation,
        worker.ask("GET /connectors?expand=info&redact=true"),
        worker.ask("GET /connectors/v/tasks?redact=true"),
    ] {
        assert!(
            !shown.to_string().contains("s3cret") && !shown.to_string().contains("from-the-file"),
            "{shown}"
        );
    }
    assert!(
        !committed_values(&broker, "_headwater-connect-configs").concat().contains("from-the-file")
    );
}

#[test]
fn managing_connectors_and_reading_their_settings_needs_alter_on_the_cluster() {
    const PLAIN: &str = r#"org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="a""#;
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

    let mut options = options(&broker);
    let jaas = format!("{PLAIN};");
    options.client.extend(properties([
        ("security.protocol", "SASL_PLAINTEXT"),
        ("sasl.mechanism", "PLAIN"),
        ("sasl.jaas.config", &jaas),
    ]));

    let creations = [("User:writer", AclOperation::Alter), ("User:reader", AclOperation::Describe)]
        .map(|(principal, operation)| AclCreation {
            resource_type: 4,
            resource_name: "kafka-cluster".to_owned(),
            resource_pattern_type: 3,
            principal: principal.to_owned(),
            host: "*".to_owned(),
            operation: operation.code(),
            permission_type: 3,
        });
    let request = CreateAclsRequest { creations: creations.to_vec() };
    headwater_client::run(async |runtime| {
        Admin::from_properties(&runtime, &options.client)?.call(&Target::Any, &request).await
    })
    .unwrap();

    let worker = Worker::open(&options);
    let [writer, reader] =
        ["d3JpdGVyOnc=", "cmVhZGVyOnI="].map(|token| format!("Authorization: Basic {token}\r\n"));
    let status = |line: &str, user: &str| {
        worker.raw(line, user, r#"{"connector.class":"Numbers","topic":"t"}"#).0
    };

    with("status", |system| system.available = 1);
    // Name the connector `status`, to check that authorization does not mistake the name for the
    // status endpoint.
    assert_eq!(status("PUT /connectors/status/config", &writer), 201);
    eventually(|| with("status", |system| system.committed), 1);

    for line in [
        "GET /connectors?expand=status",
        "GET /connectors/status/status",
        "GET /connectors/status/gaps",
        "GET /connector-plugins",
    ] {
        assert_eq!((status(line, &reader), status(line, "")), (200, 401), "{line}");
    }
    for action in ["repair", "acknowledge"] {
        let line = format!("POST /connectors/status/gaps/unknown/{action}");
        assert_eq!((status(&line, &reader), status(&line, &writer)), (403, 404), "{line}");
    }
    for line in [
        "GET /connectors?expand=status&expand=info",
        "GET /connectors/status",
        "GET /connectors/status/config/",
        "GET /connectors/status/tasks",
        "PUT /connector-plugins/Numbers/config/validate",
        "PUT /connectors/status/pause",
        "DELETE /connectors/status",
    ] {
        assert_eq!((status(line, &reader), status(line, &writer) / 100), (403, 2), "{line}");
    }
}

#[test]
fn an_unknown_setting_is_a_warning_unless_it_asks_for_protection() {
    let broker = broker();
    let worker = Worker::open(&options(&broker));
    for (name, value, warnings, errors) in [
        ("topci", "t", 1, 0),
        ("csfle.enabled", "true", 0, 1),
        ("csfle.enabled", "false", 1, 0),
        ("column.mask.with.3.chars", "card", 0, 1),
        ("ssl.mode", "REQUIRED", 0, 1),
        ("transforms.mask.type", "Unused", 1, 0),
        ("producer.override.linger.ms", "1", 0, 0),
        ("headwater.worker", "java", 0, 1),
    ] {
        let settings =
            json!({"name": "n", "connector.class": "Numbers", "topic": "t", name: value});
        let result = worker.call("PUT /connector-plugins/Numbers/config/validate", &settings);
        let found = result.to_string().matches("is unknown and has no effect").count();
        assert_eq!((found, &result["error_count"]), (warnings, &json!(errors)), "{name}={value}");
    }
}
