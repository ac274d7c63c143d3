//! Runs the platform services, in a build with the `services` feature.

use std::io;
use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;

use headwater_host::{Config, Listeners, Options, StartError};

pub use headwater_connect::redact_setting;
pub use headwater_host::Supervisor;

pub use super::connect::{read_connector_file, run_connect_worker};
pub use super::demo::run_demo;
pub use super::exact_mirror::run_exact_mirror;
pub use super::mirror::{finish_mirror, run_mirror};
pub use super::outbox::{outbox_table, run_outbox};
pub use super::sql_shell::run_sql;
use super::table::table;
pub use super::validator::record_validator;
use super::{DIRECTORY, POSTGRESQL_LISTENER, Plan};
use crate::failure::Failure;

pub(super) const ARE_BUILT: bool = true;

impl From<StartError> for Failure {
    fn from(error: StartError) -> Self {
        Self::of(error)
    }
}

/// Whether a setting in a node's configuration belongs to the services.
pub fn is_setting(key: &str) -> bool {
    key.starts_with("headwater.") && headwater_host::is_setting(&table(), key)
}

/// Whether a service has a setting; `name` has no prefix.
pub fn has_setting(service: &str, name: &str) -> bool {
    table().iter().any(|row| row.name == service && row.settings.iter().any(|it| it.name == name))
}

fn read(plan: &Plan, names: &[String]) -> Result<Config, Failure> {
    let options = Options {
        names: names.to_vec(),
        settings: plan.settings.clone(),
        client: plan.client.clone(),
    };
    Ok(Config::read(&table(), &options)?)
}

fn warn_of_unknown_keys(config: &Config) {
    for key in config.unknown_keys() {
        tracing::warn!("{key} is not a setting of the services");
    }
}

/// Returns the environment variable for each service's URL, such as `SCHEMA_REGISTRY_URL`, with its
/// value for the base URL `url`.
pub fn url_variables(url: &str) -> Vec<(&'static str, String)> {
    table()
        .iter()
        .filter_map(|row| Some((row.url_variable?, format!("{url}{}", row.prefix))))
        .collect()
}

pub(super) fn check(plan: &Plan) -> Result<(), Failure> {
    read(plan, &[]).map(|config| warn_of_unknown_keys(&config))
}

/// A node's HTTP services after their listening sockets have been bound, but before their process
/// has started.
pub struct Bound {
    config: Config,
    listeners: Listeners,
}

impl Bound {
    /// Validates the services' configuration and binds their sockets. This fails early on errors
    /// that would otherwise recur at every start of the services' child process.
    pub fn new(plan: &Plan) -> Result<Self, Failure> {
        let config = read(plan, &[])?;
        config.check_files()?;
        Ok(Self { listeners: Listeners::bind(&config)?, config })
    }

    pub fn url(&self) -> String {
        self.listeners.url(&self.config)
    }

    pub fn postgresql_address(&self) -> Option<SocketAddr> {
        self.listeners.address_of(&self.config, POSTGRESQL_LISTENER)
    }

    /// Starts the child process for the platform services and keeps it running; see
    /// [`Supervisor::start`].
    pub fn spawn(
        self,
        command: fn() -> Command,
        on_change: impl Fn(Option<u32>) + Send + 'static,
    ) -> Result<Supervisor, Failure> {
        Ok(Supervisor::start(&self.config, self.listeners, command, on_change)?)
    }
}

/// Runs the named services in this process until a shutdown signal. `directory` maps the bound port
/// to the services' default data directory.
pub fn run(
    mut plan: Plan,
    names: &[String],
    directory: impl FnOnce(u16) -> Option<String>,
    ready: impl FnOnce(&str),
) -> Result<(), Failure> {
    let config = read(&plan, names)?;
    warn_of_unknown_keys(&config);
    let listeners = Listeners::bind(&config)?;
    if let Some(directory) = directory(listeners.port()) {
        plan.set_default(DIRECTORY, directory);
    }
    plan.close_directories();
    Ok(headwater_host::run_until_signal(&read(&plan, names)?, listeners, ready)?)
}

/// Runs the services as the child process of a node.
pub fn run_child() -> Result<(), Failure> {
    Ok(headwater_host::run_child(&table())?)
}

/// Deletes the platform services' state files from `directory`. Files that the user has put there
/// are kept.
pub fn delete_state(directory: &Path) -> io::Result<()> {
    headwater_host::delete_state(directory)
}
