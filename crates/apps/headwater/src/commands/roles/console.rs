//! Runs the console as a replacement for a Kafbat UI or Confluent Control Center container,
//! configured by their environment variables.

use headwater_client::config::Properties;

use super::{settings_after, system_properties};
use crate::commands::kafka::registry_start::listen;
use crate::failure::Failure;
use crate::remote::servers;
use crate::services::{self, ALLOW_PUBLIC, Plan};

/// The prefix of Kafka client settings.
const CLIENT: &str = "client.";

/// The name prefixes of environment variables with which other Kafka UIs restrict access to the UI
/// or to data, each with the value that disables the restriction. Spring accepts several spellings,
/// so only letters and digits are compared.
const RESTRICTIONS: &[(&str, &str)] = &[
    ("AUTHTYPE", "DISABLED"),
    ("AUTHENABLED", "false"),
    ("RBAC", ""),
    ("SERVERSSL", "false"),
    ("SERVERADDRESS", "0.0.0.0"),
    // Treat Spring configuration variables as access restrictions too, because they can set any
    // other restriction in this list.
    ("SPRINGCONFIG", ""),
    ("SPRINGAPPLICATIONJSON", ""),
    ("KAFKACLUSTERS0MASKING", ""),
    ("KAFKACLUSTERS0AUDIT", "false"),
    ("CONTROLCENTERRESTAUTHENTICATIONMETHOD", "NONE"),
    ("CONTROLCENTERRESTSSL", ""),
    ("CONTROLCENTERAUTH", ""),
    ("CONTROLCENTERMETADATA", ""),
    ("CONTROLCENTERTOPICINSPECTIONENABLE", "true"),
    ("CONTROLCENTERBROKERCONFIGEDITENABLE", "true"),
];

fn refuse_restrictions(variables: &Properties) -> Result<(), Failure> {
    for (name, value) in variables.iter().filter(|(_, value)| !value.is_empty()) {
        let letters = name.to_ascii_uppercase().replace(['_', '-', '.'], "");
        if RESTRICTIONS
            .iter()
            .any(|(start, off)| letters.starts_with(start) && !value.eq_ignore_ascii_case(off))
        {
            return Err(Failure(format!(
                "The console would not enforce {name}. It authenticates and authorizes by the \
                 cluster's users and ACLs; see docs/operate/console.md."
            )));
        }
    }
    Ok(())
}

/// Returns all Spring settings, normalized to environment variable names. Spring also reads JVM
/// system properties, which take precedence, and variables with names such as
/// `kafka.clusters[0].read-only`.
fn spring_variables(environment: &Properties) -> Result<Properties, Failure> {
    let [tool_options, options] =
        ["JAVA_TOOL_OPTIONS", "JAVA_OPTS"].map(|name| system_properties(environment, name));
    let mut variables = Properties::new();
    for source in [environment, &tool_options, &options] {
        refuse_restrictions(source)?;
        for (name, value) in source {
            let usual_name =
                name.to_ascii_uppercase().replace(['.', '['], "_").replace(['-', ']'], "");
            variables.insert(usual_name, value.clone());
        }
    }
    Ok(variables)
}

pub(super) fn kafbat_settings(environment: &Properties) -> Result<Properties, Failure> {
    let variables = spring_variables(environment)?;
    let mut given = settings_after("KAFKA_CLUSTERS_0_", &variables)?;

    let mut settings = Properties::new();
    for (prefix, service) in
        [("schemaregistryauth", "schema.registry"), ("kafkaconnect.0", "connect")]
    {
        let user = given.remove(&format!("{prefix}.username"));
        let password = given.remove(&format!("{prefix}.password"));
        if let (Some(user), Some(password)) = (user, password) {
            settings
                .insert(format!("{service}.basic.auth.user.info"), format!("{user}:{password}"));
        }
    }

    for (key, value) in given {
        let name = match key.replace('.', "").as_str() {
            "bootstrapservers" => "client.bootstrap.servers",
            "name" => "cluster.name",
            "readonly" => "read.only",
            "schemaregistry" => "schema.registry.url",
            "kafkaconnect0address" => "connect.url",
            "kafkaconnect0name" => continue,
            "ksqldbserver" => "sql.url",
            "ssltruststorelocation" => "client.ssl.truststore.location",
            "ssltruststorepassword" => "client.ssl.truststore.password",
            _ => &key,
        };
        settings.insert(name.replacen("properties.", CLIENT, 1), value);
    }
    settings.extend(variables.get("SERVER_PORT").map(|port| ("port".to_owned(), port.clone())));

    for name in variables
        .keys()
        .filter(|name| name.starts_with("KAFKA_CLUSTERS_1_") || name.starts_with("SERVER_SERVLET_"))
    {
        tracing::warn!("{name} has no effect: the console shows one cluster, at the root path");
    }
    Ok(settings)
}

pub(super) fn control_center_settings(variables: &Properties) -> Result<Properties, Failure> {
    refuse_restrictions(variables)?;
    let rename = |key: String| match key.as_str() {
        "bootstrap.servers" => format!("{CLIENT}{key}"),
        "rest.listeners" => "listeners".to_owned(),
        _ if key.starts_with("ksql.") && key.ends_with(".url") && !key.contains(".advertised.") => {
            "sql.url".to_owned()
        }
        _ if key.starts_with("connect.") && key.ends_with(".cluster") => "connect.url".to_owned(),
        _ if ["streams.security.", "streams.sasl.", "streams.ssl."]
            .iter()
            .any(|it| key.starts_with(it)) =>
        {
            key.replacen("streams.", CLIENT, 1)
        }
        _ => key,
    };
    Ok(settings_after("CONTROL_CENTER_", variables)?
        .into_iter()
        .map(|(key, value)| (rename(key), value))
        .collect())
}

/// The first of a list of addresses. Control Center also accepts them without a scheme.
fn first_url(addresses: &str) -> String {
    let first = addresses.split(',').next().unwrap_or_default().trim();
    if first.is_empty() || first.contains("://") {
        first.to_owned()
    } else {
        format!("http://{first}")
    }
}

pub(super) fn run(mut settings: Properties) -> Result<(), Failure> {
    let mut plan = Plan::default();
    listen(&mut settings, &mut plan).map_err(Failure::of)?;
    plan.set(ALLOW_PUBLIC, "true");
    if let Some(workers) = settings.get_mut("connect.url") {
        *workers = first_url(workers);
    }

    for (key, value) in settings {
        match key.strip_prefix(CLIENT) {
            Some(name) => drop(plan.client.insert(name.to_owned(), value)),
            None => plan.set(&key, value),
        }
    }
    if let Some(brokers) = plan.client.get_mut("bootstrap.servers") {
        *brokers = Vec::from_iter(brokers.split(',').filter_map(servers::whole)).join(",");
    }
    services::run(plan, &["console".to_owned()], services::directory_of_port, |url| {
        tracing::info!(url, "the console is ready")
    })
}

#[cfg(test)]
mod tests {
    use super::super::tests::variables;
    use super::*;

    #[test]
    fn kafbats_variables_become_settings_and_its_protections_are_refused() {
        let text = "KAFKA_CLUSTERS_0_READ_ONLY=true \
                    KAFKA_CLUSTERS_0_PROPERTIES_SECURITY_PROTOCOL=SSL AUTH_TYPE=disabled \
                    SERVER_PORT=1";
        assert_eq!(
            kafbat_settings(&variables(text)).expect("valid"),
            variables("read.only=true client.security.protocol=SSL port=1")
        );
        for name in [
            "AUTH_TYPE",
            "auth.type",
            "KAFKA_CLUSTERS_0_MASKING_0_TYPE",
            "SPRING_CONFIG_ADDITIONAL-LOCATION",
        ] {
            assert!(
                kafbat_settings(&variables(&format!("{name}=x"))).expect_err(name).0.contains(name)
            );
        }
    }

    #[test]
    fn the_connect_cluster_of_either_ui_is_adopted() {
        let text = "KAFKA_CLUSTERS_0_KAFKACONNECT_0_NAME=n KAFKA_CLUSTERS_0_KAFKACONNECT_0_ADDRESS=w \
                    KAFKA_CLUSTERS_0_KAFKACONNECT_0_USERNAME=a KAFKA_CLUSTERS_0_KAFKACONNECT_0_PASSWORD=b";
        assert_eq!(
            kafbat_settings(&variables(text)).expect("valid"),
            variables("connect.url=w connect.basic.auth.user.info=a:b")
        );

        let text = "CONTROL_CENTER_CONNECT_CONNECT-DEFAULT_CLUSTER=w";
        assert_eq!(
            control_center_settings(&variables(text)).expect("valid"),
            variables("connect.url=w")
        );
        assert_eq!(["a:1,b:2", "https://a"].map(first_url), ["http://a:1", "https://a"]);
    }

    #[test]
    fn springs_other_spellings_apply_too() {
        for text in [
            "kafka.clusters.0.readOnly=true",
            "kafka.clusters[0].read-only=true",
            "KAFKA_CLUSTERS_0_READONLY=false JAVA_OPTS=-Dkafka.clusters.0.readOnly=true",
        ] {
            assert_eq!(kafbat_settings(&variables(text)).expect(text), variables("read.only=true"));
        }
        for text in ["JAVA_OPTS=-Dauth.type=LOGIN_FORM", "JAVA_TOOL_OPTIONS=-Dauth.type=LDAP"] {
            assert!(kafbat_settings(&variables(text)).expect_err(text).0.contains("auth.type"));
        }
    }
}
