//! Which Connect worker a command uses, and with which credentials.

use std::path::Path;

use headwater_serdes::{JsonClient, RegistryClient};

use super::servers::{self, ServerOption};
use super::{credentials, registry};
use crate::failure::Failure;
use crate::nodes::{self, Running};
use crate::settings;

/// The environment variable with the Connect worker's URL, which `headwater run --services` sets.
const VARIABLE: &str = "KAFKA_CONNECT_URL";
/// Where `connect-standalone` and `connect-distributed` listen by default.
const DEFAULT_URL: &str = "http://127.0.0.1:8083";

/// Returns a REST client for a Connect worker. The URL is the first available of: `url`, the
/// environment variable, a running local node of the cluster, and (without `--server`) Kafka
/// Connect's default URL.
pub fn find(url: Option<&str>, server: &ServerOption) -> Result<JsonClient, Failure> {
    let file = server.command_config.as_deref();
    let servers = servers::named(server.server.as_deref(), file)?;
    let running = nodes::all_running().unwrap_or_default();
    let node = match &servers {
        Some(servers) => servers.iter().find_map(|server| credentials::node_at(server)),
        None => nodes::choose_in_cluster(None, "list").ok(),
    };

    let of_cluster = || {
        let url = nodes::services_of(&running, &node.as_ref()?.cluster_id)?;
        Some(format!("{url}/connect"))
    };
    let named = url
        .map(str::to_owned)
        .or_else(|| std::env::var(VARIABLE).ok().filter(|url| !url.is_empty()));
    // Use the default Connect URL only without `--server`, because the worker there may belong to
    // another cluster.
    let url = named
        .or_else(of_cluster)
        .or_else(|| server.server.is_none().then(|| DEFAULT_URL.to_owned()))
        .ok_or_else(|| {
            Failure(
                "No Connect worker of that cluster is known: name one with --url URL, or start a \
                 node with `headwater start --services`."
                    .to_owned(),
            )
        })?;

    let mut properties = file.map(settings::read_client).transpose()?.unwrap_or_default();
    let own_node = running.iter().find(|node| url_of(node).is_some_and(|own| own == url));
    // Reuse the Kafka client credentials, which a secured Connect worker also accepts.
    let own_file = file.filter(|_| {
        properties.get("sasl.jaas.config").is_some_and(|login| login.contains("password"))
    });
    if let Some(file) =
        own_file.or(own_node.and_then(|node| node.client_config.as_deref()).map(Path::new))
    {
        registry::inherit_credentials(&mut properties, file)?;
    }

    Ok(RegistryClient::builder(&url)
        .properties(&properties)
        .set("max.retries", "0")
        .build_json("Connect worker")?)
}

fn url_of(node: &Running) -> Option<String> {
    node.services.as_ref().map(|url| format!("{url}/connect"))
}
