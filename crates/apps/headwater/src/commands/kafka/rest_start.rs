//! `kafka-rest-start FILE`: runs only the REST Proxy, configured by a Confluent REST Proxy
//! properties file.
//!
//! Startup fails for a setting that Headwater's REST Proxy does not implement, if it restricts
//! access or changes which records are written or read. Other unknown settings only cause a warning.

use std::path::Path;

use headwater_client::config::Properties;
use headwater_tools::console::Console;

use super::registry_start::{SettingsError, listen, read_file, restrictions};
use crate::failure::Failure;
use crate::remote::servers;
use crate::services::{self, ALLOW_PUBLIC, Plan};
use crate::terminal::logging::{self, LogFormat};

/// Name prefixes of settings that restrict access, each with the value that turns it off.
const RESTRICTIONS: &[(&str, &str)] = &[
    ("kafka.rest.resource.extension.class", ""),
    ("confluent.rest.auth.", ""),
    ("api.endpoints.", ""),
    ("api.v2.enable", "true"),
    ("api.v3.enable", "true"),
    ("api.v3.produce.rate.limit.enabled", "false"),
    ("rate.limit.enable", "false"),
    ("csrf.prevention.enable", "false"),
    // Separate security protocols for producers and consumers are unsupported: all Kafka clients
    // share the `client.` settings.
    ("producer.security.protocol", "PLAINTEXT"),
    ("consumer.security.protocol", "PLAINTEXT"),
];

/// Unsupported settings of the Kafka clients and serializers that affect delivery, each with the
/// value that has no effect.
const UNSUPPORTED: &[(&str, &str)] = &[
    ("group.instance.id", ""),
    ("transactional.id", ""),
    ("auto.register.schemas", "true"),
    ("use.latest.version", "false"),
    ("normalize.schemas", "false"),
    ("key.subject.name.strategy", TOPIC_NAME_STRATEGY),
    ("value.subject.name.strategy", TOPIC_NAME_STRATEGY),
];

/// The packages of interceptors that only observe records. They are ignored with a warning.
const OBSERVING_INTERCEPTORS: [&str; 4] = [
    "io.confluent.monitoring.clients.interceptor.",
    "io.opentelemetry.",
    "io.opentracing.",
    "brave.kafka.",
];
const DEFAULT_PARTITIONER: &str = "org.apache.kafka.clients.producer.internals.DefaultPartitioner";
const TOPIC_NAME_STRATEGY: &str = "io.confluent.kafka.serializers.subject.TopicNameStrategy";

pub fn main(arguments: &[String], console: &mut Console) -> i32 {
    let outcome = match arguments {
        [file] if !file.starts_with('-') => logging::start(None, "info", LogFormat::Text)
            .and_then(|()| run(read_file(Path::new(file), "8082")?, file)),
        _ => Err(Failure("USAGE: kafka-rest-start kafka-rest.properties".to_owned())),
    };
    outcome.map_err(|failure| console.error_line(failure.0)).is_err().into()
}

/// Runs the service until a signal. `source` names where the settings came from.
pub fn run(file: Properties, source: &str) -> Result<(), Failure> {
    let plan = translate(file).map_err(|why| Failure::about(source, why))?;
    services::run(
        plan,
        &["rest".to_owned()],
        |_| None,
        |url| tracing::info!(url, "the REST Proxy is ready"),
    )
}

fn translate(mut file: Properties) -> Result<Plan, SettingsError> {
    file.values_mut().for_each(|value| *value = value.trim().to_owned());

    let refused = restrictions(&file, RESTRICTIONS).join(", ");
    if !refused.is_empty() {
        return Err(SettingsError::NotEnforced {
            service: "proxy",
            names: refused,
            page: "docs/develop/rest-proxy.md",
        });
    }

    let unsupported = unsupported(&file).join(", ");
    if !unsupported.is_empty() {
        return Err(SettingsError::AffectsDelivery { names: unsupported });
    }

    // Kafka 4 has removed this class. It placed keys as the built-in partitioner does.
    let partitioners = ["producer.partitioner.class", "client.partitioner.class"];
    let partitioner = partitioners.map(|key| file.remove(key)).into_iter().flatten().next();
    if let Some(class) = partitioner.filter(|it| !it.is_empty() && it != DEFAULT_PARTITIONER) {
        file.insert(partitioners[0].to_owned(), class);
    }

    let mut plan = Plan::default();
    file.entry("port".to_owned()).or_insert_with(|| "8082".to_owned());
    listen(&mut file, &mut plan)?;
    plan.set(ALLOW_PUBLIC, "true");

    plan.client.insert("bootstrap.servers".to_owned(), "localhost:9092".to_owned());
    for (key, value) in file {
        let name = key.strip_prefix("client.").unwrap_or(&key);
        if name == "bootstrap.servers" {
            let brokers = Vec::from_iter(value.split(',').filter_map(servers::whole));
            plan.client.insert(name.to_owned(), brokers.join(","));
        } else if key.ends_with(".interceptor.classes") && !value.is_empty() {
            tracing::warn!("{key} is ignored, so its interceptors trace and monitor no records");
        } else if ["security.", "ssl.", "sasl."].iter().any(|start| name.starts_with(start)) {
            // Do not overwrite an existing value: it comes from the same setting with the prefix
            // `client.`, which takes precedence and was inserted first because the settings are
            // sorted by name.
            plan.client.entry(name.to_owned()).or_insert(value);
        } else if key.starts_with("client.")
            && let Some(setting) = ["consumer", "producer"]
                .map(|kind| format!("{kind}.{name}"))
                .into_iter()
                .find(|setting| {
                    name != "request.timeout.ms" && services::has_setting("rest", setting)
                })
        {
            // A setting with the prefix `consumer.` or `producer.` comes later, and replaces it.
            plan.set(&setting, value);
        } else {
            plan.set(
                if name == "basic.auth.user.info" {
                    "schema.registry.basic.auth.user.info"
                } else {
                    name
                },
                value,
            );
        }
    }

    Ok(plan)
}

/// The names of the file's settings that affect delivery, but would be ignored.
fn unsupported(file: &Properties) -> Vec<&str> {
    let servers = file.get("client.bootstrap.servers").or(file.get("bootstrap.servers"));
    let is_unsupported = |(key, value): &(&String, &String)| {
        let prefixes = ["client.", "consumer.", "producer.", "schema.registry."];
        let Some(name) = prefixes.iter().find_map(|prefix| key.strip_prefix(prefix)) else {
            return false;
        };
        match UNSUPPORTED.iter().find(|(setting, _)| *setting == name) {
            _ if value.is_empty() => false,
            None if name == "interceptor.classes" => value
                .split(',')
                .any(|class| !OBSERVING_INTERCEPTORS.iter().any(|it| class.trim().starts_with(it))),
            Some((_, neutral)) => !value.eq_ignore_ascii_case(neutral),
            // All Kafka clients connect to one cluster.
            None => name == "bootstrap.servers" && Some(*value) != servers,
        }
    };
    file.iter().filter(is_unsupported).map(|(key, _)| key.as_str()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn confluents_settings_become_ours_and_restrictions_that_we_lack_are_refused() {
        let translated =
            |text: &str| translate(headwater_base::properties::parse(text).expect("properties"));
        let plan = translated(
            "bootstrap.servers=SSL://a:1\nclient.security.protocol=SSL\n\
             schema.registry.url=http://r\naccess.control.allow.origin=*",
        )
        .expect("a plan");
        assert_eq!(
            [services::LISTENER, "schema.registry.url"].map(|key| plan.get(key)),
            ["0.0.0.0:8082", "http://r"].map(Some)
        );
        assert_eq!(plan.get("headwater.services.access.control.allow.origin"), Some("*"));
        assert_eq!(Vec::from_iter(plan.client.values()), ["a:1", "SSL"]);
        for key in ["authentication.method", "api.endpoints.blocklist", "api.v3.enable"] {
            assert!(translated(&format!("{key}=x")).err().expect(key).to_string().contains(key));
        }
    }

    #[test]
    fn a_tracing_interceptor_and_the_default_partitioner_do_not_stop_the_start() {
        let tracing = "io.opentracing.contrib.kafka.TracingProducerInterceptor";
        let translated = |interceptors: &str| {
            translate(headwater_client::config::properties([
                ("producer.interceptor.classes", interceptors),
                ("producer.partitioner.class", DEFAULT_PARTITIONER),
            ]))
        };

        assert_eq!(translated(tracing).expect("a plan").get("producer.partitioner.class"), None);
        assert!(translated(&format!("{tracing},com.example.tracing.Encryption")).is_err());
    }

    #[test]
    fn a_setting_that_affects_delivery_is_applied_or_refused() {
        let translated =
            |text: &str| translate(headwater_base::properties::parse(text).expect("properties"));
        let plan = translated(
            "bootstrap.servers=a:1\nproducer.bootstrap.servers=a:1\n\
             client.auto.offset.reset=earliest\nclient.compression.type=zstd\n\
             client.enable.auto.commit=true\nconsumer.enable.auto.commit=false\n\
             producer.interceptor.classes=io.confluent.monitoring.clients.interceptor.\
             MonitoringProducerInterceptor",
        )
        .expect("a plan");
        assert_eq!(plan.get("consumer.enable.auto.commit"), Some("false"));
        if services::has_setting("rest", "schema.registry.url") {
            assert_eq!(plan.get("consumer.auto.offset.reset"), Some("earliest"));
            assert_eq!(plan.get("producer.compression.type"), Some("zstd"));
        }

        for key in [
            "consumer.bootstrap.servers",
            "client.interceptor.classes",
            "producer.value.subject.name.strategy",
            "schema.registry.auto.register.schemas",
        ] {
            assert!(translated(&format!("{key}=x")).err().expect(key).to_string().contains(key));
        }
    }
}
