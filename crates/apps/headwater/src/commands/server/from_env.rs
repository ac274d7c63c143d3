//! `headwater server --from-env`: accepts the configuration of the image `apache/kafka`, so that
//! this program can replace it.
//!
//! The `KAFKA_…` variables override a mounted `server.properties`, as in
//! `kafka.docker.KafkaDockerWrapper`. `CLUSTER_ID` is used when the first start formats the
//! storage. Differences from the image: on a single node, the replication factors of internal
//! topics default to 1; and without `process.roles` the node is a single combined broker and
//! controller, whatever else is set.

mod bitnami;
mod image_defaults;
mod jaas_file;
mod log_directory;
mod secrets;

use std::collections::BTreeMap;
use std::path::Path;

use headwater_base::config::node::cluster_level_defaults;
use headwater_base::properties;

use crate::failure::Failure;
use crate::listener_names::names;
use crate::settings;

/// Where a configuration file may be mounted.
const MOUNTED: &str = "/mnt/shared/config/server.properties";
/// The cluster id that the container image uses if the environment specifies none.
const DEFAULT_CLUSTER_ID: &str = "5L6g3nShT-eMCtK--X86sw";
const PREFIX: &str = "KAFKA_";

/// Variables that are not configuration.
const NOT_KEYS: &[&str] = &[
    "KAFKA_VERSION",
    "KAFKA_HEAP_OPTS",
    "KAFKA_LOG4J_OPTS",
    "KAFKA_OPTS",
    "KAFKA_JMX_OPTS",
    "KAFKA_JMX_PORT",
    "KAFKA_JVM_PERFORMANCE_OPTS",
    "KAFKA_GC_LOG_OPTS",
    "KAFKA_LOG4J_ROOT_LOGLEVEL",
    "KAFKA_LOG4J_LOGGERS",
    "KAFKA_TOOLS_LOG4J_LOGLEVEL",
    "KAFKA_JMX_HOSTNAME",
];

/// The defaults for a node without `process.roles`. They follow Kafka's `docker/server.properties`,
/// with static voters, so that volumes of that image can be opened.
const DEFAULTS: &[(&str, &str)] = &[
    ("process.roles", "broker,controller"),
    ("node.id", "1"),
    ("controller.listener.names", CONTROLLER),
];
const CONTROLLER: &str = "CONTROLLER";
/// The controller listener's default port, and the ports to try if a client listener already uses
/// it.
const CONTROLLER_PORTS: [u16; 6] = [9093, 19093, 29093, 39093, 49093, 59093];
/// What makes several containers one cluster. Without it, each is a healthy cluster of its own.
const QUORUM_ADVICE: &str = "Brokers that form one cluster each need \
    KAFKA_PROCESS_ROLES=broker,controller, KAFKA_NODE_ID, \
    KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER, CONTROLLER://:9093 in KAFKA_LISTENERS, \
    CONTROLLER:PLAINTEXT in KAFKA_LISTENER_SECURITY_PROTOCOL_MAP, and the same \
    KAFKA_CONTROLLER_QUORUM_VOTERS=1@HOST1:9093,2@HOST2:9093,3@HOST3:9093.";
const ADVERTISED: &str = "PLAINTEXT://localhost:9092";

type Texts = BTreeMap<String, String>;

/// The node configuration that the environment specifies.
#[derive(Debug, PartialEq, Eq)]
pub struct FromEnv {
    pub texts: Texts,
    /// `cluster.id` for a first start.
    pub cluster_id: String,
}

/// Returns the process's environment variables, skipping those that are not valid UTF-8, which
/// cannot be settings.
pub fn variables() -> Texts {
    std::env::vars_os()
        .filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)))
        .collect()
}

/// Whether a `server.properties` is mounted, or a variable sets a node's identity or listeners.
pub fn describes_node(variables: &Texts) -> bool {
    mounted_file().is_some()
        || has_node_variable(variables, PREFIX)
        || has_node_variable(variables, bitnami::PREFIX)
}

fn mounted_file() -> Option<&'static Path> {
    [MOUNTED, bitnami::MOUNTED].into_iter().map(Path::new).find(|file| file.exists())
}

fn has_node_variable(variables: &Texts, prefix: &str) -> bool {
    let names = ["PROCESS_ROLES", "NODE_ID", "BROKER_ID", "LISTENERS", "ADVERTISED_LISTENERS"];
    names.iter().any(|name| variables.contains_key(&format!("{prefix}{name}")))
}

/// Reads the node's settings from the properties file mounted into the container, if there is one,
/// and from environment variables.
pub fn read() -> Result<FromEnv, Failure> {
    let mut variables = variables();
    let file = mounted_file().map(settings::read).transpose()?.unwrap_or_default();
    bitnami::translate(&mut variables, &file)?;
    let has_roles =
        file.contains_key("process.roles") || variables.contains_key("KAFKA_PROCESS_ROLES");
    let mut found = of(file, variables, Path::new(secrets::DIRECTORY))?;
    if let Some(sign) = sign_of_cluster(&found.texts).filter(|_| !has_roles) {
        tracing::warn!(
            "This node is a cluster of its own, although it has {sign}. Clients that list several \
             such nodes see only a part of their records. {QUORUM_ADVICE}"
        );
    }

    image_defaults::apply(&mut found.texts)?;
    log_directory::choose(&mut found.texts, has_roles, Path::new("/"));
    Ok(found)
}

/// A setting that suggests that a single node was meant to be one of several.
fn sign_of_cluster(texts: &Texts) -> Option<String> {
    if texts.get("controller.quorum.voters").is_some_and(|voters| voters.contains(',')) {
        return None;
    }

    let exceeds_one = |key: &&str| {
        texts.get(*key).and_then(|it| it.trim().parse::<i64>().ok()).is_some_and(|it| it > 1)
    };
    let keys = ["node.id", "offsets.topic.replication.factor", "default.replication.factor"];
    keys.into_iter().find(exceeds_one).map(|key| format!("{key}={}", texts[key]))
}

fn of(mut texts: Texts, variables: Texts, secrets: &Path) -> Result<FromEnv, Failure> {
    for (name, value) in variables.iter().filter(|(name, _)| !NOT_KEYS.contains(&name.as_str())) {
        if let Some(key) = key(name) {
            texts.insert(key, property_value(name, value)?);
        }
    }
    if !texts.contains_key("process.roles") {
        apply_single_node_defaults(&mut texts)?;
    }

    let advertised = texts.get("advertised.listeners").filter(|value| !value.is_empty()).cloned();
    if texts.get("process.roles").is_some_and(|roles| roles == "controller") {
        if advertised.is_some() {
            return Err(Failure(
                "KAFKA_ADVERTISED_LISTENERS is not supported on a KRaft controller.".to_owned(),
            ));
        }
        texts.remove("advertised.listeners");
    } else if let Some(advertised) = advertised {
        texts.entry("listeners".to_owned()).or_insert_with(|| on_all_interfaces(&advertised));
    }

    secrets::resolve(&mut texts, secrets)?;
    jaas_file::apply(&mut texts, variables.get("KAFKA_OPTS").map_or("", String::as_str))?;

    // Default the replication factors and minimum ISR to 1 only for a single controller. With
    // several, keep Kafka's defaults, because a single replica of the offsets topic would be lost
    // with its node.
    let has_several =
        |key: &&str| texts.get(*key).is_some_and(|controllers| controllers.contains(','));
    let is_cluster =
        ["controller.quorum.voters", "controller.quorum.bootstrap.servers"].iter().any(has_several);
    for (key, value) in cluster_level_defaults(1).into_iter().filter(|_| !is_cluster) {
        if key.ends_with("replication.factor") || key.ends_with("min.isr") {
            texts.entry(key).or_insert(value);
        }
    }

    let cluster_id = variables.get("CLUSTER_ID").filter(|id| !id.is_empty());
    Ok(FromEnv {
        texts,
        cluster_id: cluster_id.map_or(DEFAULT_CLUSTER_ID, String::as_str).to_owned(),
    })
}

/// A variable's value as Kafka reads it: the image writes it into a properties file, so backslashes
/// are escapes and continue lines. Unlike in the image, a line break without a backslash stays in
/// the value, which PEM certificates need.
pub fn property_value(name: &str, value: &str) -> Result<String, Failure> {
    let mut entry = String::from("value=");
    let mut lines = value.trim_end_matches(['\n', '\r']).lines().peekable();
    while let Some(line) = lines.next() {
        entry.push_str(line);
        let is_continued = line.bytes().rev().take_while(|byte| *byte == b'\\').count() % 2 == 1;
        if lines.peek().is_some() {
            entry.push_str(if is_continued { "\n" } else { "\\n" });
        }
    }
    let mut read = properties::parse(&entry).map_err(|_| {
        Failure(format!(
            "{name} has a \\u without four hexadecimal digits. Write a backslash as \\\\, as in a \
             properties file."
        ))
    })?;
    Ok(read.remove("value").unwrap_or_default())
}

/// Adds the settings that a single-node cluster needs.
fn apply_single_node_defaults(texts: &mut Texts) -> Result<(), Failure> {
    if texts.contains_key("zookeeper.connect") {
        return Err(Failure(format!(
            "KAFKA_ZOOKEEPER_CONNECT is for a broker with ZooKeeper, which Kafka 4 does not have \
             either.\n\
             Remove this variable and the container of ZooKeeper: the node then is a cluster of \
             its own.\n\
             {QUORUM_ADVICE}\n\
             In place of AclAuthorizer, use \
             org.apache.kafka.metadata.authorizer.StandardAuthorizer."
        )));
    }

    if let Some(id) = texts.get("broker.id").cloned() {
        texts.entry("node.id".to_owned()).or_insert(id);
    }
    for (key, value) in DEFAULTS {
        texts.entry((*key).to_owned()).or_insert_with(|| (*value).to_owned());
    }

    let controller = texts["controller.listener.names"].clone();
    if !texts.contains_key("listeners") {
        let advertised =
            texts.entry("advertised.listeners".to_owned()).or_insert_with(|| ADVERTISED.to_owned());
        let listeners = on_all_interfaces(advertised);
        texts.insert("listeners".to_owned(), listeners);
    }

    if let Some(listeners) = texts.get_mut("listeners")
        && !names(listeners).any(|name| name == controller)
    {
        let is_free = |port: &u16| !listeners.contains(&format!(":{port}"));
        let port = CONTROLLER_PORTS.into_iter().find(is_free).unwrap_or(CONTROLLER_PORTS[0]);
        listeners.push_str(&format!(",{controller}://:{port}"));
        let voter = format!("{}@localhost:{port}", texts["node.id"]);
        texts.entry("controller.quorum.voters".to_owned()).or_insert(voter);
    }

    if let Some(map) = texts.get_mut("listener.security.protocol.map")
        && !names(map).any(|name| name == controller)
    {
        map.push_str(&format!(",{controller}:PLAINTEXT"));
    }
    Ok(())
}

/// The setting name for a variable: `_` becomes a dot, `__` becomes `_`, and `___` becomes `-`.
fn key(variable: &str) -> Option<String> {
    key_after(PREFIX, variable)
}

/// Converts an environment variable with the given prefix to a setting name, by the rules of
/// [`key`].
pub fn key_after(prefix: &str, variable: &str) -> Option<String> {
    let name = variable.strip_prefix(prefix)?.to_lowercase();
    let key = name.replace('_', ".").replace("...", "-").replace("..", "_");
    Some(key).filter(|key| !key.is_empty())
}

/// The variable name for a setting.
fn variable(key: &str) -> String {
    let name = key.replace('_', "__").replace('-', "___").replace('.', "_");
    format!("{PREFIX}{}", name.to_uppercase())
}

/// Rewrites each `--override KEY=VALUE` suggestion in an error message as the equivalent
/// environment variable.
pub fn in_variables(failure: Failure) -> Failure {
    let mut pieces = failure.0.split("--override ");
    let mut text = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let (key, rest) = piece.split_once('=').unwrap_or((piece, ""));
        text.push_str(&format!("{}={rest}", variable(key)));
    }
    Failure(text)
}

/// Derives `listeners` from the advertised listeners, by replacing each host with `0.0.0.0`.
fn on_all_interfaces(advertised: &str) -> String {
    let listener = |listener: &str| match (listener.split_once("://"), listener.rsplit_once(':')) {
        (Some((name, _)), Some((_, port))) => format!("{name}://0.0.0.0:{port}"),
        _ => listener.to_owned(),
    };
    advertised.split(',').map(listener).collect::<Vec<_>>().join(",")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn texts(pairs: &[(&str, &str)]) -> Texts {
        pairs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
    }

    fn of(file: Texts, variables: Texts) -> Result<FromEnv, Failure> {
        super::of(file, variables, Path::new("/nonexistent"))
    }

    #[test]
    fn values_are_read_as_in_a_properties_file() {
        for (value, expected) in [
            (
                "Module required \\\n  user_a=\"a\" \\\r\n  user_b=\"b\";\n",
                "Module required user_a=\"a\" user_b=\"b\";",
            ),
            (r"RULE:^CN=(.*)\\.example$/$1/", r"RULE:^CN=(.*)\.example$/$1/"),
            ("-----BEGIN-----\nAAAA\n-----END-----\n", "-----BEGIN-----\nAAAA\n-----END-----"),
            ("a=b:c #d é", "a=b:c #d é"),
            ("", ""),
        ] {
            let found = of(Texts::new(), texts(&[("KAFKA_SOME_SETTING", value)])).expect("valid");
            assert_eq!(found.texts["some.setting"], expected);
        }
        let malformed =
            of(Texts::new(), texts(&[("KAFKA_X", r"C:\users")])).expect_err("no escape");
        assert!(malformed.0.starts_with("KAFKA_X has a"), "{malformed}");
    }

    /// Uses the environment variables of Apache Kafka's example
    /// `docker/examples/docker-compose-files/single-node/ssl`.
    #[test]
    fn stores_and_passwords_are_found_in_the_directory_of_secrets() {
        let secrets = headwater_testkit::TempDir::new("secrets");
        let variables = texts(&[
            (
                "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP",
                "SSL:SSL,CONTROLLER:PLAINTEXT,SSL-INTERNAL:SSL",
            ),
            ("KAFKA_ADVERTISED_LISTENERS", "SSL://localhost:9093,SSL-INTERNAL://broker:19093"),
            ("KAFKA_LISTENERS", "SSL://:9093,CONTROLLER://:29093,SSL-INTERNAL://:19093"),
            ("KAFKA_CONTROLLER_QUORUM_VOTERS", "1@broker:29093"),
            ("KAFKA_INTER_BROKER_LISTENER_NAME", "SSL-INTERNAL"),
            ("KAFKA_SSL_KEYSTORE_FILENAME", "keystore.jks"),
            ("KAFKA_SSL_KEYSTORE_CREDENTIALS", "keystore_creds"),
            ("KAFKA_SSL_KEY_CREDENTIALS", "key_creds"),
            ("KAFKA_SSL_TRUSTSTORE_FILENAME", "truststore.jks"),
            ("KAFKA_SSL_TRUSTSTORE_CREDENTIALS", "truststore_creds"),
            ("KAFKA_SSL_CLIENT_AUTH", "required"),
        ]);
        let read = || super::of(Texts::new(), variables.clone(), &secrets);

        let missing = read().expect_err("no files");
        assert!(missing.0.starts_with("KAFKA_SSL_KEYSTORE_FILENAME names "), "{missing}");

        let files =
            [("keystore_creds", "one\n"), ("key_creds", "two\r\n"), ("truststore_creds", "three")];
        for (name, text) in files.into_iter().chain([("keystore.jks", ""), ("truststore.jks", "")])
        {
            std::fs::write(secrets.join(name), text).expect("written");
        }
        let found = read().expect("valid").texts;

        let passwords = ["ssl.keystore.password", "ssl.key.password", "ssl.truststore.password"];
        assert_eq!(passwords.map(|setting| found[setting].as_str()), ["one", "two", "three"]);
        assert_eq!(Path::new(&found["ssl.keystore.location"]), secrets.join("keystore.jks"));
        assert_eq!(Path::new(&found["ssl.truststore.location"]), secrets.join("truststore.jks"));
        assert!(
            !found
                .keys()
                .any(|setting| setting.ends_with("filename") || setting.ends_with("credentials"))
        );
        settings::check(&found).expect("a node starts with it");
    }

    #[test]
    fn listeners_get_their_users_from_the_jaas_file() {
        let directory = headwater_testkit::TempDir::new("jaas");
        let file = directory.join("jaas.conf");
        let plain = "org.apache.kafka.common.security.plain.PlainLoginModule";
        let options = format!("-Xmx1G -Djava.security.auth.login.config={}", file.display());
        let own = format!("{plain} required user_own=\"o\";");
        let variables = texts(&[
            (
                "KAFKA_ADVERTISED_LISTENERS",
                "SASL_PLAINTEXT://host:9092,OUTER://host:9094,OWN://host:9095",
            ),
            (
                "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP",
                "SASL_PLAINTEXT:SASL_PLAINTEXT,OUTER:SASL_PLAINTEXT,OWN:SASL_PLAINTEXT",
            ),
            ("KAFKA_INTER_BROKER_LISTENER_NAME", "SASL_PLAINTEXT"),
            ("KAFKA_SASL_ENABLED_MECHANISMS", "PLAIN,SCRAM-SHA-256"),
            ("KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL", "PLAIN"),
            ("KAFKA_LISTENER_NAME_OWN_PLAIN_SASL_JAAS_CONFIG", &own),
            ("KAFKA_OPTS", &options),
        ]);

        let missing = of(Texts::new(), variables.clone()).expect_err("no file");
        assert!(missing.0.starts_with("KAFKA_OPTS names the JAAS file "), "{missing}");

        let text = format!(
            "\u{feff}KafkaServer {{\r\n  {plain} required // the broker\r\n  username=\"admin\" \
             password=\"a;}}\" user_admin=\"a;}}\";\r\n  {plain} required user_bob=\"b\";\r\n}};\n\
             outer.KafkaServer {{ {plain} required user_eve=\"e\"; }};\nClient {{ }};\n"
        );
        std::fs::write(&file, text).expect("written");
        let config = settings::check(&of(Texts::new(), variables).expect("valid").texts)
            .expect("a node starts with it");

        let passwords = |listener: &str| {
            let logins = config.logins(listener).expect("it has SASL");
            ["admin", "bob", "eve", "own"]
                .map(|user| logins.password(user).unwrap_or_default().to_owned())
        };
        assert_eq!(passwords("SASL_PLAINTEXT"), ["a;}", "b", "", ""]);
        assert_eq!(passwords("OUTER"), ["", "", "e", ""]);
        assert_eq!(passwords("OWN"), ["", "", "", "o"]);
    }

    #[test]
    fn variable_names_map_to_setting_names() {
        let cases = [
            ("KAFKA_NODE_ID", Some("node.id")),
            ("KAFKA_LISTENER_NAME_SASL__SSL_X", Some("listener.name.sasl_ssl.x")),
            ("KAFKA_A___B", Some("a-b")),
            ("KAFKA_", None),
            ("PATH", None),
        ];
        for (variable, expected) in cases {
            assert_eq!(key(variable).as_deref(), expected, "{variable}");
            if let Some(key) = expected {
                assert_eq!(super::variable(key), variable);
            }
        }
    }

    #[test]
    fn advice_names_variables() {
        let advice =
            "No.\nTo go on: --override headwater.lower.features=a.b,c\nor --override x_y=1"
                .to_owned();
        let expected = "No.\nTo go on: KAFKA_HEADWATER_LOWER_FEATURES=a.b,c\nor KAFKA_X__Y=1";
        assert_eq!(in_variables(Failure(advice)).0, expected);
    }

    #[test]
    fn variables_override_the_file_and_jvm_options_are_ignored() {
        let file = texts(&[("node.id", "1"), ("num.partitions", "3")]);
        let variables = texts(&[
            ("KAFKA_NODE_ID", "7"),
            ("KAFKA_PROCESS_ROLES", "broker"),
            ("KAFKA_HEAP_OPTS", "-Xmx1G"),
            ("KAFKA_ADVERTISED_LISTENERS", "A://host:1,B://[::1]:2"),
            ("CLUSTER_ID", "c"),
        ]);

        let found = of(file, variables).expect("valid");
        let expected = texts(&[
            ("node.id", "7"),
            ("process.roles", "broker"),
            ("num.partitions", "3"),
            ("advertised.listeners", "A://host:1,B://[::1]:2"),
            ("listeners", "A://0.0.0.0:1,B://0.0.0.0:2"),
            ("offsets.topic.replication.factor", "1"),
            ("transaction.state.log.replication.factor", "1"),
            ("transaction.state.log.min.isr", "1"),
            ("share.coordinator.state.topic.replication.factor", "1"),
            ("share.coordinator.state.topic.min.isr", "1"),
        ]);
        assert_eq!((found.texts, found.cluster_id.as_str()), (expected, "c"));

        let nothing = of(Texts::new(), Texts::new()).expect("valid");
        assert_eq!(nothing.cluster_id, DEFAULT_CLUSTER_ID);

        let own =
            of(Texts::new(), texts(&[("KAFKA_HEADWATER_FAULTS", "fetch:1x:drop")])).expect("valid");
        assert_eq!(own.texts["headwater.faults"], "fetch:1x:drop");
        assert_eq!(own.texts.len(), nothing.texts.len() + 1, "the rest is as without any");

        let controller = texts(&[
            ("KAFKA_PROCESS_ROLES", "controller"),
            ("KAFKA_ADVERTISED_LISTENERS", "A://host:1"),
        ]);
        assert!(of(Texts::new(), controller).is_err());
    }

    #[test]
    fn a_node_without_roles_is_a_single_node_cluster() {
        let of = |variables: &[(&str, &str)]| of(Texts::new(), texts(variables));
        let is = |found: FromEnv, expected: &[(&str, &str)]| {
            for (key, value) in expected {
                assert_eq!(found.texts.get(*key).map(String::as_str), Some(*value), "{key}");
            }
            settings::check(&found.texts).expect("a node starts with it");
        };

        let everywhere = "PLAINTEXT://0.0.0.0:9092,CONTROLLER://:9093";
        is(
            of(&[]).expect("valid"),
            &[("listeners", everywhere), ("controller.quorum.voters", "1@localhost:9093")],
        );
        is(
            of(&[("KAFKA_NUM_PARTITIONS", "3")]).expect("valid"),
            &[("num.partitions", "3"), ("listeners", everywhere)],
        );

        // Environment variables written for a ZooKeeper-mode broker also start a single-node
        // cluster, once `zookeeper.connect` is removed.
        let old = [
            ("KAFKA_BROKER_ID", "3"),
            ("KAFKA_ADVERTISED_LISTENERS", "IN://kafka:9093,OUT://localhost:9092"),
            ("KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", "IN:PLAINTEXT,OUT:PLAINTEXT"),
            ("KAFKA_INTER_BROKER_LISTENER_NAME", "IN"),
        ];
        is(
            of(&old).expect("valid"),
            &[
                ("node.id", "3"),
                ("listeners", "IN://0.0.0.0:9093,OUT://0.0.0.0:9092,CONTROLLER://:19093"),
                ("controller.quorum.voters", "3@localhost:19093"),
                (
                    "listener.security.protocol.map",
                    "IN:PLAINTEXT,OUT:PLAINTEXT,CONTROLLER:PLAINTEXT",
                ),
            ],
        );

        let zookeeper =
            of(&[("KAFKA_ZOOKEEPER_CONNECT", "zookeeper:2181")]).expect_err("there is none");
        assert!(zookeeper.0.contains("Remove this variable"), "{zookeeper}");
        assert!(zookeeper.0.contains("KAFKA_CONTROLLER_QUORUM_VOTERS"), "{zookeeper}");

        let taken = [("KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://a:19093,SSL://b:9093")];
        let voters = &of(&taken).expect("valid").texts["controller.quorum.voters"];
        assert_eq!(voters, "1@localhost:29093");
    }

    #[test]
    fn a_single_node_that_looks_like_one_of_several_is_recognized() {
        let sign =
            |variables| sign_of_cluster(&of(Texts::new(), texts(variables)).expect("valid").texts);

        assert_eq!(sign(&[("KAFKA_BROKER_ID", "1")]), None);
        assert_eq!(sign(&[("KAFKA_BROKER_ID", "2")]).as_deref(), Some("node.id=2"));
        assert_eq!(
            sign(&[("KAFKA_DEFAULT_REPLICATION_FACTOR", "3")]).as_deref(),
            Some("default.replication.factor=3")
        );
        let voters = ("KAFKA_CONTROLLER_QUORUM_VOTERS", "1@a:9093,2@b:9093");
        assert_eq!(sign(&[("KAFKA_BROKER_ID", "2"), voters]), None);
    }
}
