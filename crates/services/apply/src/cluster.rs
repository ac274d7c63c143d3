//! The clients of a cluster and of its services.

use std::path::Path;
use std::time::{Duration, Instant};

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use headwater_base::config::jaas;
use headwater_client::admin::AclResourceType;
use headwater_client::config::Properties;
use headwater_client::{Admin, Runtime};
use headwater_serdes::JsonClient;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::{Error, Result};

const WAIT_INTERVAL: Duration = Duration::from_millis(200);
const MAX_CONCURRENT_READS: usize = 8;

/// The services that are known. A definition needs only those whose objects it declares.
#[derive(Default)]
pub struct Services {
    pub registry: Option<JsonClient>,
    pub connect: Option<JsonClient>,
    pub sql: Option<JsonClient>,
}

/// The rules of the services, whose crates this one does not depend on.
#[derive(Clone, Copy)]
pub struct Conventions {
    /// The service that keeps its state in a topic or a group.
    pub owner_of: fn(AclResourceType, &str) -> Option<String>,
    /// Reads a connector's file as the body of `POST /connectors`. The error names the file.
    pub read_connector: fn(&Path) -> Result<String>,
    /// Hides the secrets in a connector's setting, given its name, its value, and whether its type
    /// is that of a password.
    pub redact: fn(&str, &str, bool) -> String,
}

pub struct Cluster {
    pub(crate) runtime: Runtime,
    pub(crate) admin: Admin,
    /// The client's principal, if its settings show it.
    pub(crate) caller: Option<String>,
    pub(crate) services: Services,
    pub(crate) conventions: Conventions,
}

impl Cluster {
    pub fn new(
        runtime: &Runtime,
        client: &Properties,
        services: Services,
        conventions: Conventions,
    ) -> Result<Cluster> {
        let admin = Admin::from_properties(runtime, client).map_err(Error::of_client("connect"))?;
        Ok(Cluster {
            runtime: runtime.clone(),
            admin,
            caller: caller(client),
            services,
            conventions,
        })
    }

    pub(crate) async fn broker_ids(&self) -> Result<Vec<i32>> {
        let cluster = self.admin.describe_cluster(false).await;
        let brokers = cluster.map_err(Error::of_client("describe the cluster"))?.brokers;
        Ok(brokers.iter().map(|broker| broker.broker_id).collect())
    }

    /// Waits until the cluster has this many brokers, and the known services respond.
    pub async fn wait_until_up(&self, brokers: usize, timeout: Duration) -> Result<()> {
        let deadline = Instant::now() + timeout;

        loop {
            match self.check_up(brokers).await {
                Err(_) if Instant::now() < deadline => self.runtime.sleep(WAIT_INTERVAL).await,
                outcome => return outcome,
            }
        }
    }

    async fn check_up(&self, brokers: usize) -> Result<()> {
        let count = self.broker_ids().await?.len();
        if count < brokers {
            return Err(Error::Refused(format!("Only {count} of {brokers} brokers are running.")));
        }

        let Services { registry, connect, sql } = &self.services;
        for service in [registry, connect, sql].into_iter().flatten() {
            // A refusal is a response too. The request that needs the service reports it.
            drop(or_refusal(call::<Value>(service, "GET", &[""], "", None).await)?);
        }
        Ok(())
    }

    /// Whether the cluster has neither a user's topic nor an ACL.
    pub async fn is_unused(&self) -> Result<bool> {
        let topics = self.topic_names().await?;
        let has_topics = topics.iter().any(|name| self.owner_of_topic(name).is_none());
        Ok(!has_topics && self.acls().await?.is_none_or(|acls| acls.is_empty()))
    }
}

fn caller(client: &Properties) -> Option<String> {
    let setting = |name: &str, default: &str| {
        client.get(name).map_or(default, |value| value.trim()).to_ascii_uppercase()
    };
    let protocol = setting("security.protocol", "PLAINTEXT");
    if protocol == "PLAINTEXT" {
        return Some("User:ANONYMOUS".to_owned());
    }

    // The broker maps a certificate, a Kerberos name or a token to a principal by its own rules.
    let mechanism = setting("sasl.mechanism", "GSSAPI");
    let options = jaas::parse(client.get("sasl.jaas.config")?).ok()?.options;
    let has_password = protocol.starts_with("SASL")
        && (mechanism == "PLAIN" || mechanism.starts_with("SCRAM"))
        && !options.contains_key("tokenauth");
    let name = options.get("username").filter(|name| has_password && !name.contains("${"))?;
    Some(format!("User:{name}"))
}

/// Sends a request to a service, and waits for the response.
pub(crate) async fn call<T: DeserializeOwned>(
    service: &JsonClient,
    method: &str,
    path: &[&str],
    query: &str,
    body: Option<&Value>,
) -> Result<T> {
    let response = service.call(method, path, query, body).await?;

    // The error could quote a value of the response, which can be a secret.
    serde_json::from_value(response).map_err(|_| {
        Error::Refused(format!("The response to {method} /{} is unexpected.", path.join("/")))
    })
}

/// Reads something about each item from a service, a few at a time. The results have the items'
/// order, and the first error ends all requests.
pub(crate) async fn read_each<I, T, F: Future<Output = Result<T>>>(
    items: impl IntoIterator<Item = I>,
    read: impl FnMut(I) -> F,
) -> Result<Vec<T>> {
    stream::iter(items).map(read).buffered(MAX_CONCURRENT_READS).try_collect().await
}

/// Separates a service's refusal, which concerns one object, from a failure that ends the run.
pub(crate) fn or_refusal<T>(outcome: Result<T>) -> Result<Result<T>> {
    match outcome {
        Err(error) if error.status().is_none() => Err(error),
        outcome => Ok(outcome),
    }
}

/// Turns the status 404 into `None`.
pub(crate) fn found<T>(outcome: Result<T>) -> Result<Option<T>> {
    match outcome {
        Err(error) if error.status() == Some(404) => Ok(None),
        outcome => outcome.map(Some),
    }
}

/// The service that a definition needs. `name` and `option` are for the message if it is unknown.
pub(crate) fn require<'a>(
    service: Option<&'a JsonClient>,
    name: &str,
    option: &str,
) -> Result<&'a JsonClient> {
    service.ok_or_else(|| {
        Error::Refused(format!(
            "The definition needs {name}, and none is known. Start the node with --services, or \
             name one with --services-url or {option}."
        ))
    })
}

#[cfg(test)]
mod tests {
    use headwater_client::config::properties;

    use super::*;

    #[test]
    fn the_caller_is_known_only_where_the_settings_decide_it() {
        let login = |options: &str| format!("a.LoginModule required username=\"ann\" {options};");

        for (protocol, mechanism, options, expected) in [
            ("plaintext", "PLAIN", "", Some("User:ANONYMOUS")),
            ("SASL_SSL", "SCRAM-SHA-512", "", Some("User:ann")),
            ("SASL_SSL", "SCRAM-SHA-512", "tokenauth=\"true\"", None),
            ("SASL_SSL", "OAUTHBEARER", "", None),
            ("SSL", "PLAIN", "", None),
        ] {
            let client = properties([
                ("security.protocol", protocol),
                ("sasl.mechanism", mechanism),
                ("sasl.jaas.config", &login(options)),
            ]);
            assert_eq!(caller(&client).as_deref(), expected, "{protocol} {mechanism} {options}");
        }
    }
}
