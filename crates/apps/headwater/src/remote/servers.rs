//! Which brokers a command asks.

use std::path::PathBuf;
use std::time::Duration;

use headwater_client::Runtime;
use headwater_client::config::Properties;

use crate::failure::Failure;
use crate::nodes;
use crate::remote::connect;
use crate::remote::credentials;

/// Which cluster is asked.
#[derive(Debug, clap::Args)]
pub struct ServerOption {
    /// A broker of the cluster, or a port of this machine. Without it: $BOOTSTRAP_SERVERS, your only node, or localhost:9092.
    #[arg(long, short, global = true, value_name = "HOST:PORT")]
    pub server: Option<String>,
    /// A file with the properties of a client, such as security.protocol.
    #[arg(long, global = true, value_name = "FILE")]
    pub command_config: Option<PathBuf>,
}

/// Where a broker is when nobody says.
const DEFAULT_SERVER: &str = "localhost:9092";
/// Kafka's port.
const DEFAULT_PORT: u16 = 9092;
/// The variable that `headwater run` sets.
const VARIABLE: &str = "BOOTSTRAP_SERVERS";
/// How long a broker may take to accept a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// Runs what asks a cluster. Brokers that refuse connections are named at once: a client would try again for a minute.
pub fn ask<T, F: Future<Output = Result<T, Failure>>>(
    server: &ServerOption,
    question: impl FnOnce(Runtime, Properties) -> F,
) -> Result<T, Failure> {
    let servers = servers(server);
    let mut refused = None;
    // One that answers tells where the others are.
    let answers = servers.iter().any(|server| match connect(server, CONNECT_TIMEOUT) {
        Ok(_) => true,
        Err(failure) => {
            refused.get_or_insert(failure);
            false
        }
    });
    if let (false, Some(failure)) = (answers, refused) {
        return Err(Failure(format!(
            "{failure}\nIs a broker running there? `headwater start` starts one, --server HOST:PORT names another."
        )));
    }
    let mut given = credentials::of(server.command_config.as_deref(), &servers.join(","))?;
    given.insert("bootstrap.servers".to_owned(), servers.join(","));
    headwater_client::run(|runtime| question(runtime, given))
}

/// What was given, what the environment says, this user's only node or cluster, or Kafka's usual port.
fn servers(server: &ServerOption) -> Vec<String> {
    let given = server.server.clone().or_else(|| std::env::var(VARIABLE).ok());
    let given: Vec<String> = given.iter().flat_map(|text| text.split(',')).filter_map(whole).collect();
    if !given.is_empty() {
        return given;
    }
    let own = nodes::choose_in_cluster(None, "list").ok().and_then(|node| node.address());
    vec![own.unwrap_or_else(|| DEFAULT_SERVER.to_owned())]
}

/// An address of which the host or the port may be missing.
pub fn whole(server: &str) -> Option<String> {
    // Java takes the name of a listener in front of it, and some libraries for tests give one.
    let server = server.trim().rsplit("://").next().unwrap_or_default();
    match server.parse::<u16>() {
        Ok(port) => Some(format!("localhost:{port}")),
        Err(_) if server.contains(':') => Some(server.to_owned()),
        Err(_) => (!server.is_empty()).then(|| format!("{server}:{DEFAULT_PORT}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_missing_of_an_address() {
        let cases = [
            ("9192", Some("localhost:9192")),
            (" kafka ", Some("kafka:9092")),
            ("kafka:1", Some("kafka:1")),
            ("PLAINTEXT://kafka:1", Some("kafka:1")),
            ("[::1]:1", Some("[::1]:1")),
            ("", None),
        ];
        for (given, expected) in cases {
            assert_eq!(whole(given).as_deref(), expected, "{given}");
        }
    }
}
