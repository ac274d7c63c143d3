//! `headwater server`: runs a node from a properties file or the environment, with Kafka's
//! defaults.

mod first_start;
pub(super) mod from_env;

use std::collections::BTreeMap;
use std::io::Write;
use std::path::PathBuf;
use std::process::ExitCode;

use headwater_base::properties;

use crate::failure::Failure;
use crate::launch::{self, Ready};
use crate::services::Demand;
use crate::settings;
use crate::storage::{Levels, first_format};

/// Arguments of `server`.
#[derive(Debug, clap::Args)]
pub struct ServerArguments {
    /// The server.properties file.
    #[arg(long, short, value_name = "FILE", required_unless_present_any = ["from_env", "file"])]
    pub config: Option<PathBuf>,
    /// The same as --config.
    #[arg(conflicts_with_all = ["config", "from_env"])]
    pub file: Option<PathBuf>,
    /// Take the configuration from variables such as KAFKA_NODE_ID and CLUSTER_ID, as the image
    /// apache/kafka does, and format the storage at the first start. Variables such as
    /// CONNECT_BOOTSTRAP_SERVERS start that service instead of a node.
    #[arg(long, conflicts_with = "config")]
    pub from_env: bool,
    /// For the image's health check: print the URL that tests the service which the variables
    /// select, or nothing for a node.
    #[arg(long, hide = true, requires = "from_env")]
    pub print_health_url: bool,
    /// For the image's script `configure`: print the node's settings as a properties file.
    #[arg(long, hide = true, requires = "from_env")]
    pub print_config: bool,
    /// Override a setting of the file; can be repeated.
    #[arg(long = "override", value_name = "KEY=VALUE")]
    pub overrides: Vec<String>,
    /// Enable tiered storage in s3://BUCKET/PREFIX, or in an existing directory that all brokers
    /// share. With --from-env the default is `$HEADWATER_TIERED_STORAGE`.
    #[arg(long, value_name = "LOCATION")]
    pub tiered_storage: Option<String>,
    /// Write the port of the first listener into this file once the node is ready.
    #[arg(long, value_name = "FILE")]
    pub port_file: Option<PathBuf>,
}

/// The line that the image `apache/kafka` prints when it is ready. Tools that start the container
/// wait for it.
const RUNNING: &str = "The broker has been unfenced. Transitioning from RECOVERY to RUNNING.";

pub fn run(arguments: &ServerArguments) -> Result<ExitCode, Failure> {
    let (mut texts, cluster_id) = match arguments.config.as_ref().or(arguments.file.as_ref()) {
        Some(file) => (settings::read(file)?, None),
        None => {
            let found = from_env::read()?;
            (found.texts, Some(found.cluster_id))
        }
    };
    settings::apply_overrides(&mut texts, &arguments.overrides)?;

    let variable = std::env::var("HEADWATER_TIERED_STORAGE")
        .ok()
        .filter(|it| arguments.from_env && !it.is_empty());
    if let Some(location) = arguments.tiered_storage.as_ref().or(variable.as_ref()) {
        crate::object_store::apply_location(&mut texts, location)?;
    }

    if arguments.print_config {
        let text = properties::write(texts.iter().map(|(key, value)| (&**key, &**value)));
        write!(std::io::stdout(), "{text}")
            .map_err(|error| Failure::about("standard output", error))?;
        return Ok(ExitCode::SUCCESS);
    }

    let config = settings::check(&texts)?;
    let services = settings::services(&texts)?.beside(&config, Demand::None)?;
    let mut definition = None;
    if let Some(cluster_id) = &cluster_id {
        definition = first_start::pending_definition(&config)?;
        first_format::if_new(&config, cluster_id, Levels::DEFAULT, BTreeMap::new())?;
    }

    let ready = Ready {
        command: "server",
        services,
        definition,
        port_file: arguments.port_file.clone(),
        says: cluster_id.is_some().then_some(RUNNING),
        ..Ready::default()
    };
    let outcome = launch::run(config, &ready);
    if cluster_id.is_none() { outcome } else { outcome.map_err(from_env::in_variables) }
}
