//! The addresses that a cluster member stores in its data directory, so that the other nodes can
//! reach it after a restart.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use headwater_base::config::host_port::HostPort;
use headwater_base::config::node::start_properties;
use headwater_base::properties;

use super::StartArguments;
use super::files::{self, PUBLIC};
use crate::failure::Failure;
use crate::{address, services, settings, storage};

const FILE: &str = ".headwater_member";
const SHARED_SERVICES: &str = "shared.services";

/// The name of the controllers' listener.
pub const CONTROLLER: &str = "CONTROLLER";

/// A node's id and addresses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    pub node_id: i32,
    /// The address of the client listener.
    pub listen: HostPort,
    /// The controller's port on the same host; 0 picks a free port and persists it. With `None` the
    /// controller listens on loopback only.
    pub controller_port: Option<u16>,
    /// The value of `controller.quorum.bootstrap.servers`, comma-separated.
    pub controllers: String,
    /// The services' state directory that this node shares with the first node on the machine, if
    /// any. It is shared because connectors can move between those nodes and need the same files.
    pub shared_services: Option<PathBuf>,
}

impl Member {
    /// Reads the values stored in the data directory, and overrides them with the command line.
    pub fn of(folder: &Path, arguments: &StartArguments) -> Result<Self, Failure> {
        let file = folder.join(FILE);
        // Errors are ignored here, because the node reports a broken directory when it starts.
        let formatted = storage::read_meta_properties(folder).ok().flatten();
        let is_kept = formatted.is_some() && file.exists();
        let mut kept = if is_kept { settings::read(&file)? } else { BTreeMap::new() };
        let listen = arguments.listen.clone().or(kept.remove("listen"));
        let (host, port) = address::split(listen.as_deref().map_or("127.0.0.1:9092", str::trim))?;
        let kept_port = kept.get("controller.port").map(|port| port.trim().parse()).transpose();
        let kept_port = kept_port
            .map_err(|error| Failure::about(file.display(), format!("controller.port: {error}")))?;
        Ok(Self {
            node_id: formatted.filter(|_| is_kept).and_then(|it| it.node_id).unwrap_or(1),
            listen: HostPort {
                host: if address::is_any(&host) { String::new() } else { host },
                port,
            },
            controller_port: arguments.controller_port.or(kept_port),
            controllers: kept.remove("controllers").unwrap_or_default(),
            shared_services: kept.remove(SHARED_SERVICES).map(|path| parent(folder).join(path)),
        })
    }

    /// Writes the node's listen address, controller port and controller addresses to a file in its
    /// directory. A standalone node, which has no controller port, writes nothing.
    pub fn save(&self, folder: &Path) -> Result<(), Failure> {
        let Some(port) = self.controller_port else { return Ok(()) };
        let listen = self.listen.to_string();
        let port = port.to_string();
        // Store the services' directory as a relative path where possible, so that a whole
        // cluster's directory can be moved.
        let shared = self
            .shared_services
            .as_deref()
            .map(|path| path.strip_prefix(parent(folder)).unwrap_or(path));
        let entries =
            [("listen", &*listen), ("controller.port", &port), ("controllers", &self.controllers)];
        let text = properties::write(
            entries
                .into_iter()
                .chain(shared.and_then(Path::to_str).map(|path| (SHARED_SERVICES, path))),
        );
        // Do not rewrite an unchanged file, so that a node can start on a full disk.
        if std::fs::read_to_string(folder.join(FILE)).is_ok_and(|found| found == text) {
            return Ok(());
        }
        files::put(folder, FILE, PUBLIC, &text)
    }

    /// The services' state directory that a joining node shares with this node. `directory` is this
    /// node's data directory.
    pub fn services_to_share(&self, directory: &Path) -> PathBuf {
        self.shared_services.clone().unwrap_or_else(|| services::directory_beside(directory))
    }

    /// Builds the server properties for this cluster member, with its data in `directory`.
    pub fn properties(&self, directory: &str) -> BTreeMap<String, String> {
        let mut texts = start_properties(&self.listen.to_string(), directory);
        let mut set = |key: &str, value| texts.insert(key.to_owned(), value);
        set("node.id", self.node_id.to_string());
        // Check leader imbalance often, so that leadership returns to a restarted node within
        // seconds; Kafka's default is five minutes.
        set("leader.imbalance.check.interval.seconds", "5".to_owned());
        set("headwater.failover.timeout.ms", "2000".to_owned());
        if let Some(port) = self.controller_port {
            let listeners = |host: &str| {
                let at = |port| HostPort { host: host.to_owned(), port };
                format!("PLAINTEXT://{},{CONTROLLER}://{}", at(self.listen.port), at(port))
            };
            set("listeners", listeners(&self.listen.host));
            if self.listen.host.is_empty() {
                // Advertise the host name, because a controller that binds every interface would
                // otherwise advertise localhost.
                set("advertised.listeners", listeners(&address::host_name()));
            }
        }
        if !self.controllers.is_empty() {
            set("controller.quorum.bootstrap.servers", self.controllers.clone());
        }
        texts
    }
}

/// The absolute path of a data directory's parent, which also contains the services' state
/// directory.
fn parent(directory: &Path) -> PathBuf {
    services::directory_beside(directory).with_file_name("")
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn the_stored_path_of_shared_services_is_relative_to_the_cluster() {
        const STORED: &str = include_str!("../../../tests/released/3592779/headwater_member");
        let cluster = headwater_testkit::TempDir::new("member");
        let directory = cluster.join("node-2");
        files::put(&directory, FILE, PUBLIC, STORED).expect("a directory");
        let identity = "version=1\nnode.id=2\ncluster.id=DEQ3MB8GQ1eitChbS7PASQ\n";
        fs::write(directory.join("meta.properties"), identity).expect("a directory");
        let member = Member::of(&directory, &StartArguments::default()).expect("a member");
        assert_eq!(member.shared_services, Some(cluster.join("node-1.services")));
        member.save(&directory).expect("a directory");
        assert_eq!(fs::read_to_string(directory.join(FILE)).expect("a file"), STORED);
    }
}
