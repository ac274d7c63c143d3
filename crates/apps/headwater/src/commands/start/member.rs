//! What a folder remembers once its node is meant for a cluster: the others look for it where it was.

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

/// Who a node is, and where.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    pub node_id: i32,
    /// Where clients connect.
    pub listen: HostPort,
    /// Its controller listens on the same host at this port, or with 0 at one that it keeps. Without one, on this machine only.
    pub controller_port: Option<u16>,
    /// Where it asks for the quorum's leader, between commas.
    pub controllers: String,
    /// The services' directory of the first node, if this node runs services together with it. Connectors move between the nodes of a
    /// machine, so all use its files.
    pub shared_services: Option<PathBuf>,
}

impl Member {
    /// What the folder says, and the command line over it.
    pub fn of(folder: &Path, arguments: &StartArguments) -> Result<Self, Failure> {
        let file = folder.join(FILE);
        // What is wrong with the folder is for the node to say.
        let formatted = storage::read_meta_properties(folder).ok().flatten();
        let is_kept = formatted.is_some() && file.exists();
        let mut kept = if is_kept { settings::read(&file)? } else { BTreeMap::new() };
        let listen = arguments.listen.clone().or(kept.remove("listen"));
        let (host, port) = address::split(listen.as_deref().map_or("127.0.0.1:9092", str::trim))?;
        let kept_port = kept.get("controller.port").map(|port| port.trim().parse()).transpose();
        let kept_port =
            kept_port.map_err(|error| Failure::about(file.display(), format!("controller.port: {error}")))?;
        Ok(Self {
            node_id: formatted.filter(|_| is_kept).and_then(|it| it.node_id).unwrap_or(1),
            listen: HostPort { host: if address::is_any(&host) { String::new() } else { host }, port },
            controller_port: arguments.controller_port.or(kept_port),
            controllers: kept.remove("controllers").unwrap_or_default(),
            shared_services: kept.remove(SHARED_SERVICES).map(|path| parent(folder).join(path)),
        })
    }

    /// A node that is meant to be alone remembers nothing.
    pub fn save(&self, folder: &Path) -> Result<(), Failure> {
        let Some(port) = self.controller_port else { return Ok(()) };
        let (listen, port) = (self.listen.to_string(), port.to_string());
        // Relative where possible, so that the directory of a whole cluster can move.
        let shared =
            self.shared_services.as_deref().map(|path| path.strip_prefix(parent(folder)).unwrap_or(path));
        let entries = [("listen", &*listen), ("controller.port", &port), ("controllers", &self.controllers)];
        let text = properties::write(
            entries.into_iter().chain(shared.and_then(Path::to_str).map(|path| (SHARED_SERVICES, path))),
        );
        // A node starts on a full disk too.
        if std::fs::read_to_string(folder.join(FILE)).is_ok_and(|found| found == text) {
            return Ok(());
        }
        files::put(folder, FILE, PUBLIC, &text)
    }

    /// The services' directory that a node shares if it joins this one, whose data directory is `directory`.
    pub fn services_to_share(&self, directory: &Path) -> PathBuf {
        self.shared_services.clone().unwrap_or_else(|| services::directory_beside(directory))
    }

    /// The node's configuration.
    pub fn properties(&self, directory: &str) -> BTreeMap<String, String> {
        let mut texts = start_properties(&self.listen.to_string(), directory);
        let mut set = |key: &str, value| texts.insert(key.to_owned(), value);
        set("node.id", self.node_id.to_string());
        // Leadership returns to a restarted node within seconds; Kafka's default is five minutes.
        set("leader.imbalance.check.interval.seconds", "5".to_owned());
        set("headwater.failover.timeout.ms", "2000".to_owned());
        if let Some(port) = self.controller_port {
            let listeners = |host: &str| {
                let at = |port| HostPort { host: host.to_owned(), port };
                format!("PLAINTEXT://{},{CONTROLLER}://{}", at(self.listen.port), at(port))
            };
            set("listeners", listeners(&self.listen.host));
            if self.listen.host.is_empty() {
                // A controller on every interface would call itself localhost.
                set("advertised.listeners", listeners(&address::host_name()));
            }
        }
        if !self.controllers.is_empty() {
            set("controller.quorum.bootstrap.servers", self.controllers.clone());
        }
        texts
    }
}

/// The absolute path of the directory that has a data directory and its services' directory.
fn parent(directory: &Path) -> PathBuf {
    services::directory_beside(directory).with_file_name("")
}
