//! Reads `/platform` from the services of a cluster, and merges the reports.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use futures_util::future::join_all;
use headwater_client::config::Properties;
use headwater_client::{Admin, Runtime};
use headwater_operations::doctor::EarlierServices;
use headwater_platform::Report;
use headwater_platform::sql::{OutdatedQuery, OwnedTopic};
use headwater_serdes::{JsonClient, RegistryClient};
use serde::Deserialize;

use super::{credentials, earlier_services, registry};
use crate::failure::Failure;
use crate::nodes::{self, Running};
use crate::settings;

/// The timeout for requesting a service host's status report. It is longer than the host itself
/// waits for its services' reports.
pub const TIMEOUT: Duration = Duration::from_secs(5);
/// The default port of the services.
const DEFAULT_PORT: u16 = 9021;

/// Where the services of other machines are.
#[derive(Debug, Default, clap::Args)]
pub struct ServicesOption {
    /// The services of a node, such as https://host:9021; can be repeated. Default: those of the
    /// cluster's nodes on this machine.
    #[arg(long, value_name = "URL", value_delimiter = ',', value_parser = require_scheme)]
    pub services_url: Vec<String>,
}

/// Rejects a URL that does not start with `https://` or `http://`. The HTTP client would otherwise
/// default to `http://` and send the user's Kafka password unencrypted.
pub(super) fn require_scheme(url: &str) -> Result<String, &'static str> {
    match url.split_once("://") {
        Some(("https" | "http", _)) => Ok(url.to_owned()),
        _ => Err("the URL must begin with https:// or http://"),
    }
}

/// The services process of one node.
struct Source {
    url: String,
    /// Known for a node of this machine.
    node_id: Option<i32>,
    client_file: Option<PathBuf>,
    /// The cluster id that the process must report, if its URL was derived from a broker's host.
    expected_cluster: Option<String>,
}

/// The part of the registry's response to `GET /v1/metadata/id` that identifies its Kafka cluster.
#[derive(Deserialize)]
struct ServerId {
    scope: Scope,
}

#[derive(Deserialize)]
struct Scope {
    clusters: Clusters,
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Clusters {
    kafka_cluster: String,
}

/// The services processes of one cluster.
pub struct Sources(Vec<Source>);

#[derive(Debug, Default)]
pub struct Platform {
    pub report: Report,
    /// The advertised address of each process that responded, with its node if that is known.
    pub instances: Vec<(String, Option<i32>)>,
    /// Why a part of the state is unknown.
    pub unknown: Vec<String>,
    /// The URL of each process that did not respond with a report, and the cause.
    pub failures: Vec<(String, String)>,
}

impl ServicesOption {
    /// Returns the connection details for this cluster's HTTP services. `file` is the client
    /// properties file from `--command-config`; without it, the services of a node on this machine
    /// are accessed with that node's own client properties.
    pub fn of_cluster(&self, cluster_id: &str, file: Option<&Path>) -> Sources {
        let mut local = nodes::all_running().unwrap_or_default();
        local.retain(|node| node.is_ready() && node.cluster_id == cluster_id);
        let source = |url: &String| {
            let url = url.trim_end_matches('/');
            let node: Option<&Running> =
                local.iter().find(|node| node.services.as_deref() == Some(url));
            Source {
                url: url.to_owned(),
                expected_cluster: None,
                node_id: node.and_then(|node| node.node_id.parse().ok()),
                client_file: file
                    .map(Path::to_owned)
                    .or_else(|| Some(node?.client_config.as_ref()?.into())),
            }
        };
        match self.services_url.is_empty() {
            true => Sources(
                local.iter().filter_map(|node| node.services.as_ref()).map(source).collect(),
            ),
            false => Sources(self.services_url.iter().map(source).collect()),
        }
    }

    /// As [`Self::of_cluster`], for comma-separated bootstrap servers.
    pub fn of_servers(&self, servers: &str, file: Option<&Path>) -> Sources {
        let node = servers.split(',').find_map(credentials::node_at);
        self.of_cluster(&node.map(|node| node.cluster_id).unwrap_or_default(), file)
    }
}

impl Sources {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Discovers the cluster's brokers, and assumes that the platform services listen at their
    /// default port on each broker's host. `given` holds the Kafka client properties, and `file` is
    /// the `--command-config` file.
    pub async fn at_brokers(
        runtime: &Runtime,
        given: &Properties,
        file: Option<&Path>,
    ) -> Result<Self, Failure> {
        let admin = Admin::from_properties(runtime, given)?;
        let cluster = admin.describe_cluster(false).await?;
        admin.close();
        let protocol = given.get("security.protocol").map_or("", String::as_str);
        let hosts = BTreeSet::from_iter(cluster.brokers.iter().map(|it| it.host.as_str()));
        Ok(Self(
            hosts
                .into_iter()
                .map(|host| Source::at_broker(host, protocol, &cluster.cluster_id, file))
                .collect(),
        ))
    }

    /// The topics of sources and views, from the first SQL service that responds.
    pub async fn owned_topics(&self) -> Result<Vec<OwnedTopic>, Failure> {
        self.first_response(owned_topics).await
    }

    /// The stored queries, by id, whose statements would compute other values today.
    pub async fn outdated_queries(&self) -> Result<Vec<(String, OutdatedQuery)>, Failure> {
        #[derive(Deserialize)]
        struct Query {
            id: String,
            outdated: Option<OutdatedQuery>,
        }

        self.first_response(async |client| {
            let body = client.call("GET", &["sql", "queries"], "", None).await?;
            let all: Vec<Query> =
                serde_json::from_value(body).map_err(|it| Failure::about("the response", it))?;
            Ok(all.into_iter().filter_map(|it| Some((it.id, it.outdated?))).collect())
        })
        .await
    }

    /// The sentences about the source or sink that owns a connector, from the first Connect service
    /// that responds; `None` if the connector does not exist or has no owner.
    pub async fn explain_connector_owner(&self, name: &str) -> Result<Option<String>, Failure> {
        self.first_response(async |client| {
            // The status 404 for one connector could also mean that Connect does not run there.
            let names = client.call("GET", &["connect", "connectors"], "", None).await?;
            if !names.as_array().is_some_and(|names| names.iter().any(|it| it == name)) {
                return Ok(None);
            }

            let path = ["connect", "connectors", name];
            let body = client.call("GET", &path, "?redact=true", None).await?;
            let info =
                serde_json::from_value(body).map_err(|it| Failure::about("the response", it))?;
            Ok(headwater_platform::provisioning::explain_owner(&info))
        })
        .await
    }

    /// Leaves out the processes that have given no report, so that nothing waits for them again.
    pub fn that_answered(mut self, platform: &Platform) -> Self {
        self.0.retain(|source| platform.failures.iter().all(|(url, _)| *url != source.url));
        self
    }

    /// What the processes of an earlier release run. `platform` gets a note about each that does not
    /// answer.
    pub async fn of_earlier_release(&self, platform: &mut Platform) -> EarlierServices {
        let mut found = EarlierServices::default();
        for source in &self.0 {
            let read = async {
                earlier_services::add(&mut found, &source.url, &source.connect(TIMEOUT * 3).await?)
                    .await
            };
            if let Err(failure) = read.await {
                let url = &source.url;
                platform.unknown.push(format!("an upgrade may change more at {url}: {failure}"));
            }
        }
        found
    }

    async fn first_response<T>(
        &self,
        ask: impl AsyncFn(&JsonClient) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        let mut outcome = Err(Failure::of("no services were found"));
        for source in &self.0 {
            let response = async { ask(&source.connect(TIMEOUT).await?).await };
            outcome = response.await.map_err(|it| Failure::about(&source.url, it));
            if outcome.is_ok() {
                break;
            }
        }
        outcome
    }

    /// Requests the platform status report from all service processes in parallel, and merges the
    /// results. Waits until each has responded or timed out.
    pub async fn read(&self, timeout: Duration) -> Platform {
        let mut platform = Platform::default();
        let reports = join_all(self.0.iter().map(|source| source.read(timeout))).await;
        for (source, report) in self.0.iter().zip(reports) {
            match report {
                Ok(report) => {
                    platform.instances.push((report.instance.clone(), source.node_id));
                    platform.report.merge(report);
                }
                Err(failure) => {
                    platform.failures.push((source.url.clone(), failure.to_string()));
                    let hint = if source.expected_cluster.is_some() {
                        " (name the services with --services-url)"
                    } else {
                        ""
                    };
                    platform.unknown.push(format!("no report from {}: {failure}{hint}", source.url))
                }
            }
        }

        let services = platform.report.services.iter();
        platform.unknown.extend(services.filter_map(|it| {
            Some(format!("the report of {} is incomplete: {}", it.name, it.error.as_ref()?))
        }));
        if platform.report.is_partial {
            platform
                .unknown
                .push("the services' whole report needs DESCRIBE on the cluster".to_owned());
        }

        platform
    }
}

/// Asks a services process for the topics of sources and views.
pub async fn owned_topics(services: &JsonClient) -> Result<Vec<OwnedTopic>, Failure> {
    let body = services.call("GET", &["sql", "owned-topics"], "", None).await?;
    serde_json::from_value(body).map_err(|error| Failure::about("the response", error))
}

impl Source {
    /// Builds the address of the services on a broker's host, at their default port. Credentials
    /// are sent there only over TLS, because the server's identity cannot be verified otherwise.
    fn at_broker(host: &str, protocol: &str, cluster_id: &str, file: Option<&Path>) -> Self {
        let has_tls = protocol.trim().to_ascii_uppercase().ends_with("SSL");
        let scheme = if has_tls { "https" } else { "http" };
        let host = if host.contains(':') { format!("[{host}]") } else { host.to_owned() };
        Self {
            url: format!("{scheme}://{host}:{DEFAULT_PORT}"),
            node_id: None,
            client_file: file.filter(|_| has_tls).map(Path::to_owned),
            expected_cluster: Some(cluster_id.to_owned()),
        }
    }

    async fn connect(&self, timeout: Duration) -> Result<JsonClient, Failure> {
        let mut properties =
            self.client_file.as_deref().map(settings::read_client).transpose()?.unwrap_or_default();
        if self.expected_cluster.is_some() {
            // Drop the `schema.registry.` overrides, so that the HTTP services are verified with
            // the Kafka client's TLS settings: their certificate must match the broker's host name
            // and come from a CA that the Kafka client trusts.
            properties.retain(|name, _| !name.starts_with("schema.registry."));
        }

        let has_password =
            properties.get("sasl.jaas.config").is_some_and(|it| it.contains("password"));
        if let Some(file) = self.client_file.as_ref().filter(|_| has_password) {
            registry::inherit_credentials(&mut properties, file)?;
        } else {
            let of_client = properties.clone();
            registry::inherit_truststore(&mut properties, &of_client);
        }

        let timeout_ms = timeout.as_millis().to_string();
        let client = RegistryClient::builder(&self.url)
            .properties(&properties)
            .set("max.retries", "0")
            .set("http.connect.timeout.ms", &timeout_ms)
            .set("http.read.timeout.ms", &timeout_ms)
            .build_json("services process")?;

        if let Some(expected) = &self.expected_cluster {
            let metadata =
                client.call("GET", &["registry", "v1", "metadata", "id"], "", None).await?;
            if !ServerId::deserialize(metadata)
                .is_ok_and(|id| id.scope.clusters.kafka_cluster == *expected)
            {
                return Err(Failure("it belongs to another cluster".to_owned()));
            }
        }
        Ok(client)
    }

    async fn read(&self, timeout: Duration) -> Result<Report, Failure> {
        let client = self.connect(timeout).await?;
        let body = client.call("GET", &["platform"], "", None).await?;
        let parse = |body| {
            serde_json::from_value::<Report>(body).map_err(|it| Failure::about("the response", it))
        };
        let report = parse(body)?;

        // A console in a process of its own also collects the reports of the other processes.
        if report.services.iter().all(|it| it.name == "console" || it.name.starts_with("external-"))
            && report.services.iter().any(|it| it.name == "console")
        {
            return parse(client.call("GET", &["api", "platform"], "", None).await?);
        }
        Ok(report)
    }
}

impl Platform {
    /// Records a problem if no service instance was found, for commands that must check the
    /// services.
    pub fn require_instances(&mut self) {
        if self.instances.is_empty() && self.unknown.is_empty() {
            self.unknown.push("no services were found; name them with --services-url".to_owned());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Path, Source, require_scheme};

    #[test]
    fn the_host_of_a_broker_gets_credentials_only_with_tls() {
        for (host, protocol, url, has_credentials) in [
            ("a", "sasl_ssl", "https://a:9021", true),
            ("a", "SASL_PLAINTEXT", "http://a:9021", false),
            ("::1", "", "http://[::1]:9021", false),
        ] {
            let source =
                Source::at_broker(host, protocol, "id", Some(Path::new("client.properties")));
            assert_eq!((source.url.as_str(), source.client_file.is_some()), (url, has_credentials));
        }
    }

    #[test]
    fn a_url_without_a_scheme_is_rejected() {
        assert!(require_scheme("kafka-1:9021").is_err());
        assert!(require_scheme("https://kafka-1:9021").is_ok());
    }
}
