//! Defines the services included in this binary, and the settings with which they run. The
//! `headwater-host` crate runs them.
//!
//! This is the only source file that names the feature `services`. Without it the binary compiles
//! no service.

#[cfg(not(feature = "services"))]
mod absent;
#[cfg(feature = "services")]
mod connect;
#[cfg(feature = "services")]
mod definitions;
#[cfg(feature = "services")]
mod demo;
#[cfg(feature = "services")]
mod exact_mirror;
#[cfg(feature = "services")]
mod hosted;
#[cfg(feature = "services")]
mod mirror;
#[cfg(feature = "services")]
mod outbox;
#[cfg(feature = "services")]
mod sql_shell;
pub mod state;
#[cfg(feature = "services")]
mod table;
#[cfg(feature = "services")]
mod validator;

use std::path::{Path, PathBuf};

use headwater_base::config::node::NodeConfig;
use headwater_client::config::{Properties, providers};

#[cfg(not(feature = "services"))]
pub use absent::*;
#[cfg(feature = "services")]
pub use definitions::definitions;
#[cfg(feature = "services")]
pub use hosted::*;

use crate::failure::Failure;

/// The names of the service host's settings that CLI commands read or set.
pub const LISTENER: &str = "headwater.services.listener";
pub const ADVERTISED_LISTENER: &str = "headwater.services.advertised.listener";
pub const USUAL_PORTS: &str = "headwater.services.usual.ports";
pub const ALLOW_PUBLIC: &str = "headwater.services.allow.public";
pub const DIRECTORY: &str = "headwater.services.dir";
pub const COMMAND_CONFIG: &str = "headwater.services.command.config";
pub const POSTGRESQL_LISTENER: &str = "headwater.sql.postgresql.listener";

/// The setting for the parent directory of `connect-files`, the default directory for connectors'
/// files.
pub const FILES_PARENT: &str = "headwater.connect.files.parent";
/// The directories that no connector may use.
const DENIED_PATHS: &str = "headwater.connect.denied.paths";

/// The value of [`LISTENER`] for a node without services.
pub const OFF: &str = "off";

/// The flags of `mirror --exact` that select its steps.
#[derive(Clone, Copy)]
#[cfg_attr(not(feature = "services"), allow(dead_code))]
pub struct ExactMirrorSteps {
    pub until_ready: bool,
    pub verify: bool,
    pub switch: bool,
    pub execute: bool,
    pub choices: headwater_operations::planner::Choices,
}

/// The configuration of the services. It contains secrets, so it has no `Debug`.
#[derive(Clone, Default)]
pub struct Plan {
    /// `headwater.services.*` and the settings of each service.
    pub settings: Properties,
    /// The properties of the services' Kafka clients.
    pub client: Properties,
}

impl Plan {
    /// Extracts the services' settings from a node's configuration.
    pub fn of_node(texts: &Properties) -> Result<Self, Failure> {
        let has_variable = texts.iter().any(|(key, text)| is_setting(key) && text.contains("${"));
        let mut settings = if has_variable { providers::resolve(texts)?.0 } else { texts.clone() };
        settings.retain(|key, _| is_setting(key));
        Ok(Self { settings, client: Properties::new() })
    }

    /// A setting, unless it is missing or empty.
    pub fn get(&self, key: &str) -> Option<&str> {
        self.settings.get(key).map(|text| text.trim()).filter(|text| !text.is_empty())
    }

    pub fn set(&mut self, key: &str, value: impl Into<String>) {
        self.settings.insert(key.to_owned(), value.into());
    }

    /// Sets a value unless the user has.
    pub fn set_default(&mut self, key: &str, value: impl Into<String>) {
        if self.get(key).is_none() {
            self.set(key, value);
        }
    }

    /// Closes the services' directories to other accounts. One that the user has named may be shared
    /// with other programs, and the state in it is private anyway.
    pub fn close_directories(&self) {
        let directories = [DIRECTORY, FILES_PARENT].into_iter().filter_map(|key| self.get(key));
        for directory in directories.filter(|it| it.ends_with(".services")) {
            crate::permissions::close_to_others(Path::new(directory));
        }
    }

    /// Validates the services' configuration, and returns it if the services should run alongside
    /// this node.
    pub fn beside(mut self, node: &NodeConfig, demand: Demand) -> Result<Option<Self>, Failure> {
        let demand = match self.get(LISTENER) {
            Some(listener) if listener.eq_ignore_ascii_case(OFF) => {
                self.settings.remove(LISTENER);
                Demand::None
            }
            Some(_) => Demand::Asked,
            None => demand,
        };

        check(&self)?;
        match (demand, self.obstacle(node)) {
            (Demand::Asked, Some(obstacle)) => {
                Err(Failure(format!("The services cannot run: {obstacle}.")))
            }
            (Demand::None, _) | (Demand::Default, Some(_)) => Ok(None),
            (_, None) => {
                let log_directory = node.log_dirs.first().unwrap_or(&node.metadata_log_dir);
                self.set_default(
                    DIRECTORY,
                    directory_beside(Path::new(log_directory)).display().to_string(),
                );

                let logs = node.log_dirs.iter().chain([&node.metadata_log_dir]).map(String::as_str);
                self.set(
                    DENIED_PATHS,
                    logs.chain(self.get(DENIED_PATHS)).collect::<Vec<_>>().join(","),
                );

                for (of_node, of_services) in INHERITED {
                    if let Some(value) = node.file_texts().get(of_node) {
                        self.set_default(of_services, value.clone());
                    }
                }
                Ok(Some(self))
            }
        }
    }

    /// Returns the reason why this node cannot run services, if there is one. The services must be
    /// able to connect to its first client listener.
    fn obstacle(&self, node: &NodeConfig) -> Option<String> {
        let listeners = &node.listeners;
        match listeners
            .bound
            .iter()
            .find(|listener| !listeners.controller_names.contains(&listener.name))
        {
            _ if !ARE_BUILT => Some("this build has none".to_owned()),
            None => Some("this node is not a broker".to_owned()),
            Some(listener) => {
                let is_secured = listener.protocol.has_logins() || listener.protocol.is_encrypted();
                (is_secured && self.client.is_empty()).then(|| {
                    format!(
                        "{listener} is secured, so set {COMMAND_CONFIG} to a file with a client's \
                         properties"
                    )
                })
            }
        }
    }
}

/// Pairs of a node setting and the services setting that takes its default from it.
const INHERITED: [(&str, &str); 4] = [
    ("headwater.audit.enable", "headwater.services.audit.enable"),
    ("headwater.audit.max.events.per.second", "headwater.services.audit.max.events.per.second"),
    ("headwater.oauth.groups.claim.name", "headwater.services.bearer.groups.claim.name"),
    ("sasl.oauthbearer.sub.claim.name", "headwater.services.bearer.sub.claim.name"),
];

/// Returns the default state directory for services that run without a node. Its name includes the
/// port, so that instances on one machine do not share state.
pub fn directory_of_port(port: u16) -> Option<String> {
    let directory = crate::data_directory::choose(None)
        .ok()?
        .with_file_name(format!("headwater-{port}.services"));
    Some(directory.display().to_string())
}

/// The names that the demo's welcome text shows.
pub struct DemoFacts {
    /// The SQLite file, relative to the services' directory.
    pub database: &'static str,
    pub dead_letter_topic: &'static str,
}

/// The SQL service that the shell uses. It has secrets, and so no `Debug`.
pub struct SqlTarget {
    pub url: String,
    /// A Kafka client's properties, for their trust store and their password.
    pub client: Properties,
}

/// How the SQL shell prints rows.
#[derive(Clone, Copy, Debug, clap::ValueEnum)]
pub enum SqlFormat {
    #[value(alias = "text")]
    Table,
    /// One object on a line for each row.
    Json,
    Csv,
}

/// Reads a file of SQL statements. The file may be at most 8 MiB, the default size limit of a
/// request.
pub fn read_sql_script(file: &Path) -> Result<String, Failure> {
    crate::schema_file::read_text_within(file, "a script", 8 << 20)
}

/// Whether a command wants services where `headwater.services.listener` is not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Demand {
    None,
    /// Run the services if the node can.
    Default,
    /// The services are required: a node that cannot run them does not start.
    Asked,
}

/// Returns the platform services' state directory, which is the log directory's path plus
/// `.services`. It cannot be inside the log directory, because Kafka rejects subdirectories that
/// are not partitions.
pub fn directory_beside(log_directory: &Path) -> PathBuf {
    // Canonicalize the log directory's path, so that `headwater reset` derives the same services
    // directory however the path was written.
    let whole = log_directory.canonicalize().or_else(|_| std::path::absolute(log_directory));
    let mut name =
        whole.as_deref().unwrap_or(log_directory).components().as_path().as_os_str().to_owned();
    name.push(".services");
    name.into()
}
