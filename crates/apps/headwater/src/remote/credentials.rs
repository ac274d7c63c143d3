//! Finds the TLS and authentication settings for commands.

use std::net::{SocketAddr, ToSocketAddrs as _, UdpSocket};
use std::path::{Path, PathBuf};

use headwater_client::config::Properties;

use crate::address;
use crate::failure::Failure;
use crate::nodes::{self, Running};
use crate::settings;

/// The client properties in `file`, or else those of a secured local node that is one of `servers`.
pub fn of(file: Option<&Path>, servers: &str) -> Result<Properties, Failure> {
    let Some(file) = file.map(Path::to_owned).or_else(|| file_for(servers).map(PathBuf::from))
    else {
        return Ok(Properties::new());
    };
    settings::read_client(&file)
}

/// Finds a running local node that listens at one of the comma-separated `servers`, and returns the
/// path of the client properties file for authenticating to it, if it has one.
pub fn file_for(servers: &str) -> Option<String> {
    servers.split(',').find_map(|address| node_at(address.trim())?.client_config)
}

/// Finds the running local node whose client or controller listener has this address.
pub fn node_at(address: &str) -> Option<Running> {
    let (host, port) = address::split(address).ok()?;
    let is_there =
        |listener: &String| listener.split_once("://").is_some_and(|(_, own)| own == address);
    let by_listener =
        || nodes::all_running().ok()?.into_iter().find(|node| node.listeners.iter().any(is_there));
    // Match by port only for loopback hosts: a forwarded address or another host name cannot be
    // assumed to be a local node.
    let by_port = || {
        address::is_loopback(&host).then(|| nodes::choose(Some(&port.to_string()), "list").ok())?
    };
    let by_name = || {
        let mut secured =
            nodes::all_running().ok()?.into_iter().filter(|node| node.client_config.is_some());
        secured
            .find(|node| node.listeners.iter().any(|listener| resolves_to(&host, port, listener)))
    };
    nodes::node_at(address).or_else(by_listener).or_else(by_port).or_else(by_name)
}

/// Whether a host name and a port lead to a listener of this machine, given as `NAME://IP:PORT`.
fn resolves_to(host: &str, port: u16, listener: &str) -> bool {
    let bound =
        listener.split_once("://").and_then(|(_, address)| address.parse::<SocketAddr>().ok());
    let Some(bound) = bound.filter(|it| it.port() == port) else { return false };
    // Test whether an IP address belongs to this machine by binding a socket to it.
    let is_local = |ip| UdpSocket::bind((ip, 0)).is_ok();
    let mut resolved = (host, port).to_socket_addrs().into_iter().flatten().map(|it| it.ip());
    resolved.any(|ip| ip == bound.ip() || bound.ip().is_unspecified() && is_local(ip))
}

/// Adds a secured local node's client properties file to the arguments of a Kafka tool, unless they
/// already name a file.
pub fn complete(tool: &str, mut arguments: Vec<String>) -> Vec<String> {
    const SERVERS: [&str; 4] = ["--bootstrap-server", "--bootstrap-controller", "-b", "-C"];
    const FILES: [&str; 4] =
        ["--command-config", "--consumer.config", "--producer.config", "--admin.config"];
    let names_file = |word: &String| {
        let option = word.split('=').next().unwrap_or_default();
        FILES.contains(&option)
            || (tool == "kafka-cluster" && (option == "--config" || option.starts_with("-c")))
    };
    if arguments.iter().any(names_file) {
        return arguments;
    }
    let found = arguments.iter().enumerate().find_map(|(at, word)| match word.split_once('=') {
        Some((option, servers)) if SERVERS.contains(&option) => Some((at, servers)),
        _ if SERVERS.contains(&word.as_str()) => Some((at, arguments.get(at + 1)?.as_str())),
        _ => None,
    });
    // Insert `--command-config` just before the server option, because some tools accept neither
    // option after their subcommand.
    if let Some((at, file)) = found.and_then(|(at, server)| Some((at, file_for(server)?))) {
        arguments.splice(at..at, ["--command-config".to_owned(), file]);
    }
    arguments
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_name_finds_the_listener_that_it_resolves_to() {
        assert!(resolves_to("localhost", 9092, "SASL_SSL://127.0.0.1:9092"));
        assert!(resolves_to("localhost", 9092, "SASL_SSL://0.0.0.0:9092"));
        assert!(!resolves_to("localhost", 9093, "SASL_SSL://127.0.0.1:9092"));
        assert!(!resolves_to("localhost", 9092, "SASL_SSL://127.0.0.2:9092"));
    }
}
