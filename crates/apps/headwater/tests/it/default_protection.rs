//! Tests what a node keeps from other users and accounts although no setting asks for it.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;

use crate::membership::{User, ended, says};

const CONFIGS: &str = "_headwater-connect-configs";

/// Starts a node with an authorizer. Its services are anonymous, and users log in at port 9094.
fn start_with_acls(user: &User, more: &str) {
    let settings = [
        "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "allow.everyone.if.no.acl.found=true",
        "listeners=PLAINTEXT://HOST:9092,SASL_PLAINTEXT://HOST:9094,CONTROLLER://127.0.0.1:0",
        "advertised.listeners=PLAINTEXT://HOST:9092,SASL_PLAINTEXT://HOST:9094",
        "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
        "sasl.enabled.mechanisms=SCRAM-SHA-256",
        "offsets.topic.num.partitions=1",
        "transaction.state.log.num.partitions=1",
    ];
    let overrides = settings.join(" --override ");
    user.ok(&format!(
        "start --data data --listen HOST:9092 --background --override {overrides} {more}"
    ));
}

/// Creates a user with an ACL on all topics, and returns the options with which it connects.
fn add_user(user: &User, name: &str, operations: &str) -> String {
    user.ok(&format!("kafka-configs --bootstrap-server HOST:9092 --alter --user {name} --add-config SCRAM-SHA-256=[password=p]"));
    user.ok(&format!("acls create {name} {operations} --topic *"));

    let settings = format!(
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\nsasl.jaas.config=\
         org.apache.kafka.common.security.scram.ScramLoginModule required username=\"{name}\" \
         password=\"p\";"
    );
    fs::write(user.folder.path().join(name), settings).unwrap();
    format!("--bootstrap-server HOST:9094 --command-config {name}")
}

/// Creates a sink of `orders`, whose settings have the word `t0ken`.
fn create_connector(user: &User) {
    let connector = r#"{"name": "c", "config": {"connector.class": "FileStreamSink",
        "topics": "orders", "file": "t0ken.txt",
        "value.converter": "org.apache.kafka.connect.storage.StringConverter"}}"#;
    fs::write(user.folder.path().join("c.json"), connector).unwrap();
    user.ok("connectors create c.json");
}

#[test]
fn an_acl_on_all_topics_shows_the_state_of_the_services_only_to_their_principal() {
    let user = User::with_own_address();
    start_with_acls(&user, "--services HOST:9021");
    user.ok("acls create ANONYMOUS all --topic *");
    let reader = add_user(&user, "reader", "read,describe-configs");
    let writer = add_user(&user, "writer", "all");
    let sees =
        |login: &str| ended(user.spawn(&format!("consume {CONFIGS} {login}"))).1.contains("t0ken");

    // Nothing is missing from a backup until the services have state.
    user.produce("orders", "1");
    user.ok(&format!("backup saved {reader}"));

    create_connector(&user);
    assert_eq!([&reader, &writer].map(|it| sees(it)), [false, false]);
    user.refused(&format!("backup saved {reader}"), &format!("Topic {CONFIGS} was not copied"));

    // Services that run elsewhere could have any principal that reads and writes their topics.
    // With the shared names protected, the doctor reports only the services' own.
    user.ok("stop");
    start_with_acls(&user, "--services off --override headwater.acl.protect.shared.names=true");
    assert_eq!([&reader, &writer].map(|it| sees(it)), [false, true]);
    let (_, findings) = ended(user.spawn("doctor --interval-s 0 --format json"));
    assert!(findings.contains("User:writer") && !findings.contains("User:reader"), "{findings}");

    user.ok("stop");
    start_with_acls(&user, "--services off --override headwater.security.profile=kafka");
    assert!(sees(&reader));
}

#[test]
fn no_mirror_copies_the_state_of_the_services_under_any_name() {
    let user = User::with_own_address();
    let start = |port: u16, more: &str| {
        user.ok(&format!(
            "start --data {port} --listen HOST:{port} --background --services off --override \
             offsets.topic.num.partitions=1 --override transaction.state.log.num.partitions=1{more}"
        ))
    };
    start(9092, " --override headwater.connect.config.storage.topic=renamed");
    for topic in ["orders", "renamed", CONFIGS] {
        user.ok(&format!("topics create {topic} -b HOST:9092"));
    }

    for (port, options) in [(9093, " --prefix east"), (9094, ""), (9095, " --exact")] {
        start(port, "");
        user.ok(&format!("mirror --from HOST:9092 --to HOST:{port} --until-ready{options}"));

        let topics = user.ok(&format!("kafka-topics --list --bootstrap-server HOST:{port}"));
        says(&topics, &["orders"]);
        assert!(
            !topics.contains("renamed") && !topics.contains(&format!(".{CONFIGS}")),
            "{topics}"
        );
    }
}

#[test]
fn data_directories_are_closed_to_other_accounts() {
    let user = User::with_own_address();
    let directories = ["data", "data.services"].map(|name| user.folder.path().join(name));
    let modes =
        || directories.each_ref().map(|it| it.metadata().unwrap().permissions().mode() & 0o777);
    let start = "start --data data --listen HOST:9092 --background --services HOST:9021";

    user.ok(start);
    user.produce("orders", "1");
    create_connector(&user);
    assert_eq!(modes().map(|mode| mode & 0o007), [0, 0]);

    user.ok("stop");
    for directory in &directories {
        fs::set_permissions(directory, Permissions::from_mode(0o775)).unwrap();
    }
    user.ok(start);
    assert_eq!(modes(), [0o770, 0o770]);
}
