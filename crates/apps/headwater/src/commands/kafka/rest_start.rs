//! `kafka-rest-start FILE`: runs only the REST Proxy, configured by a Confluent REST Proxy
//! properties file.
//!
//! Startup fails if the file enables an access restriction that Headwater's REST Proxy does not
//! implement. Other unknown settings only cause a warning.

use std::path::Path;

use headwater_client::config::Properties;
use headwater_tools::console::Console;

use super::registry_start::{SettingsError, listen, restrictions};
use crate::failure::Failure;
use crate::remote::servers;
use crate::services::{self, ALLOW_PUBLIC, Plan};
use crate::settings;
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

pub fn main(arguments: &[String], console: &mut Console) -> i32 {
    let outcome = match arguments {
        [file] if !file.starts_with('-') => logging::start(None, "info", LogFormat::Text)
            .and_then(|()| run(settings::read_client(Path::new(file))?, file)),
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
        } else if ["security.", "ssl.", "sasl."].iter().any(|start| name.starts_with(start)) {
            // Do not overwrite an existing value: it comes from the same setting with the prefix
            // `client.`, which takes precedence and was inserted first because the settings are
            // sorted by name.
            plan.client.entry(name.to_owned()).or_insert(value);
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn confluents_settings_become_ours_and_restrictions_that_we_lack_are_refused() {
        let translated =
            |text: &str| translate(headwater_base::properties::parse(text).expect("properties"));
        let plan = translated(
            "bootstrap.servers=SSL://a:1\nclient.security.protocol=SSL\n\
             schema.registry.url=http://r",
        )
        .expect("a plan");
        assert_eq!(
            [services::LISTENER, "schema.registry.url"].map(|key| plan.get(key)),
            ["0.0.0.0:8082", "http://r"].map(Some)
        );
        assert_eq!(Vec::from_iter(plan.client.values()), ["a:1", "SSL"]);
        for key in ["authentication.method", "api.endpoints.blocklist", "api.v3.enable"] {
            assert!(translated(&format!("{key}=x")).err().expect(key).to_string().contains(key));
        }
    }
}
