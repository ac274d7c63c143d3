//! `add-controller`: the controller that a configuration file describes becomes a voter.

use headwater_base::{Uuid, properties};
use headwater_client::Admin;
use headwater_client::config::Properties;

use super::{failed, terse};
use crate::console::{Console, Stop, Thrown};

/// A listener: name, host, port.
type Listener = (String, String, u16);

/// Formats an endpoint as Kafka does.
pub fn endpoint(name: &str, host: &str, port: u16) -> String {
    if host.contains(':') {
        format!("{name}://[{host}]:{port}")
    } else {
        format!("{name}://{host}:{port}")
    }
}

pub async fn add(
    admin: &Admin,
    properties: &Properties,
    dry_run: bool,
    console: &mut Console,
) -> Result<(), Stop> {
    let id = controller_id(properties)?;
    let directory = directory_id(&metadata_directory(properties)?)?;
    let listeners = controller_listeners(properties)?;
    let done = if dry_run {
        "DRY RUN of adding"
    } else {
        admin.add_raft_voter(None, id, directory, listeners.clone()).await.map_err(failed)?;
        "Added"
    };
    let endpoints: Vec<String> =
        listeners.iter().map(|(name, host, port)| endpoint(name, host, *port)).collect();
    console.line(format!(
        "{done} controller {id} with directory id {directory} and endpoints: {}",
        endpoints.join(", ")
    ));
    Ok(())
}

fn no_controller(what: &str) -> Stop {
    terse(format!("{what} configuration file. Is this a valid controller configuration file?"))
}

fn controller_id(properties: &Properties) -> Result<i32, Stop> {
    let text = properties.get("node.id").ok_or_else(|| no_controller("node.id not found in"))?;
    let id: i32 = text.parse().map_err(|_| {
        Thrown::new("java.lang.NumberFormatException", format!("For input string: \"{text}\""))
    })?;
    if id < 0 {
        return Err(no_controller("node.id was negative in"));
    }
    if !properties.get("process.roles").is_some_and(|roles| roles.contains("controller")) {
        return Err(no_controller("process.roles did not contain 'controller' in"));
    }
    Ok(id)
}

fn metadata_directory(properties: &Properties) -> Result<String, Stop> {
    if let Some(directory) = properties.get("metadata.log.dir") {
        return Ok(directory.clone());
    }
    let first =
        properties.get("log.dirs").and_then(|all| all.trim().split(',').next().map(str::to_owned));
    first.ok_or_else(|| {
        terse(
            "Neither metadata.log.dir nor log.dirs were found. Is this a valid controller \
             configuration file?",
        )
    })
}

fn directory_id(directory: &str) -> Result<Uuid, Stop> {
    let bytes = std::fs::read(std::path::Path::new(directory).join("meta.properties"));
    let entries = bytes.ok().and_then(|bytes| properties::read(&bytes).ok());
    let entries =
        entries.ok_or_else(|| terse(format!("Unable to read meta.properties from {directory}")))?;
    let id = entries.get("directory.id").and_then(|id| id.parse().ok());
    id.ok_or_else(|| terse(format!("No directory id found in {directory}")))
}

/// The controller listeners with their advertised addresses.
fn controller_listeners(properties: &Properties) -> Result<Vec<Listener>, Stop> {
    let mut known: Vec<Listener> = Vec::new();
    for key in ["listeners", "advertised.listeners"] {
        let text = properties.get(key).map(String::as_str).unwrap_or_default();
        for entry in text.split(',').map(str::trim).filter(|entry| !entry.is_empty()) {
            let listener = parse(entry)?;
            known.retain(|(name, ..)| *name != listener.0);
            known.push(listener);
        }
    }
    let names = properties.get("controller.listener.names").ok_or_else(|| {
        terse(
            "controller.listener.names was not found. Is this a valid controller configuration \
             file?",
        )
    })?;
    names
        .split(',')
        .map(|name| {
            let name = name.to_uppercase();
            let found = known.iter().find(|(known, ..)| *known == name).cloned();
            found.ok_or_else(|| {
                terse(format!("Cannot find information about controller listener name: {name}"))
            })
        })
        .collect()
}

fn parse(entry: &str) -> Result<Listener, Stop> {
    let invalid =
        || Thrown::illegal_argument(format!("Unable to parse {entry} to a broker endpoint"));
    let (name, address) = entry.split_once("://").ok_or_else(invalid)?;
    let (host, port) = address.rsplit_once(':').ok_or_else(invalid)?;
    let host = host.trim_start_matches('[').trim_end_matches(']');
    let host = if host.is_empty() { "localhost" } else { host };
    Ok((name.to_uppercase(), host.to_owned(), port.parse().map_err(|_| invalid())?))
}
