//! Selects what the Docker image runs. `server --from-env` starts a service instead of a node if it
//! gets the environment variables of that service's usual image.

mod console;

use std::io::Write as _;
use std::process::ExitCode;

use headwater_client::config::{Properties, providers};
use serde_json::{Value, json};

use super::kafka::{ksql_start, registry_start, rest_start};
use super::server::{self, ServerArguments, from_env};
use crate::failure::Failure;
use crate::{services, settings};

struct Role {
    /// The environment variables that give this service its bootstrap servers. Setting any of them
    /// makes the container run this service.
    selectors: &'static [&'static str],
    /// Converts the environment to the service's settings.
    settings: fn(&Properties) -> Result<Properties, Failure>,
    /// The port without a `listeners` or `port` setting.
    default_port: u16,
    /// The HTTP path for the health check.
    health_path: &'static str,
    run: fn(Properties) -> Result<(), Failure>,
}

const ROLES: &[Role] = &[
    Role {
        selectors: &["SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS"],
        settings: |variables| settings_after("SCHEMA_REGISTRY_", variables),
        default_port: 8081,
        health_path: "/config",
        run: |settings| {
            registry_start::run(providers::resolve_for_client(settings)?, "SCHEMA_REGISTRY_*")
        },
    },
    Role {
        selectors: &["CONNECT_BOOTSTRAP_SERVERS", DEBEZIUM_SELECTOR],
        settings: connect_settings,
        default_port: 8083,
        health_path: "/health",
        run: |settings| services::run_connect_worker(settings, None),
    },
    Role {
        selectors: &["KSQL_BOOTSTRAP_SERVERS", "KSQL_KSQL_STREAMS_BOOTSTRAP_SERVERS"],
        settings: ksql_settings,
        default_port: 8088,
        health_path: "/healthcheck",
        run: |settings| ksql_start::run(providers::resolve_for_client(settings)?, "KSQL_*"),
    },
    Role {
        selectors: &["KAFKA_REST_BOOTSTRAP_SERVERS", "KAFKA_REST_CLIENT_BOOTSTRAP_SERVERS"],
        settings: |variables| settings_after("KAFKA_REST_", variables),
        default_port: 8082,
        health_path: "/brokers",
        run: |settings| rest_start::run(providers::resolve_for_client(settings)?, "KAFKA_REST_*"),
    },
    Role {
        selectors: &[
            "KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS",
            "KAFKA_CLUSTERS_0_BOOTSTRAP_SERVERS",
            "kafka.clusters.0.bootstrapServers",
        ],
        settings: console::kafbat_settings,
        default_port: 8080,
        health_path: "/health",
        run: console::run,
    },
    Role {
        selectors: &["CONTROL_CENTER_BOOTSTRAP_SERVERS"],
        settings: console::control_center_settings,
        default_port: 9021,
        health_path: "/health",
        run: console::run,
    },
];

/// Describes each service role as JSON for the generated manual: the environment variables that
/// select it, its default port and its health check path.
pub fn definitions() -> Value {
    ROLES
        .iter()
        .map(|role| {
            json!({
                "selectors": role.selectors,
                "port": role.default_port,
                "health_path": role.health_path
            })
        })
        .collect()
}

/// The environment variable that shows that the configuration was written for Debezium's container
/// image. `BOOTSTRAP_SERVERS` is too common to show that.
const DEBEZIUM_SELECTOR: &str = "CONFIG_STORAGE_TOPIC";
/// The worker settings that Debezium's container image reads from environment variables without the
/// `CONNECT_` prefix, as (variable, setting, default).
const DEBEZIUM_SETTINGS: &[(&str, &str, Option<&str>)] = &[
    ("BOOTSTRAP_SERVERS", "bootstrap.servers", None),
    ("GROUP_ID", "group.id", Some("1")),
    (DEBEZIUM_SELECTOR, "config.storage.topic", None),
    ("OFFSET_STORAGE_TOPIC", "offset.storage.topic", None),
    ("STATUS_STORAGE_TOPIC", "status.storage.topic", Some("connect-status")),
    ("KEY_CONVERTER", "key.converter", Some("org.apache.kafka.connect.json.JsonConverter")),
    ("VALUE_CONVERTER", "value.converter", Some("org.apache.kafka.connect.json.JsonConverter")),
    ("ADVERTISED_HOST_NAME", "rest.advertised.host.name", None),
    ("REST_HOST_NAME", "rest.host.name", None),
    ("REST_PORT", "rest.port", None),
];

/// Prefixes of environment variables that indicate a service's container, such as Schema
/// Registry's, each with the variable that makes the image run that service.
const SERVICE_VARIABLES: &[(&[&str], &str)] = &[
    (
        &["SCHEMA_REGISTRY_KAFKA", "SCHEMA_REGISTRY_HOST_NAME", "SCHEMA_REGISTRY_LISTENERS"],
        ROLES[0].selectors[0],
    ),
    (&["CONNECT_GROUP_ID", "CONNECT_CONFIG_STORAGE_"], ROLES[1].selectors[0]),
    (&["KSQL_LISTENERS", "KSQL_KSQL_"], ROLES[2].selectors[0]),
    (
        &["KAFKA_REST_ZOOKEEPER_", "KAFKA_REST_HOST_NAME", "KAFKA_REST_LISTENERS"],
        ROLES[3].selectors[0],
    ),
    (
        &[
            "KAFKA_CLUSTERS_",
            "kafka.clusters",
            "DYNAMIC_CONFIG_ENABLED",
            "KAFKA_BROKERCONNECT",
            "AKHQ_CONFIGURATION",
        ],
        ROLES[4].selectors[0],
    ),
];

pub fn run(arguments: &ServerArguments) -> Result<ExitCode, Failure> {
    let variables = from_env::variables();
    let Some(role) = select(&variables)? else {
        return if arguments.print_health_url {
            Ok(ExitCode::SUCCESS)
        } else {
            server::run(arguments)
        };
    };
    if arguments.print_config {
        return Ok(ExitCode::SUCCESS);
    }

    let mut settings = (role.settings)(&variables)?;
    settings::apply_overrides(&mut settings, &arguments.overrides)?;
    let port = settings.remove("port").unwrap_or_else(|| role.default_port.to_string());
    let listener =
        settings.entry("listeners".to_owned()).or_insert_with(|| format!("http://0.0.0.0:{port}"));
    if arguments.print_health_url {
        let url = listener
            .replace("://0.0.0.0:", "://:")
            .replace("://:", "://127.0.0.1:")
            .replace("[::]", "[::1]");
        writeln!(std::io::stdout(), "{}{}", url.trim_end_matches('/'), role.health_path)
            .map_err(|error| Failure::about("standard output", error))?;
    } else {
        (role.run)(settings)?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Determines from a container's environment variables which service to run; `None` means a Kafka
/// node. Variables that configure a node take precedence, because containers often share one
/// environment file.
fn select(variables: &Properties) -> Result<Option<&'static Role>, Failure> {
    if from_env::describes_node(variables) {
        return Ok(None);
    }
    let selector = |role: &Role| role.selectors.iter().find(|name| variables.contains_key(**name));
    match Vec::from_iter(ROLES.iter().filter_map(|role| Some((role, selector(role)?))))[..] {
        [] => {}
        [(role, _)] => return Ok(Some(role)),
        [(_, first), (_, second), ..] => {
            return Err(Failure(format!(
                "{first} and {second} select different services. Run each in its own container."
            )));
        }
    }
    for (starts, selector) in SERVICE_VARIABLES {
        if let Some(name) =
            variables.keys().find(|name| starts.iter().any(|start| name.starts_with(start)))
        {
            return Err(Failure(format!(
                "{name} configures a service. Set {selector} to start it, or KAFKA_NODE_ID to \
                 start a broker."
            )));
        }
    }
    Ok(None)
}

fn settings_after(prefix: &str, variables: &Properties) -> Result<Properties, Failure> {
    let mut settings = Properties::new();
    // Skip the `NAME_PORT=tcp://…` variables that Kubernetes sets for each service in the
    // namespace.
    for (name, value) in variables.iter().filter(|(_, value)| !value.starts_with("tcp://")) {
        let Some(key) = from_env::key_after(prefix, name) else { continue };
        let is_for_jvm =
            key.ends_with("opts") || key.starts_with("log4j.") || key.starts_with("jmx.");
        // Skip JVM options, and variables such as `SCHEMA_REGISTRY_URL`, which configure clients.
        if !is_for_jvm && key != "url" {
            settings.insert(key, from_env::property_value(name, value)?);
        }
    }
    Ok(settings)
}

/// Extracts the Java system properties (`-DNAME=VALUE`) from the JVM options in the environment
/// variable `name`.
fn system_properties(variables: &Properties, name: &str) -> Properties {
    let options = variables.get(name).map_or("", String::as_str).split_whitespace();
    let pairs = options.filter_map(|option| option.strip_prefix("-D")?.split_once('='));
    pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
}

/// Collects settings from `KSQL_*` environment variables and from the system properties in
/// `KSQL_OPTS`. As in ksqlDB, system properties take precedence.
fn ksql_settings(variables: &Properties) -> Result<Properties, Failure> {
    let mut settings = settings_after("KSQL_", variables)?;
    settings.extend(system_properties(variables, "KSQL_OPTS"));
    Ok(settings)
}

fn connect_settings(variables: &Properties) -> Result<Properties, Failure> {
    let mut settings = settings_after("CONNECT_", variables)?;
    for (variable, setting, default) in
        DEBEZIUM_SETTINGS.iter().filter(|_| variables.contains_key(DEBEZIUM_SELECTOR))
    {
        if let Some(value) = variables.get(*variable).map(String::as_str).or(*default) {
            settings.entry((*setting).to_owned()).or_insert_with(|| value.to_owned());
        }
    }
    let host = settings.remove("rest.host.name").unwrap_or_else(|| "0.0.0.0".to_owned());
    let port = settings.remove("rest.port").unwrap_or_else(|| "8083".to_owned());
    settings.entry("listeners".to_owned()).or_insert_with(|| format!("http://{host}:{port}"));
    Ok(settings)
}

#[cfg(test)]
mod tests {
    use super::*;

    pub(super) fn variables(text: &str) -> Properties {
        headwater_base::properties::parse(&text.replace(' ', "\n")).expect("variables")
    }

    #[test]
    fn a_bootstrap_variable_selects_its_role_and_a_nodes_variables_win() {
        let port =
            |text| select(&variables(text)).map(|role| role.map(|role| role.default_port)).ok();
        assert_eq!(
            port("SCHEMA_REGISTRY_URL=u KSQL_URL=u KAFKA_REST_URL=u BOOTSTRAP_SERVERS=b"),
            Some(None)
        );
        assert_eq!(port("CONNECT_BOOTSTRAP_SERVERS=b KAFKA_CFG_NODE_ID=1"), Some(None));
        assert_eq!(
            port("CONNECT_BOOTSTRAP_SERVERS=b KAFKA_HEAP_OPTS=x SCHEMA_REGISTRY_URL=u"),
            Some(Some(8083))
        );
        assert_eq!(port("KAFKA_REST_BOOTSTRAP_SERVERS=b"), Some(Some(8082)));
        assert_eq!(port("KSQL_BOOTSTRAP_SERVERS=b CONNECT_BOOTSTRAP_SERVERS=b"), None);
        assert_eq!(port("SCHEMA_REGISTRY_KAFKASTORE_CONNECTION_URL=zookeeper"), None);
        assert_eq!(port("kafka.clusters.0.bootstrapServers=b"), Some(Some(8080)));
        assert_eq!(port("kafka.clusters.0.name=b"), None);
    }

    #[test]
    fn system_properties_in_ksql_opts_are_settings() {
        let mut given = variables("KSQL_BOOTSTRAP_SERVERS=b KSQL_KSQL_SERVICE_ID=old");
        let options = "-Xmx1G -Dksql.service.id=new -Dauthentication.method=BASIC";
        given.insert("KSQL_OPTS".to_owned(), options.to_owned());
        assert_eq!(
            ksql_settings(&given).expect("valid"),
            variables("bootstrap.servers=b ksql.service.id=new authentication.method=BASIC")
        );
    }

    #[test]
    fn debeziums_variables_make_a_worker_file() {
        let text = "BOOTSTRAP_SERVERS=b CONFIG_STORAGE_TOPIC=c CONNECT_GROUP_ID=g REST_PORT=1 \
                    CONNECT_PORT=tcp://a";
        let settings = connect_settings(&variables(text)).expect("valid");
        let found = ["bootstrap.servers", "group.id", "listeners", "port"]
            .map(|key| settings.get(key).map(String::as_str));
        assert_eq!(found, [Some("b"), Some("g"), Some("http://0.0.0.0:1"), None]);
    }
}
