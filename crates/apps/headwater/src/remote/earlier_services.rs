//! Reads what a services process of an earlier release runs, for `doctor`'s list of the changes that
//! an upgrade makes.

use std::collections::BTreeMap;

use headwater_operations::doctor::{EarlierServices, Query, Written};
use headwater_platform::connect::ExpandedConnector;
use headwater_serdes::JsonClient;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::failure::Failure;

/// The response to `GET /services`.
#[derive(Deserialize)]
struct Index {
    services: Vec<Service>,
    version: String,
}

#[derive(Deserialize)]
struct Service {
    name: String,
    path: String,
}

/// A patch release changes no default, so only the first two numbers count.
fn feature_release(version: &str) -> Vec<u32> {
    version.split('.').take(2).map_while(|number| number.parse().ok()).collect()
}

async fn get<T: DeserializeOwned>(
    client: &JsonClient,
    path: &str,
    query: &str,
) -> Result<T, Failure> {
    let segments = Vec::from_iter(path.split('/').filter(|segment| !segment.is_empty()));
    let body = client.call("GET", &segments, query, None).await?;
    serde_json::from_value(body).map_err(|error| Failure::about("the response", error))
}

/// Adds the process at `url` to `found`, unless it is of this release or a later one.
pub async fn add(
    found: &mut EarlierServices,
    url: &str,
    client: &JsonClient,
) -> Result<(), Failure> {
    let Index { services, version } = get(client, "services", "").await?;
    if feature_release(&version) >= feature_release(env!("CARGO_PKG_VERSION")) {
        return Ok(());
    }

    found.processes.insert(url.to_owned(), services.iter().map(|it| it.name.clone()).collect());
    for Service { name, path } in services {
        if name == "connect" {
            let path = format!("{path}/connectors");
            let all: BTreeMap<String, ExpandedConnector> =
                get(client, &path, "?expand=info&redact=true").await?;
            for info in all.into_values().filter_map(|connector| connector.info) {
                let settings = info.config.into_iter().filter_map(|(name, it)| Some((name, it?)));
                found.connectors.insert(info.name, Written(settings.collect()));
            }
        } else if name == "sql" {
            let all: Vec<Query> = get(client, &format!("{path}/queries"), "").await?;
            found.queries.extend(all.into_iter().map(|query| (query.id.clone(), query)));
        }
    }
    Ok(())
}
