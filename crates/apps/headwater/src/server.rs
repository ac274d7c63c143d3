//! `headwater server`: a node as its file, or its environment, describes it, with Kafka's defaults.

use std::collections::BTreeMap;
use std::process::ExitCode;

use crate::cli::ServerArguments;
use crate::failure::Failure;
use crate::launch::{self, Ready};
use crate::{first_format, from_env, settings};

/// What the image `apache/kafka` prints when it serves, and those wait for who start it.
const RUNNING: &str = "The broker has been unfenced. Transitioning from RECOVERY to RUNNING.";

pub fn run(arguments: &ServerArguments) -> Result<ExitCode, Failure> {
    let (mut texts, cluster_id) = match &arguments.config {
        Some(file) => (settings::read(file)?, None),
        None => {
            let found = from_env::read()?;
            (found.texts, Some(found.cluster_id))
        }
    };
    settings::apply_overrides(&mut texts, &arguments.overrides)?;
    let config = settings::check(&texts)?;
    if let Some(cluster_id) = &cluster_id {
        first_format::if_new(&config, cluster_id, BTreeMap::new())?;
    }
    let ready = Ready {
        command: "server",
        port_file: arguments.port_file.clone(),
        says: cluster_id.is_some().then_some(RUNNING),
        ..Ready::default()
    };
    let outcome = launch::run(config, &ready);
    if cluster_id.is_none() { outcome } else { outcome.map_err(from_env::in_variables) }
}
