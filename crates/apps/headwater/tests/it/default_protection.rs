//! Tests what a node keeps from other users and accounts although no setting asks for it.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::process::Child;

use headwater_client::admin::{AlterConfig, AlterOperation, ConfigResource, ResourceType};
use headwater_client::config::Properties;
use headwater_client::{Admin, Error, ErrorCode};

use crate::membership::{User, ended, says, succeeded};

const CONFIGS: &str = "_headwater-connect-configs";
const REGISTRATIONS: &str = "headwater.acl.services.registrations";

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

/// Whether the brokers let this user append to the registrations.
fn register(user: &User, name: &str, entries: &str) -> bool {
    let text = fs::read_to_string(user.folder.path().join(name)).unwrap();
    let pairs = text.lines().filter_map(|line| line.split_once('='));
    let mut settings = Properties::from_iter(pairs.map(|(key, it)| (key.into(), it.into())));
    settings.insert("bootstrap.servers".to_owned(), format!("{}:9094", user.host));
    let change = AlterConfig {
        name: REGISTRATIONS.to_owned(),
        operation: AlterOperation::Append,
        value: Some(entries.to_owned()),
    };

    let outcome: Result<(), Error> = headwater_client::run(|runtime| async move {
        let changes = vec![(ConfigResource::new(ResourceType::Broker, ""), vec![change])];
        let admin = Admin::from_properties(&runtime, &settings)?;
        admin.incremental_alter_configs(changes, false).await.swap_remove(0).1
    });
    outcome.inspect_err(|it| assert!(it.is(ErrorCode::ClusterAuthorizationFailed), "{it}")).is_ok()
}

/// A child process that ends with the test.
struct Process(Child);

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}

/// Creates a sink of `orders`, whose settings have the word `t0ken`.
fn create_connector(user: &User, options: &str) {
    let connector = r#"{"name": "c", "config": {"connector.class": "FileStreamSink",
        "topics": "orders", "file": "t0ken.txt",
        "value.converter": "org.apache.kafka.connect.storage.StringConverter"}}"#;
    fs::write(user.folder.path().join("c.json"), connector).unwrap();
    succeeded(user.spawn(&format!("connectors create c.json{options}")));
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

    create_connector(&user, "");
    assert_eq!([&reader, &writer].map(|it| sees(it)), [false, false]);
    user.refused(&format!("backup saved {reader}"), &format!("Topic {CONFIGS} was not copied"));

    // A node without services knows their principal from its registration. With the shared names
    // protected, the doctor reports only the services' own.
    user.ok("stop");
    start_with_acls(&user, "--services off --override headwater.acl.protect.shared.names=true");
    let findings = || ended(user.spawn("doctor --interval-s 0 --format json")).1;
    assert_eq!([&reader, &writer].map(|it| sees(it)), [false, false]);
    assert!(!findings().contains("User:writer"), "{}", findings());

    // Services of release 0.5.0 have registered nothing, and could be any reader and writer.
    user.ok(&format!("kafka-configs --bootstrap-server HOST:9092 --alter --entity-type brokers --entity-default --delete-config {REGISTRATIONS}"));
    assert_eq!([&reader, &writer].map(|it| sees(it)), [false, true]);
    let findings = findings();
    assert!(findings.contains("User:writer") && !findings.contains("User:reader"), "{findings}");

    user.ok("stop");
    start_with_acls(&user, "--services off --override headwater.security.profile=kafka");
    assert!(sees(&reader));
}

#[test]
fn an_acl_on_all_topics_does_not_show_the_processing_log() {
    const LOG: &str = "default_ksql_processing_log";

    let user = User::with_own_address();
    start_with_acls(&user, "--services HOST:9021");
    user.ok("acls create ANONYMOUS all --topic *");
    let reader = add_user(&user, "reader", "read");
    user.produce("orders", "t0ken");
    let statements = "CREATE STREAM s (a STRING) WITH (KAFKA_TOPIC='orders', VALUE_FORMAT='KAFKA');
        CREATE STREAM t AS SELECT CAST(a AS INT) AS n FROM s;";
    fs::write(user.folder.path().join("s.sql"), statements).unwrap();
    succeeded(user.spawn("sql --file s.sql"));
    user.until(&format!("consume {LOG}"), "ERROR");

    let sees = || ended(user.spawn(&format!("consume {LOG} {reader}"))).1.contains("ERROR");
    assert!(!sees());
    user.ok(&format!("acls create reader read --topic {LOG}"));
    assert!(sees());
}

#[test]
fn services_that_run_apart_make_their_principal_known() {
    let user = User::with_own_address();
    start_with_acls(&user, "--services off");
    let [services, writer] = ["services", "writer"].map(|name| add_user(&user, name, "all"));
    user.ok("acls create ANONYMOUS all --topic *");
    // The services may create connectors, but not alter the cluster's settings.
    for (name, operation) in [("ANONYMOUS", "All"), ("services", "Alter")] {
        user.ok(&format!("kafka-acls --bootstrap-server HOST:9092 --add --allow-principal User:{name} --operation {operation} --cluster"));
    }

    let _connect = Process(user.spawn(&format!("services connect {services} --listen HOST:9021")));
    let url = format!("--url http://HOST:9021 {services}");
    user.until(&format!("connectors {url} --format json"), "{}");
    create_connector(&user, &format!(" {url}"));

    let sees =
        |login: &str| ended(user.spawn(&format!("consume {CONFIGS} {login}"))).1.contains("t0ken");
    assert_eq!([&services, &writer].map(|it| sees(it)), [true, false]);
    assert!(!register(&user, "writer", "self"));

    // In an upgraded cluster, every principal that may have been the services' can register.
    user.ok(&format!("kafka-configs --bootstrap-server HOST:9092 --alter --entity-type brokers --entity-default --delete-config {REGISTRATIONS}"));
    let late = add_user(&user, "late", "all");
    add_user(&user, "reader", "read");
    assert!(!register(&user, "reader", "self") && !register(&user, "writer", "self,User:reader"));
    assert!(register(&user, "writer", "self"));
    assert_eq!([&services, &writer, &late].map(|it| sees(it)), [true; 3]);
    assert!(register(&user, "services", "self,complete"));
    assert_eq!([&services, &writer, &late].map(|it| sees(it)), [true, true, false]);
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
    create_connector(&user, "");
    assert_eq!(modes().map(|mode| mode & 0o007), [0, 0]);

    user.ok("stop");
    for directory in &directories {
        fs::set_permissions(directory, Permissions::from_mode(0o775)).unwrap();
    }
    user.ok(start);
    assert_eq!(modes(), [0o770, 0o770]);
}
