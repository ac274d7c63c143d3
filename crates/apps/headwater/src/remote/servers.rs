//! Selects the bootstrap servers of a command.

use std::path::{Path, PathBuf};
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
    /// A broker of the cluster, or a port of this machine. Default: bootstrap.servers of
    /// --command-config, $BOOTSTRAP_SERVERS, your only node, or localhost:9092.
    #[arg(
        long,
        short,
        visible_alias = "bootstrap-server",
        short_alias = 'b',
        global = true,
        value_name = "HOST:PORT"
    )]
    pub server: Option<String>,
    /// A file with the properties of a client, such as security.protocol.
    #[arg(long, global = true, value_name = "FILE")]
    pub command_config: Option<PathBuf>,
}

/// The broker to use if none is named or found.
const DEFAULT_SERVER: &str = "localhost:9092";
/// Kafka's default port.
const DEFAULT_PORT: u16 = 9092;
const SETTING: &str = "bootstrap.servers";
/// The environment variable in which `headwater run` passes the bootstrap servers to its child
/// command.
const VARIABLE: &str = "BOOTSTRAP_SERVERS";
/// How long a broker may take to accept a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// Runs a function that sends requests to a cluster. Fails immediately if all bootstrap servers
/// refuse connections, because the client would otherwise retry for a minute.
pub fn ask<T, F: Future<Output = Result<T, Failure>>>(
    server: &ServerOption,
    question: impl FnOnce(Runtime, Properties) -> F,
) -> Result<T, Failure> {
    let servers = addresses(server)?;
    // Fail early only if no bootstrap server accepts a connection; one reachable broker is enough
    // to discover the others.
    first_reachable(&servers, CONNECT_TIMEOUT).map_err(|failure| {
        Failure(format!(
            "{failure}\nIs a broker running there? `headwater start` starts one, --server \
             HOST:PORT names another."
        ))
    })?;
    let given = properties_for(server, &servers)?;
    headwater_client::run(|runtime| question(runtime, given))
}

/// Builds the Kafka client properties without checking that a broker is reachable, for commands
/// that wait for brokers to come up.
pub fn client_properties(server: &ServerOption) -> Result<Properties, Failure> {
    properties_for(server, &addresses(server)?)
}

fn addresses(server: &ServerOption) -> Result<Vec<String>, Failure> {
    let own = || nodes::choose_in_cluster(None, "list").ok().and_then(|node| node.address());
    let servers = named(server.server.as_deref(), server.command_config.as_deref())?;
    Ok(servers.unwrap_or_else(|| vec![own().unwrap_or_else(|| DEFAULT_SERVER.to_owned())]))
}

fn properties_for(server: &ServerOption, servers: &[String]) -> Result<Properties, Failure> {
    let mut given = credentials::of(server.command_config.as_deref(), &servers.join(","))?;
    given.insert(SETTING.to_owned(), servers.join(","));
    Ok(given)
}

/// Returns the first of `servers` that accepts a connection. If none does, returns the first
/// server's error. `servers` must not be empty.
pub fn first_reachable(servers: &[String], timeout: Duration) -> Result<&str, Failure> {
    let mut refused = None;
    for server in servers {
        match connect(server, timeout) {
            Ok(_) => return Ok(server),
            Err(failure) => refused.get_or_insert(failure),
        };
    }
    Err(refused.expect("there is an address"))
}

/// The brokers that the user has named: by the flag, else in the properties file, else in the
/// environment.
pub fn named(flag: Option<&str>, file: Option<&Path>) -> Result<Option<Vec<String>>, Failure> {
    let in_file = match file {
        Some(file) if flag.is_none() => credentials::of(Some(file), "")?.remove(SETTING),
        _ => None,
    };
    choose(flag, in_file.as_deref(), std::env::var(VARIABLE).ok().as_deref())
}

fn choose(
    flag: Option<&str>,
    in_file: Option<&str>,
    variable: Option<&str>,
) -> Result<Option<Vec<String>>, Failure> {
    // Take the bootstrap servers from the first source that sets them. An empty environment
    // variable counts as unset.
    let sources =
        [("--server", flag), (SETTING, in_file), (VARIABLE, variable.filter(|it| !it.is_empty()))];
    let Some((source, text)) = sources.into_iter().find_map(|(source, text)| Some((source, text?)))
    else {
        return Ok(None);
    };
    let servers: Vec<String> = text.split(',').filter_map(whole).collect();
    if servers.is_empty() {
        Err(Failure(format!("{source} is empty: expected HOST:PORT")))
    } else {
        Ok(Some(servers))
    }
}

/// Completes an address that lacks the host or the port.
pub fn whole(server: &str) -> Option<String> {
    // Strip a listener name prefix such as `PLAINTEXT://`. The Java client accepts one, and some
    // test libraries pass it.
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
    fn a_missing_host_or_port_is_completed() {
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

    #[test]
    fn a_named_cluster_is_never_replaced_by_the_local_one() {
        let chosen = |flag, file, variable| {
            choose(flag, file, variable).map(|it| it.map(|it| it.join(","))).ok()
        };
        assert_eq!(chosen(Some("a:1"), Some("b:1"), Some("c:1")), Some(Some("a:1".to_owned())));
        assert_eq!(chosen(None, Some("b:1, d"), Some("c:1")), Some(Some("b:1,d:9092".to_owned())));
        assert_eq!(chosen(None, None, Some("c:1")), Some(Some("c:1".to_owned())));
        assert_eq!(chosen(None, None, Some("")), Some(None));
        assert_eq!(
            (chosen(Some(""), None, Some("c:1")), chosen(None, Some(" "), None)),
            (None, None)
        );
    }
}
