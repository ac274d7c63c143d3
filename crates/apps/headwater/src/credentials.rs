//! How commands of this program encrypt and log in.

use std::path::Path;

use headwater_client::config::Properties;

use crate::address;
use crate::failure::Failure;
use crate::nodes;
use crate::settings;

/// What a file says; without one what a secured node of this machine has for its clients, if that is the one at `address`.
pub fn of(file: Option<&Path>, address: &str) -> Result<Properties, Failure> {
    match file {
        Some(file) => settings::read(file),
        None => {
            file_for(address).map_or_else(|| Ok(Properties::new()), |file| settings::read(Path::new(&file)))
        }
    }
}

/// The file of the secured node of this user that listens at `address`.
pub fn file_for(address: &str) -> Option<String> {
    let (host, port) = address::split(address).ok()?;
    // A node that is forwarded to from elsewhere, or stands behind another name, is none of this machine as far as can be known.
    let by_port =
        || address::is_loopback(&host).then(|| nodes::choose(Some(&port.to_string()), "list").ok())?;
    nodes::node_at(address).or_else(by_port)?.client_config
}

/// The arguments of one of Kafka's tools, with such a file where none is named.
pub fn complete(mut arguments: Vec<String>) -> Vec<String> {
    const SERVER: &str = "--bootstrap-server";
    let names_file = |word: &String| {
        ["--command-config", "--consumer.config", "--producer.config", "--admin.config"]
            .iter()
            .any(|option| word.split('=').next() == Some(option))
    };
    if arguments.iter().any(names_file) {
        return arguments;
    }
    let found = arguments.iter().enumerate().find_map(|(at, word)| match word.split_once('=') {
        Some((SERVER, server)) => Some((at, server)),
        _ if word == SERVER => Some((at, arguments.get(at + 1)?.as_str())),
        _ => None,
    });
    // In front of the server: some tools take neither of them behind their command.
    if let Some((at, file)) = found.and_then(|(at, server)| Some((at, file_for(server)?))) {
        arguments.splice(at..at, ["--command-config".to_owned(), file]);
    }
    arguments
}
