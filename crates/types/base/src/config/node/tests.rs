use super::*;
use crate::Principal;
use crate::config::definition::Fallback;
use crate::config::stores::Store;
use crate::config::{AcksAll, CompressionType, topic};
use crate::properties;

const CASES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/testdata/node_config.txt");

/// Each test configuration must give the outcome that was recorded from Apache Kafka. The `config`
/// module of `xtask` verifies the recordings.
#[test]
fn cases_end_as_in_the_reference() {
    let file = std::fs::read_to_string(CASES).expect("the case file is there");
    let mut checked = 0;
    for case in format!("\n{file}").split("\ncase ").skip(1) {
        let (name, rest) = case.split_once('\n').expect("a name");
        let (text, expected) = rest.split_once("---\n").expect("an outcome");
        assert_eq!(outcome(text), expected.trim_end(), "case {name}");
        checked += 1;
    }
    assert!(checked > 70, "{checked}");
}

fn outcome(text: &str) -> String {
    let (config, _) = match parse(text) {
        Ok(parsed) => parsed,
        Err(error) => return format!("error {error}"),
    };

    let list = |them: &[Listener]| {
        let texts: Vec<String> = them
            .iter()
            .map(|it| {
                format!(
                    "{}://{}:{}/{}",
                    it.name,
                    it.address.host,
                    it.address.port,
                    it.protocol.name()
                )
            })
            .collect();
        texts.join(" ")
    };

    let roles = [("broker", config.roles.broker), ("controller", config.roles.controller)];
    let roles: Vec<&str> = roles.iter().filter(|(_, is)| *is).map(|(name, _)| *name).collect();
    [
        format!("node {} {}", config.node_id, roles.join(",")),
        format!("listeners {}", list(&config.listeners.bound)),
        format!("advertised {}", list(&config.listeners.advertised)),
        format!("controller {}", list(&config.listeners.advertised_controller)),
        format!("brokers use {}", config.listeners.inter_broker),
        format!("directories {} metadata {}", config.log_dirs.join(","), config.metadata_log_dir),
    ]
    .join("\n")
}

fn parse(text: &str) -> Result<(NodeConfig, Vec<String>), ConfigError> {
    NodeConfig::parse(&properties::parse(text).expect("well formed"))
}

fn combined(more: &str) -> Result<(NodeConfig, Vec<String>), ConfigError> {
    let mut texts = start_properties("127.0.0.1:9092", "/data");
    texts.extend(properties::parse(more).expect("well formed"));
    NodeConfig::parse(&texts)
}

#[test]
fn every_default_is_valid_and_every_key_unique_and_explained() {
    let mut names = Vec::new();
    for row in definitions() {
        assert!(!names.contains(&row.name), "{} twice", row.name);
        names.push(row.name);
    }
    for row in definitions().chain(topic::definitions()) {
        assert!(row.documentation.ends_with('.'), "{}", row.name);
        if let Fallback::Text(text) = row.default {
            let value = row.parse(text).unwrap_or_else(|error| panic!("{}: {error}", row.name));
            assert_eq!(value.to_string(), text, "{}", row.name);
        }
    }
}

#[test]
fn an_unimplemented_restriction_is_an_error() {
    for text in [
        "ssl.provider=BCFIPS",
        "listener.name.plaintext.ssl.engine.factory.class=X",
        "listener.name.plaintext.plain.sasl.server.callback.handler.class=x",
        "listener.name.plaintext.max.connections.per.ip=5",
        "sasl.server.callback.handler.class=X",
        "create.topic.policy.class.name=X",
    ] {
        let error = combined(text).expect_err(text);
        assert!(error.0.contains("restricts"), "{text}: {error}");
        assert!(error.0.starts_with(text.split('=').next().expect("a key")), "{error}");
    }
    // Unimplemented security settings are accepted without a warning if they have their default
    // values.
    for text in [
        "authorizer.class.name=",
        "sasl.enabled.mechanisms=GSSAPI",
        "sasl.kerberos.kinit.cmd=/usr/bin/kinit",
        "ssl.key.password=",
    ] {
        assert_eq!(combined(text).map(|(_, warnings)| warnings), Ok(Vec::new()), "{text}");
    }
}

#[test]
fn only_the_standard_authorizer_is_accepted() {
    let standard = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    let read = |more: &str| {
        let (config, warnings) = combined(&format!("{standard}\n{more}"))?;
        assert_eq!(warnings, Vec::<String>::new(), "{more}");
        Ok::<_, ConfigError>(config.authorizer.expect("an authorizer"))
    };
    let user = |name: &str| Principal::user(name.to_owned());
    assert_eq!(read(""), Ok(AuthorizerConfig::default()));
    let full =
        read("super.users= User:admin;;User:CN=a:b,O=c ;\nallow.everyone.if.no.acl.found= TRUE");
    let super_users = [user("admin"), user("CN=a:b,O=c")].into();
    assert_eq!(full, Ok(AuthorizerConfig { super_users, allow_everyone_if_no_acl_found: true }));
    let error = read("super.users=admin").expect_err("no type");
    assert_eq!(error.0, "expected a string in format principalType:principalName but got admin");
    let other = combined("authorizer.class.name=org.example.Own").expect_err("another class");
    assert!(
        other.0.starts_with("authorizer.class.name: org.example.Own cannot be loaded"),
        "{other}"
    );
    let (config, warnings) = combined("super.users=User:admin").expect("no authorizer");
    assert_eq!(
        (config.authorizer, warnings),
        (None, vec!["super.users has no effect without authorizer.class.name".to_owned()])
    );
}

/// Parses a test node configuration with an SSL listener, a SASL_SSL listener and the extra
/// settings in `more`.
fn with_tls(more: &str) -> Result<(NodeConfig, Vec<String>), ConfigError> {
    combined(&format!(
        "listeners=TLS://:9092,BOTH://:9094,CONTROLLER://:9093\ninter.broker.listener.name=TLS\n\
         listener.security.protocol.map=TLS:SSL,BOTH:SASL_SSL,CONTROLLER:PLAINTEXT\n\
         listener.name.both.sasl.enabled.mechanisms=SCRAM-SHA-256\n{more}"
    ))
}

#[test]
fn encryption_is_read_for_each_listener() {
    let (node, warnings) = with_tls(
        "ssl.keystore.type=PEM\n\
         ssl.keystore.location=/node.pem\nssl.enabled.protocols=TLSv1.3\n\
         listener.name.both.ssl.enabled.protocols=TLSv1.2\nssl.client.auth=required\n\
         ssl.truststore.type=PEM\n\
         ssl.truststore.certificates=authority\nlistener.name.controller.ssl.key.password=secret",
    )
    .expect("valid");
    assert_eq!(
        warnings,
        [
            "listener.name.controller.ssl.key.password has no effect: no such listener uses SSL or \
             SASL_SSL",
            "ssl.client.auth has no effect on listener BOTH, which uses SASL: set \
             listener.name.both.ssl.client.auth",
        ]
    );

    let trust_store = Store::PemTexts {
        certificates: "authority".to_owned(),
        key: String::new(),
        key_password: None,
    };
    let tls = ListenerEncryption {
        key_store: Store::PemFile { path: "/node.pem".to_owned(), key_password: None },
        versions: vec!["TLSv1.3".to_owned()],
        cipher_suites: Vec::new(),
        clients: Some(ClientCertificates { trust_store, are_required: true }),
        principal_rules: "DEFAULT".to_owned(),
        may_change_name: false,
        may_change_alternative_names: false,
    };
    assert_eq!(node.encryption("TLS").map(|it| &**it), Some(&tls));

    let both = ListenerEncryption { versions: vec!["TLSv1.2".to_owned()], clients: None, ..tls };
    assert_eq!(node.encryption("BOTH").map(|it| &**it), Some(&both));
    assert_eq!(node.encryption("CONTROLLER"), None);
    assert!(!format!("{node:?}").contains("authority"), "secrets are not shown");
}

#[test]
fn invalid_tls_settings_are_errors_that_name_the_cause() {
    const PEM: &str = "ssl.keystore.type=PEM\nssl.keystore.location=/x";

    for (more, why) in [
        (
            "ssl.keystore.location=/x",
            "SSL key store is specified, but key store password is not specified",
        ),
        (
            "ssl.keystore.type=BCFKS\nssl.keystore.location=/x",
            "ssl.keystore.type is BCFKS, and only JKS",
        ),
        ("ssl.keystore.type=PEM", "there is no certificate: set ssl.keystore.location"),
        (
            &format!("{PEM}\nssl.keystore.password=p"),
            "SSL key store password cannot be specified with PEM format",
        ),
        (
            &format!("{PEM}\nssl.client.auth=required"),
            "ssl.client.auth is required, and nothing says who vouches",
        ),
        (
            &format!("{PEM}\nssl.client.auth=requested\nssl.truststore.certificates=c"),
            "SSL trust store certs can be specified only for PEM",
        ),
        (
            &format!("{PEM}\nssl.keystore.key=k\nssl.keystore.certificate.chain=c"),
            "Both SSL key store location and",
        ),
        (
            "ssl.keystore.type=PEM\nssl.keystore.key=k",
            "SSL private key is specified, but certificate chain is not",
        ),
    ] {
        let error = with_tls(more).expect_err(more);
        assert!(error.0.starts_with(&format!("listener TLS: {why}")), "{more}: {error}");
    }
}

#[test]
fn controllers_connect_to_each_other_as_their_listener_asks() {
    let with = |protocol: &str| {
        combined(&format!(
            "ssl.keystore.type=PEM\nssl.keystore.location=/node.pem\n\
             listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:{protocol}\n\
             controller.quorum.voters=1@a:9093,2@b:9093"
        ))
    };
    assert!(with("SSL").expect("valid").0.links.controllers.encryption.is_some());
    let error = with("SASL_PLAINTEXT").expect_err("it could not log in");
    assert!(error.0.contains("sasl.mechanism.controller.protocol is GSSAPI"), "{error}");
}

/// A node whose inter-broker listener uses SASL.
fn with_logins(more: &str) -> Result<(NodeConfig, Vec<String>), ConfigError> {
    combined(&format!(
        "listeners=SASL_PLAINTEXT://:9092,CONTROLLER://:9093\n\
         security.inter.broker.protocol=SASL_PLAINTEXT\n\
         listener.security.protocol.map=SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT\n\
         {more}"
    ))
}

const PLAIN: &str = "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512\n\
                     sasl.mechanism.inter.broker.protocol=PLAIN\n\
                     listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule \
                     required user_alice=\"alice-secret\";\n";

#[test]
fn sasl_settings_are_read_for_each_listener() {
    let (node, warnings) = with_logins(PLAIN).expect("valid");
    assert_eq!(warnings, Vec::<String>::new());
    let logins = node.logins("SASL_PLAINTEXT").expect("it asks for logins");
    assert_eq!(logins.mechanisms, [SaslMechanism::Plain, SaslMechanism::ScramSha512]);
    assert_eq!((logins.password("alice"), logins.password("bob")), (Some("alice-secret"), None));
    assert_eq!(logins.max_receive_bytes, 524_288);
    assert!(node.logins("CONTROLLER").is_none());
    assert!(!format!("{node:?}").contains("alice-secret"));
    let own = "listener.name.sasl_plaintext.sasl.enabled.mechanisms=SCRAM-SHA-256\n\
               listener.name.sasl_plaintext.scram-sha-256.connections.max.reauth.ms=5000\n\
               sasl.mechanism.inter.broker.protocol=SCRAM-SHA-256";
    let (node, _) = with_logins(own).expect("valid");
    let logins = node.logins("SASL_PLAINTEXT").expect("it asks for logins");
    assert_eq!(logins.mechanisms, [SaslMechanism::ScramSha256]);
    assert_eq!(logins.max_reauth_ms.get(&logins.mechanisms[0]), Some(&5_000));
}

#[test]
fn sasl_settings_change_dynamically() {
    let (node, _) = with_logins(PLAIN).expect("valid");
    let module = "org.apache.kafka.common.security.plain.PlainLoginModule required user_bob=b;";
    let own = texts(&[("listener.name.sasl_plaintext.plain.sasl.jaas.config", module)]);
    let over = node.with_dynamic(&BTreeMap::new(), &own);
    assert_eq!(over.ignored_settings(), []);
    let logins = over.logins("SASL_PLAINTEXT").expect("it asks for logins");
    assert_eq!((logins.password("alice"), logins.password("bob")), (None, Some("b")));
}

#[test]
fn unusable_or_unsupported_sasl_settings_are_errors() {
    for (more, why) in [
        ("sasl.enabled.mechanisms=PLAIN", "sasl.mechanism.inter.broker.protocol must be included"),
        ("", "listener.name.sasl_plaintext.gssapi.sasl.jaas.config is not set"),
        (&PLAIN.replace("SCRAM-SHA-512", "NTLM"), "the mechanism NTLM, which is not implemented"),
        (
            "sasl.enabled.mechanisms=PLAIN\nsasl.mechanism.inter.broker.protocol=PLAIN",
            "listener.name.sasl_plaintext.plain.sasl.jaas.config is not set",
        ),
        (&PLAIN.replace("PlainLoginModule", "OtherModule"), "OtherModule cannot be loaded"),
    ] {
        let error = with_logins(more).expect_err(why);
        assert!(error.0.contains(why), "{error}");
        assert!(!error.0.contains("alice-secret"), "{error}");
    }
}

#[test]
fn a_setting_without_effect_causes_a_warning() {
    let (_, warnings) =
        combined("group.coordinator.threads=5\nnum.partitions=3\nmy.own=1").expect("valid");
    assert_eq!(warnings.len(), 2, "{warnings:?}");
    assert!(
        warnings[0].starts_with("group.coordinator.threads is a setting of Apache Kafka"),
        "{warnings:?}"
    );
    assert!(warnings[1].starts_with("my.own is not a setting"), "{warnings:?}");
}

#[test]
fn ports_and_limits_of_connections_are_read() {
    for port in ["99999", "-1", ""] {
        let text = format!("listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://:9093");
        assert!(combined(&text).is_err_and(|error| error.0.contains("Unable to parse")), "{port}");
    }
    let (config, _) =
        combined("max.connections.per.ip.overrides=localhost:5, ::1:7").expect("valid");
    let expected = vec![("localhost".to_owned(), 5), ("::1".to_owned(), 7)];
    assert_eq!(config.network.max_connections_per_ip_overrides, expected);
    for overrides in ["localhost", "localhost:x", "a b:1"] {
        assert!(
            combined(&format!("max.connections.per.ip.overrides={overrides}")).is_err(),
            "{overrides}"
        );
    }
    assert_eq!(config.network.queued_max_request_bytes, DEFAULT_QUEUED_MAX_REQUEST_BYTES);
    let (config, _) = combined("socket.request.max.bytes=1000000000").expect("valid");
    assert_eq!(config.network.queued_max_request_bytes, 1_000_000_000);
    assert_eq!(
        config.network.socket_receive_buffer_bytes, None,
        "the default leaves it to the system"
    );
    let buffers = "socket.send.buffer.bytes=-1\nsocket.receive.buffer.bytes=65536";
    let (config, _) = combined(&format!("connections.max.idle.ms=-1\n{buffers}")).expect("valid");
    assert_eq!(config.network.connections_max_idle_ms, None);
    assert_eq!(config.network.socket_send_buffer_bytes, None);
    assert_eq!(config.network.socket_receive_buffer_bytes, Some(65_536));
}

#[test]
fn a_topic_takes_what_it_does_not_set_from_the_node() {
    let (node, _) = combined("log.roll.hours=2\ncompression.type=zstd\nheadwater.acks.all=memory")
        .expect("valid");
    let none = node.topic_values(&BTreeMap::new());
    assert_eq!(none.segment_ms, 7_200_000);
    assert_eq!(none.compression_type, CompressionType::Zstd(3));
    assert_eq!(none.headwater_acks_all, AcksAll::Memory);
    assert!(none.cleanup_delete && !none.cleanup_compact);
    let overrides =
        [("segment.ms", "5"), ("headwater.acks.all", "disk"), ("compression.type", "nonsense")];
    let overrides = overrides.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
    let some = node.topic_values(&overrides);
    assert_eq!(some.segment_ms, 5);
    assert_eq!(some.headwater_acks_all, AcksAll::Disk);
    assert_eq!(some.compression_type, CompressionType::Zstd(3));
}

#[test]
fn cluster_defaults_override_the_static_configuration() {
    let (node, _) = combined("min.insync.replicas=1\nmessage.max.bytes=5000").expect("valid");
    let entries = cluster_level_defaults(3);
    assert_eq!(entries.get("default.replication.factor").map(String::as_str), Some("3"));
    assert_eq!(entries.get("offsets.topic.replication.factor"), None, "three is Kafka's default");
    let node = node.with_dynamic(&entries, &BTreeMap::new());
    assert_eq!(node.ignored_settings(), []);
    assert_eq!(node.default_replication_factor(), 3);
    assert_eq!(node.topic_values(&BTreeMap::new()).min_insync_replicas, 2);
    let entries = [("node.id", "7"), ("message.max.bytes", "x"), ("nonsense", "1")];
    let node = node.with_dynamic(&texts(&entries), &BTreeMap::new());
    assert_eq!(node.ignored_settings().len(), 3);
    assert_eq!(node.node_id, NodeId(1));
}

fn texts(entries: &[(&str, &str)]) -> BTreeMap<String, String> {
    entries.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
}

#[test]
fn per_broker_entries_override_cluster_defaults() {
    let (node, _) =
        combined("log.roll.ms=7200000\nmax.connections=7\nmessage.max.bytes=5000").expect("valid");
    let all = texts(&[
        ("message.max.bytes", "6000"),
        ("log.retention.ms", "1000"),
        ("max.connections", "8"),
    ]);
    let own = texts(&[("message.max.bytes", "7000"), ("cordoned.log.dirs", "")]);

    let over = node.with_dynamic(&all, &own);
    assert_eq!(over.ignored_settings(), []);
    assert_eq!(over.value("message.max.bytes"), Value::Integer(7000));
    assert_eq!(over.network.max_connections, 8);
    let topic = over.topic_values(&BTreeMap::new());
    assert_eq!(
        (topic.max_message_bytes, topic.retention_ms, topic.segment_ms),
        (7000, 1000, 7_200_000)
    );
    assert_eq!(node.with_dynamic(&BTreeMap::new(), &BTreeMap::new()), node);

    let over = node.with_dynamic(&texts(&[("cordoned.log.dirs", "")]), &BTreeMap::new());
    assert_eq!(over.ignored_settings().len(), 1, "only a broker can have it");

    let together = texts(&[("max.connections.per.ip", "0"), ("message.max.bytes", "1")]);
    let over = node.with_dynamic(&together, &BTreeMap::new());
    assert_eq!(over.ignored_settings().len(), 1);
    assert_eq!(over.network, node.network);
    assert_eq!(over.value("message.max.bytes"), Value::Integer(1), "it is not in the conflict");
}

#[test]
fn one_node_needs_no_second_replica() {
    let entries = cluster_level_defaults(1);
    assert_eq!(entries.get("offsets.topic.replication.factor").map(String::as_str), Some("1"));
    assert_eq!(entries.get("transaction.state.log.min.isr").map(String::as_str), Some("1"));
    assert_eq!(entries.get("group.initial.rebalance.delay.ms").map(String::as_str), Some("0"));
    assert_eq!(entries.get("min.insync.replicas"), None);
}

#[test]
fn a_controller_may_bind_but_not_advertise_the_wildcard_address() {
    let listeners = "listeners=PLAINTEXT://0.0.0.0:1,CONTROLLER://0.0.0.0:2\n\
                     advertised.listeners=PLAINTEXT://host:1";
    let (config, _) = combined(listeners).expect("as Testcontainers has it");
    assert_eq!(config.listeners.advertised_controller[0].address.host, "localhost");
    let refused =
        combined(&format!("{listeners},CONTROLLER://0.0.0.0:2")).expect_err("told to others");
    assert!(refused.0.contains("nonroutable"), "{}", refused.0);
}

#[test]
fn key_stores_of_java_are_read_as_the_reference_has_them() {
    let jks =
        "ssl.keystore.location=/node.jks\nssl.keystore.password=\nssl.key.password=key-secret";
    let (node, _) = with_tls(jks).expect("an empty password is one");
    let store = &node.encryption("TLS").expect("TLS").key_store;
    let password = Some(String::new());
    let key_password = Some("key-secret".to_owned());
    assert_eq!(*store, Store::Java { path: "/node.jks".to_owned(), password, key_password });
    assert!(!format!("{node:?}").contains("key-secret"), "secrets are not shown");
    // Change one listener's key store through dynamic configuration.
    let own = texts(&[
        ("listener.name.tls.ssl.keystore.location", "/new.pem"),
        ("listener.name.tls.ssl.keystore.type", "PEM"),
        ("listener.name.tls.ssl.keystore.password", ""),
    ]);
    let over = node.with_dynamic(&BTreeMap::new(), &own);
    assert_eq!(over.ignored_settings(), []);
    assert_eq!(over.encryption("TLS").expect("TLS").key_store.to_string(), "/new.pem");
    assert_eq!(over.encryption("BOTH"), node.encryption("BOTH"));
}

#[test]
fn security_settings_with_an_upper_case_prefix_are_rejected_with_the_correct_name() {
    let store = "ssl.keystore.type=PEM\nssl.keystore.location=/node.pem";
    for (key, value) in [
        ("listener.name.TLS.ssl.client.auth", "required"),
        ("listener.name.Both.connections.max.reauth.ms", "1000"),
        ("listener.name.both.PLAIN.sasl.jaas.config", "a.B required;"),
    ] {
        let error = with_tls(&format!("{store}\n{key}={value}")).expect_err(key).0;
        assert!(error.starts_with(key) && error.ends_with(&key.to_lowercase()), "{error}");
    }
    // A PLAINTEXT listener ignores TLS settings, whatever the case of the prefix.
    let (_, warnings) =
        combined("listener.name.PLAINTEXT.ssl.keystore.type=PEM").expect("it starts");
    assert_eq!(warnings.len(), 1, "{warnings:?}");
}

#[test]
fn default_callback_handlers_are_accepted_and_others_rejected() {
    let plain = "org.apache.kafka.common.security.plain.internals.PlainServerCallbackHandler";
    let scram = "org.apache.kafka.common.security.scram.internals.ScramServerCallbackHandler";
    let named = |mechanism: &str, class: &str| {
        combined(&format!("listener.name.a.{mechanism}.sasl.server.callback.handler.class={class}"))
            .map(|(_, warnings)| warnings)
    };
    assert_eq!(named("plain", plain), Ok(Vec::new()));
    assert_eq!(named("scram-sha-512", scram), Ok(Vec::new()));
    for class in [scram, "org.example.Ldap"] {
        assert!(named("plain", class).is_err_and(|error| error.0.contains(class)), "{class}");
    }
}
