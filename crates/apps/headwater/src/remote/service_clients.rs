//! The clients of all three services that a definition can need.

use std::path::{Path, PathBuf};

use headwater_apply::Services;
use headwater_serdes::{JsonClient, RegistryClient};

use super::credentials;
use super::platform::require_scheme;
use super::registry::{self, RegistryOption};
use super::servers::ServerOption;
use crate::failure::Failure;
use crate::{nodes, settings};

/// The environment variables with the services' URLs, which `headwater run --services` sets.
pub const VARIABLES: [&str; 3] = ["SCHEMA_REGISTRY_URL", "KAFKA_CONNECT_URL", "KSQL_URL"];

/// Where the services are.
#[derive(Debug, clap::Args)]
pub struct ServiceUrls {
    /// The services of a node, such as https://host:9021. Default: those of the cluster's node on
    /// this machine.
    #[arg(long, value_name = "URL", value_parser = require_scheme)]
    services_url: Option<String>,
    #[command(flatten)]
    registry: RegistryOption,
    /// The Connect worker. Without it: that of --services-url, or $KAFKA_CONNECT_URL.
    #[arg(long, value_name = "URL", value_parser = require_scheme)]
    connect_url: Option<String>,
    /// The SQL service. Without it: that of --services-url, or $KSQL_URL.
    #[arg(long, value_name = "URL", value_parser = require_scheme)]
    sql_url: Option<String>,
}

impl ServiceUrls {
    /// `servers` are the cluster's bootstrap servers. Unlike `headwater connectors`, this never
    /// tries a default port, at which the worker of another cluster may listen.
    pub fn clients(&self, server: &ServerOption, servers: &str) -> Result<Services, Failure> {
        let node = servers.split(',').find_map(credentials::node_at);
        let running = nodes::all_running().unwrap_or_default();
        let of_node = node.as_ref().and_then(|node| nodes::services_of(&running, &node.cluster_id));
        let of_node = of_node.map(|url| url.to_string());

        let find = |named: &Option<String>, path: &str, variable: &str, name| {
            let below = |url: &String| format!("{}/{path}", url.trim_end_matches('/'));
            let url = named
                .clone()
                .or_else(|| self.services_url.as_ref().map(below))
                .or_else(|| std::env::var(variable).ok().filter(|url| !url.is_empty()))
                .or_else(|| of_node.as_ref().map(below));

            // The credentials of a local node go only to its own services.
            let is_local = url.is_some() && url == of_node.as_ref().map(below);
            let node_file = credentials::file_for(servers).filter(|_| is_local).map(PathBuf::from);
            let file = server.command_config.clone().or(node_file);
            url.map(|url| client(&url, file.as_deref(), name)).transpose()
        };

        let registry = match (&self.services_url, &self.registry.registry) {
            (Some(_), None) => find(&None, "registry", VARIABLES[0], "schema registry")?,
            _ => {
                let command_config = server.command_config.clone();
                let server = ServerOption { server: Some(servers.to_owned()), command_config };
                self.registry.find_api(&server)?
            }
        };
        Ok(Services {
            registry,
            connect: find(&self.connect_url, "connect", VARIABLES[1], "Connect worker")?,
            sql: find(&self.sql_url, "sql", VARIABLES[2], "SQL service")?,
        })
    }
}

/// A client with the trust store and the password of a Kafka client's file, which secured services
/// accept too.
fn client(url: &str, file: Option<&Path>, name: &'static str) -> Result<JsonClient, Failure> {
    let mut properties = file.map(settings::read_client).transpose()?.unwrap_or_default();
    let has_password = properties.get("sasl.jaas.config").is_some_and(|it| it.contains("password"));

    if let Some(file) = file.filter(|_| has_password) {
        registry::inherit_credentials(&mut properties, file)?;
    } else {
        let of_client = properties.clone();
        registry::inherit_truststore(&mut properties, &of_client);
    }

    // Every request of a run can be repeated.
    let builder = RegistryClient::builder(url).set("max.retries", "1");
    Ok(builder.properties(&properties).build_json(name)?)
}
